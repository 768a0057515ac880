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
    trailers
}
