//! Recognizes a directory that `etcdutl snapshot restore` has written and no cluster has used.
//!
//! Such a directory is complete even if it is one of several members, so each member can take over
//! its own and they form the cluster that the restore describes.

use super::wal::Log;
use super::{APPLIED, KEYS, LOG, META, has_no_keys, members, meta_number};
use crate::bolt::Database;
use crate::error::Error;
use crate::store::local::ETCD_DATABASE;
use crate::store::raft::{Member, Members, cluster_id};
use crate::upstream::snapshot::ends_with_hash;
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

/// Returns whether the data directory `given` holds an unused restore. `log` is its WAL directory,
/// if that is elsewhere.
pub(super) fn is_in(given: &Path, log: Option<&Path>) -> bool {
    let check = || -> Result<bool> {
        let file = File::open(given.join(ETCD_DATABASE))?;
        let bytes = file.metadata()?.len();
        let applied = meta_number(&Database::open(file, bytes)?, APPLIED)?;
        let log = separate_log(given, log, applied)?;
        let log = Log::read(log.unwrap_or(&given.join(LOG)), applied)?;
        Ok(log.is_restored() && applied == log.last)
    };
    check().unwrap_or(false)
}

/// Returns `flag`, the value of `--wal-dir`, unless the database in `given` was restored with a WAL of
/// its own. The flag then names the WAL of the data that the restore has replaced.
///
/// Fails if either WAL may be that of the database, which has applied the entry `applied`.
pub(super) fn separate_log<'a>(
    given: &Path,
    flag: Option<&'a Path>,
    applied: u64,
) -> Result<Option<&'a Path>> {
    let beside = given.join(LOG);
    let Some(separate) = flag else {
        return Ok(None);
    };
    if !beside.is_dir() {
        return Ok(flag);
    }

    let own = Log::read(&beside, applied)?;
    // An operator may have copied the WAL to another disk, and left the outdated files behind.
    if own.member.is_none() || own.last < applied {
        return Ok(flag);
    }

    // An operator may also have copied the restored WAL there, and etcd has then continued it.
    let continues = |other: Log| {
        other.member == own.member && other.snapshots.contains(&applied) && other.last > own.last
    };
    if own.is_restored() && !Log::read(separate, applied).is_ok_and(continues) {
        return Ok(None);
    }

    ensure!(
        Log::read(separate, applied)?.ends_like(&own),
        "{0} and --wal-dir {1} hold different WALs, and either may belong to its database. If the \
         data directory comes from a backup, start without --wal-dir. If etcd has last run with that \
         flag, move {0} away",
        beside.display(),
        separate.display()
    );
    Ok(flag)
}

/// Fails if the database, whose file has `bytes`, is a backup that the WAL in `directory` would change.
pub(super) fn check_no_replay(
    database: &Database,
    bytes: u64,
    log: &Log,
    directory: &Path,
) -> Result<()> {
    if log.last <= log.applied {
        return Ok(());
    }

    // The first entries of a cluster only add its members. A database that has keys but has applied
    // no more than those entries was therefore restored. The WAL that the same restore has written
    // has a snapshot at the applied index.
    let is_restored = log.applied <= members(database)?.len() as u64 && !has_no_keys(database)?;
    let lacks_own_log = is_restored && !log.snapshots.contains(&log.applied);
    ensure!(
        !ends_with_hash(bytes) && !lacks_own_log,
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
    let own = ids().find(|id| Some(*id) == log.member);
    let own = own.context("its WAL does not list its own member")?;

    let database = database.clone();
    let instance = instance.to_owned();
    let reading =
        crate::runtime::task::spawn_blocking(move || keyspace_digest(&database, &instance));
    let cluster = cluster_id(ids().chain([reading.await??]));
    Ok((own, Members::initial(cluster, &members)))
}

/// Returns what `etcdutl snapshot restore --bump-revision` has added to the revision, or 0. That flag
/// appends a record without a key, at the new revision.
pub(super) fn bump_in(database: &Database) -> Result<i64, Error> {
    let mut newest = 0;
    let mut bump = 0;
    if let Some(keys) = database.bucket(KEYS)? {
        keys.walk::<Error>(|at, record, _| {
            let revision = at
                .first_chunk()
                .map_or(0, |bytes| i64::from_be_bytes(*bytes));
            let step = revision.saturating_sub(std::mem::replace(&mut newest, revision));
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
