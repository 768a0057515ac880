//! The state of a store in a directory on a local disk. The owner of the Raft log writes it.
//!
//! - `data_dir`: the layout, lock and format version of the data directory.
//! - `acknowledged`: the record of how much data is known to be durable.
//! - `log_file`, `journal`: tell a torn write from corruption before an engine replays its log.
//! - `flushed`: finds the commit at which the journal must begin.
//! - `integrity`: verifies table lists, tables and blob files, and tracks the corrupt ones.
//! - `later_lists`: the table lists that remain when one state is copied over another.
//! - `tree`: the log-structured merge (LSM) tree, its limits and its snapshots.
//! - `engine`: combines a tree with its data directory.
//! - `view`: reads a snapshot of the engine.
//! - `reads`: times the reads in progress.
//! - `reclaimer`: measures the live data after deletions, and frees the space of dead data.
//! - `staging`: receives a Raft snapshot next to the current state.
//! - `restoring`: builds the store of a restore, which nobody can open until it is complete.
//! - `scratch`: a temporary stand-in for a data directory that must not be modified.
//! - `table_loader`: writes the records of a restore straight into tables.
//! - `errors`: turns disk errors into messages that an operator can act on.

mod acknowledged;
pub(crate) mod aside;
mod data_dir;
mod engine;
mod errors;
mod flushed;
mod integrity;
mod journal;
pub(super) mod later_lists;
pub(super) mod log_file;
mod reads;
mod reclaimer;
pub(crate) mod restoring;
pub(crate) mod scratch;
mod staging;
mod table_loader;
#[cfg(test)]
pub(super) mod tests;
mod tree;
mod view;

use super::apply::ChangeSet;
use super::disk::{Disk, Needs};
use super::{ChangeNotifier, Limits, StoreError, Usage};
use crate::stats::Distribution;
pub(super) use acknowledged::{ACKNOWLEDGED, Acknowledged, read_back};
use bytes::Bytes;
pub use data_dir::{
    CERTIFICATES, ETCD_DATABASE, FORMAT, LOCK, TAKEOVER_DIR, foreign_entry, make_directory,
    remove_store,
};
pub(crate) use data_dir::{
    ETCD_PLACEHOLDER, RELEASE, RELEASE_NEW, is_new_directory, is_unfinished_restore,
};
pub(super) use engine::{Engine, POINT_KEY, TERM_KEY};
pub(super) use errors::OVERWRITTEN;
use futures_util::future::BoxFuture;

use data_dir::{DataDir, MEMBER_FORMAT};
pub(super) use data_dir::{has_only_corrupt_state, is_open_standalone, sync_directory};
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use reads::Reads;
use reclaimer::{Reclaimer, Urgency};
pub(super) use staging::Staged;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
pub(crate) use table_loader::TableLoader;
pub use tree::BlockCache;
pub(crate) use tree::{Descriptors, fit_memtables, memory_limit_bytes, memtable_bytes_within};
pub use view::LocalView;
pub(super) use view::Waiting;

/// The size limits of a batch.
///
/// The engine stores a key's length in 16 bits. The key limit is one byte less, because the end of
/// a range may be one byte longer than a key. Batches are limited because each is held in memory
/// several times while it is written.
pub(super) const LIMITS: Limits = Limits {
    batch_bytes: 64 << 20,
    key_bytes: u16::MAX as usize - 1,
    value_bytes: 48 << 20,
};

/// Interval for checking whether an engine that is being replaced is still in use.
const REPLACE_POLL: Duration = Duration::from_millis(1);

/// The disk is avoided while one of its reads has made no progress for this long.
const READ_LATE_AFTER: Duration = Duration::from_millis(100);

/// The disk space that a restore needs for merging tables, besides that of its data. A smaller
/// restore needs no more than its own size.
pub(crate) const RESTORE_SPARE_BYTES: u64 = 256 << 20;

/// Runs work that waits for the disk on a blocking thread.
pub(super) async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    let done = crate::runtime::task::spawn_blocking(work).await;
    done.unwrap_or_else(|error| Err(StoreError::Fatal(error.to_string().into())))
}

/// The state in a directory. Clones are cheap and share the same state, which stays open until it is
/// shut down or the last clone is dropped.
#[derive(Clone)]
pub struct Local {
    shared: Arc<Shared>,
}

