//! Takes over an etcd data directory when kvtool is started in place of etcd.
//!
//! The keyspace is copied from etcd's database to a subdirectory, which is used from then on.
//! etcd's files are moved aside unchanged, so that a rollback is possible (ADR 15).
//!
//! etcd's data has two parts. Its *database* (`member/snap/db`) holds the keys, and the index of
//! the last Raft entry that was applied to them. Its write-ahead log, or *WAL* (`member/wal`), may
//! have later entries. A takeover copies the database and then applies those entries.
//!
//! [`resolve_data_dir`] is the entry point at every start. The submodules are:
//!
//! - `wal`: reads etcd's write-ahead log.
//! - `verify`: checks that log for `kvtool check`.
//! - `replay`: applies the entries of that log that etcd's database lacks.
//! - `v2`: finds the keys of etcd's v2 API, which prevent a takeover.
//! - `volume`: checks that the copy stays on etcd's volume.
//! - `space`: checks that the copy fits.
//! - `restored`: recognizes what `etcdutl snapshot restore` has written.
//! - `neighbor`: compares etcd's files with kvtool's data next to them.
//! - `replace`: moves aside etcd's files, and kvtool's data once an operator has replaced it.

mod neighbor;
mod replace;
mod replay;
mod restored;
mod space;
mod v2;
mod verify;
mod volume;
pub(crate) mod wal;

pub(crate) use neighbor::{
    check_beside, etcd_digest, mark_restored, restore_id, set_refused, store_in, was_refused,
};
pub(crate) use replace::{
    check_placeholder, keep_etcd_out, make_way_to_rejoin, mark_as_used, tie_placeholder_to_restore,
    untie_placeholder,
};
pub(crate) use space::{check_space_in, check_space_in_fdb};
pub(crate) use verify::verify_member;

use super::settings::Backend;
use crate::advice::{Advice, Explanation, Procedure};
use crate::bolt::{BoltError, Database};
use crate::error::Error;
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::snapshot::{Bump, restore, set_floor, set_pending_bump};
use crate::mvcc::tenant::catalog;
use crate::server;
use crate::server::process::systemd;
use crate::store::local::{
    BlockCache, ETCD_DATABASE, FORMAT, LOCK, TAKEOVER_DIR, foreign_entry, is_unfinished_restore,
};
use crate::store::raft::{Members, bootstrap_in_term};
use anyhow::{Context, Result, bail, ensure};
use neighbor::{Neighbor, Progress, conflict, neighbor, was_taken_over};
use replace::Replaced;
use replay::{Unapplied, apply_with_etcd};
use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;
use space::check_quota;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wal::Log;

/// The subdirectory that holds all of etcd's data.
const MEMBER: &str = "member";
/// The usual place of etcd's write-ahead log in its data directory.
const LOG: &str = "member/wal";
/// The directory of etcd's Raft snapshots.
const RAFT_SNAPSHOTS: &str = "member/snap";
/// The temporary directory of an incomplete takeover.
const OWN_NEW: &str = "kvtool.new";
/// The file in kvtool's directory that records etcd's position at the takeover. It exists until
/// etcd's files have been moved aside.
const PROGRESS: &str = "ETCD";
/// The empty file that replaces [`PROGRESS`] once etcd's files have been moved aside.
const TAKEN_OVER: &str = "TAKEN_OVER";
/// The bucket of etcd's database that holds all key versions.
const KEYS: &str = "key";
/// The bucket that lists the cluster's members.
const MEMBERS: &str = "members";
/// The bucket with etcd's metadata.
const META: &str = "meta";
/// The key in [`META`] with the index of the last Raft entry that the database has applied.
const APPLIED: &[u8] = b"consistent_index";

/// Why etcd's data may lack writes that clients have seen.
///
/// If a client has seen revision 900 and the data ends at 800, new writes would reuse the revisions
/// in between, and a watch that resumes from 900 would miss them. So the copy records the loss, and
/// the revision is raised when the instance is first opened.
enum Loss {
    /// `etcdutl snapshot restore --bump-revision` has added this amount to the revision, and no
    /// cluster has used the data since.
    Bumped(i64),
    /// `--force-new-cluster` removes other members, which may have had later writes.
    Forced,
}

