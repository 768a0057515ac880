//! The link to one member, which stays connected and sends that member's messages.
//!
//! `Link` queues messages, and `LinkTask` sends them in one of two ways:
//!
//! - Normally it connects to the peer and opens two streams (`stream.rs`).
//! - If it cannot connect, the peer may still be able to connect to this member. The peer keeps a
//!   stream open on which it accepts messages, called an *offer* (`pull.rs`). The task sends
//!   through the offer until it can connect again.
//!
//! The queues are limited by message count and size. Messages that do not fit, or are queued when a
//! stream breaks, are dropped; Raft resends what it needs.

use super::pull::{self, Inbox, Offer};
use super::stream::{Caller, Queues, Streams, Unreachable};
use super::{Route, snapshot};
use crate::net::transport::dialer::Dialer;
use crate::pb::kvtool::raft::v1::DescribeRequest;
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::peer::stats::PeerStats;
use crate::store::raft::eraftpb::{Message, MessageType};
use crate::store::raft::{MessageSender, Outgoing, message_queue};
use parking_lot::Mutex;
use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::sleep;
use tonic::transport::Channel;

/// Maximum number of messages queued for a stream.
const WAITING_MESSAGES_MAX: usize = 4096;
/// Minimum and maximum reconnect backoff.
const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// Interval between round-trip time probes.
const ROUND_TRIP_INTERVAL: Duration = Duration::from_secs(2);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// If a link has sent this much since the last probe, the next probe measures the wait behind that
/// data and not the distance to the peer.
const BUSY_BYTES: u64 = 1 << 20;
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
    shared: Arc<LinkState>,
    urls: watch::Sender<Vec<String>>,
    /// The stream that the member has opened for this link's messages.
    offer: watch::Sender<Option<Offer>>,
    task: AbortHandle,
}

/// State shared between a link and its task.
struct LinkState {
    stats: Arc<PeerStats>,
    /// When the streams were opened.
    open_since: Mutex<Option<Instant>>,
    disk: Mutex<DiskReport>,
}

/// What the peer said about its disk in its last response to a probe. A new link begins with a
/// report that the disk has space.
#[derive(Clone, Copy)]
struct DiskReport {
    asked_at: Instant,
    /// Whether the disk was nearly full.
    is_full: bool,
}

impl LinkState {
    /// Records that the streams opened or closed.
    fn set_open(&self, is_open: bool) {
        self.stats.set_connected(is_open);
        *self.open_since.lock() = is_open.then(Instant::now);
    }
}

impl Link {
    /// Opens a link to the member at `urls`. `inbox` gets the messages that the member sends back
    /// over it.
    pub(super) fn open(
        caller: Caller,
        urls: Vec<String>,
        inbox: Inbox,
        stats: Arc<PeerStats>,
    ) -> Self {
        let dialer = caller.dialer.clone();
        let route = caller.route;
        let offer = watch::Sender::new(None);
        let (entries, waiting_entries) = message_queue(WAITING_MESSAGES_MAX);
        let (others, waiting_others) = message_queue(WAITING_MESSAGES_MAX);
        let (urls, known_urls) = watch::channel(urls);
        let shared = Arc::new(LinkState {
            stats,
            open_since: Mutex::default(),
            disk: Mutex::new(DiskReport {
                asked_at: Instant::now(),
                is_full: false,
            }),
        });

        let link_task = LinkTask {
            caller,
            urls: known_urls,
            offer: offer.clone(),
            inbox,
            queues: Queues {
                entries: waiting_entries,
                others: waiting_others,
            },
            shared: shared.clone(),
        };
        Self {
            dialer,
            route,
            entries,
            others,
            shared,
            urls,
            offer,
            task: crate::runtime::task::spawn(link_task.run()).abort_handle(),
        }
    }

    /// Updates the member's URLs for the next connection attempt.
    pub(super) fn set_urls(&self, urls: Vec<String>) {
        self.urls.send_if_modified(|known| {
            let is_changed = *known != urls;
            *known = urls;
            is_changed
        });
    }

    /// Records a stream that the member has opened for this link's messages.
    pub(super) fn offer(&self, offer: Offer) {
        self.offer.send_replace(Some(offer));
    }

