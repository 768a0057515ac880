//! Tests of request costs on FoundationDB: the mutations and bytes of a put of any size, and the
//! reads of a range request.

use super::servers::FOREVER;
use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, INDEX_STRIDE, Layout, changes};
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::Event;
use crate::store::fdb::Fdb;
use crate::store::fdb::call_counter::Call;
use crate::store::{Consistency, Direction, Op, PageLimit, Store};
use crate::support::cluster::Cluster;
use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::stream::{self, BoxStream, StreamExt};
use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The minimum number of small changes packed into one record of the `h` subspace.
const CHANGES_PER_PACK: usize = 8;
/// The state record and the writer record.
const RECORDS_PER_BATCH: usize = 2;
/// The keys and metadata of a put's two records.
const OVERHEAD_BYTES_PER_PUT: usize = 250;
const OVERHEAD_BYTES_PER_BATCH: usize = 150;
const VALUE_BYTES: [usize; 2] = [256, 10 * 1024];
/// Larger than the store's batch limit.
const LARGE_BYTES: usize = 12 << 20;
/// The size limit of a range read for a page of a list.
const REPLY_BYTES: usize = 128_000;
/// The overhead that FoundationDB counts per item toward that limit.
const ITEM_BYTES: usize = 32;
const ALL: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

struct Server {
    fdb: Fdb,
    layout: Layout,
    instance: Instance,
}

impl Server {
    async fn open(cluster: &Cluster, name: &str) -> Self {
        // Disable the cache, so that every read goes to the store.
        let options = Options {
            cache_bytes: 0,
            ..Options::default()
        };
        Self::open_with(cluster, name, options).await
    }

    async fn open_with(cluster: &Cluster, name: &str, options: Options) -> Self {
        let fdb = Fdb::of(cluster).await;
        let store = Store::Fdb(fdb.clone());
        let layout = Layout::new(store.instance_prefix(name).await.unwrap());
        let instance = Instance::open(store, name, options).await.unwrap();
        Self {
            fdb,
            layout,
            instance,
        }
    }

    async fn put(&self, number: usize, value: Bytes) {
        let request = PutRequest {
            key: key(number),
            value,
            ..PutRequest::default()
        };
        self.instance.put(request).await.unwrap();
    }

    /// Puts keys `0..count` concurrently, so that several share a batch.
    async fn put_all(&self, count: usize, value: &Bytes) {
        join_all((0..count).map(|number| self.put(number, value.clone()))).await;
    }

    async fn list(&self, revision: i64) -> RangeResponse {
        let request = RangeRequest {
            key: "/".into(),
            range_end: "0".into(),
            revision,
            ..RangeRequest::default()
        };
        self.instance.range(request).await.unwrap()
    }

    /// Returns a stream of all future events.
    async fn watch(&self) -> BoxStream<'static, Event> {
        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: Bytes::from_static(b"\0"),
            range_end: Bytes::from_static(b"\0"),
            ..WatchCreateRequest::default()
        });
        let create = WatchRequest {
            request_union: Some(create),
        };
        let requests = stream::iter([create]).chain(stream::pending());
        let responses = self.instance.watch(None, requests);
        let mut responses = responses
            .map(|response| WatchResponse::from(response.unwrap()))
            .boxed();
        assert!(responses.next().await.unwrap().created);
        responses
            .flat_map(|response| stream::iter(response.events))
            .boxed()
    }

    /// Returns the number of batches and the mutations written since the last call, excluding
    /// leader heartbeats.
    fn written(&self) -> (usize, Vec<Op>) {
        let leader = self.layout.leader();
        let is_heartbeat = |ops: &[Op]| matches!(ops, [Op::Set(key, _)] if *key == leader);
        let (mut batches, mut records) = (0, Vec::new());
        for call in self.fdb.costs().take() {
            match call {
                Call::Commit(ops) if !is_heartbeat(&ops) => batches += 1,
                Call::Write(ops) if !is_heartbeat(&ops) => records.extend(ops),
                _ => {}
            }
        }
        (batches, records)
    }
}

fn key(number: usize) -> Bytes {
    format!("/registry/pods/default/pod-{number:08}").into()
}

fn value(length: usize) -> Bytes {
    // This byte pattern does not occur in a record by chance.
    (0..length).map(|place| 128 + (place % 97) as u8).collect()
}

