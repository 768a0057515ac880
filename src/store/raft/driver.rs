//! The thread that drives this process's Raft node. No other thread writes the log or the state
//! machine.
//!
//! Each iteration drains the pending input, writes the log once and applies once. Any failure stops
//! the store, because nothing may be retried after a write with an unknown outcome.
//!
//! When the state machine stalls because memtable flushes cannot keep up, committed entries are
//! queued and the thread keeps running. If it blocked, followers would miss heartbeats and start an
//! election.

mod repair;

pub(super) use repair::RepairStatus;

use super::apply::{ApplyFailure, evaluate};
use super::conf_change::{Change, HEALTH_INTERVAL, NotChanged, Policy, Refused};
use super::members::{MEMBERS_KEY, Members};
use super::node::{Node, Role};
use super::ready::{Committed, Payload};
use super::repair::{Attempts, skip_batches};
use super::snapshot::{Arrived, Report};
use super::transfer::Transfers;
use super::validate::Refusal;
use super::wal::{GroupLog, encode_point};
use super::{
    Incoming, MessageReceiver, NotProposed, Outgoing, POINT_KEY, Point, RaftTransport, Stage,
    Token, encode, marker, removed,
};
use crate::store::apply::ApplyResult;
use crate::store::local::{Engine, LocalView, Shared};
use crate::store::{ApplyError, Batch, ChangeNotifier, Leadership, Progress, StoreError, closed};
use arc_swap::ArcSwap;
use bytes::Bytes;
use prost::Message as _;
use raft::eraftpb::{Message, MessageType};
use std::collections::{HashMap, HashSet, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, mpsc, oneshot, watch};
use tokio::time::MissedTickBehavior;

/// Maximum number of requests, and of messages, handled in one iteration.
const BATCH_REQUESTS_MAX: usize = 1024;
/// Maximum bytes of messages handled in one iteration. All their entries go into a single log
/// write.
const BATCH_MESSAGE_BYTES_MAX: usize = 16 << 20;
/// Maximum number of proposals held back while the cluster accepts none. Further requests stay in
/// the queue.
const HELD_MAX: usize = 256;
/// Maximum bytes of committed entries queued during a write stall, above which the thread blocks. A
/// leader rarely reaches this limit, because its callers wait for their responses.
const UNAPPLIED_BYTES_MAX: usize = 32 << 20;
/// How long a write stall may last before the leader transfers leadership to a member whose disk
/// may be faster. Shorter in tests.
const UNAPPLIED_TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 3 } else { 10 });
/// Minimum interval between attempts to transfer leadership because of a full disk.
const TRANSFER_RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// How long a proposal is held back while there is no leader.
const LEADERLESS_TIMEOUT: Duration = Duration::from_secs(5);
/// How much log is kept before the last durable entry, measured in memtables. A member that lags
/// further behind receives a snapshot. Smaller in tests.
const LOG_MEMTABLES: usize = if cfg!(test) { 1 } else { 3 };
/// The most log kept for a lagging member, measured in memtables, so that a follower slower than
/// the write rate cannot fill the disk. For a member that is receiving a snapshot, the log is kept
/// while the disk has space for this many more memtables and [`Node::keeps_log`] allows it.
const LOG_MEMTABLES_MAX: usize = if cfg!(test) { 8 } else { 64 };
/// The log is kept for other members only while the disk has space for this many more memtables (1
/// GiB). Table compactions need space too, and a full disk stops the member.
const SPARE_MEMTABLES_MIN: usize = 16;

/// How many election timeouts a removed member keeps running without serving clients. The remaining
/// members may need its vote to learn that it was removed.
const REMOVAL_GRACE_TIMEOUTS: u32 = 4;

/// A request to the driver thread.
pub(super) enum DriverRequest {
    /// Proposes a batch.
    Apply(Batch, oneshot::Sender<ApplyResult>),
    /// Proposes a membership change.
    Change(Change, oneshot::Sender<Result<(), NotChanged>>),
    /// Transfers leadership to the given member.
    Transfer(u64, oneshot::Sender<()>),
    /// Returns the best candidate for a leadership transfer.
    Transferee(oneshot::Sender<Option<u64>>),
    /// Responds once a linearizable read is safe.
    Read(oneshot::Sender<()>),
    /// Stops the member for a reason that its peers reported.
    Stop(Arc<str>),
    /// Finishes earlier requests, then releases the data directory.
    Close(oneshot::Sender<()>),
}

