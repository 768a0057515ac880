//! The outcomes of `kvtool promote`, and the way back.

use super::{Node, command, fails, grant, is_fenced, put, report, ttl};
use crate::recovery::migrate::listing::{ApiServer, objects};
use crate::recovery::snapshots::text;
use crate::support::client::{Client, get};
use crate::support::keyspace::{everything, revision, watch};
use crate::support::server::{Etcd, Program, Server};
use crate::support::timers::Timers;
use crate::support::wait::eventually;
use crate::support::{self, kine, needs, repeat_on, skip};
use kvtool::pb::etcdserverpb::WatchCreateRequest;
use std::process::Command;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::sleep;
use tonic::Code;

async fn rejects_puts(source: &Node) -> bool {
    let written = put(&source.client, "direct", 0).await;
    written.is_err_and(|status| status.code() == Code::DataLoss)
}

async fn switch_from(mut source: Node) {
    let mut standby = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let last = put(&standby.client, "proxied", 0).await.unwrap();
    assert_eq!(revision(&source.client).await, last);
    standby.refuses(&["--abort"], "nothing to abort");
    standby.refuses(&["--force"], "two writable clusters");
    let ready = standby.promote(&["--dry-run"]);
    assert_eq!(ready["warnings"].to_string(), "[]");
    assert!(!rejects_puts(&source).await);

    let second = Node::standby(&source.url(), &[]).await;
    let promoted = standby.promote(&[]);
    assert!(
        promoted["warnings"].to_string().contains("direct clients"),
        "{promoted}"
    );
    assert_eq!(promoted["comparison"], "hashes");
    assert_eq!(promoted["revision"], last + 1);
    assert_eq!(put(&standby.client, "own", 0).await.unwrap(), last + 2);
    assert!(rejects_puts(&source).await);
    second.refuses(&["--allow-unhealthy"], "CORRUPT alarm");
    let reports_fence = async || {
        second.status()["errors"]
            .to_string()
            .contains("another standby")
    };
    eventually("the second standby's error", reports_fence).await;
    standby.refuses(&["--abort"], "cannot be aborted");

    source.server.terminate();
    source.restart().await;
    standby.server.kill();
    standby.restart().await;
    assert!(rejects_puts(&source).await);
    assert_eq!(standby.promote(&[])["outcome"], "already_promoted");
    assert_eq!(put(&standby.client, "own", 0).await.unwrap(), last + 3);
    assert_eq!(revision(&source.client).await, last + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switch_leaves_only_the_standby_writable() {
    switch_from(Node::start(Program::Kvtool, &[]).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fence_holds_on_each_etcd_version() {
    needs("slow build");
    for name in super::fence::VERSIONS {
        match Etcd::at(name.as_ref()) {
            Some(etcd) => switch_from(Node::start(Program::Etcd(etcd), &[]).await).await,
            None => skip("the fence", &format!("{name} is not installed")),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn abort_removes_the_fence_and_releases_writes_to_the_source() {
    undo_a_switch(true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_switch_is_aborted_by_the_leader() {
    Timers::Real.choose();
    undo_a_switch(false).await;
}

/// Cuts a standby off from its fenced source until the switch has been aborted.
async fn undo_a_switch(by_command: bool) {
    let source = Node::source().await;
    let (standby, relay) = Node::behind_relay(&source, &["--follow-proxy"]).await;
    let switch = command("promote", &standby.url(), &[]).spawn().unwrap();
    relay.delay.send_replace(Some(Duration::from_millis(100)));
    assert!(standby.server.wait_for_log("copying the last changes"));
    relay.delay.send_replace(None);
    assert!(rejects_puts(&source).await);
    // A write that is sent earlier would fail with its connection to the source.
    assert!(by_command || standby.server.wait_for_log("because it takes too long"));
    let client = standby.client.clone();
    let held = tokio::spawn(async move { put(&client, "held", 0).await });

    let mut abort = command("promote", &standby.url(), &["--abort"]);
    let abort = by_command.then(|| abort.spawn().unwrap());
    let switch = switch.wait_with_output().unwrap();
    assert!(
        String::from_utf8_lossy(&switch.stderr).contains("was aborted"),
        "{switch:?}"
    );
    relay.delay.send_replace(Some(Duration::ZERO));
    if let Some(abort) = abort {
        assert_eq!(
            report(abort.wait_with_output().unwrap())["outcome"],
            "aborted"
        );
    }
    assert_eq!(held.await.unwrap().unwrap(), revision(&source.client).await);
    assert!(!rejects_puts(&source).await);
    assert_eq!(standby.promote(&[])["revision"], 3);
    assert!(rejects_puts(&source).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forced_promotion_bumps_the_revision_and_starts_the_leases() {
    repeat_on(&["fdb"]);
    let mut source = Node::source().await;
    let standby = Node::standby(&source.url(), &[]).await;
    let lease = grant(&source.client, 4).await;
    put(&source.client, "leased", lease).await.unwrap();
    assert_eq!(revision(&standby.client).await, 2);
    source.server.kill();
    // This watcher has seen a revision that the standby lacks.
    let ahead = WatchCreateRequest {
        key: "a".into(),
        start_revision: 9,
        ..Default::default()
    };
    let (_requests, mut ahead) = watch(&standby.client, ahead).await;
    sleep(Duration::from_secs(5)).await;
    standby.refuses(&[], "see --force");
    let estimate = standby.promote(&["--force", "--dry-run"])["new_revision"]
        .as_i64()
        .unwrap();
    let forced = standby.promote(&["--force", "--bump-revision=1000"]);
    assert!(forced["lag_seconds"].as_f64() >= Some(5.0), "{forced}");
    assert_eq!(forced["revision"], 2);
    assert_eq!(ttl(&standby.client, lease).await, 4);
    let next = put(&standby.client, "a", 0).await.unwrap();
    assert!((1002..next).contains(&estimate));
    assert_eq!(forced["new_revision"], next - 1);
    standby.refuses(&["--force", "--bump-revision=5"], "without this bump");
    let mut response = ahead.message().await.unwrap().unwrap();
    if response.created {
        response = ahead.message().await.unwrap().unwrap();
    }
    assert_eq!(response.compact_revision, next - 1, "{response:?}");
    eventually("the expiry", async || {
        everything(&standby.client, 0).await.len() == 1
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switch_from_kine_needs_a_flag_and_loses_no_proxied_write() {
    for program in kine::programs("a standby of kine") {
        let directory = tempfile::tempdir().unwrap();
        let kine = kine::start(&program, directory.path());
        let standby = Node::standby(&kine.endpoint(), &["--follow-proxy"]).await;
        let mut writer = ApiServer::new(standby.client.clone()).await;
        for number in 0..30 {
            writer.write(number).await;
        }
        writer.record_compaction().await;
        let direct = Client::connect(&kine.endpoint()).await.unwrap();
        assert_eq!(objects(&standby.client).await, objects(&direct).await);
        standby.refuses(&[], "--allow-unfenced");
        let mut switch = command("promote", &standby.url(), &["--allow-unfenced"])
            .spawn()
            .unwrap();
        // Each write compares the revision of the key's previous one.
        let mut number = 30;
        while switch.try_wait().unwrap().is_none() {
            writer.write(number).await;
            number += 1;
        }
        assert_eq!(
            report(switch.wait_with_output().unwrap())["comparison"],
            "keys"
        );
        drop(kine);
        let keys = everything(&standby.client, 0).await;
        assert!(keys.iter().any(|kv| kv.key == "compact_rev_key"));
        for number in number..number + 30 {
            writer.write(number).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_continues_from_a_snapshot_of_the_promoted_standby() {
    let Some(etcd) = Etcd::reference("the way back").map(Program::Etcd) else {
        return;
    };
    if Command::new("etcdutl37").arg("version").output().is_err() {
        return skip("the way back", "etcdutl37 is not installed");
    }
    let source = Node::start(etcd.clone(), &[]).await;
    let standby = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let lease = grant(&standby.client, 600).await;
    put(&standby.client, "before", lease).await.unwrap();
    standby.promote(&[]);
    let last = put(&standby.client, "after", lease).await.unwrap();
    let [file, data] = ["back.db", "back"].map(|name| source.directory.path().join(name));
    let mut save = support::kvtool();
    save.args([
        "snapshot",
        "save",
        text(&file),
        "--endpoints",
        &standby.url(),
    ]);
    let mut restore = Command::new("etcdutl37");
    restore.args([
        "snapshot",
        "restore",
        text(&file),
        "--data-dir",
        text(&data),
    ]);
    for mut step in [save, restore] {
        let output = step.output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let server = Server::start(&etcd, &data, &[]);
    let back = Client::connect(&server.endpoint()).await.unwrap();
    assert_eq!(
        everything(&back, 0).await,
        everything(&standby.client, 0).await
    );
    assert_eq!(ttl(&back, lease).await, 600);
    assert_eq!(put(&back, "back", 0).await.unwrap(), last + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_of_a_standby_is_not_promoted() {
    let source = Node::start(Program::Kvtool, &[]).await;
    let first = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let second = Node::standby(&first.url(), &[]).await;
    second.refuses(&[], "itself a standby");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_over_its_quota_is_unhealthy_and_is_not_promoted() {
    let source = Node::start(Program::Kvtool, &[]).await;
    let standby = Node::standby(&source.url(), &["--quota-backend-bytes=1000000"]).await;
    let check = || {
        command("status", &standby.url(), &["--check"])
            .output()
            .unwrap()
    };
    report(check());
    let fill = ["--sequential", "--total=40", "--value-size=100000"];
    report(command("bench put", &source.url(), &fill).output().unwrap());
    eventually("the failure", async || !check().status.success()).await;
    assert!(standby.status()["errors"].to_string().contains("is full"));
    standby.refuses(&[], "is full");
}

/// A source that rejects the standby's certificate can close the connection without an alert.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn frozen_source_is_lost_but_one_that_closes_connections_is_not() {
    let mut source = Node::start(Program::Kvtool, &[]).await;
    let standby = Node::standby(&source.url(), &[]).await;
    source.server.signal("STOP");
    standby.promote(&["--force", "--dry-run"]);
    source.server.kill();
    let listener = TcpListener::bind(("127.0.0.1", source.server.port()))
        .await
        .unwrap();
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    standby.refuses(&["--force"], "still responds");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_disk_prevents_a_switch_only_on_the_standby() {
    let mount = || support::mount::Mount::new("a switch with full disks", "size=256m");
    let (Some(source_disk), Some(standby_disk)) = (mount(), mount()) else {
        return;
    };
    let source = Server::start(&Program::Kvtool, &source_disk.data(), &[]);
    let follow = ["--follow", &source.endpoint()];
    let standby = Server::start(&Program::Kvtool, &standby_disk.data(), &follow);
    let promote = || command("promote", &standby.endpoint(), &[]);
    let is_full = async |server: &Server| get(server.port(), "/health").await.contains("NOSPACE");

    source_disk.fill(24 << 20);
    eventually("a full source", async || is_full(&source).await).await;
    let filler = standby_disk.fill(24 << 20);
    eventually("a full standby", async || is_full(&standby).await).await;
    fails(promote(), 4, "the standby is out of space");

    std::fs::remove_file(filler).unwrap();
    eventually("space on the standby", async || !is_full(&standby).await).await;
    report(promote().output().unwrap());
    assert!(is_fenced(&Client::connect(&source.endpoint()).await.unwrap()).await);
}
