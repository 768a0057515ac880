//! Reads events from the store for watchers that cannot be served from memory.
//!
//! The history is read one *page* at a time. A page holds whole revisions, because a watcher must
//! get all events of a revision together. Reading it takes three passes:
//!
//! 1. Scan the history records, and keep the changes that some watcher wants.
//! 2. Read the version that each change has replaced, if a watcher wants `prev_kv`.
//! 3. Read the values that are stored as blobs, and build the events.
//!
//! Two kinds of revision are treated differently. A *large* one has many watched changes. It gets
//! a page of its own, so that watchers of other keys need not wait for it. An *oversized* one does
//! not fit in memory, and is read in pieces by `oversized`.
//!
//! A view of FoundationDB lasts for five seconds, and one revision can take longer to read. The
//! reader then continues in a new view, from which compaction may have deleted records.

mod oversized;

pub(super) use oversized::{Oversized, Pieces, StoredEvents};

use super::Commit;
use super::selector::{GroupId, Groups, Wanted};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{
    Change, Current, Layout, Revision, State, blob, changes, lookup, retention, successor,
};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Consistency, Direction, PageLimit, Store, StoreError, View};
use bytes::Bytes;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Limit on the records scanned for a page, watched or not. The revision that reaches the limit is
/// the last one in the page.
const PAGE_RECORDS: usize = 16 * 1024;

/// Limit on the bytes scanned for a page, watched or not, because a page must be read within one
/// short-lived view. The revision that reaches the limit is the last one in the page.
const PAGE_READ_BYTES: usize = 16 * 1024 * 1024;

/// Time after which the scan for a page stops, once it has finished the revision that it is
/// reading. This leaves time for the remaining reads before the view expires.
const PAGE_READ_TIME: Duration = Duration::from_secs(1);

/// The size of one store read during the scan.
const SCAN_LIMIT: PageLimit = PageLimit {
    items: 1000,
    bytes: 1024 * 1024,
};

/// Number of changes whose previous versions are read concurrently.
const LOADS_AT_ONCE: usize = 64;

/// A batch of values that are read concurrently ends with the change that brings it to this size.
const VALUES_BYTES: u64 = 4 << 20;

/// A revision with this many watched changes is large. It gets a page of its own, for which only its
/// own watchers wait.
const LARGE_CHANGES: usize = 256;

/// Number of previous versions read concurrently within one revision. The limit is higher because a
/// revision is never split across pages, however long it takes to read.
const REVISION_LOADS_AT_ONCE: usize = 1000;

/// The approximate memory of a change and its event, besides the key and the values.
const CHANGE_BYTES: u64 = 512;

/// Attempts to read a page whose view expires, before its watchers yield to others.
const VIEW_ATTEMPTS: usize = 3;

/// The history subspace of an instance.
#[derive(Clone)]
pub(super) struct History {
    pub store: Store,
    pub layout: Layout,
}

/// The revisions to read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    /// The first revision to read.
    pub from: i64,
    /// The last revision to read. A page may end earlier.
    pub newest: i64,
    /// Maximum number of revisions with watched events per page.
    pub page_revisions: usize,
    /// Limit on a page's bytes of watched keys and values, or of previous values. The revision that
    /// reaches the limit is the last one in the page.
    pub page_bytes: usize,
    /// A revision whose events would take more memory than this is [oversized](Page::Oversized).
    pub revision_bytes: usize,
    /// Whether the watchers were synced before they fell behind. A synced watcher would have got
    /// `prev_kv` with each event, so these get it even at or below the compacted revision.
    pub was_synced: bool,
}

/// The result of reading one page of history.
#[derive(Debug)]
pub(super) enum Page {
    /// The watched events on the page.
    Commits {
        commits: Vec<Commit>,
        /// The first revision that is not on the page.
        next: i64,
        /// The events whose previous version is required but was deleted by compaction.
        incomplete: Vec<Commit>,
        /// The compacted revision.
        oldest: i64,
    },
    /// The first revision with watched events, which must be read in pieces.
    Oversized(Arc<Oversized>),
    /// Compaction has deleted part of the requested history.
    Compacted {
        /// The compacted revision.
        oldest: i64,
        /// The requested history is complete from this revision on.
        complete_from: Revision,
    },
}

