//! The task that delivers commits to watchers and tracks each watcher's position.
//!
//! One task owns all watchers and handles the hub's messages in order. It puts each commit into the
//! *outbox*, the limited queue of responses, of every stream that has a matching watcher.
//!
//! A watcher that has received everything so far is *synced*, or *live*. It becomes *unsynced*, or
//! *behind*, if it starts in the past, if its outbox is full, or if the hub is given a new state
//! without the commits that led to it. It then keeps only a *cursor*, the first revision that it
//! lacks, and catches up from the recent commits in memory or from the store (see `unsynced`). A
//! slow client thus delays neither the writers nor other clients.

mod progress;
mod recent;
mod unsynced;

use super::catchup::{CatchUpQueue, UnsyncedWatcher};
use super::history::History;
use super::hub::{Inbox, Limits, Message, Request, StreamId, WatcherCounts};
use super::outbox::{Delivery, Outbox};
use super::selector::{Groups, Selector};
use super::{Commit, JUMP_MIN};
use crate::error::Error;
use crate::mvcc::Resources;
use crate::mvcc::keyspace::State;
use crate::pb::etcdserverpb::WatchResponse;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::time::timeout_at;

/// The watch ID of a response that applies to no watcher, or to the whole stream.
pub(super) const NO_WATCHER: i64 = -1;

/// Maximum number of concurrent catch-up reads.
pub(super) const CATCH_UPS_AT_ONCE: usize = 4;

/// Owns all watchers of a hub.
pub(super) struct Dispatcher {
    inbox: Arc<Inbox>,
    limits: Limits,
    resources: Resources,
    /// Live watchers have received everything up to this state's revision.
    state: State,
    /// The latest commits, from which watchers can catch up without reading the store.
    recent: recent::Recent,
    /// A key's previous version is read from the store only if some watcher wants it. The commits
    /// in `recent` up to this revision may therefore lack a `prev_kv` that a new watcher asks for.
    prev_kv_missing_through: i64,
    /// The synced watchers, grouped by selector and then by stream.
    live: Groups<HashMap<StreamId, Member>>,
    streams: HashMap<StreamId, Stream>,
    /// Watchers of future revisions, by start revision.
    future: BTreeMap<i64, BTreeSet<(StreamId, i64)>>,
    /// Unsynced watchers whose outboxes have space.
    behind: CatchUpQueue,
    /// The unsynced watchers of fast clients while memory is tight. They still get whole pages.
    preferred: CatchUpQueue,
    /// The number of catch-up reads in progress.
    catch_ups: usize,
    progress: progress::Progress,
}

/// The watchers of one stream that have the same selector.
struct Member {
    outbox: Arc<Outbox>,
    watch_ids: Arc<Vec<i64>>,
}

struct Stream {
    outbox: Arc<Outbox>,
    history: Arc<History>,
    watchers: HashMap<i64, Watcher>,
    /// Unsynced watchers waiting for space in the outbox.
    parked: Vec<UnsyncedWatcher>,
    requests: progress::Requests,
}

struct Watcher {
    selector: Arc<Selector>,
    start_revision: i64,
    progress_notify: bool,
    phase: Phase,
    /// The cursor of a watcher that is behind, if it [was synced](UnsyncedWatcher::was_synced).
    /// The server *owes* such a watcher the history from there on, which compaction asks about
    /// before it deletes that history.
    owed_from: Option<i64>,
}

/// A watcher's sync state.
enum Phase {
    /// Synced: the watcher has received everything up to the dispatcher's revision.
    Live,
    /// The watcher's start revision is in the future.
    Future,
    /// Catching up as an [`UnsyncedWatcher`]. Clearing the flag cancels it.
    Behind(Arc<AtomicBool>),
    /// The history it needs is compacted or corrupt. The watcher keeps its ID until the client
    /// cancels it.
    Compacted,
}

impl Dispatcher {
    pub fn new(inbox: Arc<Inbox>, state: State, limits: Limits, resources: Resources) -> Self {
        Self {
            inbox,
            limits,
            recent: recent::Recent::new(limits, resources.clone()),
            resources,
            state,
            prev_kv_missing_through: 0,
            live: Groups::default(),
            streams: HashMap::new(),
            future: BTreeMap::new(),
            behind: CatchUpQueue::default(),
            preferred: CatchUpQueue::default(),
            catch_ups: 0,
            progress: progress::Progress::default(),
        }
    }

