//! Tests of full, read-only and temporarily failing disks, and of reclaiming space.

use super::super::tree::{Tree, spare_bytes};
use super::*;
use crate::advice::Explanation;
use futures_util::FutureExt;
use std::process::Command;

async fn write_noise(
    store: &Standalone,
    values: u32,
    value_bytes: usize,
) -> Result<(), ApplyError> {
    for number in 0..values {
        let key = Bytes::copy_from_slice(&u64::from(number).to_be_bytes());
        let set = Op::Set(key, noise(number, value_bytes));
        store.apply(batch(vec![set])).await?;
    }
    Ok(())
}

#[tokio::test]
async fn reclaim_frees_disk_space() {
    const WRITTEN_BYTES: u64 = 8_000_000;
    let directory = tempfile::tempdir().unwrap();
    let store = Standalone::at(directory.path()).unwrap();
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

/// Each defragmentation takes a thread and rewrites all tables, and clients with short timeouts
/// retry often.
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
        // The first call starts a run, which continues after its caller is cancelled.
        for _ in 0..3 {
            assert_eq!(store.reclaim().now_or_never(), None);
        }
        let mut sharing = [(); 2].map(|()| Box::pin(store.reclaim()));
        assert!(sharing.iter_mut().all(|it| it.now_or_never().is_none()));
        // Each thread that runs or waits for a defragmentation holds a reference to the store.
        assert_eq!(Arc::strong_count(&store.shared), users + 1);
        sharing
    };
    for reclaimed in sharing {
        reclaimed.await.unwrap();
    }
    // Three runs: the initial one, the abandoned one and the shared one.
    assert_eq!(engine.flushed(), 3 * memtables_of_each);
}

/// Without space for new tables, the old ones remain in use.
#[tokio::test]
async fn reclaim_without_disk_space_changes_nothing() {
    let Some(disk) = SmallDisk::mount(128) else {
        return;
    };
    let store = Standalone::at(&disk.0.path().join("store")).unwrap();
    write_noise(&store, 100, 100_000).await.unwrap();
    store.reclaim().await.unwrap();
    let filler = disk.0.path().join("filler");
    fs::write(&filler, vec![0; 64 << 20]).unwrap();
    let error = store.reclaim().await.unwrap_err();
    let error = error.to_string();
    assert!(error.contains("cannot reclaim disk space"), "{error}");
    // The compaction must not have started, because its leftovers would fill the disk until the
    // next start.
    assert!(error.contains("MiB are available"), "{error}");
    write(&store, 0, 100).await.unwrap();
    fs::remove_file(&filler).unwrap();
    store.reclaim().await.unwrap();
    let last = store.view().unwrap().get(&99_u64.to_be_bytes()).unwrap();
    assert_eq!(last.map(|value| value.len()), Some(100_000));
    assert_eq!(count(&store, 100), Ok(1));
}

