//! Tests of write forwarding between two servers of one instance.

use super::Links;
use super::client::dial;
use crate::api::gateway::{Access, Allowed, Web};
use crate::api::metrics::Metrics;
use crate::api::server::{Api, Ports};
use crate::error::Error;
use crate::mvcc::keyspace::PeerRecord;
use crate::mvcc::write::forward::{Link, Peers};
use crate::mvcc::{Advertised, Instance, Options, Tailer, WatchOutput};
use crate::net::limits::Limits;
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::dialer::Dialer;
use crate::net::transport::listener::Listener;
use crate::pb::etcdserverpb::watch_request::RequestUnion;
use crate::pb::etcdserverpb::{
    PutRequest, RequestOp, TxnRequest, WatchCreateRequest, WatchRequest, request_op,
};
use crate::store::memory::Memory;
use crate::store::testing::faulty::{Fault, Faulty, Rates};
use crate::store::{Leadership, Store};
use futures_util::future::{BoxFuture, join_all};
use futures_util::{Stream, StreamExt};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// Upper bound for any operation in these tests.
const FOREVER: Duration = Duration::from_secs(60);
/// Larger than the message batching threshold.
const LARGE_BYTES: usize = 3 << 20;
/// Size of a value that is stored inline. A hundred of them exceed what one relayed batch can
/// carry.
const INLINE_BYTES: usize = 16_000;

struct Server {
    store: Faulty,
    instance: Instance,
    url: String,
    stop: oneshot::Sender<()>,
    serving: JoinHandle<()>,
}

impl Server {
    async fn open(memory: &Memory, name: &str, peers: Arc<dyn Peers>) -> Self {
        let listener = Listener::bind("127.0.0.1", 0, None).await.unwrap();
        let url = listener.url();
        let store = Faulty::new(Store::Memory(memory.clone()), 0, Rates::default());
        store.elect(leadership(None, false));
        let options = Options {
            name: name.to_owned(),
            max_request_bytes: 2 * LARGE_BYTES,
            advertised: Advertised {
                client_urls: vec![url.clone()],
                peer_urls: Vec::new(),
            },
            peers: Some(peers),
            ..Options::default()
        };
        let opened = Instance::open(Store::Faulty(store.clone()), "test", options);
        let instance = opened.await.unwrap();
        let limits = Limits {
            max_request_bytes: 2 * LARGE_BYTES,
            max_concurrent_streams: u32::MAX,
            max_connections: 100,
            keepalive_interval: None,
            keepalive_timeout: Duration::from_secs(20),
        };
        let (stop, stopped) = oneshot::channel();
        let served = instance.clone();
        let serving = crate::runtime::task::spawn(async move {
            let version = "3.7.1".parse().unwrap();
            let metrics = Metrics::new(version, Duration::MAX, Arc::default());
            let shutdown = async {
                stopped.await.ok();
            };
            // The host allowlist applies to browsers, not to other servers.
            let access = Access {
                hosts: Allowed::Only(BTreeSet::new()),
                ..Access::default()
            };
            let ports = Ports {
                clients: Acceptor::new(vec![listener]),
                web: Web {
                    gateway: false,
                    access,
                },
                ..Ports::default()
            };
            Api::new(served.clone(), metrics, limits)
                .serve(ports, shutdown)
                .await;
            served.close().await;
        });
        Self {
            store,
            instance,
            url,
            stop,
            serving,
        }
    }

    async fn put(&self, key: String, bytes: usize) -> Result<i64, Error> {
        let request = PutRequest {
            key: key.into(),
            value: vec![7; bytes].into(),
            ..Default::default()
        };
        let response = self.instance.put(request).await?;
        Ok(response.header.unwrap().revision)
    }
}

fn leadership(leader: Option<u64>, is_leader: bool) -> Leadership {
    Leadership {
        is_leader,
        leader,
        is_heard: true,
        term: 1,
        until: None,
    }
}

/// Returns a leader and a connected server that cannot commit by itself.
async fn pair(memory: &Memory) -> (Server, Server) {
    let leader = Server::open(
        memory,
        "leader",
        Arc::new(Links::to_client_ports(Dialer::default())),
    )
    .await;
    let other = Server::open(
        memory,
        "other",
        Arc::new(Links::to_client_ports(Dialer::default())),
    )
    .await;
    introduce(&leader, &other).await;
    (leader, other)
}

