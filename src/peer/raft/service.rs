//! The gRPC service that receives from other members.

use super::dead_leader::IncomingStreams;
use super::pull::Offer;
use super::{
    Described, FORKED, FRAME_BYTES_MAX, Network, PEER_URLS, REMOVAL_GRACE, Route, STARTED, Traffic,
    mark_if_started, removal, report, snapshot, wire,
};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::pb::kvtool::raft::pull::v1::{PullRequest, pull_server};
use crate::pb::kvtool::raft::remote::v1::remote_server::RemoteServer;
use crate::pb::kvtool::raft::v1::{
    Chunk, DescribeRequest, Description, End, Frame, HashAnswer, HashRequest, Wanted, raft_server,
};
use crate::peer::forward::ForwardReceiver;
use crate::peer::stats::PeerStats;
use crate::peer::version::{self, VERSION};
use crate::store::raft::eraftpb::Message;
use crate::store::raft::{Members, Raft};
use futures_util::{StreamExt, stream};
use protobuf::Message as _;
use pull_server::PullServer;
use raft_server::RaftServer;
use std::sync::{Arc, Weak};
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::codegen::BoxStream;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming, async_trait};

/// Returns the services for the other cluster members.
pub(super) fn routes(
    raft: &Raft,
    receiver: &ForwardReceiver,
    network: &Arc<Network>,
    traffic: &Arc<Traffic>,
    streams: &IncomingStreams,
) -> Routes {
    let service = Arc::new(Service {
        raft: raft.clone(),
        receiver: receiver.clone(),
        network: Arc::downgrade(network),
        traffic: traffic.clone(),
        streams: streams.clone(),
    });
    let pull = PullServer::from_arc(service.clone());
    let remote = RemoteServer::from_arc(service.clone()).max_decoding_message_size(FRAME_BYTES_MAX);
    let raft = RaftServer::from_arc(service).max_decoding_message_size(FRAME_BYTES_MAX);
    Routes::new(raft).add_service(pull).add_service(remote)
}

/// The services of `kvtool.raft`.
pub(super) struct Service {
    pub(super) raft: Raft,
    receiver: ForwardReceiver,
    /// Weak, so that open peer streams do not keep the network alive after the store closes.
    network: Weak<Network>,
    traffic: Arc<Traffic>,
    streams: IncomingStreams,
}

impl Service {
    /// Validates the route of a request and returns it. Rejections are permanent.
    pub(super) fn admit<T>(&self, request: &Request<T>) -> Result<Route, Status> {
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
            format!("this member is of the cluster {own:x}, and {cluster_id:x} was meant")
        } else if to != self.raft.id() {
            let own = self.raft.id();
            format!("this is the member {own:x}, and {to:x} was meant")
        } else if members.was_removed(from) {
            return Err(Status::permission_denied(removal(from)));
        } else if let Err(error) = version::check(request.metadata().as_ref()) {
            error.to_string()
        } else {
            return Ok(route);
        };

        tracing::warn!(
            from = format!("{from:x}"),
            "rejected peer request: {refusal}"
        );
        Err(Status::failed_precondition(refusal))
    }

    fn instance(&self) -> Result<Instance, Status> {
        let instance = self.receiver.own();
        instance.ok_or_else(|| Status::unavailable("the keyspace is not open"))
    }

    /// Raises the CORRUPT alarm for a member that reports that its history has forked.
    async fn raise_alarm(&self, member: u64) -> Result<(), Status> {
        if !self.raft.members().borrow().members.contains_key(&member) {
            return Err(Error::MemberNotFound.into());
        }
        tracing::error!(
            member = format!("{member:x}"),
            "a member's history has forked from the cluster's; raising the CORRUPT alarm, which \
             blocks writes: see that member's log"
        );
        Ok(self.instance()?.raise_corrupt(member).await?)
    }
}

#[async_trait]
impl raft_server::Raft for Service {
    type CarryStream = BoxStream<End>;

