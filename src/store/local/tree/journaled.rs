//! A tree with a journal: one `fjall` keyspace.
//!
//! The store rotates memtables itself. Left to it, the engine asks for a rotation with every
//! commit behind a full memtable, through a queue that its threads also write to: one thread can
//! then lock itself out, and of two threads one spins while the other merges tables.
//!
//! A snapshot of the engine's is not taken while it writes: what ends a flush makes the number
//! of a batch visible that is still being written, and a view of then sees a part of it, and
//! later more. So one is taken behind each write, and is the view of all who ask before the next.

use super::major_compaction::{NextMerge, reclaim};
use super::merged::Contents;
use super::shutdown::Ending;
use super::{
    BlockCache, Hold, OPEN_FILES_MAX, SEALED_MEMTABLES_MAX, Snapshot, TABLE_BYTES, Trees,
    UNMERGED_TABLES_MAX, journal_repair, merging, require,
};
use crate::store::apply::ChangeSet;
use fjall::{
    AbstractTree, CompressionType, Database, Error, JournalRecoveryError, Keyspace,
    KeyspaceCreateOptions, OwnedWriteBatch, PersistMode, SeqNo,
};
use parking_lot::{Mutex, RwLock};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// A larger tree is merged whole only when an operator asks for that: writes would wait for it too long.
const MERGED_BYTES_MAX: u64 = 2 << 30;

/// What journals take beside the tables, at most. They are replayed at the next start, so it also bounds the time of
/// one.
pub const JOURNALS_BYTES: u64 = 256 << 20;
/// One of them makes tables and nothing else: a merge may take longer than memtables take to fill.
const ENGINE_THREADS: usize = 2;
/// A full memtable; larger means fewer flushes and merges, smaller means less memory.
const MEMTABLE_BYTES: u64 = 32 << 20;
const STALL_POLL: Duration = Duration::from_millis(1);

const KEYSPACE: &str = "data";
/// What only the engine's own directories have.
const KEYSPACES: &str = "keyspaces";
/// What each of them has: the engine's mark, and those of its list of keyspaces and of ours.
const MARKS: [&str; 3] = ["version", "keyspaces/0/current", "keyspaces/1/current"];

/// See [`super::Tree`].
pub(in super::super) struct Tree {
    trees: Trees,
    keyspace: Keyspace,
    database: Database,
    ending: Ending,
    /// Whether writes wait for the engine no more.
    is_closing: AtomicBool,
    /// The engine is behind, whatever it does.
    #[cfg(test)]
    is_stalled: AtomicBool,
    /// Held from looking at the number of memtables to adding one.
    rotation: Mutex<Rotation>,
    /// Held while writing.
    writing: Mutex<()>,
    /// Of behind the last write.
    latest: RwLock<Arc<Snapshot>>,
}

/// The memtables that were added.
#[derive(Default)]
struct Rotation {
    memtables: u64,
    next_merge: NextMerge,
    /// The thread of the last merge of all tables.
    merge: Option<JoinHandle<()>>,
}

fn snapshot(database: &Database, trees: &Trees) -> Arc<Snapshot> {
    let snapshot = database.snapshot();
    Arc::new(Snapshot {
        contents: Contents {
            memtables: Vec::new(),
            trees: trees.clone(),
            seqno: snapshot.seqno(),
        },
        _hold: Hold::Journaled {
            _snapshot: snapshot,
        },
    })
}

impl Tree {
    /// Whether there is one in a directory.
    pub(super) fn is_in(data: &Path) -> bool {
        data.join(KEYSPACES).is_dir()
    }

    /// Opens the tree in a directory, or makes it.
    pub(super) fn open(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        Self::open_with(data, blocks, ENGINE_THREADS)
    }

    /// The same without threads: nothing is flushed or merged.
    pub(super) fn open_read_only(data: &Path, blocks: BlockCache) -> fjall::Result<Self> {
        Self::open_with(data, blocks, 0)
    }

    fn open_with(data: &Path, blocks: BlockCache, threads: usize) -> fjall::Result<Self> {
        if Self::is_in(data) {
            for mark in MARKS {
                require(&data.join(mark))?;
            }
        }
        let ending = Ending::default();
        let open = || {
            let ending = ending.clone();
            Database::builder(data)
                .cache_size(blocks.0)
                .max_cached_files(Some(OPEN_FILES_MAX))
                .max_journaling_size(JOURNALS_BYTES)
                // To check what it reads, the engine compresses it again. Another version of the
                // compressor may come to other bytes, and all would seem damaged.
                .journal_compression(CompressionType::None)
                // `worker_threads` takes no 0.
                .worker_threads_unchecked(threads)
                .with_compaction_filter_factories(Arc::new(move |_: &str| ending.factory()))
                .open()
        };
        let database = match open() {
            Err(Error::JournalRecovery(JournalRecoveryError::ChecksumMismatch))
                if journal_repair::cut(data)? =>
            {
                open()?
            }
            opened => opened?,
        };
        let keyspace = database.keyspace(KEYSPACE, || {
            KeyspaceCreateOptions::default()
                .max_memtable_size(u64::MAX)
                .compaction_strategy(Arc::new(merging(TABLE_BYTES)))
        })?;
        let trees = Trees {
            rest: keyspace.tree.clone(),
            appended: None,
        };
        Ok(Self {
            latest: RwLock::new(snapshot(&database, &trees)),
            trees,
            keyspace,
            database,
            ending,
            is_closing: AtomicBool::default(),
            #[cfg(test)]
            is_stalled: AtomicBool::default(),
            rotation: Mutex::default(),
            writing: Mutex::new(()),
        })
    }

