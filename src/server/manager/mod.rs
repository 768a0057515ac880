//! Manages the membership of a cluster with `--cluster-size`, or of a cluster in memory (ADR 45).
//!
//! A member ID belongs to one data directory. A server with an empty directory picks a random ID,
//! and announces it on its peer ports until the leader has added it.
//!
//! - `survey`: asks the listed servers for their state.
//! - `start`: joins a cluster, or bootstraps one if no server has data.
//! - `archive`: restores a backup archive for such a bootstrap.
//! - `leader`: replaces, adds, promotes and removes members.
//! - `quorum`: finds out why a member has no leader.

#[cfg(feature = "backup")]
mod archive;
mod leader;
mod quorum;
mod start;
mod survey;

use super::member;
use super::settings::membership::{Membership, Server, read_size};
use super::settings::{ClusterConfig, Settings};
use crate::api::limits::Limits;
use crate::api::probes::refusing_router;
use crate::api::raft::{PeerPort, Traffic};
use crate::api::server::serve_refusals;
use crate::api::transport::dialer::Dialer;
use crate::api::transport::listener::Listener;
use crate::error::{Error, UsageError};
use crate::store::local::{BlockCache, aside};
use crate::store::raft::{
    Contents, Management, Members, Policy, Raft, is_rolled_back, member_id, quorum,
};
use anyhow::Result;
use parking_lot::Mutex;
use std::convert::Infallible;
use std::future::pending;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The pause between two rounds in which a server looks at the others.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long a server waits before it reports to its clients and its log what it waits for.
const REPORT_DELAY: Duration = Duration::from_secs(3);
/// How often the log repeats that.
const WARNING_INTERVAL: Duration = Duration::from_secs(15);

/// Manages the successive members of one server.
pub(super) struct Manager {
    name: String,
    /// The server's own instance.
    #[cfg(feature = "backup")]
    instance: String,
    path: PathBuf,
    config: ClusterConfig,
    membership: Membership,
    /// A cluster in memory has no size, and its servers exit when they are removed.
    is_in_memory: bool,
    dialer: Dialer,
    status: Arc<Management>,
    /// The last error from the file with the size.
    size_error: Mutex<Option<String>>,
    has_bootstrapped: AtomicBool,
    /// Whether the member lacks a quorum, and no member that responds has a newer log.
    is_best_survivor: AtomicBool,
    /// Whether the server starts a new member once the current one has stopped.
    restarts: AtomicBool,
}

impl Manager {
    /// Returns `None` if an operator manages the membership. `memory` is the data directory of a
    /// member in memory.
    pub(super) fn of(
        settings: &Settings,
        membership: Option<Membership>,
        memory: Option<PathBuf>,
    ) -> Option<Arc<Self>> {
        let config = settings.group.as_ref()?;
        let is_in_memory = memory.is_some();
        let (path, membership) = match memory {
            Some(path) => (path, Membership::of_all(config)),
            None => (settings.home.directory()?.to_owned(), membership?),
        };
        #[cfg(feature = "backup")]
        membership.restore.iter().for_each(archive::check);
        let status = Arc::new(Management::default());
        status.size.store(membership.size, Ordering::Relaxed);
        let policy = Policy {
            is_strict: true,
            learners_max: membership.servers.len(),
        };
        Some(Arc::new(Self {
            name: settings.options.name.clone(),
            #[cfg(feature = "backup")]
            instance: settings.instance.clone(),
            path,
            dialer: member::dialer(config),
            config: ClusterConfig {
                policy,
                ..config.clone()
            },
            membership,
            is_in_memory,
            status,
            size_error: Mutex::default(),
            has_bootstrapped: AtomicBool::default(),
            is_best_survivor: AtomicBool::default(),
            restarts: AtomicBool::default(),
        }))
    }

    pub(super) fn dialer(&self) -> Dialer {
        self.dialer.clone()
    }

