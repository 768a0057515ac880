//! Takes over an etcd data directory when kvtool is started in place of etcd.
//!
//! etcd's files are left unchanged, so that a rollback is possible. The keyspace is copied from
//! etcd's database to a subdirectory, which is used from then on.

pub(crate) mod wal;

use super::settings::Backend;
use super::systemd;
use crate::bolt::{BoltError, Database};
use crate::error::Error;
use crate::mvcc::keyspace::BLOB_THRESHOLD_BYTES;
use crate::mvcc::snapshot::{Bump, restore};
use crate::mvcc::tenant::catalog;
use crate::pb::mvccpb::KeyValue;
use crate::server;
use crate::store::Store;
use crate::store::disk::check_room;
use crate::store::local::{
    BlockCache, ETCD_DATABASE, FORMAT, JOURNALS_BYTES, LOCK, TAKEOVER_DIR, foreign_entry,
};
use crate::store::raft::{Members, bootstrap_with_state, removed};
use anyhow::{Context, Result, bail};
use aws_lc_rs::digest::{Digest, SHA256, digest};
use bytes::Bytes;
use prost::Message;
use rustix::fs::{FlockOperation, StatVfs, flock, statvfs};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};
use wal::Log;

/// The subdirectory that holds all of etcd's data.
const MEMBER: &str = "member";
const LOG: &str = "member/wal";
/// The temporary directory of an incomplete takeover.
const OWN_NEW: &str = "kvtool.new";
/// The file in kvtool's directory that records etcd's position at the takeover.
const PROGRESS: &str = "ETCD";
/// The file that marks a restored keyspace. It contains the [restore ID](restore_id) and, if the
/// keyspace replaces an etcd, the digest of that etcd's database when the restore began.
const RESTORED: &str = "RESTORED";
/// Covers the two meta pages of etcd's database, one of which changes with every write transaction.
/// Pages have the machine's page size, at most 64 KiB.
const HEAD_BYTES: u64 = 128 << 10;
/// The bucket of etcd's database that holds all key versions.
const KEYS: &str = "key";
const MEMBERS: &str = "members";
const META: &str = "meta";
const APPLIED: &[u8] = b"consistent_index";
/// The key that holds the term of the last applied entry, since etcd 3.5.
const TERM: &[u8] = b"term";

/// Returns the directory to use for the data directory `given`, after taking over any etcd data in
/// it.
///
/// The etcd must be a single member, unless `is_to_be_alone` (`--force-new-cluster`) is set, and
/// its data must fit in `quota` bytes. `log` is its WAL directory, if that is elsewhere. For a Raft
/// store, `alone` is the ID and membership of the new single-member cluster; as in etcd, the stored
/// membership overrides the flags from then on.
///
/// If `given` contains unrelated files, a new store goes in a subdirectory.
pub(crate) async fn resolve_data_dir(
    given: &Path,
    log: Option<&Path>,
    instance: &str,
    alone: Option<(u64, Members)>,
    is_to_be_alone: bool,
    quota: Option<u64>,
) -> Result<PathBuf> {
    let own = given.join(TAKEOVER_DIR);
    if own.join(FORMAT).is_file() {
        check_etcd_unchanged(given, &own)?;
        return Ok(own);
    }
    if !given.join(ETCD_DATABASE).is_file() {
        // Never start a new store next to the remains of a keyspace, or a link to an unmounted one.
        let mut left = [FORMAT, LOCK, MEMBER].into_iter();
        let is_used = left.any(|name| given.join(name).symlink_metadata().is_ok());
        if given.is_dir()
            && !is_used
            && let Some(file) = foreign_entry(given).map_err(Error::from)?
        {
            tracing::warn!(
                file = %given.join(file).display(),
                kept = %own.display(),
                "the data directory contains unrelated files; using a subdirectory"
            );
            return Ok(own);
        }
        return Ok(given.to_owned());
    }
    if given.join(FORMAT).is_file() {
        bail!(
            "{0} contains both kvtool data and etcd data: move {1} away to keep kvtool's \
             data, or move everything else in {0} away to take over etcd's data",
            given.display(),
            given.join(MEMBER).display()
        );
    }
    let taking = take_over(given, log, instance, alone, is_to_be_alone, quota);
    let taken = systemd::extend_start(taking).await;
    taken.with_context(|| format!("cannot take over the etcd in {}", given.display()))?;
    Ok(own)
}

