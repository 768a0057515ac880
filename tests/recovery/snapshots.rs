//! Tests that kvtool's snapshots restore in kvtool and etcd, and that etcd's restore in kvtool,
//! with the same keys and `HashKV` at every revision.

use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::{leased_put, put_request};
use crate::support::mount::Mount;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::*;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Number of writes to the keyspace that is saved.
pub const WRITES: usize = 150;
/// The largest value size. It triggers key-value separation and spans many pages of a snapshot
/// file.
const LARGE_BYTES: usize = 200_000;

/// Fills a keyspace with puts, deletions, transactions, large values and leases, and compacts it
/// once.
pub async fn fill(endpoint: &str) {
    let mut client = Client::connect(endpoint).await.expect("a server");
    let mut random = Random::new(7);
    for id in [5, 6] {
        let granted = client
            .lease
            .lease_grant(LeaseGrantRequest { ttl: 1000, id });
        granted.await.expect("a lease");
    }
    for number in 0..WRITES {
        write(&mut client, &mut random, number).await;
        if number == WRITES / 3 {
            let compaction = CompactionRequest {
                revision: WRITES as i64 / 4,
                physical: true,
            };
            client.kv.compact(compaction).await.expect("compacted");
        }
    }
}

/// Performs one random write.
pub async fn write(client: &mut Client, random: &mut Random, number: usize) {
    let key = format!("key/{}", random.below(40));
    let length = if number % 50 == 25 { LARGE_BYTES } else { 20 };
    let put = leased_put(
        key.clone(),
        vec![number as u8; length],
        random.pick(&[0, 0, 5, 6]),
    );
    let delete = DeleteRangeRequest {
        key: key.into(),
        ..DeleteRangeRequest::default()
    };
    match random.below(10) {
        0 | 1 => {
            client.kv.delete_range(delete).await.expect("deleted");
        }
        2 => {
            let other = put_request(format!("other/{number}"), "");
            let op = |put| RequestOp {
                request: Some(request_op::Request::RequestPut(put)),
            };
            let success = vec![op(put), op(other)];
            let txn = TxnRequest {
                success,
                ..TxnRequest::default()
            };
            client.kv.txn(txn).await.expect("done");
        }
        _ => {
            client.kv.put(put).await.expect("put");
        }
    }
}

/// Returns a description of a server's keys and hash at every revision, and of its leases.
pub async fn describe_keyspace(endpoint: &str) -> Vec<String> {
    let mut client = Client::connect(endpoint).await.expect("a server");
    let newest = client.maintenance.hash_kv(HashKvRequest::default()).await;
    let newest = newest.expect("a hash").into_inner();
    let mut lines = vec![format!(
        "{} {}",
        newest.hash_revision, newest.compact_revision
    )];
    for revision in newest.compact_revision.max(1)..=newest.hash_revision {
        let everything = RangeRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            revision,
            ..RangeRequest::default()
        };
        let mut range = client
            .kv
            .range(everything)
            .await
            .expect("a response")
            .into_inner();
        // Keep only a checksum, because large values appear at many revisions.
        for kv in &mut range.kvs {
            kv.value = crc32c::crc32c(&kv.value).to_string().into();
        }
        let hash = client.maintenance.hash_kv(HashKvRequest { revision }).await;
        // At the compacted revision, etcd returns a hash cached from before the compaction.
        let hash = match hash.expect("a hash").into_inner() {
            _ if revision == newest.compact_revision => 0,
            hash => hash.hash,
        };
        lines.push(format!("{revision} {hash} {:?}", range.kvs));
    }
    for id in [5, 6] {
        let left = client
            .lease
            .lease_time_to_live(LeaseTimeToLiveRequest { id, keys: true });
        let mut left = left.await.expect("a response").into_inner();
        left.keys.sort();
        // A slow machine needs minutes for a test. A placeholder would have 60 seconds.
        assert!((300..=1000).contains(&left.ttl), "{left:?}");
        lines.push(format!("{} {:?}", left.granted_ttl, left.keys));
    }
    let missing = RangeRequest {
        key: "key/1".into(),
        revision: newest.compact_revision - 1,
        ..RangeRequest::default()
    };
    lines.push(
        client
            .kv
            .range(missing)
            .await
            .expect_err("compacted")
            .to_string(),
    );
    lines
}

/// Asserts equality, reporting the first line that differs.
pub fn assert_same(found: &[String], expected: &[String], whose: &str) {
    assert_eq!(found.len(), expected.len(), "{whose}");
    for (found, expected) in found.iter().zip(expected) {
        assert_eq!(found, expected, "{whose}");
    }
}

