//! Writes JSON Lines so that unfinished output always ends in the middle of a record.
//!
//! The format has no closing bracket, and a closing line would disturb `jq` and `grep`. But every
//! parser rejects half a record. So no write but the last ends between two records, and each is so
//! small that a pipe takes it whole or not at all. That holds even if the process is killed.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::os::fd::AsFd;

/// The most that Linux writes to a pipe atomically.
const PIECE_BYTES_MAX: usize = 4096;
/// The half record that follows the others after a failure.
const UNFINISHED: &[u8] = b"{\"incomplete\":\n";

/// Standard output for JSON Lines. Only [`flush`](Write::flush) completes the output.
pub(crate) struct JsonLines {
    out: File,
    /// The bytes that are held back. There are at most two pieces.
    pending: Vec<u8>,
    /// Whether the bytes that were written end between two records.
    looks_complete: bool,
}

impl JsonLines {
    /// Bypasses the buffer of `io::stdout`, which would write up to the end of a line.
    pub(crate) fn stdout() -> io::Result<Self> {
        Ok(Self {
            out: io::stdout().as_fd().try_clone_to_owned()?.into(),
            pending: Vec::new(),
            looks_complete: false,
        })
    }

    /// Returns whether a cut after `length` pending bytes is next to a line break.
    fn is_between_records(&self, length: usize) -> bool {
        self.pending[..length].ends_with(b"\n") || self.pending[length..].starts_with(b"\n")
    }

    fn write_piece(&mut self) -> io::Result<()> {
        let mut length = self.pending.len().min(PIECE_BYTES_MAX);
        while length < self.pending.len() && self.is_between_records(length) {
            length -= 1;
        }

        let written = self.out.write(&self.pending[..length])?;
        self.looks_complete = self.is_between_records(written);
        self.pending.drain(..written);
        Ok(())
    }

    /// Removes the end of the last record from a file.
    fn shorten(&mut self) -> io::Result<()> {
        let end = self.out.stream_position()?;
        self.out.set_len(end.saturating_sub("}\n".len() as u64))
    }
}

impl Write for JsonLines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        while self.pending.len() > PIECE_BYTES_MAX {
            self.write_piece()?;
        }

        let taken = bytes.len().min(PIECE_BYTES_MAX);
        self.pending.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        while !self.pending.is_empty() {
            self.write_piece()?;
        }
        Ok(())
    }
}

impl Drop for JsonLines {
    fn drop(&mut self) {
        if self.pending.is_empty() {
            return;
        }

        self.pending.extend_from_slice(UNFINISHED);
        // A full disk takes a part of a piece, which may happen to end with a record.
        if self.flush().is_err() && self.looks_complete {
            // The command is already failing, and has nothing else to try.
            let _ = self.shorten();
        }
    }
}
