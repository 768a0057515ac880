//! The format of a segment: a line with the format and the hash of the header, a line with the
//! header in JSON, and the encoded records. The header is never encrypted, because a backup must
//! resume without the secret key.

use super::{ArchiveError, Time};
use crate::copy::upstream::origin::Origin;
use crate::mvcc::snapshot::extension::Auth;
use crate::pb::mvccpb::KeyValue;
use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use prost::Message;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, BufRead, Read};

const MAGIC: &str = "kvtool-backup";
/// Format 2 has the same segments as format 1. Its number keeps older programs, which cannot read
/// merged objects, from taking them for lost.
pub(super) const FORMAT: u32 = 2;
/// The limit on the first two lines. A header with the most marks has a tenth of this size.
pub(super) const HEADER_BYTES_MAX: usize = 4 << 20;
const RECORD_CHANGES_MAX: usize = 4096;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Header {
    /// The SHA-256 of this header's line.
    #[serde(skip)]
    pub(super) hash: String,
    pub(super) number: u64,
    /// The hash of the preceding segment's header.
    pub(super) previous: String,
    pub(super) records_sha256: String,
    pub(crate) timeline: Timeline,
    /// The last revision in the log so far.
    pub(crate) revision: i64,
    /// The last time up to which the log has all of the source's revisions.
    pub(crate) time: Time,
    /// A hash of the changes of `revision`, by which a backup recognizes the source's history.
    pub(super) fingerprint: Option<String>,
    /// Whether auth is enabled and its revision, as last stored.
    pub(super) auth: (bool, u64),
    /// An index that the source's Raft log has reached, or 0. It goes back if the source is restored.
    #[serde(default)]
    pub(super) raft_index: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<Origin>,
    /// The size of the log's records so far, before compression.
    pub(super) logged_bytes: u64,
    /// Whether the backup had stopped or had lost its source.
    pub(super) is_final: bool,
    /// When the source was seen at which revision. A restore to a time finds its revision in these.
    pub(super) marks: Vec<Mark>,
    /// The base that this segment announces, if any.
    pub(super) base: Option<Base>,
}

/// What all segments of a timeline have in common.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Timeline {
    pub(crate) number: u64,
    pub(super) first_segment: u64,
    pub(crate) cause: Cause,
    /// The source's cluster ID, which is 0 for kine.
    pub(crate) cluster: u64,
    /// Identifies the public keys, if the timeline is encrypted.
    pub(crate) recipients: Option<String>,
}

/// Why a timeline was started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Cause {
    #[default]
    #[error("the archive was empty")]
    First,
    #[error(
        "the source compacted revisions that the backup lacks, was restored with a bump, or had a \
         revision that was too large for the backup's memory"
    )]
    Compacted,
    #[error("the source has another cluster ID, so it was restored or replaced")]
    OtherCluster,
    #[error("the source has another history, so it was restored or replaced")]
    OtherHistory,
    #[error("the encryption keys changed")]
    OtherKeys,
    #[error("objects of the archive were missing or corrupt")]
    DataLoss,
    #[error("a revision was too large for the backup's memory limit")]
    LargeRevision,
}

/// Says that the source had reached `revision` by the time `from`, and had no later one until `to`.
///
/// A read takes effect at some moment between its request and its response. So `from` is when the
/// first response arrived, and `to` is when the last request was sent, which may be earlier.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Mark {
    pub(super) revision: i64,
    pub(super) from: Time,
    pub(super) to: Time,
}

impl Mark {
    pub(super) fn at(revision: i64, time: Time) -> Self {
        Self {
            revision,
            from: time,
            to: time,
        }
    }
}

/// A snapshot in the archive.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Base {
    pub(super) object: String,
    pub(super) sha256: String,
    /// The size before compression.
    pub(super) bytes: u64,
    pub(crate) revision: i64,
    /// When the snapshot had been received.
    pub(crate) time: Time,
    /// The first segment that may hold later changes, and its field `previous`.
    pub(super) first_segment: u64,
    pub(super) previous: String,
    /// The field `logged_bytes` of the segment before that one.
    pub(super) logged_bytes: u64,
    /// Whether auth is enabled in the snapshot, and its revision. Format 1 does not record it.
    #[serde(default)]
    pub(super) auth: Option<(bool, u64)>,
    /// The number of the segment that announces the base, once that has been read.
    #[serde(skip)]
    pub(super) announced_in: u64,
}

impl Base {
    /// Returns the size of the log after which the next base is due. A restored snapshot holds all
    /// of it, and must fit in etcd's quota.
    pub(super) fn log_bytes_max(&self) -> u64 {
        self.bytes.max(256 << 20)
    }
}

/// A segment as it is stored.
#[derive(Debug, Clone)]
pub(super) struct Segment {
    pub(super) header: Header,
    /// The two lines that hold the header.
    pub(super) lines: Bytes,
    /// The encoded records, which are empty if only the header was read.
    pub(super) records: Bytes,
}

