//! The toolkit on a whole service, with `--all-groups`.

use super::Plane;
use super::nodes::{registered, scan};
use crate::support;
use crate::support::kill::at_each_stage_of_any_thread;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::eventually;
use kvtool::client::sharded::{ShardClient, default_args};
use kvtool::pb::kvtool::data::v1::ScanRequest;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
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
    let output = kvtool(&["dump", "--own-keyspace", "--rev=2", "--endpoints", &group]);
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

#[tokio::test]
async fn compact_spares_another_cluster_at_the_url_of_a_group() {
    let mut service = Service::start(&["a"]).await;
    service.erase("a");
    let url = service.nodes["a"].endpoint();
    let on_other = |args: &[&str]| kvtool(&[args, &["--endpoints", &url]].concat());
    for value in ["1", "2", "3"] {
        assert!(on_other(&["put", "k", value]).status.success());
    }

    let output = service.run(&["compact", "--all-groups", "--keep-last=1"]);
    assert_fails(&output, 3, "is not a server of this group");
    assert!(
        on_other(&["dump", "--own-keyspace", "--rev=2"])
            .status
            .success()
    );
}

#[tokio::test]
async fn dump_and_inspect_show_each_key_once_under_its_own_name() {
    // Without nodes, nothing deletes the copy that a move leaves behind.
    let service = Service::start(&[]).await;
    let mut other = Service::start(&[]).await;
    let plane = &service.plane;
    plane.done(&["join", "a", &plane.0]);
    plane.done(&["join", "b", &other.plane.0]);
    for key in ["fruit/apple", "fruit/melon", "fruit/plum", "zebra"] {
        plane.done(&["put", key, "old"]);
    }
    plane.done(&["add-partition", "fruit/m", "--id", "50"]);
    plane.done(&["move", "50", "b"]);
    plane.done(&["put", "fruit/melon", "new"]);
    plane.done(&["remove", "fruit/plum"]);

    let dump = |flags: &[&str]| {
        let output = service.run(&[&["dump", "--all-groups", "-o", "json"], flags].concat());
        let dumped = report(&output);
        let records = dumped["records"].as_array().unwrap().iter();
        Value::from_iter(records.map(|record| json!([record["key"], record["value"]])))
    };
    let apple = json!(["fruit/apple", "old"]);
    let melon = json!(["fruit/melon", "new"]);
    assert_eq!(dump(&[]), json!([apple, melon, ["zebra", "old"]]));
    assert_eq!(dump(&["--prefix=fruit/"]), json!([apple, melon]));
    assert_eq!(dump(&["--limit=2"]), json!([apple, melon]));
    assert_eq!(dump(&["fruit/melon"]), json!([melon]));

    let inspected = report(&service.run(&["inspect-keyspace", "--all-groups", "-o", "json"]));
    assert_eq!(inspected["total"]["keys"], 3);
    assert_eq!(inspected["groups"][0]["prefix"], "fruit/");
    assert_eq!(inspected["groups"][0]["keys"], 2);

    // Only a range that a stopped group owns is affected, and nothing of it is printed.
    other.master.kill();
    assert_eq!(dump(&["--prefix=fruit/a"]), json!([apple]));
    let output = service.run(&["dump", "--all-groups"]);
    assert_fails(&output, 3, "b is unavailable");
    assert!(output.stdout.is_empty());
}

#[tokio::test]
async fn status_check_fails_for_a_group_that_is_down_or_has_lost_its_data() {
    let mut service = Service::with_fruit().await;
    let check = ["status", "--all-groups", "--check", "-o", "json"];
    eventually("a healthy service", async || {
        service.run(&check).status.success()
    })
    .await;
    let status = report(&service.run(&check));
    assert_eq!(
        status["master"]["endpoints"][0]["endpoint"],
        service.plane.0
    );
    assert_eq!(status["groups"][1]["name"], "b");
    assert_eq!(status["groups"][1]["endpoints"][0]["leader"], true);

    service.kill("b");
    assert_fails(&service.run(&check), 3, "the command failed for b");

    // The emptied server is a healthy cluster, but not the group.
    service.erase("b");
    eventually("the report of the loss", async || {
        let output = service.run(&check);
        assert_eq!(output.status.code(), Some(3));
        stderr(&output).contains("lost its data")
    })
    .await;
}

