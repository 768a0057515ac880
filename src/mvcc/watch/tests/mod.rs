//! Tests watch streams against a history that the tests write directly, record by record.

mod compacted;
mod model;
mod oversized;
mod pages;
mod progress;

use super::history::{History, Page, Span};
use super::hub::{Limits, Request};
use super::selector::{Groups, Selector};
use super::*;
use crate::error::Error;
use crate::mvcc::keyspace::{Change, Current, KeyRange, Revision, State, Value};
use crate::mvcc::maintenance::compaction;
use crate::pb::etcdserverpb::watch_create_request::FilterType;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::event::EventType;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Batch, BatchId, Op};
use bytes::Bytes;
use futures_util::{FutureExt, Stream, StreamExt};
use proptest::prelude::*;
use rustix::time::{ClockId, clock_gettime};
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::pin::Pin;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

const BATCH: BatchId = BatchId {
    writer: 1,
    sequence: 1,
};
const PROGRESS_INTERVAL: Duration = Duration::from_secs(600);

/// Small limits that exercise every path between synced and unsynced.
const TINY: Limits = Limits {
    outbox_items: 3,
    outbox_bytes: 200,
    recent_commits: 8,
    recent_bytes: 4096,
    attach_commits: 2,
    attach_events: 4,
    page_revisions: 4,
    page_bytes: 1200,
    revision_bytes: 1400,
};

/// An instance without a sequencer: a history, a hub and the expected events.
struct World {
    store: Memory,
    layout: Layout,
    state: State,
    live: BTreeMap<Bytes, Current>,
    commits: Vec<Commit>,
    /// The revisions of each key's versions, oldest first, and whether each is a put.
    versions: BTreeMap<Bytes, Vec<(Revision, bool)>>,
    context: WatchContext,
}

impl World {
    fn new(limits: Limits, rates: Option<Rates>) -> Self {
        let store = Memory::new();
        let layout = Layout::new(Bytes::from_static(b"i"));
        let state = State::new(BATCH);
        let plain = Store::Memory(store.clone());
        let leadership = plain.leadership(&layout.meta("leader"), 1);
        let context = WatchContext {
            stats: Arc::default(),
            hub: Arc::new(Hub::with_limits(state, limits)),
            store: match rates {
                Some(rates) => Store::Faulty(Faulty::new(plain, 7, rates)),
                None => plain,
            },
            layout: layout.clone(),
            cluster_id: 11,
            member_id: 22,
            leadership,
            room: Arc::new(Semaphore::new(Semaphore::MAX_PERMITS)),
            progress_interval: PROGRESS_INTERVAL,
            max_response_bytes: 2 * 1024 * 1024,
        };
        let mut world = Self {
            store,
            layout,
            state,
            live: BTreeMap::new(),
            commits: Vec::new(),
            versions: BTreeMap::new(),
            context,
        };
        world.apply(Vec::new());
        world
    }

    fn apply(&mut self, mut ops: Vec<Op>) {
        self.state.batch.sequence += 1;
        ops.push(Op::Set(self.layout.state(), self.state.encode()));
        let batch = Batch {
            id: BATCH,
            guard: None,
            ops,
        };
        self.store.apply(batch).unwrap();
    }

    /// Writes a revision without publishing it. Only existing keys may be deleted.
    fn write(&mut self, changes: &[(&str, Option<&str>)]) -> Commit {
        let main = self.state.revision + 1;
        let (mut ops, mut events) = (Vec::new(), Vec::new());
        for ((key, value), sub) in changes.iter().zip(0..) {
            let key = Bytes::copy_from_slice(key.as_bytes());
            let revision = Revision { main, sub };
            let before = self.live.get(&key).cloned();
            let replaced = before.as_ref().map(Current::as_replaced);
            let put = value.map(|value| Current {
                create_revision: before
                    .as_ref()
                    .map_or(main, |before| before.create_revision),
                mod_revision: main,
                sub,
                version: before.as_ref().map_or(0, |before| before.version) + 1,
                lease: 0,
                value: Value::Inline(Bytes::copy_from_slice(value.as_bytes())),
            });
            let kv = |current: &Current| match &current.value {
                Value::Inline(value) => current.to_key_value(key.clone(), value.clone()),
                _ => unreachable!("values here are small"),
            };
            let kind = match put {
                Some(_) => EventType::Put,
                None => EventType::Delete,
            };
            events.push(Event {
                r#type: kind as i32,
                kv: Some(put.as_ref().map(kv).unwrap_or_else(|| KeyValue {
                    key: key.clone(),
                    mod_revision: main,
                    ..KeyValue::default()
                })),
                prev_kv: before.as_ref().map(kv),
            });
            let versions = self.versions.entry(key.clone()).or_default();
            versions.push((revision, put.is_some()));
            match &put {
                Some(put) => self.live.insert(key.clone(), put.clone()),
                None => self.live.remove(&key),
            };
            let change = Change { key, put, replaced };
            ops.push(Op::Set(self.layout.history(revision), change.encode()));
        }
        self.state.revision = main;
        self.apply(ops);
        let commit = Commit {
            revision: main,
            events,
        };
        self.commits.push(commit.clone());
        commit
    }

