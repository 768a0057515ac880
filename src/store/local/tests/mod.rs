//! Tests specific to the on-disk store. This file holds shared helpers and the tests of opening a
//! store.
#![allow(clippy::unwrap_used)]

pub(in crate::store) mod corruption;
pub(in crate::store) mod disk;
mod integrity;
pub(in crate::store) mod journal;
mod space;
mod staging;
mod table_loader;
mod trees;

use super::*;
use crate::store::raft::{Purpose, Standalone};
use crate::store::{ApplyError, Batch, BatchId, Op, closed};
use crate::store::{Direction, PageLimit};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use std::fs;
use std::ops::{Bound, Deref};
use std::os::unix::fs::MetadataExt;

impl Standalone {
    /// Opens a store as a server does, whether or not the caller runs in a runtime.
    pub(crate) fn at(path: &Path) -> Result<Self, StoreError> {
        let open = || {
            let runtime = tokio::runtime::Builder::new_current_thread().build();
            let opening = Self::open(path, BlockCache::default(), Purpose::Serve);
            runtime.unwrap().block_on(opening)
        };
        std::thread::scope(|scope| scope.spawn(open).join().unwrap())
    }

    pub(in crate::store) async fn apply(&self, batch: Batch) -> Result<(), ApplyError> {
        self.raft.apply(batch).await
    }
}

/// Lets the tests read and inspect the state directly.
impl Deref for Standalone {
    type Target = Local;

    fn deref(&self) -> &Local {
        self.state()
    }
}

fn batch(ops: Vec<Op>) -> Batch {
    Batch {
        id: BatchId {
            writer: 1,
            sequence: 1,
        },
        guard: None,
        ops,
    }
}

fn key(prefix: u8, number: u32) -> Bytes {
    [&[prefix], number.to_be_bytes().as_slice()].concat().into()
}

fn value(number: u32, bytes: usize) -> Bytes {
    [&number.to_be_bytes(), vec![b'v'; bytes].as_slice()]
        .concat()
        .into()
}

/// Returns an incompressible value.
pub(in crate::store) fn noise(number: u32, bytes: usize) -> Bytes {
    let mut value = vec![0; bytes];
    StdRng::seed_from_u64(number.into()).fill_bytes(&mut value);
    value.into()
}

/// Waits until a background thread has made `holds` true.
pub(in crate::store) async fn eventually(holds: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < deadline, "the condition never held");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Writes batch `number`. It has two keys, so that a partial batch can be detected.
async fn write(store: &Standalone, number: u32, value_bytes: usize) -> Result<(), ApplyError> {
    let ops = b"ab".map(|prefix| Op::Set(key(prefix, number), value(number, value_bytes)));
    store.apply(batch(ops.to_vec())).await
}

async fn open_and_write(path: &Path, numbers: std::ops::Range<u32>) -> Standalone {
    let store = Standalone::at(path).unwrap();
    for number in numbers {
        write(&store, number, 100).await.unwrap();
    }
    store
}

/// Returns the number of batches, and asserts that all are complete and consecutive.
fn count(store: &Local, value_bytes: usize) -> Result<u32, StoreError> {
    let view = store.view()?;
    let limit = PageLimit {
        items: usize::MAX,
        bytes: usize::MAX,
    };
    let a = view.scan(b"a", b"b", limit, Direction::Forward)?.items;
    let b = view.scan(b"b", b"c", limit, Direction::Forward)?.items;
    assert_eq!(a.len(), b.len());
    for (number, (a, b)) in (0..).zip(a.iter().zip(&b)) {
        assert_eq!((&a.0, &b.0), (&key(b'a', number), &key(b'b', number)));
        assert!(a.1 == value(number, value_bytes) && a.1 == b.1, "{number}");
    }
    Ok(a.len() as u32)
}

/// Returns the error message of an open that must fail.
fn open_error(path: &Path) -> String {
    match Standalone::at(path) {
        Err(StoreError::Fatal(message) | StoreError::Unreadable(message)) => message.to_string(),
        Err(error) => panic!("{error}"),
        Ok(_) => panic!("{} was opened", path.display()),
    }
}

/// The entries of a store's directory.
const ALL_NAMES: [&str; 4] = ["ACKNOWLEDGED", "FORMAT", "LOCK", "data"];

fn names(path: &Path) -> Vec<String> {
    let entries = fs::read_dir(path).unwrap();
    let name = |entry: fs::DirEntry| entry.file_name().into_string().unwrap();
    let mut names: Vec<String> = entries.map(|entry| name(entry.unwrap())).collect();
    names.sort();
    names
}

