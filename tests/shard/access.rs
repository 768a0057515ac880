//! TLS, certificates and tokens on the listeners of gateways and nodes.

use super::Plane;
use super::nodes::stub;
use super::toolkit::{Service, assert_fails, kvtool, path_in, report, stderr};
use crate::server::metrics::Page;
use crate::support::ca::CertificateAuthority;
use crate::support::client::Client;
use crate::support::json::Http;
use crate::support::server::{Program, Server};
use crate::support::wait::eventually;
use kvtool::client::endpoint::ClientArgs;
use kvtool::client::sharded::{ShardClient, default_args};
use kvtool::pb::etcdserverpb::{AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest};
use kvtool::pb::kvtool::data::v1::conditional_client::ConditionalClient;
use kvtool::pb::kvtool::data::v1::{CompareAndSwapRequest, GetRequest};
use std::fs;
use std::future::poll_fn;
use tokio::net::TcpStream;
use tonic::Code;
use tonic::codegen::http;
use tonic::transport::Endpoint;
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;

const CLIENTS: &str = "\
clients:
  - {token: writer, role: write}
  - {token: reader, role: read}
  - {common-name: reports, role: read}
  - {common-name: app, role: write}
";

/// Creates the user `root` with the password `secret`, and enables authentication.
pub(super) async fn enable_authentication(server: &Server) {
    let mut auth = Client::connect(&server.endpoint()).await.unwrap().auth;
    let root = AuthUserAddRequest {
        name: "root".into(),
        password: "secret".into(),
        ..AuthUserAddRequest::default()
    };
    auth.user_add(root).await.unwrap();
    let grant = AuthUserGrantRoleRequest {
        user: "root".into(),
        role: "root".into(),
    };
    auth.user_grant_role(grant).await.unwrap();
    auth.auth_enable(AuthEnableRequest {}).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn grpc_and_rest_serve_only_known_certificates_and_tokens() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let plane = Plane(master.endpoint());
    plane.changed(&["join", "a", &plane.0]);
    let authority = CertificateAuthority::new();
    let files = authority.issue_files(directory.path());
    let auth = directory.path().join("clients.yaml");
    fs::write(&auth, CLIENTS).unwrap();
    let gateway = plane.serve_with(
        "https",
        &[
            "--auth-file",
            auth.to_str().unwrap(),
            "--cert-file",
            files.certificate.to_str().unwrap(),
            "--key-file",
            files.key.to_str().unwrap(),
            "--trusted-ca-file",
            files.authority.to_str().unwrap(),
        ],
    );
    let (unknown, denied) = (Some(Code::Unauthenticated), Some(Code::PermissionDenied));
    for (name, token, read, write) in [
        ("app", None, None, None),
        ("reports", None, None, denied),
        ("stranger", None, unknown, unknown),
        ("stranger", Some("writer"), None, None),
        ("stranger", Some("reader"), None, denied),
        ("app", Some("wrong"), unknown, unknown),
    ] {
        let identity = authority.issue_to(name, &[], 1);
        let own = tempfile::tempdir().unwrap();
        let own_files = authority.write_files(own.path(), identity.clone());
        let args = ClientArgs {
            cacert: Some(own_files.authority),
            cert: Some(own_files.certificate),
            key: Some(own_files.key),
            ..default_args(vec![format!("https://localhost:{}", gateway.port())])
        };
        let client = ShardClient::with_args(args, token).unwrap();
        let got = client.get("k").await.err().map(|it| it.code());
        let put = client.put("k", "v").await.err().map(|it| it.code());
        assert_eq!((got, put), (read, write), "{name} {token:?}");
        let bearer = token.map(|token| format!("Bearer {token}"));
        let headers = Vec::from_iter(bearer.as_deref().map(|it| ("Authorization", it)));
        for (method, code, success) in [("GET", read, 404), ("DELETE", write, 204)] {
            let http = Http::connect_tls(gateway.port(), &authority.pem(), Some(&identity)).await;
            let response = http.unwrap().request(method, "/v1/kv/other", &headers, "");
            let expected = match code {
                None => success,
                Some(Code::Unauthenticated) => 401,
                Some(_) => 403,
            };
            assert_eq!(response.await.unwrap().status, expected, "{name} {token:?}");
        }
    }

    // A client that skips Register is rejected too.
    fs::write(&auth, "clients: [{token: reader, role: read}]").unwrap();
    let plain = plane.serve_with("http", &["--auth-file", auth.to_str().unwrap()]);
    let mut put = tonic::Request::new(kvtool::pb::kvtool::data::v1::PutRequest::default());
    put.metadata_mut()
        .insert("authorization", "Bearer reader".parse().unwrap());
    let refused = stub(&plain.endpoint()).put(put).await.unwrap_err();
    assert_eq!(refused.code(), Code::PermissionDenied);
    assert_eq!(super::call(&plain, "DELETE", "/v1/kv/k", "").await.0, 401);
    assert_eq!(super::call(&plain, "GET", "/health", "").await.0, 200);
    assert_eq!(plane.done(&["get", "k"]), "v\n");
}

