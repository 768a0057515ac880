//! The peer ports of a server that has a member ID, but belongs to no cluster yet. It describes
//! itself as the only member of cluster 0, and rejects all other calls.

use super::listener::LIMITS;
use super::report::{Described, Report};
use crate::api::transport::Transport;
use crate::api::transport::listener::{Listener, connections};
use crate::pb::kvtool::raft::v1::raft_server::{self, RaftServer};
use crate::pb::kvtool::raft::v1::{
    Chunk, DescribeRequest, Description, End, Frame, HashAnswer, HashRequest, Wanted,
};
use crate::store::raft::{Management, Member};
use std::convert::Infallible;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tonic::codegen::BoxStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// Announces `own` on the peer ports until the future is dropped.
pub(crate) async fn serve_waiting(
    listeners: &[Listener],
    own: Member,
    has_data: bool,
    management: Arc<Management>,
) -> Infallible {
    let listeners = listeners.iter().filter_map(Listener::again).collect();
    let connections = connections(listeners, LIMITS.max_connections);
    let service = Waiting {
        own,
        has_data,
        management,
    };
    let routes = Routes::new(RaftServer::new(service));
    Transport::new(&LIMITS)
        .serve(routes, connections, pending::<()>())
        .await;
    pending().await
}

struct Waiting {
    own: Member,
    has_data: bool,
    management: Arc<Management>,
}

fn not_a_member() -> Status {
    Status::unavailable("this server is waiting to become a member")
}

#[async_trait]
impl raft_server::Raft for Waiting {
    type CarryStream = BoxStream<End>;

    async fn carry(
        &self,
        _: Request<Streaming<Frame>>,
    ) -> Result<Response<Self::CarryStream>, Status> {
        Err(not_a_member())
    }

    type InstallStream = BoxStream<Wanted>;

    async fn install(
        &self,
        _: Request<Streaming<Chunk>>,
    ) -> Result<Response<Self::InstallStream>, Status> {
        Err(not_a_member())
    }

    async fn hash(&self, _: Request<HashRequest>) -> Result<Response<HashAnswer>, Status> {
        Err(not_a_member())
    }

    async fn describe(&self, _: Request<DescribeRequest>) -> Result<Response<Description>, Status> {
        let report = Report {
            desired: self.management.desired.load(Ordering::Relaxed),
            has_data: self.has_data,
            ..Report::default()
        };
        Ok(Described::of_waiting(&self.own, report).response(false))
    }
}
