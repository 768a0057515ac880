//! Logs the unary calls that take too long.

use super::{CODES, Call, request_key};
use parking_lot::Mutex;
use std::time::{Duration, Instant};
use tonic::Code;

/// Maximum number of slow calls logged per second, so that logging does not worsen an overload.
const LOGS_PER_SECOND: u32 = 10;
const SECOND: Duration = Duration::from_secs(1);
/// A longer key or user name is cut off.
const NAME_BYTES_MAX: usize = 512;

/// The threshold and the rate limit of the log.
#[derive(Debug)]
pub(super) struct SlowCallLog {
    threshold: Duration,
    window: Mutex<LogWindow>,
}

/// The slow calls logged in the current one-second window.
#[derive(Debug)]
struct LogWindow {
    since: Instant,
    calls: u32,
    /// Number of slow calls suppressed since the last one was logged.
    suppressed: u64,
}

impl SlowCallLog {
    pub(super) fn new(threshold: Duration) -> Self {
        let window = LogWindow {
            since: Instant::now(),
            calls: 0,
            suppressed: 0,
        };
        Self {
            threshold,
            window: Mutex::new(window),
        }
    }

    /// Logs a unary call that has ended at `now`, if it was slow.
    pub(super) fn check(&self, call: &Call, code: Code, now: Instant) {
        let time = now.duration_since(call.began);
        if time <= self.threshold {
            return;
        }
        let Some(suppressed) = self.admit(now) else {
            return;
        };

        let request = call.request.start();
        let keys = request.and_then(|start| request_key::find(call.method.name, start));
        let user = call.sender.as_ref().and_then(|sender| sender.user());
        // The message is etcd's.
        tracing::warn!(
            "time spent" = ?time,
            remote = call.client.map(|client| client.to_string()),
            user = user.map(|user| printable(user.as_bytes())),
            "response type" = call.method.path,
            key = keys.map(|(key, _)| printable(key)),
            range_end = keys.and_then(|(_, end)| end).map(printable),
            "response size" = call.sent_bytes,
            code = CODES[code as usize],
            untold = suppressed,
            "request stats"
        );
    }

    /// Counts a slow call against the rate limit. Returns `None` if it must not be logged, and
    /// otherwise how many calls have been suppressed since the last one that was.
    fn admit(&self, now: Instant) -> Option<u64> {
        let mut window = self.window.lock();
        if now.duration_since(window.since) >= SECOND {
            window.since = now;
            window.calls = 0;
        }
        if window.calls == LOGS_PER_SECOND {
            window.suppressed += 1;
            return None;
        }
        window.calls += 1;
        Some(std::mem::take(&mut window.suppressed))
    }
}

/// Returns the start of a name, with all bytes but printable ASCII escaped.
fn printable(name: &[u8]) -> String {
    let start = &name[..name.len().min(NAME_BYTES_MAX)];
    start.escape_ascii().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_call_log_is_rate_limited() {
        let slow = SlowCallLog::new(SECOND);
        let begin = slow.window.lock().since;
        for _ in 0..LOGS_PER_SECOND {
            assert_eq!(slow.admit(begin), Some(0));
        }
        assert_eq!(slow.admit(begin), None);
        assert_eq!(slow.admit(begin + SECOND / 2), None);
        assert_eq!(slow.admit(begin + SECOND), Some(2));
        assert_eq!(slow.admit(begin + SECOND), Some(0));
    }
}
