//! Notices what the client library would retry for ever: a lock, or coordinators that have moved.

use super::{Fdb, Mode, Probed, errors};
use bytes::Bytes;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::timeout;

/// How long the cluster has to respond.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The special key with the connection string that the client library uses now. Reading it needs no
/// request to the cluster.
const CONNECTION_STRING_KEY: &[u8] = b"\xff\xff/connection_string";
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
        let in_use = self.connection_string().await;
        let read = async {
            let transaction = self.0.new_transaction(Mode::Urgent)?;
            let record = transaction.get(key, true).await?;
            Ok::<_, foundationdb::FdbError>(record.map(|value| Bytes::copy_from_slice(&value)))
        };
        match timeout(PROBE_TIMEOUT, read).await {
            Ok(Ok(record)) => {
                *self.0.connection.last_working.lock() = in_use;
                Probed::Read(record)
            }
            Ok(Err(error)) if error.code() == errors::LOCKED => Probed::Locked,
            Err(_) if self.has_other_cluster_file().await => Probed::Moved,
            _ => Probed::Unavailable,
        }
    }

    /// Returns whether the cluster file has changed to something that has not worked yet.
    ///
    /// The client library rewrites the file when it follows the cluster to new coordinators. But it
    /// also adopts an operator's file once it has lost all coordinators, so its current connection
    /// string proves nothing.
    async fn has_other_cluster_file(&self) -> bool {
        let Some((path, at_start)) = &self.0.connection.read_from else {
            return false;
        };
        let Ok(contents) = tokio::fs::read(path).await else {
            return false;
        };
        if is_same_cluster(&contents, at_start) {
            return false;
        }

        let last_working = self.0.connection.last_working.lock().clone();
        !last_working.is_some_and(|working| is_same_cluster(&contents, &working))
    }

    async fn connection_string(&self) -> Option<Vec<u8>> {
        let transaction = self.0.transaction(Mode::Buffered).ok()?;
        let read = transaction.get(CONNECTION_STRING_KEY, true);
        let value = timeout(PROBE_TIMEOUT, read).await.ok()?.ok()??;
        Some(value.to_vec())
    }
}

/// Returns whether two cluster files have the same ID and coordinators. Comments, white space and the
/// order of the coordinators do not matter.
fn is_same_cluster(one: &[u8], other: &[u8]) -> bool {
    let parts = |contents: &[u8]| {
        let text = String::from_utf8_lossy(contents);
        let lines = text.lines().filter_map(|line| line.split('#').next());
        let connection = String::from_iter(lines.flat_map(str::split_whitespace));
        BTreeSet::from_iter(connection.split(['@', ',']).map(str::to_owned))
    };
    parts(one) == parts(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_files_are_compared_by_their_meaning() {
        let in_use = b"db:id@10.0.0.1:4500,10.0.0.2:4500";
        for (file, is_same) in [
            ("# Generated\ndb:id@10.0.0.1:4500,10.0.0.2:4500\n", true),
            ("db:id@10.0.0.2:4500, 10.0.0.1:4500", true),
            ("db:id@10.0.0.1:4500", false),
            ("db:other@10.0.0.1:4500,10.0.0.2:4500", false),
        ] {
            assert_eq!(is_same_cluster(file.as_bytes(), in_use), is_same, "{file}");
        }
    }
}
