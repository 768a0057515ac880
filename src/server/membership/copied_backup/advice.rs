//! The steps that a server prints instead of starting in a directory with mixed files.

use crate::advice::procedures::{copy_directory, replace_member};
use crate::advice::{Advice, CLUSTER_FLAGS, Procedure};
use crate::output::encoding::shell_word;
use crate::store::StoreError;
use crate::store::raft::directory::marker::ROLLED_BACK;
use crate::store::raft::directory::mixed::{Extent, Sign};
use std::path::Path;

/// Returns the refusal of a single member, with the steps for each state that is complete.
pub(super) fn choose(
    path: &Path,
    sign: Sign,
    older: Option<Extent>,
    newer: Option<Extent>,
) -> StoreError {
    let directory = shell_word(&path.to_string_lossy());
    let copied = save(
        Procedure::new("To use the directory that was copied here"),
        &directory,
    );
    let copied = mark_as_older(copy_again(copied, &directory), &directory);
    let mut advice = mixed(sign)
        .note("If a copy is still running, let it finish and start the server again")
        .note("Otherwise choose the state to keep")
        .offer(force(copied, &directory));

    if let Some(newer) = newer {
        let condition = format!(
            "To keep the newer state ({}), which may lack its last writes",
            describe(newer)
        );
        let saved = save(Procedure::new(condition), &directory);
        advice = advice.offer(force(saved, &directory));
    }
    if let Some(older) = older
        && Some(older) != newer
    {
        let condition = format!("To go back to the older state ({})", describe(older));
        let saved = save(Procedure::new(condition), &directory);
        advice = advice.offer(force(mark_as_older(saved, &directory), &directory));
    }
    StoreError::Unreadable(advice.into())
}

/// Returns the refusal of a member that has or had peers.
pub(super) fn replace(path: &Path, sign: Sign) -> StoreError {
    let directory = shell_word(&path.to_string_lossy());
    let go_back = Procedure::new("If it has no peers, or all of them go back too")
        .step("stop all members, and take steps 2 to 4 on each, with its own backup as the source");
    let go_back = copy_again(save(go_back, &directory), &directory)
        .step("start all members")
        .raise_revision(CLUSTER_FLAGS);

    let advice = mixed(sign)
        .note("A member must not go back without the others")
        .offer(replace_member("If the other members have a quorum", None))
        .offer(go_back);
    StoreError::Unreadable(advice.into())
}

fn save(procedure: Procedure, directory: &str) -> Procedure {
    procedure.run("save the directory as it is", copy_directory(directory))
}

fn copy_again(procedure: Procedure, directory: &str) -> Procedure {
    procedure
        .and_run(
            "remove the mixed files",
            format!("rm -r {directory}/data {directory}/log"),
        )
        .and_run(
            "copy the source again",
            format!("cp -a <source>/. {directory}"),
        )
}

fn mark_as_older(procedure: Procedure, directory: &str) -> Procedure {
    procedure.and_run(
        "mark it as an older copy",
        format!("touch {directory}/{ROLLED_BACK}"),
    )
}

fn force(procedure: Procedure, directory: &str) -> Procedure {
    procedure
        .and_run(
            "raise the revision",
            format!("kvtool force-new-cluster --data-dir {directory}"),
        )
        .discarding("the old revisions")
        .step("start the server")
}

fn describe(state: Extent) -> String {
    format!(
        "cluster {:x}, up to Raft index {}",
        state.cluster, state.last_index
    )
}

fn mixed(sign: Sign) -> Advice {
    Advice::new(format!(
        "it mixes the files of two states or is corrupt ({sign}), and nothing was changed"
    ))
}
