//! A three-member Raft cluster for fault injection.

use super::network::Network;
use crate::support::client::Client;
use crate::support::drill;
use crate::support::mount::Mount;
use crate::support::raft_cluster::RaftCluster;
use std::path::PathBuf;

/// Number of members.
pub const SERVERS: usize = 3;

/// A cluster with its optional namespaces and disks.
pub struct Testbed {
    // Declared first so that the servers are dropped before their networks and disks.
    pub group: RaftCluster,
    network: Option<Network>,
    disks: Vec<Mount>,
}

const FLAGS: &[&str] = &["--log-level", "debug"];

/// Larger than what a drill writes, but quick to fill.
const DISK: &str = "size=600m";

impl drill::Deployment for Testbed {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        self.group.client(number).await
    }

    fn logged(&mut self, text: &str) -> usize {
        let servers = 0..SERVERS;
        servers
            .map(|number| self.group.server(number).logged(text))
            .sum()
    }
}

impl Testbed {
    /// Starts the cluster on loopback.
    pub fn new() -> Self {
        Self::over(RaftCluster::new(SERVERS, FLAGS), None, Vec::new())
    }

    /// Starts the cluster on loopback, each member with a disk that can be filled.
    pub fn with_disks(test: &str) -> Option<Self> {
        let mut group = RaftCluster::new(SERVERS, FLAGS);
        let mut disks = Vec::new();
        for number in 0..SERVERS {
            let disk = Mount::new(test, DISK)?;
            group.move_to(number, disk.data());
            disks.push(disk);
        }
        Some(Self::over(group, None, disks))
    }

    /// Starts each member in its own network namespace.
    pub fn with_network(test: &str) -> Option<Self> {
        let network = Network::new(test, SERVERS)?;
        let hosts = (0..SERVERS).map(|number| network.host(number)).collect();
        let group = RaftCluster::at(hosts, "http", FLAGS);
        Some(Self::over(group, Some(network), Vec::new()))
    }

    fn over(mut group: RaftCluster, network: Option<Network>, disks: Vec<Mount>) -> Self {
        group.start_all();
        Self {
            group,
            network,
            disks,
        }
    }

    /// Waits for a leader and returns it.
    pub async fn leader(&self) -> usize {
        self.group.leader(&Vec::from_iter(0..SERVERS)).await
    }

    /// Replaces a stopped member with a new one at the same address, and starts it.
    pub async fn replace(&mut self, number: usize) {
        self.group.replace_member(number).await;
        let command = self.group.joining(number);
        self.group.start_as(number, command);
    }

    /// Partitions a member from its peers, or reconnects it.
    pub fn cut(&self, number: usize, is_cut: bool) {
        let network = self.network.as_ref().expect("it has one");
        network.cut(number, is_cut);
    }

    /// Fills all but `spare` bytes of a member's disk and returns the path of the filler file.
    pub fn fill_disk(&self, number: usize, spare: u64) -> PathBuf {
        self.disks[number].fill(spare)
    }
}
