//! The record of a session, which shows which of a server's forwarded writes have been executed.
//!
//! It is stored among the writer records and begins like one, so every release removes it once it has
//! not been written for a day.

use super::records::{get_varint, put_varint};
use super::truncated;
use crate::error::Result;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::collections::BTreeMap;

/// The most requests that a record lists. Beyond that, it forgets the oldest.
const EXECUTED_MAX: usize = 1024;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SessionRecord {
    /// Nothing is known of the requests below this number, so none of them may be executed.
    pub(crate) oldest: u64,
    /// The executed requests by their numbers, each with its revision if the response follows from that.
    pub(crate) executed: BTreeMap<u64, Option<i64>>,
}

impl SessionRecord {
    /// Adds an executed request, and forgets those below `oldest`.
    pub(crate) fn add(&mut self, number: u64, revision: Option<i64>, oldest: u64) {
        self.executed.insert(number, revision);
        self.oldest = self.oldest.max(oldest);
        while let Some((&first, _)) = self.executed.first_key_value()
            && (first < self.oldest || self.executed.len() > EXECUTED_MAX)
        {
            self.executed.pop_first();
            self.oldest = self.oldest.max(first + 1);
        }
    }

    /// Encodes the record for subspace `w`.
    pub(crate) fn encode(&self, now_ms: i64) -> Bytes {
        // Each revision is stored as its distance below this number, so that 0 can mean none.
        let revision_base = self.executed.values().flatten().max().unwrap_or(&0) + 1;
        let mut out = BytesMut::with_capacity(24 + 4 * self.executed.len());
        out.put_u64(self.oldest);
        out.put_i64(now_ms);
        out.put_i64(revision_base);
        for (number, revision) in &self.executed {
            put_varint(&mut out, number - self.oldest);
            put_varint(
                &mut out,
                revision.map_or(0, |revision| revision_base.abs_diff(revision)),
            );
        }
        out.freeze()
    }

    pub(crate) fn decode(mut record: Bytes) -> Result<Self> {
        if record.len() < 24 {
            return Err(truncated('w'));
        }
        let oldest = record.get_u64();
        let _written_ms = record.get_i64();
        let revision_base = record.get_i64();

        let mut executed = BTreeMap::new();
        while !record.is_empty() {
            let number = oldest.saturating_add(get_varint(&mut record, 'w')?);
            let distance = get_varint(&mut record, 'w')?;
            let revision = (distance > 0).then(|| revision_base.saturating_sub_unsigned(distance));
            executed.insert(number, revision);
        }
        Ok(Self { oldest, executed })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::keyspace::WriterRecord;

    #[test]
    fn stored_sample_decodes_and_ages_like_a_writer_record() {
        let sample = b"\0\0\0\0\0\0\0\x05\0\0\0\0\0\0\0\x63\0\0\0\0\0\0\0\x15\0\x01\x02\0";
        let (sample, mut record) = (Bytes::from_static(sample), SessionRecord::default());
        for (number, revision, oldest) in [(4, Some(19), 0), (7, None, 5), (5, Some(20), 4)] {
            record.add(number, revision, oldest);
        }
        assert_eq!(record.encode(99), sample);
        assert_eq!(SessionRecord::decode(sample.clone()), Ok(record));
        assert_eq!(WriterRecord::decode(sample).map(|it| it.written_ms), Ok(99));
    }

    #[test]
    fn full_record_rules_out_the_requests_that_it_forgets() {
        let mut record = SessionRecord::default();
        (1..=EXECUTED_MAX as u64 + 2).for_each(|number| record.add(number, None, 0));
        assert_eq!((record.oldest, record.executed.len()), (3, EXECUTED_MAX));
    }
}
