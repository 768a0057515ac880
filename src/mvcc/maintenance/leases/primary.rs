//! The duties of the primary: it takes over the leases in memory, keeps their stored bounds ahead,
//! and writes the deadline of each that is no longer renewed (ADR 40).

use super::POLL_INTERVAL;
use super::writer::Writer;
use crate::error::Result;
use crate::mvcc::keyspace::renewals::{Primary, Renewal};
use crate::mvcc::keyspace::{LeaseRecord, lookup, successor};
use crate::mvcc::lease::LEADER_CHANGE_GRACE;
use crate::mvcc::write::local::LocalWrite;
use crate::store::{Consistency, Direction, Leadership, PageLimit};
use std::time::Duration;
use tokio::time::Instant;

/// Maximum number of leases that are checked at a time. They fill one batch.
const CHECKS_MAX: usize = 1024;
/// Page size for scanning the leases.
const PAGE: PageLimit = PageLimit {
    items: 4096,
    bytes: 1 << 20,
};
/// How often the stored bounds are moved. Three intervals fit in
/// [`HORIZON`](crate::mvcc::lease::primary::HORIZON): one before a failover, one after it, and one
/// by which another server's clock may be ahead.
const EXTENSION_INTERVAL: Duration = Duration::from_secs(90);
/// Shortest pause between two searches for due leases, since each visits all leases in memory.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// If the previous primary lasted for less than this, leaders may be changing too often for any of
/// them to wait for renewals.
const STABLE_MS: i64 = 10_000;

/// What a server does about the record of another primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Decision {
    /// Leave the record as it is.
    Keep,
    /// Decide again once expiry is no longer suspended.
    Wait,
    /// Take over. The leases stay in memory for this long without a renewal.
    TakeOver(Duration),
}

/// The facts that a [`Decision`] depends on.
struct Facts {
    primary: Primary,
    /// Whether the record names this server.
    is_own: bool,
    leadership: Leadership,
    /// The term in which this server was last the primary.
    own_term: Option<u64>,
    /// Whether lease expiry is suspended.
    is_suspended: bool,
    /// The time on the lease clock.
    now_ms: i64,
}

/// Decides whether to take over as the primary.
///
/// Normally only the leader calls this. But the leader may not have a tenant's instance open, so
/// the other servers call it for tenants too. Such a server replaces only a primary of an earlier
/// term. It cannot renew in memory, so it writes all deadlines at once.
fn decide(facts: &Facts) -> Decision {
    let primary = facts.primary;
    let term = facts.leadership.term;
    if !facts.leadership.is_leader {
        if primary.term >= term {
            return Decision::Keep;
        }
        if facts.is_suspended {
            return Decision::Wait;
        }
        return Decision::TakeOver(Duration::ZERO);
    }

    // Two servers that both believe that they lead in one term must not keep replacing each other.
    let was_replaced_in_this_term = primary.term == term && facts.own_term == Some(term);
    if facts.is_own || was_replaced_in_this_term {
        return Decision::Keep;
    }

    // A takeover gives each lease in memory a new TTL. If every short-lived leader then waited for
    // renewals, none might write a deadline, and each would extend the leases of dead clients.
    let was_stable = facts.now_ms.saturating_sub(primary.since_ms) >= STABLE_MS;
    if was_stable {
        Decision::TakeOver(LEADER_CHANGE_GRACE)
    } else {
        Decision::TakeOver(Duration::ZERO)
    }
}

/// The progress of the primary's duties since the last leader change.
pub(super) struct Duties {
    /// The term in which this server was last the primary.
    own_term: Option<u64>,
    /// Whether the leases of the previous primary have been adopted.
    has_adopted: bool,
    /// How long they stay in memory without a renewal.
    stays: Duration,
    /// When the last round of extensions began.
    extended: Instant,
    /// The leases that this round has yet to extend.
    to_extend: Vec<i64>,
}

impl Duties {
    pub(super) fn new() -> Self {
        Self {
            own_term: None,
            has_adopted: false,
            stays: Duration::ZERO,
            extended: Instant::now(),
            to_extend: Vec::new(),
        }
    }

    /// Takes the next step towards being the primary, given the stored record: first it replaces
    /// the record, and once that names this server, it adopts the leases. Returns the time after
    /// which the record must be read again even if the keyspace does not change, if there is one.
    pub(super) async fn take_over_if_needed(
        &mut self,
        writer: &mut Writer<'_>,
        primary: Primary,
    ) -> Result<Option<Duration>> {
        let publisher = writer.publisher;
        let facts = Facts {
            primary,
            is_own: primary.id == publisher.renewals.id(),
            leadership: *writer.job.leadership.borrow(),
            own_term: self.own_term,
            is_suspended: publisher.lease_clock.is_expiry_suspended(),
            now_ms: publisher.lease_clock.now_ms(),
        };

        match decide(&facts) {
            Decision::Wait => Ok(Some(POLL_INTERVAL)),
            Decision::TakeOver(stays) => {
                publisher.renewals.reset();
                self.has_adopted = false;
                self.stays = stays;
                let previous = primary.id;
                let write = writer
                    .sequencer
                    .submit_local(LocalWrite::TakeOverLeases { previous });
                writer.wait_for(write).await?;
                Ok(Some(Duration::ZERO))
            }
            Decision::Keep if facts.is_own && !self.has_adopted => {
                self.adopt(writer, primary.id).await?;
                self.has_adopted = true;
                self.own_term = Some(primary.term);
                Ok(Some(Duration::ZERO))
            }
            Decision::Keep => Ok(None),
        }
    }

