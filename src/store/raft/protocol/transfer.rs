//! Decides whether a leader hands over its leadership, and to whom.
//!
//! [`advantage`] compares the leader with one follower, and [`decide`] acts on an advantage that has
//! lasted. Writes wait during a transfer, and one that fails stops the reads too. Every transfer
//! therefore begins with a *test*: the leader appends an empty entry, and goes on only once the
//! successor and the voters that it needs have synced that entry. Times are in ticks.
//!
//! Snapshots, catch-ups, backups and large lists can fill the link or the disk of a healthy leader.
//! Such work would follow the leadership, and a snapshot would start again. The distance is therefore
//! measured without the time spent in queues, and [`is_postponed`] lets a busy leader stay.

use crate::store::raft::quorum;
use std::cmp::Reverse;

/// A follower is nearer to a quorum if the leader's round trip is at least the follower's times
/// this factor, plus `NEARER_MS`. A follower at 10 ms replaces a leader at 80 ms or more.
const NEARER_FACTOR: u32 = 3;
const NEARER_MS: u32 = 50;
/// How often a wait doubles at most.
const DOUBLINGS_MAX: u32 = 7;
/// A leader whose disk has finished nothing for this many election timeouts accepts a long election.
const STUCK_TIMEOUTS: u64 = 10;

/// How fit a member's store is to lead, from the best to the worst. Peers exchange the numbers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::store::raft) enum Health {
    Sound = 1,
    /// The disk is much slower than those of a quorum.
    Slow = 2,
    /// The member serves no clients, or has not told what is wrong with it.
    #[default]
    Unknown = 3,
    /// The member may stop soon, and losing a follower is less disruptive.
    Full = 4,
    /// The member's log is intact, but only a follower can repair its state.
    Corrupt = 5,
    /// A write to the log, a read or the application of entries makes no progress.
    Stalled = 6,
}

/// What a member reports about itself. Each count includes that member.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::store::raft) struct Condition {
    pub(in crate::store::raft) health: Health,
    pub(in crate::store::raft) priority: i64,
    /// The number of members that it is connected to.
    pub(in crate::store::raft) reach: u8,
    /// The number of voters among them.
    pub(in crate::store::raft) voters: u8,
    /// The number of members that it has been connected to for several seconds. The leader has had
    /// time to connect to those too.
    pub(in crate::store::raft) steady_reach: u8,
    /// The round trip to the nearest quorum, or 0 if that is unknown. A leader uses the shortest one
    /// that it has seen, and a follower the latest.
    pub(in crate::store::raft) round_trip_ms: u32,
}

impl Condition {
    /// Returns all but the priority as one number, which is never 0.
    pub(in crate::store::raft) fn encode(self) -> u64 {
        let counts = [
            self.health as u8,
            self.reach,
            self.voters,
            self.steady_reach,
        ];
        (u64::from(self.round_trip_ms) << 32) | u64::from(u32::from_le_bytes(counts))
    }

    /// Reverses [`encode`](Self::encode). Returns `None` if the number holds no known health, as
    /// with the 0 of a member that has not determined its condition yet.
    pub(in crate::store::raft) fn decode(number: u64, priority: i64) -> Option<Self> {
        use Health::*;
        let [health, reach, voters, steady_reach, ..] = number.to_le_bytes();
        let mut all = [Sound, Slow, Unknown, Full, Corrupt, Stalled].into_iter();
        Some(Self {
            health: all.find(|known| *known as u8 == health)?,
            priority,
            reach,
            voters,
            steady_reach,
            round_trip_ms: (number >> 32) as u32,
        })
    }
}

/// Why a leader hands over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(in crate::store::raft) enum Reason {
    #[error("an operator has asked for it")]
    Requested,
    #[error("the leader is leaving the cluster")]
    Leaving,
    #[error("the leader is about to stop or pause")]
    Stopping,
    #[error("the leader's disk has stalled")]
    Stalled,
    #[error("the leader's data is corrupt")]
    Corrupt,
    #[error("the leader's disk is nearly full")]
    Full,
    #[error("another member reaches more members")]
    Reach,
    #[error("another member has a faster disk")]
    Slow,
    #[error("another member has a higher priority")]
    Priority,
    #[error("another member is nearer to a quorum")]
    Distance,
}

