//! Disks that are full, read-only, or fail for a while, and space given back.

use super::super::tree::{Tree, spare_bytes};
use super::*;
use futures_util::FutureExt;
use std::io::Write;
use std::process::Command;

async fn write_noise(store: &Local, values: u32, value_bytes: usize) -> Result<(), ApplyError> {
    for number in 0..values {
        let key = Bytes::copy_from_slice(&u64::from(number).to_be_bytes());
        let set = Op::Set(key, noise(number, value_bytes));
        store.apply(batch(vec![set])).await?;
    }
    Ok(())
}

#[tokio::test]
async fn reclaiming_gives_space_back() {
    const WRITTEN_BYTES: u64 = 8_000_000;
    let directory = tempfile::tempdir().unwrap();
    let store = Local::open(directory.path(), BlockCache::default()).unwrap();
    write_noise(&store, 80, 100_000).await.unwrap();
    store.reclaim().await.unwrap();
    let full = store.usage().unwrap();
    assert!(full.live_bytes >= WRITTEN_BYTES, "{full:?}");
    let everything = Op::ClearRange(Bytes::new(), vec![0xff; 8].into());
    store.apply(batch(vec![everything])).await.unwrap();
    store.reclaim().await.unwrap();
    let empty = store.usage().unwrap();
    assert!(empty.live_bytes < WRITTEN_BYTES / 10, "{empty:?}");
    assert!(
        empty.allocated_bytes + WRITTEN_BYTES <= full.allocated_bytes,
        "{full:?} {empty:?}"
    );
}

