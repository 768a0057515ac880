//! One client's watch stream: reads its requests and produces its responses.
//!
//! The responses come from the stream's outbox. A *delivery* there holds events for several of the
//! stream's watchers, its *recipients*, and each of those gets a response of its own. A large
//! response can be divided in two ways:
//!
//! - *Fragments* are separate gRPC messages, which the client joins. A watcher must ask for them.
//! - *Pieces* are parts of one gRPC message, and the client does not notice them. They let the
//!   server send an oversized revision without holding all of it in memory.

use super::WatchContext;
use super::history::{History, Pieces};
use super::hub::{Request, StreamId};
use super::outbox::{Delivery, Item, Outbox, Popped};
use super::response::{WatchOutput, WatchPiece};
use super::selector::Selector;
use crate::error::Error;
use crate::memory::{Account, Refusal, Reserved, Share};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{WatchCreateRequest, WatchRequest, WatchResponse};
use crate::store::StoreError;
use futures_util::{Stream, StreamExt, stream};
use prost::Message;
use std::collections::{HashMap, VecDeque};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at};

/// The approximate memory use of a stream, and of a watcher excluding its keys.
const STREAM_BYTES: usize = 16 << 10;
const WATCHER_BYTES: usize = 1 << 10;

/// Serves a watch stream until the client disconnects or the hub is closed, in which case the last
/// item is the hub's error. A client that half-closes the stream keeps its watchers. If the memory
/// budget is exhausted, the only item is `TooManyRequests`.
///
/// The watchers also count against the `account` of the client's connection. An oversized revision
/// comes in pieces.
///
/// Each request is paired with the result of its permission check. Must be called on a Tokio
/// runtime.
pub(crate) fn serve(
    context: WatchContext,
    account: Option<Arc<Account>>,
    requests: impl Stream<Item = (WatchRequest, Permitted)> + Send + 'static,
) -> impl Stream<Item = Result<WatchPiece, Error>> + Send + 'static {
    let Some(memory) = context.reserve(STREAM_BYTES) else {
        return stream::iter([Err(Error::TooManyRequests)]).left_stream();
    };

    let mut session = Session::new(context, Box::pin(requests), memory);
    session.account = account;
    let outputs = stream::unfold(session, |mut session| async move {
        let response = session.next().await?;
        Some((response, session))
    });
    outputs.right_stream()
}

type Requests = Pin<Box<dyn Stream<Item = (WatchRequest, Permitted)> + Send>>;

/// The result of a request's permission check.
pub type Permitted = Result<(), Error>;

/// The state of one watch stream.
struct Session {
    context: WatchContext,
    stream: StreamId,
    outbox: Arc<Outbox>,
    /// `None` after the client has half-closed the stream.
    requests: Option<Requests>,
    /// The watch IDs in use. The ID of a compacted watcher stays in use until the client cancels
    /// it.
    watchers: HashMap<i64, Watcher>,
    next_id: i64,
    ticks: Interval,
    sending: Option<Sending>,
    /// The remaining fragments of the response being sent.
    fragments: VecDeque<WatchResponse>,
    /// The oversized revision being sent.
    oversized: Option<Box<Oversized>>,
    ended: bool,
    /// The memory of the client's connection.
    account: Option<Arc<Account>>,
    _memory: OwnedSemaphorePermit,
}

/// A delivery that is being sent to its recipients, one after the other.
struct Sending {
    delivery: Arc<Delivery>,
    watch_ids: Arc<Vec<i64>>,
    /// The index in `watch_ids` of the next recipient.
    index: usize,
}

/// A revision with too many events to hold in memory. They are read from the store in pieces while
/// they are sent.
struct Oversized {
    pieces: Pieces,
    /// The response without events, from which each fragment is built. It is `None` if the revision
    /// is sent as one message.
    fragment_template: Option<WatchResponse>,
}

struct Watcher {
    /// Whether the client accepts a large response in fragments.
    fragment: bool,
    progress_notify: bool,
    /// Whether the watcher received no event since the last tick.
    quiet: bool,
    _memory: WatcherMemory,
}

