//! A committed batch, in the form in which it is published.

use super::cache::Admission;
use super::keyspace::{Current, KeyTransition, State};
use super::watch::{Commit, MissingValues};
use bytes::Bytes;

/// A `from` revision that matches no real revision. It marks a batch that does not directly follow
/// the previous one.
pub const NO_REVISION: i64 = -1;

/// A durably committed batch.
#[derive(Debug)]
pub struct Committed {
    /// The state after the batch.
    pub state: State,
    /// The revision before the batch, or [`NO_REVISION`].
    pub from: i64,
    /// The new version of each changed key, or `None` if it was deleted.
    pub changes: Vec<(Bytes, Option<Current>)>,
    /// Which of the changes the cache should store.
    pub admission: Admission,
    /// Key creations and deletions, in order.
    pub transitions: Vec<KeyTransition>,
    /// Events for watchers, if available. Otherwise watchers read them from the store.
    pub commits: Vec<Commit>,
    /// The previous values that the events lack.
    pub missing: MissingValues,
    /// Growth of the instance in bytes.
    pub added_bytes: u64,
}
