//! Copies what watch events do not carry: leases, compactions, users and roles.

use super::revisions::lease_updates;
use crate::client::ServerKind;
use crate::copy::upstream::continuity::check_not_ahead;
use crate::copy::upstream::unversioned::Users;
use crate::copy::upstream::{Result, Upstream};
use crate::mvcc::Instance;
use crate::mvcc::auth::Rules;
use crate::mvcc::instance::standby::Update;
use crate::mvcc::keyspace::AuthState;
use crate::mvcc::snapshot::read_rules;
use anyhow::{Context, anyhow};

/// Adds the source's new leases, and removes those that have ended.
pub(super) async fn copy_leases(instance: &Instance, source: &mut Upstream<'_>) -> Result<()> {
    if source.is_known_as(ServerKind::Kine) {
        return Ok(());
    }

    // A lease that the copy has and the source does not list counts as ended. So the copy's leases
    // are read first. In the opposite order, a lease that was granted and copied between the two
    // reads would be removed.
    let copied = instance.copied_leases().await?;
    let changes = source.lease_changes(&copied).await?;
    let changes = changes.context("the source cannot list its leases")?;

    let mut updates = lease_updates(changes.granted);
    updates.extend(changes.ended.into_iter().map(Update::EndLease));
    Ok(instance.update(updates).await?)
}

/// Compacts the copy as far as the source. No cheap request reports the compacted revision, so
/// it is found by bisection.
pub(super) async fn copy_compaction(instance: &Instance, source: &Upstream<'_>) -> Result<()> {
    let is_compacted = async |revision| source.has_compacted(revision).await;
    let state = instance.state();
    let mut last_compacted = state.compacted.max(1);
    let mut first_kept = state.revision;
    // The bisection needs a compacted lower end and a readable upper end. If the lower end is still
    // readable, there is nothing to do. If even the copy's newest revision is compacted on the
    // source, the copy has fallen behind, and it keeps its history, which no one else has.
    if !is_compacted(last_compacted).await? || is_compacted(first_kept).await? {
        return Ok(());
    }

    while last_compacted + 1 < first_kept {
        let middle = last_compacted.midpoint(first_kept);
        if is_compacted(middle).await? {
            last_compacted = middle;
        } else {
            first_kept = middle;
        }
    }
    Ok(instance.update(vec![Update::Compact(first_kept)]).await?)
}

/// Copies the source's users and roles, if they have changed.
pub(super) async fn copy_users(instance: &Instance, source: &mut Upstream<'_>) -> Result<()> {
    if let Some(rules) = rules_of(instance, source, Some(instance.state().auth)).await? {
        let update = Update::Rules(Box::new(rules));
        instance.update(vec![update]).await?;
    }
    Ok(())
}

/// Reads the source's users and roles from a snapshot of it. Returns `None`, without a download, if
/// the source's auth state is still the `known` one.
pub(super) async fn rules_of(
    instance: &Instance,
    source: &mut Upstream<'_>,
    known: Option<AuthState>,
) -> Result<Option<Rules>> {
    let value_bytes_max = instance.store().limits().value_bytes;
    match source.users(known, &instance.options().scratch).await? {
        Users::Unchanged => Ok(None),
        Users::Changed(database) => Ok(Some(read_rules(&database, value_bytes_max).await?)),
        Users::Unavailable => Err(anyhow!("the source offers no snapshots").into()),
    }
}

/// Waits until the copy has the source's current revision, users and roles.
pub(super) async fn catch_up(instance: &Instance, source: &mut Upstream<'_>) -> Result<()> {
    let state_before = instance.state();
    let revision = source.revision().await?;
    check_not_ahead(state_before.revision, revision)?;
    let auth = source
        .auth_state_after(state_before.auth)
        .await?
        .unwrap_or_default();

    let copied =
        instance.wait_for_state(|state| state.revision >= revision && !auth.is_after(state.auth));
    copied.await;
    Ok(())
}
