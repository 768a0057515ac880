//! Times the reads in progress, to notice one that the disk does not complete.
//!
//! The duration of a read says little: a scan can skip tombstones for seconds, and its thread can
//! wait for a CPU. So a read makes progress for as long as the kernel runs or wakes its thread.

use parking_lot::{Mutex, MutexGuard};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The kernel is asked about a read once it is this old, and then at most once in this interval.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

thread_local! {
    /// The file that describes this thread.
    static STATUS: Arc<Path> = {
        let thread = fs::read_link("/proc/thread-self").unwrap_or_default();
        Path::new("/proc").join(thread).join("status").into()
    };
}

/// The reads of one store that are in progress, of which each thread has at most one.
#[derive(Default)]
pub(super) struct Reads(Mutex<Vec<TimedRead>>);

struct TimedRead {
    /// The path of the thread's status file in `/proc`, which also identifies the read.
    status: Arc<Path>,
    progressed_at: Instant,
    checked_at: Instant,
    /// How often the thread had gone to sleep at the last check.
    sleeps: Option<u64>,
}

impl TimedRead {
    /// Records whether the thread has made progress, given the contents of its status file. If
    /// those are empty, the thread counts as asleep.
    fn check(&mut self, status: &str, now: Instant) {
        let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name));
        let is_runnable = field("State:\tR").is_some();
        let sleeps = field("voluntary_ctxt_switches:\t").and_then(|count| count.parse().ok());
        let sleeps = sleeps.unwrap_or(0);

        match self.sleeps.replace(sleeps) {
            // The thread has slept since the last check without waking once.
            Some(before) if before == sleeps && !is_runnable => {}
            // This is the first check, so it is unknown how long the thread has slept. Assume one
            // interval.
            None if !is_runnable => self.progressed_at = now - CHECK_INTERVAL,
            // The thread is runnable, or has woken since the last check.
            _ => self.progressed_at = now,
        }
        self.checked_at = now;
    }
}

impl Reads {
    pub(super) fn begin(&self) -> Read<'_> {
        let status = STATUS.with(Arc::clone);
        let now = Instant::now();
        self.0.lock().push(TimedRead {
            status: status.clone(),
            progressed_at: now,
            checked_at: now,
            sleeps: None,
        });
        Read(self, status)
    }

    /// Returns the longest time for which a read is known to have made no progress.
    pub(super) fn longest(&self) -> Duration {
        let mut reads = self.0.lock();
        let now = Instant::now();
        // Only the read with the oldest progress matters. If its last check is outdated, check it
        // again, after which another read may be the oldest.
        while let Some(oldest) = reads.iter().min_by_key(|read| read.progressed_at) {
            if now - oldest.checked_at < CHECK_INTERVAL {
                return now - oldest.progressed_at;
            }

            let path = oldest.status.clone();
            // The caller may have a low priority, so it releases the lock while it reads the file.
            // Otherwise it could hold up the threads that begin or end a read.
            let status = MutexGuard::unlocked(&mut reads, || fs::read_to_string(&path));
            let is_due =
                |read: &&mut TimedRead| Arc::ptr_eq(&read.status, &path) && read.checked_at < now;
            if let Some(read) = reads.iter_mut().find(is_due) {
                read.check(&status.unwrap_or_default(), now);
            }
        }
        Duration::ZERO
    }
}

/// A read is in progress until this is dropped.
pub(super) struct Read<'a>(&'a Reads, Arc<Path>);

impl Drop for Read<'_> {
    fn drop(&mut self) {
        let Self(Reads(reads), status) = self;
        reads
            .lock()
            .retain(|read| !Arc::ptr_eq(&read.status, status));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;
    use std::thread;

    #[test]
    fn read_counts_while_its_thread_sleeps() {
        let reads = Reads::default();
        let disk = Barrier::new(2);
        thread::scope(|scope| {
            scope.spawn(|| {
                let _read = reads.begin();
                disk.wait();
            });
            while reads.longest() < 3 * CHECK_INTERVAL {
                thread::sleep(CHECK_INTERVAL);
            }
            disk.wait();
        });
        assert_eq!(reads.longest(), Duration::ZERO);
    }

    #[test]
    fn long_read_whose_thread_runs_does_not_count() {
        let reads = Reads::default();
        let _read = reads.begin();
        for _ in 0..3 {
            thread::sleep(CHECK_INTERVAL);
            assert_eq!(reads.longest(), Duration::ZERO);
        }
    }
}
