//! Fault injection for the FoundationDB backend under load. Whatever happens to the cluster, the
//! network, a server or its clock, no acknowledged write is lost or applied twice, no watcher
//! misses an event, and service resumes without intervention.
//!
//! - `KVTOOL_FAULT_SECONDS`: how long each kind of fault is injected.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the choices but not their timing.

mod checker;
pub mod clock;
mod network;
mod operations;
mod pairs;
mod replicated;
#[cfg(feature = "foundationdb")]
pub mod rollback;
mod servers;
mod testbed;

use crate::support::drill::{Deployment as _, Drill};
use crate::support::wait::{POLL_INTERVAL, eventually, retry};
use kvtool::pb::etcdserverpb::{LeaseGrantRequest, LeaseTimeToLiveRequest, StatusRequest};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use testbed::{SERVERS, Testbed, is_leader};

/// Alternating cluster pauses: one shorter and one longer than the request timeout.
const PAUSES: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(8)];

/// Alternating durations of a network partition.
const CUTS: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(9)];

/// How long a server is frozen in short and long drills. Both exceed the time that leadership lasts
/// without a heartbeat.
const FROZEN: Duration = Duration::from_secs(6);
const LONG_FROZEN: Duration = Duration::from_secs(60);

/// Clock offsets in seconds, applied in rotation.
const CLOCK_OFFSETS: [i64; 5] = [4, -4, 12, -12, 0];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_is_paused() {
    const TEST: &str = "faults pause";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::new(TEST) }).await else {
        return;
    };
    let mut pauses = PAUSES.iter().cycle();
    while drill.should_continue().await {
        drill.site.cluster.signal("STOP");
        let pause = *pauses.next().expect("a cycle never ends");
        let paused = tokio::time::sleep(pause);
        if pause == PAUSES[1] {
            let status = drill.clients[0].maintenance.status(StatusRequest {}).await;
            let status = status.expect_err("the cluster is paused");
            assert!(
                status.message().contains("FoundationDB does not respond"),
                "{status}"
            );
        }
        paused.await;
        drill.site.cluster.signal("CONT");
        drill.resume().await;
    }
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_is_killed_and_comes_back() {
    const TEST: &str = "faults restart";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::new(TEST) }).await else {
        return;
    };
    while drill.should_continue().await {
        if drill.random.one_in(3) {
            // Pausing first leaves more requests in flight at the kill, and lengthens the outage.
            drill.site.cluster.signal("STOP");
            tokio::time::sleep(PAUSES[0]).await;
        }
        drill.site.cluster.restart();
        let begin = Instant::now();
        tokio::task::block_in_place(|| drill.site.cluster.wait_available());
        drill.cluster_recovered(begin.elapsed());
        drill.resume().await;
    }
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_client_library_injects_errors() {
    const TEST: &str = "faults buggify";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::with_buggify(TEST) }).await else {
        return;
    };
    while drill.should_continue().await {
        drill.resume().await;
    }
    let is_logged = async || drill.site.logged("the outcome of a batch is unknown") > 0;
    eventually("an unknown outcome", is_logged).await;
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_network_is_cut() {
    const TEST: &str = "faults network";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::with_network(TEST) }).await else {
        return;
    };
    let mut cuts = CUTS.iter().cycle();
    while drill.should_continue().await {
        // Partition either server, or both.
        let victims = [&[0][..], &[1], &[0, 1]];
        let victims = drill.random.pick(&victims);
        let cut = |drill: &Drill<Testbed>, is_cut| {
            let network = drill.site.network.as_ref().expect("it has one");
            victims
                .iter()
                .for_each(|victim| network.cut(*victim, is_cut));
        };
        cut(&drill, true);
        tokio::time::sleep(*cuts.next().expect("a cycle never ends")).await;
        cut(&drill, false);
        drill.resume().await;
    }
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_is_frozen_and_thawed() {
    const TEST: &str = "faults frozen";
    let Some(mut drill) = Drill::begin(TEST, async { Testbed::new(TEST) }).await else {
        return;
    };
    while drill.should_continue().await {
        let leader = leader(&drill).await;
        let victim = if drill.random.one_in(3) {
            (leader + 1) % SERVERS
        } else {
            leader
        };
        let since = Instant::now();
        drill.site.servers[victim].signal("STOP");
        if victim == leader {
            let other = &drill.clients[(leader + 1) % SERVERS];
            let leads = async || is_leader(other).await == Some(true);
            eventually("the other server leads", leads).await;
        }
        let frozen = if drill.is_long() { LONG_FROZEN } else { FROZEN };
        tokio::time::sleep(frozen.saturating_sub(since.elapsed())).await;
        drill.site.servers[victim].signal("CONT");
        let thawed = is_leader(&drill.clients[victim]).await;
        assert_ne!(thawed, Some(true), "its leadership has run out");
        drill.was_frozen(since);
        drill.resume().await;
    }
    drill.end().await;
}

/// Waits until exactly one server reports that it is the leader, and returns it.
async fn leader(drill: &Drill<Testbed>) -> usize {
    let only_leader = async || {
        let mut leaders = Vec::new();
        for (number, client) in drill.clients.iter().enumerate() {
            if is_leader(client).await == Some(true) {
                leaders.push(number);
            }
        }
        <[usize; 1]>::try_from(leaders)
    };
    retry(only_leader).await[0]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clocks_jump() {
    const TEST: &str = "faults clock";
    let site = async {
        let site = Testbed::with_clocks(TEST)?;
        assert_lease_ignores_clock_jump(&site).await;
        Some(site)
    };
    let Some(mut drill) = Drill::begin(TEST, site).await else {
        return;
    };
    let mut offsets = CLOCK_OFFSETS.iter().cycle();
    while drill.should_continue().await {
        let victim = drill.random.below(SERVERS as u64) as usize;
        let seconds = *offsets.next().expect("a cycle never ends");
        drill.site.clocks[victim].set_offset(seconds);
        drill.resume().await;
    }
    drill.end().await;
}

/// Asserts that a lease expires after its TTL and not when the clocks jump. The log timestamps
/// prove that they did jump.
async fn assert_lease_ignores_clock_jump(site: &Testbed) {
    const TTL: i64 = 2;
    const TURN: i64 = 3000;
    let (id, mut client) = (1, site.client(0).await);
    let begin = Instant::now();
    let grant = client.lease.lease_grant(LeaseGrantRequest { ttl: TTL, id });
    grant.await.expect("grants");
    site.clocks.iter().for_each(|clock| clock.set_offset(TURN));
    let mut minutes = vec![minute_in(TURN)];
    loop {
        let request = LeaseTimeToLiveRequest { id, keys: false };
        let response = client.lease.lease_time_to_live(request).await;
        if response.expect("a response").into_inner().ttl < 0 {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let took = begin.elapsed();
    assert!(took > Duration::from_secs(TTL as u64), "after {took:?}");
    minutes.push(minute_in(TURN));
    let is_logged = |minute: &String| site.servers.iter().any(|server| server.logged(minute) > 0);
    assert!(minutes.iter().any(is_logged), "{minutes:?}");
    site.clocks.iter().for_each(|clock| clock.set_offset(0));
}

/// Returns the log timestamp, to the minute, of the time `seconds` from now.
fn minute_in(seconds: i64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let then = now.expect("a time after 1970").as_secs() + seconds.unsigned_abs();
    format!("T{:02}:{:02}:", then / 3600 % 24, then / 60 % 60)
}
