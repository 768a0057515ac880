//! Opens the keyspace in an open store, serves it, and shuts it down.
//!
//! `Serving::run` calls `start`, which opens the keyspace and makes the checks that must precede
//! the first request, and then `serve`, which lasts until a signal or a failure. Most servers do
//! that once. A standby follows another cluster (its *source*), and may have to replace its
//! keyspace with a new copy of that source. It then repeats both steps, while its ports stay bound.

mod leaderless;

use super::fdb_wait::{Interruption, Witness};
use super::file_limit::raise_connection_limit;
use super::listeners::urls;
use super::manager::Manager;
use super::member::check_not_alone;
use super::memory_balance::log_plan;
use super::settings::memory::MemoryPlan;
use super::settings::{Settings, Tenants};
use super::shard;
use super::systemd::extend_start;
use super::tenancy_record::{self, Wish};
use crate::api::beside::SideApi;
use crate::api::metrics::Metrics;
use crate::api::probes::Starting;
use crate::api::server::{self, Ports, Surroundings};
use crate::api::tenant::{Access, CertificateTenancy, Tenancy};
use crate::copy::standby;
use crate::error::{Error, UsageError};
use crate::mvcc::{Instance, Options, Resources};
use crate::net::limits::Limits;
use crate::net::transport::listener::Listener;
use crate::peer::raft::{PeerHashClient, PeerPort};
use crate::shard::server::Service;
use crate::store::disk_cache::DiskCache;
use crate::store::{Store, StoreError};
use anyhow::{Context, Result, anyhow};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// The delay between attempts to open the keyspace.
const OPEN_PAUSE: Duration = Duration::from_millis(500);
/// How often a server without peers tries again if its store is unavailable.
const OPEN_RETRIES: u32 = 3;

/// What differs between a server process and an embedded server.
#[derive(Clone, Copy)]
pub(super) struct Host<'a> {
    /// A function that is called with the client listeners when the server is ready.
    pub ready: &'a (dyn Fn(&[Listener]) + Sync),
    /// How long in-flight requests may run after shutdown begins.
    pub grace: Duration,
}

/// Why serving a keyspace has ended, apart from a failure.
enum Served {
    Stopped,
    /// A new copy of the source has replaced a standby's keyspace. The ports are still bound.
    Replaced(Ports),
}

/// A server with an open store.
pub(super) struct Serving<'a> {
    pub settings: &'a Settings,
    pub store: Store,
    pub cache: Option<Arc<DiskCache>>,
    pub peer_port: Option<PeerPort>,
    /// The client that asks the other Raft members for their hashes.
    pub others: Option<Arc<PeerHashClient>>,
    pub resources: Resources,
    pub memory_plan: Option<MemoryPlan>,
    pub standby: Option<Arc<standby::Options>>,
    pub access: Access,
    /// Whether the server creates its own instance if the store lacks it.
    pub creates_instance: bool,
    pub witness: &'a Witness,
    /// The number of the change of `--instance-from` that this server may make, or 0.
    pub tenancy_change: u64,
    pub root_password: Option<String>,
    pub leader_priority: i64,
    /// Whether the server runs under the name `etcd`.
    pub is_named_etcd: bool,
    pub manager: Option<&'a Arc<Manager>>,
    pub host: Host<'a>,
}

