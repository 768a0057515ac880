//! `etcdserverpb.Lease`.

use super::authenticate::{Authenticator, credentials};
use super::{termination, until};
use crate::api::grpc::conventions::to_etcd_status;
use crate::api::grpc::outage::{CallFacts, RENEWALS};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::net::shutdown::Stopping;
use crate::pb::etcdserverpb::*;
use futures_util::StreamExt;
use prost::Message;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout_at};
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// Maximum number of in-flight keep-alives per stream. They share a read index or a commit;
/// renewed one at a time, many leases would expire while queued.
const RENEWALS_MAX: usize = 2048;
/// The pause between the attempts of a renewal that waits for a leader.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How long a keep-alive waits for an expired lease with many keys to be revoked before the client
/// must retry.
const REVOCATION_WAIT: Duration = Duration::from_secs(5);

/// The lease service.
pub struct Lease {
    authenticator: Authenticator,
    stopping: Stopping,
}

impl Lease {
    /// Creates the service. Its streams end when the server shuts down.
    pub fn new(authenticator: Authenticator, stopping: Stopping) -> Self {
        Self {
            authenticator,
            stopping,
        }
    }
}

#[async_trait]
impl lease_server::Lease for Lease {
    async fn lease_grant(
        &self,
        request: Request<LeaseGrantRequest>,
    ) -> Result<Response<LeaseGrantResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.lease_grant(request.into_inner()).await?;
        Ok(Response::new(response))
    }

    async fn lease_revoke(
        &self,
        request: Request<LeaseRevokeRequest>,
    ) -> Result<Response<LeaseRevokeResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.lease_revoke(request.into_inner()).await?;
        Ok(Response::new(response))
    }

    type LeaseKeepAliveStream = BoxStream<LeaseKeepAliveResponse>;

    async fn lease_keep_alive(
        &self,
        request: Request<Streaming<LeaseKeepAliveRequest>>,
    ) -> Result<Response<Self::LeaseKeepAliveStream>, Status> {
        let authenticator = self.authenticator.clone();
        let termination_error =
            termination(request.metadata(), &self.authenticator, &self.stopping);
        let call = CallFacts::of(RENEWALS, request.metadata().as_ref());
        let credentials = Arc::new(credentials(request.metadata(), request.extensions()));

        let responses = request.into_inner().map(move |request| {
            let authenticator = authenticator.clone();
            let credentials = credentials.clone();
            async move {
                let request = request.map_err(to_etcd_status)?;
                // Authenticate each request, since a token may expire before the stream ends.
                let instance = authenticator.open_for(&credentials).await?;
                Ok(renew(&instance, request, call).await?)
            }
        });

        // Responses are sent in request order.
        let responses = responses.buffered(RENEWALS_MAX);

        let refusal = refusal_when_cut_off(self.authenticator.clone(), call);
        let end = async move {
            tokio::select! {
                biased;
                Some(error) = refusal => error.into(),
                error = termination_error => error.into(),
            }
        };
        Ok(Response::new(until(responses, end)))
    }

    async fn lease_time_to_live(
        &self,
        request: Request<LeaseTimeToLiveRequest>,
    ) -> Result<Response<LeaseTimeToLiveResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.lease_time_to_live(request.into_inner()).await?;
        let memory = &instance.resources().memory;
        memory.admit_response(response.encoded_len())?;
        Ok(Response::new(response))
    }

    async fn lease_leases(
        &self,
        request: Request<LeaseLeasesRequest>,
    ) -> Result<Response<LeaseLeasesResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let response = instance.lease_leases(request.into_inner()).await?;
        let memory = &instance.resources().memory;
        memory.admit_response(response.encoded_len())?;
        Ok(Response::new(response))
    }
}

/// Renews a lease for one request of a keep-alive stream. An error ends the whole stream, which
/// also renews other leases, so two transient errors are retried here.
async fn renew(
    instance: &Instance,
    request: LeaseKeepAliveRequest,
    call: CallFacts,
) -> Result<LeaseKeepAliveResponse, Error> {
    let started_at = Instant::now();
    loop {
        match instance.lease_keep_alive(request).await {
            // The lease has expired, and its revocation has not deleted all of its keys yet.
            Err(Error::Timeout) if started_at.elapsed() < REVOCATION_WAIT => {}
            // This client changes its endpoint only after a timeout, so the renewal must not fail
            // sooner. But renewals share reads, and this one may have joined a read that had nearly
            // timed out. Keep trying for the rest of its own timeout.
            Err(Error::NoLeader) if call.needs_timeout() => {
                let deadline = started_at + instance.options().request_timeout;
                let retries = timeout_at(deadline.into(), renew_with_leader(instance, request));
                return Box::pin(retries).await.unwrap_or(Err(Error::NoLeader));
            }
            response => return response,
        }
    }
}

/// Waits until this server is cut off, and yields the error that sends the client to another server
/// before its leases expire. Yields `None` if the stream should stay open instead.
async fn refusal_when_cut_off(authenticator: Authenticator, call: CallFacts) -> Option<Error> {
    let error = call.end_of_renewals()?;
    authenticator.cut_off(Duration::ZERO).await;
    // A proxy that receives nothing from its source may still renew leases there.
    authenticator.is_cut_off().then_some(error)
}

/// Repeats a renewal until there is a leader.
async fn renew_with_leader(
    instance: &Instance,
    request: LeaseKeepAliveRequest,
) -> Result<LeaseKeepAliveResponse, Error> {
    loop {
        sleep(RETRY_PAUSE).await;
        match instance.lease_keep_alive(request).await {
            Err(Error::NoLeader) => {}
            response => return response,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::lease_server::Lease as _;
    use super::*;
    use crate::mvcc::Options;
    use crate::store::{Store, memory::Memory};
    use tonic_prost::ProstDecoder;

    #[tokio::test]
    async fn keep_alives_on_one_stream_are_batched() {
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
        let leases = Lease::new(Authenticator::new(instance.clone()), stopping);
        let batches = || instance.state().batch.sequence;
        let before = batches();
        let responses = leases.lease_keep_alive(Request::new(requests)).await;
        let responses = responses.unwrap().into_inner();
        let renewed: Vec<_> = responses
            .map(|response| response.unwrap().id)
            .collect()
            .await;
        assert_eq!(renewed, Vec::from_iter(1..=LEASES));
        assert!(batches() - before < 50, "{}", batches() - before);
        instance.close().await;
    }
}
