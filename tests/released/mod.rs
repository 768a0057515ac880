//! Opens the data that each release stored, and compares `kvtool dump` with that release's output.
//!
//! A subdirectory is named after the commit of a release. Its keyspaces were compacted at
//! revision 6 and hold a lease, the user `alice` and the role `reader`. `formats` instead has a sample
//! of each format that is written only on demand.

use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::server::{Server, free_port};
use kvtool::pb::etcdserverpb::AuthUserGetRequest;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

const KVTOOL: &str = env!("CARGO_BIN_EXE_kvtool");

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/released/6bc1a0a")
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

fn serve(backend: &[&str], path: impl AsRef<OsStr>) -> Server {
    let port = free_port();
    let mut command = Command::new(KVTOOL);
    command.args(["serve", "--name", "fixture"]);
    command.args(backend).arg(path);
    command.arg(format!("--listen-client-urls=http://127.0.0.1:{port}"));
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

/// Compares the keyspace at `revision` with a dump. A fixed revision keeps the result independent
/// of when the lease in the sample expires.
fn assert_dump(server: &Server, revision: &str, expected: &str) {
    let args = ["dump", "--rev", revision, "--endpoints", &server.endpoint()];
    assert_eq!(dump(&args), expected);
}

/// Runs `kvtool dump`, and removes the field that the release did not print.
fn dump(args: &[&str]) -> String {
    let line = |line: &str| match line.rsplit_once(",\"lease_ttl\":") {
        Some((start, _)) => format!("{start}}}\n"),
        None => format!("{line}\n"),
    };
    let text = output(Command::new(KVTOOL).args(args));
    text.lines().map(line).collect()
}

/// Checks a keyspace and compares it with a dump, without a server.
fn assert_offline(source: &[&str], expected: &str) {
    output(Command::new(KVTOOL).arg("check").args(source));
    let revision = newest_revision(expected);
    let args = ["dump", "--rev", &revision];
    assert_eq!(dump(&[&args[..], source].concat()), expected);
}

/// Returns the highest `mod_revision` of a dump.
fn newest_revision(dump: &str) -> String {
    let revisions = dump.lines().filter_map(|line| {
        let record: serde_json::Value = serde_json::from_str(line).expect("JSON");
        record["mod_revision"].as_i64()
    });
    revisions.max().expect("a key").to_string()
}

#[tokio::test]
async fn released_data_directories_open_whole() {
    for store in ["raft", "local"] {
        let directory = tempfile::tempdir().unwrap();
        let archive = sample(&format!("{store}.data.tar.gz"));
        let mut tar = Command::new("tar");
        output(tar.arg("-xzf").arg(archive).current_dir(&directory));
        let data = directory.path().join(format!("{store}.data"));
        let expected = unzipped(&format!("{store}.dump.jsonl.gz"));
        assert_offline(&["--data-dir", data.to_str().unwrap()], &expected);

        let server = serve(&["--store", store, "--data-dir"], data);
        assert_dump(&server, &newest_revision(&expected), &expected);
        let older = std::fs::read_to_string(sample("dump-rev8.jsonl")).unwrap();
        assert_dump(&server, "8", &older);

        let mut client = Client::connect(&server.endpoint()).await.unwrap();
        let name = "alice".to_owned();
        let alice = client.auth.user_get(AuthUserGetRequest { name }).await;
        assert_eq!(alice.unwrap().into_inner().roles, ["reader"]);
    }
}

/// A large delete between the two puts raised the format of this Raft member's keyspace.
#[test]
fn keyspace_format_4_opens() {
    let directory = tempfile::tempdir().unwrap();
    let archive = sample("../formats/keyspace-4.tar.gz");
    let mut tar = Command::new("tar");
    output(tar.arg("-xzf").arg(archive).current_dir(&directory));
    let server = serve(&["--data-dir"], directory.path().join("raft.data"));
    let expected = concat!(
        r#"{"key":"kept/after","value":"2","create_revision":34,"mod_revision":34,"version":1}"#,
        "\n",
        r#"{"key":"kept/before","value":"1","create_revision":2,"mod_revision":2,"version":1}"#,
        "\n",
    );
    assert_dump(&server, "34", expected);
}

#[test]
fn a_released_foundationdb_instance_opens_whole() {
    let Some(cluster) = Cluster::own("released FoundationDB data") else {
        return;
    };
    for line in unzipped("fdb.raw.hex.gz").lines() {
        let (key, value) = line.split_once(':').unwrap();
        let (key, value) = (fdbcli_word(key), fdbcli_word(value));
        cluster.command(&format!("writemode on; set {key} {value}"));
    }
    let backend = ["--store=fdb", "--instance=fixture", "--fdb-cluster-file"];
    let server = serve(&backend, cluster.file());
    let expected = unzipped("fdb.dump.jsonl.gz");
    assert_dump(&server, &newest_revision(&expected), &expected);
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
