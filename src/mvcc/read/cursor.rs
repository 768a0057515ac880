//! Iterates over the keys of a range at the latest or an older revision.
//!
//! The store keeps three kinds of records that matter here: the *live* version of each key, the
//! *history* of changes in revision order, and an *index* of changes by key. A read of the latest
//! revision scans the live versions, in the store or in a snapshot of the cache. A read of an older
//! revision starts from them too. It uses the index to find the keys that have changed or were
//! deleted since, and follows the history of each back to the revision being read.
//!
//! A response reports the number of keys in the whole range, even if it has a limit. To avoid a
//! scan of all of them, the cache divides the keyspace into *buckets* and counts the keys in each.
//! With a limit of 500, the cursor reads on to the next bucket boundary, say after 620 keys, and
//! the total is 620 plus the count from that boundary to the end of the range.

mod values;

use super::count_loader::CountLoader;
use crate::error::{Error, Result};
use crate::mvcc::cache::{Fill, Snapshot};
use crate::mvcc::count::scans::Scan;
use crate::mvcc::keyspace::lookup::{Item, current, missing_change, open_view};
use crate::mvcc::keyspace::{Change, Current, KeyRange, Layout, Revision, State, successor};
use crate::store::{Consistency, Direction, PageLimit, Replica, Store, StoreError, View};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The size of one store read: large enough to amortize a round trip, and small enough to finish
/// well within a view's five-second lifetime.
const PAGE: PageLimit = PageLimit {
    items: 1000,
    bytes: 1 << 20,
};

/// Pages at an older revision grow up to this multiple of [`PAGE`] while reads are fast. Larger
/// pages help because the records between one page's changes are read too, and read again for the
/// next page.
const OLD_PAGES_MAX: usize = 4;
/// A page that is read within this time counts as fast.
const FAST_PAGE_TIME: Duration = Duration::from_millis(300);

/// The page size when reading only to reach a count bucket boundary: about what a store returns in
/// one round trip.
const TO_BOUNDARY_ITEMS: usize = 250;

/// Number of cached keys after which the cursor yields to other tasks. Cache pages are too small to
/// yield after each, and most lists are shorter than this.
const CACHED_KEYS: usize = 10_000;

/// Changes that are not in the view yet. `None` marks a deleted key.
pub type KeyOverlay = BTreeMap<Bytes, Option<Current>>;

/// Which version of each key a cursor returns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum At {
    /// The live version, including the overlay.
    Latest,
    /// The newest version at or below a revision.
    Revision(i64),
}

/// Iterates over a consistent snapshot of a range in ascending key order, page by page.
///
/// If its view expires, the cursor continues in a new view, pinned to the revision it started at.
pub struct Cursor<'a> {
    /// The store for opening new views. If `None`, an expired view is an error for the caller to
    /// handle.
    store: Option<Store>,
    layout: Layout,
    source: Source,
    /// The view from which blobs are read, if `source` has none or its view has expired.
    blob_view: Mutex<Option<View>>,
    overlay: Option<&'a KeyOverlay>,
    at: At,
    /// The revision that `Latest` refers to.
    pinned: i64,
    /// The cache's live keys at a revision between the one being read and that of the view. A read
    /// of an older revision starts from them instead of scanning the store.
    cached_live_keys: Option<Snapshot>,
    /// The part of the range not yet read.
    rest: Option<KeyRange>,
    /// The cache fill that receives the items read.
    fill: Option<Fill>,
    /// Exchanges blobs with the cache, at any revision.
    blob_cache: Option<Fill>,
    /// Counts the remaining keys without scanning them.
    count_loader: Option<Arc<CountLoader>>,
    /// The number of keys in the whole range, once they have been counted.
    known_count: Option<usize>,
    /// Counts the keys at an older revision.
    samples: Option<Samples>,
    /// Number of keys returned so far.
    walked: usize,
    /// The bucket boundary from which `count_loader` can count, once the cursor has reached one.
    boundary: Option<PassedBoundary>,
    /// Number of keys the caller needs. The rest are only counted.
    wanted: usize,
    /// The current page size, as a multiple of [`PAGE`].
    page_scale: usize,
    /// The minimum page size, in keys, at an older revision. It grows after each page that yields
    /// no keys.
    min_items: usize,
    /// The time after which reads fail.
    deadline: Option<tokio::time::Instant>,
}

