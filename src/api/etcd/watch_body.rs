//! The response body of a watch stream.
//!
//! tonic's encoder keeps its buffer for as long as the stream is open, so one large event would
//! cost its size on every stream that has ever received it. This body keeps no buffer.

use crate::api::transport::framing::{PREFIX_BYTES, SplitMessages, trailers};
use crate::error::Error;
use crate::mvcc::watch::WatchPiece;
use crate::mvcc::{RESPONSE_BYTES_MAX, WatchOutput};
use crate::pb::etcdserverpb::WatchResponse;
use bytes::{BufMut, Bytes, BytesMut};
use futures_util::StreamExt;
use http_body::{Body, Frame};
use prost::Message;
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use tonic::Status;
use tonic::codegen::BoxStream;

/// Ready messages are coalesced up to about this size.
const CHUNK_BYTES: usize = 32 << 10;
/// The initial size of a chunk, which fits a small event.
const INITIAL_BYTES: usize = 512;

/// A response of this size that several watchers share is passed on without a copy. Smaller
/// ones are copied, so that they can share an HTTP/2 frame.
const SHARED_BYTES_MIN: usize = 8 << 10;

/// The messages of a watch stream, followed by its status.
pub(super) struct WatchBody {
    state: State,
    /// The shared end of a message whose start has been sent.
    shared: Option<Bytes>,
    /// See [`SplitMessages`].
    is_split: bool,
}

enum State {
    Open(BoxStream<WatchPiece>),
    Ending(Status),
    Ended,
}

impl WatchBody {
    pub(super) fn new(pieces: BoxStream<WatchPiece>, is_split: bool) -> Self {
        Self {
            state: State::Open(pieces),
            shared: None,
            is_split,
        }
    }

    /// Appends a piece to `chunk`, or leaves `chunk` unchanged and fails.
    ///
    /// A message is written in up to four parts: gRPC's prefix with the length, the `mark` of a
    /// split message, the fields that are encoded for this watcher alone (`own`), and the encoded
    /// fields that several watchers share (`shared`).
    fn append(&mut self, piece: WatchPiece, chunk: &mut BytesMut) -> Result<(), Error> {
        let mut own = WatchResponse::default();
        let mut shared = Bytes::new();
        let mut mark = Vec::new();
        // The number of bytes of the message that follow `own`. It is `None` if the piece continues
        // a message, whose prefix has already been written.
        let mut rest_bytes = Some(0);
        match piece {
            WatchPiece::Whole(WatchOutput::Own(response)) => own = response,
            // Protobuf fields may appear in any order.
            WatchPiece::Whole(WatchOutput::Shared { watch_id, response }) => {
                own.watch_id = watch_id;
                rest_bytes = Some(response.len());
                shared = response;
            }
            WatchPiece::Head(head, bytes) if self.is_split => {
                own = head;
                mark.push(SplitMessages::HEAD);
                mark.put_u64(bytes as u64);
            }
            WatchPiece::Head(head, bytes) => {
                own = head;
                rest_bytes = Some(bytes);
            }
            WatchPiece::Events { events, is_last } => {
                own.events = events;
                match (self.is_split, is_last) {
                    (true, true) => mark.push(SplitMessages::LAST_EVENTS),
                    (true, false) => mark.push(SplitMessages::EVENTS),
                    (false, _) => rest_bytes = None,
                }
            }
        }

        let own_bytes = mark.len() + own.encoded_len();
        chunk.reserve(INITIAL_BYTES.max(PREFIX_BYTES + own_bytes));
        if let Some(rest_bytes) = rest_bytes {
            let bytes = own_bytes + rest_bytes;
            if bytes > RESPONSE_BYTES_MAX {
                let max = RESPONSE_BYTES_MAX;
                return Err(Error::AnswerTooLarge { bytes, max });
            }
            // The first byte of the prefix says that the message is not compressed.
            chunk.put_u8(0);
            chunk.put_u32(bytes as u32);
        }

        chunk.put_slice(&mark);
        own.encode_raw(chunk);
        if shared.len() < SHARED_BYTES_MIN {
            chunk.put_slice(&shared);
        } else {
            self.shared = Some(shared);
        }
        Ok(())
    }
}

impl Body for WatchBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some(shared) = self.shared.take() {
            return Poll::Ready(Some(Ok(Frame::data(shared))));
        }

        let mut chunk = BytesMut::new();
        while chunk.len() < CHUNK_BYTES
            && self.shared.is_none()
            && let State::Open(pieces) = &mut self.state
            && let Poll::Ready(piece) = pieces.poll_next_unpin(context)
        {
            // The end of the stream becomes the status OK, which is sent in the trailers too.
            let piece = piece.unwrap_or_else(|| Err(Status::ok("")));
            if let Err(status) = piece.and_then(|piece| Ok(self.append(piece, &mut chunk)?)) {
                self.state = State::Ending(status);
            }
        }

        let frame = match &self.state {
            _ if !chunk.is_empty() => Frame::data(chunk.freeze()),
            State::Open(_) => return Poll::Pending,
            State::Ending(status) => Frame::trailers(trailers(status)),
            State::Ended => return Poll::Ready(None),
        };
        if frame.is_trailers() {
            self.state = State::Ended;
        }
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self.state, State::Ended)
    }
}
