//! What other members send.

use super::stream::OTHER_CLUSTER;
use super::{
    FRAME_BYTES_MAX, GOODBYE, Network, PEER_URLS, Route, STARTED, Traffic, removal, snapshot, wire,
};
use crate::api::forward::Taking;
use crate::pb::kvtool::raft::v1::{
    Chunk, DescribeRequest, Description, End, Frame, HashAnswer, HashRequest, Wanted, raft_server,
};
use crate::store::raft::eraftpb::Message;
use crate::store::raft::{Members, Raft};
use futures_util::stream;
use protobuf::Message as _;
use raft_server::RaftServer;
use std::sync::{Arc, Weak};
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// The service for the other members of a group.
pub(super) fn service(
    raft: &Raft,
    taking: &Taking,
    network: &Arc<Network>,
    traffic: &Arc<Traffic>,
) -> RaftServer<Service> {
    let service = Service {
        raft: raft.clone(),
        taking: taking.clone(),
        network: Arc::downgrade(network),
        traffic: traffic.clone(),
    };
    RaftServer::new(service).max_decoding_message_size(FRAME_BYTES_MAX)
}

/// `kvtool.raft.v1.Raft`.
pub(super) struct Service {
    raft: Raft,
    taking: Taking,
    /// Ends with the store, whoever still calls.
    network: Weak<Network>,
    traffic: Arc<Traffic>,
}

impl Service {
    /// Whose messages these are, if they may come; what is refused here is refused for good.
    fn admit<T>(&self, request: &Request<T>) -> Result<Route, Status> {
        let route = Route::read(request.metadata());
        let route = route.ok_or_else(|| Status::invalid_argument("the stream has no sender"))?;
        let members = self.raft.members();
        let members = members.borrow();
        let Route {
            cluster_id,
            from,
            to,
        } = route;
        let refusal = if cluster_id != members.cluster_id {
            let own = members.cluster_id;
            format!("{OTHER_CLUSTER} {own:x}, and {cluster_id:x} was meant")
        } else if to != self.raft.id() {
            let own = self.raft.id();
            format!("this is the member {own:x}, and {to:x} was meant")
        } else if members.was_removed(from) {
            return Err(Status::permission_denied(removal(from)));
        } else {
            return Ok(route);
        };
        tracing::warn!(from = format!("{from:x}"), "refused a member: {refusal}");
        Err(Status::failed_precondition(refusal))
    }
}

#[async_trait]
impl raft_server::Raft for Service {
    type CarryStream = BoxStream<End>;

    async fn carry(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Self::CarryStream>, Status> {
        let route = self.admit(&request)?;
        if request.metadata().get(STARTED).is_some() {
            // Before the first message: a member that has forgotten its votes must give none.
            let remembered = self.raft.remember().await;
            remembered.map_err(Status::failed_precondition)?;
        }
        if let Some(network) = self.network.upgrade()
            && let Some(urls) = request.metadata().get(PEER_URLS)
            && let Ok(urls) = urls.to_str()
            && !urls.is_empty()
        {
            let urls = urls.split(',').map(str::to_owned).collect();
            network.introduce(route.from, urls);
        }
        let (raft, traffic) = (self.raft.clone(), self.traffic.clone());
        let gone = gone(raft.members(), route.from);
        let taking = take(raft, route, traffic, request.into_inner());
        let end = async move {
            tokio::select! {
                ended = taking => ended,
                () = gone => Ok(End {}),
            }
        };
        // The answer is the end alone, and taking ends with the connection.
        Ok(Response::new(Box::pin(stream::once(end))))
    }

    type InstallStream = BoxStream<Wanted>;

    async fn install(
        &self,
        request: Request<Streaming<Chunk>>,
    ) -> Result<Response<Self::InstallStream>, Status> {
        let route = self.admit(&request)?;
        let (wanted, answers) = mpsc::channel(1);
        tokio::spawn(snapshot::take(
            self.raft.clone(),
            route,
            request.into_inner(),
            wanted,
        ));
        Ok(Response::new(Box::pin(ReceiverStream::new(answers))))
    }

    async fn hash(&self, request: Request<HashRequest>) -> Result<Response<HashAnswer>, Status> {
        self.admit(&request)?;
        let instance = self.taking.own();
        let instance = instance.ok_or_else(|| Status::unavailable("the keyspace is not open"))?;
        let told = instance.tell(request.into_inner().revision).await?;
        Ok(Response::new(HashAnswer {
            hash: told.hash,
            compacted: told.compacted,
        }))
    }

    async fn describe(&self, _: Request<DescribeRequest>) -> Result<Response<Description>, Status> {
        let members = self.raft.members();
        let description = wire::description(&members.borrow(), self.raft.is_disk_full());
        Ok(Response::new(description))
    }
}

/// Completes some time after a member was removed. One that lags may never be sent the entry that says so: it is
/// told when its stream has ended and it calls again.
async fn gone(mut members: watch::Receiver<Members>, id: u64) {
    // An error is the end of the store, which takes nothing any more.
    let _ = members.wait_for(|members| members.was_removed(id)).await;
    tokio::time::sleep(GOODBYE).await;
}

/// Takes messages until the stream ends, by its sender or for what it sends.
async fn take(
    raft: Raft,
    route: Route,
    traffic: Arc<Traffic>,
    mut frames: Streaming<Frame>,
) -> Result<End, Status> {
    let exchange = traffic.with(route.from);
    let ended = loop {
        match frames.message().await {
            Ok(Some(frame)) => {
                for message in frame.messages {
                    exchange.received_bytes.add(message.len() as u64);
                    match message_of(route, &message) {
                        Some(message) => raft.receive(message),
                        None => return Err(senseless(route)),
                    }
                }
            }
            Ok(None) => break Ok(End {}),
            Err(status) => break Err(status),
        }
    };
    if let Err(status) = &ended {
        let from = format!("{:x}", route.from);
        tracing::debug!(
            from,
            error = status.message(),
            "the stream of a member ended"
        );
    }
    ended
}

/// A message that its sender may send.
fn message_of(route: Route, bytes: &[u8]) -> Option<Message> {
    let message = Message::parse_from_bytes(bytes).ok()?;
    (message.from == route.from && message.to == route.to).then_some(message)
}

fn senseless(route: Route) -> Status {
    let from = format!("{:x}", route.from);
    tracing::warn!(
        from,
        "a member sent what is no message, its stream is ended"
    );
    Status::invalid_argument("what was sent is no message of the protocol")
}
