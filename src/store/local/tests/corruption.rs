//! Tests of corrupt files and crashes.

use super::*;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

pub(in crate::store) fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap();
    let mut below: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    below.sort();
    below
        .into_iter()
        .flat_map(|path| {
            if path.is_dir() {
                files(&path)
            } else {
                vec![path]
            }
        })
        .collect()
}

/// Returns a consistent copy of a directory. It retries because compactions create and delete
/// files.
pub(in crate::store) fn copy(from: &Path) -> tempfile::TempDir {
    const ATTEMPTS: u32 = 100;
    for _ in 0..ATTEMPTS {
        let (before, to) = (files(from), tempfile::tempdir().unwrap());
        let copied = before.iter().all(|file| {
            let target = to.path().join(file.strip_prefix(from).unwrap());
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(file, target).is_ok()
        });
        if copied && files(from) == before {
            return to;
        }
    }
    panic!("{} keeps changing", from.display());
}

/// Flips a bit of `needle` in the first file below `directory` that has it, and returns that file.
pub(in crate::store) fn flip_within(directory: &Path, needle: &[u8]) -> PathBuf {
    for path in files(directory) {
        let bytes = fs::read(&path).unwrap();
        if let Some(at) = bytes.windows(needle.len()).position(|it| it == needle) {
            let file = fs::OpenOptions::new().write(true).open(&path).unwrap();
            file.write_all_at(&[bytes[at] ^ 1], at as u64).unwrap();
            return path;
        }
    }
    panic!("no file in {} has the bytes", directory.display());
}

/// Ways to corrupt a file.
pub(super) const CORRUPTIONS: [fn(&mut Vec<u8>); 5] = [
    |bytes| bytes.clear(),
    |bytes| bytes.truncate(bytes.len() / 2),
    |bytes| bytes.fill(0xab),
    |bytes| {
        bytes
            .iter_mut()
            .skip(40)
            .take(1)
            .for_each(|byte| *byte ^= 1)
    },
    |bytes| *bytes.last_mut().unwrap() ^= 1,
];

/// Corruption of any file is detected, at the latest when it is read.
#[tokio::test]
async fn corrupt_data_is_never_served() {
    const IN_TABLES: u32 = 200;
    const ALL: u32 = 220;
    let directory = tempfile::tempdir().unwrap();
    let store = open_and_write(directory.path(), 0..IN_TABLES).await;
    store.reclaim().await.unwrap();
    for number in IN_TABLES..ALL {
        write(&store, number, 100).await.unwrap();
    }
    store.close().await.unwrap();
    // Reopen once, because that truncates the journal's unwritten tail.
    Local::open(directory.path(), BlockCache::default())
        .unwrap()
        .close()
        .await
        .unwrap();
    let mut noticed = 0;
    for file in files(&directory.path().join("data")) {
        let bytes = fs::read(&file).unwrap();
        let damages = CORRUPTIONS.iter().filter(|_| !bytes.is_empty());
        for (number, damage) in damages.enumerate() {
            let copy = copy(directory.path());
            let mut damaged = bytes.clone();
            damage(&mut damaged);
            fs::write(
                copy.path().join(file.strip_prefix(&directory).unwrap()),
                damaged,
            )
            .unwrap();
            let found = Local::open(copy.path(), BlockCache::default())
                .and_then(|store| count(&store, 100));
            let case = format!("damage {number} of {}", file.display());
            match found {
                Ok(found) => assert_eq!(found, ALL, "{case}"),
                Err(StoreError::Unreadable(message)) => {
                    noticed += 1;
                    assert!(message.contains("corrupt"), "{case}: {message}");
                    assert!(message.contains(copy.path().to_str().unwrap()), "{message}");
                }
                Err(error) => panic!("{case}: {error}"),
            }
        }
    }
    assert!(noticed > 10, "{noticed}");
}

/// A journal torn in the middle of a batch opens with the preceding batches, unless the lost ones
/// were acknowledged.
#[tokio::test]
async fn a_torn_journal_opens_with_a_prefix() {
    const ALL: u32 = 20;
    let directory = tempfile::tempdir().unwrap();
    open_and_write(directory.path(), 0..ALL)
        .await
        .close()
        .await
        .unwrap();
    Local::open(directory.path(), BlockCache::default())
        .unwrap()
        .close()
        .await
        .unwrap();
    let journal = Path::new("data/0.jnl");
    let length = fs::metadata(directory.path().join(journal)).unwrap().len();
    let mut last = ALL;
    for cut in (0..length).rev().step_by(97) {
        let copy = copy(directory.path());
        let file = fs::OpenOptions::new()
            .write(true)
            .open(copy.path().join(journal));
        file.unwrap().set_len(cut).unwrap();
        let message = open_error(copy.path());
        assert!(
            message.contains("acknowledged commits are missing"),
            "{message}"
        );
        assert_eq!(open_error(copy.path()), message);
        // Simulate a crash before the lost batches were acknowledged.
        fs::remove_file(copy.path().join("ACKNOWLEDGED")).unwrap();
        let store = Local::open(copy.path(), BlockCache::default()).unwrap();
        let found = count(&store, 100).unwrap();
        assert!(
            found <= last,
            "{found} batches in {cut} bytes, {last} in more"
        );
        last = found;
        // The store accepts further writes.
        write(&store, found, 100).await.unwrap();
        store.close().await.unwrap();
        assert_eq!(
            count(
                &Local::open(copy.path(), BlockCache::default()).unwrap(),
                100
            ),
            Ok(found + 1)
        );
    }
    assert_eq!(last, 0);
}

