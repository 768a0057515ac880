//! The response body of a watch stream.
//!
//! tonic's encoder keeps its buffer for as long as the stream is open, so one large event would
//! cost its size on every stream that has ever received it. This body keeps no buffer.
//!
//! Its input is a stream of `WatchPiece`s. A piece is usually a whole response. A large response
//! arrives as a head, which is the response without its events, followed by pieces with the events.
//! For a gRPC client, those pieces are written as one message, whose length the head announces. For
//! the JSON gateway, each becomes a message of its own: see `SplitMessages`.

use crate::error::Error;
use crate::mvcc::watch::WatchPiece;
use crate::mvcc::{RESPONSE_BYTES_MAX, WatchOutput};
use crate::net::transport::framing::{PREFIX_BYTES, SplitMessages, trailers};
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
    /// The end of the last message, if several watchers share it and it is too large to copy. It
    /// must be the next frame, so nothing is appended to the chunk while this is set.
    shared: Option<Bytes>,
    /// Whether each piece becomes a message of its own. See [`SplitMessages`].
    is_split: bool,
}

enum State {
    Open(BoxStream<WatchPiece>),
    /// The pieces have ended, and this status has yet to be sent in the trailers.
    Ending(Status),
    Ended,
}

/// Where a piece lies in the gRPC message that carries it.
enum Position {
    /// The piece starts a message, so it needs a prefix with the length of the whole message.
    Start {
        /// How many bytes of the message follow the fields encoded for this watcher.
        rest_bytes: usize,
    },
    /// The piece continues a message whose prefix has already been written.
    Continuation,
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
        let mut position = Position::Start { rest_bytes: 0 };
        match piece {
            WatchPiece::Whole(WatchOutput::Own(response)) => own = response,
            // The shared bytes lack the watcher's ID. Protobuf fields may appear in any order, so
            // the ID can go in front of them.
            WatchPiece::Whole(WatchOutput::Shared { watch_id, response }) => {
                own.watch_id = watch_id;
                position = Position::Start {
                    rest_bytes: response.len(),
                };
                shared = response;
            }
            WatchPiece::Head(head, bytes) if self.is_split => {
                own = head;
                mark.push(SplitMessages::HEAD);
                mark.put_u64(bytes as u64);
            }
            WatchPiece::Head(head, bytes) => {
                own = head;
                position = Position::Start { rest_bytes: bytes };
            }
            WatchPiece::Events { events, is_last } => {
                own.events = events;
                match (self.is_split, is_last) {
                    (true, true) => mark.push(SplitMessages::LAST_EVENTS),
                    (true, false) => mark.push(SplitMessages::EVENTS),
                    (false, _) => position = Position::Continuation,
                }
            }
        }

        let own_bytes = mark.len() + own.encoded_len();
        chunk.reserve(INITIAL_BYTES.max(PREFIX_BYTES + own_bytes));
        if let Position::Start { rest_bytes } = position {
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

        // If the stream has just ended, its last messages go first. The next poll sends the status.
        if !chunk.is_empty() {
            return Poll::Ready(Some(Ok(Frame::data(chunk.freeze()))));
        }

        let frame = match &self.state {
            State::Open(_) => return Poll::Pending,
            State::Ending(status) => Frame::trailers(trailers(status)),
            State::Ended => return Poll::Ready(None),
        };
        self.state = State::Ended;
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self.state, State::Ended)
    }
}
