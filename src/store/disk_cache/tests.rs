use super::directory::FILE_NAME;
use super::writer::QUEUE_BYTES;
use super::*;
use std::convert::Infallible;
use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::Path;
use tempfile::{TempDir, tempdir};
use tokio::sync::oneshot;

const PREFIX: Bytes = Bytes::from_static(b"\x15\x01");

async fn open_in(directory: &Path) -> Result<DiskCache, OpenError> {
    let options = Options {
        directory: directory.to_owned(),
        capacity_bytes: CAPACITY_BYTES_MIN,
    };
    let cache = DiskCache::open(options).await?;
    cache.open_instance(&PREFIX);
    Ok(cache)
}

async fn open() -> (DiskCache, TempDir) {
    let directory = tempdir().unwrap();
    (open_in(directory.path()).await.unwrap(), directory)
}

fn key(number: u32) -> Bytes {
    [&PREFIX[..], b"b", &number.to_be_bytes()].concat().into()
}

fn chunk(number: u32) -> Bytes {
    number.to_be_bytes().repeat(16 << 10).into()
}

fn file(directory: &TempDir) -> File {
    let path = directory.path().join(FILE_NAME);
    File::options().write(true).open(path).unwrap()
}

impl DiskCache {
    /// Waits until the queue is empty.
    async fn settle(&self) {
        let room = self.queue.room.acquire_many(QUEUE_BYTES as u32);
        drop(room.await.unwrap());
    }

    async fn write(&self, numbers: std::ops::Range<u32>) {
        let ops = numbers.map(|number| Op::Set(key(number), chunk(number)));
        self.write_through(&Vec::from_iter(ops));
        self.settle().await;
    }

    /// Reads `key` from a store that holds `stored`.
    async fn read(&self, key: &[u8], stored: Option<Bytes>) -> Option<Bytes> {
        let read = async { Ok::<_, Infallible>(stored) };
        let Ok(found) = self.get_or_read(self.key_of(key).unwrap(), read).await;
        self.settle().await;
        found
    }

    /// Returns whether the cache serves a chunk, which must then be the right one.
    async fn serves(&self, number: u32) -> bool {
        let found = self.read(&key(number), None).await;
        found
            .inspect(|found| assert!(*found == chunk(number)))
            .is_some()
    }
}

