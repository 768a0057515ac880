//! The operations sent to both servers, and their normalized results.

use crate::support::client::Client;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::range_request::SortTarget;
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::response_op::Response;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::KeyValue;
use std::collections::BTreeMap;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

/// One step of a run.
#[derive(Debug, Clone)]
pub enum Operation {
    Range(RangeRequest),
    RangeStream(RangeRequest),
    Put(PutRequest),
    Delete(DeleteRangeRequest),
    Txn(TxnRequest),
    Compact(CompactionRequest),
    Grant(LeaseGrantRequest),
    Revoke(LeaseRevokeRequest),
    TimeToLive(LeaseTimeToLiveRequest),
    KeepAlive(LeaseKeepAliveRequest),
    Leases(LeaseLeasesRequest),
    HashKv(HashKvRequest),
    Alarm(AlarmRequest),
    /// Creates a watcher on the given stream.
    Watch(usize, WatchCreateRequest),
    /// Cancels a watcher on the given stream.
    Unwatch(usize, WatchCancelRequest),
    /// Requests progress on the given stream.
    Progress(usize),
    /// Waits until all watchers have caught up, and compares their events.
    Settle,
}

impl Operation {
    /// Returns the name used in the run's statistics.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Range(_) => "range",
            Self::RangeStream(_) => "range-stream",
            Self::Put(_) => "put",
            Self::Delete(_) => "delete",
            Self::Txn(_) => "txn",
            Self::Compact(_) => "compact",
            Self::Grant(_) => "lease-grant",
            Self::Revoke(_) => "lease-revoke",
            Self::TimeToLive(_) => "lease-ttl",
            Self::KeepAlive(_) => "lease-keepalive",
            Self::Leases(_) => "leases",
            Self::HashKv(_) => "hashkv",
            Self::Alarm(_) => "alarm",
            Self::Watch(..) => "watch",
            Self::Unwatch(..) => "unwatch",
            Self::Progress(_) => "progress",
            Self::Settle => "settle",
        }
    }
}

/// A server's response or error, without the parts that may differ between servers.
#[derive(Debug, Clone, PartialEq)]
pub enum Reply {
    Range(RangeResponse),
    Put(PutResponse),
    Delete(DeleteRangeResponse),
    Txn(TxnResponse),
    Compact(CompactionResponse),
    Grant(LeaseGrantResponse),
    Revoke(LeaseRevokeResponse),
    TimeToLive(LeaseTimeToLiveResponse),
    KeepAlive(LeaseKeepAliveResponse),
    Leases(LeaseLeasesResponse),
    HashKv(HashKvResponse),
    Alarm(AlarmResponse),
    /// The response to a request on a watch stream.
    Watch(WatchResponse),
    Nothing,
    Refused {
        code: Code,
        message: String,
    },
}

/// Allowed difference between the remaining lease TTLs of the two servers.
const TTL_TOLERANCE_SECONDS: i64 = 2;

impl Reply {
    /// Returns the revision in the header, or 0 if there is none.
    pub fn revision(&self) -> i64 {
        let header = match self {
            Self::Range(response) => &response.header,
            Self::Put(response) => &response.header,
            Self::Delete(response) => &response.header,
            Self::Txn(response) => &response.header,
            Self::Compact(response) => &response.header,
            Self::Grant(response) => &response.header,
            Self::Revoke(response) => &response.header,
            Self::TimeToLive(response) => &response.header,
            Self::KeepAlive(response) => &response.header,
            Self::Leases(response) => &response.header,
            Self::HashKv(response) => &response.header,
            Self::Alarm(response) => &response.header,
            Self::Watch(response) => &response.header,
            Self::Nothing | Self::Refused { .. } => &None,
        };
        header.as_ref().map_or(0, |header| header.revision)
    }

    /// Returns whether two replies match.
    pub fn same_as(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::TimeToLive(left), Self::TimeToLive(right)) => {
                let mut left = left.clone();
                if (left.ttl - right.ttl).abs() <= TTL_TOLERANCE_SECONDS {
                    left.ttl = right.ttl;
                }
                left == *right
            }
            (left, right) => left == right,
        }
    }
}

/// The connection to one of the two servers.
pub struct Target {
    client: Client,
    keep_alive: mpsc::Sender<LeaseKeepAliveRequest>,
    kept_alive: Streaming<LeaseKeepAliveResponse>,
}

