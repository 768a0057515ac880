use super::*;
use crate::bolt::Database;
use crate::mvcc::snapshot::{Bump, restore};
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::*;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Faulty, Rates};
use futures_util::FutureExt;
use rustix::io::Errno;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// What lives at a time, and what stays readable behind a compaction.
const LIVE_KEYS: u64 = 300;
const KEPT_REVISIONS: i64 = 1000;

/// Puts each key once, and deletes it once, while it has the pen.
async fn write(instance: Instance, pen: Arc<Mutex<()>>) {
    for number in LIVE_KEYS.. {
        let _writing = pen.lock().await;
        let key = |number: u64| Bytes::copy_from_slice(&number.to_be_bytes());
        let put = PutRequest {
            key: key(number),
            ..Default::default()
        };
        instance.put(put).await.unwrap();
        let delete = DeleteRangeRequest {
            key: key(number - LIVE_KEYS),
            ..Default::default()
        };
        instance.delete_range(delete).await.unwrap();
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

async fn live(instance: &Instance, revision: i64) -> Vec<crate::pb::mvccpb::KeyValue> {
    let everything = RangeRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        revision,
        ..Default::default()
    };
    instance.range(everything).await.unwrap().kvs
}

fn about() -> About {
    About {
        version: "3.7.0".to_owned(),
        index: 1,
        term: 1,
        member_id: 1,
    }
}

/// An etcd would give it no more than that at each renewal.
#[tokio::test]
async fn nothing_is_said_of_what_a_lease_has_left() {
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

#[tokio::test]
async fn a_file_that_cannot_be_written_is_no_failure_of_the_store() {
    let store = Store::Memory(Memory::new());
    let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
    let opened = Instance::open(store.clone(), "saved", Options::default()).await;
    let saved = save(&store, &layout, &about(), Path::new("/nowhere")).await;
    assert!(matches!(saved, Err(Error::SnapshotUnwritten(_))));
    opened.unwrap().close().await;
}

/// A view of this store is read without waiting for anything.
#[tokio::test]
async fn other_work_goes_on_while_a_keyspace_is_copied() {
    let store = Store::Memory(Memory::new());
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let layout = Layout::new(Bytes::from_static(b"i"));
    let [from, end] = [0, 1].map(|main| layout.history(Revision::first_of(main)));
    let mut changes = Changes::begin(&std::env::temp_dir(), from).unwrap();
    let copied = changes.copy(&view, &layout, &end).now_or_never();
    assert!(copied.is_none());
}

/// All that was copied before would have to be copied again.
#[tokio::test(start_paused = true)]
async fn a_snapshot_goes_on_when_its_store_is_back() {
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
    // It begins while the first page is read.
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
    let scratch = std::env::temp_dir();
    let (file, ()) = tokio::join!(save(&store, &layout, &about, &scratch), outage);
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

/// Such as a tmpfs without a bound.
#[test]
fn a_disk_that_reports_no_size_is_not_taken_for_a_full_one() {
    // That of /proc reports none. The file is open to be read alone, which only a write notices.
    let mut file = Modest(File::open("/proc/version").unwrap());
    let reason = file.write(b"page").unwrap_err();
    assert_eq!(reason.raw_os_error(), Some(Errno::BADF.raw_os_error()));
}

/// Views end all the time, and compactions delete what is being copied.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_is_compacted_meanwhile_does_not_come_back() {
    let store = Store::Memory(Memory::new());
    let layout = Layout::new(store.instance_prefix("saved").await.unwrap());
    let open = |store: &Store, name| Instance::open(store.clone(), name, Options::default());
    let instance = open(&store, "saved").await.unwrap();
    let rates = Rates {
        view_expired: 0.9,
        ..Rates::default()
    };
    let brief = Store::Faulty(Faulty::new(store.clone(), 1, rates));
    let pen = Arc::new(Mutex::new(()));
    let writing = tokio::spawn(write(instance.clone(), pen.clone()));
    while instance.state().revision < 3 * KEPT_REVISIONS {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    for round in 0..20 {
        let file = save(&brief, &layout, &about(), &std::env::temp_dir()).await;
        let _reading = pen.lock().await;
        let file = file.unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Arc::new(Database::open(file, bytes).unwrap());
        let other = Store::Memory(Memory::new());
        let restored = restore(&other, "restored", database, Bump::default());
        let restored = restored.await.unwrap();
        let again = open(&other, "restored").await.unwrap();
        let found = live(&again, 0).await;
        assert!(!found.is_empty());
        assert_eq!(found, live(&instance, restored.revision).await, "{round}");
    }
    writing.abort();
}
