//! The differences between stores that the layers above them act on.

use super::{Limits, Store};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Capabilities {
    /// Whether several appended keys of a batch can be stored in one record.
    pub(crate) packs: bool,
    /// Whether the keys are divided among several machines, by range.
    pub(crate) is_partitioned: bool,
    /// Whether the data is on a disk of this machine.
    pub(crate) is_on_disk: bool,
    /// Whether batches that are in flight together are normally applied in the order of their calls.
    pub(crate) orders_commits: bool,
    /// Whether a commit passes through other processes, so that a large one costs little more than
    /// a small one.
    pub(crate) is_remote: bool,
    /// The size above which a batch harms the store's other clients.
    pub(crate) large_batch_bytes: usize,
}

impl Capabilities {
    pub(crate) const MEMORY: Self = Self {
        packs: false,
        is_partitioned: false,
        is_on_disk: false,
        orders_commits: false,
        is_remote: false,
        large_batch_bytes: usize::MAX,
    };
    const LOCAL: Self = Self {
        is_on_disk: true,
        ..Self::MEMORY
    };
    const RAFT: Self = Self {
        orders_commits: true,
        ..Self::LOCAL
    };
    pub(crate) const FOUNDATIONDB: Self = Self {
        packs: true,
        is_partitioned: true,
        is_remote: true,
        // FoundationDB recommends 1 MB. But an instance commits one batch at a time, so only a
        // larger one works off a backlog faster. This holds about a thousand pods.
        large_batch_bytes: 3_000_000,
        ..Self::MEMORY
    };
}

impl Store {
    pub(crate) fn capabilities(&self) -> Capabilities {
        match self {
            Store::Memory(_) => Capabilities::MEMORY,
            Store::Local(_) | Store::Standalone(_) => Capabilities::LOCAL,
            Store::Raft(_) => Capabilities::RAFT,
            Store::Fdb(_) => Capabilities::FOUNDATIONDB,
            #[cfg(test)]
            Store::Faulty(store) => store.capabilities,
        }
    }

    /// Returns whether the store packs several appended keys of a [packed](super::Packing::Packed)
    /// batch into one record.
    pub fn packs(&self) -> bool {
        self.capabilities().packs
    }

    /// Returns whether the data is on a disk of this machine.
    pub fn is_on_disk(&self) -> bool {
        self.capabilities().is_on_disk
    }

    pub(crate) fn is_partitioned(&self) -> bool {
        self.capabilities().is_partitioned
    }

    /// Returns the size to which a writer that has a choice should fill a batch.
    pub(crate) fn target_batch_bytes(&self) -> usize {
        let Limits { batch_bytes, .. } = self.limits();
        self.capabilities().large_batch_bytes.min(batch_bytes / 2)
    }
}
