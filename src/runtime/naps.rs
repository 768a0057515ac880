//! Keeps a lightly loaded server on one worker.
//!
//! Tokio wakes a parked worker whenever a second task becomes ready. At a light load that worker
//! finds little to do, and moves a request's tasks to a CPU whose caches lack their data. Tokio has
//! no setting against this, but it does not wake a worker that is running a task. A spare worker
//! therefore takes a *nap*: it runs a task that sleeps.
//!
//! A nap starts only while another worker is parked. If that one blocks or gets too much to do, the
//! spare workers join it when their naps end.

use super::cpu_time;
use parking_lot::Mutex;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Handle, Runtime};

/// How often one spare worker checks whether it is needed.
const SHORT_NAP: Duration = Duration::from_millis(10);
/// The longest nap. All further spare workers sleep that long, because each check costs a switch.
const LONG_NAP: Duration = Duration::from_millis(100);
/// How often the load is measured.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);
/// The CPUs that the process uses at a light load. Below that, naps would cost more than they save.
const LIGHT_LOAD: Range<f64> = 0.04..0.7;

/// Creates a runtime with one worker for each CPU, whose spare workers nap.
pub(crate) fn runtime() -> io::Result<Runtime> {
    let workers = Arc::new(Mutex::new(Workers::new(Instant::now(), cpu_time())));
    let for_unpark = workers.clone();
    Builder::new_multi_thread()
        .enable_all()
        .on_thread_park(move || before_parking(&workers))
        .on_thread_unpark(move || for_unpark.lock().parked -= 1)
        .build()
}

fn before_parking(shared: &Arc<Mutex<Workers>>) {
    let runtime = Handle::current();
    let length = {
        let mut workers = shared.lock();
        workers.measure(Instant::now(), cpu_time);
        workers.park(runtime.metrics().num_workers())
    };
    let Some(length) = length else {
        return;
    };

    let shared = shared.clone();
    let spare = thread::current().id();
    runtime.spawn(async move {
        // Another worker may have tasks of its own, which would have to wait for the nap.
        if thread::current().id() == spare {
            nap(&shared, length);
        }
        shared.lock().end_nap(length);
    });
}

/// Sleeps in steps of `length`, for at most [`LONG_NAP`], while the other workers keep up.
fn nap(shared: &Mutex<Workers>, length: Duration) {
    let started = Instant::now();
    loop {
        let parks_before = shared.lock().parks;
        thread::sleep(length);
        if started.elapsed() >= LONG_NAP || !shared.lock().have_kept_up(parks_before) {
            return;
        }
    }
}

/// The load of a runtime, and what its workers do.
struct Workers {
    parked: usize,
    /// How often a worker has run out of tasks.
    parks: u64,
    naps: usize,
    has_short_nap: bool,
    is_load_light: bool,
    measured_at: Instant,
    /// The CPU time of the process at `measured_at`.
    cpu_time: Duration,
}

impl Workers {
    fn new(now: Instant, cpu_time: Duration) -> Self {
        Self {
            parked: 0,
            parks: 0,
            naps: 0,
            has_short_nap: false,
            is_load_light: false,
            measured_at: now,
            cpu_time,
        }
    }

    /// Measures the load, if that is due.
    fn measure(&mut self, now: Instant, cpu_time: impl FnOnce() -> Duration) {
        let elapsed = now.duration_since(self.measured_at);
        if elapsed < SAMPLE_INTERVAL {
            return;
        }
        let before = std::mem::replace(&mut self.cpu_time, cpu_time());
        let used = self.cpu_time.saturating_sub(before);
        self.is_load_light = LIGHT_LOAD.contains(&used.div_duration_f64(elapsed));
        self.measured_at = now;
    }

    /// Counts a worker that has run out of tasks. Returns the length of its nap, if it takes one.
    fn park(&mut self, worker_count: usize) -> Option<Duration> {
        let is_spare = self.parked > 0 && self.naps + 1 < worker_count;
        self.parked += 1;
        self.parks += 1;
        if !is_spare || !self.is_load_light {
            return None;
        }

        self.naps += 1;
        let had_short_nap = std::mem::replace(&mut self.has_short_nap, true);
        Some(if had_short_nap { LONG_NAP } else { SHORT_NAP })
    }

    /// Returns whether some worker has been without tasks since [`parks`](Self::parks) had this value.
    fn have_kept_up(&self, parks_before: u64) -> bool {
        self.is_load_light && (self.parked > 0 || self.parks > parks_before)
    }

    fn end_nap(&mut self, length: Duration) {
        self.naps -= 1;
        if length == SHORT_NAP {
            self.has_short_nap = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_load(cpus: f64) -> Workers {
        let start = Instant::now();
        let mut workers = Workers::new(start, Duration::ZERO);
        workers.measure(start + SAMPLE_INTERVAL, || SAMPLE_INTERVAL.mul_f64(cpus));
        workers
    }

    #[test]
    fn workers_nap_only_at_a_light_load() {
        for (cpus, expected) in [(0.01, None), (0.2, Some(SHORT_NAP)), (1.5, None)] {
            let mut workers = at_load(cpus);
            assert_eq!(workers.park(2), None, "the other worker may be blocked");
            assert_eq!(workers.park(2), expected, "{cpus}");
        }
    }

    #[test]
    fn nap_ends_if_the_other_worker_stays_busy() {
        let mut workers = at_load(0.2);
        assert!(!workers.have_kept_up(0));
        workers.park(2);
        assert!(workers.have_kept_up(1), "it is still parked");
        workers.parked -= 1;
        assert!(workers.have_kept_up(0));
        assert!(!workers.have_kept_up(1));
    }

    #[test]
    fn one_worker_stays_awake_and_one_returns_soon() {
        let mut workers = at_load(0.2);
        workers.parked = 1;
        let naps = [(); 3].map(|()| workers.park(3));
        assert_eq!(naps, [Some(SHORT_NAP), Some(LONG_NAP), None]);

        workers.end_nap(SHORT_NAP);
        assert_eq!(workers.park(3), Some(SHORT_NAP));
        workers.end_nap(LONG_NAP);
        assert_eq!(workers.park(3), Some(LONG_NAP));
    }
}
