//! The wall clock, and the time of a keyspace.

use crate::mvcc::keyspace::WriterRecord;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;
#[cfg(not(test))]
use std::time::{SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// How long a batch is on its way, at most, in milliseconds; but while a store cannot be reached it may be longer.
const COMMIT_MS: i64 = 500;
/// How often a server notes that it does not stand still.
const TICK: Duration = Duration::from_millis(500);
/// One that has noted nothing for so long stood still, as a process does that is frozen.
const STANDSTILL_MIN: Duration = Duration::from_secs(2);
/// How long no lease is over after that: whoever got no answer asks again.
const STANDSTILL_GRACE: Duration = Duration::from_secs(3);
/// So many batches in a row must say that a clock is ahead before it is believed: none of them was held up then.
const WITNESSES: usize = 3;

/// Milliseconds since the Unix epoch, by this machine's wall clock.
#[cfg(not(test))]
pub fn now_ms() -> i64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH);
    since_epoch.map_or(0, |elapsed| elapsed.as_millis() as i64)
}

/// Milliseconds since an epoch of the tests, whose clock Tokio may stop and turn.
#[cfg(test)]
pub fn now_ms() -> i64 {
    use std::sync::LazyLock;

    /// Far enough from 0 for tests of times long past.
    const BEGIN_MS: i64 = 1_000_000_000_000;
    static BEGIN: LazyLock<std::time::Instant> = LazyLock::new(std::time::Instant::now);
    let begin = *BEGIN;
    let elapsed = Instant::now().into_std().saturating_duration_since(begin);
    BEGIN_MS + elapsed.as_millis() as i64
}

/// The time of a keyspace, by which its leases end.
///
/// It begins at the wall clock's and then goes on evenly, so that setting a machine's clock ends no lease. Servers
/// of one keyspace agree on it, however far their wall clocks are apart: all go by the batches of the leader. Until
/// it has seen one, a server goes by its own wall clock.
#[derive(Debug)]
pub struct Clock {
    begun: Instant,
    /// What time it was then.
    begun_ms: AtomicI64,
    /// By how much it is ahead at least, as the last batches have it.
    ahead_ms: Mutex<Vec<i64>>,
    /// Until when no lease is over.
    spared_until: Mutex<Instant>,
    /// When it last ticked, where it does.
    ticked: Mutex<Option<Instant>>,
}

impl Default for Clock {
    fn default() -> Self {
        let begun = Instant::now();
        Self {
            begun,
            begun_ms: AtomicI64::new(now_ms()),
            ahead_ms: Mutex::default(),
            spared_until: Mutex::new(begun),
            ticked: Mutex::default(),
        }
    }
}

impl Clock {
    /// Milliseconds since the Unix epoch, about.
    pub fn now_ms(&self) -> i64 {
        self.begun_ms() + self.begun.elapsed().as_millis() as i64
    }

    /// What time it was when this server opened the keyspace.
    pub fn begun_ms(&self) -> i64 {
        self.begun_ms.load(Ordering::Relaxed)
    }

    /// For so long from now on no lease is over, whatever its deadline.
    pub fn spare_leases(&self, time: Duration) {
        *self.spared_until.lock() = Instant::now() + time;
    }

    /// Whether that is so at this moment. It is when this server has just stood still: what clients have asked
    /// meanwhile it reads only now.
    pub fn spares_leases(&self) -> bool {
        let (now, mut until) = (Instant::now(), self.spared_until.lock());
        let mut ticked = self.ticked.lock();
        if ticked.is_some_and(|at| now - at >= STANDSTILL_MIN) {
            *ticked = Some(now);
            *until = (*until).max(now + STANDSTILL_GRACE);
        }
        now < *until
    }

    /// Notes again and again that this server does not stand still.
    pub async fn tick_forever(&self) {
        loop {
            self.spares_leases();
            *self.ticked.lock() = Some(Instant::now());
            tokio::time::sleep(TICK).await;
        }
    }

