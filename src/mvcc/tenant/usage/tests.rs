use super::*;
use crate::mvcc::auth::Change;
use crate::mvcc::keyspace::{BLOB_CHUNK_BYTES, lookup};
use crate::mvcc::tests::servers::FOREVER;
use crate::mvcc::{Instance, Options, TenantLimits};
use crate::pb::etcdserverpb::alarm_request::AlarmAction;
use crate::pb::etcdserverpb::{
    AlarmRequest, AlarmType, AuthRoleAddRequest, AuthRoleDeleteRequest, CompactionRequest,
    DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, PutRequest,
};
use crate::store::Consistency;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};

async fn open(store: &Store) -> Instance {
    let options = Options {
        is_tenant: true,
        ..Options::default()
    };
    let opened = Instance::open(store.clone(), "test", options).await;
    opened.unwrap()
}

#[tokio::test]
async fn estimate_is_an_upper_bound_and_survives_reopen() {
    let store = Store::Memory(Memory::new());
    let instance = open(&store).await;
    assert_eq!(
        instance.size_estimate(),
        None,
        "the size has not been measured yet"
    );
    instance.status().await.unwrap();
    let prefix = store.instance_prefix("test").await.unwrap();
    let put = async |key: usize, bytes: usize| {
        let request = PutRequest {
            key: format!("key/{key}").into(),
            value: vec![7; bytes].into(),
            ..PutRequest::default()
        };
        instance.put(request).await.unwrap();
    };
    for number in 0..100 {
        put(number % 60, number * 10).await;
    }
    put(0, BLOB_CHUNK_BYTES * 2).await;
    let delete = DeleteRangeRequest {
        key: "key/1".into(),
        range_end: "key/3".into(),
        ..DeleteRangeRequest::default()
    };
    instance.delete_range(delete).await.unwrap();
    let (sum, size) = (instance.size_estimate().unwrap(), store.size(&prefix).await);
    let size = size.unwrap();
    assert!((size..size * 2).contains(&sum), "{sum} of {size}");
    let compact = CompactionRequest {
        revision: instance.state().revision,
        physical: true,
    };
    instance.compact(compact).await.unwrap();
    let size = store.size(&prefix).await.unwrap();
    assert!(size < sum);
    instance.close().await;
    let instance = open(&store).await;
    assert_eq!(
        instance.size_estimate(),
        Some(sum),
        "the saved size should be loaded"
    );
    assert_stale_size_is_ignored(&store, &instance).await;
    instance.close().await;
}

/// Opens an instance with a size limit of 64 KiB.
async fn open_bounded() -> Instance {
    let options = Options {
        is_tenant: true,
        allowance: TenantLimits {
            size_bytes: Some(64 << 10),
            ..TenantLimits::default()
        },
        ..Options::default()
    };
    let opened = Instance::open(Store::Memory(Memory::new()), "test", options).await;
    opened.unwrap()
}