/// Live blobs are not rewritten.
#[test]
fn defragmentation_needs_no_space_for_live_blobs() {
    const VALUES: u32 = 180;
    const VALUE_BYTES: usize = 64 << 10;
    // The disk holds the values, the minimum reserve and 8 MiB more.
    let Some(disk) = SmallDisk::mount(84) else {
        return;
    };
    let store = Local::open_replica(&disk.0.path().join("store"), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    let values = (0..VALUES).map(|number| (key(b'a', number), Some(noise(number, VALUE_BYTES))));
    engine.commit(values.collect()).unwrap();
    engine.reclaim().unwrap();
}

/// The directories of a container's image are in a lower overlay layer and cannot be renamed.
#[tokio::test]
async fn store_in_a_container_image_converts_to_a_member() {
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
    journal::write_journaled(&image.join("store"), 0..50, 100);
    let layers = format!(
        "lowerdir={},upperdir={},workdir={},redirect_dir=off",
        image.display(),
        changes.display(),
        work.display()
    );
    if !mount(&["-t", "overlay", "-o", &layers, "overlay"], &container) {
        skip("not permitted to mount an overlay");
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

/// A longer compaction overlaps more writes, up to the amount at which writes stall.
#[test]
fn compactions_reserve_space_for_concurrent_writes() {
    let Some(disk) = SmallDisk::mount(4 << 10) else {
        return;
    };
    let has_room = |mebibytes: u64| spare_bytes(disk.0.path(), mebibytes << 20).is_ok();
    assert!(has_room(3_000));
    assert!(!has_room(3_500));
}

/// An unlimited tmpfs is one example.
#[test]
fn file_system_without_a_size_is_not_full() {
    // The /proc file system reports no size.
    assert!(spare_bytes(Path::new("/proc"), 1 << 30).is_ok());
}

/// Blob files are rewritten a few at a time, and each step frees space for the next. The tree had
/// no blob files when it was opened.
#[test]
fn large_deletion_needs_little_disk_space() {
    const VALUES: u32 = 320;
    const TOGETHER: u32 = 16;
    const VALUE_BYTES: usize = 64 << 10;
    // Each write creates a table, and stalls while level 0 has too many.
    const WRITES_MAX: u32 = 1_000;
    let Some(disk) = SmallDisk::mount(27) else {
        return;
    };
    let tree = Tree::open(&disk.0.path().join("data"), BlockCache::default(), false).unwrap();
    for first in (0..VALUES).step_by(TOGETHER as usize) {
        let values = first..first + TOGETHER;
        let values = values.map(|number| (key(b'a', number), Some(noise(number, VALUE_BYTES))));
        tree.commit(values.collect()).unwrap();
    }
    let gone = (0..VALUES).step_by(2);
    let gone = gone.map(|number| (key(b'a', number), None));
    tree.commit(gone.collect()).unwrap();
    let live = u64::from(VALUES / 2) * VALUE_BYTES as u64;
    let is_given_back = (0..WRITES_MAX).any(|_| {
        // The key lies between the others, so that it is compacted with them.
        let small = (key(b'a', VALUES / 2), Some(Bytes::from("small")));
        tree.commit([small].into()).unwrap();
        tree.bytes() < live * 3 / 2
    });
    assert!(is_given_back, "{} of {live}", tree.bytes());
    for number in (1..VALUES).step_by(2) {
        let found = tree.get(&key(b'a', number)).unwrap();
        assert!(found == Some(noise(number, VALUE_BYTES)), "{number}");
    }
}

/// A defragmentation holds the directory, so it must stop promptly when the store is closed.
#[test]
fn closing_cancels_defragmentation() {
    let directory = tempfile::tempdir().unwrap();
    let store = Local::open_replica(directory.path(), BlockCache::default()).unwrap();
    let engine = store.shared.engine().unwrap();
    store.shared.shut_down(StoreError::Fatal(closed()));
    engine.reclaim().unwrap_err();
}

/// Temporary resource exhaustion is not corruption and does not stop the store.
#[test]
fn resource_exhaustion_on_read_is_transient() {
    let reading = |error| errors::reading(Path::new("/data"), &fjall::Error::Io(error));
    let of_system = |code| reading(std::io::Error::from_raw_os_error(code));
    for code in [libc::ENFILE, libc::EMFILE] {
        let converted = of_system(code);
        assert!(
            matches!(converted, StoreError::Unavailable(_)),
            "{converted}"
        );
    }
    let converted = of_system(libc::EIO);
    assert!(matches!(converted, StoreError::Fatal(_)), "{converted}");
    let converted = reading(std::io::ErrorKind::UnexpectedEof.into());
    assert!(
        matches!(converted, StoreError::Unreadable(_)),
        "{converted}"
    );
}

fn skip(reason: &str) {
    crate::support::report::skip("local store", reason);
}

/// Runs `mount` and returns whether it succeeded.
pub(super) fn mount(arguments: &[&str], at: &Path) -> bool {
    let mounted = Command::new("mount").args(arguments).arg(at).status();
    mounted.is_ok_and(|status| status.success())
}

/// A temporary tmpfs. Dropping it unmounts it and everything mounted below it.
pub(in crate::store) struct SmallDisk(pub(in crate::store) tempfile::TempDir);

impl SmallDisk {
    /// Mounts a tmpfs of the given size. Prints a message and returns `None` if mounting is not
    /// permitted.
    pub(in crate::store) fn mount(mebibytes: u32) -> Option<Self> {
        let directory = tempfile::tempdir().unwrap();
        let size = format!("size={mebibytes}m");
        if mount(&["-t", "tmpfs", "-o", &size, "tmpfs"], directory.path()) {
            return Some(Self(directory));
        }
        skip("not permitted to mount a file system");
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

/// Checks that a store that ran out of disk space stays failed after space is freed, and has all
/// data after a restart.
async fn check_failed(
    disk: &SmallDisk,
    store: Standalone,
    message: Explanation,
    acknowledged: u32,
) {
    assert!(message.contains("is full"), "{message}");
    assert!(
        message.contains("free some space and restart kvtool"),
        "{message}"
    );
    disk.remount("size=2g");
    assert_eq!(
        write(&store, 0, 1).await,
        Err(ApplyError::Fatal(message.clone()))
    );
    assert_eq!(store.view().err(), Some(StoreError::Fatal(message.clone())));
    assert_eq!(store.usage(), Err(StoreError::Fatal(message.clone())));
    assert_eq!(
        store.reclaim().await,
        Err(StoreError::Fatal(message.clone()))
    );
    assert_eq!(store.close().await, Err(StoreError::Fatal(message)));

    // The member's thread releases the directory after it has reported the failure.
    let path = disk.0.path().join("store");
    eventually(|| !scratch::Scratch::is_in_use(&path)).await;
    let store = Standalone::at(&path).unwrap();
    let found = count(&store, VALUE_BYTES).unwrap();
    // There may be one extra batch that was written but not acknowledged.
    assert!(
        (acknowledged..=acknowledged + 1).contains(&found),
        "{found} of {acknowledged}"
    );
    write(&store, found, VALUE_BYTES).await.unwrap();
}

const VALUE_BYTES: usize = 3_000;

#[tokio::test]
async fn a_full_disk_stops_the_log() {
    let Some(disk) = SmallDisk::mount(4) else {
        return;
    };
    let store = Standalone::at(&disk.0.path().join("store")).unwrap();
    let mut acknowledged = 0;
    let message = loop {
        match write(&store, acknowledged, VALUE_BYTES).await {
            Ok(()) => acknowledged += 1,
            Err(ApplyError::Fatal(message)) => break message,
            Err(error) => panic!("{error}"),
        }
    };
    assert!(acknowledged > 0);
    check_failed(&disk, store, message, acknowledged).await;
}

#[tokio::test]
async fn unwritable_disks_give_clear_errors() {
    let Some(disk) = SmallDisk::mount(16) else {
        return;
    };
    let path = disk.0.path().join("store");
    open_and_write(&path, 0..10).await.close().await.unwrap();
    disk.remount("ro");
    for path in [path.clone(), disk.0.path().join("another")] {
        let message = open_error(&path);
        assert!(message.contains("read-only file system"), "{message}");
    }
    disk.remount("rw");
    fs::write(disk.0.path().join("filler"), vec![0; 16 << 20]).unwrap_err();
    let another = disk.0.path().join("another");
    let message = open_error(&another);
    assert!(message.contains("is full"), "{message}");
    fs::remove_file(disk.0.path().join("filler")).unwrap();
    assert_eq!(count(&Standalone::at(&path).unwrap(), 100), Ok(10));
    // The leftovers of the failed first start must not prevent a retry.
    Standalone::at(&another).unwrap();
}