    /// Starts the member in the data directory, or else waits until this server becomes one.
    pub(super) async fn open(
        self: &Arc<Self>,
        listeners: Vec<Listener>,
        blocks: BlockCache,
        may_repair: bool,
    ) -> Result<(Raft, PeerPort)> {
        self.desired();
        self.is_best_survivor.store(false, Ordering::Relaxed);
        while aside::is_release_requested(&self.path) {
            sleep(POLL_INTERVAL).await;
        }
        self.finish_aside().await?;
        if is_rolled_back(&self.path) {
            self.keep_aside("the data directory is an outdated copy")?;
            self.finish_aside().await?;
        }
        let identity = match self.on_disk(Contents::of).await? {
            Contents::Member => member::Identity::default(),
            contents => {
                self.find_cluster(&listeners, contents == Contents::Data)
                    .await?
            }
        };
        self.status.problem.lock().take();
        let config = ClusterConfig {
            joins: true,
            ..self.config.clone()
        };
        let may_repair = may_repair && !self.is_in_memory;
        let (raft, port) = member::start(
            self.path.clone(),
            identity,
            &config,
            self.dialer(),
            listeners,
            blocks,
            may_repair,
        )
        .await?;
        if let Err(error) = self.check_owner(&raft) {
            raft.close().await.map_err(Error::from)?;
            return Err(error.into());
        }
        raft.set_management(self.status.clone());
        let (manager, member, traffic) = (self.clone(), raft.clone(), port.traffic());
        tokio::spawn(async move {
            tokio::select! {
                _ = member.failed() => {}
                never = manager.manage(&member, &traffic) => match never {},
            }
        });
        Ok((raft, port))
    }

    /// Fails if the directory is that of another server, which may be running with the same member ID.
    fn check_owner(&self, raft: &Raft) -> Result<(), UsageError> {
        let own = raft.members().borrow().members.get(&raft.id()).cloned();
        let mut servers = self.membership.servers.iter();
        match servers.find(|it| own.as_ref().is_some_and(|own| it.hosts(own))) {
            Some(owner) if owner.name != self.name => Err(UsageError::new(format!(
                "{} has the data of the server {}, but this is {}: give each server its own data \
                 directory back, or empty this one",
                self.path.display(),
                owner.name,
                self.name
            ))),
            _ => Ok(()),
        }
    }

