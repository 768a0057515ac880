//! Tests of several servers on one store. Each test opens the same instance under different server
//! names and checks that together they keep the guarantees of one etcd.
//!
//! - `blobs`: values that are stored apart from their records, also on a single server.
//! - `clusters`: concurrent writes, also on FoundationDB and Raft.
//! - `compaction`: what compaction deletes and which server deletes it.
//! - `compression`: compressed values.
//! - `formats`: opening a keyspace that has an older or a newer format.
//! - `large`: transactions that are written in steps.
//! - `leases`: leases that are granted, renewed and revoked on different servers.

mod blobs;
mod clusters;
mod compaction;
mod compression;
mod formats;
mod large;
mod leases;

use crate::error::Error;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::{Layout, Revision, clock};
use crate::mvcc::overlay::MAX_PREFETCH_KEYS;
use crate::mvcc::tenant::catalog;
use crate::mvcc::{Instance, Options, Resources};
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::capabilities::Capabilities;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use crate::store::{
    Batch, BatchId, Consistency, Direction, Leadership, Limits, Op, PageLimit, Store,
};
use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::{FutureExt, Stream, StreamExt};
use std::pin::Pin;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const INSTANCE: &str = "test";
/// A timeout longer than any operation in these tests that terminates.
pub(crate) const FOREVER: Duration = Duration::from_secs(60);
const ALL: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

pub(crate) const LEADS: Leadership = Leadership {
    is_leader: true,
    leader: None,
    is_heard: true,
    term: 1,
    until: None,
};
pub(crate) const FOLLOWS: Leadership = Leadership {
    is_leader: false,
    leader: None,
    is_heard: true,
    term: 1,
    until: None,
};

/// The capabilities of a store in memory that takes several batches at once, as Raft does.
pub(crate) const ORDERED: Capabilities = Capabilities {
    orders_commits: true,
    ..Capabilities::MEMORY
};

/// A server with its own fault-injecting handle to the shared store.
pub(crate) struct Server {
    pub(crate) store: Faulty,
    pub(crate) instance: Instance,
}

impl Server {
    pub(crate) async fn open(memory: &Memory, name: &str, leadership: Leadership) -> Self {
        Self::open_on(Store::Memory(memory.clone()), name, Some(leadership)).await
    }

    /// Opens a server on any store. If `leadership` is `None`, the store elects the leader.
    pub(super) async fn open_on(store: Store, name: &str, leadership: Option<Leadership>) -> Self {
        let options = Options {
            name: name.to_owned(),
            ..Options::default()
        };
        Self::open_with(store, leadership, options).await
    }

    pub(crate) async fn open_with(
        store: Store,
        leadership: Option<Leadership>,
        options: Options,
    ) -> Self {
        let seed = options.name.bytes().map(u64::from).sum();
        Self::open_faulty(
            Faulty::new(store, seed, Rates::default()),
            leadership,
            options,
        )
        .await
    }

    pub(crate) async fn open_faulty(
        store: Faulty,
        leadership: Option<Leadership>,
        options: Options,
    ) -> Self {
        if let Some(leadership) = leadership {
            store.elect(leadership);
        }
        let opened = Instance::open(Store::Faulty(store.clone()), INSTANCE, options);
        let instance = opened.await.unwrap();
        // Let the background jobs run once.
        sleep(Duration::from_millis(1)).await;
        Self { store, instance }
    }

    pub(crate) async fn put(&self, key: &'static str, value: &str, lease: i64) -> PutResponse {
        let request = PutRequest {
            lease,
            ..put(key, value.to_owned().into())
        };
        self.instance.put(request).await.unwrap()
    }

    pub(crate) async fn get(&self, key: &'static str) -> Result<Option<KeyValue>, Error> {
        let request = RangeRequest {
            key: key.into(),
            ..Default::default()
        };
        Ok(self.instance.range(request).await?.kvs.pop())
    }

    async fn delete(&self, key: &'static str) -> i64 {
        let request = DeleteRangeRequest {
            key: key.into(),
            ..Default::default()
        };
        self.instance.delete_range(request).await.unwrap().deleted
    }

    pub(crate) async fn grant(&self, ttl: i64) -> i64 {
        let request = LeaseGrantRequest { ttl, id: 0 };
        self.instance.lease_grant(request).await.unwrap().id
    }

