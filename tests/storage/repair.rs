//! Corrupts the state of one member after another, under load. Each member must repair itself, no
//! response may be wrong, and no write on another member may fail.

use crate::support::client::{Client, get};
use crate::support::keyspace::put_request;
use crate::support::raft_cluster::RaftCluster;
use crate::support::random::Random;
use crate::support::wait::TIMEOUT;
use crate::support::{self, env_number, long};
use bytes::Bytes;
use kvtool::pb::etcdserverpb::{PutRequest, RangeRequest};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const KEYS: u64 = 40;

type Model = BTreeMap<Bytes, Bytes>;

fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).expect("lists");
    let mut paths = Vec::from_iter(entries.map(|entry| entry.expect("lists").path()));
    paths.sort();
    let below = |path: PathBuf| {
        if path.is_dir() {
            files(&path)
        } else {
            vec![path]
        }
    };
    paths.into_iter().flat_map(below).collect()
}

/// Corrupts a file that the state needs. The first two rounds leave a state that opens, and one that
/// does not. Returns what it did.
fn corrupt(data: &Path, round: usize, random: &mut Random) -> String {
    let mut files = files(data);
    files.retain(|path| match round {
        0 => path.parent().is_some_and(|it| it.ends_with("blobs")),
        _ => !path.ends_with("reach"),
    });
    let path = &files[random.below(files.len() as u64) as usize];
    let mut bytes = fs::read(path).expect("reads");
    let (kind, at) = match round {
        0 => (0, 100),
        1 => (3, 0),
        _ => (random.below(4), random.below(bytes.len() as u64) as usize),
    };
    match kind {
        0 => bytes[at] ^= 1 << random.below(8),
        1 => bytes.chunks_mut(512).nth(at / 512).expect("inside").fill(0),
        _ => bytes.truncate(at),
    }
    match kind {
        3 => fs::remove_file(path).expect("removes"),
        _ => fs::write(path, bytes).expect("writes"),
    }
    format!(
        "round {round}: corruption {kind} at {at} of {}",
        path.display()
    )
}

/// Writes one of the keys, with a value that is a blob in about half of the cases.
async fn write(client: &mut Client, model: &mut Model, random: &mut Random, case: &str) {
    let key = Bytes::from(format!("key/{}", random.below(KEYS)));
    let value = Bytes::from_iter((0..random.below(2500)).map(|_| random.next() as u8));
    model.insert(key.clone(), value.clone());
    let put = PutRequest {
        key,
        value,
        ..PutRequest::default()
    };
    client.kv.put(put).await.expect(case);
}

/// Returns all keys, unless the member fails to read them in time.
async fn read_all(endpoint: &str) -> Option<Model> {
    let all = RangeRequest {
        key: "key/".into(),
        range_end: "key0".into(),
        ..RangeRequest::default()
    };
    let read = async {
        Client::connect(endpoint)
            .await
            .ok()?
            .kv
            .range(all)
            .await
            .ok()
    };
    let response = tokio::time::timeout(Duration::from_secs(1), read)
        .await
        .ok()??;
    Some(
        response
            .into_inner()
            .kvs
            .into_iter()
            .map(|kv| (kv.key, kv.value))
            .collect(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_repair_themselves_under_load() {
    let rounds = env_number("KVTOOL_REPAIR_ROUNDS", if long() { 50 } else { 3 });
    let mut random = Random::new(crate::support::seed::or(1));
    let mut cluster = RaftCluster::new(3, &[]);
    cluster.start_all();
    let (mut model, mut client) = (Model::new(), cluster.client(0).await);
    for _ in 0..KEYS {
        write(&mut client, &mut model, &mut random, "the first writes").await;
    }
    for round in 0..rounds {
        let victim = random.below(3) as usize;
        let others = [(victim + 1) % 3, (victim + 2) % 3];
        let endpoint = cluster.endpoint(victim);
        while read_all(&endpoint).await.is_none() {}
        assert!(cluster.server(victim).terminate().success());
        let case = corrupt(&cluster.directory(victim).join("data"), round, &mut random);
        cluster.leader(&others).await;
        let (mut one, mut other) = (
            cluster.client(others[0]).await,
            cluster.client(others[1]).await,
        );
        cluster.start(victim);
        let load = async {
            for number in 0_u64..=u64::MAX {
                let put = put_request(format!("load/{}", number % 100), "");
                other.kv.put(put).await.expect(&case);
            }
        };
        let port = cluster.server(victim).port();
        let (deadline, mut values) = (Instant::now() + TIMEOUT, Random::new(random.next()));
        let repaired = async {
            loop {
                assert!(Instant::now() < deadline, "{case}: no repair");
                write(&mut one, &mut model, &mut values, &case).await;
                if let Some(found) = read_all(&endpoint).await {
                    assert!(found == model, "{case}: wrong data");
                    let metrics = get(port, "/metrics").await;
                    if metrics.contains("\nkvtool_data_corrupt 0") {
                        return metrics;
                    }
                }
            }
        };
        let metrics = tokio::select! {
            metrics = repaired => metrics,
            () = load => unreachable!("the load never ends"),
        };
        // A random change may leave a file as it was, or hit one that is no longer needed.
        if round < 2 {
            assert!(metrics.contains("\nkvtool_repairs_total 1"), "{case}");
        }
    }
    let output = support::kvtool()
        .args(["check", "--endpoints", &cluster.endpoint(0)])
        .output();
    let output = output.expect("kvtool runs");
    assert!(output.status.success(), "{output:?}");
}
