//! The steps that many messages share. Each function takes the condition of its procedure.

use super::{CLUSTER_FLAGS, OWN_FLAGS, Procedure, save_snapshot};

/// Quotes a path for a shell.
pub(crate) fn quoted(path: &str) -> String {
    format!("'{}'", path.replace('\'', r"'\''"))
}

/// Returns the command that copies the data of a member that serves no snapshot.
/// `directory` must be quoted for a shell, and may be a symbolic link.
pub(crate) fn copy_directory(directory: &str) -> String {
    format!(r#"cp -a {directory}/. "$(mktemp -d copy.XXXXXX)""#)
}

/// Makes a stopped member the only member of a new cluster. `directory` must be quoted for a shell.
pub(crate) fn force_stopped(condition: &str, directory: &str) -> Procedure {
    Procedure::new(condition)
        .step("stop all members")
        .run("copy its data directory", copy_directory(directory))
        .and_run(
            "make it the only member",
            format!("kvtool force-new-cluster --data-dir {directory}"),
        )
        .discarding("the old revisions, and any writes that only other members have")
        .step("start it")
}

/// Replaces the member that gives the advice with an empty one, which needs a quorum of the others.
pub(crate) fn replace_member(condition: &str, id: Option<u64>) -> Procedure {
    let id = id.map_or("<ID>".to_owned(), |id| format!("{id:x}"));
    Procedure::new(condition)
        .run(
            "remove this member",
            format!("kvtool member remove {id} {CLUSTER_FLAGS}"),
        )
        .step("move its data directory aside, and keep it")
        .run(
            "add it again",
            format!("kvtool member add <name> --peer-urls <URL> {CLUSTER_FLAGS}"),
        )
        .step("start it with an empty data directory and --initial-cluster-state existing")
}

impl Procedure {
    /// Adds a snapshot of the server that gives the advice, and then `command` on the same server.
    pub(crate) fn run_after_snapshot(self, action: &str, command: &str) -> Self {
        let save = save_snapshot!();
        self.run("save a snapshot", format!("{save} {OWN_FLAGS}"))
            .and_run(action, format!("{command} {OWN_FLAGS}"))
    }

    /// Adds the steps that raise the revision of the cluster that the placeholder `flags` stands for.
    pub(crate) fn raise_revision(self, flags: &str) -> Self {
        let save = save_snapshot!();
        self.run("save a snapshot of the cluster", format!("{save} {flags}"))
            .and_run(
                "raise its revision",
                format!("kvtool compact --bump-revision 1000000000 {flags}"),
            )
            .discarding("the cluster's old revisions")
    }
}
