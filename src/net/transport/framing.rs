//! The parts of HTTP/2 messages that gRPC defines: the content type, the prefix and the trailers.

use tonic::Status;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::http::{HeaderMap, HeaderValue, Response};

/// Size of the gRPC message prefix: the compression flag and the length.
pub(crate) const PREFIX_BYTES: usize = 5;
/// The `grpc-status` of a successful call.
const OK: &str = "0";

/// Returns whether the content type is gRPC.
pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let content_type = headers.get(CONTENT_TYPE);
    content_type.is_some_and(|value| value.as_bytes().starts_with(b"application/grpc"))
}

/// Returns a gRPC response whose status follows `body` in the trailers.
pub(crate) fn grpc_response<B>(body: B) -> Response<B> {
    let mut response = Response::new(body);
    let grpc = HeaderValue::from_static("application/grpc");
    response.headers_mut().insert(CONTENT_TYPE, grpc);
    response
}

/// Returns the trailers of a successful call.
pub(crate) fn ok_trailers() -> HeaderMap {
    let mut trailers = HeaderMap::with_capacity(1);
    trailers.insert(Status::GRPC_STATUS, HeaderValue::from_static(OK));
    trailers
}

/// Returns the trailers of a call that ends with `status`.
pub(crate) fn trailers(status: &Status) -> HeaderMap {
    let mut trailers = HeaderMap::new();
    // The message is percent-encoded, so it is always a valid header value.
    let _ = status.add_header(&mut trailers);
    decode_printable(&mut trailers);
    trailers
}

/// Leaves only those bytes of `grpc-message` percent-encoded that etcd encodes. tonic also encodes
/// spaces and some punctuation, and some clients compare the message without decoding it.
/// For example, `key%20not%20found` becomes `key not found`, while `%25` and `%0A` stay.
pub(super) fn decode_printable(headers: &mut HeaderMap) {
    let Some(message) = headers.get_mut(Status::GRPC_MESSAGE) else {
        return;
    };

    let mut rest = message.as_bytes();
    let mut plain = Vec::new();
    while let [first, after @ ..] = rest {
        let escaped = match first {
            b'%' => after.get(..2).and_then(parse_hex),
            _ => None,
        };

        // HTTP/2 forbids a space at either end of a value.
        let is_inside = !plain.is_empty() && after.len() > 2;
        let is_printable = |byte: u8| byte.is_ascii_graphic() || (byte == b' ' && is_inside);
        match escaped.filter(|&byte| byte != b'%' && is_printable(byte)) {
            Some(byte) => {
                plain.push(byte);
                rest = &after[2..];
            }
            None => {
                plain.push(*first);
                rest = after;
            }
        }
    }

    if let Ok(plain) = HeaderValue::from_bytes(&plain) {
        *message = plain;
    }
}

fn parse_hex(digits: &[u8]) -> Option<u8> {
    u8::from_str_radix(str::from_utf8(digits).ok()?, 16).ok()
}

/// A request extension with which the gateway asks for a large watch response as several messages.
/// Each starts with one of the marks below, which no protobuf message starts with.
#[derive(Clone, Copy)]
pub(crate) struct SplitMessages;

impl SplitMessages {
    /// Marks the response without its events. Their encoded size follows the mark, as a `u64`.
    pub(crate) const HEAD: u8 = 0;
    /// Marks a response that has only events.
    pub(crate) const EVENTS: u8 = 1;
    /// Marks the last response that has only events.
    pub(crate) const LAST_EVENTS: u8 = 2;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_is_encoded_as_by_etcd() {
        for (message, expected) in [
            (
                "etcdserver: invalid auth token",
                "etcdserver: invalid auth token",
            ),
            ("\"a\" <b> {c}?", "\"a\" <b> {c}?"),
            ("100%20 \u{e4}\n", "100%2520 %C3%A4%0A"),
            (" a b ", "%20a b%20"),
        ] {
            let trailers = trailers(&Status::internal(message));
            assert_eq!(trailers[Status::GRPC_MESSAGE], expected);
            let decoded = Status::from_header_map(&trailers);
            assert_eq!(decoded.as_ref().map(Status::message), Some(message));
        }
    }
}
