//! Tests of cluster members that communicate over gRPC.

mod dead_leader;
mod peer_views;
mod slow_disk;

use super::stream::Caller;
use super::{CLUSTER, FRAME_BYTES_MAX, Network, PeerPort, Route, Traffic, describe, removal};
use crate::net::transport::acceptor::Acceptor;
use crate::net::transport::dialer::Dialer;
use crate::net::transport::listener::Listener;
use crate::pb::kvtool::raft::v1::{Chunk, Frame, Item, Wanted, raft_client::RaftClient};
use crate::peer::version::{self, VERSION};
use crate::store::local::BlockCache;
use crate::store::raft::eraftpb::{Message, MessageType};
use crate::store::raft::{Change, Member, Members, Options, Point, Policy, Raft, RaftTransport};
use crate::store::{Batch, BatchId, Consistency, Op};
use axum::Router;
use axum::body::Body;
use axum::routing::post;
use bytes::Bytes;
use futures_util::{FutureExt, StreamExt, stream};
use protobuf::Message as _;
use std::future::{pending, ready};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::codegen::http::Response;
use tonic::metadata::MetadataMap;
use tonic::service::Routes;
use tonic::transport::Server;
use tonic::{Code, Request, Status, Streaming};

/// Upper bound for any operation in these tests.
const FOREVER: Duration = Duration::from_secs(60);
const CLUSTER_ID: u64 = 0xc1;

/// A cluster of three members.
struct TestCluster {
    members: Vec<(Raft, PeerPort)>,
    urls: Vec<String>,
    root: TempDir,
}

impl TestCluster {
    async fn open() -> Self {
        Self::with_urls(|_, urls| urls.to_vec()).await
    }

    /// Opens a cluster in which `known` selects the peer URLs that each member is configured with.
    async fn with_urls(known: impl Fn(u64, &[String]) -> Vec<String>) -> Self {
        let root = tempfile::tempdir().unwrap();
        let mut listeners = Vec::new();
        for _ in 0..3 {
            listeners.push(Listener::bind("127.0.0.1", 0, None).await.unwrap());
        }
        let urls: Vec<_> = listeners.iter().map(Listener::url).collect();
        let mut members = Vec::new();
        for (id, listener) in (1..).zip(listeners) {
            members.push(open(root.path(), id, &known(id, &urls), listener));
        }
        Self {
            members,
            urls,
            root,
        }
    }

    /// Waits for a leader and returns it.
    async fn leader(&self) -> Raft {
        let waits = self.members.iter().map(|(raft, _)| {
            Box::pin(async {
                let mut leadership = raft.leadership();
                leadership.wait_for(|now| now.leads()).await.unwrap();
                raft.clone()
            })
        });
        let first = futures_util::future::select_all(waits);
        tokio::time::timeout(FOREVER, first).await.unwrap().0
    }

    /// Returns the leader and one follower.
    async fn pair(&self) -> (Raft, Raft) {
        let leader = self.leader().await;
        let mut all = self.members.iter().map(|(raft, _)| raft);
        let other = all.find(|raft| raft.id() != leader.id()).unwrap();
        (leader, other.clone())
    }

    /// Writes through the leader and asserts that every member reads the value.
    async fn assert_replicates(&self, value: &str) {
        let leader = self.leader().await;
        let own = |text: &str| Bytes::copy_from_slice(text.as_bytes());
        let batch = Batch {
            id: BatchId {
                writer: 0,
                sequence: 0,
            },
            guard: None,
            ops: vec![Op::Set(own("a"), own(value))],
        };
        leader.apply(batch).await.unwrap();
        for (member, _) in &self.members {
            let view = member.view(Consistency::Linearizable).await.unwrap();
            assert_eq!(view.get(b"a").unwrap().unwrap(), value);
        }
    }
}

fn open(root: &Path, id: u64, urls: &[String], listener: Listener) -> (Raft, PeerPort) {
    open_with(30, root, id, urls, listener)
}