/// Each takes a thread, and writes all tables anew. Clients that give up soon ask again and again.
#[tokio::test]
async fn defragmentations_do_not_pile_up() {
    let directory = tempfile::tempdir().unwrap();
    let store = Local::open_replica(directory.path(), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    store.reclaim().await.unwrap();
    let memtables_of_each = engine.flushed();
    let users = Arc::strong_count(&store.shared);
    let sharing = {
        let _busy = store.shared.reclaiming.lock();
        // The first one begins, and goes on without its client.
        for _ in 0..3 {
            assert_eq!(store.reclaim().now_or_never(), None);
        }
        let mut sharing = [(); 2].map(|()| Box::pin(store.reclaim()));
        assert!(sharing.iter_mut().all(|it| it.now_or_never().is_none()));
        // Each thread that rewrites the store, or waits for that, is a user of it.
        assert_eq!(Arc::strong_count(&store.shared), users + 1);
        sharing
    };
    for reclaimed in sharing {
        reclaimed.await.unwrap();
    }
    // The one before, the one without a client, and the one that is shared.
    assert_eq!(engine.flushed(), 3 * memtables_of_each);
}

/// Where there is no room for new tables, the old ones serve on.
#[tokio::test]
async fn reclaiming_without_room_changes_nothing() {
    let Some(disk) = SmallDisk::mount(128) else {
        return;
    };
    let store = Local::open(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    write_noise(&store, 100, 100_000).await.unwrap();
    store.reclaim().await.unwrap();
    let filler = disk.0.path().join("filler");
    fs::write(&filler, vec![0; 64 << 20]).unwrap();
    let error = store.reclaim().await.unwrap_err();
    let error = error.to_string();
    assert!(error.contains("no space was given back"), "{error}");
    // Nothing was begun: what that leaves would fill the disk until the next start.
    assert!(error.contains("MiB are free"), "{error}");
    write(&store, 0, 100).await.unwrap();
    fs::remove_file(&filler).unwrap();
    store.reclaim().await.unwrap();
    let last = store.view().unwrap().get(&99_u64.to_be_bytes()).unwrap();
    assert_eq!(last.map(|value| value.len()), Some(100_000));
    assert_eq!(count(&store, 100), Ok(1));
}

/// Those that live are left where they are.
#[test]
fn a_defragmentation_needs_no_room_for_large_values() {
    const VALUES: u32 = 180;
    const VALUE_BYTES: usize = 64 << 10;
    // Room for them, for what must be free in any case, and for 8 MiB more.
    let Some(disk) = SmallDisk::mount(84) else {
        return;
    };
    let store = Local::open_replica(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    let values = (0..VALUES).map(|number| (key(b'a', number), Some(noise(number, VALUE_BYTES))));
    engine.commit(values.collect()).unwrap();
    engine.reclaim().unwrap();
}

/// A container has the directories of its image in a layer of their own, and cannot move them.
#[tokio::test]
async fn a_store_that_comes_with_an_image_becomes_that_of_a_member() {
    let Some(disk) = SmallDisk::mount(256) else {
        return;
    };
    let directory = |name: &str| {
        let path = disk.0.path().join(name);
        fs::create_dir(&path).unwrap();
        path
    };
    let [image, changes, work, container] =
        ["image", "changes", "work", "container"].map(directory);
    let store = open_and_write(&image.join("store"), 0..50).await;
    store.close().await.unwrap();
    let layers = format!(
        "lowerdir={},upperdir={},workdir={},redirect_dir=off",
        image.display(),
        changes.display(),
        work.display()
    );
    if !mount(&["-t", "overlay", "-o", &layers, "overlay"], &container) {
        skip("no right to mount an overlay");
        return;
    }
    let path = container.join("store");
    let replica = Local::open_replica(&path, BlockCache::default()).unwrap();
    assert_eq!(count(&replica, 100), Ok(50));
    drop(replica);
    assert_eq!(names(&path), ALL_NAMES);
    let replica = Local::open_replica(&path, BlockCache::default()).unwrap();
    assert_eq!(count(&replica, 100), Ok(50));
}

/// More is written while more is merged, up to what may come before writes wait.
#[test]
fn merges_leave_room_for_what_comes_meanwhile() {
    let Some(disk) = SmallDisk::mount(4 << 10) else {
        return;
    };
    let has_room = |mebibytes: u64| spare_bytes(disk.0.path(), mebibytes << 20).is_ok();
    assert!(has_room(3_000));
    assert!(!has_room(3_500));
}

/// Such as a tmpfs without a bound.
#[test]
fn a_disk_that_reports_no_size_is_not_taken_for_a_full_one() {
    // That of /proc reports none.
    assert!(spare_bytes(Path::new("/proc"), 1 << 30).is_ok());
}

/// The files of large values are rewritten a few at a time, and each time those of before make room. There were
/// none when the tree was opened.
#[test]
fn a_large_deletion_needs_little_room() {
    const VALUES: u32 = 320;
    const TOGETHER: u32 = 16;
    const VALUE_BYTES: usize = 64 << 10;
    // Each makes a table, and waits while too many of them are unmerged.
    const WRITES_MAX: u32 = 1_000;
    let Some(disk) = SmallDisk::mount(27) else {
        return;
    };
    let tree = Tree::open(&disk.0.path().join("data"), BlockCache::default()).unwrap();
    for first in (0..VALUES).step_by(TOGETHER as usize) {
        let values = first..first + TOGETHER;
        let values = values.map(|number| (key(b'a', number), Some(noise(number, VALUE_BYTES))));
        tree.write(values.collect(), true).unwrap();
    }
    let gone = (0..VALUES).step_by(2);
    let gone = gone.map(|number| (key(b'a', number), None));
    tree.write(gone.collect(), true).unwrap();
    let live = u64::from(VALUES / 2) * VALUE_BYTES as u64;
    let is_given_back = (0..WRITES_MAX).any(|_| {
        // Between the others, so that it is merged with them.
        let small = (key(b'a', VALUES / 2), Some(Bytes::from("small")));
        tree.write([small].into(), true).unwrap();
        tree.bytes() < live * 3 / 2
    });
    assert!(is_given_back, "{} of {live}", tree.bytes());
    for number in (1..VALUES).step_by(2) {
        let found = tree.get(&key(b'a', number)).unwrap();
        assert!(found == Some(noise(number, VALUE_BYTES)), "{number}");
    }
}

/// Who rewrites a store that is closed meanwhile has its directory, and gives it up at once.
#[test]
fn the_end_cuts_a_defragmentation_short() {
    for open in [Local::open, Local::open_replica] {
        let directory = tempfile::tempdir().unwrap();
        let store = open(directory.path(), BlockCache::default()).unwrap();
        let engine = store.shared.engine().unwrap();
        store.shared.end(closed());
        engine.reclaim().unwrap_err();
    }
}

/// A defragmentation may hold up writes for minutes. Whoever ends a store waits for neither, and loses no write.
#[tokio::test]
async fn the_end_waits_for_no_room() {
    // More than a memtable takes.
    const FULL_BYTES: usize = 33 << 20;
    // Longer than it takes on a processor that has much else to do.
    const ENDS_WITHIN: Duration = Duration::from_secs(60);
    let directory = tempfile::tempdir().unwrap();
    let store = Local::open(directory.path(), BlockCache::default()).unwrap();
    let full = Op::Set("full".into(), vec![0; FULL_BYTES].into());
    store.apply(batch(vec![full])).await.unwrap();
    store.shared.engine().unwrap().stall(true);
    // In this order.
    let ending = async { tokio::join!(write(&store, 0, 100), store.close()) };
    let ended = tokio::time::timeout(ENDS_WITHIN, ending).await;
    assert_eq!(ended.unwrap(), (Ok(()), Ok(())));
    let store = Local::open(directory.path(), BlockCache::default()).unwrap();
    assert_eq!(count(&store, 100), Ok(1));
}

/// What the system is short of for a moment is no damage, and does not end the store.
#[test]
fn a_read_that_failed_can_be_tried_again() {
    let reading = |error| errors::reading(Path::new("/data"), &fjall::Error::Io(error));
    let of_system = |code| reading(std::io::Error::from_raw_os_error(code));
    for code in [libc::ENFILE, libc::EMFILE] {
        let told = of_system(code);
        assert!(matches!(told, StoreError::Unavailable(_)), "{told}");
    }
    let told = of_system(libc::EIO);
    assert!(matches!(told, StoreError::Fatal(_)), "{told}");
    let told = reading(std::io::ErrorKind::UnexpectedEof.into());
    assert!(matches!(told, StoreError::Unreadable(_)), "{told}");
}

/// Prints why a test does not run, past the capture of the test runner.
fn skip(reason: &str) {
    let _ = writeln!(std::io::stderr(), "SKIP local store: {reason}");
}

/// Whether something was mounted there.
pub(super) fn mount(arguments: &[&str], at: &Path) -> bool {
    let mounted = Command::new("mount").args(arguments).arg(at).status();
    mounted.is_ok_and(|status| status.success())
}

/// A file system of its own, in memory; unmounted when dropped, with all that is mounted below it.
pub(in crate::store) struct SmallDisk(pub(in crate::store) tempfile::TempDir);

impl SmallDisk {
    /// `None`, with a printed line, where that is not allowed.
    pub(in crate::store) fn mount(mebibytes: u32) -> Option<Self> {
        let directory = tempfile::tempdir().unwrap();
        let size = format!("size={mebibytes}m");
        if mount(&["-t", "tmpfs", "-o", &size, "tmpfs"], directory.path()) {
            return Some(Self(directory));
        }
        skip("no right to mount a file system");
        None
    }

    fn remount(&self, options: &str) {
        let options = format!("remount,{options}");
        assert!(mount(&["-o", &options], self.0.path()));
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let unmounted = Command::new("umount").arg("-l").arg(self.0.path()).status();
        assert!(unmounted.is_ok_and(|status| status.success()) || std::thread::panicking());
    }
}

/// A store that met the end of its disk stays failed, also when there is room again; started
/// again it has everything.
async fn check_failed(disk: &SmallDisk, store: Local, sentence: Arc<str>, acknowledged: u32) {
    assert!(sentence.contains("is full"), "{sentence}");
    assert!(
        sentence.contains("free some space and start kvtool again"),
        "{sentence}"
    );
    disk.remount("size=2g");
    assert_eq!(
        write(&store, 0, 1).await,
        Err(ApplyError::Fatal(sentence.clone()))
    );
    assert_eq!(
        store.view().err(),
        Some(StoreError::Fatal(sentence.clone()))
    );
    assert_eq!(store.usage(), Err(StoreError::Fatal(sentence.clone())));
    assert_eq!(
        store.reclaim().await,
        Err(StoreError::Fatal(sentence.clone()))
    );
    assert_eq!(store.close().await, Err(StoreError::Fatal(sentence)));

    let store = Local::open(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    let found = count(&store, VALUE_BYTES).unwrap();
    // One more is a batch that was written but not acknowledged.
    assert!(
        (acknowledged..=acknowledged + 1).contains(&found),
        "{found} of {acknowledged}"
    );
    write(&store, found, VALUE_BYTES).await.unwrap();
}

const VALUE_BYTES: usize = 3_000;

#[tokio::test]
async fn a_full_disk_stops_the_journal() {
    let Some(disk) = SmallDisk::mount(4) else {
        return;
    };
    let store = Local::open(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    let mut acknowledged = 0;
    let sentence = loop {
        match write(&store, acknowledged, VALUE_BYTES).await {
            Ok(()) => acknowledged += 1,
            Err(ApplyError::Fatal(sentence)) => break sentence,
            Err(error) => panic!("{error}"),
        }
    };
    assert!(acknowledged > 0);
    assert!(sentence.contains("(while writing)"), "{sentence}");
    check_failed(&disk, store, sentence, acknowledged).await;
}

/// Here a table meets the end of the disk, on the engine's own thread.
#[tokio::test]
async fn a_full_disk_stops_the_tables() {
    const BATCHES: u32 = 400;
    let Some(disk) = SmallDisk::mount(4) else {
        return;
    };
    let store = Local::open(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    for number in 0..BATCHES {
        write(&store, number, VALUE_BYTES).await.unwrap();
    }
    store.shared.engine().unwrap().flush().unwrap_err();
    let sentence = match write(&store, BATCHES, VALUE_BYTES).await {
        Err(ApplyError::Fatal(sentence)) => sentence,
        other => panic!("{other:?}"),
    };
    assert!(sentence.contains("(while writing tables)"), "{sentence}");
    check_failed(&disk, store, sentence, BATCHES).await;
}

#[tokio::test]
async fn unwritable_disks_say_so() {
    let Some(disk) = SmallDisk::mount(16) else {
        return;
    };
    let path = disk.0.path().join("store");
    open_and_write(&path, 0..10).await.close().await.unwrap();
    disk.remount("ro");
    for path in [path.clone(), disk.0.path().join("another")] {
        let sentence = refusal(&path);
        assert!(sentence.contains("read-only file system"), "{sentence}");
    }
    disk.remount("rw");
    fs::write(disk.0.path().join("filler"), vec![0; 16 << 20]).unwrap_err();
    let another = disk.0.path().join("another");
    let sentence = refusal(&another);
    assert!(sentence.contains("is full"), "{sentence}");
    fs::remove_file(disk.0.path().join("filler")).unwrap();
    assert_eq!(
        count(&Local::open(&path, BlockCache::default()).unwrap(), 100),
        Ok(10)
    );
    // What the failed first start has left does not stand in the way.
    Local::open(&another, BlockCache::default()).unwrap();
}
