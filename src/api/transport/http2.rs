//! HTTP/2 on a connection, on the HTTP/2 library itself.

use super::response_writer::Calling;
use super::write_buffer::{Underway, gathered};
use crate::api::server::Limits;
use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::task::AtomicWaker;
use futures_util::{FutureExt, StreamExt};
use h2::server::Builder;
use h2::{Ping, PingPong, Reason, RecvStream};
use http_body::{Body, Frame};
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
use tonic::codegen::StdError;
use tonic::codegen::http::{Request, Response, StatusCode};

/// What a client may send on one stream before it must wait for us: a largest request fits.
pub(super) const STREAM_WINDOW_BYTES: u32 = 2 * 1024 * 1024;
/// What a client may send on one connection before it must wait for us.
pub(super) const CONNECTION_WINDOW_BYTES: u32 = 8 * 1024 * 1024;
/// Streams that a client gave up before we saw them. A client whose calls time out by the thousand while
/// this server is frozen is no attacker, so this is far above the library's default of 20.
const RESET_STREAMS_MAX: usize = 32 * 1024;
/// Memory for what is not read yet, beside its bytes: some 130,000 small messages, as a client sends that keeps so
/// many leases alive. One that sends more is cut off.
const UNREAD_FRAMES_BYTES: usize = 32 * 1024 * 1024;
/// Bytes of the head of a request, in which proxies pass long tokens on. No window holds them back, so each call
/// may bring as many.
const HEAD_BYTES_MAX: u32 = 256 * 1024;
/// Fields of a head. Each takes more memory than it counts for in bytes, and a map of them has room for so many.
const HEAD_FIELDS_MAX: usize = 1000;
/// What waits on a stream for the client to read; who has more to say waits too.
const WAITING_BYTES_MAX: usize = 400 * 1024;

/// How long a client that answers no ping is waited for to take the last of what it was sent: its system may be
/// there still, and take nothing.
const FAREWELL_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a client may take to close a connection that has ended here; gRPC in Go gives it as long.
const LINGER_TIMEOUT: Duration = Duration::from_secs(1);

/// Turns of a connection and its calls before others have theirs.
const ROUNDS_MAX: usize = 4;

/// Does the calls of a connection until the client closes it; once `stopping` completes no further
/// ones, and until those are done.
pub(crate) async fn speak<S, L, A, B>(
    mut io: impl AsyncRead + AsyncWrite + Unpin,
    limits: &Limits,
    mut answer: impl FnMut(Request<Inflow>) -> Answering<S, L>,
    stopping: impl Future,
) -> Result<(), h2::Error>
where
    S: Future<Output = Response<A>>,
    A: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
    L: Future<Output = Response<B>> + Send + 'static,
    B: Body<Data = Bytes, Error: Into<StdError>> + Send + Unpin + 'static,
{
    let (stream, driver) = gathered(&mut io);
    let underway = Underway::default();
    let others = underway.clone();
    // In a box, or a connection's task would have room for it more than once.
    let speaking = Box::pin(async move {
        let mut connection = Builder::new()
            .initial_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .max_concurrent_streams(limits.max_concurrent_streams)
            .max_pending_accept_reset_streams(RESET_STREAMS_MAX)
            // It counts over the whole life of a connection, also what is left of requests that are refused.
            .max_local_error_reset_streams(None)
            .data_frame_budget(UNREAD_FRAMES_BYTES)
            .max_header_list_size(HEAD_BYTES_MAX)
            .max_send_buffer_size(WAITING_BYTES_MAX)
            .handshake::<_, Bytes>(stream)
            .await?;
        let interval = limits.keepalive_interval;
        let mut pulse = interval
            .zip(connection.ping_pong())
            .map(|(interval, pings)| Pulse::new(pings, interval, limits.keepalive_timeout));
        let mut farewell = None;
        let mut stopping = pin!(stopping);
        let mut is_stopping = false;
        let mut calls = FuturesUnordered::new();
        let bell = Arc::new(Bell::default());
        let waker = Waker::from(bell.clone());
        poll_fn(move |context| {
            if !is_stopping && stopping.as_mut().poll(context).is_ready() {
                is_stopping = true;
                connection.graceful_shutdown();
            }
            let ended = bell.attend(context.waker(), || {
                // The set of calls rings too, whenever it has polled all of them.
                let mut beside = Context::from_waker(&waker);
                while let Poll::Ready(next) = connection.poll_accept(&mut beside) {
                    let Some(next) = next.transpose()? else {
                        return Ok(ControlFlow::Break(()));
                    };
                    let (request, mut respond) = next;
                    if let Some(pulse) = &mut pulse {
                        pulse.is_heard = true;
                    }
                    if request.headers().len() > HEAD_FIELDS_MAX {
                        let mut refusal = Response::new(());
                        *refusal.status_mut() = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
                        // A client that has gone does not mind.
                        let _ = respond.send_response(refusal, true);
                        continue;
                    }
                    match answer(request.map(Inflow)) {
                        Answering::Short(answering) => {
                            let mut call = Calling::new(answering, respond, None);
                            if call.poll_unpin(&mut beside).is_pending() {
                                calls.push(call);
                            }
                        }
                        Answering::Long(answering) => {
                            let underway = Some(underway.begin());
                            tokio::spawn(Calling::new(answering, respond, underway));
                        }
                    }
                }
                // Once this task has had its turn, a call that is polled only asks to be polled again.
                while has_budget_remaining()
                    && let Poll::Ready(Some(())) = calls.poll_next_unpin(&mut beside)
                {
                }
                // Then this goes on when other tasks have had theirs.
                let _ = poll_proceed(&mut beside);
                Ok(ControlFlow::Continue(()))
            })?;
            if ended.is_break() {
                return Poll::Ready(Ok(()));
            }
            if let Some(beating) = &mut pulse
                && beating.poll(context).is_ready()
            {
                pulse = None;
                connection.abrupt_shutdown(Reason::NO_ERROR);
                farewell = Some(Box::pin(sleep(FAREWELL_TIMEOUT)));
                context.waker().wake_by_ref();
            }
            match &mut farewell {
                Some(farewell) => farewell.poll_unpin(context).map(Ok),
                None => Poll::Pending,
            }
        })
        .await
    });
    let spoken = driver.drive(speaking, || others.count() > 0).await;
    // Our side is closed, but a client that still reads its last answer goes on telling of the room it has. Were the
    // socket gone, the system would reset the connection for that, and drop what it has not sent yet.
    let _ = timeout(LINGER_TIMEOUT, copy(&mut io, &mut sink())).await;
    spoken
}

