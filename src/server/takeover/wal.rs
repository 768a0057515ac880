//! Reads an etcd write-ahead log (WAL): the member ID, the initial members and the newest entries.
//!
//! A WAL is a series of files. Each is filled with zeros in advance, and then with *records*, each
//! of which follows an eight-byte length field. A record holds a Raft entry, Raft's state, the
//! position of a snapshot or metadata. Its checksum continues that of the record before it, also
//! from one file to the next.
//!
//! A record is *torn* if a crash interrupted its write. That is normal at the very end of the WAL:
//! the write was never acknowledged, and etcd discards it. Any other invalid record is corruption.

use super::v2;
use anyhow::{Context, Result};
use bytes::Bytes;
use prost::Message;
use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::Path;

/// The WAL record type of metadata.
pub(super) const METADATA: i64 = 1;
/// The WAL record type of Raft entries.
pub(super) const ENTRY: i64 = 2;
/// The WAL record type of Raft's term, vote and commit index.
const STATE: i64 = 3;
/// The WAL record type that starts a file, and carries the checksum over from the previous one.
const CHECKSUM: i64 = 4;
/// The WAL record type that marks a Raft snapshot.
pub(super) const SNAPSHOT: i64 = 5;
/// The entry type of membership changes.
pub(super) const CONF_CHANGE: i32 = 1;
/// Maximum size of the entries that the database lacks. etcd saves its database every 100 ms.
const UNAPPLIED_BYTES_MAX: usize = 1 << 30;
/// The unit in which a disk keeps or loses a write.
const SECTOR_BYTES: u64 = 512;
/// The size of the length that precedes each record.
const HEAD_BYTES: u64 = 8;

/// A WAL record.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Record {
    #[prost(int64, tag = "1")]
    pub(super) kind: i64,
    /// The CRC-32C of the data of all records up to this one.
    #[prost(uint32, tag = "2")]
    pub(super) checksum: u32,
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
    #[prost(int32, tag = "2")]
    pub(super) kind: i32,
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

/// The part of Raft's state that is needed here.
#[derive(Clone, PartialEq, Message)]
struct State {
    #[prost(uint64, tag = "1")]
    term: u64,
    #[prost(uint64, tag = "3")]
    commit: u64,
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
    /// The indexes of all Raft snapshots.
    pub(super) snapshots: Vec<u64>,
    /// The last Raft term.
    pub(super) term: u64,
    /// The last commit index.
    pub(super) commit: u64,
    /// What etcd would reject although all checksums match, such as a missing entry. A record can
    /// also have an invalid type, because the checksums do not cover the type.
    pub(super) anomaly: Option<String>,
    /// The writes of the v2 API. Without their values, they are a fraction of the WAL's size.
    pub(super) v2_writes: Vec<v2::Write>,
    /// The index of the last entry.
    pub(super) last: u64,
    /// The name of the newest file.
    pub(super) file: String,
    /// The length of the written part of that file.
    pub(crate) bytes: u64,
    /// The length field of the incomplete record that follows the written part, if there is one.
    pub(super) torn: Option<u64>,
    /// The index of the last entry that is applied to the database.
    pub(super) applied: u64,
    /// The entries after that one.
    unapplied: Vec<Entry>,
    /// The memory that those entries take.
    unapplied_bytes: usize,
    /// The checksum of the last valid record, which the next record continues.
    checksum: u32,
}

impl Log {
    /// Returns whether `etcdutl snapshot restore` wrote this WAL and no leader has added to it.
    ///
    /// A restore of three members writes entries 1 to 3, which add them, and then a snapshot at
    /// index 3. The bootstrap of a new cluster writes the same entries, but no snapshot after them.
    pub(super) fn is_restored(&self) -> bool {
        !self.initial_members.is_empty() && self.snapshot == self.last
    }

    /// Returns whether both WALs end with the same records.
    pub(super) fn ends_like(&self, other: &Self) -> bool {
        (self.last, self.checksum) == (other.last, other.checksum)
    }

    /// Returns the entries that the database lacks, or `None` if the WAL lacks some of them too.
    pub(super) fn unapplied(&self) -> Option<&[Entry]> {
        // With entry 10 applied and 13 the last, the indexes must be exactly 11, 12 and 13. A
        // snapshot from the leader at 20 stands for entries up to 20, which the WAL does not have.
        let indexes = self.unapplied.iter().map(|entry| entry.index);
        let expected = self.applied.saturating_add(1)..=self.last.max(self.snapshot);
        indexes.eq(expected).then_some(&self.unapplied)
    }

    /// Reads all WAL files in a directory. The database has applied the entries up to `applied`.
    pub(super) fn read(directory: &Path, applied: u64) -> Result<Self> {
        let listed = fs::read_dir(directory);
        let listed = listed.with_context(|| format!("cannot read {}", directory.display()))?;
        let mut files = Vec::new();
        for file in listed {
            files.push(file?.path());
        }
        files.retain(|path| path.extension().is_some_and(|extension| extension == "wal"));
        // File names start with their sequence number.
        files.sort_unstable();

        let mut log = Self {
            applied,
            ..Self::default()
        };
        for path in files {
            // A crash can tear only the last file, so a torn record in an earlier one is
            // corruption.
            if log.torn.is_some() {
                let torn_file = directory.join(&log.file);
                return Err(corrupt(log.bytes))
                    .context(format!("cannot read {}", torn_file.display()));
            }
            let read = File::open(&path).and_then(|file| log.read_next(BufReader::new(file)));
            read.with_context(|| format!("cannot read {}", path.display()))?;
            let name = path.file_name().unwrap_or_default();
            log.file = name.to_string_lossy().into_owned();
        }
        Ok(log)
    }

