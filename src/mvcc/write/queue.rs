//! The write queue. It admits requests to the local sequencer, or forwards them if another server
//! is the leader.
//!
//! The queue is bounded by request count and by bytes. A request that exceeds the byte limit waits
//! in a bounded backlog. Beyond these limits requests are rejected, except for lease keep-alives,
//! which wait.

use super::apply::standby::Update;
use super::forward::{self, ForwardOutcome, NewestSeen};
use super::request::{Call, Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{State, blob, clock};
use crate::mvcc::overlay::Staged;
use crate::mvcc::publish::LastStep;
use crate::mvcc::stats::Stats;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Either, ready};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::{
    OwnedSemaphorePermit, Semaphore, SemaphorePermit, TryAcquireError, mpsc, oneshot,
};
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, Sleep, sleep_until, timeout_at};

/// Maximum number of queued requests from one server's clients. As in etcd, further requests are
/// rejected; keep-alives wait instead. Another server can have as many forwarded requests in
/// flight: see [`forward::MAX_IN_FLIGHT`].
const MAX_QUEUED_REQUESTS: usize = 5000;
/// Maximum total size of queued requests. Further requests wait in the backlog.
const MAX_QUEUED_BYTES: usize = 256 << 20;
/// Maximum total size of the backlog. Further requests are rejected; keep-alives wait instead.
const MAX_BACKLOG_BYTES: usize = 64 << 20;

/// The sequencer's end of the queue.
pub type Receiver = mpsc::Receiver<Pending>;

/// A queued request.
pub struct Pending {
    /// The request and its caller.
    pub call: Call,
    /// The request's large values, which have already been written to the store.
    pub staged: Vec<Staged>,
    /// How the request's changes are committed.
    pub mode: Mode,
    /// A standby's write, which is executed in place of the call. It is no [`Request`], because
    /// programs can match on that enum.
    pub(crate) update: Option<Box<Update>>,
    reply: oneshot::Sender<Outcome>,
    bytes: OwnedSemaphorePermit,
    /// The request's queue slot, held until the sequencer dequeues it.
    slot: Option<OwnedSemaphorePermit>,
}

/// How the changes of a request are committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// In one batch. Every request is tried this way first.
    OneBatch,
    /// In several batches that become visible as one revision.
    Steps,
    /// As far as they fit in one batch. Only for lease expiry, while an older server rules out
    /// steps.
    Parts,
}

/// Queue slots for the requests of one server's clients: either local requests or those forwarded
/// over one connection.
///
/// A cancelled request keeps its slot until the sequencer dequeues it. Clones share the same slots.
#[derive(Clone)]
pub struct QueueSlots(Arc<Semaphore>);

impl Default for QueueSlots {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(MAX_QUEUED_REQUESTS)))
    }
}

impl QueueSlots {
    /// Acquires a slot, or fails if none is free.
    fn try_take(&self) -> Result<OwnedSemaphorePermit> {
        let slot = self.0.clone().try_acquire_owned();
        slot.map_err(|_| Error::TooManyRequests)
    }

    /// Acquires a slot for `call`. Only a keep-alive waits for one.
    async fn take(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        if !waits_for_capacity(call) {
            return self.try_take();
        }
        let slot = self.0.clone().acquire_owned().await;
        slot.map_err(|_| Error::Stopped)
    }
}

/// The sequencer's reply to a request.
enum Outcome {
    /// The request succeeded or failed.
    Completed(Result<Response>),
    /// The request was not applied, and should be forwarded because the leader has become
    /// reachable.
    Redirected(Call, OwnedSemaphorePermit),
}

/// The result of trying to queue a request without waiting.
enum Submission {
    /// The request is queued.
    Queued(oneshot::Receiver<Outcome>),
    /// The request was rejected.
    Refused(Error),
    /// The request must first wait for capacity or have its large values staged.
    Waiting(Box<Call>),
}

/// A request that was forwarded to the leader. If the leader refuses it, this server executes it.
struct Forwarded {
    outcome: oneshot::Receiver<ForwardOutcome>,
    /// Signals a change of the link to the leader. Set only for idempotent requests, which are then
    /// retried.
    link: Option<forward::Current>,
    _slot: OwnedSemaphorePermit,
}

/// A request that was either forwarded (kept with its byte permit in case it comes back) or
/// submitted locally.
type Routed = Either<Box<(Call, OwnedSemaphorePermit, Forwarded)>, Submission>;

