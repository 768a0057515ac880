//! The leader side, which executes forwarded writes.
//!
//! One task serves each connection. It reads numbered requests, starts them on the instance, and
//! sends back messages. A message holds the responses that are ready, the batches that the leader
//! has committed since the last message, and the leader's state. A message without responses or
//! batches is a heartbeat.
//!
//! Here a batch is a group of committed writes, from any client. The leader relays batches so that
//! the other server learns of the changes. If that server has no readers or watchers, it asks for
//! only a summary of each batch.

use super::framing::{FrameReader, FrameWriter};
use super::{HEARTBEAT_INTERVAL, PATH, PROTOCOL, SESSIONS, TOKEN, wire};
use crate::mvcc::{Instance, QueueSlots, Queued, RESPONSE_BYTES_MAX, Report, Taken};
use crate::net::shutdown::Stopping;
use crate::pb::kvtool::peer::v1::{self, Answer, Answers, answer, request};
use crate::peer::version::{self, VERSION};
use axum::Router;
use axum::extract::Request;
use axum::http::header::{CONNECTION, UPGRADE};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures_util::future::{BoxFuture, ready};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, Stream, StreamExt};
use hyper_util::rt::TokioIo;
use parking_lot::RwLock;
use prost::Message;
use std::collections::{HashMap, VecDeque};
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, split};
use tokio::sync::{broadcast, watch};
use tokio::time::{MissedTickBehavior, interval};
use tonic::codegen::StdError;

/// Maximum number of in-flight requests per connection. Reading pauses at this limit.
const RUNNING_REQUESTS: usize = 5000;
/// No more responses are added to a message once it reaches this size.
const RESPONSE_BATCH_BYTES: usize = 64 << 10;

/// The instances that accept forwarded writes. They may be opened after the port.
#[derive(Clone, Default)]
pub struct ForwardReceiver {
    /// The instances by the ID of their open, which is also the token in their server record.
    instances: Arc<RwLock<HashMap<u128, Instance>>>,
    /// The server's own instance, as it was last opened. A standby opens it again after making a
    /// new copy.
    own: Arc<RwLock<Option<Instance>>>,
    /// Each connection holds a receiver, so that shutdown can wait for them.
    connections: watch::Sender<()>,
}

impl ForwardReceiver {
    /// Returns a receiver for a separate set of instances that shares this one's connection
    /// tracking.
    pub fn apart(&self) -> Self {
        Self {
            connections: self.connections.clone(),
            ..Self::default()
        }
    }

    /// Starts accepting writes for `instance`.
    pub fn begin(&self, instance: &Instance) {
        let open_id = instance.open_id();
        self.instances.write().insert(open_id, instance.clone());
    }

    /// Starts accepting writes for the server's own instance.
    pub fn begin_own(&self, instance: &Instance) {
        if let Some(replaced) = self.own.write().replace(instance.clone()) {
            self.end(&replaced);
        }
        self.begin(instance);
    }

    /// Returns the server's own instance, once it is open.
    pub(crate) fn own(&self) -> Option<Instance> {
        self.own.read().clone()
    }

    /// Stops accepting connections for `instance`.
    pub fn end(&self, instance: &Instance) {
        self.instances.write().remove(&instance.open_id());
    }

    /// Returns the instance whose server record has this token.
    fn instance(&self, token: u128) -> Option<Instance> {
        self.instances.read().get(&token).cloned()
    }

    /// Completes when all forwarding connections have closed.
    pub async fn drained(&self) {
        self.connections.closed().await;
    }
}

/// Returns the route that accepts forwarding connections.
pub fn routes(receiver: &ForwardReceiver, stopping: &Stopping) -> Router {
    let receiver = receiver.clone();
    let stopping = stopping.clone();
    let accept = move |request| ready(receiver.accept(request, &stopping));
    Router::new().route(PATH, get(accept))
}

