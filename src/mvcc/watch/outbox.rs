//! The ordered queue of responses for one watch stream.
//!
//! The dispatcher and the catch-up reads are its *writers*, and the stream is its *reader*. A
//! writer never waits. If the queue is full, its push is *refused*, and the watchers are unsynced
//! until they have caught up. Once the client has taken enough responses, the queue has
//! *drained*, and the reader notifies the dispatcher.
//!
//! How much fits depends on the server's memory and on the client's speed. A fast client may queue
//! more than usual, and a slow one only a little while memory is tight.

use super::history::StoredEvents;
use super::reader_speed::{ReaderSpeed, Speed};
use crate::error::Error;
use crate::memory::{Memory, Queued};
use crate::pb::etcdserverpb::{ResponseHeader, WatchResponse};
use crate::pb::mvccpb::Event;
use bytes::Bytes;
use parking_lot::Mutex;
use prost::Message;
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use tokio::sync::Notify;

/// What an outbox may hold while the server's memory is tight.
const TIGHT_BYTES: usize = 32 << 10;
/// An outbox counts against the server's memory in steps of this size, so that small events do not
/// touch the shared counter.
const STEP_BYTES: usize = 4 << 10;
/// A stream that keeps up may queue this many times the usual bytes. One batch of compressed values
/// can have several megabytes of events, and must not make its watchers unsynced.
const FAST_FACTOR: usize = 16;

/// The events of one response, shared by all watchers that receive exactly these events.
#[derive(Debug)]
pub(super) struct Delivery {
    /// The revision for the response header.
    pub revision: i64,
    pub events: Vec<Event>,
    /// The events of an oversized revision, in place of `events`.
    pub stored: Option<Box<StoredEvents>>,
    /// The size that the delivery counts against the limits of an outbox.
    bytes: usize,
    encoded: OnceLock<Bytes>,
}

impl Delivery {
    pub fn new(revision: i64, events: Vec<Event>) -> Self {
        let bytes = events.iter().map(Message::encoded_len).sum();
        Self {
            revision,
            events,
            stored: None,
            bytes,
            encoded: OnceLock::new(),
        }
    }

    pub fn stored(revision: i64, events: StoredEvents) -> Self {
        Self {
            stored: Some(Box::new(events)),
            bytes: TIGHT_BYTES,
            ..Self::new(revision, Vec::new())
        }
    }

    pub fn is_empty(&self) -> bool {
        self.events.is_empty() && self.stored.is_none()
    }

    /// Returns the encoded response without the watch ID. It is encoded once for all watchers.
    pub fn encoded(&self, header: impl FnOnce(i64) -> ResponseHeader) -> Bytes {
        let encode = || {
            let response = WatchResponse {
                header: Some(header(self.revision)),
                events: self.events.clone(),
                ..WatchResponse::default()
            };
            response.encode_to_vec().into()
        };
        self.encoded.get_or_init(encode).clone()
    }
}

/// One entry of the queue.
#[derive(Debug)]
pub(super) enum Item {
    /// The same events for several watchers of the stream. An empty delivery is a progress
    /// notification.
    Events {
        watch_ids: Arc<Vec<i64>>,
        delivery: Arc<Delivery>,
    },
    /// A response to a request, or a watcher's cancellation. Its header is built from `revision`
    /// when it is sent.
    Control {
        revision: i64,
        response: WatchResponse,
    },
}

impl Item {
    /// Returns the revision of events that are read from the store while they are sent.
    fn stored_revision(&self) -> Option<i64> {
        match self {
            Self::Events { delivery, .. } if delivery.stored.is_some() => Some(delivery.revision),
            _ => None,
        }
    }
}

/// The result of popping the queue.
#[derive(Debug)]
pub(super) enum Popped {
    /// The next entry. `drained` means that a push was refused earlier and the dispatcher must be
    /// notified that there is space again.
    Item { item: Item, drained: bool },
    /// The stream has ended.
    End(Error),
}

/// A bounded queue with many writers and one reader.
#[derive(Debug)]
pub(super) struct Outbox {
    inner: Mutex<Inner>,
    ready: Notify,
    items_max: usize,
    bytes_max: usize,
}

#[derive(Debug)]
struct Inner {
    items: VecDeque<Item>,
    bytes: usize,
    memory: Queued,
    speed: ReaderSpeed,
    /// The [stored revision](Item::stored_revision) of the entry that is being sent.
    sending_stored: Option<i64>,
    /// Number of queued events, counted once per watcher.
    events: usize,
    /// Whether a writer was refused and is waiting to be notified of free space.
    refused: bool,
    end: Option<Error>,
}

