//! A speculative evaluation of the next batch, which assumes that the commits in flight will
//! succeed.
//!
//! It takes single keys and leases from the changes being committed and from the cache. What
//! neither has is the same before and after the commits, so it is read from the store meanwhile.
//! The evaluation stops at the first request that needs anything else.

use super::Context;
use super::in_flight::Sent;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{Current, State};
use crate::mvcc::overlay::MAX_PREFETCH_KEYS;
use crate::mvcc::overlay::uncached::{Records, Uncached};
use crate::mvcc::write::batch::{BatchLimits, Evaluation, aborts_evaluation};
use crate::mvcc::write::duplicates;
use crate::mvcc::write::queue::Pending;
use bytes::Bytes;
use foldhash::HashMap;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use std::collections::VecDeque;
use std::future::pending;

pub(super) struct Speculation<'a> {
    pub(super) evaluation: Evaluation,
    context: &'a Context,
    /// The states before the commits in flight.
    earlier: Vec<State>,
    /// The revision at which the cache is read. It is the one before the commits in flight, which
    /// the cache receives only when they are published.
    cache_revision: i64,
    /// The number of requests being committed.
    pub(super) committing: usize,
    /// The changes of those requests, by key.
    changes: HashMap<&'a [u8], &'a Option<Current>>,
    phase: Phase<'a>,
}

enum Phase<'a> {
    /// Requests are evaluated as they arrive.
    Open,
    /// The next request waits for this read.
    Reading(BoxFuture<'a, Option<Records>>),
    /// The next request must wait for the commit.
    Blocked,
    /// The evaluation must not be used, for example because a request was left partly evaluated.
    Invalid,
}

impl<'a> Speculation<'a> {
    /// Continues an evaluation of the published state, while no commit is in flight.
    pub(super) fn resume(context: &'a Context, evaluation: Evaluation) -> Self {
        Self {
            context,
            earlier: Vec::new(),
            cache_revision: evaluation.before.revision,
            evaluation,
            committing: 0,
            changes: HashMap::default(),
            phase: if context.publisher.cache.is_enabled() {
                Phase::Open
            } else {
                Phase::Invalid
            },
        }
    }

    /// Begins or continues the batch that follows `batches`, of which there is at least one.
    pub(super) fn after(
        context: &'a Context,
        batches: &'a VecDeque<Sent>,
        evaluated: Option<Evaluation>,
    ) -> Self {
        let attempts = || batches.iter().map(|sent| &sent.attempt);
        let changes = attempts().flat_map(|attempt| &attempt.committed.changes);
        let state = batches[batches.len() - 1].attempt.committed.state;
        Self {
            earlier: attempts().map(|attempt| attempt.before).collect(),
            cache_revision: batches[0].attempt.committed.from,
            committing: attempts().map(|attempt| attempt.responses.len()).sum(),
            changes: changes
                .map(|(key, change)| (key.as_ref(), change))
                .collect(),
            ..Self::resume(context, evaluated.unwrap_or_else(|| context.cached(state)))
        }
    }

    /// Evaluates further requests from `waiting`, which begins with those being committed.
    pub(super) fn extend(&mut self, waiting: &VecDeque<Pending>, limits: BatchLimits) {
        self.evaluation.overlay.options.batch_bytes = limits.batch_bytes;
        let evaluated = self.committing + self.evaluation.responses.len();
        let mut unevaluated = waiting.iter().skip(evaluated);
        let mut keys = Vec::new();
        while let Phase::Open = self.phase
            && let Some(next) = unevaluated.next()
        {
            let mut uncached = Uncached::default();
            keys.clear();
            self.phase = if self.evaluation.is_full_for(next, limits)
                || !self.load(next, &mut keys, &mut uncached)
            {
                Phase::Blocked
            } else if uncached.is_empty() {
                self.evaluate(next, &keys)
            } else {
                // This request needs a read from the store. Add what the requests behind it lack,
                // so that they do not each need a round trip of their own.
                while keys.len() < MAX_PREFETCH_KEYS
                    && let Some(later) = unevaluated.next()
                {
                    if !self.load(later, &mut keys, &mut uncached) {
                        break;
                    }
                }
                Phase::Reading(self.read(uncached))
            };
        }
    }

