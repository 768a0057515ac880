//! Tests Raft membership with real processes: adding, promoting, updating, removing and losing
//! members.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::client::{Client, get};
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::{
    AuthDisableRequest, RangeRequest, SnapshotRequest, StatusRequest, WatchRequest,
};
use serde_json::Value;
use std::io::Read;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::time::{Duration, Instant};
use tonic::{Code, Status};

const NAMES: [&str; 3] = ["a", "b", "c"];

/// A three-member cluster on loopback.
struct TestCluster {
    root: tempfile::TempDir,
    flags: &'static [&'static str],
    client_ports: [u16; 3],
    peer_urls: [String; 3],
    servers: [Option<Server>; 3],
}

impl TestCluster {
    /// Starts three members with additional `flags`.
    fn start(flags: &'static [&'static str]) -> Self {
        let ports = || std::array::from_fn::<u16, 3, _>(|_| free_port());
        let root = tempfile::tempdir().unwrap();
        let mut peer_urls = ports().map(|port| format!("http://127.0.0.1:{port}"));
        // Members on the same machine can use Unix sockets.
        peer_urls[2] = format!("unix://{}", root.path().join("c.sock").display());
        let mut cluster = Self {
            root,
            flags,
            client_ports: ports(),
            peer_urls,
            servers: [None, None, None],
        };
        (0..3).for_each(|member| cluster.open(member, "new"));
        cluster.wait(|cluster| {
            let rows = cluster.members();
            rows.len() == 3 && rows.iter().all(|row| !list(&row["client_urls"]).is_empty())
        });
        cluster
    }

    fn data_dir(&self, member: usize) -> PathBuf {
        self.root.path().join(NAMES[member])
    }

    /// Starts a member, which may exit immediately.
    fn open(&mut self, member: usize, state: &str) {
        let members = NAMES.iter().zip(&self.peer_urls);
        let cluster: Vec<_> = members.map(|(name, url)| format!("{name}={url}")).collect();
        let peer_url = &self.peer_urls[member];
        let arguments = [
            "--name",
            NAMES[member],
            "--listen-peer-urls",
            peer_url,
            "--initial-advertise-peer-urls",
            peer_url,
            "--initial-cluster",
            &cluster.join(","),
            "--initial-cluster-state",
            state,
        ];
        let (directory, port) = (self.data_dir(member), self.client_ports[member]);
        let arguments = [&arguments[..], self.flags].concat();
        let server = Server::spawn(&Program::Kvtool, &directory, port, &arguments);
        self.servers[member] = Some(server);
    }

    fn server(&mut self, member: usize) -> &mut Server {
        self.servers[member].as_mut().unwrap()
    }

    /// Kills a member and deletes its data directory.
    fn lose(&mut self, member: usize) {
        self.server(member).kill();
        self.servers[member] = None;
        std::fs::remove_dir_all(self.data_dir(member)).unwrap();
    }

    /// Runs a subcommand with the endpoints of all members.
    fn run(&self, arguments: &[&str]) -> Output {
        let endpoints = self
            .client_ports
            .map(|port| format!("http://127.0.0.1:{port}"));
        let mut command = support::kvtool();
        command
            .args(arguments)
            .args(["--endpoints", &endpoints.join(",")]);
        command.output().unwrap()
    }

    fn json(&self, arguments: &[&str]) -> Value {
        let output = self.run(&[arguments, &["-o", "json"]].concat());
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "{arguments:?}: {error}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Changes the membership, retrying until the members have been connected long enough to allow
    /// it.
    fn change(&self, arguments: &[&str]) -> Value {
        let is_healthy = |cluster: &Self| {
            let output = cluster.run(arguments);
            let error = String::from_utf8_lossy(&output.stderr).into_owned();
            (!error.contains("unhealthy cluster")).then_some((output, error))
        };
        let deadline = Instant::now() + TIMEOUT;
        let (output, error) = loop {
            match is_healthy(self) {
                Some(outcome) => break outcome,
                None => assert!(Instant::now() < deadline, "{arguments:?}"),
            }
            std::thread::sleep(Duration::from_millis(100));
        };
        assert!(output.status.success(), "{arguments:?}: {error}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    fn refused(&self, arguments: &[&str], code: i32, text: &str) {
        let output = self.run(arguments);
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{arguments:?}: {error}");
        assert!(error.contains(text), "{arguments:?}: {error}");
    }

    /// Returns the member list, which is empty while no member can serve it.
    fn members(&self) -> Vec<Value> {
        let output = self.run(&["member", "list", "-o", "json"]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        list(&report["members"])
    }

    fn id(&self, member: usize) -> String {
        let url = Value::from(vec![self.peer_urls[member].clone()]);
        let rows = self.members();
        let row = rows.iter().find(|row| row["peer_urls"] == url).unwrap();
        row["id"].as_str().unwrap().to_owned()
    }

    /// Waits for a leader and returns it.
    fn elected(&self) -> usize {
        let mut leader = None;
        self.wait(|cluster| {
            leader = cluster.leader();
            leader.is_some()
        });
        leader.unwrap()
    }

    /// Returns the current leader, if there is one.
    fn leader(&self) -> Option<usize> {
        (0..3).find(|member| {
            let endpoint = format!("http://127.0.0.1:{}", self.client_ports[*member]);
            let mut command = support::kvtool();
            command.args(["status", "-o", "json", "--endpoints", &endpoint]);
            let output = command.output().unwrap();
            let rows: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            rows[0]["leader"] == true
        })
    }

    /// Returns a member's results for a status, a snapshot, a serializable read, a linearizable
    /// read, a write and a watch.
    fn served(&self, member: usize) -> [Result<(), Status>; 6] {
        let endpoint = format!("http://127.0.0.1:{}", self.client_ports[member]);
        let ask = async {
            let mut client = Client::connect(&endpoint).await.unwrap();
            let mut read = RangeRequest {
                key: "key".into(),
                serializable: true,
                ..RangeRequest::default()
            };
            let stale = client.kv.range(read.clone()).await;
            read.serializable = false;
            let put = put_request("key", "");
            let watch = futures_util::stream::pending::<WatchRequest>();
            let snapshot = client.maintenance.snapshot(SnapshotRequest {}).await;
            [
                client.maintenance.status(StatusRequest {}).await.map(drop),
                snapshot.map(drop),
                stale.map(drop),
                client.kv.range(read).await.map(drop),
                client.kv.put(put).await.map(drop),
                client.watch.watch(watch).await.map(drop),
            ]
        };
        tokio::runtime::Runtime::new().unwrap().block_on(ask)
    }

    fn wait(&self, mut holds: impl FnMut(&Self) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        while !holds(self) {
            assert!(Instant::now() < deadline, "{:?}", self.members());
            std::thread::sleep(Duration::from_millis(100));
        }
    }
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

/// A member that lost its disk cannot restart under its old id. It rejoins as a new member,
/// initially a learner.
#[test]
fn a_member_whose_disk_is_lost_is_replaced() {
    let mut cluster = TestCluster::start(&[]);
    let leader = cluster.elected();
    // Prefer member 0, the first endpoint, so that subcommands must fail over to a voter.
    let lost = usize::from(leader == 0);
    let id = cluster.id(lost);
    cluster.lose(lost);
    for state in ["new", "existing"] {
        cluster.open(lost, state);
        assert!(!cluster.server(lost).wait_exit().success());
        let log = cluster.server(lost).log();
        assert!(log.contains("already been bootstrapped"), "{log}");
    }
    let url = cluster.peer_urls[lost].clone();
    let add = ["member", "add", "--peer-urls", &url];
    // Wait until the others notice that it is down.
    cluster.wait(|cluster| {
        let error = cluster.run(&add).stderr;
        String::from_utf8_lossy(&error).contains("unhealthy cluster")
    });
    cluster.change(&["member", "remove", &id, "-o", "json"]);
    cluster.refused(&["member", "promote", &id], 4, "member not found");
    let added = cluster.change(&[&add[..], &["--learner", "-o", "json"]].concat());
    let new_id = added["member_id"].as_str().unwrap().to_owned();
    assert_ne!(new_id, id);
    cluster.refused(&["member", "promote", &new_id], 4, "in sync with leader");
    let second = [
        "member",
        "add",
        "--learner",
        "--peer-urls",
        "http://127.0.0.1:1",
    ];
    cluster.refused(&second, 4, "too many learner members");
    cluster.refused(&["move-leader", &new_id], 4, "bad leader transferee");
    cluster.open(lost, "existing");
    assert!(cluster.server(lost).ready());
    let served = cluster.served(lost);
    assert!(served[..3].iter().all(Result::is_ok), "{served:?}");
    for refused in &served[3..] {
        let status = refused.as_ref().unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        assert_eq!(
            status.message(),
            "etcdserver: rpc not supported for learner"
        );
    }
    assert_eq!(cluster.json(&["status"])[lost]["learner"], true);
    // A learner does not serve logins, but accepts tokens issued by another member.
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let other = format!("http://127.0.0.1:{}", cluster.client_ports[1 - lost]);
    let mut client = runtime.block_on(Client::connect(&other)).unwrap();
    runtime.block_on(client.enable_auth());
    let shown = cluster.json(&["status", "--user", "root:secret"]);
    assert_eq!(shown[lost]["learner"], true);
    runtime.block_on(async {
        let disable = client.as_root(AuthDisableRequest {}).await;
        client.auth.auth_disable(disable).await.unwrap();
    });
    let is_promoted = |cluster: &TestCluster| {
        cluster
            .run(&["member", "promote", &new_id])
            .status
            .success()
    };
    cluster.wait(is_promoted);
    cluster.refused(
        &["member", "promote", &new_id],
        4,
        "can only promote a learner member",
    );
    cluster.wait(|cluster| cluster.served(lost).iter().all(Result::is_ok));
    cluster.wait(|cluster| cluster.run(&["move-leader", &new_id]).status.success());
    cluster.wait(|cluster| cluster.leader() == Some(lost));
}

/// A removed member logs that and exits successfully, and the others keep serving.
#[test]
fn removed_member_exits() {
    // Allow removals without waiting for the members to be stably connected.
    let mut cluster = TestCluster::start(&["--strict-reconfig-check=false"]);
    let leader = cluster.elected();
    for (round, member) in [(leader + 1) % 3, leader].into_iter().enumerate() {
        let id = cluster.id(member);
        let report = cluster.change(&["member", "remove", &id, "-o", "json"]);
        assert_eq!(list(&report["members"]).len(), 2 - round);
        assert!(cluster.server(member).wait_exit().success());
        let log = cluster.server(member).log();
        assert!(log.contains("permanently removed"), "{log}");
    }
    cluster.wait(|cluster| cluster.leader() == Some((leader + 2) % 3));
    cluster.open((leader + 1) % 3, "new");
    assert!(cluster.server((leader + 1) % 3).wait_exit().success());
    let last = cluster.id((leader + 2) % 3);
    let only = ["member", "remove", &last];
    cluster.refused(&only, 4, "not enough started members");
}

/// A member that was down during its removal finds out when it starts.
#[test]
fn member_removed_while_down_exits_on_start() {
    let mut cluster = TestCluster::start(&[]);
    let absent = (cluster.elected() + 1) % 3;
    let id = cluster.id(absent);
    cluster.server(absent).kill();
    cluster.change(&["member", "remove", &id, "-o", "json"]);
    cluster.open(absent, "new");
    assert!(cluster.server(absent).wait_exit().success());
    let log = cluster.server(absent).log();
    assert!(log.contains("permanently removed"), "{log}");
}

/// A server with an unreachable peer URL would lose its quorum as soon as a member is added.
#[test]
fn server_with_unreachable_peer_url_rejects_member_add() {
    let directory = tempfile::tempdir().unwrap();
    let member = |server: &Server, arguments: &[&str]| {
        let mut command = support::kvtool();
        command.arg("member").args(arguments);
        command.args(["-o", "json", "--endpoints", &server.endpoint()]);
        let output = command.output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        (output.status.code(), report, error)
    };
    let assert_refused = |server: &Server, url: &str| {
        let (code, _, error) = member(server, &["add", "--peer-urls", url]);
        assert_eq!(code, Some(4), "{error}");
        assert!(error.contains("no other member could reach"), "{error}");
    };
    let mut server = Server::start(&Program::Kvtool, directory.path(), &[]);
    assert_refused(&server, "http://127.0.0.1:1");
    server.kill();
    let listen = format!("http://127.0.0.1:{}", free_port());
    let flags = ["--listen-peer-urls", &listen];
    server = Server::start(&Program::Kvtool, directory.path(), &flags);
    // It still advertises the peer URL that it was bootstrapped with.
    let elsewhere = "http://192.0.2.2:2380";
    assert_refused(&server, elsewhere);
    let (_, listed, _) = member(&server, &["list"]);
    let id = listed["members"][0]["id"].as_str().unwrap();
    let update = ["update", id, "--peer-urls", "http://192.0.2.1:2380"];
    for change in [&update[..], &["add", "--peer-urls", elsewhere]] {
        let (code, _, error) = member(&server, change);
        assert_eq!(code, Some(0), "{error}");
    }
}

/// An endpoint that closes the connection must not stop the search for the leader.
#[test]
fn move_leader_skips_a_failing_endpoint() {
    let directory = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, directory.path(), &[]);
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let both = format!("{},{}", other.local_addr().unwrap(), server.endpoint());
    std::thread::spawn(move || {
        let (mut stream, _) = other.accept().unwrap();
        let _ = stream.read(&mut [0; 64]);
    });
    let json = |arguments: &[&str], endpoints: &str| {
        let mut command = support::kvtool();
        command.args(arguments).args(["-o", "json", "--endpoints"]);
        let output = command.arg(endpoints).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "{arguments:?}: {error}");
        serde_json::from_slice::<Value>(&output.stdout).unwrap()
    };
    let status = json(&["status"], &server.endpoint());
    let id = status[0]["member_id"].as_str().unwrap();
    assert_eq!(json(&["move-leader", id], &both)["to"], id);
    let list = json(&["member", "list"], &server.endpoint());
    let name = list["members"][0]["name"].as_str().unwrap();
    assert_eq!(json(&["move-leader", name], &both)["to"], id);
}

/// Two of three members are lost permanently, and the third continues with its own data.
#[test]
fn force_new_cluster_recovers_from_one_member() {
    let mut cluster = TestCluster::start(&[]);
    let id = cluster.id(0);
    cluster.lose(1);
    cluster.lose(2);
    let directory = cluster.data_dir(0);
    let force = [
        "force-new-cluster",
        "--data-dir",
        directory.to_str().unwrap(),
    ];
    let kvtool = |more: &[&str]| {
        let mut command = support::kvtool();
        command.args(force).args(["-o", "json"]).args(more);
        command.output().unwrap()
    };
    // The command fails while the member is running.
    assert_eq!(kvtool(&[]).status.code(), Some(1));
    cluster.server(0).kill();
    let report = |more: &[&str]| -> Value {
        let output = kvtool(more);
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "{error}");
        serde_json::from_slice(&output.stdout).unwrap()
    };
    let files = || {
        let mut find = Command::new("find");
        find.arg(&directory).args(["-printf", "%p %s %T@\n"]);
        String::from_utf8(find.output().unwrap().stdout).unwrap()
    };
    let before = files();
    let mut dry_run = report(&["--dry-run"]);
    assert_eq!(files(), before);
    let report = report(&[]);
    dry_run["dry_run"] = false.into();
    assert_eq!(dry_run, report);
    assert_eq!(report["member_id"], *id);
    assert_eq!(list(&report["removed"]).len(), 2);
    assert!(report["last_term"].is_u64(), "{report}");
    cluster.open(0, "new");
    cluster.wait(|cluster| cluster.leader() == Some(0));
    assert_eq!(cluster.members().len(), 1);
    cluster.json(&[
        "member",
        "add",
        "--peer-urls",
        &cluster.peer_urls[1].clone(),
    ]);
}

