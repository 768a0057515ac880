//! Cuts the power of a server and its disk under load, and checks that no acknowledged write is
//! lost. Unlike `kill -9`, this loses all that was written but not synced.
//!
//! - `KVTOOL_POWER_ROUNDS`: how often each test cuts the power.
//! - `KVTOOL_TEST_SEED`: the random seed. It reproduces the requests but not their timing.

use crate::support::client::Client;
use crate::support::image::Image;
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::server::{Server, free_port};
use crate::support::sync_fault::SyncFault;
use crate::support::wait::TIMEOUT;
use crate::support::{self, env_number, long, note, skip};
use bytes::Bytes;
use kvtool::pb::etcdserverpb::{CompactionRequest, DefragmentRequest, RangeRequest};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const KEYS: u64 = 96;
/// Value sizes: inline, one blob and a blob in chunks. Together the keys hold about 7 MB.
const VALUE_BYTES: [usize; 3] = [100, 5_000, 200_000];

/// What the server is doing when the power fails.
#[derive(Debug, Clone, Copy)]
enum Moment {
    /// It serves writes.
    Writes,
    /// It has just created a table, by flushing a full memtable or by merging tables.
    Flush,
    /// It frees the space of a compaction.
    Reclaim,
    /// It runs a defragmentation.
    Defragmentation,
}

const MOMENTS: [Moment; 4] = [
    Moment::Writes,
    Moment::Flush,
    Moment::Reclaim,
    Moment::Defragmentation,
];

/// The writes of one client, which are numbered. The number determines the key and the value.
#[derive(Default)]
struct Writes {
    count: u64,
    /// The last acknowledged write of each key.
    acknowledged: BTreeMap<Bytes, u64>,
    /// The writes that have had no response.
    unknown: BTreeSet<u64>,
    revision: i64,
}

fn key(number: u64) -> Bytes {
    format!("key/{:02}", number % KEYS).into()
}

fn value(number: u64) -> Bytes {
    let mut random = Random::new(number);
    let words = std::iter::once(number).chain(std::iter::repeat_with(|| random.next()));
    let words = words.take(VALUE_BYTES[number as usize % VALUE_BYTES.len()] / 8);
    Vec::from_iter(words.map(u64::to_be_bytes)).concat().into()
}

impl Writes {
    /// Sends the next write. Returns whether it was acknowledged.
    async fn write(&mut self, client: &mut Client) -> bool {
        self.count += 1;
        let number = self.count;
        self.unknown.insert(number);
        let put = put_request(key(number), value(number));
        let Ok(response) = client.kv.put(put).await else {
            return false;
        };
        self.unknown.remove(&number);
        self.acknowledged.insert(key(number), number);
        self.revision = response.into_inner().header.expect("a header").revision;
        true
    }

    /// Writes until the power of the `hosts` has been cut at `moment`. Each of them is a disk and
    /// the process ID of its server.
    async fn run(
        &mut self,
        client: &mut Client,
        hosts: &[(&Image, u32)],
        moment: Moment,
        seed: u64,
    ) {
        let mut random = Random::new(seed);
        let data = hosts[0].0.data();
        let deadline = Instant::now() + TIMEOUT;
        // A reclaim needs enough dead values to start.
        let is_reclaim = matches!(moment, Moment::Reclaim);
        let enough = self.count + random.below(KEYS) + if is_reclaim { 3 * KEYS } else { 1 };
        while !self.write(client).await || self.count < enough {
            assert!(Instant::now() < deadline, "the writes fail");
        }
        let (mut other, revision, before) = (client.kv.clone(), self.revision, tables(&data));
        let mut maintenance = client.maintenance.clone();
        let cut = async {
            match moment {
                Moment::Writes | Moment::Flush => {}
                Moment::Reclaim => {
                    let physical = false;
                    let _ = other
                        .compact(CompactionRequest { revision, physical })
                        .await;
                }
                Moment::Defragmentation => {
                    tokio::spawn(async move { maintenance.defragment(DefragmentRequest {}).await });
                }
            }
            while !matches!(moment, Moment::Writes) && tables(&data).is_subset(&before) {
                sleep(Duration::from_millis(2)).await;
            }
            // Short delays are as likely as long ones, whose order of magnitude is larger.
            let magnitude = 1 << random.below(10);
            sleep(Duration::from_millis(random.below(magnitude))).await;
            hosts.iter().for_each(|(image, pid)| image.cut_power(*pid));
            // The last acknowledgement may still be on its way.
            sleep(Duration::from_millis(100)).await;
        };
        let load = async {
            loop {
                if !self.write(client).await {
                    sleep(Duration::from_millis(20)).await;
                }
            }
        };
        tokio::select! {
            cut = timeout(TIMEOUT, cut) => cut.expect("the server writes a table"),
            () = load => unreachable!("the load never ends"),
        }
    }

