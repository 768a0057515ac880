//! The directory of an etcd, taken over by who is started in its place.
//!
//! What etcd has written stays as it is, so that it can be gone back to. The keyspace is read from its
//! database, and kept in a directory beside it from then on.

mod wal;

use crate::bolt::{BoltError, Database};
use crate::cli::settings::Home;
use crate::error::Error;
use crate::mvcc::keyspace::BLOB_THRESHOLD_BYTES;
use crate::mvcc::snapshot::{Bump, restore};
use crate::mvcc::tenant::catalog;
use crate::pb::mvccpb::KeyValue;
use crate::server;
use crate::store::Store;
use crate::store::disk::check_room;
use crate::store::local::{
    BlockCache, ETCD_DATABASE, FORMAT, JOURNALS_BYTES, LOCK, TAKEN_OVER, stranger,
};
use crate::store::raft::{Members, found_with_state, removed};
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use prost::Message;
use ring::digest::{Digest, SHA256, digest};
use rustix::fs::{FlockOperation, StatVfs, flock, statvfs};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wal::Log;

/// Where in its directory an etcd keeps all that it has, and its log.
const MEMBER: &str = "member";
const LOG: &str = "member/wal";
/// What is kept there instead, while it is not complete.
const OWN_NEW: &str = "kvtool.new";
/// Beside what is kept there: how far that etcd had got.
const PROGRESS: &str = "ETCD";
/// Beside a keyspace that was restored: the [id](restore_id) of the restore, and the digest, when that was begun, of
/// the database of the etcd whose place it takes, if there is one.
const RESTORED: &str = "RESTORED";
/// The first two pages of etcd's database: every transaction that writes changes one of them. They are as large as the
/// machine's, at most 64 KiB.
const HEAD_BYTES: u64 = 128 << 10;
/// In etcd's database: all versions of its keys, who belongs to the cluster, and what was applied of the log.
const KEYS: &str = "key";
const MEMBERS: &str = "members";
const META: &str = "meta";
const APPLIED: &[u8] = b"consistent_index";
/// Beside that since etcd 3.5: the term of that entry.
const TERM: &[u8] = b"term";

/// Where the data is kept for which the directory `given` was named; an etcd's is taken over first,
/// if it was alone, or is to be from now on. Its log may be elsewhere. Where the store has members, `alone`
/// is the only one and its group: from then on the data says who belongs to it, and flags do not, as with etcd.
/// What would fill the server's quota, in bytes, is not taken over. A new store is made below a directory that holds
/// files of others.
pub(crate) async fn home(
    given: &Path,
    log: Option<&Path>,
    instance: &str,
    alone: Option<(u64, Members)>,
    is_to_be_alone: bool,
    quota: Option<u64>,
) -> Result<PathBuf> {
    let own = given.join(TAKEN_OVER);
    if own.join(FORMAT).is_file() {
        check_left_alone(given, &own)?;
        return Ok(own);
    }
    if !given.join(ETCD_DATABASE).is_file() {
        // Nothing new is begun beside what may be left of a keyspace, or a link to one whose disk is not mounted.
        let mut left = [FORMAT, LOCK, MEMBER].into_iter();
        let is_used = left.any(|name| given.join(name).symlink_metadata().is_ok());
        if given.is_dir()
            && !is_used
            && let Some(file) = stranger(given).map_err(Error::from)?
        {
            tracing::warn!(
                file = %given.join(file).display(),
                kept = %own.display(),
                "the data directory holds other files, so the data is kept below it"
            );
            return Ok(own);
        }
        return Ok(given.to_owned());
    }
    if given.join(FORMAT).is_file() {
        bail!(
            "{0} has a keyspace of kvtool's and one of an etcd's: move {1} elsewhere to go on with kvtool's, or \
             everything else in {0} to take over the etcd's",
            given.display(),
            given.join(MEMBER).display()
        );
    }
    let taking = take_over(given, log, instance, alone, is_to_be_alone, quota);
    let taken = server::extend_start(taking).await;
    taken.with_context(|| format!("cannot take over the etcd in {}", given.display()))?;
    Ok(own)
}

