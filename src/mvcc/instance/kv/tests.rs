use super::*;
use crate::mvcc::Options;
use crate::mvcc::cache::Admission;
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, Value};
use crate::mvcc::tests::servers::{FOLLOWS, LEADS, Server, without_cache};
use crate::store::raft::tests::Trio;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Leadership, Store, memory::Memory};
use bytes::Bytes;
use futures_util::future::join_all;
use std::time::Duration;

/// A batch can change rules and keys together, and the cache receives it first.
#[tokio::test]
async fn unpublished_cache_data_is_not_read_under_old_rules() {
    let store = Store::Memory(Memory::new());
    let instance = Instance::open(store, "test", Options::default());
    let instance = instance.await.unwrap();
    let put = PutRequest {
        key: "key".into(),
        value: "old".into(),
        ..PutRequest::default()
    };
    instance.put(put).await.unwrap();
    let get = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let list = RangeRequest {
        range_end: "kez".into(),
        ..get.clone()
    };
    let reader = instance.anonymous();
    for request in [&get, &list] {
        reader.range(request.clone()).await.unwrap();
    }
    let Inner { publisher, .. } = &*instance.inner;
    let (revision, known) = publisher.cache.newest(b"key").unwrap();
    let mut secret = known.unwrap();
    secret.value = Value::Inline("secret".into());
    let changes = vec![(get.key.clone(), Some(secret))];
    let cache = &publisher.cache;
    cache.apply(revision, revision + 1, changes, Vec::new(), Admission::All);
    assert_eq!(publisher.state().revision, revision);
    for request in [get, list] {
        let found = reader.range(request).await.unwrap();
        assert_eq!(found.kvs[0].value, "old");
    }
    instance.close().await;
}

/// On FoundationDB, keys and history can be on different storage servers, one of which lags.
#[tokio::test]
async fn keys_are_readable_while_history_is_not() {
    let memory = Memory::shared();
    let one = Server::open(&memory, "one", LEADS).await;
    let two = Server::open(&memory, "two", FOLLOWS).await;
    // Two reads are enough for the state and a key, but not to catch up the cache.
    two.store.expire_after(2);
    one.put("key", "value", 0).await;
    let found = two.get("key").await.unwrap();
    assert_eq!(found.unwrap().value, "value");
    two.store.expire_after(u32::MAX);
    for server in [one, two] {
        server.instance.close().await;
    }
}

/// Keys change between the revision, the cache's snapshot and the view, in either order of the last
/// two. The snapshot may end before the range does.
#[tokio::test]
async fn older_revision_is_the_same_from_any_snapshot_of_the_cache() {
    use rand::{RngExt, SeedableRng, rngs::SmallRng};
    let store = Store::Memory(Memory::new());
    let instance = Instance::open(store, "test", Options::default());
    let instance = instance.await.unwrap();
    let Inner {
        layout, publisher, ..
    } = &*instance.inner;
    let all = RangeRequest {
        key: "k".into(),
        range_end: "l".into(),
        ..RangeRequest::default()
    };
    let range = KeyRange::new(all.key.clone(), all.range_end.clone());
    let mut rng = SmallRng::seed_from_u64(1);
    let mut change = async || {
        for _ in 0..300 {
            // Low numbers change often enough to be in the key index.
            let keys = [10, 400, 400][rng.random_range(0..3)];
            let key = Bytes::from(format!("k{:03}", rng.random_range(0..keys)));
            if rng.random_bool(0.2) {
                let request = DeleteRangeRequest {
                    key,
                    ..Default::default()
                };
                instance.delete_range(request).await.unwrap();
            } else {
                let request = PutRequest {
                    key,
                    ..Default::default()
                };
                instance.put(request).await.unwrap();
            }
        }
        instance.range(all.clone()).await.unwrap()
    };
    for (cached, wanted) in [(1000, 1000), (1, 3), (1000, 20), (100, 1000)] {
        let expected = change().await;
        let revision = expected.header.unwrap().revision;
        change().await;
        let older = publisher.cache.snapshot(&range, cached).unwrap();
        change().await;
        let (view, state) = instance.view(Consistency::Linearizable).await.unwrap();
        change().await;
        for snapshot in [older, publisher.cache.snapshot(&range, cached).unwrap()] {
            let cursor = Cursor::in_view(
                layout.clone(),
                view.clone(),
                &state,
                range.clone(),
                revision,
            );
            let cursor = cursor.starting_from(Some(snapshot)).with_count(0, wanted);
            let mut memory = Reservation::up_to(usize::MAX);
            let found = read::range(cursor, &all, revision, &mut memory).await;
            assert!(found.unwrap().kvs == expected.kvs);
        }
    }
    instance.close().await;
}

/// A connected client can keep the closed instance alive.
#[tokio::test]
async fn close_empties_the_cache() {
    let store = Store::Memory(Memory::new());
    let instance = Instance::open(store, "test", Options::default());
    let instance = instance.await.unwrap();
    let put = PutRequest {
        key: "key".into(),
        ..PutRequest::default()
    };
    instance.put(put).await.unwrap();
    let get = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    instance.range(get).await.unwrap();
    let kept = || instance.inner.publisher.cache.coverage().items;
    assert_eq!(kept(), 1);
    instance.close().await;
    assert_eq!(kept(), 0);
}

