//! What the leader adds to raft-rs's replication: keepalives, a smaller window for a peer that is
//! far behind, and snapshots for a peer that repairs its state.

use super::Node;
use crate::store::raft::protocol::log::Log;
use raft::eraftpb::{Message, MessageType};
use raft::{ProgressState, SnapshotStatus};
use std::collections::HashMap;

/// Maximum number of in-flight messages to one member.
pub(super) const INFLIGHT_MESSAGES_MAX: usize = 256;
/// Maximum number of in-flight messages to a member that is far behind. These messages are
/// full-sized and read from disk. They must all fit in the peer's send queue, even if each
/// is one large entry.
const CATCH_UP_MESSAGES_MAX: usize = 8;

/// The term in which each peer that is being repaired was sent its snapshot.
#[derive(Default)]
pub(super) struct RepairSnapshots(HashMap<u64, u64>);

impl RepairSnapshots {
    /// Records a snapshot for `peer`. Returns `false` if one of this term is already on its way.
    fn start(&mut self, peer: u64, term: u64) -> bool {
        self.0.insert(peer, term) != Some(term)
    }

    fn finish(&mut self, peer: u64) {
        self.0.remove(&peer);
    }

    /// Returns the peers to which a snapshot of this term is on its way.
    pub(super) fn receivers(&self, term: u64) -> impl Iterator<Item = u64> {
        let current = self.0.iter().filter(move |(_, sent_in)| **sent_in == term);
        current.map(|(peer, _)| *peer)
    }
}

impl<L: Log> Node<L> {
    /// Sends each peer a keepalive, so that it hears from the leader while a large entry is in
    /// transit.
    ///
    /// Heartbeats must stay ordered after that entry: on a heartbeat response, raft-rs assumes that
    /// unacknowledged entries were lost and resends them. The keepalive is instead an empty append
    /// at index 0. It matches every log, so it can safely overtake other messages.
    pub(super) fn send_keepalives(&mut self) {
        if !self.is_leader() {
            return;
        }

        let raft = &mut self.raw.raft;
        let from = raft.id;
        let term = raft.term;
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

    /// Intercepts the response to a [keepalive](Self::send_keepalives) from a peer that is being probed,
    /// and only marks the peer as active. Returns whether the message was such a response.
    ///
    /// The response carries the peer's commit index. raft-rs would mistake it for the end of the
    /// peer's log and resend the entries in transit.
    pub(super) fn handle_keepalive_response(&mut self, response: &Message) -> bool {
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

    /// Sets the *window*, the limit on in-flight messages, of a peer whose log matches up to
    /// `matched`.
    ///
    /// A peer that is up to date gets the large window. One whose next entries may have to be read
    /// from disk gets the small one, so that they do not overflow its send queue. In between, the
    /// peer keeps the window that it has.
    pub(super) fn fit_window(&mut self, id: u64, matched: u64) {
        let progress = self.raw.raft.prs().get(id);
        let needs_disk = progress.is_some_and(|progress| {
            let next = progress.next_idx;
            progress.state == ProgressState::Probe
                || (next <= self.log().last_index() && !self.log().is_recent(next))
        });
        let window = if self.log().is_recent(matched) {
            INFLIGHT_MESSAGES_MAX
        } else if needs_disk {
            CATCH_UP_MESSAGES_MAX
        } else {
            // The peer's acknowledgements are far behind, but what remains to be sent is in memory.
            // That is normal for a distant peer, which needs its large window to keep up.
            return;
        };

        let raft = &mut self.raw.raft;
        // Forget the in-flight messages if there are more than the new window allows. If they were
        // lost, raft-rs would free only one slot for each heartbeat response.
        if let Some(progress) = raft.mut_prs().get_mut(id)
            && progress.ins.count() > window
        {
            progress.ins.reset();
        }
        raft.adjust_max_inflight_msgs(id, window);
    }

    /// Sends a snapshot to a peer that has asked for one, unless one is on its way.
    ///
    /// The peer's state is corrupt, but its log is intact and still counts towards the quorum.
    /// raft-rs sends no entries to a peer that waits for a snapshot, so this message bypasses it.
    pub(super) fn send_for_repair(&mut self, to: u64) {
        let raft = &self.raw.raft;
        let progress = raft.prs().get(to);
        if progress.is_none_or(|progress| progress.state == ProgressState::Snapshot)
            || !self.repair_snapshots.start(to, raft.term)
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

    /// Reports that messages to a peer were dropped.
    pub fn unreachable(&mut self, id: u64) {
        self.raw.report_unreachable(id);
        // Messages to the leader may have held this member's proposals. Their outcome is reported
        // as unknown at once, because later writes would otherwise wait until they time out.
        if id == self.raw.raft.leader_id {
            self.proposals.expire_all();
        }
    }

    /// Reports whether a snapshot sent to a peer in `term` was delivered.
    pub fn snapshot_sent(&mut self, id: u64, term: u64, has_arrived: bool) {
        // This member may have been elected again since, and be sending the peer another snapshot.
        // raft-rs would take the late report for the outcome of that one.
        if term != self.raw.raft.term {
            return;
        }

        self.repair_snapshots.finish(id);
        let status = if has_arrived {
            SnapshotStatus::Finish
        } else {
            self.peers.record_snapshot_failure(id);
            SnapshotStatus::Failure
        };
        self.raw.report_snapshot(id, status);
    }
}