/// A request forwarded by another server. It resolves to the response, or to `None` if the request
/// was not applied and never will be.
pub enum Taken {
    /// The request is queued. The sequencer usually responds in queue order.
    Queued(Queued),
    /// The request is not queued yet, or was rejected.
    Later(BoxFuture<'static, Option<Result<Response>>>),
}

/// A forwarded request that is waiting for the sequencer.
pub struct Queued {
    outcome: oneshot::Receiver<Outcome>,
    deadline: Pin<Box<Sleep>>,
    timeout: Duration,
    last_step: LastStep,
}

impl Queued {
    fn new(handle: &Handle, outcome: oneshot::Receiver<Outcome>, deadline: Instant) -> Self {
        Self {
            outcome,
            deadline: Box::pin(sleep_until(deadline)),
            timeout: handle.timeout,
            last_step: handle.last_step.clone(),
        }
    }
}

impl Future for Queued {
    type Output = Option<Result<Response>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // One task polls thousands of these. Opt out of tokio's cooperative budget: once it is
        // spent, a ready response would appear to be pending.
        match unconstrained(&mut self.outcome).poll_unpin(context) {
            Poll::Ready(Ok(Outcome::Completed(response))) => Poll::Ready(Some(response)),
            Poll::Ready(Ok(Outcome::Redirected(..))) => Poll::Ready(None),
            Poll::Ready(Err(_)) => Poll::Ready(Some(Err(Error::Stopped))),
            Poll::Pending => {
                while unconstrained(&mut self.deadline)
                    .poll_unpin(context)
                    .is_ready()
                {
                    match self.last_step.later_deadline(self.timeout) {
                        Some(later) => self.deadline.as_mut().reset(later),
                        None => return Poll::Ready(Some(Err(Error::Timeout))),
                    }
                }
                Poll::Pending
            }
        }
    }
}

/// The sending end of the queue. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    queue: mpsc::Sender<Pending>,
    /// Queue slots for this server's own clients.
    slots: QueueSlots,
    bytes: Arc<Semaphore>,
    /// The number of permits of `bytes`.
    bytes_max: usize,
    backlog: Arc<Semaphore>,
    /// Slots for requests that are being forwarded to the leader.
    forwards: Arc<Semaphore>,
    link: forward::Current,
    newest_seen: Arc<NewestSeen>,
    job: Job,
    /// How long a request may wait for its response.
    timeout: Duration,
    /// Each step of a large transaction restarts that time.
    last_step: LastStep,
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
        newest_seen: Arc::new(NewestSeen::new(known)),
        job: job.clone(),
        timeout,
        last_step: LastStep::default(),
        stats,
    };
    (handle, receiver)
}

impl Handle {
    /// Lets requests wait for as long as a large transaction makes progress.
    pub fn waiting_for(self, last_step: LastStep) -> Self {
        Self { last_step, ..self }
    }

    /// Lowers the limit on the total size of queued requests. The memory limit of the connections
    /// does not cover requests that were forwarded or cancelled.
    pub fn limited_to(self, bytes: usize) -> Self {
        let bytes_max = self.bytes_max.min(bytes);
        let bytes = Arc::new(Semaphore::new(bytes_max));
        Self {
            bytes,
            bytes_max,
            ..self
        }
    }

    /// Submits a request and returns a future for its response.
    ///
    /// If there is capacity, the request is queued before the future is first polled. After
    /// `Timeout`, it may or may not be applied.
    pub fn submit(&self, call: Call) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        let submission = self.route(call);
        async move {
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
    }

    /// Queues the writes of a standby together, and waits for them. The caller limits their size.
    pub(crate) async fn update(&self, updates: Vec<Update>) -> Result<()> {
        let mut outcomes = Vec::with_capacity(updates.len());
        for update in updates {
            let (call, (reply, outcome)) = (Call::no_op(), oneshot::channel());
            let pending = Pending {
                bytes: self.try_permit(&call).map_err(|_| Error::TooManyRequests)?,
                call,
                staged: Vec::new(),
                mode: Mode::OneBatch,
                update: Some(Box::new(update)),
                reply,
                slot: None,
            };
            self.queue.try_send(pending).map_err(|_| Error::Stopped)?;
            outcomes.push(outcome);
        }
        for outcome in outcomes {
            match outcome.await.map_err(|_| Error::Stopped)? {
                Outcome::Completed(response) => response?,
                Outcome::Redirected(..) => return Err(Error::NotLeader),
            };
        }
        Ok(())
    }

