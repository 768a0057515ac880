//! The one writer of an instance: group commit, dense revisions, settled outcomes.
//!
//! It takes what waits in the queue, evaluates it over one state and applies the result as one
//! batch, guarded by the state record. While that is committed, the next one is evaluated over it.
//! Whoever else wrote in between makes that a conflict, and the batch is evaluated again, in the end
//! with fewer requests. A write whose outcome is unknown is settled by looking: the batch leaves its
//! number under its writer's key, and no later attempt can commit before an earlier one without its
//! guard failing.

mod attempt;
mod contention;
mod context;
mod deferred;
mod unknown_outcome;
mod unpublished;

pub use context::Context;

use super::batch::{Ahead, Evaluation, Room};
use super::linger::Pace;
use super::publish::Committed;
use super::queue::{Pending, Receiver};
use super::request::{Request, Response};
use super::writer_record;
use crate::error::{Error, Result};
use crate::mvcc::auth::Change;
use crate::mvcc::keyspace::WriterRecord;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::clock;
use crate::mvcc::lease::LOST_LEADER_GRACE;
use crate::mvcc::read;
use crate::store::{ApplyError, BatchId, Consistency, Packing, StoreError};
use attempt::Attempt;
use contention::Rivals;
use deferred::{Aside, LONG_EVALUATION};
use std::collections::VecDeque;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use unknown_outcome::Looked;
use unpublished::Untold;

/// Requests evaluated into one batch.
const MAX_BATCH_REQUESTS: usize = 1024;
/// Bytes of ops and answers after which a batch takes no further request.
const MAX_BATCH_BYTES: usize = 8 << 20;
/// Evaluations of one batch that follow each other at once, but for those that met a conflict.
const ATTEMPTS_AT_ONCE: u32 = 16;
/// Conflicts in a row after which a batch is made smaller: one that takes long to evaluate would
/// lose to a busy neighbour again and again.
const LARGE_BATCH_CONFLICTS: u32 = 4;
/// Pause before the store is asked again after it was out of reach or the outcome unknown.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// Serves the queue until `closing` says so or the store fails; what waits then is still done.
pub async fn run(context: Context, mut receiver: Receiver, mut closing: watch::Receiver<bool>) {
    let mut sequencer = Sequencer {
        context,
        sequence: 0,
        unsettled: Vec::new(),
        cap: MAX_BATCH_REQUESTS,
        rivals: Rivals::default(),
        pace: Pace::default(),
        aside: Aside::default(),
        evaluated: None,
        untold: None,
    };
    let mut waiting = VecDeque::new();
    let mut taken = Vec::new();
    loop {
        sequencer.aside.drop_given_up();
        if waiting.is_empty() && receiver.is_empty() {
            waiting.extend(sequencer.aside.take_first());
        }
        if waiting.is_empty() {
            let is_end = tokio::select! {
                biased;
                count = receive(&mut receiver, &mut taken, MAX_BATCH_REQUESTS) => count.is_none(),
                _ = closing.wait_for(|closing| *closing), if !receiver.is_closed() => {
                    receiver.close();
                    false
                }
            };
            if is_end {
                return sequencer.end().await;
            }
            waiting.extend(taken.drain(..));
        }
        while waiting.len() < MAX_BATCH_REQUESTS
            && let Ok(mut pending) = receiver.try_recv()
        {
            pending.leave_queue();
            waiting.push_back(pending);
        }
        sequencer.gather(&mut waiting, &mut receiver).await;
        sequencer.context.stats.set_at_work(waiting.len());
        if let Err(reason) = sequencer.commit(&mut waiting, &mut receiver).await {
            sequencer.fail(reason, waiting, receiver).await;
            return;
        }
        sequencer.context.stats.set_at_work(waiting.len());
        sequencer.pace.left(waiting.len() + receiver.len());
    }
}

