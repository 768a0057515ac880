//! Atomic partitions stay whole, a copy of a master changes nothing, and no cluster becomes a master
//! by mistake.

use super::Plane;
use super::toolkit::{Service, assert_fails, fruit, kvtool, path_in, stderr};
use crate::support::client::Client;
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::{PutRequest, RangeRequest};
use kvtool::pb::kvtool::data::v1::Pair;
use kvtool::pb::mvccpb::KeyValue;
use serde_json::Value;
use tempfile::TempDir;

/// Writes 100 keys under `prefix` atomically, and returns whether that has succeeded.
async fn upsert(service: &Service, prefix: &str) -> bool {
    let pair = |number| Pair {
        key: format!("{prefix}{number}").into(),
        value: vec![b'x'; 100].into(),
    };
    let pairs = (100..200).map(pair).collect();
    service.client().upsert(pairs).await.is_ok()
}

/// Returns the master's own keys under `prefix`.
async fn stored(service: &Service, prefix: &str) -> Vec<KeyValue> {
    let read = RangeRequest {
        key: prefix.to_owned().into(),
        range_end: [prefix.as_bytes(), &[0xff]].concat().into(),
        ..RangeRequest::default()
    };
    let mut master = Client::connect(&service.plane.0).await.unwrap();
    master.kv.range(read).await.unwrap().into_inner().kvs
}

/// Returns whether every group has keys.
fn is_spread(service: &Service) -> bool {
    let listed = service.plane.changed(&["list"]);
    let partitions = listed["partitions"].as_array().unwrap();
    service.nodes.keys().all(|group| {
        let mut partitions = partitions.iter();
        partitions.any(|partition| partition["group"] == group.as_str() && partition["keys"] != 0)
    })
}

#[tokio::test]
async fn balance_splits_any_partition_but_a_declared_one() {
    let service = Service::start(&["a", "b"]).await;
    let plane = &service.plane;
    plane.done(&["add-partition", "users/", "v", "--id", "100"]);
    assert!(upsert(&service, "users/").await);
    let refused = service.run(&["shard", "balance"]);
    assert_fails(&refused, 4, "partition 100 would have to be split");
    assert!(upsert(&service, "users/").await);

    plane.done(&["remove-partition", "100"]);
    plane.done(&["balance", "--split"]);
    assert!(is_spread(&service));
}

#[tokio::test]
async fn balance_waits_until_the_partitions_of_an_earlier_release_are_declared() {
    let service = Service::start(&["a", "b", "c"]).await;
    let plane = &service.plane;
    let declare = ["add-partition", "users/", "users0", "--id", "100"];
    plane.done(&declare);
    for prefix in ["users/", "users/x", "logs/"] {
        assert!(upsert(&service, prefix).await);
    }

    // Release 0.8.0 stores the same configuration without the field.
    let mut master = Client::connect(&plane.0).await.unwrap();
    let KeyValue { key, value, .. } = stored(&service, "kvtool/shard/configuration")
        .await
        .remove(0);
    let mut known: Value = serde_json::from_slice(&value).unwrap();
    for partition in known["partitions"].as_array_mut().unwrap() {
        partition.as_object_mut().unwrap().remove("atomic");
    }
    let write = PutRequest {
        key,
        value: known.to_string().into(),
        ..PutRequest::default()
    };
    master.kv.put(write).await.unwrap();

    // Whole partitions may move, as they did in that release.
    let partitions = service.layout().len();
    assert_fails(&service.run(&["shard", "balance", "--split"]), 4, "--force");
    assert_eq!(service.layout().len(), partitions);

    plane.done(&declare);
    let forced = service.run(&["shard", "balance", "--split", "--force"]);
    assert_fails(&forced, 4, "is declared for atomic writes");
    assert!(is_spread(&service));
    assert!(upsert(&service, "users/").await);
}

