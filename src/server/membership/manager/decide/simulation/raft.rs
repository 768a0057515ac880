//! A model of elections and replication, in which each step is atomic. `store::raft::sim` tests the
//! real ones.

use super::store::{Content, Store, Writes};
use super::{Event, Process, Running, World};
use crate::store::raft::{Change, Relation, quorum};
use rand::RngExt;

impl World {
    pub(super) fn store(&self, number: usize) -> &Store {
        self.hosts[number].disk.store.as_ref().unwrap()
    }

    pub(super) fn store_mut(&mut self, number: usize) -> &mut Store {
        self.hosts[number].disk.store.as_mut().unwrap()
    }

    pub(super) fn running(&self, number: usize) -> Option<&Running> {
        match &self.hosts[number].process {
            Process::Running(running) => Some(running),
            _ => None,
        }
    }

    fn set_leader(&mut self, number: usize, leader: Option<usize>) {
        if let Process::Running(running) = &mut self.hosts[number].process {
            running.leader = leader;
        }
    }

    pub(super) fn leads(&self, number: usize) -> bool {
        self.running(number)
            .is_some_and(|it| it.leader == Some(number))
    }

    pub(super) fn has_leader(&self, number: usize) -> bool {
        let leader = self.running(number).and_then(|it| it.leader);
        leader.is_some_and(|it| self.leads(it) && self.can_reach(number, it))
            && self.store(number).is_voter(self.store(number).facts.id)
    }

    /// Returns the hosts that accept the Raft messages of the member on `number`.
    pub(super) fn peers(&self, number: usize) -> Vec<usize> {
        let own = &self.store(number).facts.members;
        let accepts = |it: &usize| {
            let theirs = self.running(*it).map(|_| &self.store(*it).facts);
            *it != number
                && self.can_reach(number, *it)
                && theirs.is_some_and(|it| {
                    it.members.cluster_id == own.cluster_id
                        && own.members.contains_key(&it.id)
                        && !it.members.was_removed(self.store(number).facts.id)
                })
        };
        (0..self.hosts.len()).filter(accepts).collect()
    }

    /// Stops the member, as its driver does when a peer's message shows that it must not run.
    fn stop(&mut self, number: usize, is_forked: bool) {
        let facts = &mut self.store_mut(number).facts;
        *(if is_forked {
            &mut facts.is_forked
        } else {
            &mut facts.is_outdated
        }) = true;
        self.hosts[number].process = Process::Stopped;
        self.advance(number, &[Event::Excluded, Event::Reset]);
        self.note(number, "is stopped by a peer's message");
    }

    /// With `is_lossy`, the leader's entries may reach only some members.
    pub(super) fn run_raft(&mut self, number: usize, is_lossy: bool) {
        if self.running(number).is_none() {
            return;
        }
        let (before, id, peers) = (
            self.stored(),
            self.store(number).facts.id,
            self.peers(number),
        );
        if self.store(number).facts.members.was_removed(id) {
            return self.stop(number, false);
        }
        if !self.has_leader(number) {
            self.campaign(number, &peers);
        }
        if self.leads(number) {
            self.replicate(number, &peers, is_lossy);
        }
        assert_eq!(
            before & !self.stored(),
            0,
            "rule 1: Raft has deleted the last copy"
        );
    }

    fn campaign(&mut self, number: usize, peers: &[usize]) {
        self.set_leader(number, None);
        let own = self.store(number);
        let grants = |it: &usize| {
            let (theirs, least) = (&self.store(*it).facts, self.running(*it).unwrap().least);
            own.is_voter(theirs.id)
                && theirs.last.max(least) <= own.facts.last
                && !self.has_leader(*it)
        };
        let votes = Vec::from_iter(peers.iter().copied().chain([number]).filter(grants));
        if !votes.contains(&number) || votes.len() < quorum(own.facts.members.voters().count()) {
            return;
        }
        // An earlier fork can have left a log that ends later and still lacks the writes.
        let seen = votes.iter().map(|it| self.running(*it).unwrap().seen);
        let seen = seen.filter(|(end, _)| end.0 >= own.facts.last.0 && end.1 > own.facts.last.1);
        let lacked = seen.fold(0, |all, (_, writes)| all | writes) & !own.all_writes();
        assert_eq!(lacked, 0, "rule 4: outdated copies have elected a leader");
        let term = votes.iter().map(|it| self.store(*it).term).max().unwrap() + 1;
        for voter in votes {
            self.store_mut(voter).term = term;
        }
        self.store_mut(number).append(Content::Nothing);
        self.set_leader(number, Some(number));
        self.note(number, "is elected");
        // A server registers as a writer when it opens its keyspace.
        self.write(number);
    }