    fn commit(&mut self, changes: &[(&str, Option<&str>)]) {
        let commit = self.write(changes);
        self.context
            .hub
            .publish(self.state, vec![commit], Vec::new());
    }

    fn put(&mut self, key: &str, value: &str) {
        self.commit(&[(key, Some(value))]);
    }

    /// Deletes what etcd's compaction deletes: superseded versions, and tombstones below the
    /// revision.
    fn compact(&mut self, revision: i64) {
        let mut ops = Vec::new();
        for versions in self.versions.values_mut() {
            let old = versions.iter().rposition(|(at, _)| at.main <= revision);
            let Some(newest) = old else { continue };
            let (at, put) = versions[newest];
            let kept = usize::from(!put && at.main < revision);
            let gone = versions.drain(..newest + kept);
            ops.extend(gone.map(|(at, _)| Op::Clear(self.layout.history(at))));
        }
        self.state.compacted = revision;
        ops.push(compaction::finished(&self.layout, revision));
        self.apply(ops);
        self.context.hub.publish(self.state, Vec::new(), Vec::new());
    }

    fn open(&self) -> Client {
        Client::open(self.context.clone())
    }

    fn history(&self) -> History {
        History {
            store: self.context.store.clone(),
            layout: self.layout.clone(),
        }
    }

    /// Returns the first page of events for `groups` from revision `from`, and the start of the
    /// next page.
    async fn read_page(&self, from: i64, groups: &Groups<()>) -> (Vec<Commit>, i64) {
        let span = Span {
            from,
            newest: self.state.revision,
            page_revisions: 1000,
            page_bytes: 1 << 20,
            revision_bytes: usize::MAX,
            was_synced: false,
        };
        match self.history().page(&span, groups, |_, _| {}).await.unwrap() {
            Page::Commits { commits, next, .. } => (commits, next),
            page => panic!("{page:?}"),
        }
    }

    /// Like `read_page`, but returns only the revisions.
    async fn page(&self, from: i64, groups: &Groups<()>) -> (Vec<i64>, i64) {
        let (commits, next) = self.read_page(from, groups).await;
        (commits.iter().map(|commit| commit.revision).collect(), next)
    }
}

type Responses = Pin<Box<dyn Stream<Item = Result<WatchResponse, Error>> + Send>>;

struct Client {
    requests: Option<mpsc::UnboundedSender<WatchRequest>>,
    responses: Responses,
}

impl Client {
    fn open(context: WatchContext) -> Self {
        let (requests, receiver) = mpsc::unbounded_channel();
        let asked = UnboundedReceiverStream::new(receiver).map(|request| (request, Ok(())));
        Self {
            requests: Some(requests),
            responses: join(serve(context, None, asked))
                .map(|output| output.map(WatchResponse::from))
                .boxed(),
        }
    }

    fn send(&self, request: RequestUnion) {
        let request = WatchRequest {
            request_union: Some(request),
        };
        self.requests.as_ref().unwrap().send(request).unwrap();
    }

    fn create(&self, request: WatchCreateRequest) {
        self.send(RequestUnion::CreateRequest(request));
    }

    fn cancel(&self, watch_id: i64) {
        self.send(RequestUnion::CancelRequest(WatchCancelRequest { watch_id }));
    }

    fn ask_progress(&self) {
        self.send(RequestUnion::ProgressRequest(WatchProgressRequest {}));
    }

    /// Returns the next response, or `None` if all tasks are idle, which is the only time the
    /// paused clock advances.
    async fn next(&mut self) -> Option<Result<WatchResponse, Error>> {
        let next = tokio::time::timeout(Duration::from_secs(1), self.responses.next());
        next.await.ok().flatten()
    }

