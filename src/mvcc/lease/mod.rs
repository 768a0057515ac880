//! Lease grant, renewal, revocation and expiry. The background task that finds expired leases is in
//! `maintenance::leases`.
//!
//! A lease is stored with a deadline on the lease clock (`keyspace::lease_clock`), so it keeps its
//! remaining time across a restart, an outage or a leader change.
//!
//! An entry in subspace `d`, ordered by time, schedules its expiry check, and the leader scans these
//! entries. The leader renews leases in memory (`primary`). A keep-alive on another server rewrites
//! only the lease record; the entry is moved when it comes due.
//!
//! A client that renews in time keeps its lease. A failed leader may have received a keep-alive
//! without responding, so a server briefly suspends expiry:
//!
//! - after it loses its connection to the leader;
//! - after it sees a new leader. This includes any leader after a period without one and, unless
//!   the server is alone, the first leader after startup;
//! - after a long store outage.

mod keys;
pub(crate) mod primary;
mod record;

pub(crate) use record::{UNKNOWN_LEASE_SECONDS, all, all_within, dated, placeholder, undated};

use super::overlay::Overlay;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::lease_clock::TOLERANCE_MS;
use crate::mvcc::keyspace::{Due, LeaseRecord};
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};
use crate::runtime::timers;
use record::due;
use std::time::Duration;

/// Minimum lease TTL. This is etcd's minimum at its default election timeout.
pub const MIN_TTL_SECONDS: i64 = 2;
/// Maximum lease TTL.
pub const MAX_TTL_SECONDS: i64 = 9_000_000_000;
/// How often the expiry scan starts at the very first entry, in case clocks have jumped. Such a
/// scan can be slow, because the store may have to skip the tombstones of every expired or renewed
/// lease.
pub(super) const FULL_SCAN_INTERVAL: Duration = Duration::from_secs(300);
/// Maximum number of concurrent expiries, so that a mass expiry leaves capacity for client writes.
pub(super) const MAX_EXPIRING_LEASES: usize = 256;
/// How long expiry is suspended after a leader change, so that clients can retry their keep-alives.
pub const LEADER_CHANGE_GRACE: Duration = Duration::from_secs(3);
/// How long expiry is suspended after the connection to the leader is lost, or after a store
/// outage. It must cover the election, which is slowest on FoundationDB: 5.5 seconds after the
/// leader is killed.
pub const LOST_LEADER_GRACE: Duration = Duration::from_secs(8);
/// A new lease stays in memory for its whole TTL if that is at most this long, in seconds.
const SHORT_TTL_SECONDS: i64 = 60;

/// Grants a lease.
pub async fn grant(
    overlay: &mut Overlay,
    request: &LeaseGrantRequest,
) -> Result<LeaseGrantResponse> {
    if request.ttl > MAX_TTL_SECONDS {
        return Err(Error::LeaseTtlTooLarge);
    }
    let id = request.id;
    if overlay.lease(id).await?.is_some() {
        return Err(Error::LeaseExists);
    }

    let ttl_seconds = request.ttl.max(MIN_TTL_SECONDS);
    let deadline_ms = deadline_ms(overlay, ttl_seconds);
    // How long the lease stays in memory if it is never renewed. `Duration::MAX` means its whole
    // TTL.
    let stays = if ttl_seconds <= SHORT_TTL_SECONDS {
        Duration::MAX
    } else {
        timers::LEASE_IN_MEMORY.get()
    };
    let lease = if primary::admit(overlay, id, ttl_seconds, stays).await? {
        primary::bounded(overlay, ttl_seconds)
    } else {
        LeaseRecord {
            ttl_seconds,
            deadline_ms,
            due_ms: deadline_ms,
        }
    };

    overlay.set_due(due(id, &lease));
    overlay.set_lease(id, Some(lease));
    overlay.tally.granted += 1;
    Ok(LeaseGrantResponse {
        id,
        ttl: ttl_seconds,
        ..Default::default()
    })
}

/// Renews a lease for its full TTL, unless it had expired by `received_ms`, when the request
/// arrived. A slow store therefore never costs a client its lease. The response has TTL 0 if the
/// lease is gone.
///
/// A client that gets TTL 0 may immediately recreate the lease and its keys, so an expired lease is
/// revoked here. If some of its keys remain, the request times out and the client must retry.
pub async fn keep_alive(
    overlay: &mut Overlay,
    request: &LeaseKeepAliveRequest,
    received_ms: i64,
) -> Result<LeaseKeepAliveResponse> {
    let mut response = LeaseKeepAliveResponse {
        id: request.id,
        ..Default::default()
    };
    let Some(mut lease) = overlay.lease(request.id).await? else {
        return Ok(response);
    };
    if lease.is_started() && lease.deadline_ms <= received_ms {
        let is_revoked = expire(overlay, due(request.id, &lease), received_ms).await?;
        if !is_revoked {
            return Err(Error::Timeout);
        }
        return Ok(response);
    }

    let was_in_memory = lease.is_in_memory();
    lease.deadline_ms = deadline_ms(overlay, lease.ttl_seconds);
    if primary::admit(overlay, request.id, lease.ttl_seconds, Duration::MAX).await? {
        primary::extend(overlay, request.id, lease);
    } else if was_in_memory {
        renew_out_of_memory(overlay, request.id, lease);
    } else if !lease.is_started() || lease.deadline_ms < lease.due_ms {
        // The lease has no check yet, or the clock was set back after the check was scheduled.
        reschedule(overlay, request.id, lease);
    } else {
        // The scheduled check stays, and moves itself to the new deadline when it comes due.
        overlay.set_lease(request.id, Some(lease));
    }

    overlay.tally.renewed += 1;
    response.ttl = lease.ttl_seconds;
    Ok(response)
}

