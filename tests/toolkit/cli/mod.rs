//! Runs the client subcommands against `kvtool serve` and, if one is installed, a real etcd.
#![allow(clippy::unwrap_used)]

mod access;
mod check;
mod compact;
mod config;
mod conventions;
mod defrag;
mod diff;
mod doctor;
mod doctor_faults;
mod dump;
mod endpoints;
mod etcd_files;
mod everyday;
mod files;
mod habits;
mod harmless;
mod history;
mod inspect;
mod kine;
mod kubernetes;
mod leases;
mod like_etcdctl;
mod load;
mod load_formats;
mod lock;
mod lookalikes;
mod mirror;
mod namespaces;
#[cfg(feature = "backup")]
mod object_store;
mod operands;
mod pages;
mod process;
mod readability;
mod revert;
mod secrets;
mod sources;
mod survey;
mod sync;
mod terminal;
mod top;
mod txn;
mod undelete;
mod verdicts;

use crate::support;
use crate::support::keyspace::{leased_put, put_request};
use crate::support::{
    client::Client,
    server::{Etcd, Program, Server},
};
use kvtool::pb::etcdserverpb::{CompactionRequest, DeleteRangeRequest, LeaseGrantRequest};
use serde_json::Value;
use std::{
    path::Path,
    process::{Child, Command, Output, Stdio},
};
use tempfile::TempDir;

const MANY_KEYS: usize = 200;
/// `MANY_KEYS` values of this size exceed all buffers between the server and the reader.
const LARGE_VALUE_BYTES: usize = 100 * 1024;

/// An empty server and a client connected to it.
struct Keyspace {
    server: Server,
    client: Client,
    data: TempDir,
}

impl Keyspace {
    async fn new(program: &Program) -> Self {
        Self::with_flags(program, &[]).await
    }

    /// With the default cost, a login to a debug build can time out on a busy machine.
    async fn with_cheap_passwords(program: &Program) -> Self {
        Self::with_flags(program, &["--bcrypt-cost", "4"]).await
    }

    async fn with_flags(program: &Program, flags: &[&str]) -> Self {
        let data = TempDir::new().unwrap();
        let server = Server::start(program, data.path(), flags);
        let client = Client::connect(&server.endpoint()).await.unwrap();
        Self {
            server,
            client,
            data,
        }
    }

    async fn put(&mut self, key: &str, value: impl Into<Vec<u8>>) -> i64 {
        let request = put_request(key, value.into());
        let response = self.client.kv.put(request).await.unwrap().into_inner();
        response.header.unwrap().revision
    }

    /// Puts a key with a lease of ten minutes, which is granted unless it exists.
    async fn put_leased(&mut self, key: &str, value: &str, lease: i64) {
        let grant = LeaseGrantRequest {
            ttl: 600,
            id: lease,
        };
        let _ = self.client.lease.lease_grant(grant).await;
        let request = leased_put(key, value.to_owned(), lease);
        self.client.kv.put(request).await.unwrap();
    }

    async fn delete(&mut self, key: &str) {
        let request = DeleteRangeRequest {
            key: key.to_owned().into(),
            ..Default::default()
        };
        self.client.kv.delete_range(request).await.unwrap();
    }

    async fn compact(&mut self, revision: i64) {
        let request = CompactionRequest {
            revision,
            physical: true,
        };
        self.client.kv.compact(request).await.unwrap();
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = command("kvtool", args);
        command.args(["--endpoints", &self.server.endpoint()]);
        command
    }

    /// Runs a subcommand that must succeed and returns its stdout.
    fn run(&self, args: &[&str]) -> String {
        succeeded(self.command(args))
    }

    /// Runs a subcommand that must succeed and returns its stdout and stderr.
    fn warned(&self, args: &[&str]) -> (String, String) {
        let output = self.command(args).output().unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (text(output.stdout), text(output.stderr))
    }

    fn json(&self, args: &[&str]) -> Value {
        serde_json::from_str(&self.run(args)).unwrap()
    }

    /// Runs a subcommand that must fail and returns its exit code, stdout and stderr.
    fn fail(&self, args: &[&str]) -> (i32, String, String) {
        failed(self.command(args))
    }
}

/// Returns the servers to test against: kvtool, and a real etcd if one is installed.
fn programs(test: &str) -> Vec<Program> {
    let etcd = Etcd::find();
    if etcd.is_none() {
        support::skip(test, "against a real etcd: there is none");
    }
    [Program::Kvtool]
        .into_iter()
        .chain(etcd.map(Program::Etcd))
        .collect()
}

/// Returns a command for a binary of this build, with no stdin and no `KVTOOL_*` or `ETCDCTL_*`
/// variables.
fn command(program: &str, args: &[&str]) -> Command {
    let directory = Path::new(support::KVTOOL).parent().unwrap();
    let mut command = support::clean(directory.join(program));
    command.args(args).stdin(Stdio::null());
    command
}

fn kvtool(args: &[&str]) -> Command {
    command("kvtool", args)
}

/// Returns a command of etcdctl 3.7 for the server of `keyspace`, or reports a skip.
fn etcdctl(keyspace: &Keyspace, args: &[&str]) -> Option<Command> {
    let program = std::env::var_os("KVTOOL_TEST_ETCDCTL").unwrap_or_else(|| "etcdctl37".into());
    if support::server::version_of(program.as_ref(), "version").is_none() {
        support::skip("against etcdctl", "no etcdctl 3.7; set KVTOOL_TEST_ETCDCTL");
        return None;
    }

    let mut command = support::clean(program);
    command.args(["--endpoints", &keyspace.server.endpoint()]);
    command.args(["--dial-timeout=30s", "--command-timeout=30s"]);
    command.args(args).stdin(Stdio::null());
    Some(command)
}

/// Returns the path of a file in `directory`.
fn path_in(directory: &TempDir, name: &str) -> String {
    directory.path().join(name).to_str().unwrap().to_owned()
}

fn piped(mut command: Command) -> Child {
    command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

fn succeeded(mut command: Command) -> String {
    let output = command.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {stderr}");
    assert_eq!(stderr, "", "{command:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn failed(mut command: Command) -> (i32, String, String) {
    let Output {
        status,
        stdout,
        stderr,
    } = command.output().unwrap();
    let code = status.code().expect("no signal");
    assert_ne!(code, 0, "{command:?}");
    (
        code,
        String::from_utf8(stdout).unwrap(),
        String::from_utf8(stderr).unwrap(),
    )
}

fn lines(text: &str) -> Vec<Value> {
    text.lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

fn keys(text: &str) -> Vec<String> {
    let key = |record: &Value| record["key"].as_str().unwrap().to_owned();
    lines(text).iter().map(key).collect()
}