    /// Returns the keys that a server has lost or changed.
    async fn lost(&self, client: &mut Client) -> Vec<Bytes> {
        let deadline = Instant::now() + TIMEOUT;
        let mut lost = Vec::new();
        for (key, acknowledged) in &self.acknowledged {
            let request = RangeRequest {
                key: key.clone(),
                ..RangeRequest::default()
            };
            let response = loop {
                match client.kv.range(request.clone()).await {
                    Ok(response) => break response.into_inner(),
                    Err(status) => assert!(Instant::now() < deadline, "{status}"),
                }
                sleep(Duration::from_millis(100)).await;
            };
            let found = response.kvs.first().map(|kv| &kv.value);
            let number = found.and_then(|value| value.first_chunk().copied());
            let number = number.map_or(0, u64::from_be_bytes);
            let is_allowed = number == *acknowledged || self.unknown.contains(&number);
            let is_current = response.header.expect("a header").revision >= self.revision;
            if !(is_allowed && is_current && found == Some(&value(number))) {
                lost.push(key.clone());
            }
        }
        lost
    }
}

/// Returns the names of the tables of the main tree.
fn tables(data: &Path) -> BTreeSet<std::ffi::OsString> {
    let entries = fs::read_dir(data.join("data/tables"))
        .into_iter()
        .flatten()
        .flatten();
    entries.map(|entry| entry.file_name()).collect()
}

/// The images can take several GB together, which is too much for a tmpfs.
fn need_disk() {
    crate::support::needs("disk");
}

/// Returns the seed and the number of rounds, or `None` if long tests are off.
fn plan(test: &str) -> Option<(u64, usize)> {
    need_disk();
    if !long() {
        skip(test, "set KVTOOL_TEST_LONG=1");
        return None;
    }
    let seed = crate::support::seed::or(1);
    let rounds = env_number("KVTOOL_POWER_ROUNDS", 12);
    note(test, &format!("seed {seed}, {rounds} rounds"));
    Some((seed, rounds))
}

async fn connect(server: &Server) -> Client {
    Client::connect(&server.endpoint()).await.expect("connects")
}

