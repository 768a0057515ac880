//! The part of `fastant` that foyer uses to throttle a disk.
//!
//! The published crate calibrates the CPU's time stamp counter before `main`. That keeps a core busy
//! for at least 20 ms in every command, whether or not it has a disk cache.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};

pub use std::time::Instant;

/// An instant that threads share.
#[derive(Debug)]
pub struct Atomic(Mutex<Instant>);

impl Atomic {
    /// Creates a shared instant.
    pub fn new(instant: Instant) -> Self {
        Self(Mutex::new(instant))
    }

    /// Returns the instant.
    pub fn load(&self, _: Ordering) -> Instant {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the instant.
    pub fn store(&self, instant: Instant, _: Ordering) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = instant;
    }
}
