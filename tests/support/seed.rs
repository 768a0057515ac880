//! The seeds of all randomized tests. They are fixed, so that a failure comes again with the same
//! inputs, unless `KVTOOL_TEST_SEED` selects another.

use std::ops::Range;

fn env_number(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(
        text.parse()
            .unwrap_or_else(|_| panic!("{name}={text} is not a number")),
    )
}

/// Returns the selected seed, or else `default`.
pub fn or(default: u64) -> u64 {
    env_number("KVTOOL_TEST_SEED").unwrap_or(default)
}

/// Returns the seeds of a simulation: the selected one, or else the first `count`.
/// `KVTOOL_TEST_SEEDS` sets their number in both cases.
#[allow(dead_code, reason = "only the unit tests have simulations")]
pub fn seeds(count: u64) -> Range<u64> {
    let count = env_number("KVTOOL_TEST_SEED").map_or(count, |_| 1);
    or(0)..or(0) + env_number("KVTOOL_TEST_SEEDS").unwrap_or(count)
}

/// Returns whether a simulation runs only one seed, whose steps it should then print.
#[allow(dead_code, reason = "only the unit tests have simulations")]
pub fn is_replay() -> bool {
    seeds(0).count() == 1
}
