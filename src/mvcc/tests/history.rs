//! Tests of reads at old revisions, before and after compaction. Keys
//! have long histories and are deleted and recreated. Every read is compared with what was written.

use crate::mvcc::keyspace::{INDEX_STRIDE, Layout, successor};
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::KeyValue;
use crate::store::capabilities::Capabilities;
use crate::store::fdb::Fdb;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Consistency, Direction, PageLimit, Store};
use crate::support::cluster::Cluster;
use bytes::Bytes;
use futures_util::future::join_all;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const KEYS: u8 = 4;
const ALL: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

/// The changes of one transaction. `None` deletes the key.
type Changes = BTreeMap<u8, Option<u8>>;
/// The live keys at a revision: value, create and mod revision, and version.
type Live = BTreeMap<u8, (u8, i64, i64, i64)>;

/// An instance and its expected content at each revision.
struct Written {
    name: String,
    store: Store,
    layout: Layout,
    instance: Instance,
    at: Vec<Live>,
}

fn key(number: u8) -> Bytes {
    // One key is a prefix of another, and one contains a zero byte.
    Bytes::from_static([&b"a"[..], b"a\0", b"aa", b"b"][usize::from(number)])
}

fn number(key: &[u8]) -> u8 {
    (0..KEYS).find(|number| self::key(*number) == key).unwrap()
}

impl Written {
    async fn open(store: Store) -> Self {
        let name = format!("history-{}", rand::random::<u64>());
        let layout = Layout::new(store.instance_prefix(&name).await.unwrap());
        let instance = Self::instance(&store, &name).await;
        // Placeholders for revision 0, which does not exist, and the empty revision 1.
        let at = vec![Live::new(); 2];
        Self {
            name,
            store,
            layout,
            instance,
            at,
        }
    }

    async fn instance(store: &Store, name: &str) -> Instance {
        let options = Options::default();
        Instance::open(store.clone(), name, options).await.unwrap()
    }

    async fn reopen(&mut self) {
        self.instance.close().await;
        self.instance = Self::instance(&self.store, &self.name).await;
    }

    async fn write(&mut self, changes: &Changes) {
        let ops = changes.iter().map(|(number, value)| {
            let key = key(*number);
            let request = match value {
                Some(value) => Request::RequestPut(PutRequest {
                    key,
                    value: vec![*value].into(),
                    ..Default::default()
                }),
                None => Request::RequestDeleteRange(DeleteRangeRequest {
                    key,
                    ..Default::default()
                }),
            };
            RequestOp {
                request: Some(request),
            }
        });
        let txn = TxnRequest {
            success: ops.collect(),
            ..Default::default()
        };
        let mut live = self.at.last().unwrap().clone();
        let revision = self.at.len() as i64;
        let mut is_changed = false;
        for (number, value) in changes {
            let before = live.remove(number);
            is_changed |= value.is_some() || before.is_some();
            if let Some(value) = value {
                let (_, create, _, version) = before.unwrap_or((0, revision, 0, 0));
                live.insert(*number, (*value, create, revision, version + 1));
            }
        }
        if is_changed {
            self.at.push(live);
        }
        let response = self.instance.txn(txn).await.unwrap();
        assert_eq!(response.header.unwrap().revision, self.newest());
    }

    fn newest(&self) -> i64 {
        self.at.len() as i64 - 1
    }

    async fn compact(&self, revision: i64) {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        self.instance.compact(request).await.unwrap();
    }

    /// Checks every revision from `first` on, with range reads and single-key reads.
    async fn check(&self, first: i64) {
        for revision in first.max(1)..=self.newest() {
            let request = RangeRequest {
                key: "a".into(),
                range_end: Bytes::from_static(b"\0"),
                revision,
                ..Default::default()
            };
            let live = self.read(request.clone()).await;
            let expected = &self.at[revision as usize];
            assert_eq!(live, *expected, "at {revision}");
            for number in 0..KEYS {
                let one = RangeRequest {
                    key: key(number),
                    range_end: Bytes::new(),
                    ..request.clone()
                };
                let found = self.read(one).await;
                let expected = expected.get_key_value(&number);
                assert_eq!(found.first_key_value(), expected, "{number} at {revision}");
            }
        }
    }

    async fn read(&self, request: RangeRequest) -> Live {
        let response = self.instance.range(request).await.unwrap();
        assert_eq!(response.count as usize, response.kvs.len());
        let item = |kv: &KeyValue| {
            let revisions = (kv.value[0], kv.create_revision, kv.mod_revision, kv.version);
            (number(&kv.key), revisions)
        };
        response.kvs.iter().map(item).collect()
    }

    async fn index_records(&self) -> usize {
        let view = self.store.view(Consistency::Linearizable).await.unwrap();
        let (start, end) = self.layout.subspace(b'k');
        let page = view.scan(&start, &end, ALL, Direction::Forward).await;
        page.unwrap().items.len()
    }
}

/// A test case: writes, a compaction at some revision, and more writes.
#[derive(Debug, Clone)]
struct Scenario {
    before: Vec<Changes>,
    /// Whether the instance is then opened again, which empties its cache.
    reopens: bool,
    /// The compaction revision, in thousandths of the history.
    compacted: i64,
    after: Vec<Changes>,
}

fn scenarios() -> impl Strategy<Value = Scenario> {
    // Deletions are rare, so that a key reaches dozens of versions between them.
    let value = prop_oneof![24 => any::<u8>().prop_map(Some), 1 => Just(None)];
    let changes = prop::collection::btree_map(0..KEYS, value, 1..3);
    let up_to = |count| prop::collection::vec(changes.clone(), 0..count);
    let all = (up_to(80), any::<bool>(), 0..=1000i64, up_to(40));
    all.prop_map(|(before, reopens, compacted, after)| Scenario {
        before,
        reopens,
        compacted,
        after,
    })
}

