//! Backs up tenants, and restores one of them or all.

mod whole;

use super::*;
use crate::support;
use crate::support::keyspace::put_request;
use crate::support::wait::eventually;
use futures_util::{StreamExt, stream};
use std::time::SystemTime;

async fn value_in(client: &mut Client) -> String {
    let mut found = None;
    // The first request can still reach the instance that was replaced.
    eventually("a read", async || {
        found = client.kv.range(everything()).await.ok();
        found.is_some()
    })
    .await;
    String::from_utf8_lossy(&found.unwrap().into_inner().kvs[0].value).into_owned()
}

pub(super) fn start_backup(site: &TenantServer) -> Server {
    let command = site.operator(&[
        "backup",
        "run",
        "archive",
        "--all-tenants",
        "--interval=20ms",
    ]);
    Server::run(command, ([127, 0, 0, 1], 0).into())
}

pub(super) async fn wait_for_archived(site: &TenantServer, tenant: &str, value: &str) {
    let mut dump = site.operator(&["dump", "--backup=archive", "--tenant", &site.name(tenant)]);
    eventually(value, async || {
        String::from_utf8_lossy(&dump.output().unwrap().stdout).contains(value)
    })
    .await;
}

#[tokio::test]
async fn one_tenant_goes_back_in_time_while_another_keeps_working() {
    for (site, _fdb) in TenantServer::apart("a tenant's restore on FoundationDB", &[]) {
        let (name, mut one) = (site.name("one"), site.client("one").await);
        one.kv.put(put_request("a", "good")).await.unwrap();
        site.operate(&["instance", "quota", &name, "--requests=9000"], 0);
        let mut backup = start_backup(&site);
        wait_for_archived(&site, "one", "good").await;
        // The backup of an idle tenant stops, and starts again after a write.
        let line = format!("{name}: backing up");
        eventually("a second start", async || {
            tokio::time::sleep(Duration::from_secs(2)).await;
            one.kv.put(put_request("a", "good")).await.unwrap();
            backup.logged(&line) > 1
        })
        .await;
        let at = format!("--at={}", now());
        tokio::time::sleep(Duration::from_millis(10)).await;
        let written = one.kv.put(put_request("a", "mistake")).await.unwrap();
        let last = written.into_inner().header.unwrap().revision;
        let mut two = site.client("two").await;
        two.kv.put(put_request("a", "new tenant")).await.unwrap();
        wait_for_archived(&site, "one", "mistake").await;
        wait_for_archived(&site, "two", "new tenant").await;

        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: "a".into(),
            ..WatchCreateRequest::default()
        });
        let requests = stream::iter([WatchRequest {
            request_union: Some(create),
        }]);
        let watched = one.watch.watch(requests.chain(stream::pending())).await;
        let mut events = watched.unwrap().into_inner();
        assert!(events.message().await.unwrap().unwrap().created);

        let restore = ["instance", "restore", "--backup=archive", &at];
        let (_, errors) = site.operate(&[&restore[..], &[&name]].concat(), 4);
        assert!(errors.contains("--replace"), "{errors}");
        site.operate(
            &[&restore[..], &[&site.name("copy"), "--tenant", &name]].concat(),
            0,
        );
        assert_eq!(value_in(&mut site.client("copy").await).await, "good");
        assert_eq!(value_in(&mut one).await, "mistake");
        site.operate(
            &[&restore[..], &[&name, "--replace", "--bump-revision=0"]].concat(),
            0,
        );
        assert!(
            events
                .message()
                .await
                .unwrap_err()
                .message()
                .contains("compacted")
        );
        assert_eq!(value_in(&mut one).await, "good");
        let listed = site.listed("one");
        assert!(listed["revision"].as_i64() > Some(last) && listed["requests_per_second"] == 9000);
        assert_eq!(value_in(&mut two).await, "new tenant");

        // The backup follows the restore, and stores the last changes when it stops.
        one.kv.put(put_request("a", "afterwards")).await.unwrap();
        wait_for_archived(&site, "one", "afterwards").await;
        two.kv.put(put_request("a", "at the end")).await.unwrap();
        assert!(backup.terminate().success(), "{}", backup.log());
        wait_for_archived(&site, "two", "at the end").await;
    }
}

