//! Tests of adding, promoting, removing and updating members.

use super::*;

/// Waits until the membership satisfies the predicate on every member.
async fn wait_for_membership(trio: &Trio, known: impl Fn(&Members) -> bool) {
    for raft in trio.all() {
        let mut members = raft.members();
        let changed = tokio::time::timeout(WAIT_MAX, members.wait_for(&known));
        changed.await.unwrap().unwrap();
    }
}

/// Retries a change until it is applied. The leader may change, and the result of a change is not
/// reported if it arrives in a snapshot.
async fn change_until_applied(raft: &Raft, change: Change, is_made: impl Fn(&Members) -> bool) {
    let members = raft.members();
    let made = async {
        while !is_made(&members.borrow()) {
            let _ = raft.change(change.clone()).await;
        }
    };
    tokio::time::timeout(WAIT_MAX, made).await.unwrap();
}

fn refused(refusal: Refused) -> Result<(), NotChanged> {
    Err(NotChanged::Refused(refusal))
}

/// A learner joins, is promoted once it has caught up, and then acts as a full member. The requests
/// go to different members.
#[tokio::test(flavor = "multi_thread")]
async fn learner_is_added_promoted_and_updated() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    for number in 0..20 {
        leader.apply(batch("a", &number.to_string())).await.unwrap();
    }
    let learner = Member {
        is_learner: true,
        name: String::new(),
        ..member(4)
    };
    let one = trio.get(1);
    let is_added = |members: &Members| members.members.contains_key(&4);
    change_until_applied(&one, Change::Add(learner.clone()), is_added).await;
    assert!(one.members().borrow().members[&4].is_learner);
    let second = Member {
        id: 5,
        peer_urls: vec!["http://m5:2380".to_owned()],
        ..learner.clone()
    };
    let added = one.change(Change::Add(second)).await;
    assert_eq!(added, refused(Refused::TooManyLearners));
    let lagging = trio.get(2).change(Change::Promote(4)).await;
    assert_eq!(lagging, refused(Refused::NotInSync));
    trio.open(4);
    let four = trio.get(4);
    let name = Member {
        client_urls: vec!["http://m4:2379".to_owned()],
        ..member(4)
    };
    let has_name = |members: &Members| {
        let four = members.members.get(&4);
        four.is_some_and(|four| four.name == "m4")
    };
    change_until_applied(&four, Change::Publish(name), has_name).await;
    let votes = |members: &Members| !members.members[&4].is_learner;
    change_until_applied(&trio.get(3), Change::Promote(4), votes).await;
    wait_for_membership(&trio, votes).await;
    let moved = Member {
        id: 4,
        peer_urls: vec!["http://elsewhere:2380".to_owned()],
        ..Member::default()
    };
    let has_moved = |members: &Members| {
        let member = &members.members[&4];
        member.peer_urls == ["http://elsewhere:2380"] && member.name == "m4"
    };
    change_until_applied(&four, Change::Update(moved), has_moved).await;
    wait_for_membership(&trio, has_moved).await;
    four.apply(batch("a", "last")).await.unwrap();
    let seen = read(&leader, "a", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "last");
    // The published attributes survive a restart.
    trio.stop(4).await;
    trio.open(4);
    let members = trio.get(4).members().borrow().clone();
    assert_eq!(members.members[&4].client_urls, ["http://m4:2379"]);
}

/// A removed member stops with a reason, even if it is the leader. The cluster continues, and the
/// member cannot rejoin.
#[tokio::test(flavor = "multi_thread")]
async fn removed_member_stops() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    leader.apply(batch("a", "1")).await.unwrap();
    // The leader allows a removal only after hearing from a quorum of the others. A read makes each
    // one contact it.
    for raft in trio.all() {
        let seen = read(&raft, "a", Consistency::Linearizable).await;
        assert_eq!(seen.unwrap(), "1");
    }
    leader.change(Change::Remove(id)).await.unwrap();
    let reason = tokio::time::timeout(WAIT_MAX, leader.failed())
        .await
        .unwrap();
    assert!(
        reason.contains("permanently removed from the cluster"),
        "{reason}"
    );
    // The member keeps voting during the grace period even if it is expelled, but its requests fail
    // immediately.
    leader.expel().await;
    let (reply, response) = oneshot::channel();
    assert!(
        leader
            .call_driver(DriverRequest::StepDown(reply), response)
            .await
            .is_ok()
    );
    assert!(!leader.was_removed());
    let ended = StoreError::Removed(id);
    let view = leader.view(Consistency::Linearizable).await;
    assert_eq!(view.err().as_ref(), Some(&ended));
    trio.forget(id);
    let (next_id, next) = trio.leader().await;
    assert_ne!(next_id, id);
    next.apply(batch("a", "3")).await.unwrap();
    assert_eq!(leader.close().await, Err(ended));
    assert!(leader.was_removed());
    let path = root.path().join(id.to_string());
    let again = Raft::open(&path, &options(id, 3), Arc::new(NullTransport), false).unwrap();
    let reason = tokio::time::timeout(WAIT_MAX, again.failed())
        .await
        .unwrap();
    assert!(
        reason.contains("permanently removed from the cluster"),
        "{reason}"
    );
    let back = next.change(Change::Add(member(id))).await;
    assert_eq!(back, refused(Refused::IdTaken));
}

