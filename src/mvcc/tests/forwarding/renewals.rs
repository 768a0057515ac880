//! Tests of leases that the leader renews in memory, and a seeded simulation of failovers.

use super::cluster::{Cluster, SECOND, assert_replays, crash, random, simulate};
use super::*;
use crate::mvcc::keyspace::LeaseRecord;
use crate::mvcc::lease::primary::HORIZON;
use tokio::time::Instant;

pub(super) const MILLISECOND: Duration = Duration::from_millis(1);

pub(super) async fn exists(memory: &Memory, id: i64) -> bool {
    let key = layout(memory).await.lease(id);
    memory.view().unwrap().get(&key).is_some()
}

async fn time_to_live(server: &Server, id: i64) -> i64 {
    let request = LeaseTimeToLiveRequest { id, keys: false };
    let response = server.instance.lease_time_to_live(request).await;
    response.unwrap().ttl
}

fn batches(server: &Server) -> u64 {
    server.instance.state().batch.sequence
}

#[tokio::test(start_paused = true)]
async fn renewals_do_not_wait_for_commits() {
    let memory = Memory::shared();
    let (_wire, leader, other) = pair(&memory).await;
    leader.store.delay_commits(6 * SECOND);
    // The commit of the grant takes longer than the TTL.
    let (id, before) = (other.grant(3).await, batches(&leader));
    for round in 0..1000 {
        sleep(SECOND).await;
        let (server, begin) = ([&leader, &other][round % 2], Instant::now());
        assert_eq!(server.keep_alive(id).await, 3);
        assert_eq!(begin.elapsed(), Duration::ZERO, "round {round}");
    }
    // Only the stored bound has moved.
    assert!(batches(&leader) - before <= 12);
    sleep(3 * SECOND + 2 * 6 * SECOND + SECOND).await;
    assert!(!exists(&memory, id).await);
}

