//! Checks that a recorded history is linearizable.
//!
//! Revisions order all writes, so little search is needed. The events of a watch from the oldest
//! revision are replayed through a small model, and each response is compared with the model's
//! response at the revision in its header. A request with an unknown outcome must either account
//! for the whole of a revision that no response claims, or have had no effect.
//!
//! Real-time order is checked too. Except for serializable reads, no response may carry a revision
//! older than one observed before its request was sent, and no request may create a revision that
//! was already observed by then.

use super::history::{Outcome, Recorded, Request, Response, changes, covers, mod_revision};
use super::model::Model;
use kvtool::pb::etcdserverpb::request_op::Request as OpRequest;
use kvtool::pb::etcdserverpb::{PutRequest, RequestOp};
use kvtool::pb::mvccpb::{Event, KeyValue, event::EventType};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

/// Number of times the search may backtrack before it rejects the history.
const MAX_BACKTRACKS: usize = 10_000;

/// Statistics of a check.
#[derive(Debug, Default, Clone, Copy)]
pub struct Report {
    pub completed: usize,
    pub refused: usize,
    pub unknown_done: usize,
    pub unknown_not_done: usize,
    /// Leases that expired while they had keys attached.
    pub expired: usize,
    pub revisions: usize,
}

impl std::ops::AddAssign for Report {
    fn add_assign(&mut self, other: Self) {
        self.completed += other.completed;
        self.refused += other.refused;
        self.unknown_done += other.unknown_done;
        self.unknown_not_done += other.unknown_not_done;
        self.expired += other.expired;
        self.revisions += other.revisions;
    }
}

impl Model {
    /// Advances the model to `revision` along `history`, which holds all events after the model's
    /// revision, and checks the requests recorded in that period. None of them may still be able to
    /// take effect later.
    pub fn check(
        &mut self,
        history: &[Event],
        revision: i64,
        recorded: &[Recorded],
    ) -> Result<Report, String> {
        let times = Times::of(recorded);
        times.check(recorded)?;

        let responses = ResponsesByRevision::of(self.revision(), recorded)?;
        let search = Search::new(self.clone(), history, recorded, &times);
        let explained = search.explain(&responses, revision)?;
        *self = explained.model;

        let mut report = explained.report;
        report.completed = responses.count;
        report.refused = recorded
            .iter()
            .filter(|call| matches!(call.outcome, Outcome::Refused))
            .count();
        Ok(report)
    }

    /// Applies a request to the model and compares its events, and its response if it got one.
    fn replay(&mut self, call: &Recorded, changed: &[Event]) -> Result<(), String> {
        let before = self.revision();
        let (mut expected, events) = self.execute(&call.request);
        if events != changed {
            return Err(format!(
                "after {before}, {call:?} changed {changed:#?}, not {events:#?}"
            ));
        }

        let Outcome::Completed(response) = &call.outcome else {
            return Ok(());
        };
        let mut response = response.clone();
        response.mask();
        expected.mask();
        if response != expected {
            return Err(format!(
                "after {before}, {call:#?} should get {expected:#?}"
            ));
        }
        Ok(())
    }
}

/// Completed requests, indexed by the revision in their response.
struct ResponsesByRevision<'a> {
    /// The model's revision before any of these requests.
    begin: i64,
    writes: BTreeMap<i64, &'a Recorded>,
    reads: BTreeMap<i64, Vec<&'a Recorded>>,
    count: usize,
}

impl<'a> ResponsesByRevision<'a> {
    fn of(begin: i64, recorded: &'a [Recorded]) -> Result<Self, String> {
        let mut responses = Self {
            begin,
            writes: BTreeMap::new(),
            reads: BTreeMap::new(),
            count: 0,
        };
        for call in recorded {
            let Outcome::Completed(response) = &call.outcome else {
                continue;
            };

            responses.count += 1;
            let revision = response.revision();
            if *response == Response::Revoke {
                // A revocation is recorded without a revision.
            } else if !changes(response) {
                responses.reads.entry(revision).or_default().push(call);
            } else if let Some(other) = responses.writes.insert(revision, call) {
                return Err(format!("one revision for {call:?} and {other:?}"));
            }
        }
        Ok(responses)
    }

    /// Checks that the revision of every response lies between `self.begin` and `end`.
    fn check_bounds(&self, end: i64) -> Result<(), String> {
        let outside = |revision: i64| revision < self.begin || revision > end;
        for (&revision, write) in &self.writes {
            // The revision `begin` already existed, so none of these writes can have created it.
            if outside(revision) || revision == self.begin {
                return Err(format!("acknowledged, and lost: {write:?}"));
            }
        }

        for (&revision, reads) in &self.reads {
            if outside(revision) {
                return Err(format!("read at a revision outside the history: {reads:?}"));
            }
        }
        Ok(())
    }
}

