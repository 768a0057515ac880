//! Completes the previous versions in the events of a batch, as far as a watcher wants them.
//!
//! Reading and expanding them after the commit keeps that work out of the sequencer, where every
//! write would wait for it, and lets the reads of several batches overlap.

use super::Commit;
use super::history::History;
use super::selector::{Groups, Selector};
use crate::error::{Error, Result};
use crate::mvcc::Resources;
use crate::mvcc::keyspace::{Change, Current, Layout, Revision, Value, blob, lookup};
use crate::pb::mvccpb::KeyValue;
use crate::store::{Consistency, View};
use bytes::Bytes;
use foldhash::HashMap;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, maybe_done};
use std::time::Duration;
use tokio::time::timeout;

/// How long all watchers may wait for the versions. They then read the batch from the history.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// What the publisher of an event knows about the version that the event replaces.
#[derive(Debug, Clone)]
pub enum Previous {
    /// The version, whose value may be compressed or only in the store.
    Known(Current),
    /// The position of the version in the history, and an estimate of its size.
    Stored(Revision, usize),
}

/// The previous versions that events lack, with their keys.
pub type MissingValues = Vec<(Bytes, Previous)>;

/// The events of a batch, whose previous versions are being completed.
pub(super) type Completing = BoxFuture<'static, Result<Vec<Commit>>>;

impl Previous {
    /// Returns the `prev_kv` for an event. Unless that is complete, the version is added to `missing`.
    pub(crate) fn into_prev_kv(self, key: &Bytes, missing: &mut MissingValues) -> KeyValue {
        let mod_revision = match &self {
            Self::Known(version) => match &version.value {
                Value::Inline(value) => return version.to_key_value(key.clone(), value.clone()),
                _ => version.mod_revision,
            },
            Self::Stored(revision, _) => revision.main,
        };

        missing.push((key.clone(), self));
        KeyValue {
            key: key.clone(),
            mod_revision,
            ..KeyValue::default()
        }
    }

    /// Returns whether the value is in memory, so that it needs no read from the store.
    fn is_held(&self) -> bool {
        matches!(self, Self::Known(version) if version.value.held().is_some())
    }

    /// Returns the size of the expanded value.
    pub(super) fn bytes(&self) -> usize {
        match self {
            Self::Known(version) => version.value.len_bytes() as usize,
            Self::Stored(_, bytes) => *bytes,
        }
    }
}

/// The number of watchers with each selector that has `prev_kv`, whether they are synced or not.
#[derive(Default)]
pub(super) struct Demand(Groups<usize>);

impl Demand {
    pub(super) fn add(&mut self, selector: &Selector) {
        if selector.prev_kv {
            *self.0.members_of(selector) += 1;
        }
    }

    pub(super) fn remove(&mut self, selector: &Selector) {
        if selector.prev_kv {
            match self.0.members_of(selector) {
                0 | 1 => self.0.remove(selector),
                count => *count -= 1,
            }
        }
    }

    /// Returns whether a watcher may want a previous version of `key`.
    pub(super) fn covers(&self, key: &[u8]) -> bool {
        self.0.wanted(key, true).is_some() || self.0.wanted(key, false).is_some()
    }
}

/// Completes `commits`. Reads from the store start at once. This fails if the previous values are too
/// large for one buffer.
pub(super) fn complete(
    history: &History,
    resources: &Resources,
    commits: Vec<Commit>,
    missing: MissingValues,
) -> Completing {
    let layout = history.layout.clone();
    let bytes_max = resources.memory.buffer_bytes();
    if missing.iter().all(|(_, previous)| previous.is_held()) {
        return fill(None, layout, commits, missing, bytes_max).boxed();
    }

    let store = history.store.clone();
    let open_view = async move { store.view(Consistency::Serializable).await };
    let mut view = Box::pin(maybe_done(open_view));
    // Poll once, so that a local store opens the view now, before a compaction can delete the
    // values. Servers that share a store delay such deletions instead.
    let _ = view.as_mut().now_or_never();
    let read = async move {
        view.as_mut().await;
        let view = view.as_mut().take_output().ok_or(Error::Stopped)??;
        fill(Some(view), layout, commits, missing, bytes_max).await
    };
    // A task that blocks in a read cannot time itself out, so the timeout is outside of that task.
    let read = timeout(READ_TIMEOUT, resources.disk.run(read));
    async { read.await.unwrap_or(Err(Error::Timeout)) }.boxed()
}

/// Puts the `missing` versions into their events. Without a `view`, they must all be in memory.
async fn fill(
    view: Option<View>,
    layout: Layout,
    mut commits: Vec<Commit>,
    missing: MissingValues,
    bytes_max: usize,
) -> Result<Vec<Commit>> {
    let mut versions = Vec::new();
    let mut stored = Vec::new();
    for (key, previous) in missing {
        match previous {
            Previous::Known(version) => versions.push((key, version)),
            Previous::Stored(revision, _) => stored.push((key, revision)),
        }
    }

    // Where only the position of a version is known, read its record from the history.
    if let Some(view) = &view
        && !stored.is_empty()
    {
        let keys = Vec::from_iter(stored.iter().map(|(_, revision)| layout.history(*revision)));
        let records = view.get_many(&keys).await?;
        for ((key, revision), record) in stored.into_iter().zip(records) {
            let change = Change::decode(revision, record.ok_or(Error::Compacted)?)?.detached();
            versions.push((key, change.put.ok_or_else(lookup::missing_change)?));
        }
    }

    // The values may be compressed or stored as blobs, so check their full size before loading them.
    let mut values = Vec::from_iter(versions.iter().map(|(_, version)| version.value.clone()));
    if values.iter().map(Value::len_bytes).sum::<u64>() > bytes_max as u64 {
        return Err(Error::MemoryLimit);
    }

    let values = match &view {
        Some(view) => blob::read_all(view, &layout, &mut values).await?,
        None => values
            .iter()
            .filter_map(Value::expanded)
            .collect::<Result<_>>()?,
    };

    replace_placeholders(&mut commits, versions, values);
    Ok(commits)
}

/// Replaces each `prev_kv` that [`Previous::into_prev_kv`] left incomplete, if its version is among
/// `versions`. `values` has their expanded values, in the same order.
fn replace_placeholders(
    commits: &mut [Commit],
    versions: Vec<(Bytes, Current)>,
    values: Vec<Bytes>,
) {
    let mut complete = HashMap::default();
    for ((key, version), value) in versions.into_iter().zip(values) {
        let prev_kv = version.to_key_value(key.clone(), value);
        complete.insert((key, version.mod_revision), prev_kv);
    }

    let events = commits.iter_mut().flat_map(|commit| &mut commit.events);
    for previous in events.filter_map(|event| event.prev_kv.as_mut()) {
        if let Some(prev_kv) = complete.get(&(previous.key.clone(), previous.mod_revision)) {
            previous.clone_from(prev_kv);
        }
    }
}
