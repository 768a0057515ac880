//! Tests of in-process members with real logs and state machines.
#![allow(clippy::unwrap_used)]

mod conversion;
mod corruption;
mod integrity;
mod membership;
mod merged_writes;
#[cfg(test)]
mod node;
mod peer_views;
mod repair;
mod snapshot;
mod standalone;

use super::directory::force_new_cluster::{Force, force_new_cluster};
use super::running::wal::Wal;
use super::*;
use crate::store::local::tests::disk::SmallDisk;
use crate::store::local::{BlockCache, Engine};
use crate::store::{APPENDED_SUBSPACE, BatchId, Op, Store};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::fs;
use std::path::PathBuf;
use tokio::sync::mpsc;

/// The timeout for any wait. It is generous, but still ends a stuck test.
const WAIT_MAX: Duration = Duration::from_secs(30);
pub const CLUSTER: u64 = 77;

/// An in-process transport between members.
struct Hub {
    members: Mutex<HashMap<u64, Raft>>,
    /// The number of snapshots that are interrupted after one page. Later snapshots are dropped.
    /// `None` delivers all snapshots in full.
    cuts: Mutex<Option<usize>>,
    /// The number of snapshot transfers that have ended.
    cut_off: watch::Sender<usize>,
    /// If set, outgoing snapshots are held here instead of being sent.
    held: Mutex<Option<Vec<Outgoing>>>,
}

impl RaftTransport for Hub {
    fn send(&self, message: Message) -> bool {
        let all = self.members.lock();
        let raft = all.get(&message.to);
        raft.map(|raft| raft.receive(message)).is_some()
    }

    fn send_state(&self, state: Outgoing) {
        let all = self.members.lock();
        let Some(to) = all.get(&state.message().to).cloned() else {
            return;
        };
        if let Some(held) = &mut *self.held.lock() {
            return held.push(state);
        }
        let pages_max = match &mut *self.cuts.lock() {
            None => usize::MAX,
            Some(0) => return,
            Some(cuts) => {
                *cuts -= 1;
                1
            }
        };
        let cut_off = self.cut_off.clone();
        std::thread::spawn(move || {
            snapshot::transfer_snapshot(&to, state, pages_max);
            cut_off.send_modify(|count| *count += 1);
        });
    }
}

fn member(id: u64) -> Member {
    Member {
        id,
        name: format!("m{id}"),
        peer_urls: vec![format!("http://m{id}:2380")],
        ..Member::default()
    }
}

fn options(id: u64, initial_members: u64) -> Options {
    Options {
        id,
        cluster_id: CLUSTER,
        founders: (1..=initial_members).map(member).collect(),
        heartbeat: Duration::from_millis(30),
        election_heartbeats: 50,
        policy: Policy::default(),
        blocks: BlockCache::default(),
    }
}

/// Opens a single-member cluster.
pub fn alone(path: &Path) -> Raft {
    Raft::open(path, &options(1, 1), Arc::new(NullTransport), false).unwrap()
}

/// A three-member cluster.
pub struct Trio {
    hub: Arc<Hub>,
    root: PathBuf,
}

impl Trio {
    pub fn new(root: PathBuf) -> Self {
        let trio = Self {
            hub: Arc::new(Hub {
                members: Mutex::default(),
                cuts: Mutex::default(),
                cut_off: watch::Sender::default(),
                held: Mutex::default(),
            }),
            root,
        };
        (1..=3).for_each(|id| trio.open(id));
        // Trigger an election with a leadership transfer message, to avoid waiting for the election
        // timeout.
        let mut message = Message::default();
        message.set_msg_type(eraftpb::MessageType::MsgTimeoutNow);
        (message.from, message.to) = (2, 1);
        trio.get(1).receive(message);
        trio
    }

    /// Opens one of the three initial members, or a joining member if `id` is greater than 3.
    pub fn open(&self, id: u64) {
        let path = self.root.join(id.to_string());
        let raft = Raft::open(
            &path,
            &options(id, if id <= 3 { 3 } else { 0 }),
            self.hub.clone(),
            false,
        )
        .unwrap();
        self.hub.members.lock().insert(id, raft);
    }

