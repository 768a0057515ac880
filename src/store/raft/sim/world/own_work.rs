//! Healthy clusters whose own work fills the leader's link or disk. The leadership must stay, unless
//! the leader has a real fault too.

use super::super::seeds;
use super::priorities::TIMEOUT;
use super::standing_faults::Kind;
use super::{TICK, World};
use crate::store::raft::Log;

/// The member that needs a snapshot, and the election timeouts that the snapshot takes.
const RECEIVER: u64 = 5;
const SNAPSHOT_TIMEOUTS: u64 = 40;
/// What a throttled volume delivers in one tick.
const READ_RATE: u64 = 300 << 10;

/// Returns healthy clusters of five that 1 leads.
fn clusters() -> impl Iterator<Item = World> {
    seeds(2).map(|seed| {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::led_by_first(seed, 5);
        world.network.conditions.delay = (1, 1);
        // As in a real member, the memory lasts for seconds of ordinary writes.
        for member in world.members.values_mut() {
            member.unsynced_bytes_max = 1 << 20;
        }
        world
    })
}

impl World {
    /// Makes the leader's messages wait in a queue.
    fn fill_link(&mut self) {
        self.network.distances.insert(1, TICK);
    }

    /// Makes the leader read so much that each of its syncs takes this many ticks.
    fn fill_disk(&mut self, sync_ticks: u64) {
        self.members.get_mut(&1).unwrap().disk_read_rate = READ_RATE;
        self.begin_fault((Kind::SlowLog, 1));
        self.slow_sync = sync_ticks * TICK;
    }

    /// Ends the reads once the sync that waits behind them has finished.
    fn end_work(&mut self) {
        self.end_faults();
        self.leaders_during(self.slow_sync.div_ceil(TIMEOUT));
        self.members.get_mut(&1).unwrap().disk_read_rate = 0;
    }

    /// Lets the receiver fall behind the log, and runs until its snapshot is on its way.
    fn begin_snapshot(&mut self) {
        self.begin_fault((Kind::Down, RECEIVER));
        self.odds.flush = 1000;
        self.leaders_during(2);

        // Nothing is written while all clients happen to wait for the receiver.
        let last_index = self.members[&RECEIVER].disk.log.last_index();
        let deadline = self.now + 20 * TIMEOUT;
        while self.members[&1].disk.log.cut().0 <= last_index {
            assert!(self.now < deadline, "the leader's log is not compacted");
            self.step();
        }
        self.odds.flush = 0;

        self.start(RECEIVER);
        self.run_until_snapshot_is_sent();
    }

    fn run_until_snapshot_is_sent(&mut self) {
        self.snapshot_time = SNAPSHOT_TIMEOUTS * TIMEOUT;
        let deadline = self.now + 5 * TIMEOUT;
        self.counts.installs = 0;
        while self.counts.installs == 0 {
            assert!(self.now < deadline, "no snapshot is sent");
            self.step();
        }
    }

    /// Asserts that 1 leads until the receiver has its snapshot, and that it is sent only once.
    fn assert_snapshot_finishes(&mut self) {
        let index = self.members[&1].disk.state().0.index;
        let deadline = self.now + 2 * self.snapshot_time;
        loop {
            let receiver = &self.members[&RECEIVER];
            if !receiver.is_corrupt && receiver.disk.state().0.index >= index {
                break;
            }
            assert!(self.now < deadline, "the snapshot does not arrive");
            assert_eq!(self.leader(), Some(1));
            self.step();
        }
        assert_eq!(self.counts.installs, 1);
    }
}

/// A backup or a large list does this, and so does a catch-up from the log.
#[test]
fn full_link_moves_nothing() {
    for mut world in clusters() {
        world.fill_link();
        assert_eq!(world.leaders_during(40), [1]);
    }
}

/// Each restart opens a new connection, over which no round trip has been short yet.
#[test]
fn rolling_restart_behind_a_full_link_moves_nothing() {
    for mut world in clusters() {
        world.fill_link();
        for id in 2..=5 {
            world.begin_fault((Kind::Down, id));
            assert_eq!(world.leaders_during(1), [1]);
            world.start(id);
            assert_eq!(world.leaders_during(2), [1]);
        }
        assert_eq!(world.leaders_during(20), [1]);
    }
}

