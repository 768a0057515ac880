//! Tests of members that find corruption while they run.

use super::*;
use crate::store::local::tests::corruption::{files, flip_within};
use crate::store::local::tests::{eventually, noise};

/// Writes a large value on all members and flushes it on `raft`. Returns the value.
pub(super) async fn flushed_value(raft: &Raft) -> Bytes {
    let value = noise(1, 5000);
    let ops = vec![Op::Set("large".into(), value.clone())];
    raft.apply(Batch {
        ops,
        ..batch("", "")
    })
    .await
    .unwrap();
    raft.local.shared().engine().unwrap().flush().unwrap();
    value
}

#[tokio::test(flavor = "multi_thread")]
async fn corrupt_leader_transfers_leadership_and_keeps_voting() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, corrupt) = trio.leader().await;
    let value = flushed_value(&corrupt).await;
    flip_within(&corrupt.path.join("data/blobs"), &value[100..120]);
    let view = corrupt.view(Consistency::Serializable).await.unwrap();
    view.get(b"large").unwrap_err();
    let mut leadership = corrupt.leadership();
    let follows = leadership.wait_for(|now| !now.is_leader && now.leader.is_some());
    let follows = tokio::time::timeout(WAIT_MAX, follows).await;
    let leader = follows.unwrap().unwrap().leader.unwrap();
    // The corrupt member is now needed for a quorum.
    trio.stop(6 - id - leader).await;
    let leader = trio.get(leader);
    leader.apply(batch("after", "1")).await.unwrap();
    let found = read(&leader, "large", Consistency::Linearizable).await;
    assert_eq!(found, Some(value));
}

/// The corrupt value is no longer visible, so reading the state would succeed.
#[tokio::test]
async fn corrupt_member_sends_no_snapshot() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    let value = flushed_value(&raft).await;
    raft.apply(batch("large", "small")).await.unwrap();
    let view = raft.view(Consistency::Linearizable).await.unwrap();
    let snapshot = Outgoing::new(Message::default(), view, mpsc::unbounded_channel().0);
    snapshot.after(b"").unwrap();
    flip_within(&root.path().join("data/blobs"), &value[100..120]);
    eventually(|| raft.corruption().is_some()).await;
    let error = snapshot.after(b"").unwrap_err().to_string();
    assert!(error.contains("the file data/blobs/"), "{error}");
}

/// raft-rs panics if it cannot read the entries that a follower needs.
#[tokio::test(flavor = "multi_thread")]
async fn leader_with_a_corrupt_log_stops_and_names_the_file() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    let (away, other) = (id % 3 + 1, (id + 1) % 3 + 1);
    trio.stop(away).await;
    let value = flushed_value(&leader).await;
    leader.apply(batch("later", "1")).await.unwrap();
    // A restart empties the cache of the log. Only this member can then win an election.
    trio.stop(other).await;
    trio.stop(id).await;
    trio.open(id);
    let log = leader.path.join(LOG);
    flip_within(&log, &value[100..120]);
    trio.open(away);
    let reason = tokio::time::timeout(WAIT_MAX, trio.get(id).failed()).await;
    let expected = format!("{} is corrupt at offset", files(&log)[0].display());
    let reason = reason.unwrap();
    assert!(reason.contains(&expected), "{reason}");
}
