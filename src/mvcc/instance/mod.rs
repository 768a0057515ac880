//! An instance: one etcd keyspace, with the operations that the API layer calls.
//!
//! This file has the handle, the views that reads use, the entry points for watches and forwarded
//! requests, and shutdown. `start` opens an instance, and the other files add its operations.
//!
//! A server knows two states. The *published* state is the one that its cache and watchers have
//! reached. The *newest seen* state can be ahead of that, for example when the leader has responded
//! to a forwarded write whose changes have not yet arrived here.

mod admission;
pub(crate) mod audit;
mod auth;
mod compression;
pub mod corruption_check;
mod cut_off;
mod kv;
mod leaderless;
mod lease;
mod login;
mod maintenance;
mod members;
mod observe;
pub(crate) mod open;
mod options;
pub(crate) mod standby;
mod start;

pub(crate) use members::SHARED_NAME;
pub use observe::Observation;
pub use options::{Advertised, Options};

use super::Resources;
use super::cluster::host::Host;
use super::cluster::registry::Registration;
use super::keyspace::background::with_shutdown_timeout;
use super::keyspace::lookup;
use super::maintenance::compaction::Deletion;
use super::maintenance::hash::HashCache;
use super::maintenance::leases;
use super::publish::Publisher;
use super::publish::relay::{Relay, Report};
use super::publish::tailer::Tailer;
use super::read::count_loader::CountLoader;
use super::read::read_index::ReadIndex;
use super::tenant::limits::TenantLimits;
use super::tenant::quota::Quota;
use super::tenant::rate_limit::Rates;
use super::write::forward;
use super::write::queue::{Handle, QueueSlots, Taken};
use super::write::renew::Renewer;
use super::write::request::Response;
use crate::advice::Explanation;
use crate::error::{Error, Result};
use crate::memory::Account;
use crate::mvcc::auth::{Caller, Credentials, Passwords, Tokens};
use crate::mvcc::keyspace::{Layout, State};
use crate::mvcc::stats::Stats;
use crate::mvcc::tenant::policy::Policy;
use crate::mvcc::watch::{self, Hub, WatchContext, WatchOutput, WatchPiece};
use crate::mvcc::write::duplicates::RequestId;
use crate::pb::etcdserverpb::*;
use crate::store::{Consistency, Leadership, Replica, Store, View};
use futures_util::future::ready;
use futures_util::{FutureExt, Stream, StreamExt};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Semaphore, broadcast, watch as state_watch};
use tokio::task::JoinHandle;

/// Bytes by which a watch response may exceed `--max-request-bytes` before it is fragmented.
const GRPC_OVERHEAD_BYTES: usize = 512 * 1024;

/// How long closing may take to write the deadlines of the leases in memory. On a slow disk, that
/// write waits for the batch before it.
const DEADLINES_TIMEOUT: Duration = Duration::from_secs(5);
/// How long closing waits for batches in flight. Their clients are gone by then, and a store
/// without a quorum can take much longer to report an unknown outcome.
const LAST_BATCH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a server waits for a leader when it opens an instance or has to catch up with a
/// forwarded write. About two of etcd's election timeouts.
const ELECTION_GRACE: Duration = Duration::from_secs(2);

/// A handle to one etcd keyspace in a store, bound to one caller. Clones are cheap and share the
/// keyspace.
///
/// The handle returned by [`Instance::open`] has full access. Use [`Instance::admit`] to get one
/// for a client.
#[derive(Clone)]
pub struct Instance {
    inner: Arc<Inner>,
    caller: Caller,
    /// Whether this handle's operations belong to a request that has already passed the rate limit.
    is_counted: bool,
    /// Whether the callers are operators, who have the server's permissions.
    is_for_operators: bool,
    /// The connection that the audit log names for this handle's requests.
    remote: Option<Arc<audit::Remote>>,
}

