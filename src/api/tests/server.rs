//! Tests an in-process server, backed by memory or FoundationDB, through gRPC and plain HTTP.

use super::put_request;
use crate::api::metrics::Metrics;
use crate::api::server::{Api, Ports};
use crate::mvcc::{Advertised, AutoCompaction, Instance, Options};
use crate::net::limits::Limits;
use crate::net::tls::{self, Tls};
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::listener::Listener;
use crate::pb::etcdserverpb::cluster_client::ClusterClient;
use crate::pb::etcdserverpb::kv_client::KvClient;
use crate::pb::etcdserverpb::lease_client::LeaseClient;
use crate::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use crate::pb::etcdserverpb::watch_client::WatchClient;
use crate::pb::etcdserverpb::*;
use crate::pb::health::health_check_response::ServingStatus;
use crate::pb::health::health_client::HealthClient;
use crate::pb::health::{HealthCheckRequest, HealthListRequest};
use crate::store::Store;
use crate::store::fdb::{self, Fdb};
use crate::store::memory::Memory;
use crate::support::ca::CertificateAuthority;
use crate::support::cluster::Cluster;
use crate::support::report::needs;
use bytes::Bytes;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio_stream::StreamExt;
use tonic::codec::CompressionEncoding;
use tonic::metadata::MetadataValue;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint};
use tonic::{Code, Request};

const MAX_REQUEST_BYTES: usize = 64 * 1024;
/// Time after which a missing response is taken to mean that none is coming.
const SILENCE: Duration = Duration::from_millis(200);

/// Opens a new instance with a unique name.
async fn open(options: Options) -> Instance {
    static OPENED: AtomicUsize = AtomicUsize::new(0);
    needs("store fdb");
    let store = match std::env::var("KVTOOL_TEST_STORE").as_deref() {
        Ok("fdb") => {
            let cluster = Cluster::get("KVTOOL_TEST_STORE=fdb").expect("FoundationDB is installed");
            let options = fdb::Options {
                cluster_file: Some(cluster.file()),
                ..fdb::Options::default()
            };
            Store::Fdb(Fdb::open(&options).await.unwrap())
        }
        _ => Store::Memory(Memory::new()),
    };
    let name = format!("api-{}", OPENED.fetch_add(1, Ordering::Relaxed));
    Instance::open(store, &name, options).await.unwrap()
}

struct Server {
    addresses: Vec<SocketAddr>,
    instance: Instance,
    stop: oneshot::Sender<()>,
    serving: JoinHandle<()>,
}

impl Server {
    async fn start() -> Self {
        Self::start_with(usize::MAX, &[None]).await
    }

    /// Starts a server with one listener per entry of `acceptors` and a connection limit.
    async fn start_with(max_connections: usize, acceptors: &[Option<Arc<Tls>>]) -> Self {
        let options = Options {
            name: "n1".to_owned(),
            max_txn_ops: 128,
            max_request_bytes: MAX_REQUEST_BYTES,
            watch_progress_interval: Duration::from_secs(600),
            auto_compaction: AutoCompaction::Off,
            advertised: Advertised {
                client_urls: vec!["http://a:1".to_owned()],
                peer_urls: Vec::new(),
            },
            ..Options::default()
        };
        let instance = open(options).await;
        let mut listeners = Vec::new();
        for acceptor in acceptors {
            let listener = Listener::bind("127.0.0.1", 0, acceptor.clone()).await;
            listeners.push(listener.unwrap());
        }
        let addresses = listeners.iter().filter_map(Listener::address).collect();
        let version = "3.7.1".parse().unwrap();
        let metrics = Metrics::new(version, Duration::MAX, Arc::default());
        let limits = Limits {
            max_request_bytes: MAX_REQUEST_BYTES,
            max_concurrent_streams: u32::MAX,
            max_connections,
            keepalive_interval: None,
            keepalive_timeout: Duration::from_secs(20),
        };
        let (stop, stopped) = oneshot::channel();
        let served = instance.clone();
        let serving = tokio::spawn(async move {
            let shutdown = async {
                stopped.await.ok();
            };
            let ports = Ports {
                clients: Acceptor::new(listeners),
                ..Ports::default()
            };
            Api::new(served, metrics, limits)
                .serve(ports, shutdown)
                .await;
        });
        Self {
            addresses,
            instance,
            stop,
            serving,
        }
    }

