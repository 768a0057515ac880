//! Two streams to one member, on one connection, which takes turns with them. A large entry may travel for longer
//! than others wait for a sign of life, so what need not follow entries goes beside them.
//!
//! What waits while a frame is on its way goes into the next one. The queues are bounded by messages
//! and bytes; what does not fit, and what waits when a stream breaks, is lost: the protocol sends
//! again what matters.

use super::peer_stats::Exchange;
use super::{FRAME_BYTES, FRAME_BYTES_MAX, PEER_URLS, Route, STARTED, removal, snapshot};
use crate::api::transport::dialer::{CONNECT_TIMEOUT, Dialer, failure};
use crate::pb::kvtool::raft::v1::{DescribeRequest, End, Frame, raft_client::RaftClient};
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

/// Messages that wait for a stream.
const WAITING_MESSAGES_MAX: usize = 4096;
/// Frames that wait to be sent; behind them messages gather in larger ones.
const FRAMES_WAITING: usize = 2;
/// What a member of another cluster says.
pub(super) const OTHER_CLUSTER: &str = "this member is of the cluster";
/// Pauses before a member is called again: the first, and the longest.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// Time between two looks at how long a member takes to answer.
const ROUND_TRIP_INTERVAL: Duration = Duration::from_secs(5);
/// Who has not said for so long whether its disk has room may be away for good. Restarts are shorter.
const ROOM_TIME: Duration = Duration::from_secs(60);

/// The way to one member. Ends when it is dropped.
pub(super) struct Link {
    dialer: Dialer,
    route: Route,
    /// What goes with entries, and what beside them.
    entries: MessageSender,
    others: MessageSender,
    load: Arc<Load>,
    urls: watch::Sender<Vec<String>>,
    task: AbortHandle,
}

/// What sender and task know of each other.
struct Load {
    exchange: Arc<Exchange>,
    /// Since when there are streams.
    open_since: Mutex<Option<Instant>>,
    /// When the other member last said whether its disk is nearly full, and what.
    disk: Mutex<(Instant, bool)>,
}

impl Load {
    /// Notes that the streams have begun, or ended.
    fn set_open(&self, is_open: bool) {
        self.exchange.set_connected(is_open);
        *self.open_since.lock() = is_open.then(Instant::now);
    }
}

