//! Manages the membership of a cluster with `--cluster-size`, or of a cluster in memory (ADR 45).
//!
//! A member ID belongs to one data directory. A server with an empty directory picks a random ID,
//! and announces it on its peer ports until the leader has added it.
//!
//! - `decide`: all decisions, without I/O. The other modules gather the facts and act.
//! - `start`: joins a cluster, or bootstraps one if no server has data.
//! - `stopped`: starts a member, or sets it aside.
//! - `recover`: responds to `force-new-cluster --online`.
//! - `running`: changes the membership, and watches the other servers.
//! - `leaving`: delays the exit until the cluster can spare the server.
//! - `archive`: reads and restores `--restore-from`.
//! - `archive_check`: compares that archive with the member.
//! - `request`: how `force-new-cluster --online` reaches the server.

#[cfg(feature = "backup")]
mod archive;
#[cfg(feature = "backup")]
mod archive_check;
mod decide;
mod leaving;
mod recover;
pub(crate) mod request;
mod running;
mod start;
mod stopped;

pub(crate) use decide::advice::{BUMP_ADVICE, Choice};
pub(crate) use decide::recovery::{Keep, Request};

use super::member;
use crate::advice::procedures::replace_member;
use crate::advice::{Advice, Explanation};
use crate::api::refusal::Refusal;
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::clock::now_ms;
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::dialer::Dialer;
use crate::peer::raft::{Described, PeerPort};
use crate::server::listeners::texts;
use crate::server::settings::membership::{Membership, Server, read_size};
use crate::server::settings::{ClusterConfig, Settings};
use crate::server::takeover::keep_etcd_out;
use crate::store::StoreError;
use crate::store::local::BlockCache;
use crate::store::raft::directory::{marker, replaced};
use crate::store::raft::running::liveness::{Liveness, load_served};
use crate::store::raft::{Contents, Management, Members, Policy, Raft, Stopped, member_id};
use anyhow::Result;
use decide::phase::{Event, Phase};
use decide::review::{Verdict, review};
use decide::survey::{Reply, Survey};
use futures_util::future::join_all;
use parking_lot::Mutex;
use recover::Subject;
use std::fs::File;
use std::future::pending;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

/// The pause between two rounds in which a server looks at the others.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long a server waits before it reports to its clients and its log what it waits for.
pub(in crate::server) const REPORT_DELAY: Duration = Duration::from_secs(3);
/// How often the log repeats that.
const WARNING_INTERVAL: Duration = Duration::from_secs(15);

/// How long a member waits for a reply. Resolving a name can take much longer.
const SURVEY_TIMEOUT: Duration = Duration::from_secs(10);

/// Manages the successive members of one server.
pub(in crate::server) struct Manager {
    server: Server,
    /// The server's own instance.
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
    /// The lock that shows `force-new-cluster --online` that this server takes requests.
    directory: Mutex<Option<File>>,
    phase: watch::Sender<Phase>,
}

impl Manager {
    /// Returns `None` if an operator manages the membership. `memory` is the data directory of a
    /// member in memory.
    pub(in crate::server) fn of(settings: &Settings, memory: Option<PathBuf>) -> Option<Arc<Self>> {
        let config = settings.cluster.as_ref()?;
        let is_in_memory = memory.is_some();
        let (path, membership) = match memory {
            Some(path) => (path, Membership::of_all(config)),
            None => (
                settings.backend.directory()?.to_owned(),
                settings.membership.clone()?,
            ),
        };

        let name = settings.options.name.clone();
        let urls = texts(config.initial.get(&name).unwrap_or(&config.advertised));
        let first = membership
            .servers
            .first()
            .map_or(&urls, |server| &server.urls);
        let status = Arc::new(Management {
            site: member_id(first, "", None),
            urls: urls.clone(),
            liveness: Liveness::new(now_ms()).into(),
            ..Management::default()
        });
        status.size.store(membership.size, Ordering::Relaxed);

        let policy = Policy {
            is_strict: true,
            learners_max: membership.servers.len(),
        };

        Some(Arc::new(Self {
            server: Server { name, urls },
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
            directory: Mutex::default(),
            phase: watch::Sender::default(),
        }))
    }

    /// Moves to the next phase, and returns the previous one.
    fn advance(&self, event: Event) -> Phase {
        let mut before = Phase::default();
        self.phase.send_modify(|phase| {
            before = *phase;
            *phase = phase.after(event);
        });
        before
    }

    pub(in crate::server) fn dialer(&self) -> Dialer {
        self.dialer.clone()
    }

