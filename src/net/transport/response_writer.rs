//! Waits for the response of an HTTP/2 call and writes it to the stream, until the call's deadline.
//!
//! A `ResponseWriter` polls the handler and sends the headers. A `BodyWriter` then passes the body
//! to the stream, one chunk at a time. That only *queues* a chunk: it stays in memory until the
//! client's flow control lets the HTTP/2 library send it. The call's `CallBudget` counts those
//! unsent bytes, its *backlog*.
//!
//! A client that stops reading would hold that memory for as long as it likes. So later chunks wait
//! while the backlog is large, and a response that has *stalled* is reset if other clients need the
//! memory.

use super::budget::{CallBudget, Chunk};
use super::framing::{decode_printable, is_grpc, trailers};
use super::protocol::Deadline;
use super::write_buffer::Call;
use bytes::{Buf, Bytes};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use h2::server::SendResponse;
use h2::{Reason, SendStream};
use http_body::Body;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::{Sleep, sleep, sleep_until};
use tonic::Status;
use tonic::codegen::StdError;
use tonic::codegen::http::Response;

/// How long a response may make no progress while other clients need its memory.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(5);
/// A response with less unsent data than this is not worth aborting.
const STALL_BYTES_MIN: usize = 16 << 10;
/// A response that ends with more unsent data than this is watched until it has been written.
const WATCHED_BYTES_MIN: usize = 64 << 10;

/// An accepted call's stream and limits.
pub(super) struct Responder {
    pub(super) respond: SendResponse<Chunk>,
    pub(super) deadline: Deadline,
    pub(super) budget: Arc<CallBudget>,
}

/// A future that waits for a response and sends it, unless the client resets the stream.
pub(super) struct ResponseWriter<F, B> {
    /// The handler future. It holds most of a waiting call's memory, so it is boxed and freed once
    /// it completes.
    responding: Option<Pin<Box<F>>>,
    responder: Responder,
    /// Counts the call as pending until its response starts.
    pending_call: Option<Call>,
    /// Writes the body, once the headers have been sent.
    sending: Option<BodyWriter<B>>,
    /// The timer for the deadline. Calls that never wait do not need one.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<F, B> ResponseWriter<F, B>
where
    F: Future<Output = Response<B>>,
    B: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
{
    pub(super) fn new(responding: F, responder: Responder, pending_call: Option<Call>) -> Self {
        Self {
            responding: Some(Box::pin(responding)),
            responder,
            pending_call,
            sending: None,
            timer: None,
        }
    }

    /// Like [`advance`](Self::advance), but ends the call when its deadline passes.
    fn advance_until_deadline(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        // Check the deadline first, so that a request that is completed too late is not executed.
        if !self.responder.deadline.has_passed() {
            let advanced = self.advance(context);
            let (Poll::Pending, Some(deadline)) = (&advanced, self.responder.deadline.0) else {
                return advanced;
            };
            let timer = || Box::pin(sleep_until(deadline));
            ready!(self.timer.get_or_insert_with(timer).poll_unpin(context));
        }

        // The deadline has passed. If no response has begun, its headers carry the status.
        Poll::Ready(match &mut self.sending {
            Some(sending) => sending.abort(&Deadline::exceeded(), Reason::CANCEL),
            None => {
                let mut response = Deadline::exceeded().into_http();
                decode_printable(response.headers_mut());
                let respond = &mut self.responder.respond;
                respond.send_response(response, true).map(drop)
            }
        })
    }

    /// Polls the handler until it returns a response, and then sends the headers and the body.
    fn advance(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        let Responder {
            respond, budget, ..
        } = &mut self.responder;
        if let Some(responding) = &mut self.responding {
            let Poll::Ready(response) = responding.as_mut().poll(context) else {
                // While the handler runs, a reset of the stream by the client ends the call.
                let reason = ready!(respond.poll_reset(context))?;
                return Poll::Ready(Err(reason.into()));
            };
            self.responding = None;
            self.pending_call = None;

            let (mut head, body) = response.into_parts();
            decode_printable(&mut head.headers);
            let is_body_empty = body.is_end_stream();
            let is_grpc = is_grpc(&head.headers);
            let stream = respond.send_response(Response::from_parts(head, ()), is_body_empty)?;
            if !is_body_empty {
                self.sending = Some(BodyWriter::new(stream, body, is_grpc));
            }
        }

        match &mut self.sending {
            Some(sending) => match sending.advance(budget, context) {
                Poll::Pending => sending.poll_stalled(budget, context).map(Ok),
                done => done,
            },
            None => Poll::Ready(Ok(())),
        }
    }
}

impl<F, B> Future for ResponseWriter<F, B>
where
    F: Future<Output = Response<B>>,
    B: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
{
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if let Err(error) = ready!(self.advance_until_deadline(context)) {
            tracing::debug!(%error, "call failed");
        }
        Poll::Ready(())
    }
}

