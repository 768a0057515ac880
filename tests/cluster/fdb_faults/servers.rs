//! What servers on FoundationDB do about its space, its coordinators and their own names.

use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::wait::{eventually, retry};
use crate::support::{self, advice};
use kvtool::pb::etcdserverpb::{DeleteRangeRequest, RangeRequest, StatusRequest, StatusResponse};
use serde_json::Value;
use std::process::Output;
use std::time::Duration;

async fn start(cluster: &Cluster, instance: &str, name: &str) -> (Server, Client) {
    let server = Server::spawn_on(cluster, instance, name, free_port());
    assert!(server.wait_for_log("ready to serve client requests"));
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

async fn status(client: &Client) -> StatusResponse {
    let status = retry(async || client.clone().maintenance.status(StatusRequest {}).await);
    status.await.into_inner()
}

fn run(server: &Server, arguments: &[&str]) -> Output {
    let mut command = support::kvtool();
    command.args(arguments);
    command.args(["--endpoints", &server.endpoint()]);
    command.output().expect("runs")
}

#[tokio::test]
async fn servers_with_one_name_say_so_until_one_stops() {
    let Some(cluster) = Cluster::get("one name") else {
        return;
    };
    let (_first, first_client) = start(cluster, "one-name", "twin").await;
    let (mut second, second_client) = start(cluster, "one-name", "twin").await;

    for client in [&first_client, &second_client] {
        eventually("the name is the only error", async || {
            let errors = status(client).await.errors;
            matches!(&errors[..], [error] if error.contains("--name"))
        })
        .await;
    }

    second.terminate();
    let is_healthy = async || status(&first_client).await.errors.is_empty();
    eventually("the error has ended", is_healthy).await;
    assert_eq!(status(&first_client).await.db_size_quota, 0);
}

#[tokio::test]
async fn a_pause_after_a_change_of_coordinators_ends_no_connection() {
    let Some(cluster) = Cluster::own("new coordinators") else {
        return;
    };
    let (server, client) = start(&cluster, "coordinators", "a").await;
    let put = async || client.clone().kv.put(put_request("key", "value")).await;
    cluster.command("coordinators description=next");
    retry(async || put().await).await;
    // The server probes FoundationDB twice a second, and must see the new coordinators work.
    tokio::time::sleep(Duration::from_secs(3)).await;

    cluster.signal("STOP");
    let has_noticed = server.wait_for_log("FoundationDB does not respond");
    cluster.signal("CONT");
    assert!(has_noticed);

    retry(async || put().await).await;
    assert_eq!(server.logged("connects again"), 0);
}

#[tokio::test]
async fn history_does_not_fill_the_memory_engine_for_good() {
    let Some(cluster) = Cluster::in_memory("full memory", "130MiB") else {
        return;
    };
    let (server, mut client) = start(&cluster, "full", "a").await;
    retry(async || client.kv.put(put_request("small", "value")).await).await;

    let mut random = Random::new(1);
    let value = Vec::from_iter((0..100_000).flat_map(|_| random.next().to_le_bytes()));
    let value_bytes = value.len() as u64;
    let put = put_request("large", value);
    eventually("a put is rejected", async || {
        let outcome = client.kv.put(put.clone()).await;
        outcome.is_err_and(|status| status.message().contains("database space exceeded"))
    })
    .await;

    // A tenant or a user without root learns of it only from the status.
    let status = retry(async || client.maintenance.status(StatusRequest {}).await).await;
    let errors = status.into_inner().errors;
    assert_eq!(errors, ["FoundationDB is out of space, so puts fail"]);

    let read = RangeRequest {
        key: "large".into(),
        ..RangeRequest::default()
    };
    retry(async || client.kv.range(read.clone()).await).await;
    let delete = DeleteRangeRequest {
        key: "small".into(),
        ..DeleteRangeRequest::default()
    };
    retry(async || client.kv.delete_range(delete.clone()).await).await;

    let proposed = retry(async || {
        let output = run(&server, &["doctor", "--no-keys", "-o", "json"]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let findings = report["findings"].as_array().into_iter().flatten();
        let mut commands = findings.filter_map(|finding| finding["command"].as_str());
        let compaction = commands.find(|command| command.contains("kvtool compact"));
        compaction.map(str::to_owned).ok_or(report.to_string())
    })
    .await;
    let directory = tempfile::tempdir().expect("a directory");
    let saved = advice::paste(&proposed, directory.path());
    assert!(saved.metadata().expect("a snapshot").len() > value_bytes);
    retry(async || client.kv.put(put.clone()).await).await;
}
