//! Tests of Raft snapshots.

use super::*;
use crate::store::{Direction, PageLimit};

const ALL: PageLimit = PageLimit {
    items: usize::MAX,
    bytes: usize::MAX,
};

/// Transfers at most `pages_max` pages of a snapshot to a member, and installs it if it is
/// complete.
pub(super) fn transfer_snapshot(to: &Raft, state: Outgoing, pages_max: usize) {
    let message = state.message().clone();
    let Ok(Some(mut stage)) = to.stage(&message) else {
        return;
    };
    for _ in 0..pages_max {
        let coming = stage.state().unwrap();
        let Ok(items) = state.after(coming.last_key()) else {
            return;
        };
        if items.is_empty() {
            coming.sync().unwrap();
            let runtime = tokio::runtime::Builder::new_current_thread();
            let installing = to.install(message, stage);
            if let Ok(()) = { runtime }.build().unwrap().block_on(installing) {
                state.arrived();
            }
            return;
        }
        assert!(coming.add(items).unwrap());
    }
}

fn everything(view: &LocalView) -> Vec<(Bytes, Bytes)> {
    let page = view.scan(&[1], &[0xff], ALL, Direction::Forward);
    page.unwrap().items
}

/// Writes more than the log keeps even for lagging members: several memtables, over several `Ready`
/// batches.
async fn write_much(raft: &Raft) {
    write(raft, "1", 60).await;
}

/// Writes `hundreds` times 100 keys. About 400 keys fill a memtable.
async fn write(raft: &Raft, digit: &str, hundreds: u32) {
    let value = digit.repeat(3000);
    for hundred in 0..hundreds {
        let writes = (0..100).map(|number| {
            let write = batch(&format!("k{hundred:02}{number:02}"), &value);
            let raft = raft.clone();
            async move { raft.apply(write).await.unwrap() }
        });
        futures_util::future::join_all(writes).await;
    }
}

impl Trio {
    /// Interrupts the next `count` snapshots after one page each, and waits until that has
    /// happened.
    async fn cut_off(&self, count: usize) {
        let mut counted = self.hub.cut_off.subscribe();
        let before = *counted.borrow();
        *self.hub.cuts.lock() = Some(count);
        let counted = counted.wait_for(|counted| *counted >= before + count);
        tokio::time::timeout(WAIT_MAX, counted)
            .await
            .unwrap()
            .unwrap();
    }

    /// Waits until a member has caught up, then asserts that its state equals the leader's.
    async fn caught_up(&self, id: u64) {
        let member = self.get(id);
        let same = async {
            loop {
                // Retry, because installing a snapshot invalidates earlier views.
                if let Ok(view) = member.view(Consistency::Linearizable).await
                    && let Ok(page) = view.scan(&[1], &[0xff], ALL, Direction::Forward)
                {
                    return page.items;
                }
            }
        };
        let there = tokio::time::timeout(WAIT_MAX, same).await.unwrap();
        let (_, leader) = self.leader().await;
        let here = everything(&leader.view(Consistency::Linearizable).await.unwrap());
        assert!(here == there, "{} and {}", here.len(), there.len());
    }
}

/// The log is compacted while a member is down. The snapshot transfer is interrupted repeatedly,
/// and the member restarts partway through.
#[tokio::test(flavor = "multi_thread")]
async fn member_behind_compacted_log_receives_snapshot() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader_id, leader) = trio.leader().await;
    let away = leader_id % 3 + 1;
    trio.get(away).apply(batch("old", "1")).await.unwrap();
    trio.stop(away).await;
    let gone = Batch {
        ops: vec![Op::Clear("old".into())],
        ..batch("", "")
    };
    leader.apply(gone).await.unwrap();
    write_much(&leader).await;
    *trio.hub.cuts.lock() = Some(0);
    trio.open(away);
    trio.cut_off(2).await;
    let path = root.path().join(away.to_string()).join("data.stage");
    assert!(path.exists());
    trio.stop(away).await;
    trio.open(away);
    assert!(!path.exists());
    trio.cut_off(3).await;
    // Open the view before a snapshot can complete, so that it refers to the old state.
    let before = trio.get(away).view(Consistency::Serializable).await;
    let before = before.unwrap();
    *trio.hub.cuts.lock() = None;
    trio.caught_up(away).await;
    assert_eq!(before.get(b"old"), Err(StoreError::ViewExpired));
    let seen = read(&trio.get(away), "old", Consistency::Linearizable).await;
    assert_eq!(seen, None);
    assert!(!path.exists());

    // The member now works like any other: it can lead, and it restarts from its own data.
    trio.stop(leader_id).await;
    let (_, next) = trio.leader().await;
    next.apply(batch("after", "1")).await.unwrap();
    trio.stop(away).await;
    trio.open(leader_id);
    trio.open(away);
    trio.caught_up(away).await;
    let seen = read(&trio.get(away), "after", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "1");
}