/// A bucket boundary that a cursor has reached.
struct PassedBoundary {
    key: Bytes,
    /// The number of keys that the cursor returned before `key`.
    keys_before: usize,
}

/// The result of scanning the index for changes after a revision.
struct IndexedChanges {
    /// The first indexed change after that revision, for each key that has one.
    changed: BTreeMap<Bytes, Revision>,
    /// If the scan stopped early, the first key for which it is unknown whether it has such a
    /// change. It is always after the start of the range.
    undecided: Option<Bytes>,
}

/// Sampled keys of a scan at an older revision, from which the number of remaining keys follows.
///
/// A client that pages through a range sends many requests for one revision, and each response
/// needs a count. If the buckets cannot give it, the first request scans the whole range and keeps
/// samples, so that the following requests need not.
enum Samples {
    /// An earlier scan of the range has left samples.
    Known(Arc<Scan>),
    /// This scan collects samples, and stores them in the loader if it reaches the end of the
    /// range.
    Collected(Box<Scan>, Arc<CountLoader>),
}

/// Where a cursor reads its keys.
enum Source {
    View(View),
    Cached(Snapshot),
    /// The view was released by [`Cursor::release_view`].
    Released,
}

impl Cursor<'static> {
    /// Opens a cursor over committed data. A `revision` of 0 means the latest, `state.revision`.
    pub fn open(
        store: Store,
        layout: Layout,
        view: View,
        state: &State,
        range: KeyRange,
        revision: i64,
    ) -> Self {
        Self {
            store: Some(store),
            ..Self::in_view(layout, view, state, range, revision)
        }
    }

    /// Like [`open`](Self::open), but the cursor fails if `view` expires.
    pub fn in_view(
        layout: Layout,
        view: View,
        state: &State,
        range: KeyRange,
        revision: i64,
    ) -> Self {
        let source = Source::View(view);
        Self::new(None, layout, source, None, state.revision, range, revision)
            .hiding_partial_transaction(state)
    }
}

impl<'a> Cursor<'a> {
    /// Creates a cursor over a cache snapshot with `overlay` applied.
    pub fn cached(
        layout: Layout,
        snapshot: Snapshot,
        overlay: Option<&'a KeyOverlay>,
        range: KeyRange,
    ) -> Self {
        let revision = snapshot.revision;
        let source = Source::Cached(snapshot);
        Self::new(None, layout, source, overlay, revision, range, 0)
    }

    /// Creates a cursor over committed data with `overlay` applied to the latest revision.
    pub fn over(
        layout: Layout,
        view: View,
        overlay: &'a KeyOverlay,
        state: &State,
        range: KeyRange,
        revision: i64,
    ) -> Self {
        let source = Source::View(view);
        let newest = state.revision;
        Self::new(None, layout, source, Some(overlay), newest, range, revision)
            .hiding_partial_transaction(state)
    }

    /// Keeps the changes of an unfinished transaction out of the result.
    ///
    /// A large transaction is written in several batches. In between, the state may still be at
    /// revision 7 while some live versions are already at 8. Reading revision 7 as if it were an
    /// older one replaces those by the versions before them.
    fn hiding_partial_transaction(mut self, state: &State) -> Self {
        if state.is_partial() {
            self.at = At::Revision(self.revision());
        }
        self
    }

    fn new(
        store: Option<Store>,
        layout: Layout,
        source: Source,
        overlay: Option<&'a KeyOverlay>,
        newest: i64,
        range: KeyRange,
        revision: i64,
    ) -> Self {
        let is_latest = revision <= 0 || (revision == newest && overlay.is_none());
        Self {
            store,
            layout,
            source,
            blob_view: Mutex::new(None),
            overlay,
            at: if is_latest {
                At::Latest
            } else {
                At::Revision(revision)
            },
            pinned: newest,
            cached_live_keys: None,
            rest: if range.is_empty() { None } else { Some(range) },
            fill: None,
            blob_cache: None,
            count_loader: None,
            known_count: None,
            samples: None,
            walked: 0,
            boundary: None,
            wanted: usize::MAX,
            page_scale: 1,
            min_items: 1,
            deadline: None,
        }
    }

