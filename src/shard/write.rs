//! Commits the writes of the sharded service, each as one etcd transaction in the group that owns
//! its keys. Besides the user's keys, that transaction involves up to four records:
//!
//! - The *fence* is the partition's ownership key. Comparing it makes the write fail if the
//!   partition has moved to another group.
//! - The *marker* identifies the write, and is stored with it. If a response is lost, the retry
//!   finds the marker and reports a duplicate instead of applying the write again.
//! - The *floor* is the lowest request number that the client may still use. The markers of lower
//!   numbers get deleted, so the floor must reject a late retry of such a write.
//! - The *clock* is the partition's latest timestamp, for writes that ask for one.
//!
//! A failed transaction does not say which comparison failed. So its failure branch reads these
//! records, the *evidence*, from which the router decides whether and how to try again.

mod appends;

use super::backend::{
    Fault, Keyspace, delete, get, get_results, mod_revision_equals, nest, put, value_less_than,
    when,
};
use super::layout::{clock_key, data_key, done_key, idempotency_key, number_text, parse_number};
use super::pipeline::json;
use super::receipt::Receipt;
use super::request::{
    Batch, Condition, DataError, Identity, Operation, Outcome, Write, WriteRequest, digest,
};
use super::retry::Retry;
use super::router::{Route, Router};
use super::session::{RequestId, Ticket, wall_clock};
use super::{Error, Result};
use crate::error;
use crate::error::retry::is_oversized;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{TxnRequest, TxnResponse};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use futures_util::FutureExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::time::Instant;
use tonic::Code;

/// The largest key and value that a write may store. A node accepts larger requests than other
/// groups do, but every value must be able to move to any of them.
pub(crate) const PAIR_BYTES_MAX: usize = (1536 - 4) << 10;
/// The longest key that a write may store. With its prefixes, it fits into a kvtool group.
const KEY_BYTES_MAX: usize = 65_000;

/// No key has this mod revision, so a comparison with it always fails.
const IMPOSSIBLE_REVISION: i64 = -1;

/// A write in progress.
pub(super) struct Pending {
    pub(super) batch: Batch,
    condition: Option<Condition>,
    /// Whether the keys and values must fit into a group with default limits.
    is_limited: bool,
    /// Whether a delete covers all keys from its first to its last.
    removes_span: bool,
    marker: Marker,
    pub(super) retry: Retry,
    /// Set once an attempt may have been applied, or may still be.
    unknown: Option<LostResponse>,
    /// The last observed state of the key, for an append or a condition.
    observed: Option<Observed>,
    /// Keeps an automatically assigned request number in use. Once the ticket is dropped, the
    /// session may acknowledge the number, and the write's marker may be deleted.
    _ticket: Option<Ticket>,
}

/// An attempt whose outcome is unknown, because the group did not respond.
struct LostResponse {
    group: String,
    reason: Arc<str>,
}

/// The record that identifies a write.
enum Marker {
    None,
    Numbered(RequestId),
    /// The marker of a write with an idempotency key.
    Key {
        storage_key: Bytes,
        /// A hash of the write, which shows whether the key is reused for a different one.
        fingerprint: String,
    },
}

/// A key's state and the fence under which it was read, because revisions are not comparable
/// between groups.
struct Observed {
    /// The key's current version, or `None` if it is missing.
    kv: Option<KeyValue>,
    fence_value: Bytes,
}

/// The timestamps of the writes in one transaction.
#[derive(Default)]
struct Timestamps {
    first: Option<u64>,
    last: u64,
}

impl Timestamps {
    /// Takes the next timestamp from a router's `clock`. Returns 0 if the write asks for none.
    fn issue(&mut self, clock: &AtomicU64, pending: &Pending) -> u64 {
        if pending.batch.stamp.is_none() {
            return 0;
        }
        clock.fetch_max(wall_clock().as_micros() as u64, Ordering::Relaxed);
        self.last = clock.fetch_add(1, Ordering::Relaxed);
        self.first.get_or_insert(self.last);
        self.last
    }