struct Inner {
    name: String,
    /// Whether the instance comes from [`Instance::open_leaderless`].
    is_leaderless: bool,
    /// Whether the store's own copy lags, and no newer data arrives from elsewhere.
    is_stuck: state_watch::Sender<bool>,
    /// Whether another running server has this one's name, and therefore its member ID.
    shares_name: AtomicBool,
    /// See [`Instance::obstacle`].
    obstacle: parking_lot::Mutex<Option<String>>,
    store: Store,
    layout: Layout,
    options: Options,
    policy: Policy,
    resources: Resources,
    cluster_id: u64,
    member_id: u64,
    leadership: state_watch::Receiver<Leadership>,
    registration: Registration,
    sequencer: Handle,
    renewer: Renewer,
    /// When another server last forwarded a request.
    forwarded_at: parking_lot::Mutex<Option<tokio::time::Instant>>,
    standby: Option<standby::Standby>,
    /// The connection to the cluster that `--follow` names.
    source: OnceLock<Arc<dyn standby::Source>>,
    quota: Option<Quota>,
    limits: state_watch::Receiver<TenantLimits>,
    rates: Rates,
    /// A separate rate limiter for new watchers. They wait instead of failing, so other requests
    /// could starve them.
    watch_rates: Rates,
    /// The remaining memory budget for watch streams and watchers, in bytes.
    watch_budget: Arc<Semaphore>,
    hub: Arc<Hub>,
    publisher: Arc<Publisher>,
    tailer: Option<Arc<Tailer>>,
    read_index: ReadIndex,
    relay: Relay,
    stats: Arc<Stats>,
    count_loader: Arc<CountLoader>,
    tokens: Tokens,
    passwords: Passwords,
    hashes: parking_lot::Mutex<HashCache>,
    /// This instance's snapshot permits. A snapshot also needs one of the server's.
    snapshots: Arc<Semaphore>,
    deletion: state_watch::Receiver<Deletion>,
    /// The error with which the instance has failed permanently, if it has.
    failed: state_watch::Sender<Option<Error>>,
    closing: state_watch::Sender<bool>,
    /// The background tasks. The first is the sequencer.
    tasks: parking_lot::Mutex<Vec<JoinHandle<()>>>,
}

impl Instance {
    /// Returns a response header at the current revision.
    pub fn header(&self) -> ResponseHeader {
        self.header_at(self.state().revision)
    }

    fn header_at(&self, revision: i64) -> ResponseHeader {
        ResponseHeader {
            cluster_id: self.inner.cluster_id,
            member_id: self.inner.member_id,
            revision,
            raft_term: self.inner.leadership.borrow().term,
        }
    }

    /// Fills in a header that so far has only its revision.
    fn complete(&self, header: &mut Option<ResponseHeader>) {
        let revision = header.as_ref().map_or(0, |header| header.revision);
        *header = Some(self.header_at(revision));
    }

    /// Waits until this server has seen the writes that it forwarded to the leader, and returns its
    /// state. Otherwise a client could put a key at revision 10, and then get a serializable read
    /// at revision 9 from the same server.
    ///
    /// A Raft member that has lost its quorum may never receive those writes. If there is no leader
    /// for too long, it forgets them and continues with the state it has.
    async fn catch_up(&self) -> Result<State> {
        if let Some(state) = self.known_state(Consistency::Serializable) {
            return Ok(state);
        }

        let Inner {
            store,
            publisher,
            sequencer,
            read_index,
            ..
        } = &*self.inner;
        if store.member().is_some() {
            let newest_seen = sequencer.newest_seen(publisher.state());
            let mut states = publisher.states();
            let mut leadership = self.leadership();
            let has_caught_up =
                |published: &State| published.batch.sequence >= newest_seen.batch.sequence;
            tokio::select! {
                biased;
                // Whichever comes first: the writes arrive, a leader is known and can be asked for
                // the newest state below, or the wait for a leader ends.
                Ok(published) = states.wait_for(has_caught_up) => return Ok(*published),
                Ok(_) = leadership.wait_for(Leadership::is_known) => {}
                () = tokio::time::sleep(ELECTION_GRACE) => {
                    let published = publisher.state();
                    sequencer.forget(&newest_seen, published);
                    return Ok(published);
                }
            }
        }

        read_index.newest().await
    }

