//! The Lease API.
//!
//! Every lease has a stored record with a deadline. Writing each renewal would be expensive, so a
//! lease can also be kept *in memory*. One server, the *primary*, then renews it and counts it
//! down, and the stored deadline is only an upper limit. Other servers must ask for its remaining
//! time.
//!
//! A *standby* copies the keyspace of another cluster, its *source*. Until the standby is promoted,
//! leases are renewed at the source, so only the source knows how much time they have left.

use super::{Instance, unexpected_response};
use crate::error::{Error, Result};
use crate::memory::Reservation;
use crate::mvcc::auth::{Need, Rules};
use crate::mvcc::keyspace::renewals::{self, Primary};
use crate::mvcc::keyspace::{LeaseRecord, State, successor};
use crate::mvcc::tenant::usage::LEASE_BYTES;
use crate::mvcc::write::request::{Call, Request, Response};
use crate::mvcc::{lease, overlay};
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, Direction, PageLimit, View};
use bytes::Bytes;
use std::time::Duration;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, timeout};

/// A renewal is first tried in memory, and otherwise written. If the first step has taken at least
/// this long, the write gets only the rest of the request timeout. Otherwise the write has its own
/// timeout, which a large transaction extends.
const SLOW_RENEWAL: Duration = Duration::from_secs(1);

/// Page size for scanning the attached keys of all leases.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// How long a standby that is no proxy waits for its source to report a lease.
const SOURCE_TIMEOUT: Duration = Duration::from_secs(1);

/// The two readings of the lease clock at one moment.
#[derive(Clone, Copy)]
struct LeaseTimes {
    /// The time for the stored deadlines.
    stored_ms: i64,
    /// The time for the leases in memory.
    counted_ms: i64,
}

impl Instance {
    /// Returns the time on this server's lease clock.
    #[cfg(test)]
    pub(crate) fn lease_time_ms(&self) -> i64 {
        self.inner.publisher.lease_clock.now_ms()
    }

    /// Sets this server's lease clock back, as an outage does.
    #[cfg(test)]
    pub(crate) fn set_lease_clock_back(&self, by_ms: i64) {
        let clock = &self.inner.publisher.lease_clock;
        clock.set_back(clock.now_ms() - by_ms);
    }

    /// Grants a lease.
    ///
    /// # Errors
    ///
    /// Fails if the ID is in use, the TTL is too large, the request is not admitted or the commit
    /// fails.
    pub async fn lease_grant(&self, mut request: LeaseGrantRequest) -> Result<LeaseGrantResponse> {
        // Between servers, the TTL `i64::MAX` has another meaning, so a client's TTL stays below
        // it.
        request.ttl = (request.ttl.max(self.inner.options.min_ttl_seconds)).min(i64::MAX - 1);
        match self.submit(Request::LeaseGrant(request)).await? {
            Response::LeaseGrant(mut response) => {
                // The leader may have granted the lease, and it reports only key changes to this
                // server.
                self.inner.publisher.size.add(LEASE_BYTES);
                response.header = Some(self.header());
                Ok(response)
            }
            other => unexpected_response(&other),
        }
    }

    /// Revokes a lease and deletes its keys.
    ///
    /// # Errors
    ///
    /// Fails if the lease does not exist, the caller may not write its keys or the commit fails.
    pub async fn lease_revoke(&self, request: LeaseRevokeRequest) -> Result<LeaseRevokeResponse> {
        match self.submit(Request::LeaseRevoke(request.id)).await? {
            Response::LeaseRevoke(revision) => Ok(LeaseRevokeResponse {
                header: Some(self.header_at(revision)),
            }),
            other => unexpected_response(&other),
        }
    }

    /// Renews a lease. The response has TTL 0 if the lease no longer exists.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission or the commit fails.
    pub async fn lease_keep_alive(
        &self,
        request: LeaseKeepAliveRequest,
    ) -> Result<LeaseKeepAliveResponse> {
        // etcd fills in the header before it renews the lease.
        let header = self.header();
        self.check_token()?;

        let renewer = &self.inner.renewer;
        let started_at = Instant::now();
        let limit = self.inner.options.request_timeout;
        // The timer ignores tokio's cooperative budget for the same reason as `renew` does.
        let in_memory = unconstrained(timeout(limit, renewer.renew(&self.caller, request.id)));
        let mut response = match in_memory.await.map_err(|_| Error::Timeout)? {
            Some(response) => response,
            None => {
                // The lease could not be renewed in memory, so the renewal is written.
                let write_timeout = match started_at.elapsed() {
                    spent if spent < SLOW_RENEWAL => Duration::MAX,
                    spent => limit.saturating_sub(spent),
                };
                let submit = || self.submit(Request::LeaseKeepAlive(request));
                let written = timeout(write_timeout, renewer.in_turn(submit)).await;
                match written.map_err(|_| Error::Timeout)?? {
                    Response::LeaseKeepAlive(response) => response,
                    other => return unexpected_response(&other),
                }
            }
        };

        response.header = Some(header);
        Ok(response)
    }

