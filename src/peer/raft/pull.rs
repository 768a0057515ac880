//! The path to a member that cannot be connected to, although it can connect to this one.
//!
//! That happens when its name stops resolving, or behind a firewall that admits connections in one
//! direction. etcd's members keep working then. So on each of its connections, a member also opens a
//! stream on which the other can send. The other uses it only while it has no connection of its own.

use super::service::receive_messages;
use super::stream::{FRAMES_WAITING, Queues, send_frames};
use super::{FRAME_BYTES_MAX, Route, STARTED};
use crate::pb::kvtool::raft::pull::v1::PullRequest;
use crate::pb::kvtool::raft::pull::v1::pull_client::PullClient;
use crate::pb::kvtool::raft::v1::Frame;
use crate::peer::stats::PeerStats;
use crate::store::raft::Raft;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;
use tokio::sync::mpsc;
use tonic::transport::Channel;
use tonic::{Request, Status};

/// Delay before a stream that has ended is opened again.
const PAUSE: Duration = Duration::from_secs(1);

/// The member that gets pulled messages, once it is open. The reference is weak because that member
/// owns the links.
pub(super) type Inbox = Arc<OnceLock<Weak<Raft>>>;

/// A stream that another member has opened to receive messages.
#[derive(Clone)]
pub(super) struct Offer {
    frames: mpsc::Sender<Frame>,
}

impl Offer {
    /// Returns an offer and the frames that are sent through it.
    pub(super) fn new() -> (Self, mpsc::Receiver<Frame>) {
        let (frames, receiver) = mpsc::channel(FRAMES_WAITING);
        (Self { frames }, receiver)
    }

    pub(super) fn is_open(&self) -> bool {
        !self.frames.is_closed()
    }

    /// Sends queued messages until the stream ends.
    pub(super) async fn send(&self, queues: &mut Queues, stats: &PeerStats) {
        tokio::select! {
            () = send_frames(&self.frames, &mut queues.entries, stats) => {}
            () = send_frames(&self.frames, &mut queues.others, stats) => {}
            () = self.frames.closed() => {}
        }
    }
}

/// Receives the messages that the recipient of `route` sends back over `channel`.
pub(super) async fn receive(channel: Channel, route: Route, inbox: &Inbox, stats: &PeerStats) -> ! {
    let mut client = PullClient::new(channel).max_decoding_message_size(FRAME_BYTES_MAX);
    loop {
        // The link reports a peer that is unreachable.
        let _ = receive_once(&mut client, route, inbox, stats).await;
        tokio::time::sleep(PAUSE).await;
    }
}

/// Opens one stream, and delivers its messages until it ends.
async fn receive_once(
    client: &mut PullClient<Channel>,
    route: Route,
    inbox: &Inbox,
    stats: &PeerStats,
) -> Result<(), Status> {
    let member = || inbox.get().and_then(Weak::upgrade);
    let mut request = Request::new(PullRequest {});
    route.write(request.metadata_mut());
    let response = client.pull(request).await?;
    if response.metadata().contains_key(STARTED) {
        // The peer knows that this member has run before. If this member has no record of that, it
        // has lost its disk, and could vote twice in one term. Check this before the first message.
        let raft = member().ok_or_else(|| Status::unavailable("the store is not open"))?;
        raft.handle_started_before()
            .await
            .map_err(Status::failed_precondition)?;
    }

    let reverse_route = Route {
        from: route.to,
        to: route.from,
        ..route
    };
    let deliver = |message| {
        if let Some(raft) = member() {
            raft.receive(message);
        }
    };
    receive_messages(reverse_route, response.into_inner(), stats, deliver).await
}
