//! Network namespaces for FoundationDB and three servers, in which packets can be dropped silently.
//!
//! Each server has a link to the test's clients, and one to FoundationDB's namespace. That namespace
//! also routes the packets between the servers.

use crate::support::network::Networks;
use std::net::{IpAddr, Ipv4Addr};
use std::process::Command;

/// FoundationDB's address, which is only reachable from the test's namespaces.
const CLUSTER: Ipv4Addr = Ipv4Addr::new(10, 99, 0, 1);

/// Shell code that creates the namespaces. `$1` is the name prefix and `$2` the address prefix of
/// the client links.
const MAKE: &str = r#"
    ip netns add "$1-db" && ip -n "$1-db" link set lo up &&
    ip -n "$1-db" address add 10.99.0.1/32 dev lo &&
    ip netns exec "$1-db" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' || return
    for host in 0 1 2; do
        near=$((4 * host + 1)) far=$((4 * host + 2))
        ip netns add "$1-$host" && ip -n "$1-$host" link set lo up &&
        ip link add "$1-$host" type veth peer name clients netns "$1-$host" &&
        ip address add "$2.$near/30" dev "$1-$host" && ip link set "$1-$host" up &&
        ip -n "$1-$host" address add "$2.$far/30" dev clients &&
        ip -n "$1-$host" link set clients up &&
        ip -n "$1-db" link add "server-$host" type veth peer name store netns "$1-$host" &&
        ip -n "$1-db" address add "10.99.1.$near/30" dev "server-$host" &&
        ip -n "$1-db" link set "server-$host" up &&
        ip -n "$1-$host" address add "10.99.1.$far/30" dev store &&
        ip -n "$1-$host" link set store up &&
        ip -n "$1-$host" route add default via "10.99.1.$near" &&
        ip -n "$1-db" route add "$2.$far" via "10.99.1.$far" || return
    done
"#;

pub struct Network(Networks);

impl Network {
    /// Creates the namespaces. Prints a `SKIP` line and returns `None` if that is not permitted.
    pub fn new(test: &str) -> Option<Self> {
        Networks::make(test, MAKE, &["db", "0", "1", "2"]).map(Self)
    }

    /// Returns the command prefix for FoundationDB's namespace, and its address.
    pub fn cluster(&self) -> (Vec<String>, IpAddr) {
        (self.0.launcher("db"), CLUSTER.into())
    }

    pub fn launcher(&self, server: usize) -> Vec<String> {
        self.0.launcher(&server.to_string())
    }

    pub fn client_address(&self, server: usize) -> IpAddr {
        self.0.address(server).into()
    }

    /// Drops the packets from FoundationDB to a server, or ends that.
    pub fn cut_from_store(&self, server: usize, is_cut: bool) {
        let selector = format!("from {CLUSTER} to 10.99.1.{}", 4 * server + 2);
        self.drop_packets(&selector, is_cut);
    }

    /// Drops the packets from a server to the other servers, or ends that.
    pub fn cut_from_peers(&self, server: usize, is_cut: bool) {
        self.drop_packets(&format!("iif server-{server}"), is_cut);
    }

    fn drop_packets(&self, selector: &str, drops: bool) {
        let action = if drops { "add" } else { "delete" };
        let status = Command::new("ip")
            .args(["-n", &self.0.namespace("db"), "rule", action])
            .args(selector.split(' '))
            .arg("blackhole")
            .status();
        assert!(status.is_ok_and(|status| status.success()), "{selector}");
    }
}