/// Returns how many times a value occurs in a mutation.
fn count(op: &Op, value: &Bytes) -> usize {
    match op {
        Op::Set(_, record) => record.windows(value.len()).filter(|it| it == value).count(),
        _ => 0,
    }
}

#[tokio::test]
async fn put_writes_a_small_value_twice_and_a_blob_once() {
    let Some(cluster) = Cluster::get("costs of a put") else {
        return;
    };
    let server = Server::open(cluster, "costs-put").await;
    for length in VALUE_BYTES {
        let value = value(length);
        for (what, puts) in [("alone", 1), ("100 at once", 100), ("again", 100)] {
            server.written();
            server.put_all(puts, &value).await;
            let (batches, ops) = server.written();
            let bytes: usize = ops.iter().map(Op::size_bytes).sum();
            let values: usize = ops.iter().map(|op| count(op, &value)).sum();
            println!(
                "put of {length} B, {what}: {} batches, {:.2} mutations and {} B per put, value \
                 written {:.2} times",
                batches,
                ops.len() as f64 / puts as f64,
                bytes / puts,
                values as f64 / puts as f64,
            );
            assert!(
                puts == 1 || batches < puts / 2,
                "concurrent puts share batches"
            );
            let of_history = puts.div_ceil(CHANGES_PER_PACK) + batches - 1;
            let (blobs, copies) = match length > BLOB_THRESHOLD_BYTES {
                true => (puts, 1),
                false => (0, 2),
            };
            assert!(ops.len() <= puts + of_history + blobs + RECORDS_PER_BATCH * batches);
            assert_eq!(values, copies * puts);
            let overhead = bytes - copies * length * puts;
            assert!(
                overhead <= OVERHEAD_BYTES_PER_PUT * puts + OVERHEAD_BYTES_PER_BATCH * batches,
                "{overhead} B of overhead"
            );
        }
    }
    server.written();
    for _ in 0..INDEX_STRIDE {
        server.put(0, Bytes::new()).await;
    }
    let (start, end) = server.layout.subspace(b'k');
    let in_index = |op: &&Op| matches!(op, Op::Set(key, _) if (&start..&end).contains(&key));
    let (_, records) = server.written();
    assert_eq!(records.iter().filter(in_index).count(), 1);
    server.instance.close().await;
}

/// A single request may exceed that size, and is then committed whole.
#[tokio::test]
async fn transactions_stay_near_three_megabytes() {
    const NEAR_BYTES: usize = 3_100_000;
    let Some(cluster) = Cluster::get("sizes of transactions") else {
        return;
    };
    let options = Options {
        max_request_bytes: 8 << 20,
        request_timeout: FOREVER,
        ..Options::default()
    };
    let server = Server::open_with(cluster, "costs-sizes", options).await;
    let largest = || {
        let calls = server.fdb.costs().take().into_iter();
        let sizes = calls.map(|call| match call {
            Call::Commit(ops) => ops.iter().map(Op::size_bytes).sum(),
            _ => 0,
        });
        sizes.max().unwrap_or(0)
    };
    largest();
    // The second value is staged.
    for (puts, length) in [(1000, 8192), (1, 7 << 20)] {
        server.put_all(puts, &value(length)).await;
        let bytes = largest();
        assert!((NEAR_BYTES / 2..NEAR_BYTES).contains(&bytes), "{bytes} B");
    }
    let put = |number| RequestOp {
        request: Some(request_op::Request::RequestPut(PutRequest {
            key: key(number),
            value: value(50_000),
            ..PutRequest::default()
        })),
    };
    let request = TxnRequest {
        success: (0..100).map(put).collect(),
        ..TxnRequest::default()
    };
    server.instance.txn(request).await.unwrap();
    assert!(largest() > 5_000_000);
    server.instance.close().await;
}

/// Two servers take turns writing a value. The other server reads it and receives its event.
#[tokio::test]
async fn value_larger_than_a_batch_is_written_once() {
    let Some(cluster) = Cluster::get("costs of a large value") else {
        return;
    };
    let open = |name: &str| {
        let options = Options {
            name: name.to_owned(),
            max_request_bytes: 2 * LARGE_BYTES,
            request_timeout: FOREVER,
            ..Options::default()
        };
        Server::open_with(cluster, "costs-large", options)
    };
    let (one, two) = (open("one").await, open("two").await);
    for (version, writer, reader) in [(1, &one, &two), (2, &two, &one)] {
        let value = value(LARGE_BYTES + version);
        let mut events = reader.watch().await;
        writer.written();
        writer.put(0, value.clone()).await;
        let (batches, records) = writer.written();
        let bytes: usize = records.iter().map(Op::size_bytes).sum();
        println!("put of {} B: {batches} batches, {bytes} B", value.len());
        assert!(bytes < 2 * value.len());
        let event = timeout(FOREVER, events.next()).await.unwrap().unwrap();
        let found = reader.list(0).await.kvs;
        assert_eq!(found.len(), 1);
        for kv in [&event.kv.unwrap(), &found[0]] {
            assert_eq!(kv.version, version as i64);
            assert!(kv.value == value, "{} B", kv.value.len());
        }
    }
    one.instance.close().await;
    two.instance.close().await;
}

