//! Tests of reads and writes during splits, merges and moves, with interrupted operators and lost
//! or delayed messages.

mod balancing;
mod costs;
mod data;
mod markers;
mod mistakes;
mod moves;
mod network;
mod outages;

use super::layout::{change_key, data_key, data_range, fence_range};
use super::*;
use crate::mvcc::{Instance, Options};
use crate::pb::etcdserverpb::TxnRequest;
use crate::store::Store;
use crate::store::memory::Memory;
use bytes::Bytes;
use network::Network;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

const GROUPS: [&str; 3] = ["a", "b", "c"];
const KEYS: [&str; 4] = ["", "k", "m", "z"];

/// Appends words to random keys and reads them. Returns each key, word and whether the append was
/// acknowledged.
async fn work(
    router: Router<Network>,
    client: usize,
    seed: u64,
) -> Vec<(&'static str, String, bool)> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut read: HashMap<&str, Bytes> = HashMap::new();
    let mut written = Vec::new();
    for number in 0..150 {
        let key = KEYS[random.random_range(0..KEYS.len())];
        if random.random_ratio(1, 3) {
            let value = router.get(key.as_bytes()).await.unwrap();
            let value = value.unwrap_or_default();
            // A value that was read once must stay a prefix of all later values.
            let before = read.insert(key, value.clone()).unwrap_or_default();
            assert!(value.starts_with(&before), "{before:?} became {value:?}");
            continue;
        }
        let word = format!("{client}.{number} ");
        let write = Write::Append(key.into(), word.clone().into());
        let is_done = match router.write(write).await {
            Ok(()) => true,
            Err(Error::Unknown { .. }) => false,
            Err(error) => panic!("{error}"),
        };
        written.push((key, word, is_done));
    }
    router.close().await;
    written
}

