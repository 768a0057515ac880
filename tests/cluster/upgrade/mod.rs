//! Rolling upgrades from the last release under load, with the checks of the fault tests.
//!
//! The release must be on the `PATH` as `kvtool-COMMIT`. `tests/released/build` builds it.

mod tenants;

use crate::storage::compression::write_pods;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::drill::{Deployment, Drill};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Server, free_port, version_of};
use crate::support::{self, needs, skip};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The commit of 0.8.0.
const LAST_RELEASE: &str = "e86da0c5";
const SERVERS: usize = 3;
const INSTANCE: &str = "upgraded";

fn current() -> &'static Path {
    Path::new(support::KVTOOL)
}

/// Returns the binary of the last release, or `None` if the test is skipped.
fn released(test: &str) -> Option<PathBuf> {
    needs("slow build");
    let program = PathBuf::from(format!("kvtool-{LAST_RELEASE}"));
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
async fn managed_members_are_upgraded_from_the_last_release() {
    const TEST: &str = "rolling upgrade of three members";
    let Some(released) = &released(TEST) else {
        return;
    };
    let start = async {
        let mut members = Members(RaftCluster::new(SERVERS, &["--cluster-size=3"]));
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
async fn foundationdb_servers_are_upgraded_from_the_last_release() {
    const TEST: &str = "rolling upgrade on FoundationDB";
    let Some(released) = &released(TEST) else {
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

/// With `--compress-values=false`, the release creates a keyspace in an older format.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn release_keeps_serving_when_an_upgraded_member_raises_the_format() {
    let Some(released) = &released("an older format during an upgrade") else {
        return;
    };
    let flags = ["--cluster-size=3", "--compress-values=false"];
    let mut members = Members(RaftCluster::new(SERVERS, &flags));
    (0..SERVERS).for_each(|number| members.start(number, released));
    for number in 0..SERVERS {
        assert!(members.0.server(number).wait_for_log("ready to serve"));
    }
    assert_eq!(write_pods(&members.0.endpoint(1), "before/"), (false, 1));

    for (program, step) in [(current(), "upgraded"), (released, "rolled-back")] {
        members.restart(0, program);
        assert!(members.0.server(0).wait_for_log("ready to serve"));
        for number in 0..SERVERS {
            let prefix = format!("{step}-{number}/");
            assert_eq!(write_pods(&members.0.endpoint(number), &prefix), (true, 1));
        }
    }
}