    pub(crate) async fn keep_alive(&self, id: i64) -> i64 {
        let request = LeaseKeepAliveRequest { id };
        self.instance.lease_keep_alive(request).await.unwrap().ttl
    }

    async fn compact(&self, revision: i64) {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        self.instance.compact(request).await.unwrap();
    }

    async fn applied_index(&self) -> u64 {
        self.instance.status().await.unwrap().progress.applied
    }

    /// Watches all keys from the current revision.
    pub(crate) async fn watch(&self) -> Watch {
        self.watch_from(0).await
    }

    async fn watch_from(&self, start_revision: i64) -> Watch {
        self.watch_with(start_revision, true).await
    }

    async fn watch_with(&self, start_revision: i64, prev_kv: bool) -> Watch {
        let request = WatchRequest {
            request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
                key: Bytes::from_static(b"\0"),
                range_end: Bytes::from_static(b"\0"),
                prev_kv,
                start_revision,
                ..Default::default()
            })),
        };
        let requests = futures_util::stream::iter([request]).chain(futures_util::stream::pending());
        let responses = self.instance.watch(None, requests);
        let mut responses = responses
            .map(|output| output.map(WatchResponse::from))
            .boxed();
        assert!(responses.next().await.unwrap().unwrap().created);
        Watch { responses }
    }
}

pub(crate) struct Watch {
    responses: Pin<Box<dyn Stream<Item = Result<WatchResponse, Error>> + Send>>,
}

impl Watch {
    /// Returns the next events, up to and including the one at `revision`.
    pub(crate) async fn until(&mut self, revision: i64) -> Vec<Event> {
        let mut events = Vec::<Event>::new();
        while events.last().is_none_or(|last| at(last) < revision) {
            let response = timeout(FOREVER, self.responses.next()).await.unwrap();
            events.extend(response.unwrap().unwrap().events);
        }
        events
    }

    /// Asserts that the watch is cancelled before any further event, and returns the compaction
    /// revision.
    async fn compacted(&mut self) -> i64 {
        let response = timeout(FOREVER, self.responses.next()).await.unwrap();
        let response = response.unwrap().unwrap();
        assert!(response.canceled && response.events.is_empty());
        response.compact_revision
    }

    pub(super) async fn nothing_for(&mut self, time: Duration) {
        assert!(timeout(time, self.responses.next()).await.is_err());
    }
}

pub(crate) fn at(event: &Event) -> i64 {
    event.kv.as_ref().unwrap().mod_revision
}

pub(crate) fn put(key: &'static str, value: Bytes) -> PutRequest {
    PutRequest {
        key: key.into(),
        value,
        ..Default::default()
    }
}

/// Returns an unconditional transaction with these operations.
pub(crate) fn txn(ops: impl IntoIterator<Item = Request>) -> TxnRequest {
    let op = |request| RequestOp {
        request: Some(request),
    };
    TxnRequest {
        success: ops.into_iter().map(op).collect(),
        ..Default::default()
    }
}

/// Returns a transaction that puts a key if its mod revision matches. 0 means that the key does not
/// exist.
pub(crate) fn put_if(key: &'static str, mod_revision: i64, value: Bytes) -> TxnRequest {
    TxnRequest {
        compare: vec![Compare {
            result: CompareResult::Equal.into(),
            target: CompareTarget::Mod.into(),
            key: key.into(),
            target_union: Some(TargetUnion::ModRevision(mod_revision)),
            ..Default::default()
        }],
        success: vec![RequestOp {
            request: Some(Request::RequestPut(put(key, value))),
        }],
        failure: Vec::new(),
    }
}

/// Opens a server whose reads all go to the store.
pub(crate) async fn without_cache(memory: &Memory) -> Server {
    let options = Options {
        cache_bytes: 0,
        ..Options::default()
    };
    let store = Store::Memory(memory.clone());
    Server::open_with(store, Some(LEADS), options).await
}

/// Opens a leader with `--compress-values=false`.
async fn without_compression(memory: &Memory, options: Options) -> Server {
    let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    store.elect(LEADS);
    let resources = Resources {
        compresses: false,
        ..Resources::default()
    };
    let opened = Instance::open_in_server(
        Store::Faulty(store.clone()),
        INSTANCE,
        options,
        resources,
        true,
    );
    let instance = opened.await.unwrap();
    // Let the background jobs run once.
    sleep(Duration::from_millis(1)).await;
    Server { store, instance }
}

