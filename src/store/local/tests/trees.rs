//! Tests of the trees.

use super::super::tree::{BlockCache, Tree};
use super::*;
use crate::store::APPENDED_SUBSPACE;
use crate::store::apply::ChangeSet;
use fjall::{AbstractTree, AnyTree};
use lsm_tree::{Config, SequenceNumberCounter};
use proptest::collection::vec;
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

/// Long enough to catch a view of a partial write, which shows up within a second if it is
/// possible.
const FLUSHES_FOR: Duration = Duration::from_secs(1);

/// Timeout for compactions, long enough for a heavily loaded machine.
const COMPACTION_TIMEOUT: Duration = Duration::from_secs(60);

fn changes(keys: u32, value: &str) -> ChangeSet {
    let value = Bytes::copy_from_slice(value.as_bytes());
    let keys = (0..keys).map(|number| key(b'a', number));
    keys.map(|key| (key, Some(value.clone()))).collect()
}

fn read(tree: &Tree) -> fjall::Result<Vec<Bytes>> {
    let all = (Bound::Unbounded, Bound::Unbounded);
    let snapshot = tree.snapshot();
    let items = snapshot.range(all, Direction::Forward);
    items.map(|item| Ok(item?.1)).collect()
}

fn values(tree: &Tree) -> Vec<Bytes> {
    read(tree).unwrap()
}

/// The size of a value that is stored in a blob file.
const LARGE: usize = 64 << 10;
/// The size of a value that is stored in a table.
const SMALL: usize = 1 << 10;

/// Returns the blob files of a tree.
fn blob_files(data: &Path) -> Vec<PathBuf> {
    corruption::files(&data.join("blobs"))
}

/// A crash loses only unflushed writes.
#[test]
fn flushed_writes_survive_a_crash() {
    let root = tempfile::tempdir().unwrap();
    let data = root.path().join("data");
    let tree = Tree::open(&data, BlockCache::default(), false).unwrap();
    tree.commit(changes(100, "1")).unwrap();
    tree.write(changes(50, "2"));
    assert_eq!(values(&tree)[0], "2");
    let crashed = corruption::copy(&data);
    let opened = Tree::open(crashed.path(), BlockCache::default(), false).unwrap();
    assert_eq!(values(&opened), vec![Bytes::from("1"); 100]);
    opened.write(changes(1, "3"));
    assert_eq!(values(&opened)[0], "3");
    opened.flush().unwrap();
    drop(opened);
    let opened = Tree::open(crashed.path(), BlockCache::default(), false).unwrap();
    assert_eq!(values(&opened)[0], "3");
}

/// The owner uses memtable numbers to determine which writes are durable.
#[test]
fn memtables_are_flushed_in_order() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    assert_eq!(tree.rotate_if_full(1).unwrap(), None);
    for number in 1..=5 {
        tree.write(changes(1, "1"));
        assert_eq!(tree.rotate_if_full(1).unwrap(), Some(number));
        assert!(tree.flushed() <= number);
    }
    tree.flush().unwrap();
    assert_eq!(tree.flushed(), 5);
}

/// Versions that no view can see are not kept.
#[test]
fn old_versions_are_dropped_when_no_view_needs_them() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    tree.commit(changes(100, "1")).unwrap();
    let view = tree.snapshot();
    for _ in 0..20 {
        tree.commit(changes(100, &"2".repeat(1_000))).unwrap();
    }
    let all = (Bound::Unbounded, Bound::Unbounded);
    let seen = view
        .range(all, Direction::Forward)
        .map(|item| item.unwrap().1);
    assert_eq!(seen.collect::<Vec<_>>(), vec![Bytes::from("1"); 100]);
    drop(view);
    tree.commit(changes(100, "3")).unwrap();
    tree.major_compact(0).unwrap();
    tree.commit(changes(1, "3")).unwrap();
    assert!(tree.bytes() < 50_000, "{}", tree.bytes());
    assert_eq!(values(&tree), vec![Bytes::from("3"); 100]);
}

