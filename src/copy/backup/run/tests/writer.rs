use super::*;
use crate::copy::backup::archive::Span;

#[tokio::test(start_paused = true)]
async fn segments_follow_changes_each_interval_and_an_idle_source_each_minute() {
    let (backup, _) = backup();
    let end = write(&backup, async |link| {
        put(link, 1, 1).await;
        // The change is stored after 1 second, and one more segment follows after 2 seconds.
        for (pause, expected) in [(0.9, 1), (0.2, 2), (1.0, 3), (59.8, 3), (0.2, 4)] {
            seconds(pause).await;
            assert_eq!(last_segment(link), expected);
        }
        put(link, 2, 1).await;
    });
    assert_eq!(end.await.unwrap(), End::Stopped);
    let last = backup.archive.header(5).await.unwrap();
    assert!(last.is_final && last.revision == 2);
}

#[tokio::test(start_paused = true)]
async fn large_records_are_stored_early() {
    let (backup, _) = backup();
    let end = write(&backup, async |link| {
        for (revision, expected) in [(1, 1), (2, 2)] {
            put(link, revision, 3 << 20).await;
            seconds(0.1).await;
            assert_eq!(last_segment(link), expected);
        }
    });
    end.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn base_is_announced_once_the_log_has_its_revision() {
    let (backup, _) = backup();
    let end = write(&backup, async |link| {
        let base = Base {
            object: "new".into(),
            revision: 1,
            ..Base::default()
        };
        link.send(Update::Base(base)).await;
        seconds(1.5).await;
        assert!(last_segment(link) == 2 && link.progress.borrow().base.object != "new");
        put(link, 1, 1).await;
        seconds(1.0).await;
        assert_eq!(link.progress.borrow().base.object, "new");
    });
    end.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn writer_outlasts_an_outage_and_limits_what_it_holds() {
    let (backup, store) = backup();
    let end = write(&backup, async |link| {
        *store.is_down.lock() = true;
        put(link, 1, 1).await;
        seconds(30.0).await;
        put(link, 2, 32 << 20).await;
        let blocked = tokio::time::timeout(Duration::from_secs(30), put(link, 3, 1));
        assert!(blocked.await.is_err() && last_segment(link) == 1);
        *store.is_down.lock() = false;
        put(link, 3, 1).await;
    });
    assert_eq!(end.await.unwrap(), End::Stopped);
    assert_eq!(backup.status.newest().revision, 3);
    assert!(metric(&backup, "errors_total") > Some(50.0));
}

#[tokio::test(start_paused = true)]
async fn writer_yields_if_its_number_is_taken_or_merged() {
    for taken in [Span::single(2), Span { first: 2, last: 9 }] {
        let (backup, store) = backup();
        let end = write(&backup, async |link| {
            let next = successor(&link.progress.borrow().last);
            append(&backup, next).await;
            if taken.is_merged() {
                store.rename(&path(LOG, 2), &taken.path()).await.unwrap();
            }
            put(link, 1, 1).await;
        });
        assert_eq!(end.await.unwrap(), End::Overtaken);
    }
}

#[tokio::test(start_paused = true)]
async fn writer_does_not_continue_a_deleted_log() {
    let (backup, store) = backup();
    let end = write(&backup, async |_| {
        store.delete(&path(LOG, 1)).await.unwrap()
    });
    let end = tokio::time::timeout(Duration::from_secs(10), end).await;
    assert!(end.unwrap().unwrap_err().data_loss().is_some());
}