#[tokio::test]
async fn list_costs_one_range_read_per_page() {
    let Some(cluster) = Cluster::get("costs of a list") else {
        return;
    };
    for (length, keys) in VALUE_BYTES.into_iter().zip([2500, 500]) {
        let server = Server::open(cluster, &format!("costs-list-{length}")).await;
        server.put_all(keys, &value(length)).await;
        server.instance.counted().await;
        let view = server.fdb.view(Consistency::Linearizable).await.unwrap();
        let (start, end) = server.layout.subspace(b'c');
        let records = view.scan(&start, &end, ALL, Direction::Forward).await;
        let records = records.unwrap().items;
        let bytes = |(key, value): &(Bytes, Bytes)| key.len() + value.len() + ITEM_BYTES;
        // A page is one response, which includes the whole record that crosses the limit.
        let page_keys = REPLY_BYTES.div_ceil(records.iter().map(bytes).max().unwrap());
        let pages = keys.div_ceil(page_keys);
        server.fdb.costs().take();
        let list = server.list(0).await;
        assert_eq!(list.kvs.len(), keys);
        let calls = server.fdb.costs().take();
        // Do not count the server's reads of its own metadata.
        let of_keys = b"chk".map(|subspace| server.layout.subspace(subspace));
        let is_of_keys = |key: &Bytes| of_keys.iter().any(|(from, end)| (from..end).contains(&key));
        let is_get = |call: &&Call| matches!(call, Call::Get(key) if is_of_keys(key));
        let gets = calls.iter().filter(is_get).count();
        let is_range = |call: &&Call| matches!(call, Call::RangeRead(from) if is_of_keys(from));
        let range_reads = calls.iter().filter(is_range).count();
        println!(
            "list of {keys} keys of {length} B: {pages} pages, {range_reads} range reads, {gets} \
             reads of keys"
        );
        assert_eq!((range_reads, gets), (pages, 0));
        server.instance.close().await;
    }
}

#[tokio::test]
async fn page_of_the_history_costs_one_range_read() {
    const KEYS: usize = 2000;
    let Some(cluster) = Cluster::get("costs of reading the history") else {
        return;
    };
    let server = Server::open(cluster, "costs-history").await;
    server.put_all(KEYS, &value(BLOB_THRESHOLD_BYTES)).await;
    server.instance.counted().await;
    let revision = server.instance.header().revision;
    let view = server.instance.store().view(Consistency::Linearizable);
    let view = view.await.unwrap();

    server.fdb.costs().take();
    let start = changes::after(&server.layout, 0);
    let page = changes::page(&view, &server.layout, &start, revision);
    let (page, next) = page.await.unwrap();
    assert!(page.len() > KEYS / 2 && next.is_some(), "{}", page.len());
    let (first, end) = server.layout.subspace(b'h');
    let is_of_history =
        |call: &&Call| matches!(call, Call::RangeRead(from) if (&first..&end).contains(&from));
    let calls = server.fdb.costs().take();
    assert_eq!(calls.iter().filter(is_of_history).count(), 1);
    server.instance.close().await;
}

/// A FoundationDB transaction can read for at most five seconds.
#[tokio::test]
async fn list_that_outlives_its_transaction_is_consistent() {
    // More than the server reads ahead for a stalled client.
    const KEYS: usize = 80;
    let Some(cluster) = Cluster::get("a list that takes long") else {
        return;
    };
    let server = Server::open(cluster, "costs-long-list").await;
    server.put_all(KEYS, &value(60_000)).await;
    let before = server.list(0).await;
    let request = RangeRequest {
        key: "/".into(),
        range_end: "0".into(),
        ..RangeRequest::default()
    };
    let chunks = server.instance.range_stream(request).await.unwrap();
    let mut chunks = pin!(chunks);
    let mut kvs = chunks.next().await.unwrap().unwrap().kvs;
    server.put_all(KEYS, &value(1)).await;
    sleep(Duration::from_secs(7)).await;
    while let Some(chunk) = chunks.next().await {
        kvs.extend(chunk.unwrap().kvs);
    }
    assert!(kvs == before.kvs);
    server.instance.close().await;
}

