//! Tests kvtool under the name `etcd`: flags, configuration, logs and exit codes must match etcd's.
#![allow(clippy::unwrap_used)]

mod discovery;
mod kubeadm;
mod names;
mod peers;
mod probes;
mod recovery;
mod runbooks;
mod takeover;
mod unserved;

use crate::support;
use crate::support::client::Client;
use crate::support::server::{Etcd, free_port};
use crate::support::skip;
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::MemberListRequest;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Instant;
use tempfile::TempDir;
use tonic::transport::Endpoint;

/// Returns a command that runs kvtool as `etcd` in `directory`.
fn etcd(directory: &Path) -> Command {
    let path = directory.join("etcd");
    if !path.exists() {
        std::os::unix::fs::symlink(support::KVTOOL, &path).unwrap();
    }
    clean_command(&path, directory)
}

fn clean_command(program: &Path, directory: &Path) -> Command {
    let mut command = support::clean(program);
    command.current_dir(directory).stdin(Stdio::null());
    command
}

/// The message that a server logs when it is ready.
const READY: &str = "ready to serve client requests";

/// A running server, killed when dropped.
struct Server {
    child: Child,
    lines: mpsc::Receiver<String>,
    log: Vec<Value>,
}

impl Server {
    /// Starts a server and waits until it is ready.
    fn start(command: Command) -> Self {
        let mut server = Self::spawn(command);
        server.wait_for_message(READY);
        server
    }

    fn wait_for_message(&mut self, message: &str) {
        self.until(|entry| entry["msg"] == message);
    }

    /// Starts a server without waiting until it is ready.
    fn spawn(mut command: Command) -> Self {
        let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
        let stderr = BufReader::new(child.stderr.take().unwrap());
        let (sender, lines) = mpsc::channel();
        std::thread::spawn(move || {
            for line in stderr.lines().map_while(Result::ok) {
                // The receiver is gone once the test has ended.
                let _ = sender.send(line);
            }
        });
        let log = Vec::new();
        Self { child, lines, log }
    }

