//! Tests of servers with a corrupt table or blob file: they say so, and the rest of the data stays
//! usable.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::keyspace::{leased_put, put};
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::wait::{TIMEOUT, eventually};
use bytes::Bytes;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;
use tokio_stream::StreamExt;
use tonic::{Code, Status, Streaming};

const LEASE: i64 = 7;

/// Returns a value that cannot be compressed, so that it can be found in the files.
fn noise(seed: u64, bytes: usize) -> Bytes {
    let mut random = Random::new(seed);
    (0..bytes).map(|_| random.next() as u8).collect()
}

/// Flips a bit of `value` in the first table or blob file that has it, and returns that file. The
/// history comes last, both in a tree and among the trees.
fn corrupt(directory: &Path, value: &[u8]) -> PathBuf {
    let needle = &value[value.len() / 2..][..16];
    for folder in ["data/blobs", "data/tables"] {
        for entry in fs::read_dir(directory.join(folder)).into_iter().flatten() {
            let path = entry.expect("lists").path();
            let mut bytes = fs::read(&path).expect("reads");
            if let Some(at) = bytes.windows(needle.len()).position(|it| it == needle) {
                bytes[at] ^= 1;
                fs::write(&path, bytes).expect("writes");
                return path;
            }
        }
    }
    panic!("no file has the value");
}

