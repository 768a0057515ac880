//! Tests of how subcommands connect: endpoint failover, unresponsive servers, authentication and
//! TLS.

use super::{Keyspace, command, failed, keys, piped, programs, succeeded};
use crate::support::{
    client::Client,
    raft_cluster::RaftCluster,
    server::{Program, Server, free_port},
};
use kvtool::pb::etcdserverpb::{AlarmRequest, AlarmType, PutRequest, alarm_request::AlarmAction};
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, generate_simple_self_signed};
use serde_json::{Value, json};
use std::{
    fs,
    io::{BufRead, BufReader},
    process::Child,
};
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread")]
async fn status_shows_each_endpoint_and_fails_when_one_is_down() {
    for program in programs("status") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("a", "1").await;
        let up = keyspace.server.endpoint();
        let rows = keyspace.json(&["status", "-o", "json"]);
        assert_eq!(rows.as_array().unwrap().len(), 1);
        assert_eq!(rows[0]["endpoint"], up);
        assert_eq!(
            (&rows[0]["revision"], &rows[0]["leader"]),
            (&json!(2), &json!(true))
        );
        assert_eq!(
            (&rows[0]["error"], &rows[0]["alarms"]),
            (&Value::Null, &json!([]))
        );
        assert!(keyspace.run(&["status"]).contains(&up));

        let (data, token) = (TempDir::new().unwrap(), ["--initial-cluster-token=other"]);
        let stranger = Server::start(&Program::Kvtool, data.path(), &token);
        for (other, is_separate) in [(stranger.endpoint(), true), (up.clone(), false)] {
            let check = ["status", "--check", "--endpoints", &format!("{up},{other}")];
            let output = command("kvtool", &check).output().unwrap();
            let text = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success(), "{text}");
            assert_eq!(text.contains("2 separate clusters"), is_separate, "{text}");
        }

        let down = format!("http://127.0.0.1:{}", free_port());
        let list = format!("{down},{up}");
        let (code, out, error) = failed(command(
            "kvtool",
            &["status", "-o", "json", "--endpoints", &list],
        ));
        assert_eq!(code, 3);
        assert!(error.contains("1 of 2 endpoints"), "{error}");
        let rows: Value = serde_json::from_str(&out).unwrap();
        assert!(rows[0]["error"].as_str().unwrap().contains(&down), "{out}");
        assert_eq!(rows[1]["revision"], 2);
        // Other subcommands fail over to the next endpoint.
        assert_eq!(
            keys(&succeeded(command(
                "kvtool",
                &["dump", "--endpoints", &list]
            ))),
            ["a"]
        );

        // Member id 0 means that the affected member is unknown.
        let alarm = AlarmRequest {
            action: AlarmAction::Activate.into(),
            alarm: AlarmType::Corrupt.into(),
            ..Default::default()
        };
        keyspace.client.maintenance.alarm(alarm).await.unwrap();
        let rows = keyspace.json(&["status", "-o", "json"]);
        assert_eq!(rows[0]["alarms"], json!(["CORRUPT"]));
    }
}

