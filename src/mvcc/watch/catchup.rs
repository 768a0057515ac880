//! Catches up unsynced watchers, sharing one history read among many of them.
//!
//! After a restart, thousands of watchers may resume from nearly the same revision. Each has a
//! *cursor*, the first revision that it lacks. The [`CatchUpQueue`] combines watchers whose cursors
//! are close into a [`Cohort`]. The cohort reads one *page* of history from its lowest cursor, and
//! gives each watcher the events that match its selector from its own cursor on.

use super::Commit;
use super::history::{History, Oversized, Page, Span, StoredEvents};
use super::hub::StreamId;
use super::outbox::{Delivery, Outbox};
use super::selector::{GroupId, Groups, Selector};
use crate::error::Error;
use crate::memory::Memory;
use crate::mvcc::keyspace::Revision;
use crate::pb::mvccpb::Event;
use bytes::Bytes;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// Maximum number of watchers that share one read.
const COHORT_WATCHERS: usize = 4096;

/// Delay before watchers are requeued after a failed store read.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A watcher that is behind. It stores its position, not the events it missed.
pub(super) struct UnsyncedWatcher {
    pub stream: StreamId,
    pub watch_id: i64,
    pub selector: Arc<Selector>,
    /// The first revision not yet queued on the stream.
    pub cursor: i64,
    pub outbox: Arc<Outbox>,
    /// Whether the watcher was synced before it fell behind. Compaction then does not cancel it or
    /// hide `prev_kv` from it, as long as the records it missed still exist.
    pub was_synced: bool,
    /// Cleared when the watcher is canceled.
    pub open: Arc<AtomicBool>,
    pub history: Arc<History>,
}

/// The result of one catch-up step for a watcher.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The watcher can continue, or has caught up.
    Ready,
    /// The watcher's outbox is full, and its cursor did not move.
    OutboxFull,
    /// Compaction has deleted history that the watcher needs.
    Compacted,
    /// The history that the watcher needs is corrupt.
    Corrupt,
    /// This server cannot read the history any more, but another one may.
    Failed(Error),
}

/// Unsynced watchers waiting for a history read, ordered by cursor.
///
/// One read at a time sweeps the history in ascending order, as in the elevator algorithm. The
/// sweep picks up every watcher on its way, so no watcher starves and many share a read. The other
/// reads serve the watchers closest to the latest revision, which therefore do not wait for the
/// sweep.
#[derive(Default)]
pub(super) struct CatchUpQueue {
    waiting: BTreeMap<i64, Vec<UnsyncedWatcher>>,
    /// The rest of the sweep. It ends after the highest cursor that was waiting when it started.
    sweep: Range<i64>,
    /// Whether a sweep read is in progress.
    pub is_sweeping: bool,
}

impl CatchUpQueue {
    pub fn push(&mut self, watcher: UnsyncedWatcher) {
        self.waiting
            .entry(watcher.cursor)
            .or_default()
            .push(watcher);
    }

    /// Takes the next watchers to serve: those within one page of the first, with the same
    /// [`was_synced`](UnsyncedWatcher::was_synced) flag. They read up to `newest`, or up to the
    /// next waiting watchers, which they then join.
    pub fn take_cohort(
        &mut self,
        newest: i64,
        page_revisions: usize,
        page_bytes: usize,
        revision_bytes: usize,
    ) -> Option<Cohort> {
        let page = page_revisions as i64;
        let (last_cursor, _) = self.waiting.last_key_value()?;

        // This read continues the sweep unless another one is doing so. A sweep that has no
        // watchers left ahead of it starts again from the lowest cursor.
        let is_sweep = !self.is_sweeping;
        if is_sweep && self.waiting.range(self.sweep.clone()).next().is_none() {
            self.sweep = 0..last_cursor + 1;
        }

        // Any other read takes the last page: with pages of 100 revisions and a highest cursor of
        // 950, it serves the cursors from 851 on.
        let start = if is_sweep {
            self.sweep.start
        } else {
            last_cursor + 1 - page
        };
        let (&from, at_cursor) = self.waiting.range(start..).next()?;
        let first = at_cursor.first()?;
        let was_synced = first.was_synced;
        let history = first.history.clone();
        if is_sweep {
            self.sweep.start = from + 1;
            self.is_sweeping = true;
        }

        let end = from.saturating_add(page);
        let watchers = self.take_waiting(from..end);

        // One read serves only watchers that agree on `was_synced`. The others wait again.
        let (watchers, others): (Vec<_>, Vec<_>) = watchers
            .into_iter()
            .partition(|watcher| watcher.was_synced == was_synced);
        for watcher in others {
            self.push(watcher);
        }

        let further = self.waiting.range(end..).next();
        let span = Span {
            from,
            newest: further.map_or(newest, |(cursor, _)| cursor - 1),
            page_revisions,
            page_bytes,
            revision_bytes,
            was_synced,
        };
        Some(Cohort::new(watchers, history, span, is_sweep))
    }

