//! The response body of a `RangeStream`, whose chunks arrive already encoded.
//!
//! A tonic service must return decoded messages, which tonic would then encode again, copying every
//! chunk. As in [`range_body`](super::range_body), the service therefore also puts the encoded
//! chunks in an extension of the response. [`unfold`] later finds them there, and replaces tonic's
//! body with one that sends them as they are.

use crate::error::{Error, Result};
use crate::mvcc::{RESPONSE_BYTES_MAX, decode_chunk};
use crate::net::transport::framing::{PREFIX_BYTES, ok_trailers, trailers};
use crate::pb::etcdserverpb::RangeStreamResponse;
use bytes::{BufMut, Bytes, BytesMut};
use futures_util::{StreamExt, TryStreamExt, stream};
use http_body::Frame;
use parking_lot::Mutex;
use prost::encoding::{WireType, encode_key, encode_varint, encoded_len_varint, key_len};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tonic::body::Body;
use tonic::codegen::BoxStream;
use tonic::codegen::http::Response;

/// The Protobuf field number of `RangeStreamResponse.range_response`.
const RANGE_RESPONSE: u32 = 1;

/// Encoded `RangeResponse` messages.
type Chunks = stream::BoxStream<'static, Result<Bytes>>;

/// The chunks, until either [`unfold`] or tonic's body takes them.
#[derive(Clone)]
struct Extension(Arc<Mutex<Option<Chunks>>>);

/// Converts chunks to the response that the service returns. It also works without [`unfold`].
pub(crate) fn response(chunks: Chunks) -> tonic::Response<BoxStream<RangeStreamResponse>> {
    let chunks = Arc::new(Mutex::new(Some(chunks)));
    let extension = Extension(chunks.clone());
    let chunks = stream::poll_fn(move |context| match &mut *chunks.lock() {
        Some(chunks) => chunks.poll_next_unpin(context),
        None => Poll::Ready(None),
    });

    let messages = chunks.map_ok(|chunk| RangeStreamResponse {
        range_response: Some(decode_chunk(chunk)),
    });
    let mut response = tonic::Response::new(messages.map_err(tonic::Status::from).boxed());
    response.extensions_mut().insert(extension);
    response
}

/// Replaces tonic's body with the encoded chunks, if the response carries any.
pub(crate) fn unfold(mut response: Response<Body>) -> Response<Body> {
    let Some(extension) = response.extensions_mut().remove::<Extension>() else {
        return response;
    };
    let chunks = extension.0.lock().take();
    response.map(|_| Body::new(RangeStreamBody { chunks, next: None }))
}

struct RangeStreamBody {
    /// `None` once the trailers have been sent.
    chunks: Option<Chunks>,
    /// The chunk whose prefix has been sent. It follows in a frame of its own, to avoid a copy.
    next: Option<Bytes>,
}

/// Returns the bytes that precede `chunk` in its gRPC message.
fn prefix_of(chunk: &[u8]) -> Result<Bytes> {
    let field_bytes = key_len(RANGE_RESPONSE) + encoded_len_varint(chunk.len() as u64);
    let bytes = field_bytes + chunk.len();
    let max = RESPONSE_BYTES_MAX;
    if bytes > max {
        return Err(Error::AnswerTooLarge { bytes, max });
    }

    let mut prefix = BytesMut::with_capacity(PREFIX_BYTES + field_bytes);
    prefix.put_u8(0);
    prefix.put_u32(bytes as u32);
    encode_key(RANGE_RESPONSE, WireType::LengthDelimited, &mut prefix);
    encode_varint(chunk.len() as u64, &mut prefix);
    Ok(prefix.freeze())
}

impl http_body::Body for RangeStreamBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some(chunk) = self.next.take() {
            return Poll::Ready(Some(Ok(Frame::data(chunk))));
        }
        let Some(chunks) = &mut self.chunks else {
            return Poll::Ready(None);
        };

        let chunk = ready!(chunks.poll_next_unpin(context));
        let frame = match chunk.map(|chunk| prefix_of(self.next.insert(chunk?))) {
            Some(Ok(prefix)) => Frame::data(prefix),
            Some(Err(error)) => Frame::trailers(trailers(&error.into())),
            None => Frame::trailers(ok_trailers()),
        };
        if frame.is_trailers() {
            self.chunks = None;
            self.next = None;
        }
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        self.chunks.is_none()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pb::etcdserverpb::RangeResponse;
    use prost::Message;
    use tonic::Streaming;
    use tonic::codegen::http::StatusCode;
    use tonic_prost::ProstDecoder;

    #[tokio::test]
    async fn chunk_and_error_arrive_with_and_without_unfolding() {
        let chunk = RangeResponse {
            count: 7,
            ..RangeResponse::default()
        };
        for unfolds in [false, true] {
            let chunks = [
                Ok(Bytes::from(chunk.encode_to_vec())),
                Err(Error::Compacted),
            ];
            let (_, mut messages, extensions) = response(stream::iter(chunks).boxed()).into_parts();
            if unfolds {
                let mut sent = Response::new(Body::empty());
                *sent.extensions_mut() = extensions;
                let decoder = ProstDecoder::<RangeStreamResponse>::default();
                let body = unfold(sent).into_body();
                messages =
                    Streaming::new_response(decoder, body, StatusCode::OK, None, None).boxed();
            }
            let first = messages.next().await.unwrap().unwrap();
            assert_eq!(first.range_response.as_ref(), Some(&chunk));
            let status = messages.next().await.unwrap().unwrap_err();
            assert_eq!(status.message(), Error::Compacted.to_string());
        }
    }
}
