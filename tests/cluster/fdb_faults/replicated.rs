//! Injects each kind of fault once into a cluster of five processes with `double` redundancy.

use super::network::Network;
use super::testbed::SERVERS;
use crate::support::ca::CertificateAuthority;
use crate::support::client::{Client, get};
use crate::support::cluster::{Tls, programs};
use crate::support::drill::{Deployment, Drill};
use crate::support::mount::Mount;
use crate::support::server::Server;
use crate::support::wait::{TIMEOUT, eventually};
use crate::support::{self, long, note, skip};
use futures_util::stream;
use kvtool::pb::etcdserverpb::{LeaseGrantRequest, LeaseKeepAliveRequest};
use serde_json::Value;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::task::block_in_place;
use tokio::time::{sleep, timeout};

const TEST: &str = "faults replicated";
const PROCESSES: usize = 5;
const FIRST_PORT: usize = 4500;
const ROLES: [&str; 10] = [
    "cluster_controller",
    "master",
    "commit_proxy",
    "grv_proxy",
    "resolver",
    "log",
    "storage",
    "ratekeeper",
    "data_distributor",
    "coordinator",
];
/// The TTL of a lease that is kept alive throughout, and the length of the faults that exceed it.
const TTL: i64 = 10;
const LONG_FAULT: Duration = Duration::from_secs(15);
const SHORT_FAULT: Duration = Duration::from_secs(5);

struct Replicated {
    servers: Vec<Server>,
    processes: Vec<Server>,
    disks: Vec<Mount>,
    /// Each program has its own cluster file, because it rewrites it.
    files: tempfile::TempDir,
    programs: (PathBuf, PathBuf),
    network: Network,
    tls: Option<Tls>,
}

impl Deployment for Replicated {
    const SERVERS: usize = SERVERS;

    async fn client(&self, number: usize) -> Client {
        Client::connect(&self.servers[number].endpoint())
            .await
            .expect("connects")
    }

    fn logged(&mut self, text: &str) -> usize {
        self.servers.iter().map(|server| server.logged(text)).sum()
    }
}

impl Replicated {
    async fn start(tls: Option<Tls>) -> Option<Self> {
        let mut site = Self {
            programs: programs(TEST)?,
            network: Network::new(TEST)?,
            disks: (0..PROCESSES)
                .map(|_| Mount::new(TEST, "size=768m"))
                .collect::<Option<_>>()?,
            files: tempfile::tempdir().expect("a temporary directory"),
            servers: Vec::new(),
            processes: Vec::new(),
            tls,
        };
        site.processes = (0..PROCESSES).map(|it| site.start_process(it)).collect();
        site.fdbcli("configure new double ssd logs=2 commit_proxies=1");
        site.wait_until_redundant().await;
        // Otherwise the ratekeeper may throttle the only tag for minutes after a fault.
        site.fdbcli("throttle disable auto");
        site.servers = (0..SERVERS).map(|it| site.start_server(it)).collect();
        Some(site)
    }

    fn address(&self, process: usize) -> String {
        let suffix = if self.tls.is_some() { ":tls" } else { "" };
        format!(
            "{}:{}{suffix}",
            self.network.cluster().1,
            FIRST_PORT + process
        )
    }

    fn cluster_file(&self, owner: &str) -> PathBuf {
        let path = self.files.path().join(format!("{owner}.cluster"));
        if !path.exists() {
            let coordinators = [0, 1, 2].map(|it| self.address(it)).join(",");
            std::fs::write(&path, format!("test:test@{coordinators}\n")).expect("writes");
        }
        path
    }

    fn start_process(&self, number: usize) -> Server {
        let mut command = launched(&self.network.cluster().0);
        command
            .arg(&self.programs.0)
            .args(["--public-address", &self.address(number)]);
        command.args([
            "--machine-id",
            &number.to_string(),
            "--cache-memory",
            "64MiB",
        ]);
        command.arg("--datadir").arg(self.disks[number].data());
        // Without this, FoundationDB 7.3 has quotas instead of the command `throttle`.
        command.arg("--knob-global-tag-throttling=false");
        command.arg("--knob-enforce-tag-throttling-on-proxies=false");
        command.args(self.tls.iter().flat_map(|tls| tls.flags("")));
        command.arg("--logdir").arg(self.files.path());
        command
            .arg("--cluster-file")
            .arg(self.cluster_file(&format!("process-{number}")));
        Server::run(command, ([127, 0, 0, 1], 0).into())
    }