impl Target {
    /// Opens the streams that stay open for the whole run.
    pub async fn new(client: Client) -> Result<Self, Status> {
        let (keep_alive, requests) = mpsc::channel(1);
        // A server may delay its headers until the first response, so send a request before
        // awaiting the stream.
        let first = LeaseKeepAliveRequest { id: i64::MAX };
        keep_alive.send(first).await.expect("the receiver is alive");
        let mut kept_alive = client
            .clone()
            .lease
            .lease_keep_alive(ReceiverStream::new(requests))
            .await?
            .into_inner();
        kept_alive.message().await?;
        Ok(Self {
            client,
            keep_alive,
            kept_alive,
        })
    }

    /// Executes an operation. Watch operations are ignored.
    pub async fn execute(&mut self, operation: &Operation) -> Reply {
        match self.call(operation.clone()).await {
            Ok(response) => response,
            Err(status) => Reply::Refused {
                code: status.code(),
                message: status.message().to_owned(),
            },
        }
    }

    async fn call(&mut self, operation: Operation) -> Result<Reply, Status> {
        let client = &mut self.client;
        Ok(match operation {
            Operation::Range(request) => {
                let values = self.hidden_values(&request).await?;
                let response = self.client.kv.range(request.clone()).await?;
                Reply::Range(normalize_range(&request, response.into_inner(), &values))
            }
            Operation::RangeStream(request) => {
                let values = self.hidden_values(&request).await?;
                let response = self.range_stream(request.clone()).await?;
                Reply::Range(normalize_range(&request, response, &values))
            }
            Operation::Put(request) => {
                let mut response = client.kv.put(request).await?.into_inner();
                mask(&mut response.header);
                Reply::Put(response)
            }
            Operation::Delete(request) => {
                let mut response = client.kv.delete_range(request).await?.into_inner();
                mask(&mut response.header);
                Reply::Delete(response)
            }
            Operation::Txn(request) => {
                let response = client.kv.txn(request.clone()).await?.into_inner();
                Reply::Txn(normalize_txn(&request, response))
            }
            Operation::Compact(request) => {
                let mut response = client.kv.compact(request).await?.into_inner();
                mask(&mut response.header);
                Reply::Compact(response)
            }
            Operation::Grant(request) => {
                let mut response = client.lease.lease_grant(request).await?.into_inner();
                mask(&mut response.header);
                Reply::Grant(response)
            }
            Operation::Revoke(request) => {
                let mut response = client.lease.lease_revoke(request).await?.into_inner();
                mask(&mut response.header);
                Reply::Revoke(response)
            }
            Operation::TimeToLive(request) => {
                let response = client.lease.lease_time_to_live(request).await?;
                let mut response = response.into_inner();
                mask(&mut response.header);
                // etcd returns the keys of a lease in arbitrary order.
                response.keys.sort();
                Reply::TimeToLive(response)
            }
            Operation::KeepAlive(request) => {
                let sent = self.keep_alive.send(request).await;
                sent.map_err(|_| Status::internal("the keep-alive stream is gone"))?;
                let response = self.kept_alive.message().await?;
                let mut response = response.ok_or_else(|| Status::internal("no response"))?;
                mask(&mut response.header);
                Reply::KeepAlive(response)
            }
            Operation::Leases(request) => {
                let mut response = client.lease.lease_leases(request).await?.into_inner();
                mask(&mut response.header);
                // Leases are ordered by deadline, which differs slightly between the servers.
                response.leases.sort_by_key(|lease| lease.id);
                Reply::Leases(response)
            }
            Operation::HashKv(request) => {
                let mut response = client.maintenance.hash_kv(request).await?.into_inner();
                mask(&mut response.header);
                Reply::HashKv(response)
            }
            Operation::Alarm(request) => {
                let mut response = client.maintenance.alarm(request).await?.into_inner();
                mask(&mut response.header);
                response
                    .alarms
                    .sort_by_key(|alarm| (alarm.member_id, alarm.alarm));
                Reply::Alarm(response)
            }
            Operation::Watch(..)
            | Operation::Unwatch(..)
            | Operation::Progress(_)
            | Operation::Settle => Reply::Nothing,
        })
    }

