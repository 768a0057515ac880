//! Collects the facts for the [decision about leadership](transfer), and carries it out.
//!
//! Members exchange them in fields that raft-rs does not use:
//!
//! | Message | Field | Meaning |
//! |---|---|---|
//! | Heartbeat response | `priority` | The priority |
//! | | `reject_hint` | The rest of the [`Condition`], or 0 before release 0.7.0 |
//! | | `index` | For earlier releases, the reach of a sound member, or else 0 |
//! | `MsgTimeoutNow` | `index` | 1 if the successor is to ignore the priorities for a while |
//! | | `reject_hint` | [`Leader::recurrences`] |

use super::{Node, unsynced};
use crate::store::raft::log::Log;
use crate::store::raft::quorum;
use crate::store::raft::transfer::{self, Condition, Decision, Follower, Health, Leader, Reason};
use raft::eraftpb::{Entry, Message, MessageType};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// After how long without progress a member has stalled: with its log, a read, and committed entries.
/// The last wait for seconds under heavy load too.
const LOG_STALL: Duration = Duration::from_secs(1);
const READ_STALL: Duration = Duration::from_secs(2);
pub(in crate::store::raft) const APPLY_STALL: Duration =
    Duration::from_secs(if cfg!(test) { 3 } else { 10 });
/// A member that is back is connected to all others within this time.
const STEADY_AFTER: Duration = Duration::from_secs(3);
/// After how many election timeouts without a further transfer the earlier ones are forgotten.
const FORGET_TIMEOUTS: u64 = 1800;
/// For how many election timeouts a leader that the operator has chosen ignores the priorities.
const CHOSEN_TIMEOUTS: u64 = 300;
/// For how many election timeouts a test, or a request for a transfer, is valid.
const TEST_TIMEOUTS: u64 = 3;
/// The least ticks from one test to the next.
const TEST_PAUSE: u64 = 3;
/// The election timeouts from a transfer that fails to the next automatic one.
const RETRY_TIMEOUTS: u64 = 5;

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

/// The last heartbeat response of a follower.
struct Report {
    condition: Condition,
    heard: u64,
    waits_for_disk: bool,
    keeps_up: bool,
    /// Its advantage over the leader, and the tick since which it has had that.
    advantage: Option<(Reason, u64)>,
}

/// A number of transfers, and the tick of the last one.
#[derive(Clone, Copy, Default)]
struct Recent {
    count: u32,
    last: u64,
}

impl Recent {
    fn add(&mut self, now: u64) {
        self.count = self.count.saturating_add(1);
        self.last = now;
    }
}

/// The empty entry that precedes a transfer.
struct Test {
    index: u64,
    /// The tick at which it was appended.
    begun: u64,
    /// The ticks after which each member had synced it.
    passed_after: BTreeMap<u64, u64>,
}

/// What a leader keeps for its term.
#[derive(Default)]
struct Leading {
    reports: BTreeMap<u64, Report>,
    /// The commit index at each tick of the last half of an election timeout.
    commits: VecDeque<u64>,
    test: Option<Test>,
    request: Option<(u64, Reason)>,
    requested_at: u64,
    paused_until: u64,
}

#[derive(Default)]
pub(super) struct Transfers {
    ticks: u64,
    election_ticks: u64,
    tick: Duration,
    stalled_for: Duration,
    /// Whether a tick has passed since the last decision.
    is_due: bool,
    own: Option<Condition>,
    connected: Vec<u64>,
    leading: Leading,
    attempts: BTreeMap<u64, Recent>,
    recurrences: Recent,
    /// The term for which the operator has chosen this member, and the tick at which that ends.
    chosen: (u64, u64),
    /// The term in which this member has last begun a transfer, its target and the reason.
    pub(super) last: Option<(u64, u64, Reason)>,
}

impl Transfers {
    pub(super) fn new(election_ticks: usize) -> Self {
        Self {
            election_ticks: election_ticks as u64,
            ..Self::default()
        }
    }

