//! Converts requests and their outcomes to and from `kvtool.peer.v1` messages.

use crate::error::{Error, Result};
use crate::mvcc::RESPONSE_BYTES_MAX;
use crate::mvcc::auth::{AuthChange, Caller};
use crate::mvcc::keyspace::State;
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::forward::{Call, ForwardOutcome, Request, Response};
use crate::pb::kvtool::peer::v1::caller::Who;
use crate::pb::kvtool::peer::v1::{self, Answer, Failure, Refusal, User, answer, request};
use tonic::{Code, Status};

/// Encodes a request, or returns `None` if it cannot be forwarded.
pub fn request(number: u64, call: Call, id: Option<RequestId>) -> Option<v1::Request> {
    let request = match call.request {
        Request::Put(put) => request::Request::Put(put),
        Request::Delete(delete) => request::Request::DeleteRange(delete),
        Request::Txn(txn) => request::Request::Txn(txn),
        Request::Compact(revision) => request::Request::Compact(revision),
        Request::LeaseGrant(grant) => request::Request::LeaseGrant(grant),
        Request::LeaseKeepAlive(keep_alive) => request::Request::LeaseKeepAlive(keep_alive),
        Request::LeaseRevoke(id) => request::Request::LeaseRevoke(id),
        Request::Alarm(alarm) => request::Request::Alarm(alarm),
        Request::Downgrade(downgrade) => request::Request::Downgrade(downgrade),
        Request::Auth(change) => request::Request::Auth(AuthChange {
            change: Some(change),
        }),
        Request::LeaseExpire(_) | Request::Local(_) => return None,
    };

    let who = match call.caller {
        Caller::Server => Some(Who::Server(true)),
        Caller::Nobody => None,
        // This caller would be rejected by every server.
        Caller::Stranger => return None,
        Caller::User { name, revision } => Some(Who::User(User {
            name: name.to_string(),
            auth_revision: revision,
        })),
    };

    Some(v1::Request {
        number,
        request: Some(request),
        caller: Some(v1::Caller { who }),
        session: id.map_or(0, |id| id.session),
        session_number: id.map_or(0, |id| id.number),
        oldest_session_number: id.map_or(0, |id| id.oldest),
        is_retry: id.is_some_and(|id| id.is_retry),
    })
}

/// Returns the ID under which the sender may repeat a request.
pub fn request_id(message: &v1::Request) -> Option<RequestId> {
    (message.session != 0).then_some(RequestId {
        session: message.session,
        number: message.session_number,
        oldest: message.oldest_session_number,
        is_retry: message.is_retry,
    })
}

/// Decodes a request, or returns `None` for a request type from a newer server.
pub fn requested(message: v1::Request) -> Option<Call> {
    let caller = match message.caller.and_then(|caller| caller.who) {
        Some(Who::Server(true)) => Caller::Server,
        Some(Who::User(user)) => Caller::User {
            name: user.name.into(),
            revision: user.auth_revision,
        },
        Some(Who::Server(false)) | None => Caller::Nobody,
    };

    let request = match message.request? {
        request::Request::Put(put) => Request::Put(put),
        request::Request::DeleteRange(delete) => Request::Delete(delete),
        request::Request::Txn(txn) => Request::Txn(txn),
        request::Request::Compact(revision) => Request::Compact(revision),
        request::Request::LeaseGrant(grant) => Request::LeaseGrant(grant),
        request::Request::LeaseKeepAlive(keep_alive) => Request::LeaseKeepAlive(keep_alive),
        request::Request::LeaseRevoke(id) => Request::LeaseRevoke(id),
        request::Request::Alarm(alarm) => Request::Alarm(alarm),
        request::Request::Downgrade(downgrade) => Request::Downgrade(downgrade),
        request::Request::Auth(auth) => Request::Auth(auth.change?),
        request::Request::Summaries(_) => return None,
    };
    Some(Call::new(caller, request))
}

/// Encodes a response, where an input of `None` is a refusal. Returns `None` if there is nothing to
/// send.
pub fn encode_response(number: u64, answer: Option<Result<Response>>) -> Option<Answer> {
    let answer = match answer {
        None => answer::Answer::Refusal(Refusal {}),
        Some(Err(error)) => failure(error),
        Some(Ok(response)) => match response {
            Response::Put(put) => answer::Answer::Put(put),
            Response::Delete(delete) => answer::Answer::DeleteRange(delete),
            Response::Txn(txn) => answer::Answer::Txn(txn),
            Response::Compact(revision) => answer::Answer::Compact(revision),
            Response::LeaseGrant(grant) => answer::Answer::LeaseGrant(grant),
            Response::LeaseKeepAlive(keep_alive) => answer::Answer::LeaseKeepAlive(keep_alive),
            Response::LeaseRevoke(revision) => answer::Answer::LeaseRevoke(revision),
            Response::Alarm(alarm) => answer::Answer::Alarm(alarm),
            Response::Downgrade(revision) => answer::Answer::Downgrade(revision),
            Response::Auth(revision) => answer::Answer::Auth(revision),
            Response::LeaseExpire(_) | Response::Local => return None,
        },
    };
    Some(Answer {
        number,
        answer: Some(answer),
    })
}