struct Sequencer {
    context: Context,
    /// Of the last batch tried.
    sequence: u64,
    /// Batches that may have been applied, or may yet be: at most one of them, for they
    /// exclude each other by their guards.
    unsettled: Vec<Attempt>,
    /// Requests the next batch may take; lowered when a batch is too large for the store, or to
    /// be in time.
    cap: usize,
    rivals: Rivals,
    pace: Pace,
    /// Requests that would hold up all others.
    aside: Aside,
    /// The beginning of the next batch.
    evaluated: Option<Evaluation>,
    /// The last batch, which is durable, while the next one is sent off before anybody hears of it.
    untold: Option<Untold>,
}

/// What to do after one attempt.
enum Step {
    /// The first requests are answered.
    Done,
    /// Evaluate again at once.
    Again,
    /// Another server was first, with a batch of so many requests of ours: evaluate again, at last
    /// after a pause.
    Beaten(usize),
    /// Evaluate again after [`RETRY_PAUSE`].
    Wait,
}

/// What an attempt evaluates over, if there is nothing evaluated yet.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Over {
    /// A state that may lag, where others write too.
    Known,
    /// The newest one, and a view of it if one is needed.
    Newest,
    /// A view, which stays while others write: they may do so before each that is opened later.
    View,
}

impl Sequencer {
    /// Waits for those who will come soon, where a commit takes long, and evaluates them as they come.
    async fn gather(&mut self, waiting: &mut VecDeque<Pending>, receiver: &mut Receiver) {
        let Some((wanted, patience)) = self.pace.patience().filter(|_| self.untold.is_none())
        else {
            return;
        };
        let deadline = Instant::now() + patience;
        let wanted = wanted.min(MAX_BATCH_REQUESTS);
        let room = self.room();
        let evaluated = self.take_evaluated();
        let feed = &self.context.feed;
        let state = feed.state();
        let mut ahead = (feed.cache.is_enabled() && self.unsettled.is_empty()).then(|| {
            let evaluation = evaluated.unwrap_or_else(|| self.context.cached(state));
            Ahead::new(evaluation, &feed.cache, state.revision, &[])
        });
        let mut taken = Vec::new();
        loop {
            if let Some(ahead) = &mut ahead {
                ahead.extend(waiting, 0, room);
            }
            let space = wanted.saturating_sub(waiting.len());
            if space == 0 {
                break;
            }
            let more = timeout_at(deadline, receive(receiver, &mut taken, space)).await;
            let Ok(Some(_)) = more else {
                self.pace.waited(waiting.len());
                break;
            };
            waiting.extend(taken.drain(..));
        }
        self.evaluated = ahead.and_then(Ahead::finish);
    }