    async fn response(&mut self) -> WatchResponse {
        self.next().await.unwrap().unwrap()
    }

    async fn assert_idle(&mut self) {
        assert_eq!(self.next().await, None);
    }
}

fn watch(key: &str) -> WatchCreateRequest {
    WatchCreateRequest {
        key: Bytes::copy_from_slice(key.as_bytes()),
        ..WatchCreateRequest::default()
    }
}

fn watch_from(key: &str, start_revision: i64) -> WatchCreateRequest {
    WatchCreateRequest {
        start_revision,
        ..watch(key)
    }
}

/// Returns a group that watches all test keys with `prev_kv`.
fn all_with_prev_kv() -> Groups<()> {
    let request = WatchCreateRequest {
        range_end: Bytes::from_static(b"\0"),
        prev_kv: true,
        ..watch("a")
    };
    let mut groups = Groups::default();
    groups.members_of(&Selector::new(&request).unwrap());
    groups
}

fn header(revision: i64) -> Option<ResponseHeader> {
    Some(ResponseHeader {
        cluster_id: 11,
        member_id: 22,
        revision,
        raft_term: 1,
    })
}

fn created(watch_id: i64, revision: i64) -> WatchResponse {
    WatchResponse {
        header: header(revision),
        watch_id,
        created: true,
        ..WatchResponse::default()
    }
}

fn rejected(revision: i64, reason: &str) -> WatchResponse {
    WatchResponse {
        canceled: true,
        cancel_reason: reason.to_owned(),
        ..created(-1, revision)
    }
}

fn progress(watch_id: i64, revision: i64) -> WatchResponse {
    WatchResponse {
        header: header(revision),
        watch_id,
        ..WatchResponse::default()
    }
}

fn canceled(watch_id: i64, revision: i64) -> WatchResponse {
    WatchResponse {
        canceled: true,
        ..progress(watch_id, revision)
    }
}

fn revisions(response: &WatchResponse) -> Vec<i64> {
    let kvs = response
        .events
        .iter()
        .map(|event| event.kv.as_ref().unwrap());
    kvs.map(|kv| kv.mod_revision).collect()
}

// The expected responses below were observed from etcd 3.7.1.

#[tokio::test(start_paused = true)]
async fn ids_are_chosen_by_the_server_or_by_the_client() {
    let world = World::new(Limits::default(), None);
    let mut client = world.open();
    let taken = "mvcc: duplicate watch ID provided on the WatchStream";
    for (watch_id, expected) in [
        (0, created(0, 1)),
        (2, created(2, 1)),
        (2, rejected(1, taken)),
        (0, created(1, 1)),
        (0, created(3, 1)),
        (-7, created(-7, 1)),
        (-1, created(-1, 1)),
        (-1, rejected(1, taken)),
        (i64::MAX, created(i64::MAX, 1)),
    ] {
        client.create(WatchCreateRequest {
            watch_id,
            ..watch("a")
        });
        assert_eq!(client.response().await, expected);
    }
    client.cancel(99);
    client.assert_idle().await;
    client.cancel(2);
    assert_eq!(client.response().await, canceled(2, 1));
    client.create(WatchCreateRequest {
        watch_id: 2,
        ..watch("a")
    });
    assert_eq!(client.response().await, created(2, 1));
    client.create(watch("a"));
    assert_eq!(client.response().await, created(4, 1));
}

#[tokio::test(start_paused = true)]
async fn invalid_watcher_is_rejected_without_ending_the_stream() {
    let world = World::new(Limits::default(), None);
    let mut client = world.open();
    let compacted = "etcdserver: mvcc: required revision has been compacted";
    let span = |key: &str, end: &str, start_revision| WatchCreateRequest {
        range_end: Bytes::copy_from_slice(end.as_bytes()),
        ..watch_from(key, start_revision)
    };
    for (request, reason) in [
        (span("a", "", -1), compacted),
        (span("b", "a", -1), compacted),
        (span("a", "a", 0), "mvcc: watcher range is empty"),
        (span("b", "a", 0), "mvcc: watcher range is empty"),
    ] {
        client.create(request);
        assert_eq!(client.response().await, rejected(1, reason));
    }
    client.create(span("a", "\0", 0));
    assert_eq!(client.response().await, created(0, 1));
}