    async fn manage(&self, raft: &Raft, traffic: &Traffic) -> Infallible {
        let (mut warnings, mut earlier) = (Warnings::default(), raft.progress().applied);
        loop {
            let (desired, applied) = (self.desired(), raft.progress().applied);
            let leadership = *raft.leadership().borrow();
            let problem = match raft.has_current_leader() {
                true => None,
                false => self.find_problem(raft).await,
            };
            self.status.problem.lock().clone_from(&problem);
            warnings.note(match leadership.leads() {
                true => self.lead(raft, traffic, desired, earlier).await,
                false => problem,
            });
            earlier = applied;
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the servers that should be members, and publishes them to the peers.
    fn desired(&self) -> &[Server] {
        let Membership {
            servers, size_file, ..
        } = &self.membership;
        if let Some(file) = size_file {
            let read = read_size(file, servers.len());
            let before = std::mem::replace(&mut *self.size_error.lock(), read.clone().err());
            match read {
                Ok(size) if self.status.size.swap(size, Ordering::Relaxed) != size => {
                    tracing::info!(size, "the desired cluster size has changed");
                }
                Err(error) if before.as_ref() != Some(&error) => {
                    tracing::warn!(file = %file.display(), error, "keeping the previous cluster size");
                }
                _ => {}
            }
        }
        let desired = &servers[..self.status.size.load(Ordering::Relaxed)];
        let urls = Vec::from_iter(desired.iter().flat_map(|it| it.urls.clone()));
        // The first server bootstraps, so the servers must also agree on which one that is, and on
        // whether it restores an archive.
        let first = format!("{} {}", desired[0].name, self.membership.restore.is_some());
        let hash = member_id(&urls, &first, None);
        self.status.desired.store(hash, Ordering::Relaxed);
        desired
    }

    /// Waits until the member may serve clients: it votes, and a cluster that it has just
    /// bootstrapped replicates its writes.
    pub(super) async fn ready(&self, raft: &Raft) {
        if raft.members().borrow().members.len() == 1 && self.membership.servers.len() > 1 {
            // A directory from the time when the cluster had one member has a quorum by itself, so
            // the other servers are asked whether it is outdated.
            self.find_problem(raft).await;
        }
        let is_ready = |cluster: &Members| {
            let needed = match self.has_bootstrapped.load(Ordering::Relaxed) {
                true => quorum(self.status.size.load(Ordering::Relaxed)),
                false => 1,
            };
            cluster.voters().any(|it| it.id == raft.id()) && cluster.voters().count() >= needed
        };
        let mut members = raft.members();
        // A new size sends no notification, so the loop also polls.
        while !is_ready(&members.borrow_and_update()) {
            if let Ok(Err(_)) = tokio::time::timeout(POLL_INTERVAL, members.changed()).await {
                break;
            }
        }
        self.has_bootstrapped.store(false, Ordering::Relaxed);
    }

    /// Refuses clients with the reason why the server is not ready, until the future is dropped.
    pub(super) async fn refuse(&self, clients: &[Listener], limits: &Limits) -> Infallible {
        sleep(REPORT_DELAY).await;
        let status = self.status.clone();
        let reason = move || {
            status
                .problem
                .lock()
                .clone()
                .unwrap_or("the server is starting".into())
        };
        let clients = clients.iter().filter_map(Listener::again).collect();
        serve_refusals(refusing_router(reason), clients, limits).await;
        pending().await
    }

    /// Completes when `force-new-cluster --online` wants the directory of the best survivor.
    pub(super) async fn released(&self) {
        loop {
            sleep(POLL_INTERVAL).await;
            if !aside::is_release_requested(&self.path) {
                continue;
            }
            let problem = self.status.problem.lock().clone();
            if problem.is_some() && self.is_best_survivor.load(Ordering::Relaxed) {
                break;
            }
            let reason = problem
                .as_deref()
                .unwrap_or("the cluster has a quorum, or is electing a leader");
            aside::refuse_release(&self.path, reason);
        }
        tracing::warn!("releasing the data directory for force-new-cluster");
        self.restarts.store(true, Ordering::Relaxed);
    }

    /// Prepares the next start if the stopped member can never serve again.
    pub(super) fn stopped(&self, raft: &Raft) -> Result<()> {
        let is_listed = self.config.initial.contains_key(&self.name);
        if self.is_in_memory || !is_listed || !(raft.was_removed() || is_rolled_back(&self.path)) {
            return Ok(());
        }
        if raft.members().borrow().members.is_empty() {
            aside::discard_later(&self.path).map_err(Error::from)?;
        } else if raft.was_removed() {
            self.keep_aside("this member was removed from the cluster")?;
        }
        self.restarts.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Returns whether the server should start again.
    pub(super) fn restarts(&self) -> bool {
        self.restarts.swap(false, Ordering::Relaxed)
    }

    fn keep_aside(&self, reason: &str) -> Result<()> {
        let kept = aside::keep_later(&self.path).map_err(Error::from)?;
        tracing::warn!(
            kept = %kept.display(),
            reason,
            "moving the data aside and starting empty, which needs no command; delete that data when it is no \
             longer needed"
        );
        Ok(())
    }

    async fn finish_aside(&self) -> Result<()> {
        self.on_disk(aside::finish).await
    }

    /// Runs blocking work on the data directory.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: fn(&Path) -> Result<T, crate::store::StoreError>,
    ) -> Result<T> {
        let path = self.path.clone();
        Ok(tokio::task::spawn_blocking(move || work(&path))
            .await?
            .map_err(Error::from)?)
    }
}

/// Logs a problem once it has lasted for a while, and then from time to time.
#[derive(Default)]
struct Warnings {
    due: Option<Instant>,
}

impl Warnings {
    fn note(&mut self, problem: Option<String>) {
        let Some(problem) = problem else {
            self.due = None;
            return;
        };
        let now = Instant::now();
        if *self.due.get_or_insert(now + REPORT_DELAY) <= now {
            tracing::warn!("{problem}");
            self.due = Some(now + WARNING_INTERVAL);
        }
    }
}
