//! Chooses the state that a batch is evaluated against.

use super::unknown_outcome::{self, Resolution};
use super::{Sequencer, Step};
use crate::error::{Error, Result};
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::Pending;
use crate::store::{Consistency, View};
use std::collections::VecDeque;
use std::ops::ControlFlow;

/// The state to evaluate against when there is no speculative evaluation to continue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum BaseKind {
    /// The last known state, which may miss other servers' latest writes.
    Known,
    /// The newest state. A view is opened only if needed.
    Newest,
    /// The state of a view that is opened before the evaluation starts. Under constant writes from
    /// other servers, a view opened on demand might never match the cached state.
    View,
}

impl Sequencer {
    /// Continues the speculative evaluation or begins a new one. Returns the next step instead if
    /// resolving an earlier attempt has completed the requests. With `may_lag`, the evaluation may
    /// start from a state that misses other servers' latest writes.
    pub(super) async fn begin(
        &mut self,
        kind: BaseKind,
        may_lag: bool,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<ControlFlow<Step, Evaluation>> {
        let evaluation = if let Some(evaluation) = self.take_evaluated() {
            evaluation
        } else if self.unresolved.is_empty() && kind != BaseKind::View {
            self.context.begin_evaluation(may_lag).await?
        } else {
            let store = &self.context.job.store;
            let view = store.view(Consistency::Linearizable).await?;
            if let Some(step) = self.resolve_unknown(&view, waiting).await? {
                return Ok(ControlFlow::Break(step));
            }
            self.context.begin_evaluation_at(view).await?
        };
        Ok(ControlFlow::Continue(evaluation))
    }

    /// Looks for the outcome of the unresolved attempts in `view`. Returns `None` if the requests
    /// must be evaluated again.
    async fn resolve_unknown(
        &mut self,
        view: &View,
        waiting: &mut VecDeque<Pending>,
    ) -> Result<Option<Step>> {
        if self.unresolved.is_empty() {
            return Ok(None);
        }
        match unknown_outcome::resolve(&self.context.job, view, &mut self.unresolved).await? {
            Resolution::Applied(attempts) if attempts.is_empty() => Ok(None),
            Resolution::Applied(attempts) => {
                for attempt in attempts {
                    tracing::debug!(
                        attempt.sequence,
                        "a batch with an unknown outcome was applied"
                    );
                    self.mark_applied(attempt, waiting).publish(&self.context);
                }
                Ok(Some(Step::Done))
            }
            Resolution::Unknowable => {
                // If one of the attempts was applied, the tailer publishes it.
                self.unresolved.clear();
                self.fail_waiting(waiting, &Error::Timeout);
                Ok(Some(Step::Done))
            }
        }
    }
}
