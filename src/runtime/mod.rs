//! Tasks, timers and random numbers, in forms that tests and simulations can control.
//!
//! - `heap`: returns the memory that threads no longer use.
//! - `random`: numbers that a simulation can seed.
//! - `task`: starts tasks.
//! - `timers`: the long intervals and timeouts, which tests can shorten.

pub(crate) mod heap;
pub(crate) mod random;
pub(crate) mod task;
pub(crate) mod timers;
