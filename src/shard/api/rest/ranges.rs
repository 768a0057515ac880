//! `GET /v1/kv`: lists the keys that have a prefix, one page at a time.

use super::{Plane, error_response, headers};
use crate::mvcc::keyspace::prefix_end;
use crate::shard::Keyspace;
use axum::extract::{Json, Query, RawQuery, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// The default and the maximum number of keys in a page.
const DEFAULT_LIMIT: usize = 1000;
const LIMIT_MAX: usize = 10_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Parameters {
    /// This type cannot hold every key, so [`prefix`] reads the parameter.
    #[serde(default, rename = "prefix")]
    _prefix: String,
    #[serde(default)]
    cursor: String,
    limit: Option<usize>,
}

pub(super) async fn list<K: Keyspace>(
    State(plane): Plane<K>,
    Query(parameters): Query<Parameters>,
    RawQuery(query): RawQuery,
) -> Response {
    let limit = parameters.limit.unwrap_or(DEFAULT_LIMIT);
    if !(1..=LIMIT_MAX).contains(&limit) {
        let problem = format!("limit must be from 1 to {LIMIT_MAX}\n");
        return (StatusCode::BAD_REQUEST, problem).into_response();
    }
    let Ok(cursor) = URL_SAFE_NO_PAD.decode(&parameters.cursor) else {
        let problem = "cursor must be the `next` field of the previous page\n";
        return (StatusCode::BAD_REQUEST, problem).into_response();
    };

    let prefix = prefix(&query.unwrap_or_default());
    let end = prefix_end(&prefix);
    let start = Ord::max(prefix, Bytes::from(cursor));
    match plane.router.scan(start, end, limit).await {
        Ok(page) => {
            let items: Vec<Value> = page.pairs.iter().map(item).collect();
            let next = page.next.map(|key| URL_SAFE_NO_PAD.encode(key));
            Json(json!({"items": items, "next": next})).into_response()
        }
        Err(error) => error_response(error),
    }
}

/// Returns the parameter `prefix` of a query, which need not be UTF-8.
fn prefix(query: &str) -> Bytes {
    let decode = |text: &str| -> Bytes { percent_decode_str(&text.replace('+', " ")).collect() };
    let mut parameters = query
        .split('&')
        .filter_map(|parameter| parameter.split_once('='));
    let found = parameters.find(|(name, _)| decode(name) == "prefix");
    found.map(|(_, value)| decode(value)).unwrap_or_default()
}

/// Describes a pair. A key or value that is not UTF-8 goes into a field of its own, in base64.
fn item((key, value): &(Bytes, Bytes)) -> Value {
    let mut fields = Map::new();
    for (name, bytes) in [("key", key), ("value", value)] {
        match str::from_utf8(bytes) {
            Ok(text) => fields.insert(name.to_owned(), text.into()),
            Err(_) => fields.insert(format!("{name}_base64"), STANDARD.encode(bytes).into()),
        };
    }
    fields.insert("etag".to_owned(), headers::entity_tag(value).into());
    Value::Object(fields)
}
