//! Stops the leader of three members, and checks that the others are served meanwhile.
#![allow(clippy::unwrap_used)]

use crate::support::client::get;
use crate::support::keyspace::put;
use crate::support::raft_cluster::RaftCluster;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::RangeRequest;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;
use tokio::io::copy_bidirectional;
use tokio::net::TcpListener;

/// Begins a request and withholds its body. Returns once the server waits for that body.
fn begin_endless_request(port: u16) -> TcpStream {
    let mut connection = TcpStream::connect(("127.0.0.1", port)).unwrap();
    let head = "POST /v3/kv/put HTTP/1.1\r\nhost: localhost\r\ncontent-length: 100\r\n\
                expect: 100-continue\r\n\r\n";
    connection.write_all(head.as_bytes()).unwrap();

    let mut status = [0; 12];
    connection.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 100");
    connection
}

#[tokio::test]
async fn leader_hands_over_before_it_waits_for_its_clients() {
    // A long timeout keeps a busy machine from causing an election.
    let mut cluster = RaftCluster::new(3, &["--election-timeout=3000"]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1, 2]).await;
    let follower = cluster.client((leader + 1) % 3).await;
    let revision = put(&follower, "key", "before").await;

    let server = cluster.server(leader);
    let _request = begin_endless_request(server.port());
    assert!(server.terminate().success());

    let log = server.log();
    let (before_end, _) = log.split_once("shutdown grace period expired").expect(&log);
    assert!(
        before_end.contains("about to stop or pause; transferring leadership"),
        "{log}"
    );
    assert_eq!(put(&follower, "key", "after").await, revision + 1);
}

/// Starts a relay to a peer URL, and returns its URL. A connection for forwarded writes takes two
/// seconds to open, as it might between distant members.
async fn relay_with_slow_forwarding(peer_url: &str) -> String {
    let target = peer_url.trim_start_matches("http://").to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());

    tokio::spawn(async move {
        while let Ok((connection, _)) = listener.accept().await {
            tokio::spawn(relay(connection, target.clone()));
        }
    });
    url
}

async fn relay(mut near: tokio::net::TcpStream, target: String) -> std::io::Result<()> {
    let mut far = tokio::net::TcpStream::connect(target).await?;

    // Forwarding begins with an HTTP/1 request, and all other traffic is gRPC.
    let mut method = [0; 3];
    near.peek(&mut method).await?;
    if &method == b"GET" {
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    copy_bidirectional(&mut near, &mut far).await.map(drop)
}

/// Returns how many forwarded writes a server has received.
async fn received(port: u16) -> u64 {
    let metrics = get(port, "/metrics").await;
    let mut lines = metrics.lines();
    let count = lines.find_map(|line| line.strip_prefix("kvtool_taken_requests_total "));
    count.unwrap().parse().unwrap()
}

/// A member that committed the write itself would conflict with the successor.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn write_waits_for_the_connection_to_the_successor() {
    let mut cluster = RaftCluster::new(3, &["--election-timeout=5000"]);
    let mut urls = Vec::new();
    for number in 0..3 {
        urls.push(relay_with_slow_forwarding(cluster.peer_url(number)).await);
    }
    let members = format!("m0={},m1={},m2={}", urls[0], urls[1], urls[2]);
    for (number, url) in urls.iter().enumerate() {
        let mut command = cluster.command_for(number, &members);
        command.args(["--initial-advertise-peer-urls", url]);
        cluster.start_as(number, command);
    }
    for number in 0..3 {
        assert!(cluster.server(number).wait_for_log("ready to serve"));
    }

    let leader = cluster.leader(&[0, 1, 2]).await;
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    let port = cluster.server(leader).port();
    for number in others {
        let client = cluster.client(number).await;
        let earlier = received(port).await;
        eventually("the follower forwards its writes", async || {
            put(&client, "key", "").await;
            received(port).await > earlier
        })
        .await;
    }

    cluster.server(leader).signal("TERM");
    let successor = cluster.leader(&others).await;
    let follower = others.into_iter().find(|number| *number != successor);
    let client = cluster.client(follower.unwrap()).await;

    // This read returns only once the follower knows the successor.
    let read = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    client.kv.clone().range(read).await.unwrap();
    put(&client, "key", "value").await;

    assert_eq!(received(cluster.server(successor).port()).await, 1);
}
