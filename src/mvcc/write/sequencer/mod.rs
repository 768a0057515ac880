//! The sequencer: the single task that writes an instance on this server. It provides group commit
//! and gap-free revisions.
//!
//! The sequencer takes the queued requests, evaluates them against one state and commits the result
//! as one batch, guarded by the state record. While that commit is in flight, it speculatively
//! evaluates the next batch. A commit has three main outcomes:
//!
//! - **Applied.** The batch is published and its requests get their responses.
//! - **Conflict.** Another server wrote first. The requests are evaluated again, in smaller batches
//!   if conflicts persist.
//! - **Unknown.** Every batch stores its sequence number in the writer record, so reading that
//!   record shows whether it was applied. Retrying is safe, because the guard lets at most one of
//!   the attempts commit.
//!
//! A request that does not fit in one batch is written in steps; see `large`.

mod attempt;
mod contention;
mod context;
mod deferred;
mod large;
mod undo;
mod unknown_outcome;
mod unpublished;

pub use context::Context;

use super::batch::{BatchLimits, Evaluation, Speculation};
use super::linger::Linger;
use super::queue::{Mode, Pending, Receiver};
use super::request::{Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::auth::Change;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::commit::Committed;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::mvcc::lease::LOST_LEADER_GRACE;
use crate::mvcc::overlay::MANY_CHANGES;
use crate::store::{ApplyError, BatchId, Consistency, Packing, StoreError};
use attempt::Attempt;
use contention::Contention;
use deferred::{Deferred, LONG_EVALUATION};
use std::collections::VecDeque;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use unknown_outcome::Resolution;
use unpublished::Unpublished;

/// Maximum number of requests in a batch.
const MAX_BATCH_REQUESTS: usize = 1024;
/// Size of ops and responses above which a batch takes no more requests.
const MAX_BATCH_BYTES: usize = 8 << 20;
/// Number of times a batch is retried without a pause. Conflicts have their own backoff.
const MAX_IMMEDIATE_ATTEMPTS: u32 = 16;
/// Number of consecutive conflicts after which the batch is halved. A batch that is slow to
/// evaluate would otherwise keep losing to a busy server.
const LARGE_BATCH_CONFLICTS: u32 = 4;
/// Pause before a retry when the store is unavailable or a commit's outcome is unknown.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// Runs the sequencer until `closing` is set or the store fails permanently. Requests that are
/// already queued at closing are still executed.
pub async fn run(context: Context, mut receiver: Receiver, mut closing: watch::Receiver<bool>) {
    let mut sequencer = Sequencer {
        context,
        sequence: 0,
        unresolved: Vec::new(),
        max_requests: MAX_BATCH_REQUESTS,
        contention: Contention::default(),
        linger: Linger::default(),
        deferred: Deferred::default(),
        evaluated: None,
        unpublished: None,
        step_writers: [0; 2],
    };
    let mut waiting = VecDeque::new();
    let mut received = Vec::new();
    loop {
        sequencer.deferred.drop_cancelled();
        if waiting.is_empty() && receiver.is_empty() {
            waiting.extend(sequencer.deferred.take_first());
        }
        if waiting.is_empty() {
            let is_drained = tokio::select! {
                biased;
                count = receive(&mut receiver, &mut received, MAX_BATCH_REQUESTS) => count.is_none(),
                _ = closing.wait_for(|closing| *closing), if !receiver.is_closed() => {
                    receiver.close();
                    false
                }
            };
            if is_drained {
                return sequencer.shut_down().await;
            }
            waiting.extend(received.drain(..));
        }
        while waiting.len() < MAX_BATCH_REQUESTS
            && let Ok(mut pending) = receiver.try_recv()
        {
            pending.leave_queue();
            waiting.push_back(pending);
        }
        sequencer.fill_batch(&mut waiting, &mut receiver).await;
        sequencer.context.stats.set_at_work(waiting.len());
        if let Err(reason) = sequencer.commit(&mut waiting, &mut receiver).await {
            sequencer.fail(reason, waiting, receiver).await;
            return;
        }
        sequencer.context.stats.set_at_work(waiting.len());
        sequencer
            .linger
            .record_queued(waiting.len() + receiver.len());
    }
}

struct Sequencer {
    context: Context,
    /// Sequence number of the last attempt.
    sequence: u64,
    /// Attempts with an unknown outcome. Their guards are mutually exclusive, so at most one is
    /// ever applied.
    unresolved: Vec<Attempt>,
    /// Request limit for the next batch. Lowered when a batch is too large for the store or too
    /// slow to evaluate.
    max_requests: usize,
    contention: Contention,
    linger: Linger,
    /// Requests that would block all others.
    deferred: Deferred,
    /// The part of the next batch that has already been evaluated.
    evaluated: Option<Evaluation>,
    /// The last committed batch, if its publication is delayed until the next batch has been sent.
    unpublished: Option<Unpublished>,
    /// The writer IDs of this sequencer's latest steps, which it need not wait for.
    step_writers: [u64; 2],
}

/// What to do after an attempt.
enum Step {
    /// The requests at the front of the queue have completed.
    Done,
    /// Retry immediately.
    Retry,
    /// A batch with this many requests conflicted with another server's. Retry, with backoff if
    /// conflicts persist.
    Conflict(usize),
    /// Retry after [`RETRY_PAUSE`].
    RetryAfterPause,
}

/// The state to evaluate against when there is no speculative evaluation to continue.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BaseKind {
    /// The last known state, which may miss other servers' latest writes.
    Known,
    /// The newest state. A view is opened only if needed.
    Newest,
    /// The state of a view that is opened before the evaluation starts. Under constant writes from
    /// other servers, a view opened on demand might never match the cached state.
    View,
}

