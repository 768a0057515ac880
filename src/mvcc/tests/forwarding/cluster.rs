//! Three real instances under seeded crashes, stale leaders, slow commits and broken links.

use super::*;
use crate::mvcc::tests::servers::ORDERED;
use rand::SeedableRng;
use tokio::time::Instant;

pub(super) const SECOND: Duration = Duration::from_secs(1);

pub(super) fn random(seed: u64, stream: u64) -> StdRng {
    StdRng::seed_from_u64(seed << 8 | stream)
}

/// Runs `test` on a new cluster for each of the first `seeds`, or for those that are selected.
pub(super) fn simulate<T>(seeds: u64, test: impl AsyncFn(&Cluster, u64) -> T) -> Vec<T> {
    let run = |seed: u64| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        // This decides the order of the branches of `select!`, and of the receivers of a watch channel.
        #[cfg(tokio_unstable)]
        runtime.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_be_bytes()));
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(async {
            crate::runtime::random::seed_thread(seed);
            clock::restart_on_thread();
            let cluster = Cluster {
                memory: Memory::shared(),
                wire: Wire::with([ORDERED, Capabilities::FOUNDATIONDB][seed as usize % 2]),
                servers: Mutex::default(),
            };
            for name in ["0", "1", "2"] {
                let server = cluster.wire.open(&cluster.memory, name).await;
                cluster.servers.lock().push(Arc::new(server));
            }
            test(&cluster, seed).await
        })
    };
    crate::support::seed::seeds(seeds).map(run).collect()
}

/// Checks that each seed of `test` commits the same batches at the same times when it runs again.
pub(super) fn assert_replays<T>(test: impl AsyncFn(&Cluster, u64) -> T) {
    if !cfg!(tokio_unstable) {
        return crate::support::report::skip("a replay", "RUSTFLAGS lacks --cfg tokio_unstable");
    }
    let record = async |cluster: &Cluster, seed| {
        let key = layout(&cluster.memory).await.state();
        let mut history = Vec::new();
        let mut running = Box::pin(test(cluster, seed));
        loop {
            let changed = cluster.memory.changed();
            history.push((clock::now_ms(), cluster.memory.view().unwrap().get(&key)));
            tokio::select! {
                biased;
                () = changed => {}
                _ = &mut running => return (seed, history),
            }
        }
    };
    for ((seed, first), (_, second)) in simulate(3, record).into_iter().zip(simulate(3, record)) {
        assert!(
            first.len() > 10,
            "seed {seed} has hardly committed anything"
        );
        let differs = first.iter().zip(&second).find(|(one, other)| one != other);
        assert!(first == second, "seed {seed}: {differs:?}");
    }
}

/// Stops a server without letting it write anything more.
pub(super) async fn crash(server: &Server) {
    server.store.set_rates(Rates {
        unavailable: 1.0,
        unknown_lost: 1.0,
        ..Rates::default()
    });
    server.instance.close().await;
}

/// Three servers, of which the simulation can replace any.
pub(super) struct Cluster {
    pub(super) memory: Memory,
    pub(super) wire: Wire,
    servers: Mutex<Vec<Arc<Server>>>,
}

impl Cluster {
    pub(super) fn server(&self, number: usize) -> Arc<Server> {
        self.servers.lock()[number].clone()
    }

    /// Notifies the `informed` servers of a new leader.
    fn elect(&self, leader: usize, term: u64, informed: impl Iterator<Item = usize>) {
        let id = self.server(leader).instance.member_id();
        for number in informed {
            self.server(number).store.elect(Leadership {
                is_leader: number == leader,
                leader: Some(id),
                term,
                ..LEADS
            });
        }
    }

    /// Injects random faults for a while, and then only elects a leader every four seconds.
    async fn disturb(&self, mut random: StdRng, until: Instant) {
        let (mut leader, mut term) = (0, 2);
        while Instant::now() < until {
            self.elect(leader, term, 0..3);
            sleep(Duration::from_millis(random.random_range(100..12_000))).await;
            let number = random.random_range(0..3);
            let store = &self.server(number).store.clone();
            match random.random_range(0..8) {
                0 => store.delay_commits(Duration::from_millis(random.random_range(0..4000))),
                1 => store.set_rates(Rates::ALL),
                2 => {
                    store.set_rates(Rates::default());
                    store.delay_commits(Duration::ZERO);
                }
                3 => self.wire.set([LinkState::Open, LinkState::Cut][number % 2]),
                4 | 5 => {
                    // The old leader learns of the election much later.
                    (leader, term) = (number, term + 1);
                    self.elect(leader, term, [number].into_iter());
                    sleep(Duration::from_millis(random.random_range(0..20_000))).await;
                }
                kind => {
                    match kind {
                        6 => crash(&self.server(leader)).await,
                        _ => self.server(leader).instance.close().await,
                    }
                    let restarted = self.wire.open(&self.memory, &leader.to_string()).await;
                    self.servers.lock()[leader] = Arc::new(restarted);
                    (leader, term) = (number, term + 1);
                }
            }
        }
        for server in self.servers.lock().iter() {
            server.store.set_rates(Rates::default());
            server.store.delay_commits(Duration::ZERO);
        }
        loop {
            (leader, term) = ((leader + 1) % 3, term + 1);
            self.elect(leader, term, 0..3);
            sleep(4 * SECOND).await;
        }
    }

    /// Runs `work`, with faults `until` that time.
    pub(super) async fn disturbed<F: Future>(
        &self,
        seed: u64,
        until: Instant,
        work: F,
    ) -> F::Output {
        tokio::select! {
            biased;
            () = self.disturb(random(seed, 0), until) => unreachable!("the elections never end"),
            output = work => output,
        }
    }
}
