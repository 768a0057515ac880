//! The requests that the sequencer executes, and their responses.

use super::apply::{alarm, auth_change, compaction, downgrade};
use super::authorize;
use super::local::LocalWrite;
use crate::error::{Error, Result};
use crate::mvcc::auth::{Caller, Change};
use crate::mvcc::keyspace::Due;
use crate::mvcc::overlay::Overlay;
use crate::mvcc::{lease, txn};
use crate::pb::etcdserverpb::*;
use bytes::Bytes;
use tokio::time::Instant;

/// etcd's estimate of the quota used by a lease.
const LEASE_BYTES: usize = 64;
/// Maximum nesting depth of a forwarded transaction; deeper ones are executed locally. Each level
/// adds two levels of protobuf messages and decoding stops at 100, so a much deeper request or
/// response could not be decoded.
const MAX_FORWARDED_DEPTH: usize = 40;
/// The TTL that marks a lease grant as a question for the lease's remaining time.
///
/// The protocol between servers has no message for that question, so it is sent to the leader as a
/// grant with an impossible TTL.
const ASK_TIME_LEFT: i64 = i64::MAX;

/// A request together with its caller.
#[derive(Debug, Clone)]
pub struct Call {
    /// The identity that the request is authorized against.
    pub caller: Caller,
    /// The operation to execute.
    pub request: Request,
    /// Approximate size of the request in memory.
    pub size_bytes: usize,
    /// When this server received the request.
    pub since: Instant,
}

/// An operation that the sequencer executes.
#[derive(Debug, Clone)]
pub enum Request {
    /// Writes a key.
    Put(PutRequest),
    /// Deletes a key or a range.
    Delete(DeleteRangeRequest),
    /// Executes a transaction.
    Txn(TxnRequest),
    /// Compacts the history before a revision.
    Compact(i64),
    /// Grants a lease.
    LeaseGrant(LeaseGrantRequest),
    /// Renews a lease.
    LeaseKeepAlive(LeaseKeepAliveRequest),
    /// Revokes a lease.
    LeaseRevoke(i64),
    /// Checks a lease that is due, and revokes it if it has expired.
    LeaseExpire(Due),
    /// Raises or clears an alarm.
    Alarm(AlarmRequest),
    /// Validates, enables or cancels a downgrade.
    Downgrade(DowngradeRequest),
    /// Changes users or roles, or enables or disables authentication.
    Auth(Change),
    /// A write that this server submits only to its own sequencer.
    Local(Box<LocalWrite>),
}

/// The response to the [`Request`] variant of the same name.
#[derive(Debug)]
pub enum Response {
    /// The result of a put.
    Put(PutResponse),
    /// The result of a delete.
    Delete(DeleteRangeResponse),
    /// The result of a transaction.
    Txn(TxnResponse),
    /// The current revision.
    Compact(i64),
    /// The granted lease.
    LeaseGrant(LeaseGrantResponse),
    /// The renewed lease.
    LeaseKeepAlive(LeaseKeepAliveResponse),
    /// The current revision.
    LeaseRevoke(i64),
    /// Whether the lease was revoked.
    LeaseExpire(bool),
    /// The affected alarms.
    Alarm(AlarmResponse),
    /// The current revision.
    Downgrade(i64),
    /// The current revision.
    Auth(i64),
    /// The write is done.
    Local,
}

impl Call {
    /// Creates a call. A lease grant without an ID gets one here, before it is queued, so that the
    /// sequencer can prefetch many leases at once.
    pub fn new(caller: Caller, mut request: Request) -> Self {
        if let Request::LeaseGrant(grant) = &mut request {
            while grant.id == 0 {
                grant.id = crate::runtime::random::random::<i64>() & i64::MAX;
            }
        }
        Self {
            caller,
            size_bytes: request.size_bytes(),
            request,
            since: Instant::now(),
        }
    }

    /// Creates a call on behalf of the server itself.
    pub fn internal(request: Request) -> Self {
        Self::new(Caller::Server, request)
    }

