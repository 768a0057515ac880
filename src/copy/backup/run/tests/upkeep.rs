use super::*;
use crate::copy::backup::archive::MERGED;
use crate::copy::backup::run;
use std::cell::Cell;

/// Runs the writer and the upkeep beside `script`. Returns the upkeep's result if that ends first.
async fn keep_up(backup: &Backup, script: impl AsyncFnOnce(&Link)) -> Option<Result<Cause>> {
    let mut result = None;
    let take_base = async |last: &Header| upload_base(backup, last).await;
    let end = write(backup, async |link| {
        tokio::select! {
            ended = run::upkeep::run(backup, link, take_base) => result = Some(ended),
            () = script(link) => {}
        }
    });
    end.await.unwrap();
    result
}

/// Sends a revision in each second, which makes a segment of each.
async fn change_for(link: &Link, count: usize) {
    for _ in 0..count {
        let revision = link.progress.borrow().revision + 1;
        put(link, revision, 1).await;
        seconds(1.0).await;
    }
}

async fn numbers(backup: &Backup, folder: &str) -> Vec<u64> {
    backup.archive.numbers(folder, 0).await.unwrap()
}

fn keeping(seconds: u64) -> (Backup, Arc<Store>) {
    let (mut backup, store) = backup();
    backup.keep = Some(Duration::from_secs(seconds));
    (backup, store)
}

#[test]
fn base_is_due_after_its_interval_or_a_long_log() {
    let delay = |age: i64, base_mib: u64, log_mib: u64| {
        let mut progress = run::writer::Progress::default();
        (progress.base.bytes, progress.base.logged_bytes) = (base_mib << 20, 1 << 30);
        progress.last.logged_bytes = (1 << 30) + (log_mib << 20);
        let now = Time::from_millis(age * 1000);
        decisions::base_delay(&progress, Duration::from_secs(100), now).as_secs()
    };
    assert_eq!([delay(30, 1, 256), delay(130, 1, 0)], [70, 0]);
    assert_eq!(
        [delay(0, 1, 257), delay(0, 500, 500), delay(0, 500, 501)],
        [0, 100, 0]
    );
}

#[tokio::test(start_paused = true)]
async fn failed_base_is_tried_again_after_a_pause() {
    let ((mut backup, _), attempts) = (backup(), Cell::new(0));
    backup.base_interval = Duration::ZERO;
    let fail = async |_: &Header| {
        attempts.set(attempts.get() + 1);
        Err(anyhow!("no snapshot").into())
    };
    let end = write(&backup, async |link| {
        let upkeep = run::upkeep::run(&backup, link, fail);
        tokio::time::timeout(Duration::from_secs(25), upkeep)
            .await
            .unwrap_err();
    });
    end.await.unwrap();
    assert_eq!(
        (attempts.get(), metric(&backup, "errors_total")),
        (3, Some(3.0))
    );
}

#[tokio::test(start_paused = true)]
async fn new_base_replaces_the_old_one_only_if_a_time_to_keep_is_set() {
    for (keep, bases) in [(None, 2), (Some(5), 1), (Some(3600), 2)] {
        let (mut backup, _) = backup();
        backup.keep = keep.map(Duration::from_secs);
        backup.base_interval = Duration::from_secs(40);
        let ended = keep_up(&backup, async |link| {
            change_for(link, 15).await;
            assert_eq!(numbers(&backup, BASES).await, [1]);
            change_for(link, 20).await;
        });
        assert!(ended.await.is_none());
        assert_eq!(numbers(&backup, BASES).await.len(), bases, "{keep:?}");
        assert_eq!(numbers(&backup, LOG).await[0] == 1, bases == 2);
    }
}

#[tokio::test(start_paused = true)]
async fn segments_are_merged_unless_uploads_are_late() {
    let (backup, store) = keeping(3600);
    let ended = keep_up(&backup, async |link| {
        change_for(link, 155).await;
        *store.delay.lock() = 3.0;
        change_for(link, 45).await;
        assert!(last_segment(link) > 165 && numbers(&backup, MERGED).await.is_empty());
        *store.delay.lock() = 0.0;
        change_for(link, 6).await;
    });
    assert!(ended.await.is_none());
    assert_eq!(numbers(&backup, MERGED).await, [129]);
    assert_eq!(numbers(&backup, LOG).await[..2], [1, 130]);
    assert_eq!(metric(&backup, "problems"), Some(0.0));
}

#[tokio::test(start_paused = true)]
async fn merge_of_a_corrupt_segment_breaks_the_timeline_that_needs_it() {
    // A base after 140 seconds makes the segment unnecessary for the latest state.
    for (base_interval, expected) in [(3600, Some(Cause::DataLoss)), (150, None)] {
        let (mut backup, store) = keeping(3600);
        backup.base_interval = Duration::from_secs(base_interval);
        let ended = keep_up(&backup, async |link| {
            change_for(link, 10).await;
            store.put(&path(LOG, 5), "corrupt".into()).await.unwrap();
            change_for(link, 180).await;
        });
        assert_eq!(ended.await.map(Result::unwrap), expected);
        assert_eq!(metric(&backup, "problems"), Some(1.0));
    }
}

#[tokio::test(start_paused = true)]
async fn deleted_and_altered_objects_are_noticed_within_a_minute() {
    for object in [format!("{}-0.db.zst", path(BASES, 1)).into(), path(LOG, 3)] {
        for is_deleted in [true, false] {
            let (backup, store) = backup();
            let ended = keep_up(&backup, async |link| {
                change_for(link, 70).await;
                match is_deleted {
                    true => store.delete(&object).await.unwrap(),
                    false => drop(store.put(&object, "altered".into()).await.unwrap()),
                }
                change_for(link, 60).await;
            });
            // After an error, the next attempt finds that an object is missing.
            let expected = (!is_deleted).then_some(Cause::DataLoss);
            assert_eq!(ended.await.unwrap().ok(), expected, "{object}");
        }
    }
}