/// Large values are stored in blob files, which are rewritten once a large part of them is stale.
#[test]
fn large_values_are_stored_in_blob_files() {
    const KEYS: u32 = 100;
    let root = tempfile::tempdir().unwrap();
    let data = root.path();
    let tree = Tree::open(data, BlockCache::default(), false).unwrap();
    tree.commit(changes(KEYS, "small")).unwrap();
    assert_eq!(blob_files(data), [""; 0].map(PathBuf::from));
    for number in 0..5 {
        let large = number.to_string().repeat(LARGE);
        tree.commit(changes(KEYS, &large)).unwrap();
        assert_eq!(values(&tree), vec![large; KEYS as usize]);
    }
    assert!(!blob_files(data).is_empty());
    drop(tree);
    let tree = Tree::open(data, BlockCache::default(), false).unwrap();
    assert_eq!(values(&tree), vec!["4".repeat(LARGE); KEYS as usize]);
    // A view pins what it sees. The surviving keys are interleaved with the deleted ones.
    let view = tree.snapshot();
    let is_left = |number: &u32| number.is_multiple_of(4);
    let gone = (0..KEYS).filter(|number| !is_left(number));
    let gone = gone.map(|number| (key(b'a', number), None));
    tree.commit(gone.collect()).unwrap();
    tree.major_compact(0).unwrap();
    let all = (Bound::Unbounded, Bound::Unbounded);
    let mut seen = view.range(all, Direction::Forward);
    assert!(seen.all(|item| item.unwrap().1.len() == LARGE));
    drop(seen);
    drop(view);
    tree.major_compact(0).unwrap();
    let left = (0..KEYS).filter(is_left).count();
    assert_eq!(values(&tree), vec!["4".repeat(LARGE); left]);
    // The old files are deleted at the next flush.
    tree.commit(changes(1, &"4".repeat(LARGE))).unwrap();
    let live = (left * LARGE) as u64;
    assert!(tree.bytes() < 2 * live, "{} of {live}", tree.bytes());
}

/// A tree created without key-value separation and without a tree for appended keys keeps that
/// layout.
#[test]
fn older_tree_keeps_its_layout() {
    let root = tempfile::tempdir().unwrap();
    let counter = SequenceNumberCounter::default;
    let config = Config::new(root.path(), counter(), counter());
    let AnyTree::Standard(older) = config.open().unwrap() else {
        panic!("key-value separation must be off by default");
    };
    older.insert(key(b'a', 0), "1".repeat(LARGE), 0);
    older.flush_active_memtable(0).unwrap();
    drop(older);
    for number in 1..4 {
        let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
        assert_eq!(values(&tree), [number.to_string().repeat(LARGE)]);
        let next = (number + 1).to_string().repeat(LARGE);
        tree.commit(changes(1, &next)).unwrap();
        assert!(!root.path().join("blobs").exists());
        assert!(!root.path().join("appended").exists());
    }
    // The error must not blame only the blob files, which this tree never had.
    fs::remove_dir_all(root.path().join("tables")).unwrap();
    let error = Tree::open(root.path(), BlockCache::default(), false).err();
    let error = error.unwrap().to_string();
    assert!(error.contains("a table or"), "{error}");
}

/// Without one of these files, the engine would create a new tree and delete the old data at the
/// next start.
#[test]
fn tree_with_a_missing_metadata_file_is_rejected_unchanged() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    tree.commit(changes(1, "1")).unwrap();
    drop(tree);
    for name in ["current", "reach", "appended/current"] {
        let copy = corruption::copy(root.path());
        fs::remove_file(copy.path().join(name)).unwrap();
        let left = corruption::files(copy.path());
        let error = Tree::open(copy.path(), BlockCache::default(), false).err();
        let error = error.unwrap().to_string();
        assert!(error.contains("is missing"), "{name}: {error}");
        assert_eq!(corruption::files(copy.path()), left);
    }
}

/// The engine would assume that there never were blobs, and abort the process on the first read of
/// one.
#[test]
fn tree_with_missing_blob_files_is_rejected() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    tree.commit(changes(1, &"1".repeat(LARGE))).unwrap();
    drop(tree);
    fs::remove_dir_all(root.path().join("blobs")).unwrap();
    for _ in 0..2 {
        let error = Tree::open(root.path(), BlockCache::default(), false).err();
        let error = error.unwrap().to_string();
        assert!(error.contains("blobs is missing"), "{error}");
    }
}

