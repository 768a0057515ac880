//! Counts gRPC calls by method, by status code and by client, and logs slow calls.
//!
//! `Calls` holds the counters of a server, and a `Call` follows one call until it ends. The fast
//! path for unary calls reports its messages to the `Call` directly. Any other call is counted by
//! wrappers around its request and response bodies.
//!
//! Threads would contend for a single set of counters. So each method has several sets, called
//! stripes. A thread adds to one stripe, and a reader sums all of them.

mod client_versions;
mod messages;
mod request_key;
mod slow_log;

pub use client_versions::UNKNOWN;

use crate::net::clients::ClientTable;
use crate::net::origin::{Origin, Sender};
use crate::net::transport::framing::PREFIX_BYTES;
use crate::stats::{Distribution, Histogram, STRIPES, stripe};
use bytes::Bytes;
use client_versions::Versions;
use http_body::{Frame, SizeHint};
use messages::MessageCounter;
use slow_log::SlowCallLog;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::{Code, Status};

/// The upper bound of the first bucket in the histogram of call durations.
const FIRST_BUCKET: Duration = Duration::from_micros(500);
/// The number of buckets in that histogram.
const BUCKETS: usize = 15;
/// The `grpc_type` label of unary calls.
const UNARY: &str = "unary";
/// The unary methods that take long on a healthy server, because they wait for another client or an
/// election, hash a password, or go through the whole keyspace.
const LONG_RUNNING: [&str; 12] = [
    "Lock",
    "Campaign",
    "MoveLeader",
    "Authenticate",
    "UserAdd",
    "UserChangePassword",
    "Compact",
    "Hash",
    "HashKV",
    "Promote",
    "Resync",
    "BumpRevision",
];
/// The service whose slow calls are logged with their keys.
const KV: &str = "etcdserverpb.KV";
/// Package prefix of kvtool's own services, which are not counted as client traffic.
const INTERNAL: &str = "kvtool.";

/// Names of the gRPC status codes in etcd's metrics, indexed by code.
pub const CODES: [&str; 17] = [
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated",
];

/// A method that clients or other servers may call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Method {
    /// The fully qualified service name.
    pub service: &'static str,
    /// The method name.
    pub name: &'static str,
    /// The streaming type, as in the `grpc_type` label of etcd's metrics.
    pub kind: &'static str,
    path: &'static str,
}

impl Method {
    /// Returns whether the method is called by other servers rather than clients.
    pub fn is_internal(&self) -> bool {
        self.service.starts_with(INTERNAL)
    }

    /// Returns the `grpc_type` label of the method's durations.
    ///
    /// etcd's alert on slow requests expects every `unary` method except `Defragment` to be quick.
    /// A `Lock` call that waits for a minute would set it off, so such methods get another label.
    pub(crate) fn duration_kind(&self) -> &'static str {
        if LONG_RUNNING.contains(&self.name) {
            "long_unary"
        } else {
            self.kind
        }
    }
}

macro_rules! method {
    ($service:literal, $name:literal, $kind:literal) => {
        Method {
            service: $service,
            name: $name,
            kind: $kind,
            path: concat!("/", $service, "/", $name),
        }
    };
}

/// All methods defined in `proto/`, with the KV methods first.
const METHODS: &[Method] = &include!(concat!(env!("OUT_DIR"), "/methods.rs"));

/// The call counters of a server.
#[derive(Debug)]
pub struct Calls {
    /// The counters of each method, in the order of [`METHODS`].
    stripes: Vec<[CounterStripe; STRIPES]>,
    versions: Versions,
    slow: SlowCallLog,
    pub(crate) clients: ClientTable,
}

/// One stripe of a method's counters, aligned to avoid false sharing between threads.
#[derive(Debug)]
#[repr(align(64))]
struct CounterStripe {
    started: AtomicU64,
    received_bytes: AtomicU64,
    sent_bytes: AtomicU64,
    received_messages: AtomicU64,
    sent_messages: AtomicU64,
    handled: [AtomicU64; CODES.len()],
    times: Histogram,
}

impl Default for CounterStripe {
    fn default() -> Self {
        Self {
            started: AtomicU64::default(),
            received_bytes: AtomicU64::default(),
            sent_bytes: AtomicU64::default(),
            received_messages: AtomicU64::default(),
            sent_messages: AtomicU64::default(),
            handled: Default::default(),
            times: Histogram::of_times(FIRST_BUCKET, BUCKETS),
        }
    }
}