/// Returns the length of a version's value, whether inline or a blob.
fn value_bytes(version: &Current) -> u64 {
    version.value.len_bytes()
}

/// Appends an event to the commit for `revision`.
fn push_event(commits: &mut Vec<Commit>, revision: i64, event: Event) {
    match commits.last_mut() {
        Some(commit) if commit.revision == revision => commit.events.push(event),
        _ => commits.push(Commit {
            revision,
            events: vec![event],
        }),
    }
}

/// A change that the scan has found and that at least one watcher wants.
struct Found {
    revision: Revision,
    change: Change,
    wanted: Wanted,
}

impl Found {
    fn memory_bytes(&self) -> u64 {
        let value_bytes = self.change.put.as_ref().map_or(0, value_bytes);
        value_bytes.saturating_add(CHANGE_BYTES + self.change.key.len() as u64)
    }
}

/// The result of the scan for one page.
struct WatchedChanges {
    /// The changes, in the order of the history.
    found: Vec<Found>,
    /// The first revision that the scan has not covered.
    next: i64,
}

/// What the scan for one page has read so far.
#[derive(Default)]
struct Scanned {
    /// The watched changes.
    found: Vec<Found>,
    /// The number of revisions in `found`.
    revisions: usize,
    /// The size of the watched keys and values.
    watched_bytes: u64,
    /// The number of records, watched or not.
    records: usize,
    /// The size of those records.
    read_bytes: usize,
    /// The index in `found` of the first change in the last revision.
    revision_start: usize,
    /// The memory of the changes from that index on.
    revision_bytes: u64,
    /// The groups for which a change was kept after its revision had become oversized.
    matched: HashSet<GroupId>,
}

impl Scanned {
    /// Ends the page before the revision `next`.
    fn end_before(self, next: i64) -> WatchedChanges {
        WatchedChanges {
            found: self.found,
            next,
        }
    }

    /// Returns whether the page must end with the revision that is being read.
    fn is_full(&self, span: &Span) -> bool {
        self.revisions >= span.page_revisions
            || self.watched_bytes >= span.page_bytes as u64
            || self.is_last_revision_large()
            || self.records >= PAGE_RECORDS
            || self.read_bytes >= PAGE_READ_BYTES
    }

    fn is_last_revision_large(&self) -> bool {
        self.found.len() - self.revision_start >= LARGE_CHANGES
    }

    /// Adds the next watched change.
    fn add<M>(
        &mut self,
        revision: Revision,
        change: Change,
        wanted: Wanted,
        groups: &Groups<M>,
        span: &Span,
    ) {
        let put_bytes = change.put.as_ref().map_or(0, value_bytes);
        self.watched_bytes = self
            .watched_bytes
            .saturating_add(put_bytes)
            .saturating_add(change.key.len() as u64);

        let is_same_revision = |last: &Found| last.revision.main == revision.main;
        if !self.found.last().is_some_and(is_same_revision) {
            self.revisions += 1;
            self.revision_start = self.found.len();
            self.revision_bytes = 0;
        }

        // An oversized revision will be read again in pieces, so its changes need not all be kept.
        // The caller only has to learn which watchers it affects. From here on, a change is
        // therefore kept only if it is the first to match some group of watchers.
        let is_oversized =
            self.is_last_revision_large() && self.revision_bytes > span.revision_bytes as u64;
        if is_oversized && !groups.add_matching(&change.key, &mut self.matched) {
            return;
        }

        let found = Found {
            revision,
            change: change.detached(),
            wanted,
        };
        self.revision_bytes = self.revision_bytes.saturating_add(found.memory_bytes());
        self.found.push(found);
    }
}