/// A watcher's share of the budgets of its instance and of its connection.
type WatcherMemory = (OwnedSemaphorePermit, Option<Reserved>);

impl Session {
    fn new(context: WatchContext, requests: Requests, memory: OwnedSemaphorePermit) -> Self {
        let history = History {
            store: context.store.clone(),
            layout: context.layout.clone(),
        };
        let (stream, outbox) = context.hub.open_stream(history);
        Self {
            ticks: progress_ticks(context.progress_interval),
            context,
            stream,
            outbox,
            requests: Some(requests),
            watchers: HashMap::new(),
            next_id: 0,
            sending: None,
            fragments: VecDeque::new(),
            oversized: None,
            ended: false,
            account: None,
            _memory: memory,
        }
    }

    /// Returns the next piece to send, or `None` once the stream has ended.
    ///
    /// A response that has been begun is finished first: its fragments, then the rest of an
    /// oversized revision, then the other recipients of the same events. Only then does this wait
    /// for the outbox, a request or the progress timer.
    async fn next(&mut self) -> Option<Result<WatchPiece, Error>> {
        loop {
            if self.ended {
                return None;
            }

            if let Some(fragment) = self.fragments.pop_front() {
                return Some(Ok(WatchPiece::Whole(WatchOutput::Own(fragment))));
            }
            if let Some(oversized) = self.oversized.take() {
                match Box::pin(self.read_piece(oversized)).await.transpose() {
                    Some(piece) => {
                        if piece.is_err() {
                            self.ended = true;
                        }
                        return Some(piece);
                    }
                    None => continue,
                }
            }
            if self.sending.is_some() {
                match self.begin_message() {
                    Some(piece) => return Some(Ok(piece)),
                    None => continue,
                }
            }

            // Stop reading requests from a client that is not reading responses, or they would pile
            // up.
            let accepts_requests = self.outbox.has_capacity();
            tokio::select! {
                popped = self.outbox.pop() => match popped {
                    Popped::Item { item, drained } => {
                        if drained {
                            self.context.hub.drained(self.stream);
                        }
                        if let Some(response) = self.begin_item(item) {
                            return Some(Ok(WatchPiece::Whole(WatchOutput::Own(response))));
                        }
                    }
                    Popped::End(error) => {
                        self.ended = true;
                        return Some(Err(error));
                    }
                },
                request = next_request(&mut self.requests), if accepts_requests => {
                    self.handle(request).await;
                }
                _ = self.ticks.tick() => self.tick().await,
            }
        }
    }

    /// Begins to send an entry of the outbox. A control response is returned at once. Events are
    /// left in `self.sending`, because each recipient gets a message of its own.
    fn begin_item(&mut self, item: Item) -> Option<WatchResponse> {
        match item {
            Item::Events {
                watch_ids,
                delivery,
            } => {
                self.sending = Some(Sending {
                    delivery,
                    watch_ids,
                    index: 0,
                });
                None
            }
            Item::Control {
                revision,
                mut response,
            } => {
                response.header = Some(self.context.header(revision));
                Some(response)
            }
        }
    }

    /// Reads the next events of an oversized revision. Returns them, unless they become fragments.
    async fn read_piece(
        &mut self,
        mut oversized: Box<Oversized>,
    ) -> Result<Option<WatchPiece>, Error> {
        let resources = self.context.hub.resources();
        let memory = resources.memory.clone();
        let read = async move { Ok((oversized.pieces.next(&memory).await?, oversized)) };
        let read = self.outbox.read_piece(resources.long.run(read));
        // Part of the revision may have been sent, so the stream must end. Every error is reported
        // as `Unavailable`, after which clients resume their watches. If the cause was a
        // compaction, they learn of it then.
        let (events, oversized) = read.await.map_err(|error| {
            let cause = format!("a large revision could not be sent ({error})");
            StoreError::Unavailable(cause.into())
        })?;
        self.context.stats.events.add(events.len() as u64);

        let is_last = oversized.pieces.left_bytes == 0;
        let head = oversized.fragment_template.clone();
        self.oversized = if is_last { None } else { Some(oversized) };
        let Some(head) = head else {
            return Ok(Some(WatchPiece::Events { events, is_last }));
        };

        self.fragments = fragments(
            WatchResponse { events, ..head },
            self.context.max_response_bytes,
        );
        // A response without the flag tells the client that the revision is complete.
        if !is_last {
            for response in &mut self.fragments {
                response.fragment = true;
            }
        }
        Ok(None)
    }

