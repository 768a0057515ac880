//! Turns under a name, which locks and elections are: each contender makes a key `name/LEASE`,
//! and the oldest has the turn. The others wait until it is theirs.

use super::authenticate::Door;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::response_op::Response as Done;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::KeyValue;
use crate::pb::mvccpb::event::EventType;
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use tonic::Status;

/// The lease of a contender that brings none, in seconds; nobody keeps it alive for him.
const LEASE_TTL_SECONDS: i64 = 60;

/// The lease that a contender brings, or a new one.
pub(crate) async fn lease(instance: &Instance, brought: i64) -> Result<i64> {
    if brought != 0 {
        return Ok(brought);
    }
    let request = LeaseGrantRequest {
        ttl: LEASE_TTL_SECONDS,
        id: 0,
    };
    Ok(instance.lease_grant(request).await?.id)
}

/// An error as these services say it: in etcd they are clients of the server themselves, whose
/// errors come with their words and without their codes.
pub(super) fn failed(error: Error) -> Status {
    Status::unknown(Status::from(error).message())
}

/// What all keys under a name begin with.
pub(super) fn prefix(name: &[u8]) -> Bytes {
    [name, b"/"].concat().into()
}

/// The key of a contender.
pub(crate) fn key(name: &[u8], lease: i64) -> Bytes {
    // As Go writes it: with a sign.
    let sign = if lease < 0 { "-" } else { "" };
    let lease = format!("/{sign}{:x}", lease.unsigned_abs());
    [name, lease.as_bytes()].concat().into()
}

/// Reads one of the keys under a prefix: the first by creation, or the last, of those up to a
/// revision (0: of all).
pub(crate) fn one(prefix: &Bytes, order: SortOrder, max_create_revision: i64) -> RangeRequest {
    let mut range_end = prefix.to_vec();
    if let Some(slash) = range_end.last_mut() {
        *slash += 1;
    }
    RangeRequest {
        key: prefix.clone(),
        range_end: range_end.into(),
        limit: 1,
        sort_order: order.into(),
        sort_target: SortTarget::Create.into(),
        max_create_revision,
        ..RangeRequest::default()
    }
}

/// Holds when a key was created at a revision; 0: when it is not there.
pub(super) fn is_created_at(key: &Bytes, revision: i64) -> Compare {
    Compare {
        result: CompareResult::Equal.into(),
        target: CompareTarget::Create.into(),
        key: key.clone(),
        target_union: Some(TargetUnion::CreateRevision(revision)),
        ..Compare::default()
    }
}

/// A branch of a transaction.
pub(super) fn ops(ops: impl IntoIterator<Item = Op>) -> Vec<RequestOp> {
    let op = |op| RequestOp { request: Some(op) };
    ops.into_iter().map(op).collect()
}

/// Writes a value under a lease.
pub(crate) fn put(key: &Bytes, value: Bytes, lease: i64) -> Op {
    Op::RequestPut(PutRequest {
        key: key.clone(),
        value,
        lease,
        ..PutRequest::default()
    })
}

/// Reads a key.
pub(crate) fn get(key: &Bytes) -> RangeRequest {
    RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    }
}

/// Deletes a key.
pub(crate) fn delete(key: &Bytes) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: key.clone(),
        ..DeleteRangeRequest::default()
    }
}

/// The first key that an operation of a transaction has read.
pub(crate) fn read(answer: &TxnResponse, op: usize) -> Option<&KeyValue> {
    match answer.responses.get(op)?.response.as_ref()? {
        Done::ResponseRange(range) => range.kvs.first(),
        _ => None,
    }
}

/// The revision of an answer.
pub(super) fn revision(header: Option<&ResponseHeader>) -> i64 {
    header.map_or(0, |header| header.revision)
}

/// Waits until the key that was created at a revision has the turn under its prefix, and reads it. Its lease may end
/// before that, and the key with it; one that was made anew stands behind others: both are `gone`.
pub(crate) async fn acquire(
    instance: &Instance,
    prefix: &Bytes,
    key: &Bytes,
    created: i64,
    gone: Error,
) -> Result<RangeResponse> {
    wait(instance, prefix, created - 1).await?;
    let own = instance.range(get(key)).await?;
    match own.kvs.iter().any(|kv| kv.create_revision == created) {
        true => Ok(own),
        false => Err(gone),
    }
}

/// Waits until no key under a prefix is left that was created up to a revision.
async fn wait(instance: &Instance, prefix: &Bytes, up_to: i64) -> Result<()> {
    loop {
        let request = one(prefix, SortOrder::Descend, up_to);
        let found = instance.range(request).await?;
        let Some(before) = found.kvs.first() else {
            return Ok(());
        };
        let from = WatchCreateRequest {
            key: before.key.clone(),
            start_revision: revision(found.header.as_ref()) + 1,
            ..WatchCreateRequest::default()
        };
        let mut answers = Box::pin(watch(instance, from));
        while let Some(answer) = answers.next().await {
            let answer = match answer {
                // The key may be there yet, or not: that is looked up anew.
                Err(Error::Compacted) => break,
                answer => answer?,
            };
            let mut events = answer.events.into_iter();
            if events.any(|event| event.r#type() == EventType::Delete) {
                break;
            }
        }
    }
}

/// One watcher, of what the caller was just let read: nobody asks him again. Its end is an error: `Compacted` when
/// another one can go on from a newer revision.
pub(crate) fn watch(
    instance: &Instance,
    request: WatchCreateRequest,
) -> impl Stream<Item = Result<WatchResponse>> + Send + 'static {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(request)),
    };
    let requests = stream::once(async { request }).chain(stream::pending());
    let ended = stream::once(async { Err(Error::Stopped) });
    let answers = instance.watch(None, requests).map(|answer| {
        let answer = match answer.map(|answer| answer.into_response()) {
            Ok(Ok(answer)) => answer,
            Err(Error::TooManyRequests) => return Err(Error::TooManyRequests),
            // Any other error ends all watchers, those to come too. What is encoded was encoded by this process.
            _ => return Err(Error::Stopped),
        };
        match (answer.canceled, answer.compact_revision) {
            (false, _) => Ok(answer),
            // Of the reasons to refuse a watcher, only the want of room can hold for these.
            (true, 0) if answer.created => Err(Error::TooManyRequests),
            (true, 0) => Err(Error::Stopped),
            (true, _) => Err(Error::Compacted),
        }
    });
    answers.chain(ended)
}

/// Gives a place up when its contender is not heard of any more.
///
/// That is tried once, at once, and not for an entry that is still under way. A client that asks again with the same
/// lease is given the same key: were it deleted after that, he would hold a lock that others get too.
pub(super) struct Place {
    door: Door,
    given_up: Option<TxnRequest>,
}

impl Place {
    /// The place of the key that was created at a revision.
    pub(crate) fn new(door: &Door, key: &Bytes, created: i64) -> Self {
        Self {
            door: door.clone(),
            given_up: Some(TxnRequest {
                compare: vec![is_created_at(key, created)],
                success: ops([Op::RequestDeleteRange(delete(key))]),
                failure: Vec::new(),
            }),
        }
    }

    /// Leaves it to the lease.
    pub(crate) fn keep(mut self) {
        self.given_up = None;
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let Some(given_up) = self.given_up.take() else {
            return;
        };
        let door = self.door.clone();
        tokio::spawn(async move {
            if let Err(error) = door.clean_up(given_up).await {
                tracing::debug!(%error, "a place that nobody waits for ends with its lease");
            }
        });
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