    fn start_server(&self, number: usize) -> Server {
        let (launcher, address) = self.network.server(number);
        let (address, mut command) = (SocketAddr::new(address, 2379), launched(&launcher));
        command.args([support::KVTOOL, "serve", "--store=fdb", "--log-level=debug"]);
        command.args([
            "--fdb-transaction-tag=kvtool",
            "--name",
            &number.to_string(),
        ]);
        command.args(["--listen-client-urls", &format!("http://{address}")]);
        command
            .arg("--fdb-cluster-file")
            .arg(self.cluster_file(&format!("server-{number}")));
        command.args(self.tls.iter().flat_map(|tls| tls.flags("fdb-")));
        Server::launch(command, address)
    }

    fn fdbcli(&self, line: &str) -> Vec<u8> {
        let mut command = launched(&self.network.cluster().0);
        command
            .arg(&self.programs.1)
            .args(["--no-status", "--timeout", "300", "--exec", line]);
        command.args(self.tls.iter().flat_map(|tls| tls.flags("")));
        command.arg("-C").arg(self.cluster_file("fdbcli"));
        let output = block_in_place(|| command.output().expect("runs"));
        assert!(output.status.success(), "{line}: {output:?}");
        output.stdout
    }

    /// Waits until the cluster can lose a process, and returns its status.
    async fn wait_until_redundant(&self) -> Value {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let status: Value =
                serde_json::from_slice(&self.fdbcli("status json")).unwrap_or_default();
            let cluster = &status["cluster"];
            let tolerance =
                &cluster["fault_tolerance"]["max_zone_failures_without_losing_availability"];
            if tolerance == 1 && ROLES.iter().all(|role| process_of(cluster, role).is_some()) {
                return cluster.clone();
            }
            assert!(Instant::now() < deadline, "{status}");
            sleep(Duration::from_secs(2)).await;
        }
    }

    /// Waits until `kvtool status` shows a field of FoundationDB's status as expected.
    async fn wait_for_status(&self, field: &str, is_expected: impl Fn(&Value) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let status = block_in_place(|| status_of(&self.servers[0]));
            if is_expected(&status["foundationdb"][field]) {
                return;
            }
            assert!(Instant::now() < deadline, "{field}: {status}");
            sleep(Duration::from_secs(1)).await;
        }
    }

    async fn inject(&mut self, fault: &str, cluster: &Value) {
        match fault.split_once(' ').expect("a verb and an object") {
            ("kill", role) => {
                let victim = process_of(cluster, role).expect("the role is filled");
                self.processes[victim].kill();
                // This returns once the cluster has recovered without the process.
                self.fdbcli("getversion");
                self.processes[victim] = self.start_process(victim);
            }
            ("pause", role) => {
                let victim =
                    &self.processes[process_of(cluster, role).expect("the role is filled")];
                victim.signal("STOP");
                sleep(SHORT_FAULT).await;
                victim.signal("CONT");
            }
            ("stop", _) => {
                self.processes.iter().for_each(|it| it.signal("STOP"));
                sleep(LONG_FAULT).await;
                self.processes.iter().for_each(|it| it.signal("CONT"));
            }
            ("cut", server) => {
                let server = server.parse().expect("a number");
                self.network.cut(server, true);
                sleep(LONG_FAULT).await;
                self.network.cut(server, false);
            }
            ("change", _) => {
                self.fdbcli(&format!(
                    "coordinators {}",
                    [2, 3, 4].map(|it| self.address(it)).join(" ")
                ));
            }
            ("exclude", _) => {
                self.fdbcli(&format!("exclude FORCE {}", self.address(0)));
                self.fdbcli("include all");
            }
            ("fill", "all") => {
                let fill = |disk: &Mount| block_in_place(|| disk.fill(32 << 20));
                let fillers = Vec::from_iter(self.disks.iter().map(fill));
                sleep(LONG_FAULT).await;
                let is_limited = |it: &Value| it.is_string() && it != "workload";
                self.wait_for_status("limited_by", is_limited).await;
                for filler in fillers {
                    std::fs::remove_file(filler).expect("removes");
                }
            }
            ("fill", role) => {
                let victim = process_of(cluster, role).expect("the role is filled");
                let filler = block_in_place(|| self.disks[victim].fill(32 << 20));
                let is_low = |it: &Value| it.as_u64().is_some_and(|bytes| bytes < 200 << 20);
                self.wait_for_status("free_bytes", is_low).await;
                std::fs::remove_file(filler).expect("removes");
            }
            ("throttle", _) => {
                self.fdbcli("throttle on tag kvtool 2 1h");
                sleep(LONG_FAULT).await;
                self.fdbcli("throttle off tag kvtool");
            }
            _ => unreachable!("{fault}"),
        }
    }
}

