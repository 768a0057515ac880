//! Released names of `mvcc` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after.

#![allow(missing_docs)]

pub mod in_mvcc {
    pub use crate::mvcc::{
        CHUNK_BYTES as PIECE_BYTES, EncodedRange as Listing, QueueSlots as Places,
        RESPONSE_BYTES_MAX as ANSWER_BYTES_MAX, RangeOutput as Ranged, Tailer as Follower,
        TenantLimits as Allowance, WatchOutput as WatchAnswer, WatcherCounts as Audience,
        offload as apart,
    };

    pub mod audit {
        pub use crate::mvcc::instance::corruption_check::{
            Comparison, CorruptionCheck as Audit, KvHash as Told, PeerHashes as Others,
            check_forever as audit_forever,
        };
    }

    pub mod forward {
        pub use crate::mvcc::write::forward::{
            Call, Current, ForwardOutcome as Handover, Link, MAX_IN_FLIGHT as UNDER_WAY_MAX,
            NewestSeen as Heard, Peers, Request, Response, connect_forever,
        };
    }

    pub mod instances {
        pub use crate::mvcc::tenant::catalog::{Entry, allow, create, delete, find, list};
    }
}

pub mod in_auth {
    pub use crate::mvcc::auth::RulesCache as Shelf;
    pub use crate::mvcc::write::apply::auth_change::change;

    pub mod check {
        pub use crate::mvcc::write::authorize::{check, check_reads};
    }
}

pub mod in_keyspace {
    pub use crate::mvcc::keyspace::{CountsChunk as CountsPiece, KeyTransition as Turn};
}

pub mod in_snapshot {
    pub use crate::mvcc::snapshot::{
        SnapshotMeta as About, SpaceCheckedFile as Modest, initialize_restored as settle,
    };
}

pub mod in_watch {
    pub use crate::mvcc::watch::{WatchOutput as WatchAnswer, WatcherCounts as Audience};
}

impl crate::mvcc::auth::Passwords {
    #[doc(hidden)]
    pub fn counting(password: String) -> Vec<u8> {
        Self::truncate(password)
    }
}

impl crate::mvcc::keyspace::Change {
    #[doc(hidden)]
    pub fn turn(
        &self,
        revision: crate::mvcc::keyspace::Revision,
    ) -> Option<crate::mvcc::keyspace::KeyTransition> {
        self.transition(revision)
    }
}

impl crate::mvcc::Instance {
    #[doc(hidden)]
    pub fn unasked(&self) -> Self {
        self.anonymous()
    }

    #[doc(hidden)]
    pub fn lasting(&self) -> Self {
        self.long_lived()
    }

    #[doc(hidden)]
    pub async fn tell(
        &self,
        revision: i64,
    ) -> crate::error::Result<crate::mvcc::instance::corruption_check::KvHash> {
        self.compute_hash(revision).await
    }

    #[doc(hidden)]
    pub fn opening(&self) -> u128 {
        self.open_id()
    }

    #[doc(hidden)]
    pub async fn told_downgrade(&self) -> crate::pb::etcdserverpb::DowngradeInfo {
        self.downgrade_or_default().await
    }
}

impl crate::mvcc::instance::corruption_check::Comparison {
    #[doc(hidden)]
    pub fn is_alike(&self) -> bool {
        self.all_equal()
    }

    #[doc(hidden)]
    pub fn odd_ones(&self) -> Vec<u64> {
        self.outliers()
    }
}

impl crate::mvcc::EncodedRange {
    #[doc(hidden)]
    pub fn encode_piece(&mut self, chunk: &mut bytes::BytesMut) -> bool {
        self.encode_chunk(chunk)
    }
}

impl crate::mvcc::watch::Hub {
    #[doc(hidden)]
    pub async fn audience(&self) -> crate::mvcc::WatcherCounts {
        self.watcher_counts().await
    }
}

impl crate::mvcc::write::forward::Call {
    #[doc(hidden)]
    pub fn of_server(request: crate::mvcc::write::forward::Request) -> Self {
        Self::internal(request)
    }
}

impl crate::mvcc::write::forward::Request {
    #[doc(hidden)]
    pub fn points(&self, keys: &mut Vec<bytes::Bytes>, leases: &mut Vec<i64>) -> bool {
        self.collect_reads(keys, leases)
    }

    #[doc(hidden)]
    pub fn can_be_handed_over(&self) -> bool {
        self.is_forwardable()
    }

    #[doc(hidden)]
    pub fn can_be_repeated(&self) -> bool {
        self.is_idempotent()
    }

    #[doc(hidden)]
    pub fn reads_ahead(&self, overlay: &crate::mvcc::overlay::Overlay) -> bool {
        self.reads_uncommitted_revision(overlay)
    }
}

impl crate::mvcc::Tailer {
    #[doc(hidden)]
    pub fn is_read(&self) -> tokio::sync::watch::Receiver<bool> {
        self.has_readers()
    }

    #[doc(hidden)]
    pub fn look_for_readers(&self) {
        self.update_has_readers()
    }

    #[doc(hidden)]
    pub async fn look(&self) -> crate::error::Result<crate::mvcc::keyspace::State> {
        self.refresh().await
    }

    #[doc(hidden)]
    pub fn hear(&self, batch: bytes::Bytes) {
        self.receive_relayed(batch)
    }

    #[doc(hidden)]
    pub async fn bring(
        &self,
        view: &crate::store::View,
        state: &crate::mvcc::keyspace::State,
    ) -> crate::error::Result<()> {
        self.publish_up_to(view, state).await
    }
}
