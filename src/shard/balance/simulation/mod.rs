//! A deterministic simulation of `shard balance --follow` on different days. It runs the follower's
//! own plan and its decision to wait.
//!
//! On any day, two followers may run, with outdated and inexact sizes. They may be killed within a
//! change, and groups may go down. `world` checks each change, and each day must end at rest.
//!
//! `KVTOOL_TEST_SEEDS=1000` runs more seeds, and `KVTOOL_TEST_SEED=17` prints the moves of one.

mod world;

use super::journal::Reason;
use super::plan::{Goal, Obstacle};
use crate::support::seed;
use rand::RngExt;
use std::ops::Range;
use world::{World, key};

const SEEDS: u64 = 8;
/// The keys are numbered in steps of this size, which leaves room for new ones between them.
const SPACING: u64 = 100;
const KEYS: u64 = 400;
const GROUPS: [&str; 5] = ["a", "b", "c", "d", "e"];
const DAY_SECONDS: u64 = 24 * 60 * 60;
/// The service is at rest if nothing has changed for this many ticks, which outlast a hold of ten
/// minutes.
const REST_TICKS: usize = 25;
const TICKS_MAX: usize = 400;

/// Runs a day for each seed. It starts with 400 MiB in one group.
fn simulate(day: impl Fn(&mut World)) {
    for seed in seed::seeds(SEEDS) {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::new(seed);
        (0..KEYS).for_each(|number| world.put(SPACING * number));
        day(&mut world);
    }
}

impl World {
    fn write_evenly(&mut self, keys: Range<u64>) {
        self.traffic = Some(Box::new(move |random| {
            SPACING * random.random_range(keys.clone())
        }));
    }

    /// Adds one to four groups, and waits until they have their share.
    fn spread(&mut self) {
        for name in &GROUPS[1..self.random.random_range(2..=GROUPS.len())] {
            self.join(name);
        }
        self.come_to_rest();
        self.assert_even();
        self.moves.clear();
    }

    /// Ends the faults, and runs until the followers change nothing any more.
    fn come_to_rest(&mut self) {
        let had_faults = self.has_faults;
        let mut quiet_ticks = 0;
        for tick in 0..TICKS_MAX {
            self.has_faults = had_faults && tick < REST_TICKS;
            let number = self.known.number;
            self.tick();
            let is_quiet = !self.has_faults && self.known.number == number;
            quiet_ticks = if is_quiet { quiet_ticks + 1 } else { 0 };
            if quiet_ticks == REST_TICKS {
                assert_eq!(self.known.change, None);
                self.has_faults = had_faults;
                return;
            }
        }
        panic!("no rest: {:?}", self.group_bytes());
    }

    fn assert_even(&self) {
        let sizes = self.group_bytes();
        let (smallest, largest) = (sizes.values().min().unwrap(), sizes.values().max().unwrap());
        assert!(100 * largest <= 115 * smallest, "{sizes:?}");
    }

    fn moved_bytes(&self) -> u64 {
        self.moves.iter().map(|moved| moved.bytes).sum()
    }

    /// Asserts that no key has ever returned to a group.
    fn assert_no_return(&self) {
        for (index, later) in self.moves.iter().enumerate() {
            for earlier in &self.moves[..index] {
                let is_return = earlier.step.from == later.step.to;
                let is_same = !earlier.keys.is_disjoint(&later.keys);
                assert!(
                    !(is_return && is_same),
                    "{:?} undoes {:?}",
                    later.step,
                    earlier.step
                );
            }
        }
    }

    /// Returns the share of the writes that the busiest group takes.
    fn busiest_share(&mut self) -> f64 {
        let writes = Vec::from_iter((0..10).flat_map(|_| self.sample()));
        let count = |name: &String| {
            writes
                .iter()
                .filter(|(key, _)| self.owner(key) == name)
                .count()
        };
        self.known.groups.keys().map(count).max().unwrap() as f64 / writes.len() as f64
    }
}

#[test]
fn healthy_days_change_nothing() {
    simulate(|world| {
        world.write_evenly(0..KEYS);
        world.spread();

        // The values change, but their sizes stay alike.
        world.now += 2 * DAY_SECONDS;
        for _ in 0..40 {
            let number = world.random.random_range(0..KEYS);
            let size = world.sizes.get_mut(&key(SPACING * number)).unwrap();
            *size = *size * world.random.random_range(90..=110) / 100;
            world.tick();
        }
        assert_eq!(world.moved_bytes(), 0);
    });
}

