//! `etcdserverpb.Lease`.

use super::authenticate::{Door, credentials};
use super::{ending, until};
use crate::api::grpc::middleware::in_etcd_words;
use crate::api::server::Stopping;
use crate::error::Error;
use crate::pb::etcdserverpb::*;
use futures_util::StreamExt;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// Keep-alives of one stream under way; more are read when there are fewer. They go into the same commits: one
/// after the other, many leases would end before their turn comes.
const RENEWALS_MAX: usize = 256;
/// How long a lease with very many keys may take to end before its client has to ask again.
const ENDS_WITHIN: Duration = Duration::from_secs(5);

/// Leases.
pub struct Lease {
    door: Door,
    stopping: Stopping,
}

impl Lease {
    /// The service behind `door`; its streams end when the server stops.
    pub fn new(door: Door, stopping: Stopping) -> Self {
        Self { door, stopping }
    }
}

#[async_trait]
impl lease_server::Lease for Lease {
    async fn lease_grant(
        &self,
        request: Request<LeaseGrantRequest>,
    ) -> Result<Response<LeaseGrantResponse>, Status> {
        let instance = self.door.open(&request).await?;
        let answer = instance.lease_grant(request.into_inner()).await?;
        Ok(Response::new(answer))
    }

    async fn lease_revoke(
        &self,
        request: Request<LeaseRevokeRequest>,
    ) -> Result<Response<LeaseRevokeResponse>, Status> {
        let instance = self.door.open(&request).await?;
        let answer = instance.lease_revoke(request.into_inner()).await?;
        Ok(Response::new(answer))
    }

    type LeaseKeepAliveStream = BoxStream<LeaseKeepAliveResponse>;

    async fn lease_keep_alive(
        &self,
        request: Request<Streaming<LeaseKeepAliveRequest>>,
    ) -> Result<Response<Self::LeaseKeepAliveStream>, Status> {
        let door = self.door.clone();
        let ending = ending(request.metadata(), &self.door, &self.stopping);
        let credentials = Arc::new(credentials(request.metadata(), request.extensions()));
        let answers = request.into_inner().map(move |request| {
            let (door, credentials) = (door.clone(), credentials.clone());
            async move {
                let request = request.map_err(in_etcd_words)?;
                // A login may end before its streams.
                let instance = door.open_for(&credentials).await?;
                let begin = Instant::now();
                loop {
                    match instance.lease_keep_alive(request).await {
                        // It is over, and has more keys than end at once. The stream renews others, too.
                        Err(Error::Timeout) if begin.elapsed() < ENDS_WITHIN => {}
                        answer => return Ok(answer?),
                    }
                }
            }
        });
        // Answers come in the order of their requests.
        let answers = answers.buffered(RENEWALS_MAX);
        let end = async { ending.await.into() };
        Ok(Response::new(until(answers, end)))
    }

    async fn lease_time_to_live(
        &self,
        request: Request<LeaseTimeToLiveRequest>,
    ) -> Result<Response<LeaseTimeToLiveResponse>, Status> {
        let instance = self.door.open(&request).await?;
        let answer = instance.lease_time_to_live(request.into_inner()).await?;
        Ok(Response::new(answer))
    }

    async fn lease_leases(
        &self,
        request: Request<LeaseLeasesRequest>,
    ) -> Result<Response<LeaseLeasesResponse>, Status> {
        let instance = self.door.open(&request).await?;
        let answer = instance.lease_leases(request.into_inner()).await?;
        Ok(Response::new(answer))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::lease_server::Lease as _;
    use super::*;
    use crate::mvcc::{Instance, Options};
    use crate::store::{Store, memory::Memory};
    use prost::Message;
    use tonic_prost::ProstDecoder;

    #[tokio::test]
    async fn the_leases_of_a_stream_are_renewed_together() {
        const LEASES: i64 = 500;
        let store = Store::Memory(Memory::new());
        let instance = Instance::open(store, "test", Options::default());
        let instance = instance.await.unwrap();
        let mut sent = Vec::new();
        for id in 1..=LEASES {
            let grant = LeaseGrantRequest { id, ttl: 100 };
            instance.lease_grant(grant).await.unwrap();
            let message = LeaseKeepAliveRequest { id }.encode_to_vec();
            sent.push(0);
            sent.extend((message.len() as u32).to_be_bytes());
            sent.extend(message);
        }
        let sent = axum::body::Body::from(sent);
        let requests = Streaming::new_request(ProstDecoder::default(), sent, None, None);
        let (_stop, stopping) = Stopping::new();
        let leases = Lease::new(Door::new(instance.clone()), stopping);
        let batches = || instance.state().batch.sequence;
        let before = batches();
        let answers = leases.lease_keep_alive(Request::new(requests)).await;
        let answers = answers.unwrap().into_inner();
        let renewed: Vec<_> = answers.map(|answer| answer.unwrap().id).collect().await;
        assert_eq!(renewed, Vec::from_iter(1..=LEASES));
        assert!(batches() - before < 50, "{}", batches() - before);
        instance.close().await;
    }
}
