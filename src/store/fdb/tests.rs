#![allow(clippy::unwrap_used)]

use super::connection::{OPEN_TIMEOUT, TRANSACTION_TIMEOUT};
use super::*;
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use crate::store::{BatchId, Direction, Guard, PageLimit, Store};
use crate::support::cluster::Cluster;
use foundationdb::directory::{Directory, DirectoryLayer};
use foundationdb::tuple::Subspace;
use futures_util::FutureExt;

fn batch(guard: Option<Guard>, ops: Vec<Op>) -> Batch {
    Batch {
        id: BatchId {
            writer: 0,
            sequence: 0,
        },
        guard,
        ops,
    }
}

/// Returns a key in an instance that belongs to one test.
async fn key(store: &Fdb, test: &str, name: &str) -> Bytes {
    let prefix = store.instance_prefix(test).await.unwrap();
    [&prefix, name.as_bytes()].concat().into()
}

fn set(key: &Bytes, value: &str) -> Op {
    Op::Set(key.clone(), Bytes::copy_from_slice(value.as_bytes()))
}

/// A guard cached from the server's own commit behaves exactly like one that is read.
#[tokio::test]
async fn cached_guards_still_detect_conflicts() {
    let Some(cluster) = Cluster::get("fdb guards") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "guards", "state").await;
    let guard = |value: Option<&str>| {
        Some(Guard {
            key: key.clone(),
            expected: value.map(|value| Bytes::copy_from_slice(value.as_bytes())),
        })
    };
    one.apply(batch(guard(None), vec![set(&key, "1")]))
        .await
        .unwrap();
    assert!(
        one.0
            .guards
            .begin(&guard(Some("1")).unwrap())
            .seen_at
            .is_some()
    );
    one.apply(batch(guard(Some("1")), vec![set(&key, "2")]))
        .await
        .unwrap();
    two.apply(batch(guard(Some("2")), vec![set(&key, "3")]))
        .await
        .unwrap();
    let result = one
        .apply(batch(guard(Some("2")), vec![set(&key, "4")]))
        .await;
    assert_eq!(result, Err(ApplyError::Conflict));
    let view = one.view(Consistency::Linearizable).await.unwrap();
    assert_eq!(view.get(&key).await.unwrap().unwrap(), "3");
    one.apply(batch(guard(Some("3")), vec![set(&key, "5")]))
        .await
        .unwrap();
}

/// Returns a batch that changes a key from one value to another.
fn change(key: &Bytes, from: &'static str, to: &str) -> Batch {
    let guard = Guard {
        key: key.clone(),
        expected: Some(from.into()),
    };
    batch(Some(guard), vec![set(key, to)])
}

/// FoundationDB may throttle a commit for a long time, during which the cluster may be restored.
#[tokio::test]
async fn cached_guard_expires_while_the_commit_is_throttled() {
    let Some(cluster) = Cluster::get("fdb old guards") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "old-guards", "state").await;
    let first = batch(None, vec![set(&key, "1")]);
    store.apply(first).await.unwrap();
    store.apply(change(&key, "1", "2")).await.unwrap();
    let next = change(&key, "2", "3");
    let writing = store.0.guards.begin(next.guard.as_ref().unwrap());
    let known = writing.seen_at;
    assert!(known.is_some());
    store.0.guards.age(TRANSACTION_TIMEOUT);
    let held_up = store
        .0
        .commit(Mode::Direct, &next, known, Packing::Plain)
        .await;
    assert_eq!(held_up, Err(ApplyError::Conflict));
}

/// After a restore, a commit at a version cached before it never conflicts, whatever the guard key
/// holds.
#[tokio::test]
async fn writer_detects_a_restored_cluster() {
    /// About 15 minutes' worth of versions.
    const AHEAD: i64 = 1_000_000_000;
    let Some(cluster) = Cluster::get("fdb put back") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "put-back", "state").await;
    let first = batch(None, vec![set(&key, "1")]);
    store.apply(first).await.unwrap();
    store.apply(change(&key, "1", "2")).await.unwrap();
    let version = store.newest_version().unwrap() + AHEAD;
    store.0.guards.seen(&key, &Some("2".into()), version);
    let written = store.apply(change(&key, "2", "3")).await;
    assert_eq!(written, Err(ApplyError::InstanceRestored));
}

