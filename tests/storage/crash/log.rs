//! Tests of a corrupt log: the server names the damage and changes nothing, and the documented
//! recovery works.

use super::disk::{files, refused};
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put;
use crate::support::server::{Server, free_port};
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::path::{Path, PathBuf};

/// The number of writes before the damaged one, and after it.
const WRITES: usize = 10;
const MARKER: &str = "the value that is damaged";

fn spawn(store: &str, directory: &Path, flags: &[&str]) -> Server {
    let port = free_port();
    let mut command = support::kvtool();
    command.args(["serve", "--store", store]).args(flags);
    command.arg("--data-dir").arg(directory);
    command.arg(format!("--listen-client-urls=http://127.0.0.1:{port}"));
    Server::run(command, ([127, 0, 0, 1], port).into())
}

async fn start(store: &str, directory: &Path, flags: &[&str]) -> (Server, Client) {
    let server = spawn(store, directory, flags);
    assert!(server.wait_for_log("ready to serve client requests"));
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

async fn count(client: &mut Client) -> usize {
    let request = RangeRequest {
        key: "key/".into(),
        range_end: "key0".into(),
        ..RangeRequest::default()
    };
    let response = client.kv.range(request).await.expect("reads");
    response.into_inner().kvs.len()
}

/// Writes the keys, stops the server with `signal` and returns its log file.
async fn fill(store: &str, directory: &Path, signal: &str) -> PathBuf {
    let (mut server, client) = start(store, directory, &[]).await;
    for number in 0..=2 * WRITES {
        let value = if number == WRITES { MARKER } else { "v" };
        put(&client, format!("key/{number}"), value).await;
    }
    drop(client);
    server.signal(signal);
    server.wait_exit();
    directory.join("log/0000000000000001.raftlog")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn flipped_bit_is_refused_until_the_operator_cuts_the_log() {
    for (store, signal) in [("raft", "KILL"), ("raft", "TERM"), ("local", "KILL")] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path();
        let log = fill(store, path, signal).await;
        let mut bytes = fs::read(&log).expect("reads");
        let mut places = bytes.windows(MARKER.len());
        let at = places.position(|place| place == MARKER.as_bytes());
        bytes[at.expect("the value is in the log")] ^= 1;
        fs::write(&log, bytes).expect("writes");
        let mut offset = None;
        // After a power loss, the file that records the acknowledged writes may be empty.
        for _ in 0..2 {
            let before = files(path);
            let mut server = spawn(store, path, &[]);
            let message = refused(&mut server);
            assert_eq!(server.wait_exit().code(), Some(5), "{message}");
            assert!(files(path) == before, "{store} {signal}: files changed");
            let named = format!("{} is corrupt at offset ", log.display());
            let (_, rest) = message.split_once(&named).expect(&message);
            offset = rest.split(' ').next().and_then(|it| it.parse().ok());
            fs::write(path.join("ACKNOWLEDGED"), "").expect("writes");
        }
        let file = fs::File::options().write(true).open(&log).expect("opens");
        file.set_len(offset.expect("an offset")).expect("truncates");
        let (_server, mut client) = start(store, path, &[]).await;
        // A clean stop has flushed all writes to the tables.
        let kept = match signal {
            "TERM" => 2 * WRITES + 1,
            _ => WRITES,
        };
        assert_eq!(count(&mut client).await, kept, "{store} {signal}");
        put(&client, "key/100", "v").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn torn_tail_is_cut_with_a_warning_and_libraries_are_heard() {
    for store in ["raft", "local"] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let log = fill(store, directory.path(), "KILL").await;
        let mut bytes = fs::read(&log).expect("reads");
        // One sector of an unfinished write reached the disk, and those before it did not.
        bytes.resize(1 << 20, 0);
        bytes.extend([0xab; 512]);
        fs::write(&log, bytes).expect("writes");
        let flags = ["--log-level=debug", "--log-format=json"];
        let (server, mut client) = start(store, directory.path(), &flags).await;
        assert_eq!(count(&mut client).await, 2 * WRITES + 1);
        assert_eq!(server.logged("discarding the end of a log file"), 1);
        assert!(server.logged(r#""module":"raft_engine"#) > 0);
        assert_eq!(server.logged(r#""level":"error""#), 0);
    }
}
