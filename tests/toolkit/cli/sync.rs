//! Tests of `load --sync` and `load --move`, which delete keys.

use super::{Keyspace, lines, path_in, programs};
use crate::support::prompt::sync_around;
use crate::support::server::Program;
use crate::support::skip;
use serde_json::{Value, json};
use std::fs;

impl Keyspace {
    /// Returns all keys with their values.
    fn map(&self) -> Value {
        let records = lines(&self.run(&["dump"]));
        let pairs = records
            .iter()
            .map(|record| (record["key"].as_str().unwrap(), record["value"].clone()));
        Value::from_iter(pairs)
    }

    /// Writes the input of a load, and returns its path.
    fn input(&self, text: &str) -> String {
        let path = path_in(&self.data, "input");
        fs::write(&path, text).unwrap();
        path
    }

    async fn put_all(&mut self, map: &Value) {
        for (key, value) in map.as_object().unwrap() {
            self.put(key, value.as_str().unwrap()).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_prefix_becomes_equal_to_its_source_after_a_confirmation() {
    for program in programs("load --sync") {
        let mut keyspace = Keyspace::new(&program).await;
        let before = json!({
            "/prod/edited": r#"{"size":2}"#, "/prod/new": "1", "/prod/same": "1",
            "/staging/edited": r#"{"size":1}"#, "/staging/same": "1",
            "/staging/stale": "1", "/staging/stale2": "1", "/staging0": "1", "/staging": "1",
        });
        keyspace.put_all(&before).await;
        let dump = keyspace.input(&keyspace.run(&["dump", "--prefix=/prod/"]));
        let sync = [
            "load",
            &dump,
            "--rewrite-prefix=/prod/=/staging/",
            "--sync=/staging/",
        ];
        let with = |flags: &[&'static str]| [&sync[..], flags].concat();

        let differences = "~ /staging/edited\n    .size: 1 -> 2\n- /staging/stale\n- /staging/stale2\n+ /staging/new\n";
        let preview = keyspace.run(&with(&["--dry-run"]));
        assert!(preview.starts_with(differences), "{preview}");
        let (code, shown, error) = keyspace.fail(&sync);
        assert_eq!((code, shown.as_str()), (2, differences));
        assert!(
            error.contains("delete 2 keys") && error.contains("--yes"),
            "{error}"
        );
        assert_eq!(keyspace.map(), before);

        let report = keyspace.run(&with(&["--yes"]));
        let expected = json!({
            "/prod/edited": r#"{"size":2}"#, "/prod/new": "1", "/prod/same": "1",
            "/staging/edited": r#"{"size":2}"#, "/staging/new": "1", "/staging/same": "1",
            "/staging0": "1", "/staging": "1",
        });
        assert_eq!(keyspace.map(), expected);
        // Without a difference, there is nothing to confirm.
        let counts = keyspace.json(&with(&["-o=json"]));
        assert_eq!([&counts["unchanged"], &counts["deleted"]], [3, 0]);

        let (_, undo) = report.split_once("compaction: ").unwrap();
        super::undelete::paste(&keyspace, &format!("{} --yes", undo.trim()));
        assert_eq!(keyspace.map(), before);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_doubtful_sync_changes_nothing() {
    let mut keyspace = super::undelete::cluster(&Program::Kvtool).await;
    keyspace
        .put_all(&json!({"/app/a": "1", "/app/b": "1", "/app/c": "1"}))
        .await;
    keyspace.put_leased("/locks/held", "", 7).await;
    let before = keyspace.map();
    let record = |key: &str| format!("{}\n", json!({"key": key, "value": "new"}));
    let whole = record("/app/a") + &record("/app/b");

    for (input, flags, code, problem) in [
        ("", "--sync=/app/", 2, "empty"),
        (
            r#"{"revision":5,"records":[]}"#,
            "--sync=/app/",
            2,
            "no records",
        ),
        (&whole[..whole.len() - 4], "--sync=/app/", 2, "truncated"),
        (&record("/app/a"), "--sync=/app/", 4, "--max-deletes 2"),
        (&whole, "--sync=/app/ --max-deletes=0", 4, "--max-deletes 1"),
        (&whole, "--sync=", 2, "empty"),
        (&whole, "--sync=/app", 2, "separator"),
        (&whole, "--sync=/locks/", 2, "outside the prefix"),
        (&whole.repeat(2), "--sync=/app/", 2, "earlier record"),
        (&whole, "--sync=/ --rewrite-prefix=/app/=/", 2, "overlap"),
        (&record("/locks/other"), "--sync=/locks/", 4, "has a lease"),
        (&record("/locks/held"), "--sync=/locks/", 4, "has a lease"),
        (
            &record("/registry/x"),
            "--sync=/registry/ --max-deletes=9",
            4,
            "finalizers",
        ),
    ] {
        let input = keyspace.input(input);
        let mut args = vec!["load", &input, "--yes"];
        args.extend(flags.split(' '));
        let (actual, _, error) = keyspace.fail(&args);
        assert!(
            actual == code && error.contains(problem),
            "{flags}: {actual} {error}"
        );
        assert_eq!(keyspace.map(), before, "{flags}");
    }

    let input = keyspace.input(&record("/locks/other"));
    keyspace.run(&["load", &input, "--yes", "--sync=/locks/", "--force"]);
    assert_eq!(keyspace.map()["/locks/held"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_deletes_a_copy_whose_lease_it_has_granted() {
    for program in programs("load --sync with leases") {
        let mut keyspace = Keyspace::new(&program).await;
        let sync = |keyspace: &Keyspace| {
            let dump = keyspace.input(&keyspace.run(&["dump", "--prefix=/a/"]));
            keyspace.run(&[
                "load",
                &dump,
                "--rewrite-prefix=/a/=/b/",
                "--sync=/b/",
                "--yes",
            ]);
        };
        keyspace.put("/a/color", "blue").await;
        keyspace.put_leased("/a/paused", "yes", 7).await;
        sync(&keyspace);
        assert!(keyspace.json(&["dump", "/b/paused"])["lease"].is_string());

        keyspace.delete("/a/paused").await;
        sync(&keyspace);
        assert_eq!(
            keyspace.map(),
            json!({"/a/color": "blue", "/b/color": "blue"})
        );
    }
}

/// Changes `key` while a sync waits for its confirmation.
async fn sync_during_write(keyspace: &mut Keyspace, input: &str, key: &str) -> Option<i32> {
    let endpoint = keyspace.server.endpoint();
    let write = async {
        keyspace.put(key, "theirs").await;
    };
    sync_around(&endpoint, input, "/app/", write).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_after_the_comparison_is_neither_overwritten_nor_deleted() {
    const TEST: &str = "load --sync beside a writer";
    for program in programs(TEST) {
        let mut keyspace = Keyspace::new(&program).await;
        let input = keyspace.input("/app/a: ours");
        keyspace
            .put_all(&json!({"/app/a": "1", "/app/b": "1", "/app/c": "1"}))
            .await;

        let Some(code) = sync_during_write(&mut keyspace, &input, "/app/a").await else {
            return skip(TEST, "script is not installed");
        };
        let expected = json!({"/app/a": "theirs", "/app/b": "1", "/app/c": "1"});
        assert_eq!((code, keyspace.map()), (4, expected));

        let code = sync_during_write(&mut keyspace, &input, "/app/b").await;
        let expected = json!({"/app/a": "ours", "/app/b": "theirs"});
        assert_eq!((code, keyspace.map()), (Some(4), expected));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_deletes_only_the_keys_that_it_has_copied() {
    for program in programs("load --move") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace
            .put_all(&json!({"/old/a": "1", "/old/b": "1", "/new/b": "other"}))
            .await;
        let dump = keyspace.input(&keyspace.run(&["dump", "--prefix=/old/"]));
        let rename = ["load", &dump, "--rewrite-prefix=/old/=/new/", "--move"];
        let refusal = |keyspace: &Keyspace, args: &[&str]| {
            let before = keyspace.map();
            let (_, _, error) = keyspace.fail(args);
            assert_eq!(keyspace.map(), before, "{args:?}");
            error
        };

        let nested = ["load", &dump, "--rewrite-prefix=/old/=/old/er/", "--move"];
        assert!(refusal(&keyspace, &nested).contains("overlap"));
        for open_ended in ["--rewrite-prefix=/old=/a/", "--rewrite-prefix=/old/=/a"] {
            let error = refusal(&keyspace, &["load", &dump, open_ended, "--move"]);
            assert!(error.contains("separator"), "{error}");
        }
        assert!(refusal(&keyspace, &rename).contains("--overwrite"));
        keyspace.delete("/new/b").await;
        keyspace.put("/old/b", "2").await;
        assert!(refusal(&keyspace, &rename).contains("has changed since it was dumped"));

        keyspace
            .put_all(&json!({"/old/b": "1", "/old/later": "1"}))
            .await;
        let (plan, _) = keyspace.warned(&[&rename[..], &["--dry-run"]].concat());
        assert!(
            plan.contains("create     /new/b\ndelete     /old/a\n"),
            "{plan}"
        );
        let (_, warning) = keyspace.warned(&rename);
        assert!(warning.contains("/old/later"), "{warning}");
        assert_eq!(
            keyspace.map(),
            json!({"/new/a": "1", "/new/b": "1", "/old/later": "1"})
        );
        assert!(refusal(&keyspace, &rename).contains("none of the old keys"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn deletes_are_split_if_the_server_refuses_so_many_at_once() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let many = Value::from_iter((0..300).map(|number| (format!("/app/{number}"), "1")));
    keyspace.run(&["load", &keyspace.input(&many.to_string())]);

    let input = keyspace.input("/app/0: 1");
    let flags = [
        "--sync=/app/",
        "--yes",
        "--max-deletes=299",
        "--batch-size=200",
        "-o=json",
    ];
    let counts = keyspace.json(&[&["load", &input][..], &flags].concat());
    assert_eq!(counts["deleted"], 299);
    assert_eq!(keyspace.map(), json!({"/app/0": "1"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_that_has_created_most_of_the_keys_can_be_undone() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("/app/old", "1").await;
    let input = keyspace.input("/app/a: 1\n/app/b: 1\n/app/c: 1");
    let report = keyspace.run(&["load", &input, "--sync=/app/", "--yes"]);
    keyspace.put("/app/later", "1").await;

    let (_, undo) = report.split_once("compaction: ").unwrap();
    super::undelete::paste(&keyspace, &format!("{} --yes", undo.trim()));
    assert_eq!(keyspace.map(), json!({"/app/old": "1"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dump_that_a_limit_has_cut_is_loaded_but_not_synced() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let all = json!({"/app/a": "1", "/app/b": "1", "/app/c": "1"});
    keyspace.put_all(&all).await;

    for format in ["-o=json", "-o=yaml"] {
        let cut = keyspace.input(&keyspace.run(&["dump", "--limit=2", format]));
        let (code, _, error) = keyspace.fail(&["load", &cut, "--sync=/app/", "--yes"]);
        assert!(code == 2 && error.contains("--limit"), "{error}");
        assert_eq!(keyspace.json(&["load", &cut, "-o=json"])["unchanged"], 2);

        let whole = keyspace.input(&keyspace.run(&["dump", "--limit=3", format]));
        keyspace.run(&["load", &whole, "--sync=/app/", "--yes"]);
        assert_eq!(keyspace.map(), all);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_from_another_cluster_may_take_back_the_leases_that_it_has_granted() {
    let mut source = Keyspace::new(&Program::Kvtool).await;
    let target = Keyspace::new(&Program::Kvtool).await;
    let sync = |source: &Keyspace| {
        let dump = target.input(&source.run(&["dump"]));
        target.json(&["load", &dump, "--sync=/app/", "--yes", "-o=json"])
    };
    source.put_leased("/app/gone", "1", 7).await;
    source.put_leased("/app/kept", "1", 7).await;
    sync(&source);
    assert!(target.json(&["dump", "/app/gone"])["lease"].is_string());
    assert_eq!(sync(&source)["unchanged"], 2);

    source.delete("/app/gone").await;
    source.put("/app/kept", "2").await;
    sync(&source);
    assert_eq!(target.map(), json!({"/app/kept": "2"}));
}
