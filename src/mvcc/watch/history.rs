//! Reads events from the store for watchers that cannot be served from memory.

use super::Commit;
use super::selector::{Groups, Wanted};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{
    Change, Current, Layout, Revision, State, changes, lookup, retention, successor,
};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Consistency, Direction, PageLimit, Store, StoreError, View};
use bytes::Bytes;
use futures_util::future::try_join_all;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// Limit on a page's bytes of watched keys and values, or of previous values. The revision that
/// reaches the limit is the last one in the page.
const PAGE_BYTES: u64 = 1024 * 1024;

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

/// Number of changes whose blobs and previous versions are read concurrently.
const LOADS_AT_ONCE: usize = 64;

/// Number of previous versions read concurrently within one revision. The limit is higher because a
/// revision is never split across pages, however long it takes to read.
const REVISION_LOADS_AT_ONCE: usize = 1000;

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
    pub from: i64,
    pub newest: i64,
    /// Maximum number of revisions with watched events per page.
    pub page_revisions: usize,
    /// Whether to return previous versions even at or below the compacted revision.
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
fn add(commits: &mut Vec<Commit>, revision: i64, event: Event) {
    match commits.last_mut() {
        Some(commit) if commit.revision == revision => commit.events.push(event),
        _ => commits.push(Commit {
            revision,
            events: vec![event],
        }),
    }
}

struct Found {
    revision: Revision,
    change: Change,
    wanted: Wanted,
}

/// Returns the first change to each key in each revision, or an empty map if no transaction wrote a
/// key twice.
fn first_changes(page: &[Found]) -> HashMap<(i64, &Bytes), &Found> {
    let is_again = |found: &Found| {
        let replaced = found.change.replaced;
        replaced.is_some_and(|version| version.revision.main == found.revision.main)
    };
    if !page.iter().any(is_again) {
        return HashMap::new();
    }
    // Iterate in reverse so that a key's first change overwrites its later ones.
    let changes = page.iter().rev();
    changes
        .map(|found| ((found.revision.main, &found.change.key), found))
        .collect()
}