    /// Timestamps must increase within a partition, even if several servers with different clocks
    /// issue them. So this makes `txn` commit only if its first timestamp is above the partition's
    /// clock, and advance that clock to its last one.
    fn plan(&self, txn: &mut TxnRequest, partition: u64) {
        if let Some(first) = self.first {
            let key = clock_key(partition);
            txn.compare.push(value_less_than(&key, number_text(first)));
            txn.success.push(put(&key, number_text(self.last), 0));
        }
    }
}

impl Pending {
    /// Returns whether the write depends on the current value of its key.
    fn depends_on_value(&self) -> bool {
        self.batch.operation == Operation::Append || self.condition.is_some()
    }

    /// Returns whether the write is *blind*: it does not depend on the current value of a key, and
    /// has no idempotency key. Such a write can share a transaction with writes to other keys.
    pub(super) fn is_blind(&self) -> bool {
        !self.depends_on_value() && !matches!(self.marker, Marker::Key { .. })
    }

    /// Returns whether the write is an append without a condition, which can share a transaction
    /// with other such appends to its key.
    pub(super) fn is_plain_append(&self) -> bool {
        self.batch.operation == Operation::Append
            && self.batch.pairs.len() == 1
            && self.condition.is_none()
    }

    /// Returns the key of the write's marker.
    pub(super) fn marker_key(&self) -> Option<Bytes> {
        match &self.marker {
            Marker::None => None,
            Marker::Numbered(id) => Some(done_key(id.client.bits, id.number)),
            Marker::Key { storage_key, .. } => Some(storage_key.clone()),
        }
    }

    /// Adds the write to `txn`, and returns its outcome if the transaction succeeds.
    fn plan(&self, txn: &mut TxnRequest, timestamp: u64, lease: i64) -> Result<Outcome> {
        let current = self
            .observed
            .as_ref()
            .and_then(|observed| observed.kv.as_ref());
        let before = current.map(|kv| &kv.value[..]);
        let is_stamped = self.batch.stamp.is_some();
        let mut outcome = Outcome {
            timestamp: if is_stamped { timestamp } else { 0 },
            ..Outcome::default()
        };

        if self.removes_span {
            let (first, last) = self.batch.bounds();
            txn.success
                .push(delete(&data_key(first), &successor(&data_key(last))));
            self.plan_marker(txn, outcome.timestamp, lease);
            return Ok(outcome);
        }

        for (user_key, value) in &self.batch.pairs {
            let key = data_key(user_key);
            if self.depends_on_value() {
                // The write commits only if the key is unchanged since it was observed. The first
                // attempt has observed nothing, and guesses that the key is missing (revision 0).
                // If the condition needs an existing key, that guess must not commit. The
                // transaction is then made to fail, so that its failure branch reads the key.
                let revision = if self.condition_holds(before) {
                    current.map_or(0, |kv| kv.mod_revision)
                } else {
                    IMPOSSIBLE_REVISION
                };
                txn.compare.push(mod_revision_equals(&key, revision));
            }
            if self.batch.operation == Operation::Remove {
                txn.success.push(delete(&key, &Bytes::new()));
                continue;
            }

            let value = self.value_to_store(value, before, timestamp);
            if self.is_limited {
                check_size(user_key, &value)?;
            }
            outcome.value = (self.batch.pairs.len() == 1).then(|| value.clone());
            txn.success.push(put(&key, value, 0));
        }

        self.plan_marker(txn, outcome.timestamp, lease);
        Ok(outcome)
    }

    /// Returns whether the write may be applied to a key that has this value.
    fn condition_holds(&self, value: Option<&[u8]>) -> bool {
        self.condition
            .as_ref()
            .is_none_or(|condition| condition.holds(value))
    }

    /// Adds the timestamp to `value` if the write asks for that, and appends the result to the
    /// value `before` if the write is an append.
    fn value_to_store(&self, value: &Bytes, before: Option<&[u8]>, timestamp: u64) -> Bytes {
        let stamp = self.batch.stamp.as_ref();
        let value = match stamp.and_then(|stamp| stamp.field.as_deref()) {
            Some(field) => json::with_number(value, field, timestamp),
            None => value.clone(),
        };
        if self.batch.operation == Operation::Append {
            return [before.unwrap_or_default(), &value[..]].concat().into();
        }
        value
    }

