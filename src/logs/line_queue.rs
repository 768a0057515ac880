//! Passes the lines of a log to a thread that writes them, so that a slow file or a full pipe holds
//! up no other thread. Lines that do not fit in the queue are dropped and counted.

use parking_lot::{Condvar, Mutex};
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

/// The size of the lines that may wait.
const WAITING_BYTES_MAX: usize = 8 << 20;
/// How long closing waits for the last lines to be written.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The lines that wait for one destination.
#[derive(Debug, Default)]
pub(crate) struct LineQueue {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// The lines that the thread has not taken yet, each with its line break.
    waiting: Vec<u8>,
    /// The number of lines in `waiting`.
    waiting_count: u64,
    /// The number of lines that have ever entered the queue.
    queued: u64,
    /// The number of queued lines that the thread is done with, whether their write succeeded or
    /// not.
    finished: u64,
    /// The number of lines that were written successfully.
    written: u64,
    /// The number of lines that were lost, because the queue was full or their write failed.
    dropped: u64,
    /// Whether a flush has timed out, and the thread has not caught up since.
    is_stalled: bool,
    /// Whether the thread has been asked to end.
    is_closing: bool,
    /// Whether the thread has made its last write.
    is_closed: bool,
}

impl LineQueue {
    /// Starts a thread that calls `write` with the waiting lines, and with the number of lines that
    /// were dropped since its last successful call. The thread sleeps for `pause` after each call,
    /// so that further lines accumulate.
    pub(crate) fn start(
        name: &str,
        pause: Duration,
        write: impl FnMut(&[u8], u64) -> io::Result<()> + Send + 'static,
    ) -> io::Result<Arc<Self>> {
        let queue = Arc::new(Self::default());
        let shared = queue.clone();
        let thread = thread::Builder::new().name(name.into());
        thread.spawn(move || shared.run(pause, write))?;
        Ok(queue)
    }

    /// Queues one line, without its line break.
    pub(crate) fn append(&self, line: &[u8]) {
        let mut state = self.state.lock();
        if state.waiting.len() >= WAITING_BYTES_MAX {
            state.dropped += 1;
            return;
        }

        state.waiting.extend_from_slice(line);
        state.waiting.push(b'\n');
        state.waiting_count += 1;
        state.queued += 1;
        self.changed.notify_all();
    }

    /// Waits up to `timeout` until the lines that are queued now have been written.
    ///
    /// After a timeout, further calls return at once until the thread has caught up. Otherwise a
    /// blocked destination would delay every caller by the whole timeout.
    pub(crate) fn flush(&self, timeout: Duration) {
        let mut state = self.state.lock();
        let queued_at_start = state.queued;
        let is_pending = |state: &mut State| state.finished < queued_at_start && !state.is_stalled;
        let wait = self.changed.wait_while_for(&mut state, is_pending, timeout);
        if wait.timed_out() && state.finished < queued_at_start {
            state.is_stalled = true;
        }
    }

    /// Returns the numbers of written and of dropped lines.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let state = self.state.lock();
        (state.written, state.dropped)
    }

    /// Writes the waiting lines and ends the thread. This blocks the caller.
    pub(crate) fn close(&self) {
        let mut state = self.state.lock();
        state.is_closing = true;
        self.changed.notify_all();
        let is_open = |state: &mut State| !state.is_closed;
        self.changed
            .wait_while_for(&mut state, is_open, CLOSE_TIMEOUT);
    }

    /// The loop of the writing thread.
    fn run(&self, pause: Duration, mut write: impl FnMut(&[u8], u64) -> io::Result<()>) {
        let mut reported_dropped = 0;
        loop {
            let mut state = self.state.lock();
            let is_idle = |state: &mut State| state.waiting_count == 0 && !state.is_closing;
            self.changed.wait_while(&mut state, is_idle);
            let lines = std::mem::take(&mut state.waiting);
            let count = std::mem::take(&mut state.waiting_count);
            let dropped = state.dropped;
            let is_last = state.is_closing;
            drop(state);

            let result = write(&lines, dropped - reported_dropped);

            let mut state = self.state.lock();
            match result {
                Ok(()) => {
                    state.written += count;
                    reported_dropped = dropped;
                }
                Err(_) => state.dropped += count,
            }
            state.finished += count;
            let has_caught_up = state.finished >= state.queued;
            if has_caught_up {
                state.is_stalled = false;
            }
            state.is_closed = is_last;
            drop(state);

            self.changed.notify_all();
            if is_last {
                return;
            }
            thread::sleep(pause);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_dropped_and_not_waited_for_while_the_file_is_too_slow() {
        let queue = LineQueue::default();
        queue.append(b"first");
        queue.flush(Duration::from_millis(1));
        for _ in 0..10 {
            queue.append(&vec![b'x'; WAITING_BYTES_MAX / 8]);
            queue.flush(Duration::from_secs(3600));
        }
        assert_eq!(queue.counts(), (0, 2));
    }
}
