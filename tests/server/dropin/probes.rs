//! Probes a member that has restarted alone, and so has had no quorum since it started.

use super::{READY, Server, clean_command, etcd};
use crate::support::client::{Client, get};
use crate::support::server::{Etcd, free_port};
use crate::support::wait::{eventually, retry};
use kvtool::pb::etcdserverpb::alarm_request::AlarmAction;
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, HashRequest};
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// Each path with the status and a part of the body, while the CORRUPT alarm is active.
const EXPECTED: [(&str, u16, &str); 12] = [
    ("/livez?verbose", 200, "[+]serializable_read ok"),
    ("/livez/serializable_read", 200, "ok"),
    ("/readyz/serializable_read", 200, "ok"),
    ("/readyz/non_learner", 200, "ok"),
    ("/readyz/data_corruption", 503, "alarm activated: CORRUPT"),
    (
        "/readyz/data_corruption?exclude=data_corruption",
        503,
        "CORRUPT",
    ),
    (
        "/readyz?exclude=linearizable_read",
        503,
        "[+]non_learner ok",
    ),
    (
        "/readyz?exclude=linearizable_read&exclude=data_corruption",
        200,
        "ok",
    ),
    ("/readyz/unknown", 404, "404 page not found"),
    ("/health?serializable=true", 503, "ALARM CORRUPT"),
    (
        "/health?serializable=true&exclude=CORRUPT",
        200,
        r#""health":"true""#,
    ),
    ("/health?exclude=CORRUPT", 503, "RAFT NO LEADER"),
];

async fn check(program: impl Fn(&Path) -> Command) {
    let directory = TempDir::new().unwrap();
    let url = |port| format!("http://127.0.0.1:{port}");
    let [clients, peers, metrics] = [(); 3].map(|()| [free_port(), free_port()]);
    let spawn = |index: usize| {
        let mut command = program(directory.path());
        command
            .args(["--name", ["a", "b"][index]])
            .args(["--listen-client-urls", &url(clients[index])])
            .args(["--advertise-client-urls", &url(clients[index])])
            .args(["--listen-peer-urls", &url(peers[index])])
            .args(["--initial-advertise-peer-urls", &url(peers[index])])
            .args(["--listen-metrics-urls", &url(metrics[index])])
            .arg(format!(
                "--initial-cluster=a={},b={}",
                url(peers[0]),
                url(peers[1])
            ));
        Server::spawn(command)
    };
    let [mut first, mut second] = [0, 1].map(spawn);
    first.wait_for_message(READY);
    second.wait_for_message(READY);
    let alarm = AlarmRequest {
        action: AlarmAction::Activate.into(),
        member_id: 1,
        alarm: AlarmType::Corrupt.into(),
    };
    let mut client = Client::connect(&url(clients[0])).await.unwrap();
    client.maintenance.alarm(alarm).await.unwrap();
    drop((client, second));
    // A member that has lost its quorum gives the same reason.
    let health = async || get(metrics[0], "/health?exclude=CORRUPT").await;
    let has_no_leader = async || health().await.contains("RAFT NO LEADER");
    eventually("no leader", has_no_leader).await;
    first.stop();
    let _alone = spawn(0);
    retry(async || std::net::TcpStream::connect(("127.0.0.1", metrics[0]))).await;
    for (path, status, text) in EXPECTED {
        let response = get(metrics[0], path).await;
        let is_expected = response.contains(&format!(" {status} ")) && response.contains(text);
        assert!(is_expected, "{path}: {response}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn probes_before_the_first_quorum_respond_like_those_of_etcd() {
    check(etcd).await;
    if let Some(real) = Etcd::reference("probes of etcd") {
        check(|directory| clean_command(&real.path, directory)).await;
    }
}

#[tokio::test]
async fn method_that_takes_long_by_design_is_not_selected_by_the_alert_of_etcd() {
    let (directory, port) = (TempDir::new().unwrap(), free_port());
    let (mut command, url) = (etcd(directory.path()), format!("http://127.0.0.1:{port}"));
    command.args([
        "--listen-client-urls",
        &url,
        "--advertise-client-urls",
        &url,
    ]);
    command.arg(format!(
        "--listen-peer-urls=http://127.0.0.1:{}",
        free_port()
    ));
    let server = crate::support::server::Server::run(command, ([127, 0, 0, 1], port).into());
    assert!(server.wait_for_log(READY));
    let mut maintenance = Client::connect(&url).await.unwrap().maintenance;
    maintenance.hash(HashRequest {}).await.unwrap();
    let page = get(port, "/metrics").await;
    let is_timed =
        |it: &&str| it.starts_with("grpc_server_handling_seconds_count{grpc_method=\"Hash\"");
    let timed = Vec::from_iter(page.lines().filter(is_timed));
    assert!(
        matches!(timed[..], [it] if it.contains("long_unary")),
        "{timed:?}"
    );
}