/// Corruption of a blob is detected, at the latest when it is read.
#[test]
fn corrupt_blobs_are_never_served() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let large = "large".repeat(LARGE / 4);
    tree.commit(changes(20, &large)).unwrap();
    drop(tree);
    let mut noticed = 0;
    for file in blob_files(root.path()) {
        for (number, damage) in corruption::CORRUPTIONS.iter().enumerate() {
            let copy = corruption::copy(root.path());
            let mut bytes = fs::read(&file).unwrap();
            damage(&mut bytes);
            let name = file.strip_prefix(root.path()).unwrap();
            fs::write(copy.path().join(name), bytes).unwrap();
            match Tree::open(copy.path(), BlockCache::default(), false).and_then(|tree| read(&tree))
            {
                Ok(found) => assert_eq!(found, vec![large.clone(); 20], "damage {number}"),
                Err(_) => noticed += 1,
            }
        }
    }
    assert!(noticed >= 4, "{noticed}");
}

/// A member retries a compaction's deletions at every start until they succeed.
#[test]
fn corrupt_blob_can_be_deleted() {
    const KEYS: u32 = 20;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let written = (0..KEYS).map(|number| (key(b'a', number), Some(noise(number, LARGE))));
    tree.commit(written.collect()).unwrap();
    drop(tree);
    for file in blob_files(root.path()) {
        let mut bytes = fs::read(&file).unwrap();
        // This offset is inside the first value.
        bytes[LARGE / 2] ^= 1;
        fs::write(file, bytes).unwrap();
    }
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    read(&tree).unwrap_err();
    let keys = tree.keys((Bound::Unbounded, Bound::Unbounded));
    let gone = keys.map(|key| (key.unwrap(), None)).collect();
    tree.commit(gone).unwrap();
    assert!(values(&tree).is_empty());
}

/// More level 0 tables than it takes to stall writes.
const MANY_TABLES: u32 = 50;

/// Writes a table that overlaps all existing ones.
fn write_across(tree: &Tree, keys: u32) -> fjall::Result<()> {
    let small = Some(Bytes::from("small"));
    let ends = [1, keys].map(|number| (key(b'a', number), small.clone()));
    tree.commit(ends.into())
}

/// Flips a bit at offset `at` in each file.
fn corrupt_all(files: Vec<PathBuf>, at: usize) {
    assert!(!files.is_empty());
    for file in files {
        let mut bytes = fs::read(&file).unwrap();
        bytes[at] ^= 1;
        fs::write(file, bytes).unwrap();
    }
}

/// Otherwise a server would fail after every start, although most of its data is readable. Writes
/// do fail eventually, because the number of tables is limited.
#[test]
fn corrupt_table_stops_compaction_but_not_writes() {
    const KEYS: u32 = 1000;
    let root = tempfile::tempdir().unwrap();
    let open = || Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let tree = open();
    let written = (0..KEYS).map(|number| (key(b'a', number), Some(noise(number, 100))));
    tree.commit(written.collect()).unwrap();
    drop(tree);
    corrupt_all(corruption::files(&root.path().join("tables")), 10);
    // The later starts simulate a supervisor's restarts, each writing as much as it can.
    for start in 0..60 {
        let tree = open();
        match start {
            0 | 1 => (0..MANY_TABLES).for_each(|_| write_across(&tree, KEYS).unwrap()),
            _ => {
                let failed = (0..u8::MAX).find_map(|_| write_across(&tree, KEYS).err());
                let failed = failed.expect("writes must eventually fail").to_string();
                assert!(failed.contains("corrupt"), "{failed}");
            }
        }
        tree.get(&key(b'a', 0)).unwrap_err();
        let found = tree.get(&key(b'a', KEYS - 1)).unwrap();
        assert!(found == Some(noise(KEYS - 1, 100)));
    }
}

