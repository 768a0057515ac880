//! The fence does no harm, and two sides are never writable by accident.

use super::site::{EtcdCluster, connect};
use super::{Node, command, fails, grant, is_fenced, put, put_of, report};
use crate::support::client::Client;
use crate::support::keyspace::revision;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::timers::{Timers, shortened};
use crate::support::wait::{TIMEOUT, eventually};
use crate::support::{self, needs, repeat_on, skip};
use futures_util::FutureExt;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::*;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tokio_stream::StreamExt;
use tonic::Streaming;

/// One etcd of each kind that treats alarms differently. `etcd359` is 3.5.9.
pub const VERSIONS: [&str; 4] = ["etcd359", "etcd35", "etcd36", "etcd37"];

fn versions() -> Vec<(&'static str, Program)> {
    needs("slow build");
    let find = |name: &'static str| {
        let etcd = Etcd::at(name.as_ref());
        if etcd.is_none() {
            skip("the fence", &format!("{name} is not installed"));
        }
        Some((name, Program::Etcd(etcd?)))
    };
    VERSIONS.into_iter().filter_map(find).collect()
}

/// Does what `etcdctl alarm disarm` does.
async fn disarm(mut client: Client) {
    let listed = client.maintenance.alarm(AlarmRequest::default()).await;
    for AlarmMember { member_id, alarm } in listed.unwrap().into_inner().alarms {
        let action = AlarmAction::Deactivate.into();
        let request = AlarmRequest {
            action,
            member_id,
            alarm,
        };
        client.maintenance.alarm(request).await.unwrap();
    }
}

