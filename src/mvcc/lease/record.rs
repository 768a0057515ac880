//! Helpers for lease records and their scheduled expiry checks.

use crate::error::Result;
use crate::memory::Reservation;
use crate::mvcc::keyspace::{Due, Layout, LeaseRecord, successor};
use crate::store::{Direction, PageLimit, View};

/// The placeholder TTL of a lease until it is fetched from the source.
pub(crate) const UNKNOWN_LEASE_SECONDS: i64 = 60;

/// Page size for scanning leases.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Returns a lease whose TTL has not started. Its `deadline_ms` holds the remaining time.
pub fn undated(ttl_seconds: i64, left_seconds: i64) -> LeaseRecord {
    LeaseRecord {
        ttl_seconds,
        deadline_ms: left_seconds.saturating_mul(1000),
        due_ms: LeaseRecord::NOT_STARTED,
    }
}

/// Returns a standby's lease whose TTL is not known. No other copied lease has a negative time left.
pub fn placeholder() -> LeaseRecord {
    undated(UNKNOWN_LEASE_SECONDS, -1)
}

/// Starts a lease's TTL at `now_ms`. Returns the updated lease and its expiry check, or `None` if
/// it was already started.
pub fn dated(id: i64, lease: LeaseRecord, now_ms: i64) -> Option<(LeaseRecord, Due)> {
    if lease.is_started() {
        return None;
    }
    let deadline_ms = now_ms.saturating_add(lease.deadline_ms);
    let dated = LeaseRecord {
        deadline_ms,
        due_ms: deadline_ms,
        ..lease
    };
    Some((dated, due(id, &dated)))
}

/// Returns a lease's scheduled expiry check.
pub fn due(id: i64, lease: &LeaseRecord) -> Due {
    Due {
        due_ms: lease.due_ms,
        lease: id,
    }
}

/// Returns all leases in a view, ordered by ID.
pub async fn all(view: &View, layout: &Layout) -> Result<Vec<(i64, LeaseRecord)>> {
    all_within(view, layout, &mut Reservation::up_to(usize::MAX)).await
}

/// Like [`all`], and reserves the memory for a sorted list of the leases.
pub(crate) async fn all_within(
    view: &View,
    layout: &Layout,
    memory: &mut Reservation,
) -> Result<Vec<(i64, LeaseRecord)>> {
    let (mut from, end) = layout.subspace(b'l');
    let mut leases = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        memory.add(page.items.len() * 3 * size_of::<(i64, LeaseRecord)>())?;
        for (key, record) in &page.items {
            leases.push((layout.lease_id(key)?, LeaseRecord::decode(record.clone())?));
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(leases),
        }
    }
}
