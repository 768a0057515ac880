//! Forwards requests to the leader, and remembers the newest state in its responses.

use super::Handle;
use super::capacity::waits_for_capacity;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::forward::{self, ForwardOutcome};
use crate::mvcc::write::request::{Call, Response};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::timeout;

/// How long [`Handle::ask_leader`] waits.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// A request that was forwarded to the leader. If the leader refuses it, this server executes it.
pub(super) struct Forwarded {
    outcome: oneshot::Receiver<ForwardOutcome>,
    /// Signals a change of the link to the leader. Set only for idempotent requests, which are then
    /// retried.
    link: Option<forward::Current>,
    _slot: OwnedSemaphorePermit,
}

impl Handle {
    /// Forwards the request if another server is the leader and is reachable. Returns `None` if it
    /// must be executed locally.
    pub(super) fn try_forward(&self, call: &Call) -> Result<Option<Forwarded>> {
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

    /// Forgets a state returned by [`newest_seen`](Self::newest_seen) that never reached this server. Responses
    /// may be as old as `known` again.
    pub fn forget(&self, missed: &State, known: State) {
        self.newest_seen.forget(missed, known);
    }
}
