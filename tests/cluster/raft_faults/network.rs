//! A separate network namespace for each member, with links that can be cut.
//!
//! Each member has two links: one to its peers through a hub, which tests cut, and one to the
//! clients in the test's own namespace. A cut link drops packets silently.

use crate::support::network::Networks;
use crate::support::raft_cluster::Host;
use std::net::Ipv4Addr;

/// Shell code that creates the namespaces. `$1` is the name prefix and `$2` the address prefix of
/// the client links.
const MAKE: &str = r#"
    hub=$1-hub
    ip netns add "$hub" && ip -n "$hub" link set lo up &&
    ip netns exec "$hub" sh -c "echo 1 >/proc/sys/net/ipv4/ip_forward" || return
    for host in HOSTS; do
        ip netns add "$1-$host" && ip -n "$1-$host" link set lo up &&
        ip link add "$1-$host" type veth peer name clients netns "$1-$host" &&
        ip address add "$2.$((4 * host + 1))/30" dev "$1-$host" &&
        ip link set "$1-$host" up &&
        ip -n "$1-$host" address add "$2.$((4 * host + 2))/30" dev clients &&
        ip -n "$1-$host" link set clients up &&
        ip -n "$hub" link add "member-$host" type veth peer name peers netns "$1-$host" &&
        ip -n "$hub" address add "10.99.2.$((4 * host + 1))/30" dev "member-$host" &&
        ip -n "$hub" link set "member-$host" up &&
        ip -n "$1-$host" address add "10.99.2.$((4 * host + 2))/30" dev peers &&
        ip -n "$1-$host" link set peers up &&
        ip -n "$1-$host" route add 10.99.2.0/24 via "10.99.2.$((4 * host + 1))" || return
    done
"#;

/// The namespaces of a cluster's members.
pub struct Network(Networks);

impl Network {
    /// Creates the namespaces of `members` hosts. Prints a `SKIP` line and returns `None` if that is
    /// not permitted.
    pub fn new(test: &str, members: usize) -> Option<Self> {
        let hosts = Vec::from_iter((0..members).map(|host| host.to_string()));
        let make = MAKE.replace("HOSTS", &hosts.join(" "));
        let all = Vec::from_iter(hosts.iter().map(String::as_str).chain(["hub"]));
        Networks::make(test, &make, &all).map(Self)
    }

    /// Returns the host of a member.
    pub fn host(&self, number: usize) -> Host {
        let peer = Ipv4Addr::new(10, 99, 2, 4 * number as u8 + 2);
        Host {
            launcher: self.0.launcher(&number.to_string()),
            addresses: [self.0.address(number).into(), peer.into()],
        }
    }

    /// Returns the name of the hub's namespace. Its link to member `N` is called `member-N`.
    pub fn hub(&self) -> String {
        self.0.namespace("hub")
    }

    /// Partitions a member from its peers, or reconnects it.
    pub fn cut(&self, number: usize, is_cut: bool) {
        self.0.cut("hub", &format!("member-{number}"), is_cut);
    }
}
