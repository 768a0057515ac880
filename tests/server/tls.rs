//! Tests client TLS: which certificates are accepted, and reloading them while the server runs.
#![allow(clippy::unwrap_used)]

use crate::support;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::server::{Server, free_port};
use crate::support::wait::TIMEOUT;
use kvtool::pb::authpb::{Permission, permission::Type};
use kvtool::pb::etcdserverpb::*;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Instant;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};
use tonic::{Code, Status};

fn serve(directory: &Path, port: u16, arguments: &[String]) -> Server {
    let mut command = support::kvtool();
    command.args(["serve", "--store", "local", "--data-dir"]);
    command.arg(directory.join("data"));
    command.arg(format!("--listen-client-urls=https://127.0.0.1:{port}"));
    command.args(arguments);
    Server::launch(command, ([127, 0, 0, 1], port).into())
}

/// Opens a new connection. `trusted` is the CA certificate that verifies the server.
async fn connect(
    server: &Server,
    trusted: &str,
    identity: Option<&(String, String)>,
) -> Result<Client, tonic::transport::Error> {
    let mut tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(trusted));
    if let Some((certificate, key)) = identity {
        tls = tls.identity(Identity::from_pem(certificate, key));
    }
    let endpoint = Endpoint::from_shared(format!("https://localhost:{}", server.port()))?;
    Ok(Client::over(endpoint.tls_config(tls)?.connect().await?))
}

/// Returns whether a client with this certificate can read. With TLS 1.3, a client may see a
/// rejection only after its handshake completes.
async fn is_accepted(server: &Server, trusted: &str, identity: Option<&(String, String)>) -> bool {
    match connect(server, trusted, identity).await {
        Ok(mut client) => client.kv.range(range("a")).await.is_ok(),
        Err(_) => false,
    }
}

fn range(key: &str) -> RangeRequest {
    RangeRequest {
        key: key.to_owned().into(),
        ..Default::default()
    }
}

#[tokio::test]
async fn client_certificates_are_verified_and_files_reloaded() {
    let directory = tempfile::tempdir().unwrap();
    let (authority, foreign) = (CertificateAuthority::new(), CertificateAuthority::new());
    let trusted = authority.pem();
    let files = authority.issue_files(directory.path());
    let crl = directory.path().join("crl.pem");
    fs::write(&crl, authority.revoke(&[7])).unwrap();
    let flag = |name: &str, path: &Path| format!("--{name}={}", path.display());
    let server = serve(
        directory.path(),
        free_port(),
        &[
            flag("cert-file", &files.certificate),
            flag("key-file", &files.key),
            flag("trusted-ca-file", &files.authority),
            flag("client-crl-file", &crl),
            "--client-cert-allowed-hostname=one.example,two.example".to_owned(),
        ],
    );
    let good = authority.issue_to("client", &["two.example"], 8);
    assert!(is_accepted(&server, &trusted, Some(&good)).await);
    let refused = [
        ("expired", authority.issue_expired()),
        (
            "of another authority",
            foreign.issue_to("client", &["two.example"], 8),
        ),
        ("revoked", authority.issue_to("client", &["two.example"], 7)),
        (
            "for another host",
            authority.issue_to("client", &["three.example"], 9),
        ),
    ];
    for (why, identity) in &refused {
        assert!(
            !is_accepted(&server, &trusted, Some(identity)).await,
            "{why}"
        );
    }
    assert!(!is_accepted(&server, &trusted, None).await);
    // A revocation affects new connections but not open ones.
    let mut open = connect(&server, &trusted, Some(&good)).await.unwrap();
    open.kv.range(range("a")).await.unwrap();
    fs::write(&crl, authority.revoke(&[7, 8])).unwrap();
    assert!(!is_accepted(&server, &trusted, Some(&good)).await);
    open.kv.range(range("a")).await.unwrap();
    // As in etcd, no client is accepted while the CRL file is invalid.
    fs::write(&crl, "nonsense").unwrap();
    let unlisted = authority.issue_to("client", &["two.example"], 99);
    assert!(!is_accepted(&server, &trusted, Some(&unlisted)).await);
    assert!(server.wait_for_log("no certificate is accepted until"));
    fs::write(&crl, authority.revoke(&[])).unwrap();
    assert!(is_accepted(&server, &trusted, Some(&good)).await);
    // Replace the server certificate, key first. The old pair stays in use while the files do not
    // match.
    let (certificate, key) = foreign.issue();
    fs::write(&files.key, key).unwrap();
    assert!(is_accepted(&server, &trusted, Some(&good)).await);
    fs::write(&files.certificate, certificate).unwrap();
    assert!(!is_accepted(&server, &trusted, Some(&good)).await);
    assert!(is_accepted(&server, &foreign.pem(), Some(&good)).await);
    // Every rejection is logged, but connections that only probe the port are not.
    let rejected = server.logged("rejected connection on client endpoint");
    assert!(rejected > refused.len(), "{}", server.log());
    for why in ["client certificate authentication failed", "Revoked"] {
        assert!(server.logged(why) > 0, "{why}: {}", server.log());
    }
}

