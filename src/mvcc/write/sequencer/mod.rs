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
//! A batch is *published* when the cache and the watchers receive it. An *attempt* is one try to
//! commit a batch, and is *unresolved* while its outcome is unknown. Requests stay in the queue
//! `waiting` until their batch is applied, and are matched to its responses by position. The queue
//! must therefore keep its order while an attempt is unresolved.
//!
//! This file holds the loop and the retries. [`Sequencer::attempt`] calls the steps in this order:
//!
//! - `base`: chooses the state to evaluate against, after `unknown_outcome` has resolved earlier
//!   attempts.
//! - `evaluate`: evaluates the requests, and singles out one whose reads are slow or fail. A
//!   request that does not fit in one batch is written by `large` instead.
//! - `commit`: commits the batch and acts on the outcome.
//! - `pipeline`: lets `speculation` evaluate the next batch while the sequencer waits. On Raft,
//!   that batch may join the ones `in_flight` without waiting for their outcome.

mod attempt;
mod base;
mod commit;
mod contention;
mod context;
mod deferred;
mod evaluate;
mod in_flight;
mod large;
mod pipeline;
mod speculation;
mod undo;
mod unknown_outcome;
mod unpublished;

pub use context::Context;

use super::batch::{BatchLimits, Evaluation};
use super::linger::Linger;
use super::queue::{Mode, Pending, Receiver};
use super::request::{Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::cluster::writer_record;
use crate::mvcc::lease::LOST_LEADER_GRACE;
use crate::store::StoreError;
use attempt::Attempt;
use base::BaseKind;
use contention::Contention;
use deferred::Deferred;
use large::StepWriters;
use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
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
    let linger = Linger::new(context.job.store.capabilities().is_remote);
    let mut sequencer = Sequencer {
        context,
        sequence: 0,
        committed_at: Instant::now(),
        unresolved: Vec::new(),
        max_requests: MAX_BATCH_REQUESTS,
        contention: Contention::default(),
        linger,
        deferred: Deferred::default(),
        evaluated: None,
        unpublished: None,
        step_writers: StepWriters::default(),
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
        if let Err(reason) = sequencer.write_batch(&mut waiting, &mut receiver).await {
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
    /// When the last attempt ended.
    committed_at: Instant,
    /// Attempts with an unknown outcome. Of those with the same guard, at most one is ever
    /// applied.
    unresolved: Vec<Attempt>,
    /// Request limit for the next batch. Lowered when a batch is too large for the store or too
    /// slow to evaluate.
    max_requests: usize,
    contention: Contention,
    linger: Linger,
    /// Requests that were taken out of the queue because their reads are slow or fail. They would
    /// otherwise block all the requests behind them.
    deferred: Deferred,
    /// The part of the next batch that has already been evaluated.
    evaluated: Option<Evaluation>,
    /// The last committed batch, if its publication is delayed until the next batch has been sent.
    unpublished: Option<Unpublished>,
    /// The writer IDs under which this sequencer has last written or undone a large transaction.
    step_writers: StepWriters,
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

impl Sequencer {
    /// Writes one batch from the front of `waiting`, retrying as needed. Fails only if the store
    /// has failed permanently.
    async fn write_batch(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
    ) -> Result<()> {
        let mut base_kind = BaseKind::Known;
        let mut attempts = 0;
        let mut conflicts = 0;
        loop {
            let started = Instant::now();
            let result = self.attempt(waiting, receiver, base_kind).await;
            // Only the first attempt may start from a state that lags. If a view has expired, the
            // next attempt opens one in advance.
            base_kind = match result {
                Err(Error::Store(StoreError::ViewExpired)) => BaseKind::View,
                _ => BaseKind::Newest,
            };

            match result {
                Ok(Step::Done) => {
                    self.contention
                        .yield_to_others(started.elapsed(), &self.context)
                        .await;
                    return Ok(());
                }
                Ok(Step::Conflict(requests)) if self.unresolved.is_empty() => {
                    self.contention.record_conflict();
                    conflicts += 1;
                    if conflicts >= LARGE_BATCH_CONFLICTS {
                        self.max_requests = (requests / 2).max(1);
                        self.contention.report_starvation(&self.context);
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
                // With an unresolved attempt, a conflict may mean that this server's own earlier
                // batch was applied. The next attempt finds out, so the queue is left as it is.
                Ok(Step::Conflict(_) | Step::Retry)
                | Err(Error::Store(StoreError::ViewExpired))
                    if attempts < MAX_IMMEDIATE_ATTEMPTS =>
                {
                    attempts += 1;
                }
                Ok(_) | Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    // Stop retrying once every request has timed out or been cancelled.
                    if waiting.iter().all(Pending::is_cancelled) {
                        self.give_up(waiting);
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
    /// To save a round trip, the first attempt starts from the last known state, which may miss
    /// another server's latest write. That is safe if the batch is committed, because its guard
    /// then fails. But a transaction whose compare fails may change nothing, and without a commit
    /// its client would get a stale result. Such a batch is evaluated again on the newest state,
    /// which is also needed to resolve earlier attempts.
    async fn attempt(
        &mut self,
        waiting: &mut VecDeque<Pending>,
        receiver: &mut Receiver,
        base_kind: BaseKind,
    ) -> Result<Step> {
        let may_lag = base_kind == BaseKind::Known
            && self.context.is_store_shared()
            && self.unresolved.is_empty();
        let mut evaluation = match self.begin(base_kind, may_lag, waiting).await? {
            ControlFlow::Continue(evaluation) => evaluation,
            ControlFlow::Break(step) => return Ok(step),
        };
        debug_assert!(
            self.unpublished
                .as_ref()
                .is_none_or(|batch| batch.state() == evaluation.before),
            "an evaluation must include the batch that is not published yet"
        );
        // A large transaction is unfinished, and no other write may follow one of its steps.
        if evaluation.before.is_partial() {
            return self.wait_or_undo(evaluation.before).await;
        }

        let unpublished = self.unpublished.take();
        let is_large = waiting
            .front()
            .is_some_and(|first| first.mode == Mode::Steps);
        // While a batch is unpublished, the cache does not have it, so no further requests can be
        // evaluated.
        if unpublished.is_none() && !self.should_commit_before_read(&evaluation) {
            let interrupted = if is_large {
                self.evaluate_in_steps(&mut evaluation, waiting).await?
            } else {
                self.evaluate(&mut evaluation, waiting).await?
            };
            if let Some(step) = interrupted {
                return Ok(step);
            }
        }

        if !self.needs_commit(&evaluation) {
            if let Some(unpublished) = unpublished {
                unpublished.publish(&self.context);
            }
            if may_lag {
                // No guard will validate these responses, so evaluate again on the newest state.
                return Ok(Step::Retry);
            }
            self.context.stats.count(&evaluation.overlay.tally);
            respond(evaluation.responses, waiting);
            return Ok(Step::Done);
        }

        let may_be_stale = may_lag && !is_large;
        self.commit(evaluation, may_be_stale, unpublished, waiting, receiver)
            .await
    }

    /// Returns whether to commit a speculative evaluation as it is, because the next request needs
    /// a read from the store.
    ///
    /// A read from a remote store would delay all the evaluated requests by a round trip, so it
    /// runs during their commit instead. A read from a local disk takes less time than another
    /// commit, so there the batch takes the request in.
    fn should_commit_before_read(&self, evaluation: &Evaluation) -> bool {
        evaluation.is_before_read && !self.context.job.store.is_on_disk()
    }

    /// Returns the limits for the next batch.
    fn batch_limits(&self) -> BatchLimits {
        let store = &self.context.job.store;
        let bytes = MAX_BATCH_BYTES.min(self.context.batch_bytes_max);
        // The events hold each value, and the one that it replaces.
        let mut expanded_bytes = self.context.publisher.buffer_bytes() / 2;
        if !store.capabilities().is_remote {
            expanded_bytes = expanded_bytes.min(MAX_BATCH_BYTES);
        }
        BatchLimits {
            requests: self.max_requests,
            bytes: bytes.min(store.target_batch_bytes()),
            expanded_bytes,
            batch_bytes: store.limits().batch_bytes,
            has_replicas: self.context.job.has_replicas(),
        }
    }

    /// Records that `attempt` was applied and removes its requests from `waiting`.
    fn mark_applied(&mut self, attempt: Attempt, waiting: &mut VecDeque<Pending>) -> Unpublished {
        self.max_requests = (self.max_requests * 2).min(MAX_BATCH_REQUESTS);
        self.deferred.record_commit();
        Unpublished::new(attempt, waiting)
    }

    /// Fails the waiting requests, which could not be written before their deadlines.
    fn give_up(&mut self, waiting: &mut VecDeque<Pending>) {
        let is_renewal =
            |pending: &Pending| matches!(pending.call.request, Request::LeaseKeepAlive(_));
        // The keep-alive arrived in time but could not be written, so its lease must not expire
        // yet.
        if waiting.iter().any(is_renewal) {
            let clock = &self.context.publisher.lease_clock;
            clock.suspend_expiry(LOST_LEADER_GRACE);
        }
        self.fail_waiting(waiting, &Error::Timeout);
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
        if !self.unresolved.is_empty() {
            return;
        }

        let Context { job, publisher, .. } = &self.context;
        let state = publisher.state();
        let last = if state.batch.writer == job.writer {
            Some((state, publisher.stamp(state.batch.sequence, false)))
        } else {
            None
        };
        writer_record::forget(&job.store, &job.layout, job.writer, last).await;
    }

    /// Fails all remaining requests after a permanent store failure.
    async fn fail(self, reason: Error, waiting: VecDeque<Pending>, mut receiver: Receiver) {
        // Operators delete and replace tenants routinely, and the code that has opened the
        // instance logs that.
        if reason != Error::InstanceDeleted {
            tracing::error!(%reason, "the store has failed");
        }

        let error = match reason {
            // The store is healthy, and a retry reaches whatever has replaced the instance.
            Error::InstanceDeleted | Error::InstanceRestored => reason.clone(),
            _ => Error::Store(StoreError::Fatal(reason.to_string().into())),
        };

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
