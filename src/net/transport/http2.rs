//! Serves HTTP/2 on a connection, using the `h2` crate directly.
//!
//! One task drives the connection. Short calls run *inline*, which means on that same task, and
//! long calls get a task each (`Dispatch`). A *round* is one pass of the connection's task over
//! the connection and its inline calls. An inline call that has queued its response wakes the
//! connection, so the task runs several rounds before it yields (`WakeSuppressor`).

use super::budget::{CallBudget, Chunk, ConnectionBudget};
use super::framing::is_grpc;
use super::progress::{Meter, StallTimer};
use super::protocol::{self, Deadline, Rejection};
use super::request_body::RequestBody;
use super::response_writer::{Responder, ResponseWriter};
use super::write_buffer::{PendingCalls, coalesce};
use crate::net::limits::Limits;
use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::task::AtomicWaker;
use futures_util::{FutureExt, StreamExt};
use h2::server::{Builder, SendResponse};
use h2::{Ping, PingPong, Reason, RecvStream};
use http_body::Body;
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, copy, sink};
use tokio::task::coop::{has_budget_remaining, poll_proceed};
use tokio::time::{Instant, Sleep, sleep, timeout};
use tonic::Status;
use tonic::codegen::StdError;
use tonic::codegen::http::{Request, Response, StatusCode};

/// Flow control window of a stream. It fits a request of the maximum size.
pub(super) const STREAM_WINDOW_BYTES: u32 = 2 * 1024 * 1024;
/// Flow control window of a connection.
pub(super) const CONNECTION_WINDOW_BYTES: u32 = 8 * 1024 * 1024;
/// Maximum number of streams reset before they were accepted. A legitimate client may time out
/// thousands of calls while this server is stalled, so this is far above the default of 20.
const RESET_STREAMS_MAX: usize = 32 * 1024;
/// Memory limit for the overhead of unread frames. It allows about 130,000 small messages, such as
/// keep-alives for that many leases. A client that exceeds it is disconnected.
const UNREAD_FRAMES_BYTES: usize = 32 * 1024 * 1024;
/// Maximum size of request headers, in which proxies may pass long tokens. Headers are not flow
/// controlled, so every call can use this much.
const HEAD_BYTES_MAX: u32 = 256 * 1024;
/// Maximum number of header fields. Each uses more memory than its counted size, and a header map
/// has limited capacity.
const HEAD_FIELDS_MAX: usize = 1000;
/// Maximum number of bytes buffered per stream before the response body is paused.
const WAITING_BYTES_MAX: usize = 400 * 1024;

/// How long to try sending the final frames to a client that is being disconnected. Its host may be
/// up but not reading.
const GOAWAY_TIMEOUT: Duration = Duration::from_secs(1);
/// How long to wait for the client to close a finished connection, as in grpc-go.
const LINGER_TIMEOUT: Duration = Duration::from_secs(1);

/// Maximum number of times a connection and its calls are polled before yielding to other tasks.
const ROUNDS_MAX: usize = 4;

