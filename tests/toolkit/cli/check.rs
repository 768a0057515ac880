//! Tests that `kvtool check` finds each kind of damage.

use super::sources::fill;
use super::{Keyspace, failed, kvtool, lines, path_in, succeeded};
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use bytes::Bytes;
use kvtool::pb::mvccpb::KeyValue;
use kvtool::testing::{Record, with_revision, with_value};
use prost::Message;
use serde_json::Value;
use std::fs;
use tempfile::TempDir;

/// Runs a check that must find damage, and returns the problems as `KIND: MESSAGE` lines.
pub(super) fn problems(source: &[&str]) -> String {
    let (code, text, error) = failed(kvtool(&[&["check", "-o=json"][..], source].concat()));
    assert_eq!(code, 5, "{error}");
    let report: Value = serde_json::from_str(&text).unwrap();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let line = |it: &Value| format!("{}: {}\n", text(&it["kind"]), text(&it["message"]));
    report["problems"]
        .as_array()
        .unwrap()
        .iter()
        .map(line)
        .collect()
}

/// Saves the keyspace of [`fill`], with a large value at revision 11, and returns the path of the
/// snapshot.
async fn snapshot(files: &TempDir) -> String {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    fill(&mut keyspace).await;
    keyspace.put("/z", vec![b'z'; 70_000]).await;
    let path = path_in(files, "backup.db");
    keyspace.run(&["snapshot", "save", &path]);
    path
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_records_of_a_store_are_found() {
    let files = TempDir::new().unwrap();
    let (snapshot, directory) = (snapshot(&files).await, path_in(&files, "data"));
    succeeded(kvtool(&[
        "snapshot",
        "restore",
        &snapshot,
        "--bump-revision=0",
        "--store=local",
        "--data-dir",
        &directory,
    ]));
    let source = ["--data-dir", &directory];

    let path = directory.as_ref();
    let current = Record::Current("/a/1").read(path).await.unwrap();
    let state = Record::State.read(path).await.unwrap();

    let bytes = |value: &'static [u8]| Some(Bytes::from_static(value));
    for (record, damage, expected) in [
        (
            Record::Current("/a/1"),
            Some(with_value(current, "other".into())),
            "history: key \"/a/1\" differs from its change at revision 8",
        ),
        (
            Record::Current("/a/1"),
            None,
            "history: key \"/a/1\" at revision 8 was never deleted",
        ),
        (
            Record::History(8),
            None,
            "history: key \"/a/1\" has no change at its revision 8",
        ),
        (
            Record::History(3),
            None,
            "history: key \"/a/1\" at revision 5 replaces a version of revision 3",
        ),
        (
            Record::Index("/a/1", 7),
            None,
            "index: key \"/a/1\" at revision 7 is missing from the index",
        ),
        (
            Record::Index("/x", 9),
            bytes(&[1]),
            "index: the index lists a put of key \"/x\" at revision 9",
        ),
        (
            Record::Lease(0x1f),
            None,
            "lease: key \"/b/1\" has lease 1f, which does not exist",
        ),
        (
            Record::Attachment(0x1f, "/b/1"),
            None,
            "lease: key \"/b/1\" has lease 1f, but is not attached",
        ),
        (
            Record::Attachment(0x1f, "/a/1"),
            bytes(&[]),
            "lease: lease 1f lists key \"/a/1\", which does not have",
        ),
        (
            Record::first_blob(path).await,
            None,
            "blob: key \"/a/2\" at revision 4 has its value in blob",
        ),
        (
            Record::Blob(0xabc),
            bytes(b"x"),
            "blob: blob abc is orphaned",
        ),
        (
            Record::Current("/x"),
            bytes(&[0xff]),
            "record: cannot check the record \"c/x\"",
        ),
    ] {
        let intact = record.read(path).await;
        record.write(path, damage).await;
        let found = problems(&source);
        assert!(found.contains(expected), "{found}");
        record.write(path, intact).await;
    }
    // A blob that is still being written is no orphan.
    Record::Blob(0xabc).write(path, bytes(b"x")).await;
    Record::Staged(0xabc).write(path, bytes(&[0; 8])).await;
    succeeded(kvtool(&["check", "--data-dir", &directory]));

    // Records beyond the current revision are damage, unless a transaction is written in steps.
    Record::State
        .write(path, Some(with_revision(state.clone(), 10, 1)))
        .await;
    assert!(problems(&source).contains("has the future revision 11"));
    Record::State
        .write(path, Some(with_revision(state, 10, u64::MAX)))
        .await;
    succeeded(kvtool(&["check", "--data-dir", &directory]));
    Record::Format.write(path, bytes(&[0, 0, 0, 4])).await;
    assert_eq!(
        succeeded(kvtool(&["dump", "/z", "--data-dir", &directory])),
        ""
    );
}

/// Changes the last occurrence of `old` in the contents of a file.
pub(super) fn replaced(contents: &[u8], old: &[u8], new: &[u8]) -> Vec<u8> {
    let at = contents
        .windows(old.len())
        .rposition(|it| it == old)
        .unwrap();
    [&contents[..at], new, &contents[at + old.len()..]].concat()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flipped_bit_in_a_table_is_found() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    let directory = keyspace.data.path().to_str().unwrap().to_owned();
    keyspace.put("a", "needle").await;
    keyspace.server.terminate();
    // Only a stopped member has all of its data in tables.
    let Ok(tables) = fs::read_dir(format!("{directory}/data/tables")) else {
        return skip("flipped bit in a table", "the backend is not raft");
    };
    for table in tables {
        let path = table.unwrap().path();
        let contents = fs::read(&path).unwrap();
        if contents.windows(6).any(|it| it == b"needle") {
            fs::write(path, replaced(&contents, b"needle", b"needld")).unwrap();
        }
    }
    let found = problems(&["--data-dir", &directory]);
    assert!(found.starts_with("checksum: "), "{found}");
    assert!(
        found.contains(&format!("the data in {directory} is corrupt")),
        "{found}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn damage_in_a_snapshot_is_found() {
    let files = TempDir::new().unwrap();
    let path = snapshot(&files).await;
    let intact = fs::read(&path).unwrap();
    // Without the hash, this is what etcd keeps in member/snap/db.
    let database = &intact[..intact.len() - 32];
    let leased = |version, lease| {
        let kv = KeyValue {
            key: "/b/1".into(),
            create_revision: 6,
            mod_revision: 6,
            version,
            value: "leased".into(),
            lease,
        };
        kv.encode_to_vec()
    };
    let record = leased(1, 0x1f);
    for (contents, expected) in [
        (intact[..intact.len() / 2].to_vec(), "truncated"),
        (
            intact[..intact.len() - 1].to_vec(),
            "checksum: the snapshot does not match",
        ),
        (
            replaced(database, &record, &leased(2, 0x1f)),
            "history: key \"/b/1\" at revision 6 has version 2",
        ),
        (
            replaced(database, &record, &leased(1, 0x2f)),
            "lease: key \"/b/1\" has lease 2f, which does not exist",
        ),
        (
            replaced(database, &record, &vec![0xff; record.len()]),
            "record: cannot decode the change after revision 5",
        ),
        (
            replaced(&intact, b"leased", b"leaseD"),
            "checksum: the snapshot does not match",
        ),
    ] {
        fs::write(&path, contents).unwrap();
        let found = problems(&["--snapshot", &path]);
        assert!(found.contains(expected), "{found}");
    }
    let (code, _, error) = failed(kvtool(&["dump", "--snapshot", &path]));
    assert_eq!(code, 5, "{error}");
    let salvaged = succeeded(kvtool(&[
        "dump",
        "--snapshot",
        &path,
        "--skip-hash-check",
        "/b/1",
    ]));
    assert_eq!(lines(&salvaged)[0]["value"], "leaseD");
    for end in [
        &intact[..intact.len() - 5],
        &[&intact[..], b"done\n"].concat(),
    ] {
        fs::write(&path, end).unwrap();
        assert_eq!(failed(kvtool(&["snapshot", "status", &path])).0, 5);
    }
    fs::write(&path, database).unwrap();
    assert!(problems(&["--snapshot", &path]).contains("cut off before its hash"));
    let accepted = succeeded(kvtool(&["check", "--skip-hash-check", "--snapshot", &path]));
    assert!(accepted.contains("has no hash"));
}

#[tokio::test(flavor = "multi_thread")]
async fn copy_of_etcds_database_needs_no_hash_but_its_snapshot_does() {
    let Some(etcd) = Etcd::reference("check") else {
        return;
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(Etcd {
        durable: true,
        ..etcd
    }))
    .await;
    fill(&mut keyspace).await;
    let path = path_in(&keyspace.data, "backup.db");
    keyspace.run(&["snapshot", "save", &path]);
    let whole = fs::read(&path).unwrap();
    fs::write(&path, &whole[..whole.len() - 32]).unwrap();
    assert!(problems(&["--snapshot", &path]).contains("cut off before its hash"));
    keyspace.server.terminate();
    fs::copy(path_in(&keyspace.data, "member/snap/db"), &path).unwrap();
    succeeded(kvtool(&["check", "--snapshot", &path]));
}

#[tokio::test(flavor = "multi_thread")]
async fn damage_behind_a_running_server_is_found() {
    let files = TempDir::new().unwrap();
    let (snapshot, directory) = (snapshot(&files).await, path_in(&files, "data"));
    let store = ["--store=local", "--data-dir", &directory];
    succeeded(kvtool(
        &[
            &["snapshot", "restore", &snapshot, "--bump-revision=0"][..],
            &store,
        ]
        .concat(),
    ));
    Record::Current("/a/1")
        .write(directory.as_ref(), None)
        .await;
    Record::Attachment(0x1f, "/b/1")
        .write(directory.as_ref(), None)
        .await;

    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    let serve = kvtool(&[&["serve", "--listen-client-urls", &url][..], &store].concat());
    let _server = Server::launch(serve, ([127, 0, 0, 1], port).into());
    let found = problems(&["--endpoints", &url]);
    assert!(
        found.contains("history: key \"/a/1\" was put at revision 8"),
        "{found}"
    );
    assert!(
        found.contains("key \"/b/1\" has that lease, but is not attached"),
        "{found}"
    );
}