    /// Makes `txn` store the write's marker, and fail if the marker exists or the client has
    /// already acknowledged the write.
    fn plan_marker(&self, txn: &mut TxnRequest, timestamp: u64, lease: i64) {
        let Some(key) = self.marker_key() else {
            return;
        };
        if let Marker::Numbered(id) = &self.marker {
            // The client's floor must not be above this write's number.
            let bound = number_text(id.number + 1);
            txn.compare
                .push(value_less_than(&id.client.floor_key(), bound));
        }

        let receipt = Receipt::new(timestamp, self.fingerprint(), self.batch.bounds().0);
        txn.compare.push(mod_revision_equals(&key, 0));
        txn.success.push(put(&key, receipt.encode(), lease));
    }

    /// Returns the hash that shows whether an idempotency key is reused for another write. It is
    /// empty for a write without such a key.
    fn fingerprint(&self) -> &[u8] {
        match &self.marker {
            Marker::Key { fingerprint, .. } => fingerprint.as_bytes(),
            Marker::None | Marker::Numbered(_) => &[],
        }
    }

    /// Returns the keys that show why a transaction failed: the fence, the marker, the floor, the
    /// clock and the data. The fence stands in for those that the write does not use, so that each
    /// result keeps its position for [`Router::diagnose`].
    fn evidence<K>(&self, route: &Route<K>) -> [Bytes; 5] {
        let floor = match &self.marker {
            Marker::Numbered(id) => Some(id.client.floor_key()),
            _ => None,
        };
        let is_stamped = self.batch.stamp.is_some();
        let clock = is_stamped.then(|| clock_key(route.partition));
        let data = self
            .depends_on_value()
            .then(|| data_key(self.batch.bounds().0));
        [None, self.marker_key(), floor, clock, data]
            .map(|key| key.unwrap_or_else(|| route.fence.clone()))
    }

    /// Returns the outcome of the earlier attempt that stored `receipt` in the marker.
    fn duplicate(&self, receipt: &[u8]) -> Result<Outcome, DataError> {
        let receipt = Receipt::decode(receipt);
        if receipt.fingerprint != self.fingerprint() {
            return Err(DataError::KeyReused);
        }
        Ok(Outcome {
            is_duplicate: true,
            timestamp: receipt.timestamp,
            ..Outcome::default()
        })
    }

    /// Records that an attempt got no response.
    ///
    /// A shard node normally rejects a write whose partition has moved to another group. That would
    /// now claim that the write had no effect, which only its marker can show. Markers move with
    /// the partition, so from here on the node follows it to other groups.
    fn note_lost_response(&mut self, group: &str, reason: &Arc<str>) {
        self.unknown = Some(LostResponse {
            group: group.to_owned(),
            reason: reason.clone(),
        });
        self.retry.is_local_only = false;
    }
}

impl<K: Keyspace> Router<K> {
    /// Applies a write at most once, however often it is retried.
    ///
    /// # Errors
    ///
    /// After [`Error::Unknown`] the write may have taken effect. After any other error it has not.
    pub async fn write(&self, write: Write) -> Result<()> {
        let request = WriteRequest::new(write, Identity::Automatic);
        self.apply(request).await?;
        Ok(())
    }

    /// Applies a write with a precondition or an identity of the caller's choice.
    ///
    /// # Errors
    ///
    /// Fails like [`write`](Self::write), and if the precondition or the identity is rejected.
    pub async fn apply(&self, request: WriteRequest) -> Result<Outcome, DataError> {
        let mut pending = self.begin(request)?;
        self.commit(&mut pending).await
    }

