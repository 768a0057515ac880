//! Reads what happened from the store, for watchers that cannot be served from memory.

use super::Commit;
use super::selector::{Groups, Wanted};
use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Change, Current, Layout, Revision, State, successor};
use crate::mvcc::maintenance::compaction;
use crate::mvcc::read;
use crate::mvcc::read::changes;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Consistency, Direction, PageLimit, Store, StoreError, View};
use bytes::Bytes;
use futures_util::future::try_join_all;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// A page ends with the revision that reaches this many bytes of wanted keys and values, or of values that were
/// there before.
const PAGE_BYTES: u64 = 1024 * 1024;

/// A page ends with the revision that reaches this many records, wanted or not.
const PAGE_RECORDS: usize = 16 * 1024;

/// A page ends with the revision that reaches this many bytes of records, wanted or not: it is read
/// in one view, which may not last long.
const PAGE_READ_BYTES: usize = 16 * 1024 * 1024;

/// A page ends with the revision that is reached when reading has taken this long, so that the view lasts for
/// what follows.
const PAGE_READ_TIME: Duration = Duration::from_secs(1);

/// What is asked of the store at once while scanning.
const SCAN_LIMIT: PageLimit = PageLimit {
    items: 1000,
    bytes: 1024 * 1024,
};

/// Changes whose blobs and former versions are read at the same time.
const LOADS_AT_ONCE: usize = 64;

/// Former versions that are read at the same time for changes of one revision: these are all on one page, whatever
/// that takes.
const REVISION_LOADS_AT_ONCE: usize = 1000;

/// How often in a row a page that outlives its view is begun again before others take the place of its watchers.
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
    /// A page ends with this many revisions in which something wanted happened.
    pub page_revisions: usize,
    /// Whoever reads it is shown what was there before also where that is compacted.
    pub is_owed: bool,
}

/// A stretch of history.
#[derive(Debug)]
pub(super) enum Page {
    /// What happened, of that which is wanted.
    Commits {
        commits: Vec<Commit>,
        /// The first revision that is not on the page.
        next: i64,
        /// Those of the events whose watchers are owed what was there before, where that is compacted, and gone.
        incomplete: Vec<Commit>,
        /// The compacted revision.
        oldest: i64,
    },
    /// Something of what is asked for is compacted, and gone.
    Compacted {
        /// The compacted revision.
        oldest: i64,
        /// From here on all is there yet that is asked for.
        whole_from: Revision,
    },
}

/// Bytes of a version's value, wherever they are.
fn value_bytes(version: &Current) -> u64 {
    match version.value.blob() {
        Some(blob) => blob.len_bytes,
        None => version.value.inline().map_or(0, Bytes::len) as u64,
    }
}

/// Adds what happened next at a revision.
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

/// The first change of each key at each revision, where a transaction has written a key again.
fn first_changes(page: &[Found]) -> HashMap<(i64, &Bytes), &Found> {
    let is_again = |found: &Found| {
        let replaced = found.change.replaced;
        replaced.is_some_and(|version| version.revision.main == found.revision.main)
    };
    if !page.iter().any(is_again) {
        return HashMap::new();
    }
    // Of several changes of a key the first one stays.
    let changes = page.iter().rev();
    changes
        .map(|found| ((found.revision.main, &found.change.key), found))
        .collect()
}