    /// Receives a stream of Raft messages. Its headers are described in `raft/mod.rs`.
    async fn carry(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Self::CarryStream>, Status> {
        let route = self.admit(&request)?;
        if request.metadata().contains_key(FORKED) {
            // This stream carries no messages. Its header is the whole report.
            self.raise_alarm(route.from).await?;
            return Ok(with_version(Box::pin(stream::empty())));
        }

        if request.metadata().get(STARTED).is_some() {
            // The sender knows that this member has run before. If this member has no record of
            // that, it has lost its disk, and could vote twice in one term. Check this before the
            // first message.
            let remembered = self.raft.handle_started_before().await;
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

        let raft = self.raft.clone();
        let stats = self.traffic.with(route.from);
        let sender_removed = wait_for_removal(raft.members(), route.from);
        let open = self.streams.open(route.from);
        let end = async move {
            // The stream counts as open for as long as this future lives.
            let _open = open;
            let deliver = |message| raft.receive(message);
            tokio::select! {
                ended = receive_messages(route, request.into_inner(), &stats, deliver) => {
                    ended.map(|()| End {})
                }
                () = sender_removed => Ok(End {}),
            }
        };
        // The response stream carries only the final status. Dropping it with the connection stops
        // the receiver.
        Ok(with_version(Box::pin(stream::once(end))))
    }

    type InstallStream = BoxStream<Wanted>;

    async fn install(
        &self,
        request: Request<Streaming<Chunk>>,
    ) -> Result<Response<Self::InstallStream>, Status> {
        let route = self.admit(&request)?;
        let (wanted, responses) = mpsc::channel(1);
        crate::runtime::task::spawn(snapshot::receive(
            self.raft.clone(),
            route,
            request.into_inner(),
            wanted,
            self.traffic.with(route.from),
        ));
        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }

    async fn hash(&self, request: Request<HashRequest>) -> Result<Response<HashAnswer>, Status> {
        self.admit(&request)?;
        let instance = self.instance()?;
        let keyspace = instance.compute_hash(request.into_inner().revision).await?;
        Ok(Response::new(HashAnswer {
            hash: keyspace.hash,
            compacted: keyspace.compacted,
        }))
    }

    async fn describe(
        &self,
        request: Request<DescribeRequest>,
    ) -> Result<Response<Description>, Status> {
        if let Some(caller) = report::note_caller(&request, self.raft.management()) {
            let described = Described::of(&self.raft).await;
            let described = described.map_err(|reason| Status::unavailable(reason.to_string()))?;
            return Ok(described.response(caller, self.raft.is_disk_full()));
        }
        let members = self.raft.members();
        let description = wire::description(&members.borrow(), self.raft.is_disk_full());
        Ok(Response::new(description))
    }
}

#[async_trait]
impl pull_server::Pull for Service {
    type PullStream = BoxStream<Frame>;

    async fn pull(
        &self,
        request: Request<PullRequest>,
    ) -> Result<Response<Self::PullStream>, Status> {
        let route = self.admit(&request)?;
        let (offer, frames) = Offer::new();
        if let Some(network) = self.network.upgrade() {
            network.offer(route.from, offer);
        }

        let frames: Self::PullStream = Box::pin(ReceiverStream::new(frames).map(Ok));
        let mut response = Response::new(frames);
        let members = self.raft.members();
        mark_if_started(response.metadata_mut(), &members.borrow(), route.from);
        Ok(response)
    }
}

/// Returns a response that announces this member's version.
fn with_version(stream: BoxStream<End>) -> Response<BoxStream<End>> {
    let mut response = Response::new(stream);
    let headers = response.metadata_mut();
    headers.insert(version::HEADER, VERSION.into());
    response
}

/// Completes shortly after member `id` is removed, so that its stream can be ended. A lagging
/// member may never receive the entry that removes it. Ending its stream makes it reconnect, and
/// the rejection of the new stream informs it of the removal.
async fn wait_for_removal(mut members: watch::Receiver<Members>, id: u64) {
    // An error means that the store has closed and accepts no more messages.
    let _ = members.wait_for(|members| members.was_removed(id)).await;
    tokio::time::sleep(REMOVAL_GRACE).await;
}

/// Receives messages until the sender ends the stream or sends a malformed message.
pub(super) async fn receive_messages(
    route: Route,
    mut frames: Streaming<Frame>,
    stats: &PeerStats,
    deliver: impl Fn(Message),
) -> Result<(), Status> {
    let ended = loop {
        match frames.message().await {
            Ok(Some(frame)) => {
                for message in frame.messages {
                    stats.received_bytes.add(message.len() as u64);
                    match message_of(route, &message) {
                        Some(message) => deliver(message),
                        None => return Err(malformed_message(route)),
                    }
                }
            }
            Ok(None) => break Ok(()),
            Err(status) => break Err(status),
        }
    };
    if let Err(status) = &ended {
        let from = format!("{:x}", route.from);
        tracing::debug!(from, error = status.message(), "peer stream ended");
    }
    ended
}

/// Parses a message, and returns it only if its sender and recipient match the route.
fn message_of(route: Route, bytes: &[u8]) -> Option<Message> {
    let message = Message::parse_from_bytes(bytes).ok()?;
    (message.from == route.from && message.to == route.to).then_some(message)
}

fn malformed_message(route: Route) -> Status {
    let from = format!("{:x}", route.from);
    tracing::warn!(from, "closing peer stream: malformed Raft message");
    Status::invalid_argument("what was sent is no message of the protocol")
}