/// Liveness probes must pass while a member waits for a quorum, because members may be started one
/// at a time.
#[tokio::test]
async fn member_without_quorum_is_live_but_not_ready() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let [watched, peer, other, client] = [(); 4].map(|()| free_port());
    let url = |port: u16| format!("http://127.0.0.1:{port}");
    let mut command = support::kvtool();
    let data = directory.path().join("a");
    command
        .args(["serve", "--name", "a", "--data-dir"])
        .arg(data);
    command.args(["--listen-client-urls", &url(client)]);
    command.args(["--listen-metrics-urls", &url(watched)]);
    command.args(["--listen-peer-urls", &url(peer)]);
    let cluster = format!("a={},b={}", url(peer), url(other));
    command.args(["--initial-cluster", &cluster]);
    let _server = Server::launch(command, ([127, 0, 0, 1], watched).into());
    let wait_for_response = async |path: &str, wanted: &str| {
        let waited = async { while !get(watched, path).await.contains(wanted) {} };
        let waited = tokio::time::timeout(TIMEOUT, waited).await;
        waited.unwrap_or_else(|_| panic!("{path} has no {wanted}"));
    };
    wait_for_response("/livez", " 200 ").await;
    wait_for_response("/health?serializable=true", "\"true\"").await;
    wait_for_response("/health", " 503 ").await;
    wait_for_response("/readyz", " 503 ").await;
    wait_for_response("/metrics", "etcd_server_has_leader 0").await;
}

