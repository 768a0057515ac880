//! Decodes the objects of a real API server, and restores a deleted namespace while it runs.

use super::apiserver::{self, Apiserver};
use crate::support;
use crate::support::server::{Program, Server};
use crate::support::skip;
use crate::support::wait::eventually;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Runs a shell command in which `$0` is kvtool, and returns its output.
fn shell(etcd: &Server, script: &str) -> String {
    let mut command = Command::new("bash");
    command.args(["-euo", "pipefail", "-c", script, support::KVTOOL]);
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
        let free = json!({"metadata": {"finalizers": null}});
        api.patch(path, free).await.expect(200);
        api.delete(path).await.expect(200);
    }
    let mut namespace = api.get(&paths[0]).await.expect(200);
    namespace["spec"]["finalizers"] = Value::Null;
    api.update(&format!("{}/finalize", paths[0]), namespace)
        .await
        .expect(200);
    api.get(&paths[0]).await.expect(404);
    let refusal = shell(&etcd, "! $0 dump --namespace shop 2>&1");
    assert!(refusal.contains("no key belongs to"), "{refusal}");

    let mut watch = api.watch("/api/v1/namespaces/shop/pods?watch=true").await;
    let load = "$0 load";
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

/// Writes an encryption configuration with one provider for each resource, and returns its path.
fn configure(directory: &Path, encrypted: [(&str, &str); 3]) -> String {
    let resources = encrypted.map(|(resource, provider)| {
        let keys = json!({"keys": [{"name": "k", "secret": "A".repeat(43) + "="}]});
        json!({"resources": [resource], "providers": [{provider: keys}]})
    });
    let config = json!({
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": resources,
    });
    let keys = directory.join("keys.json").display().to_string();
    std::fs::write(&keys, config.to_string()).unwrap();
    keys
}

/// Returns the UIDs of the objects in the namespace `shop` that a restore must preserve.
async fn uids(api: &Apiserver) -> BTreeSet<String> {
    let mut uids = BTreeSet::new();
    for (group, resource) in [
        ("api/v1", "pods"),
        ("api/v1", "persistentvolumeclaims"),
        ("api/v1", "serviceaccounts"),
        ("apis/apps/v1", "replicasets"),
    ] {
        let path = format!("/{group}/namespaces/shop/{resource}");
        let list = api.get(&path).await.expect(200);
        for item in list["items"].as_array().unwrap() {
            uids.insert(format!("{resource} {}", item["metadata"]["uid"]));
        }
    }
    uids
}

