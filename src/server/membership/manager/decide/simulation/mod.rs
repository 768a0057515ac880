//! A deterministic simulation of servers with `--cluster-size` on their worst day. It runs the
//! manager's own decisions, and asserts the rules of ADR 45 after every step.
//!
//! - `store`: a model of a member's log and state.
//! - `raft`: a model of elections and replication.
//! - `servers`: what the manager and the backup do.
//! - `operator`: the commands of an operator who follows the advice, with or without care.
//! - `network`: partitions, one-way links and refused handshakes.
//! - `scenes`: fixed orders of events, with the side that must win.
//! - `clients`: the revisions and writes that clients remember.
//!
//! This file has the faults. `KVTOOL_TEST_SEEDS=10000` runs more seeds, and `KVTOOL_TEST_SEED=17` prints
//! the steps of one.

mod clients;
mod network;
mod operator;
mod raft;
mod scenes;
mod servers;
mod store;

use super::phase::{Event, Phase};
use crate::server::settings::membership::Server;
use crate::store::raft::Generation;
use crate::store::raft::running::liveness::Liveness;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeSet;
use store::{Revisions, Store, Writes};

const SEEDS: u64 = 300;
const FAULTS: usize = 12;
/// The most rounds that a cluster may take to form, or to recover once the faults have ended.
const ROUNDS_MAX: usize = 150;

#[derive(Clone, Default)]
struct Disk {
    store: Option<Store>,
    replaced: Vec<Store>,
}

#[derive(Clone, Default)]
enum Process {
    #[default]
    Down,
    /// Announces this member ID, and may have built a store from the archive.
    Waiting(u64, Option<Box<Store>>),
    /// Asks whether its member may start.
    Stopped,
    Running(Running),
}

#[derive(Clone, Default)]
struct Running {
    leader: Option<usize>,
    /// The newest entry that the manager has found to be committed on another server.
    least: (u64, u64),
    /// The last committed entry of a server that has been ahead of this one, and the writes up to it.
    seen: ((u64, u64), Writes),
}

#[derive(Clone, Default)]
struct Host {
    process: Process,
    phase: Phase,
    liveness: Liveness,
    /// Whether a firewall drops the connections that this host opens.
    cannot_dial: bool,
    /// Whether its certificate has expired, so that all handshakes fail.
    is_expired: bool,
    disk: Disk,
    /// The real volume, while it is not mounted.
    unmounted: Option<Disk>,
    old_copy: Option<Disk>,
    size: usize,
    /// Hosts with different numbers cannot reach each other.
    network: u8,
    /// The host to which this one's name leads.
    address: usize,
}

#[derive(Clone)]
struct Archive {
    cluster: u64,
    generation: Generation,
    writes: Writes,
    revisions: Revisions,
    written_ms: i64,
}

#[derive(Clone)]
struct World {
    random: SmallRng,
    is_verbose: bool,
    now_ms: i64,
    servers: &'static [Server],
    hosts: Vec<Host>,
    has_restore_from: bool,
    archive: Option<Archive>,
    is_archive_missing: bool,
    is_archive_slow: bool,
    /// The writes that the backup leaves out, because it lacks `--all-tenants`.
    unarchived: Writes,
    clients: clients::Clients,
    writes: u32,
    /// The last command that a server has advised, which the operator may run much later.
    advice: Option<(usize, super::recovery::Keep)>,
    /// The writes that the operator has given up.
    released: Writes,
    events: BTreeSet<&'static str>,
}