#[tokio::test]
async fn copy_of_the_master_changes_nothing_until_it_replaces_the_master() {
    let mut service = Service::with_fruit().await;
    let directory = TempDir::new().unwrap();
    let file = path_in(&directory, "77.snapshot");
    service.plane.done(&["snapshot", "77", &file]);

    let copy = Server::start(&Program::Kvtool, &directory.path().join("copy"), &[]);
    let mut client = Client::connect(&copy.endpoint()).await.unwrap();
    for kv in stored(&service, "kvtool/shard/").await {
        let write = PutRequest {
            key: kv.key,
            value: kv.value,
            ..PutRequest::default()
        };
        client.kv.put(write).await.unwrap();
    }

    let layout = service.layout();
    let url = copy.endpoint();
    let group = service.nodes["b"].endpoint();
    let commands: [&[&str]; 14] = [
        &["shard", "move", "1", "b"],
        &["shard", "split", "c"],
        &["shard", "join", "b", &group, "--force"],
        &["shard", "resume"],
        &["shard", "cancel"],
        &["shard", "rebuild"],
        &["shard", "restore", &file],
        &["shard", "remove", "apple"],
        &["shard", "serve", "--listen-url", "http://127.0.0.1:0"],
        &["compact", "--keep-last=0"],
        &["defrag"],
        &["alarm", "disarm"],
        &["put", "apple", "new"],
        &["del", "a", "--from-key"],
    ];
    for command in commands {
        let output = kvtool(&[command, &["--endpoints", &url]].concat());
        assert_fails(&output, 4, "is a copy of the master");
    }
    assert_eq!(service.contents().await, fruit());
    assert_eq!(service.layout(), layout);

    // Another name of the master is no copy.
    let alias = service.plane.0.replace("127.0.0.1", "localhost");
    let output = kvtool(&["put", "apple", "new", "--endpoints", &alias]);
    assert!(output.status.success(), "{}", stderr(&output));

    service.master.kill();
    Plane(url).done(&["move", "1", "b"]);
}

#[tokio::test]
async fn balance_and_resume_fail_where_there_is_no_service() {
    let service = Service::start(&[]).await;
    for command in ["balance", "resume"] {
        let (done, output) = service.plane.run(&[command]);
        assert!(!done && output.contains("no groups"), "{output}");
    }
}

#[tokio::test]
async fn cluster_with_other_keys_becomes_a_master_only_on_request() {
    let service = Service::start(&[]).await;
    let plane = &service.plane;
    let value = || {
        service
            .run(&["get", "/app/key", "--print-value-only"])
            .stdout
    };
    service.run(&["put", "/app/key", "own"]);

    let disk = TempDir::new().unwrap();
    let flags = ["--shard-group=a", "--shard-master", &plane.0];
    let mut node = Server::start(&Program::Kvtool, disk.path(), &flags);
    assert!(node.wait_for_log("it has other keys"), "{}", node.log());
    assert!(node.log().contains("cannot join"), "{}", node.log());
    assert_eq!(value(), b"own\n");
    let check = ["status", "--check", "--endpoints", &node.endpoint()];
    let failed = kvtool(&check);
    assert_fails(&failed, 3, "unhealthy");
    let said = String::from_utf8_lossy(&failed.stdout);
    assert!(said.contains("cannot join"), "{said}");

    plane.done(&["join", "a", &node.endpoint()]);
    assert!(node.wait_for_log("is registered"), "{}", node.log());
    assert!(kvtool(&check).status.success());
    assert_eq!(value(), b"");

    assert_fails(&service.run(&["shard", "leave", "a"]), 4, "kvtool del");
    node.kill();
    let deleted = service.run(&["del", "kvtool/shard/", "--prefix", "--own-keyspace"]);
    assert!(deleted.status.success(), "{}", stderr(&deleted));
    assert_eq!(value(), b"own\n");

    // A group that does not respond starts no service.
    assert!(!plane.run(&["join", "a", &node.endpoint()]).0);
    assert_eq!(value(), b"own\n");
}
