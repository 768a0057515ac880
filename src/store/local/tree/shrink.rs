//! Removes the dead data that a [`Measurement`] has found, with as little free disk space as
//! possible.
//!
//! A compaction writes its new files before it deletes the old ones, so freeing space needs space.
//! A tree is shrunk in three steps:
//!
//! 1. Blob files that are entirely dead are deleted, which needs no space.
//! 2. The tables are compacted. One major compaction does that if the disk has space for it.
//!    Otherwise they are *pushed down* to the last level in small merges, each of which frees space
//!    for the next.
//! 3. Blob files that are partly dead are rewritten, some in each round. If too much remains, a last
//!    round copies all live blobs.
//!
//! *Stale* blobs are the dead ones that the engine knows of, because a compaction has dropped the
//! entries that referred to them.

use super::major_compaction::{
    major_compaction_bytes, rewritten_blob_bytes, spare_bytes, spare_bytes_at_least, tables_bytes,
};
use super::measurement::Measurement;
use super::{TABLE_BYTES, Tree, blobs, corruption, target_table_bytes};
use fjall::compaction::Leveled;
use fjall::{AbstractTree, AnyTree};
use lsm_tree::compaction::{CompactionStrategy, PullDown};
use std::sync::Arc;
use std::time::Duration;

/// A tree is left alone while its dead bytes are at most 1/N of its live bytes. A lower limit could
/// not be reached, because the engine rewrites a blob file only once a quarter of it is dead, which
/// is one dead byte for three live ones.
const DEAD_DIVISOR: u64 = 3;
/// Dead bytes that are tolerated in addition. Smaller in tests.
const SLACK_BYTES: u64 = if cfg!(test) { 64 << 10 } else { 4 << 20 };
/// Defragmentation goes on until stale blobs are at most 1/N of the live bytes.
const DEFRAGMENTED_DIVISOR: u64 = 8;
/// Maximum number of compactions that rewrite blob files. Each rewrites up to a quarter of the
/// partly dead files.
const BLOB_ROUNDS_MAX: usize = 32;
/// A merge of two levels reads at most 50 tables of its target size from the lower level. With a
/// target of 1/N of the free space, what it writes therefore fits: 640 MiB of free space give a
/// target of 10 MiB, and those 50 tables have 500 MiB.
const STEP_DIVISOR: u64 = 64;
/// The tables above the last level are smaller by this factor. A table of tombstones would
/// otherwise overlap more of the last level than one merge can read.
const UPPER_TABLE_DIVISOR: u64 = 16;
/// How long to wait for a compaction that holds the same tables, and how often.
const BUSY_PAUSE: Duration = Duration::from_millis(100);
const BUSY_PAUSES_MAX: usize = 100;

type Flush<'a> = dyn Fn() -> fjall::Result<()> + 'a;

fn is_excessive(dead_bytes: u64, live_bytes: u64) -> bool {
    dead_bytes > live_bytes / DEAD_DIVISOR + SLACK_BYTES
}

fn is_fragmented(dead_bytes: u64, live_bytes: u64) -> bool {
    dead_bytes > live_bytes / DEFRAGMENTED_DIVISOR
}

/// Returns whether `tree` still has too much dead data.
///
/// Compactions may have removed some of it since the measurement. If that found 100 MB of live and
/// 80 MB of dead data, and the files now have 120 MB, then only 20 MB count as dead.
fn needs_shrinking(tree: &AnyTree, measurement: &Measurement) -> bool {
    let live_in_files = measurement.table_bytes + measurement.blob_bytes;
    let dead_bytes_max = tree.disk_space().saturating_sub(live_in_files);
    let dead_bytes = measurement.dead_bytes.min(dead_bytes_max);
    is_excessive(dead_bytes, measurement.live_bytes())
}

/// Returns the target table size for the next step of [`Tree::push_down`], given the `spare` bytes
/// on the disk.
fn step_table_bytes(tree: &AnyTree, last_level: usize, spare: u64) -> u64 {
    let target = (spare / STEP_DIVISOR).min(target_table_bytes(tree));
    if table_count(tree, last_level - 1) == 0 {
        // Nothing is ready to be merged into the last level, so the step writes upper tables.
        return target.min(TABLE_BYTES) / UPPER_TABLE_DIVISOR;
    }
    target
}

