//! Members of a group that speak over gRPC.

use super::{CLUSTER, FRAME_BYTES_MAX, Network, PeerPort, Route, Traffic, describe, removal};
use crate::api::transport::dialer::Dialer;
use crate::api::transport::listener::Listener;
use crate::pb::kvtool::raft::v1::{Chunk, Frame, Item, Wanted, raft_client::RaftClient};
use crate::store::local::BlockCache;
use crate::store::raft::eraftpb::{Message, MessageType};
use crate::store::raft::{Carrier, Change, Member, Members, Options, Point, Policy, Raft};
use crate::store::{Batch, BatchId, Consistency, Op};
use axum::Router;
use axum::body::Body;
use axum::routing::post;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use protobuf::Message as _;
use std::future::{pending, ready};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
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

/// Longer than anything here takes.
const FOREVER: Duration = Duration::from_secs(60);
const CLUSTER_ID: u64 = 0xc1;

/// Three members.
struct Trio {
    members: Vec<(Raft, PeerPort)>,
    urls: Vec<String>,
    root: TempDir,
}

impl Trio {
    async fn open() -> Self {
        Self::knowing(|_, urls| urls.to_vec()).await
    }

    /// Each knows other URLs of all.
    async fn knowing(known: impl Fn(u64, &[String]) -> Vec<String>) -> Self {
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

    /// The member that leads, once one does.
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

    /// The leader, and another member.
    async fn pair(&self) -> (Raft, Raft) {
        let leader = self.leader().await;
        let mut all = self.members.iter().map(|(raft, _)| raft);
        let other = all.find(|raft| raft.id() != leader.id()).unwrap();
        (leader, other.clone())
    }

    /// All members have what the leader acknowledges.
    async fn works(&self, value: &str) {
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
    let founder = |(id, url): (u64, &String)| Member {
        id,
        name: id.to_string(),
        peer_urls: vec![url.clone()],
        ..Member::default()
    };
    let options = Options {
        id,
        cluster_id: CLUSTER_ID,
        founders: (1..).zip(urls).map(founder).collect(),
        heartbeat: Duration::from_millis(30),
        election_heartbeats: 30,
        // Changes do not wait until connections are old enough.
        policy: Policy {
            is_strict: false,
            ..Policy::default()
        },
        blocks: BlockCache::default(),
    };
    let traffic = Arc::new(Traffic::default());
    let network = Arc::new(Network::new(Dialer::default(), traffic.clone()));
    let raft = Raft::open(&root.join(id.to_string()), &options, network.clone()).unwrap();
    let members = raft.members();
    let heard = members.borrow().clone();
    tokio::spawn(network.clone().follow(id, heard, members));
    let port = PeerPort::open(vec![listener], &raft, &network, traffic);
    (raft, port)
}

/// What the first member answers to frames that come this way.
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

/// A state that is sent by hand.
struct Sending {
    chunks: mpsc::Sender<Chunk>,
    wanted: Streaming<Wanted>,
}

impl Sending {
    /// Begins one that goes further than any, and answers behind which key.
    async fn begin(url: &str, from: &Raft, to: &Raft) -> Result<(Self, Bytes), Status> {
        let (sending, wanted) = Self::offer(url, from, to, 1_000_000).await?;
        Ok((sending, wanted.after))
    }

    /// Offers one that goes so far.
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
        let answer = wanted.message().await?.unwrap();
        Ok((Self { chunks, wanted }, answer))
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

    /// Why it was not taken.
    async fn refusal(&mut self) -> Status {
        let ended = tokio::time::timeout(FOREVER / 2, self.wanted.message());
        ended.await.unwrap().unwrap_err()
    }
}

/// Serves in a member's place.
async fn serve(answers: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let serving = Server::builder().add_routes(Routes::from(answers));
    tokio::spawn(serving.serve_with_incoming(TcpListenerStream::new(listener)));
    url
}

/// Takes streams and reads the beginning of each alone, as if the rest was on its way for long. Tells when one has
/// begun.
async fn halting() -> (String, mpsc::Receiver<()>) {
    let (told, begun) = mpsc::channel(2);
    let take = move |request: axum::extract::Request| {
        let mut frames = request.into_body().into_data_stream();
        tokio::spawn(async move {
            if frames.next().await.is_some() {
                told.send(()).await.unwrap();
            }
            pending::<()>().await;
        });
        let endless = stream::pending::<Result<Bytes, Status>>();
        ready(Response::new(Body::from_stream(endless)))
    };
    let carry = Router::new().route("/kvtool.raft.v1.Raft/Carry", post(take));
    (serve(carry).await, begun)
}

/// Denies all calls: the first ones with other words than those that a removed member is told. How
/// many there were.
async fn denying(removed: u64) -> (String, Arc<AtomicUsize>) {
    let calls = Arc::new(AtomicUsize::new(0));
    let counted = calls.clone();
    let deny = move || {
        let words = match counted.fetch_add(1, Ordering::Relaxed) {
            0..3 => "not from here".to_owned(),
            _ => removal(removed),
        };
        ready(Status::permission_denied(words).into_http::<Body>())
    };
    (serve(Router::new().fallback(deny)).await, calls)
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
    let trio = Trio::open().await;
    for round in 0..20 {
        trio.works(&round.to_string()).await;
    }
    // Larger than what a frame takes beside others.
    trio.works(&"x".repeat(3 << 20)).await;
    let known = describe(&Dialer::default(), &trio.urls[1]).await.unwrap();
    assert_eq!(known, *trio.members[0].0.members().borrow());
}

#[tokio::test(flavor = "multi_thread")]
async fn who_is_not_meant_refuses_and_says_why() {
    let trio = Trio::open().await;
    let url = &trio.urls[0];
    for (headers, words) in [
        (
            route(0xbad, 2, 1),
            "is of the cluster c1, and bad was meant",
        ),
        (route(CLUSTER_ID, 2, 3), "is the member 1, and 3 was meant"),
    ] {
        let status = send(url, headers, Vec::new()).await.unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        assert!(status.message().contains(words), "{status}");
    }
    let nameless = |headers: &mut MetadataMap| {
        headers.insert(CLUSTER, "no number".parse().unwrap());
    };
    let status = send(url, nameless, Vec::new()).await.unwrap_err();
    assert_eq!(status.code(), Code::InvalidArgument);
    trio.works("still").await;
}

/// What is sent in the name of a member that is there does not disturb it.
#[tokio::test(flavor = "multi_thread")]
async fn what_is_no_message_ends_its_stream_alone() {
    let trio = Trio::open().await;
    trio.works("before").await;
    let url = &trio.urls[0];
    let own = || route(CLUSTER_ID, 2, 1);
    send(url, own(), frame(heartbeat(2, 1))).await.unwrap();
    for senseless in [
        Bytes::from_static(b"\xff\xff\xff garbage"),
        heartbeat(3, 1),
        heartbeat(2, 3),
    ] {
        let status = send(url, own(), frame(senseless)).await.unwrap_err();
        assert_eq!(status.code(), Code::InvalidArgument, "{status}");
    }
    let oversized = Bytes::from(vec![0; FRAME_BYTES_MAX + 1]);
    let status = send(url, own(), frame(oversized)).await.unwrap_err();
    assert_eq!(status.code(), Code::OutOfRange, "{status}");
    trio.works("after").await;
}

/// What the disk did not take is gone, and does not fill it; the next try begins anew.
#[tokio::test(flavor = "multi_thread")]
async fn a_state_that_could_not_be_written_is_begun_anew() {
    let trio = Trio::open().await;
    let (leader, other) = trio.pair().await;
    let url = &trio.urls[other.id() as usize - 1];
    let (sending, after) = Sending::begin(url, &leader, &other).await.unwrap();
    assert!(after.is_empty());
    sending.add(&["a", "b"]).await;
    // Cut off, it goes on where it was.
    let Sending { chunks, mut wanted } = sending;
    drop(chunks);
    wanted.message().await.unwrap_err();
    let (mut sending, after) = Sending::begin(url, &leader, &other).await.unwrap();
    assert_eq!(after, "b");
    let home = trio.root.path().join(other.id().to_string());
    std::fs::remove_dir_all(home.join("data.stage")).unwrap();
    sending.add(&[]).await;
    sending.refusal().await;
    let (_, after) = Sending::begin(url, &leader, &other).await.unwrap();
    assert!(after.is_empty(), "{after:?}");
}

/// The answer to a state was lost, and it is offered again.
#[tokio::test(flavor = "multi_thread")]
async fn a_state_that_is_there_is_not_taken_again() {
    let trio = Trio::open().await;
    trio.works("there").await;
    let (leader, other) = trio.pair().await;
    let url = &trio.urls[other.id() as usize - 1];
    let (_, wanted) = Sending::offer(url, &leader, &other, 1).await.unwrap();
    assert!(wanted.is_done);
}

/// A leader that was replaced does not keep the next one from sending a state.
#[tokio::test(flavor = "multi_thread")]
async fn the_state_of_a_leader_of_before_makes_room() {
    let trio = Trio::open().await;
    let (leader, other) = trio.pair().await;
    let url = &trio.urls[other.id() as usize - 1];
    let (mut sending, _) = Sending::begin(url, &leader, &other).await.unwrap();
    let busy = Sending::begin(url, &leader, &other).await.err().unwrap();
    assert_eq!(busy.code(), Code::Unavailable);
    let ids = [leader.id(), other.id()];
    let heir = trio.members.iter().map(|(raft, _)| raft);
    let heir = { heir }.find(|raft| !ids.contains(&raft.id())).unwrap();
    // On a busy machine the other one may be elected first.
    while !trio.leader().await.transfer(heir.id()).await.unwrap() {}
    sending.refusal().await;
    Sending::begin(url, heir, &other).await.unwrap();
}

/// It may lag so far that it is never sent the entry that removes it.
#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_removed_member_ends_and_the_next_one_is_refused() {
    let trio = Trio::open().await;
    let (leader, other) = trio.pair().await;
    let url = &trio.urls[leader.id() as usize - 1];
    let own = || route(CLUSTER_ID, other.id(), leader.id());
    let (_frames, outgoing) = mpsc::channel::<Frame>(1);
    let mut request = Request::new(ReceiverStream::new(outgoing));
    own()(request.metadata_mut());
    let channel = Dialer::default().open(url).await.unwrap();
    let end = RaftClient::new(channel).carry(request).await.unwrap();
    leader.change(Change::Remove(other.id())).await.unwrap();
    let ended = tokio::time::timeout(FOREVER, end.into_inner().message()).await;
    assert!(ended.is_ok(), "it goes on");
    let told = send(url, own(), Vec::new()).await.unwrap_err();
    assert_eq!(told.message(), removal(other.id()));
}

/// What is in between may deny calls: that does not end a member.
#[tokio::test]
async fn a_member_knows_its_removal_from_other_refusals() {
    let (url, calls) = denying(1).await;
    let other = Member {
        id: 2,
        peer_urls: vec![url],
        ..Member::default()
    };
    let members = Members::founded(CLUSTER_ID, &[other]);
    let network = Network::new(Dialer::default(), Arc::default());
    let (_store, told) = watch::channel(members);
    let following = Arc::new(network).follow(1, Members::default(), told);
    assert!(tokio::time::timeout(FOREVER, following).await.unwrap());
    assert!(calls.load(Ordering::Relaxed) > 3);
}

/// One that is large may travel for longer than others wait for their leader.
#[tokio::test]
async fn a_sign_of_life_does_not_wait_for_entries() {
    let (url, mut begun) = halting().await;
    let other = Member {
        id: 2,
        peer_urls: vec![url],
        ..Member::default()
    };
    let (_store, told) = watch::channel(Members::founded(CLUSTER_ID, &[other]));
    let network = Arc::new(Network::new(Dialer::default(), Arc::default()));
    tokio::spawn(network.clone().follow(1, Members::default(), told));
    for behind in [1, 0] {
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgAppend);
        (message.from, message.to, message.index) = (1, 2, behind);
        // Until it is connected.
        while !network.send(message.clone()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let has_come = tokio::time::timeout(FOREVER, begun.recv()).await;
        assert_eq!(has_come.unwrap(), Some(()), "behind entry {behind}");
    }
}

/// Who was away does not know where the others are by now. They say so when they call.
#[tokio::test(flavor = "multi_thread")]
async fn a_member_answers_those_who_have_moved() {
    let nowhere = || "http://127.0.0.1:1".to_owned();
    let known = |id, urls: &[String]| match id {
        3 => vec![nowhere(), nowhere(), urls[2].clone()],
        _ => urls.to_vec(),
    };
    let trio = Trio::knowing(known).await;
    trio.works("there").await;
}

#[tokio::test]
async fn a_member_answers_those_it_does_not_know_yet() {
    let (url, _) = denying(1).await;
    let network = Arc::new(Network::new(Dialer::default(), Arc::default()));
    network.introduce(2, vec![url]);
    let (_store, told) = watch::channel(Members::default());
    let following = network.follow(1, Members::default(), told);
    let is_told = tokio::time::timeout(FOREVER, following).await;
    assert!(is_told.unwrap(), "of its removal, by the other one");
}

/// It comes as one that founds the group, when nobody could be asked before. What it had acknowledged, the
/// member that it votes for may lack.
#[tokio::test(flavor = "multi_thread")]
async fn a_member_with_an_emptied_disk_hears_of_it_before_all_else() {
    let root = tempfile::tempdir().unwrap();
    let bind = async || Listener::bind("127.0.0.1", 0, None).await.unwrap();
    let (one, two) = (bind().await, bind().await);
    let nowhere = "http://127.0.0.1:1".to_owned();
    let mut urls = vec![one.url(), two.url(), nowhere];
    let pair = Trio {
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
    let sentence = tokio::time::timeout(FOREVER, emptied.failed()).await;
    let sentence = sentence.unwrap();
    assert!(sentence.contains("already been bootstrapped"), "{sentence}");
}

/// Who looks over plain HTTP whether a member is well is not to think so.
#[tokio::test(flavor = "multi_thread")]
async fn a_peer_port_has_no_pages() {
    let trio = Trio::open().await;
    let address = trio.urls[0].strip_prefix("http://").unwrap();
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = b"GET /health HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    stream.write_all(request).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    assert!(answer.starts_with("HTTP/1.1 404 "), "{answer}");
}