#[tokio::test]
async fn snapshot_restores_keys_and_partitions_and_spares_another_service() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let saved = path_in(&files, "saved");
    let save = ["snapshot", "save", &saved, "--all-groups", "-o", "json"];
    assert_eq!(report(&service.run(&save))["keys"], 3);
    assert_fails(&service.run(&save), 2, "not a new or empty directory");

    // A rehearsal beside the running service gets its keys and partitions, and changes nothing there.
    let restore = ["shard", "restore", &saved, "--all-groups", "-o", "json"];
    let copy = Service::start(&["b", "a"]).await;
    let groups_before = service.plane.changed(&["list"])["groups"].clone();
    assert_eq!(report(&copy.run(&restore))["keys"], 3);
    assert_eq!(copy.contents().await, fruit());
    assert_eq!(copy.layout(), service.layout());
    copy.plane.done(&["put", "melon", "rehearsed"]);
    assert_eq!(service.contents().await, fruit());
    assert_eq!(service.plane.changed(&["list"])["groups"], groups_before);

    assert_fails(&copy.run(&restore), 4, "another sharded service");
    assert_eq!(copy.contents().await["melon"], "rehearsed");
    report(&copy.run(&[&restore[..], &["--force"]].concat()));
    assert_eq!(copy.contents().await, fruit());

    // The commands of a rehearsal change nothing if they reach the saved service by mistake.
    service.plane.done(&["remove", "apple"]);
    service.plane.done(&["put", "plum", "later"]);
    for flags in [&[][..], &["--force"]] {
        assert_fails(&service.run(&[&restore, flags].concat()), 2, "--yes");
    }

    // With a confirmation, that service goes back to the snapshot, unless any file is missing.
    let restore = [&restore[..], &["--yes"]].concat();
    let last_file = Path::new(&saved).join("partitions/77.snapshot");
    let hidden = files.path().join("hidden");
    fs::rename(&last_file, &hidden).unwrap();
    assert_fails(&service.run(&restore), 4, "77.snapshot");
    assert!(!service.contents().await.contains_key("apple"));
    fs::rename(&hidden, &last_file).unwrap();
    report(&service.run(&restore));
    assert_eq!(service.contents().await, fruit());
    assert!(service.plane.changed(&["list"])["restores"].is_null());
}

/// Kills `save`, which writes to the directory `out`. Its result must be one that `restore` refuses
/// or that is complete, and a second run must leave exactly the entries `expected`.
async fn kill_while_saving(save: &str, restore: &str, expected: &[&str]) {
    let service = Service::start(&["a"]).await;
    service.plane.done(&["put", "apple", "saved"]);
    let files = tempfile::tempdir().unwrap();
    let directory = files.path().join("out");
    fs::create_dir(&directory).unwrap();
    let command = |line: &str| {
        let mut command = support::kvtool();
        command.args(line.split(' ')).current_dir(&files);
        command.args(["--endpoints", &service.plane.0, "-o", "json"]);
        command
    };

    at_each_stage_of_any_thread(save, &command(save), || {
        let mut restored = command(restore).output().unwrap();
        if !restored.status.success() {
            report(&command(save).output().unwrap());
            restored = command(restore).output().unwrap();
        }
        assert_eq!(report(&restored)["keys"], 1);

        let entries = directory.read_dir().unwrap();
        let mut names = Vec::from_iter(entries.map(|entry| entry.unwrap().file_name()));
        names.sort();
        assert_eq!(names, expected);
        fs::remove_dir_all(&directory).unwrap();
        fs::create_dir(&directory).unwrap();
    });
}

#[tokio::test]
async fn killed_snapshot_of_a_partition_can_be_run_again() {
    kill_while_saving("shard snapshot 1 out/a", "shard restore out/a", &["a"]).await;
}

#[tokio::test]
async fn killed_snapshot_of_all_groups_can_be_run_again() {
    let save = "snapshot save out --all-groups";
    let restore = "shard restore out --all-groups --yes";
    kill_while_saving(save, restore, &["configuration.json", "partitions"]).await;
}