impl History {
    /// Reads one page of the events in `span` that `groups` watch.
    pub async fn page<M>(&self, span: &Span, groups: &Groups<M>) -> Result<Page> {
        let mut consistency = Consistency::Serializable;
        for _ in 0..VIEW_ATTEMPTS {
            match self.page_of(consistency, span, groups).await {
                Err(Error::Store(StoreError::ViewExpired)) => {}
                // The view is older than the hub's published state, so retry with a current one.
                Ok(Page::Commits { next, .. }) if next <= span.from => {
                    consistency = Consistency::Linearizable;
                }
                outcome => return outcome,
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    async fn page_of<M>(
        &self,
        consistency: Consistency,
        span: &Span,
        groups: &Groups<M>,
    ) -> Result<Page> {
        let (view, state) = &self.open_view(consistency).await?;
        if span.from < state.compacted {
            // Compaction keeps the changes at the compacted revision itself.
            let complete_from = retention::next(view, &self.layout).await?;
            let complete_from = complete_from.min(Revision::first_of(state.compacted));
            if complete_from > Revision::first_of(span.from) {
                let oldest = state.compacted;
                return Ok(Page::Compacted {
                    oldest,
                    complete_from,
                });
            }
        }
        let readable = Span {
            newest: span.newest.min(state.revision),
            ..*span
        };
        let (found, mut next) = self.scan(view, &readable, state, groups).await?;
        let before = self
            .page_previous_versions(view, span, state, &found)
            .await?;
        if let Some(beyond) = found.get(before.len()) {
            next = beyond.revision.main;
        }
        let (mut commits, mut incomplete) = (Vec::new(), Vec::new());
        let changes: Vec<_> = found.iter().zip(before).collect();
        for batch in changes.chunks(LOADS_AT_ONCE) {
            let load = batch
                .iter()
                .map(|(found, (before, _))| self.event(view, span, state, found, before.as_ref()));
            let events = try_join_all(load).await?;
            for ((found, (_, is_gone)), event) in batch.iter().zip(events) {
                if *is_gone {
                    add(&mut incomplete, found.revision.main, event.clone());
                }
                add(&mut commits, found.revision.main, event);
            }
        }
        Ok(Page::Commits {
            commits,
            next,
            incomplete,
            oldest: state.compacted,
        })
    }

    /// Opens a view and returns it with its keyspace state, waiting for a lagging store.
    async fn open_view(&self, consistency: Consistency) -> Result<(View, State)> {
        let (view, record) = self
            .store
            .view_and_get(&self.layout.state(), consistency)
            .await?;
        Ok((view, lookup::decode_state(record)?))
    }

    /// Returns the watched changes in `span`, in whole revisions, and the next revision to read.
    async fn scan<M>(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        groups: &Groups<M>,
    ) -> Result<(Vec<Found>, i64)> {
        let (mut view, mut has_read) = (view.clone(), false);
        let mut newest = span.newest;
        let mut end = changes::after(&self.layout, newest);
        let mut start = self.layout.history(Revision::first_of(span.from));
        let mut found = Vec::<Found>::new();
        let (mut revisions, mut records, mut bytes) = (0, 0, 0u64);
        let mut read_bytes = 0;
        let mut last_scanned = span.from;
        let begin = Instant::now();
        while start < end {
            let page = view.scan(&start, &end, SCAN_LIMIT, Direction::Forward);
            let page = match page.await {
                // One revision can outlast any view. Compaction may be deleting older revisions.
                Err(StoreError::ViewExpired) if has_read && state.compacted <= last_scanned => {
                    (view, has_read) = (self.renew_view(span, state).await?, false);
                    continue;
                }
                page => page?,
            };
            has_read = true;
            for (key, record) in &page.items {
                let revision = self.layout.history_revision(key)?;
                let full = revisions >= span.page_revisions
                    || bytes >= PAGE_BYTES
                    || records >= PAGE_RECORDS
                    || read_bytes >= PAGE_READ_BYTES;
                if full && revision.main != last_scanned {
                    return Ok((found, revision.main));
                }
                last_scanned = revision.main;
                records += 1;
                read_bytes += record.len();
                let change = Change::decode(revision, record.clone())?;
                if let Some(wanted) = groups.wanted(&change.key, change.put.is_some()) {
                    let put_bytes = change.put.as_ref().map_or(0, value_bytes);
                    bytes = bytes.saturating_add(put_bytes);
                    bytes = bytes.saturating_add(change.key.len() as u64);
                    let same = |found: &Found| found.revision.main == revision.main;
                    revisions += usize::from(!found.last().is_some_and(same));
                    found.push(Found {
                        revision,
                        change: change.detached(),
                        wanted,
                    });
                }
            }
            match page.items.last() {
                Some((key, _)) if page.more => start = successor(key),
                _ => break,
            }
            if begin.elapsed() >= PAGE_READ_TIME {
                // End the page at the current revision, which may have more records.
                newest = last_scanned;
                end = changes::after(&self.layout, newest);
            }
            // Give priority to other tasks on this thread.
            tokio::task::yield_now().await;
        }
        Ok((found, newest + 1))
    }

    /// Returns the [previous version](Self::previous_versions) of each change, stopping after the
    /// revision that fills the page. The scan cannot apply this limit because it does not know the
    /// sizes.
    async fn page_previous_versions(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        found: &[Found],
    ) -> Result<Vec<(Option<Current>, bool)>> {
        let first_changes = first_changes(found);
        let mut all = Vec::with_capacity(found.len());
        let (mut last, mut bytes) = (span.from, 0u64);
        while all.len() < found.len() {
            let rest = &found[all.len()..];
            let main = rest[0].revision.main;
            let alike = rest.iter().take(REVISION_LOADS_AT_ONCE);
            let alike = alike.take_while(|one| one.revision.main == main).count();
            let batch = &rest[..alike.max(LOADS_AT_ONCE).min(rest.len())];
            let before = self
                .previous_versions(view, span, state, &first_changes, batch)
                .await?;
            for (one, before) in batch.iter().zip(before) {
                let revision = one.revision.main;
                if bytes >= PAGE_BYTES && revision != last {
                    return Ok(all);
                }
                last = revision;
                bytes = bytes.saturating_add(before.0.as_ref().map_or(0, value_bytes));
                all.push(before);
            }
            if batch.iter().any(|one| one.wanted.prev_kv) {
                // Give priority to other tasks on this thread.
                tokio::task::yield_now().await;
            }
        }
        Ok(all)
    }

    /// For each change that needs `prev_kv`, returns the version before its transaction and whether
    /// compaction has deleted that version. All changes step back together, with one batched read
    /// per step.
    async fn previous_versions(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        first_changes: &HashMap<(i64, &Bytes), &Found>,
        batch: &[Found],
    ) -> Result<Vec<(Option<Current>, bool)>> {
        let mut before = vec![(None, false); batch.len()];
        let mut chains = Vec::<(usize, Revision)>::new();
        for (index, found) in batch.iter().enumerate() {
            let (main, change) = (found.revision.main, &found.change);
            let creates = |put: &Current| put.create_revision == put.mod_revision;
            let is_created = change.put.as_ref().is_some_and(creates);
            // `prev_kv` is a read at the preceding revision, which must not be compacted.
            let is_shown = span.was_synced || main > state.compacted;
            let is_wanted = found.wanted.prev_kv && is_shown && !is_created;
            let replaced = change.replaced.filter(|_| is_wanted);
            chains.extend(replaced.map(|version| (index, version.revision)));
        }
        while !chains.is_empty() {
            let keys = chains.iter().map(|(_, at)| self.layout.history(*at));
            let keys: Vec<_> = keys.collect();
            let records = match view.get_many(&keys).await {
                Err(StoreError::ViewExpired) => {
                    let view = self.renew_view(span, state).await?;
                    view.get_many(&keys).await?
                }
                records => records?,
            };
            let mut further = Vec::new();
            for ((index, at), record) in chains.into_iter().zip(records) {
                let (main, key) = (batch[index].revision.main, &batch[index].change.key);
                let Some(record) = record else {
                    before[index] = (None, main <= state.compacted);
                    continue;
                };
                let change = Change::decode(at, record)?;
                if at.main != main || change.put.is_none() {
                    before[index] = (change.detached().put, false);
                    continue;
                }
                // The transaction replaced its own write, so step back further. If it deleted the
                // key earlier, that deletion is on this page too.
                let first = first_changes.get(&(main, key));
                let deletion = first.filter(|first| first.revision < at);
                let replaced = change.replaced.or_else(|| deletion?.change.replaced);
                further.extend(replaced.map(|version| (index, version.revision)));
            }
            chains = further;
        }
        Ok(before)
    }

    /// Replaces an expired view that had `state`, unless a new compaction has reached the page. The
    /// new view has all the page's records, except those that an earlier compaction has deleted
    /// since.
    async fn renew_view(&self, span: &Span, state: &State) -> Result<View> {
        let (view, State { compacted, .. }) = self.open_view(Consistency::Linearizable).await?;
        match compacted < span.from || compacted == state.compacted {
            true => Ok(view),
            false => Err(StoreError::ViewExpired.into()),
        }
    }

    async fn event(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        found: &Found,
        before: Option<&Current>,
    ) -> Result<Event> {
        let key = &found.change.key;
        let (kind, kv) = match &found.change.put {
            Some(put) => (
                EventType::Put,
                self.key_value(view, span, state, key, put).await?,
            ),
            None => {
                let kv = KeyValue {
                    key: key.clone(),
                    mod_revision: found.revision.main,
                    ..KeyValue::default()
                };
                (EventType::Delete, kv)
            }
        };
        let prev_kv = match before {
            Some(before) => Some(self.key_value(view, span, state, key, before).await?),
            None => None,
        };
        Ok(Event {
            r#type: kind as i32,
            kv: Some(kv),
            prev_kv,
        })
    }

    async fn key_value(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        key: &Bytes,
        version: &Current,
    ) -> Result<KeyValue> {
        let value = match lookup::value(view, &self.layout, &version.value).await {
            Err(Error::Store(StoreError::ViewExpired)) => {
                let view = self.renew_view(span, state).await?;
                match lookup::value(&view, &self.layout, &version.value).await {
                    // Compaction may have deleted the blob. Restart the page to find the affected
                    // watchers.
                    Err(Error::CorruptRecord { .. }) if span.from <= state.compacted => {
                        return Err(StoreError::ViewExpired.into());
                    }
                    value => value?,
                }
            }
            value => value?,
        };
        Ok(version.to_key_value(key.clone(), value))
    }
}