impl Loss {
    /// Returns `None` if nothing shows that writes are missing.
    fn of(
        database: &Database,
        etcd_log: &Log,
        unapplied: &Unapplied,
        is_to_be_alone: bool,
    ) -> Result<Option<Self>> {
        if etcd_log.is_restored() {
            let bump = restored::bump_in(database)?;
            if bump > 0 {
                return Ok(Some(Self::Bumped(bump)));
            }
        }

        if is_to_be_alone && check_alone(database, etcd_log, unapplied).is_err() {
            return Ok(Some(Self::Forced));
        }
        Ok(None)
    }
}

/// Returns the directory of the store in `data_dir`, after taking over any etcd data in it.
///
/// The etcd must be a single member or freshly restored, unless `is_to_be_alone`
/// (`--force-new-cluster`) is set. A restored etcd replaces any kvtool data in the directory.
///
/// The data must fit in `quota` bytes. `wal_dir` is its WAL directory, if that is elsewhere. For a
/// Raft store, `single_member` is the ID and membership of the new single-member cluster; as in
/// etcd, the stored membership overrides the flags from then on.
///
/// - If kvtool has a store there already, that store is used, unless etcd's files differ from it.
///   Files that differ replace the store if they are a fresh restore, and are an error otherwise.
/// - If there is only etcd's data, it is taken over.
/// - If there is neither, a new store goes there, or in a subdirectory if it has unrelated files.
pub(crate) async fn resolve_data_dir(
    data_dir: &Path,
    wal_dir: Option<&Path>,
    instance: &str,
    single_member: Option<(u64, Members)>,
    is_to_be_alone: bool,
    quota: Option<u64>,
) -> Result<PathBuf> {
    check_placeholder(data_dir)?;
    let takeover_dir = data_dir.join(TAKEOVER_DIR);
    if let Some(store) = store_in(data_dir) {
        match neighbor(data_dir, &store)? {
            Neighbor::Absent | Neighbor::Copied => {
                replace::check_only_store(data_dir, &store)?;
                replace::warn_of_removed_member(data_dir, &store);
                if store == takeover_dir {
                    volume::warn_if_separate(data_dir);
                    replace::retire_etcd(data_dir);
                }
                replace::restrict_access(data_dir);
                return Ok(store);
            }
            // An operator who follows etcd's restore runbook replaces `member`, and expects the
            // backup to be served. That intent is clear only if there was a `member` to replace.
            Neighbor::Different if restored::is_in(data_dir, wal_dir) => ensure!(
                replace::had_member(&store),
                "{0} holds a restored backup, and a script may have restored it only because that \
                 directory was missing; kvtool's data in {1} may be newer. To keep kvtool's data, \
                 move the files in {0} away but keep the directory. To serve the backup, move \
                 everything else in {2} away",
                data_dir.join(MEMBER).display(),
                store.display(),
                data_dir.display()
            ),
            Neighbor::Different | Neighbor::Uncertain => return Err(conflict(data_dir, &store)),
        }
    } else if !data_dir.join(ETCD_DATABASE).is_file() {
        return directory_for_new_store(data_dir);
    }

    let takeover = take_over(
        data_dir,
        wal_dir,
        instance,
        single_member,
        is_to_be_alone,
        quota,
    );
    let result = systemd::extend_start(takeover).await;
    result.with_context(|| format!("cannot take over the etcd in {}", data_dir.display()))?;

    replace::retire_etcd(data_dir);
    replace::restrict_access(data_dir);
    Ok(takeover_dir)
}

/// Returns where a store goes in `data_dir`, which has no complete data of kvtool or etcd.
/// Fails if kvtool has used that directory before.
fn directory_for_new_store(data_dir: &Path) -> Result<PathBuf> {
    // Opening such a directory fails, with advice for that case.
    if is_unfinished_restore(data_dir) {
        return Ok(data_dir.to_owned());
    }

    let takeover_dir = data_dir.join(TAKEOVER_DIR);
    if replace::has_placeholder(data_dir) {
        bail!(
            "kvtool has used {}, but it has no data there now. If a disk for {} is not \
             mounted, mount it. Otherwise remove {} to start or join a cluster without that \
             data",
            data_dir.display(),
            takeover_dir.display(),
            data_dir.join(MEMBER).display()
        );
    }

    // A subdirectory is used only to keep clear of unrelated files. It must not be used next to the
    // remains of a keyspace, or a link to an unmounted one, where it would hide that data is
    // missing.
    let mut remains = [FORMAT, LOCK, MEMBER].into_iter();
    let is_used = remains.any(|name| data_dir.join(name).symlink_metadata().is_ok());
    if data_dir.is_dir()
        && !is_used
        && let Some(file) = foreign_entry(data_dir).map_err(Error::from)?
    {
        tracing::warn!(
            file = %data_dir.join(file).display(),
            kept = %takeover_dir.display(),
            "the data directory contains unrelated files; using a subdirectory"
        );
        replace::restrict_access(data_dir);
        return Ok(takeover_dir);
    }
    Ok(data_dir.to_owned())
}

