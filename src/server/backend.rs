//! Opens the store of a server, and the connections to its peers.

use super::discovery::Discovery;
use super::fdb_wait::Witness;
use super::listeners::advertised;
use super::manager::{Manager, check_sole_voter};
use super::settings::{ClusterConfig, Settings};
use super::storage::{check_restore_finished, open_store};
use super::systemd::extend_start;
use super::takeover::restore_id;
use super::{copied_backup, member};
use crate::api::probes::waiting_router;
use crate::api::server::{Ports, serve_refusals, serve_startup_probes};
use crate::mvcc::Options;
use crate::mvcc::instance::corruption_check::CorruptionCheck;
use crate::net::transport::dialer::Dialer;
use crate::net::transport::listener::Listener;
use crate::peer::forward::Links;
use crate::peer::raft::{PeerHashClient, PeerPort};
use crate::store::Store;
use crate::store::raft::Raft;
use anyhow::{Context, Result};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

/// The limit on client connections while the server only refuses requests.
const WAITING_CONNECTIONS_MAX: usize = 512;
const PROBLEM_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// What a server needs to open its store.
pub(super) struct Opener<'a> {
    pub settings: &'a Settings,
    /// Where a new member discovers the other initial members.
    pub discovery: Option<&'a Discovery>,
    /// What starts a Raft member whose cluster manages its own membership.
    pub manager: Option<&'a Arc<Manager>>,
    /// Whether a Raft member repairs its corrupt state.
    pub may_repair: bool,
    /// Whether the server creates its instance, instead of waiting for it.
    pub creates_instances: bool,
    /// What the server remembers of its instance in FoundationDB from an earlier connection.
    pub witness: &'a Witness,
}

/// An open store.
pub(super) struct Opened {
    pub store: Store,
    /// The peer ports of a Raft member.
    pub peer_port: Option<PeerPort>,
    /// The client that asks the other Raft members for their hashes.
    pub others: Option<Arc<PeerHashClient>>,
    /// The connections over which writes are forwarded to the leader.
    links: Arc<Links>,
}

impl Opener<'_> {
    /// Opens the store. Returns `None` if `stop` completes while the server waits.
    pub(super) async fn open(
        &self,
        peers: Vec<Listener>,
        ports: &Ports,
        stop: impl Future<Output = ()>,
    ) -> Result<Option<Opened>> {
        let settings = self.settings;
        let opened = match (settings.backend.clone(), &settings.cluster) {
            (_, Some(cluster)) => {
                let dialer = self
                    .manager
                    .map_or_else(|| member::dialer(cluster), |manager| manager.dialer());
                let opening = self.open_member(cluster, dialer.clone(), peers);
                let (raft, port) = tokio::select! {
                    opened = extend_start(opening) => opened?,
                    never = self.report_waiting(ports) => never,
                    () = stop => return Ok(None),
                };
                Opened {
                    others: Some(Arc::new(PeerHashClient::of(&raft, dialer.clone()))),
                    links: Arc::new(Links::to_peer_ports(dialer)),
                    store: Store::Raft(raft),
                    peer_port: Some(port),
                }
            }
            (backend, _) => {
                let dialer = member::tls_dialer(settings.tls.as_ref(), None);
                let store = if self.creates_instances {
                    open_store(backend, settings.block_cache).await?
                } else {
                    tokio::select! {
                        store = extend_start(self.witness.wait_for_instance(settings)) => store?,
                        never = self.report_missing(ports) => never,
                        () = stop => return Ok(None),
                    }
                };
                Opened {
                    links: Arc::new(Links::to_client_ports(dialer)),
                    store,
                    peer_port: None,
                    others: None,
                }
            }
        };
        Ok(Some(opened))
    }

    /// Serves probes and refuses clients, while a server waits to become a member.
    async fn report_waiting(&self, ports: &Ports) -> ! {
        let Some(manager) = self.manager else {
            pending::<!>().await;
        };
        let limits = self.settings.limits(WAITING_CONNECTIONS_MAX);
        tokio::select! {
            never = serve_startup_probes(&ports.watched, &limits, None) => never,
            never = manager.refuse(&ports.clients, &limits) => never,
        }
    }

    /// Serves probes and refuses clients, while a server waits for its instance in FoundationDB.
    async fn report_missing(&self, ports: &Ports) -> ! {
        let limits = self.settings.limits(WAITING_CONNECTIONS_MAX);
        let problem = &self.witness.problem;

        // An ordinary start finds the instance within moments, and clients that connect meanwhile
        // should be served then. They stay in the listeners' queues until a problem is known.
        while problem.lock().is_none() {
            tokio::time::sleep(PROBLEM_POLL_INTERVAL).await;
        }

        let problem = problem.clone();
        let reason = move || problem.lock().clone().unwrap_or_default();

        let listeners = [&ports.clients, &ports.http, &ports.watched]
            .into_iter()
            .flatten();
        let listeners = listeners.filter_map(Listener::again).collect();
        serve_refusals(waiting_router(reason), listeners, &limits).await;
        pending().await
    }

    /// Starts the Raft member.
    ///
    /// If a backup was copied over the data directory, that is resolved first, which may change the
    /// directory. A restored member or one that uses discovery then learns who its peers are.
    async fn open_member(
        &self,
        cluster: &ClusterConfig,
        dialer: Dialer,
        peers: Vec<Listener>,
    ) -> Result<(Raft, PeerPort)> {
        let name = &self.settings.options.name;
        let blocks = self.settings.block_cache;
        let directory = self.settings.backend.directory();

        if let Some(path) = directory
            && !Raft::is_member(path)
        {
            check_restore_finished(path, &self.settings.instance).await?;
        }

        if let Some(manager) = self.manager {
            if let Some(path) = directory {
                copied_backup::settle_managed(path, cluster).await?;
            }
            return manager.open(peers, blocks, self.may_repair).await;
        }

        let path = directory
            .context("a member needs a data directory")?
            .to_owned();
        copied_backup::settle(&path, cluster).await?;
        check_sole_voter(&path, name, cluster, &dialer).await?;
        let cluster = match (restore_id(&path)?, self.discovery) {
            (Some(id), _) => &member::restored(&path, name, cluster, id, &dialer).await?,
            (None, Some(discovery)) => &discovery.complete(&path, name, cluster).await?,
            (None, None) => cluster,
        };
        member::open(path, name, cluster, dialer, peers, blocks, self.may_repair).await
    }
}

impl Opened {
    /// Returns the options of an instance in this store, which is served on `clients`.
    pub(super) fn instance_options(&self, settings: &Settings, clients: &[Listener]) -> Options {
        let cluster = settings.cluster.as_ref().zip(self.others.clone());
        Options {
            advertised: advertised(settings, clients),
            peers: settings.forward_writes.then(|| self.links.clone() as _),
            audit: cluster.map(|(cluster, others)| CorruptionCheck {
                others,
                every: cluster.corruption_check.every,
                after_compactions: cluster.corruption_check.after_compactions,
            }),
            scratch: settings.backend.temp_dir(),
            ..settings.options.clone()
        }
    }
}