pub(crate) async fn layout(memory: &Memory) -> Layout {
    let store = Store::Memory(memory.clone());
    Layout::new(store.instance_prefix(INSTANCE).await.unwrap())
}

/// Returns the keys of a subspace.
pub(crate) async fn keys(memory: &Memory, subspace: u8) -> Vec<Bytes> {
    let (start, end) = layout(memory).await.subspace(subspace);
    let view = memory.view().unwrap();
    let page = view.scan(&start, &end, ALL, Direction::Forward).unwrap();
    page.items.into_iter().map(|(key, _)| key).collect()
}

/// Returns the revisions that remain in the history.
async fn history(memory: &Memory) -> Vec<i64> {
    let layout = layout(memory).await;
    let keys = keys(memory, b'h').await;
    let revision = |key| layout.history_revision(key).unwrap().main;
    keys.iter().map(revision).collect()
}

pub(crate) fn apply(memory: &Memory, ops: Vec<Op>) {
    let id = BatchId {
        writer: 0,
        sequence: 0,
    };
    let batch = Batch {
        id,
        guard: None,
        ops,
    };
    memory.apply(batch).unwrap();
}

/// The server receives no writes, and another server deletes its instance.
#[tokio::test]
async fn idle_server_detects_instance_deletion() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    assert!(!server.instance.is_over());
    let deleted = catalog::delete(&Store::Memory(memory), INSTANCE).await;
    deleted.unwrap();
    let reason = timeout(FOREVER, server.instance.failed()).await.unwrap();
    assert_eq!(&*reason, "the keyspace was deleted");
    assert!(server.instance.is_over());
    server.instance.close().await;
}

/// The store's disks are restored from a backup, which the servers observe only as an outage.
#[tokio::test(start_paused = true)]
async fn server_ahead_of_restored_store_stops_without_writing() {
    let restored = Error::InstanceRestored;
    for cache_bytes in [0, Options::default().cache_bytes] {
        let memory = Memory::shared();
        let options = Options {
            cache_bytes,
            ..Options::default()
        };
        let store = Store::Memory(memory.clone());
        let server = Server::open_with(store, Some(LEADS), options).await;
        let key = layout(&memory).await.state();
        let held = || memory.view().unwrap().get(&key);
        let before = held();
        server.put("k", "v", 0).await;
        apply(&memory, vec![Op::Set(key.clone(), before.clone().unwrap())]);
        let written = server.instance.put(put("k", Bytes::new())).await;
        assert_eq!(written.unwrap_err().to_string(), restored.to_string());
        assert_eq!(held(), before);
        if cache_bytes > 0 {
            assert_eq!(server.get("k").await, Err(restored.clone()));
        }
        server.instance.close().await;
    }
}

#[tokio::test]
async fn idle_server_detects_store_restore() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    let key = layout(&memory).await.state();
    let before = memory.view().unwrap().get(&key).unwrap();
    server.put("k", "v", 0).await;
    apply(&memory, vec![Op::Set(key, before)]);
    let reason = timeout(FOREVER, server.instance.failed()).await.unwrap();
    assert_eq!(&*reason, Error::InstanceRestored.to_string());
    server.instance.close().await;
}

/// Returns the operations that restore the instance to its current state.
async fn backup(memory: &Memory) -> Vec<Op> {
    let layout = layout(memory).await;
    let (start, end) = (layout.subspace(b'a').0, layout.subspace(b'z').1);
    let view = memory.view().unwrap();
    let page = view.scan(&start, &end, ALL, Direction::Forward).unwrap();
    let records = page.items.into_iter();
    let records = records.map(|(key, record)| Op::Set(key, record));
    [Op::ClearRange(start, end)]
        .into_iter()
        .chain(records)
        .collect()
}

/// Restores the store while `late` cannot reach it. Access returns after another server has written
/// `batches` batches.
async fn restore_during_outage(late: &Server, memory: &Memory, backup: Vec<Op>, batches: usize) {
    late.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    apply(memory, backup);
    let other = Server::open(memory, "other", LEADS).await;
    for _ in 0..batches {
        other.put("l", "v", 0).await;
    }
    late.store.set_rates(Rates::default());
}

