//! Bodies of HTTP/1.1 requests. They are read to their end, whoever answers: hyper closes a connection that
//! still has some of a request in it, and a client that is still sending then may never see its answer.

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

/// What is read of a body that nobody wants; etcd's.
const REST_BYTES_MAX: usize = 256 << 10;
/// Who sends nothing of it for so long may want to hear the answer first.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// A body, as whoever answers has it.
pub(super) struct Lent(Arc<Mutex<Incoming>>);

/// What is left of it then.
pub(super) struct Rest(Arc<Mutex<Incoming>>);

/// Lends a body.
pub(super) fn lend(body: Incoming) -> (Lent, Rest) {
    let body = Arc::new(Mutex::new(body));
    (Lent(body.clone()), Rest(body))
}

impl Rest {
    /// Reads it, if it is not much. Whether the next request may follow.
    pub(super) async fn read_out(self) -> bool {
        let Some(body) = Arc::into_inner(self.0).map(Mutex::into_inner) else {
            // It is still read, beside the answer.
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

impl Body for Lent {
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
