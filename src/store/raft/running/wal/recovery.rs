//! Checks the files of the Raft log before the engine opens them, and cuts off a torn tail.
//! [`log_file`] explains how that is distinguished from corruption.
//!
//! ```text
//! file     magic, version u64, alignment u64 (since version 2), then the batches
//! batch    length u56, compression u8, footer offset u64,
//!          the entries and their CRC (if there are entries), the footer and its CRC
//! ```
//!
//! CRCs are little-endian, and other integers are big-endian. Since version 2, the footer's CRC is
//! XORed with the file number, so the old batches in a reused file are invalid.
//!
//! That value is called the file's *signature* here. The engine has two *queues* of files: one to
//! which it appends, and one to which it has rewritten live entries from old files.
//!
//! The `ACKNOWLEDGED` file in the data directory records the *synced end*: the file number and the
//! offset up to which the append queue is known to have been durable. Damage before that point is
//! corruption, and never a torn tail, because this member may have acknowledged those entries.

use super::extent::LogExtent;
use super::synced_end::SyncedEnd;
use super::{CUT_KEY, store_error};
use crate::store::StoreError;
use crate::store::local::log_file::{self, Frame, LogFile, corrupt};
use crate::store::local::{Acknowledged, sync_directory};
use raft_engine::Engine;
use raft_engine::internals::{FileId, FileNameExt, LogQueue};
use std::fs;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

const MAGIC: &[u8] = b"RAFT-LOG-FILE-HEADER-9986AB3E47F320B394C8E84916EB0ED5";
const VERSION_1: &[u8] = &[0, 0, 0, 0, 0, 0, 0, 1];
/// Version 2 without alignment.
const VERSION_2: &[u8] = &[0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0];
/// The extension of the files that the engine had kept for reuse when it was last closed.
const RESERVED: &str = "reserved";
const BATCH_HEADER_BYTES: usize = 16;
/// The largest footer that is considered in the search for batches behind damage, which tries every
/// offset. A footer takes about three bytes per entry.
const SEARCHED_FOOTER_BYTES_MAX: usize = 16 << 10;
/// The smallest unit that a disk writes.
const SECTOR_BYTES: usize = 512;
/// The synced end of a queue of which nothing is known to be durable. `ACKNOWLEDGED` covers only
/// the append queue, so this always applies to the rewrite queue.
const NOTHING_SYNCED: (u64, u64) = (0, 0);

fn failed(error: io::Error) -> StoreError {
    store_error("being opened", &error.into())
}

fn missing(directory: impl AsRef<Path>, seq: u64) -> StoreError {
    let queue = LogQueue::Append;
    let path = FileId { queue, seq }.build_file_path(directory);
    log_file::refusal(format!("{} is missing", path.display()))
}

/// Fails if the log in `directory`, a subdirectory of the data directory, is corrupt. Otherwise
/// cuts off a torn tail.
pub(super) fn recover(directory: &Path) -> Result<SyncedEnd, StoreError> {
    let data_dir = directory.parent().unwrap_or(directory);
    let acknowledged = Acknowledged::open(data_dir).map_err(failed)?;
    let append_files = live_files(directory, LogQueue::Append)?;
    let rewrite_files = live_files(directory, LogQueue::Rewrite)?;

    let (last_synced, _) = acknowledged.log_end();
    if append_files.is_empty() && last_synced > 0 && directory.is_dir() {
        return Err(missing(directory, last_synced));
    }

    // Nothing is cut until all files have been checked.
    let newest_files = [
        check(&rewrite_files, NOTHING_SYNCED)?,
        check(&append_files, acknowledged.log_end())?,
    ];
    for newest in newest_files.into_iter().flatten() {
        newest.cut_tail(directory).map_err(failed)?;
    }

    Ok(SyncedEnd::new(directory, acknowledged))
}

/// Fails if the open log in `directory` is corrupt, and changes nothing.
pub(super) fn verify(directory: &Path, synced: &SyncedEnd) -> Result<(), StoreError> {
    check(&live_files(directory, LogQueue::Rewrite)?, NOTHING_SYNCED)?;
    let appended = live_files(directory, LogQueue::Append)?;
    check(&appended, synced.acknowledged.log_end()).map(drop)
}

/// Returns the files of a queue, oldest first. The directory does not have to exist.
fn files(directory: &Path, queue: LogQueue) -> io::Result<Vec<(FileId, PathBuf)>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };

    let mut files = Vec::new();
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name();
        let ascii_name = name.to_str().filter(|name| name.is_ascii());
        if let Some(id) = ascii_name.and_then(FileId::parse_file_name)
            && id.queue == queue
        {
            files.push((id, entry.path()));
        }
    }
    files.sort_unstable_by_key(|(id, _)| id.seq);
    Ok(files)
}