impl ForwardReceiver {
    /// Upgrades the connection to the forwarding protocol if its token and version are valid.
    fn accept(&self, mut request: Request, stopping: &Stopping) -> Response {
        let Some(instance) = self.requested_instance(request.headers()) else {
            let why = "this server is not the leader, or not the one that was called\n";
            return (StatusCode::PRECONDITION_FAILED, why).into_response();
        };
        if let Err(reason) = check_protocol(request.headers()) {
            tracing::warn!("rejected a forwarding connection: {reason}");
            return (StatusCode::UPGRADE_REQUIRED, reason + "\n").into_response();
        }

        instance.note_follower();
        let connection = ForwardConnection {
            stopping: stopping.clone(),
            is_closing: false,
            relayed: instance.relayed(),
            is_summary_enough: false,
            instance,
            _connection: self.connections.subscribe(),
        };
        let upgraded = hyper::upgrade::on(&mut request);
        crate::runtime::task::spawn(async move {
            let served = async {
                let stream = TokioIo::new(upgraded.await?);
                Ok::<_, StdError>(connection.run(stream).await?)
            };
            if let Err(error) = served.await {
                tracing::debug!(error, "forwarding connection failed");
            }
        });

        let upgrade = [(CONNECTION, "upgrade"), (UPGRADE, PROTOCOL)];
        let version = [(version::HEADER, VERSION)];
        let sessions = [(SESSIONS, "yes")];
        (StatusCode::SWITCHING_PROTOCOLS, version, sessions, upgrade).into_response()
    }

    /// Returns the instance that a request's token names, if this server is its leader.
    fn requested_instance(&self, headers: &HeaderMap) -> Option<Instance> {
        let token = token(headers)?;
        let instance = self.instance(token)?;
        instance.admits(token).then_some(instance)
    }
}

/// Returns the token that a forwarding server presents.
pub fn token(headers: &HeaderMap) -> Option<u128> {
    u128::from_str_radix(headers.get(TOKEN)?.to_str().ok()?, 16).ok()
}

/// Checks that the calling server uses a protocol that this one supports.
pub(super) fn check_protocol(headers: &HeaderMap) -> Result<(), String> {
    if headers.get(UPGRADE).is_none_or(|name| name != PROTOCOL) {
        return Err(format!("this server supports only the protocol {PROTOCOL}"));
    }

    version::check(headers).map_err(|error| error.to_string())
}

/// The in-flight requests of one connection.
#[derive(Default)]
struct Running {
    /// Requests waiting for the sequencer, with their numbers. They usually complete in order, so
    /// only the first is polled.
    queued: VecDeque<(u64, Queued)>,
    /// Requests that must wait for something else first, and the responses that
    /// `collect_completed` has found. All of these are polled.
    later: FuturesUnordered<BoxFuture<'static, Option<Answer>>>,
    /// The sequencer queue permits shared by these requests.
    slots: QueueSlots,
}

impl Running {
    /// Hands a request to the instance. One that this server does not understand is refused.
    fn begin(&mut self, instance: &Instance, request: v1::Request) {
        let number = request.number;
        let id = wire::request_id(&request);
        let taken = match wire::requested(request) {
            Some(call) => instance.take(call, id, &self.slots),
            None => Taken::Later(ready(None).boxed()),
        };
        match taken {
            Taken::Queued(queued) => self.queued.push_back((number, queued)),
            Taken::Later(later) => {
                let completed = later.map(move |response| wire::encode_response(number, response));
                self.later.push(completed.boxed());
            }
        }
    }

    /// Moves the responses of all completed requests from `queued` to `later`.
    ///
    /// Only the first request in `queued` is polled. If it is slow and the sequencer completes
    /// later ones first, their responses would wait behind it until their clients time out. So the
    /// connection calls this at every heartbeat.
    fn collect_completed(&mut self) {
        let Self { queued, later, .. } = self;
        queued.retain_mut(|(number, queued)| match queued.now_or_never() {
            Some(response) => {
                later.push(ready(wire::encode_response(*number, response)).boxed());
                false
            }
            None => true,
        });
    }

    fn len(&self) -> usize {
        self.queued.len() + self.later.len()
    }
}

impl Stream for Running {
    /// `None` if the request has no response to send.
    type Item = Option<Answer>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some((number, queued)) = self.queued.front_mut()
            && let Poll::Ready(response) = queued.poll_unpin(context)
        {
            let response = wire::encode_response(*number, response);
            self.queued.pop_front();
            return Poll::Ready(Some(response));
        }
        match self.later.poll_next_unpin(context) {
            // An empty `later` reports the end of its stream, but `queued` has responses to come.
            Poll::Ready(None) if !self.queued.is_empty() => Poll::Pending,
            polled => polled,
        }
    }
}

/// The leader's side of one forwarding connection.
struct ForwardConnection {
    instance: Instance,
    stopping: Stopping,
    /// Whether the other server has been notified that no new requests are accepted.
    is_closing: bool,
    /// The batches committed by this server, which are relayed to the other.
    relayed: Option<broadcast::Receiver<Arc<Report>>>,
    /// Whether the other server has no readers or watchers and so needs only batch summaries.
    is_summary_enough: bool,
    /// Keeps `ForwardReceiver::drained` waiting until this connection is dropped.
    _connection: watch::Receiver<()>,
}

