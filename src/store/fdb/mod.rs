//! The FoundationDB store, which lets any number of servers share one cluster.
//!
//! - `options`: connection options and size limits.
//! - `c_api`: FoundationDB's C API, which calls the client library.
//! - `network`: loads the client library at run time and runs its network thread.
//! - `libraries`: checks the client libraries of other versions.
//! - `connection`: connects to a cluster.
//! - `errors`: maps FoundationDB errors to store errors.
//! - `view`: snapshots, which are read-only transactions and expire after five seconds.
//! - `throttle`: subjects commits to FoundationDB's throttling.
//! - `unguarded`: omits write conflict ranges for keys that are never guards.
//! - `guard_cache`: lets most commits skip reading their guard key.
//! - `watches`: change notifications based on FoundationDB watches.
//! - `election`: leader election through a heartbeat record.
//! - `instances`: maps each instance to the directory `("kvtool", NAME)` in the directory layer.
//! - `probe`: notices a lock, or coordinators that have moved.
//! - `status`: the health and the free space of the cluster.
//! - `disabled`: replaces this module in a build without the feature `foundationdb`.

mod c_api;
#[cfg(test)]
pub(crate) mod call_counter;
mod connection;
mod election;
mod errors;
mod guard_cache;
mod instances;
mod libraries;
mod network;
mod options;
mod probe;
mod status;
#[cfg(test)]
mod tests;
mod throttle;
mod unguarded;
mod view;
mod watches;

use super::contact::Contact;
use super::disk_cache::DiskCache;
use super::space::Space;
use super::{
    ApplyError, Batch, Consistency, Leadership, Limits, Op, Packing, StoreError, Usage, closed,
};
use bytes::Bytes;
pub use connection::Connection;
use errors::Outcome;
use foundationdb::options::{ConflictRangeType, DatabaseOption, TransactionOption};
use foundationdb::{FdbError, Transaction};
use futures_util::future::BoxFuture;
use guard_cache::{GuardCache, Prefixes};
pub(super) use options::LIMITS;
pub(crate) use options::Probed;
pub use options::{Options, Tls};
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use throttle::Throttle;
use tokio::sync::watch;
pub use view::FdbView;
use watches::{Wanted, Watches};

/// Maximum age of a cached version that serves serializable reads.
const LAG_MAX: Duration = Duration::from_secs(1);
/// Maximum attempts of a commit that fails with retryable errors.
const COMMIT_ATTEMPTS_MAX: u32 = 20;
/// Minimum reported usage. An instance always has metadata records, so it is never empty.
const USAGE_MIN_BYTES: u64 = 4096;

/// A store in FoundationDB. Clones are cheap and share the same store.
#[derive(Clone)]
pub struct Fdb(Arc<Shared>);

struct Shared {
    connection: Connection,
    tag: Option<String>,
    /// Whether FoundationDB learns how much the tag reads and writes.
    reports_load: AtomicBool,
    batch_priority: bool,
    admission: Throttle,
    guards: GuardCache,
    prefixes: Prefixes,
    /// The prefix that the parent directory of the instances had when it was last read.
    root: Mutex<Bytes>,
    disk_cache: OnceLock<Arc<DiskCache>>,
    watches: Watches,
    elections: election::Elections,
    newest: Mutex<Option<Newest>>,
    status: status::LastStatus,
    contact: Arc<Contact>,
    space: Arc<Space>,
    closed: AtomicBool,
    #[cfg(test)]
    costs: call_counter::CallLog,
}

/// Selects the options of a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Read-your-writes is enabled, as the directory layer and watches require.
    Buffered,
    /// Read-your-writes is disabled, so the client caches neither reads nor writes.
    Direct,
    /// Like `Direct`, for a commit. FoundationDB throttles any tag of a commit automatically, so it
    /// has none unless that is wanted.
    Commit,
    /// Like `Direct`, but at system immediate priority, which bypasses throttling. This is for the
    /// small election records, since a delayed heartbeat costs the leadership.
    Urgent,
}

/// The newest version that this process knows of.
struct Newest {
    version: i64,
    at: Instant,
}

/// Stops the client library's network thread, if it is running. The library cannot be used
/// afterwards.
pub fn shut_down() {
    network::stop();
}

