//! Clusters in which disks are slow or stall, and nothing else is wrong.

use super::super::member::{Input, Sabotage};
use super::super::seeds;
use super::{TICK, World};
use crate::store::raft::protocol::node::DiskHealth;

const FOREVER: u64 = u64::MAX;

/// Returns healthy clusters of three, in which 1 leads and has the highest priority.
fn clusters() -> impl Iterator<Item = World> {
    seeds(2).map(|seed| {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::new(seed, 3, Sabotage::None);
        world.priorities = [(1, 1), (2, 0), (3, 0)].into();
        world.stop_faults();
        // A snapshot would wait for the disk.
        world.odds.flush = 0;
        world.network.conditions.delay = (1, 1);
        assert!(world.leaders_during(10).ends_with(&[1]));
        world
    })
}

impl World {
    fn slow_members(&self) -> Vec<u64> {
        let members = self.members.values();
        let slow = members.filter(|it| it.disk_health() == Some(DiskHealth::Slow));
        slow.map(|it| it.id).collect()
    }
}

#[test]
fn slow_leader_gives_way_once_and_returns_after_it_has_recovered() {
    for mut world in clusters() {
        world.slow.insert(1, FOREVER);
        assert_eq!(world.leaders_during(2).len(), 2);
        assert_eq!(world.leaders_during(30).len(), 1);
        assert_eq!(world.slow_members(), [1]);
        world.slow.clear();
        assert!(world.leaders_during(30).ends_with(&[1]));
        assert!(world.slow_members().is_empty());
    }
}

#[test]
fn stalled_leader_gives_way_before_an_election_timeout() {
    for mut world in clusters() {
        world.stalled.insert(1, FOREVER);
        assert_eq!(world.leaders_during(1).len(), 2);
        assert_eq!(world.leaders_during(20).len(), 1);
    }
}

#[test]
fn leader_stays_if_the_quorum_needs_a_slow_disk() {
    for slow in [&[1, 2, 3][..], &[1, 2], &[2, 3]] {
        for mut world in clusters() {
            world.slow.extend(slow.iter().map(|id| (*id, FOREVER)));
            assert_eq!(world.leaders_during(20), [1]);
            assert!(world.slow_members().is_empty());
        }
    }
}

#[test]
fn leader_stays_if_the_other_disks_stall_just_after_its_own() {
    for mut world in clusters() {
        let start = world.now;
        world.stalled.insert(1, start + 40 * TICK);
        while world.now < start + 2 * TICK {
            world.step();
        }
        world
            .stalled
            .extend([2, 3].map(|id| (id, start + 40 * TICK)));
        assert_eq!(world.leaders_during(10), [1]);
    }
}

#[test]
fn slow_member_does_not_keep_a_leadership_that_the_operator_gives_it() {
    for mut world in clusters() {
        world.slow.insert(2, FOREVER);
        assert_eq!(world.leaders_during(3), [1]);
        world.deliver(1, Input::Transfer(2));
        let leaders = world.leaders_during(20);
        assert!(leaders.len() <= 4 && leaders.ends_with(&[1]), "{leaders:?}");
    }
}
