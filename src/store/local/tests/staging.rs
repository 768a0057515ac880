//! Tests of installing a Raft snapshot. A crash at any step must leave either the old or the new
//! state.

use super::*;
use crate::store::APPENDED_SUBSPACE;
use std::time::Instant;

const STATES: [&str; 2] = ["before", "after"];
const APPENDED: [u8; 5] = [1, 0, 0, 1, APPENDED_SUBSPACE];

/// Timeout for a thread to start, long enough for a heavily loaded machine.
const BEGINS_WITHIN: Duration = Duration::from_secs(60);

/// Returns one entry for each of the two trees.
fn entries(value: &'static str) -> [(Bytes, Bytes); 2] {
    let keys: [Bytes; 2] = [APPENDED.to_vec().into(), "key".into()];
    keys.map(|key| (key, value.into()))
}

fn commit(store: &Local, items: &[(Bytes, Bytes)]) {
    let changes = items.iter().cloned();
    let changes = changes.map(|(key, value)| (key, Some(value))).collect();
    store.shared.engine().unwrap().commit(changes).unwrap();
}

/// Returns a member's store with the first state, and the second state staged next to it.
fn staged(path: &Path) -> (Local, Staged) {
    let store = Local::open_replica(path, BlockCache::default()).unwrap();
    commit(&store, &entries(STATES[0]));
    commit(&store, &[("old".into(), "".into())]);
    let mut staged = store.shared.engine().unwrap().stage().unwrap();
    let counters = [
        (Bytes::from_static(b"\x00c"), Bytes::from_static(&[9; 8])),
        (Bytes::from_static(b"\x00t"), Bytes::from_static(&[9; 8])),
    ];
    assert!(staged.add(counters.to_vec()).unwrap());
    assert!(staged.add(entries(STATES[1]).into()).unwrap());
    assert_eq!(staged.last_key(), "key");
    assert!(!staged.add(entries(STATES[1]).into()).unwrap());
    staged.sync().unwrap();
    (store, staged)
}

/// The history is corrupt, so that any page that looks at it fails.
#[test]
fn pages_of_blobs_do_not_read_the_history() {
    let root = tempfile::tempdir().unwrap();
    let store = Local::open_replica(root.path(), BlockCache::default()).unwrap();
    let blob = |number: u8| Bytes::from(vec![1, 0, 0, 1, b'b', number]);
    let change = noise(1, 100);
    let mut items = Vec::from_iter((0..5).map(|number| (blob(number), Bytes::new())));
    items.push((APPENDED.to_vec().into(), change.clone()));
    commit(&store, &items);
    let limit = PageLimit {
        items: 2,
        bytes: usize::MAX,
    };
    let after = |store: &Local, number| store.view().unwrap().after(&blob(number), limit);
    assert_eq!(after(&store, 3).unwrap().items, items[4..]);
    store.shared.engine().unwrap().flush().unwrap();
    // A new store has nothing in memory.
    let root = corruption::copy(root.path());
    let store = Local::open_replica(root.path(), BlockCache::default()).unwrap();
    corruption::flip_within(&root.path().join("data/appended"), &change[..20]);
    assert_eq!(after(&store, 0).unwrap().items, items[1..3]);
    after(&store, 3).unwrap_err();
}

fn state(store: &Local) -> Option<usize> {
    let view = store.view().unwrap();
    let value = view.get(b"key").unwrap().unwrap();
    assert_eq!(view.get(&APPENDED).unwrap().unwrap(), value);
    let found = STATES.iter().position(|state| value == state)?;
    let is_old = view.get(b"old").unwrap().is_some();
    (is_old == (found == 0)).then_some(found)
}

#[test]
fn staged_state_replaces_the_current_one() {
    let directory = tempfile::tempdir().unwrap();
    let (store, staged) = staged(directory.path());
    let before = store.view().unwrap();
    store.shared.replace(staged).unwrap();
    assert_eq!(before.get(b"key"), Err(StoreError::ViewExpired));
    assert_eq!(state(&store), Some(1));
    commit(&store, &[("more".into(), "".into())]);
    drop((before, store));
    let store = Local::open_replica(directory.path(), BlockCache::default()).unwrap();
    assert_eq!(state(&store), Some(1));
    let more = store.view().unwrap().get(b"more");
    assert_eq!(more, Ok(Some(Bytes::new())));
    assert_eq!(names(directory.path()), ALL_NAMES);
}