    /// Appends a request's keys to `keys`. Loads them and its leases as they will be after the
    /// commit, or adds them to `uncached`. Returns `false` if the request needs more than that.
    fn load(&mut self, pending: &Pending, keys: &mut Vec<Bytes>, uncached: &mut Uncached) -> bool {
        let keys_before = keys.len();
        let mut leases = Vec::new();
        let overlay = &mut self.evaluation.overlay;
        if !pending.call.request.collect_point_reads(keys, &mut leases) {
            return false;
        }
        // With authentication, a caller may use a lease only if it may write the attached keys.
        // Listing those takes more than a read of single keys.
        if overlay.state.auth.enabled && !leases.is_empty() {
            return false;
        }

        for key in &keys[keys_before..] {
            if overlay.knows(key) || uncached.keys.contains(key) {
                continue;
            }
            let lookup = match self.changes.get(key.as_ref()) {
                Some(change) => Ok(Some((*change).clone())),
                None => self.context.publisher.cache.get(key, self.cache_revision),
            };
            match lookup {
                Ok(Some(current)) => overlay.learn(key.clone(), current),
                // The cache does not know the key, so it must be read from the store.
                Ok(None) => _ = uncached.keys.insert(key.clone()),
                Err(_) => return false,
            }
        }

        // `Attempt::new` has put the leases and sessions that the commits in flight change into the
        // caches. Any that is missing there is unchanged, and can be read from the store.
        uncached.sessions.extend(pending.uncached_session(overlay));
        leases.retain(|id| !overlay.load_cached_lease(*id));
        uncached.leases.extend(leases);
        true
    }

    /// Evaluates a request whose `keys` are loaded, and returns the phase that follows.
    fn evaluate(&mut self, pending: &Pending, keys: &[Bytes]) -> Phase<'a> {
        let overlay = &mut self.evaluation.overlay;
        if pending.call.request.reads_values() && keys.iter().any(|key| overlay.lacks_value(key)) {
            return Phase::Blocked;
        }

        overlay.add_staged(pending.staged.iter().cloned());
        overlay.compressed.clone_from(&pending.compressed);
        // All of the request's keys are loaded, so the future should complete immediately.
        match duplicates::evaluate(&pending.call, pending.id, overlay).now_or_never() {
            Some(Err(error)) if aborts_evaluation(&error) => Phase::Invalid,
            None => Phase::Invalid,
            Some(response) => {
                self.evaluation.responses.push(response);
                Phase::Open
            }
        }
    }

    /// Returns a read of `uncached`, which yields `None` if it fails or its records are unusable.
    /// The error can be dropped, because the sequencer then evaluates the request after the commit,
    /// and repeats the read.
    fn read(&self, uncached: Uncached) -> BoxFuture<'a, Option<Records>> {
        let Job { store, layout, .. } = &self.context.job;
        let states = [&self.earlier[..], &[self.evaluation.before]].concat();
        Box::pin(async move {
            let (state, records) = uncached.read_with_state(store, layout).await.ok()?;
            let records = records.ok()?;
            let is_complete = records.sessions.len() == uncached.sessions.len();
            // The records are usable only if they were read at a state before or after one of the
            // commits in flight. Any other state means that another server has written.
            if states.contains(&state) && is_complete {
                Some(records)
            } else {
                None
            }
        })
    }

    pub(super) fn is_reading(&self) -> bool {
        matches!(self.phase, Phase::Reading(_))
    }

    /// Completes the read in progress, or waits forever if there is none. This method is cancel
    /// safe.
    pub(super) async fn finish_read(&mut self) {
        let Phase::Reading(read) = &mut self.phase else {
            return pending().await;
        };
        self.phase = match read.await {
            Some(records) => {
                self.evaluation.overlay.learn_all(records);
                Phase::Open
            }
            None => Phase::Blocked,
        };
    }

    /// Returns the evaluation, unless it is empty or invalid. It may be used only if the commit
    /// succeeded.
    pub(super) fn finish(mut self) -> Option<Evaluation> {
        self.evaluation.is_before_read = self.is_reading();
        self.is_usable().then_some(self.evaluation)
    }

    pub(super) fn is_usable(&self) -> bool {
        !matches!(self.phase, Phase::Invalid) && !self.evaluation.responses.is_empty()
    }
}
