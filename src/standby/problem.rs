//! Describes the errors of a standby with its flags and remedies.

use crate::client::ConnectError;
use crate::client::errors::error_message;
use crate::error::Error;
use crate::retry::may_succeed_later;
use crate::upstream::changes::HistoryGone;
use crate::upstream::continuity::{Fenced, Mismatch};
use tonic::Status;

/// The flags of a client that a standby has with the prefix `follow-`.
const FLAGS: [&str; 4] = ["--cacert", "--cert", "--key", "--user"];

/// The last error of a task.
pub(super) struct Problem {
    pub(super) message: String,
    /// Why nothing is copied although the source responds, if that is the case.
    pub(super) reason: Option<&'static str>,
}

impl Problem {
    pub(super) fn of(error: &anyhow::Error) -> Self {
        let reason = match Mismatch::of(error) {
            Some(Mismatch::Restored) => Some("restored"),
            Some(Mismatch::History) => Some("history"),
            Some(Mismatch::Users) => Some("users"),
            Some(Mismatch::Cluster) => Some("cluster"),
            _ if error.is::<HistoryGone>() => Some("compacted"),
            _ => error.is::<Fenced>().then_some("fenced"),
        };
        let message = describe(error);
        Self { message, reason }
    }
}

/// Returns the message of an error, with the flags and remedies of a standby.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    let message = error_message(error).replace("; see --command-timeout", "");
    let words = message.split(' ').map(|word| {
        match FLAGS.contains(&word.trim_end_matches([',', ':', ';', ')'])) {
            true => word.replacen("--", "--follow-", 1),
            false => word.to_owned(),
        }
    });
    Vec::from_iter(words).join(" ") + remedy(error)
}

fn remedy(error: &anyhow::Error) -> &'static str {
    let is_denied =
        |it: &Status| Error::relayed(it.code(), it.message()) == Error::PermissionDenied;
    match Mismatch::of(error) {
        Some(Mismatch::Cluster) => {
            ": check --follow, or replace the copy with one of that cluster by `kvtool resync`"
        }
        Some(_) => {
            ": to keep the source's data, replace the copy by `kvtool resync`; to keep the copy's, \
             stop the source and run `kvtool promote --force`"
        }
        None if error.is::<HistoryGone>() => ": the standby's leader makes a new copy",
        None if error.is::<Fenced>() => {
            ": to follow a promoted standby, name it in --follow and run `kvtool resync`"
        }
        None if error.downcast_ref().is_some_and(is_denied) => {
            ": the user of --follow-user or --follow-cert needs the root role"
        }
        None => "",
    }
}

/// Returns whether one of the two sides is only unavailable.
pub(super) fn may_pass(error: &anyhow::Error) -> bool {
    let is_unavailable = |error: &Error| error.code() == tonic::Code::Unavailable;
    error.is::<ConnectError>()
        || error.downcast_ref().is_some_and(may_succeed_later)
        || error.downcast_ref().is_some_and(is_unavailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_renamed_but_file_names_are_not() {
        let error = anyhow::anyhow!("--key: cannot read etcd--key.pem: check --cacert, --cert");
        assert_eq!(
            describe(&error),
            "--follow-key: cannot read etcd--key.pem: check --follow-cacert, --follow-cert"
        );
    }
}
