//! Tests `kvtool serve` as a process: startup, startup errors, signals and restarts.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::keyspace::put_request;
use crate::support::server;
use crate::support::wait::TIMEOUT;
use bytes::Bytes;
use kvtool::error::{EXIT_DATA, EXIT_FAILURE, EXIT_INTERRUPTED, EXIT_UNAVAILABLE, EXIT_USAGE};
use kvtool::pb::etcdserverpb::RangeRequest;
use kvtool::pb::etcdserverpb::kv_client::KvClient;
use kvtool::testing::Record;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::process::{Child, ChildStderr, Command, Output, Stdio};
use tempfile::TempDir;
use tonic::transport::Channel;

const ANY_PORT: &str = "http://127.0.0.1:0";

fn kvtool(args: &[&str]) -> Command {
    let mut command = support::kvtool();
    command.arg("serve").args(args);
    command.stdin(Stdio::null());
    command
}

/// Runs a server that must fail at startup, and returns its exit code and its single line of
/// stderr.
fn refused(command: &mut Command) -> (u8, String) {
    let Output { status, stderr, .. } = command.output().unwrap();
    let stderr = String::from_utf8(stderr).unwrap();
    // The libraries are logged before the connection, whose failure their versions can explain.
    let is_error = |line: &&str| !line.contains("loaded a FoundationDB client library");
    assert_eq!(
        stderr.trim_end().lines().filter(is_error).count(),
        1,
        "{stderr}"
    );
    (status.code().unwrap().try_into().unwrap(), stderr)
}

/// A running server, killed when dropped.
struct Server {
    child: Child,
    log: BufReader<ChildStderr>,
    url: String,
}

impl Server {
    fn start(data_dir: &Path) -> Self {
        let data_dir = data_dir.to_str().unwrap();
        Self::start_with(kvtool(&[
            "--data-dir",
            data_dir,
            "--listen-client-urls",
            ANY_PORT,
        ]))
    }

    fn start_with(command: Command) -> Self {
        let mut server = Self::spawn(command);
        let ready = server.wait_for("ready to serve client requests");
        server.url = ready["urls"].as_str().unwrap().to_owned();
        server
    }

    /// Starts a server without waiting until it is ready.
    fn spawn(mut command: Command) -> Self {
        let command = command
            .args(["--log-format", "json"])
            .stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let log = BufReader::new(child.stderr.take().unwrap());
        Self {
            child,
            log,
            url: String::new(),
        }
    }

