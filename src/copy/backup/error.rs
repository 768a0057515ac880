//! The errors of an archive, and of the operations on it.

use super::http::{BoxError, Refusal};
use super::segment::Cause;
use crate::copy::upstream::SourceError;
use crate::copy::upstream::continuity::Mismatch;
use crate::error::{EXIT_DATA, EXIT_REFUSED, EXIT_UNAVAILABLE, UsageError};
use crate::output::encoding::printable;
use std::error::Error;
use std::fmt::{self, Display};
use std::sync::Arc;

/// How much of a store's error is shown. It can contain a whole response.
const CAUSE_CHARS_MAX: usize = 700;

pub(super) type Result<T, E = BackupError> = std::result::Result<T, E>;

/// The error of an operation. Decisions depend only on its `kind`, and the user sees its `report`.
#[derive(Debug)]
pub(crate) struct BackupError {
    pub(super) kind: Kind,
    pub(super) report: anyhow::Error,
}

#[derive(Debug)]
pub(super) enum Kind {
    Archive(ArchiveError),
    /// The source cannot continue the timeline.
    Break(Cause),
    /// The user has to correct the command or its configuration.
    Usage,
    Other,
}

impl BackupError {
    pub(super) fn context(mut self, context: impl Into<String>) -> Self {
        self.report = self.report.context(context.into());
        self
    }

    /// Returns whether the archive lacks the state, so that neither a retry nor another key helps.
    /// A cold object does not count, because the store can bring it back.
    pub(crate) fn lacks_state(&self) -> bool {
        use ArchiveError::{Corrupt, Missing, NotCovered};
        matches!(
            self.kind,
            Kind::Archive(Missing(_) | Corrupt { .. } | NotCovered(_))
        )
    }

    /// Returns the missing, corrupt or cold object that has caused the error, if there is one.
    pub(super) fn data_loss(&self) -> Option<&ArchiveError> {
        match &self.kind {
            Kind::Archive(error) if error.is_data_loss() => Some(error),
            _ => None,
        }
    }
}

impl From<BackupError> for anyhow::Error {
    fn from(error: BackupError) -> Self {
        error.report
    }
}

/// Lets `?` convert each type to a [`BackupError`], with a function that returns its kind.
macro_rules! kinds {
    ($($source:ty => $kind:expr,)*) => {$(
        impl From<$source> for BackupError {
            fn from(error: $source) -> Self {
                let kind_of: fn(&$source) -> Kind = $kind;
                Self { kind: kind_of(&error), report: error.into() }
            }
        }
    )*};
}

kinds! {
    ArchiveError => |error| Kind::Archive(error.clone()),
    SourceError => |error| match (error.mismatch(), error.root()) {
        (Some(Mismatch::Cluster), _) => Kind::Break(Cause::OtherCluster),
        (Some(_), _) => Kind::Break(Cause::OtherHistory),
        (_, SourceError::HistoryGone(_)) => Kind::Break(Cause::Compacted),
        (_, SourceError::RevisionTooLarge(_)) => Kind::Break(Cause::LargeRevision),
        (_, SourceError::Usage(_)) => Kind::Usage,
        _ => Kind::Other,
    },
    UsageError => |_| Kind::Usage,
    anyhow::Error => |_| Kind::Other,
    crate::error::Error => |_| Kind::Other,
    std::io::Error => |_| Kind::Other,
    tokio::task::JoinError => |_| Kind::Other,
}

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
    Denied(StoreError),
    #[error(
        "{0} is in a cold storage class: have the store restore it, and keep lifecycle rules away \
         from the archive"
    )]
    Cold(String),
    #[error("the store's credentials have expired: renew them, or use a credentials file ({0})")]
    Expired(StoreError),
    #[error(
        "the store's certificate is not trusted: name its CA in AWS_CA_BUNDLE or SSL_CERT_FILE ({0})"
    )]
    Untrusted(StoreError),
    #[error("a request to the store failed: {0}")]
    Store(StoreError),
}

impl ArchiveError {
    pub(super) fn corrupt(object: impl Display, reason: impl Display) -> Self {
        Self::Corrupt {
            object: object.to_string(),
            reason: reason.to_string(),
        }
    }

    pub(super) fn store(cause: impl Into<BoxError>) -> Self {
        Self::Store(StoreError(cause.into().into()))
    }

    pub(super) fn hash_mismatch(object: impl Display) -> Self {
        let reason = "it does not match its hash, so it was cut off or altered";
        Self::corrupt(object, reason)
    }

    /// Returns whether an object is missing, corrupt or cold, so that a retry cannot help.
    pub(super) fn is_data_loss(&self) -> bool {
        use ArchiveError::{Cold, Corrupt, Missing};
        matches!(self, Missing(_) | Corrupt { .. } | Cold(_))
    }

    /// Returns whether the error lasts until the process is started with other variables.
    ///
    /// Temporary credentials in `AWS_SESSION_TOKEN` cannot be renewed while the process runs, so no
    /// retry helps once they have expired.
    pub(super) fn needs_restart(&self) -> bool {
        let has_token =
            std::env::var_os("AWS_SESSION_TOKEN").is_some_and(|token| !token.is_empty());
        matches!(self, Self::Expired(_)) && has_token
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
}

impl From<object_store::Error> for ArchiveError {
    fn from(error: object_store::Error) -> Self {
        use object_store::Error::{PermissionDenied, Unauthenticated};
        // All of these variants hold a `StoreError`, so the match only selects the constructor.
        let variant = match (Refusal::of(&error), &error) {
            (Some(Refusal::Expired), _) => Self::Expired,
            (Some(Refusal::Untrusted), _) => Self::Untrusted,
            (_, PermissionDenied { .. } | Unauthenticated { .. }) => Self::Denied,
            // Some errors are `Generic` whatever their status, such as that of a login.
            (Some(Refusal::Status(403)), _) => Self::Denied,
            _ => Self::Store,
        };
        variant(StoreError(Arc::new(error)))
    }
}

/// The cause of a failed request. It is deliberately not a `source` of the [`ArchiveError`].
///
/// A command counts as successful if the sources of its error include a broken pipe, as they do
/// when its output is piped to `head`. A broken connection to the store must not pass for that.
/// The texts of the sources can also hold a credential, which the `Display` of this type removes.
#[derive(Debug, Clone)]
pub(crate) struct StoreError(Arc<dyn Error + Send + Sync>);

impl Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = self.0.to_string();
        let root_cause = std::iter::successors(self.0.source(), |&cause| cause.source()).last();
        let root_cause = root_cause.map(ToString::to_string).unwrap_or_default();
        if !text.contains(&root_cause) {
            text = format!("{root_cause}: {text}");
        }

        // The signature in an Azure URL is a credential, so each `sig=VALUE` is removed.
        let mut parts = text.split("sig=");
        let mut shown = parts.next().unwrap_or_default().to_owned();
        shown.extend(parts.map(|part| part.trim_start_matches(|c| c != '&' && c != ' ')));
        f.write_str(&printable(shown.as_bytes(), CAUSE_CHARS_MAX))
    }
}
