use super::*;
use crate::copy::upstream::origin::Origin;
use crate::store::raft::{Generation, Summary};
use tokio::time::Instant;

fn source(cluster: u64) -> Source {
    let summary = None;
    Source { cluster, summary }
}

/// Returns why a backup of `cluster` starts a timeline, or `None` if it continues one.
async fn cause(backup: &Backup, cluster: u64) -> Result<Option<Cause>> {
    Ok(match backup.inspect_archive(&source(cluster)).await?.0 {
        Step::StartTimeline(cause) => Some(cause),
        _ => None,
    })
}

fn is_refused<T>(result: Result<T>) -> bool {
    result.is_err_and(|error| matches!(error.kind, Kind::Usage))
}

#[tokio::test]
async fn backup_continues_only_an_intact_timeline() {
    let base = format!("{}-0.db.zst", path(BASES, 1)).into();
    for (object, is_deleted) in [(base, true), (path(LOG, 2), true), (path(LOG, 3), false)] {
        let (backup, store) = backup();
        assert_eq!(cause(&backup, CLUSTER).await.unwrap(), Some(Cause::First));
        let second = append(&backup, successor(&begin(&backup).await)).await;
        append(&backup, successor(&second)).await;
        assert_eq!(cause(&backup, CLUSTER).await.unwrap(), None);
        match is_deleted {
            true => store.delete(&object).await.unwrap(),
            false => drop(store.put(&object, "corrupt".into()).await.unwrap()),
        }
        let (step, last) = backup.inspect_archive(&source(CLUSTER)).await.unwrap();
        assert!(
            matches!(step, Step::StartTimeline(Cause::DataLoss)),
            "{object}"
        );
        assert_eq!(last.number, 3);
    }
}

#[tokio::test]
async fn archive_that_has_become_empty_is_a_loss() {
    let (first, (backup, _)) = (begin(&backup().0).await, backup());
    backup.status.record(&first, None);
    assert_eq!(
        cause(&backup, CLUSTER).await.unwrap(),
        Some(Cause::DataLoss)
    );
}

#[tokio::test]
async fn another_cluster_needs_a_flag_unless_the_backup_has_started() {
    let (mut backup, _) = backup();
    let first = begin(&backup).await;
    backup.new_cluster = Some(8);
    assert_eq!(cause(&backup, 8).await.unwrap(), Some(Cause::OtherCluster));
    assert!(is_refused(cause(&backup, 9).await));
    backup.status.record(&first, None);
    assert_eq!(cause(&backup, 9).await.unwrap(), Some(Cause::OtherCluster));
    // A tenant has no cluster ID of its own to check.
    backup.status = Arc::new(Status::part_of(&backup.status));
    assert_eq!(cause(&backup, 9).await.unwrap(), Some(Cause::OtherCluster));
}

#[tokio::test]
async fn other_keys_start_a_timeline_but_none_are_refused() {
    let (mut backup, _) = backup();
    begin(&backup).await;
    let encrypted = format!("{}-0.db.zst.age", path(BASES, 2));
    backup
        .archive
        .overwrite(&encrypted, String::new())
        .await
        .unwrap();
    assert!(is_refused(cause(&backup, CLUSTER).await));
    Arc::get_mut(&mut backup.recipients).unwrap().id = Some("other".into());
    assert_eq!(
        cause(&backup, CLUSTER).await.unwrap(),
        Some(Cause::OtherKeys)
    );
}

