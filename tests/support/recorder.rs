//! Sends requests with a timeout and records their outcomes.

use super::client::Client;
use super::history::{Outcome, Recorded, Request, Response};
use std::time::{Duration, Instant};
use tonic::{Code, Status};

/// The time after which a request counts as hung. It is far above every timeout of the server.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A record of requests and their outcomes.
#[derive(Default)]
pub struct Recorder {
    pub recorded: Vec<Recorded>,
    /// Send time and name of each request that got neither a response nor an error in time.
    pub hung: Vec<(Instant, &'static str)>,
    /// Latency and name of the slowest request.
    pub longest: (Duration, &'static str),
    /// Whether the last request failed because the leader was lost, rather than the server it was
    /// sent to.
    pub is_leader_lost: bool,
}

impl Recorder {
    /// Sends a request, waits for its outcome and records it.
    pub async fn execute(&mut self, client: &mut Client, request: Request) -> Outcome {
        let called = Instant::now();
        let response = self
            .within(request_name(&request), send(client, &request))
            .await;
        let outcome = match response {
            Ok(response) => Outcome::Completed(response),
            Err(status) if refused(&status) => Outcome::Refused,
            // A failed read has no effect, so it is not recorded.
            Err(_) if matches!(request, Request::Range(_)) => return Outcome::Unknown,
            Err(_) => Outcome::Unknown,
        };

        self.recorded.push(Recorded {
            request,
            outcome: outcome.clone(),
            called,
            returned: Instant::now(),
        });
        outcome
    }

    /// Waits for a response for at most `RESPONSE_TIMEOUT`.
    pub async fn within<T>(
        &mut self,
        what: &'static str,
        response: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, Status> {
        let called = Instant::now();
        let response = tokio::time::timeout(RESPONSE_TIMEOUT, response).await;
        self.longest = self.longest.max((called.elapsed(), what));
        self.is_leader_lost = matches!(&response, Ok(Err(status)) if lost(status));
        response.unwrap_or_else(|_| {
            self.hung.push((called, what));
            Err(Status::deadline_exceeded("no response in time"))
        })
    }

    /// Merges in another recorder's results.
    pub fn extend(&mut self, other: Self) {
        self.recorded.extend(other.recorded);
        self.hung.extend(other.hung);
        self.longest = self.longest.max(other.longest);
    }
}

/// Returns the name of a request for messages.
fn request_name(request: &Request) -> &'static str {
    match request {
        Request::Put(_) => "a put",
        Request::Delete(_) => "a deletion",
        Request::Txn(_) => "a transaction",
        Request::Range(range) if range.serializable => "a serializable read",
        Request::Range(_) => "a read",
        Request::Revoke(_) => "a revocation",
    }
}

async fn send(client: &mut Client, request: &Request) -> Result<Response, Status> {
    Ok(match request.clone() {
        Request::Put(request) => Response::Put(client.kv.put(request).await?.into_inner()),
        Request::Delete(request) => {
            Response::Delete(client.kv.delete_range(request).await?.into_inner())
        }
        Request::Txn(request) => Response::Txn(client.kv.txn(request).await?.into_inner()),
        Request::Range(request) => Response::Range(client.kv.range(request).await?.into_inner()),
        Request::Revoke(request) => {
            client.lease.lease_revoke(request).await?;
            Response::Revoke
        }
    })
}

/// Returns whether the error means that the leader was lost, leaving the outcome unknown.
pub fn lost(status: &Status) -> bool {
    status.message() == "etcdserver: request timed out, possibly due to previous leader failure"
}

/// Returns whether the error means that a live server rejected the request without applying it.
pub fn refused(status: &Status) -> bool {
    matches!(
        status.code(),
        Code::InvalidArgument | Code::NotFound | Code::OutOfRange | Code::FailedPrecondition
    )
}
