//! Continuous backups of a whole service, and restores after the loss of every disk.

use super::Plane;
use super::toolkit::{Service, assert_fails, fruit, kvtool, path_in, report, stderr};
use crate::recovery::backup::{PUBLIC_KEY, SECRET_KEY};
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::{eventually, until_some};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::join_all;
use kvtool::pb::etcdserverpb::SnapshotRequest;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, SystemTime};
use tempfile::TempDir;

/// A `kvtool backup run --all-groups`, and its archive.
struct Backup {
    process: Server,
    archive: String,
    files: TempDir,
}

impl Backup {
    fn start(service: &Service) -> Self {
        let files = tempfile::tempdir().unwrap();
        let archive = path_in(&files, "archive");
        Self {
            process: spawn(service, &[&archive, "--all-groups"]),
            archive,
            files,
        }
    }

    /// Returns the time of the last complete point, if there is one.
    fn complete_to(&self) -> Option<SystemTime> {
        let output = kvtool(&[
            "backup",
            "list",
            &self.archive,
            "--all-groups",
            "-o",
            "json",
        ]);
        let listing: Value = serde_json::from_slice(&output.stdout).ok()?;
        Some(parse_time(&listing["complete_to"]))
    }

    /// Waits for a complete point that has all earlier writes.
    async fn catch_up(&self, service: &Service) {
        let now = SystemTime::now();
        eventually("a complete point", async || {
            // An idle service gets a new point only once a minute.
            service.plane.done(&["remove", "missing"]);
            self.complete_to().is_some_and(|time| time > now)
        })
        .await;
    }

    /// Restores the archive to a new directory, and returns the report.
    fn restore(&self, flags: &[&str]) -> Value {
        let directory = path_in(&self.files, &rand::random::<u64>().to_string());
        let args = [
            "backup",
            "restore",
            &self.archive,
            &directory,
            "--all-groups",
            "-o",
            "json",
        ];
        report(&kvtool(&[&args[..], flags].concat()))
    }
}

fn spawn(service: &Service, args: &[&str]) -> Server {
    let port = free_port();
    let mut command = support::kvtool();
    command
        .args(["backup", "run", "--interval=200ms"])
        .args(args);
    command.args(["--endpoints", &service.plane.0]);
    command.arg(format!("--listen-metrics=127.0.0.1:{port}"));
    Server::run(command, ([127, 0, 0, 1], port).into())
}

fn parse_time(time: &Value) -> SystemTime {
    humantime::parse_rfc3339(time.as_str().unwrap()).unwrap()
}

/// Makes `target` hold what `backup restore` has written, and returns its keys.
async fn load(target: &Service, restored: &Value) -> BTreeMap<String, String> {
    let directory = restored["directory"].as_str().unwrap();
    target
        .plane
        .done(&["restore", directory, "--all-groups", "--force"]);
    target.contents().await
}

/// An append that the service has acknowledged.
struct Append {
    key: &'static str,
    word: String,
    acknowledged_at: SystemTime,
}

/// Checks the values of keys to which one writer each has appended unique words.
///
/// Each value must be a prefix of its writer's words, so that none is repeated or skipped. It must
/// also have all words that were acknowledged before `complete_to`. Returns the number of those.
fn check_appends(
    appends: &[Append],
    restored: &BTreeMap<String, String>,
    complete_to: SystemTime,
) -> usize {
    let keys = HashSet::<&str>::from_iter(appends.iter().map(|append| append.key));
    assert!(restored.keys().all(|key| keys.contains(key.as_str())));

    let mut required_count = 0;
    for key in keys {
        let written = Vec::from_iter(appends.iter().filter(|append| append.key == key));
        let words = Vec::from_iter(written.iter().map(|append| append.word.as_str()));
        let value = restored.get(key).map_or("", String::as_str);
        let found = Vec::from_iter(value.split_whitespace());
        assert!(words.starts_with(&found), "{key} has {value}");

        let required = written.partition_point(|append| append.acknowledged_at < complete_to);
        assert!(found.len() >= required, "{key} lacks word {}", found.len());
        required_count += required;
    }
    required_count
}