    /// Starts the member in the data directory, or else waits until this server becomes one.
    pub(in crate::server) async fn open(
        self: &Arc<Self>,
        peer_ports: &Acceptor,
        blocks: BlockCache,
        may_repair: bool,
    ) -> Result<(Raft, PeerPort)> {
        self.refresh_desired();

        // The server may have run another member before, whose status no longer applies.
        self.status.shortfall.lock().take();
        self.status.no_space.lock().take();
        self.status.revision.lock().take();
        *self.status.committed_elsewhere.lock() = (0, 0);

        let mut identity = loop {
            self.on_disk(replaced::finish).await?;
            let contents = self.on_disk(Contents::of).await?;
            self.status.liveness.lock().served_ms = load_served(&self.path);
            self.lock_for_requests();
            // A server may wait for long before it opens its store. It tries again then, and reports
            // a failure.
            if contents != Contents::Nothing && !self.is_in_memory {
                let _ = keep_etcd_out(&self.path);
            }

            let identity = match contents {
                Contents::Member if !self.restarts_itself() => Some(member::Identity::default()),
                Contents::Member => self.review_member(peer_ports).await?,
                _ => {
                    let has_data = contents == Contents::Data;
                    self.find_cluster(peer_ports, has_data).await?
                }
            };
            if let Some(identity) = identity {
                break identity;
            }
        };

        identity.management = Some(self.status.clone());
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
            peer_ports,
            blocks,
            may_repair,
        )
        .await?;

        let members = raft.members().borrow().clone();
        if let Err(error) = self.check_owner(&members, raft.id()) {
            raft.close().await.map_err(Error::from)?;
            return Err(error.into());
        }

