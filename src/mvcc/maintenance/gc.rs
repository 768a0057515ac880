//! Removes what servers left behind that ended in the middle of something.

use crate::error::{Error, Result};
use crate::mvcc::cluster::registry;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{blob, clock};
use crate::mvcc::write::writer_record;
use std::time::Duration;

/// How often it looks.
const INTERVAL: Duration = Duration::from_secs(3600);

/// Looks once an interval, while this server leads. What concerns the whole store is left to others by a tenant's
/// instance.
pub async fn collect_forever(job: Job, is_tenant: bool) {
    let mut ticks = tokio::time::interval(INTERVAL);
    let mut marks = blob::Marks::new();
    loop {
        ticks.tick().await;
        if !job.leads() {
            continue;
        }
        let now_ms = clock::now_ms();
        report(
            "unfinished values",
            blob::collect_orphans(&job, &mut marks, now_ms).await,
        );
        report(
            "records of writers",
            writer_record::collect_stale(&job, now_ms).await,
        );
        report(
            "records of servers",
            registry::collect_stale(&job, now_ms).await,
        );
        if !is_tenant {
            // Last, for it may take long. Another server may do the same: no number of an instance is given again.
            let swept = job.store.sweep().await.map(|()| 0);
            report("keys of deleted keyspaces", swept.map_err(Error::from));
        }
    }
}

fn report(what: &str, collected: Result<usize>) {
    match collected {
        Ok(0) => {}
        Ok(count) => tracing::info!(count, "collected {what} that were left behind"),
        Err(error) => tracing::warn!(%error, "cannot collect {what} that were left behind"),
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

    /// The server that deleted it has ended before its keys were gone.
    #[tokio::test]
    async fn what_is_left_of_a_deleted_instance_goes_when_a_server_starts() {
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
