//! Tests of the verification of files. `store::raft::tests::integrity` corrupts every kind of file.

use super::corruption::{copy, files, flip_within};
use super::*;
use crate::store::apply::ChangeSet;
use std::os::unix::fs::FileExt;

fn open_replica(path: &Path) -> Result<Local, StoreError> {
    Local::open_replica(path, BlockCache::default())
}

/// Writes values of this size, and flushes them to new files.
fn commit(store: &Local, numbers: std::ops::Range<u32>, bytes: usize) {
    let changes = numbers.map(|number| (key(b'a', number), Some(noise(number, bytes))));
    let engine = store.shared.engine().unwrap();
    engine.commit(changes.collect()).unwrap();
}

fn get(store: &Local, number: u32) -> Result<Option<Bytes>, StoreError> {
    store.view()?.get(&key(b'a', number))
}

/// The offset of the first blob's length in its file.
pub(super) const BLOB_LENGTH_AT: u64 = 30;

pub(super) fn flip(file: &Path, at: u64, bits: u8) {
    let file = fs::File::options().read(true).write(true).open(file);
    let (file, mut byte) = (file.unwrap(), [0]);
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ bits], at).unwrap();
}

fn newest_list(tree: &Path) -> std::path::PathBuf {
    let current = fs::read(tree.join("current")).unwrap();
    tree.join(format!("v{}", current[0]))
}

#[test]
fn every_byte_of_a_table_list_is_verified() {
    let root = tempfile::tempdir().unwrap();
    let store = open_replica(root.path()).unwrap();
    (0..3).for_each(|number| commit(&store, number..number + 1, 2000));
    drop(store);
    let list = newest_list(&root.path().join("data"));
    let before = files(root.path());
    for at in 0..fs::metadata(&list).unwrap().len() {
        flip(&list, at, 0x80);
        let error = open_replica(root.path()).err().unwrap().to_string();
        assert!(error.contains(list.to_str().unwrap()), "{at}: {error}");
        assert_eq!(files(root.path()), before);
        flip(&list, at, 0x80);
    }
}

/// A crash can come before `current` is replaced, and while the next list is written.
#[test]
fn next_table_list_is_used_only_if_it_is_complete() {
    let root = tempfile::tempdir().unwrap();
    let store = open_replica(root.path()).unwrap();
    // Enough blob files for a list of several sectors.
    (0..60).for_each(|number| commit(&store, number..number + 1, 2000));
    drop(store);
    let engine =
        Engine::open_read_only(DataDir::claim(root.path()).unwrap(), BlockCache::default());
    drop(engine.unwrap());
    let list = newest_list(&root.path().join("data"));
    let intact = fs::read(&list).unwrap();
    let number = fs::read(root.path().join("data/current")).unwrap()[0];
    let mut with_hole = intact.clone();
    with_hole[512..1024].fill(0);
    let torn = [&intact[..intact.len() / 2], &with_hole, &[]];
    for (next, is_used) in torn
        .map(|it| (it, false))
        .into_iter()
        .chain([(&intact[..], true)])
    {
        let copy = copy(root.path());
        let path = copy.path().join(format!("data/v{}", number + 1));
        fs::write(&path, next).unwrap();
        let store = Local::open_read_only(copy.path()).unwrap();
        assert_eq!(get(&store, 59), Ok(Some(noise(59, 2000))));
        assert_eq!(path.exists(), is_used);
    }
}

/// No checksum of the engine covers the length of a blob.
#[tokio::test]
async fn blob_with_a_wrong_length_is_not_returned() {
    let root = tempfile::tempdir().unwrap();
    let store = open_replica(root.path()).unwrap();
    commit(&store, 0..2, 2000);
    drop(store);
    flip(&root.path().join("data/blobs/0"), BLOB_LENGTH_AT, 1);
    let error = open_replica(root.path()).err().unwrap().to_string();
    assert!(error.contains("data/blobs/0 is not the file"), "{error}");

    fs::write(root.path().join("data/ACCEPT_CORRUPT"), "").unwrap();
    let store = open_replica(root.path()).unwrap();
    get(&store, 0).unwrap_err();
    let all = PageLimit {
        items: 2,
        bytes: usize::MAX,
    };
    let view = store.view().unwrap();
    view.scan(b"a", b"b", all, Direction::Forward).unwrap_err();
    assert_eq!(get(&store, 1), Ok(Some(noise(1, 2000))));
}

/// The file is larger than what a start verifies.
#[tokio::test]
async fn corruption_is_found_and_remembered_until_its_file_is_deleted() {
    const VALUES: u32 = 40;
    const BYTES: usize = 64 << 10;
    let root = tempfile::tempdir().unwrap();
    let store = open_replica(root.path()).unwrap();
    commit(&store, 0..VALUES, BYTES);
    drop(store);
    flip_within(&root.path().join("data/blobs"), &noise(7, BYTES)[100..120]);
    let store = Local::open_read_only(root.path()).unwrap();
    assert_eq!(store.shared.corruption(), None);
    assert_eq!(store.verify_files(&|_| ()).unwrap().len(), 1);
    get(&store, 7).unwrap_err();
    assert!(store.shared.corruption().is_some());
    drop(store);

    let store = open_replica(root.path()).unwrap();
    eventually(|| store.shared.corruption().is_some()).await;
    drop(store);
    let store = Local::open_read_only(root.path()).unwrap();
    let summary = store.shared.corruption().unwrap();
    assert!(summary.starts_with("the file data/blobs/0 "), "{summary}");
    drop(store);

    let store = open_replica(root.path()).unwrap();
    get(&store, 7).unwrap_err();
    let deletions: ChangeSet = (0..VALUES).map(|it| (key(b'a', it), None)).collect();
    store.shared.engine().unwrap().commit(deletions).unwrap();
    // The first merge finds that the values are dead, and the second deletes their file.
    for _ in 0..2 {
        store.reclaim().await.unwrap();
    }
    eventually(|| store.shared.corruption().is_none()).await;
    assert!(!root.path().join("data/CORRUPT").exists());
}

/// Every block of such a file is intact, so no read would fail by itself.
#[tokio::test]
async fn reads_stop_once_the_scrub_finds_a_foreign_file() {
    let root = tempfile::tempdir().unwrap();
    let store = open_replica(root.path()).unwrap();
    commit(&store, 0..1, 2000);
    commit(&store, 1..2, 2000);
    let blobs = root.path().join("data/blobs");
    fs::copy(blobs.join("1"), root.path().join("other")).unwrap();
    fs::rename(root.path().join("other"), blobs.join("0")).unwrap();
    eventually(|| store.view().is_err()).await;
    let error = get(&store, 0).unwrap_err().to_string();
    assert!(error.contains("data/blobs/0 is not the file"), "{error}");
}
