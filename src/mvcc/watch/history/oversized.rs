//! Reads a revision that is too large for memory, in pieces.
//!
//! The events of a revision go out in one gRPC message, which starts with its length. The revision
//! is therefore read twice. A catch-up read measures the events of each group of watchers, and each
//! stream reads them again while it sends them.
//!
//! Both reads must find the same events. They use the view in which the revision was found, the
//! *first view*, for as long as possible. Later pieces are read from new views, and fail if
//! compaction has deleted part of the revision.

use super::{Found, History, Reader, SCAN_LIMIT, Span};
use crate::error::{Error, Result};
use crate::memory::{Memory, Share};
use crate::mvcc::keyspace::{Replaced, Revision, State, changes, retention};
use crate::mvcc::watch::response::events_len;
use crate::mvcc::watch::selector::{GroupId, Groups, Selector};
use crate::mvcc::watch::{Commit, event_bytes};
use crate::pb::mvccpb::Event;
use crate::store::{Consistency, Direction, PageLimit, StoreError, View};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;

/// The size of a piece. It is small in unit tests so that they have many pieces.
const PIECE_BYTES: usize = if cfg!(test) { 300 } else { 256 << 10 };
/// The size of a piece while memory is tight.
const TIGHT_PIECE_BYTES: usize = PIECE_BYTES / 16;
/// A piece has at least one event, so a large event can make it exceed its size. If a revision has
/// an event above this size, each of its pieces waits for free memory before it is read.
const SMALL_EVENT_BYTES: usize = 32 << 10;
/// The pause between two checks for that memory.
const MEMORY_PAUSE: Duration = Duration::from_millis(50);
/// The number of pauses after which the read fails. They add up to 20 seconds.
const MEMORY_PAUSES_MAX: usize = 400;
/// The number of records that are scanned for the first piece.
const FIRST_RECORDS: usize = if cfg!(test) { 1 } else { 16 };
/// The number of views that may fail for one piece. Giving up wastes all the earlier pieces.
const VIEW_ATTEMPTS: usize = 10;
/// How long the first view is kept, which stops a local store from freeing disk space. Afterwards, a
/// compaction can interrupt a slow stream.
const VIEW_AGE_MAX: Duration = Duration::from_secs(60);

/// A revision that stays in the store.
pub(in super::super) struct Oversized {
    history: History,
    /// The span, which starts at the oversized revision.
    span: Span,
    /// The state that decides which previous versions the events have.
    state: State,
    /// The first view, until it fails or reaches [`VIEW_AGE_MAX`].
    view: Mutex<Option<View>>,
}

impl fmt::Debug for Oversized {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.span.fmt(f)
    }
}

/// The events of an oversized revision that one group of watchers receives.
#[derive(Debug, Clone)]
pub(in super::super) struct StoredEvents {
    source: Arc<Oversized>,
    selector: Selector,
    /// Their encoded size in a response.
    pub bytes: usize,
    /// Whether compaction has deleted a previous version that they need.
    pub is_incomplete: bool,
    has_large_events: bool,
}

/// Where a piece starts, and how many records are worth scanning for it.
#[derive(Clone, Copy)]
struct Position {
    start: Revision,
    records: usize,
}

struct Piece {
    commit: Commit,
    /// The events whose previous versions compaction has deleted.
    incomplete: Commit,
    next: Option<Position>,
}

impl Oversized {
    /// Takes over the view of `reader`, and spawns a task that drops it after [`VIEW_AGE_MAX`].
    pub(super) fn new(reader: Reader<'_>, revision: i64) -> Arc<Self> {
        let oversized = Arc::new(Self {
            history: reader.history.clone(),
            span: Span {
                from: revision,
                ..*reader.span
            },
            state: reader.state,
            view: Mutex::new((!reader.is_renewed).then_some(reader.view)),
        });

        let weak = Arc::downgrade(&oversized);
        crate::runtime::task::spawn(async move {
            tokio::time::sleep(VIEW_AGE_MAX).await;
            if let Some(oversized) = weak.upgrade() {
                *oversized.view.lock() = None;
            }
        });
        oversized
    }

