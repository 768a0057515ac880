//! The members of a Raft cluster as child processes, each with its own data directory.

use super::client::Client;
use super::server::{Server, free_port};
use super::wait::{POLL_INTERVAL, TIMEOUT};
use kvtool::pb::etcdserverpb::{
    MemberAddRequest, MemberListRequest, MemberRemoveRequest, StatusRequest,
};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// The network location of a member.
pub struct Host {
    /// Command prefix that runs a program on this host. Empty for the local host.
    pub launcher: Vec<String>,
    /// The client address and the peer address.
    pub addresses: [IpAddr; 2],
}

impl Host {
    /// Returns the loopback host.
    pub fn here() -> Self {
        Self {
            launcher: Vec::new(),
            addresses: [Ipv4Addr::LOCALHOST.into(); 2],
        }
    }
}

/// A Raft cluster. Not all members need to be running.
pub struct RaftCluster {
    servers: Vec<Option<Server>>,
    members: Vec<Member>,
    flags: Vec<String>,
    _root: TempDir,
}

struct Member {
    directory: PathBuf,
    launcher: Vec<String>,
    client: SocketAddr,
    peer_url: String,
}

impl RaftCluster {
    /// Configures `count` members on loopback with the given flags, without starting them.
    pub fn new(count: usize, flags: &[&str]) -> Self {
        Self::at((0..count).map(|_| Host::here()).collect(), "http", flags)
    }

    /// Configures one member per host, with `scheme` in the peer URLs, without starting them.
    pub fn at(hosts: Vec<Host>, scheme: &str, flags: &[&str]) -> Self {
        super::permits::take(hosts.len());
        let root = tempfile::tempdir().expect("a temporary directory");

        let member = |(number, host): (usize, Host)| {
            let [client, peer] = host.addresses;
            let peer = match (scheme, peer.is_loopback()) {
                // The certificates are issued for host names, not IP addresses.
                ("https", true) => format!("localhost:{}", free_port()),
                _ => SocketAddr::new(peer, free_port()).to_string(),
            };
            Member {
                directory: root.path().join(number.to_string()),
                launcher: host.launcher,
                client: SocketAddr::new(client, free_port()),
                peer_url: format!("{scheme}://{peer}"),
            }
        };

        let members: Vec<_> = hosts.into_iter().enumerate().map(member).collect();
        Self {
            servers: members.iter().map(|_| None).collect(),
            members,
            flags: flags.iter().map(|flag| (*flag).to_owned()).collect(),
            _root: root,
        }
    }

    /// Returns the number of members.
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Returns a member's data directory.
    pub fn directory(&self, number: usize) -> &Path {
        &self.members[number].directory
    }

    /// Changes the data directory of a member that has never run.
    pub fn move_to(&mut self, number: usize, directory: PathBuf) {
        self.members[number].directory = directory;
    }

    /// Returns whether a member runs, but has not yet begun to serve its clients.
    pub fn is_starting(&self, number: usize) -> bool {
        let server = self.servers[number].as_ref();
        server.is_some_and(|server| server.logged("ready to serve") == 0)
    }

    /// Returns a member's peer URL.
    pub fn peer_url(&self, number: usize) -> &str {
        &self.members[number].peer_url
    }

    /// Returns the value for `--initial-cluster`.
    pub fn initial_cluster(&self) -> String {
        let member = |(number, member): (usize, &Member)| format!("m{number}={}", member.peer_url);
        let all: Vec<_> = self.members.iter().enumerate().map(member).collect();
        all.join(",")
    }

    /// Returns the command that starts a member.
    pub fn command(&self, number: usize) -> Command {
        self.command_for(number, &self.initial_cluster())
    }

