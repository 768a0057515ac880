//! Server settings, merged from flags, the environment and the config file, and then validated.

mod auth;
mod backend;
mod cluster;
pub(crate) mod defaults;
mod disk_cache;
mod fdb;
pub(crate) mod file;
pub(crate) mod layers;
mod log;
pub(crate) mod membership;
pub(crate) mod memory;
mod raw;
pub(crate) mod safety;
pub(crate) mod shard;
pub(crate) mod spelling;
mod standby;
mod tenants;
mod tls;
mod values;

pub use crate::client::host_url::HostUrl;
pub use backend::{Backend, CLUSTER_FLAGS};
pub use cluster::{ClusterConfig, InitialMembers, InitialMembersArgs};
pub use fdb::FdbArgs;
pub use layers::{Layers, Source};
pub use log::{Log, Output};
pub use raw::RawSettings;
pub use tenants::Tenants;

use crate::api::etcd::REQUEST_OVERHEAD_BYTES;
use crate::api::gateway::{self, Web};
use crate::api::tenant::Access;
use crate::api::version::EtcdVersion;
use crate::error::UsageError;
use crate::mvcc::Options;
use crate::mvcc::auth::{COSTS, Options as AuthOptions};
use crate::net::limits::Limits;
use crate::net::tls::{Options as TlsOptions, Side};
use crate::net::transport::listener::ListenAddress;
use crate::store::local::BlockCache;
use crate::units::{duration, size};
use backend::backend;
use layers::Setting;
use membership::Membership;
use memory::MemoryPlan;
use shard::NodeSettings;
use std::collections::HashSet;
use std::fmt::Display;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use tls::tls_files;

