//! How long a run waits for responses before it gives up on them.

use std::time::{Duration, Instant};

/// The shortest wait for the outstanding responses after a run has ended.
const GRACE_MIN: Duration = Duration::from_secs(5);
/// The shortest time without any success after which a run counts as stalled. It is long because
/// one list of a large key space can take most of a minute.
const STALL_MIN: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The limits on waiting, which a long `--command-timeout` raises.
#[derive(Debug, Clone, Copy)]
pub(super) struct Timeouts {
    /// How long to wait for the outstanding responses after the run has ended.
    pub(super) grace: Duration,
    stall: Duration,
}

/// The state of a run's requests at one moment.
pub(super) struct Activity {
    /// The number of requests that wait for a response.
    pub(super) outstanding: u64,
    pub(super) last_success: Instant,
}

impl Timeouts {
    pub(super) fn new(command_timeout: Duration) -> Self {
        Self {
            grace: command_timeout.max(GRACE_MIN),
            stall: command_timeout.max(STALL_MIN),
        }
    }

    /// Completes once requests have waited for too long without any success. At least one request
    /// is outstanding then. The pauses of a low rate do not count, because nothing waits in them.
    pub(super) async fn stalled(&self, observe: impl Fn() -> Activity) {
        let mut last_success = observe().last_success;
        let mut waited = Duration::ZERO;
        while waited < self.stall {
            tokio::time::sleep(POLL_INTERVAL).await;
            let activity = observe();
            if activity.last_success != last_success {
                last_success = activity.last_success;
                waited = Duration::ZERO;
            } else if activity.outstanding > 0 {
                waited += POLL_INTERVAL;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::timeout;

    /// Returns after how many seconds a run stalls, if it does so within an hour.
    async fn seconds_until_stall(
        timeouts: Timeouts,
        observe: impl Fn() -> Activity,
    ) -> Option<u64> {
        let start = tokio::time::Instant::now();
        let stalled = timeout(Duration::from_secs(3600), timeouts.stalled(observe)).await;
        stalled.ok().map(|()| start.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn request_without_a_response_stalls_the_run() {
        let last_success = Instant::now();
        let waiting = || Activity {
            outstanding: 1,
            last_success,
        };
        for (command_timeout, expected) in [(5, 60), (300, 300)] {
            let timeouts = Timeouts::new(Duration::from_secs(command_timeout));
            assert_eq!(seconds_until_stall(timeouts, waiting).await, Some(expected));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn busy_and_idle_runs_do_not_stall() {
        let timeouts = Timeouts::new(GRACE_MIN);
        let busy = || Activity {
            outstanding: 64,
            last_success: tokio::time::Instant::now().into_std(),
        };
        assert_eq!(seconds_until_stall(timeouts, busy).await, None);

        let last_success = Instant::now();
        let idle = || Activity {
            outstanding: 0,
            last_success,
        };
        assert_eq!(seconds_until_stall(timeouts, idle).await, None);
    }
}