pub fn run(program: &str, args: &[&str]) -> (bool, String) {
    let output = support::clean(program)
        .args(args)
        .stdin(Stdio::null())
        .output()
        .unwrap_or_else(|error| panic!("{program}: {error}"));
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.success(), text)
}

fn kvtool(args: &[&str]) {
    let (done, text) = run(support::KVTOOL, args);
    assert!(done, "{args:?}: {text}");
}

/// Returns the installed etcdutl, if there is one.
pub fn etcdutl() -> Option<&'static str> {
    ["etcdutl37", "etcdutl"].into_iter().find(|name| {
        let version = Command::new(name)
            .arg("version")
            .stdin(Stdio::null())
            .output();
        version.is_ok_and(|output| output.status.success())
    })
}

pub fn text(path: &Path) -> &str {
    path.to_str().expect("a path of ours")
}

const KEEP_REVISIONS: &str = "--bump-revision=0";

/// Restores `file` with the given backend flags, starts kvtool on it and describes its keyspace.
async fn restore_and_describe(file: &Path, backend: &[&str]) -> Vec<String> {
    kvtool(
        &[
            &["snapshot", "restore", text(file), KEEP_REVISIONS],
            backend,
        ]
        .concat(),
    );
    let again = run(
        support::KVTOOL,
        &[&["snapshot", "restore", text(file)], backend].concat(),
    );
    assert!(!again.0 && again.1.contains("not empty"), "{again:?}");
    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    let mut command = support::kvtool();
    command
        .arg("serve")
        .args(backend)
        .args(["--listen-client-urls", &url]);
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    describe_keyspace(&server.endpoint()).await
}

/// Restores `file` into the data directory of a cluster member.
fn restore_member(file: &Path, cluster: &RaftCluster, number: usize) -> (bool, String) {
    run(
        support::KVTOOL,
        &[
            "snapshot",
            "restore",
            text(file),
            KEEP_REVISIONS,
            "--data-dir",
            text(cluster.directory(number)),
            "--name",
            &format!("m{number}"),
            "--initial-advertise-peer-urls",
            cluster.peer_url(number),
            "--initial-cluster",
            &cluster.initial_cluster(),
        ],
    )
}

/// Fills a server and saves a snapshot in `directory`. Returns the file and the description of the
/// keyspace.
async fn saved(program: &Program, directory: &Path) -> (PathBuf, Vec<String>) {
    let server = Server::start(program, &directory.join("first"), &[]);
    fill(&server.endpoint()).await;
    let expected = describe_keyspace(&server.endpoint()).await;
    let file = directory.join("saved.db");
    let endpoints = ["--endpoints", &server.endpoint()];
    kvtool(&[&["snapshot", "save", text(&file)], &endpoints[..]].concat());
    (file, expected)
}

