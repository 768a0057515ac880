//! A store that is replicated across several servers with Raft.
//!
//! These modules use no disk, socket or clock, so a simulator can run a whole cluster:
//!
//! - `entry`: encodes a batch as a log entry.
//! - `node`: one Raft node. It takes messages, ticks and proposals.
//! - `ready`: what the node needs sent, written and applied, and in which order.
//! - `log`: the read interface of the log.
//! - `proposals`, `read_index`: pending proposals and linearizable reads.
//! - `validate`: checks messages from peers.
//! - `fork`: detects that this member's history has forked from the leader's.
//! - `conf_change`: validates membership changes.
//! - `members`: the membership record.
//! - `apply`: applies committed entries to the state machine.
//! - `transfer`: chooses the successor of a leader whose data is corrupt.
//! - `repair`: the rules for replacing a corrupt state with the leader's.
//! - `queue`: bounded message queues.
//! - `sim`: a deterministic, single-threaded cluster simulator.
//!
//! These modules connect the node to I/O:
//!
//! - `wal`, `entry_cache`: the log on disk, and its tail in memory.
//! - `data_dir`: initializes and loads a member's data directory.
//! - `marker`: the files that keep a forked or rolled-back member from starting.
//! - `position`: the file from which a member starts if its state does not open.
//! - `bootstrap`: starts a cluster from existing data.
//! - `force_new_cluster`: recovers a single-member cluster after quorum loss.
//! - `offline`: reads the directory of a stopped server without modifying it.
//! - `driver`: the thread that drives the node.
//! - `snapshot`: snapshots for members that need entries already compacted from the log.
//!
//! ADR 13 explains why the order of writes, sends and applies is safe.

mod apply;
mod bootstrap;
mod conf_change;
mod data_dir;
mod driver;
mod entry;
mod entry_cache;
pub(crate) mod force_new_cluster;
mod fork;
mod log;
mod logger;
mod marker;
mod members;
mod node;
pub(crate) mod offline;
mod position;
mod proposals;
mod queue;
mod read_index;
mod ready;
mod repair;
#[cfg(test)]
mod sim;
mod snapshot;
#[cfg(test)]
pub(crate) mod tests;
mod transfer;
mod validate;
mod wal;

pub use self::entry::{Malformed, decode, encode};
pub use self::log::{Fit, Log, LogError, Point};
pub use self::members::{Member, Members, cluster_id, member_id};
pub use self::proposals::NotProposed;
pub use self::queue::{MessageReceiver, MessageSender, message_queue};
pub use ::raft::eraftpb;
pub use bootstrap::bootstrap_with_state;
pub use conf_change::{Change, NotChanged, Policy, Refused};
pub use force_new_cluster::{ForcedCluster, force_new_cluster};
pub(crate) use marker::HAS_FORKED;
pub use node::{Node, NodeStatus, Role, Settings};
pub use ready::{Committed, Effects, Payload, ReadyBatch, Write};
pub use snapshot::{Incoming, Outgoing};
pub use validate::Refusal;

use super::local::{BlockCache, Local, LocalView, POINT_KEY, is_corrupt_state, sync_directory};
use super::{
    ApplyError, Batch, ChangeNotifier, Consistency, Leadership, Limits, Progress, StoreError,
    Usage, closed,
};
use crate::stats::{Distribution, Histogram};
use ::raft::eraftpb::Message;
use arc_swap::ArcSwap;
use data_dir::DataDir;
use driver::{Driver, DriverRequest, Inbox, RepairStatus};
use futures_util::future::BoxFuture;
use marker::ALREADY_STARTED;
use repair::Attempts;
use snapshot::Arrived;
use std::collections::{HashMap, HashSet, VecDeque};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, OwnedMutexGuard, mpsc, oneshot, watch};
use transfer::Transfers;
use wal::Wal;

#[doc(hidden)]
pub use crate::store::compat::in_raft::*;

/// Identifies a pending request. The caller chooses the value, and the node returns it with the
/// result.
pub type Token = u64;