    /// Commits a batch made of the first requests of `waiting` and answers them.
    async fn commit(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> Result<()> {
        let mut over = Over::Known;
        let (mut attempts, mut conflicts) = (0, 0);
        loop {
            let begin = Instant::now();
            let tried = self.attempt(waiting, receiver, over).await;
            over = match tried {
                Err(Error::Store(StoreError::ViewExpired)) => Over::View,
                _ => Over::Newest,
            };
            match tried {
                Ok(Step::Done) => {
                    self.rivals.make_room(begin.elapsed()).await;
                    return Ok(());
                }
                Ok(Step::Beaten(requests)) if self.unsettled.is_empty() => {
                    self.rivals.won();
                    conflicts += 1;
                    if conflicts >= LARGE_BATCH_CONFLICTS {
                        self.cap = (requests / 2).max(1);
                    }
                    contention::hand_back(&self.context.link, waiting);
                    // Nothing of it was done, so who waits no more need not be heeded. That ends
                    // this, for all wait only so long.
                    waiting.retain(|pending| !pending.is_given_up());
                    if waiting.is_empty() {
                        return Ok(());
                    }
                    contention::stay_away(conflicts).await;
                }
                Ok(Step::Beaten(_) | Step::Again) | Err(Error::Store(StoreError::ViewExpired))
                    if attempts < ATTEMPTS_AT_ONCE =>
                {
                    attempts += 1;
                }
                Ok(_) | Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    // Nobody waits for ever.
                    if waiting.iter().all(Pending::is_given_up) {
                        let is_renewal = |pending: &Pending| {
                            matches!(pending.call.request, Request::LeaseKeepAlive(_))
                        };
                        // It was asked for in time, and will not be done.
                        if waiting.iter().any(is_renewal) {
                            self.context.feed.clock.spare_leases(LOST_LEADER_GRACE);
                        }
                        self.give_up(waiting, &Error::Timeout);
                        return Ok(());
                    }
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                // Also a state that cannot be read: no write may be built on it.
                Err(error) => return Err(error),
            }
        }
    }

    /// Only what does not lag settles earlier attempts, and answers what needs no commit.
    async fn attempt(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
        over: Over,
    ) -> Result<Step> {
        let is_lagging =
            over == Over::Known && self.context.follower.is_some() && self.unsettled.is_empty();
        let mut evaluation = if let Some(evaluation) = self.take_evaluated() {
            evaluation
        } else if self.unsettled.is_empty() && over != Over::View {
            self.context.base(is_lagging).await?
        } else {
            let job = &self.context.job;
            let view = job.store.view(Consistency::Linearizable).await?;
            if !self.unsettled.is_empty() {
                match unknown_outcome::look(job, &view, &mut self.unsettled).await? {
                    Looked::Applied(attempt) => {
                        tracing::debug!(attempt.sequence, "a batch of unknown outcome was applied");
                        self.settled(*attempt, waiting).tell(&self.context);
                        return Ok(Step::Done);
                    }
                    Looked::Unknowable => {
                        // If one of them was applied, the follower tells the watchers.
                        self.unsettled.clear();
                        self.give_up(waiting, &Error::Timeout);
                        return Ok(Step::Done);
                    }
                    Looked::NotYet => {}
                }
            }
            self.context.base_of(view).await?
        };
        let untold = self.untold.take();
        // What the cache has not heard of yet cannot be read.
        if untold.is_none() {
            let begin = Instant::now();
            match evaluation.extend(waiting, self.room()).await {
                // That the store took long to open a view, while others wrote, is no request's fault.
                Err(Error::Store(StoreError::ViewExpired))
                    if evaluation.scratch.read_until() - begin >= LONG_EVALUATION =>
                {
                    // A smaller batch may be in time.
                    self.cap = (evaluation.answers.len() / 2).max(1);
                    // While an outcome is unknown all keep their places.
                    if self.unsettled.is_empty() {
                        self.aside.postpone(&evaluation, waiting);
                    }
                    return Ok(Step::Again);
                }
                Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_)))
                    if evaluation.scratch.is_readable() =>
                {
                    let is_found = self.narrow_down(evaluation.answers.len(), waiting);
                    self.aside.single_out(is_found, waiting);
                    // Whoever is set aside may be tried again at once, and fail as fast.
                    tokio::time::sleep(RETRY_PAUSE).await;
                    return Ok(Step::Again);
                }
                // In a group this server ends, so that one leads whose data is whole.
                Err(error) if error.is_lasting() && !self.context.job.has_replicas() => {
                    let Job { store, layout, .. } = &self.context.job;
                    // Where this fails too, it is the store that has failed, and not what some requests need.
                    read::look(store, layout, Consistency::Linearizable).await?;
                    if self.narrow_down(evaluation.answers.len(), waiting) {
                        self.aside.refuse(waiting, error);
                    }
                    return Ok(Step::Again);
                }
                extended => extended?,
            }
        }
        let Evaluation {
            before,
            scratch,
            answers,
            ..
        } = evaluation;
        let answerable = scratch.check_answers();
        // While an earlier attempt is unsettled even an empty batch is written: it is the fence.
        if answerable.is_ok() && scratch.is_unchanged(&before) && self.unsettled.is_empty() {
            if let Some(untold) = untold {
                untold.tell(&self.context);
            }
            if is_lagging {
                return Ok(Step::Again);
            }
            self.context.stats.count(&scratch.tally);
            answer(answers, waiting);
            return Ok(Step::Done);
        }
        // It rises with every batch of any writer: it is the applied index, and orders states.
        self.sequence = self.sequence.max(before.batch.sequence) + 1;
        let id = BatchId {
            writer: self.context.job.writer,
            sequence: self.sequence,
        };
        // Before its last request there was room.
        let is_last_large = scratch.bytes() > self.room().bytes;
        let (attempt, batch) = Attempt::new(&self.context, id, before, scratch, answers);
        let begin = Instant::now();
        let store = &self.context.job.store;
        let commit = async {
            match &answerable {
                Ok(()) => store.apply_with(batch, Packing::Packed).await,
                Err(_) => Err(ApplyError::TooLarge),
            }
        };
        let meanwhile = self.meanwhile(commit, untold, &attempt, waiting, receiver);
        let (outcome, next) = meanwhile.await;
        match outcome {
            Ok(()) => {
                let took = begin.elapsed();
                self.pace.committed(took, attempt.answers.len());
                self.context.stats.commit_times.note_time(took);
                let is_next_first = next.as_ref().is_some_and(|next| {
                    self.pace.is_sent_first(next.answers.len()) && !self.rivals.are_near()
                });
                self.evaluated = next;
                let untold = self.settled(attempt, waiting);
                match is_next_first {
                    true => self.untold = Some(untold),
                    false => untold.tell(&self.context),
                }
                Ok(Step::Done)
            }
            Err(ApplyError::Conflict) => {
                self.context.stats.conflicts.add(1);
                Ok(Step::Beaten(attempt.answers.len()))
            }
            Err(ApplyError::Unknown) => {
                self.context.stats.unknown.add(1);
                tracing::debug!(attempt.sequence, "the outcome of a batch is unknown");
                self.unsettled.push(attempt);
                Ok(Step::Wait)
            }
            Err(ApplyError::TooLarge) if attempt.answers.len() > 1 => {
                let requests = attempt.answers.len();
                self.cap = match is_last_large {
                    // Then it comes first, and alone.
                    true => requests - 1,
                    false => requests / 2,
                };
                Ok(Step::Again)
            }
            Err(ApplyError::TooLarge) if is_lagging => Ok(Step::Again),
            Err(ApplyError::TooLarge) => {
                let error = match waiting.front().map(|begun| &begun.call.request) {
                    Some(Request::Auth(Change::RoleGrantPermission(grant))) => {
                        Error::RoleTooLarge {
                            role: grant.name.clone(),
                            max: store.limits().value_bytes,
                        }
                    }
                    Some(Request::Auth(_)) => Error::RequestTooLarge,
                    _ => Error::TooManyChanges,
                };
                answer(vec![Err(answerable.err().unwrap_or(error))], waiting);
                Ok(Step::Done)
            }
            Err(ApplyError::NoLeader) => {
                // An earlier attempt may yet be applied.
                let error = match self.unsettled.is_empty() {
                    true => Error::NoLeader,
                    false => Error::Timeout,
                };
                self.give_up(waiting, &error);
                Ok(Step::Done)
            }
            Err(
                error @ (ApplyError::InstanceDeleted
                | ApplyError::InstanceRestored
                | ApplyError::Fatal(_)),
            ) => Err(error.into()),
        }
    }

    /// The batch that was evaluated while the one before was committed, unless somebody wrote since.
    fn take_evaluated(&mut self) -> Option<Evaluation> {
        let newest = match &self.untold {
            Some(untold) => untold.state(),
            None => self.context.feed.state(),
        };
        self.evaluated
            .take()
            .filter(|next| self.unsettled.is_empty() && next.before == newest)
    }

    /// Narrows down which request cannot be evaluated for what it reads: the next batch ends before this place. Answers
    /// whether it is found, which is the first one, and may go: while an outcome is unknown all keep their places. The
    /// keys of many are read together, so the first one is tried alone. It is not found by halves: each try may take a
    /// second, and those before it are to be answered in time.
    fn narrow_down(&mut self, place: usize, waiting: &VecDeque<Pending>) -> bool {
        let is_alone = self.cap.min(waiting.len()) == 1;
        self.cap = place.max(1);
        is_alone && self.unsettled.is_empty()
    }

    /// What a batch may hold now.
    fn room(&self) -> Room {
        let batch_bytes = self.context.job.store.limits().batch_bytes;
        Room {
            requests: self.cap,
            bytes: MAX_BATCH_BYTES.min(batch_bytes / 2),
            batch_bytes,
            has_replicas: self.context.job.has_replicas(),
        }
    }

    /// Waits for a commit of the first requests. Meanwhile the batch before it is told of, and what comes
    /// and what waits already is evaluated for the next one.
    async fn meanwhile(
        &self,
        commit: impl Future<Output = Result<(), ApplyError>>,
        untold: Option<Untold>,
        attempt: &Attempt,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> (Result<(), ApplyError>, Option<Evaluation>) {
        let cache = &self.context.feed.cache;
        tokio::pin!(commit);
        // It goes off before anything else is done.
        let sent = futures_util::poll!(&mut commit);
        if let Some(untold) = untold {
            untold.tell(&self.context);
        }
        if let Poll::Ready(outcome) = sent {
            return (outcome, None);
        }
        let committing = attempt.answers.len();
        let Committed {
            state,
            from,
            changes,
            ..
        } = &attempt.committed;
        let mut ahead = cache
            .is_enabled()
            .then(|| Ahead::new(self.context.cached(*state), cache, *from, changes));
        let room = self.room();
        let mut taken = Vec::new();
        loop {
            if let Some(ahead) = &mut ahead {
                ahead.extend(waiting, committing, room);
            }
            let space = (committing + MAX_BATCH_REQUESTS).saturating_sub(waiting.len());
            tokio::select! {
                biased;
                outcome = &mut commit => return (outcome, ahead.and_then(Ahead::finish)),
                // At the end of the queue too it is the commit that is waited for.
                Some(_) = receive(receiver, &mut taken, space) => waiting.extend(taken.drain(..)),
            }
        }
    }

    /// An attempt has been applied: it takes those along who wait for its answers.
    fn settled(&mut self, attempt: Attempt, waiting: &mut VecDeque<Pending>) -> Untold {
        self.unsettled.clear();
        self.cap = (self.cap * 2).min(MAX_BATCH_REQUESTS);
        self.aside.applied();
        Untold::new(attempt, waiting)
    }

    /// Answers all that wait with `error`. An outcome that is unknown stays so to them, but
    /// watchers will hear of it once it is settled.
    fn give_up(&mut self, waiting: &mut VecDeque<Pending>, error: &Error) {
        self.aside.given_up();
        for attempt in &mut self.unsettled {
            attempt.answers.clear();
        }
        for pending in waiting.drain(..) {
            pending.answer(Err(error.clone()));
        }
    }

    /// The queue is closed and empty.
    async fn end(self) {
        if self.unsettled.is_empty() {
            let Context { job, feed, .. } = &self.context;
            let last = feed.state().batch;
            let left = (last.writer == job.writer).then(|| WriterRecord {
                sequence: last.sequence,
                written_ms: clock::now_ms(),
                time_ms: feed.clock.now_ms(),
                leads: false,
            });
            writer_record::forget(&job.store, &job.layout, job.writer, left).await;
        }
    }

    /// The store has failed for good: nothing is acknowledged any more.
    async fn fail(self, reason: Error, waiting: VecDeque<Pending>, mut receiver: Receiver) {
        tracing::error!(%reason, "the store has failed");
        let error = Error::Store(StoreError::Fatal(reason.to_string().into()));
        self.context.failed.send_replace(Some(reason));
        receiver.close();
        for pending in waiting.into_iter().chain(self.aside.into_requests()) {
            pending.answer(Err(error.clone()));
        }
        while let Some(pending) = receiver.recv().await {
            pending.answer(Err(error.clone()));
        }
    }
}

/// Takes at least one and at most so many requests; `None` at the end of the queue.
async fn receive(receiver: &mut Receiver, taken: &mut Vec<Pending>, most: usize) -> Option<usize> {
    let count = receiver.recv_many(taken, most).await;
    taken.iter_mut().for_each(Pending::leave_queue);
    (count > 0).then_some(count)
}

/// Answers the first of those who wait. The last of them comes first: a server that has handed over many
/// is woken by the answer to its first request, and then finds all of them.
fn answer(answers: Vec<Result<Response>>, waiting: &mut VecDeque<Pending>) {
    let count = answers.len().min(waiting.len());
    for (answer, pending) in answers.into_iter().zip(waiting.drain(..count)).rev() {
        pending.answer(answer);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
