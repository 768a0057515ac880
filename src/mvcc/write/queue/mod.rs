//! The write queue. It admits requests to the local sequencer, or forwards them if another server
//! is the leader.
//!
//! Most requests take the fast path, `route`, which forwards or queues them without waiting. A
//! request takes the slow path, `submit_slowly`, if it must wait first, or if it comes back
//! unapplied: the leader may refuse it, and the sequencer may return it once the leader is
//! reachable again.
//!
//! - `pending`: a queued request.
//! - `capacity`: the limits on the number and the size of requests.
//! - `staging`: compresses values, and writes large ones to the store, before their request is
//!   queued.
//! - `outgoing`, `incoming`: the requests that this server forwards, and those that it is sent.

mod capacity;
mod incoming;
mod outgoing;
mod pending;
mod staging;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use capacity::QueueSlots;
pub(crate) use incoming::{Queued, Taken};
pub use pending::{Mode, Pending};

use super::apply::standby::Update;
use super::duplicates::RequestId;
use super::forward::{self, NewestSeen};
use super::local::LocalWrite;
use super::request::{Call, Request, Response};
use super::session::Session;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::overlay::{Compressed, Staged};
use crate::mvcc::publish::LastStep;
use crate::mvcc::stats::Stats;
use capacity::{MAX_BACKLOG_BYTES, MAX_QUEUED_BYTES, waits_for_capacity};
use outgoing::Forwarded;
use pending::Outcome;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};

/// The sequencer's end of the queue.
pub type Receiver = mpsc::Receiver<Pending>;

/// The result of trying to queue a request without waiting.
enum Submission {
    /// The request is queued.
    Queued(oneshot::Receiver<Outcome>),
    /// The request was rejected.
    Refused(Error),
    /// The request must take the slow path, for example to wait for capacity or for the link to a
    /// new leader, or to have its large values staged.
    Waiting(Box<Call>),
}

/// Where the fast path has sent a request.
enum Routed {
    /// The request was forwarded to the leader.
    Leader(Box<ForwardedCall>),
    /// The request is still on this server.
    Local(Submission),
}

/// A forwarded request, with what is needed to submit it again if it comes back.
struct ForwardedCall {
    call: Call,
    /// The request's share of the queue's limit on bytes.
    bytes: OwnedSemaphorePermit,
    forwarded: Forwarded,
}

/// The sending end of the queue. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    queue: mpsc::Sender<Pending>,
    /// Queue slots for this server's own clients.
    slots: QueueSlots,
    /// One permit for each byte of the requests that may wait for a response.
    bytes: Arc<Semaphore>,
    /// The number of permits of `bytes`.
    bytes_max: usize,
    /// One permit for each byte of the requests that may wait for permits of `bytes`.
    backlog: Arc<Semaphore>,
    /// Slots for requests that are being forwarded to the leader.
    forwards: Arc<Semaphore>,
    link: forward::Current,
    /// See `Publisher::link_deadline`.
    link_deadline: watch::Receiver<Option<Instant>>,
    pub(crate) session: Arc<Session>,
    newest_seen: Arc<NewestSeen>,
    job: Job,
    /// How long a request may wait for its response.
    timeout: Duration,
    /// When a large transaction last made progress. All other writes wait for such a transaction,
    /// so each of its steps restarts their timeout.
    last_step: LastStep,
    /// Whether this server compresses values.
    compresses: bool,
    stats: Arc<Stats>,
}

/// Creates a queue. Returns its handle and the receiver to pass to
/// [`sequencer::run`](super::sequencer::run).
///
/// No response of this server will reflect a state older than `known`.
pub fn open(
    job: &Job,
    known: State,
    link: forward::Current,
    timeout: Duration,
    stats: Arc<Stats>,
) -> (Handle, Receiver) {
    // The channel is effectively unbounded. The limit comes from the slot that every queued request
    // holds.
    let (sender, receiver) = mpsc::channel(Semaphore::MAX_PERMITS);
    let handle = Handle {
        queue: sender,
        slots: QueueSlots::default(),
        bytes: Arc::new(Semaphore::new(MAX_QUEUED_BYTES)),
        bytes_max: MAX_QUEUED_BYTES,
        backlog: Arc::new(Semaphore::new(MAX_BACKLOG_BYTES)),
        forwards: Arc::new(Semaphore::new(forward::MAX_IN_FLIGHT)),
        link,
        link_deadline: watch::channel(None).1,
        session: Arc::default(),
        newest_seen: Arc::new(NewestSeen::new(known)),
        job: job.clone(),
        timeout,
        last_step: LastStep::default(),
        compresses: false,
        stats,
    };
    (handle, receiver)
}

