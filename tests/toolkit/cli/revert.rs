//! Tests of `kvtool history` and `kvtool revert`.

use super::undelete::cluster;
use super::{Keyspace, kvtool, path_in, programs, succeeded};
use crate::support::client::get;
use crate::support::server::{Etcd, Program};
use serde_json::{Value, json};
use std::fs;

fn value(keyspace: &Keyspace, key: &str) -> String {
    keyspace
        .run(&["get", key, "--print-value-only"])
        .trim()
        .to_owned()
}

/// Writes more revisions than a short search covers.
fn outlast_short_search(keyspace: &Keyspace) {
    let others = Value::from_iter((0..8500).map(|number| (format!("/b/{number}"), "")));
    let input = path_in(&keyspace.data, "others");
    fs::write(&input, others.to_string()).unwrap();
    keyspace.run(&["load", &input, "--batch-size=1"]);
}

/// Returns how many watch streams a server has had.
async fn watches(keyspace: &Keyspace) -> u64 {
    let metrics = get(keyspace.server.port(), "/metrics").await;
    let counter = metrics
        .lines()
        .find(|line| line.starts_with("grpc_server_started_total{") && line.contains("\"Watch\""));
    counter.map_or(0, |line| line.rsplit(' ').next().unwrap().parse().unwrap())
}

