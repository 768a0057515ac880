//! Adds the previous values that the writer did not have in memory to the events of a batch.
//!
//! Only watchers need those values. Reading them after the commit keeps the reads out of the
//! sequencer, where every write would wait for them, and lets the reads of several batches overlap.

use super::Commit;
use super::history::History;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{BlobRef, Value, blob};
use crate::mvcc::offload::Threads;
use crate::store::Consistency;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, maybe_done};
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::timeout;

/// How long all watchers may wait for the values. They then read the batch from the history.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// The blobs of the previous versions that are missing from events, by key and mod revision.
pub type MissingValues = Vec<((Bytes, i64), BlobRef)>;

/// The events of a batch, whose previous values are being read.
pub(super) type Completing = BoxFuture<'static, Result<Vec<Commit>>>;

/// Starts reading the `missing` values of `commits` on `threads`.
pub(super) fn complete(
    history: &History,
    threads: &Threads,
    mut commits: Vec<Commit>,
    missing: MissingValues,
) -> Completing {
    let History { store, layout } = history.clone();
    let opening = async move { store.view(Consistency::Serializable).await };
    let mut view = Box::pin(maybe_done(opening));
    // A local store opens the view at once, before a compaction can delete the values. Servers that
    // share a store delay such deletions.
    let _ = view.as_mut().now_or_never();
    let read = async move {
        view.as_mut().await;
        let view = view.as_mut().take_output().ok_or(Error::Stopped)??;
        let (versions, blobs): (Vec<_>, Vec<_>) = missing.into_iter().unzip();
        let mut values = Vec::from_iter(blobs.into_iter().map(Value::Blob));
        let values = blob::read_all(&view, &layout, &mut values).await?;
        let values: HashMap<_, _> = versions.into_iter().zip(values).collect();
        let events = commits.iter_mut().flat_map(|commit| &mut commit.events);
        let previous = events.filter_map(|event| event.prev_kv.as_mut());
        for previous in previous.filter(|it| it.value.is_empty()) {
            if let Some(value) = values.get(&(previous.key.clone(), previous.mod_revision)) {
                previous.value = value.clone();
            }
        }
        Ok(commits)
    };
    let read = async { (timeout(READ_TIMEOUT, read).await).unwrap_or(Err(Error::Timeout)) };
    threads.run(read).boxed()
}
