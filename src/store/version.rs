//! The version that servers announce to each other (ADR 39).
//!
//! One number covers everything that servers share: the keyspace format, the form of Raft entries
//! and the protocols between servers. It is the highest keyspace format that a server supports.

/// The version of this build.
pub(crate) const VERSION: u32 = 6;
/// The version of a server that announces none.
pub(crate) const UNANNOUNCED: u32 = 3;
/// The oldest version that this build exchanges messages with.
pub(crate) const OLDEST_PEER: u32 = 3;