    /// Gives each lease in memory a new TTL. The record already names this server, so every renewal
    /// that the previous primary has acknowledged arrived before now.
    async fn adopt(&self, writer: &Writer<'_>, primary: u64) -> Result<()> {
        let store = &writer.job.store;
        let layout = &writer.job.layout;
        let renewals = &writer.publisher.renewals;
        let (mut from, end) = layout.subspace(b'l');
        loop {
            let (view, state) = lookup::open_view(store, layout, Consistency::Linearizable).await?;
            let page = view.scan(&from, &end, PAGE, Direction::Forward).await?;
            let now_ms = writer.publisher.lease_clock.counted_ms();
            for (key, record) in &page.items {
                // The expiry scan reports a corrupt record.
                if let Ok(lease) = LeaseRecord::decode(record.clone())
                    && lease.is_in_memory()
                {
                    let sequence = state.batch.sequence;
                    let renewal = Renewal::new(lease.ttl_seconds, now_ms, self.stays, sequence);
                    renewals.adopt(primary, layout.lease_id(key)?, renewal);
                }
            }
            match page.items.last() {
                Some((key, _)) if page.more => from = successor(key),
                _ => return Ok(()),
            }
        }
    }

    /// Writes some of the deadlines and bounds that are due. Returns the time until the next call.
    pub(super) async fn write_deadlines_and_bounds(&mut self, writer: &mut Writer<'_>) -> Duration {
        let pause = write_due(writer).await;
        if self.to_extend.is_empty() && self.extended.elapsed() >= EXTENSION_INTERVAL {
            self.extended = Instant::now();
            self.to_extend = writer.publisher.renewals.ids();
        }
        if self.to_extend.is_empty() {
            return pause;
        }

        let deferred_count = self.to_extend.len().saturating_sub(CHECKS_MAX);
        // If this check fails, the lease's next renewal is written once its bound is near.
        commit_checks(writer, &self.to_extend.split_off(deferred_count)).await;
        Duration::ZERO
    }
}

/// Writes the deadlines of some leases that are due to leave memory. Returns the time until the
/// next call.
pub(super) async fn write_due(writer: &mut Writer<'_>) -> Duration {
    let publisher = writer.publisher;
    let clock = &publisher.lease_clock;
    let (due, next_ms) = publisher.renewals.due(clock.counted_ms(), CHECKS_MAX);
    if !due.is_empty() && !commit_checks(writer, &due).await {
        return POLL_INTERVAL;
    }

    if due.len() == CHECKS_MAX {
        return Duration::ZERO;
    }
    let Some(next_ms) = next_ms else {
        return POLL_INTERVAL;
    };
    let left_ms = (next_ms - clock.counted_ms()).max(0);
    PAUSE_MIN.max(Duration::from_millis(left_ms as u64))
}

/// Submits a check for each lease, which writes its real deadline or moves its bound, and forgets
/// the leases that have left memory. Returns whether all checks were committed.
async fn commit_checks(writer: &mut Writer<'_>, leases: &[i64]) -> bool {
    let sequencer = writer.sequencer;
    let submit = |id: &i64| sequencer.submit_local(LocalWrite::CheckLease(*id));
    let writes = leases.iter().map(submit).collect();
    let outcomes = writer.wait_for_all(writes).await;

    let renewals = &writer.publisher.renewals;
    for (lease, outcome) in leases.iter().zip(&outcomes) {
        match outcome {
            Ok(_) => renewals.forget_if_left(*lease),
            Err(error) if error.is_permanent() => {
                tracing::warn!(lease, %error, "could not write the deadline of a lease");
                renewals.forget(*lease);
            }
            Err(error) => tracing::debug!(lease, %error, "could not write the deadline of a lease"),
        }
    }
    outcomes.iter().all(Result::is_ok)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_leader_replaces_a_primary_of_the_current_term() {
        let (at_once, later) = (Duration::ZERO, LEADER_CHANGE_GRACE);
        for (is_leader, term, own_term, is_suspended, now_ms, expected) in [
            (true, 5, None, true, STABLE_MS, Decision::TakeOver(later)),
            (true, 5, None, true, 9, Decision::TakeOver(at_once)),
            // A restore can lower the term, and a stale leader can take over too late.
            (true, 1, Some(1), false, 9, Decision::TakeOver(at_once)),
            (true, 4, None, false, 9, Decision::TakeOver(at_once)),
            (true, 4, Some(4), false, 9, Decision::Keep),
            (false, 4, None, false, 9, Decision::Keep),
            (false, 5, None, true, 9, Decision::Wait),
            (
                false,
                5,
                None,
                false,
                STABLE_MS,
                Decision::TakeOver(at_once),
            ),
        ] {
            let facts = Facts {
                primary: Primary {
                    id: 1,
                    term: 4,
                    since_ms: 0,
                },
                is_own: false,
                leadership: Leadership {
                    is_leader,
                    leader: Some(1),
                    is_heard: true,
                    term,
                    until: None,
                },
                own_term,
                is_suspended,
                now_ms,
            };
            assert_eq!(decide(&facts), expected, "{is_leader} {term} {own_term:?}");
        }
    }
}
