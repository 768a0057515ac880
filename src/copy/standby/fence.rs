//! The rules by which a standby fences its source. They reach both clusters only through [`Sides`],
//! so that a simulation can run them.
//!
//! A *fence* is an alarm on the source that makes it reject writes. The alarm's member ID is not
//! that of a member: it identifies the standby and the switch that raised it.
//!
//! The two sides must never accept writes at the same time, which takes two rules:
//!
//! 1. A promotion is committed only after its fence has been seen to reject a write.
//! 2. A fence is removed only after the abort of its switch has been committed, because from then
//!    on that switch cannot lead to a promotion.
//!
//! Every function may run with an outdated record, as on a former leader. That is harmless, because
//! a step that completes or aborts a switch names its fence, and has no effect on another switch.
//!
//! A recovery can take the record back in time. Suppose that two of three members commit a
//! promotion, accept writes and are then lost, and that the operator recovers the standby from the
//! third. That member knows nothing of the promotion. It would remove the fence, and later reuse
//! revisions that clients have already seen. So a standby that may be in this situation is
//! [in doubt](Facts::is_in_doubt): it removes no fence, and its promotion raises the revision to a
//! stored *floor*, which lies above all revisions that an earlier promotion can have served.

#[cfg(test)]
mod simulation;

use crate::api::version::EtcdVersion;
use crate::mvcc::keyspace::standby::{Phase, StandbyRecord, Step};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmType};
use anyhow::{Context, Result, ensure};

/// The first etcd that checks permissions after an alarm has been raised.
const CHECKS_PERMISSIONS: &str = "3.5.36";
/// The first etcd in which a new NOSPACE alarm does not replace the effect of a CORRUPT alarm.
const COMBINES_ALARMS: &str = "3.6.0";

/// The standby and its source. A request that fails may still take effect later.
pub(super) trait Sides {
    /// Commits a step in the standby.
    async fn commit(&mut self, step: Step) -> Result<()>;
    /// Reads the standby's record linearizably.
    async fn record(&mut self) -> Result<StandbyRecord>;
    /// Returns whether the standby has a floor, which is a revision that its promotion must pass.
    async fn has_floor(&mut self) -> Result<bool>;
    /// Commits a floor above all revisions that clients have seen until now, and returns it.
    async fn raise_floor(&mut self) -> Result<i64>;
    /// Waits until the standby has everything that the source has now.
    async fn catch_up(&mut self) -> Result<()>;
    /// Returns the alarms that fence the source, in the order in which they must be raised.
    async fn required_alarms(&mut self) -> Result<&'static [AlarmType]>;
    /// Lists the source's alarms.
    async fn alarms(&mut self) -> Result<Vec<AlarmMember>>;
    /// Raises or disarms an alarm on the source.
    async fn set_alarm(&mut self, action: AlarmAction, alarm: AlarmMember) -> Result<()>;
    /// Returns whether the source rejects even the writes that need no space.
    async fn is_fenced(&mut self) -> Result<bool>;
}

/// What both sides show of the standby's earlier switches.
pub(super) struct Facts {
    /// The source's alarms that belong to any switch of this standby.
    own_alarms: Vec<AlarmMember>,
    record: StandbyRecord,
    /// Every recovery leaves a floor, which stays until the promotion.
    has_floor: bool,
}

impl Facts {
    pub(super) async fn read(sides: &mut impl Sides) -> Result<Self> {
        // The leader may begin a switch between these reads. It commits the floor, then the switch,
        // and then raises the fence, so they are read in the opposite order. If the record were
        // read first, the fence of a newer switch could look like one that the record has lost.
        let mut own_alarms = sides.alarms().await?;
        let record = sides.record().await?;
        let has_floor = sides.has_floor().await?;

        own_alarms.retain(|alarm| record.owns(alarm.member_id));
        Ok(Self {
            own_alarms,
            record,
            has_floor,
        })
    }

    /// Returns whether the standby may have been promoted, and have lost its record of that.
    ///
    /// A source without a fence does not end the doubt, because a forced promotion needs none.
    pub(super) fn is_in_doubt(&self) -> bool {
        // A standby that was started from an old copy of its directories has no floor, because no
        // recovery has run. The only sign is then a fence of a switch that its record lacks.
        let is_unknown = |alarm: &AlarmMember| !self.knows_switch(alarm.member_id);
        self.has_floor || self.own_alarms.iter().any(is_unknown)
    }

    /// Returns whether the record knows of the switch that has this fence.
    fn knows_switch(&self, fence: u64) -> bool {
        let is_current = fence == self.record.fence && self.record.phase() != Phase::Following;
        is_current || self.record.aborted_fences().contains(&fence)
    }

    /// Decides what becomes of the fences of aborted switches.
    fn cleanup(&self) -> Cleanup {
        let aborted = self.record.aborted_fences();
        let mut alarms = self.own_alarms.clone();
        alarms.retain(|alarm| aborted.contains(&alarm.member_id));

        if alarms.is_empty() {
            Cleanup::Nothing
        } else if self.is_in_doubt() {
            // The members that were lost before a recovery may have completed the very switch that
            // this record shows as aborted. The source would then be outdated, and must stay
            // fenced.
            Cleanup::Keep
        } else {
            Cleanup::Remove(alarms)
        }
    }
}

/// What becomes of the fences of aborted switches.
#[derive(Debug, PartialEq)]
pub(super) enum Cleanup {
    /// The source has none.
    Nothing,
    /// They stay, because the standby is in doubt.
    Keep,
    /// These alarms are disarmed.
    Remove(Vec<AlarmMember>),
}

