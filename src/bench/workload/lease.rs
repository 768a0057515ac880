//! Leases: grant, keep alive, revoke.

use super::{ClientSlot, Session};
use crate::bench::h2_client::H2Channel;
use crate::pb::etcdserverpb::lease_client::LeaseClient;
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseRevokeRequest,
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};

// The indexes of this workload's kinds of operation, as in `Workload::kinds`.
const GRANT: usize = 0;
const KEEP_ALIVE: usize = 1;
const REVOKE: usize = 2;

/// Only one keep-alive is in flight at a time.
const KEEP_ALIVE_QUEUE: usize = 1;

/// A client that grants, renews and revokes one lease after another.
pub struct LeaseSession {
    lease: LeaseClient<H2Channel>,
    ttl_seconds: i64,
    keep_alives: Option<KeepAlives>,
    step: Step,
}

/// The next request, with the ID of the current lease.
#[derive(Clone, Copy)]
enum Step {
    Grant,
    KeepAlive(i64),
    Revoke(i64),
}

/// A client's keep-alive stream.
struct KeepAlives {
    requests: mpsc::Sender<LeaseKeepAliveRequest>,
    responses: Streaming<LeaseKeepAliveResponse>,
}

impl LeaseSession {
    /// Creates a client whose leases have a TTL of `ttl_seconds`.
    pub fn new(slot: ClientSlot, ttl_seconds: i64) -> Self {
        Self {
            lease: slot.client.lease,
            ttl_seconds,
            keep_alives: None,
            step: Step::Grant,
        }
    }

    async fn grant(&mut self) -> Result<i64, Status> {
        let request = LeaseGrantRequest {
            ttl: self.ttl_seconds,
            id: 0,
        };
        Ok(self.lease.lease_grant(request).await?.into_inner().id)
    }

    /// Renews a lease. After a stream error, the next call opens a new stream.
    async fn keep_alive(&mut self, id: i64) -> Result<(), Status> {
        let mut stream = match self.keep_alives.take() {
            Some(stream) => {
                let request = LeaseKeepAliveRequest { id };
                stream
                    .requests
                    .send(request)
                    .await
                    .map_err(|_| stream_closed())?;
                stream
            }
            // The server may send its response headers only after the first request. Opening the
            // stream waits for those headers, so the request must already be queued.
            None => self.open(LeaseKeepAliveRequest { id }).await?,
        };

        let response = stream
            .responses
            .message()
            .await?
            .ok_or_else(stream_closed)?;
        self.keep_alives = Some(stream);
        if response.ttl <= 0 {
            return Err(Status::not_found("the lease expired before its keep-alive"));
        }
        Ok(())
    }

    async fn open(&mut self, first: LeaseKeepAliveRequest) -> Result<KeepAlives, Status> {
        let (requests, queue) = mpsc::channel(KEEP_ALIVE_QUEUE);
        requests.send(first).await.map_err(|_| stream_closed())?;
        let stream = self
            .lease
            .lease_keep_alive(ReceiverStream::new(queue))
            .await?;
        Ok(KeepAlives {
            requests,
            responses: stream.into_inner(),
        })
    }
}

impl Session for LeaseSession {
    async fn send(&mut self, _index: u64) -> Result<usize, Status> {
        // After any failure, start over with a new lease.
        match std::mem::replace(&mut self.step, Step::Grant) {
            Step::Grant => {
                self.step = Step::KeepAlive(self.grant().await?);
                Ok(GRANT)
            }
            Step::KeepAlive(id) => {
                self.keep_alive(id).await?;
                self.step = Step::Revoke(id);
                Ok(KEEP_ALIVE)
            }
            Step::Revoke(id) => {
                self.lease.lease_revoke(LeaseRevokeRequest { id }).await?;
                Ok(REVOKE)
            }
        }
    }
}

fn stream_closed() -> Status {
    Status::unavailable("the server closed the keep-alive stream")
}