    /// Creates a call that commits a batch without changing anything. The batch records the clocks.
    pub(crate) fn no_op() -> Self {
        // This expiry check matches no lease.
        Self::internal(Request::LeaseExpire(Due {
            due_ms: 0,
            lease: 0,
        }))
    }

    /// Creates a call for the leader, whose response has the lease's remaining milliseconds as its
    /// TTL.
    pub(crate) fn ask_time_left(id: i64) -> Self {
        let ttl = ASK_TIME_LEFT;
        Self::internal(Request::LeaseGrant(LeaseGrantRequest { id, ttl }))
    }

    /// Returns the lease of a call from [`ask_time_left`](Self::ask_time_left).
    pub(crate) fn asks_time_left(&self) -> Option<i64> {
        match (&self.request, &self.caller) {
            (Request::LeaseGrant(grant), Caller::Server) if grant.ttl == ASK_TIME_LEFT => {
                Some(grant.id)
            }
            _ => None,
        }
    }

    /// Checks alarms and permissions, then applies the request on top of the batch's earlier
    /// changes.
    ///
    /// # Errors
    ///
    /// Fails if an alarm or a missing permission forbids the request, if the request is invalid in
    /// the current state, or if the store cannot be read.
    pub async fn evaluate(&self, overlay: &mut Overlay) -> Result<Response> {
        self.request.check_alarms(overlay)?;
        authorize::check(overlay, &self.caller, &self.request).await?;
        self.request.evaluate(overlay, self.since).await
    }
}

impl Request {
    /// Returns the approximate size of the request in memory.
    fn size_bytes(&self) -> usize {
        use prost::Message;
        match self {
            Request::Put(put) => put.encoded_len(),
            Request::Delete(delete) => delete.encoded_len(),
            Request::Txn(txn) => txn.encoded_len(),
            Request::Auth(change) => change.encoded_len(),
            _ => 64,
        }
    }

