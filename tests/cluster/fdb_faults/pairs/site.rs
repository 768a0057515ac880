//! Three servers on one FoundationDB, on which faults can begin and end.

use super::TEST;
use super::faults::{Fault, Fault::*, SERVERS};
use super::network::Network;
use crate::cluster::raft_faults::pairs::rules::Rule;
use crate::cluster::raft_faults::pairs::servers::Servers;
use crate::support;
use crate::support::cluster::Cluster;
use crate::support::mount::Mount;
use crate::support::server::Server;
use std::net::SocketAddr;
use std::ops::Range;
use tempfile::TempDir;

/// Each server has its own address, so they can all use one port.
const PORT: u16 = 2379;
const DISK: &str = "size=1g";
/// What a full disk has left: FoundationDB's reserve, and less than kvtool's margin.
const FULL_DISK_FREE_BYTES: u64 = 106_000_000;
/// The start of an `fdbcli` command that writes the lock, whose `unlock` needs a terminal.
const WRITE_LOCK: &str = "writemode on; option on ACCESS_SYSTEM_KEYS; option on LOCK_AWARE";

/// The fields are dropped in order: the servers, FoundationDB, its disk, and the network.
pub struct Site {
    servers: Vec<Server>,
    cluster: Cluster,
    disk: Mount,
    network: Network,
    files: TempDir,
    standing: Vec<Fault>,
}

impl Site {
    /// Starts a healthy cluster. Reports a skip and returns `None` if this machine cannot.
    pub fn start() -> Option<Self> {
        let network = Network::new(TEST)?;
        let disk = Mount::new(TEST, DISK)?;
        std::fs::create_dir(disk.data()).expect("creates");
        let (launcher, address) = network.cluster();
        let mut site = Self {
            servers: Vec::new(),
            cluster: Cluster::on_disk(TEST, &launcher, address, &disk.data())?,
            disk,
            network,
            files: tempfile::tempdir().expect("a temporary directory"),
            standing: Vec::new(),
        };

        for number in 0..SERVERS {
            // Each client library keeps its own file up to date, as it would on its own machine.
            std::fs::copy(site.cluster.file(), site.cluster_file(number)).expect("copies");
            let server = site.start_server(number);
            assert!(server.wait_for_log("ready to serve client requests"));
            site.servers.push(server);
        }
        Some(site)
    }

    fn cluster_file(&self, number: usize) -> String {
        self.file(&format!("{number}.cluster"))
    }

    /// Starts a server. One that starts again waits for FoundationDB, as in production.
    fn start_server(&self, number: usize) -> Server {
        let is_first_start = number == self.servers.len();
        let launcher = self.network.launcher(number);
        let mut command = support::clean(&launcher[0]);
        command
            .args(&launcher[1..])
            .args([support::KVTOOL, "serve", "--store", "fdb"])
            .args(["--name", &number.to_string()])
            .args(["--listen-client-urls", &self.endpoint(number)])
            .args(["--advertise-client-urls", &self.endpoint(number)])
            .args(["--fdb-cluster-file", &self.cluster_file(number)])
            .arg(format!("--fdb-create-instances={is_first_start}"));
        Server::launch(command, self.address(number))
    }

    fn address(&self, number: usize) -> SocketAddr {
        SocketAddr::new(self.network.client_address(number), PORT)
    }

    pub fn begin(&mut self, fault: Fault) {
        match fault {
            NoStore(server) => self.network.cut_from_store(server, true),
            NoPeers(server) => self.network.cut_from_peers(server, true),
            Freeze(server) => self.servers[server].signal("STOP"),
            Kill(server) => self.servers[server].kill(),
            Full => {
                let disk = rustix::fs::statvfs(self.disk.data()).expect("it is mounted");
                let used_bytes = (disk.f_blocks - disk.f_bfree) * disk.f_frsize;
                let size = format!("size={}", used_bytes + FULL_DISK_FREE_BYTES);
                self.disk.remount(&size);
            }
            NewCoordinators => self.cluster.command("coordinators description=next"),
            Locked => self.cluster.command("lock"),
            Paused => self.cluster.signal("STOP"),
        }
        self.standing.push(fault);
    }

    pub fn end(&mut self, fault: Fault) {
        match fault {
            NoStore(server) => self.network.cut_from_store(server, false),
            NoPeers(server) => self.network.cut_from_peers(server, false),
            Freeze(server) => self.servers[server].signal("CONT"),
            Kill(server) => self.servers[server] = self.start_server(server),
            Full => self.disk.remount(DISK),
            NewCoordinators => {}
            Locked => self
                .cluster
                .command(&format!(r"{WRITE_LOCK}; clear \xff/dbLocked")),
            Paused => self.cluster.signal("CONT"),
        }
        self.standing.retain(|standing| *standing != fault);
    }

    fn has_any(&self, faults: &[Fault]) -> bool {
        faults.iter().any(|fault| self.standing.contains(fault))
    }

    fn reaches_store(&self, server: usize) -> bool {
        !self.has_any(&[NoStore(server), Locked, Paused])
    }
}

impl Drop for Site {
    /// Ends FoundationDB first, because its disk cannot be unmounted while it has files open.
    fn drop(&mut self) {
        self.cluster.stop();
    }
}

impl Servers for Site {
    fn all(&self) -> Range<usize> {
        0..SERVERS
    }

    fn endpoint(&self, server: usize) -> String {
        format!("http://{}", self.address(server))
    }

    fn file(&self, name: &str) -> String {
        self.files.path().join(name).display().to_string()
    }

    /// A server needs FoundationDB and nothing else. It has no data of its own, so it can give no
    /// snapshot without FoundationDB.
    fn rules_for(&self, server: usize) -> Vec<Rule> {
        if !self.is_sound(server) {
            return Vec::new();
        }

        let reaches_store = self.reaches_store(server);
        let is_full = self.has_any(&[Full]);
        let first_usable = self.all().find(|one| !self.cannot_count(*one));
        Rule::select([
            (Rule::Serves, reaches_store && !is_full),
            (Rule::RejectsPuts, reaches_store && is_full),
            (Rule::Refuses, !reaches_store),
            (Rule::Ready, reaches_store),
            (Rule::Unready, true),
            (Rule::Diagnoses, first_usable == Some(server)),
            (Rule::Watches, true),
            (Rule::Responds, true),
            (Rule::GivesCopy, reaches_store),
        ])
    }

    fn is_healthy(&self) -> bool {
        self.standing.is_empty()
    }

    fn is_sound(&self, server: usize) -> bool {
        !self.has_any(&[Freeze(server), Kill(server)])
    }

    fn cannot_count(&self, server: usize) -> bool {
        !self.is_sound(server) || !self.reaches_store(server)
    }

    fn hangs_in_shutdown(&self, _: usize) -> bool {
        false
    }
}