/// Fails if the directory `data_dir` contains etcd or kvtool data but the remote store lacks the
/// instance. Data is not taken over into a remote store, so the server would start with an empty
/// keyspace.
pub(crate) async fn check_migrated(
    data_dir: &Path,
    backend: &Backend,
    instance: &str,
) -> Result<()> {
    if store_in(data_dir).is_none() && !data_dir.join(ETCD_DATABASE).is_file() {
        return Ok(());
    }

    let store = server::open_store(backend.clone(), BlockCache::default()).await?;
    let found = catalog::find(&store, instance).await;
    store.close().await.map_err(Error::from)?;
    match found {
        Ok(entry) if entry.revision.is_some() => {
            tracing::warn!(
                directory = %data_dir.display(),
                "the data directory contains a keyspace that is not served: do not back it up, \
                 and restore snapshots with `kvtool snapshot restore --store fdb`"
            );
            Ok(())
        }
        Ok(_) | Err(Error::InstanceNotFound) => bail!(
            "{0} contains a keyspace, but the store has no instance {instance}: start the \
             previous server, run `kvtool snapshot save FILE`, then `kvtool snapshot restore \
             FILE --store fdb --instance {instance}`; or move {0} away to start with an empty \
             keyspace",
            data_dir.display()
        ),
        Err(error) => Err(error.into()),
    }
}

/// Copies the etcd in `data_dir` to kvtool's subdirectory. [`resolve_data_dir`] explains the
/// arguments.
///
/// 1. etcd's database and any store that it replaces are locked until the end, so that no server
///    can use them.
/// 2. The database and the WAL must belong together, and no other member may have writes that they
///    lack, unless the operator gives those up. There must be no keys of the v2 API.
/// 3. The copy is built in a temporary directory. An interrupted takeover starts from the beginning.
/// 4. The replaced store is moved aside, and the copy takes its place, only once that copy is
///    complete and synced.
async fn take_over(
    data_dir: &Path,
    wal_dir: Option<&Path>,
    instance: &str,
    single_member: Option<(u64, Members)>,
    is_to_be_alone: bool,
    quota: Option<u64>,
) -> Result<()> {
    check_not_emptied(data_dir)?;
    volume::check_same(data_dir)?;

    let replaced = store_in(data_dir).map(Replaced::lock).transpose()?;
    let file = File::open(data_dir.join(ETCD_DATABASE))?;
    lock(&file, FlockOperation::NonBlockingLockExclusive)?;
    let bytes = file.metadata()?.len();
    // Keep the database open until the end, because its lock prevents etcd from starting.
    let database = Arc::new(Database::open(file, bytes).map_err(Error::from)?);

    let applied = meta_number(&database, APPLIED)?;
    let separate_wal_dir = restored::separate_log(data_dir, wal_dir, applied)?;
    let etcd_log = read_wal(data_dir, separate_wal_dir, &database, bytes, applied)?;
    v2::check_no_keys(data_dir, &etcd_log.v2_writes)?;
    let unapplied = Unapplied::of(&etcd_log)?;

    let loss = Loss::of(&database, &etcd_log, &unapplied, is_to_be_alone)?;
    let is_restored_cluster = etcd_log.is_restored() && etcd_log.initial_members.len() > 1;
    let cluster = if is_to_be_alone {
        single_member
    } else if single_member.is_some() && is_restored_cluster {
        // The store uses Raft, and each member of a fresh restore has all the data. So each takes
        // over its own directory, and together they form the restored cluster.
        Some(restored::cluster(&database, &etcd_log, instance).await?)
    } else {
        check_alone(&database, &etcd_log, &unapplied)?;
        single_member
    };
    let term = first_term(cluster.as_ref(), &etcd_log, is_to_be_alone);
    let progress = progress_of(&etcd_log, separate_wal_dir)?;

    let copy_dir = data_dir.join(OWN_NEW);
    remove_interrupted_copy(&copy_dir)?;
    tracing::info!(bytes, "reading the etcd database");
    check_space_in(data_dir, &database, bytes).await?;

    let copying = async {
        copy(data_dir, instance, &database, unapplied, loss, quota).await?;
        finish_copy(&copy_dir, cluster, term, &progress).await
    };
    let copied = copying.await;
    if copied.is_err() {
        // The partial copy may have filled the disk. If removal fails too, the first error is more
        // useful.
        let _ = fs::remove_dir_all(&copy_dir);
    }
    copied?;

    if let Some(replaced) = replaced {
        replaced.set_aside(data_dir, "a restored etcd directory replaces kvtool's data")?;
    }
    fs::rename(&copy_dir, data_dir.join(TAKEOVER_DIR))?;
    File::open(data_dir)?.sync_all()?;

    replace::remove_earlier_restores(data_dir);
    let kept = replace::retired_path(data_dir);
    tracing::info!(
        kept = %kept.display(),
        "took over the etcd keyspace; etcd's files are unchanged"
    );
    Ok(())
}

