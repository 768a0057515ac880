//! Tests of transactions that do not fit in one batch. The stores have small batches, so that a few
//! keys need many steps.

use super::*;
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, lookup};
use tokio::time::Instant;

/// A step holds 13 deleted keys.
const LIMITS: Limits = Limits {
    batch_bytes: 300_000,
    key_bytes: 2000,
    value_bytes: 100_000,
};
const KEYS: usize = 120;
const LEASE: i64 = 7;
/// Fails every batch, as if the server had been killed.
const KILLED: Rates = Rates {
    conflict: 0.0,
    unknown_applied: 0.0,
    unknown_lost: 1.0,
    zombie: 0.0,
    view_expired: 0.0,
    unavailable: 0.0,
    stale: 0.0,
};

fn key(number: usize) -> Bytes {
    format!("k{number:03}{}", "-".repeat(1000)).into()
}

fn write(key: Bytes, bytes: usize, lease: i64) -> PutRequest {
    PutRequest {
        key,
        value: vec![b'v'; bytes].into(),
        lease,
        ..Default::default()
    }
}

fn delete(start: Bytes, range_end: Bytes) -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: start,
        range_end,
        prev_kv: true,
    }
}

fn list(revision: i64) -> RangeRequest {
    RangeRequest {
        key: "a".into(),
        range_end: "z".into(),
        revision,
        ..Default::default()
    }
}

/// Returns a transaction whose steps have every kind of change, and which reads them back.
fn mixed() -> TxnRequest {
    txn([
        Request::RequestPut(write("a".into(), BLOB_CHUNK_BYTES + 1, LEASE)),
        // This value is staged before the request is queued.
        Request::RequestPut(write("b".into(), LIMITS.batch_bytes / 3, 0)),
        Request::RequestPut(write("c".into(), 2, 0)),
        Request::RequestDeleteRange(delete(key(0), key(KEYS / 2))),
        Request::RequestRange(list(0)),
        Request::RequestDeleteRange(delete(key(10), "l".into())),
        Request::RequestRange(list(5)),
        Request::RequestPut(write("y".into(), 1, 0)),
    ])
}

/// Opens the leader, and attaches `c` and [`KEYS`] other keys to [`LEASE`].
async fn filled(memory: &Memory, ttl: i64) -> Server {
    let server = Server::open(memory, "first", LEADS).await;
    let lease = LeaseGrantRequest { ttl, id: LEASE };
    server.instance.lease_grant(lease).await.unwrap();
    // The next version of this key gets an index entry.
    for _ in 0..7 {
        server.put("c", "v", LEASE).await;
    }
    for first in (0..KEYS).step_by(30) {
        let put = |number| Request::RequestPut(write(key(number), number, LEASE));
        let puts = txn((first..first + 30).map(put));
        server.instance.txn(puts).await.unwrap();
    }
    server
}

/// Returns what a client sees through a list, a point read in a transaction, a count and a hash.
async fn visible(server: &Server) -> (Vec<KeyValue>, bool, i64, u32) {
    let all = server.instance.range(list(0)).await.unwrap();
    let mut is_first_missing = put_if("", 0, Bytes::new());
    is_first_missing.compare[0].key = key(0);
    is_first_missing.success.clear();
    let point = server.instance.txn(is_first_missing).await.unwrap();
    let count = RangeRequest {
        count_only: true,
        ..list(0)
    };
    let count = server.instance.range(count).await.unwrap().count;
    let hash = server.instance.hash_kv(HashKvRequest::default()).await;
    (all.kvs, point.succeeded, count, hash.unwrap().hash)
}

/// Returns the stored records of keys, apart from blobs.
async fn records(memory: &Memory) -> Vec<(Bytes, Bytes)> {
    let (layout, view) = (layout(memory).await, memory.view().unwrap());
    let scan = |subspace| {
        let (start, end) = layout.subspace(subspace);
        let page = view.scan(&start, &end, ALL, Direction::Forward);
        page.unwrap().items
    };
    b"achk".map(scan).concat()
}

async fn is_partial(memory: &Memory) -> bool {
    let view = crate::store::View::Memory(memory.view().unwrap());
    let state = lookup::state(&view, &layout(memory).await).await;
    state.unwrap().is_partial()
}

