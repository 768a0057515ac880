//! Moves data that is no longer served out of the way. Nothing that a server has written is deleted.
//!
//! etcd's runbooks and backup jobs work on the subdirectory `member`. After a takeover, its files
//! are moved aside, so that a job fails instead of copying an outdated database. kvtool's data is
//! moved aside when a runbook has replaced or removed the member.
//!
//! A missing `member` has dangers of its own: etcd would start with no keys, and scripts would
//! conclude that the disk was lost. So kvtool keeps a `member` directory that holds only a
//! *placeholder* file.

use super::neighbor::{REFUSED, RESTORED, restore_id, store_in, was_taken_over};
use super::{MEMBER, PROGRESS, TAKEN_OVER, restored};
use crate::files::permissions::{restrict, restrict_data_dir};
use crate::server::membership::member::awaited_id;
use crate::server::settings::ClusterConfig;
use crate::store::StoreError;
use crate::store::local::{
    ETCD_DATABASE, ETCD_PLACEHOLDER, FORMAT, LOCK, TAKEOVER_DIR, make_directory,
};
use crate::store::raft::Raft;
use anyhow::{Context, Result, bail};
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The new name of etcd's `member` directory.
const RETIRED: &str = "member.before-kvtool";
/// The directory that kvtool's replaced data is moved to.
const REPLACED: &str = "kvtool.replaced";
const PLACEHOLDER_TEXT: &str = "\
kvtool uses this data directory, and keeps its data next to the directory `member`. Back it up with
`etcdctl snapshot save`.

This file keeps etcd from starting here with an empty keyspace, and shows scripts that the directory
is in use. To return to etcd with the current data, restore a snapshot with etcdutl. To return to the
data from before a takeover, which lacks all later writes, run this in the data directory:
`rm member/snap && mv -T member.before-kvtool member`.
";
/// Begins the last line of a placeholder that a restore has written.
const OF_RESTORE: &str = "Written by the restore ";
/// The empty file in a store that shows that `member` has existed beside it.
const HAD_MEMBER: &str = "HAD_MEMBER";

/// The entries of a store that is directly in the data directory, in the order in which they are
/// moved aside. `FORMAT` follows the data, because the store counts as present until it is moved.
const STORE_ENTRIES: [&str; 12] = [
    "data",
    "data.corrupt",
    "log",
    "ACKNOWLEDGED",
    "ALREADY_STARTED",
    "FORKED",
    "ROLLED_BACK",
    HAD_MEMBER,
    RESTORED,
    REFUSED,
    FORMAT,
    LOCK,
];

/// Returns whether `member` in `data_dir` is only the [`ETCD_PLACEHOLDER`] for kvtool's data.
pub(super) fn has_placeholder(data_dir: &Path) -> bool {
    data_dir.join(ETCD_PLACEHOLDER).is_file()
}

/// Keeps etcd from starting in `data_dir`, where it would ignore kvtool's data and serve no keys.
/// Files of etcd's own are left as they are.
pub(crate) fn keep_etcd_out(data_dir: &Path) -> Result<()> {
    let placeholder = data_dir.join(ETCD_PLACEHOLDER);
    // etcd would start with an empty directory in that place too. No other one can be removed.
    if fs::remove_dir(&placeholder).is_ok() || placeholder.symlink_metadata().is_err() {
        write_placeholder(data_dir, PLACEHOLDER_TEXT)
            .with_context(|| format!("cannot create {}", placeholder.display()))?;
    }
    restrict(&data_dir.join(MEMBER));
    Ok(())
}

/// Makes the placeholder name the restore that has just filled `data_dir`.
pub(crate) fn tie_placeholder_to_restore(data_dir: &Path) -> Result<()> {
    if let Some(id) = restore_id(data_dir)?
        && has_placeholder(data_dir)
    {
        let text = format!("{PLACEHOLDER_TEXT}{OF_RESTORE}{id}\n");
        write_placeholder(data_dir, &text).context("cannot write the placeholder for etcd")?;
    }
    Ok(())
}

/// Makes the placeholder name no restore, so that [`check_placeholder`] passes beside any store.
pub(crate) fn untie_placeholder(data_dir: &Path) -> Result<()> {
    if restore_in_placeholder(data_dir).is_none() {
        return Ok(());
    }
    write_placeholder(data_dir, PLACEHOLDER_TEXT).context("cannot write the placeholder for etcd")
}

fn restore_in_placeholder(data_dir: &Path) -> Option<u64> {
    let text = fs::read_to_string(data_dir.join(ETCD_PLACEHOLDER)).ok()?;
    text.lines().last()?.strip_prefix(OF_RESTORE)?.parse().ok()
}

