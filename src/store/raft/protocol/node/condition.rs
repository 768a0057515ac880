//! Derives a member's own [`Condition`] from what its host observes.
//!
//! The node does no I/O. Its *host*, which is the driver or a simulation, measures the disk and the
//! connections and reports them at each tick. Followers send the resulting condition to the leader,
//! which compares it with its own to decide whether another member should lead.

use super::Node;
use crate::store::raft::protocol::log::Log;
use crate::store::raft::protocol::transfer::{Condition, Health};
use crate::store::raft::quorum;
use std::collections::BTreeMap;
use std::time::Duration;

/// A member has stalled if its log finishes no write for this long.
const LOG_STALL: Duration = Duration::from_secs(1);
/// A member has stalled if one of its reads makes no progress for this long.
const READ_STALL: Duration = Duration::from_secs(2);
/// A member has stalled if it applies no committed entry for this long. The limit is high because
/// entries can wait for seconds under heavy load.
pub(in crate::store::raft) const APPLY_STALL: Duration = Duration::from_secs(10);
/// A member counts as slow if it applies no committed entry for this long.
const APPLY_SLOW: Duration = Duration::from_secs(1);
/// A connection counts as steady at this age. A member that restarts connects to the others one by
/// one, so for a moment a follower may reach it while the leader does not. That is no reason to
/// move the leadership, and is over within this time.
const STEADY_AFTER: Duration = Duration::from_secs(3);
/// A disk counts as busy while this process reads more bytes a second from it than this. The rate
/// is low enough for a throttled volume to reach it. Ordinary requests stay below it, because they
/// are served mostly from caches.
const BUSY_READ_RATE: u64 = 2 << 20;
/// A disk still counts as busy for at most this many seconds after its reads have ended.
const BUSY_SECONDS_MAX: u64 = 2;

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
    /// The total that the process has read from disks, without what came from the page cache.
    pub(in crate::store::raft) disk_read_bytes: u64,
    pub(in crate::store::raft) connections: Vec<Connection>,
}

/// An open connection to another member.
pub(in crate::store::raft) struct Connection {
    pub(in crate::store::raft) member: u64,
    pub(in crate::store::raft) age: Duration,
    /// The latest measurement, if there is one.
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
    /// The round trip to a quorum according to the latest measurements, or 0.
    pub(super) latest_round_trip_ms: u32,
    /// The shortest round trip to each member since this one has started.
    shortest_round_trips: BTreeMap<u64, Duration>,
    /// [`Observed::disk_read_bytes`] at the last tick.
    disk_read_bytes: Option<u64>,
    /// By how many bytes the recent reads exceed [`BUSY_READ_RATE`].
    excess_read_bytes: u64,
}

impl Observations {
    /// Returns whether the disk is busy with reads of this process.
    pub(super) fn reads_much(&self) -> bool {
        self.excess_read_bytes > 0
    }

    /// Updates the excess of the recent reads over [`BUSY_READ_RATE`].
    ///
    /// Heavy reads, as for a backup, make a healthy disk look slow within three ticks. They must be
    /// noticed before that, which rules out an average over a longer time. Instead, each tick adds
    /// the bytes that were read and subtracts the allowed ones. With ticks of 100 ms, about 0.2 MiB
    /// are allowed, so a read of 1 MiB makes the disk busy at once and for about half a second.
    fn note_disk_reads(&mut self, observed: &Observed) {
        let total = observed.disk_read_bytes;
        let earlier_total = self.disk_read_bytes.unwrap_or(total);
        self.disk_read_bytes = Some(total);
        let read_bytes = total.saturating_sub(earlier_total);

        let allowed_bytes = BUSY_READ_RATE * observed.tick.as_millis() as u64 / 1000;
        let excess = (self.excess_read_bytes + read_bytes).saturating_sub(allowed_bytes);
        self.excess_read_bytes = excess.min(BUSY_SECONDS_MAX * BUSY_READ_RATE);
    }

    /// Keeps the shortest round trip to each member as the distance to it. A full link lengthens all
    /// round trips for as long as the work lasts, and a backup on the same machine can fill it without
    /// this process knowing. So a longer round trip never shows that a member is further away.
    fn note_round_trips(&mut self, connections: &[Connection]) {
        for connection in connections {
            if let Some(time) = connection.round_trip {
                let shortest = self
                    .shortest_round_trips
                    .entry(connection.member)
                    .or_insert(time);
                *shortest = time.min(*shortest);
            }
        }
    }
}

/// Returns the round trip to the nearest quorum of `voter_count` voters, given the round trips to the
/// connected ones. The result is 0 if it is unknown, and otherwise at least 1.
///
/// For example, a quorum of five voters is this member and the two nearest others. With round trips
/// of 2, 30, 80 and 90 ms, that takes 30 ms. The result is 31, because 1 is added to keep 0 free.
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
        let members = &self.raw.store().point.members;
        let connections = &observed.connections;
        let state_wait = observed.read_wait.max(observed.apply_wait);

        let observations = &mut self.observations;
        observations.tick = observed.tick;
        observations.stalled_for = self.disk.write_wait().max(state_wait);
        observations.connected = connections
            .iter()
            .map(|connection| connection.member)
            .collect();
        observations.note_disk_reads(observed);
        observations.note_round_trips(connections);
        observations
            .shortest_round_trips
            .retain(|id, _| members.voters.contains(id) || members.learners.contains(id));

        let voters = &members.voters;
        let to_voters = Vec::from_iter(
            connections
                .iter()
                .filter(|connection| voters.contains(&connection.member)),
        );
        let latest = to_voters.iter().map(|connection| connection.round_trip);
        observations.latest_round_trip_ms = quorum_round_trip_ms(latest, voters.len());
        let shortest = to_voters.iter().map(|connection| {
            observations
                .shortest_round_trips
                .get(&connection.member)
                .copied()
        });
        let round_trip_ms = quorum_round_trip_ms(shortest, voters.len());

        let steady = connections
            .iter()
            .filter(|connection| connection.age >= STEADY_AFTER);
        let with_self = |others: usize| u8::try_from(others + 1).unwrap_or(u8::MAX);
        self.transfers.reported_round_trip_ms = self.observations.latest_round_trip_ms;
        self.transfers.own = Some(Condition {
            health: self.health(observed),
            priority: observed.priority.unwrap_or(0),
            reach: with_self(connections.len()),
            voters: with_self(to_voters.len()),
            steady_reach: with_self(steady.count()),
            round_trip_ms,
        });
    }

    /// Returns the worst fault that this member has. Serving no clients counts only if it has no
    /// other fault.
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
