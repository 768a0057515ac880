//! Batch evaluation. Requests are evaluated in arrival order, and each sees the effects of the
//! earlier ones.

use super::queue::Pending;
use super::request::{Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::cache::Cache;
use crate::mvcc::keyspace::{Current, State};
use crate::mvcc::overlay::base::Base;
use crate::mvcc::overlay::{KEYS_AT_ONCE, Scratch};
use bytes::Bytes;
use foldhash::{HashMap, HashSet};
use futures_util::FutureExt;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Evaluation time after which a batch takes no more requests, so that slow requests complete one
/// by one.
const EVALUATION_TIME: Duration = Duration::from_millis(100);
/// How long one request may keep reading, and so block all others, before the sequencer defers it.
///
/// This matches the lifetime of a FoundationDB view. Views of the disk store never expire, and even
/// a small transaction can read the whole keyspace thousands of times.
const READING_TIME: Duration = Duration::from_secs(5);

/// Size limits for one batch.
#[derive(Debug, Clone, Copy)]
pub struct Room {
    /// Maximum number of requests.
    pub requests: usize,
    /// Size of ops and responses above which the batch takes no more requests.
    pub bytes: usize,
    /// The store's hard limit on the size of a batch's ops.
    pub batch_bytes: usize,
    /// Whether other servers hold replicas of the data.
    pub has_replicas: bool,
}

/// The result of evaluating the requests at the front of the queue against one state.
pub struct Evaluation {
    /// The state that the evaluation started from.
    pub before: State,
    /// The changes made by the requests.
    pub scratch: Scratch,
    /// The responses to send once the changes are durable.
    pub answers: Vec<Result<Response>>,
    /// When evaluation of the current request started.
    pub since: Instant,
}

impl Evaluation {
    /// Creates an empty evaluation over `base`, which must be at the state `before`.
    pub fn new(base: Base, before: State) -> Self {
        Self {
            before,
            scratch: Scratch::new(base, before),
            answers: Vec::new(),
            since: Instant::now(),
        }
    }

    /// Evaluates further requests from `waiting` until the batch reaches its limits.
    pub async fn extend(&mut self, waiting: &VecDeque<Pending>, limits: Room) -> Result<()> {
        self.scratch.batch_bytes = limits.batch_bytes;
        self.scratch.has_replicas = limits.has_replicas;
        // The timer starts after the first prefetch: all requests share that cost, so it is no
        // reason to shrink the batch.
        let mut started: Option<Instant> = None;
        let first = self.answers.len();
        // Index of the first request whose keys have not been prefetched.
        let mut prefetched = first;
        while let Some(pending) = waiting.get(self.answers.len())
            && !self.is_full_for(&pending.call.request, limits)
        {
            self.since = Instant::now();
            if started.is_some_and(|started| self.since - started >= EVALUATION_TIME) {
                break;
            }
            if self.answers.len() == prefetched {
                if prefetched > first {
                    self.scratch.forget_unchanged();
                }
                let (mut keys, mut leases) = (Vec::new(), Vec::new());
                let (mut to_authorize, mut revoked) = (HashSet::default(), HashSet::default());
                let rules = match self.scratch.state.auth.enabled {
                    true => Some(self.scratch.rules().await?),
                    false => None,
                };
                while keys.len() < KEYS_AT_ONCE
                    && prefetched < limits.requests
                    && let Some(next) = waiting.get(prefetched)
                {
                    let (call, known) = (&next.call, leases.len());
                    call.request.points(&mut keys, &mut leases);
                    // A caller without the root role needs permission for every key attached to the
                    // leases in its request.
                    if let Some(rules) = &rules
                        && rules.check_admin(&call.caller).is_err()
                    {
                        to_authorize.extend(&leases[known..]);
                    }
                    if let Request::LeaseRevoke(id) = call.request {
                        revoked.insert(id);
                    }
                    prefetched += 1;
                }
                self.scratch.prefetch(keys, leases).await?;
                self.scratch
                    .prefetch_attached(&to_authorize, &revoked)
                    .await?;
            }
            let now = Instant::now();
            started.get_or_insert(now);
            self.scratch.deadline = Some(now + READING_TIME);
            self.scratch.add_staged(pending.staged.iter().cloned());
            let request = &pending.call.request;
            // Skip a cancelled request that reads more than single keys. It could be slow and would
            // delay requests that still have a client.
            let is_skipped = pending.is_given_up()
                && matches!(request, Request::Txn(_) | Request::Delete(_))
                && !request.points(&mut Vec::new(), &mut Vec::new());
            let response = match is_skipped {
                true => Err(Error::Timeout),
                false => pending.call.evaluate(&mut self.scratch).await,
            };
            match response {
                Err(error) if is_failure(&error) => return Err(error),
                response => self.answers.push(response),
            }
        }
        Ok(())
    }

    fn is_full_for(&self, request: &Request, limits: Room) -> bool {
        self.answers.len() >= limits.requests
            || self.scratch.bytes() > limits.bytes
            || request.reads_ahead(&self.scratch)
    }
}

/// Returns whether `error` aborts the evaluation instead of being the request's response.
fn is_failure(error: &Error) -> bool {
    matches!(error, Error::Store(_) | Error::CorruptRecord { .. })
}

/// A speculative evaluation of the next batch, which assumes that the commit in flight will
/// succeed.
///
/// It reads only from the cache and from the changes being committed, so it never waits. It stops
/// at the first request that needs anything other than single keys found there.
pub struct Ahead<'a> {
    evaluation: Evaluation,
    cache: &'a Arc<Cache>,
    /// The revision of the cache.
    revision: i64,
    /// The changes being committed, by key.
    changes: HashMap<&'a [u8], &'a Option<Current>>,
    /// Whether a request was reached that has to wait for the commit.
    is_held: bool,
    /// Whether a request was left partly evaluated, which invalidates the whole evaluation.
    is_spoilt: bool,
}