/// A commit requests a read version even if it needs none, because quotas and priorities apply to
/// those requests.
#[tokio::test]
async fn commits_at_a_cached_version_are_throttled() {
    let Some(cluster) = Cluster::get("fdb admission") else {
        return;
    };
    // A commit requests a version for the next one, and the first also requests its own.
    for (batch_priority, bytes, requests) in [(true, 1, 21), (false, 70_000, 21), (false, 1, 3)] {
        let options = Options {
            cluster_file: Some(cluster.file()),
            batch_priority,
            ..Options::default()
        };
        let store = Fdb::open(&options).await.unwrap();
        assert_eq!(requested_versions(&store, bytes).await, requests);
    }
}

/// Returns the number of read versions that 20 commits of `bytes` request.
async fn requested_versions(store: &Fdb, bytes: usize) -> usize {
    const WRITES: usize = 20;
    let key = key(
        store,
        &format!("admission-{}", rand::random::<u32>()),
        "state",
    )
    .await;
    let mut expected = None;
    for number in 0..=WRITES {
        let value = number.to_string() + &" ".repeat(bytes);
        let guard = Guard {
            key: key.clone(),
            expected,
        };
        let written = batch(Some(guard), vec![set(&key, &value)]);
        store.apply(written).await.unwrap();
        expected = Some(Bytes::from(value));
        if number == 0 {
            store.costs().take();
        }
    }
    let calls = store.costs().take();
    let reads = calls
        .iter()
        .filter(|it| matches!(it, call_counter::Call::Get(_)));
    assert_eq!(reads.count(), 0);
    let asked = calls
        .iter()
        .filter(|it| matches!(it, call_counter::Call::Begin));
    asked.count()
}

/// A cancelled batch must not remain marked as in flight.
#[tokio::test]
async fn cancelled_batch_is_not_in_flight() {
    let Some(cluster) = Cluster::get("fdb batches given up") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "given-up", "state").await;
    let guard = Guard {
        key: key.clone(),
        expected: None,
    };
    let write = store.apply(batch(Some(guard), vec![set(&key, "1")]));
    assert_eq!(write.now_or_never(), None);
    assert!(store.0.guards.writing(&key, i64::MAX).is_none());
}

/// A write acknowledged by another server is visible to the next linearizable view, and to
/// serializable views once that server's version is known.
#[tokio::test]
async fn linearizable_views_are_fresh() {
    let Some(cluster) = Cluster::get("fdb views") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "views", "a").await;
    for round in 0..50 {
        let value = round.to_string();
        one.apply(batch(None, vec![set(&key, &value)]))
            .await
            .unwrap();
        let view = two.view(Consistency::Linearizable).await.unwrap();
        assert_eq!(view.get(&key).await.unwrap().unwrap(), value);
        let own = one.view(Consistency::Serializable).await.unwrap();
        assert_eq!(own.get(&key).await.unwrap().unwrap(), value);

        let value = format!("{round} again");
        one.apply(batch(None, vec![set(&key, &value)]))
            .await
            .unwrap();
        two.note_version(one.newest_version().unwrap());
        let view = two.view(Consistency::Serializable).await.unwrap();
        assert_eq!(view.get(&key).await.unwrap().unwrap(), value);
    }
}

/// A view reports expiry after FoundationDB's five seconds, and also after its transaction times
/// out.
#[tokio::test]
async fn views_expire() {
    let Some(cluster) = Cluster::get("fdb expiry") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "expiry", "a").await;
    let (read, left) = tokio::join!(
        store.view(Consistency::Linearizable),
        store.view(Consistency::Linearizable),
    );
    let (read, left) = (read.unwrap(), left.unwrap());
    let limit = PageLimit { items: 1, bytes: 1 };
    let scan = async |view: &FdbView| view.scan(b"", &key, limit, Direction::Forward).await;
    // Only time expires a version, and it takes longer on a busy cluster.
    let begin = Instant::now();
    while scan(&read).await.is_ok() {
        assert!(begin.elapsed() < 2 * TRANSACTION_TIMEOUT);
        tokio::time::sleep(Duration::from_millis(500)).await;
        let write = batch(None, vec![set(&key, "1")]);
        store.apply(write).await.unwrap();
    }
    tokio::time::sleep(TRANSACTION_TIMEOUT).await;
    for view in [read, left] {
        assert_eq!(scan(&view).await, Err(StoreError::ViewExpired));
        assert_eq!(view.get(&key).await, Err(StoreError::ViewExpired));
    }
}

