//! Tests that neither etcd nor its tools take kvtool's files for something else, and the reverse.
#![allow(clippy::unwrap_used)]

use crate::recovery::snapshots::{etcdutl, run, text};
use crate::support::client::{Client, get};
use crate::support::keyspace::{put, revision};
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::{self, KVTOOL, skip};
use std::fs;
use std::path::Path;

#[track_caller]
fn succeed(program: &str, arguments: &[&str]) -> String {
    let (is_done, output) = run(program, arguments);
    assert!(is_done, "{arguments:?}: {output}");
    output
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_refuses_each_directory_that_only_kvtool_can_serve() {
    let Some(etcd) = Etcd::find() else {
        return skip("etcd in kvtool's directories", "no etcd");
    };
    let directory = tempfile::tempdir().unwrap();
    let [served, restored, migrated, file] =
        ["served", "restored", "migrated", "saved.db"].map(|name| directory.path().join(name));

    let server = Server::start(&Program::Kvtool, &served, &[]);
    let source = format!("--endpoints={}", server.endpoint());
    succeed(KVTOOL, &["snapshot", "save", text(&file), &source]);
    succeed(KVTOOL, &["migrate", "--data-dir", text(&migrated), &source]);
    drop(server);

    let target = text(&restored);
    let output = succeed(
        KVTOOL,
        &["snapshot", "restore", text(&file), "--data-dir", target],
    );
    assert!(output.contains("etcdutl snapshot restore"), "{output}");

    // Without `member`, a directory is as 0.8.0 has left it.
    let [managed, upgraded] = ["managed", "upgraded"].map(|name| directory.path().join(name));
    let peer = format!("http://127.0.0.1:{}", free_port());
    let serve_managed = |data_dir: &Path| {
        let port = free_port();
        let mut command = support::kvtool();
        command.args(["serve", "--name=a", "--cluster-size=1", "--data-dir"]);
        command.arg(data_dir).args([
            format!("--listen-client-urls=http://127.0.0.1:{port}"),
            format!("--listen-peer-urls={peer}"),
            format!("--initial-advertise-peer-urls={peer}"),
            format!("--initial-cluster=a={peer}"),
        ]);
        let server = Server::run(command, ([127, 0, 0, 1], port).into());
        assert!(server.wait_for_log("ready to serve"));
    };
    serve_managed(&managed);
    serve_managed(&upgraded);
    let _ = fs::remove_dir_all(upgraded.join("member"));
    serve_managed(&upgraded);

    for data_dir in [served, restored, migrated, managed, upgraded] {
        let server = Server::spawn(&Program::Etcd(etcd.clone()), &data_dir, free_port(), &[]);
        assert!(!server.wait_for_log("serving client traffic"));
        assert!(server.log().contains("member/snap"), "{}", server.log());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn advice_for_a_crashed_etcd_names_its_wal() {
    let Some(etcd) = Etcd::find() else {
        return skip("a crashed etcd", "no etcd");
    };
    let directory = tempfile::tempdir().unwrap();
    let [data_dir, file, restored] =
        ["etcd", "copy.db", "restored"].map(|name| directory.path().join(name));
    drop(Server::start(&Program::Etcd(etcd), &data_dir, &[]));

    let source = format!("--data-dir={}", text(&data_dir));
    let (is_saved, advice) = run(KVTOOL, &["snapshot", "save", text(&file), &source]);
    assert!(!is_saved && advice.contains("only in its WAL"), "{advice}");

    fs::copy(data_dir.join("member/snap/db"), &file).unwrap();
    let target = format!("--data-dir={}", text(&restored));
    let restore = [
        "snapshot",
        "restore",
        "--skip-hash-check",
        text(&file),
        &target,
    ];
    let output = succeed(KVTOOL, &restore);
    assert!(output.contains("that etcd's WAL"), "{output}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcdutl_bumps_from_a_revision_that_was_raised() {
    const BUMP: &str = "--bump-revision=1000000000";
    let directory = tempfile::tempdir().unwrap();
    let [ours, restored, theirs, file] =
        ["kvtool", "restored", "etcd", "saved.db"].map(|name| directory.path().join(name));

    let server = Server::start(&Program::Kvtool, &ours, &[]);
    let source = format!("--endpoints={}", server.endpoint());
    let client = Client::connect(&server.endpoint()).await.unwrap();
    put(&client, "a", "value").await;
    succeed(KVTOOL, &["compact", BUMP, &source]);
    let raised = revision(&client).await;

    succeed(KVTOOL, &["snapshot", "save", text(&file), &source]);
    succeed(KVTOOL, &["check", "--snapshot", text(&file)]);
    let status = succeed(KVTOOL, &["snapshot", "status", text(&file)]);
    assert!(
        status.contains(&format!("revision {raised}, 1 keys")),
        "{status}"
    );

    let restore = ["snapshot", "restore", text(&file), BUMP, "--mark-compacted"];
    let arguments = [&restore[..], &["--data-dir", text(&restored)]].concat();
    let output = succeed(KVTOOL, &arguments);
    assert!(
        output.contains(&format!("revision {raised}; the first start raises it")),
        "{output}"
    );

    let (Some(etcdutl), Some(etcd)) = (etcdutl(), Etcd::find()) else {
        return skip("a bump by etcdutl", "no etcdutl, or no etcd");
    };
    let arguments = [&restore[..], &["--data-dir", text(&theirs)]].concat();
    succeed(etcdutl, &arguments);
    let server = Server::start(&Program::Etcd(etcd), &theirs, &[]);
    let client = Client::connect(&server.endpoint()).await.unwrap();
    assert_eq!(revision(&client).await, raised + 1_000_000_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn version_has_only_the_fields_of_the_reported_release() {
    for (version, has_storage) in [("3.5.9", false), ("3.6.0", true)] {
        let directory = tempfile::tempdir().unwrap();
        let flags = ["--etcd-version", version];
        let server = Server::start(&Program::Kvtool, directory.path(), &flags);

        let response = get(server.port(), "/version").await;
        assert!(response.contains(version), "{response}");
        assert_eq!(response.contains("storage"), has_storage, "{response}");
    }
}
