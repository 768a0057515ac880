//! Decides how long a batch waits for more requests before it is committed.
//!
//! When commits are slow, clients that wait for each response before they send the next request
//! split into two alternating groups: one is being committed while the other queues up, so each
//! batch is half the size it could be. The clients that just got their responses will soon send
//! again, so the batch waits for them (it *lingers*), for a fraction of the commit latency. If they
//! do not arrive, the next few batches wait less.

use std::time::Duration;

/// Linger time as a fraction of the commit latency, when at least [`MANY_REQUESTS`] requests are
/// expected.
const LINGER_FRACTION: f64 = 0.75;
/// The fraction used for fewer requests, where waiting mostly adds latency, and after a wait that
/// did not pay off.
const SHORT_LINGER_FRACTION: f64 = 0.25;
/// The minimum number of expected requests at which a long linger pays off.
const MANY_REQUESTS: usize = 32;
/// The minimum commit latency at which a long linger pays off. Commits to a local disk usually take
/// less time than this. On a remote store, it pays off for shorter commits too.
const LONG_COMMIT: Duration = Duration::from_millis(3);
/// Number of batches that use the short linger after a wait that did not pay off. Not every client
/// sends again right away.
const BACKOFF_BATCHES: u32 = 8;
/// Shortest linger time. Less gains nothing and is below the timer's resolution.
const MIN_LINGER: Duration = Duration::from_micros(500);
/// Maximum number of requests to wait for. A batch of this size is worth its own commit, and
/// waiting longer leaves the store idle.
const MAX_TARGET_REQUESTS: usize = 128;
/// The minimum size at which a batch is sent to the store before the previous one is published.
/// Unit tests use a low size to exercise this path.
const PIPELINE_MIN_REQUESTS: usize = if cfg!(test) { 2 } else { MAX_TARGET_REQUESTS };
/// The minimum commit latency at which a batch is sent that early.
const PIPELINE_MIN_LATENCY: Duration = Duration::from_millis(2);
/// Longest linger time.
const MAX_LINGER: Duration = Duration::from_millis(10);
/// The most batches that are in flight at once.
pub(super) const IN_FLIGHT_MAX: usize = 16;
/// The commit latency from which several batches are in flight. Below it, a busy cluster is usually
/// limited by CPU time, and the smaller batches cost about 15 % of its throughput.
const DISTANT_COMMIT: Duration = Duration::from_millis(12);
/// The shortest time between batches that are in flight together. More batches would cost more CPU
/// time than they save in latency.
const MIN_SEND_INTERVAL: Duration = Duration::from_millis(2);

/// Predicts the size and latency of the next commit from recent ones.
#[derive(Debug, Default)]
pub struct Linger {
    is_store_remote: bool,
    /// Moving average of the commit latency.
    commit_latency: Duration,
    /// Number of requests in the last commit.
    last_batch_requests: usize,
    /// Number of batches that will still use the short linger.
    backoff: u32,
    /// Number of requests that were queued when the last commit finished.
    queued: usize,
}

impl Linger {
    pub fn new(is_store_remote: bool) -> Self {
        Self {
            is_store_remote,
            ..Self::default()
        }
    }

    /// Records the latency and request count of a commit.
    pub fn record_commit(&mut self, latency: Duration, requests: usize) {
        self.backoff = self.backoff.saturating_sub(1);
        self.commit_latency = (self.commit_latency * 3 + latency) / 4;
        self.last_batch_requests = requests;
    }

    /// Records the number of requests queued after a commit.
    pub fn record_queued(&mut self, waiting: usize) {
        self.queued = waiting;
    }

    /// Returns whether a batch of this size should be sent before the previous batch is published.
    pub fn should_pipeline(&self, requests: usize, is_full: bool) -> bool {
        (is_full || requests >= PIPELINE_MIN_REQUESTS)
            && self.commit_latency >= PIPELINE_MIN_LATENCY
    }

    /// Returns the time between batches that are in flight together, if commits are slow enough.
    pub fn send_interval(&self) -> Option<Duration> {
        if self.commit_latency < DISTANT_COMMIT {
            return None;
        }
        let spread = self.commit_latency / IN_FLIGHT_MAX as u32;
        Some(spread.max(MIN_SEND_INTERVAL))
    }

    /// Records that the linger time ran out with only `arrived` requests.
    pub fn record_timeout(&mut self, arrived: usize) {
        if self.backoff == 0
            && arrived < most_of(self.last_batch_requests + self.queued).min(MAX_TARGET_REQUESTS)
        {
            self.backoff = BACKOFF_BATCHES;
        }
    }

