//! Tests of which etcd data directories are taken over, and what remains on disk.

use super::neighbor::RESTORED;
use super::space::check_space_for;
use super::wal::{
    CONF_CHANGE, ConfChange, ENTRY, Entry, METADATA, Metadata, Record, SNAPSHOT, Snapshot,
};
use super::*;
use crate::bolt::Writer;
use crate::pb::mvccpb::KeyValue;
use crate::store::raft::Standalone;
use aws_lc_rs::digest::{SHA256, digest};
use proptest::prelude::*;
use prost::Message;
use rustix::fs::statvfs;
use std::os::unix::fs::symlink;
use std::time::SystemTime;

/// Returns a WAL file with these records and their checksums.
fn wal(records: impl IntoIterator<Item = Record>) -> Vec<u8> {
    let mut checksum = 0;
    let with_checksum = |record: Record| {
        checksum = crc32c::crc32c_append(checksum, record.data.as_deref().unwrap());
        framed(&Record { checksum, ..record })
    };
    records.into_iter().flat_map(with_checksum).collect()
}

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
        checksum: 0,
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

/// Returns an entry that adds a member.
fn addition(index: u64, member: u64) -> Record {
    let added = ConfChange {
        member,
        ..ConfChange::default()
    };
    let entry = Entry {
        kind: CONF_CHANGE,
        index,
        data: added.encode_to_vec().into(),
    };
    record(ENTRY, &entry)
}

fn read(log: &[u8]) -> Log {
    let mut read = Log::default();
    read.read_next(log).unwrap();
    read
}

#[test]
fn last_index_ignores_a_torn_record() {
    let state = Record {
        kind: 3,
        checksum: 0,
        data: Some(vec![8, 1].into()),
    };
    let mut log = wal([entry(3), entry(4), state, entry(5)]);
    let of = |log: &[u8]| read(log).last;
    assert_eq!(of(&log), 5);
    assert_eq!(of(&log[..log.len() - 1]), 4);
    let bytes = log.len() as u64;
    log.extend([0; 512]);
    let read = read(&log);
    assert_eq!((read.last, read.bytes), (5, bytes));
    // Entries rewritten in a later term replace the earlier ones.
    assert_eq!(of(&wal([entry(9), entry(7)])), 7);
}

#[test]
fn only_a_zeroed_sector_in_the_last_file_is_a_torn_write() {
    let large = Entry {
        index: 2,
        data: vec![7; 2000].into(),
        ..Entry::default()
    };
    let intact = wal([entry(1), record(ENTRY, &large)]);
    let directory = tempfile::tempdir().unwrap();
    let last_index = |zeroed: std::ops::Range<usize>| {
        let mut log = intact.clone();
        log[zeroed].fill(0);
        fs::write(directory.path().join("0.wal"), log).unwrap();
        let log = Log::read(directory.path(), 0);
        log.map(|log| log.last).map_err(|it| format!("{it:#}"))
    };
    assert_eq!(last_index(0..0), Ok(2));
    assert_eq!(last_index(512..1024), Ok(1));
    assert_eq!(last_index(wal([entry(1)]).len() + 8..512), Ok(1));
    assert!(last_index(513..1025).unwrap_err().contains("is corrupt"));
    fs::write(directory.path().join("1.wal"), "").unwrap();
    assert!(last_index(512..1024).unwrap_err().contains("0.wal"));
}

#[test]
fn unapplied_entries_are_the_newest_of_each_index_and_have_no_gap() {
    let unapplied = |applied, indexes: &[u64]| {
        let mut log = Log::default();
        log.applied = applied;
        let file = wal(indexes.iter().copied().map(entry));
        log.read_next(&*file).unwrap();
        (log.unapplied()).map(|all| Vec::from_iter(all.iter().map(|it| it.index)))
    };
    assert_eq!(unapplied(2, &[1, 2, 3, 4, 5, 4]), Some(vec![3, 4]));
    assert_eq!(unapplied(2, &[1, 2, 3, 2]), Some(vec![]));
    assert_eq!(unapplied(9, &[1, 2]), Some(vec![]));
    assert_eq!(unapplied(2, &[4, 5]), None);
}

