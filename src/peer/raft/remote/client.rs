//! Uses the state of another member while this member's disk lags.
//!
//! A member whose disk is slow cannot apply entries in time, so its clients would wait. Instead it
//! connects to another voter, the *peer*, and opens its views and proposes its batches there. The
//! peer also sends a stream of *reports*, each with its applied index and the keys that changed.
//!
//! This ends when the member has caught up, or when it *gives up* the peer because that is silent
//! or too slow. The views on that peer then expire, and the next voter is tried.

use super::{OUTCOMES, REPORT_INTERVAL, generation_of};
use crate::net::transport::dialer::Dialer;
use crate::pb::kvtool::raft::remote::v1::read_request::Read;
use crate::pb::kvtool::raft::remote::v1::remote_client::RemoteClient;
use crate::pb::kvtool::raft::remote::v1::{
    Applied, FollowRequest, Get, Item, Open, ProposeRequest, ReadRequest, ReadResponse, Scan,
};
use crate::peer::raft::Route;
use crate::store::raft::{AtIndex, Raft, RemoteStore};
use crate::store::{ApplyError, Consistency, Direction, Page, PageLimit, RemoteView, StoreError};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, stream};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Request, Streaming};

/// A member that is silent for this long is given up.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// A member that takes this long to open a view is behind or cut off, and is given up too.
const OPEN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a read that cannot restart still waits for a member that has been given up.
const LASTING_READ_TIMEOUT: Duration = Duration::from_secs(10);
/// The least time from one round of attempts to the next.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// How long the own state must keep up with the other member's before it is used again.
const CAUGHT_UP_FOR: Duration = Duration::from_millis(500);
/// The reads of one view that wait to be sent. Further readers wait for their turn.
const QUEUED_READS_MAX: usize = 256;
/// The largest response, as for clients. The reader limits the size of what it asks for.
const RESPONSE_BYTES_MAX: usize = i32::MAX as usize;

/// Connects `raft` to another member whenever it lags, until it stops.
pub(in crate::peer::raft) async fn use_peers_while_lagging(raft: Raft, dialer: Dialer) {
    let running = async {
        loop {
            raft.wait_until_lagging().await;
            // The pause begins now, so the time that the attempts take counts towards it.
            let pause = sleep(RETRY_INTERVAL);
            use_peers(&raft, &dialer).await;
            pause.await;
        }
    };
    tokio::select! {
        () = running => {}
        _ = raft.failed() => {}
    }
}

/// Tries each voter, and first the leader, which needs no other member for a read index.
async fn use_peers(raft: &Raft, dialer: &Dialer) {
    let leader = raft.leadership().borrow().leader;
    let mut voters = Vec::from_iter(raft.members().borrow().voters().cloned());
    voters.retain(|voter| voter.id != raft.id());
    voters.sort_by_key(|voter| Some(voter.id) != leader);

    for voter in voters {
        for url in &voter.peer_urls {
            let connecting = Peer::connect(raft, dialer, voter.id, url);
            let Ok(Some((peer, reports))) = timeout(SILENCE_MAX, connecting).await else {
                continue;
            };

            let member = &voter.name;
            tracing::info!(
                member,
                "the disk lags; serving clients from another member's state"
            );
            match use_peer(raft, &peer, reports).await {
                Ending::CaughtUp => {
                    tracing::info!("the disk has caught up");
                    return;
                }
                Ending::PeerFailed => {
                    peer.is_given_up.send_replace(true);
                }
            }
        }
    }
}

/// Why a peer is no longer used.
enum Ending {
    /// This member's own state is current again.
    CaughtUp,
    /// The peer's reports have stopped, or it has been given up.
    PeerFailed,
}

