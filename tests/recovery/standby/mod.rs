//! Tests `kvtool serve --follow` and `kvtool promote`.
#![allow(clippy::unwrap_used)]

mod auth;
mod balancer;
mod copy;
mod drill;
mod fence;
mod promote;
mod proxy;
mod recovered;
mod resync;
pub mod site;
mod source;

use crate::support;
use crate::support::client::{Client, get};
use crate::support::keyspace::{everything, leased_put};
use crate::support::relay::Relay;
use crate::support::server::{Etcd, Program, Server};
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::*;
use serde_json::Value;
use site::EtcdCluster;
use std::process::{Command, Output, Stdio};
use tempfile::TempDir;
use tonic::{Code, Status};

/// A server of one member, with a client.
struct Node {
    server: Server,
    client: Client,
    program: Program,
    flags: Vec<String>,
    directory: TempDir,
}

impl Node {
    async fn start(program: Program, flags: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let server = Server::start(&program, &directory.path().join("data"), flags);
        Self {
            client: Client::connect(&server.endpoint()).await.unwrap(),
            server,
            program,
            flags: flags.iter().map(ToString::to_string).collect(),
            directory,
        }
    }

    /// Starts a proxy that is told of only the first member of `etcd`.
    async fn proxy_of_first(etcd: &EtcdCluster) -> Self {
        let mut flags = etcd.follow_flags();
        flags[0] = format!("--follow={}", etcd.url(0));
        Self::start(
            Program::Kvtool,
            &Vec::from_iter(flags.iter().map(String::as_str)),
        )
        .await
    }

    /// Starts an etcd, or a kvtool if no etcd is installed.
    async fn source() -> Self {
        let etcd = Etcd::reference("a standby of etcd");
        // On a busy machine, logins at the default cost time out and then pile up in etcd.
        let flags = ["--bcrypt-cost=4"];
        Self::start(etcd.map_or(Program::Kvtool, Program::Etcd), &flags).await
    }

    async fn standby(source: &str, flags: &[&str]) -> Self {
        Self::start(Program::Kvtool, &[&["--follow", source], flags].concat()).await
    }

    /// Starts a stopped server again.
    async fn restart(&mut self) {
        let flags = Vec::from_iter(self.flags.iter().map(String::as_str));
        let data = self.directory.path().join("data");
        self.server = Server::start_at(&self.program, &data, self.server.port(), &flags);
        self.client = Client::connect(&self.url()).await.unwrap();
    }

    /// Starts a standby of `source` through a relay.
    async fn behind_relay(source: &Self, flags: &[&str]) -> (Self, Relay) {
        let relay = Relay::to(source.server.port()).await;
        (
            Self::standby(&format!("127.0.0.1:{}", relay.port), flags).await,
            relay,
        )
    }

    /// Restarts the server, and returns a copy of its directory from in between.
    async fn back_up(&mut self) -> TempDir {
        self.server.terminate();
        let backup = tempfile::tempdir().unwrap();
        let mut copy = Command::new("cp");
        copy.arg("-a")
            .arg(self.directory.path().join("data"))
            .arg(backup.path());
        assert!(copy.status().unwrap().success());
        self.restart().await;
        backup
    }

    async fn roll_back(&mut self, backup: TempDir) {
        self.server.terminate();
        self.directory = backup;
        self.restart().await;
    }

    /// Waits until the standby has stopped copying for `reason`.
    async fn stops(&self, reason: &str) {
        let metric = format!("\nkvtool_standby_stopped{{reason=\"{reason}\"}} 1\n");
        let is_shown = async || get(self.server.port(), "/metrics").await.contains(&metric);
        eventually(reason, is_shown).await;
    }

    /// Waits until the server has the keys of `source`.
    async fn matches(&self, source: &Self) {
        let wanted = everything(&source.client, 0).await;
        let all = RangeRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            ..RangeRequest::default()
        };
        let is_same = async || {
            let found = self.client.kv.clone().range(all.clone()).await;
            found.is_ok_and(|it| it.get_ref().kvs == wanted)
        };
        eventually("the source's keys", is_same).await;
    }

    fn url(&self) -> String {
        self.server.endpoint()
    }

    fn status(&self) -> Value {
        report(command("status", &self.url(), &[]).output().unwrap())[0].take()
    }

    fn promote(&self, flags: &[&str]) -> Value {
        report(command("promote", &self.url(), flags).output().unwrap())
    }

    /// Asserts that `promote` is refused with `text`.
    #[track_caller]
    fn refuses(&self, flags: &[&str], text: &str) {
        fails(command("promote", &self.url(), flags), 4, text);
    }
}

#[track_caller]
fn fails(mut command: Command, code: i32, text: &str) {
    let output = command.output().unwrap();
    let has_text = String::from_utf8_lossy(&output.stderr).contains(text);
    assert!(output.status.code() == Some(code) && has_text, "{output:?}");
}

/// Returns whether the server rejects a deletion, which a NOSPACE alarm would allow.
async fn is_fenced(client: &Client) -> bool {
    let request = DeleteRangeRequest {
        key: "no such key".into(),
        ..DeleteRangeRequest::default()
    };
    let deleted = client.kv.clone().delete_range(request).await;
    deleted.is_err_and(|status| status.code() == Code::DataLoss)
}

async fn compact(client: &Client, revision: i64) {
    let request = CompactionRequest {
        revision,
        physical: true,
    };
    client.kv.clone().compact(request).await.unwrap();
}

fn command(name: &str, endpoints: &str, flags: &[&str]) -> Command {
    let mut command = support::kvtool();
    command
        .args(name.split(' '))
        .args(["-o", "json", "--endpoints", endpoints])
        .args(flags);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

#[track_caller]
fn report(output: Output) -> Value {
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn put_of(key: &str, lease: i64) -> PutRequest {
    leased_put(key, "value", lease)
}

/// Writes a key and returns its revision.
pub async fn put(client: &Client, key: &str, lease: i64) -> Result<i64, Status> {
    let response = client.kv.clone().put(put_of(key, lease)).await?;
    Ok(response.get_ref().header.unwrap().revision)
}

pub async fn grant(client: &Client, ttl: i64) -> i64 {
    let request = LeaseGrantRequest { ttl, id: 0 };
    client
        .lease
        .clone()
        .lease_grant(request)
        .await
        .unwrap()
        .get_ref()
        .id
}

/// Returns the granted TTL of a lease, or 0 if it does not exist.
pub async fn ttl(client: &Client, id: i64) -> i64 {
    let request = LeaseTimeToLiveRequest { id, keys: false };
    let response = client.lease.clone().lease_time_to_live(request).await;
    response.unwrap().get_ref().granted_ttl
}
