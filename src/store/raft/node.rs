//! A Raft node that performs no I/O.
//!
//! ```text
//! tick, step, propose, read ...        inputs
//! begin  -> ReadyBatch                 send `send`; make `write` durable
//! end    -> Effects                    send `send`; apply `committed`
//! applied                              report the applied position
//! lost                                 proposals whose outcome is unknown
//! safe_reads                           reads that can be served now
//! ```
//!
//! ### Requirements on the caller
//!
//! - Make the entire write durable before calling [`Node::end`], because the messages it returns
//!   acknowledge that write. If the write fails, stop the member and do not retry.
//! - Make an installed snapshot durable before the log that follows it. See [`Write::install`].
//! - Apply committed entries in order and exactly once, and store the applied index with them.
//!   Applying may be deferred, except for a membership change, which the node uses immediately.
//! - Provide no input between `begin` and `end`.

use super::conf_change::PeerHealth;
use super::fork::{self, Detector, Fork};
use super::log::{Log, LogStorage, Point};
use super::proposals::{ForwardedProposals, NotProposed, Proposals};
use super::read_index::Reads;
use super::ready::{Committed, Effects, Payload, ReadyBatch, Write};
use super::validate;
use super::validate::{LocalState, Refusal};
use super::{Token, logger};
use bytes::Bytes;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeV2, Entry, EntryType, HardState, Message, MessageType};
use raft::{Config, ProgressState, RawNode, SnapshotStatus, StateRole};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::collections::{BTreeSet, HashMap, HashSet};

/// Maximum bytes of entries in one message. A larger entry is sent alone.
const MESSAGE_BYTES_MAX: u64 = 1 << 20;
/// Maximum number of in-flight messages to one member.
const INFLIGHT_MESSAGES_MAX: usize = 256;
/// Maximum number of in-flight messages to a member that is far behind. These messages are
/// full-sized and read from disk at once. They must all fit in the peer's send queue, even if each
/// is one large entry.
const CATCH_UP_MESSAGES_MAX: usize = 8;
/// Maximum bytes of uncommitted entries. Further proposals wait.
const UNCOMMITTED_BYTES_MAX: u64 = 64 << 20;
/// Maximum bytes of committed entries in one `Ready`.
const COMMITTED_BYTES_MAX: u64 = 4 << 20;
/// How many election timeouts a member may be silent while catching up after a snapshot. It may be
/// blocked on its disk.
const CATCH_UP_TIMEOUTS: u64 = 30;
/// Maximum number of entries kept for such a member. Each takes 48 bytes in the log engine's
/// in-memory index.
const LOG_ENTRIES_MAX: u64 = 16 << 20;
/// How many election timeouts after startup the log is kept for peers that are still connecting or
/// electing a leader.
const STARTUP_TIMEOUTS: u64 = 5;

/// The fixed configuration of a node.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The member ID. Never 0.
    pub id: u64,
    /// A number that is unique to this start of the member. It is part of every request ID and
    /// seeds the random number generator.
    pub opening: u64,
    /// The election timeout in ticks. The actual timeout is random, up to twice this value.
    pub election_ticks: usize,
    /// The heartbeat interval in ticks.
    pub heartbeat_ticks: usize,
}

/// The Raft role of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Follows a leader or waits for one.
    Follower,
    /// Is running for election.
    Candidate,
    /// Leads the cluster.
    Leader,
}

/// The role, leader and term of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NodeStatus {
    /// The member's role.
    pub role: Role,
    /// The ID of the leader, if known. This may be the member itself.
    pub leader: Option<u64>,
    /// The current term.
    pub term: u64,
}

