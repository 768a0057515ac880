//! The read-only state beneath an overlay, served from the cache or from a view of the store.
//!
//! A base either has a view from the start, or reads from the cache. In the second case, it opens a
//! view only when a read misses the cache, so a batch whose keys are all cached reads nothing from
//! the store. The store may have moved on by then, and the read fails with `ViewExpired`.

use super::uncached::{Records, Uncached};
use crate::error::Result;
use crate::mvcc::auth::Rules;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::lease_clock::LeaseClock;
use crate::mvcc::keyspace::renewals::Renewals;
use crate::mvcc::keyspace::session::SessionRecord;
use crate::mvcc::keyspace::{Current, KeyRange, Layout, LeaseRecord, State, changes, lookup};
use crate::mvcc::publish::Publisher;
use crate::mvcc::read::Cursor;
use crate::store::{Consistency, Store, StoreError, View};
use bytes::Bytes;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// How long the history is searched for one key. All other writes wait meanwhile.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(3);

/// The keyspace at one state. Reads fail with `ViewExpired` once that state is no longer available.
pub struct Base {
    /// The key layout of the instance.
    pub layout: Layout,
    /// The consistency of the view that is opened on demand. A view at any other state is rejected.
    pub consistency: Consistency,
    state: State,
    publisher: Arc<Publisher>,
    /// The store to read on a cache miss, or `None` if the cache is not used.
    fallback_store: Option<Store>,
    view: OnceCell<View>,
    /// When the first attempt to open `view` started, or a read without `view` that then failed.
    open_started: OnceLock<Instant>,
    /// How long it took to open `view`.
    open_time: OnceLock<Duration>,
    /// Whether a read without `view` has found the store at this state.
    has_seen_state: bool,
    /// The number of reads that had to go to the store. A scan counts once.
    round_trips: AtomicU64,
}

impl Base {
    /// Creates a base that reads only from `view`.
    pub fn from_view(view: View, publisher: Arc<Publisher>, layout: Layout, state: State) -> Self {
        Self {
            layout,
            consistency: Consistency::Linearizable,
            state,
            publisher,
            fallback_store: None,
            view: OnceCell::new_with(Some(view)),
            open_started: OnceLock::new(),
            open_time: OnceLock::new(),
            has_seen_state: false,
            round_trips: AtomicU64::default(),
        }
    }

    /// Creates a base that reads from the cache, which must be at `state`, and falls back to the
    /// store.
    pub fn cached(store: Store, publisher: Arc<Publisher>, layout: Layout, state: State) -> Self {
        Self {
            layout,
            consistency: Consistency::Linearizable,
            state,
            publisher,
            fallback_store: Some(store),
            view: OnceCell::new(),
            open_started: OnceLock::new(),
            open_time: OnceLock::new(),
            has_seen_state: false,
            round_trips: AtomicU64::default(),
        }
    }

    /// Returns whether the instance has any watchers. Watchers that start later read the events
    /// from the store.
    pub fn is_watched(&self) -> bool {
        self.publisher.is_watched()
    }

    pub(super) fn buffer_bytes(&self) -> usize {
        self.publisher.buffer_bytes()
    }

    /// Returns the clock that lease deadlines refer to.
    pub fn clock(&self) -> &LeaseClock {
        &self.publisher.lease_clock
    }

    pub(super) fn renewals(&self) -> &Renewals {
        &self.publisher.renewals
    }

    /// Restarts the timeout of waiting writes, because a large transaction is making progress.
    pub fn record_progress(&self) {
        self.publisher.last_step.record();
    }

    /// Adds to the round trips that the batch has waited for, and returns their total.
    pub(super) fn count_round_trips(&self, count: u64) -> u64 {
        self.round_trips.fetch_add(count, Ordering::Relaxed) + count
    }

    /// Returns a view at this state, opening it on first use. Each call counts as a round trip, for
    /// the read that the caller is about to make.
    pub async fn view(&self) -> Result<&View> {
        let open = || async {
            let Some(store) = &self.fallback_store else {
                return Err(StoreError::ViewExpired.into());
            };
            let started = self.open_started.get_or_init(Instant::now);
            // One round trip confirms that the view is recent, and another reads its state.
            self.count_round_trips(2);
            let view = store.view(self.consistency).await?;
            if lookup::state(&view, &self.layout).await? != self.state {
                return Err(StoreError::ViewExpired.into());
            }
            self.open_time.get_or_init(|| started.elapsed());
            Ok(view)
        };

        self.count_round_trips(1);
        self.view.get_or_try_init(open).await
    }