/// An open store retries while the database is locked. Only opening the store fails.
#[tokio::test]
async fn locked_database_is_retried() {
    const LOCK: &[u8] = b"\xff/dbLocked";
    let Some(cluster) = Cluster::own("fdb lock") else {
        return;
    };
    let store = Fdb::of(&cluster).await;
    let key = key(&store, "lock", "a").await;
    let lock = async |is_locked: bool| {
        let transaction = store.0.connection.database().create_trx().unwrap();
        for option in [
            TransactionOption::AccessSystemKeys,
            TransactionOption::LockAware,
        ] {
            transaction.set_option(option).unwrap();
        }
        match is_locked {
            true => transaction.set(LOCK, &[b'1'; 26]),
            false => transaction.clear(LOCK),
        }
        transaction.commit().await.unwrap();
    };
    lock(true).await;
    let late = Options {
        cluster_file: Some(cluster.file()),
        ..Options::default()
    };
    let message = open_error(late).await;
    assert!(message.contains("is locked"), "{message}");
    let (view, look, ()) = tokio::join!(
        store.view(Consistency::Linearizable),
        store.view_and_get(&key),
        lock(false)
    );
    assert!(view.is_ok() && look.is_ok());
}

/// FoundationDB resets a transaction's options for a retry.
#[tokio::test]
async fn retried_transaction_keeps_its_options() {
    let Some(cluster) = Cluster::get("fdb options") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "options", "a").await;
    let transaction = store.0.transaction(Mode::Direct).unwrap();
    let conflict = FdbError::from_code(1020);
    let again = store.0.retry(Mode::Direct, transaction.on_error(conflict));
    let transaction = again.await.unwrap();
    transaction.set(&key, b"1");
    assert!(transaction.get(&key, false).await.unwrap().is_none());
}

/// The rejection of an overlong tag shows that the tag reaches FoundationDB.
#[tokio::test]
async fn transactions_use_the_configured_tag_and_priority() {
    let Some(cluster) = Cluster::get("fdb tags") else {
        return;
    };
    let key = key(&Fdb::of(cluster).await, "tags", "a").await;
    let write = async |tag: &str| {
        let options = Options {
            cluster_file: Some(cluster.file()),
            tag: Some(tag.to_owned()),
            batch_priority: true,
            ..Options::default()
        };
        let store = Fdb::open(&options).await.unwrap();
        store.apply(batch(None, vec![set(&key, "1")])).await
    };
    assert_eq!(write("kvtool").await, Ok(()));
    let refused = write(&"t".repeat(256)).await;
    assert!(matches!(refused, Err(ApplyError::Fatal(_))), "{refused:?}");
}

/// Each write by another server fires the watch. Polling alone would take at least twice as long.
#[tokio::test]
async fn other_servers_wake_waiters() {
    const ROUNDS: u32 = 20;
    let Some(cluster) = Cluster::get("fdb notices") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "notices", "a").await;
    // The first read of the key counts as a change.
    one.changed(&key).await;
    let rounds = async {
        for round in 0..ROUNDS {
            let woken = one.changed(&key);
            two.apply(batch(None, vec![set(&key, &round.to_string())]))
                .await
                .unwrap();
            woken.await;
        }
    };
    tokio::time::timeout(ROUNDS * watches::POLL_INTERVAL / 2, rounds)
        .await
        .unwrap();
}

/// Only keys that can be guards get write conflict ranges.
#[tokio::test]
async fn bulk_keys_cause_no_conflicts() {
    let Some(cluster) = Cluster::get("fdb conflicts") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let guard = key(&store, "conflicts", "mark").await;
    for (name, conflicts) in [("c", false), ("h", false), ("k", false), ("w", true)] {
        let key = key(&store, "conflicts", name).await;
        let ops = [set(&key, "1"), Op::Clear(key.clone())];
        for (op, packing) in ops
            .into_iter()
            .flat_map(|op| [(op.clone(), Packing::Plain), (op, Packing::Packed)])
        {
            let other = store.0.connection.database().create_trx().unwrap();
            other.get(&key, false).await.unwrap();
            other.set(b"elsewhere", name.as_bytes());
            let expected = store.view(Consistency::Linearizable).await.unwrap();
            let guard = Guard {
                key: guard.clone(),
                expected: expected.get(&guard).await.unwrap(),
            };
            let ops = vec![op];
            let batch = batch(Some(guard), ops);
            store.apply_with(batch, packing).await.unwrap();
            assert_eq!(other.commit().await.is_err(), conflicts, "{name}");
        }
    }
}