impl Inner {
    fn set_sizes(&mut self, bytes: usize, events: usize) {
        self.bytes = bytes;
        self.events = events;
        self.memory.resize(bytes / STEP_BYTES * STEP_BYTES);
    }

    /// Returns whether the server has memory for `bytes` more in this outbox.
    ///
    /// While memory is tight, what may be queued beyond [`TIGHT_BYTES`] depends on the client. A
    /// slow one would hold the memory for long, so it gets none. One of unknown speed gets one
    /// delivery at a time.
    fn has_memory_for(&self, bytes: usize) -> bool {
        let memory = self.memory.memory();
        if self.bytes + bytes <= TIGHT_BYTES || !memory.is_tight() {
            return true;
        }
        match self.speed.get() {
            Speed::Slow => false,
            Speed::Unknown => self.bytes == 0 && memory.can_queue(0),
            Speed::Fast => memory.has_reserve(),
        }
    }
}

impl Outbox {
    pub fn new(items_max: usize, bytes_max: usize, memory: &Arc<Memory>) -> Self {
        let inner = Inner {
            items: VecDeque::new(),
            bytes: 0,
            memory: memory.queue(0),
            speed: ReaderSpeed::default(),
            sending_stored: None,
            events: 0,
            refused: false,
            end: None,
        };
        Self {
            inner: Mutex::new(inner),
            ready: Notify::new(),
            items_max,
            bytes_max,
        }
    }

    /// Queues events for watchers of the stream. Returns `false` if the queue is full.
    pub fn push_events(&self, watch_ids: Arc<Vec<i64>>, delivery: Arc<Delivery>) -> bool {
        self.try_push(delivery, || watch_ids)
    }

    /// Like [`Outbox::push_events`], but skips watchers whose `open` flag is cleared. The flag is
    /// cleared before the cancellation is queued, so no event can follow the cancellation.
    pub fn push_to_open<'a>(
        &self,
        watchers: impl Iterator<Item = (i64, &'a AtomicBool)>,
        delivery: Arc<Delivery>,
    ) -> bool {
        self.try_push(delivery, || {
            let open = watchers.filter(|(_, open)| open.load(Ordering::Acquire));
            Arc::new(open.map(|(watch_id, _)| watch_id).collect())
        })
    }

    /// Queues `delivery`, or returns `false` if it does not fit. `watch_ids` is called with the
    /// queue locked, so that no cancellation can be queued between that call and the push.
    fn try_push(&self, delivery: Arc<Delivery>, watch_ids: impl FnOnce() -> Arc<Vec<i64>>) -> bool {
        let mut inner = self.inner.lock();
        if self.is_full(&inner) || !inner.has_memory_for(delivery.bytes) {
            inner.refused = true;
            return false;
        }

        let watch_ids = watch_ids();
        if !watch_ids.is_empty() && inner.end.is_none() {
            let bytes = inner.bytes + delivery.bytes;
            let events = inner.events + watch_ids.len() * delivery.events.len();
            inner.set_sizes(bytes, events);
            let item = Item::Events {
                watch_ids,
                delivery,
            };
            self.push(&mut inner, item);
        }
        true
    }

    /// Returns whether the queue has reached its limit on entries or bytes. While memory is
    /// plentiful, the limit on bytes is up to [`FAST_FACTOR`] times higher for a fast client.
    fn is_full(&self, inner: &Inner) -> bool {
        let may_exceed_bytes_max = || {
            let memory = inner.memory.memory();
            inner.bytes / FAST_FACTOR < self.bytes_max
                && inner.bytes < memory.buffer_bytes()
                && inner.speed.get() == Speed::Fast
                && !memory.is_tight()
        };
        inner.items.len() >= self.items_max
            || (inner.bytes >= self.bytes_max && !may_exceed_bytes_max())
    }

    /// Queues a response even if the queue is full. The excess is small, because requests are read
    /// one at a time and only while the queue has space.
    pub fn push_control(&self, revision: i64, response: WatchResponse) {
        let item = Item::Control { revision, response };
        self.push(&mut self.inner.lock(), item);
    }

    /// Queues a progress notification for each watcher, or drops them if the queue is full. They
    /// share one entry because watchers can outnumber the queue's capacity.
    pub fn push_progress(&self, revision: i64, watch_ids: Vec<i64>) {
        if watch_ids.is_empty() {
            return;
        }

        let item = Item::Events {
            watch_ids: Arc::new(watch_ids),
            delivery: Arc::new(Delivery::new(revision, Vec::new())),
        };
        let mut inner = self.inner.lock();
        if inner.items.len() < self.items_max {
            self.push(&mut inner, item);
        }
    }

    fn push(&self, inner: &mut Inner, item: Item) {
        if inner.end.is_none() {
            inner.items.push_back(item);
            if inner.items.len() == 1 {
                self.ready.notify_one();
            }
        }
    }

