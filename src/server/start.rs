//! The life of a server: it binds its ports, opens its store, serves it, and closes it.
//!
//! Most servers go through the last three steps once. A server repeats them if its connection to
//! FoundationDB is interrupted, or if its manager has stopped the member to start it again. The
//! ports stay bound meanwhile.

use super::fdb_wait::{Witness, is_interruption};
use super::membership::discovery::Discovery;
use super::membership::manager::Manager;
use super::membership::{member, memory_group};
use super::phase::{Phase, Phases};
use super::process::file_limit::raise_connection_limit;
use super::process::resources::OwnedResources;
use super::process::systemd::extend_start;
use super::serving::Serving;
use super::settings::shard::NodeSettings;
use super::settings::{Backend, Settings};
use super::{listeners, shard, storage, takeover};
use crate::api::refusal::Refusal;
use crate::error::Error;
use crate::mvcc::Advertised;
use crate::net::limits::Limits;
use crate::net::transport::acceptor::Acceptor;
use crate::peer::raft::report_fork;
use crate::store::raft::Raft;
use crate::store::{Store, StoreError};
use anyhow::{Context, Result};
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

/// What differs between a server process and an embedded server.
#[derive(Clone, Copy)]
pub(super) struct Host<'a> {
    /// A function that is called with the URLs of the client ports when the server is ready.
    pub ready: &'a (dyn Fn(&[String]) + Sync),
    /// How long in-flight requests may run after shutdown begins.
    pub grace: Duration,
}

/// What a server keeps from the time when it binds its ports until it exits.
pub(super) struct Server<'a> {
    pub settings: &'a Settings,
    pub host: Host<'a>,
    /// Where a new member discovers the other initial members.
    pub discovery: Option<&'a Discovery>,
    /// What starts a Raft member whose cluster manages its own membership.
    pub manager: Option<Arc<Manager>>,
    /// What the server remembers of its instance in FoundationDB from an earlier connection.
    pub witness: Witness,
    /// Whether the server creates its instance if the store lacks it, instead of waiting for it.
    pub creates_instance: bool,
    pub limits: Limits,
    pub advertised: Advertised,
    pub phases: Phases,
    pub peer_ports: Acceptor,
    pub node: Option<shard::Node>,
    /// Completes when the server must exit.
    exit: Shared<BoxFuture<'static, ()>>,
}

/// Serves until `signal` completes or the store fails.
pub(super) async fn serve_until(
    settings: &Settings,
    discovery: Option<&Discovery>,
    node: Option<NodeSettings>,
    host: Host<'_>,
    signal: BoxFuture<'static, ()>,
) -> Result<()> {
    check_data_dir(settings)?;
    let memory_directory = memory_group::create_directory(settings)?;
    let memory_path = memory_directory.as_ref().map(|directory| directory.path());
    let manager = Manager::of(settings, memory_path);

    // Bind first, so that configuration errors surface before the data is touched.
    let limits = settings.limits(raise_connection_limit(settings));
    let bound = listeners::bind(settings, node).await?;
    let mut server = Server {
        settings,
        host,
        discovery,
        exit: wait_for_exit(signal, manager.clone()).boxed().shared(),
        manager,
        witness: Witness::default(),
        creates_instance: settings.creates_instances,
        limits,
        advertised: bound.advertised,
        phases: Phases::start(bound.ports, limits),
        peer_ports: bound.peer_ports,
        node: bound.node,
    };

    let outcome = server.run().await;
    server.close_client_ports().await;
    server.peer_ports.close().await;
    outcome
}

/// After the signal, a managed server keeps serving until its cluster can spare it.
async fn wait_for_exit(signal: BoxFuture<'static, ()>, manager: Option<Arc<Manager>>) {
    signal.await;
    if let Some(manager) = manager {
        manager.wait_until_spared().await;
    }
}