    /// Stops a member without notifying the others.
    pub async fn stop(&self, id: u64) {
        let raft = self.hub.members.lock().remove(&id).unwrap();
        raft.close().await.unwrap();
    }

    /// Drops the handle of a member that has stopped by itself.
    fn forget(&self, id: u64) {
        self.hub.members.lock().remove(&id);
    }

    fn all(&self) -> Vec<Raft> {
        self.hub.members.lock().values().cloned().collect()
    }

    pub fn get(&self, id: u64) -> Raft {
        self.hub.members.lock()[&id].clone()
    }

    /// Waits for a leader and returns it.
    pub async fn leader(&self) -> (u64, Raft) {
        let leading = async |(id, raft): (u64, Raft)| {
            let mut leadership = raft.leadership();
            // A member that stops during the wait never becomes leader.
            if leadership.wait_for(Leadership::leads).await.is_err() {
                std::future::pending::<()>().await;
            }
            (id, raft)
        };
        let all = self.hub.members.lock().clone();
        let all = all.into_iter().map(|one| Box::pin(leading(one)));
        let first = futures_util::future::select_all(all);
        tokio::time::timeout(WAIT_MAX, first).await.unwrap().0
    }

    pub async fn follower(&self) -> (u64, Raft) {
        let (leader, _) = self.leader().await;
        let all = self.hub.members.lock();
        let (id, raft) = all.iter().find(|(id, _)| **id != leader).unwrap();
        (*id, raft.clone())
    }
}

impl Drop for Trio {
    /// Stops the members, which would otherwise leak: they and the hub refer to each other.
    fn drop(&mut self) {
        for (_, raft) in self.hub.members.lock().drain() {
            // A send fails only if the member has already stopped.
            let _ = raft.driver.requests.try_send(DriverRequest::Stop(closed()));
        }
    }
}

fn batch(key: &str, value: &str) -> Batch {
    let own = |text: &str| Bytes::copy_from_slice(text.as_bytes());
    Batch {
        id: BatchId {
            writer: 0,
            sequence: 0,
        },
        guard: None,
        ops: vec![Op::Set(own(key), own(value))],
    }
}

async fn read(raft: &Raft, key: &str, consistency: Consistency) -> Option<Bytes> {
    let view = raft.view(consistency).await.unwrap();
    view.get(key.as_bytes()).unwrap()
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy(&entry.path(), &target),
            false => {
                // A running member may rename a temporary file meanwhile.
                let copied = fs::copy(entry.path(), target);
                assert!(copied.is_ok() || !entry.path().exists(), "{copied:?}");
            }
        }
    }
}

/// Log replay restores state that was never flushed, and applies no entry twice.
#[tokio::test]
async fn log_replay_restores_unflushed_state() {
    let root = tempfile::tempdir().unwrap();
    let (path, crashed) = (root.path().join("member"), root.path().join("crashed"));
    let raft = alone(&path);
    raft.apply(batch("a", "0")).await.unwrap();
    raft.close().await.unwrap();
    let raft = alone(&path);
    for number in 1..=50 {
        raft.apply(batch("a", &number.to_string())).await.unwrap();
        raft.apply(batch(&number.to_string(), "")).await.unwrap();
    }
    let guard = crate::store::Guard {
        key: "a".into(),
        expected: Some("50".into()),
    };
    let guarded = Batch {
        guard: Some(guard),
        ..batch("a", "last")
    };
    raft.apply(guarded.clone()).await.unwrap();
    assert_eq!(raft.apply(guarded).await, Err(ApplyError::Conflict));
    copy(&path, &crashed);
    raft.close().await.unwrap();
    let state = Local::open_read_only(&crashed).unwrap();
    let fallen = state.view().unwrap().get(b"a").unwrap();
    assert_eq!(fallen.unwrap(), "0");
    drop(state);
    let raft = alone(&crashed);
    assert_eq!(
        read(&raft, "a", Consistency::Linearizable).await.unwrap(),
        "last"
    );
    assert!(read(&raft, "50", Consistency::Serializable).await.is_some());
}

