//! The storage format of an instance: its key layout, its record encodings, and basic reads of
//! those records (`lookup`, `changes`, `retention`).
//!
//! An instance owns one key prefix. The byte after the prefix selects the subspace:
//!
//! | subspace | key | value |
//! |---|---|---|
//! | `m` | name | metadata: [`State`], format, IDs, alarms, [`PeerRecord`]s, [`CountsRecord`] |
//! | `c` | user key | [`Current`]: the live version, sufficient for reads at the current revision |
//! | `h` | main, sub revision | [`Change`]: the change made at that revision |
//! | `k` | escaped user key, main, sub revision | `1` put, `0` delete: [`Change::index_record`] |
//! | `b` | blob ID, chunk number | a chunk of a value larger than [`BLOB_THRESHOLD_BYTES`] |
//! | `l` | lease ID | [`LeaseRecord`] |
//! | `d` | due time, lease ID | empty: schedules an expiry check |
//! | `a` | lease ID, user key | empty: attaches the key to the lease |
//! | `w` | writer ID | [`WriterRecord`]: the writer's last applied batch |
//! | `w` | session ID | the forwarded writes that have been executed, see `session.rs` |
//! | `s` | blob ID | marker of a staged blob; a leftover one identifies an orphan |
//! | `u` | `u` user, `r` role, or `s` | a user, a role (`authpb`), or the token secret |
//! | `n` | token, chunk number | [`CountsChunk`]: key counts, see `mvcc/count/checkpoint.rs` |
//!
//! Numbers in keys are fixed-width and big-endian, so byte order matches numeric order. Numbers in
//! values are LEB128 varints.

pub(crate) mod arena;
pub(crate) mod background;
pub(crate) mod blob;
pub(crate) mod bump;
pub(crate) mod changes;
pub(crate) mod clock;
pub(crate) mod compression;
mod counts;
mod fence;
pub(crate) mod identity;
mod layout;
pub(crate) mod lease_clock;
pub(crate) mod lookup;
pub(crate) mod partial;
mod peer;
mod records;
pub(crate) mod renewals;
pub(crate) mod retention;
pub(crate) mod session;
pub(crate) mod standby;

pub use counts::{CountsChunk, CountsRecord};
pub(crate) use fence::check_format;
pub use layout::Layout;
pub use peer::PeerRecord;
#[cfg(test)]
pub use records::INDEX_STRIDE;
pub use records::{
    AuthState, BlobRef, Change, Current, KeyTransition, LeaseRecord, Replaced, StagedBlob, State,
    Value, WriterRecord,
};

use crate::error::Error;
use crate::store::APPENDED_SUBSPACE;
use bytes::{BufMut, Bytes, BytesMut};

/// The format of the records that this build writes (ADR 39).
pub(crate) const FORMAT: u32 = 6;

/// The oldest format that a release has written. Each later one has only added kinds of records, so
/// a keyspace gets [`FORMAT`] without a rewrite when a server opens it.
const OLDEST_FORMAT: u32 = 2;

/// Values larger than this are stored once, as a blob that `c` and `h` refer to (ADR 6). Readers
/// must not rely on it: earlier releases stored values of up to 64 KiB in their records.
pub const BLOB_THRESHOLD_BYTES: usize = 1024;

/// Size of a blob chunk. It is below every store's value size limit.
pub const BLOB_CHUNK_BYTES: usize = 64 * 1024;

/// The subspaces of an instance and their names.
pub const SUBSPACES: [(u8, &str); 12] = [
    (b'm', "metadata"),
    (b'c', "current"),
    (APPENDED_SUBSPACE, "history"),
    (b'k', "index"),
    (b'b', "blobs"),
    (b'l', "leases"),
    (b'd', "due"),
    (b'a', "attachments"),
    (b'w', "writers"),
    (b's', "staged"),
    (b'u', "users"),
    (b'n', "counts"),
];

/// A position in the history: a transaction and an operation within it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Revision {
    /// The transaction's revision.
    pub main: i64,
    /// The index of the operation within the transaction.
    pub sub: u32,
}

impl Revision {
    /// Returns the position of the first operation of the transaction `main`.
    pub fn first_of(main: i64) -> Self {
        Self { main, sub: 0 }
    }

    /// Returns the position immediately after this one.
    pub fn next(self) -> Self {
        Self {
            sub: self.sub + 1,
            ..self
        }
    }
}

/// A scheduled expiry check for a lease. Keep-alives do not move it, so the lease may still have
/// time left when it is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    /// The time of the check, in milliseconds on the lease clock.
    pub due_ms: i64,
    /// The lease ID.
    pub lease: i64,
}

/// The user keys that a request refers to.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum KeyRange {
    /// A single key.
    Point(Bytes),
    /// A half-open range. `None` means that it has no upper bound.
    Span(Bytes, Option<Bytes>),
}

impl KeyRange {
    /// Interprets etcd's `key` and `range_end`: an empty `range_end` means one key, and `"\0"`
    /// means all keys from `key` on.
    pub fn new(key: Bytes, range_end: Bytes) -> Self {
        match range_end.as_ref() {
            [] => Self::Point(key),
            [0] => Self::Span(key, None),
            _ => Self::Span(key, Some(range_end)),
        }
    }

    /// Returns whether the range cannot contain any key.
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Span(start, Some(end)) if end <= start)
    }

    /// Returns whether the range contains `key`.
    pub fn contains(&self, key: &[u8]) -> bool {
        match self {
            Self::Point(point) => point == key,
            Self::Span(start, end) => {
                start.as_ref() <= key && end.as_ref().is_none_or(|end| key < end.as_ref())
            }
        }
    }

    /// Returns a deep copy for long-term storage. Slices of a request would keep its whole buffer
    /// alive.
    pub fn detached(&self) -> Self {
        let copy = |bytes: &Bytes| Bytes::copy_from_slice(bytes);
        match self {
            Self::Point(key) => Self::Point(copy(key)),
            Self::Span(start, end) => Self::Span(copy(start), end.as_ref().map(copy)),
        }
    }

    /// Returns the smallest key in the range.
    pub fn start(&self) -> &Bytes {
        match self {
            Self::Point(key) | Self::Span(key, _) => key,
        }
    }

    /// Returns the exclusive end of a bounded span.
    pub fn end(&self) -> Option<&Bytes> {
        match self {
            Self::Point(_) => None,
            Self::Span(_, end) => end.as_ref(),
        }
    }
}

/// Returns the smallest key greater than `key`.
pub fn successor(key: &[u8]) -> Bytes {
    let mut out = BytesMut::with_capacity(key.len() + 1);
    out.put_slice(key);
    out.put_u8(0);
    out.freeze()
}

/// Returns the first key after all keys with `prefix`, if there is one.
pub(crate) fn prefix_end(prefix: &[u8]) -> Option<Bytes> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX)?;
    Some([&prefix[..last], &[prefix[last] + 1]].concat().into())
}

fn truncated(subspace: char) -> Error {
    Error::CorruptRecord {
        subspace,
        detail: "wrong length",
    }
}

#[cfg(test)]
mod tests;
