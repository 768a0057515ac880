//! Server settings, merged from flags, the environment and the config file, and then validated.
//!
//! `table` declares each setting, `layers` finds its text, and `values` parses that. The other
//! modules check how the settings fit together.

mod auth;
mod backend;
mod cluster;
pub(crate) mod declaration;
mod disk_cache;
mod fdb;
pub(crate) mod file;
pub(crate) mod layers;
mod listen;
mod log;
pub(crate) mod membership;
pub(crate) mod memory;
mod raw;
pub(crate) mod safety;
pub(crate) mod shard;
pub(crate) mod spelling;
mod standby;
pub(crate) mod table;
mod tenants;
mod tls;
mod values;

pub use crate::client::host_url::HostUrl;
pub use backend::Backend;
pub use cluster::{ClusterConfig, InitialMembers, InitialMembersArgs};
pub use layers::{Layers, Source};
pub use log::Log;
pub use raw::{FdbArgs, RawSettings};
pub use tenants::Tenants;
pub use values::Output;
pub(crate) use values::{StoreKind, WATCH_PROGRESS_INTERVAL_MIN};

use crate::api::gateway::{self, Web};
use crate::api::tenant::Access;
use crate::api::version::EtcdVersion;
use crate::error::UsageError;
use crate::mvcc::Options;
use crate::mvcc::auth::Options as AuthOptions;
use crate::net::limits::Limits;
use crate::net::tls::{Options as TlsOptions, Side};
use crate::store::local::BlockCache;
use backend::backend;
use listen::{client_urls, listen_urls};
use membership::Membership;
use memory::MemoryPlan;
use shard::NodeSettings;
use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use table::*;
use tls::tls_files;
use values::CompactionMode;

/// The validated, mutually consistent settings of a server.
#[derive(Clone)]
pub struct Settings {
    /// The storage backend.
    pub backend: Backend,
    /// The block cache of a disk backend.
    pub block_cache: BlockCache,
    /// The cluster configuration, for the Raft backend or a Raft group in memory.
    pub cluster: Option<ClusterConfig>,
    /// The instance to serve.
    pub instance: String,
    /// Multi-tenancy settings, if `--instance-from` is set.
    pub tenants: Option<Tenants>,
    /// Keyspace options.
    pub options: Options,
    /// Client listen URLs. Never empty.
    pub listen: Vec<HostUrl>,
    /// HTTP listen URLs. If there are any, the client URLs serve only gRPC.
    pub listen_http: Vec<HostUrl>,
    /// Listen URLs for metrics and health checks.
    pub listen_metrics: Vec<HostUrl>,
    /// Listen URLs for instance administration.
    pub listen_control: Vec<HostUrl>,
    /// Gateway and access settings for HTTP clients.
    pub web: Web,
    /// Advertised client URLs. If empty, the listen URLs are advertised.
    pub advertised_client_urls: Vec<HostUrl>,
    /// Advertised peer URLs.
    pub advertised_peer_urls: Vec<HostUrl>,
    /// Whether writes are forwarded to the leader.
    pub forward_writes: bool,
    /// TLS options, if any listener uses TLS.
    pub tls: Option<TlsOptions>,
    /// The maximum number of concurrent streams per connection.
    pub max_concurrent_streams: u32,
    /// The ping interval on idle connections. `None` disables pings.
    pub keepalive_interval: Option<Duration>,
    /// How long to wait for a ping response before closing the connection.
    pub keepalive_timeout: Duration,
    /// Unary requests that take longer than this are logged.
    pub slow_request_time: Duration,
    /// The etcd version reported to clients.
    pub etcd_version: EtcdVersion,
    /// The options of the disk cache, if the server has one.
    pub(crate) disk_cache: Option<crate::store::disk_cache::Options>,
    /// Whether a Raft member repairs its corrupt state.
    pub(crate) may_repair: bool,
    /// How much a Raft member is preferred as the leader.
    pub(crate) leader_priority: i64,
    /// Whether a Raft member acknowledges entries before they are durable.
    pub(crate) skips_syncs: bool,
    /// Whether the server compresses the values that it writes.
    pub(crate) compresses: bool,
    /// The least time between two extra progress notifications, or zero for none.
    pub(crate) extra_progress_interval: Duration,
    /// How the memory limit is divided, if the server has one.
    pub(crate) memory_plan: Option<MemoryPlan>,
    /// The file of the audit log, if the server has one.
    pub(crate) audit_log: Option<PathBuf>,
    /// The source, if the server is a standby.
    pub(crate) standby: Option<Arc<crate::copy::standby::Options>>,
    /// Who may use and create the instances of tenants.
    pub(crate) access: Access,
    /// The number of the change of `--instance-from` that this server may make, or 0.
    pub(crate) tenancy_change: u64,
    /// Whether the server creates its own instance if the store lacks it.
    pub(crate) creates_instances: bool,
    /// Whether FoundationDB measures the load of the transaction tag.
    pub(crate) reports_load: bool,
    /// The ID of this server's datacenter in FoundationDB.
    pub(crate) datacenter: Option<String>,
    /// The password with which the server turns authentication on.
    pub(crate) root_password: Option<String>,
    /// The desired members, if the cluster manages them.
    pub(crate) membership: Option<Membership>,
    /// The data directory of a server that runs under the name `etcd`.
    pub(crate) etcd_dir: Option<PathBuf>,
    /// Whether the server runs under that name, with any backend.
    pub(crate) is_named_etcd: bool,
}

