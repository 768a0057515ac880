//! The types and size limits that do not depend on the client library.

use crate::store::Limits;
use bytes::Bytes;
use std::path::PathBuf;

/// FoundationDB limits keys to 10,000 bytes, values to 100,000 and transactions to 10,000,000. The
/// transaction limit counts keys several times, because it includes conflict ranges.
pub(in crate::store) const LIMITS: Limits = Limits {
    batch_bytes: 8_000_000,
    key_bytes: 9_999,
    value_bytes: 100_000,
};

/// Connection options. They have the same meaning as in FoundationDB's own tools.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    /// The path of the client library. By default the system's dynamic loader searches for it.
    pub library: Option<PathBuf>,
    /// The cluster file. By default FoundationDB's default cluster file is used.
    pub cluster_file: Option<PathBuf>,
    /// A connection string, `DESCRIPTION:ID@HOST:PORT,...`, in place of a cluster file.
    pub connection_string: Option<String>,
    /// TLS settings for the connection to the cluster.
    pub tls: Tls,
    /// The directory for the client library's trace files. Tracing is off by default.
    pub trace_dir: Option<PathBuf>,
    /// A directory with client libraries of other versions, for cluster upgrades.
    pub external_client_dir: Option<PathBuf>,
    /// The transaction tag, for the cluster's quotas.
    pub tag: Option<String>,
    /// Whether to run transactions at batch priority. Leader heartbeats are exempt.
    pub batch_priority: bool,
}

/// TLS settings for the connection to a cluster. The client library reads the key's password from
/// `FDB_TLS_PASSWORD`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tls {
    /// The certificate of this server.
    pub certificate_file: Option<PathBuf>,
    /// The private key of the certificate.
    pub key_file: Option<PathBuf>,
    /// The CA certificates that sign the cluster's certificates.
    pub ca_file: Option<PathBuf>,
    /// FoundationDB's peer verification rule.
    pub verify_peers: Option<String>,
}

/// What a server finds when it reads a key once.
#[derive(Debug)]
#[cfg_attr(not(feature = "foundationdb"), allow(dead_code))]
pub(crate) enum Probed {
    /// The cluster has responded with the key's value, or `None` if the key is missing.
    Read(Option<Bytes>),
    /// A restore or a switchover has locked the database.
    Locked,
    /// The cluster does not respond, and the cluster file has changed since it was read.
    Moved,
    /// The read has failed or timed out for another reason.
    Unavailable,
}
