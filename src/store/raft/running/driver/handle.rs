//! The queues through which other threads reach the driver.

use super::CloseReply;
use super::publish::{Publisher, Status};
use super::snapshots::Snapshots;
use crate::advice::Explanation;
use crate::store::apply::ApplyResult;
use crate::store::raft::protocol::transfer::Reason;
use crate::store::raft::running::conversion::Converted;
use crate::store::raft::running::snapshot::{Arrived, Report};
use crate::store::raft::{
    Change, Facts, Incoming, LeaderDown, Members, MessageReceiver, MessageSender, NotChanged,
    message_queue,
};
use crate::store::{Batch, Leadership};
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc, oneshot, watch};

/// The capacity of the driver's request queue. Further callers wait.
const QUEUE_REQUESTS: usize = 1024;
/// The capacity of the driver's queue of peer messages. Further messages are dropped.
const QUEUE_MESSAGES: usize = 1024;

/// A request to the driver thread.
pub(in crate::store::raft) enum DriverRequest {
    /// Proposes a batch.
    Apply(Batch, oneshot::Sender<ApplyResult>),
    /// Proposes a membership change.
    Change(Change, oneshot::Sender<Result<(), NotChanged>>),
    /// Transfers leadership to the given member.
    Transfer(u64, Reason, oneshot::Sender<()>),
    /// Transfers leadership to the best candidate, and returns that member.
    StepDown(oneshot::Sender<Option<u64>>),
    /// Returns the given member, or a healthy one if that member is not fit to lead.
    Successor(u64, oneshot::Sender<u64>),
    /// Replaces the state with a copy in the present layout.
    Convert(Box<Converted>),
    /// Starts an election early.
    LeaderDown(LeaderDown),
    /// Returns what the member knows about its cluster and its log.
    Facts(oneshot::Sender<Facts>),
    /// Responds once a linearizable read is safe.
    Read(oneshot::Sender<()>),
    /// Stops the member because its peers report that it was removed.
    StopRemoved,
    /// Stops the member for another reason that its peers reported.
    Stop(Explanation),
    /// Finishes earlier requests, then releases the data directory.
    Close(CloseReply),
}

/// The driver's input queues. Peer messages have their own queue, because pending local requests
/// may depend on them.
pub(in crate::store::raft) struct Inbox {
    pub(super) requests: mpsc::Receiver<DriverRequest>,
    pub(super) messages: MessageReceiver,
    pub(super) snapshots: mpsc::Receiver<Arrived>,
    pub(super) reports: mpsc::UnboundedReceiver<Report>,
}

/// The sending ends of the driver's queues, and what the driver publishes.
#[derive(Clone)]
pub(in crate::store::raft) struct DriverHandle {
    pub(in crate::store::raft) requests: mpsc::Sender<DriverRequest>,
    pub(in crate::store::raft) messages: MessageSender,
    pub(in crate::store::raft) snapshots: mpsc::Sender<Arrived>,
    /// A partly received snapshot.
    pub(in crate::store::raft) staged: Arc<Mutex<Option<Incoming>>>,
    pub(in crate::store::raft) leadership: watch::Receiver<Leadership>,
    pub(in crate::store::raft) members: watch::Receiver<Members>,
    pub(in crate::store::raft) status: Arc<Status>,
}

impl DriverHandle {
    /// Creates the queues, and returns both of their ends.
    pub(super) fn new(
        publisher: &Publisher,
        snapshots: &Snapshots,
        reports: mpsc::UnboundedReceiver<Report>,
    ) -> (Self, Inbox) {
        let (request_sender, request_receiver) = mpsc::channel(QUEUE_REQUESTS);
        let (message_sender, message_receiver) = message_queue(QUEUE_MESSAGES);
        let (snapshot_sender, snapshot_receiver) = mpsc::channel(1);

        let handle = Self {
            requests: request_sender,
            messages: message_sender,
            snapshots: snapshot_sender,
            staged: snapshots.staged.clone(),
            leadership: publisher.leadership.subscribe(),
            members: publisher.members.subscribe(),
            status: publisher.status.clone(),
        };
        let inbox = Inbox {
            requests: request_receiver,
            messages: message_receiver,
            snapshots: snapshot_receiver,
            reports,
        };
        (handle, inbox)
    }

    /// Creates a handle for a simulation, which takes the requests and publishes in the driver's
    /// place.
    #[cfg(test)]
    pub(in crate::store::raft) fn without_driver(
        members: Members,
    ) -> (
        Self,
        mpsc::Receiver<DriverRequest>,
        watch::Sender<Leadership>,
    ) {
        let publisher = Publisher::new(members);
        let (snapshots, reports) = Snapshots::new();
        let (handle, inbox) = Self::new(&publisher, &snapshots, reports);
        (handle, inbox.requests, publisher.leadership)
    }
}
