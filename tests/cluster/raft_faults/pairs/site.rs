//! A cluster of real processes that can be put into any [`Condition`].

use super::super::network::Network;
use super::faults::{Condition, Kind::*, Member};
use super::router::Router;
use super::rules::Rule;
use super::scenario::Scenario;
use super::servers::Servers;
use super::{ELECTION_TIMEOUT, TEST};
use crate::support::client::Client;
use crate::support::mount::Mount;
use crate::support::raft_cluster::RaftCluster;
use crate::support::skip;
use crate::support::sync_fault::SyncFault;
use crate::support::timers::Timers;
use crate::support::wait::retry;
use kvtool::pb::etcdserverpb::StatusRequest;
use std::net::SocketAddrV4;
use std::path::PathBuf;
use std::time::Duration;
use tempfile::TempDir;

const SYNC_DELAY: Duration = Duration::from_millis(300);
/// A disk has room for the whole log, and shrinks before it is filled.
const LARGE_DISK: &str = "size=8g";
const SMALL_DISK: &str = "size=128m";

/// One member.
struct Host {
    /// Its number in the [`RaftCluster`] and in its name, which is independent of its role.
    number: usize,
    id: u64,
    tracer: Option<SyncFault>,
    filler: Option<PathBuf>,
}

/// A cluster in which each member has its own network and disk.
///
/// The fields are dropped in order, also on a panic: tracers, servers, disks, and the network.
pub struct Site {
    hosts: Vec<Host>,
    cluster: RaftCluster,
    disks: Vec<Mount>,
    router: Router,
    _network: Network,
    files: TempDir,
    pub condition: Condition,
}

impl Site {
    /// Starts a healthy cluster. Reports a skip and returns `None` if this machine cannot.
    pub async fn start(scenario: &Scenario) -> Option<Self> {
        let size = scenario.size;
        let network = Network::new(TEST, size)?;
        let Some(router) = Router::new(&network.hub(), size) else {
            skip(TEST, "cannot create a TUN device");
            return None;
        };
        let disks: Option<Vec<_>> = (0..size).map(|_| Mount::new(TEST, LARGE_DISK)).collect();
        let files = tempfile::tempdir().expect("a temporary directory");
        let mut flags = vec![format!(
            "--election-timeout={}",
            ELECTION_TIMEOUT.as_millis()
        )];
        if scenario.has(HungReads) {
            flags.push("--cache-bytes=256KiB".to_owned());
        }
        if scenario.recovers() {
            let archive = files.path().join("archive");
            std::fs::create_dir(&archive).expect("creates");
            flags.push(format!("--cluster-size={size}"));
            flags.push(format!("--restore-from={}", archive.display()));
        }
        let flags = Vec::from_iter(flags.iter().map(String::as_str));
        let hosts = (0..size).map(|number| network.host(number)).collect();
        let mut site = Self {
            hosts: Vec::new(),
            cluster: RaftCluster::at(hosts, "http", &flags),
            disks: disks?,
            router,
            _network: network,
            files,
            condition: Condition::of(size, &[]),
        };
        site.start_members().await;
        Some(site)
    }

    async fn start_members(&mut self) {
        Timers::Real.choose();
        for (number, disk) in self.disks.iter().enumerate() {
            self.cluster.move_to(number, disk.data());
            self.cluster.start(number);
        }
        for number in self.condition.all() {
            let id = retry(async || {
                let mut client = Client::connect(&self.cluster.endpoint(number)).await?;
                let status = client
                    .maintenance
                    .status(StatusRequest {})
                    .await?
                    .into_inner();
                anyhow::ensure!(status.leader != 0 && !status.is_learner, "{status:?}");
                Ok(status.header.unwrap_or_default().member_id)
            })
            .await;
            self.hosts.push(Host {
                number,
                id,
                tracer: None,
                filler: None,
            });
        }
        let leader = self
            .cluster
            .leader(&Vec::from_iter(self.condition.all()))
            .await;
        self.hosts.swap(0, leader);
    }

    /// Begins and ends faults, so that exactly those of `wanted` stand. Reports a skip and returns
    /// `None` if this machine cannot inject one.
    pub async fn impose(&mut self, wanted: Condition) -> Option<()> {
        for from in wanted.all() {
            for to in wanted.all() {
                self.router.set(
                    self.peer_address(from),
                    self.peer_address(to),
                    wanted.links[from][to],
                );
            }
        }
        for member in wanted.all() {
            self.change(member, wanted.members[member]).await?;
        }
        self.condition = wanted;
        Some(())
    }