/// Refuses to begin an empty keyspace in a store that is elsewhere, where the directory `given` has that of an
/// etcd or a kvtool: nothing is taken over from there.
pub(crate) async fn check_brought(given: &Path, home: &Home, instance: &str) -> Result<()> {
    let own = given.join(TAKEN_OVER);
    let is_own = given.join(FORMAT).is_file() || own.join(FORMAT).is_file();
    if !is_own && !given.join(ETCD_DATABASE).is_file() {
        return Ok(());
    }
    let store = server::open_store(home.clone(), BlockCache::default()).await?;
    let found = catalog::find(&store, instance).await;
    store.close().await.map_err(Error::from)?;
    match found {
        Ok(entry) if entry.revision.is_some() => Ok(()),
        Ok(_) | Err(Error::InstanceNotFound) => bail!(
            "{0} has a keyspace, and the store has none by the name {instance}: start what served it before, \
             take a snapshot (`kvtool snapshot save FILE`), and bring that there with `kvtool snapshot restore \
             FILE --store fdb --instance {instance}`; or move {0} elsewhere to begin with an empty keyspace",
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
    let own = given.join(TAKEN_OVER);
    // It was emptied, or its disk is not mounted: what was there may be newer than what that etcd has.
    if own.symlink_metadata().is_ok() {
        bail!(
            "{} is there and has no data. If its disk is not mounted, mount it; else remove it to take over what that \
             etcd has, or move {} elsewhere to begin, or to join other members, without that",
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
            "it has no log and an empty database, as one that has never founded or joined a cluster: delete {} to \
             begin without it; or, if its log is elsewhere, name that with --wal-dir",
            given.join(MEMBER).display()
        );
    }
    let written = Log::read(directory)?;
    if !is_to_be_alone {
        check_alone(&database, &written)?;
    }
    let mut progress = progress(&database, written)?;
    if let Some(log) = log {
        // It is looked at again at each start, whatever is said of it then.
        let newest = std::path::absolute(log.join(&progress.log))?;
        progress.log = newest.to_string_lossy().into_owned();
    }
    let new = given.join(OWN_NEW);
    match fs::remove_dir_all(&new) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        // One that was cut off begins anew.
        _ => {}
    }
    tracing::info!(bytes, "reading the database of an etcd");
    // Held to the end: until then that etcd does not start.
    let database = Arc::new(database);
    check_room_in(given, &database, bytes).await?;
    let copied = copy(given, instance, &database, alone, &progress, quota).await;
    if copied.is_err() {
        // It may have filled the disk. Should this fail, too, the first error says more.
        let _ = fs::remove_dir_all(&new);
    }
    copied
}

/// Fails unless the disk of a directory, which need not be there yet, has room for a copy of what is in a database,
/// whose file has so many bytes.
pub(crate) async fn check_room_in(
    directory: &Path,
    database: &Arc<Database>,
    file_bytes: u64,
) -> Result<()> {
    let directory = std::path::absolute(directory)?;
    let found = directory.ancestors().find(|above| above.exists());
    let (disk, read) = (statvfs(found.unwrap_or(&directory))?, database.clone());
    // On a thread of its own, as reading waits for the disk.
    tokio::task::spawn_blocking(move || check_room_for(&read, file_bytes, &disk)).await?
}

/// Fails unless a disk has room for a copy of what is in a database, whose file has so many bytes.
fn check_room_for(database: &Database, file_bytes: u64, disk: &StatVfs) -> Result<()> {
    // Until the copy is complete, what was written last is in journals, too.
    let check = |bytes: u64| check_room(disk, bytes + bytes.min(JOURNALS_BYTES));
    // Beside those nothing is there more than twice.
    if check(2 * file_bytes).is_ok() {
        return Ok(());
    }
    // Much of the file may be free, but only who reads all the rest can tell.
    let mut bytes = 0;
    let mut current = HashMap::new();
    if let Some(keys) = database.bucket(KEYS).map_err(Error::from)? {
        keys.walk::<Error>(|at, version, _| {
            bytes += at.len() + version.len();
            let KeyValue { key, value, .. } =
                KeyValue::decode(version).map_err(|_| BoltError::Damaged("a key and its value"))?;
            // The newest version is there as the current one, too, but a large value once for both.
            let is_apart = value.len() > BLOB_THRESHOLD_BYTES;
            current.insert(key, if is_apart { 0 } else { version.len() });
            Ok(())
        })?;
    }
    bytes += current.values().sum::<usize>();
    check(bytes as u64)
        .context("its keys are copied with their history, which `etcdctl compaction` shortens")
}

/// Keeps what is in a database of an etcd in a directory beside it, which is there once it is complete.
async fn copy(
    given: &Path,
    instance: &str,
    database: &Arc<Database>,
    alone: Option<(u64, Members)>,
    progress: &Progress,
    quota: Option<u64>,
) -> Result<()> {
    let new = given.join(OWN_NEW);
    let store = server::open_store(Home::Raft(new.clone()), BlockCache::default()).await?;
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
        let found = move || found_with_state(&path, id, group).map_err(Error::from);
        tokio::task::spawn_blocking(found).await??;
    }
    let mut note = File::create_new(new.join(PROGRESS))?;
    note.write_all(&serde_json::to_vec(progress)?)?;
    note.sync_all()?;
    File::open(&new)?.sync_all()?;
    fs::rename(&new, given.join(TAKEN_OVER))?;
    File::open(given)?.sync_all()?;
    tracing::info!(
        keys = restored.keys,
        revision = restored.revision,
        leases = restored.leases,
        kept = %given.join(MEMBER).display(),
        "took over the keyspace of an etcd; its own files stay as they are"
    );
    Ok(())
}

