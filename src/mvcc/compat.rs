//! Released names of `mvcc` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after. The compiler ignores
//! `deprecated` on a `pub use`, so renamed structs and constants get aliases of their own. A type
//! alias cannot replace a trait, a function, or an enum whose variants a program imports. An item
//! that has only moved gets none, because it would be ambiguous under two glob imports.

#![allow(missing_docs, deprecated)]

pub mod in_mvcc {
    #[deprecated]
    pub use crate::mvcc::{RangeOutput as Ranged, WatchOutput as WatchAnswer, offload as apart};
    #[deprecated(note = "use `kvtool::mvcc::CHUNK_BYTES`")]
    pub const PIECE_BYTES: usize = crate::mvcc::CHUNK_BYTES;
    #[deprecated(note = "use `kvtool::mvcc::EncodedRange`")]
    pub type Listing = crate::mvcc::EncodedRange;
    #[deprecated(note = "use `kvtool::mvcc::QueueSlots`")]
    pub type Places = crate::mvcc::QueueSlots;
    #[deprecated(note = "use `kvtool::mvcc::RESPONSE_BYTES_MAX`")]
    pub const ANSWER_BYTES_MAX: usize = crate::mvcc::RESPONSE_BYTES_MAX;
    #[deprecated(note = "use `kvtool::mvcc::Tailer`")]
    pub type Follower = crate::mvcc::Tailer;
    #[deprecated(note = "use `kvtool::mvcc::TenantLimits`")]
    pub type Allowance = crate::mvcc::TenantLimits;
    #[deprecated(note = "use `kvtool::mvcc::WatcherCounts`")]
    pub type Audience = crate::mvcc::WatcherCounts;

    #[deprecated]
    pub mod audit {
        #[deprecated]
        pub use crate::mvcc::instance::corruption_check::Comparison;
        #[deprecated]
        pub use crate::mvcc::instance::corruption_check::{
            PeerHashes as Others, check_forever as audit_forever,
        };
        #[deprecated(note = "use `kvtool::mvcc::instance::corruption_check::CorruptionCheck`")]
        pub type Audit = crate::mvcc::instance::corruption_check::CorruptionCheck;
        #[deprecated(note = "use `kvtool::mvcc::instance::corruption_check::KvHash`")]
        pub type Told = crate::mvcc::instance::corruption_check::KvHash;
    }

    #[deprecated]
    pub mod forward {
        #[deprecated]
        pub use crate::mvcc::write::forward::Call;
        #[deprecated]
        pub use crate::mvcc::write::forward::Current;
        #[deprecated]
        pub use crate::mvcc::write::forward::{
            ForwardOutcome as Handover, Link, Peers, Request, Response, connect_forever,
        };
        #[deprecated(note = "use `kvtool::mvcc::write::forward::MAX_IN_FLIGHT`")]
        pub const UNDER_WAY_MAX: usize = crate::mvcc::write::forward::MAX_IN_FLIGHT;
        #[deprecated(note = "use `kvtool::mvcc::write::forward::NewestSeen`")]
        pub type Heard = crate::mvcc::write::forward::NewestSeen;
    }

    #[deprecated]
    pub mod instances {
        #[deprecated]
        pub use crate::mvcc::tenant::catalog::Entry;
        #[deprecated]
        pub use crate::mvcc::tenant::catalog::{allow, create, delete, find, list};
    }
}

pub mod in_auth {
    #[deprecated(note = "use `kvtool::mvcc::auth::RulesCache`")]
    pub type Shelf = crate::mvcc::auth::RulesCache;
    #[deprecated]
    pub use crate::mvcc::write::apply::auth_change::change;

    #[deprecated]
    pub mod check {
        #[deprecated]
        pub use crate::mvcc::write::authorize::{check, check_reads};
    }
}

pub mod in_keyspace {
    #[deprecated(note = "use `kvtool::mvcc::keyspace::CountsChunk`")]
    pub type CountsPiece = crate::mvcc::keyspace::CountsChunk;
    #[deprecated(note = "use `kvtool::mvcc::keyspace::KeyTransition`")]
    pub type Turn = crate::mvcc::keyspace::KeyTransition;
}

pub mod in_snapshot {
    #[deprecated]
    pub use crate::mvcc::snapshot::{SpaceCheckedFile as Modest, initialize_restored as settle};
    #[deprecated(note = "use `kvtool::mvcc::snapshot::SnapshotMeta`")]
    pub type About = crate::mvcc::snapshot::SnapshotMeta;
}