#[tokio::test(start_paused = true)]
async fn a_watcher_starts_in_the_past_now_or_later() {
    let mut world = World::new(Limits::default(), None);
    for number in 2..=5 {
        world.put("a", &number.to_string());
    }
    let mut client = world.open();
    client.create(watch_from("a", 4));
    assert_eq!(client.response().await, created(0, 5));
    let missed = client.response().await;
    assert_eq!(revisions(&missed), [4, 5]);
    assert_eq!(missed.header, header(5));
    for start_revision in [0, 6, 7] {
        client.create(watch_from("a", start_revision));
    }
    for watch_id in 1..=3 {
        assert_eq!(client.response().await, created(watch_id, 5));
    }
    // The watchers that start at 6 and 7 suppress progress notifications for revision 5.
    client.ask_progress();
    client.assert_idle().await;
    world.put("a", "6");
    let mut got = Vec::new();
    for _ in 0..3 {
        let response = client.response().await;
        assert_eq!(
            (revisions(&response), &response.header),
            (vec![6], &header(6))
        );
        got.push(response.watch_id);
    }
    got.sort_unstable();
    assert_eq!(got, [0, 1, 2]);
    client.assert_idle().await;
    world.put("b", "7");
    client.ask_progress();
    assert_eq!(client.response().await, progress(-1, 7));
    world.put("a", "8");
    for _ in 0..4 {
        assert_eq!(revisions(&client.response().await), [8]);
    }
    client.assert_idle().await;
}

/// Filtering a large commit for each watcher in the dispatcher would delay all other watchers.
#[tokio::test(start_paused = true)]
async fn large_missed_commit_is_delivered_outside_the_dispatcher() {
    let mut world = World::new(TINY, None);
    let mut client = world.open();
    world.commit(&["a", "b", "c", "d", "e"].map(|key| (key, Some("1"))));
    client.create(watch_from("a", 2));
    let hub = world.context.hub.clone();
    let (response, counts) = tokio::join!(client.response(), hub.watcher_counts());
    assert_eq!(response, created(0, 2));
    assert_eq!(counts.slow_watchers, 1);
    assert_eq!(revisions(&client.response().await), [2]);
}

/// On FoundationDB, part of the history may be on a lagging storage server.
#[tokio::test(start_paused = true)]
async fn watcher_waiting_for_the_store_keeps_its_stream_and_blocks_no_others() {
    let limits = Limits {
        recent_commits: 8,
        attach_commits: 2,
        page_revisions: 4,
        ..Limits::default()
    };
    let mut world = World::new(limits, None);
    let faulty = Faulty::new(Store::Memory(world.store.clone()), 7, Rates::default());
    world.context.store = Store::Faulty(faulty.clone());
    // The hub keeps recent commits only while a stream is open.
    let _watching = world.open();
    for number in 2..=41 {
        world.put("a", &number.to_string());
    }
    faulty.expire_after(0);
    // Occupy every concurrent catch-up read.
    let mut waiting = Vec::new();
    for from in [2, 10, 18, 26] {
        let mut client = world.open();
        client.create(watch_from("a", from));
        assert_eq!(client.response().await, created(0, 41));
        waiting.push((from, client));
    }
    for unavailable in [0.0, 1.0] {
        faulty.set_rates(Rates {
            unavailable,
            ..Rates::default()
        });
        for (_, client) in &mut waiting {
            client.assert_idle().await;
        }
        // This watcher's missed events are in memory.
        let mut client = world.open();
        client.create(watch_from("a", 38));
        assert_eq!(client.response().await, created(0, 41));
        assert_eq!(revisions(&client.response().await), [38, 39, 40, 41]);
    }
    faulty.set_rates(Rates::default());
    faulty.expire_after(u32::MAX);
    for (from, client) in &mut waiting {
        assert_eq!(revisions(&client.response().await).first(), Some(&*from));
    }
}

/// Slow removal would block the dispatcher and delay all other watchers.
#[tokio::test]
async fn many_watchers_of_one_future_revision_are_removed_quickly() {
    const COUNT: usize = 30_000;
    let world = World::new(Limits::default(), None);
    let hub = &world.context.hub;
    let (stream, _outbox) = hub.open_stream(world.history());
    let selector = Arc::new(Selector::new(&watch("a")).unwrap());
    for watch_id in 0..COUNT as i64 {
        let create = Request::Create {
            watch_id,
            selector: selector.clone(),
            start_revision: 1000,
            progress_notify: false,
        };
        hub.request(stream, create).await;
    }
    assert_eq!(hub.watcher_counts().await.watchers, COUNT);
    let cpu_seconds = || clock_gettime(ClockId::ThreadCPUTime).tv_sec;
    let begin = cpu_seconds();
    hub.close_stream(stream);
    assert_eq!(hub.watcher_counts().await, WatcherCounts::default());
    assert!(cpu_seconds() - begin < 5);
}