    async fn channel(&self) -> Channel {
        let endpoint = Endpoint::from_shared(format!("http://{}", self.addresses[0])).unwrap();
        endpoint.connect().await.unwrap()
    }

    /// Sends one HTTP/1.1 request and returns its status line and body.
    async fn http(&self, request: &str) -> (String, String) {
        let stream = TcpStream::connect(self.addresses[0]).await.unwrap();
        http(stream, request).await
    }

    async fn raise(&self, alarm: AlarmType) {
        let request = AlarmRequest {
            action: alarm_request::AlarmAction::Activate as i32,
            member_id: self.instance.member_id(),
            alarm: alarm as i32,
        };
        self.instance.alarm(request).await.unwrap();
    }
}

async fn http(mut stream: impl AsyncRead + AsyncWrite + Unpin, request: &str) -> (String, String) {
    let request = format!("{request} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    let (head, body) = response.split_once("\r\n\r\n").unwrap();
    let status = head.lines().next().unwrap().trim_start_matches("HTTP/1.1 ");
    (status.to_owned(), body.to_owned())
}

#[tokio::test]
async fn http_responses_match_etcd() {
    let server = Server::start().await;
    const OK: &str = "200 OK";
    const FORBIDDEN: &str = "405 Method Not Allowed";
    const MISSING: &str = "404 Not Found";
    for (request, status, body) in [
        ("GET /health", OK, r#"{"health":"true","reason":""}"#),
        (
            "GET /health?serializable=true",
            OK,
            r#"{"health":"true","reason":""}"#,
        ),
        ("POST /health", FORBIDDEN, "Method Not Allowed\n"),
        ("HEAD /health", FORBIDDEN, ""),
        ("GET /livez", OK, "ok\n"),
        ("GET /livez?verbose", OK, "[+]serializable_read ok\nok\n"),
        ("DELETE /livez", FORBIDDEN, "Method Not Allowed\n"),
        ("GET /readyz", OK, "ok\n"),
        (
            "GET /readyz?verbose&exclude=non_learner&exclude=data_corruption",
            OK,
            "[+]serializable_read ok\n[+]linearizable_read ok\nok\n",
        ),
        ("GET /readyz/data_corruption", OK, "ok\n"),
        (
            "GET /readyz/linearizable_read?verbose",
            OK,
            "[+]linearizable_read ok\nok\n",
        ),
        ("GET /readyz/nothing", MISSING, "404 page not found\n"),
        ("GET /readyz/", MISSING, "404 page not found\n"),
        (
            "GET /version",
            OK,
            r#"{"etcdserver":"3.7.1","etcdcluster":"3.7.0","storage":"3.7.0"}"#,
        ),
        ("POST /version", FORBIDDEN, "Method Not Allowed\n"),
        ("GET /", MISSING, "404 page not found\n"),
    ] {
        let expected = (status.to_owned(), body.to_owned());
        assert_eq!(server.http(request).await, expected, "{request}");
    }
    let (status, page) = server.http("POST /metrics").await;
    assert_eq!(status, OK);
    assert!(page.contains("kvtool_build_info"), "{page}");
    let (status, body) = server.http("GET /debug/vars").await;
    assert_eq!(status, OK);
    let variables: serde_json::Value = serde_json::from_str(&body).unwrap();
    let own = format!("{:x}", server.instance.member_id());
    assert_eq!(variables["raft.status"]["id"], own);
    assert_eq!(variables["raft.status"]["lead"], own);
    assert_eq!(variables["raft.status"]["raftState"], "StateLeader");
}

#[tokio::test]
async fn alarms_show_in_health_readiness_and_status() {
    let server = Server::start().await;
    server.raise(AlarmType::Nospace).await;
    let unavailable = |body: &str| ("503 Service Unavailable".to_owned(), body.to_owned());
    assert_eq!(
        server.http("GET /health").await,
        unavailable("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n")
    );
    let (status, _) = server.http("GET /health?exclude=NOSPACE").await;
    assert_eq!(status, "200 OK");
    let (status, _) = server.http("GET /readyz").await;
    assert_eq!(status, "200 OK");

    server.raise(AlarmType::Corrupt).await;
    assert_eq!(
        server.http("GET /readyz/data_corruption").await,
        unavailable("[-]data_corruption failed: alarm activated: CORRUPT\n\n")
    );
    let (_, lines) = server.http("GET /readyz").await;
    assert!(lines.contains("[-]data_corruption failed"), "{lines}");
    assert!(lines.contains("[+]serializable_read ok\n"), "{lines}");
    let (status, _) = server.http("GET /readyz?exclude=data_corruption").await;
    assert_eq!(status, "200 OK");

    let mut maintenance = MaintenanceClient::new(server.channel().await);
    let response = maintenance.status(StatusRequest {}).await.unwrap();
    let member = server.instance.member_id();
    assert_eq!(
        response.into_inner().errors,
        [
            format!("memberID:{member} alarm:NOSPACE"),
            format!("memberID:{member} alarm:CORRUPT")
        ]
    );
}

#[tokio::test]
async fn corrupt_alarm_allows_only_unnested_reads() {
    let server = Server::start().await;
    server.raise(AlarmType::Corrupt).await;
    let mut kv = KvClient::new(server.channel().await);
    let transaction = |request| TxnRequest {
        success: vec![RequestOp {
            request: Some(request),
        }],
        ..TxnRequest::default()
    };
    let range = RangeRequest {
        key: "a".into(),
        ..RangeRequest::default()
    };
    let flat = transaction(request_op::Request::RequestRange(range));
    kv.txn(flat.clone()).await.unwrap();
    let nested = transaction(request_op::Request::RequestTxn(flat));
    let refused = kv.txn(nested).await.unwrap_err();
    assert_eq!(refused.code(), Code::DataLoss);
    assert_eq!(refused.message(), "etcdserver: corrupt cluster");
}

#[tokio::test]
async fn status_and_members_describe_the_server() {
    let server = Server::start().await;
    let member = server.instance.member_id();
    let mut maintenance = MaintenanceClient::new(server.channel().await);
    let status = maintenance.status(StatusRequest {}).await.unwrap();
    let status = status.into_inner();
    assert_eq!(status.version, "3.7.1");
    assert_eq!(status.storage_version, "3.7.0");
    assert_eq!(status.leader, member);
    assert_eq!(status.header.unwrap().revision, 1);
    assert_eq!(status.raft_index, status.raft_applied_index);
    assert_eq!(status.errors, [""; 0]);

    let mut cluster = ClusterClient::new(server.channel().await);
    let list = cluster.member_list(MemberListRequest::default()).await;
    let list = list.unwrap().into_inner();
    assert_eq!(list.header.unwrap().revision, 0);
    let expected = Member {
        id: member,
        name: "n1".to_owned(),
        peer_ur_ls: Vec::new(),
        client_ur_ls: vec!["http://a:1".to_owned()],
        is_learner: false,
    };
    assert_eq!(list.members, [expected]);
}

/// Matches a grpc-go server that registers no named service for health checks.
#[tokio::test]
async fn grpc_health_reports_only_overall_status() {
    let server = Server::start().await;
    let mut health = HealthClient::new(server.channel().await);
    let whole = HealthCheckRequest::default();
    let other = HealthCheckRequest {
        service: "etcdserverpb.KV".to_owned(),
    };
    let response = health.check(whole.clone()).await.unwrap().into_inner();
    assert_eq!(response.status(), ServingStatus::Serving);
    let refused = health.check(other.clone()).await.unwrap_err();
    assert_eq!(refused.code(), Code::NotFound);
    let listed = health.list(HealthListRequest {}).await.unwrap();
    let statuses = listed.into_inner().statuses;
    assert_eq!((statuses.len(), &statuses[""]), (1, &response));
    for (asked, status) in [
        (whole, ServingStatus::Serving),
        (other, ServingStatus::ServiceUnknown),
    ] {
        let mut watched = health.watch(asked).await.unwrap().into_inner();
        let response = watched.message().await.unwrap().unwrap();
        assert_eq!(response.status(), status);
    }
}

/// The expected hashes come from etcd 3.7.1 after the same requests.
#[tokio::test]
async fn hashes_match_etcd() {
    let server = Server::start().await;
    let mut kv = KvClient::new(server.channel().await);
    let mut maintenance = MaintenanceClient::new(server.channel().await);
    let mut hash = async |revision| {
        let request = HashKvRequest { revision };
        let response = maintenance.hash_kv(request).await.unwrap().into_inner();
        (response.hash_revision, response.hash)
    };
    let request = |key: &'static str, value: &'static str| put_request(key, value);
    assert_eq!(hash(0).await, (1, 1_084_519_789));
    kv.put(request("a", "1")).await.unwrap();
    assert_eq!(hash(0).await, (2, 2_587_454_935));
    kv.put(request("b", "2")).await.unwrap();
    assert_eq!(hash(0).await, (3, 1_827_592_406));
    let delete = DeleteRangeRequest {
        key: "a".into(),
        ..DeleteRangeRequest::default()
    };
    kv.delete_range(delete).await.unwrap();
    assert_eq!(hash(0).await, (4, 1_562_576_432));
    assert_eq!(hash(2).await, (2, 2_587_454_935));
    let compaction = CompactionRequest {
        revision: 3,
        physical: true,
    };
    kv.compact(compaction).await.unwrap();
    // A key deleted after the compaction revision no longer counts, although it is still stored.
    assert_eq!(hash(0).await, (4, 776_148_148));
}

#[tokio::test]
async fn oversized_requests_get_etcd_errors() {
    let server = Server::start().await;
    let mut kv = KvClient::new(server.channel().await);
    kv.put(put_request("k", vec![7; MAX_REQUEST_BYTES - 1024]))
        .await
        .unwrap();

    let refused = kv
        .put(put_request("k", vec![7; MAX_REQUEST_BYTES]))
        .await
        .unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    assert_eq!(refused.message(), "etcdserver: request is too large");

    let limit = MAX_REQUEST_BYTES + 512 * 1024;
    let refused = kv.put(put_request("k", vec![7; limit])).await.unwrap_err();
    assert_eq!(refused.code(), Code::ResourceExhausted);
    let text = format!(
        "grpc: received message larger than max ({} vs. {limit})",
        limit + 7
    );
    assert_eq!(refused.message(), text);

    // The limit also applies to stream messages.
    let mut leases = LeaseClient::new(server.channel().await);
    let mut watches = WatchClient::new(server.channel().await);
    let create = WatchCreateRequest {
        key: vec![7; limit].into(),
        ..WatchCreateRequest::default()
    };
    let request = WatchRequest {
        request_union: Some(watch_request::RequestUnion::CreateRequest(create)),
    };
    let stream = watches.watch(tokio_stream::iter([request])).await.unwrap();
    let refused = stream.into_inner().message().await.unwrap_err();
    assert_eq!(refused.code(), Code::ResourceExhausted);
    // The server keeps serving.
    leases.lease_leases(LeaseLeasesRequest {}).await.unwrap();
}

/// Some clients compress their requests.
#[tokio::test]
async fn compressed_requests_are_read_within_the_same_limits() {
    let server = Server::start().await;
    let channel = server.channel().await;
    let mut kv = KvClient::new(channel.clone()).send_compressed(CompressionEncoding::Gzip);
    kv.put(put_request("k", vec![7; 1000])).await.unwrap();
    let refused = kv
        .put(put_request("k", vec![7; 10 * 1024 * 1024]))
        .await
        .unwrap_err();
    assert_eq!(refused.code(), Code::ResourceExhausted);

    let mut watches = WatchClient::new(channel).send_compressed(CompressionEncoding::Gzip);
    let create = WatchCreateRequest {
        key: "k".into(),
        start_revision: 2,
        ..WatchCreateRequest::default()
    };
    let request = WatchRequest {
        request_union: Some(watch_request::RequestUnion::CreateRequest(create)),
    };
    let requests = tokio_stream::iter([request]).chain(tokio_stream::pending());
    let mut responses = watches.watch(requests).await.unwrap().into_inner();
    assert!(responses.message().await.unwrap().unwrap().created);
    let event = &responses.message().await.unwrap().unwrap().events[0];
    assert_eq!(event.kv.as_ref().unwrap().value.len(), 1000);
}

/// Large range responses are encoded chunk by chunk while they are sent.
#[tokio::test]
async fn large_range_response_arrives_complete() {
    let server = Server::start().await;
    let mut kv = KvClient::new(server.channel().await).max_decoding_message_size(usize::MAX);
    for number in 0..600 {
        let request = put_request(format!("{number:03}"), vec![b'v'; number * 3]);
        server.instance.put(request).await.unwrap();
    }
    for limit in [0, 101, 250, 600, 1000] {
        let request = RangeRequest {
            key: Bytes::from_static(b"0"),
            range_end: Bytes::from_static(b"\0"),
            limit,
            ..RangeRequest::default()
        };
        let found = kv.range(request.clone()).await.unwrap().into_inner();
        assert!(found == server.instance.range(request).await.unwrap());
        assert_eq!(found.more, (1..600).contains(&limit));
    }
}

#[tokio::test]
async fn call_metadata_is_checked() {
    let server = Server::start().await;
    let mut kv = KvClient::new(server.channel().await);
    let mut request = Request::new(put_request("k", vec![7; 1]));
    let metadata = request.metadata_mut();
    metadata.insert("client-api-version", MetadataValue::from_static("3.7"));
    metadata.insert("hasleader", MetadataValue::from_static("true"));
    kv.put(request).await.unwrap();

    let mut request = Request::new(put_request("k", vec![7; 1]));
    let not_text = MetadataValue::try_from(&b"\xff"[..]).unwrap();
    request
        .metadata_mut()
        .insert("client-api-version", not_text);
    let refused = kv.put(request).await.unwrap_err();
    assert_eq!(refused.code(), Code::InvalidArgument);
    assert_eq!(refused.message(), "etcdserver: invalid client api version");
}

#[tokio::test]
async fn unsupported_methods_return_unimplemented() {
    let server = Server::start().await;
    let mut grpc = tonic::client::Grpc::new(server.channel().await);
    for (path, text) in [
        (
            "/etcdserverpb.Maintenance/Nothing",
            "method is not implemented by this server",
        ),
        (
            "/etcdserverpb.Cluster/MemberPromote",
            "membership changes require a Raft cluster; with this store, a server is a member while it is running",
        ),
        (
            "/etcdserverpb.Nothing/Get",
            "unknown service etcdserverpb.Nothing",
        ),
    ] {
        grpc.ready().await.unwrap();
        let codec = tonic_prost::ProstCodec::<StatusRequest, StatusResponse>::default();
        let request = Request::new(StatusRequest {});
        let refused = grpc.unary(request, path.parse().unwrap(), codec).await;
        let refused = refused.unwrap_err();
        assert_eq!(refused.code(), Code::Unimplemented);
        assert_eq!(refused.message(), text);
    }
}

#[tokio::test]
async fn keep_alive_responses_are_ordered_and_missing_lease_has_ttl_0() {
    let server = Server::start().await;
    let mut leases = LeaseClient::new(server.channel().await);
    let grant = LeaseGrantRequest { ttl: 60, id: 7 };
    leases.lease_grant(grant).await.unwrap();
    let ids = [7, 8, 7];
    let requests = tokio_stream::iter(ids.map(|id| LeaseKeepAliveRequest { id }));
    let mut responses = leases
        .lease_keep_alive(requests)
        .await
        .unwrap()
        .into_inner();
    for (id, ttl) in [(7, 60), (8, 0), (7, 60)] {
        let response = responses.message().await.unwrap().unwrap();
        assert_eq!((response.id, response.ttl), (id, ttl));
    }
    assert_eq!(responses.message().await.unwrap(), None);
}

#[tokio::test]
async fn shutdown_ends_streams_with_retryable_status() {
    let server = Server::start().await;
    let mut leases = LeaseClient::new(server.channel().await);
    let (_requests, open) = tokio::sync::mpsc::channel(1);
    let open = tokio_stream::wrappers::ReceiverStream::new(open);
    let mut keep_alives = leases.lease_keep_alive(open).await.unwrap().into_inner();
    let mut watches = WatchClient::new(server.channel().await);
    let (_watch_requests, open) = tokio::sync::mpsc::channel(1);
    let open = tokio_stream::wrappers::ReceiverStream::new(open);
    let mut events = watches.watch(open).await.unwrap().into_inner();
    let mut health = HealthClient::new(server.channel().await);
    let watched = health.watch(HealthCheckRequest::default()).await;
    let mut watched = watched.unwrap().into_inner();
    watched.message().await.unwrap().unwrap();

    server.stop.send(()).unwrap();
    for status in [
        keep_alives.message().await.unwrap_err(),
        events.message().await.unwrap_err(),
        watched.message().await.unwrap_err(),
    ] {
        assert_eq!(status.code(), Code::Unavailable);
        assert_eq!(status.message(), "etcdserver: server stopped");
    }
    // With the streams ended, shutdown completes and the port is closed.
    server.serving.await.unwrap();
    assert!(TcpStream::connect(server.addresses[0]).await.is_err());
}

#[tokio::test]
async fn connection_over_the_limit_waits_for_a_free_slot() {
    let server = Server::start_with(1, &[None]).await;
    let first = TcpStream::connect(server.addresses[0]).await.unwrap();
    let waiting = server.http("GET /health");
    tokio::pin!(waiting);
    assert!(tokio::time::timeout(SILENCE, &mut waiting).await.is_err());
    drop(first);
    assert_eq!(waiting.await.0, "200 OK");
}

#[tokio::test]
async fn a_tls_port_serves_grpc_and_http_to_clients_with_a_certificate() {
    let authority = CertificateAuthority::new();
    let authority_pem = authority.pem();
    let directory = tempfile::tempdir().unwrap();
    let files = authority.issue_files(directory.path());
    let acceptor = Tls::open(tls::Options {
        certificate: files.certificate,
        key: files.key,
        authorities: Some(files.authority),
        ..tls::Options::default()
    });
    let acceptor = Arc::new(acceptor.unwrap());
    // One plaintext listener and one TLS listener.
    let server = Server::start_with(usize::MAX, &[None, Some(acceptor)]).await;
    assert_eq!(server.http("GET /health").await.0, "200 OK");

    let url = format!("https://localhost:{}", server.addresses[1].port());
    let endpoint = Endpoint::from_shared(url).unwrap();
    let trust = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(&authority_pem));
    let (certificate, key) = authority.issue();
    let identified = trust
        .clone()
        .identity(tonic::transport::Identity::from_pem(&certificate, &key));
    let channel = endpoint
        .clone()
        .tls_config(identified)
        .unwrap()
        .connect()
        .await;
    KvClient::new(channel.unwrap())
        .put(put_request("k", vec![7; 1]))
        .await
        .unwrap();
    let channel = endpoint.tls_config(trust).unwrap().connect().await;
    // With TLS 1.3, a client may see the rejection only after its handshake completes.
    if let Ok(channel) = channel {
        KvClient::new(channel)
            .put(put_request("k", vec![7; 1]))
            .await
            .unwrap_err();
    }

    let stream = TcpStream::connect(server.addresses[1]).await.unwrap();
    let stream = encrypt(stream, &authority_pem, &certificate, &key).await;
    assert_eq!(http(stream, "GET /health").await.0, "200 OK");
}

/// Wraps `stream` in TLS, offering only HTTP/1.1 in ALPN.
async fn encrypt(
    stream: TcpStream,
    authority: &str,
    certificate: &str,
    key: &str,
) -> impl AsyncRead + AsyncWrite + Unpin {
    use tokio_rustls::rustls::pki_types::pem::PemObject;
    use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
    use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};
    let mut roots = RootCertStore::empty();
    roots
        .add(CertificateDer::from_pem_slice(authority.as_bytes()).unwrap())
        .unwrap();
    let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
    let mut config = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .unwrap();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let connector = tokio_rustls::TlsConnector::from(std::sync::Arc::new(config));
    let name = "localhost".try_into().unwrap();
    connector.connect(name, stream).await.unwrap()
}
