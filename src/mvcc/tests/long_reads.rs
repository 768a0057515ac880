//! Tests that long reads stay within their memory and out of the sequencer.

use crate::error::Error;
use crate::memory::{Memory as ServerMemory, ReadSlots};
use crate::mvcc::{Instance, Options, RangeOutput, Resources};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::*;
use crate::pb::mvccpb::Event;
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use bytes::{Bytes, BytesMut};
use futures_util::{Stream, StreamExt, poll, stream};
use prost::Message;
use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

const POOL_BYTES: usize = 1 << 20;

/// Opens an instance without a cache that has `keys` keys with values of `value_bytes`.
async fn open(keys: usize, value_bytes: usize) -> (Instance, Faulty) {
    let store = Faulty::new(Store::Memory(Memory::new()), 7, Rates::default());
    let options = Options {
        cache_bytes: 0,
        ..Options::default()
    };
    let resources = Resources {
        memory: ServerMemory::new(POOL_BYTES),
        ..Resources::default()
    };
    let opened = Instance::open_in_server(
        Store::Faulty(store.clone()),
        "test",
        options,
        resources,
        true,
    );
    let instance = opened.await.unwrap();
    for numbers in Vec::from_iter(0..keys).chunks(100) {
        let puts = numbers.iter().map(|it| put(key(*it), value_bytes));
        instance.txn(txn(puts)).await.unwrap();
    }
    (instance, store)
}

fn key(number: usize) -> Bytes {
    format!("k{number:05}").into()
}

fn put(key: Bytes, value_bytes: usize) -> Request {
    let value = key.iter().copied().cycle().take(value_bytes).collect();
    Request::RequestPut(PutRequest {
        key,
        value,
        ..PutRequest::default()
    })
}

fn delete(key: Bytes) -> Request {
    Request::RequestDeleteRange(DeleteRangeRequest {
        key,
        ..DeleteRangeRequest::default()
    })
}

fn page(limit: i64) -> RangeRequest {
    RangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        limit,
        ..RangeRequest::default()
    }
}

/// Returns all past and future events of one key.
fn events(instance: &Instance, number: usize) -> impl Stream<Item = Event> + Unpin {
    let create = WatchCreateRequest {
        key: key(number),
        start_revision: 1,
        ..WatchCreateRequest::default()
    };
    let request_union = Some(RequestUnion::CreateRequest(create));
    let responses = instance.watch(None, stream::iter([WatchRequest { request_union }]));
    let events = responses.map(|it| stream::iter(WatchResponse::from(it.unwrap()).events));
    Box::pin(events.flatten())
}

fn txn(requests: impl IntoIterator<Item = Request>) -> TxnRequest {
    let op = |request| RequestOp {
        request: Some(request),
    };
    TxnRequest {
        success: requests.into_iter().map(op).collect(),
        ..TxnRequest::default()
    }
}