    /// Appends the values that the request writes to `values`.
    pub fn values<'a>(&'a self, values: &mut Vec<&'a Bytes>) {
        match self {
            Request::Put(put) => values.push(&put.value),
            Request::Txn(txn) => txn::collect_values(txn, values),
            _ => {}
        }
    }

    /// Appends the single keys and the leases that the request will read, as far as they are known
    /// before evaluation. Returns whether it reads nothing but those keys.
    pub fn collect_reads(&self, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) -> bool {
        let leases_before = leases.len();
        self.collect_point_reads(keys, leases) && leases.len() == leases_before
    }

    /// Like [`collect_reads`](Self::collect_reads), but returns whether the request reads nothing
    /// but those keys and leases, and changes only keys.
    pub(crate) fn collect_point_reads(&self, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) -> bool {
        match self {
            Request::Put(put) => txn::collect_put_reads(put, keys, leases),
            Request::Delete(delete) => {
                txn::collect_single_key(&delete.key, &delete.range_end, keys)
            }
            Request::Txn(txn) => txn::collect_reads(txn, keys, leases),
            Request::LeaseGrant(LeaseGrantRequest { id, .. })
            | Request::LeaseKeepAlive(LeaseKeepAliveRequest { id })
            | Request::LeaseRevoke(id)
            | Request::LeaseExpire(Due { lease: id, .. }) => {
                leases.push(*id);
                false
            }
            Request::Local(write) => {
                write.collect_reads(keys, leases);
                false
            }
            Request::Compact(_) | Request::Alarm(_) | Request::Downgrade(_) | Request::Auth(_) => {
                false
            }
        }
    }

    /// Returns whether the request is likely to read the values of its keys, and not only their
    /// headers.
    pub(crate) fn reads_values(&self) -> bool {
        match self {
            Request::Put(put) => put.prev_kv || put.ignore_value,
            Request::Delete(delete) => delete.prev_kv,
            Request::Txn(txn) => txn::reads_values(txn),
            _ => false,
        }
    }

    /// Returns whether the request can be forwarded to the leader. Requests of background tasks
    /// stay local.
    pub fn is_forwardable(&self) -> bool {
        match self {
            Request::Txn(txn) => !is_nested_deeper(txn, MAX_FORWARDED_DEPTH),
            Request::LeaseExpire(_) | Request::Local(_) => false,
            _ => true,
        }
    }

    /// Returns whether executing the request twice is indistinguishable from executing it once.
    pub fn is_idempotent(&self) -> bool {
        matches!(self, Request::LeaseKeepAlive(_))
    }

    /// Returns etcd's estimate of the quota that the request needs, or 0 if it uses no space.
    pub fn cost(&self) -> u64 {
        let bytes = match self {
            Request::Put(put) => txn::put_cost(put),
            Request::LeaseGrant(_) => LEASE_BYTES,
            Request::Txn(txn) => txn::cost(txn),
            _ => 0,
        };
        bytes as u64
    }

    /// Rejects the request if an active alarm forbids it.
    fn check_alarms(&self, overlay: &Overlay) -> Result<()> {
        let is_allowed_while_corrupt = matches!(
            self,
            Request::Alarm(_)
                | Request::Downgrade(_)
                | Request::LeaseKeepAlive(_)
                | Request::LeaseExpire(_)
                | Request::Auth(_)
                | Request::Local(_)
        );
        if overlay.state.corrupt && !is_allowed_while_corrupt {
            return Err(Error::Corrupt);
        }
        if overlay.state.no_space && self.cost() > 0 {
            return Err(Error::NoSpace);
        }
        Ok(())
    }

    /// Returns whether the request reads at a revision that this batch has yet to commit. If so, it
    /// must start the next batch.
    pub fn reads_uncommitted_revision(&self, overlay: &Overlay) -> bool {
        match self {
            Request::Txn(txn) => overlay.is_ahead_of(txn::max_read_revision(txn)),
            _ => false,
        }
    }

    async fn evaluate(&self, overlay: &mut Overlay, since: Instant) -> Result<Response> {
        Ok(match self {
            Request::Put(put) => Response::Put(txn::put(overlay, put).await?),
            Request::Delete(delete) => Response::Delete(txn::delete(overlay, delete).await?),
            Request::Txn(txn) => Response::Txn(txn::txn(overlay, txn).await?),
            Request::Compact(revision) => Response::Compact(compaction::begin(overlay, *revision)?),
            Request::LeaseGrant(grant) => Response::LeaseGrant(lease::grant(overlay, grant).await?),
            Request::LeaseKeepAlive(keep_alive) => {
                let received_ms = overlay.clock().expiry_time_ms(since);
                Response::LeaseKeepAlive(lease::keep_alive(overlay, keep_alive, received_ms).await?)
            }
            Request::LeaseRevoke(id) => {
                if !lease::revoke(overlay, *id).await? {
                    // The lease has corrupt keys. A retry reports the corruption.
                    return Err(Error::Timeout);
                }
                Response::LeaseRevoke(overlay.state.revision)
            }
            Request::LeaseExpire(due) => {
                let received_ms = overlay.clock().check_time_ms(since, due.due_ms);
                Response::LeaseExpire(lease::expire_or_postpone(overlay, *due, received_ms).await?)
            }
            Request::Alarm(alarm) => Response::Alarm(alarm::change(overlay, alarm).await?),
            Request::Downgrade(request) => {
                downgrade::change(overlay, request).await?;
                Response::Downgrade(overlay.state.revision)
            }
            Request::Auth(change) => {
                auth_change::change(overlay, change).await?;
                Response::Auth(overlay.state.revision)
            }
            Request::Local(write) => {
                Box::pin(write.apply(overlay)).await?;
                Response::Local
            }
        })
    }
}

/// Returns whether `txn` contains more than `levels` levels of nested transactions.
fn is_nested_deeper(txn: &TxnRequest, levels: usize) -> bool {
    let mut ops = txn.success.iter().chain(&txn.failure);
    ops.any(|op| match &op.request {
        Some(request_op::Request::RequestTxn(txn)) => {
            levels == 0 || is_nested_deeper(txn, levels - 1)
        }
        _ => false,
    })
}
