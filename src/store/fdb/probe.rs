//! Notices what the client library would retry for ever: a lock, or coordinators that have moved.

use super::{Fdb, Mode, Probed, errors};
use bytes::Bytes;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::timeout;

/// How long the cluster has to respond.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// Where the client library looks for a cluster file, after `FDB_CLUSTER_FILE`.
const DEFAULT_FILES: [&str; 3] = [
    "fdb.cluster",
    "/etc/foundationdb/fdb.cluster",
    "/usr/local/etc/foundationdb/fdb.cluster",
];

/// Returns the cluster file that the client library will read, and its contents.
pub(super) fn read_cluster_file(configured: Option<&Path>) -> Option<(PathBuf, Vec<u8>)> {
    let variable = std::env::var_os("FDB_CLUSTER_FILE").map(PathBuf::from);
    let paths = configured.map(Path::to_owned).into_iter().chain(variable);
    let mut paths = paths.chain(DEFAULT_FILES.map(PathBuf::from));
    paths.find_map(|path| std::fs::read(&path).ok().map(|text| (path, text)))
}

impl Fdb {
    /// Reads `key` without a retry.
    pub(crate) async fn probe(&self, key: &[u8]) -> Probed {
        let read = async {
            let transaction = self.0.new_transaction(Mode::Urgent)?;
            let record = transaction.get(key, true).await?;
            Ok::<_, foundationdb::FdbError>(record.map(|value| Bytes::copy_from_slice(&value)))
        };
        match timeout(PROBE_TIMEOUT, read).await {
            Ok(Ok(record)) => Probed::Read(record),
            Ok(Err(error)) if error.code() == errors::LOCKED => Probed::Locked,
            Err(_) if self.has_other_cluster_file().await => Probed::Moved,
            _ => Probed::Unavailable,
        }
    }

    async fn has_other_cluster_file(&self) -> bool {
        match &self.0.connection.read_from {
            Some((path, before)) => tokio::fs::read(path).await.is_ok_and(|now| now != *before),
            None => false,
        }
    }
}