/// A snapshot of the counters of one method.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MethodCalls {
    /// The method.
    pub method: Method,
    /// Number of calls started.
    pub started: u64,
    /// Number of calls completed, indexed by status code.
    pub handled: [u64; CODES.len()],
    /// Bytes of messages from clients.
    pub received_bytes: u64,
    /// Bytes of messages to clients.
    pub sent_bytes: u64,
    /// Durations of completed calls, in nanoseconds.
    pub times: Distribution,
}

impl Calls {
    /// Creates zeroed counters. Unary calls slower than `slow_after` are logged.
    pub fn new(slow_after: Duration) -> Self {
        Self {
            stripes: METHODS.iter().map(|_| Default::default()).collect(),
            versions: Versions::default(),
            slow: SlowCallLog::new(slow_after),
            clients: ClientTable::default(),
        }
    }

    /// Records the start of a call. Returns `None` if `path` is not a known method.
    pub fn begin(self: &Arc<Self>, path: &str, client: Option<SocketAddr>) -> Option<Call> {
        let has_path = |(_, method): &(usize, &Method)| method.path == path;
        let (index, method) = METHODS.iter().enumerate().find(has_path)?;

        let call = Call {
            method,
            index,
            client,
            sender: None,
            request: RequestStart::Unknown,
            sent_bytes: 0,
            began: Instant::now(),
            is_ended: false,
            calls: self.clone(),
        };
        call.counters().started.fetch_add(1, Ordering::Relaxed);
        Some(call)
    }

    /// Like [`begin`](Self::begin), and also counts the call for the client that has sent it.
    pub(crate) fn begin_from<B>(
        self: &Arc<Self>,
        origin: Option<&Arc<Origin>>,
        request: &Request<B>,
    ) -> Option<Call> {
        let mut call = self.begin(request.uri().path(), origin.and_then(|origin| origin.peer))?;
        if let Some(origin) = origin
            && !call.method.is_internal()
        {
            call.sender = Some(Sender::new(origin, request.headers()));
        }
        Some(call)
    }

    /// Returns a snapshot of the counters of all methods.
    pub fn get(&self) -> Vec<MethodCalls> {
        let calls = |(method, stripes): (&Method, &[CounterStripe; STRIPES])| {
            let sum = |number: &dyn Fn(&CounterStripe) -> &AtomicU64| {
                let parts = stripes.iter().map(number);
                parts.map(|part| part.load(Ordering::Relaxed)).sum()
            };
            let [first, rest @ ..] = stripes;
            let times = rest.iter().map(|counters| counters.times.get());
            MethodCalls {
                method: *method,
                started: sum(&|counters| &counters.started),
                handled: std::array::from_fn(|code| sum(&|counters| &counters.handled[code])),
                received_bytes: sum(&|counters| &counters.received_bytes),
                sent_bytes: sum(&|counters| &counters.sent_bytes),
                times: times.fold(first.times.get(), |all, times| all.plus(&times)),
            }
        };
        METHODS.iter().zip(&self.stripes).map(calls).collect()
    }

    /// Returns the number of messages that each method has received and sent.
    pub(crate) fn messages(&self) -> impl Iterator<Item = (&Method, u64, u64)> {
        METHODS.iter().zip(&self.stripes).map(|(method, stripes)| {
            let sum = |number: fn(&CounterStripe) -> &AtomicU64| {
                stripes
                    .iter()
                    .map(|counters| number(counters).load(Ordering::Relaxed))
                    .sum()
            };
            (
                method,
                sum(|counters| &counters.received_messages),
                sum(|counters| &counters.sent_messages),
            )
        })
    }

    /// Returns the number of unary and streaming calls for each client API version.
    pub fn versions(&self) -> impl Iterator<Item = (&str, [u64; 2])> {
        self.versions.get()
    }
}

/// An in-flight call. Dropping it before it ends counts it as cancelled.
#[derive(Debug)]
pub struct Call {
    method: &'static Method,
    /// The position of the method in [`METHODS`].
    index: usize,
    client: Option<SocketAddr>,
    sender: Option<Sender>,
    request: RequestStart,
    sent_bytes: u64,
    began: Instant,
    is_ended: bool,
    calls: Arc<Calls>,
}

/// The start of a KV request, which is decoded only if the call turns out to be slow.
enum RequestStart {
    Unknown,
    /// The whole message.
    Message(Bytes),
    /// The first frame of the body, once it has arrived.
    Frame(Arc<OnceLock<Bytes>>),
}