async fn check(store: Store, scenario: &Scenario) {
    let mut written = Written::open(store).await;
    for changes in &scenario.before {
        written.write(changes).await;
    }
    if scenario.reopens {
        written.reopen().await;
    }
    written.check(1).await;
    let compacted = 1 + (written.newest() - 1) * scenario.compacted / 1000;
    written.compact(compacted).await;
    written.check(compacted).await;
    for changes in &scenario.after {
        written.write(changes).await;
    }
    written.check(compacted).await;
    // End with a put, because a deletion at the compaction revision would be kept.
    written.write(&[(0, Some(0))].into()).await;
    written.compact(written.newest()).await;
    let live = written.at.last().unwrap();
    let is_indexed = |(.., version): &&(u8, i64, i64, i64)| version % INDEX_STRIDE == 0;
    let expected = live.values().filter(is_indexed).count();
    assert_eq!(written.index_records().await, expected);
    written.instance.close().await;
}

fn run(open: impl Fn() -> Store, cases: u32) {
    let config = ProptestConfig {
        cases,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let result = TestRunner::new(config).run(&scenarios(), |scenario| {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.block_on(check(open(), &scenario));
        Ok(())
    });
    result.unwrap();
}

#[test]
fn every_revision_is_readable() {
    run(|| Store::Memory(Memory::new()), 48);
}

#[test]
fn every_revision_is_readable_on_foundationdb() {
    let Some(cluster) = Cluster::get("old revisions") else {
        return;
    };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let fdb = || Store::Fdb(runtime.block_on(Fdb::of(cluster)));
    run(fdb, 4);
}

const MANY: usize = 1250;
const HOT: &[u8] = b"key 00500";

async fn list(instance: &Instance, revision: i64, limit: i64, from: Bytes) -> RangeResponse {
    let request = RangeRequest {
        key: from,
        range_end: Bytes::from_static(b"\0"),
        revision,
        limit,
        ..Default::default()
    };
    instance.range(request).await.unwrap()
}

async fn put(instance: &Instance, keys: impl Iterator<Item = Bytes>, value: usize) {
    let put = |key| {
        instance.put(PutRequest {
            key,
            value: value.to_string().into(),
            ..Default::default()
        })
    };
    for put in join_all(keys.map(put)).await {
        put.unwrap();
    }
}

/// The history exceeds one page, both across many keys and for a single key.
#[tokio::test]
async fn long_lists_at_old_revisions_are_unchanged() {
    let options = Options::default();
    let opened = Instance::open(Store::Memory(Memory::new()), "lists", options);
    let instance = opened.await.unwrap();
    let key = |number: usize| Bytes::from(format!("key {number:05}"));
    let mut seen = Vec::new();
    for round in 0..10 {
        put(&instance, (0..MANY).map(key), round).await;
        seen.push(list(&instance, 0, 0, key(0)).await);
    }
    for round in 0..10 {
        let hot = (0..1000).map(|_| Bytes::from_static(HOT));
        put(&instance, hot, round).await;
        seen.push(list(&instance, 0, 0, key(0)).await);
    }
    for (first, last) in [(0, 450), (750, 1200)] {
        let request = DeleteRangeRequest {
            key: key(first),
            range_end: key(last),
            ..Default::default()
        };
        instance.delete_range(request).await.unwrap();
        seen.push(list(&instance, 0, 0, key(0)).await);
    }
    put(&instance, (250..1000).map(key), 0).await;
    for then in seen {
        let revision = then.header.unwrap().revision;
        let now = list(&instance, revision, 0, key(0)).await;
        assert_eq!((now.count, &now.kvs), (then.count, &then.kvs));
        let mut pages = Vec::new();
        let mut more = true;
        while more {
            let from = pages
                .last()
                .map_or(key(0), |kv: &KeyValue| successor(&kv.key));
            let page = list(&instance, revision, 400, from).await;
            assert_eq!(page.count as usize, then.kvs.len() - pages.len());
            pages.extend(page.kvs);
            more = page.more;
        }
        assert_eq!(pages, then.kvs);
    }
    instance.close().await;
}

/// The skipped keys were deleted before the revision and recreated after it.
#[tokio::test(start_paused = true)]
async fn short_list_at_old_revision_skips_absent_keys_in_bulk() {
    const PAGE_TIME: Duration = Duration::from_millis(10);
    let store = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default())
        .with(Capabilities::FOUNDATIONDB);
    let opened = Instance::open(Store::Faulty(store.clone()), "gone", Options::default());
    let instance = opened.await.unwrap();
    let many = || (0..MANY).map(|number| Bytes::from(format!("key {number:05}")));
    put(&instance, many(), 0).await;
    let request = DeleteRangeRequest {
        key: "key".into(),
        range_end: "kez".into(),
        ..Default::default()
    };
    instance.delete_range(request).await.unwrap();
    put(&instance, std::iter::once("last".into()), 0).await;
    let revision = instance.header().revision;
    put(&instance, many(), 1).await;
    store.slow_down(PAGE_TIME);
    let begin = Instant::now();
    let found = list(&instance, revision, 1, "key".into()).await;
    assert_eq!((found.count, &*found.kvs[0].key), (1, &b"last"[..]));
    assert!(begin.elapsed() < 50 * PAGE_TIME);
    instance.close().await;
}
