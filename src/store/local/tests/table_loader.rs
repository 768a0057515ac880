//! Tests of loading keys straight into tables.

use super::corruption::{copy, files};
use super::*;
use fjall::AbstractTree;
use std::collections::BTreeMap;

fn instance_key(subspace: u8, number: u32) -> Bytes {
    [&[1, 0, 0, 1][..], &key(subspace, number)].concat().into()
}

async fn open(path: &Path) -> (Standalone, TableLoader) {
    let store = Standalone::open(path, BlockCache::default(), Purpose::Restore);
    let store = store.await.unwrap();
    let loader = store.table_loader().unwrap();
    (store, loader)
}

/// Loads this many changes as a restore does, and returns the keys that result. Each change has a
/// blob, an entry in the history, and sets or deletes one of 1,500 current records.
async fn load(loader: &mut TableLoader, changes: u32) -> Vec<(Bytes, Bytes)> {
    let mut expected = BTreeMap::new();
    for number in 0..changes {
        let current = (number % 7 > 0).then(|| noise(number, 500));
        for (key, value) in [
            (instance_key(b'b', number), Some(noise(number, 2000))),
            (instance_key(b'c', number * 977 % 1500), current),
            (instance_key(b'h', number), Some(noise(number, 500))),
        ] {
            expected.insert(key.clone(), value.clone());
            loader.add(key, value).await.unwrap();
        }
    }
    let live = expected.into_iter();
    live.filter_map(|(key, value)| Some((key, value?)))
        .collect()
}

fn contents(store: &Local) -> Vec<(Bytes, Bytes)> {
    let all = PageLimit {
        items: usize::MAX,
        bytes: usize::MAX,
    };
    let page = store
        .view()
        .unwrap()
        .scan(&[1], &[2], all, Direction::Forward);
    page.unwrap().items
}

/// The smaller load fits in the buffers, and the larger one does not.
#[tokio::test]
async fn last_value_of_each_key_survives_a_crash() {
    for changes in [2_500, 15_000] {
        let root = tempfile::tempdir().unwrap();
        let (store, mut loader) = open(root.path()).await;
        let expected = load(&mut loader, changes).await;
        loader.finish().await.unwrap();
        assert!(contents(&store) == expected, "{changes}");

        store.shared.cancel_compactions();
        let crashed = copy(root.path());
        let reopened = Standalone::at(crashed.path()).unwrap();
        assert!(contents(&reopened) == expected, "{changes}");
        for (key, value) in expected {
            assert!(reopened.view().unwrap().get(&key) == Ok(Some(value)));
        }
    }
}

#[tokio::test]
async fn tables_reach_the_last_level_without_a_merge() {
    let root = tempfile::tempdir().unwrap();
    let (store, mut loader) = open(root.path()).await;
    let engine = store.shared.engine().unwrap();
    let trees = || engine.tree.trees().each();
    eventually(|| trees().all(|tree| tree.l0_run_count() == 0)).await;

    load(&mut loader, 2_500).await;
    loader.finish().await.unwrap();
    for tree in trees() {
        // IDs start at 1, and a merge would have used further ones.
        let written = tree.get_next_table_id() as usize - 1;
        assert!(written >= 2);
        assert_eq!(tree.level_table_count(6), Some(written));
    }
    assert!(!files(&root.path().join("data/blobs")).is_empty());
}

/// The files may have filled the disk.
#[tokio::test]
async fn unfinished_load_deletes_its_files() {
    let root = tempfile::tempdir().unwrap();
    let (store, mut loader) = open(root.path()).await;
    load(&mut loader, 2_500).await;
    let folders = ["data/blobs", "data/appended/tables"].map(|name| root.path().join(name));
    assert!(folders.iter().all(|folder| !files(folder).is_empty()));

    drop(loader);
    assert!(folders.iter().all(|folder| files(folder).is_empty()));
    assert!(contents(&store).is_empty());
}
