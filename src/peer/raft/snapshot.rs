//! Sends Raft snapshots to lagging members, and receives them.
//!
//! A snapshot is sent in key order, as a stream of chunks. The receiver *stages* it: it stores the
//! items next to its own state, and installs them only when they are complete. The staged items
//! outlast a broken connection, so the next attempt continues after the last staged key.
//!
//! The sender reads from a view, which keeps its table files from being deleted. Writes during a
//! long transfer can therefore fill the sender's disk, so it checks its free space throughout.

use super::{FRAME_BYTES_MAX, Route};
use crate::error::Error;
use crate::net::transport::dialer::{Dialer, failure};
use crate::pb::kvtool::raft::v1::raft_client::RaftClient;
use crate::pb::kvtool::raft::v1::{Chunk, Item, Wanted};
use crate::peer::stats::PeerStats;
use crate::store::raft::eraftpb::{Message, MessageType};
use crate::store::raft::{Outgoing, Raft, Stage};
use crate::store::{Leadership, StoreError};
use bytes::Bytes;
use protobuf::Message as _;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Status, Streaming};

/// After this many attempts in a row without progress, a snapshot is given up for a newer one.
const ATTEMPTS_MAX: u32 = 30;
/// Delay between attempts.
const ATTEMPT_PAUSE: Duration = Duration::from_secs(1);
/// Backoff after a member ran out of space, since each attempt may fill much of its disk before
/// failing.
const NO_SPACE_BACKOFF: Duration = Duration::from_secs(60);
/// How long a transfer may make no progress. Lost packets can stall a slow link for seconds, and
/// nothing depends on noticing a failure sooner. A transfer that makes progress has no time limit.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval between checks of the disk space while the sender waits for the receiver.
const DISK_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Number of chunks buffered for sending.
const CHUNKS_WAITING: usize = 2;

/// Counts the attempts to send a snapshot since the receiver has last stored more of it.
#[derive(Default)]
struct Attempts {
    without_progress: u32,
    /// The highest key that the receiver has reported.
    received: Bytes,
}

impl Attempts {
    /// Notes that the receiver has everything up to `key`. Only a key beyond all earlier ones
    /// counts as progress. Otherwise a receiver that keeps losing its staged items and starting
    /// again would keep the transfer going forever.
    fn note_received(&mut self, key: &Bytes) {
        if *key > self.received {
            self.received = key.clone();
            self.without_progress = 0;
        }
    }
}

/// Sends a snapshot with retries. Each attempt resumes where the previous one stopped.
pub(super) async fn send(
    dialer: Dialer,
    route: Route,
    mut urls: watch::Receiver<Vec<String>>,
    snapshot: Outgoing,
    stats: Arc<PeerStats>,
) {
    let member = format!("{:x}", route.to);
    let dialer = dialer.waiting(STALL_TIMEOUT);
    tracing::info!(
        member,
        "sending snapshot to a member that is behind the Raft log"
    );

    let mut attempts = Attempts::default();
    while attempts.without_progress < ATTEMPTS_MAX {
        attempts.without_progress += 1;
        let current_urls = urls.borrow_and_update().clone();
        for url in current_urls {
            let attempt = send_to(&dialer, route, &url, &snapshot, &mut attempts);
            match stats.sent_snapshots.measure(attempt).await {
                Ok(()) => {
                    tracing::info!(member, "sent snapshot to member");
                    return snapshot.arrived();
                }
                Err(status) => {
                    let reason = failure(&status);
                    tracing::warn!(member, url, reason, "failed to send snapshot");
                    match status.code() {
                        // One of the two disks is full. Release the view at once, but hold the
                        // request, since the leader sends the next snapshot when that is dropped.
                        Code::ResourceExhausted => {
                            let _request = snapshot.put_off();
                            return tokio::time::sleep(NO_SPACE_BACKOFF).await;
                        }
                        // The receiver has seen a later term, so a retry would fail too.
                        Code::Aborted => return,
                        _ => {}
                    }
                }
            }
        }

        tokio::select! {
            () = tokio::time::sleep(ATTEMPT_PAUSE) => {}
            moved = urls.changed() => if moved.is_err() {
                return;
            },
        }
    }
}