impl RequestStart {
    /// Returns as much of the encoded message as has been kept, without its gRPC prefix.
    fn start(&self) -> Option<&[u8]> {
        match self {
            Self::Unknown => None,
            Self::Message(message) => Some(&message[..]),
            Self::Frame(frame) => match frame.get()?.split_at_checked(PREFIX_BYTES)? {
                ([0, ..], message) => Some(message),
                // The message is compressed.
                _ => None,
            },
        }
    }
}

impl std::fmt::Debug for RequestStart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RequestStart").finish_non_exhaustive()
    }
}

impl Call {
    /// Returns the stripe of the method's counters that the current thread adds to.
    fn counters(&self) -> &CounterStripe {
        &self.calls.stripes[self.index][stripe()]
    }

    /// Counts the call under the client's API version.
    pub fn identify(&self, version: &str) {
        let is_stream = self.method.kind != UNARY;
        if !self.method.is_internal() {
            self.calls.versions.count(version, is_stream);
        }
    }

    /// Counts a message from the client.
    pub fn received(&self, bytes: usize) {
        count_received(
            &self.calls,
            self.index,
            self.sender.as_ref(),
            bytes as u64,
            1,
        );
    }

    /// Counts the single request of a KV call.
    pub(crate) fn received_message(&mut self, message: &Bytes) {
        self.received(PREFIX_BYTES + message.len());
        self.request = RequestStart::Message(message.clone());
    }

    fn sent(&mut self, bytes: u64, messages: u64) {
        let counters = self.counters();
        counters
            .sent_messages
            .fetch_add(messages, Ordering::Relaxed);
        counters.sent_bytes.fetch_add(bytes, Ordering::Relaxed);
        self.sent_bytes += bytes;
        if let Some(sender) = &self.sender {
            sender.count(&self.calls.clients, |usage| {
                usage.sent_bytes.fetch_add(bytes, Ordering::Relaxed);
            });
        }
    }

    /// Counts the single response message and ends the call successfully.
    pub fn finish_unary(&mut self, bytes: usize) {
        self.sent(bytes as u64, 1);
        self.end(Code::Ok);
    }

    /// Records the status code of the call. Later calls to this method have no effect.
    pub fn end(&mut self, code: Code) {
        if self.is_ended {
            return;
        }
        self.is_ended = true;

        let now = Instant::now();
        let time = now.duration_since(self.began);
        let counters = self.counters();
        counters.handled[code as usize].fetch_add(1, Ordering::Relaxed);
        counters.times.note_time(time);

        let is_unary = self.method.kind == UNARY;
        if let Some(sender) = &self.sender {
            let nanoseconds = if is_unary { time.as_nanos() as u64 } else { 0 };
            sender.count(&self.calls.clients, |usage| {
                usage.requests.fetch_add(1, Ordering::Relaxed);
                usage.nanoseconds.fetch_add(nanoseconds, Ordering::Relaxed);
            });
        }

        if is_unary {
            self.calls.slow.check(self, code, now);
        }
    }

    /// Makes [`received`] keep the first frame of the request, if this is a KV call. If the call is
    /// slow, the log takes the key from that frame.
    pub(crate) fn keep_request_start(&mut self) {
        if self.method.service == KV {
            self.request = RequestStart::Frame(Arc::default());
        }
    }
}

fn count_received(calls: &Calls, index: usize, sender: Option<&Sender>, bytes: u64, messages: u64) {
    let counters = &calls.stripes[index][stripe()];
    counters
        .received_messages
        .fetch_add(messages, Ordering::Relaxed);
    counters.received_bytes.fetch_add(bytes, Ordering::Relaxed);
    if let Some(sender) = sender {
        sender.count(&calls.clients, |usage| {
            usage.received_bytes.fetch_add(bytes, Ordering::Relaxed);
        });
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        self.end(Code::Cancelled);
    }
}

/// Wraps a request body to count the bytes received.
pub fn received(request: Request<Body>, call: Option<&Call>) -> Request<CountedRequestBody> {
    let counted = call.map(|call| CountedCall {
        calls: call.calls.clone(),
        index: call.index,
        sender: call.sender.clone(),
    });
    let first_frame = match call.map(|call| &call.request) {
        Some(RequestStart::Frame(frame)) => Some(frame.clone()),
        _ => None,
    };
    request.map(|body| CountedRequestBody {
        body,
        counted,
        messages: MessageCounter::default(),
        first_frame,
    })
}

