//! The one way to read: a consistent snapshot, by key or page by page.

#[cfg(test)]
use super::testing::faulty;
use super::{Op, StoreError, fdb, local, memory};
use bytes::Bytes;

/// How fresh a view must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consistency {
    /// Sees every write acknowledged before the call.
    Linearizable,
    /// May lag behind; needs no quorum.
    Serializable,
}

/// The bound of one page of a scan; at least one item is returned when there is one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageLimit {
    /// At most this many items.
    pub items: usize,
    /// Stop after the item that reaches this many bytes of keys and values.
    pub bytes: usize,
}

/// The direction of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// Ascending keys; continue after the last key.
    Forward,
    /// Descending keys; continue below the last key.
    Backward,
}

/// One page of a scan.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Page {
    /// Keys and values in scan order.
    pub items: Vec<(Bytes, Bytes)>,
    /// There are further items in the range behind the last one.
    pub more: bool,
}

/// One page of the items of a range, which come in the order of their keys.
pub(super) fn page(
    items: impl DoubleEndedIterator<Item = Result<(Bytes, Bytes), StoreError>>,
    limit: PageLimit,
    direction: Direction,
) -> Result<Page, StoreError> {
    match direction {
        Direction::Forward => collect(items, limit),
        Direction::Backward => collect(items.rev(), limit),
    }
}

pub(super) fn collect(
    mut items: impl Iterator<Item = Result<(Bytes, Bytes), StoreError>>,
    limit: PageLimit,
) -> Result<Page, StoreError> {
    let mut page = Page::default();
    let mut bytes = 0;
    for item in items.by_ref() {
        let (key, value) = item?;
        bytes += key.len() + value.len();
        page.items.push((key, value));
        if page.items.len() >= limit.items || bytes >= limit.bytes {
            break;
        }
    }
    page.more = items.next().transpose()?.is_some();
    Ok(page)
}

/// A consistent snapshot of the store.
#[derive(Clone)]
pub enum View {
    /// Of a [`memory::Memory`].
    Memory(memory::MemoryView),
    /// Of a [`local::Local`].
    Local(local::LocalView),
    /// Of a [`fdb::Fdb`].
    Fdb(fdb::FdbView),
    /// A view that fails on purpose.
    #[cfg(test)]
    Faulty(Box<faulty::FaultyView>),
}

impl View {
    /// The value of a key.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        match self {
            View::Memory(view) => Ok(view.get(key)),
            View::Local(view) => view.get(key),
            View::Fdb(view) => view.get(key).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.get(key)).await,
        }
    }

    /// The values of many keys, in the order asked for; asked of the store all at once.
    pub async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        match self {
            View::Memory(view) => Ok(keys.iter().map(|key| view.get(key)).collect()),
            View::Local(view) => keys.iter().map(|key| view.get(key)).collect(),
            View::Fdb(view) => view.get_many(keys).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.get_many(keys)).await,
        }
    }

    /// One page of the keys in `[start, end)`.
    pub async fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        match self {
            View::Memory(view) => view.scan(start, end, limit, direction),
            View::Local(view) => view.scan(start, end, limit, direction),
            View::Fdb(view) => view.scan(start, end, limit, direction).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.scan(start, end, limit, direction)).await,
        }
    }

    /// What one read of the store brings of a page of the keys in `[start, end)`, none of them
    /// [appended](super::APPENDED_SUBSPACE): one at least when there is one. There may be no more where it says so.
    pub async fn scan_once(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
    ) -> Result<Page, StoreError> {
        match self {
            View::Fdb(view) => view.scan_once(start, end, limit).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.scan_once(start, end, limit)).await,
            View::Memory(_) | View::Local(_) => {
                self.scan(start, end, limit, Direction::Forward).await
            }
        }
    }

    /// The changes that clear [appended](super::APPENDED_SUBSPACE) keys. Those in `[start, end)` stand as they
    /// were appended; no others do, for they were within such a range before, and that was applied.
    pub async fn prune(
        &self,
        start: &[u8],
        end: &[u8],
        keys: Vec<Bytes>,
    ) -> Result<Vec<Op>, StoreError> {
        match self {
            View::Fdb(view) => view.prune(start, end, keys).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.prune(start, end, keys)).await,
            View::Memory(_) | View::Local(_) => Ok(keys.into_iter().map(Op::Clear).collect()),
        }
    }
}
