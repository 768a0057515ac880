//! Configuration of an instance.

use super::corruption_check::CorruptionCheck;
use crate::mvcc::auth;
use crate::mvcc::maintenance::auto_compaction::AutoCompaction;
use crate::mvcc::tenant::limits::TenantLimits;
use crate::mvcc::tenant::policy::SERVER_SNAPSHOTS_MAX;
use crate::mvcc::write::forward::Peers;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

/// Configuration of an instance.
#[derive(Debug, Clone)]
pub struct Options {
    /// This server's name, which determines its member ID.
    pub name: String,
    /// Maximum number of compares, and of operations per branch, in a transaction.
    pub max_txn_ops: usize,
    /// Maximum encoded size of a request in bytes.
    pub max_request_bytes: usize,
    /// Interval between progress notifications to idle watchers that requested them.
    pub watch_progress_interval: Duration,
    /// The automatic compaction policy.
    pub auto_compaction: AutoCompaction,
    /// Time after which a request fails with `Timeout`.
    pub request_timeout: Duration,
    /// Minimum lease TTL in seconds. Has no effect below etcd's default minimum.
    pub min_ttl_seconds: i64,
    /// Memory limit for the cache of live keys; 0 disables the cache.
    pub cache_bytes: usize,
    /// Maximum size of the keyspace in bytes, or `None` for no limit.
    pub quota_bytes: Option<u64>,
    /// Default limits, used where the instance has no overrides.
    pub allowance: TenantLimits,
    /// The directory for temporary files.
    pub scratch: PathBuf,
    /// Permits for concurrent snapshots, shared by all instances of this server.
    pub snapshots: Arc<Semaphore>,
    /// The URLs that this server advertises.
    pub advertised: Advertised,
    /// Connects to other servers, so that writes can be forwarded to the leader. With `None`, this
    /// server always commits its own writes.
    pub peers: Option<Arc<dyn Peers>>,
    /// Token and password settings.
    pub auth: auth::Options,
    /// The periodic corruption check, or `None` to disable it.
    pub audit: Option<CorruptionCheck>,
    /// Whether the instance is one of many untrusted tenants, which selects its `Policy`.
    pub is_tenant: bool,
}

/// The URLs that a server advertises.
#[derive(Debug, Clone, Default)]
pub struct Advertised {
    /// URLs for clients and for other servers of the instance.
    pub client_urls: Vec<String>,
    /// URLs for other Raft members, shown in the member list.
    pub peer_urls: Vec<String>,
}

impl Default for Options {
    /// Returns etcd's defaults.
    fn default() -> Self {
        Self {
            name: "default".to_owned(),
            max_txn_ops: 128,
            max_request_bytes: 1_572_864,
            watch_progress_interval: Duration::from_secs(600),
            auto_compaction: AutoCompaction::Off,
            request_timeout: Duration::from_secs(7),
            min_ttl_seconds: 0,
            cache_bytes: 256 << 20,
            quota_bytes: None,
            allowance: TenantLimits::default(),
            scratch: std::env::temp_dir(),
            snapshots: Arc::new(Semaphore::new(SERVER_SNAPSHOTS_MAX)),
            advertised: Advertised::default(),
            peers: None,
            auth: auth::Options::default(),
            audit: None,
            is_tenant: false,
        }
    }
}
