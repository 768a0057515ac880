//! Tasks, timers and random numbers, in forms that tests and simulations can control.
//!
//! - `heap`: returns the memory that threads no longer use.
//! - `naps`: keeps a lightly loaded server on one worker.
//! - `random`: numbers that a simulation can seed.
//! - `task`: starts tasks.
//! - `timers`: the long intervals and timeouts, which tests can shorten.

pub(crate) mod heap;
pub(crate) mod naps;
pub(crate) mod random;
pub(crate) mod task;
pub(crate) mod timers;

use rustix::time::{ClockId, clock_gettime};
use std::time::Duration;

/// Returns the CPU time that this process has used.
pub(crate) fn cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default()
}
