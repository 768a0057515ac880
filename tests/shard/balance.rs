//! `kvtool shard balance`, once and with `--follow`, and the sizes that `shard leave` ends with.

use super::toolkit::{Service, assert_fails, report};
use crate::support;
use crate::support::cluster::Cluster;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::wait::eventually;
use kvtool::pb::kvtool::data::v1::Pair;
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::BTreeMap;

const KEYS: usize = 600;
const VALUE_BYTES: usize = 9995;
/// The size of all keys and values that `fill` stores.
const BYTES: u64 = KEYS as u64 * 10_000;

fn key(number: usize) -> String {
    format!("k/{number:03}")
}

/// Returns a value. A group would compress repeated bytes, which then take none of its quota.
fn random_letters(count: usize) -> Vec<u8> {
    let mut value = vec![0_u8; count];
    rand::fill(&mut value[..]);
    value.iter_mut().for_each(|byte| *byte = b'a' + *byte % 26);
    value
}

/// Starts a service with 6 MB in its first group.
async fn filled(groups: &[&str]) -> Service {
    filled_with(groups, KEYS, VALUE_BYTES).await
}

async fn filled_with(groups: &[&str], keys: usize, value_bytes: usize) -> Service {
    let service = Service::start(groups).await;
    let client = service.client();
    for first in (0..keys).step_by(50) {
        let pair = |number| Pair {
            key: key(number).into(),
            value: random_letters(value_bytes).into(),
        };
        client
            .upsert((first..first + 50).map(pair).collect())
            .await
            .unwrap();
    }
    service
}

/// Returns the bytes of each group, or `None` while a partition cannot be measured.
fn sizes(service: &Service) -> Option<BTreeMap<String, u64>> {
    let listed = service.plane.changed(&["list"]);
    let names = listed["groups"].as_object().unwrap().keys();
    let mut sizes = BTreeMap::from_iter(names.map(|name| (name.clone(), 0)));
    for partition in listed["partitions"].as_array().unwrap() {
        *sizes.get_mut(partition["group"].as_str()?)? += partition["bytes"].as_u64()?;
    }
    Some(sizes)
}

/// Returns whether the groups differ by at most `gap_bytes`.
fn is_even(service: &Service, gap_bytes: u64) -> bool {
    sizes(service).is_some_and(|sizes| {
        sizes.values().max().unwrap() - sizes.values().min().unwrap() <= gap_bytes
    })
}

fn start_follower(service: &Service, flags: &[&str]) -> Server {
    let mut command = support::kvtool();
    command.args(["shard", "balance", "--follow", "--interval=200ms"]);
    command.args(["--endpoints", &service.plane.0]).args(flags);
    // It listens nowhere, so the address is never used.
    Server::run(command, ([127, 0, 0, 1], 0).into())
}

#[track_caller]
fn expect_line(follower: &Server, text: &str) {
    assert!(follower.wait_for_log(text), "{}", follower.log());
}

#[tokio::test]
async fn balance_does_what_its_dry_run_prints_and_later_merges_its_own_splits() {
    let service = filled(&["a", "b", "c"]).await;
    let plane = &service.plane;
    plane.done(&["split", &key(10)]);
    let layout = service.layout();

    let table = plane.done(&["balance", "--dry-run"]);
    assert!(
        table.contains("the keys from k/400 on (1.9 MiB) from a to c"),
        "{table}"
    );
    let plan = plane.changed(&["balance", "--dry-run"]);
    assert_eq!(plan["bytes_before"], json!({"a": BYTES, "b": 0, "c": 0}));
    assert_eq!(service.layout(), layout);

    assert_eq!(plane.changed(&["balance"])["balance"], plan);
    assert_eq!(json!(sizes(&service)), plan["bytes_after"]);
    assert!(is_even(&service, BYTES / 30));
    assert_eq!(service.contents().await.len(), KEYS);

    let number = plane.changed(&["list"])["number"].clone();
    assert!(plane.done(&["balance"]).contains("the groups are even"));
    assert_eq!(plane.changed(&["list"])["number"], number);

    service.client().remove_prefix("k/").await.unwrap();
    plane.done(&["balance"]);
    let starts = |layout: Vec<Value>| Vec::from_iter(layout.into_iter().map(|row| row[1].clone()));
    assert_eq!(starts(service.layout()), starts(layout));
}

#[tokio::test]
async fn group_that_leaves_is_divided_among_the_others() {
    let service = filled(&["a", "b", "c"]).await;
    service.plane.done(&["leave", "a"]);
    assert!(is_even(&service, BYTES / 20), "{:?}", sizes(&service));
}

#[tokio::test]
async fn balance_stops_before_the_quota_of_a_group() {
    let service = filled(&["a"]).await;
    let disk = tempfile::tempdir().unwrap();
    let quota = ["--quota-backend-bytes", "2000000"];
    let small = Server::start(&Program::Kvtool, disk.path(), &quota);
    service.plane.done(&["join", "b", &small.endpoint()]);

    let problem = "group b has too little room";
    assert_fails(&service.run(&["shard", "balance", "--dry-run"]), 4, problem);
    assert_fails(&service.run(&["shard", "leave", "a"]), 4, problem);
    let listed = report(&service.run(&["shard", "list", "-o", "json"]));
    assert_eq!(listed["problems"], Value::Null);
}