    fn replicate(&mut self, number: usize, peers: &[usize], is_lossy: bool) {
        let term = self.store(number).term;
        if let Some(later) = peers
            .iter()
            .map(|it| self.store(*it).term)
            .find(|it| *it > term)
        {
            self.store_mut(number).term = later;
            return self.set_leader(number, None);
        }
        let mut holders = vec![number];
        for &peer in peers {
            let is_lost = is_lossy && self.random.random_bool(0.2);
            if !is_lost && self.send(number, peer) {
                holders.push(peer);
            }
        }
        let own = self.store(number);
        let has_quorum = |hosts: &[usize]| {
            let voters = hosts
                .iter()
                .filter(|it| own.is_voter(self.store(**it).facts.id));
            voters.count() >= quorum(own.facts.members.voters().count())
        };
        if has_quorum(&holders) {
            let last = own.log.len();
            self.store_mut(number).commit(last);
        } else if !has_quorum(&[peers, &[number]].concat()) {
            self.set_leader(number, None);
        }
    }

    /// Brings the log of `peer` up to the leader's. Returns `false` if the peer refuses.
    fn send(&mut self, number: usize, peer: usize) -> bool {
        let (leader, theirs) = (self.store(number), self.store(peer));
        if self.has_leader(peer) && self.running(peer).unwrap().leader != Some(number) {
            return false;
        }
        let has_forked = !leader.log.starts_with(&theirs.log[..theirs.committed()]);
        let histories = leader
            .facts
            .history
            .as_ref()
            .zip(theirs.facts.history.as_ref());
        let relation = histories.map(|(leader, theirs)| leader.compare(theirs));
        // The leader may have compacted the entries by which the peer would notice a fork.
        let is_behind = theirs.log.len() < leader.committed();
        let lacks_entries = theirs.log.len() < leader.snapshot;
        let is_snapshot =
            relation.is_none() || is_behind && self.random.random_bool(0.5) || lacks_entries;
        if if is_snapshot {
            relation == Some(Relation::Forked)
        } else {
            has_forked
        } {
            self.stop(peer, true);
            return false;
        }
        let leader = self.store(number).clone();
        let theirs = self.store_mut(peer);
        if is_snapshot {
            let (id, served_ms) = (theirs.facts.id, theirs.served_ms);
            *theirs = Store {
                served_ms,
                ..leader
            };
            (theirs.facts.id, theirs.snapshot) = (id, theirs.committed());
        } else {
            let committed = leader.committed();
            (theirs.term, theirs.facts.last, theirs.log) =
                (leader.term, leader.facts.last, leader.log);
            theirs.commit(committed);
        }
        self.set_leader(peer, Some(number));
        true
    }

    /// Proposes a membership change, and returns whether it has been applied.
    pub(super) fn change(&mut self, number: usize, change: Change) -> bool {
        let (own, peers) = (self.store(number), self.peers(number));
        let active = Vec::from_iter(peers.iter().map(|it| self.store(*it).facts.id));
        let is_safe = match &change {
            Change::Add(member) => !own.facts.members.was_removed(member.id),
            Change::Remove(id) if own.is_voter(*id) && active.contains(id) => {
                let left = active.iter().filter(|it| *it != id && own.is_voter(**it));
                left.count() + 1 >= quorum(own.facts.members.voters().count() - 1)
            }
            Change::Promote(id) => active.contains(id),
            _ => true,
        };
        if !is_safe || own.committed() < own.log.len() {
            return false;
        }
        self.store_mut(number).append(Content::Change(change));
        self.run_raft(number, false);
        self.leads(number) && self.store(number).committed() == self.store(number).log.len()
    }

    pub(super) fn write(&mut self, number: usize) {
        if self.leads(number) && self.writes < Writes::BITS {
            let write = Content::Write(self.writes);
            self.writes += 1;
            self.store_mut(number).append(write);
        }
    }

    /// Returns the writes that some mounted disk knows to be committed.
    pub(super) fn stored(&self) -> Writes {
        let disks = self.hosts.iter().map(|it| &it.disk);
        let stores = disks.flat_map(|it| it.store.iter().chain(&it.replaced));
        stores.fold(0, |writes, it| writes | it.writes)
    }
}
