//! A Raft node that performs no I/O.
//!
//! The node wraps raft-rs. Inputs change only its memory. What must happen as a result, raft-rs
//! collects in a `Ready`, which `pipeline` handles by calling the methods in this order:
//!
//! ```text
//! tick, step, propose, read ...        inputs
//! begin  -> ReadyBatch                 what to write
//! submit                               the messages to send now
//! end_unsynced                         the entries to apply
//! persisted                            the messages that waited for a write
//! applied                              report the applied position
//! lost                                 proposals whose outcome is unknown
//! safe_reads                           reads that can be served now
//! ```
//!
//! ### Requirements on the caller
//!
//! - Make the entire write durable before calling `persisted`, because the messages it returns
//!   acknowledge that write. If the write fails, stop the member and do not retry.
//! - Make an installed snapshot durable before the log that follows it. See [`Write::install`].
//! - Apply committed entries in order and exactly once, and store the applied index with them.
//!   Applying may be deferred, except for a membership change, which the node uses immediately.
//! - Provide no input between `begin` and `end_unsynced`.
//!
//! ### Layout
//!
//! This file has the node's inputs and the two phases of a `Ready`.
//!
//! - `election_timer`: a randomized election timeout that a seed determines.
//! - `dead_leader`: starts an election early if the leader's process has ended.
//! - `propose`: appends proposals, or forwards them to the leader.
//! - `replication`: the leader's keepalives, flow control and snapshots.
//! - `peers`: which peers are active, and how much of the log they need.
//! - `condition`: judges how fit this member is to lead.
//! - `leadership`: moves the leadership to a better member.
//! - `contact`: notices that the member is cut off.
//! - `unsynced`: finishes a `Ready` without waiting for its write.
//! - `slow_disk`: compares this member's disk with the others.

mod condition;
mod contact;
mod dead_leader;
mod election_timer;
mod leadership;
mod peers;
mod propose;
mod replication;
mod slow_disk;
mod unsynced;

pub(in crate::store::raft) use condition::{APPLY_STALL, Connection, Observed};
pub(crate) use dead_leader::LeaderDown;
pub(in crate::store::raft) use slow_disk::DiskHealth;

use super::fork::{self, Detector, Fork};
use super::log::{Log, LogStorage, Point};
use super::proposals::Proposals;
use super::read_index::Reads;
#[cfg(test)]
use super::ready::Effects;
use super::ready::{Committed, Payload, ReadyBatch, Write};
use super::validate::{self, LocalState, Refusal};
use crate::store::raft::Token;
use crate::store::raft::running::logger;
use bytes::Bytes;
use condition::Observations;
use contact::Contact;
use election_timer::ElectionTimer;
use leadership::Transfers;
use peers::PeerActivity;
use propose::Forwarding;
use protobuf::Message as _;
use raft::eraftpb::{ConfChangeV2, Entry, EntryType, HardState, Message, MessageType};
use raft::{Config, RawNode, Ready, StateRole};
use replication::{INFLIGHT_MESSAGES_MAX, RepairSnapshots};
use slow_disk::DiskMonitor;
use std::time::Duration;
use unsynced::Unsynced;

