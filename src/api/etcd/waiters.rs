//! The wait queue behind locks and elections. Each contender creates a key `name/LEASE`, and the
//! oldest key is the owner. The others wait until all older keys are deleted.
//!
//! A key's age is its create revision. If three contenders created their keys at revisions 10, 12
//! and 15, the first is the owner, the second watches the key from 10, and the third watches the
//! key from 12. A deletion therefore wakes only the next contender. That contender looks for older
//! keys again, because its predecessor may have given up without ever being the owner.

use super::authenticate::Authenticator;
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::response_op::Response as OpResponse;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::KeyValue;
use crate::pb::mvccpb::event::EventType;
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use tonic::Status;

/// TTL of the lease granted to a contender that supplies none. The lease is not renewed
/// automatically.
const LEASE_TTL_SECONDS: i64 = 60;

/// Returns the contender's lease, granting a new one if it supplied none.
pub(crate) async fn supplied_or_new_lease(instance: &Instance, supplied: i64) -> Result<i64> {
    if supplied != 0 {
        return Ok(supplied);
    }
    let request = LeaseGrantRequest {
        ttl: LEASE_TTL_SECONDS,
        id: 0,
    };
    Ok(instance.lease_grant(request).await?.id)
}

/// Converts an error to a status with code `Unknown`. In etcd these services are themselves clients
/// of the server, so their errors keep the message but lose the code.
pub(super) fn to_unknown_status(error: Error) -> Status {
    Status::unknown(Status::from(error).message())
}

/// Returns the prefix of all contender keys for a name.
pub(crate) fn prefix(name: &[u8]) -> Bytes {
    [name, b"/"].concat().into()
}

/// Returns the key of a contender: the name and the lease ID in hexadecimal, such as `jobs/7b`.
pub(crate) fn key(name: &[u8], lease: i64) -> Bytes {
    // Go formats negative numbers in hexadecimal with a sign.
    let sign = if lease < 0 { "-" } else { "" };
    let lease = format!("/{sign}{:x}", lease.unsigned_abs());
    [name, lease.as_bytes()].concat().into()
}

/// Returns a request for the oldest or newest key under `prefix` that was created at or before
/// `max_create_revision` (0 means no limit).
pub(crate) fn first_by_age(
    prefix: &Bytes,
    order: SortOrder,
    max_create_revision: i64,
) -> RangeRequest {
    // The prefix ends with a slash, so the range ends where that byte is one higher.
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

/// Returns a comparison that holds if `key` was created at `revision`, or does not exist if
/// `revision` is 0.
pub(super) fn is_created_at(key: &Bytes, revision: i64) -> Compare {
    Compare {
        result: CompareResult::Equal.into(),
        target: CompareTarget::Create.into(),
        key: key.clone(),
        target_union: Some(TargetUnion::CreateRevision(revision)),
        ..Compare::default()
    }
}

/// Wraps operations as a branch of a transaction.
pub(super) fn ops(ops: impl IntoIterator<Item = Op>) -> Vec<RequestOp> {
    let op = |op| RequestOp { request: Some(op) };
    ops.into_iter().map(op).collect()
}

/// Returns an operation that writes a value under a lease.
pub(crate) fn put(key: &Bytes, value: Bytes, lease: i64) -> Op {
    Op::RequestPut(PutRequest {
        key: key.clone(),
        value,
        lease,
        ..PutRequest::default()
    })
}

/// Returns a request that reads a key.
pub(crate) fn get(key: &Bytes) -> RangeRequest {
    RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    }
}

/// Returns a request that deletes a key.
pub(crate) fn delete(key: &Bytes) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: key.clone(),
        ..DeleteRangeRequest::default()
    }
}

/// Returns the first key read by operation `op` of a transaction.
pub(crate) fn first_key_read(response: &TxnResponse, op: usize) -> Option<&KeyValue> {
    match response.responses.get(op)?.response.as_ref()? {
        OpResponse::ResponseRange(range) => range.kvs.first(),
        _ => None,
    }
}

/// Returns the revision in a response header.
pub(super) fn revision(header: Option<&ResponseHeader>) -> i64 {
    header.map_or(0, |header| header.revision)
}

