//! Makes the switch. The record says that one has begun, and whichever member is the leader
//! completes or aborts it.

use super::Follower;
use super::fence::{self, Sides};
use crate::error::Error;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::standby::{StandbyRecord, Step};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmType, LeaseRevokeRequest};
use crate::upstream::Upstream;
use anyhow::{Context, Result};
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

pub(super) const TASK: &str = "make or undo the switch";
/// How often the leader looks at the age of a switch, and for the fences of aborted switches, which
/// may have arrived late.
const POLL: Duration = Duration::from_millis(500);

/// This member, and a connection to its source.
pub(super) struct Connected<'f, 'a> {
    pub(super) follower: &'f Follower<'a>,
    pub(super) source: Upstream<'a>,
}

impl<'a> Follower<'a> {
    pub(super) fn with(&self, source: Upstream<'a>) -> Connected<'_, 'a> {
        let follower = self;
        Connected { follower, source }
    }

    pub(super) async fn await_switch(&self, source: Upstream<'a>) -> Result<Infallible> {
        let mut sides = self.with(source);
        loop {
            let record = self.record();
            if record.is_switching() {
                // `promote` has just read all TTLs. Reading them again could exceed the time limit
                // of the switch.
                sides.source.ttls_read_at = Some(Instant::now());
                tokio::select! {
                    switched = fence::switch(&mut sides, record) => switched?,
                    _ = self.wait_for(|now| now.fence != record.fence) => {}
                }
            }
            fence::remove_aborted(&mut sides, self.record()).await?;
            self.succeeded(TASK);
            let _ = timeout(POLL, self.wait_for(StandbyRecord::is_switching)).await;
        }
    }

    /// Aborts each expired switch, which needs no connection to the source.
    pub(super) async fn abort_slow_switches(&self) -> Infallible {
        loop {
            let record = self.wait_for(StandbyRecord::is_switching).await;
            if record.is_expired() {
                tracing::warn!("aborting the switch, because it takes too long");
                let fence = record.fence;
                if let Err(error) = self.commit(Step::Abort { fence }).await {
                    tracing::warn!(%error, "cannot abort the switch");
                }
            }
            sleep(POLL).await;
        }
    }

    /// Commits a change of the phase, and returns the record afterwards.
    pub(super) async fn commit(&self, step: Step) -> Result<StandbyRecord> {
        self.instance.update(vec![Update::Step(step)]).await?;
        Ok(self.instance.read_standby_record().await?)
    }
}

impl Sides for Connected<'_, '_> {
    async fn commit(&mut self, step: Step) -> Result<()> {
        self.follower.commit(step).await.map(drop)
    }

    async fn catch_up(&mut self) -> Result<()> {
        let Self { follower, source } = self;
        follower.catch_up(source).await?;
        let (same, mut log) = (source.clone(), source.clone());
        let copied = tokio::try_join!(
            follower.copy_leases(source),
            follower.copy_compaction(&same),
            log.check_log()
        );
        copied.map(drop)
    }

    async fn fence(&mut self) -> Result<&'static [AlarmType]> {
        // kvtool can report the version of any etcd.
        if self.source.client.standby_status().await?.is_some() {
            return Ok(&[AlarmType::Corrupt]);
        }
        let has_auth = self.source.auth_state().await?.is_some_and(|it| it.enabled);
        let members = self.follower.survey().await.reached.into_values();
        let fences = members.map(|it| fence::alarms_for(&it.status.version, has_auth));
        let fences = fences.collect::<Result<Vec<_>>>()?;
        let strictest = fences.into_iter().max_by_key(|alarms| alarms.len());
        strictest.context("no member of the source reports its version")
    }

    async fn alarms(&mut self) -> Result<Vec<AlarmMember>> {
        self.source.alarms().await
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
        // No lease has the ID 0, so this write changes nothing.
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