/// The shortest interval between watch progress notifications, as in etcd.
pub(crate) const WATCH_PROGRESS_INTERVAL_MIN: Duration = Duration::from_millis(100);
/// The largest message that every gRPC implementation supports, minus etcd's request overhead.
const REQUEST_BYTES_MAX: usize = i32::MAX as usize - REQUEST_OVERHEAD_BYTES;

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
        let clients = layers.get("listen-client-urls");
        let mut seen = HashSet::new();
        let listen = client_urls(clients, &mut seen)?;
        if listen.is_empty() {
            return Err(clients.refuse("at least one URL is required"));
        }

        let http = layers.get("listen-client-http-urls");
        let listen_http = client_urls(http, &mut seen)?;
        let metrics = layers.get("listen-metrics-urls");
        let listen_metrics = listen_urls(metrics, &mut seen)?;
        let control = layers.get("listen-control-urls");
        let listen_control = listen_urls(control, &mut seen)?;
        if let Some(exposed) = listen_control.iter().find(|url| !url.is_private()) {
            return Err(control.refuse(format!(
                "any client that can reach {exposed} could delete instances: use unix://PATH or \
                 http://127.0.0.1:PORT"
            )));
        }

        let urls_by_setting = [
            (clients, &listen),
            (http, &listen_http),
            (metrics, &listen_metrics),
        ];
        let setting_with_tls = urls_by_setting
            .into_iter()
            .find(|(_, urls)| urls.iter().any(|url| url.tls))
            .map(|(setting, _)| setting);

        let keepalive_interval = parse(layers.get("grpc-keepalive-interval"), duration::parse)?;
        let keepalive_timeout = parse(layers.get("grpc-keepalive-timeout"), duration::parse)?;
        // As in etcd, pings are disabled if either value is 0.
        let has_pings = !keepalive_interval.is_zero() && !keepalive_timeout.is_zero();

        let mode = layers.get("auto-compaction-mode");
        if !["periodic", "revision"].contains(&mode.text.as_str()) {
            return Err(mode.refuse("the mode must be periodic or revision"));
        }

        let backend = backend(layers)?;
        let name = parse(layers.get("name"), non_empty)?;
        let cluster = if backend::uses_raft(layers) {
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

        let instance = parse(layers.get("instance"), non_empty)?;
        let tenants = tenants::tenants(layers, tls.as_ref())?;
        let options = keyspace_options(layers, name, cluster.as_ref(), cache_bytes)?;

        let creates_instances = parse(layers.get("fdb-create-instances"), str::parse::<bool>)?
            || !matches!(backend, Backend::Fdb(_));
        let leader_priority = leader_priority(layers, cluster.is_some())?;
        let if_set = |key| Some(layers.get(key).text.clone()).filter(|text| !text.is_empty());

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
                gateway: parse(layers.get("enable-grpc-gateway"), str::parse)?,
                access: gateway::Access {
                    origins: parse(layers.get("cors"), values::origins)?,
                    hosts: parse(layers.get("host-whitelist"), values::hosts)?,
                },
            },
            advertised_client_urls: parse(layers.get("advertise-client-urls"), values::urls)?,
            advertised_peer_urls: parse(layers.get("initial-advertise-peer-urls"), values::urls)?,
            forward_writes: parse(layers.get("forward-writes"), str::parse)?,
            max_concurrent_streams: parse(layers.get("max-concurrent-streams"), streams)?,
            keepalive_interval: has_pings.then_some(keepalive_interval),
            keepalive_timeout,
            slow_request_time: parse(
                layers.get("warning-unary-request-duration"),
                duration::parse,
            )?,
            etcd_version: parse(layers.get("etcd-version"), str::parse::<EtcdVersion>)?,
            disk_cache: disk_cache::disk_cache(layers)?,
            may_repair: parse(layers.get("auto-repair"), str::parse)?,
            leader_priority,
            skips_syncs: parse(layers.get("unsafe-no-fsync"), str::parse)?,
            compresses: parse(layers.get("compress-values"), str::parse)?,
            extra_progress_interval: extra_progress_interval(layers)?,
            audit_log: if_set("audit-log").map(PathBuf::from),
            access: tenants::access(layers, creates_instances)?,
            tenancy_change: parse(layers.get("instance-from-change"), str::parse)?,
            creates_instances,
            reports_load: fdb::reports_load(layers)?,
            datacenter: if_set("fdb-datacenter-id"),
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
    cache_bytes: usize,
) -> Result<Options, UsageError> {
    let compaction_mode = &layers.get("auto-compaction-mode").text;
    let cluster_timeout = cluster.map_or(Duration::ZERO, ClusterConfig::request_timeout);

    Ok(Options {
        name,
        max_txn_ops: parse(layers.get("max-txn-ops"), at_least_one)?,
        max_request_bytes: parse(layers.get("max-request-bytes"), request_bytes)?,
        watch_progress_interval: parse(
            layers.get("watch-progress-notify-interval"),
            watch_progress_interval,
        )?,
        auto_compaction: parse(layers.get("auto-compaction-retention"), |retention| {
            values::auto_compaction(compaction_mode, retention)
        })?,
        request_timeout: crate::runtime::timers::request_timeout_min().max(cluster_timeout),
        min_ttl_seconds: cluster.map_or(0, ClusterConfig::min_ttl_seconds),
        quota_bytes: parse(layers.get("quota-backend-bytes"), quota_bytes)?,
        cache_bytes,
        auth: AuthOptions {
            tokens: auth::tokens(layers)?,
            bcrypt_cost: parse(layers.get("bcrypt-cost"), bcrypt_cost)?,
        },
        ..Options::default()
    })
}

fn extra_progress_interval(layers: &Layers) -> Result<Duration, UsageError> {
    let setting = layers.get("watch-extra-progress-interval");
    let interval = parse(setting, duration::parse)?;
    if !interval.is_zero() && !(1..=100).contains(&interval.as_millis()) {
        return Err(setting.refuse("must be from 1ms to 100ms, or 0 for no extra notifications"));
    }
    Ok(interval)
}

fn leader_priority(layers: &Layers, is_member: bool) -> Result<i64, UsageError> {
    let setting = layers.get("leader-priority");
    match setting.text.parse() {
        Ok(priority) if priority == 0 || is_member => Ok(priority),
        Ok(_) => Err(setting.refuse("applies only to the members of a Raft cluster")),
        Err(_) => Err(setting.refuse("must be a whole number, such as 1 or -1")),
    }
}

/// Parses the value of `setting`. An error names the setting and where its value came from.
fn parse<T, E: Display>(
    setting: &Setting,
    parse: impl FnOnce(&str) -> Result<T, E>,
) -> Result<T, UsageError> {
    parse(&setting.text).map_err(|problem| setting.refuse(problem))
}