fn open_with(
    election_heartbeats: usize,
    root: &Path,
    id: u64,
    urls: &[String],
    listener: Listener,
) -> (Raft, PeerPort) {
    let initial_member = |(id, url): (u64, &String)| Member {
        id,
        name: id.to_string(),
        peer_urls: vec![url.clone()],
        ..Member::default()
    };
    let options = Options {
        id,
        cluster_id: CLUSTER_ID,
        founders: (1..).zip(urls).map(initial_member).collect(),
        heartbeat: Duration::from_millis(30),
        election_heartbeats,
        // Do not make membership changes wait for long-established connections.
        policy: Policy {
            is_strict: false,
            ..Policy::default()
        },
        blocks: BlockCache::default(),
    };
    let traffic = Arc::new(Traffic::default());
    let network = Arc::new(Network::new(Dialer::default(), traffic.clone()));
    let raft = Raft::open(&root.join(id.to_string()), &options, network.clone(), false).unwrap();
    let members = raft.members();
    let heard = members.borrow().clone();
    crate::runtime::task::spawn(network.clone().follow(id, heard, members));
    let port = PeerPort::open(&Acceptor::new(vec![listener]), &raft, &network, traffic);
    (raft, port)
}

/// Sends frames with the given headers and returns the final status of the stream.
async fn send(
    url: &str,
    headers: impl FnOnce(&mut MetadataMap),
    frames: Vec<Frame>,
) -> Result<(), Status> {
    let channel = Dialer::default().open(url).await.unwrap();
    let mut client = RaftClient::new(channel).max_encoding_message_size(usize::MAX);
    let (sender, outgoing) = mpsc::channel(frames.len().max(1));
    for frame in frames {
        sender.try_send(frame).unwrap();
    }
    drop(sender);
    let mut request = Request::new(ReceiverStream::new(outgoing));
    headers(request.metadata_mut());
    let mut end: Streaming<_> = client.carry(request).await?.into_inner();
    let ended = tokio::time::timeout(FOREVER, end.message()).await;
    ended.unwrap().map(drop)
}

fn route(cluster_id: u64, from: u64, to: u64) -> impl FnOnce(&mut MetadataMap) {
    let route = Route {
        cluster_id,
        from,
        to,
    };
    move |headers| route.write(headers)
}

/// A snapshot transfer driven by the test.
struct SnapshotTransfer {
    chunks: mpsc::Sender<Chunk>,
    wanted: Streaming<Wanted>,
}

impl SnapshotTransfer {
    /// Offers a snapshot far ahead of the log and returns the key after which to resume.
    async fn begin(url: &str, from: &Raft, to: &Raft) -> Result<(Self, Bytes), Status> {
        let (sending, wanted) = Self::offer(url, from, to, 1_000_000).await?;
        Ok((sending, wanted.after))
    }

    /// Offers a snapshot at `index`.
    async fn offer(
        url: &str,
        from: &Raft,
        to: &Raft,
        index: u64,
    ) -> Result<(Self, Wanted), Status> {
        let term = from.leadership().borrow().term;
        let point = Point {
            index,
            term,
            ..Point::default()
        };
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgSnapshot);
        (message.from, message.to, message.term) = (from.id(), to.id(), term);
        message.set_snapshot(point.snapshot());
        let (chunks, outgoing) = mpsc::channel(1);
        let first = Chunk {
            message: message.write_to_bytes().unwrap().into(),
            items: Vec::new(),
        };
        chunks.try_send(first).unwrap();
        let mut request = Request::new(ReceiverStream::new(outgoing));
        route(CLUSTER_ID, from.id(), to.id())(request.metadata_mut());
        let channel = Dialer::default().open(url).await.unwrap();
        let wanted = RaftClient::new(channel).install(request).await?;
        let mut wanted = wanted.into_inner();
        let response = wanted.message().await?.unwrap();
        Ok((Self { chunks, wanted }, response))
    }

    async fn add(&self, keys: &[&'static str]) {
        let item = |key: &&'static str| Item {
            key: (*key).into(),
            value: Bytes::new(),
        };
        let chunk = Chunk {
            message: Bytes::new(),
            items: keys.iter().map(item).collect(),
        };
        self.chunks.send(chunk).await.unwrap();
    }

    /// Returns the status with which the snapshot was rejected.
    async fn refusal(&mut self) -> Status {
        let ended = tokio::time::timeout(FOREVER / 2, self.wanted.message());
        ended.await.unwrap().unwrap_err()
    }
}

