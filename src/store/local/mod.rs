//! A store in one directory of one disk.
//!
//! - `home`: the directory: whose it is, its lock, its format.
//! - `tree`: the log-structured merge tree, its bounds, and views of it.
//! - `engine`: the tree of a directory.
//! - `stage`: a whole state that comes from elsewhere.
//! - `writer`: the one thread that writes; it commits all waiting batches with one fsync.
//! - `fault`: errors of disks as sentences an operator can act on.

mod data_dir;
mod engine;
mod errors;
mod staging;
#[cfg(test)]
pub(super) mod tests;
mod tree;
mod writer;

use super::disk::Disk;
use super::{
    ApplyError, Batch, Changes, Direction, Leadership, Limits, Page, PageLimit, StoreError, Usage,
    closed, collect,
};
use crate::stats::Distribution;
use bytes::Bytes;
pub use data_dir::{
    CERTIFICATES, ETCD_DATABASE, FORMAT, LOCK, TAKEN_OVER, make_directory, remove_store, stranger,
};
pub(super) use engine::{Engine, POINT_KEY};
use futures_util::future::BoxFuture;

pub(super) use data_dir::sync_directory;
use data_dir::{Home, MEMBER_FORMAT};
use parking_lot::{Mutex, RwLock};
pub(super) use staging::Staged;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot, watch};
use tree::Snapshot;
pub use tree::{BlockCache, JOURNALS_BYTES, OPEN_FILES_MAX};
use writer::Work;

/// Keys are bounded by the 16 bits of the engine's length field, less the one byte by which the
/// end of a range may be longer. A batch lies in memory a few times while it is written.
pub(super) const LIMITS: Limits = Limits {
    batch_bytes: 64 << 20,
    key_bytes: u16::MAX as usize - 1,
    value_bytes: 48 << 20,
};

/// How often it is looked whether an engine that is to be replaced is still in use.
const REPLACE_POLL: Duration = Duration::from_millis(1);

/// Batches waiting for the writer; further callers wait their turn.
const QUEUE_BATCHES: usize = 256;

/// A store in a directory. Cheap to clone; clones are the same store, which lives until the
/// last of them is gone or one is closed.
#[derive(Clone)]
pub struct Local {
    shared: Arc<Shared>,
    work: mpsc::Sender<Work>,
}

/// What callers and whoever writes share.
pub(super) struct Shared {
    /// The engine, or the sentence that every call answers since it failed or was closed.
    engine: RwLock<Result<Arc<Engine>, Arc<str>>>,
    /// Held while the engine is rewritten, and while it is replaced.
    reclaiming: Mutex<()>,
    /// When the last successful rewriting began. Held during each: who waits for it takes no thread, and can give up.
    reclaimed: Arc<tokio::sync::Mutex<Option<Instant>>>,
    /// Counts the engines; it changes while the lock is held.
    generation: AtomicU64,
    changes: Changes,
    leadership: watch::Sender<Leadership>,
    pub(super) disk: Mutex<Disk>,
}

impl Shared {
    /// Runs a short read; the engine cannot be closed meanwhile.
    fn read<T>(
        &self,
        read: impl FnOnce(&Engine) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        match &*self.engine.read() {
            Ok(engine) => read(engine),
            Err(sentence) => Err(StoreError::Fatal(sentence.clone())),
        }
    }

    /// The engine, for work too long to lock it: the store can fail meanwhile.
    pub(super) fn engine(&self) -> Result<Arc<Engine>, Arc<str>> {
        self.engine.read().clone()
    }

    /// Completes when the engine may have room again, or has ended.
    pub(super) async fn room(&self) {
        // The engine itself is not held meanwhile, for it may be replaced.
        if let Ok(room) = self.engine().map(|engine| engine.room()) {
            room.notified().await;
        }
    }

    /// Tells waiters that something was written.
    pub(super) fn announce(&self) {
        self.changes.announce();
    }

    /// Rewrites the data without what is dead.
    fn reclaim(&self) -> Result<(), StoreError> {
        let _reclaiming = self.reclaiming.lock();
        self.engine().map_err(StoreError::Fatal)?.reclaim()
    }

    /// Gives the engine's place to a staged state; views of the one before have expired. For whoever
    /// writes; others read on, but for a moment.
    pub(super) fn replace(&self, staged: Staged) -> Result<(), StoreError> {
        // Else whoever rewrites the old state has the lock until all of that is done, which may take minutes.
        self.end_merges();
        let _reclaiming = self.reclaiming.lock();
        self.engine().map_err(StoreError::Fatal)?.prefer(staged)?;
        let mut held = self.engine.write();
        let replaced = std::mem::replace(&mut *held, Err("a new state is installed".into()));
        let mut engine = replaced.map_err(StoreError::Fatal)?;
        let engine = loop {
            match Arc::try_unwrap(engine) {
                Ok(engine) => break engine,
                Err(shared) => engine = shared,
            }
            std::thread::sleep(REPLACE_POLL);
        };
        let engine = Arc::new(engine.replace()?);
        *held = Ok(engine.clone());
        self.generation.fetch_add(1, Ordering::Relaxed);
        drop(held);
        self.announce();
        if let Err(error) = engine.remove_replaced() {
            // NFS keeps a file in its directory for as long as a view has it open.
            tracing::warn!(%error, "the state before takes room on the disk until the next start");
        }
        Ok(())
    }