/// Like a certificate from `openssl req -x509`, it is self-signed and also a CA.
#[tokio::test]
async fn trusted_ca_certificate_is_accepted_as_a_client_certificate() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let files = authority.issue_files(directory.path());
    let server = serve(
        directory.path(),
        free_port(),
        &[
            format!("--cert-file={}", files.certificate.display()),
            format!("--key-file={}", files.key.display()),
            format!("--trusted-ca-file={}", files.authority.display()),
        ],
    );
    let trusted = authority.pem();
    assert!(is_accepted(&server, &trusted, Some(&authority.certificate_and_key())).await);
    assert!(
        !is_accepted(
            &server,
            &trusted,
            Some(&CertificateAuthority::new().certificate_and_key())
        )
        .await
    );
    let (certificate, _) = authority.certificate_and_key();
    let (_, other_key) = authority.issue();
    assert!(!is_accepted(&server, &trusted, Some(&(certificate, other_key))).await);
}

#[tokio::test]
async fn a_common_name_is_a_user() {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let trusted = authority.pem();
    let files = authority.issue_files(directory.path());
    let server = serve(
        directory.path(),
        free_port(),
        &[
            format!("--cert-file={}", files.certificate.display()),
            format!("--key-file={}", files.key.display()),
            format!("--trusted-ca-file={}", files.authority.display()),
            "--client-cert-auth".to_owned(),
            "--bcrypt-cost=4".to_owned(),
        ],
    );
    let client = async |name: &str| {
        let identity = authority.issue_to(name, &["localhost"], 1);
        connect(&server, &trusted, Some(&identity)).await.unwrap()
    };
    let mut root = client("root").await;
    for name in ["root", "alice"] {
        let add = AuthUserAddRequest {
            name: name.to_owned(),
            password: name.to_owned(),
            ..Default::default()
        };
        root.auth.user_add(add).await.unwrap();
        let role = AuthRoleAddRequest {
            name: name.to_owned(),
        };
        root.auth.role_add(role).await.unwrap();
        let grant = AuthUserGrantRoleRequest {
            user: name.to_owned(),
            role: name.to_owned(),
        };
        root.auth.user_grant_role(grant).await.unwrap();
    }
    let grant = AuthRoleGrantPermissionRequest {
        name: "alice".to_owned(),
        perm: Some(Permission {
            perm_type: Type::Readwrite.into(),
            key: "a".into(),
            range_end: "".into(),
        }),
    };
    root.auth.role_grant_permission(grant).await.unwrap();
    root.auth.auth_enable(AuthEnableRequest {}).await.unwrap();
    root.kv.put(put_request("b", "")).await.unwrap();
    let code = |response: Result<_, Status>| response.map(drop).map_err(|status| status.code());
    let mut alice = client("alice").await;
    assert_eq!(code(alice.kv.put(put_request("a", "")).await), Ok(()));
    assert_eq!(
        code(alice.kv.put(put_request("b", "")).await),
        Err(Code::PermissionDenied)
    );
    // This common name is not a known user.
    let mut mallory = client("mallory").await;
    assert_eq!(
        code(mallory.kv.put(put_request("a", "")).await),
        Err(Code::PermissionDenied)
    );
    // A token takes precedence over the certificate.
    let login = AuthenticateRequest {
        name: "alice".to_owned(),
        password: "alice".to_owned(),
    };
    let token = mallory.auth.authenticate(login).await.unwrap().into_inner();
    let mut request = tonic::Request::new(put_request("a", ""));
    request
        .metadata_mut()
        .insert("token", token.token.parse().unwrap());
    assert_eq!(code(mallory.kv.put(request).await), Ok(()));
    let mut request = tonic::Request::new(put_request("a", ""));
    request
        .metadata_mut()
        .insert("token", "forged".parse().unwrap());
    assert_eq!(code(root.kv.put(request).await), Err(Code::Unauthenticated));
}

#[tokio::test]
async fn auto_tls_certificate_is_generated_once() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = [
        "--auto-tls".to_owned(),
        "--advertise-client-urls=https://localhost:1".to_owned(),
    ];
    let mut server = serve(directory.path(), free_port(), &arguments);
    let files = directory.path().join("data/fixtures/client");
    let certificate = fs::read_to_string(files.join("cert.pem")).unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&files.join("key.pem")), 0o600);
    // The data directory was created for the certificate, and must be private because it also holds
    // the data.
    assert_eq!(mode(&directory.path().join("data")), 0o700);
    assert!(is_accepted(&server, &certificate, None).await);
    assert!(server.terminate().success());
    let server = serve(directory.path(), free_port(), &arguments);
    assert!(is_accepted(&server, &certificate, None).await);
}