impl Reason {
    /// Returns whether the cause may be the load or the platform, and so follow the leadership.
    pub(in crate::store::raft) fn may_recur(self) -> bool {
        matches!(self, Self::Stalled | Self::Slow | Self::Distance)
    }

    /// Returns whether the wait for the `earlier` reason counts for this one too. A sick leader may
    /// alternate between faults: it is slow early in each long sync, and stalled later.
    pub(in crate::store::raft) fn continues(self, earlier: Self) -> bool {
        let is_fault = |reason| !matches!(reason, Self::Priority | Self::Distance);
        self == earlier || (is_fault(self) && is_fault(earlier))
    }
}

/// Returns why `follower` would clearly be a better leader, if it would.
///
/// The cases are ordered by urgency, and the first that matches decides:
///
/// 1. A stalled or corrupt leader yields to any healthier follower.
/// 2. A leader with a full disk does too, unless that follower reaches fewer voters.
/// 3. For all other reasons, the follower must also be sound. They are a greater reach, a slow disk
///    on the leader, a higher priority, and a much shorter round trip to a quorum.
pub(in crate::store::raft) fn advantage(leader: Condition, follower: Condition) -> Option<Reason> {
    let is_healthier = follower.health < leader.health;
    let is_nearer = is_much_nearer(leader, follower);
    // Reaching more voters overrides the priorities. Reaching only more learners does not.
    let may_gain_reach = follower.voters > leader.voters || follower.priority >= leader.priority;
    match leader.health {
        Health::Stalled if is_healthier => Some(Reason::Stalled),
        Health::Corrupt if is_healthier => Some(Reason::Corrupt),
        // From here on, the leader is still able to serve. It does not yield to a follower that
        // reaches fewer voters, because some voter would then be left without a leader.
        _ if follower.voters < leader.voters => None,
        Health::Full if is_healthier => Some(Reason::Full),
        _ if follower.health != Health::Sound => None,
        _ if follower.steady_reach > leader.reach && may_gain_reach => Some(Reason::Reach),
        Health::Slow => Some(Reason::Slow),
        _ if follower.reach < leader.reach => None,
        Health::Sound if follower.priority > leader.priority => Some(Reason::Priority),
        Health::Sound if follower.priority == leader.priority && is_nearer => {
            Some(Reason::Distance)
        }
        _ => None,
    }
}

/// Returns whether `follower` is known to have a much shorter round trip to a quorum than `leader`.
fn is_much_nearer(leader: Condition, follower: Condition) -> bool {
    let is_known = follower.round_trip_ms > 0;
    let too_far_ms = follower
        .round_trip_ms
        .saturating_mul(NEARER_FACTOR)
        .saturating_add(NEARER_MS);
    is_known && leader.round_trip_ms >= too_far_ms
}

/// The work that can make a healthy leader look sick.
pub(in crate::store::raft) struct Work {
    /// Whether the process is reading a lot from its disk, for whatever purpose.
    pub(in crate::store::raft) reads_much: bool,
    /// Whether a member is receiving a snapshot, or catching up after one.
    pub(in crate::store::raft) sends_snapshot: bool,
    /// Whether the connection for Raft messages to such a member is down.
    pub(in crate::store::raft) misses_receiver: bool,
    /// Whether the entries that wait for the leader's disk have used up their memory.
    pub(in crate::store::raft) is_congested: bool,
}

/// What a leader knows about itself.
pub(in crate::store::raft) struct Leader {
    pub(in crate::store::raft) condition: Condition,
    pub(in crate::store::raft) election_timeout: u64,
    pub(in crate::store::raft) tick_ms: u64,
    /// How long a write, a read or the application of entries has made no progress.
    pub(in crate::store::raft) stalled_ms: u64,
    /// Its latest round trip to a quorum, which includes the time spent in queues, or 0.
    pub(in crate::store::raft) latest_round_trip_ms: u32,
    pub(in crate::store::raft) work: Work,
    /// The successor that someone has asked for.
    pub(in crate::store::raft) request: Option<(u64, Reason)>,
    /// Whether an operator has chosen this leader, or the membership is changing.
    pub(in crate::store::raft) ignores_preferences: bool,
    /// The cluster's recent transfers for reasons that [may recur](Reason::may_recur).
    pub(in crate::store::raft) recurrences: u32,
    /// Whether one of its own writes is late, as `slow_disk` defines it. During a test, only the
    /// writes from the test entry on count.
    pub(in crate::store::raft) is_late: bool,
    /// The age of the test, if one has begun.
    pub(in crate::store::raft) test_age: Option<u64>,
    /// How long it has taken to sync the test entry, if it has done so.
    pub(in crate::store::raft) passed_after: Option<u64>,
}

