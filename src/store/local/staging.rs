//! Stages a received Raft snapshot next to the current state.

use super::engine::{COMMIT_KEY, TERM_KEY, entry};
use super::errors;
use super::tree::unjournaled::{Tree, memtable_bytes};
use super::tree::{BlockCache, spare_bytes};
use crate::store::StoreError;
use crate::store::apply::{Base, ChangeSet};
use bytes::Bytes;
use std::fs;
use std::ops::Bound;
use std::path::{Path, PathBuf};

/// A partially received state. If it is dropped, its files are removed later.
pub(in crate::store) struct Staged {
    tree: Tree,
    /// The data directory.
    dir: PathBuf,
    /// The directory inside `dir` that holds `tree`.
    stage: PathBuf,
    last_key: Bytes,
}

impl Staged {
    /// Starts an empty state in `stage`, an empty directory inside the data directory `dir`.
    pub(super) fn begin(dir: &Path, stage: PathBuf) -> Result<Self, StoreError> {
        let keys_arrive_in_order = true;
        let tree = Tree::open(&stage, BlockCache::default(), keys_arrive_in_order);
        Ok(Self {
            tree: tree.map_err(|error| errors::engine(dir, "staging a Raft snapshot", &error))?,
            dir: dir.to_owned(),
            stage,
            last_key: Bytes::new(),
        })
    }

    /// Returns the last key added, which is empty before the first.
    pub(in crate::store) fn last_key(&self) -> &Bytes {
        &self.last_key
    }

    /// Adds items. Returns `false` unless their keys are valid, ascending and after the last key.
    pub(in crate::store) fn add(&mut self, items: Vec<(Bytes, Bytes)>) -> Result<bool, StoreError> {
        let mut last_key = &self.last_key;
        for (key, _) in &items {
            if key <= last_key || key.len() > usize::from(u16::MAX) {
                return Ok(false);
            }
            last_key = key;
        }
        let last_key = last_key.clone();

        // A snapshot has all of the sender's keys, including two counters that describe the
        // sender's directory and not the cluster's data. They are left out.
        let is_counter = |key: &[u8]| key == TERM_KEY || key == COMMIT_KEY;
        let kept = items.into_iter().filter(|(key, _)| !is_counter(key));
        self.write(kept.map(|(key, value)| (key, Some(value))).collect())?;
        self.last_key = last_key;
        Ok(true)
    }

    /// Writes changes to any keys.
    pub(in crate::store) fn write(&mut self, changes: ChangeSet) -> Result<(), StoreError> {
        // A flush that finds the disk full would stop the member. So the snapshot is refused while
        // there is still space for the memtables and a reserve.
        spare_bytes(&self.dir, self.tree.memtable_bytes()).map_err(|error| {
            let message = format!("not enough disk space for a Raft snapshot: {error}");
            StoreError::Unavailable(message.into())
        })?;

        // Smaller memtables would create more tables, and each new table is compared with all
        // others.
        let rotated = self.tree.rotate_if_full(memtable_bytes());
        rotated.map_err(|error| self.store_error(&error))?;

        self.tree.write(changes);
        Ok(())
    }

    /// Makes everything added so far durable.
    pub(in crate::store) fn sync(&mut self) -> Result<(), StoreError> {
        self.tree.flush().map_err(|error| self.store_error(&error))
    }

    /// Removes the staged state immediately. After an error it is unusable and may be what is
    /// filling the disk.
    pub(in crate::store) fn discard(self) {
        let Self { tree, stage, .. } = self;
        drop(tree);
        // Any leftovers are removed when the next staging starts.
        let _ = fs::remove_dir_all(stage);
    }

    /// Sets the commit counter to `commits` and makes the state durable.
    pub(super) fn finish(self, commits: u64) -> Result<(), StoreError> {
        self.tree.write([entry(COMMIT_KEY, commits)].into());
        self.tree.flush().map_err(|error| self.store_error(&error))
    }

    fn store_error(&self, error: &fjall::Error) -> StoreError {
        errors::engine(&self.dir, "staging a Raft snapshot", error)
    }
}

/// Reads what has been written so far.
impl Base for Staged {
    type Error = StoreError;

    fn get(&self, key: &Bytes) -> Result<Option<Bytes>, StoreError> {
        let value = self.tree.newest().get(key);
        value.map_err(|error| self.store_error(&error))
    }

    fn keys(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = Result<Bytes, StoreError>> {
        let range = (Bound::Included(&start[..]), Bound::Excluded(&end[..]));
        let keys = self.tree.newest().keys(range);
        keys.map(|key| key.map_err(|error| self.store_error(&error)))
    }
}
