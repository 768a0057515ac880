//! Rolling upgrades from each release under load, with the checks of the fault tests.
//!
//! The releases must be on the `PATH` as `kvtool-COMMIT`. `tests/released/build` builds them.

mod tenants;

use crate::storage::compression::{kvtool, write_pods};
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::drill::{Deployment, Drill};
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Server, free_port, version_of};
use crate::support::{self, needs, skip};
use kvtool::error::Error;
use kvtool::mvcc::keyspace::Layout;
use kvtool::mvcc::{Instance, Options};
use kvtool::pb::etcdserverpb::RangeRequest;
use kvtool::store::{Batch, BatchId, Op, Store, fdb};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

const FIRST_RELEASE: &str = "6bc1a0a";
const SECOND_RELEASE: &str = "6b4aa21";
const THIRD_RELEASE: &str = "6e229727";
const FOURTH_RELEASE: &str = "6e578f9e";
const FIFTH_RELEASE: &str = "cf98221e";
const SIXTH_RELEASE: &str = "c5c5efa0";
const SEVENTH_RELEASE: &str = "2305fb2b";
const LAST_RELEASE: &str = "2cff8151";
const SERVERS: usize = 3;
const INSTANCE: &str = "upgraded";

fn current() -> &'static Path {
    Path::new(support::KVTOOL)
}

/// Returns the binary of `release`, or `None` if the test is skipped.
fn released(test: &str, release: &str) -> Option<PathBuf> {
    needs("slow build");
    let program = PathBuf::from(format!("kvtool-{release}"));
    if version_of(&program, "--version").is_none() {
        skip(test, &format!("{} is not on the PATH", program.display()));
        return None;
    }
    Some(program)
}

/// Servers that can be restarted with another binary.
trait Upgradable: Deployment {
    /// Stops a server cleanly, and starts `program` in its place.
    fn restart(&mut self, number: usize, program: &Path);

    /// Checks what the load does not, after a server was restarted with `program`.
    async fn check(&self, _number: usize, _program: &Path) {}
}

/// Upgrades every server, takes all of them back to the release, and upgrades one again.
async fn upgrade(mut drill: Drill<impl Upgradable>, released: &Path) {
    drill.resume().await;
    let all_to = |program| (0..SERVERS).map(move |number| (number, program));
    let restarts = all_to(current()).chain(all_to(released));
    for (number, program) in restarts.chain([(0, current())]) {
        // This lets the load run on each mix of versions.
        drill.should_continue().await;
        drill.site.restart(number, program);
        drill.resume().await;
        drill.site.check(number, program).await;
    }
    drill.end().await;
}

struct Members(RaftCluster);

impl Members {
    fn start(&mut self, number: usize, program: &Path) {
        let mut command = Command::new(program);
        command.args(self.0.command(number).get_args());
        self.0.start_as(number, command);
    }
}

impl Deployment for Members {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        self.0.client(number).await
    }

    fn logged(&mut self, text: &str) -> usize {
        (0..SERVERS)
            .map(|number| self.0.server(number).logged(text))
            .sum()
    }
}