    /// Reads the log until an entry matches, and returns that entry.
    fn until(&mut self, is_match: impl Fn(&Value) -> bool) -> Value {
        if let Some(entry) = self.log.iter().find(|entry| is_match(entry)) {
            return entry.clone();
        }
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let line = self.lines.recv_timeout(left);
            let line = line.unwrap_or_else(|error| panic!("{error}: {:?}", self.log));
            let entry: Value = serde_json::from_str(&line).unwrap_or_else(|_| panic!("{line}"));
            self.log.push(entry.clone());
            if is_match(&entry) {
                return entry;
            }
        }
    }

    /// Returns the flags that the server logged warnings about.
    fn warned_flags(&self) -> Vec<&str> {
        let warnings = self.log.iter().filter(|entry| entry["level"] == "warn");
        let named = warnings.filter_map(|entry| entry["flag"].as_str());
        named.collect()
    }

    fn stop(mut self) -> Option<i32> {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        self.child.wait().unwrap().code()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Fails if the server has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the name and client URLs of the server's only member.
async fn member(endpoint: &str) -> (String, Vec<String>) {
    let endpoint = Endpoint::from_shared(endpoint.to_owned()).unwrap();
    let mut client = Client::over(endpoint.connect().await.unwrap());
    let listed = client.cluster.member_list(MemberListRequest::default());
    let members = listed.await.unwrap().into_inner().members;
    assert_eq!(members.len(), 1);
    (members[0].name.clone(), members[0].client_ur_ls.clone())
}

// A worker thread must close the client connection while the test blocks on the server's exit.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn flags_variables_and_log_format_match_etcd() {
    let directory = TempDir::new().unwrap();
    let (clients, http, peers) = (free_port(), free_port(), free_port());
    let url = |port| format!("http://localhost:{port}");
    let mut command = etcd(directory.path());
    command
        .env("ETCD_NAME", "a")
        .env("ETCD_SNAPSHOT_COUNT", "10000")
        .env("ETCD_LISTEN_PEER_URLS", url(peers))
        .env("ETCD_INITIAL_ADVERTISE_PEER_URLS", url(peers))
        .arg(format!(
            "--listen-client-urls=unix://a.sock,{}",
            url(clients)
        ))
        .args(["-advertise-client-urls", "unix://a.sock"])
        .args(["--listen-client-http-urls", &url(http)])
        .args([
            "--logger=zap",
            "--log-outputs=stderr,stdout,systemd/journal,file.log",
            "--experimental-watch-progress-notify-interval=5s",
            "--experimental-compact-hash-check-enabled",
            "--corrupt-check-time=1m",
            "--feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true",
            "--warning-unary-request-duration=1ns",
            "--pre-vote",
            "--max-snapshots=5",
            "--discovery-dial-timeout=3s",
        ])
        .stdout(Stdio::null());
    let mut server = Server::start(command);
    let ignored = [
        "ETCD_SNAPSHOT_COUNT",
        "feature-gates LeaseCheckpoint",
        "max-snapshots",
        "pre-vote",
        "discovery-dial-timeout",
    ];
    assert_eq!(server.warned_flags(), ignored);
    let etcds = "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8";
    assert!(server.log.iter().any(|entry| {
        let reason = entry["reason"].as_str();
        reason.is_some_and(|reason| reason.starts_with(etcds))
    }));
    for entry in &server.log {
        let fields = ["level", "ts", "caller", "msg"];
        assert!(
            fields.iter().all(|field| entry[field].is_string()),
            "{entry}"
        );
    }
    let socket = format!("unix:{}", directory.path().join("a.sock").display());
    for endpoint in [socket, url(clients)] {
        assert_eq!(member(&endpoint).await.0, "a");
    }
    let slow = server.until(|entry| entry["msg"] == "request stats");
    assert_eq!(slow["response type"], "/etcdserverpb.Cluster/MemberList");
    assert_eq!(slow["code"], "OK");
    // Plain HTTP is served only on `--listen-client-http-urls`.
    for (port, has_http) in [(http, true), (clients, false)] {
        let response = support::client::get(port, "/health").await;
        assert_eq!(
            response.contains(r#""health":"true""#),
            has_http,
            "{response}"
        );
        // CORS allows all origins, which is etcd's default.
        let is_open = response.contains("access-control-allow-origin: *");
        assert_eq!(is_open, has_http, "{response}");
    }
    assert_eq!(server.stop(), Some(0));
    assert!(directory.path().join("a.etcd").is_dir());
    assert!(!directory.path().join("a.sock").exists());
    let file = fs::read_to_string(directory.path().join("file.log")).unwrap();
    assert!(file.contains(READY));
}

// A worker thread must close the client connection while the test blocks on the server's exit.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn etcd_config_file_overrides_flags_and_variables() {
    let directory = TempDir::new().unwrap();
    let (clients, peers) = (free_port(), free_port());
    let file = format!(
        "name: file\n\
         data-dir:\n\
         listen-client-urls: http://127.0.0.1:{clients}\n\
         advertise-client-urls: http://127.0.0.1:{clients}\n\
         listen-peer-urls: http://127.0.0.1:{peers}\n\
         initial-advertise-peer-urls: http://127.0.0.1:{peers}\n\
         watch-progress-notify-interval: 600000000000\n\
         snapshot-count: 5\n\
         discovery:\n\
         client-transport-security:\n  auto-tls: false\n  cert-file:\n\
         peer-transport-security:\n  allowed-cn:\n\
         log-outputs: [stderr]\n\
         unheard-of: 1\n"
    );
    fs::write(directory.path().join("etcd.yaml"), file).unwrap();
    let mut command = etcd(directory.path());
    command
        .args(["--config-file=etcd.yaml", "--name=flag"])
        .env("ETCD_NAME", "variable")
        .env("KVTOOL_STORE", "local");
    let server = Server::start(command);
    // The local backend has no members, so it ignores peer URLs.
    assert_eq!(
        server.warned_flags(),
        ["snapshot-count", "listen-peer-urls"]
    );
    assert!(
        server
            .log
            .iter()
            .any(|entry| entry["setting"] == "unheard-of")
    );
    let url = format!("http://127.0.0.1:{clients}");
    assert_eq!(member(&url).await, ("file".to_owned(), vec![url]));
    assert_eq!(server.stop(), Some(0));
    assert!(directory.path().join("file.etcd/FORMAT").exists());
}

/// etcd starts with such a file, so kvtool must too. It names what was probably not intended.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn config_file_with_likely_mistakes_starts_with_warnings() {
    let directory = TempDir::new().unwrap();
    let url = format!("http://127.0.0.1:{}", free_port());
    let file = format!(
        "\u{feff}name: first\n\
         name: 1.10\n\
         listen-client-urls: [{url}]\n\
         advertise-client-urls:\n  - {url}\n\
         listen-peer-urls: http://127.0.0.1:0\n\
         snapshot-count: 1e+06\n\
         max-wals: ''\n\
         quota-backend-bytes: 8_589_934_592\n\
         max-request-bytes: 2147483647\n\
         grpc-keepalive-timeout: 20\n\
         auto-compaction-mode: revision\n\
         auto-compaction-retention: 5m\n\
         client-transport-security:\n  skip-client-san-verification: False\n\
         ---\n\
         name: second\n"
    );
    fs::write(directory.path().join("etcd.yaml"), file).unwrap();
    let mut command = etcd(directory.path());
    command.arg("--config-file=etcd.yaml");
    let server = Server::start(command);
    let log = Value::from(server.log.clone()).to_string();
    for warning in [
        "etcd.yaml: name is repeated",
        "etcd.yaml: only the first YAML document",
        "etcd.yaml: grpc-keepalive-timeout: 20 means 20 nanoseconds",
        "5m keeps 300000000000 revisions",
        "--max-request-bytes exceeds gRPC's limit",
    ] {
        assert!(log.contains(warning), "{warning}: {log}");
    }
    assert_eq!(member(&url).await, ("1.10".to_owned(), vec![url]));
}