/// Elects `leader` and waits until `other` forwards its writes.
async fn introduce(leader: &Server, other: &Server) {
    let id = Some(leader.instance.member_id());
    leader.store.elect(leadership(id, true));
    other.store.elect(leadership(id, false));
    let unable = Rates {
        conflict: 1.0,
        ..Rates::default()
    };
    other.store.set_rates(unable);
    // A write sent before the connection is established keeps retrying on conflicts, so time it
    // out.
    let connected = async {
        while timeout(Duration::from_millis(200), other.put("first".to_owned(), 1))
            .await
            .is_err()
        {}
    };
    timeout(FOREVER, connected).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_of_any_size_are_forwarded_concurrently() {
    let memory = Memory::shared();
    let (_leader, other) = pair(&memory).await;
    let bytes = |number| if number % 50 == 7 { LARGE_BYTES } else { 100 };
    let writes = (0..600).map(|number| other.put(format!("k{number}"), bytes(number)));
    let mut revisions = Vec::new();
    for outcome in timeout(FOREVER, join_all(writes)).await.unwrap() {
        revisions.push(outcome.unwrap());
    }
    revisions.sort_unstable();
    let first = revisions[0];
    assert_eq!(revisions, Vec::from_iter(first..first + 600));
    let unknown_lease = PutRequest {
        key: "k".into(),
        lease: 7,
        ..Default::default()
    };
    let refused = other.instance.put(unknown_lease).await;
    assert_eq!(refused.err(), Some(Error::LeaseNotFound));
}

/// Protobuf decoding is limited to 100 levels and forwarding adds one. The deepest transaction is
/// therefore executed locally, even after a conflict.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deepest_transaction_does_not_break_connection() {
    let memory = Memory::shared();
    let (leader, other) = pair(&memory).await;
    other.store.set_rates(Rates::default());
    let mut request = request_op::Request::RequestPut(PutRequest {
        key: "k".into(),
        ..Default::default()
    });
    let mut txn = TxnRequest::default();
    for _ in 0..50 {
        txn.failure = vec![RequestOp {
            request: Some(request),
        }];
        request = request_op::Request::RequestTxn(txn.clone());
    }
    let refused = || other.instance.stats().forwards_refused.get();
    let before = refused();
    other.store.script([Some(Fault::Conflict)]);
    let response = timeout(FOREVER, other.instance.txn(txn)).await.unwrap();
    assert!(response.unwrap().succeeded);
    assert_eq!(refused(), before);
    let taken = leader.instance.stats().taken.get();
    other.put("after".to_owned(), 1).await.unwrap();
    assert_eq!(leader.instance.stats().taken.get(), taken + 1);
}

/// A forwarding server receives all commits from the leader, and reads the store only for batches
/// that are too large to relay.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_commits_are_relayed() {
    let memory = Memory::shared();
    let (leader, other) = pair(&memory).await;
    let requests = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(WatchCreateRequest {
            key: "r".into(),
            range_end: "s".into(),
            prev_kv: true,
            ..Default::default()
        })),
    };
    let requests = tokio_stream::iter([requests]).chain(tokio_stream::pending());
    let mut watched = Box::pin(other.instance.watch(None, requests));
    let created = timeout(FOREVER, watched.next()).await.unwrap().unwrap();
    assert!(created.unwrap().into_response().unwrap().created);
    let unable = Rates {
        unavailable: 1.0,
        ..Rates::default()
    };
    other.store.set_rates(unable);
    for event in [(1, None), (2, Some(1)), (3, Some(2))] {
        // Five batches fit in the relay buffer, however the writes are grouped.
        let writes = (0..5).map(|number| leader.put(format!("r{number}"), event.0));
        for outcome in join_all(writes).await {
            outcome.unwrap();
        }
        assert_eq!(lengths(&mut watched, 5).await, [event; 5]);
    }

    other.store.set_rates(Rates::default());
    let op = |number| RequestOp {
        request: Some(request_op::Request::RequestPut(PutRequest {
            key: format!("r{number}").into(),
            value: vec![7; INLINE_BYTES].into(),
            ..Default::default()
        })),
    };
    let too_much = TxnRequest {
        success: (0..100).map(op).collect(),
        ..Default::default()
    };
    leader.instance.txn(too_much).await.unwrap();
    let received = lengths(&mut watched, 100).await;
    assert!(received.iter().all(|(value, _)| *value == INLINE_BYTES));
}

