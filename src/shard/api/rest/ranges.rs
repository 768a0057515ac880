//! `GET /v1/kv` lists a range of keys, one page at a time, and `DELETE /v1/kv` deletes a prefix.

use super::headers::{Options, entity_tag};
use super::{Plane, error_response};
use crate::pb::kvtool::data::v1::ScanRequest;
use crate::shard::api::ranges::scanner;
use crate::shard::{Condition, Identity, Keyspace, Removal};
use axum::extract::{Json, Query, RawQuery, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The default and the maximum number of keys in a page.
const DEFAULT_LIMIT: usize = 1000;
const LIMIT_MAX: usize = 10_000;

/// A `String` cannot hold every key, so [`key_in`] reads the parameters that begin with `_` here.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ListParameters {
    #[serde(default, rename = "prefix")]
    _prefix: String,
    #[serde(default, rename = "start")]
    _start: String,
    #[serde(default, rename = "end")]
    _end: String,
    #[serde(default)]
    keys_only: bool,
    #[serde(default)]
    cursor: String,
    limit: Option<usize>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RemoveParameters {
    #[serde(rename = "prefix")]
    _prefix: String,
}

#[derive(Serialize)]
struct Listing<'a> {
    items: Vec<Item<'a>>,
    next: Option<String>,
}

#[derive(Serialize)]
struct Item<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    etag: Option<String>,
    #[serde(flatten)]
    key: Field<'a>,
    #[serde(flatten)]
    value: Option<Field<'a>>,
}

/// A key or value. One that is not UTF-8 goes into a field of its own, in base64.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Field<'a> {
    Key(&'a str),
    KeyBase64(String),
    Value(&'a str),
    ValueBase64(String),
}

impl<'a> Item<'a> {
    fn new(key: &'a [u8], value: Option<&'a [u8]>) -> Self {
        Self {
            etag: value.map(entity_tag),
            key: match str::from_utf8(key) {
                Ok(text) => Field::Key(text),
                Err(_) => Field::KeyBase64(STANDARD.encode(key)),
            },
            value: value.map(|value| match str::from_utf8(value) {
                Ok(text) => Field::Value(text),
                Err(_) => Field::ValueBase64(STANDARD.encode(value)),
            }),
        }
    }
}

pub(super) async fn list<K: Keyspace>(
    State(plane): Plane<K>,
    Query(parameters): Query<ListParameters>,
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

    let query = query.unwrap_or_default();
    let request = ScanRequest {
        start: Ord::max(key_in(&query, "start"), Bytes::from(cursor)),
        end: key_in(&query, "end"),
        prefix: key_in(&query, "prefix"),
        ..ScanRequest::default()
    };
    let page = match scanner(&plane.router, request) {
        Ok(keys) => keys.keys_only(parameters.keys_only).page(limit).await,
        Err(error) => Err(error),
    };
    let page = match page {
        Ok(page) => page,
        Err(error) => return error_response(error),
    };

    let mut items = Vec::new();
    for (key, value) in &page.pairs {
        items.push(Item::new(
            key,
            (!parameters.keys_only).then_some(&value[..]),
        ));
    }
    let next = page.next.as_ref().map(|key| URL_SAFE_NO_PAD.encode(key));
    Json(Listing { items, next }).into_response()
}

pub(super) async fn remove_prefix<K: Keyspace>(
    State(plane): Plane<K>,
    Query(_): Query<RemoveParameters>,
    RawQuery(query): RawQuery,
    options: Options,
) -> Response {
    if options.condition != Condition::default() || options.identity != Identity::Automatic {
        let problem = "a prefix is not deleted in one write, so If-Match, If-None-Match and \
                       Idempotency-Key cannot apply: omit them\n";
        return (StatusCode::BAD_REQUEST, problem).into_response();
    }

    let prefix = key_in(&query.unwrap_or_default(), "prefix");
    let mut removal = match Removal::of_prefix(plane, prefix, Bytes::new()) {
        Ok(removal) => removal,
        Err(error) => return error_response(error),
    };
    match removal.advance(usize::MAX).await {
        Ok(()) => Json(json!({"removed": removal.removed})).into_response(),
        Err(error) => error_response(error),
    }
}

/// Returns a parameter of a query that need not be UTF-8. It is empty if the query lacks it.
fn key_in(query: &str, name: &str) -> Bytes {
    let decode = |text: &str| -> Bytes { percent_decode_str(&text.replace('+', " ")).collect() };
    let mut parameters = query
        .split('&')
        .filter_map(|parameter| parameter.split_once('='));
    let found = parameters.find(|(given, _)| decode(given) == name);
    found.map(|(_, value)| decode(value)).unwrap_or_default()
}
