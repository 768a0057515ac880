//! Tests that dumps and snapshots are read in the forms in which people keep them.

use super::{Keyspace, lines, path_in};
use crate::support::server::Program;
use serde_json::{Value, json};
use std::fs;
use std::io::Write;
use std::process::Stdio;

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

/// Runs a subcommand that must succeed with `input` in a pipe, and returns its stdout.
fn with_input(keyspace: &Keyspace, args: &[&str], input: &[u8]) -> String {
    let mut command = keyspace.command(args);
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dump_that_was_saved_again_has_the_same_keys() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "\"records\":[{\\\"\u{feff}\n").await;
    // One of the two runs has a surrogate pair across the end of a buffer.
    let run = "\u{1f600}".repeat(20_000);
    keyspace.put("b", format!("{run}x{run}")).await;
    keyspace.put_leased("c", "", 7).await;
    let [jsonl, json, yaml] = ["jsonl", "json", "yaml"].map(|it| keyspace.run(&["dump", "-o", it]));
    let windows = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let pretty = |value: &Value| serde_json::to_string_pretty(value).unwrap();
    let document: Value = serde_json::from_str(&json).unwrap();
    let reversed = jsonl.lines().rev().map(windows);
    let path = path_in(&keyspace.data, "dump");
    for (number, bytes) in [
        windows(&yaml).into_bytes(),
        reversed.collect::<String>().into(),
        utf16(&windows(&json), u16::to_le_bytes),
        utf16(&windows(&yaml), u16::to_be_bytes),
        lines(&jsonl).iter().map(pretty).collect::<String>().into(),
        pretty(&document).into(),
        pretty(&document["records"]).into(),
        document.to_string().into(),
        zstd::encode_all(windows(&json).as_bytes(), 1).unwrap(),
    ]
    .iter()
    .enumerate()
    {
        fs::write(&path, bytes).unwrap();
        let counts = keyspace.json(&["load", &path, "-o=json"]);
        assert_eq!(counts["unchanged"], 3, "{number}");
        let report = with_input(&keyspace, &["diff", "-"], bytes);
        assert!(report.ends_with(" 3 unchanged\n"), "{number}: {report}");
    }
    keyspace.put("a", "changed").await;
    let (code, text, _) = keyspace.fail(&["diff", &path, "--keys-only"]);
    assert!(
        code == 1 && text.contains("dump@4\n") && text.contains("~ a\n"),
        "{text}"
    );
    assert_eq!(keyspace.fail(&["diff", &format!("{path}@3")]).0, 2);

    let record = json!({"key": "d", "value": "x"}).to_string();
    let whole = utf16(&windows(&record), u16::to_le_bytes);
    // The value becomes half of a surrogate pair.
    let mut unpaired = whole.clone();
    unpaired[whole.len() - 5] = 0xd8;
    let cut = pretty(&document);
    for (bytes, cause) in [
        (&whole[..whole.len() - 1], "text is truncated"),
        (&unpaired[..], "save it as UTF-8"),
        (&whole[2..], "without a byte-order mark: save it as UTF-8"),
        (&cut.as_bytes()[..cut.len() - 2], "truncated"),
        (b"BZh91AY&SY", "bzip2"),
        (b"revision: 4\nrecords:\n  - key: a\n", "truncated"),
    ] {
        fs::write(&path, bytes).unwrap();
        let (code, _, error) = keyspace.fail(&["load", &path, "--dry-run"]);
        assert!(code == 2 && error.contains(cause), "{cause}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_may_come_from_a_pipe() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("a", "1").await;
    let path = path_in(&keyspace.data, "backup.db");
    keyspace.run(&["snapshot", "save", &path]);
    let plain = fs::read(&path).unwrap();
    for bytes in [zstd::encode_all(&plain[..], 1).unwrap(), plain] {
        for pipe in ["-", "/dev/stdin"] {
            let report = with_input(&keyspace, &["diff", pipe], &bytes);
            assert!(report.ends_with(" 1 unchanged\n"), "{report}");
        }
    }
    let (code, _, error) = keyspace.fail(&["load", &path]);
    assert!(code == 2 && error.contains("it is a snapshot"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn saving_removes_the_old_partial_files_of_other_names() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let directory = tempfile::tempdir().unwrap();
    let names = [
        (".kvtool-partial-0-old", 2),
        (".kvtool-partial-0-new", 0),
        ("other", 2),
    ];
    let paths = names.map(|(name, hours)| {
        let path = directory.path().join(name);
        let modified = std::time::SystemTime::now() - std::time::Duration::from_hours(hours);
        std::fs::File::create(&path)
            .unwrap()
            .set_modified(modified)
            .unwrap();
        path
    });

    keyspace.run(&["snapshot", "save", &path_in(&directory, "today.db")]);
    assert_eq!(paths.map(|path| path.exists()), [false, true, true]);
}
