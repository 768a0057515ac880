//! Write batches: operations that are applied atomically if a guard holds.

use super::StoreError;
use crate::advice::Explanation;
use bytes::Bytes;

/// One operation of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Op {
    /// Sets a key to a value.
    Set(Bytes, Bytes),
    /// Removes a key, if it exists.
    Clear(Bytes),
    /// Removes the keys in `[start, end)`.
    ClearRange(Bytes, Bytes),
}

impl Op {
    /// Returns the number of bytes that this operation adds to its batch.
    pub fn size_bytes(&self) -> usize {
        match self {
            Op::Set(key, value) => key.len() + value.len(),
            Op::Clear(key) => key.len(),
            Op::ClearRange(start, end) => start.len() + end.len(),
        }
    }
}

/// The precondition of a batch: `key` must hold `expected`. The key must not be a [bulk
/// key](super::is_bulk).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Guard {
    /// The key to compare.
    pub key: Bytes,
    /// The expected value, or `None` if the key must be absent.
    pub expected: Option<Bytes>,
}

/// Identifies one batch of one writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchId {
    /// The ID of the writing process.
    pub writer: u64,
    /// A counter that increases by one with each batch that the writer attempts.
    pub sequence: u64,
}

impl BatchId {
    /// The ID for batches that do not come from an open instance.
    pub const NOBODY: Self = Self {
        writer: 0,
        sequence: 0,
    };
}

/// Operations that are applied atomically and in order.
#[derive(Debug, Clone)]
pub struct Batch {
    /// The ID of the batch, for stores that must detect duplicates.
    pub id: BatchId,
    /// The precondition, or `None` to apply the batch unconditionally.
    pub guard: Option<Guard>,
    /// The operations. A later operation overrides an earlier one.
    pub ops: Vec<Op>,
}

impl Batch {
    /// Returns an unconditional batch of one operation, from a writer that sends no other.
    pub(crate) fn single(op: Op) -> Self {
        let id = BatchId {
            writer: crate::runtime::random::random(),
            sequence: 0,
        };
        Self {
            id,
            guard: None,
            ops: vec![op],
        }
    }
}

/// The reason that a batch was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The guard key holds a different value. The batch was not applied and never will be.
    #[error("the write conflicts with a concurrent write")]
    Conflict,
    /// The cluster has no leader. The batch was not applied.
    #[error("the cluster has no leader")]
    NoLeader,
    /// The batch may or may not have been applied, or may be later.
    #[error("the outcome of the write is unknown")]
    Unknown,
    /// The batch exceeds [`Limits`] and was not applied.
    #[error("the batch exceeds the store's size limits")]
    TooLarge,
    /// The instance was deleted, so the written keys would be unreachable. The batch was not
    /// applied.
    #[error("the instance was deleted")]
    InstanceDeleted,
    /// The store was restored to an older state while the instance was open, and the batch was
    /// applied to that state.
    #[error("the store was restored to an older state while it was open")]
    InstanceRestored,
    /// The store has failed permanently. The batch was not acknowledged, but may turn out to be
    /// applied after a restart.
    #[error("{0}")]
    Fatal(Explanation),
    /// As with `Fatal`, because the Raft member with this ID was removed from the cluster.
    #[error("{}", StoreError::Removed(*.0))]
    Removed(u64),
}

impl ApplyError {
    /// Returns the error of a write to a store that has stopped for this `reason`.
    pub(super) fn stopped(reason: StoreError) -> Self {
        match reason {
            StoreError::Removed(id) => Self::Removed(id),
            reason => Self::Fatal(reason.explanation()),
        }
    }
}

/// The size limits of one batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Maximum total size of the keys and values in a batch. If the store expands a
    /// [`ClearRange`](Op::ClearRange) into its keys, those keys count too, so clear a long range in
    /// chunks.
    pub batch_bytes: usize,
    /// Maximum key size in bytes. Keys must not be empty.
    pub key_bytes: usize,
    /// Maximum value size in bytes.
    pub value_bytes: usize,
}

impl Limits {
    /// Checks that a batch is within the limits.
    pub(super) fn check(&self, batch: &Batch) -> Result<(), ApplyError> {
        let key_fits = |key: &Bytes| (1..=self.key_bytes).contains(&key.len());
        let ops_fit = batch.ops.iter().all(|op| match op {
            Op::Set(key, value) => key_fits(key) && value.len() <= self.value_bytes,
            Op::Clear(key) => key_fits(key),
            // Range bounds need not be valid keys: the successor of the longest key is one byte
            // longer.
            Op::ClearRange(start, end) => start.len().max(end.len()) <= self.key_bytes + 1,
        });
        let guard_fits = batch.guard.iter().all(|guard| key_fits(&guard.key));
        let bytes: usize = batch.ops.iter().map(Op::size_bytes).sum();

        if ops_fit && guard_fits && bytes <= self.batch_bytes {
            Ok(())
        } else {
            Err(ApplyError::TooLarge)
        }
    }
}
