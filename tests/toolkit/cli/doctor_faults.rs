//! One table of the faults that operators of etcd meet, each planted in a new cluster of three.
//! `doctor` must report exactly the listed kinds, apart from the symptoms of a listed cause.
//! `KVTOOL_DOCTOR_FAULT` selects one row.

use super::doctor::{TEST, etcd_member, reference, report};
use super::{failed, kvtool, path_in, succeeded};
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::keyspace::{header, put, put_request};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Etcd, free_port};
use crate::support::sync_fault::SyncFault;
use crate::support::wait::retry;
use crate::support::{long, needs, note, skip};
use Fault::*;
use kvtool::pb::etcdserverpb::{self as pb, alarm_request::AlarmAction, request_op::Request};
use rustix::process::{Pid, Resource, Rlimit, Signal, kill_process, prlimit};
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::sleep;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    Fresh,
    Idle,
    Busy,
    OutOfReach,
    NoMetrics,
    Killed,
    Frozen,
    NeverStarted,
    LostQuorum,
    SplitBrain,
    Elections,
    SlowDisk,
    StalledFollower,
    StalledLeader,
    StalledDefrag,
    Distant,
    SlowLinks,
    BlockedPeerPort,
    CrashLoop,
    FewDescriptors,
    StarvedOfCpu,
    Lists,
    OtherRevision,
    OtherValue,
    CorruptAlarm,
    Full,
    SparsePages,
    Expired,
}

