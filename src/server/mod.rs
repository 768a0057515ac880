//! Starts and stops a server. [`EmbeddedServer`] runs one inside another program.

// - `settings`: merges and validates flags, environment variables and the config file.
// - `embedded`: runs a server inside another program.
// - `temporary`: runs a server for as long as one command runs.
// - `temporary_directory`: a data directory that is deleted when its server stops.
// - `listeners`, `backend` and `serving`: the steps of a start. They bind the ports, open the
//   store, and open and serve the keyspace.
// - `fdb_wait`: lets a server outlast a restore or a failover of FoundationDB.
// - `namesake`: notices another server on FoundationDB that has the same name.
// - `storage`: opens a store that needs no peers, for a server or for a subcommand.
// - `resources`: the memory limit, the threads and the audit log that all instances share.
// - `memory_balance`: divides the memory limit while the server runs.
// - `memory_limit`: finds the memory that the machine and the cgroups allow.
// - `member`: starts a Raft member by bootstrapping, joining or restarting.
// - `copied_backup`: handles a backup that was copied over a member's data directory.
// - `peer_urls`: compares peer URLs by their addresses.
// - `manager`: starts the members of a cluster that manages its own membership.
// - `memory_group`: the data directory of a member in memory.
// - `out_of_service`: refuses all requests on a member whose history has forked.
// - `discovery`: finds the initial members through etcd's v3 discovery protocol.
// - `dns_discovery`: finds them in DNS SRV records.
// - `takeover`: takes over an etcd data directory.
// - `shard`: runs a gateway or a node of the sharded service, and `open_keyspaces` warns about
//   masters and groups without authentication.
// - `logging`: log filtering, formats and destinations.
// - `log_file`: rotates a log file.
// - `library_log`: forwards the log records of the storage libraries.
// - `signals`: the signals that stop a server or a subcommand.
// - `systemd`: readiness notifications for systemd.
// - `file_limit`: raises the limit on open files and derives the connection limit from it.

mod allocator;
mod backend;
pub(crate) mod copied_backup;
pub(crate) mod discovery;
pub(crate) mod dns_discovery;
mod embedded;
mod fdb_wait;
pub(crate) mod file_limit;
mod library_log;
mod listeners;
pub(crate) mod log_file;
pub(crate) mod logging;
pub(crate) mod manager;
pub(super) mod member;
mod memory_balance;
mod memory_group;
pub(crate) mod memory_limit;
mod namesake;
mod out_of_service;
mod peer_urls;
mod resources;
mod serving;
#[cfg_attr(doc, doc(hidden))]
pub mod settings;
pub(crate) mod shard;
pub(crate) mod signals;
mod storage;
pub(crate) mod systemd;
pub(crate) mod takeover;
pub(crate) mod temporary;
mod temporary_directory;
mod tenancy_record;

pub use embedded::{EmbeddedError, EmbeddedServer};
pub(crate) use storage::open_store;

use crate::api::server::{self, Ports};
use crate::api::tenant::Access;
use crate::error::Error;
use crate::net::transport::listener::Listener;
use crate::store::local::make_directory;
use crate::store::{Store, StoreError, fdb};
use anyhow::{Context, Result};
use backend::Opener;
use discovery::Discovery;
use fdb_wait::{Witness, is_interruption};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, FusedFuture, OptionFuture, select};
use listeners::{bind_again, bind_all};
use manager::Manager;
use resources::OwnedResources;
use serving::{Host, Serving};
use settings::shard::NodeSettings;
use settings::{Backend, Settings};
use signals::{Signals, hangup};
use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use systemd::notify_ready;

/// Serves until SIGTERM or SIGINT arrives or the store fails. With `discovery`, a new member first
/// discovers the other initial members. With `node`, the server is also a node of the sharded
/// service.
pub(crate) async fn serve(
    settings: &Settings,
    discovery: Option<&Discovery>,
    node: Option<NodeSettings>,
) -> Result<()> {
    abort_on_panic();
    let signals = Signals::listen()?;
    // Configurations of logrotate often send SIGHUP after they have moved a log, which would end
    // the process. The audit log does not need that signal, so the server catches and ignores it.
    let _ignored = settings.audit_log.as_ref().map(|_| hangup()).transpose()?;

    let host = Host {
        ready: &|_| notify_ready(),
        grace: server::SHUTDOWN_GRACE,
    };
    let outcome = serve_until(settings, discovery, node, host, signals.first().boxed()).await;
    fdb::shut_down();
    outcome
}