    /// Reads the log until an entry contains `message`, and returns that entry.
    fn wait_for(&mut self, message: &str) -> serde_json::Value {
        let mut seen = String::new();
        for line in self.log.by_ref().lines() {
            let line = line.unwrap();
            let entry: serde_json::Value = serde_json::from_str(&line).unwrap_or_default();
            let found = entry["msg"].as_str().unwrap_or_default();
            if found.contains(message) {
                return entry;
            }
            seen += &line;
        }
        panic!("the server ended without saying '{message}': {seen}");
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    fn exit_code(mut self) -> Option<i32> {
        self.child.wait().unwrap().code()
    }

    async fn kv(&self) -> KvClient<Channel> {
        KvClient::connect(self.url.clone()).await.unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Fails if the server has already exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

async fn put(server: &Server, key: &'static str, value: &'static str) {
    let request = put_request(key, value);
    server.kv().await.put(request).await.unwrap();
}

async fn get(server: &Server, key: &'static str) -> Option<Bytes> {
    let request = RangeRequest {
        key: key.into(),
        ..RangeRequest::default()
    };
    let response = server.kv().await.range(request).await.unwrap();
    response.into_inner().kvs.first().map(|kv| kv.value.clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn data_survives_a_stop_and_a_kill() {
    let directory = TempDir::new().unwrap();
    let server = Server::start(directory.path());
    put(&server, "a", "1").await;
    server.signal(Signal::TERM);
    assert_eq!(server.exit_code(), Some(0));

    let server = Server::start(directory.path());
    assert_eq!(get(&server, "a").await.unwrap(), "1");
    put(&server, "b", "2").await;
    server.signal(Signal::KILL);
    assert_eq!(server.exit_code(), None);

    let server = Server::start(directory.path());
    assert_eq!(get(&server, "a").await.unwrap(), "1");
    assert_eq!(get(&server, "b").await.unwrap(), "2");
    server.signal(Signal::INT);
    assert_eq!(server.exit_code(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
async fn instances_of_one_store_do_not_see_each_other() {
    let directory = TempDir::new().unwrap();
    let start = |instance| {
        let data_dir = directory.path().to_str().unwrap();
        let mut command = kvtool(&["--data-dir", data_dir, "--listen-client-urls", ANY_PORT]);
        command.args(["--instance", instance]);
        Server::start_with(command)
    };
    let server = start("one");
    put(&server, "a", "1").await;
    server.signal(Signal::TERM);
    assert_eq!(server.exit_code(), Some(0));
    assert_eq!(get(&start("two"), "a").await, None);
}

#[test]
fn a_second_signal_ends_a_server_that_waits_for_a_client() {
    let mut command = kvtool(&["--store", "memory", "--listen-client-urls"]);
    command.arg(ANY_PORT);
    let mut server = Server::start_with(command);
    let address = server.url.trim_start_matches("http://").to_owned();
    let mut stream = TcpStream::connect(&address).unwrap();
    stream
        .write_all(b"POST /etcdserverpb.KV/Put HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\n")
        .unwrap();
    stream
        .write_all(b"content-length: 9\r\ncontent-type: application/grpc\r\n\r\n")
        .unwrap();
    // `100 Continue` shows that the server has accepted the request and is waiting for its body.
    let mut response = [0; 12];
    stream.read_exact(&mut response).unwrap();
    assert_eq!(&response, b"HTTP/1.1 100");

    server.signal(Signal::TERM);
    server.wait_for("send a second signal to exit immediately");
    server.signal(Signal::TERM);
    assert_eq!(server.exit_code(), Some(i32::from(EXIT_INTERRUPTED)));
}

/// ADR 8 gives the reason.
#[test]
fn server_disables_transparent_huge_pages() {
    let directory = TempDir::new().unwrap();
    let server = Server::start(directory.path());
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.child.id())).unwrap();
    let mut values = status
        .lines()
        .filter_map(|line| line.strip_prefix("THP_enabled:"));
    // A kernel without transparent huge pages omits the line.
    assert!(values.all(|enabled| enabled.trim() == "0"), "{status}");
}

#[test]
fn a_port_in_use_is_refused_before_the_data_is_touched() {
    let directory = TempDir::new().unwrap();
    let data_dir = directory.path().join("data");
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", taken.local_addr().unwrap());
    let mut command = kvtool(&["--listen-client-urls", &url, "--data-dir"]);
    let (code, line) = refused(command.arg(&data_dir));
    assert_eq!(code, EXIT_FAILURE);
    assert!(line.contains(&format!("cannot listen on {url}")), "{line}");
    assert!(!data_dir.exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn server_stops_when_its_data_directory_is_deleted() {
    for store in ["raft", "local"] {
        let directory = TempDir::new().unwrap();
        let data = directory.path().join("data");
        let mut command = kvtool(&["--store", store, "--listen-client-urls", ANY_PORT]);
        command.arg("--data-dir").arg(&data);
        let mut server = Server::start_with(command);
        let mut kv = server.kv().await;
        let request = put_request("a", "");
        let mut put_for = async |duration| {
            let writes = async { while kv.put(request.clone()).await.is_ok() {} };
            tokio::time::timeout(duration, writes).await.is_err()
        };

        fs::remove_file(data.join("LOCK")).unwrap();
        let several_heartbeats = std::time::Duration::from_millis(400);
        assert!(put_for(several_heartbeats).await, "{store} has stopped");

        fs::remove_dir_all(&data).unwrap();
        assert!(!put_for(TIMEOUT).await, "{store} accepts writes");
        let mut log = String::new();
        server.log.read_to_string(&mut log).unwrap();
        assert!(log.contains("was deleted while the server"), "{log}");
        assert_eq!(server.exit_code(), Some(EXIT_FAILURE.into()));
    }
}

#[test]
fn a_data_directory_that_is_a_file_is_refused() {
    let directory = TempDir::new().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, "x").unwrap();
    let mut command = kvtool(&["--listen-client-urls", ANY_PORT, "--data-dir"]);
    let (code, line) = refused(command.arg(&file));
    assert_eq!(code, EXIT_FAILURE);
    assert!(line.contains("cannot open the data directory"), "{line}");
    assert_eq!(fs::read(&file).unwrap(), b"x");
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_a_newer_format_is_refused_and_left_alone() {
    let directory = TempDir::new().unwrap();
    // Let the server create the directory, so that it has private permissions.
    let data = directory.path().join("data");
    let local = ["--store", "local", "--data-dir", data.to_str().unwrap()];
    let server = Server::start_with(kvtool(
        &[&local[..], &["--listen-client-urls", ANY_PORT]].concat(),
    ));
    server.signal(Signal::TERM);
    assert_eq!(server.exit_code(), Some(0));

    let newer = Bytes::from_static(&[0, 0, 0, 99]);
    Record::Format.write(&data, Some(newer.clone())).await;

    let mut command = kvtool(&local);
    let (code, line) = refused(command.args(["--listen-client-urls", ANY_PORT]));
    assert_eq!(code, EXIT_DATA);
    assert!(line.contains("format 99"), "{line}");
    assert_eq!(Record::Format.read(&data).await, Some(newer));
}

/// Passes whether or not FoundationDB is installed.
#[test]
fn invalid_foundationdb_paths_are_refused() {
    let args = ["--listen-client-urls", ANY_PORT, "--store", "fdb"];
    for (flag, message) in [
        (
            "--fdb-client-library=/nowhere.so",
            "/nowhere.so cannot be loaded",
        ),
        ("--fdb-cluster-file=/nowhere", "cannot be"),
        (
            "--fdb-tls-certificate-file=/nowhere.pem",
            "--fdb-tls-certificate-file /nowhere.pem cannot be read",
        ),
        (
            "--fdb-tls-key-file=/nowhere.key",
            "--fdb-tls-key-file /nowhere.key cannot be read",
        ),
        (
            "--fdb-tls-ca-file=/nowhere.pem",
            "--fdb-tls-ca-file /nowhere.pem cannot be read",
        ),
        ("--fdb-trace-dir=/nowhere", "/nowhere is not a directory"),
        (
            "--fdb-external-client-dir=/nowhere",
            "/nowhere is not a directory",
        ),
    ] {
        let (code, line) = refused(kvtool(&args).arg(flag));
        assert_eq!(code, EXIT_FAILURE, "{line}");
        assert!(line.contains(message), "{line}");
    }
}

/// The library reports an old FoundationDB API version and lacks the newer functions.
#[test]
fn an_old_client_library_is_refused() {
    let directory = TempDir::new().unwrap();
    let (source, library) = (
        directory.path().join("old.c"),
        directory.path().join("old.so"),
    );
    fs::write(
        &source,
        "int fdb_get_max_api_version(void) { return 630; }\n",
    )
    .unwrap();
    let compiled = Command::new("cc")
        .args(["-shared", "-fPIC", "-o"])
        .args([&library, &source])
        .status();
    if !compiled.is_ok_and(|status| status.success()) {
        return crate::support::skip("an old client library", "no C compiler");
    }
    let mut command = kvtool(&["--listen-client-urls", ANY_PORT, "--store", "fdb"]);
    let (code, line) = refused(command.arg("--fdb-client-library").arg(library));
    assert_eq!(code, EXIT_FAILURE, "{line}");
    assert!(line.contains("7.1 or later"), "{line}");
}

/// Requires the FoundationDB client library.
#[test]
fn foundationdb_clusters_that_cannot_be_used_are_refused() {
    let directory = TempDir::new().unwrap();
    let words = directory.path().join("words");
    fs::write(&words, "these are words\n").unwrap();
    // Port 9 is the discard service, so nothing responds there.
    let dead = directory.path().join("dead");
    fs::write(&dead, "test:test@127.0.0.1:9\n").unwrap();
    let refusal = |flag: &str, value: &str| {
        let mut command = kvtool(&["--listen-client-urls", ANY_PORT, "--store", "fdb"]);
        refused(command.args([flag, value]))
    };
    let (_, line) = refusal("--fdb-cluster-file", words.to_str().unwrap());
    if line.contains("cannot be loaded") {
        return crate::support::skip("unusable clusters", "no libfdb_c.so");
    }
    assert!(line.contains("words is not a valid cluster file"), "{line}");
    let (_, line) = refusal("--fdb-connection-string", "garbage");
    assert!(
        line.contains("the connection string is not of the form"),
        "{line}"
    );
    for (flag, value) in [
        ("--fdb-cluster-file", dead.to_str().unwrap()),
        ("--fdb-connection-string", "test:test@127.0.0.1:9"),
    ] {
        let (code, line) = refusal(flag, value);
        assert_eq!(code, EXIT_UNAVAILABLE, "{line}");
        assert!(line.contains("did not respond within 5 s"), "{line}");
    }
}

#[test]
fn bad_settings_are_refused_with_one_line_that_names_them() {
    let directory = TempDir::new().unwrap();
    let write = |name: &str, text: &str| {
        let path = directory.path().join(name);
        fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let unknown = write("unknown.yaml", "data_dir: x\n");
    let broken = write("broken.yaml", "name: [\n");
    let no_pem = write("no.pem", "hello\n");
    for (args, message) in [
        (&["--max-txn-ops", "0"][..], "--max-txn-ops 0: "),
        (&["--listen-client-urls", "2379"], "not a URL"),
        (
            &["--store", "memory", "--data-dir", "d"],
            "remove this setting",
        ),
        (&["--config-file", &unknown], "unknown setting 'data_dir'"),
        (&["--config-file", &broken], "not valid YAML"),
        (
            &["--config-file", "/nowhere.yaml"],
            "cannot read the config file",
        ),
        (
            &[
                "--listen-client-urls",
                "https://127.0.0.1:0",
                "--cert-file",
                &no_pem,
                "--key-file",
                &no_pem,
            ],
            "the certificate file cannot be read as PEM",
        ),
    ] {
        let (code, line) = refused(&mut kvtool(args));
        assert_eq!(code, EXIT_USAGE, "{line}");
        assert!(line.contains(message), "{line}");
    }
    let mut command = kvtool(&["--max-txn-ops", "0"]);
    let (code, line) = refused(command.env("KVTOOL_DATA_DIR", OsStr::from_bytes(b"\xff")));
    assert_eq!(code, EXIT_USAGE, "{line}");
    assert!(line.contains("KVTOOL_DATA_DIR is not"), "{line}");
}

#[test]
fn unix_socket_is_served_and_reachable() {
    let directory = TempDir::new().unwrap();
    let path = directory.path().join("a.sock");
    let url = format!("unix://{}", path.display());
    let server = Server::start_with(kvtool(&["--store=memory", "--listen-client-urls", &url]));
    assert_eq!(server.url, url);
    // The form without slashes is gRPC's own syntax.
    for endpoint in [url, format!("unix:{}", path.display())] {
        let mut status = support::kvtool();
        let output = status.args(["status", "--endpoints", &endpoint]).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{endpoint}: {output:?}");
    }
}

#[test]
fn print_config_shows_the_source_of_each_setting() {
    let directory = TempDir::new().unwrap();
    let path = directory.path().join("kvtool.yaml");
    fs::write(&path, "max-txn-ops: 7\nname: file\n").unwrap();
    let output = kvtool(&["--print-config", "--log-level", "warn", "--config-file"])
        .arg(&path)
        .env("KVTOOL_NAME", "environment")
        .output()
        .unwrap();
    assert!(output.status.success());
    let printed = String::from_utf8(output.stdout).unwrap();
    for line in [
        "name: environment # KVTOOL_NAME".to_owned(),
        format!("max-txn-ops: 7 # {}", path.display()),
        "log-level: warn # --log-level".to_owned(),
        "store: raft # default".to_owned(),
    ] {
        assert!(printed.lines().any(|printed| printed == line), "{printed}");
    }
}

/// `nc -N` and socat close their sending side at the end of their input.
#[test]
fn half_closed_request_gets_its_response() {
    let directory = tempfile::tempdir().unwrap();
    let server = server::Server::start(
        &server::Program::Kvtool,
        &directory.path().join("data"),
        &[],
    );
    let put = "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 14\r\n\r\n{\"key\":\"YQ==\"}";
    let renewal = "POST /v3/lease/keepalive HTTP/1.0\r\nContent-Length: 8\r\n\r\n{\"ID\":1}";
    let requests = [
        ("GET /metrics HTTP/1.0\r\n\r\n", "etcd_server_has_leader"),
        ("GET /version HTTP/1.1\r\nHost: x\r\n\r\n", "etcdserver"),
        (put, "revision"),
        (renewal, "revision"),
    ];
    for (request, expected) in requests.repeat(5) {
        let mut stream = TcpStream::connect(("127.0.0.1", server.port())).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert!(response.contains(expected), "{request}: {response}");
    }
}

#[tokio::test]
async fn without_fsync_the_log_is_not_synced_and_survives_a_kill() {
    use crate::support::client::{Client, get};
    let directory = TempDir::new().unwrap();
    for (flag, is_synced, keys) in [
        ("--unsafe-no-fsync", false, 0),
        ("--unsafe-no-fsync=false", true, 100),
    ] {
        let address = ([127, 0, 0, 1], server::free_port()).into();
        let mut command = kvtool(&[flag, &format!("--listen-client-urls=http://{address}")]);
        command.arg("--data-dir").arg(directory.path());
        let mut server = server::Server::launch(command, address);
        let mut client = Client::connect(&server.endpoint()).await.unwrap();
        assert_eq!(crate::support::keyspace::revision(&client).await, 1 + keys);
        for number in 0..100 {
            client
                .kv
                .put(put_request(number.to_string(), ""))
                .await
                .unwrap();
        }
        let page = get(server.port(), "/metrics").await;
        let syncs = page
            .lines()
            .find_map(|it| it.strip_prefix("etcd_disk_wal_fsync_duration_seconds_count "));
        assert_eq!(syncs.unwrap().parse::<u32>().unwrap() >= 100, is_synced);
        for text in [
            server.log(),
            crate::storage::compression::kvtool(&server.endpoint(), &["status"], 0),
        ] {
            assert_eq!(
                text.contains("--unsafe-no-fsync is set"),
                !is_synced,
                "{text}"
            );
        }
        server.kill();
    }
}
