//! Converts between JSON and protobuf messages using the protobuf JSON mapping.
//!
//! A conversion keeps a CPU core busy, so its size decides where it runs. A short message is
//! converted on the caller's task. Medium and long ones go to the blocking pool, each class with
//! its own limit on concurrent conversions, so that a few long messages cannot hold up the others.

use super::piecewise::Piecewise;
use crate::mvcc::oversize::log_oversized_request;
use crate::net::limits::{JSON_FACTOR, REQUEST_OVERHEAD_BYTES};
use crate::runtime::task::spawn_blocking;
use bytes::{Bytes, BytesMut};
use futures_util::{Stream, StreamExt, stream};
use prost::Message;
use prost_reflect::{DeserializeOptions, DynamicMessage, Kind, MessageDescriptor};
use serde_json::{Deserializer, Value};
use std::fmt::Display;
use tokio::sync::Semaphore;
use tonic::body::Body;
use tonic::{Code, Status};

/// Unknown fields are ignored.
const PARSE_OPTIONS: DeserializeOptions = DeserializeOptions::new().deny_unknown_fields(false);

/// Larger messages are converted on the blocking pool so that they do not delay other calls.
const SHORT_BYTES_MAX: usize = 16 << 10;
/// Larger messages may take seconds to convert, so they have a separate queue.
const MEDIUM_BYTES_MAX: usize = 1 << 20;
/// Maximum number of JSON elements in a request, counted by braces and commas. Even an empty object
/// uses nearly a kilobyte during conversion.
const PARTS_MAX: usize = 256 << 10;
/// Maximum number of concurrent conversions in each size class. Each uses a CPU core and several
/// times the message size in memory.
const MEDIUM_MAX: usize = 8;
const LONG_MAX: usize = 2;
static MEDIUM: Semaphore = Semaphore::const_new(MEDIUM_MAX);
static LONG: Semaphore = Semaphore::const_new(LONG_MAX);

/// Converts an encoded response of type `kind` to JSON.
pub(crate) async fn translated(
    kind: &'static MessageDescriptor,
    response: Bytes,
) -> Result<Vec<u8>, Status> {
    let bytes = response.len();
    let translate = move || {
        let mut text = Vec::with_capacity(bytes + bytes / 2);
        let written = serde_json::to_writer(&mut text, &Piecewise(kind.clone(), response));
        written.map(|()| text).map_err(internal)
    };
    run_limited(bytes, translate).await
}

/// Runs the conversion of a message of `bytes` bytes. Large messages first wait for a permit.
async fn run_limited<T: Send + 'static>(
    bytes: usize,
    translate: impl FnOnce() -> Result<T, Status> + Send + 'static,
) -> Result<T, Status> {
    if bytes <= SHORT_BYTES_MAX {
        return translate();
    }

    let permits = if bytes <= MEDIUM_BYTES_MAX {
        &MEDIUM
    } else {
        &LONG
    };
    let permit = permits.acquire().await.map_err(internal)?;

    let task = spawn_blocking(move || {
        let translated = translate();
        // Hold the permit until the conversion ends, even if the caller has cancelled.
        drop(permit);
        translated
    });
    task.await.map_err(internal)?
}

fn internal(error: impl Display) -> Status {
    Status::internal(error.to_string())
}

/// Parses JSON text as a message of type `kind`.
fn message(kind: &MessageDescriptor, text: &[u8]) -> Result<DynamicMessage, Status> {
    let mut json = Deserializer::from_slice(text);
    let read = DynamicMessage::deserialize_with_options(kind.clone(), &mut json, &PARSE_OPTIONS);
    read.or_else(|error| message_with_line_breaks(kind, text).ok_or(error))
        .map_err(|error| Status::invalid_argument(error.to_string()))
}

