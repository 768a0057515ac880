//! An on-disk log-structured merge (LSM) tree and its snapshots.
//!
//! - `journaled`: a tree with a journal, for a store that has no other log (uses `fjall`).
//! - `unjournaled`: a tree without a journal, for the state of a cluster member (uses `lsm-tree`,
//!   on which `fjall` is built).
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
mod shrink;
mod shutdown;
mod snapshots;
mod split;
pub(crate) mod unjournaled;
mod watermark;

use crate::store::Direction;
use crate::store::apply::ChangeSet;
use bytes::Bytes;
use fjall::compaction::Leveled;
use fjall::{AbstractTree, AnyTree, SeqNo};
pub use journaled::JOURNALS_BYTES;
pub(super) use layout::Layout;
pub(super) use major_compaction::spare_bytes;
use major_compaction::{major_compaction_bytes, tables_bytes};
pub(super) use measurement::{Measurement, entry_bytes};
use merged::Contents;
pub(crate) use process_limits::{
    Descriptors, fit_memtables, memory_limit_bytes, memtable_bytes_within,
};
use shutdown::ShutdownSignal;
use split::Range;
pub(super) use split::Trees;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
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

/// An open tree, which allows one writer at a time. Dropping it stops its background threads.
pub(super) enum Tree {
    /// A tree with a journal.
    Journaled(journaled::Tree),
    /// A tree without a journal, whose changes are durable once flushed to tables.
    Unjournaled(unjournaled::Tree),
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
    /// Returns whether the tree in a directory has a journal.
    pub(super) fn has_journal(data: &Path) -> bool {
        journaled::Tree::is_in(data)
    }

    /// Creates a tree with a journal.
    pub(super) fn create_journaled(data: &Path) -> fjall::Result<()> {
        journaled::Tree::open(data, BlockCache::default())?.persist()
    }

    /// Opens the tree in a directory. If the directory is empty, creates an unjournaled tree.
    pub(super) fn open(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        let tree = if Self::has_journal(data) {
            Self::Journaled(journaled::Tree::open(data, blocks)?)
        } else {
            Self::Unjournaled(unjournaled::Tree::open(data, blocks, false)?)
        };
        Ok(tree)
    }

    /// Opens the tree read-only, without flushes or compactions.
    pub(super) fn open_read_only(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        let tree = if Self::has_journal(data) {
            Self::Journaled(journaled::Tree::open_read_only(data, blocks)?)
        } else {
            Self::Unjournaled(unjournaled::Tree::open_read_only(data, blocks, false)?)
        };
        Ok(tree)
    }

    /// Flushes a journaled tree and returns its table directory, which then holds all data.
    pub(super) fn take_from_journal(data: &Path) -> fjall::Result<PathBuf> {
        let tree = journaled::Tree::open(data, BlockCache::default())?;
        tree.flush()?;
        Ok(tree.path())
    }

    /// Cancels compactions before shutdown. A journaled tree must not be written afterwards.
    pub(super) fn cancel_compactions(&self) {
        match self {
            Self::Journaled(tree) => tree.cancel_compactions(),
            Self::Unjournaled(tree) => tree.cancel_compactions(),
        }
    }

    /// Stops the background threads of an unjournaled tree. It remains readable, but must not be
    /// written.
    pub(super) fn stop_threads(&self) {
        if let Self::Unjournaled(tree) = self {
            tree.stop_threads();
        }
    }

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

    pub(super) fn trees(&self) -> &Trees {
        match self {
            Self::Journaled(tree) => tree.trees(),
            Self::Unjournaled(tree) => tree.trees(),
        }
    }

