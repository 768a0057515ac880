//! Renews leases in memory, without the sequencer, so that keep-alives do not wait for a commit.
//!
//! Only one server, the *primary*, may do so (see `lease::primary`). The keep-alives that arrive
//! together form a *round* and share one linearizable view. It shows that this server is still the
//! primary, and what the callers are permitted. A keep-alive that cannot be served this way is
//! submitted as an ordinary write.

use super::authorize;
use super::duplicates::RequestId;
use super::queue::{Handle, QueueSlots, Taken};
use super::request::{Call, Request, Response};
use crate::error::Result;
use crate::mvcc::auth::Caller;
use crate::mvcc::keyspace::background::Job;
use crate::mvcc::keyspace::lookup;
use crate::mvcc::lease;
use crate::mvcc::overlay::Overlay;
use crate::mvcc::overlay::base::Base;
use crate::mvcc::publish::Publisher;
use crate::mvcc::stats::Stats;
use crate::pb::etcdserverpb::{LeaseKeepAliveRequest, LeaseKeepAliveResponse};
use crate::store::Consistency;
use foldhash::HashSet;
use futures_util::FutureExt;
use std::sync::Arc;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::task::coop::unconstrained;

/// Maximum number of keep-alives that share a view, and that are queued for the next one.
const ROUND_MAX: usize = 4096;
/// Maximum number of this server's keep-alives that wait for the leader or for a commit. Further
/// ones wait for a permit, so that the queues keep room for other writes.
const SUBMITTED_MAX: usize = 2048;

/// A queued keep-alive. If it is dropped, the caller writes the renewal.
pub(crate) struct Queued {
    caller: Caller,
    lease: i64,
    /// Receives the TTL.
    reply: oneshot::Sender<i64>,
}

/// The sending end of the queue of keep-alives. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Renewer {
    queue: mpsc::Sender<Queued>,
    submitted: Arc<Semaphore>,
    publisher: Arc<Publisher>,
}

impl Renewer {
    /// Creates a queue. Returns its handle and the receiver to pass to [`run`].
    pub(crate) fn open(publisher: Arc<Publisher>) -> (Self, mpsc::Receiver<Queued>) {
        let (queue, receiver) = mpsc::channel(ROUND_MAX);
        let renewer = Self {
            queue,
            submitted: Arc::new(Semaphore::new(SUBMITTED_MAX)),
            publisher,
        };
        (renewer, receiver)
    }

    /// Renews a lease in memory. Returns `None` if the keep-alive must be submitted instead, which
    /// also reports any error.
    pub(crate) async fn renew(&self, caller: &Caller, id: i64) -> Option<LeaseKeepAliveResponse> {
        if !self.publisher.renewals.contains(id) {
            return None;
        }

        let (reply, ttl) = oneshot::channel();
        let queued = Queued {
            caller: caller.clone(),
            lease: id,
            reply,
        };
        // One task polls thousands of these. Once tokio's cooperative budget is spent, it would
        // poll all the others in vain.
        unconstrained(self.queue.send(queued)).await.ok()?;
        Some(LeaseKeepAliveResponse {
            id,
            ttl: unconstrained(ttl).await.ok()?,
            header: None,
        })
    }

    /// Starts `submission` once fewer than [`SUBMITTED_MAX`] others are running.
    pub(crate) async fn in_turn<F: Future>(&self, submission: impl FnOnce() -> F) -> F::Output {
        let _permit = self.submitted.acquire().await;
        Box::pin(submission()).await
    }

    /// Like [`Handle::accept_forwarded`], but renews a lease in memory if possible.
    pub(crate) fn accept_forwarded(
        &self,
        queue: &Handle,
        call: Call,
        request_id: Option<RequestId>,
        slots: &QueueSlots,
    ) -> Taken {
        let id = match call.request {
            Request::LeaseKeepAlive(renewal) if self.publisher.renewals.contains(renewal.id) => {
                renewal.id
            }
            _ => return queue.accept_forwarded(call, request_id, slots),
        };

        let renewer = self.clone();
        let queue = queue.clone();
        let slots = slots.clone();
        let response = async move {
            if let Some(renewed) = renewer.renew(&call.caller, id).await {
                return Some(Ok(Response::LeaseKeepAlive(renewed)));
            }
            match queue.accept_forwarded(call, None, &slots) {
                Taken::Queued(queued) => queued.await,
                Taken::Later(later) => later.await,
            }
        };
        Taken::Later(response.boxed())
    }
}

/// Responds to queued keep-alives until all handles are dropped.
pub(crate) async fn run(
    job: Job,
    publisher: Arc<Publisher>,
    stats: Arc<Stats>,
    mut queue: mpsc::Receiver<Queued>,
) {
    loop {
        let mut round = Vec::new();
        if queue.recv_many(&mut round, ROUND_MAX).await == 0 {
            return;
        }

        let leadership = *job.leadership.borrow();
        // A leader whose heartbeat is late goes on, because the view shows whether it was replaced.
        let has_other_leader = !leadership.is_leader && leadership.leader.is_some();
        if !has_other_leader && let Err(error) = renew_all(&job, &publisher, &stats, round).await {
            tracing::debug!(%error, "could not renew leases in memory");
        }
    }
}

/// Renews the leases of `round` against one view. A keep-alive that is not permitted or cannot be
/// renewed in memory is dropped, so that its caller submits it as a write.
async fn renew_all(
    job: &Job,
    publisher: &Arc<Publisher>,
    stats: &Stats,
    round: Vec<Queued>,
) -> Result<()> {
    let (view, state) =
        lookup::open_view(&job.store, &job.layout, Consistency::Linearizable).await?;
    let base = Base::from_view(view, publisher.clone(), job.layout.clone(), state);
    let mut overlay = Overlay::new(base, state);

    let leases = round.iter().map(|queued| queued.lease);
    overlay.prefetch(Vec::new(), leases.collect()).await?;
    if state.auth.enabled {
        let leases = Vec::from_iter(round.iter().map(|queued| (queued.lease, &queued.caller)));
        overlay
            .prefetch_attached(&leases, &HashSet::default())
            .await?;
    }

    for queued in round {
        let request = Request::LeaseKeepAlive(LeaseKeepAliveRequest { id: queued.lease });
        let permitted = authorize::check(&mut overlay, &queued.caller, &request).await;
        if permitted.is_ok()
            && let Some(ttl) = lease::primary::renew(&mut overlay, queued.lease).await?
        {
            stats.renewed.add(1);
            // The client may have cancelled the request.
            let _ = queued.reply.send(ttl);
        }
    }
    Ok(())
}
