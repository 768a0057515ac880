//! Admission control: request validation, rate limits and space quotas.
//!
//! The *cost* of a write is the number of bytes that it counts against the limits on space. A write
//! with a cost must pass three of them:
//!
//! - The *size limit* of the instance, which is one of its tenant limits.
//! - The capacity of the store. A full store rejects writes, but stores no alarm.
//! - The *quota* on the size of the store.
//!
//! Measuring usage is slow, so most writes are admitted from estimates and queued at once. Only a
//! write that may not fit waits for a measurement. If that confirms that the size limit or the
//! quota is exceeded, the write is rejected and the NOSPACE alarm is raised.

use super::{Inner, Instance};
use crate::error::{Error, Result};
use crate::mvcc::auth::Caller;
use crate::mvcc::oversize::log_oversized_request;
use crate::mvcc::tenant::limits::TenantLimits;
use crate::mvcc::tenant::quota::Quota;
use crate::mvcc::txn;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{AlarmMember, AlarmRequest, AlarmType};
use crate::runtime::timers;
use crate::store::disk::spare_bytes;
use crate::store::raft::Raft;
use crate::store::{Consistency, StoreError, Usage};
use futures_util::FutureExt;
use futures_util::future::Either;
use rustix::fs::{StatVfs, statvfs};
use std::time::Duration;
use tokio::time::sleep;

/// Bytes that etcd's Raft envelope adds to a request before it is compared with
/// `--max-request-bytes`.
const LOG_ENVELOPE_BYTES: usize = 18;
/// Interval between quota checks for writes that other members have replicated to this server.
const QUOTA_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Interval at which a rate-limited new watcher tries again.
const WATCH_PAUSE: Duration = Duration::from_millis(100);

