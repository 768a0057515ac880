//! Checks that a copy of an etcd database fits on the disk or in FoundationDB, and in the quota.

use super::KEYS;
use crate::bolt::{BoltError, Database};
use crate::error::Error;
use crate::mvcc::keyspace::compression::compress;
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, BLOB_THRESHOLD_BYTES};
use crate::pb::mvccpb::KeyValue;
use crate::store::Store;
use crate::store::disk::check_room;
use crate::store::fdb::Fdb;
use crate::store::local::RESTORE_SPARE_BYTES;
use anyhow::{Context, Result, bail};
use bytes::Bytes;
use prost::Message;
use rustix::fs::{StatVfs, statvfs};
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long FoundationDB may take to report the space of a copy that has just been deleted.
const RELEASE_WAIT: Duration = Duration::from_secs(10);
const RELEASE_POLL: Duration = Duration::from_secs(2);

/// Fails unless the disk of `directory`, which need not exist yet, has space for a copy of
/// `database`. `file_bytes` is the size of the database file.
pub(crate) async fn check_space_in(
    directory: &Path,
    database: &Arc<Database>,
    file_bytes: u64,
) -> Result<()> {
    let directory = std::path::absolute(directory)?;
    let nearest_existing = directory.ancestors().find(|ancestor| ancestor.exists());
    let disk = statvfs(nearest_existing.unwrap_or(&directory))?;

    let database = database.clone();
    // The check may read the whole database, so it runs on a blocking thread.
    crate::runtime::task::spawn_blocking(move || check_space_for(&database, file_bytes, &disk))
        .await?
}

/// Fails unless `disk` has space for a copy of `database`, whose file size is `file_bytes`.
pub(super) fn check_space_for(database: &Database, file_bytes: u64, disk: &StatVfs) -> Result<()> {
    let check = |bytes: u64| check_room(disk, bytes + bytes.min(RESTORE_SPARE_BYTES));

    // kvtool stores every version of a key in its history, and the newest once more as the current
    // one. So twice the file's size is always enough, and the database need not be read.
    if check(2 * file_bytes).is_ok() {
        return Ok(());
    }

    // Much of the file may be free pages, so measure the actual data.
    let mut bytes = 0;
    let mut current_bytes_by_key = HashMap::new();
    if let Some(keys) = database.bucket(KEYS).map_err(Error::from)? {
        keys.walk::<Error>(|revision_key, version, _| {
            bytes += revision_key.len() + version.len();
            let KeyValue { key, value, .. } =
                KeyValue::decode(version).map_err(|_| BoltError::Damaged("a key and its value"))?;
            // The newest version is stored again as the current one, except that both share a large
            // value.
            let is_blob = value.len() > BLOB_THRESHOLD_BYTES;
            current_bytes_by_key.insert(key, if is_blob { 0 } else { version.len() });
            Ok(())
        })?;
    }
    bytes += current_bytes_by_key.values().sum::<usize>();

    check(bytes as u64).context(
        "the keys are copied with their history; to discard that, save a snapshot of etcd and \
         then compact it",
    )
}

/// Fails if a copy of `database` would fill FoundationDB, whose other instances would then reject
/// puts. A copy that passes may still run out of space, because only its history is counted.
pub(crate) async fn check_space_in_fdb(fdb: &Fdb, database: &Arc<Database>) -> Result<()> {
    let file_bytes = database.file.metadata()?.len();
    let room_bytes = fdb.room_bytes().await;
    let Some(mut room_bytes) = room_bytes.filter(|room_bytes| *room_bytes < file_bytes) else {
        return Ok(());
    };

    let database = database.clone();
    let measure = move || history_bytes(&database);
    let needed_bytes = crate::runtime::task::spawn_blocking(measure).await??;

    let deadline = Instant::now() + RELEASE_WAIT;
    while room_bytes < needed_bytes {
        if Instant::now() > deadline {
            bail!(
                "not enough space in FoundationDB: the copy needs at least {} MiB, but only {} MiB \
                 are available",
                needed_bytes.div_ceil(1 << 20),
                room_bytes >> 20
            );
        }
        sleep(RELEASE_POLL).await;
        room_bytes = fdb.room_bytes().await.unwrap_or(room_bytes);
    }
    Ok(())
}

/// Returns the size of the keys and values of all versions in `database`, as kvtool stores them.
fn history_bytes(database: &Database) -> Result<u64, Error> {
    let Some(keys) = database.bucket(KEYS)? else {
        return Ok(0);
    };

    let mut bytes = 0;
    keys.walk::<Error>(|revision_key, version, _| {
        let KeyValue { key, value, .. } =
            KeyValue::decode(version).map_err(|_| BoltError::Damaged("a key and its value"))?;
        bytes += revision_key.len() + key.len();
        if value.len() > BLOB_THRESHOLD_BYTES {
            for chunk in value.chunks(BLOB_CHUNK_BYTES) {
                bytes += compress(value.slice_ref(chunk)).len();
            }
        } else {
            bytes += value.len();
        }
        Ok(())
    })?;
    Ok(bytes as u64)
}

/// Fails if the data already fills the quota, so that the first write would be rejected.
pub(super) async fn check_quota(store: &Store, quota: u64) -> Result<()> {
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