#[tokio::test]
async fn lost_cluster_is_rebuilt_with_its_tenants_and_their_limits() {
    for (old, _fdb) in TenantServer::apart("a rebuild from FoundationDB", &[]) {
        for tenant in ["one", "two", "gone"] {
            old.client(tenant)
                .await
                .kv
                .put(put_request("a", tenant))
                .await
                .unwrap();
        }
        old.operate(&["instance", "quota", &old.name("one"), "--size=1GiB"], 0);
        old.operate(&["instance", "suspend", &old.name("two")], 0);
        let mut backup = start_backup(&old);
        wait_for_archived(&old, "gone", "gone").await;
        old.operate(&["instance", "delete", &old.name("gone"), "--yes"], 0);
        assert!(backup.terminate().success(), "{}", backup.log());
        old.operate(&["snapshot", "save", "snapshots", "--all-tenants"], 0);
        old.operate(&["migrate", "--data-dir=migrated", "--all-tenants"], 0);

        let path = |name| old.directory.path().join("operator").join(name);
        for flag in ["--backup", "--snapshot", "--restore-from", "migrate"] {
            let mut new = TenantServer::stopped(vec!["--store=raft".to_owned()]);
            new.mark = old.mark;
            if flag == "migrate" {
                std::fs::rename(path("migrated"), new.directory.path().join("data")).unwrap();
                new.start();
            } else if flag == "--restore-from" {
                new.store.extend([
                    "--cluster-size=1".to_owned(),
                    format!("{flag}={}", path("archive").display()),
                ]);
                new.start();
                assert!(new.server.as_ref().unwrap().wait_for_log("ready to serve"));
            } else {
                new.start();
                let source = path(if flag == "--backup" {
                    "archive"
                } else {
                    "snapshots"
                });
                new.operate(
                    &[
                        "instance",
                        "restore",
                        "--all-tenants",
                        flag,
                        source.to_str().unwrap(),
                    ],
                    0,
                );
            }
            assert_eq!(
                value_in(&mut new.client("one").await).await,
                "one",
                "{flag}"
            );
            let refused = new.client("two").await.kv.range(everything()).await;
            assert_eq!(
                refused.unwrap_err().code(),
                Code::FailedPrecondition,
                "{flag}"
            );
            assert!(
                new.operate(&["dump", "--tenant", &new.name("two")], 0)
                    .0
                    .contains("two")
            );
            assert_eq!(new.listed("one")["quota_bytes"], 1 << 30, "{flag}");
            assert_eq!(new.listed("gone"), Value::Null, "{flag}");
        }

        // A copy of the archive lacks one tenant.
        std::fs::remove_dir_all(path("archive").join("tenants").join(old.name("one"))).unwrap();
        let mut new = TenantServer::stopped(vec![
            "--store=raft".to_owned(),
            "--cluster-size=1".to_owned(),
            format!("--restore-from={}", path("archive").display()),
        ]);
        new.mark = old.mark;
        new.start();
        assert!(new.server.as_ref().unwrap().wait_for_log("ready to serve"));
        let refused = new.client("one").await.kv.range(everything()).await;
        assert_eq!(refused.unwrap_err().code(), Code::FailedPrecondition);
        // Its snapshot has lost the hash at its end, which etcd's own database file lacks too.
        let (name, file) = (new.name("one"), path("db"));
        let snapshot = std::fs::read(path("snapshots").join(format!("tenants/{name}.db"))).unwrap();
        std::fs::write(&file, &snapshot[..snapshot.len() - 32]).unwrap();
        let file = format!("--snapshot={}", file.display());
        new.operate(
            &["instance", "restore", &name, &file, "--skip-hash-check"],
            0,
        );
        assert_eq!(value_in(&mut new.client("one").await).await, "one");
    }
}

