//! Tests that every kind of source gives the same output as a running server, and is not modified.

use super::{Keyspace, failed, kvtool, lines, path_in, programs, succeeded};
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::server::{Etcd, Program, Server, free_port, test_store};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use tempfile::TempDir;

const READS: [&[&str]; 7] = [
    &["dump"],
    &["dump", "--rev", "5", "-o", "json"],
    &["dump", "--from", "/a/10", "--limit", "1", "--keys-only"],
    &["dump", "--history"],
    &["dump", "--history", "--rev", "7", "/a/1"],
    &["inspect-keyspace", "--versions"],
    &["inspect-keyspace", "--rev", "5", "--prefix", "/a/"],
];

/// Writes revisions 2 to 10, and compacts at revision 4.
pub(super) async fn fill(keyspace: &mut Keyspace) {
    keyspace.put("/a/1", "compacted").await;
    keyspace.put("/a/1", "oldest").await;
    keyspace.put("/a/2", vec![0xff; 70_000]).await;
    keyspace.put("/a/1", "newer").await;
    keyspace.put_leased("/b/1", "leased", 0x1f).await;
    keyspace.delete("/a/1").await;
    keyspace.put("/a/1", "again").await;
    keyspace.put("/a/10", "gone").await;
    keyspace.delete("/a/10").await;
    keyspace.compact(4).await;
}

fn read_all(source: &[&str]) -> Vec<String> {
    let read = |args: &&[&str]| succeeded(kvtool(&[*args, source].concat()));
    READS.iter().map(read).collect()
}

fn assert_reads(source: &[&str], expected: &[String]) {
    assert_eq!(read_all(source), expected, "{source:?}");
    let checked = succeeded(kvtool(&[&["check", "--rev", "5"][..], source].concat()));
    assert!(checked.ends_with("no problems found\n"), "{checked}");
    for (revision, cause) in [("3", "has been compacted"), ("11", "future revision")] {
        let (code, _, error) = failed(kvtool(&[&["dump", "--rev", revision][..], source].concat()));
        assert_eq!(code, 4, "{source:?}: {error}");
        assert!(error.contains(cause), "{source:?}: {error}");
    }
}

/// Returns the size and the modification time of everything in a directory.
fn listing(path: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let metadata = fs::metadata(path).unwrap();
    let own = (metadata.len(), metadata.modified().unwrap());
    let mut all = BTreeMap::from([(path.to_owned(), own)]);
    for entry in fs::read_dir(path).into_iter().flatten() {
        all.extend(listing(&entry.unwrap().path()));
    }
    all
}

