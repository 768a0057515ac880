//! Forwards writes to the leader, so that one sequencer batches the writes of all servers.
//!
//! The leader commits a forwarded request as if it came from its own client. Forwarding is only an
//! optimization: if the leader is unknown, unreachable or refuses, a server commits its writes
//! itself, and the guard on the state record keeps that correct.

use crate::error::Result;
use crate::mvcc::cluster::registry;
use crate::mvcc::keyspace::background::{Job, follow_record};
use crate::mvcc::keyspace::{Layout, PeerRecord, State};
use crate::mvcc::lease::{LEADER_CHANGE_GRACE, LOST_LEADER_GRACE};
use crate::mvcc::publish::Publisher;
use crate::mvcc::publish::tailer::Tailer;
use crate::mvcc::stats::Stats;
use crate::mvcc::tenant::wanted;
use crate::mvcc::write::duplicates::RequestId;
pub use crate::mvcc::write::request::{Call, Request, Response};
use crate::store::{Consistency, Leadership};
use futures_util::future::{BoxFuture, ready};
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

/// Pause before reconnecting to a leader that was unreachable or stopped accepting requests.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Longest pause between repeated connection attempts.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(8);

/// How long another server with this server's name may be leader before a warning is logged. A
/// killed earlier process of this server appears to be the leader for less time than this.
const DUPLICATE_NAME_TIMEOUT: Duration = Duration::from_secs(30);

/// For how many election timeouts after an election writes wait for the link to the new leader.
const LINK_WAIT_TIMEOUTS: u32 = 2;

/// Why there is no link to the leader.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum NoLink {
    #[error("the leader has not registered its address")]
    NotRegistered,
    #[error("{0}")]
    Failed(String),
}

/// The outcome of a forwarded request.
#[derive(Debug)]
pub enum ForwardOutcome {
    /// The request was not queued and never will be.
    Refused,
    /// No response will arrive. The request may or may not be applied.
    Lost,
    /// The leader's response, and a durable state that is at least as new.
    Answered(Result<Response>, State),
}

impl Stats {
    /// Counts the outcome of a forwarded request.
    pub fn count_handover(&self, outcome: &ForwardOutcome) {
        match outcome {
            ForwardOutcome::Answered(..) => self.forwarded.add(1),
            ForwardOutcome::Refused => self.forwards_refused.add(1),
            ForwardOutcome::Lost => self.forwards_lost.add(1),
        }
    }
}

/// Maximum number of forwarded requests that one server may have in flight.
pub const MAX_IN_FLIGHT: usize = 5000;

/// A connection to the leader.
pub trait Link: Send + Sync {
    /// Forwards a request without waiting; up to [`MAX_IN_FLIGHT`] may be in flight. The receiver
    /// yields the outcome, or is closed if the request is lost. The leader executes only one of the
    /// requests that have the same `id`.
    fn call(&self, call: Call, id: Option<RequestId>) -> oneshot::Receiver<ForwardOutcome>;

    /// Completes when the link accepts no more requests.
    fn closed(&self) -> BoxFuture<'_, ()>;
}

/// The current link to the leader, or `None` while this server commits its own writes.
pub type Current = watch::Receiver<Option<Arc<dyn Link>>>;

/// Opens connections to other servers.
pub trait Peers: fmt::Debug + Send + Sync {
    /// Connects to the leader. The link must pass each relayed batch to `tailer` before any
    /// response that depends on it, and must notify `tailer` when the relay ends.
    ///
    /// # Errors
    ///
    /// Returns a description of why the connection failed.
    fn connect(
        &self,
        peer: PeerRecord,
        tailer: Arc<Tailer>,
    ) -> BoxFuture<'_, Result<Arc<dyn Link>, String>>;
}

/// Tracks the newest state that this server has received with a response from the leader, or has
/// shown to a client.
///
/// The response to a forwarded put at revision 10 can arrive while this server has published only
/// revision 9. The client's next read must not miss its own write, so it waits for this state.
pub struct NewestSeen {
    newest: Mutex<State>,
    /// The sequence number of `newest`, for lock-free comparisons.
    sequence: AtomicU64,
}

impl NewestSeen {
    /// Starts from a known state.
    pub fn new(state: State) -> Self {
        Self {
            newest: Mutex::new(state),
            sequence: AtomicU64::new(state.batch.sequence),
        }
    }

    /// Records `state`, unless a newer one is already recorded.
    pub fn note(&self, state: State) {
        // Many responses carry the same state, so check before locking.
        if state.batch.sequence <= self.sequence.load(Ordering::Acquire) {
            return;
        }
        let mut newest = self.newest.lock();
        if state.batch.sequence > newest.batch.sequence {
            *newest = state;
            self.sequence.store(state.batch.sequence, Ordering::Release);
        }
    }

    /// Replaces `missed`, a state that never reached this server, with `known`. Does nothing if a
    /// newer state has been recorded.
    pub fn forget(&self, missed: &State, known: State) {
        let mut newest = self.newest.lock();
        if *newest == *missed {
            *newest = known;
            self.sequence.store(known.batch.sequence, Ordering::Release);
        }
    }

