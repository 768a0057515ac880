//! What a batch reads, keeps and refuses.

use super::*;
use crate::mvcc::cache::Cache;
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::watch::Hub;
use crate::mvcc::write::publish::Feed;
use crate::mvcc::{Instance, Options, txn};
use crate::pb::etcdserverpb::compare::CompareTarget;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{Compare, DeleteRangeRequest, PutRequest, RequestOp, TxnRequest};
use crate::store::memory::Memory;
use crate::store::{Batch, BatchId, View};
use futures_util::FutureExt;
use std::time::{Duration, Instant};

/// A live key with this value.
fn live(value: Value) -> Current {
    Current {
        create_revision: 1,
        mod_revision: 1,
        sub: 0,
        version: 1,
        lease: 0,
        value,
    }
}

/// Over so many keys.
fn scratch(keys: u32) -> Scratch {
    let layout = Layout::new(Bytes::from_static(b"i"));
    let record = live(Value::Inline(Bytes::new())).encode();
    let op = |key: u32| Op::Set(layout.current(&key.to_be_bytes()), record.clone());
    let store = Memory::new();
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: (0..keys).map(op).collect(),
    };
    store.apply(batch).unwrap();
    let state = State::new(BatchId::NOBODY);
    let (cache, hub) = (Cache::new(0, state.revision), Hub::new(state));
    let feed = Feed::new(Arc::new(cache), Arc::new(hub), Size::default());
    let view = View::Memory(store.view().unwrap());
    Scratch::new(Base::of_view(view, Arc::new(feed), layout, state), state)
}

/// A later request of the batch is told what an earlier one has done.
#[tokio::test]
async fn what_a_batch_has_changed_is_not_read_anew() {
    let mut scratch = scratch(0);
    let lease = Some(LeaseRecord {
        ttl_seconds: 5,
        deadline_ms: 1,
        due_ms: 1,
    });
    scratch.set_lease(7, lease);
    scratch.prefetch(Vec::new(), vec![7]).await.unwrap();
    assert_eq!(scratch.lease(7).await.unwrap(), lease);
}

fn delete_all() -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: Bytes::from_static(b"\0"),
        range_end: Bytes::from_static(b"\0"),
        ..DeleteRangeRequest::default()
    }
}

/// What it would delete may be more than there is memory for.
#[tokio::test]
async fn a_deletion_that_the_store_will_refuse_is_not_done_to_its_end() {
    const KEYS: u32 = 5000;
    for (batch_bytes, is_too_large) in [(1 << 20, false), (10_000, true)] {
        let mut scratch = scratch(KEYS);
        scratch.batch_bytes = batch_bytes;
        let deleted = txn::delete(&mut scratch, &delete_all()).await;
        let deleted = deleted.unwrap().deleted;
        assert_eq!(scratch.is_too_large(), is_too_large);
        assert_eq!(deleted < i64::from(KEYS) / 2, is_too_large, "{deleted}");
    }
}

/// Neither memory nor a disk is ever waited for.
#[tokio::test]
async fn a_transaction_of_many_short_ranges_lets_others_go_on() {
    const RANGES: usize = 1000;
    let mut scratch = scratch(1);
    let range = RequestOp {
        request: Some(Request::RequestRange(RangeRequest {
            key: Bytes::from_static(b"\0"),
            range_end: Bytes::from_static(b"\0"),
            ..RangeRequest::default()
        })),
    };
    let request = TxnRequest {
        success: vec![range; RANGES],
        ..TxnRequest::default()
    };
    let done = txn::txn(&mut scratch, &request).now_or_never();
    assert!(done.is_none());
}

/// Each writes a value again that is much longer than its request.
#[tokio::test]
async fn puts_that_the_store_will_refuse_are_not_all_done() {
    const KEYS: u32 = 100;
    let mut scratch = scratch(0);
    scratch.batch_bytes = 100_000;
    let value = Value::Inline(vec![b'v'; 10_000].into());
    let put = |number: u32| {
        let key = Bytes::from(number.to_string());
        scratch.learn(key.clone(), Some(live(value.clone())));
        let put = PutRequest {
            key,
            ignore_value: true,
            ..PutRequest::default()
        };
        RequestOp {
            request: Some(Request::RequestPut(put)),
        }
    };
    let request = TxnRequest {
        success: (0..KEYS).map(put).collect(),
        ..TxnRequest::default()
    };
    let done = txn::txn(&mut scratch, &request).await.unwrap().responses;
    assert!(scratch.is_too_large());
    assert!(done.len() < 20, "{}", done.len());
}