/// During a snapshot transfer, the cluster writes more than the log normally keeps for lagging
/// members. The member catches up from the log without a second snapshot.
#[tokio::test(flavor = "multi_thread")]
async fn log_is_kept_during_snapshot_transfer() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader_id, leader) = trio.leader().await;
    let away = leader_id % 3 + 1;
    trio.stop(away).await;
    write_much(&leader).await;
    *trio.hub.held.lock() = Some(Vec::new());
    trio.open(away);
    let sent = async {
        loop {
            let sent = trio.hub.held.lock().as_mut().and_then(Vec::pop);
            match sent {
                Some(state) => return state,
                None => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    };
    let state = tokio::time::timeout(WAIT_MAX, sent).await.unwrap();
    write(&leader, "2", 40).await;
    let to = trio.get(away);
    let taking =
        crate::runtime::task::spawn_blocking(move || transfer_snapshot(&to, state, usize::MAX));
    taking.await.unwrap();
    // Trigger another compaction check while the log is still over its normal limit.
    leader.apply(batch("after", "1")).await.unwrap();
    // A second snapshot would be held, so this succeeds only through the log.
    trio.caught_up(away).await;
}

/// Returns the leader's term, which is published shortly after its first write returns.
async fn term_led(raft: &Raft) -> u64 {
    let mut leadership = raft.leadership();
    leadership.wait_for(|now| now.is_leader).await.unwrap().term
}

/// Returns a snapshot message from member 2 to member 1.
fn message(index: u64, term: u64) -> Message {
    let point = Point {
        index,
        term,
        members: raft::eraftpb::ConfState {
            voters: vec![1, 2],
            ..Default::default()
        },
    };
    let mut message = Message::default();
    message.set_msg_type(raft::eraftpb::MessageType::MsgSnapshot);
    (message.from, message.to, message.term) = (2, 1, term);
    message.set_snapshot(point.snapshot());
    message
}

/// A new leader may still have the missing entries, and then sends those instead of the snapshot.
#[tokio::test]
async fn partial_snapshot_is_discarded_after_catching_up() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "1")).await.unwrap();
    let term = term_led(&raft).await;
    let message = message(raft.progress().applied + 1, term);
    let stage = raft.stage(&message).unwrap();
    let path = root.path().join("data.stage");
    assert!(path.exists());
    // Simulate an interrupted stream.
    drop(stage);
    let removed = async {
        while path.exists() {
            raft.apply(batch("a", "2")).await.unwrap();
        }
    };
    tokio::time::timeout(WAIT_MAX, removed).await.unwrap();
}

/// A snapshot is sent again if its response is lost.
#[tokio::test]
async fn stale_snapshot_is_discarded() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "1")).await.unwrap();
    let term = term_led(&raft).await;
    let message = message(raft.progress().applied, term);
    assert!(raft.has_state(&message));
    let mut stage = raft.stage(&message).unwrap().unwrap();
    stage.state().unwrap().sync().unwrap();
    let path = root.path().join("data.stage");
    assert!(path.exists());
    raft.install(message, stage).await.unwrap();
    assert!(!path.exists());
}

/// A snapshot message is meaningless without its data.
#[tokio::test]
async fn snapshot_message_without_data_is_ignored() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    raft.apply(batch("a", "1")).await.unwrap();
    raft.receive(message(1_000_000, 1_000));
    raft.apply(batch("a", "2")).await.unwrap();
    let seen = read(&raft, "a", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "2");
}

/// A member that was rolled back elects a leader with one that lagged, and their log is compacted.
#[tokio::test(flavor = "multi_thread")]
async fn snapshot_does_not_replace_committed_entries_that_it_lacks() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (holder, leader) = trio.leader().await;
    let (rolled_back, lagging) = (holder % 3 + 1, (holder + 1) % 3 + 1);
    let path = root.path().join(rolled_back.to_string());
    leader.apply(batch("old", "1")).await.unwrap();
    trio.stop(rolled_back).await;
    copy(&path, &root.path().join("copy"));
    trio.open(rolled_back);
    trio.stop(lagging).await;
    while trio
        .get(holder)
        .apply(batch("precious", "1"))
        .await
        .is_err()
    {}
    for id in [holder, rolled_back] {
        trio.stop(id).await;
    }
    fs::remove_dir_all(&path).unwrap();
    fs::rename(root.path().join("copy"), &path).unwrap();
    [rolled_back, lagging]
        .into_iter()
        .for_each(|id| trio.open(id));
    let (_, leader) = trio.leader().await;
    // A leader that has just started keeps its log for the members that it has not heard from.
    let member = leader.id();
    let timeout = options(member, 3).heartbeat * options(member, 3).election_heartbeats as u32;
    tokio::time::sleep(6 * timeout).await;
    write_much(&leader).await;
    trio.open(holder);
    let reason = tokio::time::timeout(WAIT_MAX, trio.get(holder).failed()).await;
    assert!(reason.unwrap().contains("snapshot lacks"));
}
