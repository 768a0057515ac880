//! Describes the errors of a standby with its flags and remedies.

use crate::advice::after_snapshot;
use crate::error::Error;
use crate::upstream::SourceError;
use crate::upstream::continuity::Mismatch;
use tonic::Status;

/// The flags of a client that a standby has with the prefix `follow-`.
const FLAGS: [&str; 4] = ["--cacert", "--cert", "--key", "--user"];

/// Why a standby does not remove its fence, and the way out.
pub(super) const KEPT_FENCE: &str = concat!(
    "a standby that was recovered or restored keeps the fence, because it may have missed its own \
     promotion. If no promoted member is left, promote it at a raised revision, which discards its \
     history, with ",
    after_snapshot!("kvtool promote --allow-unhealthy")
);

/// The last error of a task.
pub(super) struct Problem {
    pub(super) message: String,
    pub(super) reason: Option<Reason>,
}

impl Problem {
    pub(super) fn of(error: &SourceError) -> Self {
        Self {
            message: describe(error),
            reason: Reason::of(error),
        }
    }
}

/// Why nothing is copied although the source responds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reason {
    Mismatch(Mismatch),
    Compacted,
    Fenced,
}

impl Reason {
    fn of(error: &SourceError) -> Option<Self> {
        match error.root() {
            SourceError::HistoryGone(_) => Some(Self::Compacted),
            SourceError::Fenced(_) => Some(Self::Fenced),
            _ => error.mismatch().map(Self::Mismatch),
        }
    }

    /// Returns the value of `stopped` in the status.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Mismatch(Mismatch::None) => "",
            Self::Mismatch(Mismatch::Restored) => "restored",
            Self::Mismatch(Mismatch::History) => "history",
            Self::Mismatch(Mismatch::Users) => "users",
            Self::Mismatch(Mismatch::Cluster) => "cluster",
            Self::Compacted => "compacted",
            Self::Fenced => "fenced",
        }
    }
}

/// Returns the message of an error, with the flags and remedies of a standby.
///
/// The client's errors are written for commands, and name flags such as `--cacert`. On a standby
/// that flag is `--follow-cacert`, and there is no `--command-timeout`.
pub(crate) fn describe(error: &SourceError) -> String {
    let message = error.message().replace("; see --command-timeout", "");
    let words = message.split(' ').map(|word| {
        if FLAGS.contains(&word.trim_end_matches([',', ':', ';', ')'])) {
            word.replacen("--", "--follow-", 1)
        } else {
            word.to_owned()
        }
    });
    Vec::from_iter(words).join(" ") + remedy(error)
}

fn remedy(error: &SourceError) -> &'static str {
    let is_denied = |status: &Status| {
        Error::relayed(status.code(), status.message()) == Error::PermissionDenied
    };
    match Reason::of(error) {
        Some(Reason::Mismatch(Mismatch::Cluster)) => {
            concat!(
                ": check --follow, or discard the copy for one of that cluster by running ",
                after_snapshot!("kvtool resync"),
                " on the standby"
            )
        }
        Some(Reason::Mismatch(_)) => {
            concat!(
                ": to keep the source's data, discard the copy by running ",
                after_snapshot!("kvtool resync"),
                " on the standby; to keep the copy's without its history and without the source's \
                 other writes, stop the source and run ",
                after_snapshot!("kvtool promote --force"),
                " on the standby"
            )
        }
        Some(Reason::Compacted) => ": the standby's leader makes a new copy",
        Some(Reason::Fenced) => {
            concat!(
                ": to follow a promoted standby, name it in --follow, and discard this copy by \
                 running ",
                after_snapshot!("kvtool resync"),
                " on this standby"
            )
        }
        None if error.status().is_some_and(is_denied) => {
            ": the user of --follow-user or --follow-cert needs the root role"
        }
        None => "",
    }
}

/// Returns whether the source or the standby's own store is only unavailable.
pub(super) fn is_outage(error: &SourceError) -> bool {
    error.is_transient()
        || matches!(error.root(), SourceError::Local(local) if local.code() == tonic::Code::Unavailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_renamed_but_file_names_are_not() {
        let error = anyhow::anyhow!("--key: cannot read etcd--key.pem: check --cacert, --cert");
        assert_eq!(
            describe(&error.into()),
            "--follow-key: cannot read etcd--key.pem: check --follow-cacert, --follow-cert"
        );
    }
}