/// Serves clients from the state of `peer` until it fails or is no longer needed.
async fn use_peer(raft: &Raft, peer: &Peer, mut reports: Streaming<Applied>) -> Ending {
    let remote_use = raft.use_remote(Arc::new(peer.clone()));

    // Under steady writes, the peer's latest index may always be a little ahead of this member's.
    // So each check compares with the index of the check before: if the peer reported 100 then and
    // 120 now, this member keeps up if it has applied 100.
    let mut previous_peer_index = 0;
    let mut checked_at = Instant::now();
    let mut behind_at = Instant::now();
    loop {
        let next = peer.unless_given_up(async { reports.message().await.ok()? });
        let Ok(Some(report)) = timeout(SILENCE_MAX, next).await else {
            return Ending::PeerFailed;
        };
        if report.has_changes {
            let keys = if report.is_incomplete {
                None
            } else {
                Some(report.keys)
            };
            remote_use.notify(keys);
        }

        if checked_at.elapsed() < REPORT_INTERVAL {
            continue;
        }
        if raft.is_lagging() || raft.progress().applied < previous_peer_index {
            behind_at = Instant::now();
        } else if behind_at.elapsed() >= CAUGHT_UP_FOR {
            return Ending::CaughtUp;
        }
        previous_peer_index = report.index;
        checked_at = Instant::now();
    }
}

/// A connection to another member. Raft's messages have their own, so that no read delays them.
#[derive(Clone)]
struct Peer {
    client: RemoteClient<Channel>,
    route: Route,
    is_given_up: watch::Sender<bool>,
}

impl Peer {
    /// Connects to the member `to`, and returns it with the stream of its reports. Returns `None`
    /// if it cannot be reached, refuses to offer its state, or cannot open a view.
    async fn connect(
        raft: &Raft,
        dialer: &Dialer,
        to: u64,
        url: &str,
    ) -> Option<(Self, Streaming<Applied>)> {
        let generation = generation_of(raft)?;
        let client = RemoteClient::new(dialer.open(url).await.ok()?);
        let peer = Self {
            client: client.max_decoding_message_size(RESPONSE_BYTES_MAX),
            route: Route {
                cluster_id: raft.cluster_id(),
                from: raft.id(),
                to,
            },
            is_given_up: watch::Sender::new(false),
        };

        let request = peer.request(FollowRequest { generation });
        let mut client = peer.client.clone();
        // Open a view as a trial, so that a peer that is behind this member is not chosen.
        let trial = peer.view(Consistency::Serializable, raft.required_index());
        let following = client.follow(request).boxed();
        // Both calls run at once, and the first failure ends the attempt.
        let reports = async { following.await.map_err(drop) };
        let trial_view = async { trial.await.ok_or(()) };
        let (reports, _) = tokio::try_join!(reports, trial_view).ok()?;
        Some((peer, reports.into_inner()))
    }

    fn request<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        self.route.write(request.metadata_mut());
        request
    }

    /// Runs `call`, but returns `None` as soon as the peer is given up.
    async fn unless_given_up<T>(&self, call: impl Future<Output = Option<T>>) -> Option<T> {
        let mut is_given_up = self.is_given_up.subscribe();
        tokio::select! {
            biased;
            _ = is_given_up.wait_for(|is_given_up| *is_given_up) => None,
            result = call => result,
        }
    }
}