/// A request that is being answered.
pub(crate) enum Answering<S, L> {
    /// By the connection itself.
    Short(S),
    /// By a task of the runtime.
    Long(L),
}

/// Calls the task of a connection, unless that is there: what its calls say while it does them, it says to
/// the client before it rests, and would be woken for nothing.
#[derive(Default)]
struct Bell {
    task: AtomicWaker,
    is_attended: AtomicBool,
    has_rung: AtomicBool,
}

impl Bell {
    /// The task is there for a round, and for a few more while it rings meanwhile. Then it rests, and is
    /// called when it rings, or has rung since the last round began.
    fn attend(
        &self,
        task: &Waker,
        mut round: impl FnMut() -> Result<ControlFlow<()>, h2::Error>,
    ) -> Result<ControlFlow<()>, h2::Error> {
        self.task.register(task);
        self.is_attended.store(true, Ordering::SeqCst);
        for _ in 0..ROUNDS_MAX {
            // Before the round: what rings later may be for what it has passed already.
            self.has_rung.store(false, Ordering::SeqCst);
            if round()?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
            if !self.has_rung.load(Ordering::SeqCst) {
                break;
            }
        }
        self.is_attended.store(false, Ordering::SeqCst);
        if self.has_rung.load(Ordering::SeqCst) {
            self.task.wake();
        }
        Ok(ControlFlow::Continue(()))
    }
}

impl Wake for Bell {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.has_rung.store(true, Ordering::SeqCst);
        if !self.is_attended.load(Ordering::SeqCst) {
            self.task.wake();
        }
    }
}

/// Finds out whether a client that is silent is still there.
struct Pulse {
    pings: PingPong,
    interval: Duration,
    timeout: Duration,
    /// Until the next look.
    sleep: Pin<Box<Sleep>>,
    /// A request has come since the last look.
    is_heard: bool,
    is_asked: bool,
}

impl Pulse {
    fn new(pings: PingPong, interval: Duration, timeout: Duration) -> Self {
        Self {
            pings,
            interval,
            timeout,
            sleep: Box::pin(sleep(interval)),
            is_heard: false,
            is_asked: false,
        }
    }

    /// Completes when the client does not answer any more.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        loop {
            if self.is_asked && self.pings.poll_pong(context).is_ready() {
                self.is_asked = false;
                self.sleep.as_mut().reset(Instant::now() + self.interval);
            }
            ready!(self.sleep.as_mut().poll(context));
            if self.is_asked {
                return Poll::Ready(());
            }
            let wait = match std::mem::take(&mut self.is_heard) {
                true => self.interval,
                false => {
                    self.is_asked = self.pings.send_ping(Ping::opaque()).is_ok();
                    self.timeout
                }
            };
            self.sleep.as_mut().reset(Instant::now() + wait);
        }
    }
}

/// What a client sends in a request.
pub(crate) struct Inflow(RecvStream);

impl Body for Inflow {
    type Data = Bytes;
    type Error = h2::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        let frame = match ready!(self.0.poll_data(context)) {
            Some(Ok(data)) => {
                // The client may send as much again.
                self.0.flow_control().release_capacity(data.len())?;
                Ok(Frame::data(data))
            }
            // Given up, which is an end like any other.
            Some(Err(error))
                if matches!(error.reason(), Some(Reason::NO_ERROR | Reason::CANCEL)) =>
            {
                return Poll::Ready(None);
            }
            Some(Err(error)) => Err(error),
            None => match ready!(self.0.poll_trailers(context)) {
                Ok(None) => return Poll::Ready(None),
                Ok(Some(trailers)) => Ok(Frame::trailers(trailers)),
                Err(error) => Err(error),
            },
        };
        Poll::Ready(Some(frame))
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_end_stream()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