/// A request for which it is unknown which revision it created, if any.
#[derive(Clone, Copy)]
struct Unresolved<'a> {
    call: &'a Recorded,
    /// The newest revision observed before the request was sent. Any revision it created is newer.
    known: i64,
}

impl Unresolved<'_> {
    /// Returns whether the request may have made these changes. This is a fast filter with false
    /// positives.
    fn may_explain(&self, revision: i64, changed: &[Event]) -> bool {
        if revision <= self.known {
            return false;
        }

        let wrote = |put: &PutRequest| {
            key_values(changed).any(|kv| kv.key == put.key && kv.value == put.value)
        };
        let only_deletes = changed
            .iter()
            .all(|event| event.r#type == EventType::Delete as i32);

        match &self.call.request {
            Request::Put(put) => wrote(put),
            Request::Txn(txn) => puts(&txn.success).any(wrote),
            Request::Delete(delete) => {
                let is_covered = |kv: &KeyValue| covers(&delete.key, &delete.range_end, &kv.key);
                only_deletes && key_values(changed).all(is_covered)
            }
            Request::Revoke(revoke) => {
                let had_lease = |event: &Event| {
                    let previous = event.prev_kv.as_ref();
                    previous.is_some_and(|kv| kv.lease == revoke.id)
                };
                only_deletes && changed.iter().all(had_lease)
            }
            Request::Range(_) => false,
        }
    }
}

fn key_values(events: &[Event]) -> impl Iterator<Item = &KeyValue> {
    events.iter().filter_map(|event| event.kv.as_ref())
}

fn puts(operations: &[RequestOp]) -> impl Iterator<Item = &PutRequest> {
    operations
        .iter()
        .filter_map(|operation| match &operation.request {
            Some(OpRequest::RequestPut(put)) => Some(put),
            _ => None,
        })
}

/// A backtracking search that attributes each revision of a history to a request.
#[derive(Clone)]
struct Search<'a> {
    model: Model,
    /// The events after the model's revision.
    history: &'a [Event],
    /// The requests that may still account for a revision that no response claims.
    open: Vec<Unresolved<'a>>,
    /// Leases that were revoked or have expired.
    ended: BTreeSet<i64>,
    report: Report,
}

/// The result of one search step.
enum Step {
    /// The target revision was reached.
    Finished,
    /// No response claims the next revision. Holds the indexes in `open` of the requests that could
    /// have created it.
    Ambiguous(Vec<usize>),
}

impl<'a> Search<'a> {
    fn new(model: Model, history: &'a [Event], recorded: &'a [Recorded], times: &Times) -> Self {
        let is_open = |call: &&Recorded| match &call.outcome {
            Outcome::Unknown | Outcome::Due => true,
            Outcome::Completed(response) => *response == Response::Revoke,
            Outcome::Refused => false,
        };
        let open = recorded.iter().filter(is_open).map(|call| Unresolved {
            call,
            known: times.known_before(call.called),
        });

        Self {
            model,
            history,
            open: open.collect(),
            ended: BTreeSet::new(),
            report: Report::default(),
        }
    }

    /// Advances to `revision`. If several requests could have created a revision, each is tried in
    /// order, because a wrong choice can leave a later revision unexplained.
    fn explain(
        mut self,
        responses: &ResponsesByRevision<'a>,
        revision: i64,
    ) -> Result<Self, String> {
        responses.check_bounds(revision)?;

        let mut untried = Vec::new();
        let mut backtracks = 0;
        // If every choice fails, the error of the one that got furthest is reported.
        let mut furthest_revision = 0;
        let mut furthest_error = String::new();
        loop {
            match self.advance(responses, revision) {
                Ok(Step::Finished) => return Ok(self),
                Ok(Step::Ambiguous(candidates)) => {
                    let mut candidates = candidates.into_iter();
                    let first = candidates
                        .next()
                        .expect("an ambiguous step has at least one candidate");
                    untried.extend(candidates.map(|candidate| (self.clone(), candidate)));
                    self.claim(first);
                }
                Err(error) => {
                    if self.model.revision() >= furthest_revision {
                        furthest_revision = self.model.revision();
                        furthest_error = error;
                    }

                    backtracks += 1;
                    if backtracks > MAX_BACKTRACKS {
                        return Err(furthest_error);
                    }
                    let Some((search, candidate)) = untried.pop() else {
                        return Err(furthest_error);
                    };
                    self = search;
                    self.claim(candidate);
                }
            }
        }
    }

