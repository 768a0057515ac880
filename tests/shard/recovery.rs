//! Lost and copied groups, missing masters, failed moves, interrupted restores and restarts.

use super::health::evidence;
use super::nodes::registered;
use super::toolkit::{assert_fails, kvtool};
use super::{Plane, call};
use crate::recovery::snapshots::run;
use crate::support;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::eventually;
use kvtool::client::sharded::ShardClient;
use serde_json::{Value, json};
use std::fs;
use std::process::Stdio;
use tempfile::TempDir;

const KEY: &str = "/v1/kv/k";

/// A master, and the directory for all servers.
struct Setup {
    plane: Plane,
    master: Server,
    directory: TempDir,
}

impl Setup {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
        Self {
            plane: Plane(master.endpoint()),
            master,
            directory,
        }
    }

    fn start(&self, name: &str, port: u16, flags: &[&str]) -> Server {
        let data_dir = self.directory.path().join(name);
        Server::start_at(&Program::Kvtool, &data_dir, port, flags)
    }

    fn start_node(&self, group: &str, port: u16) -> Server {
        let flags = ["--shard-group", group, "--shard-master", &self.plane.0];
        self.start(group, port, &flags)
    }

    async fn add_node(&self, group: &str) -> Server {
        let node = self.start_node(group, free_port());
        registered(&self.plane, group, 1).await;
        node
    }

    fn erase(&self, name: &str) {
        fs::remove_dir_all(self.directory.path().join(name)).unwrap();
    }
}

/// Returns what `kvtool dump` prints for the keyspace of a server.
fn dump(server: &Server, selection: &[&str]) -> String {
    let url = server.endpoint();
    let args = [&["dump", "--own-keyspace", "--endpoints", &url], selection].concat();
    let (done, output) = run(support::KVTOOL, &args);
    assert!(done, "{output}");
    output
}

async fn cluster(server: &Server) -> Value {
    serde_json::from_str(&call(server, "GET", "/v1/cluster", "").await.1).unwrap()
}

#[tokio::test]
async fn group_without_its_data_is_unhealthy_and_its_error_is_the_fix() {
    let setup = Setup::new();
    let mut node = setup.add_node("a").await;
    let gateway = setup.plane.serve();
    assert_eq!(call(&gateway, "PUT", KEY, "v").await.0, 204);
    node.kill();
    setup.erase("a");
    let node = setup.start_node("a", node.port());
    let fix = format!(
        "`kvtool shard join a {} --force <connection flags>`",
        node.endpoint()
    );
    for server in [&gateway, &node] {
        eventually("the recovery", async || {
            let group = &cluster(server).await["groups"][0];
            assert_eq!(group["healthy"], false);
            group["error"].as_str().unwrap().contains(&fix)
        })
        .await;
        let (status, text) = call(server, "GET", KEY, "").await;
        assert!(status == 503 && text.contains(&fix), "{status} {text}");
    }
    assert!(setup.plane.done(&["list"]).contains(&fix));

    setup
        .plane
        .done(&["join", "a", &node.endpoint(), "--force"]);
    assert_eq!(call(&gateway, "PUT", KEY, "new").await.0, 204);
    assert_eq!(cluster(&gateway).await["groups"][0]["healthy"], true);
    assert!(setup.plane.changed(&["list"])["problems"].is_null());
}

