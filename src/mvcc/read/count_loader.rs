//! Loads missing items and key counts from the store into the cache.
//!
//! A range response reports how many keys the whole range has, even if it returns only a few. To
//! avoid a scan for each request, the cache divides the keyspace into *buckets* and keeps the
//! number of keys in each. A bucket has to be scanned once, either for a request that needs it or
//! by the background task, which also warms the cache.
//!
//! Scanning all keys after every start would be slow, so the leader regularly stores its counts as
//! a *checkpoint*. A server that lacks counts loads the checkpoint and replays the history after
//! it.

use crate::error::{Error, Result};
use crate::mvcc::cache::{Cache, Fill};
use crate::mvcc::count::scans::Scans;
use crate::mvcc::count::{Count, Counts, checkpoint};
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup::Item;
use crate::mvcc::keyspace::{KeyRange, changes, lookup};
use crate::mvcc::publish::Publisher;
use crate::mvcc::publish::tailer::Tailer;
use crate::mvcc::read::Cursor;
use crate::store::{Consistency, StoreError};
use bytes::Bytes;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;
use tokio::sync::Semaphore;

/// Pages read per view, which takes a fraction of a view's lifetime.
const PAGES: usize = 16;
/// Delay before retrying a failed store read.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Maximum number of requests that load counts concurrently. Further requests wait.
const READERS_MAX: usize = 16;
/// Attempts to make a range countable while other tasks change the buckets.
const ATTEMPTS: usize = 3;
/// How long to wait for a revision seen in a view to be published.
const PUBLISH_GRACE: Duration = Duration::from_millis(100);
/// How often the loader checks for work without being notified.
const INTERVAL: Duration = Duration::from_secs(5);
/// A checkpoint is due after this many revisions, or an eighth of the key count if that is larger.
/// This limits the history replayed at startup.
const CHECKPOINT_REVISIONS: i64 = 64 * 1024;
/// A checkpoint is ignored if it is behind by more revisions than both this and the key count,
/// because recounting is then no slower than replaying.
const REPLAY_REVISIONS: i64 = 4 * CHECKPOINT_REVISIONS;

/// Reads the store to fill an instance's cache and key counts.
pub struct CountLoader {
    job: Job,
    publisher: Arc<Publisher>,
    /// Tails the changes of other servers, if there are any.
    tailer: Option<Arc<Tailer>>,
    readers: Semaphore,
    /// The revision of the last checkpoint that this server read or wrote.
    checkpoint: AtomicI64,
    pub(super) scans: Scans,
}

impl CountLoader {
    /// Creates a loader for the cache of `publisher`.
    pub fn new(job: Job, publisher: Arc<Publisher>, tailer: Option<Arc<Tailer>>) -> Self {
        Self {
            job,
            publisher,
            tailer,
            readers: Semaphore::new(READERS_MAX),
            checkpoint: AtomicI64::new(0),
            scans: Scans::default(),
        }
    }

    pub(super) fn cache(&self) -> &Arc<Cache> {
        &self.publisher.cache
    }

    /// Returns the first bucket boundary in `from..=to`.
    pub fn boundary(&self, from: &[u8], to: &[u8]) -> Option<Bytes> {
        self.cache().boundary(from, to)
    }

    /// Counts the keys from a [`boundary`](Self::boundary) up to `end` at `revision`, loading
    /// missing counts from the store. Returns `None` if the caller must scan the range instead.
    pub async fn count(
        &self,
        revision: i64,
        from: &Bytes,
        end: Option<&Bytes>,
    ) -> Result<Option<usize>> {
        if !self.wait_for_revision(revision).await {
            return Ok(None);
        }

        let mut permit = None;
        for _ in 0..=ATTEMPTS {
            match self.cache().count(revision, from, end) {
                Count::Known(count) => return Ok(Some(count)),
                Count::Unknowable => return Ok(None),
                // Check again after getting a permit, because its last holder may have loaded the
                // same range.
                Count::Missing(_) if permit.is_none() => {
                    permit = self.readers.acquire().await.ok();
                }
                Count::Missing(ranges) => {
                    for range in ranges {
                        match self.load_counts(range).await {
                            Err(Error::Store(
                                StoreError::ViewExpired | StoreError::Unavailable(_),
                            )) => return Ok(None),
                            read => read?,
                        }
                    }
                }
            }
        }
        Ok(None)
    }

