//! No lease ends early because a server has missed the stamp of a batch.

use super::cluster::SECOND;
use super::renewals::{MILLISECOND, exists};
use super::*;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::blob::STALE_AGE_MS;
use crate::store::testing::faulty::Fault;
use tokio::time::{Instant, sleep_until};

fn stop_reads(server: &Server) {
    server.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
}

/// What happens around a renewal that a follower writes itself, on a slow disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Event {
    Nothing,
    /// The renewal is evaluated while an earlier write commits.
    EarlierWrite,
    /// More writes are evaluated while the renewal commits.
    QueuedWrites,
    LaterWrite,
    WriteOfThirdServer,
    Shutdown,
}

/// The leader renews the lease in memory just before the follower's renewal is committed, and reads
/// the store only after the event. Returns whether the lease has lasted for its TTL.
async fn lease_outlasts(event: Event) -> bool {
    let memory = Memory::shared();
    let leader = Server::open(&memory, "leader", LEADS).await;
    let follower = Server::open(&memory, "follower", FOLLOWS).await;
    let third = Server::open(&memory, "third", FOLLOWS).await;
    let id = leader.grant(10).await;
    sleep(MILLISECOND).await;
    // Commits of less than two seconds are no outage, so all clocks go on.
    let commit = 1800 * MILLISECOND;
    follower.store.delay_commits(commit);
    let commits = if event == Event::EarlierWrite { 2 } else { 1 };
    let committed = Instant::now() + commits * commit;
    let writes = async {
        if event == Event::EarlierWrite {
            follower.put("key", "", 0).await;
        } else if event == Event::QueuedWrites {
            sleep(SECOND).await;
            join_all((0..10).map(|_| follower.put("key", "", 0))).await;
        }
    };
    let written = async {
        sleep(MILLISECOND).await;
        follower.keep_alive(id).await
    };
    let in_memory = async {
        sleep_until(committed - 10 * MILLISECOND).await;
        assert_eq!(leader.keep_alive(id).await, 10);
        stop_reads(&leader);
        follower.store.delay_commits(Duration::ZERO);
        Instant::now() + 10 * SECOND
    };
    let ((), _, promised) = tokio::join!(writes, written, in_memory);
    match event {
        Event::LaterWrite => drop(follower.put("key", "", 0).await),
        Event::WriteOfThirdServer => drop(third.put("key", "", 0).await),
        Event::Shutdown => follower.instance.close().await,
        _ => {}
    }
    leader.store.set_rates(Rates::default());
    sleep_until(promised - MILLISECOND).await;
    let has_lasted = exists(&memory, id).await;
    sleep(5 * SECOND).await;
    assert!(!exists(&memory, id).await, "{event:?}");
    has_lasted
}

#[tokio::test(start_paused = true)]
async fn renewal_in_memory_holds_against_one_that_is_committed_later() {
    let mut early = Vec::new();
    for event in [
        Event::Nothing,
        Event::EarlierWrite,
        Event::QueuedWrites,
        Event::LaterWrite,
        Event::WriteOfThirdServer,
        Event::Shutdown,
    ] {
        if !lease_outlasts(event).await {
            early.push(event);
        }
    }
    assert_eq!(early, []);
}

/// The follower may be the next leader.
#[tokio::test(start_paused = true)]
async fn follower_adopts_the_clock_of_each_relayed_batch() {
    let (_wire, leader, other) = pair(&Memory::shared()).await;
    other.put("key", "first", 0).await;
    sleep(MILLISECOND).await;
    stop_reads(&other);
    leader.instance.set_lease_clock_back(400);
    leader.put("key", "second", 0).await;
    sleep(MILLISECOND).await;
    assert_eq!(other.instance.state(), leader.instance.state());
    assert!(other.instance.lease_time_ms() <= leader.instance.lease_time_ms());
}

/// Without the last stamp, a server starts from its wall clock, and so counts all earlier outages.
#[tokio::test(start_paused = true)]
async fn last_stamp_outlasts_a_later_shutdown_and_the_collection_of_records() {
    for fault in [None, Some(Fault::Conflict), Some(Fault::UnknownLost)] {
        let memory = Memory::shared();
        let earlier = Server::open(&memory, "earlier", LEADS).await;
        let last = Server::open(&memory, "last", FOLLOWS).await;
        earlier.instance.set_lease_clock_back(3_600_000);
        earlier.put("key", "", 0).await;
        sleep(MILLISECOND).await;
        stop_reads(&earlier);
        last.put("key", "", 0).await;
        last.store.script([fault]);
        last.instance.close().await;
        earlier.instance.close().await;
        let job = Job {
            runs_everywhere: false,
            leadership: watch::channel(LEADS).1,
            store: Store::Memory(memory.clone()),
            layout: layout(&memory).await,
            writer: 0,
        };
        let later_ms = clock::now_ms() + 2 * STALE_AGE_MS;
        writer_record::collect_stale(&job, later_ms).await.unwrap();
        let next = Server::open(&memory, "next", LEADS).await;
        let ahead_ms = next.instance.lease_time_ms() - last.instance.lease_time_ms();
        assert!(ahead_ms < 2000, "{ahead_ms} ms ahead after {fault:?}");
    }
}