/// Runs a fake member and returns its URL.
async fn serve(router: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let serving = Server::builder().add_routes(Routes::from(router));
    crate::runtime::task::spawn(serving.serve_with_incoming(TcpListenerStream::new(listener)));
    url
}

/// Runs a fake member that reads only the start of each stream, as if the rest were slow to arrive.
/// The receiver is notified when a stream starts.
async fn stalling_peer() -> (String, mpsc::Receiver<()>) {
    let (notify, begun) = mpsc::channel(2);
    let take = move |request: axum::extract::Request| {
        let mut frames = request.into_body().into_data_stream();
        crate::runtime::task::spawn(async move {
            if frames.next().await.is_some() {
                notify.send(()).await.unwrap();
            }
            pending::<()>().await;
        });
        let endless = stream::pending::<Result<Bytes, Status>>();
        let mut response = Response::new(Body::from_stream(endless));
        response
            .headers_mut()
            .insert(version::HEADER, VERSION.into());
        ready(response)
    };
    let carry = Router::new().route("/kvtool.raft.v1.Raft/Carry", post(take));
    (serve(carry).await, begun)
}

/// Runs a proxy that denies every call, with the message for the member `removed`. Also returns the
/// call count.
async fn denying_proxy(removed: u64) -> (String, watch::Receiver<usize>) {
    let (counted, calls) = watch::channel(0);
    let deny = move || {
        counted.send_modify(|calls| *calls += 1);
        ready(Status::permission_denied(removal(removed)).into_http::<Body>())
    };
    (serve(Router::new().fallback(deny)).await, calls)
}

/// Returns what opens the streams along `route`.
fn caller(route: Route) -> Caller {
    Caller {
        dialer: Dialer::default(),
        route,
        members: watch::channel(Members::default()).1,
        removed: Arc::default(),
    }
}

fn heartbeat(from: u64, to: u64) -> Bytes {
    let mut message = Message::default();
    message.set_msg_type(MessageType::MsgHeartbeatResponse);
    (message.from, message.to) = (from, to);
    message.write_to_bytes().unwrap().into()
}

fn frame(message: Bytes) -> Vec<Frame> {
    vec![Frame {
        messages: vec![message],
    }]
}