impl Link {
    /// To the member at these URLs; the record says where this one is.
    pub(super) fn open(
        dialer: Dialer,
        route: Route,
        urls: Vec<String>,
        members: watch::Receiver<Members>,
        exchange: Arc<Exchange>,
        expelled: Arc<Notify>,
    ) -> Self {
        let (entries, waiting_entries) = message_queue(WAITING_MESSAGES_MAX);
        let (others, waiting_others) = message_queue(WAITING_MESSAGES_MAX);
        let (urls, known_urls) = watch::channel(urls);
        let load = Arc::new(Load {
            exchange,
            open_since: Mutex::default(),
            disk: Mutex::new((Instant::now(), false)),
        });
        let calling = Calling {
            dialer: dialer.clone(),
            route,
            urls: known_urls,
            members,
            entries: waiting_entries,
            others: waiting_others,
            load: load.clone(),
            expelled,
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

    /// The member is elsewhere from now on: the next call goes there.
    pub(super) fn moved(&self, urls: Vec<String>) {
        self.urls.send_if_modified(|known| {
            let is_news = *known != urls;
            *known = urls;
            is_news
        });
    }

    /// Takes a message, unless it is lost.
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
    /// For how long the streams have been open.
    pub(super) fn open_for(&self) -> Duration {
        let since = *self.load.open_since.lock();
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Whether the member has room on its disk; `None` when it has not said so for long.
    pub(super) fn has_room(&self) -> Option<bool> {
        let (told_at, is_full) = *self.load.disk.lock();
        (told_at.elapsed() < ROOM_TIME).then_some(!is_full)
    }

    /// Takes a whole state there, on a connection of its own.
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

/// Whether a message goes with entries. Heartbeats must not overtake those (`Core::show_life` says why), and a
/// proposal that another one overtakes is lost.
fn follows_entries(message: &Message) -> bool {
    match message.get_msg_type() {
        // One that follows nothing is a sign of life, and is to overtake them.
        MessageType::MsgAppend => message.index > 0,
        MessageType::MsgHeartbeat | MessageType::MsgPropose => true,
        _ => false,
    }
}

/// The task of a link.
struct Calling {
    dialer: Dialer,
    route: Route,
    urls: watch::Receiver<Vec<String>>,
    members: watch::Receiver<Members>,
    entries: MessageReceiver,
    others: MessageReceiver,
    load: Arc<Load>,
    /// Told when the other member says that this one was removed.
    expelled: Arc<Notify>,
}

impl Calling {
    async fn run(mut self) {
        let member = format!("{:x}", self.route.to);
        let mut pause = PAUSE_MIN;
        let mut told = String::new();
        loop {
            let reason = match self.call().await {
                Ok(streams) => {
                    // In etcd's words: scripts wait for them.
                    tracing::info!(
                        member,
                        "established TCP streaming connection with remote peer"
                    );
                    (pause, told) = (PAUSE_MIN, String::new());
                    self.load.set_open(true);
                    let reason = self.carry(streams).await;
                    self.load.set_open(false);
                    self.forget();
                    reason
                }
                Err(reason) => reason,
            };
            if reason != told && reason.contains(OTHER_CLUSTER) {
                // In etcd's words, too: start scripts of images wait for them.
                tracing::warn!(
                    member,
                    error = "cluster ID mismatch",
                    "request cluster ID mismatch"
                );
            }
            if reason != told {
                tracing::warn!(member, reason, "cannot reach a member, and go on trying");
                told = reason;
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

    /// Opens streams to the first URL that answers.
    async fn call(&mut self) -> Result<Streams, String> {
        let urls = self.urls.borrow_and_update().clone();
        let mut reasons = Vec::new();
        for url in urls {
            match self.call_one(&url).await {
                Ok(streams) => return Ok(streams),
                Err(reason) => reasons.push(format!("{url}: {reason}")),
            }
        }
        Err(match reasons.is_empty() {
            true => "nobody knows its peer URLs".to_owned(),
            false => reasons.join("; "),
        })
    }

    async fn call_one(&self, url: &str) -> Result<Streams, String> {
        let channel = self.dialer.open(url).await?;
        let client = RaftClient::new(channel).max_encoding_message_size(FRAME_BYTES_MAX);
        Ok(Streams {
            entries: self.begin(client.clone()).await?,
            others: self.begin(client.clone()).await?,
            client,
        })
    }

    /// Begins a stream on a connection.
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
            Ok(Ok(end)) => Ok(Stream {
                frames,
                end: end.into_inner(),
            }),
            Ok(Err(status)) => {
                // What is in between may deny calls, too.
                let is_denied = status.code() == Code::PermissionDenied;
                if is_denied && status.message() == removal(self.route.from) {
                    self.expelled.notify_one();
                }
                Err(failure(&status))
            }
            Err(_) => Err("it does not answer".to_owned()),
        }
    }

    /// Where the other member reaches this one.
    fn own_urls(&self) -> String {
        let members = self.members.borrow();
        let own = members.members.get(&self.route.from);
        own.map_or_else(String::new, |own| own.peer_urls.join(","))
    }

    /// Whether the other member has ever started.
    fn has_started(&self) -> bool {
        let members = self.members.borrow();
        let other = members.members.get(&self.route.to);
        other.is_some_and(|other| !other.client_urls.is_empty())
    }

    /// Sends what waits until a stream ends; why it has.
    async fn carry(&mut self, streams: Streams) -> String {
        let Streams {
            client,
            entries,
            others,
        } = streams;
        let exchange = &self.load.exchange;
        let mut entries = pin!(entries.carry(&mut self.entries, exchange));
        let mut others = pin!(others.carry(&mut self.others, exchange));
        let mut looks = tokio::time::interval(ROUND_TRIP_INTERVAL);
        loop {
            tokio::select! {
                reason = &mut entries => return reason,
                reason = &mut others => return reason,
                _ = looks.tick() => {
                    tokio::spawn(ask(client.clone(), self.load.clone()));
                }
            }
        }
    }

    /// Loses what waits.
    fn forget(&mut self) {
        for waiting in [&mut self.entries, &mut self.others] {
            while waiting.try_recv().is_some() {
                self.load.exchange.lost_messages.add(1);
            }
        }
    }
}

/// The streams to a member, and the connection that they are on.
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
    /// Sends what waits until the stream ends; why it has.
    async fn carry(self, waiting: &mut MessageReceiver, exchange: &Exchange) -> String {
        let Self { frames, mut end } = self;
        loop {
            let sending = async {
                // A place first: what comes until there is one goes into the same frame.
                let place = frames.reserve().await.ok()?;
                place.send(frame(waiting, exchange).await?);
                Some(())
            };
            tokio::select! {
                biased;
                ended = end.message() => return match ended {
                    Err(status) => failure(&status),
                    Ok(_) => "it has ended the stream".to_owned(),
                },
                sent = sending => if sent.is_none() {
                    return "the stream has broken".to_owned();
                },
            }
        }
    }
}

/// What waits, as much as one frame takes.
async fn frame(waiting: &mut MessageReceiver, exchange: &Exchange) -> Option<Frame> {
    let mut messages = Vec::new();
    let mut bytes = 0;
    let mut next = Some(waiting.recv().await?);
    while let Some(message) = next {
        let encoded = message.write_to_bytes();
        let encoded = encoded.expect("a message without required fields can be written");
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

/// Notes how long a member takes to answer, if it does, and whether its disk has room.
async fn ask(mut client: RaftClient<Channel>, load: Arc<Load>) {
    let begin = Instant::now();
    let answer = client.describe(DescribeRequest {});
    if let Ok(Ok(told)) = tokio::time::timeout(ROUND_TRIP_INTERVAL, answer).await {
        load.exchange.round_trips.note_time(begin.elapsed());
        *load.disk.lock() = (begin, told.into_inner().is_full);
    }
}
