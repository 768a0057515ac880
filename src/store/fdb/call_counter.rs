//! What a store asks of FoundationDB, noted where it is asked, for tests of what things cost.

use crate::store::Op;
use bytes::Bytes;
use parking_lot::Mutex;

/// One request to the cluster.
#[derive(Debug, Clone)]
pub(crate) enum Call {
    /// Leave to write is asked for.
    Begin,
    /// A read of one key.
    Get(Bytes),
    /// A range read, from this key on.
    RangeRead(Bytes),
    /// A transaction is told of these changes of records.
    Write(Vec<Op>),
    /// A transaction is sent for a batch of these changes.
    Commit(Vec<Op>),
}

/// The calls of one store since they were asked for; none are kept before.
#[derive(Default)]
pub(crate) struct Costs(Mutex<Option<Vec<Call>>>);

impl Costs {
    pub(super) fn note(&self, call: impl FnOnce() -> Call) {
        if let Some(calls) = self.0.lock().as_mut() {
            calls.push(call());
        }
    }

    /// The calls since the last time, and from now on.
    pub(crate) fn take(&self) -> Vec<Call> {
        self.0.lock().replace(Vec::new()).unwrap_or_default()
    }
}
