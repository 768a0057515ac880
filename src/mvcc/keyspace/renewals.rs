//! The renewals that the primary has acknowledged without writing them (ADR 40).
//!
//! The *primary* is the server that the [`Primary`] record names, which is normally the leader. The
//! record of a lease that it [renews in memory](super::LeaseRecord::is_in_memory) has only an upper
//! bound of the deadline. [`Renewals`] has the real one.
//!
//! A lease *leaves* memory when a batch writes its real deadline or revokes it. From the evaluation
//! of that batch until its outcome is known, the primary must not renew the lease in memory: the
//! batch could still commit, and end the lease before the TTL that was just acknowledged.
//!
//! All times in [`Renewals`] are [`LeaseClock::counted_ms`](super::lease_clock::LeaseClock).

use bytes::{Buf, Bytes};
use foldhash::HashMap;
use parking_lot::Mutex;
use std::time::Duration;

/// The name of the [`Primary`] record.
pub(crate) const META: &str = "primary";
/// Maximum number of leases that an instance renews in memory, at about 80 bytes each. The renewals
/// of further leases are written.
const LEASES_MAX: usize = 1_000_000;

/// The record that names the only server that may renew leases in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Primary {
    /// A random number, which a server draws each time that it takes over.
    pub(crate) id: u64,
    /// The election term in which it took over.
    pub(crate) term: u64,
    /// When it took over, on the lease clock.
    pub(crate) since_ms: i64,
}

impl Primary {
    pub(crate) fn encode(&self) -> Bytes {
        let fields = [self.id, self.term, self.since_ms as u64];
        fields.map(u64::to_be_bytes).concat().into()
    }

    /// Decodes the record. A corrupt one names no running server, so the leader replaces it.
    pub(crate) fn decode(mut record: Bytes) -> Self {
        let mut field = || record.try_get_u64().unwrap_or_default();
        Self {
            id: field(),
            term: field(),
            since_ms: field() as i64,
        }
    }
}

/// A lease that is renewed in memory.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Renewal {
    ttl_ms: i64,
    /// When the TTL last started.
    renewed_ms: i64,
    /// How long after that the lease leaves memory, unless it is renewed again.
    stays_ms: i64,
    /// The lowest batch sequence number that a view must have to be used for a renewal. If this
    /// server changes the lease's record in batch 8, it is 8: a view at batch 7 still shows the old
    /// record, although batch 8 may commit at any moment.
    min_sequence: u64,
    /// Whether the batch at `min_sequence` takes the lease out of memory.
    is_leaving: bool,
}

impl Renewal {
    /// Starts a TTL at `now_ms`. Without a renewal, the lease leaves memory after the time `stays`,
    /// or after its TTL if that is shorter.
    pub(crate) fn new(ttl_seconds: i64, now_ms: i64, stays: Duration, min_sequence: u64) -> Self {
        let ttl_ms = ttl_seconds.saturating_mul(1000);
        Self {
            ttl_ms,
            renewed_ms: now_ms,
            stays_ms: ttl_ms.min(i64::try_from(stays.as_millis()).unwrap_or(i64::MAX)),
            min_sequence,
            is_leaving: false,
        }
    }

    /// Returns the remaining TTL, which is negative once it has run out.
    fn left_ms(&self, now_ms: i64) -> i64 {
        self.ttl_ms.saturating_sub(now_ms - self.renewed_ms)
    }

    /// Returns when the lease is due to leave memory.
    fn due_ms(&self) -> i64 {
        self.renewed_ms + self.stays_ms
    }

    /// Records that the batch after `base_sequence` takes the lease out of memory.
    fn leave(&mut self, base_sequence: u64) {
        self.min_sequence = base_sequence + 1;
        self.is_leaving = true;
    }
}

/// What a check of a lease finds in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checked {
    /// This server does not renew the lease in memory.
    Absent,
    /// The lease is being renewed.
    Stays,
    /// The lease leaves memory with this many milliseconds left.
    Leaves(i64),
}

/// The leases that this server renews in memory.
///
/// They are valid only while the stored [`Primary`] record has this table's ID, because another
/// primary may have renewed them otherwise. So the methods take `primary`, the ID that the caller
/// has read from that record, and find no lease if it differs.
#[derive(Debug)]
pub(crate) struct Renewals(Mutex<Inner>);