    /// Removes up to [`COHORT_WATCHERS`] watchers with a cursor in `cursors`, the lowest first.
    fn take_waiting(&mut self, cursors: Range<i64>) -> Vec<UnsyncedWatcher> {
        let mut watchers = Vec::new();
        while watchers.len() < COHORT_WATCHERS
            && let Some((cursor, _)) = self.waiting.range(cursors.clone()).next()
        {
            let cursor = *cursor;
            let mut at_cursor = self.waiting.remove(&cursor).unwrap_or_default();
            let remaining = COHORT_WATCHERS - watchers.len();
            let excess = at_cursor.split_off(remaining.min(at_cursor.len()));
            if !excess.is_empty() {
                self.waiting.insert(cursor, excess);
            }
            watchers.append(&mut at_cursor);
        }
        watchers
    }
}

/// Where the next events come from.
pub(super) enum Source {
    /// Commits from the hub's recent buffer, starting at the cohort's lowest cursor.
    Memory(Vec<Arc<Commit>>),
    /// The store.
    Store,
}

/// Watchers that share one catch-up read.
pub(super) struct Cohort {
    watchers: Vec<UnsyncedWatcher>,
    /// Group members are indices into `watchers`.
    groups: Groups<Vec<usize>>,
    history: Arc<History>,
    /// From the lowest cursor to at most the hub's latest published revision. No watcher may see
    /// later events.
    pub span: Span,
    /// Whether this read is part of the sweep.
    pub is_sweep: bool,
}

impl Cohort {
    fn new(
        watchers: Vec<UnsyncedWatcher>,
        history: Arc<History>,
        span: Span,
        is_sweep: bool,
    ) -> Self {
        let mut groups = Groups::<Vec<usize>>::default();
        for (index, watcher) in watchers.iter().enumerate() {
            groups.members_of(&watcher.selector).push(index);
        }
        Self {
            watchers,
            groups,
            history,
            span,
            is_sweep,
        }
    }

    /// Delivers the next page of missed events to each watcher. Also returns the store's compacted
    /// revision if it stopped any of them.
    ///
    /// Reading the values of a large revision takes long. Watchers that match none of its keys need
    /// not wait for that, so they leave the cohort early and are given to `passed`.
    pub async fn advance(
        mut self,
        source: Source,
        memory: &Memory,
        passed: impl Fn(Vec<UnsyncedWatcher>) + Sync,
    ) -> (Vec<(UnsyncedWatcher, Outcome)>, Option<i64>) {
        let page = match source {
            Source::Memory(commits) => {
                let commits: Vec<_> = commits.iter().map(AsRef::as_ref).collect();
                let last = commits
                    .last()
                    .map_or(self.span.newest, |commit| commit.revision);
                return (self.distribute(&commits, last + 1, &HashSet::new()), None);
            }
            Source::Store => {
                let _permit = memory.page_permit().await;
                let count_before = self.watchers.len();
                let watchers = &mut self.watchers;
                let on_large = |keys: &[Bytes], next| passed(take_unaffected(watchers, keys, next));
                let page = self.history.page(&self.span, &self.groups, on_large).await;

                // The groups refer to watchers by index, so rebuild them if any have left.
                if self.watchers.len() < count_before {
                    self = Self::new(self.watchers, self.history, self.span, self.is_sweep);
                }
                page
            }
        };

        match page {
            Ok(Page::Commits {
                commits,
                next,
                incomplete,
                oldest,
            }) => {
                let commits: Vec<_> = commits.iter().collect();
                let expired = self.missing_prev_kv(&incomplete);
                let compacted = (!expired.is_empty()).then_some(oldest);
                (self.distribute(&commits, next, &expired), compacted)
            }
            Ok(Page::Oversized(revision)) => match revision.measure(&self.groups, memory).await {
                Ok(events) => self.distribute_stored(&revision, events),
                Err(error) => (self.fail(error).await, None),
            },
            Ok(Page::Compacted {
                oldest,
                complete_from,
            }) => {
                // A watcher that was synced may continue below the compacted revision for as long
                // as its records exist, which they do from `complete_from` on. The dispatcher
                // cancels any other watcher whose cursor is below `oldest`.
                let with_outcome = |watcher: UnsyncedWatcher| {
                    let has_history = complete_from <= Revision::first_of(watcher.cursor);
                    if watcher.was_synced && !has_history {
                        return (watcher, Outcome::Compacted);
                    }
                    (watcher, Outcome::Ready)
                };
                let watchers = self.watchers.into_iter();
                (watchers.map(with_outcome).collect(), Some(oldest))
            }
            Err(error) => (self.fail(error).await, None),
        }
    }