/// The Raft state machine of one member.
pub struct Node<L: Log> {
    raw: RawNode<LogStorage<L>>,
    proposals: Proposals,
    /// Deduplicates the proposals forwarded to this member while it is the leader.
    forwarded: ForwardedProposals,
    forwarded_changes: Vec<(u64, Entry)>,
    refused: Vec<(Token, u64)>,
    reads: Reads,
    detector: Detector,
    /// See [`fork`](Self::fork).
    fork: Option<Fork>,
    outbox: Vec<Message>,
    ticks: u64,
    /// The tick at which each peer's last message arrived.
    heard: HashMap<u64, u64>,
    /// See [`keeps_log`](Self::keeps_log).
    restoring: HashSet<u64>,
    /// See [`want_state`](Self::want_state).
    wants_state: bool,
    /// The term in which each peer that is being repaired was sent its snapshot.
    repairing: HashMap<u64, u64>,
    random: SmallRng,
    election_ticks: usize,
    /// The randomized election timeout, in ticks.
    timeout: usize,
    /// The election timer's value at the last check.
    waited: usize,
    last_status: NodeStatus,
    /// Whether the commit index has advanced since the last write.
    is_commit_unwritten: bool,
    /// The term and the vote of the last write.
    written: (u64, u64),
}

impl<L: Log> Node<L> {
    /// Creates a node from its log, with a state machine that has applied the log up to `point`.
    ///
    /// All initial members must have the same `point`, with their logs compacted up to it. A
    /// joining member starts with an empty log and state.
    pub fn new(settings: &Settings, log: L, mut hard_state: HardState, point: Point) -> Self {
        // The commit index is written lazily, and every applied entry was committed.
        hard_state.commit = hard_state.commit.max(point.index);
        // The current term cannot be lower than the term of a committed entry.
        hard_state.term = hard_state.term.max(point.term);
        let config = Config {
            id: settings.id,
            election_tick: settings.election_ticks,
            heartbeat_tick: settings.heartbeat_ticks,
            applied: point.index,
            max_size_per_msg: MESSAGE_BYTES_MAX,
            max_inflight_msgs: INFLIGHT_MESSAGES_MAX,
            check_quorum: true,
            pre_vote: true,
            max_uncommitted_size: UNCOMMITTED_BYTES_MAX,
            max_committed_size_per_ready: COMMITTED_BYTES_MAX,
            ..Config::default()
        };
        let written = (hard_state.term, hard_state.vote);
        let view = LogStorage {
            log,
            point,
            first_hard_state: hard_state,
        };
        let raw = RawNode::new(&config, view, &logger::logger());
        let raw = raw.expect("the Raft configuration is valid");
        let mut core = Self {
            last_status: node_status(&raw),
            raw,
            proposals: Proposals::new(settings.opening),
            forwarded: ForwardedProposals::default(),
            forwarded_changes: Vec::new(),
            refused: Vec::new(),
            outbox: Vec::new(),
            ticks: 0,
            heard: HashMap::new(),
            restoring: HashSet::new(),
            wants_state: false,
            repairing: HashMap::new(),
            reads: Reads::new(settings.id, settings.opening),
            detector: Detector::default(),
            fork: None,
            random: SmallRng::seed_from_u64(settings.opening),
            election_ticks: settings.election_ticks,
            timeout: 0,
            waited: 0,
            is_commit_unwritten: false,
            written,
        };
        core.draw_timeout();
        core
    }

    /// Advances the logical clock by one tick.
    pub fn tick(&mut self) {
        self.ticks += 1;
        self.reads.tick();
        self.proposals.tick(self.is_leader());
        self.raw.tick();
        self.send_keepalives();
        self.restoring = self.restoring();
        self.override_timeout();
    }

