//! Clusters in which followers are told that the leader's process has ended.

use super::super::member::{Input, Sabotage};
use super::super::seeds;
use super::{Event, TICK, World};
use crate::store::raft::LeaderDown;

impl World {
    /// Schedules the reports that the transport of the member `id` would make.
    pub(super) fn report_leader_down(&mut self, id: u64) {
        let status = self.members[&id].status();
        let known = status.and_then(|it| Some((it.leader?, it.term)));
        let Some((leader, term)) = known.filter(|it| it.0 != id) else {
            return;
        };
        let first = self.random.below(TICK / 2);
        for repeats in 0..10 {
            let report = Input::LeaderDown(LeaderDown {
                leader,
                term,
                repeats,
            });
            self.later(first + repeats as u64 * TICK / 4, Event::Report(id, report));
        }
    }
}

/// Returns healthy clusters, each with its leader and its followers.
fn clusters(size: u64) -> impl Iterator<Item = (World, u64, Vec<u64>)> {
    seeds(20).map(move |seed| {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::new(seed, size, Sabotage::None);
        world.stop_faults();
        world.network.conditions.delay = (3, 3);
        let leader = world.leaders_during(6).pop().expect("a leader was elected");
        (
            world,
            leader,
            (1..=size).filter(|it| *it != leader).collect(),
        )
    })
}

#[test]
fn dead_leader_is_replaced_within_two_heartbeats() {
    for (mut world, leader, followers) in clusters(3) {
        world.network.split((&[leader], &followers), false);
        followers
            .iter()
            .for_each(|id| world.report_leader_down(*id));
        world.crash(leader);
        let deadline = world.now + 2 * TICK;
        while world.leader().is_none() {
            world.step();
            assert!(world.now < deadline);
        }
    }
}

#[test]
fn minority_that_has_lost_the_leader_does_not_depose_it() {
    for (mut world, leader, followers) in clusters(3).chain(clusters(5)).step_by(4) {
        let minority = &followers[..followers.len() / 2];
        world.network.split((&[leader], minority), false);
        minority.iter().for_each(|id| world.report_leader_down(*id));
        assert_eq!(world.leaders_during(3), [leader]);
        world.network.heal();
        assert_eq!(world.leaders_during(3), [leader]);
    }
}