#[test]
fn groups_join_and_leave_with_little_more_than_the_necessary_moves() {
    simulate(|world| {
        let total: u64 = world.sizes.values().sum();
        world.write_evenly(0..KEYS);
        world.join("b");
        let delay = world.random.random_range(0..3);
        world.run(delay);
        world.join("c");
        world.come_to_rest();
        world.assert_even();
        world.assert_no_return();
        assert!(100 * world.moved_bytes() <= 130 * total * 2 / 3);
        assert!(world.known.partitions.len() <= 6, "{:?}", world.known);

        let name = GROUPS[world.random.random_range(0..3)];
        let necessary = world.group_bytes()[name];
        world.moves.clear();
        world.leave(name);
        world.assert_even();
        world.come_to_rest();
        assert_eq!(world.moved_bytes(), necessary);
    });
}

#[test]
fn growing_data_stays_even() {
    simulate(|world| {
        world.spread();
        let first = world.random.random_range(0..KEYS);
        let busy = first..first + world.random.random_range(10..KEYS);
        let before: u64 = world.sizes.values().sum();
        for _ in 0..400 {
            let number = world
                .random
                .random_range(SPACING * busy.start..SPACING * busy.end);
            world.put(number);
            if world.random.random_ratio(1, 10) {
                world.tick();
            }
        }
        world.come_to_rest();
        world.assert_even();
        assert!(world.moved_bytes() <= world.sizes.values().sum::<u64>() - before / 2);
    });
}

#[test]
fn shrinking_data_stays_even_and_ends_in_one_partition() {
    simulate(|world| {
        world.spread();
        let first = world.random.random_range(0..KEYS * 2 / 3);
        for number in first..first + KEYS / 3 {
            world.sizes.remove(&key(SPACING * number));
            if number % 10 == 0 {
                world.tick();
            }
        }
        world.come_to_rest();
        world.assert_even();

        world.sizes.clear();
        world.come_to_rest();
        assert_eq!(world.known.partitions.len(), 1);
    });
}

#[test]
fn sequential_keys_are_spread_by_size_alone() {
    simulate(|world| {
        world.spread();
        let mut next = SPACING * KEYS;
        let before: u64 = world.sizes.values().sum();
        for _ in 0..60 {
            let newest = next..next + 6 * SPACING;
            newest
                .clone()
                .step_by(SPACING as usize)
                .for_each(|number| world.put(number));
            next = newest.end;
            world.traffic = Some(Box::new(move |random| random.random_range(newest.clone())));
            world.tick();
        }
        assert!(
            world
                .moves
                .iter()
                .all(|moved| moved.step.reason != Reason::Writes)
        );

        world.traffic = None;
        world.come_to_rest();
        world.assert_even();
        world.assert_no_return();
        let growth = world.sizes.values().sum::<u64>() - before;
        assert!(100 * world.moved_bytes() <= 130 * growth);
    });
}

#[test]
fn one_hot_key_moves_at_most_once() {
    simulate(|world| {
        world.spread();
        let hot = SPACING * world.random.random_range(0..KEYS);
        let percent = world.random.random_range(60..=100);
        world.traffic = Some(Box::new(move |random| {
            if random.random_ratio(percent, 100) {
                return hot;
            }
            SPACING * random.random_range(0..KEYS)
        }));
        for _ in 0..3 {
            world.come_to_rest();
            world.now += 2 * DAY_SECONDS;
        }

        world.assert_even();
        let of_hot_key = world
            .moves
            .iter()
            .filter(|moved| moved.keys.contains(&key(hot)));
        assert!(of_hot_key.count() <= 1);
        assert!(percent < 95 || world.moves.is_empty());
    });
}

#[test]
fn hot_range_stays_spread_although_it_is_quiet_at_night() {
    simulate(|world| {
        world.spread();
        let first = world.random.random_range(0..KEYS - 60);
        let hot = first..first + world.random.random_range(2..60);
        // Counters take many writes, but are small enough to be merged away.
        if world.random.random() {
            for number in hot.clone() {
                world.sizes.insert(key(SPACING * number), 100);
            }
            world.come_to_rest();
            world.moves.clear();
        }

        for _ in 0..3 {
            world.write_evenly(hot.clone());
            world.come_to_rest();
            assert!(world.busiest_share() < 0.7);

            world.traffic = None;
            world.now += 2 * DAY_SECONDS;
            world.come_to_rest();
            world.assert_even();
        }
        world.assert_no_return();
    });
}

