//! Server startup and shutdown: opens the store, binds the listeners and serves clients.
//!
//! - `settings`: merges and validates flags, environment variables and the config file.
//! - `embedded`: runs a server inside another program.
//! - `member`: starts a Raft member by bootstrapping, joining or restarting.
//! - `peer_urls`: compares peer URLs by their addresses.
//! - `memory_group`: starts a member of a Raft group in memory.
//! - `out_of_service`: refuses all requests on a member whose history has forked.
//! - `discovery`: finds the initial members through etcd's v3 discovery protocol.
//! - `takeover`: takes over an etcd data directory.
//! - `shard`: runs a gateway or a node of the sharded service, and `open_keyspaces` warns about
//!   masters and groups without authentication.
//! - `logging`: log filtering, formats and destinations.
//! - `library_log`: forwards the log records of the storage libraries.
//! - `signals`: the signals that stop a server or a subcommand.
//! - `systemd`: readiness notifications for systemd.
//! - `file_limit`: raises the limit on open files and derives the connection limit from it.

pub(crate) mod discovery;
mod embedded;
pub(crate) mod file_limit;
mod library_log;
pub(crate) mod logging;
pub(super) mod member;
mod memory_group;
mod open_keyspaces;
mod out_of_service;
mod peer_urls;
pub mod settings;
pub(crate) mod shard;
pub(crate) mod signals;
pub(crate) mod systemd;
pub(crate) mod takeover;

use crate::error::UsageError;
pub use embedded::{EmbeddedError, EmbeddedServer};
use file_limit::raise_connection_limit;
use signals::Signals;
use systemd::{extend_start, notify_init};
use takeover::restore_id;

use crate::api::forward::Links;
use crate::api::metrics::Metrics;
use crate::api::probes::Starting;
use crate::api::raft::{PeerHashClient, PeerPort};
use crate::api::server::Ports;
use crate::api::tenant::CertificateTenancy;
use crate::api::tls::Tls;
use crate::api::transport::listener::Listener;
use crate::api::{server, tls};
use crate::error::Error;
use crate::mvcc::instance::corruption_check::CorruptionCheck;
use crate::mvcc::{Advertised, Instance, Options};
use crate::store::disk_cache::{self, DiskCache};
use crate::store::fdb::Fdb;
use crate::store::local::{BlockCache, Local, is_corrupt_state, make_directory};
use crate::store::memory::Memory;
use crate::store::{Store, StoreError, fdb};
use anyhow::{Context, Result, anyhow};
use discovery::Registry;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use settings::extras::Extras;
use settings::shard::NodeSettings;
use settings::{Backend, HostUrl, Settings, Tenants};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// The delay between attempts to open the keyspace.
const OPEN_PAUSE: Duration = Duration::from_millis(500);

/// Serves until SIGTERM or SIGINT arrives or the store fails. With a `registry`, a new member first
/// discovers the other initial members. With `node`, the server is also a node of the sharded
/// service.
pub(crate) async fn serve(
    settings: &Settings,
    registry: Option<&Registry>,
    node: Option<NodeSettings>,
    extras: Extras,
) -> Result<()> {
    abort_on_panic();
    let signals = Signals::listen()?;
    let host = Host {
        ready: &|_| notify_init("READY=1"),
        grace: server::SHUTDOWN_GRACE,
    };
    let outcome = serve_until(
        settings,
        registry,
        node,
        extras,
        host,
        signals.first().boxed(),
    )
    .await;
    fdb::shut_down();
    outcome
}

/// What differs between a server process and an embedded server.
struct Host<'a> {
    /// A function that is called with the client listeners when the server is ready.
    ready: &'a (dyn Fn(&[Listener]) + Sync),
    /// How long in-flight requests may run after shutdown begins.
    grace: Duration,
}

