//! Where an instance keeps what, and how its records are written.
//!
//! An instance owns one key prefix. Behind it one byte names the subspace:
//!
//! | subspace | key | value |
//! |---|---|---|
//! | `m` | name | metadata: [`State`], format, ids, alarms, [`PeerRecord`]s, [`CountsRecord`] |
//! | `c` | user key | [`Current`]: the live version, all that a latest read needs |
//! | `h` | main, sub revision | [`Change`]: what that revision did |
//! | `k` | escaped user key, main, sub revision | `1` put, `0` deletion: [`Change::index_record`] |
//! | `b` | blob id, chunk number | a piece of a value over [`BLOB_THRESHOLD_BYTES`] |
//! | `l` | lease id | [`LeaseRecord`] |
//! | `d` | due time, lease id | empty: when to look whether the lease is over |
//! | `a` | lease id, user key | empty: the key hangs on the lease |
//! | `w` | writer | [`WriterRecord`]: the writer's last applied batch |
//! | `s` | blob id | a blob being written; what stays behind is an orphan |
//! | `u` | `u` user, `r` role, or `s` | a user, a role (`authpb`), or the secret of tokens |
//! | `n` | token, piece number | [`CountsPiece`]: numbers of keys, see `mvcc/checkpoint.rs` |
//!
//! Numbers in keys are big-endian and of fixed width, so that byte order is number order.
//! Numbers in values are LEB128 varints.

pub(crate) mod arena;
pub(crate) mod background;
pub(crate) mod blob;
pub(crate) mod clock;
mod counts;
pub(crate) mod identity;
mod layout;
mod peer;
mod records;

pub use counts::{CountsPiece, CountsRecord};
pub use layout::Layout;
pub use peer::PeerRecord;
pub use records::{
    AuthState, BlobRef, Change, Current, INDEX_STRIDE, LeaseRecord, Replaced, StagedBlob, State,
    Turn, Value, WriterRecord,
};

use crate::error::Error;
use crate::store::APPENDED_SUBSPACE;
use bytes::{BufMut, Bytes, BytesMut};

/// The newest record format this build reads and writes where the store does not [pack](crate::store::Store::packs).
pub const FORMAT: u32 = 2;

/// The same, but records of `h` may be packs.
pub const PACKED_FORMAT: u32 = 3;

/// The format in which every version had a record in `k`.
pub const DENSE_FORMAT: u32 = 1;

/// Values over this many bytes are stored once, as a blob that `c` and `h` refer to.
pub const BLOB_THRESHOLD_BYTES: usize = 64 * 1024;

/// Bytes of one piece of a blob: below the smallest value limit of any store.
pub const BLOB_CHUNK_BYTES: usize = 64 * 1024;

/// The subspaces of an instance, each with what it holds.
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

/// A point in the history: the transaction, and the operation within it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Revision {
    /// The transaction's revision.
    pub main: i64,
    /// The operation's place within the transaction.
    pub sub: u32,
}

impl Revision {
    /// Below every operation of the transaction `main`.
    pub fn first_of(main: i64) -> Self {
        Self { main, sub: 0 }
    }

    /// Behind this operation, and before all others behind it.
    pub fn next(self) -> Self {
        Self {
            sub: self.sub + 1,
            ..self
        }
    }
}

/// When to look whether a lease is over. Keep-alives leave it where it stands, so the lease may
/// turn out to have time left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    /// The time, in milliseconds since the Unix epoch.
    pub due_ms: i64,
    /// The lease.
    pub lease: i64,
}

/// The user keys a request means.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum KeyRange {
    /// One key.
    Point(Bytes),
    /// From the first key up to, not including, the second; `None` has no end.
    Span(Bytes, Option<Bytes>),
}

impl KeyRange {
    /// As etcd spells it: no `range_end` is one key, `"\0"` is everything from `key` on.
    pub fn new(key: Bytes, range_end: Bytes) -> Self {
        match range_end.as_ref() {
            [] => Self::Point(key),
            [0] => Self::Span(key, None),
            _ => Self::Span(key, Some(range_end)),
        }
    }

    /// Whether no key can be in it.
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Span(start, Some(end)) if end <= start)
    }

    /// Whether `key` is in it.
    pub fn contains(&self, key: &[u8]) -> bool {
        match self {
            Self::Point(point) => point == key,
            Self::Span(start, end) => {
                start.as_ref() <= key && end.as_ref().is_none_or(|end| key < end.as_ref())
            }
        }
    }

    /// The same with bytes of its own, to be kept: those of a request hold all that came with it.
    pub fn detached(&self) -> Self {
        let own = |bytes: &Bytes| Bytes::copy_from_slice(bytes);
        match self {
            Self::Point(key) => Self::Point(own(key)),
            Self::Span(start, end) => Self::Span(own(start), end.as_ref().map(own)),
        }
    }

    /// The first key it can hold.
    pub fn start(&self) -> &Bytes {
        match self {
            Self::Point(key) | Self::Span(key, _) => key,
        }
    }

    /// The first key beyond a span, if it ends.
    pub fn end(&self) -> Option<&Bytes> {
        match self {
            Self::Point(_) => None,
            Self::Span(_, end) => end.as_ref(),
        }
    }
}

/// The smallest key above `key`.
pub fn successor(key: &[u8]) -> Bytes {
    let mut out = BytesMut::with_capacity(key.len() + 1);
    out.put_slice(key);
    out.put_u8(0);
    out.freeze()
}

fn truncated(subspace: char) -> Error {
    Error::CorruptRecord {
        subspace,
        detail: "wrong length",
    }
}

#[cfg(test)]
mod tests;
