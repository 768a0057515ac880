//! Tests the order in which `load` writes Kubernetes objects, and what `--namespace` selects.

use super::{Keyspace, lines, path_in};
use crate::support::server::Program;
use serde_json::{Value, json};
use std::fs;

const NAMESPACE: &str = "/registry/namespaces/shop";

/// Returns the key and the value of an object in the namespace `shop`. Its name is also its UID.
fn object(resource: &str, name: &str, owners: &[&str]) -> (String, String) {
    let owners = Vec::from_iter(owners.iter().map(|uid| json!({"uid": uid})));
    let metadata = json!({"uid": name, "namespace": "shop", "ownerReferences": owners});
    let object = json!({"apiVersion": "v1", "kind": "Any", "metadata": metadata});
    (
        format!("/registry/{resource}/shop/{name}"),
        object.to_string(),
    )
}

fn namespace(metadata: Value) -> (String, String) {
    let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
    (NAMESPACE.to_owned(), object.to_string())
}

/// Writes a dump in key order, and returns its path.
fn dump(keyspace: &Keyspace, records: &[(String, String)]) -> String {
    let line =
        |(key, value): &(String, String)| format!("{}\n", json!({"key": key, "value": value}));
    let mut lines = Vec::from_iter(records.iter().map(line));
    lines.sort();
    let path = path_in(&keyspace.data, "dump");
    fs::write(&path, lines.concat()).unwrap();
    path
}

#[tokio::test(flavor = "multi_thread")]
async fn owners_are_written_first_and_namespaces_last() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let annotations = json!({"kubernetes.io/service-account.uid": "pod"});
    let metadata = json!({"uid": "token", "annotations": annotations});
    let token = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata});
    let ordered = [
        object("z", "deployment", &[]),
        object("y", "set", &["deployment"]),
        object("x", "pod", &["deployment", "set"]),
        ("/registry/secrets/shop/token".to_owned(), token.to_string()),
        (
            "/registry/secrets/shop/a".to_owned(),
            "k8s:enc:kms:v2:k:...".to_owned(),
        ),
        namespace(json!({"uid": "shop"})),
    ];
    let (path, expected) = (dump(&keyspace, &ordered), ordered.map(|(key, _)| key));
    let (plan, warning) = keyspace.warned(&["load", &path, "--dry-run", "-o=json"]);
    assert!(warning.contains("--encryption-config"), "{warning}");
    let writes = expected
        .each_ref()
        .map(|key| json!({"action": "create", "key": key}));
    assert_eq!(
        serde_json::from_str::<Value>(&plan).unwrap()["writes"],
        json!(writes)
    );
    assert_eq!(keyspace.run(&["dump"]), "");

    keyspace.warned(&["load", &path]);
    let changes = lines(&keyspace.run(&["dump", "--history"]));
    assert_eq!(changes.len(), expected.len());
    for ((change, key), revision) in changes.iter().zip(expected).zip(2..) {
        assert_eq!(
            [&change["key"], &change["mod_revision"]],
            [&json!(key), &json!(revision)]
        );
    }
    // A repeated load finds nothing that a controller could replace.
    keyspace.warned(&["load", &path]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_that_controllers_would_undo_writes_nothing() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let (active, terminating) = (
        namespace(json!({})),
        namespace(json!({"deletionTimestamp": "now"})),
    );
    let (owner, pod) = (object("z", "set", &[]), object("pods", "pod", &["set"]));
    let sealed = (pod.0.clone(), "k8s:enc:aescbc:v1:k:...".to_owned());
    for (stored, records, remedy) in [
        (None, vec![owner.clone(), sealed], "add --encryption-config"),
        (
            None,
            vec![owner.clone(), terminating.clone()],
            "an older backup",
        ),
        (
            Some(&terminating),
            vec![owner.clone(), active.clone()],
            "wait until",
        ),
        (
            Some(&active),
            vec![owner.clone(), pod.clone()],
            "stop kube-controller-manager",
        ),
    ] {
        if let Some((key, value)) = stored {
            keyspace.put(key, value.clone()).await;
        }
        let (before, path) = (keyspace.run(&["dump"]), dump(&keyspace, &records));
        for flag in ["--dry-run", "--skip-existing"] {
            let (code, _, error) = keyspace.fail(&["load", &path, flag]);
            assert!(code == 4 && error.contains(remedy), "{remedy}: {error}");
        }
        assert_eq!(keyspace.run(&["dump"]), before);
    }
    let (_, warning) = keyspace.warned(&["load", &dump(&keyspace, &[pod]), "--force"]);
    assert!(warning.contains("has no owner of"), "{warning}");
    assert_eq!(
        keyspace.run(&["dump", "--namespace=shop"]).lines().count(),
        2
    );

    // No object of a dump that was cut off is written.
    let path = dump(&keyspace, std::slice::from_ref(&owner));
    fs::write(&path, format!("[{}", fs::read_to_string(&path).unwrap())).unwrap();
    assert_eq!(keyspace.fail(&["load", &path]).0, 2);
    assert_eq!(keyspace.run(&["dump", &owner.0]), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_selection_without_keys_fails_with_its_cause() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let fails = |keyspace: &Keyspace, args: &[&str], cause: &str| {
        let (code, _, error) = keyspace.fail(args);
        assert!(code > 1 && error.contains(cause), "{args:?}: {error}");
    };
    fails(
        &keyspace,
        &["dump", "--namespace=shop"],
        "no namespace at all",
    );
    for name in ["a", "b", "c", "d", "e", "shop"] {
        keyspace
            .put(&format!("/k8s/prod/namespaces/{name}"), "")
            .await;
    }
    let typo = ["--namespace=shopp", "--etcd-prefix=/k8s/prod/"];
    fails(&keyspace, &["dump", typo[0], typo[1]], "names are shop,");
    fails(
        &keyspace,
        &["diff", "@2", typo[0], typo[1]],
        "names are shop,",
    );

    let path = dump(&keyspace, &[("a".to_owned(), String::new())]);
    let load = ["load", &path, "--rewrite-prefix=/b=/c", "--force"];
    fails(&keyspace, &load[..3], "no key begins");
    fails(&keyspace, &load, "no key begins");
    assert_eq!(keyspace.run(&["dump", "--prefix=a"]), "");

    let (_, text, _) = keyspace.fail(&["diff", "@2", "--namespace=shop", typo[1]]);
    assert!(
        text.ends_with("/shop\n1 added, 0 removed, 0 changed, 0 unchanged\n"),
        "{text}"
    );
}
