//! Merges of all tables of a tree: when one is due, and whether the disk has room for it.
//!
//! A level that is full moves down what lies over nothing there. That is always so of what is appended,
//! which thus comes to the last level before it is deleted. Its tombstones stay above, and are so small that
//! no level is ever full of them. Only a merge of all tables takes away both.

use super::MERGED_TABLES;
use super::shutdown::Ending;
use super::unjournaled::MEMTABLE_BYTES;
use fjall::{AbstractTree, AnyTree};
use std::io::{self, ErrorKind};
use std::path::Path;

/// One is due when one in so many entries is a tombstone: half as many are dead then as live, at most.
const TOMBSTONES_PART: u64 = 4;

/// What must be free on the disk beside the new tables, for memtables and logs go on filling meanwhile, and
/// who cannot write them ends: as much as is merged, within these bounds. More than the most does not come:
/// [`UNMERGED_TABLES_MAX`](super::UNMERGED_TABLES_MAX) of 32 MiB, a few memtables and a journal.
const RESERVE_BYTES_MIN: u64 = 64 << 20;
const RESERVE_BYTES_MAX: u64 = 1 << 30;

/// After how many memtables the next one may begin.
#[derive(Default)]
pub(super) struct NextMerge(u64);

impl NextMerge {
    /// Whether it is due after so many memtables. If so it begins, and the one behind it comes when as much
    /// was written as there is to merge: it costs that.
    pub(super) fn begins(&mut self, tree: &AnyTree, memtables: u64) -> bool {
        let is_due = memtables >= self.0
            && tree.tombstone_count() * TOMBSTONES_PART > tree.approximate_len() as u64;
        if is_due {
            self.0 = memtables + u64::from(MERGED_TABLES) + tree.disk_space() / MEMTABLE_BYTES;
        }
        is_due
    }
}

/// Merges all tables of a tree if the disk has room for that, and tells `merge` how much is left. What is dead
/// stays until the next time otherwise.
pub(super) fn reclaim(
    tree: &AnyTree,
    ending: &Ending,
    merge: impl FnOnce(u64) -> fjall::Result<()>,
) {
    let spare = spare_bytes(&tree.tree_config().path, merged_bytes(tree));
    let merged = spare.map_err(fjall::Error::from).and_then(merge);
    if let Err(error) = merged
        && !ending.has_begun()
    {
        tracing::warn!(%error, "what was deleted goes on taking room on the disk");
    }
}

/// What a merge of all tables of a tree writes.
pub(super) fn merged_bytes(tree: &AnyTree) -> u64 {
    // Files of large values are written anew where a quarter is dead: then three times as much is not.
    let apart = tree.tree_config().kv_separation_opts.as_ref();
    let share = apart.map_or(0.0, |apart| apart.age_cutoff);
    let rewritten = (3.0 * share * tree.stale_blob_bytes() as f32) as u64;
    tables_bytes(tree) + rewritten
}

/// The same, without large values.
pub(super) fn tables_bytes(tree: &AnyTree) -> u64 {
    let version = tree.current_version();
    version.iter_levels().map(|level| level.size()).sum()
}

/// What is free on the disk of a directory beside what it takes to write so many bytes of tables anew there;
/// an error where that is too little. Where its file system reports no size, that shows when they are written.
pub(in super::super) fn spare_bytes(path: &Path, merged_bytes: u64) -> io::Result<u64> {
    let disk = rustix::fs::statvfs(path)?;
    if disk.f_blocks == 0 {
        return Ok(u64::MAX);
    }
    let free = disk.f_bavail * disk.f_frsize;
    let reserve = merged_bytes.clamp(RESERVE_BYTES_MIN, RESERVE_BYTES_MAX);
    let needed = merged_bytes + reserve;
    free.checked_sub(needed).ok_or_else(|| {
        let [needed, free] = [needed, free].map(|bytes| bytes >> 20);
        let cause = format!("it takes {needed} MiB of the disk meanwhile, {free} MiB are free");
        io::Error::new(ErrorKind::StorageFull, cause)
    })
}