/// Serves until `signal` completes or the store fails.
async fn serve_until(
    settings: &Settings,
    registry: Option<&Registry>,
    node: Option<NodeSettings>,
    extras: Extras,
    host: Host<'_>,
    signal: BoxFuture<'_, ()>,
) -> Result<()> {
    if let Some(path) = settings.home.directory() {
        takeover::check_beside(path)?;
    }
    // Bind first, so that configuration errors surface before the data is touched.
    let ports = bind(settings, node).await?;
    let cache = match extras.cache {
        Some(options) => Some(open_disk_cache(options).await?),
        None => None,
    };
    let mut signal = pin!(signal.fuse());
    let mut stop = signal.as_mut();
    let name = &settings.options.name;
    let mut others = None;
    let memory = memory_group::Directory::of(settings)?;
    let home = memory.as_ref().map(memory_group::Directory::backend);
    let home = home.unwrap_or_else(|| settings.home.clone());
    let (store, peer_port, links) = match (home, &settings.group) {
        (Backend::Raft(path), Some(cluster)) => {
            let dialer = member::dialer(cluster);
            let opening = async {
                if memory.is_some() {
                    let (dialer, peers, blocks) = (dialer.clone(), ports.peers, settings.blocks);
                    return memory_group::open(path, name, cluster, dialer, peers, blocks).await;
                }
                let cluster = match (restore_id(&path)?, registry) {
                    (Some(id), _) => &member::restored(&path, name, cluster, id, &dialer).await?,
                    (None, Some(registry)) => &registry.complete(&path, name, cluster).await?,
                    (None, None) => cluster,
                };
                member::open(
                    path,
                    name,
                    cluster,
                    dialer.clone(),
                    ports.peers,
                    settings.blocks,
                    extras.may_repair,
                )
                .await
            };
            let (raft, port) = tokio::select! {
                opened = extend_start(opening) => opened?,
                () = &mut stop => return Ok(()),
            };
            others = Some(Arc::new(PeerHashClient::of(&raft, dialer.clone())));
            let links = Links::to_peer_ports(dialer);
            (Store::Raft(raft), Some(port), links)
        }
        (backend, _) => {
            let links = Links::to_client_ports(member::tls_dialer(settings.tls.as_ref(), None));
            (open_store(backend, settings.blocks).await?, None, links)
        }
    };
    if let Some(cache) = &cache {
        store.use_disk_cache(cache);
    }
    let options = Options {
        advertised: advertised(settings, &ports.served.clients),
        peers: settings.forward_writes.then(|| Arc::new(links) as _),
        audit: settings
            .group
            .as_ref()
            .zip(others.clone())
            .map(|(cluster, others)| CorruptionCheck {
                others,
                every: cluster.audit.every,
                after_compactions: cluster.audit.after_compactions,
            }),
        scratch: settings.home.temp_dir(),
        ..settings.options.clone()
    };
    let serving = Serving {
        settings,
        store: store.clone(),
        cache,
        peer_port,
        others,
        host,
    };
    let outcome = serving.run(options, ports.served, ports.node, stop).await;
    let closed = store.close().await.map_err(Error::from);
    if let Some(raft) = store.member()
        && let Some(reason) = raft.fork()
    {
        drop(serving);
        out_of_service::refuse_until(signal, settings, raft).await;
        return Err(Error::Store(StoreError::Unreadable(reason)).into());
    }
    match store.member() {
        // A removed member has already logged the reason, and exits successfully, as in etcd.
        Some(member) if member.was_removed() => Ok(()),
        _ => outcome.and(closed.context("cannot close the store")),
    }
}

/// A server with an open store.
struct Serving<'a> {
    settings: &'a Settings,
    store: Store,
    cache: Option<Arc<DiskCache>>,
    peer_port: Option<PeerPort>,
    others: Option<Arc<PeerHashClient>>,
    host: Host<'a>,
}