/// A compaction that rewrites blobs reads whole blob files, and fails on a single corrupt byte.
#[test]
fn corrupt_blob_stops_compaction_until_restart() {
    const FILES: u32 = 8;
    let root = tempfile::tempdir().unwrap();
    let open = || Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let tree = open();
    for file in 0..FILES {
        let both = [2 * file, 2 * file + 1];
        let written = both.map(|number| (key(b'a', number), Some(noise(number, LARGE))));
        tree.commit(written.into()).unwrap();
    }
    drop(tree);
    // This offset is inside the first value.
    corrupt_all(vec![blob_files(root.path()).remove(0)], LARGE / 2);
    let tree = open();
    let gone = (0..FILES).map(|file| (key(b'a', 2 * file + 1), None));
    tree.commit(gone.collect()).unwrap();
    // One compaction finds the stale blobs, and a later one fails.
    while !root.path().join("damaged").exists() {
        write_across(&tree, 2 * FILES).unwrap();
    }
    for _ in 0..MANY_TABLES {
        write_across(&tree, 2 * FILES).unwrap();
    }
    drop(tree);
    let tree = open();
    write_across(&tree, 2 * FILES).unwrap();
    tree.major_compact(0).unwrap();
    write_across(&tree, 2 * FILES).unwrap();
    tree.get(&key(b'a', 0)).unwrap_err();
    for number in (2..2 * FILES).step_by(2) {
        let found = tree.get(&key(b'a', number)).unwrap();
        assert!(found == Some(noise(number, LARGE)), "{number}");
    }
}

/// If a flush finishes during a write, no view sees part of that write or changes later.
#[test]
fn views_see_only_complete_writes_during_flushes() {
    const KEYS: u32 = 300;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    tree.write(changes(KEYS, "0"));
    let is_over = AtomicBool::new(false);
    let until_over = |work: &(dyn Fn() + Sync)| {
        while !is_over.load(Ordering::Relaxed) {
            work();
        }
    };
    let read = || {
        let view = tree.snapshot();
        let first = view.get(&key(b'a', 0)).unwrap();
        let last = view.get(&key(b'a', KEYS - 1)).unwrap();
        assert_eq!(first, last);
    };
    let begin = Instant::now();
    std::thread::scope(|scope| {
        scope.spawn(|| until_over(&|| tree.flush().unwrap()));
        let reader = scope.spawn(|| until_over(&read));
        for number in 1.. {
            let changes = changes(KEYS, &number.to_string());
            tree.commit(changes).unwrap();
            if begin.elapsed() > FLUSHES_FOR || reader.is_finished() {
                break;
            }
        }
        is_over.store(true, Ordering::Relaxed);
    });
}

/// A view opened after the notification sees the write, even if it was not yet in the memtable.
#[test]
fn write_is_visible_after_its_notification() {
    // Much longer than it takes to open a view that is not blocked.
    const HELD_UP: Duration = Duration::from_millis(200);
    let root = tempfile::tempdir().unwrap();
    let tree = &Tree::open(root.path(), BlockCache::default(), false).unwrap();
    std::thread::scope(|scope| {
        let (sender, seen) = std::sync::mpsc::channel();
        let mut first = None;
        let notify = || {
            scope.spawn(move || sender.send(tree.snapshot().get(&key(b'a', 0)).unwrap()));
            first = seen.recv_timeout(HELD_UP).ok();
        };
        tree.write_and_notify(changes(1, "1"), notify);
        let found = first.unwrap_or_else(|| seen.recv().unwrap());
        assert_eq!(found, Some(Bytes::from("1")));
    });
}

/// Returns an appended key of an instance.
fn appended(instance: u8, number: u32) -> Bytes {
    let number = number.to_be_bytes();
    [[1, 0, 0, instance, APPENDED_SUBSPACE].as_slice(), &number]
        .concat()
        .into()
}

/// Returns the table files of the tree of appended keys.
fn tables_of_appended(data: &Path) -> Vec<PathBuf> {
    corruption::files(&data.join("appended/tables"))
}

/// No compaction rewrites appended keys until some of them are deleted.
#[test]
fn appended_keys_are_written_once() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let mut tables = Vec::new();
    for round in 0..20 {
        let mut changes = changes(100, "overwritten");
        let numbers = round * 10..(round + 1) * 10;
        changes.extend(numbers.map(|number| (appended(1, number), Some("once".into()))));
        tree.commit(changes).unwrap();
        let now = tables_of_appended(root.path());
        assert!(tables.iter().all(|table| now.contains(table)));
        assert_eq!(now.len(), tables.len() + 1);
        tables = now;
    }
    assert_eq!(values(&tree).len(), 300);
    let gone = (0..100).map(|number| (appended(1, number), None)).collect();
    tree.commit(gone).unwrap();
    tree.major_compact(0).unwrap();
    assert_eq!(values(&tree).len(), 200);
    drop(tree);
    assert_eq!(
        values(&Tree::open(root.path(), BlockCache::default(), false).unwrap()).len(),
        200
    );
    fs::remove_dir_all(root.path().join("appended")).unwrap();
    assert!(Tree::open(root.path(), BlockCache::default(), false).is_err());
}

