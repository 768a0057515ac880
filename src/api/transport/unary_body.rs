//! The response body of a unary gRPC call.

use super::range_body::RangeBody;
use bytes::Bytes;
use http_body::{Body, Frame, SizeHint};
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use tonic::Status;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::http::{HeaderMap, HeaderValue, Response};

/// Size of the gRPC message prefix: the compression flag and the length.
pub(crate) const PREFIX_BYTES: usize = 5;
/// The `grpc-status` of a successful call.
const OK: &str = "0";

/// Returns whether the content type is gRPC.
pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let content_type = headers.get(CONTENT_TYPE);
    content_type.is_some_and(|value| value.as_bytes().starts_with(b"application/grpc"))
}

/// Returns a gRPC response whose status follows `body` in the trailers.
pub(crate) fn grpc_response<B>(body: B) -> Response<B> {
    let mut response = Response::new(body);
    let grpc = HeaderValue::from_static("application/grpc");
    response.headers_mut().insert(CONTENT_TYPE, grpc);
    response
}

/// The body of a fast path response.
#[derive(Default)]
pub(crate) enum UnaryBody {
    /// A prefixed message, followed by the OK trailers.
    Message(Bytes),
    /// Only the OK trailers remain.
    Status,
    /// A message that is encoded as it is sent.
    Listed(Box<RangeBody>),
    /// Nothing remains to be sent, or the status is in the headers.
    #[default]
    Over,
}

impl UnaryBody {
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Message(message) => message.len(),
            Self::Listed(listed) => listed.left_bytes(),
            Self::Status | Self::Over => 0,
        }
    }
}

/// Returns the trailers of a successful call.
pub(crate) fn ok_trailers() -> HeaderMap {
    let mut trailers = HeaderMap::with_capacity(1);
    trailers.insert(Status::GRPC_STATUS, HeaderValue::from_static(OK));
    trailers
}

/// Returns the trailers of a call that ends with `status`.
pub(crate) fn trailers(status: &Status) -> HeaderMap {
    let mut trailers = HeaderMap::new();
    // The message is percent-encoded, so it is always a valid header value.
    let _ = status.add_header(&mut trailers);
    trailers
}

impl Body for UnaryBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let (frame, rest) = match std::mem::take(&mut *self) {
            Self::Message(message) => (Frame::data(message), Self::Status),
            Self::Status => (Frame::trailers(ok_trailers()), Self::Over),
            Self::Listed(mut listed) => {
                let polled = Pin::new(&mut *listed).poll_frame(context);
                *self = Self::Listed(listed);
                return polled;
            }
            Self::Over => return Poll::Ready(None),
        };
        *self = rest;
        Poll::Ready(Some(Ok(frame)))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.bytes() as u64)
    }

    fn is_end_stream(&self) -> bool {
        match self {
            Self::Listed(listed) => listed.is_end_stream(),
            Self::Over => true,
            Self::Message(_) | Self::Status => false,
        }
    }
}