/// The ID of the Raft group in the WAL. A process has only one group for now.
const GROUP: u64 = 1;
/// The log's subdirectory in the data directory.
const LOG: &str = "log";
/// A marker file that exists until the data directory is fully initialized, in case the first start
/// is interrupted.
const BEGINNING: &str = "BEGINNING";
/// The initial index and term of a new cluster.
const FIRST: u64 = 1;
/// The capacity of the driver's request queue. Further callers wait.
const QUEUE_REQUESTS: usize = 1024;
/// The capacity of the driver's queue of peer messages. Further messages are dropped.
const QUEUE_MESSAGES: usize = 1024;
/// How long a read waits for a quorum.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a membership change waits for a leader and for other changes to finish. Also the
/// timeout of a leadership transfer.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a member that is shutting down waits for its leadership transfer.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before retrying a membership change that was blocked by another one.
const CHANGE_PAUSE: Duration = Duration::from_millis(100);

/// The transport to other members. Messages may be lost, delayed or duplicated.
pub trait RaftTransport: Send + Sync {
    /// Sends a message to its recipient without blocking. Returns `false` if the message was
    /// dropped.
    fn send(&self, message: Message) -> bool;

    /// Sends a snapshot to the recipient of its message without blocking.
    fn send_state(&self, state: Outgoing);

    /// Returns how long the connection to a member has been up. A connectionless transport returns
    /// the maximum duration.
    fn connected_for(&self, _: u64) -> Duration {
        Duration::MAX
    }

    /// Returns whether a member last reported free disk space, or `None` if it has not reported
    /// recently.
    fn has_room(&self, _: u64) -> Option<bool> {
        Some(true)
    }

    /// Returns the version that a member last announced, or `None` if it has not been reached.
    fn version_of(&self, _: u64) -> Option<u32> {
        None
    }
}

/// A transport that drops everything, for single-member clusters.
#[derive(Debug, Clone, Copy)]
pub struct NullTransport;

impl RaftTransport for NullTransport {
    fn send(&self, _: Message) -> bool {
        false
    }

    fn send_state(&self, _: Outgoing) {}
}

/// A member's identity, timing and other options.
#[derive(Debug, Clone)]
pub struct Options {
    /// The member ID. Never 0. An initialized data directory overrides this, the cluster ID and the
    /// initial members.
    pub id: u64,
    /// The cluster ID.
    pub cluster_id: u64,
    /// The initial members, including this one. The list must be the same on each of them. Empty
    /// for a member that joins an existing cluster to which it was added.
    pub founders: Vec<Member>,
    /// The heartbeat interval.
    pub heartbeat: Duration,
    /// The election timeout, in heartbeat intervals.
    pub election_heartbeats: usize,
    /// The restrictions on membership changes that this member enforces as leader.
    pub policy: Policy,
    /// The block cache of the state machine.
    pub blocks: BlockCache,
}

/// A handle to a cluster member. Clones are cheap and refer to the same member.
#[derive(Clone)]
pub struct Raft {
    id: u64,
    /// The data directory.
    path: Arc<Path>,
    local: Local,
    /// Weak, so that a handle does not keep connections open after the member has stopped.
    transport: Weak<dyn RaftTransport>,
    requests: mpsc::Sender<DriverRequest>,
    messages: MessageSender,
    states: mpsc::Sender<Arrived>,
    /// A partly received snapshot.
    staged: Arc<Mutex<Option<Incoming>>>,
    leadership: watch::Receiver<Leadership>,
    members: watch::Receiver<Members>,
    /// The initial index of the log, if the log had no entries when it was opened.
    empty_log_start: Option<u64>,
    progress: Arc<ArcSwap<Progress>>,
    /// Notifies of applied batches that other members proposed.
    remote_changes: Arc<ChangeNotifier>,
    write_times: Arc<Histogram>,
    /// Whether too few voters have free disk space to form a quorum.
    is_full: Arc<AtomicBool>,
    repairs: Arc<RepairStatus>,
}

/// Exclusive access to an incoming snapshot. When this is dropped, the received data is kept so
/// that the transfer can resume.
pub struct Stage {
    slot: OwnedMutexGuard<Option<Incoming>>,
    state: Option<Incoming>,
}

impl Stage {
    /// Returns the incoming snapshot, so that data can be added.
    pub fn state(&mut self) -> Option<&mut Incoming> {
        self.state.as_mut()
    }

    /// Deletes the received data after a failure. The next transfer starts from the beginning.
    pub fn discard(mut self) {
        if let Some(state) = self.state.take() {
            state.into_staged().discard();
        }
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        *self.slot = self.state.take();
    }
}

