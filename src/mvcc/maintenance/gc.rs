//! Garbage collection of data left behind by servers that stopped in the middle of an operation.

use crate::error::{Error, Result};
use crate::mvcc::cluster::{registry, writer_record};
use crate::mvcc::keyspace::background::{Activity, Job};
use crate::mvcc::keyspace::{blob, clock};
use std::time::Duration;

/// The interval between collections.
const INTERVAL: Duration = Duration::from_secs(3600);

/// Collects garbage periodically while this server is the leader. With `sweeps_store`, that
/// includes the keys of deleted instances.
pub async fn collect_forever(job: Job, sweeps_store: bool, mut activity: Activity) {
    let mut ticks = tokio::time::interval(INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut marks = blob::Marks::new();

    loop {
        ticks.tick().await;
        if !job.leads() {
            continue;
        }

        let now_ms = clock::now_ms();
        report(
            "incomplete large values",
            blob::collect_orphans(&job, &mut marks, now_ms).await,
        );
        report(
            "writer records",
            writer_record::collect_stale(&job, now_ms).await,
        );
        report(
            "server records",
            registry::collect_stale(&job, now_ms).await,
        );
        if sweeps_store {
            // The sweep runs last because it can be slow. Concurrent sweeps are safe because
            // instance numbers are never reused.
            let swept = job.store.sweep().await.map(|()| 0);
            report("keys of deleted keyspaces", swept.map_err(Error::from));
        }
        activity.wait().await;
    }
}

fn report(what: &str, collected: Result<usize>) {
    match collected {
        Ok(0) => {}
        Ok(count) => tracing::info!(count, "removed orphaned {what}"),
        Err(error) => tracing::warn!(%error, "failed to remove orphaned {what}"),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::mvcc::tenant::catalog;
    use crate::mvcc::tests::servers::FOREVER;
    use crate::mvcc::{Instance, Options};
    use crate::store::{Store, memory::Memory};
    use tokio::task::yield_now;
    use tokio::time::timeout;

    /// Simulates a server that stopped before it had removed all keys of a deleted instance.
    #[tokio::test]
    async fn keys_of_deleted_instance_are_removed_at_startup() {
        let store = Store::Memory(Memory::new());
        let open = async |name| {
            let opened = Instance::open(store.clone(), name, Options::default()).await;
            opened.unwrap()
        };
        open("deleted").await.close().await;
        let prefix = store.find_instance("deleted").await.unwrap().unwrap();
        catalog::delete(&store, "deleted").await.unwrap();
        assert!(store.size(&prefix).await.unwrap() > 0);
        let own = open("own").await;
        let gone = async {
            while store.size(&prefix).await.unwrap() > 0 {
                yield_now().await;
            }
        };
        timeout(FOREVER, gone).await.unwrap();
        own.close().await;
    }
}