/// Tables that compactions never replace accumulate without limit, so they must pin little memory.
/// These are the tables of appended keys and all tables of a received Raft snapshot.
#[test]
fn long_lived_tables_pin_little_memory() {
    const KEYS: u32 = 10_000;
    const VALUE_BYTES: usize = 100;
    for (is_ordered, key) in [(false, appended as fn(u8, u32) -> Bytes), (true, key)] {
        let root = tempfile::tempdir().unwrap();
        let tree = Tree::open(root.path(), BlockCache::default(), is_ordered).unwrap();
        let record = |number| (key(b'a', number), value(number, VALUE_BYTES));
        let written = (0..KEYS).map(record);
        tree.write(written.map(|(key, value)| (key, Some(value))).collect());
        tree.flush().unwrap();
        // Unpartitioned filters and indexes would take three times as much.
        let pinned = tree.pinned_bytes();
        assert!(pinned < u64::from(KEYS), "{pinned}");
        drop(tree);
        let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
        assert_eq!(values(&tree).len(), KEYS as usize);
        for (key, value) in (0..KEYS).step_by(10).map(record) {
            assert_eq!(tree.get(&key).unwrap(), Some(value));
        }
    }
}

/// A whole filter or index that is not pinned may be too large for the block cache, and each get
/// would then read it again.
#[test]
fn whole_filters_and_indexes_stay_pinned_in_lower_levels() {
    let root = tempfile::tempdir().unwrap();
    let open = || Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let tree = open();
    tree.write(changes(10_000, "value"));
    tree.flush().unwrap();
    let pinned = tree.pinned_bytes();
    assert!(pinned > 10_000, "{pinned}");

    // The engine moves an only table to the last level without rewriting it.
    let deadline = Instant::now() + COMPACTION_TIMEOUT;
    while tree.l0_runs() > 0 {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(10));
    }
    drop(tree);
    assert_eq!(open().pinned_bytes(), pinned);
}

/// Keys that are deleted late are in the last level by then, where a regular compaction never meets
/// their tombstones.
#[test]
fn late_deletions_free_disk_space() {
    const ROUNDS: u32 = 120;
    const KEPT_ROUNDS: u32 = 24;
    const KEYS: u32 = 100;
    const VALUE_BYTES: usize = 1_000;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let keys = |round: u32| round * KEYS..(round + 1) * KEYS;
    let taken = (0..ROUNDS).map(|round| {
        let written = keys(round).map(|number| {
            let value = noise(number, VALUE_BYTES);
            (appended(1, number), Some(value))
        });
        let old = round.checked_sub(KEPT_ROUNDS).into_iter().flat_map(keys);
        let gone = old.map(|number| (appended(1, number), None));
        tree.commit(written.chain(gone).collect()).unwrap();
        tree.flush().unwrap();
        tree.bytes()
    });
    // Take the minimum, because compactions lag behind the deletions.
    let mut least = taken.skip(90).min().unwrap();
    let written = u64::from(ROUNDS * KEYS) * VALUE_BYTES as u64;
    // A compaction may still be running, and only a flush starts the next one.
    let deadline = Instant::now() + COMPACTION_TIMEOUT;
    while least >= written / 2 && Instant::now() < deadline {
        tree.commit(changes(1, "more")).unwrap();
        tree.flush().unwrap();
        least = least.min(tree.bytes());
    }
    assert!(least < written / 2, "{least} of {written}");
}