impl Raft {
    /// Opens a member in a data directory. An empty directory is initialized for an initial or
    /// joining member. The directory of a standalone server becomes a single-member cluster and
    /// keeps its data.
    ///
    /// # Errors
    ///
    /// Fails if the directory is in use, corrupt, inconsistent with `options`, or cannot be read or
    /// written.
    pub fn open(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
    ) -> Result<Self, StoreError> {
        Self::open_with(path, options, transport, false)
    }

    /// Like [`open`](Self::open). With `may_repair`, the member replaces a corrupt state with the
    /// leader's, whether it finds the corruption now or later.
    pub(crate) fn open_with(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
        may_repair: bool,
    ) -> Result<Self, StoreError> {
        let start = |opened| Self::start(path, options, transport.clone(), may_repair, opened);
        match Self::load(path, options).and_then(start) {
            Err(error) if may_repair && is_corrupt_state(&error) => {
                start(data_dir::open_placeholder(path, options.blocks, error)?)
            }
            started => started,
        }
    }

    /// Opens the state and the log, and initializes them if they are new.
    fn load(path: &Path, options: &Options) -> Result<(Local, DataDir), StoreError> {
        let mut wal = None;
        let local = Local::open_replica_after(path, options.blocks, || {
            marker::check(path)?;
            if path.join(LOG).exists() {
                wal = Some(Wal::open(&path.join(LOG))?);
            }
            Ok(())
        })?;
        let engine = local.shared().engine().map_err(StoreError::Fatal)?;
        let fault = |error| engine.store_error("reading the applied index", &error);
        let beginning = path.join(BEGINNING);
        let failed = |error: io::Error| {
            let directory = path.display();
            StoreError::Fatal(
                format!("cannot initialize the data directory {directory}: {error}").into(),
            )
        };
        let wal = match wal {
            Some(wal) => wal,
            None => {
                let marked = File::create(&beginning).and_then(|_| sync_directory(path));
                marked.map_err(failed)?;
                Wal::open(&path.join(LOG))?
            }
        };
        let data_dir = match engine.record(POINT_KEY).map_err(fault)? {
            Some(point) => DataDir::load(&engine, &wal, &point)?,
            None => DataDir::bootstrap(&engine, &wal, options)?,
        };
        if beginning.exists() {
            let done = fs::remove_file(&beginning).and_then(|()| sync_directory(path));
            done.map_err(failed)?;
        }
        Ok((local, data_dir))
    }

