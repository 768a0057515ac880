//! A real API server keeps running while its store goes back to an earlier state.

use super::*;
use crate::recovery::revisions::{Site, WAYS};
use crate::support::keyspace::put;
use crate::support::long;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_are_right_after_each_recovery_without_a_restart() {
    const TEST: &str = "lists_are_right_after_each_recovery_without_a_restart";
    const MAPS: &str = "/api/v1/namespaces/default/configmaps";
    let Some(program) = apiserver::find() else {
        return skip(TEST, "there is no kube-apiserver");
    };
    let (mut site, directory) = (Site::start(), tempfile::tempdir().unwrap());
    // The API server writes this key at its first compaction. It panics, on etcd too, if a restore
    // then removes the key.
    put(&site.client().await, "compact_rev_key", "0").await;
    let (api, _) = Apiserver::start(&program, directory.path(), &site.endpoint(0), &[]).await;
    let create = async |name: &str| {
        let exists = async || matches!(api.create(MAPS, map(name, "1")).await.status, 201 | 409);
        eventually(name, exists).await;
    };
    let wait_for_lists = async |what: &str, expected: &[&str]| {
        // The first list comes from the watch cache alone, and the second one is consistent.
        for query in ["?resourceVersion=0", ""] {
            eventually(what, async || {
                let list = api.get(&format!("{MAPS}{query}")).await.body;
                let items = list["items"].as_array().into_iter().flatten();
                items.map(|it| &it["metadata"]["name"]).eq(expected)
            })
            .await;
        }
    };
    create("kept").await;
    site.save();
    // The API server pauses longer before each further reload of its cache.
    for &way in if long() { &WAYS[..] } else { &WAYS[..2] } {
        create("lost").await;
        wait_for_lists("the new object", &["kept", "lost"]).await;
        site.go_back(way);
        wait_for_lists(&format!("{way:?}"), &["kept"]).await;
    }
}