/// The log is the only copy of the writes acknowledged since the last flush.
#[tokio::test]
async fn log_missing_acknowledged_entries_fails_open() {
    let root = tempfile::tempdir().unwrap();
    let (path, crashed) = (root.path().join("member"), root.path().join("crashed"));
    let raft = alone(&path);
    for number in 1..=20 {
        raft.apply(batch("a", &number.to_string())).await.unwrap();
    }
    copy(&path, &crashed);
    raft.close().await.unwrap();
    let log = crashed.join("log/0000000000000001.raftlog");
    let mut bytes = fs::read(&log).unwrap();
    let end = bytes.iter().rposition(|byte| *byte != 0).unwrap();
    // Corrupt more than one write.
    bytes[end / 2..end * 3 / 4].fill(0);
    fs::write(&log, &bytes).unwrap();
    for _ in 0..2 {
        let refused = Raft::open(&crashed, &options(1, 1), Arc::new(NullTransport), false);
        let message = refused.err().unwrap().to_string();
        assert!(message.contains("entries are missing"), "{message}");
    }
    fs::write(&log, &bytes[..end / 2]).unwrap();
    fs::remove_file(crashed.join("ACKNOWLEDGED")).unwrap();
    let raft = alone(&crashed);
    raft.apply(batch("a", "21")).await.unwrap();
}

/// A crash between two flushes leaves the appended tree ahead of the rest. Readers must never
/// observe that.
#[tokio::test]
async fn log_replay_repairs_partly_flushed_state() {
    let root = tempfile::tempdir().unwrap();
    let (path, crashed) = (root.path().join("member"), root.path().join("crashed"));
    let appended = |number: u8| Bytes::from(vec![1, 0, 0, 1, APPENDED_SUBSPACE, number]);
    let write = async |numbers: std::ops::RangeInclusive<u8>| {
        let raft = alone(&path);
        for number in numbers {
            let mut write = batch("a", &number.to_string());
            write.ops.push(Op::Set(appended(number), "once".into()));
            raft.apply(write).await.unwrap();
        }
        raft.close().await.unwrap();
    };
    write(1..=10).await;
    copy(&path, &crashed);
    write(11..=20).await;
    for part in ["log", "data/appended"] {
        fs::remove_dir_all(crashed.join(part)).unwrap();
        copy(&path.join(part), &crashed.join(part));
    }
    fs::copy(path.join("data/reach"), crashed.join("data/reach")).unwrap();
    let error = Local::open_read_only(&crashed).err().unwrap().to_string();
    assert!(
        error.contains("open it once with `kvtool serve`"),
        "{error}"
    );
    let raft = alone(&crashed);
    let view = raft.view(Consistency::Serializable).await.unwrap();
    assert_eq!(view.get(b"a").unwrap().unwrap(), "20");
    for number in 1..=20 {
        assert!(view.get(&appended(number)).unwrap().is_some());
    }
    drop(view);
    raft.close().await.unwrap();
    assert!(Local::open_read_only(&crashed).is_ok());
}

/// A leader that shuts down is replaced immediately, without an election timeout.
#[tokio::test(flavor = "multi_thread")]
async fn stopping_leader_transfers_leadership() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    leader.apply(batch("a", "1")).await.unwrap();
    let (_, follower) = trio.follower().await;
    follower.step_down().await;
    assert!(leader.leadership().borrow().leads());
    // An attempt may time out on a busy machine.
    let next = loop {
        leader.step_down().await;
        let (new_leader, next) = trio.leader().await;
        if new_leader != id {
            break next;
        }
    };
    trio.stop(id).await;
    next.apply(batch("a", "2")).await.unwrap();
    alone(&root.path().join("alone")).step_down().await;
}