    /// Queues the request immediately if there is capacity and it has no values to stage.
    fn try_enqueue(&self, call: Call, slots: &QueueSlots) -> Submission {
        if call.size_bytes <= self.staging_threshold()
            && let Ok(permit) = self.try_permit(&call)
        {
            let queued = match slots.try_take() {
                Ok(slot) => self.enqueue(slot, call, Vec::new(), permit),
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
            return Either::Right(self.try_enqueue(call, &self.slots));
        }
        let Ok(bytes) = self.try_permit(&call) else {
            return Either::Right(Submission::Waiting(Box::new(call)));
        };
        match self.try_forward(&call) {
            Ok(Some(forwarded)) => Either::Left(Box::new((call, bytes, forwarded))),
            Ok(None) => Either::Right(Submission::Waiting(Box::new(call))),
            Err(error) => Either::Right(Submission::Refused(error)),
        }
    }

    async fn await_response(&self, submission: Routed) -> Result<Response> {
        let (call, permit) = match submission {
            Either::Left(mut submission) => {
                let (call, _, forwarded) = &mut *submission;
                if let Some(response) = self.await_leader(call, forwarded).await {
                    return response;
                }
                let (call, bytes, _) = *submission;
                (call, Some(bytes))
            }
            Either::Right(Submission::Queued(outcome)) => match outcome.await {
                Ok(Outcome::Completed(response)) => return response,
                Ok(Outcome::Redirected(back, permit)) => (back, Some(permit)),
                Err(_) => return Err(Error::Stopped),
            },
            Either::Right(Submission::Refused(error)) => return Err(error),
            Either::Right(Submission::Waiting(call)) => (*call, None),
        };
        // Box the slow path, or its state would enlarge the future of every request.
        Box::pin(self.submit_slowly(call, permit)).await
    }

    /// Returns the number of queued requests.
    pub fn waiting(&self) -> usize {
        self.queue.max_capacity() - self.queue.capacity()
    }

    /// Returns the total size of the requests that are waiting for a response.
    pub fn waiting_bytes(&self) -> usize {
        self.bytes_max - self.bytes.available_permits()
    }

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
            if let Some(mut forwarded) = self.try_forward(&call)?
                && let Some(response) = self.await_leader(&call, &mut forwarded).await
            {
                return response;
            }
            // Acquire the slot before staging, so that a rejected request leaves nothing in the
            // store.
            let slot = self.slots.take(&call).await?;
            let staged = self.stage_if_large(&call).await?;
            match self.enqueue(slot, call, staged, permit)?.await {
                Ok(Outcome::Completed(response)) => return response,
                Ok(Outcome::Redirected(back, bytes)) => (call, permit) = (back, bytes),
                Err(_) => return Err(Error::Stopped),
            }
        }
    }

    /// Forwards the request if another server is the leader and is reachable. Returns `None` if it
    /// must be executed locally.
    fn try_forward(&self, call: &Call) -> Result<Option<Forwarded>> {
        // Subscribe before reading the link, so that no change is missed.
        let current = call.request.is_idempotent().then(|| {
            let mut current = self.link.clone();
            current.mark_unchanged();
            current
        });
        let link = self.link.borrow();
        let Some(link) = link.as_ref().filter(|_| call.request.is_forwardable()) else {
            return Ok(None);
        };
        match self.forwards.clone().try_acquire_owned() {
            Ok(slot) => Ok(Some(Forwarded {
                outcome: link.call(call.clone()),
                link: current,
                _slot: slot,
            })),
            // All forwarding slots are in use, so execute the keep-alive locally.
            Err(_) if waits_for_capacity(call) => Ok(None),
            Err(_) => Err(Error::TooManyRequests),
        }
    }

    /// Waits for the leader's response. Returns `None` if the request must be submitted again.
    async fn await_leader(
        &self,
        call: &Call,
        forwarded: &mut Forwarded,
    ) -> Option<Result<Response>> {
        let outcome = match &mut forwarded.link {
            None => (&mut forwarded.outcome).await,
            Some(link) => tokio::select! {
                biased;
                outcome = &mut forwarded.outcome => outcome,
                // The leader may be gone. Retry now instead of waiting for the connection to time
                // out.
                _ = link.changed() => Ok(ForwardOutcome::Lost),
            },
        };
        let outcome = outcome.unwrap_or(ForwardOutcome::Lost);
        if matches!(outcome, ForwardOutcome::Lost) && call.request.is_idempotent() {
            // The retry is invisible to the client, so the request is not counted as lost.
            return None;
        }
        self.stats.count_handover(&outcome);
        match outcome {
            ForwardOutcome::Answered(response, state) => {
                self.newest_seen.note(state);
                Some(response)
            }
            ForwardOutcome::Lost => Some(Err(Error::LeaderLost)),
            ForwardOutcome::Refused => None,
        }
    }

    /// Accepts a request forwarded by another server, over the connection that owns `slots`.
    pub fn accept_forwarded(&self, call: Call, slots: &QueueSlots) -> Taken {
        match self.try_enqueue(call, slots) {
            Submission::Queued(outcome) => {
                self.stats.taken.add(1);
                Taken::Queued(Queued::new(self, outcome, Instant::now() + self.timeout))
            }
            Submission::Refused(error) => Taken::Later(ready(refused(error)).boxed()),
            Submission::Waiting(call) => {
                let taken = self.clone().accept_forwarded_slowly(*call, slots.clone());
                Taken::Later(taken.boxed())
            }
        }
    }

    async fn accept_forwarded_slowly(
        self,
        call: Call,
        slots: QueueSlots,
    ) -> Option<Result<Response>> {
        let deadline = Instant::now() + self.timeout;
        let queued = pin!(async {
            let permit = self.permit(&call).await?;
            let slot = slots.take(&call).await?;
            let staged = self.stage_if_large(&call).await?;
            self.enqueue(slot, call, staged, permit)
        });
        match timeout_at(deadline, queued).await {
            Ok(Ok(outcome)) => {
                self.stats.taken.add(1);
                Queued::new(&self, outcome, deadline).await
            }
            Ok(Err(error)) => refused(error),
            // Do not refuse the request: the sender would reconnect and get a fresh set of slots.
            Err(_) => Some(Err(Error::Timeout)),
        }
    }

    /// Returns the newest of `known`, the states in the leader's responses and the states passed to
    /// [`see`](Self::see).
    ///
    /// This server must not respond from an older state than the returned one, even if the returned
    /// state has not been published locally yet.
    pub fn newest_seen(&self, known: State) -> State {
        self.newest_seen.state(known)
    }

    /// Records that a client has been shown data at `state`.
    pub fn see(&self, state: State) {
        self.newest_seen.note(state);
    }

    /// Forgets a state returned by [`heard`](Self::heard) that never reached this server. Responses
    /// may be as old as `known` again.
    pub fn forget(&self, missed: &State, known: State) {
        self.newest_seen.forget(missed, known);
    }

    fn try_permit(&self, call: &Call) -> Result<OwnedSemaphorePermit, TryAcquireError> {
        let bytes = self.bytes.clone();
        bytes.try_acquire_many_owned(self.counted_bytes(call))
    }

    /// Returns the size that the request counts against the limit of the queue.
    fn counted_bytes(&self, call: &Call) -> u32 {
        call.size_bytes.min(self.bytes_max) as u32
    }

    /// Reserves backlog space for a request that cannot be queued yet. Returns `None` for a
    /// keep-alive that finds the backlog full, since it waits regardless.
    pub fn reserve_backlog(&self, call: &Call) -> Result<Option<SemaphorePermit<'_>>> {
        match self.reserve_backlog_bytes(call.size_bytes) {
            Err(_) if waits_for_capacity(call) => Ok(None),
            held => held.map(Some),
        }
    }

    /// Reserves `bytes` of backlog space for data that has not been turned into a request yet.
    pub fn reserve_backlog_bytes(&self, bytes: usize) -> Result<SemaphorePermit<'_>> {
        // Charge a minimum size, so that the backlog holds no more requests than the queue.
        let min_bytes = MAX_BACKLOG_BYTES / MAX_QUEUED_REQUESTS;
        let backlog_bytes = bytes.clamp(min_bytes, MAX_BACKLOG_BYTES) as u32;
        let slot = self.backlog.try_acquire_many(backlog_bytes);
        slot.map_err(|_| Error::TooManyRequests)
    }

    /// Reserves the request's share of [`MAX_QUEUED_BYTES`]. While the request waits for that
    /// share, it counts against the backlog.
    async fn permit(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        let _reservation = self.reserve_backlog(call)?;
        let bytes = self.bytes.clone();
        let permit = bytes.acquire_many_owned(self.counted_bytes(call)).await;
        permit.map_err(|_| Error::Stopped)
    }

    /// Returns the size above which a value is staged, that is, written to the store before its
    /// request is queued.
    fn staging_threshold(&self) -> usize {
        self.job.store.limits().batch_bytes / 4
    }

    /// Stages the request's large values, if the request is big enough to have any.
    async fn stage_if_large(&self, call: &Call) -> Result<Vec<Staged>> {
        let threshold = self.staging_threshold();
        match call.size_bytes > threshold {
            true => self.stage(&call.request, threshold).await,
            false => Ok(Vec::new()),
        }
    }

    /// Queues a request. After an error, the request is not queued and never will be.
    fn enqueue(
        &self,
        slot: OwnedSemaphorePermit,
        call: Call,
        staged: Vec<Staged>,
        bytes: OwnedSemaphorePermit,
    ) -> Result<oneshot::Receiver<Outcome>> {
        let (reply, outcome) = oneshot::channel();
        let queued = self.queue.try_send(Pending {
            call,
            staged,
            mode: Mode::OneBatch,
            update: None,
            reply,
            bytes,
            slot: Some(slot),
        });
        queued.map_err(|_| Error::Stopped)?;
        Ok(outcome)
    }

    /// Writes each value larger than `threshold` to the store as a chunked blob.
    async fn stage(&self, request: &Request, threshold: usize) -> Result<Vec<Staged>> {
        let Job { store, layout, .. } = &self.job;
        let mut values = Vec::new();
        request.values(&mut values);
        let mut staged = Vec::new();
        for value in values.into_iter().filter(|value| value.len() > threshold) {
            let id = self.job.batch_id();
            let blob = blob::stage(store, layout, id, value, clock::now_ms()).await?;
            let value = value.clone();
            staged.push(Staged { value, blob });
        }
        Ok(staged)
    }
}