/// Returns the current and previous value lengths of the next `events` events.
async fn lengths(
    watched: &mut (impl Stream<Item = Result<WatchOutput, Error>> + Unpin),
    events: usize,
) -> Vec<(usize, Option<usize>)> {
    let mut lengths = Vec::new();
    while lengths.len() < events {
        let response = timeout(FOREVER, watched.next()).await.unwrap().unwrap();
        let events = response.unwrap().into_response().unwrap().events;
        lengths.extend(events.into_iter().map(|event| {
            let before = event.prev_kv.map(|kv| kv.value.len());
            (event.kv.unwrap().value.len(), before)
        }));
    }
    lengths
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn graceful_leader_shutdown_leaves_no_unknown_outcomes() {
    let memory = Memory::shared();
    let (leader, other) = pair(&memory).await;
    other.store.set_rates(Rates::default());
    let load = async {
        let mut stop = Some(leader.stop);
        for round in 0..100 {
            if round == 50 {
                stop.take().unwrap().send(()).unwrap();
            }
            let writes = (0..20).map(|number| other.put(format!("{round}/{number}"), 100));
            for outcome in join_all(writes).await {
                outcome.unwrap();
            }
        }
    };
    timeout(FOREVER, load).await.unwrap();
    timeout(FOREVER, leader.serving).await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_token_is_rejected() {
    let memory = Memory::shared();
    let (leader, other) = pair(&memory).await;
    let opening = |server: &Server| server.instance.open_id();
    for (url, token) in [
        (&leader.url, 0),
        (&leader.url, opening(&other)),
        // This server is not the leader.
        (&other.url, opening(&other)),
    ] {
        let refused = dial(&Dialer::default(), url, token).await.unwrap_err();
        assert_eq!(
            refused,
            "server rejected the upgrade (412 Precondition Failed)"
        );
    }
    let let_in = dial(&Dialer::default(), &leader.url, opening(&leader)).await;
    assert!(let_in.is_ok());
}

/// Connects to servers through a proxy that the test can stop.
#[derive(Debug)]
struct ViaProxy {
    url: String,
}

impl Peers for ViaProxy {
    fn connect(
        &self,
        peer: PeerRecord,
        tailer: Arc<Tailer>,
    ) -> BoxFuture<'_, Result<Arc<dyn Link>, String>> {
        let relayed = PeerRecord {
            client_urls: vec!["http://127.0.0.1:1".to_owned(), self.url.clone()],
            ..peer
        };
        Box::pin(async move {
            Links::to_client_ports(Dialer::default())
                .connect(relayed, tailer)
                .await
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn write_on_a_broken_connection_is_applied_once() {
    let memory = Memory::shared();
    let leader = Server::open(
        &memory,
        "leader",
        Arc::new(Links::to_client_ports(Dialer::default())),
    )
    .await;
    let relay = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", relay.local_addr().unwrap());
    let other = Server::open(&memory, "other", Arc::new(ViaProxy { url })).await;
    let to = leader.url.trim_start_matches("http://").to_owned();
    let relaying = crate::runtime::task::spawn(async move {
        let (mut near, _) = relay.accept().await.unwrap();
        let mut far = TcpStream::connect(to).await.unwrap();
        copy_bidirectional(&mut near, &mut far).await.ok();
    });
    introduce(&leader, &other).await;
    other.store.set_rates(Rates::default());
    // Wait for the session, whose record joins those of the two writers.
    while crate::mvcc::tests::servers::keys(&memory, b'w').await.len() < 3 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let revision = other.put("before".to_owned(), 1).await.unwrap();
    // The leader receives the request but cannot commit it.
    leader.store.set_rates(Rates {
        conflict: 1.0,
        ..Rates::default()
    });
    let taken = || leader.instance.stats().taken.get();
    let before = taken();
    let is_taken = async {
        while taken() == before {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    let cut = async {
        timeout(FOREVER, is_taken).await.unwrap();
        relaying.abort();
    };
    let (lost, ()) = tokio::join!(other.put("lost".to_owned(), 1), cut);
    assert_eq!(lost, Ok(revision + 1));
    leader.store.set_rates(Rates::default());
    assert_eq!(leader.put("after".to_owned(), 1).await, Ok(revision + 2));
    for number in 0..10 {
        other.put(format!("own/{number}"), 1).await.unwrap();
    }
}

#[test]
fn server_with_another_protocol_or_an_old_version_is_refused() {
    let is_accepted = |protocol: &str, version: u32| {
        let mut headers = hyper::HeaderMap::new();
        headers.insert(hyper::header::UPGRADE, protocol.parse().unwrap());
        headers.insert(crate::peer::version::HEADER, version.into());
        super::server::check_protocol(&headers).is_ok()
    };
    assert!(is_accepted("kvtool-peer-1", 6));
    assert!(!is_accepted("kvtool-peer-2", 6));
    assert!(!is_accepted("kvtool-peer-1", 5));
}