/// Maximum bytes of entries in one message. A larger entry is sent alone.
const MESSAGE_BYTES_MAX: u64 = 1 << 20;
/// Maximum bytes of uncommitted entries. Further proposals wait.
const UNCOMMITTED_BYTES_MAX: u64 = 64 << 20;
/// Maximum bytes of committed entries in one `Ready`.
const COMMITTED_BYTES_MAX: u64 = 4 << 20;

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
    forwarding: Forwarding,
    reads: Reads,
    detector: Detector,
    /// See [`fork`](Self::fork).
    fork: Option<Fork>,
    /// Messages that did not come from raft-rs.
    outbox: Vec<Message>,
    peers: PeerActivity,
    observations: Observations,
    transfers: Transfers,
    contact: Contact,
    /// See [`want_state`](Self::want_state).
    wants_state: bool,
    repair_snapshots: RepairSnapshots,
    election_timer: ElectionTimer,
    /// The last term whose leader was reported to be down.
    dead_leader_term: Option<u64>,
    last_status: NodeStatus,
    /// The term of the last committed entry that raft-rs has handed over.
    committed_term: u64,
    /// Whether the commit index has advanced since the last write.
    is_commit_unwritten: bool,
    /// The term and the vote of the last write, in that order.
    written: (u64, u64),
    unsynced: Unsynced,
    disk: DiskMonitor,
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

        // `batch_append` must stay off. It can add entries to a message whose previous index is
        // later than theirs.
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
        let storage = LogStorage {
            log,
            point,
            first_hard_state: hard_state,
            disk_reads: 0.into(),
        };
        let raw = RawNode::new(&config, storage, &logger::logger());
        let mut raw = raw.expect("the Raft configuration is valid");

        Self {
            last_status: node_status(&raw),
            committed_term: 0,
            election_timer: ElectionTimer::new(settings, &mut raw.raft),
            raw,
            proposals: Proposals::new(settings.opening),
            forwarding: Forwarding::default(),
            reads: Reads::new(settings.id, settings.opening),
            detector: Detector::default(),
            fork: None,
            dead_leader_term: None,
            outbox: Vec::new(),
            peers: PeerActivity::new(settings.election_ticks),
            observations: Observations::default(),
            transfers: Transfers::new(settings.election_ticks),
            contact: Contact::default(),
            wants_state: false,
            repair_snapshots: RepairSnapshots::default(),
            is_commit_unwritten: false,
            written,
            unsynced: Unsynced::new(written),
            disk: DiskMonitor::default(),
        }
    }

    /// Advances the logical clock by one tick.
    pub fn tick(&mut self) {
        self.peers.tick();
        self.reads.tick();
        self.proposals.tick(self.is_leader());

        if !self.would_lead_unsynced() {
            self.raw.tick();
        }
        self.send_keepalives();

        let committed = self.is_leader().then(|| self.committed_index());
        self.transfers.tick(committed);
        self.tick_contact();
        self.peers.update_restoring(&self.raw);
        self.override_timeout();
    }

    /// Tells the node the time of a monotonic clock.
    pub(in crate::store::raft) fn set_time(&mut self, now: Duration) {
        self.reads.now = now;
        self.disk.advance(now, self.committed_index());
        self.consider_transfer();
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
        let local = LocalState {
            id: self.raw.raft.id,
            term: self.raw.raft.term,
            last_index: self.raw.raft.raft_log.last_index(),
            is_leader: self.is_leader(),
        };
        validate::check(&message, &local)?;

        if message.term >= local.term && fork::is_from_leader(&message) {
            if self.is_from_second_leader(&message) {
                return Ok(());
            }
            self.check_history(&message)?;
            self.disk.note_commit(&message);
        }

        self.step_contact(&message);
        if self.must_drop(&message) {
            return Ok(());
        }

        // A member with a stalled disk must not count as healthy when another one is to be removed.
        if !unsynced::may_come_from_stalled_follower(&message) {
            self.peers.record_message(message.from);
        }

        self.step_transfers(&message);
        self.avoid_split_vote(&message);

        if message.get_msg_type() == MessageType::MsgPropose {
            self.handle_forwarded(message);
            return Ok(());
        }
        // On a follower, raft-rs would forward a read index request to the leader, under the
        // original sender's ID. The request is dropped instead, and its sender retries.
        if message.get_msg_type() == MessageType::MsgReadIndex && !local.is_leader {
            return Ok(());
        }

        if message.get_msg_type() == MessageType::MsgAppendResponse && !message.reject {
            if self.handle_keepalive_response(&message) {
                return Ok(());
            }
            self.fit_window(message.from, message.index);
        }

        // A follower whose state is corrupt asks for a snapshot in its heartbeat responses. See
        // `want_state`.
        let asks_for_repair = message.get_msg_type() == MessageType::MsgHeartbeatResponse
            && message.request_snapshot != 0;
        if asks_for_repair && local.is_leader && message.term == local.term {
            self.send_for_repair(message.from);
        }

        self.step_without_acknowledging_commit(message);
        self.override_timeout();
        Ok(())
    }

    /// Returns whether a leader's message is of the current term, but from another member than the
    /// leader that this one knows.
    ///
    /// Raft allows one leader in each term. But a member that was started from an older copy of its
    /// directory has forgotten its vote, and can vote again and elect a second one. Following both
    /// would mix their histories, so this member stays with the first.
    fn is_from_second_leader(&self, message: &Message) -> bool {
        let NodeStatus { leader, term, .. } = self.status();
        message.term == term && leader.is_some_and(|leader| leader != message.from)
    }

    /// Passes a message to raft-rs, and drops the response if the message was an append without
    /// entries that has advanced the commit index.
    fn step_without_acknowledging_commit(&mut self, message: Message) {
        let is_empty_append =
            message.get_msg_type() == MessageType::MsgAppend && message.entries.is_empty();
        let committed_before = self.committed_index();
        let queued_before = self.raw.raft.msgs.len();
        self.step_raft(message);
        if is_empty_append && self.committed_index() > committed_before {
            // The leader has only announced a commit, and needs no response. If it has missed an
            // acknowledgement, it repeats the append after the next heartbeat, and then gets one.
            self.raw.raft.msgs.truncate(queued_before);
        }
    }

    /// Sets whether this member asks the leader for a snapshot, to repair its state. It still stores
    /// entries and votes.
    pub(in crate::store::raft) fn want_state(&mut self, wants_state: bool) {
        self.wants_state = wants_state;
    }

    pub(in crate::store::raft) fn wants_state(&self) -> bool {
        self.wants_state
    }

    /// Rejects a leader's message that contradicts this member's history.
    fn check_history(&mut self, message: &Message) -> Result<(), Refusal> {
        let raft = &self.raw.raft;
        let Err(fork) = self.detector.check(&raft.raft_log, &self.reads, message) else {
            return Ok(());
        };
        // A fork stops this member, so only a member of its own cluster may cause that. After
        // force-new-cluster, an unknown sender may lead what is left of the old cluster. Its
        // message is refused, but this member keeps running.
        if raft.prs().get(message.from).is_some() {
            self.fork = Some(fork);
        }
        Err(Refusal::Ahead)
    }

    /// Returns the evidence, if this member's history has forked from the cluster's. The member must
    /// then stop.
    pub(in crate::store::raft) fn fork(&self) -> Option<Fork> {
        self.fork
    }

    /// Reports, for applied entries that have a guard, the index and whether the guard held.
    pub(in crate::store::raft) fn record_guards(&mut self, guards: &[(u64, bool)]) {
        self.detector.record(guards);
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

    /// Starts a leadership transfer, if this member is the leader.
    pub fn transfer(&mut self, to: u64) {
        if self.is_leader() {
            self.raw.transfer_leader(to);
            self.override_timeout();
        }
    }

    /// Starts processing the next `Ready`. Returns `None` if there is nothing to do.
    pub fn begin(&mut self) -> Option<ReadyBatch> {
        self.request_read_index();
        *self.raw.mut_store().disk_reads.get_mut() = 0;

        let mut send = std::mem::take(&mut self.outbox);
        if !self.raw.has_ready() {
            if send.is_empty() {
                return None;
            }
            return Some(ReadyBatch {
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
        let must_write_hard_state = ready.hs().is_some() || self.is_commit_unwritten;
        let hard_state = must_write_hard_state.then(|| self.raw.raft.hard_state());
        self.is_commit_unwritten = false;

        // raft-rs lets a leader send these messages before its own write is durable. But a sole
        // voter becomes leader immediately, in a term that a crash could still undo. So if this
        // write changes the term or the vote, the messages stay in `late`, and `end` returns them.
        let mut late = ready.take_messages();
        let term_and_vote = (self.raw.raft.term, self.raw.raft.vote);
        if self.written == term_and_vote {
            send.append(&mut late);
        }
        self.written = term_and_vote;

        self.describe(&mut send);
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
    #[cfg(test)]
    pub fn end(&mut self, batch: ReadyBatch) -> Effects {
        let ReadyBatch {
            write,
            ready,
            late: mut send,
            ..
        } = batch;
        let Some(mut ready) = ready else {
            return Effects::default();
        };

        self.confirm_reads(&mut ready);
        send.append(&mut ready.take_persisted_messages());
        let mut entries = ready.take_committed_entries();

        let mut light = self.raw.advance_append(ready);
        if light.commit_index().is_some() {
            self.is_commit_unwritten = true;
        }
        send.append(&mut light.take_messages());
        self.describe(&mut send);
        entries.append(&mut light.take_committed_entries());

        if let Some(snapshot) = write.install {
            self.applied(Point::of(&snapshot));
        }
        let committed = self.finish_ready(entries);
        Effects { send, committed }
    }

    fn confirm_reads(&mut self, ready: &mut Ready) {
        for read in ready.take_read_states() {
            self.reads.confirm(&read.request_ctx, read.index);
        }
    }

    /// Fills in the fields of outgoing messages that raft-rs does not use.
    fn describe(&self, messages: &mut [Message]) {
        self.detector.describe(&self.raw.raft.raft_log, messages);
        for message in messages {
            self.transfers.describe(message);
            if message.get_msg_type() == MessageType::MsgHeartbeatResponse {
                message.request_snapshot = self.wants_state.into();
            }
        }
    }

    /// Converts the committed entries of a `Ready` that raft-rs has taken back, and retries the
    /// pending reads if a change of the leadership may have lost their requests.
    fn finish_ready(&mut self, entries: Vec<Entry>) -> Vec<Committed> {
        // A new leader drops the requests that arrive before its first entry is committed.
        if let Some(last) = entries.last()
            && last.term > self.committed_term
        {
            self.committed_term = last.term;
            self.reads.retry();
        }

        let committed = entries
            .into_iter()
            .map(|entry| self.process_committed(entry));
        let committed = committed.collect();

        let status = self.status();
        if self.last_status != status {
            self.last_status = status;
            self.reads.retry();
        }
        self.override_timeout();
        committed
    }

    /// Takes the proposals whose outcome this member will never learn. They may or may not be
    /// applied.
    pub fn lost(&mut self) -> Vec<Token> {
        let NodeStatus { leader, term, .. } = self.status();
        self.proposals.take_lost(leader.map(|_| term))
    }

    /// Prepares a committed entry for the caller to apply. This also resolves its proposal, and
    /// makes a membership change take effect in raft-rs.
    fn process_committed(&mut self, entry: Entry) -> Committed {
        let payload = match entry.get_entry_type() {
            EntryType::EntryNormal if entry.data.is_empty() => Payload::Nothing,
            EntryType::EntryNormal => Payload::Data(entry.data),
            EntryType::EntryConfChangeV2 => self.apply_conf_change(&entry.data),
            // kvtool never proposes the legacy format.
            EntryType::EntryConfChange => Payload::Members(None, Bytes::new()),
        };
        Committed {
            index: entry.index,
            term: entry.term,
            token: self.proposals.remove(entry.context),
            payload,
        }
    }

    /// Applies a membership change. An invalid change fails on every member alike, because all have
    /// the same configuration.
    fn apply_conf_change(&mut self, data: &[u8]) -> Payload {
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
        self.reads.take_servable(self.raw.store().point.index)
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
        // A new leader does not know the cluster's commit index until it has committed an entry of
        // its own term. Any other member needs a leader to ask.
        let can_succeed = match raft.state {
            StateRole::Leader => raft.commit_to_current_term(),
            _ => raft.leader_id != 0,
        };
        if can_succeed && let Some(round) = self.reads.next_round(raft.raft_log.committed) {
            self.raw.read_index(round);
        }
    }

    /// Restores this node's own election timeout. It must follow every call into raft-rs that may
    /// have drawn a random one.
    fn override_timeout(&mut self) {
        self.election_timer.override_timeout(&mut self.raw.raft);
        // A member with a slow disk takes the longest timeout, so that the others campaign first
        // when the leader fails. It does so only while it knows a leader. If its later timeouts
        // were fixed too, two such members would split their votes forever.
        let raft = &mut self.raw.raft;
        if self.disk.is_slow() && raft.leader_id != 0 {
            raft.set_randomized_election_timeout(2 * raft.election_timeout() - 1);
        }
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