/// Writes a response body to its stream.
struct BodyWriter<B> {
    stream: SendStream<Chunk>,
    body: B,
    is_grpc: bool,
    /// The next chunk to send.
    data: Option<Chunk>,
    /// Whether no chunk has been passed to the stream yet.
    is_first: bool,
    /// The wait for the connection's backlog to shrink.
    pause: Option<BoxFuture<'static, ()>>,
    /// Whether the whole response has been passed to the stream.
    is_queued: bool,
    stall_check: Option<StallCheck>,
}

/// A running check of whether the client still reads the response.
struct StallCheck {
    timer: Pin<Box<Sleep>>,
    /// The budget's count of progress when the timer was started. If it is the same when the timer
    /// expires, the response has stalled.
    progress_at_start: usize,
}

impl<B: Body<Data = Bytes, Error: Into<StdError>> + Unpin> BodyWriter<B> {
    fn new(stream: SendStream<Chunk>, body: B, is_grpc: bool) -> Self {
        Self {
            stream,
            body,
            is_grpc,
            data: None,
            is_first: true,
            pause: None,
            is_queued: false,
            stall_check: None,
        }
    }

    /// Passes the body to the stream. If much of it is then still unsent, this also waits until it
    /// has been sent, so that the caller can notice a client that stops reading.
    fn advance(
        &mut self,
        budget: &Arc<CallBudget>,
        context: &mut Context<'_>,
    ) -> Poll<Result<(), h2::Error>> {
        if !self.is_queued {
            ready!(self.queue(budget, context))?;
            self.is_queued = true;
            let (unsent_bytes, _) = budget.backlog();
            if unsent_bytes <= WATCHED_BYTES_MIN {
                return Poll::Ready(Ok(()));
            }
        }
        budget.poll_sent(context).map(Ok)
    }

    /// Resets the stream and completes if the client has stopped reading while other clients need
    /// the memory.
    fn poll_stalled(&mut self, budget: &CallBudget, context: &mut Context<'_>) -> Poll<()> {
        loop {
            let (unsent_bytes, progress) = budget.backlog();
            if unsent_bytes < STALL_BYTES_MIN {
                return Poll::Pending;
            }

            let start = || StallCheck {
                timer: Box::pin(sleep(STALL_TIMEOUT)),
                progress_at_start: progress,
            };
            let check = self.stall_check.get_or_insert_with(start);
            ready!(check.timer.poll_unpin(context));

            let connection = &budget.connection;
            if check.progress_at_start == progress && connection.memory().is_contended() {
                connection.memory().record_abort(connection.client);
                // Clients see RESOURCE_EXHAUSTED for a response of known size. For any other they
                // see INTERNAL, after which etcd's clients resume a watch.
                self.stream.send_reset(match self.body.size_hint().upper() {
                    Some(_) => Reason::ENHANCE_YOUR_CALM,
                    None => Reason::INTERNAL_ERROR,
                });
                return Poll::Ready(());
            }

            // The client has read something, or nobody needs the memory, so a new check begins.
            self.stall_check = None;
        }
    }

