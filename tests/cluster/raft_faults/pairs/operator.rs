//! The commands and HTTP requests of an operator.

use super::clients::{Clients, PATIENCE};
use super::elections;
use super::servers::Servers;
use super::site::Site;
use crate::support::client::Client;
use crate::support::wait::{TIMEOUT, retry};
use anyhow::{Context, Result, ensure};
use kvtool::pb::etcdserverpb::RangeRequest;
use std::process::{Output, Stdio};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::Child;
use tokio::time::timeout;

/// The time after which a command that only asks counts as hung. A server makes snapshots at a low
/// priority, so they take long on a busy machine.
pub const COMMAND_LIMIT: Duration = elections(90);

fn spawn(arguments: &[&str]) -> Child {
    let mut command = crate::support::kvtool();
    command.args(arguments).stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = tokio::process::Command::from(command)
        .kill_on_drop(true)
        .spawn();
    child.expect("kvtool starts")
}

async fn run(arguments: &[&str], limit: Duration) -> Result<Output> {
    let output = timeout(limit, spawn(arguments).wait_with_output()).await;
    Ok(output.with_context(|| format!("`kvtool {}` hangs", arguments[0]))??)
}

/// Runs a command against `endpoints`. It may fail, but it must end and understand its arguments.
pub async fn ask(endpoints: &str, arguments: &[&str], limit: Duration) -> Result<Output> {
    let patience = format!("{}ms", PATIENCE.as_millis());
    let flags = [
        "--endpoints",
        endpoints,
        "--dial-timeout",
        &patience,
        "--command-timeout",
        &patience,
    ];
    let output = run(&[arguments, &flags].concat(), limit).await?;
    assert!(
        matches!(output.status.code(), Some(0 | 1 | 3 | 4)),
        "{arguments:?}: {output:?}"
    );
    Ok(output)
}

/// Returns the output of a command that has succeeded.
pub fn succeeded(output: Output) -> Result<Vec<u8>> {
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(output.stdout)
}

/// Returns the status code of a `GET`.
pub async fn get(endpoint: &str, path: &str) -> Result<u16> {
    let exchange = async {
        let mut stream = TcpStream::connect(endpoint.trim_start_matches("http://")).await?;
        let request = format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        anyhow::Ok(response.split(' ').nth(1).unwrap_or_default().parse()?)
    };
    timeout(elections(10), exchange)
        .await
        .with_context(|| format!("{path} does not respond"))?
}

async fn printed_revision(arguments: &[&str]) -> Result<i64> {
    let output = run(&[arguments, &["-o", "json"]].concat(), COMMAND_LIMIT).await?;
    let fields: serde_json::Value = serde_json::from_slice(&succeeded(output)?)?;
    fields["revision"]
        .as_i64()
        .context("no revision is printed")
}

/// Saves a member's snapshot, verifies it and returns its revision.
pub async fn save_snapshot(site: &dyn Servers, member: usize) -> Result<i64> {
    let file = site.file(&format!("{member}.db"));
    let _ = std::fs::remove_file(&file);
    succeeded(
        ask(
            &site.endpoint(member),
            &["snapshot", "save", &file, "--as-is"],
            COMMAND_LIMIT,
        )
        .await?,
    )?;
    printed_revision(&["snapshot", "status", &file]).await
}

async fn archived_revision(site: &Site) -> Result<i64> {
    printed_revision(&[
        "backup",
        "restore",
        &site.file("archive"),
        &site.file("unused"),
        "--dry-run",
    ])
    .await
}

/// Backs a member up until the result is dropped.
pub async fn start_backup(site: &Site, member: usize) -> Child {
    let backup = spawn(&[
        "backup",
        "run",
        &site.file("archive"),
        "--endpoints",
        &site.endpoint(member),
    ]);
    retry(async || archived_revision(site).await).await;
    backup
}

/// Recovers the cluster on its only survivor, and follows the advice of a refusal. Fails if that
/// loses a write that the survivor or the archive had.
pub async fn recover(site: &Site, clients: &Clients, survivor: usize) -> Result<()> {
    // A missing snapshot has been reported already.
    let own = save_snapshot(site, survivor).await.unwrap_or(0);
    let archived = archived_revision(site).await?;
    let mut writes = clients.acknowledged();
    writes.retain(|(_, revision)| *revision <= own.max(archived));
    ensure!(!writes.is_empty(), "no copy has any write");

    // `--even-if-alive` only saves the wait until the signs of life have ended.
    let force = [
        "force-new-cluster",
        "--online",
        "--even-if-alive",
        "--data-dir",
        &site.data_dir(survivor),
    ];
    if let Err(refusal) = succeeded(run(&force, TIMEOUT).await?) {
        let advice = refusal.to_string();
        let (_, rest) = advice.split_once("--keep ").ok_or(refusal)?;
        let choice = String::from_iter(rest.chars().take_while(char::is_ascii_lowercase));
        succeeded(run(&[&force[..], &["--keep", &choice]].concat(), TIMEOUT).await?)?;
    }

    let all = RangeRequest {
        key: "\0".into(),
        range_end: "\0".into(),
        keys_only: true,
        ..RangeRequest::default()
    };
    let kept = retry(async || {
        let mut client = Client::connect(&site.endpoint(survivor)).await?;
        anyhow::Ok(client.kv.range(all.clone()).await?.into_inner().kvs)
    })
    .await;
    writes.retain(|(key, _)| kept.iter().all(|kv| kv.key != key));
    ensure!(
        writes.is_empty(),
        "{} writes are lost; the snapshot had revision {own}, and the archive {archived}",
        writes.len()
    );
    Ok(())
}
