//! Reads the changes between two revisions from the history.

use crate::error::Result;
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, Change, Layout, Revision, blob, successor};
use crate::store::{Direction, PageLimit, View};
use bytes::Bytes;

/// The size of one store read, small enough to finish before the view expires even on a slow store.
const PAGE: PageLimit = PageLimit {
    items: 4096,
    bytes: 1 << 20,
};

/// The size of one read from a [distant](View::is_distant) store, which takes one round trip.
const DISTANT_PAGE: PageLimit = PageLimit {
    items: 16 * 1024,
    bytes: 1_500_000,
};

/// Returns the history key at which the changes after `revision` start.
pub fn after(layout: &Layout, revision: i64) -> Bytes {
    layout.history(Revision::first_of(revision + 1))
}

/// The size of one store read if the values are read as well. It is small in unit tests so that
/// views expire between pages.
const VALUES_PAGE: PageLimit = PageLimit {
    items: if cfg!(test) { 10 } else { 1000 },
    ..PAGE
};

/// The size of one store read in a search. It is small, so that the search reads little beyond its
/// result, where the store may be corrupt.
const SEARCH_PAGE: PageLimit = PageLimit { items: 256, ..PAGE };

/// Changes in revision order, and the start of the next page, if any.
pub type Page = (Vec<(Revision, Change)>, Option<Bytes>);

/// Returns a page of changes from `start` through revision `until`. Blobs are not read.
pub async fn page(view: &View, layout: &Layout, start: &Bytes, until: i64) -> Result<Page> {
    scan(view, layout, start, until, unless_distant(view, PAGE)).await
}

/// Like [`page`], for a reader that passes the whole page through [`take_loaded`].
pub(crate) async fn page_to_load(
    view: &View,
    layout: &Layout,
    start: &Bytes,
    until: i64,
) -> Result<Page> {
    scan(
        view,
        layout,
        start,
        until,
        unless_distant(view, VALUES_PAGE),
    )
    .await
}

/// Returns `usual`, or the larger page of a distant store.
pub(crate) fn unless_distant(view: &View, usual: PageLimit) -> PageLimit {
    if view.is_distant() {
        DISTANT_PAGE
    } else {
        usual
    }
}

/// Like [`page`], and loads the short blobs of the changes.
pub async fn page_with_values(
    view: &View,
    layout: &Layout,
    start: &Bytes,
    until: i64,
) -> Result<Page> {
    let (mut changes, next) = scan(view, layout, start, until, VALUES_PAGE).await?;
    let loaded = take_loaded(view, layout, &mut changes, blob::LOAD_BYTES).await?;
    // The page ends early if its blobs are too large to load at once.
    let first_left = changes.first().map(|(at, _)| layout.history(*at));
    Ok((loaded, first_left.or(next)))
}

/// Removes the first `changes` whose short blobs fit into `bytes_max`, and returns them with those
/// blobs loaded. `bytes_max` must be at least [`blob::LOAD_BYTES`].
pub(crate) async fn take_loaded(
    view: &View,
    layout: &Layout,
    changes: &mut Vec<(Revision, Change)>,
    bytes_max: usize,
) -> Result<Vec<(Revision, Change)>> {
    let puts = changes.iter().map(|(_, change)| change.put.as_ref());
    let count = blob::loaded_at_once(puts.map(|put| put.map(|put| &put.value)), bytes_max);
    let rest = changes.split_off(count);
    let mut taken = std::mem::replace(changes, rest);

    let values = taken
        .iter_mut()
        .filter_map(|(_, change)| change.value_mut());
    let loading = blob::load(view, layout, values);
    loading.await?;
    Ok(taken)
}

async fn scan(
    view: &View,
    layout: &Layout,
    start: &Bytes,
    until: i64,
    limit: PageLimit,
) -> Result<Page> {
    let end = after(layout, until);
    if *start >= end {
        return Ok((Vec::new(), None));
    }

    let page = view.scan(start, &end, limit, Direction::Forward).await?;
    let next = match page.items.last() {
        Some((key, _)) if page.more => Some(successor(key)),
        _ => None,
    };
    let change = |(key, record): (Bytes, Bytes)| decode(layout, &key, record);
    let changes: Result<Vec<_>> = page.items.into_iter().map(change).collect();
    Ok((changes?, next))
}

/// Returns the last change of `key` up to revision `until`. This may read the whole history.
pub async fn last_of(
    view: &View,
    layout: &Layout,
    key: &[u8],
    until: i64,
) -> Result<Option<Change>> {
    let (start, _) = layout.subspace(b'h');
    let mut end = after(layout, until);
    loop {
        let page = view
            .scan(&start, &end, SEARCH_PAGE, Direction::Backward)
            .await?;
        for (store_key, record) in page.items {
            let (_, change) = decode(layout, &store_key, record)?;
            if change.key == key {
                return Ok(Some(change));
            }
            end = store_key;
        }
        if !page.more {
            return Ok(None);
        }
        // Reads from a local disk never suspend, so let the caller's timeout take effect.
        tokio::task::yield_now().await;
    }
}

/// Returns the total length of the values of the last changes up to revision `until`, and the bytes
/// that they are stored in. A long blob counts with its first chunk.
pub(crate) async fn last_value_sizes(
    view: &View,
    layout: &Layout,
    until: i64,
) -> Result<(u64, u64)> {
    let (start, _) = layout.subspace(b'h');
    let end = after(layout, until);
    let page = view.scan(&start, &end, SEARCH_PAGE, Direction::Backward);

    let mut chunk_keys = Vec::new();
    let mut inline_bytes = 0;
    let mut blob_bytes = 0;
    for (key, record) in page.await?.items {
        let (_, change) = decode(layout, &key, record)?;
        inline_bytes += change.value_bytes() as u64;
        if let Some(blob) = change.put.and_then(|put| put.value.blob()) {
            chunk_keys.push(layout.blob(blob.id, 0));
            blob_bytes += blob.len_bytes.min(BLOB_CHUNK_BYTES as u64);
        }
        if blob_bytes >= PAGE.bytes as u64 {
            break;
        }
    }

    let chunks = view.get_many(&chunk_keys).await?.into_iter().flatten();
    let stored_bytes: u64 = chunks.map(|chunk| chunk.len() as u64).sum();
    Ok((inline_bytes + blob_bytes, inline_bytes + stored_bytes))
}

/// Decodes a history key and its record into a revision and a change.
pub fn decode(layout: &Layout, key: &Bytes, record: Bytes) -> Result<(Revision, Change)> {
    let revision = layout.history_revision(key)?;
    Ok((revision, Change::decode(revision, record)?))
}
