//! `v3electionpb.Election`. The candidate with the oldest key is the leader, and the key holds the
//! proclaimed value.

use super::authenticate::Authenticator;
use super::{until, waiters};
use crate::error::{Error, Result};
use crate::mvcc::Instance;
use crate::net::shutdown::Stopping;
use crate::pb::etcdserverpb::range_request::SortOrder;
use crate::pb::etcdserverpb::request_op::Request as Op;
use crate::pb::etcdserverpb::{ResponseHeader, TxnRequest, WatchCreateRequest};
use crate::pb::mvccpb::KeyValue;
use crate::pb::mvccpb::event::EventType;
use crate::pb::v3electionpb::*;
use bytes::Bytes;
use futures_util::StreamExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, async_trait};

/// Number of leader updates buffered for an observer before the sender blocks.
const UNREAD_LEADERS_MAX: usize = 16;

/// Elections among holders of leases.
pub struct Election {
    authenticator: Authenticator,
    stopping: Stopping,
}

impl Election {
    /// Creates the service. Waiting calls end when the server shuts down.
    pub fn new(authenticator: Authenticator, stopping: Stopping) -> Self {
        Self {
            authenticator,
            stopping,
        }
    }
}

/// Creates the candidate's key unless it exists, and waits until that key is the oldest.
async fn campaign(
    authenticator: &Authenticator,
    instance: &Instance,
    request: CampaignRequest,
) -> Result<CampaignResponse> {
    let CampaignRequest { name, lease, value } = request;
    let lease = waiters::supplied_or_new_lease(instance, lease).await?;
    let key = waiters::key(&name, lease);

    let create_or_read = TxnRequest {
        compare: vec![waiters::is_created_at(&key, 0)],
        success: waiters::ops([waiters::put(&key, value.clone(), lease)]),
        failure: waiters::ops([Op::RequestRange(waiters::get(&key))]),
    };
    let response = instance.txn(create_or_read).await?;

    let instance = &instance.long_lived();
    // The transaction has read the key only if an earlier call with this lease created it.
    let existing = waiters::first_key_read(&response, 0);
    let rev = match existing {
        Some(existing) => existing.create_revision,
        None => waiters::revision(response.header.as_ref()),
    };
    let waiter = waiters::WaiterGuard::new(authenticator, &key, rev);
    let leader = LeaderKey {
        name,
        key,
        rev,
        lease,
    };
    if existing.is_some_and(|existing| existing.value != value) {
        proclaim(instance, &leader, lease, value).await?;
    }

    let prefix = waiters::prefix(&leader.name);
    // Unlike etcd, check that the key still exists.
    let elected = waiters::acquire(instance, &prefix, &leader.key, rev, Error::NotElected).await;
    // An error ends the call but not the candidacy, which an earlier call may have won. A candidate
    // that has lost its permissions is removed so that it does not block others.
    if !matches!(elected, Err(Error::PermissionDenied | Error::UserEmpty)) {
        waiter.disarm();
    }
    elected?;

    Ok(CampaignResponse {
        header: response.header,
        leader: Some(leader),
    })
}

/// Writes `value` to the key of `leader`. Fails if that key has been deleted or created again.
async fn proclaim(
    instance: &Instance,
    leader: &LeaderKey,
    lease: i64,
    value: Bytes,
) -> Result<Option<ResponseHeader>> {
    let request = TxnRequest {
        compare: vec![waiters::is_created_at(&leader.key, leader.rev)],
        success: waiters::ops([waiters::put(&leader.key, value, lease)]),
        failure: Vec::new(),
    };
    let response = instance.txn(request).await?;
    if !response.succeeded {
        return Err(Error::NotElected);
    }
    Ok(response.header)
}

/// Sends each leader and its proclaimed values until the receiver is dropped.
async fn observe(
    mut instance: Instance,
    name: &[u8],
    leaders: &mpsc::Sender<Result<LeaderResponse, Status>>,
) -> Result<()> {
    let prefix = waiters::prefix(name);
    // Returns false if the receiver has been dropped.
    let send = async |header, kv| {
        let kv = Some(kv);
        leaders
            .send(Ok(LeaderResponse { header, kv }))
            .await
            .is_ok()
    };

    loop {
        let oldest_key = waiters::first_by_age(&prefix, SortOrder::Ascend, 0);
        let range_end = oldest_key.range_end.clone();
        let mut candidates = instance.range(oldest_key).await?;
        instance = instance.long_lived();
        let (header, kv) = match candidates.kvs.pop() {
            Some(kv) => (candidates.header, kv),
            None => {
                // There is no candidate, so the first one to arrive will be the leader.
                let watch_request = WatchCreateRequest {
                    key: prefix.clone(),
                    range_end,
                    start_revision: waiters::revision(candidates.header.as_ref()),
                    ..WatchCreateRequest::default()
                };
                let (header, kv) = first_put(&instance, watch_request).await?;
                // The caller may have lost read permission while waiting.
                instance.range(waiters::get(&kv.key)).await?;
                (header, kv)
            }
        };

        let watch_request = WatchCreateRequest {
            key: kv.key.clone(),
            start_revision: waiters::revision(header.as_ref()) + 1,
            ..WatchCreateRequest::default()
        };
        if !send(header, kv).await {
            return Ok(());
        }

        // Report the leader's proclamations until its key is deleted.
        let mut responses = Box::pin(waiters::watch(&instance, watch_request));
        'leader: while let Some(response) = responses.next().await {
            let response = response?;
            for event in response.events {
                if event.r#type() == EventType::Delete {
                    break 'leader;
                }
                if let Some(kv) = event.kv
                    && !send(response.header, kv).await
                {
                    return Ok(());
                }
            }
        }
    }
}