#[tokio::test]
async fn nodes_and_gateways_start_without_the_master() {
    let mut setup = Setup::new();
    let mut a = setup.add_node("a").await;
    let _b = setup.add_node("b").await;
    let id = setup.plane.changed(&["split", "m"])["partitions"][1]["id"].to_string();
    setup.plane.done(&["move", &id, "b"]);
    assert_eq!(call(&a, "PUT", KEY, "v").await.0, 204);
    // Only a configuration that the node has seen can outlast the master.
    eventually("the recovery", async || {
        dump(&a, &["kvtool/shard/last-configuration"]).contains(r#"\"group\":\"b\""#)
    })
    .await;
    setup.master.kill();
    a.kill();

    let a = setup.start_node("a", a.port());
    assert_eq!(call(&a, "POST", KEY, "w").await.0, 204);
    assert_eq!(call(&a, "GET", KEY, "").await, (200, "vw".to_owned()));
    assert_eq!(call(&a, "GET", "/v1/kv/z", "").await.0, 421);
    let gateway = setup.plane.serve();
    assert_eq!(call(&gateway, "GET", "/health", "").await.0, 503);

    // The node gives up its copy once the master has a later configuration.
    setup.master = setup.start("master", setup.master.port(), &[]);
    eventually("a healthy gateway", async || {
        call(&gateway, "GET", "/health", "").await.0 == 200
    })
    .await;
    setup.plane.done(&["move", "1", "b"]);
    eventually("a redirect", async || {
        call(&a, "GET", KEY, "").await.0 == 421
    })
    .await;
    assert_eq!(call(&gateway, "GET", KEY, "").await, (200, "vw".to_owned()));

    setup.master.kill();
    setup.erase("master");
    setup.master = setup.start("master", setup.master.port(), &[]);
    eventually("the recovery", async || {
        let (status, text) = call(&gateway, "GET", "/health", "").await;
        status == 503 && text.contains("has lost the configuration")
    })
    .await;
}

#[tokio::test]
async fn restarted_nodes_keep_the_decisions_of_an_operator() {
    let setup = Setup::new();
    let mut a = setup.add_node("a").await;
    let mut b = setup.add_node("b").await;
    let alias = format!("http://localhost:{}", a.port());
    setup.plane.done(&["join", "a", &alias]);
    let decided = setup.plane.changed(&["leave", "b"]);
    a.kill();
    b.kill();
    setup.erase("b");

    let mut a = setup.start_node("a", a.port());
    let b = setup.start_node("b", b.port());
    assert!(a.wait_for_log("is registered"), "{}", a.log());
    assert!(b.wait_for_log("group b has left"), "{}", b.log());
    assert_eq!(setup.plane.changed(&["list"])["groups"], decided["groups"]);

    // A node with a new address might be a copy, so it names the command that confirms it.
    a.kill();
    let a = setup.start_node("a", free_port());
    let fix = format!("`kvtool shard join a {} <connection flags>`", a.endpoint());
    eventually("the node's decision", async || {
        let (status, text) = call(&a, "GET", KEY, "").await;
        status == 503 && text.contains(&fix)
    })
    .await;
    assert_eq!(setup.plane.changed(&["list"])["groups"], decided["groups"]);
    setup.plane.done(&["join", "a", &a.endpoint()]);
    eventually("a write", async || call(&a, "PUT", KEY, "v").await.0 == 204).await;

    // An operator can bring a group back.
    let joined = setup.plane.changed(&["join", "b", &b.endpoint()]);
    let expected = json!({"a": [a.endpoint()], "b": [b.endpoint()]});
    assert_eq!(joined["groups"], expected);
}

#[tokio::test]
async fn move_to_a_full_group_is_rolled_back_and_its_copy_is_deleted() {
    let setup = Setup::new();
    let (plane, quota) = (&setup.plane, ["--quota-backend-bytes=3000000"]);
    let small = setup.start("b", free_port(), &quota);
    plane.done(&["join", "a", &plane.0]);
    plane.done(&["join", "b", &small.endpoint()]);
    let mut gateway = plane.serve();
    let value = || String::from_iter((0..60_000).map(|_| format!("{:x}", rand::random::<u64>())));
    for number in 0..16 {
        let path = format!("{KEY}{number}");
        assert_eq!(call(&gateway, "PUT", &path, &value()).await.0, 204);
    }
    gateway.kill();
    let (done, output) = plane.run(&["move", "1", "b"]);
    assert!(!done && output.contains("rolled back"), "{output}");
    assert!(output.contains("database space exceeded"), "{output}");
    plane.done(&["put", "k0", "written"]);
    assert_eq!(
        plane.changed(&["split", "m"])["partitions"][0]["group"],
        "a"
    );

    let data = ["--keys-only", "--prefix", "kvtool/shard/d/"];
    let copy = || dump(&small, &data).matches("kvtool/shard/d/k").count();
    assert!(copy() > 0);
    plane.done(&["resume"]);
    assert_eq!(copy(), 0);
}

#[tokio::test]
async fn interrupted_restore_is_listed_until_it_is_finished_or_canceled() {
    let setup = Setup::new();
    let (plane, port) = (&setup.plane, free_port());
    let mut group = setup.start("a", port, &[]);
    plane.done(&["join", "a", &group.endpoint()]);
    plane.done(&["put", "k", "saved"]);
    let file = setup.directory.path().join("one.snapshot");
    let file = file.to_str().unwrap();
    plane.done(&["snapshot", "1", file]);
    let gateway = plane.serve();
    let ends: [(&[&str], &str); 2] = [(&["cancel"], "later\n"), (&["restore", file], "saved\n")];
    for (end, value) in ends {
        plane.done(&["put", "k", "later"]);
        group.kill();
        let mut restore = support::kvtool();
        restore.args(["shard", "restore", file, "--endpoints", &plane.0]);
        let mut restore = restore.stderr(Stdio::null()).spawn().unwrap();
        eventually("the restore", async || {
            cluster(&gateway).await["restores"][0]["file"] == file
        })
        .await;
        restore.kill().unwrap();
        restore.wait().unwrap();
        group = setup.start("a", port, &[]);

        let listed = plane.done(&["list"]);
        assert!(
            listed.contains("unfinished: restoring partition 1"),
            "{listed}"
        );
        let (done, output) = plane.run(&["snapshot", "1", &format!("{file}.mixed")]);
        assert!(!done && output.contains("it is unfinished"), "{output}");
        let check = || kvtool(&["status", "--all-groups", "--check", "--endpoints", &plane.0]);
        assert_fails(&check(), 3, "is unfinished");
        assert!(evidence(plane, "shard-change").contains("is unfinished"));
        assert_eq!(plane.changed(&["resume"])["restores"][0]["file"], file);
        plane.done(end);
        assert!(check().status.success());
        assert!(plane.changed(&["list"])["restores"].is_null());
        assert_eq!(plane.done(&["get", "k"]), value);
    }
}

#[tokio::test]
async fn copy_of_a_serving_group_stops_and_says_why() {
    let setup = Setup::new();
    let mut node = setup.add_node("a").await;
    assert_eq!(call(&node, "PUT", KEY, "v").await.0, 204);
    node.kill();
    let path = |name: &str| setup.directory.path().join(name).display().to_string();
    assert!(run("cp", &["-r", &path("a"), &path("copy")]).0);
    let node = setup.start_node("a", node.port());
    assert!(node.wait_for_log("is registered"), "{}", node.log());

    let flags = ["--shard-group", "a", "--shard-master", &setup.plane.0];
    let copy = setup.start("copy", free_port(), &flags);
    eventually("the copy's decision", async || {
        copy.log().contains("is a copy") || copy.log().contains("is registered")
    })
    .await;

    let groups = &setup.plane.changed(&["list"])["groups"];
    assert_eq!(*groups, json!({"a": [node.endpoint()]}));
    let (status, text) = call(&copy, "PUT", KEY, "lost").await;
    assert!(
        status == 503 && text.contains("is a copy"),
        "{status} {text}"
    );
    assert_eq!(call(&node, "GET", KEY, "").await, (200, "v".to_owned()));
}

#[tokio::test]
async fn promoted_standby_joins_while_its_fenced_source_runs() {
    let setup = Setup::new();
    let plane = &setup.plane;
    let source = setup.start("source", free_port(), &[]);
    plane.done(&["join", "a", &source.endpoint()]);
    let old_copy = setup.directory.path().join("old").display().to_string();
    let migrate = [
        "migrate",
        "--own-keyspace",
        "--data-dir",
        &old_copy,
        "--endpoints",
    ];
    assert!(
        kvtool(&[&migrate[..], &[&source.endpoint()]].concat())
            .status
            .success()
    );
    let old_copy = setup.start("old", free_port(), &[]);
    plane.done(&["put", "k", "old"]);
    let standby = setup.start("standby", free_port(), &["--follow", &source.endpoint()]);
    let url = standby.endpoint();

    let on_standby = |command: &[&str]| {
        let output = kvtool(&[command, &["--endpoints", &url]].concat());
        assert!(output.status.success(), "{output:?}");
    };

    // A join before the promotion changes nothing.
    on_standby(&["status", "--wait=30s"]);
    assert!(!plane.run(&["join", "a", &url, "--force"]).0);
    assert_eq!(
        plane.changed(&["list"])["groups"]["a"][0],
        source.endpoint()
    );

    on_standby(&["promote"]);
    let (done, output) = plane.run(&["join", "a", &old_copy.endpoint()]);
    assert!(!done && output.contains("is a copy"), "{output}");
    plane.done(&["join", "a", &url]);
    plane.done(&["append", "k", ", new"]);
    assert_eq!(plane.done(&["get", "k"]), "old, new\n");
}

#[tokio::test]
async fn group_that_leaves_spares_its_successor_at_the_same_url() {
    let setup = Setup::new();
    let plane = &setup.plane;
    let _a = setup.add_node("a").await;
    let mut b = setup.add_node("b").await;
    b.kill();
    let c = setup.start("c", b.port(), &[]);
    plane.done(&["join", "c", &c.endpoint()]);
    plane.done(&["put", "k", "v"]);
    plane.done(&["move", "1", "c"]);

    plane.done(&["leave", "b"]);
    assert_eq!(plane.done(&["get", "k"]), "v\n");
}

#[tokio::test]
async fn group_is_not_taken_for_an_empty_master() {
    let setup = Setup::new();
    let a = setup.add_node("a").await;
    let b = setup.start("b", free_port(), &[]);

    let mistaken = Plane(a.endpoint());
    let commands: [&[&str]; 3] = [
        &["list"],
        &["rebuild", &a.endpoint()],
        &["join", "b", &b.endpoint()],
    ];
    for command in commands {
        let (done, output) = mistaken.run(command);
        assert!(!done && output.contains("it is group a"), "{output}");
    }
    assert!(!dump(&a, &[]).contains("kvtool/shard/configuration"));
    setup.plane.done(&["join", "b", &b.endpoint()]);
}

#[tokio::test]
async fn emptied_master_founds_no_service_and_is_rebuilt() {
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let plane = Plane(format!("http://127.0.0.1:{port}"));
    let start = |group: &str, port: u16, flags: &[&str]| {
        Server::start_at(&Program::Kvtool, &directory.path().join(group), port, flags)
    };
    let a_flags = ["--shard-group", "a", "--shard-master", &plane.0];
    let b_flags = ["--shard-group", "b", "--shard-master", &plane.0];
    let mut a = start("a", port, &a_flags);
    registered(&plane, "a", 1).await;
    let b = start("b", free_port(), &b_flags);
    registered(&plane, "b", 1).await;
    let id = plane.changed(&["split", "m"])["partitions"][1]["id"].to_string();
    let before = plane.changed(&["move", &id, "b"]);
    assert_eq!(call(&b, "PUT", "/v1/kv/z", "v").await.0, 204);

    // The node's flags are added later, so that the test does not race with its wait.
    a.kill();
    fs::remove_dir_all(directory.path().join("a")).unwrap();
    let mut a = start("a", port, &[]);
    assert!(b.wait_for_log("lost the configuration"), "{}", b.log());
    a.kill();
    let a = start("a", port, &a_flags);
    let (status, text) = call(&a, "GET", "/v1/kv/z", "").await;
    assert!(status == 503 && text.contains("shard rebuild"), "{text}");
    assert_eq!(call(&b, "GET", "/v1/kv/z", "").await, (200, "v".to_owned()));

    let planned = plane.done(&["rebuild", "--dry-run"]);
    assert!(planned.contains("group a has lost its data"), "{planned}");
    assert!(!plane.run(&["list"]).0);
    let rebuilt = plane.changed(&["rebuild"]);
    assert_eq!(rebuilt["plane"], before["plane"]);
    assert_eq!(rebuilt["partitions"], before["partitions"]);
    assert_eq!(plane.done(&["get", "z"]), "v\n");

    plane.done(&["join", "a", &a.endpoint(), "--force"]);
    plane.done(&["put", "c", "new"]);
    let (done, output) = plane.run(&["rebuild"]);
    assert!(!done && output.contains("nothing to rebuild"), "{output}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_stays_with_its_service() {
    let own = Setup::new();
    let other = Setup::new();
    for setup in [&own, &other] {
        setup.plane.done(&["join", "a", &setup.plane.0]);
    }
    let mut gateway = own.plane.serve();
    let foreign = other.plane.serve();
    let spare = own.plane.serve();
    own.plane.done(&["put", "k", "own"]);

    let endpoints = [gateway.endpoint(), foreign.endpoint(), spare.endpoint()];
    let client = ShardClient::new(endpoints).unwrap();
    assert_eq!(client.get("k").await.unwrap().unwrap(), "own");
    gateway.kill();
    assert_eq!(client.get("k").await.unwrap().unwrap(), "own");
    client.put("k", "new").await.unwrap();
    assert_eq!(own.plane.done(&["get", "k"]), "new\n");
}

#[tokio::test]
async fn master_is_not_rebuilt_without_the_authentication_of_its_groups() {
    let mut setup = Setup::new();
    let group = setup.start("a", free_port(), &["--bcrypt-cost=4"]);
    let url = group.endpoint();
    setup.plane.done(&["join", "a", &url]);
    let mut client = support::client::Client::connect(&url).await.unwrap();
    client.enable_auth().await;

    setup.master.kill();
    setup.erase("master");
    setup.master = setup.start("master", setup.master.port(), &[]);
    let rebuild = ["rebuild", &url, "--user=root:secret"];
    let (done, output) = setup.plane.run(&rebuild);
    assert!(!done && output.contains("--without-auth"), "{output}");
    setup
        .plane
        .done(&[&rebuild[..], &["--without-auth"]].concat());
}
