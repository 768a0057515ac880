//! Cases that random operations on a few small keys do not reach: an empty store, large values and
//! responses, request limits, and requests that get no response.

use super::operation::{Operation, Reply, Target, mask};
use super::reference;
use crate::support;
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server};
use crate::support::wait::TIMEOUT;
use bytes::Bytes;
use kvtool::pb::etcdserverpb::request_op::Request;
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::mvccpb::Event;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Code;

/// A value size that triggers key-value separation in kvtool.
const LARGE_BYTES: usize = 150_000;

/// Number of keys in a range that spans many chunks.
const MANY: i64 = 2_000;

/// The two servers, which are killed when this is dropped.
struct ServerPair {
    servers: [Server; 2],
    sides: [Target; 2],
    _directories: tempfile::TempDir,
}

impl ServerPair {
    async fn start(test: &str) -> Option<Self> {
        let etcd = reference(test)?;
        let directories = tempfile::tempdir().expect("a temporary directory");
        let start = |program: &Program, name: &str| {
            Server::start(program, &directories.path().join(name), &[])
        };
        let servers = [
            start(&Program::subject(), "left"),
            start(&Program::Etcd(etcd), "right"),
        ];
        let mut sides = Vec::new();
        for server in &servers {
            let client = Client::connect(&server.endpoint()).await.expect("connects");
            sides.push(Target::new(client).await.expect("streams open"));
        }
        Some(Self {
            servers,
            sides: sides.try_into().ok().expect("two servers"),
            _directories: directories,
        })
    }

    /// Runs an operation on both servers, asserts that the results match and returns the result.
    async fn same(&mut self, operation: Operation) -> Reply {
        let left = self.sides[0].execute(&operation).await;
        let right = self.sides[1].execute(&operation).await;
        if !left.same_as(&right) {
            panic!("{operation:.300?}\nleft: {left:#.3000?}\nright: {right:#.3000?}");
        }
        right
    }

    async fn clients(&self) -> [Client; 2] {
        let [left, right] = &self.servers;
        let connect = async |server: &Server| Client::connect(&server.endpoint()).await;
        [
            connect(left).await.expect("connects"),
            connect(right).await.expect("connects"),
        ]
    }
}

fn put(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Operation {
    Operation::Put(PutRequest {
        key: key.into(),
        value: value.into(),
        prev_kv: true,
        ..PutRequest::default()
    })
}

fn everything() -> RangeRequest {
    RangeRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        ..RangeRequest::default()
    }
}

#[tokio::test]
async fn empty_store_matches_etcd() {
    let Some(mut pair) = ServerPair::start("differential fresh").await else {
        return;
    };
    pair.same(Operation::Range(everything())).await;
    pair.same(Operation::RangeStream(everything())).await;
    pair.same(Operation::HashKv(HashKvRequest { revision: 0 }))
        .await;
    pair.same(Operation::Leases(LeaseLeasesRequest {})).await;
    pair.same(Operation::Txn(TxnRequest::default())).await;
    for revision in [-1, 2, 0, 0, 1, 1] {
        pair.same(Operation::Compact(CompactionRequest {
            revision,
            physical: true,
        }))
        .await;
    }
    // An empty value exposes any difference between absent and empty fields.
    pair.same(put("a", "")).await;
    pair.same(Operation::Range(everything())).await;
    for ttl in [i64::MIN, -1, 0, 1, 2, 3] {
        let id = 100 + ttl.max(-2);
        pair.same(Operation::Grant(LeaseGrantRequest { ttl, id }))
            .await;
        pair.same(Operation::Revoke(LeaseRevokeRequest { id }))
            .await;
    }
    for mut client in pair.clients().await {
        let grant = LeaseGrantRequest { ttl: 100, id: 0 };
        let response = client.lease.lease_grant(grant).await.expect("grants");
        assert!(response.into_inner().id > 0);
        let members = MemberListRequest { linearizable: true };
        let response = client.cluster.member_list(members).await.expect("lists");
        let response = response.into_inner();
        assert_eq!(response.header.expect("a header").revision, 0);
        // One member, or three if a cluster is tested as a single server.
        let names = Vec::from_iter(response.members.iter().map(|member| member.name.as_str()));
        assert!(
            names == ["default"] || (names.len() == 3 && names.contains(&"m0")),
            "{names:?}"
        );
        assert!(!response.members.iter().any(|member| member.is_learner));
    }
}