impl World {
    /// Returns a cluster that has formed with `size` of `listed` servers.
    fn formed(listed: usize, size: usize) -> Self {
        let server = |number| Server {
            name: format!("m{number}"),
            urls: vec![format!("m{number}")],
        };
        let host = |address| Host {
            size,
            address,
            ..Host::default()
        };
        let mut world = Self {
            random: SmallRng::seed_from_u64(0),
            is_verbose: false,
            now_ms: 0,
            servers: Vec::from_iter((0..listed).map(server)).leak(),
            hosts: (0..listed).map(host).collect(),
            has_restore_from: false,
            archive: None,
            is_archive_missing: false,
            is_archive_slow: false,
            unarchived: 0,
            clients: clients::Clients::default(),
            writes: 0,
            advice: None,
            released: 0,
            events: BTreeSet::new(),
        };
        world.recover(size);
        world
    }

    fn note(&mut self, host: usize, event: &'static str) {
        self.events.insert(event);
        if self.is_verbose {
            println!("m{host}: {event}");
            for (number, host) in self.hosts.iter().enumerate() {
                let store = host.disk.store.as_ref().map(Store::describe);
                println!(
                    "    m{number} net {} {}",
                    host.network,
                    store.unwrap_or_default()
                );
            }
        }
    }

    fn advance(&mut self, number: usize, events: &[Event]) {
        let phase = &mut self.hosts[number].phase;
        *phase = events.iter().copied().fold(*phase, Phase::after);
    }

    fn any_host(&mut self) -> usize {
        self.random.random_range(0..self.hosts.len())
    }

    /// Applies one fault to each of a random set of hosts.
    fn fault(&mut self, spares_disks: bool) {
        let kinds = if spares_disks { 8..19 } else { 0..19 };
        let (kind, chosen) = (self.random.random_range(kinds), self.random.random::<u8>());
        let count = self.hosts.len();
        for number in (0..count).filter(|it| chosen >> it & 1 == 1) {
            let (other, coin) = (self.any_host(), self.random.random_bool(0.5));
            let host = &mut self.hosts[number];
            let event = match kind {
                0 | 1 => {
                    (host.process, host.disk) = (Process::Down, Disk::default());
                    "loses its disk"
                }
                2 | 3 => {
                    host.old_copy = Some(host.disk.clone());
                    "is copied"
                }
                4 | 5 if host.old_copy.is_some() => {
                    (host.process, host.disk) = (Process::Down, host.old_copy.clone().unwrap());
                    "gets an old copy"
                }
                6 if host.unmounted.is_none() => {
                    host.unmounted = Some(std::mem::take(&mut host.disk));
                    host.process = Process::Down;
                    "lacks its volume"
                }
                6 | 7 if host.unmounted.is_some() => {
                    self.mount(number);
                    continue;
                }
                8 | 9 => {
                    host.network ^= 1;
                    "changes its side of the partition"
                }
                10 => {
                    host.address = if coin { other } else { number };
                    "has a name that may be stale"
                }
                11 if !spares_disks => {
                    host.size = other + 1;
                    "gets another size"
                }
                12 => {
                    self.is_archive_missing = coin;
                    self.drill();
                    continue;
                }
                13 => {
                    host.cannot_dial = coin;
                    "may be unable to open connections"
                }
                14 => {
                    host.is_expired = coin;
                    "has a certificate that may have expired"
                }
                15 => {
                    self.is_archive_slow = coin;
                    continue;
                }
                _ => {
                    host.process = Process::Down;
                    "crashes"
                }
            };
            self.note(number, event);
        }
    }

    fn mount(&mut self, number: usize) {
        let host = &mut self.hosts[number];
        if let Some(volume) = host.unmounted.take() {
            // A server that waits reads the directory again, and any other one exits.
            (host.process, host.disk) = (Process::Down, volume);
            self.note(number, "gets its volume");
        }
    }

    /// Lets a random part of the system take one step.
    fn step(&mut self, may_start: u8) {
        self.tick();
        let number = self.any_host();
        match self.random.random_range(0..12) {
            0..=4 if may_start >> number & 1 == 1 || !self.is_down(number) => self.manage(number),
            5..=8 => self.run_raft(number, true),
            9 => self.back_up(number),
            10 => self.follow_advice(number, true),
            _ => self.write(number),
        }
    }