async fn start(store: &str, directory: &Path) -> (Server, Client) {
    let (port, mut command) = (free_port(), support::kvtool());
    command
        .args(["serve", "--store", store, "--data-dir"])
        .arg(directory);
    command.arg(format!("--listen-client-urls=http://127.0.0.1:{port}"));
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

/// Returns the exit code and all output of a command.
fn kvtool(args: &[&str]) -> (Option<i32>, String) {
    let output = support::kvtool().args(args).output().expect("runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.code(), text)
}

async fn read(client: &mut Client, key: &str) -> Result<RangeResponse, Status> {
    let request = RangeRequest {
        key: key.to_owned().into(),
        ..RangeRequest::default()
    };
    Ok(client.kv.range(request).await?.into_inner())
}

/// Watches the keys from `key/` on.
async fn watch(client: &mut Client) -> Streaming<WatchResponse> {
    let create = WatchCreateRequest {
        key: "key/".into(),
        range_end: "key0".into(),
        ..WatchCreateRequest::default()
    };
    let request = WatchRequest {
        request_union: Some(watch_request::RequestUnion::CreateRequest(create)),
    };
    let requests = tokio_stream::once(request).chain(tokio_stream::pending());
    let mut responses = client
        .watch
        .watch(requests)
        .await
        .expect("watches")
        .into_inner();
    assert!(responses.message().await.expect("a response").is_some());
    responses
}

/// Keys on both sides give the keys of a test their own blocks.
async fn pad(client: &mut Client, prefix: &str) {
    for number in 0..24 {
        put(
            client,
            format!("{prefix}{number}"),
            noise(100 + number, 1000),
        )
        .await;
    }
}

async fn stop_flushed(mut server: Server, mut client: Client) {
    client
        .maintenance
        .defragment(DefragmentRequest {})
        .await
        .expect("flushes");
    drop(client);
    assert!(server.terminate().success());
}

/// Asserts that a server reports the corrupt `file` in every way.
async fn assert_reported(server: &Server, directory: &Path, file: &Path) {
    assert!(server.wait_for_log(&format!("{} does not match", file.display())));
    let name = file
        .strip_prefix(directory)
        .expect("inside")
        .to_str()
        .expect("UTF-8");
    for path in ["/health", "/readyz"] {
        let body = get(server.port(), path).await;
        assert!(body.contains(name), "{path}: {body}");
    }
    for (path, expected) in [
        ("/livez", "ok"),
        ("/health?serializable=true", r#""health":"true""#),
        ("/metrics", "\nkvtool_data_corrupt 1"),
    ] {
        let body = get(server.port(), path).await;
        assert!(body.contains(expected), "{path}: {body}");
    }
    let endpoint = server.endpoint();
    let (code, text) = kvtool(&["status", "--check", "--endpoints", &endpoint]);
    assert!(code == Some(3) && text.contains(name), "{text}");
    let (code, text) = kvtool(&["check", "--endpoints", &endpoint]);
    assert!(code == Some(5) && text.contains(name), "{text}");
    assert!(!text.contains("compacted"), "{text}");
}

/// The sizes select a value in its key's record, a blob of one chunk, and a blob of several.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_server_reports_corrupt_keys_and_can_replace_them() {
    for store in ["raft", "local"] {
        for bytes in [500, 5000, 150_000] {
            replace_corrupt_keys(store, bytes).await;
        }
    }
}

async fn replace_corrupt_keys(store: &str, bytes: usize) {
    const KEYS: [&str; 3] = ["key/deleted", "key/leased", "key/put"];
    let root = tempfile::tempdir().expect("a temporary directory");
    let directory = &root.path().join("member");
    let (server, mut client) = start(store, directory).await;
    let grant = LeaseGrantRequest {
        ttl: 3600,
        id: LEASE,
    };
    client.lease.lease_grant(grant).await.expect("grants");
    pad(&mut client, "before/").await;
    put(&client, "before/large", noise(9, 5000)).await;
    for (seed, key) in (0..).zip(KEYS) {
        let lease = if key == "key/leased" { LEASE } else { 0 };
        let request = leased_put(key, noise(seed, bytes), lease);
        client.kv.put(request).await.expect("puts");
    }
    pad(&mut client, "later/").await;
    assert!(
        get(server.port(), "/metrics")
            .await
            .contains("\nkvtool_data_corrupt 0")
    );
    stop_flushed(server, client).await;
    let [file, ..] = [0, 1, 2].map(|seed| corrupt(directory, &noise(seed, bytes)));
    let (code, text) = kvtool(&["check", "--data-dir", directory.to_str().expect("UTF-8")]);
    assert!(
        code == Some(5) && text.contains(&*file.to_string_lossy()),
        "{text}"
    );

    let (server, mut client) = start(store, directory).await;
    let status = read(&mut client, KEYS[0]).await.expect_err("corrupt");
    assert_eq!(status.code(), Code::DataLoss, "{store} {bytes}: {status}");
    assert_reported(&server, directory, &file).await;
    if bytes > 1024 {
        let (code, text) = kvtool(&["dump", "--history", "--endpoints", &server.endpoint()]);
        assert!(code == Some(5) && text.contains("corrupt"), "{text}");
    }

    // With a watcher, every write reads the value that it replaces.
    let mut events = watch(&mut client).await;
    let delete = DeleteRangeRequest {
        key: KEYS[0].into(),
        // A range can be deleted only if its keys can be listed.
        range_end: if bytes > 1024 { "key/e" } else { "" }.into(),
        ..DeleteRangeRequest::default()
    };
    let deleted = client.kv.delete_range(delete).await.expect("deletes");
    assert_eq!(deleted.into_inner().deleted, 1);
    let revoke = LeaseRevokeRequest { id: LEASE };
    client.lease.lease_revoke(revoke).await.expect("revokes");
    let revision = put(&client, KEYS[2], "new").await;
    let mut changed = Vec::new();
    while changed.len() < KEYS.len() {
        let response = tokio::time::timeout(TIMEOUT, events.message()).await;
        let response = response.expect("in time").expect("no error").expect("open");
        assert!(!response.canceled, "{store} {bytes}: {response:?}");
        changed.extend(
            response
                .events
                .into_iter()
                .filter_map(|it| Some(it.kv?.key)),
        );
    }
    assert_eq!(changed, KEYS);
    let kv = read(&mut client, KEYS[2])
        .await
        .expect("reads")
        .kvs
        .remove(0);
    assert_eq!((&kv.value[..], kv.version), (&b"new"[..], 2));

    // The documented way to a clean directory.
    let revision = revision.max(put(&client, "last", "1").await);
    let compaction = CompactionRequest {
        revision,
        physical: true,
    };
    client.kv.compact(compaction).await.expect("compacts");
    let backup = root.path().join("backup.db");
    let backup = backup.to_str().expect("UTF-8");
    let (code, text) = kvtool(&[
        "snapshot",
        "save",
        backup,
        "--endpoints",
        &server.endpoint(),
    ]);
    assert_eq!(code, Some(0), "{store} {bytes}: {text}");
    let (code, text) = kvtool(&["check", "--snapshot", backup]);
    assert_eq!(code, Some(0), "{store} {bytes}: {text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lease_of_a_corrupt_key_expires() {
    let expire = async |store: &str, bytes| {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (server, mut client) = start(store, directory.path()).await;
        pad(&mut client, "before/").await;
        pad(&mut client, "later/").await;
        // The lease must outlast the first run. Its time does not pass while the server is down.
        let grant = LeaseGrantRequest { ttl: 10, id: LEASE };
        client.lease.lease_grant(grant).await.expect("grants");
        let request = leased_put("key/leased", noise(0, bytes), LEASE);
        client.kv.put(request).await.expect("puts");
        stop_flushed(server, client).await;
        corrupt(directory.path(), &noise(0, bytes));
        let (_server, mut client) = start(store, directory.path()).await;
        let _events = watch(&mut client).await;
        let is_gone = async || {
            let found = read(&mut client, "key/leased").await;
            found.is_ok_and(|it| it.kvs.is_empty())
        };
        eventually(store, is_gone).await;
    };
    tokio::join!(expire("raft", 5000), expire("local", 500));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn corrupt_leader_transfers_leadership_and_the_cluster_keeps_writing() {
    let mut cluster = RaftCluster::new(3, &["--auto-repair=false"]);
    cluster.start_all();
    let mut client = cluster.client(0).await;
    put(&client, "key/large", noise(0, 5000)).await;
    let header = read(&mut client, "key/large").await.expect("reads").header;
    let target_id = header.expect("a header").member_id;
    assert!(cluster.server(0).terminate().success());
    let directory = cluster.directory(0).to_owned();
    let file = corrupt(&directory, &noise(0, 5000));
    cluster.start(0);
    drop(cluster.client(0).await);
    assert_reported(cluster.server(0), &directory, &file).await;

    let deadline = Instant::now() + TIMEOUT;
    while cluster.server(0).logged("corrupt; transferring leadership") == 0 {
        assert!(Instant::now() < deadline, "the member keeps the leadership");
        let leader = cluster.leader(&[0, 1, 2]).await;
        // The call fails if the member has passed the leadership on before the caller notices.
        let request = MoveLeaderRequest { target_id };
        let _ = cluster
            .client(leader)
            .await
            .maintenance
            .move_leader(request)
            .await;
    }
    let client = cluster.client(cluster.leader(&[1, 2]).await).await;
    put(&client, "key/large", "new").await;
}