/// Serves the calls of a connection until the client closes it. Once `stopping` completes, new
/// calls are refused and in-flight calls finish.
///
/// The connection's task does three things each time that it is woken:
///
/// 1. It begins a graceful shutdown if the server has begun to stop.
/// 2. It starts the new calls, and advances those that run inline.
/// 3. It disconnects a client that is dead or has stopped reading. The final frames then have
///    [`GOAWAY_TIMEOUT`] to be sent.
pub(crate) async fn serve<S, L, A, B>(
    mut io: impl AsyncRead + AsyncWrite + Unpin,
    meter: Meter,
    limits: &Limits,
    budget: Arc<ConnectionBudget>,
    mut handler: impl FnMut(Request<RequestBody>) -> Dispatch<S, L>,
    stopping: impl Future,
) -> Result<(), h2::Error>
where
    S: Future<Output = Response<A>>,
    A: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
    L: Future<Output = Response<B>> + Send + 'static,
    B: Body<Data = Bytes, Error: Into<StdError>> + Send + Unpin + 'static,
{
    let (stream, driver) = coalesce(&mut io);
    // `spawned` moves into the future below, so the driver needs a second handle.
    let spawned = PendingCalls::default();
    let all_spawned = spawned.clone();

    // Box the future, or the connection task would reserve space for it more than once.
    let serving = Box::pin(async move {
        let mut connection = builder(limits, &budget)
            .handshake::<_, Chunk>(stream)
            .await?;
        let mut keepalive = Keepalive::new(connection.ping_pong(), meter, limits);

        let mut goaway_timer = None;
        let mut stopping = pin!(stopping);
        let mut is_stopping = false;
        let budget = &budget;
        let mut stalled = pin!(budget.stalled().fuse());
        let mut calls = FuturesUnordered::new();
        let suppressor = Arc::new(WakeSuppressor::default());
        let waker = Waker::from(suppressor.clone());

        poll_fn(move |context| {
            if !is_stopping && stopping.as_mut().poll(context).is_ready() {
                is_stopping = true;
                connection.graceful_shutdown();
            }

            let ended = suppressor.run_rounds(context.waker(), || {
                // Poll with the suppressor's waker, so that a wake-up during the round causes
                // another round. `FuturesUnordered` also wakes it after it has polled all calls.
                let mut round = Context::from_waker(&waker);
                while let Poll::Ready(next) = connection.poll_accept(&mut round) {
                    let Some((request, respond)) = next.transpose()? else {
                        return Ok(ControlFlow::Break(()));
                    };
                    if let Some(keepalive) = &mut keepalive {
                        keepalive.has_activity = true;
                    }
                    if let Some((request, responder)) = accept(request, respond, budget, limits) {
                        let dispatch = handler(request);
                        start(dispatch, responder, &mut calls, &spawned, &mut round);
                    }
                }
                advance_inline(&mut calls, &mut round);
                Ok(ControlFlow::Continue(()))
            })?;
            if ended.is_break() {
                return Poll::Ready(Ok(()));
            }

            if let Some(reason) = reason_to_disconnect(&mut keepalive, stalled.as_mut(), context) {
                keepalive = None;
                connection.abrupt_shutdown(reason);
                goaway_timer = Some(Box::pin(sleep(GOAWAY_TIMEOUT)));

                // Only polling the connection sends the final frames, so run once more.
                context.waker().wake_by_ref();
            }
            match &mut goaway_timer {
                Some(goaway_timer) => goaway_timer.poll_unpin(context).map(Ok),
                None => Poll::Pending,
            }
        })
        .await
    });
    let result = driver.drive(serving, || all_spawned.count() > 0).await;

    // A client that is still reading its last response keeps sending window updates. On a closed
    // socket these would make the kernel reset the connection and discard unsent data, so keep
    // reading for a while.
    let _ = timeout(LINGER_TIMEOUT, copy(&mut io, &mut sink())).await;
    result
}

/// Returns the HTTP/2 settings of a connection.
fn builder(limits: &Limits, budget: &ConnectionBudget) -> Builder {
    let mut builder = Builder::new();
    builder
        .initial_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_concurrent_streams(limits.max_concurrent_streams.min(budget.streams_max()))
        .max_pending_accept_reset_streams(RESET_STREAMS_MAX)
        // By default, `h2` closes a connection after it has reset a number of streams for errors.
        // That count covers the connection's whole lifetime, and includes the frames that arrive
        // for rejected requests, so a healthy client would reach it in time.
        .max_local_error_reset_streams(None)
        .data_frame_budget(UNREAD_FRAMES_BYTES)
        .max_header_list_size(HEAD_BYTES_MAX)
        .max_send_buffer_size(WAITING_BYTES_MAX);
    builder
}

/// Gives a new call its deadline and its memory. If the call is not admitted, this sends the
/// rejection and returns `None`.
fn accept(
    request: Request<RecvStream>,
    mut respond: SendResponse<Chunk>,
    budget: &Arc<ConnectionBudget>,
    limits: &Limits,
) -> Option<(Request<RequestBody>, Responder)> {
    let (deadline, budget) = match admit(&request, budget) {
        Ok(admitted) => admitted,
        Err(rejection) => {
            // Sending fails only if the client has gone.
            let _ = respond.send_response(rejection.into_http(), true);
            return None;
        }
    };

    let request = RequestBody::wrap(request, deadline, budget.clone(), limits);
    let responder = Responder {
        respond,
        deadline,
        budget,
    };
    Some((request, responder))
}

/// Checks the headers of a new call, and returns its deadline and its reserved memory.
fn admit(
    request: &Request<RecvStream>,
    budget: &Arc<ConnectionBudget>,
) -> Result<(Deadline, Arc<CallBudget>), Rejection> {
    if request.headers().len() > HEAD_FIELDS_MAX {
        let message = format!("the request has more than {HEAD_FIELDS_MAX} header fields");
        let status = Status::resource_exhausted(message);
        return Err(Rejection(
            StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
            status,
        ));
    }

    let deadline = protocol::check(request)?;
    match budget.admit(request) {
        Ok(reserved) => Ok((deadline, reserved)),
        // gRPC reports an error in its own header, with the HTTP status 200.
        Err(status) if is_grpc(request.headers()) => Err(Rejection(StatusCode::OK, status)),
        Err(status) => Err(Rejection(StatusCode::TOO_MANY_REQUESTS, status)),
    }
}

