//! Tests of `kvtool load`.

use super::{Keyspace, keys, lines, path_in, programs, succeeded};
use crate::support::client::Client;
use crate::support::keyspace::put_request;
use crate::support::server::{Program, Server};
use kvtool::pb::etcdserverpb::LeaseRevokeRequest;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::process::Command;
use tempfile::TempDir;

/// Returns a dump without the fields that a load does not preserve.
fn contents(dump: &str) -> Vec<Value> {
    let mut records = lines(dump);
    for record in &mut records {
        let fields = record.as_object_mut().unwrap();
        fields.retain(|name, _| !name.ends_with("revision") && name != "version");
    }
    records
}

/// Writes a file and returns its path.
fn file(files: &TempDir, text: &str) -> String {
    let path = path_in(files, "dump");
    fs::write(&path, text).unwrap();
    path
}

fn record(key: &str, value: &str) -> String {
    format!("{}\n", json!({"key": key, "value": value}))
}

#[tokio::test(flavor = "multi_thread")]
async fn every_format_is_loaded_exactly() {
    let files = TempDir::new().unwrap();
    for program in programs("load") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("a/empty", "").await;
        keyspace
            .put("a/text", "- \"x\": y,\r\n]}\0\u{85}\u{2028}\u{1f600} ")
            .await;
        keyspace.put_leased("a/leased", "1", -2).await;
        let binary = put_request(b"a/\xff\0", Vec::from_iter(0..=u8::MAX));
        keyspace.client.kv.put(binary).await.unwrap();
        let dump = keyspace.run(&["dump"]);
        let options = ["-o=jsonl", "-o=json", "-o=yaml", "--encoding=hex"];
        let dumps = options.map(|option| keyspace.run(&["dump", option]));
        for (number, text) in dumps.iter().enumerate() {
            let revoke = LeaseRevokeRequest { id: -2 };
            keyspace.client.lease.lease_revoke(revoke).await.unwrap();
            let rewrite = format!("--rewrite-prefix=a/={number}/a/");
            let mut load = keyspace.command(&["load", &rewrite]);
            load.stdin(File::open(file(&files, text)).unwrap());
            succeeded(load);
        }
        for number in 0..dumps.len() {
            // Each revocation has deleted the leased key of the load before it.
            let path = file(&files, &dump);
            let rewrite = format!("--rewrite-prefix=a/={number}/a/");
            let counts = keyspace.json(&["load", &path, &rewrite, "--dry-run", "-o=json"]);
            let unchanged = if number + 1 == dumps.len() { 4 } else { 3 };
            assert_eq!(counts["unchanged"], unchanged, "{number}: {counts}");
        }
        let path = file(&files, &dump);
        assert!(
            Command::new("gzip")
                .args(["-f", &path])
                .status()
                .unwrap()
                .success()
        );
        let target = Keyspace::new(&program).await;
        target.run(&["load", &format!("{path}.gz")]);
        assert_eq!(contents(&target.run(&["dump"])), contents(&dump));
        assert_eq!(lines(&dump)[1]["lease_ttl"], 600);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn existing_keys_are_replaced_only_on_request() {
    let files = TempDir::new().unwrap();
    for program in programs("load over existing keys") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("same", "1").await;
        keyspace.put("other", "old").await;
        let before = keyspace.run(&["dump"]);
        let dump = [
            record("new", "1"),
            record("other", "new"),
            record("same", "1"),
        ];
        let path = file(&files, &dump.concat());
        for flag in ["-o=json", "--dry-run"] {
            let (code, _, error) = keyspace.fail(&["load", &path, flag]);
            assert_eq!(code, 4, "{error}");
            assert!(error.contains("line 2: key \"other\" exists"), "{error}");
        }
        let load = |flags: &[&str]| {
            let counts = keyspace.json(&[&["load", &path, "-o=json"][..], flags].concat());
            ["created", "overwritten", "unchanged", "skipped"]
                .map(|it| counts[it].as_u64().unwrap())
        };
        assert_eq!(load(&["--overwrite", "--dry-run"]), [1, 1, 1, 0]);
        assert_eq!(keyspace.run(&["dump"]), before);
        assert_eq!(load(&["--skip-existing"]), [1, 0, 1, 1]);
        assert_eq!(lines(&keyspace.run(&["dump", "other"]))[0]["value"], "old");
        assert_eq!(load(&["--overwrite"]), [0, 1, 2, 0]);
        assert_eq!(contents(&keyspace.run(&["dump"])), lines(&dump.concat()));

        // The last record of a key wins, within a transaction and across transactions.
        let repeated: String = (0..40).map(|n| record("again", &n.to_string())).collect();
        keyspace.run(&[
            "load",
            &file(&files, &repeated),
            "--overwrite",
            "--batch-size=3",
        ]);
        assert_eq!(lines(&keyspace.run(&["dump", "again"]))[0]["value"], "39");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bad_dump_is_reported_with_its_line_before_the_first_write() {
    let files = TempDir::new().unwrap();
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let dump: String = (100..400).map(|n| record(&n.to_string(), "v")).collect();
    let cut = file(&files, &dump[..dump.len() * 2 / 3 + 5]);
    let (code, _, error) = keyspace.fail(&["load", &cut]);
    assert_eq!(code, 2, "{error}");
    assert!(
        error.contains("line 201: the record is truncated"),
        "{error}"
    );
    let counts = keyspace.json(&["load", &file(&files, &dump), "-o=json"]);
    assert_eq!([&counts["created"], &counts["unchanged"]], [300, 0]);
    assert_eq!(contents(&keyspace.run(&["dump"])), lines(&dump));

    let start = |format: &str, count: usize| -> String {
        let text = keyspace.run(&["dump", "--limit=3", "-o", format]);
        text.split_inclusive('\n').take(count).collect()
    };
    for (text, cause) in [
        (start("json", 3), "line 3: the dump is truncated"),
        (start("yaml", 9), "line 9: the dump is truncated"),
        (
            start("jsonl", 1) + "\n{\"key\":1}\n",
            "line 3: the record is malformed",
        ),
        (start("table", 2), "line 1: the record is malformed"),
        (
            keyspace.run(&["dump", "--keys-only"]),
            "line 1: the record has no value",
        ),
        (
            r#"{"key":"a","value_hex":"abc"}"#.to_owned(),
            "value_hex is not valid",
        ),
        (record("", "v"), "the key is empty"),
    ] {
        let (code, _, error) = keyspace.fail(&["load", &file(&files, &text)]);
        assert_eq!(code, 2, "{error}");
        assert!(error.contains(cause), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_never_lose_their_lease_silently() {
    let files = TempDir::new().unwrap();
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let expired = file(
        &files,
        r#"{"key":"a","value":"","lease":"1","lease_ttl":0}"#,
    );
    assert_eq!(keyspace.json(&["load", &expired, "-o=json"])["expired"], 1);
    let mut text = String::from_iter((0..500).map(|n| record(&format!("/{n}"), "v")));
    text += r#"{"key":"b","value":"","lease":"2"}"#;
    let unknown = file(&files, &text);
    for flag in ["--dry-run", "-o=json"] {
        let (code, _, error) = keyspace.fail(&["load", &unknown, flag]);
        assert_eq!(code, 4, "{error}");
        assert!(error.contains("--no-leases"), "{error}");
    }
    assert_eq!(keyspace.run(&["dump"]), "");
    keyspace.run(&["load", &unknown, "--no-leases"]);
    assert_eq!(
        contents(&keyspace.run(&["dump", "b"])),
        lines(&record("b", ""))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_joins_only_a_lease_that_it_has_had_on_that_server() {
    let files = TempDir::new().unwrap();
    let lease_of = |keyspace: &Keyspace, key: &str| {
        let record = keyspace.json(&["dump", key]);
        assert_eq!(record["lease_ttl"], 600, "{key}");
        record["lease"].as_str().unwrap().to_owned()
    };

    for program in programs("load with leases in use") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put_leased("/prod/a", "1", 7).await;
        keyspace.put_leased("/prod/b", "1", 7).await;
        let whole = keyspace.run(&["dump"]);
        let part = keyspace.run(&["dump", "/prod/a"]);

        // Copies share a lease with each other, but not with the originals or with other copies.
        let path = file(&files, &whole);
        for rewrite in ["/prod/=/staging/", "/prod/=/test/"] {
            let load = ["load", &path, "--rewrite-prefix", rewrite, "-o=json"];
            assert_eq!(keyspace.json(&load)["new_lease"], 2);
            assert_eq!(keyspace.json(&load)["unchanged"], 2);
        }
        let staging = lease_of(&keyspace, "/staging/a");
        assert_ne!(staging, "7");
        assert_eq!(lease_of(&keyspace, "/staging/b"), staging);
        assert_ne!(lease_of(&keyspace, "/test/a"), staging);
        keyspace.run(&["load", &file(&files, &part.replace("prod", "edited"))]);
        assert_ne!(lease_of(&keyspace, "/edited/a"), "7");

        keyspace.delete("/prod/a").await;
        keyspace.run(&["load", &file(&files, &part)]);
        assert_eq!(lease_of(&keyspace, "/prod/a"), "7");

        // A load that continues on another server keeps the ID, unless that server uses it.
        let mut other = Keyspace::new(&program).await;
        other.run(&["load", &file(&files, &part)]);
        other.run(&["load", &file(&files, &whole)]);
        assert_eq!(lease_of(&other, "/prod/b"), "7");
        other.put_leased("/unrelated", "1", 8).await;
        let leased = json!({"key": "/c", "value": "", "lease": "8", "lease_ttl": 600});
        other.run(&["load", &file(&files, &leased.to_string())]);
        assert_ne!(lease_of(&other, "/c"), "8");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn transactions_shrink_to_the_limits_of_the_server() {
    let files = TempDir::new().unwrap();
    for program in programs("load with low limits") {
        let data = TempDir::new().unwrap();
        let limits = ["--max-txn-ops=4", "--max-request-bytes=10000"];
        let server = Server::start(&program, data.path(), &limits);
        let client = Client::connect(&server.endpoint()).await.unwrap();
        let keyspace = Keyspace {
            server,
            client,
            data,
        };
        let mut dump: String = (10..30)
            .map(|n| record(&n.to_string(), &"v".repeat(3000)))
            .collect();
        // This fits in a put, but not in a transaction.
        dump += &record(&"k".repeat(1000), &"v".repeat(8500));
        keyspace.run(&["load", &file(&files, &dump)]);
        assert_eq!(keys(&keyspace.run(&["dump"])), keys(&dump));
        let (_, _, error) =
            keyspace.fail(&["load", &file(&files, &record("z", &"v".repeat(20_000)))]);
        assert!(
            error.contains("line 1: etcdserver: request is too large"),
            "{error}"
        );
    }
}
