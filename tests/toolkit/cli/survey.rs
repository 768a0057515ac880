//! Tests of how commands reach the members: through proxies and tunnels, and never with less
//! protection than on the given endpoint.

use super::{failed, kvtool, path_in, succeeded};
use crate::support::ca::CertificateAuthority;
use crate::support::cluster::Cluster;
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::{block_until, eventually};
use kvtool::client::sharded::{ShardClient, default_args};
use serde_json::Value;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tempfile::TempDir;
use tonic::body::Body;
use tonic::codegen::http::Request;
use tonic::transport::{Channel, server::TcpIncoming};
use tower::ServiceExt;

const STATUS: &[&str] = &["status", "--cluster"];
const DEFRAG: &[&str] = &["defrag", "--min-gain=0"];
const TOP: &[&str] = &["top", "--interval=100ms", "--no-watch"];
const DOCTOR: &[&str] = &["doctor", "--interval=100ms", "--no-keys"];
const PROMOTE: &[&str] = &["promote", "--dry-run"];
const CHECK: &[&str] = &["check"];

/// A gRPC proxy that records the methods of its requests.
struct Proxy {
    url: String,
    methods: Arc<Mutex<Vec<String>>>,
}

impl Proxy {
    /// `choose` picks a target from the methods so far, the last of which is the current one.
    fn new(targets: &[String], choose: fn(&[String]) -> usize) -> Self {
        Self::on(tonic::transport::Server::builder(), targets, choose)
    }

    fn on(
        server: tonic::transport::Server,
        targets: &[String],
        choose: fn(&[String]) -> usize,
    ) -> Self {
        let connect = |url: &String| Channel::from_shared(url.clone()).unwrap().connect_lazy();
        let channels = Vec::from_iter(targets.iter().map(connect));
        let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).unwrap();
        let url = format!("http://{}", incoming.local_addr().unwrap());
        let methods = Arc::new(Mutex::new(Vec::new()));
        let seen = methods.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let mut seen = seen.lock().unwrap();
            seen.push(request.uri().path().rsplit('/').next().unwrap().to_owned());
            channels[choose(&seen) % channels.len()]
                .clone()
                .oneshot(request)
        });
        tokio::spawn(server.serve_with_incoming(service, incoming));
        Self { url, methods }
    }

    fn to(target: String) -> Self {
        Self::new(&[target], |_| 0)
    }

    fn count(&self, method: &str) -> usize {
        let methods = self.methods.lock().unwrap();
        methods.iter().filter(|seen| *seen == method).count()
    }
}

fn at(endpoints: &str, args: &[&str]) -> Command {
    let mut command = kvtool(args);
    command.args(["--endpoints", endpoints, "-o=json"]);
    command.args(["--dial-timeout=60s", "--command-timeout=60s"]);
    command
}

fn report(mut command: Command) -> Value {
    serde_json::from_slice(&command.output().unwrap().stdout).unwrap_or_default()
}

/// Returns the sorted values of a field.
fn column<'a>(rows: &'a Value, field: &str) -> Vec<&'a str> {
    let rows = rows.as_array().into_iter().flatten();
    let mut values = Vec::from_iter(rows.filter_map(|row| row[field].as_str()));
    values.sort_unstable();
    values
}

/// Returns the command of a member that advertises `url`. Any `flags` replace its listeners.
fn member(cluster: &RaftCluster, number: usize, url: &str, flags: &[String]) -> Command {
    let usual = cluster.command(number);
    let mut args = Vec::from_iter(usual.get_args().map(|arg| arg.to_str().unwrap()));
    if !flags.is_empty() {
        args.retain(|arg| *arg != "--listen-client-urls" && *arg != cluster.endpoint(number));
    }
    let mut command = kvtool(&args);
    command.args(["--advertise-client-urls", url]).args(flags);
    command
}

/// Starts two members that advertise `urls`, and waits until both have published them.
fn start(cluster: &mut RaftCluster, urls: [&str; 2], flags_of_first: &[String]) {
    for (number, flags) in [flags_of_first, &[]].into_iter().enumerate() {
        let command = member(cluster, number, urls[number], flags);
        cluster.start_as(number, command);
    }
    for number in 0..2 {
        block_until("the client URLs", || {
            let list = report(at(&cluster.endpoint(number), &["member", "list"]));
            (0..2).all(|index| list["members"][index]["client_urls"][0].is_string())
        });
    }
}

