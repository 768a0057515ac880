//! Tests of clusters in which a member is started from an older copy of its data directory.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::client::get;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::Server;
use crate::support::wait::retry;
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::process::Command;
use tonic::Status;

/// The exit code for corrupt data.
const EXIT_DATA: i32 = 5;

/// Writes the key `color` through a member, `times` times.
async fn put(cluster: &RaftCluster, number: usize, value: &'static str, times: usize) {
    let client = cluster.client(number).await;
    let request = put_request("color", value);
    for _ in 0..times {
        retry(async || client.kv.clone().put(request.clone()).await).await;
    }
}

async fn read(cluster: &RaftCluster, number: usize, serializable: bool) -> Result<String, Status> {
    let request = RangeRequest {
        key: "color".into(),
        serializable,
        ..RangeRequest::default()
    };
    let response = cluster.client(number).await.kv.range(request).await?;
    Ok(String::from_utf8_lossy(&response.get_ref().kvs[0].value).into_owned())
}

async fn assert_reads(cluster: &RaftCluster, number: usize, expected: &str) {
    let value = retry(async || read(cluster, number, false).await).await;
    assert_eq!(value, expected);
}

/// Makes one of the `running` members the leader, and returns its ID.
async fn lead(cluster: &RaftCluster, number: usize, running: &[usize]) -> u64 {
    retry(async || {
        let mut target = cluster.client(number).await.maintenance;
        let status = target.status(StatusRequest {}).await?.into_inner();
        let target_id = status.header.expect("a header").member_id;
        let leader = cluster.leader(running).await;
        let mut leader = cluster.client(leader).await.maintenance;
        leader.move_leader(MoveLeaderRequest { target_id }).await?;
        Ok::<_, Status>(target_id)
    })
    .await
}

/// Returns the Raft term of a member.
async fn term(cluster: &RaftCluster, number: usize) -> u64 {
    let client = cluster.client(number).await.maintenance;
    let status = retry(async || client.clone().status(StatusRequest {}).await).await;
    status.into_inner().raft_term
}

/// Restarts a member, and copies its directory while it is stopped.
async fn copy_directory(cluster: &mut RaftCluster, number: usize) {
    cluster.server(number).terminate();
    let directory = cluster.directory(number);
    let mut copy = Command::new("cp");
    copy.arg("-a").arg(directory);
    let copied = copy.arg(directory.with_extension("copy")).status();
    assert!(copied.expect("cp runs").success());
    cluster.start(number);
    assert_reads(cluster, number, "base").await;
}

/// Kills a member and replaces its directory with the copy.
fn roll_back(cluster: &mut RaftCluster, number: usize) {
    cluster.wipe(number);
    let directory = cluster.directory(number);
    fs::rename(directory.with_extension("copy"), directory).expect("a copy");
}

/// Starts a member that must exit by itself. Returns its exit code and log.
fn failed_start(cluster: &RaftCluster, number: usize) -> (Option<i32>, String) {
    let mut server = Server::run(cluster.command(number), ([127, 0, 0, 1], 0).into());
    (server.wait_exit().code(), server.log())
}

fn force_new_cluster(cluster: &RaftCluster, number: usize) {
    let mut command = support::kvtool();
    command.args(["force-new-cluster", "--data-dir"]);
    let output = command.arg(cluster.directory(number)).output();
    let output = output.expect("kvtool runs");
    assert!(output.status.success(), "{output:?}");
}