/// Parses a message whose base64 fields contain line breaks. Some tools write them, and Go ignores
/// them.
fn message_with_line_breaks(kind: &MessageDescriptor, text: &[u8]) -> Option<DynamicMessage> {
    if !text.windows(2).any(|pair| pair == br"\n") {
        return None;
    }
    let mut json: Value = serde_json::from_slice(text).ok()?;
    join_lines(&mut json, kind);
    DynamicMessage::deserialize_with_options(kind.clone(), json, &PARSE_OPTIONS).ok()
}

/// Removes the line breaks from all base64 fields of `json`, which is a message of type `kind`.
fn join_lines(json: &mut Value, kind: &MessageDescriptor) {
    let Value::Object(members) = json else {
        return;
    };

    // Iterate over the JSON members, not the fields. Most fields have identical proto and JSON
    // names and would be visited twice.
    for (name, value) in members {
        let by_json_name = || kind.get_field_by_json_name(name);
        let Some(field) = kind.get_field_by_name(name).or_else(by_json_name) else {
            continue;
        };
        match (value, field.kind()) {
            (Value::String(text), Kind::Bytes) => text.retain(|letter| !"\r\n".contains(letter)),
            (Value::Array(items), Kind::Message(kind)) => {
                for item in items {
                    join_lines(item, &kind);
                }
            }
            (item, Kind::Message(kind)) => join_lines(item, &kind),
            _ => {}
        }
    }
}

/// Returns the encoded messages of a JSON body as they arrive. Each is limited to `bytes_max` bytes
/// of JSON, and the stream ends after the first error.
pub(crate) fn messages(
    body: Body,
    kind: &MessageDescriptor,
    bytes_max: usize,
) -> impl Stream<Item = Result<Bytes, Status>> + Send + 'static {
    let kind = kind.clone();
    let body = axum::body::Body::new(body).into_data_stream();
    let splitter = JsonSplitter::default();
    stream::try_unfold((body, splitter), move |(mut body, mut splitter)| {
        let kind = kind.clone();
        async move {
            let value = loop {
                let value = splitter.take();
                if splitter.parts > PARTS_MAX {
                    return Err(Status::resource_exhausted(format!(
                        "JSON message has more elements than max ({PARTS_MAX})"
                    )));
                }
                if let Some(value) = value {
                    break value;
                }

                if splitter.buffer.len() > bytes_max {
                    // The log names the configured limit for requests, so undo the calculation by
                    // which `Gateway::new` derived the limit for JSON from it.
                    let limit = (bytes_max / JSON_FACTOR).saturating_sub(REQUEST_OVERHEAD_BYTES);
                    log_oversized_request(splitter.buffer.len(), limit);
                    return Err(Status::resource_exhausted(format!(
                        "JSON message is larger than max ({bytes_max} bytes)"
                    )));
                }

                match body.next().await {
                    Some(Ok(bytes)) => splitter.feed(&bytes),
                    Some(Err(error)) => return Err(body_error(error)),
                    None => match splitter.rest() {
                        Some(rest) => break rest,
                        None => return Ok(None),
                    },
                }
            };

            let bytes = value.len();
            let encode = |message: DynamicMessage| Bytes::from(message.encode_to_vec());
            let translate = move || message(&kind, &value).map(encode);
            let message = run_limited(bytes, translate).await?;
            Ok(Some((message, (body, splitter))))
        }
    })
}

/// Returns the status for a body that exceeds its connection's memory limit, or whose client has
/// disconnected.
fn body_error(error: axum::Error) -> Status {
    let status = Status::from_error(error.into_inner());
    match status.code() {
        Code::ResourceExhausted => status,
        _ => Status::cancelled(status.message()),
    }
}

/// Splits a byte stream into JSON objects.
///
/// A streaming request is a series of objects, and its chunks can end anywhere. The splitter finds
/// the end of each object by counting brackets, and leaves all validation to the parser. It keeps
/// its position between chunks, so each byte is scanned once.
#[derive(Default)]
struct JsonSplitter {
    /// The input that has not been returned as a value yet.
    buffer: BytesMut,
    /// Number of bytes of `buffer` already scanned.
    scanned: usize,
    /// Number of objects and arrays that are open at that position.
    depth: usize,
    /// Approximate number of objects and fields in the scanned bytes.
    parts: usize,
    /// Whether that position is inside a string, where brackets and commas mean nothing.
    in_string: bool,
    /// Whether the previous byte was a backslash that escapes the next one.
    is_escaped: bool,
}