#[tokio::test(start_paused = true)]
async fn progress_request_during_the_last_catch_up_read_gets_a_response() {
    let mut world = World::new(TINY, None);
    let store = Faulty::new(world.context.store.clone(), 7, Rates::default());
    store.slow_down(Duration::from_millis(10));
    world.context.store = Store::Faulty(store);
    for number in 2..=8 {
        world.put("a", &number.to_string());
    }
    let mut client = world.open();
    client.create(watch_from("a", 2));
    assert_eq!(client.response().await, created(0, 8));
    assert_eq!(revisions(&client.response().await), [2, 3, 4, 5]);
    client.ask_progress();
    assert_eq!(revisions(&client.response().await), [6, 7, 8]);
    assert_eq!(client.next().await, Some(Ok(progress(-1, 8))));
    client.assert_idle().await;
}

#[tokio::test(start_paused = true)]
async fn idle_watchers_get_one_progress_notification_per_interval() {
    let mut world = World::new(Limits::default(), None);
    let mut client = world.open();
    client.create(WatchCreateRequest {
        progress_notify: true,
        ..watch("a")
    });
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 1));
    assert_eq!(client.response().await, created(1, 1));
    let longest = PROGRESS_INTERVAL + PROGRESS_INTERVAL / 10;
    let within = async |client: &mut Client, time: Duration| {
        let next = tokio::time::timeout(time, client.responses.next());
        next.await.ok().flatten().map(Result::unwrap)
    };
    let start = tokio::time::Instant::now();
    let first = within(&mut client, longest + Duration::from_secs(1)).await;
    assert_eq!(first, Some(progress(0, 1)));
    assert!(start.elapsed() >= PROGRESS_INTERVAL - Duration::from_secs(5));
    world.put("b", "unseen");
    let second = within(&mut client, longest + Duration::from_secs(1)).await;
    assert_eq!(second, Some(progress(0, 2)));
    // An event replaces the next progress notification.
    world.put("a", "seen");
    for _ in 0..2 {
        let event = within(&mut client, Duration::from_secs(1)).await;
        assert_eq!(revisions(&event.unwrap()), [3]);
    }
    assert_eq!(within(&mut client, PROGRESS_INTERVAL * 3 / 2).await, None);
    let third = within(&mut client, longest).await;
    assert_eq!(third, Some(progress(0, 3)));
}

#[tokio::test(start_paused = true)]
async fn progress_notifications_reach_more_watchers_than_outbox_capacity() {
    const COUNT: i64 = 10;
    let world = World::new(TINY, None);
    let mut client = world.open();
    for watch_id in 0..COUNT {
        client.create(WatchCreateRequest {
            progress_notify: true,
            ..watch("a")
        });
        assert_eq!(client.response().await, created(watch_id, 1));
    }
    let mut notified = Vec::new();
    for _ in 0..COUNT {
        let notification = client.responses.next().await.unwrap().unwrap();
        assert_eq!(notification, progress(notification.watch_id, 1));
        notified.push(notification.watch_id);
    }
    notified.sort_unstable();
    assert_eq!(notified, (0..COUNT).collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn half_closed_stream_keeps_watchers_and_dropped_stream_is_removed() {
    let mut world = World::new(Limits::default(), None);
    let mut client = world.open();
    assert!(world.context.hub.is_watched());
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 1));
    client.requests = None;
    client.assert_idle().await;
    world.put("a", "1");
    assert_eq!(revisions(&client.response().await), [2]);
    drop(client);
    assert!(!world.context.hub.is_watched());
}