    /// Returns the state that a read must see, if this server knows it without a round trip. It is
    /// never newer than the published state.
    fn known_state(&self, consistency: Consistency) -> Option<State> {
        let Inner {
            publisher,
            sequencer,
            read_index,
            ..
        } = &*self.inner;
        if consistency == Consistency::Linearizable {
            return read_index.known();
        }

        let published = publisher.state();
        let has_caught_up = sequencer.newest_seen(published) == published;
        has_caught_up.then_some(published)
    }

    async fn view(&self, consistency: Consistency) -> Result<(View, State)> {
        self.view_in(&self.inner.store, consistency).await
    }

    /// Opens a serializable view of `replica`, which may be older than the published state.
    async fn view_of(&self, replica: Replica) -> Result<(View, State)> {
        let store = self.inner.store.reading(replica);
        self.view_in(&store, Consistency::Serializable).await
    }

    /// Opens a view of `store`, and records its state as seen, so that later responses of this
    /// server do not report an older one.
    async fn view_in(&self, store: &Store, consistency: Consistency) -> Result<(View, State)> {
        if consistency == Consistency::Serializable {
            self.catch_up().await?;
        }

        let (view, state) = lookup::open_view(store, &self.inner.layout, consistency).await?;
        self.inner.sequencer.see(state);
        self.inner.read_index.wait_published(&state).await;
        Ok((view, state))
    }