#[test]
fn member_that_was_near_once_does_not_attract_the_leadership() {
    for mut world in clusters() {
        world.leaders_during(1);
        world
            .network
            .distances
            .extend((1..=5).map(|id| (id, TICK / 2)));
        world.begin_fault((Kind::Down, 2));
        world.start(2);
        world.priorities.insert(2, 1);
        assert!(world.leaders_during(20).ends_with(&[2]));

        world.priorities.insert(2, 0);
        assert_eq!(world.leaders_during(40), [2]);
    }
}

/// The shorter syncs look like a slow disk, and the longer ones like a stall.
#[test]
fn disk_that_is_busy_with_reads_moves_nothing() {
    for sync_ticks in [3, 25] {
        for mut world in clusters() {
            world.fill_disk(sync_ticks);
            assert_eq!(world.leaders_during(20), [1], "{sync_ticks} ticks");
            assert!(world.serves_through(&[2, 3]));
            world.end_work();
            assert_eq!(world.leaders_during(15), [1], "after {sync_ticks} ticks");
        }
    }
}

#[test]
fn disk_that_stays_slow_after_the_reads_gives_way() {
    for mut world in clusters() {
        world.fill_disk(3);
        assert_eq!(world.leaders_during(5), [1]);
        world.members.get_mut(&1).unwrap().disk_read_rate = 0;
        assert_eq!(world.leaders_during(5).len(), 2);
    }
}

#[test]
fn busy_leader_gives_way_if_its_disk_is_stuck() {
    for kind in [Kind::StalledLog, Kind::HungRead] {
        for mut world in clusters() {
            world.members.get_mut(&1).unwrap().disk_read_rate = READ_RATE;
            world.begin_fault((kind, 1));
            assert_eq!(world.leaders_during(13).len(), 2, "{kind:?}");
        }
    }
}

#[test]
fn busy_leader_gives_way_if_its_log_fills_its_memory() {
    for mut world in clusters() {
        world.members.get_mut(&1).unwrap().unsynced_bytes_max = 1;
        world.fill_disk(3);
        assert_eq!(world.leaders_during(5).len(), 2);
    }
}

/// The disk delivers too little here to count as busy.
#[test]
fn snapshot_finishes_although_it_slows_the_link_or_the_disk() {
    let effects: [fn(&mut World); 2] = [World::fill_link, |world| {
        world.begin_fault((Kind::SlowLog, 1));
    }];
    for effect in effects {
        for mut world in clusters() {
            world.begin_snapshot();
            effect(&mut world);
            world.assert_snapshot_finishes();
        }
    }
}

#[test]
fn snapshot_for_a_repair_finishes_although_it_slows_the_disk() {
    for mut world in clusters() {
        world.begin_fault((Kind::CorruptState, RECEIVER));
        world.run_until_snapshot_is_sent();
        world.begin_fault((Kind::SlowLog, 1));
        world.assert_snapshot_finishes();
    }
}

#[test]
fn snapshot_finishes_although_it_breaks_the_other_connection_to_its_receiver() {
    for mut world in clusters() {
        world.begin_snapshot();
        world.network.split((&[1], &[RECEIVER]), false);
        assert_eq!(world.leaders_during(10), [1]);
        world.network.heal();
        world.assert_snapshot_finishes();
    }
}

#[test]
fn higher_priority_waits_for_a_snapshot() {
    for mut world in clusters() {
        world.begin_snapshot();
        world.priorities.insert(2, 1);
        world.assert_snapshot_finishes();
        assert!(world.leaders_during(10).ends_with(&[2]));
    }
}

#[test]
fn snapshot_that_cannot_finish_does_not_keep_the_leader_forever() {
    for is_receiver_down in [false, true] {
        for mut world in clusters() {
            world.rejects_snapshots = true;
            world.begin_snapshot();
            if is_receiver_down {
                world.begin_fault((Kind::Down, RECEIVER));
            }
            world.priorities.insert(2, 1);
            assert_eq!(world.leaders_during(SNAPSHOT_TIMEOUTS + 5), [1, 2]);
        }
    }
}

#[test]
fn snapshot_does_not_keep_a_leader_that_has_a_fault() {
    use Kind::*;
    for kind in [StalledLog, HungRead, FullDisk, CorruptState, CutLink] {
        for mut world in clusters() {
            world.begin_snapshot();
            world.begin_fault((kind, 1));
            assert_eq!(world.leaders_during(8).len(), 2, "{kind:?}");
        }
    }
}