/// The end marker of the last batch reached the disk, but an earlier page did not.
#[tokio::test]
async fn last_batch_with_a_hole_is_discarded() {
    const VALUE_BYTES: usize = 20_000;
    let directory = tempfile::tempdir().unwrap();
    let store = Local::open(directory.path(), BlockCache::default()).unwrap();
    for number in 0..3 {
        write(&store, number, VALUE_BYTES).await.unwrap();
    }
    store.close().await.unwrap();
    let journal = directory.path().join("data/0.jnl");
    let written = fs::read(&journal).unwrap();
    let end = written.iter().rposition(|byte| *byte == b'v').unwrap();
    let journal = fs::OpenOptions::new().write(true).open(journal).unwrap();
    let hole = [0; 4096];
    journal.write_all_at(&hole, end as u64 - 10_000).unwrap();
    let message = open_error(directory.path());
    assert!(
        message.contains("1 acknowledged commits are missing"),
        "{message}"
    );
    // Simulate a crash before the batch was acknowledged.
    fs::remove_file(directory.path().join("ACKNOWLEDGED")).unwrap();
    let store = Local::open(directory.path(), BlockCache::default()).unwrap();
    assert_eq!(count(&store, VALUE_BYTES), Ok(2));
}

/// Whatever byte of a batch is damaged, the batches behind it are not cut off.
#[tokio::test]
async fn damage_inside_the_journal_is_refused_and_left_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    open_and_write(path, 0..5).await.close().await.unwrap();
    // Reopen once, because that truncates the journal's unwritten tail.
    open_and_write(path, 5..5).await.close().await.unwrap();
    let journal = path.join("data/0.jnl");
    let intact = fs::read(&journal).unwrap();
    let ends = (0..=intact.len()).filter(|end| intact[..*end].ends_with(b"FJL\x03"));
    let ends: Vec<_> = ends.collect();
    for _ in 0..2 {
        for at in ends[1]..ends[2] {
            let mut damaged = intact.clone();
            damaged[at] ^= 0x80;
            fs::write(&journal, &damaged).unwrap();
            let message = open_error(path);
            assert!(message.contains("0.jnl is corrupt at"), "{at}: {message}");
            assert!(fs::read(&journal).unwrap() == damaged, "{at}");
        }
        fs::remove_file(path.join("ACKNOWLEDGED")).unwrap();
    }
    // An older file has no torn tail, and must lead up to the next one.
    fs::write(path.join("data/1.jnl"), &intact[ends[2]..]).unwrap();
    for length in [ends[1], ends[2] - 1] {
        fs::write(&journal, &intact[..length]).unwrap();
        let message = open_error(path);
        let expected = format!("0.jnl is corrupt at offset {}", ends[1]);
        assert!(message.contains(&expected), "{message}");
    }
    fs::write(&journal, &intact[..ends[2]]).unwrap();
    let store = Local::open(path, BlockCache::default()).unwrap();
    assert_eq!(count(&store, 100), Ok(5));
}

const KILLED_DIRECTORY: &str = "KVTOOL_TEST_KILLED_DIRECTORY";

/// The child process that gets killed. It writes continuously and prints each acknowledged batch.
#[tokio::test]
#[ignore = "runs as a child of survives_being_killed"]
async fn killed_while_writing() {
    let path = PathBuf::from(std::env::var_os(KILLED_DIRECTORY).unwrap());
    let store = Local::open(&path, BlockCache::default()).unwrap();
    for number in count(&store, 3_000).unwrap()..=u32::MAX {
        write(&store, number, 3_000).await.unwrap();
        println!("\nacknowledged {number}");
    }
}

/// After each kill, the store has every acknowledged batch and no partial one.
#[tokio::test]
async fn survives_being_killed() {
    let directory = tempfile::tempdir().unwrap();
    for kill in 0..6 {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args([
                "store::local::tests::corruption::killed_while_writing",
                "--exact",
            ])
            .args(["--ignored", "--nocapture"])
            .env(KILLED_DIRECTORY, directory.path())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut numbers = lines.map_while(Result::ok).filter_map(|line| {
            let number = line.strip_prefix("acknowledged ")?;
            number.parse::<u32>().ok()
        });
        let early = numbers.nth(10 + kill * 7);
        assert!(early.is_some(), "the child exited before it was killed");
        child.kill().unwrap();
        let acknowledged = numbers.last().or(early);
        child.wait().unwrap();
        let store = Local::open(directory.path(), BlockCache::default()).unwrap();
        let found = count(&store, 3_000).unwrap();
        assert!(
            Some(found) > acknowledged,
            "{found} found, {acknowledged:?} acknowledged"
        );
        store.close().await.unwrap();
    }
}