/// What the files of a log show, without the engine.
pub(in crate::store::raft) struct LogSurvey {
    /// Whether `ACKNOWLEDGED` names a file. If not, no file counts as later.
    pub(in crate::store::raft) is_acknowledged: bool,
    /// The files up to the one that `ACKNOWLEDGED` names, and the files after it.
    pub(in crate::store::raft) earlier_files: Vec<PathBuf>,
    pub(in crate::store::raft) later_files: Vec<PathBuf>,
    /// Whether the entries of one file do not continue those of the previous one.
    pub(in crate::store::raft) has_gap: bool,
    /// `None` if the log is corrupt, so that its end is unknown.
    pub(in crate::store::raft) extent: Option<LogExtent>,
}

/// Reads the log in `directory`, a subdirectory of the data directory, and changes nothing.
pub(in crate::store::raft) fn survey(directory: &Path) -> io::Result<LogSurvey> {
    let acknowledged = Acknowledged::inspect(directory.parent().unwrap_or(directory));
    let synced = acknowledged.map_or(NOTHING_SYNCED, |acknowledged| acknowledged.log_end());
    let (synced_file, _) = synced;
    let is_acknowledged = synced_file > 0;

    let mut earlier_files = Vec::new();
    let mut later_files = Vec::new();
    for (id, path) in files(directory, LogQueue::Append)? {
        if is_acknowledged && id.seq > synced_file {
            later_files.push(path);
        } else {
            earlier_files.push(path);
        }
    }

    let live = live_files(directory, LogQueue::Append).map_err(io::Error::other)?;
    let mut extent = LogExtent::default();
    let mut is_corrupt = false;
    for (id, path) in &live {
        let file = LogFile::read(path)?;
        let end = add_batches(&mut extent, id.seq, &file.bytes);

        // A crash can tear only the newest file, and only after the synced end. Unreadable bytes
        // anywhere else are corruption. A file that was replaced by an older copy of itself ends
        // cleanly, so it does not count as corrupt here.
        let is_newest = live.last().is_some_and(|(newest, _)| newest == id);
        let may_be_torn = is_newest && (id.seq, end as u64) >= synced;
        if !may_be_torn && !file.is_blank_from(end) {
            is_corrupt = true;
        }
    }

    let is_known = !is_corrupt && extent.owner != 0;
    Ok(LogSurvey {
        is_acknowledged,
        earlier_files,
        later_files,
        has_gap: extent.has_gap && !is_corrupt,
        extent: is_known.then_some(extent),
    })
}

/// Returns the files that the engine reads: those after the last gap in the numbers.
fn live_files(directory: &Path, queue: LogQueue) -> Result<Vec<(FileId, PathBuf)>, StoreError> {
    let mut files = files(directory, queue).map_err(failed)?;
    let mut pairs = files.windows(2);
    let gap = pairs.rposition(|pair| pair[0].0.seq + 1 != pair[1].0.seq);
    Ok(files.split_off(gap.map_or(0, |last_before_gap| last_before_gap + 1)))
}

/// The newest file of a queue, which is the only one that a crash can leave incomplete.
struct NewestFile<'a> {
    path: &'a Path,
    file: LogFile<'a>,
    /// The length of its intact part.
    end: usize,
}

impl NewestFile<'_> {
    fn cut_tail(&self, directory: &Path) -> io::Result<()> {
        if self.end > 0 {
            return self.file.cut_tail(self.end);
        }

        // The file was created, but its header did not reach the disk.
        fs::remove_file(self.path)?;
        sync_directory(directory)
    }
}

/// Checks the files of a queue, which is known to be durable up to the file number and offset
/// `synced`.
fn check(
    files: &[(FileId, PathBuf)],
    synced: (u64, u64),
) -> Result<Option<NewestFile<'_>>, StoreError> {
    let Some(((newest_id, newest_path), older)) = files.split_last() else {
        return Ok(None);
    };

    let mut extent = LogExtent::default();
    for (id, path) in older {
        let file = LogFile::read(path).map_err(failed)?;
        check_older(*id, path, &file, synced)?;
        check_continues(&mut extent, *id, path, &file.bytes)?;
    }

    let file = LogFile::read(newest_path).map_err(failed)?;
    let end = check_newest(*newest_id, newest_path, &file, synced)?;
    check_continues(&mut extent, *newest_id, newest_path, &file.bytes[..end])?;
    Ok(Some(NewestFile {
        path: newest_path,
        file,
        end,
    }))
}

