//! Tests of how often writes wait for a distant store. The clock is simulated, so times are exact.

use super::servers::{FOLLOWS, LEADS, ORDERED, Server, put, txn};
use crate::bench::samples::{Resource, samples};
use crate::error::Error;
use crate::mvcc::Options;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{DeleteRangeRequest, LeaseRevokeRequest, PutRequest};
use crate::store::Store;
use crate::store::capabilities::Capabilities;
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use futures_util::future::join_all;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const COMMIT: Duration = Duration::from_millis(200);
const READ: Duration = Duration::from_millis(40);
/// A cache that is enabled, but too small for any key.
const NO_ROOM: usize = 1;

async fn distant(memory: &Memory, cache_bytes: usize) -> Server {
    distant_with(Capabilities::MEMORY, memory, cache_bytes).await
}

async fn distant_with(capabilities: Capabilities, memory: &Memory, cache_bytes: usize) -> Server {
    let options = Options {
        cache_bytes,
        ..Options::default()
    };
    let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
    let server = Server::open_faulty(store.with(capabilities), Some(LEADS), options).await;
    server.store.delay_commits(COMMIT);
    server.store.delay_reads(READ);
    server
}

fn leased(key: &'static str, lease: i64) -> PutRequest {
    PutRequest {
        lease,
        ..put(key, "v".into())
    }
}

/// Runs `writes`, and checks their commits and the reads outside a commit, by the metric and the clock.
async fn assert_cost(server: &Server, commits: u32, reads: u32, writes: impl Future) {
    let metric = &server.instance.stats().batch_round_trips;
    let (before, started) = (metric.get(), Instant::now());
    writes.await;
    let least = COMMIT * commits + READ * reads;
    let took = started.elapsed();
    assert!((least..least + READ).contains(&took), "{took:?}");
    assert_eq!(metric.get().count - before.count, u64::from(commits));
    assert_eq!(metric.get().sum - before.sum, u64::from(commits + reads));
}

#[tokio::test(start_paused = true)]
async fn uncached_keys_and_leases_are_read_during_the_previous_commit() {
    let memory = Memory::new();
    let earlier = Server::open(&memory, "earlier", LEADS).await;
    let lease = earlier.grant(1000).await;
    join_all(["updated", "deleted"].map(|key| earlier.put(key, "v", 0))).await;
    earlier.instance.close().await;
    let server = distant(&memory, NO_ROOM).await;
    let requests = [
        Request::RequestPut(leased("created", 0)),
        Request::RequestPut(leased("updated", 0)),
        Request::RequestPut(leased("event", lease)),
        Request::RequestDeleteRange(DeleteRangeRequest {
            key: "deleted".into(),
            ..DeleteRangeRequest::default()
        }),
    ];
    let during_commit = async {
        sleep(2 * READ).await;
        join_all(requests.map(|it| server.instance.txn(txn([it])))).await
    };
    // The read of this write cannot end before the commit does, so it joins the batch after the next.
    let late = async {
        sleep(READ + COMMIT - READ / 8).await;
        server.put("late", "v", 0).await
    };
    let writes = async { tokio::join!(server.put("first", "v", 0), during_commit, late) };
    assert_cost(&server, 3, 1, writes).await;
    assert_eq!(server.get("updated").await.unwrap().unwrap().version, 2);
    assert_eq!(server.get("event").await.unwrap().unwrap().lease, lease);
    assert_eq!(server.get("deleted").await, Ok(None));
}

#[tokio::test(start_paused = true)]
async fn requests_share_a_view_that_is_slow_to_open() {
    let server = distant(&Memory::new(), NO_ROOM).await;
    let keys = ["a", "b", "c", "d", "e"];
    join_all(keys.map(|key| server.put(key, "v", 0))).await;
    server.store.delay_reads(COMMIT);
    let batches = || server.instance.stats().batch_round_trips.get().count;
    let before = batches();
    let deletions = keys.map(|key| {
        server.instance.delete_range(DeleteRangeRequest {
            key: key.into(),
            range_end: format!("{key}z").into(),
            ..DeleteRangeRequest::default()
        })
    });
    for response in join_all(deletions).await {
        assert_eq!(response.unwrap().deleted, 1);
    }
    assert_eq!(batches() - before, 1);
}

#[tokio::test(start_paused = true)]
async fn put_with_a_recent_lease_needs_only_its_commit() {
    let server = distant(&Memory::new(), 1 << 20).await;
    let lease = server.grant(1000).await;
    server.put("event", "v", 0).await;
    assert_cost(&server, 1, 0, server.put("event", "v", lease)).await;
}

