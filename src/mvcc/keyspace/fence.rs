//! The format number in the state record, which every read and every write checks (ADR 39).
//!
//! The number occupies the highest bits of the batch's sequence number. A batch takes a higher
//! sequence number than its predecessor, so every later state inherits the format.
//!
//! For example, the sequence number `0x0600_0000_0000_002a` is batch 42 in format 6.

use super::{COMPRESSED_FORMAT, State};
use crate::error::{Error, Result};
use crate::store::BatchId;
use crate::store::version::VERSION;

/// The number of low bits of a sequence number that count batches.
const COUNTER_BITS: u32 = 56;
const COUNTER_MASK: u64 = (1 << COUNTER_BITS) - 1;

/// Returns the format in a sequence number, or `None` before
/// [`FENCED_FORMAT`](super::FENCED_FORMAT).
pub(super) fn format_of(sequence: u64) -> Option<u32> {
    Some((sequence >> COUNTER_BITS) as u32).filter(|format| *format > 0)
}

/// Rejects a format that this build does not support.
pub(crate) fn check_format(found: u32) -> Result<()> {
    if found > VERSION {
        return Err(Error::NewerFormat {
            found,
            supported: VERSION,
        });
    }
    Ok(())
}

impl State {
    /// Returns the format that a server must support to read this state, if the state names one.
    pub(crate) fn fenced_format(&self) -> Option<u32> {
        format_of(self.batch.sequence)
    }

    /// Returns the state before the first write. Its format allows compressed values if
    /// `compresses`.
    pub(crate) fn initial(compresses: bool) -> Self {
        let format = if compresses { COMPRESSED_FORMAT } else { 0 };
        let sequence = u64::from(format) << COUNTER_BITS;
        Self::new(BatchId {
            sequence,
            ..BatchId::NOBODY
        })
    }

    /// Returns whether the keyspace's format allows compressed values.
    pub(crate) fn compresses(&self) -> bool {
        self.fenced_format() >= Some(COMPRESSED_FORMAT)
    }

    /// Returns the sequence number of a batch that follows this state and the writer's own `last`
    /// attempt. The batch has this state's format, even if that attempt would have raised it.
    pub(crate) fn sequence_after(&self, last: u64) -> u64 {
        let format_bits = self.batch.sequence - self.batch_number();
        let highest_number = self.batch_number().max(last & COUNTER_MASK);
        format_bits + highest_number + 1
    }

    /// Returns the batch's sequence number without the format.
    pub(crate) fn batch_number(&self) -> u64 {
        self.batch.sequence & COUNTER_MASK
    }

    /// Returns the state after a batch of `writer` that only raises the format.
    pub(crate) fn with_format(&self, format: u32, writer: u64) -> Self {
        let sequence = (u64::from(format) << COUNTER_BITS) | (self.batch_number() + 1);
        Self {
            batch: BatchId { writer, sequence },
            ..*self
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::{AuthState, FENCED_FORMAT};

    #[test]
    fn failed_attempt_does_not_raise_the_format_of_the_next() {
        let before = State::initial(false);
        let failed = before.with_format(COMPRESSED_FORMAT, 9);
        assert_eq!(before.sequence_after(failed.batch.sequence), 2);
        assert_eq!(failed.sequence_after(5), failed.batch.sequence + 5);
    }

    #[test]
    fn older_servers_cannot_decode_a_fenced_state() {
        let with_auth = AuthState {
            enabled: true,
            revision: 7,
        };
        for auth in [AuthState::default(), with_auth] {
            let before = State {
                auth,
                ..State::new(BatchId::NOBODY)
            };
            let fenced = before.with_format(FENCED_FORMAT, 9);
            assert_eq!(State::decode(fenced.encode()), Ok(fenced));
            assert_eq!((fenced.batch_number(), fenced.lacks(&before)), (1, false));
            // Servers that announce no version accept only these lengths.
            assert!(![33, 41].contains(&fenced.encode().len()));
            let newer = before.with_format(VERSION + 1, 9).encode();
            let longer = [&newer[..], &[0; 100]].concat().into();
            for record in [newer, longer] {
                assert_eq!(State::decode(record).map(drop), check_format(VERSION + 1));
            }
        }
    }
}