impl ForwardConnection {
    /// Serves until the other server has closed its side and all its requests have completed.
    async fn run(mut self, stream: impl AsyncRead + AsyncWrite) -> io::Result<()> {
        let (incoming, outgoing) = split(stream);
        let mut inbox = FrameReader::new(incoming);
        let mut writer = FrameWriter::new(outgoing);
        let mut heartbeats = interval(HEARTBEAT_INTERVAL);
        heartbeats.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut running = Running::default();
        let mut is_open = true;

        while is_open || running.len() > 0 {
            let mut first_response = None;
            let mut batches = Vec::new();
            let mut is_heartbeat_due = false;
            // Readers on the other server may be waiting for a batch, so it is sent at once. If
            // there are none and a response is still to come, the batch waits for the next message.
            let relays_at_once = !self.is_summary_enough || running.len() == 0;
            tokio::select! {
                read = inbox.read(), if is_open && running.len() < RUNNING_REQUESTS => {
                    is_open = read?;
                    self.begin_requests(&mut inbox, &mut running)?;
                    continue;
                }
                Some(response) = running.next() => first_response = Some(response),
                Some(batch) = next_batch(&mut self.relayed), if relays_at_once => batches.push(batch),
                () = self.stopping.wait(), if !self.is_closing => {}
                _ = heartbeats.tick() => {
                    is_heartbeat_due = true;
                    running.collect_completed();
                }
            }

            // Send the other responses that are ready in the same message.
            let also_ready = std::iter::from_fn(|| running.next().now_or_never().flatten());
            let responses =
                take_for_one_message(&mut first_response.into_iter().chain(also_ready).flatten());
            self.encode_message(responses, batches, is_heartbeat_due, &mut writer.bytes)?;
            writer.send().await?;
        }
        writer.end().await
    }

    /// Starts every request that has been read completely into `inbox`.
    fn begin_requests(
        &mut self,
        inbox: &mut FrameReader<impl AsyncRead + Unpin>,
        running: &mut Running,
    ) -> io::Result<()> {
        while let Some(request) = inbox.next::<v1::Request>()? {
            match request.request {
                // This is a setting of the connection, and gets no response.
                Some(request::Request::Summaries(enough)) => self.is_summary_enough = enough,
                _ => running.begin(&self.instance, request),
            }
        }
        Ok(())
    }

    /// Encodes a message with `responses`, `batches` and any later batches, and whether this server
    /// is closing. It encodes nothing if there is no news and no heartbeat is due.
    fn encode_message(
        &mut self,
        responses: Vec<Answer>,
        mut batches: Vec<Arc<Report>>,
        is_heartbeat_due: bool,
        bytes: &mut Vec<u8>,
    ) -> io::Result<()> {
        let is_refusal =
            |response: &Answer| matches!(response.answer, Some(answer::Answer::Refusal(_)));
        // The connection closes when the server stops, or once the instance has refused a request.
        // It also closes with its instance: a tenant's instance can close long before the server
        // does, and an open connection would keep it in memory.
        let is_closing = self.stopping.is_stopping()
            || self.instance.is_closed()
            || responses.iter().any(is_refusal);
        let starts_closing = is_closing && !self.is_closing;
        let must_send = is_heartbeat_due || starts_closing;
        if starts_closing {
            self.is_closing = true;
        }

        while let Some(Some(batch)) = next_batch(&mut self.relayed).now_or_never() {
            batches.push(batch);
        }
        if responses.is_empty() && batches.is_empty() && !must_send {
            return Ok(());
        }

        let encoded = |batch: &Arc<Report>| batch.encoded(self.is_summary_enough);
        // Read the state last, so that it is at least as recent as the responses and batches.
        let responses = Answers {
            answers: responses,
            state: self.instance.state().encode(),
            closing: self.is_closing,
            batches: batches.iter().map(encoded).collect(),
        };
        Ok(responses.encode_length_delimited(bytes)?)
    }
}

/// Takes as many responses as fit into one message. A response that is too large for a client
/// becomes an error.
fn take_for_one_message(responses: &mut impl Iterator<Item = Answer>) -> Vec<Answer> {
    let mut taken = Vec::new();
    let mut bytes = 0;
    while bytes < RESPONSE_BATCH_BYTES
        && let Some(response) = responses.next()
    {
        let response_bytes = response.encoded_len();
        bytes += response_bytes;
        if response_bytes > RESPONSE_BYTES_MAX {
            taken.push(wire::too_large(response.number, response_bytes));
        } else {
            taken.push(response);
        }
    }
    taken
}

