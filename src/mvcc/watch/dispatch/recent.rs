//! The latest commits, which serve watchers that are only slightly behind.

use crate::mvcc::Resources;
use crate::mvcc::watch::Commit;
use crate::mvcc::watch::hub::Limits;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// The latest commits of one hub, oldest first.
pub(super) struct Recent {
    commits: VecDeque<Arc<Commit>>,
    bytes: usize,
    limits: Limits,
    resources: Resources,
}

impl Recent {
    pub(super) fn new(limits: Limits, resources: Resources) -> Self {
        resources.recent.hubs.fetch_add(1, Relaxed);
        Self {
            commits: VecDeque::new(),
            bytes: 0,
            limits,
            resources,
        }
    }

    pub(super) fn push(&mut self, commit: Arc<Commit>) {
        self.resize(self.bytes + commit.size_bytes());
        self.commits.push_back(commit);
        while self.is_too_large()
            && let Some(oldest) = self.commits.pop_front()
        {
            self.resize(self.bytes - oldest.size_bytes());
        }
    }

    /// The instances of a server share one budget. Each may always have its equal part, so together
    /// they hold up to about twice the budget.
    fn is_too_large(&self) -> bool {
        if self.commits.len() > self.limits.recent_commits || self.bytes > self.limits.recent_bytes
        {
            return true;
        }

        let all = &self.resources.recent;
        let budget = self.resources.memory.buffer_bytes();
        all.bytes.load(Relaxed) > budget && self.bytes > budget / all.hubs.load(Relaxed)
    }

    /// Returns the last `count` commits, if all of them are in memory.
    pub(super) fn last(
        &self,
        count: usize,
    ) -> Option<impl ExactSizeIterator<Item = &Arc<Commit>> + Clone> {
        Some(self.commits.range(self.commits.len().checked_sub(count)?..))
    }

    pub(super) fn clear(&mut self) {
        self.commits.clear();
        self.resize(0);
    }

    /// Sets the size of this hub's commits, and updates the total of all hubs.
    fn resize(&mut self, bytes: usize) {
        // The addition wraps, so it also subtracts.
        let change = bytes.wrapping_sub(self.bytes);
        self.bytes = bytes;
        self.resources.recent.bytes.fetch_add(change, Relaxed);
    }
}

impl Drop for Recent {
    fn drop(&mut self) {
        self.resize(0);
        self.resources.recent.hubs.fetch_sub(1, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::mvccpb::Event;

    #[test]
    fn instances_share_one_budget_and_each_keeps_its_part() {
        let resources = Resources::default();
        let new = |_| Recent::new(Limits::default(), resources.clone());
        let mut all = Vec::from_iter((0..100).map(new));
        let commit = Arc::new(Commit {
            revision: 1,
            events: vec![Event::default(); 500],
        });
        for recent in &mut all {
            (0..100).for_each(|_| recent.push(commit.clone()));
            assert!(recent.last(2).is_some());
        }
        let bytes: usize = all.iter().map(|it| it.bytes).sum();
        assert!(bytes <= 2 * resources.memory.buffer_bytes(), "{bytes}");
        drop(all);
        assert_eq!(resources.recent.bytes.load(Relaxed), 0);
    }
}
