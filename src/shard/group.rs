//! Requests to one group's keyspace, with retries.

use super::backend::{
    Fault, Keyspace, PAGE_KEYS, RETRY_TIMEOUT, Received, WatchStream, create_watch,
    create_watch_with_progress, delete, get, get_results, keys_only, mod_revision_equals, put,
    when,
};
use super::layout::{Range, name_key, probe_key};
use super::page::may_be_too_large;
use super::{Result, local};
use crate::client::any_stale_read;
use crate::error::retry::Backoff;
use crate::mvcc::Instance;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{
    Compare, LeaseGrantRequest, RangeRequest, RangeResponse, TxnRequest, TxnResponse,
    WatchCreateRequest,
};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use futures_util::FutureExt;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// How long [`Group::probe`] starts new attempts.
const PROBE_TIME: Duration = Duration::from_secs(1);
/// How often a group whose servers do not respond is tried again.
const RESPONSE_POLL: Duration = Duration::from_millis(100);

/// A keyspace and the name that identifies it in errors.
#[derive(Clone)]
pub(crate) struct Group<K> {
    /// The group name.
    pub name: String,
    /// The handle to its keyspace.
    pub keyspace: K,
    /// The keyspace itself, if this process serves it. It is then used instead of the handle.
    pub local: Option<Instance>,
}

impl<K: Keyspace> Group<K> {
    /// Sends a transaction once.
    pub async fn attempt(&self, request: TxnRequest) -> Result<TxnResponse, Fault> {
        match &self.local {
            Some(instance) => instance.txn(request).await.map_err(local::fault),
            // Box the remote call, or its state would enlarge the future of every local one.
            None => self.keyspace.txn(request).boxed().await,
        }
    }

    /// Reads a range, without retrying after a fault. If the values are large, the response may have
    /// fewer keys than the limit allows, and then has `more` set.
    async fn attempt_range(&self, mut request: RangeRequest) -> Result<RangeResponse, Fault> {
        while may_be_too_large(&request) {
            let received = match &self.local {
                Some(instance) => local::range_page(instance, request.clone()).boxed().await?,
                None => self.keyspace.range_page(request.clone()).boxed().await?,
            };
            match received {
                Received::Complete(response) => return Ok(response),
                Received::TooLarge { keys_that_fit } => {
                    request.limit = (keys_that_fit as i64).clamp(1, request.limit - 1);
                }
            }
        }

        match &self.local {
            Some(instance) => instance.range(request).await.map_err(local::fault),
            None => self.keyspace.range(request).boxed().await,
        }
    }

    /// Reads a range and then a fence, once. Returns `None` unless the fence provably had the value
    /// `expected` when the range was read.
    ///
    /// Suppose that the range is read at revision 50. If a read at 50 or later finds the expected
    /// fence with a mod revision of at most 50, the fence was in place at 50. With a mod revision
    /// of 52, the partition may have arrived only after the range was read.
    ///
    /// On a shard node, and for a page of a long range, this is much cheaper than one transaction.
    pub async fn attempt_fenced(
        &self,
        request: RangeRequest,
        fence: &Bytes,
        expected: &[u8],
    ) -> Result<Option<RangeResponse>, Fault> {
        let allows_stale = request.serializable;
        let response = self.attempt_range(request).await?;
        let read_at = response.header.map_or(0, |header| header.revision);

        // The fence must be read at that revision or a later one. A cheap serializable read nearly
        // always achieves that, so it is tried first. If it reaches a member that lags behind, the
        // second read is as consistent as the caller's own.
        for serializable in [true, allows_stale] {
            let check = RangeRequest {
                key: fence.clone(),
                serializable,
                ..RangeRequest::default()
            };
            let checked = self.attempt_range(check).await?;
            if checked
                .header
                .is_some_and(|header| header.revision >= read_at)
            {
                let fence = checked.kvs.first();
                let was_in_place = fence
                    .is_some_and(|fence| fence.value == expected && fence.mod_revision <= read_at);
                return Ok(was_in_place.then_some(response));
            }
        }
        Ok(None)
    }

    /// Opens a watch.
    pub async fn watch(&self, request: WatchCreateRequest) -> Result<WatchStream, Fault> {
        match &self.local {
            Some(instance) => Ok(local::watch(instance, create_watch(request))),
            None => self.keyspace.watch(request).boxed().await,
        }
    }

    /// Opens a watch that keeps reporting its progress, or returns `None` if the group cannot.
    pub async fn watch_with_progress(
        &self,
        request: WatchCreateRequest,
    ) -> Result<Option<WatchStream>, Fault> {
        let Some(instance) = &self.local else {
            return self.keyspace.watch_with_progress(request).boxed().await;
        };
        let requests = create_watch_with_progress(request);
        Ok(Some(local::watch(instance, requests)))
    }

