//! Tests that pages, hot keys, listings and the master's history cost no more than they need to.

use super::{Network, put, with_groups};
use crate::pb::kvtool::data::v1::Position;
use crate::shard::backend::with_values;
use crate::shard::layout::data_range;
use crate::shard::page::PAGE_BYTES_MAX;
use crate::shard::pipeline::Pipeline;
use crate::shard::{
    ClientId, Configuration, DataError, DataPlane, Error, Identity, RequestId, Write, WriteRequest,
};
use bytes::Bytes;
use futures_util::future::{join, join_all};
use std::collections::BTreeMap;

fn count_requests(network: &Network) {
    *network.log.lock() = Some(Vec::new());
}

fn requests(network: &Network) -> usize {
    network.log.lock().take().unwrap().len()
}

fn append(word: &str, identity: Identity) -> WriteRequest {
    WriteRequest::new(Write::Append("k".into(), word.to_owned().into()), identity)
}

async fn value(network: &Network) -> String {
    let value = network.router().get(b"k").await.unwrap().unwrap();
    String::from_utf8(value.to_vec()).unwrap()
}

#[tokio::test]
async fn page_ends_early_if_its_values_are_large() {
    let network = with_groups(1).await;
    let node = network.node("a", "a");
    for number in 0..20 {
        let pair = (format!("{number:02}").into(), vec![0_u8; 1_000_000].into());
        node.write(Write::Put([pair].into())).await.unwrap();
    }

    let (start, end) = data_range(b"", None);
    let group = node.home_group().unwrap();
    let page = group.read(with_values(&start, &end, 1000)).await.unwrap();
    assert!(page.more && page.header.is_some());
    assert!((1..=PAGE_BYTES_MAX / 1_000_000).contains(&page.kvs.len()));
}

#[tokio::test]
async fn appends_to_one_key_share_transactions_and_keep_their_order() {
    for pipeline in ["stages: []", "stages: [timestamp]"] {
        let network = with_groups(1).await;
        let plane = DataPlane::new(network.router(), serde_yaml::from_str(pipeline).unwrap());
        plane.write(append("", Identity::Automatic)).await.unwrap();

        count_requests(&network);
        let words = Vec::from_iter((0..100).map(|number| format!("{number} ")));
        let writes = words
            .iter()
            .map(|word| plane.write(append(word, Identity::Automatic)));
        let outcomes = join_all(writes).await;
        let sent = requests(&network);
        assert!(sent < 50, "{sent} requests");

        assert_eq!(value(&network).await, words.concat());
        for (index, outcome) in outcomes.into_iter().enumerate() {
            assert_eq!(outcome.unwrap().value.unwrap(), words[..=index].concat());
        }
    }
}

#[tokio::test]
async fn change_log_opens_with_one_request_unless_its_partition_has_moved() {
    let network = with_groups(1).await;
    let router = network.router();
    router.write(put("value")).await.unwrap();
    let now = Position {
        partition: 1,
        ..Position::default()
    };

    count_requests(&network);
    let before = router.changes(now).await.unwrap().position();
    assert_eq!(requests(&network), 1);

    network.operator().relocate(1, "b").await.unwrap();
    let after = router.changes(now).await.unwrap().position();
    assert!(after.since > before.since);
}

#[tokio::test]
async fn bad_append_fails_alone() {
    let network = with_groups(1).await;
    let plane = DataPlane::new(network.router(), Pipeline::default());
    let once = || Identity::Key("once".into());
    let too_large = "x".repeat(2 << 20);
    let requests = [
        append("a", Identity::Automatic),
        append("b", once()),
        append(&too_large, Identity::Automatic),
        append("c", Identity::Unrecorded),
        append("b", once()),
        append("d", Identity::Automatic),
    ];
    let results = join_all(requests.map(|request| plane.write(request))).await;

    let failed = Vec::from_iter(results.iter().map(Result::is_err));
    assert_eq!(failed, [false, false, true, false, false, false]);
    assert!(results[4].as_ref().unwrap().is_duplicate);
    assert_eq!(value(&network).await, "abcd");
}

