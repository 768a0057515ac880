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
            let found = Standalone::at(copy.path()).and_then(|store| count(&store, 100));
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

const KILLED_DIRECTORY: &str = "KVTOOL_TEST_KILLED_DIRECTORY";

/// The child process that gets killed. It writes continuously and prints each acknowledged batch.
#[tokio::test]
#[ignore = "runs as a child of survives_being_killed"]
async fn killed_while_writing() {
    let path = PathBuf::from(std::env::var_os(KILLED_DIRECTORY).unwrap());
    let store = Standalone::at(&path).unwrap();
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
        let store = Standalone::at(directory.path()).unwrap();
        let found = count(&store, 3_000).unwrap();
        assert!(
            Some(found) > acknowledged,
            "{found} found, {acknowledged:?} acknowledged"
        );
        store.close().await.unwrap();
    }
}