/// Fails if the directory `given` contains etcd or kvtool data but the remote store lacks the
/// instance. Data is not taken over into a remote store, so the server would start with an empty
/// keyspace.
pub(crate) async fn check_migrated(given: &Path, backend: &Backend, instance: &str) -> Result<()> {
    let own = given.join(TAKEOVER_DIR);
    let is_own = given.join(FORMAT).is_file() || own.join(FORMAT).is_file();
    if !is_own && !given.join(ETCD_DATABASE).is_file() {
        return Ok(());
    }
    let store = server::open_store(backend.clone(), BlockCache::default()).await?;
    let found = catalog::find(&store, instance).await;
    store.close().await.map_err(Error::from)?;
    match found {
        Ok(entry) if entry.revision.is_some() => Ok(()),
        Ok(_) | Err(Error::InstanceNotFound) => bail!(
            "{0} contains a keyspace, but the store has no instance {instance}: start the \
             previous server, run `kvtool snapshot save FILE`, then `kvtool snapshot restore \
             FILE --store fdb --instance {instance}`; or move {0} away to start with an empty \
             keyspace",
            given.display()
        ),
        Err(error) => Err(error.into()),
    }
}

async fn take_over(
    given: &Path,
    log: Option<&Path>,
    instance: &str,
    alone: Option<(u64, Members)>,
    is_to_be_alone: bool,
    quota: Option<u64>,
) -> Result<()> {
    let own = given.join(TAKEOVER_DIR);
    // The directory was emptied or its disk is not mounted. Its data may have been newer than
    // etcd's.
    if own.symlink_metadata().is_ok() {
        bail!(
            "{} exists but has no data. If its disk is not mounted, mount it. Otherwise \
             remove it to take over etcd's data, or move {} away to start or join a cluster \
             without that data",
            own.display(),
            given.join(MEMBER).display()
        );
    }
    let file = File::open(given.join(ETCD_DATABASE))?;
    lock(&file, FlockOperation::NonBlockingLockExclusive)?;
    let bytes = file.metadata()?.len();
    let database = Database::open(file, bytes).map_err(Error::from)?;
    let beside = given.join(LOG);
    let directory = log.unwrap_or(&beside);
    if directory.symlink_metadata().is_err() && has_never_started(&database)? {
        bail!(
            "it has no WAL and an empty database, so it has never bootstrapped or joined a \
             cluster: delete {} to start without it, or set --wal-dir if its WAL is elsewhere",
            given.join(MEMBER).display()
        );
    }
    let written = Log::read(directory)?;
    if !is_to_be_alone {
        check_alone(&database, &written)?;
    }
    let mut progress = progress(&database, written)?;
    if let Some(log) = log {
        // Record an absolute path, because every start checks this file, whatever --wal-dir is
        // then.
        let newest = std::path::absolute(log.join(&progress.log))?;
        progress.log = newest.to_string_lossy().into_owned();
    }
    let new = given.join(OWN_NEW);
    match fs::remove_dir_all(&new) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        // An interrupted takeover starts again from the beginning.
        _ => {}
    }
    tracing::info!(bytes, "reading the etcd database");
    // Keep the database open until the end, because its lock prevents etcd from starting.
    let database = Arc::new(database);
    check_space_in(given, &database, bytes).await?;
    let copied = copy(given, instance, &database, alone, &progress, quota).await;
    if copied.is_err() {
        // The partial copy may have filled the disk. If removal fails too, the first error is more
        // useful.
        let _ = fs::remove_dir_all(&new);
    }
    copied
}

/// Fails unless the disk of `directory`, which need not exist yet, has space for a copy of
/// `database`. `file_bytes` is the size of the database file.
pub(crate) async fn check_space_in(
    directory: &Path,
    database: &Arc<Database>,
    file_bytes: u64,
) -> Result<()> {
    let directory = std::path::absolute(directory)?;
    let found = directory.ancestors().find(|above| above.exists());
    let (disk, read) = (statvfs(found.unwrap_or(&directory))?, database.clone());
    // The check may read the whole database, so it runs on a blocking thread.
    tokio::task::spawn_blocking(move || check_space_for(&read, file_bytes, &disk)).await?
}

