//! The client side, which forwards writes to the leader.
//!
//! Callers add their requests to the connection's outbox. One task sends what has collected there,
//! and another delivers the leader's responses by request number.
//!
//! When a connection ends, each waiting caller must learn whether its write may have happened. A
//! request that never left the outbox is `Refused`, and has had no effect. One that may have been
//! sent is `Lost`, because the leader may have executed it.

use super::framing::{FrameReader, FrameWriter};
use super::{PATH, PROTOCOL, SESSIONS, SILENCE_MAX, TOKEN, wire};
use crate::mvcc::Tailer;
use crate::mvcc::keyspace::{PeerRecord, State};
use crate::mvcc::write::duplicates::RequestId;
use crate::mvcc::write::forward::{Call, ForwardOutcome, Link, MAX_IN_FLIGHT, Peers};
use crate::net::transport::dialer::{Dialer, error_chain};
use crate::net::transport::listener::Io;
use crate::pb::kvtool::peer::v1::{Answers, Request, request};
use crate::peer::version::{self, VERSION, VersionError};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use hyper::StatusCode;
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, HOST, UPGRADE};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use prost::Message;
use std::collections::VecDeque;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite, split};
use tokio::sync::{Notify, oneshot, watch};
use tokio::time::timeout;
use tonic::codegen::StdError;

/// Opens forwarding connections to other servers.
#[derive(Debug)]
pub struct Links(ForwardPorts);

/// The ports on which other servers accept forwarded writes.
#[derive(Debug)]
enum ForwardPorts {
    /// The client ports.
    Clients(Dialer),
    /// The peer ports.
    Peers(Dialer),
}

impl Links {
    /// Forwards to the client ports of other servers.
    pub fn to_client_ports(dialer: Dialer) -> Self {
        Self(ForwardPorts::Clients(dialer))
    }

    /// Forwards to the peer ports of other servers.
    pub fn to_peer_ports(dialer: Dialer) -> Self {
        Self(ForwardPorts::Peers(dialer))
    }
}

impl Peers for Links {
    fn connect(
        &self,
        peer: PeerRecord,
        tailer: Arc<Tailer>,
    ) -> BoxFuture<'_, Result<Arc<dyn Link>, String>> {
        async move {
            let (dialer, urls) = match &self.0 {
                ForwardPorts::Clients(dialer) => (dialer, peer.client_urls),
                ForwardPorts::Peers(dialer) => (dialer, peer.peer_urls),
            };

            let mut reason = "server has no advertised URL".to_owned();
            for url in urls {
                match dial(dialer, &url, peer.token).await {
                    Ok(stream) => {
                        let link: Arc<dyn Link> = Arc::new(LeaderConnection::over(stream, tailer));
                        return Ok(link);
                    }
                    Err(why) => reason = format!("{url}: {why}"),
                }
            }
            Err(reason)
        }
        .boxed()
    }
}

/// Connects to the leader at `url` and presents its token. The error describes why that failed.
pub(super) async fn dial(dialer: &Dialer, url: &str, token: u128) -> Result<Upgraded, String> {
    let stream = dialer.stream(url).await?;
    match timeout(dialer.timeout(), upgrade(stream, token)).await {
        Ok(upgraded) => upgraded.map_err(|error| error_chain(&*error)),
        Err(_) => Err("server did not respond in time".to_owned()),
    }
}

/// Upgrades an HTTP/1.1 connection to the forwarding protocol.
async fn upgrade(stream: Box<dyn Io>, token: u128) -> Result<Upgraded, StdError> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    crate::runtime::task::spawn(connection.with_upgrades());

    let request = hyper::Request::get(PATH)
        .header(HOST, "localhost")
        .header(CONNECTION, "upgrade")
        .header(UPGRADE, PROTOCOL)
        .header(TOKEN, format!("{token:032x}"))
        .header(version::HEADER, VERSION)
        .body(String::new())?;
    let response = sender.send_request(request).await?;

    match response.status() {
        StatusCode::SWITCHING_PROTOCOLS => {
            version::check(response.headers())?;
            // This server repeats writes, which such a leader would execute twice.
            if !response.headers().contains_key(SESSIONS) {
                return Err(VersionError::TooOld.into());
            }
            Ok(hyper::upgrade::on(response).await?)
        }
        refused => Err(format!("server rejected the upgrade ({refused})").into()),
    }
}