    /// Validates the identity of a write and starts its timeout.
    pub(super) fn begin(&self, request: WriteRequest) -> Result<Pending> {
        let mut ticket = None;
        let marker = match request.identity {
            Identity::Unrecorded => Marker::None,
            Identity::Automatic => {
                let ticket = ticket.insert(self.ticket());
                Marker::Numbered(RequestId {
                    client: ticket.session.client,
                    number: ticket.number,
                    acknowledged: ticket.session.acknowledged(),
                })
            }
            Identity::Numbered(id) => {
                id.check_numbers()?;
                Marker::Numbered(id)
            }
            Identity::Key(key) => Marker::Key {
                storage_key: idempotency_key(digest([&key[..]])),
                fingerprint: format!("{:032x}", request.batch.fingerprint()),
            },
        };

        let mut retry = self.retry();
        retry.is_local_only &= !request.reaches_all_groups;
        Ok(Pending {
            batch: request.batch,
            condition: request.condition,
            is_limited: request.is_limited,
            removes_span: request.removes_span,
            marker,
            retry,
            unknown: None,
            observed: None,
            _ticket: ticket,
        })
    }

    /// Commits one write, retrying as necessary.
    pub(super) async fn commit(&self, pending: &mut Pending) -> Result<Outcome, DataError> {
        if pending.depends_on_value() && pending.batch.pairs.len() != 1 {
            let problem = "an append or a conditional write must have exactly one key";
            return Err(Error::rejected("the write", Code::InvalidArgument, problem).into());
        }

        let mut attempts = 0;
        let error = loop {
            match self.attempt(pending, attempts).await {
                Ok(Some(outcome)) => return Ok(outcome),
                Ok(None) => attempts += 1,
                Err(DataError::Shard(error)) => break error,
                Err(error) => return Err(error),
            }
        };

        // Any error but `Unknown` promises that the write had no effect, which an earlier attempt
        // without a response may have had.
        if let Some(LostResponse { group, reason }) = pending.unknown.take() {
            return Err(Error::Unknown { group, reason }.into());
        }

        // A full group cannot store a marker, but a delete must still be able to free space in it.
        let batch = &pending.batch;
        let is_deletion = batch.operation == Operation::Remove && batch.pairs.len() == 1;
        if error.is_full() && is_deletion && !pending.depends_on_value() {
            self.delete_when_full(batch.bounds().0).boxed().await?;
            return Ok(Outcome::default());
        }
        Err(error.into())
    }

    /// Like [`commit`](Self::commit), but fails at once if the write has spent its time in a queue.
    /// Otherwise each write in the queue would wait in turn for a group that does not respond.
    pub(super) async fn commit_queued(&self, pending: &mut Pending) -> Result<Outcome, DataError> {
        if pending.retry.check().is_ok() {
            return self.commit(pending).await;
        }

        let error = match pending.unknown.take() {
            Some(LostResponse { group, reason }) => Error::Unknown { group, reason },
            None => Error::Unavailable {
                group: "the group".to_owned(),
                reason: "it did not complete the earlier writes in time".into(),
            },
        };
        Err(error.into())
    }

    /// Returns the route for a transaction with all `writes`, unless one of them would fail.
    async fn shared_route(&self, writes: &[Pending]) -> Option<Arc<Route<K>>> {
        let (mut first, mut last) = writes.first()?.batch.bounds();
        for pending in writes {
            let (batch_first, batch_last) = pending.batch.bounds();
            first = first.min(batch_first);
            last = last.max(batch_last);
            pending.retry.check().ok()?;
            if let Marker::Numbered(id) = &pending.marker {
                id.client.check().ok()?;
            }
        }

        self.route(&writes[0].retry, (first, last)).await.ok()
    }

    /// Makes one attempt to commit blind writes to distinct keys in one transaction. Returns `None`
    /// if it fails.
    pub(super) async fn commit_together(&self, writes: &mut [Pending]) -> Option<Vec<Outcome>> {
        let route = self.shared_route(writes).await?;
        let (txn, outcomes) = self.plan(&route, writes, 0).ok()?;
        match route.group.attempt(txn).await {
            Ok(response) if response.succeeded => {
                for pending in writes.iter() {
                    prune_if_due(&route, pending);
                }
                return Some(outcomes);
            }
            Err(Fault::Unsettled(reason)) => {
                for pending in writes {
                    pending.note_lost_response(&route.group.name, &reason);
                }
            }
            Ok(_) | Err(Fault::Refused(_)) => {}
        }
        None
    }

