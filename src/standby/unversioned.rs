//! Polls what watch events do not carry: leases, compactions, users and roles.

use super::Follower;
use super::revisions::lease_updates;
use crate::mvcc::auth::Rules;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::read_rules;
use crate::upstream::Upstream;
use crate::upstream::continuity::check_not_ahead;
use crate::upstream::unversioned::Users;
use anyhow::{Context, Result, bail};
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

impl<'a> Follower<'a> {
    pub(super) async fn poll_leases(&self, mut source: Upstream<'a>) -> Result<Infallible> {
        self.await_check(LEASES, &mut source).await?;
        loop {
            let begun = Instant::now();
            self.copy_leases(&mut source).await?;
            self.succeeded(LEASES);
            sleep((IDLE_FACTOR * begun.elapsed()).clamp(POLL, POLL_MAX)).await;
        }
    }

    /// Adds the source's new leases, and removes those that have ended.
    pub(super) async fn copy_leases(&self, source: &mut Upstream<'_>) -> Result<()> {
        if source.is_kine() {
            return Ok(());
        }
        // The source's list must be the newer one, or a new lease would seem to have ended.
        let copied = self.instance.copied_leases().await?;
        let changes = source.lease_changes(&copied).await?;
        let changes = changes.context("the source cannot list its leases")?;
        let mut updates = lease_updates(changes.granted);
        updates.extend(changes.ended.into_iter().map(Update::EndLease));
        Ok(self.instance.update(updates).await?)
    }

    pub(super) async fn poll_compactions(&self, mut source: Upstream<'a>) -> Result<Infallible> {
        self.await_check(COMPACTIONS, &mut source).await?;
        loop {
            self.copy_compaction(&source).await?;
            self.succeeded(COMPACTIONS);
            sleep(POLL).await;
        }
    }

    /// Compacts the copy as far as the source. No cheap request reports the compacted revision, so
    /// it is found by bisection.
    pub(super) async fn copy_compaction(&self, source: &Upstream<'_>) -> Result<()> {
        let is_gone = async |revision| source.has_compacted(revision).await;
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

    pub(super) async fn poll_users(&self, mut source: Upstream<'a>) -> Result<Infallible> {
        self.await_check(USERS, &mut source).await?;
        loop {
            let known = Some(self.instance.state().auth);
            if let Some(rules) = self.rules_of(&mut source, known).await? {
                self.instance
                    .update(vec![Update::Rules(Box::new(rules))])
                    .await?;
            }
            self.succeeded(USERS);
            sleep(POLL).await;
        }
    }

    /// Returns the source's users and roles, unless they have the `known` state.
    pub(super) async fn rules_of(
        &self,
        source: &mut Upstream<'_>,
        known: Option<AuthState>,
    ) -> Result<Option<Rules>> {
        let value_bytes_max = self.instance.store().limits().value_bytes;
        match source.users(known, &self.scratch).await? {
            Users::Unchanged => Ok(None),
            Users::Changed(database) => Ok(Some(read_rules(&database, value_bytes_max).await?)),
            Users::Unavailable => bail!("the source offers no snapshots"),
        }
    }

    /// Waits until the copy has the source's current revision, users and roles.
    pub(super) async fn catch_up(&self, source: &mut Upstream<'_>) -> Result<()> {
        let had = self.instance.state();
        let revision = source.revision().await?;
        check_not_ahead(had.revision, revision)?;
        let auth = source.auth_state_after(had.auth).await?.unwrap_or_default();
        let copied =
            (self.instance).wait_for_state(|it| it.revision >= revision && !auth.is_after(it.auth));
        copied.await;
        Ok(())
    }
}