    /// Replays completed requests up to the next revision that no response claims.
    fn advance(
        &mut self,
        responses: &ResponsesByRevision<'a>,
        revision: i64,
    ) -> Result<Step, String> {
        loop {
            let reads = responses.reads.get(&self.model.revision());
            for read in reads.into_iter().flatten() {
                self.model.clone().replay(read, &[])?;
            }

            if self.model.revision() == revision {
                self.end()?;
                return Ok(Step::Finished);
            }

            let next = self.model.revision() + 1;
            let is_later = |event: &Event| mod_revision(event) != next;
            let count = self.history.iter().position(is_later);
            let (changed, later) = self.history.split_at(count.unwrap_or(self.history.len()));
            if changed.is_empty() {
                return Err(format!("revision {next} is not in the history"));
            }

            if let Some(kv) = key_values(changed).find(|kv| self.ended.contains(&kv.lease)) {
                return Err(format!(
                    "key attached to a lease that had already ended: {kv:?}"
                ));
            }

            if let Some(write) = responses.writes.get(&next) {
                self.model.replay(write, changed)?;
                self.history = later;
                self.report.revisions += 1;
                continue;
            }

            let candidates = self.candidates(next, changed);
            if candidates.is_empty() {
                return Err(format!(
                    "no request created revision {next}, or it was applied partially: \
                     {changed:?}"
                ));
            }

            self.history = later;
            self.report.revisions += 1;
            return Ok(Step::Ambiguous(candidates));
        }
    }

    /// Returns the indexes in `open` of the requests that would create `revision` with exactly
    /// these changes.
    fn candidates(&self, revision: i64, changed: &[Event]) -> Vec<usize> {
        let mut candidates = Vec::new();
        for (index, open) in self.open.iter().enumerate() {
            if !open.may_explain(revision, changed) {
                continue;
            }

            let (_, events) = self.model.clone().execute(&open.call.request);
            if events == changed {
                candidates.push(index);
            }
        }
        candidates
    }

    /// Attributes the next revision to the request at index `candidate` in `open`.
    fn claim(&mut self, candidate: usize) {
        let Unresolved { call, .. } = self.open.remove(candidate);
        self.model.execute(&call.request);

        if let Request::Revoke(revoke) = &call.request {
            self.ended.insert(revoke.id);
        }

        match call.outcome {
            Outcome::Unknown => self.report.unknown_done += 1,
            Outcome::Due => self.report.expired += 1,
            Outcome::Completed(_) | Outcome::Refused => {}
        }
    }

    /// Checks that no event is left over, and that no key has outlived its lease.
    fn end(&mut self) -> Result<(), String> {
        if let Some(event) = self.history.first() {
            let revision = self.model.revision();
            return Err(format!("out of order, or after {revision}: {event:?}"));
        }

        let live = self.model.live();
        for Unresolved { call, .. } in &self.open {
            match (&call.request, &call.outcome) {
                (_, Outcome::Unknown) => self.report.unknown_not_done += 1,
                (Request::Revoke(revoke), _) => {
                    if let Some(kv) = live.iter().find(|kv| kv.lease == revoke.id) {
                        return Err(format!("its lease was revoked, or is over: {kv:?}"));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// The newest observed revision over time.
struct Times {
    /// The arrival time of each response, with the newest revision observed up to then.
    known: Vec<(Instant, i64)>,
}

impl Times {
    fn of(recorded: &[Recorded]) -> Self {
        let responses = recorded.iter().filter_map(|call| match &call.outcome {
            Outcome::Completed(response) => Some((call.returned, response.revision())),
            _ => None,
        });
        let mut known = Vec::from_iter(responses);
        known.sort_by_key(|(returned, _)| *returned);

        let mut newest = 0;
        for (_, revision) in &mut known {
            newest = newest.max(*revision);
            *revision = newest;
        }
        Self { known }
    }

    /// Returns the newest revision that any client observed before `time`.
    fn known_before(&self, time: Instant) -> i64 {
        let before = self.known.partition_point(|(returned, _)| *returned < time);
        before.checked_sub(1).map_or(0, |index| self.known[index].1)
    }

    /// Checks that no response is older than a revision observed before its request was sent, and
    /// that writes are strictly newer.
    fn check(&self, recorded: &[Recorded]) -> Result<(), String> {
        for call in recorded {
            let Outcome::Completed(response) = &call.outcome else {
                continue;
            };
            if *response == Response::Revoke || may_lag(&call.request) {
                continue;
            }

            let known = self.known_before(call.called);
            let revision = response.revision();
            if revision < known || (revision == known && changes(response)) {
                return Err(format!("{known} was known before {call:?}"));
            }
        }
        Ok(())
    }
}

fn may_lag(request: &Request) -> bool {
    matches!(request, Request::Range(range) if range.serializable)
}
