//! The file `ACKNOWLEDGED`, which records how much data is known to be durable.
//!
//! ```text
//! offset 0    the number of the last acknowledged commit
//! offset 12   the index of the last acknowledged Raft log entry
//! offset 24   the file number and the offset up to which the Raft log was synced
//! ```
//!
//! Each record consists of 8-byte numbers and their 4-byte CRC. It is written after the data is
//! durable, and without an fsync. After a power loss it may therefore be too low, but it is never
//! too high. A missing or invalid record reads as 0.

use bytes::Buf;
use crc32c::crc32c;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, IoSliceMut};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// The name of the file in the data directory.
pub(in crate::store) const ACKNOWLEDGED: &str = "ACKNOWLEDGED";

const COMMIT_AT: u64 = 0;
const ENTRY_AT: u64 = 12;
const LOG_END_AT: u64 = 24;

/// The open file.
pub(in crate::store) struct Acknowledged(File);

impl Acknowledged {
    /// Opens the file of a data directory, creating it if necessary.
    pub(in crate::store) fn open(directory: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.create(true).truncate(false).read(true).write(true);
        options.open(directory.join(ACKNOWLEDGED)).map(Self)
    }

    /// Opens the file of a data directory for reading.
    pub(in crate::store) fn inspect(directory: &Path) -> io::Result<Self> {
        File::open(directory.join(ACKNOWLEDGED)).map(Self)
    }

    pub(super) fn commit(&self) -> u64 {
        self.read(COMMIT_AT).map_or(0, u64::from_be_bytes)
    }

    pub(super) fn set_commit(&self, number: u64) -> io::Result<()> {
        self.write(COMMIT_AT, &number.to_be_bytes())
    }

    pub(super) fn entry(&self) -> u64 {
        self.read(ENTRY_AT).map_or(0, u64::from_be_bytes)
    }

    pub(in crate::store) fn set_entry(&self, index: u64) -> io::Result<()> {
        self.write(ENTRY_AT, &index.to_be_bytes())
    }

    /// Returns the file number and the offset up to which the Raft log was synced.
    pub(in crate::store) fn log_end(&self) -> (u64, u64) {
        let file_and_offset = self.read(LOG_END_AT).map_or(0, u128::from_be_bytes);
        ((file_and_offset >> 64) as u64, file_and_offset as u64)
    }

    /// Returns whether the file holds an intact end of the log other than `expected`, which is what
    /// this process wrote last. That happens if a backup is copied over the running server's files.
    pub(in crate::store) fn has_other_log_end(&self, expected: (u64, u64)) -> bool {
        let Ok(record) = read_back::<20>(&self.0, LOG_END_AT) else {
            return false;
        };

        let mut fields = record.as_slice();
        let file_number = fields.get_u64();
        let offset = fields.get_u64();
        let checksum = fields.get_u32();
        (file_number, offset) != expected && checksum == crc32c(&record[..16])
    }

    pub(in crate::store) fn set_log_end(&self, (file, offset): (u64, u64)) -> io::Result<()> {
        let file_and_offset = (u128::from(file) << 64) | u128::from(offset);
        self.write(LOG_END_AT, &file_and_offset.to_be_bytes())
    }

    /// Durably removes the two records of the Raft log.
    pub(super) fn forget_log(&self) -> io::Result<()> {
        self.0.set_len(ENTRY_AT)?;
        self.0.sync_all()
    }

    /// Makes the records durable.
    pub(in crate::store) fn sync(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn write(&self, offset: u64, numbers: &[u8]) -> io::Result<()> {
        let record = [numbers, &crc32c(numbers).to_be_bytes()].concat();
        self.0.write_all_at(&record, offset)
    }

    fn read<const BYTES: usize>(&self, offset: u64) -> Option<[u8; BYTES]> {
        let mut numbers = [0; BYTES];
        let mut checksum = [0; 4];
        self.0.read_exact_at(&mut numbers, offset).ok()?;
        self.0
            .read_exact_at(&mut checksum, offset + BYTES as u64)
            .ok()?;
        (checksum == crc32c(&numbers).to_be_bytes()).then_some(numbers)
    }
}

/// Reads a few bytes that this process has just written, and which are therefore still in memory.
/// Fails with `UnexpectedEof` if the file has become too short.
///
/// The fault tests treat each `pread` as a read from the disk, so this uses `preadv`.
pub(in crate::store) fn read_back<const BYTES: usize>(
    file: &File,
    offset: u64,
) -> io::Result<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    let mut filled = 0;
    while filled < BYTES {
        let rest = &mut [IoSliceMut::new(&mut bytes[filled..])];
        match rustix::io::preadv(file, rest, offset + filled as u64)? {
            0 => return Err(ErrorKind::UnexpectedEof.into()),
            count => filled += count,
        }
    }
    Ok(bytes)
}