#[test]
fn only_a_single_member_etcd_is_taken_over() {
    const ID: u64 = 0xa1;
    const OTHER: u64 = 0xb2;
    let led = || vec![addition(1, ID), entry(2)];
    let cases = [
        (vec![ID], led(), ""),
        (vec![ID, OTHER], led(), "it is one of 2 members"),
        (vec![OTHER], led(), "permanently removed from the cluster"),
        // The second member was added only in the WAL.
        (
            vec![ID],
            [led(), vec![addition(3, OTHER)]].concat(),
            "it is one of 2 members",
        ),
        // The members in the database are left over from the restored snapshot.
        (vec![OTHER, OTHER + 1], vec![addition(1, ID)], ""),
        (
            vec![ID],
            vec![addition(1, ID), addition(2, OTHER)],
            "it is one of 2 members",
        ),
    ];
    for (members, entries, refusal) in cases {
        let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
        let applied_index = entries.len().min(2) as u64;
        writer.bucket(MEMBERS).unwrap();
        for id in members {
            let key = format!("{id:x}").into_bytes();
            writer.put(key, Vec::new()).unwrap();
        }
        writer.bucket(META).unwrap();
        let applied = applied_index.to_be_bytes().to_vec();
        writer.put(APPLIED.to_vec(), applied).unwrap();
        let file = writer.finish().unwrap();
        let bytes = file.metadata().unwrap().len();
        let database = Database::open(file, bytes).unwrap();
        let metadata = record(METADATA, &Metadata { member: ID });
        let mut log = Log::default();
        log.applied = applied_index;
        log.read_next(&*wal([vec![metadata], entries].concat()))
            .unwrap();
        let checked = check_alone(&database, &log, &Unapplied::of(&log).unwrap());
        let message = checked.err().map(|error| error.to_string());
        let message = message.unwrap_or_default();
        assert!(message.contains(refusal), "{message}");
        assert_eq!(message.is_empty(), refusal.is_empty(), "{message}");
    }
}

/// Creates the data directory of an etcd that has no WAL and has applied nothing.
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
fn directory_without_a_marker_is_not_a_takeover() {
    let directory = etcd();
    let database = directory.path().join(ETCD_DATABASE);
    let own = directory.path().join(TAKEOVER_DIR);
    fs::create_dir(directory.path().join(LOG)).unwrap();
    fs::create_dir(&own).unwrap();
    assert!(hold_stopped(&database).unwrap().is_some());
    fs::write(own.join(PROGRESS), "").unwrap();
    let refusal = hold_stopped(&database).unwrap_err().to_string();
    assert!(refusal.contains("was taken over"), "{refusal}");
}

#[tokio::test]
async fn empty_remote_store_does_not_replace_local_data() {
    let own = tempfile::tempdir().unwrap();
    Standalone::at(own.path()).unwrap().close().await.unwrap();
    let nothing = tempfile::tempdir().unwrap();
    fs::create_dir(nothing.path().join(TAKEOVER_DIR)).unwrap();
    for (directory, is_served) in [(etcd(), false), (own, false), (nothing, true)] {
        let checked = check_migrated(directory.path(), &Backend::Memory, "default").await;
        assert_eq!(checked.is_ok(), is_served, "{checked:?}");
    }
}

#[tokio::test]
async fn failed_takeover_leaves_the_disk_unchanged() {
    let directory = etcd();
    let path = directory.path();
    fs::create_dir(path.join(LOG)).unwrap();
    let refusal = async || {
        let result = resolve_data_dir(path, None, "default", None, false, None).await;
        format!("{:#}", result.unwrap_err())
    };
    let message = refusal().await;
    assert!(
        message.contains("the key or meta bucket is missing"),
        "{message}"
    );
    assert!(!path.join(OWN_NEW).exists());
    // The data was lost, or its disk is not mounted.
    fs::create_dir(path.join(TAKEOVER_DIR)).unwrap();
    let message = refusal().await;
    assert!(message.contains("has no data"), "{message}");
    assert!(path.join(TAKEOVER_DIR).exists());
}