/// Wraps a response body to count the bytes sent and record the final status.
pub fn count_response(
    response: Response<Body>,
    mut call: Option<Call>,
) -> Response<CountedResponseBody> {
    // A call that fails before its first message has its status in the headers, not the trailers.
    if let Some(code) = code(response.headers())
        && let Some(call) = &mut call
    {
        call.end(code);
    }
    response.map(|body| CountedResponseBody {
        body,
        call,
        messages: MessageCounter::default(),
    })
}

fn code(headers: &HeaderMap) -> Option<Code> {
    let code = headers.get(Status::GRPC_STATUS)?;
    Some(Code::from_bytes(code.as_bytes()))
}

/// What a request body needs to count for its call. The `Call` itself goes with the response.
struct CountedCall {
    calls: Arc<Calls>,
    /// The position of the method in [`METHODS`].
    index: usize,
    sender: Option<Sender>,
}

/// A request body that counts the bytes received.
pub struct CountedRequestBody {
    body: Body,
    /// `None` if the request is not for a known gRPC method.
    counted: Option<CountedCall>,
    messages: MessageCounter,
    /// Where to store the first data frame, for the log of slow calls.
    first_frame: Option<Arc<OnceLock<Bytes>>>,
}

/// A response body that counts the bytes sent and records the final status.
#[derive(Default)]
pub struct CountedResponseBody {
    body: Body,
    call: Option<Call>,
    messages: MessageCounter,
}

impl http_body::Body for CountedRequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let polled = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(Ok(frame)) = &polled
            && let Some(data) = frame.data_ref()
        {
            let this = &mut *self;
            if let Some(CountedCall {
                calls,
                index,
                sender,
            }) = &this.counted
            {
                let messages = this.messages.count(data);
                count_received(calls, *index, sender.as_ref(), data.len() as u64, messages);
            }
            if let Some(first) = self.first_frame.take() {
                first.get_or_init(|| data.clone());
            }
        }
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl http_body::Body for CountedResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let this = &mut *self;
        let polled = ready!(Pin::new(&mut this.body).poll_frame(context));
        if let Some(call) = &mut this.call {
            match &polled {
                Some(Ok(frame)) => match frame.trailers_ref().and_then(code) {
                    Some(code) => call.end(code),
                    None => {
                        let data = frame.data_ref().map_or(&[][..], |data| data);
                        call.sent(data.len() as u64, this.messages.count(data));
                    }
                },
                Some(Err(status)) => call.end(status.code()),
                // The body has ended. If it had a status, the call has already ended with that.
                None => call.end(Code::Unknown),
            }
        }
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const PUT: &str = "/etcdserverpb.KV/Put";

    fn put(calls: &Calls) -> MethodCalls {
        let all = calls.get();
        let put = all.into_iter().find(|calls| calls.method.path == PUT);
        put.unwrap()
    }

    #[test]
    fn method_has_service_name_and_streaming_type() {
        let mut methods = METHODS.iter();
        let watch = methods.find(|method| method.path == "/etcdserverpb.Watch/Watch");
        let watch = watch.unwrap();
        assert_eq!(
            (watch.service, watch.name, watch.kind),
            ("etcdserverpb.Watch", "Watch", "bidi_stream")
        );
        let calls = Arc::new(Calls::new(SECOND));
        assert!(calls.begin("/etcdserverpb.KV/None", None).is_none());
        assert_eq!(put(&calls).method.kind, "unary");
    }

    #[test]
    fn call_ends_once_and_drop_counts_as_canceled() {
        let calls = Arc::new(Calls::new(SECOND));
        let mut call = calls.begin(PUT, None).unwrap();
        call.end(Code::OutOfRange);
        call.end(Code::Ok);
        drop(call);
        drop(calls.begin(PUT, None));
        let put = put(&calls);
        assert_eq!(put.started, 2);
        let named = |name| put.handled[CODES.iter().position(|code| *code == name).unwrap()];
        assert_eq!((named("OutOfRange"), named("Canceled")), (1, 1));
        assert_eq!(put.handled.iter().sum::<u64>(), 2);
        assert_eq!(put.times.count, 2);
    }

    #[test]
    fn trailers_only_response_is_counted_by_header_status() {
        let calls = Arc::new(Calls::new(SECOND));
        let refused = Status::unavailable("x").into_http();
        drop(count_response(refused, calls.begin(PUT, None)));
        assert_eq!(put(&calls).handled[Code::Unavailable as usize], 1);
        assert_eq!(put(&calls).handled.iter().sum::<u64>(), 1);
    }
}
