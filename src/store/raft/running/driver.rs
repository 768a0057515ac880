//! The thread that drives this process's Raft node. No other thread writes the state machine.
//!
//! Each iteration drains the pending input, gives one write to the log's thread and applies once. Any
//! failure stops the store, because nothing may be retried after a write with an unknown outcome.
//!
//! When the state machine stalls because memtable flushes cannot keep up, committed entries are
//! queued and the thread keeps running. If it blocked, followers would miss heartbeats and start an
//! election.
//!
//! ### Layout
//!
//! This file has the thread and its loop.
//!
//! - `handle`: the queues through which other threads reach the driver.
//! - `requests`: turns requests into proposals, reads and membership changes.
//! - `waiters`: the callers that are waiting for a response.
//! - `messages`: gives peer messages to the node, and handles those that it rejects.
//! - `ready`: carries out the sends, log writes and applies of one `Ready`.
//! - `apply`: applies committed entries, and queues them during a write stall.
//! - `compaction`: decides how much of the log is kept.
//! - `snapshots`: sends and installs Raft snapshots.
//! - `repair`: replaces a corrupt state with the leader's.
//! - `health`: observes the disk and the connections.
//! - `publish`: makes progress, leadership and membership visible to other threads.

mod apply;
mod compaction;
mod handle;
mod health;
mod messages;
mod publish;
mod ready;
mod repair;
mod requests;
mod snapshots;
mod waiters;

pub(in crate::store::raft) use handle::{DriverHandle, DriverRequest};

