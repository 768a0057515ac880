//! `watch`, `load` and `del` while the partitions of their keys split, move and merge.

use super::Plane;
use super::toolkit::{Service, fruit, path_in, report, stderr};
use crate::support;
use crate::support::wait::eventually;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::process::Child;
use std::thread::{self, JoinHandle};

/// Gives the keys from `n/5` up to `n/8` a partition, which goes to group `a` and comes back.
fn start_changes(plane: &Plane, rounds: usize) -> JoinHandle<()> {
    let plane = Plane(plane.0.clone());
    thread::spawn(move || {
        for round in 0..rounds {
            let id = (1000 * (round + 1)).to_string();
            plane.done(&["add-partition", "n/5", "n/8", "--id", &id]);
            plane.done(&["move", &id, "a"]);
            plane.done(&["move", &id, "b"]);
            plane.done(&["merge", &id]);
            plane.done(&["merge", "50"]);
        }
    })
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test]
async fn watch_prints_each_change_once_and_in_the_order_of_its_key() {
    let service = Service::with_fruit().await;
    let client = service.client();
    let files = tempfile::tempdir().unwrap();
    let output = path_in(&files, "events");
    let mut watch = support::kvtool();
    watch.args(["watch", "n/", "--prefix", "--endpoints", &service.plane.0]);
    let _watch = Running(
        watch
            .stdout(File::create(&output).unwrap())
            .spawn()
            .unwrap(),
    );
    let printed = || fs::read_to_string(&output).unwrap();
    eventually("the start of the watch", async || {
        client.put("n/start", "").await.unwrap();
        !printed().is_empty()
    })
    .await;

    let keys = ["n/1", "n/6", "n/9"];
    let changes = start_changes(&service.plane, 2);
    let mut rounds = 0;
    while !changes.is_finished() {
        for key in keys.into_iter().chain(["melon"]) {
            client.put(key, rounds.to_string()).await.unwrap();
        }
        rounds += 1;
    }
    changes.join().unwrap();
    client.remove("n/6").await.unwrap();
    eventually("the delete", async || {
        printed().ends_with("DELETE\nn/6\n\n")
    })
    .await;

    let text = printed();
    let lines = Vec::from_iter(text.lines());
    for key in keys {
        let puts = lines.chunks(3).filter(|event| event[..2] == ["PUT", key]);
        let values = Vec::from_iter(puts.map(|event| event[2].parse::<u64>().unwrap()));
        assert_eq!(values, Vec::from_iter(0..rounds), "{key}");
    }
    assert!(!text.contains("melon"));
}

#[tokio::test]
async fn load_and_del_miss_no_key() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let file = path_in(&files, "dump");
    // In this order, each batch has keys of all partitions.
    let records = (0..1500).map(|n| json!({"key": format!("n/{}/{n}", n % 10), "value": "v"}));
    fs::write(&file, Value::from_iter(records).to_string()).unwrap();

    let changes = start_changes(&service.plane, 4);
    while !changes.is_finished() {
        let counts = report(&service.run(&["load", &file, "--batch-size=20", "-o=json"]));
        assert_eq!(counts["created"], 1500, "{counts}");
        let deleted = service.run(&["del", "n/", "--prefix"]);
        assert_eq!(deleted.stdout, b"1500\n", "{}", stderr(&deleted));
    }
    changes.join().unwrap();
    assert_eq!(service.contents().await, fruit());
}