/// State shared between callers and the writer.
pub(super) struct Shared {
    /// The engine, or the error message that every call returns after a failure or close.
    engine: RwLock<Result<Arc<Engine>, StoreError>>,
    /// Held during a major compaction, while tables are loaded, and while the engine is replaced.
    reclaiming: Mutex<()>,
    /// The start time of the last successful major compaction. The lock is held during each one,
    /// and is async so that waiters need no thread and can be cancelled.
    last_reclaim_start: Arc<tokio::sync::Mutex<Option<Instant>>>,
    reclaimer: Reclaimer,
    /// Incremented each time the engine is replaced, under the `engine` write lock.
    generation: AtomicU64,
    /// The number of reads that have failed because the state is corrupt.
    corrupt_reads: AtomicU64,
    reads: Reads,
    /// Whether new views can be opened on another member.
    pub(super) uses_remote: AtomicBool,
    /// Whether the state is being copied to the present layout, which needs the log to catch up.
    pub(super) is_converting: AtomicBool,
    pub(super) changes: ChangeNotifier,
    disk: Mutex<Disk>,
    /// The result of the last check, for callers that must not wait for one in progress.
    was_nearly_full: AtomicBool,
}

impl Shared {
    fn new(path: &Path, engine: Engine) -> Arc<Self> {
        Arc::new(Self {
            engine: RwLock::new(Ok(Arc::new(engine))),
            reclaiming: Mutex::default(),
            last_reclaim_start: Arc::default(),
            reclaimer: Reclaimer::default(),
            generation: AtomicU64::new(0),
            corrupt_reads: AtomicU64::new(0),
            reads: Reads::default(),
            uses_remote: AtomicBool::default(),
            is_converting: AtomicBool::default(),
            changes: ChangeNotifier::default(),
            disk: Mutex::new(Disk::of(path)),
            was_nearly_full: AtomicBool::default(),
        })
    }

    /// Runs a short read, during which the engine cannot be closed.
    fn read<T>(
        &self,
        read: impl FnOnce(&Engine) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let result = match &*self.engine.read() {
            Ok(engine) => engine.corruption.check_usable().and_then(|()| read(engine)),
            Err(reason) => Err(reason.clone()),
        };
        if let Err(StoreError::Unreadable(_)) = result {
            self.corrupt_reads.fetch_add(1, Ordering::Relaxed);
        }
        result
    }

    /// Returns for how long the oldest read of a view has made no progress, or zero if none is in
    /// progress. Progress is sampled by these calls, so some caller must make them regularly.
    pub(crate) fn longest_read(&self) -> Duration {
        self.reads.longest()
    }

    /// Returns whether a read can be expected to succeed soon.
    pub(super) fn reads_well(&self) -> bool {
        self.longest_read() < READ_LATE_AFTER && self.corruption().is_none()
    }

