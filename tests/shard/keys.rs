//! `get`, `put`, `del` and `watch` with a master in `--endpoints`.

use super::toolkit::{Service, assert_fails, fruit, report, stderr};
use serde_json::json;
use std::process::Output;

fn run(service: &Service, line: &str) -> Output {
    service.run(&Vec::from_iter(line.split(' ')))
}

#[track_caller]
fn printed(service: &Service, line: &str) -> String {
    let output = run(service, line);
    assert!(output.status.success(), "{line}: {}", stderr(&output));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn get_reads_across_groups_and_prints_no_revisions() {
    let service = Service::with_fruit().await;
    for (line, expected) in [
        ("get melon", "melon\nnew\n"),
        ("get mel", ""),
        ("get mel --prefix --print-value-only", "new\n"),
        ("get a zebra --keys-only", "apple\n\nmelon\n\n"),
        (
            "get b --from-key --consistency=s",
            "melon\nnew\nzebra\nold\n",
        ),
        ("get a --from-key --limit=1", "apple\nold\n"),
        ("get a --from-key --count-only", "3\n"),
        ("get melon --own-keyspace", ""),
    ] {
        assert_eq!(printed(&service, line), expected, "{line}");
    }

    let kvs = json!([{"key": "bWVsb24=", "value": "bmV3"}]);
    for (line, expected) in [
        ("get melon -ojson", json!({"kvs": kvs, "count": 1})),
        (
            "get m --from-key --limit=1 -ojson",
            json!({"kvs": kvs, "more": true}),
        ),
        ("get missing -ojson", json!({})),
    ] {
        assert_eq!(report(&run(&service, line)), expected, "{line}");
    }
}

#[tokio::test]
async fn put_and_del_change_the_service_and_not_its_master() {
    let service = Service::with_fruit().await;
    for (line, expected) in [
        ("put melon own --own-keyspace", "OK\n"),
        ("put melon ripe --prev-kv", "OK\nmelon\nnew\n"),
        ("put pear green --prev-kv", "OK\n"),
        ("put plum blue", "OK\n"),
        ("shard get plum", "blue\n"),
        ("del plum", "1\n"),
        ("del plum", "0\n"),
        ("del a --from-key --dry-run", "4\n"),
        ("del m q --range --prev-kv", "2\nmelon\nripe\npear\ngreen\n"),
        ("del a --from-key --rate=1000", "2\n"),
        ("get melon --own-keyspace", "melon\nown\n"),
    ] {
        assert_eq!(printed(&service, line), expected, "{line}");
    }
    assert!(service.contents().await.is_empty());
}

#[tokio::test]
async fn long_range_is_deleted_in_all_groups() {
    let service = Service::with_fruit().await;
    for prefix in ["b/", "n/"] {
        let pair = |number| kvtool::pb::kvtool::data::v1::Pair {
            key: format!("{prefix}{number}").into(),
            value: "v".into(),
        };
        let pairs = (0..1200).map(pair).collect();
        service.client().upsert(pairs).await.unwrap();
    }

    assert_eq!(printed(&service, "get n/ --prefix").lines().count(), 2400);
    assert_eq!(printed(&service, "del b zebra --range"), "2401\n");
    let left = service.contents().await.into_keys();
    assert_eq!(Vec::from_iter(left), ["apple", "zebra"]);
}

#[tokio::test]
async fn options_that_a_service_lacks_fail_before_any_change() {
    let service = Service::with_fruit().await;
    for line in [
        "get melon --rev=2",
        "get m --prefix --sort-by=MODIFY",
        "get m --prefix --order=DESCEND",
        "put melon x --lease=1f",
        "put melon x --ignore-lease",
        "put melon --ignore-value",
        "put melon x --ttl=60",
        "put melon x --if-revision=5",
        "watch melon --rev=1",
        "watch melon --prev-kv",
    ] {
        assert_fails(&run(&service, line), 2, "--own-keyspace");
    }
    assert_fails(&run(&service, "del apple zebra"), 2, "--range");
    assert_eq!(service.contents().await, fruit());
}

#[tokio::test]
async fn put_writes_only_if_its_condition_holds() {
    let service = Service::with_fruit().await;
    for (line, problem) in [
        ("put melon x --if-absent", "exists already"),
        ("put melon x --if-revision=0", "exists already"),
        ("put melon x --if-value=old", "another value"),
        ("put pear x --if-value=", "is missing"),
    ] {
        assert_fails(&run(&service, line), 4, problem);
    }
    assert_eq!(service.contents().await, fruit());

    for (line, expected) in [
        (
            "put pear green --if-absent",
            "OK
",
        ),
        (
            "put pear red --if-value=green --prev-kv",
            "OK
pear
green
",
        ),
        (
            "get pear",
            "pear
red
",
        ),
    ] {
        assert_eq!(printed(&service, line), expected, "{line}");
    }
}
