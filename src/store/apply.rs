//! Evaluates batches against a state: checks their guards and collects their changes.

use super::{ApplyError, Batch, Op};
use bytes::Bytes;
use std::collections::BTreeMap;

/// New values by key. `None` deletes the key.
pub(super) type ChangeSet = BTreeMap<Bytes, Option<Bytes>>;

/// The outcome of a batch.
pub(super) type ApplyResult = Result<(), ApplyError>;

/// The state before the batches.
pub(super) trait Base {
    /// The error of a failed read.
    type Error;

    /// Returns the value of a key.
    fn get(&self, key: &Bytes) -> Result<Option<Bytes>, Self::Error>;

    /// Returns the keys in `[start, end)`, in order.
    fn keys(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = Result<Bytes, Self::Error>>;
}

/// The state after the batches added so far. Results depend only on the base and the batches, so
/// every replica reaches the same state.
pub(super) struct Overlay<'a, B> {
    base: &'a B,
    /// Maximum total size of the keys that one batch may delete by range.
    cleared_bytes_max: usize,
    /// The accumulated changes.
    pub(super) changes: ChangeSet,
}

impl<'a, B: Base> Overlay<'a, B> {
    pub(super) fn new(base: &'a B, cleared_bytes_max: usize) -> Self {
        Self {
            base,
            cleared_bytes_max,
            changes: ChangeSet::new(),
        }
    }

    /// Returns the value of a key after the batches added so far.
    pub(super) fn get(&self, key: &Bytes) -> Result<Option<Bytes>, B::Error> {
        match self.changes.get(key) {
            Some(value) => Ok(value.clone()),
            None => self.base.get(key),
        }
    }

    /// Adds a batch atomically on top of the earlier ones. The outer error is a failed read of the
    /// base, and the inner one a rejected batch, which changes nothing.
    pub(super) fn add(&mut self, batch: Batch) -> Result<ApplyResult, B::Error> {
        if let Some(guard) = batch.guard
            && self.get(&guard.key)? != guard.expected
        {
            return Ok(Err(ApplyError::Conflict));
        }

        // Keep this batch's changes separate, because a range may exceed the limit partway through.
        let mut changes = ChangeSet::new();
        // Point writes since the last range deletion. They arrive in a few sorted runs, so building
        // the map in bulk is faster than inserting each key.
        let mut point_writes = Vec::with_capacity(batch.ops.len());
        let mut cleared_bytes = 0;
        for op in batch.ops {
            match op {
                Op::Set(key, value) => point_writes.push((key, Some(value))),
                Op::Clear(key) => point_writes.push((key, None)),
                Op::ClearRange(start, end) if start < end => {
                    merge_into(&mut changes, point_writes.drain(..).collect());
                    for key in self.keys(&start, &end) {
                        let key = key?;
                        cleared_bytes += key.len();
                        if cleared_bytes > self.cleared_bytes_max {
                            return Ok(Err(ApplyError::TooLarge));
                        }
                        changes.insert(key, None);
                    }
                    // The range also deletes the keys that this batch itself has set so far.
                    for (_, value) in changes.range_mut::<Bytes, _>(start..end) {
                        *value = None;
                    }
                }
                Op::ClearRange(..) => {}
            }
        }

        merge_into(&mut changes, point_writes.into_iter().collect());
        merge_into(&mut self.changes, changes);
        Ok(Ok(()))
    }

    /// Returns the keys that may exist in a range, possibly with duplicates.
    fn keys(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = Result<Bytes, B::Error>> {
        let changed = self.changes.range(start.clone()..end.clone());
        let changed = changed.map(|(key, _)| Ok(key.clone()));
        changed.chain(self.base.keys(start, end))
    }
}

/// Merges `changes` into `target`, overwriting existing entries.
fn merge_into(target: &mut ChangeSet, changes: ChangeSet) {
    if target.is_empty() {
        *target = changes;
    } else {
        target.extend(changes);
    }
}
