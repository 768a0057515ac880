//! Schedules the watchers that are behind, until they are synced or cancelled.
//!
//! Such a watcher goes around a loop. It is *parked* while its stream's outbox is full. Once there
//! is space, it is *scheduled*: if it has missed little, it gets those events at once and is live
//! again. Otherwise it is *queued* for a catch-up read, which runs in another task, delivers one
//! page of events, and sends the watcher back to be parked or scheduled again.
//!
//! While memory is tight, pages shrink, except for the *preferred* watchers: those of fast clients.
//! They have a queue of their own.
//!
//! Each queue has a *sweep*: a series of reads, one at a time, that goes through the waiting
//! watchers from the oldest revision to the newest, so that none of them starves. Any further reads
//! serve the watchers that are closest to the latest revision.

use super::{CATCH_UPS_AT_ONCE, Dispatcher, Phase, Watcher, compacted_response};
use crate::error::HISTORY_CORRUPT;
use crate::mvcc::offload::Threads;
use crate::mvcc::watch::catchup::{CatchUpQueue, Cohort, Outcome, Source, UnsyncedWatcher};
use crate::mvcc::watch::event_bytes;
use crate::mvcc::watch::hub::{Message, StreamId};
use crate::mvcc::watch::outbox::Delivery;
use crate::pb::mvccpb::Event;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The size of a catch-up page while memory is tight. Such a page fits into an empty outbox.
const TIGHT_PAGE_BYTES: usize = 8 << 10;
/// How long a watcher waits if the server had no memory for its events.
const MEMORY_PAUSE: Duration = Duration::from_millis(200);
/// The revision in the header of a response that cancels a watcher as compacted. Such a response
/// reports its revision in `compact_revision` instead.
const NO_REVISION: i64 = 0;

/// One of the dispatcher's two queues of unsynced watchers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum QueueKind {
    Preferred,
    Ordinary,
}

/// A catch-up read whose watchers have been taken from their queue.
struct NextRead {
    cohort: Cohort,
    page_bytes: usize,
    is_preferred: bool,
}

impl Dispatcher {
    /// Marks a watcher as unsynced, and has it catch up from revision `cursor`. It must not be in
    /// the live set. See [`UnsyncedWatcher::was_synced`] for the effect of `was_synced`.
    pub(super) fn fall_behind(
        &mut self,
        stream: StreamId,
        watch_id: i64,
        cursor: i64,
        was_synced: bool,
    ) {
        let Some(entry) = self.streams.get_mut(&stream) else {
            return;
        };
        let Some(watcher) = entry.watchers.get_mut(&watch_id) else {
            return;
        };
        debug_assert!(
            matches!(watcher.phase, Phase::Live | Phase::Future),
            "a watcher that is behind or canceled must not get another cursor"
        );
        debug_assert!(
            cursor <= self.state.revision,
            "a watcher that falls behind must have missed a published revision"
        );

        let open = Arc::new(AtomicBool::new(true));
        watcher.phase = Phase::Behind(open.clone());
        watcher.owed_from = was_synced.then_some(cursor);
        let unsynced = UnsyncedWatcher {
            stream,
            watch_id,
            selector: watcher.selector.clone(),
            cursor,
            outbox: entry.outbox.clone(),
            was_synced,
            open,
            history: entry.history.clone(),
        };
        self.park(unsynced);
    }

    /// See [`Hub::owes`](crate::mvcc::watch::Hub::owes).
    pub(super) fn owes(&self, revision: i64) -> bool {
        let is_owed = |watcher: &Watcher| {
            matches!(watcher.phase, Phase::Behind(_))
                && watcher.owed_from.is_some_and(|cursor| cursor <= revision)
        };
        let mut reading = self
            .streams
            .values()
            .filter(|stream| stream.outbox.is_being_read());
        reading.any(|stream| {
            stream.outbox.has_stored(revision) || stream.watchers.values().any(is_owed)
        })
    }

    /// Parks an unsynced watcher until its outbox has space, or schedules it if there is space now.
    fn park(&mut self, unsynced: UnsyncedWatcher) {
        if unsynced.outbox.has_drained() {
            self.schedule(unsynced);
        } else {
            self.park_until_drained(unsynced);
        }
    }

    fn park_until_drained(&mut self, unsynced: UnsyncedWatcher) {
        if let Some(entry) = self.streams.get_mut(&unsynced.stream) {
            entry.parked.push(unsynced);
        }
    }

