//! A model of a service and its followers, which checks every change that they make.

use crate::client::space::Space;
use crate::shard::balance::facts::{Facts, Measurements, Room, WriteSample};
use crate::shard::balance::journal::{Departure, Journal, Reason};
use crate::shard::balance::plan::{Goal, Obstacle, Rules, next_step, obstacle};
use crate::shard::balance::round::{BalanceEvent, Pace, instead_of_planning};
use crate::shard::balance::span::Span;
use crate::shard::balance::step::{Move, Step};
use crate::shard::config::{Configuration, Task};
use crate::shard::health::{Problem, ProblemKind, ServiceHealth};
use crate::shard::survey::Slice;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::{BTreeMap, BTreeSet};

const TICK_SECONDS: u64 = 30;
/// The size of a sample of the writes, and the writes per second that each of them stands for.
const SAMPLED_WRITES: usize = 200;
const WRITE_RATE: f64 = 5.0;

pub(super) fn key(number: u64) -> Bytes {
    format!("{number:08}").into()
}

/// What keeps the followers from working.
#[derive(Clone, Copy, PartialEq)]
enum Outage {
    GroupDown,
    /// The master does not say whether a restore is running.
    RestoreUnknown,
}

/// The memory of one process.
#[derive(Default)]
struct Follower {
    measurements: Measurements,
    last_number: Option<u64>,
    /// The time from which it measures the sizes again.
    survey_due: u64,
    /// A step between two of its changes, and the facts from which it was planned.
    unfinished: Option<(Step, Facts)>,
}

/// A move that has taken place.
pub(super) struct Moved {
    pub(super) step: Move,
    pub(super) time: u64,
    /// The keys that it has moved, and their real size.
    pub(super) keys: BTreeSet<Bytes>,
    pub(super) bytes: u64,
}

/// Chooses the key of the next write.
type Traffic = Box<dyn FnMut(&mut StdRng) -> u64>;

pub(super) struct World {
    pub(super) random: StdRng,
    /// The size of each key.
    pub(super) sizes: BTreeMap<Bytes, u64>,
    pub(super) known: Configuration,
    journal: Journal,
    pub(super) now: u64,
    pub(super) quotas: BTreeMap<String, u64>,
    /// Chooses the number of a key to write, or is `None` while no client writes.
    pub(super) traffic: Option<Traffic>,
    /// Whether followers are killed and groups go down.
    pub(super) has_faults: bool,
    outage: Option<Outage>,
    followers: Vec<Follower>,
    pub(super) moves: Vec<Moved>,
    /// The keys at which an operator has split.
    operators_splits: BTreeSet<Bytes>,
}

impl World {
    /// Returns a service with one group and no keys, and one or two followers.
    pub(super) fn new(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let followers = (0..random.random_range(1..=2)).map(|_| Follower::default());
        let mut world = Self {
            followers: followers.collect(),
            has_faults: random.random_ratio(2, 3),
            random,
            sizes: BTreeMap::new(),
            known: Configuration::default(),
            journal: Journal::default(),
            now: 1_800_000_000,
            quotas: BTreeMap::new(),
            traffic: None,
            outage: None,
            moves: Vec::new(),
            operators_splits: BTreeSet::new(),
        };
        world.join("a");
        world
    }

    /// Stores a key of a random size, which is 1 MiB on average.
    pub(super) fn put(&mut self, number: u64) {
        let bytes = self.random.random_range(1..2 << 20);
        self.sizes.insert(key(number), bytes);
    }

    pub(super) fn group_bytes(&self) -> BTreeMap<String, u64> {
        let mut groups =
            BTreeMap::from_iter(self.known.groups.keys().map(|name| (name.clone(), 0)));
        for (key, bytes) in &self.sizes {
            *groups.get_mut(self.owner(key)).unwrap() += bytes;
        }
        groups
    }

    pub(super) fn owner(&self, key: &[u8]) -> &str {
        &self.known.partition_of(key).unwrap().group
    }

    /// Runs an operator's change, after any that a killed follower has left.
    fn change(&mut self, derive_next: impl FnOnce(&Configuration) -> Configuration) {
        self.finish_change();
        self.known = derive_next(&self.known);
        self.finish_change();
    }

    fn finish_change(&mut self) {
        if self.known.change.is_some() {
            self.known = self.known.completed().unwrap();
        }
    }