#[tokio::test(start_paused = true)]
async fn server_detects_restore_after_later_writes() {
    // The restore undoes one write. The other server then reaches the same revision or a later one.
    for batches in [1, 2] {
        let memory = Memory::shared();
        let late = Server::open(&memory, "late", FOLLOWS).await;
        let backup = backup(&memory).await;
        late.put("k", "v", 0).await;
        restore_during_outage(&late, &memory, backup, batches).await;
        let reason = timeout(FOREVER, late.instance.failed()).await.unwrap();
        assert_eq!(&*reason, Error::InstanceRestored.to_string());
    }
}

/// Watch clients must not resume as if no write had been undone.
#[tokio::test(start_paused = true)]
async fn restore_detected_by_write_cancels_watches_as_compacted() {
    let server = Server::open(&Memory::shared(), "a", FOLLOWS).await;
    server.store.script([Some(Fault::Restored)]);
    let written = server.instance.put(put("k", Bytes::new())).await;
    assert!(written.is_err());
    let reason = timeout(FOREVER, server.instance.failed()).await.unwrap();
    assert_eq!(&*reason, Error::InstanceRestored.to_string());
    assert_eq!(server.instance.end_of_watches(), Error::Compacted);
    server.instance.close().await;
}

/// Another server deletes the instance while this one opens it, before its first records are
/// written.
#[tokio::test]
async fn instance_deleted_during_open_is_recreated() {
    // The seed determines when the deletion takes effect.
    for seed in 0..16 {
        let faulty = Faulty::new(Store::Memory(Memory::shared()), seed, Rates::default());
        let store = Store::Faulty(faulty.clone());
        store.instance_prefix(INSTANCE).await.unwrap();
        faulty.script([Some(Fault::Zombie)]);
        let nameless = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Clear(format!("\0d{INSTANCE}").into())],
        };
        store.apply(nameless).await.unwrap_err();
        // A write to the recreated instance is visible after reopening.
        for revision in [1, 2] {
            let opened = Instance::open(store.clone(), INSTANCE, Options::default());
            let instance = opened.await.unwrap();
            assert_eq!(instance.state().revision, revision, "seed {seed}");
            instance.put(put("a", Bytes::new())).await.unwrap();
            instance.close().await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn servers_have_distinct_member_ids_and_one_cluster_id() {
    let memory = Memory::shared();
    let (a, b) = (
        Server::open(&memory, "a", LEADS).await,
        Server::open(&memory, "b", FOLLOWS).await,
    );
    let (of_a, of_b) = (a.instance.header(), b.instance.header());
    assert_eq!(of_a.cluster_id, of_b.cluster_id);
    assert_ne!(of_a.member_id, of_b.member_id);
    a.instance.close().await;
    let a = Server::open(&memory, "a", LEADS).await;
    assert_eq!(a.instance.header().member_id, of_a.member_id);
    let nameless = Options {
        name: String::new(),
        ..Options::default()
    };
    let refused = Instance::open(Store::Memory(memory), INSTANCE, nameless).await;
    assert!(matches!(refused.err(), Some(Error::Store(_))));
}

/// As in etcd, a transaction may delete an open-ended range and put one of its keys again.
#[tokio::test(start_paused = true)]
async fn watchers_on_all_servers_see_the_same_events() {
    let memory = Memory::shared();
    let (a, b) = (
        Server::open(&memory, "a", LEADS).await,
        Server::open(&memory, "b", FOLLOWS).await,
    );
    let (mut of_a, mut of_b) = (a.watch().await, b.watch().await);
    a.put("k", "old", 0).await;
    // Both servers know the key after this.
    assert_eq!(of_a.until(2).await, of_b.until(2).await);
    let delete = DeleteRangeRequest {
        key: "a".into(),
        range_end: Bytes::from_static(b"\0"),
        ..Default::default()
    };
    let ops = [
        Request::RequestDeleteRange(delete),
        Request::RequestPut(put("k", "new".into())),
    ];
    a.instance.txn(txn(ops)).await.unwrap();
    let events = of_a.until(3).await;
    let before = |event: &Event| event.prev_kv.as_ref().map(|kv| kv.mod_revision);
    assert_eq!(Vec::from_iter(events.iter().map(before)), [Some(2), None]);
    assert_eq!(of_b.until(3).await, events);
}

#[tokio::test(start_paused = true)]
async fn applied_index_increases_across_servers_and_restarts() {
    let memory = Memory::shared();
    let mut last = 0;
    for name in ["a", "a", "b", "a"] {
        let server = Server::open(&memory, name, LEADS).await;
        assert_eq!(server.applied_index().await, last);
        for _ in 0..3 {
            server.put("k", "v", 0).await;
            let index = server.applied_index().await;
            assert!(index > last);
            last = index;
        }
        server.instance.close().await;
        // A clean shutdown removes the server's writer record.
        assert_eq!(keys(&memory, b'w').await, Vec::<Bytes>::new());
    }
}

#[tokio::test(start_paused = true)]
async fn expired_leader_runs_no_background_jobs() {
    let memory = Memory::shared();
    let frozen = Leadership {
        until: Some(std::time::Instant::now()),
        ..LEADS
    };
    let a = Server::open(&memory, "a", frozen).await;
    let b = Server::open(&memory, "b", FOLLOWS).await;
    let id = b.grant(2).await;
    b.put("k", "v", id).await;
    b.put("k", "w", id).await;
    let compaction = b.compact(3);
    tokio::pin!(compaction);
    let early = timeout(FOREVER, &mut compaction).await;
    assert!(early.is_err());
    assert_eq!(history(&memory).await, [2, 3]);
    assert!(b.get("k").await.unwrap().is_some());

    a.store.elect(LEADS);
    timeout(FOREVER, &mut compaction).await.unwrap();
    // The time without a leader did not count against the lease.
    sleep(Duration::from_secs(3)).await;
    assert!(b.get("k").await.unwrap().is_none());
    // The compaction removed one revision, and the lease expiry added one.
    assert_eq!(history(&memory).await, [3, 4]);
}

#[tokio::test(start_paused = true)]
async fn leadership_renewed_without_notification_is_detected() {
    let memory = Memory::shared();
    let frozen = Leadership {
        until: Some(std::time::Instant::now()),
        ..LEADS
    };
    let (elections, leadership) = tokio::sync::watch::channel(frozen);
    let mut job = Job {
        runs_everywhere: false,
        leadership,
        store: Store::Memory(memory.clone()),
        layout: layout(&memory).await,
        writer: 0,
    };
    let waiting = job.wait_to_lead();
    tokio::pin!(waiting);
    assert!(timeout(FOREVER, &mut waiting).await.is_err());
    elections.send_if_modified(|leadership| {
        *leadership = LEADS;
        false
    });
    assert!(timeout(FOREVER, &mut waiting).await.unwrap());
}

/// On FoundationDB, a storage server may lag behind the view's read version.
#[tokio::test(start_paused = true)]
async fn read_waits_for_lagging_storage_server() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    server.put("k", "v", 0).await;
    server.store.expire_reads_of(layout(&memory).await.state());
    let back = async {
        sleep(Duration::from_secs(1)).await;
        server.store.expire_reads_of(Bytes::new());
    };
    let (found, ()) = tokio::join!(server.get("k"), back);
    assert_eq!(found.unwrap().unwrap().value, "v");
}

