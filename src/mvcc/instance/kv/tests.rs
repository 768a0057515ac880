use super::*;
use crate::mvcc::Options;
use crate::mvcc::cache::Intake;
use crate::mvcc::keyspace::{BLOB_THRESHOLD_BYTES, Value};
use crate::mvcc::tests::servers::{FOLLOWS, LEADS, Server, without_cache};
use crate::store::raft::tests::Trio;
use crate::store::testing::faulty::{Faulty, Rates};
use crate::store::{Leadership, Store, memory::Memory};
use bytes::Bytes;
use futures_util::future::join_all;
use std::time::Duration;

/// A batch may bring new rules and new keys together, and the cache hears of it first.
#[tokio::test]
async fn what_the_cache_knows_too_early_is_not_read_by_the_old_rules() {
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
    let reader = instance.unasked();
    for request in [&get, &list] {
        reader.range(request.clone()).await.unwrap();
    }
    let Inner { feed, .. } = &*instance.inner;
    let (revision, known) = feed.cache.newest(b"key").unwrap();
    let mut secret = known.unwrap();
    secret.value = Value::Inline("secret".into());
    let changes = vec![(get.key.clone(), Some(secret))];
    let cache = &feed.cache;
    cache.apply(revision, revision + 1, changes, Vec::new(), Intake::All);
    assert_eq!(feed.state().revision, revision);
    for request in [get, list] {
        let found = reader.range(request).await.unwrap();
        assert_eq!(found.kvs[0].value, "old");
    }
    instance.close().await;
}

/// On FoundationDB they may be on different servers, one of which lags.
#[tokio::test]
async fn keys_are_read_while_the_history_cannot_be() {
    let memory = Memory::shared();
    let one = Server::open(&memory, "one", LEADS).await;
    let two = Server::open(&memory, "two", FOLLOWS).await;
    // Enough for the state and a key, but not for what the cache lacks.
    two.store.expire_after(2);
    one.put("key", "value", 0).await;
    let found = two.get("key").await.unwrap();
    assert_eq!(found.unwrap().value, "value");
    two.store.expire_after(u32::MAX);
    for server in [one, two] {
        server.instance.close().await;
    }
}

/// Whoever is still connected keeps it.
#[tokio::test]
async fn an_instance_that_is_closed_has_no_keys_in_memory() {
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
    let kept = || instance.inner.feed.cache.coverage().items;
    assert_eq!(kept(), 1);
    instance.close().await;
    assert_eq!(kept(), 0);
}

/// A range may take longer than a view lasts.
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
    let Inner { layout, feed, .. } = &*instance.inner;
    while view.get(&layout.state()).await.is_ok() {}
    let state = feed.state();
    let base = Base::of_view(view, feed.clone(), layout.clone(), state);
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
    let mut scratch = Scratch::new(base, state);
    let answer = instance.judged_txn(&mut scratch, &request).await.unwrap();
    let Some(response_op::Response::ResponseRange(found)) = &answer.responses[0].response else {
        panic!("{answer:?}");
    };
    assert_eq!(found.kvs[0].key, "key");
    instance.close().await;
}

/// Its view expires behind the first page, and what it has seen is compacted by then.
#[tokio::test(start_paused = true)]
async fn a_long_read_of_no_revision_is_not_told_of_a_compaction() {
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
        // The state and one page.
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
        // The cache knows no values of this size.
        value: vec![b'v'; BLOB_THRESHOLD_BYTES + 1].into(),
        ..PutRequest::default()
    };
    instance.put(put.clone()).await.unwrap();
    for other in (1..=3).filter(|other| *other != id) {
        trio.stop(other).await;
    }
    let mut leadership = instance.leadership();
    let is_unknown = |now: &Leadership| !now.is_known();
    leadership.wait_for(is_unknown).await.unwrap();
    // The leader had answered with a state that never came here.
    let Inner {
        feed,
        sequencer,
        census,
        ..
    } = &*instance.inner;
    let mut ahead = feed.state();
    ahead.batch.sequence += 1;
    sequencer.see(ahead);

    let get = RangeRequest {
        key: put.key.clone(),
        serializable: true,
        ..RangeRequest::default()
    };
    // An election may be over in a moment, and bring it.
    assert_eq!(instance.known_state(true), None);
    let found = instance.range(get.clone()).await.unwrap();
    assert_eq!(found.kvs[0].value, put.value);
    assert_eq!(instance.known_state(true), Some(feed.state()));
    instance.status().await.unwrap();
    let request = TxnRequest {
        success: vec![RequestOp {
            request: Some(request_op::Request::RequestRange(get)),
        }],
        ..TxnRequest::default()
    };
    let answer = instance.txn(request).await.unwrap();
    let Some(response_op::Response::ResponseRange(found)) = &answer.responses[0].response else {
        panic!("{answer:?}");
    };
    assert_eq!(found.kvs[0].value, put.value);

    // It still knows how many keys there are, but not which.
    let revision = feed.state().revision;
    let cache = &feed.cache;
    cache.apply(revision, revision, Vec::new(), Vec::new(), Intake::Untold);
    let end = Bytes::from_static(b"kez");
    let count = census.count(revision, &Bytes::new(), Some(&end)).await;
    assert_eq!(count, Ok(Some(1)));
}