/// The log is compacted, and a state older than the compaction point is rejected.
#[tokio::test]
async fn log_is_compacted_after_state_is_durable() {
    let root = tempfile::tempdir().unwrap();
    let (path, old) = (root.path().join("member"), root.path().join("old"));
    let raft = alone(&path);
    raft.apply(batch("a", "0")).await.unwrap();
    raft.close().await.unwrap();
    copy(&path.join("data"), &old);
    let raft = alone(&path);
    // Fill several memtables, over several `Ready` batches.
    let value = "v".repeat(1_000);
    for round in 0..10 {
        let writes = (0..1_000).map(|number| {
            let write = batch(&format!("b{round}-{number}"), &value);
            let raft = raft.clone();
            async move { raft.apply(write).await.unwrap() }
        });
        futures_util::future::join_all(writes).await;
    }
    raft.close().await.unwrap();
    let raft = alone(&path);
    let view = raft.view(Consistency::Linearizable).await.unwrap();
    let limit = crate::store::PageLimit {
        items: usize::MAX,
        bytes: usize::MAX,
    };
    let page = view.scan(b"b", b"c", limit, crate::store::Direction::Forward);
    assert_eq!(page.unwrap().items.len(), 10_000);
    drop(view);
    raft.close().await.unwrap();
    fs::remove_dir_all(path.join("data")).unwrap();
    fs::remove_file(path.join("ACKNOWLEDGED")).unwrap();
    copy(&old, &path.join("data"));
    let refused = Raft::open(&path, &options(1, 1), Arc::new(NullTransport), false);
    let message = refused.err().unwrap().to_string();
    assert!(
        message.contains("starts after the applied index"),
        "{message}"
    );
}

/// No single run fills a memtable, but together the runs write more than one log file.
#[tokio::test]
async fn log_is_compacted_across_short_runs() {
    let root = tempfile::tempdir().unwrap();
    let value = "v".repeat(900_000);
    for run in 0..8 {
        let raft = alone(root.path());
        raft.apply(batch(&run.to_string(), &value)).await.unwrap();
        raft.close().await.unwrap();
    }
    let wal = Wal::open(&root.path().join(LOG)).unwrap();
    let (log, _) = wal.group(GROUP).unwrap().unwrap();
    assert!(log.cut().0 > FIRST);
    drop((log, wal));
    let raft = alone(root.path());
    for run in 0..8 {
        let seen = read(&raft, &run.to_string(), Consistency::Linearizable).await;
        assert!(seen.unwrap() == value, "{run}");
    }
}

/// Defragmentation flushes each write before a memtable is full.
#[tokio::test]
async fn log_is_compacted_despite_frequent_defragmentation() {
    let root = tempfile::tempdir().unwrap();
    let value = "v".repeat(600_000);
    let raft = alone(root.path());
    for round in 0..6 {
        raft.apply(batch(&round.to_string(), &value)).await.unwrap();
        raft.reclaim().await.unwrap();
    }
    raft.close().await.unwrap();
    let wal = Wal::open(&root.path().join(LOG)).unwrap();
    let (log, _) = wal.group(GROUP).unwrap().unwrap();
    let (cut, _) = log.cut();
    assert!(cut > FIRST);
    // Lagging members keep as much log as without defragmentation: one memtable holds more than two
    // of these entries.
    assert!(cut + 2 < log.last_index(), "{cut}");
}

/// A full disk would stop the leader, so lagging members get a snapshot instead.
#[tokio::test]
async fn log_kept_for_lagging_members_does_not_fill_the_disk() {
    // The written data fits on both disks.
    for (mebibytes, is_kept) in [(64, false), (256, true)] {
        let Some(disk) = SmallDisk::mount(mebibytes) else {
            return;
        };
        let path = disk.0.path().join("member");
        // The learner never starts, and the leader waits for it for longer than the test runs.
        let long_timeout = Options {
            election_heartbeats: 10_000,
            ..options(1, 1)
        };
        let raft = Raft::open(&path, &long_timeout, Arc::new(NullTransport), false).unwrap();
        raft.apply(batch("a", "0")).await.unwrap();
        let learner = Member {
            is_learner: true,
            ..member(2)
        };
        raft.change(Change::Add(learner)).await.unwrap();
        // Each write fills a memtable, and at most two memtables wait to be flushed.
        let value = "v".repeat(1 << 20);
        for _ in 0..6 {
            raft.apply(batch("a", &value)).await.unwrap();
        }
        raft.close().await.unwrap();
        let wal = Wal::open(&path.join(LOG)).unwrap();
        let (log, _) = wal.group(GROUP).unwrap().unwrap();
        assert_eq!(log.cut().0 == FIRST, is_kept, "{mebibytes} MiB");
    }
}