    /// Takes the engine's write lock, once the reads in progress have ended.
    ///
    /// A thread that waits for the write lock blocks all new readers. If it waited behind a read
    /// that hangs, every other read would hang too. So this waits only for a limited time at once,
    /// and not at all while a read is late.
    fn lock_engine(&self) -> RwLockWriteGuard<'_, Result<Arc<Engine>, StoreError>> {
        loop {
            if self.longest_read() >= READ_LATE_AFTER {
                std::thread::sleep(READ_LATE_AFTER);
            } else if let Some(guard) = self.engine.try_write_for(10 * READ_LATE_AFTER) {
                return guard;
            }
        }
    }

    /// Returns how many reads have failed because the state is corrupt.
    pub(super) fn corrupt_reads(&self) -> u64 {
        self.corrupt_reads.load(Ordering::Relaxed)
    }

    /// Returns the engine, for work that is too long to hold the lock. The store may fail during
    /// that work.
    pub(super) fn engine(&self) -> Result<Arc<Engine>, StoreError> {
        self.engine.read().clone()
    }

    /// Describes the corruption that the engine has found in its files, if any.
    pub(super) fn corruption(&self) -> Option<String> {
        match self.engine.read().as_ref().ok()? {
            engine if engine.is_placeholder => Some(format!("the state {}", super::IS_CORRUPT)),
            engine => engine.corruption.summary(),
        }
    }

    /// Returns whether the engine only stands in for a corrupt state.
    pub(super) fn has_placeholder(&self) -> bool {
        self.engine
            .read()
            .as_ref()
            .is_ok_and(|engine| engine.is_placeholder)
    }

    /// Fails if the store has stopped, if its directory was deleted, or if one of its files may
    /// return wrong data.
    pub(super) fn check_usable(&self) -> Result<(), StoreError> {
        self.read(Engine::check_usable)
    }

    /// Completes when a write stall may have ended, or the engine has stopped.
    pub(super) async fn wait_for_capacity(&self) {
        // Do not hold the engine while waiting, because it may be replaced.
        if let Ok(capacity) = self.engine().map(|engine| engine.capacity_notifier()) {
            capacity.notified().await;
        }
    }

    /// Notifies waiters of a write to `keys`.
    pub(super) fn notify(&self, keys: &[Bytes]) {
        self.changes.notify_keys(keys);
    }

    /// Returns `true` once after each round of reclaiming, when the Raft log should be shortened.
    pub(super) fn take_log_check(&self) -> bool {
        self.reclaimer.take_log_check()
    }

    /// Checks whether the disk is nearly full, and keeps the result for [`Self::was_nearly_full`].
    pub(super) fn is_nearly_full(&self) -> bool {
        let mut disk = self.disk.lock();
        disk.refresh(|| self.disk_needs());
        self.was_nearly_full.store(disk.is_full, Ordering::Relaxed);
        disk.is_full
    }

    fn disk_needs(&self) -> Needs {
        let is_rewriting = self.is_converting.load(Ordering::SeqCst)
            || self.last_reclaim_start.try_lock().is_err();
        let engine = self.engine.read();
        engine.as_ref().map_or(Needs::default(), |engine| Needs {
            table_bytes: engine.tree.table_bytes(),
            rewrite_reserve_bytes: is_rewriting.then(|| tree::reserve_bytes(engine.live_bytes())),
        })
    }

    /// Returns the result of the last check, without a lock or disk access.
    pub(super) fn was_nearly_full(&self) -> bool {
        self.was_nearly_full.load(Ordering::Relaxed)
    }

    /// Returns whether the disk has space for this many more memtables.
    pub(super) fn has_disk_for(&self, memtables: usize) -> bool {
        self.read(|engine| Ok(engine.has_disk_for(memtables))) == Ok(true)
    }

    /// Rewrites the tables without obsolete data.
    fn reclaim(&self) -> Result<(), StoreError> {
        let _reclaiming = self.reclaiming.lock();
        self.engine()?.reclaim()
    }

    /// Replaces the engine with a staged state, which expires all existing views. Only the writer
    /// may call this. Readers are blocked only briefly.
    pub(super) fn replace(&self, staged: Staged) -> Result<(), StoreError> {
        // A running major compaction holds the lock `reclaiming`, and can take minutes, so it is
        // cancelled first.
        self.cancel_compactions();
        let _reclaiming = self.reclaiming.lock();
        self.engine()?.commit_staged(staged)?;

        let mut guard = self.lock_engine();
        let replaced = std::mem::replace(
            &mut *guard,
            Err(StoreError::Fatal(
                "a Raft snapshot is being installed".into(),
            )),
        );
        let engine = wait_until_unshared(replaced?);

        let engine = Arc::new(engine.replace()?);
        *guard = Ok(engine.clone());
        self.generation.fetch_add(1, Ordering::Relaxed);
        drop(guard);

        self.changes.notify();
        if let Err(error) = engine.remove_replaced() {
            // NFS keeps a deleted file in its directory while a view has it open.
            tracing::warn!(%error, "cannot remove the previous state; it uses disk space until the next start");
        }
        Ok(())
    }

    /// Cancels compactions, so that the writer can finish without waiting minutes for them.
    pub(super) fn cancel_compactions(&self) {
        if let Ok(engine) = &*self.engine.read() {
            engine.cancel_compactions();
        }
    }

    /// Removes the engine. All later calls fail because of `reason`.
    pub(super) fn shut_down(&self, reason: StoreError) {
        let engine = std::mem::replace(&mut *self.lock_engine(), Err(reason.into_fatal()));
        self.changes.notify();
        if let Ok(engine) = &engine {
            // A running major compaction or measurement also holds a reference to the engine.
            // Taking their locks waits for both to end.
            engine.cancel_compactions();
            drop(self.reclaiming.lock());
            self.reclaimer.wait_for_measurement();
        }
        // Drop outside the lock, because this joins the engine's threads and releases the
        // directory.
        drop(engine);
    }
}