    pub(super) fn join(&mut self, name: &str) {
        self.change(|known| known.joined(name, Vec::new()).unwrap());
    }

    /// Splits as an operator, unless a partition starts at that key.
    pub(super) fn split(&mut self, at: &Bytes) {
        self.finish_change();
        if let Ok(next) = self.known.split(at) {
            self.change(|_| next);
            self.operators_splits.insert(at.clone());
        }
    }

    /// Declares the partition that has this key.
    pub(super) fn declare(&mut self, key: &[u8]) {
        let id = self.known.partition_of(key).unwrap().id;
        self.change(|known| {
            let next =
                known.declared(|partition| Some(partition.id == id).max(partition.is_atomic));
            next.unwrap()
        });
    }

    /// Moves the partition that has this key as an operator, unless it is already there.
    pub(super) fn place(&mut self, key: &[u8], to: &str) {
        self.finish_change();
        let known = self.known.clone();
        let (partition, end) = known.find(known.partition_of(key).unwrap().id).unwrap();
        let Ok(next) = known.moved(partition.id, to) else {
            return;
        };

        let step = Move {
            span: Span::of((partition, end)),
            from: partition.group.clone(),
            to: to.to_owned(),
            bytes: 0,
            splits: 0,
            reason: Reason::Operator,
        };
        self.journal.note_departure(Departure {
            span: step.span.clone(),
            from: step.from.clone(),
            reason: step.reason,
            time: self.now,
        });
        self.record(step);
        self.change(|_| next);
    }

    /// Does what `shard leave` does.
    pub(super) fn leave(&mut self, name: &str) {
        assert_eq!(self.pursue(Goal::Drain(name.to_owned())), None);
        self.known = self.known.left(name).unwrap();
    }

    /// Takes all steps toward a goal, and returns what keeps them from reaching it.
    pub(super) fn pursue(&mut self, goal: Goal) -> Option<Obstacle> {
        self.finish_change();
        let rules = Rules {
            goal,
            move_bytes_max: 256 << 20,
            gap_bytes_min: 0,
        };
        let mut facts = self.recorded_facts();
        facts.room = self.room();
        let slices = self.survey();
        facts.points = Measurements {
            slices,
            ..Measurements::default()
        }
        .points();

        while let Some(step) = next_step(&facts, &rules) {
            assert!(
                facts.known.number < self.known.number + 1000,
                "no end: {step}"
            );
            step.predict(&mut facts).unwrap();
            if let Step::Move(step) = step {
                self.record(step);
            }
        }
        self.known = facts.known.clone();
        self.journal = facts.journal.clone();
        obstacle(&facts, &rules)
    }

    /// Lets half a minute pass, in which each follower has one round.
    pub(super) fn tick(&mut self) {
        self.now += TICK_SECONDS;
        self.outage = match self.random.random_range(0..20) {
            _ if !self.has_faults => None,
            0 => Some(Outage::GroupDown),
            1 => Some(Outage::RestoreUnknown),
            2..10 => None,
            _ => self.outage,
        };

        for index in 0..self.followers.len() {
            let mut follower = std::mem::take(&mut self.followers[index]);
            if follower.unfinished.is_none() {
                follower.unfinished = self.decide(&mut follower);
            }
            self.act(&mut follower);
            self.followers[index] = follower;
        }
    }

    pub(super) fn run(&mut self, ticks: usize) {
        (0..ticks).for_each(|_| self.tick());
    }

    fn recorded_facts(&self) -> Facts {
        Facts {
            known: self.known.clone(),
            journal: self.journal.clone(),
            now: self.now,
            ..Facts::default()
        }
    }

    fn room(&self) -> BTreeMap<String, Room> {
        let mut room = BTreeMap::new();
        for (name, used) in self.group_bytes() {
            if let Some(&quota) = self.quotas.get(&name) {
                room.insert(name, Room::of(&Space { used, quota }));
            }
        }
        room
    }

    fn health(&self) -> ServiceHealth {
        let mut health = ServiceHealth {
            // Only a killed process leaves a change unfinished here.
            stuck_change: self.known.task().cloned(),
            restores: (self.outage != Some(Outage::RestoreUnknown)).then(Vec::new),
            ..ServiceHealth::default()
        };
        if self.outage == Some(Outage::GroupDown) {
            let problem = Problem {
                kind: ProblemKind::Down,
                message: "group a is down".to_owned(),
            };
            health.problems.insert("a".to_owned(), problem);
        }
        health
    }

