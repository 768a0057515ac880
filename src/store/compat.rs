//! Released names of `store` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after. The compiler ignores
//! `deprecated` on a `pub use`, so renamed structs and constants get aliases of their own. A type
//! alias cannot replace a trait, a function, or an enum whose variants a program imports. An item
//! that has only moved gets none, because it would be ambiguous under two glob imports.

#![allow(missing_docs, deprecated)]

use super::fdb::Fdb;
use super::{ApplyError, Batch, Packing, Store};

pub mod in_local {
    #[deprecated]
    pub use crate::store::local::foreign_entry as stranger;
    #[deprecated(note = "use `kvtool::store::local::TAKEOVER_DIR`")]
    pub const TAKEN_OVER: &str = crate::store::local::TAKEOVER_DIR;
}

pub mod in_raft {
    #[deprecated]
    pub use crate::store::raft::{
        Node as Core, NullTransport as Nobody, RaftTransport as Carrier,
        bootstrap_with_state as found_with_state, is_removal_message as tells_removal,
    };
    #[deprecated(note = "use `kvtool::store::raft::ForcedCluster`")]
    pub type Survivor = crate::store::raft::ForcedCluster;
    #[deprecated(note = "use `kvtool::store::raft::NodeStatus`")]
    pub type Standing = crate::store::raft::NodeStatus;
    #[deprecated(note = "use `kvtool::store::raft::ReadyBatch`")]
    pub type Turn = crate::store::raft::ReadyBatch;
}

impl crate::store::fdb::Fdb {
    #[doc(hidden)]
    #[deprecated(note = "use `view_and_get`")]
    pub async fn look(
        &self,
        key: &[u8],
    ) -> Result<(crate::store::fdb::FdbView, Option<bytes::Bytes>), crate::store::StoreError> {
        self.view_and_get(key).await
    }
}

impl crate::store::Store {
    #[doc(hidden)]
    #[deprecated(note = "use `view_and_get`")]
    pub async fn look(
        &self,
        key: &[u8],
        consistency: crate::store::Consistency,
    ) -> Result<(crate::store::View, Option<bytes::Bytes>), crate::store::StoreError> {
        self.view_and_get(key, consistency).await
    }
}

impl crate::store::raft::Members {
    #[doc(hidden)]
    #[deprecated(note = "use `initial`")]
    pub fn founded(cluster_id: u64, initial_members: &[crate::store::raft::Member]) -> Self {
        Self::initial(cluster_id, initial_members)
    }
}

impl crate::store::raft::Raft {
    #[doc(hidden)]
    #[deprecated(note = "use `step_down`")]
    pub async fn hand_over(&self) {
        self.step_down().await
    }

    #[doc(hidden)]
    #[deprecated]
    pub async fn remember(&self) -> Result<(), String> {
        self.handle_started_before().await
    }
}

impl<L: crate::store::raft::Log> crate::store::raft::Node<L> {
    #[doc(hidden)]
    #[deprecated(note = "use `transferee`")]
    pub fn heir(&self, may: impl Fn(u64) -> bool) -> Option<u64> {
        self.transferee(may)
    }

    #[doc(hidden)]
    #[deprecated(note = "use `status`")]
    pub fn standing(&self) -> crate::store::raft::NodeStatus {
        self.status()
    }

    #[doc(hidden)]
    #[deprecated]
    pub fn asked(&mut self) -> Vec<(u64, crate::store::raft::eraftpb::Entry)> {
        self.take_forwarded_changes()
    }
}

/// The types of early transaction building, which no store does any more.
pub mod in_store {
    #[deprecated]
    #[derive(Default)]
    pub struct Draft(());

    impl Draft {
        pub fn tell(&mut self, _ops: &[crate::store::Op]) {}
    }
}

pub mod in_fdb {
    #[deprecated]
    pub struct Draft(pub(super) ());

    impl Draft {
        pub fn tell(&mut self, _ops: &[crate::store::Op]) {}
    }
}

impl Store {
    #[doc(hidden)]
    #[deprecated]
    pub fn draft(&self, _guard_key: &[u8]) -> in_store::Draft {
        in_store::Draft::default()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `apply_with`")]
    pub async fn apply_drafted(&self, batch: Batch, _: in_store::Draft) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Packed).await
    }
}

impl Fdb {
    #[doc(hidden)]
    #[deprecated]
    pub fn draft(&self, _guard_key: &[u8]) -> in_fdb::Draft {
        in_fdb::Draft(())
    }

    #[doc(hidden)]
    #[deprecated]
    pub async fn apply_drafted(
        &self,
        batch: Batch,
        draft: Option<in_fdb::Draft>,
    ) -> Result<(), ApplyError> {
        let packing = draft.map_or(Packing::Plain, |_| Packing::Packed);
        self.apply_with(batch, packing).await
    }
}