    /// Sends each peer a keepalive, so that it hears from the leader while a large entry is in
    /// transit.
    ///
    /// Heartbeats must stay ordered after that entry: on a heartbeat response, raft-rs assumes that
    /// unacknowledged entries were lost and resends them. The keepalive is instead an empty append
    /// at index 0. It matches every log, so it can safely overtake other messages.
    fn send_keepalives(&mut self) {
        if !self.is_leader() {
            return;
        }
        let raft = &mut self.raw.raft;
        let (from, term) = (raft.id, raft.term);
        let others = raft.prs().iter().map(|(id, _)| *id);
        let keepalives = others.filter(|id| *id != from).map(|to| {
            let mut keepalive = Message {
                from,
                to,
                term,
                ..Message::default()
            };
            keepalive.set_msg_type(MessageType::MsgAppend);
            keepalive
        });
        let keepalives: Vec<_> = keepalives.collect();
        raft.msgs.extend(keepalives);
    }

    /// Starts an election immediately, as the only voter of a cluster can.
    pub fn campaign(&mut self) {
        // This has no effect on a leader or on a member that cannot be elected.
        let _ = self.raw.campaign();
        self.override_timeout();
    }

    /// Processes a message from a peer.
    ///
    /// # Errors
    ///
    /// Fails if the message is invalid or shows that a member has lost log entries. The error is
    /// [`Refusal::Ahead`] on either side of a forked history.
    pub fn step(&mut self, message: Message) -> Result<(), Refusal> {
        let own = LocalState {
            id: self.raw.raft.id,
            term: self.raw.raft.term,
            last_index: self.raw.raft.raft_log.last_index(),
            is_leader: self.is_leader(),
        };
        validate::check(&message, &own)?;
        if message.term >= own.term && fork::is_from_leader(&message) {
            // A rolled-back member can elect a second leader in one term. Following both would make
            // this member's history differ from one of theirs.
            let leader = self.status().leader.filter(|_| message.term == own.term);
            if leader.is_some_and(|leader| leader != message.from) {
                return Ok(());
            }
            self.check_history(&message)?;
        }
        self.heard.insert(message.from, self.ticks);
        if message.get_msg_type() == MessageType::MsgPropose {
            self.handle_forwarded(message);
            return Ok(());
        }
        // raft-rs would forward the request under the original sender's ID. Drop it instead, and
        // the sender retries.
        if message.get_msg_type() == MessageType::MsgReadIndex && !own.is_leader {
            return Ok(());
        }
        if message.get_msg_type() == MessageType::MsgAppendResponse && !message.reject {
            if self.handle_keepalive_response(&message) {
                return Ok(());
            }
            self.fit_window(message.from, message.index);
        }
        if message.get_msg_type() == MessageType::MsgHeartbeatResponse
            && message.request_snapshot != 0
            && (own.is_leader && message.term == own.term)
        {
            self.send_for_repair(message.from);
        }
        // raft-rs rejects responses from removed members, which is expected.
        let _ = self.raw.step(message);
        self.override_timeout();
        Ok(())
    }

    /// Sets whether this member asks the leader for a snapshot, to repair its state. It still stores
    /// entries and votes.
    pub(super) fn want_state(&mut self, wants_state: bool) {
        self.wants_state = wants_state;
    }

    pub(super) fn wants_state(&self) -> bool {
        self.wants_state
    }

    /// Sends a snapshot to a peer that has asked for one, unless one is on its way. raft-rs does not
    /// learn of it, and so keeps sending entries.
    fn send_for_repair(&mut self, to: u64) {
        let raft = &self.raw.raft;
        let progress = raft.prs().get(to);
        if progress.is_none_or(|progress| progress.state == ProgressState::Snapshot)
            || self.repairing.insert(to, raft.term) == Some(raft.term)
        {
            return;
        }
        let mut message = Message {
            from: raft.id,
            to,
            term: raft.term,
            ..Message::default()
        };
        message.set_msg_type(MessageType::MsgSnapshot);
        message.set_snapshot(self.point().snapshot());
        self.outbox.push(message);
    }

    /// Rejects a leader's message that contradicts this member's history.
    fn check_history(&mut self, message: &Message) -> Result<(), Refusal> {
        let raft = &self.raw.raft;
        let Err(fork) = self.detector.check(&raft.raft_log, &self.reads, message) else {
            return Ok(());
        };
        // After force-new-cluster, an unknown sender may lead what is left of the old cluster.
        if raft.prs().get(message.from).is_some() {
            self.fork = Some(fork);
        }
        Err(Refusal::Ahead)
    }

