//! The one way to write: changes that are applied together, under a guard.

use bytes::Bytes;
use std::sync::Arc;

/// One change of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Op {
    /// Sets a key to a value.
    Set(Bytes, Bytes),
    /// Removes a key; nothing happens when it is absent.
    Clear(Bytes),
    /// Removes the keys in `[start, end)`.
    ClearRange(Bytes, Bytes),
}

impl Op {
    /// The bytes this change adds to its batch.
    pub fn size_bytes(&self) -> usize {
        match self {
            Op::Set(key, value) => key.len() + value.len(),
            Op::Clear(key) => key.len(),
            Op::ClearRange(start, end) => start.len() + end.len(),
        }
    }
}

/// The condition under which a batch is applied: `key` holds `expected` (`None`: is absent). It is
/// no key of the [bulk](super::is_bulk).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Guard {
    /// The key looked at.
    pub key: Bytes,
    /// What it must hold.
    pub expected: Option<Bytes>,
}

/// Names one batch of one writer; `sequence` rises by one with each batch the writer tries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchId {
    /// The writing process.
    pub writer: u64,
    /// Its running number.
    pub sequence: u64,
}

impl BatchId {
    /// Of what is written by no opening of an instance.
    pub const NOBODY: Self = Self {
        writer: 0,
        sequence: 0,
    };
}

/// Changes applied all together or not at all, in order.
#[derive(Debug, Clone)]
pub struct Batch {
    /// Who writes this, for stores that must recognise a batch they already hold.
    pub id: BatchId,
    /// When to apply it; `None` is always.
    pub guard: Option<Guard>,
    /// What to change; a later op wins over an earlier one.
    pub ops: Vec<Op>,
}

/// Why a batch was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The guard key holds something else; nothing was or will be applied.
    #[error("another writer was first")]
    Conflict,
    /// No member of the group leads; nothing was applied.
    #[error("no server leads")]
    NoLeader,
    /// The batch may or may not have been applied, or may be later.
    #[error("the outcome of the write is unknown")]
    Unknown,
    /// The batch exceeds [`Limits`]; nothing was applied.
    #[error("the batch is larger than the store takes")]
    TooLarge,
    /// The instance was deleted, and nobody would find again what is written there; nothing was applied.
    #[error("the instance was deleted")]
    InstanceDeleted,
    /// The store was put back to an older state while the instance was open, and the batch was applied to that.
    #[error("the store was put back to an older state while it was open")]
    InstanceRestored,
    /// The store has failed and refuses all further work. The batch has not been acknowledged,
    /// yet may be found applied after a restart.
    #[error("{0}")]
    Fatal(Arc<str>),
}

/// What one batch may hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Bytes of all keys and values of a batch. On a store that expands a
    /// [`ClearRange`](Op::ClearRange) into its keys, the keys it finds count too: clear a long
    /// range in pieces.
    pub batch_bytes: usize,
    /// Bytes of one key; no key is empty.
    pub key_bytes: usize,
    /// Bytes of one value.
    pub value_bytes: usize,
}

impl Limits {
    /// Whether a batch keeps to them.
    pub(super) fn check(&self, batch: &Batch) -> Result<(), ApplyError> {
        let key_fits = |key: &Bytes| (1..=self.key_bytes).contains(&key.len());
        let fits = batch.ops.iter().all(|op| match op {
            Op::Set(key, value) => key_fits(key) && value.len() <= self.value_bytes,
            Op::Clear(key) => key_fits(key),
            // Bounds of ranges need not be keys, and the key after the longest is one longer.
            Op::ClearRange(start, end) => start.len().max(end.len()) <= self.key_bytes + 1,
        });
        let guard_fits = batch.guard.iter().all(|guard| key_fits(&guard.key));
        let bytes: usize = batch.ops.iter().map(Op::size_bytes).sum();
        if fits && guard_fits && bytes <= self.batch_bytes {
            Ok(())
        } else {
            Err(ApplyError::TooLarge)
        }
    }
}
