//! Connects to a cluster.

use super::{Options, errors, network, probe};
use crate::store::StoreError;
use foundationdb::options::{DatabaseOption, TransactionOption};
use foundationdb::{Database, FdbError};
use parking_lot::Mutex;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;
use tempfile::NamedTempFile;

/// Timeout for the cluster's first response.
pub(super) const OPEN_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for a read or a commit. It is longer than a view's lifetime and shorter than the timeout
/// of etcd clients.
pub(super) const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(6);

/// A connection to a FoundationDB cluster.
pub struct Connection {
    database: Database,
    /// The temporary cluster file, kept for as long as the client library may read it.
    _file: Option<NamedTempFile>,
    /// The operator's cluster file, and what it held before the connection was made.
    pub(super) read_from: Option<(PathBuf, Vec<u8>)>,
    /// The connection string that the client library had before the last successful probe.
    pub(super) last_working: Mutex<Option<Vec<u8>>>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        network::stop_at_exit();
    }
}

impl Connection {
    /// Loads the client library and connects to a cluster. The library and TLS options of the first
    /// call apply to the whole process.
    ///
    /// # Errors
    ///
    /// Fails if the library is missing or too old, the cluster file is missing, the cluster does
    /// not respond or the database is locked.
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
        let source = match file {
            Some(_) => errors::ClusterSource::String,
            None => errors::ClusterSource::File(cluster_file),
        };
        let failed = |error| errors::open(error, &source);
        let path = cluster_file.map(|path| path.to_string_lossy());

        let read_from = match file {
            Some(_) => None,
            None => probe::read_cluster_file(cluster_file),
        };

        let database = Database::new(path.as_deref()).map_err(failed)?;
        let milliseconds = TRANSACTION_TIMEOUT.as_millis() as i32;
        let database_options = [
            DatabaseOption::TransactionTimeout(milliseconds),
            DatabaseOption::SnapshotRywDisable,
            // Each open instance has three watches, so the limit is raised to FoundationDB's
            // maximum.
            DatabaseOption::MaxWatches(1_000_000),
        ];
        for option in database_options {
            database.set_option(option).map_err(failed)?;
        }

        match tokio::time::timeout(OPEN_TIMEOUT, first_response(&database)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) if error.code() == errors::LOCKED || !error.is_retryable() => {
                return Err(failed(error));
            }
            // The cluster kept returning retryable errors, or did not respond in time.
            Ok(Err(_)) | Err(_) => return Err(errors::unreachable(&source, OPEN_TIMEOUT)),
        }
        Ok(Self {
            database,
            _file: file,
            read_from,
            last_working: Mutex::default(),
        })
    }

    /// Returns the database handle, for direct access to FoundationDB.
    pub fn database(&self) -> &Database {
        &self.database
    }
}

/// Waits for the cluster's first response. The client library returns retryable errors while it
/// detects the cluster's protocol version.
async fn first_response(database: &Database) -> Result<(), FdbError> {
    let mut transaction = database.create_trx()?;
    loop {
        // A full cluster starts no ordinary transaction, but a server is needed to free its space.
        transaction.set_option(TransactionOption::PrioritySystemImmediate)?;
        match transaction.get_read_version().await {
            Ok(_) => return Ok(()),
            // A lock can last a long time, and retrying would misreport it as an unreachable
            // cluster.
            Err(error) if error.code() == errors::LOCKED => return Err(error),
            Err(error) => transaction = transaction.on_error(error).await?,
        }
    }
}

/// Writes a connection string to a temporary cluster file, which is deleted with the store.
fn connection_file(connection: &str) -> Result<NamedTempFile, StoreError> {
    let created = NamedTempFile::with_prefix_in("kvtool-fdb-", crate::files::input::temp_dir());
    let written = created.and_then(|mut file| {
        writeln!(file, "{connection}")?;
        Ok(file)
    });
    written.map_err(|error| {
        StoreError::Fatal(format!("cannot write a temporary cluster file: {error}").into())
    })
}
