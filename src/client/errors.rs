//! Describes the errors of requests to a server.

use super::survey::Problem;
use crate::advice::{Advice, Details, Explanation};
use crate::error::retry::{broken_connection, timed_out};
use crate::error::{Error, UsageError};
use crate::net::transport::dialer::error_chain;
use crate::store::StoreError;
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

/// Returns all causes on one line, with the advice that the last one gives.
pub(crate) fn explain(error: &anyhow::Error) -> Explanation {
    Explanation::new(error_message(error), &error.chain().find_map(advice_of))
}

/// Returns the advice of one cause in an error's chain.
pub(crate) fn advice_of(cause: &(dyn StdError + 'static)) -> Option<Advice> {
    if let Some(status) = cause.downcast_ref::<Status>() {
        return Details::of(status.metadata()).advice.pop();
    }

    let explanation = if let Some(error) = cause.downcast_ref::<Error>() {
        &error.explanation()
    } else if let Some(error) = cause.downcast_ref::<StoreError>() {
        &error.explanation()
    } else if let Some(UsageError(text)) = cause.downcast_ref() {
        text
    } else if let Some(Problem::Rejected(text, _) | Problem::Unreachable(text)) =
        cause.downcast_ref()
    {
        text
    } else {
        cause.downcast_ref::<Explanation>()?
    };
    explanation.advice().cloned()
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
