//! Where requests wait for the sequencer, of this server or of the one that leads.

use super::overlay::Staged;
use super::request::{Call, Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::cluster::forward;
use crate::mvcc::cluster::forward::{Handover, Heard};
use crate::mvcc::keyspace::State;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{blob, clock};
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
use tokio::time::{Instant, Sleep, sleep_until, timeout, timeout_at};

/// Requests of one server's clients that may wait; one more is refused as etcd refuses it, but a keep-alive waits.
/// Another server has as many under way here, see [`forward::UNDER_WAY_MAX`].
const MAX_QUEUED_REQUESTS: usize = 5000;
/// Bytes of requests that may wait; further ones wait for room in the backlog.
const MAX_QUEUED_BYTES: usize = 256 << 20;
/// Bytes of requests in the backlog; what is more is refused, but a keep-alive waits.
const MAX_BACKLOG_BYTES: usize = 64 << 20;

/// The sequencer's end of the queue.
pub type Receiver = mpsc::Receiver<Pending>;

/// A waiting request.
pub struct Pending {
    /// What is asked, and by whom.
    pub call: Call,
    /// Its values that are in the store already.
    pub staged: Vec<Staged>,
    reply: oneshot::Sender<Outcome>,
    bytes: OwnedSemaphorePermit,
    /// In the queue, until the sequencer has it.
    place: Option<OwnedSemaphorePermit>,
}

/// Places in the queue for the requests of one server's clients: this one's, or those that another one hands over by
/// one connection. A request that is given up keeps its place until the sequencer comes to it. Clones are the same.
#[derive(Clone)]
pub struct Places(Arc<Semaphore>);

impl Default for Places {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(MAX_QUEUED_REQUESTS)))
    }
}

impl Places {
    /// One, if it is free.
    fn try_take(&self) -> Result<OwnedSemaphorePermit> {
        let place = self.0.clone().try_acquire_owned();
        place.map_err(|_| Error::TooManyRequests)
    }

    /// One for a request, which may wait for it.
    async fn take(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        if !waits_for_room(call) {
            return self.try_take();
        }
        let place = self.0.clone().acquire_owned().await;
        place.map_err(|_| Error::Stopped)
    }
}

/// What the sequencer says of a request.
enum Outcome {
    /// It is done, or cannot be.
    Answer(Result<Response>),
    /// Nothing was done, and the server that leads can be reached meanwhile.
    Elsewhere(Call, OwnedSemaphorePermit),
}

/// A request that was handed in.
enum Begun {
    /// It waits for the sequencer.
    Queued(oneshot::Receiver<Outcome>),
    /// It will not be done.
    Refused(Error),
    /// It waits for something else first.
    Waiting(Box<Call>),
}

/// A request that the server that leads was asked to do; this one may still have to.
struct HandedOver {
    outcome: oneshot::Receiver<Handover>,
    /// For one that can be repeated: changes when it is better asked elsewhere.
    link: Option<forward::Current>,
    _place: OwnedSemaphorePermit,
}

/// What was begun anywhere: handed over, with the request and its room, or here.
type Anywhere = Either<Box<(Call, OwnedSemaphorePermit, HandedOver)>, Begun>;

/// A request of another server. What becomes of it is its answer, or `None` where it was not queued and
/// never will be.
pub enum Taken {
    /// It waits for the sequencer, which mostly answers in the order in which it was asked.
    Queued(Queued),
    /// It is not queued yet, or will not be.
    Later(BoxFuture<'static, Option<Result<Response>>>),
}

/// A request of another server that waits for the sequencer.
pub struct Queued {
    outcome: oneshot::Receiver<Outcome>,
    deadline: Pin<Box<Sleep>>,
}

impl Queued {
    fn new(outcome: oneshot::Receiver<Outcome>, deadline: Instant) -> Self {
        let deadline = Box::pin(sleep_until(deadline));
        Self { outcome, deadline }
    }
}

impl Future for Queued {
    type Output = Option<Result<Response>>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // One task looks at thousands. Once it has had its turn, an answer that is there would seem not to be.
        match unconstrained(&mut self.outcome).poll_unpin(context) {
            Poll::Ready(Ok(Outcome::Answer(answer))) => Poll::Ready(Some(answer)),
            Poll::Ready(Ok(Outcome::Elsewhere(..))) => Poll::Ready(None),
            Poll::Ready(Err(_)) => Poll::Ready(Some(Err(Error::Stopped))),
            Poll::Pending => {
                let is_over = unconstrained(&mut self.deadline).poll_unpin(context);
                is_over.map(|()| Some(Err(Error::Timeout)))
            }
        }
    }
}

