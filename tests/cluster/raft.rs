//! Tests multi-process Raft clusters, including misconfigured ones. Also uses `etcdctl37` or
//! `etcdctl` if one is on `PATH`.

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::cluster::Tls;
use crate::support::keyspace::{self, put};
use crate::support::raft_cluster::{Host, RaftCluster};
use crate::support::server::{Program, Server, version_of};
use crate::support::wait::{POLL_INTERVAL, TIMEOUT, eventually};
use futures_util::future::join_all;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use std::fs::File;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use tonic::{Code, Request};

/// Twice the log size retained for slow followers. A follower further behind gets a Raft snapshot.
const LOG_BYTES: usize = 160 << 20;
const VALUE_BYTES: usize = 1 << 20;
/// Rounds of garbage. A busy machine can cause an unrelated election, but not in every round.
const GARBAGE_ROUNDS: usize = 3;

async fn get(client: &Client, key: &str) -> Option<bytes::Bytes> {
    let request = RangeRequest {
        key: key.to_owned().into(),
        ..RangeRequest::default()
    };
    let response = client.kv.clone().range(request).await.expect("reads");
    let mut found = response.into_inner().kvs.into_iter();
    found.next().map(|kv| kv.value)
}

async fn status(client: &Client) -> StatusResponse {
    let status = client.maintenance.clone().status(StatusRequest {}).await;
    status.expect("a response").into_inner()
}

/// Returns the first `count` values that a watcher sees for a key, starting at revision `from`.
async fn watched(client: &Client, key: &str, from: i64, count: usize) -> Vec<bytes::Bytes> {
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: key.to_owned().into(),
            start_revision: from,
            ..WatchCreateRequest::default()
        })),
    };
    let requests = futures_util::StreamExt::chain(
        tokio_stream::iter([request]),
        futures_util::stream::pending(),
    );
    let stream = client.watch.clone().watch(requests).await;
    let mut stream = stream.expect("watches").into_inner();
    let mut values = Vec::new();
    while values.len() < count {
        let response = tokio::time::timeout(TIMEOUT, stream.message()).await;
        let response = response.expect("in time").expect("goes on").expect("more");
        let seen = response.events.into_iter().filter_map(|event| event.kv);
        values.extend(seen.map(|kv| kv.value));
    }
    values
}

/// Returns the installed etcdctl, if there is one.
fn etcdctl() -> Option<&'static str> {
    let names = ["etcdctl37", "etcdctl"];
    let mut found = names.into_iter();
    found.find(|name| version_of(Path::new(name), "version").is_some())
}

fn run_etcdctl(program: &str, endpoint: &str, arguments: &str) -> String {
    let output = Command::new(program)
        .env("ETCDCTL_API", "3")
        .args(["--endpoints", endpoint])
        .args(arguments.split(' '))
        .output();
    let Output { status, stdout, .. } = output.expect("it runs");
    assert!(status.success(), "{arguments} at {endpoint}");
    String::from_utf8(stdout).expect("text")
}