    /// Passes the body to the stream, and completes once all of it is queued or the stream is
    /// reset.
    ///
    /// Each round of the loop queues the chunk that the previous round has left in `data`, and then
    /// takes the next frame from the body.
    fn queue(
        &mut self,
        budget: &Arc<CallBudget>,
        context: &mut Context<'_>,
    ) -> Poll<Result<(), h2::Error>> {
        loop {
            // Send the first chunk without waiting for capacity, since it is already in memory.
            if !self.is_first && self.data.as_ref().is_some_and(Buf::has_remaining) {
                ready!(self.poll_send_capacity(context))?;
            }
            if let Some(data) = self.data.take() {
                let is_last = self.body.is_end_stream();
                self.stream.send_data(data, is_last)?;
                if is_last {
                    return Poll::Ready(Ok(()));
                }
                self.is_first = false;
            }

            let frame = match self.poll_backlog(budget, context) {
                Poll::Ready(()) => Pin::new(&mut self.body).poll_frame(context),
                Poll::Pending => Poll::Pending,
            };
            let Poll::Ready(frame) = frame else {
                // The body may stay pending for long, as that of a watch does. A reset by the
                // client must end the call meanwhile.
                let reason = ready!(self.stream.poll_reset(context))?;
                return Poll::Ready(Err(reason.into()));
            };
            let frame = match frame {
                None => {
                    let end = budget.later_chunk(Bytes::new());
                    return Poll::Ready(self.stream.send_data(end, true));
                }
                Some(Ok(frame)) => frame,
                Some(Err(error)) => {
                    let error: StdError = error.into();
                    tracing::debug!(error, "response body failed");
                    self.stream.send_reset(Reason::INTERNAL_ERROR);
                    return Poll::Ready(Ok(()));
                }
            };

            match frame.into_data() {
                Ok(data) if self.is_first => match budget.first_chunk(data, self.has_all_data()) {
                    Ok(chunk) => self.data = Some(chunk),
                    Err(status) => {
                        return Poll::Ready(self.abort(&status, Reason::ENHANCE_YOUR_CALM));
                    }
                },
                Ok(data) => self.data = Some(budget.later_chunk(data)),
                Err(frame) => {
                    // A frame that is not data holds the trailers.
                    let mut trailers = frame.into_trailers().unwrap_or_default();
                    decode_printable(&mut trailers);
                    return Poll::Ready(self.stream.send_trailers(trailers));
                }
            }
        }
    }

    /// Ends the response early, with `status` in the trailers if possible.
    ///
    /// It resets the stream with `reason` instead if trailers would not work: a client that does
    /// not speak gRPC would take the truncated body for complete, a chunk in `data` may be the rest
    /// of a half-sent message, and a client that is not reading would never get to the trailers.
    fn abort(&mut self, status: &Status, reason: Reason) -> Result<(), h2::Error> {
        let is_reading = self.pause.is_none() && !self.is_queued;
        if self.is_grpc && self.data.is_none() && is_reading {
            return self.stream.send_trailers(trailers(status));
        }
        self.stream.send_reset(reason);
        Ok(())
    }

    /// Returns whether only the trailers of the body are left.
    fn has_all_data(&self) -> bool {
        self.body.size_hint().upper() == Some(0)
    }

    /// Waits until the connection and the server may buffer another chunk of this body.
    ///
    /// If the server is short of memory, this call's previous chunks must have been sent. If the
    /// connection has a large backlog, that must have drained. Neither the first chunk nor the
    /// trailers wait, so a small response is never held up here.
    fn poll_backlog(&mut self, budget: &CallBudget, context: &mut Context<'_>) -> Poll<()> {
        let connection = &budget.connection;
        if !self.is_first && connection.memory().is_tight() && !self.has_all_data() {
            ready!(budget.poll_sent(context));
        }
        if !self.is_first && connection.is_backlogged() && !self.has_all_data() {
            let drained = || connection.clone().drained().boxed();
            ready!(self.pause.get_or_insert_with(drained).poll_unpin(context));
        }
        self.pause = None;
        Poll::Ready(())
    }

    /// Waits until the stream has send capacity.
    fn poll_send_capacity(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        self.stream.reserve_capacity(1);
        while self.stream.capacity() == 0 {
            let capacity = ready!(self.stream.poll_capacity(context)).transpose()?;
            // `None` means that the stream can no longer send.
            capacity.ok_or(Reason::CANCEL)?;
        }
        Poll::Ready(Ok(()))
    }
}