/// Serves until `signal` completes or the store fails.
async fn serve_until(
    settings: &Settings,
    discovery: Option<&Discovery>,
    node: Option<NodeSettings>,
    host: Host<'_>,
    signal: BoxFuture<'_, ()>,
) -> Result<()> {
    if let Some(path) = settings.backend.directory() {
        takeover::check_placeholder(path)?;
        takeover::check_beside(path)?;
    }
    // A server with `--cluster-size` may replace its own store, and must then still start.
    if settings.membership.is_some()
        && let Some(data_dir) = settings
            .etcd_dir
            .as_deref()
            .or(settings.backend.directory())
    {
        takeover::untie_placeholder(data_dir)?;
    }

    let memory_directory = memory_group::create_directory(settings)?;
    let manager = Manager::of(
        settings,
        settings.membership.clone(),
        memory_directory.as_ref().map(|directory| directory.path()),
    );
    // After the signal, a managed server keeps serving until its cluster can spare it.
    let spared = OptionFuture::from(manager.as_ref().map(|manager| manager.wait_until_spared()));
    let mut signal = pin!(signal.then(|()| spared).map(drop).boxed().fuse());

    // Bind first, so that configuration errors surface before the data is touched.
    let mut ports = bind(settings, node.clone()).await?;
    let witness = Witness::default();
    let mut creates_instances = settings.creates_instances;
    // Each round opens the store and serves it. Another round follows if the connection to
    // FoundationDB was interrupted, or if the manager has stopped its member to start it again.
    loop {
        let opener = Opener {
            settings,
            discovery,
            manager: manager.as_ref(),
            may_repair: settings.may_repair,
            creates_instances,
            witness: &witness,
        };
        let outcome = serve_store(opener, ports, host, signal.as_mut()).await;

        let is_on_fdb = matches!(settings.backend, Backend::Fdb(_));
        match outcome {
            Err(error) if is_on_fdb && is_interruption(&error, creates_instances) => {
                if signal.is_terminated() {
                    return Ok(());
                }
                tracing::warn!("{error:#}, so this server connects again");
                // If the instance is missing now, a restore may be about to bring it back. An empty
                // one must not be created in its place.
                creates_instances = false;
            }
            _ if signal.is_terminated() => return outcome,
            _ => {
                let restarts = manager
                    .as_ref()
                    .is_some_and(|manager| manager.take_restart());
                if !restarts {
                    return outcome;
                }
            }
        }
        ports = bind_again(|| bind(settings, node.clone())).await?;
    }
}

/// Opens the store, and serves it until `signal` completes or the store stops.
async fn serve_store(
    opener: Opener<'_>,
    ports: Listeners,
    host: Host<'_>,
    mut signal: impl FusedFuture<Output = ()> + Unpin,
) -> Result<()> {
    let Opener {
        settings,
        manager,
        creates_instances,
        witness,
        ..
    } = opener;
    let resources = OwnedResources::start(settings)?;
    let cache = match settings.disk_cache.clone() {
        Some(options) => Some(storage::open_disk_cache(options).await?),
        None => None,
    };
    let _removal = cache.as_ref().map(|cache| cache.removal());

    let released = wait_for_release(manager).boxed();
    let mut stop = select(&mut signal, released).map(drop).fuse();
    let Some(opened) = opener.open(ports.peers, &ports.served, &mut stop).await? else {
        return Ok(());
    };

    let store = opened.store.clone();
    mark_data_dir_as_used(settings);
    if let Some(cache) = &cache {
        store.use_disk_cache(cache);
    }
    configure_store(&store, settings)?;

    let options = opened.instance_options(settings, &ports.served.clients);
    let serving = Serving {
        settings,
        store: opened.store,
        cache,
        peer_port: opened.peer_port,
        others: opened.others,
        resources: resources.shared.clone(),
        memory_plan: settings.memory_plan,
        standby: settings.standby.clone(),
        access: Access {
            // If FoundationDB has gone back to an older state, a tenant may be missing only because
            // the restore has left it out. Its clients must not get a new, empty instance.
            creates: settings.access.creates && !witness.has_found_older(),
            ..settings.access.clone()
        },
        creates_instance: creates_instances,
        witness,
        tenancy_change: settings.tenancy_change,
        root_password: settings.root_password.clone(),
        leader_priority: settings.leader_priority,
        is_named_etcd: settings.is_named_etcd,
        manager,
        host,
    };
    let outcome = serving.run(options, ports.served, ports.node, stop).await;

    resources.stop().await;
    let closed = store.close().await.map_err(Error::from);

    // A member that has forked stays up to tell clients why, unless a manager deals with it.
    if let Some(raft) = store.member()
        && let Some(reason) = raft.fork()
        && !manager.is_some_and(|manager| manager.restarts_itself())
    {
        drop(serving);
        out_of_service::refuse_until(signal, settings, raft).await;
        return Err(Error::Store(StoreError::Unreadable(reason)).into());
    }

    if let (Some(manager), Some(raft), Some(port)) = (manager, store.member(), serving.peer_port) {
        port.close().await;
        manager.note_stopped(raft);
    }
    match store.member() {
        // A removed member has already logged the reason, and exits successfully, as in etcd.
        Some(member) if member.was_removed() => Ok(()),
        _ => outcome.and(closed.context("cannot close the store")),
    }
}