/// The node would otherwise lend its own rights to callers that etcd's authentication rejects.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_has_reflection_and_respects_the_authentication_of_its_keyspace() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
    let url = master.endpoint();
    let flags = [
        "--shard-group",
        "a",
        "--shard-master",
        url.as_str(),
        "--bcrypt-cost=4",
    ];
    let node = Server::start(&Program::Kvtool, &directory.path().join("a"), &flags);
    let get = async || stub(&node.endpoint()).get(GetRequest::default()).await;
    eventually("a read", async || get().await.is_ok()).await;

    let channel = Endpoint::from_shared(node.endpoint())
        .unwrap()
        .connect_lazy();
    let request = ServerReflectionRequest {
        host: String::new(),
        message_request: Some(MessageRequest::ListServices(String::new())),
    };
    let mut reflection = ServerReflectionClient::new(channel);
    let responses = reflection
        .server_reflection_info(tokio_stream::once(request))
        .await;
    let listed = responses.unwrap().into_inner().message().await.unwrap();
    assert!(format!("{listed:?}").contains("kvtool.data.v1.Data"));

    enable_authentication(&node).await;
    assert_eq!(get().await.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(super::call(&node, "DELETE", "/v1/kv/k", "").await.0, 403);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn gateway_names_each_keyspace_that_serves_anonymous_clients() {
    let directory = tempfile::tempdir().unwrap();
    let start = |name: &str, flags: &[&str]| {
        Server::start(&Program::Kvtool, &directory.path().join(name), flags)
    };
    let (master, closed) = (start("master", &[]), start("closed", &["--bcrypt-cost=4"]));
    let plane = Plane(master.endpoint());
    plane.changed(&["join", "closed", &closed.endpoint()]);
    enable_authentication(&closed).await;
    let auth = directory.path().join("clients.yaml");
    fs::write(&auth, "clients: [{token: reader, role: read}]").unwrap();
    let auth = auth.to_str().unwrap();
    // The gateway's own credentials must not make a group look open.
    let gateway = plane.serve_with("http", &["--auth-file", auth, "--user=root:secret"]);
    assert!(gateway.wait_for_log("NO AUTHENTICATION on the master"));

    let node = start("open", &["--shard-group=open", "--shard-master", &plane.0]);
    let warning = format!("NO AUTHENTICATION on group open at {}", node.endpoint());
    assert!(gateway.wait_for_log(&warning), "{}", gateway.log());
    assert_eq!(gateway.logged("NO AUTHENTICATION on group closed"), 0);

    let args = ["serve", "--user=root:wrong", "--listen-url", &plane.0];
    let (done, output) = Plane(closed.endpoint()).run(&args);
    assert!(
        !done && output.contains("authentication failed"),
        "{output}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_with_an_auth_file_starts_only_if_its_etcd_api_needs_a_user() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
    let auth = directory.path().join("clients.yaml");
    fs::write(&auth, "clients: [{token: reader, role: read}]").unwrap();
    let master_url = master.endpoint();
    let flags = [
        "--shard-group=a",
        "--shard-master",
        &master_url,
        "--shard-auth-file",
        auth.to_str().unwrap(),
    ];
    let data = directory.path().join("a");

    let port = crate::support::server::free_port();
    let mut refused = Server::spawn(&Program::Kvtool, &data, port, &flags);
    assert!(!refused.wait_for_log("ready to serve client requests"));
    assert_eq!(refused.wait_exit().code(), Some(2));
    assert_eq!(refused.logged("add --root-password-file"), 1);

    let mut server = Server::start(&Program::Kvtool, &data, &["--bcrypt-cost=4"]);
    enable_authentication(&server).await;
    server.terminate();
    Server::start(&Program::Kvtool, &data, &flags);
}

/// Uploads more than the flow control window over HTTP/2. Returns the response's status, or `None`
/// if the server has reset the stream first.
async fn upload(server: &Server, header: (&str, &str)) -> Option<u16> {
    let stream = TcpStream::connect(("127.0.0.1", server.port())).await;
    let (mut client, connection) = h2::client::handshake(stream.unwrap()).await.unwrap();
    tokio::spawn(connection);
    let request = http::Request::put(server.endpoint() + "/v1/kv/k").header(header.0, header.1);
    let (response, mut body) = client.send_request(request.body(()).unwrap(), false).ok()?;
    let mut left = 8 << 20;
    while left > 0 {
        body.reserve_capacity(left);
        let bytes = poll_fn(|it| body.poll_capacity(it)).await?.ok()?.min(left);
        left -= bytes;
        body.send_data(vec![0; bytes].into(), left == 0).ok()?;
    }
    Some(response.await.ok()?.status().as_u16())
}

/// curl reports a stream error instead of the response if its upload is cut off.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_uploads_over_http2_are_read_to_their_end() {
    let directory = tempfile::tempdir().unwrap();
    let auth = directory.path().join("clients.yaml");
    let clients = "clients: [{token: r, role: read}, {token: w, role: write}]";
    fs::write(&auth, clients).unwrap();
    let auth = auth.to_str().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
    let plane = Plane(master.endpoint());
    let password = directory.path().join("password");
    fs::write(&password, "secret").unwrap();
    let flags = [
        "--shard-group=a",
        "--bcrypt-cost=4",
        "--root-password-file",
        password.to_str().unwrap(),
        "--shard-auth-file",
        auth,
        "--shard-master",
        &plane.0,
    ];
    let node = Server::start(&Program::Kvtool, &directory.path().join("a"), &flags);
    for server in [&node, &plane.serve_with("http", &["--auth-file", auth])] {
        for (token, status) in [("Bearer x", 401), ("Bearer r", 403), ("Bearer w", 413)] {
            // The server stops reading if this process stalls for a second.
            let header = ("authorization", token);
            eventually("the status of an upload", async || {
                upload(server, header).await == Some(status)
            })
            .await;
        }
        let mut swap = tonic::Request::new(CompareAndSwapRequest::default());
        let token = "Bearer r".parse().unwrap();
        swap.metadata_mut().insert("authorization", token);
        let mut client = ConditionalClient::connect(server.endpoint()).await.unwrap();
        let refused = client.compare_and_swap(swap).await.unwrap_err();
        assert_eq!(refused.code(), Code::PermissionDenied);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dump_does_not_log_in_for_each_partition() {
    const LOGINS: &str = r#"grpc_server_started_total{grpc_method="Authenticate",grpc_service="etcdserverpb.Auth",grpc_type="unary"}"#;
    let directory = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, directory.path(), &[]);
    let plane = Plane(server.endpoint());
    plane.changed(&["join", "a", &plane.0]);
    for key in 1..10 {
        plane.changed(&["split", &key.to_string()]);
    }
    enable_authentication(&server).await;

    let dump = ["dump", "--user=root:secret", "--endpoints", &plane.0];
    let (done, output) = super::run(crate::support::KVTOOL, &dump);
    assert!(done, "{output}");
    let logins = Page::of(([127, 0, 0, 1], server.port()).into()).sample(LOGINS);
    assert!(logins < 10.0, "{logins} logins for 10 partitions");
}

#[tokio::test]
async fn reader_saves_the_service_of_a_master_with_other_keys() {
    let directory = tempfile::tempdir().unwrap();
    let server = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let plane = Plane(server.endpoint());
    let run = |line: &str| {
        let words = line.split(' ').chain(["--endpoints", &plane.0]);
        let output = kvtool(&Vec::from_iter(words));
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        output
    };
    run("put other value");
    run("user add backup:secret");
    run("role add readers");
    run("role grant-permission readers read a --from-key");
    run("user grant-role backup readers");
    plane.changed(&["join", "a", &plane.0]);
    run("put item value");
    enable_authentication(&server).await;

    let path = path_in(&directory, "saved");
    let user = "--user=backup:secret";
    let partial = kvtool(&["snapshot", "save", &path, user, "--endpoints", &plane.0]);
    assert_eq!(partial.status.code(), Some(4), "{}", stderr(&partial));
    let saved = run(&format!(
        "snapshot save {path}-2 {user} --all-groups -ojson"
    ));
    assert!(report(&saved)["master"].is_null());
    let dumped = report(&kvtool(&["dump", "--snapshot", &path]));
    assert_eq!(dumped["key"], "item");
}

#[tokio::test]
async fn users_of_a_master_are_not_taken_for_those_of_the_service() {
    let service = Service::start(&["a"]).await;
    let group = service.nodes["a"].endpoint();
    let run = |line: &str, url: &str| {
        let words = line.split(' ').chain(["--endpoints", url]);
        kvtool(&Vec::from_iter(words))
    };
    let assert_done = |line: &str, url: &str| {
        let output = run(line, url);
        assert!(output.status.success(), "{line}: {}", stderr(&output));
    };

    let master = &service.plane.0;
    for url in [master, &group] {
        assert_done("user add root:secret", url);
        assert_done("role add readers", url);
        assert_done(
            "user ensure shard --no-password --prefix kvtool/shard/",
            url,
        );
    }
    for line in [
        "user ensure shop --no-password --prefix shop/",
        "role grant-permission readers read shop/ --prefix",
        "auth permissions shop/card",
        "auth status",
        "auth enable --user root:secret",
        "auth disable --user root:secret",
    ] {
        assert_fails(&run(line, master), 2, "is the master of a sharded service");
        assert_done(&format!("{line} --own-keyspace"), master);
        assert_done(line, &group);
    }
}
