//! Tests that commands which give a verdict do not pass what they have not seen.

use super::{Keyspace, failed, kvtool, path_in, programs};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Server, free_port};
use crate::support::wait::block_until;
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
fn serve_alone(data: &TempDir, name: &str, port: u16) -> Server {
    let url = format!("http://127.0.0.1:{port}");
    let mut command = kvtool(&["serve", "--data-dir", &path_in(data, name)]);
    command.args(["--listen-client-urls", &url]);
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
    let servers = ["one", "other"].map(|name| serve_alone(&data, name, free_port()));
    let both = servers.each_ref().map(Server::endpoint).join(",");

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

    let one = servers[0].endpoint();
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
