//! The entry point for committed events and watcher registration.
//!
//! Everything whose order matters passes through one queue, the inbox: commits, new watchers,
//! cancellations and progress requests. A single task, the [`Dispatcher`], drains it. A watcher
//! therefore starts at an exact revision and a progress notification falls exactly between two
//! revisions, without further locking. Writers only enqueue their commits and never wait.
//!
//! A state that is published without its commits is a *gap*. Watchers read the revisions of a gap
//! from the store, so the hub can drop commits whenever its queue is full.

use super::Commit;
use super::catchup::{Outcome, UnsyncedWatcher};
use super::dispatch::Dispatcher;
use super::history::History;
use super::outbox::Outbox;
use super::previous::{self, Completing, Demand, MissingValues};
use super::selector::Selector;
use crate::error::Error;
use crate::memory::Memory;
use crate::mvcc::Resources;
use crate::mvcc::keyspace::{Layout, State};
use crate::store::Store;
use arc_swap::ArcSwap;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, oneshot, watch};
use tokio::time::sleep;

/// Maximum number of commits queued for the dispatcher. Further commits are dropped, and watchers
/// read them from the store.
const PENDING_COMMITS: usize = 64 * 1024;

/// Maximum number of client requests queued for the dispatcher, across all streams.
const PENDING_REQUESTS: usize = 1024;
/// Delay before a request retries when that limit is reached.
const REQUEST_PAUSE: Duration = Duration::from_millis(1);

/// Number of deliveries queued on a stream before its watchers become unsynced.
const OUTBOX_ITEMS: usize = 1024;

/// Bytes of events queued on a stream before its watchers become unsynced. One delivery may exceed
/// the limit, because a revision is never split.
const OUTBOX_BYTES: usize = 1024 * 1024;

/// Number of recent commits kept in memory for watchers that are only slightly behind.
const RECENT_COMMITS: usize = 4096;

/// Maximum size of those commits.
const RECENT_BYTES: usize = 8 * 1024 * 1024;

/// A watcher that missed at most this many commits gets them directly from the dispatcher, which
/// delays all other watchers. One that missed more first takes another catch-up step in a separate
/// task.
const ATTACH_COMMITS: usize = 64;

/// The limit on events in those commits, because they are filtered again for each watcher.
const ATTACH_EVENTS: usize = 1024;

/// Maximum number of revisions in one response to an unsynced watcher, as in etcd.
const PAGE_REVISIONS: usize = 1000;

/// Maximum size of the recent commits in one such response, unless a single revision is larger.
/// Store reads have the same limit.
const PAGE_BYTES: usize = 1024 * 1024;

/// The limits that determine when watchers become unsynced and how they catch up.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    pub outbox_items: usize,
    pub outbox_bytes: usize,
    pub recent_commits: usize,
    pub recent_bytes: usize,
    pub attach_commits: usize,
    pub attach_events: usize,
    pub page_revisions: usize,
    pub page_bytes: usize,
    /// A revision whose events take more memory than this is read in pieces. The server's memory
    /// limit can lower it.
    pub revision_bytes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            outbox_items: OUTBOX_ITEMS,
            outbox_bytes: OUTBOX_BYTES,
            recent_commits: RECENT_COMMITS,
            recent_bytes: RECENT_BYTES,
            attach_commits: ATTACH_COMMITS,
            attach_events: ATTACH_EVENTS,
            page_revisions: PAGE_REVISIONS,
            page_bytes: PAGE_BYTES,
            revision_bytes: usize::MAX,
        }
    }
}

pub(super) type StreamId = u64;

/// Routes an instance's commits to its watchers.
pub struct Hub {
    inbox: Arc<Inbox>,
    published: watch::Sender<State>,
    /// The compacted revision, for subscribers that do not need every state change.
    compacted: watch::Sender<i64>,
    /// A copy of the published state for lock-free reads.
    newest: ArcSwap<State>,
    streams: AtomicUsize,
    next_stream: AtomicU64,
    requests: Arc<Semaphore>,
    limits: Limits,
    resources: Resources,
    /// Where previous values are read. Without it, watchers read their events from the store.
    history: Option<History>,
}

impl Hub {
    /// Creates a hub whose watchers start after `state.revision`. Its task runs on the current
    /// Tokio runtime until [`Hub::close`] is called or the hub and its streams are dropped.
    pub(crate) fn new(state: State, store: &Store, layout: &Layout, resources: &Resources) -> Self {
        let mut hub = Self::start(state, Limits::default(), resources.clone());
        hub.history = Some(History {
            store: store.clone(),
            layout: layout.clone(),
        });
        hub
    }