#[tokio::test]
async fn reopening_keeps_everything_and_begins_a_term() {
    let directory = tempfile::tempdir().unwrap();
    for opening in 0..4 {
        let store = open_and_write(directory.path(), opening * 10..opening * 10 + 10).await;
        assert_eq!(count(&store, 100), Ok(opening * 10 + 10));
        assert_eq!(store.leadership().borrow().term, u64::from(opening) + 1);
        store.close().await.unwrap();
    }
    assert_eq!(names(directory.path()), ALL_NAMES);
}

#[tokio::test]
async fn views_fail_after_close() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_and_write(directory.path(), 0..1).await;
    let view = store.view().unwrap();
    store.close().await.unwrap();
    assert_eq!(view.get(b"a"), Err(StoreError::Fatal(closed())));
    // A view that is still held must not keep the directory locked.
    let store = Standalone::at(directory.path()).unwrap();
    assert_eq!(count(&store, 100), Ok(1));
}

#[tokio::test]
async fn directory_cannot_be_opened_twice() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_and_write(directory.path(), 0..1).await;
    let message = open_error(directory.path());
    assert!(
        message.contains("another kvtool process is using"),
        "{message}"
    );
    assert!(
        message.contains(directory.path().to_str().unwrap()),
        "{message}"
    );
    write(&store, 1, 100).await.unwrap();
    store.close().await.unwrap();
    assert_eq!(
        count(&Standalone::at(directory.path()).unwrap(), 100),
        Ok(2)
    );
}

#[tokio::test]
async fn newer_format_is_rejected_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    open_and_write(directory.path(), 0..1)
        .await
        .close()
        .await
        .unwrap();
    let format = directory.path().join("FORMAT");
    let ours = fs::read_to_string(&format).unwrap();
    assert_eq!(ours, "kvtool data format 4\n");
    fs::write(&format, "kvtool data format 6\nand more").unwrap();
    let message = open_error(directory.path());
    assert!(message.contains("corrupt"), "{message}");
    fs::write(&format, "kvtool data format 6\n").unwrap();
    fs::remove_file(directory.path().join("LOCK")).unwrap();
    let message = open_error(directory.path());
    assert!(message.contains("use a newer kvtool"), "{message}");
    assert_eq!(names(directory.path()), ["ACKNOWLEDGED", "FORMAT", "data"]);
    for garbage in [
        "",
        "kvtool data format 0\n",
        "kvtool data format x\n",
        "\u{0}\u{1}",
    ] {
        fs::write(&format, garbage).unwrap();
        let message = open_error(directory.path());
        assert!(message.contains("corrupt"), "{garbage:?}: {message}");
    }
    fs::write(&format, ours).unwrap();
    assert_eq!(
        count(&Standalone::at(directory.path()).unwrap(), 100),
        Ok(1)
    );
}

#[test]
fn creation_error_names_the_directory() {
    let message = open_error(Path::new("/proc/kvtool"));
    assert!(
        message.starts_with("/proc/kvtool cannot be created"),
        "{message}"
    );
}

#[test]
fn foreign_directories_are_rejected_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("letters.txt");
    fs::write(&file, "dear").unwrap();
    let message = open_error(directory.path());
    assert!(
        message.contains("contains letters.txt and no kvtool data"),
        "{message}"
    );
    assert_eq!(names(directory.path()), ["letters.txt"]);
    let etcds = tempfile::tempdir().unwrap();
    fs::create_dir_all(etcds.path().join("member/snap")).unwrap();
    fs::write(etcds.path().join(ETCD_DATABASE), "").unwrap();
    let message = open_error(etcds.path());
    assert!(message.contains("db --skip-hash-check"), "{message}");
    fs::create_dir(etcds.path().join(TAKEOVER_DIR)).unwrap();
    let message = open_error(etcds.path());
    assert!(
        message.ends_with("/kvtool; specify that directory"),
        "{message}"
    );
    for below in [file.clone(), file.join("below")] {
        let message = open_error(&below);
        assert!(message.contains("is not a directory"), "{message}");
    }
    let root = tempfile::tempdir().unwrap();
    fs::create_dir(root.path().join("lost+found")).unwrap();
    Standalone::at(root.path()).unwrap();
    Standalone::at(&root.path().join("lost+found/deep/er")).unwrap();
}

/// The directory holds the secrets of servers and users, so it must be private regardless of the
/// umask.
#[test]
fn new_directory_is_private() {
    let root = tempfile::tempdir().unwrap();
    let [parent, other] = ["above", "other"].map(|name| root.path().join(name));
    let path = parent.join("data");
    Standalone::at(&path).unwrap();
    fs::create_dir(&other).unwrap();
    let mode = |path| fs::metadata(path).unwrap().mode() & 0o777;
    assert_eq!(mode(path), 0o700);
    // Parents keep the default mode, so that a later owner of the directory can reach it.
    assert_eq!(mode(parent), mode(other));
}