impl Settings {
    /// Validates all settings except those of [`Log`]. Logs warnings about ignored settings, so
    /// logging should be set up first.
    ///
    /// # Errors
    ///
    /// Fails if a setting is invalid. The error names the setting, its source and the fix.
    pub fn validate(layers: &Layers) -> Result<Self, UsageError> {
        let mut seen = HashSet::new();
        let listen = client_urls(layers, LISTEN_CLIENT_URLS, &mut seen)?;
        if listen.is_empty() {
            return Err(layers
                .get(LISTEN_CLIENT_URLS)
                .refuse("at least one URL is required"));
        }

        let listen_http = client_urls(layers, LISTEN_CLIENT_HTTP_URLS, &mut seen)?;
        let listen_metrics = listen_urls(layers, LISTEN_METRICS_URLS, &mut seen)?;
        let listen_control = listen_urls(layers, LISTEN_CONTROL_URLS, &mut seen)?;
        if let Some(exposed) = listen_control.iter().find(|url| !url.is_private()) {
            return Err(layers.get(LISTEN_CONTROL_URLS).refuse(format!(
                "any client that can reach {exposed} could delete instances: use unix://PATH or \
                 http://127.0.0.1:PORT"
            )));
        }

        let urls_by_key = [
            (LISTEN_CLIENT_URLS, &listen),
            (LISTEN_CLIENT_HTTP_URLS, &listen_http),
            (LISTEN_METRICS_URLS, &listen_metrics),
        ];
        let setting_with_tls = urls_by_key
            .into_iter()
            .find(|(_, urls)| urls.iter().any(|url| url.tls))
            .map(|(key, _)| layers.get(key));

        let keepalive_interval = layers.value(GRPC_KEEPALIVE_INTERVAL)?;
        let keepalive_timeout = layers.value(GRPC_KEEPALIVE_TIMEOUT)?;
        // As in etcd, pings are disabled if either value is 0.
        let has_pings = !keepalive_interval.is_zero() && !keepalive_timeout.is_zero();

        let compaction_mode = layers.value(AUTO_COMPACTION_MODE)?;
        let backend = backend(layers)?;
        let name = layers.value(NAME)?;
        let cluster = if backend::uses_raft(layers)? {
            Some(ClusterConfig::validate(layers, &name, &mut seen)?)
        } else {
            None
        };

        let tls = tls_files(layers, Side::Client, setting_with_tls)?;
        let cache_bytes = memory::cache_bytes(layers)?;
        let (block_cache, cache_bytes) = match backend {
            Backend::Raft(_) | Backend::Local(_) => BlockCache::divide(cache_bytes),
            Backend::Fdb(_) | Backend::Memory => (BlockCache::default(), cache_bytes),
        };

        let instance = layers.value(INSTANCE)?;
        let tenants = tenants::tenants(layers, tls.as_ref())?;
        let options =
            keyspace_options(layers, name, cluster.as_ref(), compaction_mode, cache_bytes)?;

        let creates_instances =
            layers.value(FDB_CREATE_INSTANCES)? || !matches!(backend, Backend::Fdb(_));
        let leader_priority = layers.value(LEADER_PRIORITY)?;
        if leader_priority != 0 && cluster.is_none() {
            let problem = "applies only to the members of a Raft cluster";
            return Err(layers.get(LEADER_PRIORITY).refuse(problem));
        }

        let mut settings = Self {
            backend,
            block_cache,
            cluster,
            instance,
            tenants,
            options,
            tls,
            listen,
            listen_http,
            listen_metrics,
            listen_control,
            web: Web {
                gateway: layers.value(ENABLE_GRPC_GATEWAY)?,
                access: gateway::Access {
                    origins: layers.value(CORS)?,
                    hosts: layers.value(HOST_WHITELIST)?,
                },
            },
            advertised_client_urls: layers.value(ADVERTISE_CLIENT_URLS)?,
            advertised_peer_urls: layers.value(INITIAL_ADVERTISE_PEER_URLS)?,
            forward_writes: layers.value(FORWARD_WRITES)?,
            max_concurrent_streams: layers.value(MAX_CONCURRENT_STREAMS)?,
            keepalive_interval: has_pings.then_some(keepalive_interval),
            keepalive_timeout,
            slow_request_time: layers.value(WARNING_UNARY_REQUEST_DURATION)?,
            etcd_version: layers.value(ETCD_VERSION)?,
            disk_cache: disk_cache::disk_cache(layers)?,
            may_repair: layers.value(AUTO_REPAIR)?,
            leader_priority,
            skips_syncs: layers.value(UNSAFE_NO_FSYNC)?,
            compresses: layers.value(COMPRESS_VALUES)?,
            extra_progress_interval: layers.value(WATCH_EXTRA_PROGRESS_INTERVAL)?,
            audit_log: layers.value(AUDIT_LOG)?,
            access: tenants::access(layers, creates_instances)?,
            tenancy_change: layers.value(INSTANCE_FROM_CHANGE)?,
            creates_instances,
            reports_load: fdb::reports_load(layers)?,
            datacenter: layers.value(FDB_DATACENTER_ID)?,
            root_password: auth::root_password(layers)?,
            etcd_dir: None,
            is_named_etcd: false,
            memory_plan: None,
            standby: None,
            membership: None,
        };
        // These three are derived from the others.
        settings.memory_plan = MemoryPlan::of(layers, &settings)?;
        settings.standby = standby::standby(layers, &settings)?.map(Arc::new);
        settings.membership = Membership::validate(layers, &settings)?;
        Ok(settings)
    }