/// Runs a server that must fail at startup, and returns its error message.
fn refusal(command: &mut Command) -> String {
    let Output { status, stderr, .. } = command.output().expect("it was built");
    assert!(!status.success());
    let text = String::from_utf8_lossy(&stderr).into_owned();
    text.lines().last().unwrap_or_default().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn single_server_is_a_one_member_cluster_even_on_a_local_directory() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let mut newest = 0;
    let mut index = 0;
    for flags in [&["--store", "local"][..], &[], &[]] {
        let mut server = Server::start(&Program::Kvtool, directory.path(), flags);
        let client = Client::connect(&server.endpoint()).await.expect("connects");
        let value = newest.to_string();
        let before = status(&client).await;
        newest = put(&client, "key", value.clone()).await;
        assert_eq!(get(&client, "key").await.expect("it is there"), value);
        let after = status(&client).await;
        assert_eq!(after.leader, after.header.expect("one").member_id);
        assert_eq!(after.raft_index, after.raft_applied_index);
        if flags.is_empty() {
            assert!(after.raft_index > before.raft_index && before.raft_index > index);
            index = after.raft_index;
        }
        assert!(server.terminate().success());
    }
    assert_eq!(newest, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn three_members_serve_one_keyspace() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    cluster.leader(&[0, 1, 2]).await;
    let mut clients = Vec::new();
    for number in 0..3 {
        clients.push(cluster.client(number).await);
    }
    for (number, client) in clients.iter().enumerate() {
        let value = format!("of {number}");
        put(client, "key", value.clone()).await;
        for other in &clients {
            assert_eq!(get(other, "key").await.expect("it is there"), value);
        }
    }
    for client in &clients {
        assert_eq!(watched(client, "key", 1, 3).await, ["of 0", "of 1", "of 2"]);
    }
    // Retry while an election is in progress.
    let agreed = async {
        loop {
            let statuses = join_all(clients.iter().map(status)).await;
            let mut led = Vec::from_iter(statuses.iter().map(|one| (one.leader, one.raft_term)));
            led.dedup();
            if led.len() == 1 && led[0].0 != 0 {
                return statuses;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let agreed = tokio::time::timeout(TIMEOUT, agreed).await;
    let agreed = agreed.expect("all name one leader of one term");
    let leader = agreed[0].leader;
    let mut leaders = 0;
    for status in agreed {
        assert!(status.raft_index > 0 && status.errors.is_empty() && !status.is_learner);
        leaders += usize::from(status.header.expect("one").member_id == leader);
    }
    assert_eq!(leaders, 1);
    let Some(etcdctl) = etcdctl() else {
        return support::skip("raft", "no etcdctl");
    };
    for number in 0..3 {
        let endpoint = cluster.endpoint(number);
        let run = |arguments: &str| run_etcdctl(etcdctl, &endpoint, arguments);
        assert_eq!(run(&format!("put ctl/{number} value")), "OK\n");
        assert_eq!(
            run(&format!("get ctl/{number} --print-value-only")),
            "value\n"
        );
        assert_eq!(run("member list").lines().count(), 3);
        assert!(run("endpoint status").contains("http"));
        run("endpoint health");
    }
}

/// A lone member waits and can be stopped, two of three serve, and the third catches up when it
/// starts.
#[tokio::test(flavor = "multi_thread")]
async fn members_wait_for_a_quorum_and_serve_with_one() {
    let mut cluster = RaftCluster::new(3, &[]);
    for _ in 0..2 {
        cluster.start(0);
        let server = cluster.server(0);
        eventually("it logs the unreachable members", async || {
            server.logged("peer is unreachable") >= 2
        })
        .await;
        assert!(server.terminate().success());
    }
    cluster.start(0);
    cluster.start(1);
    let client = cluster.client(0).await;
    put(&client, "key", "two").await;
    cluster.start(2);
    assert_eq!(
        get(&cluster.client(2).await, "key").await.expect("there"),
        "two"
    );
    // Without a quorum, only reads that need none succeed.
    let leader = cluster.leader(&[0, 1, 2]).await;
    for other in (0..3).filter(|other| *other != leader) {
        cluster.kill(other);
    }
    let client = cluster.client(leader).await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let endpoint = cluster.endpoint(leader);
    let kvtool = |arguments: &[&str]| {
        let mut command = support::kvtool();
        command.args(arguments).args(["--endpoints", &endpoint]);
        command
    };
    let mut save = kvtool(&["snapshot", "save", "--as-is"]);
    save.arg(directory.path().join("saved.db"));
    let saving = save.stdout(Stdio::null()).spawn();
    let mut range = RangeRequest {
        key: "key".into(),
        ..RangeRequest::default()
    };
    let refused = client.kv.clone().range(range.clone()).await;
    assert!(refused.is_err());
    range.serializable = true;
    let read = client.kv.clone().range(range).await.expect("needs none");
    assert_eq!(read.into_inner().kvs[0].value, "two");
    assert_eq!(status(&client).await.leader, 0);
    assert_eq!(status(&client).await.errors, ["etcdserver: no leader"]);
    let shown = kvtool(&["status"]).output().expect("it runs");
    let text = String::from_utf8_lossy(&shown.stdout);
    assert!(shown.status.success(), "{text}");
    assert!(text.contains("etcdserver: no leader"), "{text}");
    let saved = saving.and_then(|mut saving| saving.wait());
    assert!(saved.expect("it runs").success());
    let next = (leader + 1) % 3;
    cluster.start(next);
    cluster.leader(&[leader, next]).await;
    put(&client, "key", "again").await;
}

/// Only streams that require a leader end when the leader is lost.
#[tokio::test(flavor = "multi_thread")]
async fn require_leader_streams_end_without_a_leader() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1, 2]).await;
    let Client { watch, lease, .. } = cluster.client(leader).await;
    let [patient, required] = ["false", "true"].map(|required| {
        let mut request = Request::new(futures_util::stream::pending());
        let required = required.parse().expect("metadata");
        request.metadata_mut().insert("hasleader", required);
        request
    });
    let patient = watch.clone().watch(patient).await;
    let required = watch.clone().watch(required).await;
    let mut kept = Request::new(futures_util::stream::pending());
    let metadata = kept.metadata_mut();
    metadata.insert("hasleader", "true".parse().expect("metadata"));
    let kept = lease.clone().lease_keep_alive(kept).await;
    for other in (0..3).filter(|other| *other != leader) {
        cluster.kill(other);
    }
    let ended = async {
        let mut watch = required.expect("watches").into_inner();
        let mut kept = kept.expect("keeps").into_inner();
        [
            watch.message().await.expect_err("no leader"),
            kept.message().await.expect_err("no leader"),
        ]
    };
    let ended = tokio::time::timeout(TIMEOUT, ended).await;
    for status in ended.expect("in time") {
        assert_eq!(status.code(), Code::Unavailable);
        assert_eq!(status.message(), "etcdserver: no leader");
    }
    let mut patient = patient.expect("watches").into_inner();
    let more = tokio::time::timeout(POLL_INTERVAL, patient.message()).await;
    assert!(more.is_err(), "{more:?}");
}

/// Returns a copy of `command` with one argument replaced.
fn changed(command: &Command, from: &str, to: &str) -> Command {
    let mut changed = Command::new(command.get_program());
    for argument in command.get_args() {
        let is_meant = argument == from;
        changed.arg(if is_meant { to.as_ref() } else { argument });
    }
    changed
}

/// `--initial-cluster` only matters to members without data. One with data may since have moved or
/// been renamed.
#[tokio::test(flavor = "multi_thread")]
async fn member_with_data_ignores_initial_cluster() {
    let mut cluster = RaftCluster::new(1, &[]);
    cluster.start(0);
    put(&cluster.client(0).await, "key", "1").await;
    cluster.kill(0);
    let renamed = changed(&cluster.command(0), "m0", "other");
    cluster.start_as(0, renamed);
    // The first put was revision 2.
    assert_eq!(put(&cluster.client(0).await, "key", "2").await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn member_of_another_cluster_is_rejected() {
    let mut cluster = RaftCluster::new(3, &[]);
    // A member of another cluster at the third member's address. It can only bootstrap while the
    // others are down.
    let foreign = || {
        let mut command = cluster.command(2);
        command.args(["--initial-cluster-token", "another"]);
        command
    };
    let (bootstrapping, again, mut emptied) = (foreign(), foreign(), foreign());
    cluster.start_as(2, bootstrapping);
    let server = cluster.server(2);
    eventually("it has bootstrapped", async || {
        server.logged("peer is unreachable") > 0
    })
    .await;
    cluster.kill(2);
    cluster.start(0);
    cluster.start(1);
    let client = cluster.client(0).await;
    put(&client, "key", "1").await;
    cluster.start_as(2, again);
    let server = cluster.server(2);
    eventually("it is rejected", async || {
        server.logged("is of the cluster") > 0
    })
    .await;
    for number in [0, 1] {
        let server = cluster.server(number);
        eventually("each refuses it", async || {
            server.logged("rejected peer request") > 0
        })
        .await;
    }
    put(&client, "key", "2").await;
    cluster.kill(2);

    // A joining member must list a reachable cluster, all of its members, and itself.
    let existing = ["--initial-cluster-state", "existing"];
    let directory = cluster.directory(2);
    std::fs::remove_dir_all(directory).expect("it was made");
    let all = cluster.initial_cluster();
    let message = refusal(&mut emptied);
    assert!(message.contains("already belongs to cluster"), "{message}");
    let changed = |from: &str, to: &str| changed(&cluster.command(2), from, to);
    let named = |initial: &str| {
        let mut joining = changed(&all, initial);
        joining.args(existing);
        joining
    };
    let own = format!("m2={}", cluster.peer_url(2));
    let message = refusal(&mut named(&format!("{own},m0=http://127.0.0.1:1")));
    assert!(message.contains("cannot fetch cluster info"), "{message}");
    let message = refusal(&mut named(&format!("{own},m0={}", cluster.peer_url(0))));
    assert!(message.contains("does not match cluster"), "{message}");
    let message = refusal(&mut named(&own));
    assert!(message.contains("lists no other member"), "{message}");
    let message = refusal(&mut changed("m2", "m1"));
    assert!(message.contains("member names must be unique"), "{message}");
    assert!(!directory.exists());
    put(&client, "key", "3").await;
}

/// A member joins and is stopped before it receives any entries. It must restart without
/// `--initial-cluster-state=existing`.
#[tokio::test(flavor = "multi_thread")]
async fn member_stopped_right_after_joining_can_restart() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    put(&cluster.client(0).await, "key", "1").await;
    cluster.wipe(2);
    cluster.replace_member(2).await;
    let url = cluster.peer_url(2).to_owned();
    for _ in 0..2 {
        // Listen on a port other than the advertised one, so that no peer reaches it.
        let mut deaf = changed(&cluster.joining(2), &url, "http://127.0.0.1:0");
        deaf.args(["--initial-advertise-peer-urls", &url]);
        cluster.start_as(2, deaf);
        let server = cluster.server(2);
        eventually("it knows of the others", async || {
            server.logged("established TCP") == 2
        })
        .await;
        assert!(server.terminate().success());
    }
    // These flags would bootstrap a different cluster if they were used.
    let mut bootstrapping = cluster.command(2);
    bootstrapping.args(["--initial-cluster-token", "another"]);
    cluster.start_as(2, bootstrapping);
    assert_eq!(
        get(&cluster.client(2).await, "key").await.expect("there"),
        "1"
    );
}

/// The member's flags list no peers that it could check with. It learns of the cluster when the
/// member it had added connects, here without a quorum.
#[tokio::test(flavor = "multi_thread")]
async fn sole_initial_member_does_not_bootstrap_again_after_disk_loss() {
    let mut group = RaftCluster::new(2, &[]);
    let alone = format!("m0={}", group.peer_url(0));
    let bootstrapping = || changed(&group.command(0), &group.initial_cluster(), &alone);
    let (first, mut second) = (bootstrapping(), bootstrapping());
    group.start_as(0, first);
    group.replace_member(1).await;
    let joining = group.joining(1);
    group.start_as(1, joining);
    let mut cluster = group.client(1).await.cluster;
    let has_started = |member: &Member| !member.client_ur_ls.is_empty();
    let all_started = async {
        loop {
            let list = cluster.member_list(MemberListRequest::default()).await;
            if list.is_ok_and(|list| list.get_ref().members.iter().all(has_started)) {
                return;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let all_started = tokio::time::timeout(TIMEOUT, all_started).await;
    all_started.expect("both are known as started");
    group.wipe(0);
    for _ in 0..2 {
        let message = refusal(&mut second);
        assert!(message.contains("already been bootstrapped"), "{message}");
        // The second attempt must fail even without the peer.
        group.kill(1);
    }
}

/// Sends large amounts of data that is not valid for any protocol.
#[tokio::test(flavor = "multi_thread")]
async fn garbage_on_a_peer_port_does_not_disrupt_the_cluster() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let client = cluster.client(0).await;
    put(&client, "key", "1").await;
    let mut terms = vec![status(&client).await.raft_term];
    let address = cluster.peer_url(0).trim_start_matches("http://").to_owned();
    let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    for _ in 0..GARBAGE_ROUNDS {
        for garbage in [&b"\0\xff garbage"[..], preface, b"GET / HTTP/1.1\r\n\r\n"] {
            let mut stream = TcpStream::connect(&address).expect("it listens");
            stream.write_all(garbage).expect("it reads");
            // The server closes the connection at some point during the writes.
            let _ = (0..64).try_for_each(|_| stream.write_all(&[0xff; 1 << 16]));
        }
        put(&client, "key", "2").await;
        terms.push(status(&client).await.raft_term);
    }
    let is_undisturbed = terms.windows(2).any(|pair| pair[0] == pair[1]);
    assert!(is_undisturbed, "{terms:?}");
}

fn tls_flags(tls: &Tls) -> Vec<String> {
    let files = [
        ("cert", &tls.certificate),
        ("key", &tls.key),
        ("trusted-ca", &tls.authority),
    ];
    let flag = |(name, path): (&str, &std::path::PathBuf)| {
        format!("--peer-{name}-file={}", path.display())
    };
    files.into_iter().map(flag).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_tls_rejects_expired_and_untrusted_certificates() {
    let directories = [(); 3].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let authority = CertificateAuthority::new();
    let own = tls_flags(&authority.issue_files(directories[0].path()));
    let expired = tls_flags(&authority.issue_expired_files(directories[1].path()));
    let foreign = tls_flags(&CertificateAuthority::new().issue_files(directories[2].path()));
    let hosts = (0..3).map(|_| Host::here()).collect();
    let mut cluster = RaftCluster::at(hosts, "https", &[]);
    for number in [0, 1] {
        let mut command = cluster.command(number);
        command.args(&own);
        cluster.start_as(number, command);
    }
    let client = cluster.client(0).await;
    put(&client, "key", "1").await;
    for flags in [&expired, &foreign] {
        let mut command = cluster.command(2);
        command.args(flags);
        cluster.start_as(2, command);
        let server = cluster.server(2);
        eventually("its certificate is refused", async || {
            server.logged("peer is unreachable") >= 2
        })
        .await;
        put(&client, "key", "2").await;
        // No peer connection was established.
        assert_eq!(cluster.server(2).logged("established TCP"), 0);
        cluster.kill(2);
    }
    let mut command = cluster.command(2);
    command.args(&own);
    cluster.start_as(2, command);
    assert_eq!(
        get(&cluster.client(2).await, "key").await.expect("there"),
        "2"
    );
}

/// Starts a member with additional flags.
fn start_with(cluster: &mut RaftCluster, number: usize, flags: &[String]) {
    let mut command = cluster.command(number);
    command.args(flags);
    cluster.start_as(number, command);
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_tls_checks_common_name_hostname_address_and_crl() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let authority = CertificateAuthority::new();
    let revoked = directory.path().join("revoked.pem");
    std::fs::write(&revoked, authority.revoke(&[3])).expect("writes the file");
    let flags = |number: u64, name: &str, hosts: &[&str]| {
        let path = directory.path().join(number.to_string());
        std::fs::create_dir(&path).expect("creates the directory");
        let files = authority.write_files(&path, authority.issue_to(name, hosts, number));
        let mut flags = tls_flags(&files);
        flags.extend([
            "--peer-cert-allowed-cn=member,other".to_owned(),
            "--peer-cert-allowed-hostname=member.example".to_owned(),
            format!("--peer-crl-file={}", revoked.display()),
        ]);
        flags
    };
    // A member's client certificate may differ from its server certificate.
    let showing = |mut called: Vec<String>, calls: &[String]| {
        let shown = calls.iter().take(2);
        called.extend(shown.map(|flag| flag.replacen("--peer-", "--peer-client-", 1)));
        called
    };
    let hosts = ["localhost", "member.example"];
    let places = (0..3).map(|_| Host::here()).collect();
    let mut cluster = RaftCluster::at(places, "https", &[]);
    let others = [flags(1, "member", &hosts), flags(2, "other", &hosts)];
    for (number, flags) in others.iter().enumerate() {
        start_with(&mut cluster, number, flags);
    }
    let client = cluster.client(0).await;
    let elsewhere = showing(
        flags(8, "member", &hosts),
        &flags(9, "member", &["member.example"]),
    );
    put(&client, "key", "1").await;
    for wrong in [
        flags(3, "member", &hosts),
        flags(4, "stranger", &hosts),
        flags(5, "member", &["localhost"]),
        elsewhere.clone(),
    ] {
        start_with(&mut cluster, 2, &wrong);
        let server = cluster.server(2);
        eventually("it is refused by both", async || {
            server.logged("peer is unreachable") >= 2
        })
        .await;
        put(&client, "key", "2").await;
        assert_eq!(cluster.server(2).logged("established TCP"), 0);
        cluster.kill(2);
    }
    let called = flags(7, "stranger", &["localhost"]);
    start_with(
        &mut cluster,
        2,
        &showing(called, &flags(6, "member", &hosts)),
    );
    let third = cluster.client(2).await;
    assert_eq!(get(&third, "key").await.expect("there"), "2");
    // With SAN verification off, a certificate that does not match the peer's address is accepted.
    for number in 0..3 {
        cluster.kill(number);
    }
    for (number, flags) in others.into_iter().chain([elsewhere]).enumerate() {
        let lax = "--peer-skip-client-san-verification".to_owned();
        start_with(&mut cluster, number, &[flags, vec![lax]].concat());
    }
    let third = cluster.client(2).await;
    assert_eq!(get(&third, "key").await.expect("there"), "2");
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_auto_tls_uses_self_signed_certificates() {
    let hosts = (0..3).map(|_| Host::here()).collect();
    let mut cluster = RaftCluster::at(hosts, "https", &["--peer-auto-tls"]);
    cluster.start_all();
    put(&cluster.client(0).await, "key", "1").await;
    for number in 0..3 {
        let client = cluster.client(number).await;
        assert_eq!(get(&client, "key").await.expect("there"), "1");
        let made = cluster.directory(number).join("fixtures/peer/cert.pem");
        assert!(made.exists(), "{}", made.display());
    }
    // Plaintext connections are not served.
    let address = cluster
        .peer_url(0)
        .trim_start_matches("https://")
        .to_owned();
    let mut stream = TcpStream::connect(&address).expect("it listens");
    stream
        .write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        .expect("it reads");
    let mut response = Vec::new();
    // A connection reset also counts as the end.
    let _ = stream.read_to_end(&mut response);
    assert!(!response.starts_with(b"\0\0"), "no frame of HTTP/2");
}

/// A member is down while the log is compacted. It receives a Raft snapshot, and its watchers still
/// get all events.
#[tokio::test(flavor = "multi_thread")]
async fn lagging_member_catches_up_from_a_snapshot() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let away = (cluster.leader(&[0, 1, 2]).await + 1) % 3;
    put(&cluster.client(away).await, "count", "0").await;
    cluster.kill(away);
    let leader = cluster.leader(&[(away + 1) % 3, (away + 2) % 3]).await;
    let mut client = cluster.client(leader).await;
    let mut random = File::open("/dev/urandom").expect("random bytes");
    for number in 0..LOG_BYTES / VALUE_BYTES {
        // Use random values, because the log stores repeated bytes only once.
        let mut value = vec![0; VALUE_BYTES];
        random.read_exact(&mut value).expect("random bytes");
        let key = format!("large/{}", number % 8);
        put(&client, &key, value).await;
        put(&client, "count", format!("{}", number + 1)).await;
    }
    // The next write compacts the log up to what has been flushed to the tables.
    let flushed = client.maintenance.defragment(DefragmentRequest {});
    flushed.await.expect("defragments");
    put(&client, "cut", "").await;
    cluster.start(away);
    let back = cluster.client(away).await;
    let counted = LOG_BYTES / VALUE_BYTES;
    assert_eq!(
        get(&back, "count").await.expect("there"),
        counted.to_string()
    );
    assert_eq!(cluster.server(away).logged("installed a snapshot"), 1);
    let seen = watched(&back, "count", 1, counted + 1).await;
    let all: Vec<_> = (0..=counted).map(|number| number.to_string()).collect();
    assert_eq!(seen, all);
    let revision = put(&back, "after", "1").await;
    let there = keyspace::everything(&back, revision).await;
    assert!(there == keyspace::everything(&client, revision).await);
}
