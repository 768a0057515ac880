//! Tests kvtool taking over an etcd data directory.

use super::{Server, clean_command, etcd};
use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::{header, leased_put};
use crate::support::server::{Etcd, free_port};
use crate::support::skip;
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// The directory and URLs of a node, which etcd and kvtool both use.
pub(super) struct Node {
    directory: TempDir,
    clients: String,
    peers: String,
}

impl Node {
    pub(super) fn new() -> Self {
        let url = || format!("http://localhost:{}", free_port());
        Self {
            directory: TempDir::new().unwrap(),
            clients: url(),
            peers: url(),
        }
    }

    pub(super) fn path(&self) -> &Path {
        self.directory.path()
    }

    fn with_flags(&self, mut command: Command) -> Command {
        command
            .args(["--name=a", "--data-dir=data", "--logger=zap"])
            // Keep writes in the WAL only, and out of the database, until etcd is stopped.
            .arg("--backend-batch-interval=10m")
            .args(["--listen-client-urls", &self.clients])
            .args(["--advertise-client-urls", &self.clients])
            .args(["--listen-peer-urls", &self.peers])
            .args(["--initial-advertise-peer-urls", &self.peers])
            .args(["--initial-cluster", &format!("a={}", self.peers)]);
        command
    }

    pub(super) fn start_etcd(&self, program: &Path) -> Server {
        let mut server = Server::spawn(self.with_flags(clean_command(program, self.path())));
        server
            .until(|entry| (entry["msg"].as_str().unwrap()).starts_with("serving client traffic"));
        if Etcd::at(program).unwrap().version >= (3, 5) {
            // etcd handles signals only from this point on.
            server.wait_for_message("successfully notified init daemon");
        }
        server
    }

    pub(super) fn start_kvtool(&self) -> Server {
        Server::start(self.with_flags(etcd(self.path())))
    }

    pub(super) fn refusal(&self) -> String {
        refusal(self.with_flags(etcd(self.path())))
    }

    /// Restores etcd's database into a new directory. Returns whether that succeeded, and the
    /// output.
    fn restore(&self, member: &str) -> (bool, String) {
        let directory = TempDir::new().unwrap();
        let output = clean_command(Path::new(support::KVTOOL), self.path())
            .args(["snapshot", "restore", &format!("data/{member}/snap/db")])
            .args(["--skip-hash-check", "--data-dir"])
            .arg(directory.path())
            .output()
            .unwrap();
        let said = [output.stdout, output.stderr].concat();
        (output.status.success(), String::from_utf8(said).unwrap())
    }

    pub(super) async fn client(&self) -> Client {
        Client::connect(&self.clients).await.unwrap()
    }

    /// Puts a key and returns the revision.
    async fn put(&self, key: &'static str, lease: i64) -> i64 {
        let put = leased_put(key, "v", lease);
        let response = self.client().await.kv.put(put).await.unwrap();
        response.into_inner().header.unwrap().revision
    }

    /// Returns all keys at `revision`, or at the current revision if it is 0.
    async fn all(&self, revision: i64) -> RangeResponse {
        let all = RangeRequest {
            key: "\0".into(),
            range_end: "\0".into(),
            revision,
            ..RangeRequest::default()
        };
        let response = self.client().await.kv.range(all).await.unwrap();
        let mut response = response.into_inner();
        // Terms differ between servers.
        response.header.as_mut().unwrap().raft_term = 0;
        response
    }
}