/// Waits for the first key that is written.
async fn first_put(
    instance: &Instance,
    watch_request: WatchCreateRequest,
) -> Result<(Option<ResponseHeader>, KeyValue)> {
    let mut responses = Box::pin(waiters::watch(instance, watch_request));
    while let Some(response) = responses.next().await {
        let response = response?;
        let mut events = response.events.into_iter();
        let put = events.find(|event| event.r#type() == EventType::Put);
        if let Some(kv) = put.and_then(|event| event.kv) {
            // The same response may contain later events.
            let revision = kv.mod_revision;
            let header = response
                .header
                .map(|header| ResponseHeader { revision, ..header });
            return Ok((header, kv));
        }
    }
    Err(Error::Stopped)
}

#[async_trait]
impl election_server::Election for Election {
    async fn campaign(
        &self,
        request: Request<CampaignRequest>,
    ) -> Result<Response<CampaignResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let elected = campaign(&self.authenticator, &instance, request.into_inner());
        let response = tokio::select! {
            response = elected => response.map_err(waiters::to_unknown_status)?,
            () = self.stopping.wait() => return Err(Error::Stopped.into()),
        };
        Ok(Response::new(response))
    }

    async fn proclaim(
        &self,
        request: Request<ProclaimRequest>,
    ) -> Result<Response<ProclaimResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let ProclaimRequest { leader, value } = request.into_inner();
        let leader = leader.ok_or(Error::NoLeaderKey)?;
        let lease = waiters::supplied_or_new_lease(&instance, leader.lease).await;
        let lease = lease.map_err(waiters::to_unknown_status)?;
        let header = proclaim(&instance, &leader, lease, value).await;
        let header = header.map_err(waiters::to_unknown_status)?;
        Ok(Response::new(ProclaimResponse { header }))
    }

    async fn leader(
        &self,
        request: Request<LeaderRequest>,
    ) -> Result<Response<LeaderResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let prefix = waiters::prefix(&request.into_inner().name);
        let oldest_key = waiters::first_by_age(&prefix, SortOrder::Ascend, 0);
        let mut candidates = instance
            .range(oldest_key)
            .await
            .map_err(waiters::to_unknown_status)?;
        let kv = candidates.kvs.pop().ok_or(Error::NobodyElected)?;
        Ok(Response::new(LeaderResponse {
            header: candidates.header,
            kv: Some(kv),
        }))
    }

    type ObserveStream = BoxStream<LeaderResponse>;

    async fn observe(
        &self,
        request: Request<LeaderRequest>,
    ) -> Result<Response<Self::ObserveStream>, Status> {
        let (leaders, receiver) = mpsc::channel(UNREAD_LEADERS_MAX);
        let instance = self.authenticator.open(&request).await?;
        crate::runtime::task::spawn(async move {
            let name = request.into_inner().name;
            let observed = tokio::select! {
                observed = observe(instance, &name, &leaders) => observed,
                () = leaders.closed() => return,
            };
            // As with etcd, the stream just ends.
            if let Err(error) = observed {
                tracing::debug!(%error, "election observe stream ended with an error");
            }
        });

        let stopped = self.stopping.clone();
        let end = async move {
            stopped.wait().await;
            Error::Stopped.into()
        };
        Ok(Response::new(until(ReceiverStream::new(receiver), end)))
    }

    async fn resign(
        &self,
        request: Request<ResignRequest>,
    ) -> Result<Response<ResignResponse>, Status> {
        let instance = self.authenticator.open(&request).await?;
        let leader = request.into_inner().leader.ok_or(Error::NoLeaderKey)?;
        let request = TxnRequest {
            compare: vec![waiters::is_created_at(&leader.key, leader.rev)],
            success: waiters::ops([Op::RequestDeleteRange(waiters::delete(&leader.key))]),
            failure: Vec::new(),
        };
        let response = instance.txn(request).await;
        let header = response.map_err(waiters::to_unknown_status)?.header;
        Ok(Response::new(ResignResponse { header }))
    }
}
