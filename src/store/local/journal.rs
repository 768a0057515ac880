//! Checks the journal of the `local` backend before the engine replays it, and cuts off a torn
//! tail. [`log_file`](super::log_file) explains how that is distinguished from corruption.
//!
//! ```text
//! header   tag 1, item count u32, sequence number u64
//! item     tag 2, value type u8, compression u8, keyspace u64, key length u16,
//!          value length u32, stored length u32, key, value
//! end      tag 3, checksum of the items u64, magic
//! ```
//!
//! Integers are little-endian. Only zeros follow the last batch of a file.

use super::data_dir::DataDir;
use super::engine::COMMIT_KEY;
use super::errors;
use super::flushed::Flushed;
use super::log_file::{Frame, LogFile, corrupt, refusal};
use crate::store::StoreError;
use bytes::Buf;
use lsm_tree::table::filter::standard_bloom::Builder as Filter;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

const HEADER: u8 = 1;
const ITEM: u8 = 2;
const END: u8 = 3;
const HEADER_BYTES: usize = 13;
const MAGIC: &[u8] = b"FJL\x03";
/// No engine counts this far, and it panics at twice this number.
const SEQNO_MAX: u64 = 1 << 62;

/// A batch whose structure is intact.
struct Batch<'a> {
    count: u32,
    seqno: u64,
    items: &'a [u8],
    checksum: u64,
    end: usize,
}

/// Fails if the journal is corrupt or does not continue the tables, and otherwise cuts off a torn
/// tail. `flushed` is the last commit in the tables, if it is known.
pub(super) fn recover(dir: &DataDir, flushed: Option<Flushed>) -> Result<(), StoreError> {
    let failed = |error| errors::io(dir.path(), "checking its journal", &error);
    let files = files(&dir.data()).map_err(failed)?;
    if files.is_empty() {
        let journal = dir.data().join("*.jnl");
        return Err(refusal(format!("{} is missing", journal.display())));
    }
    // The last commit up to which none is missing.
    let mut complete = flushed.map(|flushed| flushed.commit);
    let mut last_seqno = None;
    // The number and path of the previous file, its written length and its last commit.
    let mut previous = None::<(u64, &Path, usize, u64)>;
    for (index, (number, path)) in files.iter().enumerate() {
        let file = LogFile::read(path).map_err(failed)?;
        let mut at = 0;
        // The last commit before `at`. The first batch names it even if that batch is damaged.
        let mut commit = commit_at(&file.bytes, 0).and_then(|first| first.checked_sub(1));
        let before = commit;
        let mut gap = None;
        while let Some(batch) = parse(&file.bytes, at).filter(Batch::is_intact) {
            // The checksum does not cover the sequence number, which orders the versions of a key.
            commit = commit_at(&file.bytes, at);
            let is_skipped =
                |it: Flushed| commit > Some(it.commit) && Some(batch.seqno) <= it.seqno;
            if last_seqno >= Some(batch.seqno)
                || batch.seqno >= SEQNO_MAX
                || flushed.is_some_and(is_skipped)
            {
                return Err(corrupt(path, at, "its batches are out of order"));
            }
            last_seqno = Some(batch.seqno);
            if let (Some(complete), Some(commit)) = (&mut complete, commit) {
                gap = gap.or((commit > *complete + 1).then_some(*complete + 1));
                *complete = commit.max(*complete);
            }
            at = batch.end;
        }
        if let Some((older, path, end, last)) = previous {
            if at > 0 && older + 1 == *number && before > Some(last) {
                return Err(corrupt(path, end, "its last commits are missing"));
            }
            if at == 0 {
                commit = Some(last);
            }
        }
        if let Some(first) = gap {
            let path = path.display();
            return Err(refusal(format!(
                "the journal file before {path} is missing (commit {first} is in no file)"
            )));
        }
        previous = commit.map(|commit| (*number, path.as_path(), at, commit));
        if index + 1 < files.len() {
            if !file.is_blank_from(at) {
                return Err(corrupt(path, at, "a newer journal file follows"));
            }
            continue;
        }
        let commit = commit.or(complete);
        let missing = commit.map_or(0, |commit| dir.acknowledged_commit().saturating_sub(commit));
        if missing > 0 {
            let cause = format!("{missing} acknowledged commits are missing");
            return Err(corrupt(path, at, cause));
        }
        if file.was_synced_after(at, |at| parse(&file.bytes, at).map(Batch::frame)) {
            return Err(corrupt(path, at, "later commits follow"));
        }
        file.cut_tail(at).map_err(failed)?;
    }
    Ok(())
}

/// Returns the journal files with their numbers, oldest first.
fn files(data: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut files = Vec::new();
    for file in fs::read_dir(data)? {
        let file = file?;
        let name = file.file_name();
        let name = name.to_str().and_then(|name| name.strip_suffix(".jnl"));
        let number = name.and_then(|name| name.parse::<u64>().ok());
        files.extend(number.map(|number| (number, file.path())));
    }
    files.sort_unstable();
    Ok(files)
}

impl Batch<'_> {
    fn is_intact(&self) -> bool {
        // The engine uses the same hash for Bloom filters and journal checksums.
        Filter::get_hash(self.items) == self.checksum
    }

    fn frame(self) -> Frame {
        Frame {
            end: self.end,
            // Only a batch that holds nothing but its commit number is written without an fsync.
            is_synced: self.count > 1,
        }
    }
}

/// Returns the batch at the offset `at`, without verifying its checksum.
fn parse(journal: &[u8], at: usize) -> Option<Batch<'_>> {
    let mut rest = journal.get(at..)?.strip_prefix(&[HEADER])?;
    let (count, seqno) = (rest.try_get_u32_le().ok()?, rest.try_get_u64_le().ok()?);
    let items = rest;
    for _ in 0..count {
        take_item(&mut rest)?;
    }
    let items = &items[..items.len() - rest.len()];
    rest = rest.strip_prefix(&[END])?;
    let checksum = rest.try_get_u64_le().ok()?;
    let end = journal.len() - rest.strip_prefix(MAGIC)?.len();
    Some(Batch {
        count,
        seqno,
        items,
        checksum,
        end,
    })
}

/// Removes the first item from `rest`, and returns its key and value.
fn take_item<'a>(rest: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    let mut item = rest.strip_prefix(&[ITEM])?.get(10..)?;
    let key_bytes = item.try_get_u16_le().ok()?;
    item = item.get(4..)?;
    let value_bytes = item.try_get_u32_le().ok()?;
    let (key, item) = item.split_at_checked(key_bytes.into())?;
    let (value, after) = item.split_at_checked(value_bytes as usize)?;
    *rest = after;
    Some((key, value))
}

/// Returns the commit number of the batch at the offset `at`. Its key sorts first.
fn commit_at(journal: &[u8], at: usize) -> Option<u64> {
    let (key, value) = take_item(&mut journal.get(at + HEADER_BYTES..)?)?;
    let number = u64::from_be_bytes(value.try_into().ok()?);
    (key == COMMIT_KEY).then_some(number)
}
