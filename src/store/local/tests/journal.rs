//! Tests of opening the journaled stores of earlier releases.

use super::corruption::{copy, files};
use super::*;
use crate::store::local::engine::COMMIT_KEY;
use crate::store::local::tree::{flush_journal, open_journaled};
use fjall::PersistMode;
use std::ops::Range;
use std::os::unix::fs::FileExt;

const JOURNAL: &str = "data/0.jnl";

/// Writes the batches of [`write`] as release 0.8.0 did, and leaves them in the journal.
pub(in crate::store) fn write_journaled(path: &Path, numbers: Range<u32>, value_bytes: usize) {
    let dir = DataDir::claim(path).unwrap();
    if !dir.holds_data().unwrap() {
        let create = |_: &Path, data: &Path| {
            open_journaled(data).unwrap();
            Ok(())
        };
        dir.create(create).unwrap();
    }

    let (database, keyspace) = open_journaled(&dir.data()).unwrap();
    for number in numbers {
        let commit = u64::from(number) + 1;
        let mut batch = database.batch().durability(Some(PersistMode::SyncData));
        batch.insert(&keyspace, COMMIT_KEY, &commit.to_be_bytes()[..]);
        for prefix in *b"ab" {
            batch.insert(&keyspace, key(prefix, number), value(number, value_bytes));
        }
        batch.commit().unwrap();
        dir.acknowledge(commit).unwrap();
    }
}

/// Returns the journal without its unwritten tail, and the offset after each batch.
fn batches(path: &Path) -> (Vec<u8>, Vec<usize>) {
    let mut journal = fs::read(path.join(JOURNAL)).unwrap();
    journal.truncate(journal.iter().rposition(|byte| *byte != 0).unwrap() + 1);
    let ends = (0..=journal.len()).filter(|end| journal[..*end].ends_with(b"FJL\x03"));
    let ends = ends.collect();
    fs::write(path.join(JOURNAL), &journal).unwrap();
    (journal, ends)
}

/// The conversion keeps all data, even if a crash interrupts it.
#[tokio::test]
async fn journal_is_removed_at_the_first_open() {
    let root = tempfile::tempdir().unwrap();
    write_journaled(root.path(), 0..50, 100);
    batches(root.path());
    let before = copy(root.path());
    // A reader flushes the journal, and leaves it in place.
    for _ in 0..2 {
        let reader = Local::open_read_only(root.path()).unwrap();
        assert_eq!(count(&reader, 100), Ok(50));
    }

    let replica = Local::open_replica(root.path(), BlockCache::default()).unwrap();
    assert_eq!(count(&replica, 100), Ok(50));
    assert!(!root.path().join("data/keyspaces").exists());
    drop(replica);

    // Simulate a crash after the tree was moved out of the journaled database, but before it was
    // installed.
    let data = root.path().join("data");
    fs::rename(&data, root.path().join("data.whole")).unwrap();
    fs::rename(before.path().join("data"), &data).unwrap();
    let store = Standalone::at(root.path()).unwrap();
    assert_eq!(count(&store, 100), Ok(50));
    store.close().await.unwrap();
    assert_eq!(names(root.path()), ALL_NAMES);
}

/// Without one of these files, the engine would create a new tree and delete the old data.
#[test]
fn database_with_a_missing_metadata_file_is_rejected_unchanged() {
    let root = tempfile::tempdir().unwrap();
    write_journaled(root.path(), 0..1, 100);
    batches(root.path());
    for name in ["version", "keyspaces/0/current", "keyspaces/1/current"] {
        let copy = copy(&root.path().join("data"));
        fs::remove_file(copy.path().join(name)).unwrap();
        let left = files(copy.path());
        let error = flush_journal(copy.path()).unwrap_err().to_string();
        assert!(error.contains("is missing"), "{name}: {error}");
        assert_eq!(files(copy.path()), left);
    }
}

