//! The wall clock, and the keyspace clock that measures the age of tokens and revisions. Leases have
//! a clock of their own (`lease_clock`).

use crate::mvcc::keyspace::WriterRecord;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};
#[cfg(not(test))]
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// Assumed maximum time for a batch to commit, in milliseconds. It can be exceeded while the store
/// is unreachable.
const COMMIT_MS: i64 = 500;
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
    let begin = THREAD_BEGIN.get().unwrap_or(*BEGIN);
    let elapsed = Instant::now().into_std().saturating_duration_since(begin);
    BEGIN_MS + elapsed.as_millis() as i64
}

#[cfg(test)]
thread_local! {
    static THREAD_BEGIN: std::cell::Cell<Option<std::time::Instant>> = const { std::cell::Cell::new(None) };
}

/// Gives a simulation on this thread the same times in every run.
#[cfg(test)]
pub(crate) fn restart_on_thread() {
    THREAD_BEGIN.set(Some(Instant::now().into_std()));
}

/// The keyspace clock: the time on which the servers of a keyspace agree.
///
/// It starts at the wall-clock time and then advances monotonically, so stepping the system clock
/// expires no token. The servers of a keyspace synchronize it to the timestamps in the leader's
/// batches, however much their wall clocks differ. Until a server has seen such a batch, it relies
/// on its own wall clock.
#[derive(Debug)]
pub struct Clock {
    started: Instant,
    /// The keyspace time at `started`.
    started_ms: AtomicI64,
    /// Lower bounds on how far this clock is ahead, one per recent batch.
    ahead_ms: Mutex<Vec<i64>>,
}

impl Default for Clock {
    fn default() -> Self {
        let started = Instant::now();
        Self {
            started,
            started_ms: AtomicI64::new(now_ms()),
            ahead_ms: Mutex::default(),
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

    /// Resumes from the last writer's clock. If that was 5 seconds behind the writer's wall clock,
    /// this one starts 5 seconds behind its own, but never before the time of the last batch.
    ///
    /// An offset ahead of the wall clock is not adopted. The last writer's wall clock may have been
    /// wrong, and tokens may expire late but never early.
    pub fn resume(&self, last: &WriterRecord) {
        let ahead_ms = last.time_ms.saturating_sub(last.written_ms);
        self.started_ms
            .fetch_add(ahead_ms.min(0), Ordering::Relaxed);
        self.started_ms.fetch_max(last.time_ms, Ordering::Relaxed);
    }

    /// Moves the clock forward to a time seen on the leader's clock, if it is behind.
    pub fn advance(&self, time_ms: i64) {
        let started_ms = time_ms - self.started.elapsed().as_millis() as i64;
        self.started_ms.fetch_max(started_ms, Ordering::Relaxed);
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
    /// batches agree, because tokens issued by a slow clock expire early on other servers.
    ///
    /// Suppose that the batch was committed between 10,000 and 10,200 on this clock. A timestamp of
    /// 10,900 shows that this clock is behind. A timestamp of 8,000 shows that it is at least 1,500
    /// ahead, since the commit is assumed to have taken at most 500 milliseconds.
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
