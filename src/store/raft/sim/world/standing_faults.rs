//! Demands progress while one or two faults stand, and after they have ended.
//!
//! If a quorum of members have good disks and reach each other, such a quorum must serve reads and
//! writes. Each seed selects one scenario, and consecutive seeds go through all of them.

use super::super::member::Sabotage;
use super::priorities::TIMEOUT;
use super::{TICK, World};
use crate::store::raft::quorum;
use crate::support::seed::{is_replay, seeds};
use Kind::*;
use std::time::Duration;

/// The election timeouts after which a cluster must have adapted to its faults.
const ADAPTATION_TIMEOUTS: u64 = 10;
/// The election timeouts within which each member of a quorum must then serve a read and a write.
const SERVICE_TIMEOUTS: u64 = 10;
/// A prime, by which consecutive seeds are spread over the scenarios.
const STRIDE: u64 = 7919;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    HungRead,
    SlowLog,
    StalledLog,
    StalledState,
    FullDisk,
    CorruptState,
    Down,
    Isolated,
    Distant,
    /// The link to the next member is cut.
    CutLink,
    /// The member's messages to the next one are lost.
    OneWayLink,
}

const KINDS: [Kind; 11] = [
    HungRead,
    SlowLog,
    StalledLog,
    StalledState,
    FullDisk,
    CorruptState,
    Down,
    Isolated,
    Distant,
    CutLink,
    OneWayLink,
];

/// The faults of a cluster that 1 leads, each with its member. Two equal faults are one.
#[derive(Debug, Clone, Copy)]
struct Scenario {
    size: u64,
    faults: [(Kind, u64); 2],
}

impl Scenario {
    fn all() -> Vec<Self> {
        let faults = Vec::from_iter((1..=3).flat_map(|id| KINDS.map(|kind| (kind, id))));
        let mut all = Vec::new();
        for (position, first) in faults.iter().enumerate() {
            for second in &faults[position..] {
                let faults = [*first, *second];
                all.extend([3, 5].map(|size| Self { size, faults }));
            }
        }
        all
    }

    fn has(self, id: u64, kinds: &[Kind]) -> bool {
        kinds.iter().any(|kind| self.faults.contains(&(*kind, id)))
    }

    /// Returns the smallest quorums whose members have good disks and reach each other.
    fn sound_quorums(self, world: &World) -> Vec<Vec<u64>> {
        let unsound = [
            HungRead,
            SlowLog,
            StalledLog,
            StalledState,
            FullDisk,
            CorruptState,
            Down,
        ];
        let members_of =
            |bits: u64| Vec::from_iter((1..=self.size).filter(|id| bits & (1 << (id - 1)) != 0));
        let mut quorums = Vec::from_iter((0..1 << self.size).map(members_of));
        quorums.retain(|members| {
            let reaches_all = |id| {
                members
                    .iter()
                    .all(|other| world.network.connects(id, *other))
            };
            members.len() == quorum(self.size as usize)
                && members
                    .iter()
                    .all(|id| !self.has(*id, &unsound) && reaches_all(*id))
        });
        quorums
    }
}

impl World {
    /// Returns a cluster without faults, which 1 leads although all priorities are equal.
    pub(super) fn led_by_first(seed: u64, size: u64) -> Self {
        let mut world = Self::new(seed, size, Sabotage::None);
        world.give_leadership_to_first();
        world
    }

    /// Ends the random faults, and makes 1 the leader of members with equal priorities.
    pub(super) fn give_leadership_to_first(&mut self) {
        self.is_verbose = is_replay();
        let ids = self.members.keys();
        self.priorities = ids.map(|id| (*id, i64::from(*id == 1))).collect();
        self.stop_faults();
        // The simulated disk completes a snapshot even while it stalls.
        self.odds.flush = 0;

        while self.leaders_during(1) != [1] {
            assert!(self.now < 100 * TIMEOUT, "1 does not become the leader");
        }
        self.priorities.insert(1, 0);
        self.leaders_during(1);
    }

    pub(super) fn begin_fault(&mut self, (kind, id): (Kind, u64)) {
        let others = Vec::from_iter(self.members.keys().copied().filter(|other| *other != id));
        let member = self.members.get_mut(&id).unwrap();
        match kind {
            SlowLog => self.slow.extend([(id, u64::MAX)]),
            StalledLog => self.stalled.extend([(id, u64::MAX)]),
            StalledState => member.is_state_stalled = true,
            HungRead => member.read_hangs_since = Some(Duration::from_millis(self.now)),
            FullDisk => member.is_full = true,
            CorruptState => member.corrupt(),
            Down => member.crash(&mut self.random),
            Isolated => self.network.split((&[id], &others), false),
            Distant => self.network.distances.extend([(id, TICK / 2)]),
            CutLink | OneWayLink => self
                .network
                .split((&[id], &[id % 3 + 1]), kind == OneWayLink),
        }
    }

    pub(super) fn end_faults(&mut self) {
        self.stop_faults();
        self.network.distances.clear();
        for member in self.members.values_mut() {
            member.is_state_stalled = false;
            member.is_full = false;
            member.read_hangs_since = None;
        }
    }

    /// Sends all clients to each of these members in turn. Returns whether each has served them.
    pub(super) fn serves_through(&mut self, members: &[u64]) -> bool {
        members.iter().all(|id| {
            let start = self.now;
            while self.last_read.get(id).min(self.last_write.get(id)) <= Some(&start) {
                if self.now > start + SERVICE_TIMEOUTS * TIMEOUT {
                    return false;
                }
                self.clients
                    .iter_mut()
                    .for_each(|client| client.target = Some(*id));
                self.step();
            }
            true
        })
    }
}

#[test]
fn sound_quorum_serves_while_faults_stand() {
    let all = Scenario::all();
    assert_eq!(all.len(), 1122, "`.ci/soak` needs one seed for each");
    let mut failures = Vec::new();
    for seed in seeds(40) {
        let scenario = all[(seed.wrapping_mul(STRIDE) % all.len() as u64) as usize];
        let name = format!("KVTOOL_TEST_SEED={seed} {scenario:?}");
        println!("{name}");
        let mut world = World::led_by_first(seed, scenario.size);
        for fault in scenario.faults {
            world.begin_fault(fault);
        }
        world.leaders_during(ADAPTATION_TIMEOUTS);
        let quorums = scenario.sound_quorums(&world);
        let serves = quorums.iter().any(|members| world.serves_through(members));
        if !quorums.is_empty() && !serves {
            failures.push(format!("{name}: no progress under {:?}", world.leader()));
        }
        let leader = world.leader();
        if !quorums.is_empty() && leader.is_some_and(|id| scenario.has(id, &[HungRead])) {
            failures.push(format!("{name}: the leader cannot evaluate writes"));
        }
        // The slowest rules may still move the leadership once.
        let leaders = world.leaders_during(ADAPTATION_TIMEOUTS);
        if !quorums.is_empty() && leaders.len() > 2 {
            failures.push(format!("{name}: the leadership flaps: {leaders:?}"));
        }
        world.end_faults();
        if !world.serves_through(&Vec::from_iter(1..=scenario.size)) {
            failures.push(format!("{name}: no progress after the faults"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