        let manager = self.clone();
        let member = raft.clone();
        let traffic = port.traffic();
        self.advance(Event::Started);
        crate::runtime::task::spawn(async move {
            tokio::select! {
                _ = member.failed() => {}
                never = manager.report_connections(&member, &traffic) => never,
                never = manager.leave(&member) => never,
                never = manager.lead(&member, &traffic) => never,
                never = manager.watch(&member) => never,
                never = manager.note_quorum(&member) => never,
                never = manager.respond_while_running(&member) => never,
                never = manager.check_archive(&member) => never,
                never = manager.watch_backup(Subject::Running(&member)) => never,
            }
        });
        Ok((raft, port))
    }

    /// Fails if the directory is that of another server, which may be running with the same member ID.
    fn check_owner(&self, cluster: &Members, id: u64) -> Result<(), UsageError> {
        let own = cluster.members.get(&id);
        let mut servers = self.membership.servers.iter();
        match servers.find(|server| own.is_some_and(|own| server.hosts(own))) {
            Some(owner) if owner.name != self.server.name => Err(UsageError::new(format!(
                "{} has the data of the server {}, but this is {}: give each server its own data \
                 directory back, or move this one aside",
                self.path.display(),
                owner.name,
                self.server.name
            ))),
            _ => Ok(()),
        }
    }

    /// Asks the other servers that `is_wanted` accepts, on behalf of the member `caller`.
    async fn survey(&self, caller: u64, is_wanted: impl Fn(&Server) -> bool) -> Vec<Reply<'_>> {
        let others = self.others().filter(|server| is_wanted(server));
        join_all(Vec::from_iter(
            others.map(|server| self.ask(caller, server)),
        ))
        .await
    }

    /// Asks all other servers, and counts a slow one as silent.
    async fn survey_in_time(&self, caller: u64) -> Vec<Reply<'_>> {
        self.survey_some_in_time(caller, |_| true).await
    }

    async fn survey_some_in_time(
        &self,
        caller: u64,
        is_wanted: impl Fn(&Server) -> bool,
    ) -> Vec<Reply<'_>> {
        let mut requests = Vec::new();
        for server in self.others().filter(|server| is_wanted(server)) {
            requests.push(async move {
                let reply = timeout(SURVEY_TIMEOUT, self.ask(caller, server)).await;
                reply.unwrap_or_else(|_| Reply::new(server, Err("the request timed out".into())))
            });
        }
        join_all(requests).await
    }

    fn others(&self) -> impl Iterator<Item = &Server> {
        (self.membership.servers.iter()).filter(|server| server.name != self.server.name)
    }

    /// Asks `server` at each of its URLs in turn, until one gives a valid reply.
    async fn ask<'a>(&self, caller: u64, server: &'a Server) -> Reply<'a> {
        let mut reply = Reply::new(server, Err(String::new()));
        for url in &server.urls {
            let outcome = Described::fetch(&self.dialer, url, Some(caller)).await;
            if let Ok(id @ 1..) = outcome.as_ref().map(Described::caller_id) {
                self.status.liveness.lock().note_contact(id, now_ms());
            }
            reply = Reply::new(server, outcome);
            if reply.is_ok() {
                break;
            }
        }
        reply
    }

    /// Returns whether all desired servers have responded.
    fn is_complete(&self, survey: &Survey<'_>) -> bool {
        self.refresh_desired()
            .iter()
            .all(|server| survey.get(server).is_some())
    }

    /// Finds out whether one of the silent servers accepts connections.
    async fn probe(&self, survey: &mut Survey<'_>) {
        let urls = survey.missing_urls();
        let probes = urls
            .iter()
            .map(|&(_, url)| timeout(SURVEY_TIMEOUT, self.dialer.is_listening(url)));
        let results = join_all(Vec::from_iter(probes)).await;

        let first_listening = results.iter().position(|result| *result == Ok(true));
        survey.listening = first_listening.map(|index| urls[index]);
    }

    /// Records the term and the index of an entry that another server has committed.
    fn note_committed(&self, entry: (u64, u64)) {
        let mut known = self.status.committed_elsewhere.lock();
        *known = entry.max(*known);
    }

    /// Locks the data directory, which shows `force-new-cluster --online` that a server takes its
    /// requests. The call is repeated, because a volume that is mounted later needs a new lock.
    fn lock_for_requests(&self) {
        if self.restarts_itself()
            && let Some(lock) = request::lock_directory(&self.path)
        {
            *self.directory.lock() = Some(lock);
        }
    }

    /// Returns whether the server outlives its member. Otherwise it exits with it.
    pub(in crate::server) fn restarts_itself(&self) -> bool {
        !self.is_in_memory && self.config.initial.contains_key(&self.server.name)
    }

    /// Returns the servers that should be members. It first reads the size again if that comes from
    /// a file, and updates the hash by which the peers check that they desire the same servers.
    fn refresh_desired(&self) -> &[Server] {
        let Membership {
            servers, size_file, ..
        } = &self.membership;
        if let Some(file) = size_file {
            let read = read_size(file, servers.len());
            let previous_error =
                std::mem::replace(&mut *self.size_error.lock(), read.clone().err());
            match read {
                Ok(size) if self.status.size.swap(size, Ordering::Relaxed) != size => {
                    tracing::info!(size, "the desired cluster size has changed");
                }
                Err(error) if previous_error.as_ref() != Some(&error) => {
                    tracing::warn!(file = %file.display(), error, "keeping the previous cluster size");
                }
                _ => {}
            }
        }

        let desired = &servers[..self.status.size.load(Ordering::Relaxed)];
        let urls = Vec::from_iter(desired.iter().flat_map(|server| server.urls.clone()));
        // The first server bootstraps, so the servers must also agree on which one that is, and on
        // whether it restores an archive.
        let first = format!("{} {}", desired[0].name, self.membership.restore.is_some());
        let hash = member_id(&urls, &first, None);
        self.status.desired.store(hash, Ordering::Relaxed);
        desired
    }

    /// Waits until the member may serve clients: it votes, and a cluster that it has just
    /// bootstrapped replicates its writes.
    pub(in crate::server) async fn ready(&self, raft: &Raft) {
        let phase = *self.phase.borrow();
        let is_ready = |cluster: &Members| {
            let needed = phase.voters_needed(self.status.size.load(Ordering::Relaxed));
            cluster.voters().any(|voter| voter.id == raft.id())
                && cluster.voters().count() >= needed
        };

        let mut members = raft.members();
        // A new size sends no notification, so the loop also polls.
        while !is_ready(&members.borrow_and_update()) {
            if let Ok(Err(_)) = timeout(POLL_INTERVAL, members.changed()).await {
                break;
            }
        }

        self.advance(Event::Ready);
        self.wait_until_connected(raft).await;
    }

    /// Returns the refusal that tells clients why the server is not ready.
    pub(in crate::server) fn refusal(&self) -> Refusal {
        let status = self.status.clone();
        Refusal::NoCluster(Arc::new(move || {
            let problem = status.problem.lock().clone();
            problem.unwrap_or_else(|| "the server is starting".into())
        }))
    }

    /// Stops the member, so that the server can decide what becomes of it.
    async fn stop(&self, raft: &Raft) -> ! {
        if self.restarts_itself() {
            self.advance(Event::MustStop);
        } else {
            raft.expel().await;
        }
        pending().await
    }

    /// Completes when the server must stop its member, and then start again.
    pub(in crate::server) async fn wait_for_release(&self) {
        let mut phase = self.phase.subscribe();
        let _ = phase.wait_for(|phase| *phase == Phase::Stopping).await;
        tracing::warn!("stopping the member, to compare its data with that of the other servers");
    }

    /// Prepares the next start, if the server goes on without the stopped member.
    pub(in crate::server) fn note_stopped(&self, raft: &Raft) {
        self.status.connected.lock().clear();
        let is_marked = marker::is_forked(&self.path) || marker::is_rolled_back(&self.path);
        if self.restarts_itself() && (is_marked || raft.was_removed()) {
            self.advance(Event::Excluded);
        } else {
            self.advance(Event::Stopped);
        }
    }

    /// Resets the phase after a member has stopped, and returns whether the server should start
    /// again. Because of that reset, a second call returns `false`.
    pub(in crate::server) fn take_restart(&self) -> bool {
        self.advance(Event::Reset) == Phase::Restarting
    }

    /// Runs blocking work on the data directory.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T> {
        let path = self.path.clone();
        Ok(crate::runtime::task::spawn_blocking(move || work(&path))
            .await?
            .map_err(Error::from)?)
    }
}