    /// Returns the evidence, if this member's history has forked from the cluster's. The member must
    /// then stop.
    pub(super) fn fork(&self) -> Option<Fork> {
        self.fork
    }

    /// Reports, for applied entries that have a guard, the index and whether the guard held.
    pub(super) fn record_guards(&mut self, guards: &[(u64, bool)]) {
        self.detector.record(guards);
    }

    /// Intercepts the response to a [keepalive](Self::send_keepalives) from a peer that is being probed,
    /// and only marks the peer as active. Returns whether the message was such a response.
    ///
    /// The response carries the peer's commit index. raft-rs would mistake it for the end of the
    /// peer's log and resend the entries in transit.
    fn handle_keepalive_response(&mut self, response: &Message) -> bool {
        let raft = &mut self.raw.raft;
        if response.term == raft.term
            && let Some(progress) = raft.mut_prs().get_mut(response.from)
            && progress.state == ProgressState::Probe
            && progress.paused
            // A peer that received the entries acknowledges one of them or a later one.
            && response.index < progress.next_idx
        {
            progress.recent_active = true;
            return true;
        }
        false
    }

    /// Sets the in-flight message limit of a peer whose log matches up to `matched`.
    fn fit_window(&mut self, id: u64, matched: u64) {
        let progress = self.raw.raft.prs().get(id);
        let is_probed = progress.is_some_and(|progress| progress.state == ProgressState::Probe);
        let window = match self.log().is_recent(matched) {
            true => INFLIGHT_MESSAGES_MAX,
            false if is_probed => CATCH_UP_MESSAGES_MAX,
            // More messages may already be in flight. A smaller window would block until most of
            // them arrive.
            false => return,
        };
        self.raw.raft.adjust_max_inflight_msgs(id, window);
    }

    /// Proposes an entry through the leader. `token` is returned when the entry is committed or its
    /// outcome becomes unknown.
    ///
    /// # Errors
    ///
    /// Fails if there is no leader or the leader cannot accept proposals now.
    pub fn propose(&mut self, data: Bytes, token: Token) -> Result<(), NotProposed> {
        self.propose_entry(EntryType::EntryNormal, data, token)
    }

    /// Proposes a membership change. On the leader, `change` must be an encoded `ConfChangeV2` and
    /// is appended as is. A follower forwards it for the leader to validate and convert.
    ///
    /// # Errors
    ///
    /// Fails if there is no leader or another change is in progress.
    pub fn propose_change(&mut self, change: Bytes, token: Token) -> Result<(), NotProposed> {
        self.propose_entry(EntryType::EntryConfChangeV2, change, token)
    }

    /// Takes the membership changes forwarded to this leader. The caller must [grant](Self::grant)
    /// or [refuse](Self::refuse) each one immediately.
    pub fn asked(&mut self) -> Vec<(u64, Entry)> {
        std::mem::take(&mut self.forwarded_changes)
    }

    /// Appends a forwarded membership change, which the caller has converted to a `ConfChangeV2`.
    ///
    /// # Errors
    ///
    /// Fails if another change is in progress or the leader cannot accept proposals now.
    pub fn grant(&mut self, entry: Entry) -> Result<(), NotProposed> {
        self.append(entry)
    }

    /// Notifies a peer that its proposal with the ID `name` was rejected.
    pub fn refuse(&mut self, to: u64, name: Bytes, reason: u64) {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = self.raw.raft.id;
        message.to = to;
        message.term = self.raw.raft.term;
        message.reject = true;
        message.reject_hint = reason;
        let entry = Entry {
            context: name,
            ..Entry::default()
        };
        message.set_entries(vec![entry].into());
        self.outbox.push(message);
    }

