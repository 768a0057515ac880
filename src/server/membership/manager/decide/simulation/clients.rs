//! Clients that use every ready server, and remember what they have seen.

use super::World;
use super::store::{Revisions, Writes};
use crate::mvcc::keyspace::bump::{BUMP_MARGIN, EPOCH_MS, revision_after};

const YEAR_MS: i64 = 365 * 24 * 3_600_000;

#[derive(Clone, Default)]
pub(super) struct Clients {
    seen: Revisions,
    acknowledged: Writes,
    /// Whether a server has advised `compact --bump-revision`.
    pub(super) is_bump_advised: bool,
}

impl World {
    pub(super) fn is_ready(&self, number: usize) -> bool {
        let host = &self.hosts[number];
        self.store(number).facts.members.voters().count() >= host.phase.voters_needed(host.size)
    }

    pub(super) fn serve_clients(&mut self, number: usize) {
        if self.is_ready(number) {
            self.advance(number, &[super::Event::Ready]);
            let (revisions, writes) = (self.store(number).revisions, self.store(number).writes);
            self.clients.seen = [0, 1].map(|it| revisions[it].max(self.clients.seen[it]));
            self.clients.acknowledged |= writes;
        }
    }

    /// Returns the revisions with which a recovery continues.
    pub(super) fn raise(&mut self, known: Revisions) -> Revisions {
        self.now_ms += 10;
        let raised =
            known.map(|it| revision_after(it, BUMP_MARGIN, EPOCH_MS + YEAR_MS + self.now_ms));
        for (raised, seen) in raised.into_iter().zip(self.clients.seen) {
            assert!(
                seen < raised && raised < 10_i64.pow(14),
                "rule 10: {raised} after {seen}"
            );
        }
        raised
    }

    /// Checks a cluster that has recovered from faults which have left all disks intact.
    pub(super) fn check_clients(&mut self) {
        let lost = self.clients.acknowledged & !self.stored();
        assert_eq!(lost, 0, "rule 1: an acknowledged write is gone");
        let leader = (0..self.hosts.len()).find(|it| self.leads(*it)).unwrap();
        let mut revisions = self.store(leader).revisions;
        if self.clients.is_bump_advised {
            revisions = self.raise(revisions);
        }
        let is_later = [0, 1]
            .iter()
            .all(|it| revisions[*it] >= self.clients.seen[*it]);
        assert!(is_later, "rule 10: clients have gone back in time");
    }
}
