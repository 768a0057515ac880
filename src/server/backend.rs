//! Opens the store of a server, and the connections to its peers.

use super::discovery::Discovery;
use super::listeners::advertised;
use super::settings::{Backend, ClusterConfig, Settings};
use super::systemd::extend_start;
use super::takeover::restore_id;
use super::{member, memory_group};
use crate::api::forward::Links;
use crate::api::raft::{PeerHashClient, PeerPort};
use crate::api::transport::dialer::Dialer;
use crate::api::transport::listener::Listener;
use crate::error::Error;
use crate::mvcc::Options;
use crate::mvcc::instance::corruption_check::CorruptionCheck;
use crate::store::Store;
use crate::store::disk_cache::{self, DiskCache};
use crate::store::fdb::Fdb;
use crate::store::local::{BlockCache, Local};
use crate::store::memory::Memory;
use crate::store::raft::Raft;
use anyhow::{Context, Result};
use std::path::PathBuf;
use std::sync::Arc;

/// What a server needs to open its store.
pub(super) struct Opener<'a> {
    pub settings: &'a Settings,
    /// Where a new member discovers the other initial members.
    pub discovery: Option<&'a Discovery>,
    /// The directory of a Raft member that keeps its data in memory.
    pub memory: Option<&'a memory_group::Directory>,
    /// Whether a Raft member repairs its corrupt state.
    pub may_repair: bool,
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
    /// Opens the store. Returns `None` if `stop` completes while a Raft member is starting.
    pub(super) async fn open(
        &self,
        peers: Vec<Listener>,
        stop: impl Future<Output = ()>,
    ) -> Result<Option<Opened>> {
        let settings = self.settings;
        let backend = self.memory.map(memory_group::Directory::backend);
        let backend = backend.unwrap_or_else(|| settings.home.clone());
        let opened = match (backend, &settings.group) {
            (Backend::Raft(path), Some(cluster)) => {
                let dialer = member::dialer(cluster);
                let opening = self.open_member(path, cluster, dialer.clone(), peers);
                let (raft, port) = tokio::select! {
                    opened = extend_start(opening) => opened?,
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
                Opened {
                    links: Arc::new(Links::to_client_ports(dialer)),
                    store: open_store(backend, settings.blocks).await?,
                    peer_port: None,
                    others: None,
                }
            }
        };
        Ok(Some(opened))
    }

    /// Starts the Raft member in `path`, after a restore or discovery has named its peers.
    async fn open_member(
        &self,
        path: PathBuf,
        cluster: &ClusterConfig,
        dialer: Dialer,
        peers: Vec<Listener>,
    ) -> Result<(Raft, PeerPort)> {
        let (name, blocks) = (&self.settings.options.name, self.settings.blocks);
        if self.memory.is_some() {
            return memory_group::open(path, name, cluster, dialer, peers, blocks).await;
        }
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
        let cluster = settings.group.as_ref().zip(self.others.clone());
        Options {
            advertised: advertised(settings, clients),
            peers: settings.forward_writes.then(|| self.links.clone() as _),
            audit: cluster.map(|(cluster, others)| CorruptionCheck {
                others,
                every: cluster.audit.every,
                after_compactions: cluster.audit.after_compactions,
            }),
            scratch: settings.home.temp_dir(),
            ..settings.options.clone()
        }
    }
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

/// Opens the cache of `--cache-dir`.
pub(super) async fn open_disk_cache(options: disk_cache::Options) -> Result<Arc<DiskCache>> {
    let context = format!("cannot use --cache-dir {}", options.directory.display());
    Ok(Arc::new(DiskCache::open(options).await.context(context)?))
}
