//! A store in FoundationDB: any number of servers over one cluster.
//!
//! - `network`: the client library, found at run time, and its one thread.
//! - `fault`: FoundationDB's errors as the contract's.
//! - `view`: a snapshot is a read-only transaction, which lives five seconds.
//! - `admission`: who writes is held up as FoundationDB wants him to be.
//! - `unguarded`: which writes need no conflict range.
//! - `packs`: appended keys, several in one record.
//! - `guards`: why a commit seldom has to read its guard again.
//! - `notices`: wake-ups by FoundationDB's watches.
//! - `election`: who does the jobs that one server must do, by a record with a beat.
//! - `instances`: each is a directory `("kvtool", NAME)` of FoundationDB's directory layer.

#[cfg(test)]
pub(crate) mod call_counter;
#[cfg(test)]
#[allow(clippy::expect_used, dead_code)]
#[path = "../../../tests/support/cluster.rs"]
pub(crate) mod cluster;
mod election;
mod errors;
mod guard_cache;
mod instances;
mod network;
mod packs;
#[cfg(test)]
#[path = "../../../tests/support/port.rs"]
mod port;
#[cfg(test)]
mod tests;
mod throttle;
mod unguarded;
mod view;
mod watches;

use super::{
    ApplyError, Batch, Consistency, Guard, Leadership, Limits, Op, Packing, StoreError, Usage,
    closed,
};
use bytes::Bytes;
use errors::Outcome;
use foundationdb::options::{ConflictRangeType, DatabaseOption, TransactionOption};
use foundationdb::{Database, FdbError, Transaction};
use futures_util::future::BoxFuture;
use guard_cache::{Guards, Prefixes};
use parking_lot::Mutex;
use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tempfile::NamedTempFile;
use throttle::Admission;
use tokio::sync::watch;
pub use txn_builder::Draft;
pub use view::FdbView;
use watches::Notices;

/// FoundationDB takes keys of 10,000 bytes, values of 100,000 and transactions of 10,000,000;
/// the last counts keys several times, as conflict ranges.
pub(super) const LIMITS: Limits = Limits {
    batch_bytes: 8_000_000,
    key_bytes: 9_999,
    value_bytes: 100_000,
};

/// Longest wait for the first answer of a cluster.
const OPEN_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait for a read or a commit. Longer than a view lives, shorter than etcd's clients wait.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(6);
/// How old a version may be that serves reads which may lag.
const LAG_MAX: Duration = Duration::from_secs(1);
/// Tries of a commit that FoundationDB has put off.
const LATER_MAX: u32 = 20;
/// Less than this is told as this: an instance has records of its own, and nothing is ever empty.
const USAGE_MIN_BYTES: u64 = 4096;

/// How to reach a cluster. What these mean, FoundationDB's own tools say.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    /// The client library; without one, what the system's loader finds.
    pub library: Option<PathBuf>,
    /// The cluster file; without one, FoundationDB's default.
    pub cluster_file: Option<PathBuf>,
    /// A connection string, `DESCRIPTION:ID@HOST:PORT,...`, in place of a cluster file.
    pub connection_string: Option<String>,
    /// TLS towards the cluster.
    pub tls: Tls,
    /// Where the client library writes its traces; without one it writes none.
    pub trace_dir: Option<PathBuf>,
    /// Client libraries of other versions, for clusters that are being upgraded.
    pub external_client_dir: Option<PathBuf>,
    /// The transaction tag, for the cluster's quotas.
    pub tag: Option<String>,
    /// Gives way to other work on the cluster, but for the beats of who leads.
    pub batch_priority: bool,
}

/// Files and rules of TLS towards a cluster. The client library finds the password of a key in
/// `FDB_TLS_PASSWORD`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tls {
    /// The certificate of this server.
    pub certificate_file: Option<PathBuf>,
    /// Its private key.
    pub key_file: Option<PathBuf>,
    /// The authorities that sign the cluster's certificates.
    pub ca_file: Option<PathBuf>,
    /// FoundationDB's rule for the certificates of peers.
    pub verify_peers: Option<String>,
}

/// A store in FoundationDB. Cheap to clone; clones are the same store.
#[derive(Clone)]
pub struct Fdb(Arc<Shared>);