/// ReadIndex may be skipped only while a member is the only one in its cluster.
#[tokio::test]
async fn alone_since_tracks_single_member_periods() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    let alone_since = async |value: &str| {
        // The first write's `Ready` is fully processed once the second write returns.
        for _ in 0..2 {
            raft.apply(batch("a", value)).await.unwrap();
        }
        let seen = read(&raft, "a", Consistency::Linearizable).await;
        assert_eq!(seen.unwrap(), value.to_owned());
        raft.progress().alone_since
    };
    let first = alone_since("1").await.unwrap();
    assert_eq!(alone_since("2").await, Some(first));
    let learner = Member {
        is_learner: true,
        ..member(2)
    };
    raft.change(Change::Add(learner)).await.unwrap();
    assert_eq!(alone_since("3").await, None);
    raft.change(Change::Remove(2)).await.unwrap();
    assert!(alone_since("4").await.unwrap() > first);
}

#[tokio::test(flavor = "multi_thread")]
async fn leadership_is_transferred() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    for _ in 0..3 {
        let (id, _) = trio.leader().await;
        let to = id % 3 + 1;
        // The target must have caught up first, so an attempt may time out on a busy machine.
        while !trio.leader().await.1.transfer(to).await.unwrap() {}
        let (now, next) = trio.leader().await;
        assert_eq!(now, to);
        next.apply(batch("a", &now.to_string())).await.unwrap();
    }
    let (id, leader) = trio.leader().await;
    assert!(leader.transfer(id).await.unwrap());
    assert_eq!(trio.leader().await.0, id);
}

/// Without a quorum, a membership change fails instead of hanging.
#[tokio::test(flavor = "multi_thread")]
async fn minority_cannot_change_membership() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    for other in (1..=3).filter(|other| *other != id) {
        trio.stop(other).await;
    }
    let before = leader.members().borrow().clone();
    let changed = leader.change(Change::Add(member(4))).await;
    let responses = [
        Err(NotChanged::Unknown),
        Err(NotChanged::NoLeader),
        refused(Refused::Unhealthy),
    ];
    assert!(responses.contains(&changed), "{changed:?}");
    assert_eq!(*leader.members().borrow(), before);
}

/// After a crash, the state may predate member additions that are in the log.
#[tokio::test]
async fn force_new_cluster_finds_members_in_the_log() {
    let root = tempfile::tempdir().unwrap();
    let (path, crashed) = (root.path().join("member"), root.path().join("crashed"));
    alone(&path).close().await.unwrap();
    let raft = alone(&path);
    raft.apply(batch("a", "kept")).await.unwrap();
    raft.change(Change::Add(member(2))).await.unwrap();
    copy(&path, &crashed);
    raft.close().await.unwrap();
    for (path, is_done) in [(&path, true), (&crashed, true), (&crashed, false)] {
        let forced = force_new_cluster(path, Force::default()).unwrap();
        let removed = forced.map(|forced| forced.removed);
        let ids = removed.map(|removed| removed.iter().map(|gone| gone.id).collect());
        assert_eq!(ids, is_done.then(|| vec![2]));
    }
    let raft = alone(&crashed);
    let kept = read(&raft, "a", Consistency::Linearizable).await;
    assert_eq!(kept.unwrap(), "kept");
    let members = raft.members().borrow().clone();
    assert!(members.was_removed(2) && members.members.len() == 1);
}

/// A directory that is new, or predates the first member addition, cannot be known to any peer.
#[tokio::test]
async fn initial_member_that_lost_its_peers_stops_permanently() {
    let root = tempfile::tempdir().unwrap();
    let (path, restored) = (root.path().join("member"), root.path().join("restored"));
    let raft = alone(&path);
    raft.apply(batch("a", "1")).await.unwrap();
    raft.close().await.unwrap();
    copy(&path, &restored);
    let raft = alone(&path);
    raft.change(Change::Add(member(2))).await.unwrap();
    assert_eq!(raft.handle_started_before().await, Ok(()));
    let raft = alone(&restored);
    // The read ensures that the member has applied its whole log.
    let seen = read(&raft, "a", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "1");
    let reason = raft.handle_started_before().await.unwrap_err();
    assert!(reason.contains("already been bootstrapped"), "{reason}");
    let ended = tokio::time::timeout(WAIT_MAX, raft.failed()).await;
    assert_eq!(*ended.unwrap(), *reason);
    let again = Raft::open(&restored, &options(1, 1), Arc::new(NullTransport), false);
    assert_eq!(again.err(), Some(StoreError::Fatal(reason.into())));
}

