//! Writes a request that does not fit in one batch, and recovers if that is interrupted (ADR 4).
//!
//! Such a request is committed in several batches, called *steps*, which become visible together as
//! one revision. Between the first step and the last, the state is *partial* and other writes wait.

use super::{Sequencer, Step, respond, undo};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::overlay::base::Base;
use crate::mvcc::overlay::steps::Steps;
use crate::mvcc::write::batch::{BatchLimits, Evaluation};
use crate::mvcc::write::queue::{Mode, Pending};
use crate::mvcc::write::request::Request;
use crate::store::StoreError;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::timeout;

/// How long another server's steps may make no progress before they are undone.
const ABANDONED_AFTER: Duration = Duration::from_secs(5);

/// The writer IDs of this sequencer's latest steps. Every chain of steps has a new ID.
///
/// A sequencer that finds a partial state waits for the next step, unless the state is its own: it
/// is no longer writing those steps, so it can undo them at once. The undo is a chain too. If that
/// fails, the state has the ID of either chain, so both are kept.
#[derive(Default)]
pub(super) struct StepWriters {
    /// The ID of the latest chain, or 0 if there has been none.
    latest: u64,
    /// The ID of the chain that it followed, or 0 unless this sequencer wrote that one too.
    previous: u64,
}

impl StepWriters {
    fn contains(&self, writer: u64) -> bool {
        writer == self.previous || writer == self.latest
    }

    /// Records that the chain `writer` starts after a batch of `previous_writer`.
    fn record(&mut self, writer: u64, previous_writer: u64) {
        self.previous = if self.contains(previous_writer) {
            previous_writer
        } else {
            0
        };
        self.latest = writer;
    }
}

/// Returns whether a request can have many changes and has so far been tried in one batch.
pub fn may_be_split(pending: &Pending) -> bool {
    // A keep-alive revokes a lease that has expired, and a standby copies whole revisions.
    let may_have_many_changes = matches!(
        pending.call.request,
        Request::Delete(_)
            | Request::Txn(_)
            | Request::LeaseRevoke(_)
            | Request::LeaseExpire(_)
            | Request::LeaseKeepAlive(_)
            | Request::Local(_)
    );
    pending.mode == Mode::OneBatch && may_have_many_changes
}

impl Sequencer {
    /// Arranges for a request to be written in steps.
    pub(super) fn split(&self, pending: &mut Pending) -> Step {
        self.context.publisher.last_step.record();
        pending.mode = Mode::Steps;
        Step::Retry
    }

    /// Evaluates the first request and commits all but the last of its steps, which is left in
    /// `evaluation`. Returns what to do instead, if there is no last step to commit.
    pub(super) async fn evaluate_in_steps(
        &mut self,
        evaluation: &mut Evaluation,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<Option<Step>> {
        let before = evaluation.before;
        let mut steps = self.begin_steps(before);
        // A step with changes takes long to evaluate, and would keep conflicting with the small
        // batches of other servers. The first step is therefore empty. It only makes the state
        // partial, after which the other servers wait.
        let first_step = async {
            steps.commit(Vec::new()).await?;
            steps.view().await
        };
        let view = match first_step.await {
            Ok(view) => view,
            // Steps fail with a timeout if another server has changed the state.
            Err(Error::Timeout) => return Ok(Some(Step::Conflict(1))),
            Err(error) => return retry_unless_fatal(error).map(Some),
        };

        let revision = before.revision + 1;
        tracing::info!(revision, "writing a large transaction; other writes wait");
        let publisher = &self.context.publisher;
        let layout = &self.context.job.layout;
        // The transaction must see its own steps, so its base is not marked as partial.
        let base = Base::from_view(view, publisher.clone(), layout.clone(), before);
        *evaluation = self.context.evaluation(base, before);
        evaluation.overlay.write_in_steps(steps);

        let limits = BatchLimits {
            requests: 1,
            ..self.batch_limits()
        };
        let extended = evaluation.extend(waiting, limits).await;
        evaluation.before = evaluation.overlay.last_step().unwrap_or(before);
        let error = match extended {
            // No change is left in an open transaction, so the request has ended. Its response
            // is sent after the last step, even if it is an error.
            Ok(()) if evaluation.overlay.written() == 0 => return Ok(None),
            Ok(()) => evaluation.responses.pop().and_then(Result::err),
            Err(error) => Some(error),
        };

        // The request has failed midway. The state stays partial, so the next attempt undoes the
        // steps.
        self.fail_large_request(error.unwrap_or(Error::Timeout), revision, limits, waiting)?;
        Ok(Some(Step::Done))
    }

    /// Responds to the first request, whose steps toward `revision` have failed with `error`.
    /// Returns the error instead if the sequencer must stop.
    fn fail_large_request(
        &mut self,
        error: Error,
        revision: i64,
        limits: BatchLimits,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<()> {
        let error = match error {
            error @ (Error::InstanceDeleted | Error::InstanceRestored) => return Err(error),
            error if error.is_permanent() && limits.has_replicas => return Err(error),
            error => error,
        };
        tracing::warn!(revision, %error, "could not finish a large transaction");
        match error {
            _ if !self.unresolved.is_empty() => self.fail_waiting(waiting, &Error::Timeout),
            Error::Store(StoreError::ViewExpired) => respond(vec![Err(Error::Timeout)], waiting),
            error => respond(vec![Err(error)], waiting),
        }
        Ok(())
    }

    /// Waits for the next step after the partial `state`, or undoes the steps if none can follow.
    pub(super) async fn wait_or_undo(&mut self, state: State) -> Result<Step> {
        let is_own_step = self.step_writers.contains(state.batch.writer);
        if !is_own_step && self.context.job.has_peers() {
            let mut states = self.context.publisher.states();
            let next = states.wait_for(|next| next.batch.sequence > state.batch.sequence);
            if timeout(ABANDONED_AFTER, next).await.is_ok() {
                return Ok(Step::RetryAfterPause);
            }
        }

        match self.undo(state).await {
            Ok(()) => {
                let revision = state.revision + 1;
                tracing::info!(revision, "undid an unfinished large transaction");
                Ok(Step::Retry)
            }
            Err(error) => retry_unless_fatal(error),
        }
    }

    async fn undo(&mut self, state: State) -> Result<()> {
        let mut steps = self.begin_steps(state);
        undo::undo(&mut steps, &self.context.job.layout).await?;
        let id = self.next_id(&steps.state());
        steps.close(id).await
    }

    /// Prepares steps that follow `state`, and remembers their writer ID.
    fn begin_steps(&mut self, state: State) -> Steps {
        let steps = Steps::new(
            self.context.job.clone(),
            self.context.publisher.clone(),
            state,
        );
        self.step_writers.record(steps.writer(), state.batch.writer);
        steps
    }
}

/// Returns `error` if the sequencer cannot go on after it.
fn retry_unless_fatal(error: Error) -> Result<Step> {
    match error {
        Error::InstanceDeleted | Error::InstanceRestored => Err(error),
        error if error.is_permanent() => Err(error),
        _ => Ok(Step::RetryAfterPause),
    }
}
