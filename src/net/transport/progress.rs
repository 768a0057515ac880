//! Distinguishes a slow connection from a dead one.
//!
//! On a slow link, a ping or its acknowledgement can wait behind queued data for much longer than
//! the ping's timeout. That time does not count while the data keeps moving.

use std::os::fd::{AsRawFd, RawFd};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep};

/// Maximum interval between two readings of a connection's counters.
const STEP_MAX: Duration = Duration::from_secs(1);
/// Minimum number of readings within a timeout.
const STEPS_MIN: u32 = 4;

/// Reads the kernel's counters of a TCP connection, which must outlive it. The default reads
/// nothing, and so does any meter on a system other than Linux.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Meter(Option<RawFd>);

/// The numbers of bytes since the start of a connection.
#[derive(Debug, Clone, Copy)]
struct Counters {
    /// What has arrived from the other side.
    received: u64,
    /// What this process has passed to the kernel, whether or not it has been sent.
    written: u64,
    /// The part of `written` that the other side's kernel has acknowledged.
    acknowledged: u64,
}

impl Counters {
    /// Returns whether the other side has sent something since `before`, or is working through a
    /// backlog.
    ///
    /// Acknowledgements alone prove nothing, since the kernel of a frozen process sends them too.
    /// So they count only while data that was already written at `before` still waits. Suppose that
    /// 900 bytes were written then, and 100 acknowledged. If 500 are acknowledged now, the link is
    /// slow but moving. If all 900 are, nothing holds up a ping among them, and a response is due.
    fn show_progress_since(&self, before: &Self) -> bool {
        let is_draining =
            before.acknowledged < self.acknowledged && self.acknowledged < before.written;
        before.received < self.received || is_draining
    }
}

impl Meter {
    pub(crate) fn of(stream: &TcpStream) -> Self {
        Self(Some(stream.as_raw_fd()))
    }

    #[cfg(target_os = "linux")]
    #[allow(unsafe_code)]
    fn read(self) -> Option<Counters> {
        let socket = self.0?;
        let mut length = size_of::<libc::tcp_info>() as libc::socklen_t;
        let mut queued: libc::c_int = 0;

        // SAFETY: `tcp_info` consists of integers, so zeros are valid. Each call writes no more
        // than the size of the variable that it is given, and neither changes the socket.
        let info = unsafe {
            let mut info: libc::tcp_info = std::mem::zeroed();
            let value = (&raw mut info).cast();
            let is_read = libc::getsockopt(
                socket,
                libc::IPPROTO_TCP,
                libc::TCP_INFO,
                value,
                &raw mut length,
            ) == 0
                && libc::ioctl(socket, libc::TIOCOUTQ, &raw mut queued) == 0;
            is_read.then_some(info)?
        };

        Some(Counters {
            received: info.tcpi_bytes_received,
            written: info.tcpi_bytes_acked + u64::try_from(queued).ok()?,
            acknowledged: info.tcpi_bytes_acked,
        })
    }

    #[cfg(not(target_os = "linux"))]
    fn read(self) -> Option<Counters> {
        self.0.and(None)
    }
}

/// A timeout that starts again whenever its connection makes progress.
///
/// It counts readings instead of time. With a timeout of 20 seconds, it reads the counters once a
/// second, and expires after 20 readings in a row without progress. If this process is paused for
/// a minute, that costs only one reading, so the other side is not blamed for the pause.
pub(super) struct StallTimer {
    meter: Meter,
    timeout: Duration,
    /// The part of `timeout` that has not been used up since the last progress.
    remaining: Duration,
    last_reading: Option<Counters>,
    next_reading: Pin<Box<Sleep>>,
}

impl StallTimer {
    pub(super) fn start(meter: Meter, timeout: Duration) -> Self {
        Self {
            meter,
            timeout,
            remaining: timeout,
            last_reading: None,
            next_reading: Box::pin(sleep(step(timeout))),
        }
    }

    /// Completes when the connection has made no progress for the whole timeout.
    pub(super) fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let step = step(self.timeout);
        while !self.remaining.is_zero() {
            ready!(self.next_reading.as_mut().poll(context));
            let now = self.meter.read();
            let before = self.last_reading;
            self.last_reading = now;

            self.remaining = match (now, before) {
                (Some(now), Some(before)) if now.show_progress_since(&before) => self.timeout,
                _ => self.remaining.saturating_sub(step),
            };
            self.next_reading.as_mut().reset(Instant::now() + step);
        }
        Poll::Ready(())
    }
}

/// Returns the interval between two readings of the counters.
fn step(timeout: Duration) -> Duration {
    (timeout / STEPS_MIN).clamp(Duration::from_millis(1), STEP_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_received_bytes_and_a_draining_backlog_are_progress() {
        let counters = |[received, written, acknowledged]: [u64; 3]| Counters {
            received,
            written,
            acknowledged,
        };
        for (before, now, is_progress) in [
            ([0, 0, 0], [1, 0, 0], true),
            ([0, 900, 100], [0, 900, 200], true),
            // The other side has stopped reading, or is unreachable.
            ([0, 900, 100], [0, 950, 100], false),
            // The kernel of a frozen process acknowledges each heartbeat at once.
            ([0, 110, 100], [0, 210, 200], false),
        ] {
            let found = counters(now).show_progress_since(&counters(before));
            assert_eq!(found, is_progress, "{before:?} {now:?}");
        }
    }
}