    /// Reads the length-prefixed records of the next file, up to its preallocated zeros or a
    /// torn record. A crash leaves such a record, which was never acknowledged.
    pub(crate) fn read_next(&mut self, mut file: impl Read) -> io::Result<()> {
        self.bytes = 0;
        loop {
            let mut head = [0; 8];
            match file.read_exact(&mut head) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(()),
                read => read?,
            }
            let head = u64::from_le_bytes(head);
            // The lower seven bytes are the length of the record. If the highest byte has its top
            // bit set, its lowest three bits are the length of the padding after the record.
            let record_bytes = head & !(0xff << 56);
            let flags = head >> 56;
            let padding = if flags & 0x80 == 0 { 0 } else { flags & 7 };
            if record_bytes == 0 {
                return Ok(());
            }

            let mut padded = Vec::new();
            let padded_bytes = record_bytes + padding;
            let read_bytes = file.by_ref().take(padded_bytes).read_to_end(&mut padded)?;
            let is_complete = read_bytes as u64 == padded_bytes;
            let padded = Bytes::from(padded);
            let record = if is_complete {
                self.decode_and_advance_checksum(padded.slice(..record_bytes as usize))
            } else {
                None
            };
            let Some(record) = record else {
                // A torn write leaves the record short, or with a sector that was never written.
                // Anything else that fails the checksum has changed after it was written.
                if is_complete && !has_zeroed_sector(self.bytes + HEAD_BYTES, &padded) {
                    return Err(corrupt(self.bytes));
                }
                self.torn = Some(head);
                return Ok(());
            };

            self.add_record(record)?;
            self.bytes += HEAD_BYTES + padded_bytes;
        }
    }

    /// Adds a record with a valid checksum to this summary.
    fn add_record(&mut self, record: Record) -> io::Result<()> {
        let data = record.data.unwrap_or_default();
        match record.kind {
            METADATA => self.member = Some(Metadata::decode(data)?.member),
            ENTRY => self.add_entry(Entry::decode(data)?)?,
            STATE => {
                let state = State::decode(data)?;
                self.term = state.term;
                self.commit = state.commit;
            }
            SNAPSHOT => {
                self.snapshot = Snapshot::decode(data)?.index;
                self.snapshots.push(self.snapshot);
            }
            CHECKSUM if data.is_empty() => {}
            kind => self.anomaly = Some(format!("has an invalid record of type {kind}")),
        }
        Ok(())
    }

    /// Decodes the next record and continues the running checksum with it. Returns `None`, and
    /// changes nothing, if the record is malformed or its checksum is wrong.
    fn decode_and_advance_checksum(&mut self, encoded: Bytes) -> Option<Record> {
        let record = Record::decode(encoded).ok()?;
        let expected = match record.kind {
            // etcd deletes old files, so the first one may continue any checksum.
            CHECKSUM if self.checksum == 0 => record.checksum,
            _ => crc32c::crc32c_append(self.checksum, record.data.as_deref().unwrap_or_default()),
        };
        if record.checksum != expected {
            return None;
        }

        self.checksum = record.checksum;
        Some(record)
    }

    /// Adds the next entry of the WAL to this summary.
    fn add_entry(&mut self, entry: Entry) -> io::Result<()> {
        let next = self.last.max(self.snapshot).saturating_add(1);
        if self.last > 0 && entry.index > next {
            self.anomaly = Some(format!("lacks entry {next}"));
        }

        if entry.kind != CONF_CHANGE {
            self.v2_writes.extend(v2::Write::of(&entry));
        }

        self.last = entry.index;
        // The initial members are known only while all entries, from index 1 on, change the
        // membership.
        if entry.kind == CONF_CHANGE && entry.index == self.initial_members.len() as u64 + 1 {
            let added = ConfChange::decode(entry.data.clone())?;
            self.initial_members.push(added);
        } else {
            self.initial_members.clear();
        }

        // When a new leader overwrites entries, the old ones stay in the WAL. The new ones follow
        // with indexes that have occurred before, and each replaces all entries from its index on.
        while let Some(replaced) = self.unapplied.pop_if(|last| last.index >= entry.index) {
            self.unapplied_bytes -= size_of::<Entry>() + replaced.data.len();
        }
        if entry.index > self.applied {
            self.unapplied_bytes += size_of::<Entry>() + entry.data.len();
            self.unapplied.push(entry);
        }

        if self.unapplied_bytes > UNAPPLIED_BYTES_MAX {
            return Err(io::Error::other(
                "the WAL is more than 1 GiB ahead of the database: start and stop etcd to apply it",
            ));
        }
        Ok(())
    }
}

/// Returns whether the part of a record in some disk sector consists only of zeros. The record is
/// at `offset` in its file. Files are filled with zeros in advance, so that sector may never have
/// been written.
fn has_zeroed_sector(offset: u64, record: &[u8]) -> bool {
    let bytes_in_first_sector = (SECTOR_BYTES - offset % SECTOR_BYTES) as usize;
    let (first, rest) = record.split_at(bytes_in_first_sector.min(record.len()));
    let mut sectors = [first]
        .into_iter()
        .chain(rest.chunks(SECTOR_BYTES as usize));
    sectors.any(|sector| sector.iter().all(|byte| *byte == 0))
}

fn corrupt(offset: u64) -> io::Error {
    let message = format!(
        "the record at offset {offset} is corrupt, and etcd would not start either: restore a \
         snapshot, or take the data from another member"
    );
    io::Error::new(ErrorKind::InvalidData, message)
}
