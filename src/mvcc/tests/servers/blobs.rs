//! Tests of values that are stored as blobs (ADR 6).

use super::*;
use crate::memory::ReadSlots;
use crate::mvcc::RangeOutput;
use crate::mvcc::keyspace::{Change, Current, Value};
use crate::store::raft::Standalone;

const VALUE_BYTES: usize = 4096;

fn value(number: usize) -> Bytes {
    format!("{number:08}").repeat(VALUE_BYTES / 8).into()
}

fn key(number: usize) -> Bytes {
    format!("key{number:04}").into()
}

async fn write(instance: &Instance, keys: usize, first_value: usize) -> i64 {
    let mut revision = 0;
    for number in 0..keys {
        let request = PutRequest {
            key: key(number),
            value: value(first_value + number),
            ..Default::default()
        };
        let response = instance.put(request).await.unwrap();
        revision = response.header.unwrap().revision;
    }
    revision
}

fn all_keys() -> RangeRequest {
    RangeRequest {
        key: "key".into(),
        range_end: "kez".into(),
        ..Default::default()
    }
}

fn with_cache(cache_bytes: usize) -> Options {
    Options {
        cache_bytes,
        ..Options::default()
    }
}

fn values(response: RangeResponse) -> Vec<Bytes> {
    response.kvs.into_iter().map(|kv| kv.value).collect()
}

async fn compact(instance: &Instance, revision: i64) {
    let physical = true;
    let request = CompactionRequest { revision, physical };
    instance.compact(request).await.unwrap();
}

async fn stored_bytes(memory: &Memory) -> usize {
    let store = Store::Memory(memory.clone());
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let page = view.scan(&[0], &[0xff], ALL, Direction::Forward).await;
    page.unwrap().items.iter().map(|(_, it)| it.len()).sum()
}

#[tokio::test]
async fn value_is_stored_once_and_compacted() {
    const KEYS: usize = 20;
    let memory = Memory::new();
    let server = without_compression(&memory, Options::default()).await;
    let copies = async || stored_bytes(&memory).await / (KEYS * VALUE_BYTES);
    write(&server.instance, KEYS, 0).await;
    assert_eq!(copies().await, 1);
    let revision = write(&server.instance, KEYS, KEYS).await;
    assert_eq!(copies().await, 2);
    server.compact(revision).await;
    assert_eq!(copies().await, 1);
    server.instance.close().await;
}

/// The values are five times the size of the cache, and their headers a quarter of it.
#[tokio::test]
async fn cache_keeps_headers_when_values_do_not_fit() {
    const KEYS: usize = 500;
    let server = without_compression(&Memory::new(), with_cache(400_000)).await;
    let instance = &server.instance;
    write(instance, KEYS, 0).await;
    write(instance, KEYS, KEYS).await;
    let cache = instance.observe().await.coverage;
    assert_eq!((cache.items, cache.forgotten), (KEYS, 0));
    assert!(cache.bytes <= cache.capacity_bytes);
    let expected = Vec::from_iter((KEYS..2 * KEYS).map(value));
    assert!(values(instance.range(all_keys()).await.unwrap()) == expected);
    instance.close().await;
}

/// etcd reads a range from one snapshot, so a compaction never fails the response.
#[tokio::test]
async fn large_list_is_read_while_it_is_sent() {
    const KEYS: usize = 40;
    // The headers come from the store with the first size, and from the cache with the second.
    for cache_bytes in [0, 40_000] {
        let directory = tempfile::tempdir().unwrap();
        let store = Store::Standalone(Standalone::at(directory.path()).unwrap());
        let instance = Instance::open(store, INSTANCE, with_cache(cache_bytes));
        let instance = instance.await.unwrap();
        write(&instance, KEYS, 0).await;
        let listed = instance
            .clone()
            .list(all_keys(), ReadSlots::default())
            .await
            .unwrap();
        assert!(matches!(listed, RangeOutput::Listing(_)));
        compact(&instance, write(&instance, KEYS, KEYS).await).await;
        assert!(values(listed.into_message()) == Vec::from_iter((0..KEYS).map(value)));
        instance.close().await;
    }
}

