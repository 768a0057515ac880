//! Verifies the files next to the database of a stopped etcd, for `kvtool check`.

use super::wal::Log;
use super::{APPLIED, meta_number};
use crate::bolt::Database;
use anyhow::{Result, bail, ensure};
use bytes::Bytes;
use prost::Message;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The maximum size of a `.snap` file. It holds only the membership and etcd's v2 keys.
const SNAP_BYTES_MAX: u64 = 1 << 30;

/// The contents of a `.snap` file.
#[derive(Clone, PartialEq, Message)]
struct SnapFile {
    #[prost(uint32, tag = "1")]
    checksum: u32,
    #[prost(bytes = "bytes", tag = "2")]
    data: Bytes,
}

/// A file named `NUMBER-INDEX.EXTENSION`. Both numbers are hexadecimal, as in
/// `0000000000000002-00000000000186a1.wal`. Files sort by these fields, in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NumberedFile {
    /// The sequence number of a WAL file, or the term of a `.snap` file.
    number: u64,
    /// The Raft index at which a WAL file starts, or at which a snapshot was taken.
    pub(super) index: u64,
    pub(super) path: PathBuf,
}

/// What a valid WAL contains.
pub(crate) struct Verified {
    pub(crate) files: usize,
    /// Whether a crash has left a partial record at its end, which etcd removes.
    pub(crate) is_torn: bool,
    /// Whether the log starts after entry 0 and no `.snap` file covers the entries before it.
    pub(crate) lacks_snap_file: bool,
}

/// Verifies the WAL and the `.snap` files of the etcd whose database is at `path`. Returns `None`
/// if there is no WAL directory next to it.
///
/// Fails if a file cannot be read or is corrupt, or if the files do not fit together.
pub(crate) fn verify_member(path: &Path, database: &Database) -> Result<Option<Verified>> {
    let directory = path.with_file_name("../wal");
    if !path.ends_with("db") || !directory.is_dir() {
        return Ok(None);
    }

    let directory = directory.canonicalize()?;
    let proxy = path.with_file_name("../../proxy");
    ensure!(
        !proxy.is_dir(),
        "the data directory has both `member` and `proxy`, which etcd refuses: move `proxy` away"
    );

    let files = numbered_files(&directory, "wal")?;
    let shown = directory.display();
    let Some(first_file) = files.first() else {
        bail!("{shown} contains no WAL file");
    };
    let first_index = first_file.index;
    for pair in files.windows(2) {
        let expected = pair[0].number.saturating_add(1);
        ensure!(
            pair[1].number == expected,
            "{shown} lacks WAL file {expected:016x}"
        );
    }

    let log = Log::read(&directory, u64::MAX)?;
    if let Some(anomaly) = &log.anomaly {
        bail!("the WAL in {shown} {anomaly}");
    }
    ensure!(log.member.is_some(), "the WAL in {shown} has no metadata");

    // etcd starts from its last snapshot, and needs the WAL from there on. A snapshot record counts
    // only once its entry is known to be committed.
    let snapshots = log.snapshots.iter().filter(|index| **index <= log.commit);
    let snapshot = snapshots.max().copied().unwrap_or_default();
    ensure!(
        first_index <= snapshot,
        "the WAL in {shown} starts at entry {first_index}, but its last snapshot is of entry \
         {snapshot}: an older WAL file is missing"
    );

    let applied = meta_number(database, APPLIED)?;
    let last = log.last.max(snapshot);
    let committed = applied.max(log.commit);
    ensure!(
        committed <= last,
        "the WAL in {shown} ends at entry {last}, but entry {committed} was committed"
    );

    // The database must have reached that snapshot, with one exception. A member that has stopped
    // just after receiving a snapshot from the leader still has it as a separate file, and replaces
    // its database with that file when it starts.
    let received = path.with_file_name(format!("{snapshot:016x}.snap.db"));
    ensure!(
        applied >= snapshot || received.is_file(),
        "the database has applied entry {applied}, but the WAL in {shown} continues from a \
         snapshot of entry {snapshot}: the database is an older copy"
    );

    let snap_files = numbered_files(&path.with_file_name("."), "snap")?;
    for NumberedFile { path, .. } in &snap_files {
        let is_valid = read_snap_file(path)?.is_some();
        ensure!(is_valid, "{} does not match its checksum", path.display());
    }
    let is_covered = snap_files.iter().any(|file| file.index >= first_index);
    Ok(Some(Verified {
        files: files.len(),
        is_torn: log.torn.is_some(),
        lacks_snap_file: first_index > 0 && !is_covered,
    }))
}

/// Returns the numbered files with this extension, in order.
pub(super) fn numbered_files(directory: &Path, extension: &str) -> io::Result<Vec<NumberedFile>> {
    let parse = |path: PathBuf| {
        let (stem, actual_extension) = path.file_name()?.to_str()?.split_once('.')?;
        if actual_extension != extension {
            return None;
        }
        let (number, index) = stem.split_once('-')?;
        Some(NumberedFile {
            number: u64::from_str_radix(number, 16).ok()?,
            index: u64::from_str_radix(index, 16).ok()?,
            path,
        })
    };

    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        files.extend(parse(entry?.path()));
    }
    files.sort_unstable();
    Ok(files)
}

/// Returns the Raft snapshot in a `.snap` file, or `None` if that is corrupt.
pub(super) fn read_snap_file(path: &Path) -> io::Result<Option<Bytes>> {
    if path.metadata()?.len() > SNAP_BYTES_MAX {
        return Ok(None);
    }
    let file = SnapFile::decode(Bytes::from(fs::read(path)?));
    let is_valid =
        |file: &SnapFile| !file.data.is_empty() && crc32c::crc32c(&file.data) == file.checksum;
    Ok(file.ok().filter(is_valid).map(|file| file.data))
}
