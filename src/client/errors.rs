//! Describes the errors of requests to a server.

// `cli::compat` exports this function under its released path.
pub use crate::error::retry::is_transient;

use crate::error::retry::{broken_connection, timed_out};
use crate::net::transport::dialer::error_chain;
use std::error::Error as StdError;
use tonic::{Code, Status};

/// Returns all causes on one line. A gRPC status contributes only its message.
pub(crate) fn error_message(error: &anyhow::Error) -> String {
    chain_message(&**error)
}

/// Like [`error_message`], for an error of any type.
pub(crate) fn chain_message(error: &(dyn StdError + 'static)) -> String {
    let mut parts: Vec<String> = Vec::new();
    for cause in anyhow::Chain::new(error) {
        if let Some(status) = cause.downcast_ref::<Status>() {
            parts.push(status_message(status));
            break;
        }
        parts.push(cause.to_string());
    }
    parts.join(": ")
}

/// Returns whether a message says that one side has rejected the other's TLS handshake. The HTTP/2
/// library keeps only the text of such an error.
fn is_tls_failure(message: &str) -> bool {
    let message = message.to_lowercase();
    ["fatal alert", "tls: ", "certificate"]
        .iter()
        .any(|phrase| message.contains(phrase))
}

/// Returns a human-readable message for a gRPC status.
pub fn status_message(status: &Status) -> String {
    if broken_connection(status) {
        let cause = status
            .source()
            .map_or_else(|| status.message().to_owned(), error_chain);
        if is_tls_failure(&cause) {
            return format!("the connection broke ({cause}): check --cacert, --cert and --key");
        }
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