#[tokio::test]
async fn hashes_are_unchanged_after_their_revision_is_compacted() {
    let Some(mut pair) = ServerPair::start("differential hashes").await else {
        return;
    };
    for round in 0..4 {
        pair.same(put("a", vec![round])).await;
        pair.same(put("b", vec![round])).await;
        pair.same(Operation::Delete(DeleteRangeRequest {
            key: "a".into(),
            ..DeleteRangeRequest::default()
        }))
        .await;
    }
    // Compact in the middle of a round and at a deletion, then hash both revisions again.
    for compacted in [3, 7] {
        for revision in [compacted, 9] {
            pair.same(Operation::HashKv(HashKvRequest { revision }))
                .await;
        }
        pair.same(Operation::Compact(CompactionRequest {
            revision: compacted,
            physical: true,
        }))
        .await;
        pair.same(Operation::HashKv(HashKvRequest {
            revision: compacted,
        }))
        .await;
    }
    for revision in [2, 3, 7, 9] {
        pair.same(Operation::HashKv(HashKvRequest { revision }))
            .await;
    }
}

#[tokio::test]
async fn hashes_match_etcd_after_overwriting_a_key_kept_by_compaction() {
    let Some(mut pair) = ServerPair::start("differential kept").await else {
        return;
    };
    let compact = async |pair: &mut ServerPair, revision| {
        let compaction = CompactionRequest {
            revision,
            physical: true,
        };
        pair.same(Operation::Compact(compaction)).await;
    };
    let hashes = async |pair: &mut ServerPair| {
        pair.same(Operation::HashKv(HashKvRequest { revision: 0 }))
            .await;
    };
    for value in ["1", "2"] {
        pair.same(put("a", value)).await;
    }
    compact(&mut pair, 3).await;
    pair.same(put("a", "3")).await;
    hashes(&mut pair).await;
    compact(&mut pair, 4).await;
    let delete = DeleteRangeRequest {
        key: "a".into(),
        ..DeleteRangeRequest::default()
    };
    pair.same(Operation::Delete(delete)).await;
    hashes(&mut pair).await;
    compact(&mut pair, 5).await;
    hashes(&mut pair).await;
}

#[tokio::test]
async fn large_values_and_responses_match_etcd() {
    let Some(mut pair) = ServerPair::start("differential large").await else {
        return;
    };
    for round in 0..3 {
        for key in ["large/1", "large/2"] {
            pair.same(put(key, vec![b'0' + round; LARGE_BYTES])).await;
        }
    }
    pair.same(Operation::Range(everything())).await;
    // Two of these values fill one of kvtool's chunks.
    for (revision, limit) in [(2, 0), (4, 0), (7, 0), (7, 2)] {
        let request = RangeRequest {
            revision,
            limit,
            ..everything()
        };
        pair.same(Operation::RangeStream(request)).await;
    }
    pair.same(Operation::HashKv(HashKvRequest { revision: 0 }))
        .await;
    pair.same(Operation::Delete(DeleteRangeRequest {
        key: "large/1".into(),
        prev_kv: true,
        ..DeleteRangeRequest::default()
    }))
    .await;
    pair.same(Operation::Compact(CompactionRequest {
        revision: 6,
        physical: true,
    }))
    .await;
    pair.same(Operation::Range(everything())).await;
    for start in (0..MANY).step_by(100) {
        let operation = |number: i64| RequestOp {
            request: Some(Request::RequestPut(put_request(
                format!("many/{number:06}"),
                format!("{number:0300}"),
            ))),
        };
        pair.same(Operation::Txn(TxnRequest {
            success: (start..start + 100).map(operation).collect(),
            ..TxnRequest::default()
        }))
        .await;
    }
    for limit in [0, 1, 9, 10, 11, 999, MANY, MANY + 1, MANY + 2] {
        let request = RangeRequest {
            limit,
            ..everything()
        };
        pair.same(Operation::Range(request.clone())).await;
        pair.same(Operation::RangeStream(request)).await;
    }
}