    /// Makes reads fail with `ViewExpired` after `deadline`. Only for cursors that do not open new
    /// views.
    pub fn until(mut self, deadline: Option<tokio::time::Instant>) -> Self {
        self.deadline = deadline;
        self
    }

    /// Applies [`View::outlast_hung_reads`] to the current view and to all later ones.
    pub(crate) fn outlast_hung_reads(&mut self) {
        self.store = self
            .store
            .take()
            .map(|store| store.reading(Replica::Lasting));
        if let Source::View(view) = &mut self.source {
            view.outlast_hung_reads();
        }
    }

    /// Passes the items read to `fill`.
    pub fn filling(mut self, fill: Option<Fill>) -> Self {
        self.fill = if self.at == At::Latest { fill } else { None };
        self
    }

    /// Lets a read of an older revision start from the live keys in `snapshot` instead of scanning
    /// them, if the view has the history from that revision to the snapshot's.
    pub(crate) fn starting_from(mut self, snapshot: Option<Snapshot>) -> Self {
        if let At::Revision(revision) = self.at {
            self.cached_live_keys =
                snapshot.filter(|snapshot| (revision..=self.pinned).contains(&snapshot.revision));
        }
        self
    }

    /// Uses `count_loader` for [`count`](Self::count), so that only `wanted` keys need to be
    /// scanned. Has no effect with an overlay, because the counts cover only committed data.
    pub fn counted_by(mut self, count_loader: Arc<CountLoader>, wanted: usize) -> Self {
        if let (Some(range @ KeyRange::Span(start, _)), None) = (&self.rest, self.overlay) {
            if let At::Revision(revision) = self.at
                && wanted < usize::MAX
            {
                self.samples = Some(match count_loader.scans.find(revision, range) {
                    Some(scan) => Samples::Known(scan),
                    None => Samples::Collected(
                        Box::new(Scan::new(revision, range)),
                        count_loader.clone(),
                    ),
                });
            }

            // If the range starts exactly at a boundary, it can be counted before any key is read.
            let boundary = count_loader.boundary(start, start);
            self.boundary = boundary.map(|key| PassedBoundary {
                key,
                keys_before: 0,
            });
            self.count_loader = Some(count_loader);
            self.wanted = wanted;
        }
        self
    }

    /// Sets the result of [`count`](Self::count), so that only `wanted` keys need to be scanned.
    pub fn with_count(mut self, count: usize, wanted: usize) -> Self {
        self.known_count = Some(count);
        self.wanted = wanted;
        self
    }

    /// Returns how much to read for the next page.
    fn page_limit(&self) -> PageLimit {
        let full_page = PAGE.items * self.page_scale;
        let can_count = self.count_loader.is_some() || self.known_count.is_some();
        let still_wanted = self.wanted.saturating_sub(self.walked);
        let items = if matches!(self.rest, Some(KeyRange::Point(_))) {
            1
        } else if !can_count {
            full_page
        } else if still_wanted == 0 {
            TO_BOUNDARY_ITEMS
        } else {
            // One extra key shows whether there are more.
            still_wanted
                .saturating_add(1)
                .max(self.min_items)
                .min(full_page)
        };
        PageLimit {
            items,
            bytes: PAGE.bytes * self.page_scale,
        }
    }

    /// Returns the revision being read.
    pub fn revision(&self) -> i64 {
        match self.at {
            At::Latest => self.pinned,
            At::Revision(revision) => revision,
        }
    }

    /// Returns the cache snapshot, if it alone makes up the result.
    pub fn cached_snapshot(&self) -> Option<&Snapshot> {
        match (&self.source, self.overlay) {
            (Source::Cached(snapshot), None) => Some(snapshot),
            _ => None,
        }
    }

    /// Returns whether the keys come from the cache.
    pub fn is_cached(&self) -> bool {
        matches!(self.source, Source::Cached(_))
    }

    /// Returns the part of the range not yet read.
    pub fn rest(&self) -> Option<&KeyRange> {
        self.rest.as_ref()
    }

    /// Returns whether the cursor fills the cache. Filling stops when the first view ends.
    pub fn is_filling(&self) -> bool {
        self.fill.is_some()
    }

    /// Returns the number of keys returned so far.
    pub fn walked(&self) -> usize {
        self.walked
    }

