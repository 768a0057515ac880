//! Tests of moves, cancellations, and the operations that plan them.

use super::{Network, assert_no_leftovers, put, with_groups};
use crate::pb::etcdserverpb::TxnRequest;
use crate::pb::etcdserverpb::request_op::Request;
use crate::shard::backend::delete;
use crate::shard::layout::{data_range, fence_key, fence_range};
use crate::shard::lock::ChangeLock;
use crate::shard::snapshot::{Restore, Save, ServiceRestore};
use crate::shard::{Configuration, Error, Identity, PAIR_BYTES_MAX, Write, WriteRequest};
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Writes `count` keys in one batch, and returns them.
async fn fill(network: &Network, count: usize, size: fn(usize) -> usize) -> BTreeMap<Bytes, Bytes> {
    let pair = |number: usize| {
        (
            Bytes::from(format!("{number:05}")),
            Bytes::from("v".repeat(size(number))),
        )
    };
    let pairs: BTreeMap<_, _> = (0..count).map(pair).collect();
    network
        .router()
        .write(Write::Put(pairs.clone()))
        .await
        .unwrap();
    pairs
}

/// Starts a move as a process would that then dies, and returns its configuration.
async fn order_move(network: &Network, to: &str) -> Configuration {
    let router = network.router();
    let known = router.master().load(None).await.unwrap();
    let next = known.configuration.moved(1, to).unwrap();
    let ordered = router.master().store(&known, next).await.unwrap();
    ordered.unwrap().configuration
}

#[tokio::test]
async fn source_stops_for_a_few_requests_and_is_cleaned_later() {
    let network = with_groups(1).await;
    fill(&network, 5000, |_| 1).await;
    *network.log.lock() = Some(Vec::new());
    network.operator().relocate(1, "b").await.unwrap();
    let log = network.log.lock().take().unwrap();
    let stops = |txn: &TxnRequest| {
        txn.success.iter().any(|op| {
            matches!(&op.request, Some(Request::RequestDeleteRange(it)) if it.key == fence_key(1))
        })
    };
    let after_stop = log.len() - log.iter().position(stops).unwrap();
    assert!(after_stop <= 8, "{after_stop} requests");
    assert_eq!(network.names("a", data_range(b"", None)).await.len(), 5000);
    assert_no_leftovers(&network).await;
    assert_eq!(network.names("b", data_range(b"", None)).await.len(), 5000);
}

/// Covers the replay of the history, and both comparisons that replace a compacted history.
#[tokio::test]
async fn puts_and_deletes_during_a_move_arrive() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    let mut expected = fill(&network, 2500, |_| 1).await;
    let mut random = StdRng::seed_from_u64(1);
    for (compactions, to) in [(0, "b"), (1, "a"), (2, "c")] {
        *network.compactions.lock() = compactions;
        let has_moved = AtomicBool::new(false);
        let moving = async {
            operator.relocate(1, to).await.unwrap();
            has_moved.store(true, Ordering::Relaxed);
        };
        let writing = async {
            let mut writes = 0;
            while !has_moved.load(Ordering::Relaxed) {
                let key = Bytes::from(format!("{:05}", random.random_range(0..2600)));
                if random.random_ratio(1, 2) {
                    expected.remove(&key);
                    router.write(Write::Remove(key)).await.unwrap();
                } else {
                    let value = Bytes::from(format!("{to}{writes}"));
                    expected.insert(key.clone(), value.clone());
                    router
                        .write(Write::Put([(key, value)].into()))
                        .await
                        .unwrap();
                }
                writes += 1;
            }
            writes
        };
        let ((), writes) = tokio::join!(moving, writing);
        assert!(writes > 5, "{writes} writes");
        assert_eq!(*network.compactions.lock(), 0);
        let found = router.scan(Bytes::new(), None, usize::MAX).await.unwrap();
        assert!(BTreeMap::from_iter(found.pairs) == expected, "move to {to}");
    }
}

