//! Runs the sharded service, as a gateway or as a node inside a server.

use super::file_limit::{left_for_clients, raise_file_limit};
use super::listeners::{self, bind_all};
use super::open_keyspaces;
use super::settings::shard::{NodeSettings, ServiceSettings};
use super::settings::{HostUrl, Settings};
use super::signals::Signals;
use super::systemd::notify_ready;
use crate::client::endpoint::ClientArgs;
use crate::client::errors::{error_message, is_transient};
use crate::error::UsageError;
use crate::mvcc::Instance;
use crate::net::limits::Limits;
use crate::net::shutdown::{SHUTDOWN_GRACE, Stopping};
use crate::net::transport::Transport;
use crate::net::transport::listener::{Listener, connections};
use crate::runtime::timers;
use crate::shard::api::ShardApi;
use crate::shard::api::access::Access;
use crate::shard::api::metrics::{HealthCheck, ShardCalls};
use crate::shard::remote::Remote;
use crate::shard::{self, DataPlane, Operator, Router};
use anyhow::Result;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use tonic::Status;

/// The maximum number of connections to the control plane.
const CONTROL_CONNECTIONS_MAX: usize = 64;
/// The file descriptors that a gateway keeps for connections to groups.
const GROUP_CONNECTIONS: usize = 1024;
/// The longest delay between a node's attempts to register.
const REGISTER_DELAY_MS: u64 = 1000;
/// How many times a node must find itself registered before it stops checking. Once is not enough,
/// because another member that registers at the same time may overwrite the group's URLs.
const CONFIRMATIONS: usize = 3;
/// How often a node warns that it cannot register.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);
/// How long a health check waits for the master.
const MASTER_TIMEOUT: Duration = Duration::from_secs(5);

/// The data plane and the background tasks of a gateway or node. Dropping it ends the tasks.
pub(super) struct Service {
    pub(super) api: ShardApi,
    stop: watch::Sender<bool>,
    stopping: Stopping,
    tasks: JoinSet<()>,
}