/// As in a keyspace, each live blob has a second entry, and a third of the blobs in each file stay
/// alive, so that no file can be dropped as a whole.
#[test]
fn partly_dead_blob_files_are_reclaimed_in_the_background() {
    const ROUNDS: u32 = 60;
    const KEYS: u32 = 90;
    const VALUE_BYTES: usize = 4 << 10;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    for round in 0..ROUNDS {
        let mut written = ChangeSet::new();
        for number in round * KEYS..(round + 1) * KEYS {
            written.insert(key(b'b', number), Some(noise(number, VALUE_BYTES)));
            written.insert(key(b'c', number), Some("header".into()));
        }
        tree.commit(written).unwrap();
    }
    tree.major_compact(0).unwrap();
    let before = tree.bytes();
    let dead = (0..ROUNDS * KEYS).filter(|number| number % 3 > 0);
    let dead = dead.map(|number| (key(b'b', number), None));
    tree.commit(dead.collect()).unwrap();
    // Only a flush starts the next compaction.
    let deadline = Instant::now() + COMPACTION_TIMEOUT;
    while tree.bytes() >= before / 2 && Instant::now() < deadline {
        let elsewhere = [(key(b'z', 0), Some("more".into()))];
        tree.commit(elsewhere.into()).unwrap();
    }
    assert!(tree.bytes() < before / 2, "{} of {before}", tree.bytes());
    assert!(tree.get(&key(b'b', 3)).unwrap() == Some(noise(3, VALUE_BYTES)));
}

/// Returns the table files of the main tree.
fn tables(data: &Path) -> Vec<PathBuf> {
    corruption::files(&data.join("tables"))
}

/// Each major compaction rewrites all tables, so defragmentation must use few of them. It must
/// still free most stale blobs, even if the tables are much larger.
#[test]
fn defragmentation_needs_few_compactions() {
    const FILES: u32 = 16;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    for file in 0..FILES {
        // One of the two values in each blob file will be deleted.
        let large = [0, 1].map(|offset| (key(b'a', 2 * file + offset), noise(file, LARGE)));
        let count = (2 * LARGE / SMALL) as u32;
        let small = (0..count).map(|at| (key(b'b', count * file + at), noise(at, SMALL)));
        let written = large.into_iter().chain(small);
        let written = written.map(|(key, value)| (key, Some(value)));
        tree.commit(written.collect()).unwrap();
    }
    tree.major_compact(0).unwrap();
    let gone = (0..FILES).map(|file| (key(b'a', 2 * file), None));
    tree.commit(gone.collect()).unwrap();
    // Tables are numbered.
    let last = || {
        let names = tables(root.path()).into_iter();
        let number = |path: PathBuf| path.file_name()?.to_str()?.parse::<usize>().ok();
        names.filter_map(number).max().unwrap()
    };
    let before = last();
    tree.major_compact(0).unwrap();
    let (written, left) = (last() - before, tables(root.path()).len());
    assert!(written <= 6 * left, "{written} for {left}");
    let live = u64::from(FILES) * 3 * LARGE as u64;
    assert!(tree.bytes() < live * 5 / 4, "{} of {live}", tree.bytes());
}

/// The table count stays low enough that comparing all pairs is fast.
#[test]
fn a_large_tree_has_larger_tables() {
    const KEYS: u32 = 8 << 10;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let written = (0..KEYS).map(|number| (key(b'a', number), Some(noise(number, SMALL))));
    tree.commit(written.collect()).unwrap();
    tree.major_compact(0).unwrap();
    // The default table size would give 64 tables.
    let count = tables(root.path()).len();
    assert!(count < 40, "{count}");
}

/// Shutdown does not wait for compactions, which can take minutes. After reopening, writes do not
/// wait for a major compaction either.
#[test]
fn shutdown_cancels_compactions() {
    // More level 0 tables than it normally takes to stall writes.
    const LAST_WRITES: usize = 25;
    let root = tempfile::tempdir().unwrap();
    let open = || Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let tree = open();
    tree.commit(changes(100, "1")).unwrap();
    tree.major_compact(0).unwrap();
    drop(tree);
    let merged = tables(root.path());
    let tree = open();
    tree.cancel_compactions();
    tree.major_compact(0).unwrap_err();
    for _ in 0..LAST_WRITES {
        let gone = (0..10).map(|number| (key(b'b', number), None));
        tree.commit(gone.collect()).unwrap();
    }
    assert_eq!(values(&tree), vec![Bytes::from("1"); 100]);
    drop(tree);
    // This many tombstones make a major compaction due.
    let mut unmerged = tables(root.path());
    unmerged.retain(|table| !merged.contains(table));
    let tree = open();
    while unmerged.iter().any(|table| table.exists()) {
        let written = (key(b'b', 0), Some(Bytes::from("2")));
        tree.commit([written].into()).unwrap();
    }
    assert!(merged.iter().all(|table| table.exists()));
}

