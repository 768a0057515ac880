//! Lets the occasional writes of many tenants share syncs of the disk (ADR 13).
//!
//! Such writes rarely meet by chance, so each would wake the store's thread and take its own sync.
//! While they are frequent, they wait for a common time. An instance that writes again soon after its
//! last commit never waits, because its client may be waiting to send the next write.

use std::time::Duration;
use tokio::time::Instant;

/// The longest wait of a commit.
const WAIT_MAX: Duration = Duration::from_millis(8);
/// A commit is occasional if the previous one of its instance ended this long before.
const IDLE_MIN: Duration = Duration::from_millis(20);
/// Commits wait only if at least this many are expected to arrive within the longest wait.
const GROUP_MIN: u32 = 2;
/// A group waits no longer than it takes this many commits to arrive, on average.
const GROUP_MAX: u32 = 8;
/// The number of commits over which the time between two is averaged.
const AVERAGED_COMMITS: u32 = 16;

/// Decides when the commits of a server's tenants are sent to the store.
#[derive(Debug, Default)]
pub(crate) struct Pacer {
    /// When the last occasional commit arrived, and the average time between two.
    arrivals: Option<(Instant, Duration)>,
    /// When the last group is sent.
    group: Option<Instant>,
}

impl Pacer {
    /// Returns the time until which a commit should wait, or `None` if it should be sent at once.
    /// `idle` is the time since the previous commit of its instance ended.
    pub(crate) fn wait_until(&mut self, now: Instant, idle: Duration) -> Option<Instant> {
        if idle < IDLE_MIN {
            return None;
        }

        let average = self.arrivals.map_or(IDLE_MIN, |(last, average)| {
            let gap = now.duration_since(last).min(IDLE_MIN);
            (average * (AVERAGED_COMMITS - 1) + gap) / AVERAGED_COMMITS
        });
        self.arrivals = Some((now, average));

        // Join the group that is already waiting, if there is one.
        if self.group.is_some_and(|send_at| send_at > now) {
            return self.group;
        }
        let is_worth_waiting = average * GROUP_MIN <= WAIT_MAX;
        self.group = is_worth_waiting.then(|| now + WAIT_MAX.min(average * GROUP_MAX));
        self.group
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Returns the number of syncs that 1,000 commits take, and their longest wait.
    fn syncs(gap: Duration, idle: Duration) -> (usize, Duration) {
        let (mut pacer, start) = (Pacer::default(), Instant::now());
        let (mut times, mut longest) = (BTreeSet::new(), Duration::ZERO);
        for now in (0..1000).map(|number| start + gap * number) {
            let sent = pacer.wait_until(now, idle).unwrap_or(now);
            times.insert(sent);
            longest = longest.max(sent - now);
        }
        (times.len(), longest)
    }

    #[test]
    fn frequent_writes_of_many_tenants_share_syncs() {
        let (count, longest) = syncs(Duration::from_millis(2), Duration::from_millis(200));
        assert!(count < 300 && longest == WAIT_MAX, "{count}, {longest:?}");
    }

    #[test]
    fn lone_client_never_waits() {
        for gap in [1, 5, 19, 20, 500].map(Duration::from_millis) {
            assert_eq!(syncs(gap, gap), (1000, Duration::ZERO));
        }
    }

    #[test]
    fn busy_tenant_does_not_wait_for_a_group() {
        let (mut pacer, now) = (Pacer::default(), Instant::now());
        let mut occasional = (0..100).map(|it| now + Duration::from_micros(it));
        assert!(occasional.any(|at| pacer.wait_until(at, IDLE_MIN).is_some()));
        assert_eq!(pacer.wait_until(now, IDLE_MIN / 2), None);
    }
}
