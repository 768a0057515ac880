//! A standby that `force-new-cluster` has recovered, or that has started from an old copy, may have
//! missed its own promotion.

use super::{Node, command, compact, fails, is_fenced, put, report};
use crate::support;
use crate::support::client::get;
use crate::support::keyspace::{everything, revision};
use crate::support::relay::Relay;
use crate::support::server::free_port;
use crate::support::timers::Timers;
use crate::support::wait::eventually;
use std::time::Duration;

/// Starts a proxy that reaches `source` at `port`. It has a second member for `force-new-cluster` to
/// remove.
async fn standby_with_learner(source: &Node, port: u16) -> Node {
    let url = || format!("http://127.0.0.1:{}", free_port());
    let own = url();
    let flags = [
        "--follow-proxy",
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

/// Recovers and restarts the standby, and returns what the command has printed.
async fn force_new_cluster(standby: &mut Node) -> String {
    standby.server.terminate();
    let mut force = support::kvtool();
    force.args(["force-new-cluster", "--data-dir"]);
    force.arg(standby.directory.path().join("data"));
    let output = force.output().unwrap();
    assert!(output.status.success(), "{output:?}");

    standby.restart().await;
    String::from_utf8(output.stdout).unwrap()
}

/// Promotes the standby, and asserts that it announces and keeps a revision above `seen`.
async fn promotion_exceeds(standby: &mut Node, seen: i64) {
    let planned = standby.promote(&["--allow-unhealthy", "--dry-run"]);
    assert!(planned["new_revision"].as_i64() > Some(seen), "{planned}");

    let promoted = standby.promote(&["--allow-unhealthy"]);
    let next = put(&standby.client, "next", 0).await.unwrap();
    assert!(next > seen, "{next} after {seen}");
    assert_eq!(promoted["new_revision"], next - 1);
    assert!(promoted["warnings"].to_string().contains("recovered"));

    standby.server.terminate();
    standby.restart().await;
    assert_eq!(revision(&standby.client).await, next);
}

/// Waits until the proxy's status and probes show that it has left its source fenced.
async fn reports_the_fence(proxy: &Node) {
    let has_advice = async || {
        proxy.status()["errors"]
            .to_string()
            .contains("keeps the fence")
    };
    eventually("the advice", has_advice).await;

    let port = proxy.server.port();
    assert!(get(port, "/health").await.contains("source is fenced"));
    assert!(!get(port, "/readyz").await.contains("200 OK"));
    for liveness in ["/livez", "/health?serializable=true"] {
        assert!(get(port, liveness).await.contains("200 OK"), "{liveness}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forced_promotion_without_a_bump_keeps_the_history() {
    let mut source = Node::source().await;
    let first = put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    let printed = force_new_cluster(&mut standby).await;
    assert!(printed.contains("standby keeps its source's revisions"));
    standby.matches(&source).await;

    source.server.kill();
    let promoted = standby.promote(&["--force", "--bump-revision=0"]);
    assert_eq!(promoted["warnings"].to_string().find("recover"), None);
    assert_eq!(put(&standby.client, "b", 0).await.unwrap(), first + 1);

    standby.server.terminate();
    standby.restart().await;
    assert_eq!(revision(&standby.client).await, first + 1);
    assert_eq!(everything(&standby.client, first).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_that_has_missed_the_promotion_is_unhealthy_and_repeats_no_revision() {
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
    reports_the_fence(&standby).await;
    promotion_exceeds(&mut standby, seen).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_that_has_missed_a_forced_promotion_repeats_no_revision() {
    let mut source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    let survivor = standby.back_up().await;
    source.server.terminate();
    standby.promote(&["--force"]);
    let seen = put(&standby.client, "lost", 0).await.unwrap();

    standby.roll_back(survivor).await;
    force_new_cluster(&mut standby).await;
    source.restart().await;
    standby.matches(&source).await;
    promotion_exceeds(&mut standby, seen).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_copy_of_a_promoted_standby_repeats_no_revision() {
    let source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let old = standby.back_up().await;
    standby.matches(&source).await;
    standby.promote(&[]);
    let seen = put(&standby.client, "lost", 0).await.unwrap();

    standby.roll_back(old).await;
    standby.matches(&source).await;
    promotion_exceeds(&mut standby, seen).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_promotion_after_one_recovery_exceeds_the_first() {
    let source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    force_new_cluster(&mut standby).await;
    let recovered = standby.back_up().await;
    standby.matches(&source).await;
    standby.promote(&[]);
    let seen = put(&standby.client, "lost", 0).await.unwrap();

    standby.roll_back(recovered).await;
    standby.matches(&source).await;
    promotion_exceeds(&mut standby, seen).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_copy_of_a_recovered_standby_still_raises_the_revision() {
    let source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = standby_with_learner(&source, source.server.port()).await;
    force_new_cluster(&mut standby).await;

    standby.server.terminate();
    for _ in 0..3 {
        compact(&source.client, put(&source.client, "b", 0).await.unwrap()).await;
    }
    standby.restart().await;
    standby.matches(&source).await;
    assert_eq!(standby.server.logged("opening the new copy"), 1);

    let copied = revision(&source.client).await;
    promotion_exceeds(&mut standby, copied + 1).await;
}

/// The survivor cannot tell whether the lost members have completed the switch.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn survivor_of_a_switch_keeps_the_fence() {
    let source = Node::source().await;
    let copied = put(&source.client, "a", 0).await.unwrap();
    let relay = Relay::to(source.server.port()).await;
    let mut standby = standby_with_learner(&source, relay.port).await;
    let switch = command("promote", &standby.url(), &["--allow-unhealthy"]).spawn();
    let mut switch = switch.unwrap();
    relay.delay.send_replace(Some(Duration::from_millis(100)));
    assert!(standby.server.wait_for_log("copying the last changes"));
    relay.delay.send_replace(None);
    switch.kill().unwrap();
    switch.wait().unwrap();

    // The relay holds the survivor's requests until the switch has expired.
    Timers::AllShort.choose();
    force_new_cluster(&mut standby).await;
    assert!(standby.server.wait_for_log("because it takes too long"));
    let has_ended = async || standby.status()["standby"]["switching"] == false;
    eventually("the end of the switch", has_ended).await;

    Timers::ShortPauses.choose();
    standby.server.terminate();
    relay.delay.send_replace(Some(Duration::ZERO));
    standby.restart().await;
    standby.matches(&source).await;
    let abort = command("promote", &standby.url(), &["--abort"]);
    fails(abort, 4, "the source stays fenced");
    reports_the_fence(&standby).await;
    assert!(is_fenced(&source.client).await);
    promotion_exceeds(&mut standby, copied + 1).await;
}