#[tokio::test]
async fn balance_stops_before_foundationdb_is_full() {
    let Some(cluster) = Cluster::in_memory("a group that fills FoundationDB", "115MiB") else {
        return;
    };
    // FoundationDB has room for about 8 MB, and the new group's share is 12 MB.
    let service = filled_with(&["a"], 4 * KEYS, VALUE_BYTES).await;
    let group = Server::spawn_on(&cluster, "b", "b", free_port());
    assert!(group.ready(), "{}", group.log());
    service.plane.done(&["join", "b", &group.endpoint()]);

    // A new cluster needs some seconds for its first figures.
    eventually("the refusal of the dry run", async || {
        let (done, output) = service.plane.run(&["balance", "--dry-run"]);
        !done && output.contains("group b has too little room")
    })
    .await;
}

#[tokio::test]
async fn group_leaves_for_one_that_its_atomic_partition_nearly_fills_by_half() {
    let service = filled(&["a"]).await;
    service.plane.done(&["add-partition", "k/", "k0"]);
    let disk = tempfile::tempdir().unwrap();
    let quota = ["--quota-backend-bytes", &(BYTES / 45 * 100).to_string()];
    let other = Server::start(&Program::Kvtool, disk.path(), &quota);
    service.plane.done(&["join", "b", &other.endpoint()]);

    service.plane.done(&["leave", "a"]);
    assert_eq!(sizes(&service), Some([("b".to_owned(), BYTES)].into()));
}

#[tokio::test]
async fn group_does_not_leave_for_an_etcd_whose_pages_would_exceed_its_quota() {
    let Some(etcd) = Etcd::find() else {
        return support::skip("a group that leaves for etcd", "no etcd to be a group");
    };
    // These 6.3 MB take about 12 MB in etcd.
    let service = filled_with(&["a"], 3000, 2100).await;
    service.plane.done(&["add-partition", "k/", "k0"]);
    let disk = tempfile::tempdir().unwrap();
    let quota = ["--quota-backend-bytes", "9000000"];
    let other = Server::start(&Program::Etcd(etcd), disk.path(), &quota);
    service.plane.done(&["join", "b", &other.endpoint()]);

    let left = service.run(&["shard", "leave", "a"]);
    assert_fails(&left, 4, "group b has too little room");
    assert_eq!(sizes(&service).unwrap()["b"], 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_followers_fill_new_groups_under_appends_and_give_way_to_a_leave() {
    let mut service = filled(&["a"]).await;
    let client = service.client();
    let flags = ["--max-move=1MiB", "-o", "json"];
    let mut followers = [
        start_follower(&service, &flags),
        start_follower(&service, &flags),
    ];
    expect_line(&followers[0], "the groups are even");

    let is_done = Cell::new(false);
    let appending = async {
        let mut count = 0;
        while !is_done.get() {
            client.append(key(count * 37 % KEYS), "!").await.unwrap();
            count += 1;
            tokio::time::sleep(support::wait::POLL_INTERVAL).await;
        }
        count
    };
    let growing = async {
        service.add_group("b").await;
        service.add_group("c").await;
        eventually("the groups are even", async || is_even(&service, 1 << 20)).await;
        is_done.set(true);
    };
    let (appends, ()) = tokio::join!(appending, growing);

    service.plane.done(&["leave", "b"]);
    service.nodes.remove("b");
    assert!(is_even(&service, 1 << 20), "{:?}", sizes(&service));
    let values = service.contents().await.into_values();
    assert_eq!(
        values
            .map(|value| value.matches('!').count())
            .sum::<usize>(),
        appends
    );

    for follower in &mut followers {
        assert!(follower.terminate().success(), "{}", follower.log());
        for line in follower.log().lines() {
            let event: Value = serde_json::from_str(line).unwrap();
            assert!(event["bytes"].as_u64().unwrap_or(0) < 1_100_000, "{line}");
        }
    }
}

#[tokio::test]
async fn follower_keeps_an_operators_move_and_waits_for_a_group_that_is_down() {
    let mut service = filled(&["a", "b"]).await;
    service.plane.done(&["move", "1", "b"]);
    let layout = service.layout();
    let follower = start_follower(&service, &[]);
    expect_line(
        &follower,
        "the keys that b could give to a have recently come from there",
    );
    assert_eq!(service.layout(), layout);

    // An operator who asks for it gets the keys moved back.
    service.plane.done(&["balance"]);
    assert!(is_even(&service, BYTES / 20));

    service.kill("a");
    expect_line(&follower, "waiting: group a is unavailable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_divides_a_range_that_takes_all_writes() {
    let service = Service::start(&["a", "b"]).await;
    let client = service.client();
    let follower = start_follower(&service, &[]);

    // These writes fail once the keys are in two partitions.
    let pair = |number| Pair {
        key: key(number).into(),
        value: "hot".into(),
    };
    let write = async || client.upsert((0..100).map(pair).collect()).await;
    let is_split = async || {
        for _ in 0..20 {
            if write().await.is_err() {
                return true;
            }
        }
        false
    };
    eventually("the keys are split", is_split).await;

    expect_line(&follower, "from a to b, to spread the writes");
    let has_moved = async || sizes(&service).is_some_and(|sizes| sizes["b"] > 0);
    eventually("the range has moved", has_moved).await;
}