use super::failure::Failure;
use super::snapshot::Arrived;
use super::wal::{GroupLog, LogWriter};
use crate::store::local::Shared;
use crate::store::raft::directory::data_dir::DataDir;
use crate::store::raft::protocol::conf_change::Policy;
use crate::store::raft::protocol::node::{Node, Settings};
use crate::store::raft::protocol::repair::Attempts;
use crate::store::raft::protocol::validate::Refusal;
use crate::store::raft::{History, Incoming, MessageReceiver, Options, RaftTransport};
use crate::store::{StoreError, closed};
use apply::{ApplyQueue, Stall};
use compaction::{Flushes, Shortening};
use futures_util::future::OptionFuture;
use handle::Inbox;
use health::DiskChecks;
use publish::Publisher;
use requests::{HELD_MAX, Held};
use snapshots::Snapshots;
use std::collections::{HashSet, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tokio::time::{Interval, MissedTickBehavior};
use waiters::Waiters;

/// Maximum number of requests, and of messages, handled in one iteration.
const BATCH_REQUESTS_MAX: usize = 1024;
/// Maximum bytes of messages handled in one iteration. All their entries go into a single log
/// write.
const BATCH_MESSAGE_BYTES_MAX: usize = 16 << 20;

/// Notifies the caller that has asked the store to close.
type CloseReply = oneshot::Sender<()>;

/// A Raft node with its storage, transport and pending requests.
pub(in crate::store::raft) struct Driver {
    id: u64,
    node: Node<GroupLog>,
    writer: LogWriter,
    started: Instant,
    last_tick: Instant,
    /// The term of the last leader that was logged.
    logged_term: u64,
    /// The history of the applied entries, or `None` while the member has no state.
    history: Option<History>,
    shared: Arc<Shared>,
    /// The data directory.
    path: PathBuf,
    transport: Arc<dyn RaftTransport>,
    policy: Policy,
    publisher: Publisher,
    /// The interval between ticks.
    tick: Duration,
    /// How long a leader stays leader without hearing from a quorum.
    election_timeout: Duration,
    waiters: Waiters,
    /// The proposals that wait until the cluster can accept them, oldest first.
    held: VecDeque<Held>,
    unapplied: ApplyQueue,
    flushes: Flushes,
    /// The step in progress while an oversized log is being shortened.
    shortening: Option<Shortening>,
    disk_checks: DiskChecks,
    snapshots: Snapshots,
    /// Rejections that were already logged, by sender. Rejected messages tend to repeat.
    refused: HashSet<(u64, Refusal)>,
    /// When the member stops, if it was removed.
    stop_deadline: Option<Instant>,
    /// The attempts to repair the state, or `None` if repairs are turned off.
    attempts: Option<Attempts>,
    /// The caller waiting for the store to close. This must be the last field, so that all others
    /// are dropped before the caller is notified.
    closing: Option<CloseReply>,
}

/// The work that the first input of an iteration leaves for the later steps of that iteration.
#[derive(Default)]
struct Deferred {
    /// The first request, which is handled after the pending messages.
    request: Option<DriverRequest>,
    /// Returns a received snapshot to its sender, unless the snapshot is installed.
    snapshot_reply: Option<oneshot::Sender<Option<Incoming>>>,
}

impl Driver {
    /// Creates the driver of the member in `data_dir`, with both ends of its queues.
    pub(in crate::store::raft) fn new(
        path: &Path,
        options: &Options,
        transport: Arc<dyn RaftTransport>,
        may_repair: bool,
        shared: Arc<Shared>,
        data_dir: DataDir,
    ) -> Result<(Self, Inbox, DriverHandle), StoreError> {
        let DataDir {
            log,
            hard_state,
            point,
            members,
            history,
        } = data_dir;
        let id = log.owner;

        let settings = Settings {
            id,
            opening: rand::random(),
            election_ticks: options.election_heartbeats,
            heartbeat_ticks: 1,
        };
        let is_alone = point.members.voters == [id];
        let flushes = Flushes::at_startup(&log, point.index);
        let mut node = Node::new(&settings, log, hard_state, point);
        if is_alone {
            node.campaign();
        }

        let publisher = Publisher::new(members);
        let (snapshots, reports) = Snapshots::new();
        let (handle, inbox) = DriverHandle::new(&publisher, &snapshots, reports);

        let driver = Self {
            id,
            writer: LogWriter::start(node.log().files(), publisher.status.writer.clone())?,
            started: Instant::now(),
            last_tick: Instant::now(),
            logged_term: 0,
            shortening: None,
            disk_checks: DiskChecks::new(&shared),
            node,
            history,
            shared,
            path: path.into(),
            transport,
            policy: options.policy,
            publisher,
            tick: options.heartbeat,
            election_timeout: options.heartbeat * options.election_heartbeats as u32,
            waiters: Waiters::default(),
            held: VecDeque::new(),
            unapplied: ApplyQueue::new(),
            flushes,
            snapshots,
            refused: HashSet::new(),
            stop_deadline: None,
            attempts: may_repair.then(Attempts::default),
            closing: None,
        };
        Ok((driver, inbox, handle))
    }

    /// Applies the log up to `committed`, and then acts on the state that results.
    pub(in crate::store::raft) fn recover(&mut self, committed: u64) -> Result<(), Failure> {
        self.publish_generation();
        self.catch_up(committed)?;
        self.save_position();
        self.writer.wait()?;
        self.watch_corruption()?;
        self.leave_if_removed();
        Ok(())
    }

    /// Applies the log up to `index`, which must be known to be committed.
    fn catch_up(&mut self, index: u64) -> Result<(), Failure> {
        while self.node.point().index < index {
            if !self.process_ready()? && self.unapplied.is_empty() {
                let message = "committed Raft log entries cannot be applied";
                return Err(StoreError::Unreadable(message.into()).into());
            }
            self.apply_committed(Stall::Wait)?;
        }
        Ok(())
    }

    /// Starts the driver thread. It exits when the store is closed, fails or has no handles left.
    pub(in crate::store::raft) fn spawn(mut self, mut inbox: Inbox) -> Result<(), StoreError> {
        let spawn_error = |error: std::io::Error| {
            StoreError::Fatal(format!("cannot start the Raft thread: {error}").into())
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .map_err(spawn_error)?;

        let thread = std::thread::Builder::new().name("kvtool-raft".into());
        // The driver and the inbox hold the replies of waiting callers. After a failure they must
        // be dropped after the store has shut down, so that those callers find the reason. The
        // inbox is dropped last, because a caller may reopen the directory once its queue is closed.
        let run = move || match self.run_catching_panics(&runtime, &mut inbox) {
            Ok(reply) => self.close(reply),
            Err(failure) => self.fail(failure),
        };
        thread.spawn(run).map_err(spawn_error)?;
        Ok(())
    }

    fn run_catching_panics(
        &mut self,
        runtime: &Runtime,
        inbox: &mut Inbox,
    ) -> Result<Option<CloseReply>, Failure> {
        // The Raft and log libraries panic when they cannot uphold their guarantees.
        let result = catch_unwind(AssertUnwindSafe(|| runtime.block_on(self.run(inbox))));
        result.unwrap_or_else(|_| {
            // raft-rs panics after some failed reads, and their error has the cause.
            self.node.log().check_reads()?;
            let message = "the Raft log or state could not be maintained: restart kvtool";
            Err(StoreError::Fatal(message.into()).into())
        })
    }

    /// Releases the log and the state, and then notifies the caller.
    fn close(self, reply: Option<CloseReply>) {
        let shared = self.shared.clone();
        drop(self);

        // This is optional: it saves replaying the log at the next start.
        if let Ok(engine) = shared.engine()
            && let Err(error) = engine.sync()
        {
            tracing::warn!(%error, "failed to sync the state on shutdown; the Raft log is durable");
        }

        shared.shut_down(StoreError::Fatal(closed()));
        if let Some(reply) = reply {
            let _ = reply.send(());
        }
    }

    /// Shuts the store down, so that every later call fails with the message of `failure`, and
    /// releases the log.
    fn fail(self, failure: Failure) {
        let reason = StoreError::from(failure.clone());
        self.publisher.status.failure.get_or_init(|| failure);
        self.shared.shut_down(reason);
    }

    /// Runs until a close request arrives or all handles are dropped.
    async fn run(&mut self, inbox: &mut Inbox) -> Result<Option<CloseReply>, Failure> {
        let mut ticks = tokio::time::interval(self.tick);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

        loop {
            *self.publisher.status.remote.busy_since.lock() = None;
            let Some(deferred) = self.wait_for_input(inbox, &mut ticks).await? else {
                return Ok(None);
            };
            *self.publisher.status.remote.busy_since.lock() = Some(Instant::now());

            if self.stop_deadline.is_some_and(|at| at <= Instant::now()) {
                return Err(Failure::Removed(self.id));
            }

            self.step_pending(&mut inbox.messages)?;
            // Timers do not fire while there is always input, but the heartbeats must go out.
            if self.last_tick.elapsed() >= 2 * self.tick {
                ticks.reset();
                self.handle_tick()?;
            }

            self.propose_held();
            let close_reply = self.handle_requests(deferred.request, &mut inbox.requests)?;
            while self.process_ready()? {}

            if let Some(reply) = deferred.snapshot_reply {
                let unused_snapshot = self.finish_received_snapshot()?;
                let _ = reply.send(unused_snapshot);
            }

            if self.stop_deadline.is_some() {
                // Peers no longer respond to a removed member, so its callers must retry on another
                // one.
                self.waiters.clear();
                self.held.clear();
                self.closing = close_reply.or(self.closing.take());
            } else if close_reply.is_some() {
                self.finish_pending_work()?;
                return Ok(close_reply);
            }
        }
    }

    /// Completes the handling of the snapshot that has arrived in this iteration. Returns that
    /// snapshot if it was not used.
    ///
    /// The node installs a snapshot only if its log needs it. A member with a corrupt state has an
    /// intact log, so the node ignores the snapshot, and the driver uses it for the repair instead.
    fn finish_received_snapshot(&mut self) -> Result<Option<Incoming>, Failure> {
        let is_installed = self.snapshots.arrived.is_none();
        if is_installed {
            self.save_position();
            self.writer.wait()?;
        }

        self.repair()?;
        Ok(self.snapshots.arrived.take())
    }

    /// Finishes the log's writes and applies all that is committed, so that the callers that wait
    /// for those entries get their responses before the store closes.
    fn finish_pending_work(&mut self) -> Result<(), Failure> {
        self.writer.wait()?;
        while self.process_ready()? {}
        self.apply_committed(Stall::Wait)
    }

    /// Waits for the first input of an iteration. Returns `None` once all handles are dropped.
    async fn wait_for_input(
        &mut self,
        inbox: &mut Inbox,
        ticks: &mut Interval,
    ) -> Result<Option<Deferred>, Failure> {
        let mut deferred = Deferred::default();
        let disk_check = self.node.next_disk_check();
        let disk_check = OptionFuture::from(disk_check.map(tokio::time::sleep));

        tokio::select! {
            // These two branches only wake the loop, which then acts on the log's progress.
            () = self.publisher.status.writer.finished() => {}
            Some(()) = disk_check => {}
            Some(message) = inbox.messages.recv() => self.step(message)?,
            Some(Arrived { message, state, taken }) = inbox.snapshots.recv() => {
                self.snapshots.arrived = Some(state);
                deferred.snapshot_reply = Some(taken);
                self.step(message)?;
            }
            Some(report) = inbox.reports.recv() => {
                self.node.snapshot_sent(report.member, report.term, report.has_arrived);
            }
            request = inbox.requests.recv(), if self.held.len() < HELD_MAX => match request {
                Some(request) => deferred.request = Some(request),
                None => return Ok(None),
            },
            () = self.shared.wait_for_capacity(), if !self.unapplied.is_empty() => {
                self.apply_committed(Stall::Queue)?;
            }
            _ = ticks.tick() => self.handle_tick()?,
        };
        Ok(Some(deferred))
    }

    /// Advances the node's clock and runs the periodic checks.
    fn handle_tick(&mut self) -> Result<(), Failure> {
        self.count_late_heartbeats();
        self.last_tick = Instant::now();
        self.node.tick();
        self.disk_checks
            .poll(&self.shared)
            .map_err(Failure::of_state)?;
        self.watch_corruption()?;
        self.watch_disks();
        self.report_condition();
        self.publish_leadership();
        self.shorten_log()?;
        self.drop_cancelled_reads();
        self.discard_stale_snapshot();
        crate::runtime::heap::release_if_requested();
        Ok(())
    }

    /// Gives the node as many of the queued peer messages as fit in one iteration.
    fn step_pending(&mut self, messages: &mut MessageReceiver) -> Result<(), Failure> {
        for message in messages
            .up_to(BATCH_MESSAGE_BYTES_MAX)
            .take(BATCH_REQUESTS_MAX)
        {
            self.step(message)?;
        }
        Ok(())
    }
}