/// Returns the number of tables in a level.
fn table_count(tree: &AnyTree, level: usize) -> usize {
    tree.level_table_count(level).unwrap_or(0)
}

impl Tree {
    /// Compacts each tree that has too much dead data according to its measurement. Returns whether
    /// there was such a tree. `flush` writes the commit number and flushes the memtables.
    pub(in super::super) fn shrink(
        &self,
        measurements: &[Measurement],
        flush: &Flush<'_>,
    ) -> fjall::Result<bool> {
        let trees = self.trees().each().zip(measurements);
        let mut due_trees =
            Vec::from_iter(trees.filter(|(tree, measurement)| needs_shrinking(tree, measurement)));

        // A compaction sees only tables, and the tombstones may still be in a memtable.
        let is_any_due = !due_trees.is_empty();
        if is_any_due {
            flush()?;
        }

        // The tree that needs the least space goes first, and frees space for the other.
        due_trees.sort_by_key(|(_, measurement)| measurement.table_bytes);
        let mut result = Ok(());
        for (tree, measurement) in due_trees {
            // A failure must not keep the other tree from shrinking. The first error is returned.
            let live_bytes = measurement.table_bytes + measurement.memtable_bytes;
            let shrunk = self.shrink_tree(tree, live_bytes, flush);
            result = result.and(shrunk);
        }
        result.map(|()| is_any_due)
    }

    /// Defragments each tree: compacts all of its tables, and then rewrites its blob files.
    pub(in super::super) fn major_compact(&self, spare_bytes: u64) -> fjall::Result<()> {
        let mut result = Ok(());
        for tree in self.trees().each() {
            self.major_compact_tree(tree, spare_bytes)?;
            result = result.and(self.rewrite_blob_files(tree, is_fragmented));
        }
        result
    }

    /// Shrinks each tree, however little dead data it has. The memtables must have been flushed.
    pub(in super::super) fn shrink_all(&self, flush: &Flush<'_>) -> fjall::Result<()> {
        let mut result = Ok(());
        for tree in self.trees().each() {
            result = result.and(self.shrink_tree(tree, u64::MAX, flush));
        }
        result
    }

