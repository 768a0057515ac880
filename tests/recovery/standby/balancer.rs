//! The commands reach a standby whose members share the URL of a TCP load balancer.

use super::{Node, command, put, report};
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::eventually;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

/// Passes each connection to the next of the `endpoints`, and returns the URL to connect to.
async fn balance(endpoints: Vec<String>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        for endpoint in endpoints.into_iter().cycle() {
            let (mut client, _) = listener.accept().await.unwrap();
            tokio::spawn(async move {
                let mut member = TcpStream::connect(endpoint.trim_start_matches("http://")).await?;
                copy_bidirectional(&mut client, &mut member).await
            });
        }
    });
    url
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_members_are_checked_and_promoted_through_a_tcp_balancer() {
    let source = Node::source().await;
    let last = put(&source.client, "a", 0).await.unwrap();
    let mut cluster = RaftCluster::new(3, &["--follow", &source.url()]);
    let endpoints = Vec::from_iter((0..3).map(|number| cluster.endpoint(number)));
    let balancer = balance(endpoints.clone()).await;
    for number in 0..3 {
        let mut member = cluster.command(number);
        member.args(["--advertise-client-urls", &balancer]);
        cluster.start_as(number, member);
    }

    // A member's own address is enough to find the others through the balancer.
    for url in [&balancer, &endpoints[0]] {
        let is_ready = async || {
            let output = command("promote", url, &["--dry-run"]).output().unwrap();
            output.status.success() && report(output)["warnings"] == serde_json::json!([])
        };
        eventually("a dry run without warnings", is_ready).await;
    }

    let promoted = report(command("promote", &balancer, &[]).output().unwrap());
    assert_eq!(promoted["revision"], last);
    let written = put(&cluster.client(0).await, "b", 0).await;
    assert_eq!(written.unwrap(), last + 1);
}
