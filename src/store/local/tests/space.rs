//! Tests of measuring live data and of freeing the space of dead data.

use super::super::tree::{Measurement, Tree};
use super::disk::SmallDisk;
use super::integrity::{BLOB_LENGTH_AT, flip};
use super::*;

/// A value size that stays in the tables, and one that goes to blob files.
const VALUE_SIZES: [usize; 2] = [500, 8 << 10];

fn new_tree(root: &Path) -> Tree {
    Tree::open(&root.join("data"), BlockCache::default(), false).unwrap()
}

/// Writes about `bytes` of values, one table per MiB. Returns the number of keys.
fn fill(tree: &Tree, bytes: usize, value_bytes: usize) -> u32 {
    let count = (bytes / value_bytes) as u32;
    for numbers in Vec::from_iter(0..count).chunks((1 << 20) / value_bytes) {
        let put = |number: &u32| (key(b'a', *number), Some(noise(*number, value_bytes)));
        tree.write(numbers.iter().map(put).collect());
        tree.flush().unwrap();
    }
    count
}

/// Deletes all keys but every `kept`-th. The tombstones stay in the memtable.
fn thin_out(tree: &Tree, count: u32, kept: u32) {
    let dead = (0..count).filter(|number| number % kept > 0);
    let dead = dead.map(|number| (key(b'a', number), None));
    tree.write(dead.collect());
}

fn assert_thinned_out(tree: &Tree, count: u32, kept: u32, value_bytes: usize) {
    for number in 0..count {
        let expected = (number % kept == 0).then(|| noise(number, value_bytes));
        assert!(
            tree.get(&key(b'a', number)).unwrap() == expected,
            "{number}"
        );
    }
}

/// Fills the disk with one file until `bytes` are free, and returns the file's path.
fn leave_free(disk: &SmallDisk, bytes: u64) -> std::path::PathBuf {
    let stats = rustix::fs::statvfs(disk.0.path()).unwrap();
    let zeros = vec![0; (stats.f_bavail * stats.f_frsize - bytes) as usize];
    let filler = disk.0.path().join("filler");
    fs::write(&filler, zeros).unwrap();
    filler
}

fn measurement(tree: &Tree) -> Vec<Measurement> {
    tree.measure().unwrap().unwrap()
}

fn shrink(tree: &Tree) {
    let flush = || {
        let commit = (Bytes::from_static(b"\0c"), Some(Bytes::new()));
        tree.write([commit].into());
        tree.flush()
    };
    tree.shrink(&measurement(tree), &flush).unwrap();
}

/// Returns the size of the tables and blob files that are on disk, whether the tree lists them or
/// not.
fn file_bytes(tree: &Tree) -> u64 {
    let paths = tree.trees().each().map(fjall::AbstractTree::tree_config);
    let folders = paths.flat_map(|config| ["tables", "blobs"].map(|name| config.path.join(name)));
    let files = folders.filter_map(|path| fs::read_dir(path).ok()).flatten();
    let sizes = files.filter_map(|file| Some(file.ok()?.metadata().ok()?.len()));
    sizes.sum()
}

#[test]
fn measurement_leaves_out_deleted_values_that_no_compaction_has_met() {
    for value_bytes in VALUE_SIZES {
        let root = tempfile::tempdir().unwrap();
        let tree = new_tree(root.path());
        let count = fill(&tree, 4 << 20, value_bytes);
        let live = || {
            measurement(&tree)
                .iter()
                .map(Measurement::live_bytes)
                .sum::<u64>() as f64
        };
        let mebibytes = |bytes: f64| bytes / f64::from(1 << 20);
        assert!((3.9..4.4).contains(&mebibytes(live())), "{}", live());
        thin_out(&tree, count, 4);
        assert!((0.95..1.1).contains(&mebibytes(live())), "{}", live());
    }
}

#[test]
fn idle_tree_frees_its_files_once_no_view_needs_them() {
    const BYTES: usize = 6 << 20;
    for value_bytes in VALUE_SIZES {
        let root = tempfile::tempdir().unwrap();
        let tree = new_tree(root.path());
        let count = fill(&tree, BYTES, value_bytes);
        let view = tree.snapshot();
        // Only the first key stays.
        thin_out(&tree, count, count);
        shrink(&tree);
        let last = view.get(&key(b'a', count - 1)).unwrap();
        assert!(last == Some(noise(count - 1, value_bytes)));
        drop(view);
        tree.release_old_versions();
        let left = file_bytes(&tree);
        assert!(left < BYTES as u64 / 4, "{left} bytes of {value_bytes}");
        assert_thinned_out(&tree, count, count, value_bytes);
    }
}

/// The engine itself rewrites none of fewer than four blob files.
#[test]
fn few_blob_files_that_are_mostly_dead_are_freed() {
    let defragment = |tree: &Tree| {
        tree.flush().unwrap();
        tree.major_compact(0).unwrap();
    };
    for free in [shrink, defragment] {
        let root = tempfile::tempdir().unwrap();
        let tree = new_tree(root.path());
        let count = fill(&tree, 3 << 20, VALUE_SIZES[1]);
        thin_out(&tree, count, 10);
        free(&tree);
        let left = file_bytes(&tree);
        assert!(left < 1 << 19, "{left}");
        assert_thinned_out(&tree, count, 10, VALUE_SIZES[1]);

        drop(tree);
        assert_thinned_out(&new_tree(root.path()), count, 10, VALUE_SIZES[1]);
    }
}