/// A batch with an injected fault is packed like any other.
#[tokio::test]
async fn batches_with_forced_outcomes_are_packed() {
    let Some(cluster) = Cluster::get("fdb packing with faults") else {
        return;
    };
    let fdb = Fdb::of(cluster).await;
    let guard = key(&fdb, "forced", "guard").await;
    let appended = [
        key(&fdb, "forced", "h000000000001").await,
        key(&fdb, "forced", "h000000000002").await,
    ];
    let faulty = Faulty::new(Store::Fdb(fdb.clone()), 0, Rates::default());
    faulty.script([Some(Fault::UnknownApplied)]);
    let store = Store::Faulty(faulty);
    let ops: Vec<_> = appended.iter().map(|key| set(key, "1")).collect();
    fdb.costs().take();
    let guarded = Some(Guard {
        key: guard,
        expected: None,
    });
    let applied = store.apply_with(batch(guarded, ops), Packing::Packed).await;
    assert_eq!(applied, Err(ApplyError::Unknown));
    for call in fdb.costs().take() {
        if let call_counter::Call::Write(records) = call {
            assert!(records.len() <= 1, "{records:?}");
        }
    }
    let view = fdb.view(Consistency::Linearizable).await.unwrap();
    let found = view.get_many(&appended).await.unwrap();
    assert_eq!(found, vec![Some(Bytes::from("1")); 2]);
}

/// `changed_elsewhere` reports other servers' writes, but not the server's own.
#[tokio::test]
async fn changed_elsewhere_ignores_own_writes() {
    const ROUNDS: u32 = 20;
    let Some(cluster) = Cluster::get("fdb own notices") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "own", "a").await;
    one.changed_elsewhere(&key).await;
    let mut expected = None;
    let mut reported = 0;
    for round in 0..ROUNDS {
        for (server, by) in [(&one, "own"), (&one, "own again"), (&two, "other")] {
            let changed = one.changed(&key);
            let elsewhere = one.changed_elsewhere(&key);
            let value = Bytes::from(format!("{round} {by}"));
            let guard = Guard {
                key: key.clone(),
                expected: expected.replace(value.clone()),
            };
            let ops = vec![Op::Set(key.clone(), value)];
            server.apply(batch(Some(guard), ops)).await.unwrap();
            let wait = async {
                match by {
                    "other" => elsewhere.await,
                    _ => {
                        changed.await;
                        reported += u32::from(elsewhere.now_or_never().is_some());
                    }
                }
            };
            tokio::time::timeout(Duration::from_secs(10), wait)
                .await
                .unwrap();
        }
    }
    // A watch can occasionally fire before this process learns that its commit succeeded.
    assert!(reported < ROUNDS / 4, "{reported} own writes were reported");
}

/// One of two servers is the leader. When it resigns, the other takes over in a later term.
#[tokio::test]
async fn servers_elect_one_leader() {
    let Some(cluster) = Cluster::get("fdb election") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "election", "leader").await;
    let mut first = one.leadership(&key, 1);
    let led = *first
        .wait_for(|leadership| leadership.leads())
        .await
        .unwrap();
    assert_eq!(led.leader, Some(1));
    let mut second = two.leadership(&key, 2);
    let follows = *second
        .wait_for(|leadership| leadership.leader.is_some())
        .await
        .unwrap();
    assert_eq!(
        (follows.is_leader, follows.leader, follows.term),
        (false, Some(1), led.term)
    );
    one.close().await.unwrap();
    let leads = *second
        .wait_for(|leadership| leadership.leads())
        .await
        .unwrap();
    assert_eq!(leads.leader, Some(2));
    assert!(leads.term > led.term);
}

