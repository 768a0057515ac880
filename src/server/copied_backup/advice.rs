//! The steps that a server prints instead of starting in a directory with mixed files.

use crate::advice::copy_directory;
use crate::output::encoding::shell_word;
use crate::store::StoreError;
use crate::store::raft::directory::marker::ROLLED_BACK;
use crate::store::raft::directory::mixed::{Extent, Sign};
use std::path::Path;

/// The command for each choice. Each begins by saving the directory as it is.
struct Commands {
    keep_newer: String,
    keep_older: String,
    /// Does not raise the revision.
    copy_again: String,
    raise_revision: String,
}

impl Commands {
    fn of(path: &Path) -> Self {
        let directory = shell_word(&path.to_string_lossy());
        let save = copy_directory(&directory);
        let force = format!("kvtool force-new-cluster --data-dir {directory}");
        let raise_revision = format!("touch {directory}/{ROLLED_BACK} && {force}");

        Self {
            keep_newer: format!("{save} && {force}"),
            keep_older: format!("{save} && {raise_revision}"),
            copy_again: format!(
                "{save} && rm -r {directory}/data {directory}/log && cp -a <source>/. {directory}"
            ),
            raise_revision,
        }
    }
}

/// Returns the refusal of a single member, with a command for each state that is complete.
pub(super) fn choose(
    path: &Path,
    sign: Sign,
    older: Option<Extent>,
    newer: Option<Extent>,
) -> StoreError {
    let Commands {
        keep_newer,
        keep_older,
        copy_again,
        raise_revision,
    } = Commands::of(path);

    let mut choices =
        format!("To use the directory that was copied here: `{copy_again} && {raise_revision}`.");
    if let Some(newer) = newer {
        choices += &format!(
            " To keep the newer state ({}), which may lack its last writes: `{keep_newer}`.",
            describe(newer)
        );
    }
    if let Some(older) = older
        && Some(older) != newer
    {
        choices += &format!(
            " To go back to the older state ({}): `{keep_older}`.",
            describe(older)
        );
    }

    refusal(
        sign,
        &format!(
            "1. If a copy is still running, let it finish and start the server again. \
             2. Otherwise run one of these commands, which save the directory and raise the \
             revision. {choices} 3. Start the server"
        ),
    )
}

/// Returns the refusal of a member that has or had peers.
pub(super) fn replace(path: &Path, sign: Sign) -> StoreError {
    let copy_again = Commands::of(path).copy_again;
    refusal(
        sign,
        &format!(
            "A member must not go back without the others. \
             1. If the other members have a quorum, remove this member, move its data directory \
             aside and add it again. \
             2. If it has no peers, or all of them go back too, stop them and run this on each, \
             with its own backup as the source: `{copy_again}`. Then start them, and {}",
            crate::advice::raise_revision!()
        ),
    )
}

fn describe(state: Extent) -> String {
    format!(
        "cluster {:x}, up to Raft index {}",
        state.cluster, state.last_index
    )
}

fn refusal(sign: Sign, steps: &str) -> StoreError {
    let message = format!(
        "it mixes the files of two states or is corrupt ({sign}), and nothing was changed. {steps}"
    );
    StoreError::Unreadable(message.into())
}
