//! Times the reads in progress, to notice one that the disk does not complete.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// How many reads are timed at once. If more hang, the oldest are among these.
const SLOTS: usize = 64;
const FREE: u64 = u64::MAX;

/// When a read last made progress, in microseconds. Each slot has a cache line of its own.
#[repr(align(64))]
struct Slot(AtomicU64);

/// The reads of one store that are in progress.
pub(super) struct Reads {
    epoch: Instant,
    slots: [Slot; SLOTS],
}

impl Reads {
    pub(super) fn new() -> Self {
        Self {
            epoch: Instant::now(),
            slots: [const { Slot(AtomicU64::new(FREE)) }; SLOTS],
        }
    }

    fn now(&self) -> u64 {
        self.epoch.elapsed().as_micros() as u64
    }

    pub(super) fn begin(&self) -> Read<'_> {
        let now = self.now();
        let claim = |Slot(slot): &&Slot| {
            slot.load(Ordering::Relaxed) == FREE
                && (slot.compare_exchange(FREE, now, Ordering::Relaxed, Ordering::Relaxed)).is_ok()
        };
        Read {
            reads: self,
            slot: self.slots.iter().find(claim),
        }
    }

    /// Returns the longest time for which a read has made no progress.
    pub(super) fn longest(&self) -> Duration {
        let times = self.slots.iter().map(|slot| slot.0.load(Ordering::Relaxed));
        let oldest = times.min().unwrap_or(FREE);
        Duration::from_micros(self.now().saturating_sub(oldest))
    }
}

/// A read is in progress until this is dropped.
pub(super) struct Read<'a> {
    reads: &'a Reads,
    slot: Option<&'a Slot>,
}

impl Read<'_> {
    pub(super) fn note_progress(&self) {
        if let Some(Slot(slot)) = self.slot {
            slot.store(self.reads.now(), Ordering::Relaxed);
        }
    }
}

impl Drop for Read<'_> {
    fn drop(&mut self) {
        if let Some(Slot(slot)) = self.slot {
            slot.store(FREE, Ordering::Relaxed);
        }
    }
}
