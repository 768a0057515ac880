//! Actionable messages for TLS errors.

use std::io;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};
use tokio_rustls::rustls::pki_types::{UnixTime, pem};
use tokio_rustls::rustls::{CertificateError, Error, InvalidMessage, OtherError};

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
    let found = error.get_ref().and_then(|inner| inner.downcast_ref());
    match found.and_then(replacement) {
        Some(message) => io::Error::new(error.kind(), message),
        None => error,
    }
}

/// Returns whether a handshake has failed because the server responded in another protocol.
pub(crate) fn is_plain_response(error: &io::Error) -> bool {
    let found = error
        .get_ref()
        .and_then(|inner| inner.downcast_ref::<Error>());
    matches!(
        found,
        Some(Error::InvalidMessage(InvalidMessage::InvalidContentType))
    )
}

pub(super) fn date(time: UnixTime) -> humantime::Rfc3339Timestamp {
    humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_secs(time.as_secs()))
}

/// Returns a more helpful message than rustls's own, if there is one.
fn replacement(error: &Error) -> Option<String> {
    match error {
        Error::General(message) => Some(message.clone()),
        // This is etcd's message for a name that is not on the allowlist.
        Error::InvalidCertificate(CertificateError::NotValidForName) => {
            Some("client certificate authentication failed".to_owned())
        }
        Error::InvalidCertificate(CertificateError::UnknownIssuer) => Some(format!(
            "{error}: its CA is not in the trusted CA file, or the file of the certificate lacks an \
             intermediate one"
        )),
        Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => {
            let end = date(*not_after);
            Some(format!(
                "invalid peer certificate: certificate expired at {end}"
            ))
        }
        Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. }) => {
            let start = date(*not_before);
            Some(format!(
                "invalid peer certificate: certificate not valid yet, only from {start}"
            ))
        }
        Error::InvalidCertificate(CertificateError::Other(other)) => {
            other.0.downcast_ref().map(Refusal::to_string)
        }
        _ => None,
    }
}
