//! An on-disk log-structured merge (LSM) tree and its snapshots.
//!
//! The tree is one of `lsm-tree`, and has no journal, because the Raft log makes writes durable.
//! `unjournaled` has its threads, and `journaled` reads the `fjall` databases of earlier releases.
//!
//! ### Resource limits
//! The limits are chosen for two cores and modest memory. Writes go to a memtable, and background
//! threads flush full memtables and compact tables. Memory use is the block cache, about three
//! memtables of up to 32 MiB, and one commit group.

mod blobs;
mod corruption;
mod journaled;
mod layout;
mod major_compaction;
mod measurement;
mod memtable;
mod merged;
mod pinned;
mod process_limits;
mod run;
mod shrink;
mod shutdown;
mod snapshots;
mod split;
mod stale_blocks;
pub(crate) mod unjournaled;
mod watermark;

use crate::store::Direction;
use crate::store::apply::ChangeSet;
use bytes::Bytes;
use fjall::compaction::Leveled;
use fjall::{AbstractTree, AnyTree, SeqNo};
#[cfg(test)]
pub(super) use journaled::open_journaled;
pub(super) use journaled::{flush_journal, has_journal};
pub(super) use layout::Layout;
use major_compaction::{major_compaction_bytes, tables_bytes};
pub(super) use major_compaction::{reserve_bytes, spare_bytes};
pub(super) use measurement::{Measurement, entry_bytes};
use merged::Contents;
pub(crate) use process_limits::{
    Descriptors, fit_memtables, memory_limit_bytes, memtable_bytes_within,
};
pub(super) use run::Run;
use split::Range;
pub(super) use split::Trees;
use std::io::{self, ErrorKind};
use std::path::Path;
pub(super) use unjournaled::Tree;
pub(super) use watermark::read_watermark;

/// Writes stall when this many sealed memtables are waiting to be flushed.
const SEALED_MEMTABLES_MAX: usize = 2;
/// Writes stall at this many level 0 tables, because every read must check each of them.
const L0_STALL_TABLES: usize = 20;
/// Number of level 0 tables that triggers a compaction. Each compaction rewrites level 1, so a
/// higher number lowers write amplification but slows reads.
const L0_COMPACTION_TABLES: u8 = 8;
/// Target table size. Small tables keep compactions short, and level 1 holds as many tables as one
/// compaction merges into it. Tests use a smaller size to reach deeper levels.
const TABLE_BYTES: u64 = if cfg!(test) { 128 << 10 } else { 16 << 20 };
/// Approximate maximum number of tables. A larger tree uses larger tables, because after a
/// compaction the engine compares every pair of tables in a level while reads are blocked. Tests
/// use a lower limit.
const TABLES_MAX: u64 = if cfg!(test) { 32 } else { 1_000 };

/// Maximum number of files that a tree keeps open, enough for 8 GiB of tables. Reads open further
/// files temporarily.
pub const OPEN_FILES_MAX: usize = 512;

/// The size of the block cache in bytes. Below the minimum, reads among a few million keys keep
/// reloading table indexes and filters. Above the maximum, memory is better spent on the key cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockCache(u64);

const BLOCK_CACHE_BYTES_MIN: usize = 16 << 20;
const BLOCK_CACHE_BYTES_MAX: usize = 64 << 20;

impl BlockCache {
    /// Splits a memory budget. Returns a block cache of a quarter of it, within the limits, and the
    /// bytes left for the key cache.
    pub fn divide(bytes: usize) -> (Self, usize) {
        let part = (bytes / 4).min(BLOCK_CACHE_BYTES_MAX);
        (Self(part.max(BLOCK_CACHE_BYTES_MIN) as u64), bytes - part)
    }

    /// Returns the size in bytes.
    pub(crate) fn bytes(self) -> usize {
        self.0 as usize
    }
}

impl Default for BlockCache {
    /// Returns the maximum size.
    fn default() -> Self {
        Self(BLOCK_CACHE_BYTES_MAX as u64)
    }
}

/// Returns the compaction strategy for the given target table size.
fn compaction_strategy(table_bytes: u64) -> Leveled {
    Leveled::default()
        .with_table_target_size(table_bytes)
        .with_l0_threshold(L0_COMPACTION_TABLES)
}

