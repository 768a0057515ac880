//! Tests that a copy which fails or does not fit takes no space from other instances.
#![allow(clippy::unwrap_used)]

use super::{migrate, migrated, serve};
use crate::recovery::snapshots::{run, text};
use crate::support::KVTOOL;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::mount::Mount;
use crate::support::random::Random;
use crate::support::server::{Program, Server};
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, StatusRequest};
use kvtool::pb::mvccpb::KeyValue;
use prost::Message;
use std::path::Path;

const MIB: u64 = 1 << 20;

/// Returns 1 MiB that cannot be compressed.
fn noise(random: &mut Random) -> Vec<u8> {
    Vec::from_iter((0..MIB / 8).map(|_| random.next().to_le_bytes())).concat()
}

/// Starts a server with `mebibytes` of values.
async fn source_with(data_dir: &Path, mebibytes: u64) -> Server {
    let source = Server::start(&Program::Kvtool, data_dir, &[]);
    let mut client = Client::connect(&source.endpoint()).await.unwrap();
    let mut random = Random::new(1);
    for number in 0..mebibytes {
        let put = put_request(format!("key/{number}"), noise(&mut random));
        client.kv.put(put).await.unwrap();
    }
    eventually("the source's size", async || {
        let status = client.maintenance.status(StatusRequest {}).await.unwrap();
        status.get_ref().db_size_in_use as u64 >= mebibytes * MIB
    })
    .await;
    source
}

/// Writes a database whose restore fails after `mebibytes` of values.
fn write_broken_database(path: &Path, mebibytes: i64) {
    let mut random = Random::new(1);
    let versions = (2..2 + mebibytes).map(|revision| {
        let version = KeyValue {
            key: format!("key/{revision}").into(),
            value: noise(&mut random).into(),
            create_revision: revision,
            mod_revision: revision,
            version: 1,
            lease: 0,
        };
        let at = [&revision.to_be_bytes()[..], b"_", &[0; 8]].concat();
        (at, version.encode_to_vec())
    });
    let broken = (b"no revision".to_vec(), Vec::new());
    kvtool::testing::write_database(path, versions.chain([broken]));
}

fn size_of_files(path: &Path) -> u64 {
    let entries = path.read_dir().into_iter().flatten().flatten();
    let below: u64 = entries.map(|entry| size_of_files(&entry.path())).sum();
    below + std::os::unix::fs::MetadataExt::blocks(&path.metadata().unwrap()) * 512
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failed_restore_frees_its_space_beside_another_instance() {
    let directory = tempfile::tempdir().unwrap();
    let [file, copy, data] = ["db", "copy", "data"].map(|name| directory.path().join(name));
    write_broken_database(&file, 160);
    let source = source_with(&data, 0).await;
    let target = ["--data-dir", text(&copy)];
    migrated(&source.endpoint(), &target);

    let restore = ["snapshot", "restore", text(&file), "--skip-hash-check"];
    let restore = [&restore[..], &target, &["--instance=other"]].concat();
    let (done, output) = run(KVTOOL, &restore);
    assert!(!done && output.contains("invalid revision"), "{output}");
    let bytes = size_of_files(&copy);
    assert!(bytes < 10 * MIB, "{bytes}");
}

#[test]
fn failed_restore_leaves_no_values_in_foundationdb() {
    let Some(cluster) = Cluster::own("a failed restore into FoundationDB") else {
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("db");
    write_broken_database(&file, 4);

    let store = format!("--fdb-cluster-file={}", cluster.file().display());
    let restore = ["snapshot", "restore", text(&file), "--skip-hash-check"];
    let (done, output) = run(KVTOOL, &[&restore[..], &["--store=fdb", &store]].concat());
    assert!(!done && output.contains("invalid revision"), "{output}");

    let mut read = cluster.tool("fdbcli");
    read.args(["--exec", r#"getrangekeys "" \xfe 1000"#, "-C"]);
    let keys = read.arg(cluster.file()).output().unwrap();
    assert!(keys.status.success(), "{keys:?}");
    let keys = String::from_utf8_lossy(&keys.stdout);
    assert!(!keys.contains("key/"), "{keys}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copy_that_would_fill_foundationdb_is_refused() {
    let Some(cluster) = Cluster::in_memory("a copy that fills FoundationDB", "130MiB") else {
        return;
    };
    let store = format!("--fdb-cluster-file={}", cluster.file().display());
    let neighbor = serve(&["--store=fdb", &store, "--instance=neighbor"]);
    let directory = tempfile::tempdir().unwrap();
    let source = source_with(directory.path(), 40).await;

    let target = ["--store=fdb", &store];
    // A new cluster needs some seconds for its first figures.
    let dry_run = [&target[..], &["--dry-run"]].concat();
    eventually("the refusal of the dry run", async || {
        let (done, output) = migrate(&source.endpoint(), &dry_run);
        !done && output.contains("FoundationDB has space for only")
    })
    .await;
    let (done, output) = migrate(&source.endpoint(), &target);
    assert!(!done && output.contains("not enough space"), "{output}");

    let mut client = Client::connect(&neighbor.endpoint()).await.unwrap();
    client.kv.put(put_request("a", "1")).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dry_run_counts_the_snapshot_and_the_copy() {
    // Beside its reserve, the disk has space for either, and not for both.
    let Some(mount) = Mount::new("a dry run on a small disk", "size=128m") else {
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let source = source_with(directory.path(), 30).await;
    let copy = mount.data();
    for flags in [&["--dry-run"][..], &[]] {
        let flags = [&["--data-dir", text(&copy)], flags].concat();
        let (done, output) = migrate(&source.endpoint(), &flags);
        assert!(!done && output.contains("disk space"), "{output}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copy_of_a_full_source_accepts_puts() {
    let Some(mount) = Mount::new("a migration off a full disk", "size=256m") else {
        return;
    };
    let source = source_with(&mount.data(), 1).await;
    let mut client = Client::connect(&source.endpoint()).await.unwrap();
    let assert_copy_is_writable = async || {
        let directory = tempfile::tempdir().unwrap();
        let backend = ["--data-dir", text(directory.path())];
        migrated(&source.endpoint(), &backend);
        let copy = serve(&backend);
        let mut client = Client::connect(&copy.endpoint()).await.unwrap();
        client.kv.put(put_request("a", "1")).await.unwrap();
    };

    mount.fill(24 * MIB);
    eventually("a full disk", async || {
        client.kv.put(put_request("a", "0")).await.is_err()
    })
    .await;
    assert_copy_is_writable().await;

    // Unlike the alarm of a full disk, this one is in the snapshot too.
    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: 7,
        alarm: AlarmType::Nospace.into(),
    };
    client.maintenance.alarm(alarm).await.unwrap();
    assert_copy_is_writable().await;
}