/// In a copied cluster, the record names the original's leader and never changes.
#[tokio::test]
async fn leader_is_not_heard_until_its_record_changes() {
    let Some(cluster) = Cluster::get("fdb election in a copy") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    let key = key(&store, "copy", "leader").await;
    let (term, leader, beat) = (7_u64, 1_u64, 100_u64);
    let record = [term, leader, beat].map(u64::to_be_bytes).concat();
    let copied = batch(None, vec![Op::Set(key.clone(), record.into())]);
    store.apply(copied).await.unwrap();
    let mut leadership = store.leadership(&key, 2);
    let observed = leadership.wait_for(|leadership| leadership.term == term);
    let observed = *observed.await.unwrap();
    assert_eq!((observed.leader, observed.is_heard), (Some(leader), false));
    // A heartbeat shows that the leader belongs to this cluster after all.
    let record = [term, leader, beat + 1].map(u64::to_be_bytes).concat();
    let beat = batch(None, vec![Op::Set(key, record.into())]);
    store.apply(beat).await.unwrap();
    let heard = leadership.wait_for(|leadership| leadership.is_heard);
    assert_eq!(heard.await.unwrap().leader, Some(leader));
}

/// A server that drops its receiver gives up leadership to another.
#[tokio::test]
async fn dropping_the_receiver_resigns_leadership() {
    let Some(cluster) = Cluster::get("fdb election without interest") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "interest", "leader").await;
    let leads = |leadership: &Leadership| leadership.leads();
    let mut first = one.leadership(&key, 1);
    first.wait_for(leads).await.unwrap();
    let mut second = two.leadership(&key, 2);
    drop(first);
    second.wait_for(leads).await.unwrap();
    // The server can rejoin the election.
    let mut first = one.leadership(&key, 1);
    drop(second);
    first.wait_for(leads).await.unwrap();
}

/// A leader that is killed and restarted regains leadership before another server would take over.
#[tokio::test]
async fn restarted_leader_is_reelected_quickly() {
    let Some(cluster) = Cluster::get("fdb election after a kill") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "return", "leader").await;
    let leads = |leadership: &Leadership| leadership.leads();
    let led = *one.leadership(&key, 1).wait_for(leads).await.unwrap();
    drop(one);
    let begin = Instant::now();
    let again = *two.leadership(&key, 1).wait_for(leads).await.unwrap();
    let took = begin.elapsed();
    assert!(again.term > led.term);
    assert!(took < Duration::from_secs(3), "{took:?}");
}

/// Returns the error message of an open that must fail.
async fn open_error(options: Options) -> String {
    let begin = Instant::now();
    let error = Fdb::open(&options).await.map(|_| ()).unwrap_err();
    assert!(begin.elapsed() < 2 * OPEN_TIMEOUT, "{error}");
    error.to_string()
}

#[tokio::test]
async fn invalid_cluster_settings_give_clear_errors() {
    let Some(cluster) = Cluster::get("fdb refusals") else {
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, text).unwrap();
        Options {
            cluster_file: Some(path),
            ..Options::default()
        }
    };
    let missing = Options {
        cluster_file: Some("/nowhere/fdb.cluster".into()),
        ..Options::default()
    };
    let message = open_error(missing).await;
    assert!(
        message.starts_with("/nowhere/fdb.cluster cannot be read"),
        "{message}"
    );
    let message = open_error(file("words", "these are words\n")).await;
    assert!(
        message.contains("words is not a valid cluster file"),
        "{message}"
    );
    // Port 9 is the discard service, so nothing responds there.
    let message = open_error(file("dead", "test:test@127.0.0.1:9\n")).await;
    assert!(message.contains("did not respond within 5 s"), "{message}");
    let garbage = Options {
        connection_string: Some("these are words".into()),
        ..Options::default()
    };
    let message = open_error(garbage).await;
    assert!(
        message.starts_with("the connection string is not of the form"),
        "{message}"
    );
    let connection_string = std::fs::read_to_string(cluster.file()).ok();
    let options = Options {
        connection_string,
        ..Options::default()
    };
    Fdb::open(&options)
        .await
        .unwrap()
        .view(Consistency::Linearizable)
        .await
        .unwrap();
}

