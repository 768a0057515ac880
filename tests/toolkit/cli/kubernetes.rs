//! Tests the decoding of Kubernetes' objects, and the recipes of the guide.
//!
//! `samples/kubernetes.db.gz` is a snapshot of the etcd of a kube-apiserver 1.34, in which the Cart
//! `cbor` is stored as CBOR and the Secret `sealed` is encrypted. `samples/kubectl.json.gz` and
//! `samples/pod.yaml` hold what `kubectl get` printed for it.

use super::{Keyspace, kvtool, lines, succeeded};
use crate::support;
use crate::support::server::{Program, free_port};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn sample(name: &str) -> String {
    format!("{ROOT}/tests/toolkit/cli/samples/{name}")
}

fn on_sample(args: &[&str]) -> String {
    succeeded(kvtool(
        &[args, &["--snapshot", &sample("kubernetes.db.gz")]].concat(),
    ))
}

fn decoded(flags: &[&str]) -> String {
    on_sample(&[&["dump", "--decode=kubernetes"][..], flags].concat())
}

#[test]
fn objects_equal_those_of_kubectl() {
    let mut unzip = Command::new("gzip");
    unzip.args(["-dc", &sample("kubectl.json.gz")]);
    let listed: Value = serde_json::from_str(&succeeded(unzip)).unwrap();
    let flags = ["--show-secrets", "--show-managed-fields"];
    let records = lines(&decoded(&flags));
    let objects = Vec::from_iter(records.iter().filter_map(|record| record.get("object")));
    let mut kinds = BTreeSet::new();
    for expected in listed["items"].as_array().unwrap() {
        let (kind, metadata) = (expected["kind"].as_str().unwrap(), &expected["metadata"]);
        // These are not stored, are served in a second group, or are encrypted.
        if kind == "ComponentStatus"
            || expected["apiVersion"] == "events.k8s.io/v1"
            || metadata["name"] == "sealed"
        {
            continue;
        }
        let mut found = objects.iter().copied();
        let found = found.find(|it| it["metadata"]["uid"] == metadata["uid"]);
        let mut expected = expected.clone();
        if kind == "DeviceClass" {
            // A new API is stored in its previous version for one release.
            expected["apiVersion"] = "resource.k8s.io/v1beta2".into();
        }
        assert_eq!(found, Some(&expected));
        kinds.insert(kind);
    }
    assert!(kinds.len() > 30, "{kinds:?}");
    for record in &records {
        let is_partial = record.get("envelope").or(record.get("unknown_fields"));
        assert_eq!(is_partial, None, "{record}");
    }

    let yaml = decoded(&[flags[0], flags[1], "-o=yaml"]);
    let documents = serde_yaml::Deserializer::from_str(&yaml);
    let documents = Vec::from_iter(documents.map(|it| Value::deserialize(it).unwrap()));
    assert_eq!(Vec::from_iter(&documents), objects);
    let pod = decoded(&["/registry/pods/shop/web-0", "-o=yaml"]);
    let expected = std::fs::read_to_string(sample("pod.yaml")).unwrap();
    // kubectl quotes fewer strings.
    let unquoted = |text: &str| text.replace('"', "");
    assert!(unquoted(&pod).ends_with(&unquoted(&expected)), "{pod}");
    let namespace = decoded(&["/registry/namespaces/shop", "-o=yaml"]);
    assert!(namespace.contains("\"on\": \"no\"\n"), "{namespace}");
}

#[test]
fn secrets_are_redacted_and_encryption_is_labelled() {
    for format in ["jsonl", "json", "yaml", "table"] {
        let text = decoded(&["--prefix=/registry/secrets/", "-o", format]);
        assert!(text.contains("aescbc") && text.contains("key1"), "{text}");
        // The second text is the password in base64.
        assert!(
            !text.contains("hunter2") && !text.contains("aHVudGVyMg"),
            "{text}"
        );
    }
    let secrets = lines(&decoded(&["--prefix=/registry/secrets/"]));
    assert_eq!(
        secrets[0]["object"]["data"],
        json!({"password": "(redacted)"})
    );
    let label = json!({"provider": "aescbc", "version": "v1", "key": "key1"});
    assert_eq!(secrets[1]["encrypted"], label);
}

