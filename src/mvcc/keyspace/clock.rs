//! The wall clock, and the keyspace clock that lease deadlines refer to.

use crate::mvcc::keyspace::WriterRecord;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;
#[cfg(not(test))]
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// Assumed maximum time for a batch to commit, in milliseconds. It can be exceeded while the store
/// is unreachable.
const COMMIT_MS: i64 = 500;
/// Interval of the ticks that are used to detect process stalls.
const TICK: Duration = Duration::from_millis(500);
/// A gap between ticks of at least this length means that the process was stalled, for example
/// frozen.
const MIN_STALL: Duration = Duration::from_secs(2);
/// How long lease expiry is suspended after a stall, so that clients can retry their keep-alives.
const STALL_GRACE: Duration = Duration::from_secs(3);
/// Number of consecutive batches that must show this clock to be ahead before it is set back. Fewer
/// could simply have been delayed.
const SAMPLES_TO_SET_BACK: usize = 3;

/// Returns the wall-clock time in milliseconds since the Unix epoch.
#[cfg(not(test))]
pub fn now_ms() -> i64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH);
    since_epoch.map_or(0, |elapsed| elapsed.as_millis() as i64)
}

/// Returns the time in milliseconds on Tokio's clock, which tests can pause and advance.
#[cfg(test)]
pub fn now_ms() -> i64 {
    use std::sync::LazyLock;

    /// Large enough for tests that use times far in the past.
    const BEGIN_MS: i64 = 1_000_000_000_000;
    static BEGIN: LazyLock<std::time::Instant> = LazyLock::new(std::time::Instant::now);
    let begin = *BEGIN;
    let elapsed = Instant::now().into_std().saturating_duration_since(begin);
    BEGIN_MS + elapsed.as_millis() as i64
}

/// The keyspace clock, which determines when leases expire.
///
/// It starts at the wall-clock time and then advances monotonically, so stepping the system clock
/// expires no lease. The servers of a keyspace synchronize it to the timestamps in the leader's
/// batches, however much their wall clocks differ. Until a server has seen such a batch, it relies
/// on its own wall clock.
#[derive(Debug)]
pub struct Clock {
    started: Instant,
    /// The keyspace time at `started`.
    started_ms: AtomicI64,
    /// Lower bounds on how far this clock is ahead, one per recent batch.
    ahead_ms: Mutex<Vec<i64>>,
    /// The end of the current grace period, during which no lease expires.
    grace_until: Mutex<Instant>,
    /// The time of the last tick, if stall detection is running.
    ticked: Mutex<Option<Instant>>,
}

impl Default for Clock {
    fn default() -> Self {
        let started = Instant::now();
        Self {
            started,
            started_ms: AtomicI64::new(now_ms()),
            ahead_ms: Mutex::default(),
            grace_until: Mutex::new(started),
            ticked: Mutex::default(),
        }
    }
}

impl Clock {
    /// Returns the keyspace time, in approximate milliseconds since the Unix epoch.
    pub fn now_ms(&self) -> i64 {
        self.started_ms() + self.started.elapsed().as_millis() as i64
    }

    /// Returns the keyspace time at which this server opened the keyspace.
    pub fn started_ms(&self) -> i64 {
        self.started_ms.load(Ordering::Relaxed)
    }

    /// Suspends lease expiry for the given time.
    pub fn suspend_expiry(&self, time: Duration) {
        *self.grace_until.lock() = Instant::now() + time;
    }

    /// Returns whether lease expiry is suspended. Also suspends it after a stall, since keep-alives
    /// sent during the stall are only now being read.
    pub fn is_expiry_suspended(&self) -> bool {
        let (now, mut until) = (Instant::now(), self.grace_until.lock());
        let mut ticked = self.ticked.lock();
        if ticked.is_some_and(|at| now - at >= MIN_STALL) {
            *ticked = Some(now);
            *until = (*until).max(now + STALL_GRACE);
        }
        now < *until
    }

    /// Ticks periodically, so that a stall can be detected.
    pub async fn tick_forever(&self) {
        loop {
            self.is_expiry_suspended();
            *self.ticked.lock() = Some(Instant::now());
            tokio::time::sleep(TICK).await;
        }
    }

    /// Returns the keyspace time to compare lease deadlines with, for a request that was received
    /// at `at`.
    pub fn expiry_time_ms(&self, at: Instant) -> i64 {
        if self.is_expiry_suspended() {
            // Only a lease that is already being revoked has deadline 0.
            return 0;
        }
        // Reading the clocks in this order errs towards a later time.
        let ago_ms = at.elapsed().as_millis() as i64;
        self.now_ms() - ago_ms
    }

