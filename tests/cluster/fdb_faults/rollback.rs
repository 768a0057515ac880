//! Restores FoundationDB's keys to an earlier state under running servers.

use crate::support;
use crate::support::client::Client;
use crate::support::cluster::Cluster;
use crate::support::keyspace::{header, put, watch};
use crate::support::server::{Server, free_port};
use crate::support::wait::{TIMEOUT, eventually, until_some};
use foundationdb::{Database, RangeOption};
use futures_util::{StreamExt, TryStreamExt, stream};
use kvtool::pb::etcdserverpb::watch_request::RequestUnion;
use kvtool::pb::etcdserverpb::*;

const TEST: &str = "faults rollback";

type Pairs = Vec<(Vec<u8>, Vec<u8>)>;

pub async fn save(database: &Database) -> Pairs {
    let transaction = database.create_trx().expect("a transaction");
    let all = transaction.get_ranges_keyvalues(RangeOption::from((&b""[..], &b"\xff"[..])), true);
    let pairs = all.map_ok(|it| (it.key().to_vec(), it.value().to_vec()));
    pairs.try_collect().await.expect("reads")
}

pub async fn restore(database: &Database, pairs: &Pairs) {
    let transaction = database.create_trx().expect("a transaction");
    transaction.clear_range(b"", b"\xff");
    pairs
        .iter()
        .for_each(|(key, value)| transaction.set(key, value));
    transaction.commit().await.expect("commits");
}

/// Returns the count that the server `a` keeps raising in order to notice a restore.
pub fn count_of_a(pairs: &Pairs) -> Option<u64> {
    let (_, value) = pairs.iter().find(|(key, _)| key.ends_with(b"count a"))?;
    Some(u64::from_be_bytes(value[..].try_into().expect("a number")))
}

async fn start(cluster: &Cluster, name: &str) -> (Server, Client) {
    let server = Server::spawn_on(cluster, "default", name, free_port());
    assert!(server.ready(), "{}", server.log());
    let client = Client::connect(&server.endpoint()).await.expect("connects");
    (server, client)
}

fn bump(server: &Server) {
    let mut bump = support::kvtool();
    bump.args([
        "compact",
        "--bump-revision=1",
        "--endpoints",
        &server.endpoint(),
    ]);
    let output = bump.output().expect("runs");
    assert!(output.status.success(), "{output:?}");
}

#[tokio::test]
async fn running_server_keeps_its_term_through_a_restore() {
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let database = kvtool::testing::foundationdb(&cluster.file()).await;
    let (mut server, mut client) = start(&cluster, "a").await;
    header(&client).await;
    let backup = save(database).await;
    while header(&client).await.raft_term < 5 {
        server.terminate();
        (server, client) = start(&cluster, "a").await;
    }
    put(&client, "lost", "").await;
    let before = header(&client).await;
    restore(database, &backup).await;
    assert!(
        server.wait_for_log("raises the revisions"),
        "{}",
        server.log()
    );
    let after = header(&client).await;
    assert_eq!(after.cluster_id, before.cluster_id);
    assert!(after.raft_term >= before.raft_term, "{after:?}");
}

