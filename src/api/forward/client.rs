//! The side that hands over.

use super::framing::{Inbox, Outflow};
use super::{PATH, PROTOCOL, SILENCE_MAX, TOKEN, wire};
use crate::api::transport::dialer::{CONNECT_TIMEOUT, Dialer, said};
use crate::api::transport::listener::Io;
use crate::mvcc::Follower;
use crate::mvcc::cluster::forward::{Call, Handover, Link, Peers, UNDER_WAY_MAX};
use crate::mvcc::keyspace::{PeerRecord, State};
use crate::pb::kvtool::peer::v1::{Answers, Request, request};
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

/// Connects to other servers.
#[derive(Debug)]
pub struct Links(Ways);

/// Where other servers take what is handed over.
#[derive(Debug)]
enum Ways {
    /// At their client ports.
    Clients(Dialer),
    /// At their peer ports.
    Peers(Dialer),
}

impl Links {
    /// To client ports.
    pub fn to_client_ports(dialer: Dialer) -> Self {
        Self(Ways::Clients(dialer))
    }

    /// To peer ports.
    pub fn to_peer_ports(dialer: Dialer) -> Self {
        Self(Ways::Peers(dialer))
    }
}

impl Peers for Links {
    fn connect(
        &self,
        peer: PeerRecord,
        follower: Arc<Follower>,
    ) -> BoxFuture<'_, Result<Arc<dyn Link>, String>> {
        async move {
            let (dialer, urls) = match &self.0 {
                Ways::Clients(dialer) => (dialer, peer.client_urls),
                Ways::Peers(dialer) => (dialer, peer.peer_urls),
            };
            let mut reason = "it has no URL".to_owned();
            for url in urls {
                match dial(dialer, &url, peer.token).await {
                    Ok(stream) => {
                        return Ok(Arc::new(Connected::over(stream, follower)) as Arc<dyn Link>);
                    }
                    Err(why) => reason = format!("{url}: {why}"),
                }
            }
            Err(reason)
        }
        .boxed()
    }
}

pub(super) async fn dial(dialer: &Dialer, url: &str, token: u128) -> Result<Upgraded, String> {
    let stream = dialer.stream(url).await?;
    match timeout(CONNECT_TIMEOUT, change_over(stream, token)).await {
        Ok(changed_over) => changed_over.map_err(|error| said(&*error)),
        Err(_) => Err("it does not answer".to_owned()),
    }
}

/// Asks a server to go on with what this module speaks.
async fn change_over(stream: Box<dyn Io>, token: u128) -> Result<Upgraded, StdError> {
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection.with_upgrades());
    let request = hyper::Request::get(PATH)
        .header(HOST, "localhost")
        .header(CONNECTION, "upgrade")
        .header(UPGRADE, PROTOCOL)
        .header(TOKEN, format!("{token:032x}"))
        .body(String::new())?;
    let answer = sender.send_request(request).await?;
    match answer.status() {
        StatusCode::SWITCHING_PROTOCOLS => Ok(hyper::upgrade::on(answer).await?),
        refused => Err(format!("it refuses ({refused})").into()),
    }
}

/// A connection to the server that leads. Given up, it still brings the answers to what was sent.
struct Connected(Arc<Line>);

struct Line {
    outbox: Mutex<Outbox>,
    /// There is something to be sent.
    called: Notify,
    /// Nothing new is sent any more.
    closed: watch::Sender<bool>,
}

/// Bytes of requests that wait to be sent; who has given up is still among them.
const UNSENT_BYTES_MAX: usize = 256 << 20;

/// What is to be sent, and who waits for answers.
#[derive(Default)]
struct Outbox {
    unsent: Vec<u8>,
    /// Of the last request that was sent, or may have been.
    sent: u64,
    /// Of those who have been answered.
    answered: u64,
    /// Who waits for the answers to the requests after these, in their order: [`UNDER_WAY_MAX`] at most.
    waiting: VecDeque<Option<oneshot::Sender<Handover>>>,
    is_closed: bool,
}

impl Connected {
    fn over(stream: Upgraded, follower: Arc<Follower>) -> Self {
        let line = Arc::new(Line {
            outbox: Mutex::default(),
            called: Notify::new(),
            closed: watch::Sender::new(false),
        });
        let (incoming, outgoing) = split(TokioIo::new(stream));
        tokio::spawn(send(line.clone(), outgoing, follower.is_read()));
        tokio::spawn(receive(line.clone(), incoming, follower));
        Self(line)
    }
}

impl Drop for Connected {
    fn drop(&mut self) {
        self.0.closed.send_replace(true);
    }
}

