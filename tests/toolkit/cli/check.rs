//! Tests that `kvtool check` finds each kind of damage.

use super::sources::fill;
use super::{Keyspace, failed, kvtool, lines, path_in, succeeded};
use crate::support::server::{Etcd, Program, Server, free_port};
use crate::support::skip;
use bytes::Bytes;
use kvtool::mvcc::keyspace::{Current, Layout, Revision, State, Value as StoredValue};
use kvtool::pb::mvccpb::KeyValue;
use kvtool::store::local::{BlockCache, Local};
use kvtool::store::{Batch, BatchId, Consistency, Direction, Op, PageLimit, Store};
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

/// Applies an operation to the store in a directory, and returns the operation that undoes it.
async fn apply(directory: &str, op: Op) -> Op {
    let store = Store::Local(Local::open(directory.as_ref(), BlockCache::default()).unwrap());
    let (Op::Set(key, _) | Op::Clear(key) | Op::ClearRange(key, _)) = op.clone();
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let before = view.get(&key).await.unwrap();
    drop(view);
    let batch = Batch {
        id: BatchId::NOBODY,
        guard: None,
        ops: vec![op],
    };
    store.apply(batch).await.unwrap();
    store.close().await.unwrap();
    match before {
        Some(value) => Op::Set(key, value),
        None => Op::Clear(key),
    }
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

    let store = Store::Local(Local::open(directory.as_ref(), BlockCache::default()).unwrap());
    let layout = Layout::new(store.instance_prefix("default").await.unwrap());
    let view = store.view(Consistency::Linearizable).await.unwrap();
    let (start, end) = layout.subspace(b'b');
    let limit = PageLimit { items: 1, bytes: 1 };
    let mut chunks = view
        .scan(&start, &end, limit, Direction::Forward)
        .await
        .unwrap();
    let (chunk, _) = chunks.items.remove(0);
    let record = view.get(&layout.current(b"/a/1")).await.unwrap().unwrap();
    let changed = Current {
        value: StoredValue::Inline("other".into()),
        ..Current::decode(record).unwrap()
    };
    let state = view.get(&layout.state()).await.unwrap().unwrap();
    let mut state = State::decode(state).unwrap();
    drop(view);
    store.close().await.unwrap();

    let at = Revision::first_of;
    let set = |key: Bytes, value: &'static [u8]| Op::Set(key, Bytes::from_static(value));
    for (damage, expected) in [
        (
            Op::Set(layout.current(b"/a/1"), changed.encode()),
            "history: key \"/a/1\" differs from its change at revision 8",
        ),
        (
            Op::Clear(layout.current(b"/a/1")),
            "history: key \"/a/1\" at revision 8 was never deleted",
        ),
        (
            Op::Clear(layout.history(at(8))),
            "history: key \"/a/1\" has no change at its revision 8",
        ),
        (
            Op::Clear(layout.history(at(3))),
            "history: key \"/a/1\" at revision 5 replaces a version of revision 3",
        ),
        (
            Op::Clear(layout.index(b"/a/1", at(7))),
            "index: key \"/a/1\" at revision 7 is missing from the index",
        ),
        (
            set(layout.index(b"/x", at(9)), &[1]),
            "index: the index lists a put of key \"/x\" at revision 9",
        ),
        (
            Op::Clear(layout.lease(0x1f)),
            "lease: key \"/b/1\" has lease 1f, which does not exist",
        ),
        (
            Op::Clear(layout.attachment(0x1f, b"/b/1")),
            "lease: key \"/b/1\" has lease 1f, but is not attached",
        ),
        (
            set(layout.attachment(0x1f, b"/a/1"), &[]),
            "lease: lease 1f lists key \"/a/1\", which does not have",
        ),
        (
            Op::Clear(chunk),
            "blob: key \"/a/2\" at revision 4 has its value in blob",
        ),
        (
            set(layout.blob(0xabc, 0), b"x"),
            "blob: blob abc is orphaned",
        ),
        (
            set(layout.current(b"/x"), &[0xff]),
            "record: cannot check the record \"c/x\"",
        ),
    ] {
        let repair = apply(&directory, damage).await;
        let found = problems(&source);
        assert!(found.contains(expected), "{found}");
        apply(&directory, repair).await;
    }
    // A blob that is still being written is no orphan.
    apply(&directory, set(layout.blob(0xabc, 0), b"x")).await;
    apply(&directory, set(layout.staged(0xabc), &[0; 8])).await;
    succeeded(kvtool(&["check", "--data-dir", &directory]));

    // Records beyond the current revision are damage, unless a transaction is written in steps.
    state.revision = 10;
    apply(&directory, Op::Set(layout.state(), state.encode())).await;
    assert!(problems(&source).contains("has the future revision 11"));
    state.batch.writer = u64::MAX;
    apply(&directory, Op::Set(layout.state(), state.encode())).await;
    succeeded(kvtool(&["check", "--data-dir", &directory]));
    apply(&directory, set(layout.meta("format"), &[0, 0, 0, 4])).await;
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
    let opened = Store::Local(Local::open(directory.as_ref(), BlockCache::default()).unwrap());
    let layout = Layout::new(opened.instance_prefix("default").await.unwrap());
    opened.close().await.unwrap();
    apply(&directory, Op::Clear(layout.current(b"/a/1"))).await;
    apply(&directory, Op::Clear(layout.attachment(0x1f, b"/b/1"))).await;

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