    /// Returns the number of keys in the whole range, if it is available without scanning the rest.
    pub async fn count(&mut self) -> Result<Option<usize>> {
        let cached_count = self.cached_snapshot().map(|snapshot| snapshot.count);
        if let Some(count) = self.known_count.or(cached_count) {
            return Ok(Some(count));
        }
        let Some(rest) = &self.rest else {
            return Ok(Some(self.walked));
        };

        // With samples, `record_page` will set the count when a page reaches one of them.
        if matches!(self.samples, Some(Samples::Known(_))) {
            return Ok(None);
        }
        let (Some(count_loader), Some(boundary)) = (&self.count_loader, &self.boundary) else {
            return Ok(None);
        };

        let revision = self.revision();
        let rest_count = Box::pin(count_loader.count(revision, &boundary.key, rest.end())).await?;
        let count = rest_count.map(|rest_count| boundary.keys_before + rest_count);
        if count.is_none() {
            // Drop the loader after a failed count, or it would be retried for every page.
            self.count_loader = None;
        }
        Ok(count)
    }

    fn view(&self) -> Result<&View> {
        match &self.source {
            Source::View(view) => Ok(view),
            Source::Cached(_) | Source::Released => Err(StoreError::ViewExpired.into()),
        }
    }

    /// Releases the view if the cursor can open another, because an open view keeps an on-disk
    /// store from deleting data.
    pub fn release_view(&mut self) {
        *self.blob_view.get_mut() = None;
        if matches!(self.source, Source::View(_)) && self.store.is_some() {
            self.source = Source::Released;
            self.fill = None;
            self.cached_live_keys = None;
        }
    }

    /// Returns the next page, which may be empty, or `None` at the end.
    pub async fn next_page(&mut self) -> Result<Option<Vec<Item>>> {
        loop {
            let Some(rest) = self.rest.clone() else {
                return Ok(None);
            };
            if self
                .deadline
                .is_some_and(|deadline| deadline <= tokio::time::Instant::now())
            {
                return Err(StoreError::ViewExpired.into());
            }

            let page = match self.at {
                At::Latest => self.latest_page(rest.clone()).await,
                // Store reads are boxed here and below to keep the future small for cache hits.
                At::Revision(revision) => Box::pin(self.old_page(rest.clone(), revision)).await,
            };
            match (page, &self.store) {
                // Continue in a new view. That view may be newer, so the remaining keys are read as
                // of the revision at which the cursor started.
                (Err(Error::Store(StoreError::ViewExpired)), Some(store)) => {
                    let pinned = self.revision();
                    let view = Box::pin(view_of(store, &self.layout, pinned)).await?;
                    self.source = Source::View(view);
                    *self.blob_view.get_mut() = None;
                    self.at = At::Revision(pinned);
                    self.fill = None;
                    self.page_scale = 1;
                }
                (page, _) => {
                    let page = page?;
                    let walked_before = self.walked;
                    self.record_page(rest.start(), &page);
                    let should_yield = match self.source {
                        Source::Cached(_) => {
                            self.walked / CACHED_KEYS > walked_before / CACHED_KEYS
                        }
                        Source::View(_) | Source::Released => true,
                    };
                    if self.rest.is_some() && should_yield {
                        // Reads from memory or a local disk never suspend, so yield to other tasks.
                        tokio::task::yield_now().await;
                    }
                    return Ok(Some(page));
                }
            }
        }
    }

    /// Updates what [`count`](Self::count) relies on, after a page that began at the key `start`.
    fn record_page(&mut self, start: &Bytes, page: &[Item]) {
        if let (Some(count_loader), Some(rest)) = (&self.count_loader, &self.rest)
            && let Some(boundary) = count_loader.boundary(start, rest.start())
        {
            let keys_before_in_page = page.partition_point(|(key, _)| *key < boundary);
            self.boundary = Some(PassedBoundary {
                key: boundary,
                keys_before: self.walked + keys_before_in_page,
            });
        }

        match &mut self.samples {
            Some(Samples::Known(scan)) if self.known_count.is_none() => {
                self.known_count = scan.count_from(page).map(|rest| self.walked + rest);
            }
            Some(Samples::Collected(scan, _)) => scan.extend(page),
            _ => {}
        }
        if self.rest.is_none()
            && let Some(Samples::Collected(scan, count_loader)) = self.samples.take()
        {
            count_loader.scans.insert(*scan, self.wanted);
        }
        self.walked += page.len();
    }