/// Makes one attempt to send a snapshot:
///
/// 1. The first chunk holds only the Raft message.
/// 2. The receiver responds with the last key that it already has.
/// 3. Further chunks hold the items after that key, and an empty one marks the end.
/// 4. The receiver responds that it has installed the snapshot.
async fn send_to(
    dialer: &Dialer,
    route: Route,
    url: &str,
    snapshot: &Outgoing,
    attempts: &mut Attempts,
) -> Result<(), Status> {
    check_disk_space(snapshot)?;
    let channel = dialer.open(url).await.map_err(Status::unavailable)?;
    let mut client = RaftClient::new(channel).max_encoding_message_size(FRAME_BYTES_MAX);

    let (chunks, outgoing) = mpsc::channel(CHUNKS_WAITING);
    let message = snapshot.message().write_to_bytes();
    let message = message.expect("a message without required fields always serializes");
    let first = Chunk {
        message: message.into(),
        items: Vec::new(),
    };
    let _ = chunks.send(first).await;

    let mut request = Request::new(ReceiverStream::new(outgoing));
    route.write(request.metadata_mut());
    let responses = tokio::time::timeout(dialer.timeout(), client.install(request)).await;
    let mut responses = responses.map_err(|_| timed_out())??.into_inner();

    let mut after = match while_disk_has_space(snapshot, responses.message()).await?? {
        Some(Wanted {
            after,
            is_done: false,
        }) => after,
        response => return conclude(response),
    };
    attempts.note_received(&after);

    loop {
        check_disk_space(snapshot)?;
        let items = snapshot.read_after(after).await;
        let items = items.map_err(|error| Status::unavailable(error.to_string()))?;
        let last_key = items.last().map(|(key, _)| key.clone());
        let item = |(key, value)| Item { key, value };
        let chunk = Chunk {
            message: Bytes::new(),
            items: items.into_iter().map(item).collect(),
        };

        // The response also reports a broken connection, after which nothing reads the chunks.
        let sent = tokio::select! {
            sent = while_disk_has_space(snapshot, chunks.send(chunk)) => sent?,
            response = responses.message() => return conclude(response?),
        };
        if sent.is_err() {
            // The receiver has stopped reading, and its response gives the reason.
            break;
        }
        match last_key {
            Some(last_key) => after = last_key,
            None => break,
        }
    }
    conclude(while_disk_has_space(snapshot, responses.message()).await??)
}

/// Returns the result of a transfer, given the receiver's last response.
fn conclude(response: Option<Wanted>) -> Result<(), Status> {
    if response.is_some_and(|response| response.is_done) {
        return Ok(());
    }
    Err(Status::unavailable("peer did not accept the snapshot"))
}

/// Waits for the receiver, unless the tables that the snapshot pins fill the disk first.
async fn while_disk_has_space<T>(
    snapshot: &Outgoing,
    future: impl Future<Output = T>,
) -> Result<T, Status> {
    let mut future = pin!(future);
    loop {
        match tokio::time::timeout(DISK_CHECK_INTERVAL, &mut future).await {
            Ok(done) => return Ok(done),
            Err(_) => check_disk_space(snapshot)?,
        }
    }
}

fn check_disk_space(snapshot: &Outgoing) -> Result<(), Status> {
    if snapshot.has_room() {
        return Ok(());
    }
    let reason = "not enough local disk space for the writes made during the snapshot transfer";
    Err(Status::resource_exhausted(reason))
}

fn timed_out() -> Status {
    Status::unavailable("peer did not respond in time")
}

/// Receives a snapshot from another member.
pub(super) async fn receive(
    raft: Raft,
    route: Route,
    mut chunks: Streaming<Chunk>,
    wanted: mpsc::Sender<Result<Wanted, Status>>,
    stats: Arc<PeerStats>,
) {
    let attempt = receive_chunks(&raft, route, &mut chunks, &wanted);
    let received = stats.received_snapshots.measure(attempt).await;
    if let Err(status) = &received {
        let from = format!("{:x}", route.from);
        tracing::warn!(from, error = status.message(), "failed to receive snapshot");
    }

    // The member's report to its peers says whether the last transfer failed for lack of space.
    if let Some(management) = raft.management() {
        let error = received.as_ref().err();
        let no_space = error.filter(|status| status.code() == Code::ResourceExhausted);
        *management.no_space.lock() = no_space.map(|status| status.message().to_owned());
    }

    let done = received.map(|()| Wanted {
        after: Bytes::new(),
        is_done: true,
    });
    // A sender that has disconnected will retry.
    let _ = wanted.send(done).await;
}