    /// Schedules a stream's parked watchers, because its outbox has space again.
    pub(super) fn on_drained(&mut self, stream: StreamId) {
        if let Some(entry) = self.streams.get_mut(&stream) {
            for unsynced in std::mem::take(&mut entry.parked) {
                self.schedule(unsynced);
            }
        }
    }

    /// Handles the outcomes of a finished catch-up read.
    pub(super) fn on_catch_up_read(
        &mut self,
        watchers: Vec<(UnsyncedWatcher, Outcome)>,
        compacted: Option<i64>,
    ) {
        self.catch_ups -= 1;
        // The store may report a compaction before it is published to the hub.
        self.state.compacted = self.state.compacted.max(compacted.unwrap_or(i64::MIN));

        for (unsynced, outcome) in watchers {
            match outcome {
                Outcome::Ready => self.schedule(unsynced),
                Outcome::OutboxFull => self.park(unsynced),
                // The watcher was canceled during the read.
                _ if !unsynced.open.load(Ordering::Acquire) => {}
                Outcome::Compacted => self.cancel_as_compacted(&unsynced, self.state.compacted, ""),
                // After most errors, etcd clients repeat the same watch or give up. After a
                // compaction they list again. Some resume from the compact revision, so report one
                // that is past the corrupt record.
                Outcome::Corrupt => {
                    self.cancel_as_compacted(&unsynced, self.state.revision, HISTORY_CORRUPT);
                }
                // The history is intact, so the client resumes its watchers where they are.
                Outcome::Failed(error) => unsynced.outbox.end(error),
            }
        }
    }

    /// Routes an unsynced watcher: makes it live if it missed little, cancels it if its history is
    /// compacted, and otherwise queues it for a catch-up read.
    pub(super) fn schedule(&mut self, unsynced: UnsyncedWatcher) {
        if !unsynced.open.load(Ordering::Acquire) {
            return;
        }
        // The watcher has every published event, so a compaction beyond those does not cancel it.
        if unsynced.cursor > self.state.revision {
            return self.attach(unsynced.stream, unsynced.watch_id);
        }
        if unsynced.cursor < self.state.compacted && !unsynced.was_synced {
            return self.cancel_as_compacted(&unsynced, self.state.compacted, "");
        }

        if let Some(entry) = self.streams.get_mut(&unsynced.stream)
            && let Some(watcher) = entry.watchers.get_mut(&unsynced.watch_id)
        {
            watcher.owed_from = unsynced.was_synced.then_some(unsynced.cursor);
        }

        let is_preferred = unsynced.outbox.is_preferred();
        let Some(events) = self.inline_catch_up(&unsynced, self.page_bytes(is_preferred)) else {
            return self.queue(is_preferred).push(unsynced);
        };
        if !events.is_empty() {
            let watch_ids = Arc::new(vec![unsynced.watch_id]);
            let delivery = Arc::new(Delivery::new(self.state.revision, events));
            if !unsynced.outbox.push_events(watch_ids, delivery) {
                // An empty outbox refuses events if the server has no memory for them.
                if unsynced.outbox.has_drained() {
                    self.queue(is_preferred).push(unsynced);
                } else {
                    self.park_until_drained(unsynced);
                }
                return;
            }
        }
        self.attach(unsynced.stream, unsynced.watch_id);
    }

    /// Returns the events that an unsynced watcher missed, or `None` if there are too many commits,
    /// they are not in memory, or they do not fit one response.
    fn inline_catch_up(&self, unsynced: &UnsyncedWatcher, page_bytes: usize) -> Option<Vec<Event>> {
        let missed = self.recent_since(unsynced.cursor)?;
        let events = missed.clone().map(|commit| commit.events.len());
        if missed.len() > self.limits.attach_commits
            || events.sum::<usize>() > self.limits.attach_events
        {
            return None;
        }

        let events: Vec<_> = missed
            .flat_map(|commit| unsynced.selector.pick(&commit.events))
            .collect();
        let bytes: usize = events.iter().map(event_bytes).sum();
        (bytes <= page_bytes).then_some(events)
    }

    /// Returns the size of the events that an unsynced watcher receives at a time.
    fn page_bytes(&self, is_preferred: bool) -> usize {
        if self.resources.memory.is_tight() && !is_preferred {
            TIGHT_PAGE_BYTES.min(self.limits.page_bytes)
        } else {
            self.limits.page_bytes
        }
    }

    pub(super) fn queue(&mut self, is_preferred: bool) -> &mut CatchUpQueue {
        if is_preferred {
            &mut self.preferred
        } else {
            &mut self.behind
        }
    }

