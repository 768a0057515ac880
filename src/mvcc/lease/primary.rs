//! The writes that move a lease into the primary's memory and out of it (ADR 40).
//!
//! While a lease is in memory, its stored deadline is only an upper *bound* of the real one, which
//! the primary alone knows. A renewal needs no write as long as it stays within the bound.
//!
//! For example, a lease of 60 seconds that is granted at second 0 gets a bound of 390: its TTL,
//! plus [`HORIZON`], plus half its TTL. The primary moves the bound before renewals reach it. If
//! they stop, it writes the real deadline, and the expiry scan then revokes the lease.

use super::{deadline_ms, move_entry, reschedule};
use crate::error::Result;
use crate::mvcc::keyspace::LeaseRecord;
use crate::mvcc::keyspace::renewals::{Checked, Primary, Renewal};
use crate::mvcc::overlay::Overlay;
use std::time::Duration;

/// After each [`check`], the stored deadline of a lease in memory is at least this far beyond the
/// real one.
pub(crate) const HORIZON: Duration = Duration::from_secs(300);

/// Starts the TTL of a lease in memory, if this server leads and is the primary. Returns whether it
/// did. The caller must then write the lease with [`bounded`].
///
/// If the keyspace has never had a primary, this makes the leader its first one. `stays` is how
/// long the lease stays in memory without a renewal, and is limited to the TTL.
pub(super) async fn admit(
    overlay: &mut Overlay,
    id: i64,
    ttl_seconds: i64,
    stays: Duration,
) -> Result<bool> {
    if !overlay.options.is_leader {
        return Ok(false);
    }

    let primary = match overlay.primary().await? {
        Some(primary) => primary,
        // No earlier primary can be renewing a lease, so there is nothing to take over.
        None => become_primary(overlay),
    };

    let min_sequence = overlay.state.batch.sequence + 1;
    let now_ms = overlay.clock().counted_ms();
    let renewal = Renewal::new(ttl_seconds, now_ms, stays, min_sequence);
    Ok(overlay.renewals().insert(primary.id, id, renewal))
}

/// Returns the earliest stored deadline that a lease in memory may have after a check.
fn least_bound_ms(overlay: &Overlay, ttl_seconds: i64) -> i64 {
    deadline_ms(overlay, ttl_seconds).saturating_add(HORIZON.as_millis() as i64)
}

/// Returns the record of a lease in memory whose TTL starts now. The bound has another half TTL, so
/// that a long lease is rarely written.
pub(super) fn bounded(overlay: &Overlay, ttl_seconds: i64) -> LeaseRecord {
    let spare_ms = ttl_seconds.saturating_mul(500);
    let bound_ms = least_bound_ms(overlay, ttl_seconds).saturating_add(spare_ms);
    LeaseRecord::in_memory(ttl_seconds, bound_ms)
}

/// Returns the latest deadline that this server may acknowledge from memory. Another server would
/// end the lease when its own clock reaches the stored bound. That clock can be ahead by the time
/// since this server's last batch, so that time is subtracted.
fn usable_bound_ms(overlay: &Overlay, lease: &LeaseRecord) -> i64 {
    lease.deadline_ms - overlay.clock().since_stamp().as_millis() as i64
}

/// Rewrites a lease with [`bounded`].
pub(super) fn extend(overlay: &mut Overlay, id: i64, lease: LeaseRecord) {
    let bounded = bounded(overlay, lease.ttl_seconds);
    move_entry(overlay, id, lease, bounded.due_ms);
    overlay.set_lease(id, Some(bounded));
}

/// Makes this server the primary, if the record still has the ID `previous`.
pub(crate) async fn take_over(overlay: &mut Overlay, previous: u64) -> Result<()> {
    let primary = overlay.primary().await?;
    if primary.is_some_and(|primary| primary.id == previous) {
        become_primary(overlay);
    }
    Ok(())
}

/// Writes the record that names this server as the primary, and returns it.
fn become_primary(overlay: &mut Overlay) -> Primary {
    let primary = Primary {
        id: overlay.renewals().id(),
        term: overlay.options.term,
        since_ms: overlay.clock().now_ms(),
    };
    overlay.set_primary(primary);
    primary
}

/// Writes the real deadline of a lease that is due to leave memory. Any other lease in memory gets
/// a later bound, if it needs one.
pub(crate) async fn check(overlay: &mut Overlay, id: i64) -> Result<()> {
    let sequence = overlay.state.batch.sequence;
    let lease = overlay.lease(id).await?.filter(LeaseRecord::is_in_memory);
    let primary = overlay.primary().await?;
    let clock = overlay.clock();
    let renewals = overlay.renewals();
    let (Some(lease), Some(primary)) = (lease, primary) else {
        // The lease is revoked, or its stored deadline is already the real one.
        renewals.leave(id, sequence);
        return Ok(());
    };

    match renewals.check(primary.id, id, sequence, clock.counted_ms()) {
        Checked::Absent => renewals.leave(id, sequence),
        Checked::Stays => {
            if usable_bound_ms(overlay, &lease) < least_bound_ms(overlay, lease.ttl_seconds) {
                extend(overlay, id, lease);
            }
        }
        Checked::Leaves(left_ms) => {
            let now_with_margin_ms = deadline_ms(overlay, 0);
            let deadline_ms = now_with_margin_ms.saturating_add(left_ms.max(0));
            let exact = LeaseRecord {
                deadline_ms: deadline_ms.min(lease.deadline_ms),
                ..lease
            };
            reschedule(overlay, id, exact);
        }
    }
    Ok(())
}

/// Renews a lease without a write, and returns its TTL. Returns `None` if the renewal must be
/// written. The overlay must be at a state that was read after the request arrived.
pub(crate) async fn renew(overlay: &mut Overlay, id: i64) -> Result<Option<i64>> {
    let lease = overlay.lease(id).await?.filter(LeaseRecord::is_in_memory);
    let primary = overlay.primary().await?;
    let (Some(lease), Some(primary)) = (lease, primary) else {
        return Ok(None);
    };

    if deadline_ms(overlay, lease.ttl_seconds) > usable_bound_ms(overlay, &lease) {
        return Ok(None);
    }

    let sequence = overlay.state.batch.sequence;
    let now_ms = overlay.clock().counted_ms();
    let is_renewed = overlay.renewals().renew(primary.id, id, sequence, now_ms);
    Ok(is_renewed.then_some(lease.ttl_seconds))
}
