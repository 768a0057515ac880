//! Separate network namespaces for the cluster and each server, with links that can be cut.
//!
//! Each server has two links: one to the cluster, which tests cut, and one to the clients in the
//! test's own namespace. A cut link drops packets silently.

use crate::support::network::Networks;
use std::net::{IpAddr, Ipv4Addr};

/// The cluster's address, which is only reachable from the test's namespaces.
const CLUSTER: Ipv4Addr = Ipv4Addr::new(10, 99, 0, 1);

/// Shell code that creates the namespaces. `$1` is the name prefix and `$2` the address prefix of
/// the client links.
const MAKE: &str = r#"
    ip netns add "$1-db" && ip -n "$1-db" link set lo up &&
    ip -n "$1-db" address add 10.99.0.1/32 dev lo || return
    for host in 0 1; do
        ip netns add "$1-$host" && ip -n "$1-$host" link set lo up &&
        ip link add "$1-$host" type veth peer name clients netns "$1-$host" &&
        ip address add "$2.$((4 * host + 1))/30" dev "$1-$host" &&
        ip link set "$1-$host" up &&
        ip -n "$1-$host" address add "$2.$((4 * host + 2))/30" dev clients &&
        ip -n "$1-$host" link set clients up &&
        ip -n "$1-db" link add "server-$host" type veth peer name store netns "$1-$host" &&
        ip -n "$1-db" address add "10.99.1.$((4 * host + 1))/30" dev "server-$host" &&
        ip -n "$1-db" link set "server-$host" up &&
        ip -n "$1-$host" address add "10.99.1.$((4 * host + 2))/30" dev store &&
        ip -n "$1-$host" link set store up &&
        ip -n "$1-$host" route add 10.99.0.1 via "10.99.1.$((4 * host + 1))" || return
    done
"#;

/// The namespaces of one cluster and two servers.
pub struct Network(Networks);

impl Network {
    /// Creates the namespaces. Prints a `SKIP` line and returns `None` if that is not permitted.
    pub fn new(test: &str) -> Option<Self> {
        Networks::make(test, MAKE, &["db", "0", "1"]).map(Self)
    }

    /// Returns the command prefix for the cluster's namespace, and the cluster's address.
    pub fn cluster(&self) -> (Vec<String>, IpAddr) {
        (self.0.launcher("db"), CLUSTER.into())
    }

    /// Returns the command prefix for a server's namespace, and the server's client address.
    pub fn server(&self, number: usize) -> (Vec<String>, IpAddr) {
        let host = number.to_string();
        (self.0.launcher(&host), self.0.address(number).into())
    }

    /// Cuts or restores the link between a server and the cluster.
    pub fn cut(&self, number: usize, is_cut: bool) {
        self.0.cut("db", &format!("server-{number}"), is_cut);
    }
}
