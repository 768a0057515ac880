//! Tests that leases keep their remaining time across crashes and outages, whatever the wall clock
//! says.

use crate::cluster::fdb_faults::clock::Clock;
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::{self, leased_put};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Program, Server, free_port, test_store};
use crate::support::timers::shortened;
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::*;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::Sender;
use tonic::Streaming;

/// TTLs of the lease that must outlive the crash, and of those that must expire.
const LONG_SECONDS: i64 = 1000;
const SHORT_SECONDS: i64 = 3;

async fn grant(client: &mut Client, id: i64, ttl: i64) {
    let grant = LeaseGrantRequest { ttl, id };
    client.lease.lease_grant(grant).await.expect("grants");
    let put = leased_put(format!("leased/{id}"), "", id);
    client.kv.put(put).await.expect("puts");
}

/// Watches for deletions of the leased keys, from the first revision.
async fn watch(client: &Client) -> (Sender<WatchRequest>, Streaming<WatchResponse>) {
    let create = WatchCreateRequest {
        key: "leased/".into(),
        range_end: "leased0".into(),
        start_revision: 1,
        filters: vec![watch_create_request::FilterType::Noput as i32],
        ..WatchCreateRequest::default()
    };
    keyspace::watch(client, create).await
}

/// Waits for the deletion of a lease's key.
async fn expired(responses: &mut Streaming<WatchResponse>, id: i64) {
    let key = format!("leased/{id}");
    let deleted = async {
        loop {
            let response = responses
                .message()
                .await
                .expect("watches")
                .expect("watches");
            let keys = response.events.iter().filter_map(|event| event.kv.as_ref());
            if keys.into_iter().any(|kv| kv.key == key) {
                return;
            }
        }
    };
    let waited = tokio::time::timeout(TIMEOUT, deleted).await;
    waited.unwrap_or_else(|_| panic!("lease {id} does not expire"));
}

#[tokio::test]
async fn leases_keep_their_deadline_through_kill_9() {
    crate::support::repeat_on(&["fdb"]);
    let program = Program::subject();
    if matches!(program, Program::Etcd(_)) {
        return support::skip("crash lease", "etcd resets lease deadlines on restart");
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let port = free_port();
    let mut server = Server::start_at(&program, directory.path(), port, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    let granting = Instant::now();
    grant(&mut client, 1, LONG_SECONDS).await;
    // The deadline of a new lease is written once it has had no renewal for this long.
    tokio::time::sleep(shortened(10)).await;
    let granted = Instant::now();
    grant(&mut client, 2, SHORT_SECONDS).await;
    let (_requests, mut responses) = watch(&client).await;
    expired(&mut responses, 2).await;
    let short = granted.elapsed();
    assert!(
        short >= Duration::from_secs(SHORT_SECONDS as u64),
        "expired after {short:?}"
    );
    // A stall of the store does not count, so only the lease clock says how much time has elapsed.
    let most = time_to_live(&mut client).await;
    assert!(most <= LONG_SECONDS - SHORT_SECONDS, "{most} s are left");
    // The crash must not reset the elapsed time, and a lease that is due shortly after the restart
    // must expire.
    grant(&mut client, 3, SHORT_SECONDS).await;
    server.kill();
    let server = Server::start_at(&program, directory.path(), port, &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    let request = LeaseTimeToLiveRequest { id: 1, keys: true };
    let response = client.lease.lease_time_to_live(request).await;
    let response = response.expect("a response").into_inner();
    let least = LONG_SECONDS - granting.elapsed().as_secs() as i64 - 1;
    assert!(
        (least..=most).contains(&response.ttl),
        "{response:?} is not between {least} and {most}"
    );
    assert_eq!(response.granted_ttl, LONG_SECONDS);
    assert_eq!(response.keys, ["leased/1"]);
    let (_requests, mut responses) = watch(&client).await;
    expired(&mut responses, 3).await;
}

/// Returns the remaining TTL of lease 1.
async fn time_to_live(client: &mut Client) -> i64 {
    let request = LeaseTimeToLiveRequest { id: 1, keys: false };
    let response = client.lease.lease_time_to_live(request).await;
    response.expect("a response").into_inner().ttl
}

#[tokio::test]
async fn downtime_and_stalls_do_not_count() {
    const PAUSE: Duration = Duration::from_secs(4);
    let program = Program::subject();
    if matches!(program, Program::Etcd(_)) {
        return support::skip("stalled lease", "etcd counts the time of a stall");
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut server = Server::start(&program, directory.path(), &[]);
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    let begin = Instant::now();
    grant(&mut client, 1, LONG_SECONDS).await;
    server.kill();
    tokio::time::sleep(PAUSE).await;
    let server = Server::start(&program, directory.path(), &[]);
    server.signal("STOP");
    tokio::time::sleep(PAUSE).await;
    server.signal("CONT");
    let mut client = Client::connect(&server.endpoint()).await.expect("connects");
    let left = time_to_live(&mut client).await;
    // With `raft3`, the other members keep the cluster available during the stall.
    let paused = PAUSE * if test_store() == "raft3" { 1 } else { 2 };
    let least = LONG_SECONDS - (begin.elapsed() - paused).as_secs() as i64 - 2;
    assert!(left >= least, "{left} is less than {least}");
}

#[tokio::test]
async fn member_with_a_fast_wall_clock_does_not_shorten_leases() {
    let Some(clock) = Clock::new("lease with a fast wall clock") else {
        return;
    };
    clock.set_offset(2 * LONG_SECONDS);
    for count in [1, 3] {
        let all = Vec::from_iter(0..count);
        let mut cluster = RaftCluster::new(count, &[]);
        cluster.start_all();
        let leader = cluster.leader(&all).await;
        let begin = Instant::now();
        grant(&mut cluster.client(leader).await, 1, LONG_SECONDS).await;
        let fast = (leader + 1) % count;
        cluster.kill(fast);
        let mut command = cluster.command(fast);
        clock.apply_to(&mut command);
        cluster.start_as(fast, command);
        let leader = cluster.leader(&all).await;
        let mut client = cluster.client(fast).await;
        let mut left = vec![time_to_live(&mut client).await];
        if leader != fast {
            let status = client.maintenance.status(StatusRequest {}).await;
            let header = status.expect("a response").into_inner().header;
            let target_id = header.expect("a header").member_id;
            let mut old = cluster.client(leader).await.maintenance;
            let moved = old.move_leader(MoveLeaderRequest { target_id }).await;
            moved.expect("the leader changes");
        }
        // The other members follow the clock in the new leader's batches.
        grant(&mut client, 2, LONG_SECONDS).await;
        for member in all {
            left.push(time_to_live(&mut cluster.client(member).await).await);
        }
        let least = LONG_SECONDS - begin.elapsed().as_secs() as i64 - 1;
        assert!(left.iter().all(|left| *left >= least), "{left:?}");
    }
}
