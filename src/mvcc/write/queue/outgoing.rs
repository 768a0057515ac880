//! Forwards requests to the leader, sends them again if it is lost, and remembers the newest state
//! in its responses.

use super::Handle;
use super::capacity::waits_for_capacity;
use super::pending::Outcome;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::duplicates::{self, RequestId, SESSION_EXPIRED};
use crate::mvcc::write::forward::{self, ForwardOutcome};
use crate::mvcc::write::request::{Call, Response};
use crate::mvcc::write::session::Numbered;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

/// How long [`Handle::ask_leader`] waits.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// A request that was forwarded to the leader. If the leader refuses it, this server executes it.
pub(super) struct Forwarded {
    outcome: oneshot::Receiver<ForwardOutcome>,
    /// Signals a change of the link to the leader.
    link: forward::Current,
    /// Set if the request may be sent again under its ID.
    numbered: Option<Numbered>,
    _slot: OwnedSemaphorePermit,
}

impl Handle {
    /// Returns until when `call` should wait for the link to a new leader, if it should.
    pub(super) fn link_expected_by(&self, call: &Call) -> Option<Instant> {
        let deadline = (*self.link_deadline.borrow())?;
        (Instant::now() < deadline && call.request.is_forwardable()).then_some(deadline)
    }

    /// Waits while this server is connecting to a new leader.
    pub(super) async fn wait_for_link(&self, call: &Call) {
        if let Some(deadline) = self.link_expected_by(call) {
            let mut link_deadline = self.link_deadline.clone();
            let _ = timeout_at(deadline, link_deadline.wait_for(Option::is_none)).await;
        }
    }

    /// Forwards the request if another server is the leader and is reachable. Returns `None` if it
    /// must be executed locally.
    pub(super) fn try_forward(&self, call: &Call) -> Result<Option<Forwarded>> {
        let mut current = self.link.clone();
        let link = current.borrow_and_update().clone();
        let Some(link) = link else {
            return Ok(None);
        };
        if !call.request.is_forwardable() {
            return Ok(None);
        }

        let slot = match self.forwards.clone().try_acquire_owned() {
            Ok(slot) => slot,
            // All forwarding slots are in use, so execute the keep-alive locally.
            Err(_) if waits_for_capacity(call) => return Ok(None),
            Err(_) => return Err(Error::TooManyRequests),
        };

        let needs_id = !call.request.is_idempotent();
        let numbered = if needs_id { self.session.next() } else { None };
        let id = numbered.as_ref().map(|numbered| numbered.id);
        Ok(Some(Forwarded {
            outcome: link.call(call.clone(), id),
            link: current,
            numbered,
            _slot: slot,
        }))
    }

    /// Sends a call that only the leader can execute. Returns `None` without a response.
    pub(crate) async fn ask_leader(&self, call: Call) -> Option<Response> {
        let forwarded = self.try_forward(&call).ok()??;
        match timeout(ASK_TIMEOUT, forwarded.outcome).await {
            Ok(Ok(ForwardOutcome::Answered(response, _))) => response.ok(),
            _ => None,
        }
    }

    /// Waits for the leader's response. Returns `None` if the request must be submitted again.
    pub(super) async fn await_leader(
        &self,
        call: &Call,
        forwarded: &mut Forwarded,
    ) -> Option<Result<Response>> {
        let may_retry = forwarded.numbered.is_some() || call.request.is_idempotent();
        let outcome = tokio::select! {
            biased;
            outcome = &mut forwarded.outcome => outcome.unwrap_or(ForwardOutcome::Lost),
            // The leader may be gone. Retry now instead of waiting for the connection to time out.
            _ = forwarded.link.changed(), if may_retry => ForwardOutcome::Lost,
        };

        let outcome = match (outcome, forwarded.numbered.take()) {
            // The retry is invisible to the client, so the request is not counted as lost.
            (ForwardOutcome::Lost, _) if call.request.is_idempotent() => return None,
            (ForwardOutcome::Lost, Some(numbered)) => {
                let recovered = self.recover(call, numbered.id, &mut forwarded.outcome);
                match Box::pin(recovered).await {
                    Some(result) => return Some(result),
                    None => ForwardOutcome::Lost,
                }
            }
            // The leader has not executed the write, because the session's record no longer covers
            // it. Open a new session, and submit the write again as if it had been refused.
            (ForwardOutcome::Answered(Err(error), _), Some(numbered))
                if error == SESSION_EXPIRED =>
            {
                numbered.expire();
                ForwardOutcome::Refused
            }
            (outcome, _) => outcome,
        };

        self.stats.count_handover(&outcome);
        match outcome {
            ForwardOutcome::Lost => Some(Err(Error::LeaderLost)),
            outcome => self.result_of(outcome),
        }
    }

    /// Returns the result of a write whose leader may be gone, from whichever copy is executed.
    ///
    /// The response to the first copy may still arrive while a retry is under way. Either result
    /// counts only if it proves that the other copy will not be executed. For example, a first copy
    /// whose compare has failed leaves no record, so the retry could still succeed. Returns `None`
    /// if neither result is such a proof.
    async fn recover(
        &self,
        call: &Call,
        id: RequestId,
        first: &mut oneshot::Receiver<ForwardOutcome>,
    ) -> Option<Result<Response>> {
        let first_response = async {
            if first.is_terminated() {
                return None;
            }
            let response = self.result_of(first.await.ok()?)?.ok();
            response.filter(duplicates::has_effect)
        };
        let retry = async {
            let result = self.retry(call, id).await;
            duplicates::is_final(&result).then_some(result)
        };

        tokio::select! {
            biased;
            Some(response) = first_response => Some(Ok(response)),
            Some(result) = retry => Some(result),
            else => None,
        }
    }

    /// Submits further copies of a write, to the leader or to this server, until one has a result.
    async fn retry(&self, call: &Call, id: RequestId) -> Result<Response> {
        let id = Some(RequestId {
            is_retry: true,
            ..id
        });
        let mut current_link = self.link.clone();
        loop {
            self.wait_for_link(call).await;
            let link = current_link.borrow_and_update().clone();
            if let Some(outcome) = link.map(|link| link.call(call.clone(), id)) {
                let outcome = tokio::select! {
                    biased;
                    outcome = outcome => outcome.ok(),
                    Ok(()) = current_link.changed() => continue,
                };
                if let Some(result) = outcome.and_then(|outcome| self.result_of(outcome)) {
                    return result;
                }
            }

            // No leader has responded, so this server executes the copy. The caller already holds
            // the permit for the request's bytes, which must not be counted twice.
            let outcome = self.execute_here(call.clone(), id, self.no_bytes()?);
            if let Outcome::Completed(result) = outcome.await? {
                return result;
            }
        }
    }

    /// Returns the leader's result, if it has responded, and records the state that came with it.
    fn result_of(&self, outcome: ForwardOutcome) -> Option<Result<Response>> {
        let ForwardOutcome::Answered(result, state) = outcome else {
            return None;
        };
        self.newest_seen.note(state);
        Some(result)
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

    /// Forgets a state returned by [`newest_seen`](Self::newest_seen) that never reached this
    /// server. Responses may be as old as `known` again.
    pub fn forget(&self, missed: &State, known: State) {
        self.newest_seen.forget(missed, known);
    }
}