/// Returns the keys, event count, leases and revision that a tenant can see.
async fn tenant_sees(client: &mut Client) -> (Vec<String>, usize, Vec<i64>, i64) {
    let everything = RangeRequest {
        key: "\0".into(),
        range_end: "\0".into(),
        ..Default::default()
    };
    let range = client.kv.range(everything).await.unwrap().into_inner();
    let key = |kv: &kvtool::pb::mvccpb::KeyValue| String::from_utf8(kv.key.to_vec()).unwrap();
    let create = WatchRequest {
        request_union: Some(watch_request::RequestUnion::CreateRequest(
            WatchCreateRequest {
                key: "\0".into(),
                range_end: "\0".into(),
                start_revision: 1,
                ..Default::default()
            },
        )),
    };
    let (requests, open) = tokio::sync::mpsc::channel(2);
    requests.send(create).await.unwrap();
    let open = tokio_stream::wrappers::ReceiverStream::new(open);
    let mut watch = client.watch.watch(open).await.unwrap().into_inner();
    let mut events = 0;
    // Read the events up to the tenant's own newest revision, one per key.
    while events < range.kvs.len() {
        events += watch.message().await.unwrap().unwrap().events.len();
    }
    let leases = client.lease.lease_leases(LeaseLeasesRequest {}).await;
    let leases = leases.unwrap().into_inner().leases;
    (
        range.kvs.iter().map(key).collect(),
        events,
        leases.iter().map(|lease| lease.id).collect(),
        range.header.unwrap().revision,
    )
}

