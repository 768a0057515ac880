//! Network namespaces that are removed when the test ends.

use std::io::{BufRead, BufReader};
use std::net::Ipv4Addr;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// Shell script that creates the namespaces and keeps them until its stdin closes, which happens
/// however the test process ends. `$1` is the name prefix, `$2` the prefix of client addresses, and
/// the remaining arguments are the hosts.
const SUPERVISOR: &str = r#"
    name=$1 clients=$2
    shift 2
    if make "$name" "$clients" 2>/dev/null; then echo made; else echo refused; fi
    read -r _
    for host in "$@"; do ip netns del "$name-$host" 2>/dev/null; done
"#;

/// The network namespaces of one test.
pub struct Networks {
    name: String,
    clients: [u8; 3],
    _supervisor: Child,
    /// The namespaces exist as long as this pipe is open.
    _stdin: ChildStdin,
}

impl Networks {
    /// Creates the namespaces of `hosts` by running `body` as a shell function, with the name
    /// prefix in `$1` and the address prefix of the client links in `$2`. Prints a `SKIP` line and
    /// returns `None` if that is not permitted.
    pub fn make(test: &str, body: &str, hosts: &[&str]) -> Option<Self> {
        static MADE: AtomicU32 = AtomicU32::new(0);
        // Concurrent tests need different names and subnets, in one process and in several.
        let count = MADE.fetch_add(1, Ordering::Relaxed);
        let number = std::process::id() + 4099 * count;
        let name = format!("kvt{number}");
        let clients = [10, 128 | (number >> 8) as u8, number as u8];

        let [a, b, c] = clients;
        let script = format!("make() {{\n{body}\n}}\n{SUPERVISOR}");
        let supervisor = Command::new("sh")
            .args(["-c", &script, "keeper", &name, &format!("{a}.{b}.{c}")])
            .args(hosts)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn();
        let mut supervisor = supervisor.expect("there is a shell");
        let stdin = supervisor.stdin.take().expect("piped");

        let mut line = String::new();
        let stdout = supervisor.stdout.take().expect("piped");
        let read = BufReader::new(stdout).read_line(&mut line);
        read.expect("the supervisor reports the result");
        if line.trim() != "made" {
            drop(stdin);
            let _ = supervisor.wait();
            super::skip(
                test,
                "no permission to create network namespaces, or no iproute2",
            );
            return None;
        }

        Some(Self {
            name,
            clients,
            _supervisor: supervisor,
            _stdin: stdin,
        })
    }

    /// Returns the name of a host's namespace.
    pub fn namespace(&self, host: &str) -> String {
        format!("{}-{host}", self.name)
    }

    /// Returns the command prefix that runs a program in a host's namespace.
    pub fn launcher(&self, host: &str) -> Vec<String> {
        let network = self.namespace(host);
        ["ip", "netns", "exec", &network].map(str::to_owned).into()
    }

    /// Returns the client address of server `number`.
    pub fn address(&self, number: usize) -> Ipv4Addr {
        let [a, b, c] = self.clients;
        Ipv4Addr::new(a, b, c, 4 * number as u8 + 2)
    }

    /// Takes a host's link down, or brings it back up.
    pub fn cut(&self, host: &str, link: &str, is_cut: bool) {
        let state = if is_cut { "down" } else { "up" };
        let set = Command::new("ip")
            .args(["-n", &self.namespace(host)])
            .args(["link", "set", link, state])
            .status();
        assert!(set.is_ok_and(|status| status.success()), "{link} {state}");
    }
}