    /// Serves one watch stream, which multiplexes the events and progress notifications of many
    /// watchers in order.
    ///
    /// `credentials` are checked again for each new watcher, because a token can expire before the
    /// stream ends. Without credentials, the server itself is the caller.
    pub fn watch(
        &self,
        credentials: Option<Credentials>,
        requests: impl Stream<Item = WatchRequest> + Send + 'static,
    ) -> impl Stream<Item = Result<WatchOutput>> + Send + 'static {
        watch::join(self.watch_within(credentials, None, requests))
    }

    /// Like [`Instance::watch`], but the watchers also count against `account`.
    pub(crate) fn watch_within(
        &self,
        credentials: Option<Credentials>,
        account: Option<Arc<Account>>,
        requests: impl Stream<Item = WatchRequest> + Send + 'static,
    ) -> impl Stream<Item = Result<WatchPiece>> + Send + 'static {
        let inner = &self.inner;
        let context = WatchContext {
            hub: inner.hub.clone(),
            store: inner.store.clone(),
            layout: inner.layout.clone(),
            cluster_id: inner.cluster_id,
            member_id: inner.member_id,
            leadership: inner.leadership.clone(),
            stats: inner.stats.clone(),
            room: inner.watch_budget.clone(),
            progress_interval: inner.options.watch_progress_interval,
            max_response_bytes: inner.options.max_request_bytes + GRPC_OVERHEAD_BYTES,
        };

        let instance = self.clone();
        let credentials = Arc::new(credentials);
        let requests = requests.then(move |request| {
            let instance = instance.clone();
            let credentials = credentials.clone();
            async move {
                // A watcher without a start revision must begin after every revision that its
                // client has seen. If the store is unavailable, it begins slightly earlier.
                let source_wait = instance.wait_for_source(Consistency::Serializable).await;
                if let Err(error) = source_wait.and(instance.catch_up().await) {
                    tracing::debug!(%error, "could not catch up; the watcher may receive events that its client \
                         has already seen");
                }

                let permitted = match credentials.as_ref() {
                    Some(credentials) => instance.may_watch(credentials, &request).await,
                    None => Ok(()),
                };
                (request, permitted)
            }
        });
        watch::serve(context, account, requests)
    }

    /// Returns the instance's name.
    pub fn name(&self) -> &str {
        &self.inner.name
    }

    /// Returns the store that holds the instance.
    pub fn store(&self) -> &Store {
        &self.inner.store
    }

    pub(crate) fn layout(&self) -> &Layout {
        &self.inner.layout
    }

    pub(crate) fn options(&self) -> &Options {
        &self.inner.options
    }

    /// Returns the resources that this instance shares with the server's others.
    pub(crate) fn resources(&self) -> &Resources {
        &self.inner.resources
    }

    /// Returns the resources for the tenants of the server whose own instance this is.
    pub(crate) fn resources_for_tenants(&self) -> Resources {
        let host = Host::new(
            self.inner.member_id,
            self.leadership(),
            self.layout().clone(),
            self.inner.options.snapshots.clone(),
            self.inner.stats.clone(),
        );
        Resources {
            host: Some(Arc::new(host)),
            ..self.resources().clone()
        }
    }

    /// Returns the name of the user that this handle acts for, if it has authenticated.
    pub(crate) fn user_name(&self) -> Option<&Arc<str>> {
        match &self.caller {
            Caller::User { name, .. } => Some(name),
            _ => None,
        }
    }

    /// Returns a random ID that is unique to this open of the instance.
    pub fn open_id(&self) -> u128 {
        self.inner.registration.record.token
    }

    /// Returns whether the instance is closing or closed.
    pub fn is_closed(&self) -> bool {
        *self.inner.closing.borrow()
    }

    /// Completes when the instance begins to close.
    pub(crate) async fn closing(&self) {
        let mut closing = self.inner.closing.subscribe();
        // This cannot fail, since `self` holds the sender.
        let _ = closing.wait_for(|is_closing| *is_closing).await;
    }

    /// Returns whether the instance can no longer serve, because it is closed or deleted or its
    /// store has failed.
    pub fn is_over(&self) -> bool {
        self.is_closed() || self.inner.failed.borrow().is_some()
    }

    /// Subscribes to the current leader.
    pub fn leadership(&self) -> state_watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Accepts a request forwarded by another server, if this server is the leader. Each connection
    /// has its own `slots`. Only one of the requests that have the same `id` is executed.
    pub fn take(&self, call: forward::Call, id: Option<RequestId>, slots: &QueueSlots) -> Taken {
        if !self.accepts_forwarded() {
            return Taken::Later(ready(None).boxed());
        }
        if let Some(id) = call.asks_time_left() {
            return Taken::Later(ready(Some(self.report_time_left(id))).boxed());
        }
        // The leader counts the writes of all servers, so it is the first to know that space is short.
        if self.inner.store.is_remote_full() && call.request.cost() > 0 {
            return Taken::Later(ready(Some(Err(Error::NoSpace))).boxed());
        }

        *self.inner.forwarded_at.lock() = Some(call.since);
        (self.inner.renewer).accept_forwarded(&self.inner.sequencer, call, id, slots)
    }

    /// Returns whether another server has forwarded a request to this one within `time`.
    pub(crate) fn has_taken_within(&self, time: Duration) -> bool {
        self.inner
            .forwarded_at
            .lock()
            .is_some_and(|forwarded_at| forwarded_at.elapsed() < time)
    }

    /// Records that another server has connected. Its lease clock starts from the last stored time,
    /// which may be old, so this server will soon store a new one.
    pub(crate) fn note_follower(&self) {
        self.inner.publisher.lease_clock.want_stamp();
    }

    /// Subscribes to the batches that this server commits, on behalf of another server on the same
    /// store. Returns `None` with Raft, where the log delivers every batch to each member.
    pub fn relayed(&self) -> Option<broadcast::Receiver<Arc<Report>>> {
        let needs_relay = self.inner.store.member().is_none();
        needs_relay.then(|| self.inner.relay.listen())
    }

    /// Returns whether this server is the leader and `token` matches its registry record, which is
    /// the precondition for [`take`](Self::take).
    pub fn admits(&self, token: u128) -> bool {
        token == self.inner.registration.record.token && self.accepts_forwarded()
    }

    /// Returns whether this server executes the requests that others forward. A Raft leader does so
    /// even after its leadership's deadline, which passes during every slow sync. If it refused
    /// requests then, the followers would have to write the renewals that it keeps in memory.
    fn accepts_forwarded(&self) -> bool {
        let leadership = *self.inner.leadership.borrow();
        leadership.leads() || (leadership.is_leader && self.inner.store.member().is_some())
    }

    /// Returns a durable state that is at least as new as any response of this server.
    pub fn state(&self) -> State {
        self.inner
            .sequencer
            .newest_seen(self.inner.publisher.state())
    }

    /// Returns the cluster ID, which is the same on all servers of the instance.
    pub fn cluster_id(&self) -> u64 {
        self.inner.cluster_id
    }

    /// Returns this server's member ID.
    pub fn member_id(&self) -> u64 {
        self.inner.member_id
    }

    /// Waits until the instance fails permanently, for example by a disk failure or deletion, and
    /// returns the reason.
    pub async fn failed(&self) -> Explanation {
        let mut failed = self.inner.failed.subscribe();
        loop {
            if let Some(reason) = failed.borrow_and_update().as_ref() {
                return reason.explanation();
            }
            // The sender lives as long as `self`.
            let _ = failed.changed().await;
        }
    }

    /// Makes the instance fail for a reason that its own tasks may not notice.
    pub(crate) fn fail(&self, reason: Error) {
        self.inner.failed.send_replace(Some(reason));
    }

    /// Returns whether the instance has failed because the store no longer holds its history.
    pub(crate) fn has_vanished(&self) -> bool {
        matches!(
            *self.inner.failed.borrow(),
            Some(Error::InstanceDeleted | Error::InstanceRestored)
        )
    }

    /// Waits until all keys are counted and the count buckets are balanced.
    #[cfg(test)]
    pub async fn counted(&self) {
        self.inner.count_loader.settled().await;
    }

    /// Ends all current and future watch streams with a compaction error, because their history is
    /// gone.
    ///
    /// After [`Error::Stopped`], etcd clients would resume from their last revision. If the
    /// instance is recreated under the same name, they would get no events until it reaches that
    /// revision.
    pub fn end_watches(&self) {
        self.inner.hub.close(Error::Compacted);
    }

    /// Returns the error that ends watch streams when the server stops. If the history is gone, it
    /// is the one that [`end_watches`](Self::end_watches) uses.
    pub fn end_of_watches(&self) -> Error {
        let member = self.inner.store.member();
        // After a fork, the other members have different events at the revisions that the watchers
        // have seen.
        if self.has_vanished() || member.is_some_and(|member| member.fork().is_some()) {
            Error::Compacted
        } else {
            Error::Stopped
        }
    }

    /// Stops the background tasks, allowing five seconds to write the deadlines of leases, and one
    /// second for queued requests to finish. The store stays open.
    pub async fn close(&self) {
        let job = &self.inner.registration.job;
        let publisher = &self.inner.publisher;

        if !self.is_over() {
            let written = leases::write_deadlines(job, publisher, &self.inner.sequencer);
            let written = tokio::time::timeout(DEADLINES_TIMEOUT, written).await;
            if written.is_err() {
                tracing::warn!("could not write all lease deadlines; those leases will end late");
            }
        }

        self.inner.closing.send_replace(true);
        self.inner.hub.close(self.end_of_watches());

        self.stop_background_tasks().await;

        // Free the cache now, because an idle connection can keep the instance alive indefinitely.
        publisher.cache.clear_items();
        if self.inner.failed.borrow().is_some() {
            // Write nothing more: the store has failed, or the instance has been deleted.
            return;
        }

        if let Err(error) = with_shutdown_timeout(self.inner.count_loader.save()).await {
            tracing::debug!(%error, "could not save key counts; they will be recomputed");
        }
        if let Err(error) =
            with_shutdown_timeout(publisher.size.save(job, &publisher.state())).await
        {
            tracing::debug!(%error, "could not save the instance size; it will be measured again");
        }

        if self.inner.store.is_shared() {
            self.inner.registration.withdraw().await;
        }
    }

    /// Gives the sequencer a moment to commit its last batch, and then aborts all tasks.
    async fn stop_background_tasks(&self) {
        let mut tasks = std::mem::take(&mut *self.inner.tasks.lock()).into_iter();
        if let Some(mut sequencer) = tasks.next() {
            match tokio::time::timeout(LAST_BATCH_TIMEOUT, &mut sequencer).await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::error!(%error, "the sequencer task failed"),
                Err(_elapsed) => {
                    tracing::debug!("timed out waiting for the last batch to commit");
                    sequencer.abort();
                }
            }
        }

        for task in tasks {
            task.abort();
        }
    }
}

fn unexpected_response<T>(response: &Response) -> Result<T> {
    tracing::error!(?response, "the response type does not match the request");
    Err(Error::Stopped)
}