    /// Takes this member's proposals that the leader rejected, with the reason codes.
    pub fn refused(&mut self) -> Vec<(Token, u64)> {
        std::mem::take(&mut self.refused)
    }

    fn propose_entry(
        &mut self,
        kind: EntryType,
        data: Bytes,
        token: Token,
    ) -> Result<(), NotProposed> {
        let NodeStatus { leader, term, .. } = self.status();
        let leader = leader.ok_or(NotProposed::NoLeader)?;
        let mut entry = Entry::default();
        entry.set_entry_type(kind);
        entry.data = data;
        entry.context = self.proposals.next_id();
        if leader == self.raw.raft.id {
            self.append(entry)?;
        } else {
            let mut message = Message::default();
            message.set_msg_type(MessageType::MsgPropose);
            message.from = self.raw.raft.id;
            message.to = leader;
            message.term = term;
            message.set_entries(vec![entry].into());
            self.outbox.push(message);
        }
        self.proposals.record(term, token);
        Ok(())
    }

    /// Appends an entry to the log. This member must be the leader.
    fn append(&mut self, entry: Entry) -> Result<(), NotProposed> {
        if entry.get_entry_type() == EntryType::EntryConfChangeV2 && self.is_changing() {
            return Err(NotProposed::Busy);
        }
        let raft = &mut self.raw.raft;
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = raft.id;
        message.set_entries(vec![entry].into());
        raft.step(message).map_err(|_| NotProposed::Busy)
    }

    /// Handles a proposal forwarded by a peer, or the leader's rejection of one.
    ///
    /// A proposal that cannot be accepted in its own term is dropped. It must not be appended in a
    /// later term, because messages can be delayed and duplicated, and the leader deduplicates only
    /// within a term.
    fn handle_forwarded(&mut self, message: Message) {
        if message.reject {
            for entry in message.entries {
                let token = self.proposals.committed(entry.context);
                let reason = message.reject_hint;
                self.refused.extend(token.map(|token| (token, reason)));
            }
            return;
        }
        let term = self.raw.raft.term;
        if !self.is_leader() || message.term != term {
            return;
        }
        for entry in message.entries {
            if !self.forwarded.is_new(term, &entry.context) {
                continue;
            }
            match entry.get_entry_type() {
                EntryType::EntryConfChangeV2 => self.forwarded_changes.push((message.from, entry)),
                _ => {
                    let _ = self.append(entry);
                }
            }
        }
    }

    /// Returns whether a membership change or a leadership transfer is in progress.
    pub fn is_changing(&self) -> bool {
        let raft = &self.raw.raft;
        let conf = raft.prs().conf().to_conf_state();
        raft.has_pending_conf()
            || !conf.voters_outgoing.is_empty()
            || raft.lead_transferee.is_some()
    }

    /// Returns the leader's view of member health.
    pub(super) fn peer_health(&self) -> PeerHealth {
        let raft = &self.raw.raft;
        let last_index = raft.raft_log.last_index();
        let is_close = |matched: u64| matched * 10 >= last_index * 9;
        let all = || raft.prs().iter();
        let is_active = |id: &u64| *id == raft.id || self.is_heard(*id, 1);
        PeerHealth {
            active: all().map(|(id, _)| *id).filter(is_active).collect(),
            // The node knows nothing about connections. The driver fills this in.
            steady: BTreeSet::new(),
            in_sync: all()
                // A dead member's log stays close while there are few writes, so it must also be
                // active.
                .filter(|(id, progress)| is_active(id) && is_close(progress.matched))
                .map(|(id, _)| *id)
                .collect(),
        }
    }

    /// Returns whether a peer sent a message within the last `timeouts` election timeouts.
    fn is_heard(&self, id: u64, timeouts: u64) -> bool {
        let heard = self.heard.get(&id);
        heard.is_some_and(|at| self.ticks < at + timeouts * self.election_ticks as u64)
    }