    /// Discards queued entries and ends the stream.
    pub fn end(&self, error: Error) {
        let mut inner = self.inner.lock();
        inner.items.clear();
        inner.set_sizes(0, 0);
        inner.end.get_or_insert(error);
        self.ready.notify_one();
    }

    /// Returns whether refused writers may retry now. If not, this marks the queue as having
    /// refused a push, so that the reader notifies the dispatcher when they may.
    pub fn has_drained(&self) -> bool {
        let mut inner = self.inner.lock();
        inner.refused = !self.is_low(&inner);
        !inner.refused
    }

    /// Returns whether memory is tight, but this stream may queue as usual. That is so for a fast
    /// client, which soon frees the memory again, as long as the server's reserve lasts.
    pub fn is_preferred(&self) -> bool {
        let inner = self.inner.lock();
        let memory = inner.memory.memory();
        memory.is_tight() && memory.has_reserve() && inner.speed.get() == Speed::Fast
    }

    /// Returns whether the client keeps taking its responses.
    pub fn is_being_read(&self) -> bool {
        !self.inner.lock().speed.has_stopped()
    }

    /// Returns whether an oversized revision up to `revision` is queued or being sent.
    pub fn has_stored(&self, revision: i64) -> bool {
        let inner = self.inner.lock();
        let queued = inner.items.iter().filter_map(Item::stored_revision);
        queued
            .chain(inner.sending_stored)
            .any(|stored| stored <= revision)
    }

    /// Awaits the `read` of a piece of an oversized revision. The stream takes no response
    /// meanwhile, which must not make its client look slow, so that time is not measured.
    pub async fn read_piece<T>(&self, read: impl Future<Output = T>) -> T {
        self.inner.lock().speed.returned();
        let piece = read.await;
        self.inner.lock().speed.took(0);
        piece
    }

    /// Returns the number of queued events, counted once per watcher.
    pub fn events(&self) -> usize {
        self.inner.lock().events
    }

    /// Returns whether there is space for the response to another request.
    pub fn has_capacity(&self) -> bool {
        self.inner.lock().items.len() < self.items_max
    }

    /// Returns the next entry. This method is cancel safe.
    pub async fn pop(&self) -> Popped {
        loop {
            if let Some(popped) = self.try_pop() {
                return popped;
            }
            self.ready.notified().await;
        }
    }

    fn try_pop(&self) -> Option<Popped> {
        let mut inner = self.inner.lock();
        if let Some(error) = &inner.end {
            return Some(Popped::End(error.clone()));
        }

        inner.speed.returned();
        inner.sending_stored = inner.items.front().and_then(Item::stored_revision);
        let item = inner.items.pop_front()?;
        if let Item::Events {
            watch_ids,
            delivery,
        } = &item
        {
            inner.speed.took(delivery.bytes);
            let bytes = inner.bytes - delivery.bytes;
            let events = inner.events - watch_ids.len() * delivery.events.len();
            inner.set_sizes(bytes, events);
        }

        debug_assert!(
            !inner.items.is_empty() || (inner.bytes == 0 && inner.events == 0),
            "an empty outbox must count no events, or its watchers could stay parked"
        );

        let drained = inner.refused && self.is_low(&inner);
        if drained {
            inner.refused = false;
        }
        Some(Popped::Item { item, drained })
    }

    /// Returns whether the queue is at most half full, or has no events while memory is tight. The
    /// hysteresis keeps a slow reader's watchers from switching between synced and unsynced on every
    /// entry.
    fn is_low(&self, inner: &Inner) -> bool {
        let is_at_most_half_full =
            inner.items.len() <= self.items_max / 2 && inner.bytes <= self.bytes_max / 2;
        is_at_most_half_full && (inner.bytes == 0 || !inner.memory.memory().is_tight())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pb::mvccpb::KeyValue;
    use std::time::Duration;

    #[tokio::test(start_paused = true)]
    async fn stream_that_keeps_up_takes_a_large_batch() {
        let outbox = Outbox::new(1024, 1 << 20, &Memory::unlimited());
        let kv = Some(KeyValue {
            value: vec![0; 64 << 10].into(),
            ..KeyValue::default()
        });
        let delivery = Arc::new(Delivery::new(
            2,
            vec![Event {
                kv,
                ..Event::default()
            }],
        ));
        let push = || outbox.push_events(Arc::new(vec![0]), delivery.clone());
        let fill = || std::iter::repeat_with(push).take_while(|it| *it).count();
        assert_eq!(fill(), 16);
        while outbox.try_pop().is_some() {}
        assert_eq!(fill(), 256);
        outbox.try_pop().unwrap();
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(fill(), 0, "the stream has stalled");
    }
}
