//! The body of an HTTP/2 request, whose messages count against the connection's memory budget.
//!
//! A gRPC message begins with its length. So the memory for the whole message is reserved as soon
//! as that prefix arrives, and a request that does not fit fails before it has been buffered.

use super::budget::CallBudget;
use super::framing::{PREFIX_BYTES, is_grpc};
use super::protocol::Deadline;
use crate::net::limits::{JSON_FACTOR, Limits};
use bytes::Bytes;
use h2::RecvStream;
use http_body::{Body, Frame};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tonic::Status;
use tonic::codegen::http::Request;

/// The message of the error that ends a body whose stream was reset or whose connection was lost.
pub(crate) const DISCONNECTED: &str = "client disconnected";
/// The highest compression ratio that gzip can reach.
const GZIP_RATIO_MAX: usize = 1032;

/// The body of an HTTP/2 request.
pub(crate) struct RequestBody {
    stream: RecvStream,
    deadline: Deadline,
    budget: Arc<CallBudget>,
    /// `None` if the request is not gRPC.
    messages: Option<MessageSizes>,
    /// The services reject larger messages without buffering them.
    message_bytes_max: usize,
}

impl RequestBody {
    /// Wraps the body of `request`.
    pub(super) fn wrap(
        request: Request<RecvStream>,
        deadline: Deadline,
        budget: Arc<CallBudget>,
        limits: &Limits,
    ) -> Request<Self> {
        let (messages, factor) = if is_grpc(request.headers()) {
            (Some(MessageSizes::default()), 1)
        } else {
            (None, JSON_FACTOR)
        };
        request.map(|stream| Self {
            stream,
            deadline,
            budget,
            messages,
            message_bytes_max: limits.message_bytes_max().saturating_mul(factor),
        })
    }

    /// Reserves the memory for received data, and returns its flow control credit to the client.
    fn accept(&mut self, data: Bytes) -> Result<Frame<Bytes>, Status> {
        let released = self.stream.flow_control().release_capacity(data.len());
        released.map_err(disconnected)?;

        // The thread may have stalled since the call checked its deadline.
        if self.deadline.has_passed() {
            return Err(Deadline::exceeded());
        }

        // A gRPC request reserves what its prefixes announce. Any other body has no prefixes, so it
        // is counted as it arrives.
        let bytes = match &mut self.messages {
            Some(messages) => messages.largest(&data),
            None => self.budget.count_unanswered(data.len()),
        };
        let bytes = bytes.min(self.message_bytes_max);
        self.budget.hold_request(bytes)?;
        Ok(Frame::data(data))
    }
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        Poll::Ready(match ready!(self.stream.poll_data(context)) {
            Some(Ok(data)) => Some(self.accept(data)),
            Some(Err(error)) => Some(Err(disconnected(error))),
            None => {
                let trailers = ready!(self.stream.poll_trailers(context)).map_err(disconnected);
                trailers
                    .map(|headers| headers.map(Frame::trailers))
                    .transpose()
            }
        })
    }

    fn is_end_stream(&self) -> bool {
        self.stream.is_end_stream()
    }
}

/// Returns the error for a body that was cut off. Its code is not `Cancelled`, because tonic takes
/// that for the regular end of a request and executes it.
fn disconnected(error: h2::Error) -> Status {
    tracing::trace!(%error, "request body failed");
    Status::aborted(DISCONNECTED)
}

/// Reads the length prefixes of the gRPC messages in a body.
#[derive(Default)]
pub(crate) struct MessageSizes {
    /// A prefix can be split across parts of the body, so its bytes are collected here.
    prefix: [u8; PREFIX_BYTES],
    /// How many bytes of `prefix` have arrived.
    prefix_bytes: usize,
    /// The number of bytes of the current message that are still to come before the next prefix.
    rest_bytes: usize,
}

impl MessageSizes {
    /// Advances over the next part of the body. Every part must be passed once, and in order.
    ///
    /// Returns the most memory that a message whose prefix ends in this part can need, or 0 if
    /// there is none. The size of a compressed message is unknown until it is unpacked, so the
    /// worst case is assumed: 1,000 compressed bytes count as 1,032,000.
    pub(crate) fn largest(&mut self, mut data: &[u8]) -> usize {
        let mut largest = 0;
        loop {
            // Skip the rest of the current message, and then take one byte of the next prefix.
            let skipped = self.rest_bytes.min(data.len());
            self.rest_bytes -= skipped;
            let Some((byte, rest)) = data[skipped..].split_first() else {
                return largest;
            };

            data = rest;
            self.prefix[self.prefix_bytes] = *byte;
            self.prefix_bytes = (self.prefix_bytes + 1) % PREFIX_BYTES;
            if self.prefix_bytes == 0 {
                // The prefix is complete.
                let [compressed, length @ ..] = self.prefix;
                self.rest_bytes = u32::from_be_bytes(length) as usize;
                let ratio = if compressed == 0 { 1 } else { GZIP_RATIO_MAX };
                largest = largest.max(self.rest_bytes.saturating_mul(ratio));
            }
        }
    }
}