#[tokio::test]
async fn local_directory_becomes_single_member_cluster() {
    let root = tempfile::tempdir().unwrap();
    let local = Standalone::at(root.path()).unwrap();
    local.apply(batch("a", "1")).await.unwrap();
    local.close().await.unwrap();
    let three = Raft::open(root.path(), &options(1, 3), Arc::new(NullTransport), false);
    let message = three.err().unwrap().to_string();
    assert!(message.contains("is not empty"), "{message}");
    let raft = alone(root.path());
    assert_eq!(
        read(&raft, "a", Consistency::Linearizable).await.unwrap(),
        "1"
    );
    raft.close().await.unwrap();
    // The directory's identity overrides the options.
    let again = Raft::open(root.path(), &options(2, 3), Arc::new(NullTransport), false).unwrap();
    assert_eq!(again.id(), 1);
    assert_eq!(again.members().borrow().members.len(), 1);
    again.close().await.unwrap();
    let refused = Standalone::at(root.path()).err().unwrap().to_string();
    assert!(refused.contains("belongs to a cluster member"), "{refused}");
    assert!(Local::open_read_only(root.path()).is_ok());
}

/// Every member accepts writes, reads writes acknowledged by any other member, and reports the
/// leader.
#[tokio::test(flavor = "multi_thread")]
async fn followers_read_write_and_name_the_leader() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (leader_id, leader) = trio.leader().await;
    let (_, follower) = trio.follower().await;
    let mut known = follower.leadership();
    known
        .wait_for(|now| now.leader == Some(leader_id))
        .await
        .unwrap();
    for number in 0..100 {
        let value = number.to_string();
        let woken = [follower.changed(), follower.changed_elsewhere()];
        let mut elsewhere = leader.changed_elsewhere();
        leader.apply(batch("a", &value)).await.unwrap();
        let own = futures_util::poll!(&mut elsewhere);
        assert!(own.is_pending(), "the leader was notified of its own write");
        let seen = read(&follower, "a", Consistency::Linearizable)
            .await
            .unwrap();
        assert_eq!(seen, value);
        // A write through a follower is visible on that follower and on all other members.
        follower.apply(batch("b", &value)).await.unwrap();
        let own = read(&follower, "b", Consistency::Serializable).await;
        let others = read(&leader, "b", Consistency::Linearizable).await;
        assert_eq!(
            (own, others),
            (Some(value.clone().into()), Some(value.into()))
        );
        for wait in woken.into_iter().chain([elsewhere]) {
            tokio::time::timeout(WAIT_MAX, wait).await.unwrap();
        }
    }
    assert!(Store::Raft(follower).is_shared());
}

/// The cluster continues after its leader stops, and the old leader catches up when it returns.
#[tokio::test(flavor = "multi_thread")]
async fn old_leader_catches_up_after_restart() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    for round in 0..3 {
        let (id, leader) = trio.leader().await;
        leader
            .apply(batch("a", &format!("{round} before")))
            .await
            .unwrap();
        trio.stop(id).await;
        let (_, next) = trio.leader().await;
        let seen = read(&next, "a", Consistency::Linearizable).await.unwrap();
        assert_eq!(seen, format!("{round} before"));
        next.apply(batch("a", &format!("{round} after")))
            .await
            .unwrap();
        trio.open(id);
        let back = trio.get(id);
        let seen = read(&back, "a", Consistency::Linearizable).await.unwrap();
        assert_eq!(seen, format!("{round} after"));
    }
}

