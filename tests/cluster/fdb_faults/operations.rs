//! Runs FoundationDB's own procedures under running servers: `fdbrestore`, `fdbdr` and new
//! coordinators.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::cluster::Cluster;
use crate::support::server::{Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::*;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const TEST: &str = "faults operations";

fn kvtool(arguments: &str, file: &Path) -> Command {
    let mut command = support::kvtool();
    command.args(arguments.split_whitespace());
    command
        .args(["--store=fdb", "--fdb-cluster-file"])
        .arg(file);
    command
}

fn serve(file: &Path, flags: &str) -> Server {
    let port = free_port();
    let arguments =
        format!("serve --name={port} --listen-client-urls=http://127.0.0.1:{port} {flags}");
    Server::launch(kvtool(&arguments, file), ([127, 0, 0, 1], port).into())
}

/// Returns the command of one of FoundationDB's programs.
fn tool(cluster: &Cluster, line: &str) -> Command {
    let mut words = line.split_whitespace();
    let mut command = cluster.tool(words.next().expect("a program"));
    command.args(words);
    command
}

fn agent(command: Command) -> Server {
    Server::run(command, ([127, 0, 0, 1], 0).into())
}

#[track_caller]
fn succeed(mut command: Command) {
    let output = command.output().expect("runs");
    assert!(output.status.success(), "{command:?}: {output:?}");
}

/// Calls `attempt` with a new connection until it returns something.
async fn retry<T>(server: &Server, attempt: impl AsyncFn(Client) -> Option<T>) -> T {
    let begin = Instant::now();
    loop {
        if let Ok(client) = Client::connect(&server.endpoint()).await
            && let Some(outcome) = attempt(client).await
        {
            return outcome;
        }
        assert!(begin.elapsed() < TIMEOUT, "{}", server.log());
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn put(server: &Server, value: &'static str) -> i64 {
    let (key, value) = ("key".into(), value.into());
    let request = PutRequest {
        key,
        value,
        ..PutRequest::default()
    };
    let put = async |mut client: Client| {
        client
            .kv
            .put(request.clone())
            .await
            .ok()?
            .into_inner()
            .header
    };
    retry(server, put).await.revision
}

async fn read(mut client: Client) -> Result<RangeResponse, tonic::Status> {
    let request = RangeRequest {
        key: "key".into(),
        serializable: true,
        ..RangeRequest::default()
    };
    client
        .kv
        .range(request)
        .await
        .map(tonic::Response::into_inner)
}

/// Returns the value and the revision that the server serves next.
async fn served(server: &Server) -> (String, i64) {
    let response = retry(server, async |client| read(client).await.ok()).await;
    let value = String::from_utf8_lossy(&response.kvs[0].value).into_owned();
    (value, response.header.expect("a header").revision)
}

/// Waits until the server refuses even serializable reads for `reason`.
async fn assert_waits(server: &Server, reason: &str) {
    let refused = async |client| {
        read(client)
            .await
            .err()
            .filter(|it| it.message().contains(reason))
    };
    retry(server, refused).await;
    assert!(get(server.port(), "/livez").await.contains(" 200 "));
    let ready = get(server.port(), "/readyz").await;
    assert!(ready.contains(" 503 ") && ready.contains(reason), "{ready}");
}

#[tokio::test]
async fn servers_wait_for_a_restore_and_repeat_no_revision() {
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let (file, backups) = (cluster.file(), tempfile::tempdir().expect("a directory"));
    let explicit = serve(&file, "--fdb-create-instances=false");
    assert_waits(&explicit, "has no instance default").await;
    succeed(kvtool("instance create default", &file));
    let plain = serve(&file, "");
    put(&explicit, "kept").await;
    succeed(kvtool("instance create default --if-not-exists", &file));
    let _agent = agent(tool(&cluster, "backup_agent -C fdb.cluster"));
    succeed(tool(
        &cluster,
        &format!("fdbbackup start -w -d file://{}", backups.path().display()),
    ));
    let lost = put(&plain, "lost").await;

    cluster.command("writemode on; clearrange \"\" \\xff");
    let restarted = serve(&file, "--fdb-create-instances=false");
    for server in [&explicit, &plain, &restarted] {
        assert_waits(server, "has no instance default").await;
    }
    // This server would serve the old revision until another one has raised it.
    drop(restarted);
    let backup = backups
        .path()
        .read_dir()
        .expect("lists")
        .flatten()
        .next()
        .expect("a backup")
        .path();
    succeed(tool(
        &cluster,
        &format!(
            "fdbrestore start -w -r file://{} --dest-cluster-file fdb.cluster",
            backup.display()
        ),
    ));
    for server in [&explicit, &plain] {
        let (value, revision) = served(server).await;
        assert!(value == "kept" && revision > lost, "{value} {revision}");
    }
    // Both servers have passed the same floor, so a later bump still exceeds it.
    let since_2025 = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_735_689_600);
    let revision = put(&plain, "new").await;
    assert!(revision <= since_2025.elapsed().expect("a time").as_micros() as i64 / 10);
}

#[tokio::test]
async fn servers_follow_a_switchover_and_a_failover() {
    let (Some(first), Some(second)) = (Cluster::own(TEST), Cluster::own(TEST)) else {
        return;
    };
    let directory = tempfile::tempdir().expect("a directory");
    let file = directory.path().join("fdb.cluster");
    let use_cluster = |cluster: &Cluster| std::fs::copy(cluster.file(), &file).expect("copies");
    use_cluster(&first);
    let server = serve(&file, "");
    let (one, two) = (first.file(), second.file());
    let there = format!("-s {} -d {}", one.display(), two.display());
    let back = format!("-s {} -d {}", two.display(), one.display());
    let _agent = agent(tool(&first, &format!("dr_agent {there}")));
    let back_agent = agent(tool(&first, &format!("dr_agent {back}")));
    put(&server, "copied").await;
    succeed(tool(&first, &format!("fdbdr start {there}")));
    let switch = async |_| {
        tool(&first, &format!("fdbdr switch {there}"))
            .output()
            .ok()
            .filter(|it| it.status.success())
    };
    let revision = put(&server, "switched").await;
    retry(&server, switch).await;
    assert_waits(&server, "is locked").await;
    use_cluster(&second);
    assert_eq!(served(&server).await, ("switched".to_owned(), revision));

    // The copy falls behind, and then all coordinators of the primary are lost.
    drop(back_agent);
    tokio::time::sleep(Duration::from_secs(2)).await;
    let lost = put(&server, "lost").await;
    second.signal("STOP");
    let _agent = agent(tool(&first, &format!("dr_agent {back}")));
    succeed(tool(&first, &format!("fdbdr abort --dstonly {back}")));
    // A new server leads first, and writes past the old revision.
    let new = serve(&first.file(), "");
    while put(&new, "switched").await <= lost {}
    let unrelated = Cluster::own(TEST).expect("there are two already");
    succeed(kvtool("instance create default", &unrelated.file()));
    use_cluster(&unrelated);
    assert_waits(&server, "no longer has the cluster ID").await;
    std::fs::write(&file, "").expect("writes");
    assert_waits(&server, "not a valid cluster file").await;
    use_cluster(&first);
    let (value, revision) = served(&server).await;
    assert!(
        value == "switched" && revision > lost + 1_000_000,
        "{value} {revision}"
    );
}