/// Instances live in the directory layer, so they do not affect other directories of the cluster.
#[tokio::test]
async fn instances_are_directories() {
    let Some(cluster) = Cluster::get("fdb directories") else {
        return;
    };
    let store = Store::Fdb(Fdb::of(cluster).await);
    let one = store.instance_prefix("directories-1").await.unwrap();
    let Store::Fdb(fdb) = &store else {
        unreachable!()
    };
    let transaction = fdb.0.transaction(Mode::Buffered).unwrap();
    let path = ["kvtool".to_owned(), "directories-1".to_owned()];
    let opened = DirectoryLayer::default()
        .open(&transaction, &path, None)
        .await;
    assert_eq!(opened.unwrap().bytes().unwrap(), one);
    let root = ["kvtool".to_owned()];
    let names = DirectoryLayer::default().list(&transaction, &root).await;
    assert!(names.unwrap().contains(&"directories-1".to_owned()));
    let mut made = vec![("directories-1".to_owned(), one)];
    // Create more than `OPENED_AT_ONCE`.
    for name in ["directories-2", "directories-3", "directories-4"] {
        let prefix = store.instance_prefix(name).await.unwrap();
        made.push((name.to_owned(), prefix));
    }
    let listed = store.instances().await.unwrap();
    for (name, prefix) in made {
        assert_eq!(store.find_instance(&name).await, Ok(Some(prefix.clone())));
        assert!(listed.contains(&(name, prefix)));
    }
    assert_eq!(store.find_instance("directories-5").await, Ok(None));
}

#[tokio::test]
async fn look_up_notices_a_replaced_instance_or_parent() {
    let Some(cluster) = Cluster::own("fdb look-ups") else {
        return;
    };
    let store = Fdb::of(&cluster).await;
    let other = Fdb::of(&cluster).await;
    let root = ["kvtool".to_owned()];
    let directories = DirectoryLayer::default();
    for (round, layer) in ["", "", "partition"].into_iter().enumerate() {
        let transaction = other.0.transaction(Mode::Buffered).unwrap();
        if round > 0 {
            // The old parent keeps its instance.
            let aside = [round.to_string()];
            directories
                .move_to(&transaction, &root, &aside)
                .await
                .unwrap();
        }
        let made = directories.create(&transaction, &root, None, Some(layer.as_bytes()));
        made.await.unwrap();
        transaction.commit().await.unwrap();
        for removes in [true, false] {
            assert_eq!(store.find_instance("one").await, Ok(None));
            let prefix = Some(other.instance_prefix("one").await.unwrap());
            assert_eq!(store.find_instance("one").await.unwrap(), prefix);
            let transaction = store.0.transaction(Mode::Buffered).unwrap();
            let plain = store.0.plain_prefix_of(&transaction, "one").await.unwrap();
            assert_eq!(plain, prefix.filter(|_| layer.is_empty()));
            if removes {
                assert_eq!(other.remove_instance("one").await, Ok(true));
            }
        }
    }
}

/// An administrator may have made the parent directory of the instances a partition.
#[tokio::test]
async fn instance_in_a_partition_is_writable_until_deleted() {
    let Some(cluster) = Cluster::get("fdb partition") else {
        return;
    };
    let store = Fdb::of(cluster).await;
    // These are the subspaces that the directory layer uses in a partition with this prefix.
    let partition = DirectoryLayer::new(
        Subspace::from_bytes(b"partition\xfe"),
        Subspace::from_bytes(b"partition"),
        false,
    );
    let path = ["instance".to_owned()];
    let transaction = store.0.transaction(Mode::Buffered).unwrap();
    let made = partition.create(&transaction, &path, None, None).await;
    let prefix = Bytes::copy_from_slice(made.unwrap().bytes().unwrap());
    transaction.commit().await.unwrap();
    store.0.prefixes.add(&prefix);
    let key: Bytes = [&prefix, b"state".as_slice()].concat().into();
    let write = || store.apply(batch(None, vec![set(&key, "1")]));
    assert_eq!(write().await, Ok(()));
    let transaction = store.0.transaction(Mode::Buffered).unwrap();
    partition.remove(&transaction, &path).await.unwrap();
    transaction.commit().await.unwrap();
    assert_eq!(write().await, Err(ApplyError::InstanceDeleted));
}

