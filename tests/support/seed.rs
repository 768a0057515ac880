//! The seeds of all randomized tests. They are fixed, so that a failure comes again with the same
//! inputs, unless `KVTOOL_TEST_SEED` selects another.

use std::ops::Range;

fn env_number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    let Ok(number) = text.parse::<u64>() else {
        panic!("{name}={text} is not a number");
    };
    Some(number)
}

/// Returns the selected seed, or else `default`.
pub fn or(default: u64) -> u64 {
    env_number("KVTOOL_TEST_SEED").unwrap_or(default)
}

/// Returns the seeds of a simulation: the selected one, or else the first `count`.
/// `KVTOOL_TEST_SEEDS` sets their number in both cases.
#[allow(dead_code, reason = "only the unit tests have simulations")]
pub fn seeds(count: u64) -> Range<u64> {
    let selected = env_number("KVTOOL_TEST_SEED");
    let first = selected.unwrap_or(0);
    let default_count = if selected.is_some() { 1 } else { count };
    let count = env_number("KVTOOL_TEST_SEEDS").unwrap_or(default_count);
    first..first + count
}

/// Returns whether a simulation runs only one seed, whose steps it should then print.
#[allow(dead_code, reason = "only the unit tests have simulations")]
pub fn is_replay() -> bool {
    seeds(0).count() == 1
}
