//! Opens the keyspace in an open store, serves it, and shuts it down.
//!
//! Most servers do that once. A standby follows another cluster (its *source*), and may have to
//! replace its keyspace with a new copy of that source. It then opens and serves that copy.
//!
//! - `opening`: opens the keyspace, and makes the checks that must precede the first request.
//! - `leaderless`: serves a member's own copy while that takes long for lack of a leader.

mod leaderless;
mod opening;

use super::backend::Opened;
use super::fdb_wait::Interruption;
use super::phase::Phase;
use super::process::memory_balance::log_plan;
use super::settings::Settings;
use super::start::Server;
use super::tenancy_record::{self, Wish};
use crate::api::metrics::Metrics;
use crate::api::server::{Api, Ports};
use crate::api::tenant::{Access, CertificateTenancy, Tenancy};
use crate::copy::standby;
use crate::error::Error;
use crate::mvcc::{Instance, Options, Resources};
use crate::peer::raft::{PeerHashClient, PeerPort};
use crate::shard::server::Service;
use crate::store::Store;
use crate::store::disk_cache::DiskCache;
use anyhow::{Context, Result, anyhow};
use std::sync::Arc;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// Why serving a keyspace has ended, apart from a failure.
enum Served {
    Stopped,
    /// A new copy of the source has replaced a standby's keyspace.
    Replaced,
}

/// A server with an open store.
pub(super) struct Serving<'a> {
    server: &'a Server<'a>,
    settings: &'a Settings,
    store: &'a Store,
    peer_port: Option<&'a PeerPort>,
    /// The client that asks the other Raft members for their hashes.
    others: Option<&'a PeerHashClient>,
    /// The options of the server's own instance.
    options: Options,
    cache: Option<Arc<DiskCache>>,
    resources: Resources,
}

impl<'a> Serving<'a> {
    pub(super) fn new(
        server: &'a Server<'a>,
        opened: &'a Opened,
        cache: Option<Arc<DiskCache>>,
        resources: Resources,
    ) -> Self {
        Self {
            server,
            settings: server.settings,
            store: &opened.store,
            peer_port: opened.peer_port.as_ref(),
            others: opened.others.as_deref(),
            options: opened.instance_options(server),
            cache,
            resources,
        }
    }

    /// Serves until the server is asked to stop or the store fails. The store stays open.
    pub(super) async fn run(self) -> Result<()> {
        while let Some(instance) = self.start().await? {
            let following = match standby::start(self.settings.standby.as_deref(), &instance).await
            {
                Ok(following) => following,
                Err(error) => {
                    self.abandon(Some(instance)).await;
                    return Err(error);
                }
            };

            // Requests in flight still need the source while the server shuts down.
            let served = tokio::select! {
                served = self.serve(&instance) => served?,
                never = following => never,
            };
            match served {
                Served::Stopped => break,
                Served::Replaced => tracing::info!("opening the new copy of the source"),
            }
        }
        Ok(())
    }

    /// Serves an open keyspace, and closes it afterwards.
    async fn serve(&self, instance: &Instance) -> Result<Served> {
        let server = self.server;
        if let Some(port) = self.peer_port {
            port.accept_forwarded(instance);
        }
        if let Some(plan) = self.settings.memory_plan {
            log_plan(plan);
        }
        self.set_leader_priority(Some(self.settings.leader_priority));
        if self.settings.is_named_etcd {
            // Runbooks and supervisors move files around, so the log shows which state has resulted.
            tracing::info!(revision = instance.state().revision, "opened the keyspace");
        }

        let tenants = self.tenancy(instance);
        let tenant_closer = tenants.clone().map(TenantCloser::start);
        let own_urls = &server.advertised.client_urls;
        let node = server.node.as_ref();
        let node = node.map(|node| node.start(instance, own_urls, &server.limits));
        let api = Api {
            side_api: node.as_ref().map(Service::side_api),
            kamaji: tenants.clone().filter(|_| self.settings.access.is_kamaji),
            ..self.api(instance, tenants.clone())
        };
        server.phases.enter(Phase::Serving(Box::new(api))).await;
        log_ready(server.phases.ports());
        (server.host.ready)(server.phases.ports().clients.urls());

        let failure = self.wait_for_end(instance).await;

        // A standby goes on with the new copy, so it keeps its role in the cluster.
        if failure.is_some() && self.settings.standby.is_some() && instance.is_replaced().await {
            server.phases.enter(Phase::Silent).await;
            server.witness.forget();
            instance.close().await;
            return Ok(Served::Replaced);
        }

        self.hand_over(node.as_ref()).await;
        // A restore takes all instances back, even those that cannot tell by themselves. Their
        // watchers must list again instead of resuming.
        if let Some(tenants) = &tenants
            && instance.has_vanished()
        {
            for tenant in tenants.open_instances().await {
                tenant.fail(Error::InstanceRestored);
            }
        }

        server.stop_serving().await;
        drop(node);
        if let Some(closer) = tenant_closer {
            closer.close_all().await?;
        }
        self.shut_down(instance).await;
        server.witness.note(instance, 0);
        failure.map_or(Ok(Served::Stopped), Err)
    }