    /// Returns a snapshot of all completed writes.
    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        match self {
            Self::Journaled(tree) => tree.snapshot(),
            Self::Unjournaled(tree) => Arc::new(tree.snapshot()),
        }
    }

    /// Returns the latest contents. Only the writer may use this.
    fn newest(&self) -> Contents {
        match self {
            Self::Journaled(tree) => tree.newest(),
            Self::Unjournaled(tree) => tree.newest(),
        }
    }

    /// Returns the latest value of a key. Only the writer may use this.
    pub(super) fn get(&self, key: &[u8]) -> fjall::Result<Option<Bytes>> {
        self.newest().get(key)
    }

    /// Like [`get`](Self::get), but returns `None` if the tables would have to be read.
    pub(super) fn get_unflushed(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.newest().get_unflushed(key)
    }

    /// Returns the keys in a range. Only the writer may use this.
    pub(super) fn keys(
        &self,
        range: Range<'_>,
    ) -> impl Iterator<Item = fjall::Result<Bytes>> + use<> {
        self.newest().keys(range)
    }

    /// Returns the watermark of an unjournaled tree: the highest log position that a crash may have
    /// left in one of its two trees but not the other.
    pub(super) fn watermark(&self) -> fjall::Result<Option<Bytes>> {
        match self {
            Self::Journaled(_) => Ok(None),
            Self::Unjournaled(tree) => tree.watermark(),
        }
    }

    /// Makes changes visible atomically, and durable if `is_durable` is set.
    pub(super) fn write(&self, changes: ChangeSet, is_durable: bool) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => tree.write(changes, is_durable),
            Self::Unjournaled(tree) => {
                tree.write(changes);
                if is_durable {
                    tree.flush()?;
                }
                Ok(())
            }
        }
    }

    /// Makes changes visible atomically. Any view opened after `notify` is called sees them.
    pub(super) fn write_and_notify(
        &self,
        changes: ChangeSet,
        notify: impl FnOnce(),
    ) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => {
                tree.write(changes, false)?;
                notify();
            }
            Self::Unjournaled(tree) => tree.write_and_notify(changes, notify),
        }
        Ok(())
    }

    /// Makes all visible changes durable.
    pub(super) fn persist(&self) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => tree.persist(),
            Self::Unjournaled(tree) => tree.flush(),
        }
    }

    /// Rotates the memtable if it is full. An unjournaled tree then returns the number of the
    /// sealed memtable. In all other cases the result is `None`.
    pub(super) fn rotate_if_full(&self) -> fjall::Result<Option<u64>> {
        match self {
            Self::Journaled(tree) => tree.rotate_if_full().map(|()| None),
            Self::Unjournaled(tree) => tree.rotate_if_full(unjournaled::memtable_bytes()),
        }
    }

    /// Flushes all non-empty memtables to tables.
    pub(super) fn flush(&self) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => tree.flush(),
            Self::Unjournaled(tree) => tree.flush(),
        }
    }

    /// Runs a major compaction. Concurrent writes may use up to `spare_bytes` of disk space.
    pub(super) fn major_compact(&self, spare_bytes: u64) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => tree.major_compact(),
            Self::Unjournaled(tree) => tree.major_compact(spare_bytes),
        }?;
        for tree in self.trees().each() {
            self.drop_dead_blob_files(tree)?;
        }
        Ok(())
    }

    /// Runs one major compaction of one of the [`trees`](Self::trees).
    fn major_compact_tree(&self, target: &AnyTree, spare_bytes: u64) -> fjall::Result<()> {
        match self {
            Self::Journaled(tree) => tree.major_compact(),
            Self::Unjournaled(tree) => tree.major_compact_tree(target, spare_bytes),
        }
    }

    /// Measures the live data of each of the [`trees`](Self::trees). Returns `None` if the tree
    /// begins to shut down.
    pub(super) fn measure(&self) -> fjall::Result<Option<Vec<Measurement>>> {
        match self {
            Self::Journaled(tree) => Ok(tree.measure()?.map(|measurement| vec![measurement])),
            Self::Unjournaled(tree) => tree.measure(),
        }
    }

    /// Returns the sequence number of the oldest open view.
    fn oldest_view(&self) -> SeqNo {
        match self {
            Self::Journaled(tree) => tree.oldest_view(),
            Self::Unjournaled(tree) => tree.oldest_view(),
        }
    }

    /// Deletes the replaced files that no view needs.
    pub(super) fn release_old_versions(&self) {
        match self {
            Self::Journaled(tree) => tree.release_old_versions(),
            Self::Unjournaled(tree) => tree.release_old_versions(),
        }
    }

    fn shutdown(&self) -> &ShutdownSignal {
        match self {
            Self::Journaled(tree) => tree.shutdown(),
            Self::Unjournaled(tree) => tree.shutdown(),
        }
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

    /// Returns the bytes that exist only in memory.
    pub(super) fn unwritten_bytes(&self) -> u64 {
        match self {
            Self::Journaled(_) => 0,
            Self::Unjournaled(tree) => tree.memtable_bytes(),
        }
    }

    fn memtable_bytes(&self) -> u64 {
        match self {
            Self::Journaled(tree) => tree.trees().sum(AbstractTree::version_memtable_size_sum),
            Self::Unjournaled(tree) => tree.memtable_bytes(),
        }
    }
}

/// An immutable snapshot of a tree, which contains only complete writes.
pub(super) struct Snapshot {
    contents: Contents,
    /// Keeps the tree from discarding data that this snapshot can see.
    _hold: Hold,
}

enum Hold {
    Journaled { _snapshot: fjall::Snapshot },
    Unjournaled { _guard: snapshots::ViewGuard },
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