#[test]
fn only_a_new_backup_of_something_else_waits_for_the_owner() {
    let wait = |cause, has_started, is_final, age: i64| {
        let candidate = Candidate {
            source: &source(CLUSTER),
            take_over: None,
            recipients: &None,
            new_cluster: None,
            has_started,
            is_part: false,
        };
        let last = Header {
            is_final,
            ..Header::default()
        };
        candidate
            .takeover_wait(cause, &last, Time::from_millis(age * 1000))
            .as_secs()
    };
    for cause in [Cause::OtherCluster, Cause::OtherHistory, Cause::OtherKeys] {
        assert_eq!(
            [0, 60, 100].map(|age| wait(cause, false, false, age)),
            [64, 4, 0]
        );
        assert_eq!(
            [wait(cause, true, false, 0), wait(cause, false, true, 0)],
            [0, 0]
        );
    }
    for cause in [Cause::First, Cause::Compacted, Cause::DataLoss] {
        assert_eq!(wait(cause, false, false, 0), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn archive_is_abandoned_only_if_no_segment_follows() {
    let (backup, _) = backup();
    let (first, wait) = (begin(&backup).await, Duration::from_secs(64));
    let started = Instant::now();
    assert!(backup.is_abandoned(&first, wait).await.unwrap() && started.elapsed() >= wait);
    let owner = async {
        seconds(60.0).await;
        append(&backup, successor(&first)).await
    };
    let (result, second) = tokio::join!(backup.is_abandoned(&first, wait), owner);
    assert!(is_refused(result));
    // Another new backup has been quicker to start its timeline.
    let mut third = successor(&second);
    third.timeline.number = 2;
    append(&backup, third).await;
    assert!(!backup.is_abandoned(&second, wait).await.unwrap());
}

#[tokio::test(start_paused = true)]
async fn waiting_backup_takes_over_once_the_other_is_late() {
    // The other backup is late 5 seconds after a change, or after the segment of an idle minute.
    for (revision, segments, expected) in [(1, 0, 5), (0, 0, 64), (1, 10, 35)] {
        let (backup, _) = backup();
        let (mut last, started) = (begin(&backup).await, Instant::now());
        let other = async {
            for _ in 0..segments {
                seconds(2.99).await;
                last = append(&backup, successor(&last)).await;
            }
        };
        let waiting = async {
            backup
                .wait_for_other(&source(CLUSTER), async || Ok(revision))
                .await
                .unwrap();
            started.elapsed().as_secs()
        };
        assert_eq!(tokio::join!(waiting, other).0, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn backup_does_not_wait_to_replace_that_of_another_cluster() {
    let (backup, _) = backup();
    begin(&backup).await;
    assert!(is_refused(
        backup.wait_for_other(&source(8), async || Ok(1)).await
    ));
}

#[tokio::test]
async fn only_the_heir_of_a_generation_continues_its_archive() {
    let (mut backup, _) = backup();
    let (origin, mut last) = (
        Origin::of_cluster(CLUSTER),
        successor(&begin(&backup).await),
    );
    let origin = Origin { site: 5, ..origin };
    (last.origin, last.time) = (Some(origin.clone()), Time::from_millis(100_000));
    append(&backup, last).await;
    let first_step = async |backup: &Backup, generation: &Generation| {
        let summary = Some(Summary {
            generation: generation.clone(),
            ..Summary::default()
        });
        let cluster = CLUSTER;
        Ok(backup
            .inspect_archive(&Source { cluster, summary })
            .await?
            .0)
    };
    let is_new = |step: Result<Step>| matches!(step, Ok(Step::StartTimeline(Cause::OtherHistory)));
    let own = first_step(&backup, &Generation::first(CLUSTER, 0)).await;
    assert!(matches!(own, Ok(Step::Record(_))));
    assert!(is_new(
        first_step(&backup, &origin.restored(100_000, 5, true)).await
    ));
    // The copies are at another site, of an earlier state, and beside a cluster that still runs.
    for (now_ms, site, is_latest) in [(100_000, 6, true), (100_000, 5, false), (1000, 5, true)] {
        let copy = origin.restored(now_ms, site, is_latest);
        assert!(is_refused(first_step(&backup, &copy).await));
        backup.take_over = Some(copy.id);
        assert!(is_new(first_step(&backup, &copy).await));
    }
    // The backup of a tenant waits until the manifest names the heir.
    let heir = origin.restored(100_000, 5, true);
    backup.status = Arc::new(Status::part_of(&backup.status));
    backup.take_over = Some(CLUSTER);
    assert!(is_refused(first_step(&backup, &heir).await));
    backup.take_over = Some(heir.id);
    assert!(is_new(first_step(&backup, &heir).await));
}