impl Handle {
    /// Lets requests wait for as long as a large transaction makes progress.
    pub fn waiting_for(self, last_step: LastStep) -> Self {
        Self { last_step, ..self }
    }

    /// Lets requests wait for the link to a new leader.
    pub(crate) fn awaiting_links(self, link_deadline: watch::Receiver<Option<Instant>>) -> Self {
        Self {
            link_deadline,
            ..self
        }
    }

    /// Submits a request and returns a future for its response.
    ///
    /// If there is capacity, the request is queued before the future is first polled. After
    /// `Timeout`, it may or may not be applied.
    pub fn submit(&self, call: Call) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        self.await_in_time(self.route(call))
    }

    /// Submits a write to this server's own sequencer, and waits for it until the timeout.
    pub(crate) async fn submit_local(&self, write: LocalWrite) -> Result<Response> {
        let outcome = self.enqueue_local(write, Some(self.slots.try_take()?))?;
        self.await_in_time(Routed::Local(Submission::Queued(outcome)))
            .await
    }

    /// Waits for the response until the timeout, which each step of a large transaction restarts.
    async fn await_in_time(&self, submission: Routed) -> Result<Response> {
        let mut response = pin!(self.await_response(submission));
        let mut deadline = Instant::now() + self.timeout;
        let outcome = loop {
            if let Ok(outcome) = timeout_at(deadline, &mut response).await {
                break outcome;
            }
            match self.last_step.later_deadline(self.timeout) {
                Some(later) => deadline = later,
                None => break Err(Error::Timeout),
            }
        };

        if let Err(Error::Timeout | Error::LeaderLost | Error::LeaderChanged) = outcome {
            self.stats.failed.add(1);
        }
        outcome
    }

    /// Queues the writes of a standby together, and waits for them. The caller limits their size.
    pub(crate) async fn update(&self, updates: Vec<Update>) -> Result<()> {
        let enqueue = |update| self.enqueue_local(LocalWrite::Update(update), None);
        let outcomes: Vec<_> = updates.into_iter().map(enqueue).collect::<Result<_>>()?;
        for outcome in outcomes {
            match outcome.await.map_err(|_| Error::Stopped)? {
                Outcome::Completed(response) => response?,
                Outcome::Redirected(..) => return Err(Error::NotLeader),
            };
        }
        Ok(())
    }

    /// Queues a local write, however many bytes the clients have queued.
    fn enqueue_local(
        &self,
        write: LocalWrite,
        slot: Option<OwnedSemaphorePermit>,
    ) -> Result<oneshot::Receiver<Outcome>> {
        let (reply, outcome) = oneshot::channel();
        let queued = self.queue.try_send(Pending {
            call: Call::internal(Request::Local(Box::new(write))),
            id: None,
            staged: Vec::new(),
            compressed: Compressed::default(),
            mode: Mode::OneBatch,
            reply,
            bytes: self.no_bytes()?,
            slot,
        });
        queued.map(|()| outcome).map_err(|_| Error::Stopped)
    }

    /// Returns an empty permit, for a request that does not count against the byte limit.
    fn no_bytes(&self) -> Result<OwnedSemaphorePermit> {
        let permit = self.bytes.clone().try_acquire_many_owned(0);
        permit.map_err(|_| Error::Stopped)
    }

    /// Queues the request immediately if there is capacity and it has no values to stage.
    fn try_enqueue(&self, call: Call, id: Option<RequestId>, slots: &QueueSlots) -> Submission {
        if call.size_bytes <= self.staging_threshold()
            && let Ok(permit) = self.try_permit(&call)
        {
            let queued = match slots.try_take() {
                Ok(slot) => self.enqueue(slot, call, id, Vec::new(), permit),
                Err(_) if waits_for_capacity(&call) => return Submission::Waiting(Box::new(call)),
                Err(error) => Err(error),
            };
            return queued.map_or_else(Submission::Refused, Submission::Queued);
        }
        Submission::Waiting(Box::new(call))
    }

    /// Forwards the request if another server is the leader, and otherwise tries to queue it
    /// locally.
    fn route(&self, call: Call) -> Routed {
        if self.link.borrow().is_none() {
            if self.link_expected_by(&call).is_some() {
                return Routed::Local(Submission::Waiting(Box::new(call)));
            }
            return Routed::Local(self.try_enqueue(call, None, &self.slots));
        }

        let Ok(bytes) = self.try_permit(&call) else {
            return Routed::Local(Submission::Waiting(Box::new(call)));
        };
        match self.try_forward(&call) {
            Ok(Some(forwarded)) => Routed::Leader(Box::new(ForwardedCall {
                call,
                bytes,
                forwarded,
            })),
            Ok(None) => Routed::Local(Submission::Waiting(Box::new(call))),
            Err(error) => Routed::Local(Submission::Refused(error)),
        }
    }

    /// Waits for the response to a routed request. A request that had to wait, or that has come
    /// back unapplied from the leader or the sequencer, is submitted again.
    async fn await_response(&self, submission: Routed) -> Result<Response> {
        let (call, permit) = match submission {
            Routed::Leader(mut submission) => {
                let ForwardedCall {
                    call, forwarded, ..
                } = &mut *submission;
                if let Some(response) = self.await_leader(call, forwarded).await {
                    return response;
                }
                let ForwardedCall { call, bytes, .. } = *submission;
                (call, Some(bytes))
            }
            Routed::Local(Submission::Queued(outcome)) => match outcome.await {
                Ok(Outcome::Completed(response)) => return response,
                Ok(Outcome::Redirected(call, permit)) => (call, Some(permit)),
                Err(_) => return Err(Error::Stopped),
            },
            Routed::Local(Submission::Refused(error)) => return Err(error),
            Routed::Local(Submission::Waiting(call)) => (*call, None),
        };

        // Box the slow path, or its state would enlarge the future of every request.
        Box::pin(self.submit_slowly(call, permit)).await
    }

    /// Submits a request, with waits for capacity and for the link to the leader. It goes back and
    /// forth between the leader and this server's sequencer until one of them responds.
    async fn submit_slowly(
        &self,
        mut call: Call,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Result<Response> {
        let mut permit = match permit {
            Some(permit) => permit,
            None => self.permit(&call).await?,
        };

        loop {
            self.wait_for_link(&call).await;
            if let Some(mut forwarded) = self.try_forward(&call)?
                && let Some(response) = self.await_leader(&call, &mut forwarded).await
            {
                return response;
            }
            match self.execute_here(call, None, permit).await? {
                Outcome::Completed(response) => return response,
                Outcome::Redirected(returned, bytes) => (call, permit) = (returned, bytes),
            }
        }
    }

    /// Gives a request to this server's sequencer, and waits for the outcome.
    async fn execute_here(
        &self,
        call: Call,
        id: Option<RequestId>,
        bytes: OwnedSemaphorePermit,
    ) -> Result<Outcome> {
        // Acquire the slot before staging, so that a rejected request leaves nothing in the store.
        let slot = self.slots.take(&call).await?;
        let staged = self.stage_if_large(&call).await?;
        let outcome = self.enqueue(slot, call, id, staged, bytes)?;
        outcome.await.map_err(|_| Error::Stopped)
    }

    /// Queues a request. After an error, the request is not queued and never will be.
    fn enqueue(
        &self,
        slot: OwnedSemaphorePermit,
        call: Call,
        id: Option<RequestId>,
        staged: Vec<Staged>,
        bytes: OwnedSemaphorePermit,
    ) -> Result<oneshot::Receiver<Outcome>> {
        let (reply, outcome) = oneshot::channel();
        let queued = self.queue.try_send(Pending {
            compressed: self.compress(&call),
            call,
            id,
            staged,
            mode: Mode::OneBatch,
            reply,
            bytes,
            slot: Some(slot),
        });
        queued.map_err(|_| Error::Stopped)?;
        Ok(outcome)
    }
}