/// A caller that is waiting for a response.
enum Waiter {
    Write(oneshot::Sender<ApplyResult>),
    Change(oneshot::Sender<Result<(), NotChanged>>),
    Read(oneshot::Sender<()>),
}

/// A Raft node with its storage, transport and pending requests.
pub(super) struct Driver {
    pub(super) id: u64,
    pub(super) node: Node<GroupLog>,
    pub(super) shared: Arc<Shared>,
    /// The data directory.
    pub(super) path: PathBuf,
    pub(super) transport: Arc<dyn RaftTransport>,
    pub(super) policy: Policy,
    pub(super) leadership: watch::Sender<Leadership>,
    pub(super) progress: Arc<ArcSwap<Progress>>,
    pub(super) remote_changes: Arc<ChangeNotifier>,
    pub(super) members: watch::Sender<Members>,
    /// The interval between ticks.
    pub(super) tick: Duration,
    /// How long a leader stays leader without hearing from a quorum.
    pub(super) election_timeout: Duration,
    pub(super) waiting: HashMap<Token, Waiting>,
    pub(super) next_token: Token,
    pub(super) held: VecDeque<Held>,
    /// Committed entries queued during a write stall, one batch per `Ready`.
    pub(super) unapplied: VecDeque<Vec<Committed>>,
    pub(super) unapplied_bytes: usize,
    /// When entries were last applied or the queue was last empty.
    pub(super) applied_at: Instant,
    /// The number of each sealed memtable and the index of its last entry.
    pub(super) sealed: VecDeque<(u64, u64)>,
    /// The durable applied index after each recent memtable flush. At startup, log file boundaries
    /// stand in for the flushes of earlier runs.
    pub(super) durable: VecDeque<u64>,
    /// Cloned into each outgoing snapshot to report whether it was delivered.
    pub(super) reporting: mpsc::UnboundedSender<Report>,
    /// A partly received snapshot.
    pub(super) staged: Arc<Mutex<Option<Incoming>>>,
    /// The snapshot that belongs to the message being processed.
    pub(super) arrived: Option<Incoming>,
    /// Rejections that were already logged, by sender. Rejected messages tend to repeat.
    pub(super) refused: HashSet<(u64, Refusal)>,
    /// When the member stops, if it was removed.
    pub(super) stop_deadline: Option<Instant>,
    /// Whether too few voters have free disk space to form a quorum.
    pub(super) is_full: Arc<AtomicBool>,
    /// When a leadership transfer was last attempted because of a full disk.
    pub(super) yielded_at: Option<Instant>,
    /// The attempts to transfer leadership because of corrupt data.
    pub(super) transfers: Transfers,
    /// The attempts to repair the state, or `None` if repairs are turned off.
    pub(super) attempts: Option<Attempts>,
    pub(super) repairs: Arc<RepairStatus>,
    /// The caller waiting for the store to close. This must be the last field, so that all others
    /// are dropped before the caller is notified.
    pub(super) closing: Option<oneshot::Sender<()>>,
}

/// See [`Waiter`].
pub(super) struct Waiting(Waiter);

/// A proposal that is held back until the cluster can accept it.
pub(super) struct Held {
    data: Bytes,
    reply: oneshot::Sender<ApplyResult>,
    since: Instant,
}

/// The driver's input queues. Peer messages have their own queue, because pending local requests
/// may depend on them.
pub(super) struct Inbox {
    pub(super) requests: mpsc::Receiver<DriverRequest>,
    pub(super) messages: MessageReceiver,
    pub(super) states: mpsc::Receiver<Arrived>,
    pub(super) reports: mpsc::UnboundedReceiver<Report>,
}

