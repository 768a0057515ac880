//! Checks the journal of a store of an earlier release before it is replayed, and cuts off a torn
//! tail. [`log_file`](super::log_file) explains how that is distinguished from corruption.
//!
//! The journal is a series of numbered files of *batches*, one for each commit. A batch has two
//! numbers. Its *sequence number* is the engine's, and orders the versions of a key. Its *commit
//! number* is kvtool's, is stored as the batch's first item, and grows by exactly one. A gap in the
//! commit numbers therefore shows that a batch was lost. Old batches are flushed to the *tables*,
//! and the journal must hold every commit after the last one there. A batch has this form:
//!
//! ```text
//! header   tag 1, item count u32, sequence number u64
//! item     tag 2, value type u8, compression u8, keyspace u64, key length u16,
//!          value length u32, stored length u32, key, value
//! end      tag 3, checksum of the items u64, magic
//! ```
//!
//! Integers are little-endian. Only zeros follow the last batch of a file.
//!
//! The check keeps track of several commit numbers. In this example, `5.jnl` was lost with commits
//! 10 and 11, and `6.jnl` has just been read:
//!
//! ```text
//! tables   ... 6  7
//! 4.jnl        6  7  8  9
//! 6.jnl                           12  13  (damaged)
//!                 ^     ^  ^   ^      ^
//!                 a     b  c   d      e
//!
//! a   7  Sequence::flushed           the tables end here
//! b   9  PreviousFile::last_commit   the previous file ends here
//! c  10  IntactPart::missing_commit  the first commit that is nowhere
//! d  11  IntactPart::commit_before   this file continues from here
//! e  13  IntactPart::last_commit     this file is intact up to here
//!        Sequence::highest_commit    the greatest of a, b and e
//! ```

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
/// The limit for a plausible sequence number. No store commits this often, so a higher number is
/// corrupt. It must be caught here, because the engine panics at twice this value.
const SEQNO_MAX: u64 = 1 << 62;

/// A batch whose structure can be parsed. Its checksum may still be wrong.
struct Batch<'a> {
    item_count: u32,
    seqno: u64,
    items: &'a [u8],
    checksum: u64,
    /// The offset after the batch.
    end: usize,
}

/// The intact batches at the start of one journal file.
struct IntactPart {
    /// The offset after the last of them.
    end: usize,
    /// The commit that precedes the file's first batch. It is derived from the number in that
    /// batch, so it can be known even if the rest of the batch is damaged.
    commit_before: Option<u64>,
    /// The last commit before `end`.
    last_commit: Option<u64>,
    /// The first commit that is in neither the tables nor the journal up to `end`.
    missing_commit: Option<u64>,
}

/// The file that precedes the one being checked.
struct PreviousFile<'a> {
    number: u64,
    path: &'a Path,
    /// The offset after its last batch.
    end: usize,
    last_commit: u64,
}

/// Follows the batches through all files of the journal.
struct Sequence {
    /// The last commit in the tables. `None` if they are unreadable.
    flushed: Option<Flushed>,
    /// The highest commit in the tables and the batches so far. `None` if the tables are
    /// unreadable.
    highest_commit: Option<u64>,
    last_seqno: Option<u64>,
}

/// Fails if the journal is corrupt or does not continue the tables, and otherwise cuts off a torn
/// tail. `flushed` is the last commit in the tables, if it is known.
///
/// 1. The sequence numbers of the batches ascend.
/// 2. Each file continues the previous one, and the first continues the tables.
/// 3. Only the newest file may be damaged, and only after the last write that was synced.
pub(super) fn recover(dir: &DataDir, flushed: Option<Flushed>) -> Result<(), StoreError> {
    let failed = |error| errors::io(dir.path(), "checking its journal", &error);
    let files = files(&dir.data()).map_err(failed)?;
    let Some((_, newest_path)) = files.last() else {
        let journal = dir.data().join("*.jnl");
        return Err(refusal(format!("{} is missing", journal.display())));
    };

    let mut sequence = Sequence::after(flushed);
    let mut previous: Option<PreviousFile<'_>> = None;
    for (number, path) in &files {
        let file = LogFile::read(path).map_err(failed)?;
        let mut intact = sequence.read(path, &file)?;

        if let Some(previous) = &previous {
            previous.check_is_continued_by(*number, &intact)?;
            if intact.end == 0 {
                // This file has no intact batch, so the journal still ends with the previous one.
                intact.last_commit = Some(previous.last_commit);
            }
        }
        if let Some(commit) = intact.missing_commit {
            let path = path.display();
            return Err(refusal(format!(
                "the journal file before {path} is missing (commit {commit} is in no file)"
            )));
        }

        if path == newest_path {
            let last_commit = intact.last_commit.or(sequence.highest_commit);
            check_tail_is_torn(dir, path, &file, intact.end, last_commit)?;
            file.cut_tail(intact.end).map_err(failed)?;
        } else if !file.is_blank_from(intact.end) {
            return Err(corrupt(path, intact.end, "a newer journal file follows"));
        }

        previous = intact.last_commit.map(|last_commit| PreviousFile {
            number: *number,
            path,
            end: intact.end,
            last_commit,
        });
    }
    Ok(())
}

impl Sequence {
    fn after(flushed: Option<Flushed>) -> Self {
        Self {
            flushed,
            highest_commit: flushed.map(|flushed| flushed.commit),
            last_seqno: None,
        }
    }

