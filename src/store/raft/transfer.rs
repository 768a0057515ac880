//! Chooses the member to which a leader with corrupt data transfers its leadership.
//!
//! A leader does not know whether another member is corrupt too, or needs a snapshot that this
//! leader cannot send. It therefore tries each member once, and then pauses, because writes wait
//! during every transfer.

use std::time::{Duration, Instant};

/// The pause after all members have been tried.
const ROUND_PAUSE: Duration = Duration::from_secs(30);

/// The recent attempts to transfer the leadership.
#[derive(Default)]
pub(super) struct Transfers {
    tried: Vec<u64>,
    last: Option<Instant>,
}

impl Transfers {
    /// Returns the member to try now, if any. An attempt ends after `timeout`. `best` returns the
    /// best candidate that is not among the given members.
    pub(super) fn next(
        &mut self,
        now: Instant,
        timeout: Duration,
        best: impl FnOnce(&[u64]) -> Option<u64>,
    ) -> Option<u64> {
        match self.last.map(|last| now - last) {
            Some(elapsed) if elapsed < timeout => return None,
            Some(elapsed) if elapsed >= timeout + ROUND_PAUSE => self.tried.clear(),
            _ => {}
        }
        let member = best(&self.tried)?;
        self.tried.push(member);
        self.last = Some(now);
        Some(member)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_member_is_tried_once_before_a_pause() {
        let (mut transfers, start) = (Transfers::default(), Instant::now());
        let best = |tried: &[u64]| [2, 3].into_iter().find(|id| !tried.contains(id));
        let attempts = (0..40).filter_map(|second| {
            let now = start + Duration::from_secs(second);
            Some((second, transfers.next(now, Duration::from_secs(2), best)?))
        });
        assert_eq!(Vec::from_iter(attempts), [(0, 2), (2, 3), (34, 2), (36, 3)]);
    }
}
