//! Polls what watch events do not carry: leases, compactions, users and roles.

use super::Follower;
use super::revisions::lease_updates;
use crate::client::is_compacted;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::read_rules;
use crate::upstream::Upstream;
use anyhow::{Context, Result};
use std::collections::HashSet;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const LEASES: &str = "copy the source's leases";
pub(super) const COMPACTIONS: &str = "copy the source's compactions";
pub(super) const USERS: &str = "copy the source's users and roles";
const POLL: Duration = Duration::from_millis(500);
/// The pause after a slow poll is this many times its duration, up to [`POLL_MAX`].
const IDLE_FACTOR: u32 = 10;
const POLL_MAX: Duration = Duration::from_secs(10);
/// How often the leader stores how recent the copy is, for members that restart without the source.
const STORE_LAG_MS: i64 = 10_000;

impl Follower<'_> {
    pub(super) async fn poll_leases(&self, mut source: Upstream<'_>) -> Result<Infallible> {
        loop {
            let begun = Instant::now();
            self.copy_leases(&mut source).await?;
            let (_, complete_ms) = self.link.lag.lock().at(self.instance.state().revision);
            if complete_ms - self.record().complete_ms > STORE_LAG_MS {
                self.instance
                    .update(vec![Update::CompleteAt(complete_ms)])
                    .await?;
            }
            self.succeeded(LEASES);
            sleep((IDLE_FACTOR * begun.elapsed()).clamp(POLL, POLL_MAX)).await;
        }
    }

    /// Adds the source's new leases, and removes those that have ended.
    pub(super) async fn copy_leases(&self, source: &mut Upstream<'_>) -> Result<()> {
        if source.is_kine() {
            return Ok(());
        }
        // The source's list must be the newer one, or a new lease would seem to have ended. etcd
        // lists its leases serializably, so a linearizable read comes first.
        let copied = self.instance.copied_leases().await?;
        source.revision().await?;
        let listed = source
            .lease_ids()
            .await?
            .context("the source cannot list its leases")?;
        let mut wanted: HashSet<_> = listed.iter().map(|lease| lease.id).collect();
        let mut updates = Vec::new();
        for (id, has_ttl) in copied {
            if !wanted.contains(&id) {
                updates.push(Update::EndLease(id));
            } else if has_ttl {
                wanted.remove(&id);
            }
        }
        updates.extend(lease_updates(
            source.live_leases(&Vec::from_iter(wanted)).await?,
        ));
        Ok(self.instance.update(updates).await?)
    }

    pub(super) async fn poll_compactions(&self, source: Upstream<'_>) -> Result<Infallible> {
        loop {
            self.copy_compaction(&source).await?;
            self.succeeded(COMPACTIONS);
            sleep(POLL).await;
        }
    }

    /// Compacts the copy as far as the source. No cheap request reports the compacted revision, so
    /// it is found by bisection.
    pub(super) async fn copy_compaction(&self, source: &Upstream<'_>) -> Result<()> {
        let is_gone = async |revision| match source.read_at(revision).await {
            Err(status) if is_compacted(&status) => Ok(true),
            read => read.map(|()| false),
        };
        let state = self.instance.state();
        let (mut gone, mut kept) = (state.compacted.max(1), state.revision);
        // A copy that has fallen behind a compaction keeps its history, which no one else has.
        if !is_gone(gone).await? || is_gone(kept).await? {
            return Ok(());
        }
        while gone + 1 < kept {
            let middle = gone.midpoint(kept);
            match is_gone(middle).await? {
                true => gone = middle,
                false => kept = middle,
            }
        }
        Ok(self.instance.update(vec![Update::Compact(kept)]).await?)
    }

    pub(super) async fn poll_users(&self, mut source: Upstream<'_>) -> Result<Infallible> {
        loop {
            if auth_state(&mut source)
                .await?
                .is_after(self.instance.state().auth)
            {
                // Only a snapshot has the hashes of the passwords.
                let snapshot = source.download(&self.scratch).await?;
                let (database, _) = snapshot.context("the source offers no snapshots")?;
                let rules = read_rules(&database, self.instance.store().limits().value_bytes);
                let rules = Box::new(rules.await?);
                self.instance.update(vec![Update::Rules(rules)]).await?;
            }
            self.succeeded(USERS);
            sleep(POLL).await;
        }
    }

    /// Waits until the copy has the source's current revision, users and roles.
    pub(super) async fn catch_up(&self, source: &mut Upstream<'_>) -> Result<i64> {
        let (revision, auth) = (source.revision().await?, auth_state(source).await?);
        let copied =
            (self.instance).wait_for_state(|it| it.revision >= revision && !auth.is_after(it.auth));
        copied.await;
        Ok(revision)
    }
}

async fn auth_state(source: &mut Upstream<'_>) -> Result<AuthState> {
    if source.is_kine() {
        return Ok(AuthState::default());
    }
    let status = source
        .auth_status()
        .await?
        .context("the source is older than etcd 3.5")?;
    Ok(AuthState {
        enabled: status.enabled,
        revision: status.auth_revision,
    })
}
