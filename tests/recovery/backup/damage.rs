//! Missing, truncated, altered and foreign objects.

use super::archive::catch_up;
use super::*;
use crate::support::timers::Timers;
use crate::support::wait::block_until;

/// Returns an archive with the revisions 2 to 4, each in a segment of its own.
async fn filled(flags: &[&str]) -> (Source, Archive, Server) {
    let (mut source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let backup = archive.run(&source.server, flags);
    for key in ["a", "b", "c"] {
        source.put(key, "value").await;
        catch_up(&backup, &source).await;
    }
    (source, archive, backup)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_object_fails_the_restore_and_the_verification() {
    let ((source, archive, mut backup), (_other_source, other, _other_backup)) =
        (filled(&[]).await, filled(&[]).await);
    assert!(backup.terminate().success());
    for (folder, index) in [("bases", 0), ("log", 0), ("log", 2)] {
        let file = &archive.files(folder)[index];
        let intact = fs::read(file).unwrap();
        let altered = |at: usize| {
            let mut bytes = intact.clone();
            bytes[at] ^= 1;
            Some(bytes)
        };
        let cut = |length| Some(intact[..length].to_vec());
        let (last, foreign) = (intact.len() - 1, fs::read(&other.files("log")[index]).ok());
        for damaged in [
            None,
            cut(0),
            cut(last),
            altered(100),
            altered(last),
            foreign,
        ] {
            match damaged {
                Some(bytes) => fs::write(file, bytes).unwrap(),
                None => fs::remove_file(file).unwrap(),
            }
            archive.refuses(&[], 5, "/00000000000");
            assert_eq!(archive.kvtool(&["backup", "verify", &archive.url]).0, 5);
        }
        fs::write(file, intact).unwrap();
    }
    archive.json("verify", &[]);

    // The states before a loss remain, and a backup does not build on the broken log.
    let log = archive.files("log");
    fs::remove_file(&log[log.len() - 2]).unwrap();
    assert_eq!(archive.kvtool(&["backup", "list", &archive.url]).0, 5);
    archive.restore(&["--to-revision=3"]);
    assert_eq!(
        archive
            .run(&source.server, &[])
            .logged("missing or corrupt"),
        1
    );
    assert_eq!(archive.restore(&[]).1["timeline"], 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn older_base_replaces_a_corrupt_one_and_is_not_pruned() {
    let (_source, archive, mut backup) = filled(&["--base-interval=300ms"]).await;
    assert!(backup.wait_for_log("stored a base") && backup.terminate().success());
    for base in &archive.files("bases")[1..] {
        fs::write(base, "corrupt").unwrap();
    }
    assert_eq!(
        archive
            .kvtool(&["backup", "prune", &archive.url, "--keep=1ms"])
            .0,
        5
    );
    assert_eq!(archive.restore(&[]).1["revision"], 4);
}

/// A backup compares only the last revision when it resumes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verification_finds_a_base_that_disagrees_with_the_log() {
    let (_source, archive, mut backup) = filled(&[]).await;
    assert!(backup.terminate().success());
    let mut similar = Source::start(&Program::Kvtool).await;
    for (key, value) in [("a", "value"), ("b", "other"), ("c", "value")] {
        similar.put(key, value).await;
    }
    let mut backup = archive.run(&similar.server, &["--base-interval=300ms"]);
    assert!(backup.wait_for_log("stored a base") && backup.terminate().success());
    let (code, output, _) = archive.kvtool(&["backup", "verify", &archive.url]);
    assert!(
        code == 5 && output.contains("about the key \"b\""),
        "{output}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_backup_notices_deleted_objects() {
    Timers::Real.choose();
    let (_source, archive, backup) = filled(&[]).await;
    fs::remove_file(&archive.files("bases")[0]).unwrap();
    assert!(backup.wait_for_log("of timeline 2"));
    assert_eq!(archive.restore(&[]).1["revision"], 4);
    fs::rename(&archive.url, format!("{}.moved", archive.url)).unwrap();
    assert!(backup.wait_for_log("of timeline 3"));
    assert_eq!(archive.restore(&[]).1["revision"], 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn loss_of_the_index_costs_nothing() {
    let (source, archive, mut backup) = filled(&["--base-interval=300ms"]).await;
    assert!(backup.wait_for_log("stored a base") && backup.terminate().success());
    let listing = archive.json("list", &[]);
    for entry in archive.files("index") {
        fs::remove_file(entry).unwrap();
        assert_eq!(archive.json("list", &[]), listing);
    }
    archive.json("verify", &[]);
    assert!(archive.run(&source.server, &[]).terminate().success());
    assert_eq!(archive.restore(&["--to-revision=2"]).1["timeline"], 1);
    assert_ne!(archive.json("prune", &["--keep=1ms"])["objects"], 0);
    assert_eq!(archive.restore(&[]).1["revision"], 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_backup_notices_an_altered_base_or_segment() {
    let (source, archive) = (Source::start(&Program::Kvtool).await, Archive::new());
    let backup = archive.run(&source.server, &["--interval=5ms"]);
    for (folder, timeline) in [("bases", 2.0), ("log", 3.0)] {
        let file = archive.files(folder).pop().unwrap();
        // The backup may not have listed the object before the first change.
        block_until("a new timeline", || {
            fs::write(&file, format!("{:?}", SystemTime::now())).unwrap();
            super::archive::metric(&backup, "timeline") >= timeline
        });
        assert_eq!(super::archive::metric(&backup, "problems"), 1.0);
    }
    block_until("a restorable state", || {
        archive.kvtool(&["dump", "--backup", &archive.url]).0 == 0
    });
}