#[tokio::test(start_paused = true)]
async fn page_in_a_writing_transaction_does_not_scan_the_range() {
    const KEYS: usize = 12_000;
    let (instance, store) = open(KEYS, 1).await;
    instance.counted().await;
    // A scan of all keys takes twelve reads.
    store.expire_after(9);
    let writes = [delete(key(0)), delete(key(9000)), put("k00001a".into(), 1)];
    let request = txn(writes.into_iter().chain([Request::RequestRange(page(2))]));
    let mut response = instance.txn(request).await.unwrap();
    let Some(Response::ResponseRange(found)) = response.responses.pop().unwrap().response else {
        panic!("{response:?}");
    };
    let keys = Vec::from_iter(found.kvs.iter().map(|kv| &kv.key));
    assert_eq!(keys, ["k00001", "k00001a"]);
    assert_eq!((found.count, found.more), (KEYS as i64 - 1, true));
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn read_that_can_never_fit_is_rejected_and_its_transaction_writes_nothing() {
    let (instance, _) = open(2000, 1000).await;
    let too_large = Some(Error::ReadTooLarge { max: POOL_BYTES });
    assert_eq!(
        instance
            .clone()
            .list(page(0), ReadSlots::default())
            .await
            .err(),
        too_large
    );
    let read = || Request::RequestRange(page(0));
    assert_eq!(instance.txn(txn([read()])).await.err(), too_large);
    let revision = instance.state().revision;
    let refused = instance.txn(txn([put("new".into(), 1), read()])).await;
    assert!(matches!(refused, Err(Error::AnswerTooLarge { .. })));
    assert_eq!(instance.state().revision, revision);
    let keys_only = RangeRequest {
        keys_only: true,
        ..page(0)
    };
    assert_eq!(instance.range(keys_only).await.unwrap().kvs.len(), 2000);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn list_waits_until_an_unsent_one_is_dropped_and_a_get_does_not() {
    let (instance, _) = open(700, 1000).await;
    let unsent = instance
        .clone()
        .list(page(0), ReadSlots::default())
        .await
        .unwrap();
    let mut waiting = pin!(instance.clone().list(page(0), ReadSlots::default()));
    assert!(
        tokio::time::timeout(Duration::from_secs(5), &mut waiting)
            .await
            .is_err()
    );
    assert_eq!(instance.range(page(1)).await.unwrap().kvs.len(), 1);
    assert!(poll!(&mut waiting).is_pending());
    drop(unsent);
    assert_eq!(waiting.await.unwrap().into_message().kvs.len(), 700);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn list_larger_than_the_memory_is_streamed_from_a_remote_store() {
    let (instance, store) = open(1000, 4000).await;
    store.slow_down(Duration::from_millis(1));
    store.expire_after(20);
    let listed = instance.clone().list(page(0), ReadSlots::default());
    let RangeOutput::Listing(mut range) = listed.await.unwrap() else {
        panic!("the list was read at once");
    };
    let mut message = BytesMut::new();
    loop {
        poll_fn(|context| range.poll_ready(context)).await;
        let mut chunk = BytesMut::new();
        if !range.encode_chunk(&mut chunk) {
            break;
        }
        message.extend_from_slice(&chunk);
    }
    assert_eq!(range.error(), None);
    let kvs = RangeResponse::decode(message).unwrap().kvs;
    assert_eq!(kvs.len(), 1000);
    assert!((kvs.iter()).all(|kv| kv.value.len() == 4000 && kv.value.starts_with(&kv.key)));
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn watcher_gets_previous_values_that_the_write_did_not_read() {
    let (instance, _) = open(2, 4000).await;
    let create = WatchCreateRequest {
        key: "k".into(),
        range_end: "l".into(),
        prev_kv: true,
        ..WatchCreateRequest::default()
    };
    let request_union = Some(RequestUnion::CreateRequest(create));
    let requests = stream::iter([WatchRequest { request_union }]);
    let mut responses = pin!(instance.watch(None, requests));
    responses.next().await.unwrap().unwrap();
    let request = txn([put(key(0), 1), delete(key(1))]);
    instance.txn(request).await.unwrap();
    let response = WatchResponse::from(responses.next().await.unwrap().unwrap());
    assert_eq!(response.events.len(), 2);
    for event in response.events {
        let previous = event.prev_kv.unwrap();
        assert!(previous.value.len() == 4000 && previous.value.starts_with(&previous.key));
    }
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn watcher_of_small_events_catches_up_while_a_large_event_waits_for_memory() {
    let (instance, _) = open(0, 0).await;
    for (number, value_bytes) in [(0, 100_000), (1, 4000), (1, 4000), (1, 4000)] {
        let request = txn([put(key(number), value_bytes)]);
        instance.txn(request).await.unwrap();
    }
    let watch = |number| events(&instance, number);
    let full = instance.resources().memory.queue(POOL_BYTES);
    let (mut large, patience) = (watch(0), Duration::from_secs(5));
    assert!(tokio::time::timeout(patience, large.next()).await.is_err());
    let small = tokio::time::timeout(patience, watch(1).take(3).count());
    assert_eq!(small.await.unwrap(), 3);
    drop(full);
    assert_eq!(large.next().await.unwrap().kv.unwrap().value.len(), 100_000);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn tight_memory_goes_to_the_watcher_that_keeps_up() {
    let (instance, _) = open(0, 0).await;
    let (mut fast, mut slow) = (events(&instance, 0), events(&instance, 0));
    let write = async || instance.txn(txn([put(key(0), 100_000)])).await.unwrap();
    let pause = Duration::from_secs(5);
    for _ in 0..12 {
        write().await;
        assert!(fast.next().await.is_some() && slow.next().await.is_some());
    }
    // Only one of the two asks for more during this time.
    assert!(tokio::time::timeout(pause, fast.next()).await.is_err());
    let mut used = instance.resources().memory.queue(POOL_BYTES);
    for _ in 0..20 {
        write().await;
    }
    assert_eq!(
        tokio::time::timeout(pause, fast.take(20).count()).await,
        Ok(20)
    );
    used.resize(POOL_BYTES / 2);
    assert!(tokio::time::timeout(pause, slow.next()).await.is_err());
    drop(used);
    assert_eq!(slow.take(20).count().await, 20);
    instance.close().await;
}