/// Refuses what a server with this quota would find full at its first write.
async fn check_quota(store: &Store, quota: u64) -> Result<()> {
    let measure = async || {
        let usage = store.usage(&Bytes::new()).await.map_err(Error::from);
        usage.map(|usage| usage.live_bytes)
    };
    let mut used = measure().await?;
    if used >= quota {
        // A part of it may be dead. Where the disk has no room to clear that away, it counts.
        let _ = store.reclaim().await;
        used = measure().await?;
    }
    if used >= quota {
        bail!(
            "its keys take {used} bytes here, where values of up to {BLOB_THRESHOLD_BYTES} bytes are kept twice, and \
             the quota is {quota}: start it with --quota-backend-bytes={}",
            used + quota
        );
    }
    Ok(())
}

/// Refuses an etcd that is one of several members, or that was removed by the others: what they have changed
/// since is not in its database.
fn check_alone(database: &Database, log: &Log) -> Result<()> {
    let members = match log.founders.is_empty() {
        true => members(database)?,
        // `etcdctl snapshot restore` before 3.5 leaves those in the database that the snapshot had.
        false => log.founders.clone(),
    };
    // Else it may have become a member in its log alone, and is refused for that log.
    let is_whole = log.last <= number(database, APPLIED)?;
    if let Some(id) = log.member
        && is_whole
        && !members.contains(&id)
    {
        bail!(
            "{}; or, to serve what it has as a cluster of its own, start it with --force-new-cluster",
            removed(id)
        );
    }
    if members.len() > 1 {
        bail!(
            "it is one of {} members: stop all of them, and make the directory of each anew, \
             out of the database of the one with the highest revision (`kvtool snapshot status` says \
             it), with `kvtool snapshot restore --initial-cluster`; or, if the others are lost, start \
             this one with --force-new-cluster",
            members.len()
        );
    }
    Ok(())
}

/// Keeps an etcd from starting until its database is closed.
fn lock(database: &File, how: FlockOperation) -> Result<()> {
    match flock(database, how) {
        Err(Errno::WOULDBLOCK) => bail!("it is running"),
        locked => locked.context("cannot lock its database"),
    }
}

