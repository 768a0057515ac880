//! An S3 server in memory that misbehaves on request, in the ways that S3's documentation allows.
//! It also understands enough of Google's XML API and token services.

use crate::support::random::Random;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Query, State};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use futures_util::{StreamExt, stream};
use std::collections::{BTreeMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::net::TcpListener;

/// A download that is cut off ends after this many bytes.
pub const CUT_BYTES: usize = 64 << 10;

#[derive(Default)]
pub struct Bucket {
    pub objects: BTreeMap<String, Bytes>,
    /// The parts of each object that is being uploaded.
    parts: BTreeMap<String, BTreeMap<u32, Bytes>>,
    /// Whether an upload needs a checksum, as with Object Lock.
    pub needs_checksums: bool,
    /// If set, the objects whose first conditional upload has been refused with 409.
    pub conflicted: Option<HashSet<String>>,
    /// The number of further requests for segments that get 503.
    pub throttled: usize,
    /// The number of further writes to an existing probe that get 429, as if they came too soon.
    pub early_probes: usize,
    /// Whether every download is cut off.
    pub cuts: bool,
    /// The objects that can be listed but not read.
    pub cold: HashSet<String>,
    /// A session token that is no longer valid.
    pub expired: Option<&'static str>,
    /// If set, it selects requests that fail, some of them after they have taken effect.
    pub flaky: Option<Random>,
    /// If set, the number of objects that can still be created or deleted.
    pub changes_left: Option<usize>,
    /// Other contents, which the bucket gets after that many further requests.
    pub replacement: Option<(usize, BTreeMap<String, Bytes>)>,
    /// If set, requests need the access token that Google's services issue for this subject token.
    pub subject: Option<&'static str>,
}

type Parameters = BTreeMap<String, String>;

#[derive(Clone)]
pub struct MockS3 {
    pub port: u16,
    bucket: Arc<Mutex<Bucket>>,
}

impl MockS3 {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let store = Self {
            port: listener.local_addr().unwrap().port(),
            bucket: Arc::default(),
        };
        let router = axum::Router::new()
            .fallback(serve)
            .layer(DefaultBodyLimit::disable());
        tokio::spawn(axum::serve(listener, router.with_state(store.clone())).into_future());
        store
    }

    pub fn bucket(&self) -> MutexGuard<'_, Bucket> {
        self.bucket.lock().unwrap()
    }
}

fn refuse(status: u16, code: &str) -> Response {
    let body = format!("<Error><Code>{code}</Code></Error>");
    (StatusCode::from_u16(status).unwrap(), body).into_response()
}

async fn serve(
    State(store): State<MockS3>,
    (method, uri, headers): (Method, Uri, HeaderMap),
    Query(query): Query<Parameters>,
    body: Bytes,
) -> Response {
    let path = uri
        .path()
        .replace("%2F", "/")
        .replace("%2D", "-")
        .replace("%2E", ".");
    let key = path.trim_start_matches("/bucket").trim_start_matches('/');
    let mut bucket = store.bucket();
    if bucket.expired.is_some_and(|it| {
        headers
            .get("x-amz-security-token")
            .is_some_and(|token| token == it)
    }) {
        return refuse(400, "ExpiredToken");
    }
    if bucket.throttled > 0 && key.contains("/log/") {
        bucket.throttled -= 1;
        return refuse(503, "SlowDown");
    }
    let rewrites_probe =
        method == Method::PUT && key.ends_with("kvtool-probe") && bucket.objects.contains_key(key);
    if rewrites_probe && bucket.early_probes > 0 {
        bucket.early_probes -= 1;
        return refuse(429, "TooManyRequests");
    }
    if let Some(response) = bucket.authorize(key, &headers, &body) {
        return response;
    }
    match bucket.replacement.take() {
        Some((0, objects)) => bucket.objects = objects,
        other => bucket.replacement = other.map(|(left, objects)| (left - 1, objects)),
    }
    let fault = bucket.flaky.as_mut().map(|random| random.below(40));
    if fault == Some(0) {
        return refuse(503, "SlowDown");
    }
    let mut response = match method {
        Method::POST if query.contains_key("delete") => bucket.delete(&body),
        Method::PUT => bucket.put(key, &query, &headers, body),
        Method::POST if query.contains_key("uploads") => {
            "<Result><UploadId>1</UploadId></Result>".into_response()
        }
        Method::POST => {
            let parts = Vec::from_iter(bucket.parts[key].values().cloned());
            bucket.objects.insert(key.to_owned(), parts.concat().into());
            "<Result><ETag>1</ETag></Result>".into_response()
        }
        _ if key.is_empty() => bucket.list(&query),
        Method::GET if bucket.cold.contains(key) => refuse(403, "InvalidObjectState"),
        _ => bucket.get(key, &headers),
    };
    if fault == Some(1) {
        return refuse(500, "InternalError");
    }
    response.headers_mut().insert("etag", 1.into());
    response
}