/// Moves, splits and merges partitions without a pause, and counts the rounds.
fn keep_changing(plane: &Plane, rounds: &AtomicUsize, is_over: &AtomicBool) {
    for group in ["c", "a", "b"].into_iter().cycle() {
        if is_over.load(Ordering::Relaxed) {
            return;
        }
        plane.done(&["move", "50", group]);
        plane.done(&["split", "p"]);
        plane.done(&["merge", "50"]);
        rounds.fetch_add(1, Ordering::Relaxed);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_appends_survive_moves_and_the_loss_of_every_disk() {
    let mut service = Service::start(&["a", "b"]).await;
    service.plane.done(&["add-partition", "m", "--id", "50"]);
    let mut backup = Backup::start(&service);
    backup.catch_up(&service).await;
    // The backup must notice this group by itself.
    service.add_group("c").await;

    let rounds = Arc::new(AtomicUsize::new(0));
    let is_over = Arc::new(AtomicBool::new(false));
    let changing = tokio::task::spawn_blocking({
        let plane = Plane(service.plane.0.clone());
        let rounds = rounds.clone();
        let is_over = is_over.clone();
        move || keep_changing(&plane, &rounds, &is_over)
    });

    let client = service.client();
    let appends = RefCell::new(Vec::new());
    let write = async |key: &'static str| {
        for number in 0.. {
            if is_over.load(Ordering::Relaxed) {
                return;
            }
            client.append(key, format!("{number} ")).await.unwrap();
            appends.borrow_mut().push(Append {
                key,
                word: format!("{number}"),
                acknowledged_at: SystemTime::now(),
            });
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };

    // The backup is killed while the writes and changes go on, so that its archives end anywhere.
    let halfway = Cell::new(SystemTime::now());
    let kill_backup = async {
        for wanted_rounds in [2, 4] {
            halfway.set(SystemTime::now());
            eventually("the changes", async || {
                rounds.load(Ordering::Relaxed) >= wanted_rounds || changing.is_finished()
            })
            .await;
            backup.catch_up(&service).await;
        }
        backup.process.kill();
        is_over.store(true, Ordering::Relaxed);
    };
    tokio::join!(join_all(["apple", "melon", "plum"].map(write)), kill_backup);
    changing.await.unwrap();
    let appends = appends.into_inner();
    drop(service);

    let verify = [
        "backup",
        "verify",
        &backup.archive,
        "--all-groups",
        "-o",
        "json",
    ];
    let verified = report(&kvtool(&verify));
    assert_eq!(verified["groups"].as_array().unwrap().len(), 3);

    let replacement = Service::start(&["a", "b", "c"]).await;
    let restored = backup.restore(&[]);
    assert_eq!(restored["time"], verified["complete_to"]);
    let keys = load(&replacement, &restored).await;
    let required = check_appends(&appends, &keys, parse_time(&restored["time"]));
    assert!(required > 0);

    // A restore to a time has nothing that was written later. Each writer may have had one append
    // under way.
    let time = humantime::format_rfc3339_millis(halfway.get()).to_string();
    let restored = backup.restore(&["--to-time", &time]);
    let keys = load(&replacement, &restored).await;
    check_appends(&appends, &keys, parse_time(&restored["time"]));
    let earlier = appends
        .iter()
        .filter(|append| append.acknowledged_at <= halfway.get());
    let found = keys.values().flat_map(|value| value.split_whitespace());
    assert!(found.count() <= earlier.count() + 3);

    // Pruning deletes the earlier epochs, and keeps the last complete point.
    let prune = [
        "backup",
        "prune",
        &backup.archive,
        "--all-groups",
        "--keep=1ms",
        "-o",
        "json",
    ];
    report(&kvtool(&prune));
    let epochs = fs::read_dir(Path::new(&backup.archive).join("epochs")).unwrap();
    assert_eq!(epochs.count(), 1);
    assert_eq!(backup.restore(&[])["time"], verified["complete_to"]);
}

#[tokio::test]
async fn emptied_group_keeps_its_last_state_while_the_others_are_backed_up() {
    let mut service = Service::with_fruit().await;
    let mut backup = Backup::start(&service);
    backup.catch_up(&service).await;

    service.erase("b");
    service.plane.done(&["put", "apple", "later"]);
    assert_eq!(backup.process.terminate().code(), Some(1));
    assert_eq!(
        backup
            .process
            .logged("the last changes of b were not stored"),
        1
    );
    drop(service);

    let mut expected = fruit();
    expected.insert("apple".to_owned(), "later".to_owned());
    let replacement = Service::start(&["only"]).await;
    assert_eq!(load(&replacement, &backup.restore(&[])).await, expected);

    // The replacement is another service, so it must not continue the archive.
    let output = replacement.run(&["backup", "run", &backup.archive, "--all-groups"]);
    assert_fails(&output, 2, "belongs to the sharded service");
}

#[tokio::test]
async fn emptied_group_replaces_its_archive_only_when_it_has_joined() {
    let mut service = Service::with_fruit().await;
    let backup = Backup::start(&service);
    backup.catch_up(&service).await;
    let timelines = || backup.process.logged("starting timeline");

    // A write to the empty cluster must not make a difference.
    service.erase("b");
    let url = service.nodes["b"].endpoint();
    assert!(
        kvtool(&["put", "k", "v", "--endpoints", &url])
            .status
            .success()
    );
    eventually("the refusal", async || {
        timelines() > 0 || backup.process.logged("b: it has lost its data") > 0
    })
    .await;
    assert_eq!(timelines(), 0, "{}", backup.process.log());

    service.plane.done(&["join", "b", &url, "--force"]);
    backup.catch_up(&service).await;
    assert_eq!(timelines(), 1, "{}", backup.process.log());

    let directory = path_in(&backup.files, "latest");
    let restore = ["backup", "restore", &backup.archive, &directory];
    let refused = kvtool(&restore);
    assert_fails(&refused, 2, "the group b: the source's revision went back");
    assert_fails(
        &kvtool(&["backup", "verify", &backup.archive]),
        2,
        "went back",
    );

    // The error names a time before the loss, and one for the newest data.
    let advice = stderr(&refused);
    let times = Vec::from_iter(advice.split("--to-time '").skip(1));
    assert_eq!(times.len(), 2, "{advice}");
    for text in times {
        backup.restore(&["--to-time", text.split('\'').next().unwrap()]);
    }
}

#[tokio::test]
async fn stopped_backup_has_the_last_write_and_verify_finds_what_it_loses() {
    let service = Service::with_fruit().await;
    let mut backup = Backup::start(&service);
    until_some("a complete point", async || backup.complete_to()).await;
    service.plane.done(&["put", "plum", "last"]);
    assert!(
        backup.process.terminate().success(),
        "{}",
        backup.process.log()
    );
    assert_eq!(backup.restore(&[])["keys"], 4);

    let archive = &backup.archive;
    let only_master = service.run(&["backup", "run", archive, "--own-keyspace"]);
    assert_fails(&only_master, 2, "holds the archives of a sharded service");

    // The archive of a group looks intact if its last segments are lost, but the point shows it.
    let log = Path::new(archive).join("groups/b/log");
    let mut segments = Vec::from_iter(
        fs::read_dir(log)
            .unwrap()
            .map(|entry| entry.unwrap().path()),
    );
    segments.sort();
    for segment in &segments[1..] {
        fs::remove_file(segment).unwrap();
    }
    let verified = kvtool(&["backup", "verify", archive, "--all-groups"]);
    assert!(!verified.status.success());
    assert!(
        stderr(&verified).contains("failed for b"),
        "{}",
        stderr(&verified)
    );

    let directory = path_in(&backup.files, "failed");
    let restored = kvtool(&["backup", "restore", archive, &directory, "--all-groups"]);
    assert!(stderr(&restored).contains("cannot restore the group b"));
    assert_eq!(fs::read_dir(directory).unwrap().count(), 0);
}

#[tokio::test]
async fn backup_goes_on_without_the_master_and_follows_later_moves() {
    let service = Service::with_fruit().await;
    let backup = Backup::start(&service);
    backup.catch_up(&service).await;
    let client = service.client();
    client.get("apple").await.unwrap();

    service.master.signal("STOP");
    let stopped_at = SystemTime::now();
    eventually("a complete point", async || {
        client.put("apple", "old").await.unwrap();
        backup.complete_to().is_some_and(|time| time > stopped_at)
    })
    .await;
    service.master.signal("CONT");

    service.plane.done(&["move", "77", "a"]);
    backup.catch_up(&service).await;
    let restored = backup.restore(&[]);
    let partitions = restored["partitions"].as_array().unwrap();
    let moved = partitions.iter().find(|saved| saved["partition"] == 77);
    assert_eq!(moved.unwrap()["group"], "a");
}

#[tokio::test]
async fn encrypted_archive_hides_the_bounds_of_partitions_and_stays_encrypted() {
    let service = Service::start(&["a"]).await;
    service.plane.done(&["put", "k", "v"]);
    let files = tempfile::tempdir().unwrap();
    let archive = path_in(&files, "archive");
    let mut process = spawn(
        &service,
        &[&archive, "--all-groups", "--recipient", PUBLIC_KEY],
    );
    assert!(process.wait_for_log("can be restored"), "{}", process.log());
    assert!(process.terminate().success(), "{}", process.log());

    let output = service.run(&["backup", "run", &archive, "--all-groups"]);
    assert_fails(&output, 2, "the archive is encrypted");
    let epoch = fs::read(Path::new(&archive).join("epochs/000000000001")).unwrap();
    let epoch: Value = serde_json::from_slice(&epoch).unwrap();
    let configuration = STANDARD.decode(epoch["configuration"].as_str().unwrap());
    assert!(configuration.unwrap().starts_with(b"age-encryption.org"));

    let directory = path_in(&files, "restored");
    let restore = [
        "backup",
        "restore",
        &archive,
        &directory,
        "--all-groups",
        "-o",
        "json",
    ];
    assert_fails(&kvtool(&restore), 2, "--identity");
    let key = path_in(&files, "backup.key");
    fs::write(&key, SECRET_KEY).unwrap();
    let restored = report(&kvtool(&[&restore[..], &["--identity", &key]].concat()));
    assert_eq!(restored["keys"], 1);
}

/// In the samples, `melon` was moved from a kvtool to an etcd, and was then overwritten.
#[tokio::test]
async fn samples_of_format_1_are_restored() {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/shard");
    let archive = samples.join("format-1-archive");
    let files = tempfile::tempdir().unwrap();
    let restored = path_in(&files, "restored");
    let args = ["backup", "restore", archive.to_str().unwrap(), &restored];
    report(&kvtool(
        &[&args[..], &["--all-groups", "-o", "json"]].concat(),
    ));

    let service = Service::start(&["a"]).await;
    let snapshot = samples.join("format-1-service");
    for directory in [restored.as_str(), snapshot.to_str().unwrap()] {
        service.plane.done(&["put", "melon", "other"]);
        service
            .plane
            .done(&["restore", directory, "--all-groups", "--force"]);
        assert_eq!(service.contents().await, fruit());
    }
}

#[tokio::test]
async fn backup_of_a_master_takes_in_its_first_group_and_keeps_its_own_keys() {
    let mut service = Service::start(&[]).await;
    let files = tempfile::tempdir().unwrap();
    let [archive, restored, own] = ["archive", "restored", "own"].map(|name| path_in(&files, name));
    let mut process = spawn(&service, &[&archive]);
    assert!(process.wait_for_log("backing up"), "{}", process.log());

    service.add_group("a").await;
    assert!(process.wait_for_log("can be restored"), "{}", process.log());
    service.plane.done(&["put", "k", "v"]);
    let mut master = Client::connect(&service.plane.0).await.unwrap();
    master.kv.put(put_request("own-key", "1")).await.unwrap();
    assert!(process.terminate().success(), "{}", process.log());

    for command in [&["list"][..], &["verify"], &["prune", "--keep=1d"]] {
        let parts = report(&kvtool(
            &[&["backup"], command, &[&archive, "-ojson"]].concat(),
        ));
        assert_eq!(parts["groups"][0]["name"], "a");
        assert!(parts["master"].is_object());
    }
    let restore = ["backup", "restore", &archive, "-ojson"];
    assert_eq!(
        report(&kvtool(&[&restore[..], &[&restored]].concat()))["keys"],
        1
    );
    report(&kvtool(&[&restore[..], &[&own, "--own-keyspace"]].concat()));
    let keys = kvtool(&["dump", "--snapshot", &own, "--prefix=own-key"]);
    assert!(!keys.stdout.is_empty());
    assert_fails(
        &kvtool(&["dump", "--backup", &archive]),
        2,
        "sharded service",
    );
}

#[tokio::test]
async fn service_does_not_take_the_archive_of_another_cluster() {
    let service = Service::start(&["a"]).await;
    let files = tempfile::tempdir().unwrap();
    let archive = path_in(&files, "archive");
    let flags = ["--initial-cluster-token=other"];
    let other = Server::start(&Program::Kvtool, &files.path().join("other"), &flags);
    let mut command = support::kvtool();
    command.args(["backup", "run", &archive, "--endpoints", &other.endpoint()]);
    let mut process = Server::run(command, ([127, 0, 0, 1], 0).into());
    assert!(process.wait_for_log("backing up") && process.terminate().success());

    let output = service.run(&["backup", "run", &archive]);
    assert_fails(&output, 2, "holds the backup of another cluster");
}

#[tokio::test]
async fn snapshot_has_the_whole_service_unless_a_part_is_asked_for() {
    let service = Service::with_fruit().await;
    let files = tempfile::tempdir().unwrap();
    let [all, part] = ["all", "part.db"].map(|name| path_in(&files, name));
    let saved = report(&service.run(&["snapshot", "save", &all, "-ojson"]));
    assert_eq!(saved["keys"], 3);

    // etcd's clients cannot ask for a part.
    let mut master = Client::connect(&service.plane.0).await.unwrap();
    let refusal = master.maintenance.snapshot(SnapshotRequest {}).await;
    assert!(refusal.unwrap_err().message().contains("sharded service"));

    let save_part = |source: &str, flags: &[&str]| {
        kvtool(&[&["snapshot", "save", &part, source, "-ojson"], flags].concat())
    };
    let [master, group] = [&service.master, &service.nodes["a"]]
        .map(|server| format!("--endpoints={}", server.endpoint()));
    assert_fails(&save_part(&group, &[]), 2, "only the group a");
    assert_fails(
        &kvtool(&["backup", "run", &all, &group]),
        2,
        "only the group a",
    );
    for flag in ["--own-keyspace", "--as-is"] {
        for source in [&master, &group] {
            assert_eq!(report(&save_part(source, &[flag]))["file"], part);
        }
    }

    // The directory of a stopped master has none of the service's keys either.
    let directory = tempfile::tempdir().unwrap();
    let stopped = format!("--data-dir={}", directory.path().display());
    report(&save_part(&master, &["--own-keyspace"]));
    report(&kvtool(&["snapshot", "restore", &part, &stopped, "-ojson"]));
    assert_fails(&save_part(&stopped, &[]), 2, "--own-keyspace");
    report(&save_part(&stopped, &["--own-keyspace"]));
}

#[tokio::test]
async fn snapshot_at_a_master_has_its_own_keys_too() {
    let service = Service::with_fruit().await;
    let mut master = Client::connect(&service.plane.0).await.unwrap();
    let put = support::keyspace::put_request("/app/key", "precious");
    master.kv.put(put).await.unwrap();

    let files = tempfile::tempdir().unwrap();
    let all = path_in(&files, "all");
    let saved = report(&service.run(&["snapshot", "save", &all, "-ojson"]));
    assert_eq!(saved["keys"], 3);
    let file = saved["master"]["file"].as_str().unwrap();
    let dumped = report(&kvtool(&["dump", "/app/key", "--snapshot", file]));
    assert_eq!(dumped["value"], "precious");

    report(&kvtool(&["check", &all, "-ojson"]));
    std::fs::write(file, "").unwrap();
    assert_fails(&kvtool(&["check", &all]), 5, "failed the check");
}

#[tokio::test]
async fn snapshot_of_a_service_in_an_object_store_has_all_its_files() {
    let Some(store) = support::s3::S3::start("a service in S3") else {
        return;
    };
    let service = Service::with_fruit().await;
    let save = || {
        let mut command = store.reach(support::kvtool());
        command.args(["snapshot", "save", "s3://bucket/all", "-ojson"]);
        command
            .args(["--endpoints", &service.plane.0])
            .output()
            .unwrap()
    };
    let saved = report(&save());
    assert_eq!(saved["directory"], "s3://bucket/all");
    assert_fails(&save(), 2, "there are objects below");

    assert!(store.file("all/configuration.json").exists());
    let partitions = store.file("all/partitions").read_dir().unwrap();
    assert_eq!(
        partitions.count(),
        saved["partitions"].as_array().unwrap().len()
    );
}