async fn hash(cluster: &RaftCluster, number: usize) -> (u32, u32) {
    let mut client = cluster.client(number).await;
    // A linearizable read ensures that the member has applied all earlier writes.
    let read = RangeRequest {
        key: "key/1".into(),
        ..RangeRequest::default()
    };
    client.kv.range(read).await.expect("a response");
    let of_keys = client.maintenance.hash_kv(HashKvRequest::default()).await;
    let of_all = client.maintenance.hash(HashRequest {}).await;
    (
        of_keys.expect("a hash").into_inner().hash,
        of_all.expect("a hash").into_inner().hash,
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_starts_from_restored_members() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let (file, expected) = saved(&Program::Kvtool, directory.path()).await;

    let mut cluster = RaftCluster::new(3, &[]);
    // A directory with another instance would make this member's state differ from its peers'.
    let other = ["--instance=other", "--data-dir", text(cluster.directory(0))];
    kvtool(&[&["snapshot", "restore", text(&file)], &other[..]].concat());
    let (restored, output) = restore_member(&file, &cluster, 0);
    assert!(
        !restored && output.contains("new data directory"),
        "{output}"
    );
    std::fs::remove_dir_all(cluster.directory(0)).expect("it was made");
    for number in 0..3 {
        let restored = restore_member(&file, &cluster, number);
        assert!(restored.0, "{restored:?}");
        let again = restore_member(&file, &cluster, number);
        assert!(!again.0, "{again:?}");
    }
    cluster.start_all();
    for number in 0..3 {
        drop(cluster.client(number).await);
        assert_same(
            &describe_keyspace(&cluster.endpoint(number)).await,
            &expected,
            "a member",
        );
    }
    let first = hash(&cluster, 0).await;
    assert_eq!(
        [hash(&cluster, 1).await, hash(&cluster, 2).await],
        [first; 2]
    );
    // A member that lost its disk rejoins and receives the restored data.
    cluster.wipe(1);
    cluster.replace_member(1).await;
    let command = cluster.joining(1);
    cluster.start_as(1, command);
    drop(cluster.client(1).await);
    assert_same(
        &describe_keyspace(&cluster.endpoint(1)).await,
        &expected,
        "the replacement member",
    );
    assert_eq!(hash(&cluster, 1).await, hash(&cluster, 0).await);
}

/// Members restored from different files must not form a cluster.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_restored_from_different_files_reject_each_other() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let server = Server::start(&Program::Kvtool, &path("first"), &[]);
    let endpoint = server.endpoint();
    let save = |file: &Path| {
        kvtool(&["snapshot", "save", text(file), "--endpoints", &endpoint]);
    };
    save(&path("a.db"));
    let mut client = Client::connect(&endpoint).await.expect("a server");
    let put = put_request("key", "");
    client.kv.put(put).await.expect("put");
    save(&path("b.db"));
    // The environment variable works like `--initial-cluster`, but a backend without members
    // ignores it.
    for (store, expected) in [
        ("raft", "this member is not in the list"),
        ("local", "restored"),
    ] {
        let mut restore = support::kvtool();
        restore.args(["snapshot", "restore", text(&path("a.db"))]);
        restore.args(["--store", store, "--data-dir", text(&path("other"))]);
        let restored = restore.env("KVTOOL_INITIAL_CLUSTER", "a=http://a:1");
        let output = restored.output().expect("it runs");
        let said = [output.stdout, output.stderr].concat();
        let said = String::from_utf8_lossy(&said).into_owned();
        assert!(said.contains(expected), "{said}");
    }
    let mut cluster = RaftCluster::new(3, &[]);
    for (number, file) in ["a.db", "a.db", "b.db"].into_iter().enumerate() {
        let restored = restore_member(&path(file), &cluster, number);
        assert!(restored.0, "{restored:?}");
    }
    cluster.start_all();
    let led = cluster.leader(&[0, 1]).await;
    assert_ne!(led, 2);
    let has_tried = async || cluster.server(2).logged("peer is unreachable") >= 2;
    eventually("two unreachable peers", has_tried).await;
    assert!(cluster.server(2).wait_for_log("was meant"));
    assert_eq!(cluster.server(2).logged("established TCP"), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_kvtool_saves_is_the_same_wherever_it_is_restored() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let (file, expected) = saved(&Program::Kvtool, directory.path()).await;

    for store in ["raft", "local"] {
        let backend = path(store);
        let backend = ["--store", store, "--data-dir", text(&backend)];
        let found = restore_and_describe(&file, &backend).await;
        assert_same(&found, &expected, store);
    }
    if let Some(cluster) = Cluster::get("snapshots on FoundationDB") {
        let cluster_file = cluster.file();
        let cluster = text(&cluster_file);
        let instance = text(&file);
        let backend = [
            "--store=fdb",
            "--fdb-cluster-file",
            cluster,
            "--instance",
            instance,
        ];
        assert_same(
            &restore_and_describe(&file, &backend).await,
            &expected,
            "fdb",
        );
    }
    let (Some(etcdutl), Some(etcd)) = (etcdutl(), Etcd::find()) else {
        return skip(
            "snapshots",
            "no etcdutl, or no etcd, to restore what kvtool has saved",
        );
    };
    let data_dir = path("etcd");
    let restored = run(
        etcdutl,
        &[
            "snapshot",
            "restore",
            text(&file),
            "--data-dir",
            text(&data_dir),
        ],
    );
    assert!(restored.0, "{}", restored.1);
    let (_, theirs) = run(etcdutl, &["snapshot", "status", text(&file), "-w", "json"]);
    let (_, ours) = run(
        support::KVTOOL,
        &["snapshot", "status", text(&file), "-o", "json"],
    );
    let field = |text: &str, name: &str| {
        let json: serde_json::Value = serde_json::from_str(text).expect("JSON");
        json[name].clone()
    };
    for (our, their) in [
        ("hash", "hash"),
        ("total_keys", "totalKey"),
        ("revision", "revision"),
    ] {
        assert_eq!(field(&ours, our), field(&theirs, their));
    }
    let server = Server::start(&Program::Etcd(etcd), &data_dir, &[]);
    assert_same(
        &describe_keyspace(&server.endpoint()).await,
        &expected,
        "etcd",
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_etcd_saves_is_the_same_in_kvtool() {
    let Some(etcd) = Etcd::find().filter(|etcd| etcd.version >= (3, 7)) else {
        return skip("what_etcd_saves", "no etcd");
    };
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let (file, expected) = saved(&Program::Etcd(etcd), directory.path()).await;
    let backend = path("kvtool");
    let backend = ["--data-dir", text(&backend)];
    assert_same(
        &restore_and_describe(&file, &backend).await,
        &expected,
        "kvtool",
    );

    // A revision bump with `--mark-compacted` hides the history but keeps the live keys.
    let bumped = path("bumped");
    let bump = [
        "--bump-revision=1000",
        "--mark-compacted",
        "--data-dir",
        text(&bumped),
    ];
    kvtool(&[&["snapshot", "restore", text(&file)], &bump[..]].concat());
    let server = Server::start(&Program::Kvtool, &bumped, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let newest = client.maintenance.hash_kv(HashKvRequest::default()).await;
    let newest = newest.expect("a hash").into_inner();
    assert_eq!(newest.hash_revision, newest.compact_revision);
    let before: i64 = expected[0]
        .split(' ')
        .next()
        .expect("two")
        .parse()
        .expect("a number");
    assert!(newest.hash_revision >= before + 1000);
    drop(server);

    // A corrupt file is rejected before anything is created.
    let mut bytes = std::fs::read(&file).expect("saved");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&file, bytes).expect("room");
    let nowhere = path("nowhere");
    let args = [
        "snapshot",
        "restore",
        text(&file),
        "--data-dir",
        text(&nowhere),
    ];
    let (done, output) = run(support::KVTOOL, &args);
    assert!(
        !done && output.contains("hash") && !nowhere.exists(),
        "{output}"
    );
}

/// A snapshot is the only way to roll back to an older etcd.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_has_an_older_storage_version() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let server = Server::start(&Program::Kvtool, &path("kvtool"), &[]);
    let (file, endpoint) = (path("saved.db"), server.endpoint());
    kvtool(&["snapshot", "save", text(&file), "--endpoints", &endpoint]);
    let (_, output) = run(support::KVTOOL, &["snapshot", "status", text(&file)]);
    assert!(output.contains("storage version 3.6.0"), "{output}");
}

/// A server may share that disk, and would exit if it filled up.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn save_and_restore_refuse_to_fill_the_disk() {
    let Some(mount) = Mount::new("no_copy_of_a_snapshot", "size=8m") else {
        return;
    };
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let server = Server::start(&Program::Kvtool, &path("kvtool"), &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    for number in 0..10u8 {
        let put = put_request(vec![number], vec![number; 1 << 20]);
        client.kv.put(put).await.expect("put");
    }
    let (file, endpoint, small) = (path("saved.db"), server.endpoint(), mount.data());
    kvtool(&["snapshot", "save", text(&file), "--endpoints", &endpoint]);
    for args in [
        ["save", text(&small), "--endpoints", &endpoint],
        ["restore", text(&file), "--data-dir", text(&small)],
    ] {
        let args = [&["snapshot"], &args[..]].concat();
        let (done, output) = run(support::KVTOOL, &args);
        assert!(!done && output.contains("must be free"), "{output}");
        let disk = small.parent().expect("a mount");
        assert_eq!(disk.read_dir().expect("a directory").count(), 0, "{output}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_users_of_a_snapshot_log_in_where_it_is_restored() {
    let Some(etcd) = Etcd::find().filter(|etcd| etcd.version >= (3, 7)) else {
        return skip("the_users_of_a_snapshot", "no etcd");
    };
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let server = Server::start(&Program::Etcd(etcd), &path("etcd"), &["--bcrypt-cost=4"]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    client.enable_auth().await;
    let file = path("saved.db");
    let endpoint = server.endpoint();
    let refused = ["snapshot", "save", text(&file), "--endpoints", &endpoint];
    assert!(!run(support::KVTOOL, &refused).0);
    let user = ["--user", "root:secret"];
    kvtool(&[&refused[..], &user[..]].concat());
    drop(server);
    let backend = path("kvtool");
    kvtool(&[
        "snapshot",
        "restore",
        text(&file),
        "--data-dir",
        text(&backend),
    ]);
    let server = Server::start(&Program::Kvtool, &backend, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("a server");
    let put = put_request("a", "");
    let response = client.kv.put(put.clone()).await.expect_err("no user");
    assert_eq!(response.message(), "etcdserver: user name is empty");
    let request = client.as_root(put).await;
    client.kv.put(request).await.expect("root may");
}