    pub(super) fn own(&self) -> Condition {
        self.own.unwrap_or_default()
    }

    /// Returns the condition of a follower that keeps up with the log.
    pub(super) fn of(&self, id: u64) -> Option<Condition> {
        let report = self.leading.reports.get(&id)?;
        report.keeps_up.then_some(report.condition)
    }

    /// Adds this member's part to an outgoing message.
    pub(super) fn describe(&self, message: &mut Message) {
        match (message.get_msg_type(), self.own) {
            (MessageType::MsgHeartbeatResponse, Some(own)) => {
                message.priority = own.priority;
                message.reject_hint = own.encode();
                if own.health == Health::Sound {
                    message.index = own.reach.into();
                }
            }
            (MessageType::MsgTimeoutNow, _) => {
                let is_chosen =
                    matches!(self.last, Some((.., Reason::Requested | Reason::Leaving)));
                message.index = is_chosen.into();
                message.reject_hint = self.recurrences.count.into();
            }
            _ => {}
        }
    }

    /// Advances the clock. `committed` is the commit index of a leader.
    pub(super) fn tick(&mut self, committed: Option<u64>) {
        self.ticks += 1;
        self.is_due = true;
        let is_within = |at: u64, timeouts: u64| self.ticks < at + timeouts * self.election_ticks;
        self.attempts
            .retain(|_, recent| is_within(recent.last, FORGET_TIMEOUTS));
        if !is_within(self.recurrences.last, FORGET_TIMEOUTS) {
            self.recurrences.count = 0;
        }
        let leading = &mut self.leading;
        leading
            .reports
            .retain(|_, report| is_within(report.heard, 1));
        leading
            .test
            .take_if(|test| !is_within(test.begun, TEST_TIMEOUTS));
        if !is_within(leading.requested_at, TEST_TIMEOUTS) {
            leading.request = None;
        }
        leading.commits.extend(committed);
        if leading.commits.len() as u64 > self.election_ticks / 2 + 1 {
            leading.commits.pop_front();
        }
    }

    /// Returns what is assumed of a member that has reported at most the reach of a sound one.
    fn assumed(&self, reach: u64, priority: i64) -> Condition {
        let own = self.own();
        let reported = u8::try_from(reach).ok().filter(|reach| *reach > 0);
        // If it reaches fewer members than the leader, it is assumed to lack the learners first.
        let learners = own.reach - own.voters;
        Condition {
            health: reported.map_or(Health::Unknown, |_| Health::Sound),
            priority,
            reach: reported.unwrap_or(own.reach),
            voters: reported.map_or(own.voters, |reach| {
                reach.min(own.voters).max(reach.saturating_sub(learners))
            }),
            steady_reach: reported.unwrap_or(0),
            round_trip_ms: 0,
        }
    }
}

impl<L: Log> Node<L> {
    /// Derives this member's condition from what its host has observed.
    pub(in crate::store::raft) fn observe(&mut self, observed: &Observed) {
        let voters = &self.point().members.voters;
        let connections = observed.connections.iter();
        let to_voters = connections.clone().filter(|to| voters.contains(&to.member));
        let mut round_trips = Vec::from_iter(to_voters.clone().map(|to| to.round_trip));
        round_trips.push(Some(Duration::ZERO));
        round_trips.sort_unstable();
        // An unknown time sorts first, and might be the shortest.
        let round_trip = round_trips[0].and_then(|_| *round_trips.get(quorum(voters.len()) - 1)?);
        let with_self = |others: usize| u8::try_from(others + 1).unwrap_or(u8::MAX);
        let has_stalled = self.disk.write_wait() >= LOG_STALL
            || observed.read_wait >= READ_STALL
            || observed.apply_wait >= APPLY_STALL;
        let faults = [
            (has_stalled, Health::Stalled),
            (observed.is_corrupt, Health::Corrupt),
            (observed.is_full, Health::Full),
            (
                self.disk.is_slow() || observed.apply_wait >= LOG_STALL,
                Health::Slow,
            ),
            (observed.priority.is_none(), Health::Unknown),
        ];
        let fault = faults.into_iter().find(|(applies, _)| *applies);
        self.transfers.own = Some(Condition {
            health: fault.map_or(Health::Sound, |(_, health)| health),
            priority: observed.priority.unwrap_or(0),
            reach: with_self(connections.len()),
            voters: with_self(to_voters.count()),
            steady_reach: with_self(connections.filter(|to| to.age >= STEADY_AFTER).count()),
            round_trip_ms: round_trip.map_or(0, |time| time.as_millis() as u32 + 1),
        });
        self.transfers.tick = observed.tick;
        let state_wait = observed.read_wait.max(observed.apply_wait);
        self.transfers.stalled_for = self.disk.write_wait().max(state_wait);
        self.transfers.connected = observed.connections.iter().map(|to| to.member).collect();
    }

