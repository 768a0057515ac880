//! What is asked of a keyspace, and what may come back.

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

/// How long somebody is asked for an answer.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// Pause before he is asked again.
pub(super) const PAUSE: Duration = Duration::from_millis(if cfg!(test) { 1 } else { 50 });

/// Why a keyspace has not done what it was asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// Nobody can serve now, or the answer was lost, for this reason: what was asked may have happened, or may yet.
    Unsettled(Arc<str>),
    /// It was refused, and nothing happened.
    Refused(Error),
}

impl Fault {
    /// What it means where no other try follows, and nothing was written.
    pub(super) fn of(self, group: &str) -> super::Error {
        let group = group.to_owned();
        match self {
            Self::Refused(error) => super::Error::Keyspace { group, error },
            Self::Unsettled(reason) => super::Error::Unavailable { group, reason },
        }
    }
}

/// An etcd keyspace, however it is reached. Clones are the same one.
pub trait Keyspace: Clone + Send + Sync + 'static {
    /// Another keyspace, reached in the same way. Nothing is sent yet.
    fn beside(&self, endpoints: &[String]) -> Result<Self, Fault>;

    /// Does a transaction.
    fn txn(&self, request: TxnRequest) -> impl Future<Output = Result<TxnResponse, Fault>> + Send;

    /// Grants a lease of so many seconds, and answers with its id.
    fn grant(&self, seconds: i64) -> impl Future<Output = Result<i64, Fault>> + Send;

    /// Ends a lease.
    fn revoke(&self, lease: i64) -> impl Future<Output = Result<(), Fault>> + Send;
}

/// The key holds this value.
pub(super) fn holds(key: &Bytes, value: impl Into<Bytes>) -> Compare {
    compare(
        key,
        CompareResult::Equal,
        CompareTarget::Value,
        TargetUnion::Value(value.into()),
    )
}

/// The key holds a value below this one.
pub(super) fn is_below(key: &Bytes, value: impl Into<Bytes>) -> Compare {
    compare(
        key,
        CompareResult::Less,
        CompareTarget::Value,
        TargetUnion::Value(value.into()),
    )
}

/// The key was last written at this revision; 0: there is none.
pub(super) fn is_of(key: &Bytes, revision: i64) -> Compare {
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

/// Writes a key, under a lease if that is not 0.
pub(super) fn put(key: &Bytes, value: impl Into<Bytes>, lease: i64) -> RequestOp {
    operation(Request::RequestPut(PutRequest {
        key: key.clone(),
        value: value.into(),
        lease,
        ..PutRequest::default()
    }))
}

/// Reads a key.
pub(super) fn get(key: &Bytes) -> RequestOp {
    range(RangeRequest {
        key: key.clone(),
        ..RangeRequest::default()
    })
}

/// Reads a range.
pub(super) fn range(request: RangeRequest) -> RequestOp {
    operation(Request::RequestRange(request))
}

/// Deletes the keys in `[start, end)`, or one key if `end` is empty.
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

/// What the reads of a transaction have found, in their order.
pub(super) fn found(answer: TxnResponse) -> impl Iterator<Item = RangeResponse> {
    let responses = answer.responses.into_iter();
    responses.filter_map(|operation| match operation.response {
        Some(Response::ResponseRange(found)) => Some(found),
        _ => None,
    })
}

/// The same of reads of one key each.
pub(super) fn found_keys(answer: TxnResponse) -> impl Iterator<Item = Option<KeyValue>> {
    found(answer).map(|found| found.kvs.into_iter().next())
}

/// A keyspace with the name that errors tell.
#[derive(Debug, Clone)]
pub struct Group<K> {
    /// Its name.
    pub name: String,
    /// How to reach it.
    pub keyspace: K,
}

impl<K: Keyspace> Group<K> {
    /// Does a transaction that does no harm when it is done twice, trying again while nobody answers.
    pub async fn txn(&self, request: TxnRequest) -> Result<TxnResponse, super::Error> {
        let until = Instant::now() + PATIENCE;
        loop {
            match self.keyspace.txn(request.clone()).await {
                Ok(answer) => return Ok(answer),
                Err(fault) => self.pause(fault, until).await?,
            }
        }
    }

    /// Grants a lease, trying again likewise: one of which nobody hears ends by itself.
    pub async fn grant(&self, seconds: i64) -> Result<i64, super::Error> {
        let until = Instant::now() + PATIENCE;
        loop {
            match self.keyspace.grant(seconds).await {
                Ok(lease) => return Ok(lease),
                Err(fault) => self.pause(fault, until).await?,
            }
        }
    }

    /// Waits a moment before the next try, unless there is none.
    async fn pause(&self, fault: Fault, until: Instant) -> Result<(), super::Error> {
        if matches!(fault, Fault::Refused(_)) || Instant::now() >= until {
            return Err(fault.of(&self.name));
        }
        tokio::time::sleep(PAUSE).await;
        Ok(())
    }
}
