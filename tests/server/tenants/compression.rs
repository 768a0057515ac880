//! Tenants get compressed values when their server compresses, and not before.

use super::*;
use crate::storage::compression::compression;
use crate::support::keyspace::put_request;
use crate::support::wait::eventually;

/// Writes a tenant's values, and returns what `status` reports for it afterwards.
async fn write(site: &TenantServer, tenant: &str) -> (bool, u64) {
    let mut client = site.client(tenant).await;
    for _ in 0..10 {
        let request = put_request("key", vec![7; VALUE_BYTES]);
        // The first request can still reach an instance that was replaced.
        eventually("a put", async || {
            client.kv.put(request.clone()).await.is_ok()
        })
        .await;
    }
    status(site, tenant)
}

fn status(site: &TenantServer, tenant: &str) -> (bool, u64) {
    let arguments = ["status", "-ojson", "--tenant", &site.name(tenant)];
    compression(&site.operate(&arguments, 0).0)
}

#[tokio::test]
async fn present_future_and_restored_tenants_follow_the_cluster() {
    let flags = ["--compress-values=false"];
    for (mut site, _fdb) in TenantServer::apart("compressed tenants on FoundationDB", &flags) {
        assert_eq!(write(&site, "open").await, (true, 1));
        assert!(site.server.as_mut().unwrap().terminate().success());
        site.store.pop();
        site.start();
        // The tenant's earlier values are part of the ratio.
        for _ in 0..2 {
            write(&site, "open").await;
        }
        assert_eq!(status(&site, "open"), (true, 2));
        assert_eq!(write(&site, "later").await, (true, 16));

        let open = format!("--tenant={}", site.name("open"));
        site.operate(&["enable-compression", "--yes", &open], 2);
        site.operate(&["snapshot", "save", "saved.db", &open], 0);
        let name = site.name("restored");
        // The ratio is that of the latest revisions, which a bump would leave behind.
        let source = ["--snapshot=saved.db", "--bump-revision=0"];
        site.operate(&[&["instance", "restore", &name], &source[..]].concat(), 0);
        assert_eq!(status(&site, "restored"), (true, 16));
    }
}