    /// Returns the index up to which no peer needs this member's log.
    ///
    /// On the leader, a peer that is receiving a snapshot needs the entries after it. A peer that
    /// is active or catching up after a snapshot needs those after its match index. Shortly after
    /// startup, a peer that has not been heard from may need the whole log.
    pub fn spare_index(&self) -> u64 {
        let raft = &self.raw.raft;
        let is_unheard = |id: &u64| *id != raft.id && !self.heard.contains_key(id);
        if self.ticks < STARTUP_TIMEOUTS * self.election_ticks as u64
            && raft.prs().iter().any(|(id, _)| is_unheard(id))
        {
            return 0;
        }
        let others = raft.prs().iter().filter(|(id, _)| **id != raft.id);
        let needed_after = others.filter_map(|(id, progress)| match progress.state {
            ProgressState::Snapshot => Some(progress.pending_snapshot.max(progress.matched)),
            _ => (self.is_heard(*id, 1) || self.restoring.contains(id)).then_some(progress.matched),
        });
        needed_after
            .min()
            .filter(|_| self.is_leader())
            .unwrap_or(u64::MAX)
    }

    /// Returns whether the log after `index` should be kept while disk space allows, because a peer
    /// is receiving a snapshot or catching up after one.
    pub fn keeps_log(&self, index: u64) -> bool {
        !self.restoring.is_empty() && self.log().last_index() < index + LOG_ENTRIES_MAX
    }

    fn restoring(&self) -> HashSet<u64> {
        let (cut, _) = self.log().cut();
        let all = self.raw.raft.prs().iter();
        let restoring = all.filter_map(|(id, progress)| {
            let is_restoring = match progress.state {
                // If the log starts after the snapshot, the peer will need another snapshot anyway.
                ProgressState::Snapshot => progress.pending_snapshot >= cut,
                _ => {
                    self.restoring.contains(id)
                        && self.is_heard(*id, CATCH_UP_TIMEOUTS)
                        && !self.log().is_recent(progress.matched)
                }
            };
            is_restoring.then_some(*id)
        });
        restoring.collect()
    }

    /// Requests a linearizable read. [`safe_reads`](Self::safe_reads) returns the token once the
    /// local state includes every write acknowledged before this call.
    pub fn read(&mut self, token: Token) {
        self.reads.add(token);
    }

    /// Drops the pending reads that were cancelled.
    pub fn retain_reads(&mut self, is_waited_for: impl Fn(Token) -> bool) {
        self.reads.retain(is_waited_for);
    }

    /// Returns the best target for a leadership transfer: the active voter with the longest log
    /// among those that `may` accepts. Returns `None` if this member is not the leader.
    pub fn transferee(&self, may: impl Fn(u64) -> bool) -> Option<u64> {
        let raft = &self.raw.raft;
        let active = self.peer_health().active;
        let is_eligible = |id: u64| {
            let is_voter = self.point().members.voters.contains(&id);
            id != raft.id && is_voter && active.contains(&id) && may(id)
        };
        let others = raft.prs().iter().filter(|(id, _)| is_eligible(**id));
        let transferee = others.max_by_key(|(_, progress)| progress.matched);
        transferee.map(|(id, _)| *id).filter(|_| self.is_leader())
    }

    /// Starts a leadership transfer, if this member is the leader.
    pub fn transfer(&mut self, to: u64) {
        if self.is_leader() {
            self.raw.transfer_leader(to);
            self.override_timeout();
        }
    }

    /// Reports that messages to a peer were dropped.
    pub fn unreachable(&mut self, id: u64) {
        self.raw.report_unreachable(id);
    }

    /// Reports whether a snapshot sent to a peer in `term` was delivered.
    pub fn snapshot_sent(&mut self, id: u64, term: u64, has_arrived: bool) {
        // raft-rs would attribute the report to the snapshot of the current term.
        if term != self.raw.raft.term {
            return;
        }
        self.repairing.remove(&id);
        let status = match has_arrived {
            true => SnapshotStatus::Finish,
            false => SnapshotStatus::Failure,
        };
        self.raw.report_snapshot(id, status);
    }