/// The error must report the missing leader, because listing more endpoints would not help.
#[tokio::test(flavor = "multi_thread")]
async fn move_leader_without_a_leader_is_unavailable() {
    let mut cluster = RaftCluster::new(2, &[]);
    cluster.start_all();
    let left = cluster.leader(&[0, 1]).await;
    cluster.kill(1 - left);
    let endpoint = cluster.endpoint(left);
    let subcommand =
        |args: &[&str]| command("kvtool", &[args, &["--endpoints", &endpoint]].concat());
    while !succeeded(subcommand(&["status"])).contains("no leader") {
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    let (code, _, error) = failed(subcommand(&["move-leader", "1"]));
    assert_eq!(code, 3, "{error}");
    assert!(error.contains("no leader"), "{error}");
}

#[test]
fn connection_errors_name_the_endpoint() {
    let endpoint = format!("127.0.0.1:{}", free_port());
    for args in [
        &["dump"][..],
        &["compact", "--keep-last", "1"],
        &["inspect-keyspace"],
        &["status", "-o", "json"],
    ] {
        let (code, out, error) = failed(command(
            "kvtool",
            &[args, &["--endpoints", &endpoint]].concat(),
        ));
        assert_eq!(code, 3, "{args:?}");
        assert!(
            format!("{out}{error}").contains(&format!("http://{endpoint}")),
            "{error}"
        );
    }
}

#[test]
fn unresponsive_server_is_unavailable() {
    // The kernel accepts connections, but nothing reads from them.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = silent.local_addr().unwrap().to_string();
    let args = [
        "dump",
        "--command-timeout",
        "100ms",
        "--endpoints",
        &endpoint,
    ];
    let (code, _, error) = failed(command("kvtool", &args));
    assert_eq!(code, 3);
    assert!(error.contains("request timed out"), "{error}");
}

/// A server that is frozen or closes every connection still accepts them, so a successful connect
/// is not enough.
#[tokio::test(flavor = "multi_thread")]
async fn subcommand_fails_over_to_a_working_endpoint() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let up = keyspace.server.endpoint();
    let frozen = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let hangs_up = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let [one, other] = [&frozen, &hangs_up].map(|it| it.local_addr().unwrap());
    std::thread::spawn(move || hangs_up.incoming().for_each(drop));
    let endpoints = format!("--endpoints={one},{other},{up}");
    let args = ["member", "list", "--dial-timeout=1s", &endpoints];
    succeeded(command("kvtool", &args));
    // Login fails over too. The last endpoint does not require it.
    let endpoints = format!("--endpoints={other},{up}");
    let args = ["member", "list", "--user=a:b", &endpoints];
    succeeded(command("kvtool", &args));
}

/// Requests made after a long operation must not depend on the token from the start of the
/// subcommand.
#[tokio::test(flavor = "multi_thread")]
async fn token_may_expire_while_a_subcommand_runs() {
    let data = TempDir::new().unwrap();
    let flags = ["--auth-token-ttl=2", "--bcrypt-cost=4"];
    let server = Server::start(&Program::Kvtool, data.path(), &flags);
    let mut client = Client::connect(&server.endpoint()).await.unwrap();
    client.enable_auth().await;
    // The proxy delays each connection for longer than an idle token lives, so the token expires
    // whenever a subcommand opens another connection.
    let slow = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = slow.local_addr().unwrap().to_string();
    let port = server.port();
    tokio::spawn(async move {
        while let Ok((mut near, _)) = slow.accept().await {
            tokio::spawn(async move {
                tokio::time::sleep(std::time::Duration::from_millis(2100)).await;
                let far = tokio::net::TcpStream::connect(("127.0.0.1", port)).await;
                // The copy ends when the subcommand exits.
                let _ = tokio::io::copy_bidirectional(&mut near, &mut far.unwrap()).await;
            });
        }
    });
    let login = ["--user", "root:secret", "--endpoints", &endpoint];
    let subcommands = [
        &["compact", "--keep-last", "99", "--defrag", "--min-gain=0"][..],
        &["inspect-keyspace", "--versions", "--growth", "200ms"],
    ];
    let running = subcommands.map(|args| {
        let mut subcommand = command("kvtool", &[args, &login].concat());
        // A script may export these for its other commands. They must not interfere with the flags.
        subcommand
            .env("KVTOOL_PASSWORD", "another's")
            .env("KVTOOL_INSECURE_SKIP_TLS_VERIFY", "1");
        piped(subcommand)
    });
    for subcommand in running {
        let output = subcommand.wait_with_output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{error}");
    }
}

/// A user pages slowly through the output of `get`, whose token expires between two pages.
#[tokio::test(flavor = "multi_thread")]
async fn get_prints_every_key_although_its_token_expires() {
    const KEYS: usize = 300;
    let data = TempDir::new().unwrap();
    let flags = ["--auth-token-ttl=2", "--bcrypt-cost=4"];
    let server = Server::start(&Program::Kvtool, data.path(), &flags);
    let endpoint = server.endpoint();
    let mut client = Client::connect(&endpoint).await.unwrap();
    for number in 0..KEYS {
        let put = PutRequest {
            key: format!("/app/{number:03}").into(),
            value: "v".repeat(10_000).into(),
            ..PutRequest::default()
        };
        client.kv.put(put).await.unwrap();
    }
    client.enable_auth().await;

    let mut get = command("kvtool", &["get", "/app/", "--prefix", "--consistency=s"]);
    get.args(["--user=root:secret", "--endpoints", &endpoint]);
    let mut get = piped(get);
    let mut lines = BufReader::new(get.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "/app/000");
    // The first page fills the pipe, so the command waits with it.
    tokio::time::sleep(std::time::Duration::from_secs(4)).await;

    let later_keys = lines.filter(|line| line.as_ref().unwrap().starts_with("/app/"));
    assert_eq!(later_keys.count(), KEYS - 1);
    assert!(get.wait().unwrap().success());
}

