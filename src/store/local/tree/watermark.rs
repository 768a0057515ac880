//! Records how far the tree of appended keys may be ahead of the main tree.
//!
//! The two trees are flushed one after the other. A crash in between leaves the first with Raft log
//! entries that the second lacks, so the highest such entry is recorded before the flush.

use super::layout::WATERMARK;
use bytes::Bytes;
use crc32c::crc32c;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

/// A record starts with the index of its last log entry.
const INDEX_BYTES: usize = 8;

/// The watermark file: the record's length and checksum, 4 bytes each, followed by the record.
pub(super) struct Watermark(File);

impl Watermark {
    /// Opens the file, creating it if necessary.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.create(true).truncate(false).read(true).write(true);
        options.open(path).map(Self)
    }

    /// Durably stores a record, unless the stored one has a later index. That happens after a
    /// crash, when entries that the first tree already has are replayed.
    pub(super) fn note(&self, record: &Bytes) -> io::Result<()> {
        // The index is big-endian, so its bytes compare as the number does.
        let index = |record: &Bytes| record.slice(..record.len().min(INDEX_BYTES));
        if let Some(stored) = self.get()?
            && index(&stored) > index(record)
        {
            return Ok(());
        }

        let length = u32::try_from(record.len()).map_err(io::Error::other)?;
        let header = [length.to_be_bytes(), crc32c(record).to_be_bytes()];
        (&self.0).seek(SeekFrom::Start(0))?;
        (&self.0).write_all(&[&header.concat(), record.as_ref()].concat())?;
        self.0.sync_data()
    }

    /// Durably removes the record.
    pub(super) fn clear(&self) -> io::Result<()> {
        self.0.set_len(0)?;
        self.0.sync_all()
    }

    /// Returns the stored record, or `None` if it is missing or torn. In that case both trees are
    /// at the same position, because a flush starts only after the record is durable.
    pub(super) fn get(&self) -> io::Result<Option<Bytes>> {
        let mut bytes = Vec::new();
        (&self.0).seek(SeekFrom::Start(0))?;
        (&self.0).read_to_end(&mut bytes)?;

        let record = || {
            let (length, rest) = bytes.split_first_chunk()?;
            let (checksum, rest) = rest.split_first_chunk()?;
            let record = rest.get(..u32::from_be_bytes(*length) as usize)?;
            let is_intact = crc32c(record) == u32::from_be_bytes(*checksum);
            is_intact.then(|| Bytes::copy_from_slice(record))
        };
        Ok(record())
    }
}

/// Returns the record of the engine in `data`, and changes nothing.
pub(in super::super) fn read_watermark(data: &Path) -> io::Result<Option<Bytes>> {
    Watermark(File::open(data.join(WATERMARK))?).get()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use std::fs;

    #[test]
    fn torn_watermark_reads_as_absent() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let watermark = Watermark::open(file.path()).unwrap();
        assert_eq!(watermark.get().unwrap(), None);
        for record in ["a longer record", "short"] {
            watermark.note(&record.into()).unwrap();
            assert_eq!(watermark.get().unwrap().unwrap(), record);
        }
        watermark.note(&"an earlier one".into()).unwrap();
        assert_eq!(watermark.get().unwrap().unwrap(), "short");
        let intact = fs::read(file.path()).unwrap();
        // The 8-byte header is followed by the 5-byte record and leftovers of the previous one.
        for byte in 0..8 + 5 {
            let mut torn = intact.clone();
            torn[byte] ^= 1;
            fs::write(file.path(), torn).unwrap();
            assert_eq!(watermark.get().unwrap(), None, "byte {byte}");
            fs::write(file.path(), &intact[..byte]).unwrap();
            assert_eq!(watermark.get().unwrap(), None, "{byte} bytes");
        }
    }
}