    /// Returns the number of requests to wait for and the time limit, or `None` if waiting would
    /// not pay off.
    ///
    /// For example, a commit of 30 requests takes 8 ms, and 34 more have queued up meanwhile. The
    /// 30 clients are expected to send again, so the batch waits for 64 requests, for up to 6 ms.
    pub fn target(&self) -> Option<(usize, Duration)> {
        let expected = self.last_batch_requests + self.queued;
        let is_commit_costly = self.is_store_remote || self.commit_latency >= LONG_COMMIT;
        let pays_off = expected >= MANY_REQUESTS && is_commit_costly;
        let (wanted, fraction) = if self.backoff == 0 && pays_off {
            (expected, LINGER_FRACTION)
        } else {
            (most_of(expected), SHORT_LINGER_FRACTION)
        };

        let wanted = wanted.min(MAX_TARGET_REQUESTS);
        let timeout = self.commit_latency.mul_f64(fraction).min(MAX_LINGER);
        if timeout < MIN_LINGER || wanted <= 1 {
            return None;
        }
        Some((wanted, timeout))
    }
}

/// Returns seven eighths of `expected`, since a few clients are always late.
fn most_of(expected: usize) -> usize {
    expected - expected / 8
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(commit: Duration, requests: usize, waiting: usize) -> Linger {
        let mut linger = Linger::default();
        for _ in 0..20 {
            linger.record_commit(commit, requests);
            linger.record_queued(waiting);
        }
        linger
    }

    #[test]
    fn slow_commits_wait_for_all_expected_requests() {
        let timeout = after(Duration::from_millis(8), 30, 34).target();
        let (wanted, timeout) = timeout.expect("lingering should pay off");
        assert_eq!(wanted, 64);
        assert!(timeout > Duration::from_micros(5900) && timeout <= Duration::from_millis(6));
    }

    #[test]
    fn backs_off_after_an_unsuccessful_wait() {
        let mut linger = after(Duration::from_millis(8), 30, 34);
        linger.record_timeout(56);
        assert_eq!(linger.target().map(|(wanted, _)| wanted), Some(64));
        linger.record_timeout(55);
        let targets = std::iter::repeat_with(|| {
            let timeout = linger.target().expect("lingering should pay off");
            linger.record_commit(Duration::from_millis(8), 30);
            timeout
        });
        let is_short =
            |(wanted, timeout): &_| *wanted == 56 && *timeout <= Duration::from_millis(2);
        assert_eq!(
            targets.take_while(is_short).take(100).count(),
            BACKOFF_BATCHES as usize
        );
    }

    #[test]
    fn few_requests_or_short_commits_use_the_short_linger() {
        let short = after(Duration::from_micros(2500), 30, 34).target();
        assert_eq!(short.map(|(wanted, _)| wanted), Some(56));
        let timeout = after(Duration::from_millis(8), 3, 2).target();
        let (wanted, timeout) = timeout.expect("lingering should pay off");
        assert_eq!(wanted, 5);
        assert!(timeout <= Duration::from_millis(2));
    }

    #[test]
    fn short_commits_to_a_remote_store_wait_for_all_expected_requests() {
        let linger = Linger {
            is_store_remote: true,
            ..after(Duration::from_micros(1600), 30, 34)
        };
        assert_eq!(linger.target().map(|(wanted, _)| wanted), Some(64));
    }

    #[test]
    fn target_request_count_is_capped() {
        let timeout = after(Duration::from_millis(20), 500, 400).target();
        assert!(timeout.is_some_and(|(wanted, _)| wanted == MAX_TARGET_REQUESTS));
    }

    #[test]
    fn small_batches_are_not_pipelined() {
        let slow = after(Duration::from_millis(20), 500, 400);
        assert!(slow.should_pipeline(PIPELINE_MIN_REQUESTS, false));
        assert!(slow.should_pipeline(1, true));
        assert!(!slow.should_pipeline(PIPELINE_MIN_REQUESTS - 1, false));
    }

    #[test]
    fn no_linger_for_fast_commits_or_a_single_client() {
        assert_eq!(after(Duration::from_micros(300), 30, 34).target(), None);
        assert_eq!(after(Duration::from_millis(8), 1, 0).target(), None);
        assert_eq!(Linger::default().target(), None);
    }
}
