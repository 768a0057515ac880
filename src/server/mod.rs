//! `kvtool serve`: server startup and shutdown.

pub(crate) mod discovery;
pub(crate) mod logging;
pub(super) mod member;
pub(crate) mod takeover;

use crate::cli::exit::UsageError;
use takeover::restore_id;

use crate::api::forward::Links;
use crate::api::metrics::Metrics;
use crate::api::raft::{Others, PEER_CONNECTIONS_MAX, PeerPort};
use crate::api::server::{self, Ports};
use crate::api::tenant::Certified;
use crate::api::tls::{self, Tls};
use crate::api::transport::listener::Listener;
use crate::cli::settings::{Home, HostUrl, Layers, Log, RawSettings, Settings, Tenants};
use crate::error::{EXIT_INTERRUPTED, Error};
use crate::mvcc::maintenance::corruption_check::Audit;
use crate::mvcc::{Advertised, Instance, Options};
use crate::store::local::{BlockCache, Local, OPEN_FILES_MAX, make_directory};
use crate::store::{Store, StoreError, fdb, fdb::Fdb, memory::Memory};
use anyhow::{Context, Result, anyhow};
use clap::Args;
use discovery::Registry;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::env;
use std::ffi::OsStr;
use std::io::{self, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

/// The delay between attempts to open the keyspace.
const OPEN_PAUSE: Duration = Duration::from_millis(500);

/// File descriptors reserved for internal use, as in etcd, in addition to those for store tables
/// and peers.
const RESERVED_DESCRIPTORS: usize = 150;

/// How far each notification extends systemd's start timeout during a slow start.
const START_EXTENSION: Duration = Duration::from_secs(60);
const START_EXTENSION_PAUSE: Duration = Duration::from_secs(20);

/// Run an etcd v3 server
///
/// Every setting can be given as a flag (--data-dir), an environment variable (KVTOOL_DATA_DIR) or
/// a config file key (data-dir). Flags override the environment, which overrides the config file.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool serve
  kvtool serve --data-dir /var/lib/kvtool --listen-client-urls http://0.0.0.0:2379 \\
      --advertise-client-urls http://10.0.0.5:2379
  kvtool serve --config-file kvtool.yaml --print-config
  kvtool serve --name a --listen-peer-urls http://10.0.0.5:2380 \\
      --initial-cluster a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380

On SIGTERM or SIGINT, the server stops accepting requests, gives requests in progress five seconds
to finish, and closes the data directory. A second signal exits immediately. No acknowledged write
is lost in either case.")]
pub struct ServeArgs {
    #[command(flatten)]
    settings: RawSettings,
    /// YAML config file whose keys are the flag names
    #[arg(long, env = "KVTOOL_CONFIG_FILE", value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    config_file: Option<PathBuf>,
    /// Print the effective settings as YAML and exit
    ///
    /// A comment after each setting shows where its value came from.
    #[arg(long)]
    print_config: bool,
}

/// Runs `kvtool serve`.
pub async fn run(args: ServeArgs) -> Result<()> {
    let layers = Layers::of_process(&args.settings, args.config_file.as_deref())?;
    let log = Log::validate(&layers)?;
    if args.print_config {
        Settings::validate(&layers)?;
        let written = io::stdout().write_all(layers.to_yaml().as_bytes());
        return written.context("cannot write");
    }
    logging::start(&log)?;
    serve(&Settings::validate(&layers)?, None).await
}

/// Serves until SIGTERM or SIGINT arrives or the store fails. With a `registry`, a new member first
/// discovers the other initial members.
pub(crate) async fn serve(settings: &Settings, registry: Option<&Registry>) -> Result<()> {
    abort_on_panic();
    let signals = Signals::listen()?;
    // Bind first, so that configuration errors surface before the data is touched.
    let ports = bind(settings).await?;
    let outcome = open_and_serve(settings, registry, ports, signals).await;
    fdb::shut_down();
    outcome
}

async fn open_and_serve(
    settings: &Settings,
    registry: Option<&Registry>,
    ports: Bound,
    signals: Signals,
) -> Result<()> {
    let mut stop = pin!(signals.first());
    let name = &settings.options.name;
    let mut others = None;
    let (store, peer_port, links) = match (settings.home.clone(), &settings.group) {
        (Home::Raft(path), Some(cluster)) => {
            let dialer = member::dialer(cluster);
            let opening = async {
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
                )
                .await
            };
            let (raft, port) = tokio::select! {
                opened = extend_start(opening) => opened?,
                () = &mut stop => return Ok(()),
            };
            others = Some(Arc::new(Others::of(&raft, dialer.clone())));
            let links = Links::to_peer_ports(dialer);
            (Store::Raft(raft), Some(port), links)
        }
        (backend, _) => {
            let links = Links::to_client_ports(member::speaking(settings.tls.as_ref(), None));
            (open_store(backend, settings.blocks).await?, None, links)
        }
    };
    let options = Options {
        advertised: advertised(settings, &ports.served.clients),
        peers: settings.forward_writes.then(|| Arc::new(links) as _),
        audit: settings
            .group
            .as_ref()
            .zip(others.clone())
            .map(|(cluster, others)| Audit {
                others,
                every: cluster.audit.every,
                after_compactions: cluster.audit.after_compactions,
            }),
        scratch: settings.home.scratch(),
        ..settings.options.clone()
    };
    let serving = Serving {
        settings,
        store: store.clone(),
        peer_port,
        others,
    };
    let outcome = serving.run(options, ports.served, stop).await;
    let closed = store.close().await.map_err(Error::from);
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
    peer_port: Option<PeerPort>,
    others: Option<Arc<Others>>,
}