#[tokio::test(flavor = "multi_thread")]
async fn offline_sources_equal_the_server() {
    for program in programs("offline sources") {
        let mut keyspace = Keyspace::new(&program).await;
        fill(&mut keyspace).await;
        let endpoint = keyspace.server.endpoint();
        let expected = read_all(&["--endpoints", &endpoint]);
        let history = json!([
            {"key": "/a/1", "value": "oldest", "create_revision": 2, "mod_revision": 3, "version": 2},
            {"key": "/a/1", "value": "newer", "create_revision": 2, "mod_revision": 5, "version": 3},
            {"key": "/a/1", "deleted": true, "mod_revision": 7},
        ]);
        assert_eq!(Value::from(lines(&expected[4])), history);
        assert_eq!(lines(&expected[3]).len(), 8);
        assert!(keyspace.run(&["check"]).ends_with("no problems found\n"));

        let files = TempDir::new().unwrap();
        let snapshot = path_in(&files, "backup.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        assert!(
            Command::new("gzip")
                .arg(&snapshot)
                .status()
                .unwrap()
                .success()
        );
        assert_reads(&["--snapshot", &format!("{snapshot}.gz")], &expected);

        if !["raft", "local"].contains(&test_store().as_str()) {
            continue;
        }
        let directory = keyspace.data.path().to_str().unwrap().to_owned();
        let (_, _, error) = failed(kvtool(&["dump", "--data-dir", &directory]));
        assert!(error.contains("is using"), "{error}");
        match program {
            // The newest writes are then only in the log.
            Program::Kvtool => keyspace.server.kill(),
            Program::Etcd(Etcd { version, .. }) if version < (3, 5) => {
                crate::support::skip("etcd's data directory", "this etcd is older than 3.5");
                continue;
            }
            Program::Etcd(_) => _ = keyspace.server.terminate(),
        }
        let before = listing(keyspace.data.path());
        assert_reads(&["--data-dir", &directory], &expected);
        assert_eq!(listing(keyspace.data.path()), before);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_foundationdb_instance_equals_its_running_server() {
    let Some(cluster) = Cluster::get("FoundationDB as a source") else {
        return;
    };
    let server = Server::spawn_on(cluster, "source", "a", free_port());
    assert!(server.wait_for_log("ready to serve client requests"));
    let mut keyspace = Keyspace {
        client: Client::connect(&server.endpoint()).await.unwrap(),
        server,
        data: TempDir::new().unwrap(),
    };
    fill(&mut keyspace).await;
    let expected = read_all(&["--endpoints", &keyspace.server.endpoint()]);
    let file = format!("--fdb-cluster-file={}", cluster.file().display());
    assert_reads(&["--store=fdb", "--instance=source", &file], &expected);
    keyspace.run(&["diff", "fdb:source", &file]);
    keyspace.run(&["check"]);
}

/// Such a database keeps its keys inside the page that lists the buckets.
#[tokio::test(flavor = "multi_thread")]
async fn a_tiny_snapshot_is_read() {
    for program in programs("tiny snapshot") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("b", "1").await;
        keyspace.put("a", "2").await;
        let files = TempDir::new().unwrap();
        let snapshot = path_in(&files, "backup.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        let mut offline = kvtool(&["dump", "--snapshot", &snapshot]);
        offline.env("KVTOOL_ENDPOINTS", keyspace.server.endpoint());
        assert_eq!(succeeded(offline), keyspace.run(&["dump"]));
    }
}

#[test]
fn bad_sources_are_named() {
    let files = TempDir::new().unwrap();
    let (text, missing) = (path_in(&files, "text"), path_in(&files, "missing"));
    fs::write(&text, "not a snapshot").unwrap();
    let directory = files.path().to_str().unwrap();
    for (source, expected, cause) in [
        (&["--snapshot", &missing][..], 2, "No such file"),
        (&["--snapshot", directory][..], 2, "use --data-dir"),
        (&["--snapshot", &text][..], 2, "not a snapshot"),
        (
            &["--data-dir", &missing][..],
            1,
            "does not contain a kvtool store",
        ),
        (
            &["--snapshot", &text, "--endpoints", "127.0.0.1:1"][..],
            2,
            "give one source",
        ),
        (
            &["--snapshot", &text, "--instance", "a"][..],
            2,
            "--instance requires",
        ),
    ] {
        let (code, _, error) = failed(kvtool(&[&["dump"][..], source].concat()));
        assert_eq!(code, expected, "{error}");
        assert!(error.contains(cause), "{error}");
    }
    assert!(!Path::new(&missing).exists());
}

/// The commit index of the last write is not stored yet, and the member's name is only in the log.
#[tokio::test(flavor = "multi_thread")]
async fn a_killed_single_member_shows_its_last_write() {
    let mut cluster = crate::support::raft_cluster::RaftCluster::new(1, &[]);
    cluster.start(0);
    assert!(cluster.server(0).wait_for_log("ready to serve"));
    let mut kv = cluster.client(0).await.kv;
    for key in ["a", "b", "last"] {
        let put = kvtool::pb::etcdserverpb::PutRequest {
            key: key.into(),
            ..Default::default()
        };
        kv.put(put).await.unwrap();
    }
    cluster.kill(0);
    let directory = cluster.directory(0).to_str().unwrap();
    let dump = kvtool(&["dump", "--data-dir", directory]).output().unwrap();
    assert!(String::from_utf8_lossy(&dump.stdout).contains("last"));
}
