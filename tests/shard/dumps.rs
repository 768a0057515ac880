//! `dump`, `load`, `diff` and `check` on a service and on its snapshot.

use super::toolkit::{Service, assert_fails, kvtool, path_in, report};
use crate::support::prompt::sync_around;
use crate::support::skip;
use serde_json::{Value, json};
use std::fs;

/// Returns the keys and values of the service as one object.
fn contents(service: &Service) -> Value {
    let dump = report(&service.run(&["dump", "-o=json"]));
    let records = dump["records"].as_array().unwrap().iter();
    Value::from_iter(
        records.map(|record| (record["key"].as_str().unwrap(), record["value"].clone())),
    )
}

#[tokio::test]
async fn load_at_the_master_writes_the_keys_of_the_service() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let file = path_in(&files, "dump");
    let counts = |flag: &str| {
        let counts = report(&service.run(&["load", &file, "-o=json", flag]));
        ["created", "overwritten", "unchanged", "skipped"]
            .map(|name| counts[name].as_u64().unwrap())
    };

    let fruit = json!({"apple": "old", "cherry": "1", "melon": "other", "plum": "2"});
    let record = |(key, value): (&String, &Value)| json!({"key": key, "value": value}).to_string();
    let records = fruit.as_object().unwrap().iter().map(record);
    fs::write(&file, String::from_iter(records)).unwrap();
    let before = contents(&service);
    assert_eq!(
        before,
        json!({"apple": "old", "melon": "new", "zebra": "old"})
    );
    report(&service.run(&["load", &file, "--overwrite", "--dry-run", "-o=json"]));
    assert_eq!(contents(&service), before);

    assert_eq!(counts("--skip-existing"), [2, 0, 1, 1]);
    assert_fails(&service.run(&["load", &file]), 4, "\"melon\" exists");
    assert_eq!(counts("--overwrite"), [0, 1, 3, 0]);
    let mut expected = fruit;
    expected["zebra"] = json!("old");
    assert_eq!(contents(&service), expected);
    let own = service.run(&["dump", "--own-keyspace", "plum"]);
    assert!(own.status.success() && own.stdout.is_empty(), "{own:?}");

    // These are several full batches, in two groups, and the last record of a key wins.
    let keys = (0..600).map(|number| format!("{}/{}", ["b", "n"][number / 300], number.min(598)));
    let records = keys
        .zip(0..)
        .map(|(key, value)| json!({"key": key, "value": format!("v{value}")}));
    fs::write(&file, Value::from_iter(records).to_string()).unwrap();
    assert_eq!(counts("--overwrite"), [599, 1, 0, 0]);
    assert_eq!(contents(&service)["n/598"], "v599");
}

#[tokio::test]
async fn what_has_no_meaning_in_a_service_fails_before_the_first_write() {
    let service = Service::with_fruit().await;
    let before = contents(&service);
    let files = tempfile::tempdir().unwrap();
    let file = path_in(&files, "dump");
    let plain = json!({"key": "/a", "value": "1"});
    let leased = json!({"key": "/b", "value": "1", "lease": "7", "lease_ttl": 60});
    fs::write(&file, format!("{plain}\n{leased}\n")).unwrap();

    assert_fails(
        &service.run(&["load", &file, "--batch-size=1"]),
        4,
        "--no-leases",
    );
    assert_fails(&service.run(&["load", &file, "--force"]), 2, "Kubernetes");
    assert_fails(&service.run(&["undelete", "plum"]), 2, "sharded service");
    let group = format!("--endpoints={}", service.nodes["a"].endpoint());
    assert_fails(&kvtool(&["load", &file, &group]), 2, "--own-keyspace");
    assert_fails(&kvtool(&["dump", &group]), 2, "--own-keyspace");
    assert_eq!(contents(&service), before);

    report(&service.run(&["load", &file, "--no-leases", "-o=json"]));
    assert_eq!(contents(&service)["/b"], "1");

    let oversized = json!({"key": "/c", "value": "v".repeat(1536 << 10)});
    fs::write(&file, format!("{plain}\n{oversized}\n")).unwrap();
    assert_fails(&service.run(&["load", &file, "--dry-run"]), 2, "line 2");
}

