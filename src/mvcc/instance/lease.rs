//! Leases, as clients see them.

use super::{Instance, mismatched};
use crate::error::Result;
use crate::mvcc::auth::{Need, Rules};
use crate::mvcc::keyspace::{LeaseRecord, successor};
use crate::mvcc::lease;
use crate::mvcc::tenant::usage::LEASE_BYTES;
use crate::mvcc::write::overlay;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::*;
use crate::store::{Direction, PageLimit, View};

/// Keys with a lease that are looked at together, whosever lease it is.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

impl Instance {
    /// Makes a lease.
    pub async fn lease_grant(&self, mut request: LeaseGrantRequest) -> Result<LeaseGrantResponse> {
        request.ttl = request.ttl.max(self.inner.options.min_ttl_seconds);
        match self.submit(Request::LeaseGrant(request)).await? {
            Response::LeaseGrant(mut response) => {
                // It may have been made by another server, which tells this one of keys alone.
                self.inner.feed.size.add(LEASE_BYTES);
                response.header = Some(self.header());
                Ok(response)
            }
            other => mismatched(&other),
        }
    }

    /// Ends a lease and deletes its keys.
    pub async fn lease_revoke(&self, request: LeaseRevokeRequest) -> Result<LeaseRevokeResponse> {
        match self.submit(Request::LeaseRevoke(request.id)).await? {
            Response::LeaseRevoke(revision) => Ok(LeaseRevokeResponse {
                header: Some(self.header_at(revision)),
            }),
            other => mismatched(&other),
        }
    }

    /// Extends a lease; a lease that is gone answers TTL 0.
    pub async fn lease_keep_alive(
        &self,
        request: LeaseKeepAliveRequest,
    ) -> Result<LeaseKeepAliveResponse> {
        // etcd takes the header before it renews.
        let header = self.header();
        match self.submit(Request::LeaseKeepAlive(request)).await? {
            Response::LeaseKeepAlive(mut response) => {
                response.header = Some(header);
                Ok(response)
            }
            other => mismatched(&other),
        }
    }

    /// What is left of a lease.
    pub async fn lease_time_to_live(
        &self,
        request: LeaseTimeToLiveRequest,
    ) -> Result<LeaseTimeToLiveResponse> {
        self.check_rate(0)?;
        let (view, state) = self.view(false).await?;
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
            let left_ms = lease.deadline_ms - self.inner.feed.clock.now_ms();
            // One that ends in several revisions has a deadline long past.
            response.ttl = (left_ms / 1000).max(-1);
            response.granted_ttl = lease.ttl_seconds;
            if request.keys {
                response.keys = overlay::attached_keys(&view, layout, request.id).await?;
                if let Some(rules) = &rules {
                    rules.check_keys(&self.caller, Need::Read, &response.keys)?;
                }
            }
        }
        Ok(response)
    }

    /// All leases, the next to expire first.
    pub async fn lease_leases(&self, _: LeaseLeasesRequest) -> Result<LeaseLeasesResponse> {
        self.check_rate(0)?;
        let (view, state) = self.view(false).await?;
        let layout = &self.inner.layout;
        let mut leases = lease::all(&view, layout).await?;
        if let Some(rules) = self.rules_at(&view, &state).await? {
            rules.check_known(&self.caller)?;
            if rules.check_admin(&self.caller).is_err() {
                self.check_attached(&view, &rules).await?;
            }
        }
        leases.sort_by_key(|(_, lease)| lease.deadline_ms);
        Ok(LeaseLeasesResponse {
            header: Some(self.header_at(state.revision)),
            leases: leases
                .into_iter()
                .map(|(id, _)| LeaseStatus { id })
                .collect(),
        })
    }

    /// Refuses who may not read every key that hangs on a lease. They are read in order, not lease by lease: a view
    /// may not last for as many reads.
    async fn check_attached(&self, view: &View, rules: &Rules) -> Result<()> {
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
