//! Which directories of an etcd are taken over, and what is left there.

use super::wal::{CONF_CHANGE, ConfChange, ENTRY, Entry, METADATA, Metadata, Record};
use super::*;
use crate::bolt::Writer;
use crate::store::local::Local;
use proptest::prelude::*;
use std::os::unix::fs::symlink;
use std::time::SystemTime;

fn framed(record: &Record) -> Vec<u8> {
    let record = record.encode_to_vec();
    let padding = record.len().next_multiple_of(8) - record.len();
    let flags = if padding == 0 {
        0
    } else {
        0x80 | padding as u64
    };
    let head = record.len() as u64 | flags << 56;
    let mut framed = head.to_le_bytes().to_vec();
    framed.extend(record);
    framed.extend(vec![0; padding]);
    framed
}

fn record(kind: i64, data: &impl Message) -> Record {
    Record {
        kind,
        data: Some(data.encode_to_vec().into()),
    }
}

fn entry(index: u64) -> Record {
    let entry = Entry {
        index,
        ..Entry::default()
    };
    record(ENTRY, &entry)
}

/// An entry that adds a member.
fn addition(index: u64, member: u64) -> Record {
    let entry = Entry {
        kind: CONF_CHANGE,
        index,
        data: ConfChange { member }.encode_to_vec().into(),
    };
    record(ENTRY, &entry)
}

fn read(log: &[u8]) -> Log {
    let mut read = Log::default();
    read.read_next(log).unwrap();
    read
}

#[test]
fn the_last_entry_counts_and_what_was_cut_off_does_not() {
    let state = Record {
        kind: 3,
        data: Some(vec![8, 1].into()),
    };
    let mut log = Vec::new();
    for record in [entry(3), entry(4), state, entry(5)] {
        log.extend(framed(&record));
    }
    let of = |log: &[u8]| read(log).last;
    assert_eq!(of(&log), 5);
    assert_eq!(of(&log[..log.len() - 1]), 4);
    let bytes = log.len() as u64;
    log.extend([0; 512]);
    let read = read(&log);
    assert_eq!((read.last, read.bytes), (5, bytes));
    // Entries that were written again, in another term, count from there.
    assert_eq!(of(&[framed(&entry(9)), framed(&entry(7))].concat()), 7);
}

#[test]
fn only_an_etcd_that_is_alone_is_taken_over() {
    const ID: u64 = 0xa1;
    const OTHER: u64 = 0xb2;
    let led = || vec![addition(1, ID), entry(2)];
    let cases = [
        (vec![ID], led(), ""),
        (vec![ID, OTHER], led(), "it is one of 2 members"),
        (vec![OTHER], led(), "permanently removed from the cluster"),
        // Those in the database are of the snapshot that these were restored from.
        (vec![OTHER, OTHER + 1], vec![addition(1, ID)], ""),
        (
            vec![ID],
            vec![addition(1, ID), addition(2, OTHER)],
            "it is one of 2 members",
        ),
    ];
    for (members, entries, refusal) in cases {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        let applied = entries.len() as u64;
        writer.bucket(MEMBERS).unwrap();
        for id in members {
            let key = format!("{id:x}").into_bytes();
            writer.put(key, Vec::new()).unwrap();
        }
        writer.bucket(META).unwrap();
        let applied = applied.to_be_bytes().to_vec();
        writer.put(APPLIED.to_vec(), applied).unwrap();
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let mut log = framed(&record(METADATA, &Metadata { member: ID }));
        log.extend(entries.iter().flat_map(framed));
        let checked = check_alone(&database, &read(&log));
        let said = checked.err().map(|error| error.to_string());
        let said = said.unwrap_or_default();
        assert!(said.contains(refusal), "{said}");
        assert_eq!(said.is_empty(), refusal.is_empty(), "{said}");
    }
}

/// The directory of an etcd that has applied nothing, without a log.
fn etcd() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    let database = directory.path().join(ETCD_DATABASE);
    fs::create_dir_all(database.parent().unwrap()).unwrap();
    let mut writer = Writer::new(File::create(database).unwrap()).unwrap();
    writer.bucket(META).unwrap();
    writer.finish().unwrap();
    directory
}

#[test]
fn a_directory_that_has_only_the_name_was_not_taken_over() {
    let directory = etcd();
    let database = directory.path().join(ETCD_DATABASE);
    let own = directory.path().join(TAKEN_OVER);
    fs::create_dir(directory.path().join(LOG)).unwrap();
    fs::create_dir(&own).unwrap();
    assert!(hold_stopped(&database).unwrap().is_some());
    fs::write(own.join(PROGRESS), "").unwrap();
    let refusal = hold_stopped(&database).unwrap_err().to_string();
    assert!(refusal.contains("was taken over"), "{refusal}");
}

