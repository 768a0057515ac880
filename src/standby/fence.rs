//! The rules by which a standby fences its source, apart from how the two sides are reached.
//!
//! Both sides are never writable together: a promotion is committed only after its fence has been
//! seen to work, and a fence is removed only after the abort that rules out its promotion has been
//! committed. Every function may run with an outdated record, as on a former leader.

#[cfg(test)]
mod simulation;

use crate::api::version::EtcdVersion;
use crate::mvcc::keyspace::standby::{StandbyRecord, Step};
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
    /// Waits until the standby has everything that the source has now.
    async fn catch_up(&mut self) -> Result<()>;
    /// Returns the alarms that fence the source, in the order in which they must be raised.
    async fn fence(&mut self) -> Result<&'static [AlarmType]>;
    async fn alarms(&mut self) -> Result<Vec<AlarmMember>>;
    async fn set_alarm(&mut self, action: AlarmAction, alarm: AlarmMember) -> Result<()>;
    /// Returns whether the source rejects even the writes that need no space.
    async fn is_fenced(&mut self) -> Result<bool>;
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
    Ok(match Some(parsed) >= parse(COMBINES_ALARMS) {
        true => &[AlarmType::Corrupt],
        // Only the first alarm of each type changes how etcd 3.5 applies requests.
        false => &[AlarmType::Nospace, AlarmType::Corrupt],
    })
}

/// Completes or aborts the switch of `record`.
pub(super) async fn switch(sides: &mut impl Sides, record: StandbyRecord) -> Result<()> {
    let fence = record.fence;
    // What is copied now does not have to be copied while the writes wait.
    sides.catch_up().await?;
    if record.can_fence() {
        remove_aborted(sides, record).await?;
        let alarms = sides.fence().await?;
        if record.is_expired() {
            return sides.commit(Step::Abort { fence }).await;
        }
        tracing::info!(alarm = format!("{fence:x}"), "fencing the source");
        raise(sides, alarms, fence).await?;
        let is_foreign =
            |it: &AlarmMember| it.alarm() == AlarmType::Corrupt && !record.owns(it.member_id);
        if sides.alarms().await?.iter().any(is_foreign) || !sides.is_fenced().await? {
            tracing::warn!("aborting the switch, because the source's alarms have changed");
            return sides.commit(Step::Abort { fence }).await;
        }
    }
    tracing::info!("copying the last changes");
    sides.catch_up().await?;
    tracing::info!("committing the promotion");
    sides.commit(Step::Promote { fence }).await
}

/// Removes the fences of aborted switches, and returns whether the source had any.
pub(super) async fn remove_aborted(sides: &mut impl Sides, record: StandbyRecord) -> Result<bool> {
    let aborted = record.aborted_fences();
    let has_removed =
        !aborted.is_empty() && remove(sides, |it| aborted.contains(&it.member_id)).await?;
    if has_removed {
        tracing::info!("removed the fence of an aborted switch");
    }
    Ok(has_removed)
}

/// Fences the source of a promoted standby, and returns whether it was writable.
pub(super) async fn restore(sides: &mut impl Sides, record: StandbyRecord) -> Result<bool> {
    if sides.is_fenced().await? {
        return Ok(false);
    }
    let alarms = sides.fence().await?;
    // On etcd 3.5, a CORRUPT alarm that has lost its effect keeps the next one from having any.
    remove(sides, |it| {
        it.alarm() == AlarmType::Corrupt && record.owns(it.member_id)
    })
    .await?;
    raise(sides, alarms, record.fence).await?;
    ensure!(
        sides.is_fenced().await?,
        "the source accepts writes in spite of its alarms"
    );
    Ok(true)
}

async fn raise(sides: &mut impl Sides, alarms: &[AlarmType], member_id: u64) -> Result<()> {
    for &alarm in alarms {
        let alarm = alarm.into();
        (sides.set_alarm(AlarmAction::Activate, AlarmMember { member_id, alarm })).await?;
    }
    Ok(())
}

async fn remove(
    sides: &mut impl Sides,
    is_unwanted: impl Fn(&AlarmMember) -> bool,
) -> Result<bool> {
    let mut alarms = sides.alarms().await?;
    alarms.retain(is_unwanted);
    for alarm in &alarms {
        sides.set_alarm(AlarmAction::Deactivate, *alarm).await?;
    }
    Ok(!alarms.is_empty())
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