/// New files would belong to the reading user, and a server running as another user could not open
/// them.
#[test]
fn read_only_open_creates_no_files() {
    // Enough tables to trigger a compaction.
    const TABLES: u32 = 10;
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let open = |path: &Path| Local::open_replica(path, BlockCache::default()).unwrap();
    let store = open(path);
    let engine = store.shared.engine().unwrap();
    engine.cancel_compactions();
    (0..TABLES).for_each(|_| engine.flush().unwrap());
    drop(engine);
    store.shared.shut_down(StoreError::Fatal(closed()));
    let before = corruption::files(path);
    let copy = corruption::copy(path);
    let reader = Local::open_read_only(path).unwrap();
    // Keep the reader open for as long as a server needs to compact the same data.
    let server = open(copy.path());
    server.shared.engine().unwrap().reclaim().unwrap();
    drop(reader);
    let mut made = corruption::files(path);
    made.retain(|file| !before.contains(file));
    assert!(made.is_empty(), "{made:?}");
}

/// `data.new` exists throughout creation, so that the directory is never mistaken for one that has
/// lost its data.
#[test]
fn staging_directory_exists_throughout_creation() {
    let directory = tempfile::tempdir().unwrap();
    let dir = DataDir::claim(directory.path()).unwrap();
    let staging = directory.path().join("data.new");
    fs::write(staging.join("0.jnl"), "junk").unwrap();
    fs::create_dir(staging.join("keyspaces")).unwrap();
    // Keep the directory open, so that its inode number cannot be reused.
    let before = fs::File::open(&staging).unwrap();
    let create = |dir: &Path, data: &Path| {
        assert_eq!(names(data), [""; 0]);
        let now = fs::metadata(data).unwrap();
        assert_eq!(now.ino(), before.metadata().unwrap().ino());
        Engine::create(dir, data)
    };
    dir.create(create).unwrap();
}

/// An interrupted first start is redone, but a store that has lost its data is not recreated.
#[tokio::test]
async fn interrupted_first_start_is_redone() {
    let junk = |path: &Path| {
        fs::create_dir(path.join("data.new")).unwrap();
        fs::write(path.join("data.new/0.jnl"), "junk").unwrap();
        fs::write(path.join("LOCK"), "").unwrap();
    };
    let directory = tempfile::tempdir().unwrap();
    junk(directory.path());
    fs::write(directory.path().join("FORMAT.new"), "kvtool").unwrap();
    Standalone::at(directory.path()).unwrap();

    let directory = tempfile::tempdir().unwrap();
    junk(directory.path());
    fs::write(directory.path().join("FORMAT"), "kvtool data format 1\n").unwrap();
    Standalone::at(directory.path())
        .unwrap()
        .close()
        .await
        .unwrap();
    assert_eq!(names(directory.path()), ALL_NAMES);

    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("FORMAT"), "kvtool data format 1\n").unwrap();
    let message = open_error(directory.path());
    assert!(message.contains("data directory is missing"), "{message}");
}

/// A range deletion that exceeds the batch limit is rejected entirely, but can be done in chunks.
#[tokio::test]
async fn a_range_of_too_many_keys_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let store = Standalone::at(directory.path()).unwrap();
    let longest = |number: u32| -> Bytes {
        let padding = vec![b'k'; LIMITS.key_bytes - 4];
        [number.to_be_bytes().as_slice(), &padding].concat().into()
    };
    let keys = (LIMITS.batch_bytes / LIMITS.key_bytes) as u32 + 2;
    for chunk in [0..keys / 2, keys / 2..keys] {
        let ops = chunk.map(|number| Op::Set(longest(number), Bytes::new()));
        store.apply(batch(ops.collect())).await.unwrap();
    }
    let range = |start, end| Op::ClearRange(longest(start), longest(end));
    let ops = vec![Op::Set("before".into(), "".into()), range(0, keys)];
    assert_eq!(store.apply(batch(ops)).await, Err(ApplyError::TooLarge));
    let present = |view: LocalView, key: &[u8]| view.get(key).unwrap().is_some();
    assert!(!present(store.view().unwrap(), b"before"));
    assert!(present(store.view().unwrap(), &longest(keys - 1)));
    for ops in [range(0, keys / 2), range(keys / 2, keys)] {
        store.apply(batch(vec![ops])).await.unwrap();
    }
    let limit = PageLimit { items: 1, bytes: 1 };
    let view = store.view().unwrap();
    let left = view.scan(&longest(0), &longest(keys), limit, Direction::Forward);
    assert_eq!(left, Ok(crate::store::Page::default()));
}