/// A view pins files that were compacted after it opened, and files of the new state have the same
/// names.
#[test]
fn dropping_an_old_view_deletes_no_new_files() {
    let directory = tempfile::tempdir().unwrap();
    let (store, staged) = staged(directory.path());
    let before = store.view().unwrap();
    store.shared.engine().unwrap().reclaim().unwrap();
    store.shared.replace(staged).unwrap();
    drop((before, store));
    let store = Local::open_replica(directory.path(), BlockCache::default()).unwrap();
    assert_eq!(state(&store), Some(1));
}

/// Simulates NFS, where a deleted file stays in its directory while a view has it open.
#[test]
fn undeletable_old_state_does_not_stop_the_member() {
    let Some(disk) = disk::SmallDisk::mount(128) else {
        return;
    };
    let path = disk.0.path().join("store");
    let (store, staged) = staged(&path);
    let busy = path.join("data/busy");
    fs::create_dir(&busy).unwrap();
    assert!(disk::mount(&["-t", "tmpfs", "tmpfs"], &busy));
    store.shared.replace(staged).unwrap();
    assert_eq!(state(&store), Some(1));
    assert!(path.join("data.old/busy").exists());
    // The next installation must also succeed despite the leftovers.
    commit(&store, &[("old".into(), "".into())]);
    let mut next = store.shared.engine().unwrap().stage().unwrap();
    assert!(next.add(entries(STATES[1]).into()).unwrap());
    store.shared.replace(next).unwrap();
    assert_eq!(state(&store), Some(1));
    assert!(path.join("data.old/data.old/busy").exists());
}

/// A full disk would stop the member.
#[test]
fn staging_fails_when_the_disk_is_nearly_full() {
    let directory = tempfile::tempdir().unwrap();
    let Some(full) = disk::SmallDisk::mount(1) else {
        return;
    };
    let staged = Staged::begin(full.0.path(), directory.path().to_owned());
    let refused = staged.unwrap().add(entries(STATES[1]).into());
    assert!(matches!(refused, Err(StoreError::Unavailable(_))));
}

/// A major compaction can take minutes, so the installation cancels it.
#[test]
fn pending_installation_does_not_block_readers() {
    let directory = tempfile::tempdir().unwrap();
    let (store, staged) = staged(directory.path());
    let reclaiming = store.shared.reclaiming.lock();
    std::thread::scope(|scope| {
        let replacing = scope.spawn(|| store.shared.replace(staged));
        let deadline = Instant::now() + BEGINS_WITHIN;
        while store.shared.engine().unwrap().reclaim().is_ok() {
            assert!(Instant::now() < deadline);
        }
        assert_eq!(state(&store), Some(0));
        assert!(!replacing.is_finished());
        drop(reclaiming);
        replacing.join().unwrap().unwrap();
    });
    assert_eq!(state(&store), Some(1));
}

#[test]
fn a_crash_leaves_one_of_the_two_states() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let (store, unfinished) = staged(path);
    drop((unfinished, store));
    let store = Local::open_replica(path, BlockCache::default()).unwrap();
    assert_eq!(state(&store), Some(0));
    drop(store);

    // The new state is complete but not installed. The old one is intact, partly removed, fully
    // removed or renamed.
    for step in 0..4 {
        let root = tempfile::tempdir().unwrap();
        let path = root.path();
        let (store, staged) = staged(path);
        staged.finish(100).unwrap();
        drop(store);
        fs::rename(path.join("data.stage"), path.join("data.whole")).unwrap();
        match step {
            1 => {
                let mut files = fs::read_dir(path.join("data")).unwrap();
                let file = files.find(|file| file.as_ref().unwrap().path().is_file());
                fs::remove_file(file.unwrap().unwrap().path()).unwrap();
            }
            2 => fs::remove_dir_all(path.join("data")).unwrap(),
            3 => fs::rename(path.join("data"), path.join("data.old")).unwrap(),
            _ => {}
        }
        let store = Local::open_replica(path, BlockCache::default()).unwrap();
        assert_eq!(state(&store), Some(1), "step {step}");
        assert_eq!(names(path), ALL_NAMES);
    }
}
