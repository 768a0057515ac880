//! Marks a state whose next revision is partly written (ADR 4).
//!
//! The steps of a large transaction change the records in place, while the state record keeps the
//! previous revision. Each such transaction has a writer ID of its own, from a reserved range.

use super::State;

/// The bits that are set in every reserved writer ID.
const RESERVED: u64 = u64::MAX << 32;

/// Returns a new writer ID for the steps of one transaction, or for undoing them.
pub fn step_writer() -> u64 {
    RESERVED | u64::from(crate::runtime::random::random::<u32>())
}

impl State {
    /// Returns whether the store may hold changes beyond this state's revision. If so, the live
    /// versions and the lease attachments include those changes, and must not be shown to clients.
    pub(crate) fn is_partial(&self) -> bool {
        self.batch.writer & RESERVED == RESERVED
    }
}
