//! Sends the same downgrade calls to kvtool and, if one is installed, a real etcd.

use crate::support::client::{Client, get};
use crate::support::server::{Etcd, Program, Server};
use crate::support::skip;
use crate::support::wait::{TIMEOUT, eventually};
use kvtool::pb::etcdserverpb::downgrade_request::DowngradeAction;
use kvtool::pb::etcdserverpb::*;
use std::path::Path;
use std::time::{Duration, Instant};

const PAUSE: Duration = Duration::from_millis(100);

async fn downgrade(client: &mut Client, action: DowngradeAction, version: &str) -> String {
    let request = DowngradeRequest {
        action: action.into(),
        version: version.to_owned(),
    };
    match client.maintenance.downgrade(request).await {
        Ok(response) => {
            let response = response.into_inner();
            let header = response.header.expect("it has one");
            format!("{} at revision {}", response.version, header.revision)
        }
        Err(status) => format!("{:?} {}", status.code(), status.message()),
    }
}

async fn downgrade_info(client: &mut Client) -> String {
    let status = client.maintenance.status(StatusRequest {}).await;
    format!(
        "{:?}",
        status.expect("a status").into_inner().downgrade_info
    )
}

/// Waits until the cluster version is `wanted`, which takes etcd a few seconds, and returns the
/// reported storage versions.
async fn wait_for_version(server: &Server, client: &mut Client, wanted: &str) -> String {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let status = client.maintenance.status(StatusRequest {}).await;
        let stored = status.expect("a status").into_inner().storage_version;
        let versions = get(server.port(), "/version").await;
        let (_, versions) = versions.split_once("\r\n\r\n").expect("a body");
        let versions: serde_json::Value = serde_json::from_str(versions).expect("JSON");
        if stored == wanted && versions["etcdcluster"] == wanted {
            return format!("{stored} {}", versions["storage"]);
        }
        assert!(Instant::now() < deadline, "{stored} {versions}");
        tokio::time::sleep(PAUSE).await;
    }
}

/// Runs the whole sequence of calls and returns their results in order.
async fn transcript(program: &Program, directory: &Path) -> Vec<String> {
    use DowngradeAction::{Cancel, Enable, Validate};
    let server = Server::start(program, directory, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let mut validate = async || downgrade(&mut client, Validate, "3.6").await;
    eventually("version 3.7", async || validate().await.starts_with("3.7 ")).await;
    let mut all = Vec::new();
    for version in [
        "", "3", "v3.6", "3.6.x", "3.8.0", "3.7.0", "3.5.0", "4.6.0", "3.6.4",
    ] {
        all.push(downgrade(&mut client, Validate, version).await);
    }
    all.push(downgrade(&mut client, Enable, "3.5.0").await);
    all.push(downgrade(&mut client, Cancel, "").await);
    all.push(downgrade_info(&mut client).await);
    all.push(downgrade(&mut client, Enable, "3.6.0").await);
    all.push(downgrade_info(&mut client).await);
    all.push(wait_for_version(&server, &mut client, "3.6.0").await);
    all.push(downgrade(&mut client, Enable, "3.6.0").await);
    all.push(downgrade(&mut client, Validate, "3.6.0").await);
    all.push(downgrade(&mut client, Enable, "3.5.0").await);
    all.push(downgrade(&mut client, Cancel, "3.6.0").await);
    all.push(wait_for_version(&server, &mut client, "3.7.0").await);
    all.push(downgrade_info(&mut client).await);
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn downgrade_enable_and_cancel_match_etcd() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let found = transcript(&Program::Kvtool, &directory.path().join("kvtool")).await;
    assert_eq!(
        found.last(),
        Some(&"Some(DowngradeInfo { enabled: false, target_version: \"\" })".to_owned())
    );
    match Etcd::find().filter(|etcd| etcd.version >= (3, 7)) {
        None => skip("a_downgrade", "no etcd to compare with"),
        Some(etcd) => {
            let theirs = transcript(&Program::Etcd(etcd), &directory.path().join("etcd")).await;
            assert_eq!(found, theirs);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn downgrade_survives_a_restart() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    for store in ["raft", "local"] {
        let path = directory.path().join(store);
        let flag = format!("--store={store}");
        let start = || Server::start(&Program::Kvtool, &path, &[&flag]);
        let mut server = start();
        let mut client = Client::connect(&server.endpoint()).await.expect("a server");
        let enabled = downgrade(&mut client, DowngradeAction::Enable, "3.6").await;
        assert!(enabled.starts_with("3.7 "), "{enabled}");
        assert!(server.terminate().success());
        let server = start();
        let mut client = Client::connect(&server.endpoint()).await.expect("a server");
        let shown = downgrade_info(&mut client).await;
        assert!(
            shown.contains("enabled: true, target_version: \"3.6.0\""),
            "{shown}"
        );
    }
}
