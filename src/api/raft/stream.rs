//! Two streams to one member, multiplexed on one connection. A large entry can take longer to
//! transfer than the election timeout, so messages that need not be ordered with entries use the
//! second stream.
//!
//! Messages queued while a frame is in flight are batched into the next frame. The queues are
//! limited by message count and size. Messages that do not fit, or are queued when a stream breaks,
//! are dropped; Raft resends what it needs.

use super::{FRAME_BYTES, FRAME_BYTES_MAX, PEER_URLS, Route, STARTED, removal, snapshot};
use crate::api::metrics::peer_stats::PeerStats;
use crate::api::peer_version;
use crate::api::transport::dialer::{CONNECT_TIMEOUT, Dialer, failure};
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::pb::kvtool::raft::v1::{DescribeRequest, End, Frame};
use crate::store::raft::eraftpb::{Message, MessageType};
use crate::store::raft::{Members, MessageReceiver, MessageSender, Outgoing, message_queue};
use bytes::Bytes;
use parking_lot::Mutex;
use protobuf::Message as _;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, mpsc, watch};
use tokio::task::AbortHandle;
use tokio_stream::wrappers::ReceiverStream;
use tonic::metadata::MetadataValue;
use tonic::transport::Channel;
use tonic::{Code, Request, Streaming};

/// Maximum number of messages queued for a stream.
const WAITING_MESSAGES_MAX: usize = 4096;
/// Number of frames buffered for sending. Further messages are batched into larger frames.
const FRAMES_WAITING: usize = 2;
/// Start of the error returned by a member of a different cluster.
pub(super) const OTHER_CLUSTER: &str = "this member is of the cluster";
/// Minimum and maximum reconnect backoff.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// Interval between round-trip time probes.
const ROUND_TRIP_INTERVAL: Duration = Duration::from_secs(5);
/// How long a peer's disk space report stays valid. This outlasts a restart, so a peer that is
/// silent for longer may be gone permanently.
const DISK_REPORT_TTL: Duration = Duration::from_secs(60);

/// The outgoing connection to one member. Dropping it closes the connection.
pub(super) struct Link {
    dialer: Dialer,
    route: Route,
    /// Queue of the messages that are ordered with entries. `others` holds the rest.
    entries: MessageSender,
    others: MessageSender,
    load: Arc<LinkState>,
    urls: watch::Sender<Vec<String>>,
    task: AbortHandle,
}

/// State shared between a link and its task.
struct LinkState {
    exchange: Arc<PeerStats>,
    /// When the streams were opened.
    open_since: Mutex<Option<Instant>>,
    /// The time of the peer's last disk report, and whether its disk was nearly full.
    disk: Mutex<(Instant, bool)>,
    /// The version that the peer announced when a stream was last opened.
    version: Mutex<Option<u32>>,
}

impl LinkState {
    /// Records that the streams opened or closed.
    fn set_open(&self, is_open: bool) {
        self.exchange.set_connected(is_open);
        *self.open_since.lock() = is_open.then(Instant::now);
    }
}

impl Link {
    /// Opens a link to the member at `urls`. `members` supplies this member's own URLs.
    pub(crate) fn open(
        dialer: Dialer,
        route: Route,
        urls: Vec<String>,
        members: watch::Receiver<Members>,
        exchange: Arc<PeerStats>,
        removed: Arc<Notify>,
    ) -> Self {
        let (entries, waiting_entries) = message_queue(WAITING_MESSAGES_MAX);
        let (others, waiting_others) = message_queue(WAITING_MESSAGES_MAX);
        let (urls, known_urls) = watch::channel(urls);
        let load = Arc::new(LinkState {
            exchange,
            open_since: Mutex::default(),
            disk: Mutex::new((Instant::now(), false)),
            version: Mutex::default(),
        });
        let calling = LinkTask {
            dialer: dialer.clone(),
            route,
            urls: known_urls,
            members,
            entries: waiting_entries,
            others: waiting_others,
            load: load.clone(),
            removed,
        };
        Self {
            dialer,
            route,
            entries,
            others,
            load,
            urls,
            task: tokio::spawn(calling.run()).abort_handle(),
        }
    }

    /// Updates the member's URLs for the next connection attempt.
    pub(super) fn moved(&self, urls: Vec<String>) {
        self.urls.send_if_modified(|known| {
            let is_changed = *known != urls;
            *known = urls;
            is_changed
        });
    }

