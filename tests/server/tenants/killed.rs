//! Kills the commands that write all tenants to one directory, or their source.

use super::*;
use crate::support::kill::at_each_stage;
use crate::support::wait::block_until;
use std::fs;
use std::process::Stdio;

async fn with_two_tenants() -> TenantServer {
    let peers = format!("--listen-peer-urls=http://127.0.0.1:{}", free_port());
    let site = TenantServer::on(vec!["--store=raft".to_owned(), peers]);
    for tenant in ["one", "two"] {
        let mut client = site.client(tenant).await;
        client.kv.put(put_request("a", tenant)).await.unwrap();
    }
    site
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_have_a_manifest_only_when_all_are_saved() {
    let site = with_two_tenants().await;
    let save = ["snapshot", "save", "snapshots", "--all-tenants"];
    let directory = site.directory.path().join("operator/snapshots");

    at_each_stage("a killed save of tenants", &site.operator(&save), || {
        if !directory.join("tenants.json").exists() {
            site.operate(&save, 0);
        }

        // The third snapshot is that of the server's own instance.
        let files = directory.join("tenants").read_dir().unwrap();
        let files = Vec::from_iter(files.map(|entry| entry.unwrap().path()));
        let is_snapshot = |file: &Path| file.extension().is_some_and(|suffix| suffix == "db");
        assert!(
            files.len() == 3 && files.iter().all(|file| is_snapshot(file)),
            "{files:?}"
        );
        fs::remove_dir_all(&directory).unwrap();
    });
}

#[cfg(feature = "backup")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_in_an_object_store_get_a_folder_of_their_own() {
    let Some(store) = support::s3::S3::start("tenants in S3") else {
        return;
    };
    let site = with_two_tenants().await;
    let save = ["snapshot", "save", "s3://bucket/all"];
    for code in [0, 2] {
        let output = store.reach(site.operator(&save)).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }

    assert!(store.file("all/tenants.json").exists());
    let snapshot = store.file(&format!("all/tenants/{}.db", site.name("two")));
    let mut dump = support::kvtool();
    let output = dump
        .args(["dump", "--snapshot"])
        .arg(snapshot)
        .output()
        .unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("two"),
        "{output:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn migrated_directory_has_a_store_only_when_all_are_copied() {
    let site = with_two_tenants().await;
    let migrate = ["migrate", "--data-dir=copy", "--all-tenants"];
    let directory = site.directory.path().join("operator/copy");
    let last_tenant = format!("--instance={}", site.name("two"));

    at_each_stage("a killed copy of tenants", &site.operator(&migrate), || {
        // A second run takes long, so it is tried only where a part of the store has moved in.
        if directory.join("data").exists() && !directory.join("FORMAT").exists() {
            site.operate(&migrate, 0);
        }

        if directory.join("FORMAT").exists() {
            let mut dump = support::kvtool();
            dump.args(["dump", &last_tenant, "--data-dir"]);
            let output = dump.arg(&directory).output().unwrap();
            let keys = String::from_utf8_lossy(&output.stdout);
            assert!(keys.contains("two"), "{output:?}");
        }
        fs::remove_dir_all(&directory).unwrap();
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tenant_whose_migration_has_failed_does_not_look_new() {
    let mut site = with_two_tenants().await;
    let directory = site.directory.path().join("copy");
    let last_tenant = format!("--instance={}", site.name("two"));

    let mut migrate = site.operator(&["migrate", "--all-tenants", "--data-dir"]);
    migrate.arg(&directory).stderr(Stdio::piped());
    let migrating = migrate.stdout(Stdio::piped()).spawn().unwrap();
    // The directory is created once the tenants are listed, and before the first is copied.
    block_until("the directory", || directory.exists());
    drop(site.server.take());
    let output = migrating.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(3), "{output:?}");

    let mut dump = support::kvtool();
    dump.args(["dump", &last_tenant, "--data-dir"]);
    let output = dump.arg(&directory).output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("into this keyspace"), "{output:?}");
}
