//! The log of an etcd: whose it is, and how far it goes.

use anyhow::{Context, Result};
use bytes::Bytes;
use prost::Message;
use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::Path;

/// The kinds of the records of its log that say whose it is, and that are entries.
pub(super) const METADATA: i64 = 1;
pub(super) const ENTRY: i64 = 2;
/// The kind of the entries that change who belongs to the cluster.
pub(super) const CONF_CHANGE: i32 = 1;
/// A record that is larger is none.
const RECORD_BYTES_MAX: u64 = 1 << 30;

/// A record of etcd's log.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Record {
    #[prost(int64, tag = "1")]
    pub(super) kind: i64,
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub(super) data: Option<Bytes>,
}

/// The member whose log it is.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Metadata {
    #[prost(uint64, tag = "1")]
    pub(super) member: u64,
}

/// What is looked for in an entry.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Entry {
    #[prost(int32, tag = "1")]
    pub(super) kind: i32,
    #[prost(uint64, tag = "3")]
    pub(super) index: u64,
    #[prost(bytes = "bytes", tag = "4")]
    pub(super) data: Bytes,
}

/// The member that an entry adds, changes or removes.
#[derive(Clone, PartialEq, Message)]
pub(super) struct ConfChange {
    #[prost(uint64, tag = "3")]
    pub(super) member: u64,
}

/// What the log of an etcd tells of it.
#[derive(Debug, Default)]
pub(super) struct Log {
    /// Whose it is.
    pub(super) member: Option<u64>,
    /// The members that it adds, if it has nothing else: they were founded, or restored, and nobody has led
    /// them yet.
    pub(super) founders: Vec<u64>,
    /// The last entry.
    pub(super) last: u64,
    /// The newest file, and the bytes there before what is not written yet.
    pub(super) file: String,
    pub(super) bytes: u64,
}

impl Log {
    /// Reads all files of a directory.
    pub(super) fn read(directory: &Path) -> Result<Self> {
        let listed = fs::read_dir(directory);
        let listed = listed.with_context(|| format!("cannot read {}", directory.display()))?;
        let mut files = Vec::new();
        for file in listed {
            files.push(file?.path());
        }
        files.retain(|path| path.extension().is_some_and(|it| it == "wal"));
        // Their names begin with their numbers.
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

    /// Reads the next file: records behind their lengths, up to the zeros that the file was made with.
    pub(super) fn read_next(&mut self, mut file: impl Read) -> io::Result<()> {
        self.bytes = 0;
        loop {
            let mut head = [0; 8];
            match file.read_exact(&mut head) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(()),
                read => read?,
            }
            let head = u64::from_le_bytes(head);
            // The highest byte says how much was put behind the record, if anything was.
            let (bytes, flags) = (head & !(0xff << 56), head >> 56);
            let padding = if flags & 0x80 == 0 { 0 } else { flags & 7 };
            if bytes == 0 {
                return Ok(());
            }
            if bytes > RECORD_BYTES_MAX {
                return Err(io::Error::new(ErrorKind::InvalidData, "it is damaged"));
            }
            let mut record = Vec::new();
            let wanted = bytes + padding;
            if file.by_ref().take(wanted).read_to_end(&mut record)? as u64 != wanted {
                // It was being written, and nobody was told of it.
                return Ok(());
            }
            record.truncate(usize::try_from(bytes).unwrap_or(usize::MAX));
            let record = Record::decode(Bytes::from(record))?;
            let data = record.data.unwrap_or_default();
            match record.kind {
                METADATA => self.member = Some(Metadata::decode(data)?.member),
                ENTRY => self.take(Entry::decode(data)?)?,
                _ => {}
            }
            self.bytes += 8 + wanted;
        }
    }

    fn take(&mut self, entry: Entry) -> io::Result<()> {
        self.last = entry.index;
        if entry.kind == CONF_CHANGE && entry.index == self.founders.len() as u64 + 1 {
            let added = ConfChange::decode(entry.data)?;
            self.founders.push(added.member);
        } else {
            self.founders.clear();
        }
        Ok(())
    }
}
