//! Adds a learner behind a relay that keeps breaking the connection of its snapshot.
#![allow(clippy::unwrap_used)]

use crate::support::keyspace::put;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::MemberAddRequest;
use std::time::Duration;
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};

/// A connection carries one page of a snapshot, but not two.
const CONNECTION_BYTES: u64 = 1_600_000;
const VALUE_BYTES: usize = 100_000;
/// These values fill more pages than the leader makes attempts without progress.
const VALUES: usize = 380;
const FRUITLESS_ATTEMPTS_MAX: usize = 30;

async fn relay(listener: TcpListener, target: String) {
    loop {
        let (near, _) = listener.accept().await.unwrap();
        if let Ok(far) = TcpStream::connect(&target).await {
            tokio::spawn(relay_until_limit(near, far));
        }
    }
}

async fn relay_until_limit(mut near: TcpStream, mut far: TcpStream) {
    let (from_near, mut to_near) = near.split();
    let (mut from_far, mut to_far) = far.split();
    let forward = async {
        let _ = copy(&mut from_near.take(CONNECTION_BYTES), &mut to_far).await;
        // The receiver gets time to read what has arrived.
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    tokio::select! {
        () = forward => {}
        _ = copy(&mut from_far, &mut to_near) => {}
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_is_resumed_for_as_long_as_it_makes_progress() {
    let mut cluster = RaftCluster::new(2, &[]);
    let first = format!("m0={}", cluster.peer_url(0));
    cluster.start_as(0, cluster.command_for(0, &first));
    assert!(cluster.server(0).wait_for_log("ready to serve"));

    let mut client = cluster.client(0).await;
    let mut random = Random::new(1);
    let value = Vec::from_iter((0..VALUE_BYTES).map(|_| random.next() as u8));
    for number in 0..VALUES {
        put(&client, format!("key{number}"), value.clone()).await;
    }

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let relay_url = format!("http://{}", listener.local_addr().unwrap());
    let target = cluster.peer_url(1).trim_start_matches("http://").to_owned();
    tokio::spawn(relay(listener, target));

    let add = MemberAddRequest {
        peer_ur_ls: vec![relay_url.clone()],
        is_learner: true,
    };
    client.cluster.member_add(add).await.unwrap();
    let mut command = cluster.command_for(1, &format!("{first},m1={relay_url}"));
    command.arg("--initial-cluster-state=existing");
    cluster.start_as(1, command);

    // Each attempt has its own time limit, because the whole transfer takes most of a minute.
    let leader = cluster.server(0);
    let has_arrived = || leader.logged("sent snapshot to member") > 0;
    let failures = || leader.logged("failed to send snapshot");
    while !has_arrived() {
        let earlier = failures();
        eventually("an attempt ends", async || {
            has_arrived() || failures() > earlier
        })
        .await;
        assert_eq!(leader.logged("sending snapshot to"), 1);
    }
    assert!(failures() > FRUITLESS_ATTEMPTS_MAX, "{}", failures());
}