impl Sequencer {
    /// Waits briefly for more requests if commits are slow, and evaluates them as they arrive.
    async fn fill_batch(&mut self, waiting: &mut VecDeque<Pending>, receiver: &mut Receiver) {
        let Some((wanted, linger_time)) =
            self.linger.target().filter(|_| self.unpublished.is_none())
        else {
            return;
        };
        let deadline = Instant::now() + linger_time;
        let wanted = wanted.min(MAX_BATCH_REQUESTS);
        let limits = self.batch_limits();
        let evaluated = self.take_evaluated();
        let publisher = &self.context.publisher;
        let state = publisher.state();
        let mut speculation =
            (publisher.cache.is_enabled() && self.unresolved.is_empty()).then(|| {
                let evaluation = evaluated.unwrap_or_else(|| self.context.cached(state));
                Speculation::new(evaluation, &publisher.cache, state.revision, &[])
            });
        let mut received = Vec::new();
        loop {
            if let Some(speculation) = &mut speculation {
                speculation.extend(waiting, 0, limits);
            }
            let space = wanted.saturating_sub(waiting.len());
            if space == 0 {
                break;
            }
            let more = timeout_at(deadline, receive(receiver, &mut received, space)).await;
            let Ok(Some(_)) = more else {
                self.linger.record_timeout(waiting.len());
                break;
            };
            waiting.extend(received.drain(..));
        }
        self.evaluated = speculation.and_then(Speculation::finish);
    }