#[tokio::test]
async fn snapshot_moves_in_with_its_revisions_and_manifest_format_1_is_read() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    site.client("one")
        .await
        .kv
        .put(put_request("a", value()))
        .await
        .unwrap();
    let directory = site.directory.path().join("sample");
    std::fs::create_dir_all(directory.join("tenants")).unwrap();
    let sample =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/formats/tenants-1.json");
    std::fs::copy(sample, directory.join("tenants.json")).unwrap();
    let (file, name) = ("../sample/tenants/team_2fa.db", site.name("one"));
    site.operate(&["snapshot", "save", file, "--tenant", &name], 0);

    site.operate(
        &[
            "instance",
            "restore",
            &site.name("two"),
            "--snapshot",
            file,
            "--bump-revision=0",
        ],
        0,
    );
    let history = |name: &str| site.operate(&["dump", "--history", "--tenant", name], 0).0;
    assert_eq!(history(&site.name("two")), history(&name));
    assert_eq!(site.listed("two")["revision"], 2);
    site.operate(
        &[
            "instance",
            "restore",
            &site.name("three"),
            "--snapshot",
            file,
        ],
        0,
    );
    assert!(site.listed("three")["revision"].as_i64() > Some(1_000_000_000));

    let (_, errors) = site.operate(
        &[
            "instance",
            "restore",
            "--all-tenants",
            "--snapshot=../sample",
        ],
        0,
    );
    assert!(errors.contains("gone"), "{errors}");
    let listed = site.run_json(&["list"]);
    let mut instances = listed["instances"].as_array().unwrap().iter();
    let restored = instances.find(|it| it["name"] == "team/a").unwrap();
    assert!(
        restored["suspended"] == true && restored["requests_per_second"] == 500,
        "{restored}"
    );
    assert_eq!(restored["write_bytes_per_second"], Value::Null);
}

#[tokio::test]
async fn mistakes_with_archives_lose_nothing() {
    let site = TenantServer::on(vec!["--store=raft".to_owned()]);
    let (name, mut one) = (site.name("one"), site.client("one").await);
    one.kv.put(put_request("a", "archived")).await.unwrap();
    let mut backup = start_backup(&site);
    wait_for_archived(&site, "one", "archived").await;
    // The backup of this tenant stops after 60 intervals.
    tokio::time::sleep(Duration::from_secs(4)).await;
    let now = || {
        format!(
            "--at={}",
            humantime::format_rfc3339_millis(SystemTime::now())
        )
    };
    let while_idle = now();
    tokio::time::sleep(Duration::from_millis(10)).await;
    assert!(backup.terminate().success(), "{}", backup.log());
    let restore = ["instance", "restore", "--backup=archive"];
    site.operate(
        &[&restore[..], &["copy", "--tenant", &name, &while_idle]].concat(),
        0,
    );
    one.kv.put(put_request("a", "newer")).await.unwrap();
    site.operate(
        &[&restore[..], &["--all-tenants", "--replace", &now()]].concat(),
        4,
    );
    assert_eq!(value_in(&mut one).await, "newer");

    // A tenant with users has data, even without keys.
    site.client("two").await.enable_auth().await;
    let (_, errors) = site.operate(
        &[&restore[..], &[&site.name("two"), "--tenant", &name]].concat(),
        4,
    );
    assert!(errors.contains("--replace"), "{errors}");

    let directory = &site.directory.path().join("copy");
    std::fs::create_dir(directory).unwrap();
    let issued = site.authority.issue_to("anybody", &["copy"], 3);
    site.authority.write_files(directory, issued);
    for (archive, reason) in [
        (format!("archive/tenants/{name}"), "belongs to"),
        ("archive".into(), "--all-tenants"),
    ] {
        let run = [
            "backup",
            "run",
            &archive,
            "--cert=../copy/certificate.pem",
            "--key=../copy/key.pem",
        ];
        let mut wrong = Server::run(site.operator(&run), ([127, 0, 0, 1], 0).into());
        assert_eq!(wrong.wait_exit().code(), Some(2));
        assert!(wrong.wait_for_log(reason), "{}", wrong.log());
    }
}