impl Link for Connected {
    fn call(&self, call: Call) -> oneshot::Receiver<Handover> {
        let (reply, outcome) = oneshot::channel();
        let mut outbox = self.0.outbox.lock();
        let is_first = outbox.unsent.is_empty();
        outbox.add(call, reply);
        drop(outbox);
        if is_first {
            self.0.called.notify_one();
        }
        outcome
    }

    fn closed(&self) -> BoxFuture<'_, ()> {
        let mut closed = self.0.closed.subscribe();
        async move {
            // The sender is kept here.
            let _ = closed.wait_for(|closed| *closed).await;
        }
        .boxed()
    }
}

impl Outbox {
    fn add(&mut self, call: Call, reply: oneshot::Sender<Handover>) {
        let number = self.answered + self.waiting.len() as u64 + 1;
        let has_room = self.waiting.len() < UNDER_WAY_MAX && self.unsent.len() < UNSENT_BYTES_MAX;
        let request = wire::request(number, call).filter(|_| has_room && !self.is_closed);
        match request.is_some_and(|request| self.say(&request)) {
            true => self.waiting.push_back(Some(reply)),
            false => refuse(reply),
        }
    }

    fn say(&mut self, request: &Request) -> bool {
        request.encode_length_delimited(&mut self.unsent).is_ok()
    }

    /// Changes what is to be sent for the room of what was.
    fn take(&mut self, sent: &mut Vec<u8>) {
        std::mem::swap(&mut self.unsent, sent);
        self.sent = self.answered + self.waiting.len() as u64;
    }

    /// Who waits for the answer to a request.
    fn answer(&mut self, number: u64) -> Option<oneshot::Sender<Handover>> {
        let place = number.checked_sub(self.answered + 1)?;
        let waits = self.waiting.get_mut(usize::try_from(place).ok()?)?.take();
        while let Some(None) = self.waiting.front() {
            self.waiting.pop_front();
            self.answered += 1;
        }
        waits
    }

    /// Takes nothing more, and gives back what has not been sent.
    fn close(&mut self) {
        self.is_closed = true;
        self.unsent = Vec::new();
        let sent = self.sent.saturating_sub(self.answered) as usize;
        let unsent = self.waiting.drain(sent.min(self.waiting.len())..);
        unsent.flatten().for_each(refuse);
    }
}

/// It has not been sent, and never will be.
fn refuse(reply: oneshot::Sender<Handover>) {
    // The client may have given up meanwhile.
    let _ = reply.send(Handover::Refused);
}

/// Sends what there is, and whether anybody reads here, until the line is closed.
async fn send(
    line: Arc<Line>,
    stream: impl AsyncWrite + Unpin,
    mut is_read: watch::Receiver<bool>,
) {
    let mut closed = line.closed.subscribe();
    let mut outflow = Outflow::new(stream);
    is_read.mark_changed();
    loop {
        tokio::select! {
            biased;
            _ = closed.wait_for(|closed| *closed) => break,
            () = line.called.notified() => {}
            Ok(()) = is_read.changed() => {
                let summaries = !*is_read.borrow_and_update();
                line.outbox.lock().say(&Request {
                    request: Some(request::Request::Summaries(summaries)),
                    ..Request::default()
                });
            }
        }
        line.outbox.lock().take(&mut outflow.bytes);
        if outflow.send().await.is_err() {
            break;
        }
    }
    line.outbox.lock().close();
    // The other side answers what it has got, and then ends too.
    let _ = outflow.end().await;
}

/// Hands answers out until the other side ends; those who still wait then get none.
async fn receive(line: Arc<Line>, stream: impl AsyncRead + Unpin, follower: Arc<Follower>) {
    let mut inbox = Inbox::new(stream);
    while let Ok(Ok(true)) = timeout(SILENCE_MAX, inbox.read()).await
        && line.hear(&mut inbox, &follower).is_ok()
    {}
    line.closed.send_replace(true);
    follower.end_relay();
    let mut outbox = line.outbox.lock();
    outbox.close();
    for reply in outbox.waiting.drain(..).flatten() {
        let _ = reply.send(Handover::Lost);
    }
}

impl Line {
    /// Does what the messages say that have come.
    fn hear(
        &self,
        inbox: &mut Inbox<impl AsyncRead + Unpin>,
        follower: &Follower,
    ) -> Result<(), StdError> {
        while let Some(answers) = inbox.next::<Answers>()? {
            if answers.closing {
                self.closed.send_replace(true);
            }
            for batch in answers.batches {
                follower.hear(batch);
            }
            // No state, no answer: they would not be known to be as new as this server.
            let state = State::decode(answers.state)?;
            for answer in answers.answers {
                let waits = self.outbox.lock().answer(answer.number);
                if let Some(reply) = waits {
                    // The client may have given up meanwhile.
                    let _ = reply.send(wire::outcome(answer.answer, state));
                }
            }
        }
        Ok(())
    }
}