/// Here its pieces are missing.
#[tokio::test]
async fn a_value_in_pieces_is_read_only_to_be_compared() {
    let mut scratch = scratch(0);
    let value = Value::Blob(blob::name(&Bytes::from_static(b"value")));
    scratch.learn("key".into(), Some(live(value)));
    for (target, is_read) in [
        (CompareTarget::Version, false),
        (CompareTarget::Create, false),
        (CompareTarget::Mod, false),
        (CompareTarget::Lease, false),
        (CompareTarget::Value, true),
    ] {
        let compare = Compare {
            key: "key".into(),
            target: target.into(),
            ..Compare::default()
        };
        let request = TxnRequest {
            compare: vec![compare],
            ..TxnRequest::default()
        };
        let compared = txn::txn(&mut scratch, &request).await;
        assert_eq!(compared.is_err(), is_read, "{target:?}");
    }
}

/// It may put many keys and then delete all of them, and all others wait meanwhile.
#[tokio::test]
async fn what_a_large_transaction_had_found_is_soon_told() {
    const KEYS: u32 = 20_000;
    let mut scratch = scratch(1);
    scratch.is_watched = true;
    let key = |number: u32| Bytes::from(number.to_be_bytes().to_vec());
    let before = scratch.get(&key(0)).await.unwrap().unwrap();
    scratch.delete(key(0), &before).await.unwrap();
    for number in 0..KEYS {
        scratch.put(key(number), Bytes::new(), 0).await.unwrap();
    }
    let begin = Instant::now();
    txn::delete(&mut scratch, &delete_all()).await.unwrap();
    assert!(begin.elapsed() < Duration::from_secs(5));
    let commits = scratch.finish().commits;
    let deletions = commits[0].events.iter().skip(1 + KEYS as usize);
    let is_shown = deletions.map(|event| event.prev_kv.is_some());
    assert!(is_shown.eq((0..KEYS).map(|number| number == 0)));
}

/// Or all values that are deleted would be in memory, for they lie beside the keys.
#[tokio::test]
async fn a_deletion_keeps_nothing_of_what_was_read() {
    let mut scratch = scratch(0);
    let block = Bytes::from(b"key value".to_vec());
    let before = live(Value::Inline(Bytes::new()));
    scratch.delete(block.slice(..3), &before).await.unwrap();
    assert!(block.is_unique());
}

#[tokio::test]
async fn what_was_read_and_not_changed_can_be_forgotten() {
    let mut scratch = scratch(2);
    let [read, written] = [0u32, 1].map(|key| Bytes::from(key.to_be_bytes().to_vec()));
    for key in [&read, &written] {
        assert!(scratch.get(key).await.unwrap().is_some());
    }
    scratch.put(written.clone(), "v".into(), 0).await.unwrap();
    scratch.end_transaction();
    scratch.forget_unchanged();
    assert!(!scratch.knows(&read) && scratch.knows(&written));
}

#[tokio::test]
async fn a_batch_does_without_events_when_they_are_large() {
    let mut scratch = scratch(0);
    scratch.is_watched = true;
    let value = Bytes::from(vec![0u8; EVENTS_BYTES_MAX / 4]);
    for key in ["a", "b", "c", "d", "e"] {
        scratch.put(key.into(), value.clone(), 0).await.unwrap();
        scratch.end_transaction();
    }
    // This value could not be read.
    let before = live(Value::Blob(blob::name(&value)));
    scratch.delete("f".into(), &before).await.unwrap();
    scratch.end_transaction();
    assert!(scratch.finish().commits.is_empty());
}

/// Or they would keep all that a client has sent along.
#[tokio::test]
async fn events_keep_nothing_of_a_request() {
    let store = Store::Memory(Memory::new());
    let opened = Instance::open(store, "test", Options::default());
    let instance = opened.await.unwrap();
    let _watching = instance.watch(None, futures_util::stream::pending());
    let message = Bytes::from(b"key value".to_vec());
    let put = PutRequest {
        key: message.slice(..3),
        value: message.slice(4..),
        ..PutRequest::default()
    };
    instance.put(put).await.unwrap();
    let delete = DeleteRangeRequest {
        key: message.slice(..3),
        ..DeleteRangeRequest::default()
    };
    assert_eq!(instance.delete_range(delete).await.unwrap().deleted, 1);
    assert!(message.is_unique());
}