    pub fn revision(&self) -> i64 {
        self.span.from
    }

    pub fn compacted(&self) -> i64 {
        self.state.compacted
    }

    fn start(&self) -> Position {
        Position {
            start: Revision::first_of(self.revision()),
            records: FIRST_RECORDS,
        }
    }

    /// Returns the events of each group that has any.
    pub async fn measure<M>(
        self: &Arc<Self>,
        groups: &Groups<M>,
        memory: &Memory,
    ) -> Result<HashMap<GroupId, StoredEvents>> {
        let mut by_group = HashMap::new();
        let mut next = Some(self.start());
        while let Some(position) = next {
            let _permit = page_permit(memory, false).await?;
            let piece = self.piece(position, groups, memory).await?;

            for (group, events) in groups.pick(&piece.commit) {
                if let Some((selector, _)) = groups.group(group) {
                    let new_events = || StoredEvents {
                        source: self.clone(),
                        selector: selector.clone(),
                        bytes: 0,
                        is_incomplete: false,
                        has_large_events: false,
                    };
                    let stored = by_group.entry(group).or_insert_with(new_events);
                    stored.bytes += events_len(&events);
                    if events
                        .iter()
                        .any(|event| event_bytes(event) > SMALL_EVENT_BYTES)
                    {
                        stored.has_large_events = true;
                    }
                }
            }

            for (group, _) in groups.pick(&piece.incomplete) {
                by_group
                    .entry(group)
                    .and_modify(|stored| stored.is_incomplete = stored.selector.prev_kv);
            }
            next = piece.next;
        }
        Ok(by_group)
    }

    /// Reads the piece at `position`, and retries in a new view if the store fails transiently.
    async fn piece<M>(
        &self,
        position: Position,
        groups: &Groups<M>,
        memory: &Memory,
    ) -> Result<Piece> {
        let bytes = if memory.is_tight() {
            TIGHT_PIECE_BYTES
        } else {
            PIECE_BYTES
        };

        for _ in 0..VIEW_ATTEMPTS {
            let read = async { self.reader().await?.piece(position, groups, bytes).await };
            match read.await {
                Err(Error::Store(StoreError::ViewExpired | StoreError::Unavailable(_))) => {
                    *self.view.lock() = None
                }
                read => return read,
            }
        }
        Err(StoreError::ViewExpired.into())
    }

    /// Returns a reader with the first view, or with a new one once that has been dropped. Fails if
    /// a compaction since the first view may have deleted a part of the revision.
    async fn reader(&self) -> Result<Reader<'_>> {
        let first_view = self.view.lock().clone();
        let is_renewed = first_view.is_none();
        let view = match first_view {
            Some(view) => view,
            None => {
                let (view, state) = self.history.open_view(Consistency::Linearizable).await?;
                let revision = self.revision();
                let layout = &self.history.layout;
                // A compaction at the revision itself keeps its changes, but deletes the versions
                // that they replaced. That matters only if it has happened since the first view.
                let is_compacted = state.compacted > revision
                    || (state.compacted == revision && state.compacted != self.compacted());
                if is_compacted && retention::may_have_reached(&view, layout, revision).await? {
                    return Err(StoreError::ViewExpired.into());
                }
                view
            }
        };

        Ok(Reader {
            history: &self.history,
            span: &self.span,
            state: self.state,
            view,
            is_renewed,
        })
    }
}

/// Waits until a piece may be read, and if it `is_large`, until it may also be queued.
async fn page_permit(memory: &Memory, is_large: bool) -> Result<Option<OwnedSemaphorePermit>> {
    // Reads from a local disk never suspend, so give priority to other tasks on this thread.
    tokio::task::yield_now().await;
    for _ in 0..MEMORY_PAUSES_MAX {
        let permit = memory.page_permit().await;
        if !is_large || memory.can_queue(0) {
            return Ok(permit);
        }
        drop(permit);
        tokio::time::sleep(MEMORY_PAUSE).await;
    }
    Err(memory.reject(Share::Queues))
}