    /// Creates a hub that belongs to no store.
    #[cfg(test)]
    pub(crate) fn without_history(state: State) -> Self {
        Self::with_limits(state, Limits::default())
    }

    #[cfg(test)]
    pub(super) fn with_limits(state: State, limits: Limits) -> Self {
        Self::start(state, limits, Resources::default())
    }

    pub(super) fn start(state: State, limits: Limits, resources: Resources) -> Self {
        let inbox = Arc::new(Inbox {
            queue: Mutex::default(),
            ready: Notify::new(),
            memory: resources.memory.clone(),
        });
        crate::runtime::task::spawn(
            Dispatcher::new(inbox.clone(), state, limits, resources.clone()).run(),
        );

        Self {
            inbox,
            published: watch::Sender::new(state),
            compacted: watch::Sender::new(state.compacted),
            newest: ArcSwap::from_pointee(state),
            streams: AtomicUsize::new(0),
            next_stream: AtomicU64::new(0),
            requests: Arc::new(Semaphore::new(PENDING_REQUESTS)),
            limits,
            resources,
            history: None,
        }
    }

    /// Publishes a durable state and the commits that led to it. This is cheap, because the
    /// dispatcher task does the delivery.
    ///
    /// Concurrent calls are allowed. A state that is not newer than the last one is ignored. If the
    /// commits do not cover every revision since the last state, they are dropped and watchers read
    /// them from the store. The events of the commits lack the `missing` previous values.
    pub(crate) fn publish(&self, state: State, commits: Vec<Commit>, missing: MissingValues) {
        // The closure runs under the channel's lock, so the dispatcher receives states in order.
        self.published.send_if_modified(|last| {
            if state.batch.sequence <= last.batch.sequence {
                return false;
            }

            let is_complete =
                self.is_watched() && is_contiguous(last.revision, &commits, state.revision);
            if is_complete && missing.is_empty() {
                self.inbox.push_published(state, commits);
            } else if is_complete && let Some(history) = &self.history {
                self.inbox
                    .push_completing(state, commits, missing, |commits, wanted| {
                        previous::complete(history, &self.resources, commits, wanted)
                    });
            } else {
                // Publish a gap. Any watchers read these revisions from the store.
                self.inbox.push_published(state, Vec::new());
            }

            // Without streams, the dispatcher can stay asleep. This is checked again, because a
            // stream may have been opened since the first check, and its watchers would otherwise
            // not hear of this state until the next message.
            if self.is_watched() {
                self.inbox.ready.notify_one();
            }

            self.newest.store(Arc::new(state));
            self.compacted.send_if_modified(|compacted| {
                let is_changed = *compacted != state.compacted;
                *compacted = state.compacted;
                is_changed
            });
            *last = state;
            true
        });
    }

    /// Returns the resources of the server.
    pub(crate) fn resources(&self) -> &Resources {
        &self.resources
    }

    /// Returns the last published state.
    pub fn state(&self) -> State {
        **self.newest.load()
    }

    /// Subscribes to the published state.
    pub fn states(&self) -> watch::Receiver<State> {
        self.published.subscribe()
    }

    /// Subscribes to the compacted revision of the published state.
    pub fn compactions(&self) -> watch::Receiver<i64> {
        self.compacted.subscribe()
    }

    /// Returns whether any watch stream is open. If none is, a writer can publish the state without
    /// building events.
    pub fn is_watched(&self) -> bool {
        self.streams.load(Ordering::Acquire) > 0
    }

    /// Ends all current and future streams with `error`.
    pub fn close(&self, error: Error) {
        self.inbox.push(Message::Close(error));
    }

    /// Opens a stream and returns its ID and outbox.
    pub(super) fn open_stream(&self, history: History) -> (StreamId, Arc<Outbox>) {
        let stream = self.next_stream.fetch_add(1, Ordering::Relaxed);
        let outbox = Arc::new(Outbox::new(
            self.limits.outbox_items,
            self.limits.outbox_bytes,
            &self.resources.memory,
        ));

        self.streams.fetch_add(1, Ordering::AcqRel);
        self.inbox.push(Message::Open {
            stream,
            outbox: outbox.clone(),
            history: Arc::new(history),
        });
        (stream, outbox)
    }

    pub(super) fn close_stream(&self, stream: StreamId) {
        self.streams.fetch_sub(1, Ordering::AcqRel);
        self.inbox.push(Message::StreamClosed(stream));
    }

