//! Tests of `undelete`, and of what it and `load` say about objects that will not stay.

use super::{Keyspace, path_in, piped, programs};
use crate::support::server::Program;
use crate::support::wait::eventually;
use serde_json::{Value, json};
use std::process::Command;

fn object(kind: &str, mut fields: Value) -> String {
    fields["kind"] = kind.into();
    fields["apiVersion"] = json!(match kind {
        "ClusterRole" => "rbac.authorization.k8s.io/v1",
        "Ingress" => "networking.k8s.io/v1",
        _ => "v1",
    });
    fields.to_string()
}

/// Runs a proposed command in a shell that has none of kvtool's variables.
pub(super) fn paste(keyspace: &Keyspace, commands: &str) {
    assert!(commands.contains(&keyspace.server.endpoint()), "{commands}");
    let script = format!("kvtool() {{ \"$0\" \"$@\"; }}\n{commands}");
    // Only the quotes for control characters need more than Debian's `sh`.
    let mut shell = Command::new(if commands.contains("$'") {
        "bash"
    } else {
        "sh"
    });
    shell.args(["-c", &script, crate::support::KVTOOL]);
    let output = shell
        .env_clear()
        .current_dir(&keyspace.data)
        .output()
        .unwrap();
    assert!(output.status.success(), "{commands}: {output:?}");
}

pub(super) async fn cluster(program: &Program) -> Keyspace {
    let mut keyspace = Keyspace::new(program).await;
    for name in ["kube-system", "shop"] {
        let key = format!("/registry/namespaces/{name}");
        keyspace.put(&key, object("Namespace", json!({}))).await;
    }
    keyspace
}