/// Hands requests to the sequencer. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    queue: mpsc::Sender<Pending>,
    /// For this server's clients.
    places: Places,
    bytes: Arc<Semaphore>,
    backlog: Arc<Semaphore>,
    /// Places for requests that another server has.
    forwards: Arc<Semaphore>,
    link: forward::Current,
    heard: Arc<Heard>,
    job: Job,
    /// How long a request may wait for its outcome.
    timeout: Duration,
    stats: Arc<Stats>,
}

/// Makes a queue: where requests go in, and the end that [`sequencer::run`](super::sequencer::run)
/// takes them from. Nothing that this server says will be older than `known`.
pub fn open(
    job: &Job,
    known: State,
    link: forward::Current,
    timeout: Duration,
    stats: Arc<Stats>,
) -> (Handle, Receiver) {
    // It has no bound of its own: whoever queues has one of the places.
    let (sender, receiver) = mpsc::channel(Semaphore::MAX_PERMITS);
    let handle = Handle {
        queue: sender,
        places: Places::default(),
        bytes: Arc::new(Semaphore::new(MAX_QUEUED_BYTES)),
        backlog: Arc::new(Semaphore::new(MAX_BACKLOG_BYTES)),
        forwards: Arc::new(Semaphore::new(forward::UNDER_WAY_MAX)),
        link,
        heard: Arc::new(Heard::new(known)),
        job: job.clone(),
        timeout,
        stats,
    };
    (handle, receiver)
}