/// A journal torn in the middle of a batch opens with the preceding batches, unless the lost ones
/// were acknowledged.
#[tokio::test]
async fn a_torn_journal_opens_with_a_prefix() {
    let directory = tempfile::tempdir().unwrap();
    write_journaled(directory.path(), 0..8, 100);
    let (journal, ends) = batches(directory.path());
    for cut in (0..journal.len()).step_by(97) {
        let copy = copy(directory.path());
        fs::write(copy.path().join(JOURNAL), &journal[..cut]).unwrap();
        let message = open_error(copy.path());
        let expected = "acknowledged commits are missing";
        assert!(message.contains(expected), "{message}");
        assert_eq!(open_error(copy.path()), message);

        // Simulate a crash before the lost batches were acknowledged.
        fs::remove_file(copy.path().join("ACKNOWLEDGED")).unwrap();
        let store = Standalone::at(copy.path()).unwrap();
        let whole = ends.iter().filter(|end| **end <= cut).count() as u32;
        assert_eq!(count(&store, 100), Ok(whole), "{cut}");

        write(&store, whole, 100).await.unwrap();
        store.close().await.unwrap();
        let reader = Local::open_read_only(copy.path()).unwrap();
        assert_eq!(count(&reader, 100), Ok(whole + 1));
    }
}

/// The end marker of the last batch reached the disk, but an earlier page did not.
#[test]
fn last_batch_with_a_hole_is_discarded() {
    const VALUE_BYTES: usize = 20_000;
    let directory = tempfile::tempdir().unwrap();
    write_journaled(directory.path(), 0..3, VALUE_BYTES);
    let (written, _) = batches(directory.path());
    let end = written.iter().rposition(|byte| *byte == b'v').unwrap();
    let journal = directory.path().join(JOURNAL);
    let journal = fs::OpenOptions::new().write(true).open(journal).unwrap();
    let hole = [0; 4096];
    journal.write_all_at(&hole, end as u64 - 10_000).unwrap();
    let message = open_error(directory.path());
    let expected = "1 acknowledged commits are missing";
    assert!(message.contains(expected), "{message}");

    // Simulate a crash before the batch was acknowledged.
    fs::remove_file(directory.path().join("ACKNOWLEDGED")).unwrap();
    let store = Standalone::at(directory.path()).unwrap();
    assert_eq!(count(&store, VALUE_BYTES), Ok(2));
}

/// Whatever byte of a batch is damaged, the batches behind it are not cut off.
#[test]
fn damage_inside_the_journal_is_refused_and_left_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    write_journaled(path, 0..5, 100);
    let (intact, ends) = batches(path);
    let journal = path.join(JOURNAL);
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
    assert_eq!(count(&Standalone::at(path).unwrap(), 100), Ok(5));
}

/// The first commit is in a table, and two more are only in the journal.
#[test]
fn journal_must_continue_the_tables() {
    let root = tempfile::tempdir().unwrap();
    write_journaled(root.path(), 0..1, 100);
    flush_journal(&root.path().join("data")).unwrap();
    write_journaled(root.path(), 1..3, 100);
    let (intact, ends) = batches(root.path());
    let journal = root.path().join(JOURNAL);

    // An older journal file with an unflushed commit is lost.
    fs::write(&journal, &intact[ends[1]..]).unwrap();
    let error = open_error(root.path());
    assert!(error.contains("the journal file before"), "{error}");
    // The engine would skip this batch, because its sequence number seems to be flushed.
    let mut lowered = intact[ends[0]..].to_vec();
    lowered[5..13].fill(0);
    fs::write(&journal, lowered).unwrap();
    let error = open_error(root.path());
    assert!(error.contains("0.jnl is corrupt at offset 0"), "{error}");

    fs::write(&journal, &intact[ends[0]..]).unwrap();
    assert_eq!(count(&Standalone::at(root.path()).unwrap(), 100), Ok(3));
}