impl Leader {
    /// Returns whether the disk has finished nothing for so long that it may never recover.
    fn is_stuck(&self) -> bool {
        self.stalled_ms > STUCK_TIMEOUTS * self.election_timeout * self.tick_ms
    }

    /// Returns whether a test has begun at least this many ticks ago.
    fn has_tested_for(&self, ticks: u64) -> bool {
        self.test_age.is_some_and(|age| age >= ticks)
    }
}

/// What a leader knows about another voter.
pub(in crate::store::raft) struct Follower {
    pub(in crate::store::raft) id: u64,
    pub(in crate::store::raft) condition: Condition,
    /// Its [`advantage`], and for how long it has had that one and kept up with the log.
    pub(in crate::store::raft) advantage: Option<(Reason, u64)>,
    /// This member's recent transfers to it.
    pub(in crate::store::raft) attempts: u32,
    /// Whether the leader hears it or is connected to it. Otherwise its disk is assumed to be like
    /// the successor's.
    pub(in crate::store::raft) is_reached: bool,
    pub(in crate::store::raft) waits_for_disk: bool,
    /// How long it has taken to sync the test entry, if it has done so.
    pub(in crate::store::raft) passed_after: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store::raft) enum Decision {
    Stay,
    /// Begin a test, or wait for the one that has begun.
    Test,
    Transfer(u64, Reason),
}

/// Decides about the leadership. `followers` are all other voters.
pub(in crate::store::raft) fn decide(leader: &Leader, followers: &[Follower]) -> Decision {
    let with_reason = |follower| Some((follower, due_reason(leader, follower, followers)?));
    let due = Vec::from_iter(followers.iter().filter_map(with_reason));
    if due.is_empty() {
        return Decision::Stay;
    }

    let best_electable = due
        .iter()
        .filter(|(follower, _)| is_electable(follower, leader, followers))
        .max_by_key(|(follower, _)| rank(follower.condition));
    let Some((successor, reason)) = best_electable else {
        return Decision::Test;
    };

    // A better successor may be just about to pass the test. It gets half an election timeout for
    // that, before the leader settles for this one.
    let has_better = due
        .iter()
        .any(|(other, _)| rank(other.condition) > rank(successor.condition));
    if has_better && !leader.has_tested_for(leader.election_timeout / 2) {
        return Decision::Test;
    }
    Decision::Transfer(successor.id, *reason)
}

/// Orders possible successors. The greatest is the best.
pub(in crate::store::raft) fn rank(condition: Condition) -> impl Ord {
    (
        Reverse(condition.health),
        condition.reach,
        condition.priority,
    )
}

/// Returns the reason for which `follower` should get the leadership now.
///
/// While someone asks for a transfer, only that request counts. Otherwise the follower needs an
/// advantage that is not postponed, and that has lasted long enough.
fn due_reason(leader: &Leader, follower: &Follower, followers: &[Follower]) -> Option<Reason> {
    if let Some((target, reason)) = leader.request {
        return meets_request(leader, follower, target, reason).then_some(reason);
    }

    let (reason, lasted) = follower.advantage?;
    if is_postponed(reason, leader) || lasted < required_wait(reason, leader, follower, followers) {
        return None;
    }
    Some(reason)
}

/// Returns whether `follower` may get the leadership that was requested for `target`.
fn meets_request(leader: &Leader, follower: &Follower, target: u64, reason: Reason) -> bool {
    let is_target = follower.id == target;
    match reason {
        // An operator must not interrupt the writes by choosing a member that cannot lead.
        Reason::Requested => {
            is_target
                && follower.condition.health != Health::Stalled
                && follower.condition.voters >= leader.condition.voters
        }
        // A leader that stops takes any successor if the chosen one is slow to pass the test.
        Reason::Stopping => is_target || leader.has_tested_for(leader.election_timeout / 2),
        // A leader that leaves the cluster has no better choice.
        _ => is_target,
    }
}

