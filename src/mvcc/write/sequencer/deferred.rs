//! Requests that would hold up all others: they read for too long, or what cannot be read.

use super::answer;
use crate::error::Error;
use crate::mvcc::write::batch::Evaluation;
use crate::mvcc::write::queue::Pending;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// Evaluations that took so long before their view ended, or the cache moved on: the request that was under way reads
/// for too long.
pub const LONG_EVALUATION: Duration = Duration::from_secs(2);

/// Those that are set aside, and what is known of keys that cannot be read.
#[derive(Default)]
pub struct Aside {
    /// Each is tried again when nobody else waits. There are few, for each was tried for [`LONG_EVALUATION`] before it
    /// came here, and goes when its client gives up.
    requests: VecDeque<Pending>,
    /// Since when there have been keys that cannot be read.
    unreadable_since: Option<Instant>,
    /// Whether the log says that there is damage: clients may ask for it again and again.
    is_damage_told: bool,
}

impl Aside {
    /// Drops those whose clients have given up.
    pub fn drop_given_up(&mut self) {
        self.requests.retain(|pending| !pending.is_given_up());
    }

    /// The one to be tried again first.
    pub fn take_first(&mut self) -> Option<Pending> {
        self.requests.pop_front()
    }

    /// All of them.
    pub fn into_requests(self) -> VecDeque<Pending> {
        self.requests
    }

    /// A view ended during an evaluation, or the cache moved on: the request that was under way is set aside if it is
    /// the one that takes long.
    pub fn postpone(&mut self, evaluation: &Evaluation, waiting: &mut VecDeque<Pending>) {
        if evaluation.scratch.read_until() - evaluation.since >= LONG_EVALUATION {
            let place = evaluation.answers.len();
            self.requests.extend(waiting.remove(place));
        }
    }

    /// Some keys cannot be read, though others can: the first request, if it is found to need them, is set aside once
    /// this has lasted, and others go first from then on.
    pub fn single_out(&mut self, is_found: bool, waiting: &mut VecDeque<Pending>) {
        let since = *self.unreadable_since.get_or_insert_with(Instant::now);
        if is_found && since.elapsed() >= LONG_EVALUATION {
            self.requests.extend(waiting.pop_front());
        }
    }

    /// Some keys are damaged: the first request, which needs them, is answered so, as a read of them would be.
    pub fn refuse(&mut self, waiting: &mut VecDeque<Pending>, error: Error) {
        if !std::mem::replace(&mut self.is_damage_told, true) {
            tracing::error!(%error, "requests that need damaged data are refused");
        }
        answer(vec![Err(error)], waiting);
    }

    /// A batch was applied: unless somebody is set aside, all keys are taken to be readable again.
    pub fn applied(&mut self) {
        if self.requests.is_empty() {
            self.unreadable_since = None;
        }
    }

    /// All who wait are given up: who comes next has the whole time again.
    pub fn given_up(&mut self) {
        self.unreadable_since = None;
    }
}
