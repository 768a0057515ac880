//! A deterministic simulation of whole clusters in one thread.
//!
//! Members run the production Raft node and pipeline with a simulated disk and network. While clients send
//! requests, the simulator injects these faults:
//!
//! - Messages are lost, duplicated, delayed and reordered, and links are cut in one or both
//!   directions.
//! - Processes crash between any two effects and lose some or all of their unsynced data.
//! - Syncs finish late or never, applies stall, clocks jump, processes pause, and members are added
//!   and removed.
//!
//! After every step, the checker verifies that there is one leader per term, logs match, committed
//! entries are durable on a quorum and never lost, states are equal at equal indexes, responses are
//! correct and reads are not stale. No member may report a fork. At the end all faults stop, and
//! the members must converge.
//!
//! `peer_views` separately simulates members that read from each other while their disks lag.
//!
//! A seed determines a run. `KVTOOL_TEST_SEEDS=10000` runs more seeds, and `KVTOOL_TEST_SEED=17` runs
//! one.
#![allow(clippy::unwrap_used, clippy::large_enum_variant)]

mod checker;
pub(super) mod disk;
mod load;
mod member;
mod network;
mod peer_views;
mod world;

use crate::support::seed::{is_replay, seeds};
use member::Sabotage;
use std::panic::{AssertUnwindSafe, catch_unwind};
use world::{Counts, World};

const SEEDS: u64 = 100;
/// The maximum number of seeds tried to detect each deliberate bug. The search stops at the first
/// detection.
const WRONG_SEEDS_MAX: u64 = 300;

/// Runs one seed. The error is the violation that the checker found.
fn run(seed: u64, sabotage: Sabotage) -> Result<Counts, String> {
    let is_verbose = is_replay();
    // Even seeds start with three members, odd seeds with five.
    let initial_members = if seed.is_multiple_of(2) { 3 } else { 5 };
    let ran = catch_unwind(AssertUnwindSafe(|| {
        let mut world = World::new(seed, initial_members, sabotage);
        world.is_verbose = is_verbose;
        world.run();
        world.counts
    }));
    ran.map_err(|panic| match panic.downcast::<String>() {
        Ok(message) => *message,
        Err(panic) => panic
            .downcast::<&str>()
            .map_or_else(|_| String::new(), |message| message.to_string()),
    })
}

#[test]
fn one_history_holds_under_random_faults() {
    let seeds = seeds(SEEDS);
    let mut all = Counts::default();
    let mut failures = Vec::new();
    for seed in seeds.clone() {
        match run(seed, Sabotage::None) {
            Ok(counts) => all.add(counts),
            Err(message) => {
                let again = format!("KVTOOL_TEST_SEED={seed} cargo test --lib one_history");
                println!("{message}\n  {again}");
                failures.push(again);
            }
        }
    }
    assert!(
        failures.is_empty(),
        "{} of {seeds:?}:\n{}",
        failures.len(),
        failures.join("\n")
    );
    println!("{seeds:?}: {all:?}");
    if seeds.end - seeds.start >= SEEDS {
        all.check_busy();
    }
}

/// A member with a corrupt state keeps voting, and ends up with the same state as the others.
#[test]
fn corrupt_members_are_repaired_under_random_faults() {
    let mut all = Counts::default();
    let seeds = seeds(SEEDS / 2);
    for seed in seeds.clone() {
        println!("KVTOOL_TEST_SEED={seed}");
        let mut world = World::new(seed, 3 + 2 * (seed % 2), Sabotage::None).with_corruption();
        world.is_verbose = is_replay();
        world.run();
        all.add(world.counts);
    }
    println!("{seeds:?}: {all:?}");
    assert!(seeds.count() == 1 || all.repairs > 20, "{all:?}");
}

/// A failure can be reproduced from its seed.
#[test]
fn runs_are_deterministic() {
    for seed in [1, 2, 3, 17] {
        assert_eq!(
            run(seed, Sabotage::None),
            run(seed, Sabotage::None),
            "seed {seed}"
        );
    }
}

/// A passing run is meaningful only if the checker can detect real bugs.
#[test]
fn checker_detects_deliberate_bugs() {
    let bugs = [
        Sabotage::SendsBeforeSync,
        Sabotage::NeverSyncs,
        Sabotage::ReadsAtOnce,
        Sabotage::CutsTooFar,
        Sabotage::AlwaysOk,
        Sabotage::LostIsRefused,
    ];
    for bug in bugs {
        let found = (0..WRONG_SEEDS_MAX).find_map(|seed| Some((seed, run(seed, bug).err()?)));
        let (seed, message) = found.unwrap_or_else(|| panic!("{bug:?} is not found"));
        println!("{bug:?}: seed {seed}: {message}");
    }
}