/// Stages the items of a snapshot and installs it. See [`send_to`] for the order of the messages.
async fn receive_chunks(
    raft: &Raft,
    route: Route,
    chunks: &mut Streaming<Chunk>,
    wanted: &mpsc::Sender<Result<Wanted, Status>>,
) -> Result<(), Status> {
    let first = next_chunk(chunks).await?;
    let message = message_of(route, &first.message).ok_or_else(malformed)?;

    // An earlier attempt may have installed the snapshot although its response was lost. Report
    // success, so that the sender does not send everything again.
    if raft.has_state(&message) {
        return Ok(());
    }

    let leader_changed = || Status::aborted("the leader has changed");
    let mut leadership = raft.leadership();
    let is_later_term = |now: &Leadership| message.term < now.term;
    if is_later_term(&leadership.borrow()) {
        return Err(leader_changed());
    }

    let Some(mut stage) = raft.stage(&message).map_err(store_failure)? else {
        return Err(Status::unavailable("another state is coming in"));
    };
    let resume_point = Wanted {
        after: last_key(&mut stage),
        is_done: false,
    };
    let _ = wanted.send(Ok(resume_point)).await;

    loop {
        let Chunk { items, .. } = tokio::select! {
            chunk = next_chunk(chunks) => chunk?,
            // Stop when the term changes, because the new leader cannot send a snapshot until this
            // transfer ends.
            _ = leadership.wait_for(is_later_term) => return Err(leader_changed()),
        };

        let is_end = items.is_empty();
        stage = stage_chunk(stage, items).await?;
        if is_end {
            return raft.install(message, stage).await.map_err(store_failure);
        }
    }
}

/// Adds the items of one chunk to `stage`, or syncs it if this is the empty chunk that marks the
/// end. Both block on the disk, so the stage moves to another thread and is then returned.
///
/// An error of the store discards everything that has been staged.
async fn stage_chunk(mut stage: Stage, items: Vec<Item>) -> Result<Stage, Status> {
    let is_end = items.is_empty();
    let items = items.into_iter().map(|item| (item.key, item.value));
    let items = items.collect();

    let added = crate::runtime::task::spawn_blocking(move || {
        let Some(state) = stage.state() else {
            return Ok((stage, false));
        };
        let is_accepted = if is_end {
            state.sync().map(|()| true)
        } else {
            state.add(items)
        };
        match is_accepted {
            Ok(is_accepted) => Ok((stage, is_accepted)),
            Err(error) => {
                stage.discard();
                Err(error)
            }
        }
    });

    let added = added.await.map_err(|_| malformed())?;
    let (stage, is_accepted) = added.map_err(staging_failure)?;
    if !is_accepted {
        // The keys are invalid or out of order.
        return Err(malformed());
    }
    Ok(stage)
}

fn store_failure(error: StoreError) -> Status {
    Status::from(Error::Store(error))
}

/// Converts an error of staging. `ResourceExhausted` makes the sender back off.
fn staging_failure(error: StoreError) -> Status {
    match error {
        StoreError::Unavailable(reason) => Status::resource_exhausted(&*reason),
        error => store_failure(error),
    }
}

fn malformed() -> Status {
    Status::invalid_argument("what was sent is no state")
}

fn last_key(stage: &mut Stage) -> Bytes {
    let state = stage.state();
    state.map_or_else(Bytes::new, |state| state.last_key().clone())
}

async fn next_chunk(chunks: &mut Streaming<Chunk>) -> Result<Chunk, Status> {
    let cut_off = || Status::unavailable("the state was cut off");
    // This needs no timeout, because the pings of the peer port detect a dead sender.
    chunks.message().await?.ok_or_else(cut_off)
}

/// Parses a snapshot message, and returns it only if its sender and recipient match the route.
fn message_of(route: Route, bytes: &[u8]) -> Option<Message> {
    let message = Message::parse_from_bytes(bytes).ok()?;
    let matches_route = message.from == route.from && message.to == route.to;
    let is_snapshot = message.get_msg_type() == MessageType::MsgSnapshot;
    (matches_route && is_snapshot).then_some(message)
}
