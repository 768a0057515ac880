//! Drains HTTP/1.1 request bodies that the handler did not read. hyper closes a connection with an
//! unread body, and a client that is still sending may then never see the response.

use bytes::Bytes;
use futures_util::StreamExt;
use http_body::{Body, Frame, SizeHint};
use hyper::body::Incoming;
use parking_lot::Mutex;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::timeout;

/// Maximum number of unread bytes to drain, as in etcd.
const REST_BYTES_MAX: usize = 256 << 10;
/// How long to wait for more of the body, since the client may be waiting for the response first.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The handler's reference to a request body.
pub(super) struct SharedBody(Arc<Mutex<Incoming>>);

/// The reference used to drain whatever the handler did not read.
pub(super) struct BodyDrain(Arc<Mutex<Incoming>>);

/// Splits a body into the handler's reference and the drain.
pub(super) fn lend(body: Incoming) -> (SharedBody, BodyDrain) {
    let body = Arc::new(Mutex::new(body));
    (SharedBody(body.clone()), BodyDrain(body))
}

impl BodyDrain {
    /// Drains the body if it is small. Returns whether the connection can be reused.
    pub(super) async fn drain(self) -> bool {
        let Some(body) = Arc::into_inner(self.0).map(Mutex::into_inner) else {
            // The handler is still reading the body while it responds.
            return true;
        };
        if body.size_hint().lower() > REST_BYTES_MAX as u64 {
            return false;
        }
        let mut body = axum::body::Body::new(body).into_data_stream();
        let mut left = REST_BYTES_MAX;
        loop {
            match timeout(SILENCE_MAX, body.next()).await {
                Ok(None) => return true,
                Ok(Some(Ok(bytes))) if bytes.len() <= left => left -= bytes.len(),
                _ => return false,
            }
        }
    }
}

impl Body for SharedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        Pin::new(&mut *self.0.lock()).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.0.lock().is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().size_hint()
    }
}