impl Serving<'_> {
    /// Serves until `stop` completes or the store fails. The store stays open.
    pub(super) async fn run(
        &self,
        options: Options,
        mut ports: Ports,
        mut node: Option<shard::Node>,
        mut stop: impl Future<Output = ()> + Unpin,
    ) -> Result<()> {
        let limits = self.settings.limits(raise_connection_limit(self.settings));
        // The loop repeats only on a standby, when a new copy of the source replaces its keyspace.
        loop {
            let start = self.start(&options, &ports.watched, &limits, &mut stop);
            let respond_meanwhile = Box::pin(self.respond_while_starting(&options, &ports, limits));
            let started = tokio::select! {
                started = start => started?,
                never = respond_meanwhile => never,
            };
            let Some(instance) = started else {
                return Ok(());
            };

            let follow = async {
                self.check_stored_state(&instance, node.as_ref())?;
                standby::start(self.standby.as_deref(), &instance).await
            };
            let following = match follow.await {
                Ok(following) => following,
                Err(error) => {
                    instance.close().await;
                    return Err(error);
                }
            };

            let served = self.serve(
                instance,
                options.clone(),
                limits,
                ports,
                node.take(),
                &mut stop,
            );
            // Requests in flight still need the source while the server shuts down.
            ports = tokio::select! {
                served = served => match served? {
                    Served::Replaced(ports) => ports,
                    Served::Stopped => return Ok(()),
                },
                never = following => never,
            };
            tracing::info!("opening the new copy of the source");
        }
    }

    /// Serves an open keyspace, and closes it afterwards.
    async fn serve(
        &self,
        instance: Instance,
        options: Options,
        limits: Limits,
        ports: Ports,
        node: Option<shard::Node>,
        mut stop: impl Future<Output = ()> + Unpin,
    ) -> Result<Served> {
        // A standby serves duplicates of its listeners and keeps the originals, so that the ports
        // stay bound if a new copy replaces the keyspace.
        let (ports, mut kept_ports) = match self.standby {
            Some(_) => (
                ports.again().context("cannot duplicate a listener")?,
                Some(ports),
            ),
            None => (ports, None),
        };

        if let Some(port) = &self.peer_port {
            port.accept_forwarded(&instance);
        }
        if let Some(plan) = self.memory_plan {
            log_plan(plan);
        }
        self.set_leader_priority(Some(self.leader_priority));
        if self.is_named_etcd {
            // Runbooks and supervisors move files around, so the log shows which state has resulted.
            tracing::info!(revision = instance.state().revision, "opened the keyspace");
        }

        log_ready(&ports);
        let node = node.map(|node| node.start(&instance, &options.advertised.client_urls, &limits));
        (self.host.ready)(&ports.clients);

        let wish = self.wish(&options);
        let mut failure = None;
        let shutdown = async {
            failure = self.wait_for_end(&instance, &wish, &mut stop).await;
            // A standby whose keyspace was replaced goes on with the new copy, so it keeps its
            // ports and its role in the cluster. In every other case, the server is shutting down.
            if kept_ports.is_some() && instance.is_replaced().await {
                return;
            }
            kept_ports = None;

            // The other members depend on a leader for their writes and renewals. It therefore serves
            // them, its tenants and its shards until a successor has been elected.
            self.set_leader_priority(None);
            self.step_down().await;

            if let Some(port) = &self.peer_port {
                port.refuse_forwarded();
            }
            if let Some(node) = &node {
                node.stop();
            }
        };

        let shard = node.as_ref().map(Service::side_api);
        self.serve_ports(&instance, options, limits, ports, shard, shutdown)
            .await?;
        drop(node);

        // The ports are still kept only if the keyspace has ended because it was replaced.
        if failure.is_some()
            && let Some(ports) = kept_ports
        {
            self.witness.forget();
            instance.close().await;
            return Ok(Served::Replaced(ports));
        }

        self.shut_down(&instance).await;
        self.witness.note(&instance, 0);
        failure.map_or(Ok(Served::Stopped), Err)
    }

    /// Waits until the server must stop serving `instance`, and returns the reason. Returns `None`
    /// if `stop` completes first.
    async fn wait_for_end(
        &self,
        instance: &Instance,
        wish: &Wish,
        stop: impl Future<Output = ()>,
    ) -> Option<anyhow::Error> {
        let name = &self.settings.options.name;
        tokio::select! {
            reason = instance.failed() => {
                if instance.has_vanished() && matches!(self.store, Store::Fdb(_)) {
                    return Some(Interruption::Vanished.into());
                }
                Some(reason.into())
            }
            reason = self.witness.interrupted(instance, name) => Some(reason.into()),
            reason = self.store.failed() => Some(reason.into()),
            reason = tenancy_record::changed(instance, wish) => Some(anyhow!("{reason}")),
            () = stop => None,
        }
    }

    /// Serves `instance`, and the tenants if there are any, until `shutdown` completes. It closes
    /// only the tenants afterwards.
    async fn serve_ports(
        &self,
        instance: &Instance,
        options: Options,
        limits: Limits,
        ports: Ports,
        side_api: Option<Arc<dyn SideApi>>,
        shutdown: impl Future<Output = ()>,
    ) -> Result<()> {
        let metrics = self.metrics();
        let surroundings = |side_api, kamaji| Surroundings {
            side_api,
            kamaji,
            grace: self.host.grace,
            memory: self.resources.memory.clone(),
        };

        match self.settings.tenants {
            None => {
                server::run_with(
                    ports,
                    instance.clone(),
                    metrics,
                    limits,
                    surroundings(side_api, None),
                    shutdown,
                )
                .await;
            }
            Some(tenants) => {
                let tenants = self.tenancy(tenants, options, instance.clone());
                let (stop, stopped) = oneshot::channel();
                let closing = crate::runtime::task::spawn(tenants.clone().close_idle(stopped));
                let kamaji = self.access.is_kamaji.then(|| tenants.clone());
                let open = tenants.clone();
                let shutdown = async move {
                    shutdown.await;
                    // A restore takes all instances back, even those that cannot tell by themselves.
                    // Their watchers must list again instead of resuming.
                    if instance.has_vanished() {
                        for tenant in open.open_instances().await {
                            tenant.fail(Error::InstanceRestored);
                        }
                    }
                };
                server::run_with(
                    ports,
                    tenants,
                    metrics,
                    limits,
                    surroundings(None, kamaji),
                    shutdown,
                )
                .await;
                drop(stop);
                closing.await.context("cannot close the tenant instances")?;
            }
        }
        Ok(())
    }

    /// Opens the keyspace and runs the initial corruption check, while `probes` report the
    /// progress. Returns `None` if `stop` completes first.
    async fn start(
        &self,
        options: &Options,
        probes: &[Listener],
        limits: &Limits,
        mut stop: impl Future<Output = ()> + Unpin,
    ) -> Result<Option<Instance>> {
        let starting = Starting::of(&self.store, &self.settings.instance);
        let open_keyspace = async {
            if let Some(source) = &self.standby {
                let name = &self.settings.instance;
                Box::pin(standby::seed(source, &self.store, name, &options.scratch)).await?;
            }
            self.open(options.clone())
                .await
                .context("cannot open the keyspace")
        };
        let instance = tokio::select! {
            // A member may first have to receive a Raft snapshot.
            opened = extend_start(open_keyspace) => opened?,
            never = server::serve_probes_of(probes, limits, starting.clone()) => never,
            () = &mut stop => return Ok(None),
        };

        if let (Some(manager), Some(raft)) = (self.manager, self.store.member()) {
            let interrupted = tokio::select! {
                biased;
                reason = raft.failed() => Some(Err(reason.into())),
                () = extend_start(manager.ready(raft)) => None,
                never = server::serve_probes_of(probes, limits, starting.clone()) => never,
                () = &mut stop => Some(Ok(None)),
            };
            if let Some(outcome) = interrupted {
                instance.close().await;
                return outcome;
            }
        }

        let wish = self.wish(options);
        let agree_on_settings = async {
            self.agree_on_tenants(&instance, &wish).await?;
            self.require_root_password(&instance).await
        };
        let agreed = tokio::select! {
            agreed = extend_start(agree_on_settings) => agreed.map(Some),
            never = server::serve_probes_of(probes, limits, starting.clone()) => never,
            () = &mut stop => Ok(None),
        };
        // `Ok(None)` means that `stop` has completed first.
        if !matches!(agreed, Ok(Some(()))) {
            instance.close().await;
            return agreed.map(|_| None);
        }

        if let (Some(cluster), Some(others)) = (&self.settings.cluster, &self.others)
            && cluster.corruption_check.at_start
        {
            // Limit the wait, so that a peer with a slow disk cannot delay serving.
            let others = others.within(options.request_timeout);
            tokio::select! {
                checked = extend_start(check_keyspace(&instance, &others)) => checked?,
                never = server::serve_probes_of(probes, limits, starting) => never,
                () = &mut stop => {
                    instance.close().await;
                    return Ok(None);
                }
            }
        }
        Ok(Some(instance))
    }

    /// Fails if the stored members or users would defeat a setting.
    fn check_stored_state(&self, instance: &Instance, node: Option<&shard::Node>) -> Result<()> {
        // The list of a managed cluster has spare servers, which its manager adds.
        if let (Some(cluster), Some(raft)) = (&self.settings.cluster, self.store.member())
            && self.manager.is_none()
        {
            match check_not_alone(cluster, raft) {
                Err(problem) if self.is_named_etcd => {
                    tracing::warn!(%problem, "ignoring --initial-cluster, as etcd does");
                }
                checked => checked?,
            }
        }

        // A server with a root password has turned authentication on, but may not have applied that yet.
        if let Some(node) = node
            && self.root_password.is_none()
        {
            node.check_etcd_api(instance)?;
        }
        Ok(())
    }

    fn set_leader_priority(&self, priority: Option<i64>) {
        if let Some(raft) = self.store.member() {
            raft.set_leader_priority(priority);
        }
    }

    /// Hands over the leadership of a Raft cluster, if this server has it.
    async fn step_down(&self) {
        if let Some(raft) = self.store.member() {
            raft.step_down().await;
        }
    }

    /// Returns how this server is set up to select tenants, for comparison with the cluster's
    /// record.
    fn wish(&self, options: &Options) -> Wish {
        let mut urls = options.advertised.client_urls.iter();
        Wish {
            rule: self.settings.tenants.map(|tenants| tenants.rule),
            is_kamaji: self.access.is_kamaji,
            change: self.tenancy_change,
            has_tls: urls.any(|url| url.starts_with("https:") || url.starts_with("unixs:")),
        }
    }

    /// Returns once this server's `--instance-from` is the cluster's. A member that has peers waits
    /// for that instead of failing, because they need its vote.
    async fn agree_on_tenants(&self, instance: &Instance, wish: &Wish) -> Result<()> {
        let mut logged_reason = None;
        loop {
            let member = self.store.member();
            let has_peers = member.is_some_and(|raft| raft.members().borrow().members.len() > 1);
            match tenancy_record::check(instance, wish).await {
                Ok(None) => return Ok(()),
                Ok(Some(reason)) if !has_peers => return Err(UsageError::new(reason).into()),
                Ok(Some(reason)) if logged_reason.as_ref() != Some(&reason) => {
                    tracing::error!("{reason}");
                    logged_reason = Some(reason);
                }
                Ok(Some(_)) => {}
                Err(error) if error.is_transient() => {}
                // A Raft member that reads corrupt data starts to repair its state, so a later
                // attempt can succeed.
                Err(Error::Store(StoreError::Unreadable(_)))
                    if member.is_some_and(|raft| raft.can_repair()) => {}
                Err(error) => {
                    return Err(error).context("cannot read whether the cluster has tenants");
                }
            }
            tokio::time::sleep(OPEN_PAUSE).await;
        }
    }

    async fn require_root_password(&self, instance: &Instance) -> Result<()> {
        while let Some(password) = &self.root_password {
            match instance.require_root_password(password).await {
                Err(error) if error.is_transient() => {}
                done => return done.context("cannot apply --root-password-file"),
            }
            tokio::time::sleep(OPEN_PAUSE).await;
        }
        Ok(())
    }

    /// Finishes the forwarded requests, and closes the keyspace.
    async fn shut_down(&self, instance: &Instance) {
        if let Some(port) = &self.peer_port {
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

    fn metrics(&self) -> Metrics {
        let version = self.settings.etcd_version;
        let slow_after = self.settings.slow_request_time;
        let traffic = self.peer_port.as_ref().map(PeerPort::traffic);
        let cluster = self.settings.cluster.as_ref();
        let peer_tls = cluster.and_then(|cluster| cluster.tls.as_ref());

        Metrics::new(version, slow_after, traffic.unwrap_or_default())
            .with_certificates(self.settings.tls.iter().chain(peer_tls).cloned().collect())
            .with_disk_cache(self.cache.clone())
            .named_etcd(self.is_named_etcd)
    }

    /// Returns what opens the instance of each tenant. `operators` is the server's own instance.
    fn tenancy(
        &self,
        tenants: Tenants,
        options: Options,
        operators: Instance,
    ) -> CertificateTenancy {
        let Tenants {
            rule,
            open_max,
            allowance,
        } = tenants;
        let receiver = self.peer_port.as_ref().map(PeerPort::forward_receiver);
        let options = Options {
            allowance,
            ..options
        };
        let store = self.store.clone();
        let receiver = receiver.unwrap_or_default();
        let access = self.access.clone();
        CertificateTenancy::new(access, rule, store, options, open_max, operators, receiver)
    }

    /// Opens the keyspace. A Raft member retries until the cluster has a quorum.
    async fn open(&self, options: Options) -> Result<Instance, Error> {
        let mut has_warned = false;
        let mut retries = 0;
        loop {
            let store = self.store.clone();
            let corrupt_reads_before = self.store.member().map(|raft| raft.corrupt_reads());
            let name = &self.settings.instance;
            let resources = self.resources.clone();

            match Instance::open_if(
                store,
                name,
                options.clone(),
                resources,
                self.creates_instance,
            )
            .await
            {
                // FoundationDB ends all read versions when it recovers.
                Err(error @ Error::Store(StoreError::ViewExpired)) => {
                    tracing::warn!(%error, "opening the keyspace again");
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                Err(error) if self.peer_port.is_some() && error.is_transient() => {
                    if !has_warned {
                        tracing::warn!(%error, "waiting for a quorum of cluster members");
                    }
                    has_warned = true;
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                Err(error) if error.is_transient() && retries < OPEN_RETRIES => {
                    retries += 1;
                    tracing::warn!(%error, "opening the keyspace again");
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                // A Raft member that reads corrupt data starts to repair its state, so a later
                // attempt can succeed. The count shows whether this attempt made such a read. If it
                // did not, the error has another cause, and retrying would never end.
                Err(Error::Store(StoreError::Unreadable(_)))
                    if self.store.member().map(|raft| raft.corrupt_reads())
                        != corrupt_reads_before
                        && self.store.member().is_some_and(|raft| raft.can_repair()) =>
                {
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                opened => return opened,
            }
        }
    }
}

/// Fails if the keyspace differs from that of another member. Unreachable members are skipped.
async fn check_keyspace(instance: &Instance, others: &PeerHashClient) -> Result<()> {
    let compared = instance.compare(others).await;
    let compared = compared.context("--initial-corrupt-check cannot compare the members")?;
    if compared.all_equal() {
        return Ok(());
    }

    let message = "found data inconsistency with peers: one member is corrupt, usually the one that \
                   no other agrees with; remove it, move its data directory aside and add it again";
    Err(Error::Store(StoreError::Unreadable(message.into())).into())
}

fn log_ready(ports: &Ports) {
    tracing::info!(
        urls = urls(&ports.clients),
        "ready to serve client requests"
    );
    for (listeners, what) in [
        (&ports.http, "serving HTTP client requests"),
        (&ports.watched, "serving metrics and health checks"),
        (&ports.control, "serving instance administration requests"),
    ] {
        if !listeners.is_empty() {
            tracing::info!(urls = urls(listeners), "{what}");
        }
    }
}