impl Bucket {
    /// Answers a request for a token, or one that lacks the right token.
    fn authorize(&self, key: &str, headers: &HeaderMap, body: &[u8]) -> Option<Response> {
        let subject = self.subject?;
        let has = |token: &str| headers.get("authorization").is_some_and(|it| it == token);
        let json = match key {
            "token" if body.ends_with(format!("&subject_token={subject}").as_bytes()) => {
                format!(r#"{{"access_token": "for-{subject}", "expires_in": 1}}"#)
            }
            "impersonate" if has(&format!("Bearer for-{subject}")) => {
                r#"{"accessToken": "account"}"#.to_owned()
            }
            _ if has(&format!("Bearer for-{subject}")) || has("Bearer account") => return None,
            _ => return Some(refuse(401, "AuthenticationRequired")),
        };
        Some(json.into_response())
    }

    fn may_change(&mut self) -> bool {
        let is_allowed = self.changes_left != Some(0);
        self.changes_left = self.changes_left.map(|left| left.saturating_sub(1));
        is_allowed
    }

    fn delete(&mut self, body: &[u8]) -> Response {
        let mut text = "<DeleteResult>".to_owned();
        for element in str::from_utf8(body).unwrap().split("<Key>").skip(1) {
            let (key, _) = element.split_once("</Key>").unwrap();
            if self.objects.contains_key(key) && !self.may_change() {
                return refuse(403, "AccessDenied");
            }
            self.objects.remove(key);
            text += &format!("<Deleted><Key>{key}</Key></Deleted>");
        }
        (text + "</DeleteResult>").into_response()
    }

    fn put(&mut self, key: &str, query: &Parameters, headers: &HeaderMap, body: Bytes) -> Response {
        if self.needs_checksums && !headers.contains_key("x-amz-checksum-sha256") {
            return refuse(400, "InvalidRequest");
        }
        let conditions = ["if-none-match", "x-goog-if-generation-match"];
        let is_conditional = conditions.iter().any(|name| headers.contains_key(*name));
        if !self.may_change() {
            return refuse(403, "AccessDenied");
        } else if let Some(number) = query.get("partNumber") {
            let parts = self.parts.entry(key.to_owned()).or_default();
            parts.insert(number.parse().unwrap(), body);
        } else if self
            .conflicted
            .as_mut()
            .is_some_and(|it| it.insert(key.to_owned()))
        {
            return refuse(409, "ConditionalRequestConflict");
        } else if is_conditional && self.objects.contains_key(key) {
            return refuse(412, "PreconditionFailed");
        } else {
            self.objects.insert(key.to_owned(), body);
        }
        StatusCode::OK.into_response()
    }

    fn list(&self, query: &Parameters) -> Response {
        let after = query.get("start-after").cloned().unwrap_or_default();
        let mut text = "<ListBucketResult>".to_owned();
        for (key, data) in &self.objects {
            if key.starts_with(&query["prefix"]) && *key > after {
                text += &format!(
                    "<Contents><Key>{key}</Key><Size>{}</Size>\
                     <LastModified>2026-01-01T00:00:00Z</LastModified></Contents>",
                    data.len()
                );
            }
        }
        (text + "</ListBucketResult>").into_response()
    }

    fn get(&self, key: &str, headers: &HeaderMap) -> Response {
        let Some(data) = self.objects.get(key) else {
            return refuse(404, "NoSuchKey");
        };
        let mut response =
            Response::builder().header("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT");
        let (mut first, size) = (0, data.len());
        if let Some(range) = headers.get("range") {
            let range = range.to_str().unwrap().trim_start_matches("bytes=");
            first = range.split('-').next().unwrap().parse().unwrap();
            let range = format!("bytes {first}-{}/{size}", size - 1);
            response = response.status(206).header("content-range", range);
        }
        let data = data.slice(first..);
        let response = response.header("content-length", data.len());
        if !self.cuts || data.len() <= CUT_BYTES {
            return response.body(data.into()).unwrap();
        }
        let cut = stream::once(async {
            // The server sends what it has before it waits.
            tokio::task::yield_now().await;
            Err(std::io::Error::other("cut"))
        });
        let body = stream::iter([Ok(data.slice(..CUT_BYTES))]).chain(cut);
        response.body(Body::from_stream(body)).unwrap()
    }
}
