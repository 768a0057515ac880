//! Finds out whether etcd's files in a data directory hold anything that kvtool's data lacks.
//!
//! Suppose that an operator rolls back to etcd after a takeover, and later starts kvtool again.
//! Serving kvtool's old data would silently drop everything that etcd has written in between. So
//! kvtool records the state of etcd's files when its data takes their place, and compares them with
//! that record at each start:
//!
//! - A takeover records etcd's position, as a [`Progress`].
//! - A restore of a snapshot next to etcd's files records a digest of etcd's database.

use super::wal::Log;
use super::{APPLIED, LOG, MEMBER, PROGRESS, TAKEN_OVER, meta_number, restored};
use crate::bolt::Database;
use crate::error::Error;
use crate::store::local::{ETCD_DATABASE, FORMAT, TAKEOVER_DIR};
use anyhow::{Context, Result, anyhow};
use aws_lc_rs::digest::{Digest, SHA256, digest};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// The file that marks a restored keyspace. It contains the [restore ID](restore_id) and, if the
/// keyspace replaces an etcd, the digest of that etcd's database when the restore began.
pub(super) const RESTORED: &str = "RESTORED";
/// Marks a restored store that has found another cluster among the servers in `--initial-cluster`.
pub(super) const REFUSED: &str = "REFUSED";
/// How much of etcd's database goes into its digest. This covers the two meta pages, one of which
/// changes with every write transaction. Pages have the machine's page size, at most 64 KiB.
const HEAD_BYTES: u64 = 128 << 10;

/// How etcd's files relate to kvtool's data in the same data directory.
pub(super) enum Neighbor {
    /// There is no etcd database.
    Absent,
    /// kvtool's data was copied from these files, or was restored to replace them.
    Copied,
    /// The files may be those that were taken over, or another restore that resembles them.
    Uncertain,
    /// etcd has run since, or its files were replaced or never taken over.
    Different,
}

/// Returns the directory of kvtool's data, if there is any. It is the subdirectory `kvtool` after a
/// takeover, and otherwise `data_dir` itself.
pub(crate) fn store_in(data_dir: &Path) -> Option<PathBuf> {
    let mut candidates = [data_dir.join(TAKEOVER_DIR), data_dir.to_owned()].into_iter();
    candidates.find(|candidate| candidate.join(FORMAT).is_file())
}

/// Returns whether kvtool's directory `store` has taken the place of an etcd.
pub(super) fn was_taken_over(store: &Path) -> bool {
    store.join(PROGRESS).is_file() || store.join(TAKEN_OVER).is_file()
}

/// Compares etcd's files in `data_dir` with kvtool's data in `store`, which is that directory or
/// its subdirectory.
pub(super) fn neighbor(data_dir: &Path, store: &Path) -> Result<Neighbor> {
    compare(data_dir, store)
        .with_context(|| format!("cannot inspect the etcd in {}", data_dir.display()))
}

fn compare(data_dir: &Path, store: &Path) -> Result<Neighbor> {
    let database = match fs::metadata(data_dir.join(ETCD_DATABASE)) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Neighbor::Absent);
        }
        database => database?,
    };
    // A takeover always uses the subdirectory, so this store was not copied from etcd's files.
    if store == data_dir {
        return Ok(Neighbor::Different);
    }

    let progress_path = store.join(PROGRESS);
    let contents = match fs::read(&progress_path) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return compare_without_position(store);
        }
        contents => contents.with_context(|| format!("cannot read {}", progress_path.display()))?,
    };
    let at_takeover: Progress = serde_json::from_slice(&contents)
        .with_context(|| format!("{} is corrupt", progress_path.display()))?;
    if at_takeover.has_advanced(data_dir)? {
        return Ok(Neighbor::Different);
    }

    // The position is unchanged. But every restore for the same members has the same position,
    // whatever its keys. If the takeover was of a restore and this is one too, only a database that
    // is newer than the record suggests a second restore. That is no proof, because copying the
    // whole directory can change the times too.
    let is_newer = database.modified()? > fs::metadata(&progress_path)?.modified()?;
    let log = data_dir.join(LOG).join(&at_takeover.log);
    if is_newer && restored::is_in(data_dir, log.parent()) {
        return Ok(Neighbor::Uncertain);
    }
    Ok(Neighbor::Copied)
}

/// Compares etcd's database with a `store` that has no record of etcd's position. Either a takeover
/// has finished moving etcd's files aside, or a snapshot was restored next to them.
fn compare_without_position(store: &Path) -> Result<Neighbor> {
    // Once etcd's files have been moved aside, any database in their place is a new one.
    if store.join(TAKEN_OVER).exists() || has_written_since_restore(store)? {
        return Ok(Neighbor::Different);
    }
    Ok(Neighbor::Copied)
}

/// Returns the error for etcd files in `data_dir` that may differ from kvtool's data in `store`.
pub(super) fn conflict(data_dir: &Path, store: &Path) -> anyhow::Error {
    let member = data_dir.join(MEMBER);
    let member = member.display();
    let etcd = data_dir.display();
    let ours = store.display();

    if store == data_dir {
        return anyhow!(
            "{etcd} contains both kvtool data and etcd data: move {member} away to keep kvtool's \
             data, or move everything else in {etcd} away to take over etcd's data"
        );
    }
    anyhow!(
        "the etcd in {etcd} has run since {ours} was created, or was restored or never \
         taken over, so its data may be missing there. Stop it, then move {ours} away to \
         take over its current data, or move {member} away to continue without that data"
    )
}

