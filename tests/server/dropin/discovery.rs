//! Tests of bootstrapping through an etcd discovery service.

use super::{READY, Server, etcd};
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Etcd, Program, Server as Registry, free_port};
use crate::support::skip;
use kvtool::pb::etcdserverpb::MemberListRequest;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

const WAITS: &str = "waiting for other members to register";

/// A member that bootstraps through discovery.
struct Member {
    name: &'static str,
    directory: TempDir,
    clients: u16,
    peers: u16,
}

impl Member {
    fn new(name: &'static str) -> Self {
        Self {
            name,
            directory: TempDir::new().unwrap(),
            clients: free_port(),
            peers: free_port(),
        }
    }

    fn command(&self, registry: &Registry) -> Command {
        let Self { name, .. } = self;
        let url = |port| format!("http://127.0.0.1:{port}");
        let (clients, peers) = (url(self.clients), url(self.peers));
        let mut command = etcd(self.directory.path());
        command.args([
            format!("--name={name}"),
            format!("--listen-client-urls={clients}"),
            format!("--advertise-client-urls={clients}"),
            format!("--listen-peer-urls={peers}"),
            format!("--initial-advertise-peer-urls={peers}"),
            "--discovery-token=t".to_owned(),
            format!("--discovery-endpoints={}", registry.endpoint()),
        ]);
        command
    }

    async fn client(&self) -> Client {
        let endpoint = format!("http://127.0.0.1:{}", self.clients);
        Client::connect(&endpoint).await.unwrap()
    }
}

/// Runs a member whose discovery fails, and returns its exit code and stderr.
fn refusal(command: &mut Command) -> (Option<i32>, String) {
    let output = command.output().unwrap();
    (
        output.status.code(),
        String::from_utf8(output.stderr).unwrap(),
    )
}

async fn find_each_other(program: &Program, data_dir: &Path) {
    let mut registry = Registry::start(program, data_dir, &[]);
    let [a, b, c, late] = ["a", "b", "c", "late"].map(Member::new);

    let (code, output) = refusal(&mut a.command(&registry));
    assert_eq!(code, Some(1), "{output}");
    assert!(output.contains("size key not found"), "{output}");
    let size = put_request("/_etcd/registry/t/_config/size", "3");
    let mut keys = Client::connect(&registry.endpoint()).await.unwrap();
    keys.kv.put(size).await.unwrap();

    // A member that is stopped while waiting keeps its registration.
    let mut first = Server::spawn(a.command(&registry));
    first.wait_for_message(WAITS);
    assert_eq!(first.stop(), Some(0));
    // A member retries when the discovery service goes down.
    let mut first = Server::spawn(a.command(&registry));
    first.wait_for_message(WAITS);
    registry.kill();
    first.wait_for_message("discovery request failed; retrying");
    let mut registry = Registry::start_at(program, data_dir, registry.port(), &[]);
    let others = [&b, &c].map(|member| Server::spawn(member.command(&registry)));
    let mut servers = Vec::from_iter(std::iter::once(first).chain(others));
    for server in &mut servers {
        server.wait_for_message(READY);
    }
    let listed = c
        .client()
        .await
        .cluster
        .member_list(MemberListRequest::default())
        .await;
    let names = listed.unwrap().into_inner().members.into_iter();
    let names: BTreeSet<_> = names.map(|member| member.name).collect();
    assert_eq!(names, ["a", "b", "c"].map(str::to_owned).into());

    let (code, output) = refusal(&mut late.command(&registry));
    assert_eq!(code, Some(1), "{output}");
    assert!(output.contains("cluster is full"), "{output}");
    registry.kill();
    assert_eq!(servers.remove(0).stop(), Some(0));
    let mut again = Server::start(a.command(&registry));
    again.wait_for_message("skipping discovery: the data directory already belongs to a member");
    assert_eq!(again.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn members_find_each_other_through_a_kvtool() {
    let directory = TempDir::new().unwrap();
    find_each_other(&Program::Kvtool, &directory.path().join("data")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn members_find_each_other_through_an_etcd() {
    match Etcd::find() {
        Some(etcd) => {
            let directory = TempDir::new().unwrap();
            find_each_other(&Program::Etcd(etcd), &directory.path().join("data")).await;
        }
        None => skip("members_find_each_other_through_an_etcd", "no etcd"),
    }
}