    /// Begins the message for the next recipient of the delivery being sent. Returns it or its first
    /// piece, unless it becomes fragments or no recipient is left.
    fn begin_message(&mut self) -> Option<WatchPiece> {
        let Sending {
            delivery,
            watch_ids,
            index,
        } = self.sending.as_mut()?;
        let (watch_id, accepts_fragments) = loop {
            let Some(watch_id) = watch_ids.get(*index).copied() else {
                self.sending = None;
                return None;
            };
            *index += 1;
            // Skip the events of a watcher that was canceled while they were queued. It is no longer
            // known whether it accepts fragments, and an oversized response would end the client's
            // whole stream.
            if let Some(watcher) = self.watchers.get_mut(&watch_id) {
                if !delivery.is_empty() {
                    watcher.quiet = false;
                }
                break (watch_id, watcher.fragment);
            }
        };

        let delivery = delivery.clone();
        // Release the delivery after its last recipient, because a slow client may not ask for the
        // next message for a long time.
        if *index == watch_ids.len() {
            self.sending = None;
        }

        let events = delivery.events.len() as u64;
        self.context.stats.events.add(events);
        if !accepts_fragments && delivery.stored.is_none() {
            let response = delivery.encoded(|revision| self.context.header(revision));
            return Some(WatchPiece::Whole(WatchOutput::Shared {
                watch_id,
                response,
            }));
        }

        let response = WatchResponse {
            header: Some(self.context.header(delivery.revision)),
            watch_id,
            events: delivery.events.clone(),
            ..WatchResponse::default()
        };
        let Some(stored) = &delivery.stored else {
            self.fragments = fragments(response, self.context.max_response_bytes);
            return None;
        };

        let has_fragments = accepts_fragments
            && response.encoded_len() + stored.bytes >= self.context.max_response_bytes;
        self.oversized = Some(Box::new(Oversized {
            pieces: Pieces::new(stored),
            fragment_template: has_fragments.then(|| response.clone()),
        }));
        if has_fragments {
            return None;
        }
        Some(WatchPiece::Head(response, stored.bytes))
    }

    /// Passes a request on to the hub. `None` means that the client has half-closed the stream.
    async fn handle(&mut self, request: Option<(WatchRequest, Permitted)>) {
        let Some((request, permitted)) = request else {
            self.requests = None;
            return;
        };

        let request = match request.request_union {
            Some(RequestUnion::CreateRequest(create)) => self.create(create, permitted),
            Some(RequestUnion::CancelRequest(cancel)) => {
                let watch_id = cancel.watch_id;
                if self.watchers.remove(&watch_id).is_none() {
                    return;
                }
                Request::Cancel { watch_id }
            }
            Some(RequestUnion::ProgressRequest(_)) => Request::Progress,
            None => return,
        };
        self.context.hub.request(self.stream, request).await;
    }