/// Returns the revision and the kind of each change.
fn changes(keyspace: &Keyspace, flags: &[&str]) -> String {
    let history = keyspace.json(&[&["history", "/a", "-o=json"], flags].concat());
    let describe = |row: &Value| format!("{} {}", row["revision"], row["change"].as_str().unwrap());
    Vec::from_iter(history["versions"].as_array().unwrap().iter().map(describe)).join(", ")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_shows_what_each_version_changed() {
    for program in programs("history of a key") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("/a", r#"{"n":1}"#).await;
        keyspace.put("/a", r#"{"n":2}"#).await;
        keyspace.put("/a/other", "1").await;
        keyspace.put("/a", r#"{"n":2}"#).await;
        keyspace.delete("/a").await;

        let expected = "/a\nrevision 2: created as {\"n\":1} (7 bytes)\nrevision 3: changed\n    .n: 1 -> 2\nrevision 5: written again\nrevision 6: deleted\n";
        assert_eq!(keyspace.run(&["history", "/a"]), expected);
        let snapshot = path_in(&keyspace.data, "saved.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        assert_eq!(
            succeeded(kvtool(&["history", "/a", "--source", &snapshot])),
            expected
        );
        assert_eq!(keyspace.fail(&["history", "/b"]).0, 4);

        // The second round reads a large etcd, which is not asked for its whole history.
        for _ in 0..2 {
            assert_eq!(keyspace.run(&["history", "/a"]), expected);
            assert_eq!(changes(&keyspace, &["--limit=1", "--at=4"]), "3 changed");
            for number in 0..5 {
                keyspace
                    .put(&format!("/large/{number}"), vec![0_u8; 1 << 20])
                    .await;
            }
            // A snapshot makes etcd commit, after which it reports its new size.
            keyspace.run(&["snapshot", "save", &path_in(&keyspace.data, "flushed.db")]);
            fs::remove_file(path_in(&keyspace.data, "flushed.db")).unwrap();
        }
        keyspace.compact(4).await;
        assert_eq!(changes(&keyspace, &[]), "4 oldest, 5 changed, 6 deleted");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_revert_discards_only_the_changes_that_were_seen() {
    for program in programs("revert") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("/a", "good").await;
        let snapshot = path_in(&keyspace.data, "saved.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        keyspace.put("/a", "bad").await;

        assert_eq!(keyspace.fail(&["revert", "/a"]).0, 2);
        let plan = keyspace.run(&["revert", "/a", "--rev=2", "--dry-run"]);
        assert!(plan.contains("bad (3 bytes) -> good (4 bytes)"), "{plan}");
        assert_eq!(value(&keyspace, "/a"), "bad");
        for is_changed in [true, false] {
            let report = keyspace.json(&["revert", "/a", "--rev=2", "-o=json"]);
            assert_eq!(report["changed"], is_changed);
            assert_eq!(value(&keyspace, "/a"), "good");
        }

        let seen = format!("--if-revision={}", keyspace.put("/a", "bad").await);
        let latest = keyspace.put("/a", "theirs").await;
        for guard in [seen.as_str(), "--force", "--if-revision=99", "--dry-run"] {
            let (code, _, error) = keyspace.fail(&["revert", "/a", "--rev=2", guard]);
            assert!(
                code == 4 && error.contains(&format!("--if-revision {latest}")),
                "{error}"
            );
        }
        assert_eq!(value(&keyspace, "/a"), "theirs");

        keyspace.compact(latest).await;
        let guard = format!("--if-revision={latest}");
        assert_eq!(keyspace.fail(&["revert", "/a", "--rev=2", &guard]).0, 4);
        keyspace.run(&["revert", "/a", "--source", &snapshot, &guard]);
        assert_eq!(value(&keyspace, "/a"), "good");

        keyspace.delete("/a").await;
        let (_, _, error) = keyspace.fail(&["revert", "/a", "--source", &snapshot]);
        assert!(error.contains("undelete"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lease_comes_back_only_while_it_exists() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put_leased("/a", "1", 7).await;
    keyspace.put("/a", "2").await;
    keyspace.run(&["revert", "/a", "--rev=2"]);
    assert_eq!(keyspace.json(&["dump", "/a"])["lease"], "7");

    let latest = format!("--if-revision={}", keyspace.put("/a", "2").await);
    let revoke = kvtool::pb::etcdserverpb::LeaseRevokeRequest { id: 7 };
    keyspace.client.lease.lease_revoke(revoke).await.unwrap();
    let (code, _, error) = keyspace.fail(&["revert", "/a", "--rev=2", &latest]);
    assert!(code == 4 && error.contains("lease"), "{error}");
    keyspace.warned(&["revert", "/a", "--rev=2", &latest, "--force"]);
    assert_eq!(value(&keyspace, "/a"), "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_keeps_what_kubernetes_has_given_it() {
    const KEY: &str = "/registry/persistentvolumeclaims/shop/data";
    let claim = |metadata: Value, spec: Value, phase: &str| {
        let mut claim = json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": metadata, "spec": spec, "status": {"phase": phase},
        });
        claim["metadata"]["name"] = json!("data");
        claim["metadata"]["namespace"] = json!("shop");
        claim.to_string()
    };
    let mut keyspace = cluster(&Program::Kvtool).await;
    let first = claim(
        json!({"uid": "1", "generation": 1}),
        json!({"size": 1}),
        "Pending",
    );
    let good = format!("--rev={}", keyspace.put(KEY, first).await);

    for (metadata, spec, problem) in [
        (json!({"uid": "2"}), json!({}), "another UID"),
        (
            json!({"uid": "1"}),
            json!({"volumeName": "v"}),
            "lacks the node, volume",
        ),
        (
            json!({"uid": "1", "deletionTimestamp": "2027-01-01T00:00:00Z"}),
            json!({}),
            "being deleted",
        ),
    ] {
        let seen = format!(
            "--if-revision={}",
            keyspace.put(KEY, claim(metadata, spec, "Bound")).await
        );
        let (code, _, error) = keyspace.fail(&["revert", "pvc/data", "-n=shop", &good, &seen]);
        assert!(code == 4 && error.contains(problem), "{error}");
    }

    // A new status after the edit that the user has seen is no conflict, and is kept.
    let edited = |phase| {
        claim(
            json!({"uid": "1", "generation": 5}),
            json!({"size": 2}),
            phase,
        )
    };
    let seen = format!("--if-revision={}", keyspace.put(KEY, edited("Bound")).await);
    keyspace.put(KEY, edited("Lost")).await;
    keyspace.run(&["revert", "pvc/data", "-n=shop", &good, &seen]);
    let expected = claim(
        json!({"uid": "1", "generation": 6}),
        json!({"size": 1}),
        "Lost",
    );
    assert_eq!(value(&keyspace, KEY), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_begins_like_a_kind_is_taken_as_it_is() {
    const KEY: &str = "jobs/42";
    let mut plain = Keyspace::new(&Program::Kvtool).await;
    let mut shared = cluster(&Program::Kvtool).await;
    for keyspace in [&mut plain, &mut shared] {
        let good = format!("--rev={}", keyspace.put(KEY, "good").await);
        keyspace.put(KEY, "bad").await;
        assert_eq!(keyspace.json(&["history", KEY, "-o=json"])["key"], KEY);
        keyspace.run(&["revert", KEY, &good]);
        assert_eq!(value(keyspace, KEY), "good");

        keyspace.delete(KEY).await;
        keyspace.run(&["undelete", KEY]);
        assert_eq!(value(keyspace, KEY), "good");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_on_a_large_etcd_goes_past_a_deletion_or_says_where_it_ends() {
    let Some(etcd) = Etcd::reference("history of a key that came back") else {
        return;
    };
    let mut keyspace = Keyspace::with_flags(&Program::Etcd(etcd), &["--unsafe-no-fsync"]).await;
    keyspace.put("/a", "first").await;
    keyspace.delete("/a").await;
    for number in 0..5 {
        keyspace
            .put(&format!("/large/{number}"), vec![0_u8; 1 << 20])
            .await;
    }
    keyspace.put("/a", "second").await;
    // A snapshot makes etcd commit, after which it reports its new size.
    keyspace.run(&["snapshot", "save", &path_in(&keyspace.data, "flushed.db")]);
    assert_eq!(changes(&keyspace, &[]), "2 created, 3 deleted, 9 created");
    assert_eq!(changes(&keyspace, &["--limit=1"]), "9 created");

    keyspace.delete("/a").await;
    outlast_short_search(&keyspace);
    keyspace.put("/a", "third").await;

    let history = keyspace.json(&["history", "/a", "-o=json"]);
    let rest = format!("--rev={}", history["unsearched"]);
    assert!(keyspace.run(&["history", "/a"]).contains("not searched"));
    assert_eq!(
        changes(&keyspace, &[&rest]),
        "2 created, 3 deleted, 9 created, 10 deleted"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn kvtool_is_watched_only_for_versions_that_are_far_back() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for value in ["1", "2", "3"] {
        keyspace.put("/a", value).await;
    }
    assert_eq!(changes(&keyspace, &["--limit=2"]), "3 changed, 4 changed");
    keyspace.delete("/a").await;
    keyspace.run(&["undelete", "/a", "--dry-run"]);
    assert_eq!(watches(&keyspace).await, 0);

    outlast_short_search(&keyspace);
    let report = keyspace.json(&["undelete", "/a", "-o=json"]);
    assert_eq!(report["revision"], 4);
    assert_eq!(value(&keyspace, "/a"), "3");
    assert_eq!(watches(&keyspace).await, 1);
}
