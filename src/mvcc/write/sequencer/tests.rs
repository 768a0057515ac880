//! Tests of writes that are too large, too slow, or hit a failing store.

mod full_caches;

use super::deferred::LONG_EVALUATION;
use crate::error::Error;
use crate::mvcc::Options;
use crate::mvcc::keyspace::BLOB_CHUNK_BYTES;
use crate::mvcc::tests::servers::{
    FOLLOWS, FOREVER, LEADS, Server, apply, layout, put, txn, without_cache,
};
use crate::pb::etcdserverpb::range_request::SortOrder;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    DeleteRangeRequest, LeaseKeepAliveRequest, PutRequest, RangeRequest,
};
use crate::store::memory::Memory;
use crate::store::testing::faulty::Rates;
use crate::store::{Limits, Op, Store};
use bytes::Bytes;
use futures_util::future::join_all;
use std::iter;
use std::time::Duration;
use tokio::time::{advance, sleep};

#[tokio::test(start_paused = true)]
async fn write_retries_unavailable_store_until_timeout() {
    let options = Options {
        cache_bytes: 0,
        ..Options::default()
    };
    let store = Store::Memory(Memory::shared());
    let server = Server::open_with(store, Some(LEADS), options).await;
    for (seconds, outcome) in [(6, Ok(())), (8, Err(Error::Timeout))] {
        server.store.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        let back = async {
            sleep(Duration::from_secs(seconds)).await;
            server.store.set_rates(Rates::default());
        };
        let write = server.instance.put(put("k", Bytes::new()));
        let (written, ()) = tokio::join!(write, back);
        assert_eq!(written.map(drop), outcome);
    }
}

/// The client renewed in time and will retry.
#[tokio::test(start_paused = true)]
async fn lease_survives_keep_alive_timeout() {
    let server = without_cache(&Memory::new()).await;
    let lease = server.grant(65).await;
    // The lease leaves memory, so its renewal has to be written.
    sleep(Duration::from_secs(61)).await;
    // Only writes fail.
    server.store.set_rates(Rates {
        unknown_lost: 1.0,
        ..Rates::default()
    });
    let renewal = LeaseKeepAliveRequest { id: lease };
    let renewed = server.instance.lease_keep_alive(renewal).await;
    assert_eq!(renewed.unwrap_err(), Error::Timeout);
    sleep(Duration::from_secs(1)).await;
    server.store.set_rates(Rates::default());
    // Give the expiry task time to run.
    sleep(Duration::from_secs(1)).await;
    assert_eq!(server.keep_alive(lease).await, 65);
}

/// The request is not at fault, and deferring it would make it wait until the queue is empty.
#[tokio::test(start_paused = true)]
async fn request_is_not_deferred_when_view_fails_to_open() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    // The lease is not cached, so this put needs a view.
    let lease = Server::open(&memory, "b", FOLLOWS).await.grant(1000).await;
    server.get("k").await.unwrap();
    // Opening a view reads the state record.
    server.store.expire_reads_of(layout(&memory).await.state());
    let back = async {
        sleep(Duration::from_secs(1)).await;
        server.store.expire_reads_of(Bytes::new());
    };
    let first = server.put("k", "v", lease);
    let second = server.put("l", "v", 0);
    let (first, second, ()) = tokio::join!(first, second, back);
    let [first, second] = [first, second].map(|put| put.header.unwrap().revision);
    assert!(first < second, "{first} came after {second}");
}

/// On FoundationDB, the storage servers of some keys can lag while all others respond.
#[tokio::test(start_paused = true)]
async fn unreadable_key_does_not_block_other_writes() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    server.store.lag(layout(&memory).await.current(b"k"));
    let before = server.put("j", "v", 0);
    let unreadable = server.instance.put(put("k", Bytes::new()));
    let behind = join_all(["l", "m"].map(|key| server.put(key, "v", 0)));
    // The other puts must complete before they time out.
    let (_, unreadable, _) = tokio::join!(before, unreadable, behind);
    assert_eq!(unreadable.unwrap_err(), Error::Timeout);
}

