//! Leases: granted, kept alive, revoked and expired.
//!
//! A lease is stored with its absolute deadline, so it neither gains nor loses time when a
//! server restarts or another takes over. An entry in subspace `d` says when to look at it, in
//! the order in which leases become due; whichever server leads walks these. A keep-alive leaves
//! the entry where it stands, so it costs one record; the entry moves when it comes due.
//!
//! Who asks in time keeps a lease. Where the server that leads is lost, it may have been asked and not have
//! answered. So no lease is over for a moment after a server has lost its way there, or has heard that another one
//! leads than before. One that it hears of after a time without any counts as another, as does the first one after its
//! start, unless it is alone. Nor is one over right after the store was out of reach for long, whoever leads.

mod clock_sync;
mod expiry;
mod record;

pub use clock_sync::keep_time_forever;
pub use expiry::expire_forever;
pub use record::{all, dated, undated};

use super::write::overlay::Scratch;
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Due, LeaseRecord};
use crate::pb::etcdserverpb::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};
use crate::store::PageLimit;
use bytes::Bytes;
use record::due;
use std::time::Duration;

/// The shortest lease, in seconds: what etcd grants at its default election timeout.
pub const MIN_TTL_SECONDS: i64 = 2;
/// The longest lease, in seconds.
pub const MAX_TTL_SECONDS: i64 = 9_000_000_000;
/// How often who looks for leases that are over begins at the first entry of all, whatever clocks did. A store may have
/// to pass every entry that is gone, and each lease that ended or was kept alive has left some.
pub(super) const WHOLE_INTERVAL: Duration = Duration::from_secs(300);
/// Leases whose revocation may be under way at once, so that a mass expiry leaves room for writes.
pub(super) const MAX_EXPIRING_LEASES: usize = 256;
/// Keys that end with their lease in one revision; in tests of this crate few, so that they meet the rest.
const EXPIRING_KEYS: PageLimit = PageLimit {
    items: if cfg!(test) { 20 } else { 4096 },
    bytes: 512 << 10,
};
/// Keys that end with their lease and are read at a time, values and all.
const READ_KEYS: usize = 256;
/// How long no lease is over once the server that led may be gone: within that, whoever got no answer asks again.
pub const SUCCESSION_GRACE: Duration = Duration::from_secs(3);
/// The same for a server that has lost its way to the one that led, until it hears of the next one. That takes longest
/// on FoundationDB: five and a half seconds where the one that led was killed. The same after a store was out of reach.
pub const LOST_LEADER_GRACE: Duration = Duration::from_secs(8);

/// Grants a lease.
pub async fn grant(
    scratch: &mut Scratch,
    request: &LeaseGrantRequest,
) -> Result<LeaseGrantResponse> {
    if request.ttl > MAX_TTL_SECONDS {
        return Err(Error::LeaseTtlTooLarge);
    }
    let id = request.id;
    if scratch.lease(id).await?.is_some() {
        return Err(Error::LeaseExists);
    }
    let ttl_seconds = request.ttl.max(MIN_TTL_SECONDS);
    let deadline_ms = deadline_ms(scratch, ttl_seconds);
    let lease = LeaseRecord {
        ttl_seconds,
        deadline_ms,
        due_ms: deadline_ms,
    };
    scratch.set_due(due(id, &lease));
    scratch.set_lease(id, Some(lease));
    scratch.tally.granted += 1;
    Ok(LeaseGrantResponse {
        id,
        ttl: ttl_seconds,
        ..Default::default()
    })
}

/// Extends a lease to its full time, if its deadline had not passed when that was asked for; one that is gone answers
/// TTL 0. However long the store takes to answer, a client that asks in time keeps its lease.
///
/// Who is told that it is gone may take the lease and its keys anew at once. So one past its deadline ends here; where
/// it has more keys than end in one revision, its client has to ask again.
pub async fn keep_alive(
    scratch: &mut Scratch,
    request: &LeaseKeepAliveRequest,
    asked_ms: i64,
) -> Result<LeaseKeepAliveResponse> {
    let mut response = LeaseKeepAliveResponse {
        id: request.id,
        ..Default::default()
    };
    let Some(mut lease) = scratch.lease(request.id).await? else {
        return Ok(response);
    };
    if lease.deadline_ms <= asked_ms {
        let has_ended = expire(scratch, due(request.id, &lease), asked_ms).await?;
        return has_ended.then_some(response).ok_or(Error::Timeout);
    }
    lease.deadline_ms = deadline_ms(scratch, lease.ttl_seconds);
    if lease.deadline_ms < lease.due_ms {
        // The server that wrote it did not go by the same clock yet.
        reschedule(scratch, request.id, lease);
    } else {
        scratch.set_lease(request.id, Some(lease));
    }
    scratch.tally.renewed += 1;
    response.ttl = lease.ttl_seconds;
    Ok(response)
}

/// Ends a lease and deletes its keys in one revision; says whether it ended. Where some keys are damaged the others are
/// deleted, and the lease stays with these.
pub async fn revoke(scratch: &mut Scratch, id: i64) -> Result<bool> {
    let lease = scratch.lease(id).await?.ok_or(Error::LeaseNotFound)?;
    let keys = scratch.attached_keys(id).await?;
    if !delete(scratch, id, &keys).await? {
        leave_ending(scratch, id, lease);
        return Ok(false);
    }
    scratch.clear_due(due(id, &lease));
    scratch.set_lease(id, None);
    scratch.tally.revoked += 1;
    scratch.end_transaction();
    Ok(true)
}