/// Blocks memtable flushes and writes until the state machine stalls.
async fn fill(raft: &Raft) -> Arc<Engine> {
    let engine = raft.local.shared().engine().unwrap();
    engine.stall(true);
    let value = "v".repeat(100_000);
    while engine.has_capacity() {
        raft.apply(batch("a", &value)).await.unwrap();
    }
    engine
}

/// The leader stays leader, and responds to committed writes once the stall ends.
#[tokio::test(flavor = "multi_thread")]
async fn leader_keeps_leading_during_short_write_stall() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (_, leader) = trio.leader().await;
    let (_, follower) = trio.follower().await;
    let engine = fill(&leader).await;
    let term = leader.leadership().borrow().term;
    let writer = leader.clone();
    let written = crate::runtime::task::spawn(async move { writer.apply(batch("b", "1")).await });
    // Each of these reads sends ReadIndex to the leader.
    while read(&follower, "b", Consistency::Linearizable)
        .await
        .is_none()
    {}
    assert_eq!(follower.leadership().borrow().term, term);
    assert_eq!(read(&leader, "b", Consistency::Serializable).await, None);
    engine.stall(false);
    written.await.unwrap().unwrap();
    let seen = read(&leader, "b", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "1");
}

/// If the stall lasts, another member becomes leader.
#[tokio::test(flavor = "multi_thread")]
async fn long_write_stall_transfers_leadership() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    let engine = fill(&leader).await;
    let writer = leader.clone();
    let written = crate::runtime::task::spawn(async move { writer.apply(batch("b", "1")).await });
    let mut leadership = leader.leadership();
    let other = leadership.wait_for(|now| now.leader.is_some_and(|leader| leader != id));
    let new_leader = tokio::time::timeout(WAIT_MAX, other).await.unwrap();
    let new_leader = trio.get(new_leader.unwrap().leader.unwrap());
    let seen = read(&new_leader, "b", Consistency::Linearizable).await;
    assert_eq!(seen.unwrap(), "1");
    engine.stall(false);
    written.await.unwrap().unwrap();
}

/// Closing a member applies the entries that were queued during a write stall.
#[tokio::test]
async fn close_applies_committed_entries() {
    let root = tempfile::tempdir().unwrap();
    let raft = alone(root.path());
    let engine = fill(&raft).await;
    let writing = raft.apply(batch("b", "1"));
    let room = async { engine.stall(false) };
    // The futures must be polled in this order.
    let (written, closed, ()) = tokio::join!(writing, raft.close(), room);
    assert_eq!((written, closed), (Ok(()), Ok(())));
}

/// Without a quorum, requests fail instead of hanging, and no write is acknowledged.
#[tokio::test(flavor = "multi_thread")]
async fn requests_fail_without_quorum() {
    let root = tempfile::tempdir().unwrap();
    let trio = Trio::new(root.path().to_owned());
    let (id, leader) = trio.leader().await;
    leader.apply(batch("a", "1")).await.unwrap();
    for other in (1..=3).filter(|other| *other != id) {
        trio.stop(other).await;
    }
    let written = tokio::time::timeout(WAIT_MAX, leader.apply(batch("a", "2")));
    assert_eq!(written.await.unwrap(), Err(ApplyError::Unknown));
    let refused = leader.apply(batch("a", "3"));
    let view = leader.view(Consistency::Linearizable);
    let (refused, view) = tokio::join!(refused, view);
    assert_eq!(refused, Err(ApplyError::NoLeader));
    assert!(matches!(view, Err(StoreError::Unavailable(_))));
    assert_eq!(
        read(&leader, "a", Consistency::Serializable).await.unwrap(),
        "1"
    );
    trio.open(id % 3 + 1);
    let (_, leader) = trio.leader().await;
    leader.apply(batch("a", "4")).await.unwrap();
    assert_eq!(
        read(&leader, "a", Consistency::Linearizable).await.unwrap(),
        "4"
    );
}
