//! Runs the suite on every backend, with and without injected faults.

use super::*;
use crate::store::fdb::Fdb;
use crate::store::memory::Memory;
use crate::store::raft::Standalone;
use crate::store::raft::tests::{Trio, alone};
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use crate::support::cluster::Cluster;

const SEED: u64 = 20_250_131;

/// Injects only write faults, because the suite reads old views that must not expire.
const WRITE_FAULTS: Rates = Rates {
    view_expired: 0.0,
    unavailable: 0.0,
    ..Rates::ALL
};

fn memory() -> Store {
    Store::Memory(Memory::new())
}

/// Returns an in-memory store with small limits.
fn small_memory() -> Store {
    Store::Memory(Memory::with_limits(Limits {
        batch_bytes: 100_000,
        key_bytes: 1_000,
        value_bytes: 10_000,
    }))
}

/// Returns a new store in a directory.
fn local(root: &tempfile::TempDir) -> Store {
    Store::Standalone(Standalone::at(root.path()).unwrap())
}

fn wait<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Handle::current().block_on(future)
}

/// Returns the store of a follower.
fn follower(trio: &Trio) -> Store {
    Store::Raft(wait(trio.follower()).1)
}

/// Opens another store on a FoundationDB cluster.
fn fdb(cluster: &Cluster) -> Store {
    Store::Fdb(wait(Fdb::of(cluster)))
}

fn faulty(store: Store) -> Store {
    Store::Faulty(Faulty::new(store, SEED, WRITE_FAULTS))
}

#[test]
fn memory_passes() {
    run(memory);
}

#[test]
fn memory_with_small_limits_passes() {
    run(small_memory);
}

#[test]
fn memory_with_packs_passes() {
    let store = Faulty::new(memory(), SEED, WRITE_FAULTS);
    run_faulty(|| Store::Faulty(store.with(capabilities::Capabilities::FOUNDATIONDB)));
}

#[test]
fn local_passes() {
    let root = tempfile::tempdir().unwrap();
    run(|| local(&root));
}

#[test]
fn single_member_cluster_passes() {
    let root = tempfile::tempdir().unwrap();
    run(|| Store::Raft(alone(root.path())));
}

#[test]
fn leader_passes() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    run(|| Store::Raft(wait(trio.leader()).1));
}

#[test]
fn follower_passes() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    run(|| follower(&trio));
}

#[test]
fn faulty_follower_passes() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    run_faulty(|| faulty(follower(&trio)));
}

#[test]
fn fdb_passes() {
    let Some(cluster) = Cluster::get("fdb suite") else {
        return;
    };
    run(|| fdb(cluster));
}

#[test]
fn faulty_fdb_passes() {
    let Some(cluster) = Cluster::get("fdb suite with faults") else {
        return;
    };
    run_faulty(|| faulty(fdb(cluster)));
}

#[test]
fn faulty_memory_passes() {
    run_faulty(|| faulty(memory()));
}

#[test]
fn faulty_local_passes() {
    let root = tempfile::tempdir().unwrap();
    run_faulty(|| faulty(local(&root)));
}

/// Injects all faults, including read faults.
#[tokio::test]
async fn counter_is_exact_under_every_fault() {
    for seed in 0..20 {
        let faulty = Faulty::new(memory(), seed, Rates::default());
        let space = Space::new(&Store::Faulty(faulty.clone())).await;
        faulty.set_rates(Rates::ALL);
        let mut writers = [(); 3].map(|()| Writer::new(&space));
        for _ in 0..30 {
            for writer in &mut writers {
                writer.increment(b"counter").await;
            }
        }
        faulty.set_rates(Rates::default());
        assert_eq!(number(space.get("counter").await), 90, "seed {seed}");
    }
}