    /// Commits one batch from the front of `waiting`, retrying as needed. Fails only if the store
    /// has failed permanently.
    async fn commit(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> Result<()> {
        let mut base_kind = BaseKind::Known;
        let (mut attempts, mut conflicts) = (0, 0);
        loop {
            let started = Instant::now();
            let result = self.attempt(waiting, receiver, base_kind).await;
            base_kind = match result {
                Err(Error::Store(StoreError::ViewExpired)) => BaseKind::View,
                _ => BaseKind::Newest,
            };
            match result {
                Ok(Step::Done) => {
                    self.contention.yield_to_others(started.elapsed()).await;
                    return Ok(());
                }
                Ok(Step::Conflict(requests)) if self.unresolved.is_empty() => {
                    self.contention.record_conflict();
                    conflicts += 1;
                    if conflicts >= LARGE_BATCH_CONFLICTS {
                        self.max_requests = (requests / 2).max(1);
                    }
                    contention::redirect_to_leader(&self.context.link, waiting);
                    // The batch was not applied, so cancelled requests can be dropped. Every
                    // request has a deadline, so this loop terminates.
                    waiting.retain(|pending| !pending.is_cancelled());
                    if waiting.is_empty() {
                        return Ok(());
                    }
                    contention::back_off(conflicts).await;
                }
                Ok(Step::Conflict(_) | Step::Retry)
                | Err(Error::Store(StoreError::ViewExpired))
                    if attempts < MAX_IMMEDIATE_ATTEMPTS =>
                {
                    attempts += 1;
                }
                Ok(_) | Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    // Stop retrying once every request has timed out or been cancelled.
                    if waiting.iter().all(Pending::is_cancelled) {
                        let is_renewal = |pending: &Pending| {
                            matches!(pending.call.request, Request::LeaseKeepAlive(_))
                        };
                        // The keep-alive arrived in time but could not be written, so its lease
                        // must not expire yet.
                        if waiting.iter().any(is_renewal) {
                            self.context
                                .publisher
                                .lease_clock
                                .suspend_expiry(LOST_LEADER_GRACE);
                        }
                        self.fail_waiting(waiting, &Error::Timeout);
                        return Ok(());
                    }
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                // This includes an unreadable state record, which no write may build on.
                Err(error) => return Err(error),
            }
        }
    }

    /// Makes one attempt to evaluate and commit a batch.
    ///
    /// A possibly stale state is safe only for a batch that is committed, because the guard
    /// validates it. Resolving earlier attempts and responding without a commit both need the
    /// newest state.
    async fn attempt(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
        base_kind: BaseKind,
    ) -> Result<Step> {
        let is_lagging = base_kind == BaseKind::Known
            && self.context.tailer.is_some()
            && self.unresolved.is_empty();
        let mut evaluation = if let Some(evaluation) = self.take_evaluated() {
            evaluation
        } else if self.unresolved.is_empty() && base_kind != BaseKind::View {
            self.context.begin_evaluation(is_lagging).await?
        } else {
            let job = &self.context.job;
            let view = job.store.view(Consistency::Linearizable).await?;
            if !self.unresolved.is_empty() {
                match unknown_outcome::resolve(job, &view, &mut self.unresolved).await? {
                    Resolution::Applied(attempt) => {
                        tracing::debug!(
                            attempt.sequence,
                            "a batch with an unknown outcome was applied"
                        );
                        self.mark_applied(*attempt, waiting).publish(&self.context);
                        return Ok(Step::Done);
                    }
                    Resolution::Unknowable => {
                        // If one of the attempts was applied, the tailer publishes it.
                        self.unresolved.clear();
                        self.fail_waiting(waiting, &Error::Timeout);
                        return Ok(Step::Done);
                    }
                    Resolution::NotYet => {}
                }
            }
            self.context.begin_evaluation_at(view).await?
        };
        if evaluation.before.is_partial() {
            return self.wait_or_undo(evaluation.before).await;
        }
        let unpublished = self.unpublished.take();
        let is_large = waiting.front().is_some_and(|it| it.mode == Mode::Steps);
        // While a batch is unpublished, the cache does not have it, so no further requests can be
        // evaluated.
        if unpublished.is_none() && is_large {
            if let Some(step) = self.evaluate_in_steps(&mut evaluation, waiting).await? {
                return Ok(step);
            }
        } else if unpublished.is_none() {
            let started = Instant::now();
            match evaluation.extend(waiting, self.batch_limits()).await {
                // Time spent waiting for the store to open a view does not count against the
                // requests.
                Err(Error::Store(StoreError::ViewExpired))
                    if evaluation.overlay.read_until() - started >= LONG_EVALUATION =>
                {
                    // A smaller batch may finish before its view expires.
                    self.max_requests = (evaluation.responses.len() / 2).max(1);
                    // Unresolved attempts match responses to requests by position, so the queue
                    // must not be reordered.
                    if self.unresolved.is_empty() {
                        let index = evaluation.responses.len();
                        if evaluation.overlay.written() >= MANY_CHANGES
                            && waiting.get(index).is_some_and(large::may_be_split)
                        {
                            return self.split(index, waiting).await;
                        }
                        self.deferred.defer_if_slow(&evaluation, waiting);
                    }
                    return Ok(Step::Retry);
                }
                Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_)))
                    if evaluation.overlay.is_readable() =>
                {
                    let is_isolated = self.isolate_failure(evaluation.responses.len(), waiting);
                    self.deferred.defer_if_unreadable(is_isolated, waiting);
                    // A deferred request may be retried right away and fail just as fast, so avoid
                    // a busy loop.
                    tokio::time::sleep(RETRY_PAUSE).await;
                    return Ok(Step::Retry);
                }
                // In a replicated cluster this server exits instead, so that a member with intact
                // data takes over.
                Err(error) if error.is_permanent() && !self.context.job.has_replicas() => {
                    let Job { store, layout, .. } = &self.context.job;
                    // If this read fails too, the whole store has failed, not just some keys.
                    lookup::open_view(store, layout, Consistency::Linearizable).await?;
                    if self.isolate_failure(evaluation.responses.len(), waiting) {
                        self.deferred.reject_corrupt(waiting, error);
                    }
                    return Ok(Step::Retry);
                }
                extended => extended?,
            }
        }
        let Evaluation {
            before,
            overlay,
            responses,
            ..
        } = evaluation;
        let size_check = overlay.check_response_size();
        // While an earlier attempt is unresolved, even an empty batch is committed. The commit
        // changes the state, so the earlier attempt can no longer be applied.
        if size_check.is_ok() && overlay.is_unchanged(&before) && self.unresolved.is_empty() {
            if let Some(unpublished) = unpublished {
                unpublished.publish(&self.context);
            }
            if is_lagging {
                return Ok(Step::Retry);
            }
            self.context.stats.count(&overlay.tally);
            respond(responses, waiting);
            return Ok(Step::Done);
        }
        // The sequence number increases with every batch of any writer. It orders states and serves
        // as the applied index.
        self.sequence = self.sequence.max(before.batch.sequence) + 1;
        let id = BatchId {
            writer: self.context.job.writer,
            sequence: self.sequence,
        };
        // The batch was within the limit before its last request, so any excess is due to that
        // request.
        let is_last_large = overlay.bytes() > self.batch_limits().bytes;
        let (attempt, batch) = Attempt::new(&self.context, id, before, overlay, responses);
        let started = Instant::now();
        let store = &self.context.job.store;
        let commit = async {
            match &size_check {
                Ok(()) => store.apply_with(batch, Packing::Packed).await,
                Err(_) => Err(ApplyError::TooLarge),
            }
        };
        let pipelined = self.commit_pipelined(commit, unpublished, &attempt, waiting, receiver);
        let (outcome, next) = pipelined.await;
        match outcome {
            Ok(()) => {
                let latency = started.elapsed();
                self.linger.record_commit(latency, attempt.responses.len());
                self.context.stats.commit_times.note_time(latency);
                let should_pipeline = next.as_ref().is_some_and(|next| {
                    self.linger.should_pipeline(next.responses.len())
                        && !self.contention.is_active()
                });
                self.evaluated = next;
                let unpublished = self.mark_applied(attempt, waiting);
                match should_pipeline {
                    true => self.unpublished = Some(unpublished),
                    false => unpublished.publish(&self.context),
                }
                Ok(Step::Done)
            }
            Err(ApplyError::Conflict) => {
                self.context.stats.conflicts.add(1);
                Ok(Step::Conflict(attempt.responses.len()))
            }
            Err(ApplyError::Unknown) => {
                self.context.stats.unknown.add(1);
                tracing::debug!(attempt.sequence, "the outcome of a batch is unknown");
                self.unresolved.push(attempt);
                Ok(Step::RetryAfterPause)
            }
            Err(ApplyError::TooLarge) if attempt.responses.len() > 1 => {
                let requests = attempt.responses.len();
                self.max_requests = match is_last_large {
                    // Leave out the last request. It then starts the next batch and fills it alone.
                    true => requests - 1,
                    false => requests / 2,
                };
                Ok(Step::Retry)
            }
            Err(ApplyError::TooLarge)
                if size_check.is_ok() && waiting.front().is_some_and(large::may_be_split) =>
            {
                self.split(0, waiting).await
            }
            Err(ApplyError::TooLarge) if is_lagging && !is_large => Ok(Step::Retry),
            Err(ApplyError::TooLarge) => {
                let error = match waiting.front().map(|pending| &pending.call.request) {
                    Some(Request::Auth(Change::RoleGrantPermission(grant))) => {
                        Error::RoleTooLarge {
                            role: grant.name.clone(),
                            max: store.limits().value_bytes,
                        }
                    }
                    Some(Request::Auth(_)) => Error::RequestTooLarge,
                    _ => Error::TooManyChanges,
                };
                respond(vec![Err(size_check.err().unwrap_or(error))], waiting);
                Ok(Step::Done)
            }
            Err(ApplyError::NoLeader) => {
                // An earlier attempt may still be applied, so the error must not imply that the
                // write failed.
                let error = match self.unresolved.is_empty() {
                    true => Error::NoLeader,
                    false => Error::Timeout,
                };
                self.fail_waiting(waiting, &error);
                Ok(Step::Done)
            }
            Err(
                error @ (ApplyError::InstanceDeleted
                | ApplyError::InstanceRestored
                | ApplyError::Fatal(_)),
            ) => Err(error.into()),
        }
    }

    /// Takes the speculative evaluation, unless its base state is out of date or an attempt is
    /// unresolved.
    fn take_evaluated(&mut self) -> Option<Evaluation> {
        let newest = match &self.unpublished {
            Some(unpublished) => unpublished.state(),
            None => self.context.publisher.state(),
        };
        self.evaluated
            .take()
            .filter(|next| self.unresolved.is_empty() && next.before == newest)
    }

    /// Narrows down which request has a failing read, by ending the next batch before `index`.
    /// Returns `true` if the first request is the cause and can be removed from the queue. No
    /// request can be removed while an attempt is unresolved.
    ///
    /// Keys are prefetched for many requests together, so a request is only blamed once it has
    /// failed alone. Bisection would be too slow: each try can take a second, and the preceding
    /// requests must not time out.
    fn isolate_failure(&mut self, index: usize, waiting: &VecDeque<Pending>) -> bool {
        let is_alone = self.max_requests.min(waiting.len()) == 1;
        self.max_requests = index.max(1);
        is_alone && self.unresolved.is_empty()
    }

    /// Returns the limits for the next batch.
    fn batch_limits(&self) -> BatchLimits {
        let store = &self.context.job.store;
        BatchLimits {
            requests: self.max_requests,
            bytes: MAX_BATCH_BYTES.min(store.target_batch_bytes()),
            batch_bytes: store.limits().batch_bytes,
            has_replicas: self.context.job.has_replicas(),
        }
    }

    /// Drives `commit` to completion. While it is in flight, publishes the previous batch and
    /// speculatively evaluates the next one.
    async fn commit_pipelined(
        &self,
        commit: impl Future<Output = Result<(), ApplyError>>,
        unpublished: Option<Unpublished>,
        attempt: &Attempt,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> (Result<(), ApplyError>, Option<Evaluation>) {
        let cache = &self.context.publisher.cache;
        tokio::pin!(commit);
        // Poll once, so that the commit is sent before any other work.
        let sent = futures_util::poll!(&mut commit);
        if let Some(unpublished) = unpublished {
            unpublished.publish(&self.context);
        }
        if let Poll::Ready(outcome) = sent {
            return (outcome, None);
        }
        let committing = attempt.responses.len();
        let Committed {
            state,
            from,
            changes,
            ..
        } = &attempt.committed;
        let mut speculation = cache
            .is_enabled()
            .then(|| Speculation::new(self.context.cached(*state), cache, *from, changes));
        let limits = self.batch_limits();
        let mut received = Vec::new();
        loop {
            if let Some(speculation) = &mut speculation {
                speculation.extend(waiting, committing, limits);
            }
            let space = (committing + MAX_BATCH_REQUESTS).saturating_sub(waiting.len());
            tokio::select! {
                biased;
                outcome = &mut commit => return (outcome, speculation.and_then(Speculation::finish)),
                // If the queue is closed, this branch is disabled and only the commit is awaited.
                Some(_) = receive(receiver, &mut received, space) => waiting.extend(received.drain(..)),
            }
        }
    }

    /// Records that `attempt` was applied and removes its requests from `waiting`.
    fn mark_applied(&mut self, attempt: Attempt, waiting: &mut VecDeque<Pending>) -> Unpublished {
        self.unresolved.clear();
        self.max_requests = (self.max_requests * 2).min(MAX_BATCH_REQUESTS);
        self.deferred.record_commit();
        Unpublished::new(attempt, waiting)
    }

    /// Fails all waiting requests with `error`. Their clients never learn the outcome of an
    /// unresolved attempt, but watchers see it if it turns out to be applied.
    fn fail_waiting(&mut self, waiting: &mut VecDeque<Pending>, error: &Error) {
        self.deferred.reset_timer();
        for attempt in &mut self.unresolved {
            attempt.responses.clear();
        }
        for pending in waiting.drain(..) {
            pending.respond(Err(error.clone()));
        }
    }

    /// Removes the writer record after the queue has been closed and drained.
    async fn shut_down(self) {
        if self.unresolved.is_empty() {
            let Context { job, publisher, .. } = &self.context;
            let last = publisher.state().batch;
            let saved = (last.writer == job.writer).then(|| publisher.stamp(last.sequence, false));
            writer_record::forget(&job.store, &job.layout, job.writer, saved).await;
        }
    }

    /// Fails all remaining requests after a permanent store failure.
    async fn fail(self, reason: Error, waiting: VecDeque<Pending>, mut receiver: Receiver) {
        tracing::error!(%reason, "the store has failed");
        let error = Error::Store(StoreError::Fatal(reason.to_string().into()));
        self.context.failed.send_replace(Some(reason));
        receiver.close();
        for pending in waiting.into_iter().chain(self.deferred.into_requests()) {
            pending.respond(Err(error.clone()));
        }
        while let Some(pending) = receiver.recv().await {
            pending.respond(Err(error.clone()));
        }
    }
}

/// Receives between one and `limit` requests. Returns `None` once the queue is closed and empty.
async fn receive(
    receiver: &mut Receiver,
    received: &mut Vec<Pending>,
    limit: usize,
) -> Option<usize> {
    let count = receiver.recv_many(received, limit).await;
    received.iter_mut().for_each(Pending::leave_queue);
    (count > 0).then_some(count)
}

/// Responds to the requests at the front of `waiting`, in reverse order. A connection that
/// forwarded many requests waits on the earliest one, so it wakes up once and finds all of its
/// responses ready.
fn respond(responses: Vec<Result<Response>>, waiting: &mut VecDeque<Pending>) {
    let count = responses.len().min(waiting.len());
    for (response, pending) in responses.into_iter().zip(waiting.drain(..count)).rev() {
        pending.respond(response);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
