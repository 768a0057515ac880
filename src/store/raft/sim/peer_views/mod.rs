//! Runs `remote.rs` on three members with Tokio's paused clock, and checks the order of views.
//!
//! Clients read and write on every member, while disks stall and recover, and while peers are slow,
//! behind, failing or replaced. A view must include:
//!
//! - every view and every acknowledged write that its member completed before the view began;
//! - if it is linearizable, also those of the other members.
//!
//! Only serializable views of [`Replica::Own`] and [`Replica::Available`] may be older. In return,
//! they never fail.

mod member;

use crate::store::local::{LocalView, POINT_KEY};
use crate::store::raft::running::wal::decode_point;
use crate::store::raft::{self, Members, Raft};
use crate::store::{Batch, BatchId, Consistency, Op, Replica};
use crate::support::seed::{is_replay, seeds};
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::select_all;
use member::{Cluster, Member, Times};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

const SEEDS: u64 = 30;
const RUN_TIME: Duration = Duration::from_secs(30);
const MEMBERS: u64 = 3;
const CLIENTS_PER_MEMBER: usize = 3;
const CLIENT_PAUSES: &Times = &[(0, 3), (10, 2), (300, 2)];

const CONSISTENCIES: [Consistency; 2] = [Consistency::Serializable, Consistency::Linearizable];
const REPLICAS: [Replica; 6] = [
    Replica::Current,
    Replica::Current,
    Replica::Near,
    Replica::Lasting,
    Replica::Available,
    Replica::Own,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outcome {
    OwnView,
    PeerView,
    NoView,
    Written,
    /// The write was acknowledged before the client's member had applied it.
    WrittenOnPeer,
    NotAcknowledged,
}

/// A completed request.
#[derive(Debug, PartialEq, Eq)]
struct Event {
    time: Duration,
    member: u64,
    outcome: Outcome,
    /// The log index of the view or of the write, or 0 if the request has failed.
    index: u64,
}

/// The clients of all members, and what they have seen.
struct Clients {
    cluster: Arc<Cluster>,
    started: Instant,
    events: RefCell<Vec<Event>>,
    /// The highest index in the events of each member.
    highest: RefCell<BTreeMap<u64, u64>>,
}

impl Clients {
    /// Runs one client.
    async fn run(&self, raft: &Raft) {
        loop {
            self.cluster.pause(CLIENT_PAUSES).await;
            let (outcome, index) = if self.cluster.one_in(3) {
                self.write(raft).await
            } else {
                self.read(raft).await
            };
            self.record(Event {
                time: self.started.elapsed(),
                member: raft.id,
                outcome,
                index,
            });
        }
    }

    fn record(&self, event: Event) {
        if is_replay() {
            println!("{event:?}");
        }

        let mut highest = self.highest.borrow_mut();
        let highest = highest.entry(event.member).or_default();
        *highest = event.index.max(*highest);
        self.events.borrow_mut().push(event);
    }

    async fn write(&self, raft: &Raft) -> (Outcome, u64) {
        let key = Bytes::from(format!("key{}", self.cluster.random.lock().next()));
        let batch = Batch {
            id: BatchId::NOBODY,
            guard: None,
            ops: vec![Op::Set(key.clone(), Bytes::new())],
        };
        if raft.any_apply(batch).await.is_err() {
            return (Outcome::NotAcknowledged, 0);
        }

        let index = self.cluster.index_of(&key);
        if index > raft.progress().applied {
            return (Outcome::WrittenOnPeer, index);
        }
        (Outcome::Written, index)
    }

    async fn read(&self, raft: &Raft) -> (Outcome, u64) {
        let replica = self.cluster.random.lock().pick(&REPLICAS);
        let consistency = self.cluster.random.lock().pick(&CONSISTENCIES);
        let may_be_old = consistency == Consistency::Serializable
            && matches!(replica, Replica::Own | Replica::Available);
        let required = self.required_index(raft.id, consistency);

        let Ok(view) = raft.reading(replica).any_view(consistency).await else {
            assert!(!may_be_old, "a view of {replica:?} has failed");
            return (Outcome::NoView, 0);
        };

        let (outcome, index) = inspect(&view).await;
        assert!(
            may_be_old || index >= required,
            "member {} went back from index {required} to {index}: {consistency:?}, {replica:?}, \
             {outcome:?}",
            raft.id
        );
        (outcome, index)
    }

    /// Returns the index that a view must include if it begins now.
    fn required_index(&self, member: u64, consistency: Consistency) -> u64 {
        let highest = self.highest.borrow();
        let required = match consistency {
            Consistency::Serializable => highest.get(&member),
            Consistency::Linearizable => highest.values().max(),
        };
        required.copied().unwrap_or_default()
    }
}

/// Returns whose state a view shows, and the applied index in that state.
async fn inspect(view: &LocalView) -> (Outcome, u64) {
    let (outcome, record) = match view.remote() {
        Some(remote) => {
            let mut records = remote.get_many(vec![POINT_KEY.into()]).await.unwrap();
            (Outcome::PeerView, records.remove(0))
        }
        None => (Outcome::OwnView, view.get(POINT_KEY).unwrap()),
    };
    (outcome, decode_point(&record.unwrap()).unwrap().index)
}

async fn run(seed: u64) -> Vec<Event> {
    println!("KVTOOL_TEST_SEED={seed}");
    let root = tempfile::tempdir().unwrap();
    let cluster = Arc::new(Cluster::new(seed));
    let initial_member = |id| raft::Member {
        id,
        ..raft::Member::default()
    };
    let initial_members: Vec<raft::Member> = (1..=MEMBERS).map(initial_member).collect();
    let open = |id: u64| {
        let path = root.path().join(id.to_string());
        Member::open(
            id,
            &path,
            Members::initial(1, &initial_members),
            cluster.clone(),
        )
    };
    let (members, queues): (Vec<_>, Vec<_>) = (1..=MEMBERS).map(open).unzip();
    let clients = Clients {
        cluster: cluster.clone(),
        started: Instant::now(),
        events: RefCell::default(),
        highest: RefCell::default(),
    };

    let mut loops = Vec::new();
    for (member, requests) in members.iter().zip(queues) {
        loops.push(member.take_requests(requests).boxed_local());
        loops.push(member.follow_commits().boxed_local());
        loops.push(member.run_disk().boxed_local());
        loops.push(member.choose_peers(&members).boxed_local());
        for _ in 0..CLIENTS_PER_MEMBER {
            loops.push(clients.run(&member.raft).boxed_local());
        }
    }

    // Tokio's watch channels wake their receivers in a random order. One task therefore polls all
    // the loops in a fixed order, so that the seed alone determines the run.
    let has_ended = timeout(RUN_TIME, select_all(loops)).await.is_ok();
    assert!(!has_ended, "the loops run until the time is up");
    clients.events.take()
}

#[tokio::test(start_paused = true)]
async fn views_never_go_back_and_include_acknowledged_writes() {
    let seeds = seeds(SEEDS);
    let mut outcomes = Vec::new();
    for seed in seeds.clone() {
        outcomes.extend(run(seed).await.iter().map(|event| event.outcome));
    }

    let has_enough_runs = seeds.end - seeds.start >= SEEDS;
    for expected in [
        Outcome::OwnView,
        Outcome::PeerView,
        Outcome::NoView,
        Outcome::Written,
        Outcome::WrittenOnPeer,
        Outcome::NotAcknowledged,
    ] {
        let count = outcomes.iter().filter(|found| **found == expected).count();
        println!("{expected:?}: {count}");
        assert!(count > 0 || !has_enough_runs, "no run has had {expected:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn seed_determines_the_run() {
    assert_eq!(run(1).await, run(1).await);
}
