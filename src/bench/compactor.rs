//! Compacts a server periodically during a run, as kube-apiserver does.

use crate::client::{Client, header, is_compacted};
use crate::pb::etcdserverpb::CompactionRequest;
use bytes::Bytes;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use tonic::Status;

/// Awaits `work`, and at every `interval` compacts to the revision of one interval earlier. The
/// revision is read by counting `key`. An interval of 0 disables compaction.
///
/// Returns the output of `work` with the number of compactions, or with the error that ended them.
pub async fn compact_during<T>(
    mut client: Client,
    key: Bytes,
    interval: Duration,
    work: impl Future<Output = T>,
) -> (T, Result<u64, Status>) {
    let (mut work, mut count) = (pin!(work), 0);
    let compacting = async {
        loop {
            let due = Instant::now() + interval;
            let request = CompactionRequest {
                revision: header(&mut client, key.clone()).await?.revision,
                physical: false,
            };
            sleep_until(due).await;
            match client.kv.compact(request).await {
                Ok(_) => count += 1,
                // The server may also compact on its own.
                Err(status) if is_compacted(&status) => {}
                Err(status) => return Err::<(), _>(status),
            }
        }
    };
    tokio::select! {
        output = &mut work => (output, Ok(count)),
        Err(status) = compacting, if !interval.is_zero() => (work.await, Err(status)),
    }
}