/// Each fault, the kinds of its findings, and a part of the report. Most faults strike `m2`.
const TABLE: &[(Fault, &str, &str)] = &[
    (Fresh, "", r#""not_checked":[]"#),
    (Idle, "", r#""not_checked":[]"#),
    (Busy, "", r#""not_checked":[]"#),
    (OutOfReach, "", "add it to --endpoints"),
    (NoMetrics, "", "m2: see --metrics-urls"),
    (Killed, "member-down", "m2 is down"),
    (Frozen, "member-down", "m2 accepts connections"),
    (NeverStarted, "member-down", "has never started"),
    (LostQuorum, "no-quorum", "m2: unreachable"),
    (SplitBrain, "two-leaders", "m2 both lead"),
    (Elections, "elections", "leader changes"),
    (SlowDisk, "slow-disk", "The syncs of m2"),
    (StalledFollower, "slow-disk", "m2 has stalled"),
    (StalledLeader, "slow-disk", "m2 has stalled"),
    (StalledDefrag, "defragmenting", "m2 serves no requests"),
    (Distant, "", r#""round_trip":{"#),
    (SlowLinks, "slow-network elections", "nearest peer"),
    (BlockedPeerPort, "peer-unreachable", "no connection to m2"),
    (CrashLoop, "restarts", "m2 started"),
    (FewDescriptors, "descriptors", "m2 uses"),
    (StarvedOfCpu, "slow-reads", "check its CPU time"),
    (Lists, "expensive-lists", "m2 sent"),
    (OtherRevision, "diverged", "revision 9 on m2"),
    (OtherValue, "diverged", "The hashes"),
    (CorruptAlarm, "corrupt", "kvtool check"),
    (Full, "nospace", "kvtool compact"),
    (SparsePages, "quota", r#""command":"kvtool defrag"#),
    (Expired, "certificate", "days ago"),
];
/// etcd needs a minute to measure enough round trips.
const LONG_FAULTS: [Fault; 2] = [Distant, SlowLinks];
const CAUSES: &str = "slow-disk defragmenting slow-network expensive-lists corrupt";
/// Which of these a cause brings about depends on the timing.
const SYMPTOMS: &str = "member-down failing-requests not-ready lag slow-reads slow-requests";

fn has_kind(kinds: &str, kind: &str) -> bool {
    kinds.split(' ').any(|listed| listed == kind)
}

struct Site<'a> {
    tasks: JoinSet<()>,
    disk: Option<SyncFault>,
    connections: Vec<Client>,
    cluster: RaftCluster,
    data: TempDir,
    etcd: &'a Etcd,
    /// The flags of `doctor`, the first of which is the endpoint of `m0`.
    flags: Vec<String>,
}

impl<'a> Site<'a> {
    async fn start(etcd: &'a Etcd, fault: Fault) -> Self {
        let cluster = RaftCluster::new(3, &[]);
        let mut site = Self {
            tasks: JoinSet::new(),
            disk: None,
            connections: Vec::new(),
            flags: vec![format!("--endpoints={}", cluster.endpoint(0))],
            cluster,
            data: TempDir::new_in("/dev/shm").unwrap(),
            etcd,
        };
        let authority = CertificateAuthority::new();
        for number in 0..3 {
            let mut command = site.member(number, if fault == Expired { "https" } else { "http" });
            let port = free_port();
            let spare = format!("http://127.0.0.1:{port}");
            match fault {
                OutOfReach if number == 2 => command.args(["--advertise-client-urls", &spare]),
                NoMetrics => command.args(["--listen-client-http-urls", &spare]),
                Full | SparsePages => command.arg("--quota-backend-bytes=4194304"),
                // With this limit, the lists are slow on any machine.
                Lists if number == 2 && etcd.version < (3, 6) => {
                    command.arg("--experimental-warning-apply-duration=100us")
                }
                Lists if number == 2 => command.arg("--warning-apply-duration=100us"),
                BlockedPeerPort if number == 2 => command.args(["--listen-peer-urls", &spare]),
                Distant | SlowLinks => {
                    let address = site.cluster.peer_url(number).replace("http://", "");
                    site.tasks
                        .spawn(slow_link(TcpListener::bind(address).await.unwrap(), port));
                    command.args(["--listen-peer-urls", &spare])
                }
                Expired => {
                    let directory = site.data.path().join(format!("tls{number}"));
                    std::fs::create_dir(&directory).unwrap();
                    let days = if number == 2 { 0 } else { 90 };
                    let files = authority
                        .write_files(&directory, authority.issue_for_days("127.0.0.1", days));
                    command
                        .arg("--cert-file")
                        .arg(&files.certificate)
                        .arg("--key-file")
                        .arg(&files.key)
                }
                _ => &mut command,
            };
            site.cluster.start_as(number, command);
        }
        if fault == Expired {
            site.flags[0] = site.flags[0].replace("http", "https");
            site.flags.push(format!(
                "--cacert={}",
                path_in(&site.data, "tls0/authority.pem")
            ));
        }
        site
    }

    fn member(&self, number: usize, scheme: &str) -> Command {
        etcd_member(self.etcd, &self.cluster, &self.data, number, scheme)
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = kvtool(args);
        command.args(&self.flags);
        command
    }

    async fn lead(&self, number: usize) {
        retry(async || {
            let mut next = self.cluster.client(number).await.maintenance;
            let status = next.status(pb::StatusRequest {}).await?.into_inner();
            let target_id = status.header.unwrap().member_id;
            let leader = self.cluster.leader(&[0, 1, 2]).await;
            let mut leader = self.cluster.client(leader).await.maintenance;
            leader
                .move_leader(pb::MoveLeaderRequest { target_id })
                .await
        })
        .await;
    }

    /// Writes revision 2, and replaces some of its bytes in the database of `m2`.
    async fn damage(&mut self, old: &[u8], new: &[u8]) {
        put(&self.cluster.client(2).await, "key", "precious").await;
        self.cluster.server(2).terminate();
        let path = path_in(&self.data, "m2/member/snap/db");
        let mut file = std::fs::read(&path).unwrap();
        while let Some(at) = file.windows(old.len()).position(|bytes| bytes == old) {
            file[at..at + old.len()].copy_from_slice(new);
        }
        std::fs::write(path, file).unwrap();
        self.cluster.start_as(2, self.member(2, "http"));
    }

    /// Returns `None` if strace cannot attach.
    async fn plant(&mut self, fault: Fault) -> Option<()> {
        if [Fresh, Expired, Distant, BlockedPeerPort].contains(&fault) {
            return Some(());
        }
        let mut client = self.cluster.client(0).await;
        let mut victim = self.cluster.client(2).await;
        // A member serves only after it has published its URLs.
        for number in 0..3 {
            header(&self.cluster.client(number).await).await;
        }
        self.lead(if fault == StalledLeader { 2 } else { 0 }).await;
        let pid = self.cluster.server(2).pid();
        match fault {
            Fresh | Expired | Distant | BlockedPeerPort | Idle | OutOfReach | NoMetrics => {}
            CrashLoop => {
                for _ in 0..6 {
                    self.cluster.kill(2);
                    // The peers dial ten times a second, and would not count a shorter absence.
                    sleep(Duration::from_millis(700)).await;
                    self.cluster.start_as(2, self.member(2, "http"));
                    retry(async || {
                        self.cluster
                            .client(2)
                            .await
                            .kv
                            .put(put_request("a", "b"))
                            .await
                    })
                    .await;
                }
            }
            FewDescriptors => {
                for _ in 0..200 {
                    let connection = self.cluster.client(2).await;
                    header(&connection).await;
                    self.connections.push(connection);
                }
                let open = std::fs::read_dir(format!("/proc/{pid}/fd"))
                    .unwrap()
                    .count() as u64;
                let limit = Rlimit {
                    current: Some(open + 25),
                    maximum: Some(open + 25),
                };
                prlimit(Pid::from_raw(pid as i32), Resource::Nofile, limit).unwrap();
            }
            Busy => self.repeat(move || {
                let mut kv = client.kv.clone();
                async move { drop(kv.put(put_request("key", "value")).await) }
            }),
            Killed => self.cluster.kill(2),
            Frozen => self.cluster.server(2).signal("STOP"),
            NeverStarted => {
                let request = pb::MemberAddRequest {
                    peer_ur_ls: vec![format!("http://127.0.0.1:{}", free_port())],
                    is_learner: false,
                };
                retry(async || client.cluster.member_add(request.clone()).await).await;
                succeeded(self.command(&["status", "--cluster"]));
                let (_, text, _) = failed(self.command(&["status", "--cluster", "--check"]));
                assert!(text.contains("has never started"), "{text}");
            }
            LostQuorum => (1..3).for_each(|number| self.cluster.kill(number)),
            SplitBrain => {
                self.cluster.server(2).terminate();
                let mut command = self.member(2, "http");
                command.arg("--force-new-cluster");
                // The others would exit if they learned that it has removed them.
                command.arg(format!(
                    "--listen-peer-urls=http://127.0.0.1:{}",
                    free_port()
                ));
                self.cluster.start_as(2, command);
            }
            Elections | SlowLinks => {
                for number in [1, 2, 1, 0] {
                    self.lead(number).await;
                }
            }
            SlowDisk => self.disk = Some(SyncFault::delay(pid, Duration::from_millis(60)).await?),
            StalledFollower | StalledLeader => self.disk = Some(SyncFault::stall(pid).await?),
            StalledDefrag => {
                self.disk = Some(SyncFault::stall(pid).await?);
                self.tasks.spawn(async move {
                    drop(
                        victim
                            .maintenance
                            .defragment(pb::DefragmentRequest {})
                            .await,
                    )
                });
            }
            StarvedOfCpu => self.repeat(move || async move {
                for (signal, ms) in [(Signal::STOP, 600), (Signal::CONT, 100)] {
                    let _ = kill_process(Pid::from_raw(pid as i32).unwrap(), signal);
                    sleep(Duration::from_millis(ms)).await;
                }
            }),
            Lists => {
                for number in 0..4 {
                    put(&client, format!("a{number}"), vec![7; 1 << 20]).await;
                }
                self.repeat(move || list(victim.clone()));
            }
            OtherRevision => {
                self.damage(b"\0\0\0\0\x02_\0\0\0\0", b"\0\0\0\0\x09_\0\0\0\0")
                    .await;
                self.flags.push("--no-keys".to_owned());
            }
            OtherValue => self.damage(b"precious", b"previous").await,
            CorruptAlarm => {
                let request = pb::AlarmRequest {
                    action: AlarmAction::Activate.into(),
                    member_id: 1,
                    alarm: pb::AlarmType::Corrupt.into(),
                };
                client.maintenance.alarm(request).await.unwrap();
            }
            Full => {
                while client
                    .kv
                    .put(put_request("hot", vec![7; 50_000]))
                    .await
                    .is_ok()
                {}
            }
            SparsePages => {
                fill_sparsely(&mut client).await;
                let compacted = self.command(&["compact", "--keep-last=0"]).output();
                assert!(compacted.unwrap().status.success());
            }
        }
        Some(())
    }

    fn repeat<F: Future<Output = ()> + Send + 'static>(
        &mut self,
        step: impl Fn() -> F + Send + 'static,
    ) {
        self.tasks.spawn(async move {
            loop {
                let next = step();
                next.await;
            }
        });
    }
}

async fn list(mut client: Client) {
    let request = pb::RangeRequest {
        key: "a".into(),
        range_end: "b".into(),
        ..Default::default()
    };
    let _ = client.kv.range(request).await;
}

/// Fills most of 4 MiB, so that every third version is replaced later.
async fn fill_sparsely(client: &mut Client) {
    for batch in 0..100 {
        let operation = |number: u32| {
            let group = if number.is_multiple_of(3) { 0 } else { batch };
            let request = put_request(format!("{group}/{number}"), vec![7; 300]);
            pb::RequestOp {
                request: Some(Request::RequestPut(request)),
            }
        };
        let request = pb::TxnRequest {
            success: (0..84).map(operation).collect(),
            ..Default::default()
        };
        client.kv.txn(request).await.unwrap();
    }
}

/// Forwards connections to `port`, with a delay in both directions.
async fn slow_link(listener: TcpListener, port: u16) {
    async fn forward(mut from: OwnedReadHalf, mut to: OwnedWriteHalf) -> std::io::Result<()> {
        let mut buffer = vec![0; 1 << 16];
        while let length @ 1.. = from.read(&mut buffer).await? {
            sleep(Duration::from_millis(40)).await;
            to.write_all(&buffer[..length]).await?;
        }
        Ok(())
    }
    while let Ok((near, _)) = listener.accept().await {
        if let Ok(far) = TcpStream::connect(("127.0.0.1", port)).await {
            let [near, far] = [near, far].map(TcpStream::into_split);
            tokio::spawn(forward(near.0, far.1));
            tokio::spawn(forward(far.0, near.1));
        }
    }
}

async fn check_table(etcd: &Etcd) {
    let only = std::env::var("KVTOOL_DOCTOR_FAULT").ok();
    for &(fault, expected, part) in TABLE {
        let name = format!("{fault:?}");
        if only.as_ref().is_some_and(|only| *only != name) {
            continue;
        }
        if LONG_FAULTS.contains(&fault) && etcd.version >= (3, 7) && !long() {
            skip(&format!("{TEST} {name}"), "set KVTOOL_TEST_LONG=1");
            continue;
        }
        let mut site = Site::start(etcd, fault).await;
        if site.plant(fault).await.is_none() {
            skip(TEST, "strace cannot attach");
            continue;
        }
        let flags = Vec::from_iter(site.flags.iter().map(String::as_str));
        // A fault takes time to show, and a busy machine causes true findings of its own.
        retry(async || {
            let report = report(&flags)?;
            let findings = report["findings"].as_array().unwrap().iter();
            let mut kinds = Vec::from_iter(findings.map(|found| found["kind"].as_str().unwrap()));
            kinds.dedup();
            if expected.split(' ').any(|kind| has_kind(CAUSES, kind)) {
                kinds.retain(|kind| !has_kind(SYMPTOMS, kind));
            }
            if kinds.join(" ") == expected && report.to_string().contains(part) {
                return Ok(());
            }
            note(
                &name,
                &format!("not yet: {} {}", report["findings"], report["not_checked"]),
            );
            Err(format!("{name}: {report}"))
        })
        .await;
        if fault == OutOfReach {
            let output = site
                .command(&["doctor", "--interval=100ms"])
                .output()
                .unwrap();
            let text = String::from_utf8(output.stdout).unwrap();
            assert!(
                text.lines().last().unwrap().starts_with("incomplete: "),
                "{text}"
            );
        }
        site.tasks.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_fault_is_named_on_etcd_3_7() {
    if let Some(etcd) = reference() {
        check_table(&etcd).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_fault_is_named_on_etcd_3_5() {
    needs("slow build");
    let Some(etcd) = Etcd::at("etcd35".as_ref()) else {
        return skip(TEST, "etcd35 is not installed");
    };
    if reference().is_some() {
        check_table(&etcd).await;
    }
}
