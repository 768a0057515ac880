//! A whole state that comes from elsewhere, beside the one that is there.

use super::engine::{COMMIT_KEY, TERM_KEY, entry};
use super::errors;
use super::tree::unjournaled::{MEMTABLE_BYTES, Tree};
use super::tree::{BlockCache, spare_bytes};
use crate::store::StoreError;
use bytes::Bytes;
use std::fs;
use std::path::{Path, PathBuf};

/// A state that is not complete yet. What is there when it is dropped is removed later.
pub(in crate::store) struct Staged {
    tree: Tree,
    home: PathBuf,
    stage: PathBuf,
    last_key: Bytes,
}

impl Staged {
    /// Begins with nothing, in an empty directory of the data directory `home`.
    pub(super) fn begin(home: &Path, stage: PathBuf) -> Result<Self, StoreError> {
        let tree = Tree::open(&stage, BlockCache::default(), true);
        Ok(Self {
            tree: tree.map_err(|error| errors::engine(home, "staging a state", &error))?,
            home: home.to_owned(),
            stage,
            last_key: Bytes::new(),
        })
    }

    /// The last key that was added; empty before the first.
    pub(in crate::store) fn last_key(&self) -> &Bytes {
        &self.last_key
    }

    /// Adds keys that follow the last one, in order; `false` when they do not.
    pub(in crate::store) fn add(&mut self, items: Vec<(Bytes, Bytes)>) -> Result<bool, StoreError> {
        let mut last_key = &self.last_key;
        for (key, _) in &items {
            if key <= last_key || key.len() > usize::from(u16::MAX) {
                return Ok(false);
            }
            last_key = key;
        }
        let last_key = last_key.clone();
        // A member that meets a full disk ends.
        spare_bytes(&self.home, self.tree.memtable_bytes()).map_err(|error| {
            let sentence = format!("a whole state has no room: {error}");
            StoreError::Unavailable(sentence.into())
        })?;
        // These count what has happened in one directory.
        let is_counter = |key: &[u8]| key == TERM_KEY || key == COMMIT_KEY;
        let kept = items.into_iter().filter(|(key, _)| !is_counter(key));
        // Smaller pieces would make more tables, and each that is added is compared with all of them.
        let room = self.tree.make_room(MEMTABLE_BYTES);
        room.map_err(|error| self.fault(&error))?;
        self.tree
            .write(kept.map(|(key, value)| (key, Some(value))).collect());
        self.last_key = last_key;
        Ok(true)
    }

    /// Makes all of it durable.
    pub(in crate::store) fn sync(&mut self) -> Result<(), StoreError> {
        self.tree.flush().map_err(|error| self.fault(&error))
    }

    /// Removes it at once: after an error it takes nothing more, and may be what fills the disk.
    pub(in crate::store) fn discard(self) {
        let Self { tree, stage, .. } = self;
        drop(tree);
        // What is left goes when the next one begins.
        let _ = fs::remove_dir_all(stage);
    }

    /// Completes it, durably: it begins with this number of commits.
    pub(super) fn finish(self, commits: u64) -> Result<(), StoreError> {
        self.tree.write([entry(COMMIT_KEY, commits)].into());
        self.tree.flush().map_err(|error| self.fault(&error))
    }

    fn fault(&self, error: &fjall::Error) -> StoreError {
        errors::engine(&self.home, "staging a state", error)
    }
}