#[tokio::test]
async fn sync_and_move_delete_keys_of_the_service() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let file = path_in(&files, "map");
    let load = |map: Value, flags: &[&str]| {
        fs::write(&file, map.to_string()).unwrap();
        report(&service.run(&[&["load", &file, "-o=json"], flags].concat()))
    };

    load(json!({"b/1": "1", "b/2": "1", "b/3": "1"}), &[]);
    let wanted = json!({"b/1": "2", "b/4": "2"});
    assert_eq!(load(wanted.clone(), &["--sync=b/", "--yes"])["deleted"], 2);
    load(wanted, &["--rewrite-prefix=b/=n/", "--move"]);
    assert_eq!(
        contents(&service),
        json!({"apple": "old", "melon": "new", "n/1": "2", "n/4": "2", "zebra": "old"})
    );
}

#[tokio::test]
async fn sync_keeps_a_write_that_follows_its_comparison() {
    let service = Service::with_fruit().await;
    let client = service.client();
    for key in ["n/a", "n/b", "n/c"] {
        client.put(key, "1").await.unwrap();
    }
    let files = tempfile::tempdir().unwrap();
    let file = path_in(&files, "map");
    fs::write(&file, "n/a: ours").unwrap();
    let sync_during_write = async |key: &'static str| {
        let write = async {
            client.put(key, "theirs").await.unwrap();
        };
        let code = sync_around(&service.plane.0, &file, "n/", write).await?;
        let found = contents(&service);
        Some(json!([code, found["n/a"], found["n/b"], found["n/c"]]))
    };

    let Some(outcome) = sync_during_write("n/a").await else {
        return skip("load --sync beside a writer", "script is not installed");
    };
    assert_eq!(outcome, json!([4, "theirs", "1", "1"]));
    let outcome = sync_during_write("n/b").await;
    assert_eq!(outcome, Some(json!([4, "ours", "theirs", null])));
}

#[tokio::test]
async fn check_and_diff_read_the_snapshot_of_a_service() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let saved = path_in(&files, "saved");
    report(&service.run(&["snapshot", "save", &saved, "-o=json"]));

    let checked = report(&kvtool(&["check", &saved, "-o=json"]));
    assert_eq!(checked["checked"], json!({"keys": 3, "partitions": 3}));
    let compared = report(&service.run(&["diff", &saved, "-o=json"]));
    assert_eq!(compared["unchanged"], 3);
    service.plane.done(&["put", "melon", "ripe"]);
    let changed = service.run(&["diff", &saved, "--prefix=m", "--keys-only"]);
    assert_fails(&changed, 1, "differ");
    let expected = format!("--- {saved}\n+++ {}\n~ melon\n", service.plane.0);
    assert!(
        changed.stdout.starts_with(expected.as_bytes()),
        "{changed:?}"
    );
    assert_fails(&kvtool(&["check", &saved, "--rev=2"]), 2, "no revisions");

    let partition = format!("{saved}/partitions/50.snapshot");
    let melon = kvtool(&["get", "melon", "--source", &partition]);
    assert_eq!(melon.stdout, b"melon\nnew\n");
    let mut bytes = fs::read(&partition).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(&partition, bytes).unwrap();
    fs::remove_file(format!("{saved}/partitions/77.snapshot")).unwrap();
    let damaged = kvtool(&["check", &saved, "-o=json"]);
    assert_fails(&damaged, 5, "failed the check");
    let found: Value = serde_json::from_slice(&damaged.stdout).unwrap();
    assert_eq!(found["problem_count"], 2);
    assert_fails(&service.run(&["diff", &saved]), 5, "50.snapshot");
}
