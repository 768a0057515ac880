//! Three etcd members with TLS, a proxy of three kvtool servers, and a switch with a fault.

use super::{command, put, report};
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::cluster::{Cluster, Tls};
use crate::support::env_number;
use crate::support::keyspace::revision;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::relay::Relay;
use crate::support::server::{Etcd, Server, free_port, test_store};
use crate::support::wait::eventually;
use kvtool::pb::etcdserverpb::StatusRequest;
use std::fs::read;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;
use tonic::Code;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

/// What the standby's leader logs at the start of each step of a switch.
const STEPS: [&str; 4] = [
    "starting the switch",
    "fencing the source",
    "copying the last changes",
    "committing the promotion",
];
const READY: &str = "ready to serve client requests";

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Victim {
    Command,
    StandbyLeader,
    EtcdLeader,
}

/// The process that is killed, and the step at which that happens.
pub type Fault = Option<(Victim, &'static str)>;

/// Returns `default`, or every fault with `KVTOOL_SWITCH_FAULTS=1`.
pub fn faults(default: &[Option<Victim>]) -> Vec<Fault> {
    if env_number("KVTOOL_SWITCH_FAULTS", 0) == 0 {
        let mut random = Random::new(crate::support::seed::or(1));
        let mut at_a_step = |victim| (victim, random.pick(&STEPS[1..]));
        return default.iter().map(|it| it.map(&mut at_a_step)).collect();
    }
    let victims = [Victim::Command, Victim::StandbyLeader, Victim::EtcdLeader];
    let all = victims
        .into_iter()
        .flat_map(|victim| STEPS.map(|step| Some((victim, step))));
    [None].into_iter().chain(all).collect()
}

/// Returns a client that shows the certificate of `tls`.
pub fn connect(url: &str, tls: &Tls) -> Client {
    let identity = Identity::from_pem(read(&tls.certificate).unwrap(), read(&tls.key).unwrap());
    let authority = Certificate::from_pem(read(&tls.authority).unwrap());
    let config = ClientTlsConfig::new()
        .ca_certificate(authority)
        .identity(identity);
    let endpoint = Endpoint::from_shared(url.to_owned()).unwrap();
    Client::over(endpoint.tls_config(config).unwrap().connect_lazy())
}

async fn is_leader(mut client: Client) -> bool {
    let status = client.maintenance.status(StatusRequest {}).await;
    status.is_ok_and(|it| it.get_ref().leader == it.get_ref().header.unwrap().member_id)
}

/// etcd members that require the client certificate `tls`, which names the user `root`.
pub struct EtcdCluster {
    pub members: Vec<Server>,
    relays: Vec<Relay>,
    pub tls: Tls,
    _directory: TempDir,
}

impl EtcdCluster {
    pub async fn start(test: &str, count: usize) -> Option<Self> {
        let (etcd, directory) = (Etcd::reference(test)?, tempfile::tempdir().unwrap());
        let authority = CertificateAuthority::new();
        let issued = authority.issue_to("root", &["localhost", "127.0.0.1"], 7);
        let tls = authority.write_files(directory.path(), issued);
        let peers = Vec::from_iter((0..count).map(|_| format!("http://127.0.0.1:{}", free_port())));
        let all = Vec::from_iter(
            peers
                .iter()
                .enumerate()
                .map(|(n, url)| format!("e{n}={url}")),
        );
        let (mut members, mut relays) = (Vec::new(), Vec::new());
        for (number, peer) in peers.iter().enumerate() {
            let port = free_port();
            let mut command = Command::new(&etcd.path);
            command.current_dir(directory.path()).args([
                &format!("--name=e{number}"),
                &format!("--listen-client-urls=https://127.0.0.1:{port}"),
                &format!("--advertise-client-urls=https://127.0.0.1:{port}"),
                &format!("--listen-peer-urls={peer}"),
                &format!("--initial-advertise-peer-urls={peer}"),
                &format!("--initial-cluster={}", all.join(",")),
                &format!("--cert-file={}", tls.certificate.display()),
                &format!("--key-file={}", tls.key.display()),
                &format!("--trusted-ca-file={}", tls.authority.display()),
                "--client-cert-auth",
                "--bcrypt-cost=4",
            ]);
            members.push(Server::run(command, ([127, 0, 0, 1], port).into()));
            relays.push(Relay::to(port).await);
        }
        assert!(
            members
                .iter()
                .all(|it| it.wait_for_log("serving client traffic"))
        );
        Some(Self {
            members,
            relays,
            tls,
            _directory: directory,
        })
    }

    pub fn url(&self, number: usize) -> String {
        format!("https://127.0.0.1:{}", self.members[number].port())
    }

    pub fn follow_flags(&self) -> Vec<String> {
        let urls = self
            .relays
            .iter()
            .map(|it| format!("https://127.0.0.1:{}", it.port));
        vec![
            format!("--follow={}", Vec::from_iter(urls).join(",")),
            format!("--follow-cacert={}", self.tls.authority.display()),
            format!("--follow-cert={}", self.tls.certificate.display()),
            format!("--follow-key={}", self.tls.key.display()),
            "--follow-proxy".to_owned(),
        ]
    }
}

/// Both sides of a switch. The standby is on FoundationDB with `KVTOOL_TEST_STORE=fdb`.
pub struct Site {
    pub standby: RaftCluster,
    pub etcd: EtcdCluster,
}

impl Site {
    pub async fn start(test: &str) -> Option<Self> {
        let etcd = EtcdCluster::start(test, 3).await?;
        let standby = RaftCluster::new(3, &[]);
        let mut site = Self { standby, etcd };
        (0..3).for_each(|number| site.start_member(number));
        assert!((0..3).all(|number| site.standby.server(number).wait_for_log(READY)));
        Some(site)
    }

    fn start_member(&mut self, number: usize) {
        let mut command = self.standby.command(number);
        if test_store() == "fdb" {
            command = Command::new(command.get_program());
            command.args(["serve", "--store=fdb", &format!("--name=m{number}")]);
            command.args(["--listen-client-urls", &self.standby.endpoint(number)]);
            command
                .arg("--fdb-cluster-file")
                .arg(Cluster::get("a switch").unwrap().file());
            command.arg("--instance").arg(self.standby.directory(0));
        }
        command.args(self.etcd.follow_flags());
        self.standby.start_as(number, command);
    }

    /// Promotes the standby in spite of `fault`, and checks that etcd has no later write.
    pub async fn switch(&mut self, fault: Fault) {
        let urls = Vec::from_iter((0..3).map(|it| self.standby.endpoint(it))).join(",");
        let direct = Vec::from_iter((0..3).map(|it| connect(&self.etcd.url(it), &self.etcd.tls)));
        let (leader, mut etcd_leader) = (self.standby.leader(&[0, 1, 2]).await, 0);
        while !is_leader(direct[etcd_leader].clone()).await {
            etcd_leader = (etcd_leader + 1) % 3;
        }
        for relay in &self.etcd.relays {
            relay.delay.send_replace(Some(Duration::from_millis(10)));
        }
        let promote = || command("promote", &urls, &[]).spawn().unwrap();
        let mut first = promote();
        let deadline = std::time::Instant::now() + crate::support::wait::TIMEOUT;
        while self.standby.server(leader).logged("starting the switch") == 0 {
            assert!(deadline.elapsed().is_zero(), "the switch does not begin");
            match first.try_wait().unwrap() {
                // A fault must follow its step closely.
                None => std::thread::sleep(Duration::from_millis(2)),
                Some(status) if status.success() => break,
                // On a busy machine, the command refuses while the standby lags or etcd is slow.
                Some(_) => {
                    let refused = std::mem::replace(&mut first, promote()).wait_with_output();
                    let reason = String::from_utf8(refused.unwrap().stderr).unwrap();
                    let passing = ["behind its source", "does not respond"];
                    assert!(passing.iter().any(|it| reason.contains(it)), "{reason}");
                }
            }
        }
        if let Some((victim, step)) = fault {
            let has_begun = self.standby.server(leader).wait_for_log(step);
            assert!(has_begun, "{:?}", first.wait_with_output());
            match victim {
                Victim::Command => first.kill().unwrap(),
                Victim::StandbyLeader => self.standby.kill(leader),
                Victim::EtcdLeader => self.etcd.members[etcd_leader].kill(),
            }
        }
        let first = first.wait_with_output().unwrap();
        let promoted = match fault {
            None => report(first),
            Some(_) => report(
                command("promote", &urls, &["--allow-unhealthy"])
                    .output()
                    .unwrap(),
            ),
        };
        if let Some((Victim::StandbyLeader, _)) = fault {
            self.start_member(leader);
            assert!(self.standby.server(leader).wait_for_log(READY));
        }
        let survivor = &direct[(etcd_leader + 1) % 3];
        let is_fenced =
            async || put(survivor, "late", 0).await.unwrap_err().code() == Code::DataLoss;
        eventually("an etcd leader", is_fenced).await;
        assert_eq!(promoted["revision"], revision(survivor).await);
    }
}
