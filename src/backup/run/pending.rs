//! What a backup has read but not yet put in a segment.

use crate::backup::Time;
use crate::backup::segment::{Base, Header, Mark};

/// A segment is written early once its records have this size.
const SEGMENT_BYTES: usize = 4 << 20;
/// The backup stops reading at this size, and later catches up from the source's history.
const BYTES_MAX: usize = 32 << 20;
/// Above this number of marks, every second one is dropped, which makes the times coarser.
const MARKS_MAX: usize = 4096;

pub(super) struct Pending {
    pub(super) records: Vec<u8>,
    /// The values for the next header.
    pub(super) revision: i64,
    pub(super) fingerprint: Option<String>,
    pub(super) auth: (bool, u64),
    pub(super) raft_index: u64,
    /// These wait until the log has their revisions.
    pub(super) base: Option<Base>,
    marks: Vec<Mark>,
}

impl Pending {
    pub(super) fn after(last: &Header) -> Self {
        Self {
            records: Vec::new(),
            revision: last.revision,
            fingerprint: last.fingerprint.clone(),
            auth: last.auth,
            raft_index: last.raft_index,
            base: None,
            marks: Vec::new(),
        }
    }

    pub(super) fn fills_segment(&self) -> bool {
        self.records.len() >= SEGMENT_BYTES
    }

    pub(super) fn is_full(&self) -> bool {
        self.records.len() >= BYTES_MAX
    }

    /// Returns whether the next segment would say more than that time has passed.
    pub(super) fn has_news(&self) -> bool {
        !self.records.is_empty() || self.base.is_some()
    }

    /// Notes that the source was at `revision` at `time`.
    pub(super) fn mark(&mut self, revision: i64, time: Time) {
        // Marks of revisions without events are taken back.
        while self.marks.pop_if(|last| last.revision > revision).is_some() {}
        match self.marks.last_mut() {
            Some(last) if last.revision == revision => last.to = time,
            _ => self.marks.push(Mark {
                revision,
                from: time,
                to: time,
            }),
        }
        if self.marks.len() > MARKS_MAX {
            self.marks = self.marks.iter().copied().step_by(2).collect();
        }
    }

    /// Returns the header and the records of the segment after `last`.
    pub(super) fn take(&mut self, last: &Header) -> (Header, Vec<u8>) {
        let reached = self
            .marks
            .partition_point(|mark| mark.revision <= self.revision);
        let marks = Vec::from_iter(self.marks.drain(..reached));
        let time = marks.last().map_or(last.time, |mark| mark.to);
        let header = Header {
            number: last.number + 1,
            previous: last.hash.clone(),
            timeline: last.timeline.clone(),
            revision: self.revision,
            time,
            fingerprint: self.fingerprint.clone(),
            auth: self.auth,
            raft_index: self.raft_index,
            logged_bytes: last.logged_bytes + self.records.len() as u64,
            marks,
            base: self
                .base
                .take_if(|base| base.revision <= self.revision && base.time <= time),
            ..Header::default()
        };
        (header, std::mem::take(&mut self.records))
    }
}
