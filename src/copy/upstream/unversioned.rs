//! Reads what watch events do not carry: leases, users and roles.

use super::continuity::Mismatch;
use super::{Result, SourceError, Upstream, if_supported};
use crate::bolt::Database;
use crate::client::kine::ttl_of;
use crate::client::{LEASES_AT_ONCE, ServerKind, is_unsupported};
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::{Lease, UNKNOWN_LEASE_SECONDS};
use crate::pb::etcdserverpb::{AuthStatusRequest, LeaseLeasesRequest};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How often the TTLs of known leases are read again, because a client can reuse a lease's ID.
const TTL_INTERVAL: Duration = Duration::from_secs(300);

/// How the source's leases differ from those of a copy.
#[derive(Default)]
pub(crate) struct LeaseChanges {
    /// The leases that the copy lacks, or has with another TTL.
    pub(crate) granted: Vec<Lease>,
    pub(crate) ended: Vec<i64>,
}

/// How the source's users and roles differ from those of a copy.
pub(crate) enum Users {
    Unchanged,
    /// A snapshot that has them. Nothing else has the hashes of the passwords.
    Changed(Arc<Database>),
    /// They have changed, but the source offers no snapshots.
    Unavailable,
}

impl Upstream<'_> {
    /// Returns the auth state, or `None` if the source cannot report it, like etcd before 3.5.
    pub(crate) async fn auth_state(&mut self) -> Result<Option<AuthState>> {
        // kine logs an error for each such request.
        if self.is_known_as(ServerKind::Kine) {
            return Ok(None);
        }
        let request = self.client.request(AuthStatusRequest {});
        let status = if_supported(self.client.auth.auth_status(request).await)?;
        Ok(status.map(|status| AuthState {
            enabled: status.enabled,
            revision: status.auth_revision,
        }))
    }

    /// Like [`auth_state`](Self::auth_state), but fails if the state is older than the `known` one.
    pub(crate) async fn auth_state_after(&mut self, known: AuthState) -> Result<Option<AuthState>> {
        let state = self.auth_state().await?;
        if let Some(state) = state
            && known.is_after(state)
        {
            let text = format!(
                "the auth revision is {}, and was {}",
                state.revision, known.revision
            );
            return Err(Mismatch::Users.because(text));
        }
        Ok(state)
    }

    /// Downloads the users and roles to `directory`, unless they have the `known` state.
    pub(crate) async fn users(
        &mut self,
        known: Option<AuthState>,
        directory: &Path,
    ) -> Result<Users> {
        if let Some(known) = known
            && self
                .auth_state_after(known)
                .await?
                .is_none_or(|state| state == known)
        {
            return Ok(Users::Unchanged);
        }

        // A download on the connection of a watch would delay the events.
        let mut separate_source = self.clone();
        separate_source.reconnect().await?;
        let snapshot = separate_source.download(directory).await?;
        Ok(snapshot.map_or(Users::Unavailable, |(database, _)| Users::Changed(database)))
    }

    /// Returns the lease IDs, or `None` if the source cannot list them.
    pub(crate) async fn lease_ids(&mut self) -> Result<Option<HashSet<i64>>> {
        if self.is_known_as(ServerKind::Kine) {
            return Ok(None);
        }
        // etcd lists its leases serializably, so a linearizable read comes first.
        self.revision().await?;
        let request = self.client.request(LeaseLeasesRequest {});
        let listed = if_supported(self.client.lease.lease_leases(request).await)?;
        Ok(listed.map(|listed| listed.leases.iter().map(|lease| lease.id).collect()))
    }

    /// Compares the source's leases with the TTLs of the `known` ones, in which 0 stands for an
    /// unknown TTL. Returns `None` if the source cannot list its leases.
    pub(crate) async fn lease_changes(
        &mut self,
        known: &HashMap<i64, i64>,
    ) -> Result<Option<LeaseChanges>> {
        let Some(listed) = self.lease_ids().await? else {
            return Ok(None);
        };

        let reads_all = self
            .ttls_read_at
            .is_none_or(|at| at.elapsed() > TTL_INTERVAL);
        let is_wanted = |id: &i64| reads_all || known.get(id).is_none_or(|ttl| *ttl == 0);
        let wanted = Vec::from_iter(listed.iter().copied().filter(is_wanted));
        let mut granted = self.live_leases(&wanted).await?;
        granted.retain(|lease| known.get(&lease.id) != Some(&lease.ttl_seconds));
        if reads_all {
            self.ttls_read_at = Some(Instant::now());
        }

        let ended = known
            .keys()
            .copied()
            .filter(|id| !listed.contains(id))
            .collect();
        Ok(Some(LeaseChanges { granted, ended }))
    }

    /// Returns those leases that still exist, as far as the source can tell.
    pub(crate) async fn live_leases(&mut self, ids: &[i64]) -> Result<Vec<Lease>> {
        if self.is_known_as(ServerKind::Kine) || ids.is_empty() {
            return Ok(ids.iter().map(|id| self.assumed_lease(*id)).collect());
        }

        let mut leases = match self.leases(ids).await {
            Err(error) if error.status().is_some_and(is_unsupported) => Vec::new(),
            leases => leases?,
        };
        leases.retain(|lease| lease.ttl_seconds > 0);
        Ok(leases)
    }

    /// Returns the TTLs of leases. A lease that expires during the call has no time left.
    async fn leases(&self, ids: &[i64]) -> Result<Vec<Lease>> {
        let lookups = stream::iter(ids).map(async |&id| {
            let lease = self.client.look_up_lease_within_rate(id, false).await?;
            Ok::<_, SourceError>(Lease {
                id,
                ttl_seconds: lease.granted_ttl,
                left_seconds: lease.ttl.max(0),
            })
        });
        lookups.buffer_unordered(LEASES_AT_ONCE).try_collect().await
    }

    /// Returns the function that gives the TTL of a lease without asking the source.
    pub(super) fn assumed_ttl(&self) -> fn(i64) -> i64 {
        if self.is_known_as(ServerKind::Kine) {
            ttl_of
        } else {
            |_| UNKNOWN_LEASE_SECONDS
        }
    }

    /// Returns a lease with the TTL of [`assumed_ttl`](Self::assumed_ttl).
    pub(crate) fn assumed_lease(&self, id: i64) -> Lease {
        let ttl_seconds = self.assumed_ttl()(id);
        Lease {
            id,
            ttl_seconds,
            left_seconds: ttl_seconds,
        }
    }
}