    /// Processes messages until the hub is closed.
    pub async fn run(mut self) {
        let inbox = self.inbox.clone();
        let mut progress_due = None;
        loop {
            let mut messages = match progress_due {
                Some(due) => timeout_at(due, inbox.take()).await.unwrap_or_default(),
                None => inbox.take().await,
            };
            while let Some(message) = messages.pop_front() {
                match message {
                    Message::Close(error) => return self.close(&error, messages),
                    Message::Published { state, commits } => self.on_published(state, commits),
                    Message::Completing {
                        state,
                        commits,
                        is_partial,
                    } => {
                        if is_partial {
                            self.prev_kv_missing_through = state.revision;
                        }
                        // If the previous versions cannot be read, continue without the commits.
                        // The watchers then fall behind and read them from the store.
                        self.on_published(state, commits.await.unwrap_or_default());
                    }
                    Message::Open {
                        stream,
                        outbox,
                        history,
                    } => self.open(stream, outbox, history),
                    Message::Request {
                        stream,
                        request,
                        permit,
                    } => {
                        self.on_request(stream, request);
                        drop(permit);
                    }
                    Message::Drained(stream) => self.on_drained(stream),
                    Message::Passed(watchers) => {
                        for watcher in watchers {
                            self.schedule(watcher);
                        }
                    }
                    Message::Stepped {
                        watchers,
                        compacted,
                        is_sweep,
                        is_preferred,
                    } => {
                        if is_sweep {
                            self.queue(is_preferred).is_sweeping = false;
                        }
                        self.on_catch_up_read(watchers, compacted);
                    }
                    Message::StreamClosed(stream) => self.close_stream(stream),
                    Message::Owes(revision, reply) => _ = reply.send(self.owes(revision)),
                    Message::Count(reply) => {
                        // The caller may have been cancelled.
                        let _ = reply.send(self.watcher_counts());
                    }
                }
            }

            self.start_catch_up_reads();
            progress_due = self.send_progress();

            // Yield so that a busy writer cannot starve the stream tasks on this worker thread.
            if !inbox.is_empty() {
                tokio::task::yield_now().await;
            }
        }
    }

    fn close(self, error: &Error, unprocessed: VecDeque<Message>) {
        self.inbox.close(error.clone(), unprocessed);
        for stream in self.streams.values() {
            stream.outbox.end(error.clone());
        }
    }

    fn watcher_counts(&self) -> WatcherCounts {
        let mut counts = WatcherCounts {
            streams: self.streams.len(),
            ..WatcherCounts::default()
        };
        for stream in self.streams.values() {
            counts.pending_events += stream.outbox.events();
            for watcher in stream.watchers.values() {
                match watcher.phase {
                    Phase::Live | Phase::Future => counts.watchers += 1,
                    Phase::Behind(_) => {
                        counts.watchers += 1;
                        counts.slow_watchers += 1;
                    }
                    Phase::Compacted => {}
                }
            }
        }
        counts
    }

    /// Delivers the commits that led to `state`, and advances to that state.
    fn on_published(&mut self, state: State, commits: Vec<Commit>) {
        debug_assert!(
            state.batch.sequence > self.state.batch.sequence,
            "states must arrive in commit order"
        );

        // A revision bump marks all the revisions that it skips as compacted, so it shows as a
        // compacted revision far beyond the last revision that the dispatcher has seen.
        let is_revision_bump = state.compacted.saturating_sub(self.state.revision) >= JUMP_MIN;
        if is_revision_bump {
            self.cancel_watchers_before_bump(state.compacted);
        }
        for commit in commits {
            self.deliver(Arc::new(commit));
        }
        self.skip_to(&state);
        self.state = state;
    }

    /// Advances past commits up to `state` that were not published to the hub. Live watchers
    /// become unsynced and read them from the store.
    fn skip_to(&mut self, state: &State) {
        let revision = state.revision;
        if revision <= self.state.revision {
            return;
        }

        let first_missed = self.state.revision + 1;
        self.state = *state;
        self.forget_recent();

        let mut unsynced = Vec::new();
        for (stream, entry) in &self.streams {
            for (watch_id, watcher) in &entry.watchers {
                let from = match watcher.phase {
                    Phase::Live => first_missed,
                    Phase::Future if watcher.start_revision <= revision => watcher.start_revision,
                    _ => continue,
                };
                unsynced.push((*stream, *watch_id, from));
            }
        }

        self.live = Groups::default();
        self.future = self.future.split_off(&(revision + 1));
        for (stream, watch_id, from) in unsynced {
            // A standby can skip too few revisions to count as a bump, say from 100 to 150. A
            // client that is waiting for revision 120 has seen 119, in a history that this server
            // does not have. Its watcher must not count as synced, so that it is canceled as
            // compacted.
            let may_be_skipped = first_missed < from && from < state.compacted;
            let was_synced = !may_be_skipped;
            self.fall_behind(stream, watch_id, from, was_synced);
        }
    }

