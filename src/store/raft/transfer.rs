//! Decides whether a leader hands over its leadership, and to whom.
//!
//! [`advantage`] compares the leader with one follower, and [`decide`] acts on an advantage that has
//! lasted. Writes wait during a transfer, and one that fails stops the reads too. Every transfer
//! therefore begins with a *test*: the leader appends an empty entry, and goes on only once the
//! successor and the voters that it needs have synced that entry. Times are in ticks.

use super::quorum;
use std::cmp::Reverse;

/// A follower is nearer to a quorum if its round trip is shorter by this factor and this time.
const NEARER_FACTOR: u32 = 3;
const NEARER_MS: u32 = 50;
/// How often a wait doubles at most.
const DOUBLINGS_MAX: u32 = 7;
/// A leader whose disk has finished nothing for this many election timeouts accepts a long election.
const STUCK_TIMEOUTS: u64 = 10;

/// How fit a member's store is to lead, from the best to the worst. Peers exchange the numbers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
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
pub(super) struct Condition {
    pub(super) health: Health,
    pub(super) priority: i64,
    /// The members that it is connected to, and the voters among them.
    pub(super) reach: u8,
    pub(super) voters: u8,
    /// The members that it has been connected to for so long that the leader could be too.
    pub(super) steady_reach: u8,
    /// The round trip to the nearest quorum, or 0 if that is unknown.
    pub(super) round_trip_ms: u32,
}

impl Condition {
    /// Returns all but the priority as one number, which is never 0.
    pub(super) fn encode(self) -> u64 {
        let counts = [
            self.health as u8,
            self.reach,
            self.voters,
            self.steady_reach,
        ];
        (u64::from(self.round_trip_ms) << 32) | u64::from(u32::from_le_bytes(counts))
    }