/// After a crash the state may be old, but peers query the membership as soon as the member starts.
#[tokio::test]
async fn published_attributes_are_restored_after_crash() {
    let root = tempfile::tempdir().unwrap();
    let (path, crashed) = (root.path().join("member"), root.path().join("crashed"));
    alone(&path).close().await.unwrap();
    let raft = alone(&path);
    let started = Member {
        client_urls: vec!["http://m1:2379".to_owned()],
        ..member(1)
    };
    let published = raft.change(Change::Publish(started.clone()));
    published.await.unwrap();
    // The commit index is written with the next entry.
    raft.apply(batch("a", "1")).await.unwrap();
    copy(&path, &crashed);
    raft.close().await.unwrap();
    let raft = alone(&crashed);
    assert_eq!(raft.members().borrow().members[&1], started);
}

/// The failed start creates a log, but the directory must not count as a member's.
#[tokio::test]
async fn failed_start_does_not_initialize_member() {
    let root = tempfile::tempdir().unwrap();
    let local = Standalone::at(root.path()).unwrap();
    local.apply(batch("a", "1")).await.unwrap();
    local.close().await.unwrap();
    let three = Raft::open(root.path(), &options(1, 3), Arc::new(NullTransport), false);
    assert!(three.is_err() && !Raft::is_member(root.path()));
    let raft = alone(root.path());
    assert!(Raft::is_member(root.path()));
    assert_eq!(
        read(&raft, "a", Consistency::Linearizable).await.unwrap(),
        "1"
    );
}

/// Makes the next flush of the state fail after the appended tree was flushed. Removing the
/// returned directory undoes this.
fn break_flush(path: &Path) -> PathBuf {
    let data = path.join("data");
    let current = fs::read(data.join("current")).unwrap();
    let version = u64::from_le_bytes(current[..8].try_into().unwrap());
    // Block the path of the next table manifest.
    let in_the_way = data.join(format!("v{}", version + 1));
    fs::create_dir(&in_the_way).unwrap();
    in_the_way
}

/// The last of three members keeps its data, continues alone and accepts new members. The first
/// attempt hits a disk failure, after which the member must not start, because parts of its state
/// have uncommitted entries.
#[tokio::test(flavor = "multi_thread")]
async fn force_new_cluster_recovers_from_quorum_loss() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    for number in 0..20 {
        leader.apply(batch("a", &number.to_string())).await.unwrap();
    }
    let path = root.path().join(id.to_string());
    let other = (1..=3).find(|other| *other != id).unwrap();
    trio.stop(other).await;
    leader.apply(batch("b", "acknowledged")).await.unwrap();
    let third = 6 - id - other;
    trio.stop(third).await;
    // Only this member has the entry.
    let lonely = leader.apply(batch("c", "never acknowledged")).await;
    assert_eq!(lonely, Err(ApplyError::Unknown));
    let term = leader.leadership().borrow().term;
    trio.stop(id).await;
    let in_the_way = break_flush(&path);
    let failed = force_new_cluster(&path, Force::default())
        .unwrap_err()
        .to_string();
    assert!(failed.contains("forcing a new cluster"), "{failed}");
    fs::remove_dir(in_the_way).unwrap();
    let half_made = Raft::open(&path, &options(id, 3), Arc::new(NullTransport), false);
    let refused = half_made.err().unwrap().to_string();
    assert!(refused.contains("run it again"), "{refused}");
    let forced = force_new_cluster(&path, Force::default()).unwrap().unwrap();
    assert_eq!((forced.cluster_id, forced.member.id), (CLUSTER, id));
    assert_eq!(forced.last_term, term);
    assert_eq!(forced.removed.len(), 2);
    assert!(forced.uncertain >= 1, "{forced:?}");
    assert_eq!(force_new_cluster(&path, Force::default()), Ok(None));
    trio.open(id);
    let alone = trio.get(id);
    let kept = [
        ("a", "19"),
        ("b", "acknowledged"),
        ("c", "never acknowledged"),
    ];
    for (key, value) in kept {
        let found = read(&alone, key, Consistency::Linearizable).await;
        assert_eq!(found.unwrap(), value);
    }
    let members = alone.members().borrow().clone();
    assert!(members.was_removed(other) && members.was_removed(third));
    // The member may have missed the addition of the peer that contacts it.
    assert_eq!(alone.handle_started_before().await, Ok(()));
    alone.change(Change::Add(member(4))).await.unwrap();
    trio.open(4);
    let joined = trio.get(4);
    joined.apply(batch("a", "new")).await.unwrap();
    let seen = read(&alone, "a", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "new");
    let empty = force_new_cluster(root.path(), Force::default())
        .unwrap_err()
        .to_string();
    assert!(empty.contains("not the data directory"), "{empty}");
}