#[tokio::test]
async fn no_empty_keyspace_is_served_in_the_place_of_one_that_is_here() {
    let own = tempfile::tempdir().unwrap();
    Local::open(own.path(), BlockCache::default()).unwrap();
    let nothing = tempfile::tempdir().unwrap();
    fs::create_dir(nothing.path().join(TAKEN_OVER)).unwrap();
    for (directory, is_served) in [(etcd(), false), (own, false), (nothing, true)] {
        let checked = check_brought(directory.path(), &Home::Memory, "default").await;
        assert_eq!(checked.is_ok(), is_served, "{checked:?}");
    }
}

#[tokio::test]
async fn a_takeover_that_fails_leaves_the_disk_as_it_was() {
    let directory = etcd();
    let path = directory.path();
    fs::create_dir(path.join(LOG)).unwrap();
    let refusal = async || {
        let home = home(path, None, "default", None, false, None).await;
        format!("{:#}", home.unwrap_err())
    };
    let said = refusal().await;
    assert!(said.contains("there is no keyspace in it"), "{said}");
    assert!(!path.join(OWN_NEW).exists());
    // What was there is lost, or on a disk that is not mounted.
    fs::create_dir(path.join(TAKEN_OVER)).unwrap();
    let said = refusal().await;
    assert!(said.contains("has no data"), "{said}");
    assert!(path.join(TAKEN_OVER).exists());
}

#[tokio::test]
async fn an_etcd_without_a_log_may_go_only_if_it_never_had_a_cluster() {
    let number = |number: u64| number.to_be_bytes().to_vec();
    for (bucket, key, value, may_go) in [
        (META, APPLIED, number(0), true),
        (META, APPLIED, number(1), false),
        (MEMBERS, &b"a1"[..], Vec::new(), false),
        (KEYS, &b"key"[..], Vec::new(), false),
    ] {
        let directory = etcd();
        let database = File::create(directory.path().join(ETCD_DATABASE)).unwrap();
        let mut writer = Writer::new(database).unwrap();
        writer.bucket(bucket).unwrap();
        writer.put(key.to_vec(), value).unwrap();
        writer.finish().unwrap();
        let home = home(directory.path(), None, "default", None, false, None).await;
        let said = format!("{:#}", home.unwrap_err());
        assert_eq!(
            said.contains("has never founded or joined"),
            may_go,
            "{said}"
        );
        assert_eq!(said.contains("cannot read"), !may_go, "{said}");
    }
}

#[test]
fn a_copy_needs_room_for_current_values_twice_and_not_for_free_pages() {
    let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
    writer.bucket(KEYS).unwrap();
    let versions = [("a", 10_000), ("a", 10_000), ("large", 100_000)];
    for (at, (key, value_bytes)) in (0..).zip(versions) {
        let version = KeyValue {
            key: key.into(),
            value: vec![0; value_bytes].into(),
            ..KeyValue::default()
        };
        writer.put(vec![at], version.encode_to_vec()).unwrap();
    }
    let file = writer.finish().unwrap();
    let bytes = file.metadata().unwrap().len();
    let database = Database::open(file, bytes).unwrap();
    let mut disk = statvfs("/").unwrap();
    // Of single bytes, and so small that it has no reserve to speak of.
    (disk.f_frsize, disk.f_blocks) = (1, 1);
    // 130,000 bytes, and the same in journals.
    for (free, has_room) in [(255_000, false), (265_000, true), (5 * bytes, true)] {
        disk.f_bavail = free;
        let checked = check_room_for(&database, bytes, &disk);
        assert_eq!(checked.is_ok(), has_room, "{checked:?}");
    }
}

#[tokio::test]
async fn an_etcd_that_would_fill_its_quota_here_is_not_taken_over() {
    let incompressible = |part: u32| digest(&SHA256, &part.to_be_bytes()).as_ref().to_vec();
    let value: Vec<u8> = (0..1000).flat_map(incompressible).collect();
    // The value once, and half of it.
    let quota = value.len() as u64 / 2 * 3;
    let version = KeyValue {
        key: "a".into(),
        create_revision: 2,
        mod_revision: 2,
        version: 1,
        value: value.into(),
        ..KeyValue::default()
    };
    let at = [&2_i64.to_be_bytes()[..], b"_", &0_i64.to_be_bytes()].concat();
    let begin = async |quota| {
        let directory = etcd();
        let path = directory.path();
        fs::create_dir(path.join(LOG)).unwrap();
        let database = File::create(path.join(ETCD_DATABASE)).unwrap();
        let mut writer = Writer::new(database).unwrap();
        writer.bucket(KEYS).unwrap();
        writer.put(at.clone(), version.encode_to_vec()).unwrap();
        writer.bucket(META).unwrap();
        writer.finish().unwrap();
        let begun = home(path, None, "default", None, false, Some(quota)).await;
        assert_eq!(path.join(TAKEN_OVER).exists(), begun.is_ok());
        begun
    };
    let refusal = format!("{:#}", begin(quota).await.unwrap_err());
    let (_, fitting) = refusal.split_once("--quota-backend-bytes=").unwrap();
    begin(fitting.parse().unwrap()).await.unwrap();
}

