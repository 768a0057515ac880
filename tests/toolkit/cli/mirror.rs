//! Tests of `kvtool make-mirror`.

use super::history::start_proxy;
use super::{Keyspace, kvtool, path_in, piped, programs};
use crate::support::client::Client;
use crate::support::server::{Etcd, Program, Server};
use crate::support::wait::block_until;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::{WatchCreateRequest, WatchRequest};
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::Child;
use tokio_stream::StreamExt;

/// A running mirror or watch, which ends with the test.
struct Mirror(Child);

impl Mirror {
    /// Starts the command, and waits for the end of its first copy.
    fn start(source: &Keyspace, destination: &Keyspace, flags: &[&str]) -> Self {
        let mut command = source.command(&["make-mirror", &destination.server.endpoint()]);
        command.args(flags);
        let mut mirror = Self(piped(command));

        let mut line = String::new();
        let stdout = mirror.0.stdout.as_mut().unwrap();
        BufReader::new(stdout).read_line(&mut line).unwrap();
        assert!(line.starts_with("copied "), "{line}");
        mirror
    }
}

impl Drop for Mirror {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn wait_for(keyspace: &Keyspace, prefix: &str, expected: &str) {
    block_until(expected, || {
        keyspace.run(&["get", prefix, "--prefix"]) == expected
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mirror_copies_a_prefix_and_follows_it_across_a_restart() {
    for program in programs("make-mirror") {
        let mut source = Keyspace::new(&program).await;
        let destination = Keyspace::new(&program).await;
        for key in ["/a/1", "/a/2", "/a/3", "/other"] {
            source.put(key, "old").await;
        }
        let flags = ["--prefix=/a/", "--dest-prefix=/a/b/", "--max-txn-ops=2"];
        let _mirror = Mirror::start(&source, &destination, &flags);
        let copied = destination.run(&["get", "", "--prefix"]);
        assert_eq!(copied, "/a/b/1\nold\n/a/b/2\nold\n/a/b/3\nold\n");

        source.run(&["del", "/a/", "--prefix"]);
        source.put("/a/2", "new").await;
        wait_for(&destination, "", "/a/b/2\nnew\n");

        let port = source.server.port();
        source.server.terminate();
        source.server = Server::start_at(&program, source.data.path(), port, &[]);
        source.client = Client::connect(&source.server.endpoint()).await.unwrap();
        source.put("/a/4", "later").await;
        wait_for(&destination, "", "/a/b/2\nnew\n/a/b/4\nlater\n");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mirror_refuses_a_loop_a_gap_and_a_user_without_a_password() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for value in ["1", "2", "3"] {
        keyspace.put("/a/1", value).await;
    }
    keyspace.compact(4).await;

    let itself = keyspace.server.endpoint();
    for (flags, code, cause) in [
        ("--prefix=/a/", 4, "is the source"),
        ("--prefix=/a/ --dest-prefix=/a/b/", 4, "is the source"),
        ("--prefix=/a/ --no-dest-prefix", 4, "is the source"),
        ("--prefix=/a/ --dest-prefix=/b/ --rev=2", 4, "has compacted"),
        ("--dest-user=root", 2, "no password"),
    ] {
        let args = [vec!["make-mirror", &itself], flags.split(' ').collect()].concat();
        let (found, _, error) = keyspace.fail(&args);
        assert!(found == code && error.contains(cause), "{flags}: {error}");
    }
    let leases = keyspace.run(&["lease", "list", "-o", "simple"]);
    assert_eq!(leases, "found 0 leases\n");

    let _mirror = Mirror::start(&keyspace, &keyspace, &["--prefix=/a/", "--dest-prefix=/b/"]);
    wait_for(&keyspace, "", "/a/1\n3\n/b/1\n3\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_change_is_skipped_behind_a_proxy_at_which_another_client_watches() {
    // etcd sends 1,000 revisions at a time.
    const KEYS: usize = 1100;
    let Some(etcd) = Etcd::reference("a mirror behind a proxy") else {
        return;
    };
    let program = Program::Etcd(etcd.clone());
    let mut source = Keyspace::with_flags(&program, &["--unsafe-no-fsync"]).await;
    let destination = Keyspace::with_flags(&program, &["--unsafe-no-fsync"]).await;
    for number in 0..KEYS {
        source.put(&format!("/a/{number}"), "").await;
    }

    let proxy = start_proxy(&etcd, &source, "");
    let mut other = Client::connect(&proxy.endpoint()).await.unwrap();
    let request_union = Some(RequestUnion::CreateRequest(WatchCreateRequest {
        key: "/a/".into(),
        range_end: "/a0".into(),
        ..Default::default()
    }));
    let requests =
        tokio_stream::once(WatchRequest { request_union }).chain(tokio_stream::pending());
    let mut responses = other.watch.watch(requests).await.unwrap().into_inner();
    assert!(responses.message().await.unwrap().unwrap().created);

    let log = path_in(&source.data, "output");
    let start = |args: &[&str]| {
        let mut command = kvtool(args);
        command.args(["--rev=2", "--endpoints", &proxy.endpoint()]);
        Mirror(command.stdout(File::create(&log).unwrap()).spawn().unwrap())
    };

    let mirror = start(&[
        "make-mirror",
        &destination.server.endpoint(),
        "--prefix=/a/",
    ]);
    let copied = || destination.run(&["get", "/a/", "--prefix", "--count-only"]);
    block_until("all copies", || copied().trim() == KEYS.to_string());
    drop(mirror);

    let _watch = start(&["watch", "/a/", "--prefix"]);
    let printed = || fs::read_to_string(&log).unwrap().matches("PUT").count();
    block_until("all events", || printed() == KEYS);
}
