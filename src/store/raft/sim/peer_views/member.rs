//! A member whose handle and state are real, and whose driver, disk and links are simulated.
//!
//! The cluster has one log, to which a proposal is committed at once. Each member learns of commits
//! and applies them at its own pace. Its state holds nothing but the applied index.

use crate::stats::Histogram;
use crate::store::local::{BlockCache, Local, LocalView, POINT_KEY};
use crate::store::raft::running::driver::{DriverHandle, DriverRequest};
use crate::store::raft::running::wal::encode_point;
use crate::store::raft::{
    AtIndex, FIRST, Members, NullTransport, Point, Raft, RemoteStore, decode,
};
use crate::store::{
    ApplyError, Batch, Consistency, Direction, Leadership, Op, Page, PageLimit, Progress,
    RemoteView, Replica, StoreError,
};
use crate::support::random::Random;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::sleep;

/// Times in milliseconds, each with the weight by which it is chosen.
pub type Times = [(u64, u64)];

/// The longest times exceed the timeouts of reads and proposals.
const DISK_TIMES: &Times = &[(1, 250), (40, 30), (400, 12), (1500, 4), (7000, 1)];
const COMMIT_DELAYS: &Times = &[(1, 250), (30, 30), (500, 6), (3000, 1)];
const REQUEST_DELAYS: &Times = &[(0, 3), (2, 1)];
/// The time that a message takes to a peer, or back.
const LINK_DELAYS: &Times = &[(1, 40), (5, 20), (30, 20), (200, 4), (2500, 1)];
/// How long a member keeps its choice of a peer, or of none.
const CHOICE_TIMES: &Times = &[(5, 2), (100, 3), (1000, 2)];

/// What all members share.
pub struct Cluster {
    pub random: Mutex<Random>,
    /// The key of each committed write, in the order of the log.
    log: Mutex<Vec<Bytes>>,
    /// Notified when the log grows, and when a member learns of that.
    changed: Notify,
}

impl Cluster {
    pub fn new(seed: u64) -> Self {
        Self {
            random: Mutex::new(Random::new(seed)),
            log: Mutex::default(),
            changed: Notify::new(),
        }
    }

    pub fn one_in(&self, times: u64) -> bool {
        self.random.lock().one_in(times)
    }

    /// Sleeps for one of `times`.
    pub async fn pause(&self, times: &Times) {
        let weights: Vec<u64> = times.iter().map(|(_, weight)| *weight).collect();
        let choice = self.random.lock().weighted(&weights);
        sleep(Duration::from_millis(times[choice].0)).await;
    }

    /// Returns the index of the entry that has written `key`.
    pub fn index_of(&self, key: &Bytes) -> u64 {
        let position = self.log.lock().iter().rposition(|written| written == key);
        FIRST + 1 + position.expect("an acknowledged write is in the log") as u64
    }

    fn committed(&self) -> u64 {
        FIRST + self.log.lock().len() as u64
    }

    fn commit(&self, batch: &Batch) {
        let [Op::Set(key, _)] = &batch.ops[..] else {
            unreachable!("the clients write one key at a time");
        };
        self.log.lock().push(key.clone());
        self.changed.notify_waiters();
    }

    async fn wait_until(&self, condition: impl Fn() -> bool) {
        while !condition() {
            self.changed.notified().await;
        }
    }
}

pub struct Member {
    pub raft: Raft,
    cluster: Arc<Cluster>,
    leadership: watch::Sender<Leadership>,
    /// The requests that have no response yet, each with the index that must be applied first.
    waiting: Mutex<Vec<(u64, DriverRequest)>>,
}

impl Member {
    /// Also returns the queue for [`take_requests`](Self::take_requests).
    pub fn open(
        id: u64,
        path: &Path,
        members: Members,
        cluster: Arc<Cluster>,
    ) -> (Self, mpsc::Receiver<DriverRequest>) {
        let (driver, requests, leadership) = DriverHandle::without_driver(members);
        let raft = Raft {
            id,
            path: path.into(),
            local: Local::open_replica(path, BlockCache::default()).unwrap(),
            transport: Weak::<NullTransport>::new(),
            driver,
            empty_log_start: None,
            write_times: Arc::new(Histogram::of_times(Duration::from_millis(1), 1)),
            replica: Replica::Current,
            election_timeout: Duration::from_secs(1),
        };
        let member = Self {
            raft,
            cluster,
            leadership,
            waiting: Mutex::default(),
        };

        member.learn_of_commit(FIRST);
        member.apply(FIRST);
        (member, requests)
    }

    /// Commits proposals, and gives each linearizable read the cluster's commit index.
    pub async fn take_requests(&self, mut requests: mpsc::Receiver<DriverRequest>) {
        while let Some(request) = requests.recv().await {
            self.cluster.pause(REQUEST_DELAYS).await;
            if let DriverRequest::Apply(batch, _) = &request {
                self.cluster.commit(batch);
            }

            let index = self.cluster.committed();
            self.waiting.lock().push((index, request));
            self.respond();
        }
    }