    /// Returns the sizes, each with an error of up to a tenth.
    fn survey(&mut self) -> Vec<Slice> {
        let slices = self.sizes.iter().map(|(key, bytes)| Slice {
            start: key.clone(),
            keys: 1,
            bytes: bytes * self.random.random_range(90..=110) / 100,
        });
        slices.collect()
    }

    pub(super) fn sample(&mut self) -> WriteSample {
        let Some(traffic) = &mut self.traffic else {
            return Vec::new();
        };
        let writes = (0..SAMPLED_WRITES).map(|_| (key(traffic(&mut self.random)), WRITE_RATE));
        writes.collect()
    }

    fn decide(&mut self, follower: &mut Follower) -> Option<(Step, Facts)> {
        let mut facts = self.recorded_facts();
        let last_number = follower.last_number.replace(self.known.number);
        match instead_of_planning(&facts, &self.health(), last_number) {
            Some(BalanceEvent::Resuming) => {
                self.finish_change();
                follower.last_number = None;
                return None;
            }
            Some(_) => return None,
            None => assert!(self.outage.is_none() && self.known.change.is_none()),
        }

        follower.measurements.add_sample(self.sample());
        if follower.survey_due <= self.now {
            follower.measurements.slices = self.survey();
            follower.survey_due = self.now + self.random.random_range(1..=4) * TICK_SECONDS;
        }
        facts.points = follower.measurements.points();
        facts.room = self.room();

        let step = next_step(&facts, &Pace::default().rules())?;
        Some((step, facts))
    }

    /// Runs the changes of a follower's step. It may pause or be killed among them.
    fn act(&mut self, follower: &mut Follower) {
        let Some((step, mut facts)) = follower.unfinished.take() else {
            return;
        };
        while facts.known.number == self.known.number
            && let Some(next) = step.next_change(&mut facts).unwrap()
        {
            self.check(&step, &next, facts.now);
            self.known = next;
            self.journal = facts.journal.clone();
            if self.has_faults && self.random.random_ratio(1, 10) {
                *follower = Follower::default();
                return;
            }

            self.finish_change();
            facts.known = self.known.clone();
            follower.last_number = Some(self.known.number);
            if self.random.random_ratio(1, 10) {
                follower.unfinished = Some((step, facts));
                return;
            }
        }
    }

    /// Asserts that a follower may start the change of `next`, which it has planned at `time`.
    fn check(&mut self, step: &Step, next: &Configuration, time: u64) {
        match (next.task().unwrap(), step) {
            (Task::Split { partition, .. }, _) => {
                let (partition, _) = self.known.find(*partition).unwrap();
                assert_eq!(partition.is_atomic, Some(false), "{step}");
            }
            (Task::Merge { next, .. }, _) => {
                let (next, _) = self.known.find(*next).unwrap();
                assert!(!self.operators_splits.contains(&next.start), "{step}");
            }
            (_, Step::Move(step)) => self.check_move(step, time),
            (task, _) => panic!("{task}"),
        }
    }

    fn check_move(&mut self, step: &Move, time: u64) {
        let used = self.group_bytes()[&step.to];
        self.record(step.clone());
        let (moved, earlier) = self.moves.split_last_mut().unwrap();
        moved.time = time;

        if let Some(quota) = self.quotas.get(&step.to) {
            assert!(used + moved.bytes <= quota / 100 * 80, "{step:?}");
        }
        for earlier in earlier {
            let is_return = earlier.step.from == step.to && earlier.step.span.overlaps(&step.span);
            let is_soon = time - earlier.time < earlier.step.reason.hold_seconds();
            assert!(
                !(is_return && is_soon),
                "{step:?} undoes {:?}",
                earlier.step
            );
        }
    }

    fn record(&mut self, step: Move) {
        let mut moved = Moved {
            step,
            time: self.now,
            keys: BTreeSet::new(),
            bytes: 0,
        };
        for (key, bytes) in self.sizes.range(moved.step.span.start.clone()..) {
            if moved.step.span.ends_after(key) {
                moved.keys.insert(key.clone());
                moved.bytes += bytes;
            }
        }
        if crate::support::seed::is_replay() {
            println!("{}: {}", self.now, Step::Move(moved.step.clone()));
        }
        self.moves.push(moved);
    }
}