async fn single_server(test: &str, store: &str) {
    let Some(((seed, rounds), image)) = plan(test).and_then(|it| Some((it, Image::new(test)?)))
    else {
        return;
    };
    let (mut random, mut writes, port) = (Random::new(seed), Writes::default(), free_port());
    for round in 0..=rounds {
        let mut command = support::kvtool();
        command.args(["serve", "--store", store, "--data-dir"]);
        command.arg(image.data()).arg("--listen-client-urls");
        command.arg(format!("http://127.0.0.1:{port}"));
        let mut server = Server::launch(command, ([127, 0, 0, 1], port).into());
        let mut client = connect(&server).await;
        let lost = writes.lost(&mut client).await;
        assert!(lost.is_empty(), "after {round} rounds: {lost:?}");
        assert!(!server.log().contains("corrupt"), "after {round} rounds");
        if round < rounds {
            let moment = MOMENTS[round % MOMENTS.len()];
            writes
                .run(
                    &mut client,
                    &[(&image, server.pid())],
                    moment,
                    random.next(),
                )
                .await;
            server.kill();
            image.restore_power();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_member_loses_nothing() {
    single_server("power loss of one member", "raft").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn local_store_loses_nothing() {
    single_server("power loss of the local store", "local").await;
}

/// Removes the table list of a member, and cuts its power while it repairs itself.
async fn interrupt_repair(cluster: &mut RaftCluster, number: usize, image: &Image, delay: u64) {
    cluster.server(number).terminate();
    fs::remove_file(image.data().join("data/current")).expect("removes");
    let directory = fs::File::open(image.data().join("data")).expect("opens");
    directory.sync_all().expect("syncs");
    drop(directory);
    let server = Server::run(cluster.command(number), ([127, 0, 0, 1], 0).into());
    let deadline = Instant::now() + TIMEOUT;
    // The snapshot arrives in this directory.
    while !image.data().join("data.stage").exists() && !server.log().contains("repaired the state")
    {
        assert!(Instant::now() < deadline, "no repair has begun");
        sleep(Duration::from_millis(1)).await;
    }
    sleep(Duration::from_millis(delay)).await;
    image.cut_power(server.pid());
    drop(server);
    image.restore_power();
    cluster.start(number);
}

/// Starts a cluster in which each member has an image.
fn three_members(test: &str) -> Option<(Vec<Image>, RaftCluster)> {
    let images: Vec<_> = (0..3).map(|_| Image::new(test)).collect::<Option<_>>()?;
    let mut cluster = RaftCluster::new(3, &[]);
    for (number, image) in images.iter().enumerate() {
        cluster.move_to(number, image.data());
    }
    cluster.start_all();
    Some((images, cluster))
}

/// The rounds alternate between all members and one, which may be the leader.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_lose_nothing() {
    const TEST: &str = "power loss of three members";
    let Some((seed, rounds)) = plan(TEST) else {
        return;
    };
    let Some((images, mut cluster)) = three_members(TEST) else {
        return;
    };
    let (mut random, mut writes) = (Random::new(seed), Writes::default());
    for round in 0..rounds {
        let first = random.below(3) as usize;
        let count = if (round + round / MOMENTS.len()).is_multiple_of(2) {
            3
        } else {
            1
        };
        let victims = Vec::from_iter((first..first + count).map(|number| number % 3));
        let host = |number: &usize| (&images[*number], cluster.server(*number).pid());
        let hosts = Vec::from_iter(victims.iter().map(host));
        let mut client = cluster.client(first).await;
        let moment = MOMENTS[round % MOMENTS.len()];
        writes.run(&mut client, &hosts, moment, random.next()).await;
        for &number in &victims {
            cluster.kill(number);
            images[number].restore_power();
        }
        victims.iter().for_each(|number| cluster.start(*number));
        for number in 0..3 {
            let lost = writes.lost(&mut cluster.client(number).await).await;
            assert!(lost.is_empty(), "round {round}, member {number}: {lost:?}");
        }
        // A repair must not hide what a power loss has done.
        for &number in &victims {
            assert!(
                !cluster.server(number).log().contains("corrupt"),
                "round {round}"
            );
        }
        if round % 2 == 1 {
            let magnitude = 1 << random.below(10);
            interrupt_repair(&mut cluster, first, &images[first], random.below(magnitude)).await;
            let lost = writes.lost(&mut cluster.client(first).await).await;
            assert!(lost.is_empty(), "round {round}, after a repair: {lost:?}");
        }
    }
}

/// All members lose their power while one has a stalled disk and serves the client. That member and
/// any one other must then have all writes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_members_lose_nothing_during_a_stall() {
    const TEST: &str = "power loss during a stall";
    let Some((seed, rounds)) = plan(TEST) else {
        return;
    };
    let Some((images, mut cluster)) = three_members(TEST) else {
        return;
    };
    let (mut random, mut writes) = (Random::new(seed), Writes::default());
    for round in 0..rounds {
        let stalled = (cluster.leader(&[0, 1, 2]).await + round % 2) % 3;
        let mut client = cluster.client(stalled).await;
        let ready = async { while !writes.write(&mut client).await {} };
        timeout(TIMEOUT, ready).await.unwrap();
        let hosts = [0, 1, 2].map(|number| (&images[number], cluster.server(number).pid()));
        let Some(stall) = SyncFault::stall(hosts[stalled].1).await else {
            return skip(TEST, "strace is missing or cannot attach");
        };
        writes
            .run(&mut client, &hosts, Moment::Writes, random.next())
            .await;
        drop(stall);
        let absent = (stalled + 1 + random.below(2) as usize) % 3;
        for (number, image) in images.iter().enumerate() {
            cluster.kill(number);
            image.restore_power();
        }
        (0..3)
            .filter(|it| *it != absent)
            .for_each(|it| cluster.start(it));
        let lost = writes.lost(&mut cluster.client(stalled).await).await;
        assert!(lost.is_empty(), "round {round}: {lost:?}");
        cluster.start(absent);
    }
}

/// Shows that the method loses what is not synced, and nothing else.
#[test]
fn only_synced_writes_survive() {
    need_disk();
    let Some(image) = Image::new("power loss of a file") else {
        return;
    };
    let mut server = Command::new("sleep").arg("600").spawn().unwrap();
    let mut file = fs::File::create(image.data()).unwrap();
    file.write_all(b"synced").unwrap();
    file.sync_all().unwrap();
    file.write_all(b", and not synced").unwrap();
    image.cut_power(server.id());
    server.wait().unwrap();
    drop(file);
    image.restore_power();
    assert_eq!(fs::read_to_string(image.data()).unwrap(), "synced");
}
