//! The storage engine: an LSM tree in a data directory, with a commit counter.
//!
//! The tree has no journal, because the Raft log already makes its changes durable, and replays
//! those that a crash has lost.
//!
//! Every write stores the next *commit number*. The number of a durable commit is also noted in the
//! data directory, so an engine that opens with a lower one is known to have lost data.

use super::data_dir::{DataDir, STANDALONE_FORMAT};
use super::flushed::Flushed;
use super::integrity::{Checked, Corruption, Scrub};
use super::reclaimer::Ledger;
use super::staging::Staged;
use super::tree::unjournaled::{MEMTABLE_BYTES, memtable_bytes};
use super::tree::{BlockCache, Snapshot, Tree, flush_journal, has_journal, spare_bytes};
use super::{errors, journal};
use crate::stats::Histogram;
use crate::store::apply::{Base, ChangeSet};
use crate::store::{DISK_LATENCY_BUCKETS, StoreError, Usage};
use bytes::Bytes;
use parking_lot::Mutex;
use std::fmt::Display;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::Notify;

/// Counts how often a standalone store has been opened, which is its *term*. Like all internal keys,
/// it starts with byte 0, which no instance prefix does.
pub(in crate::store) const TERM_KEY: &[u8] = b"\x00t";
/// Counts the commits.
pub(super) const COMMIT_KEY: &[u8] = b"\x00c";

/// The last Raft log position applied to a cluster member's state. The log may hold further
/// entries.
pub(in crate::store) const POINT_KEY: &[u8] = b"\x00p";

/// An open engine. Dropping it stops its threads and then releases the directory.
pub(in crate::store) struct Engine {
    // Fields drop in order, so the data directory and its lock come last.
    scrub: Option<Scrub>,
    pub(super) corruption: Arc<Corruption>,
    pub(super) tree: Tree,
    pub(super) ledger: Ledger,
    blocks: BlockCache,
    /// The number of the last commit. It is locked during each commit, so that commits become
    /// durable in order.
    last_commit: Mutex<u64>,
    /// Whether the engine holds no data, and only stands in for a member's corrupt state until a
    /// Raft snapshot replaces that.
    pub(in crate::store) is_placeholder: bool,
    /// Commit latencies, including fsync.
    pub(super) commit_times: Histogram,
    dir: DataDir,
}

/// Returns the change that sets an internal counter to `number`.
pub(super) fn entry(key: &'static [u8], number: u64) -> (Bytes, Option<Bytes>) {
    let value = Bytes::copy_from_slice(&number.to_be_bytes());
    (Bytes::from_static(key), Some(value))
}

/// Verifies the engine's files, and then removes what a crash has left incomplete.
fn recover(dir: &DataDir) -> Result<Checked, StoreError> {
    let checked = Checked::new(dir.path(), &dir.data())?;
    if has_journal(&dir.data()) {
        journal::recover(dir, Flushed::read(checked.tables()))?;
    }
    checked.make_current()?;
    Ok(checked)
}

impl Engine {
    /// Creates an empty engine in `data`, inside the data directory `dir`.
    pub(super) fn create(dir: &Path, data: &Path) -> Result<(), StoreError> {
        let made = Tree::open(data, BlockCache::default(), false).map(drop);
        made.map_err(|error| errors::engine(dir, "creating the store", &error))
    }

    /// Removes the journal with which an earlier release has left the engine, if there is one.
    pub(super) fn drop_journal(dir: &DataDir) -> Result<(), StoreError> {
        if !has_journal(&dir.data()) {
            return Ok(());
        }

        let checked = recover(dir)?;
        let taken = flush_journal(&dir.data());
        dir.adopt(&taken.map_err(|error| checked.explain("removing its journal", &error))?)
    }

