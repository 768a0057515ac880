//! The value of a marker, which records that a write has been applied.
//!
//! It has three fields, separated by spaces: the timestamp, the fingerprint and the start of the
//! write's first key. Release 0.8.0 stores at most the first two, and ignores the third. A missing
//! field counts as empty, and every key starts with the empty string. So a marker of that release
//! may belong to any partition, and moves with each of them.

use super::layout::{Range, data_key, number_text, parse_number};
use bytes::Bytes;

/// How much of a key a receipt holds.
const KEY_PREFIX_BYTES_MAX: usize = 256;

/// What a marker says about its write.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Receipt<'a> {
    /// The timestamp that a retry reports, or 0 if the write has none.
    pub(super) timestamp: u64,
    /// A hash of the write, if it has an idempotency key.
    pub(super) fingerprint: &'a [u8],
    /// The start of the write's first user key. A retry goes to the partition of that key.
    key_prefix: &'a [u8],
}

impl<'a> Receipt<'a> {
    pub(super) fn new(timestamp: u64, fingerprint: &'a [u8], first_key: &'a [u8]) -> Self {
        Self {
            timestamp,
            fingerprint,
            key_prefix: &first_key[..first_key.len().min(KEY_PREFIX_BYTES_MAX)],
        }
    }

    pub(super) fn decode(value: &'a [u8]) -> Self {
        let mut fields = value.splitn(3, |byte| *byte == b' ');
        Self {
            timestamp: fields.next().and_then(parse_number).unwrap_or(0),
            fingerprint: fields.next().unwrap_or_default(),
            key_prefix: fields.next().unwrap_or_default(),
        }
    }

    pub(super) fn encode(&self) -> Bytes {
        let timestamp = match self.timestamp {
            0 => String::new(),
            timestamp => number_text(timestamp),
        };
        let fields = [timestamp.as_bytes(), self.fingerprint, self.key_prefix];
        fields.join(&b' ').into()
    }

    /// Returns whether the write's first key may lie in a range of storage keys.
    pub(super) fn may_be_in(&self, (start, end): &Range) -> bool {
        let prefix = data_key(self.key_prefix);
        let reaches_start = prefix >= *start || start.starts_with(&prefix);
        reaches_start && prefix < *end
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shard::layout::data_range;

    #[test]
    fn stored_receipts_are_read() {
        let samples: [(&[u8], _); 5] = [
            // Release 0.8.0 has stored the first three.
            (b"", Receipt::new(0, b"", b"")),
            (b"00000000000000ff", Receipt::new(255, b"", b"")),
            (b"0000000000000000 4a", Receipt::new(0, b"4a", b"")),
            (b"  a b", Receipt::new(0, b"", b"a b")),
            (b"00000000000000ff 4a k", Receipt::new(255, b"4a", b"k")),
        ];
        for (stored, receipt) in &samples {
            assert_eq!(Receipt::decode(stored), *receipt);
        }
        for (stored, receipt) in &samples[3..] {
            assert_eq!(receipt.encode(), *stored);
        }
    }

    #[test]
    fn receipt_belongs_to_every_range_that_may_have_its_key() {
        let long_key = [b'k'; 2 * KEY_PREFIX_BYTES_MAX];
        let is_in = |key: &[u8], start: &[u8], end: &[u8]| {
            Receipt::new(0, b"", key).may_be_in(&data_range(start, Some(end)))
        };
        assert!(is_in(b"c", b"c", b"m") && is_in(b"", b"c", b"m"));
        assert!(!is_in(b"bz", b"c", b"m") && !is_in(b"m", b"c", b"m"));
        assert!(is_in(&long_key, &long_key, b"m") && !is_in(&long_key, b"l", b"m"));
    }
}