/// Waits until `key`, created at revision `created`, is the oldest under `prefix`, and reads it.
///
/// Fails with `gone` if the key was deleted with its lease, or was recreated and so lost its
/// position.
pub(crate) async fn acquire(
    instance: &Instance,
    prefix: &Bytes,
    key: &Bytes,
    created: i64,
    gone: Error,
) -> Result<RangeResponse> {
    wait_for_deletions(instance, prefix, created - 1).await?;
    let response = instance.range(get(key)).await?;
    if !response.kvs.iter().any(|kv| kv.create_revision == created) {
        return Err(gone);
    }
    Ok(response)
}

/// Waits until all keys under `prefix` that were created at or before `up_to` are deleted.
async fn wait_for_deletions(instance: &Instance, prefix: &Bytes, up_to: i64) -> Result<()> {
    loop {
        let request = first_by_age(prefix, SortOrder::Descend, up_to);
        let older = instance.range(request).await?;
        let Some(predecessor) = older.kvs.first() else {
            return Ok(());
        };

        let watch_request = WatchCreateRequest {
            key: predecessor.key.clone(),
            start_revision: revision(older.header.as_ref()) + 1,
            ..WatchCreateRequest::default()
        };
        let mut responses = Box::pin(watch(instance, watch_request));
        while let Some(response) = responses.next().await {
            let response = match response {
                // The key may or may not still exist, so read it again.
                Err(Error::Compacted) => break,
                response => response?,
            };
            let mut events = response.events.into_iter();
            if events.any(|event| event.r#type() == EventType::Delete) {
                break;
            }
        }
    }
}

/// Watches keys that the caller has just been allowed to read, without another permission check.
///
/// The stream always ends with an error. After `Compacted`, a new watcher can continue from a later
/// revision.
pub(crate) fn watch(
    instance: &Instance,
    request: WatchCreateRequest,
) -> impl Stream<Item = Result<WatchResponse>> + Send + 'static {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(request)),
    };
    let requests = stream::once(async { request }).chain(stream::pending());
    let ended = stream::once(async { Err(Error::Stopped) });

    let responses = instance.watch(None, requests).map(|response| {
        let response = match response.map(|response| response.into_response()) {
            Ok(Ok(response)) => response,
            Err(Error::TooManyRequests) => return Err(Error::TooManyRequests),
            // Any other error ends all current and future watchers. Decoding cannot fail, since
            // this process did the encoding.
            _ => return Err(Error::Stopped),
        };
        if !response.canceled {
            return Ok(response);
        }
        match response.compact_revision {
            // These watchers can only be rejected for lack of capacity.
            0 if response.created => Err(Error::TooManyRequests),
            0 => Err(Error::Stopped),
            _ => Err(Error::Compacted),
        }
    });
    responses.chain(ended)
}

/// Deletes a contender's key when its call is cancelled.
///
/// A client that retries its call with the same lease gets the same key, and may acquire the lock
/// with it. If the deletion for the cancelled call ran after that, others could acquire a lock that
/// this client believes it holds. So the deletion is tried only once, immediately. For the same
/// reason, a call that is cancelled while its key is still being created deletes nothing later.
pub(super) struct WaiterGuard {
    authenticator: Authenticator,
    /// The transaction that deletes the key, or `None` once the guard is disarmed.
    deletion: Option<TxnRequest>,
}

impl WaiterGuard {
    /// Guards the key that was created at revision `created`.
    pub(crate) fn new(authenticator: &Authenticator, key: &Bytes, created: i64) -> Self {
        Self {
            authenticator: authenticator.clone(),
            deletion: Some(TxnRequest {
                compare: vec![is_created_at(key, created)],
                success: ops([Op::RequestDeleteRange(delete(key))]),
                failure: Vec::new(),
            }),
        }
    }

    /// Disarms the guard, so the key remains until its lease ends.
    pub(crate) fn disarm(mut self) {
        self.deletion = None;
    }
}

impl Drop for WaiterGuard {
    fn drop(&mut self) {
        let Some(deletion) = self.deletion.take() else {
            return;
        };
        let authenticator = self.authenticator.clone();
        crate::runtime::task::spawn(async move {
            if let Err(error) = authenticator.clean_up(deletion).await {
                tracing::debug!(%error, "failed to delete the key of a cancelled waiter; it will expire with its \
                     lease");
            }
        });
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