    /// Returns whether a follower of this leader is sound, has caught up and reaches the others.
    pub(in crate::store::raft) fn is_eligible(&self, id: u64) -> bool {
        let reach = self.transfers.own().reach;
        let condition = self.transfers.of(id);
        condition.is_some_and(|peer| peer.health == Health::Sound && peer.reach >= reach)
    }

    /// Asks for a transfer, which begins once its target has passed the test.
    pub(in crate::store::raft) fn request_transfer(&mut self, to: u64, reason: Reason) {
        if to != self.raw.raft.id {
            self.transfers.leading.request = Some((to, reason));
            self.transfers.leading.requested_at = self.transfers.ticks;
        }
    }

    /// Reads a peer's part of a message.
    pub(super) fn step_transfers(&mut self, message: &Message) {
        let raft = &self.raw.raft;
        let transfers = &mut self.transfers;
        let now = transfers.ticks;
        match (message.get_msg_type(), raft.prs().get(message.from)) {
            _ if message.term != raft.term => {}
            (MessageType::MsgTimeoutNow, _) => {
                if message.index != 0 {
                    let end = now + CHOSEN_TIMEOUTS * transfers.election_ticks;
                    transfers.chosen = (message.term + 1, end);
                }
                let count = u32::try_from(message.reject_hint).unwrap_or(u32::MAX);
                if count > transfers.recurrences.count {
                    transfers.recurrences = Recent { count, last: now };
                }
            }
            (MessageType::MsgHeartbeatResponse, Some(progress)) => {
                let condition = Condition::decode(message.reject_hint, message.priority)
                    .unwrap_or_else(|| transfers.assumed(message.index, message.priority));
                let Leading {
                    reports, commits, ..
                } = &mut transfers.leading;
                let report = Report {
                    condition,
                    heard: now,
                    waits_for_disk: unsynced::may_come_from_stalled_follower(message),
                    keeps_up: commits.front().is_some_and(|old| progress.matched >= *old),
                    advantage: reports.get(&message.from).and_then(|last| last.advantage),
                };
                reports.insert(message.from, report);
            }
            _ => {}
        }
    }

