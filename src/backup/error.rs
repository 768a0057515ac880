//! The errors of an archive.

use crate::error::{EXIT_DATA, EXIT_REFUSED, EXIT_UNAVAILABLE};
use crate::output::encoding::printable;
use std::error::Error;
use std::fmt::Display;

/// How much of a store's error is shown. It can contain a whole response.
const CAUSE_CHARS_MAX: usize = 700;

#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum ArchiveError {
    #[error("{0} is missing from the archive")]
    Missing(String),
    #[error("{object} is corrupt: {reason}")]
    Corrupt { object: String, reason: String },
    #[error("the archive has format {0}, which this kvtool cannot read: upgrade kvtool")]
    NewerFormat(u32),
    #[error("{0}; `kvtool backup list` shows what can be restored")]
    NotCovered(String),
    #[error("the store denied access: check the credentials and their permissions ({0})")]
    Denied(String),
    #[error(
        "{0} is in a cold storage class: have the store restore it, and keep lifecycle rules away \
         from the archive"
    )]
    Cold(String),
    #[error("the store's credentials have expired: renew them, or use a credentials file ({0})")]
    Expired(String),
    #[error(
        "the store's certificate is not trusted: name its CA in AWS_CA_BUNDLE or SSL_CERT_FILE ({0})"
    )]
    Untrusted(String),
    #[error("a request to the store failed: {0}")]
    Store(String),
}

impl ArchiveError {
    pub(super) fn corrupt(object: impl Display, reason: impl Display) -> Self {
        Self::Corrupt {
            object: object.to_string(),
            reason: reason.to_string(),
        }
    }

    pub(super) fn hash_mismatch(object: impl Display) -> Self {
        let reason = "it does not match its hash, so it was cut off or altered";
        Self::corrupt(object, reason)
    }

    /// Returns whether an object is missing, corrupt or cold, so that a retry cannot help.
    pub(super) fn is_data_loss(&self) -> bool {
        matches!(
            self,
            Self::Missing(_) | Self::Corrupt { .. } | Self::Cold(_)
        )
    }

    /// Returns whether the error lasts until the process is started with other variables.
    pub(super) fn needs_restart(&self) -> bool {
        let has_token = std::env::var_os("AWS_SESSION_TOKEN").is_some_and(|it| !it.is_empty());
        matches!(self, Self::Expired(_)) && has_token
    }

    /// Returns whether the store has asked its clients to slow down.
    pub(super) fn is_throttling(&self) -> bool {
        self.has_status("503") || self.has_status("429")
    }

    /// Returns whether the same request may succeed later.
    pub(super) fn is_transient(&self) -> bool {
        let is_refused = self.has_status("3") || self.has_status("4") && !self.has_status("408");
        matches!(self, Self::Store(_)) && !is_refused
    }

    /// `object_store` has the HTTP status only in the text of its error.
    pub(super) fn has_status(&self, prefix: &str) -> bool {
        matches!(self, Self::Store(text) if text.contains(&format!("status code: {prefix}")))
    }

    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Missing(_) | Self::Corrupt { .. } | Self::Cold(_) | Self::NewerFormat(_) => {
                EXIT_DATA
            }
            Self::NotCovered(_) | Self::Denied(_) | Self::Expired(_) => EXIT_REFUSED,
            Self::Store(_) | Self::Untrusted(_) => EXIT_UNAVAILABLE,
        }
    }

    /// Keeps only the text, because a broken pipe among an error's causes counts as success.
    pub(super) fn of(error: &object_store::Error) -> Self {
        use object_store::Error::{PermissionDenied, Unauthenticated};
        let mut text = error.to_string();
        let root = std::iter::successors(error.source(), |&cause| cause.source()).last();
        if let Some(root) = root
            .map(ToString::to_string)
            .filter(|it| !text.contains(it))
        {
            text = format!("{root}: {text}");
        }
        // The signature in an Azure URL is a credential.
        let mut parts = text.split("sig=");
        let mut shown = parts.next().unwrap_or_default().to_owned();
        shown.extend(parts.map(|it| it.trim_start_matches(|c| c != '&' && c != ' ')));
        let shown = printable(shown.as_bytes(), CAUSE_CHARS_MAX);
        match error {
            _ if text.contains("ExpiredToken") => Self::Expired(shown),
            _ if text.contains("invalid peer certificate") => Self::Untrusted(shown),
            PermissionDenied { .. } | Unauthenticated { .. } => Self::Denied(shown),
            // The error of a listing has the status only in its text.
            _ if shown.contains("403 Forbidden") => Self::Denied(shown),
            _ => Self::Store(shown),
        }
    }
}

impl From<object_store::Error> for ArchiveError {
    fn from(error: object_store::Error) -> Self {
        Self::of(&error)
    }
}