/// A TLS listener that a server has in addition to its plain one.
struct Secure {
    url: String,
    cacert: String,
    flags: Vec<String>,
}

impl Secure {
    fn beside(plain: &str, files: &TempDir) -> Self {
        let authority = CertificateAuthority::new();
        authority.write_files(files.path(), authority.issue_to("a", &["127.0.0.1"], 1));
        let url = format!("https://127.0.0.1:{}", free_port());
        let flags = vec![
            format!("--listen-client-urls={plain},{url}"),
            format!("--cert-file={}", path_in(files, "certificate.pem")),
            format!("--key-file={}", path_in(files, "key.pem")),
        ];
        let cacert = path_in(files, "authority.pem");
        Self { url, cacert, flags }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_is_not_sent_to_a_member_without_tls() {
    let files = TempDir::new().unwrap();
    let mut cluster = RaftCluster::new(2, &[]);
    let secure = Secure::beside(&cluster.endpoint(0), &files);
    let plain = Proxy::to(cluster.endpoint(1));
    let both = format!("{},{}", plain.url, secure.url);
    start(&mut cluster, [&both, &plain.url], &secure.flags);
    let login = ["--cacert", &secure.cacert, "--user=root:secret"];
    for (args, code) in [(STATUS, 3), (CHECK, 3), (DEFRAG, 4)] {
        let (found, out, error) = failed(at(&secure.url, &[args, &login].concat()));
        let text = out + &error;
        assert!(found == code && text.contains("less protected"), "{text}");
    }
    for args in [TOP, DOCTOR, PROMOTE] {
        report(at(&secure.url, &[args, &login].concat()));
    }
    assert_eq!(plain.count("Authenticate"), 0);
    // The operator may name the URL.
    succeeded(at(&both, &[STATUS, &login].concat()));
    assert_ne!(plain.count("Authenticate"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_for_a_socket_does_not_leave_the_machine_without_tls() {
    let data = TempDir::new().unwrap();
    let port = free_port();
    let socket = format!("unix://{}", path_in(&data, "socket"));
    let listen = format!("--listen-client-urls={socket},http://127.0.0.1:{port}");
    // This address is not one of loopback, but it leads to the same server.
    let advertise = format!("--advertise-client-urls=http://0.0.0.0:{port}");
    let serve = kvtool(&["serve", "--store=memory", &listen, &advertise]);
    let _server = Server::launch(serve, ([127, 0, 0, 1], port).into());
    succeeded(at(&socket, &[STATUS, &["--wait"]].concat()));
    let (_, out, _) = failed(at(&socket, &[STATUS, &["--user=a:b"]].concat()));
    assert!(out.contains("less protected"), "{out}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_standby_drops_the_stored_urls_that_lack_tls() {
    let files = TempDir::new().unwrap();
    let mut cluster = RaftCluster::new(2, &[]);
    let secure = Secure::beside(&cluster.endpoint(0), &files);
    let plain = Proxy::to(cluster.endpoint(1));
    start(&mut cluster, [&plain.url, &plain.url], &[]);
    let data = files.path().join("standby");
    let mut standby = Server::start(&Program::Kvtool, &data, &["--follow", &plain.url]);
    assert!(standby.wait_for_log("the source's members have changed"));
    block_until("a complete copy", || {
        report(at(&standby.endpoint(), PROMOTE))["outcome"] == "ready"
    });
    standby.terminate();

    let password = path_in(&files, "password");
    std::fs::write(&password, "secret").unwrap();
    let flags = [
        ["--follow", &secure.url],
        ["--follow-cacert", &secure.cacert],
        ["--follow-user", "root"],
        ["--follow-password-file", &password],
    ];
    let standby = Server::start(&Program::Kvtool, &data, flags.as_flattened());
    block_until("an attempt", || {
        standby.logged("cannot reach") + plain.count("Authenticate") > 0
    });
    assert_eq!(plain.count("Authenticate"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_not_sent_to_a_shard_group_without_tls() {
    let files = TempDir::new().unwrap();
    let master = Server::start(&Program::Kvtool, &files.path().join("master"), &[]);
    let group = Proxy::to(master.endpoint());
    let join = ["shard", "join", "a", &group.url];
    assert!(
        at(&master.endpoint(), &join)
            .output()
            .unwrap()
            .status
            .success()
    );
    let mut cluster = RaftCluster::new(
        1,
        &["--shard-group=b", "--shard-master", &master.endpoint()],
    );
    let secure = Secure::beside(&cluster.endpoint(0), &files);
    let node = member(&cluster, 0, &cluster.endpoint(0), &secure.flags);
    cluster.start_as(0, node);

    let mut args = default_args(vec![secure.url.clone()]);
    args.cacert = Some(secure.cacert.clone().into());
    let client = ShardClient::with_args(args, Some("token")).unwrap();
    eventually("a refusal", async || {
        let error = client.get("k").await.unwrap_err();
        assert_eq!(group.count("Get"), 0);
        error.message().contains("less protected")
    })
    .await;

    let login = ["--cacert", &secure.cacert, "--user=root:secret"];
    // Only this command takes a group, here the one with TLS, in the place of the master.
    let rebuild = ["shard", "rebuild", "--force", &group.url];
    let (_, _, error) = failed(at(&secure.url, &[&rebuild[..], &login].concat()));
    assert!(error.contains("less protected"), "{error}");
    assert_eq!(group.count("Authenticate"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn members_behind_a_load_balancer_are_reached_at_their_own_urls() {
    let mut cluster = RaftCluster::new(2, &[]);
    let urls = [0, 1].map(|number| cluster.endpoint(number));
    let own = urls.clone().map(Proxy::to);
    start(&mut cluster, [&own[0].url, &own[1].url], &[]);
    let in_turn = Proxy::new(&urls, <[String]>::len);
    let by_method = Proxy::new(&urls, |seen| (seen.last().unwrap() == "Status").into());
    for (runs, balancer) in [(1, &in_turn), (2, &by_method)] {
        for (args, method) in [(DEFRAG, "Defragment"), (CHECK, "HashKV")] {
            succeeded(at(&balancer.url, args));
            assert_eq!(own.each_ref().map(|url| url.count(method)), [runs; 2]);
        }
    }
    block_until("each member once", || {
        column(&report(at(&in_turn.url, TOP))["members"], "role") == ["follower", "leader"]
            && column(&report(at(&in_turn.url, DOCTOR))["members"], "name") == ["m0", "m1"]
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn standby_that_advertises_only_a_load_balancer_can_be_promoted() {
    let data = TempDir::new().unwrap();
    let source = Server::start(&Program::Kvtool, data.path(), &[]);
    let cluster = RaftCluster::new(2, &[]);
    let urls = [0, 1].map(|number| cluster.endpoint(number));
    let balancer = Proxy::new(&urls, |seen| {
        seen.iter().filter(|it| Some(*it) == seen.last()).count()
    });
    let _servers = [0, 1].map(|number| {
        let address = urls[number].trim_start_matches("http://").parse().unwrap();
        let mut command = member(&cluster, number, &balancer.url, &[]);
        command.args(["--follow", &source.endpoint()]);
        Server::run(command, address)
    });
    block_until("the first copy", || {
        at(&urls.join(","), &["status", "--check"])
            .output()
            .unwrap()
            .status
            .success()
    });
    drop(source);
    succeeded(at(&balancer.url, &["promote", "--force", "--yes"]));
    succeeded(at(&urls[0], &["put", "key", "value"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn tunnels_stand_for_their_members_but_other_servers_do_not() {
    let data = TempDir::new().unwrap();
    let other = Server::start(&Program::Kvtool, data.path(), &[]);
    let stranger = Proxy::to(other.endpoint());
    let mut cluster = RaftCluster::new(2, &[]);
    start(&mut cluster, [&stranger.url, &stranger.url], &[]);
    let urls = [0, 1].map(|number| cluster.endpoint(number));
    for args in [DEFRAG, CHECK] {
        succeeded(at(&urls.join(","), args));
    }
    assert_eq!(stranger.count("Status"), 0);
    let (code, out, _) = failed(at(&urls[0], STATUS));
    assert!(code == 3 && out.contains("another server"), "{out}");
    block_until("the metrics to be rejected", || {
        let sample = report(at(&urls[0], &[TOP, &["--metrics-urls", &urls[1]]].concat()));
        sample["problems"]
            .to_string()
            .contains("not that of member")
    });

    let balancer = Proxy::new(&urls, <[String]>::len);
    let (code, _, error) = failed(at(&balancer.url, &[DEFRAG, &["--force"]].concat()));
    assert_eq!((code, balancer.count("Defragment")), (4, 0), "{error}");
    for args in [DEFRAG, CHECK] {
        let fails_over = Proxy::new(&urls, |seen| {
            let is_work = |method: &String| method == "Defragment" || method == "HashKV";
            seen.iter().any(is_work).into()
        });
        let (_, out, error) = failed(at(&format!("{},{}", fails_over.url, urls[1]), args));
        let text = out + &error;
        assert!(text.contains("leads to several members"), "{text}");
    }

    cluster.kill(1);
    for args in [TOP, DOCTOR] {
        block_until("a lone survivor", || {
            column(&report(at(&urls[0], args))["members"], "role") == ["no leader", "unreachable"]
        });
    }
}

#[test]
fn status_passes_only_if_each_member_behind_a_shared_url_responds() {
    let mut cluster = RaftCluster::new(2, &[]);
    let shared = cluster.endpoint(0);
    start(&mut cluster, [&shared, &shared], &[]);
    let check = |endpoints: &str| at(endpoints, STATUS).arg("--check").output().unwrap();
    let both = format!("{shared},{}", cluster.endpoint(1));
    block_until("both members pass", || check(&both).status.success());
    let output = check(&shared);
    assert_eq!(output.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&output.stdout).contains("has not responded"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn doctor_does_not_blame_a_member_whose_proxy_closes_connections() {
    let mut cluster = RaftCluster::new(2, &[]);
    let server = tonic::transport::Server::builder().max_connection_age(Duration::from_secs(2));
    let proxy = Proxy::on(server, &[cluster.endpoint(0)], |_| 0);
    let direct = cluster.endpoint(1);
    start(&mut cluster, [&proxy.url, &direct], &[]);
    let report = report(at(&proxy.url, &["doctor", "--interval=6s", "--no-keys"]));
    assert!(report["findings"].is_array(), "{report}");
    assert!(!report.to_string().contains("has closed"), "{report}");
}

#[test]
fn status_passes_after_a_server_on_foundationdb_was_replaced() {
    let Some(cluster) = Cluster::own("the status of a replaced server") else {
        return;
    };
    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    for name in ["first", "second"] {
        let mut command = kvtool(&["serve", "--store=fdb", "--name", name]);
        command.args([
            "--listen-client-urls",
            &url,
            "--advertise-client-urls",
            &url,
        ]);
        command.arg("--fdb-cluster-file").arg(cluster.file());
        let mut server = Server::launch(command, ([127, 0, 0, 1], port).into());
        let output = at(&url, STATUS).arg("--wait=60s").output().unwrap();
        assert!(output.status.success(), "{output:?}");
        server.kill();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_of_an_etcd_that_does_not_catch_up_is_outdated() {
    let Some(etcd) = crate::support::server::Etcd::find() else {
        return crate::support::skip("the snapshot of an etcd that lags", "there is no etcd");
    };
    let keyspace = super::Keyspace::new(&Program::Etcd(etcd)).await;
    let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).unwrap();
    let targets = [
        keyspace.server.endpoint(),
        format!("http://{}", incoming.local_addr().unwrap()),
    ];
    let time_out = tower::service_fn(|_: Request<Body>| {
        let response = tonic::Status::cancelled("Timeout expired").into_http::<Body>();
        std::future::ready(Ok::<_, std::convert::Infallible>(response))
    });
    tokio::spawn(tonic::transport::Server::builder().serve_with_incoming(time_out, incoming));
    let lagging = Proxy::new(&targets, |methods| {
        usize::from(methods.last().unwrap() == "Range")
    });

    let file = path_in(&keyspace.data, "saved.db");
    let save = [
        "snapshot",
        "save",
        &file,
        "--own-keyspace",
        "--endpoints",
        &lagging.url,
    ];
    let (code, _, error) = failed(kvtool(&save));
    assert!(code == 4 && error.contains("has not caught up"), "{error}");
    assert_eq!(lagging.count("Snapshot"), 1);
}
