//! Batches linearizable reads into ReadIndex rounds.
//!
//! All waiting reads share one round, in which the leader returns its commit index after a quorum
//! confirms its leadership. If a round is slow, another one is started. Each round has a unique ID,
//! because a response is valid only for the reads that were waiting when the round started.

use crate::store::raft::Token;
use bytes::{BufMut, BytesMut};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// How many ticks to wait for the latest round before starting another one.
const READ_RETRY_TICKS: u32 = 5;
/// New reads do not wait for a round that has run for this long.
const OVERLAP_AFTER: Duration = Duration::from_millis(1);
/// Maximum number of pending rounds. Beyond it, the reads of the oldest round move to the newest.
const ROUNDS_MAX: usize = 64;

/// Pending linearizable reads.
pub(in crate::store::raft) struct Reads {
    member: u64,
    incarnation: u64,
    next_attempt: u64,
    /// The time of a monotonic clock. It only decides when a round starts.
    pub(in crate::store::raft) now: Duration,
    /// Reads that are not assigned to a round yet.
    waiting: Vec<Token>,
    /// Pending rounds, oldest first.
    rounds: VecDeque<Round>,
    /// Confirmed reads, keyed by the index that must be applied before they are served.
    confirmed: BTreeMap<u64, Vec<Token>>,
}

struct Round {
    /// The round's ID, which the leader returns with its response.
    name: Vec<u8>,
    started: Duration,
    /// This member's commit index when the round started.
    committed: u64,
    /// The reads that are not part of an earlier round.
    tokens: Vec<Token>,
    /// Ticks since the round started. Only counted for the latest round.
    ticks: u32,
}

impl Reads {
    pub(in crate::store::raft) fn new(member: u64, incarnation: u64) -> Self {
        Self {
            member,
            incarnation,
            next_attempt: 0,
            now: Duration::ZERO,
            waiting: Vec::new(),
            rounds: VecDeque::new(),
            confirmed: BTreeMap::new(),
        }
    }

    pub(in crate::store::raft) fn add(&mut self, token: Token) {
        self.waiting.push(token);
    }

    /// Drops cancelled reads.
    pub(in crate::store::raft) fn retain(&mut self, is_waited_for: impl Fn(Token) -> bool) {
        let rounds = self.rounds.iter_mut().map(|round| &mut round.tokens);
        for tokens in rounds.chain([&mut self.waiting]) {
            tokens.retain(|token| is_waited_for(*token));
        }
    }

    pub(in crate::store::raft) fn tick(&mut self) {
        if let Some(last) = self.rounds.back_mut() {
            last.ticks = last.ticks.saturating_add(1);
        }
    }

    /// Lets the next round start immediately, because the latest one may never complete.
    pub(in crate::store::raft) fn retry(&mut self) {
        if let Some(last) = self.rounds.back_mut() {
            last.ticks = READ_RETRY_TICKS;
        }
    }

    /// Starts a round if one is due, and returns its ID. `committed` is this member's commit index.
    pub(in crate::store::raft) fn next_round(&mut self, committed: u64) -> Option<Vec<u8>> {
        // Drop the oldest rounds if no read waits for them. Empty rounds after a round with reads
        // are kept, because their responses also confirm those reads.
        let has_no_reads = |round: &Round| round.tokens.is_empty();
        while self.rounds.front().is_some_and(has_no_reads) {
            self.rounds.pop_front();
        }

        let is_due = match self.rounds.back() {
            Some(last) => {
                let may_overlap =
                    self.now >= last.started + OVERLAP_AFTER && self.rounds.len() < ROUNDS_MAX;
                let is_overdue = last.ticks >= READ_RETRY_TICKS;
                is_overdue || (may_overlap && !self.waiting.is_empty())
            }
            None => !self.waiting.is_empty(),
        };
        if !is_due {
            return None;
        }

        let mut tokens = std::mem::take(&mut self.waiting);
        if self.rounds.len() >= ROUNDS_MAX
            && let Some(oldest) = self.rounds.pop_front()
        {
            tokens.extend(oldest.tokens);
        }

        self.next_attempt += 1;
        let mut name = BytesMut::with_capacity(24);
        name.put_u64(self.member);
        name.put_u64(self.incarnation);
        name.put_u64(self.next_attempt);
        let name = name.to_vec();

        self.rounds.push_back(Round {
            name: name.clone(),
            started: self.now,
            committed,
            tokens,
            ticks: 0,
        });
        Some(name)
    }

