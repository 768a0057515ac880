//! Validation and execution of put, delete and transaction requests.
//!
//! The whole request is checked against the preceding state before it makes its first change, so a
//! rejected request has no effect. A transaction takes three passes over the overlay: `choose_path`
//! evaluates the compares, `precheck` checks the operations of the chosen branches, and `run`
//! executes them.
//!
//! A request that does not fit in one batch of the store is written in *steps*, one batch each,
//! which readers do not see until the last one (ADR 4). The loops here therefore ask the overlay
//! after each change whether the current step is over.

mod compare;
mod write_set;

use super::keyspace::lookup::check_revision;
use super::overlay::Overlay;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Current, KeyRange, Layout, State, successor};
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse, RangeRequest, RequestOp,
    ResponseHeader, ResponseOp, TxnRequest, TxnResponse,
};
use crate::store::StoreError;
use bytes::Bytes;
use compare::holds;
use write_set::WriteSet;

/// Validates a range request.
pub fn check_range(request: &RangeRequest) -> Result<()> {
    if request.key.is_empty() {
        return Err(Error::EmptyKey);
    }
    if SortOrder::try_from(request.sort_order).is_err()
        || SortTarget::try_from(request.sort_target).is_err()
    {
        return Err(Error::InvalidSortOption);
    }
    Ok(())
}

/// Size limits for a request.
pub struct RequestLimits<'a> {
    /// Maximum number of operations in a transaction.
    pub max_ops: usize,
    /// The store's maximum key length.
    pub key_bytes: usize,
    /// The key layout, which determines how long a user key becomes in the store.
    pub layout: &'a Layout,
}

/// Validates a put request. The key must be short enough for every record that contains it, or it
/// could never be deleted.
pub fn check_put(request: &PutRequest, limits: &RequestLimits<'_>) -> Result<()> {
    if request.key.is_empty() {
        return Err(Error::EmptyKey);
    }
    if request.ignore_value && !request.value.is_empty() {
        return Err(Error::ValueProvided);
    }
    if request.ignore_lease && request.lease != 0 {
        return Err(Error::LeaseProvided);
    }
    if limits.layout.longest_bytes(&request.key) > limits.key_bytes {
        return Err(Error::RequestTooLarge);
    }
    Ok(())
}

/// Validates a delete request.
pub fn check_delete(request: &DeleteRangeRequest) -> Result<()> {
    if request.key.is_empty() {
        return Err(Error::EmptyKey);
    }
    Ok(())
}

/// Validates a transaction.
pub fn check_txn(request: &TxnRequest, limits: &RequestLimits<'_>) -> Result<()> {
    check_branches(request, limits, limits.max_ops)?;
    for branch in [&request.success, &request.failure] {
        // A single operation cannot write a key twice, unless it is a nested transaction.
        if branch.len() > 1 || branch.iter().any(is_txn) {
            WriteSet::of(branch)?;
        }
    }
    Ok(())
}

fn is_txn(op: &RequestOp) -> bool {
    matches!(op.request, Some(Request::RequestTxn(_)))
}

/// Validates both branches. A transaction counts as many operations as its longest list has, and a
/// nested one may use what that leaves of `max_ops`. With a limit of 128, a transaction with 3
/// compares and branches of 100 and 20 operations leaves 28 for each of its nested ones.
fn check_branches(request: &TxnRequest, limits: &RequestLimits<'_>, max_ops: usize) -> Result<()> {
    let ops = request
        .compare
        .len()
        .max(request.success.len())
        .max(request.failure.len());
    let Some(remaining) = max_ops.checked_sub(ops) else {
        return Err(Error::TooManyOps);
    };
    if request.compare.iter().any(|compare| compare.key.is_empty()) {
        return Err(Error::EmptyKey);
    }

    for op in request.success.iter().chain(&request.failure) {
        match &op.request {
            None => return Err(Error::KeyNotFound),
            Some(Request::RequestRange(range)) => check_range(range)?,
            Some(Request::RequestPut(put)) => check_put(put, limits)?,
            Some(Request::RequestDeleteRange(delete)) => check_delete(delete)?,
            Some(Request::RequestTxn(txn)) => check_branches(txn, limits, remaining)?,
        }
    }
    Ok(())
}

/// Returns whether a transaction is read-only by etcd's definition. One with a nested transaction
/// never is, so it is treated as a write, for example under the CORRUPT alarm.
pub fn is_read_only(request: &TxnRequest) -> bool {
    let reads = |op: &RequestOp| matches!(op.request, Some(Request::RequestRange(_)));
    request.success.iter().chain(&request.failure).all(reads)
}

