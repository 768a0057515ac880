//! Restores FoundationDB's keys to an earlier state under a server with tenants.

use super::TenantServer;
use crate::cluster::fdb_faults::rollback::{count_of_a, restore, save};
use crate::support::cluster::Cluster;
use crate::support::keyspace::{put, watch};
use crate::support::wait::{TIMEOUT, eventually, until_some};
use kvtool::pb::etcdserverpb::WatchCreateRequest;

/// The tenant writes nothing after the backup, so only the server's count shows the restore.
#[tokio::test]
async fn watch_of_a_tenant_ends_as_compacted() {
    let Some(cluster) = Cluster::own("tenants rollback") else {
        return;
    };
    let database = kvtool::testing::foundationdb(&cluster.file()).await;
    let file = format!("--fdb-cluster-file={}", cluster.file().display());
    let site = TenantServer::on(vec!["--store=fdb".into(), file, "--name=a".into()]);

    let client = site.client("one").await;
    put(&client, "kept", "").await;
    let create = WatchCreateRequest {
        key: "kept".into(),
        ..WatchCreateRequest::default()
    };
    let (_requests, mut responses) = watch(&client, create).await;
    assert!(responses.message().await.unwrap().unwrap().created);

    let (saved_count, backup) = until_some("a backup with the count", async || {
        let pairs = save(database).await;
        Some((count_of_a(&pairs)?, pairs))
    })
    .await;
    eventually("a higher count", async || {
        count_of_a(&save(database).await) > Some(saved_count + 1)
    })
    .await;
    restore(database, &backup).await;

    let ended = tokio::time::timeout(TIMEOUT, responses.message()).await;
    let status = ended.expect("the watch ends").unwrap_err();
    assert!(status.message().contains("compacted"), "{status}");
}