/// A client that stops reading must not keep the store from freeing disk space.
#[tokio::test]
async fn stalled_list_releases_its_view() {
    const KEYS: usize = 10;
    let directory = tempfile::tempdir().unwrap();
    let store = Store::Standalone(Standalone::at(directory.path()).unwrap());
    let instance = Instance::open(store, INSTANCE, with_cache(0));
    let instance = instance.await.unwrap();
    write(&instance, KEYS, 0).await;
    let early = instance
        .clone()
        .list(all_keys(), ReadSlots::default())
        .await
        .unwrap();
    let RangeOutput::Listing(mut late) = instance
        .clone()
        .list(all_keys(), ReadSlots::default())
        .await
        .unwrap()
    else {
        panic!("the list was read at once");
    };
    tokio::time::pause();
    sleep(Duration::from_secs(61)).await;
    tokio::time::resume();
    assert!(values(early.into_message()) == Vec::from_iter((0..KEYS).map(value)));
    compact(&instance, write(&instance, KEYS, KEYS).await).await;
    assert!(!late.encode_chunk(&mut bytes::BytesMut::new()));
    assert_eq!(late.error(), Some(&Error::Compacted));
    instance.close().await;
}

/// Earlier releases stored values of up to 64 KiB in both of their records.
#[tokio::test]
async fn long_inline_value_is_read_replaced_and_compacted() {
    let memory = Memory::new();
    let server = Server::open(&memory, "one", LEADS).await;
    let revision = server.put("key", "short", 0).await.header.unwrap().revision;
    server.instance.close().await;
    let current = Current {
        create_revision: revision,
        mod_revision: revision,
        sub: 0,
        version: 1,
        lease: 0,
        value: Value::Inline(value(1)),
    };
    let change = Change {
        key: "key".into(),
        put: Some(current.clone()),
        replaced: None,
    };
    let layout = layout(&memory).await;
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![
            Op::Set(layout.current(b"key"), current.encode()),
            Op::Set(layout.history(current.revision()), change.encode()),
        ],
    };
    Store::Memory(memory.clone()).apply(batch).await.unwrap();

    let server = without_compression(&memory, Options::default()).await;
    let request = PutRequest {
        prev_kv: true,
        ..put("key", value(2))
    };
    let response = server.instance.put(request).await.unwrap();
    assert!(response.prev_kv.unwrap().value == value(1));
    server.compact(revision + 1).await;
    assert!(server.get("key").await.unwrap().unwrap().value == value(2));
    assert_eq!(stored_bytes(&memory).await / VALUE_BYTES, 1);
    server.instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn previous_value_is_read_only_while_a_watcher_wants_it() {
    let server = without_cache(&Memory::new()).await;
    let views_for_an_update = async || {
        let before = server.store.views();
        write(&server.instance, 1, 0).await;
        sleep(Duration::from_millis(1)).await;
        server.store.views() - before
    };
    views_for_an_update().await;
    let unwatched = views_for_an_update().await;
    let _plain = server.watch_with(0, false).await;
    assert_eq!(views_for_an_update().await, unwatched);
    let wanting = server.watch().await;
    assert_eq!(views_for_an_update().await, unwatched + 1);
    drop(wanting);
    sleep(Duration::from_millis(1)).await;
    assert_eq!(views_for_an_update().await, unwatched);
}

/// The late watcher starts at events that were published without their previous values.
#[tokio::test(start_paused = true)]
async fn watchers_get_previous_values_on_any_server_with_any_cache() {
    for cache_bytes in [0, 1 << 20] {
        let memory = Memory::shared();
        let leader = Server::open(&memory, "one", LEADS).await;
        let store = Store::Memory(memory.clone());
        let follower = Server::open_with(store, Some(FOLLOWS), with_cache(cache_bytes)).await;
        for server in [&leader, &follower] {
            let mut plain = server.watch_with(0, false).await;
            plain.until(write(&leader.instance, 1, 0).await).await;
            let revision = write(&leader.instance, 1, 1).await;
            plain.until(revision).await;
            let mut late = server.watch_from(revision).await;
            let past = late.until(revision).await.remove(0);
            assert!(past.prev_kv.unwrap().value == value(0));
            let live = late.until(write(&leader.instance, 1, 2).await).await;
            assert!(live[0].prev_kv == past.kv);
        }
    }
}