/// Waits until all other clones of `engine` are dropped. Long-running work may still hold one from
/// [`Shared::engine`].
fn wait_until_unshared(mut engine: Arc<Engine>) -> Engine {
    loop {
        match Arc::try_unwrap(engine) {
            Ok(engine) => return engine,
            Err(still_shared) => engine = still_shared,
        }
        std::thread::sleep(REPLACE_POLL);
    }
}

impl Local {
    /// Starts to reclaim the space of deleted data in the background.
    pub(super) fn start_reclaimer(&self, path: &Path) -> Result<(), StoreError> {
        let started = Reclaimer::start(&self.shared);
        started.map_err(|error| errors::io(path, "starting its reclaim thread", &error))
    }

    /// Opens a store read-only. No other process may have the directory open.
    ///
    /// Nothing is compacted, and only the journal of an earlier release is flushed. Crash leftovers
    /// are still cleaned up, as on every open. [`reclaim`](Self::reclaim) must not be called.
    ///
    /// For a cluster member this reads the applied state. The Raft log may hold further entries.
    ///
    /// # Errors
    ///
    /// Returns [`StoreError::Fatal`] if the directory is in use or holds no store, and
    /// [`StoreError::Unreadable`] if its data is corrupt or has a newer format.
    pub fn open_read_only(path: &Path) -> Result<Self, StoreError> {
        let engine = Engine::open_read_only(DataDir::claim_existing(path)?, BlockCache::default())?;
        engine.check_trees_aligned()?;
        Ok(Self::new(path, engine))
    }

    /// Opens the state of a cluster member, which the owner of the Raft log writes. Creates it if
    /// the directory is empty or missing.
    pub(super) fn open_replica(path: &Path, blocks: BlockCache) -> Result<Self, StoreError> {
        Self::open_replica_after(path, blocks, || Ok(()))
    }

    /// Like [`open_replica`](Self::open_replica), but calls `check` once the directory is locked.
    /// If that fails, the trees are not opened, which could rewrite their files.
    pub(super) fn open_replica_after(
        path: &Path,
        blocks: BlockCache,
        check: impl FnOnce() -> Result<(), StoreError>,
    ) -> Result<Self, StoreError> {
        let dir = DataDir::claim(path)?;
        if is_open_standalone(path) {
            let message = format!(
                "{} was in use without a cluster, and was not closed: start and stop `kvtool serve \
                 --store local` on it first",
                path.display()
            );
            return Err(StoreError::Fatal(message.into()));
        }
        // The check may write to the log.
        dir.upgrade_format(MEMBER_FORMAT)?;
        check()?;
        Self::open_claimed(dir, blocks, false)
    }

    /// Like [`open_replica_after`](Self::open_replica_after), for a standalone store. Set
    /// `is_ordered` if most keys will be written in order.
    pub(super) fn open_standalone(
        path: &Path,
        blocks: BlockCache,
        is_ordered: bool,
        check: impl FnOnce() -> Result<(), StoreError>,
    ) -> Result<Self, StoreError> {
        let dir = DataDir::claim(path)?;
        check()?;
        dir.upgrade_format(MEMBER_FORMAT)?;
        Self::open_claimed(dir, blocks, is_ordered)
    }

    fn open_claimed(
        dir: DataDir,
        blocks: BlockCache,
        is_ordered: bool,
    ) -> Result<Self, StoreError> {
        if !dir.holds_data()? {
            dir.create(Engine::create)?;
        }
        Engine::drop_journal(&dir)?;

        let path = dir.path().to_owned();
        Ok(Self::new(&path, Engine::open(dir, blocks, is_ordered)?))
    }