impl Serving<'_> {
    async fn run(
        &self,
        options: Options,
        ports: Ports,
        mut stop: Pin<&mut impl Future<Output = ()>>,
    ) -> Result<()> {
        let settings = self.settings;
        let limits = settings.limits(raise_connection_limit(settings));
        let leadership = self.store.member().map(|raft| raft.leadership());
        let instance = tokio::select! {
            // A member may first have to receive a Raft snapshot.
            opened = extend_start(self.open(options.clone())) => opened.context("cannot open the keyspace")?,
            never = server::attend(&ports.watched, &limits, leadership.clone()) => match never {},
            () = &mut stop => return Ok(()),
        };
        if let (Some(cluster), Some(others)) = (&settings.group, &self.others)
            && cluster.audit.at_start
        {
            // Limit the wait, so that a peer with a slow disk cannot delay serving.
            let others = others.within(options.request_timeout);
            tokio::select! {
                checked = extend_start(check_keyspace(&instance, &others)) => checked?,
                never = server::attend(&ports.watched, &limits, leadership) => match never {},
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
        notify_init("READY=1");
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
        };
        let version = settings.version;
        let traffic = self.peer_port.as_ref().map(PeerPort::traffic);
        let metrics = Metrics::new(version, settings.slow_after, traffic.unwrap_or_default());
        match settings.tenants {
            None => server::run(ports, instance.clone(), metrics, limits, shutdown).await,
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
                let tenants = Certified::new(rule, store, options, open_max, operators, taking);
                let (stop, stopped) = oneshot::channel();
                let closing = tokio::spawn(tenants.clone().close_idle(stopped));
                server::run(ports, tenants, metrics, limits, shutdown).await;
                drop(stop);
                closing.await.context("cannot close the tenant instances")?;
            }
        }
        if let Some(port) = &self.peer_port {
            port.drained().await;
        }
        instance.close().await;
        if let Some(raft) = self.store.member() {
            raft.hand_over().await;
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
                Err(error) if self.peer_port.is_some() && is_passing(&error) => {
                    if !has_warned {
                        tracing::warn!(%error, "waiting for a quorum of cluster members");
                    }
                    has_warned = true;
                    tokio::time::sleep(OPEN_PAUSE).await;
                }
                opened => return opened,
            }
        }
    }
}

