//! Tests of `load` and `diff` with files that `kvtool dump` has not written, and with pipes.

use super::{Keyspace, path_in, piped};
use crate::support::keyspace::put;
use crate::support::server::Program;
use serde_json::json;
use std::fs;
use std::io::{Read, Write};
use std::process::{Output, Stdio};

fn file(keyspace: &Keyspace, text: &str) -> String {
    let path = path_in(&keyspace.data, "keys");
    fs::write(&path, text).unwrap();
    path
}

fn load_from_pipe(keyspace: &Keyspace, text: &str) -> Output {
    let mut command = keyspace.command(&["load"]);
    command.stdin(Stdio::piped());
    let mut load = piped(command);
    let mut stdin = load.stdin.take().unwrap();
    stdin.write_all(text.as_bytes()).unwrap();
    drop(stdin);
    load.wait_with_output().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_json_of_get_is_loaded_whole_or_as_records() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    put(&keyspace.client, "/app/binary", vec![0xff, 0]).await;
    keyspace.put("/app/empty", "").await;
    keyspace.put_leased("/app/leased", "1", i64::MAX).await;
    let original = path_in(&keyspace.data, "original");
    fs::write(&original, keyspace.run(&["dump"])).unwrap();
    let get = ["get", "/app/", "--prefix", "-o=json"];
    let export = keyspace.json(&get);

    let path = file(&keyspace, &export.to_string());
    keyspace.run(&["del", "/app/", "--prefix"]);
    keyspace.run(&["load", &path]);
    keyspace.run(&["diff", &original]);
    keyspace.run(&["diff", &path]);

    let path = file(&keyspace, &export["kvs"].to_string());
    keyspace.run(&["del", "/app/", "--prefix"]);
    let (code, _, error) = keyspace.fail(&["load", &path]);
    assert!(code == 2 && error.contains("--input-format"), "{error}");
    keyspace.run(&["load", &path, "--input-format=etcdctl"]);
    keyspace.run(&["diff", &original]);
    keyspace.run(&["diff", &path, "--input-format=etcdctl"]);

    let keys_only = keyspace.run(&[&get[..], &["--keys-only"]].concat());
    let (code, _, error) = keyspace.fail(&["load", &file(&keyspace, &keys_only), "--overwrite"]);
    assert!(code == 2 && error.contains("--keys-only"), "{error}");
    let limited = keyspace.run(&[&get[..], &["--limit=1"]].concat());
    let (code, _, error) = keyspace.fail(&["load", &file(&keyspace, &limited)]);
    assert!(code == 2 && error.contains("--limit"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_map_is_loaded_and_compared() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.run(&["load", &file(&keyspace, "/app/a: 1.10\n/app/b: no\n")]);

    let same = json!({"/app/a": "1.10", "/app/b": "no"}).to_string();
    keyspace.run(&["diff", &file(&keyspace, &same)]);
    let other = same.replace("1.10", "1.1");
    assert_eq!(keyspace.fail(&["diff", &file(&keyspace, &other)]).0, 1);
}

/// The input is larger than the part of a pipe that stays in memory.
#[tokio::test(flavor = "multi_thread")]
async fn a_pipe_is_checked_to_its_end_before_the_first_write() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let record = |key: u32| format!("{}\n", json!({"key": format!("/{key}"), "value": "v"}));
    let records = String::from_iter((0..300).map(record));
    let refused = load_from_pipe(&keyspace, &format!("{records}failed\n"));
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
    assert_eq!(keyspace.run(&["dump"]), "");

    let padding = " ".repeat(17 << 20);
    let loaded = load_from_pipe(&keyspace, &format!("{records}{padding}{}", record(300)));
    assert!(loaded.status.success(), "{loaded:?}");
    assert_eq!(keyspace.run(&["dump"]).lines().count(), 301);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closed_pipe_hides_no_conflict_of_a_dry_run() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "old").await;
    let path = file(&keyspace, r#"{"key":"a","value":"new"}"#);

    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut load = keyspace.command(&["load", &path, "--dry-run"]);
    let output = load.stdout(writer).output().unwrap();
    assert_eq!(output.status.code(), Some(4), "{output:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_input_and_unknown_fields_are_refused() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    for (text, cause) in [
        ("", "it is empty"),
        ("\n", "it is empty"),
        (r#"{"revision":1,"records":[]}"#, "no records"),
        (r#"[{"key":"a/b","flags":0,"value":"Yg=="}]"#, "\"flags\""),
        ("- key: /a\n  value: b\n  ttl: 5\n", "\"ttl\""),
        (
            r#"{"records":[{"key":"/a","value":"b"}],"/c":"d"}"#,
            "\"/c\"",
        ),
    ] {
        let (code, _, error) = keyspace.fail(&["load", &file(&keyspace, text)]);
        assert!(code == 2 && error.contains(cause), "{text}: {error}");
    }
    assert_eq!(keyspace.run(&["dump"]), "");
    assert_eq!(keyspace.fail(&["diff", &file(&keyspace, "")]).0, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_dump_of_a_writer_that_was_killed_or_has_failed_is_refused() {
    let mut source = Keyspace::new(&Program::Kvtool).await;
    let target = Keyspace::new(&Program::Kvtool).await;
    // All lines of JSON have 1,024 bytes, so a full pipe would end between two of them.
    for _ in 0..100 {
        source.put("/000", "").await;
    }
    source.delete("/000").await;
    for number in 100..900 {
        source.put(&format!("/{number}"), vec![b'v'; 945]).await;
    }
    assert_eq!(source.run(&["dump", "/100"]).len(), 1024);

    let assert_refused = |text: &str| {
        let (code, _, error) = target.fail(&["load", &file(&target, text)]);
        assert!(code == 2 && error.contains("truncated"), "{error}");
    };
    for format in ["jsonl", "json", "yaml"] {
        let mut dump = piped(source.command(&["dump", "-o", format]));
        let mut out = dump.stdout.take().unwrap();
        let mut start = vec![0; 4096];
        out.read_exact(&mut start).unwrap();
        dump.kill().unwrap();
        dump.wait().unwrap();
        out.read_to_end(&mut start).unwrap();
        assert_refused(&String::from_utf8(start).unwrap());
    }

    // This encoding fails at the last record.
    source.put("/binary", vec![0xff]).await;
    for format in ["jsonl", "json", "yaml"] {
        let (_, text, _) = source.fail(&["dump", "--encoding=text", "-o", format]);
        assert!(text.contains("/899"), "{format}");
        assert_refused(&text);
    }
    assert_eq!(target.run(&["dump"]), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_overlong_record_is_refused_in_little_memory() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let path = path_in(&keyspace.data, "long.zst");
    for start in [r#"{"key":"/a","value":""#, "/a: "] {
        let text = start
            .as_bytes()
            .chain(std::io::repeat(b'a').take(300 << 20));
        fs::write(&path, zstd::encode_all(text, 1).unwrap()).unwrap();

        let mut load = crate::support::clean("sh");
        load.args(["-c", r#"ulimit -c 0; ulimit -d 262144; exec "$@""#, "sh"]);
        load.args([crate::support::KVTOOL, "load", &path, "--endpoints"]);
        load.arg(keyspace.server.endpoint());
        // The stacks of threads count against the limit.
        load.env("TOKIO_WORKER_THREADS", "2");
        let (code, _, error) = super::failed(load);
        assert!(code == 2 && error.contains("exceeds"), "{error}");
    }
}
