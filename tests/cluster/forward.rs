//! Tests several kvtool processes on one FoundationDB cluster that forward their writes to the
//! leader, which is killed, frozen or stopped under load.
//!
//! - `KVTOOL_FORWARD_ROUNDS`: the number of faults to inject.

use crate::support;
use crate::support::client::{Client, get};
use crate::support::cluster::Cluster;
use crate::support::keyspace::put_request;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::wait::{POLL_INTERVAL, TIMEOUT};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;
use std::collections::{HashMap, HashSet};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tonic::Code;

/// Default number of faults.
const DEFAULT_ROUNDS: usize = 4;
/// Writers per server.
const WRITERS: usize = 8;

/// A fault injected into the leader.
#[derive(Debug, Clone, Copy)]
enum Fault {
    /// `kill -9`.
    Kill,
    /// Frozen until another server is the leader, then resumed.
    Freeze,
    /// `SIGTERM`.
    Stop,
}

/// Servers that share one instance.
struct Servers {
    instance: String,
    running: Vec<Option<Server>>,
    ports: Vec<u16>,
    cluster: &'static Cluster,
}

impl Servers {
    fn start(cluster: &'static Cluster, instance: &str, count: usize) -> Self {
        let mut servers = Self {
            instance: instance.to_owned(),
            running: Vec::new(),
            ports: (0..count).map(|_| free_port()).collect(),
            cluster,
        };
        for number in 0..count {
            servers.running.push(None);
            servers.start_one(number);
        }
        servers
    }

    fn start_one(&mut self, number: usize) {
        let name = format!("s{number}");
        let server = Server::spawn_on(self.cluster, &self.instance, &name, self.ports[number]);
        assert!(server.ready(), "{}", server.log());
        self.running[number] = Some(server);
    }

    fn endpoint(&self, number: usize) -> String {
        format!("http://127.0.0.1:{}", self.ports[number])
    }

    async fn client(&self, number: usize) -> Client {
        Client::connect(&self.endpoint(number))
            .await
            .expect("connects")
    }

    /// Returns the leader according to server `via`, waiting until that server is ready.
    async fn leader(&self, via: usize) -> Option<usize> {
        let mut client = self.client(via).await;
        let status = client.maintenance.status(StatusRequest {}).await.ok()?;
        let leader = status.into_inner().leader;
        let list = client.cluster.member_list(MemberListRequest::default());
        let members = list.await.ok()?.into_inner().members;
        let member = members.into_iter().find(|member| member.id == leader);
        let name = member?.name;
        name.strip_prefix('s')?.parse().ok()
    }

    /// Waits until server `via` reports a leader that satisfies `is_wanted`.
    async fn led_by(&self, via: usize, is_wanted: impl Fn(usize) -> bool) -> Option<usize> {
        let found = async {
            loop {
                match self.leader(via).await {
                    Some(leader) if is_wanted(leader) => return leader,
                    _ => tokio::time::sleep(POLL_INTERVAL).await,
                }
            }
        };
        tokio::time::timeout(TIMEOUT, found).await.ok()
    }

    /// Returns the number of forwarded writes that got a response, over all servers.
    async fn forwarded(&self) -> f64 {
        let counter = "kvtool_forwarded_requests_total{outcome=\"answered\"} ";
        let mut total = 0.0;
        for port in &self.ports {
            let page = get(*port, "/metrics").await;
            let number = page.lines().find_map(|line| line.strip_prefix(counter));
            total += number.map_or(0.0, |number| number.parse().expect("a number"));
        }
        total
    }

    fn signal(&self, number: usize, signal: &str) {
        let server = self.running[number].as_ref().expect("it runs");
        let sent = Command::new("kill")
            .args([format!("-{signal}"), server.pid().to_string()])
            .status();
        assert!(sent.is_ok_and(|status| status.success()), "kill -{signal}");
    }
}