    /// Like [`command`](Self::command), with other members or with the URLs of relays.
    pub fn command_for(&self, number: usize, initial_cluster: &str) -> Command {
        let Member {
            directory,
            launcher,
            client,
            peer_url,
        } = &self.members[number];

        let program = [super::KVTOOL.to_owned()];
        let mut words = launcher.iter().chain(&program);
        let mut command = super::clean(words.next().expect("at least the program"));
        command
            .args(words)
            .args(["serve", "--name", &format!("m{number}"), "--data-dir"])
            .arg(directory)
            .args(["--listen-client-urls", &format!("http://{client}")])
            .args(["--listen-peer-urls", peer_url])
            .args(["--initial-cluster", initial_cluster])
            .args(&self.flags);
        command
    }

    /// Returns the command that starts a member and joins it to the existing cluster.
    pub fn joining(&self, number: usize) -> Command {
        let mut command = self.command(number);
        command.args(["--initial-cluster-state", "existing"]);
        command
    }

    /// Removes a stopped member and adds a new one with the same peer URL.
    pub async fn replace_member(&self, number: usize) {
        let others = Vec::from_iter((0..self.len()).filter(|other| *other != number));
        let leader = self.leader(&others).await;
        let mut cluster = self.client(leader).await.cluster;
        let url = self.peer_url(number).to_owned();

        let changed = async {
            loop {
                let list = cluster.member_list(MemberListRequest::default()).await;
                let members = list.map_or_else(|_| Vec::new(), |list| list.into_inner().members);
                let old = members
                    .iter()
                    .find(|member| member.peer_ur_ls == [url.clone()]);
                let done = match old {
                    // A member without a name has never started, so an earlier attempt added it.
                    Some(old) if old.name.is_empty() => return,
                    Some(old) => {
                        let request = MemberRemoveRequest { id: old.id };
                        cluster.member_remove(request).await.map(drop)
                    }
                    None => {
                        let request = MemberAddRequest {
                            peer_ur_ls: vec![url.clone()],
                            is_learner: false,
                        };
                        cluster.member_add(request).await.map(drop)
                    }
                };
                // Membership changes are rejected until the other members are stably connected.
                if done.is_err() {
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            }
        };

        let changed = tokio::time::timeout(TIMEOUT, changed).await;
        changed.expect("the members change");
    }

    /// Starts a member without waiting for a quorum.
    pub fn start(&mut self, number: usize) {
        let command = self.command(number);
        self.start_as(number, command);
    }

    /// Starts a member with a custom command.
    pub fn start_as(&mut self, number: usize, command: Command) {
        let server = Server::launch(command, self.members[number].client);
        self.servers[number] = Some(server);
    }

    /// Starts all members.
    pub fn start_all(&mut self) {
        for number in 0..self.len() {
            self.start(number);
        }
    }

    /// Kills a member with `kill -9`.
    pub fn kill(&mut self, number: usize) {
        self.servers[number] = None;
    }

    /// Kills a member with `kill -9` and deletes its data directory.
    pub fn wipe(&mut self, number: usize) {
        self.kill(number);
        std::fs::remove_dir_all(self.directory(number)).expect("it was made");
    }

    /// Returns the process of a running member.
    pub fn server(&mut self, number: usize) -> &mut Server {
        self.servers[number].as_mut().expect("it runs")
    }

    /// Returns a member's client URL.
    pub fn endpoint(&self, number: usize) -> String {
        format!("http://{}", self.members[number].client)
    }

    /// Connects a client to a member.
    pub async fn client(&self, number: usize) -> Client {
        let client = Client::connect(&self.endpoint(number)).await;
        client.expect("connects")
    }

    /// Waits until one of `candidates` reports that it is the leader, and returns it.
    pub async fn leader(&self, candidates: &[usize]) -> usize {
        let lead = async {
            loop {
                for number in candidates {
                    let mut maintenance = self.client(*number).await.maintenance;
                    let status = maintenance.status(StatusRequest {}).await;
                    let leads = status.map(|response| {
                        let status = response.into_inner();
                        Some(status.leader) == status.header.map(|header| header.member_id)
                    });
                    if leads.unwrap_or(false) {
                        return *number;
                    }
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };

        let led = tokio::time::timeout(TIMEOUT, lead).await;
        led.expect("a leader is elected")
    }
}
