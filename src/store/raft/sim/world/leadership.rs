//! When the leadership moves, when it stays, and when a member knows that it is cut off.

use super::super::member::{Input, Sabotage};
use super::priorities::TIMEOUT;
use super::standing_faults::Kind::{self, *};
use super::{TICK, World};

fn cluster_with(faults: &[(Kind, u64)]) -> World {
    let mut world = World::led_by_first(1, 3);
    faults.iter().for_each(|fault| world.begin_fault(*fault));
    world
}

impl World {
    /// Runs for this many election timeouts, and returns the members that were ever cut off.
    fn cut_off_during(&mut self, timeouts: u64) -> Vec<u64> {
        let end = self.now + timeouts * TIMEOUT;
        let mut all = std::collections::BTreeSet::new();
        while self.now < end {
            self.step();
            let cut_off = self.members.values().filter(|member| member.is_cut_off());
            all.extend(cut_off.map(|member| member.id));
        }
        all.into_iter().collect()
    }
}

#[test]
fn each_kind_of_unfit_leader_gives_way_once() {
    for kind in [
        HungRead,
        SlowLog,
        StalledLog,
        StalledState,
        FullDisk,
        CorruptState,
        CutLink,
    ] {
        assert_eq!(
            cluster_with(&[(kind, 1)]).leaders_during(20).len(),
            2,
            "{kind:?}"
        );
    }
}

#[test]
fn leader_that_has_always_been_distant_gives_way_once() {
    let mut world = World::new(1, 3, Sabotage::None);
    world.network.distances.insert(1, TICK / 2);
    world.give_leadership_to_first();
    assert_eq!(world.leaders_during(40).len(), 2);
}

#[test]
fn nothing_moves_if_all_members_are_equally_sick() {
    for kind in [
        HungRead,
        SlowLog,
        StalledLog,
        StalledState,
        FullDisk,
        CorruptState,
        Distant,
    ] {
        let mut world = cluster_with(&[(kind, 1), (kind, 2), (kind, 3)]);
        assert_eq!(world.leaders_during(15), [1], "{kind:?}");
    }
}

#[test]
fn sick_follower_moves_nothing_when_its_fault_begins_or_ends() {
    for kind in [
        HungRead, SlowLog, StalledLog, Down, Isolated, Distant, CutLink,
    ] {
        let mut world = cluster_with(&[(kind, 2)]);
        assert_eq!(world.leaders_during(12), [1], "{kind:?}");
        world.end_faults();
        assert_eq!(world.leaders_during(8), [1], "after {kind:?}");
    }
}

#[test]
fn stalled_leader_with_a_cut_link_gives_way_to_the_quorum() {
    let mut world = cluster_with(&[(StalledLog, 1), (CutLink, 1)]);
    assert_eq!(world.leaders_during(4), [1, 3]);
    assert!(world.serves_through(&[2, 3]));
}

/// The transfer would end the reads too.
#[test]
fn stalled_leader_stays_if_no_successor_can_be_elected() {
    for second in [StalledLog, Down, CutLink] {
        let mut world = cluster_with(&[(StalledLog, 1), (second, 2)]);
        world.leaders_during(15);
        assert_eq!(world.leader(), Some(1), "{second:?}");
    }
}

#[test]
fn leader_stays_if_a_needed_vote_would_outlast_the_election() {
    for ticks in [16, 22] {
        for second in [Down, SlowLog] {
            let mut world = cluster_with(&[(SlowLog, 1), (second, 2)]);
            world.slow_sync = ticks * TICK;
            let end = world.now + 15 * TIMEOUT;
            while world.now < end {
                world.step();
                assert_eq!(world.leader(), Some(1), "{second:?}, {ticks} ticks");
            }
        }
    }
}