/// One server is frozen until the revision has passed the one that it knows.
#[tokio::test]
async fn no_watcher_outlives_a_restore_and_a_bump() {
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let database = kvtool::testing::foundationdb(&cluster.file()).await;
    let (mut server, client) = start(&cluster, "a").await;
    let (frozen, mut other) = start(&cluster, "b").await;
    put(&client, "kept", "").await;
    let backup = save(database).await;
    let lost = put(&client, "lost", "").await;
    let create = WatchCreateRequest {
        key: "lost".into(),
        start_revision: lost,
        ..WatchCreateRequest::default()
    };
    let request_union = Some(RequestUnion::CreateRequest(create));
    let requests = stream::iter([WatchRequest { request_union }]).chain(stream::pending());
    let mut watch = other
        .watch
        .watch(requests)
        .await
        .expect("watches")
        .into_inner();
    while watch
        .message()
        .await
        .expect("a response")
        .expect("no end")
        .events
        .is_empty()
    {}

    frozen.signal("STOP");
    restore(database, &backup).await;
    assert!(
        server.wait_for_log("has an older state"),
        "{}",
        server.log()
    );
    server.kill();
    let (server, client) = start(&cluster, "a").await;
    while put(&client, "kept", "").await < lost + 10 {}
    frozen.signal("CONT");
    bump(&server);

    let ended = tokio::time::timeout(TIMEOUT, watch.message()).await;
    match ended.expect("the watch ends") {
        Ok(response) => assert!(response.expect("a reason").compact_revision > 0),
        Err(status) => assert!(status.message().contains("compacted"), "{status}"),
    }
    assert!(put(&client, "kept", "").await > lost + 1_000_000);
}

/// No key is written after the backup, so only the server's count shows the restore. A client that
/// was told "server stopped" would resume its watch on another server, in the restored history.
#[tokio::test]
async fn watch_ends_as_compacted_if_only_the_count_shows_a_restore() {
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let database = kvtool::testing::foundationdb(&cluster.file()).await;
    let (_server, client) = start(&cluster, "a").await;
    put(&client, "kept", "").await;
    let create = WatchCreateRequest {
        key: "kept".into(),
        ..WatchCreateRequest::default()
    };
    let (_requests, mut responses) = watch(&client, create).await;
    let first = responses.message().await.expect("watches");
    assert!(first.expect("a response").created);

    let (saved_count, backup) = until_some("a backup with the count", async || {
        let pairs = save(database).await;
        Some((count_of_a(&pairs)?, pairs))
    })
    .await;
    // The server notes each count before it writes the next one.
    eventually("a higher count", async || {
        count_of_a(&save(database).await) > Some(saved_count + 1)
    })
    .await;
    restore(database, &backup).await;

    let ended = tokio::time::timeout(TIMEOUT, responses.message()).await;
    let status = ended.expect("the watch ends").expect_err("an error");
    assert!(status.message().contains("compacted"), "{status}");
}

/// The store still has the history of these watchers, so only the bump itself can cancel them.
#[tokio::test]
async fn a_bump_cancels_watchers_on_all_servers_and_never_repeats_a_revision() {
    let Some(cluster) = Cluster::own(TEST) else {
        return;
    };
    let database = kvtool::testing::foundationdb(&cluster.file()).await;
    let (mut backup, mut highest) = (None, 0);
    for _ in 0..2 {
        let servers = [start(&cluster, "a").await, start(&cluster, "b").await];
        let revision = put(&servers[0].1, "kept", "").await;
        // A watch starts at the revision that its server knows, so the other one must see the put.
        assert_eq!(header(&servers[1].1).await.revision, revision);
        let saved = save(database).await;
        let mut watches = Vec::new();
        for ((_, client), start_revision) in
            servers.iter().flat_map(|it| [(it, 0), (it, revision + 50)])
        {
            let create = WatchCreateRequest {
                key: "kept".into(),
                start_revision,
                ..WatchCreateRequest::default()
            };
            let (requests, mut responses) = watch(client, create).await;
            assert!(
                responses
                    .message()
                    .await
                    .expect("watches")
                    .expect("a response")
                    .created
            );
            watches.push((requests, responses));
        }
        bump(&servers[0].0);
        let next = put(&servers[0].1, "kept", "").await;
        assert!(next > highest, "{next}");
        highest = next;
        for (_, responses) in &mut watches {
            let response = tokio::time::timeout(TIMEOUT, responses.message())
                .await
                .expect("the watch ends");
            let response = response.expect("a response").expect("a reason");
            assert_eq!(response.compact_revision, next - 1, "{response:?}");
        }
        drop(servers);
        restore(database, backup.get_or_insert(saved)).await;
    }
}