/// Fails unless `disk` has space for a copy of `database`, whose file size is `file_bytes`.
fn check_space_for(database: &Database, file_bytes: u64, disk: &StatVfs) -> Result<()> {
    // Until the copy is complete, the latest writes are also in the journals.
    let check = |bytes: u64| check_room(disk, bytes + bytes.min(JOURNALS_BYTES));
    // Outside the journals, nothing is stored more than twice.
    if check(2 * file_bytes).is_ok() {
        return Ok(());
    }
    // Much of the file may be free pages, so measure the actual data.
    let mut bytes = 0;
    let mut current = HashMap::new();
    if let Some(keys) = database.bucket(KEYS).map_err(Error::from)? {
        keys.walk::<Error>(|at, version, _| {
            bytes += at.len() + version.len();
            let KeyValue { key, value, .. } =
                KeyValue::decode(version).map_err(|_| BoltError::Damaged("a key and its value"))?;
            // The newest version is stored again as the current one, except that both share a large
            // value.
            let is_blob = value.len() > BLOB_THRESHOLD_BYTES;
            current.insert(key, if is_blob { 0 } else { version.len() });
            Ok(())
        })?;
    }
    bytes += current.values().sum::<usize>();
    check(bytes as u64)
        .context("the keys are copied with their history; `etcdctl compaction` reduces its size")
}

/// Copies etcd's database to a temporary directory, and renames that when the copy is complete.
async fn copy(
    given: &Path,
    instance: &str,
    database: &Arc<Database>,
    alone: Option<(u64, Members)>,
    progress: &Progress,
    quota: Option<u64>,
) -> Result<()> {
    let new = given.join(OWN_NEW);
    let store = server::open_store(Backend::Raft(new.clone()), BlockCache::default()).await?;
    let restoring = async {
        let restored = restore(&store, instance, database.clone(), Bump::default()).await?;
        if let Some(quota) = quota {
            check_quota(&store, quota).await?;
        }
        anyhow::Ok(restored)
    };
    let restored = restoring.await;
    store.close().await.map_err(Error::from)?;
    let restored = restored?;
    if let Some((id, group)) = alone {
        let path = new.clone();
        let found = move || bootstrap_with_state(&path, id, group).map_err(Error::from);
        tokio::task::spawn_blocking(found).await??;
    }
    let mut note = File::create_new(new.join(PROGRESS))?;
    note.write_all(&serde_json::to_vec(progress)?)?;
    note.sync_all()?;
    File::open(&new)?.sync_all()?;
    fs::rename(&new, given.join(TAKEOVER_DIR))?;
    File::open(given)?.sync_all()?;
    tracing::info!(
        keys = restored.keys,
        revision = restored.revision,
        leases = restored.leases,
        kept = %given.join(MEMBER).display(),
        "took over the etcd keyspace; etcd's files are unchanged"
    );
    Ok(())
}

/// Fails if the data already fills the quota, so that the first write would be rejected.
async fn check_quota(store: &Store, quota: u64) -> Result<()> {
    let measure = async || {
        let usage = store.usage(&Bytes::new()).await.map_err(Error::from);
        usage.map(|usage| usage.live_bytes)
    };
    let mut used = measure().await?;
    if used >= quota {
        // Some of the data may be garbage. If there is no space to reclaim it, it counts as used.
        let _ = store.reclaim().await;
        used = measure().await?;
    }
    if used >= quota {
        bail!(
            "its keys take {used} bytes in kvtool, which stores values of up to \
             {BLOB_THRESHOLD_BYTES} bytes twice, and the quota is {quota}: start with \
             --quota-backend-bytes={}",
            used + quota
        );
    }
    Ok(())
}