impl Shared {
    fn check_open(&self) -> Result<(), StoreError> {
        if self.closed.load(Ordering::Acquire) {
            return Err(StoreError::Fatal(closed()));
        }
        Ok(())
    }

    fn transaction(&self, mode: Mode) -> Result<Transaction, StoreError> {
        self.check_open()?;
        self.new_transaction(mode).map_err(errors::read)
    }

    fn new_transaction(&self, mode: Mode) -> Result<Transaction, FdbError> {
        let transaction = self.connection.database().create_trx()?;
        self.set_options(&transaction, mode)?;
        Ok(transaction)
    }

    fn set_options(&self, transaction: &Transaction, mode: Mode) -> Result<(), FdbError> {
        if mode != Mode::Buffered {
            transaction.set_option(TransactionOption::ReadYourWritesDisable)?;
        }
        if mode == Mode::Urgent || self.space.uses_reserve() {
            return transaction.set_option(TransactionOption::PrioritySystemImmediate);
        }

        match self.tag.clone() {
            Some(tag) if self.reports_load.load(Ordering::Relaxed) => {
                transaction.set_option(TransactionOption::AutoThrottleTag(tag))?;
            }
            Some(tag) if mode != Mode::Commit => {
                transaction.set_option(TransactionOption::Tag(tag))?
            }
            _ => {}
        }
        if self.batch_priority {
            transaction.set_option(TransactionOption::PriorityBatch)?;
        }
        Ok(())
    }

    /// Waits for FoundationDB's retry backoff and returns the transaction to retry with. The
    /// backoff resets its options, except for the timeout, so they are set again.
    async fn retry(
        &self,
        mode: Mode,
        backoff: impl Future<Output = Result<Transaction, FdbError>>,
    ) -> Result<Transaction, FdbError> {
        let transaction = backoff.await?;
        self.set_options(&transaction, mode)?;
        Ok(transaction)
    }

    /// Starts a transaction and returns it with its read version and the value of `key`, which are
    /// requested concurrently. Retryable errors are retried until the transaction times out.
    async fn begin(
        &self,
        mode: Mode,
        key: Option<&[u8]>,
    ) -> Result<(Transaction, i64, Option<Bytes>), StoreError> {
        let mut transaction = self.transaction(mode)?;
        loop {
            let error = match self.read_version_and_value(&transaction, key).await {
                Ok((version, value)) => {
                    self.note_version(version);
                    if let Some(key) = key {
                        self.guards.seen(key, &value, version);
                    }
                    return Ok((transaction, version, value));
                }
                Err(error) => error,
            };
            let retry = self.retry(mode, transaction.on_error(error)).await;
            transaction = retry.map_err(|_| errors::read(error))?;
        }
    }

    /// Returns the read version of a transaction and the value of `key` in it.
    async fn read_version_and_value(
        &self,
        transaction: &Transaction,
        key: Option<&[u8]>,
    ) -> Result<(i64, Option<Bytes>), FdbError> {
        let Some(key) = key else {
            return Ok((transaction.get_read_version().await?, None));
        };

        // An idle cluster keeps its version. If the version is unchanged, the cached value is still
        // valid.
        if let Some((seen_at, value)) = self.guards.steady(key)
            && transaction.get_read_version().await? == seen_at
        {
            return Ok((seen_at, value));
        }

        #[cfg(test)]
        self.costs
            .note(|| call_counter::Call::Get(Bytes::copy_from_slice(key)));
        // The read needs the version anyway, so only the read has to be waited for.
        let version = transaction.get_read_version();
        let value = transaction.get(key, true).await?;
        let value = value.map(|value| Bytes::copy_from_slice(&value));
        Ok((version.await?, value))
    }

    fn note_version(&self, version: i64) {
        let mut newest = self.newest.lock();
        if newest.as_ref().is_none_or(|known| known.version < version) {
            let at = Instant::now();
            *newest = Some(Newest { version, at });
        }
    }

    /// Returns the newest known version, if it is recent enough for a serializable read.
    fn recent_version(&self) -> Option<i64> {
        let newest = self.newest.lock();
        let newest = newest
            .as_ref()
            .filter(|known| known.at.elapsed() < LAG_MAX)?;
        Some(newest.version)
    }