    pub(super) fn decode(number: u64, priority: i64) -> Option<Self> {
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
pub(super) enum Reason {
    #[error("an operator has asked for it")]
    Requested,
    #[error("the leader is leaving the cluster")]
    Leaving,
    #[error("the leader is shutting down")]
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
    pub(super) fn may_recur(self) -> bool {
        matches!(self, Self::Stalled | Self::Slow | Self::Distance)
    }

    /// Returns whether the wait for the `earlier` reason counts for this one too. A sick leader may
    /// alternate between faults: it is slow early in each long sync, and stalled later.
    pub(super) fn continues(self, earlier: Self) -> bool {
        let is_fault = |reason| !matches!(reason, Self::Priority | Self::Distance);
        self == earlier || (is_fault(self) && is_fault(earlier))
    }
}

/// Returns why `follower` would clearly be a better leader, if it would.
pub(super) fn advantage(leader: Condition, follower: Condition) -> Option<Reason> {
    let is_healthier = follower.health < leader.health;
    let near_ms = follower.round_trip_ms;
    let far_ms = near_ms
        .saturating_mul(NEARER_FACTOR)
        .saturating_add(NEARER_MS);
    // A learner alone does not override the priorities.
    let may_gain_reach = follower.voters > leader.voters || follower.priority >= leader.priority;
    match leader.health {
        Health::Stalled if is_healthier => Some(Reason::Stalled),
        Health::Corrupt if is_healthier => Some(Reason::Corrupt),
        // Any other leader still serves, and its successor would leave a voter behind.
        _ if follower.voters < leader.voters => None,
        Health::Full if is_healthier => Some(Reason::Full),
        _ if follower.health != Health::Sound => None,
        _ if follower.steady_reach > leader.reach && may_gain_reach => Some(Reason::Reach),
        Health::Slow => Some(Reason::Slow),
        _ if follower.reach < leader.reach => None,
        Health::Sound if follower.priority > leader.priority => Some(Reason::Priority),
        Health::Sound if follower.priority == leader.priority && near_ms > 0 => {
            (leader.round_trip_ms >= far_ms).then_some(Reason::Distance)
        }
        _ => None,
    }
}

/// What a leader knows about itself.
pub(super) struct Leader {
    pub(super) condition: Condition,
    pub(super) election_timeout: u64,
    pub(super) tick_ms: u64,
    /// How long a write, a read or the application of entries has made no progress.
    pub(super) stalled_ms: u64,
    /// The successor that someone has asked for.
    pub(super) request: Option<(u64, Reason)>,
    /// Whether an operator has chosen this leader, or the membership is changing.
    pub(super) ignores_preferences: bool,
    /// The cluster's recent transfers for reasons that [may recur](Reason::may_recur).
    pub(super) recurrences: u32,
    /// Whether its log is late: with the test entry, or with any entry before the test.
    pub(super) is_late: bool,
    /// The age of the test, if one has begun.
    pub(super) test_age: Option<u64>,
    /// How long it has taken to sync the test entry, if it has done so.
    pub(super) passed_after: Option<u64>,
}

/// What a leader knows about another voter.
pub(super) struct Follower {
    pub(super) id: u64,
    pub(super) condition: Condition,
    /// Its [`advantage`], and for how long it has had that one and kept up with the log.
    pub(super) advantage: Option<(Reason, u64)>,
    /// This member's recent transfers to it.
    pub(super) attempts: u32,
    /// Whether the leader hears it or is connected to it. Otherwise its disk is assumed to be like
    /// the successor's.
    pub(super) is_reached: bool,
    pub(super) waits_for_disk: bool,
    /// How long it has taken to sync the test entry, if it has done so.
    pub(super) passed_after: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Stay,
    /// Begin a test, or wait for the one that has begun.
    Test,
    Transfer(u64, Reason),
}

/// Decides about the leadership. `followers` are all other voters.
pub(super) fn decide(leader: &Leader, followers: &[Follower]) -> Decision {
    let with_reason = |follower| Some((follower, due_reason(leader, follower, followers)?));
    let due = Vec::from_iter(followers.iter().filter_map(with_reason));
    let electable = due
        .iter()
        .filter(|(follower, _)| is_electable(follower, leader, followers));
    let best_rank = due
        .iter()
        .map(|(follower, _)| rank(follower.condition))
        .max();
    // A better successor gets the first half of a timeout to pass the test.
    let waits_for_best = leader.test_age < Some(leader.election_timeout / 2);
    match electable.max_by_key(|(follower, _)| rank(follower.condition)) {
        Some((follower, reason))
            if !waits_for_best || Some(rank(follower.condition)) == best_rank =>
        {
            Decision::Transfer(follower.id, *reason)
        }
        _ if due.is_empty() => Decision::Stay,
        _ => Decision::Test,
    }
}

/// Returns whether the test shows that `successor` would get enough votes before its election ends.
fn is_electable(successor: &Follower, leader: &Leader, followers: &[Follower]) -> bool {
    let Some(own_sync) = successor.passed_after else {
        return false;
    };
    let timeout = leader.election_timeout;
    // A candidate syncs its term and each voter its vote, within one to two timeouts. The times also
    // include earlier entries, so they must not keep a busy cluster from following a request.
    let is_stuck = leader.stalled_ms > STUCK_TIMEOUTS * timeout * leader.tick_ms;
    // Both times include the leader's round trip, whereas the election needs only the successor's.
    let detour_ms = (2 * u64::from(leader.condition.round_trip_ms))
        .saturating_sub(successor.condition.round_trip_ms.into());
    let election =
        timeout + if is_stuck { timeout } else { timeout / 2 } + detour_ms / leader.tick_ms.max(1);
    let is_late = |sync: u64, limit: u64| leader.request.is_none() && own_sync + sync >= limit;
    // A voter that still lacks the test entry after this time, but has no write pending, can vote.
    let is_young = leader.test_age < Some(timeout);
    let may_not_vote = |voter: &&Follower| match voter.passed_after {
        Some(sync) => voter.id != successor.id && is_late(sync, election),
        None if voter.is_reached => is_young || voter.waits_for_disk,
        None => is_late(own_sync, election),
    };
    // If the quorum needs the leader's slow disk, a transfer gains too little to risk a second election.
    let lacks_leader = leader
        .passed_after
        .is_none_or(|sync| is_late(sync, timeout));
    let doubtful = followers.iter().filter(may_not_vote).count() + usize::from(lacks_leader);
    usize::from(successor.condition.voters) >= quorum(followers.len() + 1) + doubtful
}

/// Orders possible successors. The greatest is the best.
pub(super) fn rank(condition: Condition) -> impl Ord {
    (
        Reverse(condition.health),
        condition.reach,
        condition.priority,
    )
}

/// Returns the reason for which `follower` should get the leadership now.
fn due_reason(leader: &Leader, follower: &Follower, all: &[Follower]) -> Option<Reason> {
    if let Some((id, reason)) = leader.request {
        let is_worse = follower.condition.health == Health::Stalled
            || follower.condition.voters < leader.condition.voters;
        // A leader that goes away has no better choice.
        let is_refused = is_worse && reason == Reason::Requested;
        // One that stops takes another successor if the chosen one is slow to pass the test.
        let is_substitute =
            reason == Reason::Stopping && leader.test_age >= Some(leader.election_timeout / 2);
        return (id == follower.id && !is_refused || is_substitute).then_some(reason);
    }
    let (reason, lasted) = follower.advantage?;
    let timeout = leader.election_timeout;
    let doubled = |timeouts: u64, times: u32| (timeouts * timeout) << times.min(DOUBLINGS_MAX);
    // A disk that is still bad after these few timeouts has more than a short pause.
    let tolerated = timeout * u64::from(leader.recurrences.min(3));
    let outranks = |other: &Follower| {
        other.advantage.is_some() && other.condition.priority > follower.condition.priority
    };
    let wait = match reason {
        Reason::Slow if !leader.is_late => return None,
        Reason::Priority | Reason::Distance if leader.ignores_preferences => return None,
        Reason::Slow => tolerated,
        Reason::Stalled => timeout / 2 + tolerated,
        // The members notice a lost peer up to one ping apart.
        Reason::Reach => doubled(2, follower.attempts.min(3)),
        Reason::Priority => doubled(5, follower.attempts + u32::from(all.iter().any(outranks))),
        Reason::Distance => doubled(8, leader.recurrences.saturating_mul(2)),
        // The follower may be about to report the same fault.
        _ => doubled(1, follower.attempts) / 2,
    };
    (lasted >= wait).then_some(reason)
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
