//! Tests of the overlay's reads, memory use and size limits.

use super::*;
use crate::memory::BUFFER_BYTES_MAX;
use crate::mvcc::cache::Cache;
use crate::mvcc::keyspace::{LeaseRecord, Value};
use crate::mvcc::publish::Publisher;
use crate::mvcc::tenant::usage::Size;
use crate::mvcc::watch::Hub;
use crate::mvcc::{Instance, Options, txn};
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::etcdserverpb::compare::CompareTarget;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{Compare, DeleteRangeRequest, PutRequest, RequestOp, TxnRequest};
use crate::store::Store;
use crate::store::memory::Memory;
use crate::store::{Batch, BatchId, View};
use futures_util::FutureExt;
use rustix::time::{ClockId, clock_gettime};

/// Returns a live key version with the given value.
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

/// Returns an overlay over a store with `keys` keys.
fn overlay_with_keys(keys: u32) -> Overlay {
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
    let (cache, hub) = (Cache::new(0, state.revision), Hub::without_history(state));
    let publisher = Publisher::new(Arc::new(cache), Arc::new(hub), Size::default());
    let view = View::Memory(store.view().unwrap());
    Overlay::new(
        Base::from_view(view, Arc::new(publisher), layout, state),
        state,
    )
}

/// Later requests in a batch must see the changes of earlier ones.
#[tokio::test]
async fn prefetch_keeps_uncommitted_lease_changes() {
    let mut overlay = overlay_with_keys(0);
    let lease = Some(LeaseRecord {
        ttl_seconds: 5,
        deadline_ms: 1,
        due_ms: 1,
    });
    overlay.set_lease(7, lease);
    overlay.prefetch(Vec::new(), vec![7]).await.unwrap();
    assert_eq!(overlay.lease(7).await.unwrap(), lease);
}

fn delete_all() -> DeleteRangeRequest {
    DeleteRangeRequest {
        key: Bytes::from_static(b"\0"),
        range_end: Bytes::from_static(b"\0"),
        ..DeleteRangeRequest::default()
    }
}

/// The keys to delete might not fit in memory.
#[tokio::test]
async fn oversized_delete_stops_early() {
    const KEYS: u32 = 5000;
    for (batch_bytes, is_too_large) in [(1 << 20, false), (10_000, true)] {
        let mut overlay = overlay_with_keys(KEYS);
        overlay.options.batch_bytes = batch_bytes;
        let deleted = txn::delete(&mut overlay, &delete_all()).await;
        let deleted = deleted.unwrap().deleted;
        assert_eq!(overlay.is_too_large(), is_too_large);
        assert_eq!(deleted < i64::from(KEYS) / 2, is_too_large, "{deleted}");
    }
}

/// Reads from memory or disk never yield on their own.
#[tokio::test]
async fn txn_with_many_short_ranges_yields() {
    const RANGES: usize = 1000;
    let mut overlay = overlay_with_keys(1);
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
    let done = txn::txn(&mut overlay, &request).now_or_never();
    assert!(done.is_none());
}

/// Each put rewrites a value that is much larger than the request.
#[tokio::test]
async fn oversized_txn_of_puts_stops_early() {
    const KEYS: u32 = 100;
    let mut overlay = overlay_with_keys(0);
    overlay.options.batch_bytes = 100_000;
    let value = Value::Inline(vec![b'v'; 10_000].into());
    let put = |number: u32| {
        let key = Bytes::from(number.to_string());
        overlay.learn(key.clone(), Some(live(value.clone())));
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
    let done = txn::txn(&mut overlay, &request).await.unwrap().responses;
    assert!(overlay.is_too_large());
    assert!(done.len() < 20, "{}", done.len());
}

/// The blob's chunks are missing, so any read of the value fails.
#[tokio::test]
async fn compare_reads_blob_only_for_value_target() {
    let mut overlay = overlay_with_keys(0);
    let value = Value::Blob(blob::new_ref(&Bytes::from_static(b"value")));
    overlay.learn("key".into(), Some(live(value)));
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
        let compared = txn::txn(&mut overlay, &request).await;
        assert_eq!(compared.is_err(), is_read, "{target:?}");
    }
}

/// A transaction can put many keys and then delete them all, while every other request waits.
#[tokio::test]
async fn prev_kv_lookup_is_fast_in_large_txn() {
    const KEYS: u32 = 20_000;
    let mut overlay = overlay_with_keys(1);
    overlay.events = Events::new(true, BUFFER_BYTES_MAX);
    let key = |number: u32| Bytes::from(number.to_be_bytes().to_vec());
    let before = overlay.get(&key(0)).await.unwrap().unwrap();
    overlay.delete(key(0), &before);
    for number in 0..KEYS {
        overlay.put(key(number), Bytes::new(), 0).await.unwrap();
    }
    // CPU time, unlike elapsed time, does not depend on the load of the machine.
    let cpu_seconds = || clock_gettime(ClockId::ThreadCPUTime).tv_sec;
    let begin = cpu_seconds();
    txn::delete(&mut overlay, &delete_all()).await.unwrap();
    assert!(cpu_seconds() - begin < 5);
    let commits = overlay.finish().commits;
    let deletions = commits[0].events.iter().skip(1 + KEYS as usize);
    let is_shown = deletions.map(|event| event.prev_kv.is_some());
    assert!(is_shown.eq((0..KEYS).map(|number| number == 0)));
}

/// Keys share a buffer with their values, so retaining them would keep every deleted value in
/// memory.
#[tokio::test]
async fn delete_does_not_retain_read_buffer() {
    let mut overlay = overlay_with_keys(0);
    let block = Bytes::from(b"key value".to_vec());
    let before = live(Value::Inline(Bytes::new()));
    overlay.delete(block.slice(..3), &before);
    assert!(block.is_unique());
}

#[tokio::test]
async fn forget_unchanged_keeps_only_changed_keys() {
    let mut overlay = overlay_with_keys(2);
    let [read, written] = [0u32, 1].map(|key| Bytes::from(key.to_be_bytes().to_vec()));
    for key in [&read, &written] {
        assert!(overlay.get(key).await.unwrap().is_some());
    }
    overlay.put(written.clone(), "v".into(), 0).await.unwrap();
    overlay.end_transaction();
    overlay.forget_unchanged();
    assert!(!overlay.knows(&read) && overlay.knows(&written));
}

#[tokio::test]
async fn events_are_dropped_above_size_limit() {
    let mut overlay = overlay_with_keys(0);
    overlay.events = Events::new(true, BUFFER_BYTES_MAX);
    let value = Bytes::from(vec![0u8; BUFFER_BYTES_MAX / 4]);
    for key in ["a", "b", "c", "d", "e"] {
        overlay.put(key.into(), value.clone(), 0).await.unwrap();
        overlay.end_transaction();
    }
    // Reading this value would fail, so the delete must not build an event.
    let before = live(Value::Blob(blob::new_ref(&value)));
    overlay.delete("f".into(), &before);
    overlay.end_transaction();
    assert!(overlay.finish().commits.is_empty());
}

/// Otherwise an event would keep the client's whole message in memory.
#[tokio::test]
async fn events_do_not_retain_request_buffer() {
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