/// Returns whether a transaction can be served without a quorum, because it consists only of
/// serializable ranges.
pub fn is_serializable(request: &TxnRequest) -> bool {
    let serializable = |op: &RequestOp| match &op.request {
        Some(Request::RequestRange(range)) => range.serializable,
        _ => false,
    };
    let mut ops = request.success.iter().chain(&request.failure).peekable();
    ops.peek().is_some() && ops.all(serializable)
}

/// etcd's estimate of the quota used by a put, excluding its key and value.
const PUT_BYTES: usize = 256;

/// Returns the quota that a put needs.
pub fn put_cost(request: &PutRequest) -> usize {
    PUT_BYTES + request.key.len() + request.value.len()
}

/// Returns the quota that the more expensive branch of a transaction needs.
pub fn cost(request: &TxnRequest) -> usize {
    let op_cost = |op: &RequestOp| match &op.request {
        Some(Request::RequestPut(put)) => put_cost(put),
        Some(Request::RequestTxn(txn)) => cost(txn),
        _ => 0,
    };
    let branch = |ops: &[RequestOp]| ops.iter().map(op_cost).sum();
    usize::max(branch(&request.success), branch(&request.failure))
}

/// Returns the highest revision that any range of the transaction specifies, or 0 if none does.
pub fn max_read_revision(request: &TxnRequest) -> i64 {
    let revision = |op: &RequestOp| match &op.request {
        Some(Request::RequestRange(range)) => range.revision,
        Some(Request::RequestTxn(txn)) => max_read_revision(txn),
        _ => 0,
    };
    let ops = request.success.iter().chain(&request.failure);
    ops.map(revision).max().unwrap_or(0).max(0)
}

/// Appends the key and lease that a put will read. Returns whether it reads nothing else.
pub fn collect_put_reads(put: &PutRequest, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) -> bool {
    keys.push(put.key.clone());
    if put.lease != 0 {
        leases.push(put.lease);
    }
    !put.ignore_lease
}

/// Appends the key if the range is a single key, and returns whether it is.
pub fn collect_single_key(key: &Bytes, range_end: &Bytes, keys: &mut Vec<Bytes>) -> bool {
    if range_end.is_empty() {
        keys.push(key.clone());
    }
    range_end.is_empty()
}

/// Appends the single keys and the leases that a transaction may read, as far as they are known
/// before evaluation. Returns whether it reads nothing else.
pub fn collect_reads(request: &TxnRequest, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) -> bool {
    // `only_keys` stays set while every read is of a single key or a lease that has been appended.
    let mut only_keys = true;
    for compare in &request.compare {
        only_keys &= collect_single_key(&compare.key, &compare.range_end, keys);
    }
    for op in request.success.iter().chain(&request.failure) {
        only_keys &= match &op.request {
            Some(Request::RequestPut(put)) => collect_put_reads(put, keys, leases),
            Some(Request::RequestDeleteRange(delete)) => {
                collect_single_key(&delete.key, &delete.range_end, keys)
            }
            Some(Request::RequestRange(range)) => {
                range.revision <= 0 && collect_single_key(&range.key, &range.range_end, keys)
            }
            Some(Request::RequestTxn(txn)) => collect_reads(txn, keys, leases),
            None => true,
        };
    }
    only_keys
}

/// Returns whether a transaction reads values if its compares hold, as they usually do.
pub fn reads_values(request: &TxnRequest) -> bool {
    let reads = |op: &RequestOp| match &op.request {
        Some(Request::RequestPut(put)) => put.prev_kv || put.ignore_value,
        Some(Request::RequestDeleteRange(delete)) => delete.prev_kv,
        Some(Request::RequestRange(range)) => !range.keys_only && !range.count_only,
        Some(Request::RequestTxn(txn)) => reads_values(txn),
        None => false,
    };
    request.compare.iter().any(compare::targets_value) || request.success.iter().any(reads)
}

/// Appends the values that a transaction may write.
pub fn collect_values<'a>(request: &'a TxnRequest, values: &mut Vec<&'a Bytes>) {
    for op in request.success.iter().chain(&request.failure) {
        match &op.request {
            Some(Request::RequestPut(put)) => values.push(&put.value),
            Some(Request::RequestTxn(txn)) => collect_values(txn, values),
            _ => {}
        }
    }
}

/// Executes a put as its own transaction.
pub async fn put(overlay: &mut Overlay, request: &PutRequest) -> Result<PutResponse> {
    precheck_put(overlay, request).await?;
    let response = do_put(overlay, request).await?;
    overlay.end_transaction();
    Ok(response)
}