    /// Returns the remaining TTL of a lease and, if requested, its keys.
    ///
    /// # Errors
    ///
    /// Fails if the caller lacks permission, the rate limit is exceeded or the store cannot be
    /// read.
    pub async fn lease_time_to_live(
        &self,
        request: LeaseTimeToLiveRequest,
    ) -> Result<LeaseTimeToLiveResponse> {
        self.check_rate(0)?;

        // Only the source knows how much time is left.
        let mut source_response = None;
        if let Some(source) = self.proxy() {
            self.wait_for_source(Consistency::Linearizable).await?;
            source_response = Some(source.lease(request.id).await);
        }

        let (view, state) = if request.keys {
            self.view_of_attachments().await?
        } else {
            self.view(Consistency::Linearizable).await?
        };
        let layout = &self.inner.layout;
        let rules = self.rules_at(&view, &state).await?;
        if let Some(rules) = &rules {
            rules.check_known(&self.caller)?;
        }

        let mut response = LeaseTimeToLiveResponse {
            header: Some(self.header_at(state.revision)),
            id: request.id,
            ttl: -1,
            ..Default::default()
        };
        if let Some(record) = view.get(&layout.lease(request.id)).await? {
            let lease = LeaseRecord::decode(record)?;
            let primary = if lease.is_in_memory() {
                self.primary(&view).await?
            } else {
                None
            };
            let mut left_ms = if lease.is_started() {
                self.time_left_ms(self.lease_times(), primary, request.id, &lease)
            } else {
                i64::MAX
            };
            response.granted_ttl = lease.ttl_seconds;

            if request.keys {
                response.keys = self
                    .readable_keys(&view, request.id, rules.as_deref())
                    .await?;
            }

            let is_counted_elsewhere =
                primary.is_some_and(|id| id != self.inner.publisher.renewals.id());
            if is_counted_elsewhere
                && let Some(leader_left_ms) = self.ask_leader_for_time_left(request.id).await
            {
                left_ms = leader_left_ms;
            }

            // A proxy has asked its source above. Any other standby asks now.
            if source_response.is_none()
                && let Some(seconds) = self.seconds_left_at_source(request.id).await
            {
                left_ms = seconds.saturating_mul(1000);
            }

            // An overdue lease can still be renewed while expiry is suspended. Only one that is
            // being revoked over several revisions, and so has the deadline 0, has ended for good.
            let is_being_revoked = lease.is_started() && lease.deadline_ms == 0;
            if !is_being_revoked {
                response.ttl = (left_ms / 1000).min(lease.ttl_seconds).max(0);
            }
        }

        if let Some(lease) = self.unless_promoted(source_response).await? {
            response.ttl = lease.ttl;
            response.granted_ttl = lease.granted_ttl;
        }
        Ok(response)
    }

    /// Returns a lease's remaining milliseconds as the leader counts them, if the leader responds.
    /// [`report_time_left`](Self::report_time_left) is the other side of this call.
    async fn ask_leader_for_time_left(&self, id: i64) -> Option<i64> {
        let response = self.inner.sequencer.ask_leader(Call::ask_time_left(id));
        match response.await {
            Some(Response::LeaseGrant(time_left)) => Some(time_left.ttl),
            _ => None,
        }
    }

    /// Returns the keys that are attached to a lease. Fails if the caller may not read all of them.
    async fn readable_keys(
        &self,
        view: &View,
        id: i64,
        rules: Option<&Rules>,
    ) -> Result<Vec<Bytes>> {
        let mut memory = Reservation::new(&self.inner.resources.memory, None);
        let keys = loop {
            match overlay::attached_keys(view, &self.inner.layout, id, &mut memory).await {
                Ok(keys) => break keys,
                Err(error) => memory.wait_after(error).await?,
            }
        };

        if let Some(rules) = rules {
            rules.check_keys(&self.caller, Need::Read, &keys)?;
        }
        Ok(keys)
    }

    /// Lists all leases in order of expiry.
    ///
    /// # Errors
    ///
    /// Fails if the caller may not read all attached keys, the rate limit is exceeded or the store
    /// cannot be read.
    pub async fn lease_leases(&self, _: LeaseLeasesRequest) -> Result<LeaseLeasesResponse> {
        self.check_rate(0)?;
        let mut source_response = None;
        if let Some(source) = self.proxy() {
            self.wait_for_source(Consistency::Linearizable).await?;
            source_response = Some(source.leases().await);
        }

        let (view, state) = self.view(Consistency::Linearizable).await?;
        let layout = &self.inner.layout;
        let primary = self.primary(&view).await?;
        let mut memory = Reservation::new(&self.inner.resources.memory, None);
        let mut leases = loop {
            match lease::all_within(&view, layout, &mut memory).await {
                Ok(leases) => break leases,
                Err(error) => memory.wait_after(error).await?,
            }
        };

        if let Some(rules) = self.rules_at(&view, &state).await? {
            rules.check_known(&self.caller)?;
            if rules.check_admin(&self.caller).is_err() {
                let view = if state.is_partial() {
                    self.view_of_attachments().await?.0
                } else {
                    view
                };
                self.check_all_attached_keys(&view, &rules).await?;
            }
        }

        let now = self.lease_times();
        // A server that is not the primary takes each lease in memory to have its whole TTL left.
        // Leases with the same TTL then tie, and are ordered by their stored deadlines.
        leases.sort_by_cached_key(|(id, lease)| {
            (
                self.time_left_ms(now, primary, *id, lease),
                lease.deadline_ms,
            )
        });
        let local_leases = || leases.iter().map(|&(id, _)| LeaseStatus { id }).collect();
        Ok(LeaseLeasesResponse {
            header: Some(self.header_at(state.revision)),
            leases: self
                .unless_promoted(source_response)
                .await?
                .unwrap_or_else(local_leases),
        })
    }