/// Starts a call. A short one is polled at once, and joins `inline` only if it has to wait. A long
/// one gets its own task, and counts in `spawned` until its response starts.
fn start<S, L, A, B>(
    dispatch: Dispatch<S, L>,
    responder: Responder,
    inline: &mut FuturesUnordered<ResponseWriter<S, A>>,
    spawned: &PendingCalls,
    context: &mut Context<'_>,
) where
    S: Future<Output = Response<A>>,
    A: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
    L: Future<Output = Response<B>> + Send + 'static,
    B: Body<Data = Bytes, Error: Into<StdError>> + Send + Unpin + 'static,
{
    match dispatch {
        Dispatch::Short(response) => {
            let mut call = ResponseWriter::new(response, responder, None);
            if call.poll_unpin(context).is_pending() {
                inline.push(call);
            }
        }
        Dispatch::Long(response) => {
            let underway = Some(spawned.begin());
            tokio::spawn(ResponseWriter::new(response, responder, underway));
        }
    }
}

/// Polls the calls that run on the connection's task, as far as Tokio's cooperative budget allows.
fn advance_inline(
    calls: &mut FuturesUnordered<impl Future<Output = ()>>,
    context: &mut Context<'_>,
) {
    // Once the cooperative budget is spent, a polled call would only wake itself again.
    while has_budget_remaining()
        && let Poll::Ready(Some(())) = calls.poll_next_unpin(context)
    {}

    // If the budget is spent, this schedules a wake-up after other tasks have run.
    let _ = poll_proceed(context);
}

/// Returns the error code with which to disconnect the client, if it has not acknowledged a ping or
/// has stopped reading its streams.
fn reason_to_disconnect(
    keepalive: &mut Option<Keepalive>,
    stalled: Pin<&mut impl Future>,
    context: &mut Context<'_>,
) -> Option<Reason> {
    if let Some(keepalive) = keepalive
        && keepalive.poll(context).is_ready()
    {
        return Some(Reason::NO_ERROR);
    }
    if stalled.poll(context).is_ready() {
        return Some(Reason::ENHANCE_YOUR_CALM);
    }
    None
}

/// A pending response and where it runs.
pub(crate) enum Dispatch<S, L> {
    /// Runs inline on the connection task.
    Short(S),
    /// Runs in a spawned task.
    Long(L),
}

/// Waker for the connection task that suppresses wake-ups while the task is being polled. The task
/// sends the output of its calls before it sleeps, so those wake-ups would be wasted.
#[derive(Default)]
struct WakeSuppressor {
    task: AtomicWaker,
    is_polling: AtomicBool,
    is_woken: AtomicBool,
}

impl WakeSuppressor {
    /// Runs `round`, and repeats it up to [`ROUNDS_MAX`] times while wake-ups occur. Afterwards the
    /// task is woken by any wake-up since the last round began.
    fn run_rounds(
        &self,
        task: &Waker,
        mut round: impl FnMut() -> Result<ControlFlow<()>, h2::Error>,
    ) -> Result<ControlFlow<()>, h2::Error> {
        self.task.register(task);
        self.is_polling.store(true, Ordering::SeqCst);

        for _ in 0..ROUNDS_MAX {
            // Clear the flag before the round, since a later wake-up may be for something that the
            // round has already polled.
            self.is_woken.store(false, Ordering::SeqCst);
            if round()?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
            if !self.is_woken.load(Ordering::SeqCst) {
                break;
            }
        }

        self.is_polling.store(false, Ordering::SeqCst);
        if self.is_woken.load(Ordering::SeqCst) {
            self.task.wake();
        }
        Ok(ControlFlow::Continue(()))
    }
}

impl Wake for WakeSuppressor {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_woken.store(true, Ordering::SeqCst);
        if !self.is_polling.load(Ordering::SeqCst) {
            self.task.wake();
        }
    }
}

/// Uses pings to detect whether an idle client is still alive.
struct Keepalive {
    pings: PingPong,
    meter: Meter,
    interval: Duration,
    timeout: Duration,
    /// The timer for the next check.
    sleep: Pin<Box<Sleep>>,
    /// Whether a request has arrived since the last check.
    has_activity: bool,
    /// The timeout of the ping that has not been acknowledged yet.
    pending: Option<StallTimer>,
}

impl Keepalive {
    /// Returns `None` if pings are disabled.
    fn new(pings: Option<PingPong>, meter: Meter, limits: &Limits) -> Option<Self> {
        let interval = limits.keepalive_interval?;
        Some(Self {
            pings: pings?,
            meter,
            interval,
            timeout: limits.keepalive_timeout,
            sleep: Box::pin(sleep(interval)),
            has_activity: false,
            pending: None,
        })
    }

    /// Completes when the client fails to acknowledge a ping.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        loop {
            if let Some(timer) = &mut self.pending {
                if self.pings.poll_pong(context).is_pending() {
                    return timer.poll(context);
                }
                self.pending = None;
            } else {
                ready!(self.sleep.as_mut().poll(context));
                let is_idle = !self.has_activity;
                self.has_activity = false;
                if is_idle && self.pings.send_ping(Ping::opaque()).is_ok() {
                    self.pending = Some(StallTimer::start(self.meter, self.timeout));
                }
            }
            self.sleep.as_mut().reset(Instant::now() + self.interval);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
