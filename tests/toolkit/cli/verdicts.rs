//! Tests that commands which give a verdict do not pass what they have not seen.

use super::{Keyspace, failed, kvtool, path_in, programs};
use crate::support::client::Client;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::block_until;
use kvtool::pb::authpb::{Permission, permission};
use kvtool::pb::etcdserverpb::{self as pb, alarm_request::AlarmAction};
use std::process::Command;
use tempfile::TempDir;

const SEPARATE: &str = "belong to separate clusters";

fn at(endpoints: &str, args: &[&str]) -> Command {
    let mut command = kvtool(args);
    command.args(["--endpoints", endpoints, "--command-timeout=60s"]);
    command
}

fn passes(endpoints: &str, args: &[&str]) -> bool {
    at(endpoints, args).output().unwrap().status.success()
}

/// Starts a server with the default name and peer URL, from which it derives its IDs.
fn serve_alone(data: &TempDir, name: &str, flags: &[&str]) -> Server {
    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    let mut command = kvtool(&["serve", "--data-dir", &path_in(data, name)]);
    command.args(["--listen-client-urls", &url]).args(flags);
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    block_until("the server", || passes(&url, &["status", "--check"]));
    server
}

/// Waits until `doctor` reports a split, which a busy machine can keep it from seeing.
fn wait_for_split(endpoints: &str, evidence: &str) {
    block_until("a finding of doctor", || {
        let mut doctor = at(endpoints, &["doctor", "--interval=100ms", "--no-keys"]);
        let output = doctor.output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        output.status.code() == Some(1) && text.contains("two-leaders") && text.contains(evidence)
    });
}

#[test]
fn servers_with_the_same_ids_and_data_are_told_apart() {
    let data = TempDir::new().unwrap();
    let servers = ["one", "other"].map(|name| serve_alone(&data, name, &[]));
    let both = servers.each_ref().map(Server::endpoint).join(",");

    // A job may wait for two unrelated servers, or check a server and its standby.
    let one = servers[0].endpoint();
    assert!(passes(&both, &["status", "--wait=20s"]));
    let standby = serve_alone(&data, "standby", &["--follow", &one]);
    let with_standby = format!("{one},{}", standby.endpoint());
    assert!(passes(&with_standby, &["status", "--check", "--wait=20s"]));
    let after_standby = format!("{},{both}", standby.endpoint());
    assert!(!passes(&after_standby, &["status", "--check"]));

    let commands: [&[&str]; 3] = [
        &["check"],
        &["status", "--check"],
        &["status", "--check", "--cluster"],
    ];
    for args in commands {
        let (code, text, _) = failed(at(&both, args));
        assert!(code == 3 && text.contains(SEPARATE), "{args:?}: {text}");
    }
    wait_for_split(&both, "the same IDs");

    let aliases = format!("{one},{}", one.replace("127.0.0.1", "localhost"));
    for args in commands {
        assert!(passes(&aliases, args), "{args:?}");
    }
}

#[test]
fn member_that_has_formed_its_own_cluster_is_named() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let urls = [0, 1, 2].map(|number| cluster.endpoint(number));
    block_until("all members", || {
        passes(&urls[0], &["status", "--cluster", "--check"])
    });

    cluster.wipe(2);
    let alone = format!("m2={}", cluster.peer_url(2));
    cluster.start_as(2, cluster.command_for(2, &alone));
    block_until("both clusters", || {
        urls.iter().all(|url| passes(url, &["status", "--check"]))
    });

    let all = format!("{},{},{}", urls[2], urls[0], urls[1]);
    let (code, text, _) = failed(at(&all, &["status", "--check"]));
    assert!(code == 3 && text.contains("its own cluster"), "{text}");
    wait_for_split(&all, "its own cluster");
}

#[tokio::test(flavor = "multi_thread")]
async fn status_does_not_wait_for_credentials_to_change() {
    for program in programs("status --wait") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.client.enable_auth().await;
        let (code, _, error) = keyspace.fail(&["status", "--wait=1m", "--user=root:wrong"]);
        assert!(code == 3 && error.contains("password"), "{error}");
        let (code, _, error) = keyspace.fail(&["status", "--wait=1m"]);
        assert!(code == 3 && error.contains("use --user"), "{error}");
    }
}

