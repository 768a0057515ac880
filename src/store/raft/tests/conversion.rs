//! Tests of converting a state to the present layout.

use super::*;
use crate::store::local::tests::journal::write_journaled;
use crate::store::local::tests::noise;
use crate::store::{Direction, PageLimit};
use std::sync::atomic::AtomicBool;

const OLD_BATCHES: u32 = 300;

fn count(raft: &Raft, start: &str, end: &str) -> usize {
    let all = PageLimit {
        items: usize::MAX,
        bytes: usize::MAX,
    };
    let view = raft.local.view().unwrap();
    let page = view.scan(start.as_bytes(), end.as_bytes(), all, Direction::Forward);
    page.unwrap().items.len()
}

#[tokio::test(flavor = "multi_thread")]
async fn conversion_keeps_concurrent_writes() {
    let root = tempfile::tempdir().unwrap();
    write_journaled(root.path(), 0..OLD_BATCHES, 10_000);
    let raft = alone(root.path());
    raft.apply(batch("first", "1")).await.unwrap();
    assert!(raft.has_old_layout());

    let is_done = AtomicBool::new(false);
    let write = async {
        let mut written = 0;
        while !is_done.load(Ordering::Relaxed) {
            let ops = vec![Op::Set(format!("new/{written}").into(), noise(1, 20_000))];
            raft.apply(Batch {
                ops,
                ..batch("", "")
            })
            .await
            .unwrap();
            written += 1;
        }
        written
    };
    let convert = async {
        raft.convert().await.unwrap();
        is_done.store(true, Ordering::Relaxed);
    };
    let (written, ()) = tokio::join!(write, convert);

    let assert_converted = |raft: &Raft| {
        assert!(!raft.has_old_layout());
        assert_eq!(count(raft, "a", "c"), 2 * OLD_BATCHES as usize);
        assert_eq!(count(raft, "new/", "new0"), written);
    };
    raft.view(Consistency::Linearizable).await.unwrap();
    assert_converted(&raft);
    raft.close().await.unwrap();
    assert!(
        fs::read_dir(root.path().join("data/blobs"))
            .unwrap()
            .count()
            > 0
    );
    assert_converted(&alone(root.path()));
}

#[tokio::test]
async fn standalone_store_is_converted_and_keeps_its_term() {
    let root = tempfile::tempdir().unwrap();
    write_journaled(root.path(), 0..10, 100);
    for term in 1..=2 {
        let store = Standalone::at(root.path()).unwrap();
        assert_eq!(store.leadership().borrow().term, term);
        assert_eq!(store.raft.has_old_layout(), term == 1);
        store.raft.convert().await.unwrap();
        assert_eq!(count(&store.raft, "a", "c"), 20);
        store.close().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_hands_over_before_it_installs_its_converted_state() {
    let root = tempfile::tempdir().unwrap();
    for id in 1..=3 {
        let path = root.path().join(id.to_string());
        fs::create_dir(&path).unwrap();
        write_journaled(&path, 0..10, 100);
        let members = Members::initial(CLUSTER, &[1, 2, 3].map(member));
        bootstrap_in_term(&path, id, members, 0).unwrap();
    }
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    // The successor must have caught up.
    leader.apply(batch("first", "1")).await.unwrap();
    for raft in trio.all() {
        raft.view(Consistency::Linearizable).await.unwrap();
    }

    assert!(leader.has_old_layout());
    leader.convert().await.unwrap();
    assert!(!leader.has_old_layout());
    let mut leadership = leader.leadership();
    let handed_over = leadership.wait_for(|leadership| !leadership.is_leader);
    assert!(tokio::time::timeout(WAIT_MAX, handed_over).await.is_ok());
    assert_eq!(count(&leader, "a", "c"), 20);
}