    /// Executes an idempotent transaction, retrying while the outcome is unknown.
    pub async fn txn(&self, request: TxnRequest) -> Result<TxnResponse> {
        self.txn_within(RETRY_TIMEOUT, request).await
    }

    async fn txn_within(&self, time: Duration, request: TxnRequest) -> Result<TxnResponse> {
        let mut backoff = Backoff::for_request(Instant::now() + time);
        loop {
            match self.attempt(request.clone()).boxed().await {
                Ok(response) => return Ok(response),
                Err(fault) => self.back_off(fault, &mut backoff).await?,
            }
        }
    }

    /// Fails quickly if the group cannot serve a linearizable read.
    pub async fn probe(&self) -> Result<()> {
        let request = when(Vec::new(), vec![get(&name_key())]);
        self.txn_within(PROBE_TIME, request).await.map(drop)
    }

    /// Fails if the group rejects writes. This writes nothing, because no key has the mod revision
    /// that it compares. A group checks its alarms and its quota before that.
    pub(super) async fn probe_writes(&self) -> Result<()> {
        let key = probe_key(0);
        let never = mod_revision_equals(&key, -1);
        let request = when(vec![never], vec![put(&key, Bytes::new(), 0)]);
        self.txn(request).await.map(drop)
    }

    /// Returns whether any server responds within `limit`, even one that has no quorum.
    pub(super) async fn responds_within(&self, limit: Duration) -> bool {
        let wait_for_response = async {
            while !self.responds().await {
                sleep(RESPONSE_POLL).await;
            }
        };
        timeout(limit, wait_for_response).await.is_ok()
    }

    async fn responds(&self) -> bool {
        match &self.local {
            Some(instance) => instance.range(any_stale_read()).await.is_ok(),
            None => self.keyspace.responds().boxed().await,
        }
    }

    /// Reads a range.
    pub async fn read(&self, request: RangeRequest) -> Result<RangeResponse> {
        let mut backoff = Backoff::for_request(Instant::now() + RETRY_TIMEOUT);
        loop {
            match self.attempt_range(request.clone()).boxed().await {
                Ok(response) => return Ok(response),
                Err(fault) => self.back_off(fault, &mut backoff).await?,
            }
        }
    }

    /// Reads one key.
    pub async fn read_key(&self, key: &Bytes) -> Result<Option<KeyValue>> {
        let response = self.txn(when(Vec::new(), vec![get(key)])).await?;
        Ok(get_results(response).next().flatten())
    }

    /// Returns the current revision.
    pub async fn revision(&self) -> Result<i64> {
        let response = self.txn(when(Vec::new(), vec![get(&name_key())])).await?;
        Ok(response.header.unwrap_or_default().revision)
    }

    /// Deletes a range, one page at a time. Returns `false` as soon as `guard` does not hold.
    pub async fn clear(&self, (start, end): &Range, guard: &[Compare]) -> Result<bool> {
        loop {
            let page = self.read(keys_only(start, end, PAGE_KEYS)).await?;
            let Some(last) = page.kvs.last() else {
                return Ok(true);
            };
            let request = when(guard.to_vec(), vec![delete(start, &successor(&last.key))]);
            if !self.txn(request).await?.succeeded {
                return Ok(false);
            }
        }
    }

    /// Grants a lease, retrying while the outcome is unknown. A lease whose response was lost
    /// simply expires.
    pub async fn grant(&self, ttl: i64) -> Result<i64> {
        let mut backoff = Backoff::for_request(Instant::now() + RETRY_TIMEOUT);
        loop {
            let granted = match &self.local {
                Some(instance) => {
                    let granted = instance.lease_grant(LeaseGrantRequest { ttl, id: 0 }).await;
                    granted.map(|lease| lease.id).map_err(local::fault)
                }
                None => self.keyspace.grant(ttl).boxed().await,
            };
            match granted {
                Ok(lease) => return Ok(lease),
                Err(fault) => self.back_off(fault, &mut backoff).await?,
            }
        }
    }

    /// Returns the whole seconds that a lease has left, or -1 if it has expired.
    pub(super) async fn time_to_live(&self, lease: i64) -> Result<i64> {
        let mut backoff = Backoff::for_request(Instant::now() + RETRY_TIMEOUT);
        loop {
            let asking = match &self.local {
                Some(instance) => local::time_to_live(instance, lease).boxed(),
                None => self.keyspace.time_to_live(lease).boxed(),
            };
            match asking.await {
                Ok(seconds) => return Ok(seconds),
                Err(fault) => self.back_off(fault, &mut backoff).await?,
            }
        }
    }

    /// Sleeps before a retry. Fails if the request was rejected or the deadline has passed.
    pub(super) async fn back_off(&self, fault: Fault, backoff: &mut Backoff) -> Result<()> {
        if matches!(fault, Fault::Refused(_)) || !backoff.may_retry() {
            return Err(fault.into_error(&self.name));
        }
        backoff.pause_after_failure().await;
        Ok(())
    }
}
