//! The errors of reading from a source, and of applying its changes to a copy.

use super::continuity::Mismatch;
use crate::advice::Advice;
use crate::client::ConnectError;
use crate::client::errors::{advice_of, chain_message, status_message};
use crate::error::retry::may_succeed_later;
use crate::error::{Error, UsageError};
use tonic::Status;

pub(crate) type Result<T, E = SourceError> = std::result::Result<T, E>;

/// Why a source cannot be read or copied.
///
/// Match on [`root`](Self::root), which skips any context. Inside an [`anyhow::Error`], a downcast
/// finds this type and not the error that a variant holds. `SourceError::from` converts it back.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SourceError {
    /// The source does not continue the copy.
    #[error("{}{kind}", .detail.as_ref().map(|detail| format!("{detail}: ")).unwrap_or_default())]
    Mismatch {
        kind: Mismatch,
        detail: Option<String>,
    },
    /// The source no longer has all changes after this revision.
    #[error("the server has compacted its history beyond revision {0}, which is the copy's")]
    HistoryGone(i64),
    /// This revision has too many changes to be held in memory.
    #[error("revision {0} has more changes than fit in this server's memory")]
    RevisionTooLarge(i64),
    /// The source has a CORRUPT alarm for this member.
    #[error(
        "the source has a CORRUPT alarm for member {0:x} and accepts no writes: another standby has \
         been promoted and is the source now, or the source's data is corrupt"
    )]
    Fenced(u64),
    /// The source has tenants, which a copy of its own keyspace lacks.
    #[error("the source has tenants, which this copy would leave out")]
    HasTenants,
    /// The watch has ended, but a new one may succeed.
    #[error("the watch failed")]
    WatchFailed(#[source] Box<SourceError>),
    /// A request has failed. The message includes the cause of a transport failure.
    #[error("{}", status_message(.0))]
    Status(Status),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    /// The copy's own store has failed, or has rejected a change.
    #[error(transparent)]
    Local(#[from] Error),
    #[error(transparent)]
    Usage(#[from] UsageError),
    /// A failure that callers only report, such as that of a temporary file.
    #[error(transparent)]
    Other(anyhow::Error),
    /// Another error, and a description of what it has interrupted.
    #[error("{0}")]
    Context(String, #[source] Box<SourceError>),
}

impl SourceError {
    pub(crate) fn context(self, context: impl Into<String>) -> Self {
        Self::Context(context.into(), Box::new(self))
    }

    /// Returns the error without its context.
    pub(crate) fn root(&self) -> &Self {
        match self {
            Self::Context(_, cause) => cause.root(),
            root => root,
        }
    }

    /// Returns the status of the request or watch that has failed.
    pub(crate) fn status(&self) -> Option<&Status> {
        match self.root() {
            Self::Status(status) => Some(status),
            Self::WatchFailed(cause) => cause.status(),
            _ => None,
        }
    }

    /// Returns the mismatch that a check of the source or the copy's store has found.
    pub(crate) fn mismatch(&self) -> Option<Mismatch> {
        match self.root() {
            Self::Mismatch { kind, .. } => Some(*kind),
            Self::Local(Error::Diverged) => Some(Mismatch::History),
            _ => None,
        }
    }

    /// Returns whether the source may succeed after a pause, on a new connection.
    pub(crate) fn is_transient(&self) -> bool {
        match self.root() {
            Self::Connect(_) | Self::WatchFailed(_) => true,
            Self::Status(status) => may_succeed_later(status),
            _ => false,
        }
    }

    /// Returns the advice with which the message ends. The chain of causes skips the errors that
    /// these variants hold.
    pub(crate) fn advice(&self) -> Option<Advice> {
        match self.root() {
            Self::Status(status) => advice_of(status),
            Self::Local(error) => advice_of(error),
            Self::Usage(error) => advice_of(error),
            Self::Other(error) => error.chain().find_map(advice_of),
            _ => None,
        }
    }

    /// Returns the error and all its causes on one line.
    pub(crate) fn message(&self) -> String {
        chain_message(self)
    }
}

impl Mismatch {
    /// Returns the error for this mismatch, with the evidence for it.
    pub(crate) fn because(self, detail: impl Into<String>) -> SourceError {
        let detail = Some(detail.into());
        SourceError::Mismatch { kind: self, detail }
    }
}

impl From<Mismatch> for SourceError {
    fn from(kind: Mismatch) -> Self {
        Self::Mismatch { kind, detail: None }
    }
}

impl From<Status> for SourceError {
    fn from(status: Status) -> Self {
        Self::Status(status)
    }
}

/// The public functions of the client return [`anyhow::Error`], so their errors get a type here.
impl From<anyhow::Error> for SourceError {
    fn from(error: anyhow::Error) -> Self {
        // Collect the messages that wrap the first error of a known type. They are put back around
        // it below, from the innermost to the outermost.
        let contexts = error.chain().take_while(|cause| {
            let is_client =
                cause.is::<Status>() || cause.is::<ConnectError>() || cause.is::<UsageError>();
            !(is_client || cause.is::<Error>() || cause.is::<Self>())
        });
        let contexts = Vec::from_iter(contexts.map(ToString::to_string));

        let root = (error.downcast::<Self>())
            .or_else(|error| error.downcast().map(Self::Status))
            .or_else(|error| error.downcast().map(Self::Connect))
            .or_else(|error| error.downcast().map(Self::Usage))
            .or_else(|error| error.downcast().map(Self::Local));
        match root {
            Ok(root) => contexts.into_iter().rfold(root, Self::context),
            Err(error) => Self::Other(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::anyhow;

    #[test]
    fn context_does_not_hide_the_type() {
        let failed = anyhow!(Status::from(Error::NoLeader)).context("cannot log in");
        let error = SourceError::from(anyhow!(SourceError::from(failed)).context("cannot scan"));
        assert!(matches!(error.root(), SourceError::Status(_)));
        assert_eq!(
            error.message(),
            "cannot scan: cannot log in: etcdserver: no leader"
        );
        let error = Mismatch::Users.because("a").context("b");
        assert_eq!(error.mismatch(), Some(Mismatch::Users));
        assert_eq!(error.message(), format!("b: a: {}", Mismatch::Users));
    }

    #[test]
    fn only_an_outage_of_the_source_is_transient() {
        let status = |error: Error| SourceError::Status(error.into());
        let watch = SourceError::WatchFailed(Box::new(status(Error::PermissionDenied)));
        assert!(watch.is_transient() && watch.status().is_some());
        assert!(status(Error::NoLeader).is_transient());
        assert!(SourceError::from(ConnectError::new("refused")).is_transient());
        assert!(!status(Error::PermissionDenied).is_transient());
        assert!(!SourceError::Local(Error::NoLeader).is_transient());
        assert!(!SourceError::HistoryGone(1).is_transient());
    }
}
