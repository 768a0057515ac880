//! Switches a control plane from etcd to kvtool while clients write, watch and hold a lock.

use super::apiserver::{self, Apiserver};
use super::{MAPS, map};
use crate::recovery::standby::site::{Fault, Site, Victim, connect, faults};
use crate::recovery::standby::{grant, put};
use crate::support::client::Client;
use crate::support::keyspace::everything;
use crate::support::wait::TIMEOUT;
use crate::support::{note, repeat_on, skip};
use kvtool::pb::etcdserverpb::LeaseKeepAliveRequest;
use kvtool::pb::v3lockpb::lock_client::LockClient;
use kvtool::pb::v3lockpb::{LockRequest, UnlockRequest};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const TEST: &str = "Kubernetes across a switch";
const WRITERS: usize = 4;
const PAUSE: Duration = Duration::from_millis(20);
const LOCK_TTL_SECONDS: i64 = 10;

/// What one client of the API server has seen.
#[derive(Default)]
struct Written {
    versions: Vec<i64>,
    failures: Vec<String>,
    longest: Duration,
}

fn version(object: &Value) -> i64 {
    object["metadata"]["resourceVersion"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap()
}

/// Changes one object again and again, and reads each change back.
async fn write(api: Arc<Apiserver>, name: String, stop: watch::Receiver<bool>) -> Written {
    let (path, mut written) = (format!("{MAPS}/{name}"), Written::default());
    api.create(MAPS, map(&name, "")).await.expect(201);
    for count in (0..).take_while(|_| !*stop.borrow()) {
        let begun = Instant::now();
        let changed = api.patch(&path, map(&name, &count.to_string())).await;
        written.longest = written.longest.max(begun.elapsed());
        let read = api.get(&path).await;
        if changed.status == 200 {
            written.versions.push(version(&changed.body));
            assert!(read.status != 200 || read.body == changed.body, "{read:?}");
        }
        let failed = [changed, read].into_iter().filter(|it| it.status != 200);
        written
            .failures
            .extend(failed.map(|it| it.body["message"].to_string()));
        sleep(PAUSE).await;
    }
    written
}

/// Writes to etcd itself, like a forgotten client, and returns the last acknowledged revision.
async fn write_directly(client: Client, stop: watch::Receiver<bool>) -> i64 {
    let mut last = 0;
    while !*stop.borrow() {
        last = put(&client, "direct", 0).await.unwrap_or(last);
        sleep(PAUSE).await;
    }
    last
}

async fn renew(mut client: Client, id: i64) {
    loop {
        let request = tokio_stream::once(LeaseKeepAliveRequest { id });
        if let Ok(mut responses) = client.lease.lease_keep_alive(request).await {
            let _ = responses.get_mut().message().await;
        }
        sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_and_no_lock_changes_hands() {
    repeat_on(&["fdb"]);
    let Some(program) = apiserver::find() else {
        return skip(TEST, "kube-apiserver is not installed");
    };
    for fault in faults(&[None]) {
        if let Some(site) = Site::start(TEST).await {
            switch(&program, site, fault).await;
        }
    }
}

async fn switch(program: &Path, mut site: Site, fault: Fault) {
    let directory = tempfile::tempdir().unwrap();
    // As under kubeadm, the API server uses one member. That member is not killed.
    let member = (site.standby.leader(&[0, 1, 2]).await + 1) % 3;
    let (url, client) = (
        site.standby.endpoint(member),
        site.standby.client(member).await,
    );
    let flags = ["--etcd-compaction-interval=15s"];
    let api = Arc::new(
        Apiserver::start(program, directory.path(), &url, &flags)
            .await
            .0,
    );
    let controllers = api.start_controllers(directory.path());
    if controllers.is_none() {
        skip(TEST, "kube-controller-manager is not installed");
    }
    let namespace = json!({"metadata": {"name": "test"}});
    api.create("/api/v1/namespaces", namespace)
        .await
        .expect(201);
    let mut events = api.watch(&format!("{MAPS}?watch=1")).await;
    let watcher = tokio::spawn(async move {
        let mut seen = Vec::new();
        loop {
            let event = events.next().await.expect("the watch goes on");
            if event["object"]["metadata"]["name"] == "last" {
                return seen;
            }
            seen.push(version(&event["object"]));
        }
    });

    let mut locks = LockClient::connect(url).await.unwrap();
    let lock = |lease| LockRequest {
        name: "lock".into(),
        lease,
    };
    let lease = grant(&client, LOCK_TTL_SECONDS).await;
    let renewal = tokio::spawn(renew(client.clone(), lease));
    let key = locks.lock(lock(lease)).await.unwrap().into_inner().key;
    let (mut other, request) = (locks.clone(), lock(grant(&client, 600).await));
    let waiter = tokio::spawn(async move { other.lock(request).await });

    let (stop, stopped) = watch::channel(false);
    let writer = |number| tokio::spawn(write(api.clone(), format!("w{number}"), stopped.clone()));
    let writers = Vec::from_iter((0..WRITERS).map(writer));
    let direct = tokio::spawn(write_directly(
        connect(&site.etcd.url(0), &site.etcd.tls),
        stopped,
    ));
    sleep(Duration::from_secs(4)).await;
    site.switch(fault).await;
    sleep(Duration::from_secs(LOCK_TTL_SECONDS as u64 + 1)).await;
    stop.send_replace(true);

    let mut all = Written::default();
    for writer in writers {
        let written = writer.await.unwrap();
        all.versions.extend(written.versions);
        all.failures.extend(written.failures);
        all.longest = all.longest.max(written.longest);
    }
    api.create(MAPS, map("last", "")).await.expect(201);
    let seen = watcher.await.unwrap();
    assert!(seen.is_sorted_by(|one, next| one < next));
    assert!(all.versions.iter().all(|it| seen.binary_search(it).is_ok()));
    let (last, keys) = (direct.await.unwrap(), everything(&client, 0).await);
    assert!(
        keys.iter()
            .any(|kv| kv.key == "direct" && kv.mod_revision >= last)
    );
    assert!(!waiter.is_finished(), "the lock has changed hands");
    locks.unlock(UnlockRequest { key }).await.unwrap();
    timeout(TIMEOUT, waiter).await.unwrap().unwrap().unwrap();
    renewal.abort();
    let Written {
        versions,
        failures,
        longest,
    } = all;
    let count = versions.len();
    note(
        TEST,
        &format!("{fault:?}: {count} writes, the longest {longest:.1?}, failures: {failures:?}"),
    );
    // A write that a killed leader was handling has an unknown outcome.
    let lost_max = match fault {
        Some((Victim::EtcdLeader | Victim::StandbyLeader, _)) => WRITERS,
        _ => 0,
    };
    assert!(failures.len() <= lost_max);
}