/// Makes random changes to the partition assignment, abandoning some midway.
async fn shuffle(operator: Operator<Network>, seed: u64) {
    let mut random = StdRng::seed_from_u64(seed);
    loop {
        let known = operator.configuration(None).await.unwrap();
        let id = known.partitions[random.random_range(0..known.partitions.len())].id;
        let group = GROUPS[random.random_range(0..GROUPS.len())];
        let at = [random.random_range(b'a'..=b'z')];
        let timeout = Duration::from_millis(random.random_range(1..60));
        let change = async {
            match random.random_range(0..9) {
                0 => operator.split(&at).await,
                1 => operator.merge(id).await,
                2 => operator.resume().await.map(drop),
                3 => operator.place(id, group).await,
                4 => operator.cancel().await,
                5 => operator.join(group, vec![group.to_owned()], false).await,
                6 => operator.clean().await,
                _ => operator.relocate(id, group).await,
            }
        };
        match tokio::time::timeout(timeout, change).await {
            Err(_)
            | Ok(
                Ok(())
                | Err(
                    Error::Busy(_)
                    | Error::Refused(_)
                    | Error::Overtaken
                    | Error::Ahead(_)
                    | Error::NoSuchPartition(_),
                ),
            ) => {}
            Ok(Err(error)) => panic!("{error}"),
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

async fn with_groups(seed: u64) -> Network {
    let network = Network::new(seed).await;
    for group in GROUPS {
        let operator = network.operator();
        operator
            .join(group, vec![group.to_owned()], false)
            .await
            .unwrap();
    }
    network
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_apply_exactly_once_while_partitions_move() {
    let seed = crate::support::seed::or(1);
    println!("KVTOOL_TEST_SEED={seed}");
    let network = with_groups(seed).await;
    network.set_faults(20);
    let shuffling =
        [1, 2].map(|it| crate::runtime::task::spawn(shuffle(network.operator(), seed ^ it)));
    let clients = [0, 1, 2, 3].map(|client| {
        // Each pair of clients shares a session.
        let router = network.router();
        let work = |part: usize| {
            work(
                router.clone(),
                2 * client + part,
                seed ^ (part as u64 + 10 * client as u64),
            )
        };
        crate::runtime::task::spawn(futures_util::future::join(work(0), work(1)))
    });
    let mut written = Vec::new();
    for client in clients {
        let (one, other) = client.await.unwrap();
        written.extend(one.into_iter().chain(other));
    }
    for task in shuffling {
        task.abort();
        assert!(task.await.is_err_and(|error| error.is_cancelled()));
    }
    network.set_faults(0);
    // Wait for delayed requests to arrive.
    tokio::time::sleep(Duration::from_millis(100)).await;
    network.operator().resume().await.unwrap();

    let mut values = HashMap::new();
    for key in KEYS {
        let value = network.router().get(key.as_bytes()).await.unwrap();
        values.insert(
            key,
            String::from_utf8(value.unwrap_or_default().to_vec()).unwrap(),
        );
    }
    for (key, word, is_done) in written {
        let value = format!(" {}", values[key]);
        let times = value.matches(&format!(" {word}")).count();
        assert!(
            times == 1 || times == 0 && !is_done,
            "{word}: {times} times"
        );
    }
    assert_no_leftovers(&network).await;
}

/// Cleans up, and asserts that no group holds keys or fences of a partition that it does not own.
async fn assert_no_leftovers(network: &Network) {
    // The first pass may only complete a cancellation.
    for _ in 0..2 {
        network.operator().clean().await.unwrap();
    }
    let known = network.operator().configuration(None).await.unwrap();
    assert_eq!(known.change, None);
    for group in GROUPS {
        let fences = network.names(group, fence_range()).await;
        assert_eq!(fences.len(), known.load(group), "{group}: {fences:?}");
        for key in network.names(group, data_range(b"", None)).await {
            let key = &key[data_key(b"").len()..];
            assert_eq!(known.partition_of(key).unwrap().group, group);
        }
    }
}

#[tokio::test]
async fn move_transfers_all_keys_and_leaves_none() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    let pairs = |range: std::ops::Range<u32>, value: &str| {
        let pair = |number| (format!("{number:05}").into(), Bytes::from(value.to_owned()));
        Write::Put(BTreeMap::from_iter(range.map(pair)))
    };
    for first in (0..3000).step_by(100) {
        let value = "v".repeat(first as usize * 3);
        router
            .write(pairs(first..first + 100, &value))
            .await
            .unwrap();
    }
    operator.split(b"01500").await.unwrap();
    operator.relocate(1, "b").await.unwrap();
    assert_no_leftovers(&network).await;
    let refused = router.write(pairs(1450..1550, "")).await;
    assert_eq!(refused, Err(Error::SeveralPartitions));
    router.write(Write::Remove("01600".into())).await.unwrap();
    for (key, length) in [
        ("00000", Some(0)),
        ("01499", Some(4200)),
        ("02999", Some(8700)),
        ("01600", None),
    ] {
        let value = router.get(key.as_bytes()).await.unwrap();
        assert_eq!(value.map(|value| value.len()), length, "{key}");
    }

    for group in ["a", "b"] {
        operator.leave(group).await.unwrap();
    }
    assert!(matches!(operator.leave("c").await, Err(Error::Refused(_))));
    let known = operator.configuration(None).await.unwrap();
    assert_eq!((known.groups.len(), known.load("c")), (1, 2));
    let first = known.partitions[0].id;
    operator.merge(first).await.unwrap();
    assert_no_leftovers(&network).await;
    assert_eq!(network.names("c", data_range(b"", None)).await.len(), 2999);
    // Join rejects a keyspace that is already a group, and a different keyspace for an existing
    // group.
    let joined = operator.join("a", vec!["c".to_owned()], false).await;
    let message = joined.unwrap_err().to_string();
    assert!(
        message.contains("already group c") && !message.contains("delete"),
        "{message}"
    );
    let joined = operator.join("c", vec!["a".to_owned()], false).await;
    assert!(matches!(joined, Err(Error::Refused(_))), "{joined:?}");
    operator
        .join("a", vec!["a".to_owned()], false)
        .await
        .unwrap();
    // A group without partitions may switch keyspaces. Once it owns one, its old keyspace is
    // outdated.
    operator
        .join("a", vec!["b".to_owned()], false)
        .await
        .unwrap();
    operator.relocate(first, "a").await.unwrap();
    let joined = operator.join("a", vec!["a".to_owned()], false).await;
    assert!(matches!(joined, Err(Error::Refused(_))), "{joined:?}");
    // The router detects that the new keyspace does not know its session.
    router.write(Write::Remove("00001".into())).await.unwrap();
    assert_eq!(router.get(b"00001").await, Ok(None));
    let first = operator.configuration(Some(2)).await.unwrap();
    assert_eq!(first.groups.len(), 1);
    let missing = operator.configuration(Some(99)).await;
    assert_eq!(missing, Err(Error::NoSuchConfiguration(99)));
}

#[tokio::test]
async fn superseded_operator_changes_nothing() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("old")).await.unwrap();
    // One process starts a move and is suspended. Another finishes it and makes further changes.
    let known = router.master().load(None).await.unwrap();
    let next = known.configuration.moved(1, "b").unwrap();
    let ordered = router.master().store(&known, next).await.unwrap();
    operator.resume().await.unwrap();
    operator.relocate(1, "a").await.unwrap();
    router.write(put("new")).await.unwrap();
    operator.finish(ordered.unwrap()).await.unwrap();
    assert_no_leftovers(&network).await;
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "new");
}

