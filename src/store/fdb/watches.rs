//! Notifications of key changes made by any server.
//!
//! Each watched key has one task, which holds a FoundationDB watch and compares the value on every
//! read. FoundationDB limits the number of watches per client and may lose one, so the task also
//! polls.

use super::{Mode, Shared, errors};
use crate::store::StoreError;
use bytes::Bytes;
use foundationdb::FdbResult;
use foundationdb::options::TransactionOption;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// Maximum time that a change goes unnoticed if FoundationDB loses a watch.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of keys that are polled per interval. With more keys, each is polled less often.
const POLLED_KEYS_MAX: usize = 16;
/// Watching resumes once this process has not written the key for this long.
const QUIET: Duration = Duration::from_millis(5);
/// The same if only other servers' changes are wanted, and there has been none for [`ALONE_AFTER`].
/// Setting a watch after each write would cost more than the write.
const QUIET_ALONE: Duration = Duration::from_millis(50);
const ALONE_AFTER: Duration = Duration::from_secs(60);
/// Delay after a failed read.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The changes that a waiter wants to hear of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// Every change.
    Any,
    /// Every change except this process's own batches that the key guards.
    Elsewhere,
}

/// Counts of the observed changes of a key.
#[derive(Default)]
struct ChangeCounts {
    /// All changes.
    any: u64,
    /// Changes other than this process's own batches guarded by the key. The writer of such a batch
    /// already knew the previous value.
    elsewhere: u64,
}

/// The watched keys.
#[derive(Default)]
pub(super) struct Watches(Mutex<HashMap<Bytes, watch::Sender<ChangeCounts>>>);

impl Watches {
    /// Completes when the key has a `wanted` change after this call, or when the store closes.
    pub(super) fn next(
        &self,
        shared: &Arc<Shared>,
        key: &[u8],
        wanted: Wanted,
    ) -> BoxFuture<'static, ()> {
        let mut keys = self.0.lock();
        let mut receiver = match keys.get(key) {
            Some(sender) => sender.subscribe(),
            None => {
                let (sender, receiver) = watch::channel(ChangeCounts::default());
                let key = Bytes::copy_from_slice(key);
                keys.insert(key.clone(), sender.clone());
                crate::runtime::task::spawn(watch_key(Arc::downgrade(shared), key, wanted, sender));
                receiver
            }
        };

        let count = move |counts: &ChangeCounts| match wanted {
            Wanted::Any => counts.any,
            Wanted::Elsewhere => counts.elsewhere,
        };
        let before = count(&receiver.borrow());
        Box::pin(async move {
            // An error means that the store was closed, which must also wake waiters.
            let _ = receiver.wait_for(|counts| count(counts) != before).await;
        })
    }

    fn poll_interval(&self) -> Duration {
        let keys = self.0.lock().len().max(1);
        POLL_INTERVAL * keys.div_ceil(POLLED_KEYS_MAX) as u32
    }

    /// Wakes all waiters.
    pub(super) fn end(&self) {
        self.0.lock().clear();
    }

    /// Removes a key if it has no waiters. Returns whether the key is no longer watched.
    fn forget(&self, key: &Bytes) -> bool {
        let mut keys = self.0.lock();
        let unused = keys
            .get(key)
            .is_none_or(|sender| sender.receiver_count() == 0);
        if unused {
            keys.remove(key);
        }
        unused
    }
}

/// Publishes changes of a key until the store closes or no waiters remain.
async fn watch_key(
    shared: Weak<Shared>,
    key: Bytes,
    wanted: Wanted,
    sender: watch::Sender<ChangeCounts>,
) {
    // From this time on, this process counts as the key's only writer. Each change by another
    // server postpones it.
    let mut alone_from = Instant::now();
    let mut last = None;
    let mut has_fired = false;
    loop {
        let Some(store) = shared.upgrade() else {
            return;
        };
        if store.check_open().is_err() || store.watches.forget(&key) {
            return;
        }

        // If this process made the change, resume watching from the version of that write.
        let own_version = last
            .as_ref()
            .and_then(|last: &Observation| store.guards.own_since(&key, last.version));
        let observed = read_and_watch(&store, &key, own_version).await;
        match observed {
            Ok((current, changed)) => {
                let is_own = own_version.is_some() || store.guards.is_own(&key, &current.value);
                let interval = store.watches.poll_interval();
                drop(store);

                // The first value counts as a change for waiters that subscribed before it was
                // read. So does a fired watch, because the value may have changed and changed back.
                if has_fired || last.as_ref().is_none_or(|last| last.value != current.value) {
                    if !is_own && last.is_some() {
                        alone_from = Instant::now() + ALONE_AFTER;
                    }
                    sender.send_modify(|counts| {
                        counts.any += 1;
                        if !is_own {
                            counts.elsewhere += 1;
                        }
                    });
                }

                let waited = timeout(interval, changed).await;
                has_fired = matches!(waited, Ok(Ok(())));
                let own_writes = |shared: Arc<Shared>| shared.guards.writing(&key, current.version);
                if let Some(writing) = shared.upgrade().and_then(own_writes) {
                    let is_alone = wanted == Wanted::Elsewhere && alone_from <= Instant::now();
                    let quiet = if is_alone { QUIET_ALONE } else { QUIET };
                    let _ = timeout(POLL_INTERVAL, wait_until_quiet(writing, quiet)).await;
                }
                last = Some(current);
            }
            Err(error) => {
                drop(store);
                tracing::debug!(%error, "cannot watch a key");
                sleep(RETRY_PAUSE).await;
            }
        }
    }
}

/// Waits while this process writes the key in quick succession. No watch is needed then, because a
/// write by another server causes a conflict.
async fn wait_until_quiet(mut writing: watch::Receiver<bool>, quiet: Duration) {
    while writing.wait_for(|writing| !*writing).await.is_ok() {
        sleep(quiet).await;
        if !writing.has_changed().is_ok_and(|has_written| has_written) {
            return;
        }
    }
}

/// The value of a key at a version.
struct Observation {
    value: Option<Bytes>,
    version: i64,
}

/// Reads a key at `read_version`, or at a fresh version, and returns a future for its next change.
async fn read_and_watch(
    shared: &Shared,
    key: &[u8],
    read_version: Option<i64>,
) -> Result<(Observation, BoxFuture<'static, FdbResult<()>>), StoreError> {
    let transaction = shared.transaction(Mode::Buffered)?;
    if let Some(version) = read_version {
        transaction.set_read_version(version);
    }
    let value = transaction.get(key, true).await.map_err(errors::read)?;
    let value = value.map(|value| Bytes::copy_from_slice(&value));
    let version = transaction.get_read_version().await.map_err(errors::read)?;

    // The watch outlives its transaction and must not expire with the transaction's timeout.
    let changed = transaction.watch(key);
    let unlimited = TransactionOption::Timeout(0);
    transaction.set_option(unlimited).map_err(errors::read)?;
    let committed = transaction.commit().await;
    committed.map_err(|failed| errors::read(*failed))?;
    Ok((Observation { value, version }, Box::pin(changed)))
}