/// Fails if the keyspace differs from that of another member. Unreachable members are skipped.
async fn check_keyspace(instance: &Instance, others: &Others) -> Result<()> {
    let compared = instance.compare(others).await;
    let compared = compared.context("--initial-corrupt-check cannot compare the members")?;
    match compared.is_alike() {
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

/// Awaits a slow startup step while extending systemd's start timeout.
pub(crate) async fn extend_start<T>(work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    let extension = format!("EXTEND_TIMEOUT_USEC={}", START_EXTENSION.as_micros());
    loop {
        notify_init(&extension);
        if let Ok(done) = tokio::time::timeout(START_EXTENSION_PAUSE, &mut work).await {
            return done;
        }
    }
}

/// Sends a state notification to systemd, if it started this server as a `Type=notify` service.
fn notify_init(state: &str) {
    let Some(path) = env::var_os("NOTIFY_SOCKET") else {
        return;
    };
    let path = path.as_encoded_bytes();
    let address = match path.strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(OsStr::from_bytes(path)),
    };
    let sent = address
        .and_then(|address| UnixDatagram::unbound()?.send_to_addr(state.as_bytes(), &address));
    if let Err(error) = sent {
        tracing::warn!(%error, state, "failed to notify the init system");
    }
}

/// Returns whether a retry may succeed.
fn is_passing(error: &Error) -> bool {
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
struct Bound {
    served: Ports,
    peers: Vec<Listener>,
}

async fn bind(settings: &Settings) -> Result<Bound> {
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
    Ok(Bound {
        peers: match cluster {
            Some(cluster) => bind_all(&cluster.listen, of_peers).await?,
            None => Vec::new(),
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
pub(crate) async fn open_store(backend: Home, blocks: BlockCache) -> Result<Store> {
    let path = match backend {
        Home::Memory => return Ok(Store::Memory(Memory::new())),
        Home::Fdb(options) => {
            let opened = Fdb::open(&options).await.map_err(Error::from);
            return Ok(Store::Fdb(
                opened.context("cannot open the FoundationDB store")?,
            ));
        }
        Home::Local(path) | Home::Raft(path) => path,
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

/// Listeners for SIGTERM and SIGINT.
pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    /// Installs the signal handlers.
    pub(crate) fn listen() -> Result<Self> {
        let listen = |kind| signal(kind).context("cannot listen for signals");
        Ok(Self {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
        })
    }

    /// Waits for the next signal.
    pub(crate) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }

    /// Waits for the first signal. A second signal exits the process immediately.
    pub(crate) async fn first(mut self) {
        self.next().await;
        tracing::info!("shutting down; send a second signal to exit immediately");
        tokio::spawn(async move {
            self.next().await;
            std::process::exit(i32::from(EXIT_INTERRUPTED));
        });
    }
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

/// Raises the open file limit to the hard limit and returns it. `None` means unlimited.
pub(crate) fn raise_file_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    let raised = Rlimit {
        current: limit.maximum,
        maximum: limit.maximum,
    };
    match setrlimit(Resource::Nofile, raised) {
        Ok(()) => limit.maximum,
        Err(_) => limit.current,
    }
}

/// Raises the open file limit and returns the maximum number of client connections.
fn raise_connection_limit(settings: &Settings) -> usize {
    let current = raise_file_limit();
    let tables = match settings.home {
        Home::Raft(_) | Home::Local(_) => OPEN_FILES_MAX,
        Home::Fdb(_) | Home::Memory => 0,
    };
    let members = match &settings.group {
        Some(cluster) if !cluster.listen.is_empty() => PEER_CONNECTIONS_MAX,
        _ => 0,
    };
    let files = current.and_then(|files| usize::try_from(files).ok());
    files.map_or(usize::MAX, |files| left_for_clients(files, tables, members))
}

/// Returns how many descriptors remain for clients after reserving some for store tables and peers.
fn left_for_clients(files: usize, tables: usize, members: usize) -> usize {
    let left = files.saturating_sub(RESERVED_DESCRIPTORS + tables.min(files / 4));
    // With a low limit, clients still get half, because peers rarely use their whole share.
    (left - members.min(left / 2)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A store fails if it runs out of file descriptors.
    #[test]
    fn clients_leave_descriptors_for_tables_and_members() {
        let left = |files| left_for_clients(files, OPEN_FILES_MAX, PEER_CONNECTIONS_MAX);
        let kept = RESERVED_DESCRIPTORS + OPEN_FILES_MAX + PEER_CONNECTIONS_MAX;
        for files in [4096, 1 << 20] {
            assert_eq!(left(files), files - kept);
        }
        assert!(left(1024) > 256);
        assert_eq!(left(0), 1);
    }
}