    /// Reads keys and leases from the store.
    ///
    /// Opening a view first would cost two more round trips. So if none is open yet, this reads the
    /// records together with the state record, and uses them if that shows this base's state. If
    /// the store lags, it opens a view after all.
    pub(super) async fn read(&mut self, uncached: &Uncached) -> Result<Records> {
        if let Some(store) = &self.fallback_store
            && !self.view.initialized()
        {
            let started = Instant::now();
            self.count_round_trips(1);
            let (state, records) = match uncached.read_with_state(store, &self.layout).await {
                Ok(read) => read,
                Err(error) => {
                    // The store has caused this delay, so `read_until` must not count it against
                    // the request.
                    let _ = self.open_started.set(started);
                    return Err(error);
                }
            };
            if state == self.state {
                self.has_seen_state = true;
                return records;
            }
        }

        uncached.read(self.view().await?, &self.layout).await
    }

    /// Returns the instant up to which time counts as the request's reading time. This is normally
    /// now. If a view is still being opened or failed to open, it is the instant when opening
    /// began, because that delay is caused by the store.
    pub fn read_until(&self) -> Instant {
        match self.open_started.get() {
            Some(started) if !self.view.initialized() => *started,
            _ => Instant::now(),
        }
    }

    /// Returns how long it took to open the view on demand, or zero.
    pub(super) fn open_time(&self) -> Duration {
        self.open_time.get().copied().unwrap_or_default()
    }

    /// Returns whether the store has shown this state and the cache is still at it. If so, a failed
    /// read was caused by the keys it read.
    pub fn is_readable(&self) -> bool {
        let was_read_without_view = self.has_seen_state && self.open_started.get().is_none();
        // A lookup of no keys fails only if the cache has left this state's revision.
        (was_read_without_view || self.view.initialized()) && self.known(&[]).is_ok()
    }

    /// Returns the live version of a key.
    pub async fn current(&self, key: &[u8]) -> Result<Option<Current>> {
        if self.fallback_store.is_some()
            && let Some(known) = self.publisher.cache.get(key, self.state.revision)?
        {
            return Ok(known);
        }

        if self.state.is_partial() {
            // The live record may already hold a change of an unfinished large transaction.
            return Box::pin(self.current_before_steps(key)).await;
        }
        lookup::current(self.view().await?, &self.layout, key).await
    }

    /// Finds the live version of a key in the history, for a key whose own record is corrupt on the
    /// local disk. Returns `None` if the history cannot be read either, or not in time.
    pub async fn current_from_history(&self, key: &[u8]) -> Option<Option<Current>> {
        let view = self.view().await.ok()?;
        if !matches!(view, View::Local(_)) {
            return None;
        }

        let search = changes::last_of(view, &self.layout, key, self.state.revision);
        let Ok(Ok(change)) = tokio::time::timeout(SEARCH_TIME_MAX, search).await else {
            return None;
        };
        Some(change.and_then(|change| change.put))
    }

    /// Returns the version of a key at this state's revision, ignoring the changes that the steps
    /// of a large transaction have written since.
    async fn current_before_steps(&self, key: &[u8]) -> Result<Option<Current>> {
        let mut cursor = self.cursor(KeyRange::Point(key.to_vec().into()), 0).await?;
        while let Some(mut page) = cursor.next_page().await? {
            if let Some((_, current)) = page.pop() {
                return Ok(Some(current));
            }
        }
        Ok(None)
    }

    /// Looks up `keys` in the cache. An outer `None` is a cache miss; an inner `None` means that
    /// the key does not exist.
    pub fn known(&self, keys: &[Bytes]) -> Result<Vec<Option<Option<Current>>>> {
        match &self.fallback_store {
            Some(_) => self.publisher.cache.get_many(keys, self.state.revision),
            None => Ok(vec![None; keys.len()]),
        }
    }

    /// Like [`known`](Self::known), for a lease.
    pub(super) fn known_lease(&self, id: i64) -> Option<Option<LeaseRecord>> {
        self.fallback_store.as_ref()?;
        self.publisher.leases.get(&self.state, id)
    }

    pub(super) fn known_session(&self, id: u64) -> Option<SessionRecord> {
        self.publisher.sessions.get(&self.state, id)
    }

    /// Returns the first `limit` items of a range, if the cache covers it.
    pub fn snapshot(&self, range: &KeyRange, limit: usize) -> Result<Option<Snapshot>> {
        match &self.fallback_store {
            Some(_) => {
                let cache = &self.publisher.cache;
                cache.snapshot_at(range, limit, self.state.revision)
            }
            None => Ok(None),
        }
    }

    /// Returns a cursor over the committed keys of `range` at `revision`, or at this state for 0.
    pub async fn cursor(&self, range: KeyRange, revision: i64) -> Result<Cursor<'static>> {
        let view = self.view().await?.clone();
        let layout = self.layout.clone();
        Ok(Cursor::in_view(layout, view, &self.state, range, revision))
    }

    /// Returns the auth rules.
    pub async fn rules(&self) -> Result<Arc<Rules>> {
        let state = self.state.auth;
        match self.publisher.rules.get(state) {
            Some(rules) => Ok(rules),
            None => {
                let view = self.view().await?;
                self.publisher.rules.load(state, view, &self.layout).await
            }
        }
    }
}
