//! Two streams to one member, multiplexed on one connection. A large entry can take longer to
//! transfer than the election timeout, so messages that need not be ordered with entries use the
//! second stream.
//!
//! Messages queued while a frame is in flight are batched into the next frame.

use super::{Described, FRAME_BYTES, FRAME_BYTES_MAX, PEER_URLS, Route, mark_if_started};
use crate::net::transport::dialer::{Dialer, failure};
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::pb::kvtool::raft::v1::{End, Frame};
use crate::peer::stats::PeerStats;
use crate::peer::version;
use crate::store::raft::{Members, MessageReceiver};
use bytes::Bytes;
use protobuf::Message as _;
use std::sync::Arc;
use tokio::sync::{Notify, mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Code, Request, Status, Streaming};

/// Number of frames buffered for sending. Further messages are batched into larger frames.
pub(super) const FRAMES_WAITING: usize = 2;

/// The messages that wait to be sent to one member.
pub(super) struct Queues {
    /// The messages that are ordered with entries. `others` holds the rest.
    pub(super) entries: MessageReceiver,
    pub(super) others: MessageReceiver,
}

impl Queues {
    /// Drops all queued messages.
    pub(super) fn clear(&mut self, stats: &PeerStats) {
        for queue in [&mut self.entries, &mut self.others] {
            while queue.try_recv().is_some() {
                stats.lost_messages.add(1);
            }
        }
    }
}

/// Why the streams to a member are not open.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Unreachable {
    pub(super) reason: String,
    /// Whether a member of another cluster has responded.
    pub(super) is_other_cluster: bool,
}

impl From<String> for Unreachable {
    fn from(reason: String) -> Self {
        Self {
            reason,
            is_other_cluster: false,
        }
    }
}

/// Opens the streams to one member.
pub(super) struct Caller {
    pub(super) dialer: Dialer,
    pub(super) route: Route,
    /// Supplies this member's own URLs, and whether the other has started before.
    pub(super) members: watch::Receiver<Members>,
    /// Notified when the peer reports that this member was removed.
    pub(super) removed: Arc<Notify>,
}

impl Caller {
    /// Opens streams to the first reachable URL.
    pub(super) async fn connect(&self, urls: &[String]) -> Result<Streams, Unreachable> {
        let mut reasons = Vec::new();
        let mut is_other_cluster = false;
        for url in urls {
            match self.connect_to(url).await {
                Ok(streams) => return Ok(streams),
                Err(failed) => {
                    reasons.push(format!("{url}: {}", failed.reason));
                    is_other_cluster |= failed.is_other_cluster;
                }
            }
        }

        if reasons.is_empty() {
            return Err("no peer URLs are known".to_owned().into());
        }
        Err(Unreachable {
            reason: reasons.join("; "),
            is_other_cluster,
        })
    }

    async fn connect_to(&self, url: &str) -> Result<Streams, Unreachable> {
        let channel = self.dialer.open(url).await?;
        let entries = self.open_stream(url, channel.clone()).await?;
        let others = self.open_stream(url, channel.clone()).await?;
        Ok(Streams {
            channel,
            entries,
            others,
        })
    }

    /// Opens one stream on a connection to `url`.
    async fn open_stream(&self, url: &str, channel: Channel) -> Result<Stream, Unreachable> {
        let mut client = RaftClient::new(channel).max_encoding_message_size(FRAME_BYTES_MAX);
        let (frames, outgoing) = mpsc::channel(FRAMES_WAITING);
        let mut request = Request::new(ReceiverStream::new(outgoing));
        self.route.write(request.metadata_mut());
        if let Ok(own_urls) = self.own_urls().parse() {
            request.metadata_mut().insert(PEER_URLS, own_urls);
        }
        mark_if_started(
            request.metadata_mut(),
            &self.members.borrow(),
            self.route.to,
        );

        match tokio::time::timeout(self.dialer.timeout(), client.carry(request)).await {
            Ok(Ok(end)) => {
                version::check(end.metadata().as_ref()).map_err(|error| error.to_string())?;
                let end = end.into_inner();
                Ok(Stream { frames, end })
            }
            Ok(Err(status)) => Err(self.examine_refusal(url, &status).await),
            Err(_) => Err("peer did not respond in time".to_owned().into()),
        }
    }

