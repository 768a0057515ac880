//! Fault injection.

use super::super::member::{Input, Member};
use super::super::network::Conditions;
use super::{CHANGE_TOKENS, TICK, World};
use crate::store::raft::{self, Point};
use crate::support::random::Random;
use ::raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState,
};
use prost::Message as _;
use protobuf::Message as _;
use std::collections::BTreeSet;

const MEMBERS_EVER_MAX: u64 = 12;

/// The parameters of a run, derived from its seed.
#[derive(Debug)]
pub(super) struct Plan {
    pub(super) initial_members: u64,
    pub(super) end: u64,
    pub(super) conditions: Conditions,
    pub(super) odds_crash: u64,
    pub(super) odds_flush: u64,
    pub(super) odds_stall: u64,
    /// The kinds of fault that this run injects.
    pub(super) faults: Vec<Fault>,
    /// The maximum interval between faults.
    pub(super) fault_interval: i64,
    /// The minimum and maximum duration of a disk sync.
    pub(super) sync: (i64, i64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    Crash,
    CrashAll,
    Split,
    SplitOneWay,
    Heal,
    Pause,
    TickJump,
    SlowDisk,
    StalledDisk,
    Change,
    Transfer,
    Corrupt,
    /// Some members are told that the leader is down, whether or not it is.
    LeaderDown,
}

impl Plan {
    pub(super) fn of(random: &mut Random, initial_members: u64) -> Self {
        use Fault::*;
        let kinds = [
            Crash,
            CrashAll,
            Split,
            SplitOneWay,
            Pause,
            TickJump,
            SlowDisk,
            StalledDisk,
            Change,
            Transfer,
            LeaderDown,
        ];
        // Each run uses a random subset of the faults, which makes rare combinations more likely.
        let mut faults: Vec<Fault> = kinds.into_iter().filter(|_| random.one_in(2)).collect();
        faults.extend([Heal, Heal]);
        let longest = random.pick(&[5, 40, 150, 600]);
        Self {
            initial_members,
            end: 150 * TICK,
            conditions: Conditions {
                lost: random.pick(&[0, 0, 10, 100, 300]),
                doubled: random.pick(&[0, 10, 200]),
                delay: (1, longest),
            },
            odds_crash: random.pick(&[0, 0, 1, 4]),
            odds_flush: random.pick(&[5, 50, 300]),
            odds_stall: random.pick(&[0, 0, 500]),
            faults,
            fault_interval: random.pick(&[2, 5, 15, 40]) * TICK as i64,
            sync: random.pick(&[(0, 1), (1, 20), (1, 200)]),
        }
    }
}

impl World {
    pub(super) fn inject(&mut self, fault: Fault) {
        let ids: Vec<u64> = self.members.keys().copied().collect();
        let one = self.random.pick(&ids);
        self.print(|| format!("{fault:?} (target, if any: {one})"));
        match fault {
            Fault::Crash => self.crash(one),
            Fault::CrashAll => ids.iter().for_each(|id| self.crash(*id)),
            Fault::Split | Fault::SplitOneWay => {
                let (left, right): (Vec<u64>, Vec<u64>) =
                    ids.iter().partition(|_| self.random.one_in(2));
                self.network
                    .split((&left, &right), fault == Fault::SplitOneWay);
            }
            Fault::Heal => self.network.heal(),
            Fault::Pause => {
                let until = self.now + self.random.below(30 * TICK);
                self.paused.insert(one, until);
            }
            Fault::TickJump => {
                for _ in 0..self.random.below(40) {
                    self.deliver(one, Input::Tick);
                }
            }
            Fault::SlowDisk => {
                let until = self.now + self.random.below(30 * TICK);
                self.slow.insert(one, until);
            }
            Fault::StalledDisk => {
                let length = self.random.pick(&[5 * TICK, 40 * TICK, self.plan.end]);
                self.stalled.insert(one, self.now + length);
            }
            Fault::Transfer => {
                if let Some(leader) = self.leader() {
                    self.deliver(leader, Input::Transfer(one));
                }
            }
            Fault::LeaderDown => {
                for id in ids {
                    if !self.random.one_in(4) {
                        self.report_leader_down(id);
                    }
                }
            }
            Fault::Change => self.change(),
            Fault::Corrupt => self.corrupt(one),
        }
    }

