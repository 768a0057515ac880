//! The records of leases, and the entries that say when to look at them.

use crate::error::Result;
use crate::mvcc::keyspace::clock::now_ms;
use crate::mvcc::keyspace::{Due, Layout, LeaseRecord, successor};
use crate::store::{Direction, PageLimit, View};

/// Of a lease whose time does not run yet: no entry says when to look at it.
const UNDATED: i64 = i64::MIN;
/// Leases read at a time.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// A lease whose time does not run yet; `deadline_ms` says how much it has left.
pub fn undated(ttl_seconds: i64, left_seconds: i64) -> LeaseRecord {
    LeaseRecord {
        ttl_seconds,
        deadline_ms: left_seconds.saturating_mul(1000),
        due_ms: UNDATED,
    }
}

/// The same with its time running from now on, and when to look at it; `None` if it runs already.
pub fn dated(id: i64, lease: LeaseRecord) -> Option<(LeaseRecord, Due)> {
    let deadline_ms = now_ms().saturating_add(lease.deadline_ms);
    let dated = LeaseRecord {
        deadline_ms,
        due_ms: deadline_ms,
        ..lease
    };
    (lease.due_ms == UNDATED).then(|| (dated, due(id, &dated)))
}

/// The entry of a lease.
pub fn due(id: i64, lease: &LeaseRecord) -> Due {
    Due {
        due_ms: lease.due_ms,
        lease: id,
    }
}

/// All leases of a view, in the order of their ids.
pub async fn all(view: &View, layout: &Layout) -> Result<Vec<(i64, LeaseRecord)>> {
    let (mut from, end) = layout.subspace(b'l');
    let mut leases = Vec::new();
    loop {
        let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
        for (key, record) in &page.items {
            leases.push((layout.lease_id(key)?, LeaseRecord::decode(record.clone())?));
        }
        match page.items.last() {
            Some((key, _)) if page.more => from = successor(key),
            _ => return Ok(leases),
        }
    }
}