impl Upgradable for Members {
    fn restart(&mut self, number: usize, program: &Path) {
        assert!(self.0.server(number).terminate().success());
        self.start(number, program);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_are_upgraded_from_the_first_release() {
    upgrade_members(FIRST_RELEASE, &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_are_upgraded_from_the_second_release() {
    upgrade_members(SECOND_RELEASE, &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_are_upgraded_from_the_third_release() {
    upgrade_members(THIRD_RELEASE, &[]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn managed_members_are_upgraded_from_the_fourth_release() {
    upgrade_members(FOURTH_RELEASE, &["--cluster-size=3"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn managed_members_are_upgraded_from_the_fifth_release() {
    upgrade_members(FIFTH_RELEASE, &["--cluster-size=3"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn managed_members_are_upgraded_from_the_sixth_release() {
    upgrade_members(SIXTH_RELEASE, &["--cluster-size=3"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn managed_members_are_upgraded_from_the_seventh_release() {
    upgrade_members(SEVENTH_RELEASE, &["--cluster-size=3"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn managed_members_are_upgraded_from_the_last_release() {
    upgrade_members(LAST_RELEASE, &["--cluster-size=3"]).await;
}

async fn upgrade_members(release: &str, flags: &[&str]) {
    const TEST: &str = "rolling upgrade of three members";
    let Some(released) = &released(TEST, release) else {
        return;
    };
    let start = async {
        let mut members = Members(RaftCluster::new(SERVERS, flags));
        (0..SERVERS).for_each(|number| members.start(number, released));
        Some(members)
    };
    let drill = Drill::begin(TEST, start).await;
    upgrade(drill.expect("it can always be made"), released).await;
}

/// Servers on one FoundationDB cluster.
struct Servers {
    // Declared first so that the servers are dropped before the cluster.
    servers: Vec<Server>,
    cluster: Cluster,
}

/// Starts a server on FoundationDB without waiting for it.
fn serve(cluster: &Cluster, program: &Path, port: u16) -> Server {
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let mut command = Command::new(program);
    command.args(["serve", "--store=fdb", "--instance", INSTANCE]);
    command.arg(format!("--name={port}"));
    command.arg(format!("--listen-client-urls=http://{address}"));
    command.arg("--fdb-cluster-file").arg(cluster.file());
    Server::run(command, address)
}

fn ready(server: Server) -> Server {
    assert!(server.wait_for_log("ready to serve client requests"));
    server
}

impl Deployment for Servers {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        let client = Client::connect(&self.servers[number].endpoint()).await;
        client.expect("connects")
    }

    fn logged(&mut self, text: &str) -> usize {
        self.servers.iter().map(|server| server.logged(text)).sum()
    }
}

impl Upgradable for Servers {
    fn restart(&mut self, number: usize, program: &Path) {
        let server = &mut self.servers[number];
        assert!(server.terminate().success());
        *server = ready(serve(&self.cluster, program, server.port()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_first_release() {
    upgrade_servers(FIRST_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_second_release() {
    upgrade_servers(SECOND_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_third_release() {
    upgrade_servers(THIRD_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_fourth_release() {
    upgrade_servers(FOURTH_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_fifth_release() {
    upgrade_servers(FIFTH_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_sixth_release() {
    upgrade_servers(SIXTH_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_seventh_release() {
    upgrade_servers(SEVENTH_RELEASE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_last_release() {
    upgrade_servers(LAST_RELEASE).await;
}

async fn upgrade_servers(release: &str) {
    const TEST: &str = "rolling upgrade on FoundationDB";
    let Some(released) = &released(TEST, release) else {
        return;
    };
    let start = async {
        let cluster = Cluster::own(TEST)?;
        let start = |_| ready(serve(&cluster, released, free_port()));
        let servers = (0..SERVERS).map(start).collect();
        Some(Servers { servers, cluster })
    };
    if let Some(drill) = Drill::begin(TEST, start).await {
        upgrade(drill, released).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_server_delays_a_new_format_or_is_stopped_by_it() {
    const TEST: &str = "format fence on FoundationDB";
    let Some(released) = &released(TEST, FIRST_RELEASE) else {
        return;
    };
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let mut old = ready(serve(&cluster, released, free_port()));
    let mut client = Client::connect(&old.endpoint()).await.expect("connects").kv;
    let put = put_request("key", "");
    let range = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let options = fdb::Options {
        cluster_file: Some(cluster.file()),
        ..fdb::Options::default()
    };
    let store = Store::Fdb(fdb::Fdb::open(&options).await.unwrap());
    let opened = Instance::open(store.clone(), INSTANCE, Options::default()).await;
    let instance = opened.unwrap();
    let refused = instance.upgrade_format().await;
    assert!(
        matches!(refused, Err(Error::OlderServer { .. })),
        "{refused:?}"
    );
    let header = client.put(put.clone()).await.unwrap().into_inner().header;

    // A server that was frozen for long enough has lost its record.
    let layout = Layout::new(store.instance_prefix(INSTANCE).await.unwrap());
    let forget = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![Op::Clear(layout.peer(header.unwrap().member_id))],
    };
    store.apply(forget).await.unwrap();
    instance.upgrade_format().await.unwrap();
    assert!(client.range(range.clone()).await.is_err());
    assert!(client.put(put).await.is_err());
    assert!(!old.wait_exit().success());
    let mut again = serve(&cluster, released, free_port());
    assert!(!again.wait_exit().success() && again.log().contains("format 4"));
    assert_eq!(instance.range(range).await.unwrap().kvs[0].version, 1);
    instance.close().await;
    store.close().await.unwrap();
}

/// Upgrades all servers, and checks that the command refuses until the last one has been upgraded.
fn enable_compression(site: &mut impl Upgradable, endpoint: &str) {
    (0..SERVERS - 1).for_each(|number| site.restart(number, current()));
    let enable = ["enable-compression", "--yes"];
    assert!(kvtool(endpoint, &enable, 4).contains("older kvtool"));
    assert_eq!(write_pods(endpoint, "before/"), (false, 1));
    site.restart(SERVERS - 1, current());
    assert_eq!(write_pods(endpoint, "upgraded/"), (false, 1));
    kvtool(endpoint, &enable, 0);
    assert_eq!(write_pods(endpoint, "after/"), (true, 6));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compression_waits_for_the_last_server_and_then_keeps_the_release_out() {
    const TEST: &str = "compression after an upgrade";
    let Some(released) = &released(TEST, FOURTH_RELEASE) else {
        return;
    };
    let mut members = Members(RaftCluster::new(SERVERS, &["--cluster-size=3"]));
    (0..SERVERS).for_each(|number| members.start(number, released));
    (0..SERVERS).for_each(|it| assert!(members.0.server(it).wait_for_log("ready to serve")));
    let endpoint = members.0.endpoint(0);
    enable_compression(&mut members, &endpoint);
    assert!(members.0.server(1).terminate().success());
    let mut command = Command::new(released);
    let output = command
        .args(members.0.command(1).get_args())
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("format 6"));
    members.start(1, current());
    assert!(members.0.server(1).wait_for_log("ready to serve"));
    assert_eq!(write_pods(&members.0.endpoint(1), "again/"), (true, 6));

    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let servers = (0..SERVERS).map(|_| ready(serve(&cluster, released, free_port())));
    let servers = Vec::from_iter(servers);
    let (endpoint, mut site) = (servers[0].endpoint(), Servers { servers, cluster });
    enable_compression(&mut site, &endpoint);
    let mut old = serve(&site.cluster, released, free_port());
    assert!(!old.wait_exit().success() && old.log().contains("format 6"));
}