/// Returns the Raft term in which the copy starts as a member of `cluster`.
///
/// Clients such as Patroni ignore a server whose term is below one that they have seen. So a single
/// member continues from etcd's term. After a restore or `--force-new-cluster`, the previous
/// cluster may have reached a higher term than this WAL shows, so one is derived from the clock.
fn first_term(cluster: Option<&(u64, Members)>, etcd_log: &Log, is_to_be_alone: bool) -> u64 {
    // A restored cluster of several members has a new ID. Its members start at different times, and
    // one that took a later term from the clock would disturb the leader.
    if cluster.is_some_and(|(_, membership)| membership.members.len() > 1) {
        return 0;
    }

    if etcd_log.is_restored() || is_to_be_alone {
        return etcd_log.term.max(recovery_term());
    }
    etcd_log.term
}

/// Deletes what an interrupted takeover has left in `copy_dir`, if anything.
fn remove_interrupted_copy(copy_dir: &Path) -> Result<()> {
    match fs::remove_dir_all(copy_dir) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

/// Fails if kvtool's subdirectory of `data_dir` exists without a store. It was emptied or its disk
/// is not mounted, and its data may have been newer than etcd's.
fn check_not_emptied(data_dir: &Path) -> Result<()> {
    let takeover_dir = data_dir.join(TAKEOVER_DIR);
    if takeover_dir.symlink_metadata().is_ok() && !takeover_dir.join(FORMAT).is_file() {
        bail!(
            "{} exists but has no data. If its disk is not mounted, mount it. Otherwise \
             remove it to take over etcd's data, or move {} away to start or join a cluster \
             without that data",
            takeover_dir.display(),
            data_dir.join(MEMBER).display()
        );
    }
    Ok(())
}

/// Reads the WAL of the etcd in `data_dir`, from `separate_wal_dir` if it is elsewhere, and checks
/// that it may be applied to `database`. `bytes` is the size of the database file, and `applied` is
/// the index of the last entry in the database.
fn read_wal(
    data_dir: &Path,
    separate_wal_dir: Option<&Path>,
    database: &Database,
    bytes: u64,
    applied: u64,
) -> Result<Log> {
    let default_wal_dir = data_dir.join(LOG);
    let directory = separate_wal_dir.unwrap_or(&default_wal_dir);
    if directory.symlink_metadata().is_err() && has_never_started(database)? {
        bail!(
            "it has no WAL and an empty database, so it has never bootstrapped or joined a \
             cluster: move {} away to start without it, or set --wal-dir if its WAL is elsewhere",
            data_dir.join(MEMBER).display()
        );
    }

    let etcd_log = Log::read(directory, applied)?;
    restored::check_no_replay(database, bytes, &etcd_log, directory)?;
    if etcd_log.torn.is_some() {
        tracing::warn!(
            file = %directory.join(&etcd_log.file).display(),
            offset = etcd_log.bytes,
            "ignoring a torn record at the end of etcd's WAL, as etcd would"
        );
    }
    Ok(etcd_log)
}

/// Returns etcd's position, by which later starts can tell whether it has run again.
fn progress_of(etcd_log: &Log, separate_wal_dir: Option<&Path>) -> Result<Progress> {
    let mut progress = Progress::of(etcd_log);
    if let Some(directory) = separate_wal_dir {
        // Record an absolute path, because every start checks this file, whatever --wal-dir is
        // then.
        let newest = std::path::absolute(directory.join(&progress.log))?;
        progress.log = newest.to_string_lossy().into_owned();
    }
    Ok(progress)
}

/// Makes the copy a member of `cluster`, if there is one, and records etcd's position.
async fn finish_copy(
    copy_dir: &Path,
    cluster: Option<(u64, Members)>,
    term: u64,
    progress: &Progress,
) -> Result<()> {
    if let Some((id, cluster)) = cluster {
        let path = copy_dir.to_owned();
        let bootstrap = move || bootstrap_in_term(&path, id, cluster, term).map_err(Error::from);
        crate::runtime::task::spawn_blocking(bootstrap).await??;
    }

    let mut progress_file = File::create_new(copy_dir.join(PROGRESS))?;
    progress_file.write_all(&serde_json::to_vec(progress)?)?;
    progress_file.sync_all()?;
    File::open(copy_dir)?.sync_all()?;
    Ok(())
}

/// Copies etcd's database to a temporary directory, and applies the rest of its WAL there.
async fn copy(
    data_dir: &Path,
    instance: &str,
    database: &Arc<Database>,
    unapplied: Unapplied,
    loss: Option<Loss>,
    quota: Option<u64>,
) -> Result<()> {
    let copy_dir = data_dir.join(OWN_NEW);
    let store = server::open_for_restore(Backend::Raft(copy_dir)).await?;
    let restoring = async {
        let restored = restore(&store, instance, database.clone(), Bump::default()).await?;
        tracing::info!(
            keys = restored.keys,
            revision = restored.revision,
            leases = restored.leases,
            "copied the etcd database"
        );
        unapplied.apply(&store, instance).await?;

        let layout = catalog::layout(&store, instance).await?;
        match loss {
            Some(Loss::Bumped(bump)) => set_pending_bump(&store, &layout, bump).await?,
            Some(Loss::Forced) => set_floor(&store, &layout, 0).await?,
            None => {}
        }
        if let Some(quota) = quota {
            check_quota(&store, quota).await?;
        }
        anyhow::Ok(())
    };
    let restored = restoring.await;
    store.close().await.map_err(Error::from)?;
    restored
}

/// Fails if the etcd is one of several members or was removed, because its database may lack the
/// other members' writes.
fn check_alone(database: &Database, log: &Log, unapplied: &Unapplied) -> Result<()> {
    let mut members = if log.initial_members.is_empty() {
        members(database)?
    } else {
        // Before 3.5, `etcdctl snapshot restore` leaves the snapshot's old members in the database.
        log.initial_members
            .iter()
            .map(|added| added.member)
            .collect()
    };
    unapplied.change_members(&mut members);

    if let Some(id) = log.member
        && !members.contains(&id)
    {
        bail!(
            "{}; or start with --force-new-cluster to serve its data, without any later \
             writes, as a new cluster",
            crate::store::StoreError::Removed(id)
        );
    }
    if members.len() > 1 {
        let restore = Procedure::new("To move the whole cluster")
            .step(
                "stop all members with SIGTERM, because after a crash the latest writes are only \
                 in a WAL",
            )
            .step("find the database with the highest revision, with `kvtool snapshot status`")
            .step("restore every member from it, with `kvtool snapshot restore --initial-cluster`");
        let force = Procedure::new("If the others are lost")
            .step("start this one with --force-new-cluster")
            .discarding("any writes that only they have");
        let advice = Advice::new(format!("it is one of {} members", members.len()));
        bail!(Explanation::from(advice.offer(restore).offer(force)));
    }
    Ok(())
}

/// Locks etcd's database, which prevents etcd from starting until the file is closed.
fn lock(database: &File, how: FlockOperation) -> Result<()> {
    match flock(database, how) {
        Err(Errno::WOULDBLOCK) => bail!("it is running"),
        locked => locked.context("cannot lock its database"),
    }
}

/// Locks the database of a stopped etcd until the returned file is dropped. Returns `None` if the
/// file is not in an etcd data directory.
///
/// Fails if the etcd is running, was taken over, or has a WAL that is ahead of its database.
pub(crate) fn hold_stopped(database: &Path) -> Result<Option<File>> {
    let wal_dir = database.with_file_name("../wal");
    let is_etcds = wal_dir.is_dir() || database.ends_with(ETCD_DATABASE);
    if !is_etcds || !database.is_file() {
        return Ok(None);
    }

    // A backup job may have copied the database to a place with an unrelated directory named
    // `kvtool`. So that directory counts only if it has the files that a takeover writes.
    let takeover_dir = database.with_file_name("../..").join(TAKEOVER_DIR);
    if was_taken_over(&takeover_dir) {
        bail!(
            "the etcd of {} was taken over, and newer writes are in {}: take a snapshot of \
             that (`kvtool snapshot save`); or, to restore etcd's own data, copy its `member` \
             directory elsewhere and restore from the copy",
            database.display(),
            takeover_dir.display()
        );
    }

    if !wal_dir.is_dir() {
        bail!(
            "{} belongs to an etcd whose WAL is elsewhere and may contain newer writes: take \
             a snapshot of that etcd (`kvtool snapshot save`), or link its WAL directory at \
             {}",
            database.display(),
            wal_dir.display()
        );
    }

    let check = || -> Result<_> {
        let file = File::open(database)?;
        // The lock is shared, because several members may be restored from this file at once.
        lock(&file, FlockOperation::NonBlockingLockShared)?;
        let bytes = file.metadata()?.len();
        let opened = Database::open(file.try_clone()?, bytes).map_err(Error::from)?;
        check_applied(&Log::read(&wal_dir, meta_number(&opened, APPLIED)?)?)?;
        Ok(Some(file))
    };
    check().with_context(|| format!("cannot restore the etcd of {}", database.display()))
}

/// Returns whether the database contains only what etcd creates before it bootstraps or joins a
/// cluster.
fn has_never_started(database: &Database) -> Result<bool, Error> {
    if meta_number(database, APPLIED)? != 0 || !members(database)?.is_empty() {
        return Ok(false);
    }
    has_no_keys(database)
}

fn has_no_keys(database: &Database) -> Result<bool, Error> {
    let mut is_empty = true;
    if let Some(keys) = database.bucket(KEYS)? {
        keys.walk::<Error>(|_, _, _| {
            is_empty = false;
            Ok(())
        })?;
    }
    Ok(is_empty)
}

/// Returns how many entries of the WAL next to the etcd database at `path` are not applied to it, or
/// 0 if there is no WAL.
pub(crate) fn unapplied_entries(path: &Path, database: &Database) -> Result<u64> {
    let wal_dir = path.with_file_name("../wal");
    if !path.ends_with("db") || !wal_dir.is_dir() {
        return Ok(0);
    }

    let applied = meta_number(database, APPLIED)?;
    // Only the last index is needed. With `u64::MAX` as the applied index, no entry is kept in
    // memory.
    let log = Log::read(&wal_dir, u64::MAX)?;
    Ok(log.last.saturating_sub(applied))
}

/// Returns the member IDs in the database.
fn members(database: &Database) -> Result<Vec<u64>, Error> {
    let mut members = Vec::new();
    if let Some(bucket) = database.bucket(MEMBERS)? {
        bucket.walk::<Error>(|key, _, _| {
            let id = std::str::from_utf8(key).ok();
            let id = id.and_then(|id| u64::from_str_radix(id, 16).ok());
            members.push(id.ok_or(BoltError::Damaged("the id of a member"))?);
            Ok(())
        })?;
    }
    Ok(members)
}

/// Returns a number from etcd's `meta` bucket, or 0 if it is missing.
fn meta_number(database: &Database, name: &[u8]) -> Result<u64, Error> {
    let mut result = 0;
    if let Some(meta) = database.bucket(META)? {
        meta.walk::<Error>(|key, value, _| {
            if key == name
                && let Ok(number) = value.try_into()
            {
                result = u64::from_be_bytes(number);
            }
            Ok(())
        })?;
    }
    Ok(result)
}

/// Fails if the WAL of a stopped etcd is ahead of its database.
fn check_applied(log: &Log) -> Result<()> {
    if log.last > log.applied {
        bail!(apply_with_etcd(format!(
            "its database may lack writes: it has applied entry {}, but its WAL reaches entry {}",
            log.applied, log.last
        )));
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
