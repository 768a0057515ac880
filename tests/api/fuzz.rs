//! Runs the fuzz harnesses on seeded mutations of their valid inputs.
#![allow(clippy::unwrap_used)]

use crate::support::env_number;
use crate::support::random::Random;
use kvtool::fuzz::TARGETS;
use std::collections::BTreeSet;
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;

/// Bytes that are boundaries of numbers or have a meaning in JSON.
const SPECIAL_BYTES: &[u8] = b"\x00\x01\x7f\x80\xff{}[]\"\\,.-e9";

/// Changes, inserts, repeats or removes some bytes.
fn mutate(input: &mut Vec<u8>, random: &mut Random) {
    let mut start = random.below(input.len() as u64 + 1) as usize;
    // Files are mostly padding, so prefer the bytes that are in use.
    if random.one_in(2) {
        let padding = input[start..].iter().position(|byte| *byte != 0);
        start += padding.unwrap_or(0);
    }
    let end = input.len().min(start + 1 + random.below(10) as usize);
    let byte = match random.one_in(2) {
        true => random.pick(SPECIAL_BYTES),
        false => random.next() as u8,
    };
    match random.below(8) {
        0 => input.truncate(start),
        1 => drop(input.drain(start..end)),
        2 => input.insert(start, byte),
        3 => drop(input.splice(start..start, input[start..end].to_vec())),
        4 => input[start..end].fill(byte),
        _ => input[start..end.min(start + 1)].fill(byte),
    }
}

#[test]
fn parsers_survive_mutations_of_valid_inputs() {
    let runs: usize = env_number("KVTOOL_FUZZ_RUNS", 2000);
    let mut random = Random::new(crate::support::seed::or(1));
    for target in TARGETS {
        let (name, seeds) = (target.name, (target.seeds)());
        for (number, seed) in seeds.iter().enumerate() {
            assert!((target.run)(seed), "{name} rejects its seed {number}");
        }
        let mut accepted = 0;
        for seed in seeds.iter().cycle().take(runs) {
            let mut input = seed.clone();
            for _ in 0..=random.below(4) {
                mutate(&mut input, &mut random);
            }
            let result = catch_unwind(|| (target.run)(&input));
            let shown = input.escape_ascii();
            accepted += usize::from(result.unwrap_or_else(|_| panic!("{name} fails on {shown}")));
        }
        // Otherwise the mutations would not reach both the parser's errors and its results.
        assert!(0 < accepted && accepted < runs, "{name}: {accepted}");
    }
}

/// With `KVTOOL_FUZZ_CORPUS`, this also writes each target's seeds below that directory.
#[test]
fn every_harness_has_a_fuzz_target() {
    let fuzz = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz");
    let files = fs::read_dir(fuzz.join("fuzz_targets")).unwrap();
    let files: BTreeSet<_> = files.map(|file| file.unwrap().file_name()).collect();
    let expected = TARGETS.iter().map(|it| format!("{}.rs", it.name).into());
    assert_eq!(files, expected.collect::<BTreeSet<std::ffi::OsString>>());
    let Some(corpus) = std::env::var_os("KVTOOL_FUZZ_CORPUS") else {
        return;
    };
    for target in TARGETS {
        let directory = Path::new(&corpus).join(target.name);
        fs::create_dir_all(&directory).unwrap();
        for (number, seed) in (target.seeds)().iter().enumerate() {
            fs::write(directory.join(format!("seed-{number}")), seed).unwrap();
        }
    }
}
