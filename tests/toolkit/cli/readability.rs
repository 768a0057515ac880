//! Tests that `load` and `undelete` write only what kube-apiserver can read.

use super::secrets::encrypted;
use super::undelete::{cluster, paste};
use super::{Keyspace, path_in};
use crate::support::server::Program;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::fs;

const LOST: &str = "/registry/secrets/shop/lost";
const LIVE: &str = "/registry/secrets/shop/live";
const SECRET: &[u8] = br#"{"apiVersion":"v1","kind":"Secret"}"#;

/// What a load does with one object.
#[derive(Debug, PartialEq)]
enum Outcome {
    Writes,
    Converts,
    Warns,
    NeedsForce,
    Refuses,
}
use Outcome::{Converts, NeedsForce, Refuses, Warns, Writes};

fn dump(keyspace: &Keyspace, records: &[(&str, &[u8])]) -> String {
    let lines = records.iter().map(|(key, value)| {
        json!({"key": key, "value_base64": STANDARD.encode(value)}).to_string() + "\n"
    });
    let path = path_in(&keyspace.data, "dump");
    fs::write(&path, String::from_iter(lines)).unwrap();
    path
}

fn outcome(keyspace: &Keyspace, records: &[(&str, &[u8])], flags: &[&str]) -> Outcome {
    let mut command = keyspace.command(&["load", &dump(keyspace, records), "--dry-run"]);
    let output = command.args(flags).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    match output.status.code() {
        Some(0) if said.contains("cannot tell") => Warns,
        Some(0) if said.contains("converting") => Converts,
        Some(0) => Writes,
        Some(4) if said.contains("cannot read") => {
            let forced = command.arg("--force").output().unwrap();
            if forced.status.success() {
                NeedsForce
            } else {
                Refuses
            }
        }
        _ => panic!("{output:?}"),
    }
}

/// Stores a Secret with a provider such as `aescbc1`. The digit stands for its secret or key ID.
fn sealed(provider: &str, key: &str) -> Vec<u8> {
    match provider.split_at(provider.len() - 1) {
        _ if provider == "identity" => SECRET.to_vec(),
        ("kms", id) => format!("k8s:enc:kms:v2:k:\x12\x01{id}").into_bytes(),
        (name, digit) => encrypted(name, digit.repeat(32).as_bytes(), key, SECRET.to_vec()),
    }
}