/// Starts the driver thread. It exits when the store is closed, fails or has no handles left.
pub(super) fn start(mut driver: Driver, mut inbox: Inbox) -> Result<(), StoreError> {
    let fault = |error: std::io::Error| {
        StoreError::Fatal(format!("cannot start the Raft thread: {error}").into())
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()
        .map_err(fault)?;
    let thread = std::thread::Builder::new().name("kvtool-raft".into());
    let run = move || {
        let shared = driver.shared.clone();
        // The Raft and log libraries panic when they cannot uphold their guarantees.
        let ran = catch_unwind(AssertUnwindSafe(|| {
            runtime.block_on(driver.run(&mut inbox))
        }));
        // raft-rs panics after some failed reads, and their error has the cause.
        let ran = ran.or_else(|panic| {
            driver
                .node
                .log()
                .check_reads()
                .map_or_else(|error| Ok(Err(error)), |()| Err(panic))
        });
        let message = match ran {
            Ok(Ok(close)) => {
                drop(driver);
                // This is optional: it saves replaying the log at the next start.
                if let Ok(engine) = shared.engine()
                    && let Err(error) = engine.sync()
                {
                    tracing::warn!(%error, "failed to sync the state on shutdown; the Raft log is durable");
                }
                shared.shut_down(closed());
                if let Some(reply) = close {
                    let _ = reply.send(());
                }
                return;
            }
            Ok(Err(error)) => error.to_string().into(),
            Err(_) => "the Raft log or state could not be maintained: restart kvtool".into(),
        };
        shared.shut_down(message);
    };
    thread.spawn(run).map_err(fault)?;
    Ok(())
}

impl Driver {
    /// Runs until a close request arrives or all handles are dropped.
    async fn run(&mut self, inbox: &mut Inbox) -> Result<Option<oneshot::Sender<()>>, StoreError> {
        let Inbox {
            requests,
            messages,
            states,
            reports,
        } = inbox;
        let mut ticks = tokio::time::interval(self.tick);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let mut next = None;
            let mut taken_state = None;
            tokio::select! {
                Some(message) = messages.recv() => self.step(message)?,
                Some(Arrived { message, state, taken }) = states.recv() => {
                    self.arrived = Some(state);
                    taken_state = Some(taken);
                    self.step(message)?;
                }
                Some(report) = reports.recv() => {
                    self.node.snapshot_sent(report.member, report.term, report.has_arrived);
                }
                request = requests.recv(), if self.held.len() < HELD_MAX => match request {
                    Some(request) => next = Some(request),
                    None => return Ok(None),
                },
                () = self.shared.wait_for_capacity(), if !self.unapplied.is_empty() => {
                    self.apply_committed(false)?;
                }
                _ = ticks.tick() => {
                    self.node.tick();
                    self.shared.check_usable()?;
                    self.watch_corruption()?;
                    self.transfer_if_corrupt();
                    self.transfer_if_stalled();
                    self.watch_disks();
                    self.shorten_log()?;
                    self.drop_cancelled_reads();
                    self.discard_stale_snapshot();
                }
            };
            if self.stop_deadline.is_some_and(|at| at <= Instant::now()) {
                return Err(StoreError::Fatal(removed(self.id)));
            }
            for message in messages
                .up_to(BATCH_MESSAGE_BYTES_MAX)
                .take(BATCH_REQUESTS_MAX)
            {
                self.step(message)?;
            }
            self.propose_held();
            let mut close = None;
            let mut taken = 0;
            while let Some(request) = next {
                if let DriverRequest::Close(reply) = request {
                    close = Some(reply);
                    break;
                }
                if let DriverRequest::Stop(reason) = request {
                    tracing::warn!("{reason}");
                    return Err(StoreError::Fatal(reason));
                }
                self.handle_request(request);
                taken += 1;
                let is_full = taken >= BATCH_REQUESTS_MAX || self.held.len() >= HELD_MAX;
                next = match is_full {
                    true => None,
                    false => requests.try_recv().ok(),
                };
            }
            while self.process_ready()? {}
            if let Some(taken) = taken_state {
                self.repair()?;
                // The snapshot is still here if the node ignored it as stale.
                let _ = taken.send(self.arrived.take());
            }
            if self.stop_deadline.is_some() {
                // Peers no longer respond to a removed member, so its callers must retry on another
                // one.
                self.waiting.clear();
                self.held.clear();
                self.closing = close.or(self.closing.take());
            } else if close.is_some() {
                // Callers may be waiting for committed entries.
                self.apply_committed(true)?;
                return Ok(close);
            }
        }
    }

    /// Applies the log up to `index`, which must be known to be committed.
    pub(super) fn catch_up(&mut self, index: u64) -> Result<(), StoreError> {
        while self.node.point().index < index {
            if !self.process_ready()? && self.unapplied.is_empty() {
                let message = "committed Raft log entries cannot be applied";
                return Err(StoreError::Unreadable(message.into()));
            }
            self.apply_committed(true)?;
        }
        Ok(())
    }

    fn token(&mut self, waiter: Waiter) -> Token {
        self.next_token += 1;
        self.waiting.insert(self.next_token, Waiting(waiter));
        self.next_token
    }

    fn handle_request(&mut self, request: DriverRequest) {
        match request {
            DriverRequest::Apply(batch, reply) => self.propose(Held {
                data: encode(&batch),
                reply,
                since: Instant::now(),
            }),
            DriverRequest::Read(reply) => {
                let token = self.token(Waiter::Read(reply));
                self.node.read(token);
            }
            DriverRequest::Change(change, reply) => self.change(change, reply),
            DriverRequest::Transfer(to, reply) => {
                self.node.transfer(to);
                let _ = reply.send(());
            }
            DriverRequest::Transferee(reply) => {
                let _ = reply.send(self.node.transferee(|_| true));
            }
            DriverRequest::Close(_) | DriverRequest::Stop(_) => {}
        }
    }

    fn step(&mut self, message: Message) -> Result<(), StoreError> {
        if message.get_msg_type() == MessageType::MsgSnapshot && self.arrived.is_none() {
            tracing::warn!("ignoring a snapshot message that arrived without snapshot data");
            return Ok(());
        }
        let from = message.from;
        match self.node.step(message) {
            Ok(()) => {
                self.handle_forwarded_changes();
                Ok(())
            }
            Err(refusal) => self.handle_refusal(from, refusal),
        }
    }

    /// Stops the member for good if a rejected message shows that its log cannot be trusted.
    fn handle_refusal(&mut self, from: u64, refusal: Refusal) -> Result<(), StoreError> {
        // A failed read of the log proves nothing about its history.
        self.node.log().check_reads()?;
        let (file, reason) = match (self.node.fork(), refusal) {
            (Some(fork), _) => (marker::FORKED, marker::forked(fork)),
            (None, Refusal::LogLost) => (marker::ROLLED_BACK, refusal.to_string()),
            (None, _) => {
                self.log_refusal(from, refusal);
                return Ok(());
            }
        };
        tracing::error!(leader = format!("{from:x}"), "{reason}");
        marker::write(&self.path, file, &reason);
        Err(StoreError::Fatal(reason.into()))
    }

    /// Logs a rejected message, once per sender and reason.
    fn log_refusal(&mut self, from: u64, refusal: Refusal) {
        let member = self.members.borrow().members.get(&from).cloned();
        // All non-members share one entry, which keeps the set small.
        let member = member.unwrap_or_default();
        if self.refused.insert((member.id, refusal)) {
            let (from, name) = (format!("{from:x}"), member.name);
            tracing::warn!(from, name, "{refusal}");
        }
    }

    /// Proposes a membership change, forwarding it if this member is not the leader.
    fn change(&mut self, change: Change, reply: oneshot::Sender<Result<(), NotChanged>>) {
        let is_leading = self.node.status().role == Role::Leader;
        let planned = match is_leading {
            true => self.plan(change),
            false => Ok(change.to_bytes()),
        };
        self.next_token += 1;
        let token = self.next_token;
        let proposed = planned.map_err(NotChanged::Refused).and_then(|data| {
            let proposed = self.node.propose_change(data.into(), token);
            proposed.map_err(NotChanged::from)
        });
        match proposed {
            Ok(()) => {
                self.waiting.insert(token, Waiting(Waiter::Change(reply)));
            }
            Err(error) => {
                let _ = reply.send(Err(error));
            }
        }
    }

    /// Validates a change on the leader and returns the data of its log entry.
    fn plan(&self, change: Change) -> Result<Vec<u8>, Refused> {
        match self.node.is_changing() {
            true => Err(Refused::Busy),
            false => {
                let mut health = self.node.peer_health();
                let is_steady = |id: &u64| {
                    *id == self.id || self.transport.connected_for(*id) >= HEALTH_INTERVAL
                };
                let active = health.active.iter().copied();
                health.steady = active.filter(is_steady).collect();
                self.members.borrow().plan(change, &health, self.policy)
            }
        }
    }

    /// Accepts or rejects the membership changes that other members forwarded.
    fn handle_forwarded_changes(&mut self) {
        for (from, mut entry) in self.node.take_forwarded_changes() {
            let name = entry.context.clone();
            let change = Change::from_bytes(&entry.data).ok_or(Refused::Busy);
            let granted = change.and_then(|change| {
                entry.data = self.plan(change)?.into();
                self.node.grant(entry).map_err(|_| Refused::Busy)
            });
            if let Err(refused) = granted {
                self.node.refuse(from, name, refused as u64);
            }
        }
    }

    fn propose(&mut self, held: Held) {
        // Preserve the order of proposals.
        if !self.held.is_empty() {
            return self.held.push_back(held);
        }
        self.next_token += 1;
        let token = self.next_token;
        match self.node.propose(held.data.clone(), token) {
            Ok(()) => {
                let waiter = Waiter::Write(held.reply);
                self.waiting.insert(token, Waiting(waiter));
            }
            Err(NotProposed::NoLeader) if held.since.elapsed() >= LEADERLESS_TIMEOUT => {
                let _ = held.reply.send(Err(ApplyError::NoLeader));
            }
            Err(NotProposed::NoLeader | NotProposed::Busy) => self.held.push_back(held),
        }
    }

    fn propose_held(&mut self) {
        for held in std::mem::take(&mut self.held) {
            self.propose(held);
        }
    }

    fn respond(&mut self, token: Token, response: ApplyResult) {
        // A send fails only if the caller is gone, which is harmless.
        match self.waiting.remove(&token) {
            Some(Waiting(Waiter::Write(reply))) => {
                let _ = reply.send(response);
            }
            Some(Waiting(Waiter::Change(reply))) => {
                let _ = reply.send(response.map_err(|_| NotChanged::Unknown));
            }
            Some(Waiting(Waiter::Read(_))) | None => {}
        }
    }

    /// Processes one `Ready`. Returns whether there was one.
    fn process_ready(&mut self) -> Result<bool, StoreError> {
        let ready = self.node.begin();
        self.node.log().check_reads()?;
        let Some(mut ready) = ready else {
            self.respond_to_lost();
            self.respond_to_reads();
            return Ok(false);
        };
        let mut unreached = self.send(std::mem::take(&mut ready.send))?;
        if let Some(snapshot) = &ready.write.install {
            self.install(&Point::of(snapshot))?;
        }
        self.node.log_mut().write(&ready.write)?;
        let has_installed = ready.write.install.is_some();
        let effects = self.node.end(ready);
        if has_installed {
            self.save_position();
        }
        self.node.log().check_reads()?;
        unreached.extend(self.send(effects.send)?);
        if !effects.committed.is_empty() {
            self.take_committed(effects.committed)?;
        }
        for member in unreached {
            self.node.unreachable(member);
        }
        self.respond_to_lost();
        self.respond_to_reads();
        self.publish_progress();
        self.publish_leadership();
        Ok(true)
    }

    /// Sends messages. Returns the members whose messages were dropped.
    fn send(&mut self, messages: Vec<Message>) -> Result<Vec<u64>, StoreError> {
        let mut unreached = Vec::new();
        for mut message in messages {
            let member = message.to;
            if message.get_msg_type() == MessageType::MsgSnapshot {
                let view = LocalView::of(&self.shared)?;
                // Use the position of this view. The state may have advanced since the message was
                // created.
                message.set_snapshot(self.node.point().snapshot());
                let reporting = self.reporting.clone();
                self.transport
                    .send_state(Outgoing::new(message, view, reporting));
            } else if !self.transport.send(message) {
                unreached.push(member);
            }
        }
        unreached.dedup();
        Ok(unreached)
    }

    /// Durably replaces the state with the received snapshot.
    fn install(&mut self, point: &Point) -> Result<(), StoreError> {
        let Some(state) = self.arrived.take_if(|state| state.is_at(point)) else {
            let message = "cannot install a snapshot that was not received";
            return Err(StoreError::Fatal(message.into()));
        };
        self.replace_state(state.into_staged())?;
        self.durable = [point.index].into();
        // The snapshot includes these entries, but not their individual results.
        self.unapplied_bytes = 0;
        let replaced = std::mem::take(&mut self.unapplied).into_iter().flatten();
        for token in replaced.filter_map(|entry| entry.token) {
            self.respond(token, Err(ApplyError::Unknown));
        }
        let engine = self.shared.engine().map_err(StoreError::Fatal)?;
        let record = engine.record(MEMBERS_KEY);
        let record =
            record.map_err(|error| engine.store_error("reading the membership", &error))?;
        self.publish_members(decode_members(record.unwrap_or_default())?);
        tracing::info!(index = point.index, "installed a snapshot from the leader");
        Ok(())
    }

    /// Transfers leadership if the state is corrupt. This member still votes and stores entries,
    /// because its log is intact.
    fn transfer_if_corrupt(&mut self) {
        if self.node.status().role != Role::Leader || self.shared.corruption().is_none() {
            return;
        }
        let best = |tried: &[u64]| self.node.transferee(|id| !tried.contains(&id));
        if let Some(transferee) = self
            .transfers
            .next(Instant::now(), self.election_timeout, best)
        {
            tracing::warn!("this member's data is corrupt; transferring leadership");
            self.node.transfer(transferee);
        }
    }

    /// Transfers leadership if a write stall has lasted too long.
    fn transfer_if_stalled(&mut self) {
        if self.unapplied.is_empty() {
            self.applied_at = Instant::now();
        } else if self.applied_at.elapsed() >= UNAPPLIED_TIMEOUT
            && self.node.status().role == Role::Leader
            && let Some(transferee) = self.node.transferee(|_| true)
        {
            tracing::warn!("the disk is too slow to apply entries; transferring leadership");
            self.node.transfer(transferee);
            self.applied_at = Instant::now();
        }
    }

    /// Periodically checks whether a quorum has free disk space. A leader whose disk is nearly full
    /// transfers leadership to a member with space: it may stop soon, and losing a follower is less
    /// disruptive.
    fn watch_disks(&mut self) {
        let is_full = {
            let mut disk = self.shared.disk.lock();
            if !disk.refresh(|| self.shared.table_bytes()) {
                return;
            }
            disk.is_full
        };
        let room = |id: u64| match id == self.id {
            true => Some(!is_full),
            false => self.transport.has_room(id),
        };
        let has_room = |id: u64| room(id) == Some(true);
        let is_cluster_full = {
            let members = self.members.borrow();
            // An unreachable member accepts no writes either, which matters once another member is
            // full.
            members.voters().any(|voter| room(voter.id) == Some(false))
                && !members.have_quorum(has_room)
        };
        match (
            self.is_full.swap(is_cluster_full, Ordering::Relaxed),
            is_cluster_full,
        ) {
            (false, true) => {
                tracing::warn!("no quorum has free disk space; rejecting writes that add data")
            }
            (true, false) => tracing::info!("a quorum has free disk space again; accepting writes"),
            _ => {}
        }
        // Limit the rate: each transfer that fails blocks writes for a while.
        let may_yield = self
            .yielded_at
            .is_none_or(|at| at.elapsed() >= TRANSFER_RETRY_INTERVAL);
        if is_full
            && may_yield
            && let Some(transferee) = self.node.transferee(has_room)
        {
            tracing::warn!("the disk is nearly full; transferring leadership");
            self.yielded_at = Some(Instant::now());
            self.node.transfer(transferee);
        }
    }

    /// Queues committed entries and applies them as soon as the state machine can accept them.
    fn take_committed(&mut self, committed: Vec<Committed>) -> Result<(), StoreError> {
        let is_change = |entry: &Committed| matches!(entry.payload, Payload::Members(..));
        // The node already uses the new membership, so outgoing snapshots must include it.
        let is_urgent = committed.iter().any(is_change);
        self.unapplied_bytes += size_bytes(&committed);
        self.unapplied.push_back(committed);
        self.apply_committed(is_urgent || self.unapplied_bytes >= UNAPPLIED_BYTES_MAX)
    }

    /// Applies queued entries in order. Stops at a write stall unless `may_wait` allows blocking on
    /// the disk.
    fn apply_committed(&mut self, may_wait: bool) -> Result<(), StoreError> {
        while let Some(committed) = self.unapplied.pop_front() {
            let engine = self.shared.engine().map_err(StoreError::Fatal)?;
            if !may_wait && !engine.has_capacity() {
                self.unapplied.push_front(committed);
                break;
            }
            self.unapplied_bytes -= size_bytes(&committed);
            self.applied_at = Instant::now();
            self.apply(&engine, committed)?;
        }
        Ok(())
    }

    fn apply(&mut self, engine: &Engine, mut committed: Vec<Committed>) -> Result<(), StoreError> {
        if engine.is_placeholder {
            for token in skip_batches(&mut committed) {
                self.respond(token, Err(ApplyError::Unknown));
            }
        }
        let fault = |error| engine.store_error("applying", &error);
        let sealed = engine.rotate_if_full().map_err(fault)?;
        let applied = self.node.point().index;
        self.sealed.extend(sealed.map(|number| (number, applied)));
        let is_data = |entry: &&Committed| matches!(entry.payload, Payload::Data(_));
        let mut batches = committed.iter().filter(is_data).peekable();
        let has_batches = batches.peek().is_some();
        let has_remote_batches = batches.any(|entry| entry.token.is_none());
        let outcome = evaluate(engine, self.node.point(), committed);
        let mut outcome = outcome.map_err(|stop| match stop {
            ApplyFailure::State(error) => fault(error),
            ApplyFailure::Entry(error) => StoreError::Unreadable(error.to_string().into()),
        })?;
        self.node.record_guards(&outcome.guards);
        let members = outcome.changes.get(MEMBERS_KEY).cloned().flatten();
        let members = members.map(decode_members).transpose()?;
        let record = Bytes::from(encode_point(&outcome.point));
        let key = Bytes::from_static(POINT_KEY);
        outcome.changes.insert(key, Some(record));
        engine.acknowledge(outcome.point.index).map_err(fault)?;
        let has_new_members = members.is_some();
        // Callers may continue as soon as every new view includes the changes.
        let notify = || {
            self.node.applied(outcome.point);
            // Publish progress first: a notified caller may check it, including whether this is the
            // only member.
            self.publish_progress();
            if let Some(members) = members {
                self.publish_members(members);
            }
            for (token, response) in outcome.responses {
                self.respond(token, response);
            }
        };
        engine.apply(outcome.changes, notify).map_err(fault)?;
        if has_new_members {
            self.save_position();
        }
        if has_batches {
            self.shared.notify();
        }
        if has_remote_batches {
            self.remote_changes.notify();
        }
        self.compact_log(engine, LOG_MEMTABLES)
    }

    fn publish_members(&mut self, members: Members) {
        self.members.send_replace(members);
        self.leave_if_removed();
    }

    /// Schedules the shutdown of a removed member. Until then it only votes.
    pub(super) fn leave_if_removed(&mut self) {
        if self.stop_deadline.is_none() && self.members.borrow().was_removed(self.id) {
            tracing::warn!("{}", removed(self.id));
            self.stop_deadline =
                Some(Instant::now() + self.election_timeout * REMOVAL_GRACE_TIMEOUTS);
        }
    }

    /// Frees the log's space after a deletion has left the log large beside the state. A snapshot
    /// of such a state costs a lagging member little more than the entries would.
    fn shorten_log(&mut self) -> Result<(), StoreError> {
        if !self.shared.take_log_check() {
            return Ok(());
        }
        let engine = self.shared.engine().map_err(StoreError::Fatal)?;
        let live_bytes = engine.live_bytes();
        for memtables in (0..=LOG_MEMTABLES).rev() {
            if !self.node.log().is_oversized(live_bytes) {
                break;
            }
            self.compact_log(&engine, memtables)?;
            self.node.log().free_reusable_files();
        }
        Ok(())
    }

    /// Compacts the log. It keeps the entries of this many flushed `memtables`, and more if another
    /// member needs them.
    fn compact_log(&mut self, engine: &Engine, memtables: usize) -> Result<(), StoreError> {
        let flushed = engine.flushed();
        while let Some(&(_, index)) = self.sealed.front().filter(|(number, _)| *number <= flushed) {
            self.sealed.pop_front();
            self.durable.push_back(index);
        }
        // A repair applies this member's log to a snapshot whose position is not known yet.
        let spare = match self.node.wants_state() {
            true => 0,
            false => self.node.spare_index(),
        };
        let mut cut = None;
        while let Some(&index) = self.durable.front() {
            let kept = match index > spare {
                true if self.node.keeps_log(index) && engine.has_disk_for(LOG_MEMTABLES_MAX) => {
                    usize::MAX
                }
                true if engine.has_disk_for(SPARE_MEMTABLES_MIN) => LOG_MEMTABLES_MAX,
                true => LOG_MEMTABLES,
                false => memtables,
            };
            if self.durable.len() <= kept {
                break;
            }
            cut = self.durable.pop_front();
        }
        let Some(index) = cut else {
            return Ok(());
        };
        self.save_position();
        self.node.log_mut().compact_to(index)
    }

    fn respond_to_lost(&mut self) {
        for token in self.node.lost() {
            self.respond(token, Err(ApplyError::Unknown));
        }
        for (token, reason) in self.node.refused() {
            if let Some(Waiting(Waiter::Change(reply))) = self.waiting.remove(&token) {
                let _ = reply.send(Err(NotChanged::Refused(Refused::from_code(reason))));
            }
        }
    }

    /// Drops cancelled reads, which would otherwise accumulate while there is no leader.
    fn drop_cancelled_reads(&mut self) {
        self.waiting.retain(|_, Waiting(waiter)| match waiter {
            Waiter::Read(reply) => !reply.is_closed(),
            Waiter::Write(_) | Waiter::Change(_) => true,
        });
        self.node
            .retain_reads(|token| self.waiting.contains_key(&token));
    }

    /// Discards a partly received snapshot once the state has caught up without it. This happens
    /// when a new leader has the missing entries, so the rest of the snapshot is never sent.
    fn discard_stale_snapshot(&self) {
        let applied = self.node.point();
        if !self.node.wants_state()
            && let Ok(mut slot) = self.staged.clone().try_lock_owned()
            && let Some(state) = slot.take_if(|state| !state.is_newer_than(applied))
        {
            let state = Some(state);
            let stage = Stage { slot, state };
            // Discarding blocks on the disk. The lock prevents another snapshot from starting until
            // it is done.
            tokio::task::spawn_blocking(move || stage.discard());
        }
    }

    fn respond_to_reads(&mut self) {
        for token in self.node.safe_reads() {
            if let Some(Waiting(Waiter::Read(reply))) = self.waiting.remove(&token) {
                let _ = reply.send(());
            }
        }
    }

    fn publish_progress(&self) {
        let Point {
            index,
            term,
            members,
        } = self.node.point();
        let status = self.node.status();
        let is_alone = members.voters == [self.id]
            && members.voters_outgoing.is_empty()
            && members.learners.is_empty();
        // An entry of the leader's own term comes after every entry that was committed earlier.
        let is_leading = status.role == Role::Leader && status.term == *term;
        let before = self.progress.load().alone_since;
        self.progress.store(Arc::new(Progress {
            committed: self.node.committed_index(),
            applied: *index,
            is_learner: members.learners.contains(&self.id),
            alone_since: (is_alone && is_leading).then(|| before.unwrap_or(*index)),
        }));
    }

    fn publish_leadership(&mut self) {
        let status = self.node.status();
        let is_leader = status.role == Role::Leader;
        let is_alone = self.node.point().members.voters == [self.id];
        let now = Leadership {
            is_leader,
            leader: status.leader,
            is_heard: true,
            term: status.term,
            // A leader that has not heard from a quorum for this long steps down at its next tick.
            // A paused process does not tick, so leadership also needs a deadline.
            until: (is_leader && !is_alone).then(|| Instant::now() + self.election_timeout),
        };
        self.leadership.send_if_modified(|published| {
            let is_same = published.is_leader == now.is_leader
                && published.leader == now.leader
                && published.term == now.term;
            *published = now;
            !is_same
        });
    }
}

/// Returns the approximate memory size of the entries.
fn size_bytes(committed: &[Committed]) -> usize {
    let data = committed.iter().map(|entry| match &entry.payload {
        Payload::Data(data) => data.len(),
        Payload::Nothing | Payload::Members(..) => 0,
    });
    size_of_val(committed) + data.sum::<usize>()
}

fn decode_members(record: Bytes) -> Result<Members, StoreError> {
    let malformed = |_| StoreError::Unreadable(super::Malformed.to_string().into());
    Members::decode(record).map_err(malformed)
}