impl Handle {
    /// Waits for the outcome of a request, which is queued before that, if it need not wait to be.
    /// `Timeout` leaves it open.
    pub fn submit(&self, call: Call) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        let begun = self.begin_anywhere(call);
        async move {
            let ended = pin!(self.end(begun));
            let outcome = timeout(self.timeout, ended).await;
            let outcome = outcome.unwrap_or(Err(Error::Timeout));
            if let Err(Error::Timeout | Error::LeaderLost | Error::LeaderChanged) = outcome {
                self.stats.failed.add(1);
            }
            outcome
        }
    }

    /// Queues what has room, and nothing to be brought into the store first.
    fn begin(&self, call: Call, places: &Places) -> Begun {
        if call.size_bytes <= self.stage_above()
            && let Ok(permit) = self.try_permit(&call)
        {
            let queued = match places.try_take() {
                Ok(place) => self.enqueue(place, call, Vec::new(), permit),
                Err(_) if waits_for_room(&call) => return Begun::Waiting(Box::new(call)),
                Err(error) => Err(error),
            };
            return queued.map_or_else(Begun::Refused, Begun::Queued);
        }
        Begun::Waiting(Box::new(call))
    }

    /// The same, but the server that leads is asked first, if that is another one.
    fn begin_anywhere(&self, call: Call) -> Anywhere {
        if self.link.borrow().is_none() {
            return Either::Right(self.begin(call, &self.places));
        }
        let Ok(bytes) = self.try_permit(&call) else {
            return Either::Right(Begun::Waiting(Box::new(call)));
        };
        match self.hand_over(&call) {
            Ok(Some(handed_over)) => Either::Left(Box::new((call, bytes, handed_over))),
            Ok(None) => Either::Right(Begun::Waiting(Box::new(call))),
            Err(error) => Either::Right(Begun::Refused(error)),
        }
    }

    async fn end(&self, begun: Anywhere) -> Result<Response> {
        let (call, permit) = match begun {
            Either::Left(mut begun) => {
                let (call, _, handed_over) = &mut *begun;
                if let Some(answer) = self.answer(call, handed_over).await {
                    return answer;
                }
                let (call, bytes, _) = *begun;
                (call, Some(bytes))
            }
            Either::Right(Begun::Queued(outcome)) => match outcome.await {
                Ok(Outcome::Answer(answer)) => return answer,
                Ok(Outcome::Elsewhere(back, permit)) => (back, Some(permit)),
                Err(_) => return Err(Error::Stopped),
            },
            Either::Right(Begun::Refused(error)) => return Err(error),
            Either::Right(Begun::Waiting(call)) => (*call, None),
        };
        // In a box, or every request would be as large.
        Box::pin(self.submit_slowly(call, permit)).await
    }

    /// Requests that wait for the sequencer.
    pub fn waiting(&self) -> usize {
        self.queue.max_capacity() - self.queue.capacity()
    }

    /// Bytes of the requests that wait for an outcome.
    pub fn waiting_bytes(&self) -> usize {
        MAX_QUEUED_BYTES - self.bytes.available_permits()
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
            if let Some(mut handed_over) = self.hand_over(&call)?
                && let Some(answer) = self.answer(&call, &mut handed_over).await
            {
                return answer;
            }
            // First, for what is refused a place leaves nothing in the store.
            let place = self.places.take(&call).await?;
            let staged = self.staged(&call.request, &permit).await?;
            match self.enqueue(place, call, staged, permit)?.await {
                Ok(Outcome::Answer(answer)) => return answer,
                Ok(Outcome::Elsewhere(back, bytes)) => (call, permit) = (back, bytes),
                Err(_) => return Err(Error::Stopped),
            }
        }
    }

    /// Asks the server that leads to do a request, if another one leads that can be reached.
    fn hand_over(&self, call: &Call) -> Result<Option<HandedOver>> {
        // First, so that no change is missed.
        let current = call.request.can_be_repeated().then(|| {
            let mut current = self.link.clone();
            current.mark_unchanged();
            current
        });
        let link = self.link.borrow();
        let Some(link) = link.as_ref().filter(|_| call.request.can_be_handed_over()) else {
            return Ok(None);
        };
        match self.forwards.clone().try_acquire_owned() {
            Ok(place) => Ok(Some(HandedOver {
                outcome: link.call(call.clone()),
                link: current,
                _place: place,
            })),
            // Then it is done here.
            Err(_) if waits_for_room(call) => Ok(None),
            Err(_) => Err(Error::TooManyRequests),
        }
    }

    /// What that server says of it; `None` when this server has to do it.
    async fn answer(&self, call: &Call, asked: &mut HandedOver) -> Option<Result<Response>> {
        let handover = match &mut asked.link {
            None => (&mut asked.outcome).await,
            Some(link) => tokio::select! {
                biased;
                handover = &mut asked.outcome => handover,
                // Whoever led may be gone, and it would take long until that is known for certain.
                _ = link.changed() => Ok(Handover::Lost),
            },
        };
        let handover = handover.unwrap_or(Handover::Lost);
        if matches!(handover, Handover::Lost) && call.request.can_be_repeated() {
            // It is done again, and its client hears nothing of that, so it does not count as lost.
            return None;
        }
        self.stats.count_handover(&handover);
        match handover {
            Handover::Answered(answer, state) => {
                self.heard.note(state);
                Some(answer)
            }
            Handover::Lost => Some(Err(Error::LeaderLost)),
            Handover::Refused => None,
        }
    }

    /// Does what another server hands over by the connection that has these places.
    pub fn take(&self, call: Call, places: &Places) -> Taken {
        match self.begin(call, places) {
            Begun::Queued(outcome) => {
                self.stats.taken.add(1);
                Taken::Queued(Queued::new(outcome, Instant::now() + self.timeout))
            }
            Begun::Refused(error) => Taken::Later(ready(refused(error)).boxed()),
            Begun::Waiting(call) => {
                let taken = self.clone().take_slowly(*call, places.clone());
                Taken::Later(taken.boxed())
            }
        }
    }

    async fn take_slowly(self, call: Call, places: Places) -> Option<Result<Response>> {
        let deadline = Instant::now() + self.timeout;
        let queued = pin!(async {
            let permit = self.permit(&call).await?;
            let place = places.take(&call).await?;
            let staged = self.staged(&call.request, &permit).await?;
            self.enqueue(place, call, staged, permit)
        });
        match timeout_at(deadline, queued).await {
            Ok(Ok(outcome)) => {
                self.stats.taken.add(1);
                Queued::new(outcome, deadline).await
            }
            Ok(Err(error)) => refused(error),
            // A refusal would end the connection, and the next one has places of its own.
            Err(_) => Some(Err(Error::Timeout)),
        }
    }

    /// The newest state that another server has answered from, or that was [seen](Self::see), or `known` if
    /// that is newer. Nothing that this server says may be older, though it may not have been told of it yet.
    pub fn heard(&self, known: State) -> State {
        self.heard.state(known)
    }

    /// A client is told of what the store holds at this state.
    pub fn see(&self, state: State) {
        self.heard.note(state);
    }

    /// Gives up a state that was [heard](Self::heard) of and never came here: what this server says may be as old as
    /// `known` again.
    pub fn forget(&self, missed: &State, known: State) {
        self.heard.forget(missed, known);
    }

    fn try_permit(&self, call: &Call) -> Result<OwnedSemaphorePermit, TryAcquireError> {
        let bytes = self.bytes.clone();
        bytes.try_acquire_many_owned(counted_bytes(call))
    }

    /// A place in the backlog, for a request that cannot be queued yet; `None` for one that waits without.
    pub fn hold_back(&self, call: &Call) -> Result<Option<SemaphorePermit<'_>>> {
        match self.hold_back_bytes(call.size_bytes) {
            Err(_) if waits_for_room(call) => Ok(None),
            held => held.map(Some),
        }
    }

    /// The same for something of so many bytes that is no request yet.
    pub fn hold_back_bytes(&self, bytes: usize) -> Result<SemaphorePermit<'_>> {
        // However small they are, no more of them wait than may be queued.
        let least_bytes = MAX_BACKLOG_BYTES / MAX_QUEUED_REQUESTS;
        let backlog_bytes = bytes.clamp(least_bytes, MAX_BACKLOG_BYTES) as u32;
        let place = self.backlog.try_acquire_many(backlog_bytes);
        place.map_err(|_| Error::TooManyRequests)
    }

    /// Room for a request, which is in the backlog until there is some.
    async fn permit(&self, call: &Call) -> Result<OwnedSemaphorePermit> {
        let _place = self.hold_back(call)?;
        let bytes = self.bytes.clone();
        let permit = bytes.acquire_many_owned(counted_bytes(call)).await;
        permit.map_err(|_| Error::Stopped)
    }

    /// Bytes of a request of which larger values are brought into the store first.
    fn stage_above(&self) -> usize {
        self.job.store.limits().batch_bytes / 4
    }

    /// What of a request of so many bytes has to be in the store before it is queued.
    async fn staged(&self, request: &Request, bytes: &OwnedSemaphorePermit) -> Result<Vec<Staged>> {
        let stage_above = self.stage_above();
        match bytes.num_permits() > stage_above {
            true => self.stage(request, stage_above).await,
            false => Ok(Vec::new()),
        }
    }

    /// Queues a request; after an error it is not queued, and never will be.
    fn enqueue(
        &self,
        place: OwnedSemaphorePermit,
        call: Call,
        staged: Vec<Staged>,
        bytes: OwnedSemaphorePermit,
    ) -> Result<oneshot::Receiver<Outcome>> {
        let (reply, outcome) = oneshot::channel();
        let queued = self.queue.try_send(Pending {
            call,
            staged,
            reply,
            bytes,
            place: Some(place),
        });
        queued.map_err(|_| Error::Stopped)?;
        Ok(outcome)
    }

    /// Brings values of more than so many bytes into the store, in pieces.
    async fn stage(&self, request: &Request, stage_above: usize) -> Result<Vec<Staged>> {
        let Job { store, layout, .. } = &self.job;
        let mut values = Vec::new();
        request.values(&mut values);
        let mut staged = Vec::new();
        for value in values.into_iter().filter(|value| value.len() > stage_above) {
            let id = self.job.batch_id();
            let blob = blob::stage(store, layout, id, value, clock::now_ms()).await?;
            let value = value.clone();
            staged.push(Staged { value, blob });
        }
        Ok(staged)
    }
}