#[tokio::test]
async fn deletion_is_suggested_only_for_an_etcd_that_never_started() {
    let number = |number: u64| number.to_be_bytes().to_vec();
    for (bucket, key, value, is_deletable) in [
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
        let result = resolve_data_dir(directory.path(), None, "default", None, false, None).await;
        let message = format!("{:#}", result.unwrap_err());
        assert_eq!(
            message.contains("has never bootstrapped or joined"),
            is_deletable,
            "{message}"
        );
        assert_eq!(message.contains("cannot read"), !is_deletable, "{message}");
    }
}

#[test]
fn space_check_counts_current_values_twice_and_skips_free_pages() {
    let mut writer = Writer::new(tempfile::tempfile().unwrap()).unwrap();
    writer.bucket(KEYS).unwrap();
    let versions = [("a", 1_000), ("a", 1_000), ("large", 10_000)];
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
    // Use one-byte blocks, and a disk so small that its reserve is negligible.
    (disk.f_frsize, disk.f_blocks) = (1, 1);
    // The copy needs 13,000 bytes, and as much again for merges.
    for (free, has_space) in [(25_500, false), (26_500, true), (5 * bytes, true)] {
        disk.f_bavail = free;
        let checked = check_space_for(&database, bytes, &disk);
        assert_eq!(checked.is_ok(), has_space, "{checked:?}");
    }
}

#[tokio::test]
async fn takeover_fails_if_the_data_exceeds_the_quota() {
    let incompressible = |part: u32| digest(&SHA256, &part.to_be_bytes()).as_ref().to_vec();
    let value: Vec<u8> = (0..1000).flat_map(incompressible).collect();
    let quota = value.len() as u64 / 2;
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
        let begun = resolve_data_dir(path, None, "default", None, false, Some(quota)).await;
        assert_eq!(path.join(TAKEOVER_DIR).exists(), begun.is_ok());
        begun
    };
    let refusal = format!("{:#}", begin(quota).await.unwrap_err());
    let (_, fitting) = refusal.split_once("--quota-backend-bytes=").unwrap();
    begin(fitting.parse().unwrap()).await.unwrap();
}

#[tokio::test]
async fn restored_data_is_served_unless_etcd_has_run_since() {
    let directory = etcd();
    let own = directory.path().join(TAKEOVER_DIR);
    let begin = || resolve_data_dir(directory.path(), None, "default", None, false, None);
    // A failed restore leaves only an empty store.
    Standalone::at(&own).unwrap().close().await.unwrap();
    let refusal = begin().await.unwrap_err().to_string();
    assert!(refusal.contains("never taken over"), "{refusal}");
    // A backup can be restored next to a corrupt database.
    let database = directory.path().join(ETCD_DATABASE);
    fs::write(&database, "damaged").unwrap();
    let etcd = etcd_digest(&own).unwrap().unwrap();
    mark_restored(&own, Some(&etcd)).unwrap();
    // Copying the directory may change modification times in any order.
    let note = File::open(own.join(RESTORED)).unwrap();
    note.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    assert_eq!(begin().await.unwrap(), own);
    let member = directory.path().join(MEMBER);
    fs::remove_dir_all(&member).unwrap();
    fs::rename(directory.path().join("member.before-kvtool"), member).unwrap();
    fs::write(&database, "written").unwrap();
    note.set_modified(SystemTime::now()).unwrap();
    let refusal = begin().await.unwrap_err().to_string();
    assert!(refusal.contains("has run since"), "{refusal}");
    fs::remove_dir_all(directory.path().join(MEMBER)).unwrap();
    assert_eq!(begin().await.unwrap(), own);
}

#[test]
fn restore_ids_are_unique_and_old_markers_have_one() {
    let directory = tempfile::tempdir().unwrap();
    let own = directory.path();
    let id = || restore_id(own).unwrap();
    assert_eq!(id(), None);
    fs::write(own.join(RESTORED), "").unwrap();
    let mut before = id();
    assert!(before.is_some());
    for _ in 0..2 {
        mark_restored(own, None).unwrap();
        assert_ne!(id(), before);
        before = id();
    }
}