#[test]
fn cut_link_moves_nothing_if_all_disks_are_too_slow_for_an_election() {
    let mut world = cluster_with(&[(SlowLog, 1), (SlowLog, 2), (SlowLog, 3), (CutLink, 1)]);
    world.slow_sync = 9 * TICK;
    let end = world.now + 15 * TIMEOUT;
    while world.now < end {
        world.step();
        assert_eq!(world.leader(), Some(1));
    }
}

#[test]
fn stalled_leader_gives_way_to_slow_followers_that_can_hold_an_election() {
    for (distance, sync_ticks) in [(120, 6), (0, 8)] {
        let mut world = cluster_with(&[(StalledLog, 1), (SlowLog, 2), (SlowLog, 3)]);
        world.network.conditions.delay = (1, 1);
        world.network.distances.insert(1, distance);
        world.slow_sync = sync_ticks * TICK;
        let leaders = world.leaders_during(20);
        assert!(leaders.len() > 1, "{sync_ticks} ticks: {leaders:?}");
    }
}

#[test]
fn leader_that_finishes_its_syncs_risks_no_long_election() {
    let mut world = cluster_with(&[(SlowLog, 1), (SlowLog, 2), (SlowLog, 3)]);
    world.network.conditions.delay = (1, 1);
    // The followers keep up only with a light load.
    world.clients.truncate(1);
    world.slow_sync = 9 * TICK;
    world.slower_syncs.insert(1, 30 * TICK);
    assert_eq!(world.leaders_during(40), [1]);
}

#[test]
fn leader_with_long_syncs_gives_way_after_earlier_transfers() {
    for ticks in [15, 20] {
        let mut world = cluster_with(&[]);
        world.slow_sync = ticks * TICK;
        for round in 0..3 {
            world.begin_fault((SlowLog, world.leader().unwrap()));
            assert_eq!(
                world.leaders_during(8).len(),
                2,
                "round {round}, {ticks} ticks"
            );
            world.end_faults();
            world.leaders_during(12);
        }
    }
}

#[test]
fn short_pauses_of_each_leader_move_the_leadership_only_once() {
    let mut world = cluster_with(&[]);
    world.network.conditions.delay = (1, 1);
    let mut changes = 0;
    for _ in 0..5 {
        let leader = world.leader().unwrap();
        world.stalled.insert(leader, world.now + 6 * TICK);
        changes += world.leaders_during(14).len() - 1;
    }
    assert_eq!(changes, 1);
}

#[test]
fn operator_cannot_interrupt_writes_with_a_transfer_to_a_sick_member() {
    for (kind, noticed_after) in [
        (StalledLog, 0),
        (Down, 0),
        (Isolated, 0),
        (CutLink, 1),
        (HungRead, 3),
    ] {
        let mut world = cluster_with(&[(kind, 2)]);
        world.leaders_during(noticed_after);
        world.deliver(1, Input::Transfer(2));
        let end = world.now + 5 * TIMEOUT;
        while world.now < end {
            world.step();
            assert!(world.members[&1].accepts_proposals(), "{kind:?}");
        }
    }
}

#[test]
fn stopping_leader_replaces_a_successor_that_stalls() {
    let mut world = cluster_with(&[(StalledLog, 2)]);
    world.deliver(1, Input::StepDown(2));
    assert_eq!(world.leaders_during(2), [1, 3]);
}

#[test]
fn only_a_member_without_a_working_leader_is_cut_off() {
    for (fault, expected) in [
        ((Isolated, 1), &[1][..]),
        ((Isolated, 2), &[2]),
        ((Down, 1), &[]),
        ((StalledLog, 1), &[]),
        ((StalledLog, 2), &[]),
        ((CutLink, 1), &[]),
    ] {
        let mut world = cluster_with(&[fault]);
        assert_eq!(world.cut_off_during(2), [0; 0], "{fault:?}");
        assert_eq!(world.cut_off_during(6), expected, "{fault:?}");
        world.end_faults();
        world.leaders_during(1);
        assert_eq!(world.cut_off_during(5), [0; 0], "after {fault:?}");
    }
}