/// A `kvtool serve` process with TLS, killed when dropped.
struct TlsServer {
    child: Child,
    port: u16,
}

impl TlsServer {
    fn start(cert: &str, key: &str) -> Self {
        let listen = [
            "--store",
            "memory",
            "--listen-client-urls",
            "https://127.0.0.1:0",
        ];
        let files = [
            "--cert-file",
            cert,
            "--key-file",
            key,
            "--log-format",
            "json",
        ];
        let mut child = piped(command(
            "kvtool",
            &[&["serve"][..], &listen, &files].concat(),
        ));
        let log = BufReader::new(child.stderr.take().unwrap()).lines();
        let url = log.map_while(Result::ok).find_map(|line| {
            let entry: Value = serde_json::from_str(&line).ok()?;
            entry["urls"].as_str().map(str::to_owned)
        });
        let port = url.unwrap().rsplit_once(':').unwrap().1.parse().unwrap();
        Self { child, port }
    }
}

impl Drop for TlsServer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn tls_is_checked_against_the_given_certificates() {
    // The second certificate is also a CA, like those from `openssl req -x509`.
    check_tls(IsCa::NoCa);
    check_tls(IsCa::Ca(BasicConstraints::Unconstrained));
}

fn check_tls(is_ca: IsCa) {
    let mut params = CertificateParams::new(["localhost".to_owned()]).unwrap();
    params.is_ca = is_ca;
    let signing_key = KeyPair::generate().unwrap();
    let cert = params.self_signed(&signing_key).unwrap();
    let directory = TempDir::new().unwrap();
    let file = |name: &str, text: String| {
        let path = directory.path().join(name);
        fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let (cert, key) = (
        file("cert.pem", cert.pem()),
        file("key.pem", signing_key.serialize_pem()),
    );
    let server = TlsServer::start(&cert, &key);
    let https = format!("https://localhost:{}", server.port);
    let dump = |endpoint: &str, args: &[&str]| {
        command(
            "kvtool",
            &[&["dump", "-o", "json", "--endpoints", endpoint], args].concat(),
        )
    };
    let document = succeeded(dump(&https, &["--cacert", &cert]));
    assert_eq!(
        serde_json::from_str::<Value>(&document).unwrap()["revision"],
        1
    );
    // The certificate is not valid for this host name.
    let elsewhere = format!("https://127.0.0.1:{}", server.port);
    let (code, _, error) = failed(dump(&elsewhere, &["--cacert", &cert]));
    assert_eq!(code, 3);
    assert!(error.contains("certificate"), "{error}");
    // The system trust store does not contain this certificate.
    let mut untrusted = dump(&https, &[]);
    untrusted.env(
        "SSL_CERT_FILE",
        file("other.pem", {
            let other = generate_simple_self_signed(["other".to_owned()]).unwrap();
            other.cert.pem()
        }),
    );
    let (code, _, error) = failed(untrusted);
    assert_eq!(code, 3);
    assert!(
        error.contains("certificate") && error.contains("--cacert"),
        "{error}"
    );
    let unverified = dump(&https, &["--insecure-skip-tls-verify"]);
    assert!(succeeded(unverified).contains("\"revision\""));
    let plain = format!("http://localhost:{}", server.port);
    let (code, _, error) = failed(dump(&plain, &[]));
    assert_eq!(code, 3);
    assert!(error.contains("https"), "{error}");
    // A TLS mismatch fails over to the next endpoint.
    let both = dump(&format!("{plain},{https}"), &["--cacert", &cert]);
    assert!(succeeded(both).contains("\"revision\""));
}
