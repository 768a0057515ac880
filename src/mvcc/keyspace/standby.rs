//! The metadata record of a keyspace that is or was a standby (ADR 62).

use super::{Layout, State, clock};
use crate::error::{Error, Result};
use crate::store::View;
use bytes::Bytes;
use prost::Message;

pub(crate) use crate::pb::kvtool::admin::v1::{Phase, StandbyRecord};

/// The name of the record.
pub(crate) const META: &str = "standby";
/// The format of such a keyspace. An older server would accept writes, and expire the leases.
pub(crate) const FORMAT: u32 = 5;
/// The bits of a fence that count the aborted switches.
const ABORT_BITS: u32 = 32;

impl State {
    /// Returns whether the keyspace's format allows a standby record.
    pub(crate) fn may_be_standby(&self) -> bool {
        self.fenced_format() >= Some(FORMAT)
    }
}

impl StandbyRecord {
    /// Returns the record of a new standby of the cluster `source`.
    pub(crate) fn new(source: u64, complete_ms: i64) -> Self {
        Self {
            source,
            fence: u64::from(rand::random::<u32>().max(1)) << ABORT_BITS,
            complete_ms: complete_ms.min(clock::now_ms()),
            ..Self::default()
        }
    }

    /// Reads the record, if the keyspace has one.
    pub(crate) async fn load(view: &View, layout: &Layout) -> Result<Option<Self>> {
        let stored = view.get(&layout.meta(META)).await?;
        stored.map(Self::parse).transpose()
    }

    pub(crate) fn parse(stored: Bytes) -> Result<Self> {
        Self::decode(stored).map_err(|_| Error::CorruptRecord {
            subspace: 'm',
            detail: "the standby record is invalid",
        })
    }

    pub(crate) fn is_switching(&self) -> bool {
        self.phase() == Phase::Switching
    }

    pub(crate) fn is_promoted(&self) -> bool {
        self.phase() == Phase::Promoted
    }

    /// Returns whether the source has alarms, which kine has not.
    pub(crate) fn can_fence(&self) -> bool {
        self.source != 0
    }

    /// Returns whether `fence` belongs to any switch of this standby.
    pub(crate) fn owns(&self, fence: u64) -> bool {
        fence >> ABORT_BITS == self.fence >> ABORT_BITS
    }

    /// Returns the fences of the aborted switches.
    pub(crate) fn aborted_fences(&self) -> std::ops::Range<u64> {
        (self.fence >> ABORT_BITS << ABORT_BITS)..self.fence
    }

    /// Returns whether this record was written after `other`.
    pub(crate) fn is_after(&self, other: &Self) -> bool {
        let order = |it: &Self| (it.fence, it.phase, it.leases_started, it.complete_ms);
        order(self) > order(other)
    }
}