fn non_empty(text: &str) -> Result<String, &'static str> {
    match text {
        "" => Err("must not be empty"),
        name => Ok(name.to_owned()),
    }
}

fn at_least_one<T: FromStr + PartialOrd + From<u8>>(text: &str) -> Result<T, &'static str> {
    let number: Option<T> = text.parse().ok();
    number
        .filter(|number| *number >= T::from(1))
        .ok_or("not a number in range: expected an integer of 1 or more")
}

/// Parses a stream limit. As in etcd, 0 means unlimited.
fn streams(text: &str) -> Result<u32, &'static str> {
    match text.parse::<u32>() {
        Ok(0) => Ok(u32::MAX),
        number => number.map_err(|_| "not a number from 0 to 4294967295"),
    }
}

fn bcrypt_cost(text: &str) -> Result<u32, String> {
    let cost = text.parse().ok().filter(|cost| COSTS.contains(cost));
    cost.ok_or_else(|| format!("not a number from {} to {}", COSTS.start(), COSTS.end()))
}

fn positive(time: Duration) -> Result<Duration, String> {
    if time.is_zero() {
        return Err("the duration must be greater than 0".to_owned());
    }
    Ok(time)
}

/// Parses the request size limit. A larger value than gRPC supports is a common way to say
/// "unlimited", so it is lowered instead of rejected.
fn request_bytes(text: &str) -> Result<usize, String> {
    match size::parse::<usize>(text)? {
        0 => Err("the size must be 1 or more bytes".to_owned()),
        bytes @ ..=REQUEST_BYTES_MAX => Ok(bytes),
        _ => {
            tracing::warn!(
                limit = REQUEST_BYTES_MAX,
                "--max-request-bytes exceeds gRPC's limit, which applies instead"
            );
            Ok(REQUEST_BYTES_MAX)
        }
    }
}

/// Parses the storage quota. As in etcd, a negative number disables it.
fn quota_bytes(text: &str) -> Result<Option<u64>, String> {
    if text.parse::<i64>().is_ok_and(|bytes| bytes <= 0) {
        return Ok(None);
    }
    let bytes: i64 = size::parse(text)?;
    Ok(u64::try_from(bytes).ok().filter(|bytes| *bytes > 0))
}

fn watch_progress_interval(text: &str) -> Result<Duration, String> {
    let interval = duration::parse(text)?;
    if interval < WATCH_PROGRESS_INTERVAL_MIN {
        return Err("the interval must be 100ms or longer".to_owned());
    }
    Ok(interval)
}

/// Parses listen URLs, rejects addresses already in `seen`, and adds the new ones to it.
fn listen_urls(
    setting: &Setting,
    seen: &mut HashSet<ListenAddress>,
) -> Result<Vec<HostUrl>, UsageError> {
    let urls = parse(setting, values::urls)?;
    check_listen_urls(setting, &urls, seen)?;
    Ok(urls)
}

/// Like [`listen_urls`], but lets a TLS URL and a plaintext URL share a port.
fn client_urls(
    setting: &Setting,
    seen: &mut HashSet<ListenAddress>,
) -> Result<Vec<HostUrl>, UsageError> {
    let urls = parse(setting, values::urls)?;
    // Leave out a URL that only shares the port of an earlier one. An exact repetition stays in
    // the list, so that the check rejects it.
    let mut ports: Vec<HostUrl> = Vec::new();
    for url in &urls {
        if ports.contains(url) || !ports.iter().any(|other| other.shares_port(url)) {
            ports.push(url.clone());
        }
    }
    check_listen_urls(setting, &ports, seen)?;
    Ok(urls)
}

fn check_listen_urls(
    setting: &Setting,
    urls: &[HostUrl],
    seen: &mut HashSet<ListenAddress>,
) -> Result<(), UsageError> {
    for url in urls {
        if !url.is_local() {
            return Err(setting.refuse(format!(
                "{url} has a host name: use an IP address of this machine, or 0.0.0.0 for \
                 all interfaces"
            )));
        }
        // Port 0 selects a free port, so it may be repeated.
        let is_any_port = matches!(url.place, ListenAddress::Tcp { port: 0, .. });
        if !is_any_port && !seen.insert(url.place.clone()) {
            return Err(setting.refuse(format!("{url} is given twice")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