/// A non-UTF-8 variable is an error if it is a setting, and is ignored otherwise.
#[test]
fn non_utf8_variable_is_an_error_only_for_settings() {
    let directory = TempDir::new().unwrap();
    for (variable, expected) in [("OTHER", "none.yaml"), ("ETCD_NAME", "ETCD_NAME is not")] {
        let mut command = etcd(directory.path());
        command.env(variable, OsStr::from_bytes(b"\xff"));
        let output = command.arg("--config-file=none.yaml").output().unwrap();
        let text = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{text}");
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn invalid_arguments_get_etcd_exit_codes() {
    let cases: [(&[&str], &str, i32); 19] = [
        (&["--version"], "etcd Version: 3.7.1\nGit SHA: ", 0),
        (&["--help"], "--data-dir", 0),
        (&["--foo"], "flag provided but not defined: -foo", 2),
        (&["--name"], "flag needs an argument: -name", 2),
        (&["x"], "\"x\" is not a valid flag", 1),
        (
            &["--listen-client-urls=http://127.0.0.1:1"],
            "--advertise-client-urls is required",
            1,
        ),
        (&["--name=b"], "ETCD_NAME", 1),
        (&["--election-timeout=1"], "--election-timeout", 1),
        (&["--config-file=none.yaml"], "none.yaml", 1),
        (
            &["--max-snapshots=abc"],
            "invalid value \"abc\" for flag -max-snapshots: parse error",
            2,
        ),
        (
            &["--backend-batch-limit=99999999999999999999"],
            "invalid value \"99999999999999999999\" for flag -backend-batch-limit: value out of range",
            2,
        ),
        (
            &["--v2-deprecation=not-yet"],
            "invalid value \"not-yet\" for flag -v2-deprecation: invalid value \"not-yet\"",
            2,
        ),
        (
            &["--discovery-keepalive-time=5"],
            "invalid value \"5\" for flag -discovery-keepalive-time: parse error",
            2,
        ),
        (&["--logger=capnslog"], "unknown logger option", 1),
        (&["--config", "x"], "\"x\" is not a valid flag", 1),
        (
            &["--discovery-token=t"],
            "both --discovery-token and --discovery-endpoints must be set",
            1,
        ),
        (
            &[
                "--discovery-token=t",
                "--discovery-endpoints=a:1",
                "--initial-cluster=default=http://localhost:2380",
            ],
            "multiple discovery or bootstrap flags are set",
            1,
        ),
        (&[], "for ETCD_MAX_WALS: parse error", 1),
        (&["--config-file=wrong.yaml"], "max-wals", 1),
    ];
    let directory = TempDir::new().unwrap();
    fs::write(directory.path().join("wrong.yaml"), "max-wals: x").unwrap();
    let real = Etcd::find().filter(|etcd| etcd.version >= (3, 7));
    if real.is_none() {
        skip("what_etcd_refuses", "no etcd 3.7 to compare with");
    }
    for (args, expected, code) in cases {
        let run = |mut command: Command| {
            match args {
                [] => command.env("ETCD_MAX_WALS", "x"),
                ["--name=b"] => command.env("ETCD_NAME", "a"),
                _ => &mut command,
            };
            let output = command.args(args).output().unwrap();
            let text = [output.stdout, output.stderr].concat();
            (output.status.code(), String::from_utf8(text).unwrap())
        };
        let (found, text) = run(etcd(directory.path()));
        assert_eq!(found, Some(code), "{args:?}: {text}");
        assert!(text.contains(expected), "{args:?}: {text}");
        if let Some(real) = &real {
            let (found, text) = run(clean_command(&real.path, directory.path()));
            assert_eq!(found, Some(code), "etcd {args:?}: {text}");
            // For other exit codes, etcd reports the error in its log instead.
            assert!(
                code != 2 || text.contains(expected),
                "etcd {args:?}: {text}"
            );
        }
    }
}