    /// Merges the chunks of a range stream. Only the last chunk may set the header, `count` and
    /// `more`, and a chunk that reaches the limit must be the last.
    async fn range_stream(&mut self, request: RangeRequest) -> Result<RangeResponse, Status> {
        let limit = usize::try_from(request.limit).unwrap_or_default();
        let mut chunks = self.client.kv.range_stream(request).await?.into_inner();
        let mut whole = RangeResponse::default();
        while let Some(chunk) = chunks.message().await? {
            let chunk = chunk
                .range_response
                .ok_or_else(|| Status::internal("an empty chunk"))?;
            let is_full = limit > 0 && whole.kvs.len() >= limit;
            if is_full || whole.header.is_some() || whole.count != 0 || whole.more {
                return Err(Status::internal("a chunk after the final one"));
            }
            whole.kvs.extend(chunk.kvs);
            whole.header = chunk.header;
            whole.count = chunk.count;
            whole.more = chunk.more;
        }
        Ok(whole)
    }

    /// Fetches the values by which a keys-only response is sorted.
    async fn hidden_values(
        &mut self,
        request: &RangeRequest,
    ) -> Result<BTreeMap<Bytes, Bytes>, Status> {
        if !request.keys_only || request.sort_target != SortTarget::Value as i32 {
            return Ok(BTreeMap::new());
        }
        let shown = RangeRequest {
            keys_only: false,
            limit: 0,
            ..request.clone()
        };
        let response = self.client.kv.range(shown).await?.into_inner();
        let pairs = response.kvs.into_iter().map(|kv| (kv.key, kv.value));
        Ok(pairs.collect())
    }
}

/// Clears the header fields that identify the server.
pub fn mask(header: &mut Option<ResponseHeader>) {
    if let Some(header) = header {
        header.cluster_id = 0;
        header.member_id = 0;
        header.raft_term = 0;
    }
}

fn normalize_range(
    request: &RangeRequest,
    mut response: RangeResponse,
    hidden: &BTreeMap<Bytes, Bytes>,
) -> RangeResponse {
    mask(&mut response.header);
    normalize_ties(request, &mut response, hidden);
    response
}

fn normalize_txn(request: &TxnRequest, mut response: TxnResponse) -> TxnResponse {
    mask(&mut response.header);
    let branch = if response.succeeded {
        &request.success
    } else {
        &request.failure
    };
    for (request, response) in branch.iter().zip(&mut response.responses) {
        match (&request.request, &mut response.response) {
            (Some(Request::RequestRange(request)), Some(Response::ResponseRange(response))) => {
                mask(&mut response.header);
                normalize_ties(request, response, &BTreeMap::new());
            }
            (_, Some(Response::ResponsePut(response))) => mask(&mut response.header),
            (_, Some(Response::ResponseDeleteRange(response))) => mask(&mut response.header),
            (Some(Request::RequestTxn(request)), Some(Response::ResponseTxn(response))) => {
                *response = normalize_txn(request, std::mem::take(response));
            }
            _ => {}
        }
    }
    response
}

/// Normalizes keys that tie in the sort order, which etcd leaves unspecified. Ties are sorted by
/// key. If the limit may have cut through a tie, only the number of those keys is kept.
fn normalize_ties(
    request: &RangeRequest,
    response: &mut RangeResponse,
    hidden: &BTreeMap<Bytes, Bytes>,
) {
    let target = request.sort_target;
    if target == SortTarget::Key as i32 {
        return;
    }
    let attribute = |kv: &KeyValue| match SortTarget::try_from(target) {
        Ok(SortTarget::Version) => (kv.version, Bytes::new()),
        Ok(SortTarget::Create) => (kv.create_revision, Bytes::new()),
        Ok(SortTarget::Mod) => (kv.mod_revision, Bytes::new()),
        Ok(SortTarget::Value) => (0, hidden.get(&kv.key).unwrap_or(&kv.value).clone()),
        Ok(SortTarget::Key) | Err(_) => (0, Bytes::new()),
    };
    for run in response
        .kvs
        .chunk_by_mut(|left, right| attribute(left) == attribute(right))
    {
        run.sort_by(|left, right| left.key.cmp(&right.key));
    }
    if response.more
        && let Some(last) = response.kvs.last().map(&attribute)
    {
        for kv in &mut response.kvs {
            if attribute(kv) == last {
                *kv = KeyValue {
                    version: last.0,
                    value: last.1.clone(),
                    ..KeyValue::default()
                };
            }
        }
    }
}
