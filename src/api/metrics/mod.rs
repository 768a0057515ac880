//! The Prometheus `/metrics` page.
//!
//! Metrics use etcd's names where the meaning is the same, so etcd dashboards work.
//! `docs/reference/metrics.md` lists them. Each component owns its counters and does not depend on
//! this module, which renders the page on request.

mod disk_cache;
mod foundationdb;
mod keyspace;
mod peers;
pub(crate) mod process;
mod resources;
mod standby;
mod tenants;
pub(crate) mod text;

pub use process::descriptors_max;
pub use text::CONTENT_TYPE;

use super::grpc::call_metrics::{CODES, Calls, Method};
use super::version::EtcdVersion;
use crate::mvcc::Instance;
use crate::net::tls;
use crate::pb::etcdserverpb::DowngradeInfo;
use crate::peer::stats::Traffic;
use crate::stats::Counter;
use crate::store::Store;
use crate::store::disk_cache::DiskCache;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use text::Page;

/// Metrics that a higher layer adds to the page.
pub(crate) trait MetricsSource: Debug + Send + Sync {
    /// Appends the current values.
    fn write(&self, page: &mut Page);
}

/// Server-wide metrics, shared by all instances.
#[derive(Debug)]
pub struct Metrics {
    /// gRPC calls.
    pub calls: Arc<Calls>,
    /// Number of successful `/health` checks.
    pub healthy: Counter,
    /// Number of failed `/health` checks.
    pub unhealthy: Counter,
    /// Number of connections that were closed because of a connection limit.
    pub(crate) refused_connections: Arc<Counter>,
    connections_max: usize,
    version: EtcdVersion,
    started: SystemTime,
    traffic: Arc<Traffic>,
    source: Option<Arc<dyn MetricsSource>>,
    disk_cache: Option<Arc<DiskCache>>,
    is_named_etcd: bool,
    /// The TLS options of the ports whose certificates are reported.
    certificates: Vec<tls::Options>,
    expiries: tls::Reloaded<Vec<Expiry>>,
}

