//! Decides whether a leader gives up the leadership because of its state or its disk space.
//!
//! Writes wait during every transfer, so each rule pauses between its attempts. The rules for a slow
//! log and for the priorities are in `node`.

use super::log::Log;
use super::node::Node;
use std::time::Duration;

/// How long a write stall may last before the leader transfers leadership to a member whose disk
/// may be faster. Shorter in tests.
pub(super) const UNAPPLIED_TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 3 } else { 10 });
/// The pause after a corrupt leader has tried all members, or a full one has tried one.
const ROUND_PAUSE: Duration = Duration::from_secs(30);

/// What a member knows about its own store.
#[derive(Debug, Clone, Copy)]
pub(super) struct Condition {
    pub(super) is_corrupt: bool,
    pub(super) is_full: bool,
    /// How long committed entries have waited without any being applied.
    pub(super) stalled_for: Duration,
}

impl Condition {
    /// Returns whether the member should get the leadership. It should not if it would give it up again.
    pub(super) fn is_fit_to_lead(self, election_timeout: Duration) -> bool {
        !self.is_corrupt && !self.is_full && self.stalled_for < election_timeout
    }
}

/// Why a leader gives up the leadership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Reason {
    /// The member still votes and stores entries, because its log is intact.
    #[error("this member's data is corrupt")]
    Corrupt,
    /// The caller restarts its measurement of the stall, which is this rule's pause.
    #[error("the disk is too slow to apply entries")]
    Stalled,
    /// The member may stop soon, and losing a follower is less disruptive.
    #[error("the disk is nearly full")]
    Full,
}

/// The recent attempts to transfer the leadership.
#[derive(Default)]
pub(super) struct Transfers {
    /// The members that a corrupt leader has tried, and when it has tried the last.
    tried: Vec<u64>,
    last: Option<Duration>,
    /// When a full leader has last tried a member.
    last_for_space: Option<Duration>,
}

impl Transfers {
    /// Returns the member to which `node` should transfer its leadership now, if it leads.
    pub(super) fn decide<L: Log>(
        &mut self,
        node: &Node<L>,
        own: Condition,
        has_space: impl Fn(u64) -> bool,
        now: Duration,
        election_timeout: Duration,
    ) -> Option<(u64, Reason)> {
        let untried = |tried: &[u64]| node.transferee(|id| !tried.contains(&id));
        if own.is_corrupt
            && let Some(member) = self.next(now, election_timeout, untried)
        {
            return Some((member, Reason::Corrupt));
        }
        if own.stalled_for >= UNAPPLIED_TIMEOUT
            && let Some(member) = node.transferee(|_| true)
        {
            return Some((member, Reason::Stalled));
        }
        if own.is_full
            && self
                .last_for_space
                .is_none_or(|last| now - last >= ROUND_PAUSE)
            && let Some(member) = node.transferee(has_space)
        {
            self.last_for_space = Some(now);
            return Some((member, Reason::Full));
        }
        None
    }

    /// Returns the member that a corrupt leader tries now, if any. An attempt ends after `timeout`.
    /// `best` returns the best candidate that is not among the given members.
    ///
    /// A leader does not know whether another member is corrupt too, or needs a snapshot that this
    /// leader cannot send. It therefore tries each member once.
    fn next(
        &mut self,
        now: Duration,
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
        let mut transfers = Transfers::default();
        let best = |tried: &[u64]| [2, 3].into_iter().find(|id| !tried.contains(id));
        let attempts = (0..40).filter_map(|second| {
            let now = Duration::from_secs(second);
            Some((second, transfers.next(now, Duration::from_secs(2), best)?))
        });
        assert_eq!(Vec::from_iter(attempts), [(0, 2), (2, 3), (34, 2), (36, 3)]);
    }
}
