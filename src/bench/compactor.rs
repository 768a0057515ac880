//! Compacts a server periodically during a run, as kube-apiserver does.

use crate::client::{Client, header, is_compacted};
use crate::pb::etcdserverpb::CompactionRequest;
use bytes::Bytes;
use std::cell::Cell;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use tonic::Status;

/// Awaits `work`, and at every `interval` compacts to the revision of one interval earlier. The
/// revision is read by counting `key`. An interval of 0 disables compaction.
///
/// Returns the output of `work` with the number of compactions, or with the error that ended them.
pub async fn compact_during<T>(
    client: Client,
    key: Bytes,
    interval: Duration,
    work: impl Future<Output = T>,
) -> (T, Result<u64, Status>) {
    let mut work = pin!(work);
    let compactions = Cell::new(0);
    let compacting = compact_forever(client, key, interval, interval, &compactions);
    tokio::select! {
        output = &mut work => (output, Ok(compactions.get())),
        Err(status) = compacting, if !interval.is_zero() => (work.await, Err(status)),
    }
}

/// Compacts after `first_delay` and then at every `interval`, and counts the compactions.
pub async fn compact_forever(
    mut client: Client,
    key: Bytes,
    first_delay: Duration,
    interval: Duration,
    count: &Cell<u64>,
) -> Result<!, Status> {
    let mut due = Instant::now() + first_delay;
    loop {
        // The revision is read before the wait, so the history since then survives the compaction.
        let request = CompactionRequest {
            revision: header(&mut client, key.clone()).await?.revision,
            physical: false,
        };
        sleep_until(due).await;
        match client.kv.compact(request).await {
            Ok(_) => count.set(count.get() + 1),
            // The server may also compact on its own.
            Err(status) if is_compacted(&status) => {}
            Err(status) => return Err(status),
        }
        due = Instant::now() + interval;
    }
}
