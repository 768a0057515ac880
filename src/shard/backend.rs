//! The interface to a group's keyspace, and helpers that build its transactions.

use crate::error::Error;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    Compare, DeleteRangeRequest, PutRequest, RangeRequest, RangeResponse, RequestOp, TxnRequest,
    TxnResponse,
};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long an operation is retried before it fails.
pub(super) const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
/// The delay between retries.
pub(super) const RETRY_DELAY: Duration = Duration::from_millis(if cfg!(test) { 1 } else { 50 });

/// The reason a keyspace request failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// No server is available, or the response was lost. The request may have taken effect, or may
    /// still do so. Holds the reason.
    Unsettled(Arc<str>),
    /// The request was rejected and had no effect.
    Refused(Error),
}

impl Fault {
    /// Converts the fault to a final error. Use it only if nothing can have been written.
    pub(super) fn into_error(self, group: &str) -> super::Error {
        let group = group.to_owned();
        match self {
            Self::Refused(error) => super::Error::Keyspace { group, error },
            Self::Unsettled(reason) => super::Error::Unavailable { group, reason },
        }
    }
}

/// An etcd keyspace, independent of the transport. Clones refer to the same keyspace.
pub trait Keyspace: Clone + Send + Sync + 'static {
    /// Returns a handle to the keyspace at `endpoints`, with the same connection settings. Does not
    /// connect yet.
    ///
    /// # Errors
    ///
    /// Fails if the endpoints are invalid.
    fn beside(&self, endpoints: &[String]) -> Result<Self, Fault>;

    /// Executes a transaction.
    fn txn(&self, request: TxnRequest) -> impl Future<Output = Result<TxnResponse, Fault>> + Send;

    /// Grants a lease with the given TTL and returns its ID.
    fn grant(&self, seconds: i64) -> impl Future<Output = Result<i64, Fault>> + Send;

    /// Revokes a lease.
    fn revoke(&self, lease: i64) -> impl Future<Output = Result<(), Fault>> + Send;
}

/// Returns a compare that succeeds if the key's value equals `value`.
pub(super) fn value_equals(key: &Bytes, value: impl Into<Bytes>) -> Compare {
    compare(
        key,
        CompareResult::Equal,
        CompareTarget::Value,
        TargetUnion::Value(value.into()),
    )
}

/// Returns a compare that succeeds if the key's value is less than `value`.
pub(super) fn value_less_than(key: &Bytes, value: impl Into<Bytes>) -> Compare {
    compare(
        key,
        CompareResult::Less,
        CompareTarget::Value,
        TargetUnion::Value(value.into()),
    )
}

/// Returns a compare that succeeds if the key's mod revision is `revision`. 0 matches a missing
/// key.
pub(super) fn mod_revision_equals(key: &Bytes, revision: i64) -> Compare {
    compare(
        key,
        CompareResult::Equal,
        CompareTarget::Mod,
        TargetUnion::ModRevision(revision),
    )
}

fn compare(
    key: &Bytes,
    result: CompareResult,
    target: CompareTarget,
    union: TargetUnion,
) -> Compare {
    Compare {
        result: result.into(),
        target: target.into(),
        key: key.clone(),
        target_union: Some(union),
        range_end: Bytes::new(),
    }
}

/// Returns a put operation. A `lease` of 0 means no lease.
pub(super) fn put(key: &Bytes, value: impl Into<Bytes>, lease: i64) -> RequestOp {
    operation(Request::RequestPut(PutRequest {
        key: key.clone(),
        value: value.into(),
        lease,
        ..PutRequest::default()
    }))
}

/// Returns an operation that reads one key.
pub(super) fn get(key: &Bytes) -> RequestOp {
    range(RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    })
}

/// Returns an operation that reads a range.
pub(super) fn range(request: RangeRequest) -> RequestOp {
    operation(Request::RequestRange(request))
}

/// Returns an operation that deletes `[start, end)`, or one key if `end` is empty.
pub(super) fn delete(start: &Bytes, end: &Bytes) -> RequestOp {
    operation(Request::RequestDeleteRange(DeleteRangeRequest {
        key: start.clone(),
        range_end: end.clone(),
        prev_kv: false,
    }))
}

fn operation(request: Request) -> RequestOp {
    RequestOp {
        request: Some(request),
    }
}

/// Returns the range responses of a transaction, in order.
pub(super) fn range_responses(response: TxnResponse) -> impl Iterator<Item = RangeResponse> {
    let responses = response.responses.into_iter();
    responses.filter_map(|operation| match operation.response {
        Some(Response::ResponseRange(found)) => Some(found),
        _ => None,
    })
}

/// Returns the results of a transaction's single-key reads, in order.
pub(super) fn get_results(response: TxnResponse) -> impl Iterator<Item = Option<KeyValue>> {
    range_responses(response).map(|found| found.kvs.into_iter().next())
}

/// A keyspace and the name that identifies it in errors.
#[derive(Debug, Clone)]
pub struct Group<K> {
    /// The group name.
    pub name: String,
    /// The handle to its keyspace.
    pub keyspace: K,
}

impl<K: Keyspace> Group<K> {
    /// Executes an idempotent transaction, retrying while the outcome is unknown.
    pub async fn txn(&self, request: TxnRequest) -> Result<TxnResponse, super::Error> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            match self.keyspace.txn(request.clone()).await {
                Ok(response) => return Ok(response),
                Err(fault) => self.back_off(fault, deadline).await?,
            }
        }
    }

    /// Grants a lease, retrying while the outcome is unknown. A lease whose response was lost
    /// simply expires.
    pub async fn grant(&self, seconds: i64) -> Result<i64, super::Error> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        loop {
            match self.keyspace.grant(seconds).await {
                Ok(lease) => return Ok(lease),
                Err(fault) => self.back_off(fault, deadline).await?,
            }
        }
    }

    /// Sleeps before a retry. Fails if the request was rejected or the deadline has passed.
    async fn back_off(&self, fault: Fault, deadline: Instant) -> Result<(), super::Error> {
        if matches!(fault, Fault::Refused(_)) || Instant::now() >= deadline {
            return Err(fault.into_error(&self.name));
        }
        tokio::time::sleep(RETRY_DELAY).await;
        Ok(())
    }
}
