//! Reads that must see everything acknowledged before them.
//!
//! All that wait share one round: the leader says how far it has committed, once a quorum has
//! said that it still leads. A round that takes long is not waited for: another one is asked for, under a
//! name that no other has or had, because an answer is good for the reads that were there when it was
//! asked for, and for no later ones.

use super::Token;
use bytes::{BufMut, BytesMut};
use std::collections::{BTreeMap, VecDeque};

/// When the last round was not answered in this many ticks, another one is asked for.
const PATIENCE_TICKS: u32 = 5;
/// Rounds under way; with more of them the reads of the oldest go with the newest.
const ROUNDS_MAX: usize = 64;

/// Reads that wait.
pub(super) struct Reads {
    member: u64,
    opening: u64,
    next_attempt: u64,
    /// Of no round yet.
    waiting: Vec<Token>,
    /// Rounds under way, the oldest first.
    rounds: VecDeque<Round>,
    /// Waiting for the state to reach an entry.
    confirmed: BTreeMap<u64, Vec<Token>>,
}

struct Round {
    name: Vec<u8>,
    /// Those that no earlier round has.
    tokens: Vec<Token>,
    /// Since it was asked for, as long as it is the last one.
    ticks: u32,
}

impl Reads {
    pub(super) fn new(member: u64, opening: u64) -> Self {
        Self {
            member,
            opening,
            next_attempt: 0,
            waiting: Vec::new(),
            rounds: VecDeque::new(),
            confirmed: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, token: Token) {
        self.waiting.push(token);
    }

    /// Forgets those that nobody waits for.
    pub(super) fn retain(&mut self, is_waited_for: impl Fn(Token) -> bool) {
        let rounds = self.rounds.iter_mut().map(|round| &mut round.tokens);
        for tokens in rounds.chain([&mut self.waiting]) {
            tokens.retain(|token| is_waited_for(*token));
        }
    }

    pub(super) fn tick(&mut self) {
        if let Some(last) = self.rounds.back_mut() {
            last.ticks = last.ticks.saturating_add(1);
        }
    }

    /// The last round may never be answered: the next one need not wait for it.
    pub(super) fn retry(&mut self) {
        if let Some(last) = self.rounds.back_mut() {
            last.ticks = PATIENCE_TICKS;
        }
    }

    /// The name of a round to ask for, when there should be one.
    pub(super) fn next_round(&mut self) -> Option<Vec<u8>> {
        // Those behind a round with reads are kept: their answers are good for these, too.
        let is_over = |round: &Round| round.tokens.is_empty();
        while self.rounds.front().is_some_and(is_over) {
            self.rounds.pop_front();
        }
        let is_due = match self.rounds.back() {
            Some(last) => last.ticks >= PATIENCE_TICKS,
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
        name.put_u64(self.opening);
        name.put_u64(self.next_attempt);
        let name = name.to_vec();
        self.rounds.push_back(Round {
            name: name.clone(),
            tokens,
            ticks: 0,
        });
        Some(name)
    }

    /// A round was answered: everything acknowledged before it was asked for is up to `index`.
    pub(super) fn answered(&mut self, name: &[u8], index: u64) {
        if let Some(place) = self.rounds.iter().position(|round| round.name == name) {
            let answered = self.rounds.drain(..=place);
            let tokens = answered.flat_map(|round| round.tokens);
            self.confirmed.entry(index).or_default().extend(tokens);
        }
    }

    /// Those that may read a state that goes so far.
    pub(super) fn safe(&mut self, applied: u64) -> Vec<Token> {
        let later = self.confirmed.split_off(&(applied + 1));
        let safe = std::mem::replace(&mut self.confirmed, later);
        safe.into_values().flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An answer to an earlier attempt says nothing of what came behind that.
    #[test]
    fn a_round_that_is_retried_has_another_name_as_in_etcd_20418() {
        let mut reads = Reads::new(1, 7);
        reads.add(1);
        let first = reads.next_round().expect("one waits");
        reads.add(2);
        assert_eq!(reads.next_round(), None, "it waits for the first");
        (0..PATIENCE_TICKS).for_each(|_| reads.tick());
        let second = reads.next_round().expect("two wait");
        assert_ne!(first, second);
        reads.answered(&first, 10);
        assert_eq!(reads.safe(u64::MAX - 1), [1]);
        reads.answered(&first, 10);
        assert_eq!(reads.safe(u64::MAX - 1), [0; 0]);
        reads.answered(&second, 12);
        assert_eq!(reads.safe(11), [0; 0]);
        assert_eq!(reads.safe(12), [2]);
        // Nor has another opening any of them.
        let mut again = Reads::new(1, 8);
        again.add(1);
        let other = again.next_round().expect("one waits");
        assert!(other != first && other != second);
    }

    /// Where a disk or a network is slow, each answer comes after the next round was asked for.
    #[test]
    fn rounds_that_take_long_are_answered() {
        const ROUNDS: u64 = 2 * ROUNDS_MAX as u64;
        let mut reads = Reads::new(1, 7);
        let mut last = Vec::new();
        for token in 0..ROUNDS {
            reads.add(token);
            reads.retry();
            last = reads.next_round().expect("nothing is answered");
        }
        assert_eq!(reads.rounds.len(), ROUNDS_MAX);
        // Those before it were lost, and their reads were there when it was asked for.
        reads.answered(&last, 10);
        let mut safe = reads.safe(10);
        safe.sort_unstable();
        assert!(safe.into_iter().eq(0..ROUNDS));
        assert_eq!(reads.next_round(), None);
    }

    #[test]
    fn reads_that_were_given_up_are_forgotten() {
        let mut reads = Reads::new(1, 7);
        reads.add(1);
        reads.next_round().expect("one waits");
        reads.add(2);
        reads.retry();
        reads.retain(|_| false);
        assert_eq!(reads.next_round(), None);
    }
}