impl Reader<'_> {
    async fn piece<M>(
        mut self,
        Position { start, records }: Position,
        groups: &Groups<M>,
        bytes: usize,
    ) -> Result<Piece> {
        let layout = &self.history.layout;
        let revision = start.main;
        let from = layout.history(start);
        let end = changes::after(layout, revision);
        let limit = PageLimit {
            items: records,
            bytes,
        };
        let page = self
            .view
            .scan(&from, &end, limit, Direction::Forward)
            .await?;

        let mut found = Vec::new();
        let mut next = None;
        for (key, record) in page.items {
            let (revision, change) = changes::decode(layout, &key, record)?;
            next = page.more.then_some(revision.next());
            if let Some(wanted) = groups.wanted(&change.key, change.put.is_some()) {
                found.push(Found {
                    revision,
                    change,
                    wanted,
                });
            }
        }

        let before = self.previous_versions(None, &found).await?;
        let changes = Vec::from_iter(found.into_iter().zip(before));
        let events = self.events(&changes, bytes as u64).await?;

        // The next piece starts at the first change that did not fit. Its scan covers twice as many
        // records as this piece has used.
        let first_left = changes.get(events.len()).map(|(found, _)| found.revision);
        let next = first_left.or(next).map(|next| Position {
            start: next,
            records: SCAN_LIMIT.items.min(2 * (next.sub - start.sub) as usize),
        });

        let lacking = events
            .iter()
            .zip(&changes)
            .filter(|(_, (_, previous))| previous.is_deleted);
        Ok(Piece {
            incomplete: Commit {
                revision,
                events: lacking.map(|(event, _)| event.clone()).collect(),
            },
            commit: Commit { revision, events },
            next,
        })
    }

    /// Returns the version that the first change of `key` in a revision has replaced.
    pub(super) async fn first_replaced(
        &self,
        key: &Bytes,
        revision: i64,
    ) -> Result<Option<Replaced>> {
        let layout = &self.history.layout;
        let mut next = Some(layout.history(Revision::first_of(revision)));
        while let Some(start) = next {
            let (page, following) = changes::page(&self.view, layout, &start, revision).await?;
            if let Some((_, change)) = page.iter().find(|(_, change)| change.key == key) {
                return Ok(change.replaced);
            }
            next = following;
        }
        Ok(None)
    }
}

/// One watcher's read of [`StoredEvents`].
pub(in super::super) struct Pieces {
    source: Arc<Oversized>,
    groups: Groups<()>,
    next: Option<Position>,
    /// The encoded size of the events that have not been returned.
    pub left_bytes: usize,
    has_large_events: bool,
}

impl Pieces {
    pub fn new(events: &StoredEvents) -> Self {
        let mut groups = Groups::default();
        // This adds a group for the selector, which needs no members.
        groups.members_of(&events.selector);
        Self {
            source: events.source.clone(),
            groups,
            next: Some(events.source.start()),
            left_bytes: events.bytes,
            has_large_events: events.has_large_events,
        }
    }

    /// Returns the next events. It fails if they do not add up to the measured size, so a revision
    /// from which compaction has deleted something never appears complete.
    pub async fn next(&mut self, memory: &Memory) -> Result<Vec<Event>> {
        loop {
            let position = self.next.ok_or(Error::Compacted)?;
            let _permit = page_permit(memory, self.has_large_events).await?;
            let piece = self.source.piece(position, &self.groups, memory).await?;

            self.next = piece.next;
            if let Some((_, events)) = self.groups.pick(&piece.commit).pop() {
                let left = self.left_bytes.checked_sub(events_len(&events));
                self.left_bytes = left.ok_or(Error::Compacted)?;
                return Ok(events);
            }
        }
    }
}