#[tokio::test(flavor = "multi_thread")]
async fn members_find_each_other_and_write() {
    let cluster = TestCluster::open().await;
    for round in 0..20 {
        cluster.assert_replicates(&round.to_string()).await;
    }
    // Larger than the frame batching threshold.
    cluster.assert_replicates(&"x".repeat(3 << 20)).await;
    let known = describe(&Dialer::default(), &cluster.urls[1])
        .await
        .unwrap();
    assert_eq!(known, *cluster.members[0].0.members().borrow());
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_recipient_rejects_stream_with_reason() {
    let cluster = TestCluster::open().await;
    let url = &cluster.urls[0];
    for (headers, expected) in [
        (
            route(0xbad, 2, 1),
            "is of the cluster c1, and bad was meant",
        ),
        (route(CLUSTER_ID, 2, 3), "is the member 1, and 3 was meant"),
    ] {
        let status = send(url, headers, Vec::new()).await.unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        assert!(status.message().contains(expected), "{status}");
    }
    let nameless = |headers: &mut MetadataMap| {
        headers.insert(CLUSTER, "no number".parse().unwrap());
    };
    let status = send(url, nameless, Vec::new()).await.unwrap_err();
    assert_eq!(status.code(), Code::InvalidArgument);
    cluster.assert_replicates("still").await;
}

/// Invalid messages sent under a live member's ID do not affect that member.
#[tokio::test(flavor = "multi_thread")]
async fn malformed_message_closes_only_its_stream() {
    let cluster = TestCluster::open().await;
    cluster.assert_replicates("before").await;
    let url = &cluster.urls[0];
    let own = || route(CLUSTER_ID, 2, 1);
    send(url, own(), frame(heartbeat(2, 1))).await.unwrap();
    for malformed in [
        Bytes::from_static(b"\xff\xff\xff garbage"),
        heartbeat(3, 1),
        heartbeat(2, 3),
    ] {
        let status = send(url, own(), frame(malformed)).await.unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument, "{status}");
    }
    let oversized = Bytes::from(vec![0; FRAME_BYTES_MAX + 1]);
    let status = send(url, own(), frame(oversized)).await.unwrap_err();
    assert_eq!(status.code(), Code::OutOfRange, "{status}");
    cluster.assert_replicates("after").await;
}

/// After a disk error the partial snapshot is deleted, so the next attempt starts over.
#[tokio::test(flavor = "multi_thread")]
async fn snapshot_restarts_after_write_failure() {
    let cluster = TestCluster::open().await;
    let (leader, other) = cluster.pair().await;
    let url = &cluster.urls[other.id() as usize - 1];
    let (sending, after) = SnapshotTransfer::begin(url, &leader, &other).await.unwrap();
    assert!(after.is_empty());
    sending.add(&["a", "b"]).await;
    // An interrupted transfer resumes where it stopped.
    let SnapshotTransfer { chunks, mut wanted } = sending;
    drop(chunks);
    wanted.message().await.unwrap_err();
    let (mut sending, after) = SnapshotTransfer::begin(url, &leader, &other).await.unwrap();
    assert_eq!(after, "b");
    let data_dir = cluster.root.path().join(other.id().to_string());
    std::fs::remove_dir_all(data_dir.join("data.stage")).unwrap();
    sending.add(&[]).await;
    sending.refusal().await;
    let (_, after) = SnapshotTransfer::begin(url, &leader, &other).await.unwrap();
    assert!(after.is_empty(), "{after:?}");
}

/// The snapshot is offered again because its response was lost.
#[tokio::test(flavor = "multi_thread")]
async fn installed_snapshot_is_not_received_again() {
    let cluster = TestCluster::open().await;
    cluster.assert_replicates("there").await;
    let (leader, other) = cluster.pair().await;
    let url = &cluster.urls[other.id() as usize - 1];
    let (_, wanted) = SnapshotTransfer::offer(url, &leader, &other, 1)
        .await
        .unwrap();
    assert!(wanted.is_done);
}

/// A former leader's transfer does not block a snapshot from the new leader.
#[tokio::test(flavor = "multi_thread")]
async fn leader_change_aborts_snapshot_transfer() {
    let cluster = TestCluster::open().await;
    let (leader, other) = cluster.pair().await;
    let url = &cluster.urls[other.id() as usize - 1];
    let (mut sending, _) = SnapshotTransfer::begin(url, &leader, &other).await.unwrap();
    let busy = SnapshotTransfer::begin(url, &leader, &other)
        .await
        .err()
        .unwrap();
    assert_eq!(busy.code(), Code::Unavailable);
    let ids = [leader.id(), other.id()];
    let successor = cluster.members.iter().map(|(raft, _)| raft);
    let successor = { successor }
        .find(|raft| !ids.contains(&raft.id()))
        .unwrap();
    // On a busy machine the other follower may be elected first.
    while !cluster
        .leader()
        .await
        .transfer(successor.id())
        .await
        .unwrap()
    {}
    sending.refusal().await;
    SnapshotTransfer::begin(url, successor, &other)
        .await
        .unwrap();
}