#[tokio::test]
async fn only_one_server_deletes_compacted_history() {
    const VERSIONS: i64 = 40;
    let Some(cluster) = Cluster::get("costs of a compaction") else {
        return;
    };
    let open = |name: &str| {
        let options = Options {
            name: name.to_owned(),
            ..Options::default()
        };
        Server::open_with(cluster, "costs-compaction", options)
    };
    let servers = [open("one").await, open("two").await];
    for _ in 0..VERSIONS {
        servers[0].put(0, value(10)).await;
    }
    servers.iter().for_each(|server| drop(server.written()));
    for server in &servers {
        let request = CompactionRequest {
            revision: VERSIONS,
            physical: true,
        };
        // The second request fails because the revision is already compacted.
        let _ = timeout(FOREVER, server.instance.compact(request))
            .await
            .unwrap();
    }
    let (start, end) = servers[0].layout.subspace(b'h');
    let mut deleted = Vec::new();
    for server in &servers {
        let (_, records) = server.written();
        let of_history = records.into_iter().filter_map(|op| match op {
            Op::Clear(key) if (&start..&end).contains(&&key) => Some(key),
            _ => None,
        });
        deleted.push(Vec::from_iter(of_history));
    }
    deleted.sort_by_key(Vec::len);
    assert!(
        deleted[0].is_empty() && !deleted[1].is_empty(),
        "{deleted:?}"
    );
    let count = deleted[1].len();
    deleted[1].sort();
    deleted[1].dedup();
    assert_eq!(deleted[1].len(), count);
    for server in servers {
        server.instance.close().await;
    }
}

#[tokio::test]
async fn list_at_old_revision_batches_history_reads() {
    const KEYS: usize = 2500;
    let Some(cluster) = Cluster::get("costs of an old list") else {
        return;
    };
    let server = Server::open(cluster, "costs-old-list").await;
    server.put_all(KEYS, &value(100)).await;
    let before = server.list(0).await;
    server.put_all(KEYS, &value(200)).await;
    server.fdb.costs().take();
    let list = server.list(before.header.unwrap().revision).await;
    assert!(list.kvs == before.kvs);
    let calls = server.fdb.costs().take();
    let reads = calls
        .iter()
        .filter(|call| matches!(call, Call::RangeRead(_)));
    let reads = reads.count();
    println!("list of {KEYS} keys before they were overwritten: {reads} range reads");
    assert!(reads < KEYS / CHANGES_PER_PACK);
    server.instance.close().await;
}

#[tokio::test]
async fn batches_spread_their_blobs_and_compaction_clears_them_in_ranges() {
    const ROUNDS: usize = 30;
    const KEYS: usize = 20;
    let Some(cluster) = Cluster::get("the spread of blobs") else {
        return;
    };
    let server = Server::open(cluster, "costs-spread").await;
    let (blobs, _) = server.layout.subspace(b'b');
    server.written();
    for _ in 0..ROUNDS {
        server.put_all(KEYS, &value(2000)).await;
    }
    let (batches, ops) = server.written();
    let ranges = BTreeSet::from_iter(ops.iter().filter_map(|op| match op {
        Op::Set(key, _) => key.strip_prefix(&blobs[..])?.first(),
        _ => None,
    }));
    assert!(ranges.len() > ROUNDS / 3, "{ranges:?}");
    let request = CompactionRequest {
        revision: server.instance.header().revision,
        physical: true,
    };
    server.instance.compact(request).await.unwrap();
    let clears_blobs = |op: &&Op| match op {
        Op::Clear(key) | Op::ClearRange(key, _) => key.starts_with(&blobs),
        Op::Set(..) => false,
    };
    let clears = server.written().1.iter().filter(clears_blobs).count();
    assert!(
        (1..=3 * batches).contains(&clears),
        "{clears} for {batches}"
    );
    let kvs = server.list(0).await.kvs;
    assert!(kvs.len() == KEYS && kvs.iter().all(|kv| kv.value == value(2000)));
    server.instance.close().await;
}