/// A crash between the two flushes leaves the appended keys ahead of the others, and the watermark
/// limits how far.
#[test]
fn appended_keys_are_flushed_first() {
    let point = |number: u32| {
        (
            Bytes::from_static(POINT_KEY),
            Some(key(b'p', number).slice(1..)),
        )
    };
    let root = tempfile::tempdir().unwrap();
    let (data, before) = (root.path().join("data"), root.path().join("before"));
    let tree = Tree::open(&data, BlockCache::default(), false).unwrap();
    let write = |number| {
        let record = (key(b'a', 0), Some(value(number, 1)));
        let changes = [
            point(number),
            record,
            (appended(1, number), Some("once".into())),
        ];
        tree.commit(changes.into()).unwrap();
    };
    write(1);
    let copied = corruption::copy(&data);
    write(2);
    fs::rename(copied.path(), &before).unwrap();
    for part in ["appended", "reach"] {
        let part = Path::new(part);
        let (from, to) = (data.join(part), before.join(part));
        match from.is_dir() {
            true => {
                fs::remove_dir_all(&to).unwrap();
                fs::rename(corruption::copy(&from).keep(), to).unwrap();
            }
            false => fs::copy(from, to).map(drop).unwrap(),
        }
    }
    let uneven = Tree::open(&before, BlockCache::default(), false).unwrap();
    // A flush during replay must not lower the watermark.
    uneven.commit([point(1)].into()).unwrap();
    assert_eq!(uneven.watermark().unwrap(), point(2).1);
    assert_eq!(uneven.get(POINT_KEY).unwrap(), point(1).1);
    assert_eq!(uneven.get(&key(b'a', 0)).unwrap(), Some(value(1, 1)));
    let view = uneven.snapshot();
    for number in 1..=2 {
        assert!(view.get(&appended(1, number)).unwrap().is_some());
    }
}

/// Generates appended keys, other instance keys, and keys outside any instance.
fn any_key() -> impl Strategy<Value = Bytes> {
    let subspace = prop_oneof![
        Just(APPENDED_SUBSPACE - 1),
        Just(APPENDED_SUBSPACE),
        Just(APPENDED_SUBSPACE + 1)
    ];
    let instance = (0..3u8, subspace, vec(0..4u8, 0..3));
    prop_oneof![
        6 => instance.prop_map(|(instance, subspace, rest)| {
            [&[1, 0, 0, instance, subspace], rest.as_slice()].concat().into()
        }),
        1 => vec(0..3u8, 1..6).prop_map(Bytes::from),
    ]
}

fn any_bound() -> impl Strategy<Value = Bound<Bytes>> {
    prop_oneof![
        any_key().prop_map(Bound::Included),
        any_key().prop_map(Bound::Excluded),
        Just(Bound::Unbounded)
    ]
}

/// Generates a write, whether to flush it, whether to seal the memtable after it, and how many
/// earlier views to close.
fn any_step() -> impl Strategy<Value = (ChangeSet, bool, bool, usize)> {
    let value = any::<Option<u8>>().prop_map(|value| value.map(|byte| Bytes::from(vec![byte])));
    let changes = vec((any_key(), value), 1..20).prop_map(ChangeSet::from_iter);
    let is_flushed = prop::bool::weighted(0.2);
    (changes, is_flushed, prop::bool::weighted(0.3), 0..3usize)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(60))]

    /// The two trees and their memtables behave like one map in both directions. Every view matches
    /// the map at the time it was opened, despite later overwrites.
    #[test]
    fn trees_and_memtables_match_a_map(
        steps in vec(any_step(), 1..16),
        ranges in vec((any_bound(), any_bound()), 20),
    ) {
        let root = tempfile::tempdir().unwrap();
        let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
        let mut model = BTreeMap::new();
        let mut views = Vec::new();
        for (changes, is_flushed, is_sealed, closed) in steps {
            model.extend(changes.clone());
            tree.write(changes);
            if is_flushed {
                tree.flush().unwrap();
            }
            if is_sealed {
                tree.rotate_if_full(1).unwrap();
            }
            views.drain(..closed.min(views.len()));
            views.push((tree.snapshot(), model.clone()));
        }
        for (view, mut model) in views {
            model.retain(|_, value| value.is_some());
            for (key, value) in &model {
                prop_assert_eq!(&view.get(key).unwrap(), value);
            }
            for (start, end) in &ranges {
                let key = |bound: &Bound<Bytes>| match bound {
                    Bound::Included(key) | Bound::Excluded(key) => Some(key.clone()),
                    Bound::Unbounded => None,
                };
                if key(start).zip(key(end)).is_some_and(|(start, end)| start >= end) {
                    continue;
                }
                let range = (start.as_ref().map(AsRef::as_ref), end.as_ref().map(AsRef::as_ref));
                let within = model.range((start.clone(), end.clone()));
                let mut expected: Vec<_> =
                    within.map(|(key, value)| (key.clone(), value.clone().unwrap())).collect();
                for direction in [Direction::Forward, Direction::Backward] {
                    let found = view.range(range, direction).map(Result::unwrap);
                    prop_assert_eq!(&found.collect::<Vec<_>>(), &expected);
                    expected.reverse();
                }
            }
        }
    }
}