    /// Cancels the watchers from before a revision bump, although the store may still have their
    /// history. Their clients may hold state that a restore has undone.
    fn cancel_watchers_before_bump(&mut self, compacted: i64) {
        self.live = Groups::default();
        self.future = self.future.split_off(&compacted);
        for entry in self.streams.values_mut() {
            for (watch_id, watcher) in &mut entry.watchers {
                match &watcher.phase {
                    Phase::Compacted => continue,
                    _ if watcher.start_revision >= compacted => continue,
                    Phase::Behind(open) => open.store(false, Ordering::Release),
                    Phase::Live | Phase::Future => {}
                }
                watcher.phase = Phase::Compacted;
                entry
                    .outbox
                    .push_control(0, compacted_response(*watch_id, compacted, ""));
            }
        }
    }

    /// Delivers a commit to the live watchers that match it.
    fn deliver(&mut self, commit: Arc<Commit>) {
        let revision = commit.revision;
        debug_assert_eq!(
            revision,
            self.state.revision + 1,
            "live watchers must get each revision once and in order"
        );

        self.start_future(revision);

        let mut refused = Vec::new();
        for (group, events) in self.live.pick(&commit) {
            let Some((selector, members)) = self.live.group(group) else {
                continue;
            };
            let delivery = Arc::new(Delivery::new(revision, events));
            for (stream, member) in members {
                let watch_ids = member.watch_ids.clone();
                if !member.outbox.push_events(watch_ids, delivery.clone()) {
                    refused.push((selector.clone(), *stream));
                }
            }
        }

        self.state.revision = revision;
        self.recent.push(commit);

        // The watchers whose outboxes were full will catch up later, starting with this commit.
        for (selector, stream) in refused {
            for watch_id in self.detach_all(&selector, stream).iter() {
                self.fall_behind(stream, *watch_id, revision, true);
            }
        }
    }

    /// Makes unsynced watchers read from the store.
    fn forget_recent(&mut self) {
        self.recent.clear();
        self.prev_kv_missing_through = 0;
    }

    /// Returns the commits from `cursor` on, if all of them are in memory.
    fn recent_since(
        &self,
        cursor: i64,
    ) -> Option<impl ExactSizeIterator<Item = &Arc<Commit>> + Clone> {
        // After a compaction at revision 10, a watcher that starts at 10 must not get the version
        // that this revision replaced. The commit in memory still carries it as `prev_kv`, so
        // leave such watchers to a read of the store.
        if cursor <= self.state.compacted {
            return None;
        }
        let missed = usize::try_from(self.state.revision + 1 - cursor).ok()?;
        self.recent.last(missed)
    }

    /// Makes the watchers live that have been waiting for `revision` or an earlier one.
    fn start_future(&mut self, revision: i64) {
        let later = self.future.split_off(&(revision + 1));
        let starting = std::mem::replace(&mut self.future, later);
        for (stream, watch_id) in starting.into_values().flatten() {
            self.attach(stream, watch_id);
        }
    }

    fn open(&mut self, stream: StreamId, outbox: Arc<Outbox>, history: Arc<History>) {
        self.streams.insert(
            stream,
            Stream {
                outbox,
                history,
                watchers: HashMap::new(),
                parked: Vec::new(),
                requests: progress::Requests::default(),
            },
        );
    }

    fn on_request(&mut self, stream: StreamId, request: Request) {
        let revision = self.state.revision;
        let Some(entry) = self.streams.get(&stream) else {
            return;
        };

        match request {
            Request::Create {
                watch_id,
                selector,
                start_revision,
                progress_notify,
            } => {
                let watcher = Watcher {
                    selector,
                    start_revision,
                    progress_notify,
                    phase: Phase::Future,
                    owed_from: None,
                };
                self.create(stream, watch_id, watcher);
            }
            Request::Reject { reason } => entry.outbox.push_control(
                revision,
                WatchResponse {
                    watch_id: NO_WATCHER,
                    created: true,
                    canceled: true,
                    cancel_reason: reason,
                    ..WatchResponse::default()
                },
            ),
            Request::Cancel { watch_id } => self.cancel(stream, watch_id),
            Request::Progress => self.request_progress(stream),
            Request::ProgressOf(mut watch_ids) => {
                watch_ids.retain(|watch_id| {
                    let watcher = entry.watchers.get(watch_id);
                    watcher.is_some_and(|watcher| watcher.is_at(revision))
                });
                entry.outbox.push_progress(revision, watch_ids);
            }
        }
    }