    /// Reads a page at the latest revision, with the overlay applied.
    async fn latest_page(&mut self, rest: KeyRange) -> Result<Vec<Item>> {
        if let KeyRange::Point(key) = &rest {
            let found = match self.overlay.and_then(|overlay| overlay.get(key)) {
                Some(changed) => changed.clone().map(|found| (key.clone(), found)),
                None => self.current(key).await?,
            };
            let items: Vec<Item> = found.into_iter().collect();
            self.fill_cache(&rest, &items);
            self.rest = None;
            return Ok(items);
        }

        let (mut items, more) = match &mut self.source {
            Source::Cached(snapshot) => snapshot.next_page(),
            Source::View(_) | Source::Released => Box::pin(self.live_page(&rest)).await?,
        };
        // If the range continues after this page, this is the page's last key.
        let last_key = match items.last() {
            Some((key, _)) if more => Some(key.clone()),
            _ => None,
        };
        match &last_key {
            Some(last) => {
                let page_range = KeyRange::Span(rest.start().clone(), Some(successor(last)));
                self.fill_cache(&page_range, &items);
            }
            None => self.fill_cache(&rest, &items),
        }

        if let Some(overlay) = self.overlay {
            items = overlaid(items, overlay, &rest, last_key.as_ref());
        }
        self.rest = last_key.and_then(|last| after(&rest, &last));
        Ok(items)
    }

    /// Returns the first live keys of a range and whether there may be more.
    async fn live_page(&self, range: &KeyRange) -> Result<(Vec<Item>, bool)> {
        let (start, end) = self.layout.current_range(range);
        let view = self.view()?;
        let limit = self.page_limit();
        let page = match self.at {
            At::Latest => view.scan_once(&start, &end, limit).await?,
            // `scan_once` may return a short page. At an older revision, each page also costs a
            // scan of the index and reads of the history, so fill it up to the limit.
            At::Revision(_) => view.scan(&start, &end, limit, Direction::Forward).await?,
        };
        let decode = |(store_key, record): (Bytes, Bytes)| {
            Ok((self.layout.user_key(store_key), Current::decode(record)?))
        };
        let items: Result<Vec<_>> = page.items.into_iter().map(decode).collect();
        Ok((items?, page.more))
    }

    async fn current(&mut self, key: &Bytes) -> Result<Option<Item>> {
        match &mut self.source {
            Source::Cached(snapshot) => Ok(snapshot.next_page().0.pop()),
            Source::View(_) | Source::Released => {
                let found = Box::pin(current(self.view()?, &self.layout, key)).await?;
                Ok(found.map(|found| (key.clone(), found)))
            }
        }
    }

    fn fill_cache(&self, range: &KeyRange, items: &[Item]) {
        if let (Some(fill), Source::View(_)) = (&self.fill, &self.source) {
            fill.cover(self.pinned, range, items);
        }
    }