impl Service {
    /// Starts the control plane on the listeners `control`, if there are any, and the background
    /// tasks. The caller serves `api`. A node passes its `keyspace`, and a gateway has none.
    fn start(
        router: Router<Remote>,
        master: ClientArgs,
        settings: ServiceSettings,
        keyspace: Option<Instance>,
        control: Vec<Listener>,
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

        if let Some(url) = control.first().map(Listener::url) {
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

        // Credentials for this service are of no use if a client can reach the same keys through
        // the etcd API of a group.
        if is_protected {
            let warning = open_keyspaces::warn_forever(router, master);
            service.tasks.spawn(warning);
        }
        service.tasks.spawn(async move { operator.attend().await });
        service
    }

    fn serve(
        &self,
        api: ShardApi,
        listeners: Vec<Listener>,
        limits: &Limits,
    ) -> impl Future<Output = ()> + use<> {
        let stopping = self.stopping.clone();
        let connections = connections(listeners, limits.max_connections);
        Transport::new(limits).serve(api, connections, async move { stopping.wait().await })
    }

    /// Closes the listeners and ends the streams.
    pub(super) fn stop(&self) {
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

/// Warns about each URL at which other machines can use the service without credentials, or must
/// send them in the clear.
fn warn_if_exposed(urls: &[HostUrl], settings: &ServiceSettings, auth_flag: &str) {
    for url in urls.iter().chain(&settings.control_url) {
        if url.is_on_this_machine() {
            continue;
        }

        let requires_certificate = url.tls && settings.has_authorities();
        if settings.clients.is_none() && !requires_certificate {
            tracing::warn!(
                %url,
                "NO AUTHENTICATION: anyone who can reach this URL can read, overwrite and delete \
                 every sharded key; set {auth_flag}, or use https with --trusted-ca-file"
            );
        } else if !url.tls {
            tracing::warn!(%url, "tokens are sent unencrypted to this URL: use https");
        }
    }
}

async fn bind(urls: &[HostUrl], settings: &ServiceSettings) -> Result<Vec<Listener>> {
    bind_all(urls, settings.tls.as_ref()).await
}

/// Serves as a gateway until SIGTERM or SIGINT. It does not wait for the master, but fails if the
/// master rejects its credentials.
pub(crate) async fn serve_gateway(
    master: ClientArgs,
    url: HostUrl,
    settings: ServiceSettings,
    limits: Limits,
) -> Result<()> {
    let remote = Remote::new(master.clone())?;
    let connected = remote.client().await;
    let router = Router::new(remote);
    if let Err(error) = connected {
        let status = error.downcast_ref::<Status>();
        if status.is_some_and(|status| !is_transient(status)) {
            return Err(error);
        }
        let error = error_message(&error);
        tracing::warn!(error, "cannot reach the shard master yet; retrying");
    } else if let Ok(Err(error @ crate::shard::Error::CopyOfMaster(_))) =
        timeout(MASTER_TIMEOUT, router.fail_if_master_is_copy()).await
    {
        return Err(crate::error::Error::from(error).into());
    }

    let signals = Signals::listen()?;
    let urls = [url];
    let control = bind(settings.control_url.as_slice(), &settings).await?;
    let listeners = bind(&urls, &settings).await?;
    warn_if_exposed(&urls, &settings, "--auth-file");

    let files = raise_file_limit().and_then(|files| usize::try_from(files).ok());
    let limits = Limits {
        max_connections: files.map_or(usize::MAX, |files| {
            left_for_clients(files, false, GROUP_CONNECTIONS)
        }),
        ..limits
    };

    let url = listeners::urls(&listeners);
    let service = Service::start(router.clone(), master, settings, None, control, &limits);
    let serving =
        crate::runtime::task::spawn(service.serve(service.api.clone(), listeners, &limits));
    tracing::info!(%url, "ready to serve");
    notify_ready();

    signals.first().await;
    service.stop();
    if timeout(SHUTDOWN_GRACE, serving).await.is_err() {
        tracing::warn!("shutdown grace period expired; aborting in-flight requests");
    }

    // This deletes the markers of the gateway's own writes. If it times out, the rest are deleted
    // when they expire.
    let _ = timeout(SHUTDOWN_GRACE, router.close()).await;
    Ok(())
}

/// A shard node whose keyspace is not open yet.
pub(super) struct Node {
    group: String,
    master: Remote,
    master_args: ClientArgs,
    settings: ServiceSettings,
    control: Vec<Listener>,
}

impl Node {
    /// Binds the control port.
    pub(super) async fn bind(node: NodeSettings, server: &Settings) -> Result<Self> {
        let settings = node.service;
        let urls = [&server.listen[..], &server.listen_http[..]].concat();
        warn_if_exposed(&urls, &settings, "--shard-auth-file");
        Ok(Self {
            group: node.group,
            master: Remote::new(node.master.clone())?,
            master_args: node.master,
            control: bind(settings.control_url.as_slice(), &settings).await?,
            settings,
        })
    }

    /// Fails if the etcd API would let clients bypass the auth file. Client certificates do not
    /// prevent that, because the clients of the sharded service have one too, whatever their role.
    pub(super) fn check_etcd_api(&self, instance: &Instance) -> Result<(), UsageError> {
        if self.settings.clients.is_some() && !instance.state().auth.enabled {
            return Err(UsageError::new(
                "--shard-auth-file requires etcd's authentication, because the etcd API on the same \
                 ports can read and write the same keys: add --root-password-file, and give the \
                 nodes and gateways a user",
            ));
        }
        Ok(())
    }

    /// Starts serving from `instance`, and registers the group under this server's `own_urls`.
    pub(super) fn start(
        self,
        instance: &Instance,
        own_urls: &[String],
        limits: &Limits,
    ) -> Service {
        let router = Router::with_home(self.master, Some((self.group, instance.clone())));
        let operator = Operator::new(router.clone());
        let keyspace = Some(instance.clone());
        let mut service = Service::start(
            router,
            self.master_args,
            self.settings,
            keyspace,
            self.control,
            limits,
        );

        let registering = register(operator, instance.clone(), own_urls.to_vec());
        service.tasks.spawn(registering);
        service
    }
}

/// Adds this server to the configuration. A node does this only at startup.
async fn register(operator: Operator<Remote>, instance: Instance, own_urls: Vec<String>) {
    let mut confirmed = 0;
    let mut warned_at = Instant::now();
    while confirmed < CONFIRMATIONS {
        let members = instance.members(false).await.unwrap_or_default();
        let urls = members
            .into_iter()
            .flat_map(|member| member.client_ur_ls)
            .collect();
        match operator.register(&own_urls, urls).await {
            // The configuration needed no change.
            Ok(true) => {
                if confirmed == 0 {
                    tracing::info!("this server is registered with the shard master");
                }
                confirmed += 1;
            }
            // This node has just changed the configuration, which the next round confirms.
            Ok(false) => continue,
            Err(shard::Error::NoSuchGroup(group)) => {
                tracing::warn!(
                    "group {group} has left the sharded service, so this node does not register \
                     it: run `kvtool shard join {group} {} <connection flags>` to add it again",
                    own_urls.join(",")
                );
                return;
            }
            Err(error) if error.is_copy() => {
                tracing::error!(%error, "this server does not register with the shard master");
                return;
            }
            Err(error) if warned_at.elapsed() > WARNING_INTERVAL => {
                tracing::warn!(%error, "cannot register with the shard master; retrying");
                warned_at = Instant::now();
            }
            Err(error) => tracing::debug!(%error, "cannot register with the shard master yet"),
        }

        // The delay is random, so that members do not keep interrupting each other.
        let delay = rand::random_range(REGISTER_DELAY_MS / 10..REGISTER_DELAY_MS);
        sleep(Duration::from_millis(delay)).await;
    }
}
