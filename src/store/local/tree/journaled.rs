//! A tree with a journal, implemented as one `fjall` keyspace.
//!
//! The store rotates memtables itself. Otherwise the engine would request a rotation on every
//! commit to a full memtable, through a queue that its workers also write to. A single worker can
//! then deadlock, and with two, one spins while the other compacts.
//!
//! Engine snapshots are never taken during a write. A finishing flush can publish the sequence
//! number of a batch that is still being written, and a snapshot taken then would see a growing
//! part of it. So one snapshot is taken after each write and shared by all views until the next.

use super::corruption::Suspicion;
use super::major_compaction::{MajorCompactionSchedule, reclaim};
use super::measurement::Measurement;
use super::merged::Contents;
use super::process_limits::{Descriptors, memtable_bytes};
use super::shutdown::ShutdownSignal;
use super::{
    BlockCache, Hold, L0_STALL_TABLES, SEALED_MEMTABLES_MAX, Snapshot, TABLE_BYTES, Trees,
    compaction_strategy, require,
};
use crate::store::apply::ChangeSet;
use crate::store::erased::Erased;
use fjall::{
    AbstractTree, CompressionType, Database, Keyspace, KeyspaceCreateOptions, OwnedWriteBatch,
    PersistMode, SeqNo,
};
use parking_lot::{Mutex, RwLock};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

/// Larger trees get a major compaction only on an operator's request, because it would stall writes
/// for too long. They are compacted in steps instead.
pub(super) const AUTO_MAJOR_COMPACTION_BYTES_MAX: u64 = 2 << 30;

/// Maximum disk space for journals. They are replayed at startup, so this also limits startup time.
pub const JOURNALS_BYTES: u64 = 256 << 20;
/// One thread only flushes, because a compaction can take longer than a memtable takes to fill.
const ENGINE_THREADS: usize = 2;
/// The target table size of a major compaction, which is the engine's own.
const MAJOR_TABLE_BYTES: u64 = 64_000_000;
const STALL_POLL: Duration = Duration::from_millis(1);

const KEYSPACE: &str = "data";
/// A subdirectory that exists only in a `fjall` database.
const KEYSPACES: &str = "keyspaces";
/// Files that every database has: the engine's version marker, and the `current` files of its meta
/// keyspace and of the data keyspace.
const REQUIRED_FILES: [&str; 3] = ["version", "keyspaces/0/current", "keyspaces/1/current"];

/// See [`super::Tree`].
pub(in super::super) struct Tree {
    trees: Trees,
    keyspace: Erased<Keyspace>,
    database: Erased<Database>,
    shutdown: ShutdownSignal,
    /// Whether write stalls are disabled because the tree is closing.
    is_closing: AtomicBool,
    /// Whether to simulate an engine that is behind.
    #[cfg(test)]
    is_stalled: AtomicBool,
    /// Held from checking the memtable count until the rotation.
    rotation: Mutex<Rotation>,
    /// The snapshots before `latest` that a view may still hold, oldest first. This lock is also
    /// held during each write, so that no snapshot is taken in the middle of one.
    writing: Mutex<Vec<Weak<Snapshot>>>,
    /// The snapshot taken after the last write.
    latest: RwLock<Arc<Snapshot>>,
}

/// The state of memtable rotation.
#[derive(Default)]
struct Rotation {
    /// The number of memtables rotated since the tree was opened.
    memtables: u64,
    next_merge: MajorCompactionSchedule,
    /// The thread of the last major compaction.
    merge: Option<JoinHandle<()>>,
}

fn snapshot(database: &Database, trees: &Trees) -> Arc<Snapshot> {
    let snapshot = database.snapshot();
    Arc::new(Snapshot {
        contents: Contents {
            memtables: Vec::new(),
            pinned: std::sync::Weak::new(),
            trees: trees.clone(),
            seqno: snapshot.seqno(),
        },
        _hold: Hold::Journaled {
            _snapshot: snapshot,
        },
    })
}

fn major_compact(keyspace: &Keyspace, suspicion: &Suspicion) -> fjall::Result<()> {
    keyspace.major_compact().inspect_err(|error| {
        suspicion.note(error);
    })
}

impl Tree {
    /// Returns whether a directory holds a journaled tree.
    pub(super) fn is_in(data: &Path) -> bool {
        data.join(KEYSPACES).is_dir()
    }

    /// Opens or creates the tree in a directory.
    pub(super) fn open(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        Self::open_with(data, blocks, ENGINE_THREADS)
    }

