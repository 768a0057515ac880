//! How long a batch waits for company.
//!
//! Clients that wait for their answers come in two shifts where a commit takes long: one shift
//! is committed while the other queues up, and each batch has half of what it could have. The
//! clients just answered will soon ask again, so a batch waits for them, for a fraction of what
//! the commit will take anyway: for all of them, until that was in vain.

use std::time::Duration;

/// A batch waits for [`CROWD`] requests or more for no longer than this part of a commit.
const PATIENCE: f64 = 0.75;
/// The same of fewer, who would only be answered later, and where it was in vain.
const PATIENCE_DOUBTFUL: f64 = 0.25;
/// So many gain by larger batches, where a commit takes so long: a disk's own are mostly shorter.
const CROWD: usize = 32;
const LONG_COMMIT: Duration = Duration::from_millis(3);
/// Batches for which nobody waits that long again, after it was in vain: not all who ask will soon ask again.
const DOUBTS: u32 = 8;
/// Waiting for less is not worth it, and finer than the timer.
const PATIENCE_MIN: Duration = Duration::from_micros(500);
/// Nobody waits for more requests than this: a batch of so many is worth a commit of its own, and what
/// could be done meanwhile is not done.
const COMPANY_MAX: usize = 128;
/// What is told of a batch is told while the next one is committed, if that has so many requests and a
/// commit takes so long. In tests of this crate nearly always, so that they meet it.
const SENT_FIRST_REQUESTS: usize = if cfg!(test) { 2 } else { COMPANY_MAX };
const SENT_FIRST_COMMIT: Duration = Duration::from_millis(if cfg!(test) { 0 } else { 2 });
/// Waiting for longer helps nobody.
const PATIENCE_MAX: Duration = Duration::from_millis(10);

/// What recent commits tell of the next one.
#[derive(Debug, Default)]
pub struct Pace {
    /// What a commit takes, smoothed.
    commit: Duration,
    /// Requests that the last commit answered.
    answered: usize,
    /// Batches for which it is not believed that these come again.
    doubts: u32,
    /// Requests that had come meanwhile.
    left: usize,
}

impl Pace {
    /// Notes a commit: what it took, and how many requests it answered.
    pub fn committed(&mut self, took: Duration, answered: usize) {
        self.doubts = self.doubts.saturating_sub(1);
        self.commit = (self.commit * 3 + took) / 4;
        self.answered = answered;
    }

    /// Notes how many requests wait after a commit.
    pub fn left(&mut self, waiting: usize) {
        self.left = waiting;
    }

    /// Whether a batch of so many requests goes off before anybody hears of the last one.
    pub fn is_sent_first(&self, requests: usize) -> bool {
        requests >= SENT_FIRST_REQUESTS && self.commit >= SENT_FIRST_COMMIT
    }

    /// Notes that the time is over and only so many have come.
    pub fn waited(&mut self, came: usize) {
        if self.doubts == 0 && came < most_of(self.answered + self.left).min(COMPANY_MAX) {
            self.doubts = DOUBTS;
        }
    }

    /// Requests worth waiting for, and how long; `None` where that does not pay.
    pub fn patience(&self) -> Option<(usize, Duration)> {
        let crowd = self.answered + self.left;
        let pays = crowd >= CROWD && self.commit >= LONG_COMMIT;
        let (wanted, part) = match self.doubts == 0 && pays {
            true => (crowd, PATIENCE),
            false => (most_of(crowd), PATIENCE_DOUBTFUL),
        };
        let wanted = wanted.min(COMPANY_MAX);
        let patience = self.commit.mul_f64(part).min(PATIENCE_MAX);
        (patience >= PATIENCE_MIN && wanted > 1).then_some((wanted, patience))
    }
}

/// Somebody is always late.
fn most_of(crowd: usize) -> usize {
    crowd - crowd / 8
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(commit: Duration, answered: usize, waiting: usize) -> Pace {
        let mut pace = Pace::default();
        for _ in 0..20 {
            pace.committed(commit, answered);
            pace.left(waiting);
        }
        pace
    }

    #[test]
    fn a_slow_commit_is_worth_waiting_for_all_others() {
        let patience = after(Duration::from_millis(8), 30, 34).patience();
        let (wanted, patience) = patience.expect("it pays");
        assert_eq!(wanted, 64);
        assert!(patience > Duration::from_micros(5900) && patience <= Duration::from_millis(6));
    }

    #[test]
    fn after_waiting_in_vain_fewer_are_waited_for_and_not_as_long() {
        let mut pace = after(Duration::from_millis(8), 30, 34);
        pace.waited(56);
        assert_eq!(pace.patience().map(|(wanted, _)| wanted), Some(64));
        pace.waited(55);
        let patiences = std::iter::repeat_with(|| {
            let patience = pace.patience().expect("it pays");
            pace.committed(Duration::from_millis(8), 30);
            patience
        });
        let doubtful =
            |(wanted, patience): &_| *wanted == 56 && *patience <= Duration::from_millis(2);
        assert_eq!(
            patiences.take_while(doubtful).take(100).count(),
            DOUBTS as usize
        );
    }

    #[test]
    fn few_are_not_made_to_wait_long_nor_where_a_commit_is_short() {
        let short = after(Duration::from_micros(2500), 30, 34).patience();
        assert_eq!(short.map(|(wanted, _)| wanted), Some(56));
        let patience = after(Duration::from_millis(8), 3, 2).patience();
        let (wanted, patience) = patience.expect("it pays");
        assert_eq!(wanted, 5);
        assert!(patience <= Duration::from_millis(2));
    }

    #[test]
    fn a_large_batch_waits_for_nobody() {
        let patience = after(Duration::from_millis(20), 500, 400).patience();
        assert!(patience.is_some_and(|(wanted, _)| wanted == COMPANY_MAX));
    }

    #[test]
    fn a_small_batch_does_not_go_off_before_the_last_one_is_told() {
        let slow = after(Duration::from_millis(20), 500, 400);
        assert!(slow.is_sent_first(SENT_FIRST_REQUESTS));
        assert!(!slow.is_sent_first(SENT_FIRST_REQUESTS - 1));
    }

    #[test]
    fn a_fast_commit_or_a_single_client_is_not() {
        assert_eq!(after(Duration::from_micros(300), 30, 34).patience(), None);
        assert_eq!(after(Duration::from_millis(8), 1, 0).patience(), None);
        assert_eq!(Pace::default().patience(), None);
    }
}
