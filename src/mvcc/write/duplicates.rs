//! Executes at most one copy of a forwarded write (ADR 10).
//!
//! If a server loses the leader after it has forwarded a write, it cannot know whether the write
//! was executed. It sends another *copy*, a *retry*, with the same [`RequestId`]: the ID of the
//! server's *session*, and the write's number in that session.
//!
//! The batch that executes a write also adds its number to the record of its session. Every batch
//! is guarded by the state that it has read, so a server that evaluates another copy either finds
//! the number there or cannot commit.
//!
//! The record has no space for responses, only for a revision. That suffices to rebuild the *usual*
//! response, which is that of a write that succeeds and returns no data.

use super::request::{Call, Request, Response};
use crate::error::{Error, Result};
use crate::mvcc::overlay::Overlay;
use crate::mvcc::txn::header;
use crate::pb::etcdserverpb::*;

/// The response to a copy whose session has no record, or whose number the record no longer covers.
/// That copy is not executed.
pub(super) const SESSION_EXPIRED: Error = Error::NotLeader;

/// Identifies a forwarded write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestId {
    /// The ID of the session, which is never 0.
    pub session: u64,
    /// The number of the write in its session.
    pub number: u64,
    /// The lowest number for whose response the sender still waits.
    pub oldest: u64,
    /// Whether another copy may exist.
    pub is_retry: bool,
}

/// Evaluates `call`, unless another copy of it has been executed.
pub(super) async fn evaluate(
    call: &Call,
    id: Option<RequestId>,
    overlay: &mut Overlay,
) -> Result<Response> {
    if let Some(id) = id {
        let record = overlay.session(id.session).await?;
        let record = record.filter(|record| id.number >= record.oldest);
        if let Some(revision) = record.ok_or(SESSION_EXPIRED)?.executed.get(&id.number) {
            // Another copy has been executed. The record has its revision only if its response was
            // the usual one. Otherwise the client gets the same error as for any write with an
            // unknown outcome.
            let response = revision.and_then(|revision| usual_response(&call.request, revision));
            return response.ok_or(Error::LeaderLost);
        }
    }

    let revision_before = overlay.state.revision;
    let response = call.evaluate(overlay).await;
    let revision = overlay.state.revision;

    // A first copy that changes nothing is not recorded, which saves a commit. A retry always is.
    // Suppose that its compare fails and the client is told so. The first copy may still be on its
    // way, and without the record it could succeed later.
    if let Some(id) = id
        && (id.is_retry || revision != revision_before || response.as_ref().is_ok_and(has_effect))
    {
        let is_usual =
            (response.as_ref()).is_ok_and(|response| is_usual(response, &call.request, revision));
        let record = overlay.session_mut(id.session);
        record.add(id.number, is_usual.then_some(revision), id.oldest);
    }
    response
}

/// Returns whether the response to a first copy shows that no other copy will be executed.
pub(super) fn has_effect(response: &Response) -> bool {
    fn has_writes(txn: &TxnResponse) -> bool {
        txn.responses.iter().any(|op| match &op.response {
            Some(response_op::Response::ResponsePut(_)) => true,
            Some(response_op::Response::ResponseDeleteRange(delete)) => delete.deleted > 0,
            Some(response_op::Response::ResponseTxn(txn)) => has_writes(txn),
            _ => false,
        })
    }

    match response {
        Response::Delete(delete) => delete.deleted > 0,
        Response::Txn(txn) => has_writes(txn),
        _ => true,
    }
}

/// Returns whether the result of a retry shows that no other copy will be executed. Errors that are
/// not listed here can arise without a commit, for example from a full queue.
pub(super) fn is_final(result: &Result<Response>) -> bool {
    use Error::*;
    matches!(
        result,
        Ok(_)
            | Err(KeyNotFound
                | LeaseNotFound
                | LeaseExists
                | Compacted
                | FutureRevision
                | NoSpace
                | PermissionDenied)
    )
}

/// Returns the response to a request whose compares hold, whose deletes each remove one key, and
/// that returns no data. All writes of Kubernetes are of this kind.
fn usual_response(request: &Request, revision: i64) -> Option<Response> {
    let put = || PutResponse {
        header: Some(header(revision)),
        prev_kv: None,
    };
    let delete = || DeleteRangeResponse {
        header: Some(header(revision)),
        deleted: 1,
        prev_kvs: Vec::new(),
    };
    let response_to_op = |op: &RequestOp| {
        let response = Some(match op.request.as_ref()? {
            request_op::Request::RequestPut(_) => response_op::Response::ResponsePut(put()),
            request_op::Request::RequestDeleteRange(_) => {
                response_op::Response::ResponseDeleteRange(delete())
            }
            _ => return None,
        });
        Some(ResponseOp { response })
    };

    Some(match request {
        Request::Put(_) => Response::Put(put()),
        Request::Delete(_) => Response::Delete(delete()),
        Request::Txn(txn) => Response::Txn(TxnResponse {
            header: Some(header(revision)),
            succeeded: true,
            responses: txn
                .success
                .iter()
                .map(response_to_op)
                .collect::<Option<_>>()?,
        }),
        Request::LeaseGrant(grant) => Response::LeaseGrant(LeaseGrantResponse {
            id: grant.id,
            ttl: grant.ttl,
            ..LeaseGrantResponse::default()
        }),
        Request::Compact(_) => Response::Compact(revision),
        Request::LeaseRevoke(_) => Response::LeaseRevoke(revision),
        Request::Auth(_) => Response::Auth(revision),
        _ => return None,
    })
}

/// Returns whether [`usual_response`] can rebuild `response` from the request and the revision.
fn is_usual(response: &Response, request: &Request, revision: i64) -> bool {
    use Response::*;
    match (response, &usual_response(request, revision)) {
        (Put(actual), Some(Put(usual))) => actual == usual,
        (Delete(actual), Some(Delete(usual))) => actual == usual,
        (Txn(actual), Some(Txn(usual))) => actual == usual,
        (LeaseGrant(actual), Some(LeaseGrant(usual))) => actual == usual,
        (Compact(actual) | LeaseRevoke(actual) | Auth(actual), Some(_)) => *actual == revision,
        _ => false,
    }
}