#[tokio::test(start_paused = true)]
async fn corrupt_key_fails_only_its_own_write() {
    let memory = Memory::new();
    let server = without_cache(&memory).await;
    server.put("k", "v", 0).await;
    let corrupt = layout(&memory).await.current(b"k");
    apply(&memory, vec![Op::Set(corrupt, Bytes::new())]);
    let before = server.put("j", "v", 0);
    let refused = server.instance.put(put("k", Bytes::new()));
    let behind = join_all(["l", "m"].map(|key| server.put(key, "v", 0)));
    let (_, refused, _) = tokio::join!(before, refused, behind);
    let refused = refused.unwrap_err();
    assert!(matches!(refused, Error::CorruptRecord { .. }), "{refused}");
}

fn write(number: usize) -> Request {
    Request::RequestPut(PutRequest {
        key: format!("k/{number}").into(),
        ..PutRequest::default()
    })
}

/// Returns a server with many cached keys, and a range request that scans them all.
async fn with_long_list(memory: &Memory) -> (Server, RangeRequest) {
    // Enough keys that the scan yields to other tasks.
    const KEYS: usize = 11_000;
    let options = Options {
        max_txn_ops: KEYS,
        request_timeout: FOREVER,
        ..Options::default()
    };
    let store = Store::Memory(memory.clone());
    let server = Server::open_with(store, Some(LEADS), options).await;
    let written = server.instance.txn(txn((0..KEYS).map(write))).await;
    written.unwrap();
    let list = RangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        limit: 1,
        sort_order: SortOrder::Descend.into(),
        ..RangeRequest::default()
    };
    // Reading the range fills the cache.
    server.instance.range(list.clone()).await.unwrap();
    (server, list)
}

/// While another server writes, each range may find that the cache has advanced, without ever
/// opening a view.
#[tokio::test(start_paused = true)]
async fn slow_cached_request_is_deferred() {
    const LISTS: usize = 4;
    const WRITES: usize = 4;
    let memory = Memory::shared();
    let (server, list) = with_long_list(&memory).await;
    let other_server = Server::open(&memory, "b", FOLLOWS).await;
    let writes = async {
        for _ in 0..WRITES {
            tokio::join!(advance(LONG_EVALUATION), other_server.put("m", "v", 0));
        }
    };
    let lists = iter::repeat_n(Request::RequestRange(list), LISTS);
    let long = server.instance.txn(txn(lists.chain([write(0)])));
    let short = server.put("k/1", "v", 0);
    let (long, short, ()) = tokio::join!(long, short, writes);
    let headers = [long.unwrap().header, short.header];
    let [long, short] = headers.map(|header| header.unwrap().revision);
    assert!(short < long, "{short} came after {long}");
}

/// A small transaction can scan the keyspace thousands of times, or a huge range once, and its view
/// never expires.
#[tokio::test(start_paused = true)]
async fn long_reading_txn_is_deferred() {
    for (lists, seconds_each) in [(12, 1), (1, 12)] {
        let (server, list) = with_long_list(&Memory::new()).await;
        let state = || server.instance.state();
        let before = state().revision;
        // Advance the clock during each range, until one of the two requests commits.
        let time = async {
            while state().revision == before {
                advance(Duration::from_secs(seconds_each)).await;
            }
        };
        let lists = iter::repeat_n(Request::RequestRange(list), lists);
        let long = server.instance.txn(txn(lists.chain([write(0)])));
        let short = server.put("m", "v", 0);
        let (long, short, ()) = tokio::join!(long, short, time);
        let headers = [long.unwrap().header, short.header];
        let [long, short] = headers.map(|header| header.unwrap().revision);
        assert!(short < long, "{short} came after {long}");
    }
}

