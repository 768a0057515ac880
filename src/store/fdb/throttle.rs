//! Subjects commits to FoundationDB's throttling.
//!
//! FoundationDB enforces tag quotas, priorities and load limits when it issues read versions. A
//! commit at a cached version requests none and would bypass throttling. So a commit requests a
//! read version anyway, and the next one waits for it. Small commits share such a request, unless
//! the operator has set a tag or a priority.

use foundationdb::{FdbResult, Transaction};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::VecDeque;

/// The total size of the commits that may share one request.
const SHARED_BYTES_MAX: usize = 64 << 10;
/// The least size that a commit counts as.
const COMMIT_BYTES_MIN: usize = SHARED_BYTES_MAX / 16;

#[derive(Default)]
pub(super) struct Throttle {
    /// Read version requests that no commit has consumed yet. Their number is limited by the peak
    /// number of concurrent commits.
    pending: Mutex<VecDeque<BoxFuture<'static, FdbResult<()>>>>,
    /// The bytes that may still share the last request that FoundationDB has admitted.
    shared_bytes: Mutex<usize>,
}

impl Throttle {
    /// Returns whether a commit of `bytes` may go without a request of its own.
    pub(super) fn try_share(&self, bytes: usize) -> bool {
        let mut remaining_bytes = self.shared_bytes.lock();
        *remaining_bytes = remaining_bytes.saturating_sub(bytes.max(COMMIT_BYTES_MIN));
        *remaining_bytes > 0
    }

    /// Waits until FoundationDB admits one transaction of the kind that `begin` creates.
    pub(super) async fn wait(&self, begin: impl Fn() -> FdbResult<Transaction>) -> FdbResult<()> {
        let pending = self.pending.lock().pop_front();
        let is_admitted = match pending {
            Some(pending) => pending.await.is_ok(),
            None => false,
        };
        if !is_admitted {
            request_read_version(begin()?).await?;
        }

        let next = request_read_version(begin()?);
        self.pending.lock().push_back(next);
        *self.shared_bytes.lock() = SHARED_BYTES_MAX;
        Ok(())
    }
}

/// Requests a read version. The request is sent before this function returns.
fn request_read_version(transaction: Transaction) -> BoxFuture<'static, FdbResult<()>> {
    let version = transaction.get_read_version();
    Box::pin(async move {
        let version = version.await;
        // Dropping the transaction earlier would cancel the request.
        drop(transaction);
        version.map(drop)
    })
}
