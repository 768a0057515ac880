//! Consistent snapshots, read by key or in pages.

#[cfg(test)]
use super::testing::faulty;
use super::{Op, StoreError, fdb, local, memory};
use bytes::Bytes;
use futures_util::future::BoxFuture;

/// How fresh a view must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consistency {
    /// Sees every write acknowledged before the call.
    Linearizable,
    /// May be stale, but needs no quorum.
    Serializable,
}

/// Whose data a Raft member shows while its own copy is behind what it has read from other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replica {
    /// Any copy that is as new as all earlier views. Clients and writes need this, so a view fails if
    /// there is no such copy.
    Current,
    /// Like `Current`, for a large read. It waits longer for the member's own copy, to spare the link.
    Near,
    /// Like `Current`, with views that [outlast hung reads](View::outlast_hung_reads).
    Lasting,
    /// Such a copy if there is one, and otherwise the member's own. This serves an operator, who needs
    /// a status and a snapshot most when the other members are lost.
    Available,
    /// The member's own copy, for checks of that copy. A serializable view never waits.
    Own,
}

/// The limits of one page of a scan. A page has at least one item unless the range is empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageLimit {
    /// Maximum number of items.
    pub items: usize,
    /// The page ends with the item that brings the size of its keys and values to this many bytes.
    pub bytes: usize,
}

/// The direction of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// Ascending key order. The next page starts after the last key.
    Forward,
    /// Descending key order. The next page starts below the last key.
    Backward,
}

/// One page of a scan.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Page {
    /// Keys and values in scan order.
    pub items: Vec<(Bytes, Bytes)>,
    /// Whether the range has more items after the last one.
    pub more: bool,
}

/// Returns one page of `items`, which must be sorted by key.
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

/// Returns one page of `items`, which are already in scan order.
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

/// A view of the state of another Raft member.
pub(crate) trait RemoteView: Send + Sync {
    fn get_many(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Bytes>>, StoreError>>;

    fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> BoxFuture<'_, Result<Page, StoreError>>;

    /// Keeps the view while its member responds, even if new views are opened elsewhere.
    fn outlast_hung_reads(&self) {}
}

/// A consistent snapshot of the store.
#[derive(Clone)]
pub enum View {
    /// A view of a [`memory::Memory`].
    Memory(memory::MemoryView),
    /// A view of a [`local::Local`].
    Local(local::LocalView),
    /// A view of an [`fdb::Fdb`].
    Fdb(fdb::FdbView),
    /// A view that injects faults.
    #[cfg(test)]
    Faulty(Box<faulty::FaultyView>),
}

impl View {
    /// Makes the view of a member's copy wait for a disk that hangs, instead of expiring. A read
    /// that cannot restart needs this, because a new view may lack what has been compacted since.
    pub(crate) fn outlast_hung_reads(&mut self) {
        if let View::Local(view) = self {
            view.outlast_hung_reads();
        }
    }

    /// Returns whether the store reads the records of a range in order to clear it.
    pub(crate) fn reads_cleared_ranges(&self) -> bool {
        matches!(self, View::Local(_))
    }

    /// Returns whether every read is a round trip to another system, so that bulk work should make
    /// few and large ones.
    pub(crate) fn is_distant(&self) -> bool {
        matches!(self, View::Fdb(_))
    }

    /// Returns the view of another Raft member that this one stands for, if any.
    pub(crate) fn remote(&self) -> Option<&dyn RemoteView> {
        match self {
            View::Local(view) => view.remote(),
            _ => None,
        }
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the store cannot be read.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        if let Some(view) = self.remote() {
            let values = view.get_many(vec![Bytes::copy_from_slice(key)]);
            return values.await?.pop().ok_or(StoreError::ViewExpired);
        }
        match self {
            View::Memory(view) => Ok(view.get(key)),
            View::Local(view) => view.read_one(key).await,
            View::Fdb(view) => view.get(key).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.get(key)).await,
        }
    }

    /// Returns the values of `keys` in the same order. The reads are issued concurrently.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the store cannot be read.
    pub async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, StoreError> {
        if let Some(view) = self.remote() {
            return view.get_many(keys.to_vec()).await;
        }
        match self {
            View::Memory(view) => Ok(keys.iter().map(|key| view.get(key)).collect()),
            View::Local(view) => view.read_many(keys).await,
            View::Fdb(view) => view.get_many(keys).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.get_many(keys)).await,
        }
    }

    /// Like [`get_many`](Self::get_many), for keys that are written only once. A view of another member
    /// takes them from the own copy if it can, so it may return a value that has been deleted.
    pub(crate) async fn get_immutable(
        &self,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, StoreError> {
        let own_values = match self {
            View::Local(view) if view.remote().is_some() => Box::pin(view.read_own(keys)).await,
            _ => None,
        };
        let Some(mut values) = own_values else {
            return self.get_many(keys).await;
        };

        // Read the keys that the own copy lacks from the other member.
        let pairs = keys.iter().cloned().zip(&mut values);
        let (missing, slots): (Vec<_>, Vec<_>) = pairs.filter(|(_, value)| value.is_none()).unzip();
        for (slot, value) in slots.into_iter().zip(self.get_many(&missing).await?) {
            *slot = value;
        }
        Ok(values)
    }

    /// Returns one page of the keys in `[start, end)`.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the store cannot be read.
    pub async fn scan(
        &self,
        start: &[u8],
        end: &[u8],
        limit: PageLimit,
        direction: Direction,
    ) -> Result<Page, StoreError> {
        if let Some(view) = self.remote() {
            return view.scan(start, end, limit, direction).await;
        }
        match self {
            View::Memory(view) => view.scan(start, end, limit, direction),
            View::Local(view) => view.read_page(start, end, limit, direction).await,
            View::Fdb(view) => view.scan(start, end, limit, direction).await,
            #[cfg(test)]
            View::Faulty(view) => Box::pin(view.scan(start, end, limit, direction)).await,
        }
    }

    /// Returns as much of a page of `[start, end)` as a single store read yields, which is at least
    /// one item unless the range is empty.
    ///
    /// The range must not contain [appended](super::APPENDED_SUBSPACE) keys. [`Page::more`] may be
    /// set even though no items remain.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the store cannot be read.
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

    /// Returns the operations that delete the given [appended](super::APPENDED_SUBSPACE) keys.
    ///
    /// Keys in `[start, end)` must still be stored as they were appended. Any other key must have
    /// been in the range of an earlier call whose operations were applied.
    ///
    /// # Errors
    ///
    /// Fails if the view has expired or the store cannot be read.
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
