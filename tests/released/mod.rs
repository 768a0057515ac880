//! Opens the data that each release stored, and compares `kvtool dump` with that release's output.
//!
//! A subdirectory is named after the commit of a release. Its keyspaces hold a lease, the user
//! `alice` and the role `reader`. `formats` instead has a sample of each format that is written only
//! on demand.

use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, AuthUserGetRequest, StatusRequest};
use serde_json::Value;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const FIRST_RELEASE: &str = "6bc1a0a";
const RELEASES: [&str; 9] = [
    FIRST_RELEASE,
    "6b4aa21",  // 0.1.0
    "6e229727", // 0.2.0
    "6e578f9e", // 0.3.0
    "cf98221e", // 0.4.0
    "c5c5efa0", // 0.5.0
    "2305fb2b", // 0.6.0
    "2cff8151", // 0.7.0
    "e86da0c5", // 0.8.0
];

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/released")
        .join(name)
}

/// Runs a command that must succeed and returns its output.
fn output(command: &mut Command) -> String {
    let output = command.output().expect("the program runs");
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

fn unzipped(name: &str) -> String {
    output(Command::new("gzip").arg("-dc").arg(sample(name)))
}

/// Unpacks an archive into a new temporary directory.
fn unpacked(name: &str) -> TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut tar = Command::new("tar");
    output(tar.arg("-xzf").arg(sample(name)).current_dir(&directory));
    directory
}

fn serve(backend: &[&str], path: impl AsRef<OsStr>) -> Server {
    serve_at(free_port(), backend, path)
}