    /// Adds a watcher to this stream and returns the request that starts it in the hub. If `create`
    /// is not accepted, returns the request that rejects it.
    fn create(&mut self, create: WatchCreateRequest, permitted: Permitted) -> Request {
        let reject = |reason: &str| Request::Reject {
            reason: reason.to_owned(),
        };
        if create.start_revision < 0 {
            return reject(&Error::Compacted.to_string());
        }

        let bytes = WATCHER_BYTES + create.key.len() + create.range_end.len();
        let memory = permitted.and_then(|()| self.reserve(bytes));
        let memory = match memory {
            Ok(memory) => memory,
            Err(error) => {
                // Use etcd's exact format, because its clients match on it.
                let code = error.code();
                return reject(&format!("rpc error: code = {code:?} desc = {error}"));
            }
        };

        let Some(selector) = Selector::new(&create) else {
            return reject("mvcc: watcher range is empty");
        };
        let watch_id = match create.watch_id {
            0 => self.allocate_id(),
            taken if self.watchers.contains_key(&taken) => {
                return reject("mvcc: duplicate watch ID provided on the WatchStream");
            }
            chosen => chosen,
        };

        let watcher = Watcher {
            fragment: create.fragment,
            progress_notify: create.progress_notify,
            quiet: true,
            _memory: memory,
        };
        self.watchers.insert(watch_id, watcher);
        Request::Create {
            watch_id,
            selector: Arc::new(selector),
            start_revision: create.start_revision,
            progress_notify: create.progress_notify,
        }
    }

    fn reserve(&self, bytes: usize) -> Result<WatcherMemory, Error> {
        let instance_memory = self.context.reserve(bytes).ok_or(Error::TooManyRequests)?;
        let connection_memory = self.account.as_ref().map(|account| {
            account
                .reserve(Share::Calls, bytes)
                .map_err(|refusal| match refusal {
                    Refusal::Connection => Error::TooManyRequests,
                    Refusal::Server(share) => account.memory().reject(share),
                })
        });
        Ok((instance_memory, connection_memory.transpose()?))
    }

    /// Takes the next watch ID, skipping those that the client has chosen itself.
    fn allocate_id(&mut self) -> i64 {
        while self.watchers.contains_key(&self.next_id) {
            self.next_id += 1;
        }
        let watch_id = self.next_id;
        self.next_id += 1;
        watch_id
    }

    /// Requests progress notifications for watchers that were idle since the last tick.
    async fn tick(&mut self) {
        let mut quiet = Vec::new();
        for (watch_id, watcher) in &mut self.watchers {
            if !watcher.progress_notify {
                continue;
            }
            if watcher.quiet {
                quiet.push(*watch_id);
            }
            watcher.quiet = true;
        }

        if !quiet.is_empty() {
            let request = Request::ProgressOf(quiet);
            self.context.hub.request(self.stream, request).await;
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.context.hub.close_stream(self.stream);
    }
}

async fn next_request(requests: &mut Option<Requests>) -> Option<(WatchRequest, Permitted)> {
    match requests {
        Some(requests) => requests.next().await,
        None => std::future::pending().await,
    }
}

fn progress_ticks(interval: Duration) -> Interval {
    let period = interval.mul_f64(1.0 + crate::runtime::random::random::<f64>() / 10.0);
    let mut ticks = interval_at(Instant::now() + period, period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

/// Splits a response into fragments below `max_bytes`, each with at least one event. Every fragment
/// has the header, because etcd's client takes it from the first when reassembling.
fn fragments(mut response: WatchResponse, max_bytes: usize) -> VecDeque<WatchResponse> {
    if response.events.len() < 2 || response.encoded_len() < max_bytes {
        return VecDeque::from([response]);
    }

    let events = std::mem::take(&mut response.events);
    response.fragment = true;
    let empty_bytes = response.encoded_len();
    let mut fragments = VecDeque::from([response.clone()]);
    let mut bytes = empty_bytes;

    for event in events {
        let event_bytes = event.encoded_len();
        // In a response, an event is preceded by a one-byte field tag and by its length.
        let field_bytes = 1 + prost::length_delimiter_len(event_bytes) + event_bytes;
        if bytes > empty_bytes && bytes + field_bytes >= max_bytes {
            fragments.push_back(response.clone());
            bytes = empty_bytes;
        }
        bytes += field_bytes;
        if let Some(fragment) = fragments.back_mut() {
            fragment.events.push(event);
        }
    }

    if let Some(last) = fragments.back_mut() {
        last.fragment = false;
    }
    fragments
}
