//! Decides when a major compaction is due and whether the disk has space for it.
//!
//! Leveled compaction moves tables down unchanged if they overlap nothing below. That always holds
//! for appended keys, so they reach the last level before they are deleted. Their tombstones stay
//! in upper levels and are too small to ever fill one. Only a major compaction removes both.

use super::shutdown::ShutdownSignal;
use super::unjournaled::MEMTABLE_BYTES;
use super::{L0_COMPACTION_TABLES, L0_STALL_TABLES, TABLE_BYTES};
use fjall::{AbstractTree, AnyTree};
use std::io::{self, ErrorKind};
use std::path::Path;

/// A major compaction is due when more than 1/N of the entries are tombstones. Until then there are
/// at most half as many deleted entries as live ones.
const TOMBSTONE_DIVISOR: u64 = 4;
/// The same for a tree that is mostly blobs. A live key then has two entries, so the dead blobs that
/// the engine does not know of yet stay below a third of the live ones.
const BLOB_TOMBSTONE_DIVISOR: u64 = 8;
/// A major compaction is also due when more than 1/N of the tree is known to be dead blobs.
const STALE_DIVISOR: u64 = 4;
/// In a tree that is mostly blobs, N times the size of the tables is written between two major
/// compactions, so they add 1/N to the bytes written.
const TABLE_REWRITE_DIVISOR: u64 = 4;

/// Limits of the disk reserve for concurrent memtable flushes and log writes, whose failure is
/// fatal. The reserve equals the size of the compaction, within these limits. The maximum covers
/// [`L0_STALL_TABLES`](super::L0_STALL_TABLES) tables of 32 MiB, a few memtables and a log file.
const RESERVE_BYTES_MIN: u64 = 64 << 20;
const RESERVE_BYTES_MAX: u64 = 1 << 30;

/// The number of memtables that must have been flushed before the next major compaction may start.
#[derive(Default)]
pub(super) struct MajorCompactionSchedule(u64);

impl MajorCompactionSchedule {
    /// Returns whether a major compaction should start at this memtable count. If so, defers the
    /// next one until enough has been written to amortize the cost.
    pub(super) fn start_if_due(&mut self, tree: &AnyTree, memtables: u64) -> bool {
        let table_bytes = tables_bytes(tree);
        let total_bytes = tree.disk_space();
        let is_mostly_blobs = total_bytes > 2 * table_bytes;
        let divisor = if is_mostly_blobs {
            BLOB_TOMBSTONE_DIVISOR
        } else {
            TOMBSTONE_DIVISOR
        };

        let has_many_tombstones =
            || tree.tombstone_count() * divisor > tree.approximate_len() as u64;
        let has_many_dead_blobs = || tree.stale_blob_bytes() * STALE_DIVISOR > total_bytes;
        let is_due = memtables >= self.0 && (has_many_tombstones() || has_many_dead_blobs());

        if is_due {
            let pause_bytes = total_bytes.min(TABLE_REWRITE_DIVISOR * table_bytes);
            self.0 = memtables + u64::from(L0_COMPACTION_TABLES) + pause_bytes / MEMTABLE_BYTES;
        }
        is_due
    }
}

/// Calls `merge` with the spare disk space if there is enough for a major compaction. Otherwise the
/// garbage remains until the next attempt.
pub(super) fn reclaim(
    tree: &AnyTree,
    shutdown: &ShutdownSignal,
    merge: impl FnOnce(u64) -> fjall::Result<()>,
) {
    let spare = spare_bytes(&tree.tree_config().path, major_compaction_bytes(tree));
    let merged = spare.map_err(fjall::Error::from).and_then(merge);
    if let Err(error) = merged
        && !shutdown.has_begun()
    {
        tracing::warn!(%error, "major compaction failed; deleted data still uses disk space");
    }
}

/// Returns the bytes that a major compaction of `tree` would write if no table entry were dead.
pub(super) fn major_compaction_bytes(tree: &AnyTree) -> u64 {
    tables_bytes(tree) + rewritten_blob_bytes(tree)
}