    fn is_down(&self, number: usize) -> bool {
        matches!(self.hosts[number].process, Process::Down)
    }

    /// Ends all faults, and lets the servers and the operator work until the cluster is healthy.
    fn recover(&mut self, size: usize) {
        (self.is_archive_missing, self.is_archive_slow) = (false, false);
        let all = 0..self.hosts.len();
        for number in all.clone() {
            self.mount(number);
            let host = &mut self.hosts[number];
            (host.network, host.address, host.size) = (0, number, size);
            (host.cannot_dial, host.is_expired) = (false, false);
        }
        for round in 0..ROUNDS_MAX {
            self.tick();
            all.clone().for_each(|number| self.manage(number));
            all.clone().for_each(|number| self.run_raft(number, false));
            if self.is_healthy(size) {
                return;
            }
            if round % 3 == 2 {
                all.clone().for_each(|it| self.follow_advice(it, false));
            }
        }
        panic!("the cluster does not recover");
    }

    fn run(&mut self, size: usize) {
        self.has_restore_from = self.random.random_bool(0.5);
        let [spares_disks, lacks_tenants] = [0.4, 0.3].map(|it| self.random.random_bool(it));
        self.unarchived = if lacks_tenants {
            store::TENANT_WRITES
        } else {
            0
        };
        for _ in 0..FAULTS {
            let may_start = self.random.random::<u8>() | self.random.random::<u8>();
            (0..self.random.random_range(0..64)).for_each(|_| self.step(may_start));
            self.fault(spares_disks);
        }
        self.recover(size);
        if spares_disks {
            self.check_clients();
        }
    }
}

/// Returns the events that have occurred.
fn run_seeds(seeds: impl Iterator<Item = u64>, is_verbose: bool) -> BTreeSet<&'static str> {
    let shapes = [(3, 3), (3, 3), (3, 1), (3, 2), (1, 1), (4, 3), (5, 5)];
    let formed = shapes.map(|(listed, size)| (World::formed(listed, size), size));
    let mut events = BTreeSet::new();
    for seed in seeds {
        let (mut world, size) = formed[seed as usize % formed.len()].clone();
        (world.random, world.is_verbose) = (SmallRng::seed_from_u64(seed), is_verbose);
        let ran = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| world.run(size)));
        assert!(
            ran.is_ok(),
            "KVTOOL_TEST_SEED={seed} cargo test --lib manager::decide"
        );
        events.extend(world.events);
    }
    events
}

#[test]
fn the_rules_of_recovery_hold_under_random_faults() {
    let seeds = crate::support::seed::seeds(SEEDS);
    if crate::support::seed::is_replay() {
        run_seeds(seeds, true);
        return;
    }
    let std::ops::Range { start: first, end } = seeds;
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let events = std::thread::scope(|scope| {
        let part = |at| scope.spawn(move || run_seeds((first + at..end).step_by(threads), false));
        let parts = Vec::from_iter((0..threads as u64).map(part));
        BTreeSet::from_iter(parts.into_iter().flat_map(|it| it.join().unwrap()))
    });
    let expected = [
        "restores the archive",
        "is forced",
        "has forked",
        "takes the archive",
        "sees a sign of life",
        "outlives a forced member",
        "is set aside",
    ];
    assert!(
        end - first < SEEDS || expected.iter().all(|it| events.contains(it)),
        "{events:?}"
    );
}

/// Two clusters have added the same waiting server, and the one that it has joined has vanished.
#[test]
fn member_without_state_leaves_a_cluster_that_has_vanished() {
    let mut world = World::formed(3, 3);
    let facts = &world.store(2).facts;
    let joined = Store::joining(facts.id, !facts.members.cluster_id);
    (world.hosts[2].process, world.hosts[2].disk.store) = (Process::Down, Some(joined));
    world.recover(3);
    assert!(world.events.contains("is set aside"));
}