/// Returns the first change to each key in each revision, or an empty map if no transaction wrote a
/// key twice.
fn first_changes(page: &[Found]) -> HashMap<(i64, &Bytes), &Found> {
    let is_second_write = |found: &Found| {
        let replaced = found.change.replaced;
        replaced.is_some_and(|version| version.revision.main == found.revision.main)
    };
    if !page.iter().any(is_second_write) {
        return HashMap::new();
    }

    // Iterate in reverse so that a key's first change overwrites its later ones.
    let changes = page.iter().rev();
    changes
        .map(|found| ((found.revision.main, &found.change.key), found))
        .collect()
}

/// The reads for one page. They continue in a new view if theirs expires.
struct Reader<'a> {
    history: &'a History,
    span: &'a Span,
    /// The state of the first view.
    state: State,
    view: View,
    /// Whether `view` has replaced the first view, so that compaction may have deleted from it.
    is_renewed: bool,
}

/// What is known of the version that a change has replaced.
#[derive(Clone, Default)]
struct PreviousVersion {
    /// The version, unless there was none, no watcher wants it, or it has been deleted.
    version: Option<Current>,
    /// Whether compaction has deleted the version.
    is_deleted: bool,
}

/// A history record to read in the search for a change's previous version.
struct Lookup {
    /// The index of the change in its batch.
    index: usize,
    /// The position of the record in the history.
    at: Revision,
}

