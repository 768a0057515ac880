//! Tests of `get`, `put`, `del` and `watch`.

use super::{Keyspace, failed, lines, path_in, piped, programs, succeeded};
use crate::support::server::{Program, Server, version_of};
use crate::support::skip;
use serde_json::json;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::Command;

/// Writes `count` keys that begin with `k/`, and one key on each side of them.
fn fill(keyspace: &Keyspace, count: usize) {
    let keys = (0..count).map(|it| format!("k/{it:04}"));
    let keys = keys.chain(["k".to_owned(), "k0".to_owned()]);
    let records = keys.map(|key| json!({"key": key, "value": key}).to_string() + "\n");
    let path = path_in(&keyspace.data, "dump");
    fs::write(&path, String::from_iter(records)).unwrap();
    keyspace.run(&["load", &path]);
}

#[tokio::test(flavor = "multi_thread")]
async fn output_equals_that_of_etcdctl() {
    if version_of("etcdctl".as_ref(), "version").is_none() {
        return skip("everyday commands", "etcdctl is not installed");
    }
    for program in programs("everyday commands") {
        let mut keyspace = Keyspace::new(&program).await;
        fill(&keyspace, 250);
        let endpoint = format!("--endpoints={}", keyspace.server.endpoint());
        let etcdctl = |args: &[&str]| {
            let mut command = Command::new("etcdctl");
            command.arg(&endpoint).args(args);
            succeeded(command)
        };
        for line in [
            "put a 2",
            "put a --ignore-value --prev-kv --lease 1f",
            "del a",
            "del a b --prev-kv",
            "del missing",
            "get a",
            "get a --rev 2",
            "get k/ --prefix",
            "get k/ --prefix --limit 100 --keys-only",
            "get k/ --prefix --limit 250",
            "get k/ --from-key --limit 170",
            "get k k/0230 --consistency s --limit 210",
            "get k --prefix --sort-by value --order descend --limit 120",
            "get k --print-value-only",
            "get a --hex",
            "get k --hex=true --prefix=true --keys-only=1 --limit 3",
            "get k --prefix=false --from-key=F --hex --print-value-only",
            "put a 2 --prev-kv=true --ignore-value=false --hex",
            "del a --from-key=false --prev-kv=True --hex",
        ] {
            let mut args = Vec::from_iter(line.split(' '));
            keyspace.put_leased("a", "1\n\x1b", 0x1f).await;
            let expected = etcdctl(&args);
            keyspace.put_leased("a", "1\n\x1b", 0x1f).await;
            if line.starts_with("del a b") {
                let (code, _, error) = keyspace.fail(&args);
                assert!(code == 2 && error.contains("--range"), "{error}");
                args.push("--range");
            }
            assert_eq!(keyspace.run(&args), expected, "{line}");
            if args[0] == "get" && !line.ends_with("value-only") {
                args.push("-w=json");
                assert_eq!(
                    lines(&keyspace.run(&args)),
                    lines(&etcdctl(&args)),
                    "{line}"
                );
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_level_lists_each_deeper_prefix_once() {
    for program in programs("one level") {
        let mut keyspace = Keyspace::new(&program).await;
        fill(&keyspace, 250);
        for key in ["k-", "l/", "l/a", "l/a/b/c", "l/a/d", "l/b"] {
            keyspace.put(key, "value").await;
        }
        let list = |prefix| keyspace.run(&["get", prefix, "--one-level"]);
        assert_eq!(list(""), "k\nk-\nk/\nk0\nl/\n");
        assert_eq!(list("l/"), "l/\nl/a\nl/a/\nl/b\n");
        let listed = keyspace.json(&["get", "l", "--one-level", "-o=json"]);
        assert_eq!(listed["kvs"], json!([{"key": "bC8="}]));
        assert_eq!(listed["count"], 5);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paced_delete_takes_several_revisions_and_keeps_to_its_range() {
    for program in programs("paced delete") {
        let mut keyspace = Keyspace::new(&program).await;
        fill(&keyspace, 1200);
        let before = keyspace.put("k", "").await;
        let (count, _) = keyspace.warned(&["del", "k/", "--prefix", "--dry-run"]);
        assert_eq!(count, "1200\n");
        for mistake in [["del", "", "--prefix"], ["del", "z", "a"]] {
            assert_eq!(keyspace.fail(&mistake).0, 2);
        }
        let done = keyspace.json(&["del", "k/", "--prefix", "--rate=100000", "-o=json"]);
        assert_eq!(done["deleted"], 1200);
        assert_eq!(done["header"]["revision"], before + 3);
        assert_eq!(
            keyspace.run(&["get", "", "--prefix", "--count-only"]),
            "2\n"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_secret_from_standard_input_is_redacted_when_decoded() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "data": {"a": "aGlkZGVu"}});
    let path = path_in(&keyspace.data, "value");
    fs::write(&path, secret.to_string()).unwrap();
    let mut put = keyspace.command(&["put", "s"]);
    put.stdin(File::open(path).unwrap());
    assert_eq!(succeeded(put), "OK\n");
    // Empty input leaves the key alone.
    assert_eq!(keyspace.fail(&["put", "s"]).0, 2);
    for (flag, is_shown) in [
        ("-o=simple", false),
        ("-o=json", false),
        ("--show-secrets", true),
    ] {
        let text = keyspace.run(&["get", "s", "--decode=kubernetes", flag]);
        assert!(
            text.contains("Secret") && text.contains("aGlkZGVu") == is_shown,
            "{text}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_continues_after_a_restart_without_a_gap_or_a_repeat() {
    for program in programs("watch") {
        let mut keyspace = Keyspace::new(&program).await;
        keyspace.put("a", "1").await;
        let mut watch = piped(keyspace.command(&["watch", "a", "--rev=1", "--prev-kv"]));
        let mut output = BufReader::new(watch.stdout.take().unwrap()).lines();
        let mut read = |count| Vec::from_iter(output.by_ref().take(count).map(Result::unwrap));
        assert_eq!(read(3), ["PUT", "a", "1"]);
        // The deletion happens on another port, where the watch cannot see it.
        let (data, port) = (keyspace.data.path(), keyspace.server.port());
        keyspace.server.kill();
        keyspace.server = Server::start(&program, data, &[]);
        keyspace.warned(&["del", "a"]);
        keyspace.server.terminate();
        keyspace.server = Server::start_at(&program, data, port, &[]);
        assert_eq!(read(5), ["DELETE", "a", "1", "a", ""]);
        watch.kill().unwrap();
        watch.wait().unwrap();
        keyspace.run(&["compact", "--keep-last=0"]);
        let (code, _, error) = keyspace.fail(&["watch", "a", "--rev=1"]);
        assert!(code == 4 && error.contains("revision is 3"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_value_of_a_switch_never_widens_a_delete() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    fill(&keyspace, 3);
    let command = |line: &str| keyspace.command(&Vec::from_iter(line.split(' ')));
    for line in [
        "del k --prefix --prefix=false",
        "del k --prefix=false --prefix=true",
        "del k --prefix=",
        "del k --prefix=flase",
        "del k --prefix false",
        "del k --prefix=false z",
        "del k --range=false z",
        "del --prev-kv 1 z",
        "del --prev-kv =true z",
        "del --prev-kv 1 -- z",
        "del k --prefix --dry-run=",
    ] {
        // The endpoint must precede `--`.
        let mut refused = keyspace.command(&[]);
        refused.args(line.split(' '));
        assert_eq!(failed(refused).0, 2, "{line}");
    }
    let mut overruled = command("del k --insecure-skip-tls-verify=false");
    overruled.env("KVTOOL_INSECURE_SKIP_TLS_VERIFY", "1");
    assert!(failed(overruled).2.contains("KVTOOL_INSECURE"));
    for (line, deleted) in [
        ("del --prev-kv 1", "0\n"),
        (
            "del k --prefix=false --insecure-skip-tls-verify=false",
            "1\n",
        ),
        ("del k --range=true k/0001", "1\n"),
        ("del --prefix=true k/", "2\n"),
    ] {
        assert_eq!(succeeded(command(line)), deleted, "{line}");
    }
}