    /// Applies the committed entries and starts the driver thread.
    fn start(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
        may_repair: bool,
        (local, data_dir): (Local, DataDir),
    ) -> Result<Self, StoreError> {
        let shared = local.shared().clone();
        let DataDir {
            log,
            hard_state,
            point,
            members,
        } = data_dir;
        if log.is_half_forced(&point) {
            return Err(StoreError::Fatal(HALF_FORCED.into()));
        }
        let id = log.owner;
        if path.join(ALREADY_STARTED).exists() {
            return Err(StoreError::Fatal(bootstrapped_again(id).into()));
        }
        let committed = hard_state.commit;
        let (cut, cut_term) = log.cut();
        // The log may also be empty after a snapshot, but then it starts at a later term.
        let is_new = log.last_index() == cut && cut_term <= FIRST;
        let settings = Settings {
            id,
            opening: rand::random(),
            election_ticks: options.election_heartbeats,
            heartbeat_ticks: 1,
        };
        let write_times = log.write_times.clone();
        let is_alone = point.members.voters == [id];
        // Without this, a member that always restarts before filling enough memtables would never
        // compact its log.
        let durable = log.file_ends(point.index).collect();
        let mut node = Node::new(&settings, log, hard_state, point);
        if is_alone {
            node.campaign();
        }
        let (leadership, leadership_receiver) = watch::channel(Leadership {
            is_leader: false,
            leader: None,
            is_heard: true,
            term: 0,
            until: None,
        });
        let progress = Arc::new(ArcSwap::from_pointee(Progress::default()));
        let (members, members_receiver) = watch::channel(members);
        let (requests, received) = mpsc::channel(QUEUE_REQUESTS);
        let (messages, message_receiver) = message_queue(QUEUE_MESSAGES);
        let (states, arrived) = mpsc::channel(1);
        let staged = Arc::new(Mutex::new(None));
        let (reporting, reports) = mpsc::unbounded_channel();
        let remote_changes = Arc::new(ChangeNotifier::new());
        let election = options.election_heartbeats as u32;
        let is_full = Arc::<AtomicBool>::default();
        let repairs = Arc::<RepairStatus>::default();
        let mut driver = Driver {
            id,
            node,
            shared,
            path: path.into(),
            transport: transport.clone(),
            policy: options.policy,
            leadership,
            progress: progress.clone(),
            remote_changes: remote_changes.clone(),
            members,
            tick: options.heartbeat,
            election_timeout: options.heartbeat * election,
            waiting: HashMap::new(),
            next_token: 0,
            held: VecDeque::new(),
            unapplied: VecDeque::new(),
            unapplied_bytes: 0,
            applied_at: Instant::now(),
            sealed: VecDeque::new(),
            durable,
            reporting,
            staged: staged.clone(),
            arrived: None,
            refused: HashSet::new(),
            stop_deadline: None,
            is_full: is_full.clone(),
            yielded_at: None,
            transfers: Transfers::default(),
            attempts: may_repair.then(Attempts::default),
            repairs: repairs.clone(),
            closing: None,
        };
        let inbox = Inbox {
            requests: received,
            messages: message_receiver,
            states: arrived,
            reports,
        };
        // Catch up before exposing the membership, or a state in which some parts are ahead of
        // others.
        driver.catch_up(committed)?;
        driver.save_position();
        driver.watch_corruption()?;
        driver.leave_if_removed();
        local.start_reclaimer(path)?;
        driver::start(driver, inbox)?;
        Ok(Self {
            id,
            path: path.into(),
            local,
            transport: Arc::downgrade(&transport),
            requests,
            messages,
            states,
            staged,
            leadership: leadership_receiver,
            members: members_receiver,
            empty_log_start: is_new.then_some(cut),
            progress,
            remote_changes,
            write_times,
            is_full,
            repairs,
        })
    }

    /// Returns the member ID.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Returns the cluster ID.
    pub fn cluster_id(&self) -> u64 {
        self.members.borrow().cluster_id
    }

    /// Returns a receiver for the current membership and its changes.
    pub fn members(&self) -> watch::Receiver<Members> {
        self.members.clone()
    }

    /// Returns another member that is not known to support `version`, if there is one. A member that
    /// has not been reached since this one started may have any version.
    pub(crate) fn member_older_than(&self, version: u32) -> Option<Member> {
        let transport = self.transport.upgrade();
        let version_of = |id| transport.as_ref()?.version_of(id);
        // The transport takes locks of its own, so the membership is not borrowed meanwhile.
        let members = self.members.borrow().members.clone();
        let mut others = members.into_values().filter(|member| member.id != self.id);
        others.find(|member| version_of(member.id).is_none_or(|known| known < version))
    }

    /// Queues a message from a peer. The message is dropped if the queue's count or byte limit is
    /// reached.
    pub fn receive(&self, message: Message) {
        self.messages.send(message);
    }

    /// Returns whether this member has already applied everything in the message's snapshot, and
    /// does not need the snapshot for a repair.
    pub fn has_state(&self, message: &Message) -> bool {
        let is_repairing = self.can_repair() && self.corruption().is_some();
        !is_repairing && Point::of(message.get_snapshot()).index <= self.progress().applied
    }

    /// Starts or resumes receiving the message's snapshot. Returns `None` if another snapshot is
    /// being received or the sender is no longer the leader.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped or the staging area cannot be created.
    pub fn stage(&self, message: &Message) -> Result<Option<Stage>, StoreError> {
        // The node would ignore the message, and its snapshot must not replace a newer staged one.
        if message.term < self.leadership.borrow().term {
            return Ok(None);
        }
        let Ok(mut slot) = self.staged.clone().try_lock_owned() else {
            return Ok(None);
        };
        let point = Point::of(message.get_snapshot());
        let state = match slot.take() {
            Some(state) if state.is_at(&point) => state,
            other => {
                // Drop the old snapshot first, because both use the same location on disk.
                drop(other);
                let engine = self.local.shared().engine();
                let staged = engine.map_err(StoreError::Fatal)?.stage()?;
                Incoming::new(point, staged)
            }
        };
        Ok(Some(Stage {
            slot,
            state: Some(state),
        }))
    }

