//! The limits and modes that a caller sets on an overlay.

use crate::mvcc::read::count_loader::CountLoader;
use crate::store::Store;
use std::sync::Arc;
use tokio::time::Instant;

/// The default limit on the memory used by a batch's responses. A small transaction can read the same
/// keys many times.
const RESPONSES_BYTES_MAX: usize = 256 << 20;

/// How an overlay evaluates the current request. The default limits only the responses.
pub struct Options {
    /// The store on which a range read opens a new view, at the same revision, if its view expires.
    /// Set only when the overlay serves a read-only request.
    pub resume_from: Option<Store>,
    /// The time after which the current request may not start another read. `None` if the request
    /// blocks no other requests.
    pub deadline: Option<Instant>,
    /// Counts the keys of a range, so that a read with a limit need not scan the rest.
    pub count_loader: Option<Arc<CountLoader>>,
    /// The limit on the memory used by the batch's responses.
    pub response_bytes_max: usize,
    /// The limit on the memory used by the batch's deletions.
    pub deleted_bytes_max: usize,
    /// The store's limit on the size of a batch's ops.
    pub batch_bytes: usize,
    /// Budget for the bytes that puts with `ignore_value` rewrite. Once it is spent, further such
    /// puts are rejected.
    pub kept_bytes_max: u64,
    /// Whether other servers hold replicas, which may be intact where this copy is corrupt.
    pub has_replicas: bool,
    /// What to add to each lease deadline, because the leader's clock may be ahead.
    pub lease_margin_ms: i64,
    /// Whether this server compresses values.
    pub compresses: bool,
    /// Whether the store divides its keys among several machines.
    pub is_partitioned: bool,
    /// Whether this server is the leader.
    pub is_leader: bool,
    /// The election term.
    pub term: u64,
    /// Whether a request among those being prefetched reads the values of its keys.
    pub wants_values: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            resume_from: None,
            deadline: None,
            count_loader: None,
            response_bytes_max: RESPONSES_BYTES_MAX,
            deleted_bytes_max: usize::MAX,
            batch_bytes: usize::MAX,
            kept_bytes_max: u64::MAX,
            has_replicas: false,
            lease_margin_ms: 0,
            compresses: false,
            is_partitioned: false,
            is_leader: false,
            term: 0,
            wants_values: false,
        }
    }
}
