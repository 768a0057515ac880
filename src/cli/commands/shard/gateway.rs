//! `kvtool shard serve`: an HTTP gateway to the sharded keyspace.

use crate::api::gateway::host;
use crate::api::transport::listener::ListenAddress;
use crate::client::shard::Remote;
use crate::error::{Error, UsageError};
use crate::server::file_limit::raise_file_limit;
use crate::server::settings::HostUrl;
use crate::server::signals::Signals;
use crate::shard::{self, Operator, Router, Write};
use anyhow::{Context, Result};
use axum::extract::{DefaultBodyLimit, Json, Path, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, put};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::timeout;

/// The maximum request body size. A group accepts 1.5 MiB per request, and JSON adds overhead.
const REQUEST_BYTES_MAX: usize = 4 << 20;

/// The timeout for receiving and handling a request. The router itself gives up after 30 seconds.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// The health check path, which accepts any `Host` so that monitoring can reach it.
const HEALTH: &str = "/health";

type Plane = State<Router<Remote>>;

/// Serves until SIGTERM or SIGINT.
pub(crate) async fn serve(router: Router<Remote>, url: &HostUrl) -> Result<()> {
    let ListenAddress::Tcp { host, port } = &url.place else {
        return Err(UsageError::new("--listen-url must have the form http://HOST:PORT").into());
    };
    if url.tls {
        return Err(UsageError::new(
            "--listen-url supports only http: use a reverse proxy for TLS",
        )
        .into());
    }
    let listener = TcpListener::bind((host.as_str(), *port)).await;
    let listener = listener.with_context(|| format!("cannot listen on {url}"))?;
    let stopped = Signals::listen()?.first();
    raise_file_limit();
    let pages = routes(router.clone());
    let operator = Operator::new(router.clone());
    let serving = axum::serve(listener, pages).with_graceful_shutdown(stopped);
    tracing::info!(%url, "ready to serve");
    tokio::select! {
        served = serving => served.context("cannot serve")?,
        () = operator.attend() => {}
    }
    router.close().await;
    Ok(())
}

fn routes(router: Router<Remote>) -> axum::Router {
    let one = get(read).put(write).post(append).delete(remove);
    axum::Router::new()
        .route("/v1/kv", put(write_all))
        .route("/v1/kv/{*key}", one.clone())
        .route("/v1/kv/", one)
        .route("/v1/shards", get(configuration))
        .route(HEALTH, get(health))
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(from_fn(reject_browsers))
        .with_state(router)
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

fn error_response(error: shard::Error) -> Response {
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

fn done(written: shard::Result<()>) -> Response {
    written.map_or_else(error_response, |()| StatusCode::NO_CONTENT.into_response())
}

/// The key in the request path, which may be empty.
type Key = Option<Path<String>>;

fn bytes(key: Key) -> Bytes {
    key.map_or_else(Bytes::new, |Path(key)| key.into())
}

async fn read(State(plane): Plane, key: Key) -> Response {
    match plane.get(&bytes(key)).await {
        Ok(Some(value)) => value.into_response(),
        Ok(None) => StatusCode::NOT_FOUND.into_response(),
        Err(error) => error_response(error),
    }
}

async fn write(State(plane): Plane, key: Key, value: Bytes) -> Response {
    done(plane.write(Write::Put([(bytes(key), value)].into())).await)
}

async fn write_all(State(plane): Plane, Json(pairs): Json<BTreeMap<String, String>>) -> Response {
    let pairs = pairs.into_iter();
    let pairs = pairs.map(|(key, value)| (key.into(), value.into()));
    done(plane.write(Write::Put(pairs.collect())).await)
}

async fn append(State(plane): Plane, key: Key, value: Bytes) -> Response {
    done(plane.write(Write::Append(bytes(key), value)).await)
}

async fn remove(State(plane): Plane, key: Key) -> Response {
    done(plane.write(Write::Remove(bytes(key))).await)
}

async fn configuration(State(plane): Plane) -> Response {
    match Operator::new(plane).configuration(None).await {
        Ok(configuration) => Json(configuration).into_response(),
        Err(error) => error_response(error),
    }
}

/// Reports whether the master responds. Each group's servers report their own health.
async fn health(State(plane): Plane) -> Response {
    match plane.check().await {
        Ok(()) => "ok\n".into_response(),
        Err(error) => error_response(error),
    }
}
