//! Collects the facts for the [decision about leadership](transfer), and carries it out.
//!
//! A leader learns the [`Condition`] of each follower from its heartbeat responses. Before any
//! transfer it runs a *test*: it appends an empty entry, and measures how long each member takes
//! to sync it. All times are in ticks.
//!
//! Members exchange these facts in message fields that raft-rs does not use:
//!
//! | Message | Field | Meaning |
//! |---|---|---|
//! | Heartbeat response | `priority` | The priority |
//! | | `reject_hint` | The rest of the [`Condition`] |
//! | `MsgTimeoutNow` | `index` | 1 if the successor is to ignore the priorities for a while |
//! | | `reject_hint` | [`Leader::recurrences`] |

use super::{Node, unsynced};
use crate::store::raft::protocol::log::Log;
use crate::store::raft::protocol::transfer::{
    self, Condition, Decision, Follower, Health, Leader, Reason, Work,
};
use raft::eraftpb::{Entry, Message, MessageType};
use std::collections::{BTreeMap, VecDeque};

/// After how many election timeouts without a further transfer the earlier ones are forgotten.
const FORGET_TIMEOUTS: u64 = 1800;
/// For how many election timeouts a leader that the operator has chosen ignores the priorities.
const CHOSEN_TIMEOUTS: u64 = 300;
/// For how many election timeouts a test, or a request for a transfer, is valid.
const TEST_TIMEOUTS: u64 = 3;
/// The minimum number of ticks from the start of one test to the start of the next.
const TEST_PAUSE: u64 = 3;
/// For how many election timeouts after a failed transfer no automatic one begins.
const RETRY_TIMEOUTS: u64 = 5;

/// The last heartbeat response of a follower.
struct Report {
    condition: Condition,
    /// The tick at which the response arrived.
    heard_at: u64,
    waits_for_disk: bool,
    /// Whether the follower has all that was committed half an election timeout ago.
    keeps_up: bool,
    advantage: Option<Advantage>,
}

/// Why a follower would be a better leader than this member.
#[derive(Clone, Copy)]
struct Advantage {
    reason: Reason,
    /// The tick since which the follower has had an advantage without interruption.
    since: u64,
}

/// A transfer that this member has begun as the leader.
#[derive(Clone, Copy)]
pub(super) struct BegunTransfer {
    /// The term in which this member was the leader.
    pub(super) term: u64,
    pub(super) to: u64,
    pub(super) reason: Reason,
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
    started_at: u64,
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
    /// The successor that someone has asked for, and the reason.
    request: Option<(u64, Reason)>,
    requested_at: u64,
    /// The tick before which no automatic transfer begins.
    paused_until: u64,
}

impl Leading {
    /// Notes which followers have an advantage over the leader, and since when.
    fn update_advantages(&mut self, own: Condition, now: u64) {
        for report in self.reports.values_mut() {
            let reason = transfer::advantage(own, report.condition);
            report.advantage = match (reason, report.advantage) {
                // An advantage counts only while the follower keeps up with the log.
                _ if !report.keeps_up => None,
                (None, _) => None,
                (Some(reason), Some(earlier)) if reason.continues(earlier.reason) => {
                    Some(Advantage {
                        reason,
                        since: earlier.since,
                    })
                }
                (Some(reason), _) => Some(Advantage { reason, since: now }),
            };
        }
    }
}

/// The term for which an operator has chosen this member as the leader.
#[derive(Default)]
struct Chosen {
    term: u64,
    /// The tick from which the priorities apply again.
    until: u64,
}

/// What a member knows and remembers for its decisions about the leadership.
#[derive(Default)]
pub(super) struct Transfers {
    ticks: u64,
    election_ticks: u64,
    /// Whether a tick has passed since the last decision.
    is_due: bool,
    /// This member's own condition, or `None` before its first observation.
    pub(super) own: Option<Condition>,
    /// The distance that it reports as a follower. Unlike a leader, it uses its latest round trips,
    /// because it may have been much nearer once. In doubt, the leadership thus stays where it is.
    pub(super) reported_round_trip_ms: u32,
    leading: Leading,
    /// This member's automatic transfers to each other member.
    attempts: BTreeMap<u64, Recent>,
    /// See [`Leader::recurrences`].
    recurrences: Recent,
    chosen: Chosen,
    pub(super) last: Option<BegunTransfer>,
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
    pub(super) fn condition_of(&self, id: u64) -> Option<Condition> {
        let report = self.leading.reports.get(&id)?;
        report.keeps_up.then_some(report.condition)
    }

    /// Fills in the fields of an outgoing message that the table at the top of this file lists.
    pub(super) fn describe(&self, message: &mut Message) {
        match (message.get_msg_type(), self.own) {
            (MessageType::MsgHeartbeatResponse, Some(own)) => {
                message.priority = own.priority;
                let reported = Condition {
                    round_trip_ms: self.reported_round_trip_ms,
                    ..own
                };
                message.reject_hint = reported.encode();
            }
            (MessageType::MsgTimeoutNow, _) => {
                // An operator has picked the successor, or has removed this leader. The successor
                // is told not to pass the leadership straight on to a member of higher priority.
                let is_chosen = self
                    .last
                    .is_some_and(|last| matches!(last.reason, Reason::Requested | Reason::Leaving));
                message.index = is_chosen.into();
                message.reject_hint = self.recurrences.count.into();
            }
            _ => {}
        }
    }