/// A connection to the leader. After it is dropped, responses to requests already sent are still
/// delivered.
struct LeaderConnection(Arc<ConnectionState>);

struct ConnectionState {
    outbox: Mutex<Outbox>,
    /// Notified when there is data to send.
    has_unsent: Notify,
    /// Set when no new requests are sent.
    closed: watch::Sender<bool>,
}

/// Maximum size of unsent requests, including cancelled ones.
const UNSENT_BYTES_MAX: usize = 256 << 20;
/// Maximum number of requests from the oldest one without a response to the newest.
///
/// While one write waits for a slow disk, later keep-alives still complete, and each leaves an
/// empty slot behind that write in `Outbox::waiting`. So this limit is far above the one on
/// requests in flight.
const SPAN_MAX: usize = 100 * MAX_IN_FLIGHT;

/// The unsent requests and the callers waiting for responses.
///
/// Requests are numbered from 1. Suppose that 9 have been added, and that 1 to 5 and 7 have
/// responses. Then `completed_through` is 5, `waiting` has the four slots for 6 to 9, the slot for
/// 7 is empty, and `in_flight` is 3.
#[derive(Default)]
struct Outbox {
    /// The encoded requests that the sending task has not taken yet.
    unsent: Vec<u8>,
    /// Number of the last request that was or may have been sent.
    sent_through: u64,
    /// Number of the last request up to which all have completed.
    completed_through: u64,
    /// One slot for each request after `completed_through`, in order. A slot holds the reply
    /// channel until the response arrives. There are at most [`SPAN_MAX`].
    waiting: VecDeque<Option<oneshot::Sender<ForwardOutcome>>>,
    /// How many of those requests have no response yet. There are at most [`MAX_IN_FLIGHT`].
    in_flight: usize,
    is_closed: bool,
}

impl LeaderConnection {
    fn over(stream: Upgraded, tailer: Arc<Tailer>) -> Self {
        let connection = Arc::new(ConnectionState {
            outbox: Mutex::default(),
            has_unsent: Notify::new(),
            closed: watch::Sender::new(false),
        });

        let (incoming, outgoing) = split(TokioIo::new(stream));
        crate::runtime::task::spawn(send(connection.clone(), outgoing, tailer.has_readers()));
        crate::runtime::task::spawn(receive(connection.clone(), incoming, tailer));
        Self(connection)
    }
}

impl Drop for LeaderConnection {
    fn drop(&mut self) {
        self.0.closed.send_replace(true);
    }
}

impl Link for LeaderConnection {
    fn call(&self, call: Call, id: Option<RequestId>) -> oneshot::Receiver<ForwardOutcome> {
        let (reply, outcome) = oneshot::channel();
        let mut outbox = self.0.outbox.lock();
        let was_empty = outbox.unsent.is_empty();
        outbox.add(call, id, reply);
        drop(outbox);

        // If the outbox already had unsent requests, the sending task has been notified of those,
        // and will take this one with them.
        if was_empty {
            self.0.has_unsent.notify_one();
        }
        outcome
    }

    fn closed(&self) -> BoxFuture<'_, ()> {
        let mut closed = self.0.closed.subscribe();
        async move {
            // This cannot fail, since `self` holds the sender.
            let _ = closed.wait_for(|closed| *closed).await;
        }
        .boxed()
    }
}

impl Outbox {
    /// Numbers a request and queues it. It is refused if the outbox is full or closed, or if it is
    /// of a kind that cannot be forwarded.
    fn add(&mut self, call: Call, id: Option<RequestId>, reply: oneshot::Sender<ForwardOutcome>) {
        let number = self.completed_through + self.waiting.len() as u64 + 1;
        let has_capacity = self.in_flight < MAX_IN_FLIGHT
            && self.waiting.len() < SPAN_MAX
            && self.unsent.len() < UNSENT_BYTES_MAX;
        let is_queued = has_capacity
            && !self.is_closed
            && wire::request(number, call, id).is_some_and(|request| self.encode_request(&request));
        if !is_queued {
            refuse(reply);
            return;
        }

        self.waiting.push_back(Some(reply));
        self.in_flight += 1;
    }

    /// Appends a request to the unsent bytes, and returns whether it could be encoded.
    fn encode_request(&mut self, request: &Request) -> bool {
        request.encode_length_delimited(&mut self.unsent).is_ok()
    }