impl History {
    /// Reads what the groups want of a span of revisions, or of as much of it as a page holds.
    pub async fn page<M>(&self, span: &Span, groups: &Groups<M>) -> Result<Page> {
        let mut consistency = Consistency::Serializable;
        for _ in 0..VIEW_ATTEMPTS {
            match self.page_of(consistency, span, groups).await {
                Err(Error::Store(StoreError::ViewExpired)) => {}
                // A view that lags behind what the hub has announced is of no use here.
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
        let (view, state) = &self.look(consistency).await?;
        if span.from < state.compacted {
            // What happened at the compacted revision itself stays.
            let whole_from = compaction::next(view, &self.layout).await?;
            let whole_from = whole_from.min(Revision::first_of(state.compacted));
            if whole_from > Revision::first_of(span.from) {
                let oldest = state.compacted;
                return Ok(Page::Compacted { oldest, whole_from });
            }
        }
        let readable = Span {
            newest: span.newest.min(state.revision),
            ..*span
        };
        let (found, mut next) = self.scan(view, &readable, groups).await?;
        let before = self.before_all(view, span, state, &found).await?;
        if let Some(beyond) = found.get(before.len()) {
            next = beyond.revision.main;
        }
        let (mut commits, mut incomplete) = (Vec::new(), Vec::new());
        let changes: Vec<_> = found.iter().zip(before).collect();
        for some in changes.chunks(LOADS_AT_ONCE) {
            let load = some
                .iter()
                .map(|(found, (before, _))| self.event(view, span, state, found, before.as_ref()));
            let events = try_join_all(load).await?;
            for ((found, (_, is_gone)), event) in some.iter().zip(events) {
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

    /// A view and the keyspace's state in it; waits for a store that lags behind.
    async fn look(&self, consistency: Consistency) -> Result<(View, State)> {
        let (view, record) = self.store.look(&self.layout.state(), consistency).await?;
        Ok((view, read::decode_state(record)?))
    }

    /// The wanted changes from `from` on, whole revisions only, and the revision to go on with.
    async fn scan<M>(
        &self,
        view: &View,
        span: &Span,
        groups: &Groups<M>,
    ) -> Result<(Vec<Found>, i64)> {
        let mut newest = span.newest;
        let mut end = changes::after(&self.layout, newest);
        let mut start = self.layout.history(Revision::first_of(span.from));
        let mut found = Vec::<Found>::new();
        let (mut revisions, mut records, mut bytes) = (0, 0, 0u64);
        let mut read_bytes = 0;
        let mut last_scanned = span.from;
        let begin = Instant::now();
        while start < end {
            let page = view
                .scan(&start, &end, SCAN_LIMIT, Direction::Forward)
                .await?;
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
                // The page ends with the revision that was reached, of which there may be more.
                newest = last_scanned;
                end = changes::after(&self.layout, newest);
            }
            // Other work on this thread comes first.
            tokio::task::yield_now().await;
        }
        Ok((found, newest + 1))
    }

    /// What was there [before](Self::before) each of these changes, up to the end of the revision with which that
    /// fills a page: how much it is, the scan could not tell.
    async fn before_all(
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
            let some = &rest[..alike.max(LOADS_AT_ONCE).min(rest.len())];
            let before = self.before(view, span, state, &first_changes, some).await?;
            for (one, before) in some.iter().zip(before) {
                let revision = one.revision.main;
                if bytes >= PAGE_BYTES && revision != last {
                    return Ok(all);
                }
                last = revision;
                bytes = bytes.saturating_add(before.0.as_ref().map_or(0, value_bytes));
                all.push(before);
            }
            if some.iter().any(|one| one.wanted.prev_kv) {
                // Other work on this thread comes first.
                tokio::task::yield_now().await;
            }
        }
        Ok(all)
    }

    /// What the transactions found that made these changes, some of a page, where somebody wants to see it, and whether
    /// it is compacted, and gone. All go back one step at a time.
    async fn before(
        &self,
        view: &View,
        span: &Span,
        state: &State,
        first_changes: &HashMap<(i64, &Bytes), &Found>,
        some: &[Found],
    ) -> Result<Vec<(Option<Current>, bool)>> {
        let mut before = vec![(None, false); some.len()];
        let mut ways = Vec::<(usize, Revision)>::new();
        for (place, found) in some.iter().enumerate() {
            let (main, change) = (found.revision.main, &found.change);
            let creates = |put: &Current| put.create_revision == put.mod_revision;
            let is_created = change.put.as_ref().is_some_and(creates);
            // It is read as of the revision before, which must not be compacted.
            let is_shown = span.is_owed || main > state.compacted;
            let is_wanted = found.wanted.prev_kv && is_shown && !is_created;
            let replaced = change.replaced.filter(|_| is_wanted);
            ways.extend(replaced.map(|version| (place, version.revision)));
        }
        while !ways.is_empty() {
            let keys = ways.iter().map(|(_, at)| self.layout.history(*at));
            let keys: Vec<_> = keys.collect();
            let records = match view.get_many(&keys).await {
                Err(StoreError::ViewExpired) => {
                    let view = self.view_again(span, state).await?;
                    view.get_many(&keys).await?
                }
                records => records?,
            };
            let mut further = Vec::new();
            for ((place, at), record) in ways.into_iter().zip(records) {
                let (main, key) = (some[place].revision.main, &some[place].change.key);
                let Some(record) = record else {
                    before[place] = (None, main <= state.compacted);
                    continue;
                };
                let change = Change::decode(at, record)?;
                if at.main != main || change.put.is_none() {
                    before[place] = (change.detached().put, false);
                    continue;
                }
                // The transaction replaced what it had written itself: look behind that. Had it deleted the key before,
                // that is on the page like this deletion.
                let first = first_changes.get(&(main, key));
                let deletion = first.filter(|first| first.revision < at);
                let replaced = change.replaced.or_else(|| deletion?.change.replaced);
                further.extend(replaced.map(|version| (place, version.revision)));
            }
            ways = further;
        }
        Ok(before)
    }

    /// A view in place of one that has expired and had this state, if no compaction has come up to the page meanwhile:
    /// then all that this is made of is there yet, but for what one that had come so far before has deleted since.
    async fn view_again(&self, span: &Span, state: &State) -> Result<View> {
        let (view, State { compacted, .. }) = self.look(Consistency::Linearizable).await?;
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
        let value = match read::value(view, &self.layout, &version.value).await {
            Err(Error::Store(StoreError::ViewExpired)) => {
                let view = self.view_again(span, state).await?;
                match read::value(&view, &self.layout, &version.value).await {
                    // A compaction may have deleted it since: the page begins anew, and finds out whom that concerns.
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
