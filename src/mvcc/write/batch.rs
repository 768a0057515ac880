//! A batch being evaluated: requests in the order they came, each over what those before it did.

use super::base::Base;
use super::overlay::Scratch;
use super::queue::Pending;
use super::request::{Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::cache::Cache;
use crate::mvcc::keyspace::{Current, State};
use bytes::Bytes;
use foldhash::{HashMap, HashSet};
use futures_util::FutureExt;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Keys after which those of no further request are read at once: a large batch of puts has so many. What they hold
/// is read along, and there may be no memory for that of all transactions that wait.
pub const KEYS_AT_ONCE: usize = 1024;
/// Once requests have taken so long, no further one is evaluated before these are answered.
const EVALUATION_TIME: Duration = Duration::from_millis(100);
/// How long one request may go on reading while all others wait, before the sequencer sets it aside: as long as a view
/// lasts on FoundationDB. One of a disk lasts for ever, and a small transaction may read all keys thousands of times.
const READING_TIME: Duration = Duration::from_secs(5);

/// What one batch may hold.
#[derive(Debug, Clone, Copy)]
pub struct Room {
    /// Requests.
    pub requests: usize,
    /// Bytes of ops and answers after which it takes no further request.
    pub bytes: usize,
    /// Bytes of ops that the store takes.
    pub batch_bytes: usize,
    /// Whether other servers have copies of the data.
    pub has_replicas: bool,
}

/// The first requests of those that wait, evaluated over one state.
pub struct Evaluation {
    /// The state it began with.
    pub before: State,
    /// What the requests did.
    pub scratch: Scratch,
    /// What they are answered once that is durable.
    pub answers: Vec<Result<Response>>,
    /// When the request that comes next was begun.
    pub since: Instant,
}

impl Evaluation {
    /// Of no request yet, over a base at the state `before`.
    pub fn new(base: Base, before: State) -> Self {
        Self {
            before,
            scratch: Scratch::new(base, before),
            answers: Vec::new(),
            since: Instant::now(),
        }
    }

    /// Evaluates those of `waiting` that come next, as many as there is room for.
    pub async fn extend(&mut self, waiting: &VecDeque<Pending>, room: Room) -> Result<()> {
        self.scratch.batch_bytes = room.batch_bytes;
        self.scratch.has_replicas = room.has_replicas;
        // What the first ones need is read for all at once, and is no reason to take fewer.
        let mut begin: Option<Instant> = None;
        let first = self.answers.len();
        // The first whose keys are still to be read.
        let mut read = first;
        while let Some(pending) = waiting.get(self.answers.len())
            && !self.is_full_for(&pending.call.request, room)
        {
            self.since = Instant::now();
            if begin.is_some_and(|begin| self.since - begin >= EVALUATION_TIME) {
                break;
            }
            if self.answers.len() == read {
                if read > first {
                    self.scratch.forget_unchanged();
                }
                let (mut keys, mut leases) = (Vec::new(), Vec::new());
                let (mut judged, mut revoked) = (HashSet::default(), HashSet::default());
                let rules = match self.scratch.state.auth.enabled {
                    true => Some(self.scratch.rules().await?),
                    false => None,
                };
                while keys.len() < KEYS_AT_ONCE
                    && read < room.requests
                    && let Some(next) = waiting.get(read)
                {
                    let (call, known) = (&next.call, leases.len());
                    call.request.points(&mut keys, &mut leases);
                    // Who may not do everything needs a right to all keys of the leases that he names.
                    if let Some(rules) = &rules
                        && rules.check_admin(&call.caller).is_err()
                    {
                        judged.extend(&leases[known..]);
                    }
                    if let Request::LeaseRevoke(id) = call.request {
                        revoked.insert(id);
                    }
                    read += 1;
                }
                self.scratch.prefetch(keys, leases).await?;
                self.scratch.prefetch_attached(&judged, &revoked).await?;
            }
            let now = Instant::now();
            begin.get_or_insert(now);
            self.scratch.deadline = Some(now + READING_TIME);
            self.scratch.add_staged(pending.staged.iter().cloned());
            let request = &pending.call.request;
            // What needs more than its own keys may take long, and would hold up those who still wait.
            let is_passed_over = pending.is_given_up()
                && matches!(request, Request::Txn(_) | Request::Delete(_))
                && !request.points(&mut Vec::new(), &mut Vec::new());
            let answer = match is_passed_over {
                true => Err(Error::Timeout),
                false => pending.call.evaluate(&mut self.scratch).await,
            };
            match answer {
                Err(error) if is_failure(&error) => return Err(error),
                answer => self.answers.push(answer),
            }
        }
        Ok(())
    }

    fn is_full_for(&self, request: &Request, room: Room) -> bool {
        self.answers.len() >= room.requests
            || self.scratch.bytes() > room.bytes
            || request.reads_ahead(&self.scratch)
    }
}

/// Not an answer: nothing can be said of the request yet.
fn is_failure(error: &Error) -> bool {
    matches!(error, Error::Store(_) | Error::CorruptRecord { .. })
}

/// A batch evaluated before its turn comes, over what the cache knows and what is being committed on
/// top of that, as if that had succeeded. It takes requests that need no more than some keys, as long as
/// these are known.
pub struct Ahead<'a> {
    evaluation: Evaluation,
    cache: &'a Arc<Cache>,
    /// Where the cache is.
    revision: i64,
    /// What is being committed, by key.
    changes: HashMap<&'a [u8], &'a Option<Current>>,
    /// A request came that must wait for the commit.
    is_held: bool,
    /// A request could not be evaluated to its end: all of it is worth nothing.
    is_spoilt: bool,
}