    /// Builds the transaction for `writes`, and returns their outcomes if it succeeds.
    fn plan(
        &self,
        route: &Route<K>,
        writes: &[Pending],
        lease: i64,
    ) -> Result<(TxnRequest, Vec<Outcome>)> {
        let mut txn = when(vec![route.fence_compare()], Vec::with_capacity(2));
        let mut outcomes = Vec::with_capacity(writes.len());

        let mut timestamps = Timestamps::default();
        for pending in writes {
            let timestamp = timestamps.issue(self.clock(), pending);
            outcomes.push(pending.plan(&mut txn, timestamp, lease)?);
        }

        txn.success = nest(txn.success);
        timestamps.plan(&mut txn, route.partition);
        Ok((txn, outcomes))
    }

    /// Makes one attempt. Returns `None` if another is needed.
    async fn attempt(
        &self,
        pending: &mut Pending,
        attempts: u64,
    ) -> Result<Option<Outcome>, DataError> {
        let route = self.route(&pending.retry, pending.batch.bounds()).await?;
        let group = &route.group;
        // What was read under another fence may come from another group, so it is discarded.
        pending
            .observed
            .take_if(|observed| observed.fence_value != route.fence_value);

        let mut lease = 0;
        match &pending.marker {
            Marker::None => {}
            Marker::Numbered(id) => id.client.check()?,
            Marker::Key { .. } => lease = route.lease.get(group).boxed().await?,
        }

        let (mut txn, mut outcomes) = self.plan(&route, std::slice::from_ref(pending), lease)?;
        // The first attempt at a write that does not depend on a value nearly always succeeds, so
        // it reads no evidence. If it fails after all, the second attempt finds out why.
        let has_evidence = attempts > 0 || pending.depends_on_value();
        let mut started = None;
        if has_evidence {
            txn.failure = pending.evidence(&route).iter().map(get).collect();
            started = Some(Instant::now());
        }

        match group.attempt(txn).await {
            Ok(response) if response.succeeded => {
                prune_if_due(&route, pending);
                return Ok(outcomes.pop());
            }
            Ok(response) => {
                if let Some(started) = started {
                    let lead_micros = attempts * started.elapsed().as_micros() as u64;
                    let timestamp = outcomes.pop().map_or(0, |outcome| outcome.timestamp);
                    let diagnosis =
                        self.diagnose(&route, pending, response, timestamp, lead_micros);
                    return diagnosis.boxed().await;
                }
            }
            Err(Fault::Refused(error::Error::LeaseNotFound)) if pending.unknown.is_none() => {
                // The markers of idempotency keys expire with a lease that they share. It has been
                // revoked, so the next attempt takes a new one.
                route.lease.forget().boxed().await;
                pending.retry.check()?;
            }
            Err(Fault::Refused(error)) => return Err(explain(&group.name, error).into()),
            Err(Fault::Unsettled(reason)) => {
                pending.note_lost_response(&group.name, &reason);
                let fault = Fault::Unsettled(reason);
                // Without a marker, a retry could apply the write a second time.
                if matches!(pending.marker, Marker::None) {
                    return Err(fault.into_error(&group.name).into());
                }
                pending.retry.failed(&group.name, fault).boxed().await?;
            }
        }
        Ok(None)
    }