fn put(value: &str) -> Write {
    Write::Put([("k".into(), value.to_owned().into())].into())
}

#[tokio::test]
async fn keys_can_be_deleted_from_a_full_group() {
    let network = with_groups(1).await;
    let router = network.router();
    router.write(put("value")).await.unwrap();
    network.full.lock().insert("a".to_owned());
    let refused = router.write(put("new")).await.unwrap_err();
    assert!(refused.is_full(), "{refused}");
    network.set_faults(3);
    router.write(Write::Remove("k".into())).await.unwrap();
    // A router that never wrote to the group has no lease there.
    let other = network.router();
    other.write(Write::Remove("k".into())).await.unwrap();
    network.set_faults(0);
    assert_eq!(other.get(b"k").await, Ok(None));
}

/// Otherwise writes made since the backup would become invisible, and the next move would delete
/// them.
#[tokio::test]
async fn restored_configuration_is_detected() {
    let network = with_groups(1).await;
    let router = network.router();
    let old = router.master().load(None).await.unwrap();
    network.operator().relocate(1, "b").await.unwrap();
    router.write(put("new")).await.unwrap();
    // Simulate restoring the master from a backup.
    let newest = router.master().load(None).await.unwrap();
    let put_back = router.master().store(&newest, old.configuration);
    put_back.await.unwrap().unwrap();
    assert_eq!(router.check().await, Err(Error::PutBack));
    let joined = network.operator().join("a", vec!["a".into()], false).await;
    assert!(matches!(joined, Err(Error::Ahead(_))), "{joined:?}");
    // Cleaning must spare the only copy, also once the numbers have caught up.
    for _ in 0..4 {
        network.operator().clean().await.unwrap();
        let newest = router.master().load(None).await.unwrap();
        let next = newest.configuration.next().unwrap();
        router.master().store(&newest, next).await.unwrap();
    }
    assert_eq!(network.names("b", data_range(b"", None)).await.len(), 1);
}