    /// Advances the clock. `committed` is this member's commit index, or `None` unless it leads.
    pub(super) fn tick(&mut self, committed: Option<u64>) {
        self.ticks += 1;
        self.is_due = true;
        self.forget_outdated();

        let commits = &mut self.leading.commits;
        if let Some(index) = committed {
            commits.push_back(index);
        }
        if commits.len() as u64 > self.election_ticks / 2 + 1 {
            commits.pop_front();
        }
    }

    fn forget_outdated(&mut self) {
        let is_within = |at: u64, timeouts: u64| self.ticks < at + timeouts * self.election_ticks;

        self.attempts
            .retain(|_, recent| is_within(recent.last, FORGET_TIMEOUTS));
        if !is_within(self.recurrences.last, FORGET_TIMEOUTS) {
            self.recurrences.count = 0;
        }

        let leading = &mut self.leading;
        leading
            .reports
            .retain(|_, report| is_within(report.heard_at, 1));
        leading
            .test
            .take_if(|test| !is_within(test.started_at, TEST_TIMEOUTS));
        if !is_within(leading.requested_at, TEST_TIMEOUTS) {
            leading.request = None;
        }
    }

    /// Reads what a leader passes on to this member as its successor.
    fn read_timeout_now(&mut self, message: &Message) {
        if message.index != 0 {
            self.chosen = Chosen {
                term: message.term + 1,
                until: self.ticks + CHOSEN_TIMEOUTS * self.election_ticks,
            };
        }

        let count = u32::try_from(message.reject_hint).unwrap_or(u32::MAX);
        if count > self.recurrences.count {
            self.recurrences = Recent {
                count,
                last: self.ticks,
            };
        }
    }

    /// Reads the heartbeat response of a follower whose log matches up to `matched`. It keeps up if
    /// it has what was committed half an election timeout ago.
    fn read_report(&mut self, message: &Message, matched: u64) {
        let condition = Condition::decode(message.reject_hint, message.priority)
            .unwrap_or_else(|| self.unknown_condition(message.priority));

        let leading = &mut self.leading;
        let previous = leading.reports.get(&message.from);
        let report = Report {
            condition,
            heard_at: self.ticks,
            waits_for_disk: unsynced::may_come_from_stalled_follower(message),
            keeps_up: leading
                .commits
                .front()
                .is_some_and(|oldest_commit| matched >= *oldest_commit),
            advantage: previous.and_then(|report| report.advantage),
        };
        leading.reports.insert(message.from, report);
    }

    /// Returns whether the leader decides now. It does so once a tick, and after any input while a
    /// transfer may be near. During the pause after a failed transfer, only a request counts.
    fn take_due(&mut self) -> bool {
        let has_ticked = std::mem::take(&mut self.is_due);
        if self.leading.request.is_some() {
            return true;
        }
        if self.ticks < self.leading.paused_until {
            return false;
        }
        has_ticked || self.leading.test.is_some() || self.own().health == Health::Slow
    }

    /// Returns the condition that is assumed of a follower which has not sent one.
    fn unknown_condition(&self, priority: i64) -> Condition {
        Condition {
            health: Health::Unknown,
            priority,
            steady_reach: 0,
            round_trip_ms: 0,
            ..self.own()
        }
    }
}

impl<L: Log> Node<L> {
    /// Returns whether a follower of this leader is sound, has caught up and reaches the others.
    pub(in crate::store::raft) fn is_eligible(&self, id: u64) -> bool {
        let reach = self.transfers.own().reach;
        let condition = self.transfers.condition_of(id);
        condition.is_some_and(|peer| peer.health == Health::Sound && peer.reach >= reach)
    }

    /// Asks for a transfer, which begins once its target has passed the test.
    pub(in crate::store::raft) fn request_transfer(&mut self, to: u64, reason: Reason) {
        if to != self.raw.raft.id {
            self.transfers.leading.request = Some((to, reason));
            self.transfers.leading.requested_at = self.transfers.ticks;
        }
    }

    /// Reads the fields of an incoming message that the table at the top of this file lists.
    pub(super) fn step_transfers(&mut self, message: &Message) {
        let raft = &self.raw.raft;
        if message.term != raft.term {
            return;
        }

        match (message.get_msg_type(), raft.prs().get(message.from)) {
            (MessageType::MsgTimeoutNow, _) => self.transfers.read_timeout_now(message),
            (MessageType::MsgHeartbeatResponse, Some(progress)) => {
                self.transfers.read_report(message, progress.matched);
            }
            _ => {}
        }
    }