    pub(super) fn trees(&self) -> &Trees {
        &self.trees
    }

    /// All that was written, for whoever writes.
    pub(super) fn newest(&self) -> Contents {
        Contents {
            memtables: Vec::new(),
            trees: self.trees.clone(),
            seqno: SeqNo::MAX,
        }
    }

    /// Where its tables are.
    pub(super) fn path(&self) -> PathBuf {
        self.keyspace.path().to_owned()
    }

    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        self.latest.read().clone()
    }

    pub(super) fn write(&self, changes: ChangeSet, is_durable: bool) -> fjall::Result<()> {
        let _writing = self.writing.lock();
        let durability = is_durable.then_some(PersistMode::SyncData);
        let mut batch = OwnedWriteBatch::with_capacity(self.database.clone(), changes.len())
            .durability(durability);
        // One item per key: the engine gives all items of a batch the same age and could not
        // tell which came later.
        for (key, value) in changes {
            match value {
                Some(value) => batch.insert(&self.keyspace, key, value),
                None => batch.remove(&self.keyspace, key),
            }
        }
        batch.commit()?;
        *self.latest.write() = snapshot(&self.database, &self.trees);
        Ok(())
    }

    pub(super) fn persist(&self) -> fjall::Result<()> {
        self.database.persist(PersistMode::SyncAll)
    }

    pub(super) fn make_room(&self) -> fjall::Result<()> {
        if self.keyspace.tree.active_memtable().size() < MEMTABLE_BYTES {
            return Ok(());
        }
        self.rotate()
    }

    /// Whether a new memtable has to wait for the engine.
    fn is_behind(&self) -> bool {
        #[cfg(test)]
        if self.is_stalled.load(Ordering::Relaxed) {
            return true;
        }
        let tree = &self.keyspace.tree;
        // The engine's own bound of tables is 30, where it would wait without noticing its own
        // failure.
        tree.sealed_memtable_count() >= SEALED_MEMTABLES_MAX
            || tree.l0_run_count() >= UNMERGED_TABLES_MAX
    }

    /// Begins a new memtable; waits while the engine is behind. All tables are merged behind it when much was
    /// deleted.
    fn rotate(&self) -> fjall::Result<()> {
        let rotation = &mut *self.rotation.lock();
        while self.is_behind() {
            if self.is_closing.load(Ordering::Relaxed) {
                // The memtable that is there takes the last writes, too.
                return Ok(());
            }
            self.wait()?;
        }
        let tree = &self.keyspace.tree;
        self.keyspace.rotate_memtable()?;
        rotation.memtables += 1;
        let merge = rotation.merge.as_ref();
        if merge.is_none_or(JoinHandle::is_finished)
            && tree.disk_space() < MERGED_BYTES_MAX
            && rotation.next_merge.begins(tree, rotation.memtables)
        {
            let (keyspace, ending) = (self.keyspace.clone(), self.ending.clone());
            let merge = move || reclaim(&keyspace.tree, &ending, |_| keyspace.major_compact());
            let thread = std::thread::Builder::new().name("kvtool-merges".into());
            // Without a thread what is dead stays until the next time.
            rotation.merge = thread.spawn(merge).ok();
        }
        Ok(())
    }

    /// Gives the engine's thread time, and notices when it has failed.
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

    pub(super) fn merge_all(&self) -> fjall::Result<()> {
        self.keyspace.major_compact()
    }

    /// Lets the last writes wait for the engine no more, for the tree is to be closed.
    pub(in super::super) fn end_waits(&self) {
        self.is_closing.store(true, Ordering::Relaxed);
    }

    /// Lets writes wait as for a long merge once a memtable is full, or go on.
    #[cfg(test)]
    pub(in super::super) fn stall(&self, is_stalled: bool) {
        self.is_stalled.store(is_stalled, Ordering::Relaxed);
    }

    /// Cuts merges short. The engine takes that for a failure, and writes nothing more.
    pub(super) fn end_merges(&self) {
        self.ending.begin();
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        self.end_merges();
        if let Some(merge) = self.rotation.get_mut().merge.take() {
            // A panic there has left the tables as they were.
            let _ = merge.join();
        }
    }
}
