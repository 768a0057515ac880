//! Makes the switch. `kvtool promote` only stores in the record that a switch has begun. Whichever
//! member is the leader then completes or aborts it, so the switch survives the loss of the command
//! or of a leader. The rules are in `fence`, and this file connects them to the two clusters.

use super::context::Standby;
use super::fence::{self, Sides};
use super::members::survey;
use super::task::Task;
use super::unversioned::{catch_up, copy_compaction, copy_leases};
use crate::copy::upstream::{SourceError, Upstream};
use crate::error::Error;
use crate::mvcc::Instance;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, revision_after};
use crate::mvcc::keyspace::clock;
use crate::mvcc::keyspace::standby::{StandbyRecord, Step};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmType, LeaseRevokeRequest};
use anyhow::{Context, Result};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

/// How often the leader checks whether a switch has expired, and whether the source has the fence
/// of an aborted switch. A request that raises a fence can take effect after the abort, so a single
/// check would not be enough.
const POLL: Duration = Duration::from_millis(500);

/// This member, and a connection to its source.
pub(super) struct Connected<'a> {
    pub(super) standby: &'a Standby<'a>,
    pub(super) source: Upstream<'a>,
}

/// Makes each switch that begins, and removes the fences of the aborted ones.
pub(super) async fn await_switch(
    standby: &Standby<'_>,
    source: Upstream<'_>,
) -> Result<!, SourceError> {
    let mut sides = Connected { standby, source };
    loop {
        let record = standby.record();
        if record.is_switching() {
            // Copying the leases includes reading their TTLs again from time to time, which could
            // exceed the time limit of the switch. The checks of `kvtool promote` have just read
            // them all, so they are marked as fresh.
            sides.source.ttls_read_at = Some(Instant::now());
            tokio::select! {
                switched = fence::switch(&mut sides, record) => switched?,
                // An abort gives the record a new fence, and ends this attempt.
                _ = standby.wait_for(|current| current.fence != record.fence) => {}
            }
        }

        fence::remove_aborted(&mut sides, standby.record()).await?;
        standby.link.succeeded(Task::Switch);
        let _ = timeout(POLL, standby.wait_for(StandbyRecord::is_switching)).await;
    }
}

/// Aborts each expired switch, which needs no connection to the source.
pub(super) async fn abort_slow_switches(standby: &Standby<'_>) -> ! {
    loop {
        let record = standby.wait_for(StandbyRecord::is_switching).await;
        if record.is_expired() {
            tracing::warn!("aborting the switch, because it takes too long");
            let fence = record.fence;
            if let Err(error) = commit(&standby.instance, Step::Abort { fence }).await {
                tracing::warn!(%error, "cannot abort the switch");
            }
        }
        sleep(POLL).await;
    }
}

/// Commits a change of the phase, and returns the record afterwards.
pub(super) async fn commit(instance: &Instance, step: Step) -> Result<StandbyRecord> {
    instance.update(vec![Update::Step(step)]).await?;
    Ok(instance.read_standby_record().await?)
}

/// Returns a revision above all that an earlier promotion of the standby can have served.
pub(super) async fn next_floor(instance: &Instance) -> Result<i64> {
    let by_clock = revision_after(instance.state().revision, BUMP_MARGIN, clock::now_ms());
    Ok(by_clock.max(instance.pending_floor().await?))
}

impl Sides for Connected<'_> {
    async fn commit(&mut self, step: Step) -> Result<()> {
        commit(&self.standby.instance, step).await.map(drop)
    }

    async fn record(&mut self) -> Result<StandbyRecord> {
        Ok(self.standby.instance.read_standby_record().await?)
    }

    async fn has_floor(&mut self) -> Result<bool> {
        Ok(self.standby.instance.pending_floor().await? > 0)
    }

    async fn raise_floor(&mut self) -> Result<i64> {
        let instance = &self.standby.instance;
        let floor = next_floor(instance).await?;
        instance.update(vec![Update::Floor(floor)]).await?;
        Ok(floor)
    }

    async fn catch_up(&mut self) -> Result<()> {
        let instance = &self.standby.instance;
        let source = &mut self.source;
        catch_up(instance, source).await?;

        let for_compaction = source.clone();
        let mut for_log = source.clone();
        let copied = tokio::try_join!(
            copy_leases(instance, source),
            copy_compaction(instance, &for_compaction),
            for_log.check_log()
        );
        Ok(copied.map(drop)?)
    }

    async fn required_alarms(&mut self) -> Result<&'static [AlarmType]> {
        // A source that has a standby status is a kvtool, for which a CORRUPT alarm is enough. Its
        // version must not decide, because kvtool can be set to report that of any etcd.
        if self.source.client.standby_status().await?.is_some() {
            return Ok(&[AlarmType::Corrupt]);
        }

        let has_auth = self
            .source
            .auth_state()
            .await?
            .is_some_and(|auth| auth.enabled);
        let members = survey(self.standby).await.reached.into_values();
        let fences = members.map(|member| fence::alarms_for(&member.status.version, has_auth));
        let fences = fences.collect::<Result<Vec<_>>>()?;
        // Older versions need more alarms, so the longest list fences all members.
        let strictest = fences.into_iter().max_by_key(|alarms| alarms.len());
        strictest.context("no member of the source reports its version")
    }

    async fn alarms(&mut self) -> Result<Vec<AlarmMember>> {
        Ok(self.source.alarms().await?)
    }

    async fn set_alarm(&mut self, action: AlarmAction, alarm: AlarmMember) -> Result<()> {
        let request = self.source.client.request(AlarmRequest {
            action: action.into(),
            member_id: alarm.member_id,
            alarm: alarm.alarm,
        });
        self.source.client.maintenance.alarm(request).await?;
        Ok(())
    }

    async fn is_fenced(&mut self) -> Result<bool> {
        // The test is a write that changes nothing: no lease has the ID 0. A writable source finds
        // that the lease is missing, whereas a fenced one rejects the request before that.
        let request = self.source.client.request(LeaseRevokeRequest { id: 0 });
        let Err(status) = self.source.client.lease.lease_revoke(request).await else {
            return Ok(false);
        };
        match Error::relayed(status.code(), status.message()) {
            Error::Corrupt => Ok(true),
            Error::LeaseNotFound => Ok(false),
            _ => Err(status.into()),
        }
    }
}
