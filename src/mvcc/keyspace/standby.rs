//! The metadata record of a keyspace that is or was a standby (ADR 62).
//!
//! A standby is *following* while it copies another cluster, its *source*. A planned promotion is a
//! *switch*: the standby raises an alarm on the source, so that the source rejects writes, and then
//! copies the last changes. The switch ends with the promotion, or is aborted, after which the
//! standby follows again. The alarm is called the *fence*, and so is the number that identifies it.

use super::{Layout, clock};
use crate::error::{Error, Result};
use crate::runtime::timers;
use crate::store::View;
use bytes::Bytes;
use prost::Message;
use std::time::Duration;

pub(crate) use crate::pb::kvtool::admin::v1::{FormerSource, Mismatch, Phase, StandbyRecord};

/// The name of the record.
pub(crate) const META: &str = "standby";
/// The name of the record that lists the client URLs of the source's members.
pub(crate) const META_MEMBERS: &str = "source members";
/// The name of the record that identifies the only new copy that may replace the keyspace.
pub(crate) const META_NEW_COPY: &str = "new copy";
/// The number of low bits of a fence that count the aborted switches. The high bits are random, and
/// identify the standby. So each switch has a fence of its own, and [`StandbyRecord::owns`] can
/// recognize all of them.
const ABORT_BITS: u32 = 32;

/// A change of the phase. Each one has no effect unless it still applies.
#[derive(Debug, Clone, Copy)]
pub enum Step {
    /// Starts the switch.
    Switch,
    /// Ends the switch that has this fence, which can then never lead to a promotion.
    Abort { fence: u64 },
    /// Completes the switch that has this fence.
    Promote { fence: u64 },
    /// Promotes the standby in any phase. Unless `bump` is 0, its revision rises to `floor`.
    Force { bump: i64, floor: i64 },
}

impl StandbyRecord {
    /// Returns the record of a new standby of the cluster `source`.
    pub(crate) fn new(source: u64, complete_ms: i64) -> Self {
        Self {
            source,
            fence: u64::from(crate::runtime::random::random::<u32>().max(1)) << ABORT_BITS,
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

    /// Returns whether the switch is too old to be completed. A clock that was set back must not
    /// prolong it, so the sign of its age is ignored.
    pub(crate) fn is_expired(&self) -> bool {
        Duration::from_millis(clock::now_ms().abs_diff(self.switch_ms))
            >= timers::SWITCH_TIMEOUT.get()
    }

    /// Applies a step to the record of a keyspace that is at `revision` and has not been promoted.
    pub(crate) fn take(&mut self, step: Step, revision: i64) {
        let is_current = |fence| self.is_switching() && fence == self.fence;
        let is_intact = self.mismatch() == Mismatch::None;
        match step {
            Step::Switch if !self.is_switching() => {
                self.set_phase(Phase::Switching);
                self.switch_ms = clock::now_ms();
            }
            Step::Promote { fence } if is_current(fence) && is_intact && !self.is_expired() => {
                self.promote(revision, FormerSource::Fenced);
            }
            // A promotion that comes too late, or finds that the copy differs from the source,
            // aborts the switch as well. The next switch gets a new fence.
            Step::Abort { fence } | Step::Promote { fence } if is_current(fence) => {
                self.set_phase(Phase::Following);
                self.fence += 1;
            }
            Step::Force { bump, .. } => {
                self.promote(revision, FormerSource::Unfenced);
                self.forced = true;
                self.bump = bump;
            }
            // The step is outdated, because another one has changed the phase.
            Step::Switch | Step::Abort { .. } | Step::Promote { .. } => {}
        }
    }

    fn promote(&mut self, revision: i64, source: FormerSource) {
        self.set_phase(Phase::Promoted);
        self.last_revision = revision;
        if self.can_fence() {
            self.set_former_source(source);
        }
    }

    /// Returns whether the former source must be kept fenced.
    pub(crate) fn guards_source(&self) -> bool {
        matches!(
            self.former_source(),
            FormerSource::Unfenced | FormerSource::Fenced
        )
    }

    /// Returns whether the source supports the alarms that fence it. kine does not.
    pub(crate) fn can_fence(&self) -> bool {
        self.source != 0
    }

    /// Returns whether `fence` belongs to any switch of this standby.
    pub(crate) fn owns(&self, fence: u64) -> bool {
        fence >> ABORT_BITS == self.fence >> ABORT_BITS
    }

    /// Returns whether any switch has begun.
    pub(crate) fn may_have_fenced(&self) -> bool {
        self.phase() != Phase::Following || !self.aborted_fences().is_empty()
    }

    /// Returns the fences of the aborted switches.
    pub(crate) fn aborted_fences(&self) -> std::ops::Range<u64> {
        let first_fence = (self.fence >> ABORT_BITS) << ABORT_BITS;
        first_fence..self.fence
    }

    /// Returns whether this record was written after `other`.
    pub(crate) fn is_after(&self, other: &Self) -> bool {
        // The version alone is not enough. The records that release 0.2.0 has stored lack it, so
        // the other fields are compared first.
        let order = |record: &Self| {
            (
                record.fence,
                record.phase,
                record.leases_started,
                record.complete_ms,
                record.version,
            )
        };
        order(self) > order(other)
    }
}