    /// Opens the tree without background threads, so nothing is flushed or compacted.
    pub(super) fn open_read_only(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        Self::open_with(data, blocks, 0)
    }

    fn open_with(data: &Path, blocks: BlockCache, threads: usize) -> fjall::Result<Self> {
        if Self::is_in(data) {
            for file in REQUIRED_FILES {
                require(&data.join(file))?;
            }
        }

        let shutdown = ShutdownSignal::default();
        let filter = shutdown.clone();
        let database = Database::builder(data)
            .cache_size(blocks.0)
            .max_cached_files(Some(Descriptors::of_process().cached))
            .max_journaling_size(JOURNALS_BYTES)
            // The engine verifies a journal by compressing it again. Another compressor version
            // could produce different bytes, and everything would appear corrupt.
            .journal_compression(CompressionType::None)
            // `worker_threads` does not accept 0.
            .worker_threads_unchecked(threads)
            .with_compaction_filter_factories(Arc::new(move |_: &str| filter.factory()))
            .open()?;

        let keyspace = database.keyspace(KEYSPACE, || {
            KeyspaceCreateOptions::default()
                .max_memtable_size(u64::MAX)
                .compaction_strategy(Arc::new(compaction_strategy(TABLE_BYTES)))
        })?;

        let trees = Trees {
            main: keyspace.tree.clone(),
            appended: None,
            suspicion: Suspicion::default(),
        };
        Ok(Self {
            latest: RwLock::new(snapshot(&database, &trees)),
            trees,
            keyspace: keyspace.into(),
            database: database.into(),
            shutdown,
            is_closing: AtomicBool::default(),
            #[cfg(test)]
            is_stalled: AtomicBool::default(),
            rotation: Mutex::default(),
            writing: Mutex::default(),
        })
    }

    pub(super) fn trees(&self) -> &Trees {
        &self.trees
    }

    /// Returns the latest contents. Only the writer may use this.
    pub(super) fn newest(&self) -> Contents {
        Contents {
            memtables: Vec::new(),
            pinned: std::sync::Weak::new(),
            trees: self.trees.clone(),
            seqno: SeqNo::MAX,
        }
    }