    /// Forwards a client request to the dispatcher, waiting while too many are queued.
    pub(super) async fn request(&self, stream: StreamId, request: Request) {
        // Poll instead of queueing on the semaphore. A stream is not polled while its client is not
        // reading. If it were in the semaphore's queue, it would be granted a permit that it
        // neither uses nor releases, and enough such streams would block all others.
        let permit = loop {
            match self.requests.clone().try_acquire_owned() {
                Ok(permit) => break permit,
                Err(_) => sleep(REQUEST_PAUSE).await,
            }
        };
        self.inbox.push(Message::Request {
            stream,
            request,
            permit,
        });
    }

    /// Returns the current watcher counts, which are zero once the hub is closed.
    pub async fn watcher_counts(&self) -> WatcherCounts {
        let (reply, counts) = oneshot::channel();
        self.inbox.push(Message::Count(reply));
        counts.await.unwrap_or_default()
    }

    /// Returns whether a client that is reading still needs the stored history up to `revision`,
    /// for a watcher that was synced or for a response that is being sent.
    pub(crate) async fn owes(&self, revision: i64) -> bool {
        if !self.is_watched() {
            return false;
        }
        let (reply, owes) = oneshot::channel();
        self.inbox.push(Message::Owes(revision, reply));
        owes.await.unwrap_or(false)
    }

    /// Notifies the dispatcher that a stream's outbox has space again.
    pub(super) fn drained(&self, stream: StreamId) {
        self.inbox.push(Message::Drained(stream));
    }
}

/// The numbers of watch streams, watchers and queued events at one moment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WatcherCounts {
    /// Open streams.
    pub streams: usize,
    /// Watchers on those streams.
    pub watchers: usize,
    /// Unsynced watchers.
    pub slow_watchers: usize,
    /// Events queued on streams, counted once per watcher.
    pub pending_events: usize,
}

/// Returns whether `commits` are exactly the revisions after `last` through `newest`.
fn is_contiguous(last: i64, commits: &[Commit], newest: i64) -> bool {
    let revisions = commits.iter().map(|commit| commit.revision);
    revisions.eq(last + 1..=newest)
}

impl Drop for Hub {
    fn drop(&mut self) {
        self.close(Error::Stopped);
    }
}

/// A client request that its stream has already validated.
#[derive(Debug)]
pub(super) enum Request {
    Create {
        watch_id: i64,
        selector: Arc<Selector>,
        /// The first revision to watch, or 0 for the next one.
        start_revision: i64,
        progress_notify: bool,
    },
    /// An invalid create request. It passes through the inbox so that its response stays in order.
    Reject {
        reason: String,
    },
    Cancel {
        watch_id: i64,
    },
    /// Requests a progress notification for the whole stream.
    Progress,
    /// Requests a progress notification for each of these watchers.
    ProgressOf(Vec<i64>),
}

pub(super) enum Message {
    /// A state newer than the previous one.
    Published {
        state: State,
        /// Either empty or every commit since the previous state.
        commits: Vec<Commit>,
    },
    /// Like `Published`, but the previous values of the commits are still being read.
    Completing {
        state: State,
        commits: Completing,
        /// Whether some previous values are not being read, because no watcher wanted them when the
        /// state was published.
        is_partial: bool,
    },
    Open {
        stream: StreamId,
        outbox: Arc<Outbox>,
        history: Arc<History>,
    },
    Request {
        stream: StreamId,
        request: Request,
        /// Released once the request has been handled.
        permit: OwnedSemaphorePermit,
    },
    /// A stream's outbox has space again.
    Drained(StreamId),
    /// Watchers that return separately from the rest of their cohort, because they needed nothing
    /// from its read or have waited for memory.
    Passed(Vec<UnsyncedWatcher>),
    /// A catch-up read has finished, with an outcome for each of its watchers.
    Stepped {
        watchers: Vec<(UnsyncedWatcher, Outcome)>,
        /// The store's compacted revision, if it has passed any of these watchers.
        compacted: Option<i64>,
        /// Whether this was the sweep's read, so that the next one may start.
        is_sweep: bool,
        /// Whether the watchers came from the dispatcher's queue for fast clients.
        is_preferred: bool,
    },
    StreamClosed(StreamId),
    Count(oneshot::Sender<WatcherCounts>),
    /// See [`Hub::owes`].
    Owes(i64, oneshot::Sender<bool>),
    Close(Error),
}

