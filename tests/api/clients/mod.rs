//! Runs sessions with third-party client libraries: the official Go client, `etcd-client`, two
//! Python clients, npm's `etcd3` and jetcd.
//!
//! Each session is a separate program in `tests/api/clients/`, which the script `build` there builds. It
//! takes an endpoint, prints a line for each step that passed, and requests one server restart
//! while it is watching. It begins by deleting the keys under `large/` and watching that revision.

use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server, free_port, version_of};
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::{RequestOp, TxnRequest};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The oldest Java version that can run the session from source.
const JAVA: (u32, u32) = (25, 0);
/// Keeps password hashing fast, since it is not under test.
const MIN_BCRYPT_COST: &str = "--bcrypt-cost=4";

/// The number of keys under `large/`. The server reads a revision with this many in pieces.
const LARGE_KEYS: usize = 20_000;

/// Returns the source directory of a session program.
fn sources(name: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    root.join("tests/api/clients").join(name)
}

/// Returns the path of a file that `tests/api/clients/build` writes, or reports that `name` is skipped.
fn built(name: &str, file: &str) -> Option<PathBuf> {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join("clients")
        .join(file);
    if !path.exists() {
        support::skip(name, "tests/api/clients/build has not built it");
        return None;
    }
    Some(path)
}

/// Writes the keys under `large/`.
#[tokio::main(flavor = "current_thread")]
async fn fill(server: &Server) {
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    let put = |number| RequestOp {
        request: Some(Request::RequestPut(put_request(
            format!("large/{number}"),
            "",
        ))),
    };
    for first in (0..LARGE_KEYS).step_by(125) {
        let puts = TxnRequest {
            success: (first..first + 125).map(put).collect(),
            ..TxnRequest::default()
        };
        client.kv.txn(puts).await.expect("writes the keys");
    }
}

/// Runs a session to completion, restarting the server when it requests that.
fn run_session(session: &mut Command, name: &str) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let port = free_port();
    let subject = Program::subject();
    let mut server = Server::start_at(&subject, directory.path(), port, &[MIN_BCRYPT_COST]);
    fill(&server);
    let mut session = session
        .arg(server.endpoint())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("it is built");
    let mut stdin = session.stdin.take().expect("piped");
    let stdout = BufReader::new(session.stdout.take().expect("piped"));
    let mut stderr = session.stderr.take().expect("piped");
    let errors = std::thread::spawn(move || {
        let mut text = Vec::new();
        std::io::Read::read_to_end(&mut stderr, &mut text).map(|_| text)
    });
    let mut parts = Vec::new();
    for line in stdout.lines().map_while(Result::ok) {
        if line == "restart" {
            server.kill();
            server = Server::start_at(&subject, directory.path(), port, &[MIN_BCRYPT_COST]);
            stdin.write_all(b"\n").expect("it waits for this line");
        } else {
            parts.push(line);
        }
    }
    let status = session.wait().expect("it was started");
    let errors = errors.join().expect("does not panic").unwrap_or_default();
    assert!(
        status.success(),
        "{name}: {status} after {parts:?}\n{}",
        String::from_utf8_lossy(&errors)
    );
    for required in ["ok a large revision", "ok a restart"] {
        assert!(parts.iter().any(|part| part == required), "{parts:?}");
    }
    support::note(name, &parts.join(", "));
}

#[test]
fn the_official_go_client() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let name = "clients go";
    if let Some(program) = built(name, "go-session") {
        run_session(&mut Command::new(program), name);
    }
}

#[test]
fn the_etcd_client_crate() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let name = "clients rust";
    if let Some(program) = built(name, "debug/examples/kvtool-client-session") {
        run_session(&mut Command::new(program), name);
    }
}

#[test]
fn python_clients() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let name = "clients python";
    if let Some(installed) = built(name, "python/installed") {
        let mut python = Command::new(installed.with_file_name("bin/python"));
        run_session(python.arg(sources("python").join("session.py")), name);
    }
}

#[test]
fn a_python_client_generated_for_the_sharded_service() {
    let Some(installed) = built("clients python shard", "shard-python/installed") else {
        return;
    };
    let python = installed.with_file_name("bin/python");
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut protoc = Command::new(&python);
    protoc.args(["-m", "grpc_tools.protoc", "--proto_path"]);
    protoc.arg(root.join("proto")).current_dir(directory.path());
    protoc.args(["--python_out=.", "--grpc_python_out=."]);
    protoc.args(["kvtool/data/v1/data.proto", "kvtool/master/v1/master.proto"]);
    let generated = protoc.output().expect("Python runs");
    assert!(generated.status.success(), "{generated:?}");

    let start = |name: &str, flags: &[&str]| {
        Server::start(&Program::Kvtool, &directory.path().join(name), flags)
    };
    let master = start("master", &[]);
    let url = master.endpoint();
    let [_owner, other] = ["a", "b"].map(|group| {
        let node = start(
            group,
            &["--shard-group", group, "--shard-master", url.as_str()],
        );
        assert!(node.wait_for_log("is registered"), "{}", node.log());
        node
    });
    // The example must follow BadNode, because the first group owns all keys.
    let mut example = Command::new(&python);
    example.arg(root.join("examples/python/shard_client.py"));
    example.arg(format!("127.0.0.1:{}", other.port()));
    let output = example.env("PYTHONPATH", directory.path()).output();
    let output = output.expect("Python runs");
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "duplicate: False\nduplicate: True\nb'hello, world'\nscanned: b'greeting'\nfound: False\n\
         removed below greeting/: 0\n",
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
fn the_javascript_client() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let name = "clients javascript";
    if version_of(Path::new("node"), "--version").is_none() {
        return support::skip(name, "no node");
    }
    if let Some(installed) = built(name, "javascript/installed") {
        let mut node = Command::new("node");
        node.env("NODE_PATH", installed.with_file_name("node_modules"));
        run_session(node.arg(sources("javascript").join("session.js")), name);
    }
}

#[test]
fn the_java_client() {
    crate::support::repeat_on(&["raft3", "fdb"]);
    let name = "clients java";
    if version_of(Path::new("javac"), "--version").is_none_or(|version| version < JAVA) {
        return support::skip(name, "no JDK of 25 or newer");
    }
    if let Some(installed) = built(name, "java/installed") {
        let mut session = Command::new("java");
        session
            .arg("--class-path")
            .arg(installed.with_file_name("*"));
        run_session(session.arg(sources("java").join("Session.java")), name);
    }
}