    /// Returns the newer of the recorded state and `known`.
    pub fn state(&self, known: State) -> State {
        if self.sequence.load(Ordering::Acquire) > known.batch.sequence {
            *self.newest.lock()
        } else {
            known
        }
    }
}

/// Makes a Raft member's writes wait from an election until it has tried to connect to the winner.
///
/// If the member committed them itself, they would conflict with the new leader's. Each conflict costs
/// several round trips, so between distant members that takes much longer than connecting does.
struct LinkWait<'a> {
    /// Until when writes wait, or `None` if they do not.
    deadline: &'a watch::Sender<Option<Instant>>,
    /// The term at the last update. A different one means that there has been an election.
    term: u64,
}

impl LinkWait<'_> {
    /// Starts the wait if a new term has begun, and ends it if this member is the leader.
    fn follow_leadership(&mut self, job: &Job) {
        let Some(raft) = job.store.member() else {
            return;
        };

        let leadership = *job.leadership.borrow();
        if leadership.is_leader {
            self.end();
        } else if leadership.term != self.term {
            let limit = LINK_WAIT_TIMEOUTS * raft.election_timeout();
            self.deadline.send_replace(Some(Instant::now() + limit));
        }
        self.term = leadership.term;
    }

    fn end(&self) {
        self.deadline.send_replace(None);
    }
}

/// Maintains a link to the leader whenever the leader is another server. `member_id` identifies
/// this server.
pub async fn connect_forever(
    mut job: Job,
    member_id: u64,
    peers: Arc<dyn Peers>,
    tailer: Arc<Tailer>,
    links: watch::Sender<Option<Arc<dyn Link>>>,
) {
    let mut pause = RETRY_PAUSE;
    let mut logged_reason = None;
    // The leader to which this server last had a link.
    let mut linked_to: Option<u64> = None;
    let mut activity = tailer.publisher.activity(&job);
    let mut link_wait = LinkWait {
        deadline: &tailer.publisher.link_deadline,
        term: job.leadership.borrow().term,
    };
    loop {
        let leadership = *job.leadership.borrow_and_update();
        link_wait.follow_leadership(&job);

        let is_follower = !leadership.is_leader && leadership.is_heard;
        let other_leader = leadership
            .leader
            .filter(|leader| is_follower && *leader != member_id);
        let Some(leader) = other_leader else {
            match wait_for_change(&mut job, leadership, member_id).await {
                Ok(()) => continue,
                Err(_) => return,
            }
        };

        match connect(&job, leader, &*peers, &tailer).await {
            Ok(link) => {
                tracing::debug!(leader, "forwarding writes to the leader");
                pause = RETRY_PAUSE;
                logged_reason = None;
                linked_to = Some(leader);

                let end = use_link(&mut job, &link, &links, &mut link_wait, &tailer).await;
                if end == LinkEnd::LeadershipChanged {
                    continue;
                }
            }
            Err(reason) => {
                link_wait.end();
                // It is normal that the leader has not opened a tenant, so that is not logged.
                let is_unopened_tenant = job.runs_everywhere && reason == NoLink::NotRegistered;

                // If this server was forwarding to another leader, ask the new one to open the
                // instance, once. If the same leader has closed the tenant, forget the link, so
                // that a later leader is not asked to open it.
                let is_new_leader = linked_to.is_some_and(|linked| linked != leader);
                if is_new_leader || is_unopened_tenant {
                    linked_to = None;
                }
                if is_new_leader {
                    tailer.publisher.leader_wanted.notify_one();
                }

                if !is_unopened_tenant && logged_reason.as_ref() != Some(&reason) {
                    tracing::info!(
                        leader,
                        reason = reason.to_string(),
                        "cannot forward writes to the leader"
                    );
                    logged_reason = Some(reason);
                }
                pause = RETRY_PAUSE_MAX.min(2 * pause);
            }
        }

        let retry = async {
            tokio::time::sleep(pause).await;
            activity.wait().await;
        };
        tokio::select! {
            changed = job.leadership.changed() => match changed {
                Ok(()) => pause = RETRY_PAUSE,
                Err(_) => return,
            },
            () = retry => {}
            () = tailer.publisher.leader_registered.notified() => pause = RETRY_PAUSE / 2,
        }
    }
}

/// Waits until the leadership is no longer `known`. Fails if it will never change again.
async fn wait_for_change(
    job: &mut Job,
    known: Leadership,
    member_id: u64,
) -> Result<(), watch::error::RecvError> {
    let changed = job.leadership.changed();
    let has_leader_same_name = known.leader == Some(member_id) && !known.is_leader;
    if has_leader_same_name {
        return warn_of_duplicate_name(changed).await;
    }
    changed.await
}

/// Why a link is no longer used.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LinkEnd {
    LeadershipChanged,
    /// The link or the store has been closed.
    Closed,
}