fn serve_at(port: u16, backend: &[&str], path: impl AsRef<OsStr>) -> Server {
    let mut command = support::kvtool();
    command.args(["serve", "--name", "fixture"]);
    command.args(backend).arg(path);
    command.arg(format!("--listen-client-urls=http://127.0.0.1:{port}"));
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

/// Compares the keyspace at `revision` with a dump. A fixed revision keeps the result independent
/// of when the lease in the sample expires.
fn assert_dump(server: &Server, revision: &str, expected: &str) {
    let args = ["dump", "--rev", revision, "--endpoints", &server.endpoint()];
    assert_prints(&args, expected);
}

/// Asserts that `kvtool` prints the records of `expected`. A record may have further fields.
fn assert_prints(args: &[&str], expected: &str) {
    let printed = output(support::kvtool().args(args));
    let count = expected.lines().count();
    assert_eq!(printed.lines().count(), count, "{args:?}");
    let parse = |line| serde_json::from_str::<Value>(line).expect("JSON");
    for (printed, expected) in printed.lines().map(parse).zip(expected.lines().map(parse)) {
        for (field, value) in expected.as_object().expect("an object") {
            let key = &expected["key"];
            assert_eq!(&printed[field], value, "{field} of {key} in {args:?}");
        }
    }
}

/// Checks a keyspace and compares it with a dump, without a server.
fn assert_offline(source: &[&str], expected: &str) {
    output(support::kvtool().arg("check").args(source));
    let revision = newest_revision(expected);
    let args = ["dump", "--rev", &revision];
    assert_prints(&[&args[..], source].concat(), expected);
}

/// Returns the highest `mod_revision` of a dump.
fn newest_revision(dump: &str) -> String {
    let revisions = dump.lines().filter_map(|line| {
        let record: Value = serde_json::from_str(line).expect("JSON");
        record["mod_revision"].as_i64()
    });
    revisions.max().expect("a key").to_string()
}

#[tokio::test]
async fn released_data_directories_open_whole() {
    let stores = RELEASES.map(|release| [(release, "raft"), (release, "local")]);
    for (release, store) in stores.concat() {
        let directory = unpacked(&format!("{release}/{store}.data.tar.gz"));
        let data = directory.path().join(format!("{store}.data"));
        let expected = unzipped(&format!("{release}/{store}.dump.jsonl.gz"));
        assert_offline(&["--data-dir", data.to_str().unwrap()], &expected);

        let server = serve(&["--store", store, "--data-dir"], data);
        assert_dump(&server, &newest_revision(&expected), &expected);
        if release == FIRST_RELEASE {
            let older = std::fs::read_to_string(sample("6bc1a0a/dump-rev8.jsonl")).unwrap();
            assert_dump(&server, "8", &older);
        } else {
            let history = unzipped(&format!("{release}/{store}.history.jsonl.gz"));
            let endpoints = format!("--endpoints={}", server.endpoint());
            assert_prints(
                &["dump", "--history", "--prefix=/app/", &endpoints],
                &history,
            );
        }

        let mut client = Client::connect(&server.endpoint()).await.unwrap();
        let name = "alice".to_owned();
        let alice = client.auth.user_get(AuthUserGetRequest { name }).await;
        assert_eq!(alice.unwrap().into_inner().roles, ["reader"]);
    }
}

/// A member that 0.8.0 has restored from a snapshot has one tree and no blob files.
#[test]
fn restored_member_opens_whole() {
    let directory = unpacked("e86da0c5/restored.data.tar.gz");
    let data = directory.path().join("restored.data");
    let expected = unzipped("e86da0c5/restored.dump.jsonl.gz");
    assert_offline(&["--data-dir", data.to_str().unwrap()], &expected);

    let server = serve(&["--data-dir"], data);
    assert_dump(&server, &newest_revision(&expected), &expected);
}

/// Returns whether a data directory has blob files and a separate tree for the history.
fn has_present_layout(data: &Path) -> bool {
    let folders = ["data/blobs", "data/appended/tables"];
    folders.iter().all(|folder| {
        let files = std::fs::read_dir(data.join(folder));
        files.is_ok_and(|mut files| files.next().is_some())
    })
}

#[test]
fn defrag_and_restore_produce_the_present_layout() {
    for (name, store) in [("restored", "raft"), ("local", "local")] {
        let directory = unpacked(&format!("e86da0c5/{name}.data.tar.gz"));
        let old = directory.path().join(format!("{name}.data"));
        let expected = unzipped(&format!("e86da0c5/{name}.dump.jsonl.gz"));
        let flags = ["--store", store, "--data-dir"];
        let run = |args: &[&str]| output(support::kvtool().current_dir(&directory).args(args));

        let server = serve(&flags, &old);
        let endpoints = format!("--endpoints={}", server.endpoint());
        // Random digits, so that the value is large even if it is compressed.
        let mut random = Random::new(1);
        let large = String::from_iter((0..500).map(|_| random.next().to_string()));
        run(&["put", "large", &large, &endpoints]);
        assert!(!has_present_layout(&old));
        run(&["defrag", &endpoints]);
        assert!(has_present_layout(&old), "{name}");
        run(&["snapshot", "save", "saved.db", &endpoints]);
        drop(server);
        assert_dump(&serve(&flags, old), &newest_revision(&expected), &expected);

        let new = directory.path().join("new");
        run(&[
            "snapshot",
            "restore",
            "saved.db",
            "--store",
            store,
            "--data-dir=new",
        ]);
        assert!(has_present_layout(&new), "{name}");
        let server = serve(&flags, new);
        assert!(run(&["get", "large", "--endpoints", &server.endpoint()]).contains(&large));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_conversion_is_reported_but_frees_space_and_clears_nospace() {
    let directory = unpacked("e86da0c5/restored.data.tar.gz");
    let data = directory.path().join("restored.data");
    let server = serve(&["--data-dir"], &data);
    let endpoints = format!("--endpoints={}", server.endpoint());

    // The compaction frees 4 MB, which is too little for the server to reclaim it by itself.
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    let mut random = Random::new(1);
    for _ in 0..5 {
        let value = Vec::from_iter((0..1_000_000).map(|_| random.next() as u8));
        client.kv.put(put_request("large", value)).await.unwrap();
    }
    let status = client.maintenance.status(StatusRequest {}).await.unwrap();
    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: status.into_inner().header.unwrap().member_id,
        alarm: AlarmType::Nospace.into(),
    };
    client.maintenance.alarm(alarm).await.unwrap();

    // A file in the place of the copy's directory makes the conversion fail.
    let obstacle = data.join("data.stage");
    std::fs::write(&obstacle, "").unwrap();
    let mut compact = support::kvtool();
    compact.args([
        "compact",
        "--keep-last=0",
        "--defrag",
        "-o=json",
        &endpoints,
    ]);
    let failed = compact.output().unwrap();
    let error = String::from_utf8_lossy(&failed.stderr);
    assert_eq!(failed.status.code(), Some(4), "{error}");
    assert!(error.contains("cannot convert the data"), "{error}");

    let report = serde_json::from_slice::<Value>(&failed.stdout).unwrap();
    let member = &report["defrag"]["members"][0];
    assert_eq!(report["defrag"]["nospace"], "cleared");
    assert_eq!(member["outcome"], "not-converted");
    assert!(
        member["after_bytes"].as_u64().unwrap() < 2 << 20,
        "{report}"
    );

    std::fs::remove_file(obstacle).unwrap();
    output(support::kvtool().args(["defrag", &endpoints]));
    assert!(data.join("data/appended").exists());
}

/// The sample is a `--store local` that was killed. Its second key is only in the log.
#[test]
fn data_format_5_opens_on_both_backends() {
    let expected = concat!(
        r#"{"key":"flushed","value":"1","mod_revision":2}"#,
        "\n",
        r#"{"key":"logged","value":"1","mod_revision":3}"#,
        "\n",
    );
    for store in ["local", "raft"] {
        let directory = unpacked("formats/data-5.tar.gz");
        let data = directory.path().join("local.data");
        assert_offline(&["--data-dir", data.to_str().unwrap()], expected);
        for _ in 0..2 {
            let server = serve(&["--store", store, "--data-dir"], &data);
            assert_dump(&server, "3", expected);
        }
    }
}

/// A large delete between the two puts raised the format of this Raft member's keyspace.
#[test]
fn keyspace_format_4_opens() {
    let directory = unpacked("formats/keyspace-4.tar.gz");
    let server = serve(&["--data-dir"], directory.path().join("raft.data"));
    let expected = concat!(
        r#"{"key":"kept/after","value":"2","create_revision":34,"mod_revision":34,"version":1}"#,
        "\n",
        r#"{"key":"kept/before","value":"1","create_revision":2,"mod_revision":2,"version":1}"#,
        "\n",
    );
    assert_dump(&server, "34", expected);
}

/// The sample is a standby whose source is gone. Its second key has a lease of an hour.
#[test]
fn keyspace_format_5_opens_and_can_be_promoted() {
    let directory = unpacked("formats/keyspace-5.tar.gz");
    let follow = format!("--follow=127.0.0.1:{}", free_port());
    let server = serve(&[&follow, "--data-dir"], directory.path().join("raft.data"));
    let promote = ["promote", "--force", "--endpoints", &server.endpoint()];
    assert!(output(support::kvtool().args(promote)).contains("revision 3"));
    let expected = std::fs::read_to_string(sample("formats/keyspace-5.jsonl")).unwrap();
    assert_prints(&["dump", "--endpoints", &server.endpoint()], &expected);
}

/// The sample has a pod, a padded frame, a value of two chunks and a random value.
#[test]
fn keyspace_format_6_opens() {
    let directory = unpacked("formats/keyspace-6.tar.gz");
    let data = directory.path().join("raft.data");
    let expected = unzipped("formats/keyspace-6.jsonl.gz");
    assert_offline(&["--data-dir", data.to_str().unwrap()], &expected);
    assert_dump(&serve(&["--data-dir"], data), "5", &expected);
}

#[test]
fn released_tenants_and_their_archive_open_whole() {
    RELEASES[3..].iter().copied().for_each(assert_tenants_open);
}

fn assert_tenants_open(release: &str) {
    let expected = unzipped(&format!("{release}/team-a.dump.jsonl.gz"));
    let directory = unpacked(&format!("{release}/fleet.tar.gz"));
    let archive = directory.path().join("fleet");
    let dump = [
        "dump",
        "--tenant=team-a",
        "--backup",
        archive.to_str().expect("UTF-8"),
    ];
    assert_prints(&dump, &expected);

    let directory = unpacked(&format!("{release}/tenants.data.tar.gz"));
    let data = directory.path().join("tenants.data");
    let source = [
        "--instance=team-a",
        "--data-dir",
        data.to_str().expect("UTF-8"),
    ];
    assert_offline(&source, &expected);
}

#[test]
fn released_standbys_and_archives_open_whole() {
    RELEASES[2..].iter().copied().for_each(assert_copies_open);
}

/// The archive and the standby are copies of one etcd.
fn assert_copies_open(release: &str) {
    let expected = unzipped(&format!("{release}/source.dump.jsonl.gz"));
    let directory = unpacked(&format!("{release}/archive.tar.gz"));
    let archive = directory.path().join("archive");
    assert_prints(&["dump", "--backup", &archive.to_string_lossy()], &expected);

    let directory = unpacked(&format!("{release}/standby.data.tar.gz"));
    let follow = format!("--follow=127.0.0.1:{}", free_port());
    let server = serve(
        &[&follow, "--data-dir"],
        directory.path().join("standby.data"),
    );
    output(support::kvtool().args(["promote", "--force", "--endpoints", &server.endpoint()]));
    assert_prints(&["dump", "--endpoints", &server.endpoint()], &expected);
}

#[test]
fn released_shard_nodes_open_whole() {
    RELEASES[1..]
        .iter()
        .copied()
        .for_each(assert_shard_node_opens);
}

/// The sample is a master that is also its only group, and that has two partitions.
fn assert_shard_node_opens(release: &str) {
    let directory = unpacked(&format!("{release}/shard.data.tar.gz"));
    let port = free_port();
    let master = format!("--shard-master=127.0.0.1:{port}");
    let flags = ["--shard-group=a", &master, "--data-dir"];
    let server = serve_at(port, &flags, directory.path().join("shard.data"));
    for (key, value) in [("greeting", "hello world"), ("zebra", "stripes")] {
        let args = ["shard", "get", key, "--endpoints", &server.endpoint()];
        assert_eq!(output(support::kvtool().args(args)).trim_end(), value);
    }
}

#[test]
fn released_foundationdb_instances_open_whole() {
    for release in RELEASES {
        let Some(cluster) = Cluster::own("released FoundationDB data") else {
            return;
        };
        for line in unzipped(&format!("{release}/fdb.raw.hex.gz")).lines() {
            let (key, value) = line.split_once(':').unwrap();
            let (key, value) = (fdbcli_word(key), fdbcli_word(value));
            cluster.command(&format!("writemode on; set {key} {value}"));
        }
        let backend = ["--store=fdb", "--instance=fixture", "--fdb-cluster-file"];
        let server = serve(&backend, cluster.file());
        let expected = unzipped(&format!("{release}/fdb.dump.jsonl.gz"));
        assert_dump(&server, &newest_revision(&expected), &expected);
    }
}

/// Quotes hex-encoded bytes for `fdbcli`. Only what needs it is escaped, so that a chunk of a large
/// value fits into one argument.
fn fdbcli_word(hex: &str) -> String {
    let mut word = String::from('"');
    for start in (0..hex.len()).step_by(2) {
        match u8::from_str_radix(&hex[start..start + 2], 16).expect("hex") {
            byte if byte.is_ascii_alphanumeric() || byte == b'_' => word.push(byte.into()),
            byte => word.push_str(&format!("\\x{byte:02x}")),
        }
    }
    word + "\""
}