/// Appends numbered words, and sends each one twice.
async fn append_twice(plane: &DataPlane<Network>, name: usize) {
    let client = ClientId::register();
    for number in 1..=8 {
        let id = RequestId {
            client,
            number,
            acknowledged: 0,
        };
        let request = append(&format!("{name}.{number} "), Identity::Numbered(id));
        let results = join(plane.write(request.clone()), plane.write(request)).await;
        let results: [Result<_, DataError>; 2] = results.into();
        assert!(results.iter().all(Result::is_ok), "{results:?}");
    }
}

#[tokio::test]
async fn queued_appends_apply_once_despite_faults_moves_and_other_servers() {
    let seed = crate::support::seed::or(1);
    println!("KVTOOL_TEST_SEED={seed}");
    let network = with_groups(seed).await;
    network.set_faults(15);
    let planes = [(); 2].map(|()| DataPlane::new(network.router(), Pipeline::default()));

    let clients = join_all((0..12).map(|name| append_twice(&planes[name % 2], name)));
    let moves = async {
        for group in ["b", "c", "a"] {
            network.operator().relocate(1, group).await.unwrap();
        }
    };
    join(clients, moves).await;

    network.set_faults(0);
    let value = value(&network).await;
    for name in 0..12 {
        let prefix = format!("{name}.");
        let numbers = value
            .split(' ')
            .filter_map(|word| word.strip_prefix(&prefix));
        assert_eq!(String::from_iter(numbers), "12345678", "{value}");
    }
}

#[tokio::test]
async fn small_partitions_are_measured_together() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    let mut pairs = BTreeMap::new();
    for partition in 0..40 {
        for number in 0..partition {
            pairs.insert(
                format!("{partition:02}/{number:02}").into(),
                Bytes::from("value"),
            );
        }
    }
    router.write(Write::Put(pairs)).await.unwrap();
    for partition in 1..40 {
        let start = format!("{partition:02}");
        operator.split(start.as_bytes()).await.unwrap();
    }
    // The old group still has the keys of this partition, and must not count them.
    let moved = operator.configuration(None).await.unwrap().partitions[20].id;
    operator.relocate(moved, "b").await.unwrap();

    let known = operator.configuration(None).await.unwrap();
    count_requests(&network);
    let usages = operator.usages(&known, false).await;
    let sent = requests(&network);
    assert!(sent < 30, "{sent} requests");
    for (keys, usage) in (0..).zip(usages) {
        let usage = usage.unwrap();
        assert_eq!((usage.keys, usage.bytes), (keys, 10 * keys));
    }
}

#[tokio::test]
async fn old_configurations_are_deleted_unless_they_are_needed() {
    let network = with_groups(1).await;
    let (router, operator) = (network.router(), network.operator());
    router.write(put("value")).await.unwrap();
    operator.leave("c").await.unwrap();

    // A move is canceled after it has written its fence, and nobody cleans its destination.
    let stored = router.master().load(None).await.unwrap();
    let moving = stored.configuration.moved(1, "b").unwrap();
    router
        .master()
        .store(&stored, moving.clone())
        .await
        .unwrap();
    let copying = crate::shard::transfer::move_partition(&router, &moving, moving.number, (1, "b"));
    copying.await.unwrap();
    operator.cancel().await.unwrap();

    // The long key makes each configuration as large as that of 1,000 partitions.
    operator.split(&[b'm'; 33_000]).await.unwrap();
    let now = Position {
        partition: 1,
        ..Default::default()
    };
    let first = router.changes(now).await.unwrap().next().await.unwrap();
    let position = first.unwrap().position.unwrap();
    for _ in 0..110 {
        operator.run_change(Configuration::next).await.unwrap();
    }

    let history = (
        Bytes::from("kvtool/shard/configurations/"),
        Bytes::from("kvtool/shard/configurations0"),
    );
    assert_eq!(network.names("master", history).await.len(), 101 + 2);

    let node = crate::shard::Operator::new(network.node("c", "c"));
    let registered = node.register(&["c".to_owned()], Vec::new()).await;
    assert_eq!(registered, Err(Error::NoSuchGroup("c".to_owned())));

    operator.clean().await.unwrap();
    assert!(network.names("b", data_range(b"", None)).await.is_empty());

    operator.merge(1).await.unwrap();
    let mut reader = router.changes(position).await.unwrap();
    let mut successors = Vec::new();
    while let Some(response) = reader.next().await.unwrap() {
        successors = response.next;
    }
    assert_eq!(successors.len(), 1);
}
