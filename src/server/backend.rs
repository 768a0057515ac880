//! Opens the store of a server, and the connections to its peers.

use super::membership::manager::check_sole_voter;
use super::membership::{copied_backup, member};
use super::phase::Phase;
use super::settings::ClusterConfig;
use super::start::Server;
use super::storage::{check_restore_finished, open_store};
use super::takeover::restore_id;
use crate::api::probes::Starting;
use crate::mvcc::Options;
use crate::mvcc::instance::corruption_check::CorruptionCheck;
use crate::net::transport::dialer::Dialer;
use crate::peer::forward::Links;
use crate::peer::raft::{PeerHashClient, PeerPort};
use crate::store::Store;
use crate::store::raft::Raft;
use anyhow::{Context, Result};
use std::sync::Arc;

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

impl Server<'_> {
    /// Opens the store. Returns `None` if the server is asked to stop while it waits.
    pub(super) async fn open_store(&self) -> Result<Option<Opened>> {
        match &self.settings.cluster {
            Some(cluster) => self.unless_stopped(self.open_raft(cluster)).await,
            None if self.creates_instance => {
                let store = open_store(self.settings.backend.clone(), self.settings.block_cache);
                Ok(Some(self.without_raft(store.await?)))
            }
            None => {
                let waiting = self.witness.wait_for_instance(self.settings, &self.phases);
                let store = self.unless_stopped(waiting).await?;
                Ok(store.map(|store| self.without_raft(store)))
            }
        }
    }

    fn without_raft(&self, store: Store) -> Opened {
        let dialer = member::tls_dialer(self.settings.tls.as_ref(), None);
        Opened {
            store,
            peer_port: None,
            others: None,
            links: Arc::new(Links::to_client_ports(dialer)),
        }
    }

    async fn open_raft(&self, cluster: &ClusterConfig) -> Result<Opened> {
        // A managed server may wait for a long time before it becomes a member.
        if let Some(manager) = &self.manager {
            let starting = Phase::Starting {
                probes: Starting::default(),
                refusal: Some(manager.refusal()),
            };
            self.phases.enter(starting).await;
        }

        let dialer = match &self.manager {
            Some(manager) => manager.dialer(),
            None => member::dialer(cluster),
        };
        let (raft, port) = self.start_member(cluster, dialer.clone()).await?;
        Ok(Opened {
            others: Some(Arc::new(PeerHashClient::of(&raft, dialer.clone()))),
            links: Arc::new(Links::to_peer_ports(dialer)),
            store: Store::Raft(raft),
            peer_port: Some(port),
        })
    }

    /// Starts the Raft member.
    ///
    /// If a backup was copied over the data directory, that is resolved first, which may change the
    /// directory. A restored member or one that uses discovery then learns who its peers are.
    async fn start_member(
        &self,
        cluster: &ClusterConfig,
        dialer: Dialer,
    ) -> Result<(Raft, PeerPort)> {
        let name = &self.settings.options.name;
        let blocks = self.settings.block_cache;
        let peers = &self.peer_ports;
        let may_repair = self.settings.may_repair;
        let directory = self.settings.backend.directory();

        if let Some(path) = directory
            && !Raft::is_member(path)
        {
            check_restore_finished(path, &self.settings.instance).await?;
        }

        if let Some(manager) = &self.manager {
            if let Some(path) = directory {
                copied_backup::settle_managed(path, cluster).await?;
            }
            return manager.open(peers, blocks, may_repair).await;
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
        member::open(path, name, cluster, dialer, peers, blocks, may_repair).await
    }
}

impl Opened {
    /// Returns the options with which `server` opens an instance in this store.
    pub(super) fn instance_options(&self, server: &Server<'_>) -> Options {
        let settings = server.settings;
        let cluster = settings.cluster.as_ref().zip(self.others.clone());
        Options {
            advertised: server.advertised.clone(),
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