    /// Commits a batch at most once and returns its commit version. `guard_version` is a version at
    /// which the guard held, which spares the commit a read of the guard's key.
    async fn commit(
        &self,
        mode: Mode,
        batch: &Batch,
        guard_version: Option<i64>,
        packing: Packing,
    ) -> Result<i64, ApplyError> {
        let mut transaction = self.new_transaction(mode).map_err(not_applied)?;
        for _ in 0..COMMIT_ATTEMPTS_MAX {
            let prepared = self.prepare(&transaction, mode, batch, guard_version, packing);
            let retry = match prepared.await {
                Ok(Some(rejection)) => return Err(rejection),
                Ok(None) => {
                    let failed = match transaction.commit().await {
                        Ok(committed) => return committed.committed_version().map_err(not_applied),
                        Err(failed) => failed,
                    };

                    match errors::commit(*failed) {
                        Outcome::Failed(rejection) => return Err(rejection),
                        Outcome::Retry => self.retry(mode, failed.on_error()).await,
                    }
                }
                // A read failed, so nothing was written.
                Err(error) => {
                    if !errors::is_transient(error) || error.code() == errors::TIMED_OUT {
                        return Err(not_applied(error));
                    }
                    self.retry(mode, transaction.on_error(error)).await
                }
            };
            transaction = retry.map_err(not_applied)?;
        }
        Err(ApplyError::Conflict)
    }

    /// Returns whether `batch` is admitted together with an earlier one.
    fn shares_admission(&self, batch: &Batch) -> bool {
        let bytes = batch.ops.iter().map(Op::size_bytes).sum();
        self.tag.is_none() && !self.batch_priority && self.admission.try_share(bytes)
    }

    /// Writes a batch into a transaction. Returns a rejection instead if the guard does not hold,
    /// the `guard_version` is no longer valid or the instance was deleted. If the guard expects a
    /// value, a deleted instance shows up as a conflict.
    async fn prepare(
        &self,
        transaction: &Transaction,
        mode: Mode,
        batch: &Batch,
        guard_version: Option<i64>,
        packing: Packing,
    ) -> Result<Option<ApplyError>, FdbError> {
        // FoundationDB throttles a transaction when it asks for a read version. A commit would
        // escape that if it uses a cached version, or if it lacks the server's tag. Such a commit
        // waits for the admission of another transaction.
        let may_escape_throttle = guard_version.is_some() || self.tag.is_some();
        if mode != Mode::Urgent && may_escape_throttle && !self.shares_admission(batch) {
            let begin = || {
                #[cfg(test)]
                self.costs.note(|| call_counter::Call::Begin);
                // Only the tag and the priority matter here. Each further option would cost a call.
                self.new_transaction(Mode::Buffered)
            };
            self.admission.wait(begin).await?;
        }

        if let Some(guard) = &batch.guard {
            if let Some(version) = guard_version {
                // The wait may be long, and the cluster may have been restored during it.
                if mode != Mode::Urgent && self.guards.seen_at(guard).is_none() {
                    return Ok(Some(ApplyError::Conflict));
                }
                // With this read version and a read conflict on the key, the commit fails if the
                // key has been written since the guard held.
                transaction.set_read_version(version);
                let key_end = [&guard.key, b"\0".as_slice()].concat();
                transaction.add_conflict_range(&guard.key, &key_end, ConflictRangeType::Read)?;
            } else {
                #[cfg(test)]
                self.costs
                    .note(|| call_counter::Call::Get(guard.key.clone()));
                let stored = transaction.get(&guard.key, false).await?;
                if stored.as_deref() != guard.expected.as_deref() {
                    return Ok(Some(ApplyError::Conflict));
                }
            }
        }

        let expects_value = batch
            .guard
            .as_ref()
            .is_some_and(|guard| guard.expected.is_some());
        if !expects_value && !self.has_instance(transaction, batch).await? {
            return Ok(Some(ApplyError::InstanceDeleted));
        }

        #[cfg(test)]
        self.costs
            .note(|| call_counter::Call::Commit(batch.ops.clone()));
        let guard_key = batch.guard.as_ref().map(|guard| guard.key.as_ref());
        let unguarded = self.unguarded(guard_key);
        let ops = match packing {
            Packing::Packed => unguarded.pack(&batch.ops),
            Packing::Plain => batch.ops[..].into(),
        };
        #[cfg(test)]
        self.costs.note(|| call_counter::Call::Write(ops.to_vec()));
        unguarded.fill(transaction, &ops)?;
        Ok(None)
    }
}

