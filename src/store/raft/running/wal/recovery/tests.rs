//! Tests of which damage to the Raft log is cut off, and which is refused.

use super::super::{FILE_BYTES, GroupLog, Wal};
use super::*;
use crate::store::raft::{Log, Point, Write};
use raft::eraftpb::{Entry, HardState};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

/// A data directory that holds only a log.
struct Directory(tempfile::TempDir);

impl Directory {
    fn with_log() -> (Self, GroupLog) {
        let directory = Self(tempfile::tempdir().unwrap());
        let wal = Wal::open(&directory.log()).unwrap();
        let (log, _) = wal.reset(1, 7, &Point::default()).unwrap();
        (directory, log)
    }

    fn log(&self) -> PathBuf {
        self.0.path().join("log")
    }

    fn file(&self, number: u64) -> PathBuf {
        self.log().join(format!("{number:016}.raftlog"))
    }

    /// Simulates a power loss before any record of `ACKNOWLEDGED` reached the disk.
    fn forget_acknowledged(&self) {
        fs::write(self.0.path().join("ACKNOWLEDGED"), "").unwrap();
    }

    /// Opens the log, reads all entries and returns the last index.
    fn last_index(&self) -> Result<u64, StoreError> {
        let (log, _) = Wal::open(&self.log())?.group(1)?.unwrap();
        let (first, last) = (log.cut().0 + 1, log.last_index());
        if first <= last {
            log.entries(first, last + 1, u64::MAX).unwrap();
        }
        Ok(last)
    }

    /// Asserts that the log is refused with `bytes` as its file `number`, which stays unchanged.
    fn assert_refused(&self, number: u64, bytes: &[u8], offset: usize) {
        let file = self.file(number);
        fs::write(&file, bytes).unwrap();
        let message = recover(&self.log()).err().unwrap().to_string();
        let expected = format!("{} is corrupt at offset {offset} ", file.display());
        assert!(message.contains(&expected), "{expected}: {message}");
        assert!(fs::read(&file).unwrap() == bytes);
    }
}

/// Returns the file number and the offset after the last batch.
fn end(log: &GroupLog) -> (u64, usize) {
    let (number, offset) = *log.wal.synced.written.lock();
    (number, offset as usize)
}

fn append(log: &mut GroupLog, bytes: usize) {
    let entry = Entry {
        index: log.last_index() + 1,
        term: 1,
        data: vec![0xab; bytes].into(),
        ..Entry::default()
    };
    let write = Write {
        entries: vec![entry],
        must_sync: true,
        ..Write::default()
    };
    log.write(&write).unwrap();
}

/// Writes a new commit index, which is not synced.
fn commit(log: &mut GroupLog) {
    let hard_state = Some(HardState {
        term: 1,
        commit: log.last_index(),
        ..HardState::default()
    });
    let write = Write {
        hard_state,
        ..Write::default()
    };
    log.write(&write).unwrap();
}

#[test]
fn every_flipped_bit_in_synced_batches_is_refused() {
    let (directory, mut log) = Directory::with_log();
    let mut starts = vec![0, MAGIC.len() + VERSION_2.len()];
    for _ in 0..4 {
        starts.push(end(&log).1);
        append(&mut log, 10);
    }
    drop(log);
    let intact = fs::read(directory.file(1)).unwrap();
    // Without `ACKNOWLEDGED`, damage to the last two batches can look like a torn write.
    for proven in [intact.len(), starts[starts.len() - 2]] {
        for bit in 0..proven * 8 {
            let mut flipped = intact.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            let batch = starts.iter().rfind(|start| **start <= bit / 8).unwrap();
            directory.assert_refused(1, &flipped, *batch);
        }
        directory.forget_acknowledged();
    }
    fs::write(directory.file(1), intact).unwrap();
    assert_eq!(directory.last_index(), Ok(4));
}

