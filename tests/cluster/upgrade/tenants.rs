//! Upgrades servers with tenants. One tenant has the load, and another one has a quota and is idle.

use super::{SERVERS, Upgradable, current, ready, released, upgrade};
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::cluster::{Cluster, Tls};
use crate::support::drill::{Deployment, Drill};
use crate::support::keyspace::{self, put_request};
use crate::support::server::{Server, free_port};
use crate::support::three_members::Trio;
use kvtool::pb::etcdserverpb::PutRequest;
use kvtool::pb::mvccpb::KeyValue;
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

const IDLE_QUOTA_BYTES: u64 = 1 << 20;

struct Tenants {
    // Declared first so that the servers are dropped before their store.
    servers: Vec<Server>,
    /// Without a FoundationDB cluster, the servers are Raft members.
    cluster: Option<Cluster>,
    directory: TempDir,
    authority: CertificateAuthority,
    files: Tls,
    idle_keys: Vec<KeyValue>,
}

impl Tenants {
    /// Starts the servers with `program`, which also creates the idle tenant.
    async fn start(program: &Path, cluster: Option<Cluster>) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let authority = CertificateAuthority::new();
        let mut site = Self {
            servers: Vec::new(),
            cluster,
            files: authority.issue_files(directory.path()),
            directory,
            authority,
            idle_keys: Vec::new(),
        };
        let start = |number| site.serve(number, program, free_port());
        let started = Vec::from_iter((0..SERVERS).map(start));
        site.servers = started.into_iter().map(ready).collect();

        let mut idle = site.connect(0, "idle");
        let put = PutRequest {
            key: "key".into(),
            // The value is large enough to be compressed.
            value: vec![7; 8 << 10].into(),
            ..PutRequest::default()
        };
        idle.kv.put(put).await.expect("written");
        site.idle_keys = keyspace::everything(&idle, 0).await;
        assert_eq!(site.idle_keys.len(), 1);
        site.idle_quota(0, program, &[&format!("--size={IDLE_QUOTA_BYTES}")]);
        site
    }

    fn serve(&self, number: usize, program: &Path, port: u16) -> Server {
        let mut command = Command::new(program);
        command.args(["serve", "--instance-from=client-cert"]);
        command.arg(format!("--listen-client-urls=https://127.0.0.1:{port}"));
        command.arg(format!("--listen-control-urls={}", self.control(number)));
        command.arg("--cert-file").arg(&self.files.certificate);
        command.arg("--key-file").arg(&self.files.key);
        command.arg("--trusted-ca-file").arg(&self.files.authority);
        if let Some(cluster) = &self.cluster {
            command.args(["--store=fdb", &format!("--name=m{number}")]);
            command.arg("--fdb-cluster-file").arg(cluster.file());
        } else {
            command.args(Trio::at(self.directory.path()).flags(number));
        }
        Server::run(command, ([127, 0, 0, 1], port).into())
    }

    fn control(&self, number: usize) -> String {
        format!("unix://{}/{number}.sock", self.directory.path().display())
    }

    fn connect(&self, number: usize, tenant: &str) -> Client {
        let (certificate, key) = self.authority.issue_to(tenant, &[], 1);
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(self.authority.pem()))
            .identity(Identity::from_pem(certificate, key));
        let url = format!("https://localhost:{}", self.servers[number].port());
        let endpoint = Endpoint::from_shared(url).and_then(|it| it.tls_config(tls));
        Client::over(endpoint.expect("a valid endpoint").connect_lazy())
    }

    /// Runs `program instance quota` for the idle tenant, and returns the size limit that it prints.
    fn idle_quota(&self, number: usize, program: &Path, changes: &[&str]) -> Option<u64> {
        let mut command = Command::new(program);
        command.args(["instance", "quota", "idle", "-ojson"]);
        command.args(["--control-url", &self.control(number)]);
        let output = command.args(changes).output().expect("the program runs");
        assert!(output.status.success(), "{output:?}");
        let quota: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        quota["instances"][0]["quota_bytes"].as_u64()
    }
}

impl Deployment for Tenants {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        self.connect(number, "busy")
    }

    fn logged(&mut self, text: &str) -> usize {
        self.servers.iter().map(|server| server.logged(text)).sum()
    }
}

impl Upgradable for Tenants {
    fn restart(&mut self, number: usize, program: &Path) {
        assert!(self.servers[number].terminate().success());
        self.servers[number] = ready(self.serve(number, program, self.servers[number].port()));
    }

    async fn check(&self, number: usize, program: &Path) {
        let idle = self.connect(number, "idle");
        assert_eq!(keyspace::everything(&idle, 0).await, self.idle_keys);
        assert_eq!(
            self.idle_quota(number, program, &[]),
            Some(IDLE_QUOTA_BYTES)
        );
        // A tenant that either version creates must be readable by the other one.
        let put = put_request("key", self.idle_keys[0].value.clone());
        let name = format!("created-by-{}", self.servers[number].pid());
        let mut created = self.connect(number, &name);
        created.kv.put(put).await.expect("written");
        for other in 0..SERVERS {
            let keys = keyspace::everything(&self.connect(other, &name), 0).await;
            assert_eq!(keys, self.idle_keys);
        }
    }
}

async fn upgrade_tenants(test: &'static str, is_on_foundationdb: bool) {
    let Some(released) = &released(test) else {
        return;
    };
    let start = async {
        let cluster = if is_on_foundationdb {
            Some(Cluster::own(test)?)
        } else {
            None
        };
        Some(Tenants::start(released, cluster).await)
    };
    if let Some(drill) = Drill::begin(test, start).await {
        upgrade(drill, released).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_are_upgraded_from_the_last_release() {
    upgrade_tenants("rolling upgrade with tenants", false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foundationdb_servers_are_upgraded_from_the_last_release() {
    upgrade_tenants("rolling upgrade with tenants on FoundationDB", true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn release_continues_with_the_revisions_of_force_new_cluster() {
    let Some(released) = &released("rollback after a recovery") else {
        return;
    };
    let mut site = Tenants::start(released, None).await;
    assert!(site.servers[0].terminate().success());
    site.servers.truncate(1);
    let mut force = Command::new(current());
    force.args(["force-new-cluster", "--data-dir"]);
    let output = force.arg(site.directory.path().join("m0")).output();
    assert!(
        output.as_ref().is_ok_and(|it| it.status.success()),
        "{output:?}"
    );
    site.servers[0] = ready(site.serve(0, released, free_port()));
    let idle = site.connect(0, "idle");
    assert!(keyspace::revision(&idle).await > 1_000_000_000);
    assert_eq!(keyspace::everything(&idle, 0).await, site.idle_keys);
}