/// Writes an encryption configuration, and returns the flag that names it.
fn configure(keyspace: &Keyspace, resource: &str, providers: &str) -> String {
    let entry = |provider: &str| match provider.split_at(provider.len() - 1) {
        _ if provider == "identity" => json!({"identity": {}}),
        ("kms", _) => json!({"kms": {"apiVersion": "v2", "name": "k"}}),
        (name, digit) => {
            json!({name: {"keys": [{"name": "k", "secret": STANDARD.encode(digit.repeat(32))}]}})
        }
    };
    let providers = Vec::from_iter(providers.split(' ').map(entry));
    let config = json!({"resources": [{"resources": [resource], "providers": providers}]});
    let path = path_in(&keyspace.data, "keys.json");
    fs::write(&path, config.to_string()).unwrap();
    format!("--encryption-config={path}")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_file_and_the_live_objects_decide_about_the_encryption() {
    let mut keyspace = cluster(&Program::Kvtool).await;
    for (backup, live, file, expected) in [
        ("aescbc1", "aescbc1", "aescbc1", Writes),
        ("aescbc1", "aescbc2", "aescbc2", Refuses),
        ("aescbc1", "aesgcm2", "aesgcm2 identity", Refuses),
        ("aescbc1", "aesgcm2", "aesgcm2 aescbc1", Converts),
        ("aescbc1", "aesgcm2", "aescbc1 aesgcm2", Converts),
        ("aescbc1", "aesgcm2", "aescbc1", NeedsForce),
        ("aescbc1", "aesgcm2", "", NeedsForce),
        ("aescbc1", "aescbc2", "", Warns),
        ("aescbc1", "", "aescbc1", Warns),
        ("aescbc1", "", "aescbc2", Refuses),
        ("aescbc1", "identity", "", NeedsForce),
        ("aescbc1", "identity", "identity", Refuses),
        ("aescbc1", "identity", "identity aescbc1", NeedsForce),
        ("aescbc1", "identity", "aescbc1 identity", NeedsForce),
        ("aescbc1", "kms1", "kms1 aescbc1", Warns),
        ("identity", "identity", "", Writes),
        ("identity", "", "", Warns),
        ("identity", "secretbox1", "", NeedsForce),
        ("identity", "secretbox1", "secretbox1", Converts),
        ("identity", "kms1", "kms1", Refuses),
        ("kms1", "kms1", "kms1", Warns),
        ("kms1", "kms2", "kms2", NeedsForce),
        ("kms1", "aescbc1", "aescbc1", Refuses),
    ] {
        keyspace.delete(LIVE).await;
        if !live.is_empty() {
            keyspace.put(LIVE, sealed(live, LIVE)).await;
        }
        let flag = (!file.is_empty()).then(|| configure(&keyspace, "secrets", file));
        let found = outcome(
            &keyspace,
            &[(LOST, &sealed(backup, LOST))],
            flag.as_deref().as_slice(),
        );
        assert_eq!(found, expected, "{backup}, {live}, {file}");
    }
    let value = sealed("aescbc1", LOST);
    for (resource, expected) in [("*.", Writes), ("*.*", Writes), ("*.apps", Refuses)] {
        let flag = configure(&keyspace, resource, "aescbc1");
        assert_eq!(outcome(&keyspace, &[(LOST, &value)], &[&flag]), expected);
    }
    // A value that will not be written does not matter.
    assert_eq!(
        outcome(&keyspace, &[(LIVE, SECRET)], &["--skip-existing"]),
        Writes
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moved_value_is_encrypted_for_its_new_key_only_once() {
    const OLD: &str = "/old/secrets/shop/lost";
    let mut keyspace = cluster(&Program::Kvtool).await;
    keyspace.put(LIVE, sealed("aesgcm1", LIVE)).await;
    let value = sealed("aesgcm1", OLD);
    let keys = configure(&keyspace, "secrets", "aesgcm1");
    for (prefix, without_keys) in [("/registry", NeedsForce), ("/unused", Warns)] {
        let rewrite = format!("--rewrite-prefix=/old={prefix}");
        assert_eq!(
            outcome(&keyspace, &[(OLD, &value)], &[&rewrite]),
            without_keys
        );
        let path = dump(&keyspace, &[(OLD, &value)]);
        let load = ["load", &path, &rewrite, &keys, "-o=json"];
        keyspace.warned(&load);
        assert_eq!(keyspace.json(&load)["unchanged"], 1);
        let key = OLD.replace("/old", prefix);
        let record = keyspace.json(&["dump", &key, "--decode=kubernetes", &keys]);
        assert_eq!(record["object"]["kind"], "Secret");
    }
}

fn object(api_version: &str, kind: &str) -> Vec<u8> {
    let metadata = json!({"name": "x", "namespace": "shop"});
    json!({"apiVersion": api_version, "kind": kind, "metadata": metadata})
        .to_string()
        .into()
}

/// Returns a definition whose first version is the storage version.
fn definition(versions: &[&str]) -> Vec<u8> {
    let version = |name: &&str| json!({"name": name, "storage": *name == versions[0]});
    let spec = json!({
        "group": "a.io",
        "names": {"kind": "Mouse", "plural": "mice"},
        "versions": Value::from_iter(versions.iter().map(version)),
    });
    let kind = "CustomResourceDefinition";
    json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": kind, "spec": spec})
        .to_string()
        .into()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_version_kind_and_name_must_fit_the_key() {
    const MICE: &str = "/registry/apiextensions.k8s.io/customresourcedefinitions/mice.a.io";
    const MOUSE: &str = "/registry/a.io/mice/shop/x";
    const JOB: &str = "/registry/cronjobs/shop/x";
    let mut keyspace = cluster(&Program::Kvtool).await;
    let job = object("batch/v1", "CronJob");
    keyspace.put(MICE, definition(&["v3", "v2"])).await;
    keyspace
        .put("/registry/cronjobs/shop/live", job.clone())
        .await;
    keyspace
        .put(
            "/k8s/prod/namespaces/kube-system",
            object("v1", "Namespace"),
        )
        .await;
    let head = b"\0k8s\0";
    let checksum = crc32c::crc32c_append(crc32c::crc32c(head), &job);
    let framed = [&head[..], &checksum.to_le_bytes(), &job].concat();
    for (key, value, expected) in [
        (JOB, job.clone(), Writes),
        (JOB, framed, Converts),
        (JOB, object("batch/v2alpha1", "CronJob"), NeedsForce),
        (JOB, object("v1", "Pod"), Refuses),
        (JOB, b"k8s\0\xff".to_vec(), NeedsForce),
        (JOB, b"text".to_vec(), Refuses),
        ("/registry/other/shop/x", b"text".to_vec(), Writes),
        ("/registry/cronjobs/other/x", job.clone(), Refuses),
        ("/k8s/prod/cronjobs/other/x", job.clone(), Refuses),
        ("/staging/cronjobs/other/x", job, Writes),
        (
            "/registry/jobs/shop/x",
            object("batch/v2alpha1", "Job"),
            Warns,
        ),
        (MOUSE, object("a.io/v3", "Mouse"), Writes),
        (MOUSE, object("a.io/v2", "Mouse"), Warns),
        (MOUSE, object("a.io/v1", "Mouse"), Refuses),
        (MOUSE, object("a.io/v3", "Rat"), Refuses),
        (MOUSE, b"{}".to_vec(), Refuses),
        (
            "/registry/a.io/rats/shop/x",
            object("a.io/v1", "Rat"),
            Warns,
        ),
    ] {
        let found = outcome(&keyspace, &[(key, &value)], &[]);
        assert_eq!(found, expected, "{key}: {}", value.escape_ascii());
    }

    // The definition that counts is the one that the server will have after the load.
    let old = [
        (MICE, &definition(&["v1"])[..]),
        (MOUSE, &object("a.io/v1", "Mouse")[..]),
    ];
    assert_eq!(outcome(&keyspace, &old, &["--skip-existing"]), Refuses);
    keyspace.put(MOUSE, object("a.io/v3", "Mouse")).await;
    assert_eq!(outcome(&keyspace, &old, &["--overwrite"]), Writes);
    assert_eq!(outcome(&keyspace, &old[..1], &["--overwrite"]), Refuses);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_commands_undo_a_doubtful_load() {
    let mut keyspace = cluster(&Program::Kvtool).await;
    keyspace.put(LIVE, sealed("aescbc2", LIVE)).await;
    let value = sealed("aescbc1", LOST);
    let revision = keyspace.put(LOST, value.clone()).await;
    keyspace.compact(revision).await;
    let keys = [
        LOST,
        LIVE,
        "/registry/secrets/shop/a $b'",
        "/registry/secrets/shop/a\\'\n",
    ];
    let path = dump(&keyspace, &keys.map(|key| (key, &value[..])));
    let (_, said) = keyspace.warned(&["load", &path, "--overwrite"]);
    let undo = said.split_once("to them:\n").unwrap().1;
    paste(&keyspace, undo);
    keyspace.run(&["diff", &format!("@{revision}")]);
    // The commands fail once a compaction has removed the old value.
    let revision = keyspace.put(LIVE, value.clone()).await;
    keyspace.compact(revision).await;
    paste(&keyspace, &format!("! {{\n{undo}\n}}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn plain_key_comes_back_where_no_api_server_has_run() {
    const KEY: &str = "/registry/jobs/1";
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put(KEY, b"text".to_vec()).await;
    keyspace.delete(KEY).await;
    let output = keyspace.command(&["undelete", KEY]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(keyspace.json(&["dump", KEY])["value"], "text");
}
