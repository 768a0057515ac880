//! Tests of a standalone store that crashes while it is open or while it closes.

use super::*;
use crate::store::local::tests::corruption::copy as copy_of;
use crate::store::local::{POINT_KEY, is_open_standalone};
use crate::store::raft::directory::offline;
use crate::store::raft::protocol::members::MEMBERS_KEY;
use crate::store::{Guard, StoreError};
use tempfile::TempDir;

/// Returns copies of a directory as a crash leaves it, before and after each step of closing.
async fn crashes() -> Vec<TempDir> {
    let root = tempfile::tempdir().unwrap();
    let path = root.path();
    let store = Standalone::at(path).unwrap();
    // If the log were replayed onto a later state, this guard would hold, and `b` would exist.
    let guard = Guard {
        key: "a".into(),
        expected: Some("1".into()),
    };
    let refused = Batch {
        guard: Some(guard),
        ..batch("b", "1")
    };
    assert_eq!(store.apply(refused).await, Err(ApplyError::Conflict));
    store.apply(batch("a", "1")).await.unwrap();

    let mut copies = vec![copy_of(path)];
    let engine = store.state().shared().engine().unwrap();
    store.raft.close().await.unwrap();
    copies.push(copy_of(path));
    fs::write(path.join(BEGINNING), "").unwrap();
    copies.push(copy_of(path));
    engine.forget_position(&[POINT_KEY, MEMBERS_KEY]).unwrap();
    copies.push(copy_of(path));
    engine.forget_log().unwrap();
    fs::remove_file(path.join("log/0000000000000001.raftlog")).unwrap();
    copies.push(copy_of(path));
    fs::remove_dir_all(path.join(LOG)).unwrap();
    copies.push(copy_of(path));
    fs::remove_file(path.join(BEGINNING)).unwrap();
    copies.push(copy_of(path));
    copies
}

fn assert_whole(view: Result<LocalView, StoreError>, step: usize) {
    let view = view.unwrap();
    assert_eq!(view.get(b"a"), Ok(Some("1".into())), "step {step}");
    assert_eq!(view.get(b"b"), Ok(None), "step {step}");
}

#[tokio::test]
async fn crashed_store_is_read_and_opened_whole() {
    for (step, crashed) in crashes().await.iter().enumerate() {
        let path = crashed.path();
        assert!(is_open_standalone(path) && !Raft::is_member(path));
        let scratch = tempfile::tempdir().unwrap();
        let (reader, _) = offline::open_copy(path, scratch.path()).unwrap();
        assert_whole(reader.view(), step);

        let store = Standalone::at(path).unwrap();
        assert_whole(store.state().view(), step);
        assert_eq!(store.leadership().borrow().term, 2, "step {step}");
        store.close().await.unwrap();
        assert!(!is_open_standalone(path) && !path.join(LOG).exists());
    }
}

#[tokio::test]
async fn crashed_store_starts_a_cluster_of_its_own() {
    for (step, crashed) in crashes().await.iter().enumerate() {
        for _ in 0..2 {
            let raft = alone(crashed.path());
            assert_eq!(raft.cluster_id(), CLUSTER, "step {step}");
            assert_whole(raft.view(Consistency::Linearizable).await, step);
            raft.close().await.unwrap();
            assert!(Raft::is_member(crashed.path()));
        }
    }
}

/// Its state may lack acknowledged writes.
#[tokio::test]
async fn store_that_has_lost_its_log_is_refused() {
    let member = tempfile::tempdir().unwrap();
    alone(member.path()).close().await.unwrap();
    for directory in [member, crashes().await.remove(0)] {
        let path = directory.path();
        fs::remove_dir_all(path.join(LOG)).unwrap();
        for _ in 0..2 {
            assert!(Standalone::at(path).is_err());
            assert!(Raft::open(path, &options(1, 1), Arc::new(NullTransport), false).is_err());
        }
    }
}