    /// Moves the unsent bytes to `buffer`, which must be empty, and marks their requests as sent.
    fn take_unsent(&mut self, buffer: &mut Vec<u8>) {
        std::mem::swap(&mut self.unsent, buffer);
        self.sent_through = self.completed_through + self.waiting.len() as u64;
    }

    /// Removes and returns the reply channel of request `number`.
    fn take_reply(&mut self, number: u64) -> Option<oneshot::Sender<ForwardOutcome>> {
        let index = number.checked_sub(self.completed_through + 1)?;
        let reply = self.waiting.get_mut(usize::try_from(index).ok()?)?.take();
        if reply.is_some() {
            self.in_flight -= 1;
        }
        // Responses can arrive out of order, so an emptied slot stays until it is the first.
        while let Some(None) = self.waiting.front() {
            self.waiting.pop_front();
            self.completed_through += 1;
        }
        reply
    }

    /// Stops accepting requests and refuses those that have not been sent.
    fn close(&mut self) {
        self.is_closed = true;
        self.unsent = Vec::new();

        // The first slots belong to requests that may have been sent, and keep waiting.
        let sent_slots = self.sent_through.saturating_sub(self.completed_through) as usize;
        let unsent = self.waiting.drain(sent_slots.min(self.waiting.len())..);
        for reply in unsent.flatten() {
            refuse(reply);
        }
    }
}

/// Reports that a request was not sent and never will be.
fn refuse(reply: oneshot::Sender<ForwardOutcome>) {
    // The client may have cancelled.
    let _ = reply.send(ForwardOutcome::Refused);
}

/// Sends queued requests, and whether this server has readers, until the connection is closed.
async fn send(
    connection: Arc<ConnectionState>,
    stream: impl AsyncWrite + Unpin,
    mut has_readers: watch::Receiver<bool>,
) {
    let mut closed = connection.closed.subscribe();
    let mut writer = FrameWriter::new(stream);
    // This makes the loop report the current value first.
    has_readers.mark_changed();
    loop {
        tokio::select! {
            biased;
            _ = closed.wait_for(|closed| *closed) => break,
            () = connection.has_unsent.notified() => {}
            Ok(()) = has_readers.changed() => {
                // Without readers, this server needs only a summary of each committed batch.
                let summaries = !*has_readers.borrow_and_update();
                let request = Request {
                    request: Some(request::Request::Summaries(summaries)),
                    ..Request::default()
                };
                connection.outbox.lock().encode_request(&request);
            }
        }

        connection.outbox.lock().take_unsent(&mut writer.bytes);
        if writer.send().await.is_err() {
            break;
        }
    }

    connection.outbox.lock().close();
    // The leader responds to what it has received and then closes its side.
    let _ = writer.end().await;
}

/// Delivers responses until the leader closes the connection. Requests that are still waiting then
/// have an unknown outcome.
async fn receive(
    connection: Arc<ConnectionState>,
    stream: impl AsyncRead + Unpin,
    tailer: Arc<Tailer>,
) {
    let mut inbox = FrameReader::new(stream);
    // The loop ends if the leader is silent for too long, a read fails, the stream ends, or a
    // message is malformed.
    while let Ok(Ok(true)) = timeout(SILENCE_MAX, inbox.read()).await
        && connection.deliver_messages(&mut inbox, &tailer).is_ok()
    {}

    connection.closed.send_replace(true);
    tailer.end_relay();
    let mut outbox = connection.outbox.lock();
    outbox.close();
    for reply in outbox.waiting.drain(..).flatten() {
        let _ = reply.send(ForwardOutcome::Lost);
    }
}

impl ConnectionState {
    /// Takes all complete messages from `inbox`. It passes their batches to `tailer`, and their
    /// responses to the waiting callers.
    fn deliver_messages(
        &self,
        inbox: &mut FrameReader<impl AsyncRead + Unpin>,
        tailer: &Tailer,
    ) -> Result<(), StdError> {
        while let Some(responses) = inbox.next::<Answers>()? {
            if responses.closing {
                self.closed.send_replace(true);
            }
            for batch in responses.batches {
                tailer.receive_relayed(batch);
            }

            // Responses are unusable without the leader's state, which shows that they are at least
            // as recent as this server.
            let state = State::decode(responses.state)?;
            for response in responses.answers {
                let waiting = self.outbox.lock().take_reply(response.number);
                if let Some(reply) = waiting {
                    // The client may have cancelled.
                    let _ = reply.send(wire::outcome(response.answer, state));
                }
            }
        }
        Ok(())
    }
}