/// The dispatcher's message queue.
pub(super) struct Inbox {
    memory: Arc<Memory>,
    queue: Mutex<Queue>,
    ready: Notify,
}

#[derive(Default)]
struct Queue {
    messages: VecDeque<Message>,
    /// The number of commits in `messages`.
    commits: usize,
    /// The size of those commits, including the previous values that are being read for them.
    bytes: usize,
    /// The watchers that want previous versions. Each counts from when its creation is queued.
    demand: Demand,
    /// The error that closed the inbox.
    closed: Option<Error>,
}

impl Queue {
    fn is_full(&self, memory: &Memory) -> bool {
        self.commits >= PENDING_COMMITS || self.bytes >= memory.buffer_bytes()
    }
}

impl Inbox {
    /// Queues `message` and wakes the dispatcher. A closed inbox drops the message, and if that was
    /// to open a stream, ends the stream.
    pub fn push(&self, message: Message) {
        let mut queue = self.queue.lock();
        if let Some(error) = &queue.closed {
            if let Message::Open { outbox, .. } = message {
                outbox.end(error.clone());
            }
            return;
        }

        if let Message::Request { request, .. } = &message
            && let Request::Create { selector, .. } = request
        {
            queue.demand.add(selector);
        }

        queue.messages.push_back(message);
        drop(queue);
        self.ready.notify_one();
    }

    /// Records that a watcher with `selector` is gone.
    pub fn forget(&self, selector: &Selector) {
        self.queue.lock().demand.remove(selector);
    }

    /// Queues a published state without waking the dispatcher.
    fn push_published(&self, state: State, mut commits: Vec<Commit>) {
        let bytes: usize = commits.iter().map(Commit::size_bytes).sum();
        let mut queue = self.queue.lock();
        if queue.closed.is_some() {
            return;
        }

        let is_full = queue.is_full(&self.memory);
        if is_full {
            commits.clear();
        }
        match queue.messages.back_mut() {
            // Merge consecutive gaps into one message.
            Some(Message::Published {
                state: last,
                commits: last_commits,
            }) if last_commits.is_empty() && commits.is_empty() => *last = state,
            _ => {
                if !is_full {
                    queue.commits += commits.len();
                    queue.bytes += bytes;
                }
                let message = Message::Published { state, commits };
                queue.messages.push_back(message);
            }
        }
    }

    /// Like [`push_published`](Self::push_published), for commits that lack the `missing` previous
    /// versions. `complete` starts to read those that a watcher wants. If the queue is full, a gap
    /// is queued instead and nothing is read.
    fn push_completing(
        &self,
        state: State,
        commits: Vec<Commit>,
        mut missing: MissingValues,
        complete: impl FnOnce(Vec<Commit>, MissingValues) -> Completing,
    ) {
        let bytes: usize = commits.iter().map(Commit::size_bytes).sum();
        let mut queue = self.queue.lock();
        if queue.closed.is_some() || queue.is_full(&self.memory) {
            drop(queue);
            return self.push_published(state, Vec::new());
        }

        queue.commits += commits.len();
        let unwanted = missing.extract_if(.., |(key, _)| !queue.demand.covers(key));
        let is_partial = unwanted.count() > 0;
        let missing_bytes: usize = missing.iter().map(|(_, previous)| previous.bytes()).sum();
        queue.bytes += bytes + missing_bytes;

        let commits = complete(commits, missing);
        queue.messages.push_back(Message::Completing {
            state,
            commits,
            is_partial,
        });
    }

    pub fn is_empty(&self) -> bool {
        self.queue.lock().messages.is_empty()
    }

    /// Waits for at least one message, then takes all queued messages.
    pub async fn take(&self) -> VecDeque<Message> {
        loop {
            {
                let mut queue = self.queue.lock();
                queue.commits = 0;
                queue.bytes = 0;
                if !queue.messages.is_empty() {
                    return std::mem::take(&mut queue.messages);
                }
            }
            self.ready.notified().await;
        }
    }

    /// Closes the inbox. Streams whose `Open` message was not yet processed end with `error`.
    pub fn close(&self, error: Error, unprocessed: VecDeque<Message>) {
        let waiting = {
            let mut queue = self.queue.lock();
            queue.closed = Some(error);
            std::mem::take(&mut queue.messages)
        };
        for message in unprocessed.into_iter().chain(waiting) {
            // Pushing to a closed inbox ends the stream of an `Open` message, and drops any other.
            self.push(message);
        }
    }
}
