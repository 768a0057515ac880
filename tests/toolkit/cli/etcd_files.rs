//! Tests that `kvtool check` passes no file that etcd or etcdutl rejects.

use super::check::{problems, replaced};
use super::{Keyspace, kvtool, path_in, succeeded};
use crate::support::server::{Etcd, Program};
use crate::support::skip;
use std::fs;

const PAGE: usize = 4096;

fn number(file: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(*file[at..].first_chunk().unwrap())
}

fn changed(file: &[u8], at: usize, bytes: &[u8]) -> Vec<u8> {
    [&file[..at], bytes, &file[at + bytes.len()..]].concat()
}

/// Appends a free list with `free` and one unused page to a database that has no free list.
fn with_free_list(database: &[u8], free: impl Fn(u64) -> Vec<u64>) -> Vec<u8> {
    let id = number(database, 56);
    let mut file = database[..id as usize * PAGE].to_vec();
    let free = free(id + 1);
    let header = [id, 0x10 | (free.len() as u64) << 16];
    file.extend(header.iter().chain(&free).flat_map(|it| it.to_le_bytes()));
    file.resize((id as usize + 2) * PAGE, 0);
    for meta in [0, PAGE] {
        file = changed(
            &file,
            meta + 48,
            &[id, id + 2].map(u64::to_le_bytes).concat(),
        );
        let fnv = |sum: u64, byte: &u8| (sum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        let sum = file[meta + 16..meta + 72]
            .iter()
            .fold(0xcbf2_9ce4_8422_2325, fnv);
        file = changed(&file, meta + 72, &sum.to_le_bytes());
    }
    file
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_that_hold_no_records_are_verified() {
    let mut keyspace = Keyspace::new(&Program::Kvtool).await;
    for key in 0..10 {
        keyspace.put(&key.to_string(), vec![b'v'; 2000]).await;
    }
    let path = path_in(&keyspace.data, "backup.db");
    keyspace.run(&["snapshot", "save", &path]);
    let mut database = fs::read(&path).unwrap();
    database.truncate(database.len() - 32);
    fs::write(&path, with_free_list(&database, |unused| vec![unused])).unwrap();
    let report = succeeded(kvtool(&["check", "--skip-hash-check", "--snapshot", &path]));
    assert!(report.contains("not verified: etcd's WAL"), "{report}");

    let mut pages = (0..database.len()).step_by(PAGE);
    let branch = pages
        .find(|at| database[at + 8..at + 10] == [1, 0])
        .unwrap();
    let first_key = branch + 16 + number(&database, branch + 16) as u32 as usize;
    for (file, expected) in [
        (changed(&database, 0, &[0; PAGE]), "meta page 0"),
        (changed(&database, 8, &[2]), "meta page 0"),
        (changed(&database, PAGE + 72, &[0; 8]), "meta page 1"),
        (
            changed(&database, branch + 8, &[0x11]),
            "neither a branch nor a leaf",
        ),
        (changed(&database, first_key + 7, &[0xff]), "out of order"),
        (
            with_free_list(&database, |_| vec![]),
            "neither in use nor in the free list",
        ),
        (
            with_free_list(&database, |unused| vec![2, unused]),
            "or is in use",
        ),
        (
            with_free_list(&database, |unused| vec![unused + 1]),
            "out of range",
        ),
    ] {
        fs::write(&path, file).unwrap();
        let found = problems(&["--snapshot", &path]);
        assert!(found.contains(expected), "{expected}: {found}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_and_the_members_of_an_etcd_directory_are_verified() {
    let Some(etcd) = Etcd::find() else {
        return skip("check of an etcd directory", "there is no etcd");
    };
    let mut keyspace = Keyspace::new(&Program::Etcd(etcd)).await;
    keyspace.put("a", "needle").await;
    keyspace.server.terminate();
    let source = ["--data-dir", keyspace.data.path().to_str().unwrap()];
    let report = succeeded(kvtool(&["check", source[0], source[1]]));
    assert!(report.contains("1 wal files"), "{report}");

    let proxy = keyspace.data.path().join("proxy");
    fs::create_dir(&proxy).unwrap();
    assert!(problems(&source).contains("`proxy`"));
    fs::remove_dir(proxy).unwrap();

    let in_member = |name: &str| keyspace.data.path().join("member").join(name);
    let (wal, db) = ("wal/0000000000000000-0000000000000000.wal", "snap/db");
    let mut log = fs::read(in_member(wal)).unwrap();
    log.truncate(16 * PAGE);
    // Each record starts with its length, and its second byte after that is its type.
    let next = |at: &usize| Some(at + 8 + (number(&log, *at) as u32 as usize).next_multiple_of(8));
    let fifth = std::iter::successors(Some(0), next).nth(4).unwrap();
    let mut database = fs::read(in_member(db)).unwrap();
    while database.windows(11).any(|it| it == b"\"peerURLs\":") {
        database = replaced(&database, b"\"peerURLs\":", b"\"peerURLs\";");
    }
    for (name, contents, expected) in [
        (wal, replaced(&log, b"needle", b"needld"), "is corrupt"),
        (wal, changed(&log, fifth + 9, &[9]), "record of type 9"),
        (wal, changed(&log, fifth, &[0; 8]), "was committed"),
        (
            "wal/0000000000000002-0000000000000009.wal",
            vec![],
            "lacks WAL file",
        ),
        (
            "snap/0000000000000002-0000000000000009.snap",
            vec![1],
            "its checksum",
        ),
        (db, database, "of bucket members is malformed"),
    ] {
        let (path, intact) = (in_member(name), fs::read(in_member(name)));
        fs::write(&path, contents).unwrap();
        let found = problems(&source);
        assert!(found.contains(expected), "{expected}: {found}");
        match intact {
            Ok(intact) => fs::write(path, intact).unwrap(),
            Err(_) => fs::remove_file(path).unwrap(),
        }
    }
}