/// Executes a delete as its own transaction.
pub async fn delete(
    overlay: &mut Overlay,
    request: &DeleteRangeRequest,
) -> Result<DeleteRangeResponse> {
    let response = do_delete(overlay, request).await?;
    overlay.end_transaction();
    Ok(response)
}

/// Executes a transaction. All compares, including nested ones, see the state before it.
pub async fn txn(overlay: &mut Overlay, request: &TxnRequest) -> Result<TxnResponse> {
    let path = choose_path(overlay, request).await?;
    let checked = precheck(overlay, request, &path).await;
    // etcd makes these checks in a read transaction, and then starts a second one if it writes.
    // End the first in the tally too, so that the metrics count as etcd's do.
    if checked.is_err() || !is_read_only(request) {
        overlay.tally.end_transaction();
    }
    checked?;

    let mut response = run(overlay, request, &path).await?;
    response.header = Some(header(overlay.read_revision()));
    overlay.end_transaction();
    Ok(response)
}

/// The branches taken by a transaction and its nested transactions.
struct Path {
    succeeded: bool,
    nested: Vec<Path>,
}

impl Path {
    fn ops<'a>(&self, request: &'a TxnRequest) -> &'a [RequestOp] {
        if self.succeeded {
            &request.success
        } else {
            &request.failure
        }
    }
}

/// Evaluates the compares of a transaction, and of the nested ones in the branch that it takes.
async fn choose_path(overlay: &mut Overlay, request: &TxnRequest) -> Result<Path> {
    let mut succeeded = true;
    for compare in &request.compare {
        if !holds(overlay, compare).await? {
            succeeded = false;
            break;
        }
    }

    let mut path = Path {
        succeeded,
        nested: Vec::new(),
    };
    for op in path.ops(request) {
        if let Some(Request::RequestTxn(txn)) = &op.request {
            path.nested.push(Box::pin(choose_path(overlay, txn)).await?);
        }
    }
    Ok(path)
}