/// Returns the next batch to relay, or `None` if there will be no more.
///
/// A connection that falls behind the channel misses some batches. It goes on with the next one,
/// because the other server detects the gap by itself.
async fn next_batch(relayed: &mut Option<broadcast::Receiver<Arc<Report>>>) -> Option<Arc<Report>> {
    loop {
        match relayed.as_mut()?.recv().await {
            Ok(batch) => return Some(batch),
            Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => return None,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::Options;
    use crate::mvcc::keyspace::Layout;
    use crate::mvcc::write::forward::{Call, Request, Response};
    use crate::pb::etcdserverpb::{DeleteRangeResponse, PutRequest};
    use crate::pb::mvccpb::KeyValue;
    use crate::store::Store;
    use crate::store::memory::Memory;
    use crate::store::testing::faulty::{Faulty, Rates};
    use std::time::Duration;
    use tokio::io::{AsyncWriteExt, DuplexStream, duplex};
    use tokio::time::timeout;
    use tonic::Code;

    /// Serves an instance on an in-memory stream. Returns the shutdown sender and the client end.
    fn serve(instance: &Instance) -> (watch::Sender<bool>, DuplexStream) {
        let (stop, stopping) = Stopping::new();
        let serving = ForwardConnection {
            stopping,
            is_closing: false,
            relayed: None,
            is_summary_enough: false,
            instance: instance.clone(),
            _connection: watch::channel(()).1,
        };
        let (near, far) = duplex(64 << 10);
        crate::runtime::task::spawn(serving.run(far));
        (stop, near)
    }

    /// The sequencer runs later requests first when a request reads for longer than a read view
    /// lasts.
    #[tokio::test(start_paused = true)]
    async fn responses_overtake_slow_earlier_request() {
        /// More than a task's cooperative budget for one poll.
        const SHORT: u64 = 1000;
        let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
        let store = Store::Faulty(faulty.clone());
        let layout = Layout::new(store.instance_prefix("test").await.unwrap());
        let options = Options {
            cache_bytes: 0,
            ..Options::default()
        };
        let instance = Instance::open(store, "test", options).await.unwrap();
        faulty.expire_reads_of(layout.current(b"long"));
        let (_stop, near) = serve(&instance);
        let (incoming, mut outgoing) = split(near);
        let mut sent = Vec::new();
        for number in 0..=SHORT {
            let put = PutRequest {
                key: if number == 0 { "long" } else { "short" }.into(),
                ..PutRequest::default()
            };
            let request = wire::request(number, Call::internal(Request::Put(put)), None);
            let request = request.unwrap();
            request.encode_length_delimited(&mut sent).unwrap();
        }
        outgoing.write_all(&sent).await.unwrap();
        let mut inbox = FrameReader::new(incoming);
        let short = async {
            let mut numbers = Vec::new();
            while numbers.len() < SHORT as usize {
                assert!(inbox.read().await.unwrap());
                while let Some(message) = inbox.next::<Answers>().unwrap() {
                    numbers.extend(message.answers.iter().map(|response| response.number));
                }
            }
            numbers
        };
        // Less than the client timeout.
        let short = timeout(Duration::from_millis(6500), short).await;
        assert_eq!(short.unwrap(), Vec::from_iter(1..=SHORT));
        instance.close().await;
    }

    #[test]
    fn oversized_response_becomes_an_error() {
        // The clones share one buffer.
        let before = KeyValue {
            value: vec![7; 1 << 20].into(),
            ..KeyValue::default()
        };
        let deleted = Response::Delete(DeleteRangeResponse {
            prev_kvs: vec![before; 2048],
            ..DeleteRangeResponse::default()
        });
        let sent =
            take_for_one_message(&mut wire::encode_response(1, Some(Ok(deleted))).into_iter());
        assert!(sent[0].encoded_len() < 200);
        let Some(answer::Answer::Failure(failure)) = &sent[0].answer else {
            panic!("expected a failure");
        };
        assert_eq!(failure.code, Code::ResourceExhausted as i32);
    }

    #[tokio::test(start_paused = true)]
    async fn closed_instance_announces_closing() {
        let store = Store::Memory(Memory::new());
        let opened = Instance::open(store, "test", Options::default()).await;
        let instance = opened.unwrap();
        let (_stop, near) = serve(&instance);
        instance.close().await;
        let mut inbox = FrameReader::new(near);
        let message = async {
            loop {
                assert!(inbox.read().await.unwrap());
                while let Some(message) = inbox.next::<Answers>().unwrap() {
                    if message.closing {
                        return;
                    }
                }
            }
        };
        timeout(10 * HEARTBEAT_INTERVAL, message).await.unwrap();
    }
}