/// Converts the error of a batch that was definitely not written.
fn not_applied(error: FdbError) -> ApplyError {
    match errors::read(error) {
        StoreError::ViewExpired | StoreError::Unavailable(_) => ApplyError::Conflict,
        permanent => ApplyError::stopped(permanent),
    }
}

impl Fdb {
    /// Opens another store on a test cluster.
    #[cfg(test)]
    #[allow(clippy::unwrap_used)]
    pub(crate) async fn of(cluster: &crate::support::cluster::Cluster) -> Self {
        let options = Options {
            cluster_file: Some(cluster.file()),
            ..Options::default()
        };
        Self::open(&options).await.unwrap()
    }

    /// Returns the log of this store's requests to the cluster.
    #[cfg(test)]
    pub(crate) fn costs(&self) -> &call_counter::CallLog {
        &self.0.costs
    }

    /// Connects to a cluster and opens the store.
    ///
    /// # Errors
    ///
    /// Fails as [`Connection::open`] does.
    pub async fn open(options: &Options) -> Result<Self, StoreError> {
        let connection = Connection::open(options).await?;
        let store = Self(Arc::new(Shared {
            connection,
            tag: options.tag.clone(),
            reports_load: AtomicBool::new(false),
            batch_priority: options.batch_priority,
            admission: Throttle::default(),
            guards: GuardCache::default(),
            prefixes: Prefixes::default(),
            root: Mutex::default(),
            disk_cache: OnceLock::new(),
            watches: Watches::default(),
            elections: election::Elections::default(),
            newest: Mutex::new(None),
            status: status::LastStatus::default(),
            contact: Arc::default(),
            space: Arc::default(),
            closed: AtomicBool::new(false),
            #[cfg(test)]
            costs: call_counter::CallLog::default(),
        }));

        store.follow_space().await;
        Ok(store)
    }

    pub(super) fn contact(&self) -> &Contact {
        &self.0.contact
    }

    pub(super) fn space(&self) -> &Space {
        &self.0.space
    }

    /// Lets FoundationDB measure the load of the tag, for quotas and automatic throttling.
    pub(crate) fn report_load(&self) {
        self.0.reports_load.store(true, Ordering::Relaxed);
    }

    /// Lets reads prefer the storage servers that have this datacenter ID.
    pub(crate) fn set_datacenter(&self, id: &str) -> Result<(), StoreError> {
        let option = DatabaseOption::DatacenterId(id.to_owned());
        self.0
            .connection
            .database()
            .set_option(option)
            .map_err(errors::read)
    }

    /// Sets the disk cache. Only the first call has an effect.
    pub(super) fn use_disk_cache(&self, cache: &Arc<DiskCache>) {
        self.0.disk_cache.get_or_init(|| cache.clone());
    }

    /// Returns a snapshot at a fresh read version. A serializable snapshot reuses the newest known
    /// version if that is recent.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the store is closed.
    pub async fn view(&self, consistency: Consistency) -> Result<FdbView, StoreError> {
        match (consistency, self.0.recent_version()) {
            (Consistency::Serializable, Some(version)) => {
                let started_at = Instant::now();
                let transaction = self.0.transaction(Mode::Direct)?;
                transaction.set_read_version(version);
                Ok(FdbView::new(
                    self.0.clone(),
                    transaction,
                    version,
                    started_at,
                ))
            }
            _ => Ok(self.fresh_view(Mode::Direct, None).await?.0),
        }
    }

    /// Returns a snapshot at a fresh read version and the value of `key` in it, in one round trip.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the store is closed.
    pub async fn view_and_get(&self, key: &[u8]) -> Result<(FdbView, Option<Bytes>), StoreError> {
        self.fresh_view(Mode::Direct, Some(key)).await
    }

    /// Returns a snapshot at a fresh read version and the value of `key`, if one is given.
    async fn fresh_view(
        &self,
        mode: Mode,
        key: Option<&[u8]>,
    ) -> Result<(FdbView, Option<Bytes>), StoreError> {
        let started_at = Instant::now();
        let (transaction, version, value) = self.0.begin(mode, key).await?;
        let view = FdbView::new(self.0.clone(), transaction, version, started_at);
        Ok((view, value))
    }

