//! Polls what watch events do not carry: leases, users and roles.

use crate::backup::Time;
use crate::backup::segment::Record;
use crate::mvcc::snapshot::extension::Auth;
use crate::upstream::{Upstream, logged_in};
use anyhow::Result;
use std::collections::{BTreeMap, HashSet};

/// Returns the granted TTLs of those leases that still exist.
pub(super) async fn ttls(source: &mut Upstream<'_>, ids: &[i64]) -> Result<BTreeMap<i64, i64>> {
    let leases = source.live_leases(ids).await?.into_iter();
    Ok(leases.map(|lease| (lease.id, lease.ttl_seconds)).collect())
}

/// Returns how the source's leases differ from the `known` ones, and updates those.
pub(super) async fn lease_changes(
    source: &mut Upstream<'_>,
    known: &mut Option<HashSet<i64>>,
) -> Result<Option<Record>> {
    let Some(listed) = logged_in(source, async |it| it.lease_ids().await).await? else {
        return Ok(None);
    };
    let mut listed = HashSet::from_iter(listed.iter().map(|lease| lease.id));
    if known.as_ref() == Some(&listed) {
        return Ok(None);
    }
    let is_known = |id: &i64| known.as_ref().is_some_and(|known| known.contains(id));
    let new = Vec::from_iter(listed.iter().copied().filter(|id| !is_known(id)));
    let ttls = ttls(source, &new).await?;
    listed.retain(|id| is_known(id) || ttls.contains_key(id));
    let record = Record {
        has_all_leases: known.is_none(),
        granted: ttls.keys().copied().collect(),
        ended: known
            .iter()
            .flat_map(|known| known.difference(&listed))
            .copied()
            .collect(),
        ttls,
        ..observation(source).await?
    };
    *known = Some(listed);
    Ok(Some(record))
}

/// Returns the source's users and roles, unless its auth status is the `known` one. Only a
/// snapshot has the hashes of the passwords.
pub(super) async fn auth_changes(
    source: &mut Upstream<'_>,
    known: (bool, u64),
) -> Result<Option<Record>> {
    let status = logged_in(source, async |it| it.auth_status().await).await?;
    if status.is_none_or(|status| (status.enabled, status.auth_revision) == known) {
        return Ok(None);
    }
    // A download on the watch's connection would delay the events.
    source.reconnect().await?;
    let Some((database, _)) = source.download(&std::env::temp_dir()).await? else {
        return Ok(None);
    };
    Ok(Some(Record {
        auth: Some(Auth::read(&database)?),
        ..observation(source).await?
    }))
}

async fn observation(source: &mut Upstream<'_>) -> Result<Record> {
    Ok(Record {
        revision: logged_in(source, async |it| it.revision().await).await?,
        millis: Time::now().millis(),
        ..Record::default()
    })
}