/// This must hold even if the size was measured before the compaction deleted anything.
#[tokio::test]
async fn compaction_frees_space() {
    let instance = open_bounded().await;
    let put = || PutRequest {
        key: "key".into(),
        value: vec![7; 4096].into(),
        ..PutRequest::default()
    };
    // Only a rejection based on a measurement raises the alarm.
    while !instance.state().no_space {
        let _ = instance.put(put()).await;
    }
    let compact = CompactionRequest {
        revision: instance.state().revision,
        physical: true,
    };
    instance.compact(compact).await.unwrap();
    let disarm = AlarmRequest {
        action: AlarmAction::Deactivate.into(),
        alarm: AlarmType::Nospace.into(),
        member_id: instance.member_id(),
    };
    instance.alarm(disarm).await.unwrap();
    let deadline = Instant::now() + Duration::from_secs(10);
    while instance.put(put()).await.is_err() {
        assert!(
            !instance.state().no_space,
            "rejected by a stale measurement"
        );
        assert!(Instant::now() < deadline, "the instance stayed full");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    instance.close().await;
}

/// Without a limit, no write is ever rejected, so only a query can trigger a new measurement.
#[tokio::test]
async fn reported_size_drops_after_compaction() {
    let instance = open(&Store::Memory(Memory::new())).await;
    let used = async || instance.status().await.unwrap().usage.live_bytes;
    used().await;
    for _ in 0..10 {
        let put = PutRequest {
            key: "key".into(),
            value: vec![7; 4096].into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
    }
    let before = used().await;
    let compact = CompactionRequest {
        revision: instance.state().revision,
        physical: true,
    };
    instance.compact(compact).await.unwrap();
    let less = async {
        // The size is not measured again immediately.
        while used().await >= before {
            tokio::task::yield_now().await;
        }
    };
    let less = tokio::time::timeout(FOREVER, less).await;
    less.expect("the size should drop");
    instance.close().await;
}

/// Otherwise the size would be measured again after every open.
#[tokio::test]
async fn deleted_revision_is_saved_with_size() {
    let store = Store::Memory(Memory::new());
    let instance = open(&store).await;
    for _ in 0..2 {
        let put = PutRequest {
            key: "key".into(),
            ..PutRequest::default()
        };
        instance.put(put).await.unwrap();
    }
    let compact = CompactionRequest {
        revision: instance.state().revision,
        physical: true,
    };
    instance.compact(compact).await.unwrap();
    instance.status().await.unwrap();
    instance.close().await;
    let layout = Layout::new(store.instance_prefix("test").await.unwrap());
    let looked = lookup::open_view(&store, &layout, Consistency::Linearizable).await;
    let (view, state) = looked.unwrap();
    let saved = view.get(&layout.meta(META_DELETED)).await.unwrap();
    assert!(saved.is_some());
    let size = Size::load(&view, &layout, &state).await.unwrap();
    let known = size.sum.lock().known.unwrap();
    assert_eq!(known.deleted, compact.revision);
}

/// Otherwise monitoring many instances would keep scanning them.
#[tokio::test]
async fn queries_rarely_trigger_measurement() {
    const TOOK: Duration = Duration::from_secs(1);
    let (store, layout) = (Store::Memory(Memory::new()), Layout::new("i".into()));
    for (ago, expected) in [(TOOK * QUERY_SHARE / 2, 7), (TOOK * QUERY_SHARE, 0)] {
        let size = Size::default();
        size.sum.lock().known = Some(Known {
            bytes: 7,
            measured: Some(Timing {
                ended_at: Instant::now().checked_sub(ago).unwrap(),
                took: TOOK,
            }),
            is_exact: false,
            deleted: -1,
        });
        assert_eq!(size.get(&store, &layout, 0).await, Ok(expected));
        size.allow_measurement();
        assert_eq!(size.get(&store, &layout, 0).await, Ok(0));
    }
}

/// Otherwise the status of a large instance would time out after a compaction.
#[tokio::test(start_paused = true)]
async fn estimate_is_returned_during_slow_measurement() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    faulty.slow_down(2 * MEASURE_TIMEOUT);
    let (store, layout) = (Store::Faulty(faulty), Layout::new("i".into()));
    let size = Size::default();
    size.sum.lock().known = Some(Known {
        bytes: 7,
        measured: None,
        is_exact: false,
        deleted: -1,
    });
    assert_eq!(size.get(&store, &layout, 0).await, Ok(7));
    tokio::time::sleep(2 * MEASURE_TIMEOUT).await;
    assert_eq!(size.get(&store, &layout, 0).await, Ok(0));
}

/// This must hold even if the size was measured before the deletion.
#[tokio::test]
async fn deleting_roles_frees_space() {
    let instance = open_bounded().await;
    let name = |number: u64| format!("{number:04096}");
    let add = |number| {
        let role = AuthRoleAddRequest { name: name(number) };
        instance.change_auth(Change::RoleAdd(role))
    };
    let mut added = 0;
    // Only a rejection based on a measurement raises the alarm.
    while !instance.state().no_space {
        added += u64::from(add(added).await.is_ok());
    }
    let role = AuthRoleDeleteRequest { role: name(0) };
    let deleted = instance.change_auth(Change::RoleDelete(role)).await;
    deleted.unwrap();
    let again = async {
        // The size is not measured again immediately.
        while add(0).await.is_err() {
            tokio::task::yield_now().await;
        }
    };
    let again = tokio::time::timeout(FOREVER, again).await;
    again.expect("space should be freed");
    instance.close().await;
}

/// Leases are small, but a tenant could create any number of them.
#[tokio::test]
async fn leases_use_and_free_space() {
    const LEASES_MAX: usize = 200;
    let instance = open_bounded().await;
    let put = PutRequest {
        key: "key".into(),
        value: (0..60 << 10).map(|_| rand::random::<u8>()).collect(),
        ..PutRequest::default()
    };
    instance.put(put).await.expect("the put should fit");
    let grant = async || {
        let lease = LeaseGrantRequest { ttl: 3600, id: 0 };
        instance.lease_grant(lease).await
    };
    let mut granted = Vec::new();
    // Only a rejection based on a measurement raises the alarm.
    while !instance.state().no_space {
        granted.extend(grant().await);
        assert!(
            granted.len() < LEASES_MAX,
            "the size limit was not enforced"
        );
    }
    for lease in granted.iter().take(20) {
        let revoke = LeaseRevokeRequest { id: lease.id };
        instance.lease_revoke(revoke).await.unwrap();
    }
    let disarm = AlarmRequest {
        action: AlarmAction::Deactivate.into(),
        alarm: AlarmType::Nospace.into(),
        member_id: instance.member_id(),
    };
    instance.alarm(disarm).await.unwrap();
    let again = async {
        // The size is not measured again immediately.
        while grant().await.is_err() {
            assert!(
                !instance.state().no_space,
                "rejected by a stale measurement"
            );
            tokio::task::yield_now().await;
        }
    };
    let again = tokio::time::timeout(FOREVER, again).await;
    again.expect("space should be freed");
    instance.close().await;
}

/// Otherwise an instance that takes longer to measure than its clients wait would never accept
/// writes again.
#[tokio::test(start_paused = true)]
async fn measurement_continues_after_caller_cancels() {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    faulty.slow_down(TIMEOUT * 3 / 2);
    let (store, layout) = (Store::Faulty(faulty), Layout::new("i".into()));
    let size = Size::default();
    let ask = || tokio::time::timeout(TIMEOUT, size.measured(&store, &layout, 0));
    assert!(ask().await.is_err());
    assert_eq!(ask().await, Ok(Ok(Some(0))));
}

/// The store's estimate may predate a finished compaction.
#[tokio::test]
async fn store_estimate_is_refreshed() {
    let faulty = Faulty::new(Store::Memory(Memory::new()), 0, Rates::default());
    let (store, layout) = (
        Store::Faulty(faulty.clone()),
        Layout::new(Bytes::from_static(b"i")),
    );
    let size = Size::default();
    faulty.estimate(2);
    assert_eq!(size.measured(&store, &layout, 0).await, Ok(Some(2)));
    faulty.estimate(1);
    let again = loop {
        // Measurements are throttled, so this takes a few tries.
        if let Some(bytes) = size.measured(&store, &layout, 0).await.unwrap() {
            break bytes;
        }
    };
    assert_eq!(again, 1);
}

/// Checks that the saved size is ignored if the instance was written after it was saved.
async fn assert_stale_size_is_ignored(store: &Store, instance: &Instance) {
    let request = PutRequest {
        key: "later".into(),
        ..PutRequest::default()
    };
    instance.put(request).await.unwrap();
    // The open instance has not saved its size, as after a crash.
    let other = open(store).await;
    assert_eq!(other.size_estimate(), None);
    other.close().await;
}