#[tokio::test]
async fn writes_and_store_reads_fill_the_cache() {
    let (cache, directory) = open().await;
    cache.write(0..1).await;
    assert!(cache.serves(0).await && !cache.serves(1).await);
    assert!(cache.read(&key(1), Some(chunk(1))).await == Some(chunk(1)));
    assert!(cache.serves(1).await);
    let stats = cache.stats();
    assert_eq!((stats.hits.get(), stats.misses.get()), (2, 2));
    assert_eq!(stats.read_bytes.get(), 2 * (64 << 10));
    assert_eq!(stats.written_bytes.get(), 2 * (68 << 10));
    let mode = file(&directory).metadata().unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[tokio::test]
async fn only_chunks_of_opened_instances_are_cached() {
    let (cache, _directory) = open().await;
    for key in [&b"\x15\x01cb"[..], b"\x15\x01", b"\x15\x02b0", b"b0"] {
        assert_eq!(cache.key_of(key), None, "{key:?}");
    }
}

/// A restored keyspace reuses blob IDs, and a restored cluster also reuses prefixes.
#[tokio::test]
async fn entry_is_served_only_to_the_opening_of_the_instance_that_made_it() {
    let (cache, directory) = open().await;
    cache.write(0..1).await;
    cache.open_instance(&Bytes::from_static(b"\x15\x02"));
    assert_eq!(cache.read(b"\x15\x02b\0\0\0\0", None).await, None);
    assert!(cache.serves(0).await);
    cache.open_instance(&PREFIX);
    assert!(!cache.serves(0).await);
    cache.write(0..1).await;
    drop(cache);
    // A process that another test is starting holds a copy of the lock for a moment.
    file(&directory).lock().unwrap();
    assert!(!open_in(directory.path()).await.unwrap().serves(0).await);
}

#[tokio::test]
async fn full_cache_evicts_its_oldest_entries() {
    const COUNT: u32 = 2400;
    let (cache, directory) = open().await;
    for first in (0..COUNT).step_by(200) {
        cache.write(first..first + 200).await;
    }
    assert!(!cache.serves(0).await);
    assert!(cache.serves(COUNT / 2).await && cache.serves(COUNT - 1).await);
    let bytes = file(&directory).metadata().unwrap().len();
    assert_eq!(bytes, CAPACITY_BYTES_MIN as u64);
}

#[tokio::test]
async fn full_queue_skips_writes() {
    let (cache, _directory) = open().await;
    let room = cache.queue.room.try_acquire_many(QUEUE_BYTES as u32 - 4096);
    cache.write_through(&[Op::Set(key(0), chunk(0))]);
    drop(room.unwrap());
    assert_eq!(cache.stats().skipped_writes.get(), 1);
    cache.write(1..2).await;
    assert!(!cache.serves(0).await && cache.serves(1).await);
}

#[tokio::test]
async fn corrupt_entry_is_replaced_from_the_store() {
    let (cache, directory) = open().await;
    cache.write(0..2).await;
    // The offset lies within the first chunk.
    file(&directory).write_all_at(b"x", 10_000).unwrap();
    assert!(!cache.serves(0).await && cache.serves(1).await);
    assert!(cache.read(&key(0), Some(chunk(0))).await == Some(chunk(0)));
    assert!(cache.serves(0).await);
}

#[tokio::test]
async fn read_error_turns_the_cache_off() {
    let (cache, directory) = open().await;
    cache.write(0..1).await;
    file(&directory).set_len(0).unwrap();
    assert!(cache.read(&key(0), Some(chunk(0))).await == Some(chunk(0)));
    assert!(cache.has_failed());
    cache.write(1..2).await;
    assert!(!cache.serves(1).await);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn write_error_turns_the_cache_off() {
    let directory = tempdir().unwrap();
    // Every write to this device fails as on a full disk.
    std::os::unix::fs::symlink("/dev/full", directory.path().join(FILE_NAME)).unwrap();
    let options = Options {
        directory: directory.path().to_owned(),
        capacity_bytes: CAPACITY_BYTES_MIN,
    };
    let (disk, queue) = writer::start(options).await.unwrap();
    assert!(queue.push(key(0).into(), &chunk(0)));
    drop(queue.room.acquire_many(QUEUE_BYTES as u32).await.unwrap());
    assert!(disk.has_failed());
    assert_eq!(disk.stats.written_bytes.get(), 0);
}

#[tokio::test]
async fn disk_is_skipped_while_a_read_is_overdue() {
    let (cache, _directory) = open().await;
    cache.write(0..1).await;
    let (finish, finished) = oneshot::channel();
    let hanging = async { finished.await.ok() };
    assert_eq!(cache.disk.in_time(hanging).await, None);
    assert!(!cache.serves(0).await);
    finish.send(Bytes::new()).unwrap();
    tokio::task::yield_now().await;
    assert!(cache.serves(0).await);
}

#[tokio::test]
async fn directory_in_use_is_refused_and_left_alone() {
    let (cache, directory) = open().await;
    cache.write(0..1).await;
    let second = open_in(directory.path()).await;
    assert!(matches!(second, Err(OpenError::InUse)));
    assert!(cache.serves(0).await);
}

#[tokio::test]
async fn directory_with_other_files_is_refused_and_left_alone() {
    let (one, other) = (tempdir().unwrap(), tempdir().unwrap());
    let notes = one.path().join("notes");
    fs::write(&notes, "text").unwrap();
    std::os::unix::fs::symlink(&notes, other.path().join(FILE_NAME)).unwrap();
    for (directory, name) in [(&one, "notes"), (&other, FILE_NAME)] {
        let error = open_in(directory.path()).await.unwrap_err().to_string();
        assert!(error.starts_with(&format!("it holds {name},")), "{error}");
        assert_eq!(fs::read_dir(directory).unwrap().count(), 1);
    }
    assert_eq!(fs::read(&notes).unwrap(), b"text");
    fs::remove_file(notes).unwrap();
    fs::create_dir(one.path().join("lost+found")).unwrap();
    open_in(one.path()).await.unwrap();
}

#[test]
fn cache_larger_than_the_disk_is_refused() {
    let directory = tempdir().unwrap();
    let error = directory::claim(directory.path(), 1 << 60).unwrap_err();
    assert!(error.to_string().ends_with("lower --cache-dir-bytes"));
}