/// The results of one writer.
#[derive(Default)]
struct Written {
    /// Each key with its revision, or `None` if the outcome is unknown.
    keys: Vec<(String, Option<i64>)>,
    longest: Duration,
}

/// Writes unique keys, each once, until `ended` is set.
async fn write(
    name: String,
    endpoint: String,
    ended: Arc<AtomicBool>,
    completed: Arc<AtomicUsize>,
) -> Written {
    let mut written = Written::default();
    let mut client = None;
    let mut number = 0;
    while !ended.load(Ordering::Relaxed) {
        let Some(connected) = &mut client else {
            client = Client::connect(&endpoint).await.ok();
            if client.is_none() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            continue;
        };
        number += 1;
        let key = format!("{name}/{number}");
        let request = put_request(key.clone(), key.clone());
        let begin = Instant::now();
        match connected.kv.put(request).await {
            Ok(response) => {
                let revision = response.into_inner().header.expect("a header").revision;
                written.keys.push((key, Some(revision)));
                written.longest = written.longest.max(begin.elapsed());
                completed.fetch_add(1, Ordering::Relaxed);
            }
            Err(status) => {
                let codes = [
                    Code::Unavailable,
                    Code::Unknown,
                    Code::Internal,
                    Code::Cancelled,
                ];
                assert!(codes.contains(&status.code()), "{status}");
                written.keys.push((key, None));
                client = None;
            }
        }
    }
    written
}

/// Replays all events so far and returns the revision of each key.
async fn events(mut client: Client) -> HashMap<String, i64> {
    let everything = RangeRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        count_only: true,
        ..RangeRequest::default()
    };
    let newest = client.kv.range(everything).await.expect("reads");
    let newest = newest.into_inner().header.expect("a header").revision;
    let create = WatchCreateRequest {
        key: vec![0].into(),
        range_end: vec![0].into(),
        start_revision: 2,
        ..WatchCreateRequest::default()
    };
    let request = WatchRequest {
        request_union: Some(RequestUnion::CreateRequest(create)),
    };
    let (requests, receiver) = tokio::sync::mpsc::channel(1);
    requests.send(request).await.expect("the receiver is alive");
    let receiver = tokio_stream::wrappers::ReceiverStream::new(receiver);
    let responses = client.watch.watch(receiver).await.expect("watches");
    let mut responses = responses.into_inner();
    let (mut found, mut last) = (HashMap::new(), 1);
    while last < newest {
        let response = tokio::time::timeout(TIMEOUT, responses.message()).await;
        let response = response
            .expect("in time")
            .expect("watches")
            .expect("goes on");
        for event in response.events {
            let kv = event.kv.expect("a key");
            assert_eq!(kv.mod_revision, last + 1, "revisions are dense");
            assert_eq!(kv.version, 1, "{kv:?} was written again");
            last = kv.mod_revision;
            let key = String::from_utf8(kv.key.into()).expect("text");
            found.insert(key, kv.mod_revision);
        }
    }
    found
}

