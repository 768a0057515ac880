//! Derives a member's own [`Condition`] from what its host observes.

use super::Node;
use crate::store::raft::log::Log;
use crate::store::raft::quorum;
use crate::store::raft::transfer::{Condition, Health};
use std::time::Duration;

/// A member has stalled if its log finishes no write for this long.
const LOG_STALL: Duration = Duration::from_secs(1);
/// A member has stalled if one of its reads makes no progress for this long.
const READ_STALL: Duration = Duration::from_secs(2);
/// A member has stalled if it applies no committed entry for this long. The limit is high because
/// entries can wait for seconds under heavy load.
pub(in crate::store::raft) const APPLY_STALL: Duration =
    Duration::from_secs(if cfg!(test) { 3 } else { 10 });
/// A member counts as slow if it applies no committed entry for this long.
const APPLY_SLOW: Duration = Duration::from_secs(1);
/// A member that is back is connected to all others within this time.
const STEADY_AFTER: Duration = Duration::from_secs(3);

/// What a member's host observes at each tick.
pub(in crate::store::raft) struct Observed {
    /// The interval between ticks.
    pub(in crate::store::raft) tick: Duration,
    /// `None` while the member serves no clients.
    pub(in crate::store::raft) priority: Option<i64>,
    pub(in crate::store::raft) is_corrupt: bool,
    pub(in crate::store::raft) is_full: bool,
    /// How long committed entries have waited without any being applied.
    pub(in crate::store::raft) apply_wait: Duration,
    /// How long the oldest read has made no progress.
    pub(in crate::store::raft) read_wait: Duration,
    pub(in crate::store::raft) connections: Vec<Connection>,
}

/// An open connection to another member.
pub(in crate::store::raft) struct Connection {
    pub(in crate::store::raft) member: u64,
    pub(in crate::store::raft) age: Duration,
    pub(in crate::store::raft) round_trip: Option<Duration>,
}

/// What a member keeps of its observations.
#[derive(Default)]
pub(super) struct Observations {
    /// The interval between ticks.
    pub(super) tick: Duration,
    /// How long a write, a read or the application of entries has made no progress.
    pub(super) stalled_for: Duration,
    /// The members to which it has a connection.
    pub(super) connected: Vec<u64>,
}

/// Returns the round trip to the nearest quorum of `voter_count` voters, given the round trips to the
/// connected ones. The result is 0 if it is unknown, and otherwise at least 1.
fn quorum_round_trip_ms(
    to_voters: impl Iterator<Item = Option<Duration>>,
    voter_count: usize,
) -> u32 {
    // An unknown time might be the shortest.
    let Some(mut times) = to_voters.collect::<Option<Vec<_>>>() else {
        return 0;
    };

    // The member itself is part of the quorum.
    times.push(Duration::ZERO);
    times.sort_unstable();
    let farthest = times.get(quorum(voter_count) - 1);
    farthest.map_or(0, |time| time.as_millis() as u32 + 1)
}

impl<L: Log> Node<L> {
    /// Derives this member's condition from what its host has observed.
    pub(in crate::store::raft) fn observe(&mut self, observed: &Observed) {
        let voters = &self.point().members.voters;
        let connections = &observed.connections;
        let to_voters = Vec::from_iter(connections.iter().filter(|to| voters.contains(&to.member)));
        let steady = connections.iter().filter(|to| to.age >= STEADY_AFTER);
        let round_trips = to_voters.iter().map(|to| to.round_trip);

        let with_self = |others: usize| u8::try_from(others + 1).unwrap_or(u8::MAX);
        self.transfers.own = Some(Condition {
            health: self.health(observed),
            priority: observed.priority.unwrap_or(0),
            reach: with_self(connections.len()),
            voters: with_self(to_voters.len()),
            steady_reach: with_self(steady.count()),
            round_trip_ms: quorum_round_trip_ms(round_trips, voters.len()),
        });

        let state_wait = observed.read_wait.max(observed.apply_wait);
        self.observations.stalled_for = self.disk.write_wait().max(state_wait);
        self.observations.tick = observed.tick;
        self.observations.connected = connections.iter().map(|to| to.member).collect();
    }

    /// Returns the worst fault that this member has.
    fn health(&self, observed: &Observed) -> Health {
        let has_stalled = self.disk.write_wait() >= LOG_STALL
            || observed.read_wait >= READ_STALL
            || observed.apply_wait >= APPLY_STALL;

        if has_stalled {
            Health::Stalled
        } else if observed.is_corrupt {
            Health::Corrupt
        } else if observed.is_full {
            Health::Full
        } else if self.disk.is_slow() || observed.apply_wait >= APPLY_SLOW {
            Health::Slow
        } else if observed.priority.is_none() {
            Health::Unknown
        } else {
            Health::Sound
        }
    }
}
