//! Keeps a client from using another sharded service than the one that it first reached.
//!
//! The client sends [`SERVICE_HEADER`] with every call. Until it knows its service, the header is
//! empty, and the response names the service. Calls without the header are not checked.

use super::wire::SERVICE_HEADER;
use crate::shard::{Keyspace, Router};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;
use tonic::Status;

/// Returns whether a call with these headers may bypass [`check`].
pub(super) type Precheck = Box<dyn Fn(&HeaderMap) -> bool + Send + Sync>;

pub(super) fn precheck<K: Keyspace>(router: Router<K>) -> Precheck {
    Box::new(move |headers: &HeaderMap| {
        let Some(expected) = headers.get(SERVICE_HEADER) else {
            return true;
        };
        let cached = router.cached();
        !expected.is_empty() && expected.as_bytes() == cached.configuration.plane.as_bytes()
    })
}

/// Rejects a call that is meant for another service, or names this one if the client asks.
pub(super) async fn check<K: Keyspace>(
    State(router): State<Router<K>>,
    request: Request,
    next: Next,
) -> Response {
    let Some(expected) = request.headers().get(SERVICE_HEADER).cloned() else {
        return next.run(request).await;
    };

    if expected.is_empty() {
        let mut response = next.run(request).await;
        if let Ok(own) = HeaderValue::from_str(&router.cached().configuration.plane) {
            response.headers_mut().insert(SERVICE_HEADER, own);
        }
        return response;
    }

    match router.service_id().await {
        Ok(own) if own.as_bytes() == expected.as_bytes() => next.run(request).await,
        // With this code, the client tries its other servers.
        Ok(own) => Status::unavailable(format!(
            "this server belongs to sharded service {own:?}, but the client has been using service \
             {expected:?}: check its endpoints, or restart it if the service was replaced"
        ))
        .into_http(),
        Err(error) => Status::from(error).into_http(),
    }
}
