//! Subjects commits to FoundationDB's throttling.
//!
//! FoundationDB enforces tag quotas, priorities and load limits when it issues read versions. A
//! commit at a cached version requests none and would bypass throttling. So each commit requests a
//! read version anyway, and the next commit waits for it.

use foundationdb::{FdbResult, Transaction};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::VecDeque;

/// Read version requests that no commit has consumed yet. Their number is limited by the peak
/// number of concurrent commits.
#[derive(Default)]
pub(super) struct Throttle(Mutex<VecDeque<BoxFuture<'static, FdbResult<()>>>>);

impl Throttle {
    /// Waits until FoundationDB admits one transaction of the kind that `begin` creates.
    pub(super) async fn wait(&self, begin: impl Fn() -> FdbResult<Transaction>) -> FdbResult<()> {
        let pending = self.0.lock().pop_front();
        let is_admitted = match pending {
            Some(pending) => pending.await.is_ok(),
            None => false,
        };
        if !is_admitted {
            request_read_version(begin()?).await?;
        }
        let next = request_read_version(begin()?);
        self.0.lock().push_back(next);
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