/// Returns whether the request waits for capacity instead of being rejected. Keep-alives do, so
/// that a lease is not lost to other clients' load. etcd does not count them against its limit
/// either.
fn waits_for_capacity(call: &Call) -> bool {
    matches!(call.request, Request::LeaseKeepAlive(_))
}

/// Returns the outcome of a forwarded request that could not be queued.
fn refused(error: Error) -> Option<Result<Response>> {
    match error {
        Error::Stopped => None,
        error => Some(Err(error)),
    }
}

impl Pending {
    /// Releases the request's queue slot.
    pub fn leave_queue(&mut self) {
        self.slot = None;
    }

    /// Sends the response to the caller.
    pub fn respond(self, response: Result<Response>) {
        // The client may have cancelled the request.
        let _ = self.reply.send(Outcome::Completed(response));
    }

    /// Returns the unapplied request to its submitter, to be forwarded to the leader.
    pub fn redirect(self) {
        let _ = self.reply.send(Outcome::Redirected(self.call, self.bytes));
    }

    /// Returns whether the caller has stopped waiting for the response.
    pub fn is_cancelled(&self) -> bool {
        self.reply.is_closed()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::Layout;
    use crate::mvcc::tests::servers::LEADS;
    use crate::mvcc::{Instance, Options};
    use crate::pb::etcdserverpb::{LeaseGrantRequest, LeaseKeepAliveRequest, PutRequest};
    use crate::store::{Store, memory::Memory};
    use prost::Message;
    use tokio::sync::watch;

    #[tokio::test]
    async fn keep_alive_succeeds_when_queue_is_full() {
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", Options::default());
        let instance = instance.await.unwrap();
        let grant = LeaseGrantRequest { id: 7, ttl: 100 };
        instance.lease_grant(grant).await.unwrap();
        let put = || {
            instance.put(PutRequest {
                key: "key".into(),
                ..PutRequest::default()
            })
        };
        // The puts are queued synchronously, so the sequencer has no chance to drain them.
        let _waiting: Vec<_> = (0..MAX_QUEUED_REQUESTS).map(|_| put()).collect();
        assert_eq!(put().await.err(), Some(Error::TooManyRequests));
        let renewal = instance.lease_keep_alive(LeaseKeepAliveRequest { id: 7 });
        assert_eq!(renewal.await.unwrap().ttl, 100);
        instance.close().await;
    }

    /// Returns a queue without a sequencer.
    fn queue() -> (Handle, Receiver) {
        let job = Job {
            runs_everywhere: false,
            leadership: watch::channel(LEADS).1,
            store: Store::Memory(Memory::shared()),
            layout: Layout::new("test".into()),
            writer: 0,
        };
        let known = State::new(job.batch_id());
        let link = watch::channel(None).1;
        open(&job, known, link, Duration::from_secs(7), Arc::default())
    }

    /// Each server gets the full number of slots, and cancelled requests keep theirs.
    #[tokio::test(start_paused = true)]
    async fn forwarded_requests_do_not_use_local_slots() {
        let (handle, _receiver) = queue();
        let put = || Call::internal(Request::Put(PutRequest::default()));
        for slots in [QueueSlots::default(), QueueSlots::default()] {
            for _ in 0..MAX_QUEUED_REQUESTS {
                assert!(matches!(
                    handle.accept_forwarded(put(), &slots),
                    Taken::Queued(_)
                ));
            }
            let Taken::Later(refused) = handle.accept_forwarded(put(), &slots) else {
                panic!("the request should not get a slot");
            };
            let refused = refused.await;
            assert!(matches!(refused, Some(Err(Error::TooManyRequests))));
        }
        assert!(handle.submit(put()).now_or_never().is_none());
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS + 1);
    }