/// Fails if the etcd is one of several members or was removed, because its database may lack the
/// other members' writes.
fn check_alone(database: &Database, log: &Log) -> Result<()> {
    let members = match log.initial_members.is_empty() {
        true => members(database)?,
        // Before 3.5, `etcdctl snapshot restore` leaves the snapshot's old members in the database.
        false => log.initial_members.clone(),
    };
    // If the WAL is ahead of the database, the member may have been added only there. `progress`
    // rejects that case.
    let is_whole = log.last <= meta_number(database, APPLIED)?;
    if let Some(id) = log.member
        && is_whole
        && !members.contains(&id)
    {
        bail!(
            "{}; or start with --force-new-cluster to serve its data as a new cluster",
            removed(id)
        );
    }
    if members.len() > 1 {
        bail!(
            "it is one of {} members: stop all of them, find the database with the highest \
             revision (`kvtool snapshot status`), and restore every member from it with \
             `kvtool snapshot restore --initial-cluster`; or, if the others are lost, start \
             this one with --force-new-cluster",
            members.len()
        );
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
    let log = database.with_file_name("../wal");
    let is_etcds = log.is_dir() || database.ends_with(ETCD_DATABASE);
    if !is_etcds || !database.is_file() {
        return Ok(None);
    }
    let taken = database.with_file_name("../..").join(TAKEOVER_DIR);
    // Next to a copied database, a directory with this name may be unrelated, so check the marker
    // file.
    if taken.join(PROGRESS).is_file() {
        bail!(
            "the etcd of {} was taken over, and newer writes are in {}: take a snapshot of \
             that (`kvtool snapshot save`); or, to restore etcd's own data, copy its `member` \
             directory elsewhere and restore from the copy",
            database.display(),
            taken.display()
        );
    }
    if !log.is_dir() {
        bail!(
            "{} belongs to an etcd whose WAL is elsewhere and may contain newer writes: take \
             a snapshot of that etcd (`kvtool snapshot save`), or link its WAL directory at \
             {}",
            database.display(),
            log.display()
        );
    }
    let check = || -> Result<_> {
        let file = File::open(database)?;
        // Several members may be restored from it at once.
        lock(&file, FlockOperation::NonBlockingLockShared)?;
        let bytes = file.metadata()?.len();
        let opened = Database::open(file.try_clone()?, bytes).map_err(Error::from)?;
        progress(&opened, Log::read(&log)?)?;
        Ok(Some(file))
    };
    check().with_context(|| format!("cannot restore the etcd of {}", database.display()))
}

/// Fails if etcd has run in `given` since kvtool's directory `own` was created.
fn check_etcd_unchanged(given: &Path, own: &Path) -> Result<()> {
    let (etcd, ours) = (given.display(), own.display());
    let has_advanced = match fs::read(own.join(PROGRESS)) {
        // There was no takeover: either there was no etcd, or a snapshot was restored next to it.
        Err(error) if error.kind() == ErrorKind::NotFound => has_written_since(own),
        note => {
            let note = note.with_context(|| format!("cannot read {PROGRESS} in {ours}"))?;
            let then: Progress = serde_json::from_slice(&note)
                .with_context(|| format!("{PROGRESS} in {ours} is corrupt"))?;
            then.has_advanced(given)
        }
    };
    if has_advanced.with_context(|| format!("cannot inspect the etcd in {etcd}"))? {
        bail!(
            "the etcd in {etcd} has run since {ours} was created, or was never taken over, \
             so its data is missing there. Stop it, then move {ours} away to take over its \
             current data, or move {etcd}/member away to continue without that data"
        );
    }
    Ok(())
}

/// Returns a digest of the etcd database next to `own` that changes with every write, or `None` if
/// there is no database. The file is not parsed, because its corruption may be the reason for a
/// restore.
pub(crate) fn etcd_digest(own: &Path) -> io::Result<Option<Digest>> {
    let database = match File::open(own.with_file_name(ETCD_DATABASE)) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        database => database?,
    };
    let mut head = Vec::new();
    database.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(Some(digest(&SHA256, &head)))
}

