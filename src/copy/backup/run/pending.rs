//! What a backup has read but not yet put in a segment.

use crate::copy::backup::segment::{Base, Header, Mark};

/// The backup stops reading at this size, and later catches up from the source's history.
const BYTES_MAX: usize = 32 << 20;
/// Above this number of marks, every second one is dropped, which makes the times coarser.
const MARKS_MAX: usize = 4096;

#[derive(Default)]
pub(super) struct Pending {
    pub(super) records: Vec<u8>,
    /// The timeline, revision, fingerprint, auth state and Raft index of the next header.
    pub(super) next: Header,
    /// A new base. Like each of the marks, it waits until the log has its revision.
    pub(super) base: Option<Base>,
    /// When the source was seen at which revision, in ascending order.
    marks: Vec<Mark>,
}

impl Pending {
    pub(super) fn after(last: &Header) -> Self {
        Self {
            next: last.clone(),
            ..Self::default()
        }
    }

    pub(super) fn is_full(&self) -> bool {
        self.records.len() >= BYTES_MAX
    }

    /// Adds a mark, or extends the last one if that has the same revision.
    pub(super) fn mark(&mut self, mark: Mark) {
        let revision = mark.revision;
        // kine can report a revision that has no events. The reader then marks a lower revision,
        // which replaces the marks of the higher ones.
        while self.marks.pop_if(|last| last.revision > revision).is_some() {}
        match self.marks.last_mut() {
            Some(last) if last.revision == revision => last.to = mark.to,
            _ => self.marks.push(mark),
        }

        if self.marks.len() > MARKS_MAX {
            self.marks = self.marks.iter().copied().step_by(2).collect();
        }
    }

    /// Returns the header and the records of the segment after `last`.
    pub(super) fn take(&mut self, last: &Header, is_final: bool) -> (Header, Vec<u8>) {
        // Marks and a base that are ahead of the received changes stay for a later segment.
        let revision = self.next.revision;
        let reached_marks = self.marks.partition_point(|mark| mark.revision <= revision);
        let marks = Vec::from_iter(self.marks.drain(..reached_marks));
        let time = marks.last().map_or(last.time, |mark| mark.to);

        let is_reached = |base: &mut Base| base.revision <= revision && base.time <= time;
        let header = Header {
            number: last.number + 1,
            previous: last.hash.clone(),
            time,
            logged_bytes: last.logged_bytes + self.records.len() as u64,
            is_final,
            marks,
            base: self.base.take_if(is_reached),
            ..self.next.clone()
        };
        (header, std::mem::take(&mut self.records))
    }
}