    /// Finds out why a transaction with this `timestamp` failed, and prepares the next attempt. The
    /// result is that of [`attempt`](Self::attempt).
    ///
    /// `lead_micros` is the duration of this attempt times the number of earlier ones. See
    /// [`overtake_clock`](Self::overtake_clock) for its use.
    async fn diagnose(
        &self,
        route: &Route<K>,
        pending: &mut Pending,
        response: TxnResponse,
        timestamp: u64,
        lead_micros: u64,
    ) -> Result<Option<Outcome>, DataError> {
        let mut results = Vec::from_iter(get_results(response)).into_iter();
        let [fence, marker, floor, clock, data] = [(); 5].map(|()| results.next().flatten());

        // The marker comes first: a write that has been applied is done, whatever else has changed.
        // For a write without one, this position holds the fence, which must not be taken for it.
        if let Some(marker) = marker
            && pending.marker_key().is_some()
        {
            return pending.duplicate(&marker.value).map(Some);
        }
        if fence.is_none_or(|fence| fence.value != route.fence_value) {
            pending.retry.fenced(route.configuration).await?;
            return Ok(None);
        }

        // A group has no floor before a client's first write, and no clock before a partition's
        // first timestamp. Comparing the value of a missing key always fails, so they are created.
        let mut keys_to_create = Vec::new();
        if let Marker::Numbered(id) = &pending.marker {
            match floor.map(|floor| parse_number(&floor.value)) {
                None => keys_to_create.push((id.client.floor_key(), id.acknowledged + 1)),
                Some(Some(floor)) if floor > id.number => {
                    let problem = format!("request {} was already acknowledged", id.number);
                    return Err(id.client.rejected(Code::FailedPrecondition, problem).into());
                }
                Some(_) => {}
            }
        }

        if pending.batch.stamp.is_some() {
            match clock.map(|clock| parse_number(&clock.value)) {
                None => keys_to_create.push((clock_key(route.partition), 0)),
                Some(Some(latest)) if latest >= timestamp => {
                    self.overtake_clock(latest, lead_micros);
                }
                Some(_) => {}
            }
        }

        if pending.depends_on_value() {
            let value = data.as_ref().map(|data| &data.value[..]);
            if !pending.condition_holds(value) {
                return Err(DataError::ConditionFailed);
            }
            pending.observed = Some(Observed {
                kv: data,
                fence_value: route.fence_value.clone(),
            });
        }

        for (key, number) in keys_to_create {
            let create = vec![put(&key, number_text(number), 0)];
            let request = when(vec![mod_revision_equals(&key, 0)], create);
            if let Err(fault) = route.group.attempt(request).await {
                pending.retry.failed(&route.group.name, fault).await?;
            }
        }
        pending.retry.check()?;
        Ok(None)
    }

    /// Moves this router's clock past `latest`, the timestamp that another server committed first.
    ///
    /// Just passing `latest` is not enough. If a request takes 50 ms to reach the leader, a server
    /// next to the leader commits later timestamps in the meantime, and would win every time. So
    /// the next timestamp is at least `lead_micros` ahead of the wall clock, and that lead grows
    /// with each failed attempt.
    fn overtake_clock(&self, latest: u64, lead_micros: u64) {
        let ahead = wall_clock().as_micros() as u64 + lead_micros;
        let next = ahead.max(latest + 1 + lead_micros / 16);
        self.clock().fetch_max(next, Ordering::Relaxed);
    }
}

/// Fails if a key or its value would not fit into a group with default limits.
pub(crate) fn check_size(key: &[u8], value: &[u8]) -> Result<()> {
    if key.len() > KEY_BYTES_MAX {
        let problem = format!("the key exceeds {KEY_BYTES_MAX} bytes: use a shorter one");
        return Err(Error::rejected("the write", Code::InvalidArgument, problem));
    }
    if key.len() + value.len() > PAIR_BYTES_MAX {
        let problem = format!(
            "the key and its value would exceed {PAIR_BYTES_MAX} bytes: divide the value among \
             several keys"
        );
        return Err(Error::rejected(
            "the write",
            Code::ResourceExhausted,
            problem,
        ));
    }
    Ok(())
}

/// Deletes the markers that the client of a committed write has acknowledged, in the background.
fn prune_if_due<K: Keyspace>(route: &Arc<Route<K>>, pending: &Pending) {
    if let Marker::Numbered(id) = pending.marker
        && id.is_due_to_prune()
    {
        let route = route.clone();
        crate::runtime::task::spawn(async move {
            if let Err(fault) = route.group.attempt(id.client.prune(id.acknowledged)).await {
                tracing::debug!(?fault, "cannot delete acknowledged markers; retrying later");
            }
        });
    }
}

/// Converts a group's rejection of a write, naming the flag that limits its size.
fn explain(group: &str, error: error::Error) -> Error {
    if !is_oversized(&error) {
        return Fault::Refused(error).into_error(group);
    }
    let problem = format!("{error}: write less at once, or raise the group's --max-request-bytes");
    Error::rejected(group, error.code(), problem)
}