/// Returns whether the leader stays for now, however long a follower has had this advantage.
fn is_postponed(reason: Reason, leader: &Leader) -> bool {
    let work = &leader.work;
    // The other members commit without the leader's disk, so it may fall behind while memory lasts.
    let may_fall_behind = !work.is_congested;

    match reason {
        // A disk that delivers a lot of data is busy and has not failed.
        Reason::Stalled => work.reads_much && may_fall_behind && !leader.is_stuck(),
        Reason::Slow => {
            // A disk counts as slow for a while after it has recovered.
            let has_recovered = !leader.is_late;
            let is_busy = work.reads_much || work.sends_snapshot;
            has_recovered || (is_busy && may_fall_behind)
        }
        // A snapshot can crowd out the other connection to its receiver for seconds.
        Reason::Reach => work.misses_receiver,
        // These are mere preferences. A new leader would have to send a snapshot again from the
        // start, which costs more than the transfer gains.
        Reason::Priority | Reason::Distance => leader.ignores_preferences || work.sends_snapshot,
        // Whatever the cause, such a leader cannot go on or may have to stop soon.
        Reason::Corrupt | Reason::Full => false,
        Reason::Requested | Reason::Leaving | Reason::Stopping => false,
    }
}

/// Returns how long an advantage must last. Earlier transfers lengthen the wait, so that a cause
/// which keeps returning does not move the leadership each time.
fn required_wait(
    reason: Reason,
    leader: &Leader,
    follower: &Follower,
    followers: &[Follower],
) -> u64 {
    let timeout = leader.election_timeout;
    // Returns `timeouts` election timeouts in ticks, doubled `times` times.
    let doubled = |timeouts: u64, times: u32| (timeouts * timeout) << times.min(DOUBLINGS_MAX);
    // If earlier leaders had the same trouble, the cause is probably the load or the platform, and
    // the next leader would have it too. Each such transfer lets the disk pause for one more
    // election timeout, up to three.
    let tolerated_pause = timeout * u64::from(leader.recurrences.min(3));

    match reason {
        Reason::Slow => tolerated_pause,
        Reason::Stalled => timeout / 2 + tolerated_pause,
        // When a member goes down, the others notice it up to one ping apart. Until then, a
        // follower seems to reach more members than the leader.
        Reason::Reach => doubled(2, follower.attempts.min(3)),
        Reason::Priority => {
            // A member with a still higher priority goes first, which saves a second transfer.
            let is_outranked = followers.iter().any(|other| {
                other.advantage.is_some() && other.condition.priority > follower.condition.priority
            });
            doubled(5, follower.attempts + u32::from(is_outranked))
        }
        Reason::Distance => doubled(8, leader.recurrences.saturating_mul(2)),
        // The leader is corrupt or full. The follower gets a moment to report the same fault, in
        // which case a transfer would gain nothing.
        _ => doubled(1, follower.attempts) / 2,
    }
}

/// Returns whether the test shows that `successor` would get enough votes before its election ends.
///
/// The successor must have passed the test. The voters that it reaches must still be a quorum
/// without those whose votes are in doubt. For example, a successor that reaches all of three
/// voters needs two votes, so one vote may be in doubt, such as that of a stalled leader.
fn is_electable(successor: &Follower, leader: &Leader, followers: &[Follower]) -> bool {
    let Some(successor_sync) = successor.passed_after else {
        return false;
    };
    let election = Election {
        leader,
        successor,
        successor_sync,
    };

    let doubtful_followers = followers
        .iter()
        .filter(|voter| !election.can_count_on(voter))
        .count();
    let doubtful = doubtful_followers + usize::from(!election.can_count_on_leader());
    usize::from(successor.condition.voters) >= quorum(followers.len() + 1) + doubtful
}

/// Predicts an election from the test. The candidate syncs its term, and then each voter syncs its
/// vote. Each of them is assumed to take as long as it has taken for the test entry.
struct Election<'a> {
    leader: &'a Leader,
    successor: &'a Follower,
    /// The ticks that the successor has taken to sync the test entry.
    successor_sync: u64,
}

