//! The REST API of the sharded service.

use super::REQUEST_BYTES_MAX;
use crate::api::gateway::host;
use crate::error::Error;
use crate::shard::{DataError, DataPlane, Identity, Keyspace, Operator, Write, WriteRequest};
use axum::extract::{DefaultBodyLimit, Json, Path, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, put};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for receiving and handling a request. The router itself gives up after 30 seconds.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// The health check path, which accepts any `Host` so that monitoring can reach it.
pub(super) const HEALTH: &str = "/health";

type Plane<K> = State<DataPlane<K>>;

pub(super) fn routes<K: Keyspace>(plane: DataPlane<K>) -> axum::Router {
    let one = get(read::<K>)
        .put(write::<K>)
        .post(append::<K>)
        .delete(remove::<K>);
    axum::Router::new()
        .route("/v1/kv", put(write_all::<K>))
        .route("/v1/kv/{*key}", one.clone())
        .route("/v1/kv/", one)
        .route("/v1/shards", get(configuration::<K>))
        .route(HEALTH, get(health::<K>))
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(from_fn(reject_browsers))
        .with_state(plane)
}

/// Rejects requests from web pages, which either send `Origin` or use DNS rebinding to point a host
/// name at this server. Also applies the request timeout.
async fn reject_browsers(request: Request, next: Next) -> Response {
    let host = host(&request);
    let is_address = host == "localhost" || host.parse::<IpAddr>().is_ok();
    let has_origin = request.headers().contains_key(header::ORIGIN);
    if request.uri().path() != HEALTH && (has_origin || !is_address) {
        let refused = "browser requests are not allowed, and the Host header must be an IP address or \
             localhost, also behind a proxy\n";
        return (StatusCode::FORBIDDEN, refused).into_response();
    }
    let response = timeout(REQUEST_TIME, next.run(request)).await;
    response.unwrap_or_else(|_| StatusCode::REQUEST_TIMEOUT.into_response())
}

fn error_response(error: impl Into<DataError>) -> Response {
    let error = match error.into() {
        DataError::Shard(error) => error,
        error => {
            let status = match error {
                DataError::BadNode(_) => StatusCode::MISDIRECTED_REQUEST,
                DataError::ConditionFailed => StatusCode::PRECONDITION_FAILED,
                DataError::Overloaded(_) => StatusCode::TOO_MANY_REQUESTS,
                _ => StatusCode::UNPROCESSABLE_ENTITY,
            };
            return (status, format!("{error}\n")).into_response();
        }
    };
    let is_full = error.is_full();
    let error = Error::from(error);
    let status = StatusCode::from_u16(error.http_status());
    let status = match status {
        _ if is_full => StatusCode::INSUFFICIENT_STORAGE,
        // The message exceeds the group's size limit.
        Ok(StatusCode::TOO_MANY_REQUESTS) => StatusCode::PAYLOAD_TOO_LARGE,
        // 404 is reserved for missing keys.
        Ok(StatusCode::NOT_FOUND) => StatusCode::SERVICE_UNAVAILABLE,
        status => status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
    };
    (status, format!("{error}\n")).into_response()
}

async fn apply<K: Keyspace>(plane: &DataPlane<K>, write: Write) -> Response {
    let request = WriteRequest::new(write, Identity::Automatic);
    let written = plane.write(request).await;
    written.map_or_else(error_response, |_| StatusCode::NO_CONTENT.into_response())
}

/// The key in the request path, which may be empty.
type Key = Option<Path<String>>;

fn bytes(key: Key) -> Bytes {
    key.map_or_else(Bytes::new, |Path(key)| key.into())
}

async fn read<K: Keyspace>(State(plane): Plane<K>, key: Key) -> Response {
    match plane.router.read(&bytes(key), false).await {
        Ok(Some(value)) => value.into_response(),
        Ok(None) => StatusCode::NOT_FOUND.into_response(),
        Err(error) => error_response(error),
    }
}

async fn write<K: Keyspace>(State(plane): Plane<K>, key: Key, value: Bytes) -> Response {
    apply(&plane, Write::Put([(bytes(key), value)].into())).await
}

async fn write_all<K: Keyspace>(
    State(plane): Plane<K>,
    Json(pairs): Json<BTreeMap<String, String>>,
) -> Response {
    let pairs = pairs.into_iter();
    let pairs = pairs.map(|(key, value)| (key.into(), value.into()));
    let write = Write::Put(pairs.collect());
    apply(&plane, write).await
}

async fn append<K: Keyspace>(State(plane): Plane<K>, key: Key, value: Bytes) -> Response {
    apply(&plane, Write::Append(bytes(key), value)).await
}

async fn remove<K: Keyspace>(State(plane): Plane<K>, key: Key) -> Response {
    apply(&plane, Write::Remove(bytes(key))).await
}

async fn configuration<K: Keyspace>(State(plane): Plane<K>) -> Response {
    match Operator::new(plane.router).configuration(None).await {
        Ok(configuration) => Json(configuration).into_response(),
        Err(error) => error_response(error),
    }
}

/// Reports whether the master responds. Each group's servers report their own health.
async fn health<K: Keyspace>(State(plane): Plane<K>) -> Response {
    match plane.router.check().await {
        Ok(()) => "ok\n".into_response(),
        Err(error) => error_response(error),
    }
}