/// Fails unless the whole file is intact. The engine syncs a file before it begins the next one.
fn check_older(
    id: FileId,
    path: &Path,
    file: &LogFile<'_>,
    (synced_file, synced_offset): (u64, u64),
) -> Result<(), StoreError> {
    let (end, _) = intact_part(&file.bytes, id.seq);
    if end == 0 || (end as u64) < file.length {
        return Err(corrupt(path, end, "a newer log file follows"));
    }
    if id.seq == synced_file && (end as u64) < synced_offset {
        return Err(corrupt(path, end, "acknowledged entries are missing"));
    }
    Ok(())
}

/// Adds the intact `bytes` of a file to `extent`, and fails if its entries do not continue those of
/// the earlier files. That happens if one of the files was replaced by an older copy of itself.
fn check_continues(
    extent: &mut LogExtent,
    id: FileId,
    path: &Path,
    bytes: &[u8],
) -> Result<(), StoreError> {
    // The engine rewrote only the entries that were still needed, so those files have gaps.
    if id.queue == LogQueue::Rewrite {
        return Ok(());
    }

    add_batches(extent, id.seq, bytes);
    if extent.has_gap {
        let cause = "its entries do not continue those of the previous log file";
        return Err(corrupt(path, 0, cause));
    }
    Ok(())
}

/// Adds the batches of the file `number` to `extent`, without verifying their entries. Returns the
/// offset after the last one.
fn add_batches(extent: &mut LogExtent, number: u64, bytes: &[u8]) -> usize {
    let Some((mut at, signature)) = parse_header(bytes, number) else {
        return 0;
    };
    while let Some((entries, end)) = parse(bytes, at, signature, usize::MAX) {
        extent.add(&bytes[at + BATCH_HEADER_BYTES + entries.len()..end]);
        at = end;
    }
    at
}

/// Returns the length of the file's intact part. Fails if there is proof that more was synced.
fn check_newest(
    id: FileId,
    path: &Path,
    file: &LogFile<'_>,
    synced: (u64, u64),
) -> Result<usize, StoreError> {
    let (synced_file, _) = synced;
    if id.seq < synced_file {
        return Err(missing(path.with_file_name(""), synced_file));
    }

    let (end, signature) = intact_part(&file.bytes, id.seq);
    if (id.seq, end as u64) < synced {
        return Err(corrupt(path, end, "acknowledged entries are missing"));
    }

    if end == 0 && is_header_corrupt(id, file) {
        return Err(corrupt(path, 0, "its header is invalid"));
    }

    // The bytes after `end` are a torn tail only if the crash came before their sync. Intact
    // batches further on can prove that the log went on after that sync, and then the damage is
    // corruption.
    let frame = |at| {
        let (entries, end) = parse(&file.bytes, at, signature, SEARCHED_FOOTER_BYTES_MAX)?;
        let is_synced = !entries.is_empty();
        Some(Frame { end, is_synced })
    };
    // That proof does not hold for a rewrite, which the engine syncs only after its last batch. A
    // crash can then leave later batches on disk without earlier ones. Rewrite files are not
    // reused, so the sectors that were not written read as zeros.
    let may_be_torn = id.queue == LogQueue::Rewrite && has_hole(&file.bytes, end);
    if !may_be_torn && file.was_synced_after(end, frame) {
        return Err(corrupt(path, end, "later entries follow"));
    }
    Ok(end)
}

/// Returns whether a crash cannot explain why the newest file has no valid header.
fn is_header_corrupt(id: FileId, file: &LogFile<'_>) -> bool {
    // The crash may have come right after the file was created.
    if file.bytes.len() < MAGIC.len() + VERSION_2.len() || file.is_blank_from(0) {
        return false;
    }

    // A header lies within one sector, so a crash leaves it either complete or blank. Data after a
    // blank header is possible only in the first file, because all others have their header synced
    // before they get any batch.
    let has_header = file.bytes.iter().take(SECTOR_BYTES).any(|byte| *byte != 0);
    has_header || id.seq > 1
}

/// Returns whether a sector is blank from the offset `at` on, and a later one is not.
fn has_hole(bytes: &[u8], at: usize) -> bool {
    // The first piece runs from `at` to the next sector boundary, and may be empty.
    let (first, rest) = bytes.split_at(at.next_multiple_of(SECTOR_BYTES).min(bytes.len()));
    let sectors = std::iter::once(&first[at..]).chain(rest.chunks(SECTOR_BYTES));
    let is_blank = |sector: &[u8]| !sector.is_empty() && sector.iter().all(|byte| *byte == 0);
    sectors
        .skip_while(|sector| !is_blank(sector))
        .any(|sector| !is_blank(sector))
}