    /// Warms the cache after the instance is opened, then keeps the counts and their checkpoint
    /// complete. Runs in the background while requests are served.
    pub async fn run(self: Arc<Self>) {
        let mut cold = Some(KeyRange::Span(Bytes::new(), None));
        loop {
            let round = async {
                self.warm_cache_and_count(&mut cold).await?;
                self.read_ahead_until_work_is_due().await
            };
            match round.await {
                Ok(()) => {}
                Err(
                    error @ (Error::CorruptRecord { .. }
                    | Error::Store(
                        StoreError::Fatal(_) | StoreError::Unreadable(_) | StoreError::Removed(_),
                    )),
                ) => return tracing::warn!(%error, "stopped loading key counts"),
                Err(error) => {
                    tracing::debug!(%error, "failed to load key counts; retrying");
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// Waits until there may be work to do, and reads ahead after cache misses in the meantime.
    async fn read_ahead_until_work_is_due(&self) -> Result<()> {
        let mut interval = pin!(tokio::time::sleep(INTERVAL));
        loop {
            tokio::select! {
                () = self.cache().recount_needed.notified() => return Ok(()),
                () = &mut interval => return Ok(()),
                () = self.cache().read_ahead_needed.notified() => self.read_ahead().await?,
            }
        }
    }

    async fn read_ahead(&self) -> Result<()> {
        let Some(range) = self.cache().take_read_ahead() else {
            return Ok(());
        };
        let fill = self.cache().fill(&range);
        if fill.adds_items() {
            self.read_some(range, fill, 1).await?;
        }
        Ok(())
    }

    /// Runs one round of the background task: warms the cache, completes the counts and writes a
    /// checkpoint if one is due. `cold` is the range not yet loaded into the cache, and shrinks.
    async fn warm_cache_and_count(&self, cold: &mut Option<KeyRange>) -> Result<()> {
        if self.cache().unknown().is_some() {
            self.restore_checkpoint().await?;
        }

        while let Some(range) = cold.clone()
            && self.has_readers()
        {
            // Loading more would evict other items.
            if self.cache().is_nearly_full() {
                *cold = None;
                break;
            }
            let fill = self.cache().fill(&range);
            *cold = self.read_some(range, fill, PAGES).await?;
        }

        // Only the leader scans the uncounted buckets. The other servers read its checkpoint.
        while let Some(range) = self.cache().unknown()
            && self.job.leads()
        {
            self.load_counts(range).await?;
        }
        // Scanning a bucket that has grown too large splits it.
        while let Some(range) = self.cache().large() {
            self.load_counts(range).await?;
        }

        if self.is_checkpoint_due() {
            self.save().await?;
        }
        Ok(())
    }

    /// Returns whether enough revisions have passed since the last checkpoint: 65,536 with up to
    /// half a million keys, and 250,000 with two million. A keyspace with many keys gets its first
    /// checkpoint at once, however few revisions it has.
    fn is_checkpoint_due(&self) -> bool {
        let (revision, keys) = self.cache().total();
        let keys = keys.unwrap_or(0) as i64;
        let last = self.checkpoint.load(Ordering::Relaxed);
        let is_first = last == 0 && keys >= CHECKPOINT_REVISIONS;
        is_first || revision - last >= CHECKPOINT_REVISIONS.max(keys / 8)
    }

    /// Returns whether warming the cache is of use. If this server has no readers, the leader
    /// relays only summaries of its batches. Those lack the changes, so the next one would clear
    /// the items.
    fn has_readers(&self) -> bool {
        let Some(tailer) = &self.tailer else {
            return true;
        };
        let has_readers = tailer.has_readers();
        if !*has_readers.borrow() {
            // A reader may have arrived since the last batch.
            tailer.update_has_readers();
        }
        *has_readers.borrow()
    }

    /// Initializes the counts from the checkpoint and the history after it, if both are available.
    async fn restore_checkpoint(&self) -> Result<()> {
        let Job { store, layout, .. } = &self.job;
        let (mut view, mut state) =
            lookup::open_view(store, layout, Consistency::Linearizable).await?;
        let checkpoint = match checkpoint::load(&view, layout, &state).await {
            Ok(Some(checkpoint)) => checkpoint,
            Ok(None) => return Ok(()),
            Err(error @ Error::CorruptRecord { .. }) => {
                tracing::warn!(%error, "ignoring corrupt key count checkpoint");
                return Ok(());
            }
            Err(error) => return Err(error),
        };

        let checkpoint_revision = checkpoint.revision;
        let keys: usize = checkpoint.buckets.iter().map(|(_, keys)| keys).sum();
        if state.revision - checkpoint_revision > REPLAY_REVISIONS.max(keys as i64) {
            return Ok(());
        }

        let mut counts = Counts::restored(checkpoint);
        let mut next = changes::after(layout, checkpoint_revision);
        // Replay the history page by page, and offer the counts to the cache at its end. If the
        // cache does not take them or the view expires, continue from `next` in a new view. Give
        // up once a compaction has passed the checkpoint, because it may have deleted changes.
        while state.compacted <= checkpoint_revision {
            match changes::page(&view, layout, &next, state.revision).await {
                Ok((changes, more)) => {
                    for (at, change) in &changes {
                        if let Some(transition) = change.transition(*at) {
                            counts.record(transition);
                        }
                    }
                    if let Some(more) = more {
                        next = more;
                        continue;
                    }

                    next = changes::after(layout, state.revision);
                    counts.advance(state.revision);
                    if self.wait_for_revision(state.revision).await
                        && self.cache().adopt(&mut counts)
                    {
                        self.checkpoint
                            .fetch_max(checkpoint_revision, Ordering::Relaxed);
                        return Ok(());
                    }
                }
                // The changes replayed so far remain valid.
                Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                Err(error) => return Err(error),
            }

            match lookup::open_view(store, layout, Consistency::Linearizable).await {
                // Retry with the previous view. If it has expired, the loop ends up here again.
                Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                opened => (view, state) = opened?,
            }
        }
        Ok(())
    }

    /// Writes a checkpoint if this server is the leader and its counts are newer than the last
    /// checkpoint.
    pub async fn save(&self) -> Result<()> {
        if !self.job.leads() {
            return Ok(());
        }
        let Some(checkpoint) = self.cache().checkpoint() else {
            return Ok(());
        };
        let revision = checkpoint.revision;
        if revision <= self.checkpoint.load(Ordering::Relaxed) {
            return Ok(());
        }

        let view = self.job.store.view(Consistency::Linearizable).await?;
        if checkpoint::save(&self.job, &view, checkpoint).await? {
            self.checkpoint.fetch_max(revision, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Waits until all buckets are counted and none is too large.
    #[cfg(test)]
    pub async fn settled(&self) {
        while self.cache().unknown().is_some() || self.cache().large().is_some() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Counts a range, using as many views as needed.
    async fn load_counts(&self, range: KeyRange) -> Result<()> {
        let mut unread = Some(range);
        while let Some(range) = unread.take() {
            unread = self
                .read_some(range, self.cache().fill_counts(), PAGES)
                .await?;
        }
        Ok(())
    }

    /// Reads up to `pages` pages of a range within one view, and returns the unread remainder.
    async fn read_some(
        &self,
        range: KeyRange,
        fill: Fill,
        pages: usize,
    ) -> Result<Option<KeyRange>> {
        let store = self.job.store.clone();
        let layout = self.job.layout.clone();
        // Results are applied as of the view's revision, so a stale view is sufficient and needs no
        // quorum.
        let view = store.view(Consistency::Serializable).await?;
        let state = lookup::state(&view, &layout).await?;
        // The cache ignores data that is newer than its own revision, so wait for it to get there.
        // It also must not see a part of a large transaction. Both cases are reported as an expired
        // view, which callers treat as transient.
        if state.is_partial() || !self.wait_for_revision(state.revision).await {
            return Err(StoreError::ViewExpired.into());
        }

        let mut unread = Some(range.clone());
        // A server opens many tenants at once, and their values do not all fit in its memory.
        let loads_blobs = fill.adds_items() && !self.job.runs_everywhere;
        let mut cursor = Cursor::open(store, layout, view, &state, range, 0).filling(Some(fill));
        for _ in 0..pages {
            let Some(mut page) = cursor.next_page().await? else {
                return Ok(None);
            };
            // The view has expired, so this page did not reach the cache and remains unread.
            if !cursor.is_filling() {
                break;
            }

            if loads_blobs {
                self.load_blobs(&cursor, &mut page).await;
            }

            unread = cursor.rest().cloned();
            // Give priority to other tasks on this thread.
            tokio::task::yield_now().await;
        }
        Ok(unread)
    }

    /// Loads the blobs of `page` while the cache has room for them. An error is ignored, because
    /// an unreadable blob must not stop the counting. The client that reads it gets the error.
    async fn load_blobs(&self, cursor: &Cursor<'_>, page: &mut [Item]) {
        for index in 0..page.len() {
            let (_, current) = &page[index];
            if current.value.unloaded().is_none() {
                continue;
            }
            if !self.cache().has_room_for_blobs() {
                return;
            }
            if cursor.load_ahead(&mut page[index..]).await.is_err() {
                return;
            }
        }
    }

    /// Waits for the cache to reach a revision seen in a view. Returns whether it did.
    async fn wait_for_revision(&self, revision: i64) -> bool {
        let mut states = self.publisher.states();
        if states.borrow().revision >= revision {
            return true;
        }

        if let Some(tailer) = &self.tailer
            && tailer.refresh().await.is_err()
        {
            return false;
        }

        let reached = states.wait_for(|state| state.revision >= revision);
        matches!(
            tokio::time::timeout(PUBLISH_GRACE, reached).await,
            Ok(Ok(_))
        )
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
