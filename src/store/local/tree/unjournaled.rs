//! A tree without a journal. A crash loses the most recent writes, those not yet flushed to tables,
//! and the owner replays them from its own log.
//!
//! One thread flushes full memtables and another compacts tables, because a compaction can take
//! longer than a memtable takes to fill. After many deletions it runs a major compaction. Memtables
//! are numbered, and those up to [`Tree::flushed`] are durable.
//!
//! Large values are stored in blob files, which compactions rewrite only once a large part of a
//! file is garbage. Appended keys are stored in a second tree, which shares writes and views with
//! the main tree and is flushed first. A tree created without these features keeps its layout.
//!
//! ### Write stalls
//! A full memtable is *sealed*: it accepts no more writes, and waits for the flush thread, which
//! turns it into tables in level 0. Sealing blocks while too many memtables wait, or while level 0
//! has too many tables. That keeps the writer from outrunning the two threads.
//!
//! ### Visibility
//! Each write has a sequence number and becomes visible once all of it is in the memtable. A view
//! has the number of the first write that it does not see, and reads the newest version of each key
//! below that number. It keeps the memtables that existed when it was opened and reads them before
//! the tables. A view opened after a flush sees everything in the flushed tables.

use super::corruption::Suspicion;
use super::layout::{APPENDED, WATERMARK, has_two_trees};
use super::major_compaction::{
    MajorCompactionSchedule, is_regular_compaction_put_off, major_compaction_bytes, reclaim,
    spare_bytes,
};
use super::measurement::Measurement;
use super::memtable::Memtable;
use super::merged::Contents;
use super::process_limits::is_memory_low;
use super::shutdown::ShutdownSignal;
use super::snapshots::Views;
use super::split::Pinned;
use super::stale_blocks::StaleBlocks;
use super::watermark::Watermark;
use super::{
    BlockCache, Descriptors, L0_STALL_TABLES, SEALED_MEMTABLES_MAX, Snapshot, Trees, blobs,
    compaction_strategy, corruption, process_limits, require, target_table_bytes,
};
use crate::store::apply::ChangeSet;
use crate::store::local::POINT_KEY;
use crate::store::local::integrity::current_number;
use bytes::Bytes;
use fjall::config::{
    BlockSizePolicy, BloomConstructionPolicy, CompressionPolicy, FilterPolicy, FilterPolicyEntry,
    PartitioningPolicy, PinningPolicy, RestartIntervalPolicy,
};
use fjall::{AbstractTree, AnyTree, CompressionType, KvSeparationOptions, SeqNo};
use lsm_tree::file::BLOBS_FOLDER;
use lsm_tree::{Cache, Config, DescriptorTable, SequenceNumberCounter};
use parking_lot::{Condvar, Mutex, MutexGuard};
use std::collections::VecDeque;
use std::fs;
use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::sync::Notify;

/// The largest size of a full memtable. Tests use a smaller size.
pub(in super::super) const MEMTABLE_BYTES: u64 = if cfg!(test) {
    1 << 20
} else {
    process_limits::MEMTABLE_BYTES_MAX as u64
};

/// Returns the present size of a full memtable.
pub(in super::super) fn memtable_bytes() -> u64 {
    process_limits::memtable_bytes().min(MEMTABLE_BYTES)
}

/// Additional level 0 tables (about 2.5 GB) allowed during a major compaction, which blocks all
/// other compactions, if the disk has space.
const L0_EXTRA_TABLES: usize = 80;
/// Writes stall at fewer level 0 tables than this, and each restart adds only a few. More of them
/// indicate that an earlier run found corruption, stopped compacting and went on flushing.
const L0_HEALTHY_TABLES: usize = 120;
/// Flushes fail at this many level 0 tables, because the engine counts them in one byte and would
/// lose all of them at 256.
const L0_HARD_LIMIT_TABLES: usize = 200;

