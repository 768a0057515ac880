//! Tracks this member's pending proposals and deduplicates forwarded ones.
//!
//! Each proposed entry carries an ID, by which the member finds the waiting caller when the entry
//! is committed. The ID consists of an *incarnation*, which identifies one run of one member, and a
//! sequence number. A proposal is *lost* when the member stops waiting for it. It may still be
//! committed, so its caller is told that the outcome is unknown.

use crate::store::raft::Token;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::collections::{BTreeMap, HashMap};

/// The size of a proposal ID: an incarnation and a sequence number.
pub(in crate::store::raft) const PROPOSAL_ID_BYTES: usize = 16;
/// How long a forwarded proposal may be pending before its outcome is reported as unknown.
const FORWARD_TIMEOUT_TICKS: u64 = 50;

/// The reason an entry was not proposed. It will not be applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotProposed {
    /// This member knows of no leader.
    #[error("the cluster has no leader")]
    NoLeader,
    /// Too much is uncommitted, or a membership change or leadership transfer is in progress. Retry
    /// later.
    #[error("the member cannot accept proposals right now")]
    Busy,
}

/// Pending proposals. A leader commits everything it accepted as long as it stays leader in that
/// term. Otherwise the outcome is unknown.
pub(in crate::store::raft) struct Proposals {
    /// Distinguishes this run's proposals from those of other runs and members.
    incarnation: u64,
    /// The sequence number of the next proposal.
    next: u64,
    /// The term of all pending proposals.
    term: u64,
    pending: BTreeMap<u64, PendingProposal>,
    /// Proposals with an unknown outcome that have not been reported yet.
    lost: Vec<Token>,
    ticks: u64,
}

struct PendingProposal {
    token: Token,
    /// The tick at which it was proposed.
    since: u64,
}

impl Proposals {
    pub(in crate::store::raft) fn new(incarnation: u64) -> Self {
        Self {
            incarnation,
            next: 0,
            term: 0,
            pending: BTreeMap::new(),
            lost: Vec::new(),
            ticks: 0,
        }
    }

    /// Advances the clock and expires forwarded proposals, which may have been lost in transit.
    pub(in crate::store::raft) fn tick(&mut self, is_leader: bool) {
        self.ticks += 1;
        if is_leader {
            return;
        }

        while let Some(first) = self.pending.first_entry()
            && first.get().since + FORWARD_TIMEOUT_TICKS < self.ticks
        {
            self.lost.push(first.remove().token);
        }
    }

    /// Returns the ID of the next proposal.
    pub(in crate::store::raft) fn next_id(&self) -> Bytes {
        let mut id = BytesMut::with_capacity(PROPOSAL_ID_BYTES);
        id.put_u64(self.incarnation);
        id.put_u64(self.next);
        id.freeze()
    }

    /// Records that the proposal with the next ID was made in `term`.
    pub(in crate::store::raft) fn record(&mut self, term: u64, token: Token) {
        self.expire_unless_term(Some(term));
        self.term = term;
        let since = self.ticks;
        self.pending
            .insert(self.next, PendingProposal { token, since });
        self.next += 1;
    }

    /// Removes the proposal with this ID and returns its token, if this member made it.
    pub(in crate::store::raft) fn remove(&mut self, mut id: Bytes) -> Option<Token> {
        let incarnation = id.try_get_u64().ok()?;
        let number = id.try_get_u64().ok()?;
        if incarnation != self.incarnation {
            return None;
        }
        Some(self.pending.remove(&number)?.token)
    }

    /// Takes the proposals whose outcome is unknown. `term` is the term of the current leader, if
    /// there is one.
    pub(in crate::store::raft) fn take_lost(&mut self, term: Option<u64>) -> Vec<Token> {
        self.expire_unless_term(term);
        std::mem::take(&mut self.lost)
    }

    /// Marks all pending proposals as lost, unless the leader that got them is still in office.
    /// `term` is the term of the current leader, if there is one.
    fn expire_unless_term(&mut self, term: Option<u64>) {
        if term != Some(self.term) {
            self.expire_all();
        }
    }

    /// Marks all pending proposals as lost.
    pub(in crate::store::raft) fn expire_all(&mut self) {
        let pending = std::mem::take(&mut self.pending).into_values();
        self.lost.extend(pending.map(|proposal| proposal.token));
    }
}

/// The forwarded proposals that the leader has accepted in its term.
#[derive(Default)]
pub(in crate::store::raft) struct ForwardedProposals {
    term: u64,
    /// The next expected sequence number of each incarnation.
    next: HashMap<u64, u64>,
}

impl ForwardedProposals {
    /// Returns whether the proposal with this ID is new. One that arrives after a later proposal
    /// counts as a duplicate and is dropped.
    pub(in crate::store::raft) fn is_new(&mut self, term: u64, mut id: &[u8]) -> bool {
        let (Ok(incarnation), Ok(number)) = (id.try_get_u64(), id.try_get_u64()) else {
            return false;
        };

        if self.term != term {
            self.term = term;
            self.next.clear();
        }

        let next = self.next.entry(incarnation).or_default();
        let is_new = number >= *next;
        *next = (*next).max(number.saturating_add(1));
        is_new
    }
}
