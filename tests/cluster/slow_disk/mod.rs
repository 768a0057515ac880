//! Delays the syncs of one of three members, and checks that kvtool serves whatever etcd serves.
#![allow(clippy::unwrap_used)]

mod single_member;

use crate::storage::compression::kvtool;
use crate::support::client::{Client, get};
use crate::support::keyspace::{put, put_request, revision};
use crate::support::raft_cluster::RaftCluster;
use crate::support::server::Etcd;
use crate::support::sync_fault::SyncFault;
use crate::support::wait::{TIMEOUT, eventually, retry};
use crate::support::{long, note, skip};
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use kvtool::pb::v3electionpb::election_client::ElectionClient;
use kvtool::pb::v3electionpb::{CampaignRequest, ResignRequest};
use kvtool::pb::v3lockpb::lock_client::LockClient;
use kvtool::pb::v3lockpb::{LockRequest, UnlockRequest};
use std::collections::BTreeMap;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Status};

const TEST: &str = "a slow disk";
/// The TTL of the lease that is renewed while no client writes, in seconds.
const TTL: i64 = 10;
/// How long an operation may take apart from its syncs. This is etcdctl's timeout.
const RESPONSE_LIMIT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Operation {
    Read,
    SerializableRead,
    Progress,
    Probes,
    Renewal,
    Login,
    WatchedPut,
    Lock,
    Election,
}
use Operation::*;

/// Each group runs concurrently. The first needs no sync, and each of the others up to that many.
const GROUPS: [(u32, &[Operation]); 2] = [
    (0, &[Read, SerializableRead, Progress, Probes, Renewal]),
    (8, &[Login, WatchedPut, Lock, Election]),
];

/// A logged-in client of one member.
struct User {
    channel: Channel,
    port: u16,
    token: String,
    /// A lease of [`TTL`] seconds, and one that outlasts the test.
    leases: [i64; 2],
}

impl User {
    fn signed<T>(&self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        let token = self.token.parse().unwrap();
        request.metadata_mut().insert("token", token);
        request
    }

    fn client(&self) -> Client {
        Client::over(self.channel.clone())
    }

    async fn log_in(&self) -> Result<String, Status> {
        let (name, password) = ("root".to_owned(), "secret".to_owned());
        let mut auth = self.client().auth;
        let login = auth.authenticate(AuthenticateRequest { name, password });
        Ok(login.await?.into_inner().token)
    }

    /// Returns whether the operation succeeded.
    async fn attempt(&self, operation: Operation) -> Result<bool, Status> {
        let (mut client, lease) = (self.client(), self.leases[1]);
        let key = bytes::Bytes::from(format!("{operation:?}/{}", self.port));
        match operation {
            Read | SerializableRead => {
                let range = RangeRequest {
                    key,
                    serializable: operation == SerializableRead,
                    ..Default::default()
                };
                client.kv.range(self.signed(range)).await?;
            }
            Progress | WatchedPut => return self.watch(key, operation == WatchedPut).await,
            Probes => {
                let probes = ["/health", "/livez", "/readyz"].map(|path| get(self.port, path));
                let responses = join_all(probes).await;
                return Ok(responses.iter().all(|it| it.starts_with("HTTP/1.1 200")));
            }
            Renewal => {
                let requests = stream::iter([LeaseKeepAliveRequest { id: self.leases[0] }]);
                let responses = client.lease.lease_keep_alive(self.signed(requests)).await?;
                let response = responses.into_inner().message().await?;
                return Ok(response.is_some_and(|it| it.ttl == TTL));
            }
            Login => drop(self.log_in().await?),
            Lock => {
                let mut locks = LockClient::new(self.channel.clone());
                let locked = locks.lock(self.signed(LockRequest { name: key, lease }));
                let key = locked.await?.into_inner().key;
                locks.unlock(self.signed(UnlockRequest { key })).await?;
            }
            Election => {
                let mut elections = ElectionClient::new(self.channel.clone());
                let campaign = CampaignRequest {
                    name: key,
                    lease,
                    ..Default::default()
                };
                let elected = elections.campaign(self.signed(campaign)).await?;
                let leader = elected.into_inner().leader;
                let resignation = self.signed(ResignRequest { leader });
                elections.resign(resignation).await?;
            }
        }
        Ok(true)
    }