impl JsonSplitter {
    fn feed(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns the next complete value. Input that does not start with an object is returned whole,
    /// for the parser to reject.
    fn take(&mut self) -> Option<BytesMut> {
        // At the start of a value, reset the count and skip the white space before it.
        if self.scanned == 0 {
            self.parts = 0;
            let blank = self
                .buffer
                .iter()
                .take_while(|byte| byte.is_ascii_whitespace());
            let blank = blank.count();
            let _ = self.buffer.split_to(blank);
            if *self.buffer.first()? != b'{' {
                return Some(self.buffer.split());
            }
        }

        while let Some(byte) = self.buffer.get(self.scanned) {
            self.scanned += 1;
            if !self.in_string && b"{,".contains(byte) {
                self.parts += 1;
            }
            match byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' if self.in_string => self.is_escaped = true,
                b'"' => self.in_string = !self.in_string,
                _ if self.in_string => {}
                b'{' | b'[' => self.depth += 1,
                b'}' | b']' => self.depth -= 1,
                _ => {}
            }

            if self.depth == 0 {
                let value = self.buffer.split_to(self.scanned);
                self.scanned = 0;
                return Some(value);
            }
        }
        None
    }

    /// Returns the remaining input at the end of the body.
    fn rest(&mut self) -> Option<BytesMut> {
        let rest = self.buffer.split();
        *self = Self::default();
        (!rest.trim_ascii().is_empty()).then_some(rest)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::api::gateway::routes;
    use crate::pb::etcdserverpb::{AuthenticateRequest, AuthenticateResponse};
    use futures_util::FutureExt;
    use std::time::Duration;
    use tokio::time::timeout;

    const FOREVER: Duration = Duration::from_secs(60);

    fn values(text: &str, step: usize) -> Vec<String> {
        let mut values = JsonSplitter::default();
        let mut found = Vec::new();
        for bytes in text.as_bytes().chunks(step) {
            values.feed(bytes);
            found.extend(std::iter::from_fn(|| values.take()));
        }
        found.extend(values.rest());
        let text = |value: BytesMut| String::from_utf8_lossy(&value).into_owned();
        found.into_iter().map(text).collect()
    }

    #[test]
    fn objects_are_split_with_any_chunk_size() {
        let nested = r#"{"a":[{"b":"}\"]{"},{}],"c":"\\"}"#;
        for step in [1, 2, 7, 1000] {
            assert_eq!(values("", step), [""; 0]);
            assert_eq!(values(" \n\t", step), [""; 0]);
            assert_eq!(values("{}{}", step), ["{}", "{}"]);
            let text = format!(" {nested}\n{nested} {{\"half\":");
            assert_eq!(values(&text, step), [nested, nested, "{\"half\":"]);
        }
        assert_eq!(values("[{}]", 1000), ["[{}]"]);
        assert_eq!(values("{} null", 1000), ["{}", "null"]);
    }

    /// One large conversion per runtime thread would stall the server and trigger a leader
    /// election.
    #[tokio::test]
    async fn large_response_waits_for_permit_without_blocking_smaller_ones() {
        let kind = &routes::method("/v3/auth/authenticate").unwrap().response;
        let response = |token_bytes: usize| {
            let response = AuthenticateResponse {
                token: "a".repeat(token_bytes),
                ..AuthenticateResponse::default()
            };
            translated(kind, response.encode_to_vec().into())
        };
        let around = br#"{"token":""}"#.len();
        let others = LONG.acquire_many(LONG_MAX as u32).await.unwrap();
        let mut long = Box::pin(response(MEDIUM_BYTES_MAX));
        assert!((&mut long).now_or_never().is_none());
        let medium = timeout(FOREVER, response(SHORT_BYTES_MAX)).await.unwrap();
        assert_eq!(medium.unwrap().len(), around + SHORT_BYTES_MAX);
        let all = MEDIUM.acquire_many(MEDIUM_MAX as u32).await.unwrap();
        assert!(response(SHORT_BYTES_MAX).now_or_never().is_none());
        let short = response(1)
            .now_or_never()
            .expect("a small message needs no permit");
        assert_eq!(short.unwrap(), br#"{"token":"a"}"#);
        drop((others, all));
        assert_eq!(long.await.unwrap().len(), around + MEDIUM_BYTES_MAX);
    }

    #[tokio::test]
    async fn large_request_waits_for_permit() {
        let kind = &routes::method("/v3/auth/authenticate").unwrap().request;
        let name = "a".repeat(MEDIUM_BYTES_MAX);
        let text = format!(r#"{{"name":"{name}"}}"#);
        let body = Body::new(axum::body::Body::from(text));
        let mut requests = Box::pin(messages(body, kind, usize::MAX));
        let others = LONG.acquire_many(LONG_MAX as u32).await.unwrap();
        assert!(requests.next().now_or_never().is_none());
        drop(others);
        let request = requests.next().await.unwrap().unwrap();
        assert_eq!(AuthenticateRequest::decode(request).unwrap().name, name);
    }

    /// Parsing happens before authentication, so its memory use must be bounded.
    #[tokio::test]
    async fn request_with_too_many_elements_is_rejected() {
        let kind = &routes::method("/v3/kv/txn").unwrap().request;
        let first = async |objects: usize, end: &str| {
            let text = format!("{{\"compare\":[{{}}{}{end}", ",{}".repeat(objects));
            let body = Body::new(axum::body::Body::from(text));
            let mut requests = Box::pin(messages(body, kind, usize::MAX));
            requests
                .next()
                .await
                .unwrap()
                .map_err(|status| status.code())
        };
        assert!(first(1000, "]}").await.is_ok());
        for end in ["]}", ""] {
            let refused = first(PARTS_MAX / 2, end).await;
            assert_eq!(refused, Err(Code::ResourceExhausted));
        }
    }

    #[test]
    fn line_breaks_are_removed_only_from_base64() {
        let read = |path, given: &str| {
            let kind = &routes::method(path).unwrap().request;
            let encoded = message(kind, given.as_bytes())?.encode_to_vec();
            serde_json::to_vec(&Piecewise(kind.clone(), encoded.into())).map_err(internal)
        };
        for (path, given, meant) in [
            (
                "/v3/kv/range",
                r#"{"key":"Zm9v\n","rangeEnd":"Ym\r\nFy"}"#,
                r#"{"key":"Zm9v","range_end":"YmFy"}"#,
            ),
            (
                "/v3/auth/role/grant",
                r#"{"name":"a\nb","perm":{"key":"Zm9v\n"}}"#,
                r#"{"name":"a\nb","perm":{"key":"Zm9v"}}"#,
            ),
            (
                "/v3/kv/txn",
                r#"{"success":[{"requestRange":{"key":"Zm9v\n"}}]}"#,
                r#"{"success":[{"request_range":{"key":"Zm9v"}}]}"#,
            ),
        ] {
            assert_eq!(read(path, given).unwrap(), meant.as_bytes());
        }
        assert!(read("/v3/kv/range", r#"{"key":"Z*9v\n"}"#).is_err());
    }

    /// Visiting each level twice would take exponential time.
    #[test]
    fn join_lines_is_linear_in_nesting_depth() {
        const LEVELS: usize = 40;
        let begin = r#"{"success":[{"requestTxn":"#.repeat(LEVELS);
        let range = r#"{"success":[{"requestRange":{"key":"Zm9v\n"}}]}"#;
        let given = format!("{begin}{range}{}", "}]}".repeat(LEVELS));
        let mut json = serde_json::from_str(&given).unwrap();
        join_lines(&mut json, &routes::method("/v3/kv/txn").unwrap().request);
        assert_eq!(json.to_string(), given.replace(r"\n", ""));
    }
}
