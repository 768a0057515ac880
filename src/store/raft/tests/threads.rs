//! Tests of drivers that run on the workers of a runtime.

use super::*;
use futures_util::poll;
use std::pin::pin;
use tokio::runtime::Runtime;

/// All three drivers share one worker, and one of them waits for its log in order to close.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn driver_that_waits_for_its_disk_holds_up_no_other_task() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    let (_, follower) = trio.follower().await;
    leader.apply(batch("a", "0")).await.unwrap();
    read(&follower, "a", Consistency::Linearizable).await;

    let mut closing = pin!(follower.close());
    let during_stall = async {
        leader.apply(batch("a", "1")).await.unwrap();
        assert!(poll!(&mut closing).is_pending());
        leader.apply(batch("a", "2")).await.unwrap();
        assert!(poll!(&mut closing).is_pending());
    };
    follower.stall_log(during_stall).await;
    closing.await.unwrap();
}

#[test]
fn members_outlast_the_runtime_that_has_opened_them() {
    let root = tempfile::tempdir().unwrap();
    let first = Runtime::new().unwrap();
    let trio = first.block_on(async { Trio::new(root.path().to_owned()) });
    let (id, leader) = first.block_on(trio.leader());
    drop(first);

    Runtime::new().unwrap().block_on(async {
        leader.apply(batch("a", "1")).await.unwrap();
        trio.stop(id).await;
    });
}

/// A follower puts this record off until its next write, which may never come.
#[tokio::test(flavor = "multi_thread")]
async fn idle_follower_records_its_last_commit() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    let (_, follower) = trio.follower().await;
    leader.apply(batch("a", "1")).await.unwrap();

    let engine = follower.local.shared().engine().unwrap();
    let recorded = async {
        while engine.acknowledged_entry() < leader.progress().applied {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(WAIT_MAX, recorded).await.unwrap();
}
