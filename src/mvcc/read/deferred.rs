//! Reads, expands and encodes the values of a large range response while it is sent, so that the
//! response is never in memory as a whole. Several batches are prepared at once, on other threads
//! than the connection's.

use super::encoding::{encode, item_len};
use crate::error::{Error, Result};
use crate::mvcc::cache::{Cache, Fill, Part};
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{Layout, Value, blob, lookup};
use crate::mvcc::offload::Threads;
use crate::pb::etcdserverpb::RangeResponse;
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, try_join_all};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

/// A response with more bytes of unread blobs than this is worth deferring. A smaller one is read
/// at once, which also caches its blobs. The limit is small in unit tests so that they reach it.
const DEFERRED_BYTES_MIN: usize = if cfg!(test) { 8 << 10 } else { 16 << 20 };
/// A batch ends with the item that brings its encoded size to this.
const BATCH_BYTES: usize = if cfg!(test) { 4 << 10 } else { 256 << 10 };
/// No further batch is started while those in progress have this size.
pub(crate) const AHEAD_BYTES: usize = 6 * BATCH_BYTES;
/// How long a response keeps its view, which stops a local store from freeing disk space.
/// Afterwards, the response fails if a compaction deletes a value that it has not sent yet.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);
/// The number of new views in a row that may expire before a batch has been read.
const VIEWS_MAX: usize = 10;

/// Returns the sizes of the values of `items` that are not in memory, or are compressed.
pub fn unread_sizes(items: &[Item]) -> impl Iterator<Item = usize> {
    let values = items.iter().map(|(_, current)| &current.value);
    let unread = values.filter(|value| value.bytes().is_none());
    unread.map(|value| value.len_bytes() as usize)
}

/// Returns the memory that the blobs of `items` take if they are read while the response is sent,
/// or `None` if they should be read at once. Blobs that are read at once may take `bytes_max`.
pub fn memory_if_worthwhile(items: &[Item], bytes_max: usize) -> Option<usize> {
    let bytes: usize = unread_sizes(items).sum();
    let deferred = batches_bytes(unread_sizes(items).max()?);
    (bytes > DEFERRED_BYTES_MIN.min(bytes_max)).then_some(deferred)
}

/// Returns the memory that it takes to encode `parts` in batches, or `None` if too few of their
/// values are compressed to be worth other threads.
pub(super) fn memory_to_expand(parts: &VecDeque<Part>) -> Option<usize> {
    let sizes = || parts.iter().flat_map(|part| unread_sizes(part.items()));
    let memory = batches_bytes(sizes().max()?);
    (sizes().sum::<usize>() > memory).then_some(memory)
}

/// Returns the most memory that the batches of a response take at once.
///
/// A batch can exceed [`BATCH_BYTES`] by its last value. The batches in progress can exceed
/// [`AHEAD_BYTES`] by one such batch, and one more is being sent. With values of up to 1 MiB, that
/// is 1.5 MiB + 2 * 1.25 MiB = 4 MiB.
fn batches_bytes(longest_value_bytes: usize) -> usize {
    AHEAD_BYTES + 2 * (BATCH_BYTES + longest_value_bytes)
}

/// The result of the task that encodes a batch.
type Encoding = Shared<BoxFuture<'static, Result<Bytes>>>;

/// The encoded items of one response, in order.
#[derive(Clone)]
pub(super) struct Batches {
    /// The source of the values that are not in memory, if there are any.
    source: Option<Arc<Source>>,
    /// The cache, which may keep the values that are expanded.
    cache: Arc<Cache>,
    threads: Threads,
    /// The items that belong to no batch yet.
    parts: VecDeque<Part>,
    /// The batches in progress, with their encoded sizes.
    started: VecDeque<(usize, Encoding)>,
    /// The batch to send next.
    pub(super) ready: Option<Bytes>,
}

/// Where the blobs of a range at one revision are read.
pub struct Source {
    store: Store,
    layout: Layout,
    revision: i64,
    /// The cache, which has the blobs of unchanged keys at any revision.
    cache: Fill,
    /// A view that has all the blobs, until it expires or is [`VIEW_AGE_MAX`] old.
    first: Mutex<Option<View>>,
    /// The view that has replaced `first`. It is kept only for a remote store.
    later: Mutex<Option<BlobView>>,
}

/// A view from which blobs are read.
#[derive(Clone)]
struct BlobView {
    view: View,
    /// The compacted revision in `view`, below which blobs may have been deleted. It is 0 for the
    /// first view of a response, which is known to have all the blobs.
    compacted: i64,
}

impl Source {
    /// Creates a source for the keys at `revision`, which `view` must have.
    pub fn new(store: Store, layout: Layout, revision: i64, view: View, cache: Fill) -> Arc<Self> {
        let source = Arc::new(Self {
            store,
            layout,
            revision,
            cache,
            first: Mutex::new(Some(view)),
            later: Mutex::new(None),
        });

        let weak_source = Arc::downgrade(&source);
        crate::runtime::task::spawn(async move {
            tokio::time::sleep(VIEW_AGE_MAX).await;
            if let Some(source) = weak_source.upgrade() {
                *source.first.lock() = None;
            }
        });
        source
    }

