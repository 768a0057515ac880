//! Actionable messages for TLS errors.

use std::io;
use std::sync::Arc;
use tokio_rustls::rustls::pki_types::pem;
use tokio_rustls::rustls::{CertificateError, Error, OtherError};

/// The reason why a certificate is not accepted, and what to do about it.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Refusal(String);

/// Returns a handshake error that has this message.
pub(super) fn refusal(message: String) -> Error {
    CertificateError::Other(OtherError(Arc::new(Refusal(message)))).into()
}

/// Returns the message for a rustls error.
pub(super) fn of(error: &Error) -> String {
    replacement(error).unwrap_or_else(|| error.to_string())
}

/// Returns the message for an error in a PEM file.
pub(super) fn of_pem(error: &pem::Error) -> String {
    match error {
        pem::Error::Io(explanation) => explanation.to_string(),
        error => error.to_string(),
    }
}

/// Replaces the text of a handshake error if there is a more helpful one.
pub(super) fn explain(error: io::Error) -> io::Error {
    let found = error.get_ref().and_then(|it| it.downcast_ref());
    match found.and_then(replacement) {
        Some(message) => io::Error::new(error.kind(), message),
        None => error,
    }
}

fn replacement(error: &Error) -> Option<String> {
    match error {
        Error::General(message) => Some(message.clone()),
        // This is etcd's message for a name that is not on the allowlist.
        Error::InvalidCertificate(CertificateError::NotValidForName) => {
            Some("client certificate authentication failed".to_owned())
        }
        Error::InvalidCertificate(CertificateError::Other(other)) => {
            other.0.downcast_ref().map(Refusal::to_string)
        }
        _ => None,
    }
}