    /// Follows the cluster's commit index, with a delay that leaves the member behind at times.
    pub async fn follow_commits(&self) {
        loop {
            let is_behind = || self.raft.progress().committed < self.cluster.committed();
            self.cluster.wait_until(is_behind).await;

            let index = self.cluster.committed();
            self.cluster.pause(COMMIT_DELAYS).await;
            self.learn_of_commit(index);
        }
    }

    /// Writes the committed entries to a disk that stalls at times, and then applies them.
    pub async fn run_disk(&self) {
        let writer = &self.raft.driver.status.writer;
        loop {
            let has_work = || self.raft.progress().applied < self.raft.progress().committed;
            self.cluster.wait_until(has_work).await;

            let index = self.raft.progress().committed;
            writer.set_busy(true);
            self.cluster.pause(DISK_TIMES).await;
            writer.set_busy(false);
            self.apply(index);
        }
    }

    /// Starts, replaces and ends the use of a peer. The order of views must not depend on a good
    /// choice, so the peer may be behind, and the own disk may be well or may still stall.
    pub async fn choose_peers(&self, members: &[Member]) {
        let others = members.iter().filter(|other| other.raft.id != self.raft.id);
        let others: Vec<&Member> = others.collect();
        loop {
            let is_leader = self.cluster.one_in(5);
            self.leadership
                .send_modify(|leadership| leadership.is_leader = is_leader);

            let peer = self.cluster.random.lock().pick(&others);
            let link = Link {
                peer: peer.raft.clone(),
                cluster: self.cluster.clone(),
            };
            let _in_use = if self.cluster.one_in(3) {
                None
            } else {
                Some(self.raft.use_remote(Arc::new(link)))
            };
            self.cluster.pause(CHOICE_TIMES).await;
        }
    }

    fn learn_of_commit(&self, committed: u64) {
        self.publish(Progress {
            committed,
            ..self.raft.progress()
        });
        self.cluster.changed.notify_waiters();
    }

    fn apply(&self, index: u64) {
        let point = Point {
            index,
            ..Point::default()
        };
        let changes = [(POINT_KEY.into(), Some(encode_point(&point).into()))];
        let engine = self.raft.local.shared().engine().unwrap();
        engine.apply(changes.into(), || {}).unwrap();

        self.publish(Progress {
            applied: index,
            ..self.raft.progress()
        });
        self.respond();
    }

    fn publish(&self, progress: Progress) {
        self.raft.driver.status.progress.store(Arc::new(progress));
        self.raft.remote().progressed.notify_waiters();
    }

    fn respond(&self) {
        let applied = self.raft.progress().applied;
        let mut waiting = self.waiting.lock();
        let due = waiting.partition_point(|(index, _)| *index <= applied);
        for (_, request) in waiting.drain(..due) {
            // The caller may have given up.
            match request {
                DriverRequest::Apply(_, reply) => {
                    let _ = reply.send(Ok(()));
                }
                DriverRequest::Read(reply) => {
                    let _ = reply.send(());
                }
                _ => unreachable!("the clients only read and write"),
            }
        }
    }
}

/// The connection to a peer, which delays and loses messages.
struct Link {
    peer: Raft,
    cluster: Arc<Cluster>,
}

impl Link {
    /// Carries a request or a response. Returns `None` if it is lost.
    async fn carry(&self) -> Option<()> {
        self.cluster.pause(LINK_DELAYS).await;
        if self.cluster.one_in(20) {
            return None;
        }
        Some(())
    }

    async fn propose(&self, batch: Bytes) -> Option<AtIndex<Result<(), ApplyError>>> {
        self.carry().await?;
        let batch = decode(batch, self.peer.limits().batch_bytes).unwrap();
        let result = self.peer.apply(batch).await;
        let index = self.peer.progress().applied;
        self.carry().await?;
        Some((result, index))
    }
}

impl RemoteStore for Link {
    fn view(
        &self,
        consistency: Consistency,
        index: u64,
    ) -> BoxFuture<'_, Option<AtIndex<Arc<dyn RemoteView>>>> {
        Box::pin(async move {
            self.carry().await?;
            let (view, index) = self.peer.view_for_peer(consistency, index).await.ok()?;
            self.carry().await?;
            Some((Arc::new(PeerView(view)) as Arc<dyn RemoteView>, index))
        })
    }

    fn apply(&self, batch: Bytes) -> BoxFuture<'_, AtIndex<Result<(), ApplyError>>> {
        Box::pin(async move {
            let response = self.propose(batch).await;
            response.unwrap_or((Err(ApplyError::Unknown), 0))
        })
    }
}

struct PeerView(LocalView);

impl RemoteView for PeerView {
    fn get_many(&self, keys: Vec<Bytes>) -> BoxFuture<'_, Result<Vec<Option<Bytes>>, StoreError>> {
        Box::pin(async move { keys.iter().map(|key| self.0.get(key)).collect() })
    }

    fn scan(
        &self,
        _: &[u8],
        _: &[u8],
        _: PageLimit,
        _: Direction,
    ) -> BoxFuture<'_, Result<Page, StoreError>> {
        unreachable!("the clients only read the applied index")
    }
}