/// Values of at least this size go to blob files. A blob file is rewritten only when all tables that
/// reference it are compacted together, so the size is meant to select the keyspace's blobs, whose
/// keys are adjacent. It is a little above the size of the largest record with an inline value.
const BLOB_THRESHOLD_BYTES: u32 = 1024 + 64;
/// The same size for appended keys, whose tables are rarely rewritten.
const APPENDED_BLOB_THRESHOLD_BYTES: u32 = 64 << 10;
/// The size of a table's blocks. With the usual 4 KiB, scans of large records would take two thirds
/// longer, and the index, which has one whole key for each block, would be four times as large.
const BLOCK_BYTES: u32 = 16 << 10;
/// Target size of a blob file. Smaller files let garbage be freed sooner.
const BLOB_FILE_BYTES: u64 = 16 << 20;
/// Maximum fraction of the blob files that one compaction rewrites. Most compactions do not check
/// free space, and the fraction is fixed when the tree is opened although the file count may grow.
/// The engine rounds down, so the last three files need [`blobs::copy_all`].
const REWRITTEN_PART_MAX: f32 = 0.25;

/// A file that every tree's directory contains.
const CURRENT: &str = "current";

/// An open tree, which allows one writer at a time. Dropping it stops its background threads.
pub(in super::super) struct Tree {
    shared: Arc<Shared>,
    workers: Mutex<Vec<JoinHandle<()>>>,
}

/// State shared by the writer, the readers and the background threads.
struct Shared {
    trees: Trees,
    /// How far the tree of appended keys may be ahead, if there are two trees.
    watermark: Option<Watermark>,
    /// Issues sequence numbers for writes and table versions.
    seqno: SequenceNumberCounter,
    views: Arc<Views>,
    /// The tables that new views read. The lock keeps older ones from replacing newer ones.
    pinned: Mutex<Option<Arc<Pinned>>>,
    stale_blocks: StaleBlocks,
    /// Held while writing, and while a memtable is sealed.
    writing: Mutex<()>,
    work: Mutex<Work>,
    /// Notified when `work` changes.
    changed: Condvar,
    /// Like `changed`, for an async writer.
    capacity: Arc<Notify>,
    /// Cancels compactions. It is set while `work` is locked.
    shutdown: ShutdownSignal,
}

/// A memtable that no longer accepts writes.
struct Sealed {
    /// The owner's log position when the memtable was sealed.
    point: Option<Bytes>,
    memtable: Arc<Memtable>,
}

/// The queue and progress of the background threads.
#[derive(Default)]
struct Work {
    /// Memtables waiting to be flushed.
    waiting: VecDeque<Sealed>,
    /// Number of memtables sealed so far.
    sealed: u64,
    /// Bytes sealed by explicit flushes since [`Tree::rotate_if_full`] last sealed a memtable.
    sealed_bytes: u64,
    /// Number of memtables flushed so far.
    flushed: u64,
    /// The number of level 0 runs. This and `version` are copies of the engine's state, because the
    /// writer must not wait for the engine's lock.
    l0_runs: usize,
    /// The sum of the numbers of the trees' table lists. The engine writes a list with a higher
    /// number whenever it adds or removes a table, so the sum shows whether any tree has changed.
    version: u64,
    /// Number of major compactions running or waiting.
    major_compactions: usize,
    /// Level 0 tables allowed beyond [`L0_STALL_TABLES`], during a major compaction and until they
    /// are compacted.
    l0_extra: usize,
    /// Whether the flush thread has been asked to end.
    are_flushes_stopped: bool,
    /// Whether compaction has stopped until the next start. See [`Compaction::Stopped`].
    is_corrupt: bool,
    /// Whether a background thread has ended with an error or a panic.
    has_failed: bool,
    /// The cause of the failure, until it has been reported once.
    failure: Option<fjall::Error>,
    /// Whether flushes are paused to simulate a busy disk.
    #[cfg(test)]
    is_stalled: bool,
}

/// Whether the compaction thread goes on after a round.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Compaction {
    Continues,
    /// A table is corrupt, or the disk has no space to compact the tables that piled up after an
    /// earlier corruption. Reads and flushes go on, and the next start tries again.
    Stopped,
}

