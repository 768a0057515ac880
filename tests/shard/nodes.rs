//! Shard nodes and the gRPC data plane.

use super::{Plane, call};
use crate::support;
use crate::support::long;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::server::{Program, Server};
use crate::support::wait::eventually;
use bytes::Bytes;
use kvtool::client::sharded::{ShardClient, bad_node, default_args};
use kvtool::pb::etcdserverpb::RangeRequest;
use kvtool::pb::kvtool::data::v1::data_client::DataClient;
use kvtool::pb::kvtool::data::v1::*;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status};

const KEYS: [&str; 4] = ["a", "k", "n", "z"];

/// Returns a client that neither routes nor retries.
pub(super) fn stub(url: &str) -> DataClient<Channel> {
    let endpoint = Endpoint::from_shared(url.to_owned()).unwrap();
    DataClient::new(endpoint.timeout(Duration::from_secs(30)).connect_lazy())
}

pub(super) fn pair(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Pair {
    Pair {
        key: key.into(),
        value: value.into(),
    }
}

pub(super) async fn scan(client: &ShardClient, request: ScanRequest) -> Vec<Pair> {
    let (mut scan, mut pairs) = (client.scan(request), Vec::new());
    while let Some(page) = scan.page().await.unwrap() {
        pairs.extend(page);
    }
    pairs
}

/// Waits until the configuration lists `count` URLs for a group, and no change is in progress.
pub(super) async fn registered(plane: &Plane, group: &str, count: usize) {
    eventually("the nodes", async || {
        let known = plane.changed(&["list"]);
        let urls = known["groups"][group].as_array().map_or(0, Vec::len);
        urls == count && known["change"].is_null()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_serve_their_own_keys_and_name_the_owner_of_others() {
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, &directory.path().join("master"), &[]);
    let plane = Plane(master.endpoint());
    let node = |group: &str| {
        let flags = ["--shard-group", group, "--shard-master", plane.0.as_str()];
        Server::start(&Program::Kvtool, &directory.path().join(group), &flags)
    };
    let a = node("a");
    registered(&plane, "a", 1).await;
    let b = node("b");
    registered(&plane, "b", 1).await;
    let mut args = default_args(vec![b.endpoint()]);
    args.command_timeout = Duration::from_secs(60);
    let client = ShardClient::with_args(args, None).unwrap();
    assert_eq!(client.get("missing").await.unwrap(), None);
    client.remove("missing").await.unwrap();
    client.append("z", "new").await.unwrap();

    // The batch has exactly 1 MiB. With 80,000 keys, its transaction exceeds etcd's default limit.
    let is_large = long() && crate::support::is_idle("a batch of 80,000 keys");
    let count: usize = if is_large { 80_000 } else { 3000 };
    let mut batch = Vec::from_iter((0..count).map(|it| pair(format!("{it:05x}"), "")));
    batch.push(pair("big", vec![7_u8; (1 << 20) - 5 * count - 3]));
    client.upsert(batch.clone()).await.unwrap();
    batch.push(pair("!", ""));
    let oversized = client.upsert(batch).await.unwrap_err();
    assert_eq!(oversized.code(), Code::InvalidArgument);
    assert!(oversized.message().contains("1 MiB"), "{oversized}");
    let too_long = client.append("big", vec![7_u8; 1 << 20]).await.unwrap_err();
    assert_eq!(too_long.code(), Code::ResourceExhausted);

    let id = plane.changed(&["split", "m"])["partitions"][1]["id"].as_u64();
    let id = id.unwrap();
    let after = Position {
        partition: id,
        ..Position::default()
    };
    let mut changes = client.changes(after);
    assert_eq!(changes.message().await.unwrap().unwrap().changes, []);
    client.append("z", "er").await.unwrap();
    let moved = plane.changed(&["move", &id.to_string(), "b"]);
    let get = GetRequest {
        key: "z".into(),
        stale: false,
    };
    let refused = stub(&a.endpoint()).get(get.clone()).await.unwrap_err();
    assert!(refused.message().starts_with("BadNode"), "{refused}");
    let bad = bad_node(&refused).unwrap();
    assert_eq!(bad.configuration, moved["number"].as_u64().unwrap());
    assert_eq!(bad.owner.unwrap().urls, [b.endpoint()]);
    let found = stub(&b.endpoint()).get(get).await.unwrap().into_inner();
    assert_eq!(found.value, "newer");
    assert_eq!(call(&a, "GET", "/v1/kv/z", "").await.0, 421);
    assert_eq!(call(&b, "PUT", "/v1/kv/z", "last").await.0, 204);
    let apart = client.upsert(vec![pair("c", ""), pair("x", "")]).await;
    assert_eq!(apart.unwrap_err().code(), Code::InvalidArgument);

    let mut values = Vec::new();
    while values.len() < 2 {
        let response = changes.message().await.unwrap().unwrap();
        values.extend(response.changes.into_iter().map(|it| it.value));
        if let Some(next) = response.next.first() {
            assert_eq!(next.group.as_ref().unwrap().name, "b");
            changes = client.changes(next.position.unwrap());
        }
    }
    assert_eq!(values, ["newer", "last"]);

    let all = scan(&client, ScanRequest::default()).await;
    assert_eq!(
        (all.len(), &all[count + 1]),
        (count + 2, &pair("z", "last"))
    );
    let some = ScanRequest {
        prefix: "0001".into(),
        start: "00012".into(),
        limit: 2,
        ..ScanRequest::default()
    };
    let expected = [pair("00012", ""), pair("00013", "")];
    assert_eq!(scan(&client, some).await, expected);

    // The old copy and the markers are deleted without an operator.
    client.close().await;
    let etcd = crate::support::client::Client::connect(&a.endpoint()).await;
    let etcd = etcd.unwrap();
    let keys = async |key: &'static str, range_end: &'static str| {
        let request = RangeRequest {
            key: key.into(),
            range_end: range_end.into(),
            ..RangeRequest::default()
        };
        let mut kv = etcd.kv.clone();
        kv.range(request).await.unwrap().into_inner().count
    };
    assert_eq!(keys("kvtool/shard/s/", "kvtool/shard/s0").await, 1);
    eventually("the cleanup", async || {
        keys("kvtool/shard/d/z", "").await == 0
    })
    .await;

    let url = a.endpoint();
    for (workload, target) in [("put", "shard-numbered"), ("get", "shard")] {
        let args = [
            "bench",
            workload,
            "--target",
            target,
            "--endpoints",
            url.as_str(),
        ];
        let load = [
            "--prefill",
            "--key-space=20",
            "--total=20",
            "--clients=2",
            "-ojson",
        ];
        let args = [&args[..], &load[..]].concat();
        let (done, output) = crate::recovery::snapshots::run(support::KVTOOL, &args);
        assert!(done && output.contains("\"error_count\": 0"), "{output}");
    }
    assert_eq!(
        keys("kvtool/shard/d/bench/0", "kvtool/shard/d/bench0").await,
        20
    );

    // Without --prefill, a comparison writes only the keys of its requests.
    let args = format!(
        "bench put --target shard --compare noop --rounds 1 --total 1 --clients 1 --key-space 20 \
         --prefix first/ --endpoints {url}"
    );
    let args = Vec::from_iter(args.split_whitespace());
    let (done, output) = crate::recovery::snapshots::run(support::KVTOOL, &args);
    assert!(done, "{output}");
    assert_eq!(
        keys("kvtool/shard/d/first/0", "kvtool/shard/d/first0").await,
        1
    );
}

/// One finished call: a read of the whole value, or an append of one word.
struct Call {
    key: &'static str,
    text: String,
    is_append: bool,
    started: Instant,
    ended: Instant,
}

/// What the clients of the fault test share.
struct Load {
    urls: Vec<String>,
    calls: AtomicUsize,
    is_over: AtomicBool,
}

impl Load {
    /// Sends a call to random servers until one succeeds, as the simplest application would.
    async fn persist<T>(
        &self,
        random: &mut Random,
        send: impl AsyncFn(DataClient<Channel>) -> Result<tonic::Response<T>, Status>,
    ) -> T {
        let deadline = Instant::now() + Duration::from_secs(120);
        loop {
            let url = &self.urls[random.below(self.urls.len() as u64) as usize];
            // Some attempts are abandoned while the server still works on them.
            let patience = Duration::from_millis(random.pick(&[5, 5000, 5000]));
            match tokio::time::timeout(patience, send(stub(url))).await {
                Ok(Ok(response)) => return response.into_inner(),
                failed => assert!(Instant::now() < deadline, "{:?}", failed.map(Result::err)),
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Reads and appends. Even clients use the library, and odd ones retry by themselves.
    async fn run(&self, index: u64, seed: u64) -> Vec<Call> {
        let mut random = Random::new(seed + index);
        let library = ShardClient::new(self.urls[1..].to_vec()).unwrap();
        let register = async |mut it: DataClient<Channel>| it.register(RegisterRequest {}).await;
        let client = self.persist(&mut random, register).await.client;
        let mut calls = Vec::new();
        while !self.is_over.load(Ordering::Relaxed) {
            let (key, is_append) = (random.pick(&KEYS), !random.one_in(3));
            let (number, started) = (calls.len() as u64 + 1, Instant::now());
            let word = format!("{index}.{number} ");
            let value = match (index % 2, is_append) {
                (0, true) => {
                    library.append(key, word.clone()).await.unwrap();
                    Bytes::from(word)
                }
                (0, false) => library.get(key).await.unwrap().unwrap_or_default(),
                (_, true) => {
                    let request = AppendRequest {
                        key: key.into(),
                        value: word.into(),
                        id: Some(RequestId {
                            client: client.clone(),
                            number,
                            acknowledged: number - 1,
                        }),
                    };
                    let send = async |mut it: DataClient<Channel>| it.append(request.clone()).await;
                    self.persist(&mut random, &send).await;
                    if random.one_in(4) {
                        assert!(self.persist(&mut random, &send).await.duplicate);
                    }
                    request.value.clone()
                }
                (_, false) => {
                    let send = async |mut it: DataClient<Channel>| {
                        let (key, stale) = (key.into(), false);
                        it.get(GetRequest { key, stale }).await
                    };
                    self.persist(&mut random, send).await.value
                }
            };
            calls.push(Call {
                key,
                text: String::from_utf8(value.to_vec()).unwrap(),
                is_append,
                started,
                ended: Instant::now(),
            });
            self.calls.fetch_add(1, Ordering::Relaxed);
            tokio::time::sleep(Duration::from_millis(40)).await;
        }
        calls
    }

    /// Waits until the clients have made some progress.
    async fn progress(&self) {
        let wanted = self.calls.load(Ordering::Relaxed) + 10;
        eventually("more calls", async || {
            self.calls.load(Ordering::Relaxed) >= wanted
        })
        .await;
    }
}

/// Checks that the calls on one key are linearizable and that each append was applied once. The
/// final value gives the order of the appends, and each read must be one of its prefixes.
fn check(calls: &[&Call], value: &str) {
    let words: Vec<_> = value.split_inclusive(' ').collect();
    assert_eq!(words.len(), calls.iter().filter(|it| it.is_append).count());
    let position = |call: &Call| match call.is_append {
        true => {
            1 + words
                .iter()
                .position(|word| *word == call.text)
                .expect("an append is lost")
        }
        false => {
            assert!(value.starts_with(&call.text), "read {:?}", call.text);
            call.text.matches(' ').count()
        }
    };
    let positions: Vec<_> = calls.iter().map(|&call| (call, position(call))).collect();
    for (earlier, before) in &positions {
        for (later, after) in positions.iter().filter(|it| earlier.ended < it.0.started) {
            let least = *before + usize::from(later.is_append);
            assert!(
                *after >= least,
                "{:?} came after {:?}",
                later.text,
                earlier.text
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn appends_apply_once_and_in_order_under_kills_and_moves() {
    let seed = crate::support::seed::or(1);
    println!("KVTOOL_TEST_SEED={seed}");
    let directory = tempfile::tempdir().unwrap();
    let master = Server::start(&Program::Kvtool, directory.path(), &[]);
    let plane = Plane(master.endpoint());
    let mut groups = Vec::new();
    for (name, size) in [("a", 3_usize), ("b", if long() { 3 } else { 1 })] {
        let flags = ["--shard-group", name, "--shard-master", plane.0.as_str()];
        let mut group = RaftCluster::new(size, &flags);
        group.start_all();
        registered(&plane, name, size).await;
        groups.push(group);
    }
    let gateway = plane.serve();
    let mut urls = vec![gateway.endpoint()];
    for group in &groups {
        urls.extend((0..group.len()).map(|number| group.endpoint(number)));
    }
    let load = Load {
        urls,
        calls: AtomicUsize::new(0),
        is_over: AtomicBool::new(false),
    };
    let change = |args: &[&str]| {
        let args: Vec<String> = args.iter().map(|it| (*it).to_owned()).collect();
        let plane = Plane(plane.0.clone());
        tokio::task::spawn_blocking(move || {
            let args = Vec::from_iter(args.iter().map(String::as_str));
            // A change fails at once if it starts during an election.
            let succeeds = (0..20).any(|_| plane.run(&args).0);
            assert!(succeeds, "{args:?}: {}", plane.run(&args).1);
        })
    };
    let faults = async {
        change(&["split", "m"]).await.unwrap();
        let rounds: usize = if long() { 12 } else { 2 };
        for round in 0..rounds {
            load.progress().await;
            let group = &mut groups[round / 2 % 2];
            let leader = group.leader(&Vec::from_iter(0..group.len())).await;
            let moving = change(&["move", "1", ["b", "a"][round % 2]]);
            tokio::time::sleep(Duration::from_millis((seed + 37 * round as u64) % 300)).await;
            group.kill(leader);
            moving.await.unwrap();
            load.progress().await;
            group.start(leader);
        }
        change(&["merge", "1"]).await.unwrap();
        load.progress().await;
        load.is_over.store(true, Ordering::Relaxed);
    };
    let clients = futures_util::future::join_all((0..4).map(|index| load.run(index, seed)));
    let ((), calls) = tokio::join!(faults, clients);
    let client = ShardClient::new([gateway.endpoint()]).unwrap();
    for key in KEYS {
        let value = client.get(key).await.unwrap().unwrap_or_default();
        let calls: Vec<_> = calls.iter().flatten().filter(|it| it.key == key).collect();
        check(&calls, str::from_utf8(&value).unwrap());
    }

    // A member without a quorum still serves stale reads.
    let get = GetRequest {
        key: "k".into(),
        stale: true,
    };
    let expected = client.get("k").await.unwrap().unwrap_or_default();
    let survivor = stub(&groups[0].endpoint(0));
    let is_current = async || {
        let found = survivor.clone().get(get.clone()).await;
        found.is_ok_and(|found| found.into_inner().value == expected)
    };
    eventually("the current configuration", &is_current).await;
    groups[0].kill(1);
    groups[0].kill(2);
    assert!(is_current().await);
}