#[derive(Debug)]
struct Inner {
    /// The ID with which this server appears in the [`Primary`] record.
    id: u64,
    leases: HashMap<i64, Renewal>,
    /// Whether the instance is closing, so that grants and renewals must be written.
    is_closed: bool,
}

impl Inner {
    fn new() -> Self {
        Self {
            id: crate::runtime::random::random::<u64>().max(1),
            leases: HashMap::default(),
            is_closed: false,
        }
    }

    /// Returns a lease, provided that `primary`, the ID in the stored record, is this table's ID.
    fn get(&mut self, primary: u64, lease: i64) -> Option<&mut Renewal> {
        if self.id != primary {
            return None;
        }
        self.leases.get_mut(&lease)
    }
}

impl Default for Renewals {
    fn default() -> Self {
        Self(Mutex::new(Inner::new()))
    }
}

impl Renewals {
    /// Returns the ID with which this server appears in the [`Primary`] record.
    pub(crate) fn id(&self) -> u64 {
        self.0.lock().id
    }

    /// Forgets all leases and draws a new ID, because another server may have renewed them.
    pub(crate) fn reset(&self) {
        let mut inner = self.0.lock();
        *inner = Inner {
            is_closed: inner.is_closed,
            ..Inner::new()
        };
    }

    pub(crate) fn contains(&self, lease: i64) -> bool {
        self.0.lock().leases.contains_key(&lease)
    }

    pub(crate) fn ids(&self) -> Vec<i64> {
        let mut ids = Vec::from_iter(self.0.lock().leases.keys().copied());
        ids.sort_unstable();
        ids
    }

    /// Returns the remaining time of a lease, in milliseconds.
    pub(crate) fn left_ms(&self, primary: u64, lease: i64, now_ms: i64) -> Option<i64> {
        Some(self.0.lock().get(primary, lease)?.left_ms(now_ms))
    }

    /// Adds or replaces a lease. Returns `false` if this server is not `primary`, has reached
    /// [`LEASES_MAX`] or is shutting down.
    pub(crate) fn insert(&self, primary: u64, lease: i64, renewal: Renewal) -> bool {
        let mut inner = self.0.lock();
        let has_capacity = inner.leases.len() < LEASES_MAX || inner.leases.contains_key(&lease);
        let is_accepted = inner.id == primary && has_capacity && !inner.is_closed;
        if is_accepted {
            inner.leases.insert(lease, renewal);
        }
        is_accepted
    }

    /// Adds a lease of an earlier primary, unless it is already known.
    pub(crate) fn adopt(&self, primary: u64, lease: i64, renewal: Renewal) {
        let mut inner = self.0.lock();
        if inner.id == primary && inner.leases.len() < LEASES_MAX {
            inner.leases.entry(lease).or_insert(renewal);
        }
    }

    /// Renews a lease that a view at batch `sequence` shows as in memory. Returns whether it did.
    pub(crate) fn renew(&self, primary: u64, lease: i64, sequence: u64, now_ms: i64) -> bool {
        let mut inner = self.0.lock();
        if inner.is_closed {
            return false;
        }
        let Some(renewal) = inner.get(primary, lease) else {
            return false;
        };
        if sequence < renewal.min_sequence {
            return false;
        }

        *renewal = Renewal {
            renewed_ms: now_ms.max(renewal.renewed_ms),
            stays_ms: renewal.ttl_ms,
            is_leaving: false,
            ..*renewal
        };
        true
    }

    /// Starts a lease's TTL again once its grant or renewal is committed, so that the commit costs
    /// the holder no time.
    pub(crate) fn acknowledge(&self, lease: i64, now_ms: i64) {
        if let Some(renewal) = self.0.lock().leases.get_mut(&lease) {
            renewal.renewed_ms = now_ms.max(renewal.renewed_ms);
        }
    }

