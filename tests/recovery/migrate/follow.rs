//! Tests `kvtool migrate --follow` and `--dry-run`.

use super::{migrate, migrated, serve};
use crate::recovery::snapshots::text;
use crate::recovery::standby;
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::{everything, put, revision};
use crate::support::server::{Etcd, Program, Server};
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::*;
use std::path::Path;

/// Starts `migrate --follow` and waits until it has caught up once.
pub fn follow(endpoint: &str, copy: &Path, flags: &[&str]) -> Server {
    let mut command = support::kvtool();
    command.args(["migrate", "--follow", "--endpoints", endpoint]);
    command.args(["--data-dir", text(copy)]).args(flags);
    let follower = Server::run(command, ([127, 0, 0, 1], 0).into());
    assert!(follower.wait_for_log("lag 0 revisions"));
    follower
}

async fn compact(client: &mut Client, revision: i64) {
    let request = CompactionRequest {
        revision,
        physical: true,
    };
    client.kv.compact(request).await.expect("a compaction");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follow_survives_a_restart_and_compactions_until_a_signal() {
    let etcd = Etcd::reference("following an etcd");
    for program in [Some(Program::Kvtool), etcd.map(Program::Etcd)]
        .into_iter()
        .flatten()
    {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let [data, copy] = ["source", "copy"].map(|name| directory.path().join(name));
        let mut source = Server::start(&program, &data, &[]);
        let endpoint = source.endpoint();
        let mut follower = follow(&endpoint, &copy, &[]);
        source.terminate();
        assert!(follower.wait_for_log("trying again"));
        let _source = Server::start_at(&program, &data, source.port(), &[]);
        let mut client = Client::connect(&endpoint).await.expect("a server");
        for number in 0..20 {
            put(&client, format!("key/{}", number % 7), "value").await;
        }
        // The source may compact everything that has been copied.
        assert!(follower.wait_for_log("copied revision 21, lag 0"));
        compact(&mut client, 20).await;
        let last = put(&client, "last", "value").await;
        follower.signal("TERM");
        assert!(follower.wait_exit().success(), "{}", follower.log());
        let report = format!("up to revision {last}, and the hashes match");
        assert!(follower.log().contains(&report), "{}", follower.log());
        let server = serve(&["--data-dir", text(&copy)]);
        let copied = Client::connect(&server.endpoint()).await.expect("a server");
        assert_eq!(revision(&copied).await, last);
        assert_eq!(everything(&copied, 0).await, everything(&client, 0).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cut_over_fails_while_clients_write_and_succeeds_when_they_stop() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let source = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
    let copy = directory.path().join("copy");
    let mut follower = follow(&source.endpoint(), &copy, &[]);
    let client = Client::connect(&source.endpoint()).await.expect("a server");
    let writing = tokio::spawn({
        let client = client.clone();
        async move {
            loop {
                put(&client, "busy", "value").await;
            }
        }
    });
    while revision(&client).await < 5 {}
    follower.signal("INT");
    assert_eq!(follower.wait_exit().code(), Some(1), "{}", follower.log());
    assert!(follower.log().contains("the cut-over is incomplete"));
    writing.abort();
    let flags = ["--data-dir", text(&copy), "--follow", "--until-quiet=1s"];
    let (done, output) = migrate(&source.endpoint(), &flags);
    let expected = format!("\"revision\": {},", revision(&client).await);
    assert!(done && output.contains(&expected), "{output}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dry_run_predicts_the_next_run_and_changes_nothing() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let source = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
    let endpoint = source.endpoint();
    let mut client = Client::connect(&endpoint).await.expect("a server");
    put(&client, "a", "value").await;
    let copy = directory.path().join("copy");
    let target = ["--data-dir", text(&copy)];
    let dry_run = [&target[..], &["--dry-run"]].concat();
    let plan = migrated(&endpoint, &dry_run);
    assert!(plan["method"] == "snapshot" && plan["keys"] == 1, "{plan}");
    assert!(!copy.exists());

    migrated(&endpoint, &target);
    put(&client, "b", "value").await;
    for _ in 0..2 {
        let plan = migrated(&endpoint, &dry_run);
        assert!(
            plan["method"] == "changes" && plan["revision"] == 2,
            "{plan}"
        );
        assert_eq!(plan["source_revision"], 3);
    }
    compact(&mut client, 3).await;
    let (done, output) = migrate(&endpoint, &dry_run);
    assert!(!done && output.contains("--anew"), "{output}");
    let anew = [&dry_run[..], &["--anew"]].concat();
    assert_eq!(migrated(&endpoint, &anew)["method"], "snapshot");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copy_of_a_lost_source_has_its_leases_and_users_but_not_its_fence() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut source = Server::start(&Program::Kvtool, &directory.path().join("source"), &[]);
    let mut client = Client::connect(&source.endpoint()).await.expect("a server");
    let fence = |action: AlarmAction| AlarmRequest {
        action: action.into(),
        member_id: 7,
        alarm: AlarmType::Corrupt.into(),
    };
    client
        .maintenance
        .alarm(fence(AlarmAction::Activate))
        .await
        .expect("an alarm");
    let copy = directory.path().join("copy");
    let mut follower = follow(&source.endpoint(), &copy, &[]);
    client
        .maintenance
        .alarm(fence(AlarmAction::Deactivate))
        .await
        .expect("no alarm");
    let alice = AuthUserAddRequest {
        name: "alice".into(),
        ..AuthUserAddRequest::default()
    };
    client.auth.user_add(alice).await.expect("a user");
    let lease = standby::grant(&client, 3600).await;
    standby::put(&client, "leased", lease).await.expect("a put");
    assert!(follower.wait_for_log("copied revision 2, lag 0 revisions, no writes"));
    source.kill();
    follower.terminate();

    let server = serve(&["--data-dir", text(&copy)]);
    let mut copied = Client::connect(&server.endpoint()).await.expect("a server");
    assert_eq!(standby::ttl(&copied, lease).await, 3600);
    let users = copied.auth.user_list(AuthUserListRequest {}).await;
    assert_eq!(users.expect("a list").get_ref().users, ["alice"]);
    assert_eq!(put(&copied, "new", "value").await, 3);
}