    /// Queues a message. Returns false if it was dropped.
    pub(super) fn send(&self, message: Message) -> bool {
        let exchange = &self.load.exchange;
        let messages = match follows_entries(&message) {
            true => &self.entries,
            false => &self.others,
        };
        let is_taken = exchange.is_connected() && messages.send(message);
        if !is_taken {
            exchange.lost_messages.add(1);
        }
        is_taken
    }
}

impl Link {
    /// Returns how long the streams have been open.
    pub(super) fn open_for(&self) -> Duration {
        let since = *self.load.open_since.lock();
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Returns whether the member has free disk space, or `None` if it has not reported recently.
    pub(super) fn has_room(&self) -> Option<bool> {
        let (reported_at, is_full) = *self.load.disk.lock();
        (reported_at.elapsed() < DISK_REPORT_TTL).then_some(!is_full)
    }

    /// Returns the version that the member last announced, or `None` if it has not been reached.
    pub(super) fn version(&self) -> Option<u32> {
        *self.load.version.lock()
    }

    /// Sends a snapshot to the member on a separate connection.
    pub(super) fn send_state(&self, state: Outgoing) -> impl Future<Output = ()> + use<> {
        let urls = self.urls.subscribe();
        snapshot::send(self.dialer.clone(), self.route, urls, state)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Returns whether a message must be ordered with entries. Heartbeats must not overtake entries
/// (see the heartbeat handling in `store::raft`), and a proposal that is overtaken by a later one
/// is lost.
fn follows_entries(message: &Message) -> bool {
    match message.get_msg_type() {
        // An append with index 0 is only a liveness signal and should overtake entries.
        MessageType::MsgAppend => message.index > 0,
        MessageType::MsgHeartbeat | MessageType::MsgPropose => true,
        _ => false,
    }
}

/// The task that connects a link and sends its messages.
struct LinkTask {
    dialer: Dialer,
    route: Route,
    urls: watch::Receiver<Vec<String>>,
    members: watch::Receiver<Members>,
    entries: MessageReceiver,
    others: MessageReceiver,
    load: Arc<LinkState>,
    /// Notified when the peer reports that this member was removed.
    removed: Arc<Notify>,
}

impl LinkTask {
    async fn run(mut self) {
        let member = format!("{:x}", self.route.to);
        let mut pause = PAUSE_MIN;
        let mut logged = String::new();
        loop {
            let reason = match self.connect().await {
                Ok(streams) => {
                    // This is etcd's log message, which scripts wait for.
                    tracing::info!(
                        member,
                        "established TCP streaming connection with remote peer"
                    );
                    (pause, logged) = (PAUSE_MIN, String::new());
                    self.load.set_open(true);
                    let reason = self.carry(streams).await;
                    self.load.set_open(false);
                    self.drop_queued();
                    reason
                }
                Err(reason) => reason,
            };
            if reason != logged && reason.contains(OTHER_CLUSTER) {
                // This is also etcd's log message, which container start scripts wait for.
                tracing::warn!(
                    member,
                    error = "cluster ID mismatch",
                    "request cluster ID mismatch"
                );
            }
            if reason != logged {
                tracing::warn!(member, reason, "peer is unreachable; retrying");
                logged = reason;
            }
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                moved = self.urls.changed() => if moved.is_err() {
                    return;
                },
            }
            pause = PAUSE_MAX.min(2 * pause);
        }
    }

    /// Opens streams to the first reachable URL.
    async fn connect(&mut self) -> Result<Streams, String> {
        let urls = self.urls.borrow_and_update().clone();
        let mut reasons = Vec::new();
        for url in urls {
            match self.connect_to(&url).await {
                Ok(streams) => return Ok(streams),
                Err(reason) => reasons.push(format!("{url}: {reason}")),
            }
        }
        Err(match reasons.is_empty() {
            true => "no peer URLs are known".to_owned(),
            false => reasons.join("; "),
        })
    }

    async fn connect_to(&self, url: &str) -> Result<Streams, String> {
        let channel = self.dialer.open(url).await?;
        let client = RaftClient::new(channel).max_encoding_message_size(FRAME_BYTES_MAX);
        Ok(Streams {
            entries: self.begin(client.clone()).await?,
            others: self.begin(client.clone()).await?,
            client,
        })
    }

    /// Opens one stream on a connection.
    async fn begin(&self, mut client: RaftClient<Channel>) -> Result<Stream, String> {
        let (frames, outgoing) = mpsc::channel(FRAMES_WAITING);
        let mut request = Request::new(ReceiverStream::new(outgoing));
        self.route.write(request.metadata_mut());
        if let Ok(own) = self.own_urls().parse() {
            request.metadata_mut().insert(PEER_URLS, own);
        }
        if self.has_started() {
            let yes = MetadataValue::from_static("yes");
            request.metadata_mut().insert(STARTED, yes);
        }
        match tokio::time::timeout(CONNECT_TIMEOUT, client.carry(request)).await {
            Ok(Ok(end)) => {
                let version = peer_version::check(end.metadata().as_ref());
                *self.load.version.lock() = version.as_ref().ok().copied();
                version.map(|_| Stream {
                    frames,
                    end: end.into_inner(),
                })
            }
            Ok(Err(status)) => {
                // A proxy may also deny calls, so check the message too.
                let is_denied = status.code() == Code::PermissionDenied;
                if is_denied && status.message() == removal(self.route.from) {
                    self.removed.notify_one();
                }
                Err(failure(&status))
            }
            Err(_) => Err("peer did not respond in time".to_owned()),
        }
    }

    /// Returns this member's peer URLs, separated by commas.
    fn own_urls(&self) -> String {
        let members = self.members.borrow();
        let own = members.members.get(&self.route.from);
        own.map_or_else(String::new, |own| own.peer_urls.join(","))
    }

    /// Returns whether the peer has ever started.
    fn has_started(&self) -> bool {
        let members = self.members.borrow();
        let other = members.members.get(&self.route.to);
        other.is_some_and(|other| !other.client_urls.is_empty())
    }

    /// Sends queued messages until either stream ends, and returns the reason.
    async fn carry(&mut self, streams: Streams) -> String {
        let Streams {
            client,
            entries,
            others,
        } = streams;
        let exchange = &self.load.exchange;
        let mut entries = pin!(entries.carry(&mut self.entries, exchange));
        let mut others = pin!(others.carry(&mut self.others, exchange));
        let mut probes = tokio::time::interval(ROUND_TRIP_INTERVAL);
        loop {
            tokio::select! {
                reason = &mut entries => return reason,
                reason = &mut others => return reason,
                _ = probes.tick() => {
                    tokio::spawn(probe(client.clone(), self.load.clone()));
                }
            }
        }
    }

    /// Drops all queued messages.
    fn drop_queued(&mut self) {
        for waiting in [&mut self.entries, &mut self.others] {
            while waiting.try_recv().is_some() {
                self.load.exchange.lost_messages.add(1);
            }
        }
    }
}

/// The two streams to a member and their connection.
struct Streams {
    client: RaftClient<Channel>,
    entries: Stream,
    others: Stream,
}

struct Stream {
    frames: mpsc::Sender<Frame>,
    end: Streaming<End>,
}

impl Stream {
    /// Sends queued messages until the stream ends, and returns the reason.
    async fn carry(self, waiting: &mut MessageReceiver, exchange: &PeerStats) -> String {
        let Self { frames, mut end } = self;
        loop {
            let sending = async {
                // Reserve a slot first, so that messages arriving during the wait join the same
                // frame.
                let permit = frames.reserve().await.ok()?;
                permit.send(frame(waiting, exchange).await?);
                Some(())
            };
            tokio::select! {
                biased;
                ended = end.message() => return match ended {
                    Err(status) => failure(&status),
                    Ok(_) => "peer closed the stream".to_owned(),
                },
                sent = sending => if sent.is_none() {
                    return "stream is broken".to_owned();
                },
            }
        }
    }
}

/// Waits for a message and batches it with other queued messages into one frame.
async fn frame(waiting: &mut MessageReceiver, exchange: &PeerStats) -> Option<Frame> {
    let mut messages = Vec::new();
    let mut bytes = 0;
    let mut next = Some(waiting.recv().await?);
    while let Some(message) = next {
        let encoded = message.write_to_bytes();
        let encoded = encoded.expect("a message without required fields always serializes");
        bytes += encoded.len();
        exchange.sent_bytes.add(encoded.len() as u64);
        messages.push(Bytes::from(encoded));
        next = match bytes < FRAME_BYTES {
            true => waiting.try_recv(),
            false => None,
        };
    }
    Some(Frame { messages })
}

/// Records a member's round-trip time and disk status, if it responds in time.
async fn probe(mut client: RaftClient<Channel>, load: Arc<LinkState>) {
    let begin = Instant::now();
    let request = client.describe(DescribeRequest {});
    if let Ok(Ok(response)) = tokio::time::timeout(ROUND_TRIP_INTERVAL, request).await {
        load.exchange.round_trips.note_time(begin.elapsed());
        *load.disk.lock() = (begin, response.into_inner().is_full);
    }
}