    /// Returns a lease's remaining seconds at the source of a standby, if that responds. Otherwise
    /// the whole TTL applies, which a promotion would start.
    async fn seconds_left_at_source(&self, id: i64) -> Option<i64> {
        let source = self.standby().and(self.source().ok())?;
        let response = timeout(SOURCE_TIMEOUT, source.lease(id)).await.ok()?;
        Some(response.ok()?.ttl)
    }

    /// Returns the ID of the primary, which counts down the leases that are kept in memory.
    async fn primary(&self, view: &View) -> Result<Option<u64>> {
        let record = view.get(&self.inner.layout.meta(renewals::META)).await?;
        Ok(record.map(|record| Primary::decode(record).id))
    }

    fn lease_times(&self) -> LeaseTimes {
        let clock = &self.inner.publisher.lease_clock;
        LeaseTimes {
            stored_ms: clock.now_ms(),
            counted_ms: clock.counted_ms(),
        }
    }

    /// Returns a lease's remaining milliseconds. If it is in another server's memory, this is its
    /// whole TTL.
    fn time_left_ms(
        &self,
        now: LeaseTimes,
        primary: Option<u64>,
        id: i64,
        lease: &LeaseRecord,
    ) -> i64 {
        let stored_ms = lease.deadline_ms.saturating_sub(now.stored_ms);
        let Some(primary) = primary else {
            return stored_ms;
        };
        if !lease.is_in_memory() {
            return stored_ms;
        }

        let renewals = &self.inner.publisher.renewals;
        let in_memory_ms = match renewals.left_ms(primary, id, now.counted_ms) {
            Some(left_ms) => left_ms.max(0),
            None => lease.ttl_seconds.saturating_mul(1000),
        };
        stored_ms.min(in_memory_ms)
    }

    /// Responds to [`Call::ask_time_left`]. The response reuses the type of a grant, but its `ttl`
    /// is the remaining time in milliseconds.
    pub(super) fn report_time_left(&self, id: i64) -> Result<Response> {
        let renewals = &self.inner.publisher.renewals;
        let left_ms = renewals.left_ms(renewals.id(), id, self.lease_times().counted_ms);
        Ok(Response::LeaseGrant(LeaseGrantResponse {
            id,
            ttl: left_ms.ok_or(Error::LeaseNotFound)?.max(0),
            ..Default::default()
        }))
    }

    /// Discards a response of a standby's source if the standby has been promoted meanwhile.
    async fn unless_promoted<T>(&self, response: Option<Result<T>>) -> Result<Option<T>> {
        if response.is_some() && self.read_standby_record().await?.is_promoted() {
            return Ok(None);
        }
        response.transpose()
    }

    /// Opens a view in which no large transaction is partly written, and waits for one if
    /// necessary.
    ///
    /// A large transaction is written in several steps. Readers of keys hide the unfinished steps
    /// by using the history. The records that attach keys to leases have no history, so a reader of
    /// those would see a part of the transaction.
    async fn view_of_attachments(&self) -> Result<(View, State)> {
        let mut states = self.inner.publisher.states();
        loop {
            let (view, state) = self.view(Consistency::Linearizable).await?;
            if !state.is_partial() {
                return Ok((view, state));
            }
            let newer_state = states.wait_for(|next| next.batch.sequence > state.batch.sequence);
            let wait = timeout(self.inner.options.request_timeout, newer_state);
            if !wait.await.is_ok_and(|result| result.is_ok()) {
                return Err(Error::Timeout);
            }
        }
    }

    /// Returns whether this server counts down leases. Closing the instance would stop that.
    pub(crate) fn has_leases(&self) -> bool {
        self.inner.publisher.lease_clock.has_leases()
    }

    /// Rejects a caller that may not read every key attached to any lease. Uses one scan, because a
    /// read per lease could outlast the view.
    async fn check_all_attached_keys(&self, view: &View, rules: &Rules) -> Result<()> {
        let layout = &self.inner.layout;
        let (mut from, end) = layout.subspace(b'a');
        loop {
            let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
            let keys = page.items.iter().map(|(key, _)| layout.attached_key(key));
            rules.check_keys(&self.caller, Need::Read, &Vec::from_iter(keys))?;
            match page.items.last() {
                Some((key, _)) if page.more => from = successor(key),
                _ => return Ok(()),
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
