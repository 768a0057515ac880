//! The promotion of a standby that `force-new-cluster` has recovered.

use super::relay::Relay;
use super::{Node, command, put, report};
use crate::support;
use crate::support::keyspace::{everything, revision};
use crate::support::server::free_port;
use std::time::Duration;

/// Starts a standby that reaches `source` at `port`. It has a second member for `force-new-cluster` to
/// remove.
async fn standby_with_learner(source: &Node, port: u16) -> Node {
    let url = || format!("http://127.0.0.1:{}", free_port());
    let own = url();
    let flags = [
        "--listen-peer-urls",
        &own,
        "--initial-advertise-peer-urls",
        &own,
    ];
    let standby = Node::standby(&format!("127.0.0.1:{port}"), &flags).await;
    standby.matches(source).await;
    let flags = ["lost", "--learner", "--peer-urls", &url()];
    report(
        command("member add", &standby.url(), &flags)
            .output()
            .unwrap(),
    );
    standby
}

async fn force_new_cluster(standby: &mut Node) {
    standby.server.terminate();
    let mut force = support::kvtool();
    force.args(["force-new-cluster", "-o", "json", "--data-dir"]);
    report(
        force
            .arg(standby.directory.path().join("data"))
            .output()
            .unwrap(),
    );
    standby.restart().await;
}

async fn history_outlasts_a_restart(source_is_lost: bool) {
    let mut source = Node::source().await;
    let first = put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    force_new_cluster(&mut standby).await;
    standby.matches(&source).await;
    let promoted = if source_is_lost {
        source.server.kill();
        standby.promote(&["--force", "--bump-revision=0"])
    } else {
        standby.promote(&[])
    };
    assert_eq!(promoted["warnings"].to_string().find("recover"), None);
    assert_eq!(put(&standby.client, "b", 0).await.unwrap(), first + 1);
    standby.server.terminate();
    standby.restart().await;
    assert_eq!(revision(&standby.client).await, first + 1);
    assert_eq!(everything(&standby.client, first).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_switch_keeps_the_history() {
    history_outlasts_a_restart(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forced_promotion_without_a_bump_keeps_the_history() {
    history_outlasts_a_restart(true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_that_has_missed_the_promotion_repeats_no_revision() {
    let source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    let survivor = standby.back_up().await;
    standby.matches(&source).await;
    standby.promote(&["--allow-unhealthy"]);
    let seen = put(&standby.client, "lost", 0).await.unwrap();
    standby.roll_back(survivor).await;
    force_new_cluster(&mut standby).await;
    standby.matches(&source).await;

    let planned = standby.promote(&["--allow-unhealthy", "--dry-run"]);
    let promoted = standby.promote(&["--allow-unhealthy"]);
    let next = put(&standby.client, "b", 0).await.unwrap();
    assert!(next > seen, "{next} after {seen}");
    for report in [planned, promoted] {
        assert!(
            report["warnings"].to_string().contains("recover"),
            "{report}"
        );
        assert_eq!(report["new_revision"], next - 1);
    }
    standby.server.terminate();
    standby.restart().await;
    assert_eq!(revision(&standby.client).await, next);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn switch_that_the_survivor_has_seen_begin_makes_the_next_one_raise_the_revision() {
    let source = Node::source().await;
    let copied = put(&source.client, "a", 0).await.unwrap();
    let relay = Relay::to(source.server.port()).await;
    let mut standby = standby_with_learner(&source, relay.port).await;
    let switch = command("promote", &standby.url(), &["--allow-unhealthy"]).spawn();
    relay.delay.send_replace(Some(Duration::from_millis(100)));
    assert!(standby.server.wait_for_log("copying the last changes"));
    relay.delay.send_replace(None);
    let abort = command("promote", &standby.url(), &["--abort"]).spawn();
    assert!(!switch.unwrap().wait_with_output().unwrap().status.success());
    relay.delay.send_replace(Some(Duration::ZERO));
    report(abort.unwrap().wait_with_output().unwrap());
    force_new_cluster(&mut standby).await;
    standby.matches(&source).await;

    let promoted = standby.promote(&[]);
    let raised = revision(&standby.client).await;
    assert!(raised > copied + 1, "{promoted}");
    assert_eq!(promoted["new_revision"], raised);
}
