//! Runs the sharded service, as a gateway or as a node inside a server.
//!
//! - `registration`: adds a node's group to the configuration.
//! - `sizes`: measures the groups for the metrics.
//! - `open_keyspaces`: warns about keyspaces that serve anonymous clients.

mod open_keyspaces;
mod registration;
mod sizes;

use super::api::ShardApi;
use super::api::access::{Access, Clients};
use super::api::metrics::{HealthCheck, ShardCalls};
use super::pipeline::Pipeline;
use super::remote::Remote;
use super::{DataPlane, Operator, Router};
use crate::api::beside::SideApi;
use crate::api::gateway::Allowed;
use crate::client::endpoint::ClientArgs;
use crate::client::host_url::HostUrl;
use crate::mvcc::Instance;
use crate::net::limits::Limits;
use crate::net::shutdown::Stopping;
use crate::net::tls;
use crate::net::transport::Transport;
use crate::net::transport::acceptor::Acceptor;
use crate::runtime::timers;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// The maximum number of connections to the control plane.
const CONTROL_CONNECTIONS_MAX: usize = 64;
/// How long a check waits for the master.
pub(crate) const MASTER_TIMEOUT: Duration = Duration::from_secs(5);

/// The validated settings that gateways and shard nodes share.
#[derive(Clone)]
pub(crate) struct ServiceSettings {
    /// The clients from the auth file, or `None` if there is no such file.
    pub(crate) clients: Option<Arc<Clients>>,
    /// The lowercase host names that REST requests may use, apart from `localhost`.
    pub(crate) hosts: Allowed,
    pub(crate) pipeline: Pipeline,
    pub(crate) control_url: Option<HostUrl>,
    /// The canonical path of the directory for the control plane's snapshot files.
    pub(crate) snapshot_dir: Option<PathBuf>,
    pub(crate) tls: Option<tls::Options>,
}

impl ServiceSettings {
    /// Returns whether the clients of https URLs need a certificate.
    pub(crate) fn has_authorities(&self) -> bool {
        self.tls
            .as_ref()
            .is_some_and(|tls| tls.authorities.is_some())
    }
}

/// The data plane and the background tasks of a gateway or node. Dropping it ends the tasks.
pub(crate) struct Service {
    api: ShardApi,
    stop: watch::Sender<bool>,
    stopping: Stopping,
    tasks: JoinSet<()>,
}

impl Service {
    /// Starts the control plane on the ports `control`, if there are any, and the background
    /// tasks. The caller serves the data plane. A node passes its `keyspace`, and a gateway has none.
    pub(crate) fn start(
        router: Router<Remote>,
        master: ClientArgs,
        settings: ServiceSettings,
        keyspace: Option<Instance>,
        control: Acceptor,
        limits: &Limits,
    ) -> Self {
        let (stop, stopping) = Stopping::new();
        let is_protected = settings.clients.is_some() || settings.has_authorities();
        let clients = settings.clients;
        let access = Access { clients, keyspace };
        let operator = Operator::new(router.clone());
        let plane = DataPlane::new(router.clone(), settings.pipeline);
        let mut service = Self {
            api: ShardApi::data(plane, access.clone(), settings.hosts, stopping.clone()),
            stop,
            stopping,
            tasks: JoinSet::new(),
        };

        if let Some(url) = control.urls().first() {
            tracing::info!(url, "serving the control plane of the sharded service");
            let api = ShardApi::control(operator.clone(), access, settings.snapshot_dir);
            let limits = Limits {
                max_connections: CONTROL_CONNECTIONS_MAX,
                ..*limits
            };
            let serving = service.serve(api, control, &limits);
            service.tasks.spawn(serving);
        }

        let checking = check_health_forever(router.clone(), service.api.calls());
        service.tasks.spawn(checking);
        let measuring = sizes::measure_forever(operator.clone(), service.api.calls());
        service.tasks.spawn(measuring);

        // Credentials for this service are of no use if a client can reach the same keys through
        // the etcd API of a group.
        if is_protected {
            let warning = open_keyspaces::warn_forever(router, master);
            service.tasks.spawn(warning);
        }
        service.tasks.spawn(async move { operator.attend().await });
        service
    }

    /// Starts to register a node's group, under the node's `own_urls`.
    pub(crate) fn register(
        &mut self,
        router: Router<Remote>,
        keyspace: Instance,
        own_urls: Vec<String>,
    ) {
        let registering = registration::register(Operator::new(router), keyspace, own_urls);
        self.tasks.spawn(registering);
    }

    /// Returns the data plane of a node, which its server serves beside etcd's API.
    pub(crate) fn side_api(&self) -> Arc<dyn SideApi> {
        Arc::new(self.api.clone())
    }

    /// Serves the data plane of a gateway on `ports`, until the service is stopped.
    pub(crate) fn serve_data(
        &self,
        ports: Acceptor,
        limits: &Limits,
    ) -> impl Future<Output = ()> + use<> {
        self.serve(self.api.clone(), ports, limits)
    }

    fn serve(
        &self,
        api: ShardApi,
        ports: Acceptor,
        limits: &Limits,
    ) -> impl Future<Output = ()> + use<> {
        let stopping = self.stopping.clone();
        let connections = ports.connections(limits.max_connections);
        Transport::new(limits).serve(api, connections, async move { stopping.wait().await })
    }

    /// Stops accepting connections, and ends the streams.
    pub(crate) fn stop(&self) {
        self.stop.send_replace(true);
    }
}

/// Keeps the health metrics current. A check can take seconds, so a scrape does not wait for one.
async fn check_health_forever(router: Router<Remote>, metrics: Arc<ShardCalls>) {
    loop {
        sleep(timers::SHARD_HEALTH_INTERVAL.get()).await;
        let master = timeout(MASTER_TIMEOUT, router.check_master()).await;
        let service = router.monitored_health().await;
        metrics.note_health(HealthCheck {
            is_master_healthy: matches!(master, Ok(Ok(_))),
            service,
        });
    }
}
