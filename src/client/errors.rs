//! Classifies and describes the errors of requests to a server.

use super::endpoint::chain;
use std::error::Error as _;
use tonic::{Code, Status, TimeoutExpired};

/// Returns all causes on one line. A gRPC status contributes only its message.
pub(crate) fn error_message(error: &anyhow::Error) -> String {
    let mut parts: Vec<String> = Vec::new();
    for cause in error.chain() {
        if let Some(status) = cause.downcast_ref::<Status>() {
            parts.push(status_message(status));
            break;
        }
        parts.push(cause.to_string());
    }
    parts.join(": ")
}

/// Returns a human-readable message for a gRPC status.
pub fn status_message(status: &Status) -> String {
    if broken_connection(status) {
        let cause = status
            .source()
            .map_or_else(|| status.message().to_owned(), chain);
        return format!(
            "the connection broke ({cause}): check that the server is running and whether it \
             expects https"
        );
    }
    if timed_out(status) {
        return "request timed out: the server is busy or unresponsive; see --command-timeout"
            .to_owned();
    }
    match status.code() {
        Code::Unimplemented => format!(
            "the server does not support this request: {}",
            status.message()
        ),
        _ if status.message().ends_with("user name is empty") => {
            format!(
                "the server requires authentication: use --user ({})",
                status.message()
            )
        }
        code if status.message().is_empty() => format!("the server returned {code}"),
        _ => status.message().to_owned(),
    }
}

/// Returns whether a retry, later or on another server, may succeed.
pub fn is_transient(status: &Status) -> bool {
    status.code() == Code::Unavailable || broken_connection(status) || timed_out(status)
}

/// Returns whether the status is a transport failure rather than a server response.
pub(crate) fn broken_connection(status: &Status) -> bool {
    // A status sent by the server has no source error.
    status.source().is_some() && !timed_out(status)
}

/// Returns whether the request timed out. tonic reports a local deadline as Cancelled. If the
/// deadline expires on the server first, etcd resets the stream with CANCEL.
pub(crate) fn timed_out(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        let http2 = error.downcast_ref::<h2::Error>();
        let is_cancelled = http2.is_some_and(|it| it.reason() == Some(h2::Reason::CANCEL));
        if error.is::<TimeoutExpired>() || is_cancelled {
            return true;
        }
        cause = error.source();
    }
    status.code() == Code::DeadlineExceeded
}