    /// Brings a leader's facts up to date, decides about the leadership, and acts on the decision.
    pub(super) fn consider_transfer(&mut self) {
        if !self.is_leader() {
            self.transfers.leading = Leading::default();
            return;
        }
        let Some(own) = &mut self.transfers.own else {
            return;
        };

        // The condition is observed only once a tick, but the disk can turn slow in between.
        // Clients wait until the leader acts on that, so it does not wait for the next observation.
        if self.disk.is_slow() {
            own.health = own.health.max(Health::Slow);
        }
        let own = *own;
        if !self.transfers.take_due() || self.raw.raft.lead_transferee.is_some() {
            return;
        }

        let now = self.transfers.ticks;
        self.transfers.leading.update_advantages(own, now);
        self.update_test();

        let leader = self.as_leader();
        match transfer::decide(&leader, &self.followers()) {
            Decision::Stay => self.drop_test_if_finished(),
            Decision::Test => self.begin_test(),
            Decision::Transfer(to, reason) => self.begin_transfer(to, reason),
        }
    }

    /// Appends the test entry, unless a test is running.
    fn begin_test(&mut self) {
        if self.transfers.leading.test.is_some() || self.append(Entry::default()).is_err() {
            return;
        }
        self.transfers.leading.test = Some(Test {
            index: self.raw.raft.raft_log.last_index(),
            started_at: self.transfers.ticks,
            passed_after: BTreeMap::new(),
        });
    }

    /// Notes which members have synced the test entry by now.
    fn update_test(&mut self) {
        let Some(test) = &mut self.transfers.leading.test else {
            return;
        };
        let age = self.transfers.ticks - test.started_at;
        for (id, progress) in self.raw.raft.prs().iter() {
            if progress.matched >= test.index {
                test.passed_after.entry(*id).or_insert(age);
            }
        }
    }

    /// Drops a test that is no longer needed. It is kept until the leader has synced its entry,
    /// because that sync may yet turn out to be late.
    fn drop_test_if_finished(&mut self) {
        let own_id = self.raw.raft.id;
        let now = self.transfers.ticks;
        self.transfers.leading.test.take_if(|test| {
            test.passed_after.contains_key(&own_id) && now >= test.started_at + TEST_PAUSE
        });
    }

    /// Returns how many ticks a member has taken to sync the test entry, if it has done so.
    fn passed_after(&self, id: u64) -> Option<u64> {
        let test = self.transfers.leading.test.as_ref()?;
        test.passed_after.get(&id).copied()
    }

    /// Returns the facts about this member that the decision needs.
    fn as_leader(&self) -> Leader {
        let transfers = &self.transfers;
        let test = transfers.leading.test.as_ref();
        let test_index = test.map_or(0, |test| test.index);
        let chosen = &transfers.chosen;
        let is_chosen = chosen.term == self.raw.raft.term && transfers.ticks < chosen.until;

        Leader {
            condition: transfers.own(),
            election_timeout: transfers.election_ticks,
            tick_ms: self.observations.tick.as_millis() as u64,
            stalled_ms: self.observations.stalled_for.as_millis() as u64,
            latest_round_trip_ms: self.observations.latest_round_trip_ms,
            work: self.work(),
            request: transfers.leading.request,
            ignores_preferences: is_chosen || self.is_changing(),
            recurrences: transfers.recurrences.count,
            is_late: self.disk.lateness(test_index).is_some(),
            test_age: test.map(|test| transfers.ticks - test.started_at),
            passed_after: self.passed_after(self.raw.raft.id),
        }
    }

    fn work(&self) -> Work {
        let receivers = self.snapshot_receivers();
        let connected = &self.observations.connected;
        Work {
            reads_much: self.observations.reads_much(),
            sends_snapshot: !receivers.is_empty(),
            misses_receiver: receivers.iter().any(|id| !connected.contains(id)),
            is_congested: self.is_congested(),
        }
    }

    /// Returns the facts about the other voters that the decision needs.
    fn followers(&self) -> Vec<Follower> {
        let transfers = &self.transfers;
        let follower = |id: &u64| {
            let report = transfers.leading.reports.get(id);
            let advantage = report.and_then(|report| report.advantage);
            Follower {
                id: *id,
                condition: report.map_or(transfers.unknown_condition(0), |report| report.condition),
                advantage: advantage
                    .map(|Advantage { reason, since }| (reason, transfers.ticks - since)),
                attempts: transfers.attempts.get(id).map_or(0, |recent| recent.count),
                is_reached: report.is_some() || self.observations.connected.contains(id),
                // A follower sends no heartbeat response until it has synced this leader's term, so
                // one without a report may be waiting for its disk too.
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

    /// Begins a transfer, and remembers it so that the next one waits longer.
    fn begin_transfer(&mut self, to: u64, reason: Reason) {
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

        // A successful transfer ends this member's term, so the pause matters only after a failure.
        transfers.leading = Leading {
            paused_until: now + RETRY_TIMEOUTS * transfers.election_ticks,
            ..Leading::default()
        };
        transfers.last = Some(BegunTransfer {
            term: self.raw.raft.term,
            to,
            reason,
        });
        self.transfer(to);
    }
}