/// Whether a request waits where others are refused: a lease is not to be lost because others ask too much.
/// etcd does not count these.
fn waits_for_room(call: &Call) -> bool {
    matches!(call.request, Request::LeaseKeepAlive(_))
}

/// What becomes of a request of another server that could not be queued.
fn refused(error: Error) -> Option<Result<Response>> {
    match error {
        Error::Stopped => None,
        error => Some(Err(error)),
    }
}

/// What of a call counts among the bytes that may wait.
fn counted_bytes(call: &Call) -> u32 {
    call.size_bytes.min(MAX_QUEUED_BYTES) as u32
}

impl Pending {
    /// Frees its place in the queue for another.
    pub fn leave_queue(&mut self) {
        self.place = None;
    }

    /// Answers whoever asked.
    pub fn answer(self, answer: Result<Response>) {
        // The client may have given up meanwhile.
        let _ = self.reply.send(Outcome::Answer(answer));
    }

    /// Gives it back undone, for the server that leads.
    pub fn hand_back(self) {
        let _ = self.reply.send(Outcome::Elsewhere(self.call, self.bytes));
    }

    /// Whether nobody waits for the answer any more.
    pub fn is_given_up(&self) -> bool {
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
    async fn a_lease_is_kept_alive_when_too_much_is_asked() {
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
        // They are queued at once, and the sequencer has no turn meanwhile.
        let _waiting: Vec<_> = (0..MAX_QUEUED_REQUESTS).map(|_| put()).collect();
        assert_eq!(put().await.err(), Some(Error::TooManyRequests));
        let renewal = instance.lease_keep_alive(LeaseKeepAliveRequest { id: 7 });
        assert_eq!(renewal.await.unwrap().ttl, 100);
        instance.close().await;
    }

    /// A queue that no sequencer takes from.
    fn queue() -> (Handle, Receiver) {
        let job = Job {
            is_everybodys: false,
            leadership: watch::channel(LEADS).1,
            store: Store::Memory(Memory::shared()),
            layout: Layout::new("test".into()),
            writer: 0,
        };
        let known = State::new(job.batch_id());
        let link = watch::channel(None).1;
        open(&job, known, link, Duration::from_secs(7), Arc::default())
    }

    /// Of several servers each has room for as many requests as one alone, whoever gives up meanwhile.
    #[tokio::test(start_paused = true)]
    async fn what_other_servers_hand_over_takes_no_place_from_clients() {
        let (handle, _receiver) = queue();
        let put = || Call::of_server(Request::Put(PutRequest::default()));
        for places in [Places::default(), Places::default()] {
            for _ in 0..MAX_QUEUED_REQUESTS {
                assert!(matches!(handle.take(put(), &places), Taken::Queued(_)));
            }
            let Taken::Later(refused) = handle.take(put(), &places) else {
                panic!("it has a place");
            };
            let refused = refused.await;
            assert!(matches!(refused, Some(Err(Error::TooManyRequests))));
        }
        assert!(handle.submit(put()).now_or_never().is_none());
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS + 1);
    }