impl Server<'_> {
    async fn run(&mut self) -> Result<()> {
        let is_on_fdb = matches!(self.settings.backend, Backend::Fdb(_));
        loop {
            match self.serve_store().await {
                Err(error) if is_on_fdb && is_interruption(&error, self.creates_instance) => {
                    if self.is_exiting() {
                        return Ok(());
                    }
                    tracing::warn!("{error:#}, so this server connects again");
                    // If the instance is missing now, a restore may be about to bring it back. An
                    // empty one must not be created in its place.
                    self.creates_instance = false;
                }
                outcome => {
                    let manager = self.manager.as_ref();
                    if self.is_exiting() || !manager.is_some_and(|manager| manager.take_restart()) {
                        return outcome;
                    }
                }
            }
            self.phases.enter(Phase::Silent).await;
        }
    }

    /// Opens the store, serves it until the server is asked to stop or the store fails, and closes
    /// it.
    async fn serve_store(&self) -> Result<()> {
        let resources = OwnedResources::start(self.settings)?;
        let cache = match self.settings.disk_cache.clone() {
            Some(options) => Some(storage::open_disk_cache(options).await?),
            None => None,
        };
        let _removal = cache.as_ref().map(|cache| cache.removal());

        let Some(opened) = self.open_store().await? else {
            return Ok(());
        };
        let store = &opened.store;
        mark_data_dir_as_used(self.settings);
        if let Some(cache) = &cache {
            store.use_disk_cache(cache);
        }
        configure_store(store, self.settings)?;

        let serving = Serving::new(self, &opened, cache, resources.shared.clone());
        let outcome = serving.run().await;

        resources.stop().await;
        let closed = store.close().await.map_err(Error::from);
        let outcome = outcome.and(closed.context("cannot close the store"));

        if let Some(port) = opened.peer_port {
            port.close().await;
        }
        match store.member() {
            Some(raft) => self.after_member_stopped(raft, outcome).await,
            None => outcome,
        }
    }

    /// Decides what becomes of a server whose member has stopped with `outcome`.
    async fn after_member_stopped(&self, raft: &Raft, outcome: Result<()>) -> Result<()> {
        let manager = self.manager.as_ref();
        if let Some(reason) = raft.fork()
            && !manager.is_some_and(|manager| manager.restarts_itself())
        {
            self.stay_out_of_service(raft).await;
            return Err(Error::Store(StoreError::Unreadable(reason)).into());
        }

        if let Some(manager) = manager {
            manager.note_stopped(raft);
        }
        // A removed member has already logged the reason, and exits successfully, as in etcd.
        if raft.was_removed() { Ok(()) } else { outcome }
    }

    /// Refuses all requests until the signal, after the member's history has forked. The process
    /// stays so that probes and clients learn why, and so that it can have the CORRUPT alarm raised
    /// once the other members have a quorum.
    async fn stay_out_of_service(&self, raft: &Raft) {
        if self.is_exiting() {
            return;
        }

        // These ports will never respond again, so their clients must not be left waiting.
        self.peer_ports.close().await;
        self.phases.ports().control.close().await;
        if let Some(node) = &self.node {
            node.close().await;
        }
        self.phases.enter(Phase::Refusing(Refusal::Forked)).await;

        let report = async {
            if let Some(cluster) = &self.settings.cluster {
                report_fork(raft, &member::dialer(cluster)).await;
            }
            pending::<!>().await
        };
        tokio::select! {
            never = report => never,
            () = self.exit.clone() => {}
        }
    }

    /// Completes when the server must close its store, to exit or because its manager says so.
    pub(super) async fn stop_requested(&self) {
        let Some(manager) = &self.manager else {
            return self.exit.clone().await;
        };
        tokio::select! {
            biased;
            () = self.exit.clone() => {}
            () = manager.wait_for_release() => {}
        }
    }

    /// Runs a step of the start, however long it takes. Returns `None` if the server is asked to
    /// stop first.
    pub(super) async fn unless_stopped<T>(
        &self,
        step: impl Future<Output = Result<T>>,
    ) -> Result<Option<T>> {
        tokio::select! {
            done = extend_start(step) => done.map(Some),
            () = self.stop_requested() => Ok(None),
        }
    }

    /// Stops taking requests, and waits for those in flight. The ports stay bound if the server may
    /// start again.
    pub(super) async fn stop_serving(&self) {
        if self.is_exiting() {
            self.close_client_ports().await;
        } else {
            self.phases.enter(Phase::Silent).await;
        }
    }

    /// Closes all ports except those for peers.
    async fn close_client_ports(&self) {
        if let Some(node) = &self.node {
            node.close().await;
        }
        self.phases.close().await;
    }

    fn is_exiting(&self) -> bool {
        self.exit.peek().is_some()
    }
}

/// Fails if etcd's files in or beside the data directory may hold data that the server would ignore.
fn check_data_dir(settings: &Settings) -> Result<()> {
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
    Ok(())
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