/// Runs a kvtool that must fail at startup, and returns its error.
pub(super) fn refusal(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let log = String::from_utf8(output.stderr).unwrap();
    let last: serde_json::Value = serde_json::from_str(log.lines().last().unwrap()).unwrap();
    assert_eq!(last["level"], "fatal");
    last["error"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn multi_member_etcd_is_taken_over_only_with_force_new_cluster() {
    let Some(program) = Etcd::find().filter(|etcd| etcd.version >= (3, 6)) else {
        return skip("a member's directory", "no etcd of version 3.6");
    };
    let node = Node::new();
    let theirs = node.start_etcd(&program.path);
    let revision = node.put("a", 0).await;
    let add = MemberAddRequest {
        peer_ur_ls: vec!["http://localhost:1".to_owned()],
        is_learner: false,
    };
    node.client().await.cluster.member_add(add).await.unwrap();
    theirs.stop();
    let refusal = node.refusal();
    assert!(refusal.contains("it is one of 2 members"), "{refusal}");
    assert!(refusal.contains("the highest revision"), "{refusal}");
    // The other flags stay unchanged, and `--force-new-cluster` is needed only once.
    let others = format!("a={},b=http://localhost:1", node.peers);
    for forced in [&["--force-new-cluster"][..], &[]] {
        let mut command = node.with_flags(etcd(node.path()));
        command.args(["--initial-cluster", &others]).args(forced);
        let ours = Server::start(command);
        assert!(node.all(0).await.header.unwrap().revision > 1_000_000_000);
        assert_eq!(node.all(0).await.kvs[0].mod_revision, revision);
        assert_eq!(ours.stop(), Some(0));
    }
}

/// The flags name a member that has since left the cluster, and systemd waits for the readiness
/// notification.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn last_remaining_etcd_member_is_taken_over_under_systemd() {
    let Some(program) = Etcd::find().filter(|etcd| etcd.version >= (3, 6)) else {
        return skip("a unit's directory", "no etcd of version 3.6");
    };
    let node = Node::new();
    let theirs = node.start_etcd(&program.path);
    let revision = node.put("a", 0).await;
    theirs.stop();
    let socket = node.path().join("notify");
    let systemd = UnixDatagram::bind(&socket).unwrap();
    systemd.set_read_timeout(Some(TIMEOUT)).unwrap();
    let next_notification = || {
        let mut bytes = [0; 64];
        let length = systemd.recv(&mut bytes).unwrap();
        String::from_utf8(bytes[..length].to_vec()).unwrap()
    };
    let mut command = node.with_flags(etcd(node.path()));
    command
        .env("NOTIFY_SOCKET", &socket)
        .arg("--initial-cluster-state=existing")
        .arg(format!(
            "--initial-cluster=gone=http://localhost:1,a={}",
            node.peers
        ));
    let ours = Server::start(command);
    assert_eq!(node.all(0).await.kvs[0].mod_revision, revision);
    let first = next_notification();
    assert!(first.starts_with("EXTEND_TIMEOUT_USEC="), "{first}");
    while next_notification() != "READY=1\n" {}
    assert_eq!(ours.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_etcd_that_was_stopped_is_taken_over() {
    let Some(program) = Etcd::find().filter(|etcd| etcd.version >= (3, 6)) else {
        return skip("an etcd's directory", "no etcd of version 3.6");
    };
    let node = Node::new();
    let theirs = node.start_etcd(&program.path);
    let lease = LeaseGrantRequest { ttl: 600, id: 7 };
    node.client().await.lease.lease_grant(lease).await.unwrap();
    node.put("a", 0).await;
    let second = node.put("b", 7).await;
    node.put("a", 0).await;
    let (then, now) = (node.all(second).await, node.all(0).await);
    assert!(node.refusal().contains("it is running"));
    let (restored, output) = node.restore("member");
    assert!(!restored && output.contains("it is running"), "{output}");
    // After a kill, the last writes may be only in etcd's WAL.
    drop(theirs);
    let (restored, output) = node.restore("member");
    assert!(
        !restored && output.contains("stop it with SIGTERM"),
        "{output}"
    );
    node.start_etcd(&program.path).stop();
    let (restored, output) = node.restore("member");
    assert!(restored && output.contains("restored 2 keys"), "{output}");

    let ours = node.start_kvtool();
    // Keys, history, member id and cluster id are preserved.
    assert_eq!(node.all(0).await, now);
    assert_eq!(node.all(second).await.kvs, then.kvs);
    let left = LeaseTimeToLiveRequest { id: 7, keys: true };
    let left = node.client().await.lease.lease_time_to_live(left).await;
    assert_eq!(left.unwrap().into_inner().keys, ["b"]);
    node.put("c", 0).await;
    assert_eq!(ours.stop(), Some(0));
    let ours = node.start_kvtool();
    assert_eq!(node.all(0).await.count, 3);
    assert_eq!(ours.stop(), Some(0));
    // etcd's database lacks the writes since the takeover.
    let (restored, output) = node.restore("member.before-kvtool");
    assert!(!restored && output.contains("was taken over"), "{output}");

    // etcd does not start by accident, with outdated data or with none.
    let mut accident = Server::spawn(node.with_flags(clean_command(&program.path, node.path())));
    accident.until(|entry| entry["level"] == "fatal");
    drop(accident);
    // Rolling back to etcd returns to the state before the takeover.
    let data = node.path().join("data");
    fs::remove_dir_all(data.join("member")).unwrap();
    fs::rename(data.join("member.before-kvtool"), data.join("member")).unwrap();
    let theirs = node.start_etcd(&program.path);
    assert_eq!(node.all(0).await, now);
    node.put("d", 0).await;
    let now = node.all(0).await;
    // kvtool's data is now stale, whether etcd's new writes are in its WAL or in its database.
    drop(theirs);
    let refusal = node.refusal();
    assert!(refusal.contains("has run since"), "{refusal}");
    node.start_etcd(&program.path).stop();
    fs::rename(data.join("member/wal"), data.join("wal")).unwrap();
    let refusal = node.refusal();
    assert!(refusal.contains("has run since"), "{refusal}");
    fs::rename(data.join("wal"), data.join("member/wal")).unwrap();
    // An interrupted takeover starts again from the beginning.
    fs::rename(data.join("kvtool"), data.join("kvtool.new")).unwrap();
    let ours = node.start_kvtool();
    assert_eq!(node.all(0).await, now);
    assert_eq!(ours.stop(), Some(0));
    assert!(!data.join("kvtool.new").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_restored_into_an_etcd_directory_is_served() {
    let node = Node::new();
    let kvtool = |args: &[&str]| {
        let mut command = clean_command(Path::new(support::KVTOOL), node.path());
        let output = command.arg("snapshot").args(args).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    };
    let ours = node.start_kvtool();
    let revision = node.put("a", 0).await;
    let cluster = async || node.all(0).await.header.unwrap().cluster_id;
    let mut clusters = vec![cluster().await];
    kvtool(&["save", "backup.db", "--endpoints", &node.clients]);
    assert_eq!(ours.stop(), Some(0));
    // Recreate the directory layout of a stopped etcd.
    let data = node.path().join("data");
    fs::remove_dir_all(&data).unwrap();
    for part in ["member/snap", "member/wal"] {
        fs::create_dir_all(data.join(part)).unwrap();
    }
    let database = "data/member/snap/db";
    fs::copy(node.path().join("backup.db"), node.path().join(database)).unwrap();
    // Other members' directories are restored from the same database.
    for directory in ["data/kvtool", "other"] {
        let backend = ["--data-dir", directory];
        kvtool(&[&["restore", database, "--skip-hash-check"], &backend[..]].concat());
    }
    // Each starts as a single-member cluster, although the unchanged flags name other members.
    let others = format!("gone=http://localhost:1,a={}", node.peers);
    for (directory, state) in [("data", "new"), ("other", "existing")] {
        let mut command = node.with_flags(etcd(node.path()));
        command
            .args(["--data-dir", directory, "--initial-cluster", &others])
            .args(["--initial-cluster-state", state]);
        let ours = Server::start(command);
        assert_eq!(node.all(0).await.kvs[0].mod_revision, revision);
        // The cluster id must be new, or members of the old cluster would accept this one as a
        // peer.
        let cluster = cluster().await;
        assert!(!clusters.contains(&cluster), "{cluster:x}");
        clusters.push(cluster);
        assert_eq!(ours.stop(), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn etcd_with_a_separate_wal_dir_is_taken_over() {
    let Some(program) = Etcd::find().filter(|etcd| etcd.version >= (3, 6)) else {
        return skip("a log elsewhere", "no etcd of version 3.6");
    };
    let node = Node::new();
    let start = |program| {
        let mut command = node.with_flags(program);
        command.arg("--wal-dir=log");
        Server::start(command)
    };
    let mut theirs = start(clean_command(&program.path, node.path()));
    theirs.wait_for_message("successfully notified init daemon");
    let revision = node.put("a", 0).await;
    theirs.stop();
    let ours = start(etcd(node.path()));
    assert_eq!(node.all(0).await.kvs[0].mod_revision, revision);
    assert_eq!(ours.stop(), Some(0));
}

/// Patroni ignores a server whose term is below one that it has seen under the same cluster ID.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn takeover_continues_after_the_term_of_etcd() {
    let Some(program) = Etcd::find().filter(|etcd| etcd.version >= (3, 6)) else {
        return skip("the term after a takeover", "no etcd of version 3.6");
    };
    let node = Node::new();
    node.start_etcd(&program.path).stop();
    let theirs = node.start_etcd(&program.path);
    let before = header(&node.client().await).await;
    theirs.stop();
    let _ours = node.start_kvtool();
    let after = header(&node.client().await).await;
    assert_eq!(after.cluster_id, before.cluster_id);
    assert_eq!(after.raft_term, before.raft_term + 1);
}

/// RKE2 keeps its config file in the data directory, and Bitnami's image keeps a new member's
/// settings there.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_member_tolerates_other_files_in_its_directory() {
    let node = Node::new();
    let data = node.path().join("data");
    // The remains of an etcd directory are not tolerated.
    fs::create_dir_all(data.join("member")).unwrap();
    let refusal = node.refusal();
    assert!(refusal.contains("no kvtool data"), "{refusal}");
    fs::rename(data.join("member"), data.join("config")).unwrap();
    let ours = node.start_kvtool();
    let revision = node.put("a", 0).await;
    assert_eq!(ours.stop(), Some(0));
    let ours = node.start_kvtool();
    assert_eq!(node.all(0).await.kvs[0].mod_revision, revision);
    assert_eq!(ours.stop(), Some(0));
}

/// kvtool must not serve an empty keyspace while the data directory holds etcd's data.
#[test]
fn etcd_data_must_be_restored_to_fdb_before_serving() {
    let Some(cluster) = Cluster::get("an etcd's directory and FoundationDB") else {
        return;
    };
    let node = Node::new();
    let ours = || {
        let mut command = node.with_flags(etcd(node.path()));
        command
            .env("KVTOOL_STORE", "fdb")
            .env("KVTOOL_FDB_CLUSTER_FILE", cluster.file())
            .env("KVTOOL_INSTANCE", node.path());
        command
    };
    let (data, elsewhere) = (node.path().join("data"), node.path().join("elsewhere"));
    fs::create_dir_all(data.join("member/snap")).unwrap();
    fs::write(data.join("member/snap/db"), "").unwrap();
    let refusal = refusal(ours());
    let advice = "kvtool snapshot restore FILE --store fdb";
    assert!(refusal.contains(advice), "{refusal}");
    fs::rename(&data, &elsewhere).unwrap();
    assert_eq!(Server::start(ours()).stop(), Some(0));
    // Once the instance exists, etcd's directory may stay.
    fs::rename(&elsewhere, &data).unwrap();
    assert_eq!(Server::start(ours()).stop(), Some(0));
}