    /// Returns the directory of the tables.
    pub(super) fn path(&self) -> PathBuf {
        self.keyspace.path().to_owned()
    }

    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        self.latest.read().clone()
    }

    pub(super) fn write(&self, changes: ChangeSet, is_durable: bool) -> fjall::Result<()> {
        let mut earlier_snapshots = self.writing.lock();
        let durability = is_durable.then_some(PersistMode::SyncData);
        let mut batch = OwnedWriteBatch::with_capacity(self.database.clone(), changes.len())
            .durability(durability);

        // Write one item per key, because all items of a batch share a sequence number and so have
        // no order.
        for (key, value) in changes {
            match value {
                Some(value) => batch.insert(&self.keyspace, key, value),
                None => batch.remove(&self.keyspace, key),
            }
        }

        batch.commit()?;
        self.publish(&mut earlier_snapshots);
        Ok(())
    }

    /// Takes the snapshot for new views, while no write is in progress.
    fn publish(&self, earlier_snapshots: &mut Vec<Weak<Snapshot>>) {
        let next = snapshot(&self.database, &self.trees);
        let replaced = std::mem::replace(&mut *self.latest.write(), next);
        earlier_snapshots.push(Arc::downgrade(&replaced));
        drop(replaced);
        earlier_snapshots.retain(|snapshot| snapshot.strong_count() > 0);
    }

    /// Returns the sequence number of the oldest open view, after taking a new snapshot for later
    /// views.
    ///
    /// The engine has its own record of the oldest snapshot, but updates it only at a rotation. An
    /// idle tree never rotates, so by that record its replaced files would be kept forever.
    pub(super) fn oldest_view(&self) -> SeqNo {
        let mut earlier_snapshots = self.writing.lock();
        self.publish(&mut earlier_snapshots);
        let oldest = earlier_snapshots.iter().find_map(Weak::upgrade);
        oldest.unwrap_or_else(|| self.snapshot()).contents.seqno
    }

    /// Deletes the replaced files that no view needs.
    pub(super) fn release_old_versions(&self) {
        self.trees.release_before(self.oldest_view());
    }

    /// Returns whether a journal is kept besides the one that is being written.
    pub(super) fn has_old_journal(&self) -> bool {
        self.database.journal_count() > 1
    }

    pub(super) fn shutdown(&self) -> &ShutdownSignal {
        &self.shutdown
    }

    /// Measures the live data. Returns `None` if the tree begins to shut down.
    pub(super) fn measure(&self) -> fjall::Result<Option<Measurement>> {
        let tree = &self.keyspace.tree;
        // The engine gives no access to sealed memtables, so they must be flushed first.
        let active = {
            let _rotation = self.rotation.lock();
            while tree.sealed_memtable_count() > 0 {
                self.wait()?;
            }
            tree.active_memtable()
        };
        Measurement::take(tree, vec![Box::new(active.iter())], &self.shutdown)
    }

    pub(super) fn persist(&self) -> fjall::Result<()> {
        self.database.persist(PersistMode::SyncAll)
    }

    pub(super) fn rotate_if_full(&self) -> fjall::Result<()> {
        if self.keyspace.tree.active_memtable().size() < memtable_bytes() {
            return Ok(());
        }
        self.rotate()
    }

    /// Returns whether a rotation must wait for the engine.
    fn is_behind(&self) -> bool {
        #[cfg(test)]
        if self.is_stalled.load(Ordering::Relaxed) {
            return true;
        }
        let tree = &self.keyspace.tree;
        // Stall before the engine's own limit of 30 tables, at which it would wait without noticing
        // its own failure.
        tree.sealed_memtable_count() >= SEALED_MEMTABLES_MAX
            || tree.l0_run_count() >= L0_STALL_TABLES
    }

    /// Rotates the memtable, waiting while the engine is behind. Then starts a major compaction if
    /// many keys were deleted.
    fn rotate(&self) -> fjall::Result<()> {
        let rotation = &mut *self.rotation.lock();
        while self.is_behind() {
            if self.is_closing.load(Ordering::Relaxed) {
                // The current memtable absorbs the remaining writes.
                return Ok(());
            }
            self.wait()?;
        }

        self.keyspace.rotate_memtable()?;
        rotation.memtables += 1;
        self.start_major_compaction_if_due(rotation);
        Ok(())
    }

    /// Starts a major compaction on a thread of its own if one is due, unless the last one is still
    /// running or the tree is too large.
    fn start_major_compaction_if_due(&self, rotation: &mut Rotation) {
        let tree = &self.keyspace.tree;
        let last_merge = rotation.merge.as_ref();
        if last_merge.is_none_or(JoinHandle::is_finished)
            && tree.disk_space() < AUTO_MAJOR_COMPACTION_BYTES_MAX
            && rotation.next_merge.start_if_due(tree, rotation.memtables)
        {
            let keyspace = self.keyspace.clone();
            let shutdown = self.shutdown.clone();
            let suspicion = self.trees.suspicion.clone();
            let merge = move || {
                reclaim(&keyspace.tree, &shutdown, |_| {
                    major_compact(&keyspace, &suspicion)
                });
            };
            let thread = std::thread::Builder::new().name("kvtool-merges".into());
            // If the thread cannot start, the garbage remains until the next major compaction.
            rotation.merge = thread.spawn(merge).ok();
        }
    }

    /// Sleeps briefly, then checks whether the engine has failed, in which case `persist` fails.
    fn wait(&self) -> fjall::Result<()> {
        std::thread::sleep(STALL_POLL);
        self.database.persist(PersistMode::Buffer)
    }

    pub(super) fn flush(&self) -> fjall::Result<()> {
        self.rotate()?;
        while self.keyspace.tree.sealed_memtable_count() > 0 {
            self.wait()?;
        }
        Ok(())
    }

    pub(super) fn major_compact(&self) -> fjall::Result<()> {
        let tree = &self.keyspace.tree;
        let merged = tree.major_compact(MAJOR_TABLE_BYTES, self.oldest_view());
        self.release_old_versions();
        merged.map_err(fjall::Error::from).inspect_err(|error| {
            self.trees.suspicion.note(error);
        })
    }

    /// Disables write stalls, because the tree is about to close.
    pub(in super::super) fn disable_stalls(&self) {
        self.is_closing.store(true, Ordering::Relaxed);
    }

    /// Starts or stops stalling writes at a full memtable, to simulate a long compaction.
    #[cfg(test)]
    pub(in super::super) fn stall(&self, is_stalled: bool) {
        self.is_stalled.store(is_stalled, Ordering::Relaxed);
    }

    /// Cancels compactions. The engine treats this as a failure and accepts no more writes.
    pub(super) fn cancel_compactions(&self) {
        self.shutdown.begin();
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        self.cancel_compactions();
        if let Some(merge) = self.rotation.get_mut().merge.take() {
            // A panic in that thread leaves the tables unchanged.
            let _ = merge.join();
        }
    }
}