struct Shared {
    connection: Connection,
    tag: Option<String>,
    batch_priority: bool,
    admission: Admission,
    guards: Guards,
    prefixes: Prefixes,
    notices: Notices,
    elections: election::Elections,
    newest: Mutex<Option<Newest>>,
    closed: AtomicBool,
    #[cfg(test)]
    costs: call_counter::Costs,
}

/// How a transaction works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// It reads what it has written, as the directory layer must. Only these can watch a key.
    Buffered,
    /// It never reads what it has written or read before: the client keeps none of it.
    Direct,
    /// The same, but it comes before all others, whatever quotas and load hold these up: for the small records of
    /// those who lead only as long as they say so.
    Urgent,
}

/// A connection to a cluster, as the store uses it.
pub struct Connection {
    database: Database,
    /// Kept while the client may read it.
    _file: Option<NamedTempFile>,
}

/// The newest version that this process knows of.
struct Newest {
    version: i64,
    at: Instant,
}

/// Ends the client library's thread, if there is one: the last thing a process does with it.
pub fn shut_down() {
    network::stop();
}

impl Drop for Connection {
    fn drop(&mut self) {
        network::stop_at_exit();
    }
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
        let transaction = self.connection.database.create_trx()?;
        self.set_options(&transaction, mode)?;
        Ok(transaction)
    }

    fn set_options(&self, transaction: &Transaction, mode: Mode) -> Result<(), FdbError> {
        if mode != Mode::Buffered {
            transaction.set_option(TransactionOption::ReadYourWritesDisable)?;
        }
        if mode == Mode::Urgent {
            return transaction.set_option(TransactionOption::PrioritySystemImmediate);
        }
        if let Some(tag) = &self.tag {
            transaction.set_option(TransactionOption::AutoThrottleTag(tag.clone()))?;
        }
        if self.batch_priority {
            transaction.set_option(TransactionOption::PriorityBatch)?;
        }
        Ok(())
    }

    /// A transaction to try again with, once FoundationDB's own pause is over. That makes it forget its
    /// options, but not its time limit.
    async fn again(
        &self,
        mode: Mode,
        pause: impl Future<Output = Result<Transaction, FdbError>>,
    ) -> Result<Transaction, FdbError> {
        let transaction = pause.await?;
        self.set_options(&transaction, mode)?;
        Ok(transaction)
    }

    /// A transaction at a fresh version, that version, and what a key holds in it: both are asked for at
    /// once. Where FoundationDB wants to be asked later, it is, as long as the transaction has time.
    async fn begin(
        &self,
        mode: Mode,
        key: Option<&[u8]>,
    ) -> Result<(Transaction, i64, Option<Bytes>), StoreError> {
        let mut transaction = self.transaction(mode)?;
        loop {
            let error = match self.ask(&transaction, key).await {
                Ok((version, value)) => {
                    self.note_version(version);
                    if let Some(key) = key {
                        self.guards.seen(key, &value, version);
                    }
                    return Ok((transaction, version, value));
                }
                Err(error) => error,
            };
            let again = self.again(mode, transaction.on_error(error)).await;
            transaction = again.map_err(|_| errors::read(error))?;
        }
    }

    /// The version of a transaction, and what a key holds in it.
    async fn ask(
        &self,
        transaction: &Transaction,
        key: Option<&[u8]>,
    ) -> Result<(i64, Option<Bytes>), FdbError> {
        let Some(key) = key else {
            return Ok((transaction.get_read_version().await?, None));
        };
        // A cluster in which nothing is committed keeps its version, and whoever knows that need not read.
        if let Some((seen_at, value)) = self.guards.steady(key)
            && transaction.get_read_version().await? == seen_at
        {
            return Ok((seen_at, value));
        }
        #[cfg(test)]
        self.costs
            .note(|| call_counter::Call::Get(Bytes::copy_from_slice(key)));
        // Whoever has the value has the version too, so it is waited for once.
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

    fn lagging_version(&self) -> Option<i64> {
        let newest = self.newest.lock();
        let newest = newest
            .as_ref()
            .filter(|known| known.at.elapsed() < LAG_MAX)?;
        Some(newest.version)
    }

    /// Commits a batch once; the version it has.
    async fn commit(
        &self,
        mode: Mode,
        batch: &Batch,
        known: Option<i64>,
        packing: Packing,
    ) -> Result<i64, ApplyError> {
        let mut transaction = self.new_transaction(mode).map_err(refused)?;
        for _ in 0..LATER_MAX {
            let error = match self
                .prepare(&transaction, mode, batch, known, packing)
                .await
            {
                Ok(None) => match transaction.commit().await {
                    Ok(committed) => return committed.committed_version().map_err(refused),
                    Err(failed) => {
                        let error = *failed;
                        match errors::commit(error) {
                            Outcome::Answer(answer) => return Err(answer),
                            Outcome::Later => {}
                        }
                        // FoundationDB's pause, before it is asked again.
                        let again = self.again(mode, failed.on_error()).await;
                        transaction = again.map_err(refused)?;
                        continue;
                    }
                },
                Ok(Some(refusal)) => return Err(refusal),
                Err(error) => error,
            };
            // A read failed, so nothing was written.
            if !errors::is_passing(error) || error.code() == errors::TIMED_OUT {
                return Err(refused(error));
            }
            let again = self.again(mode, transaction.on_error(error)).await;
            transaction = again.map_err(refused)?;
        }
        Err(ApplyError::Conflict)
    }

    /// Fills a transaction, unless the batch is refused: its guard does not hold, or is not
    /// `known` any more, or its instance is gone. Whoever expects a record is told of that by the guard.
    async fn prepare(
        &self,
        transaction: &Transaction,
        mode: Mode,
        batch: &Batch,
        known: Option<i64>,
        packing: Packing,
    ) -> Result<Option<ApplyError>, FdbError> {
        if let Some(guard) = &batch.guard {
            if let Some(version) = known {
                if mode != Mode::Urgent {
                    let begin = || {
                        #[cfg(test)]
                        self.costs.note(|| call_counter::Call::Begin);
                        // Of its options those count that say who asks: no others, for each costs a call.
                        self.new_transaction(Mode::Buffered)
                    };
                    self.admission.wait(begin).await?;
                    // That may take long, and the cluster may have been put back since.
                    if self.guards.seen_at(guard).is_none() {
                        return Ok(Some(ApplyError::Conflict));
                    }
                }
                transaction.set_read_version(version);
                let after = [&guard.key, b"\0".as_slice()].concat();
                transaction.add_conflict_range(&guard.key, &after, ConflictRangeType::Read)?;
            } else {
                #[cfg(test)]
                self.costs
                    .note(|| call_counter::Call::Get(guard.key.clone()));
                let held = transaction.get(&guard.key, false).await?;
                if held.as_deref() != guard.expected.as_deref() {
                    return Ok(Some(ApplyError::Conflict));
                }
            }
        }
        let expects = |guard: &Guard| guard.expected.is_some();
        if !batch.guard.as_ref().is_some_and(expects)
            && !self.has_instance(transaction, batch).await?
        {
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

/// Of a batch that was certainly not written.
fn refused(error: FdbError) -> ApplyError {
    match errors::read(error) {
        StoreError::ViewExpired | StoreError::Unavailable(_) => ApplyError::Conflict,
        StoreError::Fatal(sentence) | StoreError::Unreadable(sentence) => {
            ApplyError::Fatal(sentence)
        }
    }
}

impl Connection {
    /// Loads the client library and connects to a cluster. The options that concern the library
    /// and TLS are those of the first call in the process.
    ///
    /// Fails with one sentence when there is no library or it is too old, when there is no
    /// cluster file, and when the cluster does not answer or its database is locked.
    pub async fn open(options: &Options) -> Result<Self, StoreError> {
        network::start(options)?;
        let opened = Self::connect(options).await;
        network::stop_at_exit();
        opened
    }

    async fn connect(options: &Options) -> Result<Self, StoreError> {
        let file = match &options.connection_string {
            Some(connection) => Some(connection_file(connection)?),
            None => None,
        };
        let cluster_file = match &file {
            Some(file) => Some(file.path()),
            None => options.cluster_file.as_deref(),
        };
        let name = match file {
            Some(_) => errors::Name::String,
            None => errors::Name::File(cluster_file),
        };
        let failed = |error| errors::open(error, &name);
        let path = cluster_file.map(|path| path.to_string_lossy());
        let database = Database::new(path.as_deref()).map_err(failed)?;
        let milliseconds = TRANSACTION_TIMEOUT.as_millis() as i32;
        let wanted = [
            DatabaseOption::TransactionTimeout(milliseconds),
            DatabaseOption::SnapshotRywDisable,
        ];
        for option in wanted {
            database.set_option(option).map_err(failed)?;
        }
        match tokio::time::timeout(OPEN_TIMEOUT, first_answer(&database)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) if error.code() == errors::LOCKED || !error.is_retryable() => {
                return Err(failed(error));
            }
            Ok(Err(_)) | Err(_) => return Err(errors::unreachable(&name, OPEN_TIMEOUT)),
        }
        Ok(Self {
            database,
            _file: file,
        })
    }

    /// The database, for those who talk to FoundationDB itself.
    pub fn database(&self) -> &Database {
        &self.database
    }
}

impl Fdb {
    /// Another server of a cluster of tests.
    #[cfg(test)]
    #[allow(clippy::unwrap_used)]
    pub(crate) async fn of(cluster: &cluster::Cluster) -> Self {
        let options = Options {
            cluster_file: Some(cluster.file()),
            ..Options::default()
        };
        Self::open(&options).await.unwrap()
    }

    /// What this server asks of the cluster.
    #[cfg(test)]
    pub(crate) fn costs(&self) -> &call_counter::Costs {
        &self.0.costs
    }

    /// Opens the store in a cluster, as [`Connection::open`] does.
    pub async fn open(options: &Options) -> Result<Self, StoreError> {
        let connection = Connection::open(options).await?;
        Ok(Self(Arc::new(Shared {
            connection,
            tag: options.tag.clone(),
            batch_priority: options.batch_priority,
            admission: Admission::default(),
            guards: Guards::default(),
            prefixes: Prefixes::default(),
            notices: Notices::default(),
            elections: election::Elections::default(),
            newest: Mutex::new(None),
            closed: AtomicBool::new(false),
            #[cfg(test)]
            costs: call_counter::Costs::default(),
        })))
    }

    /// A snapshot: at a fresh version, or at the newest that this process knows of.
    pub async fn view(&self, consistency: Consistency) -> Result<FdbView, StoreError> {
        match (consistency, self.0.lagging_version()) {
            (Consistency::Serializable, Some(version)) => {
                let begun = Instant::now();
                let transaction = self.0.transaction(Mode::Direct)?;
                transaction.set_read_version(version);
                Ok(FdbView::new(self.0.clone(), transaction, version, begun))
            }
            _ => Ok(self.fresh_view(Mode::Direct, None).await?.0),
        }
    }

    /// A snapshot at a fresh version, and what a key holds in it: both are asked for at once.
    pub async fn look(&self, key: &[u8]) -> Result<(FdbView, Option<Bytes>), StoreError> {
        self.fresh_view(Mode::Direct, Some(key)).await
    }

    /// A snapshot at a fresh version, and what a key holds in it if one is given.
    async fn fresh_view(
        &self,
        mode: Mode,
        key: Option<&[u8]>,
    ) -> Result<(FdbView, Option<Bytes>), StoreError> {
        let begun = Instant::now();
        let (transaction, version, value) = self.0.begin(mode, key).await?;
        let view = FdbView::new(self.0.clone(), transaction, version, begun);
        Ok((view, value))
    }

    /// The newest version that this process knows of.
    pub fn newest_version(&self) -> Option<i64> {
        self.0.newest.lock().as_ref().map(|newest| newest.version)
    }

    /// Another process knows of this version.
    pub fn note_version(&self, version: i64) {
        self.0.note_version(version);
    }

    /// Applies a batch in one transaction.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Plain).await
    }

    /// Like [`apply`](Self::apply), with a choice of how appended keys are stored.
    pub async fn apply_with(&self, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        self.apply_as(Mode::Direct, batch, packing).await
    }

    async fn apply_as(&self, mode: Mode, batch: Batch, packing: Packing) -> Result<(), ApplyError> {
        self.0
            .check_open()
            .map_err(|_| ApplyError::Fatal(closed()))?;
        LIMITS.check(&batch)?;
        let guard = batch.guard.as_ref();
        let writing = guard.map(|guard| self.0.guards.begin(guard));
        let known = writing.as_ref().and_then(|writing| writing.seen_at);
        let committed = match self.0.commit(mode, &batch, known, packing).await {
            // Somebody wrote the key since, but perhaps the same value; or too much time passed.
            Err(ApplyError::Conflict) if known.is_some() => {
                self.0.commit(mode, &batch, None, packing).await
            }
            outcome => outcome,
        };
        drop(writing);
        let version = committed?;
        // What changes nothing has version -1; any other is above all that were known before.
        if known.is_some_and(|known| (0..=known).contains(&version)) {
            return Err(ApplyError::InstanceRestored);
        }
        if let Some(guard) = guard {
            let last = batch.ops.iter().rev().find_map(|op| match op {
                Op::Set(key, value) if *key == guard.key => Some(Some(value.clone())),
                Op::Clear(key) if *key == guard.key => Some(None),
                _ => None,
            });
            if let Some(value) = last {
                self.0.guards.wrote(&guard.key, &value, version);
            }
        }
        self.0.note_version(version);
        Ok(())
    }

    /// Completes when the key's value may have changed, by whichever server.
    pub fn changed(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.0.notices.next(&self.0, key, |noticed| noticed.any)
    }

    /// The same, but for what this process alone has written, in batches that the key guards.
    pub fn changed_elsewhere(&self, key: &[u8]) -> BoxFuture<'static, ()> {
        self.0
            .notices
            .next(&self.0, key, |noticed| noticed.elsewhere)
    }

    /// Stands for election; the record is kept under `key`.
    pub fn leadership(&self, key: &Bytes, candidate: u64) -> watch::Receiver<Leadership> {
        self.0.elections.stand(self, key, candidate)
    }

    /// What a batch may hold.
    pub fn limits(&self) -> Limits {
        LIMITS
    }

    /// What FoundationDB estimates that the keys with a prefix take, before replication. It
    /// samples, and may not see a few keys at all; they count [`USAGE_MIN_BYTES`].
    pub async fn usage(&self, prefix: &Bytes) -> Result<Usage, StoreError> {
        let estimated = self.estimate(prefix, &instances::end(prefix)).await?;
        let bytes = estimated.max(USAGE_MIN_BYTES);
        Ok(Usage {
            allocated_bytes: bytes,
            live_bytes: bytes,
        })
    }

    /// What FoundationDB estimates that the keys in `[start, end)` take.
    pub async fn estimate(&self, start: &[u8], end: &[u8]) -> Result<u64, StoreError> {
        let transaction = self.0.transaction(Mode::Direct)?;
        let bytes = transaction.get_estimated_range_size_bytes(start, end).await;
        Ok(bytes.map_err(errors::read)?.unsigned_abs())
    }

    /// Gives up leaderships and ends; further calls answer `Fatal`.
    pub async fn close(&self) -> Result<(), StoreError> {
        self.0.check_open()?;
        self.0.elections.resign(self).await;
        self.0.closed.store(true, Ordering::Release);
        self.0.notices.end();
        Ok(())
    }
}

/// Waits for a cluster to answer. While the client library finds out which version it speaks, it
/// asks to be asked again.
async fn first_answer(database: &Database) -> Result<(), FdbError> {
    let mut transaction = database.create_trx()?;
    loop {
        match transaction.get_read_version().await {
            Ok(_) => return Ok(()),
            // That may last, and then it would look as if nobody answered.
            Err(error) if error.code() == errors::LOCKED => return Err(error),
            Err(error) => transaction = transaction.on_error(error).await?,
        }
    }
}

/// A cluster file for a connection string; it goes with the store.
fn connection_file(connection: &str) -> Result<NamedTempFile, StoreError> {
    let written = NamedTempFile::with_prefix("kvtool-fdb-").and_then(|mut file| {
        writeln!(file, "{connection}")?;
        Ok(file)
    });
    written.map_err(|error| {
        StoreError::Fatal(format!("cannot write a temporary cluster file: {error}").into())
    })
}
