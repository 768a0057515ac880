//! Distinguishes a torn write from corruption in a file of the Raft log or of the journal.
//!
//! Both engines truncate a file at the first batch that they cannot read, which would erase the
//! acknowledged writes behind it. So the files are checked before an engine opens them.
//!
//! A power loss damages only what was written after the last fsync, but in any way, because sectors
//! reach the disk in any order. Damage is therefore corruption only if there is proof that it lies
//! before an fsync. There are three kinds of proof: a newer file exists, `ACKNOWLEDGED` covers the
//! damaged batch, or [the batches behind it](LogFile::was_synced_after) show an fsync. ADR 42 gives
//! the reasons.

use crate::advice::Advice;
use crate::advice::procedures::replace_member;
use crate::store::StoreError;
use std::fmt::Display;
use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// The unit in which the zeros at the end of a file are skipped.
const CHUNK_BYTES: usize = 64 << 10;

/// The extent of a batch. Its payload may be damaged.
pub(in crate::store) struct Frame {
    /// The offset after the batch.
    pub(in crate::store) end: usize,
    /// Whether the writer always syncs such a batch before it writes the next one.
    pub(in crate::store) is_synced: bool,
}

/// The contents of one log file.
pub(in crate::store) struct LogFile<'a> {
    path: &'a Path,
    /// The contents, without most of the preallocated zeros.
    pub(in crate::store) bytes: Vec<u8>,
    /// The length of the file, including those zeros.
    pub(in crate::store) length: u64,
}

impl<'a> LogFile<'a> {
    pub(in crate::store) fn read(path: &'a Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();

        // Find the end of the data by skipping chunks of zeros backward from the end of the file.
        let zeros = vec![0; CHUNK_BYTES];
        let mut chunk = vec![0; CHUNK_BYTES];
        let mut end = length;
        while let Some(start) = end.checked_sub(CHUNK_BYTES as u64) {
            file.read_exact_at(&mut chunk, start)?;
            if chunk != zeros {
                break;
            }
            end = start;
        }

        // Keep one more chunk, because the last batch may itself end in zeros.
        let end = length.min(end + CHUNK_BYTES as u64);
        let mut bytes = Vec::with_capacity(end as usize);
        file.take(end).read_to_end(&mut bytes)?;
        Ok(Self {
            path,
            bytes,
            length,
        })
    }

    /// Returns whether only zeros follow the offset `at`.
    pub(in crate::store) fn is_blank_from(&self, at: usize) -> bool {
        self.bytes.iter().skip(at).all(|byte| *byte == 0)
    }

    /// Returns whether the file proves an fsync after the offset `at` was written. It does if a
    /// batch that is always synced starts there or later, and another batch follows that one.
    /// `frame` returns the batch that starts at an offset, if there is one.
    pub(in crate::store) fn was_synced_after(
        &self,
        mut at: usize,
        frame: impl Fn(usize) -> Option<Frame>,
    ) -> bool {
        let mut previous_is_synced = false;
        while at < self.bytes.len() {
            match frame(at) {
                Some(_) if previous_is_synced => return true,
                Some(frame) => {
                    at = frame.end;
                    previous_is_synced = frame.is_synced;
                }
                // No batch starts here, so search for the next one byte by byte.
                None => at += 1,
            }
        }
        false
    }

    /// Removes everything from the offset `at` on, and makes the rest durable.
    pub(in crate::store) fn cut_tail(&self, at: usize) -> io::Result<()> {
        if !self.is_blank_from(at) {
            tracing::warn!(
                file = %self.path.display(),
                offset = at,
                "discarding the end of a log file, which a crash left incomplete"
            );
        }

        let file = OpenOptions::new().write(true).open(self.path)?;
        if (at as u64) < self.length {
            file.set_len(at as u64)?;
        }

        // A killed process may have left a batch unsynced. It must be durable before the next one
        // is written, or that one would prove an fsync that never happened.
        file.sync_all()
    }
}

/// Returns the error for a log file that is corrupt at the offset `at`.
pub(in crate::store) fn corrupt(path: &Path, at: usize, cause: impl Display) -> StoreError {
    let file = path.display();
    refusal(format_args!("{file} is corrupt at offset {at} ({cause})"))
}

/// Returns the error for a log that has lost data, with the ways to recover.
pub(in crate::store) fn refusal(problem: impl Display) -> StoreError {
    let advice = Advice::new(format!("{problem}, and the log was left unchanged"))
        .offer(replace_member(
            "If other members of the cluster are available",
            None,
        ))
        .note(
            "Otherwise restore a backup to a new directory, or see \"Recover from a corrupt log\" \
             in docs/guides/recovery.md",
        );
    StoreError::Unreadable(advice.into())
}