    /// Watches a key until it has the event of a put, or else a progress notification.
    async fn watch(&self, key: bytes::Bytes, puts: bool) -> Result<bool, Status> {
        let create = RequestUnion::CreateRequest(WatchCreateRequest {
            key: key.clone(),
            ..Default::default()
        });
        let progress = stream::repeat(()).then(|()| async {
            sleep(Duration::from_millis(100)).await;
            RequestUnion::ProgressRequest(WatchProgressRequest {})
        });
        let requests = (stream::iter([create]).chain(progress)).map(|request| WatchRequest {
            request_union: Some(request),
        });
        let mut client = self.client();
        let responses = client.watch.watch(self.signed(requests)).await?;
        let mut responses = responses.into_inner();
        responses.message().await?;
        if puts {
            let put = PutRequest {
                key,
                ..Default::default()
            };
            client.kv.put(self.signed(put)).await?;
        }
        while let Some(response) = responses.message().await? {
            if response.canceled || puts != response.events.is_empty() {
                return Ok(!response.canceled);
            }
        }
        Ok(false)
    }

    /// Repeats an operation until it succeeds. Returns how long that took, or `None` after `limit`.
    async fn time(&self, operation: Operation, limit: Duration) -> Option<Duration> {
        let begin = Instant::now();
        let attempts = async {
            while !matches!(self.attempt(operation).await, Ok(true)) {
                sleep(Duration::from_millis(100)).await;
            }
        };
        timeout(limit, attempts).await.ok()?;
        Some(begin.elapsed())
    }
}

/// Starts three members of etcd, or else of kvtool.
fn start(etcd: Option<&Etcd>) -> RaftCluster {
    let mut cluster = RaftCluster::new(3, &["--bcrypt-cost=4"]);
    for number in 0..3 {
        let mut command = cluster.command(number);
        if let Some(etcd) = etcd {
            let flags = Vec::from_iter(command.get_args().skip(1).map(ToOwned::to_owned));
            command = Command::new(&etcd.path);
            command.args(flags);
            command.args(["--advertise-client-urls", &cluster.endpoint(number)]);
            command.args(["--initial-advertise-peer-urls", cluster.peer_url(number)]);
        }
        cluster.start_as(number, command);
    }
    cluster
}

/// The longest time of each operation, through the slow member (`true`) and through another.
type Times = BTreeMap<(Operation, bool), Option<Duration>>;

/// Returns a cluster, the member whose disk is to be slow, and a user of that member and of another.
async fn prepare(etcd: Option<&Etcd>, is_leader: bool) -> (RaftCluster, usize, Vec<User>) {
    let mut cluster = start(etcd);
    let leader = cluster.leader(&[0, 1, 2]).await;
    let slow = (leader + usize::from(!is_leader)) % 3;
    cluster.client(leader).await.enable_auth().await;
    let mut users = Vec::new();
    for number in [slow, (slow + 1) % 3] {
        let endpoint = Endpoint::from_shared(cluster.endpoint(number)).unwrap();
        let mut user = User {
            channel: endpoint.connect_lazy(),
            port: cluster.server(number).port(),
            token: String::new(),
            leases: [0; 2],
        };
        user.time(Login, TIMEOUT).await.unwrap();
        user.token = user.log_in().await.unwrap();
        for (index, ttl) in [TTL, 3600].into_iter().enumerate() {
            let grant = user.signed(LeaseGrantRequest { ttl, id: 0 });
            let granted = user.client().lease.lease_grant(grant).await;
            user.leases[index] = granted.unwrap().into_inner().id;
        }
        users.push(user);
    }
    // The long leases are renewed too, as those of locks are.
    for user in &users {
        let requests = stream::iter(user.leases.map(|id| LeaseKeepAliveRequest { id }));
        let mut leases = user.client().lease;
        let responses = leases.lease_keep_alive(user.signed(requests)).await;
        assert_eq!(responses.unwrap().into_inner().count().await, 2);
    }
    // The slow member must not begin with a sync of the setup's writes.
    sleep(Duration::from_secs(2)).await;
    users[0].time(Read, TIMEOUT).await.unwrap();
    (cluster, slow, users)
}

