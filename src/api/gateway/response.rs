//! Responses in the format of grpc-gateway, which etcd's gateway is built on.

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use serde::Serialize;
use std::convert::Infallible;
use tonic::body::Body;
use tonic::codegen::http::{HeaderName, HeaderValue, Response, StatusCode, header};
use tonic::{Code, Status};

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const TEXT: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
/// Header in which grpc-gateway reports the content type of the underlying gRPC response.
const GRPC_CONTENT_TYPE: HeaderName = HeaderName::from_static("grpc-metadata-content-type");
const GRPC: HeaderValue = HeaderValue::from_static("application/grpc");

/// Returns the JSON response of a unary call.
pub(super) fn message(text: Bytes) -> Response<Body> {
    let mut response = with_type(StatusCode::OK, JSON, text);
    response.headers_mut().insert(GRPC_CONTENT_TYPE, GRPC);
    response
}

/// Returns a streaming response with one HTTP chunk for each item. If the stream fails, the last
/// line holds the error.
pub(super) fn lines(
    chunks: impl Stream<Item = Result<Bytes, Status>> + Send + 'static,
) -> Response<Body> {
    // If a stream fails in the middle of a line, the error must begin on a new one.
    let mut is_in_line = false;
    let lines = chunks
        .map(move |response| match response {
            Ok(text) => {
                is_in_line = !text.ends_with(b"\n");
                text
            }
            Err(status) if is_in_line => [&b"\n"[..], &error_line(&status)].concat().into(),
            Err(status) => error_line(&status).into(),
        })
        .map(Ok::<Bytes, Infallible>);

    let lines = axum::body::Body::from_stream(lines);
    let mut response = with_type(StatusCode::OK, JSON, lines);
    response.headers_mut().insert(GRPC_CONTENT_TYPE, GRPC);
    response
}

/// Returns the response for a failed unary call or an invalid request.
pub(super) fn error(status: &Status) -> Response<Body> {
    let mut response = with_type(http_status(status.code()), JSON, status_json(status));
    let message = HeaderValue::from_str(status.message());
    if let (Code::Unauthenticated, Ok(message)) = (status.code(), message) {
        response
            .headers_mut()
            .insert(header::WWW_AUTHENTICATE, message);
    }
    response
}

/// Returns the response for a streaming call that failed before its first message.
pub(super) fn stream_error(status: &Status) -> Response<Body> {
    with_type(http_status(status.code()), JSON, error_line(status))
}

/// Returns the response for a request whose host is not allowed.
pub(super) fn unknown_host(host: &str) -> Response<Body> {
    let text = format!(
        "Host {host:?} is not allowed. The request was rejected to prevent DNS \
         rebinding.\nEnable TLS, or add the name to --host-whitelist.\n"
    );
    plain(StatusCode::MISDIRECTED_REQUEST, text)
}

/// Returns the response for a request whose origin is not allowed.
pub(super) fn unknown_origin(origin: &HeaderValue) -> Response<Body> {
    let text = format!("Origin {origin:?} is not allowed.\nAdd the origin to --cors.\n");
    plain(StatusCode::FORBIDDEN, text)
}

/// Returns etcd's error for a gateway client whose certificate has a common name.
pub(super) fn name_is_ignored() -> Response<Body> {
    let text = "CommonName of client sending a request against gateway will be ignored and not \
                used as expected\n";
    plain(StatusCode::BAD_REQUEST, text.to_owned())
}

fn plain(status: StatusCode, text: String) -> Response<Body> {
    let mut response = with_type(status, TEXT, text);
    let no_sniff = HeaderValue::from_static("nosniff");
    response
        .headers_mut()
        .insert(header::X_CONTENT_TYPE_OPTIONS, no_sniff);
    response
}

fn with_type(
    status: StatusCode,
    content_type: HeaderValue,
    body: impl Into<axum::body::Body>,
) -> Response<Body> {
    let mut response = Response::new(Body::new(body.into()));
    *response.status_mut() = status;
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, content_type);
    response
}

/// `google.rpc.Status` without the details, which are never set.
#[derive(Serialize)]
struct JsonStatus<'a> {
    code: i32,
    #[serde(skip_serializing_if = "str::is_empty")]
    message: &'a str,
}

fn status_json(status: &Status) -> Vec<u8> {
    let json = JsonStatus {
        code: status.code().into(),
        message: status.message(),
    };
    // Serializing numbers and strings cannot fail.
    serde_json::to_vec(&json).unwrap_or_default()
}

fn error_line(status: &Status) -> Vec<u8> {
    [&b"{\"error\":"[..], &status_json(status), b"}\n"].concat()
}

/// Maps a gRPC code to an HTTP status as grpc-gateway does.
fn http_status(code: Code) -> StatusCode {
    match code {
        Code::Ok => StatusCode::OK,
        // The `http` crate has no constant for 499.
        Code::Cancelled => StatusCode::from_u16(499).unwrap_or(StatusCode::BAD_REQUEST),
        Code::InvalidArgument | Code::FailedPrecondition | Code::OutOfRange => {
            StatusCode::BAD_REQUEST
        }
        Code::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::AlreadyExists | Code::Aborted => StatusCode::CONFLICT,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        Code::Unknown | Code::Internal | Code::DataLoss => StatusCode::INTERNAL_SERVER_ERROR,
    }
}