    /// Confirms a new watcher to its client. Depending on its start revision, the watcher is then
    /// live, waits for a future revision, or catches up.
    fn create(&mut self, stream: StreamId, watch_id: i64, watcher: Watcher) {
        // The watcher must not catch up from recent commits that lack the `prev_kv` it wants.
        let start_revision = watcher.start_revision;
        if watcher.selector.prev_kv && (1..=self.prev_kv_missing_through).contains(&start_revision)
        {
            self.forget_recent();
        }

        let revision = self.state.revision;
        let Some(entry) = self.streams.get_mut(&stream) else {
            return;
        };
        entry.outbox.push_control(
            revision,
            WatchResponse {
                watch_id,
                created: true,
                ..WatchResponse::default()
            },
        );

        debug_assert!(
            !entry.watchers.contains_key(&watch_id),
            "the stream must reject a duplicate watch ID"
        );
        entry.watchers.insert(watch_id, watcher);

        if start_revision == 0 || start_revision == revision + 1 {
            self.attach(stream, watch_id);
        } else if start_revision > revision {
            let waiting = self.future.entry(start_revision).or_default();
            waiting.insert((stream, watch_id));
        } else {
            self.fall_behind(stream, watch_id, start_revision, false);
        }
    }

    fn cancel(&mut self, stream: StreamId, watch_id: i64) {
        let Some(entry) = self.streams.get_mut(&stream) else {
            return;
        };
        let Some(watcher) = entry.watchers.remove(&watch_id) else {
            return;
        };

        self.progress.watchers_changed(stream, &entry.requests);
        self.inbox.forget(&watcher.selector);
        let outbox = entry.outbox.clone();
        match watcher.phase {
            Phase::Live => self.detach(&watcher.selector, stream, watch_id),
            Phase::Future => self.forget_future(watcher.start_revision, stream, watch_id),
            Phase::Behind(open) => open.store(false, Ordering::Release),
            Phase::Compacted => {}
        }

        outbox.push_control(
            self.state.revision,
            WatchResponse {
                watch_id,
                canceled: true,
                ..WatchResponse::default()
            },
        );
    }

    fn close_stream(&mut self, stream: StreamId) {
        let Some(entry) = self.streams.remove(&stream) else {
            return;
        };
        entry.outbox.end(Error::WatchCanceled);
        self.progress.forget(stream);

        for (watch_id, watcher) in entry.watchers {
            self.inbox.forget(&watcher.selector);
            match watcher.phase {
                Phase::Live => drop(self.detach_all(&watcher.selector, stream)),
                Phase::Future => self.forget_future(watcher.start_revision, stream, watch_id),
                Phase::Behind(open) => open.store(false, Ordering::Release),
                Phase::Compacted => {}
            }
        }
    }

    fn forget_future(&mut self, start_revision: i64, stream: StreamId, watch_id: i64) {
        if let Some(waiting) = self.future.get_mut(&start_revision) {
            waiting.remove(&(stream, watch_id));
            if waiting.is_empty() {
                self.future.remove(&start_revision);
            }
        }
    }

    /// Makes a watcher live. It must have received everything up to the dispatcher's revision.
    fn attach(&mut self, stream: StreamId, watch_id: i64) {
        let Some(entry) = self.streams.get_mut(&stream) else {
            return;
        };
        let Some(watcher) = entry.watchers.get_mut(&watch_id) else {
            return;
        };
        debug_assert!(
            matches!(watcher.phase, Phase::Future | Phase::Behind(_)),
            "a watcher that is live or canceled must not be attached"
        );

        watcher.phase = Phase::Live;
        self.progress.watchers_changed(stream, &entry.requests);

        let members = self.live.members_of(&watcher.selector);
        let member = members.entry(stream).or_insert_with(|| Member {
            outbox: entry.outbox.clone(),
            watch_ids: Arc::default(),
        });
        Arc::make_mut(&mut member.watch_ids).push(watch_id);
    }

    /// Removes one watcher from the live set.
    fn detach(&mut self, selector: &Selector, stream: StreamId, watch_id: i64) {
        let members = self.live.members_of(selector);
        if let Some(member) = members.get_mut(&stream) {
            let watch_ids = Arc::make_mut(&mut member.watch_ids);
            watch_ids.retain(|other| *other != watch_id);
            if watch_ids.is_empty() {
                self.detach_all(selector, stream);
            }
        }
    }

    /// Removes all of a stream's watchers with this selector from the live set.
    fn detach_all(&mut self, selector: &Selector, stream: StreamId) -> Arc<Vec<i64>> {
        let members = self.live.members_of(selector);
        let member = members.remove(&stream);
        if members.is_empty() {
            self.live.remove(selector);
        }
        member.map(|member| member.watch_ids).unwrap_or_default()
    }
}

/// Returns the response that cancels a watcher. etcd sends it without a revision in its header.
fn compacted_response(watch_id: i64, compacted: i64, reason: &str) -> WatchResponse {
    WatchResponse {
        watch_id,
        canceled: true,
        compact_revision: compacted,
        cancel_reason: reason.to_owned(),
        ..WatchResponse::default()
    }
}

impl Watcher {
    /// Returns whether the watcher is synced and has reached its start revision, so that a progress
    /// notification for `revision` is meaningful.
    fn is_at(&self, revision: i64) -> bool {
        matches!(self.phase, Phase::Live) && revision >= self.start_revision
    }
}