#[tokio::test]
async fn what_was_restored_is_served_beside_an_etcd_unless_that_has_run_since() {
    let directory = etcd();
    let own = directory.path().join(TAKEN_OVER);
    let begin = || home(directory.path(), None, "default", None, false, None);
    // All that there is when restoring fails.
    Local::open(&own, BlockCache::default()).unwrap();
    let refusal = begin().await.unwrap_err().to_string();
    assert!(refusal.contains("never taken over"), "{refusal}");
    // A backup is restored beside one that is damaged, too.
    let database = directory.path().join(ETCD_DATABASE);
    fs::write(&database, "damaged").unwrap();
    let etcd = etcd_digest(&own).unwrap().unwrap();
    note_restored(&own, Some(&etcd)).unwrap();
    // Who copies the directory may give all files new times, in any order.
    let note = File::open(own.join(RESTORED)).unwrap();
    note.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    assert_eq!(begin().await.unwrap(), own);
    fs::write(&database, "written").unwrap();
    note.set_modified(SystemTime::now()).unwrap();
    let refusal = begin().await.unwrap_err().to_string();
    assert!(refusal.contains("has run since"), "{refusal}");
    fs::remove_dir_all(directory.path().join(MEMBER)).unwrap();
    assert_eq!(begin().await.unwrap(), own);
}

#[test]
fn each_restore_has_an_id_of_its_own_and_that_of_an_earlier_version_has_one() {
    let directory = tempfile::tempdir().unwrap();
    let own = directory.path();
    let id = || restore_id(own).unwrap();
    assert_eq!(id(), None);
    fs::write(own.join(RESTORED), "").unwrap();
    let mut before = id();
    assert!(before.is_some());
    for _ in 0..2 {
        note_restored(own, None).unwrap();
        assert_ne!(id(), before);
        before = id();
    }
}

#[tokio::test]
async fn an_etcd_that_was_started_in_the_directory_of_a_store_is_not_taken_over() {
    let directory = etcd();
    let path = directory.path();
    fs::write(path.join(FORMAT), "").unwrap();
    let begin = |is_to_be_alone| home(path, None, "default", None, is_to_be_alone, None);
    for is_to_be_alone in [false, true] {
        let refusal = begin(is_to_be_alone).await.unwrap_err().to_string();
        assert!(refusal.contains("to go on with kvtool's"), "{refusal}");
    }
    fs::remove_dir_all(path.join(MEMBER)).unwrap();
    assert_eq!(begin(false).await.unwrap(), path);
}

#[tokio::test]
async fn a_new_store_is_below_files_of_others_and_never_beside_an_old_one() {
    let cases: [(&[&str], bool); 5] = [
        (&["lost+found"], false),
        (&["lost+found", "config"], true),
        (&[TAKEN_OVER], true),
        (&[MEMBER, "config"], false),
        (&[LOCK, "config"], false),
    ];
    for (names, is_below) in cases {
        let directory = tempfile::tempdir().unwrap();
        for name in names {
            // As when the disk is not mounted that it is on.
            symlink("nowhere", directory.path().join(name)).unwrap();
        }
        let home = home(directory.path(), None, "default", None, false, None).await;
        assert_eq!(home.unwrap() != directory.path(), is_below, "{names:?}");
    }
}

#[test]
fn a_log_that_is_elsewhere_tells_of_a_start_too() {
    let (directory, elsewhere) = (etcd(), tempfile::tempdir().unwrap());
    let log = elsewhere.path().join("0.wal");
    let progress = Progress {
        log: log.display().to_string(),
        ..Progress::default()
    };
    for (written, has_gone_on) in [([0u8; 8], false), ([1; 8], true)] {
        fs::write(&log, written).unwrap();
        let found = progress.has_gone_on(directory.path()).unwrap();
        assert_eq!(found, has_gone_on);
    }
}

#[test]
fn an_etcd_that_notes_only_writes_is_to_be_stopped_behind_one() {
    let log = tempfile::tempdir().unwrap();
    fs::write(log.path().join("0.wal"), framed(&entry(5))).unwrap();
    for (names, notes_only_writes) in [(&[APPLIED][..], true), (&[APPLIED, TERM], false)] {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        writer.bucket(META).unwrap();
        for name in names {
            let number = 4u64.to_be_bytes();
            writer.put(name.to_vec(), number.to_vec()).unwrap();
        }
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let log = Log::read(log.path()).unwrap();
        let refusal = progress(&database, log).unwrap_err().to_string();
        assert!(refusal.contains("stop it with SIGTERM"), "{refusal}");
        assert_eq!(refusal.contains("etcdctl put"), notes_only_writes);
    }
}

proptest! {
    #[test]
    fn no_bytes_are_more_than_an_error(log: Vec<u8>) {
        let _ = Log::default().read_next(&*log);
    }
}