    /// Returns up to `limit` leases that are due to leave memory, and when the next one is due.
    pub(crate) fn due(&self, now_ms: i64, limit: usize) -> (Vec<i64>, Option<i64>) {
        let mut due = Vec::new();
        let mut next_ms: Option<i64> = None;
        for (lease, renewal) in &self.0.lock().leases {
            let due_ms = renewal.due_ms();
            if due_ms <= now_ms && due.len() < limit {
                due.push(*lease);
            } else {
                next_ms = Some(next_ms.map_or(due_ms, |next_ms| next_ms.min(due_ms)));
            }
        }

        // The map's order differs between two runs of a simulation.
        due.sort_unstable();
        (due, next_ms)
    }

    /// Makes every lease due. The grants and renewals that are still queued are then written, since
    /// nothing would take them out of memory again.
    pub(crate) fn close(&self) {
        let mut inner = self.0.lock();
        inner.is_closed = true;
        for renewal in inner.leases.values_mut() {
            renewal.stays_ms = 0;
        }
    }

    /// Decides whether a lease leaves memory in the batch that follows batch `base_sequence`. If it
    /// does, it is marked as leaving, and is not renewed in memory until that batch's outcome is
    /// known.
    pub(crate) fn check(
        &self,
        primary: u64,
        lease: i64,
        base_sequence: u64,
        now_ms: i64,
    ) -> Checked {
        match self.0.lock().get(primary, lease) {
            None => Checked::Absent,
            Some(renewal) if renewal.due_ms() > now_ms => {
                renewal.is_leaving = false;
                Checked::Stays
            }
            Some(renewal) => {
                renewal.leave(base_sequence);
                Checked::Leaves(renewal.left_ms(now_ms))
            }
        }
    }

    /// Records that a lease is no longer in memory in a batch that follows batch `base_sequence`.
    pub(crate) fn leave(&self, lease: i64, base_sequence: u64) {
        if let Some(renewal) = self.0.lock().leases.get_mut(&lease) {
            renewal.leave(base_sequence);
        }
    }

    /// Forgets a lease after a commit that has taken it out of memory, unless it has come back.
    pub(crate) fn forget_if_left(&self, lease: i64) {
        self.forget_if(lease, |renewal| renewal.is_leaving);
    }

    /// Forgets a lease. It then lives until its stored deadline.
    pub(crate) fn forget(&self, lease: i64) {
        self.forget_if(lease, |_| true);
    }

    fn forget_if(&self, lease: i64, is_gone: impl Fn(&Renewal) -> bool) {
        let leases = &mut self.0.lock().leases;
        if leases.get(&lease).is_some_and(is_gone) {
            leases.remove(&lease);
        }

        // Give memory back after many leases have gone, but not so eagerly that the table keeps
        // growing and shrinking.
        if leases.capacity() > 1024 + 8 * leases.len() {
            leases.shrink_to_fit();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEASE: i64 = 7;

    fn with_lease() -> (Renewals, u64) {
        let renewals = Renewals::default();
        let id = renewals.id();
        assert!(renewals.insert(id, LEASE, Renewal::new(10, 0, Duration::MAX, 1)));
        (renewals, id)
    }

    /// The batch that writes the deadline may still be committed, although the view shows no change.
    #[test]
    fn leaving_lease_is_renewed_only_after_the_outcome_is_known() {
        let (renewals, id) = with_lease();
        assert_eq!(renewals.check(id, LEASE, 5, 9999), Checked::Stays);
        assert_eq!(renewals.check(id, LEASE, 5, 10_000), Checked::Leaves(0));
        assert!(!renewals.renew(id, LEASE, 5, 10_001));
        // Another batch came first, so the lease stays.
        assert!(renewals.renew(id, LEASE, 6, 10_002));
        renewals.forget_if_left(LEASE);
        assert_eq!(renewals.left_ms(id, LEASE, 10_002), Some(10_000));
    }

    #[test]
    fn view_from_before_a_reset_changes_nothing() {
        let (renewals, old) = with_lease();
        renewals.reset();
        let renewal = Renewal::new(10, 0, Duration::MAX, 1);
        assert!(!renewals.insert(old, LEASE, renewal));
        renewals.adopt(old, LEASE, renewal);
        assert!(!renewals.contains(LEASE));
        renewals.adopt(renewals.id(), LEASE, renewal);
        assert!(!renewals.renew(old, LEASE, 9, 1));
        assert_eq!(renewals.check(old, LEASE, 9, 20_000), Checked::Absent);
    }
}