/// Encodes a short protobuf field of bytes.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    [&[(number << 3) | 2, bytes.len() as u8][..], bytes].concat()
}

fn stored(kind: &str, object: &[u8]) -> Vec<u8> {
    let names = [field(1, b"v1"), field(2, kind.as_bytes())].concat();
    [b"k8s\0".to_vec(), field(1, &names), field(2, object)].concat()
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_decoded_is_described() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("1", stored("Future", b"abc")).await;
    keyspace
        .put("2", stored("Secret", b"\x12\x7fhunter2"))
        .await;
    keyspace
        .put("3", stored("ConfigMap", &field(15, b"new")))
        .await;
    keyspace.put("4", "k8s\0\x07").await;
    keyspace.put("5", "{\"plain\":1}").await;
    let records = lines(&keyspace.run(&["dump", "--decode=kubernetes"]));
    let error = "kvtool does not know this kind";
    let envelope = json!({"apiVersion": "v1", "kind": "Future", "bytes": 3, "error": error});
    assert_eq!(records[0]["envelope"], envelope);
    assert_eq!(records[1]["envelope"]["error"], "the object is malformed");
    assert_eq!(records[1].get("value"), None);
    assert_eq!(records[2]["unknown_fields"], 1);
    assert_eq!(records[3]["envelope"]["error"], "the envelope is malformed");
    assert_eq!(records[4]["value"], "{\"plain\":1}");

    let secret = |value: &[u8]| {
        stored(
            "Secret",
            &field(2, &[field(1, b"key"), field(2, value)].concat()),
        )
    };
    let before = format!("@{}", keyspace.put("secret", secret(b"old")).await);
    keyspace.put("secret", secret(b"new")).await;
    let hidden = keyspace.fail(&["diff", &before]).1;
    assert!(
        hidden.contains(".data.key: \"(redacted)\" -> \"(redacted)\"\n"),
        "{hidden}"
    );
    let shown = keyspace.fail(&["diff", &before, "--show-secrets"]).1;
    assert!(
        shown.contains(".data.key: \"b2xk\" -> \"bmV3\"\n"),
        "{shown}"
    );
}

#[test]
fn inspection_groups_by_resource_and_namespace() {
    let report = on_sample(&["inspect-keyspace", "--kubernetes", "-o=json"]);
    let report: Value = serde_json::from_str(&report).unwrap();
    let row = |list: &str, resource: Value, namespace: Value| {
        let mut rows = report[list].as_array().unwrap().iter();
        let found = rows.find(|it| it["resource"] == resource && it["namespace"] == namespace);
        found
            .unwrap_or_else(|| panic!("{resource} {namespace}"))
            .clone()
    };
    for (resource, namespace, objects) in [
        ("carts.example.com", "shop", 2),
        ("services", "shop", 1),
        ("nodes", "", 1),
        ("customresourcedefinitions.apiextensions.k8s.io", "", 1),
    ] {
        assert_eq!(
            row("groups", json!(resource), json!(namespace))["objects"],
            objects
        );
    }
    assert_eq!(
        row("resources", json!("services"), Value::Null)["objects"],
        2
    );
    // The namespace itself is cluster-scoped.
    let in_shop = on_sample(&["dump", "--namespace=shop"]).lines().count() - 1;
    assert_eq!(
        row("namespaces", Value::Null, json!("shop"))["objects"],
        in_shop
    );
    let versions = on_sample(&["dump", "--history"]).lines().count();
    assert_eq!(report["total"]["versions"], versions);
    let records = lines(&on_sample(&["dump", "--keys-only"]));
    let writes = records
        .iter()
        .map(|it| it["version"].as_u64())
        .max()
        .unwrap();
    assert_eq!(report["most_rewritten"][0]["writes"].as_u64(), writes);
}

#[test]
fn the_recipes_of_the_guide_work() {
    let mut script = Command::new("bash");
    script.arg(format!("{ROOT}/tests/toolkit/cli/recipes.sh"));
    script.args([support::KVTOOL, &free_port().to_string()]);
    let output = script.output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{error}");
}
