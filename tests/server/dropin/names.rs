//! Tests members whose addresses are spelled in several ways, or whose names do not resolve.

use super::{READY, Server, clean_command, etcd};
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::free_port;
use crate::support::skip;
use crate::support::wait::TIMEOUT;
use kvtool::pb::etcdserverpb::{MemberAddRequest, MemberListRequest};
use simple_dns::rdata::{RData, SRV};
use simple_dns::{CLASS, Name, Packet, ResourceRecord};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::UdpSocket;
use tokio::time::{sleep, timeout};

/// Runs a program that takes all names from the file `hosts` in the working directory.
const WITH_OWN_NAMES: &str = r#"mount --bind hosts /etc/hosts &&
    { [ ! -e resolv.conf ] || mount --bind resolv.conf /etc/resolv.conf; } &&
    mount --bind nsswitch.conf /etc/nsswitch.conf && exec "$0" "$@""#;

/// A working directory with a hosts file, and the ports of two members.
struct Hosts {
    directory: TempDir,
    clients: [String; 2],
    peers: [u16; 2],
}

impl Hosts {
    fn new(test: &str, names: &str) -> Option<Self> {
        let hosts = Self {
            directory: TempDir::new().unwrap(),
            clients: [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port())),
            peers: [free_port(), free_port()],
        };
        hosts.set(names);
        fs::write(hosts.directory.path().join("nsswitch.conf"), "hosts: files").unwrap();
        let tried = hosts.command("true".as_ref()).output();
        if !tried.is_ok_and(|output| output.status.success()) {
            skip(test, "no permission to create a mount namespace");
            return None;
        }
        Some(hosts)
    }

    /// Makes `names` the only names of 127.0.0.1.
    fn set(&self, names: &str) {
        let text = format!("127.0.0.1 {names}\n");
        fs::write(self.directory.path().join("hosts"), text).unwrap();
    }

    fn command(&self, program: &Path) -> Command {
        let mut command = clean_command("unshare".as_ref(), self.directory.path());
        command.args(["--mount", "sh", "-c", WITH_OWN_NAMES]);
        command.arg(program);
        command
    }

    /// Starts a name server for these programs. It lists both members in the SRV records of `record`.
    async fn serve_records(&self, record: &'static str) {
        let [_, a, b, c] = std::process::id().to_be_bytes();
        let address = std::net::Ipv4Addr::new(127, a + 1, b, c);
        let socket = UdpSocket::bind((address, 53)).await.unwrap();
        let config = format!("nameserver {address}\nsearch test\n");
        fs::write(self.directory.path().join("resolv.conf"), config).unwrap();
        let members = [("a.test", self.peers[0]), ("b.test", self.peers[1])];
        tokio::spawn(async move {
            let mut request = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut request).await {
                let mut response = Packet::parse(&request[..length]).unwrap().into_reply();
                let asked = response.questions[0].qname.clone();
                for (host, port) in members.into_iter().filter(|_| asked.to_string() == record) {
                    let target = Name::new_unchecked(host);
                    let service = RData::SRV(SRV {
                        priority: 0,
                        weight: 0,
                        port,
                        target,
                    });
                    response.answers.push(ResourceRecord::new(
                        asked.clone(),
                        CLASS::IN,
                        1,
                        service,
                    ));
                }
                let response = response.build_bytes_vec().unwrap();
                socket.send_to(&response, client).await.unwrap();
            }
        });
    }

    /// Returns the command for member `index`, which advertises the host `own`. The initial members
    /// are at `hosts`.
    fn member(&self, index: usize, scheme: &str, own: &str, hosts: &[&str]) -> Command {
        let url = |host: &str, index: usize| format!("{scheme}://{host}:{}", self.peers[index]);
        let listed = hosts.iter().enumerate();
        let listed = listed.map(|(index, host)| format!("m{index}={}", url(host, index)));
        let mut command = self.command(etcd(self.directory.path()).get_program().as_ref());
        command
            .args(["--name", &format!("m{index}")])
            .args(["--listen-client-urls", &self.clients[index]])
            .args(["--advertise-client-urls", &self.clients[index]])
            .args(["--listen-peer-urls", &url("127.0.0.1", index)])
            .args(["--initial-advertise-peer-urls", &url(own, index)])
            .args(["--initial-cluster", &Vec::from_iter(listed).join(",")]);
        command
    }

    async fn put(&self, index: usize) {
        let put = put_request("key", "");
        let mut client = Client::connect(&self.clients[index]).await.unwrap();
        client.kv.put(put).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_bootstrap_and_join_under_other_spellings() {
    let Some(hosts) = Hosts::new("spellings of peer URLs", "other.test") else {
        return;
    };
    // The name of a new pod appears in DNS only after the pod has started.
    let mut first = Server::spawn(hosts.member(0, "http", "127.0.0.1", &["a.test"]));
    first.until(|entry| {
        entry["msg"]
            .as_str()
            .unwrap()
            .contains("waiting up to 30 s")
    });
    hosts.set("a.test a b.test");
    first.wait_for_message(READY);
    let add = MemberAddRequest {
        peer_ur_ls: vec![format!("http://[::ffff:127.0.0.1]:{}", hosts.peers[1])],
        is_learner: true,
    };
    let mut client = Client::connect(&hosts.clients[0]).await.unwrap();
    client.cluster.member_add(add).await.unwrap();
    let joining = |hosts_listed| {
        let mut command = hosts.member(1, "http", "b.test", hosts_listed);
        command.arg("--initial-cluster-state=existing");
        command
    };
    let refusal = super::takeover::refusal(joining(&["a", "127.0.0.2"]));
    assert!(refusal.contains("does not match cluster"), "{refusal}");
    Server::start(joining(&["A", "B.test."]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_member_serves_while_it_cannot_resolve_the_other() {
    let Some(hosts) = Hosts::new("a name that is gone", "a.test b.test") else {
        return;
    };
    let names = ["a.test", "b.test"];
    let spawn = |index| Server::spawn(hosts.member(index, "http", names[index], &names));
    let [mut first, mut second] = [0, 1].map(spawn);
    first.wait_for_message(READY);
    second.wait_for_message(READY);
    hosts.set("b.test");
    drop(second);
    let mut second = spawn(1);
    second.wait_for_message(READY);
    hosts.put(1).await;
    hosts.set("a.test b.test");
    second.wait_for_message("established TCP streaming connection with remote peer");
    hosts.put(1).await;
}

/// A wildcard can only be checked by a reverse lookup, whose first name is not the member's.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wildcard_certificate_matches_any_name_of_the_address() {
    let Some(hosts) = Hosts::new("reverse lookups", "localhost a.peers.test b.peers.test") else {
        return;
    };
    let authority = CertificateAuthority::new();
    let certificate = authority.issue_to("peer", &["*.peers.test"], 1);
    authority.write_files(hosts.directory.path(), certificate);
    let names = ["a.peers.test", "b.peers.test"];
    let spawn = |index| {
        let mut command = hosts.member(index, "https", names[index], &names);
        command.args([
            "--peer-cert-file=certificate.pem",
            "--peer-key-file=key.pem",
        ]);
        command.arg("--peer-trusted-ca-file=authority.pem");
        Server::spawn(command)
    };
    let [mut first, _second] = [0, 1].map(spawn);
    first.wait_for_message(READY);
    hosts.put(0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_find_each_other_in_srv_records() {
    let Some(hosts) = Hosts::new("discovery in DNS", "a.test b.test") else {
        return;
    };
    hosts
        .serve_records("_etcd-server-blue._tcp.example.test")
        .await;
    let member = |index, own, cluster: &str| {
        let mut command = hosts.member(index, "http", own, &[]);
        command.args(["--discovery-srv=example", "--discovery-srv-name", cluster]);
        command
    };
    for (own, cluster, expected) in [
        (
            "127.0.0.1",
            "red",
            "no SRV records for _etcd-server-ssl-red._tcp.example or",
        ),
        ("127.0.0.2", "blue", "cannot find local etcd member"),
    ] {
        let refusal = super::takeover::refusal(member(0, own, cluster));
        assert!(refusal.contains(expected), "{refusal}");
    }
    let [mut first, mut second] = [0, 1].map(|it| Server::spawn(member(it, "127.0.0.1", "blue")));
    first.wait_for_message(READY);
    second.wait_for_message(READY);
    // A member with data does not need the records.
    drop(second);
    let _second = Server::start(member(1, "127.0.0.1", "gone"));
    hosts.put(1).await;
    for url in &hosts.clients {
        let mut client = Client::connect(url).await.unwrap();
        // A member publishes its name in the background.
        let naming = async {
            loop {
                let request = MemberListRequest { linearizable: true };
                let listed = client.cluster.member_list(request).await.unwrap();
                let members = listed.into_inner().members.into_iter();
                let mut names = Vec::from_iter(members.map(|it| it.name));
                names.sort();
                if names == ["m0", "m1"] {
                    break;
                }
                sleep(Duration::from_millis(100)).await;
            }
        };
        timeout(TIMEOUT, naming).await.unwrap();
    }
}
