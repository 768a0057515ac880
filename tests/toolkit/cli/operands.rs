//! Tests that all commands name a source in the same way.

use super::history::enable_auth_with_reader;
use super::{Keyspace, failed, kvtool, path_in, succeeded};
use crate::support::server::Program;
use serde_json::Value;
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn every_reading_command_takes_a_source_and_a_revision_as_diff_does() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    keyspace.put("/a", "old").await;
    keyspace.put("/a", "new").await;
    keyspace.put("/b", "new").await;
    let snapshot = path_in(&keyspace.data, "saved.db");
    keyspace.run(&["snapshot", "save", &snapshot]);

    for source in [snapshot.clone(), keyspace.server.endpoint()] {
        let old = format!("{source}@2");
        for command in ["get", "dump", "history"] {
            for state in [
                &[old.as_str()][..],
                &[source.as_str(), "--at=2"],
                &[source.as_str(), "--rev=2"],
            ] {
                let output = succeeded(kvtool(&[&[command, "/a", "--source"], state].concat()));
                assert!(
                    output.contains("old") && !output.contains("new"),
                    "{command} {state:?}"
                );
            }
        }
        let report = succeeded(kvtool(&["inspect-keyspace", &old, "-o=json"]));
        assert_eq!(
            serde_json::from_str::<Value>(&report).unwrap()["revision"],
            2
        );
        assert!(succeeded(kvtool(&["check", &source])).contains("2 keys"));

        for (args, problem) in [
            (["check", &old, "--rev=3"], "only once"),
            (
                ["check", &source, "--at=14:00"],
                "only a backup archive has times",
            ),
            (["check", &source, "--snapshot=other.db"], "give one source"),
            (["dump", "/a", "--source="], "empty"),
        ] {
            let (code, _, error) = failed(kvtool(&args));
            assert!(code == 2 && error.contains(problem), "{args:?}: {error}");
        }
    }

    for flag in ["--limit=1", "--keys-only", "--count-only", "--one-level"] {
        let get = ["get", "/", "--prefix", flag];
        let stored = succeeded(kvtool(&[&get[..], &["--source", &snapshot]].concat()));
        assert_eq!(stored, keyspace.run(&get), "{flag}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_is_not_taken_for_a_key_in_silence() {
    let keyspace = Keyspace::new(&Program::Kvtool).await;
    let file = path_in(&keyspace.data, "keys.yaml");
    fs::write(&file, "/a: 1").unwrap();
    for command in ["get", "dump", "history", "undelete", "revert"] {
        let output = keyspace.command(&[command, &file]).output().unwrap();
        let warning = String::from_utf8_lossy(&output.stderr);
        assert!(
            warning.contains(&format!("--source {file}")),
            "{command}: {warning}"
        );
    }

    keyspace.run(&["undelete", "/a", "--source", &file]);
    assert_eq!(keyspace.run(&["get", "/a"]), "/a\n1\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_reaches_two_clusters_with_different_credentials() {
    let mut open = Keyspace::new(&Program::Kvtool).await;
    let mut guarded = Keyspace::new(&Program::Kvtool).await;
    open.put("/app/a", "1").await;
    guarded.put("/app/a", "1").await;
    enable_auth_with_reader(&mut guarded.client).await;
    let password = path_in(&open.data, "password");
    fs::write(&password, "secret\n").unwrap();

    let source = guarded.server.endpoint();
    let diff =
        |flags: &[&str]| open.command(&[&["diff", &source, "--prefix=/app/"], flags].concat());
    let same = succeeded(diff(&[
        "--source-user=reader",
        "--source-password-file",
        &password,
    ]));
    assert!(same.ends_with("1 unchanged\n"), "{same}");

    // The source never gets what is meant for the other side.
    let (code, _, error) = failed(diff(&["--source-user=", "--user=reader:secret"]));
    assert!(code > 1 && error.contains("user name is empty"), "{error}");
    let mut without_password = diff(&["--source-user=reader"]);
    without_password.env("KVTOOL_PASSWORD", "secret");
    assert_eq!(failed(without_password).0, 2);
}