    /// Returns the view that is being kept, or else opens a new one.
    async fn view(&self) -> Result<BlobView> {
        let first = self
            .first
            .lock()
            .clone()
            .map(|view| BlobView { view, compacted: 0 });
        if let Some(kept_view) = first.or_else(|| self.later.lock().clone()) {
            return Ok(kept_view);
        }

        // A view of a local disk is cheap to open, and keeping it would stop the store from freeing
        // space. A view of a remote store costs a round trip, so later batches share it.
        let is_local = self.store.is_on_disk();
        let consistency = if is_local {
            Consistency::Serializable
        } else {
            Consistency::Linearizable
        };
        let (view, state) = lookup::open_view(&self.store, &self.layout, consistency).await?;
        let opened = BlobView {
            view,
            compacted: state.compacted,
        };
        if !is_local {
            *self.later.lock() = Some(opened.clone());
        }
        Ok(opened)
    }

    /// Loads the values of `items` that are not in memory.
    async fn load(&self, items: &mut [Item]) -> Result<()> {
        self.cache.take_blobs(items);
        if items.iter().all(|(_, item)| item.value.held().is_some()) {
            return Ok(());
        }

        for _ in 0..VIEWS_MAX {
            let BlobView { view, compacted } = self.view().await?;
            match self.load_in(&view, items).await {
                Err(Error::Store(StoreError::ViewExpired)) => {
                    (*self.first.lock(), *self.later.lock()) = (None, None);
                }
                // A blob is missing because a compaction has passed the revision being read.
                Err(Error::CorruptRecord { .. }) if self.revision < compacted => {
                    return Err(Error::Compacted);
                }
                read => return read,
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    async fn load_in(&self, view: &View, items: &mut [Item]) -> Result<()> {
        let values = items.iter_mut().map(|(_, item)| &mut item.value);
        blob::load(view, &self.layout, values).await?;

        // That call loads only short blobs. Read each of the others separately, which also reports
        // an error for any that are missing.
        let mut reads = Vec::new();
        for (_, current) in items {
            if let Value::Blob(unread) = current.value {
                reads.push(async move {
                    let bytes = blob::read(view, &self.layout, &unread).await?;
                    current.value = Value::Inline(bytes);
                    Ok(())
                });
            }
        }
        try_join_all(reads).await.map(drop)
    }
}

impl Batches {
    /// Prepares to encode the items of `parts` on `threads`.
    pub(super) fn new(
        source: Option<Arc<Source>>,
        cache: Arc<Cache>,
        threads: Threads,
        parts: VecDeque<Part>,
    ) -> Self {
        Self {
            source,
            cache,
            threads,
            parts,
            started: VecDeque::new(),
            ready: None,
        }
    }

    /// Takes items until their encoded size reaches `target_bytes`. Returns that size and the work
    /// of encoding them, or `None` if no item is left.
    fn next(&mut self, target_bytes: usize) -> Option<(usize, BoxFuture<'static, Result<Bytes>>)> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while bytes < target_bytes
            && let Some(part) = self.parts.front_mut()
        {
            let mut taken = part.clone();
            while bytes < target_bytes
                && let Some(item) = part.items().first()
            {
                bytes += item_len(item);
                part.from += 1;
            }
            taken.to = part.from;
            batch.push(taken);
            if part.items().is_empty() {
                self.parts.pop_front();
            }
        }
        if bytes == 0 {
            return None;
        }

        let source = self.source.clone();
        let cache = self.cache.clone();
        let work = async move {
            let mut items = Vec::from_iter(batch.iter().flat_map(Part::items).cloned());
            if let Some(source) = source {
                source.load(&mut items).await?;
            }
            cache.keep_expanded(&mut items)?;
            encode(&items, RangeResponse::default())
        };
        Some((bytes, work.boxed()))
    }

    fn start_more(&mut self) {
        while self.started.iter().map(|(bytes, _)| bytes).sum::<usize>() < AHEAD_BYTES
            && let Some((bytes, work)) = self.next(BATCH_BYTES)
        {
            let encoding = self.threads.run(work).boxed().shared();
            self.started.push_back((bytes, encoding));
        }
    }

    /// Waits until a batch is ready, or none is left.
    pub(super) fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<()>> {
        self.start_more();
        if self.ready.is_none()
            && let Some((_, encoding)) = self.started.front_mut()
        {
            let batch = ready!(encoding.poll_unpin(context));
            self.started.pop_front();
            self.ready = Some(batch?);
            self.start_more();
        }
        Poll::Ready(Ok(()))
    }

    /// Returns the next batch, no bytes while it is in progress, or `None` at the end. A caller
    /// that never calls [`poll_ready`](Self::poll_ready) gets batches of `target_bytes`, which are
    /// encoded on its own thread. The store's reads must then never suspend.
    pub(super) fn take(&mut self, target_bytes: usize) -> Result<Option<Bytes>> {
        if self.ready.is_some() || !self.started.is_empty() {
            return Ok(Some(self.ready.take().unwrap_or_default()));
        }
        let Some((_, work)) = self.next(target_bytes) else {
            return Ok(None);
        };
        work.now_or_never().ok_or(Error::Stopped)?.map(Some)
    }
}