/// Fails if etcd's files next to the data in `store` may hold other data, which the server would
/// ignore. Warns if they are merely outdated.
pub(crate) fn check_beside(store: &Path) -> Result<()> {
    if !store.join(FORMAT).is_file() {
        return Ok(());
    }

    let is_subdirectory = store.ends_with(TAKEOVER_DIR) && was_taken_over(store);
    let data_dir = match store.parent() {
        Some(parent) if is_subdirectory => parent,
        _ => store,
    };
    match neighbor(data_dir, store)? {
        Neighbor::Absent => {}
        Neighbor::Copied => tracing::warn!(
            directory = %data_dir.join(MEMBER).display(),
            "etcd's files lack all writes since the takeover: move them away, so that no backup \
             job copies them"
        ),
        Neighbor::Uncertain | Neighbor::Different => return Err(conflict(data_dir, store)),
    }
    Ok(())
}

/// Returns a digest of the etcd database next to `store` that changes with every write, or `None`
/// if there is no database. The file is not parsed, because its corruption may be the reason for a
/// restore.
pub(crate) fn etcd_digest(store: &Path) -> io::Result<Option<Digest>> {
    let database = match File::open(store.with_file_name(ETCD_DATABASE)) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        database => database?,
    };

    let mut head = Vec::new();
    database.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(Some(digest(&SHA256, &head)))
}

/// Marks `store` as restored from a snapshot. `etcd` is the [digest](etcd_digest) of the adjacent
/// etcd database when the restore began, if there is one. Without this marker, the data is not
/// served in place of that etcd.
pub(crate) fn mark_restored(store: &Path, etcd: Option<&Digest>) -> io::Result<()> {
    let mut marker = File::create(store.join(RESTORED))?;
    marker.write_all(&rand::random::<u64>().to_be_bytes())?;
    if let Some(etcd) = etcd {
        marker.write_all(etcd.as_ref())?;
    }
    marker.sync_all()?;
    File::open(store)?.sync_all()
}

/// Returns an ID that is unique to each restore, even of the same snapshot, or `None` if the
/// directory was not restored. Markers from older versions contain only the digest, or nothing.
pub(crate) fn restore_id(store: &Path) -> Result<Option<u64>> {
    match fs::read(store.join(RESTORED)) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        marker => {
            let context = || format!("cannot open the data directory {}", store.display());
            let marker = marker.with_context(context)?;
            let id = marker.first_chunk().map(|id| u64::from_be_bytes(*id));
            Ok(Some(id.unwrap_or_default()))
        }
    }
}

/// Returns whether `store` has the [`REFUSED`] marker.
pub(crate) fn was_refused(store: &Path) -> bool {
    store.join(REFUSED).exists()
}

/// Creates or removes the [`REFUSED`] marker.
pub(crate) fn set_refused(store: &Path, is_refused: bool) -> Result<()> {
    let marker = store.join(REFUSED);
    let changed = match (was_refused(store), is_refused) {
        (false, true) => fs::write(&marker, ""),
        (true, false) => fs::remove_file(&marker),
        _ => return Ok(()),
    };
    let synced = changed.and_then(|()| File::open(store)?.sync_all());
    synced.with_context(|| format!("cannot update {}", marker.display()))
}

/// Returns whether the etcd next to `store` has written to its database, as it does on every start,
/// since the restore. Also returns true if there is an etcd but no restore.
fn has_written_since_restore(store: &Path) -> Result<bool> {
    let Some(etcd) = etcd_digest(store)? else {
        return Ok(false);
    };
    match fs::read(store.join(RESTORED)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        marker => Ok(!marker?.ends_with(etcd.as_ref())),
    }
}

/// The position of an etcd in its database and WAL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Progress {
    /// The index of the last entry applied to the database.
    pub(super) applied: u64,
    /// The newest WAL file, as an absolute path if it is outside of the data directory.
    pub(super) log: String,
    /// The length of the written part of that file.
    pub(super) log_bytes: u64,
    /// The length field of a torn record after that part, or 0.
    #[serde(default)]
    pub(super) torn: u64,
}

impl Progress {
    pub(super) fn of(log: &Log) -> Self {
        Self {
            applied: log.applied,
            log: log.file.clone(),
            log_bytes: log.bytes,
            torn: log.torn.unwrap_or(0),
        }
    }

    /// Returns whether the etcd in `data_dir` has written anything since this position. On every
    /// start, etcd appends to its WAL before serving, while the database may be updated later.
    pub(super) fn has_advanced(&self, data_dir: &Path) -> Result<bool> {
        let file = match File::open(data_dir.join(ETCD_DATABASE)) {
            // The database was deleted to free space, or moved to continue without it.
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            file => file?,
        };

        // A new record would have overwritten what followed the written part of the WAL: zeros, or
        // the length field of a torn record.
        let mut next_length = [0; 8];
        let log = File::open(data_dir.join(LOG).join(&self.log));
        match log.and_then(|log| log.read_exact_at(&mut next_length, self.log_bytes)) {
            Ok(()) if u64::from_le_bytes(next_length) != self.torn => return Ok(true),
            Ok(()) => {}
            // The WAL ends there or is gone, so only the database can show a change.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => {}
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error.into()),
        }

        let bytes = file.metadata()?.len();
        let database = Database::open(file, bytes).map_err(Error::from)?;
        Ok(meta_number(&database, APPLIED)? != self.applied)
    }
}
