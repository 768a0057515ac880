//! The REST API of the sharded service, which `openapi.json` describes.

mod headers;
mod ranges;

use super::REQUEST_BYTES_MAX;
use crate::api::gateway::{Allowed, host};
use crate::api::metrics::CONTENT_TYPE;
use crate::error::Error;
use crate::shard::api::metrics::ShardCalls;
use crate::shard::{
    Batch, Condition, DataError, DataPlane, Identity, Keyspace, Operator, Write, WriteRequest,
};
use axum::extract::{DefaultBodyLimit, FromRequestParts, Json, Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, header};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use bytes::Bytes;
use headers::{Options, entity_tag};
use percent_encoding::percent_decode_str;
use serde_json::json;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::future::ready;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for receiving and handling a request. The router itself gives up after 30 seconds.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// The health check path, which accepts any `Host` so that monitoring can reach it.
pub(super) const HEALTH: &str = "/health";

const OPENAPI: &str = include_str!("openapi.json");

type Plane<K> = State<DataPlane<K>>;

pub(super) fn routes<K: Keyspace>(
    plane: DataPlane<K>,
    hosts: Allowed,
    calls: Arc<ShardCalls>,
) -> axum::Router {
    let metrics = move || ready(([(header::CONTENT_TYPE, CONTENT_TYPE)], calls.gateway_page()));
    let openapi = || ready(([(header::CONTENT_TYPE, "application/json")], OPENAPI));
    let single_key = get(read::<K>)
        .put(write::<K>)
        .post(append::<K>)
        .delete(remove::<K>);
    let many_keys = get(ranges::list::<K>)
        .put(write_all::<K>)
        .delete(ranges::remove_prefix::<K>);

    axum::Router::new()
        .route("/v1/kv", many_keys)
        .route("/v1/kv/{*key}", single_key.clone())
        .route("/v1/kv/", single_key)
        .route_layer(from_fn(reject_write_parameters))
        .route("/v1/shards", get(configuration::<K>))
        .route("/v1/cluster", get(cluster::<K>))
        .route("/metrics", get(metrics))
        .route("/openapi.json", get(openapi))
        .route(HEALTH, get(health::<K>))
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(from_fn_with_state(Arc::new(hosts), reject_browsers))
        .with_state(plane)
}

/// Rejects requests from web pages, and applies the request timeout.
///
/// A page that an operator visits could otherwise write to a server on the operator's network. A
/// browser marks such a request with `Origin`, unless the page's own host name has been pointed at
/// this server (DNS rebinding). In that case `Host` holds a name that this server does not know.
async fn reject_browsers(
    State(hosts): State<Arc<Allowed>>,
    request: Request,
    next: Next,
) -> Response {
    let host = host(&request).to_ascii_lowercase();
    let is_listed = match &*hosts {
        Allowed::Any => true,
        Allowed::Only(names) => names.contains(&host),
    };
    let is_allowed = is_listed || host == "localhost" || host.parse::<IpAddr>().is_ok();
    let has_origin = request.headers().contains_key(header::ORIGIN);

    if request.uri().path() != HEALTH {
        if has_origin {
            return (StatusCode::FORBIDDEN, "browser requests are not allowed\n").into_response();
        }
        if !is_allowed {
            let problem = "the Host header must be an IP address, localhost, or a name in \
                           --allowed-hosts (--shard-allowed-hosts on a node)\n";
            return (StatusCode::FORBIDDEN, problem).into_response();
        }
    }

    let response = timeout(REQUEST_TIME, next.run(request)).await;
    response.unwrap_or_else(|_| StatusCode::REQUEST_TIMEOUT.into_response())
}

/// Rejects a write with a query, such as `?ttl=5`. Ignoring it would hide that it has no effect.
async fn reject_write_parameters(request: Request, next: Next) -> Response {
    let has_query = request.uri().query().is_some_and(|query| !query.is_empty());
    let deletes_prefix = request.method() == Method::DELETE && request.uri().path() == "/v1/kv";
    if has_query && !request.method().is_safe() && !deletes_prefix {
        let problem = "a write takes no parameters: remove the query, or write a `?` in the key as \
                       %3F\n";
        return (StatusCode::BAD_REQUEST, problem).into_response();
    }
    next.run(request).await
}

fn error_response(error: impl Into<DataError>) -> Response {
    let error = match error.into() {
        DataError::Shard(error) => error.for_client(),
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
        // A group's status for a message above its size limit maps to 429, but a retry cannot help.
        Ok(StatusCode::TOO_MANY_REQUESTS) => StatusCode::PAYLOAD_TOO_LARGE,
        // A client takes 404 to mean that its key is missing, so no other error may use it.
        Ok(StatusCode::NOT_FOUND) => StatusCode::SERVICE_UNAVAILABLE,
        status => status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
    };
    (status, format!("{error}\n")).into_response()
}