/// Writes the renewal of a lease that a primary has in memory, when this server cannot renew it in
/// memory itself. The write replaces the stored bound with a real deadline.
///
/// Until this batch commits, the primary can acknowledge further renewals. If the commit takes a
/// second, the last of them may be promised a deadline one second after the one written here. So
/// the time until the commit must not count. This server sets its clock back after the commit, and
/// the batch's stamp sets the other servers' clocks back.
fn renew_out_of_memory(overlay: &mut Overlay, id: i64, mut lease: LeaseRecord) {
    let now_ms = overlay.clock().now_ms().saturating_add(TOLERANCE_MS);
    overlay.tally.set_back_ms.get_or_insert(now_ms);

    let least_ms = now_ms.saturating_add(lease.ttl_seconds.saturating_mul(1000));
    lease.deadline_ms = lease.deadline_ms.max(least_ms);
    reschedule(overlay, id, lease);
}

/// Starts the full TTL of a copied lease, unless a keep-alive has done so.
pub async fn start(overlay: &mut Overlay, id: i64) -> Result<()> {
    if let Some(mut lease) = overlay.lease(id).await?.filter(|lease| !lease.is_started()) {
        lease.deadline_ms = deadline_ms(overlay, lease.ttl_seconds);
        reschedule(overlay, id, lease);
    }
    Ok(())
}

/// Revokes a lease and deletes its keys in one revision. Returns `false` if the lease remains with
/// some of its keys, because they are corrupt.
pub async fn revoke(overlay: &mut Overlay, id: i64) -> Result<bool> {
    let lease = overlay.lease(id).await?.ok_or(Error::LeaseNotFound)?;
    overlay.renewals().leave(id, overlay.state.batch.sequence);
    if !keys::delete(overlay, id).await? {
        mark_revoking(overlay, id, lease);
        return Ok(false);
    }

    overlay.clear_due(due(id, &lease));
    overlay.set_lease(id, None);
    overlay.tally.revoked += 1;
    overlay.end_transaction();
    Ok(true)
}

/// Leaves a partly revoked lease in place with its remaining keys.
fn mark_revoking(overlay: &mut Overlay, id: i64, lease: LeaseRecord) {
    // With deadline 0, no keep-alive can renew it, however early it was received.
    let revoking = LeaseRecord {
        deadline_ms: 0,
        ..lease
    };
    overlay.set_lease(id, Some(revoking));
    overlay.end_transaction();
}

/// Like [`expire`], but postpones a lease by [`FULL_SCAN_INTERVAL`] if corruption prevents deleting any
/// of its keys. The failing disk reads would otherwise block all writes beyond their timeout.
///
/// If there are replicas, it fails instead, so that one of them takes over.
pub async fn expire_or_postpone(
    overlay: &mut Overlay,
    check: Due,
    received_ms: i64,
) -> Result<bool> {
    match expire(overlay, check, received_ms).await {
        Err(error) if error.is_corruption() && !overlay.options.has_replicas => {
            // This read fails if the lease record itself is corrupt.
            let Some(lease) = overlay.lease(check.lease).await? else {
                return Err(error);
            };
            tracing::warn!(lease = check.lease, %error, "could not delete the keys of an expired lease");

            let now_ms = overlay.clock().now_ms();
            let due_ms = now_ms.saturating_add(FULL_SCAN_INTERVAL.as_millis() as i64);
            let postponed = move_entry(overlay, check.lease, lease, due_ms);
            mark_revoking(overlay, check.lease, postponed);
            Ok(false)
        }
        result => result,
    }
}

/// Runs an expiry check. Revokes the lease if it had expired by `received_ms`, and returns
/// whether it did.
///
/// A lease with time left is rescheduled for its deadline, so a keep-alive queued behind this check
/// runs first. A lease that keeps some of its keys stays due.
async fn expire(overlay: &mut Overlay, check: Due, received_ms: i64) -> Result<bool> {
    match overlay.lease(check.lease).await? {
        Some(lease) if lease.due_ms == check.due_ms && lease.deadline_ms > received_ms => {
            reschedule(overlay, check.lease, lease);
        }
        Some(lease) if lease.due_ms == check.due_ms => {
            let is_revoked = revoke(overlay, check.lease).await?;
            overlay.tally.expired += u64::from(is_revoked);
            return Ok(is_revoked);
        }
        // The entry is stale: the lease was revoked, and perhaps granted again.
        _ => overlay.clear_due(check),
    }
    Ok(false)
}

/// Writes a lease and reschedules its expiry check for its deadline.
fn reschedule(overlay: &mut Overlay, id: i64, lease: LeaseRecord) {
    let moved = move_entry(overlay, id, lease, lease.deadline_ms);
    overlay.set_lease(id, Some(moved));
}

/// Reschedules a lease's expiry check. Returns the updated record, which the caller must write.
fn move_entry(overlay: &mut Overlay, id: i64, lease: LeaseRecord, due_ms: i64) -> LeaseRecord {
    overlay.clear_due(due(id, &lease));
    let moved = LeaseRecord { due_ms, ..lease };
    overlay.set_due(due(id, &moved));
    moved
}

/// Returns the time on the lease clock `ttl_seconds` from now, in milliseconds. On a server that
/// does not lead, it includes a margin, because the leader's clock may be ahead.
fn deadline_ms(overlay: &Overlay, ttl_seconds: i64) -> i64 {
    let now_ms = overlay.clock().now_ms();
    let now_ms = now_ms.saturating_add(overlay.options.lease_margin_ms);
    now_ms.saturating_add(ttl_seconds.saturating_mul(1000))
}
