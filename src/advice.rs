//! The parts of messages that propose to discard data or history.
//!
//! Operators paste such commands in a hurry. Each therefore begins with a snapshot or a copy, goes on
//! only if that has succeeded, and uses a new file name every time. A message that does not know how
//! to reach the server ends its command with `<connection flags>`. A shell rejects that line, so it
//! cannot change whichever server has the default endpoint.

/// Expands to the command that saves a snapshot, without connection flags. The name has no extension,
/// because it is that of a directory with `--all-tenants`.
macro_rules! save_snapshot {
    () => {
        r#"kvtool snapshot save "$(mktemp -u snapshot.XXXXXX)""#
    };
}

/// Expands to a line in backticks that saves a snapshot and then runs `$command` on the same server.
macro_rules! after_snapshot {
    ($command:literal) => {
        concat!(
            "`",
            $crate::advice::save_snapshot!(),
            " <connection flags> && ",
            $command,
            " <connection flags>`"
        )
    };
}

/// Expands to the advice to raise the revision.
macro_rules! raise_revision {
    () => {
        concat!(
            "raise the cluster's revision, which discards its history, with ",
            $crate::advice::after_snapshot!("kvtool compact --bump-revision 1000000000")
        )
    };
}

pub(crate) use {after_snapshot, raise_revision, save_snapshot};

/// Returns the command that copies the data of a member that serves no snapshot.
/// `directory` must be quoted for a shell, and may be a symbolic link.
pub(crate) fn copy_directory(directory: &str) -> String {
    format!(r#"cp -a {directory}/. "$(mktemp -d copy.XXXXXX)""#)
}

/// Returns the advice to make a stopped member the only member of a new cluster.
pub(crate) fn force_stopped() -> String {
    format!(
        "run `{} && kvtool force-new-cluster --data-dir <directory>` on its data directory, which \
         discards the old revisions and any writes that only other members have",
        copy_directory("<directory>")
    )
}