/// A lagging member may never receive the entry that removes it.
#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_removed_member_ends_and_the_next_one_is_refused() {
    let cluster = TestCluster::open().await;
    let (leader, other) = cluster.pair().await;
    let url = &cluster.urls[leader.id() as usize - 1];
    let own = || route(CLUSTER_ID, other.id(), leader.id());
    let (_frames, outgoing) = mpsc::channel::<Frame>(1);
    let mut request = Request::new(ReceiverStream::new(outgoing));
    own()(request.metadata_mut());
    let channel = Dialer::default().open(url).await.unwrap();
    let end = RaftClient::new(channel).carry(request).await.unwrap();
    leader.change(Change::Remove(other.id())).await.unwrap();
    let ended = tokio::time::timeout(FOREVER, end.into_inner().message()).await;
    assert!(ended.is_ok(), "the stream should have ended");
    let status = send(url, own(), Vec::new()).await.unwrap_err();
    assert_eq!(status.message(), removal(other.id()));

    let caller = caller(Route {
        cluster_id: CLUSTER_ID,
        from: other.id(),
        to: leader.id(),
    });
    assert!(caller.connect(std::slice::from_ref(url)).await.is_err());
    assert!(caller.removed.notified().now_or_never().is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn other_cluster_is_distinguished_from_other_refusals() {
    let cluster = TestCluster::open().await;
    for (cluster_id, to, is_other_cluster) in [(CLUSTER_ID + 1, 1, true), (CLUSTER_ID, 3, false)] {
        let caller = caller(Route {
            cluster_id,
            from: 2,
            to,
        });
        let refused = caller.connect(&cluster.urls[..1]).await.err().unwrap();
        assert_eq!(refused.is_other_cluster, is_other_cluster, "{refused:?}");
    }
}

/// A denial from a proxy must not shut down a member.
#[tokio::test]
async fn removal_is_distinguished_from_other_denials() {
    let (url, mut calls) = denying_proxy(1).await;
    let other = Member {
        id: 2,
        peer_urls: vec![url],
        ..Member::default()
    };
    let members = Members::initial(CLUSTER_ID, &[other]);
    let network = Network::new(Dialer::default(), Arc::default());
    let (_store, membership) = watch::channel(members);
    let following = Arc::new(network).follow(1, Members::default(), membership);
    tokio::select! {
        _ = following => panic!("the member took the denial for its removal"),
        retried = calls.wait_for(|calls| *calls > 6) => assert!(retried.is_ok()),
    }
}

/// A large entry may take longer to transfer than the election timeout.
#[tokio::test]
async fn liveness_message_is_not_queued_behind_entries() {
    let (url, mut begun) = stalling_peer().await;
    let other = Member {
        id: 2,
        peer_urls: vec![url],
        ..Member::default()
    };
    let (_store, membership) = watch::channel(Members::initial(CLUSTER_ID, &[other]));
    let network = Arc::new(Network::new(Dialer::default(), Arc::default()));
    crate::runtime::task::spawn(network.clone().follow(1, Members::default(), membership));
    for behind in [1, 0] {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgAppend);
        (message.from, message.to, message.index) = (1, 2, behind);
        // Retry until the link is connected.
        while !network.send(message.clone()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let has_come = tokio::time::timeout(FOREVER, begun.recv()).await;
        assert_eq!(has_come.unwrap(), Some(()), "behind entry {behind}");
    }
}

/// A member that was offline may have outdated peer URLs. Peers announce their URLs when they
/// connect.
#[tokio::test(flavor = "multi_thread")]
async fn member_replies_to_peers_with_changed_urls() {
    let nowhere = || "http://127.0.0.1:1".to_owned();
    let known = |id, urls: &[String]| match id {
        3 => vec![nowhere(), nowhere(), urls[2].clone()],
        _ => urls.to_vec(),
    };
    let cluster = TestCluster::with_urls(known).await;
    cluster.assert_replicates("there").await;
}

/// No other member can connect to member 3, but it can connect to the others.
#[tokio::test(flavor = "multi_thread")]
async fn unreachable_member_gets_messages_over_its_own_connections() {
    let known = |_, urls: &[String]| [&urls[..2], &["http://127.0.0.1:1".to_owned()]].concat();
    let cluster = TestCluster::with_urls(known).await;
    let mut leadership = cluster.members[2].0.leadership();
    let follows = tokio::time::timeout(FOREVER, leadership.wait_for(|now| now.is_known()));
    follows.await.unwrap().map(drop).unwrap();
    cluster.assert_replicates("there").await;
}

#[tokio::test]
async fn member_replies_to_unknown_peers() {
    let (url, mut calls) = denying_proxy(1).await;
    let network = Arc::new(Network::new(Dialer::default(), Arc::default()));
    network.introduce(2, vec![url]);
    let (_store, membership) = watch::channel(Members::default());
    let following = network.follow(1, Members::default(), membership);
    crate::runtime::task::spawn(following);
    let called = tokio::time::timeout(FOREVER, calls.changed()).await;
    called.unwrap().unwrap();
}

/// A wiped member starts as an initial member if it cannot reach a peer first. It must not vote,
/// since the candidate may lack entries that it had acknowledged.
#[tokio::test(flavor = "multi_thread")]
async fn wiped_member_fails_before_handling_messages() {
    let root = tempfile::tempdir().unwrap();
    let bind = async || Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let (one, two) = (bind().await, bind().await);
    let nowhere = "http://127.0.0.1:1".to_owned();
    let mut urls = vec![one.url(), two.url(), nowhere];
    let pair = TestCluster {
        members: vec![
            open(root.path(), 1, &urls, one),
            open(root.path(), 2, &urls, two),
        ],
        urls: urls.clone(),
        root,
    };
    let started = Member {
        id: 3,
        client_urls: vec!["http://three:2379".to_owned()],
        ..Member::default()
    };
    let leader = pair.leader().await;
    leader.change(Change::Publish(started)).await.unwrap();
    let has_heard = |members: &Members| !members.members[&3].client_urls.is_empty();
    for (member, _) in &pair.members {
        let mut members = member.members();
        members.wait_for(has_heard).await.unwrap();
    }
    let three = bind().await;
    urls[2] = three.url();
    let (emptied, _port) = open(pair.root.path(), 3, &urls, three);
    let error = tokio::time::timeout(FOREVER, emptied.failed()).await;
    let error = error.unwrap();
    assert!(error.contains("already been bootstrapped"), "{error}");
}

/// An HTTP health probe sent to a peer port must not succeed.
#[tokio::test(flavor = "multi_thread")]
async fn peer_port_serves_no_http_endpoints() {
    let cluster = TestCluster::open().await;
    let address = cluster.urls[0].strip_prefix("http://").unwrap();
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = b"GET /health HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    stream.write_all(request).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.1 404 "), "{response}");
}

/// Members and operators' scripts of other releases match on these texts.
#[test]
fn membership_texts_are_those_of_the_release() {
    assert_eq!(removal(0xab), "the member ab was removed from the cluster");
    let removed = crate::store::StoreError::Removed(0xab).to_string();
    assert!(removed.starts_with("the member has been permanently removed from the cluster"));
}

#[tokio::test(flavor = "multi_thread")]
async fn member_that_is_too_old_is_refused() {
    let cluster = TestCluster::open().await;
    let too_old = |headers: &mut MetadataMap| {
        route(CLUSTER_ID, 2, 1)(headers);
        headers.insert(crate::peer::version::HEADER, 5_u32.into());
    };
    let refused = send(&cluster.urls[0], too_old, Vec::new()).await;
    assert!(
        refused
            .unwrap_err()
            .message()
            .contains("before kvtool 0.8.0")
    );
}
