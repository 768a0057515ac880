//! Counters and histograms for hot paths, and a limit on repeated warnings.
//!
//! Recording a value is a relaxed atomic addition, with no lock, allocation or lookup.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// The number of stripes per contended metric. Striping keeps cores from contending for one cache
/// line.
pub const STRIPES: usize = 4;

static THREADS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static STRIPE: usize = THREADS.fetch_add(1, Ordering::Relaxed) % STRIPES;
}

/// Returns the index of the current thread's stripe.
pub fn stripe() -> usize {
    STRIPE.with(|stripe| *stripe)
}

/// Lets a warning through at most once a minute.
#[derive(Debug, Default)]
pub(crate) struct Throttle(parking_lot::Mutex<Option<std::time::Instant>>);

impl Throttle {
    /// Returns whether the warning may be logged again, and if so records the time.
    pub(crate) fn is_due(&self) -> bool {
        let mut warned_at = self.0.lock();
        if warned_at.is_some_and(|at| at.elapsed() < Duration::from_secs(60)) {
            return false;
        }
        *warned_at = Some(std::time::Instant::now());
        true
    }
}

/// A striped, monotonic counter.
#[derive(Debug, Default)]
pub struct Counter([PaddedAtomic; STRIPES]);

/// An atomic padded to its own cache line.
#[derive(Debug, Default)]
#[repr(align(64))]
struct PaddedAtomic(AtomicU64);

impl Counter {
    /// Increments the counter.
    pub fn add(&self, delta: u64) {
        self.0[stripe()].0.fetch_add(delta, Ordering::Relaxed);
    }

    /// Returns the sum of all stripes.
    pub fn get(&self) -> u64 {
        let stripes = self.0.iter().map(|stripe| stripe.0.load(Ordering::Relaxed));
        stripes.fold(0, u64::wrapping_add)
    }
}

/// A histogram with exponential buckets: each upper bound is twice the previous one.
#[derive(Debug)]
pub struct Histogram {
    /// The upper bound of the first bucket.
    first: u64,
    /// One count per bucket, plus one for values above the last bound.
    counts: Vec<AtomicU64>,
    sum: AtomicU64,
}

/// A snapshot of a histogram.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Distribution {
    /// Each bucket's inclusive upper bound and cumulative count.
    pub up_to: Vec<(u64, u64)>,
    /// The number of values.
    pub count: u64,
    /// The sum of all values.
    pub sum: u64,
}

impl Distribution {
    /// Merges in another distribution, which must have the same bounds.
    pub fn plus(mut self, other: &Self) -> Self {
        for ((_, count), (_, delta)) in self.up_to.iter_mut().zip(&other.up_to) {
            *count += delta;
        }
        self.count += other.count;
        self.sum += other.sum;
        self
    }
}

impl Histogram {
    /// Creates a histogram with `bounds` buckets. `first` is the lowest bound and must not be 0.
    pub fn new(first: u64, bounds: usize) -> Self {
        Self {
            first,
            counts: (0..=bounds).map(|_| AtomicU64::new(0)).collect(),
            sum: AtomicU64::new(0),
        }
    }

    /// Creates a histogram of durations, in nanoseconds.
    pub fn of_times(first: Duration, bounds: usize) -> Self {
        Self::new(nanoseconds(first), bounds)
    }

    /// Records a value.
    pub fn note(&self, value: u64) {
        // The bucket is the number of times that `first` must be doubled to reach the value. With
        // a `first` of 10, the values up to 10 go to bucket 0, up to 20 to 1, and up to 40 to 2.
        let doublings = match value.div_ceil(self.first) {
            0 | 1 => 0,
            times => (times - 1).ilog2() as usize + 1,
        };
        let bucket = doublings.min(self.counts.len() - 1);
        self.counts[bucket].fetch_add(1, Ordering::Relaxed);
        self.sum.fetch_add(value, Ordering::Relaxed);
    }

    /// Records a duration.
    pub fn note_time(&self, time: Duration) {
        self.note(nanoseconds(time));
    }

    /// Returns a snapshot of the histogram.
    pub fn get(&self) -> Distribution {
        let mut count = 0;
        let mut up_to = Vec::with_capacity(self.counts.len());
        for (doublings, bucket) in self.counts.iter().enumerate() {
            count += bucket.load(Ordering::Relaxed);
            up_to.push((self.first << doublings, count));
        }
        // The overflow bucket has no bound.
        up_to.pop();
        Distribution {
            up_to,
            count,
            sum: self.sum.load(Ordering::Relaxed),
        }
    }
}

fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_counts_are_cumulative_and_inclusive() {
        for (value, expected) in [
            (0, [1, 1, 1]),
            (10, [1, 1, 1]),
            (11, [0, 1, 1]),
            (20, [0, 1, 1]),
            (21, [0, 0, 1]),
            (40, [0, 0, 1]),
            (41, [0, 0, 0]),
            (u64::MAX, [0, 0, 0]),
        ] {
            let histogram = Histogram::new(10, 3);
            histogram.note(value);
            let found = histogram.get();
            let counts: Vec<u64> = found.up_to.iter().map(|(_, count)| *count).collect();
            assert_eq!(counts, expected, "{value}");
            assert_eq!((found.count, found.sum), (1, value));
        }
    }

    #[test]
    fn bounds_double() {
        let bounds = Histogram::of_times(Duration::from_millis(1), 3).get().up_to;
        assert_eq!(bounds, [(1_000_000, 0), (2_000_000, 0), (4_000_000, 0)]);
    }
}