/// An instance can be deleted while a server writes to it, and the writer notices.
#[tokio::test]
async fn deleting_an_instance_stops_its_writer() {
    let Some(cluster) = Cluster::get("fdb deletion") else {
        return;
    };
    let (one, two) = (Fdb::of(cluster).await, Fdb::of(cluster).await);
    let key = key(&one, "busy", "mark").await;
    let write = async |number: u32| {
        let value = |number: u32| number.to_string();
        let guard = Guard {
            key: key.clone(),
            expected: (number > 0).then(|| value(number).into()),
        };
        let ops = vec![set(&key, &value(number + 1))];
        one.apply(batch(Some(guard), ops)).await
    };
    // Without this conflict, neither side would notice a batch committed just before the removal in
    // the same version.
    let removal = two.0.transaction(Mode::Buffered).unwrap();
    assert!(two.0.remove(&removal, "busy").await.unwrap().is_some());
    write(0).await.unwrap();
    assert!(removal.commit().await.is_err());

    let writer = async {
        let mut number = 1;
        loop {
            match write(number).await {
                Ok(()) => number += 1,
                Err(error) => return error,
            }
        }
    };
    let both = async { tokio::join!(writer, two.remove_instance("busy")) };
    let both = tokio::time::timeout(Duration::from_secs(10), both).await;
    assert_eq!(both.unwrap(), (ApplyError::Conflict, Ok(true)));
    // The writer cannot recreate the keys either, with or without a guard.
    assert_eq!(write(0).await, Err(ApplyError::InstanceDeleted));
    let unguarded = one.apply(batch(None, vec![set(&key, "1")])).await;
    assert_eq!(unguarded, Err(ApplyError::InstanceDeleted));
    let view = two.view(Consistency::Linearizable).await.unwrap();
    assert_eq!(view.get(&key).await, Ok(None));
}

/// While the cluster is frozen, no call hangs, an in-flight commit has an unknown outcome, and no
/// leader is reported.
#[tokio::test]
async fn frozen_cluster_times_out_and_recovers() {
    let Some(cluster) = Cluster::own("fdb frozen") else {
        return;
    };
    let store = Fdb::of(&cluster).await;
    let key = key(&store, "frozen", "a").await;
    store
        .apply(batch(None, vec![set(&key, "1")]))
        .await
        .unwrap();
    let late = store.view(Consistency::Serializable).await.unwrap();
    let other = Fdb::of(&cluster).await;
    let record = [&key, b"leader".as_slice()].concat().into();
    let mut leaderships = [store.leadership(&record, 1), other.leadership(&record, 2)];
    for leadership in &mut leaderships {
        let known = leadership.wait_for(|leadership| leadership.leader.is_some());
        known.await.unwrap();
    }
    let guarded = |value| {
        let guard = Guard {
            key: key.clone(),
            expected: Some("1".into()),
        };
        batch(Some(guard), vec![set(&key, value)])
    };
    // After two commits, the guard is cached and the next commit is already admitted, so it needs
    // no read.
    for _ in 0..2 {
        store.apply(guarded("1")).await.unwrap();
    }
    cluster.signal("STOP");
    let begin = Instant::now();
    let (written, view, read) = tokio::join!(
        store.apply(guarded("2")),
        store.view(Consistency::Linearizable),
        late.get(&key),
    );
    let unavailable = |error: StoreError| matches!(error, StoreError::Unavailable(_));
    assert_eq!(written, Err(ApplyError::Unknown));
    assert!(view.err().is_some_and(unavailable));
    assert!(read.err().is_some_and(unavailable));
    for leadership in &mut leaderships {
        let unknown = leadership.wait_for(|now| !now.is_leader && now.leader.is_none());
        let unknown = tokio::time::timeout(TRANSACTION_TIMEOUT, unknown).await;
        unknown.unwrap().unwrap();
    }
    assert!(begin.elapsed() < 2 * TRANSACTION_TIMEOUT);
    cluster.signal("CONT");
    let view = loop {
        match store.view(Consistency::Linearizable).await {
            Ok(view) => break view,
            Err(error) => assert!(unavailable(error)),
        }
    };
    let value = view.get(&key).await.unwrap().unwrap();
    assert!(value == "1" || value == "2", "{value:?}");
    for leadership in &mut leaderships {
        let known = leadership.wait_for(|leadership| leadership.leader.is_some());
        known.await.unwrap();
    }
}