    /// What time it was at a moment that has been, for who judges whether a lease was over then.
    pub fn judged_ms(&self, at: Instant) -> i64 {
        if self.spares_leases() {
            // No lease has such a deadline but one that has begun to end.
            return 0;
        }
        // In this order it comes out no earlier than it was.
        let ago_ms = at.elapsed().as_millis() as i64;
        self.now_ms() - ago_ms
    }

    /// Goes on where the clock of the last writer was: as far behind the wall clock, and never before its last batch.
    ///
    /// One that was ahead is not followed. The last writer's wall clock may have been the wrong one, and leases may
    /// end late but not early.
    pub fn resume(&self, last: &WriterRecord) {
        let ahead_ms = last.time_ms.saturating_sub(last.written_ms);
        self.begun_ms.fetch_add(ahead_ms.min(0), Ordering::Relaxed);
        self.begun_ms.fetch_max(last.time_ms, Ordering::Relaxed);
    }

    /// Moves it forward to a time that the leader's clock has shown, if it is behind that.
    pub fn advance(&self, time_ms: i64) {
        let begun_ms = time_ms - self.begun.elapsed().as_millis() as i64;
        self.begun_ms.fetch_max(begun_ms, Ordering::Relaxed);
    }

    /// Whether a batch that was made at `time_ms`, at some moment between two, was made by another time than this.
    pub fn contradicts(time_ms: i64, since_ms: i64, until_ms: i64) -> bool {
        !(since_ms - COMMIT_MS..=until_ms).contains(&time_ms)
    }

    /// Hears of a batch that was made at `time_ms`, at some moment between two, which this clock has told. Moves it
    /// no further than it must.
    ///
    /// It is moved forward at once. What is written by a clock that is behind ends too early for others, so one is
    /// set back only when several batches in a row say so.
    pub fn confine(&self, time_ms: i64, since_ms: i64, until_ms: i64) {
        let mut ahead_ms = self.ahead_ms.lock();
        ahead_ms.push(since_ms - time_ms - COMMIT_MS);
        let least_ms = ahead_ms.iter().copied().min().unwrap_or_default();
        if time_ms > until_ms {
            self.advance(time_ms);
        } else if least_ms > 0 {
            if ahead_ms.len() < WITNESSES {
                return;
            }
            self.begun_ms.fetch_sub(least_ms, Ordering::Relaxed);
        }
        ahead_ms.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_clock_is_moved_no_further_than_it_must() {
        let clock = Clock::default();
        let begin = clock.now_ms();
        for (time_ms, expected_ms) in [
            // It may have been so.
            (begin + 50, 0),
            (begin - COMMIT_MS, 0),
            // It is behind.
            (begin + 1100, 1100),
            // It is ahead, unless these were held up.
            (begin - 5000, 1100),
            (begin - 5000, 1100),
            (begin - 3000, -3000 + COMMIT_MS),
            // This was, for the next one was not.
            (begin - 9000, -3000 + COMMIT_MS),
            (begin - 3000, -3000 + COMMIT_MS),
            (begin - 9000, -3000 + COMMIT_MS),
            (begin - 9000, -3000 + COMMIT_MS),
        ] {
            let before = clock.now_ms();
            clock.confine(time_ms, before, before + 100);
            assert_eq!(clock.now_ms() - begin, expected_ms, "{time_ms}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn no_lease_is_over_right_after_a_standstill() {
        let clock = Clock::default();
        tokio::select! {
            () = clock.tick_forever() => {}
            () = tokio::time::sleep(Duration::from_secs(60)) => {}
        }
        assert!(!clock.spares_leases());
        tokio::time::advance(STANDSTILL_MIN).await;
        assert!(clock.spares_leases());
        tokio::time::advance(STANDSTILL_GRACE).await;
        assert!(clock.spares_leases());
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_goes_on_where_the_last_one_was() {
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
        // The wall clock is behind what it was.
        (last.written_ms, last.time_ms) = (begin + 5000, begin + 5000);
        clock.resume(&last);
        assert_eq!(clock.now_ms(), begin + 5000);
    }
}
