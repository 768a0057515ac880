//! The response body of a unary gRPC call.

use super::framing::ok_trailers;
use crate::api::grpc::pairs_body::PairsBody;
use crate::api::grpc::range_body::RangeBody;
use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

/// The body of a fast path response.
#[derive(Default)]
pub(crate) enum UnaryBody {
    /// A prefixed message, followed by the OK trailers.
    Message(Bytes),
    /// Only the OK trailers remain.
    Status,
    /// A list that is encoded as it is sent.
    Listed(Box<RangeBody>),
    /// Another message that is encoded as it is sent.
    Pairs(Box<PairsBody>),
    /// Nothing remains to be sent, or the status is in the headers.
    #[default]
    Over,
}

impl UnaryBody {
    /// Returns the number of bytes that remain to be sent.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Message(message) => message.len(),
            Self::Listed(listed) => listed.left_bytes(),
            Self::Pairs(pairs) => pairs.left_bytes(),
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
            Self::Listed(listed) => return Pin::new(listed).poll_frame(context),
            Self::Pairs(pairs) => return Pin::new(pairs).poll_frame(context),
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
            Self::Listed(listed) => listed.is_end_stream(),
            Self::Pairs(pairs) => pairs.is_end_stream(),
            Self::Over => true,
            Self::Message(_) | Self::Status => false,
        }
    }
}
