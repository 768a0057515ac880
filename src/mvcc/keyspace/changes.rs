//! Reads the changes between two revisions from the history.

use crate::error::Result;
use crate::mvcc::keyspace::{Change, Layout, Revision, successor};
use crate::store::{Direction, PageLimit, View};
use bytes::Bytes;

/// The size of one store read, small enough to finish before the view expires even on a slow store.
const PAGE: PageLimit = PageLimit {
    items: 4096,
    bytes: 1 << 20,
};

/// Returns the history key at which the changes after `revision` start.
pub fn after(layout: &Layout, revision: i64) -> Bytes {
    layout.history(Revision::first_of(revision + 1))
}

/// Returns a page of changes from `start` through revision `until`, and the start of the next page,
/// if any.
pub async fn page(
    view: &View,
    layout: &Layout,
    start: &Bytes,
    until: i64,
) -> Result<(Vec<(Revision, Change)>, Option<Bytes>)> {
    let end = after(layout, until);
    if *start >= end {
        return Ok((Vec::new(), None));
    }
    let page = view.scan(start, &end, PAGE, Direction::Forward).await?;
    let next = page.items.last().filter(|_| page.more);
    let next = next.map(|(key, _)| successor(key));
    let change = |(key, record): (Bytes, Bytes)| decode(layout, &key, record);
    let changes: Result<Vec<_>> = page.items.into_iter().map(change).collect();
    Ok((changes?, next))
}

/// Decodes a history key and its record into a revision and a change.
pub fn decode(layout: &Layout, key: &Bytes, record: Bytes) -> Result<(Revision, Change)> {
    let revision = layout.history_revision(key)?;
    Ok((revision, Change::decode(revision, record)?))
}