    /// Returns this member's commit index at the start of a pending round.
    pub(in crate::store::raft) fn committed_before(&self, name: &[u8]) -> Option<u64> {
        let round = self.rounds.iter().find(|round| round.name == name)?;
        Some(round.committed)
    }

    /// Completes a round and all earlier ones. Every write acknowledged before the round started is
    /// at or before `index`.
    pub(in crate::store::raft) fn confirm(&mut self, name: &[u8], index: u64) {
        if let Some(position) = self.rounds.iter().position(|round| round.name == name) {
            let completed = self.rounds.drain(..=position);
            let tokens = completed.flat_map(|round| round.tokens);
            self.confirmed.entry(index).or_default().extend(tokens);
        }
    }

    /// Takes the reads that can be served once the log is applied up to `applied`.
    pub(in crate::store::raft) fn take_servable(&mut self, applied: u64) -> Vec<Token> {
        let later = self.confirmed.split_off(&(applied + 1));
        let safe = std::mem::replace(&mut self.confirmed, later);
        safe.into_values().flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The response to an earlier round must not confirm reads that arrived after it started.
    #[test]
    fn retried_round_has_a_new_id_etcd_20418() {
        let mut reads = Reads::new(1, 7);
        reads.add(1);
        let first = reads.next_round(0).expect("a read is waiting");
        reads.add(2);
        assert_eq!(
            reads.next_round(0),
            None,
            "the first round is still pending"
        );
        (0..READ_RETRY_TICKS).for_each(|_| reads.tick());
        let second = reads.next_round(0).expect("two reads are waiting");
        assert_ne!(first, second);
        reads.confirm(&first, 10);
        assert_eq!(reads.take_servable(u64::MAX - 1), [1]);
        reads.confirm(&first, 10);
        assert_eq!(reads.take_servable(u64::MAX - 1), [0; 0]);
        reads.confirm(&second, 12);
        assert_eq!(reads.take_servable(11), [0; 0]);
        assert_eq!(reads.take_servable(12), [2]);
        // Another incarnation uses different IDs.
        let mut again = Reads::new(1, 8);
        again.add(1);
        let other = again.next_round(0).expect("a read is waiting");
        assert!(other != first && other != second);
    }

    /// With a slow disk or network, each response arrives after the next round has started.
    #[test]
    fn slow_rounds_complete() {
        const ROUNDS: u64 = 2 * ROUNDS_MAX as u64;
        let mut reads = Reads::new(1, 7);
        let mut last = Vec::new();
        for token in 0..ROUNDS {
            reads.add(token);
            reads.retry();
            last = reads.next_round(0).expect("no round has completed");
        }
        assert_eq!(reads.rounds.len(), ROUNDS_MAX);
        // The earlier rounds were lost, but their reads were waiting when the last one started.
        reads.confirm(&last, 10);
        let mut safe = reads.take_servable(10);
        safe.sort_unstable();
        assert!(safe.into_iter().eq(0..ROUNDS));
        assert_eq!(reads.next_round(0), None);
    }

    #[test]
    fn reads_share_a_round_that_overlaps_a_slow_one() {
        let mut reads = Reads::new(1, 7);
        reads.add(1);
        let first = reads.next_round(0).expect("a read is waiting");
        reads.now += OVERLAP_AFTER;
        assert_eq!(reads.next_round(0), None);
        [2, 3].into_iter().for_each(|token| reads.add(token));
        let second = reads.next_round(0).expect("the first round is slow");
        reads.confirm(&first, 10);
        assert_eq!(reads.take_servable(10), [1]);
        reads.confirm(&second, 10);
        assert_eq!(reads.take_servable(10), [2, 3]);
    }

    #[test]
    fn cancelled_reads_are_dropped() {
        let mut reads = Reads::new(1, 7);
        reads.add(1);
        reads.next_round(0).expect("a read is waiting");
        reads.add(2);
        reads.retry();
        reads.retain(|_| false);
        assert_eq!(reads.next_round(0), None);
    }
}
