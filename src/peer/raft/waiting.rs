//! The peer ports of a server that runs no member. It describes its stopped member, or else itself as
//! the only member of cluster 0, and rejects all other calls.

use super::listener::LIMITS;
use super::report::{Described, note_caller};
use crate::net::transport::Transport;
use crate::net::transport::acceptor::Acceptor;
use crate::pb::kvtool::raft::v1::raft_server::{self, RaftServer};
use crate::pb::kvtool::raft::v1::{
    Chunk, DescribeRequest, Description, End, Frame, HashAnswer, HashRequest, Wanted,
};
use crate::store::raft::Management;
use std::future::pending;
use std::sync::Arc;
use tokio::sync::watch;
use tonic::codegen::BoxStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// Announces `described` on the peer ports until the future is dropped.
pub(crate) async fn serve_waiting(
    ports: &Acceptor,
    described: watch::Receiver<Described>,
    management: Arc<Management>,
) -> ! {
    let connections = ports.connections(LIMITS.max_connections);
    let service = Waiting {
        described,
        management,
    };
    let routes = Routes::new(RaftServer::new(service));
    Transport::new(&LIMITS)
        .serve(routes, connections, pending::<()>())
        .await;
    pending().await
}

struct Waiting {
    described: watch::Receiver<Described>,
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

    async fn describe(
        &self,
        request: Request<DescribeRequest>,
    ) -> Result<Response<Description>, Status> {
        let mut described = self.described.borrow().clone();
        described.report.complete(&self.management);
        let caller = note_caller(&request, Some(&self.management));
        Ok(described.response(caller.unwrap_or_default(), false))
    }
}
