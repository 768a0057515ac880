//! A new copy takes the place of a keyspace, by itself or on `kvtool resync`.

use super::site::{Site, connect};
use super::{Node, command, compact, fails, grant, is_fenced, put, report, ttl};
use crate::support::keyspace::{everything, revision};
use crate::support::repeat_on;
use crate::support::server::{Etcd, Program, test_store};
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::*;
use std::io::Write;
use std::net::TcpStream;
use std::time::Duration;

fn resync(node: &Node, flags: &[&str]) -> std::process::Command {
    command("resync", &node.url(), flags)
}

async fn fall_behind(source: &Node, standby: &mut Node) {
    standby.server.terminate();
    for _ in 0..3 {
        compact(&source.client, put(&source.client, "b", 0).await.unwrap()).await;
    }
}

async fn own_revision(node: &Node) -> Option<i64> {
    let request = RangeRequest {
        key: "a".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    let response = node.client.kv.clone().range(request).await.ok()?;
    Some(response.get_ref().header?.revision)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_behind_a_compaction_makes_a_new_copy() {
    repeat_on(&["fdb"]);
    let source = Node::source().await;
    let lease = grant(&source.client, 3600).await;
    put(&source.client, "a", lease).await.unwrap();
    let mut standbys = vec![Node::standby(&source.url(), &["--follow-proxy"]).await];
    if test_store() == "raft" {
        standbys.push(Node::standby(&source.url(), &["--follow-proxy", "--store=local"]).await);
    }
    for standby in &mut standbys {
        for _ in 0..2 {
            fall_behind(&source, standby).await;
            standby.restart().await;
            standby.matches(&source).await;
            assert_eq!(standby.server.logged("opening the new copy"), 1);
        }
        put(&standby.client, "proxied", 0).await.unwrap();
    }
    let standby = standbys.pop().unwrap();
    standby.promote(&[]);
    assert_eq!(ttl(&standby.client, lease).await, 3600);
}

/// No kvtool can store the key, so the new copy fails until the source has dropped it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_copy_is_kept_and_takes_no_writes_while_the_new_one_fails() {
    let Some(etcd) = Etcd::reference("a long key") else {
        return;
    };
    let mut source = Node::start(Program::Etcd(etcd), &[]).await;
    put(&source.client, "a", 0).await.unwrap();
    let mut standby = Node::standby(&source.url(), &["--follow-proxy"]).await;
    let key = "k".repeat(70_000);
    put(&source.client, &key, 0).await.unwrap();
    let shows = async |standby: &Node, text| {
        eventually(text, async || {
            standby.status()["errors"].to_string().contains(text)
        })
        .await;
    };
    shows(&standby, "delete the key").await;
    fall_behind(&source, &mut standby).await;
    standby.restart().await;
    shows(&standby, "the new copy has failed").await;
    assert_eq!(standby.status()["standby"]["stopped"], "compacted");
    put(&standby.client, "proxied", 0).await.unwrap_err();
    assert_eq!(own_revision(&standby).await, Some(2));

    let deletion = DeleteRangeRequest {
        key: key.into(),
        ..DeleteRangeRequest::default()
    };
    source.client.kv.delete_range(deletion).await.unwrap();
    compact(
        &source.client,
        put(&source.client, "later", 0).await.unwrap(),
    )
    .await;
    standby.matches(&source).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kill_or_promotion_during_a_new_copy_leaves_the_old_one() {
    repeat_on(&["fdb"]);
    let source = Node::source().await;
    put(&source.client, "a", 0).await.unwrap();
    let (mut standby, relay) = Node::behind_relay(&source, &[]).await;
    fall_behind(&source, &mut standby).await;
    for is_killed in [true, false] {
        relay.delay.send_replace(Some(Duration::from_millis(50)));
        standby.restart().await;
        assert!(standby.server.wait_for_log("restoring the keyspace"));
        relay.delay.send_replace(None);
        assert_eq!(own_revision(&standby).await, Some(2));
        if is_killed {
            standby.server.kill();
        }
    }
    standby.promote(&["--force", "--bump-revision=0"]);
    relay.delay.send_replace(Some(Duration::ZERO));
    assert_eq!(put(&standby.client, "own", 0).await.unwrap(), 3);
    eventually("the fence", async || is_fenced(&source.client).await).await;
    fails(resync(&standby, &["--yes"]), 4, "accepts writes");
    assert_eq!(revision(&standby.client).await, 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_does_not_restart_its_tasks_on_a_replaced_keyspace() {
    repeat_on(&["fdb"]);
    let source = Node::source().await;
    let standby = Node::standby(&source.url(), &[]).await;
    // An unfinished request keeps the old keyspace open for longer than its election runs.
    let mut client = TcpStream::connect(("127.0.0.1", standby.server.port())).unwrap();
    let request = b"POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{";
    client.write_all(request).unwrap();
    report(resync(&standby, &["--yes"]).output().unwrap());
    assert!(standby.server.wait_for_log("opening the new copy"));
    // On a busy machine, the server can lose and regain the leadership a few times.
    let starts = standby.server.logged("copying the changes of the source");
    assert!((1..10).contains(&starts), "{starts} starts");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_members_open_the_new_copy_of_a_cluster() {
    repeat_on(&["fdb"]);
    let Some(mut site) = Site::start("a resync of three members").await else {
        return;
    };
    let source = connect(&site.etcd.url(0), &site.etcd.tls);
    let follower = (site.standby.leader(&[0, 1, 2]).await + 1) % 3;
    put(&source, "a", 0).await.unwrap();
    let url = site.standby.endpoint(follower);
    report(command("resync", &url, &["--yes"]).output().unwrap());
    for number in 0..3 {
        assert!(
            site.standby
                .server(number)
                .wait_for_log("opening the new copy")
        );
        let client = site.standby.client(number).await;
        put(&client, &format!("through {number}"), 0).await.unwrap();
        assert_eq!(everything(&client, 0).await, everything(&source, 0).await);
    }
    site.switch(None).await;
    for number in 0..3 {
        put(&site.standby.client(number).await, "own", 0)
            .await
            .unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_side_of_a_failover_becomes_the_standby_and_takes_over_again() {
    repeat_on(&["fdb"]);
    let mut first = Node::start(Program::Kvtool, &[]).await;
    put(&first.client, "a", 0).await.unwrap();
    let (mut second, relay) = Node::behind_relay(&first, &[]).await;
    relay.delay.send_replace(None);
    second.server.kill();
    put(&first.client, "lost", 0).await.unwrap();
    fails(
        resync(&first, &["--yes"]),
        4,
        "start all members with --follow",
    );
    second.restart().await;
    second.promote(&["--force"]);
    first.server.kill();
    put(&second.client, "b", 0).await.unwrap();
    put(&second.client, "c", 0).await.unwrap();

    // The promoted side cannot reach the old one, which must fence itself.
    first.flags = vec!["--follow".to_owned(), second.url()];
    first.restart().await;
    assert!(is_fenced(&first.client).await);
    relay.delay.send_replace(Some(Duration::ZERO));
    fails(resync(&second, &["--yes"]), 4, "accepts writes");
    fails(
        resync(&first, &[]),
        2,
        "replace 2 keys at revision 3 with the 3 keys",
    );
    assert_eq!(
        report(resync(&first, &["--dry-run"]).output().unwrap())["old_keys"],
        2
    );
    assert_eq!(revision(&first.client).await, 3);
    report(resync(&first, &["--yes"]).output().unwrap());
    first.matches(&second).await;
    assert!(revision(&first.client).await > 1_000_000_000);

    first.promote(&[]);
    assert!(is_fenced(&second.client).await);
    put(&first.client, "d", 0).await.unwrap();
    report(resync(&second, &["--yes"]).output().unwrap());
    put(&first.client, "e", 0).await.unwrap();
    second.matches(&first).await;
}

/// The second side never sees the first one as its standby.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn side_that_was_promoted_earlier_does_not_fence_its_successor() {
    let mut first = Node::start(Program::Kvtool, &[]).await;
    let (mut second, relay) = Node::behind_relay(&first, &[]).await;
    second.promote(&[]);
    relay.delay.send_replace(None);
    first.server.terminate();
    first.flags = vec!["--follow".to_owned(), second.url()];
    first.restart().await;
    report(resync(&first, &["--yes"]).output().unwrap());
    second.server.kill();
    first.promote(&["--force"]);
    // Without --follow, the first side cannot be the quicker one to fence.
    first.server.terminate();
    first.flags.clear();
    first.restart().await;
    relay.delay.send_replace(Some(Duration::ZERO));
    second.restart().await;
    assert!(second.server.wait_for_log("is left alone"));
    put(&first.client, "a", 0).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_source_is_copied_only_on_command() {
    let (old, new) = (
        Node::source().await,
        Node::start(Program::Kvtool, &["--initial-cluster-token=new"]).await,
    );
    put(&old.client, "a", 0).await.unwrap();
    let mut standby = Node::standby(&old.url(), &[]).await;
    standby.server.terminate();
    standby.flags = vec!["--follow".to_owned(), new.url()];
    standby.restart().await;
    standby.stops("cluster").await;
    assert_eq!(own_revision(&standby).await, Some(2));
    report(resync(&standby, &["--yes"]).output().unwrap());
    put(&new.client, "b", 0).await.unwrap();
    standby.matches(&new).await;
}
