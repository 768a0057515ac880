//! Drains request bodies that the handler did not read. Otherwise HTTP/1.1 closes the connection
//! and HTTP/2 resets the stream, and a client that is still sending may never see the response.

use bytes::Bytes;
use futures_util::StreamExt;
use http_body::{Body, Frame, SizeHint};
use parking_lot::Mutex;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::timeout;
use tonic::codegen::StdError;

/// Maximum number of unread bytes to drain on HTTP/1.1, as in etcd.
pub(super) const HTTP1_BYTES_MAX: usize = 256 << 10;
/// The same for HTTP/2, where curl drops the response if its upload is cut off. The limit exceeds
/// the usual request limits, so that the error for a request that is too large arrives too.
pub(super) const HTTP2_BYTES_MAX: usize = 16 << 20;
/// How long to wait for more of the body, since the client may be waiting for the response first.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The handler's reference to a request body.
pub(super) struct SharedBody<B>(Arc<Mutex<B>>);

/// The reference used to drain whatever the handler did not read.
pub(super) struct BodyDrain<B>(Arc<Mutex<B>>);

/// Splits a body into the handler's reference and the drain.
pub(super) fn lend<B>(body: B) -> (SharedBody<B>, BodyDrain<B>) {
    let body = Arc::new(Mutex::new(body));
    (SharedBody(body.clone()), BodyDrain(body))
}

impl<B: Body<Data = Bytes, Error: Into<StdError>> + Send + 'static> BodyDrain<B> {
    /// Drains up to `bytes_max` bytes. Returns whether an HTTP/1.1 connection can be reused.
    pub(super) async fn drain(self, bytes_max: usize) -> bool {
        let Some(body) = Arc::into_inner(self.0).map(Mutex::into_inner) else {
            // The handler is still reading the body while it responds.
            return true;
        };
        if body.size_hint().lower() > bytes_max as u64 {
            return false;
        }

        let mut body = axum::body::Body::new(body).into_data_stream();
        let mut bytes_left = bytes_max;
        loop {
            match timeout(SILENCE_MAX, body.next()).await {
                Ok(None) => return true,
                Ok(Some(Ok(bytes))) if bytes.len() <= bytes_left => bytes_left -= bytes.len(),
                // The body is too long, has failed, or has been silent for too long.
                _ => return false,
            }
        }
    }
}

impl<B: Body<Data = Bytes> + Unpin> Body for SharedBody<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        Pin::new(&mut *self.0.lock()).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.0.lock().is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().size_hint()
    }
}