#[tokio::test]
async fn running_controllers_keep_every_restored_object() {
    const TEST: &str = "restore under running controllers";
    let Some(program) = apiserver::find() else {
        return skip(TEST, "there is no kube-apiserver");
    };
    let directory = tempfile::tempdir().unwrap();
    let etcd = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    // Each provider encrypts objects whose owners the load must know.
    let encrypted = [
        ("pods", "aescbc"),
        ("replicasets.apps", "aesgcm"),
        ("persistentvolumeclaims", "secretbox"),
    ];
    let keys = configure(directory.path(), encrypted);
    let (files, flag) = (
        directory.path().join("apiserver"),
        format!("--encryption-provider-config={keys}"),
    );
    let (api, _) = Apiserver::start(&program, &files, &etcd.endpoint(), &[&flag]).await;
    let Some(_controllers) = api.start_controllers(&files) else {
        return skip(TEST, "there is no kube-controller-manager");
    };
    let namespace = json!({"metadata": {"name": "shop"}});
    api.create("/api/v1/namespaces", namespace)
        .await
        .expect(201);
    let workload = |name: &str| {
        let containers = json!([{"name": "main", "image": "none"}]);
        json!({"metadata": {"name": name}, "spec": {
            "replicas": 2,
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": containers}},
        }})
    };
    let mut database = workload("database");
    database["spec"]["podManagementPolicy"] = "Parallel".into();
    database["spec"]["persistentVolumeClaimRetentionPolicy"] = json!({"whenDeleted": "Delete"});
    database["spec"]["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    }}]);
    let apps = "/apis/apps/v1/namespaces/shop";
    let deployments = format!("{apps}/deployments");
    api.create(&format!("{apps}/statefulsets"), database)
        .await
        .expect(201);
    for number in 0..5 {
        api.create(&deployments, workload(&format!("web-{number}")))
            .await
            .expect(201);
    }
    // There are 12 pods, 2 claims, the default service account and 5 replica sets.
    eventually("the dependents", async || uids(&api).await.len() == 20).await;
    let before = uids(&api).await;
    let backup = directory.path().join("shop.json").display().to_string();
    shell(
        &etcd,
        &format!("$0 dump --namespace shop -o json >'{backup}'"),
    );
    // The garbage collector remembers an owner that was deleted before its dependents as absent.
    api.delete(&deployments).await.expect(200);
    api.delete("/api/v1/namespaces/shop").await.expect(200);
    let is_gone = async || api.get("/api/v1/namespaces/shop").await.status == 404;
    eventually("the deletion", is_gone).await;

    shell(
        &etcd,
        &format!("$0 load '{backup}' --encryption-config '{keys}'"),
    );
    // Once the controllers have served a later request, they have also seen the restored objects.
    api.create(&deployments, workload("later"))
        .await
        .expect(201);
    eventually("the new pods", async || uids(&api).await.len() >= 23).await;
    let after = uids(&api).await;
    assert!(
        after.is_superset(&before) && after.len() == 23,
        "{before:#?} {after:#?}"
    );

    // A foreground deletion leaves a last version that the garbage collector would delete again.
    let later = format!("{deployments}/later");
    let uid = api.get(&later).await.expect(200)["metadata"]["uid"].take();
    api.delete(&format!("{later}?propagationPolicy=Foreground"))
        .await
        .expect(200);
    eventually("the deletion", async || api.get(&later).await.status == 404).await;
    shell(&etcd, "$0 undelete deployment/later -n shop");
    eventually("its pods", async || uids(&api).await.len() == 23).await;
    assert_eq!(api.get(&later).await.expect(200)["metadata"]["uid"], uid);
}

#[tokio::test]
async fn the_apiserver_reads_what_kvtool_has_encrypted() {
    let Some(program) = apiserver::find() else {
        return skip(
            "encryption of restored objects",
            "there is no kube-apiserver",
        );
    };
    let directory = tempfile::tempdir().unwrap();
    let etcd = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let encrypted = [
        ("secrets", "Secret", "aescbc"),
        ("configmaps", "ConfigMap", "aesgcm"),
        ("serviceaccounts", "ServiceAccount", "secretbox"),
    ];
    let keys = configure(
        directory.path(),
        encrypted.map(|(resource, _, provider)| (resource, provider)),
    );
    let flag = format!("--encryption-provider-config={keys}");
    let files = directory.path().join("apiserver");
    let (api, _) = Apiserver::start(&program, &files, &etcd.endpoint(), &[&flag]).await;
    // The backup is from a time when nothing was encrypted.
    let records = encrypted.map(|(resource, kind, _)| {
        let metadata = json!({"name": "lost", "namespace": "kube-system"});
        let value = json!({"apiVersion": "v1", "kind": kind, "metadata": metadata}).to_string();
        json!({"key": format!("/registry/{resource}/kube-system/lost"), "value": value}).to_string()
    });
    let system = "/api/v1/namespaces/kube-system";
    eventually(system, async || api.get(system).await.status == 200).await;
    shell(
        &etcd,
        &format!(
            "$0 load --encryption-config '{keys}' <<<'{}'",
            records.join("\n")
        ),
    );
    for (resource, ..) in encrypted {
        api.get(&format!("{system}/{resource}/lost"))
            .await
            .expect(200);
    }
}

#[tokio::test]
async fn an_edit_is_undone_under_running_controllers() {
    const TEST: &str = "revert of an edit";
    const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/kube-system/deployments";
    const SECRETS: &str = "/api/v1/namespaces/kube-system/secrets";
    let Some(program) = apiserver::find() else {
        return skip(TEST, "there is no kube-apiserver");
    };
    let directory = tempfile::tempdir().unwrap();
    let etcd = Server::start(&Program::Kvtool, &directory.path().join("data"), &[]);
    let encrypted = [
        ("secrets", "aesgcm"),
        ("pods", "aescbc"),
        ("configmaps", "secretbox"),
    ];
    let keys = configure(directory.path(), encrypted);
    let flag = format!("--encryption-provider-config={keys}");
    let files = directory.path().join("apiserver");
    let (api, _) = Apiserver::start(&program, &files, &etcd.endpoint(), &[&flag]).await;
    let Some(_controllers) = api.start_controllers(&files) else {
        return skip(TEST, "there is no kube-controller-manager");
    };

    let web = format!("{DEPLOYMENTS}/web");
    let settled = async |replicas: u64| {
        eventually("the controller", async || {
            let now = api.get(&web).await.expect(200);
            let is_observed = now["status"]["observedGeneration"] == now["metadata"]["generation"];
            is_observed && now["status"]["replicas"] == replicas
        })
        .await;
        api.get(&web).await.expect(200)
    };
    let revision = |object: &Value| {
        object["metadata"]["resourceVersion"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let containers = json!([{"name": "main", "image": "none"}]);
    let deployment = json!({"metadata": {"name": "web"}, "spec": {
        "replicas": 1,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": containers}},
    }});
    api.create(DEPLOYMENTS, deployment).await.expect(201);
    let secret = json!({"metadata": {"name": "login"}, "data": {"password": "Z29vZA=="}});
    api.create(SECRETS, secret).await.expect(201);
    let good = settled(1).await;
    let backup = directory.path().join("backup.db").display().to_string();
    shell(&etcd, &format!("$0 snapshot save '{backup}'"));

    // The controller updates the status after the edit, which is no conflict.
    let edited = api
        .patch(&web, json!({"spec": {"replicas": 3}}))
        .await
        .expect(200);
    settled(3).await;
    let history = shell(&etcd, "$0 history deployment/web -n kube-system");
    assert!(history.contains(".spec.replicas: 1 -> 3"), "{history}");
    let revert = format!(
        "$0 revert deployment/web -n kube-system --rev {} --if-revision {}",
        revision(&good),
        revision(&edited)
    );
    let mut watch = api.watch(&format!("{DEPLOYMENTS}?watch=true")).await;
    shell(&etcd, &revert);
    let event = watch
        .find(|event| event["object"]["metadata"]["generation"] == 3)
        .await;
    assert_eq!(event.unwrap()["object"]["status"]["replicas"], 3);
    assert_eq!(settled(1).await["spec"], good["spec"]);

    // Another edit is one.
    api.patch(&web, json!({"spec": {"replicas": 2}}))
        .await
        .expect(200);
    let refusal = shell(&etcd, &format!("! {revert} 2>&1"));
    assert!(refusal.contains("is not as it was"), "{refusal}");

    let login = format!("{SECRETS}/login");
    api.patch(&login, json!({"data": {"password": "YmFk"}}))
        .await
        .expect(200);
    let revert = format!("$0 revert secret/login -n kube-system --source '{backup}'");
    let refusal = shell(&etcd, &format!("! {revert} 2>&1"));
    assert!(refusal.contains("--encryption-config"), "{refusal}");
    let report = shell(&etcd, &format!("{revert} --encryption-config '{keys}'"));
    assert!(
        report.contains(".data.password") && !report.contains("Z29v"),
        "{report}"
    );
    assert_eq!(
        api.get(&login).await.expect(200)["data"]["password"],
        "Z29vZA=="
    );
    let stored = shell(
        &etcd,
        "$0 get /registry/secrets/kube-system/login --decode kubernetes",
    );
    assert!(stored.contains("encrypted by aesgcm"), "{stored}");
}
