//! TLS, certificates and tokens on the listeners of gateways and nodes.

use super::nodes::stub;
use super::{Plane, eventually};
use crate::support::ca::CertificateAuthority;
use crate::support::json::Http;
use crate::support::server::{Program, Server};
use kvtool::client::endpoint::ClientArgs;
use kvtool::client::sharded::{ShardClient, default_args};
use kvtool::pb::etcdserverpb::{AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest};
use kvtool::pb::kvtool::data::v1::GetRequest;
use std::fs;
use tonic::Code;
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
    eventually(async || get().await.is_ok()).await;

    let channel = Endpoint::from_shared(node.endpoint())
        .unwrap()
        .connect_lazy();
    let request = ServerReflectionRequest {
        host: String::new(),
        message_request: Some(MessageRequest::ListServices(String::new())),
    };
    let mut reflection = ServerReflectionClient::new(channel.clone());
    let responses = reflection
        .server_reflection_info(tokio_stream::once(request))
        .await;
    let listed = responses.unwrap().into_inner().message().await.unwrap();
    assert!(format!("{listed:?}").contains("kvtool.data.v1.Data"));

    let mut auth = crate::support::client::Client::over(channel).auth;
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
    assert_eq!(get().await.unwrap_err().code(), Code::PermissionDenied);
    assert_eq!(super::call(&node, "DELETE", "/v1/kv/k", "").await.0, 403);
}