    /// Waits until the server must stop serving `instance`, and returns the reason. Returns `None`
    /// if the server is asked to stop.
    async fn wait_for_end(&self, instance: &Instance) -> Option<anyhow::Error> {
        let name = &self.settings.options.name;
        let wish = self.wish();
        tokio::select! {
            reason = instance.failed() => {
                if instance.has_vanished() && matches!(self.store, Store::Fdb(_)) {
                    return Some(Interruption::Vanished.into());
                }
                Some(reason.into())
            }
            reason = self.server.witness.interrupted(instance, name) => Some(reason.into()),
            reason = self.store.failed() => Some(reason.into()),
            reason = tenancy_record::changed(instance, &wish) => Some(anyhow!("{reason}")),
            () = self.server.stop_requested() => None,
        }
    }

    /// Ends the work that this server does for others.
    async fn hand_over(&self, node: Option<&Service>) {
        // The other members depend on a leader for their writes and renewals. It therefore serves
        // them, its tenants and its shards until a successor has been elected.
        self.set_leader_priority(None);
        if let Some(raft) = self.store.member() {
            raft.step_down().await;
        }

        if let Some(port) = self.peer_port {
            port.refuse_forwarded();
        }
        if let Some(node) = node {
            node.stop();
        }
    }

    fn set_leader_priority(&self, priority: Option<i64>) {
        if let Some(raft) = self.store.member() {
            raft.set_leader_priority(priority);
        }
    }

    /// Returns how this server is set up to select tenants, for comparison with the cluster's
    /// record.
    fn wish(&self) -> Wish {
        let mut urls = self.options.advertised.client_urls.iter();
        Wish {
            rule: self.settings.tenants.map(|tenants| tenants.rule),
            is_kamaji: self.settings.access.is_kamaji,
            change: self.settings.tenancy_change,
            has_tls: urls.any(|url| url.starts_with("https:") || url.starts_with("unixs:")),
        }
    }

    /// Finishes the forwarded requests, and closes the keyspace.
    async fn shut_down(&self, instance: &Instance) {
        if let Some(port) = self.peer_port {
            port.drained().await;
        }
        instance.close().await;

        // The member has already stepped down when the shutdown began. But that transfer of the
        // leadership may have failed, or the member may have been elected again since.
        if let Some(raft) = self.store.member() {
            raft.decline_transfers();
            raft.step_down().await;
        }
        tracing::info!("stopped");
    }

    /// Returns etcd's API for `tenants`, or for `instance` on a server without tenants.
    fn api(&self, instance: &Instance, tenants: Option<CertificateTenancy>) -> Api {
        let limits = self.server.limits;
        let api = match tenants {
            Some(tenants) => Api::new(tenants, self.metrics(), limits),
            None => Api::new(instance.clone(), self.metrics(), limits),
        };
        Api {
            memory: self.resources.memory.clone(),
            grace: self.server.host.grace,
            ..api
        }
    }

    fn metrics(&self) -> Metrics {
        let version = self.settings.etcd_version;
        let slow_after = self.settings.slow_request_time;
        let traffic = self.peer_port.map(PeerPort::traffic);
        let cluster = self.settings.cluster.as_ref();
        let peer_tls = cluster.and_then(|cluster| cluster.tls.as_ref());

        Metrics::new(version, slow_after, traffic.unwrap_or_default())
            .with_certificates(self.settings.tls.iter().chain(peer_tls).cloned().collect())
            .with_disk_cache(self.cache.clone())
            .named_etcd(self.settings.is_named_etcd)
    }

    /// Returns what opens the instance of each tenant, or `None` on a server without tenants.
    /// `operators` is the server's own instance.
    fn tenancy(&self, operators: &Instance) -> Option<CertificateTenancy> {
        let tenants = self.settings.tenants?;
        let access = Access {
            // If FoundationDB has gone back to an older state, a tenant may be missing only because
            // the restore has left it out. Its clients must not get a new, empty instance.
            creates: self.settings.access.creates && !self.server.witness.has_found_older(),
            ..self.settings.access.clone()
        };
        let options = Options {
            allowance: tenants.allowance,
            ..self.options.clone()
        };
        let receiver = self.peer_port.map(PeerPort::forward_receiver);
        Some(CertificateTenancy::new(
            access,
            tenants.rule,
            self.store.clone(),
            options,
            tenants.open_max,
            operators.clone(),
            receiver.unwrap_or_default(),
        ))
    }
}

/// The task that closes the instances of idle tenants.
struct TenantCloser {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl TenantCloser {
    fn start(tenants: CertificateTenancy) -> Self {
        let (stop, stopped) = oneshot::channel();
        let task = crate::runtime::task::spawn(tenants.close_idle(stopped));
        Self { stop, task }
    }

    /// Closes the instances of all tenants, and ends the task.
    async fn close_all(self) -> Result<()> {
        drop(self.stop);
        self.task.await.context("cannot close the tenant instances")
    }
}

fn log_ready(ports: &Ports) {
    let urls = ports.clients.urls().join(",");
    tracing::info!(urls, "ready to serve client requests");
    for (ports, what) in [
        (&ports.http, "serving HTTP client requests"),
        (&ports.monitoring, "serving metrics and health checks"),
        (&ports.control, "serving instance administration requests"),
    ] {
        if !ports.is_empty() {
            tracing::info!(urls = ports.urls().join(","), "{what}");
        }
    }
}
