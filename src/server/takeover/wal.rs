//! Reads the member ID, the initial members and the last index from an etcd write-ahead log (WAL).

use anyhow::{Context, Result};
use bytes::Bytes;
use prost::Message;
use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::Path;

/// The WAL record type of metadata. `ENTRY` is that of Raft entries.
pub(super) const METADATA: i64 = 1;
pub(super) const ENTRY: i64 = 2;
/// The WAL record type that marks a Raft snapshot.
pub(super) const SNAPSHOT: i64 = 5;
/// The entry type of membership changes.
pub(super) const CONF_CHANGE: i32 = 1;
/// The maximum record size. A larger length indicates corruption.
const RECORD_BYTES_MAX: u64 = 1 << 30;

/// A WAL record.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Record {
    #[prost(int64, tag = "1")]
    pub(super) kind: i64,
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub(super) data: Option<Bytes>,
}

/// The WAL metadata, which identifies the member.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Metadata {
    #[prost(uint64, tag = "1")]
    pub(super) member: u64,
}

/// The fields of a Raft entry that are needed here.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Entry {
    #[prost(int32, tag = "1")]
    pub(super) kind: i32,
    #[prost(uint64, tag = "3")]
    pub(super) index: u64,
    #[prost(bytes = "bytes", tag = "4")]
    pub(super) data: Bytes,
}

/// A membership change, reduced to the affected member.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ConfChange {
    #[prost(uint64, tag = "3")]
    pub(super) member: u64,
    /// The member's name and URLs, as JSON.
    #[prost(bytes = "bytes", tag = "4")]
    pub(super) context: Bytes,
}

/// The position of a Raft snapshot.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Snapshot {
    #[prost(uint64, tag = "1")]
    pub(super) index: u64,
}

/// A summary of an etcd WAL.
#[derive(Debug, Default)]
pub(crate) struct Log {
    /// The ID of the member that wrote the WAL.
    pub(super) member: Option<u64>,
    /// The members that the WAL adds, if it contains nothing else. That is the case after a
    /// bootstrap or restore, before the first election.
    pub(super) initial_members: Vec<ConfChange>,
    /// The index of the last Raft snapshot.
    snapshot: u64,
    /// The index of the last entry.
    pub(super) last: u64,
    /// The name of the newest file. `bytes` is the length of its written part.
    pub(super) file: String,
    pub(crate) bytes: u64,
}

impl Log {
    /// Returns whether `etcdutl snapshot restore` wrote this WAL and no leader has added to it. A
    /// bootstrap writes the same entries, but no snapshot after them.
    pub(super) fn is_restored(&self) -> bool {
        !self.initial_members.is_empty() && self.snapshot == self.last
    }

    /// Reads all WAL files in a directory.
    pub(super) fn read(directory: &Path) -> Result<Self> {
        let listed = fs::read_dir(directory);
        let listed = listed.with_context(|| format!("cannot read {}", directory.display()))?;
        let mut files = Vec::new();
        for file in listed {
            files.push(file?.path());
        }
        files.retain(|path| path.extension().is_some_and(|it| it == "wal"));
        // File names start with their sequence number.
        files.sort_unstable();
        let mut log = Self::default();
        for path in files {
            let read = File::open(&path).and_then(|file| log.read_next(BufReader::new(file)));
            read.with_context(|| format!("cannot read {}", path.display()))?;
            let name = path.file_name().unwrap_or_default();
            log.file = name.to_string_lossy().into_owned();
        }
        Ok(log)
    }

    /// Reads the length-prefixed records of the next file, up to its preallocated zeros.
    pub(crate) fn read_next(&mut self, mut file: impl Read) -> io::Result<()> {
        self.bytes = 0;
        loop {
            let mut head = [0; 8];
            match file.read_exact(&mut head) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(()),
                read => read?,
            }
            let head = u64::from_le_bytes(head);
            // The highest byte encodes the padding after the record, if any.
            let (bytes, flags) = (head & !(0xff << 56), head >> 56);
            let padding = if flags & 0x80 == 0 { 0 } else { flags & 7 };
            if bytes == 0 {
                return Ok(());
            }
            if bytes > RECORD_BYTES_MAX {
                return Err(io::Error::new(ErrorKind::InvalidData, "the WAL is corrupt"));
            }
            let mut record = Vec::new();
            let wanted = bytes + padding;
            if file.by_ref().take(wanted).read_to_end(&mut record)? as u64 != wanted {
                // A torn write. The record was never acknowledged.
                return Ok(());
            }
            record.truncate(usize::try_from(bytes).unwrap_or(usize::MAX));
            let record = Record::decode(Bytes::from(record))?;
            let data = record.data.unwrap_or_default();
            match record.kind {
                METADATA => self.member = Some(Metadata::decode(data)?.member),
                ENTRY => self.take(Entry::decode(data)?)?,
                SNAPSHOT => self.snapshot = Snapshot::decode(data)?.index,
                _ => {}
            }
            self.bytes += 8 + wanted;
        }
    }

    fn take(&mut self, entry: Entry) -> io::Result<()> {
        self.last = entry.index;
        if entry.kind == CONF_CHANGE && entry.index == self.initial_members.len() as u64 + 1 {
            let added = ConfChange::decode(entry.data)?;
            self.initial_members.push(added);
        } else {
            self.initial_members.clear();
        }
        Ok(())
    }
}
