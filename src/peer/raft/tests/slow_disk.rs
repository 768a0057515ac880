//! A member whose log stalls uses the state of another member.

use super::{FOREVER, TestCluster};
use crate::store::raft::Raft;
use crate::store::{
    ApplyError, Batch, BatchId, Consistency, Direction, Guard, Op, PageLimit, Replica, Store,
};
use bytes::Bytes;
use futures_util::FutureExt;
use std::time::Duration;

fn set(key: &'static str, value: impl Into<Bytes>) -> Batch {
    Batch {
        id: BatchId {
            writer: 0,
            sequence: 0,
        },
        guard: None,
        ops: vec![Op::Set(key.into(), value.into())],
    }
}

async fn get(store: &Store, consistency: Consistency) -> Bytes {
    store
        .view_and_get(b"a", consistency)
        .await
        .unwrap()
        .1
        .unwrap()
}

async fn until(condition: impl Fn() -> bool) {
    let waiting = async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(FOREVER, waiting).await.unwrap();
}

/// Returns a cluster, its leader and a follower.
async fn cluster() -> (TestCluster, Raft, Raft) {
    let cluster = TestCluster::open().await;
    cluster.assert_replicates("old").await;
    let (leader, follower) = cluster.pair().await;
    (cluster, leader, follower)
}

#[tokio::test]
async fn stalled_follower_reads_writes_and_is_notified() {
    let (_cluster, leader, follower) = cluster().await;
    let store = Store::Raft(follower.clone());
    let during = async {
        leader.apply(set("a", "1")).await.unwrap();
        assert_eq!(get(&store, Consistency::Linearizable).await, "1");
        let earlier = store.view(Consistency::Serializable).await.unwrap();
        let changed = store.changed_elsewhere(b"b");
        leader.apply(set("b", "")).await.unwrap();
        tokio::time::timeout(FOREVER, changed).await.unwrap();

        let guarded = Batch {
            guard: Some(Guard {
                key: "a".into(),
                expected: Some("1".into()),
            }),
            ..set("a", "2")
        };
        assert_eq!(store.apply(guarded.clone()).await, Ok(()));
        assert_eq!(store.apply(guarded).await, Err(ApplyError::Conflict));
        let view = store.view(Consistency::Serializable).await.unwrap();
        let limit = PageLimit {
            items: 1,
            bytes: 100,
        };
        let page = view
            .scan(b"a", b"z", limit, Direction::Backward)
            .await
            .unwrap();
        assert_eq!(
            (page.items, page.more),
            (vec![("b".into(), "".into())], true)
        );

        // The response to a cancelled read must not be taken for that to the next one.
        assert!(earlier.get(b"b").now_or_never().is_none());
        let values = earlier.get_many(&["a".into(), "b".into()]).await;
        assert_eq!(values.unwrap(), [Some("1".into()), None]);
        // The member's own copy is older than what it has shown.
        assert!(
            follower
                .view(Consistency::Serializable)
                .now_or_never()
                .is_none()
        );
        for (replica, expected) in [(Replica::Own, "old"), (Replica::Available, "2")] {
            assert_eq!(
                get(&store.reading(replica), Consistency::Serializable).await,
                expected
            );
        }
        until(|| follower.is_disk_slow()).await;
        assert!(follower.summary().unwrap().warnings[0].contains("no reserve"));
    };
    follower.stall_log(during).await;
    assert_eq!(
        get(&store.reading(Replica::Own), Consistency::Linearizable).await,
        "2"
    );
    until(|| !follower.uses_remote() && !follower.is_disk_slow()).await;
}

#[tokio::test]
async fn stalled_follower_keeps_a_limited_part_of_the_log_in_memory() {
    let (_cluster, leader, follower) = cluster().await;
    let store = Store::Raft(follower.clone());
    let during = async {
        for _ in 0..48 {
            leader.apply(set("b", vec![0; 1 << 20])).await.unwrap();
        }
        leader.apply(set("a", "last")).await.unwrap();
        assert_eq!(get(&store, Consistency::Linearizable).await, "last");
        let (_, received) = follower.facts().await.unwrap().last;
        assert!(received + 4 < leader.progress().committed);
    };
    follower.stall_log(during).await;
    until(|| follower.progress().applied >= leader.progress().applied).await;
}

#[tokio::test]
async fn stalled_leader_gives_way_and_sees_its_write() {
    let (_cluster, leader, _) = cluster().await;
    let store = Store::Raft(leader.clone());
    let during = async {
        assert_eq!(store.apply(set("a", "1")).await, Err(ApplyError::Unknown));
        until(|| !leader.leadership().borrow().is_leader).await;
        assert_eq!(get(&store, Consistency::Linearizable).await, "1");
    };
    leader.stall_log(during).await;
}

#[tokio::test]
async fn reads_go_on_and_no_write_is_acknowledged_while_all_disks_stall() {
    let (cluster, leader, _) = cluster().await;
    let [one, two, three] = [0, 1, 2].map(|at| &cluster.members[at].0);
    let term = leader.leadership().borrow().term;
    let mut write = Box::pin(leader.apply(set("a", "new")));
    let during = async {
        let two_timeouts = Duration::from_secs(2);
        assert!(
            tokio::time::timeout(two_timeouts, &mut write)
                .await
                .is_err()
        );
        for member in [one, two, three] {
            let store = Store::Raft(member.clone());
            assert_eq!(get(&store, Consistency::Linearizable).await, "old");
        }
    };
    one.stall_log(two.stall_log(three.stall_log(during))).await;
    assert_eq!(
        (write.await, leader.leadership().borrow().term),
        (Ok(()), term)
    );
}

#[tokio::test]
async fn stalled_member_is_unhealthy_although_it_serves() {
    let (_cluster, leader, follower) = cluster().await;
    let during = async {
        leader.apply(set("a", "1")).await.unwrap();
        until(|| follower.uses_remote() && follower.is_disk_hung()).await;
        let store = Store::Raft(follower.clone());
        assert_eq!(get(&store, Consistency::Linearizable).await, "1");
    };
    follower.stall_log(during).await;
}