/// A range can take longer than the lifetime of a view.
#[tokio::test]
async fn a_transaction_that_only_reads_outlasts_its_view() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let store = Store::Faulty(faulty.clone());
    let instance = Instance::open(store.clone(), "test", Options::default());
    let instance = instance.await.unwrap();
    let put = PutRequest {
        key: "key".into(),
        ..PutRequest::default()
    };
    instance.put(put).await.unwrap();
    faulty.set_rates(Rates {
        view_expired: 1.0,
        ..Rates::default()
    });
    let view = store.view(Consistency::Linearizable).await.unwrap();
    faulty.set_rates(Rates::default());
    let Inner {
        layout, publisher, ..
    } = &*instance.inner;
    while view.get(&layout.state()).await.is_ok() {}
    let state = publisher.state();
    let base = Base::from_view(view, publisher.clone(), layout.clone(), state);
    let list = request_op::Request::RequestRange(RangeRequest {
        key: "key".into(),
        range_end: "kez".into(),
        ..RangeRequest::default()
    });
    let request = TxnRequest {
        success: vec![RequestOp {
            request: Some(list),
        }],
        ..TxnRequest::default()
    };
    let (overlay, mut attempts) = (Overlay::new(base, state), instance.attempts(None));
    let response = instance.run_read_txn(overlay, &request, &mut attempts);
    let response = response.await.unwrap();
    let Some(response_op::Response::ResponseRange(found)) = &response.responses[0].response else {
        panic!("{response:?}");
    };
    assert_eq!(found.kvs[0].key, "key");
    instance.close().await;
}

/// The read's view expires after the first page, and its revision is compacted by then.
#[tokio::test(start_paused = true)]
async fn long_read_of_current_revision_survives_compaction() {
    const KEYS: usize = 1500;
    const PAGE_TIME: Duration = Duration::from_secs(1);
    let Server { store, instance } = without_cache(&Memory::new()).await;
    let put = |number: usize| {
        instance.put(PutRequest {
            key: format!("key {number:05}").into(),
            ..PutRequest::default()
        })
    };
    for put in join_all((0..KEYS).map(put)).await {
        put.unwrap();
    }
    let list = RangeRequest {
        key: "key".into(),
        range_end: "kez".into(),
        ..RangeRequest::default()
    };
    let txn = TxnRequest {
        success: vec![RequestOp {
            request: Some(request_op::Request::RequestRange(list.clone())),
        }],
        ..TxnRequest::default()
    };
    store.slow_down(PAGE_TIME);
    for is_txn in [false, true] {
        // Allow reads of the state and one page.
        store.expire_after(2);
        let read = async {
            match is_txn {
                true => instance.txn(txn.clone()).await.unwrap().header,
                false => instance.range(list.clone()).await.unwrap().header,
            }
        };
        let compact = async {
            tokio::time::sleep(PAGE_TIME / 2).await;
            store.expire_after(u32::MAX);
            let revision = put(0).await.unwrap().header.unwrap().revision;
            let request = CompactionRequest {
                revision,
                physical: false,
            };
            instance.compact(request).await.unwrap();
            revision
        };
        let (header, compacted) = tokio::join!(read, compact);
        assert_eq!(header.unwrap().revision, compacted);
    }
    instance.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_without_a_quorum_serves_what_it_has() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, raft) = trio.leader().await;
    let instance = Instance::open(Store::Raft(raft), "test", Options::default());
    let instance = instance.await.unwrap();
    let put = PutRequest {
        key: "key".into(),
        // Values of this size are not cached.
        value: vec![b'v'; BLOB_CHUNK_BYTES + 1].into(),
        ..PutRequest::default()
    };
    instance.put(put.clone()).await.unwrap();
    for other in (1..=3).filter(|other| *other != id) {
        trio.stop(other).await;
    }
    let mut leadership = instance.leadership();
    let is_unknown = |now: &Leadership| !now.is_known();
    leadership.wait_for(is_unknown).await.unwrap();
    // Simulate a response from the leader with a state that never reached this member.
    let Inner {
        publisher,
        sequencer,
        count_loader,
        ..
    } = &*instance.inner;
    let mut ahead = publisher.state();
    ahead.batch.sequence += 1;
    sequencer.see(ahead);

    let get = RangeRequest {
        key: put.key.clone(),
        serializable: true,
        ..RangeRequest::default()
    };
    // The member waits at first, since an election could still deliver that state.
    assert_eq!(instance.known_state(Consistency::Serializable), None);
    let found = instance.range(get.clone()).await.unwrap();
    assert_eq!(found.kvs[0].value, put.value);
    // The first list caches the range, and the second one reads only the value from the store.
    let list = RangeRequest {
        range_end: "kez".into(),
        ..get.clone()
    };
    instance.range(list.clone()).await.unwrap();
    let misses = publisher.cache.coverage().misses;
    assert_eq!(instance.range(list).await.unwrap().kvs, found.kvs);
    assert_eq!(publisher.cache.coverage().misses, misses);
    assert_eq!(
        instance.known_state(Consistency::Serializable),
        Some(publisher.state())
    );
    instance.status().await.unwrap();
    let request = TxnRequest {
        success: vec![RequestOp {
            request: Some(request_op::Request::RequestRange(get)),
        }],
        ..TxnRequest::default()
    };
    let response = instance.txn(request).await.unwrap();
    let Some(response_op::Response::ResponseRange(found)) = &response.responses[0].response else {
        panic!("{response:?}");
    };
    assert_eq!(found.kvs[0].value, put.value);

    // The cache now has the key counts but not the keys.
    let revision = publisher.state().revision;
    let cache = &publisher.cache;
    cache.apply(
        revision,
        revision,
        Vec::new(),
        Vec::new(),
        Admission::CountsOnly,
    );
    let end = Bytes::from_static(b"kez");
    let count = count_loader
        .count(revision, &Bytes::new(), Some(&end))
        .await;
    assert_eq!(count, Ok(Some(1)));
}