/// Any sectors that were written after the last fsync may keep their previous contents: zeros in a
/// preallocated file, and valid batches of an older file in a reused one.
#[test]
fn torn_tail_is_cut_whichever_sectors_were_written() {
    let (older, mut log) = Directory::with_log();
    (0..200).for_each(|_| append(&mut log, 30));
    drop(log);
    let reused = fs::read(older.file(1)).unwrap();

    let (directory, mut log) = Directory::with_log();
    append(&mut log, FILE_BYTES as usize);
    append(&mut log, 100);
    log.compact_to(1).unwrap();
    let (number, synced) = end(&log);
    assert_eq!(number, 2);
    let acknowledged = directory.0.path().join("ACKNOWLEDGED");
    let before = fs::read(&acknowledged).unwrap();
    (0..30).for_each(|_| commit(&mut log));
    append(&mut log, 2_000);
    drop(log);
    let written = fs::read(directory.file(2)).unwrap();
    let mut random = StdRng::seed_from_u64(1);
    for previous in [vec![0; reused.len()], reused] {
        for round in 0..24 {
            let mut torn = previous.clone();
            for (sector, bytes) in written.chunks(SECTOR_BYTES).enumerate() {
                if round == 0 || !random.next_u32().is_multiple_of(3) {
                    torn[sector * SECTOR_BYTES..][..bytes.len()].copy_from_slice(bytes);
                }
            }
            torn[..synced].copy_from_slice(&written[..synced]);
            let is_complete = torn.starts_with(&written);
            fs::write(directory.file(2), torn).unwrap();
            fs::write(&acknowledged, &before).unwrap();
            assert_eq!(directory.last_index(), Ok(2 + u64::from(is_complete)));
        }
    }
}

#[test]
fn new_file_without_a_header_is_discarded() {
    let (directory, mut log) = Directory::with_log();
    append(&mut log, 10);
    drop(log);
    for torn in [&[][..], &MAGIC[..20], &[0; 4096]] {
        fs::write(directory.file(2), torn).unwrap();
        assert_eq!(directory.last_index(), Ok(1));
    }
}

#[test]
fn damaged_or_lost_older_file_is_refused() {
    let (directory, mut log) = Directory::with_log();
    let start = end(&log).1;
    (0..3).for_each(|_| append(&mut log, FILE_BYTES as usize));
    drop(log);
    directory.forget_acknowledged();
    let intact = fs::read(directory.file(1)).unwrap();
    let mut flipped = intact.clone();
    flipped[intact.len() / 2] ^= 1;
    directory.assert_refused(1, &flipped, start);
    fs::write(directory.file(1), intact).unwrap();
    fs::remove_file(directory.file(2)).unwrap();
    let message = directory.last_index().unwrap_err().to_string();
    assert!(message.contains("02.raftlog is missing"), "{message}");
    assert!(directory.file(1).exists());
}

/// The engine would panic.
#[test]
fn older_copy_of_a_file_before_a_newer_file_is_refused() {
    let (directory, mut log) = Directory::with_log();
    append(&mut log, 10);
    let (_, copied_bytes) = end(&log);
    append(&mut log, FILE_BYTES as usize);
    append(&mut log, 10);
    drop(log);
    assert_eq!(directory.last_index(), Ok(3));

    let first = fs::read(directory.file(1)).unwrap();
    fs::write(directory.file(1), &first[..copied_bytes]).unwrap();
    let message = directory.last_index().unwrap_err().to_string();
    assert!(message.contains("do not continue"), "{message}");
}

#[test]
fn entries_may_begin_anywhere_after_a_reset() {
    let (directory, mut log) = Directory::with_log();
    append(&mut log, FILE_BYTES as usize);
    let snapshot = Point {
        index: 100,
        term: 1,
        ..Point::default()
    };
    let (mut reset, _) = log.wal.reset(1, 7, &snapshot).unwrap();
    append(&mut reset, 10);
    drop((log, reset));

    assert_eq!(directory.last_index(), Ok(101));
}

#[test]
fn overwritten_log_is_not_written() {
    for is_renamed in [false, true] {
        let (directory, mut log) = Directory::with_log();
        let backup = fs::read(directory.file(1)).unwrap();
        append(&mut log, 10);

        if is_renamed {
            fs::remove_file(directory.file(1)).unwrap();
        }
        fs::write(directory.file(1), &backup).unwrap();

        let message = log.wal.force(1, 1).unwrap_err().to_string();
        assert!(message.contains("has overwritten"), "{message}");
        assert!(fs::read(directory.file(1)).unwrap() == backup);
    }
}

#[test]
fn hole_is_a_blank_sector_before_a_written_one() {
    let mut bytes = vec![1; 3 * SECTOR_BYTES];
    bytes[2 * SECTOR_BYTES..].fill(0);
    assert!(!has_hole(&bytes, 100));
    bytes[100..SECTOR_BYTES].fill(0);
    assert!(has_hole(&bytes, 100));
    assert!(!has_hole(&bytes, 99) && !has_hole(&bytes, SECTOR_BYTES));
}