/// Members 0 and 1 acknowledge "old". While member 0 is frozen, member 1 is rolled back and
/// acknowledges "new" with member 2. Checks how member 0 stops, and returns the cluster without it
/// and the alarm.
async fn forked_cluster(is_same_term: bool) -> (RaftCluster, AlarmMember) {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    put(&cluster, 0, "base", 1).await;
    let member_id = lead(&cluster, 0, &[0, 1, 2]).await;
    copy_directory(&mut cluster, 1).await;
    assert_reads(&cluster, 2, "base").await;
    cluster.kill(2);
    if is_same_term {
        // Members 1 and 2 will use this term again.
        lead(&cluster, 1, &[0, 1]).await;
    }
    put(&cluster, 0, "old", 20).await;
    assert_reads(&cluster, 0, "old").await;
    let old_term = term(&cluster, 0).await;
    cluster.server(0).signal("STOP");
    roll_back(&mut cluster, 1);
    cluster.start(1);
    cluster.start(2);
    put(&cluster, 2, "new", if is_same_term { 40 } else { 1 }).await;
    // A busy machine causes extra elections. If those have left member 0 in a later term, it could
    // win the next election, and the other members would be the ones to stop.
    while term(&cluster, 2).await < old_term + u64::from(!is_same_term) {
        let follower = 3 - cluster.leader(&[1, 2]).await;
        lead(&cluster, follower, &[1, 2]).await;
        put(&cluster, 2, "new", 40).await;
    }
    cluster.server(0).signal("CONT");

    let server = cluster.server(0);
    assert!(server.wait_for_log("has raised the CORRUPT alarm") && server.ready());
    assert!(server.log().contains("kvtool member remove"));
    assert!(server.log().contains("restore the snapshot on every one"));
    for path in ["/health", "/health?serializable=true", "/readyz"] {
        let response = get(server.port(), path).await;
        assert!(response.starts_with("HTTP/1.1 503"), "{response}");
    }
    for serializable in [false, true] {
        let refusal = read(&cluster, 0, serializable).await.unwrap_err();
        assert!(refusal.message().contains("has forked"), "{refusal}");
    }
    let alarm = AlarmMember {
        member_id,
        alarm: AlarmType::Corrupt.into(),
    };
    for healthy in [1, 2] {
        assert_reads(&cluster, healthy, "new").await;
        let mut client = cluster.client(healthy).await.maintenance;
        let alarms = client.alarm(AlarmRequest::default()).await.expect("alarms");
        assert_eq!(alarms.into_inner().alarms, [alarm]);
    }
    assert_eq!(cluster.server(0).terminate().code(), Some(EXIT_DATA));
    let (code, log) = failed_start(&cluster, 0);
    assert!(code == Some(EXIT_DATA) && log.contains("FORKED"), "{log}");
    (cluster, alarm)
}

#[tokio::test(flavor = "multi_thread")]
async fn member_forked_within_a_term_stops_and_is_replaced() {
    let (mut cluster, alarm) = forked_cluster(true).await;
    cluster.wipe(0);
    cluster.replace_member(0).await;
    let joining = cluster.joining(0);
    cluster.start_as(0, joining);
    let disarm = AlarmRequest {
        action: AlarmAction::Deactivate.into(),
        member_id: alarm.member_id,
        alarm: alarm.alarm,
    };
    let client = cluster.client(1).await;
    retry(async || client.maintenance.clone().alarm(disarm).await).await;
    assert_reads(&cluster, 0, "new").await;
    put(&cluster, 0, "later", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn member_forked_across_terms_stops_and_keeps_its_writes() {
    let (mut cluster, _) = forked_cluster(false).await;
    cluster.kill(1);
    cluster.kill(2);
    force_new_cluster(&cluster, 0);
    cluster.start(0);
    assert_reads(&cluster, 0, "old").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rolled_back_member_stays_out_after_a_restart() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    put(&cluster, 0, "base", 1).await;
    lead(&cluster, 0, &[0, 1, 2]).await;
    copy_directory(&mut cluster, 1).await;
    // A member can serve a read of entries that it has not acknowledged, so the quorum must need it.
    cluster.server(2).signal("STOP");
    put(&cluster, 0, "lost", 5).await;
    cluster.server(2).signal("CONT");
    assert_reads(&cluster, 1, "lost").await;
    roll_back(&mut cluster, 1);
    let (_, log) = failed_start(&cluster, 1);
    assert!(log.contains("has lost entries"), "{log}");
    // No leader remembers now what the member had acknowledged.
    cluster.kill(0);
    cluster.kill(2);
    let (code, log) = failed_start(&cluster, 1);
    assert!(
        code == Some(EXIT_DATA) && log.contains("ROLLED_BACK"),
        "{log}"
    );
    force_new_cluster(&cluster, 1);
    cluster.start(1);
    assert_reads(&cluster, 1, "base").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forced_member_does_not_start_beside_a_majority_that_serves() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    put(&cluster, 0, "base", 1).await;
    cluster.kill(0);
    force_new_cluster(&cluster, 0);
    put(&cluster, 1, "majority", 1).await;
    let (_, log) = failed_start(&cluster, 0);
    assert!(log.contains("have gone on without it"), "{log}");
    assert_reads(&cluster, 2, "majority").await;
}
