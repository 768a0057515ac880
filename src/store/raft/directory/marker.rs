//! The files that keep a member from starting once it has found that its log cannot be trusted.
//!
//! The evidence comes from peers. Without a file, each restart would let the member serve and vote
//! until it finds the evidence again, and after a change of leader it might never find it.

use crate::advice::procedures::{force_stopped, quoted, replace_member};
use crate::advice::{Advice, CLUSTER_FLAGS, Explanation};
use crate::store::StoreError;
use crate::store::local::sync_directory;
use crate::store::raft::protocol::fork::Fork;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// The member's history has forked from the cluster's.
pub(crate) const FORKED: &str = "FORKED";
/// The member has lost entries that it had acknowledged.
pub(crate) const ROLLED_BACK: &str = "ROLLED_BACK";
/// The member has started before, but its directory looks as if it never had.
pub(in crate::store::raft) const ALREADY_STARTED: &str = "ALREADY_STARTED";

/// The start of the error message of a member whose history has forked.
pub(crate) const HAS_FORKED: &str = "this member's history has forked from the cluster's";

fn fork_advice(situation: String, directory: &Path) -> Advice {
    let replace = replace_member("To continue with the cluster's history", None).run(
        "clear the CORRUPT alarm",
        format!("kvtool alarm disarm {CLUSTER_FLAGS}"),
    );
    Advice::new(situation)
        .note(
            "This happens when another member was started from an older copy of its data directory",
        )
        .note("This member may hold acknowledged writes that the others lack")
        .offer(replace)
        .offer(force_stopped(
            "To continue with this member's history",
            &quoted(&directory.to_string_lossy()),
        ))
        .note(AFTER_RESTORE)
}

/// Ends the advice to replace a member, which needs a quorum.
pub(in crate::store::raft) const AFTER_RESTORE: &str = "If you have just restored a snapshot, a member was probably \
    left out, and no member can be removed without a quorum: instead stop all members, move their \
    data directories aside, and restore the snapshot on every one";

/// Returns the error message for a member that has found a fork.
pub(in crate::store::raft) fn forked(fork: Fork, directory: &Path) -> Explanation {
    fork_advice(format!("{HAS_FORKED}: {fork}"), directory).into()
}

/// Durably writes the marker `name`, with the reason for people to read. A failure is only logged,
/// because the member stops in any case.
pub(crate) fn write(directory: &Path, name: &str, reason: &str) {
    if let Err(error) = try_write(directory, name, reason) {
        tracing::error!(%error, "cannot write the file {name}: do not restart this member");
    }
}

/// Like [`write()`], for a caller that must not go on without the marker.
pub(in crate::store::raft) fn try_write(
    directory: &Path,
    name: &str,
    reason: &str,
) -> io::Result<()> {
    let mut file = File::create(directory.join(name))?;
    writeln!(file, "{reason}")?;
    file.sync_all()?;
    sync_directory(directory)
}

/// Fails if the member has forked or was rolled back.
pub(in crate::store::raft) fn check(directory: &Path) -> Result<(), StoreError> {
    let advice = if directory.join(FORKED).exists() {
        fork_advice(
            format!("{HAS_FORKED}, as the file {FORKED} records"),
            directory,
        )
    } else if directory.join(ROLLED_BACK).exists() {
        Advice::new(format!(
            "this member's log has lost entries that it had acknowledged, as the file \
             {ROLLED_BACK} records"
        ))
        .offer(replace_member("If the other members have a quorum", None))
        .offer(force_stopped(
            "If they are lost, continue with this member",
            &quoted(&directory.to_string_lossy()),
        ))
        .note(AFTER_RESTORE)
    } else {
        return Ok(());
    };
    Err(StoreError::Unreadable(advice.into()))
}

/// Returns whether the member may have committed entries that the cluster lacks.
pub(crate) fn is_forked(directory: &Path) -> bool {
    directory.join(FORKED).exists()
}

/// Returns whether the member's peers have found its directory to be an older copy.
pub(crate) fn is_rolled_back(directory: &Path) -> bool {
    [ROLLED_BACK, ALREADY_STARTED]
        .iter()
        .any(|name| directory.join(name).exists())
}

/// Removes all markers.
pub(in crate::store::raft) fn clear(directory: &Path) -> io::Result<()> {
    for name in [FORKED, ROLLED_BACK, ALREADY_STARTED] {
        match fs::remove_file(directory.join(name)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            removed => removed?,
        }
    }
    sync_directory(directory)
}