impl<'a> Ahead<'a> {
    /// Goes on with an evaluation over a cache at `revision` and `changes`, each of another key.
    pub fn new(
        evaluation: Evaluation,
        cache: &'a Arc<Cache>,
        revision: i64,
        changes: &'a [(Bytes, Option<Current>)],
    ) -> Self {
        Self {
            evaluation,
            cache,
            revision,
            changes: changes
                .iter()
                .map(|(key, change)| (key.as_ref(), change))
                .collect(),
            is_held: false,
            is_spoilt: false,
        }
    }

    /// Evaluates what of `waiting` comes behind the `committing` requests being committed.
    pub fn extend(&mut self, waiting: &VecDeque<Pending>, committing: usize, room: Room) {
        self.evaluation.scratch.batch_bytes = room.batch_bytes;
        let mut keys = Vec::new();
        while !self.is_held {
            let taken = self.evaluation.answers.len();
            let Some(pending) = waiting.get(committing + taken) else {
                break;
            };
            keys.clear();
            let needs_keys_alone = pending.call.request.points(&mut keys, &mut Vec::new());
            if !needs_keys_alone
                || self.evaluation.is_full_for(&pending.call.request, room)
                || !self.learn(&keys)
            {
                self.is_held = true;
                break;
            }
            let Evaluation {
                scratch, answers, ..
            } = &mut self.evaluation;
            scratch.add_staged(pending.staged.iter().cloned());
            // It has all it needs, so it does not wait for anything.
            match pending.call.evaluate(scratch).now_or_never() {
                Some(Err(error)) if is_failure(&error) => self.is_spoilt = true,
                None => self.is_spoilt = true,
                Some(answer) => answers.push(answer),
            }
            self.is_held = self.is_spoilt;
        }
    }

    /// Tells the scratch what the keys will be; `false` when that is not known.
    fn learn(&mut self, keys: &[Bytes]) -> bool {
        for key in keys {
            if self.evaluation.scratch.knows(key) {
                continue;
            }
            let found: Option<Current> = match self.changes.get(key.as_ref()) {
                Some(change) => (*change).clone(),
                None => match self.cache.get(key, self.revision) {
                    Ok(Some(found)) => found,
                    Ok(None) | Err(_) => return false,
                },
            };
            self.evaluation.scratch.learn(key.clone(), found);
        }
        true
    }

    /// What it came to, now that the commit has succeeded.
    pub fn finish(self) -> Option<Evaluation> {
        let is_useful = !self.is_spoilt && !self.evaluation.answers.is_empty();
        is_useful.then_some(self.evaluation)
    }
}
