//! The store ops that will commit a batch, and their size.

use crate::mvcc::keyspace::arena::Arena;
use crate::store::Op;
use bytes::Bytes;

/// The ops that have not been committed yet.
pub struct Ops {
    list: Vec<Op>,
    list_bytes: usize,
    /// Approximate size of the live records, whose ops are only built at the end of the batch.
    pub live_bytes: usize,
    /// The bytes that compression has saved.
    pub saved_bytes: usize,
    /// Growth of the instance in bytes, including that of steps that have been committed.
    pub added_bytes: u64,
    /// The arena from which store keys and records are allocated.
    pub arena: Arena,
}

impl Default for Ops {
    fn default() -> Self {
        Self {
            list: Vec::new(),
            list_bytes: 0,
            live_bytes: 0,
            saved_bytes: 0,
            added_bytes: 0,
            arena: Arena::new(),
        }
    }
}

impl Ops {
    /// Appends an op.
    pub fn push(&mut self, op: Op) {
        self.list_bytes += op.size_bytes();
        self.list.push(op);
    }

    /// Returns whether no op has been built.
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// Returns the size of the ops that have been built.
    pub fn bytes(&self) -> usize {
        self.list_bytes
    }

    /// Returns the approximate size that the ops will have with the live records.
    pub fn total_bytes(&self) -> usize {
        self.list_bytes + self.live_bytes
    }

    /// Returns the last value that an op writes to the store key `key`.
    pub fn last_set(&self, key: &Bytes) -> Option<&Bytes> {
        self.list.iter().rev().find_map(|op| match op {
            Op::Set(written_key, value) if written_key == key => Some(value),
            _ => None,
        })
    }

    /// Removes and returns the ops, which must include the live records.
    pub fn take(&mut self) -> Vec<Op> {
        self.list_bytes = 0;
        self.live_bytes = 0;
        self.saved_bytes = 0;
        std::mem::take(&mut self.list)
    }
}