/// Leaves a lease with those of its keys that are still to be deleted.
fn leave_ending(scratch: &mut Scratch, id: i64, lease: LeaseRecord) {
    // Whenever a keep-alive was asked for, it does not extend what is left.
    let ending = LeaseRecord {
        deadline_ms: 0,
        ..lease
    };
    scratch.set_lease(id, Some(ending));
    scratch.end_transaction();
}

/// Deletes keys that hang on a lease, but for damaged ones; says whether there were none of these. It fails where it
/// can delete no key for them, so whoever tries again gets on or is told.
async fn delete(scratch: &mut Scratch, lease: i64, keys: &[Bytes]) -> Result<bool> {
    let (mut has_deleted, mut damage) = (false, None);
    'keys: for keys in keys.chunks(READ_KEYS) {
        if scratch.is_too_large() {
            break;
        }
        scratch.prefetch_ending(keys.to_vec()).await?;
        for key in keys {
            match delete_attached(scratch, lease, key).await {
                Ok(is_deleted) => has_deleted |= is_deleted,
                // All writes wait while a disk fails to read each of them, so this has an end. The first one may take
                // longer than that alone, and those behind it are tried still.
                Err(_) if damage.is_some() && scratch.check_deadline().is_err() => break 'keys,
                Err(error) if error.is_lasting() => damage = Some(error),
                Err(error) => return Err(error),
            }
        }
    }
    match damage {
        Some(error) if !has_deleted => Err(error),
        damage => Ok(damage.is_none()),
    }
}

/// Deletes a key if it hangs on a lease, and says whether it did.
async fn delete_attached(scratch: &mut Scratch, lease: i64, key: &Bytes) -> Result<bool> {
    let before = scratch.get(key).await?;
    let Some(before) = before.filter(|before| before.lease == lease) else {
        return Ok(false);
    };
    scratch.delete(key.clone(), &before).await?;
    scratch.tally.add_deletes(1);
    Ok(true)
}

/// [Expires](expire) a lease that was due at a time. One of which no key can be deleted, for damage, is due again after
/// [`WHOLE_INTERVAL`]: all writes wait while a disk fails to read its keys, longer than anybody waits for the answer.
/// Where others have copies of the data it fails, so that one of them leads.
pub async fn expire_or_put_off(scratch: &mut Scratch, at: Due, asked_ms: i64) -> Result<bool> {
    match expire(scratch, at, asked_ms).await {
        Err(error) if error.is_lasting() && !scratch.has_replicas => {
            // This fails where it is the lease that is damaged.
            let Some(lease) = scratch.lease(at.lease).await? else {
                return Err(error);
            };
            tracing::warn!(lease = at.lease, %error, "cannot delete the keys of a lease that is over");
            let now_ms = scratch.clock().now_ms();
            let due_ms = now_ms.saturating_add(WHOLE_INTERVAL.as_millis() as i64);
            let put_off = move_entry(scratch, at.lease, lease, due_ms);
            leave_ending(scratch, at.lease, put_off);
            Ok(false)
        }
        looked => looked,
    }
}

/// Looks at a lease that was due at a time. Ends it if its deadline had passed when that was asked
/// for, and says whether it did; else the lease is due at its deadline, and a keep-alive that waits
/// behind this one comes first. One with more keys than a batch takes loses the first of them, and
/// stays due, as does one with damaged keys.
async fn expire(scratch: &mut Scratch, at: Due, asked_ms: i64) -> Result<bool> {
    match scratch.lease(at.lease).await? {
        Some(lease) if lease.due_ms == at.due_ms && lease.deadline_ms > asked_ms => {
            reschedule(scratch, at.lease, lease);
        }
        Some(lease) if lease.due_ms == at.due_ms => {
            let first = scratch.first_attached(at.lease, EXPIRING_KEYS).await?;
            if let Some(keys) = first {
                delete(scratch, at.lease, &keys).await?;
                leave_ending(scratch, at.lease, lease);
                return Ok(false);
            }
            let has_ended = revoke(scratch, at.lease).await?;
            scratch.tally.expired += u64::from(has_ended);
            return Ok(has_ended);
        }
        // Ended meanwhile, and perhaps granted anew.
        _ => scratch.clear_due(at),
    }
    Ok(false)
}

/// Writes a lease and moves its entry to its deadline.
fn reschedule(scratch: &mut Scratch, id: i64, lease: LeaseRecord) {
    let moved = move_entry(scratch, id, lease, lease.deadline_ms);
    scratch.set_lease(id, Some(moved));
}

/// Moves the entry of a lease; answers the record that is to be written with it.
fn move_entry(scratch: &mut Scratch, id: i64, lease: LeaseRecord, due_ms: i64) -> LeaseRecord {
    scratch.clear_due(due(id, &lease));
    let moved = LeaseRecord { due_ms, ..lease };
    scratch.set_due(due(id, &moved));
    moved
}

/// The time so many seconds from now, in milliseconds.
fn deadline_ms(scratch: &Scratch, ttl_seconds: i64) -> i64 {
    let now_ms = scratch.clock().now_ms();
    now_ms.saturating_add(ttl_seconds.saturating_mul(1000))
}