/// Returns `None` if the syncs cannot be delayed.
async fn measure(etcd: Option<&Etcd>, is_leader: bool, delay: Duration) -> Option<Times> {
    let (mut cluster, slow, users) = prepare(etcd, is_leader).await;
    let _delay = SyncFault::delay(cluster.server(slow).pid(), delay).await?;
    let mut times = Times::new();
    for (syncs, operations) in GROUPS {
        let limit = RESPONSE_LIMIT + syncs * delay;
        // Without writes, the rounds go on until a lease that is not renewed would have ended.
        for round in 0..if syncs == 0 { TTL / 2 + 2 } else { 1 } {
            sleep(Duration::from_secs(2 * u64::from(round > 0))).await;
            let cases = operations.iter().flat_map(|it| [(*it, true), (*it, false)]);
            let timed = cases.map(|case| {
                let user = &users[usize::from(!case.1)];
                async move { (case, user.time(case.0, limit).await) }
            });
            for (case, time) in join_all(timed).await {
                let longest = times.entry(case).or_insert(time);
                *longest = longest.zip(time).map(|(one, other)| one.max(other));
            }
        }
    }
    Some(times)
}

async fn compare(is_leader: bool, delays_ms: &[u64]) {
    let Some(etcd) = Etcd::reference(TEST) else {
        return;
    };
    for &delay_ms in delays_ms {
        let delay = Duration::from_millis(delay_ms);
        let of_etcd = measure(Some(&etcd), is_leader, delay);
        let (Some(of_etcd), Some(own)) = tokio::join!(of_etcd, measure(None, is_leader, delay))
        else {
            return skip(TEST, "strace is missing or cannot attach");
        };
        let case = format!("syncs of {delay_ms} ms, on the leader: {is_leader}");
        if long() {
            let millis = |time: &Option<Duration>| time.map(|it| it.as_millis());
            let both = own
                .iter()
                .map(|(it, time)| (it, millis(time), millis(&of_etcd[it])));
            note(TEST, &format!("{case}: {:?}", Vec::from_iter(both)));
        }
        assert!(of_etcd.values().any(Option::is_some), "{case}");
        let missing = own
            .iter()
            .filter(|(it, time)| time.is_none() && of_etcd[*it].is_some());
        let missing = Vec::from_iter(missing.map(|(it, _)| it));
        assert!(missing.is_empty(), "{case}: only etcd serves {missing:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_leader_serves_what_etcd_serves() {
    compare(true, if long() { &[10, 50, 500, 5000] } else { &[500] }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_follower_serves_what_etcd_serves() {
    compare(false, if long() { &[10, 50, 500, 5000] } else { &[500] }).await;
}

/// No sync of the stalled member ends during the test, so whatever succeeds has not waited for one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_member_serves_everything_and_is_reported() {
    for is_leader in [true, false] {
        let (mut cluster, stalled, users) = prepare(None, is_leader).await;
        let Some(stall) = SyncFault::stall(cluster.server(stalled).pid()).await else {
            return skip(TEST, "strace is missing or cannot attach");
        };
        // The writes come first, and the rounds outlast a lease that is not renewed.
        let (user, end) = (
            &users[0],
            Instant::now() + Duration::from_secs(TTL as u64 + 3),
        );
        while Instant::now() < end {
            for (_, operations) in GROUPS.iter().rev() {
                let served = operations.iter().filter(|operation| **operation != Probes);
                let times = join_all(served.map(|it| user.time(*it, TIMEOUT))).await;
                assert!(!times.contains(&None), "{operations:?}: {times:?}");
            }
            sleep(Duration::from_millis(500)).await;
        }
        let is_unready = async || get(user.port, "/readyz").await.starts_with("HTTP/1.1 503");
        eventually("/readyz fails", is_unready).await;
        assert!(get(user.port, "/livez").await.starts_with("HTTP/1.1 200"));
        let metrics = get(user.port, "/metrics").await;
        for sample in [
            "kvtool_disk_slow 1",
            "kvtool_serving_from_peer 1",
            "etcd_server_is_leader 0",
        ] {
            assert!(metrics.lines().any(|it| it == sample), "{sample}");
        }
        let status = ["status", "--user=root:secret"];
        let status = kvtool(&cluster.endpoint(stalled), &status, 0);
        assert!(status.contains("no reserve"), "{status}");
        let (healthy, mut members) = (&users[1], users[1].client().cluster);
        let list = async || {
            let list = user.signed(MemberListRequest { linearizable: true });
            let list = user
                .client()
                .cluster
                .member_list(list)
                .await
                .unwrap()
                .into_inner();
            let name = format!("m{}", (stalled + 1) % 3);
            list.members.into_iter().find(|it| it.name == name).unwrap()
        };
        let Member {
            id, mut peer_ur_ls, ..
        } = list().await;
        peer_ur_ls.push(peer_ur_ls[0].replace("127.0.0.1", "localhost"));
        let update = healthy.signed(MemberUpdateRequest { id, peer_ur_ls });
        members.member_update(update).await.unwrap();
        assert_eq!(list().await.peer_ur_ls.len(), 2);
        let removal = members.member_remove(healthy.signed(MemberRemoveRequest { id }));
        assert_eq!(
            removal.await.unwrap_err().message(),
            "etcdserver: unhealthy cluster"
        );
        // A hash must come from the member's own copy, which is behind.
        let mut maintenance = user.client().maintenance;
        let status = maintenance.status(user.signed(StatusRequest {})).await;
        let revision = status.unwrap().into_inner().header.unwrap().revision;
        let hash = maintenance.hash_kv(user.signed(HashKvRequest::default()));
        assert!(hash.await.unwrap().into_inner().hash_revision < revision);
        let hash = maintenance.hash_kv(user.signed(HashKvRequest { revision }));
        assert_eq!(hash.await.unwrap_err().code(), tonic::Code::Unavailable);
        drop(stall);
        let caught_up = async {
            while (maintenance
                .hash_kv(user.signed(HashKvRequest { revision }))
                .await)
                .is_err()
            {}
        };
        timeout(TIMEOUT, caught_up).await.unwrap();
    }
}

fn large_value() -> Vec<u8> {
    Vec::from_iter((0..20_000).map(|_| rand::random::<u8>()))
}

/// Writes `count` keys that the member must read from its disk, and returns them.
async fn put_uncached(client: &Client, count: usize, value: &[u8]) -> Vec<String> {
    let keys = Vec::from_iter((0..count).map(|number| format!("old/{number}")));
    join_all(keys.iter().map(|key| put(client, key, value.to_vec()))).await;
    // This moves the data to new files, of which no block is cached.
    let mut maintenance = client.maintenance.clone();
    maintenance.defragment(DefragmentRequest {}).await.unwrap();
    put(client, "new", "").await;
    keys
}

/// More reads hang than the member has threads, and one of them is its sequencer's if it leads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_whose_reads_hang_completes_them_through_a_peer() {
    let value = large_value();
    for is_leader in [false, true] {
        let mut cluster = RaftCluster::new(3, &["--cache-bytes=0"]);
        cluster.start_all();
        let sick = (cluster.leader(&[0, 1, 2]).await + usize::from(!is_leader)) % 3;
        let client = cluster.client(sick).await;
        let keys = put_uncached(&client, 16, &value).await;
        let Some(_stall) = SyncFault::stall_reads(cluster.server(sick).pid()).await else {
            return skip(TEST, "strace is missing or cannot attach");
        };
        let read = async |key: &String| {
            let range = RangeRequest {
                key: key.clone().into(),
                ..Default::default()
            };
            let response = client.kv.clone().range(range).await.unwrap();
            assert_eq!(response.get_ref().kvs[0].value, value);
        };
        let update = PutRequest {
            prev_kv: true,
            ..put_request(&keys[0], "")
        };
        let write = retry(async || client.kv.clone().put(update.clone()).await);
        let all = async { tokio::join!(write, join_all(keys[1..].iter().map(read))) };
        timeout(TIMEOUT, all).await.unwrap();
        let page = get(cluster.server(sick).port(), "/metrics").await;
        assert!(page.contains("kvtool_serving_from_peer 1"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streamed_list_outlasts_a_hung_read_and_a_compaction() {
    check_streamed_list(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streamed_list_outlasts_a_hung_read_on_the_peer_that_serves_it() {
    check_streamed_list(true).await;
}

async fn check_streamed_list(is_from_peer: bool) {
    const KEYS: usize = 400;
    let mut cluster = RaftCluster::new(3, &["--cache-bytes=0"]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1, 2]).await;
    let follower = (leader + 1) % 3;
    let sick = if is_from_peer { leader } else { follower };
    let mut client = cluster.client(sick).await;
    let value = Vec::from_iter((0..50_000).map(|_| rand::random::<u8>()));
    for number in 0..KEYS {
        put(&client, &format!("a/{number}"), value.clone()).await;
    }
    client
        .maintenance
        .defragment(DefragmentRequest {})
        .await
        .unwrap();
    let ports = [0, 1, 2].map(|member| cluster.server(member).port());
    let is_on_peer = async |member: usize| {
        get(ports[member], "/metrics")
            .await
            .contains("kvtool_serving_from_peer 1")
    };
    eventually("the member uses its own copy", async || {
        !is_on_peer(sick).await
    })
    .await;
    let mut stalled_log = None;
    if is_from_peer {
        stalled_log = SyncFault::stall(cluster.server(follower).pid()).await;
        eventually("the follower uses the leader's copy", async || {
            put(&client, "later", "").await;
            stalled_log.is_none() || is_on_peer(follower).await
        })
        .await;
        // Early in a stall, the follower still prefers its own copy for a large read.
        sleep(Duration::from_secs(2)).await;
    }
    let range = RangeRequest {
        key: "a".into(),
        range_end: "b".into(),
        ..Default::default()
    };
    let mut reader = cluster.client(follower).await.kv;
    let chunks = reader.range_stream(range).await.unwrap().into_inner();
    let compaction = CompactionRequest {
        revision: put(&client, "later", "").await,
        physical: false,
    };
    client.kv.compact(compaction).await.unwrap();
    let Some(stall) = SyncFault::stall_reads(cluster.server(sick).pid()).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    let counts = chunks.map(|chunk| chunk.unwrap().range_response.unwrap().kvs.len());
    let counts = tokio::spawn(counts.collect::<Vec<_>>());
    // This read hangs even if another member serves the list.
    tokio::spawn(async move { client.maintenance.hash_kv(HashKvRequest::default()).await });
    eventually("a read hangs", async || is_on_peer(sick).await).await;
    sleep(Duration::from_secs(2)).await;
    drop(stall);
    assert_eq!(counts.await.unwrap().iter().sum::<usize>(), KEYS);
    drop(stalled_log);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_that_cannot_start_a_thread_reads_its_disk() {
    let mut cluster = RaftCluster::new(2, &["--cache-bytes=0"]);
    cluster.start_all();
    let member = cluster.leader(&[0, 1]).await;
    let mut client = cluster.client(member).await;
    put(&client, "key", "value").await;
    client
        .maintenance
        .defragment(DefragmentRequest {})
        .await
        .unwrap();
    // Idle threads end after ten seconds.
    sleep(Duration::from_secs(12)).await;
    let Some(_fault) = SyncFault::refuse_threads(cluster.server(member).pid()).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    let range = RangeRequest {
        key: "a".into(),
        range_end: "z".into(),
        ..Default::default()
    };
    assert_eq!(client.kv.range(range).await.unwrap().into_inner().count, 1);
    client.maintenance.status(StatusRequest {}).await.unwrap();
    client
        .maintenance
        .hash_kv(HashKvRequest::default())
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_member_raises_no_alarm_for_space_that_has_been_freed() {
    let mut cluster = RaftCluster::new(3, &["--quota-backend-bytes=2000000"]);
    cluster.start_all();
    let leader = cluster.leader(&[0, 1, 2]).await;
    let sick = (leader + 1) % 3;
    let mut client = cluster.client(leader).await;
    let value = Vec::from_iter((0..400_000).map(|_| rand::random::<u8>()));
    for _ in 0..4 {
        put(&client, "large", value.clone()).await;
    }
    let through_sick = cluster.client(sick).await;
    revision(&through_sick).await;
    let Some(_stall) = SyncFault::stall(cluster.server(sick).pid()).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    let compaction = CompactionRequest {
        revision: put(&client, "large", "").await,
        physical: true,
    };
    client.kv.compact(compaction).await.unwrap();
    revision(&through_sick).await;
    put(&through_sick, "large", value.repeat(2)).await;
}

/// Lets a member read writes from a peer that its own log never gets, and then ends all its peers.
/// `last` runs just before that. Returns `false` if the syncs cannot be stalled.
pub async fn leave_behind(
    cluster: &mut RaftCluster,
    member: usize,
    token: &str,
    last: impl AsyncFnOnce(),
) -> bool {
    let Some(stall) = SyncFault::stall(cluster.server(member).pid()).await else {
        skip(TEST, "strace is missing or cannot attach");
        return false;
    };
    let peers = [(member + 1) % 3, (member + 2) % 3];
    let mut kv = cluster.client(peers[0]).await.kv;
    let mut write = async || {
        let mut request = Request::new(put_request("missed", ""));
        request
            .metadata_mut()
            .insert("token", token.parse().unwrap());
        kv.put(request).await
    };
    // A leader sends fewer entries than these without an acknowledgement.
    for _ in 0..400 {
        retry(&mut write).await;
    }
    last().await;
    let revision = retry(&mut write)
        .await
        .into_inner()
        .header
        .unwrap()
        .revision;
    let sample = format!("etcd_debugging_mvcc_current_revision {revision}\n");
    let port = cluster.server(member).port();
    eventually("the read", async || {
        get(port, "/metrics").await.contains(&sample)
    })
    .await;
    peers.into_iter().for_each(|peer| cluster.kill(peer));
    drop(stall);
    eventually("the loss", async || {
        let page = get(port, "/metrics").await;
        page.contains("kvtool_serving_from_peer 0") && page.contains("etcd_server_has_leader 0")
    })
    .await;
    true
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lagging_survivor_gives_its_status_and_a_snapshot_that_says_so() {
    let mut cluster = start(None);
    let survivor = (cluster.leader(&[0, 1, 2]).await + 1) % 3;
    put(&cluster.client(survivor).await, "precious", "").await;
    if !leave_behind(&mut cluster, survivor, "", async || ()).await {
        return;
    }
    let port = cluster.server(survivor).port();
    for (path, code) in [
        ("/livez", 200),
        ("/health?serializable=true", 200),
        ("/readyz", 503),
    ] {
        let response = get(port, path).await;
        assert!(
            response.starts_with(&format!("HTTP/1.1 {code}")),
            "{response}"
        );
    }
    let mut maintenance = cluster.client(survivor).await.maintenance;
    let status = maintenance.status(StatusRequest {}).await.unwrap();
    assert!(status.into_inner().header.unwrap().revision < 400);
    maintenance.hash_kv(HashKvRequest::default()).await.unwrap();
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("saved.db").display().to_string();
    let endpoint = cluster.endpoint(survivor);
    let said = kvtool(&endpoint, &["snapshot", "save", &file, "-ojson"], 4);
    assert_eq!(said.matches("the snapshot is behind").count(), 2, "{said}");
    assert!(kvtool("", &["dump", "--snapshot", &file], 0).contains("precious"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lagging_survivor_admits_its_operator_after_a_change_of_the_roles() {
    let (mut cluster, survivor, users) = prepare(None, false).await;
    let add_role = async || {
        let add = users[1].signed(AuthRoleAddRequest { name: "new".into() });
        users[1].client().auth.role_add(add).await.unwrap();
    };
    if !leave_behind(&mut cluster, survivor, &users[1].token, add_role).await {
        return;
    }
    let mut maintenance = users[0].client().maintenance;
    maintenance.snapshot(SnapshotRequest {}).await.unwrap_err();
    let request = users[0].signed(SnapshotRequest {});
    maintenance.snapshot(request).await.unwrap();
}

/// The quorum needs the slow leader, so it stays the leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_keeps_forwarding_renewals_to_a_leader_that_syncs() {
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start(0);
    let mut follower = cluster.command(1);
    follower.arg("--election-timeout=30000");
    cluster.start_as(1, follower);
    let leader = cluster.leader(&[0]).await;
    let mut client = cluster.client(1).await;
    let forwarded = async |cluster: &mut RaftCluster, outcome: &str| {
        let name = format!("kvtool_forwarded_requests_total{{outcome=\"{outcome}\"}}");
        let page = get(cluster.server(1).port(), "/metrics").await;
        let sample = page.lines().find_map(|it| it.strip_prefix(&name));
        sample.unwrap().trim().parse::<u64>().unwrap()
    };
    let mut id = 0;
    while id == 0 || forwarded(&mut cluster, "answered").await == 0 {
        sleep(Duration::from_millis(100)).await;
        let granted = client
            .lease
            .lease_grant(LeaseGrantRequest { ttl: 60, id: 0 });
        id = granted.await.map_or(0, |it| it.into_inner().id);
    }
    let refused = forwarded(&mut cluster, "refused").await;
    let pid = cluster.server(leader).pid();
    let Some(_delay) = SyncFault::delay(pid, Duration::from_secs(3)).await else {
        return skip(TEST, "strace is missing or cannot attach");
    };
    let mut kv = cluster.client(leader).await.kv;
    let put = kv.put(put_request("a", ""));
    let renewal = async {
        sleep(Duration::from_secs(2)).await;
        let requests = stream::iter([LeaseKeepAliveRequest { id }]);
        let responses = client.lease.lease_keep_alive(requests).await;
        responses.unwrap().into_inner().message().await
    };
    let (_, renewed) = tokio::join!(put, renewal);
    assert_eq!(renewed.unwrap().unwrap().ttl, 60);
    assert_eq!(forwarded(&mut cluster, "refused").await, refused);
}
