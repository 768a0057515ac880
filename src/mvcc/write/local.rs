//! The writes that a server submits only to its own sequencer.

use super::apply::standby::Update;
use crate::error::Result;
use crate::mvcc::lease::primary;
use crate::mvcc::overlay::Overlay;
use bytes::Bytes;

/// A write that is never forwarded, and that neither alarms nor permissions forbid.
#[derive(Debug, Clone)]
pub enum LocalWrite {
    /// Changes a standby or the revision.
    Update(Update),
    /// Writes the deadline or a later bound of a lease in memory.
    CheckLease(i64),
    /// Makes this server the primary of the leases, in place of `previous`.
    TakeOverLeases { previous: u64 },
}

impl LocalWrite {
    /// Appends the first keys and leases that the write will read.
    pub(super) fn collect_reads(&self, keys: &mut Vec<Bytes>, leases: &mut Vec<i64>) {
        match self {
            Self::Update(update) => update.collect_reads(keys, leases),
            Self::CheckLease(id) => leases.push(*id),
            Self::TakeOverLeases { .. } => {}
        }
    }

    /// Applies the write on top of the batch's earlier changes.
    pub(super) async fn apply(&self, overlay: &mut Overlay) -> Result<()> {
        match self {
            Self::Update(update) => update.apply(overlay).await,
            Self::CheckLease(id) => primary::check(overlay, *id).await,
            Self::TakeOverLeases { previous } => primary::take_over(overlay, *previous).await,
        }
    }
}
