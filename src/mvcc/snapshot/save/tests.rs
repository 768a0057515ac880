use super::*;
use crate::bolt::Database;
use crate::mvcc::snapshot::space::SpaceCheckedFile;
use crate::mvcc::snapshot::testing::save;
use crate::mvcc::snapshot::{Bump, restore};
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::*;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use futures_util::FutureExt;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// The number of live keys, and of revisions retained by each compaction.
const LIVE_KEYS: u64 = 300;
const KEPT_REVISIONS: i64 = 1000;

/// The revisions at which each key exists. Unlike the store's history, this is never compacted.
type Lifetimes = BTreeMap<Bytes, Range<i64>>;

/// Puts and deletes each key once, and compacts regularly. Locking `lifetimes` pauses it.
async fn write(instance: Instance, lifetimes: Arc<Mutex<Lifetimes>>) {
    for number in LIVE_KEYS..=u64::MAX {
        let mut lifetimes = lifetimes.lock().await;
        let key = |number: u64| Bytes::copy_from_slice(&number.to_be_bytes());
        let put = PutRequest {
            key: key(number),
            ..Default::default()
        };
        let created = instance.put(put).await.unwrap().header.unwrap().revision;
        lifetimes.insert(key(number), created..i64::MAX);

        let delete = DeleteRangeRequest {
            key: key(number - LIVE_KEYS),
            ..Default::default()
        };
        let deleted = instance.delete_range(delete).await.unwrap();
        if let Some(lifetime) = lifetimes.get_mut(&key(number - LIVE_KEYS)) {
            lifetime.end = deleted.header.unwrap().revision;
        }

        let revision = instance.state().revision - KEPT_REVISIONS;
        if number % 10 == 0 && revision > 0 {
            let compaction = CompactionRequest {
                revision,
                physical: false,
            };
            instance.compact(compaction).await.unwrap();
        }
    }
}

/// Returns the keys that exist, each with the revision that wrote it.
async fn live(instance: &Instance) -> Vec<(Bytes, i64)> {
    let everything = RangeRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        ..Default::default()
    };
    let kvs = instance.range(everything).await.unwrap().kvs;
    kvs.into_iter()
        .map(|kv| (kv.key, kv.mod_revision))
        .collect()
}

fn about() -> SnapshotMeta {
    SnapshotMeta {
        version: "3.7.0".to_owned(),
        index: 1,
        term: 1,
        member_id: 1,
    }
}

/// etcd would use a saved remaining TTL for every renewal.
#[tokio::test]
async fn remaining_lease_ttl_is_not_saved() {
    let store = Store::Memory(Memory::new());
    let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
    let opened = Instance::open(store.clone(), "saved", Options::default()).await;
    let instance = opened.unwrap();
    let lease = LeaseGrantRequest { ttl: 600, id: 7 };
    instance.lease_grant(lease).await.unwrap();
    let file = save(&store, &layout, &about(), &std::env::temp_dir()).await;
    let file = file.unwrap();
    let bytes = file.metadata().unwrap().len();
    let database = Database::open(file, bytes).unwrap();
    let mut leases = Vec::new();
    let saved = database.bucket(bucket::LEASE).unwrap().unwrap();
    saved
        .walk::<Error>(|_, lease, _| {
            leases.push(StoredLease::decode(lease).unwrap());
            Ok(())
        })
        .unwrap();
    let expected = StoredLease {
        id: 7,
        ttl: 600,
        remaining_ttl: 0,
    };
    assert_eq!(leases, [expected]);
    instance.close().await;
}

/// Reads from the memory store never suspend, so the copy must yield by itself.
#[tokio::test]
async fn copy_yields_to_other_tasks() {
    let store = Store::Memory(Memory::new());
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let layout = Layout::new(Bytes::from_static(b"i"));
    let mut changes = Changes::begin().unwrap();
    let copied = changes.copy(&view, &layout, 0, None).now_or_never();
    assert!(copied.is_none());
}

/// Otherwise everything copied so far would have to be copied again.
#[tokio::test(start_paused = true)]
async fn snapshot_resumes_after_store_outage() {
    const KEYS: u64 = 2 * PAGE.items as u64;
    let store = Store::Memory(Memory::new());
    let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
    let opened = Instance::open(store.clone(), "saved", Options::default()).await;
    let instance = opened.unwrap();
    for number in 0..KEYS {
        let put = PutRequest {
            key: Bytes::copy_from_slice(&number.to_be_bytes()),
            ..Default::default()
        };
        instance.put(put).await.unwrap();
    }
    let faulty = Faulty::new(store, 1, Rates::default());
    faulty.slow_down(Duration::from_secs(1));
    // The outage starts while the first page is being read.
    let outage = async {
        tokio::time::sleep(Duration::from_millis(500)).await;
        faulty.set_rates(Rates {
            unavailable: 1.0,
            ..Rates::default()
        });
        tokio::time::sleep(Duration::from_secs(10)).await;
        faulty.set_rates(Rates::default());
    };
    let (store, about) = (Store::Faulty(faulty.clone()), about());
    let temp_dir = std::env::temp_dir();
    let (file, ()) = tokio::join!(save(&store, &layout, &about, &temp_dir), outage);
    let file = file.unwrap();
    let bytes = file.metadata().unwrap().len();
    let database = Database::open(file, bytes).unwrap();
    let mut copied = 0;
    let changes = database.bucket(bucket::KEY).unwrap().unwrap();
    changes
        .walk::<Error>(|_, _, _| {
            copied += 1;
            Ok(())
        })
        .unwrap();
    assert_eq!(copied, KEYS);
    instance.close().await;
}

/// An unlimited tmpfs is one example.
#[test]
fn filesystem_without_a_size_is_not_treated_as_full() {
    // /proc reports no size. The file is read-only, so `EBADF` shows that the write was attempted.
    let mut file = SpaceCheckedFile(File::open("/proc/version").unwrap());
    let reason = file.write(b"page").unwrap_err();
    assert_eq!(reason.raw_os_error(), Some(Errno::BADF.raw_os_error()));
}

/// Views expire constantly while compactions delete the history being copied.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_compaction_does_not_resurrect_deleted_keys() {
    let store = Store::Memory(Memory::new());
    let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
    let open = |store: &Store, name| Instance::open(store.clone(), name, Options::default());
    let instance = open(&store, "saved").await.unwrap();
    let rates = Rates {
        view_expired: 0.9,
        ..Rates::default()
    };
    let brief = Store::Faulty(Faulty::new(store.clone(), 1, rates));
    let lifetimes = Arc::new(Mutex::new(Lifetimes::new()));
    let writing = crate::runtime::task::spawn(write(instance.clone(), lifetimes.clone()));
    while instance.state().revision < 3 * KEPT_REVISIONS {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    for round in 0..20 {
        let file = save(&brief, &layout, &about(), &std::env::temp_dir()).await;
        let lifetimes = lifetimes.lock().await;
        let file = file.unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Arc::new(Database::open(file, bytes).unwrap());
        let other = Store::Memory(Memory::new());
        let restored = restore(&other, "restored", database, Bump::default());
        let restored = restored.await.unwrap();
        let again = open(&other, "restored").await.unwrap();

        // The source may have compacted the snapshot's revision while the snapshot was being saved.
        let expected: Vec<(Bytes, i64)> = lifetimes
            .iter()
            .filter(|(_, lifetime)| lifetime.contains(&restored.revision))
            .map(|(key, lifetime)| (key.clone(), lifetime.start))
            .collect();
        assert!(!expected.is_empty());
        assert_eq!(live(&again).await, expected, "{round}");
    }
    writing.abort();
}