    /// Asks the peer at `url` for its membership, to learn why it has refused a stream. The status
    /// does not suffice, because it has several causes and may come from a proxy.
    async fn examine_refusal(&self, url: &str, status: &Status) -> Unreachable {
        let mut unreachable = Unreachable::from(failure(status));
        let is_refusal = matches!(
            status.code(),
            Code::PermissionDenied | Code::FailedPrecondition
        );
        if !is_refusal {
            return unreachable;
        }

        // Only a caller that names itself is told whether it was removed.
        let caller = (status.code() == Code::PermissionDenied).then_some(self.route.from);
        let described = Described::fetch(&self.dialer, url, caller);
        if let Ok(Ok(peer)) = tokio::time::timeout(self.dialer.timeout(), described).await {
            if peer.cluster.cluster_id != self.route.cluster_id {
                unreachable.is_other_cluster = true;
            } else if peer.report.is_caller_removed {
                self.removed.notify_one();
            }
        }
        unreachable
    }

    /// Returns this member's peer URLs, separated by commas.
    fn own_urls(&self) -> String {
        let members = self.members.borrow();
        let own = members.members.get(&self.route.from);
        own.map_or_else(String::new, |own| own.peer_urls.join(","))
    }
}

/// The two streams to a member and their connection.
pub(super) struct Streams {
    pub(super) channel: Channel,
    entries: Stream,
    others: Stream,
}

impl Streams {
    /// Sends queued messages until either stream ends, and returns the reason.
    pub(super) async fn send(self, queues: &mut Queues, stats: &PeerStats) -> String {
        tokio::select! {
            reason = self.entries.send(&mut queues.entries, stats) => reason,
            reason = self.others.send(&mut queues.others, stats) => reason,
        }
    }
}

/// One stream to a member. Its response carries nothing but the reason why it has ended.
struct Stream {
    frames: mpsc::Sender<Frame>,
    end: Streaming<End>,
}

impl Stream {
    /// Sends queued messages until the stream ends, and returns the reason.
    async fn send(mut self, queue: &mut MessageReceiver, stats: &PeerStats) -> String {
        tokio::select! {
            biased;
            ended = self.end.message() => match ended {
                Err(status) => failure(&status),
                Ok(_) => "peer closed the stream".to_owned(),
            },
            () = send_frames(&self.frames, queue, stats) => "stream is broken".to_owned(),
        }
    }
}

/// Moves queued messages to `frames` until either is closed.
pub(super) async fn send_frames(
    frames: &mpsc::Sender<Frame>,
    queue: &mut MessageReceiver,
    stats: &PeerStats,
) {
    // Reserve a slot first, so that messages arriving during the wait join the same frame.
    while let Ok(permit) = frames.reserve().await
        && let Some(frame) = frame(queue, stats).await
    {
        permit.send(frame);
    }
}

/// Waits for a message and batches it with other queued messages into one frame.
async fn frame(queue: &mut MessageReceiver, stats: &PeerStats) -> Option<Frame> {
    let mut messages = Vec::new();
    let mut bytes = 0;
    let mut next = Some(queue.recv().await?);
    while let Some(message) = next {
        let encoded = message.write_to_bytes();
        let encoded = encoded.expect("a message without required fields always serializes");
        bytes += encoded.len();
        stats.sent_bytes.add(encoded.len() as u64);
        messages.push(Bytes::from(encoded));
        next = if bytes < FRAME_BYTES {
            queue.try_recv()
        } else {
            None
        };
    }
    Some(Frame { messages })
}