impl Work {
    /// Fails if a background thread has failed. Only the first caller gets the cause.
    fn report_failure(&mut self) -> fjall::Result<()> {
        if self.has_failed {
            return Err(self.failure.take().unwrap_or(fjall::Error::Poisoned));
        }
        Ok(())
    }

    /// Takes the next memtable to flush.
    fn pop(&mut self) -> Option<Sealed> {
        #[cfg(test)]
        if self.is_stalled {
            return None;
        }
        self.waiting.pop_front()
    }
}

/// Returns whether a directory is empty or missing.
fn is_empty(directory: &Path) -> fjall::Result<bool> {
    match fs::read_dir(directory) {
        Ok(mut entries) => Ok(entries.next().is_none()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Returns the options for the blob files in `folder`, which belong to the tree in `data`.
fn blob_options(
    data: &Path,
    folder: &Path,
    threshold_bytes: u32,
) -> fjall::Result<KvSeparationOptions> {
    let blob_files = fs::read_dir(folder).map_or(0, Iterator::count);
    // A compaction needs a descriptor for each blob file that it rewrites. With 100 descriptors for
    // that purpose and 1,000 files, it may rewrite a tenth of them. A tree that is marked as
    // corrupt rewrites none.
    let rewritten_part = if corruption::is_marked(data)? {
        0.0
    } else {
        (Descriptors::of_process().rewritten as f32 / blob_files as f32).min(REWRITTEN_PART_MAX)
    };

    // Blobs keep the engine's default compression, LZ4. A compaction labels the blobs that it copies
    // with the current setting, so another one would make existing values unreadable.
    let options = KvSeparationOptions::default()
        .separation_threshold(threshold_bytes)
        .file_target_size(BLOB_FILE_BYTES)
        // A compaction rewrites the oldest fraction of the eligible blob files.
        .age_cutoff(rewritten_part);
    Ok(options)
}

/// Opens or creates one LSM tree. If keys arrive in order, its tables move to the last level
/// without being rewritten.
fn open_lsm_tree(
    data: &Path,
    is_ordered: bool,
    blob_threshold_bytes: u32,
    seqno: &SequenceNumberCounter,
    cache: &Arc<Cache>,
    files: &Arc<DescriptorTable>,
    shutdown: &ShutdownSignal,
) -> fjall::Result<AnyTree> {
    let bits_per_key = |bits| FilterPolicyEntry::Bloom(BloomConstructionPolicy::BitsPerKey(bits));
    let rare_false_positives = BloomConstructionPolicy::FalsePositiveRate(0.0001);
    // Only level 0 has whole filters and indexes, which are faster than partitioned ones. Its tables
    // are few and soon merged, unless their keys are in order.
    let partitioning = PartitioningPolicy::new([is_ordered || is_memory_low(), true]);

    let folder = data.join(BLOBS_FOLDER);
    // If an existing tree has lost its folder of blob files, the engine assumes that there never
    // were blobs. With an empty folder, it detects that they are missing. The folder is removed
    // again below if the engine rejects the tree.
    let has_no_folder = data.join(CURRENT).try_exists()? && !folder.try_exists()?;
    if has_no_folder {
        fs::create_dir(&folder)?;
    }

    let separation = blob_options(data, &folder, blob_threshold_bytes)?;

    let open_with = |separation: Option<KvSeparationOptions>| {
        let filter = match separation {
            Some(_) => blobs::filter(data, shutdown),
            None => shutdown.factory(),
        };
        // The tree's own visibility counter is unused, because `Views` tracks visibility.
        Config::new(data, seqno.clone(), SequenceNumberCounter::default())
            .use_cache(cache.clone())
            .use_descriptor_table(Some(files.clone()))
            .data_block_size_policy(BlockSizePolicy::all(BLOCK_BYTES))
            .data_block_restart_interval_policy(RestartIntervalPolicy::new([10, 16]))
            .filter_policy(FilterPolicy::new([
                FilterPolicyEntry::Bloom(rare_false_positives),
                bits_per_key(10.0),
            ]))
            .filter_block_partitioning_policy(partitioning.clone())
            .index_block_partitioning_policy(partitioning.clone())
            // A whole filter or index can exceed a shard of the block cache, and each get would then
            // read it again. Such tables reach any level, because the engine moves some unchanged.
            // Of a partitioned filter or index, only the list of partitions is pinned.
            .filter_block_pinning_policy(PinningPolicy::all(true))
            .index_block_pinning_policy(PinningPolicy::all(true))
            .data_block_compression_policy(CompressionPolicy::new([
                CompressionType::None,
                CompressionType::None,
                CompressionType::Lz4,
            ]))
            .with_kv_separation(separation)
            .with_compaction_filter_factory(filter)
            .open()
    };

    match open_with(Some(separation)) {
        // The engine also returns this error for a tree created without key-value separation.
        Err(lsm_tree::Error::Unrecoverable) => {
            if has_no_folder {
                fs::remove_dir(&folder)?;
            }
            match open_with(None) {
                // Either a tree without separation has lost a table, or a tree with it has lost its
                // blobs.
                Err(lsm_tree::Error::Unrecoverable) if has_no_folder => {
                    let cause = format!("a table or {} is missing", folder.display());
                    Err(io::Error::new(ErrorKind::NotFound, cause).into())
                }
                opened => Ok(opened?),
            }
        }
        opened => Ok(opened?),
    }
}

impl Tree {
    /// Opens or creates the tree in a directory. Set `is_ordered` if all keys arrive in order, not
    /// only the appended ones.
    pub(in super::super) fn open(
        data: &Path,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> fjall::Result<Self> {
        // Create the tree first, so that if the second thread fails to start, dropping it stops the
        // first.
        let mut opened = Self::open_read_only(data, blocks, is_ordered)?;
        opened.start("kvtool-flushes", Shared::run_flushes)?;
        opened.start("kvtool-merges", Shared::run_compactions)?;
        Ok(opened)
    }

    /// Opens the tree without background threads, so nothing is flushed or compacted.
    pub(in super::super) fn open_read_only(
        data: &Path,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> fjall::Result<Self> {
        let seqno = SequenceNumberCounter::default();
        let cache = Arc::new(Cache::with_capacity_bytes(blocks.0));
        let files = Arc::new(DescriptorTable::new(Descriptors::of_process().cached));
        let shutdown = ShutdownSignal::default();

        let appended = data.join(APPENDED);
        let watermark = data.join(WATERMARK);
        let is_new = is_empty(data)?;
        let is_split = is_new || has_two_trees(data)?;
        if !is_new {
            require(&data.join(CURRENT))?;
            if is_split {
                require(&appended.join(CURRENT))?;
                require(&watermark)?;
            }
        }

        let open_tree = |data, is_ordered, blob_bytes| {
            open_lsm_tree(
                data, is_ordered, blob_bytes, &seqno, &cache, &files, &shutdown,
            )
        };
        let (appended, watermark) = if is_split {
            let tree = open_tree(&appended, true, APPENDED_BLOB_THRESHOLD_BYTES)?;
            (Some(tree), Some(Watermark::open(&watermark)?))
        } else {
            (None, None)
        };
        let main = open_tree(data, is_ordered, BLOB_THRESHOLD_BYTES)?;
        let trees = Trees {
            main,
            appended,
            suspicion: Suspicion::default(),
        };

        let highest = trees.each().filter_map(AbstractTree::get_highest_seqno);
        let visible = highest.max().map_or(0, |highest| highest + 1);
        seqno.fetch_max(visible);

        let shared = Arc::new(Shared {
            trees,
            watermark,
            seqno,
            views: Arc::new(Views::new(visible)),
            pinned: Mutex::default(),
            stale_blocks: StaleBlocks::default(),
            writing: Mutex::new(()),
            work: Mutex::default(),
            changed: Condvar::new(),
            capacity: Arc::default(),
            shutdown,
        });
        shared.publish_tables();
        Ok(Self {
            shared,
            workers: Mutex::default(),
        })
    }

    fn start(&mut self, name: &str, work: fn(&Shared) -> fjall::Result<()>) -> fjall::Result<()> {
        let shared = self.shared.clone();
        let thread = std::thread::Builder::new().name(name.to_owned());
        let worker = thread.spawn(move || shared.run(work))?;
        self.workers.get_mut().push(worker);
        Ok(())
    }

    /// Cancels running compactions and starts no more. Flushes continue.
    pub(in super::super) fn cancel_compactions(&self) {
        {
            let _work = self.shared.work.lock();
            self.shared.shutdown.begin();
        }
        self.shared.notify();
    }

    /// Stops the background threads. The tree remains readable, but writes no longer become
    /// durable.
    pub(in super::super) fn stop_threads(&self) {
        self.shared.work.lock().are_flushes_stopped = true;
        self.cancel_compactions();
        for worker in self.workers.lock().drain(..) {
            // A panic in the thread is reported through `work`.
            let _ = worker.join();
        }
    }

    pub(in super::super) fn trees(&self) -> &Trees {
        &self.shared.trees
    }

    /// Returns the highest log position that a crash may have left in one of the two trees but not
    /// the other.
    pub(in super::super) fn watermark(&self) -> fjall::Result<Option<Bytes>> {
        match &self.shared.watermark {
            Some(watermark) => Ok(watermark.get()?),
            None => Ok(None),
        }
    }

    /// Durably removes the watermark. Both trees must be flushed.
    pub(in super::super) fn clear_watermark(&self) -> io::Result<()> {
        let watermark = self.shared.watermark.as_ref();
        watermark.map_or(Ok(()), Watermark::clear)
    }

    /// Returns a sequence number that is higher than that of every earlier write.
    pub(super) fn next_seqno(&self) -> SeqNo {
        self.shared.seqno.next()
    }

    /// Returns the latest contents. Only the writer may use this.
    pub(in super::super) fn newest(&self) -> Contents {
        self.shared.views.newest(&self.shared.trees)
    }

    pub(in super::super) fn snapshot(&self) -> Snapshot {
        let (guard, contents) = self.shared.views.open(&self.shared.trees);
        Snapshot {
            contents,
            _guard: guard,
        }
    }

    /// Makes changes visible atomically.
    pub(in super::super) fn write(&self, changes: ChangeSet) {
        self.write_and_notify(changes, || ());
    }

    /// Like `write`, and calls `notify` as soon as every new view is certain to see the changes.
    pub(in super::super) fn write_and_notify(&self, changes: ChangeSet, notify: impl FnOnce()) {
        let _writing = self.shared.writing.lock();
        let seqno = self.shared.seqno.next();
        self.shared.views.write(changes, seqno, notify);
    }

    /// Returns the total size of the memtables.
    pub(in super::super) fn memtable_bytes(&self) -> u64 {
        let memtables = self.shared.views.memtables();
        memtables.iter().map(|memtable| memtable.bytes()).sum()
    }

    /// Seals the memtable and returns its number if `memtable_bytes` were written since this
    /// function last did so. Blocks while the background threads are behind.
    ///
    /// The owner truncates its log once a memtable with a returned number is flushed. If it also
    /// calls [`Self::flush`] often, no memtable is ever full, and the log would grow without limit.
    /// The bytes that those flushes have sealed therefore count too.
    pub(in super::super) fn rotate_if_full(
        &self,
        memtable_bytes: u64,
    ) -> fjall::Result<Option<u64>> {
        let written_bytes = self.shared.written_bytes(&self.shared.work.lock());
        if written_bytes < memtable_bytes {
            return Ok(None);
        }

        let number = self.seal()?;
        self.shared.work.lock().sealed_bytes = 0;
        Ok(Some(number))
    }

    /// Returns whether [`rotate_if_full`](Self::rotate_if_full) with the default memtable size can
    /// run without blocking.
    pub(in super::super) fn has_capacity(&self) -> bool {
        let work = self.shared.work.lock();
        if self.shared.written_bytes(&work) < memtable_bytes() {
            return true;
        }
        // After a failure, let the caller proceed so that it receives the error.
        work.has_failed || !self.shared.is_behind(&work)
    }

    /// Returns a notifier that fires when a write stall may have ended.
    pub(in super::super) fn capacity_notifier(&self) -> Arc<Notify> {
        self.shared.capacity.clone()
    }

    /// Pauses or resumes memtable flushes.
    #[cfg(test)]
    pub(in super::super) fn stall(&self, is_stalled: bool) {
        self.shared.work.lock().is_stalled = is_stalled;
        self.shared.notify();
    }

    /// Returns the bytes that open tables pin in memory.
    #[cfg(test)]
    pub(in super::super) fn pinned_bytes(&self) -> u64 {
        let pinned = |tree: &AnyTree| tree.pinned_filter_size() + tree.pinned_block_index_size();
        self.shared.trees.sum(|tree| pinned(tree) as u64)
    }

    #[cfg(test)]
    pub(in super::super) fn l0_runs(&self) -> usize {
        self.shared.trees.l0_runs()
    }

    /// Returns whether the files `current` name earlier table lists than the ones in use. The
    /// engine stores a list before it uses it, so another process must then have replaced those
    /// files, for example by copying a backup over the directory.
    pub(in super::super) fn has_outdated_lists(&self) -> bool {
        let sum_in_use = self.shared.work.lock().version;

        let mut stored_sum = 0_u64;
        for tree in self.shared.trees.each() {
            let Ok(Some(number)) = current_number(&tree.tree_config().path) else {
                return false;
            };
            stored_sum = stored_sum.saturating_add(number);
        }
        stored_sum < sum_in_use
    }

    /// Returns the number of memtables flushed so far.
    pub(in super::super) fn flushed(&self) -> u64 {
        self.shared.work.lock().flushed
    }

    /// Seals the active memtable unless it is empty, and returns the number of the last sealed one.
    /// Blocks while the background threads are behind.
    fn seal(&self) -> fjall::Result<u64> {
        let mut work = self.shared.wait_for_capacity()?;
        let _writing = self.shared.writing.lock();
        let point = self.newest().get(POINT_KEY)?;
        if let Some(memtable) = self.shared.views.seal() {
            work.sealed_bytes += memtable.bytes();
            work.waiting.push_back(Sealed { point, memtable });
            work.sealed += 1;
            self.shared.notify();
        }
        Ok(work.sealed)
    }

    /// Blocks while the background threads are behind.
    pub(super) fn wait_for_capacity(&self) -> fjall::Result<()> {
        self.shared.wait_for_capacity().map(drop)
    }

    /// Makes all visible changes durable.
    pub(in super::super) fn flush(&self) -> fjall::Result<()> {
        let number = self.seal()?;
        let mut work = self.shared.work.lock();
        while work.flushed < number {
            work.report_failure()?;
            self.shared.changed.wait(&mut work);
        }
        Ok(())
    }

    /// Measures the live data of each tree. Returns `None` if the tree begins to shut down.
    pub(in super::super) fn measure(&self) -> fjall::Result<Option<Vec<Measurement>>> {
        let measurement = |(tree, placement)| {
            let memtables = self.shared.views.memtables();
            let entries = memtables.iter().map(|memtable| memtable.entries(placement));
            Measurement::take(tree, entries.collect(), &self.shared.shutdown)
        };
        self.shared
            .trees
            .each_with_placement()
            .map(measurement)
            .collect()
    }

    pub(super) fn oldest_view(&self) -> SeqNo {
        self.shared.views.oldest()
    }

    /// Deletes the replaced files that no view needs, and wakes those that wait for a compaction.
    pub(in super::super) fn release_old_versions(&self) {
        self.shared.release_old_versions();
        let _work = self.shared.work.lock();
        self.shared.notify();
    }

    pub(super) fn shutdown(&self) -> &ShutdownSignal {
        &self.shared.shutdown
    }

    pub(super) fn major_compact_tree(&self, tree: &AnyTree, spare_bytes: u64) -> fjall::Result<()> {
        self.shared.major_compact_tree(tree, spare_bytes)
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        self.stop_threads();
    }
}

impl Shared {
    /// Runs the loop of a background thread, and records its failure or panic in `work`.
    fn run(&self, thread_loop: fn(&Self) -> fjall::Result<()>) {
        let outcome = catch_unwind(AssertUnwindSafe(|| thread_loop(self)));
        if let Ok(Ok(())) = outcome {
            return;
        }

        let mut work = self.work.lock();
        work.has_failed = true;
        // A panic leaves no error to report.
        work.failure = outcome.ok().and_then(Result::err);
        self.notify();
    }

    /// Notifies waiters that `work` has changed.
    fn notify(&self) {
        self.changed.notify_all();
        self.capacity.notify_one();
    }

    /// Returns the bytes written since [`Tree::rotate_if_full`] last sealed a memtable.
    fn written_bytes(&self, work: &Work) -> u64 {
        work.sealed_bytes + self.views.active().bytes()
    }

    /// Returns whether writes must stall for the background threads. Once compaction has stopped,
    /// only flushes count.
    fn is_behind(&self, work: &Work) -> bool {
        if work.sealed - work.flushed >= SEALED_MEMTABLES_MAX as u64 {
            return true;
        }
        let has_compaction_stopped = self.shutdown.has_begun() || work.is_corrupt;
        !has_compaction_stopped && work.l0_runs >= L0_STALL_TABLES + work.l0_extra
    }

    /// Locks `work` once the background threads are no longer behind.
    fn wait_for_capacity(&self) -> fjall::Result<MutexGuard<'_, Work>> {
        let mut work = self.work.lock();
        loop {
            work.report_failure()?;
            if !self.is_behind(&work) {
                return Ok(work);
            }
            self.changed.wait(&mut work);
        }
    }

    /// Runs the flush loop until shutdown.
    fn run_flushes(&self) -> fjall::Result<()> {
        let mut work = self.work.lock();
        loop {
            let sealed = loop {
                if work.are_flushes_stopped {
                    return Ok(());
                }
                match work.pop() {
                    Some(sealed) => break sealed,
                    None => self.changed.wait(&mut work),
                }
            };

            MutexGuard::unlocked(&mut work, || {
                if self.trees.l0_runs() >= L0_HARD_LIMIT_TABLES {
                    let message = "too many level 0 tables: they cannot be compacted because some are \
                         corrupt";
                    return Err(io::Error::new(ErrorKind::InvalidData, message).into());
                }
                // The tables are published before the memtable is removed, so that a view that
                // opens in between finds the data in at least one of them.
                self.make_tables(&sealed)?;
                self.release_old_versions();
                self.views.remove(&sealed.memtable);
                Ok::<_, fjall::Error>(())
            })?;

            work.flushed += 1;
            self.notify();
        }
    }

    /// Flushes a memtable. Appended keys go first, because they may be durable without the other
    /// keys but not the reverse.
    fn make_tables(&self, sealed: &Sealed) -> fjall::Result<()> {
        if let (Some(watermark), Some(point)) = (&self.watermark, &sealed.point) {
            watermark.note(point)?;
        }
        for (tree, placement) in self.trees.each_with_placement() {
            let oldest = self.views.oldest();
            sealed.memtable.make_tables(tree, placement, oldest)?;
        }
        Ok(())
    }

    /// Runs the compaction loop until shutdown, starting with any backlog.
    fn run_compactions(&self) -> fjall::Result<()> {
        let mut schedules = <[MajorCompactionSchedule; 2]>::default();
        let mut work = self.work.lock();
        while !self.shutdown.has_begun() {
            let version_before = work.version;
            let flushed = work.flushed;
            let is_reclaiming = work.major_compactions > 0;
            let outcome = MutexGuard::unlocked(&mut work, || {
                self.compact_trees(&mut schedules, flushed, is_reclaiming)
            });

            if self.shutdown.has_begun() {
                break;
            }
            work.is_corrupt = outcome? == Compaction::Stopped;
            if work.is_corrupt {
                self.notify();
                break;
            }

            // Tables pile up in level 0 during a major compaction. If the extra allowance ended
            // with it, writes would stall until that backlog is compacted. So the allowance shrinks
            // with the backlog: at 30 tables above the usual limit, it is at most 60.
            if work.major_compactions == 0 {
                let excess = work.l0_runs.saturating_sub(L0_STALL_TABLES);
                work.l0_extra = work.l0_extra.min(2 * excess);
            }

            // Wake writers that are stalled on the table count.
            self.notify();
            while work.version == version_before && !self.shutdown.has_begun() {
                self.changed.wait(&mut work);
            }
        }
        Ok(())
    }

    /// Runs the compactions that are due in each tree. `flushed` is the number of memtables flushed
    /// so far, and `is_reclaiming` says whether another thread is in a major compaction.
    fn compact_trees(
        &self,
        schedules: &mut [MajorCompactionSchedule],
        flushed: u64,
        is_reclaiming: bool,
    ) -> fjall::Result<Compaction> {
        for (tree, schedule) in self.trees.each().zip(schedules) {
            // A major compaction blocks the regular ones, so none starts while level 0 has enough
            // tables to stall writes. A shutdown may have left that many.
            let may_reclaim = !is_reclaiming && self.trees.l0_runs() < L0_STALL_TABLES;
            if may_reclaim && schedule.start_if_due(tree, flushed) {
                reclaim(tree, &self.shutdown, |spare| {
                    self.major_compact_tree(tree, spare)
                });
            }

            if tree.l0_run_count() > L0_HEALTHY_TABLES
                && let Err(error) =
                    spare_bytes(&tree.tree_config().path, major_compaction_bytes(tree))
            {
                tracing::error!(%error, "not enough disk space; compaction is stopped until the next start");
                return Ok(Compaction::Stopped);
            }

            if is_regular_compaction_put_off(tree) {
                continue;
            }
            let strategy = Arc::new(compaction_strategy(target_table_bytes(tree)));
            let merged = tree.compact(strategy, self.views.oldest());
            if let Err(error) = merged {
                if !corruption::mark_if_corrupt(tree, &error) {
                    return Err(error.into());
                }
                self.trees.suspicion.note(&error.into());
                let path = tree.tree_config().path.display();
                tracing::error!(%path, "data is corrupt; compaction is stopped until the next start");
                return Ok(Compaction::Stopped);
            }
        }

        self.release_old_versions();
        Ok(Compaction::Continues)
    }

    /// Runs a major compaction of one tree. Concurrent writes may use up to `spare_bytes` of disk
    /// space.
    fn major_compact_tree(&self, tree: &AnyTree, spare_bytes: u64) -> fjall::Result<()> {
        {
            let mut work = self.work.lock();
            work.major_compactions += 1;
            let tables_that_fit = spare_bytes / MEMTABLE_BYTES;
            work.l0_extra = L0_EXTRA_TABLES.min(tables_that_fit as usize);
        }
        self.notify();

        let merged = tree.major_compact(target_table_bytes(tree), self.views.oldest());
        // Delete the replaced files now, so that the next compaction sees the freed space.
        self.release_old_versions();
        self.work.lock().major_compactions -= 1;
        self.notify();

        merged.map_err(|error| {
            corruption::mark_if_corrupt(tree, &error);
            let error = error.into();
            self.trees.suspicion.note(&error);
            error
        })
    }

    /// Makes the newest tables visible and releases those that no view needs.
    fn release_old_versions(&self) {
        self.publish_tables();
        self.trees.release_before(self.views.oldest());

        let cache = &self.trees.main.tree_config().cache;
        let file_bytes = self.trees.sum(AbstractTree::disk_space);
        self.stale_blocks.evict_if_shrunk(cache, file_bytes);
    }

    /// Makes new views read the engine's newest tables, and updates the copies of its state in
    /// `work`.
    fn publish_tables(&self) {
        let mut pinned = self.pinned.lock();
        let newest = Arc::new(self.trees.pin());
        let version = self.trees.sum(|tree| tree.current_version().id());
        let l0_runs = self.trees.l0_runs();

        {
            let mut work = self.work.lock();
            work.version = version;
            work.l0_runs = l0_runs;
            // No write is in progress under this lock, so the newest version is safe to publish.
            let _writing = self.writing.lock();
            self.views.publish(self.seqno.get(), &newest);
        }
        *pinned = Some(newest);
    }
}