async fn apply<K: Keyspace>(
    plane: &DataPlane<K>,
    write: impl Into<Batch>,
    options: Options,
) -> Response {
    let has_idempotency_key = options.identity != Identity::Automatic;
    let mut request = WriteRequest::new(write, options.identity);
    if options.condition != Condition::default() {
        request.condition = Some(options.condition);
    }

    match plane.write(request).await {
        Ok(outcome) => {
            let tag = outcome
                .value
                .map(|value| [(header::ETAG, entity_tag(&value))]);
            let is_replay = has_idempotency_key && outcome.is_duplicate;
            let replayed = is_replay.then_some([("idempotent-replayed", "true")]);
            (StatusCode::NO_CONTENT, tag, replayed, ()).into_response()
        }
        Err(error) => error_response(error),
    }
}

/// The key in the request path. It may be empty, and need not be UTF-8.
struct Key(Bytes);

impl<S: Sync> FromRequestParts<S> for Key {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let encoded = parts.uri.path().strip_prefix("/v1/kv/").unwrap_or_default();
        Ok(Self(percent_decode_str(encoded).collect()))
    }
}

async fn read<K: Keyspace>(State(plane): Plane<K>, Key(key): Key, options: Options) -> Response {
    let allows_stale = false;
    let value = match plane.router.read(&key, allows_stale).await {
        Ok(Some(value)) => value,
        Ok(None) => return StatusCode::NOT_FOUND.into_response(),
        Err(error) => return error_response(error),
    };

    let Condition {
        if_match,
        if_none_match,
    } = options.condition;
    let tag = [(header::ETAG, entity_tag(&value))];
    if if_match.is_some_and(|versions| !versions.contains(Some(&value[..]))) {
        error_response(DataError::ConditionFailed)
    } else if if_none_match.is_some_and(|versions| versions.contains(Some(&value[..]))) {
        (StatusCode::NOT_MODIFIED, tag).into_response()
    } else {
        (tag, value).into_response()
    }
}

async fn write<K: Keyspace>(
    State(plane): Plane<K>,
    Key(key): Key,
    options: Options,
    value: Bytes,
) -> Response {
    apply(&plane, Write::Put([(key, value)].into()), options).await
}

async fn write_all<K: Keyspace>(
    State(plane): Plane<K>,
    options: Options,
    Json(pairs): Json<BTreeMap<String, String>>,
) -> Response {
    let pairs = pairs.into_iter();
    let pairs = pairs.map(|(key, value)| (key.into(), value.into()));
    let batch = Batch::from(Write::Put(pairs.collect()));

    if batch.pairs.is_empty() && options.condition == Condition::default() {
        return StatusCode::NO_CONTENT.into_response();
    }
    match batch.check_upsert() {
        Ok(()) => apply(&plane, batch, options).await,
        Err(problem) => (StatusCode::PAYLOAD_TOO_LARGE, problem + "\n").into_response(),
    }
}

async fn append<K: Keyspace>(
    State(plane): Plane<K>,
    Key(key): Key,
    options: Options,
    value: Bytes,
) -> Response {
    apply(&plane, Write::Append(key, value), options).await
}

async fn remove<K: Keyspace>(State(plane): Plane<K>, Key(key): Key, options: Options) -> Response {
    apply(&plane, Write::Remove(key), options).await
}

/// Describes the groups, and checks that each one serves reads and writes of its partitions.
async fn cluster<K: Keyspace>(State(plane): Plane<K>) -> Response {
    let known = match plane.router.newest_known().await {
        Ok(known) => known,
        Err(error) => return error_response(error),
    };
    let health = plane.router.health(&known).await;

    let mut groups = Vec::new();
    for (name, urls) in &known.groups {
        let owned = known
            .partitions
            .iter()
            .filter(|partition| partition.group == *name);
        let partitions: Vec<u64> = owned.map(|partition| partition.id).collect();
        let problem = health.problems.get(name);
        groups.push(json!({
            "name": name,
            "urls": urls,
            "partitions": partitions,
            "healthy": problem.is_none(),
            "problem": problem.map(|problem| problem.kind.name()),
            "error": problem.map(|problem| &problem.message),
        }));
    }

    let change = known.change.as_ref().map(|change| change.task.to_string());
    let cluster = json!({
        "configuration": known.number,
        "group": plane.router.home(),
        "groups": groups,
        "change": change,
        "change_stuck": health.stuck_change.is_some(),
        "restores": health.restores,
    });
    Json(cluster).into_response()
}

async fn configuration<K: Keyspace>(State(plane): Plane<K>) -> Response {
    match Operator::new(plane.router).configuration(None).await {
        Ok(configuration) => Json(configuration).into_response(),
        Err(error) => error_response(error),
    }
}

/// Reports whether the master responds. Each group's servers report their own health.
async fn health<K: Keyspace>(State(plane): Plane<K>) -> Response {
    match plane.router.check_master().await {
        Ok(true) => "ok\n".into_response(),
        Ok(false) => "ok, but no group has joined yet\n".into_response(),
        Err(error) => error_response(error),
    }
}
