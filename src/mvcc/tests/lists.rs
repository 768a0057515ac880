//! Tests of lists of compressed pods: their results, and the store reads that they take.

use super::servers::{LEADS, Server};
use crate::api::grpc::range_body::RangeBody;
use crate::bench::samples::{Resource, samples};
use crate::memory::ReadSlots;
use crate::mvcc::keyspace::BLOB_CHUNK_BYTES;
use crate::mvcc::{Instance, Options, RangeOutput};
use crate::net::transport::unary_body::IncrementalBody;
use crate::pb::etcdserverpb::*;
use crate::store::{Store, memory::Memory};
use bytes::{Buf, Bytes, BytesMut};
use futures_util::TryStreamExt;
use http_body::Body;
use prost::Message;
use std::future::poll_fn;
use std::pin::pin;

const PODS: usize = 300;
const LARGE_CACHE_BYTES: usize = 16 << 20;

fn key(number: usize) -> Bytes {
    format!("pods/{number:04}").into()
}

async fn put(instance: &Instance, number: usize, value: Bytes) {
    let request = PutRequest {
        key: key(number),
        value,
        ..PutRequest::default()
    };
    instance.put(request).await.unwrap();
}

/// Opens a server with pods under the even numbers.
async fn open(cache_bytes: usize) -> Server {
    let options = Options {
        cache_bytes,
        ..Options::default()
    };
    let server = Server::open_with(Store::Memory(Memory::new()), Some(LEADS), options).await;
    server.instance.counted().await;
    for (number, pod) in (0..PODS).zip(samples(Resource::Pod).iter().cycle()) {
        put(&server.instance, 2 * number, pod.clone()).await;
    }
    server.instance.range(all_at(0)).await.unwrap();
    server.instance.counted().await;
    server
}

fn all_at(revision: i64) -> RangeRequest {
    RangeRequest {
        key: "pods/".into(),
        range_end: "pods0".into(),
        revision,
        ..RangeRequest::default()
    }
}

/// Returns the response that a connection would send.
async fn list(instance: &Instance, request: RangeRequest) -> RangeResponse {
    let listed = instance.clone().list(request, ReadSlots::default());
    let mut body = pin!(match listed.await.unwrap() {
        RangeOutput::Listing(range) => RangeBody::new(range),
        RangeOutput::Whole(response) => return response,
    });
    let mut sent = BytesMut::new();
    while let Some(Ok(frame)) = poll_fn(|context| body.as_mut().poll_frame(context)).await {
        sent.extend_from_slice(&frame.into_data().unwrap_or_default());
    }
    assert_eq!((sent.get_u8(), sent.get_u32() as usize), (0, sent.len()));
    assert_eq!(body.left_bytes(), 0);
    RangeResponse::decode(sent).unwrap()
}

