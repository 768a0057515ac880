//! Describes the errors of a standby with its flags and remedies.

use crate::advice::{Advice, Explanation, Procedure};
use crate::copy::upstream::SourceError;
use crate::copy::upstream::continuity::Mismatch;
use crate::error::Error;
use tonic::Status;

/// The flags of a client that a standby has with the prefix `follow-`.
const FLAGS: [&str; 4] = ["--cacert", "--cert", "--key", "--user"];

/// Adds to `situation` why a standby does not remove its fence, and the way out.
pub(super) fn kept_fence(situation: &str) -> Advice {
    let promote = Procedure::new("If no promoted member is left, on the standby")
        .run_after_snapshot(
            "promote it at a raised revision",
            "kvtool promote --allow-unhealthy",
        )
        .discarding("its old revisions");
    Advice::new(situation)
        .note(
            "A standby that was recovered or restored keeps the fence, because it may have missed \
             its own promotion",
        )
        .offer(promote)
}

/// Adds the steps that replace the standby's copy with a new one.
pub(super) fn resync(procedure: Procedure) -> Procedure {
    procedure
        .run_after_snapshot("copy the source again", "kvtool resync")
        .discarding("the standby's present copy")
}

/// The last error of a task.
pub(super) struct Problem {
    pub(super) message: Explanation,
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
pub(crate) fn describe(error: &SourceError) -> Explanation {
    let message = error.message().replace("; see --command-timeout", "");
    let words = message.split(' ').map(|word| {
        if FLAGS.contains(&word.trim_end_matches([',', ':', ';', ')'])) {
            word.replacen("--", "--follow-", 1)
        } else {
            word.to_owned()
        }
    });
    with_remedy(Vec::from_iter(words).join(" "), error)
}

fn with_remedy(message: String, error: &SourceError) -> Explanation {
    let is_denied = |status: &Status| {
        Error::relayed(status.code(), status.message()) == Error::PermissionDenied
    };
    match Reason::of(error) {
        Some(Reason::Mismatch(Mismatch::Cluster)) => Advice::new(message)
            .note("Check --follow")
            .offer(resync(Procedure::new(
                "If it names the right cluster, on the standby",
            )))
            .into(),
        Some(Reason::Mismatch(_)) => {
            let promote = Procedure::new("To keep the standby's data instead")
                .step("stop the source, and take the next steps on the standby")
                .run_after_snapshot("promote it", "kvtool promote --force")
                .discarding("the old revisions, and any writes that only the source has");
            Advice::new(message)
                .offer(resync(Procedure::new(
                    "To keep the source's data, on the standby",
                )))
                .offer(promote)
                .into()
        }
        Some(Reason::Compacted) => {
            format!("{message}: the standby's leader makes a new copy").into()
        }
        Some(Reason::Fenced) => {
            let follow = Procedure::new("To follow a promoted standby, on this standby")
                .step("name the promoted one in --follow, and restart");
            Advice::new(message).offer(resync(follow)).into()
        }
        None if error.status().is_some_and(is_denied) => {
            format!("{message}: the user of --follow-user or --follow-cert needs the root role")
                .into()
        }
        None => Explanation::new(message, &error.advice()),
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
            &*describe(&error.into()),
            "--follow-key: cannot read etcd--key.pem: check --follow-cacert, --follow-cert"
        );
    }
}
