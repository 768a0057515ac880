//! The response body of a unary gRPC call.

use super::framing::ok_trailers;
use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

/// A response that is encoded as it is sent. It ends with its own trailers.
pub(crate) trait IncrementalBody:
    Body<Data = Bytes, Error = Infallible> + Send + Unpin
{
    /// Returns the number of bytes that remain to be sent.
    fn left_bytes(&self) -> usize;
}

/// The body of a fast path response.
#[derive(Default)]
pub(crate) enum UnaryBody {
    /// A prefixed message, followed by the OK trailers.
    Message(Bytes),
    /// Only the OK trailers remain.
    Status,
    /// A large message, such as a list.
    Incremental(Box<dyn IncrementalBody>),
    /// Nothing remains to be sent, or the status is in the headers.
    #[default]
    Over,
}

impl UnaryBody {
    /// Returns the number of bytes that remain to be sent.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Message(message) => message.len(),
            Self::Incremental(body) => body.left_bytes(),
            Self::Status | Self::Over => 0,
        }
    }
}

impl Body for UnaryBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let (frame, next_state) = match &mut *self {
            Self::Message(message) => (Frame::data(std::mem::take(message)), Self::Status),
            Self::Status => (Frame::trailers(ok_trailers()), Self::Over),
            Self::Incremental(body) => return Pin::new(body).poll_frame(context),
            Self::Over => return Poll::Ready(None),
        };
        *self = next_state;
        Poll::Ready(Some(Ok(frame)))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.bytes() as u64)
    }

    fn is_end_stream(&self) -> bool {
        match self {
            Self::Incremental(body) => body.is_end_stream(),
            Self::Over => true,
            Self::Message(_) | Self::Status => false,
        }
    }
}