impl Segment {
    /// Parses the header of the segment `number`, and takes all further bytes for its records.
    pub(super) fn parse(
        object: impl Display,
        number: u64,
        bytes: &Bytes,
    ) -> Result<Self, ArchiveError> {
        let (mut header, records) = Header::parse(&object, bytes)?;
        if header.number != number {
            let reason = "it is a copy of another segment";
            return Err(ArchiveError::corrupt(object, reason));
        }
        if let Some(base) = &mut header.base {
            base.announced_in = number;
        }

        let header_bytes = bytes.len() - records.len();
        Ok(Self {
            header,
            lines: bytes.slice(..header_bytes),
            records: bytes.slice(header_bytes..),
        })
    }

    /// Fails unless the records match their hash.
    pub(super) fn verified(self, object: impl Display) -> Result<Self, ArchiveError> {
        if sha256(&self.records) != self.header.records_sha256 {
            return Err(ArchiveError::hash_mismatch(object));
        }
        Ok(self)
    }
}

/// An entry of a segment, which is one of two kinds:
///
/// - Changes of keys, in `changes`, with the TTLs of their leases. A revision can span several
///   records, but not several segments.
/// - An *observation*: what the backup found when it polled the leases or the users and roles.
///   Those change without a revision, so `revision` and `millis` say when it was made.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Record {
    /// A deletion has the version 0.
    #[prost(message, repeated, tag = "1")]
    pub(super) changes: Vec<KeyValue>,
    /// The granted TTLs of leases, by ID.
    #[prost(btree_map = "int64, int64", tag = "2")]
    pub(super) ttls: BTreeMap<i64, i64>,
    /// The source's revision and the time in Unix milliseconds just after an observation.
    #[prost(int64, tag = "3")]
    pub(super) revision: i64,
    #[prost(int64, tag = "4")]
    pub(super) millis: i64,
    /// Whether `granted` lists all leases instead of only the new ones.
    #[prost(bool, tag = "5")]
    pub(super) has_all_leases: bool,
    #[prost(int64, repeated, tag = "6")]
    pub(super) granted: Vec<i64>,
    #[prost(int64, repeated, tag = "7")]
    pub(super) ended: Vec<i64>,
    #[prost(message, optional, tag = "8")]
    pub(super) auth: Option<Auth>,
}

impl Record {
    /// Appends the record to `records`, after its length.
    pub(super) fn write(&self, records: &mut Vec<u8>) {
        records.extend((self.encoded_len() as u64).to_be_bytes());
        // A vector always has space.
        let _ = self.encode(records);
    }

    /// Like [`write`](Self::write), but writes very many changes as several records. A restore
    /// decodes one whole record at a time, so this limits the memory that it needs.
    pub(super) fn write_in_parts(mut self, records: &mut Vec<u8>) {
        let mut changes = std::mem::take(&mut self.changes).into_iter();
        loop {
            self.changes = changes.by_ref().take(RECORD_CHANGES_MAX).collect();
            // Taking the record leaves an empty one, so only the first part has the other fields.
            std::mem::take(&mut self).write(records);
            if changes.len() == 0 {
                return;
            }
        }
    }

    /// Reads the next record, if there is one.
    pub(super) fn read(records: &mut impl BufRead) -> io::Result<Option<Self>> {
        if records.fill_buf()?.is_empty() {
            return Ok(None);
        }

        let mut length = [0; 8];
        records.read_exact(&mut length)?;
        let length = u64::from_be_bytes(length);

        let mut record = Vec::new();
        if records.take(length).read_to_end(&mut record)? as u64 != length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(Some(Self::decode(Bytes::from(record))?))
    }
}

impl Header {
    /// Sets both hashes, and returns the two lines that precede the encoded `records`.
    pub(super) fn seal(&mut self, records: &[u8]) -> serde_json::Result<String> {
        self.records_sha256 = sha256(records);
        let line = serde_json::to_string(self)?;
        self.hash = sha256(line.as_bytes());
        Ok(format!("{MAGIC} {FORMAT} {}\n{line}\n", self.hash))
    }

    /// Verifies the header at the start of `object`, and returns it with the bytes after it.
    fn parse(object: impl Display, bytes: &[u8]) -> Result<(Self, &[u8]), ArchiveError> {
        let corrupt = |reason| ArchiveError::corrupt(&object, reason);
        let [first_line, json_line, records] =
            Vec::from_iter(bytes.splitn(3, |byte| *byte == b'\n'))[..]
        else {
            return Err(corrupt("its header is incomplete"));
        };

        let first_line = String::from_utf8_lossy(first_line);
        let [MAGIC, format, hash] = Vec::from_iter(first_line.split(' '))[..] else {
            return Err(corrupt("it is not a segment"));
        };
        match format.parse() {
            Ok(1..=FORMAT) if hash == sha256(json_line) => {}
            Ok(format) if format > FORMAT => return Err(ArchiveError::NewerFormat(format)),
            _ => return Err(corrupt("its header does not match its hash")),
        }

        let mut header: Self =
            serde_json::from_slice(json_line).map_err(|_| corrupt("its header is malformed"))?;
        header.hash = hash.to_owned();
        Ok((header, records))
    }
}

pub(super) fn sha256(bytes: &[u8]) -> String {
    hex::encode(digest(&SHA256, bytes))
}