#[tokio::test(start_paused = true)]
async fn every_server_reports_the_remaining_time() {
    let memory = Memory::shared();
    let (_wire, leader, other) = pair(&memory).await;
    let id = other.grant(1000).await;
    sleep(Duration::from_millis(5500)).await;
    other.keep_alive(id).await;
    for (pause_ms, expected) in [(20_500, 979), (500_000, 479)] {
        sleep(Duration::from_millis(pause_ms)).await;
        for server in [&leader, &other] {
            assert_eq!(time_to_live(server, id).await, expected);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn idle_server_with_a_long_lease_rarely_writes() {
    let server = Server::open(&Memory::new(), "a", LEADS).await;
    server.grant(86_400).await;
    let before = batches(&server);
    sleep(3600 * SECOND).await;
    assert!(batches(&server) - before <= 10);
}

#[tokio::test(start_paused = true)]
async fn server_that_cannot_confirm_its_role_acknowledges_nothing() {
    let memory = Memory::shared();
    let server = Server::open(&memory, "a", LEADS).await;
    let id = server.grant(60).await;
    server.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    let renewal = LeaseKeepAliveRequest { id };
    let renewed = server.instance.lease_keep_alive(renewal).await;
    assert_eq!(renewed.err(), Some(Error::Timeout));
}

/// The error makes a client try another server while its lease still lives.
#[tokio::test(start_paused = true)]
async fn keep_alive_fails_after_one_request_timeout_if_the_store_hangs() {
    // With these faults, the renewal in memory fails before and after the timeout.
    for inject in [Faulty::lag, Faulty::expire_reads_of] {
        let memory = Memory::shared();
        let server = Server::open(&memory, "a", LEADS).await;
        let id = server.grant(60).await;
        inject(&server.store, layout(&memory).await.state());
        server.store.delay_commits(60 * SECOND);
        let (renewal, begin) = (LeaseKeepAliveRequest { id }, Instant::now());
        let renewed = server.instance.lease_keep_alive(renewal).await;
        assert_eq!(renewed.err(), Some(Error::Timeout));
        assert_eq!(begin.elapsed(), Options::default().request_timeout);
    }
}

/// The stored record of a lease in memory has only a bound, and no real deadline.
#[tokio::test(start_paused = true)]
async fn closing_writes_the_deadlines_on_a_slow_disk() {
    let memory = Memory::new();
    let server = Server::open(&memory, "a", LEADS).await;
    let key = layout(&memory).await.lease(server.grant(60).await);
    let stored = || LeaseRecord::decode(memory.view().unwrap().get(&key).unwrap()).unwrap();
    assert!(stored().is_in_memory());
    server.store.delay_commits(2 * SECOND);
    server.instance.close().await;
    assert!(!stored().is_in_memory());
}

/// Each restart would give the lease a new TTL if nothing recorded the last one.
#[tokio::test(start_paused = true)]
async fn crashes_do_not_keep_a_lease_alive() {
    for uptime in [2 * SECOND, 15 * SECOND] {
        let memory = Memory::new();
        let mut server = Server::open(&memory, "a", LEADS).await;
        let (id, mut served) = (server.grant(60).await, Duration::ZERO);
        sleep(5 * SECOND).await;
        server.keep_alive(id).await;
        while exists(&memory, id).await && served < HORIZON {
            crash(&server).await;
            server = Server::open(&memory, "a", LEADS).await;
            sleep(uptime).await;
            served += uptime;
        }
        assert!((60..=140).contains(&served.as_secs()), "{served:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn elections_in_quick_succession_do_not_keep_a_lease_alive() {
    let memory = Memory::shared();
    let wire = Wire::new();
    let servers = [
        &wire.open(&memory, "a").await,
        &wire.open(&memory, "b").await,
    ];
    elect(&servers, 0, 2).await;
    let (id, mut term) = (servers[0].grant(5).await, 2);
    while exists(&memory, id).await {
        term += 1;
        assert!(term < 30);
        elect(&servers, term as usize % 2, term).await;
        sleep(2 * SECOND).await;
    }
}

/// A written renewal would also delay the later responses on its stream.
#[tokio::test(start_paused = true)]
async fn rare_renewals_of_a_long_lease_need_no_commit() {
    let server = Server::open(&Memory::new(), "a", LEADS).await;
    let (id, before) = (server.grant(9000).await, batches(&server));
    server.store.delay_commits(6 * SECOND);
    for _ in 0..4 {
        let begin = Instant::now();
        assert_eq!(server.keep_alive(id).await, 9000);
        assert_eq!(begin.elapsed(), Duration::ZERO);
        sleep(3000 * SECOND).await;
    }
    assert!(batches(&server) - before <= 6);
}

/// A leader adds no margin to its deadlines, so a clock that is ahead of its clock ends them early.
#[tokio::test(start_paused = true)]
async fn new_leader_follows_the_clock_of_a_former_leader_that_still_relays() {
    let (memory, wire) = (Memory::shared(), Wire::new());
    let (old, new) = (wire.open(&memory, "a").await, wire.open(&memory, "b").await);
    elect(&[&old, &new], 0, 2).await;
    elect(&[&new], 0, 3).await;
    // The stamp of a slow commit sets the clock of the former leader back.
    new.store.delay_commits(400 * MILLISECOND);
    new.put("key", "new", 0).await;
    // The next batch is relayed before the new leader can read it from the store.
    new.store.set_rates(Rates {
        unavailable: 1.0,
        ..Rates::default()
    });
    old.put("key", "old", 0).await;
    sleep(MILLISECOND).await;
    new.store.set_rates(Rates::default());
    sleep(200 * MILLISECOND).await;
    let ahead_ms = new.instance.lease_time_ms() - old.instance.lease_time_ms();
    assert!(ahead_ms <= 0, "{ahead_ms} ms ahead");
}

impl Cluster {
    /// Holds one lease after another, and checks that none ends early. Returns the number of
    /// acknowledged renewals once the last lease has ended.
    async fn hold(&self, mut random: StdRng, until: Instant, seed: u64) -> u32 {
        let mut renewals = 0;
        while Instant::now() < until {
            let ttl = [2, 5, 10, 30][random.random_range(0..4)];
            let (mut server, sent) = (random.random_range(0..3), Instant::now());
            let instance = self.server(server).instance.clone();
            let Ok(granted) = instance.lease_grant(LeaseGrantRequest { ttl, id: 0 }).await else {
                sleep(SECOND).await;
                continue;
            };
            let (id, ttl) = (granted.id, ttl as u32 * SECOND);
            // The holder counts its TTL from the moment at which it sent the request.
            let promised = Mutex::new(sent + ttl);
            let renewing = async {
                while Instant::now() < until && random.random_range(0..12) > 0 {
                    sleep(ttl.mul_f64(random.random_range(0.1..1.05))).await;
                    if random.random_range(0..5) == 0 {
                        server = random.random_range(0..3);
                    }
                    let (instance, sent) = (self.server(server).instance.clone(), Instant::now());
                    let renewed = instance
                        .lease_keep_alive(LeaseKeepAliveRequest { id })
                        .await;
                    if renewed.is_ok_and(|it| it.ttl > 0) {
                        *promised.lock() = sent + ttl;
                        renewals += 1;
                    }
                }
                // The elections are too frequent for any leader to see a whole TTL.
                tokio::time::sleep_until(until.max(Instant::now()) + 3 * ttl + 15 * SECOND).await;
            };
            let ending = async {
                while exists(&self.memory, id).await {
                    // One poll comes just before the promised time, so that no early end is missed.
                    let left = *promised.lock() - Instant::now();
                    let pause = left.checked_sub(MILLISECOND).filter(|it| !it.is_zero());
                    sleep(pause.unwrap_or(SECOND).min(100 * MILLISECOND)).await;
                }
            };
            tokio::select! {
                biased;
                () = renewing => panic!("seed {seed}: a lease of {ttl:?} outlived its holder"),
                () = ending => {}
            }
            let early = *promised.lock() - Instant::now();
            assert!(
                early.is_zero(),
                "seed {seed}: {ttl:?} ended {early:?} early"
            );
        }
        renewals
    }
}

/// Returns the number of acknowledged renewals.
async fn hold_leases(cluster: &Cluster, seed: u64) -> u32 {
    const FAULTS: Duration = Duration::from_secs(90);
    // A lease must not merely have reached its stored bound.
    assert!(2 * FAULTS + 15 * SECOND < HORIZON);
    let until = Instant::now() + FAULTS;
    let holders = (1..=5).map(|number| cluster.hold(random(seed, number), until, seed));
    let renewals = cluster.disturbed(seed, until, join_all(holders)).await;
    renewals.into_iter().sum()
}

#[test]
fn seed_replays_its_history() {
    assert_replays(hold_leases);
}

#[test]
fn leases_outlast_their_renewals_but_not_their_holders() {
    let renewals = simulate(20, hold_leases);
    assert!(renewals.iter().sum::<u32>() as usize > 10 * renewals.len());
}