#[tokio::test]
async fn list_of_several_members_is_refused_only_if_the_member_was_always_alone() {
    let directory = tempfile::tempdir().unwrap();
    let [a, b] = [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port()));
    let start = |members: &str| {
        let mut command = support::kvtool();
        command.args(["serve", "--name=a", "--listen-peer-urls", &a]);
        command.args(["--initial-cluster", members]);
        command.arg("--data-dir").arg(directory.path().join("a"));
        let port = free_port();
        command.arg(format!("--listen-client-urls=http://127.0.0.1:{port}"));
        let server = Server::run(command, ([127, 0, 0, 1], port).into());
        let is_ready = server.wait_for_log("ready to serve client requests");
        (server, is_ready)
    };
    let (alone, both) = (format!("a={a}"), format!("a={a},b={b}"));
    start(&alone).0.terminate();

    let (mut refused, is_ready) = start(&both);
    assert!(!is_ready);
    assert_eq!(refused.wait_exit().code(), Some(2));
    assert_eq!(refused.logged("--initial-cluster lists 2 members"), 1);

    let (mut server, _) = start(&alone);
    let client = support::client::Client::connect(&server.endpoint()).await;
    let mut cluster = client.unwrap().cluster;
    let request = kvtool::pb::etcdserverpb::MemberAddRequest {
        peer_ur_ls: vec![b.clone()],
        is_learner: true,
    };
    let added = cluster.member_add(request).await.unwrap().into_inner();
    let id = added.member.unwrap().id;
    let request = kvtool::pb::etcdserverpb::MemberRemoveRequest { id };
    cluster.member_remove(request).await.unwrap();
    server.kill();
    assert!(start(&both).1);
}