impl Serving<'_> {
    async fn run(
        &self,
        options: Options,
        ports: Ports,
        node: Option<shard::Node>,
        mut stop: Pin<&mut impl Future<Output = ()>>,
    ) -> Result<()> {
        let settings = self.settings;
        let limits = settings.limits(raise_connection_limit(settings));
        let starting = Starting::of(&self.store, &settings.instance);
        let instance = tokio::select! {
            // A member may first have to receive a Raft snapshot.
            opened = extend_start(self.open(options.clone())) => opened.context("cannot open the keyspace")?,
            never = server::serve_probes_of(&ports.watched, &limits, starting.clone()) => match never {},
            () = &mut stop => return Ok(()),
        };
        if let (Some(cluster), Some(others)) = (&settings.group, &self.others)
            && cluster.audit.at_start
        {
            // Limit the wait, so that a peer with a slow disk cannot delay serving.
            let others = others.within(options.request_timeout);
            tokio::select! {
                checked = extend_start(check_keyspace(&instance, &others)) => checked?,
                never = server::serve_probes_of(&ports.watched, &limits, starting) => match never {},
                () = &mut stop => {
                    instance.close().await;
                    return Ok(());
                }
            }
        }
        if let Some(port) = &self.peer_port {
            port.begin_taking(&instance);
        }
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
        let node = node.map(|it| it.start(&instance, &options.advertised.client_urls, &limits));
        (self.host.ready)(&ports.clients);
        let mut failure = None;
        let shutdown = async {
            tokio::select! {
                reason = instance.failed() => failure = Some(reason),
                reason = self.store.failed() => failure = Some(reason),
                () = &mut stop => {}
            }
            if let Some(port) = &self.peer_port {
                port.stop_taking();
            }
            if let Some(node) = &node {
                node.stop();
            }
        };
        let version = settings.version;
        let traffic = self.peer_port.as_ref().map(PeerPort::traffic);
        let metrics = Metrics::new(version, settings.slow_after, traffic.unwrap_or_default())
            .with_disk_cache(self.cache.clone());
        let grace = self.host.grace;
        match settings.tenants {
            None => {
                let shard = node.as_ref().map(|node| &node.api);
                server::run_with(
                    ports,
                    instance.clone(),
                    metrics,
                    limits,
                    shard,
                    grace,
                    shutdown,
                )
                .await;
            }
            Some(Tenants {
                rule,
                open_max,
                allowance: tenant_limits,
            }) => {
                let store = self.store.clone();
                let taking = self.peer_port.as_ref().map(PeerPort::taking);
                let options = Options {
                    // Writes cannot be forwarded over client ports that select the instance by
                    // certificate.
                    peers: options.peers.filter(|_| taking.is_some()),
                    allowance: tenant_limits,
                    ..options
                };
                let taking = taking.unwrap_or_default();
                let operators = instance.clone();
                let tenants =
                    CertificateTenancy::new(rule, store, options, open_max, operators, taking);
                let (stop, stopped) = oneshot::channel();
                let closing = tokio::spawn(tenants.clone().close_idle(stopped));
                server::run_with(ports, tenants, metrics, limits, None, grace, shutdown).await;
                drop(stop);
                closing.await.context("cannot close the tenant instances")?;
            }
        }
        drop(node);
        if let Some(port) = &self.peer_port {
            port.drained().await;
        }
        instance.close().await;
        if let Some(raft) = self.store.member() {
            raft.step_down().await;
        }
        tracing::info!("stopped");
        failure.map_or(Ok(()), |reason| Err(anyhow!("{reason}")))
    }

    /// Opens the keyspace. A Raft member retries until the cluster has a quorum.
    async fn open(&self, options: Options) -> Result<Instance, Error> {
        let mut has_warned = false;
        loop {
            let store = self.store.clone();
            match Instance::open(store, &self.settings.instance, options.clone()).await {
                Err(error) if self.peer_port.is_some() && is_transient(&error) => {
                    if !has_warned {
                        tracing::warn!(%error, "waiting for a quorum of cluster members");
                    }
                    has_warned = true;
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                // The failed read has started a repair.
                Err(Error::Store(error))
                    if is_corrupt_state(&error)
                        && self.store.member().is_some_and(|it| it.can_repair()) =>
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
    match compared.all_equal() {
        true => Ok(()),
        false => Err(Error::Store(StoreError::Unreadable(
            "found data inconsistency with peers: one member is corrupt, usually the one \
             that no other agrees with; remove it and add it again with an empty data \
             directory"
                .into(),
        ))
        .into()),
    }
}

/// Returns whether a retry may succeed.
fn is_transient(error: &Error) -> bool {
    matches!(
        error,
        Error::Timeout | Error::NoLeader | Error::Store(StoreError::Unavailable(_))
    )
}

fn urls(listeners: &[Listener]) -> String {
    let urls: Vec<_> = listeners.iter().map(Listener::url).collect();
    urls.join(",")
}

fn texts(urls: &[HostUrl]) -> Vec<String> {
    urls.iter().map(HostUrl::to_string).collect()
}

fn advertised(settings: &Settings, listeners: &[Listener]) -> Advertised {
    let mut client_urls = texts(&settings.client_urls);
    if client_urls.is_empty() {
        if listeners
            .iter()
            .filter_map(Listener::address)
            .any(|address| address.ip().is_unspecified())
        {
            tracing::warn!(
                "advertising a wildcard address that remote clients cannot reach: set \
                 --advertise-client-urls"
            );
        }
        client_urls = listeners.iter().map(Listener::url).collect();
    }
    Advertised {
        client_urls,
        peer_urls: match &settings.group {
            Some(cluster) if cluster.listen.is_empty() => Vec::new(),
            Some(cluster) => texts(&cluster.advertised),
            None => texts(&settings.peer_urls),
        },
    }
}

/// The server's bound listeners.
struct Listeners {
    served: Ports,
    peers: Vec<Listener>,
    node: Option<shard::Node>,
}

async fn bind(settings: &Settings, node: Option<NodeSettings>) -> Result<Listeners> {
    let tls = settings.tls.as_ref();
    let cluster = settings.group.as_ref();
    let of_peers = cluster.and_then(|cluster| cluster.tls.as_ref());
    let mut certificates = tls.into_iter().chain(of_peers);
    if let Some(path) = settings.home.directory()
        && certificates.any(|options| options.self_signed.is_some())
    {
        // Self-signed certificates are written to the data directory before the store is opened.
        make_directory(path).map_err(Error::from)?;
    }
    // Bind the client ports last, so that all ports are open once a client port is.
    Ok(Listeners {
        peers: match cluster {
            Some(cluster) => bind_all(&cluster.listen, of_peers).await?,
            None => Vec::new(),
        },
        node: match node {
            Some(node) => Some(shard::Node::bind(node, settings).await?),
            None => None,
        },
        served: Ports {
            http: bind_all(&settings.listen_http, tls).await?,
            watched: bind_all(&settings.listen_metrics, tls).await?,
            control: bind_all(&settings.listen_control, None).await?,
            clients: bind_all(&settings.listen, tls).await?,
            web: settings.web.clone(),
        },
    })
}

async fn bind_all(urls: &[HostUrl], tls: Option<&tls::Options>) -> Result<Vec<Listener>> {
    let tls = tls.map(|options| Tls::open(options.clone())).transpose();
    let tls = tls.map_err(|error| UsageError::new(error.to_string()))?;
    let tls = tls.map(Arc::new);
    let mut listeners = Vec::with_capacity(urls.len());
    for (index, url) in urls.iter().enumerate() {
        let shares = |other: &HostUrl| other.shares_port(url);
        if urls[..index].iter().any(shares) {
            continue;
        }
        let shared = urls[index..].iter().any(shares);
        let tls = tls.clone().filter(|_| url.tls || shared);
        let bound = Listener::bind_place(&url.place, tls).await;
        let bound = bound.with_context(|| format!("cannot listen on {url}"))?;
        listeners.push(if shared { bound.with_plain() } else { bound });
    }
    Ok(listeners)
}

/// Opens the store. A disk store is opened on a blocking thread, because recovery can be slow.
pub(crate) async fn open_store(backend: Backend, blocks: BlockCache) -> Result<Store> {
    let path = match backend {
        Backend::Memory => return Ok(Store::Memory(Memory::new())),
        Backend::Fdb(options) => {
            let opened = Fdb::open(&options).await.map_err(Error::from);
            return Ok(Store::Fdb(
                opened.context("cannot open the FoundationDB store")?,
            ));
        }
        Backend::Local(path) | Backend::Raft(path) => path,
    };
    let opened = tokio::task::spawn_blocking(move || {
        let opened = Local::open(&path, blocks).map_err(Error::from);
        opened.with_context(|| format!("cannot open the data directory {}", path.display()))
    });
    Ok(Store::Local(
        opened
            .await
            .context("the task opening the data directory failed")??,
    ))
}

async fn open_disk_cache(options: disk_cache::Options) -> Result<Arc<DiskCache>> {
    let context = format!("cannot use --cache-dir {}", options.directory.display());
    Ok(Arc::new(DiskCache::open(options).await.context(context)?))
}

/// Aborts the process on any panic. Otherwise tokio would keep serving with part of the server in
/// an unknown state.
fn abort_on_panic() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        std::process::abort();
    }));
}