/// etcd sorts each chunk of a stream separately, and its first chunk has ten keys.
#[tokio::test]
async fn short_stream_with_sort_target_and_no_order_matches_etcd() {
    let Some(mut pair) = ServerPair::start("differential stream order").await else {
        return;
    };
    for (key, value) in [("a", "3"), ("b", "1"), ("c", "2"), ("b", "5"), ("a", "4")] {
        pair.same(put(key, value)).await;
    }
    for sort_target in 0..=4 {
        for keys_only in [false, true] {
            let request = RangeRequest {
                sort_target,
                keys_only,
                ..everything()
            };
            pair.same(Operation::RangeStream(request)).await;
        }
    }
}

#[tokio::test]
async fn requests_at_the_size_limit_match_etcd() {
    let Some(mut pair) = ServerPair::start("differential limits").await else {
        return;
    };
    // The request limit is 1.5 MiB, including framing.
    let limit = 3 << 19;
    for length in [limit - 1000, limit, limit + 1000] {
        pair.same(put("limit", vec![b'x'; length])).await;
    }
    pair.same(Operation::Range(RangeRequest {
        count_only: true,
        ..everything()
    }))
    .await;
    // The gRPC libraries word this error differently, so only the code is compared.
    let too_long = put("limit", vec![b'x'; limit + (1 << 20)]);
    for target in &mut pair.sides {
        let response = target.execute(&too_long).await;
        let Reply::Refused { code, .. } = response else {
            panic!("a request of 2.5 MiB was taken");
        };
        assert_eq!(code, Code::ResourceExhausted);
    }
}

/// A watch stream that is read one message at a time.
struct Messages {
    requests: mpsc::Sender<WatchRequest>,
    responses: mpsc::Receiver<WatchResponse>,
}

impl Messages {
    /// Opens a stream with its first request.
    async fn open(mut client: Client, first: RequestUnion) -> Self {
        let (requests, receiver) = mpsc::channel(16);
        let (sender, responses) = mpsc::channel(16);
        send_request(&requests, first).await;
        // The call does not return until the server first responds, so run it in a separate task.
        tokio::spawn(async move {
            let responses = client.watch.watch(ReceiverStream::new(receiver)).await;
            let mut responses = responses.expect("opens").into_inner();
            while let Ok(Some(response)) = responses.message().await {
                if sender.send(response).await.is_err() {
                    return;
                }
            }
        });
        Self {
            requests,
            responses,
        }
    }

    async fn send(&self, union: RequestUnion) {
        send_request(&self.requests, union).await;
    }

    async fn next(&mut self) -> WatchResponse {
        let response = tokio::time::timeout(TIMEOUT, self.responses.recv()).await;
        let mut response = response.expect("in time").expect("the stream goes on");
        mask(&mut response.header);
        response
    }
}

async fn send_request(requests: &mpsc::Sender<WatchRequest>, union: RequestUnion) {
    let request = WatchRequest {
        request_union: Some(union),
    };
    requests.send(request).await.expect("the stream is open");
}

fn create(request: WatchCreateRequest) -> RequestUnion {
    RequestUnion::CreateRequest(WatchCreateRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        ..request
    })
}

/// There is no response to a progress request on a stream with no watchers or with a watcher on a
/// future revision, nor to cancelling an unknown watcher.
#[tokio::test]
async fn ignored_watch_requests_match_etcd() {
    let Some(pair) = ServerPair::start("differential silence").await else {
        return;
    };
    for mut client in pair.clients().await {
        let progress = RequestUnion::ProgressRequest(WatchProgressRequest {});
        let cancel = RequestUnion::CancelRequest(WatchCancelRequest { watch_id: 9 });
        let mut messages = Messages::open(client.clone(), progress.clone()).await;
        messages.send(cancel).await;
        messages
            .send(create(WatchCreateRequest {
                start_revision: 3,
                ..WatchCreateRequest::default()
            }))
            .await;
        let first = messages.next().await;
        assert!(first.created, "{first:?}");
        messages.send(progress).await;
        for value in ["too early", "awaited"] {
            let put = put_request("key", value);
            client.kv.put(put).await.expect("puts");
        }
        let second = messages.next().await;
        let kv = second.events.first().and_then(|event| event.kv.as_ref());
        let kv = kv.unwrap_or_else(|| panic!("an event, not {second:?}"));
        assert_eq!((kv.mod_revision, kv.value.as_ref()), (3, &b"awaited"[..]));
    }
}