/// Such a delete is slow to evaluate, and blocks all other requests each time.
#[tokio::test(start_paused = true)]
async fn oversized_delete_is_not_retried_repeatedly() {
    const KEYS: usize = 600;
    let limits = Limits {
        batch_bytes: 100_000,
        key_bytes: 200,
        value_bytes: 100_000,
    };
    let server = Server::open(&Memory::with_limits(limits), "a", LEADS).await;
    let key = |number: usize| Bytes::from(format!("{number:0100}"));
    let write = |number| {
        server.instance.put(PutRequest {
            key: key(number),
            ..PutRequest::default()
        })
    };
    for written in join_all((0..KEYS).map(write)).await {
        written.unwrap();
    }
    // Every attempt uses a sequence number, even one that the store rejects.
    let batches = || server.instance.state().batch.sequence;
    let before = batches();
    let others = join_all((KEYS..KEYS + 64).map(write));
    let deletion = server.instance.delete_range(DeleteRangeRequest {
        key: key(0),
        range_end: key(KEYS),
        ..DeleteRangeRequest::default()
    });
    let (others, deleted) = tokio::join!(others, deletion);
    assert!(others.iter().all(Result::is_ok));
    assert_eq!(deleted.unwrap().deleted, KEYS as i64);
    write(0).await.unwrap();
    // Puts and delete together, the puts, the delete, 18 steps of 12,500 bytes and the final put.
    assert!((20..=24).contains(&(batches() - before)));
}

/// In one batch they would all time out and be retried. Cancelled requests must not block others.
#[tokio::test(start_paused = true)]
async fn slow_requests_complete_one_by_one() {
    const COUNT: usize = 15;
    let options = Options {
        cache_bytes: 0,
        ..Options::default()
    };
    let store = Store::Memory(Memory::new());
    let server = Server::open_with(store, Some(LEADS), options).await;
    server.store.slow_down(Duration::from_secs(1));
    let list = RangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        ..RangeRequest::default()
    };
    let slow = |_| {
        let write = Request::RequestPut(put("k", Bytes::new()));
        let read = Request::RequestRange(list.clone());
        server.instance.txn(txn([write, read]))
    };
    let responses = join_all((0..COUNT).map(slow)).await;
    let done = responses.iter().filter(|response| response.is_ok()).count();
    assert!(done > COUNT / 3, "{done}");
    server.put("k", "v", 0).await;
}

/// Otherwise a lock would stay held if its client released it without waiting for the response.
#[tokio::test(start_paused = true)]
async fn cancelled_single_key_delete_is_applied() {
    let server = without_cache(&Memory::new()).await;
    for key in ["k", "l"] {
        server.put(key, "v", 0).await;
    }
    let delete = |key: &'static str| DeleteRangeRequest {
        key: key.into(),
        ..DeleteRangeRequest::default()
    };
    drop(server.instance.delete_range(delete("k")));
    let in_transaction = txn([Request::RequestDeleteRange(delete("l"))]);
    drop(server.instance.txn(in_transaction));
    // This put is queued after the deletes.
    server.put("m", "v", 0).await;
    for key in ["k", "l"] {
        assert_eq!(server.get(key).await, Ok(None));
    }
}

/// The transaction reads one key many times. The copies share a buffer, which keeps the test small.
#[tokio::test(start_paused = true)]
async fn txn_with_oversized_response_changes_nothing() {
    const READS: usize = 5000;
    let options = Options {
        max_txn_ops: 2 * READS,
        ..Options::default()
    };
    let store = Store::Memory(Memory::new());
    let server = Server::open_with(store, Some(LEADS), options).await;
    let value = vec![b'v'; BLOB_CHUNK_BYTES];
    server.instance.put(put("k", value.into())).await.unwrap();
    let get = Request::RequestRange(RangeRequest {
        key: "k".into(),
        ..RangeRequest::default()
    });
    let reads = |count| iter::repeat_n(get.clone(), count);
    let write = Request::RequestPut(put("l", Bytes::new()));
    let other = server.instance.put(put("m", Bytes::new()));
    let large = txn(iter::once(write).chain(reads(READS)));
    let (other, large) = tokio::join!(other, server.instance.txn(large));
    other.unwrap();
    let only_reads = server.instance.txn(txn(reads(READS))).await;
    for refused in [large, only_reads] {
        let error = refused.unwrap_err();
        assert!(matches!(error, Error::AnswerTooLarge { .. }), "{error}");
    }
    assert_eq!(server.get("l").await, Ok(None));
    let fewer = server.instance.txn(txn(reads(READS / 2))).await.unwrap();
    assert_eq!(fewer.responses.len(), READS / 2);
}