/// Fails if `member` was moved here from a restored directory, as etcd's runbook does. The restored
/// keys have then stayed behind, and the server would serve the old ones or none.
pub(crate) fn check_placeholder(data_dir: &Path) -> Result<()> {
    let Some(named) = restore_in_placeholder(data_dir) else {
        return Ok(());
    };
    if restore_id(data_dir)? == Some(named) {
        return Ok(());
    }
    bail!(
        "{0} comes from `kvtool snapshot restore` or `kvtool migrate`, which keep the data beside \
         that directory and not in it. To serve that data, move {1} aside and put the whole new \
         directory in its place. To start without that data, remove {0}",
        data_dir.join(MEMBER).display(),
        data_dir.display()
    )
}

/// Creates `member` in `data_dir` once that holds a store. Otherwise scripts would
/// conclude from the missing `member` that the disk was lost, and restore a backup.
pub(crate) fn mark_as_used(data_dir: &Path) -> Result<()> {
    let Some(store) = store_in(data_dir) else {
        return Ok(());
    };
    if data_dir.join(ETCD_DATABASE).exists() {
        return Ok(());
    }

    keep_etcd_out(data_dir)?;
    if had_member(&store) {
        return Ok(());
    }

    let marker = store.join(HAD_MEMBER);
    File::create(&marker)
        .and_then(|_| File::open(&store)?.sync_all())
        .with_context(|| format!("cannot create {}", marker.display()))
}

/// Returns whether a `member` directory has existed next to `store`. If so, a restored `member` has
/// replaced that one. Otherwise a script may have restored it only because it was missing.
pub(super) fn had_member(store: &Path) -> bool {
    was_taken_over(store) || store.join(HAD_MEMBER).is_file()
}

/// Warns if an operator has probably meant to reset or replace `store`, which is still served.
pub(super) fn warn_of_removed_member(data_dir: &Path, store: &Path) {
    let member = data_dir.join(MEMBER);
    if had_member(store) && !has_placeholder(data_dir) && !data_dir.join(ETCD_DATABASE).exists() {
        tracing::warn!(
            removed = %member.display(),
            kept = %store.display(),
            "etcd's member directory was removed, but the keyspace is not in it and is still \
             served; to start without the keyspace, move the whole data directory aside"
        );
    }
}

/// Fails if `data_dir` has a store besides `store`, as after a backup was copied into it.
pub(super) fn check_only_store(data_dir: &Path, store: &Path) -> Result<()> {
    if store != data_dir && data_dir.join(FORMAT).is_file() {
        bail!(
            "{0} holds two stores, one in {1} and one directly in it: to serve the first, move \
             everything else but {MEMBER} out of {0}; to serve the second, move {1} away",
            data_dir.display(),
            store.display()
        );
    }
    Ok(())
}

fn write_placeholder(data_dir: &Path, text: &str) -> io::Result<()> {
    let member = data_dir.join(MEMBER);
    fs::create_dir_all(&member)?;
    fs::write(data_dir.join(ETCD_PLACEHOLDER), text)?;
    File::open(&member)?.sync_all()?;
    File::open(data_dir)?.sync_all()
}

/// Shuts other users out of `data_dir`, and of the data there that is not served.
pub(super) fn restrict_access(data_dir: &Path) {
    restrict_data_dir(data_dir, |name| {
        name == MEMBER || name.starts_with(RETIRED) || name.starts_with(REPLACED)
    });
}

/// Returns the path to which etcd's files in `data_dir` will be moved.
pub(super) fn retired_path(data_dir: &Path) -> PathBuf {
    unused_path(data_dir, RETIRED)
}

/// Deletes the restored directories that earlier takeovers have moved aside.
///
/// Each restore would otherwise leave a database and a WAL of 64 MB behind. No etcd has run on
/// them, so they hold nothing but the operator's snapshot.
pub(super) fn remove_earlier_restores(data_dir: &Path) {
    // A takeover uses the first name that is free. So a number after a gap, such as a date, is that
    // of an operator's own copy.
    for path in numbered_paths(data_dir, RETIRED).take_while(|path| is_taken(path)) {
        if !restored::is_unused(&path) {
            continue;
        }

        let directory = path.display();
        match fs::remove_dir_all(&path) {
            Ok(()) => tracing::info!(%directory, "deleted etcd's files from an earlier restore"),
            Err(error) => {
                tracing::warn!(%error, %directory, "cannot delete etcd's files from an earlier restore");
            }
        }
    }
}

/// Returns the paths of `name`, `name.2`, `name.3` and so on in `directory`, without an end.
fn numbered_paths(directory: &Path, name: &str) -> impl Iterator<Item = PathBuf> {
    (1_u64..).map(move |number| match number {
        1 => directory.join(name),
        _ => directory.join(format!("{name}.{number}")),
    })
}

fn is_taken(path: &Path) -> bool {
    path.symlink_metadata().is_ok()
}

/// Returns `name` in `directory`, with a number appended if that exists.
fn unused_path(directory: &Path, name: &str) -> PathBuf {
    let unused = numbered_paths(directory, name).find(|path| !is_taken(path));
    unused.unwrap_or_default()
}