#[tokio::test(start_paused = true)]
async fn cached_lease_is_not_used_after_its_revocation() {
    let memory = Memory::shared();
    let server = distant(&memory, 1 << 20).await;
    let other = Server::open(&memory, "other", FOLLOWS).await;
    let faults = [None, Some(Fault::Conflict), Some(Fault::UnknownApplied)];
    for (revoker, fault) in faults.map(|it| [(&server, it), (&other, it)]).concat() {
        let id = server.grant(1000).await;
        server.put("event", "v", id).await;
        revoker.store.script([fault]);
        let revoke = revoker.instance.lease_revoke(LeaseRevokeRequest { id });
        let writes = async {
            sleep(COMMIT).await;
            // The first put carries the cached leases to a new state.
            let first = server.put("unrelated", "v", 0);
            let next = async {
                sleep(READ).await;
                server.instance.put(leased("event", id)).await
            };
            tokio::join!(first, next).1
        };
        let (revoked, written) = tokio::join!(revoke, writes);
        revoked.unwrap();
        assert_eq!(written, Err(Error::LeaseNotFound), "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn commit_to_foundationdb_holds_1000_pods() {
    let server = distant_with(Capabilities::FOUNDATIONDB, &Memory::new(), NO_ROOM).await;
    let pods = samples(Resource::Pod).iter().cycle().take(1000).enumerate();
    let writes = pods.map(async |(number, pod)| {
        let request = PutRequest {
            key: format!("/registry/pods/default/pod-{number}").into(),
            ..put("", pod.clone())
        };
        server.instance.put(request).await.unwrap()
    });
    let writes = tokio::task::coop::unconstrained(join_all(writes));
    assert_cost(&server, 1, 1, writes).await;
}

#[tokio::test(start_paused = true)]
async fn reads_share_rounds_but_do_not_wait_for_earlier_ones() {
    let server = distant(&Memory::shared(), 1 << 20).await;
    server.put("k", "v", 0).await;
    let rounds = || server.instance.stats().look_times.get().count;
    let before = rounds();
    let reads = (0..24).map(async |number| {
        sleep(READ / 4 * (number / 4 + 1)).await;
        let started = Instant::now();
        server.get("k").await.unwrap();
        // One round trip opens the view, and one reads its state.
        assert_eq!(started.elapsed(), 2 * READ);
    });
    join_all(reads).await;
    assert_eq!(rounds() - before, 6);
}

#[tokio::test(start_paused = true)]
async fn write_does_not_wait_for_the_batches_in_flight() {
    let server = distant_with(ORDERED, &Memory::shared(), 1 << 20).await;
    server.put("k", "v", 0).await;
    let writes = (0..30).map(async |number| {
        sleep(COMMIT / 10 * number).await;
        let started = Instant::now();
        server.put("k", "v", 0).await;
        assert_eq!(started.elapsed(), COMMIT);
    });
    join_all(writes).await;
}

/// Each write is evaluated, and its key is read, while the batches before it are in flight.
#[tokio::test(start_paused = true)]
async fn writes_apply_once_and_in_order_whatever_happens_to_three_batches() {
    use Fault::*;
    let faults = [
        None,
        Some(Conflict),
        Some(UnknownApplied),
        Some(UnknownLost),
        Some(Zombie),
    ];
    for case in 0..2 * faults.len().pow(3) {
        let capabilities = [ORDERED, Capabilities::FOUNDATIONDB][case % 2];
        let script = [2, 10, 50].map(|step| faults[case / step % faults.len()]);
        let server = distant_with(capabilities, &Memory::shared(), NO_ROOM).await;
        server.put("first", "v", 0).await;
        server.store.script(script);
        let writes = (0..6).map(async |number| {
            sleep(COMMIT / 4 * number).await;
            let request = PutRequest {
                prev_kv: true,
                ..leased(["a", "b"][number as usize % 2], 0)
            };
            let response = server.instance.put(request).await.unwrap();
            (
                response.header.unwrap().revision,
                response.prev_kv.map_or(0, |it| it.version),
            )
        });
        let expected = [(3, 0), (4, 0), (5, 1), (6, 1), (7, 2), (8, 2)];
        assert_eq!(join_all(writes).await, expected, "{case}: {script:?}");
        sleep(10 * COMMIT).await;
        for (key, revision) in [("a", 7), ("b", 8)] {
            let found = server.get(key).await.unwrap().unwrap();
            assert_eq!((found.version, found.mod_revision), (3, revision), "{case}");
        }
        server.instance.close().await;
    }
}
