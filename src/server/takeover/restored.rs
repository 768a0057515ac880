//! Recognizes a directory that `etcdutl snapshot restore` has written and no cluster has used.
//!
//! Such a directory is complete even if it is one of several members, so each member can take over
//! its own and they form the cluster that the restore describes.

use super::wal::Log;
use super::{APPLIED, KEYS, LOG, META, has_no_keys, members, meta_number};
use crate::bolt::Database;
use crate::copy::upstream::snapshot::ends_with_hash;
use crate::error::Error;
use crate::store::local::ETCD_DATABASE;
use crate::store::raft::{Member, Members, cluster_id};
use anyhow::{Context, Result, ensure};
use aws_lc_rs::digest;
use serde::Deserialize;
use std::fs::File;
use std::path::Path;
use std::sync::Arc;

/// The buckets that hold the keyspace. Of [`META`], only the compaction revisions belong to it.
const BUCKETS: [&str; 7] = [
    "alarm",
    "auth",
    "authRoles",
    "authUsers",
    KEYS,
    "lease",
    META,
];

/// A member, as etcd describes it in a membership change.
#[derive(Deserialize)]
struct Attributes {
    name: String,
    #[serde(rename = "peerURLs")]
    peer_urls: Vec<String>,
}

/// Returns whether `data_dir` holds an unused restore. `wal_dir` is its WAL directory, if that is
/// elsewhere. Files that cannot be read do not count as a restore.
pub(super) fn is_in(data_dir: &Path, wal_dir: Option<&Path>) -> bool {
    let check = || -> Result<bool> {
        let file = File::open(data_dir.join(ETCD_DATABASE))?;
        let bytes = file.metadata()?.len();
        let applied = meta_number(&Database::open(file, bytes)?, APPLIED)?;
        let wal_dir = separate_log(data_dir, wal_dir, applied)?;
        let log = Log::read(wal_dir.unwrap_or(&data_dir.join(LOG)), applied)?;
        Ok(log.is_restored() && applied == log.last)
    };
    check().unwrap_or(false)
}

/// Returns whether `member`, which is etcd's directory under any name, holds an unused restore with
/// its WAL.
pub(super) fn is_unused(member: &Path) -> bool {
    let log = Log::read(&member.join("wal"), u64::MAX);
    let check = |log: Log| -> Result<bool> {
        let file = File::open(member.join("snap/db"))?;
        let bytes = file.metadata()?.len();
        let applied = meta_number(&Database::open(file, bytes)?, APPLIED)?;
        Ok(log.is_restored() && applied == log.last)
    };
    log.and_then(check).unwrap_or(false)
}

/// Decides which WAL belongs to the database in `data_dir`, which has applied the entry `applied`.
///
/// There can be two WALs: the default one in `member/wal`, and the one in `wal_dir`, the value of
/// `--wal-dir`. The result is:
///
/// - `None`, which stands for the default WAL, if the flag is not set. The same holds if a restore
///   wrote the default WAL and the other one does not continue it. The flag then still names the
///   WAL of the data that the restore has replaced.
/// - `wal_dir`, if the default WAL is missing or outdated, or if both end with the same records.
/// - An error in all other cases, because either WAL may be the right one.
pub(super) fn separate_log<'a>(
    data_dir: &Path,
    wal_dir: Option<&'a Path>,
    applied: u64,
) -> Result<Option<&'a Path>> {
    let default_dir = data_dir.join(LOG);
    let Some(wal_dir) = wal_dir else {
        return Ok(None);
    };
    if !default_dir.is_dir() {
        return Ok(Some(wal_dir));
    }

    let default_log = Log::read(&default_dir, applied)?;
    // An operator may have copied the WAL to another disk, and left the outdated files behind. A
    // WAL that is empty, or ends before the database's last entry, cannot be the current one.
    if default_log.member.is_none() || default_log.last < applied {
        return Ok(Some(wal_dir));
    }

    // A restore writes the default WAL, so `wal_dir` usually still holds the WAL from before it.
    // But an operator may also have copied the restored WAL there, and etcd has then continued it.
    let continues_restore = |other: Log| {
        other.member == default_log.member
            && other.snapshots.contains(&applied)
            && other.last > default_log.last
    };
    if default_log.is_restored() && !Log::read(wal_dir, applied).is_ok_and(continues_restore) {
        return Ok(None);
    }

    ensure!(
        Log::read(wal_dir, applied)?.ends_like(&default_log),
        "{0} and --wal-dir {1} hold different WALs, and either may belong to its database. If the \
         data directory comes from a backup, start without --wal-dir. If etcd has last run with that \
         flag, move {0} away",
        default_dir.display(),
        wal_dir.display()
    );
    Ok(Some(wal_dir))
}