    /// Returns the newest version that this process knows of.
    pub fn newest_version(&self) -> Option<i64> {
        self.0.newest.lock().as_ref().map(|newest| newest.version)
    }

    /// Records a version that another process has seen.
    pub fn note_version(&self, version: i64) {
        self.0.note_version(version);
    }

    #[cfg(test)]
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Plain).await
    }

    /// Applies a batch in one transaction, and stores its appended keys as `packing` says.
    ///
    /// # Errors
    ///
    /// Returns an [`ApplyError`], whose variant says whether the batch may have been applied.
    pub async fn apply_with(&self, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        self.apply_as(Mode::Commit, batch, packing).await
    }

    async fn apply_as(&self, mode: Mode, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        self.0
            .check_open()
            .map_err(|_| ApplyError::Fatal(closed()))?;
        LIMITS.check(&batch)?;
        self.0.space.note_write(&batch.ops);

        let guard = batch.guard.as_ref();
        let writing = guard.map(|guard| self.0.guards.begin(guard));
        let guard_version = writing.as_ref().and_then(|writing| writing.seen_at);
        let committed = match self.0.commit(mode, &batch, guard_version, packing).await {
            // The key may have been rewritten with the same value, or the cached version may be too
            // old. Retry with a real read of the guard.
            Err(ApplyError::Conflict) if guard_version.is_some() => {
                self.0.commit(mode, &batch, None, packing).await
            }
            outcome => outcome,
        };
        drop(writing);
        let version = committed?;

        // A read-only commit has version -1. Any other commit version must exceed all earlier
        // versions.
        if guard_version.is_some_and(|guard_version| (0..=guard_version).contains(&version)) {
            return Err(ApplyError::InstanceRestored);
        }

        if let Some(guard) = guard {
            // Find the last operation on the guard's key. `Some(None)` means that it was cleared.
            let written = batch.ops.iter().rev().find_map(|op| match op {
                Op::Set(key, value) if *key == guard.key => Some(Some(value.clone())),
                Op::Clear(key) if *key == guard.key => Some(None),
                _ => None,
            });
            if let Some(value) = written {
                self.0.guards.wrote(&guard.key, &value, version);
            }
        }

        self.0.note_version(version);
        if let Some(cache) = self.0.disk_cache.get() {
            cache.write_through(&batch.ops);
        }
        Ok(())
    }

    /// Completes when any server may have changed the value of `key`.
    pub fn changed(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.0.watches.next(&self.0, key, Wanted::Any)
    }

    /// Like [`changed`](Self::changed), but ignores this process's own batches that `key` guards.
    pub fn changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.0.watches.next(&self.0, key, Wanted::Elsewhere)
    }

    /// Joins the election whose record is stored under `key`.
    pub fn leadership(&self, key: &Bytes, candidate: u64) -> watch::Receiver<Leadership> {
        self.0.elections.join(self, key, candidate)
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        LIMITS
    }

    /// Returns FoundationDB's estimate of the size of the keys with `prefix`, before replication.
    /// The estimate is sampled and can miss small ranges, so the result is at least
    /// `USAGE_MIN_BYTES`.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the store is closed.
    pub async fn usage(&self, prefix: &Bytes) -> Result<Usage, StoreError> {
        let estimated = self.estimate(prefix, &instances::end(prefix)).await?;
        let bytes = estimated.max(USAGE_MIN_BYTES);
        Ok(Usage {
            allocated_bytes: bytes,
            live_bytes: bytes,
        })
    }

    /// Returns FoundationDB's estimate of the size of the keys in `[start, end)`.
    ///
    /// # Errors
    ///
    /// Fails if the cluster is unavailable or the store is closed.
    pub async fn estimate(&self, start: &[u8], end: &[u8]) -> Result<u64, StoreError> {
        let transaction = self.0.transaction(Mode::Direct)?;
        let bytes = transaction.get_estimated_range_size_bytes(start, end).await;
        Ok(bytes.map_err(errors::read)?.unsigned_abs())
    }

    /// Resigns all leaderships and closes the store. Later calls return `Fatal`.
    ///
    /// # Errors
    ///
    /// Fails if the store is already closed.
    pub async fn close(&self) -> Result<(), StoreError> {
        self.0.check_open()?;
        self.0.elections.resign(self).await;
        self.0.closed.store(true, Ordering::Release);
        self.0.watches.end();
        Ok(())
    }
}
