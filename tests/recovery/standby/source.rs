//! A standby, a backup and a migration notice that their source is no longer the same.

use super::site::{EtcdCluster, connect};
use super::{Node, command, compact, fails, grant, put, put_of, report, ttl};
use crate::recovery::backup::Archive;
use crate::recovery::migrate::follow::follow;
use crate::recovery::snapshots::text;
use crate::support;
use crate::support::advice;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::keyspace::revision;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::*;
use std::process::Command;

/// Adds Raft entries without revisions, so that a rolled-back log is as long as it was.
async fn lengthen_log(source: &Node) {
    for _ in 0..300 {
        grant(&source.client, 3600).await;
    }
}

async fn add_user(source: &mut Node, name: &str) {
    let user = AuthUserAddRequest {
        name: name.to_owned(),
        password: "password".to_owned(),
        ..AuthUserAddRequest::default()
    };
    let request = source.client.as_root(user).await;
    source.client.auth.user_add(request).await.unwrap();
}

async fn own_keys(client: &Client) -> Vec<String> {
    let all = RangeRequest {
        key: "\0".into(),
        range_end: "\0".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    let keys = client.kv.clone().range(all).await.unwrap().into_inner().kvs;
    Vec::from_iter(
        keys.iter()
            .map(|kv| String::from_utf8_lossy(&kv.key).into_owned()),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_proxy_of_a_rolled_back_source_stays_stopped_until_a_resync() {
    let mut source = Node::source().await;
    let backup = source.back_up().await;
    let mut standby = Node::standby(&source.url(), &["--follow-proxy"]).await;
    put(&standby.client, "undone", 0).await.unwrap();
    standby.matches(&source).await;
    source.roll_back(backup).await;
    standby.stops("restored").await;

    // Even the same history does not make the standby go on.
    standby.server.kill();
    put(&source.client, "undone", 0).await.unwrap();
    let last = put(&source.client, "later", 0).await.unwrap();
    lengthen_log(&source).await;
    standby.restart().await;
    put(&standby.client, "proxied", 0).await.unwrap_err();
    assert_eq!(standby.status()["standby"]["stopped"], "restored");
    fails(
        command("status", &standby.url(), &["--check"]),
        3,
        "unhealthy",
    );
    standby.refuses(&[], "kvtool resync");
    assert_eq!(own_keys(&standby.client).await, ["undone"]);
    assert_eq!(revision(&source.client).await, last);

    let status = standby.status();
    let errors = status["errors"].as_array().unwrap().iter();
    let errors = String::from_iter(errors.filter_map(|error| error.as_str()));
    let resync = advice::proposed(&errors, "kvtool resync <connection flags>");
    let flags = format!("--endpoints={}", standby.url());
    let line = resync.replace("<connection flags>", &flags) + " --yes";
    let directory = tempfile::tempdir().unwrap();
    assert!(advice::history(&advice::paste(&line, directory.path())).contains("undone"));
    assert_eq!(put(&standby.client, "proxied", 0).await.unwrap(), last + 1);
    standby.matches(&source).await;
}

/// The histories differ only before a deletion, or before many equal revisions.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_history_with_the_same_end_is_noticed() {
    for repeats in [1, 40] {
        let mut source = Node::source().await;
        let backup = source.back_up().await;
        let write = async |source: &mut Node, value: &'static str| {
            let value = value.into();
            source
                .client
                .kv
                .put(PutRequest {
                    value,
                    ..put_of("a", 0)
                })
                .await
                .unwrap();
            for _ in 0..repeats {
                put(&source.client, "brief", 0).await.unwrap();
                let key = "brief".into();
                let deletion = DeleteRangeRequest {
                    key,
                    ..DeleteRangeRequest::default()
                };
                source.client.kv.delete_range(deletion).await.unwrap();
            }
        };
        write(&mut source, "first").await;
        let mut standby = Node::standby(&source.url(), &[]).await;
        standby.server.terminate();
        source.roll_back(backup).await;
        write(&mut source, "second").await;
        lengthen_log(&source).await;
        if repeats == 1 {
            put(&source.client, "later", 0).await.unwrap();
        }
        standby.restart().await;
        standby.stops("history").await;
        assert_eq!(own_keys(&standby.client).await, ["a"]);
    }
}

/// The keys are the same, and the auth revision is lower than or equal to the standby's.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_users_are_noticed() {
    for has_same_revision in [false, true] {
        let mut source = Node::start(Program::Kvtool, &["--bcrypt-cost=4"]).await;
        source.client.enable_auth().await;
        let backup = source.back_up().await;
        add_user(&mut source, "undone").await;
        let password = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&password, "secret").unwrap();
        let flags = [
            "--follow-user=root",
            "--follow-password-file",
            text(password.path()),
        ];
        let mut standby = Node::standby(&source.url(), &flags).await;
        standby.server.terminate();
        source.roll_back(backup).await;
        if has_same_revision {
            add_user(&mut source, "other").await;
        }
        for _ in 0..20 {
            let grant = source
                .client
                .as_root(LeaseGrantRequest { id: 0, ttl: 3600 })
                .await;
            source.client.lease.lease_grant(grant).await.unwrap();
        }
        standby.restart().await;
        standby.stops("users").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restore_with_a_bump_is_not_taken_for_a_compaction() {
    let Some(etcd) = Etcd::reference("a restore with a bump").map(Program::Etcd) else {
        return;
    };
    if Command::new("etcdutl37").arg("version").output().is_err() {
        return skip("a restore with a bump", "etcdutl37 is not installed");
    }
    let mut source = Node::start(etcd, &[]).await;
    let backup = tempfile::tempdir().unwrap();
    let [file, data] = ["old.db", "data"].map(|name| backup.path().join(name));
    report(
        command("snapshot save", &source.url(), &[text(&file)])
            .output()
            .unwrap(),
    );
    put(&source.client, "undone", 0).await.unwrap();
    let mut standby = Node::standby(&source.url(), &[]).await;
    standby.server.terminate();
    let members = source
        .client
        .cluster
        .member_list(MemberListRequest::default())
        .await;
    let peer = members.unwrap().into_inner().members[0].peer_ur_ls[0].clone();
    let mut restore = Command::new("etcdutl37");
    restore.args([
        "snapshot",
        "restore",
        text(&file),
        "--data-dir",
        text(&data),
    ]);
    restore.args(["--bump-revision=1000", "--mark-compacted"]);
    restore.arg(format!("--initial-cluster=default={peer}"));
    restore.arg(format!("--initial-advertise-peer-urls={peer}"));
    assert!(restore.output().unwrap().status.success());
    source.roll_back(backup).await;
    lengthen_log(&source).await;
    standby.restart().await;
    standby.stops("restored").await;
    assert_eq!(own_keys(&standby.client).await, ["undone"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rollback_that_a_compaction_hides_keeps_the_old_copy() {
    let mut source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let backup = source.back_up().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = Node::standby(&source.url(), &[]).await;
    standby.server.terminate();
    source.roll_back(backup).await;
    for _ in 0..3 {
        compact(&source.client, put(&source.client, "b", 0).await.unwrap()).await;
    }
    lengthen_log(&source).await;
    standby.restart().await;
    standby.stops("history").await;
    assert_eq!(own_keys(&standby.client).await, ["a"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reused_lease_id_gets_its_new_ttl() {
    let mut source = Node::source().await;
    let id = grant(&source.client, 100).await;
    let mut standby = Node::standby(&source.url(), &[]).await;
    standby.server.terminate();
    let lease = &mut source.client.lease;
    lease.lease_revoke(LeaseRevokeRequest { id }).await.unwrap();
    lease
        .lease_grant(LeaseGrantRequest { id, ttl: 3600 })
        .await
        .unwrap();
    standby.restart().await;
    eventually("the TTL", async || ttl(&standby.client, id).await == 3600).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_and_migration_of_a_fenced_source_fail() {
    let (source, archive) = (Node::source().await, Archive::new());
    let standby = Node::standby(&source.url(), &[]).await;
    let mut backup = archive.run(&source.server, &[]);
    let copy = source.directory.path().join("copy");
    let mut migration = follow(&source.url(), &copy, &[]);
    let last = put(&source.client, "last", 0).await.unwrap();
    standby.promote(&[]);
    assert!(migration.wait_for_log("CORRUPT alarm") && !migration.wait_exit().success());
    assert!(backup.wait_for_log("CORRUPT alarm"));
    backup.kill();
    assert!(
        archive
            .kvtool(&["dump", "--backup", &archive.url])
            .1
            .contains("last")
    );
    let (code, _, errors) =
        archive.kvtool(&["backup", "run", &archive.url, "--endpoints", &source.url()]);
    assert!(code == 1 && errors.contains("CORRUPT alarm"), "{errors}");
    let mut migrate = command("migrate", &source.url(), &["--data-dir", text(&copy)]);
    assert_eq!(migrate.output().unwrap().status.code(), Some(1));
    let finished = migrate.arg("--allow-incomplete").output();
    assert_eq!(report(finished.unwrap())["revision"], last);
}

/// The rollback undoes only a lease, so neither the revision nor the history shows it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_and_migration_notice_a_shorter_raft_log() {
    let (mut source, archive) = (Node::source().await, Archive::new());
    put(&source.client, "a", 0).await.unwrap();
    let old = source.back_up().await;
    lengthen_log(&source).await;
    let backup = archive.run(&source.server, &[]);
    let copy = tempfile::tempdir().unwrap();
    let mut migration = follow(&source.url(), &copy.path().join("copy"), &[]);
    source.roll_back(old).await;
    assert!(backup.wait_for_log("starting timeline 2, because the source has another history"));
    assert!(migration.wait_for_log("was restored") && !migration.wait_exit().success());
}

/// The source trusts the CA of the renewed certificate only after its restart.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renewed_certificate_is_used_without_a_restart() {
    let [served, own] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (port, data) = (free_port(), served.path().join("data"));
    let url = format!("https://127.0.0.1:{port}");
    let renew = || {
        let authority = CertificateAuthority::new();
        let issue = |directory| {
            authority.write_files(directory, authority.issue_to("root", &["127.0.0.1"], 7))
        };
        let (tls, own) = (issue(served.path()), issue(own.path()));
        let mut serve = support::kvtool();
        serve.args([
            "serve",
            "--data-dir",
            text(&data),
            "--listen-client-urls",
            &url,
        ]);
        serve.args([
            "--listen-peer-urls",
            &format!("http://127.0.0.1:{}", free_port()),
        ]);
        serve.args([
            "--cert-file",
            text(&tls.certificate),
            "--key-file",
            text(&tls.key),
        ]);
        serve.args(["--trusted-ca-file", text(&tls.authority)]);
        let server = Server::run(serve, ([127, 0, 0, 1], port).into());
        assert!(server.wait_for_log("ready to serve client requests"));
        (server, own)
    };
    let (mut source, tls) = renew();
    let flags = [
        ["--follow-cacert", text(&tls.authority)],
        ["--follow-cert", text(&tls.certificate)],
        ["--follow-key", text(&tls.key)],
    ];
    let standby = Node::standby(&url, flags.as_flattened()).await;
    source.terminate();
    let (_source, tls) = renew();
    put(&connect(&url, &tls), "later", 0).await.unwrap();
    eventually("the key", async || {
        own_keys(&standby.client).await == ["later"]
    })
    .await;
}

#[test]
fn error_names_the_unusable_tls_file() {
    let [one, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [tls, foreign] =
        [&one, &other].map(|it| CertificateAuthority::new().issue_files(it.path()));
    let [missing, corrupt] = ["etcd--key.pem", "corrupt.crt"].map(|name| one.path().join(name));
    std::fs::write(
        &corrupt,
        "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
    )
    .unwrap();
    for (authority, key, named) in [
        (&tls.authority, &missing, &missing),
        (&tls.authority, &foreign.key, &foreign.key),
        (&corrupt, &tls.key, &corrupt),
    ] {
        let mut serve = support::kvtool();
        serve.args(["serve", "--print-config", "--follow=https://127.0.0.1:1"]);
        serve.args([
            "--follow-cacert",
            text(authority),
            "--follow-key",
            text(key),
        ]);
        serve.args(["--follow-cert", text(&tls.certificate)]);
        fails(serve, 2, text(named));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_outlives_the_member_that_it_was_told_of() {
    let Some(etcd) = EtcdCluster::start("a removed member", 3).await else {
        return;
    };
    let standby = Node::proxy_of_first(&etcd).await;
    assert!(
        standby
            .server
            .wait_for_log("the source's members have changed")
    );
    let status = connect(&etcd.url(0), &etcd.tls)
        .maintenance
        .status(StatusRequest {})
        .await;
    let id = status.unwrap().into_inner().header.unwrap().member_id;
    let other = connect(&etcd.url(1), &etcd.tls);
    let is_removed = async || {
        let removed = other
            .cluster
            .clone()
            .member_remove(MemberRemoveRequest { id })
            .await;
        removed.is_ok() || removed.is_err_and(|it| it.code() == tonic::Code::NotFound)
    };
    eventually("the removal", is_removed).await;
    let has_new_list = async || standby.server.logged("members have changed") > 1;
    eventually("the new list", has_new_list).await;
    eventually("a write", async || {
        put(&standby.client, "a", 0).await.is_ok()
    })
    .await;
    assert_eq!(standby.promote(&[])["revision"], revision(&other).await);
}