    /// Opens a member whose state does not open, with a placeholder for that state. `load` is
    /// called once the directory is locked, and returns the last index of the Raft log and the
    /// records of the placeholder. If it fails, the state stays where it is.
    pub(super) fn open_placeholder(
        path: &Path,
        blocks: BlockCache,
        load: impl FnOnce() -> Result<(u64, ChangeSet), StoreError>,
    ) -> Result<Self, StoreError> {
        let dir = DataDir::claim(path)?;
        let (last_index, records) = load()?;
        dir.check_log(last_index)?;
        let engine = Engine::open_placeholder(dir, blocks, records)?;
        Ok(Self::new(path, engine))
    }

    fn new(path: &Path, engine: Engine) -> Self {
        let shared = Shared::new(path, engine);
        Self { shared }
    }

    /// Returns the state shared with the writer.
    pub(super) fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// Returns a snapshot.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed or has failed.
    pub fn view(&self) -> Result<LocalView, StoreError> {
        if self.shared.has_placeholder() {
            let reason = "this member is repairing its corrupt state";
            return Err(StoreError::Unavailable(reason.into()));
        }
        LocalView::of(&self.shared)
    }

    /// Completes after the next batch, whichever keys it writes.
    #[cfg(test)]
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.shared.changes.next()
    }

    pub(super) fn changed_key(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.shared.changes.next_of(key)
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        LIMITS
    }

    /// Returns the disk space that the store uses.
    ///
    /// # Errors
    ///
    /// Fails if the store is closed or its directory cannot be read.
    pub fn usage(&self) -> Result<Usage, StoreError> {
        self.shared.read(Engine::usage)
    }

    /// Verifies every table and blob file, and calls `report` with the size of each read. Returns
    /// an error for each file that is corrupt.
    pub(crate) fn verify_files(&self, report: &dyn Fn(u64)) -> Result<Vec<StoreError>, StoreError> {
        let engine = self.shared.engine()?;
        engine.corruption.verify_all(report)
    }

    /// Returns whether the disk is nearly full.
    pub fn is_full(&self) -> bool {
        self.shared.is_nearly_full()
    }

    /// Announces that data has been deleted, so that its space is measured and reclaimed soon.
    pub(crate) fn announce_deletion(&self) {
        self.shared.reclaimer.announce();
    }

    /// Returns whether the size in use may count deleted data.
    pub(crate) fn is_usage_outdated(&self) -> bool {
        let is_outdated = |engine: &Engine| Ok(self.shared.reclaimer.is_outdated(engine));
        self.shared.read(is_outdated) == Ok(true)
    }

    /// Waits until the size in use leaves out the data whose deletion was announced.
    pub(crate) async fn measure(&self) {
        if !self.is_usage_outdated() {
            return;
        }

        let caller_lock = self.shared.reclaimer.caller.clone().lock_owned().await;
        // The caller that held the lock before may have just taken the measurement.
        if self.is_usage_outdated() {
            let shared = self.shared.clone();
            // A panic has been logged, and leaves the size as it was.
            let _ = crate::runtime::task::spawn_blocking(move || {
                shared.measure(Urgency::Urgent);
                drop(caller_lock);
            })
            .await;
        }
    }

    /// Returns the engine's commit latencies in nanoseconds, or `None` once the engine has stopped.
    pub fn disk_times(&self) -> Option<Distribution> {
        let engine = self.shared.engine().ok()?;
        Some(engine.commit_times.get())
    }

    /// Runs a major compaction on a blocking thread to drop obsolete data. Callers that arrive
    /// during a run share the next one, which is skipped if all of them are cancelled.
    ///
    /// # Errors
    ///
    /// Fails if the disk has too little free space or the compaction fails. A failed flush also
    /// stops the store.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        let requested = Instant::now();
        let mut last_start = self.shared.last_reclaim_start.clone().lock_owned().await;
        // A compaction that started after this request has already done the work.
        if last_start.is_some_and(|started| started > requested) {
            return Ok(());
        }

        let started = Instant::now();
        let shared = self.shared.clone();
        let task = crate::runtime::task::spawn_blocking(move || {
            // The lock is held until the compaction ends, even if the caller is cancelled.
            shared.reclaim().inspect(|()| *last_start = Some(started))
        });
        let reclaimed = task
            .await
            .unwrap_or_else(|error| Err(StoreError::Unavailable(error.to_string().into())));

        if let Err(error @ (StoreError::Fatal(_) | StoreError::Unreadable(_))) = &reclaimed {
            self.shared.shut_down(error.clone());
        }
        reclaimed
    }
}
