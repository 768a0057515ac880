//! A FoundationDB cluster with two kvtool servers, for fault injection.

use super::clock::Clock;
use super::network::Network;
use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::drill;
use crate::support::server::{Server, free_port};
use kvtool::pb::etcdserverpb::StatusRequest;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// Number of kvtool servers.
pub const SERVERS: usize = 2;

/// A cluster and its servers.
pub struct Testbed {
    // Declared first so that the servers are dropped before the cluster.
    pub servers: Vec<Server>,
    pub cluster: Cluster,
    pub network: Option<Network>,
    pub clocks: Vec<Clock>,
}

impl drill::Deployment for Testbed {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        let client = Client::connect(&self.servers[number].endpoint()).await;
        client.expect("connects")
    }

    fn logged(&mut self, text: &str) -> usize {
        self.servers.iter().map(|server| server.logged(text)).sum()
    }
}

impl Testbed {
    /// Starts everything on loopback.
    pub fn new(test: &str) -> Option<Self> {
        Some(Self::over(Cluster::own(test)?, None, Vec::new(), &[]))
    }

    /// Starts the cluster and each server in separate network namespaces.
    pub fn with_network(test: &str) -> Option<Self> {
        let network = Network::new(test)?;
        let (launcher, address) = network.cluster();
        let cluster = Cluster::behind(test, &launcher, address)?;
        Some(Self::over(cluster, Some(network), Vec::new(), &[]))
    }

    /// Makes the client library of each server inject all the errors that it can.
    pub fn with_buggify(test: &str) -> Option<Self> {
        let variables = [
            ("FDB_NETWORK_OPTION_CLIENT_BUGGIFY_ENABLE", ""),
            (
                "FDB_NETWORK_OPTION_CLIENT_BUGGIFY_SECTION_ACTIVATED_PROBABILITY",
                "100",
            ),
            (
                "FDB_NETWORK_OPTION_CLIENT_BUGGIFY_SECTION_FIRED_PROBABILITY",
                "5",
            ),
        ];
        Some(Self::over(
            Cluster::own(test)?,
            None,
            Vec::new(),
            &variables,
        ))
    }

    /// Starts each server with its own adjustable clock.
    pub fn with_clocks(test: &str) -> Option<Self> {
        let clocks = [Clock::new(test)?, Clock::new(test)?];
        Some(Self::over(Cluster::own(test)?, None, clocks.into(), &[]))
    }

    fn over(
        cluster: Cluster,
        network: Option<Network>,
        clocks: Vec<Clock>,
        variables: &[(&str, &str)],
    ) -> Self {
        let start = |number: usize| {
            let (launcher, address) = match &network {
                Some(network) => network.server(number),
                None => (Vec::new(), IpAddr::from(Ipv4Addr::LOCALHOST)),
            };
            let address = SocketAddr::new(address, free_port());
            let program = [support::KVTOOL.to_owned()];
            let mut words = launcher.into_iter().chain(program);
            let mut command = support::clean(words.next().expect("at least the program"));
            command
                .args(words)
                .args(["serve", "--store", "fdb", "--log-level", "debug"])
                .args(["--name", &number.to_string()])
                .args(["--listen-client-urls", &format!("http://{address}")])
                .arg("--fdb-cluster-file")
                .arg(cluster.file())
                .envs(variables.iter().copied());
            if let Some(clock) = clocks.get(number) {
                clock.apply_to(&mut command);
            }
            Server::launch(command, address)
        };
        Self {
            servers: (0..SERVERS).map(start).collect(),
            cluster,
            network,
            clocks,
        }
    }
}

/// Returns whether a server reports that it is the leader, or `None` if its status is unavailable.
pub async fn is_leader(client: &Client) -> Option<bool> {
    let status = client.clone().maintenance.status(StatusRequest {}).await;
    let status = status.ok()?.into_inner();
    Some(status.leader == status.header?.member_id)
}