#[test]
fn defragmentation_does_not_make_a_blob_with_a_wrong_length_readable() {
    let root = tempfile::tempdir().unwrap();
    let count = fill(&new_tree(root.path()), 1 << 20, VALUE_SIZES[1]);
    flip(&root.path().join("data/blobs/0"), BLOB_LENGTH_AT, 1);

    let tree = new_tree(root.path());
    thin_out(&tree, count, 10);
    tree.flush().unwrap();
    tree.major_compact(0).unwrap();
    tree.get(&key(b'a', 0)).unwrap_err();
    assert!(tree.get(&key(b'a', 10)).unwrap() == Some(noise(10, VALUE_SIZES[1])));
}

#[test]
fn defragmentation_fails_if_it_cannot_copy_a_blob() {
    let root = tempfile::tempdir().unwrap();
    let count = fill(&new_tree(root.path()), 1 << 20, VALUE_SIZES[1]);
    let inside_first_value = VALUE_SIZES[1] as u64 / 2;
    flip(&root.path().join("data/blobs/0"), inside_first_value, 1);

    let tree = new_tree(root.path());
    thin_out(&tree, count, 10);
    tree.flush().unwrap();
    tree.major_compact(0).unwrap_err();
    assert!(tree.get(&key(b'a', 10)).unwrap() == Some(noise(10, VALUE_SIZES[1])));
}

#[test]
fn defragmentation_after_corruption_fails_only_if_much_dead_data_stays() {
    let root = tempfile::tempdir().unwrap();
    let open = || Local::open_replica(root.path(), BlockCache::default()).unwrap();
    drop(open());
    fs::write(root.path().join("data/damaged"), "").unwrap();
    let store = open();
    let engine = store.shared.engine().unwrap();
    let count = fill(&engine.tree, 1 << 20, VALUE_SIZES[1]);
    engine.reclaim().unwrap();

    thin_out(&engine.tree, count, 5);
    let error = engine.reclaim().unwrap_err().to_string();
    assert!(error.contains("replace this member"), "{error}");
    assert_thinned_out(&engine.tree, count, 5, VALUE_SIZES[1]);
}

/// The disk has space for a copy of the tables, but not for one of the live blobs.
#[test]
fn defragmentation_without_space_fails_only_if_much_dead_data_stays() {
    const FREE_BYTES: u64 = (64 << 20) + (384 << 10);
    let Some(disk) = SmallDisk::mount(200) else {
        return;
    };
    let store = Local::open_replica(disk.0.path(), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    let tree = &engine.tree;
    let count = fill(tree, 3 << 20, VALUE_SIZES[1]);
    let filler = leave_free(&disk, FREE_BYTES);

    let fifth = (1..count).step_by(5).map(|at| (key(b'a', at), None));
    tree.write(fifth.collect());
    engine.reclaim().unwrap();

    thin_out(tree, count, 5);
    let error = engine.reclaim().unwrap_err().to_string();
    assert!(error.contains("free disk space are needed"), "{error}");

    fs::remove_file(filler).unwrap();
    engine.reclaim().unwrap();
    let left = file_bytes(tree);
    assert!(left < 1 << 20, "{left}");
    assert_thinned_out(tree, count, 5, VALUE_SIZES[1]);
}

#[test]
fn tree_with_little_dead_data_is_not_rewritten() {
    let root = tempfile::tempdir().unwrap();
    let tree = new_tree(root.path());
    let count = fill(&tree, 2 << 20, VALUE_SIZES[0]);
    let dead = (0..count).step_by(10).map(|at| (key(b'a', at), None));
    tree.write(dead.collect());
    let before = file_bytes(&tree);
    shrink(&tree);
    assert_eq!(file_bytes(&tree), before);
}

#[test]
fn dead_data_is_freed_in_steps_on_a_nearly_full_disk() {
    assert_frees_nearly_full_disk(|engine| shrink(&engine.tree));
}

#[test]
fn defragmentation_frees_dead_data_in_steps_on_a_nearly_full_disk() {
    assert_frees_nearly_full_disk(|engine| engine.reclaim().unwrap());
}

/// Half of the keys stay, and the disk has no room for a copy of them.
fn assert_frees_nearly_full_disk(free: impl Fn(&Engine)) {
    const BYTES: usize = 32 << 20;
    const VALUE_BYTES: usize = 1000;
    /// The smallest reserve, and less than half of the data.
    const FREE_BYTES: u64 = (64 + 12) << 20;
    let Some(disk) = SmallDisk::mount(200) else {
        return;
    };
    let store = Local::open_replica(disk.0.path(), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    let tree = &engine.tree;
    let count = fill(tree, BYTES, VALUE_BYTES);
    tree.major_compact(0).unwrap();
    leave_free(&disk, FREE_BYTES);
    // The tombstones overlap another table, and a regular compaction has time to merge them with it.
    tree.write([(key(b'a', 1), None)].into());
    tree.flush().unwrap();
    thin_out(tree, count, 2);
    tree.flush().unwrap();
    std::thread::sleep(std::time::Duration::from_millis(500));
    free(&engine);
    let left = file_bytes(tree);
    assert!(left < BYTES as u64 * 6 / 10, "{left}");
    assert_thinned_out(tree, count, 2, VALUE_BYTES);
}