    /// Resumes from the last writer's clock: equally far behind the wall clock, but never before
    /// its last batch.
    ///
    /// An offset ahead of the wall clock is not adopted. The last writer's wall clock may have been
    /// wrong, and leases may expire late but never early.
    pub fn resume(&self, last: &WriterRecord) {
        let ahead_ms = last.time_ms.saturating_sub(last.written_ms);
        self.started_ms
            .fetch_add(ahead_ms.min(0), Ordering::Relaxed);
        self.started_ms.fetch_max(last.time_ms, Ordering::Relaxed);
    }

    /// Moves the clock forward to a time seen on the leader's clock, if it is behind.
    pub fn advance(&self, time_ms: i64) {
        let begun_ms = time_ms - self.started.elapsed().as_millis() as i64;
        self.started_ms.fetch_max(begun_ms, Ordering::Relaxed);
    }

    /// Returns whether the timestamp `time_ms` is inconsistent with a batch committed between
    /// `since_ms` and `until_ms` on this clock.
    pub fn contradicts(time_ms: i64, since_ms: i64, until_ms: i64) -> bool {
        !(since_ms - COMMIT_MS..=until_ms).contains(&time_ms)
    }

    /// Adjusts the clock by the smallest amount that makes it consistent with a batch that has the
    /// timestamp `time_ms` and was committed between `since_ms` and `until_ms` on this clock.
    ///
    /// The clock is moved forward immediately. It is set back only after several consecutive
    /// batches agree, because deadlines written by a slow clock expire early on other servers.
    pub fn synchronize(&self, time_ms: i64, since_ms: i64, until_ms: i64) {
        let mut ahead_ms = self.ahead_ms.lock();
        ahead_ms.push(since_ms - time_ms - COMMIT_MS);
        let least_ms = ahead_ms.iter().copied().min().unwrap_or_default();
        if time_ms > until_ms {
            self.advance(time_ms);
        } else if least_ms > 0 {
            if ahead_ms.len() < SAMPLES_TO_SET_BACK {
                return;
            }
            self.started_ms.fetch_sub(least_ms, Ordering::Relaxed);
        }
        ahead_ms.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn synchronization_makes_minimal_adjustments() {
        let clock = Clock::default();
        let begin = clock.now_ms();
        for (time_ms, expected_ms) in [
            // Consistent with the clock.
            (begin + 50, 0),
            (begin - COMMIT_MS, 0),
            // The clock is behind.
            (begin + 1100, 1100),
            // The clock is ahead, unless these batches were delayed.
            (begin - 5000, 1100),
            (begin - 5000, 1100),
            (begin - 3000, -3000 + COMMIT_MS),
            // This batch was delayed, as the next one shows.
            (begin - 9000, -3000 + COMMIT_MS),
            (begin - 3000, -3000 + COMMIT_MS),
            (begin - 9000, -3000 + COMMIT_MS),
            (begin - 9000, -3000 + COMMIT_MS),
        ] {
            let before = clock.now_ms();
            clock.synchronize(time_ms, before, before + 100);
            assert_eq!(clock.now_ms() - begin, expected_ms, "{time_ms}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn expiry_is_suspended_after_a_stall() {
        let clock = Clock::default();
        tokio::select! {
            () = clock.tick_forever() => {}
            () = tokio::time::sleep(Duration::from_secs(60)) => {}
        }
        assert!(!clock.is_expiry_suspended());
        tokio::time::advance(MIN_STALL).await;
        assert!(clock.is_expiry_suspended());
        tokio::time::advance(STALL_GRACE).await;
        assert!(clock.is_expiry_suspended());
    }

    #[tokio::test(start_paused = true)]
    async fn clock_resumes_from_last_writer() {
        let clock = Clock::default();
        let begin = clock.now_ms();
        let mut last = WriterRecord {
            sequence: 1,
            written_ms: 1000,
            time_ms: 250,
            leads: false,
        };
        clock.resume(&last);
        assert_eq!(clock.now_ms(), begin - 750);
        (last.written_ms, last.time_ms) = (1000, 5000);
        clock.resume(&last);
        assert_eq!(clock.now_ms(), begin - 750);
        // The wall clock has been set back.
        (last.written_ms, last.time_ms) = (begin + 5000, begin + 5000);
        clock.resume(&last);
        assert_eq!(clock.now_ms(), begin + 5000);
    }
}
