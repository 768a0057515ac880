//! The interface to a group's keyspace, and helpers that build its transactions.

use crate::client::space::Space;
use crate::error::Error;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{
    Compare, DeleteRangeRequest, PutRequest, RangeRequest, RangeResponse, RequestOp, TxnRequest,
    TxnResponse, WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchResponse,
};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, stream};
use std::sync::Arc;
use std::time::Duration;

/// How long an operation is retried before it fails.
pub(super) const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum keys and bytes per bulk write. The size stays below etcd's limit of 1.5 MiB.
pub(super) const WRITE_KEYS: usize = 1000;
pub(super) const WRITE_BYTES: usize = 1 << 20;
/// The maximum number of keys per page.
pub(super) const PAGE_KEYS: i64 = 1000;

/// How often [`Keyspace::watch_with_progress`] asks for progress. The pause of a move waits for one
/// such response.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(5);

/// The responses to a watch.
pub(crate) type WatchStream = BoxStream<'static, Result<WatchResponse, Fault>>;

/// The reason a keyspace request failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Fault {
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

/// The result of reading a page that may be too large.
pub(crate) enum Received {
    /// The whole response.
    Complete(RangeResponse),
    /// The page was abandoned.
    TooLarge {
        /// The limit for the next attempt.
        keys_that_fit: usize,
    },
}

/// An etcd keyspace, independent of the transport. Clones refer to the same keyspace.
pub(crate) trait Keyspace: Clone + Send + Sync + 'static {
    /// Returns a handle to the keyspace at `endpoints`, with the same connection settings. Does not
    /// connect yet.
    ///
    /// # Errors
    ///
    /// Fails if the endpoints are invalid.
    fn beside(&self, endpoints: &[String]) -> Result<Self, Fault>;

    /// Returns the URLs at which this handle reaches the keyspace.
    fn urls(&self) -> Vec<String>;

    /// Executes a transaction.
    fn txn(&self, request: TxnRequest) -> impl Future<Output = Result<TxnResponse, Fault>> + Send;

    /// Grants a lease with the given TTL and returns its ID.
    fn grant(&self, seconds: i64) -> impl Future<Output = Result<i64, Fault>> + Send;

    /// Returns the whole seconds that a lease has left, or -1 if it has expired.
    fn time_to_live(&self, lease: i64) -> impl Future<Output = Result<i64, Fault>> + Send;

    /// Returns the size of the keyspace and what it can grow to, or `None` if it reports no limit.
    fn space(&self) -> impl Future<Output = Option<Space>> + Send;

    /// Reads a range.
    fn range(
        &self,
        request: RangeRequest,
    ) -> impl Future<Output = Result<RangeResponse, Fault>> + Send;

    /// Returns whether any server responds, even one that has no quorum.
    fn responds(&self) -> impl Future<Output = bool> + Send;

    /// Reads a page of a range, and abandons it if it turns out to be too large.
    fn range_page(
        &self,
        request: RangeRequest,
    ) -> impl Future<Output = Result<Received, Fault>> + Send;

    /// Opens a watch.
    fn watch(
        &self,
        request: WatchCreateRequest,
    ) -> impl Future<Output = Result<WatchStream, Fault>> + Send;

    /// Opens a watch that reports its progress every few milliseconds. Returns `None` if the
    /// keyspace cannot do that reliably, and a move then reads the changes of the whole group.
    fn watch_with_progress(
        &self,
        request: WatchCreateRequest,
    ) -> impl Future<Output = Result<Option<WatchStream>, Fault>> + Send;
}

/// Returns the requests that create a watch and keep its stream open.
pub(crate) fn create_watch(
    request: WatchCreateRequest,
) -> impl Stream<Item = WatchRequest> + Send + 'static {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(request)),
    };
    stream::iter([request]).chain(stream::pending())
}

/// Returns the requests that create a watch and then keep asking for its progress.
pub(crate) fn create_watch_with_progress(
    request: WatchCreateRequest,
) -> impl Stream<Item = WatchRequest> + Send + 'static {
    let progress = stream::repeat(()).then(|()| async {
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        WatchRequest {
            request_union: Some(RequestUnion::ProgressRequest(WatchProgressRequest {})),
        }
    });
    create_watch(request).take(1).chain(progress)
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
        Some(Response::ResponseRange(result)) => Some(result),
        _ => None,
    })
}

/// Returns the results of a transaction's single-key reads, in order.
pub(super) fn get_results(response: TxnResponse) -> impl Iterator<Item = Option<KeyValue>> {
    range_responses(response).map(|result| result.kvs.into_iter().next())
}

/// Returns a keys-only range request. A `limit` of 0 means no limit.
pub(super) fn keys_only(start: &Bytes, end: &Bytes, limit: i64) -> RangeRequest {
    RangeRequest {
        keys_only: true,
        ..with_values(start, end, limit)
    }
}

/// Returns a range request for keys and values. A `limit` of 0 means no limit.
pub(super) fn with_values(start: &Bytes, end: &Bytes, limit: i64) -> RangeRequest {
    RangeRequest {
        key: start.clone(),
        range_end: end.clone(),
        limit,
        ..RangeRequest::default()
    }
}

/// Returns a transaction that runs `success` if all of `compare` hold.
pub(super) fn when(compare: Vec<Compare>, success: Vec<RequestOp>) -> TxnRequest {
    TxnRequest {
        compare,
        success,
        failure: Vec::new(),
    }
}

/// Returns an operation that sets a key unless its value is already greater.
///
/// A value compare fails if the key is missing. The put is therefore in the `failure` branch, where
/// it also creates the key.
pub(super) fn raise(key: &Bytes, value: Bytes) -> RequestOp {
    let bound = TargetUnion::Value(value.clone());
    let is_greater = compare(key, CompareResult::Greater, CompareTarget::Value, bound);
    operation(Request::RequestTxn(TxnRequest {
        compare: vec![is_greater],
        success: Vec::new(),
        failure: vec![put(key, value, 0)],
    }))
}

/// Packs any number of operations into nested transactions.
///
/// etcd allows 128 operations, but it counts only the widest list on each level of nesting. A tree
/// with a small fan-out therefore holds far more. For example, 1,000 operations become 42 lists of
/// up to 24, those become 2 lists of up to 24, and etcd counts 2 + 24 + 24 = 50.
pub(super) fn nest(mut operations: Vec<RequestOp>) -> Vec<RequestOp> {
    const FLAT_MAX: usize = 100;
    const FAN_OUT: usize = 24;
    if operations.len() <= FLAT_MAX {
        return operations;
    }

    while operations.len() > FAN_OUT {
        let mut remaining = std::mem::take(&mut operations).into_iter();
        while remaining.len() > 0 {
            let nested = when(Vec::new(), remaining.by_ref().take(FAN_OUT).collect());
            operations.push(operation(Request::RequestTxn(nested)));
        }
    }
    operations
}

/// Splits `items` into batches of at most `max_items` items and `WRITE_BYTES` bytes. A larger item
/// gets its own batch.
pub(crate) fn batches<T>(
    items: Vec<T>,
    max_items: usize,
    size: impl Fn(&T) -> usize,
) -> Vec<Vec<T>> {
    let mut batches: Vec<Vec<T>> = Vec::new();
    let mut bytes = 0;
    for item in items {
        let size = size(&item);
        match batches.last_mut() {
            Some(batch) if batch.len() < max_items && bytes + size <= WRITE_BYTES => {
                batch.push(item)
            }
            _ => {
                batches.push(vec![item]);
                bytes = 0;
            }
        }
        bytes += size;
    }
    batches
}