    /// Decides about the leadership once a tick, and after any input while a transfer may be near.
    pub(super) fn consider_transfer(&mut self) {
        if !self.is_leader() {
            self.transfers.leading = Leading::default();
            return;
        }
        let Transfers {
            ticks,
            is_due,
            own: Some(own),
            leading,
            ..
        } = &mut self.transfers
        else {
            return;
        };
        let now = *ticks;
        if self.disk.is_slow() {
            own.health = own.health.max(Health::Slow);
        }
        let is_urgent = leading.test.is_some() || own.health == Health::Slow;
        let is_due = (std::mem::take(is_due) || is_urgent) && now >= leading.paused_until;
        if !(is_due || leading.request.is_some()) || self.raw.raft.lead_transferee.is_some() {
            return;
        }
        for report in leading.reports.values_mut() {
            let reason = transfer::advantage(*own, report.condition).filter(|_| report.keeps_up);
            report.advantage = reason.map(|reason| match report.advantage {
                Some((earlier, since)) if reason.continues(earlier) => (reason, since),
                _ => (reason, now),
            });
        }
        if let Some(test) = &mut leading.test {
            for (id, progress) in self.raw.raft.prs().iter() {
                if progress.matched >= test.index {
                    test.passed_after.entry(*id).or_insert(now - test.begun);
                }
            }
        }
        let leader = self.as_leader();
        match transfer::decide(&leader, &self.followers()) {
            Decision::Stay
                if leader.passed_after.is_some() && leader.test_age >= Some(TEST_PAUSE) =>
            {
                self.transfers.leading.test = None;
            }
            Decision::Test if leader.test_age.is_none() => {
                let appended = self.append(Entry::default()).ok();
                let index = self.raw.raft.raft_log.last_index();
                self.transfers.leading.test = appended.map(|()| Test {
                    index,
                    begun: now,
                    passed_after: BTreeMap::new(),
                });
            }
            Decision::Transfer(to, reason) => self.hand_over(to, reason),
            Decision::Stay | Decision::Test => {}
        }
    }

    fn passed_after(&self, id: u64) -> Option<u64> {
        let test = self.transfers.leading.test.as_ref()?;
        test.passed_after.get(&id).copied()
    }

    fn as_leader(&self) -> Leader {
        let transfers = &self.transfers;
        let test = transfers.leading.test.as_ref();
        let (chosen_term, chosen_until) = transfers.chosen;
        let is_chosen = chosen_term == self.raw.raft.term && transfers.ticks < chosen_until;
        Leader {
            condition: transfers.own(),
            election_timeout: transfers.election_ticks,
            tick_ms: transfers.tick.as_millis() as u64,
            stalled_ms: transfers.stalled_for.as_millis() as u64,
            request: transfers.leading.request,
            ignores_preferences: is_chosen || self.is_changing(),
            recurrences: transfers.recurrences.count,
            is_late: self
                .disk
                .lateness(test.map_or(0, |test| test.index))
                .is_some(),
            test_age: test.map(|test| transfers.ticks - test.begun),
            passed_after: self.passed_after(self.raw.raft.id),
        }
    }

    fn followers(&self) -> Vec<Follower> {
        let transfers = &self.transfers;
        let follower = |id: &u64| {
            let report = transfers.leading.reports.get(id);
            let advantage = report.and_then(|report| report.advantage);
            Follower {
                id: *id,
                condition: report.map_or(transfers.assumed(0, 0), |report| report.condition),
                advantage: advantage.map(|(reason, since)| (reason, transfers.ticks - since)),
                attempts: transfers.attempts.get(id).map_or(0, |recent| recent.count),
                is_reached: report.is_some() || transfers.connected.contains(id),
                // A member that cannot sync this leader's term is silent.
                waits_for_disk: report.is_none_or(|report| report.waits_for_disk),
                passed_after: self.passed_after(*id),
            }
        };
        let voters = self.point().members.voters.iter();
        voters
            .filter(|id| **id != self.raw.raft.id)
            .map(follower)
            .collect()
    }

    fn hand_over(&mut self, to: u64, reason: Reason) {
        let member = format!("{to:x}");
        let transfers = &mut self.transfers;
        if transfers.own().health > Health::Unknown || reason == Reason::Slow {
            tracing::warn!(member, "{reason}; transferring leadership");
        } else {
            tracing::info!(member, "{reason}; transferring leadership");
        }
        let now = transfers.ticks;
        if transfers.leading.request.is_none() {
            transfers.attempts.entry(to).or_default().add(now);
        }
        if reason.may_recur() {
            transfers.recurrences.add(now);
        }
        transfers.leading = Leading {
            paused_until: now + RETRY_TIMEOUTS * transfers.election_ticks,
            ..Leading::default()
        };
        transfers.last = Some((self.raw.raft.term, to, reason));
        self.transfer(to);
    }
}
