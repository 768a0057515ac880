//! What is let in: requests within the allowance of their instance, and writes that have room.

use super::{Inner, Instance};
use crate::error::{Error, Result};
use crate::mvcc::auth::Caller;
use crate::mvcc::tenant::limits::Allowance;
use crate::mvcc::tenant::quota::Quota;
use crate::mvcc::txn;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::pb::etcdserverpb::AlarmType;
use crate::store::disk::spare_bytes;
use crate::store::{StoreError, Usage};
use futures_util::future::Either;
use rustix::fs::{StatVfs, statvfs};
use std::time::Duration;
use tokio::time::sleep;

/// Bytes etcd's log adds to a request before it compares it with `--max-request-bytes`.
const LOG_ENVELOPE_BYTES: usize = 18;
/// Time between two looks at what others have written into the store of this server.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Time between two looks whether there is room for a new watcher.
const WATCH_PAUSE: Duration = Duration::from_millis(100);

impl Instance {
    /// Lets a request in, and waits for its outcome. It is queued before that, if it need not wait to be.
    pub(super) fn submit(
        &self,
        request: Request,
    ) -> impl Future<Output = Result<Response>> + Send + use<'_> {
        let call = Call::new(self.caller.clone(), request);
        let cost = call.request.cost();
        match self.check(&call, cost) {
            Ok(()) if self.has_room(cost) => Either::Left(self.inner.sequencer.submit(call)),
            // In a box, or every request would be as large.
            checked => Either::Right(Box::pin(async move {
                checked?;
                // A refusal may raise an alarm, which is not for strangers.
                self.check_known().await?;
                // It may take long to measure what is used, and the requests are in memory meanwhile.
                let place = self.inner.sequencer.hold_back(&call)?;
                self.check_space(cost).await?;
                drop(place);
                self.inner.sequencer.submit(call).await
            })),
        }
    }

    /// Refuses what may not be asked.
    fn check(&self, call: &Call, cost: u64) -> Result<()> {
        // First, for it takes a while to look through a large transaction. The others come as in etcd.
        match call.request {
            // A lease is not to be lost because its owner asks too much else, and changes of users are
            // counted before their passwords are hashed.
            Request::LeaseKeepAlive(_) | Request::Auth(_) => {}
            _ => self.check_rate(if cost > 0 { call.size_bytes as u64 } else { 0 })?,
        }
        match &call.request {
            Request::Put(put) => txn::check_put(put, &self.bounds()),
            Request::Delete(delete) => txn::check_delete(delete),
            Request::Txn(txn) => txn::check_txn(txn, &self.bounds()),
            _ => Ok(()),
        }?;
        if call.size_bytes + LOG_ENVELOPE_BYTES > self.inner.options.max_request_bytes {
            return Err(Error::RequestTooLarge);
        }
        self.check_token()
    }

    pub(super) fn bounds(&self) -> txn::Bounds<'_> {
        txn::Bounds {
            max_ops: self.inner.options.max_txn_ops,
            key_bytes: self.inner.store.limits().key_bytes,
            layout: &self.inner.layout,
        }
    }

    /// What the instance is allowed, as far as this server has heard.
    pub fn allowance(&self) -> Allowance {
        *self.inner.allowance.borrow()
    }

    /// The bytes that the instance takes, as far as this server knows.
    pub fn size_estimate(&self) -> Option<u64> {
        self.inner.feed.size.estimate()
    }

    /// What the instance takes of a store that it shares with others.
    pub(super) async fn own_usage(&self) -> Result<Usage> {
        let Inner {
            store,
            layout,
            feed,
            ..
        } = &*self.inner;
        let bytes = feed.size.get(store, layout, self.deleted()).await?;
        Ok(Usage {
            allocated_bytes: bytes,
            live_bytes: bytes,
        })
    }

    /// The revision up to which compactions have deleted what they had to.
    fn deleted(&self) -> i64 {
        self.inner.deletion.borrow().complete
    }

    /// Refuses what is more than the instance may be asked in this time.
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

    /// Waits until the instance may be asked for one more watcher: clients take a refusal for its end.
    pub(super) async fn wait_to_watch(&self) {
        self.inner.stats.asked.add(1);
        // Without a place in a queue: a stream whose client does not read would hold up those behind it.
        while !self.inner.watch_rates.admit(&self.allowance(), 0) {
            sleep(WATCH_PAUSE).await;
        }
    }

    /// Whether there is room for certain.
    fn has_room(&self, cost: u64) -> bool {
        let is_allowed = || match self.allowance().size_bytes {
            Some(bound) => self.fits(cost, bound),
            None => true,
        };
        let Inner { store, quota, .. } = &*self.inner;
        let is_within = |quota: &Quota| quota.admit(cost);
        cost == 0 || !store.is_full() && is_allowed() && quota.as_ref().is_none_or(is_within)
    }

    /// Whether the instance has room below a bound of its own, as far as this server knows.
    fn fits(&self, cost: u64, bound: u64) -> bool {
        let used = self.inner.feed.size.estimate();
        used.is_some_and(|used| used.saturating_add(cost) < bound)
    }

    /// Refuses what there is no room for, and raises the alarm that says so to everybody.
    pub(super) async fn check_space(&self, cost: u64) -> Result<()> {
        let checked = match self.check_allowance(cost).await {
            // Nobody has to clear an alarm for that.
            Ok(()) if cost > 0 && self.inner.store.is_full() => Err(Error::NoSpace),
            Ok(()) => self.check_quota(cost).await,
            refused => refused,
        };
        if checked == Err(Error::NoSpace) {
            self.inner.stats.refused_space.add(1);
        }
        checked
    }

    /// The bound of this instance alone.
    async fn check_allowance(&self, cost: u64) -> Result<()> {
        let Some(bound) = self.allowance().size_bytes else {
            return Ok(());
        };
        let Inner {
            store,
            layout,
            feed,
            ..
        } = &*self.inner;
        if self.fits(cost, bound) {
            return Ok(());
        }
        match feed.size.measured(store, layout, self.deleted()).await? {
            Some(used) if used.saturating_add(cost) < bound => Ok(()),
            Some(used) => self.refuse_space(&exceeded(used)).await,
            // Another one has measured it while this one waited.
            None if self.fits(cost, bound) => Ok(()),
            None => Err(Error::NoSpace),
        }
    }

    /// The bound of what the store takes.
    async fn check_quota(&self, cost: u64) -> Result<()> {
        match &self.inner.quota {
            // Each answer may take a walk through all files. Once the alarm is cleared the store is asked at once.
            Some(quota) if self.state().no_space && quota.refuses(cost) => Err(Error::NoSpace),
            Some(quota) if !quota.admit(cost) => self.measure(quota, cost).await,
            _ => Ok(()),
        }
    }

    /// Asks the store whether there is room.
    async fn measure(&self, quota: &Quota, cost: u64) -> Result<()> {
        let Inner { store, layout, .. } = &*self.inner;
        quota.prolong();
        let usage = match store.usage(layout.prefix()).await {
            Err(StoreError::ViewExpired | StoreError::Unavailable(_))
                if quota.admit_unanswered(cost) =>
            {
                return Ok(());
            }
            usage => usage?,
        };
        match quota.admit_after(usage.live_bytes, cost) {
            true => Ok(()),
            false => self.refuse_space(&exceeded(usage.live_bytes)).await,
        }
    }

    /// Notices when there is no room though nothing was refused here, until the instance is closed.
    pub(super) async fn watch_space(self) {
        let watching = async {
            let mut states = self.inner.hub.states();
            let mut seen = states.borrow_and_update().revision;
            while states.changed().await.is_ok() {
                // Not when the alarm was just cleared, before anybody has written.
                let revision = states.borrow_and_update().revision;
                if revision > seen
                    && let Some(quota) = &self.inner.quota
                    && self.inner.announcement.job.has_company()
                {
                    // Others hand writes over, and do not know the quota of this server. Whatever goes wrong, the next
                    // write leads here again.
                    let _ = self.measure(quota, 0).await;
                }
                seen = revision;
                sleep(LOOK_INTERVAL).await;
            }
        };
        let mut closing = self.inner.closing.subscribe();
        tokio::select! {
            () = watching => {}
            _ = closing.wait_for(|closing| *closing) => {}
        }
    }

    /// The disk that the store is on, if it is one of this machine.
    fn disk(&self) -> Option<StatVfs> {
        let is_on_disk = self.inner.store.is_on_disk();
        let disk = is_on_disk.then(|| statvfs(&self.inner.options.scratch));
        disk?.ok()
    }

    /// Bytes that the keyspace may take which takes so many now. Without a quota that is what the disk has room for.
    pub(super) fn bound(&self, allocated_bytes: u64) -> Option<u64> {
        let spare_bytes = || self.disk().as_ref().and_then(spare_bytes);
        match self.quota_bytes() {
            None if !self.inner.options.is_tenant => Some(allocated_bytes + spare_bytes()?),
            quota => quota,
        }
    }

    async fn refuse_space(&self, reason: &str) -> Result<()> {
        if !self.state().no_space {
            tracing::warn!(
                reason,
                "nothing is added until there is room and the alarm is cleared"
            );
            self.raise(AlarmType::Nospace, self.inner.member_id).await?;
        }
        Err(Error::NoSpace)
    }
}

fn exceeded(used_bytes: u64) -> String {
    format!("the quota is exceeded: {used_bytes} bytes are taken")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
