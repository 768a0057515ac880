//! Stores packs in memory, so that the code for them runs without FoundationDB.

use crate::store::memory::MemoryView;
use crate::store::packs::Appended;
use crate::store::packs::read::{ReadRecords, Records, Span};
use crate::store::{Direction, Page, PageLimit, StoreError, directory};

/// The most records of one read. It is small, so that most ranges need several.
const RECORDS_MAX: usize = 7;

/// Returns the appended keys of the instance that contains `key`.
pub(super) fn appended(key: &[u8]) -> Option<Appended> {
    let ([prefix @ .., _], _) = directory::appended(key)?;
    Some(Appended::new(&prefix))
}

impl Records for Page {
    fn pairs(&self) -> impl DoubleEndedIterator<Item = (&[u8], &[u8])> {
        self.items.iter().map(|(key, value)| (&key[..], &value[..]))
    }

    fn has_more(&self) -> bool {
        self.more
    }
}

impl ReadRecords for MemoryView {
    type Records = Page;

    async fn read(
        &self,
        span: &Span,
        limit: usize,
        bytes: usize,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        let one = PageLimit { items: 1, bytes };
        let next = self.scan(&span.end, &[u8::MAX], one, Direction::Forward)?;
        let end = match next.items.first() {
            Some((key, _)) if span.includes_next => [key, &b"\0"[..]].concat(),
            _ => span.end.clone(),
        };

        let items = limit.min(RECORDS_MAX);
        self.scan(&span.start, &end, PageLimit { items, bytes }, direction)
    }
}