    /// Reads a page at an older revision. Each key's version is found by walking back from its
    /// first indexed change after that revision, or else from its live version.
    ///
    /// A page covers only the keys for which both the index and the live keys have been read:
    ///
    /// 1. Scan the index. If that scan stops early, `undecided` is the first key that it has not
    ///    settled.
    /// 2. Read the live keys up to there. The next page starts where either read has stopped.
    /// 3. Return the unchanged keys as they are, and follow the history of the others back.
    async fn old_page(&mut self, rest: KeyRange, revision: i64) -> Result<Vec<Item>> {
        let started_at = Instant::now();
        let start = rest.start();
        let limit = self.page_limit().items;
        let cached = self
            .cached_live_keys
            .as_mut()
            .and_then(|snapshot| snapshot.headers_from(start, limit));

        // After a compaction, the index may consist mostly of deleted entries, which a scan has to
        // skip but which do not count toward its limit. Every page would then scan to the end of
        // the range. So end the scan about where the live keys fill the page: after the cached
        // keys if more follow them, or else at a bucket boundary that is far enough away.
        let until = match (&cached, &self.count_loader) {
            (Some((live, true)), _) => live.last().map(|(key, _)| successor(key)),
            (None, Some(loader)) => {
                let boundary = loader.cache().boundary_beyond(start, limit);
                boundary.filter(|boundary| rest.contains(boundary))
            }
            _ => None,
        };
        let covered = match &until {
            Some(_) => KeyRange::Span(start.clone(), until.clone()),
            None => rest.clone(),
        };
        let IndexedChanges {
            mut changed,
            undecided,
        } = self.changed_after(&covered, revision).await?;
        // Cached keys already end at `until`. A read of the store has to be stopped there.
        let undecided = if cached.is_none() {
            undecided.or(until)
        } else {
            undecided
        };

        // Read the live keys only as far as the index has been scanned.
        let decided = match &undecided {
            Some(key) => KeyRange::Span(rest.start().clone(), Some(key.clone())),
            None => rest.clone(),
        };
        let (live, more) = match cached {
            Some((mut live, more)) => {
                live.truncate(live.partition_point(|(key, _)| decided.contains(key)));
                (live, more && undecided.is_none())
            }
            None => self.live_page(&decided).await?,
        };
        let next_start = match live.last() {
            Some((key, _)) if more => Some(successor(key)),
            _ => undecided,
        };

        let mut items = Vec::with_capacity(live.len());
        // Each changed key, with the later change from which to walk back.
        let mut chains = Vec::new();
        for (key, current) in live {
            if current.mod_revision <= revision {
                // This version was already live at `revision`. If it comes from the cache, the
                // index may show a change after the cache's snapshot, which does not matter.
                changed.remove(&key);
                items.push((key, current));
            } else if let Some(indexed) = changed.remove(&key) {
                chains.push((key, indexed));
            } else if current.create_revision <= revision {
                let newest = current.revision();
                chains.push((key, newest));
            }
        }
        // The keys that remain in `changed` are not among the live keys. Those from `next_start` on
        // belong to a later page.
        if let Some(next_start) = &next_start {
            changed.split_off(next_start);
        }
        chains.extend(changed);
        if !chains.is_empty() {
            items.extend(self.walk_back(chains, revision).await?);
            items.sort_unstable_by(|(a, _), (b, _)| a.cmp(b));
        }

        self.rest = next_start.and_then(|key| at_or_after(&rest, key));
        self.adapt_page_size(&items, started_at.elapsed());
        Ok(items)
    }

    /// Sets the size of the next page at an older revision, after one that yielded `items`.
    ///
    /// A request with a small limit reads only a few keys per page, and would crawl through a long
    /// run of keys that did not exist at its revision. Each empty page therefore quadruples the
    /// minimum size.
    fn adapt_page_size(&mut self, items: &[Item], took: Duration) {
        self.min_items = if items.is_empty() {
            (4 * self.min_items).min(PAGE.items * OLD_PAGES_MAX)
        } else {
            1
        };
        self.page_scale = if took < FAST_PAGE_TIME {
            OLD_PAGES_MAX.min(2 * self.page_scale)
        } else {
            1
        };
    }

    /// Scans one page of the index of `range` for changes after `revision`.
    async fn changed_after(&self, range: &KeyRange, revision: i64) -> Result<IndexedChanges> {
        // The scan skips the first key's older entries, so every page decides at least one key.
        let after = Revision::first_of(revision.saturating_add(1));
        let start = self.layout.index(range.start(), after);
        let (_, end) = self.layout.index_range(range);
        let limit = self.page_limit();
        let scan = self.view()?.scan(&start, &end, limit, Direction::Forward);
        let page = scan.await?;

        let mut changed = BTreeMap::new();
        let mut last = None;
        for (store_key, _) in &page.items {
            let (key, at) = self.layout.index_entry(store_key)?;
            if at >= after {
                changed.entry(key.clone()).or_insert(at);
            }
            last = Some(key);
        }

        // A page can end in the middle of a key's entries. That key is decided only if the page
        // has reached one of its changes after `revision`.
        let undecided = match last {
            Some(key) if page.more && changed.contains_key(&key) => Some(successor(&key)),
            Some(key) if page.more => Some(key),
            _ => None,
        };
        Ok(IndexedChanges { changed, undecided })
    }