#[tokio::test(start_paused = true)]
async fn writes_are_not_evaluated_on_stale_views() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    // From here on, every serializable view is the same stale one.
    let stale = Rates {
        stale: 1.0,
        ..Rates::default()
    };
    server.store.set_rates(stale);
    server.put("k", "v", 0).await;
    let id = server.grant(100).await;
    assert_eq!(server.keep_alive(id).await, 100);
    let lost = server.instance.txn(put_if("k", 0, Bytes::new())).await;
    assert!(!lost.unwrap().succeeded);
    let won = server.instance.txn(put_if("k", 2, Bytes::new())).await;
    assert!(won.unwrap().succeeded);
    assert_eq!(server.delete("k").await, 1);
    assert_eq!(server.delete("k").await, 0);
}

/// Earlier requests still complete, as do requests that arrive while the slow one is evaluated or
/// retried.
#[tokio::test(start_paused = true)]
async fn slow_request_delays_others_only_briefly() {
    let memory = Memory::shared();
    let server = &without_cache(&memory).await;
    server.put("k", "old", 0).await;
    server.put("k", "new", 0).await;
    // This history record points to the old value.
    let change = layout(&memory).await.history(Revision::first_of(3));
    server.store.expire_reads_of(change);
    let old = RangeRequest {
        key: "k".into(),
        revision: 2,
        ..Default::default()
    };
    let ops = [
        Request::RequestRange(old),
        Request::RequestPut(put("l", Bytes::new())),
    ];
    let before = server.instance.put(put("l", Bytes::new()));
    let long = server.instance.txn(txn(ops));
    let others = (0..24).map(|number: u32| async move {
        sleep(number * Duration::from_millis(500)).await;
        let begin = tokio::time::Instant::now();
        server.put("l", "v", 0).await;
        begin.elapsed()
    });
    let (before, long, took) = tokio::join!(before, long, join_all(others));
    before.unwrap();
    assert_eq!(long.unwrap_err(), Error::Timeout);
    let longest = took.into_iter().max().unwrap();
    assert!(longest < Duration::from_secs(6), "{longest:?}");
}