#[tokio::test(start_paused = true)]
async fn closing_ends_all_streams_with_its_reason() {
    for reason in [Error::Stopped, Error::Compacted] {
        let world = World::new(Limits::default(), None);
        let mut early = world.open();
        early.create(watch("a"));
        assert_eq!(early.response().await, created(0, 1));
        world.context.hub.close(reason.clone());
        // One stream opens before the dispatcher processes the close, and one after.
        let mut late = world.open();
        for client in [&mut early, &mut late, &mut world.open()] {
            assert_eq!(client.next().await, Some(Err(reason.clone())));
            assert_eq!(client.responses.next().await, None);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn large_revision_is_fragmented_only_on_request() {
    let mut world = World::new(Limits::default(), None);
    world.context.max_response_bytes = 1000;
    let mut client = world.open();
    for fragment in [false, true] {
        client.create(WatchCreateRequest {
            fragment,
            range_end: Bytes::from_static(b"\0"),
            ..watch("a")
        });
        client.response().await;
    }
    let value = "x".repeat(350);
    world.commit(&[
        ("a", Some(&value)),
        ("b", Some(&value)),
        ("c", Some(&value)),
        ("d", Some(&value)),
        ("e", Some(&value)),
    ]);
    let mut seen = HashMap::<i64, Vec<(usize, bool)>>::new();
    for _ in 0..4 {
        let response = client.response().await;
        let fragments = seen.entry(response.watch_id).or_default();
        fragments.push((response.events.len(), response.fragment));
    }
    assert_eq!(seen[&0], [(5, false)]);
    assert_eq!(seen[&1], [(2, true), (2, true), (1, false)]);
}

/// If the watcher used fragments, a single response could exceed its client's size limit.
#[tokio::test(start_paused = true)]
async fn queued_events_of_canceled_watcher_are_dropped() {
    let mut world = World::new(Limits::default(), None);
    let mut client = world.open();
    client.create(WatchCreateRequest {
        fragment: true,
        ..watch("a")
    });
    assert_eq!(client.response().await, created(0, 1));
    world.put("a", "2");
    client.cancel(0);
    assert_eq!(client.response().await, canceled(0, 2));
}

#[tokio::test(start_paused = true)]
async fn slow_client_uses_a_bounded_queue_and_misses_nothing() {
    let mut world = World::new(Limits::default(), None);
    let (mut slow, mut fast) = (world.open(), world.open());
    for client in [&mut slow, &mut fast] {
        client.create(watch("a"));
        assert_eq!(client.response().await, created(0, 1));
    }
    for number in 2..=5000 {
        world.put("a", &"v".repeat(number % 300));
        assert_eq!(revisions(&fast.response().await), [number as i64]);
    }
    let (mut seen, mut largest) = (Vec::new(), 0);
    while let Some(response) = slow.next().await {
        let some = revisions(&response.unwrap());
        largest = largest.max(some.len());
        seen.extend(some);
    }
    assert_eq!(seen, (2..=5000).collect::<Vec<_>>());
    // The missed events arrived in pages.
    assert_eq!(largest, 1000);
}

/// A client rejects an oversized response and would get the same one again on retry.
#[tokio::test(start_paused = true)]
async fn catch_up_responses_are_limited_in_size() {
    let limits = Limits {
        outbox_items: 1,
        page_bytes: 2000,
        ..Limits::default()
    };
    // Cover both delivery by the dispatcher and delivery by a catch-up task.
    for newest in [10, 200] {
        let mut world = World::new(limits, None);
        let mut client = world.open();
        client.create(watch("a"));
        assert_eq!(client.response().await, created(0, 1));
        for _ in 2..=newest {
            world.put("a", &"v".repeat(300));
        }
        let mut seen = Vec::new();
        while let Some(response) = client.next().await {
            let response = response.unwrap();
            let bytes: usize = response.events.iter().map(event_bytes).sum();
            assert!(bytes <= limits.page_bytes, "{bytes}");
            seen.extend(revisions(&response));
            // A client that resumes after the header's revision misses nothing.
            assert_eq!(response.header, header(*seen.last().unwrap()));
        }
        assert_eq!(seen, (2..=newest).collect::<Vec<_>>());
    }
}

#[tokio::test(start_paused = true)]
async fn later_state_wins_between_two_publishers() {
    let mut world = World::new(Limits::default(), None);
    let mut client = world.open();
    client.create(watch("a"));
    assert_eq!(client.response().await, created(0, 1));
    let hub = world.context.hub.clone();
    let first = world.write(&[("a", Some("1"))]);
    let after_first = world.state;
    let second = world.write(&[("a", Some("2"))]);
    let newest = world.state;
    // The newer state is published first, by a publisher that lacks the first commit.
    hub.publish(newest, vec![second], Vec::new());
    hub.publish(after_first, vec![first], Vec::new());
    assert_eq!(hub.state(), newest);
    assert_eq!(revisions(&client.response().await), [2, 3]);
    client.assert_idle().await;
    world.put("a", "3");
    assert_eq!(revisions(&client.response().await), [4]);
}
