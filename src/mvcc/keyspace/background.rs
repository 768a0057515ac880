//! Shared support for an instance's background tasks.
//!
//! Every server runs all tasks, but only the leader acts. Two servers acting at once is harmless,
//! because each write is guarded or idempotent. The election only avoids duplicate work.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Layout, State};
use crate::store::{BatchId, Consistency, Leadership, Progress, Store, StoreError};
use bytes::Bytes;
use futures_util::future::{BoxFuture, OptionFuture};
use futures_util::{Stream, stream};
use std::time::Duration;
use tokio::sync::watch;

/// How often a server whose leadership has lapsed checks whether it was renewed. The store sends no
/// notification for a renewal.
const RENEWAL_INTERVAL: Duration = Duration::from_millis(500);

/// Pause after an error that is unlikely to be transient.
const PERMANENT_ERROR_PAUSE: Duration = Duration::from_secs(5);

/// Returns how long a task should wait before retrying after `error`. For most errors this is
/// `usual`.
pub fn pause_after(error: &Error, usual: Duration) -> Duration {
    match error {
        Error::Store(StoreError::Fatal(_) | StoreError::Unreadable(_) | StoreError::Removed(_)) => {
            PERMANENT_ERROR_PAUSE
        }
        _ => usual,
    }
}

/// Time limit for each optional shutdown step. A server must stop promptly even if its store is
/// unreachable.
const SHUTDOWN_STEP_TIMEOUT: Duration = Duration::from_millis(500);

/// Runs an optional shutdown step, which only saves work for the next server, under a short
/// timeout.
pub async fn with_shutdown_timeout(work: impl Future<Output = Result<()>>) -> Result<()> {
    let done = tokio::time::timeout(SHUTDOWN_STEP_TIMEOUT, work).await;
    done.unwrap_or(Err(Error::Timeout))
}

/// Yields the record at `key` now and after each change. A value can appear twice.
pub(crate) fn follow_record(store: Store, key: Bytes) -> impl Stream<Item = Option<Bytes>> {
    const RETRY_PAUSE: Duration = Duration::from_secs(1);

    // The stream's state includes the notification of the next change. There is none at first, so
    // the first read does not wait. Subscribing before each read ensures that no change is missed.
    let next = |(store, key, changed): (Store, Bytes, Option<BoxFuture<'static, ()>>)| async move {
        OptionFuture::from(changed).await;
        loop {
            let changed = store.changed(&key);
            match store.view_and_get(&key, Consistency::Serializable).await {
                Ok((_, record)) => return Some((record, (store, key, Some(changed)))),
                Err(error) => tracing::debug!(%error, "could not reload a setting of the instance"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    };
    stream::unfold((store, key, None), next)
}

/// Pauses the periodic tasks of a tenant while nothing is written to it.
///
/// It holds a subscription to the tenant's state, or `None` for an instance that never pauses.
pub(crate) struct Activity(pub(crate) Option<watch::Receiver<State>>);

impl Activity {
    /// Waits until a tenant has had a batch since the last call. Other instances do not wait.
    pub(crate) async fn wait(&mut self) {
        OptionFuture::from(self.0.as_mut().map(watch::Receiver::changed)).await;
    }
}

/// The context of a background task: its store, its writer ID and whether it should act.
#[derive(Clone)]
pub struct Job {
    /// The store that holds the keyspace.
    pub store: Store,
    /// The key layout of the instance.
    pub layout: Layout,
    /// The writer ID of this open of the instance.
    pub writer: u64,
    /// The current leader.
    pub leadership: watch::Receiver<Leadership>,
    /// Whether every server that has the instance open runs its tasks. This is set for tenants,
    /// which the leader may not have open.
    pub runs_everywhere: bool,
}

impl Job {
    /// Returns the ID for a batch that bypasses the sequencer.
    pub fn batch_id(&self) -> BatchId {
        BatchId {
            writer: self.writer,
            sequence: 0,
        }
    }

    /// Returns whether this server should run background work now.
    pub fn leads(&self) -> bool {
        self.runs_everywhere || self.leadership.borrow().leads()
    }

    /// Returns whether other servers may have the instance open.
    pub fn has_peers(&self) -> bool {
        let alone_since = |progress: Progress| progress.alone_since;
        self.store.is_shared() && self.store.progress().and_then(alone_since).is_none()
    }

    /// Returns whether other servers hold replicas, which may be intact where this copy is corrupt.
    pub fn has_replicas(&self) -> bool {
        self.store.member().is_some() && self.has_peers()
    }

    /// Waits until this server should run background work. Returns `false` if the store was
    /// dropped.
    pub async fn wait_to_lead(&mut self) -> bool {
        loop {
            let leadership = *self.leadership.borrow_and_update();
            if self.leads() {
                return true;
            }
            tokio::select! {
                changed = self.leadership.changed() => if changed.is_err() {
                    return false;
                },
                () = tokio::time::sleep(RENEWAL_INTERVAL), if leadership.is_leader => {}
            }
        }
    }
}