#[tokio::test(flavor = "multi_thread")]
async fn the_version_before_the_deletion_comes_back() {
    const KEY: &str = "/registry/services/specs/shop/web";
    for program in programs("undelete") {
        let mut keyspace = cluster(&program).await;
        let version = |metadata| object("Service", json!({"metadata": metadata}));
        let wanted = version(json!({"generation": 2}));
        keyspace.put(KEY, version(json!({"generation": 1}))).await;
        let revision = keyspace.put(KEY, wanted.clone()).await;
        keyspace
            .put(KEY, version(json!({"deletionTimestamp": "now"})))
            .await;
        let undelete = |more: &[&'static str]| [&["undelete", "svc/web", "-n=shop"], more].concat();
        assert!(
            keyspace
                .fail(&undelete(&[]))
                .2
                .contains("still being deleted")
        );
        keyspace.delete(KEY).await;
        for _ in 0..150 {
            keyspace.put("other", "").await;
        }
        let snapshot = path_in(&keyspace.data, "backup.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        keyspace.compact(revision).await;
        assert_eq!(
            keyspace.json(&undelete(&["--dry-run", "-o=json"]))["revision"],
            revision
        );
        keyspace.compact(revision + 1).await;
        let (code, _, error) = keyspace.fail(&undelete(&[]));
        assert!(code == 4 && error.contains("--snapshot"), "{error}");
        let report = keyspace.json(&["undelete", KEY, "-o=json", "--snapshot", &snapshot]);
        assert_eq!(report["revision"], revision);
        assert_eq!(keyspace.json(&["dump", KEY])["value"], wanted);
        assert!(keyspace.fail(&undelete(&["--force"])).2.contains("exists"));
        assert_eq!(keyspace.fail(&["undelete", "servise/web", "-n=shop"]).0, 2);
        assert_eq!(keyspace.fail(&["undelete", "servise/web"]).0, 4);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_that_would_not_stay_is_named_with_the_reason() {
    let mut keyspace = cluster(&Program::Kvtool).await;
    let names = json!({"kind": "Mouse", "plural": "mice"});
    let definition = object(
        "Definition",
        json!({"spec": {"group": "a.io", "names": names}}),
    );
    let key = "/registry/apiextensions.k8s.io/customresourcedefinitions/mice.a.io";
    keyspace.put(key, definition).await;
    assert!(
        keyspace
            .fail(&["undelete", "crd/mice.a.io"])
            .2
            .contains("exists")
    );
    let owner = object("Mouse", json!({"metadata": {"uid": "new"}}));
    keyspace.put("/registry/a.io/mice/shop/m", owner).await;
    let owned_by = |uid| {
        let owner = json!({"apiVersion": "a.io/v1", "kind": "Mouse", "name": "m", "uid": uid});
        json!({"metadata": {"namespace": "shop", "ownerReferences": [owner]}})
    };
    let status = json!({"conditions": [{"type": "Complete"}]});
    let job = json!({"spec": {"ttlSecondsAfterFinished": 9}, "status": status});
    let volume = json!({"spec": {"claimRef": {"name": "c", "uid": "c"}}});
    let service = json!({"spec": {"clusterIPs": ["10.0.0.5"], "ports": [{"nodePort": 30001}]}});
    let other = "/registry/services/specs/kube-system/other";
    keyspace
        .put(other, object("Service", service.clone()))
        .await;
    for (kind, directory, fields, reason) in [
        (
            "Service",
            "services/specs/shop",
            service,
            Some("the address 10.0.0.5"),
        ),
        (
            "Service",
            "services/specs/shop",
            json!({"spec": {"ports": [{"nodePort": 30001}]}}),
            Some("the node port 30001"),
        ),
        ("Ingress", "ingress/shop", owned_by("new"), None),
        (
            "NetworkPolicy",
            "networkpolicies/shop",
            owned_by("old"),
            Some("owner mouse.a.io/m"),
        ),
        ("Secret", "secrets/gone", json!({}), Some("namespace/gone")),
        (
            "Pod",
            "pods/shop",
            json!({"spec": {"nodeName": "n"}}),
            Some("node/n"),
        ),
        ("Job", "jobs/shop", job, Some("has finished")),
        (
            "PersistentVolume",
            "persistentvolumes",
            volume,
            Some("with its data"),
        ),
    ] {
        let (key, name) = (format!("/registry/{directory}/x"), format!("{kind}/x"));
        keyspace.put(&key, object(kind, fields)).await;
        let dump = path_in(&keyspace.data, "dump");
        std::fs::write(&dump, keyspace.run(&["dump", &key])).unwrap();
        keyspace.delete(&key).await;
        let namespace = directory.rsplit_once('/').unwrap_or_default().1;
        let Some(reason) = reason else {
            keyspace.run(&["undelete", &name, "-n", namespace, "--dry-run"]);
            continue;
        };
        let (code, _, error) = keyspace.fail(&["undelete", &name, "-n", namespace]);
        assert!(code == 4 && error.contains(reason), "{error}");
        // A finished Job would have gone anyway.
        if kind == "Job" {
            keyspace.warned(&["load", &dump, "--dry-run"]);
        } else {
            assert_eq!(keyspace.fail(&["load", &dump]).0, 4, "{kind}");
        }
        assert_eq!(keyspace.run(&["get", &key]), "");
        let (_, warning) = keyspace.warned(&["load", &dump, "--dry-run", "--force"]);
        assert!(warning.contains(reason), "{warning}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_that_a_controller_removes_is_not_reported_as_restored() {
    const KEY: &str = "/registry/configmaps/shop/a";
    let mut keyspace = cluster(&Program::Kvtool).await;
    keyspace.put(KEY, object("ConfigMap", json!({}))).await;
    let dump = path_in(&keyspace.data, "dump");
    std::fs::write(&dump, keyspace.run(&["dump", KEY])).unwrap();
    keyspace.delete(KEY).await;
    for args in [["undelete", KEY], ["load", &dump]] {
        let mut command = piped(keyspace.command(&args));
        eventually("the end of the command", async || {
            keyspace.delete(KEY).await;
            command.try_wait().unwrap().is_some()
        })
        .await;
        let output = command.wait_with_output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(4) && error.contains("already deleted"),
            "{error}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_encrypted_object_is_not_restored_blindly() {
    const KEY: &str = "/registry/secrets/shop/a";
    let mut keyspace = cluster(&Program::Kvtool).await;
    let revision = keyspace.put(KEY, "k8s:enc:aescbc:v1:old:intact").await;
    keyspace.put(KEY, "k8s:enc:aescbc:v1:old:terminating").await;
    keyspace.delete(KEY).await;
    let (code, _, error) = keyspace.fail(&["undelete", KEY]);
    assert!(
        code == 4 && error.contains(&format!("before it with --rev {revision}")),
        "{error}"
    );
    let undelete = ["undelete", KEY, "--rev", &revision.to_string()];
    let (_, said) = keyspace.warned(&undelete);
    assert!(keyspace.run(&["get", KEY]).contains("intact"));
    paste(&keyspace, said.split_once("to them:\n").unwrap().1);

    keyspace
        .put("/registry/secrets/shop/b", "k8s:enc:aescbc:v1:new:")
        .await;
    let (code, _, error) = keyspace.fail(&undelete);
    assert!(code == 4 && error.contains("cannot read"), "{error}");
    assert_eq!(keyspace.run(&["get", KEY]), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn key_names_that_differ_after_a_colon_are_different_keys() {
    let mut keyspace = cluster(&Program::Kvtool).await;
    let encrypted = |time: &str| format!("k8s:enc:aescbc:v1:key-2027-01-04T{time}:data");
    let old = "/registry/secrets/shop/old";
    keyspace.put(old, encrypted("12:05:10Z")).await;
    keyspace.delete(old).await;
    let new = "/registry/secrets/shop/new";
    keyspace.put(new, encrypted("12:40:31Z")).await;

    let (code, _, error) = keyspace.fail(&["undelete", old]);
    assert!(code == 4 && error.contains("T12:05:10Z, but"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_needs_no_slash() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for key in ["greeting", "app/config"] {
        keyspace.put(key, "hello").await;
        keyspace.delete(key).await;
        assert_eq!(keyspace.fail(&["undelete", key, "-n=shop"]).0, 2);
        keyspace.run(&["undelete", key]);
        assert_eq!(keyspace.json(&["dump", key])["value"], "hello");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn objects_that_were_deleted_before_their_namespace_are_named() {
    let mut keyspace = cluster(&Program::Kvtool).await;
    let key = |name: &str| format!("/registry/configmaps/{name}");
    let map = object("ConfigMap", json!({}));
    for name in ["shop/early", "shop/recreated", "other/early"] {
        keyspace.put(&key(name), map.clone()).await;
        keyspace.delete(&key(name)).await;
    }
    keyspace.put(&key("shop/recreated"), map).await;
    keyspace.delete("/registry/namespaces/shop").await;
    keyspace.delete(&key("shop/recreated")).await;

    let (_, _, error) = keyspace.fail(&["undelete", "namespace/shop"]);
    assert!(error.contains("shop/early"), "{error}");
    assert!(!error.contains("recreated"), "{error}");
    assert!(!error.contains("other/early"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn load_finds_a_prefix_of_several_segments() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let system = object("Namespace", json!({}));
    keyspace.put("/a/b/namespaces/kube-system", system).await;
    let map = object("ConfigMap", json!({"metadata": {"namespace": "shop"}}));
    let dump = path_in(&keyspace.data, "dump");
    let record = json!({"key": "/a/b/configmaps/shop/x", "value": map});
    std::fs::write(&dump, record.to_string()).unwrap();

    let (code, _, error) = keyspace.fail(&["load", &dump, "--dry-run"]);
    assert!(code == 4 && error.contains("namespace/shop"), "{error}");

    let metadata = json!({"metadata": {"deletionTimestamp": "now"}});
    let terminating = object("Namespace", metadata);
    keyspace.put("/a/b/namespaces/shop", terminating).await;
    let (code, _, error) = keyspace.fail(&["load", &dump]);
    assert!(code == 4 && error.contains("is being deleted"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_error_in_the_encryption_config_has_its_line_and_no_secret() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let path = path_in(&keyspace.data, "keys.yaml");
    let start = "resources:\n- resources: [secrets]\n  providers:\n  - aescbc:\n      keys:\n";
    for (key, line) in [
        ("      - name: a\n        secret: hunter2\n", "line 7: "),
        ("      - name: a\n", "line 6: "),
        ("      - name: a\n        secret: hunter2: b\n", "line 7: "),
    ] {
        std::fs::write(&path, format!("{start}{key}")).unwrap();
        let (code, _, error) = keyspace.fail(&["undelete", "/a", "--encryption-config", &path]);
        assert!(code == 2 && error.contains(line), "{error}");
        assert!(!error.contains("hunter2"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_returns_before_its_volume_unless_that_is_rebound() {
    const CLAIM: &str = "/registry/persistentvolumeclaims/shop/c";
    const VOLUME: &str = "/registry/persistentvolumes/v";
    let mut keyspace = cluster(&Program::Kvtool).await;
    let claim = json!({"metadata": {"uid": "old"}, "spec": {"volumeName": "v"}});
    keyspace
        .put(CLAIM, object("PersistentVolumeClaim", claim))
        .await;
    keyspace.delete(CLAIM).await;
    let volume = |uid| {
        let claim = json!({"namespace": "shop", "name": "c", "uid": uid});
        object("PersistentVolume", json!({"spec": {"claimRef": claim}}))
    };
    keyspace.put(VOLUME, volume("new")).await;
    assert!(
        keyspace
            .fail(&["undelete", CLAIM])
            .2
            .contains("belongs to another claim")
    );
    keyspace.put(VOLUME, volume("old")).await;
    keyspace.run(&["undelete", CLAIM, "--dry-run"]);
    keyspace.delete(VOLUME).await;
    for (key, remedy) in [
        (VOLUME, "that claim first"),
        (CLAIM, "this claim with --force"),
    ] {
        assert!(keyspace.fail(&["undelete", key]).2.contains(remedy));
    }
    keyspace.warned(&["undelete", CLAIM, "--force"]);
    keyspace.run(&["undelete", VOLUME, "--dry-run"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_does_not_return_with_an_object_is_named() {
    const MICE: &str = "/registry/apiextensions.k8s.io/customresourcedefinitions/mice.a.io";
    const MOUSE: &str = "/registry/a.io/mice/m";
    const SERVICE: &str = "/registry/services/specs/shop/web";
    const SHOP: &str = "/registry/namespaces/shop";
    let mut keyspace = cluster(&Program::Kvtool).await;
    keyspace
        .put(MICE, object("CustomResourceDefinition", json!({})))
        .await;
    keyspace.put(MOUSE, object("Mouse", json!({}))).await;
    let service = json!({"spec": {"healthCheckNodePort": 30001}});
    keyspace.put(SERVICE, object("Service", service)).await;
    let snapshot = path_in(&keyspace.data, "the backup.db");
    keyspace.run(&["snapshot", "save", &snapshot]);
    for key in [SHOP, SERVICE, MICE, MOUSE] {
        keyspace.delete(key).await;
    }
    let (_, said) = keyspace.warned(&["undelete", SERVICE, "--dry-run", "--force"]);
    assert!(said.contains("reserve the node ports"), "{said}");
    let (_, warning) = keyspace.warned(&["undelete", MICE, "--snapshot", &snapshot]);
    let (_, _, error) = keyspace.fail(&["undelete", SHOP]);
    for said in [warning, error] {
        paste(&keyspace, said.split('`').nth(1).unwrap());
    }
    keyspace.run(&["diff", &snapshot]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_name_means_the_object_if_that_has_a_version_and_else_the_key() {
    const KEY: &str = "/registry/clusterroles/reader";
    const NAME: &str = "clusterrole/reader";
    for program in programs("undelete without kube-system") {
        let mut keyspace = Keyspace::new(&program).await;
        let restored = |keyspace: &Keyspace, flags: &[&str]| {
            let args = [&["undelete", NAME, "--dry-run", "-o=json"], flags].concat();
            keyspace.json(&args)["key"].clone()
        };
        keyspace.put(NAME, "plain").await;
        keyspace.delete(NAME).await;
        assert_eq!(restored(&keyspace, &[]), NAME);

        keyspace.put(KEY, object("ClusterRole", json!({}))).await;
        let snapshot = path_in(&keyspace.data, "backup.db");
        keyspace.run(&["snapshot", "save", &snapshot]);
        keyspace.delete(KEY).await;
        assert_eq!(keyspace.json(&["history", NAME, "-o=json"])["key"], KEY);
        assert_eq!(restored(&keyspace, &[]), KEY);

        let revision = keyspace.put(NAME, "plain").await;
        keyspace.compact(revision).await;
        assert_eq!(restored(&keyspace, &["--snapshot", &snapshot]), KEY);
        assert!(keyspace.fail(&["undelete", NAME]).2.contains("exists"));
    }
}