    /// A staged value would stay in the store for an hour, and every retry would add another.
    #[tokio::test(start_paused = true)]
    async fn rejected_request_does_not_stage_its_value() {
        let (handle, _receiver) = queue();
        let put = |bytes: usize| {
            Call::internal(Request::Put(PutRequest {
                value: vec![b'v'; bytes].into(),
                ..PutRequest::default()
            }))
        };
        let slots = QueueSlots::default();
        for _ in 0..MAX_QUEUED_REQUESTS {
            assert!(handle.submit(put(0)).now_or_never().is_none());
            assert!(matches!(
                handle.accept_forwarded(put(0), &slots),
                Taken::Queued(_)
            ));
        }
        let large_bytes = handle.staging_threshold() + 1;
        let refused = handle.submit(put(large_bytes)).await;
        assert_eq!(refused.err(), Some(Error::TooManyRequests));
        let Taken::Later(refused) = handle.accept_forwarded(put(large_bytes), &slots) else {
            panic!("the request should not get a slot");
        };
        assert!(matches!(refused.await, Some(Err(Error::TooManyRequests))));
        let used = handle.job.store.usage(&"test".into()).await.unwrap();
        assert_eq!(used.live_bytes, 0);
    }

    /// Clients and servers retry failed keep-alives, so these must not accumulate.
    #[tokio::test(start_paused = true)]
    async fn timed_out_keep_alive_is_not_left_in_queue() {
        let (handle, mut receiver) = queue();
        let renewal = || Call::internal(Request::LeaseKeepAlive(LeaseKeepAliveRequest { id: 7 }));
        let slots = QueueSlots::default();
        for _ in 0..MAX_QUEUED_REQUESTS {
            assert!(handle.submit(renewal()).now_or_never().is_none());
            assert!(matches!(
                handle.accept_forwarded(renewal(), &slots),
                Taken::Queued(_)
            ));
        }
        assert_eq!(handle.submit(renewal()).await.err(), Some(Error::Timeout));
        let Taken::Later(late) = handle.accept_forwarded(renewal(), &slots) else {
            panic!("the request should not get a slot");
        };
        assert!(matches!(late.await, Some(Err(Error::Timeout))));
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS);
        // The first request in the queue is a local one.
        let mut taken = receiver.recv().await.unwrap();
        taken.leave_queue();
        assert!(handle.submit(renewal()).now_or_never().is_none());
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS);
    }

    /// A client can have any number of calls open, so the backlog needs its own limit.
    #[tokio::test]
    async fn backlog_is_bounded() {
        const MIB: usize = 1 << 20;
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", Options::default());
        let instance = instance.await.unwrap();
        let request = PutRequest {
            key: "key".into(),
            value: vec![b'v'; MIB - 9].into(),
            ..PutRequest::default()
        };
        assert_eq!(request.encoded_len(), MIB);
        let put = || Box::pin(instance.put(request.clone()));
        // Nothing yields here, so the sequencer does not run.
        let capacity = (MAX_QUEUED_BYTES + MAX_BACKLOG_BYTES) / MIB;
        let mut waiting: Vec<_> = (0..capacity).map(|_| put()).collect();
        assert!(waiting.iter_mut().all(|put| put.now_or_never().is_none()));
        assert_eq!(put().await.err(), Some(Error::TooManyRequests));
        let renewal = instance.lease_keep_alive(LeaseKeepAliveRequest { id: 7 });
        assert!(renewal.now_or_never().is_none());
    }
}
