//! Clusters whose members have leader priorities.

use super::super::member::{ELECTION_TICKS, Input, Sabotage};
use super::super::seeds;
use super::faults::Fault;
use super::{TICK, World};
use std::time::Duration;

pub(super) const TIMEOUT: u64 = ELECTION_TICKS as u64 * TICK;

impl World {
    /// Gives a member what its driver would know.
    pub(super) fn update_connections(&mut self, id: u64) {
        let all = &self.members[&id].disk.state().0.members;
        let is_reached = |it: &&u64| self.members[it].is_up() && self.network.connects(id, **it);
        let now = Duration::from_millis(self.now);
        let connection = |peer: &u64| {
            let since = self.members[&id]
                .connections
                .get(peer)
                .map_or(now, |(since, _)| *since);
            let round_trip = Duration::from_millis(2 * self.network.distance(id, *peer));
            (*peer, (since, round_trip))
        };
        let others = all
            .voters
            .iter()
            .chain(&all.learners)
            .filter(|peer| **peer != id);
        let connections = others.filter(is_reached).map(connection).collect();
        let member = self.members.get_mut(&id).unwrap();
        member.connections = connections;
        member.priority = self.priorities.get(&id).copied();
    }

    /// Returns a cluster without faults that 1 leads. 2 is at a second site, and 3 is far from both.
    fn on_two_sites(seed: u64) -> Self {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = Self::new(seed, 3, Sabotage::None);
        world.priorities = [(1, 1), (2, 0), (3, -1)].into();
        world.network.distances = [(2, TICK / 2), (3, TICK)].into();
        world.stop_faults();
        let leaders = world.leaders_during(15);
        assert!(leaders.len() <= 2 && leaders.ends_with(&[1]), "{leaders:?}");
        world
    }

    /// Runs for this many election timeouts, and returns the successive leaders.
    pub(super) fn leaders_during(&mut self, timeouts: u64) -> Vec<u64> {
        let (end, mut leaders) = (self.now + timeouts * TIMEOUT, Vec::new());
        while self.now < end {
            self.step();
            let statuses = self.members.values().filter_map(|it| it.status());
            leaders.extend(statuses.filter_map(|it| Some((it.term, it.leader?))).max());
            leaders.dedup();
        }
        leaders.into_iter().map(|it| it.1).collect()
    }
}

#[test]
fn highest_priority_leads_for_good_once_random_faults_end() {
    for seed in seeds(12) {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::new(seed, 3 + 2 * (seed % 2), Sabotage::None);
        world.priorities = (1..=12)
            .map(|id| (id, world.random.between(-1, 2)))
            .collect();
        world.plan.faults.retain(|it| *it != Fault::Transfer);
        world.plan.end *= 2;
        world.run();
        let voters = world.checker.members().voters.iter();
        let highest = voters.map(|id| world.priorities[id]).max();
        let is_best = |world: &World| world.leader().map(|id| world.priorities[&id]) == highest;
        let deadline = world.now + 100 * TIMEOUT;
        while !is_best(&world) {
            assert!(world.now < deadline, "{:?}", world.priorities);
            world.leaders_during(2);
        }
        world.leaders_during(2);
        assert_eq!(world.leaders_during(12).len(), 1);
    }
}

#[test]
fn leadership_returns_only_to_a_member_that_reaches_all_others() {
    for seed in seeds(4) {
        let mut world = World::on_two_sites(seed);
        world.network.split((&[1], &[2, 3]), false);
        assert!(world.leaders_during(20).ends_with(&[2]));
        world.network.heal();
        world.network.split((&[1], &[3]), false);
        assert_eq!(world.leaders_during(20), [2]);
        world.network.heal();
        assert_eq!(world.leaders_during(20), [2, 1]);
    }
}

#[test]
fn member_that_lags_does_not_get_the_leadership() {
    let mut world = World::on_two_sites(1);
    world.network.distances = [(3, TIMEOUT / 2)].into();
    // A forwarded proposal that is overtaken would also have an unknown outcome.
    world.network.conditions.delay = (1, 1);
    world.leaders_during(7);
    world.priorities.insert(3, 2);
    let unknown = world.counts.unknown;
    assert_eq!(world.leaders_during(30), [1]);
    assert_eq!(world.counts.unknown, unknown);
}

#[test]
fn member_that_fails_whenever_it_leads_is_tried_less_and_less() {
    let (mut world, mut failures) = (World::on_two_sites(2), 0);
    while world.now < 200 * TIMEOUT {
        if world.leaders_during(1).ends_with(&[1]) {
            failures += 1;
            world.network.split((&[1], &[2, 3]), false);
            world.leaders_during(5);
            world.network.heal();
        }
    }
    assert!((3..=9).contains(&failures), "{failures}");
}

#[test]
fn operator_overrides_the_priorities_for_a_while() {
    let mut world = World::on_two_sites(3);
    world.deliver(1, Input::Transfer(3));
    assert_eq!(world.leaders_during(290), [1, 3]);
    assert_eq!(world.leaders_during(30), [3, 1]);
}