#[tokio::test]
async fn restore_at_startup_takes_the_writes_from_after_tenants_were_turned_off() {
    let mut site = TenantServer::on(vec!["--store=raft".to_owned()]);
    site.client("one")
        .await
        .kv
        .put(put_request("a", "one"))
        .await
        .unwrap();
    let mut backup = start_backup(&site);
    wait_for_archived(&site, "one", "one").await;
    assert!(backup.terminate().success(), "{}", backup.log());
    site.server = None;

    let mut archive = crate::recovery::backup::Archive::new();
    archive.url = site
        .directory
        .path()
        .join("operator/archive")
        .display()
        .to_string();
    let flags = [
        "--cluster-size=1".to_owned(),
        format!("--restore-from={}", archive.url),
        format!("--instance=own-{}", site.mark),
        "--instance-from-change=1".to_owned(),
    ];
    let start = |data: &str| {
        let (address, mut command) = (([127, 0, 0, 1], free_port()), support::kvtool());
        command
            .args(["serve", "--data-dir"])
            .arg(site.directory.path().join(data))
            .args(&flags);
        command.arg(format!(
            "--listen-client-urls=http://127.0.0.1:{}",
            address.1
        ));
        let server = Server::launch(command, address.into());
        assert!(server.wait_for_log("ready to serve"), "{}", server.log());
        server
    };
    let server = start("data");
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.kv.put(put_request("a", "later")).await.unwrap();
    assert!(archive.run(&server, &[]).terminate().success());
    let restored = start("empty");
    assert_eq!(
        value_in(&mut Client::connect(&restored.endpoint()).await.unwrap()).await,
        "later"
    );
}

#[tokio::test]
async fn lost_base_of_an_idle_tenant_is_reported_and_replaced() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let mut one = site.client("one").await;
    one.kv.put(put_request("a", "kept")).await.unwrap();
    let mut backup = start_backup(&site);
    let archive = site.directory.path().join("operator/archive");
    let is_idle = || std::fs::read_to_string(archive.join("idle.json"));
    let is_idle = async || is_idle().is_ok_and(|it| it.contains(&site.name("one")));
    eventually("the tenant is idle", is_idle).await;
    let of_one = archive.join("tenants").join(site.name("one"));
    std::fs::remove_dir_all(of_one.join("bases")).unwrap();
    assert!(backup.wait_for_log("objects have disappeared from the archive of one"));
    wait_for_archived(&site, "one", "kept").await;
    assert!(backup.terminate().success(), "{}", backup.log());

    std::fs::remove_dir_all(of_one).unwrap();
    let verify = ["backup", "verify", "archive", "--all-tenants", "-ojson"];
    let report: Value = serde_json::from_str(&site.operate(&verify, 5).0).unwrap();
    let tenants = report["tenants"].as_array().unwrap().iter();
    let failed = tenants.map(|it| (it["name"] == site.name("one"), it["error"].is_string()));
    assert_eq!(Vec::from_iter(failed), [(true, true), (false, false)]);
}

fn now() -> String {
    humantime::format_rfc3339_millis(SystemTime::now()).to_string()
}

