//! Offers this member's state to a member whose disk lags.

use super::{OUTCOMES, REPORT_INTERVAL, generation_of};
use crate::pb::kvtool::raft::remote::v1::read_request::Read;
use crate::pb::kvtool::raft::remote::v1::{
    Applied, FollowRequest, Item, ProposeRequest, ProposeResponse, ReadRequest, ReadResponse,
    remote_server,
};
use crate::peer::raft::service::Service;
use crate::store::local::LocalView;
use crate::store::raft::decode;
use crate::store::{Consistency, Direction, PageLimit, StoreError};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use std::fmt::Display;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// After this long without a leader, this member may be cut off. It ends its reports, so that the
/// lagging member chooses another.
const LEADERLESS_MAX: Duration = Duration::from_secs(2);
/// Limits the threads that read for other members at once.
static READ_TASKS: Semaphore = Semaphore::const_new(8);
/// The most waiting reads of one view that such a thread takes at a time.
const READS_PER_TASK: usize = 32;

fn unavailable(error: impl Display) -> Status {
    Status::unavailable(error.to_string())
}

#[async_trait]
impl remote_server::Remote for Service {
    type FollowStream = BoxStream<Applied>;

    /// Reports the applied index and the changed keys, after each change and at least once in every
    /// `REPORT_INTERVAL`. The stream ends when this member can no longer offer its state.
    async fn follow(
        &self,
        request: Request<FollowRequest>,
    ) -> Result<Response<Self::FollowStream>, Status> {
        let from = self.admit(&request)?.from;
        let generation = Some(request.into_inner().generation);
        if generation != generation_of(&self.raft) || !self.raft.can_serve_peers() {
            return Err(unavailable("this member cannot offer its state"));
        }

        let start = (
            self.raft.clone(),
            self.raft.applied_changes(),
            Instant::now(),
        );
        let reports = stream::unfold(
            start,
            move |(raft, mut changes, mut leader_seen_at)| async move {
                let changed = tokio::time::timeout(REPORT_INTERVAL, changes.recv()).await;
                if raft.has_current_leader() {
                    leader_seen_at = Instant::now();
                }

                let mut report = Applied {
                    index: raft.progress().applied,
                    has_changes: changed.is_ok(),
                    ..Applied::default()
                };
                match changed {
                    Ok(Ok(Some(keys))) => report.keys = keys,
                    // Either the change names no keys, or this stream has missed some changes.
                    Ok(Ok(None) | Err(_)) => report.is_incomplete = true,
                    // Nothing has changed, so the report is only a heartbeat.
                    Err(_) => {}
                }

                let keeps_serving = raft.can_serve_peers()
                    && leader_seen_at.elapsed() < LEADERLESS_MAX
                    && !raft.members().borrow().was_removed(from);
                keeps_serving.then_some((Ok(report), (raft, changes, leader_seen_at)))
            },
        );
        Ok(Response::new(Box::pin(reports)))
    }

    type ReadStream = BoxStream<ReadResponse>;

    /// Serves one view. The first request opens it, and the first response gives its Raft index.
    /// Each later request is a read, and the responses come in the same order.
    async fn read(
        &self,
        request: Request<Streaming<ReadRequest>>,
    ) -> Result<Response<Self::ReadStream>, Status> {
        self.admit(&request)?;
        let mut requests = request.into_inner();
        let Some(Read::Open(open)) = requests.message().await?.and_then(|first| first.read) else {
            return Err(Status::invalid_argument("the stream does not open a view"));
        };

        let consistency = if open.is_linearizable {
            Consistency::Linearizable
        } else {
            Consistency::Serializable
        };
        let opened = self.raft.view_for_peer(consistency, open.index).await;
        let (view, index) = opened.map_err(unavailable)?;

        let first = ReadResponse {
            index,
            ..ReadResponse::default()
        };
        let later_responses = requests.ready_chunks(READS_PER_TASK).then(move |requests| {
            let view = view.clone();
            let respond =
                move |request: Result<_, Status>| read(&view, request?).map_err(unavailable);
            async move {
                let _permit = READ_TASKS.acquire().await;
                let respond_to_all = move || Vec::from_iter(requests.into_iter().map(respond));
                let responses = crate::runtime::task::spawn_blocking(respond_to_all).await;
                stream::iter(responses.unwrap_or_else(|error| vec![Err(unavailable(error))]))
            }
        });

        Ok(Response::new(Box::pin(
            stream::iter([Ok(first)]).chain(later_responses.flatten()),
        )))
    }

    /// Commits a batch for the lagging member, and returns the outcome with the applied index.
    async fn propose(
        &self,
        request: Request<ProposeRequest>,
    ) -> Result<Response<ProposeResponse>, Status> {
        self.admit(&request)?;
        let batch = decode(request.into_inner().batch, self.raft.limits().batch_bytes);
        let batch = batch.map_err(|error| Status::invalid_argument(error.to_string()))?;
        let result = self.raft.apply(batch).await;
        let outcome = OUTCOMES.into_iter().find(|(_, known)| *known == result);
        Ok(Response::new(ProposeResponse {
            outcome: outcome
                .map(|(outcome, _)| outcome)
                .unwrap_or_default()
                .into(),
            index: self.raft.progress().applied,
        }))
    }
}

fn read(view: &LocalView, request: ReadRequest) -> Result<ReadResponse, StoreError> {
    let mut response = ReadResponse::default();
    match request.read {
        Some(Read::Get(get)) => {
            for key in get.keys {
                let value = view.get(&key)?;
                // The client knows the keys, and matches the values by their order.
                let key = Bytes::new();
                response.items.push(Item { key, value });
            }
        }
        Some(Read::Scan(scan)) => {
            let limit = PageLimit {
                items: scan.items_max as usize,
                bytes: scan.bytes_max as usize,
            };
            let direction = if scan.is_backward {
                Direction::Backward
            } else {
                Direction::Forward
            };
            let page = view.scan(&scan.start, &scan.end, limit, direction)?;
            let item = |(key, value)| Item {
                key,
                value: Some(value),
            };
            response.items = page.items.into_iter().map(item).collect();
            response.more = page.more;
        }
        Some(Read::Open(_)) | None => return Err(StoreError::ViewExpired),
    }
    Ok(response)
}
