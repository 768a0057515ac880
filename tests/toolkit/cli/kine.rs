//! Tests that every command gives the right result on a real kine, or fails.

use super::{Keyspace, keys, lines, path_in, piped};
use crate::support::client::Client;
use crate::support::kine;
use crate::support::server::Program;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

impl Keyspace {
    async fn kine(program: &Path) -> Self {
        let data = TempDir::new().unwrap();
        let server = kine::start(program, data.path());
        let client = Client::connect(&server.endpoint()).await.unwrap();
        Self {
            server,
            client,
            data,
        }
    }

    /// Loads one key. That is the only way to write to an old kine without its transactions.
    fn load_key(&self, key: &str, value: &str) {
        let path = path_in(&self.data, "record");
        fs::write(&path, json!({"key": key, "value": value}).to_string()).unwrap();
        self.run(&["load", "--overwrite", &path]);
    }
}

/// Returns a kvtool with more keys than one page holds, and a kine into which they were loaded.
async fn original_and_copy(program: &Path) -> (Keyspace, Keyspace) {
    let mut original = Keyspace::new(&Program::Kvtool).await;
    for number in 0..40 {
        let key = format!("/registry/pods/shop/web-{number}");
        original.put(&key, number.to_string()).await;
    }
    for key in [
        "/registry/namespaces/shop",
        "/registry/podsx/a/b",
        "/a_b/c",
        "/aXb/e",
    ] {
        original.put(key, b"\0\xff").await;
    }
    original.put_leased("/registry/events/shop/a", "", 7).await;
    original.put("compact_rev_key", "1").await;
    let dump = path_in(&original.data, "dump");
    fs::write(&dump, original.run(&["dump"])).unwrap();
    let copy = Keyspace::kine(program).await;
    let counts = copy.json(&["load", &dump, "-o=json"]);
    assert_eq!([&counts["created"], &counts["skipped"]], [45, 1]);
    assert_eq!(copy.json(&["load", &dump, "-o=json"])["unchanged"], 45);
    (original, copy)
}

#[tokio::test(flavor = "multi_thread")]
async fn reads_return_the_same_keys_as_on_etcd() {
    for program in kine::programs("reads on kine") {
        let (original, mut copy) = original_and_copy(&program).await;
        let read = |keyspace: &Keyspace, flags: &[&str]| {
            let mut records = lines(&keyspace.warned(&[&["dump"][..], flags].concat()).0);
            records.retain(|it| it["key"] != "/registry/health" && it["key"] != "compact_rev_key");
            let fields = ["key", "value", "value_base64", "version", "lease_ttl"];
            Vec::from_iter(records.iter().map(|it| fields.map(|name| it[name].clone())))
        };
        for flags in [
            &[][..],
            &["--keys-only", "--page-size=1"],
            &["--namespace=shop"],
            &["--prefix=/registry/pods"],
            &["--prefix=/registry/pods/shop/web-1"],
            &["--prefix=/a_b/"],
            &["--from=/registry/pods/shop/web-3", "--limit=4"],
            &["--from=/aXb/e", "--to=/registry/pods/shop/web-2"],
            &["/registry/pods/shop/web-1"],
        ] {
            let expected = read(&original, flags);
            assert!(!expected.is_empty(), "{flags:?}");
            assert_eq!(read(&copy, flags), expected, "{program:?} {flags:?}");
        }

        let endpoint = original.server.endpoint();
        let (same, _) = copy.warned(&["diff", &endpoint]);
        assert!(same.ends_with("0 changed, 45 unchanged\n"), "{same}");
        let revision = copy.json(&["status", "-o=json"])[0]["revision"].clone();
        copy.load_key("/a_b/c", "changed");
        copy.load_key("/a_b/d", "added");
        let (code, text, _) = copy.fail(&["diff", &format!("@{revision}"), "--prefix=/a"]);
        assert_eq!(code, 1);
        assert!(
            text.ends_with("1 added, 0 removed, 1 changed, 1 unchanged\n"),
            "{text}"
        );

        copy.compact(revision.as_i64().unwrap()).await;
        assert_eq!(keys(&copy.run(&["dump", "--prefix=/a_b/"])).len(), 2);
        let (report, _) = copy.warned(&["inspect-keyspace", "--kubernetes", "-o=json"]);
        let report: Value = serde_json::from_str(&report).unwrap();
        assert_eq!(report["total"]["objects"], 47);
        assert_eq!(report["total"]["writes"], Value::Null);
        assert_eq!(report["total"]["history_bytes"], Value::Null);
        for args in [
            &["dump", "--history"][..],
            &["inspect-keyspace", "--versions"],
            &["check"],
            &["compact", "--keep-last=2"],
        ] {
            let (code, text, error) = copy.fail(args);
            assert!(code == 4 && error.contains("is kine"), "{args:?}: {error}");
            assert_eq!(text, "");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn watches_count_only_new_writes_in_their_range() {
    for program in kine::programs("watches on kine") {
        let kine = Keyspace::kine(&program).await;
        kine.load_key("/old/a", "1");
        for args in [
            &["inspect-keyspace", "--growth=2s", "-o=json"][..],
            &["top", "--once", "--interval=2s", "-o=json"],
        ] {
            // On a slow machine, the two seconds may pass between two writes.
            let mut attempts = (0..10).map(|_| written_prefixes(&kine, args));
            let written = attempts.find(|prefixes| !prefixes.is_empty());
            assert_eq!(written, Some(vec![json!("/busy/")]), "{program:?} {args:?}");
        }
    }
}

/// Writes under `/busy/` while a command runs, and returns the prefixes for which it reports puts.
fn written_prefixes(kine: &Keyspace, args: &[&str]) -> Vec<Value> {
    let mut child = piped(kine.command(args));
    for number in (0..).take_while(|_| child.try_wait().unwrap().is_none()) {
        kine.load_key("/busy/a", &number.to_string());
    }
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let rows = report.get("groups").unwrap_or(&report["prefixes"]);
    let is_written = |row: &&Value| {
        let puts = row.get("puts_per_second").unwrap_or(&row["growth"]["puts"]);
        puts.as_f64().unwrap() > 0.0
    };
    let written = rows.as_array().unwrap().iter().filter(is_written);
    written.map(|row| row["prefix"].clone()).collect()
}