    /// Returns the server limits, with at most `max_connections` open connections.
    pub fn limits(&self, max_connections: usize) -> Limits {
        Limits {
            max_request_bytes: self.options.max_request_bytes,
            max_concurrent_streams: self.max_concurrent_streams,
            max_connections,
            keepalive_interval: self.keepalive_interval,
            keepalive_timeout: self.keepalive_timeout,
        }
    }
}

/// Validates all settings of a server that runs under kvtool's own name. Unlike under the name
/// `etcd`, each of the problems that [`safety`] finds is an error.
pub(crate) fn validate_strictly(
    layers: &Layers,
) -> Result<(Settings, Option<NodeSettings>), UsageError> {
    let mut settings = Settings::validate(layers)?;
    let node = NodeSettings::validate(layers, &mut settings)?;
    if let Some(problem) = safety::problems(layers, &settings).next() {
        return Err(problem);
    }
    Ok((settings, node))
}

/// Returns the options of the keyspace that the server `name` serves.
fn keyspace_options(
    layers: &Layers,
    name: String,
    cluster: Option<&ClusterConfig>,
    compaction_mode: CompactionMode,
    cache_bytes: usize,
) -> Result<Options, UsageError> {
    let cluster_timeout = cluster.map_or(Duration::ZERO, ClusterConfig::request_timeout);

    Ok(Options {
        name,
        max_txn_ops: layers.value(MAX_TXN_OPS)?,
        max_request_bytes: layers.value(MAX_REQUEST_BYTES)?,
        watch_progress_interval: layers.value(WATCH_PROGRESS_NOTIFY_INTERVAL)?,
        auto_compaction: layers
            .get(AUTO_COMPACTION_RETENTION)
            .parse(|retention| values::auto_compaction(compaction_mode, retention))?,
        request_timeout: crate::runtime::timers::request_timeout_min().max(cluster_timeout),
        min_ttl_seconds: cluster.map_or(0, ClusterConfig::min_ttl_seconds),
        quota_bytes: layers.value(QUOTA_BACKEND_BYTES)?,
        cache_bytes,
        auth: AuthOptions {
            tokens: auth::tokens(layers)?,
            bcrypt_cost: layers.value(BCRYPT_COST)?,
        },
        ..Options::default()
    })
}

#[cfg(test)]
mod tests;