    /// Starts processing the next `Ready`. Returns `None` if there is nothing to do.
    pub fn begin(&mut self) -> Option<ReadyBatch> {
        self.request_read_index();
        let mut send = std::mem::take(&mut self.outbox);
        if !self.raw.has_ready() {
            return (!send.is_empty()).then(|| ReadyBatch {
                send,
                write: Write::default(),
                ready: None,
                late: Vec::new(),
            });
        }
        let mut ready = self.raw.ready();
        let install = Some(ready.snapshot().clone()).filter(|snapshot| !snapshot.is_empty());
        // raft-rs reports a commit index that advances in `end` only once, in the `LightReady`. It
        // must be written no later than the entries that follow. A member that stores an entry
        // proposed after a membership change must remember that the change was committed, or the
        // old configuration could elect it.
        let is_due = ready.hs().is_some() || self.is_commit_unwritten;
        let hard_state = is_due.then(|| self.raw.raft.hard_state());
        self.is_commit_unwritten = false;
        let mut late = ready.take_messages();
        // A sole voter becomes leader immediately, in a term that a crash could still undo. Hold
        // its messages until the term and vote are durable.
        let term_and_vote = (self.raw.raft.term, self.raw.raft.vote);
        if std::mem::replace(&mut self.written, term_and_vote) == term_and_vote {
            send.append(&mut late);
        }
        self.detector.describe(&self.raw.raft.raft_log, &mut send);
        Some(ReadyBatch {
            send,
            write: Write {
                install,
                entries: ready.take_entries(),
                hard_state,
                must_sync: ready.must_sync(),
            },
            ready: Some(ready),
            late,
        })
    }

    /// Finishes a `Ready` whose write is complete. Returns the messages to send and the entries to
    /// apply.
    pub fn end(&mut self, turn: ReadyBatch) -> Effects {
        let ReadyBatch {
            write,
            ready,
            late: mut send,
            ..
        } = turn;
        let Some(mut ready) = ready else {
            return Effects::default();
        };
        for read in ready.take_read_states() {
            self.reads.confirm(&read.request_ctx, read.index);
        }
        send.append(&mut ready.take_persisted_messages());
        let mut entries = ready.take_committed_entries();
        let mut light = self.raw.advance_append(ready);
        self.is_commit_unwritten |= light.commit_index().is_some();
        send.append(&mut light.take_messages());
        self.detector.describe(&self.raw.raft.raft_log, &mut send);
        for message in &mut send {
            if message.get_msg_type() == MessageType::MsgHeartbeatResponse {
                message.request_snapshot = self.wants_state.into();
            }
        }
        entries.append(&mut light.take_committed_entries());
        if let Some(snapshot) = write.install {
            self.applied(Point::of(&snapshot));
        }
        let committed = entries.into_iter().map(|entry| self.committed(entry));
        let committed = committed.collect();
        let status = self.status();
        if self.last_status != status {
            self.last_status = status;
            self.reads.retry();
        }
        self.override_timeout();
        Effects { send, committed }
    }

    /// Takes the proposals whose outcome this member will never learn. They may or may not be
    /// applied.
    pub fn lost(&mut self) -> Vec<Token> {
        let NodeStatus { leader, term, .. } = self.status();
        self.proposals.lost(leader.map(|_| term))
    }

    fn committed(&mut self, entry: Entry) -> Committed {
        let payload = match entry.get_entry_type() {
            EntryType::EntryNormal if entry.data.is_empty() => Payload::Nothing,
            EntryType::EntryNormal => Payload::Data(entry.data),
            EntryType::EntryConfChangeV2 => self.change(&entry.data),
            // kvtool never proposes the legacy format.
            EntryType::EntryConfChange => Payload::Members(None, Bytes::new()),
        };
        Committed {
            index: entry.index,
            term: entry.term,
            token: self.proposals.committed(entry.context),
            payload,
        }
    }