    /// Queues a message. Returns false if it was dropped.
    pub(super) fn send(&self, message: Message) -> bool {
        let stats = &self.shared.stats;
        let messages = if is_ordered_with_entries(&message) {
            &self.entries
        } else {
            &self.others
        };
        let is_queued = stats.is_connected() && messages.send(message);
        if !is_queued {
            stats.lost_messages.add(1);
        }
        is_queued
    }

    /// Returns how long the streams have been open.
    pub(super) fn open_for(&self) -> Duration {
        let since = *self.shared.open_since.lock();
        since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Returns whether the member has free disk space, or `None` if it has not reported recently.
    pub(super) fn has_room(&self) -> Option<bool> {
        let report = *self.shared.disk.lock();
        (report.asked_at.elapsed() < DISK_REPORT_TTL).then_some(!report.is_full)
    }

    /// Sends a snapshot to the member on a separate connection.
    pub(super) fn send_state(&self, state: Outgoing) -> impl Future<Output = ()> + use<> {
        let urls = self.urls.subscribe();
        let stats = self.shared.stats.clone();
        snapshot::send(self.dialer.clone(), self.route, urls, state, stats)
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
fn is_ordered_with_entries(message: &Message) -> bool {
    match message.get_msg_type() {
        // An append with index 0 is only a liveness signal and should overtake entries.
        MessageType::MsgAppend => message.index > 0,
        MessageType::MsgHeartbeat | MessageType::MsgPropose => true,
        _ => false,
    }
}

/// The result of one attempt to connect.
struct Attempt {
    /// The open streams, or the reason for the failure.
    connected: Result<Streams, Unreachable>,
    /// The offer to send through if the attempt has failed.
    fallback: Option<Offer>,
}

/// The task that connects a link and sends its messages.
struct LinkTask {
    caller: Caller,
    urls: watch::Receiver<Vec<String>>,
    offer: watch::Sender<Option<Offer>>,
    inbox: Inbox,
    queues: Queues,
    shared: Arc<LinkState>,
}

impl LinkTask {
    /// Connects and sends messages, and reconnects with a backoff until the link is dropped.
    async fn run(mut self) {
        let member = format!("{:x}", self.caller.route.to);
        let mut offers = self.offer.subscribe();
        let mut pause = PAUSE_MIN;
        // A reason is logged only when it changes, so that the retries do not flood the log.
        let mut logged = Unreachable::default();
        loop {
            let Attempt {
                mut connected,
                fallback,
            } = self.connect(&mut offers).await;
            if let (Err(Unreachable { reason, .. }), Some(offer)) = (&connected, fallback) {
                tracing::warn!(
                    member,
                    reason,
                    "cannot connect to peer; sending over the peer's own connection, which cannot \
                     carry snapshots"
                );
                connected = self.send_through_offer(&offer, &mut offers).await;
            }

            let unreachable = match connected {
                Ok(streams) => {
                    // This is etcd's log message, which scripts wait for.
                    tracing::info!(
                        member,
                        "established TCP streaming connection with remote peer"
                    );
                    pause = PAUSE_MIN;
                    logged = Unreachable::default();
                    let reason = self.send_and_probe(streams).await;

                    // Whatever broke this connection may have broken the peer's too, so forget its
                    // offer. A peer whose connection still works makes a new one.
                    self.offer.send_replace(None);
                    offers.mark_unchanged();
                    reason.into()
                }
                Err(unreachable) => unreachable,
            };

            self.shared.set_open(false);
            self.queues.clear(&self.shared.stats);
            if unreachable != logged {
                log_unreachable(&member, &unreachable);
                logged = unreachable;
            }

            // A new offer or new URLs end the backoff early, since the next attempt may succeed.
            tokio::select! {
                () = sleep(pause) => {}
                _ = offers.changed() => {}
                moved = self.urls.changed() => if moved.is_err() {
                    return;
                },
            }
            pause = PAUSE_MAX.min(2 * pause);
        }
    }

    /// Makes one attempt to connect.
    async fn connect(&mut self, offers: &mut watch::Receiver<Option<Offer>>) -> Attempt {
        // Suppose that the peer starts while this attempt is under way. The attempt fails and an
        // offer arrives, although the next attempt would succeed. So only an offer from before the
        // attempt shows that the peer is running and yet cannot be connected to.
        let earlier_offer = offers.borrow_and_update().clone().filter(Offer::is_open);
        let urls = self.urls.borrow_and_update().clone();

        // Resolving the peer's name can hang for a long time, and no message is sent meanwhile. So
        // once there is an offer, the attempt has only twice the dial timeout left.
        let mut new_offers = self.offer.subscribe();
        let overdue = async {
            let is_open = |offer: &Option<Offer>| offer.as_ref().is_some_and(Offer::is_open);
            let _ = new_offers.wait_for(is_open).await;
            sleep(2 * self.caller.dialer.timeout()).await;
        };
        tokio::select! {
            connected = self.caller.connect(&urls) => Attempt {
                connected,
                fallback: earlier_offer,
            },
            () = overdue => {
                let fallback = offers.borrow_and_update().clone().filter(Offer::is_open);
                let connected = Err("resolving or connecting takes too long".to_owned().into());
                Attempt { connected, fallback }
            }
        }
    }

    /// Sends queued messages until either stream ends, and returns the reason. Meanwhile it probes
    /// the peer, and keeps an offer open in case the peer cannot connect to this member.
    async fn send_and_probe(&mut self, streams: Streams) -> String {
        self.shared.set_open(true);

        let channel = streams.channel.clone();
        let mut send_messages = pin!(streams.send(&mut self.queues, &self.shared.stats));
        let route = self.caller.route;
        let stats = &self.shared.stats;
        let mut pull_messages = pin!(pull::receive(channel.clone(), route, &self.inbox, stats));
        let mut probes = tokio::time::interval(ROUND_TRIP_INTERVAL);
        let mut sent = stats.sent_bytes.get();

        loop {
            tokio::select! {
                reason = &mut send_messages => return reason,
                never = &mut pull_messages => never,
                _ = probes.tick() => {
                    let sent_before = sent;
                    sent = stats.sent_bytes.get();
                    let is_busy = sent >= sent_before + BUSY_BYTES;

                    // The probe has its own task, so that a slow response holds up no message.
                    let round_trip = probe(RaftClient::new(channel.clone()), self.shared.clone());
                    let inbox = self.inbox.clone();
                    crate::runtime::task::spawn(async move {
                        let measured = round_trip.await;
                        let time = if is_busy { None } else { measured };
                        if let Some(raft) = inbox.get().and_then(Weak::upgrade) {
                            raft.note_round_trip(route.to, time);
                        }
                    });
                }
            }
        }
    }

    /// Sends queued messages over the member's own connection, until this member can connect or that
    /// connection ends.
    async fn send_through_offer(
        &mut self,
        offer: &Offer,
        offers: &mut watch::Receiver<Option<Offer>>,
    ) -> Result<Streams, Unreachable> {
        self.shared.set_open(true);

        let reconnect = async {
            loop {
                sleep(PAUSE_MAX).await;
                let urls = self.urls.borrow_and_update().clone();
                if let Ok(streams) = self.caller.connect(&urls).await {
                    return streams;
                }
            }
        };
        tokio::select! {
            streams = reconnect => return Ok(streams),
            () = offer.send(&mut self.queues, &self.shared.stats) => {}
            _ = offers.changed() => {}
        }
        Err("the peer's own connection has ended".to_owned().into())
    }
}

/// Logs why the link to `member` is down.
fn log_unreachable(member: &str, unreachable: &Unreachable) {
    if unreachable.is_other_cluster {
        // This is etcd's log message, which container start scripts wait for.
        tracing::warn!(
            member,
            error = "cluster ID mismatch",
            "request cluster ID mismatch"
        );
    }
    let reason = &unreachable.reason;
    tracing::warn!(member, reason, "peer is unreachable; retrying");
}

/// Records a member's disk status and round-trip time, and returns that time, if the member responds.
async fn probe(mut client: RaftClient<Channel>, shared: Arc<LinkState>) -> Option<Duration> {
    let started_at = Instant::now();
    let request = client.describe(DescribeRequest {});
    let response = tokio::time::timeout(PROBE_TIMEOUT, request)
        .await
        .ok()?
        .ok()?;
    shared.stats.round_trips.note_time(started_at.elapsed());
    *shared.disk.lock() = DiskReport {
        asked_at: started_at,
        is_full: response.into_inner().is_full,
    };
    Some(started_at.elapsed())
}