/// `prev_kv` from before the compacted revision is omitted, even for a watcher that is only
/// slightly behind.
#[tokio::test]
async fn watch_from_the_compacted_revision_matches_etcd() {
    let Some(mut pair) = ServerPair::start("differential compacted").await else {
        return;
    };
    // An active watcher makes the server keep recent events in memory.
    let mut watching = Vec::new();
    for client in pair.clients().await {
        let all = create(WatchCreateRequest::default());
        let mut messages = Messages::open(client, all).await;
        assert!(messages.next().await.created);
        watching.push(messages);
    }
    for value in ["1", "2", "3"] {
        pair.same(put("key", value)).await;
    }
    pair.same(Operation::Compact(CompactionRequest {
        revision: 3,
        physical: false,
    }))
    .await;
    let mut seen = Vec::new();
    for client in pair.clients().await {
        let from_compacted = create(WatchCreateRequest {
            start_revision: 3,
            prev_kv: true,
            ..WatchCreateRequest::default()
        });
        let mut messages = Messages::open(client, from_compacted).await;
        assert!(messages.next().await.created);
        let mut events = Vec::new();
        while events.len() < 2 {
            events.extend(messages.next().await.events);
        }
        seen.push(events);
    }
    assert_eq!(seen[0], seen[1]);
    let shown = seen[0].iter().map(|event| event.prev_kv.is_some());
    assert_eq!(Vec::from_iter(shown), [false, true]);
}

/// A 3 MB revision arrives in one message, or in fragments if the watcher requested them.
#[tokio::test]
async fn watch_fragments_match_etcd() {
    let Some(mut pair) = ServerPair::start("differential fragments").await else {
        return;
    };
    let clients = pair.clients().await;
    let mut streams = Vec::new();
    for client in clients {
        let plain = create(WatchCreateRequest {
            prev_kv: true,
            ..WatchCreateRequest::default()
        });
        let mut messages = Messages::open(client, plain).await;
        messages.next().await;
        messages
            .send(create(WatchCreateRequest {
                prev_kv: true,
                fragment: true,
                ..WatchCreateRequest::default()
            }))
            .await;
        messages.next().await;
        streams.push(messages);
    }
    for _ in 0..2 {
        let operation = |number: usize| RequestOp {
            request: Some(Request::RequestPut(put_request(
                format!("key/{number}"),
                vec![b'0' + number as u8; LARGE_BYTES],
            ))),
        };
        let txn = TxnRequest {
            success: (0..10).map(operation).collect(),
            ..TxnRequest::default()
        };
        pair.same(Operation::Txn(txn)).await;
    }
    let mut seen = Vec::new();
    for messages in &mut streams {
        let mut events: [Vec<Event>; 2] = Default::default();
        let mut fragments = 0;
        while events.iter().any(|events| events.len() < 20) {
            let response = messages.next().await;
            let watcher = response.watch_id as usize;
            assert!(
                watcher == 1 || !response.fragment,
                "fragments were not requested"
            );
            if watcher == 0 {
                assert_eq!(response.events.len(), 10, "a revision was split");
            }
            fragments += usize::from(response.fragment);
            events[watcher].extend(response.events);
        }
        assert!(fragments > 0, "3 MB arrived unfragmented");
        seen.push(events);
    }
    assert!(seen[0] == seen[1], "the events differ");
    assert!(seen[0][0] == seen[0][1], "fragments lost something");
    support::note(
        "differential fragments",
        "fragmented and unfragmented events match",
    );
}
