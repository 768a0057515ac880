//! Tests of members that repair their corrupt state.

use super::corruption::flushed_value;
use super::*;
use crate::store::local::tests::corruption::flip_within;
use crate::store::local::tests::eventually;

impl Trio {
    /// Opens a member again, with repairs turned on.
    fn open_repairing(&self, id: u64) -> Result<Raft, StoreError> {
        let path = self.root.join(id.to_string());
        let raft = Raft::open(&path, &options(id, 3), self.hub.clone(), true)?;
        self.hub.members.lock().insert(id, raft.clone());
        Ok(raft)
    }

    /// Writes a large value and stops a follower that has it. Returns the leader, the follower's ID
    /// and directory, and the value.
    async fn with_stopped_follower(&self) -> (Raft, u64, PathBuf, Bytes) {
        let (_, leader) = self.leader().await;
        let (id, follower) = self.follower().await;
        let value = flushed_value(&follower).await;
        self.stop(id).await;
        (leader, id, follower.path.to_path_buf(), value)
    }
}

/// The snapshot is held back, so that the member must apply later entries to it. The third member is
/// down, so those entries need the corrupt member's log.
#[tokio::test(flavor = "multi_thread")]
async fn member_is_repaired_and_stores_entries_meanwhile() {
    for does_open in [true, false] {
        let root = tempfile::tempdir().unwrap();
        let trio = Trio::new(root.path().to_owned());
        let (leader, id, path, value) = trio.with_stopped_follower().await;
        match does_open {
            true => drop(flip_within(&path.join("data/blobs"), &value[100..120])),
            false => fs::remove_file(path.join("data/current")).unwrap(),
        }
        *trio.hub.held.lock() = Some(Vec::new());
        let member = trio.open_repairing(id).unwrap();
        assert_eq!(path.join("data.corrupt").exists(), !does_open);
        assert_eq!(member.local.view().is_ok(), does_open);
        eventually(|| trio.hub.held.lock().as_ref().unwrap().len() == 1).await;
        // A running transfer holds this lock, which keeps the attempts from timing out.
        let receiving = member.driver.staged.lock().await;
        trio.stop(6 - id - leader.id()).await;
        leader.apply(batch("later", "1")).await.unwrap();
        let applied = leader.progress().applied;
        eventually(|| member.progress().applied >= applied).await;

        drop(receiving);
        let snapshot = trio.hub.held.lock().as_mut().unwrap().remove(0);
        trio.hub.held.lock().take();
        trio.hub.send_state(snapshot);
        eventually(|| member.repairs() == 1).await;
        assert!(!path.join("data.corrupt").exists() && !path.join("data.empty").exists());
        // The repaired state is durable, and opens without a repair.
        for _ in 0..2 {
            let member = trio.get(id);
            assert_eq!(member.corruption(), None);
            let large = read(&member, "large", Consistency::Serializable).await;
            assert_eq!(large.as_ref(), Some(&value));
            let later = read(&member, "later", Consistency::Serializable).await;
            assert_eq!(later.unwrap(), "1");
            trio.stop(id).await;
            trio.open(id);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn member_without_a_state_gives_up_and_the_operator_can_undo_the_step() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader, id, path, value) = trio.with_stopped_follower().await;
    fs::rename(path.join("data/current"), path.join("data/moved")).unwrap();
    *trio.hub.cuts.lock() = Some(0);
    trio.open_repairing(id).unwrap();
    leader.apply(batch("later", "1")).await.unwrap();
    trio.stop(id).await;
    force_new_cluster(
        &path,
        Force {
            dry_run: true,
            ..Force::default()
        },
    )
    .unwrap_err();

    let member = trio.open_repairing(id).unwrap();
    let reason = tokio::time::timeout(2 * WAIT_MAX, member.failed()).await;
    assert!(reason.unwrap().contains("no other member has sent"));
    trio.forget(id);
    fs::rename(path.join("data.corrupt"), path.join("data")).unwrap();
    fs::rename(path.join("data/moved"), path.join("data/current")).unwrap();
    let reopen = || trio.open_repairing(id);
    // The stopped thread releases the log a moment after it has reported the failure.
    eventually(|| reopen().is_ok()).await;
    for (key, value) in [("large", value), ("later", "1".into())] {
        let found = read(&trio.get(id), key, Consistency::Linearizable).await;
        assert_eq!(found, Some(value));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn state_is_not_moved_without_an_intact_log_and_another_voter() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, id, path, value) = trio.with_stopped_follower().await;
    fs::remove_file(path.join("data/current")).unwrap();
    flip_within(&path.join(LOG), &value[100..120]);
    let error = trio.open_repairing(id).err().unwrap().to_string();
    assert!(error.contains("is corrupt at offset"), "{error}");
    assert!(path.join("data").exists());

    let path = root.path().join("alone");
    alone(&path).close().await.unwrap();
    fs::remove_file(path.join("data/current")).unwrap();
    let opened = Raft::open(&path, &options(1, 1), Arc::new(NullTransport), true);
    let error = opened.err().unwrap().to_string();
    assert!(error.contains("data/current is missing"), "{error}");
    assert!(path.join("data").exists());
}