async fn stream(instance: &Instance, request: RangeRequest) -> RangeResponse {
    let mut chunks = pin!(instance.range_stream(request).await.unwrap());
    let mut response = RangeResponse::default();
    while let Some(chunk) = chunks.try_next().await.unwrap() {
        response.merge(&chunk.encode_to_vec()[..]).unwrap();
    }
    response
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_and_streams_keep_values_of_all_forms_in_order() {
    for cache_bytes in [0, 300_000, LARGE_CACHE_BYTES] {
        let Server { instance, .. } = open(cache_bytes).await;
        put(&instance, 1, Bytes::new()).await;
        put(&instance, 3, "inline".into()).await;
        put(
            &instance,
            5,
            (0..5000).map(|_| rand::random::<u8>()).collect(),
        )
        .await;
        put(&instance, 501, vec![7; 10 * BLOB_CHUNK_BYTES].into()).await;
        let revision = instance.state().revision;
        put(&instance, 0, "later".into()).await;
        for (revision, limit) in [(0, 0), (0, 110), (revision, 0), (revision, 110)] {
            let request = RangeRequest {
                limit,
                ..all_at(revision)
            };
            let expected = instance.range(request.clone()).await.unwrap();
            assert!(list(&instance, request.clone()).await == expected);
            assert!(stream(&instance, request).await == expected);
        }
        instance.close().await;
    }
}

#[tokio::test(start_paused = true)]
async fn list_at_an_older_revision_reads_only_the_blobs_of_changed_keys() {
    let Server { instance, store } = open(LARGE_CACHE_BYTES).await;
    let request = all_at(instance.state().revision);
    let expected = instance.range(request.clone()).await.unwrap();
    put(&instance, 0, samples(Resource::Pod)[1].clone()).await;
    let listed = instance.clone().list(request, ReadSlots::default());
    let listed = listed.await.unwrap();
    store.take_records_read();
    assert!(listed.into_message().kvs == expected.kvs);
    assert_eq!(store.take_records_read(), 1);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn long_value_does_not_make_a_list_or_a_delete_scan_cached_keys() {
    let Server { instance, store } = open(LARGE_CACHE_BYTES).await;
    put(&instance, 1, vec![7; 2 * BLOB_CHUNK_BYTES].into()).await;
    instance.counted().await;
    store.take_records_read();
    assert_eq!(list(&instance, all_at(0)).await.kvs.len(), PODS + 1);
    // These are the two chunks of the long value.
    assert_eq!(store.take_records_read(), 2);

    let delete = DeleteRangeRequest {
        key: key(0),
        range_end: key(2 * PODS),
        prev_kv: false,
    };
    let deleted = instance.delete_range(delete).await.unwrap().deleted;
    assert_eq!(deleted as usize, PODS + 1);
    assert!(store.take_records_read() < PODS / 2);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn only_repeated_list_leaves_its_values_expanded() {
    let Server { instance, .. } = open(LARGE_CACHE_BYTES).await;
    let expected = instance.range(all_at(0)).await.unwrap();
    let value_bytes: usize = expected.kvs.iter().map(|kv| kv.value.len()).sum();
    for is_expanded in [false, true, true] {
        assert!(list(&instance, all_at(0)).await == expected);
        let cached_bytes = instance.observe().await.coverage.bytes;
        assert_eq!(cached_bytes > value_bytes, is_expanded);
    }
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn uncached_list_reads_each_header_and_blob_once() {
    let Server { instance, store } = open(0).await;
    store.take_records_read();
    list(&instance, all_at(0)).await;
    assert_eq!(store.take_records_read(), 2 * PODS);
    instance.close().await;
}

#[tokio::test(start_paused = true)]
async fn list_at_an_older_revision_does_not_scan_cached_keys() {
    let Server { instance, store } = open(LARGE_CACHE_BYTES).await;
    let request = RangeRequest {
        keys_only: true,
        ..all_at(instance.state().revision)
    };
    put(&instance, 0, "changed".into()).await;
    store.take_records_read();
    assert_eq!(list(&instance, request.clone()).await.kvs.len(), PODS);
    // These are the two versions of the changed key.
    assert_eq!(store.take_records_read(), 2);
    assert_eq!(stream(&instance, request).await.kvs.len(), PODS);
    assert_eq!(store.take_records_read(), 2);
    instance.close().await;
}

/// The pages have gaps, because a client may send some of its requests to other servers.
#[tokio::test(start_paused = true)]
async fn pages_after_many_changes_do_not_each_scan_the_rest() {
    const KEYS: usize = 3000;
    let Server { instance, store } = open(0).await;
    for number in 0..KEYS {
        put(&instance, number, Bytes::new()).await;
    }
    let revision = instance.state().revision;
    let delete = DeleteRangeRequest {
        key: key(2600),
        range_end: key(2900),
        prev_kv: false,
    };
    instance.delete_range(delete).await.unwrap();
    instance.counted().await;
    let count = async |first, end, revision| {
        let request = RangeRequest {
            key: key(first),
            range_end: key(end),
            limit: 10,
            ..all_at(revision)
        };
        store.take_records_read();
        instance.range(request).await.unwrap().count as usize
    };
    assert_eq!(count(5, KEYS, revision).await, KEYS - 5);
    for first in (15..KEYS).step_by(47) {
        assert_eq!(count(first, KEYS, revision).await, KEYS - first);
        let records = store.take_records_read();
        assert!(records < KEYS / 3, "{records} records from key {first}");
    }
    assert_eq!(count(0, KEYS, revision).await, KEYS);
    assert_eq!(count(5, KEYS - 1, revision).await, KEYS - 6);
    assert_eq!(count(5, KEYS, revision - 2).await, KEYS - 7);
    instance.close().await;
}

/// A scan that reached those changes would also pass over all compacted ones on its way.
#[tokio::test(start_paused = true)]
async fn page_at_an_older_revision_does_not_read_changes_far_beyond_it() {
    let Server { instance, store } = open(0).await;
    let page = RangeRequest {
        limit: 40,
        ..all_at(instance.state().revision)
    };
    let mut records = Vec::new();
    for first in [2 * PODS - 2, 2 * PODS - 60] {
        let delete = DeleteRangeRequest {
            key: key(first),
            range_end: key(2 * PODS),
            prev_kv: false,
        };
        instance.delete_range(delete).await.unwrap();
        instance.range(page.clone()).await.unwrap();
        store.take_records_read();
        assert_eq!(
            instance.range(page.clone()).await.unwrap().count,
            PODS as i64
        );
        records.push(store.take_records_read());
    }
    assert_eq!(records[0], records[1]);
    instance.close().await;
}