    /// Without a journal: lets whoever writes finish without waiting for merges, which may take minutes.
    pub(super) fn end_merges(&self) {
        if let Ok(engine) = &*self.engine.read() {
            engine.end_merges();
        }
    }

    /// Takes the engine away; all further calls answer with the sentence.
    pub(super) fn end(&self, sentence: Arc<str>) {
        let engine = std::mem::replace(&mut *self.engine.write(), Err(sentence));
        self.changes.announce();
        if let Ok(engine) = &engine {
            // Whoever rewrites it has it, too.
            engine.end_merges();
        }
        // Only now, outside the lock: it ends the engine's threads and gives up the directory.
        drop(engine);
    }
}

impl Local {
    /// Opens the store in a directory, or makes it there when the directory is empty or missing.
    ///
    /// Fails with [`StoreError::Fatal`] when another process has it open, when it holds something
    /// else or cannot be written, with [`StoreError::Unreadable`] when its data is damaged or of a
    /// newer format.
    pub fn open(path: &Path, blocks: BlockCache) -> Result<Self, StoreError> {
        let home = Home::claim(path)?;
        if !home.holds_data()? {
            home.create(Engine::create)?;
        }
        let (engine, term) = Engine::open(home, blocks)?;
        let (work, waiting) = mpsc::channel(QUEUE_BATCHES);
        let shared = Arc::new(Shared {
            engine: RwLock::new(Ok(Arc::new(engine))),
            reclaiming: Mutex::default(),
            reclaimed: Arc::default(),
            generation: AtomicU64::new(0),
            changes: Changes::new(),
            leadership: watch::Sender::new(Leadership::alone(term)),
            disk: Mutex::new(Disk::of(path)),
        });
        writer::start(path, shared.clone(), waiting)?;
        Ok(Self { shared, work })
    }

    /// A store to read only, in a directory that nobody has open: nothing is flushed or merged there, for
    /// new files would belong to the user who reads it. What a crash has left is cleared away as with every
    /// opening. Every batch is refused, and [`reclaim`](Self::reclaim) must not be called.
    ///
    /// The state of a member of a group is what it has applied, and its log may hold more.
    ///
    /// Fails as [`open`](Self::open) does, and when the directory holds no store.
    pub fn open_read_only(path: &Path) -> Result<Self, StoreError> {
        let engine = Engine::open_read_only(Home::claim_existing(path)?, BlockCache::default())?;
        engine.check_even()?;
        Ok(Self::without_writer(path, engine))
    }

    /// The state of a member of a group, which whoever keeps its log writes. Made when the
    /// directory is empty or missing.
    pub(super) fn open_replica(path: &Path, blocks: BlockCache) -> Result<Self, StoreError> {
        let home = Home::claim(path)?;
        home.name_format(MEMBER_FORMAT)?;
        if !home.holds_data()? {
            home.create(Engine::create_bare)?;
        }
        Engine::drop_journal(&home)?;
        Ok(Self::without_writer(
            path,
            Engine::open_replica(home, blocks)?,
        ))
    }

    fn without_writer(path: &Path, engine: Engine) -> Self {
        let (work, _) = mpsc::channel(1);
        let shared = Arc::new(Shared {
            engine: RwLock::new(Ok(Arc::new(engine))),
            reclaiming: Mutex::default(),
            reclaimed: Arc::default(),
            generation: AtomicU64::new(0),
            changes: Changes::new(),
            leadership: watch::Sender::new(Leadership::alone(0)),
            disk: Mutex::new(Disk::of(path)),
        });
        Self { shared, work }
    }

    /// What its writer shares with it.
    pub(super) fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// A snapshot.
    pub fn view(&self) -> Result<LocalView, StoreError> {
        LocalView::of(&self.shared)
    }