    /// Cancels a watcher with `compacted` as its compact revision.
    fn cancel_as_compacted(&mut self, unsynced: &UnsyncedWatcher, compacted: i64, reason: &str) {
        let Some(entry) = self.streams.get_mut(&unsynced.stream) else {
            return;
        };
        if let Some(watcher) = entry.watchers.get_mut(&unsynced.watch_id) {
            watcher.phase = Phase::Compacted;
        }
        let response = compacted_response(unsynced.watch_id, compacted, reason);
        entry.outbox.push_control(NO_REVISION, response);
    }

    /// Starts catch-up reads for queued watchers.
    pub(super) fn start_catch_up_reads(&mut self) {
        while self.catch_ups < CATCH_UPS_AT_ONCE {
            let Some(read) = self.take_next_read() else {
                return;
            };
            let source = self.page_source(read.cohort.span.from, read.page_bytes);
            self.spawn_catch_up_read(read.cohort, source, read.is_preferred);
        }
    }

    /// Takes the watchers for one read from the queue whose turn it is, or else from the other.
    fn take_next_read(&mut self) -> Option<NextRead> {
        let newest = self.state.revision;
        let page_revisions = self.limits.page_revisions;
        let part_bytes = self.resources.memory.buffer_bytes() / CATCH_UPS_AT_ONCE;
        let revision_bytes = self.limits.revision_bytes.min(part_bytes);

        // If the preferred queue always went first, it could occupy every read. So it goes first
        // only while the ordinary queue already has a read of its sweep in progress.
        let order = if self.behind.is_sweeping {
            [QueueKind::Preferred, QueueKind::Ordinary]
        } else {
            [QueueKind::Ordinary, QueueKind::Preferred]
        };

        for kind in order {
            let is_preferred = kind == QueueKind::Preferred;
            let page_bytes = self.page_bytes(is_preferred);
            let queue = self.queue(is_preferred);
            let cohort = queue.take_cohort(newest, page_revisions, page_bytes, revision_bytes);
            if let Some(cohort) = cohort {
                return Some(NextRead {
                    cohort,
                    page_bytes,
                    is_preferred,
                });
            }
        }
        None
    }

    /// Returns the page of commits that starts at revision `from` if it is in memory, and otherwise
    /// the store. The page includes its first commit even if that exceeds `page_bytes`.
    fn page_source(&self, from: i64, page_bytes: usize) -> Source {
        let Some(commits) = self.recent_since(from) else {
            return Source::Store;
        };

        let mut bytes = 0;
        let page = commits
            .take(self.limits.page_revisions)
            .take_while(|commit| {
                let is_first = bytes == 0;
                bytes += commit.size_bytes();
                is_first || bytes <= page_bytes
            });
        Source::Memory(page.cloned().collect())
    }

    /// Delivers one page to `cohort` in another task, which returns the watchers through the inbox.
    fn spawn_catch_up_read(&mut self, cohort: Cohort, source: Source, is_preferred: bool) {
        let inbox = self.inbox.clone();
        self.catch_ups += 1;
        let threads = match source {
            Source::Memory(_) => Threads::default(),
            Source::Store if is_preferred => self.resources.disk.clone(),
            Source::Store => self.resources.long.clone(),
        };
        let memory = self.resources.memory.clone();
        threads.spawn(async move {
            let is_sweep = cohort.is_sweep;
            // Sends watchers back to be scheduled again, apart from the result of this read.
            // `advance` does so early for those that match no key of a large revision, so that they
            // need not wait for its values.
            let reschedule = |watchers| inbox.push(Message::Passed(watchers));
            let (mut watchers, compacted) = cohort.advance(source, &memory, reschedule).await;

            // An empty outbox refuses events if the server has no memory for them. Its watcher
            // would be scheduled again at once, repeat the same read, and hold back the others
            // that share it. Return such watchers only after a pause.
            let starved = watchers.extract_if(.., |(watcher, outcome)| {
                *outcome == Outcome::OutboxFull
                    && memory.is_tight()
                    && !watcher.outbox.is_preferred()
                    && watcher.outbox.events() == 0
            });
            let starved: Vec<_> = starved.map(|(watcher, _)| watcher).collect();

            inbox.push(Message::Stepped {
                watchers,
                compacted,
                is_sweep,
                is_preferred,
            });
            if !starved.is_empty() {
                tokio::time::sleep(MEMORY_PAUSE).await;
                reschedule(starved);
            }
        });
    }
}