impl RemoteStore for Peer {
    /// Opens a view as one stream of requests and responses. Responses carry no ID, but come in the
    /// order of the requests. So when a read is sent, its `Reply` joins a queue, and a task passes
    /// each response to the oldest reply in that queue.
    fn view(
        &self,
        consistency: Consistency,
        index: u64,
    ) -> BoxFuture<'_, Option<AtIndex<Arc<dyn RemoteView>>>> {
        let read = Some(Read::Open(Open {
            is_linearizable: consistency == Consistency::Linearizable,
            index,
        }));
        Box::pin(async move {
            let (reads, queued) = mpsc::channel(QUEUED_READS_MAX);
            // This queue needs no limit of its own: each reply in it belongs to a request that has
            // been sent, and flow control limits those.
            let (sent_replies, mut replies) = mpsc::unbounded_channel::<Reply>();
            let later_requests = ReceiverStream::new(queued).map(move |(read, reply)| {
                // If the stream has failed, this drops the reply, which fails the read.
                let _ = sent_replies.send(reply);
                ReadRequest { read: Some(read) }
            });

            let request = self.request(stream::iter([ReadRequest { read }]).chain(later_requests));
            let mut client = self.client.clone();
            let Ok(opened) = timeout(OPEN_TIMEOUT, client.read(request).boxed()).await else {
                self.is_given_up.send_replace(true);
                return None;
            };
            let mut responses = opened.ok()?.into_inner();
            let index = responses.message().await.ok()??.index;

            crate::runtime::task::spawn(async move {
                // Read the stream to its end, even after the view is dropped. Dropping the stream
                // would reset it, and the peer closes a connection with too many resets.
                while let Ok(Some(response)) = responses.message().await
                    && let Some(reply) = replies.recv().await
                {
                    // The read may have been cancelled.
                    let _ = reply.send(response);
                }
            });

            let view = PeerView {
                peer: self.clone(),
                reads,
                is_lasting: AtomicBool::new(false),
            };
            Some((Arc::new(view) as Arc<dyn RemoteView>, index))
        })
    }

    /// Proposes a batch through the peer. Without a response the batch may or may not have been
    /// committed, so the outcome is unknown.
    fn apply(&self, batch: Bytes) -> BoxFuture<'_, AtIndex<Result<(), ApplyError>>> {
        let proposal = async move {
            let request = self.request(ProposeRequest { batch });
            let response = self.client.clone().propose(request).await.ok()?;
            let response = response.into_inner();
            let (_, result) = OUTCOMES
                .into_iter()
                .find(|(outcome, _)| *outcome == response.outcome())?;
            Some((result, response.index))
        };
        let outcome = self.unless_given_up(proposal);
        Box::pin(outcome.map(|result| result.unwrap_or((Err(ApplyError::Unknown), 0))))
    }
}

/// Where the response to one read goes.
type Reply = oneshot::Sender<ReadResponse>;

/// A view of the peer's state. Concurrent reads are sent without waiting for each other.
struct PeerView {
    peer: Peer,
    reads: mpsc::Sender<(Read, Reply)>,
    /// Whether the reader cannot restart in a new view. See [`LASTING_READ_TIMEOUT`].
    is_lasting: AtomicBool,
}

impl PeerView {
    /// After any failure the view counts as expired, so that its reader continues in a new one.
    async fn read(&self, read: Read) -> Result<ReadResponse, StoreError> {
        let mut reading = pin!(async {
            let (reply, response) = oneshot::channel();
            self.reads.send((read, reply)).await.ok()?;
            response.await.ok()
        });
        let while_in_use = self.peer.unless_given_up(reading.as_mut().map(Some)).await;
        if let Some(response) = while_in_use {
            return response.ok_or(StoreError::ViewExpired);
        }

        // The peer has been given up. Most readers now do better in a new view. But some cannot
        // restart, because a new view may lack what has been compacted since. The peer may only be
        // slow, so those wait for a while longer.
        if !self.is_lasting.load(Ordering::Relaxed) {
            return Err(StoreError::ViewExpired);
        }
        let response = timeout(LASTING_READ_TIMEOUT, reading).await.ok();
        response.flatten().ok_or(StoreError::ViewExpired)
    }
}

/// Copies a part of a response, which would otherwise keep all of it in memory.
fn detached(bytes: Bytes) -> Bytes {
    Bytes::copy_from_slice(&bytes)
}

impl RemoteView for PeerView {
    fn outlast_hung_reads(&self) {
        self.is_lasting.store(true, Ordering::Relaxed);
    }

    fn get_many(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Bytes>>, StoreError>> {
        Box::pin(async move {
            if keys.is_empty() {
                return Ok(Vec::new());
            }
            let items = self.read(Read::Get(Get { keys })).await?.items;
            Ok(items
                .into_iter()
                .map(|item| item.value.map(detached))
                .collect())
        })
    }

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> BoxFuture<'_, Result<Page, StoreError>> {
        let scan = Read::Scan(Scan {
            start: Bytes::copy_from_slice(start),
            end: Bytes::copy_from_slice(end),
            items_max: limit.items as u64,
            bytes_max: limit.bytes as u64,
            is_backward: direction == Direction::Backward,
        });
        Box::pin(async move {
            let ReadResponse { items, more, .. } = self.read(scan).await?;
            let pair = |item: Item| (detached(item.key), detached(item.value.unwrap_or_default()));
            let items = items.into_iter().map(pair).collect();
            Ok(Page { items, more })
        })
    }
}