#[tokio::test(start_paused = true)]
async fn move_does_not_read_the_values_of_other_partitions() {
    const NEIGHBOR_BYTES: usize = 100_000;
    for lacks_progress in [false, true] {
        let network = with_groups(1).await;
        let (router, operator) = (network.router(), network.operator());
        network
            .lacks_progress
            .store(lacks_progress, Ordering::Relaxed);
        operator.split(b"m").await.unwrap();

        // Both partitions are written between any two requests of the move.
        let mut moving = std::pin::pin!(async { operator.relocate(1, "b").await.unwrap() });
        let mut expected = String::new();
        while network.run_for(1, &mut moving).await {
            let large = Bytes::from("v".repeat(NEIGHBOR_BYTES));
            let write = Write::Put([("z".into(), large)].into());
            router.write(write).await.unwrap();

            let fences = network.names("a", fence_range()).await;
            if fences.contains(&fence_key(1)) {
                let append = Write::Append("k".into(), "x".into());
                router.write(append).await.unwrap();
                expected.push('x');
            }
        }

        assert_eq!(router.get(b"k").await.unwrap().unwrap(), expected);
        let watched = network.watched_bytes.load(Ordering::Relaxed);
        assert_eq!(watched > NEIGHBOR_BYTES, lacks_progress, "{watched} bytes");
    }
}

#[tokio::test]
async fn group_that_is_down_blocks_nothing() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    let there = network.close("b");
    operator.relocate(1, "b").await.unwrap_err();
    assert_eq!(operator.configuration(None).await.unwrap().change, None);

    // The destination fails after the move has started.
    order_move(&network, "b").await;
    assert!(matches!(operator.split(b"m").await, Err(Error::Busy(_))));
    operator.cancel().await.unwrap();
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "value");
    let idle = operator.cancel().await;
    assert!(matches!(idle, Err(Error::Refused(_))), "{idle:?}");
    network.open("b", there);

    // The source fails after it has given up its fence.
    let known = order_move(&network, "b").await;
    let source = router.group(&known, "a").unwrap();
    let mut lock = ChangeLock::take(&known, source, known.number)
        .await
        .unwrap();
    let stop = delete(&fence_key(1), &Bytes::new());
    lock.write(vec![stop]).await.unwrap();
    let there = network.close("a");
    operator.cancel().await.unwrap();
    assert_eq!(operator.configuration(None).await.unwrap().change, None);
    network.open("a", there);
    assert_no_leftovers(&network).await;
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "value");
}

#[tokio::test]
async fn change_that_a_group_rejects_is_rolled_back() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    let assert_rolled_back = async |result: Result<(), Error>| {
        let error = result.unwrap_err();
        assert!(error.is_full() && error.to_string().contains("rolled back"));
        assert_eq!(operator.configuration(None).await.unwrap().change, None);
        assert_eq!(router.get(b"k").await.unwrap().unwrap(), "value");
    };
    for full in ["a", "b"] {
        *network.full.lock() = [full.to_owned()].into();
        assert_rolled_back(operator.relocate(1, "b").await).await;
        order_move(&network, "b").await;
        assert_rolled_back(operator.resume().await.map(drop)).await;
    }
    *network.full.lock() = ["a".to_owned()].into();
    assert_rolled_back(operator.split(b"m").await).await;
    network.full.lock().clear();
    operator.relocate(1, "b").await.unwrap();
    assert_no_leftovers(&network).await;
}

