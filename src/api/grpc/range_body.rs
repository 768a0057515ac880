//! Range responses that are encoded while they are sent.
//!
//! A tonic service returns a message, which tonic encodes in one step. For a large range, the keys
//! and their encoded copy would then be in memory together. So the service returns an empty
//! message as a placeholder, with the real response in an extension. After tonic has built the HTTP
//! response, [`unfold`] replaces its body with one that encodes a chunk at a time.

use super::pairs_body::PairsBody;
use super::range_stream_body;
use crate::mvcc::{CHUNK_BYTES, EncodedRange};
use crate::net::transport::framing::{PREFIX_BYTES, ok_trailers, trailers};
use crate::net::transport::unary_body::IncrementalBody;
use bytes::{BufMut, Bytes, BytesMut};
use http_body::Frame;
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tonic::body::Body;
use tonic::codegen::http::Response;

/// Buffer size for one chunk, with slack because the last key-value pair overshoots the chunk size.
const BUFFER_BYTES: usize = CHUNK_BYTES + 16 * 1024;

/// A request extension which promises that the response goes through [`unfold`].
#[derive(Clone, Copy)]
pub(crate) struct Unfolds;

/// Replaces the empty placeholder body with a streamed one, if the response carries one.
pub fn unfold(mut response: Response<Body>) -> Response<Body> {
    if let Some(body) = response.extensions_mut().remove::<PairsBody>() {
        return response.map(|_| Body::new(body));
    }
    let range = response.extensions_mut().remove::<EncodedRange>();
    match range {
        Some(range) => response.map(|_| Body::new(RangeBody::new(range))),
        None => range_stream_body::unfold(response),
    }
}

/// The body of a streamed range response.
pub enum RangeBody {
    /// Nothing has been sent yet.
    Begin(EncodedRange),
    /// Part of the message has been sent.
    Rest(EncodedRange),
    /// The entire message has been sent.
    Over,
}

impl RangeBody {
    /// Creates a body that sends the given range.
    pub fn new(range: EncodedRange) -> Self {
        Self::Begin(range)
    }
}

impl IncrementalBody for RangeBody {
    fn left_bytes(&self) -> usize {
        match self {
            Self::Begin(range) => PREFIX_BYTES + range.left_bytes(),
            Self::Rest(range) => range.left_bytes(),
            Self::Over => 0,
        }
    }
}

impl http_body::Body for RangeBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Self::Begin(range) | Self::Rest(range) = &mut *self {
            ready!(range.poll_ready(context));
        }

        // A chunk that is already encoded is sent without a copy. The first chunk never is, because
        // it has to begin with the prefix.
        if let Self::Rest(range) = &mut *self
            && let Some(chunk) = range.take_encoded()
        {
            return Poll::Ready(Some(Ok(Frame::data(chunk))));
        }

        // The state stays `Over` unless there turns out to be another chunk to send.
        let (mut range, is_first) = match std::mem::replace(&mut *self, Self::Over) {
            Self::Begin(range) => (range, true),
            Self::Rest(range) => (range, false),
            Self::Over => return Poll::Ready(None),
        };
        let capacity = (PREFIX_BYTES + range.left_bytes()).min(BUFFER_BYTES);
        let mut chunk = BytesMut::with_capacity(capacity);
        if is_first {
            // The prefix of the gRPC message: it is not compressed, and has this length.
            chunk.put_u8(0);
            chunk.put_u32(range.left_bytes() as u32);
        }
        if range.encode_chunk(&mut chunk) {
            *self = Self::Rest(range);
            return Poll::Ready(Some(Ok(Frame::data(chunk.freeze()))));
        }

        let trailers = match range.error() {
            Some(error) => trailers(&error.clone().into()),
            None => ok_trailers(),
        };
        Poll::Ready(Some(Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Over)
    }
}
