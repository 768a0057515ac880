//! Makes random steps under load, and checks the history.
//!
//! - `KVTOOL_MANAGED_STEPS`: the number of steps.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the steps but not their timing.

use super::site::Site;
use crate::cluster::raft_faults::network::Network;
use crate::support::client::Client;
use crate::support::drill::{Deployment, Drill};
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::{env_number, note};
use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

const TEST: &str = "managed drill";
const LISTED: usize = 5;
/// The clients use this many servers, so the size is never lower.
const SIZE_MIN: usize = 3;
/// The steps of a round overlap. Afterwards, all servers run and are connected again.
const STEPS_PER_ROUND: usize = 8;
/// A longer test starts new clusters, because the checker keeps each history in memory.
const STEPS_PER_CLUSTER: usize = 200;

struct Testbed {
    site: Site,
    network: Network,
    is_down: [bool; LISTED],
    /// Whether a disk was lost in this round. A second one could belong to the same quorum.
    has_lost_disk: bool,
}

impl Deployment for Testbed {
    const SERVERS: usize = SIZE_MIN;

    async fn client(&self, number: usize) -> Client {
        self.site.group.client(number).await
    }

    fn logged(&mut self, text: &str) -> usize {
        (0..LISTED)
            .map(|number| self.site.group.server(number).logged(text))
            .sum()
    }
}

impl Testbed {
    async fn start() -> Option<Self> {
        let network = Network::new(TEST, LISTED)?;
        let hosts = (0..LISTED).map(|number| network.host(number)).collect();
        let mut site = Site::with(SIZE_MIN, |size| RaftCluster::at(hosts, "http", &[size]));
        site.group.start_all();
        site.settle().await;
        Some(Self {
            site,
            network,
            is_down: [false; LISTED],
            has_lost_disk: false,
        })
    }

    /// Makes one step, and returns its kind.
    fn step(&mut self, random: &mut Random) -> &'static str {
        let (number, kind) = (random.below(LISTED as u64) as usize, random.below(8));
        let (disk, old) = (
            self.site.group.directory(number).to_owned(),
            self.site.file(&format!("old-{number}")),
        );
        match kind {
            0..=2 if !self.has_lost_disk => {
                self.has_lost_disk = true;
                self.site.group.kill(number);
                let has_old = old.exists();
                if has_old {
                    fs::remove_dir_all(&disk).unwrap();
                    fs::rename(&old, &disk).unwrap();
                } else {
                    fs::create_dir_all(&disk).unwrap();
                    fs::rename(&disk, &old).unwrap();
                }
                self.run(number);
                if has_old { "old disk" } else { "wipe" }
            }
            0 | 3 => {
                self.site.group.kill(number);
                self.is_down[number] = true;
                "kill"
            }
            1 | 4 => {
                self.network.cut(number, true);
                "partition"
            }
            5 => {
                let (before, size) = (
                    self.site.size,
                    random.between(SIZE_MIN as i64, LISTED as i64 - 1) as usize,
                );
                self.site.resize(size + usize::from(size >= before));
                if size < before { "shrink" } else { "grow" }
            }
            _ => {
                self.network.cut(number, false);
                self.site.group.kill(number);
                self.run(number);
                "restart"
            }
        }
    }

    fn run(&mut self, number: usize) {
        self.site.group.start(number);
        self.is_down[number] = false;
    }

    async fn heal(&mut self) {
        for number in 0..LISTED {
            self.network.cut(number, false);
            if self.is_down[number] {
                self.run(number);
            }
        }
        self.site.settle().await;
        self.has_lost_disk = false;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_steps_lose_nothing_and_end_at_the_desired_size() {
    let steps = env_number("KVTOOL_MANAGED_STEPS", 3 * STEPS_PER_ROUND);
    let mut kinds = BTreeMap::<_, usize>::new();
    for (index, done) in (0..steps).step_by(STEPS_PER_CLUSTER).enumerate() {
        let Some(mut drill) = Drill::begin(TEST, Testbed::start()).await else {
            return;
        };
        // Each cluster gets other steps from the same seed.
        let mut random = Random::new(drill.random.next() ^ index as u64);
        let first = cluster_id(&drill.clients[0]).await;
        for _ in 0..(steps - done)
            .min(STEPS_PER_CLUSTER)
            .div_ceil(STEPS_PER_ROUND)
        {
            for _ in 0..STEPS_PER_ROUND {
                *kinds.entry(drill.site.step(&mut random)).or_default() += 1;
                tokio::time::sleep(Duration::from_millis(random.below(800))).await;
            }
            drill.site.heal().await;
            drill.resume().await;
            for number in 0..drill.site.site.size {
                assert_eq!(cluster_id(&drill.site.client(number).await).await, first);
            }
        }
        drill.end().await;
    }
    note(TEST, &format!("{kinds:?}"));
}

async fn cluster_id(client: &Client) -> u64 {
    let request = kvtool::pb::etcdserverpb::MemberListRequest::default();
    let list = client.clone().cluster.member_list(request).await.unwrap();
    list.into_inner().header.unwrap().cluster_id
}
