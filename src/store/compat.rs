//! Released names of `store` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after.

#![allow(missing_docs)]

use super::fdb::Fdb;
use super::{ApplyError, Batch, Packing, Store};

pub mod in_local {
    pub use crate::store::local::{TAKEOVER_DIR as TAKEN_OVER, foreign_entry as stranger};
}

pub mod in_raft {
    pub use crate::store::raft::{
        ForcedCluster as Survivor, Node as Core, NodeStatus as Standing, NullTransport as Nobody,
        RaftTransport as Carrier, ReadyBatch as Turn, bootstrap_with_state as found_with_state,
        is_removal_message as tells_removal,
    };
}

impl crate::store::fdb::Fdb {
    #[doc(hidden)]
    pub async fn look(
        &self,
        key: &[u8],
    ) -> Result<(crate::store::fdb::FdbView, Option<bytes::Bytes>), crate::store::StoreError> {
        self.view_and_get(key).await
    }
}

impl crate::store::Store {
    #[doc(hidden)]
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
    pub fn founded(cluster_id: u64, initial_members: &[crate::store::raft::Member]) -> Self {
        Self::initial(cluster_id, initial_members)
    }
}

impl crate::store::raft::Raft {
    #[doc(hidden)]
    pub async fn hand_over(&self) {
        self.step_down().await
    }

    #[doc(hidden)]
    pub async fn remember(&self) -> Result<(), String> {
        self.handle_started_before().await
    }
}

impl<L: crate::store::raft::Log> crate::store::raft::Node<L> {
    #[doc(hidden)]
    pub fn heir(&self, may: impl Fn(u64) -> bool) -> Option<u64> {
        self.transferee(may)
    }

    #[doc(hidden)]
    pub fn standing(&self) -> crate::store::raft::NodeStatus {
        self.status()
    }

    #[doc(hidden)]
    pub fn asked(&mut self) -> Vec<(u64, crate::store::raft::eraftpb::Entry)> {
        self.take_forwarded_changes()
    }
}

/// The types of early transaction building, which no store does any more.
pub mod in_store {
    #[derive(Default)]
    pub struct Draft(());

    impl Draft {
        pub fn tell(&mut self, _ops: &[crate::store::Op]) {}
    }
}

pub mod in_fdb {
    pub struct Draft(pub(super) ());

    impl Draft {
        pub fn tell(&mut self, _ops: &[crate::store::Op]) {}
    }
}

impl Store {
    #[doc(hidden)]
    pub fn draft(&self, _guard_key: &[u8]) -> in_store::Draft {
        in_store::Draft::default()
    }

    #[doc(hidden)]
    pub async fn apply_drafted(&self, batch: Batch, _: in_store::Draft) -> Result<(), ApplyError> {
        self.apply_with(batch, Packing::Packed).await
    }
}

impl Fdb {
    #[doc(hidden)]
    pub fn draft(&self, _guard_key: &[u8]) -> in_fdb::Draft {
        in_fdb::Draft(())
    }

    #[doc(hidden)]
    pub async fn apply_drafted(
        &self,
        batch: Batch,
        draft: Option<in_fdb::Draft>,
    ) -> Result<(), ApplyError> {
        let packing = draft.map_or(Packing::Plain, |_| Packing::Packed);
        self.apply_with(batch, packing).await
    }
}
