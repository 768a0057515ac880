//! Which servers reach each other, and what they notice of each other as time passes.

use super::{Process, World};
use crate::store::raft::quorum;

impl World {
    /// Returns whether `to` accepts a TCP connection from `from`.
    pub(super) fn can_connect(&self, from: usize, to: usize) -> bool {
        let (one, other) = (&self.hosts[from], &self.hosts[to]);
        one.network == other.network && !one.cannot_dial && !self.is_down(from) && !self.is_down(to)
    }

    pub(super) fn can_call(&self, from: usize, to: usize) -> bool {
        self.can_connect(from, to) && [from, to].iter().all(|it| !self.hosts[*it].is_expired)
    }

    /// Raft messages travel in both directions of a connection.
    pub(super) fn can_reach(&self, from: usize, to: usize) -> bool {
        from == to || self.can_call(from, to) || self.can_call(to, from)
    }

    pub(super) fn caller_id(&self, number: usize) -> u64 {
        match &self.hosts[number].process {
            Process::Waiting(id, _) => *id,
            _ => self.store(number).facts.id,
        }
    }

    /// Returns whether a linearizable read of the member would succeed.
    pub(super) fn has_quorum(&self, number: usize) -> bool {
        let leader_of = |it: usize| self.running(it).and_then(|it| it.leader);
        let Some(leader) = leader_of(number).filter(|_| self.has_leader(number)) else {
            return false;
        };
        let follows = |it: &usize| leader_of(*it) == Some(leader) && self.has_leader(*it);
        let voters = self.store(leader).facts.members.voters().count();
        (0..self.hosts.len()).filter(follows).count() >= quorum(voters)
    }

    /// Lets a second pass, in which the servers poll each other and the archive, and clients read.
    pub(super) fn tick(&mut self) {
        self.now_ms += 1000;
        let now_ms = self.now_ms;
        for number in 0..self.hosts.len() {
            for other in (0..self.hosts.len()).filter(|it| *it != number) {
                let address = self.hosts[other].address;
                if self.can_call(number, address) {
                    for (one, other) in [(number, address), (address, number)] {
                        let id = self.caller_id(other);
                        self.hosts[one].liveness.note_contact(id, now_ms);
                    }
                }
            }
            if self.has_quorum(number) {
                self.hosts[number].liveness.served_ms = self.store(number).served_ms;
                self.hosts[number].liveness.note_quorum(now_ms);
                self.store_mut(number).served_ms = self.hosts[number].liveness.served_ms;
                self.serve_clients(number);
            }
            if let Some(archive) = self.readable_archive(number) {
                self.hosts[number].liveness.archived_ms = archive.written_ms;
            }
        }
    }

    /// Returns whether the server could tell that one which does not respond is running.
    pub(super) fn could_notice_life(&self, number: usize) -> bool {
        let is_silent = |it: &usize| *it != number && !self.heard(number).any(|one| one == *it);
        let is_named = |it: usize| self.hosts[it].address == it;
        (0..self.hosts.len()).filter(is_silent).any(|it| {
            is_named(it) && self.can_connect(number, it)
                || is_named(number) && self.can_call(it, number)
        })
    }
}