/// Lets writes use `link` until it closes or the leadership changes.
async fn use_link(
    job: &mut Job,
    link: &Arc<dyn Link>,
    links: &watch::Sender<Option<Arc<dyn Link>>>,
    link_wait: &mut LinkWait<'_>,
    tailer: &Arc<Tailer>,
) -> LinkEnd {
    links.send_replace(Some(link.clone()));
    link_wait.end();

    let end = tokio::select! {
        biased;
        changed = job.leadership.changed() => match changed {
            Ok(()) => LinkEnd::LeadershipChanged,
            Err(_) => LinkEnd::Closed,
        },
        () = link.closed() => LinkEnd::Closed,
    };
    let grace = match end {
        LinkEnd::LeadershipChanged => LEADER_CHANGE_GRACE,
        LinkEnd::Closed => LOST_LEADER_GRACE,
    };

    // Suspend expiry first, because this server evaluates keep-alives itself from now on.
    tailer.publisher.lease_clock.suspend_expiry(grace);
    link_wait.follow_leadership(job);
    // Requests in flight keep the link alive until their responses arrive.
    links.send_replace(None);
    tailer.end_relay();
    end
}

/// Asks the leader to open the tenant `name` whenever this server has had to write a renewal, has
/// had a conflict or has lost the previous leader. `host_layout` is the layout of the server's own
/// instance.
pub(crate) async fn ask_for_leader_forever(
    mut job: Job,
    host_layout: Layout,
    name: String,
    publisher: Arc<Publisher>,
) {
    loop {
        publisher.leader_wanted.notified().await;
        let leadership = *job.leadership.borrow();
        if leadership.is_leader {
            continue;
        }
        let Some(leader) = leadership.leader else {
            continue;
        };

        if let Err(error) = wanted::ask(&job.store, &host_layout, &name).await {
            tracing::debug!(%error, "could not ask the leader to open the instance");
        }

        // Watch the leader's record in the tenant, which appears when the leader has opened it. The
        // leader may have many tenants to open, and polling for each would slow it down.
        let records = follow_record(job.store.clone(), job.layout.peer(leader));
        let registered = records.filter_map(ready).for_each(|_| {
            publisher.leader_registered.notify_one();
            ready(())
        });
        tokio::select! {
            _ = tokio::time::timeout(RETRY_PAUSE_MAX, registered) => {
                // Renewals that this server wrote itself in the meantime have signaled again. The
                // leader has been asked already, so discard that signal.
                publisher.leader_wanted.notified().now_or_never();
            }
            _ = job.leadership.wait_for(|current| current.leader != Some(leader)) => {}
        }
    }
}

/// Awaits `change`, and warns if a server with this server's name stays leader for too long.
async fn warn_of_duplicate_name<T>(change: impl Future<Output = T>) -> T {
    let mut change = pin!(change);
    if let Ok(change) = tokio::time::timeout(DUPLICATE_NAME_TIMEOUT, &mut change).await {
        return change;
    }
    tracing::warn!(
        "another server has the same name, so writes cannot be forwarded to it and will \
         conflict; start each server with a unique --name"
    );
    change.await
}

/// Reads the record of `leader` and connects to it.
async fn connect(
    job: &Job,
    leader: u64,
    peers: &dyn Peers,
    tailer: &Arc<Tailer>,
) -> Result<Arc<dyn Link>, NoLink> {
    // A Raft member almost always has the leader's record already. A linearizable read would have
    // to wait for the new leader's first commit, so it is made only if that record does not work.
    let mut failed_attempt = None;
    if job.store.member().is_some()
        && let Ok(record) = find_leader(job, leader, Consistency::Serializable).await
    {
        match peers.connect(record.clone(), tailer.clone()).await {
            Ok(link) => return Ok(link),
            Err(reason) => failed_attempt = Some((record.token, reason)),
        }
    }

    let record = find_leader(job, leader, Consistency::Linearizable).await?;
    // The same token means the same record, which need not be tried a second time.
    match failed_attempt {
        Some((token, reason)) if token == record.token => Err(NoLink::Failed(reason)),
        _ => peers
            .connect(record, tailer.clone())
            .await
            .map_err(NoLink::Failed),
    }
}

async fn find_leader(
    job: &Job,
    leader: u64,
    consistency: Consistency,
) -> Result<PeerRecord, NoLink> {
    let lookup = async {
        let view = job.store.view(consistency).await?;
        registry::find(&view, &job.layout, leader).await
    };
    let registered = lookup
        .await
        .map_err(|error| NoLink::Failed(error.to_string()))?;
    let mut record = registered.ok_or(NoLink::NotRegistered)?;

    // The Raft membership has the current peer URLs, which may differ from the leader's flags.
    if let Some(raft) = job.store.member()
        && let Some(member) = raft.members().borrow().members.get(&leader)
    {
        record.peer_urls.clone_from(&member.peer_urls);
    }
    Ok(record)
}