/// Completes when the manager releases its member, and never on a server without a manager.
async fn wait_for_release(manager: Option<&Arc<Manager>>) {
    match manager {
        Some(manager) => manager.wait_for_release().await,
        None => pending().await,
    }
}

/// Keeps etcd from starting in the data directory with an empty keyspace.
fn mark_data_dir_as_used(settings: &Settings) {
    let marked = match (settings.etcd_dir.as_deref(), settings.backend.directory()) {
        (Some(etcd_dir), _) => takeover::mark_as_used(etcd_dir),
        (None, Some(directory)) => takeover::keep_etcd_out(directory),
        (None, None) => Ok(()),
    };

    if let Err(error) = marked {
        // A full disk must not keep the server from starting, because only it can free space.
        tracing::warn!("{error:#}");
    }
}

/// Applies the settings that take effect on an open store, and warns about those that cannot.
fn configure_store(store: &Store, settings: &Settings) -> Result<()> {
    if let Store::Fdb(fdb) = store {
        if settings.reports_load {
            fdb.report_load();
        }
        if let Some(id) = &settings.datacenter {
            fdb.set_datacenter(id)
                .context("cannot set --fdb-datacenter-id")?;
        }
    }

    // The Raft log calls `fsync`, which does not flush the drive's cache on macOS.
    if cfg!(target_os = "macos") && settings.backend.directory().is_some() {
        tracing::warn!("syncs are not durable on macOS: use this server only for development");
    }

    if settings.skips_syncs {
        match store.member() {
            Some(raft) => raft.skip_syncs(),
            None => tracing::warn!("--unsafe-no-fsync has an effect only with --store raft"),
        }
    }
    Ok(())
}

/// The server's bound listeners.
struct Listeners {
    served: Ports,
    peers: Vec<Listener>,
    node: Option<shard::Node>,
}

/// Binds all ports of a server.
async fn bind(settings: &Settings, node: Option<NodeSettings>) -> Result<Listeners> {
    let tls = settings.tls.as_ref();
    let cluster = settings.cluster.as_ref();
    let peer_tls = cluster.and_then(|cluster| cluster.tls.as_ref());
    let mut certificates = tls.into_iter().chain(peer_tls);
    if let Some(path) = settings.backend.directory()
        && certificates.any(|options| options.self_signed.is_some())
    {
        // Self-signed certificates are written to the data directory before the store is opened.
        make_directory(path).map_err(Error::from)?;
    }

    // Bind the client ports last, so that all ports are open once a client port is.
    Ok(Listeners {
        peers: match cluster {
            Some(cluster) => bind_all(&cluster.listen, peer_tls).await?,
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

/// Aborts the process on any panic. Otherwise tokio would keep serving with part of the server in
/// an unknown state.
fn abort_on_panic() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        default_hook(panic);
        std::process::abort();
    }));
}