/// Checks tenant isolation on the backend selected by `store`, or on the default one if it is
/// empty.
async fn check_tenant_isolation(store: &[String]) {
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let trusted = authority.pem();
    let files = authority.issue_files(directory.path());
    let port = free_port();
    let mut command = support::kvtool();
    command.arg("serve").args(store);
    if store.is_empty() {
        command.arg("--data-dir").arg(directory.path().join("data"));
    }
    command.args([
        format!("--listen-client-urls=https://127.0.0.1:{port}"),
        format!("--cert-file={}", files.certificate.display()),
        format!("--key-file={}", files.key.display()),
        format!("--trusted-ca-file={}", files.authority.display()),
        "--instance-from=client-cert:san-dns".to_owned(),
        "--instances-max=2".to_owned(),
        "--bcrypt-cost=4".to_owned(),
    ]);
    let server = Server::launch(command, ([127, 0, 0, 1], port).into());
    let client = async |names: &[&str]| {
        let identity = authority.issue_to("anybody", names, 1);
        connect(&server, &trusted, Some(&identity)).await.unwrap()
    };
    let (mut one, mut two) = (client(&["one"]).await, client(&["two"]).await);
    for key in ["a", "b", "c"] {
        one.kv.put(put_request(key, "")).await.unwrap();
    }
    let grant = LeaseGrantRequest { ttl: 1000, id: 7 };
    one.lease.lease_grant(grant).await.unwrap();
    two.kv.put(put_request("z", "")).await.unwrap();
    // Another tenant can use the same lease id.
    two.lease.lease_grant(grant).await.unwrap();
    let revoke = LeaseRevokeRequest { id: 7 };
    two.lease.lease_revoke(revoke).await.unwrap();
    let compact = CompactionRequest {
        revision: 2,
        physical: true,
    };
    two.kv.compact(compact).await.unwrap();
    let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
    let of_one = tenant_sees(&mut one).await;
    assert_eq!(of_one, (names(&["a", "b", "c"]), 3, vec![7], 4));
    let of_two = two.kv.range(range("a")).await.unwrap().into_inner();
    assert_eq!((of_two.count, of_two.header.unwrap().revision), (0, 2));
    // Users are separate for each tenant.
    let user = AuthUserAddRequest {
        name: "root".to_owned(),
        ..Default::default()
    };
    one.auth.user_add(user).await.unwrap();
    let users = two.auth.user_list(AuthUserListRequest {}).await.unwrap();
    assert!(users.into_inner().users.is_empty());
    // Tenants may not run server-wide operations.
    let denied = |response: Result<_, Status>| response.unwrap_err().code();
    let remove = MemberRemoveRequest { id: 1 };
    let response = one.cluster.member_remove(remove).await.map(drop);
    assert_eq!(denied(response), Code::PermissionDenied);
    let response = one.maintenance.defragment(DefragmentRequest {}).await;
    assert_eq!(denied(response.map(drop)), Code::PermissionDenied);
    // Two instances are open, so a third is rejected. A certificate with two names selects none.
    let mut third = client(&["three"]).await;
    let refused = third.kv.put(put_request("x", "")).await.unwrap_err();
    assert!(
        refused.message().contains("too many keyspaces"),
        "{refused}"
    );
    // etcd clients abandon their watchers after most other codes.
    assert_eq!(refused.code(), Code::Unavailable);
    let response = client(&["one", "two"])
        .await
        .kv
        .put(put_request("x", ""))
        .await;
    assert_eq!(denied(response.map(drop)), Code::PermissionDenied);
    // When a tenant disconnects, its slot is freed and its data remains.
    drop(one);
    let entered = async {
        while third.kv.put(put_request("x", "")).await.is_err() {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    let timeout = std::time::Duration::from_secs(20);
    tokio::time::timeout(timeout, entered).await.unwrap();
    drop((two, third));
    let mut again = client(&["one"]).await;
    let entered = async {
        while again.kv.range(range("a")).await.is_err() {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(timeout, entered).await.unwrap();
    assert_eq!(tenant_sees(&mut again).await, of_one);
}

#[tokio::test]
async fn each_certificate_has_a_keyspace_of_its_own() {
    check_tenant_isolation(&[]).await;
}

#[tokio::test]
async fn each_certificate_has_a_keyspace_of_its_own_on_foundationdb() {
    let Some(cluster) = Cluster::get("tenants") else {
        return;
    };
    let file = format!("--fdb-cluster-file={}", cluster.file().display());
    check_tenant_isolation(&["--store=fdb".to_owned(), file]).await;
}

/// Servers on FoundationDB authenticate to each other with the certificates they present to
/// clients.
#[tokio::test]
async fn writes_are_forwarded_over_tls() {
    let Some(cluster) = Cluster::get("forwarding over TLS") else {
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let authority = CertificateAuthority::new();
    let files = authority.issue_files(directory.path());
    let start = |name: &str| {
        let (port, watched) = (free_port(), free_port());
        let url = format!("https://localhost:{port}");
        let mut command = support::kvtool();
        command
            .args([
                "serve",
                "--store=fdb",
                "--instance=handed",
                "--client-cert-auth",
            ])
            .args(["--name", name, "--fdb-cluster-file"])
            .arg(cluster.file())
            .args([
                "--listen-client-urls",
                &url,
                "--advertise-client-urls",
                &url,
            ])
            .args([
                "--listen-metrics-urls",
                &format!("http://127.0.0.1:{watched}"),
            ]);
        for (flag, path) in [
            ("--cert-file", &files.certificate),
            ("--key-file", &files.key),
            ("--trusted-ca-file", &files.authority),
        ] {
            command.arg(flag).arg(path);
        }
        let server = Server::launch(command, ([127, 0, 0, 1], port).into());
        (server, watched)
    };
    let servers = [start("a"), start("b")];
    let identity = authority.issue();
    let begin = Instant::now();
    loop {
        for (server, watched) in &servers {
            let client = connect(server, &authority.pem(), Some(&identity)).await;
            client.unwrap().kv.put(put_request("a", "")).await.unwrap();
            let page = support::client::get(*watched, "/metrics").await;
            let name = "kvtool_forwarded_requests_total{outcome=\"answered\"} ";
            let count = page
                .lines()
                .find_map(|line| line.strip_prefix(name))
                .unwrap();
            if count.trim() != "0" {
                return;
            }
        }
        let log = servers[0].0.log() + &servers[1].0.log();
        assert!(begin.elapsed() < TIMEOUT, "no write was forwarded: {log}");
    }
}

#[tokio::test]
async fn metrics_show_when_the_certificates_expire() {
    let (directory, watched) = (tempfile::tempdir().unwrap(), free_port());
    let files = CertificateAuthority::new().issue_files(directory.path());
    let (mut params, key) = (
        rcgen::CertificateParams::default(),
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
    );
    params.not_after = rcgen::date_time_ymd(2100, 1, 1);
    let pem = params.self_signed(&key).unwrap().pem();
    let flags = [
        format!("--cert-file={}", files.certificate.display()),
        format!("--key-file={}", files.key.display()),
        format!("--trusted-ca-file={}", files.authority.display()),
        format!("--listen-metrics-urls=http://127.0.0.1:{watched}"),
    ];
    let _server = serve(directory.path(), free_port(), &flags);
    // A chain ends with its first certificate, and the trust with the last CA, which is that of 4096.
    for file in [&files.certificate, &files.authority] {
        fs::write(file, fs::read_to_string(file).unwrap() + &pem).unwrap();
    }
    let page = support::client::get(watched, "/metrics").await;
    for (certificate, expiry) in [("own", 4_102_444_800_i64), ("ca", 67_090_118_400)] {
        let labels = format!("{{port=\"client\",certificate=\"{certificate}\"}}");
        let line = format!("kvtool_certificate_expiry_timestamp_seconds{labels} {expiry}\n");
        assert!(page.contains(&line), "{page}");
    }
}