impl Instance {
    /// Admits a request and returns a future for its response. If possible, the request is queued
    /// before the future is first polled.
    pub(super) fn submit(
        &self,
        request: Request,
    ) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        let audit_entry = self.entry_of(&request);
        let call = Call::new(self.caller.clone(), request);
        // The cost is what the request counts against the quotas. A cost of 0 always fits.
        let cost = call.request.cost();
        let response = match self.check(&call, cost) {
            Ok(()) if self.standby().is_none() && self.try_admit_by_estimate(cost) => {
                Either::Left(self.inner.sequencer.submit(call))
            }
            // Box the slow path, or its state would enlarge the future of every request.
            checked => Either::Right(Box::pin(async move {
                checked?;
                if let Some(response) = self.write_to_source(&call).await? {
                    return Ok(response);
                }
                // Running out of space can raise an alarm, which unauthenticated callers must not
                // trigger.
                self.check_known().await?;
                // Measuring usage can be slow, so the request counts against the backlog while it
                // waits.
                let reservation = self.inner.sequencer.reserve_backlog(&call)?;
                self.check_space(cost).await?;
                drop(reservation);
                self.inner.sequencer.submit(call).await
            })),
        };
        response.inspect(|result| {
            if let Some(mut audit_entry) = audit_entry {
                audit_entry.finish(result);
            }
        })
    }

    /// Applies the rate limit and validates the request.
    fn check(&self, call: &Call, cost: u64) -> Result<()> {
        // Rate-limit first, because validating a large transaction is expensive. The other checks
        // follow etcd's order.
        match call.request {
            // A lease must not be lost because its owner sends too many other requests. Auth
            // changes are counted earlier, before passwords are hashed.
            Request::LeaseKeepAlive(_) | Request::Auth(_) => {}
            _ => self.check_rate(if cost > 0 { call.size_bytes as u64 } else { 0 })?,
        }

        match &call.request {
            Request::Put(put) => txn::check_put(put, &self.request_limits()),
            Request::Delete(delete) => txn::check_delete(delete),
            Request::Txn(txn) => txn::check_txn(txn, &self.request_limits()),
            _ => Ok(()),
        }?;

        let size = call.size_bytes + LOG_ENVELOPE_BYTES;
        if size > self.inner.options.max_request_bytes {
            log_oversized_request(size, self.inner.options.max_request_bytes);
            return Err(Error::RequestTooLarge);
        }
        self.check_token()
    }

    pub(super) fn request_limits(&self) -> txn::RequestLimits<'_> {
        txn::RequestLimits {
            max_ops: self.inner.options.max_txn_ops,
            key_bytes: self.inner.store.limits().key_bytes,
            layout: &self.inner.layout,
        }
    }

    /// Returns the instance's limits, as last seen by this server.
    pub fn allowance(&self) -> TenantLimits {
        *self.inner.limits.borrow()
    }

    /// Returns this server's estimate of the instance's size in bytes.
    pub fn size_estimate(&self) -> Option<u64> {
        self.inner.publisher.size.estimate()
    }

    /// Returns the instance's own usage of a store that it shares with other instances.
    pub(super) async fn own_usage(&self) -> Result<Usage> {
        let Inner {
            store,
            layout,
            publisher,
            ..
        } = &*self.inner;
        // A new measurement also counts for the quota, so it would wait for a current copy.
        let bytes = if store.is_own_copy_behind() {
            publisher.size.estimate().unwrap_or_default()
        } else {
            publisher
                .size
                .get(store, layout, self.deleted_revision())
                .await?
        };
        Ok(Usage {
            allocated_bytes: bytes,
            live_bytes: bytes,
        })
    }

    /// Returns the revision up to which compaction has physically deleted the history.
    fn deleted_revision(&self) -> i64 {
        self.inner.deletion.borrow().complete
    }

    /// Rejects a request that exceeds the instance's rate limits.
    pub(crate) fn check_rate(&self, write_bytes: u64) -> Result<()> {
        if self.caller == Caller::Server || self.is_counted {
            return Ok(());
        }

        let stats = &self.inner.stats;
        stats.asked.add(1);
        if !self.inner.rates.admit(&self.allowance(), write_bytes) {
            stats.refused_rate.add(1);
            return Err(Error::TooManyRequests);
        }
        if write_bytes > 0 {
            stats.write_bytes.add(write_bytes);
        }
        Ok(())
    }

    /// Waits until the rate limit admits another watcher. Rejecting it is not an option, because
    /// clients treat that as the end of the watch.
    pub(super) async fn wait_to_watch(&self) {
        self.inner.stats.asked.add(1);
        // Poll instead of queueing: a stream whose client stops reading would block those behind
        // it.
        while !self.inner.watch_rates.admit(&self.allowance(), 0) {
            sleep(WATCH_PAUSE).await;
        }
    }

    /// Admits a write if it is known to fit without measuring usage. `false` does not reject the
    /// write: [`check_space`](Self::check_space) has to decide.
    fn try_admit_by_estimate(&self, cost: u64) -> bool {
        if cost == 0 {
            return true;
        }
        if self.inner.store.is_full() {
            return false;
        }
        if let Some(limit) = self.allowance().size_bytes
            && !self.fits(cost, limit)
        {
            return false;
        }
        self.inner
            .quota
            .as_ref()
            .is_none_or(|quota| quota.admit(cost))
    }

    /// Returns whether the instance's estimated size plus `cost` is below its own limit.
    fn fits(&self, cost: u64, limit: u64) -> bool {
        let used = self.inner.publisher.size.estimate();
        used.is_some_and(|used| used.saturating_add(cost) < limit)
    }

    /// Rejects a write that does not fit, and raises the NOSPACE alarm if a quota is exceeded.
    pub(super) async fn check_space(&self, cost: u64) -> Result<()> {
        let checked = match self.check_size_limit(cost).await {
            // A full disk stores no alarm, so writes resume by themselves once there is space.
            Ok(()) if cost > 0 && self.inner.store.is_full() => Err(Error::NoSpace),
            Ok(()) => self.check_quota(cost).await,
            error => error,
        };
        if checked == Err(Error::NoSpace) {
            self.inner.stats.refused_space.add(1);
        }
        checked
    }

    /// Enforces the size limit of this instance.
    async fn check_size_limit(&self, cost: u64) -> Result<()> {
        let Some(limit) = self.allowance().size_bytes else {
            return Ok(());
        };
        let Inner {
            store,
            layout,
            publisher,
            ..
        } = &*self.inner;
        if self.fits(cost, limit) {
            return Ok(());
        }

        match publisher
            .size
            .measured(store, layout, self.deleted_revision())
            .await?
        {
            Some(used) if used.saturating_add(cost) < limit => Ok(()),
            Some(used) => self.reject_no_space(&quota_exceeded(used)).await,
            // Another request measured the size while this one was waiting.
            None if self.fits(cost, limit) => Ok(()),
            None => Err(Error::NoSpace),
        }
    }

    /// Enforces the quota on the size of the store.
    async fn check_quota(&self, cost: u64) -> Result<()> {
        match &self.inner.quota {
            // Measuring may walk all files, so skip it while the alarm is raised. It resumes once
            // the alarm is cleared.
            Some(quota) if self.state().no_space && quota.refuses(cost) => Err(Error::NoSpace),
            Some(quota) if !quota.admit(cost) => self.measure_and_enforce(quota, cost).await,
            _ => Ok(()),
        }
    }

    /// Checks the store's usage against the quota. If `cost` does not fit, this raises the NOSPACE
    /// alarm and fails with `NoSpace`.
    ///
    /// The alarm stops all writes, so it must not rest on an outdated size. The loop therefore runs
    /// up to twice: first with the usage that the store last measured, and if the write does not
    /// seem to fit, again after a new, exact measurement.
    async fn measure_and_enforce(&self, quota: &Quota, cost: u64) -> Result<()> {
        let Inner { store, layout, .. } = &*self.inner;
        quota.prolong();
        let mut is_exact = false;
        // While this member's size is outdated, the others enforce their quotas.
        while !self.leaves_quota_to_peers() {
            let usage = match store.usage(layout.prefix()).await {
                Err(StoreError::ViewExpired | StoreError::Unavailable(_))
                    if quota.admit_unmeasured(cost) =>
                {
                    return Ok(());
                }
                usage => usage?,
            };

            if quota.admit_after(usage.live_bytes, cost) {
                return Ok(());
            }
            if is_exact {
                return self
                    .reject_no_space(&quota_exceeded(usage.live_bytes))
                    .await;
            }

            if store.has_other_members() && !self.state().no_space {
                // A member that catches up passes through sizes that the cluster no longer has, so
                // it must be current before it measures.
                store.view(Consistency::Linearizable).await?;
            }
            if !self.leaves_quota_to_peers() {
                // The size may still include what the last compaction has deleted.
                store.measure().await;
                is_exact = true;
            }
        }
        Ok(())
    }

    /// Returns whether this member skips the quota check, and relies on the other members for it.
    ///
    /// A member whose copy lags may measure a size that the cluster no longer has, and would raise
    /// a false alarm for the whole cluster. A tenant is checked even then, because it may be open
    /// on no other member. A false alarm does little harm there, since a tenant's alarm ends by
    /// itself.
    fn leaves_quota_to_peers(&self) -> bool {
        let store = &self.inner.store;
        !self.inner.policy.alarm_ends_by_itself
            && (store.is_own_copy_behind() || store.member().is_some_and(Raft::uses_remote))
    }

    /// Checks the quota as writes arrive from other members, until the instance is closed.
    pub(super) async fn watch_space(self) {
        let checks = async {
            let mut states = self.inner.hub.states();
            let mut last_revision = states.borrow_and_update().revision;
            while states.changed().await.is_ok() {
                // Check only after a write, or a cleared alarm would be raised again immediately.
                let revision = states.borrow_and_update().revision;
                if revision > last_revision
                    && let Some(quota) = &self.inner.quota
                    && self.inner.registration.job.has_peers()
                {
                    // Other members do not know this server's quota. Errors are ignored because the
                    // next write repeats the check.
                    let _ = self.measure_and_enforce(quota, 0).await;
                }
                last_revision = revision;
                sleep(QUOTA_CHECK_INTERVAL).await;
            }
        };

        let mut closing = self.inner.closing.subscribe();
        tokio::select! {
            () = checks => {}
            _ = closing.wait_for(|closing| *closing) => {}
        }
    }

    /// Disarms a tenant's NOSPACE alarm once its cause is gone, until the instance is closed. A
    /// tenant's clients cannot be expected to do that, since one quota can raise the alarms of all
    /// tenants.
    pub(super) async fn disarm_when_freed(self) {
        let checks = async {
            let mut states = self.inner.hub.states();
            loop {
                if states.borrow_and_update().no_space {
                    let outcome = self.try_disarm().await;
                    tracing::debug!(?outcome, "checked whether the NOSPACE alarm can end");
                }
                // The pause keeps a busy tenant from waking this task with each write.
                sleep(timers::DISARM_INTERVAL.get()).await;
                if states.wait_for(|state| state.no_space).await.is_err() {
                    return;
                }
            }
        };

        tokio::select! {
            () = checks => {}
            () = self.closing() => {}
        }
    }

    /// Disarms the NOSPACE alarms if a tenth of each limit is free. With less, the next write could
    /// raise one again.
    async fn try_disarm(&self) -> Result<()> {
        let Inner {
            store,
            layout,
            publisher,
            options,
            ..
        } = &*self.inner;

        let has_free_tenth = |used: u64, limit: u64| used <= limit - limit / 10;
        if let Some(limit) = self.allowance().size_bytes {
            let used = publisher
                .size
                .measured(store, layout, self.deleted_revision());
            if !used.await?.is_some_and(|used| has_free_tenth(used, limit)) {
                return Ok(());
            }
        }

        if let Some(limit) = options.quota_bytes
            && !has_free_tenth(store.usage(layout.prefix()).await?.live_bytes, limit)
        {
            return Ok(());
        }

        let mut request = AlarmRequest {
            alarm: AlarmType::Nospace.into(),
            ..AlarmRequest::default()
        };
        let raised = self.alarm(request).await?.alarms;
        request.set_action(AlarmAction::Deactivate);
        for AlarmMember { member_id, .. } in raised {
            self.alarm(AlarmRequest {
                member_id,
                ..request
            })
            .await?;
            tracing::info!(
                instance = self.name(),
                "disarmed the NOSPACE alarm, since there is space again"
            );
        }
        Ok(())
    }

    /// Returns the statistics of the file system that holds the store, if it is local.
    fn disk(&self) -> Option<StatVfs> {
        if !self.inner.store.is_on_disk() {
            return None;
        }
        statvfs(&self.inner.options.scratch).ok()
    }

    /// Returns the maximum size of the keyspace, given its current size. Without a quota, the free
    /// disk space determines it.
    pub(super) fn effective_quota(&self, allocated_bytes: u64) -> Option<u64> {
        match self.quota_bytes() {
            None if self.inner.policy.shows_store => Some(allocated_bytes + self.spare_bytes()?),
            quota => quota,
        }
    }

    /// Returns the disk space that the store may still use, if it is local.
    pub(crate) fn spare_bytes(&self) -> Option<u64> {
        self.disk().as_ref().and_then(spare_bytes)
    }

    /// Raises the NOSPACE alarm unless it is raised already, and then fails with `NoSpace`.
    async fn reject_no_space(&self, reason: &str) -> Result<()> {
        if !self.state().no_space {
            tracing::warn!(
                instance = self.name(),
                reason,
                "raising the NOSPACE alarm; writes are rejected until space is freed and the \
                 alarm is disarmed"
            );
            self.raise(AlarmType::Nospace, self.inner.member_id).await?;
        }
        Err(Error::NoSpace)
    }
}

fn quota_exceeded(used_bytes: u64) -> String {
    format!("quota exceeded: {used_bytes} bytes in use")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