impl History {
    /// Reads one page of the events in `span` that `groups` watch.
    ///
    /// If the page is a large revision, `on_large` is called before the slow reads begin, with the
    /// sorted keys of the watched changes and the revision after the page. The caller can then let
    /// the watchers of other keys move on.
    pub async fn page<M>(
        &self,
        span: &Span,
        groups: &Groups<M>,
        mut on_large: impl FnMut(&[Bytes], i64),
    ) -> Result<Page> {
        let mut consistency = Consistency::Serializable;
        for _ in 0..VIEW_ATTEMPTS {
            let read = async {
                let (view, state) = self.open_view(consistency).await?;
                let reader = Reader {
                    history: self,
                    span,
                    state,
                    view,
                    is_renewed: false,
                };
                reader.page(groups, &mut on_large).await
            };

            match read.await {
                Err(Error::Store(StoreError::ViewExpired)) => {}
                // The page covers no revision, so the view is older than the state that the hub has
                // published. Retry with a current one.
                Ok(Page::Commits { next, .. }) if next <= span.from => {
                    consistency = Consistency::Linearizable;
                }
                outcome => return outcome,
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    /// Opens a view and returns it with its keyspace state, waiting for a lagging store.
    async fn open_view(&self, consistency: Consistency) -> Result<(View, State)> {
        let (view, record) = self
            .store
            .view_and_get(&self.layout.state(), consistency)
            .await?;
        Ok((view, lookup::decode_state(record)?))
    }
}

impl Reader<'_> {
    async fn page<M>(
        mut self,
        groups: &Groups<M>,
        on_large: &mut impl FnMut(&[Bytes], i64),
    ) -> Result<Page> {
        let state = self.state;
        if let Some(compacted) = self.check_compacted().await? {
            return Ok(compacted);
        }

        let WatchedChanges { found, mut next } = self.scan(groups).await?;
        // A page is a large revision if its first `LARGE_CHANGES` changes all belong to one
        // revision.
        let last = found.get(LARGE_CHANGES - 1);
        if last.is_some_and(|last| last.revision.main == found[0].revision.main) {
            let mut keys = Vec::from_iter(found.iter().map(|watched| watched.change.key.clone()));
            keys.sort_unstable();
            on_large(&keys, next);
        }

        let before = self.page_previous_versions(&found).await?;
        // If not all changes fit, the page ends before the first one that does not. If none fits,
        // the first revision is oversized.
        if let Some(first_left_out) = found.get(before.len()) {
            next = first_left_out.revision.main;
            if before.is_empty() {
                return Ok(Page::Oversized(Oversized::new(self, next)));
            }
        }

        let mut commits = Vec::new();
        let mut incomplete = Vec::new();
        let changes: Vec<_> = found.into_iter().zip(before).collect();
        let mut rest = &changes[..];
        while !rest.is_empty() {
            let events = self.events(rest, VALUES_BYTES).await?;
            let batch;
            (batch, rest) = rest.split_at(events.len());
            for ((found, previous), event) in batch.iter().zip(events) {
                if previous.is_deleted {
                    push_event(&mut incomplete, found.revision.main, event.clone());
                }
                push_event(&mut commits, found.revision.main, event);
            }
        }

        Ok(Page::Commits {
            commits,
            next,
            incomplete,
            oldest: state.compacted,
        })
    }

    /// Returns [`Page::Compacted`] if compaction has deleted changes from the span.
    ///
    /// Compaction first records its revision, and deletes the history afterwards. If it has
    /// recorded revision 100 but has only deleted up to 40, a span from 60 can still be read.
    async fn check_compacted(&self) -> Result<Option<Page>> {
        let oldest = self.state.compacted;
        if self.span.from >= oldest {
            return Ok(None);
        }

        let complete_from = retention::next(&self.view, &self.history.layout).await?;
        // Compaction keeps the changes at the compacted revision itself.
        let complete_from = complete_from.min(Revision::first_of(oldest));
        if complete_from <= Revision::first_of(self.span.from) {
            return Ok(None);
        }
        Ok(Some(Page::Compacted {
            oldest,
            complete_from,
        }))
    }

    /// Returns the watched changes of one page, in whole revisions. Of an oversized revision, it
    /// returns only enough changes to exceed the limit, and one for each group that is affected.
    async fn scan<M>(&mut self, groups: &Groups<M>) -> Result<WatchedChanges> {
        let span = self.span;
        let state = self.state;
        let layout = &self.history.layout;
        let mut has_read = false;
        let mut newest = span.newest.min(state.revision);
        let mut end = changes::after(layout, newest);
        let mut start = layout.history(Revision::first_of(span.from));
        let mut scanned = Scanned::default();
        let mut last_scanned = span.from;
        let started_at = Instant::now();

        while start < end {
            let page = self.view.scan(&start, &end, SCAN_LIMIT, Direction::Forward);
            let page = match page.await {
                // One revision can outlast any view, so continue in a new one. That is pointless if
                // this view has served no read. It is unsafe below the compacted revision, where
                // the new view could lack records that the scan has yet to reach.
                Err(StoreError::ViewExpired) if has_read && state.compacted <= last_scanned => {
                    self.renew_view().await?;
                    has_read = false;
                    continue;
                }
                page => page?,
            };
            has_read = true;

            for (key, record) in &page.items {
                let revision = layout.history_revision(key)?;
                if scanned.is_full(span) && revision.main != last_scanned {
                    return Ok(scanned.end_before(revision.main));
                }

                last_scanned = revision.main;
                scanned.records += 1;
                scanned.read_bytes += record.len();

                let change = Change::decode(revision, record.clone())?;
                let Some(wanted) = groups.wanted(&change.key, change.put.is_some()) else {
                    continue;
                };
                scanned.add(revision, change, wanted, groups, span);

                // A large revision gets a page of its own, so end this page before it.
                if scanned.revision_start > 0 && scanned.is_last_revision_large() {
                    scanned.found.truncate(scanned.revision_start);
                    return Ok(scanned.end_before(revision.main));
                }
            }

            match page.items.last() {
                Some((key, _)) if page.more => start = successor(key),
                _ => break,
            }
            if started_at.elapsed() >= PAGE_READ_TIME {
                // End the page at the current revision, which may have more records.
                newest = last_scanned;
                end = changes::after(layout, newest);
            }
            // Give priority to other tasks on this thread.
            tokio::task::yield_now().await;
        }
        Ok(scanned.end_before(newest + 1))
    }

    /// Returns the [previous version](Self::previous_versions) of each change, stopping after the
    /// revision that fills the page, or before an oversized one. The scan cannot apply these limits
    /// because it does not know the sizes.
    async fn page_previous_versions(&mut self, found: &[Found]) -> Result<Vec<PreviousVersion>> {
        let span = self.span;
        let first_changes = first_changes(found);
        let mut versions = Vec::with_capacity(found.len());
        let mut last_revision = span.from;
        let mut page_bytes = 0u64;
        let mut revision_start = 0;
        let mut revision_bytes = 0u64;

        while versions.len() < found.len() {
            let rest = &found[versions.len()..];
            let main = rest[0].revision.main;
            // Read `LOADS_AT_ONCE` changes together, or more if they all belong to one revision.
            let same_revision = rest.iter().take(REVISION_LOADS_AT_ONCE);
            let same_revision = same_revision
                .take_while(|watched| watched.revision.main == main)
                .count();
            let batch = &rest[..same_revision.max(LOADS_AT_ONCE).min(rest.len())];

            let before = self.previous_versions(Some(&first_changes), batch).await?;
            for (watched, before) in batch.iter().zip(before) {
                let revision = watched.revision.main;
                if page_bytes >= span.page_bytes as u64 && revision != last_revision {
                    return Ok(versions);
                }
                if revision != last_revision {
                    last_revision = revision;
                    revision_start = versions.len();
                    revision_bytes = 0;
                }

                let before_bytes = before.version.as_ref().map_or(0, value_bytes);
                page_bytes = page_bytes.saturating_add(before_bytes);
                revision_bytes = revision_bytes
                    .saturating_add(watched.memory_bytes())
                    .saturating_add(before_bytes);

                // Leave out an oversized revision. One with a single event stays, however large it
                // is, because reading it in pieces would save no memory.
                if revision_bytes > span.revision_bytes as u64 && versions.len() > revision_start {
                    versions.truncate(revision_start);
                    return Ok(versions);
                }
                versions.push(before);
            }

            if batch.iter().any(|watched| watched.wanted.prev_kv) {
                // Give priority to other tasks on this thread.
                tokio::task::yield_now().await;
            }
        }
        Ok(versions)
    }

    /// Returns the previous version of each change in `batch`, for its `prev_kv`.
    ///
    /// That is the version before the change's transaction. Usually it is the record that the
    /// change has replaced. If a transaction has put a key twice, though, the second put has
    /// replaced the first, and the search must step back once more. All searches step back
    /// together, with one batched read per step.
    ///
    /// `first_changes` is `None` if the revision is not in memory as a whole.
    async fn previous_versions(
        &mut self,
        first_changes: Option<&HashMap<(i64, &Bytes), &Found>>,
        batch: &[Found],
    ) -> Result<Vec<PreviousVersion>> {
        let state = self.state;
        let layout = &self.history.layout;

        let mut before = vec![PreviousVersion::default(); batch.len()];
        let mut lookups = self.first_lookups(batch);
        while !lookups.is_empty() {
            let keys = lookups.iter().map(|lookup| layout.history(lookup.at));
            let keys: Vec<_> = keys.collect();
            let records = match self.view.get_many(&keys).await {
                Err(StoreError::ViewExpired) => {
                    self.renew_view().await?;
                    self.view.get_many(&keys).await?
                }
                records => records?,
            };

            let mut further = Vec::new();
            for (Lookup { index, at }, record) in lookups.into_iter().zip(records) {
                let main = batch[index].revision.main;
                let key = &batch[index].change.key;
                let Some(record) = record else {
                    before[index] = PreviousVersion {
                        version: None,
                        is_deleted: main <= state.compacted,
                    };
                    continue;
                };

                let change = Change::decode(at, record)?;
                if at.main != main || change.put.is_none() {
                    before[index] = PreviousVersion {
                        version: change.detached().put,
                        is_deleted: false,
                    };
                    continue;
                }

                // The transaction replaced its own write, so step back further. If it deleted the
                // key earlier, the version is the one that this deletion replaced.
                let replaced = match (change.replaced, first_changes) {
                    (Some(replaced), _) => Some(replaced),
                    (None, Some(first_changes)) => {
                        let first = first_changes.get(&(main, key));
                        first
                            .filter(|first| first.revision < at)
                            .and_then(|first| first.change.replaced)
                    }
                    (None, None) => self.first_replaced(key, main).await?,
                };
                further.extend(replaced.map(|version| Lookup {
                    index,
                    at: version.revision,
                }));
            }
            lookups = further;
        }
        Ok(before)
    }

    /// Returns a lookup of the replaced record for each change in `batch` that needs `prev_kv`.
    fn first_lookups(&self, batch: &[Found]) -> Vec<Lookup> {
        let mut lookups = Vec::new();
        for (index, found) in batch.iter().enumerate() {
            let change = &found.change;
            let creates = |put: &Current| put.create_revision == put.mod_revision;
            let is_created = change.put.as_ref().is_some_and(creates);
            // `prev_kv` is a read at the preceding revision. After a compaction at 100, an event at
            // 100 therefore has none, because revision 99 can no longer be read.
            let is_shown = self.span.was_synced || found.revision.main > self.state.compacted;
            let is_wanted = found.wanted.prev_kv && is_shown && !is_created;
            if is_wanted && let Some(replaced) = change.replaced {
                let at = replaced.revision;
                lookups.push(Lookup { index, at });
            }
        }
        lookups
    }

    /// Replaces the expired view, unless a new compaction is deleting from the page. The new view has
    /// all the page's records, except those that an earlier compaction has deleted since.
    async fn renew_view(&mut self) -> Result<()> {
        let open = self.history.open_view(Consistency::Linearizable);
        let (view, State { compacted, .. }) = open.await?;
        if compacted >= self.span.from
            && compacted != self.state.compacted
            && retention::may_have_reached(&view, &self.history.layout, self.span.from).await?
        {
            return Err(StoreError::ViewExpired.into());
        }

        self.view = view;
        self.is_renewed = true;
        Ok(())
    }

    /// Reads the values of the first few `changes`, and returns their events. The last is the one
    /// that brings the keys and values to `bytes_max`.
    async fn events(
        &mut self,
        changes: &[(Found, PreviousVersion)],
        bytes_max: u64,
    ) -> Result<Vec<Event>> {
        let mut values = Vec::new();
        let mut count = 0;
        let mut bytes = 0;
        while bytes < bytes_max
            && let Some((found, previous)) = changes.get(count)
        {
            for version in found.change.put.iter().chain(&previous.version) {
                bytes += value_bytes(version);
                values.push(version.value.clone());
            }
            bytes += found.change.key.len() as u64;
            count += 1;
        }

        let layout = &self.history.layout;
        let mut read = blob::read_all(&self.view, layout, &mut values).await;
        if matches!(read, Err(Error::Store(StoreError::ViewExpired))) {
            self.renew_view().await?;
            read = blob::read_all(&self.view, layout, &mut values).await;
        }

        let may_be_deleted = self.is_renewed && self.span.from <= self.state.compacted;
        let mut values = match read {
            // A missing blob looks like corruption, but here compaction may have deleted it after
            // the first view expired. Restart the page, which finds the watchers that needed it.
            Err(Error::CorruptRecord { .. }) if may_be_deleted => {
                return Err(StoreError::ViewExpired.into());
            }
            values => values?.into_iter(),
        };

        let event = |(found, previous): &(Found, PreviousVersion)| {
            let key = &found.change.key;
            let mut key_value = |version: &Current| {
                version.to_key_value(key.clone(), values.next().unwrap_or_default())
            };
            let (kind, kv) = match &found.change.put {
                Some(put) => (EventType::Put, key_value(put)),
                None => {
                    let kv = KeyValue {
                        key: key.clone(),
                        mod_revision: found.revision.main,
                        ..KeyValue::default()
                    };
                    (EventType::Delete, kv)
                }
            };
            Event {
                r#type: kind as i32,
                kv: Some(kv),
                prev_kv: previous.version.as_ref().map(key_value),
            }
        };
        Ok(changes[..count].iter().map(event).collect())
    }
}