    /// Returns the versions of keys at `revision`, given a later change of each. All keys step back
    /// together, with one batched read per step.
    async fn walk_back(
        &self,
        mut chains: Vec<(Bytes, Revision)>,
        revision: i64,
    ) -> Result<Vec<Item>> {
        let mut items = Vec::with_capacity(chains.len());
        while !chains.is_empty() {
            let keys = chains.iter().map(|(_, at)| self.layout.history(*at));
            let records = self.view()?.get_many(&keys.collect::<Vec<_>>()).await?;
            let mut further = Vec::with_capacity(chains.len());
            for ((key, at), record) in chains.into_iter().zip(records) {
                let change = Change::decode(at, record.ok_or_else(missing_change)?)?;
                match (change.put, change.replaced) {
                    // This is the version at `revision`.
                    (Some(put), _) if at.main <= revision => items.push((key, put)),
                    // The key was created after `revision`.
                    (Some(put), _) if put.create_revision > revision => {}
                    // The change is too new, so continue with the version that it replaced.
                    (_, Some(replaced)) if at.main > revision => {
                        further.push((key, replaced.revision))
                    }
                    // The key did not exist at `revision`.
                    _ => {}
                }
            }
            chains = further;
        }
        Ok(items)
    }
}

/// Opens a view in which `revision` has not been compacted.
async fn view_of(store: &Store, layout: &Layout, revision: i64) -> Result<View> {
    let (view, state) = open_view(store, layout, Consistency::Linearizable).await?;
    if revision < state.compacted {
        return Err(Error::Compacted);
    }
    Ok(view)
}

/// Merges `overlay` into `items` through `last_key`, or to the end of the range if that is `None`.
fn overlaid(
    items: Vec<Item>,
    overlay: &KeyOverlay,
    range: &KeyRange,
    last_key: Option<&Bytes>,
) -> Vec<Item> {
    let upper = match (last_key, range) {
        (Some(last), _) => Bound::Included(last),
        (None, KeyRange::Span(_, Some(end))) => Bound::Excluded(end),
        (None, _) => Bound::Unbounded,
    };
    let mut changes = overlay
        .range::<Bytes, _>((Bound::Included(range.start()), upper))
        .peekable();

    let mut merged = Vec::with_capacity(items.len());
    for item in items {
        while let Some((key, change)) = changes.next_if(|(key, _)| **key < item.0) {
            merged.extend(change.clone().map(|change| (key.clone(), change)));
        }
        match changes.next_if(|(key, _)| **key == item.0) {
            Some((key, change)) => {
                merged.extend(change.clone().map(|change| (key.clone(), change)));
            }
            None => merged.push(item),
        }
    }
    for (key, change) in changes {
        merged.extend(change.clone().map(|change| (key.clone(), change)));
    }
    merged
}

/// Returns the part of `range` after `last`.
fn after(range: &KeyRange, last: &Bytes) -> Option<KeyRange> {
    at_or_after(range, successor(last))
}

/// Returns the part of `range` from `key` on.
fn at_or_after(range: &KeyRange, key: Bytes) -> Option<KeyRange> {
    let rest = match range {
        KeyRange::Point(point) if key <= *point => range.clone(),
        KeyRange::Point(_) => return None,
        KeyRange::Span(_, end) => KeyRange::Span(key, end.clone()),
    };
    if rest.is_empty() { None } else { Some(rest) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::cache::Part;
    use crate::mvcc::keyspace::Value;
    use futures_util::FutureExt;

    #[test]
    fn long_cache_scan_yields_to_other_tasks() {
        let is_done_at_once = |keys: usize| {
            let item = |number| {
                let current = Current {
                    create_revision: 1,
                    mod_revision: 1,
                    sub: 0,
                    version: 1,
                    lease: 0,
                    value: Value::Inline(Bytes::new()),
                };
                (Bytes::from(format!("{number:05}")), current)
            };
            let items: Vec<Item> = (0..keys).map(item).collect();
            let parts = items
                .chunks(100)
                .map(|part| Part::of(Arc::new(part.to_vec())));
            let snapshot = Snapshot {
                revision: 1,
                count: keys,
                parts: parts.collect(),
            };
            let everything = KeyRange::Span(Bytes::new(), None);
            let mut cursor = Cursor::cached(Layout::new(Bytes::new()), snapshot, None, everything);
            let walk = async { while let Ok(Some(_)) = cursor.next_page().await {} };
            walk.now_or_never().is_some()
        };
        assert!(is_done_at_once(CACHED_KEYS));
        assert!(!is_done_at_once(CACHED_KEYS + 1));
    }
}
