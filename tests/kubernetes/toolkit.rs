//! Decodes the objects of a real API server, and restores a deleted namespace while it runs.

use super::apiserver::{self, Apiserver, eventually};
use crate::support::server::{Program, Server};
use crate::support::skip;
use serde_json::Value;
use std::process::Command;

/// Runs a shell command in which `$0` is kvtool, and returns its output.
fn shell(etcd: &Server, script: &str) -> String {
    let mut command = Command::new("bash");
    command.args([
        "-euo",
        "pipefail",
        "-c",
        script,
        env!("CARGO_BIN_EXE_kvtool"),
    ]);
    let output = command
        .env("KVTOOL_ENDPOINTS", etcd.endpoint())
        .output()
        .unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn a_deleted_namespace_comes_back_under_a_running_apiserver() {
    let Some(program) = apiserver::find() else {
        return skip("restore of a namespace", "there is no kube-apiserver");
    };
    let directory = tempfile::tempdir().unwrap();
    let etcd = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let files = directory.path().join("apiserver");
    let (api, _) = Apiserver::start(&program, &files, &etcd.endpoint(), &["--event-ttl=1h"]).await;
    let mut paths = Vec::new();
    for document in include_str!("objects.yaml").split("---\n") {
        let collection = document.lines().find(|line| line.starts_with("# /"));
        let collection = &collection.unwrap()[2..];
        let object: Value = serde_yaml::from_str(document).unwrap();
        paths.push(format!(
            "{collection}/{}",
            object["metadata"]["name"].as_str().unwrap()
        ));
        // A custom resource is served shortly after its definition is created.
        eventually(collection, async || api.get(collection).await.status == 200).await;
        api.create(collection, object).await.expect(201);
    }

    let dump = "$0 dump --decode kubernetes --show-secrets --show-managed-fields";
    let object = |line: &str| serde_json::from_str::<Value>(line).unwrap()["object"].take();
    let decoded = Vec::from_iter(shell(&etcd, dump).lines().map(object));
    let mut served = Vec::new();
    for path in &paths {
        let object = api.get(path).await.expect(200);
        assert!(decoded.contains(&object), "{object}");
        if path.contains("/namespaces/shop") {
            served.push(object);
        }
    }
    paths.retain(|path| path.contains("/namespaces/shop"));

    let backup = directory.path().join("backup.db").display().to_string();
    shell(&etcd, &format!("$0 snapshot save '{backup}'"));
    // No controller runs, so the test does the work of the namespace controller.
    for path in paths.iter().rev() {
        let free = serde_json::json!({"metadata": {"finalizers": null}});
        api.patch(path, free).await.expect(200);
        api.delete(path).await.expect(200);
    }
    let mut namespace = api.get(&paths[0]).await.expect(200);
    namespace["spec"]["finalizers"] = Value::Null;
    api.update(&format!("{}/finalize", paths[0]), namespace)
        .await
        .expect(200);
    api.get(&paths[0]).await.expect(404);
    assert_eq!(shell(&etcd, "$0 dump --namespace shop"), "");

    let mut watch = api.watch("/api/v1/namespaces/shop/pods?watch=true").await;
    let load = "$0 load --skip-existing --batch-size 1";
    shell(
        &etcd,
        &format!("$0 dump --snapshot '{backup}' --namespace shop | {load}"),
    );
    assert_eq!(watch.next().await.unwrap()["type"], "ADDED");
    for (path, mut expected) in paths.iter().zip(served) {
        let restored = api.get(path).await.expect(200);
        expected["metadata"]["resourceVersion"] = restored["metadata"]["resourceVersion"].clone();
        assert_eq!(restored, expected);
        api.update(path, restored).await.expect(200);
    }
}
