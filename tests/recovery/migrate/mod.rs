//! Tests `kvtool migrate`: the destination matches the source at every revision, including writes
//! made during the copy.

mod coverage;
pub mod follow;
mod front;
pub mod listing;
mod space;

use crate::recovery::snapshots::{WRITES, assert_same, describe_keyspace, fill, run, text, write};
use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::{leased_put, put_request};
use crate::support::random::Random;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use kvtool::pb::etcdserverpb::*;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

fn migrate(endpoint: &str, backend: &[&str]) -> (bool, String) {
    let args = ["migrate", "--endpoints", endpoint, "-o", "json"];
    run(support::KVTOOL, &[&args, backend].concat())
}

/// Runs a migration that must succeed and returns its report.
fn migrated(endpoint: &str, backend: &[&str]) -> Value {
    let (done, output) = migrate(endpoint, backend);
    assert!(done, "{output}");
    serde_json::from_str(&output).expect("JSON")
}

/// Starts kvtool on the destination backend.
fn serve(backend: &[&str]) -> Server {
    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    let mut command = support::kvtool();
    command.arg("serve").args(backend);
    command.args(["--listen-client-urls", &url]);
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

/// Migrates during concurrent writes, migrates the remainder, and compares the destination with the
/// source.
async fn check(source: &Server, backend: &[&str], expected: &str) {
    let endpoint = source.endpoint();
    let stopping = Arc::new(AtomicBool::new(false));
    let writing = tokio::spawn({
        let (endpoint, stopping) = (endpoint.clone(), stopping.clone());
        async move {
            let mut client = Client::connect(&endpoint).await.expect("a server");
            let mut random = Random::new(8);
            for number in WRITES.. {
                write(&mut client, &mut random, number).await;
                if stopping.load(Ordering::Relaxed) {
                    return;
                }
                // The comparison reads every revision, so a slow copy must not allow many more.
                let pause = Duration::from_millis((number - WRITES) as u64);
                tokio::time::sleep(pause).await;
            }
        }
    });
    let (url, flags) = (endpoint.clone(), backend.iter().map(ToString::to_string));
    let flags: Vec<_> = flags.collect();
    let copying = tokio::task::spawn_blocking(move || {
        let flags: Vec<_> = flags.iter().map(String::as_str).collect();
        migrated(&url, &flags)
    });
    let first = copying.await.expect("it ends");
    stopping.store(true, Ordering::Relaxed);
    writing.await.expect("it writes");
    assert_eq!(first["compared"], true, "{first}");

    let mut client = Client::connect(&endpoint).await.expect("a server");
    let lease = LeaseGrantRequest { ttl: 1000, id: 7 };
    client.lease.lease_grant(lease).await.expect("a lease");
    let put = leased_put("leased", "", 7);
    client.kv.put(put).await.expect("put");
    let second = migrated(&endpoint, backend);
    assert_eq!(second["revision"], second["source_revision"], "{second}");
    let between = second["revision"].as_i64().expect("a number")
        - first["revision"].as_i64().expect("a number");
    assert!(between > 0 && second["changes"].as_i64() >= Some(between));
    assert_eq!(second["leases"], 3);

    let server = serve(backend);
    assert_same(
        &describe_keyspace(&server.endpoint()).await,
        &describe_keyspace(&endpoint).await,
        expected,
    );
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let left = LeaseTimeToLiveRequest { id: 7, keys: true };
    let left = client.lease.lease_time_to_live(left).await;
    assert_eq!(left.expect("a response").into_inner().keys, ["leased"]);
    drop(server);
    let (done, output) = migrate(&endpoint, backend);
    assert!(!done && output.contains("new data directory"), "{output}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keyspace_migrates_during_writes() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let source = Server::start(&Program::Kvtool, &path("kvtool"), &[]);
    fill(&source.endpoint()).await;
    let backend = path("raft");
    check(&source, &["--data-dir", text(&backend)], "raft").await;

    let Some(etcd) = Etcd::find().filter(|etcd| etcd.version >= (3, 7)) else {
        return skip("a_keyspace_moves", "no etcd to copy from");
    };
    let source = Server::start(&Program::Etcd(etcd), &path("etcd"), &[]);
    fill(&source.endpoint()).await;
    let backend = path("local");
    let backend = ["--store", "local", "--data-dir", text(&backend)];
    check(&source, &backend, "local").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keyspace_migrates_to_foundationdb() {
    let Some(cluster) = Cluster::get("a_keyspace_moves_to_foundationdb") else {
        return;
    };
    let directory = tempfile::tempdir().expect("a temporary directory");
    let source = Server::start(&Program::Kvtool, &directory.path().join("a"), &[]);
    fill(&source.endpoint()).await;
    let file = cluster.file();
    let backend = [
        "--store=fdb",
        "--fdb-cluster-file",
        text(&file),
        "--instance",
        text(directory.path()),
    ];
    check(&source, &backend, "fdb").await;
}

/// Users and roles are copied, including those added after the first run. A migration only resumes
/// from its original source.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn auth_is_migrated_and_other_clusters_are_refused() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let source = Server::start(&Program::Kvtool, &path("a"), &[]);
    // Without a token, all single-member clusters with default flags have the same id.
    let other = ["--initial-cluster-token", "other"];
    let other = Server::start(&Program::Kvtool, &path("b"), &other);
    let backend = path("copy");
    let backend = ["--data-dir", text(&backend)];
    migrated(&source.endpoint(), &backend);
    let (done, output) = migrate(&other.endpoint(), &backend);
    assert!(!done && output.contains("another cluster"), "{output}");

    let mut client = Client::connect(&source.endpoint()).await.expect("a server");
    // Compact the revisions that the copy lacks before the next run.
    let mut newest = 0;
    for key in ["a", "b"] {
        let put = put_request(key, "");
        let put = client.kv.put(put).await.expect("put").into_inner();
        newest = put.header.expect("a header").revision;
    }
    let compaction = CompactionRequest {
        revision: newest,
        physical: true,
    };
    client.kv.compact(compaction).await.expect("compacted");
    let (done, output) = migrate(&source.endpoint(), &backend);
    assert!(!done && output.contains("--anew"), "{output}");
    let from_scratch = [&backend[..], &["--anew"]].concat();
    assert_eq!(
        migrated(&source.endpoint(), &from_scratch)["revision"],
        newest
    );

    client.enable_auth().await;
    let as_root = [&backend[..], &["--user", "root:secret"]].concat();
    migrated(&source.endpoint(), &as_root);
    let server = serve(&backend);
    let status = |password: &str| {
        let endpoint = server.endpoint();
        let user = format!("root:{password}");
        let args = ["dump", "--endpoints", &endpoint, "--user", &user];
        run(support::KVTOOL, &args).0
    };
    assert_eq!([status("secret"), status("wrong")], [true, false]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_target_keeps_its_format() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let [source, used, file] = ["source", "used", "s.db"].map(|name| directory.path().join(name));
    let source = Server::start(&Program::Kvtool, &source, &[]);
    let endpoint = format!("--endpoints={}", source.endpoint());
    assert!(
        run(
            support::KVTOOL,
            &["snapshot", "save", text(&file), &endpoint]
        )
        .0
    );

    let target = ["--data-dir", text(&used)];
    let mut server = serve(&[&target[..], &["--store=local"]].concat());
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    client.kv.put(put_request("a", "1")).await.expect("a put");
    server.terminate();
    // 0.8.0 with `--store local` refuses a later format than this.
    let old_format = "kvtool data format 1\n";
    std::fs::write(used.join("FORMAT"), old_format).expect("a format");

    let restore = ["snapshot", "restore", text(&file)];
    let member = [
        &restore[..],
        &["--initial-cluster=default=http://localhost:2380"],
    ]
    .concat();
    for (command, reason) in [
        (&restore[..], "it is not empty"),
        (&member[..], "all members of a cluster"),
        (&["migrate", &endpoint][..], "a server has opened"),
        (
            &["migrate", &endpoint, "--dry-run"][..],
            "a server has opened",
        ),
    ] {
        let (done, output) = run(support::KVTOOL, &[command, &target[..]].concat());
        assert!(!done && output.contains(reason), "{command:?}: {output}");
        let format = std::fs::read_to_string(used.join("FORMAT")).expect("a format");
        assert_eq!(format, old_format, "{command:?}");
    }
}