/// Returns the alarms that fence an etcd whose oldest member has `version`. Fails if a fence would do
/// harm.
pub(super) fn alarms_for(version: &str, has_auth: bool) -> Result<&'static [AlarmType]> {
    let parse = |text: &str| text.split(['-', '+']).next()?.parse::<EtcdVersion>().ok();
    let parsed =
        parse(version).with_context(|| format!("the source has the version {version:?}"))?;
    ensure!(
        !has_auth || Some(parsed) >= parse(CHECKS_PERMISSIONS),
        "etcd {version} stops checking permissions once it is fenced, so any client could make \
         itself root: upgrade all members of the source to {CHECKS_PERMISSIONS} or later"
    );

    if Some(parsed) >= parse(COMBINES_ALARMS) {
        return Ok(&[AlarmType::Corrupt]);
    }
    // On etcd 3.5, the first alarm of each type changes how requests are applied, and overrides the
    // other type. If the source ran out of space after the CORRUPT alarm, the NOSPACE alarm would
    // take over and let deletions through. Raising NOSPACE first rules that out.
    Ok(&[AlarmType::Nospace, AlarmType::Corrupt])
}

/// Begins a switch. Returns the revision to which its promotion rises, if the standby is in doubt.
pub(super) async fn begin(sides: &mut impl Sides) -> Result<Option<i64>> {
    let mut floor = None;
    if Facts::read(sides).await?.is_in_doubt() {
        // The doubt may rest only on a fence that the record does not know. This switch can get the
        // same ID as that fence, which would then look known, so a floor is stored to keep the
        // doubt. An existing floor is raised again, because another copy of the standby may
        // already have been promoted with it.
        floor = Some(sides.raise_floor().await?);
    }

    sides.commit(Step::Switch).await?;
    Ok(floor)
}

/// Completes or aborts the switch of `record`.
pub(super) async fn switch(sides: &mut impl Sides, record: StandbyRecord) -> Result<()> {
    let fence = record.fence;
    // Writes wait from the fence until the promotion. Catching up first keeps that pause short.
    sides.catch_up().await?;

    if record.can_fence() {
        remove_aborted(sides, record).await?;
        let alarms = sides.required_alarms().await?;
        if record.is_expired() {
            return sides.commit(Step::Abort { fence }).await;
        }

        tracing::info!(alarm = format!("{fence:x}"), "fencing the source");
        raise(sides, alarms, fence).await?;

        if !is_fenced_by_this_standby(sides, record).await? {
            tracing::warn!("aborting the switch, because the source's alarms have changed");
            return sides.commit(Step::Abort { fence }).await;
        }
    }

    tracing::info!("copying the last changes");
    sides.catch_up().await?;
    tracing::info!("committing the promotion");
    sides.commit(Step::Promote { fence }).await
}

/// Returns whether the source rejects writes, and has no CORRUPT alarm other than this standby's.
///
/// Another such alarm means that the source is corrupt, or that a second standby is switching too.
/// The list of alarms alone is no proof, because etcd 3.5 can list an alarm without enforcing it.
async fn is_fenced_by_this_standby(sides: &mut impl Sides, record: StandbyRecord) -> Result<bool> {
    let is_foreign =
        |alarm: &AlarmMember| alarm.alarm() == AlarmType::Corrupt && !record.owns(alarm.member_id);
    if sides.alarms().await?.iter().any(is_foreign) {
        return Ok(false);
    }
    sides.is_fenced().await
}

/// Removes the fences of aborted switches, unless the standby is in doubt. Returns what it has done.
pub(super) async fn remove_aborted(
    sides: &mut impl Sides,
    record: StandbyRecord,
) -> Result<Cleanup> {
    if record.aborted_fences().is_empty() {
        return Ok(Cleanup::Nothing);
    }

    let cleanup = Facts::read(sides).await?.cleanup();
    if let Cleanup::Remove(alarms) = &cleanup {
        remove(sides, alarms).await?;
        tracing::info!("removed the fence of an aborted switch");
    }
    Ok(cleanup)
}

/// Fences the source of a promoted standby, and returns whether it was writable.
pub(super) async fn restore(sides: &mut impl Sides, record: StandbyRecord) -> Result<bool> {
    if sides.is_fenced().await? {
        return Ok(false);
    }

    let alarms = sides.required_alarms().await?;
    // The source accepts writes, so any CORRUPT alarm that it still lists has lost its effect. etcd
    // 3.5 acts only on the first alarm of a type, so the old ones must go before a new one works.
    let mut ineffective = sides.alarms().await?;
    ineffective.retain(|alarm| alarm.alarm() == AlarmType::Corrupt && record.owns(alarm.member_id));
    remove(sides, &ineffective).await?;

    raise(sides, alarms, record.fence).await?;
    ensure!(
        sides.is_fenced().await?,
        "the source accepts writes in spite of its alarms"
    );
    Ok(true)
}

async fn raise(sides: &mut impl Sides, alarms: &[AlarmType], member_id: u64) -> Result<()> {
    for &alarm in alarms {
        let alarm = AlarmMember {
            member_id,
            alarm: alarm.into(),
        };
        sides.set_alarm(AlarmAction::Activate, alarm).await?;
    }
    Ok(())
}

async fn remove(sides: &mut impl Sides, alarms: &[AlarmMember]) -> Result<()> {
    for alarm in alarms {
        sides.set_alarm(AlarmAction::Deactivate, *alarm).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fence_depends_on_the_version_and_on_authentication() {
        let count = |version, has_auth| alarms_for(version, has_auth).ok().map(<[_]>::len);
        assert_eq!(count("3.5.9", false), Some(2));
        assert_eq!(count("3.5.35", true), None);
        assert_eq!(count("3.5.36", true), Some(2));
        assert_eq!(count("3.6.0-rc.1", true), Some(1));
        assert_eq!(count("", false), None);
    }
}