/// Otherwise all their values would be in memory at once. Here one key cannot be read, which must
/// not affect the requests before it.
#[tokio::test(start_paused = true)]
async fn keys_are_prefetched_in_limited_groups() {
    const OPS: usize = 128;
    let memory = Memory::shared();
    let server = without_cache(&memory).await;
    server
        .store
        .expire_reads_of(layout(&memory).await.current(b"k"));
    let deletions = |number: usize| {
        let delete = |op: usize| {
            Request::RequestDeleteRange(DeleteRangeRequest {
                key: format!("{number}/{op}").into(),
                ..Default::default()
            })
        };
        server.instance.txn(txn((0..OPS).map(delete)))
    };
    let before = join_all((0..MAX_PREFETCH_KEYS / OPS).map(deletions));
    let last = server.instance.put(put("k", Bytes::new()));
    let (before, last) = tokio::join!(before, last);
    for outcome in before {
        outcome.unwrap();
    }
    assert_eq!(last.unwrap_err(), Error::Timeout);
}

/// A deletion writes a longer store key than a put does.
#[tokio::test(start_paused = true)]
async fn any_key_that_can_be_put_can_be_deleted() {
    let limits = Limits {
        key_bytes: 200,
        batch_bytes: 1 << 20,
        value_bytes: 1 << 20,
    };
    let memory = Memory::with_limits(limits);
    let server = Server::open(&memory, "a", LEADS).await;
    let mut refused = 0;
    for (byte, length) in [b'a', 0]
        .into_iter()
        .flat_map(|byte| (90..200).map(move |it| (byte, it)))
    {
        let key = Bytes::from(vec![byte; length]);
        let put = PutRequest {
            key: key.clone(),
            ..Default::default()
        };
        match server.instance.put(put).await {
            Ok(_) => {
                let delete = DeleteRangeRequest {
                    key,
                    ..Default::default()
                };
                assert_eq!(
                    server.instance.delete_range(delete).await.unwrap().deleted,
                    1
                );
            }
            Err(error) => {
                assert_eq!(error, Error::RequestTooLarge);
                refused += 1;
            }
        }
    }
    assert!(refused > 100 && refused < 200, "{refused}");
}

/// A cache miss reads from the store, which may be ahead of this server's known revision.
#[tokio::test]
async fn serializable_reads_are_monotonic() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", FOLLOWS).await;
    server.put("k", "old", 0).await;
    server.put("k", "newer", 0).await;
    let get = async |revision| {
        let request = RangeRequest {
            key: "k".into(),
            revision,
            serializable: true,
            ..Default::default()
        };
        let found = server.instance.range(request).await.unwrap();
        (found.header.unwrap().revision, found.kvs[0].value.clone())
    };
    assert_eq!(get(0).await, (3, "newer".into()));
    // Block this runtime on another thread, so that this server is not notified of the write.
    let other = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        runtime.unwrap().block_on(async {
            let server = Server::open(&memory, "b", LEADS).await;
            server.put("k", "newest", 0).await;
        });
    });
    other.join().unwrap();
    assert_eq!(get(2).await, (4, "old".into()));
    assert_eq!(get(0).await, (4, "newest".into()));
}