    async fn change(&mut self, member: usize, new: Member) -> Option<()> {
        let old = self.condition.members[member];
        if old == new {
            return Some(());
        }
        let host = &mut self.hosts[member];
        let disk = &self.disks[host.number];
        let is_down = |member: Member| matches!(member.process, Some(Kill | Stop));
        let mut may_have_exited = is_down(old);
        if old.disk != new.disk {
            host.tracer = None;
            if let Some(filler) = host.filler.take() {
                std::fs::remove_file(filler).expect("it was made");
                disk.remount(LARGE_DISK);
                may_have_exited = true;
            }
        }
        if may_have_exited && !is_down(new) {
            self.cluster.kill(host.number);
            self.cluster.start(host.number);
        }
        let server = self.cluster.server(host.number);
        match new.process {
            Some(Freeze) => server.signal("STOP"),
            Some(Kill) => {
                server.signal("KILL");
                // A traced process keeps its sockets until its tracer lets it end.
                host.tracer = None;
            }
            Some(Stop) if old.process.is_none() => server.signal("TERM"),
            _ => server.signal("CONT"),
        }
        host.tracer = match new.disk.filter(|_| old.disk != new.disk) {
            Some(SlowSyncs) => SyncFault::delay(server.pid(), SYNC_DELAY).await,
            Some(StalledSyncs) => SyncFault::stall(server.pid()).await,
            Some(HungReads) => SyncFault::stall_reads(server.pid()).await,
            Some(FullDisk) => {
                disk.remount(SMALL_DISK);
                host.filler = Some(disk.fill(0));
                return Some(());
            }
            _ => return Some(()),
        };
        if host.tracer.is_none() {
            skip(TEST, "strace is missing or cannot attach");
            return None;
        }
        Some(())
    }

    /// Stops a sound member cleanly, and starts it again.
    pub fn restart(&mut self, member: usize) {
        let number = self.hosts[member].number;
        self.cluster.server(number).terminate();
        self.cluster.start(number);
    }

    fn is_starting(&self, member: usize) -> bool {
        self.cluster.is_starting(self.hosts[member].number)
    }

    fn peer_address(&self, member: usize) -> SocketAddrV4 {
        let url = self.cluster.peer_url(self.hosts[member].number);
        url.trim_start_matches("http://")
            .parse()
            .expect("an address")
    }

    pub fn id(&self, member: usize) -> u64 {
        self.hosts[member].id
    }

    /// Returns the value of `--endpoints` for these members.
    pub fn endpoints(&self, members: impl Iterator<Item = usize>) -> String {
        Vec::from_iter(members.map(|member| self.endpoint(member))).join(",")
    }

    pub async fn client(&self, member: usize) -> Client {
        Client::as_kvtool(&self.endpoint(member)).await
    }

    pub fn data_dir(&self, member: usize) -> String {
        self.cluster
            .directory(self.hosts[member].number)
            .display()
            .to_string()
    }
}

impl Servers for Site {
    fn all(&self) -> std::ops::Range<usize> {
        self.condition.all()
    }

    fn endpoint(&self, member: usize) -> String {
        self.cluster.endpoint(self.hosts[member].number)
    }

    fn file(&self, name: &str) -> String {
        self.files.path().join(name).display().to_string()
    }

    fn rules_for(&self, member: usize) -> Vec<Rule> {
        let condition = &self.condition;
        let is_in_quorum = condition.is_in_quorum(member);
        // A member that has started without a quorum is silent, so that clients pass it over.
        if !condition.runs(member) || (self.is_starting(member) && !is_in_quorum) {
            return Vec::new();
        }

        let first_sound = condition.all().find(|one| condition.is_sound(*one));
        let is_cut_off = condition.is_cut_off(member) && condition.has_quorum();
        Rule::select([
            (Rule::Serves, is_in_quorum),
            (Rule::ServesFromPeer, condition.can_use_peers(member)),
            (Rule::Refuses, is_cut_off),
            (Rule::Ready, is_in_quorum),
            (Rule::Unready, true),
            (Rule::Diagnoses, first_sound == Some(member)),
            (Rule::Watches, true),
            (Rule::Responds, true),
            (Rule::GivesCopy, condition.is_sound(member)),
        ])
    }

    fn is_healthy(&self) -> bool {
        self.condition.is_healthy()
    }

    fn is_sound(&self, member: usize) -> bool {
        self.condition.is_sound(member)
    }

    fn cannot_count(&self, member: usize) -> bool {
        self.condition.cannot_count(member)
    }

    fn hangs_in_shutdown(&self, member: usize) -> bool {
        self.condition.hangs_in_shutdown(member)
    }
}
