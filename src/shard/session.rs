//! Write sessions. Each write has a sequence number, so it is applied once however often it is
//! sent.
//!
//! A group stores a marker for each completed write, and the session's floor: the lowest number
//! that may still arrive. Both are attached to a lease, so a dead client leaves nothing behind.

use parking_lot::Mutex;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The TTL of a session's lease in each group.
pub(super) const LEASE_SECONDS: i64 = 3600;
/// The age at which new writes switch to a new session. Its writes then finish long before its
/// leases expire.
const AGE_MAX: Duration = Duration::from_secs(1800);
/// The number of completed writes after which their markers are pruned.
const PRUNE_BATCH: u64 = 64;

/// The writes that one process starts within `AGE_MAX`.
pub(super) struct Session {
    pub(super) id: u64,
    begun: Instant,
    numbers: Mutex<Numbers>,
    leases: Mutex<HashMap<String, Lease>>,
}

struct Numbers {
    next: u64,
    unfinished: BTreeSet<u64>,
    /// Markers below this number have been pruned.
    pruned_below: u64,
}

/// The session's lease in one group. The lock is held while the session is being registered there.
pub(super) type Lease = Arc<tokio::sync::Mutex<Option<i64>>>;

/// The sequence number of a write, which counts as unfinished until this is dropped.
pub(super) struct Ticket {
    pub(super) session: Arc<Session>,
    pub(super) number: u64,
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.session.numbers.lock().unfinished.remove(&self.number);
    }
}

/// The current session, which new writes use.
#[derive(Default)]
pub(super) struct Sessions(Mutex<Option<Arc<Session>>>);

impl Sessions {
    pub(super) fn ticket(&self) -> Ticket {
        let mut current = self.0.lock();
        let young = current.take().filter(|it| it.begun.elapsed() < AGE_MAX);
        let session = young.unwrap_or_else(Session::new);
        *current = Some(session.clone());
        let mut numbers = session.numbers.lock();
        let number = numbers.next;
        numbers.next += 1;
        numbers.unfinished.insert(number);
        drop(numbers);
        Ticket { session, number }
    }

    /// Removes and returns the current session, so no more writes start in it.
    pub(super) fn end(&self) -> Option<Arc<Session>> {
        self.0.lock().take()
    }
}

impl Session {
    fn new() -> Arc<Self> {
        Arc::new(Self {
            id: rand::random(),
            begun: Instant::now(),
            numbers: Mutex::new(Numbers {
                next: 1,
                unfinished: BTreeSet::new(),
                pruned_below: 1,
            }),
            leases: Mutex::default(),
        })
    }

    /// Returns the lowest sequence number that a write may still have.
    pub(super) fn floor(&self) -> u64 {
        let numbers = self.numbers.lock();
        numbers.unfinished.first().copied().unwrap_or(numbers.next)
    }

    /// Returns the floor if it has advanced enough that the caller should prune markers now.
    pub(super) fn take_prune_floor(&self) -> Option<u64> {
        let floor = self.floor();
        let mut numbers = self.numbers.lock();
        let is_due = floor >= numbers.pruned_below + PRUNE_BATCH;
        is_due.then(|| {
            numbers.pruned_below = floor;
            floor
        })
    }

    /// Returns the session's lease slot for a group.
    pub(super) fn lease(&self, group: &str) -> Lease {
        self.leases
            .lock()
            .entry(group.to_owned())
            .or_default()
            .clone()
    }

    /// Returns the lease in each group where the session is registered.
    pub(super) fn leases(&self) -> Vec<(String, i64)> {
        let leases = self.leases.lock();
        let known =
            |(group, lease): (&String, &Lease)| Some((group.clone(), (*lease.try_lock().ok()?)?));
        leases.iter().filter_map(known).collect()
    }

    /// Returns whether all writes have finished.
    pub(super) fn is_idle(&self) -> bool {
        self.numbers.lock().unfinished.is_empty()
    }
}
