//! `dump`, `load` and `undelete` at the master and at a group of a service.

use super::toolkit::{Service, assert_fails, kvtool, path_in, report};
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
    assert_fails(&service.run(&["load", &file]), 4, "\"melon\" exists");
    report(&service.run(&["load", &file, "--overwrite", "--dry-run", "-o=json"]));
    assert_eq!(contents(&service), before);

    assert_eq!(counts("--skip-existing"), [2, 0, 1, 1]);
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