    /// Applies a membership change. An invalid change fails on every member alike, because all have
    /// the same configuration.
    fn change(&mut self, data: &[u8]) -> Payload {
        let Ok(change) = ConfChangeV2::parse_from_bytes(data) else {
            return Payload::Members(None, Bytes::new());
        };
        let mut members = self.raw.apply_conf_change(&change).ok();
        if let Some(members) = &mut members {
            // raft-rs keeps the IDs unordered, but the state must be identical on all members.
            members.voters.sort_unstable();
            members.learners.sort_unstable();
            members.voters_outgoing.sort_unstable();
            members.learners_next.sort_unstable();
        }
        // A removed leader steps down, or it could serve ReadIndex without consulting a quorum. It
        // still votes, because the remaining members may need its vote to learn that it was
        // removed.
        if self.is_leader() && !self.raw.raft.promotable() {
            let term = self.raw.raft.term;
            self.raw.raft.become_follower(term, 0);
        }
        Payload::Members(members, change.context)
    }

    /// Reports that the state machine has applied the log up to `point`.
    pub fn applied(&mut self, point: Point) {
        let index = point.index;
        self.raw.mut_store().point = point;
        self.raw.advance_apply_to(index);
    }

    /// Takes the reads that can be served from the current state or any later one.
    pub fn safe_reads(&mut self) -> Vec<Token> {
        self.reads.safe(self.raw.store().point.index)
    }

    /// Returns the member's role, leader and term.
    pub fn status(&self) -> NodeStatus {
        node_status(&self.raw)
    }

    /// Returns the commit index.
    pub fn committed_index(&self) -> u64 {
        self.raw.raft.raft_log.committed
    }

    /// Returns the applied position.
    pub fn point(&self) -> &Point {
        &self.raw.store().point
    }

    /// Returns the log.
    pub fn log(&self) -> &L {
        &self.raw.store().log
    }

    /// Returns the log for writing. It may be compacted only up to a durably applied entry.
    pub fn log_mut(&mut self) -> &mut L {
        &mut self.raw.mut_store().log
    }

    fn is_leader(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }

    /// Starts the next ReadIndex round, if one is due and can succeed.
    fn request_read_index(&mut self) {
        let raft = &self.raw.raft;
        let can_succeed = match raft.state {
            StateRole::Leader => raft.commit_to_current_term(),
            _ => raft.leader_id != 0,
        };
        if can_succeed && let Some(name) = self.reads.next_round(raft.raft_log.committed) {
            self.raw.read_index(name);
        }
    }

    fn draw_timeout(&mut self) {
        let ticks = self.election_ticks;
        self.timeout = self.random.random_range(ticks..2 * ticks);
        self.waited = self.raw.raft.election_elapsed;
        self.raw.raft.set_randomized_election_timeout(self.timeout);
    }

    /// Overrides raft-rs's randomized election timeout with one derived from the seed, which keeps
    /// simulations deterministic. A new timeout is drawn whenever the timer is reset.
    fn override_timeout(&mut self) {
        let elapsed = self.raw.raft.election_elapsed;
        if elapsed < self.waited {
            return self.draw_timeout();
        }
        self.waited = elapsed;
        self.raw.raft.set_randomized_election_timeout(self.timeout);
    }
}

fn node_status<L: Log>(node: &RawNode<LogStorage<L>>) -> NodeStatus {
    let raft = &node.raft;
    NodeStatus {
        role: match raft.state {
            StateRole::Leader => Role::Leader,
            StateRole::Follower => Role::Follower,
            StateRole::Candidate | StateRole::PreCandidate => Role::Candidate,
        },
        leader: Some(raft.leader_id).filter(|leader| *leader != 0),
        term: raft.term,
    }
}