    /// Delivers a snapshot message with its data, which must be complete and durable.
    ///
    /// # Errors
    ///
    /// Fails if the member stops before it has processed the snapshot.
    pub async fn install(&self, message: Message, mut stage: Stage) -> Result<(), StoreError> {
        let (taken, response) = oneshot::channel();
        if let Some(state) = stage.state.take() {
            let arrived = Arrived {
                message,
                state,
                taken,
            };
            // A send fails only if the thread has exited, which the receiver below reports.
            let _ = self.states.send(arrived).await;
        }
        let lost = || StoreError::Unavailable("the snapshot was not installed".into());
        stage.state = response.await.map_err(|_| lost())?;
        // A stale snapshot would only waste disk space. Anything left after an error is removed at
        // the next start.
        let _ = tokio::task::spawn_blocking(move || stage.discard()).await;
        Ok(())
    }

    /// Returns whether too few voters have free disk space to form a quorum.
    pub fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// Returns whether this member's disk is nearly full.
    pub fn is_disk_full(&self) -> bool {
        self.local.shared().disk.lock().is_full
    }

    /// Describes the corruption that this member has found in its state, if any.
    pub(super) fn corruption(&self) -> Option<String> {
        self.local.shared().corruption()
    }

    /// Returns whether this member replaces its state if that is corrupt.
    pub(crate) fn can_repair(&self) -> bool {
        self.repairs.is_possible.load(Ordering::Relaxed)
    }

    /// Returns how often this member has replaced a corrupt state since it started.
    pub(crate) fn repairs(&self) -> u64 {
        self.repairs.completed.load(Ordering::Relaxed)
    }

    /// Returns a point-in-time view of the state with the given consistency.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped, or if a linearizable read does not reach a quorum in time.
    pub async fn view(&self, consistency: Consistency) -> Result<LocalView, StoreError> {
        // The only member of a cluster has applied every acknowledged write, so it can skip
        // ReadIndex.
        if consistency == Consistency::Linearizable && self.progress().alone_since.is_none() {
            let (reply, safe) = oneshot::channel();
            match tokio::time::timeout(
                READ_TIMEOUT,
                self.call_driver(DriverRequest::Read(reply), safe),
            )
            .await
            {
                Ok(safe) => safe.map_err(StoreError::Fatal)?,
                Err(_) => {
                    let reason = "the linearizable read timed out waiting for a quorum";
                    return Err(StoreError::Unavailable(reason.into()));
                }
            }
        }
        self.local.view()
    }