#[tokio::test(start_paused = true)]
async fn unresolvable_commit_outcome_returns_timeout() {
    for (fault, version) in [(Fault::UnknownApplied, 1), (Fault::UnknownLost, 0)] {
        let memory = Memory::shared();
        let server = Server::open(&memory, "a", FOLLOWS).await;
        let layout = layout(&memory).await;
        server.store.script([Some(fault)]);
        let forget = async {
            // The paused clock advances only when all tasks wait. At that point the sequencer is
            // about to check its batch's outcome.
            sleep(Duration::from_millis(1)).await;
            let (start, end) = layout.subspace(b'w');
            apply(&memory, vec![Op::ClearRange(start, end)]);
        };
        let outcome = server.instance.put(put("k", Bytes::new()));
        let (outcome, ()) = tokio::join!(outcome, forget);
        assert_eq!(outcome.err(), Some(Error::Timeout));
        let found = server.get("k").await.unwrap();
        assert_eq!(found.map_or(0, |kv| kv.version), version);
        // The next write succeeds normally.
        server.put("k", "w", 0).await;
        let found = server.get("k").await.unwrap().unwrap();
        assert_eq!(found.version, version + 1);
    }
}

/// The server's own commits always conflict, but any commit by another server fences off the batch
/// that it sent.
#[tokio::test(start_paused = true)]
async fn commit_by_another_server_resolves_unknown_outcome() {
    let memory = Memory::shared();
    let beaten = Server::open(&memory, "beaten", FOLLOWS).await;
    let other = Server::open(&memory, "other", FOLLOWS).await;
    let conflicts = std::iter::repeat_n(Some(Fault::Conflict), 100_000);
    beaten.store.script([Some(Fault::UnknownLost)]);
    beaten.store.script(conflicts);
    let lost = beaten.instance.put(put("k", Bytes::new()));
    let written = async {
        sleep(Duration::from_millis(1)).await;
        other.put("k", "w", 0).await;
    };
    let (lost, ()) = tokio::join!(lost, written);
    assert_eq!(lost.err(), Some(Error::Timeout));
    // A no-op needs no batch, unless an older batch must still be fenced off.
    assert_eq!(beaten.delete("missing").await, 0);
}

/// A local store reads without suspending, so a long range request must yield explicitly.
#[tokio::test(start_paused = true)]
async fn long_list_yields_to_other_tasks() {
    let server = without_cache(&Memory::new()).await;
    for number in 0..2000 {
        let request = PutRequest {
            key: format!("k/{number}").into(),
            ..PutRequest::default()
        };
        server.instance.put(request).await.unwrap();
    }
    let list = |key: &'static str, range_end: &'static str| {
        let request = RangeRequest {
            key: key.into(),
            range_end: range_end.into(),
            ..RangeRequest::default()
        };
        server.instance.range(request)
    };
    assert!(list("k/1", "k/2").now_or_never().is_none());
    let short = list("k/10", "k/11").now_or_never();
    assert_eq!(short.unwrap().unwrap().kvs.len(), 111);
}

/// A large batch is slow to evaluate, so another server with small batches always commits first.
#[tokio::test(start_paused = true)]
async fn large_batch_is_not_starved_by_a_busy_server() {
    let server = Server::open(&Memory::shared(), "a", FOLLOWS).await;
    server.store.conflict_above(20);
    let put = |number: usize| {
        server.instance.put(PutRequest {
            key: format!("k/{number}").into(),
            ..PutRequest::default()
        })
    };
    for outcome in join_all((0..500).map(put)).await {
        outcome.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn stale_writer_records_are_collected() {
    let memory = Memory::shared();
    let layout = layout(&memory).await;
    let store = Store::Memory(memory.clone());
    let now_ms = clock::now_ms();
    let day_ms = 24 * 3_600_000;
    let own = writer_record::register(&store, &layout, now_ms)
        .await
        .unwrap();
    let old = writer_record::register(&store, &layout, now_ms)
        .await
        .unwrap();
    let fresh = writer_record::register(&store, &layout, now_ms + 1)
        .await
        .unwrap();
    let mut job = Job {
        runs_everywhere: false,
        leadership: tokio::sync::watch::channel(FOLLOWS).1,
        store: store.clone(),
        layout: layout.clone(),
        writer: own,
    };
    let later = now_ms + day_ms;
    assert_eq!(writer_record::collect_stale(&job, later).await.unwrap(), 0);
    job.leadership = tokio::sync::watch::channel(LEADS).1;
    assert_eq!(writer_record::collect_stale(&job, later).await.unwrap(), 1);
    let view = store.view(Consistency::Linearizable).await.unwrap();
    for (writer, left) in [(own, true), (old, false), (fresh, true)] {
        let last = writer_record::last(&view, &layout, writer).await;
        assert_eq!(last.unwrap().is_some(), left);
    }
}