    /// Returns whether a tree has too many stale blobs, and may not rewrite its blob files.
    pub(in super::super) fn is_bloated_by_corruption(&self) -> std::io::Result<bool> {
        for tree in self.trees().each() {
            let stale = tree.stale_blob_bytes();
            if is_excessive(stale, tree.disk_space().saturating_sub(stale))
                && corruption::is_marked(&tree.tree_config().path)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Shrinks one tree, in the three steps that the module's comment lists. At most `live_bytes` of
    /// its tables are live.
    fn shrink_tree(&self, tree: &AnyTree, live_bytes: u64, flush: &Flush<'_>) -> fjall::Result<()> {
        let path = &tree.tree_config().path;
        self.drop_dead_blob_files(tree)?;

        let live_tables = tables_bytes(tree).min(live_bytes);
        match spare_bytes(path, live_tables + rewritten_blob_bytes(tree)) {
            Ok(spare) => self.major_compact_tree(tree, spare)?,
            Err(_) => {
                // The engine moves a single table out of level 0 whole, but splits two that
                // overlap. The flush adds a table, so that the steps get small tables to work on.
                flush()?;
                if !self.push_down(tree)? {
                    // No step fits on the disk, so a major compaction runs with the smallest
                    // reserve.
                    let needed = tables_bytes(tree).min(live_tables) + rewritten_blob_bytes(tree);
                    self.major_compact_tree(tree, spare_bytes_at_least(path, needed)?)?;
                }
            }
        }

        self.rewrite_blob_files(tree, is_excessive)
    }

    /// Repeats major compactions until the stale bytes of the blob files are no longer too many for
    /// the live bytes. The engine learns which blobs are stale only from an earlier compaction.
    /// A lack of disk space is an error only if the stale bytes are still excessive.
    fn rewrite_blob_files(
        &self,
        tree: &AnyTree,
        are_too_many: fn(u64, u64) -> bool,
    ) -> fjall::Result<()> {
        let path = &tree.tree_config().path;
        let mut stale_before = u64::MAX;
        for _ in 0..BLOB_ROUNDS_MAX {
            self.drop_dead_blob_files(tree)?;
            let stale = tree.stale_blob_bytes();
            let live = tree.disk_space().saturating_sub(stale);
            // If deletions outrun the rounds, a later attempt continues.
            if !are_too_many(stale, live) || stale > stale_before {
                break;
            }

            let is_stuck = stale == stale_before;
            let needed = if is_stuck {
                live
            } else {
                major_compaction_bytes(tree)
            };
            let spare = match spare_bytes(path, needed) {
                // What remains is within the limit for any tree, so enough has been freed.
                Err(_) if !is_excessive(stale, live) => break,
                spare => spare?,
            };
            if is_stuck {
                return self.copy_blobs(tree, spare);
            }
            stale_before = stale;
            self.major_compact_tree(tree, spare)?;
        }
        Ok(())
    }

    /// Frees the stale blobs that the engine leaves, which can be most of a small tree. Does nothing
    /// if a blob may be corrupt.
    fn copy_blobs(&self, tree: &AnyTree, spare_bytes: u64) -> fjall::Result<()> {
        if !corruption::is_marked(&tree.tree_config().path)? {
            blobs::copy_all(tree, || self.major_compact_tree(tree, spare_bytes))?;
            self.drop_dead_blob_files(tree)?;
        }
        Ok(())
    }

    /// Deletes the blob files that compactions have found to be entirely dead. The engine does that
    /// at the end of a merge, so this merges an empty level, which writes no table.
    fn drop_dead_blob_files(&self, tree: &AnyTree) -> fjall::Result<()> {
        if tree.stale_blob_bytes() > 0 && table_count(tree, 1) == 0 {
            self.compact(tree, PullDown(1, 1))?;
        }
        Ok(())
    }

    /// Moves all tables to the last level, a few at a time. Each step frees the dead data that it
    /// meets, and needs less space than the disk has free. Returns `false` if no further step
    /// is that small.
    fn push_down(&self, tree: &AnyTree) -> fjall::Result<bool> {
        let path = &tree.tree_config().path;
        let last_level = usize::from(tree.tree_config().level_count) - 1;
        let is_empty_from =
            |first_level| (first_level..last_level).all(|level| table_count(tree, level) == 0);
        // Writes may keep adding tables to level 0, and the loop would then never end. So it waits
        // only for the tables that are there now, which have lower IDs than any later one.
        let first_new_id = tree.get_next_table_id();
        let has_old_l0 = || {
            let version = tree.current_version();
            version.l0().list_ids().iter().any(|id| *id < first_new_id)
        };

        let mut pauses = 0;
        while has_old_l0() || !is_empty_from(1) {
            let spare = spare_bytes_at_least(path, 0)?;
            let target = step_table_bytes(tree, last_level, spare);

            let version_before = tree.current_version().id();
            // With this threshold, every level but the last counts as overfull.
            let strategy = Leveled::default().with_l0_threshold(0);
            self.compact(tree, strategy.with_table_target_size(target))?;

            // If the version is unchanged, the step did nothing. Another compaction may be holding
            // the tables, so wait for a while before giving up.
            if tree.current_version().id() != version_before {
                pauses = 0;
            } else if pauses < BUSY_PAUSES_MAX && !self.shutdown().has_begun() {
                pauses += 1;
                std::thread::sleep(BUSY_PAUSE);
            } else {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Runs one compaction, and deletes the files that it replaces unless a view needs them.
    pub(super) fn compact(
        &self,
        tree: &AnyTree,
        strategy: impl CompactionStrategy + 'static,
    ) -> fjall::Result<()> {
        let merged = tree.compact(Arc::new(strategy), self.oldest_view());
        self.release_old_versions();
        merged.map_err(|error| {
            let error = error.into();
            self.trees().suspicion.note(&error);
            error
        })
    }
}