/// Refuses the database of an etcd that is running, was taken over, or has more in the log beside it. That
/// etcd does not start until the answer is dropped. `None`: it is another file.
pub(crate) fn hold_stopped(database: &Path) -> Result<Option<File>> {
    let log = database.with_file_name("../wal");
    let is_etcds = log.is_dir() || database.ends_with(ETCD_DATABASE);
    if !is_etcds || !database.is_file() {
        return Ok(None);
    }
    let taken = database.with_file_name("../..").join(TAKEN_OVER);
    // Beside a copy, a directory of that name may be anything.
    if taken.join(PROGRESS).is_file() {
        bail!(
            "the etcd of {} was taken over, and what was written since is in {}: take a snapshot of that \
             (`kvtool snapshot save`); or, for what that etcd has itself, copy its directory `member` \
             elsewhere, and restore from there",
            database.display(),
            taken.display()
        );
    }
    if !log.is_dir() {
        bail!(
            "{} is of an etcd whose log is elsewhere, and may have more: take a snapshot of it \
             (`kvtool snapshot save`), or put a link to its log beside it ({})",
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

/// Refuses to go on with what is kept here where an etcd has run beside it since that was begun.
fn check_left_alone(given: &Path, own: &Path) -> Result<()> {
    let (etcd, ours) = (given.display(), own.display());
    let has_gone_on = match fs::read(own.join(PROGRESS)) {
        // Nothing was taken over: there was no etcd, or a snapshot was to be restored beside it.
        Err(error) if error.kind() == ErrorKind::NotFound => has_written_since(own),
        note => {
            let note = note.with_context(|| format!("cannot read {PROGRESS} in {ours}"))?;
            let then: Progress = serde_json::from_slice(&note)
                .with_context(|| format!("{PROGRESS} in {ours} is damaged"))?;
            then.has_gone_on(given)
        }
    };
    if has_gone_on.with_context(|| format!("cannot look at the etcd in {etcd}"))? {
        bail!(
            "the etcd in {etcd} has run since {ours} was begun, or was never taken over: what it has is not there. \
             Stop it, and move {ours} elsewhere to take it over as it is now, or {etcd}/member to go on \
             without that"
        );
    }
    Ok(())
}

/// A digest of the database of the etcd beside `own`, which is another one after each write there; `None`: there is no
/// etcd. Nothing is parsed, for a snapshot may be restored because that database is damaged.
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

/// Notes in `own` that a snapshot was restored there; if beside an etcd, then one that had this [digest](etcd_digest)
/// when that was begun. Without the note it is not served in the place of that etcd.
pub(crate) fn note_restored(own: &Path, etcd: Option<&Digest>) -> io::Result<()> {
    let mut note = File::create(own.join(RESTORED))?;
    note.write_all(&rand::random::<u64>().to_be_bytes())?;
    if let Some(etcd) = etcd {
        note.write_all(etcd.as_ref())?;
    }
    note.sync_all()?;
    File::open(own)?.sync_all()
}

/// Tells apart what was restored to a directory from what was restored at another time, even of the same snapshot;
/// `None`: nothing was. An earlier version has noted the digest alone, or nothing.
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

/// Whether the etcd beside `own` has written to its database, as it does whenever it starts, since a snapshot was
/// restored there; also if none was.
fn has_written_since(own: &Path) -> Result<bool> {
    let Some(etcd) = etcd_digest(own)? else {
        return Ok(false);
    };
    match fs::read(own.join(RESTORED)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        note => Ok(!note?.ends_with(etcd.as_ref())),
    }
}

/// Whether a database has nothing but what an etcd makes before it founds or joins a cluster.
fn has_never_started(database: &Database) -> Result<bool, Error> {
    if number(database, APPLIED)? != 0 || !members(database)?.is_empty() {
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

/// The ids of the members that a database names.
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

/// A number that an etcd keeps beside its keys; 0: it has none by that name.
fn number(database: &Database, name: &[u8]) -> Result<u64, Error> {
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

/// How far an etcd has got.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Progress {
    /// The last entry of its log that its database has.
    applied: u64,
    /// The newest file of its log, with its directory if that is elsewhere, and how much is written of it.
    log: String,
    log_bytes: u64,
}

impl Progress {
    /// Whether the etcd in `given` has written anything since. Whoever starts it has it write to its log,
    /// behind what is there, before it serves; its database may follow later.
    fn has_gone_on(&self, given: &Path) -> Result<bool> {
        let file = match File::open(given.join(ETCD_DATABASE)) {
            // It was deleted, for the room, or moved, to go on without it.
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
        Ok(number(&database, APPLIED)? != self.applied)
    }
}

/// How far an etcd has got that was stopped; an error if its log has more than its database.
fn progress(database: &Database, log: Log) -> Result<Progress> {
    let applied = number(database, APPLIED)?;
    // One who is alone has committed all that is in its log, or will.
    if log.last > applied {
        // Before 3.5 an etcd notes how far it has got when it writes keys, and not when it stops.
        let last_write = match number(database, TERM)? {
            0 => " put any key as the last thing (`etcdctl put`),",
            _ => "",
        };
        bail!(
            "its database may lack writes: it goes to entry {applied}, and its log to {}. Start that etcd once \
             more (if it is one of several, with the others, or with --force-new-cluster if those are \
             lost),{last_write} and stop it with SIGTERM while nobody writes",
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