pub mod in_watch {
    pub use super::in_mvcc::Audience;
    #[deprecated]
    pub use crate::mvcc::watch::WatchOutput as WatchAnswer;
}

impl crate::mvcc::auth::Passwords {
    #[doc(hidden)]
    #[deprecated(note = "use `truncate`")]
    pub fn counting(password: String) -> Vec<u8> {
        Self::truncate(password)
    }
}

impl crate::mvcc::keyspace::Change {
    #[doc(hidden)]
    #[deprecated]
    pub fn turn(
        &self,
        revision: crate::mvcc::keyspace::Revision,
    ) -> Option<crate::mvcc::keyspace::KeyTransition> {
        self.transition(revision)
    }
}

impl crate::mvcc::Instance {
    #[doc(hidden)]
    #[deprecated(note = "use `anonymous`")]
    pub fn unasked(&self) -> Self {
        self.anonymous()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `long_lived`")]
    pub fn lasting(&self) -> Self {
        self.long_lived()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `compute_hash`")]
    pub async fn tell(
        &self,
        revision: i64,
    ) -> crate::error::Result<crate::mvcc::instance::corruption_check::KvHash> {
        self.compute_hash(revision).await
    }

    #[doc(hidden)]
    #[deprecated(note = "use `open_id`")]
    pub fn opening(&self) -> u128 {
        self.open_id()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `downgrade_or_default`")]
    pub async fn told_downgrade(&self) -> crate::pb::etcdserverpb::DowngradeInfo {
        self.downgrade_or_default().await
    }
}

impl crate::mvcc::instance::corruption_check::Comparison {
    #[doc(hidden)]
    #[deprecated(note = "use `all_equal`")]
    pub fn is_alike(&self) -> bool {
        self.all_equal()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `outliers`")]
    pub fn odd_ones(&self) -> Vec<u64> {
        self.outliers()
    }
}

impl crate::mvcc::EncodedRange {
    #[doc(hidden)]
    #[deprecated(note = "use `encode_chunk`")]
    pub fn encode_piece(&mut self, chunk: &mut bytes::BytesMut) -> bool {
        self.encode_chunk(chunk)
    }
}

impl crate::mvcc::watch::Hub {
    #[doc(hidden)]
    #[deprecated(note = "use `watcher_counts`")]
    pub async fn audience(&self) -> crate::mvcc::WatcherCounts {
        self.watcher_counts().await
    }
}

impl crate::mvcc::write::forward::Call {
    #[doc(hidden)]
    #[deprecated(note = "use `internal`")]
    pub fn of_server(request: crate::mvcc::write::forward::Request) -> Self {
        Self::internal(request)
    }
}

impl crate::mvcc::write::forward::Request {
    #[doc(hidden)]
    #[deprecated(note = "use `collect_reads`")]
    pub fn points(&self, keys: &mut Vec<bytes::Bytes>, leases: &mut Vec<i64>) -> bool {
        self.collect_reads(keys, leases)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `is_forwardable`")]
    pub fn can_be_handed_over(&self) -> bool {
        self.is_forwardable()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `is_idempotent`")]
    pub fn can_be_repeated(&self) -> bool {
        self.is_idempotent()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `reads_uncommitted_revision`")]
    pub fn reads_ahead(&self, overlay: &crate::mvcc::overlay::Overlay) -> bool {
        self.reads_uncommitted_revision(overlay)
    }
}

impl crate::mvcc::Tailer {
    #[doc(hidden)]
    #[deprecated(note = "use `has_readers`")]
    pub fn is_read(&self) -> tokio::sync::watch::Receiver<bool> {
        self.has_readers()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `update_has_readers`")]
    pub fn look_for_readers(&self) {
        self.update_has_readers()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `refresh`")]
    pub async fn look(&self) -> crate::error::Result<crate::mvcc::keyspace::State> {
        self.refresh().await
    }

    #[doc(hidden)]
    #[deprecated(note = "use `receive_relayed`")]
    pub fn hear(&self, batch: bytes::Bytes) {
        self.receive_relayed(batch)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `publish_up_to`")]
    pub async fn bring(
        &self,
        view: &crate::store::View,
        state: &crate::mvcc::keyspace::State,
    ) -> crate::error::Result<()> {
        self.publish_up_to(view, state).await
    }
}