/// Fails if the database is a backup that the WAL in `directory` would change. `file_bytes` is the
/// size of the database file.
///
/// An operator may put a backup in the place of `member/snap/db` and leave the old WAL. Applying
/// that WAL would repeat the writes that the operator meant to undo. A backup is recognized by the
/// hash at the end of a snapshot file, or by the low applied index that a restore sets.
pub(super) fn check_no_replay(
    database: &Database,
    file_bytes: u64,
    log: &Log,
    directory: &Path,
) -> Result<()> {
    if log.last <= log.applied {
        return Ok(());
    }

    // The first entries of a cluster only add its members. A database of three members that has
    // keys but has applied at most entry 3 was therefore restored. The WAL that the same restore
    // has written has a snapshot at the applied index, so a WAL without one is from other data.
    let is_restored = log.applied <= members(database)?.len() as u64 && !has_no_keys(database)?;
    let lacks_own_log = is_restored && !log.snapshots.contains(&log.applied);
    ensure!(
        !ends_with_hash(file_bytes) && !lacks_own_log,
        "its database is a backup, and the WAL in {} would apply {} other entries to it. To serve \
         the backup, move the data directory away, and write a new one with `etcdutl snapshot \
         restore`. If those entries are wanted, copy the data directory, and then start and stop \
         etcd to apply them",
        directory.display(),
        log.last - log.applied
    );
    Ok(())
}

/// Returns this member's ID and the membership of a restored cluster. The cluster ID depends on the
/// data, so members that were restored from different snapshots reject each other.
pub(super) async fn cluster(
    database: &Arc<Database>,
    log: &Log,
    instance: &str,
) -> Result<(u64, Members)> {
    let mut members = Vec::new();
    for added in &log.initial_members {
        let attributes = serde_json::from_slice(&added.context);
        let Attributes { name, peer_urls } = attributes.context("its WAL has an invalid member")?;
        members.push(Member {
            id: added.member,
            name,
            peer_urls,
            ..Member::default()
        });
    }

    let ids = || members.iter().map(|member| member.id);
    let own_id = ids().find(|id| Some(*id) == log.member);
    let own_id = own_id.context("its WAL does not list its own member")?;

    let database = database.clone();
    let instance = instance.to_owned();
    let digest_task =
        crate::runtime::task::spawn_blocking(move || keyspace_digest(&database, &instance));
    // The digest counts as one more member ID, which makes the cluster ID depend on it.
    let cluster = cluster_id(ids().chain([digest_task.await??]));
    Ok((own_id, Members::initial(cluster, &members)))
}

/// Returns what `etcdutl snapshot restore --bump-revision` has added to the revision, or 0.
///
/// That flag appends an empty record at the new revision. So if the last record is empty, the bump
/// is its distance from the record before it. For example, a key at revision 800 and then an empty
/// record at 1,800 mean a bump of 1,000.
pub(super) fn bump_in(database: &Database) -> Result<i64, Error> {
    let mut previous_revision = 0;
    let mut bump = 0;
    if let Some(keys) = database.bucket(KEYS)? {
        keys.walk::<Error>(|revision_key, record, _| {
            let revision = revision_key
                .first_chunk()
                .map_or(0, |bytes| i64::from_be_bytes(*bytes));
            let step = revision.saturating_sub(previous_revision);
            previous_revision = revision;
            bump = if record.is_empty() { step.max(0) } else { 0 };
            Ok(())
        })?;
    }
    Ok(bump)
}

/// Returns a digest of the records that are taken over. The files themselves differ between
/// members, because bbolt places pages in no fixed order.
fn keyspace_digest(database: &Database, instance: &str) -> Result<u64, Error> {
    let mut hash = digest::Context::new(&digest::SHA256);
    // Each item is preceded by its length, so that `ab`, `c` and `a`, `bc` have different digests.
    let mut add = |bytes: &[u8]| {
        hash.update(&(bytes.len() as u64).to_be_bytes());
        hash.update(bytes);
    };

    add(instance.as_bytes());
    for name in BUCKETS {
        add(name.as_bytes());
        let Some(bucket) = database.bucket(name)? else {
            continue;
        };
        bucket.walk::<Error>(|key, value, _| {
            if name != META || key.ends_with(b"CompactRev") {
                add(key);
                add(value);
            }
            Ok(())
        })?;
    }

    let hash = hash.finish();
    let first = hash.as_ref().first_chunk();
    Ok(first.map_or(0, |first| u64::from_be_bytes(*first)))
}
