//! A tree without a journal: what is not in tables yet is gone after a crash, the newest first. Its
//! owner has a log to bring it back from.
//!
//! A thread of its own turns memtables that are full into tables, and another merges tables until
//! there is nothing to merge: a merge may take longer than memtables take to fill. When much was deleted it
//! merges all of them (`reclaim`). Memtables are numbered; those up to [`Tree::flushed`] are durable.
//!
//! Large values are in files of their own, which merges leave as they are until a good part of one is
//! dead. What is only appended is in a tree of its own, which is written by the same writes and seen
//! by the same views; of each round of memtables it becomes durable first. A tree that was made
//! otherwise stays so.
//!
//! ### What a view sees
//! A write has a number, and is visible once all of it is in the memtable. A view has the number of
//! the first write that it does not see, and of each key's versions the newest that is older than
//! that number. It keeps the memtables of when it was opened; tables come behind them, and whoever
//! opens a view later sees all that is in those.

use super::major_compaction::{NextMerge, merged_bytes, reclaim, spare_bytes};
use super::memtable::Memtable;
use super::merged::Contents;
use super::shutdown::Ending;
use super::snapshots::Views;
use super::watermark::Reach;
use super::{
    BlockCache, Hold, OPEN_FILES_MAX, SEALED_MEMTABLES_MAX, Snapshot, Trees, UNMERGED_TABLES_MAX,
    corruption, merged_table_bytes, merging, require,
};
use crate::store::apply::ChangeSet;
use crate::store::local::POINT_KEY;
use bytes::Bytes;
use fjall::config::{
    BloomConstructionPolicy, CompressionPolicy, FilterPolicy, FilterPolicyEntry,
    PartitioningPolicy, RestartIntervalPolicy,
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

/// A full memtable; larger means fewer flushes and merges, smaller means less memory. Tests come
/// to it sooner.
pub(in super::super) const MEMTABLE_BYTES: u64 = if cfg!(test) { 1 << 20 } else { 32 << 20 };

/// So many more while all tables are merged at once, which no other merge can be done beside, if there is
/// room for them: some 2.5 GB.
const UNMERGED_TABLES_MORE: usize = 80;
/// More than these there are only where some were damaged before this start: writes wait at fewer, and each start and
/// end adds a few at most.
const UNMERGED_TABLES_SOUND: usize = 120;
/// With so many nothing more is written: the engine counts them in one byte, and would lose all of them with the 256th.
const UNMERGED_TABLES_END: usize = 200;

/// Values of this length are apart from their keys: the pieces of what is larger. Shorter ones would
/// gain too, but a file is only rewritten when all tables that name a value of it are merged at once:
/// those of pieces lie together, of other values they do not, and what is dead would stay.
const APART_BYTES: u32 = 64 << 10;
/// A file of them; in smaller ones less that is dead waits for the rest.
const APART_FILE_BYTES: u64 = 8 << 20;
/// So many of them does one merge rewrite, about: it opens them all, and needs room for the new ones before it
/// gives any back.
const REWRITTEN_FILES: usize = 200;
/// The greatest part of them that one merge rewrites, for most merges do not look for room: the part is given when a
/// tree is opened, which may come to have any number of files. Fewer than four stay until all in them is dead.
const REWRITTEN_PART_MAX: f32 = 0.25;
/// A defragmentation is over when no more than one in so many bytes of a tree is of a dead large value.
const DEAD_PART: u64 = 8;
/// So many times does it merge all tables of a tree, at most: with a quarter rewritten each time, an eighth of what
/// was dead is left then.
const WHOLE_MERGES_MAX: usize = 8;

/// In the directory of the tree: the tree of what is appended.
const APPENDED: &str = "appended";
/// How far that may be ahead. It is there where that is.
const REACH: &str = "reach";
/// What is in the directory of every tree.
const CURRENT: &str = "current";

/// See [`super::Tree`].
pub(in super::super) struct Tree {
    shared: Arc<Shared>,
    workers: Mutex<Vec<JoinHandle<()>>>,
}

/// What whoever writes, whoever reads and the threads share.
struct Shared {
    trees: Trees,
    /// Where there are two: how far the appended may be ahead.
    reach: Option<Reach>,
    /// Numbers of writes and of versions.
    seqno: SequenceNumberCounter,
    views: Arc<Views>,
    /// Held while writing, and while a memtable is sealed.
    writing: Mutex<()>,
    work: Mutex<Work>,
    /// Is notified when `work` changes.
    changed: Condvar,
    /// The same, for a writer that does not block its thread.
    room: Arc<Notify>,
    /// That of merges. Begins while `work` is held.
    ending: Ending,
}

/// A memtable that is written no more.
struct Sealed {
    /// How far the owner's log was in them.
    point: Option<Bytes>,
    memtable: Arc<Memtable>,
}

/// What the threads have to do, and how far they are.
#[derive(Default)]
struct Work {
    /// What becomes tables next.
    waiting: VecDeque<Sealed>,
    /// Memtables that were sealed.
    sealed: u64,
    /// Bytes of those that were since [`Tree::make_room`] did so.
    sealed_bytes: u64,
    /// Those that are in tables.
    flushed: u64,
    /// So many want all tables of a tree merged at once.
    reclaiming: usize,
    /// How many unmerged tables there may be beyond [`UNMERGED_TABLES_MAX`], then and until they are merged.
    unmerged_more: usize,
    /// No memtable becomes tables any more.
    has_ended: bool,
    /// No more tables are merged, for some are damaged.
    is_damaged: bool,
    has_failed: bool,
    /// Why, until somebody was told.
    failure: Option<fjall::Error>,
    /// No memtable becomes tables, as if the disk had no time for it.
    #[cfg(test)]
    is_stalled: bool,
}

impl Work {
    fn check(&mut self) -> fjall::Result<()> {
        match self.has_failed {
            true => Err(self.failure.take().unwrap_or(fjall::Error::Poisoned)),
            false => Ok(()),
        }
    }

    /// The memtable that becomes tables next.
    fn pop(&mut self) -> Option<Sealed> {
        #[cfg(test)]
        if self.is_stalled {
            return None;
        }
        self.waiting.pop_front()
    }
}

/// Whether nothing is in a directory, or it is not there.
fn is_empty(directory: &Path) -> fjall::Result<bool> {
    match fs::read_dir(directory) {
        Ok(mut entries) => Ok(entries.next().is_none()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Opens one tree, or makes it. Where keys come in order, tables are not merged but moved to the last level as they
/// are.
fn open(
    data: &Path,
    is_ordered: bool,
    seqno: &SequenceNumberCounter,
    cache: &Arc<Cache>,
    files: &Arc<DescriptorTable>,
    ending: &Ending,
) -> fjall::Result<AnyTree> {
    let bits = |bits| FilterPolicyEntry::Bloom(BloomConstructionPolicy::BitsPerKey(bits));
    let rare = BloomConstructionPolicy::FalsePositiveRate(0.0001);
    // The engine keeps the filter and the index of a new table in memory for as long as it has that open, unless they
    // are in parts, which are read when they are needed. Whole ones are faster: for tables that are soon merged.
    let partitioning = PartitioningPolicy::new([is_ordered, is_ordered, is_ordered, true]);
    let folder = data.join(BLOBS_FOLDER);
    // Without it the engine takes the large values for such that never were; in an empty one it misses them.
    let has_no_folder = data.join(CURRENT).try_exists()? && !folder.try_exists()?;
    if has_no_folder {
        fs::create_dir(&folder)?;
    }
    let files_apart = fs::read_dir(&folder).map_or(0, Iterator::count);
    let rewritten_part = match corruption::is_noted(data)? {
        true => 0.0,
        false => (REWRITTEN_FILES as f32 / files_apart as f32).min(REWRITTEN_PART_MAX),
    };
    let apart = KvSeparationOptions::default()
        .separation_threshold(APART_BYTES)
        .file_target_size(APART_FILE_BYTES)
        // Of those that a merge may rewrite it takes the oldest part.
        .age_cutoff(rewritten_part);
    let open = |apart| {
        // What the tree makes visible by itself is not heeded.
        Config::new(data, seqno.clone(), SequenceNumberCounter::default())
            .use_cache(cache.clone())
            .use_descriptor_table(Some(files.clone()))
            .data_block_restart_interval_policy(RestartIntervalPolicy::new([10, 16]))
            .filter_policy(FilterPolicy::new([
                FilterPolicyEntry::Bloom(rare),
                bits(10.0),
            ]))
            .filter_block_partitioning_policy(partitioning.clone())
            .index_block_partitioning_policy(partitioning.clone())
            .data_block_compression_policy(CompressionPolicy::new([
                CompressionType::None,
                CompressionType::None,
                CompressionType::Lz4,
            ]))
            .with_kv_separation(apart)
            .with_compaction_filter_factory(ending.factory())
            .open()
    };
    match open(Some(apart)) {
        // Its answer also to a tree that was made without.
        Err(lsm_tree::Error::Unrecoverable) => {
            if has_no_folder {
                fs::remove_dir(&folder)?;
            }
            match open(None) {
                // A tree that was made without has lost a table, another one its large values.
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
    /// Opens the tree in a directory, or makes it. Where `is_ordered`, all keys come in order, not just those that are
    /// appended.
    pub(in super::super) fn open(
        data: &Path,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> fjall::Result<Self> {
        // Before the threads: should one not start, dropping this ends the other.
        let mut opened = Self::open_read_only(data, blocks, is_ordered)?;
        opened.start("kvtool-flushes", Shared::flush)?;
        opened.start("kvtool-merges", Shared::merge)?;
        Ok(opened)
    }

    /// The same without threads: nothing is flushed or merged.
    pub(super) fn open_read_only(
        data: &Path,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> fjall::Result<Self> {
        let seqno = SequenceNumberCounter::default();
        let cache = Arc::new(Cache::with_capacity_bytes(blocks.0));
        let files = Arc::new(DescriptorTable::new(OPEN_FILES_MAX));
        let ending = Ending::default();
        let (appended, reach) = (data.join(APPENDED), data.join(REACH));
        let is_new = is_empty(data)?;
        let has_two = is_new || appended.try_exists()? || reach.try_exists()?;
        if !is_new {
            require(&data.join(CURRENT))?;
            if has_two {
                require(&appended.join(CURRENT))?;
                require(&reach)?;
            }
        }
        let appended = has_two
            .then(|| open(&appended, true, &seqno, &cache, &files, &ending))
            .transpose()?;
        let reach = has_two.then(|| Reach::open(&reach)).transpose()?;
        let rest = open(data, is_ordered, &seqno, &cache, &files, &ending)?;
        let trees = Trees { rest, appended };
        let highest = trees.each().filter_map(AbstractTree::get_highest_seqno);
        let visible = highest.max().map_or(0, |highest| highest + 1);
        seqno.fetch_max(visible);
        let shared = Arc::new(Shared {
            trees,
            reach,
            seqno,
            views: Arc::new(Views::new(visible)),
            writing: Mutex::new(()),
            work: Mutex::default(),
            changed: Condvar::new(),
            room: Arc::default(),
            ending,
        });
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

    /// Cuts merges short, and begins no more of them. What is written becomes durable as before.
    pub(super) fn end_merges(&self) {
        {
            let _work = self.shared.work.lock();
            self.shared.ending.begin();
        }
        self.shared.tell();
    }

    /// Ends the threads. The tree can still be read; what is written is not made durable any more.
    pub(super) fn end_threads(&self) {
        self.shared.work.lock().has_ended = true;
        self.end_merges();
        for worker in self.workers.lock().drain(..) {
            // A panic there is told of by `work`.
            let _ = worker.join();
        }
    }

    pub(super) fn trees(&self) -> &Trees {
        &self.shared.trees
    }

    pub(super) fn reach(&self) -> fjall::Result<Option<Bytes>> {
        let reach = self.shared.reach.as_ref().map(Reach::get).transpose()?;
        Ok(reach.flatten())
    }

    /// All that was written, for whoever writes.
    pub(super) fn newest(&self) -> Contents {
        Contents {
            memtables: self.shared.views.memtables(),
            trees: self.shared.trees.clone(),
            seqno: SeqNo::MAX,
        }
    }

    pub(super) fn snapshot(&self) -> Snapshot {
        let (place, memtables) = self.shared.views.open();
        Snapshot {
            contents: Contents {
                memtables,
                trees: self.shared.trees.clone(),
                seqno: place.seqno,
            },
            _hold: Hold::Bare { _place: place },
        }
    }

    /// Makes changes visible, all or none.
    pub(in super::super) fn write(&self, changes: ChangeSet) {
        self.write_telling(changes, || ());
    }

    /// The same, and tells of them as soon as no view is opened any more that does not see them.
    pub(super) fn write_telling(&self, changes: ChangeSet, tell: impl FnOnce()) {
        let _writing = self.shared.writing.lock();
        let seqno = self.shared.seqno.next();
        self.shared.views.write(changes, seqno, tell);
    }

    /// Bytes that are in memtables.
    pub(in super::super) fn memtable_bytes(&self) -> u64 {
        let memtables = self.shared.views.memtables();
        memtables.iter().map(|memtable| memtable.bytes()).sum()
    }

    /// Seals the memtable when so much was written since this did so last, and answers its number; waits while the
    /// threads are behind.
    ///
    /// The owner cuts its log by these numbers. So what flushes have sealed counts too: where they are frequent, no
    /// memtable is ever full.
    pub(in super::super) fn make_room(&self, memtable_bytes: u64) -> fjall::Result<Option<u64>> {
        let written_bytes = self.shared.written_bytes(&self.shared.work.lock());
        if written_bytes < memtable_bytes {
            return Ok(None);
        }
        let number = self.seal()?;
        self.shared.work.lock().sealed_bytes = 0;
        Ok(Some(number))
    }

    /// Whether [`make_room`](Self::make_room) of a whole memtable need not wait.
    pub(in super::super) fn has_room(&self) -> bool {
        let work = self.shared.work.lock();
        if self.shared.written_bytes(&work) < MEMTABLE_BYTES {
            return true;
        }
        // Who makes room hears of the failure.
        work.has_failed || !self.shared.is_behind(&work)
    }

    /// Is notified whenever there may be room again.
    pub(in super::super) fn room(&self) -> Arc<Notify> {
        self.shared.room.clone()
    }

    /// Lets memtables wait, or go on to become tables.
    #[cfg(test)]
    pub(in super::super) fn stall(&self, is_stalled: bool) {
        self.shared.work.lock().is_stalled = is_stalled;
        self.shared.tell();
    }

    /// Bytes that tables keep in memory as long as they are open.
    #[cfg(test)]
    pub(in super::super) fn pinned_bytes(&self) -> u64 {
        let pinned = |tree: &AnyTree| tree.pinned_filter_size() + tree.pinned_block_index_size();
        self.shared.trees.sum(|tree| pinned(tree) as u64)
    }

    /// How many memtables are in tables.
    pub(in super::super) fn flushed(&self) -> u64 {
        self.shared.work.lock().flushed
    }

    /// The number of the last memtable that was sealed: this one, unless it is empty.
    fn seal(&self) -> fjall::Result<u64> {
        let mut work = self.shared.work.lock();
        loop {
            work.check()?;
            if !self.shared.is_behind(&work) {
                break;
            }
            self.shared.changed.wait(&mut work);
        }
        let _writing = self.shared.writing.lock();
        let point = self.newest().get(POINT_KEY)?;
        if let Some(memtable) = self.shared.views.seal() {
            work.sealed_bytes += memtable.bytes();
            work.waiting.push_back(Sealed { point, memtable });
            work.sealed += 1;
            self.shared.tell();
        }
        Ok(work.sealed)
    }

    /// Makes everything durable that is visible.
    pub(in super::super) fn flush(&self) -> fjall::Result<()> {
        let number = self.seal()?;
        let mut work = self.shared.work.lock();
        while work.flushed < number {
            work.check()?;
            self.shared.changed.wait(&mut work);
        }
        Ok(())
    }

    pub(super) fn merge_all(&self, spare_bytes: u64) -> fjall::Result<()> {
        let shared = &self.shared;
        for tree in shared.trees.each() {
            shared.merge_whole(tree, spare_bytes)?;
            // Only now it is known which large values are dead, and each merge rewrites a part of their files.
            let mut dead = tree.stale_blob_bytes();
            let mut merges = 1;
            while dead > 0 && merges < WHOLE_MERGES_MAX {
                // Each looks for room again, for views may keep all that those before have replaced.
                reclaim(tree, &shared.ending, |spare| {
                    shared.merge_whole(tree, spare)
                });
                merges += 1;
                let left = tree.stale_blob_bytes();
                if left >= dead || left * DEAD_PART <= tree.disk_space() {
                    break;
                }
                dead = left;
            }
        }
        Ok(())
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        self.end_threads();
    }
}

impl Shared {
    fn run(&self, work: fn(&Self) -> fjall::Result<()>) {
        let ran = catch_unwind(AssertUnwindSafe(|| work(self)));
        if let Ok(Ok(())) = ran {
            return;
        }
        let mut work = self.work.lock();
        work.has_failed = true;
        work.failure = ran.ok().and_then(Result::err);
        self.tell();
    }

    /// Tells whoever waits that `work` has changed.
    fn tell(&self) {
        self.changed.notify_all();
        self.room.notify_one();
    }

    /// What was written since [`Tree::make_room`] sealed a memtable.
    fn written_bytes(&self, work: &Work) -> u64 {
        work.sealed_bytes + self.views.active().bytes()
    }

    /// Whether the threads have so much to do that writes wait for them. The last ones do not wait for merges.
    fn is_behind(&self, work: &Work) -> bool {
        let unmerged_max = UNMERGED_TABLES_MAX + work.unmerged_more;
        work.sealed - work.flushed >= SEALED_MEMTABLES_MAX as u64
            || !(self.ending.has_begun() || work.is_damaged)
                && self.trees.unmerged() >= unmerged_max
    }

    /// Turns memtables into tables, until the tree is to end.
    fn flush(&self) -> fjall::Result<()> {
        let mut work = self.work.lock();
        loop {
            let sealed = loop {
                if work.has_ended {
                    return Ok(());
                }
                match work.pop() {
                    Some(sealed) => break sealed,
                    None => self.changed.wait(&mut work),
                }
            };
            MutexGuard::unlocked(&mut work, || {
                if self.trees.unmerged() >= UNMERGED_TABLES_END {
                    let sentence = "there is no place for more tables until these are merged, and some are damaged";
                    return Err(io::Error::new(ErrorKind::InvalidData, sentence).into());
                }
                self.make_tables(&sealed)?;
                self.forget();
                self.views.remove(&sealed.memtable);
                Ok::<_, fjall::Error>(())
            })?;
            work.flushed += 1;
            self.tell();
        }
    }

    /// What is appended comes first: it may be there without the rest, not the other way round.
    fn make_tables(&self, sealed: &Sealed) -> fjall::Result<()> {
        if let (Some(reach), Some(point)) = (&self.reach, &sealed.point) {
            reach.note(point)?;
        }
        for (tree, side) in self.trees.each_with_side() {
            let oldest = self.views.oldest();
            sealed.memtable.make_tables(tree, side, oldest)?;
        }
        Ok(())
    }

    /// Merges tables, until the tree is to end; those that were left first.
    fn merge(&self) -> fjall::Result<()> {
        let mut next_merges = <[NextMerge; 2]>::default();
        let mut work = self.work.lock();
        while !self.ending.has_begun() {
            let before = self.version();
            let (flushed, is_reclaiming) = (work.flushed, work.reclaiming > 0);
            let merged = MutexGuard::unlocked(&mut work, || {
                for (tree, next_merge) in self.trees.each().zip(&mut next_merges) {
                    // Tables that writes wait for come first: an end may have left many of them.
                    let may_reclaim = !is_reclaiming && self.trees.unmerged() < UNMERGED_TABLES_MAX;
                    if may_reclaim && next_merge.begins(tree, flushed) {
                        reclaim(tree, &self.ending, |spare| self.merge_whole(tree, spare));
                    }
                    if tree.l0_run_count() > UNMERGED_TABLES_SOUND
                        && let Err(error) =
                            spare_bytes(&tree.tree_config().path, merged_bytes(tree))
                    {
                        tracing::error!(%error, "tables are merged no more until the next start");
                        return Ok(false);
                    }
                    let strategy = Arc::new(merging(merged_table_bytes(tree)));
                    let merged = tree.compact(strategy, self.views.oldest());
                    if let Err(error) = &merged
                        && corruption::note(tree, error)
                    {
                        let path = tree.tree_config().path.display();
                        tracing::error!(%error, %path, "data is damaged: tables are merged no more until the next start");
                        return Ok(false);
                    }
                    merged?;
                }
                self.forget();
                Ok::<_, fjall::Error>(true)
            });
            if self.ending.has_begun() {
                break;
            }
            work.is_damaged = !merged?;
            if work.is_damaged {
                self.tell();
                break;
            }
            if work.reclaiming == 0 {
                let more = self.trees.unmerged().saturating_sub(UNMERGED_TABLES_MAX);
                work.unmerged_more = work.unmerged_more.min(2 * more);
            }
            // Who waits for fewer tables looks again.
            self.tell();
            while self.version() == before && !self.ending.has_begun() {
                self.changed.wait(&mut work);
            }
        }
        Ok(())
    }

    /// Merges all tables of a tree at once. What is written meanwhile may take so many bytes.
    fn merge_whole(&self, tree: &AnyTree, spare_bytes: u64) -> fjall::Result<()> {
        {
            let mut work = self.work.lock();
            work.reclaiming += 1;
            let room = spare_bytes / MEMTABLE_BYTES;
            work.unmerged_more = UNMERGED_TABLES_MORE.min(room as usize);
        }
        self.tell();
        let merged = tree.major_compact(merged_table_bytes(tree), self.views.oldest());
        // So that the next one finds the room that this one has given back.
        self.forget();
        self.work.lock().reclaiming -= 1;
        self.tell();
        merged.map_err(|error| {
            corruption::note(tree, &error);
            error.into()
        })
    }

    /// Shows views the newest tables, and lets go of those that none needs any more.
    fn forget(&self) {
        {
            // Nothing is half written now, so views may see up to the newest version.
            let _writing = self.writing.lock();
            self.views.publish(self.seqno.get());
        }
        for tree in self.trees.each() {
            let path = &tree.tree_config().path;
            let mut versions = tree.get_version_history_lock();
            if let Err(error) = versions.maintenance(path, self.views.oldest()) {
                // It is tried again with the next.
                tracing::warn!(%error, "an old list of tables was not removed");
            }
        }
    }

    /// Grows with each change of the tables.
    fn version(&self) -> u64 {
        self.trees.sum(|tree| tree.current_version().id())
    }
}