async fn open_uncached(memory: &Memory, name: &str, leadership: Leadership) -> Server {
    let options = Options {
        name: name.to_owned(),
        cache_bytes: 0,
        ..Options::default()
    };
    Server::open_with(Store::Memory(memory.clone()), Some(leadership), options).await
}

/// Runs [`mixed`] and returns its responses and events.
async fn outcome(server: &Server, watcher: &Server) -> (Vec<ResponseOp>, Vec<Event>) {
    let mut watch = watcher.watch().await;
    let response = server.instance.txn(mixed()).await.unwrap();
    let events = watch.until(response.header.unwrap().revision).await;
    (response.responses, events)
}

#[tokio::test(start_paused = true)]
async fn steps_have_the_same_result_as_one_batch() {
    let reference = filled(&Memory::new(), 1000).await;
    let expected = outcome(&reference, &reference).await;
    assert_eq!(expected.1.len(), KEYS + 4);
    for memory in [Memory::with_limits, Memory::shared_with_limits].map(|new| new(LIMITS)) {
        let server = filled(&memory, 1000).await;
        let other = match memory.is_shared() {
            true => Some(Server::open(&memory, "other", FOLLOWS).await),
            false => None,
        };
        let watcher = other.as_ref().unwrap_or(&server);
        assert!(outcome(&server, watcher).await == expected);
        assert!(visible(watcher).await == visible(&reference).await);
        assert_eq!(keys(&memory, b's').await, Vec::<Bytes>::new());
        let is_of_steps = |key: &Bytes| key[key.len() - 8..].starts_with(&[0xff; 4]);
        assert!(!keys(&memory, b'w').await.iter().any(is_of_steps));
    }
}

/// The server that undoes the steps is killed too, after half as many batches.
#[tokio::test(start_paused = true)]
async fn kill_at_any_step_leaves_all_or_nothing() {
    let reference = filled(&Memory::new(), 1000).await;
    let before = visible(&reference).await;
    reference.instance.txn(mixed()).await.unwrap();
    let after = visible(&reference).await;
    for new in [Memory::with_limits, Memory::shared_with_limits] {
        let mut interrupted = 0;
        for batches in 0.. {
            let memory = new(LIMITS);
            let first = filled(&memory, 1000).await;
            let stored = records(&memory).await;
            first.store.script(vec![None; batches]);
            first.store.set_rates(KILLED);
            let response = timeout(Duration::from_millis(10), first.instance.txn(mixed())).await;
            let is_applied = response.is_ok_and(|response| response.is_ok());
            let expected = if is_applied { &after } else { &before };
            assert!(visible(&first).await == *expected, "{batches}");
            first.instance.close().await;
            interrupted += usize::from(is_partial(&memory).await);

            let second = open_uncached(&memory, "second", FOLLOWS).await;
            assert!(visible(&second).await == *expected, "{batches}");
            second.store.script(vec![None; batches / 2]);
            second.store.set_rates(KILLED);
            if is_partial(&memory).await {
                let renewal = LeaseKeepAliveRequest { id: LEASE };
                let waiting = Duration::from_millis(if memory.is_shared() { 5010 } else { 10 });
                let _ = timeout(waiting, second.instance.lease_keep_alive(renewal)).await;
            }
            assert!(visible(&second).await == *expected, "{batches}");
            second.instance.close().await;

            // The leader cleans up without any request.
            let third = Server::open(&memory, "third", LEADS).await;
            sleep(Duration::from_secs(6)).await;
            assert!(!is_partial(&memory).await, "{batches}");
            assert!(visible(&third).await == *expected, "{batches}");
            if is_applied {
                break;
            }
            assert!(records(&memory).await == stored, "{batches}");
            // Only the staged value may remain, for garbage collection.
            assert!(keys(&memory, b'b').await.len() <= 2, "{batches}");
            third.instance.close().await;
        }
        assert!(interrupted >= 10, "{interrupted}");
    }
}