#[cfg(not(feature = "backup"))]
impl Manager {
    async fn restore(
        &self,
        _: &crate::store::raft::Member,
        _: Option<recover::Replacement<'_>>,
    ) -> Result<bool> {
        Ok(false)
    }

    async fn compare_archive(
        &self,
        _: Subject<'_>,
        _: Duration,
        _: Option<&request::Pending>,
    ) -> decide::recovery::Archived {
        decide::recovery::Archived::Nothing
    }

    async fn watch_backup(&self, _: Subject<'_>) -> ! {
        pending().await
    }

    async fn check_archive(&self, _: &Raft) -> ! {
        pending().await
    }
}

/// Fails if the member in `path` is an old copy from a time when it was the only voter.
///
/// Suppose that a cluster has grown from one member to three, and the first server is then started
/// from an early copy of its directory. It would elect itself and take writes beside the real
/// cluster. So it first asks the servers in `--initial-cluster`. This check is for a server without
/// `--cluster-size`, which has no manager to review its member.
pub(in crate::server) async fn check_sole_voter(
    path: &Path,
    name: &str,
    config: &ClusterConfig,
    dialer: &Dialer,
) -> Result<()> {
    let servers = Membership::of_all(config).servers;
    let Some(own) = servers.iter().find(|server| server.name == name) else {
        return Ok(());
    };
    if servers.len() <= 1 || !Stopped::was_sole_voter(path) {
        return Ok(());
    }

    let directory = path.to_owned();
    // Opening the member reports the error.
    let Ok(facts) =
        crate::runtime::task::spawn_blocking(move || Stopped::facts(&directory)).await?
    else {
        return Ok(());
    };

    let id = facts.id;
    let described = Described::of_member(facts, path);

    let mut requests = Vec::new();
    for server in servers.iter().filter(|server| *server != own) {
        let described = &described;
        requests.push(async move {
            // An ordinary restart must not wait for outdated names in the flags to resolve.
            let reply = timeout(
                dialer.timeout(),
                Described::fetch(dialer, &server.urls[0], Some(id)),
            );
            let reply = reply.await.ok().and_then(Result::ok);
            let reply = reply.filter(|other| counts_against_sole_voter(described, other));
            Reply::new(server, reply.ok_or(String::new()))
        });
    }

    let replies = join_all(requests).await;
    let is_current = review(&Survey::new(own, &described, &replies), false) == Verdict::Run;
    if is_current || described.report.is_forked || described.report.is_outdated {
        return Ok(());
    }

    let advice = Advice::new(format!(
        "{} is an outdated copy, because the other servers in --initial-cluster have gone on \
         without it",
        path.display()
    ))
    .note(
        "If you have run force-new-cluster to keep only this member, stop the other servers first",
    )
    .offer(replace_member("Otherwise", None));
    Err(UsageError(advice.into()).into())
}

/// Returns whether the reply `other` may show that the sole voter `own` is outdated. A reply from
/// another generation does not count, because `force-new-cluster` chooses between generations. The
/// exception is an ancestor of the voter's generation that still has a leader.
fn counts_against_sole_voter(own: &Described, other: &Described) -> bool {
    let own_generation = own
        .report
        .history
        .as_ref()
        .map(|history| &history.generation);
    let other_id = other
        .report
        .history
        .as_ref()
        .map(|history| history.generation.id);
    if own_generation.map(|generation| generation.id) == other_id {
        return true;
    }

    let is_ancestor = own_generation
        .zip(other_id)
        .is_some_and(|(generation, id)| generation.ancestors.contains(&id));
    is_ancestor && other.report.has_leader
}

/// Logs a problem once it has lasted for a while, and then from time to time.
#[derive(Default)]
struct Warnings {
    due: Option<Instant>,
}

impl Warnings {
    fn note(&mut self, problem: Option<Explanation>) {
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
