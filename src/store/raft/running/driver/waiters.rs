//! The callers that are waiting for the node, by the token that the node returns with the result.

use crate::store::apply::ApplyResult;
use crate::store::raft::{NotChanged, Refused, Token};
use std::collections::HashMap;
use tokio::sync::oneshot;

/// A caller that is waiting for a response.
pub(super) enum Waiter {
    Write(oneshot::Sender<ApplyResult>),
    Change(oneshot::Sender<Result<(), NotChanged>>),
    Read(oneshot::Sender<()>),
}

/// The waiting callers. Sending a response fails only if its caller is gone, which is harmless.
#[derive(Default)]
pub(super) struct Waiters {
    waiting: HashMap<Token, Waiter>,
    last_token: Token,
}

impl Waiters {
    /// Returns a token that has not been used before.
    pub(super) fn new_token(&mut self) -> Token {
        self.last_token += 1;
        self.last_token
    }

    pub(super) fn insert(&mut self, token: Token, waiter: Waiter) {
        self.waiting.insert(token, waiter);
    }

    pub(super) fn contains(&self, token: Token) -> bool {
        self.waiting.contains_key(&token)
    }

    /// Responds to the caller of a write or of a membership change.
    pub(super) fn respond(&mut self, token: Token, response: ApplyResult) {
        match self.waiting.remove(&token) {
            Some(Waiter::Write(reply)) => {
                let _ = reply.send(response);
            }
            Some(Waiter::Change(reply)) => {
                let _ = reply.send(response.map_err(|_| NotChanged::Unknown));
            }
            Some(Waiter::Read(_)) | None => {}
        }
    }

    /// Responds to the caller of a membership change that the leader has rejected.
    pub(super) fn refuse_change(&mut self, token: Token, reason: Refused) {
        if let Some(Waiter::Change(reply)) = self.waiting.remove(&token) {
            let _ = reply.send(Err(NotChanged::Refused(reason)));
        }
    }

    /// Notifies the caller of a linearizable read that the read is safe.
    pub(super) fn allow_read(&mut self, token: Token) {
        if let Some(Waiter::Read(reply)) = self.waiting.remove(&token) {
            let _ = reply.send(());
        }
    }

    /// Drops the reads whose callers are gone.
    pub(super) fn drop_cancelled_reads(&mut self) {
        self.waiting.retain(|_, waiter| match waiter {
            Waiter::Read(reply) => !reply.is_closed(),
            Waiter::Write(_) | Waiter::Change(_) => true,
        });
    }

    /// Drops all callers without a response.
    pub(super) fn clear(&mut self) {
        self.waiting.clear();
    }
}