impl Election<'_> {
    /// Returns whether a follower's vote would arrive in time.
    fn can_count_on(&self, voter: &Follower) -> bool {
        if voter.id == self.successor.id {
            return true;
        }
        if let Some(sync) = voter.passed_after {
            return self.is_in_time(sync, self.duration());
        }

        // The leader cannot test this voter, and assumes that its disk is like the successor's.
        if !voter.is_reached {
            return self.is_in_time(self.successor_sync, self.duration());
        }

        // A voter that still lacks the test entry after a timeout, but has no write pending, is only
        // behind with the log. That does not keep it from voting.
        self.leader.has_tested_for(self.leader.election_timeout) && !voter.waits_for_disk
    }

    /// Returns whether the leader's own vote would arrive in time. Its limit is lower, because a
    /// transfer gains little if the quorum still needs the leader's slow disk afterwards.
    fn can_count_on_leader(&self) -> bool {
        let Some(sync) = self.leader.passed_after else {
            return false;
        };
        self.is_in_time(sync, self.leader.election_timeout)
    }

    /// Returns whether the successor's sync and a voter's together take less than `limit` ticks.
    ///
    /// The measured times include the wait for earlier entries, so on a busy cluster they are too
    /// pessimistic. That may delay an automatic transfer, but must not block a requested one.
    fn is_in_time(&self, voter_sync: u64, limit: u64) -> bool {
        self.leader.request.is_some() || self.successor_sync + voter_sync < limit
    }

    /// Returns the time that the two syncs may take together.
    fn duration(&self) -> u64 {
        // An election lasts between one and two timeouts, at random. A leader that is stuck has
        // nothing to lose, and counts on the longest.
        let timeout = self.leader.election_timeout;
        let election = if self.leader.is_stuck() {
            2 * timeout
        } else {
            timeout + timeout / 2
        };

        // The leader has measured both syncs from afar, so each time includes its round trip,
        // whereas the election needs only one round trip of the successor. The difference is added
        // to the limit: with a leader at 200 ms and a successor at 10 ms, 2 * 200 - 10 = 390 ms.
        let measured_ms = 2 * u64::from(self.leader.latest_round_trip_ms);
        let detour_ms = measured_ms.saturating_sub(self.successor.condition.round_trip_ms.into());
        election + detour_ms / self.leader.tick_ms.max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Health::*;

    fn conditions() -> Vec<Condition> {
        let mut all = Vec::new();
        for health in [Sound, Slow, Unknown, Full, Corrupt, Stalled] {
            let counts = [(2, 2), (3, 2), (3, 3), (4, 2), (4, 3)];
            for ((reach, voters), priority) in
                counts.into_iter().flat_map(|pair| [(pair, 0), (pair, 1)])
            {
                all.extend([0, 1, 40, 200].map(|round_trip_ms| Condition {
                    health,
                    priority,
                    reach,
                    voters,
                    steady_reach: reach,
                    round_trip_ms,
                }));
            }
        }
        all
    }

    /// Removing those that would stay the leader, again and again, leaves only members on a cycle.
    #[test]
    fn leadership_never_goes_in_a_circle_while_conditions_stand() {
        let mut moving = conditions();
        while !moving.is_empty() {
            let before = moving.clone();
            moving.retain(|leader| {
                before
                    .iter()
                    .any(|other| advantage(*leader, *other).is_some())
            });
            assert!(moving.len() < before.len(), "{moving:?}");
        }
    }

    #[test]
    fn learner_neither_keeps_a_sick_leader_nor_overrides_the_priorities() {
        let member = |health, reach, priority| Condition {
            health,
            priority,
            reach,
            voters: 3,
            steady_reach: reach,
            round_trip_ms: 1,
        };
        let sound = member(Sound, 3, 0);
        assert_eq!(advantage(member(Slow, 4, 0), sound), Some(Reason::Slow));
        assert_eq!(advantage(member(Full, 4, 0), sound), Some(Reason::Full));
        assert_eq!(advantage(sound, member(Sound, 4, 0)), Some(Reason::Reach));
        assert_eq!(advantage(sound, member(Sound, 4, -1)), None);
    }

    #[test]
    fn condition_survives_its_encoding() {
        for condition in conditions() {
            let decoded = Condition::decode(condition.encode(), condition.priority);
            assert_eq!(decoded, Some(condition));
        }
        assert_eq!(Condition::decode(0, 0), None);
    }
}