#[tokio::test]
async fn directory_with_both_kvtool_and_etcd_data_is_rejected() {
    let directory = etcd();
    let path = directory.path();
    fs::write(path.join(FORMAT), "").unwrap();
    let begin =
        |is_to_be_alone| resolve_data_dir(path, None, "default", None, is_to_be_alone, None);
    for is_to_be_alone in [false, true] {
        let refusal = begin(is_to_be_alone).await.unwrap_err().to_string();
        assert!(refusal.contains("to keep kvtool's data"), "{refusal}");
    }
    fs::remove_dir_all(path.join(MEMBER)).unwrap();
    assert_eq!(begin(false).await.unwrap(), path);
}

#[tokio::test]
async fn new_store_uses_a_subdirectory_only_next_to_unrelated_files() {
    let cases: [(&[&str], bool); 5] = [
        (&["lost+found"], false),
        (&["lost+found", "config"], true),
        (&[TAKEOVER_DIR], true),
        (&[MEMBER, "config"], false),
        (&[LOCK, "config"], false),
    ];
    for (names, is_below) in cases {
        let directory = tempfile::tempdir().unwrap();
        for name in names {
            // A dangling link simulates an unmounted disk.
            symlink("nowhere", directory.path().join(name)).unwrap();
        }
        let result = resolve_data_dir(directory.path(), None, "default", None, false, None).await;
        assert_eq!(result.unwrap() != directory.path(), is_below, "{names:?}");
    }
}

#[test]
fn restart_is_detected_in_an_external_wal() {
    let (directory, elsewhere) = (etcd(), tempfile::tempdir().unwrap());
    let log = elsewhere.path().join("0.wal");
    let progress = Progress {
        log: log.display().to_string(),
        ..Progress::default()
    };
    for (written, has_advanced) in [([0u8; 8], false), ([1; 8], true)] {
        fs::write(&log, written).unwrap();
        let found = progress.has_advanced(directory.path()).unwrap();
        assert_eq!(found, has_advanced);
    }
}

/// An etcd that was started by mistake and never had a quorum must not replace kvtool's data.
#[test]
fn bootstrap_is_not_a_restore() {
    let mut records = vec![addition(1, 1), addition(2, 2)];
    assert!(!read(&wal(records.clone())).is_restored());
    records.push(record(SNAPSHOT, &Snapshot { index: 2 }));
    assert!(read(&wal(records.clone())).is_restored());
    records.push(entry(3));
    assert!(!read(&wal(records)).is_restored());
}

/// Earlier versions left etcd's files in place and recorded only their position.
#[tokio::test]
async fn earlier_takeover_is_served_unless_a_later_restore_replaced_it() {
    let directory = etcd();
    let (path, own) = (directory.path(), directory.path().join(TAKEOVER_DIR));
    let database = path.join(ETCD_DATABASE);
    let mut writer = Writer::new(File::create(&database).unwrap()).unwrap();
    writer.bucket(META).unwrap();
    let applied = 1u64.to_be_bytes().to_vec();
    writer.put(APPLIED.to_vec(), applied).unwrap();
    let file = writer.finish().unwrap();
    let log = [addition(1, 1), record(SNAPSHOT, &Snapshot { index: 1 })];
    let log = wal(log);
    fs::create_dir(path.join(LOG)).unwrap();
    fs::write(path.join(LOG).join("0.wal"), &log).unwrap();
    fs::create_dir(&own).unwrap();
    fs::write(own.join(FORMAT), "").unwrap();
    let note = format!(r#"{{"applied":1,"log":"0.wal","log_bytes":{}}}"#, log.len());
    fs::write(own.join(PROGRESS), note).unwrap();
    let begin = || resolve_data_dir(path, None, "default", None, false, None);

    let later = SystemTime::now() + std::time::Duration::from_secs(60);
    file.set_modified(later).unwrap();
    let refusal = begin().await.unwrap_err().to_string();
    assert!(refusal.contains("was restored"), "{refusal}");
    assert!(check_beside(&own).is_err());

    file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    check_beside(&own).unwrap();
    for _ in 0..2 {
        assert_eq!(begin().await.unwrap(), own);
        assert!(!database.exists() && replace::has_placeholder(path));
        assert!(path.join("member.before-kvtool/snap/db").exists());
        fs::remove_dir_all(path.join(MEMBER)).unwrap();
    }
}

proptest! {
    #[test]
    fn arbitrary_wal_bytes_do_not_panic(log: Vec<u8>) {
        let _ = Log::default().read_next(&*log);
    }
}