/// Marks `own` as restored from a snapshot. `etcd` is the [digest](etcd_digest) of the adjacent
/// etcd database when the restore began, if there is one. Without this marker, the data is not
/// served in place of that etcd.
pub(crate) fn mark_restored(own: &Path, etcd: Option<&Digest>) -> io::Result<()> {
    let mut note = File::create(own.join(RESTORED))?;
    note.write_all(&rand::random::<u64>().to_be_bytes())?;
    if let Some(etcd) = etcd {
        note.write_all(etcd.as_ref())?;
    }
    note.sync_all()?;
    File::open(own)?.sync_all()
}

/// Returns an ID that is unique to each restore, even of the same snapshot, or `None` if the
/// directory was not restored. Markers from older versions contain only the digest, or nothing.
pub(crate) fn restore_id(own: &Path) -> Result<Option<u64>> {
    match fs::read(own.join(RESTORED)) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        note => {
            let context = || format!("cannot open the data directory {}", own.display());
            let note = note.with_context(context)?;
            let id = note.first_chunk().map(|id| u64::from_be_bytes(*id));
            Ok(Some(id.unwrap_or_default()))
        }
    }
}

/// Returns whether the etcd next to `own` has written to its database, as it does on every start,
/// since the restore. Also returns true if there is an etcd but no restore.
fn has_written_since(own: &Path) -> Result<bool> {
    let Some(etcd) = etcd_digest(own)? else {
        return Ok(false);
    };
    match fs::read(own.join(RESTORED)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        note => Ok(!note?.ends_with(etcd.as_ref())),
    }
}

/// Returns whether the database contains only what etcd creates before it bootstraps or joins a
/// cluster.
fn has_never_started(database: &Database) -> Result<bool, Error> {
    if meta_number(database, APPLIED)? != 0 || !members(database)?.is_empty() {
        return Ok(false);
    }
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
    let log = path.with_file_name("../wal");
    if !path.ends_with("db") || !log.is_dir() {
        return Ok(0);
    }
    let applied = meta_number(database, APPLIED)?;
    Ok(Log::read(&log)?.last.saturating_sub(applied))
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
    let mut found = 0;
    if let Some(meta) = database.bucket(META)? {
        meta.walk::<Error>(|key, value, _| {
            if key == name
                && let Ok(number) = value.try_into()
            {
                found = u64::from_be_bytes(number);
            }
            Ok(())
        })?;
    }
    Ok(found)
}

/// The position of an etcd in its database and WAL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Progress {
    /// The index of the last entry applied to the database.
    applied: u64,
    /// The newest WAL file, as an absolute path if it is elsewhere. `log_bytes` is its written
    /// length.
    log: String,
    log_bytes: u64,
}

impl Progress {
    /// Returns whether the etcd in `given` has written anything since this position. On every
    /// start, etcd appends to its WAL before serving, while the database may be updated later.
    fn has_advanced(&self, given: &Path) -> Result<bool> {
        let file = match File::open(given.join(ETCD_DATABASE)) {
            // The database was deleted to free space, or moved to continue without it.
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            file => file?,
        };
        let mut next = [0; 8];
        let log = File::open(given.join(LOG).join(&self.log));
        match log.and_then(|log| log.read_exact_at(&mut next, self.log_bytes)) {
            Ok(()) if next != [0; 8] => return Ok(true),
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => {}
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error.into()),
        }
        let bytes = file.metadata()?.len();
        let database = Database::open(file, bytes).map_err(Error::from)?;
        Ok(meta_number(&database, APPLIED)? != self.applied)
    }
}

/// Returns the position of a stopped etcd. Fails if its WAL is ahead of its database.
fn progress(database: &Database, log: Log) -> Result<Progress> {
    let applied = meta_number(database, APPLIED)?;
    // A single member has committed, or will commit, every entry in its WAL.
    if log.last > applied {
        // Before 3.5, etcd saves its applied index when it writes keys, but not when it stops.
        let last_write = match meta_number(database, TERM)? {
            0 => " write any key last (`etcdctl put`),",
            _ => "",
        };
        bail!(
            "its database may lack writes: it has applied entry {applied}, but its WAL \
             reaches entry {}. Start that etcd again (with the other members, if any, or with \
             --force-new-cluster if they are lost),{last_write} and stop it with SIGTERM \
             while no client is writing",
            log.last
        );
    }
    Ok(Progress {
        applied,
        log: log.file,
        log_bytes: log.bytes,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
