//! Recovers a cluster with tenants several times in a row, while one backup keeps running.

use super::*;
use crate::recovery::revisions::with_14_digits;
use std::fs;

/// Writes a value as the tenant `one`, and checks that its revision is new.
async fn write_above(site: &TenantServer, seen: &mut i64, value: &'static str) {
    let (mut client, mut header) = (site.client("one").await, None);
    eventually("a write", async || {
        let response = client.kv.put(put_request(value, value.to_owned())).await;
        header = response.ok().and_then(|it| it.into_inner().header);
        header.is_some()
    })
    .await;
    let revision = header.unwrap().revision;
    assert!(revision > *seen, "{value}: from {seen} to {revision}");
    *seen = revision;
}

#[tokio::test]
async fn backup_follows_each_generation_and_its_manifest_changes_first() {
    let archive = tempfile::tempdir().unwrap();
    let url = archive.path().to_str().unwrap();
    let peer = format!("http://127.0.0.1:{}", free_port());
    let flags = format!(
        "--store=raft --name=a --cluster-size=1 --initial-cluster=a={peer} \
         --listen-peer-urls={peer} --restore-from={url}"
    );
    let mut site = TenantServer::on(flags.split(' ').map(str::to_owned).collect());
    let mut seen = 0;
    write_above(&site, &mut seen, "first").await;
    let command = site.operator(&["backup", "run", url, "--all-tenants", "--interval=300ms"]);
    let mut backup = Server::run(command, ([127, 0, 0, 1], 0).into());
    let mut owners = BTreeSet::new();
    for value in ["second", "third", "fourth"] {
        write_above(&site, &mut seen, value).await;
        let mut dump = site.operator(&["dump", "--backup", url, "--tenant", &site.name("one")]);
        eventually(value, async || {
            String::from_utf8_lossy(&dump.output().unwrap().stdout).contains(value)
        })
        .await;
        let manifest = fs::read(archive.path().join("tenants.json")).unwrap();
        let manifest: Value = serde_json::from_slice(&manifest).unwrap();
        let owner = manifest["origin"]["generation"].to_string();
        assert!(owners.insert(owner), "{}", backup.log());
        site.server = None;
        fs::remove_dir_all(site.directory.path().join("data")).unwrap();
        site.start();
    }
    write_above(&site, &mut seen, "fifth").await;
    let all = site.client("one").await.kv.range(everything()).await;
    assert_eq!(all.unwrap().into_inner().count, 5);
    assert!(backup.terminate().success(), "{}", backup.log());
    assert_eq!(backup.logged("still runs"), 0, "{}", backup.log());
}

#[tokio::test]
async fn each_restore_of_a_tenant_continues_above_the_earlier_ones() {
    for (site, _fdb) in TenantServer::apart("a tenant's revisions on FoundationDB", &[]) {
        let (name, mut seen) = (site.name("one"), 0);
        write_above(&site, &mut seen, "saved").await;
        site.operate(&["snapshot", "save", "one.db", "--tenant", &name], 0);
        let bump = "--bump-revision=1000000000";
        for flag in ["--replace", bump, "--replace", bump] {
            if flag == bump {
                site.operate(&["instance", "delete", &name, "--yes"], 0);
            }
            site.operate(
                &["instance", "restore", &name, "--snapshot=one.db", flag],
                0,
            );
            write_above(&site, &mut seen, flag).await;
            assert_eq!(with_14_digits(seen), seen);
        }
        // A given bump is the least increase, although the revision has just been raised.
        site.operate(&["snapshot", "save", "raised.db", "--tenant", &name], 0);
        site.operate(
            &[
                "instance",
                "restore",
                &name,
                "--snapshot=raised.db",
                "--replace",
                bump,
            ],
            0,
        );
        seen += 1_000_000_000;
        write_above(&site, &mut seen, "raised").await;
    }
}

#[tokio::test]
async fn tenant_outlives_its_recreation_and_a_cluster_that_came_back_empty() {
    let archive = tempfile::tempdir().unwrap();
    let (url, link) = (archive.path().join("fleet"), archive.path().join("link"));
    // The server sees no backup until this directory is replaced.
    fs::create_dir(&link).unwrap();
    let (url, peer) = (
        url.to_str().unwrap(),
        format!("http://127.0.0.1:{}", free_port()),
    );
    let flags = format!(
        "--store=raft --name=a --cluster-size=1 --initial-cluster=a={peer} \
         --listen-peer-urls={peer} --restore-from={}",
        link.display()
    );
    let mut site = TenantServer::on(flags.split(' ').map(str::to_owned).collect());
    let name = site.name("one");
    let store = async |value| {
        write_above(&site, &mut 0, value).await;
        let mut dump = site.operator(&["dump", "--backup", url, "--tenant", &name]);
        eventually(value, async || {
            String::from_utf8_lossy(&dump.output().unwrap().stdout).contains(value)
        })
        .await;
    };
    write_above(&site, &mut 0, "first").await;
    let command = site.operator(&["backup", "run", url, "--all-tenants", "--interval=300ms"]);
    let backup = Server::run(command, ([127, 0, 0, 1], 0).into());
    store("second").await;
    site.operate(&["instance", "delete", &name, "--yes"], 0);
    store("again").await;

    let lose_disk = |site: &mut TenantServer| {
        site.server = None;
        fs::remove_dir_all(site.directory.path().join("data")).unwrap();
        site.start();
    };
    lose_disk(&mut site);
    assert!(backup.wait_for_log("the archive belongs to the cluster"));
    drop(backup);
    fs::rename(url, link).unwrap();
    lose_disk(&mut site);
    write_above(&site, &mut 0, "last").await;
    let all = site.client("one").await.kv.range(everything()).await;
    assert_eq!(all.unwrap().into_inner().kvs[0].key, "again");
}