/// A port, the kind of one of its certificates, and when that expires.
type Expiry = (tls::Side, &'static str, i64);

fn read_expiries(certificates: &[tls::Options]) -> Vec<Expiry> {
    let mut all = Vec::new();
    for options in certificates {
        for (kind, expiry) in options.expiries() {
            all.push((options.side, kind, expiry));
        }
    }
    all
}

/// Returns the metrics page of a server whose keyspace is not open. `is_corrupt` is `None` unless it
/// is a member whose store is open, and which may be waiting for a repair.
pub(crate) fn without_keyspace(has_leader: bool, is_corrupt: Option<bool>) -> String {
    let mut page = Page::default();
    page.gauge(
        "etcd_server_has_leader",
        "Whether a leader is known (1) or not (0).",
        u8::from(has_leader),
    );
    if let Some(is_corrupt) = is_corrupt {
        corruption_gauge(&mut page, is_corrupt);
    }
    page.into_text()
}

fn corruption_gauge(page: &mut Page, is_corrupt: bool) {
    page.gauge(
        "kvtool_data_corrupt",
        "Whether this server has found a corrupt file in its data directory.",
        u8::from(is_corrupt),
    );
}

impl Metrics {
    /// Creates the metrics of a server that starts now and reports the etcd version `version`.
    /// Unary calls slower than `slow_after` are logged, and `traffic` holds the peer statistics.
    pub fn new(version: EtcdVersion, slow_after: Duration, traffic: Arc<Traffic>) -> Self {
        Self {
            calls: Arc::new(Calls::new(slow_after)),
            healthy: Counter::default(),
            unhealthy: Counter::default(),
            refused_connections: Arc::default(),
            connections_max: 0,
            version,
            started: SystemTime::now(),
            traffic,
            source: None,
            disk_cache: None,
            is_named_etcd: false,
            certificates: Vec::new(),
            expiries: tls::Reloaded::new(None),
        }
    }

    /// Adds the metrics of `source` to the page.
    pub(crate) fn with_source(self, source: Option<Arc<dyn MetricsSource>>) -> Self {
        Self { source, ..self }
    }

    /// Sets the connection limit of the client ports.
    pub(crate) fn with_connections_max(self, connections_max: usize) -> Self {
        Self {
            connections_max,
            ..self
        }
    }

    /// Adds the metrics of a disk cache to the page.
    pub(crate) fn with_disk_cache(self, disk_cache: Option<Arc<DiskCache>>) -> Self {
        Self { disk_cache, ..self }
    }

    /// Sets whether the server runs under the name `etcd`, and so must suit etcd's alerts.
    pub(crate) fn named_etcd(self, is_named_etcd: bool) -> Self {
        Self {
            is_named_etcd,
            ..self
        }
    }

    /// Adds the expiry times of these ports' certificates to the page.
    pub(crate) fn with_certificates(self, certificates: Vec<tls::Options>) -> Self {
        Self {
            expiries: tls::Reloaded::new(Some(read_expiries(&certificates))),
            certificates,
            ..self
        }
    }

    /// Returns the etcd version reported to clients.
    pub fn version(&self) -> EtcdVersion {
        self.version
    }

    /// Renders the metrics of the server and `instance`, with a summary for each of `tenants`.
    pub async fn page(&self, instance: &Instance, tenants: Vec<Instance>) -> String {
        let mut page = Page::default();
        self.write_server(&mut page, &instance.downgrade_or_default().await);
        keyspace::write(&mut page, instance).await;

        if let Store::Fdb(store) = instance.store() {
            foundationdb::write(&mut page, &store.status().await);
        }
        if let Some(cache) = &self.disk_cache {
            disk_cache::write(&mut page, cache);
        }

        resources::write(&mut page, instance.resources());
        standby::write(&mut page, instance.standby_status().await.ok());
        peers::write(&mut page, instance.member_id(), &self.traffic);
        if let Some(raft) = instance.store().member() {
            peers::write_disk_health(&mut page, raft);
            peers::write_management(&mut page, raft);
        }
        tenants::write(&mut page, tenants);

        self.write_certificates(&mut page).await;
        self.write_calls(&mut page);
        if let Some(source) = &self.source {
            source.write(&mut page);
        }
        process::write(&mut page, self.started);
        page.into_text()
    }

    async fn write_certificates(&self, page: &mut Page) {
        if self.certificates.is_empty() {
            return;
        }

        let name = "kvtool_certificate_expiry_timestamp_seconds";
        page.family(
            name,
            "gauge",
            "When a certificate expires, in seconds since 1970.",
        );

        let certificates = self.certificates.clone();
        let expiries = self
            .expiries
            .get(move || read_expiries(&certificates))
            .await;
        for (side, certificate, expiry) in expiries.unwrap_or_default() {
            let port = side.to_string();
            page.sample(
                name,
                &[("port", &port), ("certificate", certificate)],
                expiry,
            );
        }
    }

    fn write_server(&self, page: &mut Page, downgrade: &DowngradeInfo) {
        page.gauge(
            "kvtool_connections_max",
            "Maximum number of connections to the client ports.",
            self.connections_max,
        );
        page.counter(
            "kvtool_connections_refused_total",
            "Number of connections that were closed because of a connection limit.",
            self.refused_connections.get(),
        );

        page.info(
            "kvtool_build_info",
            "kvtool version, in the version label.",
            "version",
            env!("CARGO_PKG_VERSION"),
        );
        page.info(
            "etcd_server_version",
            "etcd version reported to clients, in the server_version label.",
            "server_version",
            self.version,
        );
        page.info(
            "etcd_cluster_version",
            "Cluster version, or the target of a downgrade, in the cluster_version label.",
            "cluster_version",
            self.version.cluster_during(downgrade).minor_release(),
        );

        page.counter(
            "etcd_server_health_success",
            "Number of successful /health checks.",
            self.healthy.get(),
        );
        page.counter(
            "etcd_server_health_failures",
            "Number of failed /health checks.",
            self.unhealthy.get(),
        );
    }

    fn write_calls(&self, page: &mut Page) {
        let calls = self.calls.get();
        let client_calls = calls.iter().filter(|calls| !calls.method.is_internal());
        let received = client_calls.clone().map(|calls| calls.received_bytes).sum();
        let sent = client_calls.map(|calls| calls.sent_bytes).sum();
        page.counter(
            "etcd_network_client_grpc_received_bytes_total",
            "Bytes received from gRPC clients.",
            received,
        );
        page.counter(
            "etcd_network_client_grpc_sent_bytes_total",
            "Bytes sent to gRPC clients.",
            sent,
        );

        let name = "etcd_server_client_requests_total";
        page.family(
            name,
            "counter",
            "Number of client requests, by client API version.",
        );
        for (version, counts) in self.calls.versions() {
            for (kind, count) in ["unary", "stream"].into_iter().zip(counts) {
                let labels = [("client_api_version", version), ("type", kind)];
                page.sample(name, &labels, count);
            }
        }

        let labels = |method: &Method, kind| {
            [
                ("grpc_method", method.name),
                ("grpc_service", method.service),
                ("grpc_type", kind),
            ]
        };

        let name = "grpc_server_started_total";
        page.family(name, "counter", "Number of RPCs started.");
        for calls in &calls {
            page.sample(
                name,
                &labels(&calls.method, calls.method.kind),
                calls.started,
            );
        }

        let name = "grpc_server_msg_received_total";
        page.family(name, "counter", "Number of gRPC messages received.");
        for (method, received, _) in self.calls.messages() {
            page.sample(name, &labels(method, method.kind), received);
        }

        let name = "grpc_server_msg_sent_total";
        page.family(name, "counter", "Number of gRPC messages sent.");
        for (method, _, sent) in self.calls.messages() {
            page.sample(name, &labels(method, method.kind), sent);
        }

        let name = "grpc_server_handled_total";
        page.family(name, "counter", "Number of RPCs completed, by status code.");
        for calls in &calls {
            let method = calls.method;
            for (index, (code, count)) in CODES.iter().zip(calls.handled).enumerate() {
                // Omit codes that never occurred, except OK, so that every method has a sample.
                if count > 0 || index == 0 {
                    let labels = [
                        ("grpc_code", *code),
                        ("grpc_method", method.name),
                        ("grpc_service", method.service),
                        ("grpc_type", method.kind),
                    ];
                    page.sample(name, &labels, count);
                }
            }
        }

        let name = "grpc_server_handling_seconds";
        page.family(name, "histogram", "Latency of completed RPCs.");
        for calls in calls.iter().filter(|calls| calls.times.count > 0) {
            let kind = if self.is_named_etcd {
                calls.method.duration_kind()
            } else {
                calls.method.kind
            };
            let labels = labels(&calls.method, kind);
            page.times_of(name, &labels, &calls.times);
        }
    }
}