#[tokio::test]
async fn idle_moment_outlasts_a_deletion_a_restore_and_a_damaged_neighbor() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    let tenants = ["deleted", "replaced", "damaged", "headless"];
    for tenant in tenants {
        site.client(tenant)
            .await
            .kv
            .put(put_request("a", tenant))
            .await
            .unwrap();
    }
    let mut backup = start_backup(&site);
    let archive = site.directory.path().join("operator/archive");
    let idle = || std::fs::read_to_string(archive.join("idle.json")).unwrap_or_default();
    eventually("all are idle", async || {
        tenants.iter().all(|it| idle().contains(it)) && idle().contains("own")
    })
    .await;
    let moment = now();
    let at = format!("--at={moment}");
    let dump = |tenant| {
        site.operator(&[
            "dump",
            "--backup=archive",
            &at,
            "--tenant",
            &site.name(tenant),
        ])
        .output()
        .unwrap()
    };
    eventually("the moment", async || dump("deleted").status.success()).await;

    site.operate(&["instance", "delete", &site.name("deleted"), "--yes"], 0);
    site.operate(
        &[
            "instance",
            "restore",
            &site.name("replaced"),
            "--backup=archive",
            "--replace",
        ],
        0,
    );
    for tenant in ["replaced", "later"] {
        let mut client = site.client(tenant).await;
        client.kv.put(put_request("a", "newer")).await.unwrap();
        wait_for_archived(&site, tenant, "newer").await;
    }
    assert!(backup.terminate().success(), "{}", backup.log());
    for tenant in tenants {
        assert!(
            String::from_utf8_lossy(&dump(tenant).stdout).contains(tenant),
            "{:?}",
            dump(tenant)
        );
    }

    let of = |tenant, folder| archive.join("tenants").join(site.name(tenant)).join(folder);
    std::fs::remove_dir_all(of("damaged", "bases")).unwrap();
    std::fs::remove_dir_all(of("headless", "log")).unwrap();
    let mut new = TenantServer::stopped(vec![
        "--store=raft".to_owned(),
        "--cluster-size=1".to_owned(),
        format!("--restore-from={}", archive.display()),
        format!("--restore-at={moment}"),
    ]);
    new.mark = site.mark;
    new.start();
    assert!(new.server.as_ref().unwrap().wait_for_log("ready to serve"));
    for tenant in ["deleted", "replaced"] {
        assert_eq!(value_in(&mut new.client(tenant).await).await, tenant);
    }
    for tenant in ["damaged", "headless"] {
        let refused = new.client(tenant).await.kv.range(everything()).await;
        assert_eq!(refused.unwrap_err().code(), Code::FailedPrecondition);
        let warning = format!("{} waits for a restore", new.name(tenant));
        assert!(new.operate(&["status"], 0).0.contains(&warning));
    }
    assert_eq!(new.listed("later"), Value::Null);
}

#[tokio::test]
async fn rebuild_needs_the_list_of_tenants_and_their_rule() {
    let site = TenantServer::on(vec!["--store=memory".to_owned()]);
    site.client("one")
        .await
        .kv
        .put(put_request("a", "kept"))
        .await
        .unwrap();
    let mut backup = start_backup(&site);
    wait_for_archived(&site, "one", "kept").await;
    assert!(backup.terminate().success(), "{}", backup.log());
    let archive = site.directory.path().join("operator/archive");
    for refusal in [
        "runs with --instance-from client-cert:san-dns",
        "but no tenants.json",
    ] {
        let flag = format!("--restore-from={}", archive.display());
        let mut new = TenantServer::stopped(vec![
            "--store=raft".to_owned(),
            "--cluster-size=1".to_owned(),
            flag,
        ]);
        (new.mark, new.rule) = (site.mark, "client-cert");
        new.start();
        let server = new.server.as_ref().unwrap();
        assert!(server.wait_for_log(refusal), "{}", server.log());
        assert_eq!(server.logged("ready to serve"), 0);
        drop(std::fs::remove_file(archive.join("tenants.json")));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_on_foundationdb_wins_against_a_busy_tenant() {
    let Some(cluster) = Cluster::own("a busy tenant's restore") else {
        return;
    };
    let file = format!("--fdb-cluster-file={}", cluster.file().display());
    let site = TenantServer::on(vec!["--store=fdb".to_owned(), file]);
    let (name, mut one) = (site.name("one"), site.client("one").await);
    one.kv.put(put_request("a", "kept")).await.unwrap();
    site.operate(&["snapshot", "save", "one.db", "--tenant", &name], 0);
    one.kv.put(put_request("a", "lost")).await.unwrap();
    let mut writers = tokio::task::JoinSet::new();
    for mut client in std::iter::repeat_n(one.clone(), 8) {
        writers.spawn(async move {
            loop {
                if let Err(status) = client.kv.put(put_request("b", Vec::new())).await {
                    assert!(!status.message().contains("has failed"), "{status}");
                }
            }
        });
    }
    site.operate(
        &[
            "instance",
            "restore",
            &name,
            "--snapshot=one.db",
            "--replace",
        ],
        0,
    );
    assert!(writers.try_join_next().is_none());
    assert_eq!(value_in(&mut one).await, "kept");
    assert_eq!(site.listed("one")["suspended"], false);
}