/// Fails if any operation on `path` would be rejected, before the first one changes anything.
async fn precheck(overlay: &mut Overlay, request: &TxnRequest, path: &Path) -> Result<()> {
    let mut nested = path.nested.iter();
    for op in path.ops(request) {
        match &op.request {
            Some(Request::RequestRange(range)) => {
                check_txn_revision(range.revision, &overlay.state)?
            }
            Some(Request::RequestPut(put)) => {
                overlay.tally.add_ranges(keeps_value_or_lease(put).into());
                precheck_put(overlay, put).await?;
            }
            Some(Request::RequestTxn(txn)) => {
                if let Some(path) = nested.next() {
                    Box::pin(precheck(overlay, txn, path)).await?;
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Checks the revision of a range in a transaction.
///
/// Outside a transaction, any negative revision means the current one. Here it is compared with the
/// compacted revision like any other, so -1 is accepted only until the first compaction.
fn check_txn_revision(revision: i64, state: &State) -> Result<()> {
    if revision < 0 && revision < state.compacted {
        return Err(Error::Compacted);
    }
    check_revision(revision, state)
}

async fn precheck_put(overlay: &mut Overlay, request: &PutRequest) -> Result<()> {
    if request.lease != 0 && overlay.lease(request.lease).await?.is_none() {
        return Err(Error::LeaseNotFound);
    }
    if keeps_value_or_lease(request) && overlay.get(&request.key).await?.is_none() {
        return Err(Error::KeyNotFound);
    }
    if request.ignore_value && overlay.tally.kept_bytes >= overlay.options.kept_bytes_max {
        return Err(Error::TooManyRequests);
    }
    Ok(())
}

/// Returns whether a put keeps the existing value or lease.
fn keeps_value_or_lease(put: &PutRequest) -> bool {
    put.ignore_value || put.ignore_lease
}

/// Executes the operations on `path`, which must have passed [`precheck`].
async fn run(overlay: &mut Overlay, request: &TxnRequest, path: &Path) -> Result<TxnResponse> {
    let mut responses = Vec::with_capacity(path.ops(request).len());
    let mut nested = path.nested.iter();
    for op in path.ops(request) {
        if overlay.is_too_large() {
            break;
        }
        if overlay.is_step_over() {
            overlay.end_step().await?;
        }

        let response = match &op.request {
            None => return Err(Error::KeyNotFound),
            Some(Request::RequestRange(range)) => {
                overlay.tally.add_ranges(1);
                Response::ResponseRange(overlay.range(range).await?)
            }
            Some(Request::RequestPut(put)) => Response::ResponsePut(do_put(overlay, put).await?),
            Some(Request::RequestDeleteRange(delete)) => {
                Response::ResponseDeleteRange(do_delete(overlay, delete).await?)
            }
            Some(Request::RequestTxn(txn)) => {
                let path = nested.next().ok_or(Error::KeyNotFound)?;
                Response::ResponseTxn(Box::pin(run(overlay, txn, path)).await?)
            }
        };
        responses.push(ResponseOp {
            response: Some(response),
        });
    }

    Ok(TxnResponse {
        header: Some(ResponseHeader::default()),
        succeeded: path.succeeded,
        responses,
    })
}

async fn do_put(overlay: &mut Overlay, request: &PutRequest) -> Result<PutResponse> {
    let reads_key = keeps_value_or_lease(request) || request.prev_kv;
    overlay.tally.add_ranges(reads_key.into());
    overlay.tally.add_put();

    let mut value = request.value.clone();
    let mut lease = request.lease;
    if keeps_value_or_lease(request)
        && let Some(before) = overlay.get(&request.key).await?
    {
        if request.ignore_value {
            value = overlay.value(&before.value).await?;
            overlay.tally.kept_bytes += value.len() as u64;
        }
        if request.ignore_lease {
            lease = before.lease;
        }
    }

    let before = overlay.put(request.key.clone(), value, lease).await?;
    let prev_kv = match before {
        Some(before) if request.prev_kv => Some(overlay.prev_kv(&request.key, &before).await?),
        _ => None,
    };
    Ok(PutResponse {
        header: Some(header(overlay.read_revision())),
        prev_kv,
    })
}

async fn do_delete(
    overlay: &mut Overlay,
    request: &DeleteRangeRequest,
) -> Result<DeleteRangeResponse> {
    overlay.tally.add_ranges(request.prev_kv.into());
    overlay.tally.add_deletes(1);

    let mut response = DeleteRangeResponse::default();
    match KeyRange::new(request.key.clone(), request.range_end.clone()) {
        KeyRange::Point(key) => {
            if let Some(before) = overlay.get(&key).await? {
                delete_key(overlay, request, key, &before, &mut response).await?;
            }
        }
        KeyRange::Span(mut start, end) => loop {
            // Usually one iteration deletes the whole range. If a step ends first, or the overlay
            // can resume after an error, the next one continues after the last deleted key. `last`
            // is an output argument because it is also needed after an error.
            let rest = KeyRange::Span(start.clone(), end.clone());
            let mut last = None;
            match delete_some(overlay, request, rest, &mut last, &mut response).await {
                Ok(()) if overlay.is_too_large() || !overlay.is_step_over() => break,
                Ok(()) => overlay.end_step().await?,
                Err(error) => overlay.resume_after(error).await?,
            }
            if let Some(last) = last {
                start = successor(&last);
            }
        },
    }

    response.header = Some(header(overlay.read_revision()));
    Ok(response)
}

/// Deletes the keys of `range` until the batch is too large or the step is over. Sets `last` to the
/// last deleted key.
async fn delete_some(
    overlay: &mut Overlay,
    request: &DeleteRangeRequest,
    range: KeyRange,
    last: &mut Option<Bytes>,
    response: &mut DeleteRangeResponse,
) -> Result<()> {
    let changed = overlay.changed(&range);
    let mut items = overlay.items(range, &changed, request.prev_kv).await?;
    while let Some(page) = items.next_page().await? {
        let mut page = page.into_iter();
        while !page.as_slice().is_empty() {
            if overlay.is_too_large() || overlay.is_step_full() {
                return Ok(());
            }
            if request.prev_kv {
                match items.load_ahead(page.as_mut_slice()).await {
                    // Loading ahead may hit a corrupt value that this request never needs. Ignore
                    // that here: `delete_key` reads each value that is still missing by itself.
                    Err(Error::Store(StoreError::Unreadable(_))) => {}
                    loaded => loaded?,
                }
            }
            let Some((key, before)) = page.next() else {
                break;
            };
            delete_key(overlay, request, key.clone(), &before, response).await?;
            *last = Some(key);
        }
        if overlay.is_step_over() {
            break;
        }
    }
    Ok(())
}

async fn delete_key(
    overlay: &mut Overlay,
    request: &DeleteRangeRequest,
    key: Bytes,
    before: &Current,
    response: &mut DeleteRangeResponse,
) -> Result<()> {
    if request.prev_kv {
        let prev_kv = overlay.prev_kv(&key, before).await?;
        response.prev_kvs.push(prev_kv);
    }
    overlay.delete(key, before);
    response.deleted += 1;
    Ok(())
}

pub(super) fn header(revision: i64) -> ResponseHeader {
    ResponseHeader {
        revision,
        ..Default::default()
    }
}
