//! The format number in the state record, which every read and every write checks (ADR 39).
//!
//! The number occupies the highest bits of the batch's sequence number. A batch takes a higher
//! sequence number than its predecessor, so every later state inherits the format.
//!
//! For example, the sequence number `0x0600_0000_0000_002a` is batch 42 in format 6.

use super::{FORMAT, OLDEST_FORMAT, State};
use crate::error::{Error, Result};
use crate::store::BatchId;

/// The number of low bits of a sequence number that count batches.
const COUNTER_BITS: u32 = 56;
const COUNTER_MASK: u64 = (1 << COUNTER_BITS) - 1;

/// Returns the format in a sequence number. The formats up to 3 leave it out, and format 4 may.
pub(super) fn format_of(sequence: u64) -> Option<u32> {
    Some((sequence >> COUNTER_BITS) as u32).filter(|format| *format > 0)
}

/// Rejects a format that this build does not support.
pub(crate) fn check_format(found: u32) -> Result<()> {
    match found {
        OLDEST_FORMAT..=FORMAT => Ok(()),
        ..OLDEST_FORMAT => Err(Error::UnreleasedFormat { found }),
        _ => Err(Error::NewerFormat {
            found,
            supported: FORMAT,
        }),
    }
}

impl State {
    /// Returns the format that a server must support to read this state, if the state names one.
    pub(crate) fn fenced_format(&self) -> Option<u32> {
        format_of(self.batch.sequence)
    }

    /// Returns the state before the first write.
    pub(crate) fn initial() -> Self {
        Self::new(BatchId::NOBODY).with_format(FORMAT)
    }

    pub(crate) fn has_current_format(&self) -> bool {
        self.fenced_format() == Some(FORMAT)
    }

    /// Returns the sequence number of a batch that follows this state and the writer's own `last`
    /// attempt. The batch has this state's format.
    pub(crate) fn sequence_after(&self, last: u64) -> u64 {
        let format_bits = self.batch.sequence - self.batch_number();
        let highest_number = self.batch_number().max(last & COUNTER_MASK);
        format_bits + highest_number + 1
    }

    /// Returns the batch's sequence number without the format.
    pub(crate) fn batch_number(&self) -> u64 {
        self.batch.sequence & COUNTER_MASK
    }

    /// Returns this state with `format` in its sequence number.
    pub(crate) fn with_format(mut self, format: u32) -> Self {
        self.batch.sequence = (u64::from(format) << COUNTER_BITS) | self.batch_number();
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::AuthState;

    #[test]
    fn batch_follows_both_the_state_and_the_last_attempt() {
        let state = State::initial();
        let first = state.sequence_after(0);
        assert_eq!(first, 0x0600_0000_0000_0001);
        assert_eq!(state.sequence_after(first + 4), first + 5);
    }

    #[test]
    fn state_of_a_newer_format_is_refused_whatever_its_length() {
        let with_auth = AuthState {
            enabled: true,
            revision: 7,
        };
        for auth in [AuthState::default(), with_auth] {
            let state = State {
                auth,
                ..State::initial()
            };
            assert_eq!(State::decode(state.encode()), Ok(state));
            let newer = state.with_format(FORMAT + 1).encode();
            let longer = [&newer[..], &[0; 100]].concat().into();
            for record in [newer, longer] {
                assert_eq!(State::decode(record).map(drop), check_format(FORMAT + 1));
            }
        }
    }
}
