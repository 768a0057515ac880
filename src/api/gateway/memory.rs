//! Counts the messages that the gateway holds against the server's memory. Unlike the gRPC
//! transport, the gateway has each message in memory as a whole.

use crate::error::Error;
use crate::memory::{Account, Memory, Queued, Share};
use crate::net::transport::request_body::MessageSizes;
use bytes::Bytes;
use futures_util::TryStreamExt;
use http_body::Frame;
use parking_lot::Mutex;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tonic::Status;
use tonic::body::Body;

/// How many times its size a response takes, as a message and as JSON.
const RESPONSE_COPIES: usize = 4;
/// A response that takes no more than this is never rejected.
const SMALL_BYTES: usize = 64 << 10;

/// Counts an HTTP/1.1 request against `account` as it arrives, up to `bytes_max`. The HTTP/2
/// transport counts its requests itself.
pub(super) fn counted_request(body: Body, account: &Arc<Account>, bytes_max: usize) -> Body {
    let account = account.clone();
    let mut bytes_left = bytes_max;
    let mut reserved = account.reserve(Share::Requests, 0).ok();

    let chunks = axum::body::Body::new(body).into_data_stream();
    let chunks = chunks.map_err(|error| Status::from_error(error.into_inner()));
    let chunks = chunks.and_then(move |chunk| {
        let bytes = chunk.len().min(bytes_left);
        bytes_left -= bytes;
        let has_grown = reserved
            .as_mut()
            .is_some_and(|reserved| reserved.grow(bytes).is_ok());
        std::future::ready(if has_grown {
            Ok(chunk)
        } else {
            Err(account.memory().reject(Share::Requests).into())
        })
    });
    Body::new(axum::body::Body::from_stream(chunks))
}

/// The memory of the latest response of one call. Clones share it.
#[derive(Clone)]
pub(super) struct ResponseMemory(Arc<Mutex<Queued>>);

impl ResponseMemory {
    pub(super) fn new(memory: &Arc<Memory>) -> Self {
        Self(Arc::new(Mutex::new(memory.queue(0))))
    }

    /// Returns `body`, which fails at a message that the server has no memory for.
    pub(super) fn count<B>(&self, body: B) -> CountedResponse<B> {
        CountedResponse {
            body,
            sizes: MessageSizes::default(),
            memory: self.clone(),
        }
    }

    /// Returns `text`, which keeps the memory counted until it has been sent.
    pub(super) fn attach(self, text: Vec<u8>) -> Bytes {
        struct Owner {
            text: Vec<u8>,
            memory: ResponseMemory,
        }
        impl AsRef<[u8]> for Owner {
            fn as_ref(&self) -> &[u8] {
                &self.text
            }
        }

        let owner = Owner { text, memory: self };
        owner.memory.0.lock().resize(owner.text.capacity());
        Bytes::from_owner(owner)
    }

    /// Reserves memory for the next message, in place of that for the previous one.
    fn reserve(&self, message_bytes: usize) -> Result<(), Error> {
        let bytes = message_bytes.saturating_mul(RESPONSE_COPIES);
        let mut queued = self.0.lock();
        queued.resize(0);

        let memory = queued.memory();
        let max = memory.pool_bytes();
        if bytes > max {
            return Err(Error::ReadTooLarge { max });
        }
        if bytes > SMALL_BYTES && !memory.can_queue(bytes) {
            return Err(memory.reject(Share::Queues));
        }

        queued.resize(bytes);
        Ok(())
    }
}

/// The body of a gRPC response, whose messages count from when their sizes are known.
pub(super) struct CountedResponse<B> {
    body: B,
    sizes: MessageSizes,
    memory: ResponseMemory,
}

impl<B> http_body::Body for CountedResponse<B>
where
    B: http_body::Body<Data = Bytes, Error = Status> + Unpin,
{
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(Ok(frame)) = &frame
            && let Some(data) = frame.data_ref()
        {
            let bytes = self.sizes.largest(data);
            if bytes > 0 {
                self.memory.reserve(bytes)?;
            }
        }
        Poll::Ready(frame)
    }
}
