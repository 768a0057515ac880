//! Fences the source and promotes the standby.
//!
//! The record says that a switch has begun, and whichever member is the leader completes it. Both
//! sides are never writable together: the promotion is committed only after its fence is in place,
//! and a fence is removed only after the abort that rules out its promotion has been committed.

use super::Follower;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmRequest, AlarmType};
use crate::upstream::Upstream;
use anyhow::{Result, bail};
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::timeout;

pub(super) const TASK: &str = "make or undo the switch";
/// How long a leader tries to complete a switch before it gives the writes back to the source.
const SWITCH_TIMEOUT: Duration = Duration::from_secs(20);
/// How often the leader looks for the fences of aborted switches, which may have arrived late.
const POLL: Duration = Duration::from_millis(500);

impl Follower<'_> {
    pub(super) async fn await_switch(&self, mut source: Upstream<'_>) -> Result<Infallible> {
        loop {
            let record = self.record();
            if record.is_switching() {
                tokio::select! {
                    switched = self.switch(&mut source, record) => switched?,
                    _ = self.end_of(record) => {}
                }
            }
            self.remove_aborted_fences(&mut source).await?;
            self.succeeded(TASK);
            let _ = timeout(POLL, self.wait_for(StandbyRecord::is_switching)).await;
        }
    }

    async fn switch(&self, source: &mut Upstream<'_>, record: StandbyRecord) -> Result<()> {
        let fence = record.fence;
        // What is copied now does not have to be copied while the writes wait.
        self.copy_leases(source).await?;
        self.catch_up(source).await?;
        if record.can_fence() {
            tracing::info!(alarm = format!("{fence:x}"), "fencing the source");
            set_fence(source, AlarmAction::Activate, fence).await?;
            let mut fences = fences(source).await?;
            fences.retain(|id| !record.aborted_fences().contains(id));
            if fences != [fence] {
                tracing::warn!("aborting the switch, because the source's alarms have changed");
                return self.commit(Update::Abort { fence }).await.map(drop);
            }
        }
        tracing::info!("copying the last changes");
        let revision = self.catch_up(source).await?;
        let same = source.clone();
        tokio::try_join!(self.copy_leases(source), self.copy_compaction(&same))?;
        tracing::info!(revision, "committing the promotion");
        self.commit(Update::Promote { fence }).await.map(drop)
    }

    pub(super) async fn abort_slow_switches(&self) -> Infallible {
        loop {
            let record = self.wait_for(StandbyRecord::is_switching).await;
            if timeout(SWITCH_TIMEOUT, self.end_of(record)).await.is_err() {
                tracing::warn!("aborting the switch, because it takes too long");
                let fence = record.fence;
                if let Err(error) = self.commit(Update::Abort { fence }).await {
                    tracing::warn!(%error, "cannot abort the switch");
                }
            }
        }
    }

    /// Waits until the switch of `record` has been completed or aborted.
    async fn end_of(&self, record: StandbyRecord) {
        self.wait_for(|now| now.is_promoted() || now.fence != record.fence)
            .await;
    }

    /// Commits a change of the phase, and returns the record afterwards.
    pub(super) async fn commit(&self, update: Update) -> Result<StandbyRecord> {
        self.instance.update(vec![update]).await?;
        Ok(self.instance.read_standby_record().await?)
    }

    /// Fails if the source has a CORRUPT alarm that this standby has not raised.
    pub(super) async fn check_no_other_fence(&self, source: &mut Upstream<'_>) -> Result<()> {
        match fences(source)
            .await?
            .into_iter()
            .find(|id| !self.record().owns(*id))
        {
            None => Ok(()),
            Some(id) => bail!(
                "the source has a CORRUPT alarm for member {id:x}: another standby has been \
                 promoted, or the source's data is corrupt"
            ),
        }
    }

    /// Returns whether the source had such a fence.
    pub(super) async fn remove_aborted_fences(&self, source: &mut Upstream<'_>) -> Result<bool> {
        let aborted = self.record().aborted_fences();
        if aborted.is_empty() {
            return Ok(false);
        }
        let mut fences = fences(source).await?;
        fences.retain(|fence| aborted.contains(fence));
        for fence in &fences {
            set_fence(source, AlarmAction::Deactivate, *fence).await?;
            tracing::info!("removed the fence of an aborted switch");
        }
        Ok(!fences.is_empty())
    }
}

/// Returns the member IDs of the source's CORRUPT alarms.
async fn fences(source: &mut Upstream<'_>) -> Result<Vec<u64>> {
    let alarms = source.alarms().await?.into_iter();
    let corrupt = alarms.filter(|alarm| alarm.alarm() == AlarmType::Corrupt);
    Ok(corrupt.map(|alarm| alarm.member_id).collect())
}

async fn set_fence(source: &mut Upstream<'_>, action: AlarmAction, member_id: u64) -> Result<()> {
    let request = source.client.request(AlarmRequest {
        action: action.into(),
        member_id,
        alarm: AlarmType::Corrupt.into(),
    });
    source.client.maintenance.alarm(request).await?;
    Ok(())
}