/// Returns the bytes that a major compaction of `tree` would copy to new blob files.
pub(super) fn rewritten_blob_bytes(tree: &AnyTree) -> u64 {
    let separation = tree.tree_config().kv_separation_opts.as_ref();
    let rewritten_fraction = separation.map_or(0.0, |separation| separation.age_cutoff);
    let stale = tree.stale_blob_bytes();
    let live = tree.disk_space().saturating_sub(tables_bytes(tree) + stale);

    // A blob file is rewritten once a quarter of it is stale, so it has up to three live bytes per
    // stale byte.
    (rewritten_fraction * live.min(3 * stale) as f32) as u64
}

/// Returns the total size of the tables, excluding blob files.
pub(super) fn tables_bytes(tree: &AnyTree) -> u64 {
    let version = tree.current_version();
    version.iter_levels().map(|level| level.size()).sum()
}

/// Returns the free space that remains after writing `merged_bytes` of new tables and keeping a
/// reserve, or an error if there is too little. Always succeeds if the file system reports no size.
pub(in super::super) fn spare_bytes(path: &Path, merged_bytes: u64) -> io::Result<u64> {
    free_after(path, merged_bytes + reserve_bytes(merged_bytes))
}

/// Returns the space that must stay free while `merged_bytes` of new tables are written.
pub(in super::super) fn reserve_bytes(merged_bytes: u64) -> u64 {
    merged_bytes.clamp(RESERVE_BYTES_MIN, RESERVE_BYTES_MAX)
}

/// Like [`spare_bytes`], but with the smallest reserve.
pub(super) fn spare_bytes_at_least(path: &Path, merged_bytes: u64) -> io::Result<u64> {
    free_after(path, merged_bytes + RESERVE_BYTES_MIN)
}

/// Returns whether the disk has space for a copy of all tables. If it has not, or if its free space
/// is unknown, flushes write small tables, which can be merged in steps.
pub(super) fn fits_copy_of_tables(tree: &AnyTree) -> bool {
    spare_bytes(&tree.tree_config().path, tables_bytes(tree)).is_ok()
}

/// Returns whether regular compactions of `tree` wait for more flushes, for lack of disk space.
pub(super) fn is_regular_compaction_put_off(tree: &AnyTree) -> bool {
    let runs = tree.l0_run_count();
    // The engine counts tables, so the small ones of a single flush would make it merge them into
    // one that no step can handle. A single run is moved, and keeps its tables.
    let would_merge_early = (2..usize::from(L0_COMPACTION_TABLES)).contains(&runs);
    if would_merge_early && !fits_copy_of_tables(tree) {
        return true;
    }
    // A compaction that fills the disk stops the store. One that may not fit therefore waits until
    // level 0 is so full that writes would stall without it.
    runs < L0_STALL_TABLES && !fits_regular_compaction(tree)
}

/// Returns whether the disk has space for the largest regular compaction of `tree`, which reads
/// level 0 and the level below it.
pub(super) fn fits_regular_compaction(tree: &AnyTree) -> bool {
    let level_1 = TABLE_BYTES * u64::from(L0_COMPACTION_TABLES);
    let merged_bytes = tables_bytes(tree).min(tree.current_version().l0().size() + 2 * level_1);
    spare_bytes_at_least(&tree.tree_config().path, merged_bytes).is_ok()
}

fn free_after(path: &Path, needed: u64) -> io::Result<u64> {
    let disk = rustix::fs::statvfs(path)?;
    if disk.f_blocks == 0 {
        return Ok(u64::MAX);
    }

    let free = disk.f_bavail * disk.f_frsize;
    free.checked_sub(needed).ok_or_else(|| {
        let needed = needed.div_ceil(1 << 20);
        let free = free >> 20;
        let cause = format!(
            "{needed} MiB of free disk space are needed, but only {free} MiB are available"
        );
        io::Error::new(ErrorKind::StorageFull, cause)
    })
}