    /// Applies a batch together with all that are waiting.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        LIMITS.check(&batch)?;
        let (reply, answer) = oneshot::channel();
        let answer = self.ask(Work::Apply(batch, reply), answer).await;
        answer.map_err(ApplyError::Fatal)?
    }

    /// Asks the writer; the error is why it has gone.
    async fn ask<T>(&self, work: Work, answer: oneshot::Receiver<T>) -> Result<T, Arc<str>> {
        if self.work.send(work).await.is_ok()
            && let Ok(answer) = answer.await
        {
            return Ok(answer);
        }
        match self.shared.engine() {
            Ok(_) => Err("the writing thread of the store has died: start kvtool again".into()),
            Err(sentence) => Err(sentence),
        }
    }

    /// Completes after the next batch of any key.
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.shared.changes.next()
    }

    /// Always leads; the term counts the openings of the directory.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.shared.leadership.subscribe()
    }

    /// What a batch may hold.
    pub fn limits(&self) -> Limits {
        LIMITS
    }

    /// What the directory occupies.
    pub fn usage(&self) -> Result<Usage, StoreError> {
        self.shared.read(Engine::usage)
    }

    /// Whether the disk is nearly full.
    pub fn is_full(&self) -> bool {
        let mut disk = self.shared.disk.lock();
        disk.look();
        disk.is_full
    }

    /// How long the engine's commits took, in nanoseconds; `None` once it has ended.
    pub fn disk_times(&self) -> Option<Distribution> {
        let engine = self.shared.engine().ok()?;
        Some(engine.commit_times.get())
    }

    /// Rewrites the data without what is dead, on a thread of its own. All who ask meanwhile share the next run,
    /// which is not begun when they have given up.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        let asked = Instant::now();
        let mut last = self.shared.reclaimed.clone().lock_owned().await;
        if last.is_some_and(|begun| begun > asked) {
            return Ok(());
        }
        let begun = Instant::now();
        let shared = self.shared.clone();
        let reclaiming = tokio::task::spawn_blocking(move || {
            // Held to the end, also when nobody waits any more.
            shared.reclaim().inspect(|()| *last = Some(begun))
        });
        let reclaimed = reclaiming
            .await
            .unwrap_or_else(|error| Err(StoreError::Unavailable(error.to_string().into())));
        if let Err(StoreError::Fatal(sentence) | StoreError::Unreadable(sentence)) = &reclaimed {
            self.shared.end(sentence.clone());
        }
        reclaimed
    }

    /// Writes what is waiting, then gives up the directory (a running [`reclaim`](Self::reclaim)
    /// is cut short, and holds it until then).
    pub async fn close(&self) -> Result<(), StoreError> {
        // Before it is asked: the thread may be waiting for merges.
        if let Ok(engine) = &*self.shared.engine.read() {
            engine.end_waits();
        }
        let (reply, answer) = oneshot::channel();
        let closed = self.ask(Work::Close(reply), answer).await;
        closed.map_err(StoreError::Fatal)
    }
}

/// As much of the bound of a range as the engine takes. It is longer than any key, so the same keys are
/// before it.
fn bound(key: &[u8]) -> &[u8] {
    &key[..key.len().min(LIMITS.key_bytes + 1)]
}

/// A snapshot of a [`Local`].
#[derive(Clone)]
pub struct LocalView {
    shared: Arc<Shared>,
    /// That of the engine the snapshot is of.
    generation: u64,
    snapshot: Arc<Snapshot>,
}

impl LocalView {
    /// Whether the disk has room for what is written while this is open.
    pub(super) fn has_room(&self) -> bool {
        let has_room = self.shared.read(|engine| Ok(engine.has_disk_for(0)));
        has_room.unwrap_or(false)
    }

    /// A view of all committed changes.
    pub(super) fn of(shared: &Arc<Shared>) -> Result<Self, StoreError> {
        shared.read(|engine| {
            Ok(Self {
                shared: shared.clone(),
                generation: shared.generation.load(Ordering::Relaxed),
                snapshot: engine.snapshot(),
            })
        })
    }

    /// Runs a short read, unless the engine is another by now.
    fn read<T>(
        &self,
        read: impl FnOnce(&Engine) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        self.shared.read(|engine| {
            match self.shared.generation.load(Ordering::Relaxed) == self.generation {
                true => read(engine),
                false => Err(StoreError::ViewExpired),
            }
        })
    }

    /// The value of a key.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.read(|engine| {
            // There is none, and the engine must not be asked.
            if key.len() > LIMITS.key_bytes {
                return Ok(None);
            }
            let value = self.snapshot.get(key);
            value.map_err(|error| engine.read_fault(&error))
        })
    }

    /// One page of the keys in `[start, end)`.
    pub fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        let (start, end) = (bound(start), bound(end));
        if start >= end {
            return Ok(Page::default());
        }
        self.page(
            (Bound::Included(start), Bound::Excluded(end)),
            limit,
            direction,
        )
    }

    /// One page of all keys behind one, the engine's own too.
    pub(super) fn after(&self, key: &[u8], limit: PageLimit) -> Result<Page, StoreError> {
        let range = (Bound::Excluded(bound(key)), Bound::Unbounded);
        self.page(range, limit, Direction::Forward)
    }

    fn page(
        &self,
        range: (Bound<&[u8]>, Bound<&[u8]>),
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        self.read(|engine| {
            let items = self.snapshot.range(range, direction);
            let items = items.map(|item| item.map_err(|error| engine.read_fault(&error)));
            collect(items, limit)
        })
    }
}