/// Moves etcd's files in `data_dir` aside, and leaves a placeholder. The subdirectory `kvtool` must
/// have taken their place. A failure is only logged, because `member` may be a mount point.
pub(super) fn retire_etcd(data_dir: &Path) {
    if let Err(error) = try_retire_etcd(data_dir) {
        let directory = data_dir.join(MEMBER);
        tracing::warn!(%error, directory = %directory.display(), "cannot move etcd's outdated files aside");
    }
}

/// Takes three steps: moves `member` aside, records that in the store, and writes the placeholder.
/// Every start calls this, so it also completes the steps after an interruption.
fn try_retire_etcd(data_dir: &Path) -> io::Result<()> {
    let store = data_dir.join(TAKEOVER_DIR);
    let member = data_dir.join(MEMBER);
    if data_dir.join(ETCD_DATABASE).is_file() {
        let kept = retired_path(data_dir);
        fs::rename(&member, &kept)?;
        File::open(data_dir)?.sync_all()?;
        tracing::warn!(
            kept = %kept.display(),
            "moved etcd's files aside, because they get no more writes; backup jobs must use \
             `etcdctl snapshot save`"
        );
    } else {
        // Steps remain only if a takeover has moved `member` and nothing is in its place yet.
        let lacks_placeholder = was_taken_over(&store) && member.symlink_metadata().is_err();
        if !lacks_placeholder {
            return Ok(());
        }
    }

    // One of these two files must exist at all times, because they show that there was a takeover.
    File::create(store.join(TAKEN_OVER))?;
    ignore_missing(fs::remove_file(store.join(PROGRESS)))?;
    File::open(&store)?.sync_all()?;

    write_placeholder(data_dir, PLACEHOLDER_TEXT)
}

fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// A store that is about to be replaced. Its lock keeps servers from opening it.
pub(super) struct Replaced {
    store: PathBuf,
    _lock: File,
}

impl Replaced {
    pub(super) fn lock(store: PathBuf) -> Result<Self> {
        let context = || format!("cannot lock {}", store.display());
        let lock = File::create(store.join(LOCK)).with_context(context)?;
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => {
                bail!(
                    "another kvtool process is using {}: stop it",
                    store.display()
                )
            }
            locked => locked.with_context(context)?,
        }
        Ok(Self { store, _lock: lock })
    }

    /// Moves the store to a new subdirectory of `data_dir`, and logs `reason`.
    pub(super) fn set_aside(self, data_dir: &Path, reason: &str) -> Result<()> {
        let kept = unused_path(data_dir, REPLACED);
        let move_store = || {
            if self.store == data_dir {
                make_directory(&kept).map_err(io::Error::other)?;
                for name in STORE_ENTRIES {
                    ignore_missing(fs::rename(data_dir.join(name), kept.join(name)))?;
                }
            } else {
                fs::rename(&self.store, &kept)?;
            }
            File::open(&kept)?.sync_all()?;
            File::open(data_dir)?.sync_all()
        };
        move_store()
            .with_context(|| format!("{reason}, but {} cannot be moved", self.store.display()))?;

        tracing::warn!(
            kept = %kept.display(),
            reason,
            "moved the previous data aside; delete it when it is no longer needed"
        );
        Ok(())
    }
}

/// Moves the data in `data_dir` aside if the member `name` was removed and added again.
///
/// To replace a member, etcd's runbook removes it from the cluster, deletes its `member` directory
/// and adds it again. That deletion misses kvtool's data, so the server would start with the ID
/// that was removed. The data is therefore moved aside if all of these hold:
///
/// - The server is configured to join an existing cluster.
/// - `member` has neither the placeholder nor a database.
/// - The cluster waits for a new member at this member's peer URLs, with an ID other than the one
///   in the data.
pub(crate) async fn make_way_to_rejoin(
    data_dir: &Path,
    name: &str,
    config: &ClusterConfig,
) -> Result<()> {
    let has_member_files = has_placeholder(data_dir) || data_dir.join(ETCD_DATABASE).exists();
    let Some(store) = store_in(data_dir) else {
        return Ok(());
    };
    if !config.joins || has_member_files || !Raft::is_member(&store) {
        return Ok(());
    }
    let Some(awaited_member) = awaited_id(name, config).await else {
        return Ok(());
    };

    let replaced = Replaced::lock(store)?;
    match Raft::id_in(&replaced.store) {
        // This member has joined, but stopped before it could announce itself.
        Ok(Some(id)) if id == awaited_member => Ok(()),
        // A corrupt log is a common reason to add a member again.
        Ok(_) | Err(StoreError::Unreadable(_)) => {
            replaced.set_aside(data_dir, "this member was added to its cluster again")
        }
        // The server reports the error when it opens the directory.
        Err(_) => Ok(()),
    }
}