async fn run(instance: &str, count: usize, faults: &[Fault]) {
    let Some(cluster) = Cluster::get(instance) else {
        return;
    };
    let rounds = support::env_number("KVTOOL_FORWARD_ROUNDS", DEFAULT_ROUNDS);
    let mut random = Random::new(support::seed::or(1));
    let mut servers = Servers::start(cluster, instance, count);
    let ended = Arc::new(AtomicBool::new(false));
    let completed = Arc::new(AtomicUsize::new(0));
    let mut writers = Vec::new();
    for number in 0..count * WRITERS {
        let endpoint = servers.endpoint(number % count);
        let name = format!("w{number}");
        writers.push(tokio::spawn(write(
            name,
            endpoint,
            ended.clone(),
            completed.clone(),
        )));
    }
    for round in 0..rounds {
        let enough = completed.load(Ordering::Relaxed) + random.between(200, 2000) as usize;
        let done = tokio::time::timeout(TIMEOUT, async {
            while completed.load(Ordering::Relaxed) < enough {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        });
        done.await.expect("the writers go on");
        let via = random.below(count as u64) as usize;
        let leader = servers.led_by(via, |_| true).await;
        let leader = leader.expect("a leader is elected");
        let fault = random.pick(faults);
        match fault {
            Fault::Kill => servers.running[leader].as_mut().expect("it runs").kill(),
            Fault::Stop => {
                let status = servers.running[leader]
                    .as_mut()
                    .expect("it runs")
                    .terminate();
                assert!(status.success(), "{status}");
            }
            Fault::Freeze => {
                servers.signal(leader, "STOP");
                let other = (leader + 1) % count;
                let noticed = servers.led_by(other, |found| found != leader).await;
                servers.signal(leader, "CONT");
                noticed.expect("another server becomes the leader");
            }
        }
        support::note(instance, &format!("round {round}: {fault:?} of s{leader}"));
        if !matches!(fault, Fault::Freeze) {
            servers.start_one(leader);
        }
    }
    let before = servers.forwarded().await;
    let resumed = tokio::time::timeout(TIMEOUT, async {
        while servers.forwarded().await <= before {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    });
    resumed.await.expect("writes are forwarded to the leader");
    ended.store(true, Ordering::Relaxed);
    let mut written = Vec::new();
    let mut longest = Duration::ZERO;
    for writer in writers {
        let result = writer.await.expect("writers do not panic");
        longest = longest.max(result.longest);
        written.extend(result.keys);
    }
    let unknown = written
        .iter()
        .filter(|(_, result)| result.is_none())
        .count();
    let via = HashSet::<_>::from_iter(written.iter().map(|(key, _)| key.clone()));
    for number in 0..count {
        let found = events(servers.client(number).await).await;
        for (key, result) in &written {
            if let Some(result) = result {
                assert_eq!(found.get(key), Some(result), "{key}");
            }
        }
        assert!(found.keys().all(|key| via.contains(key)));
    }
    let total = written.len();
    support::note(
        instance,
        &format!("{total} writes, {unknown} without an outcome, the longest took {longest:?}"),
    );
    assert!(unknown < total / 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_servers_survive_a_killed_leader() {
    run("forward two", 2, &[Fault::Kill]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_servers_survive_a_killed_frozen_or_stopped_leader() {
    run(
        "forward three",
        3,
        &[Fault::Kill, Fault::Freeze, Fault::Stop],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_servers_are_members() {
    let Some(cluster) = Cluster::get("forward members") else {
        return;
    };
    let mut servers = Servers::start(cluster, "forward members", 3);
    // A server listens before it has opened the instance, but responds only afterwards.
    for number in 0..3 {
        let leader = servers.led_by(number, |_| true).await;
        leader.expect("a leader is elected");
    }
    for number in 0..3 {
        let mut client = servers.client(number).await;
        let list = client.cluster.member_list(MemberListRequest::default());
        let mut members = list.await.expect("lists").into_inner().members;
        members.sort_by(|one, other| one.name.cmp(&other.name));
        assert_eq!(members.len(), 3);
        for (number, member) in members.iter().enumerate() {
            assert_eq!(member.name, format!("s{number}"));
            assert_eq!(member.client_ur_ls, [servers.endpoint(number)]);
        }
    }
    let status = servers.running[2].as_mut().expect("it runs").terminate();
    assert!(status.success());
    let mut client = servers.client(0).await;
    let list = client.cluster.member_list(MemberListRequest::default());
    assert_eq!(list.await.expect("lists").into_inner().members.len(), 2);
    servers.running[0].as_mut().expect("it runs").kill();
    let mut client = servers.client(1).await;
    let list = client.cluster.member_list(MemberListRequest::default());
    // A killed server stays listed, because it may come back.
    assert_eq!(list.await.expect("lists").into_inner().members.len(), 2);
}