    /// Adds corrupt states to the faults of this run.
    pub fn with_corruption(mut self) -> Self {
        self.plan.faults.extend([Fault::Corrupt; 2]);
        self
    }

    /// Corrupts the state of a member, if all others are intact. It may find that out at a start.
    fn corrupt(&mut self, id: u64) {
        let is_empty = self.members[&id].disk.flushed().index == 0;
        if is_empty || self.members.values().any(|member| member.is_corrupt) {
            return;
        }
        if self.random.one_in(2) {
            self.crash(id);
        }
        self.members.get_mut(&id).expect("a member").corrupt();
    }

    /// Acts as the operator who restores a corrupt member of a small cluster. With fewer than three
    /// voters, no other member may have the data.
    pub(super) fn restore_if_needed(&mut self, id: u64) {
        let ConfState {
            voters,
            voters_outgoing,
            ..
        } = self.checker.members();
        let is_small = voters.len() < 3 || (1..3).contains(&voters_outgoing.len());
        let member = self.members.get_mut(&id).expect("a member");
        if self.is_calm && member.is_corrupt && is_small {
            let point = member.disk.state().0.clone();
            let map = self.checker.map_at(point.index);
            member.disk.install(point, map);
            member.is_corrupt = false;
        }
    }

    /// Proposes a random membership change.
    fn change(&mut self) {
        let now = self.checker.members().clone();
        let mut singles = Vec::new();
        let count = if self.random.one_in(3) { 2 } else { 1 };
        let mut voters: BTreeSet<u64> = now.voters.iter().copied().collect();
        for _ in 0..count {
            let add = self.next_member <= MEMBERS_EVER_MAX && voters.len() < 6;
            let (kind, id) = match self.random.below(3) {
                0 if add => {
                    let id = self.next_member;
                    self.next_member += 1;
                    let empty = Point::default();
                    self.members
                        .insert(id, Member::new(id, empty, self.sabotage));
                    self.start(id);
                    let kinds = [ConfChangeType::AddNode, ConfChangeType::AddLearnerNode];
                    (self.random.pick(&kinds), id)
                }
                1 if !now.learners.is_empty() => {
                    let learners = now.learners.clone();
                    (ConfChangeType::AddNode, self.random.pick(&learners))
                }
                _ if voters.len() > 1 => {
                    let all: Vec<u64> = voters.iter().copied().collect();
                    let id = self.random.pick(&all);
                    voters.remove(&id);
                    let kinds = [ConfChangeType::RemoveNode, ConfChangeType::AddLearnerNode];
                    (self.random.pick(&kinds), id)
                }
                _ => continue,
            };
            let mut single = ConfChangeSingle::default();
            single.set_change_type(kind);
            single.node_id = id;
            if singles
                .iter()
                .all(|other: &ConfChangeSingle| other.node_id != id)
            {
                singles.push(single);
            }
        }
        if singles.is_empty() {
            return;
        }
        let mut change = ConfChangeV2::default();
        change.set_transition(ConfChangeTransition::Auto);
        // An entry can carry the attributes of only one member.
        let subject = raft::Member {
            id: singles[0].node_id,
            name: format!("m{}", self.changes),
            ..raft::Member::default()
        };
        change.context = subject.encode_to_vec().into();
        change.set_changes(singles.into());
        self.changes += 1;
        self.print(|| format!("proposing {change:?}"));
        let change = change.write_to_bytes().unwrap().into();
        // Any member can receive the request.
        let ids: Vec<u64> = self.members.keys().copied().collect();
        let target = match self.leader() {
            Some(leader) if !self.random.one_in(4) => leader,
            _ => self.random.pick(&ids),
        };
        self.deliver(target, Input::Change(CHANGE_TOKENS + self.changes, change));
    }
}