/// Returns what `kvtool status` reports for a server.
fn status_of(server: &Server) -> Value {
    let mut command = support::kvtool();
    command.args(["status", "-ojson", "--endpoints", &server.endpoint()]);
    let output = command.output().expect("runs");
    let mut rows: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    rows[0].take()
}

fn launched(launcher: &[String]) -> Command {
    let mut command = Command::new(&launcher[0]);
    command.args(&launcher[1..]);
    command
}

fn process_of(cluster: &Value, role: &str) -> Option<usize> {
    let has_role = |process: &&Value| {
        let mut roles = process["roles"].as_array().into_iter().flatten();
        roles.any(|it| it["role"] == role)
    };
    let process = cluster["processes"].as_object()?.values().find(has_role)?;
    let port = process["address"].as_str()?.split(':').nth(1)?;
    Some(port.parse::<usize>().ok()? - FIRST_PORT)
}

/// Renews a lease through each server in turn. Returns once it has expired.
async fn keep_alive(mut clients: Vec<Client>) {
    let grant = clients[0]
        .lease
        .lease_grant(LeaseGrantRequest { ttl: TTL, id: 1 });
    grant.await.expect("grants");
    for mut client in clients.into_iter().cycle() {
        let renew = async {
            let requests = stream::iter([LeaseKeepAliveRequest { id: 1 }]);
            client
                .lease
                .lease_keep_alive(requests)
                .await?
                .get_mut()
                .message()
                .await
        };
        if let Ok(Ok(Some(response))) = timeout(Duration::from_secs(3), renew).await
            && response.ttl <= 0
        {
            return;
        }
        sleep(Duration::from_millis(500)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replicated_cluster_survives_each_fault() {
    // Beside other tests, the five processes can lack the CPU time to recover within the limit.
    crate::support::needs("all cores");
    if !long() {
        return skip(TEST, "it takes minutes; set KVTOOL_TEST_LONG=1");
    }
    let Some(mut drill) = Drill::begin(TEST, Replicated::start(None)).await else {
        return;
    };
    drill
        .site
        .wait_for_status("fault_tolerance", |it| it == 1)
        .await;
    let holder = tokio::spawn(keep_alive(drill.clients.clone()));
    let others = [
        "fill storage",
        "throttle tag",
        "stop all",
        "cut 0",
        "cut 1",
        "change coordinators",
        "exclude one",
    ];
    let of_roles = ROLES
        .iter()
        .flat_map(|it| [format!("kill {it}"), format!("pause {it}")]);
    let mut faults = Vec::from_iter(others.map(str::to_owned).into_iter().chain(of_roles));
    for last in (1..faults.len()).rev() {
        faults.swap(last, drill.random.below(last as u64 + 1) as usize);
    }
    // Later, FoundationDB's files have enough unused space for the ratekeeper not to throttle.
    faults.insert(0, "fill all".to_owned());
    for fault in faults {
        let cluster = drill.site.wait_until_redundant().await;
        note(TEST, &fault);
        drill.site.inject(&fault, &cluster).await;
        let begin = Instant::now();
        drill.site.fdbcli("getversion");
        drill.cluster_recovered(begin.elapsed());
        drill.resume().await;
        assert!(!holder.is_finished(), "the lease expired after: {fault}");
    }
    holder.abort();
    drill.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_with_tls_serves_without_a_lost_process() {
    crate::support::needs("all cores");
    if !long() {
        return skip(TEST, "it takes minutes; set KVTOOL_TEST_LONG=1");
    }
    let directory = tempfile::tempdir().expect("a temporary directory");
    let tls = CertificateAuthority::new().issue_files(directory.path());
    let Some(mut drill) = Drill::begin(TEST, Replicated::start(Some(tls))).await else {
        return;
    };
    let site = &mut drill.site;
    site.wait_for_status("fault_tolerance", |count| count == 1)
        .await;
    site.wait_for_status("limited_by", |reason| reason == "workload")
        .await;
    site.wait_for_status("commit_seconds", |time| time.as_f64() > Some(0.0))
        .await;
    // Data is copied again, but a coordinator is not replaced, so the fault tolerance stays lower.
    site.processes[0].kill();
    let begin = Instant::now();
    site.fdbcli("getversion");
    drill.cluster_recovered(begin.elapsed());
    drill.resume().await;
    let site = &drill.site;
    site.wait_for_status("fault_tolerance", |count| count == 0)
        .await;
    site.wait_for_status("available", |value| value == true)
        .await;
    drill.end().await;
}

#[tokio::test]
async fn metrics_show_whether_the_cluster_is_available() {
    let Some(site) = super::Testbed::new("faults metrics") else {
        return;
    };
    for (signal, line) in [
        ("CONT", "kvtool_fdb_fault_tolerance 0"),
        ("CONT", "kvtool_fdb_throttling 0"),
        ("CONT", "kvtool_fdb_commit_probe_seconds 0."),
        ("CONT", "kvtool_fdb_free_bytes "),
        ("STOP", "kvtool_fdb_available 0"),
        ("CONT", "kvtool_fdb_available 1"),
    ] {
        site.cluster.signal(signal);
        let metrics = async || get(site.servers[0].port(), "/metrics").await;
        eventually(line, async || metrics().await.contains(line)).await;
    }
}

#[test]
fn status_shows_the_last_figures_of_a_cluster_that_does_not_respond() {
    let Some(site) = super::Testbed::new("faults status") else {
        return;
    };
    let deadline = Instant::now() + TIMEOUT;
    while !status_of(&site.servers[0])["foundationdb"]["free_bytes"].is_u64() {
        assert!(Instant::now() < deadline, "the free space is unknown");
    }
    site.cluster.signal("STOP");
    let status = status_of(&site.servers[0]);
    site.cluster.signal("CONT");
    assert!(status["error"].is_string(), "{status}");
    assert_eq!(status["foundationdb"]["available"], false, "{status}");
    assert!(status["foundationdb"]["free_bytes"].is_u64(), "{status}");
}

#[tokio::test]
async fn commands_name_foundationdb_and_no_quorum_if_it_does_not_respond() {
    let Some(site) = super::Testbed::new("faults commands") else {
        return;
    };
    eventually("a status", async || {
        status_of(&site.servers[0])["error"].is_null()
    })
    .await;
    site.cluster.signal("STOP");
    for args in [&["doctor"][..], &["top"], &["defrag"], &["put", "a", "b"]] {
        eventually(args[0], async || {
            let mut command = support::kvtool();
            command.args(args).arg("--command-timeout=5s");
            let output = command
                .args(["--endpoints", &site.servers[0].endpoint()])
                .output();
            let text = format!("{:?}", output.expect("runs"));
            text.contains("FoundationDB is unavailable") && !text.contains("quorum")
        })
        .await;
    }
    site.cluster.signal("CONT");
}