/// Each scripted fault has its documented effect.
#[tokio::test]
async fn scripted_faults_happen_in_order() {
    let inner = memory();
    let faulty = Faulty::new(inner.clone(), SEED, Rates::default());
    let space = Space::new(&Store::Faulty(faulty.clone())).await;
    let faults = [
        Fault::Conflict,
        Fault::UnknownLost,
        Fault::UnknownApplied,
        Fault::Zombie,
    ];
    faulty.script(faults.map(Some));
    let apply = async |key, guard| {
        let batch = space.batch(guard, vec![space.set(key, "")]);
        space.store.apply(batch).await
    };
    assert_eq!(apply("conflict", None).await, Err(ApplyError::Conflict));
    assert_eq!(apply("lost", None).await, Err(ApplyError::Unknown));
    assert_eq!(apply("applied", None).await, Err(ApplyError::Unknown));
    assert_eq!(apply("zombie", None).await, Err(ApplyError::Unknown));
    // Each read counts as a call toward applying the zombie.
    let mut reads = 0;
    while space.get("zombie").await.is_none() {
        reads += 1;
        assert!(reads < 10, "the zombie was never applied");
    }
    let present = space.all(&space.view().await).await;
    let present: Vec<_> = present.into_iter().map(|(key, _)| key).collect();
    assert_eq!(present, ["applied", "zombie"]);

    // A zombie whose guard no longer holds is never applied.
    let guard = Guard {
        key: space.key("applied"),
        expected: Some(Bytes::new()),
    };
    faulty.script([Some(Fault::Zombie)]);
    assert_eq!(apply("dead", Some(guard)).await, Err(ApplyError::Unknown));
    // Write to the inner store, so that this call cannot trigger the zombie first.
    let overtaking = space.batch(None, vec![space.clear("applied")]);
    inner.apply(overtaking).await.unwrap();
    for _ in 0..10 {
        space.view().await;
    }
    assert_eq!(space.get("dead").await, None);
}

/// An instance keeps one prefix, however often its creation is repeated under faults.
#[tokio::test]
async fn instances_are_made_once_under_every_fault() {
    for seed in 0..20 {
        let store = Store::Faulty(Faulty::new(memory(), seed, Rates::ALL));
        let mut made = BTreeMap::new();
        for round in 0..3 {
            for name in ["a", "b", "c", "d"] {
                let prefix = loop {
                    match store.instance_prefix(name).await {
                        Err(StoreError::Unavailable(_)) => {}
                        made => break made.unwrap(),
                    }
                };
                let first = made.entry(name).or_insert_with(|| prefix.clone());
                assert_eq!(first, &prefix, "{name} in round {round} of seed {seed}");
            }
        }
        let distinct: std::collections::BTreeSet<_> = made.values().collect();
        assert_eq!(distinct.len(), made.len(), "seed {seed}");
    }
}

/// An expired view fails all later reads.
#[tokio::test]
async fn expired_views_stay_expired() {
    let rates = Rates {
        view_expired: 1.0,
        ..Rates::default()
    };
    let store = Store::Faulty(Faulty::new(memory(), SEED, rates));
    for _ in 0..20 {
        let view = store.view(Consistency::Linearizable).await.unwrap();
        let mut reads = 0;
        while view.get(b"a").await.is_ok() {
            reads += 1;
            assert!(reads < 100, "the view never expired");
        }
        assert_eq!(view.get_many(&[]).await, Err(StoreError::ViewExpired));
        let page = view
            .clone()
            .scan(b"a", b"b", NO_LIMIT, Direction::Forward)
            .await;
        assert_eq!(page, Err(StoreError::ViewExpired));
    }
}

/// A reader that subscribes after a write is not notified of it, so it must see that write.
#[tokio::test]
async fn stale_view_is_not_older_than_a_subscription() {
    let stale = Rates {
        stale: 1.0,
        ..Rates::default()
    };
    let store = Store::Faulty(Faulty::new(memory(), SEED, stale));
    let space = Space::new(&store).await;
    let key = space.key("k");
    let read = async || {
        let view = store.view(Consistency::Serializable).await.unwrap();
        view.get(&key).await.unwrap()
    };
    assert_eq!(read().await, None);
    let batch = space.batch(None, vec![space.set("k", "v")]);
    store.apply(batch).await.unwrap();
    assert_eq!(read().await, None);

    let _changed = store.changed(&key);
    assert_eq!(read().await.unwrap(), "v");
}