/// Returns the length of the header and the intact batches after it, which is 0 if the header is
/// invalid, and the signature of the file's batches.
fn intact_part(bytes: &[u8], number: u64) -> (usize, u32) {
    let Some((mut at, signature)) = parse_header(bytes, number) else {
        return (0, number as u32);
    };
    while let Some((entries, end)) = parse(bytes, at, signature, usize::MAX)
        && (entries.is_empty() || matches_crc(entries, 0))
    {
        at = end;
    }
    (at, signature)
}

/// Returns the length of a valid header of the file `number`, and the signature of its batches.
fn parse_header(bytes: &[u8], number: u64) -> Option<(usize, u32)> {
    let (version, signature) = match bytes.strip_prefix(MAGIC)? {
        rest if rest.starts_with(VERSION_2) => (VERSION_2, number as u32),
        // The engine starts a file again in version 1 if it finds the header torn.
        rest if rest.starts_with(VERSION_1) => (VERSION_1, 0),
        _ => return None,
    };
    Some((MAGIC.len() + version.len(), signature))
}

/// Returns the unverified entries and the end of the batch at the offset `at`, if its header and
/// footer are intact.
fn parse(bytes: &[u8], at: usize, signature: u32, footer_max: usize) -> Option<(&[u8], usize)> {
    let rest = bytes.get(at..)?;
    let header = u128::from_be_bytes(*rest.first_chunk()?);
    let length = header >> 72;
    let compression = (header >> 64) as u8;
    let footer_at = header as u64;

    let batch = rest.get(..usize::try_from(length).ok()?)?;
    let (before_footer, footer) = batch.split_at_checked(usize::try_from(footer_at).ok()?)?;
    let entries = before_footer.get(BATCH_HEADER_BYTES..)?;

    // No CRC covers the compression type, and entries are never compressed.
    let is_intact =
        compression == 0 && footer.len() <= footer_max && matches_crc(footer, signature);
    is_intact.then_some((entries, at + batch.len()))
}

/// Returns whether `block` has contents and ends with their CRC, XORed with `signature`.
fn matches_crc(block: &[u8], signature: u32) -> bool {
    block.split_last_chunk().is_some_and(|(contents, stored)| {
        let mut crc = flate2::Crc::new();
        crc.update(contents);
        !contents.is_empty() && crc.sum() ^ signature == u32::from_le_bytes(*stored)
    })
}

/// Removes the files before the engine's first active file. The engine keeps old files for reuse,
/// but leaks them if it crashes before reusing them. It also ignores all files before one that was
/// lost, so this fails if the remaining log is incomplete.
pub(super) fn remove_leaked_files(directory: &Path, engine: &Engine) -> Result<(), StoreError> {
    let queue = LogQueue::Append;
    let (first_active, _) = engine.file_span(queue);
    let is_complete = |group: &u64| {
        let cut = engine.get(*group, CUT_KEY);
        let cut = cut.and_then(|cut| Some(u64::from_be_bytes(*cut.first_chunk()?)));
        cut.is_some_and(|cut| {
            engine
                .first_index(*group)
                .is_none_or(|index| index <= cut + 1)
        })
    };

    let groups = engine.raft_groups();
    if first_active > 1 && (groups.is_empty() || !groups.iter().all(is_complete)) {
        return Err(missing(directory, first_active - 1));
    }

    for (id, path) in files(directory, queue).map_err(failed)? {
        if id.seq < first_active {
            fs::remove_file(path).map_err(failed)?;
        }
    }
    Ok(())
}

/// Returns the size of all files of the log.
pub(super) fn size_bytes(directory: &Path) -> io::Result<u64> {
    let sizes = fs::read_dir(directory)?.map(|entry| Ok(entry?.metadata()?.len()));
    sizes.sum()
}

/// Cuts the files that the engine keeps for reuse down to their headers. `first` is the number of
/// its first active file. The engine has no way to give them up, and it reads them again after a
/// crash.
pub(super) fn empty_reusable_files(
    directory: &Path,
    first: u64,
    synced: &SyncedEnd,
) -> io::Result<()> {
    // After a power loss, an outdated record could point into one of these files.
    synced.acknowledged.sync()?;

    let obsolete = files(directory, LogQueue::Append)?.into_iter();
    let obsolete = obsolete.filter(|(id, _)| id.seq < first);
    // The oldest file goes first, so that a crash leaves no gap between entries.
    let mut paths = Vec::from_iter(obsolete.map(|(_, path)| path));
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.extension() == Some(RESERVED.as_ref()) {
            paths.push(path);
        }
    }

    for path in paths {
        let file = fs::File::options().read(true).write(true).open(path)?;
        let mut header = Vec::new();
        let header_bytes = MAGIC.len() + VERSION_2.len();
        (&file).take(header_bytes as u64).read_to_end(&mut header)?;
        file.set_len(intact_part(&header, 0).0 as u64)?;
        file.sync_all()?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