#[tokio::test(start_paused = true)]
async fn steps_survive_store_faults() {
    let reference = filled(&Memory::new(), 1000).await;
    reference.instance.txn(mixed()).await.unwrap();
    let mut successes = 0;
    for seed in 0..40 {
        // Most runs fail at these rates, and the order of the tasks decides which ones do.
        if seed >= 8 && successes >= 3 {
            break;
        }
        let memory = Memory::shared_with_limits(LIMITS);
        let first = filled(&memory, 1000).await;
        let stored = records(&memory).await;
        // The name is the seed of the faults.
        let faulty = Server::open(&memory, &format!("faulty{seed}"), FOLLOWS).await;
        faulty.store.set_rates(Rates::ALL);
        let is_acknowledged = faulty.instance.txn(mixed()).await.is_ok();
        faulty.store.set_rates(Rates::default());
        sleep(Duration::from_secs(10)).await;
        successes += usize::from(is_acknowledged);
        if is_acknowledged || records(&memory).await != stored {
            assert!(visible(&first).await == visible(&reference).await, "{seed}");
        }
    }
    assert!(successes >= 3, "{successes}");
}

#[tokio::test(start_paused = true)]
async fn large_lease_ends_in_one_revision() {
    for is_revoked in [true, false] {
        let memory = Memory::shared_with_limits(LIMITS);
        let server = filled(&memory, 10).await;
        // This key sorts between those of the lease.
        server.put("k050x", "v", 0).await;
        let revision = server.instance.state().revision + 1;
        let mut watch = server.watch().await;
        // The expiry is too slow for its time to count on the lease clock.
        server.store.slow_down(Duration::from_millis(300));
        if is_revoked {
            let request = LeaseRevokeRequest { id: LEASE };
            server.instance.lease_revoke(request).await.unwrap();
        }
        let events = watch.until(revision).await;
        assert_eq!(Vec::from_iter(events.iter().map(at)), [revision; KEYS + 1]);
        assert_eq!(keys(&memory, b'c').await.len(), 1);
        for subspace in *b"adl" {
            assert_eq!(keys(&memory, subspace).await, Vec::<Bytes>::new());
        }
    }
}

/// The delete takes longer than the request timeout and the TTL of the lease.
#[tokio::test(start_paused = true)]
async fn other_requests_wait_for_a_slow_delete() {
    let memory = Memory::shared_with_limits(LIMITS);
    let leader = filled(&memory, 5).await;
    let other = open_uncached(&memory, "other", FOLLOWS).await;
    let before = visible(&other).await;
    leader.store.slow_down(Duration::from_millis(1500));
    let begin = Instant::now();
    let deleting = leader.instance.delete_range(delete(key(0), "l".into()));
    let waiting = async {
        sleep(Duration::from_secs(8)).await;
        assert!(is_partial(&memory).await);
        assert!(visible(&other).await == before);
        let request = LeaseTimeToLiveRequest {
            id: LEASE,
            keys: true,
        };
        let lease = other.instance.lease_time_to_live(request);
        let (lease, put) = tokio::join!(lease, other.put("x", "v", 0));
        assert_eq!(lease.unwrap().keys, ["c"]);
        put.header.unwrap().revision
    };
    let (deleted, put) = tokio::join!(deleting, waiting);
    let deleted = deleted.unwrap();
    assert_eq!(deleted.deleted, KEYS as i64);
    assert_eq!(put, deleted.header.unwrap().revision + 1);
    assert!(begin.elapsed() > Duration::from_secs(12));
    assert_eq!(other.keep_alive(LEASE).await, 5);
}

/// The changes would fit in one batch, but no view lasts long enough to read the keys or the events.
#[tokio::test(start_paused = true)]
async fn delete_and_its_events_outlast_a_view() {
    const MANY: usize = 8000;
    let memory = Memory::shared();
    let server = without_cache(&memory).await;
    for first in (0..MANY).step_by(100) {
        let put = |number| Request::RequestPut(write(format!("k{number}").into(), 1, 0));
        let puts = txn((first..first + 100).map(put));
        server.instance.txn(puts).await.unwrap();
    }
    let mut watch = server.watch().await;
    server.store.slow_down(Duration::from_millis(800));
    server.store.expire_after(6);
    let deleted = server.instance.delete_range(delete("k".into(), "l".into()));
    let deleted = deleted.await.unwrap();
    assert_eq!(deleted.deleted, MANY as i64);
    let events = watch.until(deleted.header.unwrap().revision).await;
    assert_eq!(events.len(), MANY);
    assert!(events.iter().all(|event| event.prev_kv.is_some()));
}
