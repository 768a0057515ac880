//! Copies what watch events do not carry: leases, alarms, users and roles.

use crate::cli::commands::restore_target::Target;
use crate::mvcc::snapshot::Mirror;
use crate::pb::etcdserverpb::AlarmType;
use crate::upstream::Upstream;
use anyhow::Result;

/// The number of leases in the copy.
pub struct Leases {
    /// The number of leases.
    pub count: usize,
    /// Whether their TTLs are placeholders, because the source cannot list its leases.
    pub are_guessed: bool,
    /// Whether the source has a CORRUPT alarm, which the copy omits.
    pub is_corrupt: bool,
}

/// Replaces the copy's leases and alarms. The caller must catch up afterwards, to copy the
/// deletions caused by leases that have expired in the meantime.
pub async fn copy_leases(source: &mut Upstream<'_>, mirror: &mut Mirror<'_>) -> Result<Leases> {
    let ids = source.lease_ids().await?;
    let is_listed = ids.is_some();
    let assumed = |id| source.assumed_lease(id);
    let leases = match ids {
        Some(ids) => source.leases(ids).await?,
        None => mirror.lease_ids().map(assumed).collect(),
    };
    let alarms = source.alarms().await?;
    mirror.set_present(&leases, &alarms).await?;
    Ok(Leases {
        is_corrupt: alarms.iter().any(|it| it.alarm() == AlarmType::Corrupt),
        count: leases.len(),
        are_guessed: !is_listed && !source.is_kine() && !leases.is_empty(),
    })
}

/// Brings the copy's users and roles up to date. Returns `false` if the source requires
/// authentication but offers no snapshots, which alone contain the password hashes.
///
/// etcd before 3.5 cannot report whether they have changed, so they are assumed stale unless the
/// copy `is_fresh` from a snapshot.
pub async fn copy_users(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
    is_fresh: bool,
) -> Result<bool> {
    let status = source.auth_status().await?;
    let is_current = match &status {
        Some(status) => mirror.has_rules(status.enabled, status.auth_revision),
        None => is_fresh,
    };
    if is_current {
        return Ok(true);
    }
    let Some((database, _)) = source.download(&target.temp_dir).await? else {
        return Ok(!status.is_some_and(|status| status.enabled));
    };
    mirror.set_rules(&database).await?;
    source.reconnect().await?;
    Ok(true)
}