    /// Returns the outcomes after a read has failed.
    async fn fail(self, error: Error) -> Vec<(UnsyncedWatcher, Outcome)> {
        match error {
            // These errors are transient, so the watchers try again. Reporting the error would end
            // their streams, and with them the synced watchers on those streams.
            error if error.is_transient() || error == Error::MemoryLimit => {
                tracing::debug!(%error, "failed to read watch history; retrying");
                tokio::time::sleep(RETRY_PAUSE).await;
                let with_outcome = |watcher| (watcher, Outcome::Ready);
                self.watchers.into_iter().map(with_outcome).collect()
            }
            error if error.is_corruption() => {
                let from = self.span.from;
                tracing::warn!(%error, from, "watch history is unreadable; canceling the affected watchers as compacted");
                let with_outcome = |watcher: UnsyncedWatcher| {
                    if watcher.cursor == from {
                        return (watcher, Outcome::Corrupt);
                    }
                    // The corrupt record may precede the other watchers' cursors, so they retry
                    // without the first.
                    (watcher, Outcome::Ready)
                };
                self.watchers.into_iter().map(with_outcome).collect()
            }
            error => {
                tracing::warn!(%error, "cannot read the watch history; ending the affected streams");
                let with_outcome = |watcher| (watcher, Outcome::Failed(error.clone()));
                self.watchers.into_iter().map(with_outcome).collect()
            }
        }
    }

    /// Returns the indices of watchers that need a `prev_kv` that compaction has deleted.
    fn missing_prev_kv(&self, incomplete: &[Commit]) -> HashSet<usize> {
        let mut indices = HashSet::new();
        for commit in incomplete {
            for (group, _) in self.groups.pick(commit) {
                if let Some((selector, members)) = self.groups.group(group)
                    && selector.prev_kv
                {
                    let misses = |index: &&usize| self.watchers[**index].cursor <= commit.revision;
                    indices.extend(members.iter().filter(misses));
                }
            }
        }
        indices
    }

    /// Delivers the events before revision `next` to all watchers except those in `compacted`.
    fn distribute(
        self,
        commits: &[&Commit],
        next: i64,
        compacted: &HashSet<usize>,
    ) -> Vec<(UnsyncedWatcher, Outcome)> {
        let mut batches = HashMap::<_, Vec<(i64, Vec<Event>)>>::new();
        for commit in commits {
            for (group, events) in self.groups.pick(commit) {
                let batch = batches.entry(group).or_default();
                batch.push((commit.revision, events));
            }
        }

        let mut refused = HashSet::new();
        for (group, batch) in batches {
            if let Some((_, members)) = self.groups.group(group) {
                let members = members.iter().filter(|index| !compacted.contains(*index));
                refused.extend(self.enqueue(members, |cursor| delivery(&batch, cursor, next)));
            }
        }

        self.outcomes(next, compacted, &refused)
    }

