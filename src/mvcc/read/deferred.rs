//! Reads and expands the blobs of a large range response while it is sent, so that the response is
//! never in memory as a whole.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Layout, Value, blob, lookup};
use crate::mvcc::offload::Threads;
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

/// A response with more bytes of unread blobs than this is worth deferring. A smaller one is read at
/// once, which also caches its blobs. The limit is small in unit tests so that they reach it.
const DEFERRED_BYTES_MIN: usize = if cfg!(test) { 8 << 10 } else { 16 << 20 };
/// A batch of blobs ends with the one that brings it to this size.
const BATCH_BYTES: usize = if cfg!(test) { 4 << 10 } else { 1 << 20 };
/// How long a response keeps its view, which stops a local store from freeing disk space. Afterwards,
/// the response fails if a compaction deletes a value that it has not sent yet.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);
/// The number of new views in a row that may expire before a batch has been read.
const VIEWS_MAX: usize = 10;

/// Returns the sizes of the values of `items` that are not in memory, or are compressed.
pub fn unread_sizes(items: &[Item]) -> impl Iterator<Item = usize> {
    let values = items.iter().map(|(_, current)| &current.value);
    let unread = values.filter(|value| value.bytes().is_none());
    unread.map(|value| value.len_bytes() as usize)
}

/// Returns the memory that the blobs of `items` take if they are read while the response is sent, or
/// `None` if they should be read at once. They may take `bytes_max` at once.
pub fn memory_if_worthwhile(items: &[Item], bytes_max: usize) -> Option<usize> {
    let bytes: usize = unread_sizes(items).sum();
    // One batch is sent while the next is read.
    let deferred = 2 * (BATCH_BYTES + unread_sizes(items).max()?);
    (bytes > DEFERRED_BYTES_MIN.min(bytes_max)).then_some(deferred)
}

/// The values of one response that are not in memory, in order.
#[derive(Clone)]
pub struct DeferredBlobs {
    source: Arc<Source>,
    threads: Threads,
    items: Arc<Vec<Item>>,
    /// The index of the first item that belongs to no batch yet.
    next: usize,
    /// The rest of the current batch.
    loaded: VecDeque<Bytes>,
    /// The read of the next batch.
    loading: Option<Shared<BoxFuture<'static, Result<Vec<Bytes>>>>>,
}

/// Where the blobs of a range at one revision are read.
pub struct Source {
    store: Store,
    layout: Layout,
    revision: i64,
    /// A view that has all the blobs, until it expires or is [`VIEW_AGE_MAX`] old.
    first: Mutex<Option<View>>,
    /// A later view of a remote store, where opening one takes a round trip.
    later: Mutex<Option<(View, i64)>>,
}

impl Source {
    /// Creates a source for the keys at `revision`, which `view` must have.
    pub fn new(store: Store, layout: Layout, revision: i64, view: View) -> Arc<Self> {
        let source = Arc::new(Self {
            store,
            layout,
            revision,
            first: Mutex::new(Some(view)),
            later: Mutex::new(None),
        });
        let held = Arc::downgrade(&source);
        tokio::spawn(async move {
            tokio::time::sleep(VIEW_AGE_MAX).await;
            if let Some(source) = held.upgrade() {
                *source.first.lock() = None;
            }
        });
        source
    }

    /// Returns a view and its compacted revision, as far as it matters to this source.
    async fn view(&self) -> Result<(View, i64)> {
        let first = self.first.lock().clone().map(|view| (view, 0));
        if let Some(held) = first.or_else(|| self.later.lock().clone()) {
            return Ok(held);
        }
        let is_local = self.store.is_on_disk();
        let consistency = match is_local {
            true => Consistency::Serializable,
            false => Consistency::Linearizable,
        };
        let (view, state) = lookup::open_view(&self.store, &self.layout, consistency).await?;
        if !is_local {
            *self.later.lock() = Some((view.clone(), state.compacted));
        }
        Ok((view, state.compacted))
    }

    async fn read(self: Arc<Self>, mut values: Vec<Value>) -> Result<Vec<Bytes>> {
        for _ in 0..VIEWS_MAX {
            let (view, compacted) = self.view().await?;
            match blob::read_all(&view, &self.layout, &mut values).await {
                Err(Error::Store(StoreError::ViewExpired)) => {
                    (*self.first.lock(), *self.later.lock()) = (None, None);
                }
                Err(Error::CorruptRecord { .. }) if self.revision < compacted => {
                    return Err(Error::Compacted);
                }
                read => return read,
            }
        }
        Err(StoreError::ViewExpired.into())
    }
}

impl DeferredBlobs {
    /// Prepares to read the blobs of `items` on `threads`.
    pub fn new(source: Arc<Source>, threads: Threads, items: Arc<Vec<Item>>) -> Self {
        Self {
            source,
            threads,
            items,
            next: 0,
            loaded: VecDeque::new(),
            loading: None,
        }
    }

    fn next_batch(&mut self) -> Vec<Value> {
        let (mut values, mut bytes) = (Vec::new(), 0);
        while bytes < BATCH_BYTES
            && let Some((_, current)) = self.items.get(self.next)
        {
            self.next += 1;
            if current.value.bytes().is_none() {
                bytes += current.value.len_bytes() as usize;
                values.push(current.value.clone());
            }
        }
        values
    }

    /// Starts reading the next batch, unless that is under way or none is left.
    fn read_ahead(&mut self) {
        if self.loading.is_none() && self.next < self.items.len() {
            let read = self.source.clone().read(self.next_batch());
            self.loading = Some(self.threads.run(read).boxed().shared());
        }
    }

    /// Waits until [`take`](Self::take) has a value, or none is left.
    pub fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<()>> {
        self.read_ahead();
        while self.loaded.is_empty()
            && let Some(loading) = &mut self.loading
        {
            let batch = ready!(loading.poll_unpin(context));
            self.loading = None;
            self.loaded = batch?.into();
            self.read_ahead();
        }
        Poll::Ready(Ok(()))
    }

    /// Returns the next value, or `None` if its batch is being read. A caller that never calls
    /// [`poll_ready`](Self::poll_ready) gets every value, if the store's reads never suspend.
    pub fn take(&mut self) -> Result<Option<Bytes>> {
        if self.loaded.is_empty() && self.loading.is_none() {
            let read = self.source.clone().read(self.next_batch());
            self.loaded = read.now_or_never().unwrap_or(Err(Error::Stopped))?.into();
        }
        Ok(self.loaded.pop_front())
    }
}
