//! An operator's snapshots and backups cover all tenants without a flag.

use super::*;

async fn write(site: &TenantServer, tenant: &str) {
    let put = put_request("a", format!("data-of-{tenant}"));
    site.client(tenant).await.kv.put(put).await.unwrap();
}

/// Checks that the snapshot of `tenant` in `directory` has what [`write`] has written.
#[track_caller]
fn assert_saved(site: &TenantServer, directory: &str, tenant: &str) {
    let file = format!("--snapshot={directory}/tenants/{}.db", site.name(tenant));
    let (keys, _) = site.operate(&["dump", &file], 0);
    assert!(keys.contains(&format!("data-of-{tenant}")), "{keys}");
}

fn start_plain_backup(site: &TenantServer) -> Server {
    let command = site.operator(&["backup", "run", "archive", "--interval=20ms"]);
    let backup = Server::run(command, ([127, 0, 0, 1], 0).into());
    assert!(backup.wait_for_log("backing up"), "{}", backup.log());
    backup
}

#[tokio::test]
async fn snapshot_of_a_running_or_stopped_server_has_all_tenants() {
    for (mut site, _fdb) in TenantServer::apart("all tenants' snapshots on FoundationDB", &[]) {
        site.operate(&["put", "own", "1"], 0);
        write(&site, "one").await;
        site.operate(&["instance", "quota", &site.name("one"), "--size=1GiB"], 0);
        site.operate(&["snapshot", "save", "running"], 0);
        assert_saved(&site, "running", "one");
        site.operate(&["snapshot", "save", "own.db", "--own-keyspace"], 0);
        assert!(
            site.operate(&["dump", "--snapshot=own.db"], 0)
                .0
                .contains("own")
        );
        if site.is_on("fdb") {
            continue;
        }

        site.operate(&["instance", "create", "unused"], 0);
        site.server = None;
        site.operate(&["snapshot", "save", "stopped", "--data-dir=../data"], 0);
        assert_saved(&site, "stopped", "one");
        let recorded = |directory: &str| {
            let path = site.directory.path().join("operator").join(directory);
            let manifest = std::fs::read(path.join("tenants.json")).unwrap();
            serde_json::from_slice::<Value>(&manifest).unwrap()["tenants"].take()
        };
        let mut stopped = recorded("stopped");
        assert!(stopped.as_object_mut().unwrap().remove("unused").is_some());
        assert_eq!(stopped, recorded("running"));
        site.operate(&["check", "--snapshot=stopped/tenants/unused.db"], 0);
    }
}

#[cfg(feature = "backup")]
#[tokio::test]
async fn backup_takes_in_the_first_tenant_and_its_readers_cover_all() {
    for (site, _fdb) in TenantServer::apart("the first tenant on FoundationDB", &[]) {
        let mut backup = start_plain_backup(&site);
        write(&site, "one").await;
        wait_for_archived(&site, "one", "data-of-one").await;
        write(&site, "two").await;
        assert!(backup.terminate().success(), "{}", backup.log());

        for command in [&["list"][..], &["verify"], &["prune", "--keep=1d"]] {
            let (report, _) = site.operate(&[&["backup"], command, &["archive"]].concat(), 0);
            assert!(report.contains(&site.name("two")), "{report}");
        }
        site.operate(&["backup", "restore", "archive", "restored"], 0);
        assert_saved(&site, "restored", "one");
        assert_saved(&site, "restored", "two");
        // The archive's own log has ended with the first tenant.
        site.operate(
            &["backup", "restore", "archive", "own.db", "--own-keyspace"],
            2,
        );

        // The archive continues even if no tenant is left, but gives no empty restore.
        for tenant in ["one", "two"] {
            site.operate(&["instance", "delete", &site.name(tenant), "--yes"], 0);
        }
        assert!(start_plain_backup(&site).terminate().success());
        site.operate(&["backup", "restore", "archive", "empty"], 2);
    }
}

#[cfg(feature = "backup")]
#[tokio::test]
async fn backup_has_a_tenant_that_arrives_just_before_its_stop() {
    let site = TenantServer::on(vec!["--store=raft".to_owned()]);
    let mut backup = start_plain_backup(&site);
    write(&site, "one").await;
    assert!(backup.terminate().success(), "{}", backup.log());
    site.operate(&["backup", "restore", "archive", "restored"], 0);
    assert_saved(&site, "restored", "one");
}

#[cfg(feature = "backup")]
#[tokio::test]
async fn tenant_that_waits_for_a_restore_fails_the_copies_of_all() {
    let old = TenantServer::on(vec!["--store=raft".to_owned()]);
    for tenant in ["kept", "lost"] {
        write(&old, tenant).await;
    }
    let mut backup = start_backup(&old);
    wait_for_archived(&old, "lost", "data-of-lost").await;
    assert!(backup.terminate().success(), "{}", backup.log());
    let archive = old.directory.path().join("operator/archive");
    std::fs::remove_dir_all(archive.join("tenants").join(old.name("lost"))).unwrap();

    let mut new = TenantServer::stopped(vec![
        "--store=raft".to_owned(),
        "--cluster-size=1".to_owned(),
        format!("--restore-from={}", archive.display()),
    ]);
    new.mark = old.mark;
    new.start();
    assert!(new.server.as_ref().unwrap().wait_for_log("ready to serve"));

    let (_, errors) = new.operate(&["snapshot", "save", "all", "--all-tenants"], 1);
    assert!(errors.contains(&new.name("lost")), "{errors}");
    assert_saved(&new, "all", "kept");
    new.operate(&["snapshot", "save", "as-is", "--as-is"], 0);

    let mut backup = start_plain_backup(&new);
    assert_eq!(backup.terminate().code(), Some(1), "{}", backup.log());
}