    /// It would stay there for an hour, and so would that of every further try.
    #[tokio::test(start_paused = true)]
    async fn a_large_value_that_finds_no_place_is_not_brought_into_the_store() {
        let (handle, _receiver) = queue();
        let put = |bytes: usize| {
            Call::of_server(Request::Put(PutRequest {
                value: vec![b'v'; bytes].into(),
                ..PutRequest::default()
            }))
        };
        let places = Places::default();
        for _ in 0..MAX_QUEUED_REQUESTS {
            assert!(handle.submit(put(0)).now_or_never().is_none());
            assert!(matches!(handle.take(put(0), &places), Taken::Queued(_)));
        }
        let large_bytes = handle.stage_above() + 1;
        let refused = handle.submit(put(large_bytes)).await;
        assert_eq!(refused.err(), Some(Error::TooManyRequests));
        let Taken::Later(refused) = handle.take(put(large_bytes), &places) else {
            panic!("it has a place");
        };
        assert!(matches!(refused.await, Some(Err(Error::TooManyRequests))));
        let used = handle.job.store.usage(&"test".into()).await.unwrap();
        assert_eq!(used.live_bytes, 0);
    }

    /// Clients that are not answered ask again and again, and so do servers that are refused.
    #[tokio::test(start_paused = true)]
    async fn a_keep_alive_that_finds_no_place_leaves_nothing_behind() {
        let (handle, mut receiver) = queue();
        let renewal = || Call::of_server(Request::LeaseKeepAlive(LeaseKeepAliveRequest { id: 7 }));
        let places = Places::default();
        for _ in 0..MAX_QUEUED_REQUESTS {
            assert!(handle.submit(renewal()).now_or_never().is_none());
            assert!(matches!(handle.take(renewal(), &places), Taken::Queued(_)));
        }
        assert_eq!(handle.submit(renewal()).await.err(), Some(Error::Timeout));
        let Taken::Later(late) = handle.take(renewal(), &places) else {
            panic!("it has a place");
        };
        assert!(matches!(late.await, Some(Err(Error::Timeout))));
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS);
        // The first is of this server's clients.
        let mut taken = receiver.recv().await.unwrap();
        taken.leave_queue();
        assert!(handle.submit(renewal()).now_or_never().is_none());
        assert_eq!(handle.waiting(), 2 * MAX_QUEUED_REQUESTS);
    }

    /// A client may have as many calls open as it likes.
    #[tokio::test]
    async fn what_waits_for_room_is_bounded_too() {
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
        // The sequencer has no turn meanwhile.
        let room = (MAX_QUEUED_BYTES + MAX_BACKLOG_BYTES) / MIB;
        let mut waiting: Vec<_> = (0..room).map(|_| put()).collect();
        assert!(waiting.iter_mut().all(|put| put.now_or_never().is_none()));
        assert_eq!(put().await.err(), Some(Error::TooManyRequests));
        let renewal = instance.lease_keep_alive(LeaseKeepAliveRequest { id: 7 });
        assert!(renewal.now_or_never().is_none());
    }
}
