//! Plain HTTP responses that all kinds of ports share, in the form that etcd gives them.

use super::transport::framing::is_grpc;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use tonic::Status;

pub(crate) const TEXT: (header::HeaderName, &str) =
    (header::CONTENT_TYPE, "text/plain; charset=utf-8");
const NO_SNIFF: (header::HeaderName, &str) = (header::X_CONTENT_TYPE_OPTIONS, "nosniff");

pub(crate) fn text(status: StatusCode, body: impl Into<String>) -> Response {
    (status, [TEXT, NO_SNIFF], body.into()).into_response()
}

/// Responds to an unknown path in the protocol of the request, since one port serves both gRPC and
/// HTTP.
pub(crate) async fn not_found(request: Request) -> Response {
    if is_grpc(request.headers()) {
        let path = request.uri().path().trim_start_matches('/');
        let service = path.split_once('/').map_or(path, |(service, _)| service);
        return Status::unimplemented(format!("unknown service {service}")).into_http();
    }
    text(StatusCode::NOT_FOUND, "404 page not found\n")
}