#[test]
fn member_that_was_restored_alone_serves_unless_a_listed_one_does() {
    let directory = tempfile::tempdir().unwrap();
    let snapshot = directory.path().join("snapshot.db");
    let source = Server::start(&Program::Kvtool, directory.path(), &[]);
    let mut save = support::kvtool();
    save.args(["snapshot", "save", "--endpoints", &source.endpoint()]);
    assert!(save.arg(&snapshot).output().unwrap().status.success());

    let cluster = RaftCluster::new(3, &[]);
    let [first, mut second] = [(0, true), (1, false)].map(|(number, serves)| {
        let mut restore = support::kvtool();
        restore.args(["snapshot", "restore"]).arg(&snapshot);
        restore.arg("--data-dir").arg(cluster.directory(number));
        assert!(restore.output().unwrap().status.success());

        let address = cluster.endpoint(number).replace("http://", "");
        let server = Server::run(cluster.command(number), address.parse().unwrap());
        let is_ready = server.wait_for_log("ready to serve client requests");
        assert_eq!(is_ready, serves, "{}", server.log());
        server
    });

    assert_eq!(second.wait_exit().code(), Some(2));
    assert_eq!(second.logged("restore it on each"), 1);

    // It does not take over while the other one is down, until it has started without the list.
    drop(first);
    let alone = format!("m1={}", cluster.peer_url(1));
    let all = cluster.initial_cluster();
    let address = cluster.endpoint(1).replace("http://", "");
    for (list, serves) in [(&all, false), (&alone, true), (&all, true)] {
        let server = Server::run(cluster.command_for(1, list), address.parse().unwrap());
        let is_ready = server.wait_for_log("ready to serve client requests");
        assert_eq!(is_ready, serves, "{}", server.log());
    }
}

