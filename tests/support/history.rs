//! Recorded requests and their outcomes.

use kvtool::pb::etcdserverpb::response_op::Response as OpResponse;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::Event;
use std::time::Instant;

/// A client request. Transactions are not nested: they contain only puts, ranges and deletes.
#[derive(Debug, Clone)]
pub enum Request {
    Put(PutRequest),
    Delete(DeleteRangeRequest),
    Txn(TxnRequest),
    Range(RangeRequest),
    Revoke(LeaseRevokeRequest),
}

/// A response from a server or from the model.
#[derive(Debug, Clone, PartialEq)]
pub enum Response {
    Put(PutResponse),
    Delete(DeleteRangeResponse),
    Txn(TxnResponse),
    Range(RangeResponse),
    Revoke,
}

impl Response {
    /// Returns the revision in the header, or 0 if there is none.
    pub fn revision(&self) -> i64 {
        let header = match self {
            Self::Put(response) => &response.header,
            Self::Delete(response) => &response.header,
            Self::Txn(response) => &response.header,
            Self::Range(response) => &response.header,
            Self::Revoke => &None,
        };
        header.as_ref().map_or(0, |header| header.revision)
    }

    /// Clears all header fields except the revision, and removes the headers of nested responses.
    pub fn mask(&mut self) {
        let strip = |header: &mut Option<ResponseHeader>| {
            let revision = header.as_ref().map_or(0, |header| header.revision);
            *header = Some(ResponseHeader {
                revision,
                ..ResponseHeader::default()
            });
        };

        match self {
            Self::Put(response) => strip(&mut response.header),
            Self::Delete(response) => strip(&mut response.header),
            Self::Range(response) => strip(&mut response.header),
            Self::Revoke => {}
            Self::Txn(response) => {
                strip(&mut response.header);
                for nested in &mut response.responses {
                    match &mut nested.response {
                        Some(OpResponse::ResponsePut(response)) => response.header = None,
                        Some(OpResponse::ResponseRange(response)) => response.header = None,
                        Some(OpResponse::ResponseDeleteRange(response)) => response.header = None,
                        _ => {}
                    }
                }
            }
        }
    }
}

/// How a request ended.
#[derive(Debug, Clone)]
pub enum Outcome {
    /// The request succeeded with this response.
    Completed(Response),
    /// The request failed with an error that guarantees it had no effect.
    Refused,
    /// The request may or may not have taken effect.
    Unknown,
    /// Not a client request: it takes effect exactly once, some time after `called`. Models lease
    /// expiry.
    Due,
}

impl Outcome {
    /// Returns whether it is known if the request took effect.
    pub fn is_known(&self) -> bool {
        matches!(self, Self::Completed(_) | Self::Refused)
    }

    /// Returns the response, if there was one.
    pub fn response(&self) -> Option<&Response> {
        match self {
            Self::Completed(response) => Some(response),
            _ => None,
        }
    }
}

/// One request of a history.
#[derive(Debug, Clone)]
pub struct Recorded {
    pub request: Request,
    pub outcome: Outcome,
    pub called: Instant,
    pub returned: Instant,
}

/// Returns whether `candidate` is in the range given by `key` and `range_end`.
pub fn covers(key: &[u8], range_end: &[u8], candidate: &[u8]) -> bool {
    match range_end {
        [] => candidate == key,
        [0] => candidate >= key,
        end => candidate >= key && candidate < end,
    }
}

/// Returns the revision of an event.
pub fn mod_revision(event: &Event) -> i64 {
    event.kv.as_ref().map_or(0, |kv| kv.mod_revision)
}

/// Returns whether the request behind this response created a revision.
pub fn changes(response: &Response) -> bool {
    match response {
        Response::Put(_) => true,
        Response::Delete(response) => response.deleted > 0,
        Response::Range(_) | Response::Revoke => false,
        Response::Txn(response) => response.responses.iter().any(operation_changes),
    }
}

fn operation_changes(operation: &ResponseOp) -> bool {
    match &operation.response {
        Some(OpResponse::ResponsePut(_)) => true,
        Some(OpResponse::ResponseDeleteRange(response)) => response.deleted > 0,
        _ => false,
    }
}
