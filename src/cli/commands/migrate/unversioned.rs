//! Copies what watch events do not carry: leases, users and roles.

use crate::cli::commands::restore_target::Target;
use crate::client::ServerKind;
use crate::copy::upstream::continuity::check_not_fenced;
use crate::copy::upstream::unversioned::Users;
use crate::copy::upstream::{Result, Upstream};
use crate::mvcc::snapshot::Mirror;
use std::collections::HashMap;

/// What [`copy_leases`] has found.
pub struct Leases {
    /// The number of leases.
    pub count: usize,
    /// Whether their TTLs are placeholders, because the source cannot list its leases.
    pub are_guessed: bool,
    /// Whether the source has a CORRUPT alarm, which the copy omits.
    pub is_corrupt: bool,
}

/// Replaces the copy's leases. The caller must catch up afterwards, to copy the deletions
/// caused by leases that have expired in the meantime.
pub async fn copy_leases(source: &mut Upstream<'_>, mirror: &mut Mirror<'_>) -> Result<Leases> {
    // Every lease is read again, because the copy records the time that each has left.
    let changes = source.lease_changes(&HashMap::new()).await?;
    let is_listed = changes.is_some();
    let assumed = |id| source.assumed_lease(id);
    let leases = match changes {
        Some(changes) => changes.granted,
        None => mirror.lease_ids().map(assumed).collect(),
    };

    let alarms = source.alarms().await?;
    mirror.replace_leases(&leases).await?;
    Ok(Leases {
        is_corrupt: check_not_fenced(&alarms).is_err(),
        count: leases.len(),
        are_guessed: !is_listed
            && source.known_kind() != Some(ServerKind::Kine)
            && !leases.is_empty(),
    })
}

/// Brings the copy's users and roles up to date. If they `may_be_stale`, they are copied even if
/// the auth revision is unchanged. Returns `false` if the source requires authentication but offers
/// no snapshots.
pub async fn copy_users(
    source: &mut Upstream<'_>,
    target: &Target,
    mirror: &mut Mirror<'_>,
    may_be_stale: bool,
) -> Result<bool> {
    let known = if may_be_stale {
        None
    } else {
        Some(mirror.auth())
    };
    match source.users(known, &target.temp_dir).await? {
        Users::Unchanged => {}
        Users::Changed(database) => mirror.set_rules(&database).await?,
        Users::Unavailable => {
            let requires_auth = source.auth_state().await?.is_some_and(|auth| auth.enabled);
            return Ok(!requires_auth);
        }
    }
    Ok(true)
}