    /// Reads the intact batches of the next file, and notes the first gap in their commit numbers.
    /// Fails if they are out of order.
    fn read(&mut self, path: &Path, file: &LogFile<'_>) -> Result<IntactPart, StoreError> {
        let commit_before = commit_at(&file.bytes, 0).and_then(|first| first.checked_sub(1));
        let mut intact = IntactPart {
            end: 0,
            commit_before,
            last_commit: commit_before,
            missing_commit: None,
        };

        while let Some(batch) = parse(&file.bytes, intact.end).filter(Batch::is_intact) {
            let commit = commit_at(&file.bytes, intact.end);
            if !self.is_in_order(batch.seqno, commit) {
                return Err(corrupt(path, intact.end, "its batches are out of order"));
            }
            self.last_seqno = Some(batch.seqno);

            if let (Some(highest), Some(commit)) = (self.highest_commit, commit) {
                if commit > highest + 1 {
                    intact.missing_commit.get_or_insert(highest + 1);
                }
                self.highest_commit = Some(highest.max(commit));
            }
            intact.last_commit = commit;
            intact.end = batch.end;
        }
        Ok(intact)
    }

    /// Returns whether the next batch may have this sequence number. That number orders the
    /// versions of a key, and the checksum does not cover it.
    fn is_in_order(&self, seqno: u64, commit: Option<u64>) -> bool {
        // On replay, the engine skips each batch whose sequence number the tables have reached. If
        // the tables end with commit 7 at sequence number 20, and a flipped bit gives commit 8 the
        // number 5 instead of 21, that commit would be lost without an error.
        let would_be_lost = self.flushed.is_some_and(|flushed| {
            // A batch without a commit number is not known to be new.
            let is_new = commit.is_some_and(|commit| commit > flushed.commit);
            // If there is no table, the engine skips nothing.
            let is_skipped = flushed.seqno.is_some_and(|reached| seqno <= reached);
            is_new && is_skipped
        });

        // The first batch has no predecessor to exceed.
        let ascends = self.last_seqno.is_none_or(|last| last < seqno);
        ascends && seqno < SEQNO_MAX && !would_be_lost
    }
}

impl PreviousFile<'_> {
    /// Fails if this file has lost its last batches. That shows if the next file, which has the
    /// given `number`, begins with commit 12 although this one ends with commit 9, for example. If
    /// the file numbers are not adjacent, a whole file may be missing, which the caller reports.
    fn check_is_continued_by(&self, number: u64, next: &IntactPart) -> Result<(), StoreError> {
        let is_adjacent = next.end > 0 && self.number + 1 == number;
        // If the next file does not begin with a commit number, it cannot show a gap.
        let has_gap = next
            .commit_before
            .is_some_and(|before| before > self.last_commit);
        if is_adjacent && has_gap {
            return Err(corrupt(self.path, self.end, "its last commits are missing"));
        }
        Ok(())
    }
}

/// Fails if there is proof that the newest file was synced beyond `end`, where its intact part
/// ends.
fn check_tail_is_torn(
    dir: &DataDir,
    path: &Path,
    file: &LogFile<'_>,
    end: usize,
    last_commit: Option<u64>,
) -> Result<(), StoreError> {
    let missing = last_commit.map_or(0, |last| dir.acknowledged_commit().saturating_sub(last));
    if missing > 0 {
        let cause = format!("{missing} acknowledged commits are missing");
        return Err(corrupt(path, end, cause));
    }

    if file.was_synced_after(end, |at| parse(&file.bytes, at).map(Batch::frame)) {
        return Err(corrupt(path, end, "later commits follow"));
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
        if let Some(number) = name.and_then(|name| name.parse::<u64>().ok()) {
            files.push((number, file.path()));
        }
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
            // Every batch is synced, unless its only item is the commit number.
            is_synced: self.item_count > 1,
        }
    }
}

/// Returns the batch at the offset `at`, without verifying its checksum.
fn parse(journal: &[u8], at: usize) -> Option<Batch<'_>> {
    let mut unread = journal.get(at..)?.strip_prefix(&[HEADER])?;
    let item_count = unread.try_get_u32_le().ok()?;
    let seqno = unread.try_get_u64_le().ok()?;

    let items = unread;
    for _ in 0..item_count {
        take_item(&mut unread)?;
    }
    let items = &items[..items.len() - unread.len()];

    unread = unread.strip_prefix(&[END])?;
    let checksum = unread.try_get_u64_le().ok()?;
    let end = journal.len() - unread.strip_prefix(MAGIC)?.len();
    Some(Batch {
        item_count,
        seqno,
        items,
        checksum,
        end,
    })
}

/// Removes the first item from `unread`, and returns its key and value.
fn take_item<'a>(unread: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    // The value type, the compression and the keyspace take 10 bytes, and are not needed.
    let mut item = unread.strip_prefix(&[ITEM])?.get(10..)?;
    let key_bytes = item.try_get_u16_le().ok()?;
    // The value length is skipped too, because the stored length says where the item ends.
    item = item.get(4..)?;
    let value_bytes = item.try_get_u32_le().ok()?;
    let (key, item) = item.split_at_checked(key_bytes.into())?;
    let (value, after) = item.split_at_checked(value_bytes as usize)?;
    *unread = after;
    Some((key, value))
}

/// Returns the commit number of the batch at the offset `at`. That number is the value of the
/// batch's first item, because its key sorts before all others.
fn commit_at(journal: &[u8], at: usize) -> Option<u64> {
    let (key, value) = take_item(&mut journal.get(at + HEADER_BYTES..)?)?;
    let number = u64::from_be_bytes(value.try_into().ok()?);
    (key == COMMIT_KEY).then_some(number)
}