/// Renews a new lease on one stream, as the holder of a lock does.
async fn hold_lease(mut client: Client) -> Streaming<LeaseKeepAliveResponse> {
    let id = grant(&client, 5).await;
    let renewals = futures_util::stream::repeat(LeaseKeepAliveRequest { id });
    let stream = client
        .lease
        .lease_keep_alive(renewals.throttle(Duration::from_millis(200)));
    stream.await.unwrap().into_inner()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fence_outlasts_a_full_source_and_a_disarmed_alarm() {
    for (name, program) in versions() {
        let mut source = Node::start(program, &["--quota-backend-bytes=1000000"]).await;
        let standby = Node::standby(&source.url(), &[]).await;
        standby.promote(&[]);
        // Only the fence itself may keep the source from accepting the deletion.
        standby.server.signal("STOP");
        let large = PutRequest {
            value: vec![0; 1_200_000].into(),
            ..put_of("large", 0)
        };
        source.client.kv.put(large).await.unwrap_err();
        assert!(is_fenced(&source.client).await, "{name}");
        disarm(source.client.clone()).await;
        assert!(!is_fenced(&source.client).await, "{name}");
        standby.server.signal("CONT");
        eventually(name, async || is_fenced(&source.client).await).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_that_would_stop_checking_permissions_is_not_fenced() {
    for (name, program) in versions() {
        let mut source = Node::start(program, &["--bcrypt-cost=4"]).await;
        source.client.enable_auth().await;
        let file = source.directory.path().join("password");
        std::fs::write(&file, "secret").unwrap();
        let login = [
            "--follow-user=root",
            "--follow-password-file",
            file.to_str().unwrap(),
        ];
        let standby = Node::standby(&source.url(), &login).await;
        let root = "--user=root:secret";
        if name == "etcd359" {
            standby.refuses(&[root], "to 3.5.36 or later");
            source.server.terminate();
            standby.promote(&[root, "--force"]);
            source.restart().await;
            let is_reported = async || {
                let status = command("status", &standby.url(), &[root]).output().unwrap();
                report(status)
                    .to_string()
                    .contains("cannot fence the former source")
            };
            eventually("the error", is_reported).await;
        } else {
            standby.promote(&[root]);
        }
        let guest = AuthUserAddRequest {
            name: "guest".into(),
            password: "password".into(),
            ..AuthUserAddRequest::default()
        };
        let refusal = source.client.auth.user_add(guest).await.unwrap_err();
        assert_eq!(
            refusal.message(),
            "etcdserver: user name is empty",
            "{name}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switch_is_not_resumed_once_it_has_expired() {
    let source = Node::source().await;
    let (mut standby, relay) = Node::behind_relay(&source, &[]).await;
    relay.delay.send_replace(Some(Duration::from_millis(50)));
    let mut switch = command("promote", &standby.url(), &[]).spawn().unwrap();
    assert!(standby.server.wait_for_log("fencing the source"));
    standby.server.kill();
    switch.kill().unwrap();
    switch.wait().unwrap();
    relay.delay.send_replace(Some(Duration::ZERO));
    sleep(shortened(20)).await;
    disarm(source.client.clone()).await;
    Timers::AllShort.choose();
    standby.restart().await;
    let has_ended = async || standby.status()["standby"]["switching"] != true;
    eventually("the end of the switch", has_ended).await;
    assert_eq!(standby.server.logged("fencing the source"), 0);
    // The next switch gets its usual time.
    Timers::ShortPauses.choose();
    standby.server.terminate();
    standby.restart().await;
    let last = put(&source.client, "a", 0).await.unwrap();
    assert_eq!(standby.promote(&[])["revision"], last);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn source_is_fenced_when_it_returns_after_a_forced_promotion() {
    repeat_on(&["fdb"]);
    let mut source = Node::source().await;
    let mut standby = Node::standby(&source.url(), &[]).await;
    source.server.terminate();
    let forced = standby.promote(&["--force"]);
    assert!(forced["fence"].is_null() && forced["warnings"].to_string().contains("not fenced yet"));
    standby.server.kill();
    standby.restart().await;
    let is_healthy = async || standby.status()["errors"] == serde_json::json!([]);
    eventually("a leader", is_healthy).await;
    source.restart().await;
    eventually("the fence", async || is_fenced(&source.client).await).await;
    eventually("its report", async || {
        standby.promote(&[])["fence"].is_string()
    })
    .await;
}

/// Two servers with default settings have the same cluster ID.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promoted_standby_at_the_address_of_its_source_does_not_fence_itself() {
    let mut source = Node::start(Program::Kvtool, &[]).await;
    let mut standby = Node::standby(&source.url(), &[]).await;
    assert_eq!(
        source.status()["cluster_id"],
        standby.status()["cluster_id"]
    );
    standby.promote(&[]);
    standby.server.terminate();
    source.flags = standby.flags;
    source.roll_back(standby.directory).await;
    sleep(Duration::from_secs(3)).await;
    put(&source.client, "a", 0).await.unwrap();
}

/// `--follow` names one of three members.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_members_of_the_source_are_followed_and_asked_before_a_forced_promotion() {
    repeat_on(&["fdb"]);
    let Some(mut etcd) = EtcdCluster::start("the source's other members", 3).await else {
        return;
    };
    let mut standby = Node::proxy_of_first(&etcd).await;
    assert!(
        standby
            .server
            .wait_for_log("the source's members have changed")
    );
    assert_eq!(
        standby.promote(&["--dry-run"])["warnings"].to_string(),
        "[]"
    );
    standby.server.terminate();
    etcd.members[0].terminate();
    let survivor = connect(&etcd.url(1), &etcd.tls);
    eventually("a leader", async || put(&survivor, "a", 0).await.is_ok()).await;
    standby.restart().await;
    standby.refuses(&["--force"], "still serves requests");
    assert_eq!(revision(&standby.client).await, revision(&survivor).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forgotten_lease_holder_stops_the_switch_or_loses_its_source() {
    let Some(etcd) = EtcdCluster::start("the end of a quorum", 3).await else {
        return;
    };
    let standby = Node::proxy_of_first(&etcd).await;
    let members = Vec::from_iter((0..3).map(|it| connect(&etcd.url(it), &etcd.tls)));
    assert!(
        standby
            .server
            .wait_for_log("the source's members have changed")
    );
    let renewals = hold_lease(members[2].clone()).await;
    standby.refuses(&[], "1 keep-alive streams");
    fails(
        command("promote", &standby.url(), &["--end-quorum"]),
        2,
        "confirm with --yes",
    );
    assert!(!is_fenced(&members[0]).await);
    ends_quorum(&standby, renewals).await;
    for member in &members {
        let mut kv = member.kv.clone();
        let read = kv
            .range(RangeRequest {
                key: "a".into(),
                ..Default::default()
            })
            .map(|it| it.is_ok());
        assert_ne!(timeout(Duration::from_secs(1), read).await, Ok(true));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn quorum_of_each_single_member_can_be_ended_after_the_switch() {
    for (_, program) in versions().into_iter().chain([("kvtool", Program::Kvtool)]) {
        let peer = format!("--listen-peer-urls=http://127.0.0.1:{}", free_port());
        let flags = Vec::from_iter(matches!(program, Program::Kvtool).then_some(peer.as_str()));
        let source = Node::start(program, &flags).await;
        let standby = Node::standby(&source.url(), &[]).await;
        let renewals = hold_lease(source.client.clone()).await;
        let promoted = standby.promote(&["--allow-direct-clients"]);
        assert!(promoted["warnings"].to_string().contains("direct clients"));
        assert_eq!(promoted["quorum_ended"], false);
        ends_quorum(&standby, renewals).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_of_a_fenced_source_and_of_its_other_standby_are_written_but_fail() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("last.db");
    let warning = |node: &Node| {
        let mut save = std::process::Command::new(crate::support::KVTOOL);
        save.args(["snapshot", "save", "--endpoints", &node.url()]);
        let output = save.arg(&file).output().unwrap();
        let warning = String::from_utf8(output.stderr).unwrap();
        let code = if warning.is_empty() { 0 } else { 4 };
        assert_eq!(output.status.code(), Some(code), "{warning}");
        std::fs::remove_file(&file).expect("it is written");

        assert!(save.arg("--as-is").output().unwrap().status.success());
        std::fs::remove_file(&file).expect("it is written");
        warning
    };
    for (_, program) in versions().into_iter().chain([("kvtool", Program::Kvtool)]) {
        let source = Node::start(program, &[]).await;
        let promoted = Node::standby(&source.url(), &[]).await;
        let other = Node::standby(&source.url(), &[]).await;
        assert_eq!(warning(&source) + &warning(&other), "");
        promoted.promote(&["--allow-direct-clients"]);
        assert_eq!(warning(&promoted), "");
        assert!(warning(&source).contains("the CORRUPT alarm"));
        eventually("the copying stops", async || {
            warning(&other).contains("may lack")
        })
        .await;
    }
}

/// Ends the quorum, twice, and waits until the lease is no longer renewed.
async fn ends_quorum(standby: &Node, mut renewals: Streaming<LeaseKeepAliveResponse>) {
    for _ in 0..2 {
        assert_eq!(
            standby.promote(&["--end-quorum", "--yes"])["quorum_ended"],
            true
        );
    }
    put(&standby.client, "own", 0).await.unwrap();
    let ended = async {
        while let Ok(Ok(Some(renewal))) = timeout(Duration::from_secs(2), renewals.message()).await
            && renewal.ttl > 0
        {}
    };
    timeout(TIMEOUT, ended)
        .await
        .expect("the lease is still renewed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limits_that_the_switch_would_lower_are_named() {
    let higher = ["--max-request-bytes=1600000", "--max-txn-ops=129"];
    let etcd = Etcd::reference("the limits of etcd").map(Program::Etcd);
    for program in etcd.into_iter().chain([Program::Kvtool]) {
        let source = Node::start(program, &higher).await;
        for (flags, count) in [(&[][..], 1), (&higher, 0)] {
            let standby = Node::standby(&source.url(), flags).await;
            let warnings = standby.promote(&["--dry-run"])["warnings"].to_string();
            for flag in ["--max-request-bytes", "--max-txn-ops"] {
                assert_eq!(warnings.matches(flag).count(), count, "{warnings}");
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn name_of_a_lost_source_does_not_matter() {
    let directory = tempfile::tempdir().unwrap();
    let url = format!("unix://{}/certificates.sock", directory.path().display());
    let mut serve = support::kvtool();
    serve.args(["serve", "--store=memory", "--listen-client-urls", &url]);
    let mut source = Server::run(serve, ([127, 0, 0, 1], 0).into());
    let standby = Node::standby(&url, &[]).await;
    source.kill();
    assert_eq!(standby.promote(&["--force"])["outcome"], "promoted");
}