#[test]
fn sizes_are_not_evened_out_by_overloading_a_group() {
    simulate(|world| {
        // Half of the keys are idle and must stay whole. Each group takes half of the writes.
        world.split(&key(SPACING * KEYS / 2));
        world.declare(&key(0));
        let last_quarter = key(SPACING * KEYS * 3 / 4);
        world.split(&last_quarter);
        world.join("b");
        world.place(&last_quarter, "b");

        world.write_evenly(KEYS / 2..KEYS);
        world.come_to_rest();
        assert!(world.busiest_share() < 0.6);
        assert!(
            world
                .moves
                .iter()
                .all(|moved| moved.step.reason != Reason::Writes)
        );
    });
}

#[test]
fn operators_splits_and_moves_are_kept() {
    simulate(|world| {
        let declared = SPACING * world.random.random_range(1..KEYS - 20);
        world.split(&key(declared));
        world.split(&key(declared + 20 * SPACING));
        world.declare(&key(declared));
        world.write_evenly(0..KEYS);
        world.spread();

        // The world checks that no follower undoes any of this.
        for _ in 0..6 {
            let at = key(SPACING * world.random.random_range(0..KEYS));
            world.split(&at);
            let to = GROUPS[world.random.random_range(0..world.known.groups.len())];
            world.place(&at, to);
            let ticks = world.random.random_range(0..8);
            world.run(ticks);
        }
        world.come_to_rest();

        world.now += DAY_SECONDS;
        world.come_to_rest();
        world.assert_even();
    });
}

#[test]
fn plain_balance_and_leave_end_whatever_the_partitions_are() {
    simulate(|world| {
        GROUPS[1..].iter().for_each(|name| world.join(name));
        for _ in 0..world.random.random_range(0..20) {
            let at = key(SPACING * world.random.random_range(0..KEYS + 50));
            world.split(&at);
            let to = GROUPS[world.random.random_range(0..GROUPS.len())];
            world.place(&at, to);
            if world.random.random_ratio(1, 3) {
                world.declare(&at);
            }
        }

        match world.pursue(Goal::Even) {
            None => world.assert_even(),
            Some(obstacle) => assert!(matches!(obstacle, Obstacle::Declared { .. })),
        }
        world.leave("a");
        world.sizes.retain(|key, _| key.ends_with(b"7700"));
        world.pursue(Goal::Even);
    });
}

#[test]
fn small_quota_is_not_filled() {
    simulate(|world| {
        let quota = world.random.random_range(25 << 20..125 << 20);
        world.join("b");
        world.join("c");
        world.quotas.insert("b".to_owned(), quota);
        world.come_to_rest();

        let sizes = world.group_bytes();
        assert!((1..=quota).contains(&sizes["b"]), "{sizes:?}");
        assert!(
            100 * sizes["a"].abs_diff(sizes["c"]) < 15 * sizes["c"],
            "{sizes:?}"
        );
    });
}

#[test]
fn group_leaves_if_its_keys_fit_and_otherwise_spares_the_reserves() {
    simulate(|world| {
        let total: u64 = world.sizes.values().sum();
        // One group takes a whole partition, or several share the keys.
        let others = &GROUPS[1..world.random.random_range(2..=GROUPS.len())];
        others.iter().for_each(|name| world.join(name));
        let is_whole = others.len() == 1 && world.random.random();
        if is_whole {
            world.declare(&key(0));
        }
        let set_quotas = |world: &mut World, percent: u64| {
            let quota = total * percent / 100 / others.len() as u64;
            for name in others {
                world.quotas.insert((*name).to_owned(), quota);
            }
            quota
        };

        let too_small = if is_whole { 100..210 } else { 30..100 };
        let percent = world.random.random_range(too_small);
        let quota = set_quotas(world, percent);
        let obstacle = world.pursue(Goal::Drain("a".to_owned()));
        assert!(matches!(obstacle, Some(Obstacle::Quota { .. })));
        let sizes = world.group_bytes();
        let has_reserve = |name: &&str| sizes[*name] <= quota / 100 * 82;
        assert!(others.iter().all(has_reserve), "{sizes:?}");

        let enough = if is_whole { 230..250 } else { 140..240 };
        let percent = world.random.random_range(enough);
        let quota = set_quotas(world, percent);
        world.leave("a");
        let sizes = world.group_bytes();
        assert!(sizes.values().all(|bytes| *bytes < quota), "{sizes:?}");
    });
}

#[test]
fn leaving_group_takes_no_reserve_while_another_group_has_room() {
    simulate(|world| {
        let total: u64 = world.sizes.values().sum();
        world.declare(&key(0));
        world.join("b");
        world.join("c");
        world.quotas.insert("b".to_owned(), total / 5 * 12);
        world.leave("a");
        assert_eq!(world.group_bytes()["b"], 0);
    });
}