    /// Proposes a batch through the leader and waits until it is applied.
    ///
    /// # Errors
    ///
    /// Fails if the batch is too large, its guard fails, there is no leader, the outcome is unknown
    /// or the store has stopped.
    pub async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.limits().check(&batch)?;
        let (reply, response) = oneshot::channel();
        let response = self
            .call_driver(DriverRequest::Apply(batch, reply), response)
            .await;
        response.map_err(ApplyError::Fatal)?
    }

    /// Changes the membership through the leader. Returns once the change is visible in
    /// [`members`](Self::members).
    ///
    /// # Errors
    ///
    /// Fails if the change is rejected, there is no leader, the outcome is unknown or the store has
    /// stopped.
    pub async fn change(&self, change: Change) -> Result<(), NotChanged> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        let mut members = self.members();
        loop {
            members.mark_unchanged();
            let (reply, response) = oneshot::channel();
            let received = self
                .call_driver(DriverRequest::Change(change.clone(), reply), response)
                .await;
            match received.map_err(NotChanged::Fatal)? {
                Err(NotChanged::Refused(Refused::Busy) | NotChanged::NoLeader)
                    if Instant::now() < deadline =>
                {
                    // The usual cause is another change, so retry as soon as the membership
                    // changes.
                    let _ = tokio::time::timeout(CHANGE_PAUSE, members.changed()).await;
                }
                response => return response,
            }
        }
    }

    /// Stops the member because peers report that it was removed. A member that has applied its own
    /// removal is left running: it stops by itself after a grace period in which it still votes.
    pub async fn expel(&self) {
        if !self.members.borrow().was_removed(self.id) {
            self.stop(removed(self.id)).await;
        }
    }

    /// Handles a peer's report that this member has started before. A member with no record of that
    /// has lost its disk, including its acknowledged entries and its vote, so it is stopped.
    ///
    /// # Errors
    ///
    /// Returns the reason if the member was stopped or cannot decide yet.
    pub async fn remember(&self) -> Result<(), String> {
        // Read the progress before the membership: a member added in between can only connect
        // later.
        let progress = self.progress();
        let is_new = |begin: u64| progress.applied <= begin;
        let reason = if self.has_never_had_peers() {
            if progress.alone_since.is_none() {
                return Err(
                    "the Raft log may contain member additions that are not applied yet".to_owned(),
                );
            }
            bootstrapped_again(self.id)
        } else if self.empty_log_start.is_some_and(is_new) {
            already_started(self.id)
        } else {
            return Ok(());
        };
        marker::write(&self.path, ALREADY_STARTED, &reason);
        self.stop(reason.as_str().into()).await;
        Err(reason)
    }

    /// Returns whether this member bootstrapped alone and never added a member, so that no peer can
    /// know it. After force-new-cluster a member may have missed additions, but it has removed
    /// members.
    fn has_never_had_peers(&self) -> bool {
        let members = self.members.borrow();
        members.members.keys().eq([&self.id]) && members.removed.is_empty()
    }

    async fn stop(&self, reason: Arc<str>) {
        // A send fails only if the member has already stopped.
        let _ = self.requests.send(DriverRequest::Stop(reason)).await;
    }

    /// Returns whether the member has stopped because it was removed.
    pub fn was_removed(&self) -> bool {
        let ended = self.local.shared().engine().err();
        ended.is_some_and(|reason| reason == removed(self.id))
    }

    /// Returns the error message if the member has stopped because its history has forked from the
    /// cluster's.
    pub(crate) fn fork(&self) -> Option<Arc<str>> {
        let ended = self.local.shared().engine().err();
        ended.filter(|reason| reason.starts_with(HAS_FORKED))
    }

    /// Transfers leadership to `to`, if this member is the leader. Returns `false` if `to` does not
    /// become the leader in time.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped.
    pub async fn transfer(&self, to: u64) -> Result<bool, Arc<str>> {
        let mut leadership = self.leadership();
        let (reply, response) = oneshot::channel();
        self.call_driver(DriverRequest::Transfer(to, reply), response)
            .await?;
        let is_leading = |now: &Leadership| match to == self.id {
            true => now.is_leader,
            false => now.leader == Some(to),
        };
        let led = tokio::time::timeout(CHANGE_TIMEOUT, leadership.wait_for(is_leading)).await;
        Ok(matches!(led, Ok(Ok(_))))
    }

    /// Transfers leadership to the best candidate, if this member is the leader. Call this before
    /// shutdown so that the cluster does not have to wait for an election timeout.
    pub async fn step_down(&self) {
        let (reply, response) = oneshot::channel();
        let transfer = async {
            if let Ok(Some(transferee)) = self
                .call_driver(DriverRequest::Transferee(reply), response)
                .await
            {
                let _ = self.transfer(transferee).await;
            }
        };
        // If the transfer fails, the other members fall back to an election.
        let _ = tokio::time::timeout(STEP_DOWN_TIMEOUT, transfer).await;
    }

    /// Sends a request to the driver thread and waits for the response. The error is the reason the
    /// thread exited.
    async fn call_driver<T>(
        &self,
        request: DriverRequest,
        response: oneshot::Receiver<T>,
    ) -> Result<T, Arc<str>> {
        if self.requests.send(request).await.is_ok()
            && let Ok(response) = response.await
        {
            return Ok(response);
        }
        match self.local.shared().engine() {
            Ok(_) if self.members.borrow().was_removed(self.id) => Err(removed(self.id)),
            Ok(_) => Err("the Raft thread has exited unexpectedly: restart kvtool".into()),
            Err(reason) => Err(reason),
        }
    }

    /// Returns whether `path` is an initialized data directory of a member.
    pub fn is_member(path: &Path) -> bool {
        path.join(LOG).is_dir() && !path.join(BEGINNING).exists()
    }

    /// Returns the ID of the stopped member in a data directory, or `None` if its log is empty.
    pub(crate) fn id_in(path: &Path) -> Result<Option<u64>, StoreError> {
        let group = Wal::open(&path.join(LOG))?.group(GROUP)?;
        Ok(group.map(|(log, _)| log.owner))
    }

    /// Waits until the member stops serving, and returns the reason. This includes a removed member
    /// that is still running only to vote.
    pub async fn failed(&self) -> Arc<str> {
        let mut members = self.members();
        let is_gone = |members: &Members| members.was_removed(self.id);
        if members.wait_for(is_gone).await.is_ok() {
            return removed(self.id);
        }
        let engine = self.local.shared().engine();
        engine.err().unwrap_or_else(closed)
    }

    /// Completes after the next batch is applied on this member, regardless of its keys and origin.
    pub fn changed(&self) -> BoxFuture<'static, ()> {
        self.local.changed()
    }

    /// Completes after this member next applies a batch that another member proposed.
    pub fn changed_elsewhere(&self) -> BoxFuture<'static, ()> {
        self.remote_changes.next()
    }

    /// Returns a receiver for the current leadership and its changes.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    /// Returns the size limits of a batch.
    pub fn limits(&self) -> Limits {
        self.local.limits()
    }

    /// Returns the disk usage of the state.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped.
    pub fn usage(&self) -> Result<Usage, StoreError> {
        self.local.usage()
    }

    /// Returns the member's commit and apply progress.
    pub fn progress(&self) -> Progress {
        **self.progress.load()
    }

    /// Returns the latencies of synced log writes, in nanoseconds.
    pub fn disk_times(&self) -> Distribution {
        self.write_times.get()
    }

    /// Returns the latencies of state writes in nanoseconds, or `None` if the store has stopped.
    pub fn commit_times(&self) -> Option<Distribution> {
        self.local.disk_times()
    }

    /// Returns the store of the state.
    pub(super) fn state(&self) -> &Local {
        &self.local
    }

    /// Rewrites the state to reclaim the space of deleted data.
    ///
    /// # Errors
    ///
    /// Fails if the store has stopped or the rewrite fails.
    pub async fn reclaim(&self) -> Result<(), StoreError> {
        self.local.reclaim().await
    }

    /// Finishes pending requests and releases the data directory. A removed member first waits for
    /// its grace period to end.
    ///
    /// # Errors
    ///
    /// Fails if the store has already stopped.
    pub async fn close(&self) -> Result<(), StoreError> {
        // Stop table compactions first, because the driver thread may be waiting for them.
        self.local.shared().cancel_compactions();
        let (reply, response) = oneshot::channel();
        let closed = self
            .call_driver(DriverRequest::Close(reply), response)
            .await;
        closed.map_err(StoreError::Fatal)
    }
}