    /// Like [`distribute`](Self::distribute), for a revision whose events each stream reads itself.
    fn distribute_stored(
        self,
        oversized: &Oversized,
        events: HashMap<GroupId, StoredEvents>,
    ) -> (Vec<(UnsyncedWatcher, Outcome)>, Option<i64>) {
        let mut compacted = HashSet::new();
        let mut refused = HashSet::new();
        let revision = oversized.revision();
        for (group, events) in events {
            let members = self
                .groups
                .group(group)
                .into_iter()
                .flat_map(|(_, members)| members);
            let members = members.filter(|index| self.watchers[**index].cursor <= revision);
            if events.is_incomplete {
                compacted.extend(members);
            } else {
                let delivery = Arc::new(Delivery::stored(revision, events));
                refused.extend(self.enqueue(members, |_| delivery.clone()));
            }
        }

        let oldest = (!compacted.is_empty()).then(|| oversized.compacted());
        (self.outcomes(revision + 1, &compacted, &refused), oldest)
    }

    /// Advances the watchers to revision `next`, except those in `compacted` and `refused`.
    fn outcomes(
        self,
        next: i64,
        compacted: &HashSet<usize>,
        refused: &HashSet<usize>,
    ) -> Vec<(UnsyncedWatcher, Outcome)> {
        let with_outcome = |(index, mut watcher): (usize, UnsyncedWatcher)| {
            if compacted.contains(&index) {
                return (watcher, Outcome::Compacted);
            }
            if refused.contains(&index) {
                return (watcher, Outcome::OutboxFull);
            }
            watcher.cursor = watcher.cursor.max(next);
            (watcher, Outcome::Ready)
        };
        self.watchers
            .into_iter()
            .enumerate()
            .map(with_outcome)
            .collect()
    }

    /// Queues the delivery for the cursor of each of one group's watchers, and returns
    /// those whose outbox is full. Watchers with the same stream and cursor share an outbox entry.
    fn enqueue<'a>(
        &self,
        members: impl Iterator<Item = &'a usize>,
        delivery_from: impl Fn(i64) -> Arc<Delivery>,
    ) -> Vec<usize> {
        let mut by_cursor_and_stream = BTreeMap::<(i64, StreamId), Vec<usize>>::new();
        for index in members {
            let unsynced = &self.watchers[*index];
            let key = (unsynced.cursor, unsynced.stream);
            by_cursor_and_stream.entry(key).or_default().push(*index);
        }

        let mut refused = Vec::new();
        // The entries are ordered by cursor, so consecutive streams can reuse the last delivery.
        let mut shared = None::<(i64, Arc<Delivery>)>;
        for ((cursor, _), indices) in by_cursor_and_stream {
            let delivery = match &shared {
                Some((from, delivery)) if *from == cursor => delivery.clone(),
                _ => delivery_from(cursor),
            };
            shared = Some((cursor, delivery.clone()));

            let watchers: Vec<_> = indices.iter().map(|index| &self.watchers[*index]).collect();
            let open = watchers
                .iter()
                .map(|watcher| (watcher.watch_id, &*watcher.open));
            let outbox = &watchers[0].outbox;
            if !delivery.is_empty() && !outbox.push_to_open(open, delivery) {
                refused.extend(indices);
            }
        }
        refused
    }
}

/// Removes the watchers that need none of the sorted `keys`, which are all that have changed before
/// revision `next`, and advances them to that revision.
fn take_unaffected(
    watchers: &mut Vec<UnsyncedWatcher>,
    keys: &[Bytes],
    next: i64,
) -> Vec<UnsyncedWatcher> {
    let is_unaffected = |watcher: &mut UnsyncedWatcher| {
        let range = &watcher.selector.range;
        let first = keys.get(keys.partition_point(|key| key < range.start()));
        watcher.cursor >= next || !first.is_some_and(|key| range.contains(key))
    };

    let mut unaffected = Vec::from_iter(watchers.extract_if(.., is_unaffected));
    for watcher in &mut unaffected {
        watcher.cursor = watcher.cursor.max(next);
    }
    unaffected
}

/// Returns the part of `batch` that a watcher at `cursor` receives.
fn delivery(batch: &[(i64, Vec<Event>)], cursor: i64, next: i64) -> Arc<Delivery> {
    let missed = batch.iter().filter(|(revision, _)| *revision >= cursor);
    let events = missed.flat_map(|(_, events)| events).cloned().collect();
    // Some clients resume after the header's revision when they reconnect, so all events up to it
    // must have been sent.
    Arc::new(Delivery::new(next - 1, events))
}