#[test]
fn scripts_for_etcdctl_can_read_the_member_commands() {
    let mut cluster = RaftCluster::new(1, &[]);
    cluster.start_all();
    assert!(
        cluster
            .server(0)
            .wait_for_log("ready to serve client requests")
    );
    let shell = |script: &str| {
        let mut command = support::clean("sh");
        command.args(["-ec", script, support::KVTOOL]);
        let output = command
            .env("KVTOOL_ENDPOINTS", cluster.endpoint(0))
            .output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };

    let (peer, client) = (cluster.peer_url(0), cluster.endpoint(0));
    let line = format!(" started, m0, {peer}, {client}, false\n");
    support::wait::block_until("the member's line", || {
        shell(r#""$0" member list -w simple | cut -d, -f2-"#) == line
    });

    let joined = shell(
        r#"eval "$("$0" member add 'a$b' --learner --peer-urls http://127.0.0.1:1 | grep ^ETCD_)"
        echo $ETCD_NAME $ETCD_INITIAL_ADVERTISE_PEER_URLS $ETCD_INITIAL_CLUSTER_STATE
        echo $ETCD_INITIAL_CLUSTER | tr , '\n' | sort"#,
    );
    let expected = format!("a$b http://127.0.0.1:1 existing\na$b=http://127.0.0.1:1\nm0={peer}\n");
    assert_eq!(joined, expected);
}
