//! Tests of the estimates of sizes, and of a follower against real keyspaces. Its decisions have a
//! simulation of their own.

use super::{Network, assert_no_leftovers, with_groups};
use crate::pb::etcdserverpb::request_op::Request;
use crate::shard::layout::{Range, data_key};
use crate::shard::{BalanceEvent, Error, Pace, Unfinished, Write};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// Stores `count` keys, and returns the size of the keys and values.
async fn fill(network: &Network, count: usize, size: impl Fn(usize) -> usize) -> u64 {
    let router = network.router();
    let mut bytes = 0;
    for first in (0..count).step_by(500) {
        let mut pairs = BTreeMap::new();
        for number in first..count.min(first + 500) {
            bytes += 5 + size(number) as u64;
            let value = Bytes::from(vec![b'v'; size(number)]);
            pairs.insert(Bytes::from(format!("{number:05}")), value);
        }
        router.write(Write::Put(pairs)).await.unwrap();
    }
    bytes
}

fn pace() -> Pace {
    Pace {
        gap_bytes_min: 0,
        ..Pace::default()
    }
}

/// Runs a new follower until it has nothing to do, and returns its events.
async fn follow_until_idle(network: &Network) -> Vec<BalanceEvent> {
    let stop = Notify::new();
    let mut events = Vec::new();
    let report = |event: BalanceEvent| {
        if !matches!(event, BalanceEvent::Step(_) | BalanceEvent::Resuming) {
            stop.notify_one();
        }
        events.push(event);
    };

    let (operator, pace) = (network.operator(), pace());
    let following = operator.follow(&pace, stop.notified(), report);
    timeout(Duration::from_secs(3600), following).await.unwrap();
    events
}

/// In tests, sampling starts at a 1,024th of the usual size, so 1,500 bytes are the largest value.
#[tokio::test]
async fn estimates_are_close_in_any_order_of_sizes() {
    const KEYS: usize = 12_000;
    let orders: [fn(usize) -> usize; 5] = [
        |number| if number < 9000 { 60 } else { 1000 },
        |number| if number < 3000 { 1000 } else { 60 },
        |number| if number % 4 == 0 { 1000 } else { 60 },
        |number| number / 20,
        // Half of the bytes are in a few values near the end, which no early sample hints at.
        |number| {
            if number > 8000 && number % 8 == 3 {
                1500
            } else {
                60
            }
        },
    ];

    for (index, size) in orders.into_iter().enumerate() {
        let network = with_groups(1).await;
        let bytes = fill(&network, KEYS, size).await;
        let operator = network.operator();
        let known = operator.configuration(None).await.unwrap();

        let usage = operator.usages(&known, false).await[0].unwrap();
        assert!(
            usage.is_estimate && usage.keys == KEYS as u64,
            "{index}: {usage:?}"
        );
        let error = usage.bytes.abs_diff(bytes);
        assert!(100 * error <= 15 * bytes, "{index}: {usage:?}, not {bytes}");

        let exact = operator.usages(&known, true).await[0].unwrap();
        assert_eq!((exact.bytes, exact.is_estimate), (bytes, false));
    }
}

#[tokio::test(start_paused = true)]
async fn follower_reads_no_keys_of_an_idle_service_again() {
    let network = with_groups(1).await;
    fill(&network, 300, |_| 100).await;
    network.operator().balance().await.unwrap();

    let count_reads_in_a_minute = async || {
        *network.log.lock() = Some(Vec::new());
        sleep(Duration::from_secs(60)).await;
        let requests = network.log.lock().take().unwrap();
        let operations = requests.into_iter().flat_map(|request| request.success);
        let reads = operations.filter(|operation| {
            matches!(&operation.request, Some(Request::RequestRange(read))
                if read.key.starts_with(&data_key(b"")))
        });
        reads.count()
    };
    let observe = async {
        assert!(count_reads_in_a_minute().await > 0);
        assert_eq!(count_reads_in_a_minute().await, 0);
    };
    network.operator().follow(&pace(), observe, drop).await;
}

#[tokio::test(start_paused = true)]
async fn follower_finishes_what_a_killed_one_has_left() {
    let mut resumed = 0;
    for count in (0..).step_by(11) {
        let network = with_groups(1).await;
        fill(&network, 90, |_| 100).await;
        if !network.run_for(count, follow_until_idle(&network)).await {
            break;
        }

        let mut events = follow_until_idle(&network).await;
        assert_eq!(
            events.pop(),
            Some(BalanceEvent::Even),
            "{count}: {events:?}"
        );
        resumed += usize::from(events.contains(&BalanceEvent::Resuming));
        assert_no_leftovers(&network).await;
        let known = network.operator().configuration(None).await.unwrap();
        assert_eq!(known.partitions.len(), 3, "{count}: {known:?}");
    }
    assert!(resumed > 0);
}

#[tokio::test(start_paused = true)]
async fn follower_leaves_a_restore_and_an_operators_change_alone() {
    let network = with_groups(1).await;
    let router = network.router();
    fill(&network, 90, |_| 100).await;
    let assert_waits = async |text: &str| {
        let events = follow_until_idle(&network).await;
        let is_waiting =
            matches!(&events[..], [BalanceEvent::Waiting { reason }] if reason.contains(text));
        assert!(is_waiting, "{events:?}");
    };

    let restore = Unfinished::begin(&router, 0, Range::default(), "saved").await;
    assert_waits("restoring all partitions").await;
    assert!(network.operator().balance().await.is_err());
    restore.unwrap().remove(&router).await.unwrap();

    let stored = router.master().load(None).await.unwrap();
    let moving = stored.configuration.moved(1, "b").unwrap();
    router.master().store(&stored, moving).await.unwrap();
    assert_waits("moving partition 1 to b").await;
}

#[tokio::test(start_paused = true)]
async fn two_groups_leave_at_once_without_filling_each_other() {
    let network = with_groups(1).await;
    fill(&network, 90, |_| 100).await;
    network.operator().balance().await.unwrap();

    let leave = async |name: &str| {
        // The command also repeats this while another change is in progress.
        while let Err(error) = network.operator().leave(name).await {
            assert!(matches!(error, Error::Busy(_)), "{error}");
        }
    };
    tokio::join!(leave("a"), leave("b"));
    let known = network.operator().configuration(None).await.unwrap();
    assert_eq!(Vec::from_iter(known.groups.keys()), ["c"]);
}