/// Lost keys must not be reported as absent.
#[tokio::test]
async fn group_with_lost_data_is_not_treated_as_empty() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    network.close("a");
    let store = Store::Memory(Memory::new());
    let opened = Instance::open(store, "a", Options::default()).await;
    network.open("a", opened.unwrap());
    let urls = || vec!["a".to_owned()];
    let refuses = |refused| matches!(refused, Err(Error::Refused(_)));
    for error in [
        operator.relocate(1, "b").await.unwrap_err(),
        router.get(b"k").await.unwrap_err(),
        router.write(put("new")).await.unwrap_err(),
    ] {
        assert!(error.to_string().contains("join a a --force"), "{error}");
    }
    assert!(refuses(operator.join("a", urls(), false).await));
    operator.join("a", urls(), true).await.unwrap();
    assert_eq!(router.get(b"k").await, Ok(None));
    operator.relocate(1, "b").await.unwrap();
    assert_no_leftovers(&network).await;
}

/// A restore rewinds the source's revisions, so they no longer show what was copied.
#[tokio::test]
async fn move_restarts_after_its_source_is_restored() {
    let network = with_groups(1).await;
    let router = network.router();
    let known = router.master().load(None).await.unwrap();
    let next = known.configuration.moved(1, "b").unwrap();
    let number = next.number;
    router.master().store(&known, next).await.unwrap();
    // Simulate a partial copy made at a revision that the source has not reached again.
    let record = lock::Record {
        number,
        process: 1,
        revision: 1_000_000,
    };
    let copied = TxnRequest {
        success: vec![
            backend::put(&change_key(), record.text().unwrap(), 0),
            backend::put(&data_key(b"k"), "old", 0),
        ],
        ..TxnRequest::default()
    };
    let to = network.beside(&["b".to_owned()]).unwrap();
    to.txn(copied).await.unwrap();
    router.write(put("new")).await.unwrap();
    network.operator().resume().await.unwrap();
    assert_no_leftovers(&network).await;
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "new");
}

/// A forced join writes its record to a keyspace before it stores a configuration there.
#[tokio::test(start_paused = true)]
async fn outdated_move_is_not_completed_in_a_keyspace_that_was_claimed_since() {
    let network = with_groups(1).await;
    let router = network.router();
    let stored = router.master().load(None).await.unwrap();
    let outdated = stored.configuration.moved(1, "b").unwrap();

    let claim = lock::Record {
        number: outdated.number + 1,
        process: 1,
        revision: 0,
    };
    let writes = vec![backend::put(&change_key(), claim.text().unwrap(), 0)];
    let source = network.beside(&["a".to_owned()]).unwrap();
    source.txn(backend::when(Vec::new(), writes)).await.unwrap();

    let outcome = router.decide_to_complete(&outdated).await;
    assert!(matches!(outcome, Err(Error::Ahead(_))));
}

/// Both planes use the same partition IDs and configuration numbers.
#[tokio::test]
async fn planes_cannot_read_each_others_keys() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("own")).await.unwrap();
    operator.leave("a").await.unwrap();
    let store = Store::Memory(Memory::new());
    let master = Instance::open(store, "other", Options::default()).await;
    network.open("other", master.unwrap());
    let other = Router::new(network.beside(&["other".to_owned()]).unwrap());
    let joined = Operator::new(other.clone());
    joined.join("a", vec!["a".into()], false).await.unwrap();
    assert_eq!(other.get(b"k").await, Ok(None));
    other.write(put("other")).await.unwrap();
    // This router still has the configuration in which the group belonged to its plane.
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "own");
}

#[test]
fn batches_are_limited_by_count_and_size() {
    let sizes =
        |items: &[usize], most| -> Vec<Vec<usize>> { batches(items.to_vec(), most, |size| *size) };
    assert!(sizes(&[], 2).is_empty());
    assert_eq!(sizes(&[1, 1, 1], 2), [vec![1, 1], vec![1]]);
    let large = 900 << 10;
    assert_eq!(
        sizes(&[large, large, 1, 2 << 20, 1], 9),
        [vec![large], vec![large, 1], vec![2 << 20], vec![1]]
    );
}
