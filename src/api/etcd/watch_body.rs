//! The response body of a watch stream.
//!
//! tonic's encoder keeps its buffer for as long as the stream is open, so one large event would
//! cost its size on every stream that has ever received it. This body keeps no buffer.

use crate::api::transport::framing::{PREFIX_BYTES, trailers};
use crate::error::Error;
use crate::mvcc::{RESPONSE_BYTES_MAX, WatchOutput};
use bytes::{BufMut, Bytes, BytesMut};
use futures_util::StreamExt;
use http_body::{Body, Frame};
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use tonic::Status;
use tonic::codegen::BoxStream;

/// Ready messages are coalesced up to about this size.
const CHUNK_BYTES: usize = 32 << 10;
/// The initial size of a chunk, which fits a small event.
const INITIAL_BYTES: usize = 512;

/// The messages of a watch stream, followed by its status.
pub(super) enum WatchBody {
    Open(BoxStream<WatchOutput>),
    Ending(Status),
    Ended,
}

impl Body for WatchBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let mut chunk = BytesMut::new();
        while chunk.len() < CHUNK_BYTES
            && let Self::Open(outputs) = &mut *self
            && let Poll::Ready(output) = outputs.poll_next_unpin(context)
        {
            let output = output.unwrap_or_else(|| Err(Status::ok("")));
            if let Err(status) = output.and_then(|output| append(&output, &mut chunk)) {
                *self = Self::Ending(status);
            }
        }
        let frame = match &*self {
            _ if !chunk.is_empty() => Frame::data(chunk.freeze()),
            Self::Open(_) => return Poll::Pending,
            Self::Ending(status) => Frame::trailers(trailers(status)),
            Self::Ended => return Poll::Ready(None),
        };
        if frame.is_trailers() {
            *self = Self::Ended;
        }
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Ended)
    }
}

/// Appends a message with its gRPC prefix to `chunk`, or leaves `chunk` unchanged and fails.
fn append(output: &WatchOutput, chunk: &mut BytesMut) -> Result<(), Status> {
    let start = chunk.len();
    chunk.reserve(INITIAL_BYTES);
    chunk.put_bytes(0, PREFIX_BYTES);
    let encoded = output.encode(chunk);
    let (bytes, max) = (chunk.len() - start - PREFIX_BYTES, RESPONSE_BYTES_MAX);
    let status = match encoded {
        Err(error) => Status::internal(error.to_string()),
        Ok(()) if bytes > max => Error::AnswerTooLarge { bytes, max }.into(),
        Ok(()) => {
            let length = (bytes as u32).to_be_bytes();
            chunk[start + 1..start + PREFIX_BYTES].copy_from_slice(&length);
            return Ok(());
        }
    };
    chunk.truncate(start);
    Err(status)
}