/// Enables authentication, with the user `writer:secret` who may only write the key range `a` to `b`.
async fn enable_auth_with_writer(client: &mut Client) {
    let name = || "writer".to_owned();
    let user = pb::AuthUserAddRequest {
        name: name(),
        password: "secret".to_owned(),
        ..Default::default()
    };
    client.auth.user_add(user).await.unwrap();

    let role = pb::AuthRoleAddRequest { name: name() };
    client.auth.role_add(role).await.unwrap();
    let permission = pb::AuthRoleGrantPermissionRequest {
        name: name(),
        perm: Some(Permission {
            perm_type: permission::Type::Write.into(),
            key: "a".into(),
            range_end: "b".into(),
        }),
    };
    client.auth.role_grant_permission(permission).await.unwrap();

    let grant = pb::AuthUserGrantRoleRequest {
        user: name(),
        role: name(),
    };
    client.auth.user_grant_role(grant).await.unwrap();
    client.enable_auth().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_runs_need_the_permissions_of_the_real_runs() {
    for program in programs("dry runs") {
        let mut keyspace = Keyspace::new(&program).await;
        let first = keyspace.put("a", "1").await.to_string();
        keyspace.put("a", "2").await;
        enable_auth_with_writer(&mut keyspace.client).await;

        let url = keyspace.server.endpoint();
        let code = |args: &[&str]| at(&url, args).output().unwrap().status.code();
        for [name, flag] in [["compact", "--revision=1"], ["defrag", "--min-gain=0"]] {
            let dry = code(&[name, flag, "--user=writer:secret", "--dry-run"]);
            assert_eq!(dry, code(&[name, flag, "--user=writer:secret"]), "{name}");
        }

        let root = "--user=root:secret";
        for [name, flag] in [["compact", "--keep-last=0"], ["defrag", "--min-gain=0"]] {
            assert_eq!(code(&[name, flag, root, "--dry-run"]), Some(0), "{name}");
        }
        assert_eq!(code(&["get", "a", "--rev", &first, root]), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_runs_meet_the_obstacles_of_the_real_runs() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let url = keyspace.server.endpoint();
    let compact = ["compact", "--keep-last=0", "--defrag", "--dry-run"];
    assert!(passes(&url, &compact));

    let alarm_of_no_member = pb::AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: 17,
        alarm: pb::AlarmType::Nospace.into(),
    };
    let maintenance = &mut keyspace.client.maintenance;
    maintenance.alarm(alarm_of_no_member).await.unwrap();
    for args in [&["defrag", "--dry-run"][..], &compact] {
        let (code, _, error) = keyspace.fail(args);
        assert!(code == 4 && error.contains("would stay"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn delete_says_when_it_cannot_check_its_limit() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    enable_auth_with_writer(&mut keyspace.client).await;
    let (_, warning) = keyspace.warned(&["del", "a", "--prefix", "--user=writer:secret"]);
    assert!(warning.contains("is not checked"), "{warning}");
    keyspace.run(&["del", "a", "--user=writer:secret"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_does_not_compare_a_server_with_itself_for_an_empty_operand() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    assert_eq!(keyspace.fail(&["diff", ""]).0, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_with_a_wrong_or_lost_hash_does_not_pass() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let path = path_in(&keyspace.data, "backup.db");
    keyspace.run(&["snapshot", "save", &path]);
    let mut bytes = std::fs::read(&path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&path, &bytes).unwrap();

    let (code, text, _) = failed(kvtool(&["doctor", "--snapshot", &path]));
    assert!(code == 1 && text.contains("corrupt: "), "{text}");

    std::fs::write(&path, &bytes[..bytes.len() - 32]).unwrap();
    let (code, _, error) = failed(kvtool(&["snapshot", "status", &path]));
    assert!(code == 5 && error.contains("cut off"), "{error}");
}