    /// Opens the engine, which must have no journal. Set `is_ordered` if most of its keys will be
    /// written in order.
    pub(super) fn open(
        dir: DataDir,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> Result<Self, StoreError> {
        let checked = recover(&dir)?;
        let tree = Tree::open(&dir.data(), blocks, is_ordered);
        let mut engine = Self::with_tree(tree, &checked, dir, blocks)?;

        let scrub = Scrub::start(engine.corruption.clone(), checked);
        let failed = |error| errors::io(engine.dir.path(), "starting its scrub thread", &error);
        engine.scrub = Some(scrub.map_err(failed)?);
        Ok(engine)
    }

    /// Opens the engine read-only, without flushes or compactions. Only the journal of an earlier
    /// release is flushed, because it cannot be read otherwise.
    pub(super) fn open_read_only(dir: DataDir, blocks: BlockCache) -> Result<Self, StoreError> {
        let checked = recover(&dir)?;
        let data = if has_journal(&dir.data()) {
            flush_journal(&dir.data())
        } else {
            Ok(dir.data())
        };
        let tree = data.and_then(|data| Tree::open_read_only(&data, blocks, false));
        Self::with_tree(tree, &checked, dir, blocks)
    }

    /// Moves the corrupt state out of the way, and opens a temporary engine that holds only
    /// `records`.
    pub(super) fn open_placeholder(
        dir: DataDir,
        blocks: BlockCache,
        records: ChangeSet,
    ) -> Result<Self, StoreError> {
        let path = dir.move_corrupt()?;
        let tree = Tree::open(&path, blocks, false)
            .map_err(|error| errors::engine(dir.path(), "replacing its state", &error))?;
        // The data directory still notes the corrupt state's last commit. An engine that began to
        // count at 0 would be rejected for having lost all commits up to that one.
        let count = entry(COMMIT_KEY, dir.acknowledged_commit());
        tree.write(records.into_iter().chain([count]).collect());

        let checked = Checked::new(dir.path(), &path)?;
        let mut engine = Self::with_tree(Ok(tree), &checked, dir, blocks)?;
        engine.is_placeholder = true;
        Ok(engine)
    }

    fn with_tree(
        tree: fjall::Result<Tree>,
        checked: &Checked,
        dir: DataDir,
        blocks: BlockCache,
    ) -> Result<Self, StoreError> {
        let tree = tree.map_err(|error| checked.explain("opening it", &error))?;
        let engine = Self {
            scrub: None,
            corruption: Arc::new(Corruption::new(checked, tree.trees().clone())),
            tree,
            ledger: Ledger::default(),
            blocks,
            last_commit: Mutex::new(0),
            is_placeholder: false,
            commit_times: Histogram::of_times(DISK_LATENCY_BUCKETS.0, DISK_LATENCY_BUCKETS.1),
            dir,
        };

        let to_store_error = |error| engine.store_error("reading its counters", &error);
        let last_commit = engine.number(COMMIT_KEY).map_err(to_store_error)?;
        engine.dir.check_complete(last_commit)?;
        *engine.last_commit.lock() = last_commit;
        Ok(engine)
    }

    /// Marks the directory as that of a standalone store, before its Raft log is created.
    pub(in crate::store) fn mark_standalone(&self) -> Result<(), StoreError> {
        self.dir.upgrade_format(STANDALONE_FORMAT)
    }

    /// Removes the mark of a standalone store, after its Raft log has been deleted.
    pub(in crate::store) fn unmark_standalone(&self) -> Result<(), StoreError> {
        self.dir.unmark_standalone()
    }

    /// Durably removes the watermark and the `records` that refer to the Raft log. The engine must
    /// be [synced](Self::sync).
    pub(in crate::store) fn forget_position(&self, records: &[&'static [u8]]) -> fjall::Result<()> {
        self.tree.clear_watermark()?;
        let deletions = records.iter().map(|key| (Bytes::from_static(key), None));
        self.commit(deletions.collect())
    }

    /// Durably removes the record of how far the Raft log was durable.
    pub(in crate::store) fn forget_log(&self) -> Result<(), StoreError> {
        self.dir.forget_log()
    }

    /// Returns whether an earlier release has created the tree without the present layout.
    pub(in crate::store) fn has_old_layout(&self) -> bool {
        self.tree.has_old_layout()
    }

    /// Rejects a state whose two trees were left at different log positions by a crash.
    ///
    /// A member keeps the history in a tree of its own, which is flushed before the main tree.
    /// After a crash between the two flushes, the history is ahead of the other keys. Only
    /// replaying the Raft log repairs that, and a read-only open cannot do so.
    pub(super) fn check_trees_aligned(&self) -> Result<(), StoreError> {
        let read = || Ok((self.watermark()?, self.record(POINT_KEY)?));
        let (watermark, point) =
            read().map_err(|error| self.store_error("reading its applied index", &error))?;

        // Both records start with the log index, so they can be compared as bytes.
        if watermark.is_none() || watermark <= point {
            return Ok(());
        }
        let message = format!(
            "{} needs crash recovery: open it once with `kvtool serve`",
            self.dir.path().display()
        );
        Err(StoreError::Unreadable(message.into()))
    }

    /// Returns whether the engine holds only its internal keys.
    pub(in crate::store) fn is_empty(&self) -> bool {
        // Internal keys start with byte 0.
        let range = (Bound::Included([1].as_slice()), Bound::Unbounded);
        self.tree.keys(range).next().is_none()
    }

    /// Returns an internal counter, or 0 if it was never set.
    fn number(&self, key: &[u8]) -> fjall::Result<u64> {
        let value = self.record(key)?;
        let value = value.and_then(|value| value.as_ref().try_into().ok());
        Ok(value.map_or(0, u64::from_be_bytes))
    }

    /// Converts an error that occurred while `doing` something into a store error.
    pub(in crate::store) fn store_error(&self, doing: &str, error: &fjall::Error) -> StoreError {
        let converted = errors::engine(self.dir.path(), doing, error);
        // Only the first caller learns why a background thread has failed, and the others get
        // `Poisoned`. If the disk is not full, a corrupt file may be the cause.
        let may_be_corrupt = matches!(converted, StoreError::Unreadable(_))
            || (matches!(error, fjall::Error::Poisoned) && self.has_disk_for(1));
        if !may_be_corrupt {
            return converted;
        }
        self.corruption.search().unwrap_or(converted)
    }

    /// Converts an error from reading a view into a store error.
    pub(super) fn read_error(&self, error: &fjall::Error) -> StoreError {
        let is_corrupt = self.tree.trees().suspicion.note(error);
        if is_corrupt && let Some(error_naming_file) = self.corruption.error() {
            return error_naming_file;
        }
        errors::reading(self.dir.path(), error)
    }

    /// Returns a snapshot of all committed changes.
    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        Arc::new(self.tree.snapshot())
    }

    /// Makes changes visible and durable atomically, by a flush.
    pub(in crate::store) fn commit(&self, changes: ChangeSet) -> fjall::Result<()> {
        let mut last_commit = self.last_commit.lock();
        let write = |changes| self.tree.commit(changes);
        self.write_numbered(&mut last_commit, changes, write)?;
        Ok(self.dir.acknowledge(*last_commit)?)
    }

    /// Makes changes visible atomically, but not durable: a crash may lose them and all later ones.
    /// Any view opened after `notify` is called sees them.
    pub(in crate::store) fn apply(
        &self,
        changes: ChangeSet,
        notify: impl FnOnce(),
    ) -> fjall::Result<()> {
        let write = |changes| {
            self.tree.write_and_notify(changes, notify);
            Ok(())
        };
        self.write_numbered(&mut self.last_commit.lock(), changes, write)
    }

    /// Returns the index of a recent Raft log entry that was committed and durable.
    pub(in crate::store) fn acknowledged_entry(&self) -> u64 {
        self.dir.acknowledged_entry()
    }

    /// Fails if the data directory was deleted or overwritten, or if one of its files may return
    /// wrong data.
    pub(super) fn check_usable(&self) -> Result<(), StoreError> {
        self.dir.check_exists()?;
        if self.is_overwritten() {
            return Err(StoreError::Fatal(errors::OVERWRITTEN.into()));
        }
        self.corruption.check_usable()
    }

    /// Returns whether an older copy of a member's tables has been copied over them.
    fn is_overwritten(&self) -> bool {
        self.tree.has_outdated_lists()
    }

    /// Fails if the member's log and state end before an acknowledged entry.
    pub(in crate::store) fn check_log(&self, last_index: u64) -> Result<(), StoreError> {
        self.dir.check_log(last_index)
    }

    /// Makes all visible changes durable.
    pub(in crate::store) fn sync(&self) -> fjall::Result<()> {
        // Syncing a placeholder would acknowledge its commits. The corrupt state that it stands in
        // for does not have them, and would then seem to have lost them.
        if self.is_placeholder {
            return Ok(());
        }
        // An operator may copy a backup over the files of a running server, and then stop it. The
        // flush at shutdown would replace the backup's tables with this process's, but leave the
        // backup's Raft log, and the two would not belong together.
        if self.is_overwritten() {
            return Err(std::io::Error::other(errors::OVERWRITTEN).into());
        }

        let last_commit = self.last_commit.lock();
        self.tree.flush()?;
        Ok(self.dir.acknowledge(*last_commit)?)
    }

    /// Adds the next commit number to `changes`, and passes them to `write`. `last_commit` advances
    /// only if that succeeds.
    fn write_numbered(
        &self,
        last_commit: &mut u64,
        mut changes: ChangeSet,
        write: impl FnOnce(ChangeSet) -> fjall::Result<()>,
    ) -> fjall::Result<()> {
        let number = *last_commit + 1;
        changes.extend([entry(COMMIT_KEY, number)]);
        self.ledger.note(&changes);

        let started_at = Instant::now();
        write(changes)?;
        self.commit_times.note_time(started_at.elapsed());
        *last_commit = number;
        Ok(())
    }

    /// Returns the latest value of a key.
    pub(in crate::store) fn record(&self, key: &[u8]) -> fjall::Result<Option<Bytes>> {
        self.tree.get(key)
    }

    /// Returns the watermark of the tree: the [`POINT_KEY`] record that part of the
    /// state may have reached. It is ahead of the stored record after a crash between two flushes.
    pub(in crate::store) fn watermark(&self) -> fjall::Result<Option<Bytes>> {
        self.tree.watermark()
    }

    /// Seals the memtable if it is full, and then returns its number.
    pub(in crate::store) fn rotate_if_full(&self) -> fjall::Result<Option<u64>> {
        self.tree.rotate_if_full(memtable_bytes())
    }

    /// Returns whether [`rotate_if_full`](Self::rotate_if_full) can run without waiting for the
    /// disk.
    pub(in crate::store) fn has_capacity(&self) -> bool {
        self.tree.has_capacity()
    }

    /// Returns a notifier that fires when a write stall may have ended.
    pub(super) fn capacity_notifier(&self) -> Arc<Notify> {
        self.tree.capacity_notifier()
    }

    /// Pauses or resumes memtable flushes, to simulate a busy disk.
    #[cfg(test)]
    pub(in crate::store) fn stall(&self, is_stalled: bool) {
        self.tree.stall(is_stalled);
    }

    /// Returns the number of the last durable memtable.
    pub(in crate::store) fn flushed(&self) -> u64 {
        self.tree.flushed()
    }

    /// Rewrites all tables without obsolete data while reads and writes continue. If the new
    /// tables do not fit next to the old ones, they are merged in small steps. Fails if the disk
    /// has no space even for those, or if earlier corruption keeps much obsolete data in place.
    pub(super) fn reclaim(&self) -> Result<(), StoreError> {
        let refused = |cause: &dyn Display| {
            let message = format!("cannot reclaim disk space ({cause}); no data was changed");
            StoreError::Unavailable(message.into())
        };

        // The output of a failed compaction stays on disk until the next start, so check for space
        // first.
        let path = self.dir.path();
        spare_bytes(path, 0).map_err(|error| refused(&error))?;
        let flush = || {
            self.flush()
                .map_err(|error| self.store_error("flushing", &error))
        };
        flush()?;

        let merged_bytes = self.tree.major_compaction_bytes().min(self.live_bytes());
        let merged = match spare_bytes(path, merged_bytes) {
            Ok(spare) => self.tree.major_compact(spare),
            Err(_) => self.tree.shrink_all(&|| self.flush()),
        };
        merged.map_err(|error| match self.corruption.summary() {
            Some(summary) => {
                StoreError::Unavailable(format!("cannot reclaim disk space: {summary}").into())
            }
            None => refused(&error),
        })?;
        // The engine deletes the old tables only when it rotates a memtable.
        flush()?;

        let is_bloated = self.tree.is_bloated_by_corruption();
        if is_bloated.map_err(|error| refused(&error))? {
            return Err(refused(
                &"large values are not rewritten since corrupt data was found: replace this \
                  member, or restore a snapshot of it into a new data directory",
            ));
        }
        Ok(())
    }

    /// Returns whether the disk has space for this many more memtables, plus a reserve for
    /// concurrent writes.
    pub(in crate::store) fn has_disk_for(&self, memtables: usize) -> bool {
        spare_bytes(self.dir.path(), memtables as u64 * MEMTABLE_BYTES).is_ok()
    }

    /// Flushes all memtables to tables.
    pub(in crate::store) fn flush(&self) -> fjall::Result<()> {
        // A flush also makes the engine delete obsolete tables, but it skips an empty memtable. An
        // empty commit puts at least the commit number there. The commit lock is released before
        // the tables are written, so other writes go on.
        self.apply(ChangeSet::new(), || ())?;
        self.tree.flush()
    }

    /// Cancels compactions before shutdown. Flushes continue.
    pub(super) fn cancel_compactions(&self) {
        self.tree.cancel_compactions();
    }

    /// Fails unless the disk has space for a copy of the live data, plus a reserve.
    pub(in crate::store) fn check_space_for_copy(&self) -> Result<(), StoreError> {
        match spare_bytes(self.dir.path(), self.live_bytes()) {
            Ok(_) => Ok(()),
            Err(error) => {
                let cause = format!("a copy of it does not fit on the disk: {error}");
                Err(StoreError::Unavailable(cause.into()))
            }
        }
    }

    /// Starts staging a Raft snapshot next to the current state.
    pub(in crate::store) fn stage(&self) -> Result<Staged, StoreError> {
        Staged::begin(self.dir.path(), self.dir.empty_stage()?)
    }

    /// Commits a staged state, so that the next open of the directory uses it. This engine remains
    /// readable, but must not be written.
    pub(super) fn commit_staged(&self, staged: Staged) -> Result<(), StoreError> {
        // The staged state comes from another member. It takes over this engine's commit count,
        // because with a lower one the next open would conclude that commits have been lost.
        staged.finish(*self.last_commit.lock() + 1)?;
        self.dir.commit_stage()?;
        self.tree.stop_threads();
        Ok(())
    }

    /// Closes this engine and opens the committed staged state in its place.
    pub(super) fn replace(self) -> Result<Self, StoreError> {
        let Self {
            scrub,
            corruption,
            tree,
            blocks,
            dir,
            ..
        } = self;
        drop((scrub, corruption));

        let closed = tree.close();
        closed.map_err(|error| errors::engine(dir.path(), "closing the previous state", &error))?;
        dir.adopt_stage()?;
        Self::open(dir, blocks, false)
    }

    /// Removes the state that this engine replaced.
    pub(super) fn remove_replaced(&self) -> Result<(), StoreError> {
        self.dir.remove_replaced()?;
        self.dir.remove_corrupt()
    }

    /// Returns the directory's size plus unflushed data as allocated, and the size of the live
    /// data.
    pub(super) fn usage(&self) -> Result<Usage, StoreError> {
        let allocated_bytes = self.dir.allocated_bytes()? + self.tree.memtable_bytes();
        Ok(Usage {
            allocated_bytes,
            live_bytes: self.live_bytes().min(allocated_bytes),
        })
    }

    /// Returns the lower of two upper bounds of the live data: the last measurement plus the later
    /// writes, and the tree without the blobs that are known to be dead.
    pub(in crate::store) fn live_bytes(&self) -> u64 {
        let dead = self.tree.dead_blob_bytes();
        let stored = self.tree.bytes().saturating_sub(dead);
        stored.min(self.ledger.live_bytes().unwrap_or(u64::MAX))
    }
}

/// Reads the latest values.
impl Base for Engine {
    type Error = fjall::Error;

    fn get(&self, key: &Bytes) -> fjall::Result<Option<Bytes>> {
        self.record(key)
    }

    fn keys(&self, start: &Bytes, end: &Bytes) -> impl Iterator<Item = fjall::Result<Bytes>> {
        let range = (
            Bound::Included(start.as_ref()),
            Bound::Excluded(end.as_ref()),
        );
        self.tree.keys(range)
    }
}