/// Returns the target table size for compactions of `tree`.
fn target_table_bytes(tree: &AnyTree) -> u64 {
    TABLE_BYTES.max(tables_bytes(tree) / TABLES_MAX)
}

/// Fails if a required file is missing. Without it, the engine would create a new tree and delete
/// the existing data at the next start.
fn require(file: &Path) -> io::Result<()> {
    if file.try_exists()? {
        return Ok(());
    }
    let cause = format!("{} is missing", file.display());
    Err(io::Error::new(ErrorKind::NotFound, cause))
}

impl Tree {
    /// Closes the tree and releases the old versions that expired views still hold. Otherwise those
    /// views would delete their files later, when the same paths may belong to another tree.
    pub(super) fn close(self) -> fjall::Result<()> {
        let trees = self.trees().clone();
        drop(self);
        for tree in trees.each() {
            let path = &tree.tree_config().path;
            let mut versions = tree.get_version_history_lock();
            versions.maintenance(path, SeqNo::MAX)?;
        }
        Ok(())
    }

    /// Returns the latest value of a key. Only the writer may use this.
    pub(super) fn get(&self, key: &[u8]) -> fjall::Result<Option<Bytes>> {
        self.newest().get(key)
    }

    /// Returns the keys in a range. Only the writer may use this.
    pub(super) fn keys(
        &self,
        range: Range<'_>,
    ) -> impl Iterator<Item = fjall::Result<Bytes>> + use<> {
        self.newest().keys(range)
    }

    /// Makes changes visible atomically, and durable.
    pub(super) fn commit(&self, changes: ChangeSet) -> fjall::Result<()> {
        self.write(changes);
        self.flush()
    }

    /// Returns whether the tree has no second tree for appended keys. Earlier releases created such
    /// trees, most of them also without blob files.
    pub(super) fn has_old_layout(&self) -> bool {
        self.trees().appended.is_none()
    }

    /// Returns whether compactions have been cancelled.
    pub(super) fn is_shutting_down(&self) -> bool {
        self.shutdown().has_begun()
    }

    /// Returns the approximate number of entries, including dead ones and tombstones.
    pub(super) fn entry_count(&self) -> u64 {
        self.trees().sum(|tree| tree.approximate_len() as u64)
    }

    /// Returns the total size of the tables and memtables.
    pub(super) fn bytes(&self) -> u64 {
        self.trees().sum(AbstractTree::disk_space) + self.memtable_bytes()
    }

    /// Returns the total size of the tables.
    pub(super) fn table_bytes(&self) -> u64 {
        self.trees().sum(tables_bytes)
    }

    /// Returns the size of the blobs that compactions have found to be dead.
    pub(super) fn dead_blob_bytes(&self) -> u64 {
        self.trees().sum(AbstractTree::stale_blob_bytes)
    }

    /// Returns the bytes that a major compaction would write, including the current memtables.
    pub(super) fn major_compaction_bytes(&self) -> u64 {
        self.trees().sum(major_compaction_bytes) + self.memtable_bytes()
    }
}

/// An immutable snapshot of a tree, which contains only complete writes.
pub(super) struct Snapshot {
    contents: Contents,
    /// Keeps the tree from discarding data that this snapshot can see.
    _guard: snapshots::ViewGuard,
}

impl Snapshot {
    /// Returns the value of a key.
    pub(super) fn get(&self, key: &[u8]) -> fjall::Result<Option<Bytes>> {
        self.contents.get(key)
    }

    /// Like [`get`](Self::get), but returns `None` if the tables would have to be read.
    pub(super) fn get_unflushed(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.contents.get_unflushed(key)
    }

    /// Returns whether a scan of `range` is known to read no table.
    pub(super) fn is_unflushed(&self, range: Range<'_>) -> bool {
        let pinned = self.contents.pinned.upgrade();
        pinned.is_some_and(|pinned| split::is_unflushed(&pinned, range))
    }

    /// Returns the keys and values in a range, in order. The iterator borrows the snapshot, because
    /// the check of a blob's length needs the snapshot's tables.
    pub(super) fn range<'a>(
        &'a self,
        range: Range<'_>,
        direction: Direction,
    ) -> impl Iterator<Item = fjall::Result<(Bytes, Bytes)>> + use<'a> {
        self.contents.range(range, direction)
    }
}
