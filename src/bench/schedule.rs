//! Open-loop pacing: operations are scheduled regardless of whether earlier ones have finished.
//!
//! Latency is measured from the scheduled time, which avoids coordinated omission: a stall counts
//! against every request it delays.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};
use tokio::sync::Semaphore;

/// The pacing thread's minimum sleep. Waking more often would take CPU time from the server.
const TICK_MIN: Duration = Duration::from_micros(200);
/// The pacing thread's maximum sleep, so that it notices the end of the run.
const TICK_MAX: Duration = Duration::from_millis(100);

/// A schedule of operations at a constant rate.
#[derive(Debug, Clone, Copy)]
pub struct Schedule {
    per_second: f64,
}

impl Schedule {
    /// Creates a schedule. `per_second` must be positive.
    pub fn new(per_second: f64) -> Self {
        Self { per_second }
    }

    /// Returns when operation `index` is due, relative to the start.
    pub fn due_at(&self, index: u64) -> Duration {
        Duration::from_secs_f64(index as f64 / self.per_second)
    }

    /// Returns how many operations are due after `elapsed`. The first is due immediately.
    pub fn due_by(&self, elapsed: Duration) -> u64 {
        (elapsed.as_secs_f64() * self.per_second) as u64 + 1
    }

    /// Returns how long to sleep at `elapsed`, with `released` operations already due.
    fn pause(&self, elapsed: Duration, released: u64) -> Duration {
        self.due_at(released)
            .saturating_sub(elapsed)
            .clamp(TICK_MIN, TICK_MAX)
    }
}

/// Releases one permit per due operation.
///
/// It uses its own thread because tokio's timer has millisecond resolution, which is coarser than
/// most latencies measured here.
#[derive(Debug)]
pub struct Pacer {
    permits: Arc<Semaphore>,
    stopped: Arc<AtomicBool>,
}

impl Pacer {
    /// Starts releasing permits at `start`.
    pub fn start(schedule: Schedule, start: Instant) -> Self {
        let pacer = Self {
            permits: Arc::new(Semaphore::new(0)),
            stopped: Arc::new(AtomicBool::new(false)),
        };

        let permits = pacer.permits.clone();
        let stopped = pacer.stopped.clone();
        thread::spawn(move || {
            thread::sleep(start.saturating_duration_since(Instant::now()));
            let mut released = 0;
            while !stopped.load(Ordering::Relaxed) {
                let elapsed = start.elapsed();
                let due = schedule.due_by(elapsed);
                permits.add_permits((due - released) as usize);
                released = due;
                thread::sleep(schedule.pause(elapsed, released));
            }
        });

        pacer
    }

    /// Waits until one more operation is due.
    pub async fn next(&self) {
        // Nothing closes the semaphore, so the wait cannot fail.
        if let Ok(permit) = self.permits.acquire().await {
            permit.forget();
        }
    }
}

impl Drop for Pacer {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How long a test waits for the pacer's thread before it fails.
    const WAIT_MAX: Duration = Duration::from_secs(30);

    #[test]
    fn operations_are_due_evenly_and_the_first_at_once() {
        let schedule = Schedule::new(250.0);
        assert_eq!(schedule.due_at(0), Duration::ZERO);
        assert_eq!(schedule.due_at(1), Duration::from_millis(4));
        assert_eq!(schedule.due_at(1000), Duration::from_secs(4));
        assert_eq!(schedule.due_by(Duration::ZERO), 1);
        assert_eq!(schedule.due_by(Duration::from_millis(3)), 1);
        assert_eq!(schedule.due_by(Duration::from_millis(9)), 3);
    }

    #[test]
    fn a_late_tick_releases_everything_it_missed() {
        let schedule = Schedule::new(10_000.0);
        let mut released = 0;
        for elapsed_ms in [0, 1, 2, 500, 501] {
            let due = schedule.due_by(Duration::from_millis(elapsed_ms));
            assert_eq!(due, elapsed_ms * 10 + 1);
            assert!(due >= released);
            released = due;
        }
    }

    #[test]
    fn pauses_follow_the_rate_within_their_bounds() {
        let pause = |per_second, elapsed_us, released| {
            Schedule::new(per_second).pause(Duration::from_micros(elapsed_us), released)
        };
        assert_eq!(pause(1_000.0, 0, 1), Duration::from_millis(1));
        assert_eq!(pause(1_000.0, 400, 1), Duration::from_micros(600));
        assert_eq!(pause(1_000_000.0, 0, 1), TICK_MIN);
        assert_eq!(pause(0.1, 0, 1), TICK_MAX);
        assert_eq!(pause(1_000.0, 5_000, 1), TICK_MIN);
    }

    #[tokio::test]
    async fn the_pacer_gives_no_permit_before_it_is_due() {
        let (schedule, start) = (Schedule::new(500.0), Instant::now() + TICK_MAX);
        let pacer = Pacer::start(schedule, start);
        for index in 0..20 {
            let permit = tokio::time::timeout(WAIT_MAX, pacer.next()).await;
            assert!(permit.is_ok(), "permit {index} never came");
            let due = start + schedule.due_at(index);
            assert!(Instant::now() >= due, "permit {index} came early");
        }
    }

    #[test]
    fn the_thread_of_a_dropped_pacer_stops() {
        let pacer = Pacer::start(Schedule::new(1000.0), Instant::now());
        // Only the pacer and its thread own the permits.
        let permits = Arc::downgrade(&pacer.permits);
        drop(pacer);
        let dropped = Instant::now();
        while permits.strong_count() > 0 {
            assert!(dropped.elapsed() < WAIT_MAX, "the thread still runs");
            thread::sleep(TICK_MIN);
        }
    }
}
