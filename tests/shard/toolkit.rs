//! The toolkit on a whole service, with `--all-groups`.

use super::Plane;
use super::nodes::{registered, scan};
use crate::support;
use crate::support::server::{Program, Server, free_port};
use kvtool::client::sharded::{ShardClient, default_args};
use kvtool::pb::kvtool::data::v1::ScanRequest;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::process::Output;
use std::time::Duration;
use tempfile::TempDir;

/// A master and the nodes of its groups. Dropping it kills the servers and deletes their disks.
pub(super) struct Service {
    pub(super) plane: Plane,
    pub(super) nodes: BTreeMap<String, Server>,
    pub(super) master: Server,
    disks: TempDir,
}

impl Service {
    /// Starts a service without keys, whose first group owns the only partition.
    pub(super) async fn start(groups: &[&str]) -> Self {
        let disks = tempfile::tempdir().unwrap();
        let master = Server::start(&Program::Kvtool, &disks.path().join("master"), &[]);
        let mut service = Self {
            plane: Plane(master.endpoint()),
            nodes: BTreeMap::new(),
            master,
            disks,
        };
        for group in groups {
            service.add_group(group).await;
        }
        service
    }

    /// Starts a service in which `a` owns `apple` and `b` owns `melon` and `zebra`. The partition of
    /// `zebra` has the ID 77.
    pub(super) async fn with_fruit() -> Self {
        let service = Self::start(&["a", "b"]).await;
        let plane = &service.plane;
        for key in ["apple", "melon", "zebra"] {
            plane.done(&["put", key, "old"]);
        }

        plane.done(&["add-partition", "m", "--id", "50"]);
        plane.done(&["move", "50", "b"]);
        plane.done(&["add-partition", "z", "--id", "77"]);
        plane.done(&["put", "melon", "new"]);
        service
    }

    pub(super) async fn add_group(&mut self, group: &str) {
        self.start_node(group, free_port());
        registered(&self.plane, group, 1).await;
    }

    fn start_node(&mut self, group: &str, port: u16) {
        let flags = ["--shard-group", group, "--shard-master", &self.plane.0];
        let disk = self.disks.path().join(group);
        let node = Server::start_at(&Program::Kvtool, &disk, port, &flags);
        self.nodes.insert(group.to_owned(), node);
    }

    pub(super) fn kill(&mut self, group: &str) {
        self.nodes.get_mut(group).unwrap().kill();
    }

    /// Restarts a group with an empty disk.
    pub(super) fn erase(&mut self, group: &str) {
        self.kill(group);
        fs::remove_dir_all(self.disks.path().join(group)).unwrap();
        self.start_node(group, self.nodes[group].port());
    }

    pub(super) fn client(&self) -> ShardClient {
        let mut args = default_args(self.nodes.values().map(Server::endpoint).collect());
        args.command_timeout = Duration::from_secs(60);
        ShardClient::with_args(args, None).unwrap()
    }

    /// Returns all keys and values, as a client sees them.
    pub(super) async fn contents(&self) -> BTreeMap<String, String> {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
        let pairs = scan(&self.client(), ScanRequest::default()).await;
        pairs
            .iter()
            .map(|pair| (text(&pair.key), text(&pair.value)))
            .collect()
    }

    /// Returns the ID, first key and group of each partition.
    pub(super) fn layout(&self) -> Vec<Value> {
        let known = self.plane.changed(&["list"]);
        let partitions = known["partitions"].as_array().unwrap().iter();
        partitions
            .map(|partition| {
                json!([
                    partition["id"],
                    partition["start_base64"],
                    partition["group"]
                ])
            })
            .collect()
    }

    /// Runs a command with the master in `--endpoints`.
    pub(super) fn run(&self, args: &[&str]) -> Output {
        kvtool(&[args, &["--endpoints", &self.plane.0]].concat())
    }
}

pub(super) fn kvtool(args: &[&str]) -> Output {
    support::kvtool().args(args).output().unwrap()
}

pub(super) fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Returns the JSON that a successful command has printed.
pub(super) fn report(output: &Output) -> Value {
    assert!(output.status.success(), "{}", stderr(output));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[track_caller]
pub(super) fn assert_fails(output: &Output, code: i32, text: &str) {
    let message = stderr(output);
    assert_eq!(output.status.code(), Some(code), "{message}");
    assert!(message.contains(text), "{message}");
}

pub(super) fn path_in(directory: &TempDir, name: &str) -> String {
    directory.path().join(name).to_str().unwrap().to_owned()
}

pub(super) fn fruit() -> BTreeMap<String, String> {
    let pairs = [("apple", "old"), ("melon", "new"), ("zebra", "old")];
    BTreeMap::from(pairs.map(|(key, value)| (key.to_owned(), value.to_owned())))
}

#[tokio::test]
async fn compact_covers_the_master_and_goes_on_after_a_group_that_is_down() {
    let mut service = Service::with_fruit().await;
    service.kill("a");

    let output = service.run(&["compact", "--all-groups", "--keep-last=1", "-o", "json"]);
    assert_fails(&output, 3, "the command failed for a");
    let compacted: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(compacted["master"]["outcome"], "compacted");
    assert!(compacted["groups"][0]["error"].is_string());
    assert_eq!(compacted["groups"][1]["outcome"], "compacted");

    let group = service.nodes["b"].endpoint();
    let output = kvtool(&["dump", "--rev=2", "--endpoints", &group]);
    assert_fails(&output, 4, "compacted");
    let output = kvtool(&[
        "compact",
        "--all-groups",
        "--keep-last=1",
        "--endpoints",
        &group,
    ]);
    assert_fails(&output, 2, "is not the master of a sharded service");
}