impl<'a> Ahead<'a> {
    /// Continues `evaluation` over the cache at `revision` plus `changes`, whose keys must be
    /// distinct.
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

    /// Evaluates further requests from `waiting`, skipping the first `committing`, which are being
    /// committed.
    pub fn extend(&mut self, waiting: &VecDeque<Pending>, committing: usize, limits: Room) {
        self.evaluation.scratch.batch_bytes = limits.batch_bytes;
        let mut keys = Vec::new();
        while !self.is_held {
            let evaluated = self.evaluation.answers.len();
            let Some(pending) = waiting.get(committing + evaluated) else {
                break;
            };
            keys.clear();
            let needs_only_keys = pending.call.request.points(&mut keys, &mut Vec::new());
            if !needs_only_keys
                || self.evaluation.is_full_for(&pending.call.request, limits)
                || !self.learn(&keys)
            {
                self.is_held = true;
                break;
            }
            let Evaluation {
                scratch: overlay,
                answers,
                ..
            } = &mut self.evaluation;
            overlay.add_staged(pending.staged.iter().cloned());
            // All of the request's keys are loaded, so the future should complete immediately.
            match pending.call.evaluate(overlay).now_or_never() {
                Some(Err(error)) if is_failure(&error) => self.is_spoilt = true,
                None => self.is_spoilt = true,
                Some(response) => answers.push(response),
            }
            self.is_held = self.is_spoilt;
        }
    }

    /// Loads into the overlay the versions that `keys` will have after the commit. Returns `false`
    /// if one is not available.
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

    /// Returns the evaluation, unless it is empty or invalid. It may be used only if the commit
    /// succeeded.
    pub fn finish(self) -> Option<Evaluation> {
        let is_useful = !self.is_spoilt && !self.evaluation.answers.is_empty();
        is_useful.then_some(self.evaluation)
    }
}