/// Returns the error sent in place of a response that exceeds the size limit for clients.
pub fn too_large(number: u64, bytes: usize) -> Answer {
    let error = Error::AnswerTooLarge {
        bytes,
        max: RESPONSE_BYTES_MAX,
    };
    Answer {
        number,
        answer: Some(failure(error)),
    }
}

fn failure(error: Error) -> answer::Answer {
    let status = Status::from(error);
    answer::Answer::Failure(Failure {
        code: status.code() as i32,
        text: status.message().to_owned(),
    })
}

/// Decodes a response that arrived with `state`. An unrecognized response is an unknown outcome.
pub fn outcome(answer: Option<answer::Answer>, state: State) -> ForwardOutcome {
    let result: Result<Response> = match answer {
        None => return ForwardOutcome::Lost,
        Some(answer::Answer::Refusal(Refusal {})) => return ForwardOutcome::Refused,
        Some(answer::Answer::Failure(failure)) => {
            Err(Error::relayed(Code::from_i32(failure.code), &failure.text))
        }
        Some(answer::Answer::Put(put)) => Ok(Response::Put(put)),
        Some(answer::Answer::DeleteRange(delete)) => Ok(Response::Delete(delete)),
        Some(answer::Answer::Txn(txn)) => Ok(Response::Txn(txn)),
        Some(answer::Answer::Compact(revision)) => Ok(Response::Compact(revision)),
        Some(answer::Answer::LeaseGrant(grant)) => Ok(Response::LeaseGrant(grant)),
        Some(answer::Answer::LeaseKeepAlive(keep_alive)) => {
            Ok(Response::LeaseKeepAlive(keep_alive))
        }
        Some(answer::Answer::LeaseRevoke(revision)) => Ok(Response::LeaseRevoke(revision)),
        Some(answer::Answer::Alarm(alarm)) => Ok(Response::Alarm(alarm)),
        Some(answer::Answer::Downgrade(revision)) => Ok(Response::Downgrade(revision)),
        Some(answer::Answer::Auth(revision)) => Ok(Response::Auth(revision)),
    };
    ForwardOutcome::Answered(result, state)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::{
        PutRequest, PutResponse, RequestOp, ResponseHeader, ResponseOp, TxnRequest, TxnResponse,
        request_op, response_op,
    };
    use crate::pb::kvtool::peer::v1::Answers;
    use prost::Message;

    /// The leader and the forwarding server may be of different releases.
    #[test]
    fn request_id_has_its_released_encoding() {
        let id = RequestId {
            session: 5,
            number: 7,
            oldest: 6,
            is_retry: true,
        };
        let sent = request(1, Call::new(Caller::Nobody, Request::Compact(9)), Some(id)).unwrap();
        let number_and_request = [0x08, 1, 0x28, 9, 0x52, 0];
        let session = [0x71, 5, 0, 0, 0, 0, 0, 0, 0];
        let rest_of_id = [0x78, 7, 0x80, 1, 6, 0x88, 1, 1];
        let released = [&number_and_request[..], &session, &rest_of_id].concat();
        assert_eq!(v1::Request::decode(&released[..]).unwrap(), sent);
        assert_eq!(request_id(&sent), Some(id));
        assert_eq!(request_id(&v1::Request::default()), None);
    }

    #[test]
    fn forwardable_txn_and_its_response_decode_at_any_depth() {
        let mut asked = request_op::Request::RequestPut(PutRequest::default());
        let mut result = response_op::Response::ResponsePut(PutResponse {
            header: Some(ResponseHeader::default()),
            ..PutResponse::default()
        });
        loop {
            let txn = TxnRequest {
                success: vec![RequestOp {
                    request: Some(asked),
                }],
                ..TxnRequest::default()
            };
            let response = TxnResponse {
                responses: vec![ResponseOp {
                    response: Some(result),
                }],
                ..TxnResponse::default()
            };
            let call = Call::internal(Request::Txn(txn.clone()));
            if !call.request.is_forwardable() {
                break;
            }
            let sent = request(1, call, None).unwrap();
            assert!(v1::Request::decode(&*sent.encode_to_vec()).is_ok());
            let responses = Answers {
                answers: Vec::from_iter(encode_response(
                    1,
                    Some(Ok(Response::Txn(response.clone()))),
                )),
                ..Answers::default()
            };
            assert!(Answers::decode(&*responses.encode_to_vec()).is_ok());
            asked = request_op::Request::RequestTxn(txn);
            result = response_op::Response::ResponseTxn(response);
        }
    }
}
