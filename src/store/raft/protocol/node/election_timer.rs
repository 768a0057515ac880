//! Replaces raft-rs's randomized election timeout with one derived from a seed, which keeps
//! simulations deterministic.

use super::Settings;
use raft::{Raft, Storage};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// The source of a node's randomized election timeouts.
pub(super) struct ElectionTimer {
    random: SmallRng,
    election_ticks: usize,
    /// The randomized election timeout, in ticks.
    timeout: usize,
    /// The election timer's value at the last check.
    waited: usize,
}

impl ElectionTimer {
    /// Creates the timer and gives `raft` its first timeout.
    pub(super) fn new<S: Storage>(settings: &Settings, raft: &mut Raft<S>) -> Self {
        let mut timer = Self {
            random: SmallRng::seed_from_u64(settings.opening),
            election_ticks: settings.election_ticks,
            timeout: 0,
            waited: 0,
        };
        timer.draw_timeout(raft);
        timer
    }

    /// Overrides the timeout that raft-rs may have drawn since the last call. A new timeout is
    /// drawn whenever raft-rs has reset its timer.
    pub(super) fn override_timeout<S: Storage>(&mut self, raft: &mut Raft<S>) {
        let elapsed = raft.election_elapsed;
        if elapsed < self.waited {
            self.draw_timeout(raft);
            return;
        }
        self.waited = elapsed;
        raft.set_randomized_election_timeout(self.timeout);
    }

    fn draw_timeout<S: Storage>(&mut self, raft: &mut Raft<S>) {
        let ticks = self.election_ticks;
        self.timeout = self.random.random_range(ticks..2 * ticks);
        self.waited = raft.election_elapsed;
        raft.set_randomized_election_timeout(self.timeout);
    }
}