/// Scans a range that is longer than one memtable scan chunk while the memtable is written.
#[test]
fn a_range_is_read_while_its_keys_are_overwritten() {
    const KEYS: u32 = 1_000;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    tree.write(changes(KEYS, "1"));
    let view = tree.snapshot();
    let all = (Bound::Unbounded, Bound::Unbounded);
    for direction in [Direction::Forward, Direction::Backward] {
        for (number, item) in view.range(all, direction).enumerate() {
            assert_eq!(item.unwrap().1, "1");
            if number % 100 == 0 {
                tree.write(changes(KEYS + 1, "2"));
            }
            if number == 500 {
                tree.flush().unwrap();
            }
        }
        assert_eq!(view.range(all, direction).count(), KEYS as usize);
    }
    assert_eq!(values(&tree), vec![Bytes::from("2"); KEYS as usize + 1]);
}

/// A memtable stores in-order appended keys, out-of-order appended keys and other keys separately.
/// This test interleaves more than one scan chunk of each.
#[test]
fn a_long_range_is_in_order_across_the_parts_of_a_memtable() {
    const KEYS: u32 = 300;
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let mut expected = BTreeMap::new();
    // The appended keys of the first two passes arrive in order. The later ones fall between them.
    for (offset, instance) in [(0, 1), (0, 3), (0, 2), (1, 1)] {
        for number in 0..KEYS {
            for subspace in [APPENDED_SUBSPACE - 1, APPENDED_SUBSPACE] {
                let number = 2 * number + offset;
                let head = [1, 0, 0, instance, subspace];
                let key = Bytes::from([&head[..], &number.to_be_bytes()].concat());
                expected.insert(key.clone(), key.clone());
                tree.write([(key.clone(), Some(key))].into());
            }
        }
    }
    let mut expected: Vec<_> = expected.into_iter().collect();
    assert_eq!(expected.len(), 8 * KEYS as usize);
    let all = (Bound::Unbounded, Bound::Unbounded);
    for direction in [Direction::Forward, Direction::Backward] {
        let snapshot = tree.snapshot();
        let found = snapshot.range(all, direction).map(Result::unwrap);
        assert!(found.collect::<Vec<_>>() == expected);
        expected.reverse();
    }
    tree.flush().unwrap();
    let snapshot = tree.snapshot();
    let found = snapshot.range(all, Direction::Forward);
    assert!(found.map(Result::unwrap).eq(expected));
}

/// Overwritten keys are flushed only once, but every write counts toward the memtable limit.
#[test]
fn flush_writes_each_key_once() {
    let root = tempfile::tempdir().unwrap();
    let tree = Tree::open(root.path(), BlockCache::default(), false).unwrap();
    let view = tree.snapshot();
    for _ in 0..50 {
        tree.write(changes(100, &"v".repeat(100)));
    }
    assert!(tree.memtable_bytes() > 50 * 100 * 100);
    tree.flush().unwrap();
    assert_eq!(tree.memtable_bytes(), 0);
    assert!(tree.bytes() < 2 * 100 * 110, "{}", tree.bytes());
    assert_eq!(
        view.range((Bound::Unbounded, Bound::Unbounded), Direction::Forward)
            .count(),
        0
    );
}