#[tokio::test]
async fn group_without_a_fence_has_a_problem() {
    let network = with_groups(1).await;
    let router = network.router();
    let known = order_move(&network, "b").await;
    assert!(router.problems(&known).await.is_empty());
    let source = router.group(&known, "a").unwrap();
    let lock = ChangeLock::take(&known, source, known.number).await;
    let stop = delete(&fence_key(1), &Bytes::new());
    lock.unwrap().write(vec![stop]).await.unwrap();
    let problems = router.problems(&known).await;
    assert!(problems.len() == 1 && problems["a"].contains("kvtool shard resume"));
    // The check notices that the configuration which it was given is outdated.
    network.operator().resume().await.unwrap();
    assert!(router.problems(&known).await.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_keeps_old_large_values_and_stops_when_it_is_canceled() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    // Earlier releases stored values above the limit.
    let large = "v".repeat(PAIR_BYTES_MAX);
    let mut request = WriteRequest::new(put(&large), Identity::Automatic);
    router.apply(request.clone()).await.unwrap_err();
    request.is_limited = false;
    router.apply(request).await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file");
    let save = Save::prepare(&operator, 1, &path, "file".to_owned()).await;
    save.unwrap().run(drop).await.unwrap();
    router.write(put("small")).await.unwrap();

    let restore = Restore::prepare(&operator, path, "file".to_owned(), false).await;
    let cancel = |_| {
        let handle = tokio::runtime::Handle::current();
        tokio::task::block_in_place(|| handle.block_on(operator.cancel())).unwrap();
    };
    let error = restore.unwrap().run(cancel).await.unwrap_err();
    assert!(error.to_string().contains("was canceled"), "{error}");
    assert!(router.get(b"k").await.unwrap().unwrap() == large);
}

async fn restore_sample(network: &Network) {
    let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/shard/format-1-service");
    let operator = network.operator();
    let restore = ServiceRestore::prepare(&operator, &sample, true)
        .await
        .unwrap();
    let record = restore.begin().await.unwrap();
    restore.arrange_partitions().await.unwrap();
    restore.run(&record, |_| {}).await.unwrap();
}

#[tokio::test]
async fn killed_restore_of_a_service_is_listed_and_can_be_repeated() {
    let mut unfinished_changes = 0;
    for requests in (0..).step_by(3) {
        let network = with_groups(1).await;
        let operator = network.operator();
        let before = operator.configuration(None).await.unwrap();
        if !network.run_for(requests, restore_sample(&network)).await {
            break;
        }

        let known = operator.configuration(None).await.unwrap();
        let restores = operator.unfinished_restores().await.unwrap();
        assert!(known == before || restores.len() == 1, "after {requests}");
        unfinished_changes += usize::from(known.change.is_some());

        restore_sample(&network).await;
        assert!(operator.unfinished_restores().await.unwrap().is_empty());
        assert_eq!(
            network.router().get(b"melon").await.unwrap().unwrap(),
            "new"
        );
    }
    assert!(unfinished_changes > 0);
}

#[tokio::test]
async fn canceled_move_is_cleaned_from_its_destination() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    let known = order_move(&network, "b").await;
    let copied = crate::shard::transfer::move_partition(&router, &known, known.number, (1, "b"));
    copied.await.unwrap();
    operator.cancel().await.unwrap();
    assert_no_leftovers(&network).await;
    assert_eq!(router.get(b"k").await.unwrap().unwrap(), "value");
}

#[tokio::test]
async fn balancing_evens_out_bytes_with_one_move_per_group() {
    let network = with_groups(1).await;
    let operator = network.operator();
    fill(&network, 900, |number| if number < 100 { 1000 } else { 50 }).await;
    let steps = async || {
        let plan = operator.balance_as_far_as_possible(|_, _| {}).await;
        plan.unwrap().steps.len()
    };
    assert_eq!(steps().await, 2);
    let known = operator.configuration(None).await.unwrap();
    let usages = operator.usages(&known, false).await;
    let mean = (100 * 1005 + 800 * 55) / 3;
    assert_eq!(usages.len(), 3);
    assert_eq!(usages.iter().map(|it| it.unwrap().keys).sum::<u64>(), 900);
    for (group, usage) in ["a", "b", "c"].into_iter().zip(usages) {
        assert_eq!(known.load(group), 1);
        assert!(usage.unwrap().bytes.abs_diff(mean) < 1100, "{usage:?}");
    }
    assert_eq!(steps().await, 0);
}

#[tokio::test]
async fn partitions_are_added_and_removed_without_losing_keys() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    let add = async |id: Option<u64>, start: &str, end: &str| {
        let end = (!end.is_empty()).then_some(end.as_bytes());
        operator.add_partition(id, start.as_bytes(), end).await
    };
    // The next configuration would give this ID to the partition after the range.
    let id = operator.configuration(None).await.unwrap().number + 1;
    assert_eq!(add(Some(id), "j", "l").await, Ok(id));
    assert_eq!(add(Some(70), "", "c").await, Ok(70));
    let before = operator.configuration(None).await.unwrap();
    let starts: Vec<_> = before
        .partitions
        .iter()
        .map(|it| it.start.clone())
        .collect();
    assert_eq!(starts, ["", "c", "j", "l"]);
    for (id, start, end, problem) in [
        (None, "k", "m", "overlaps partitions"),
        (None, "k", "", "overlaps partitions"),
        (None, "j", "l", "already has this range"),
        (None, "q", "p", "range is empty"),
        (Some(70), "p", "q", "is in use"),
    ] {
        let error = add(id, start, end).await.unwrap_err().to_string();
        assert!(error.contains(problem), "{error}");
    }
    assert_eq!(operator.configuration(None).await.unwrap(), before);
    operator.relocate(id, "b").await.unwrap();
    let heir = before.partitions[1].id;
    for removed in [id, 70, before.partitions[3].id] {
        operator.remove_partition(removed).await.unwrap();
        assert_eq!(router.get(b"k").await.unwrap().unwrap(), "value");
    }
    let only = operator.remove_partition(heir).await;
    assert!(matches!(only, Err(Error::Refused(_))), "{only:?}");
    assert_no_leftovers(&network).await;
}
