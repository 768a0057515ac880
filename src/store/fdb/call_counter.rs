//! Records a store's requests to FoundationDB, so that tests can check the cost of operations.

use crate::store::Op;
use bytes::Bytes;
use parking_lot::Mutex;

/// One request to the cluster.
#[derive(Debug, Clone)]
pub(crate) enum Call {
    /// A read version request for throttling.
    Begin,
    /// A read of one key.
    Get(Bytes),
    /// A range read that starts at this key.
    RangeRead(Bytes),
    /// The record mutations written to a transaction.
    Write(Vec<Op>),
    /// The commit of a batch with these operations.
    Commit(Vec<Op>),
}

/// The calls of one store. Recording starts at the first `take`.
#[derive(Default)]
pub(crate) struct CallLog(Mutex<Option<Vec<Call>>>);

impl CallLog {
    pub(super) fn note(&self, call: impl FnOnce() -> Call) {
        if let Some(calls) = self.0.lock().as_mut() {
            calls.push(call());
        }
    }

    /// Returns the calls since the previous `take`, and starts or continues recording.
    pub(crate) fn take(&self) -> Vec<Call> {
        self.0.lock().replace(Vec::new()).unwrap_or_default()
    }
}