/// The error message for a data directory in which force-new-cluster was interrupted.
const HALF_FORCED: &str = "`kvtool force-new-cluster` was not completed here: run it again; or, if the other members \
                           are back, remove this one, empty its data directory and add it again";

/// Returns the error message for a member that has started before but lost its data.
pub fn already_started(id: u64) -> String {
    format!(
        "member {id:x} has already been bootstrapped, and its data directory has lost what it held: remove \
         it from the cluster with `kvtool member remove`, add it again, and start it with an empty \
         data directory and --initial-cluster-state existing"
    )
}

/// Like [`already_started`], for a member that has bootstrapped a single-member cluster a second
/// time.
fn bootstrapped_again(id: u64) -> String {
    let reason = already_started(id);
    format!(
        "{reason}; or, if the members connecting to it belong to another cluster, stop \
         them and delete the file {ALREADY_STARTED} in its data directory"
    )
}

/// The prefix of the error message for a removed member. It matches etcd's, because scripts wait
/// for it.
const REMOVED: &str = "the member has been permanently removed from the cluster";

/// Returns the error message for a member that was removed from the cluster.
pub fn removed(id: u64) -> Arc<str> {
    format!(
        "{REMOVED}: to join again, {id:x} needs an empty data directory and a new id, which `kvtool member \
         add` gives"
    )
    .into()
}

/// Returns whether an error message reports that the member was removed.
pub fn is_removal_message(reason: &str) -> bool {
    reason.starts_with(REMOVED)
}
