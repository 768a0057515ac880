//! An instance that copies another cluster, its source, until it is promoted (ADR 62).
//!
//! This file tracks the phase and admits the copied changes. `proxy` serves the requests of clients
//! that need the source, and `replace` puts a new copy in the place of the keyspace. The connections
//! to the source belong to `crate::copy::standby`.
//!
//! A planned promotion is called a *switch*. During a switch, the standby raises an alarm on the
//! source, called the *fence*, which makes the source reject writes. "The record" is the stored
//! [`StandbyRecord`], which holds the phase: following, switching or promoted.

mod proxy;
mod replace;

use super::maintenance::InstanceStatus;
use super::{Inner, Instance};
use crate::error::{Error, Result};
use crate::mvcc::auth::Rules;
use crate::mvcc::keyspace::identity::{self, META_FLOOR};
use crate::mvcc::keyspace::standby::{META, META_MEMBERS, StandbyRecord};
use crate::mvcc::keyspace::{AuthState, LeaseRecord, State};
use crate::mvcc::lease;
use crate::mvcc::snapshot::check_key;
use crate::mvcc::write::request::{Request, Response};
use crate::pb::etcdserverpb::{LeaseStatus, LeaseTimeToLiveResponse};
use crate::pb::kvtool::admin::v1::{
    PromoteRequest, PromoteResponse, ResyncRequest, ResyncResponse, StandbyStatus,
};
use crate::store::Consistency;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

pub(crate) use crate::mvcc::write::apply::standby::Update;

/// The shortest pause between two reads of the record. It delays the release of held writes.
const READ_PAUSE: Duration = Duration::from_millis(20);
/// The pause between two reads while nothing is written, and after an error.
const IDLE_PAUSE: Duration = Duration::from_millis(500);
/// The pause between two reads after the promotion.
const PROMOTED_PAUSE: Duration = Duration::from_secs(2);
/// The number of updates that are queued at a time.
const UPDATES_AT_ONCE: usize = 1024;

/// The credentials with which a client's request is sent to the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// No credentials. The request fails with `InvalidAuthToken` if the source requires them.
    Anonymous,
    /// The standby's own credentials. They are used only after the standby has authorized the
    /// client by the source's current rules.
    Own,
}

/// The source's revision and auth state at one moment.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Position {
    pub(crate) revision: i64,
    /// Only a request with [`Access::Own`] learns the auth state.
    pub(crate) auth: Option<AuthState>,
}

/// What an instance needs from the part of the server that is connected to the source.
pub(crate) trait Source: Send + Sync {
    /// Returns whether writes are sent to the source instead of being refused.
    fn is_proxy(&self) -> bool;
    /// Returns a position that includes every write that the source acknowledged before the call.
    fn position(self: Arc<Self>, access: Access) -> BoxFuture<'static, Result<Position>>;
    /// Executes a write at most once.
    fn write(&self, request: Request, access: Access) -> BoxFuture<'_, Result<Response>>;
    fn lease(&self, id: i64) -> BoxFuture<'_, Result<LeaseTimeToLiveResponse>>;
    fn leases(&self) -> BoxFuture<'_, Result<Vec<LeaseStatus>>>;
    /// Returns whether the source has a NOSPACE alarm that is not part of a fence.
    fn is_full(&self) -> bool;
    /// Returns whether the source has a fence of this standby that has outlasted its switch.
    fn is_left_fenced(&self) -> bool;
    /// Completes once the copy has not advanced for so long that watchers should go elsewhere.
    fn stalled(&self) -> BoxFuture<'static, ()>;
    /// Returns the status of a member that has `record` and `revision`.
    fn status(&self, record: Option<StandbyRecord>, revision: i64) -> StandbyStatus;
    fn promote(&self, request: PromoteRequest) -> BoxFuture<'_, Result<PromoteResponse>>;
    fn resync(&self, request: ResyncRequest) -> BoxFuture<'_, Result<ResyncResponse>>;
}

/// What one server knows about a keyspace that is or was a standby.
pub(super) struct Standby {
    record: watch::Sender<StandbyRecord>,
    /// A copy of the phase, which every request reads.
    is_promoted: AtomicBool,
    /// When the last successful read of the record began.
    read_at: Mutex<Instant>,
    /// The newest revision that this server has passed from the source to a client. Serializable
    /// reads wait briefly for the copy to reach it, so that the client sees its own write.
    acknowledged_revision: AtomicI64,
}

impl Standby {
    pub(super) fn new(record: StandbyRecord) -> Self {
        Self {
            is_promoted: record.is_promoted().into(),
            record: watch::Sender::new(record),
            read_at: Mutex::new(Instant::now()),
            acknowledged_revision: AtomicI64::new(0),
        }
    }

    fn record(&self) -> StandbyRecord {
        *self.record.borrow()
    }

    async fn wait_for(&self, condition: impl FnMut(&StandbyRecord) -> bool) {
        // The sender lives as long as `self`.
        let _ = self.record.subscribe().wait_for(condition).await;
    }

    /// Returns a future that completes at the promotion.
    pub(super) fn promoted(&self) -> impl Future<Output = ()> + use<> {
        let mut record = self.record.subscribe();
        async move { _ = record.wait_for(StandbyRecord::is_promoted).await }
    }
}

impl Instance {
    /// Returns the standby's state, unless this server knows that the keyspace accepts writes.
    pub(super) fn standby(&self) -> Option<&Standby> {
        let standby = self.inner.standby.as_ref();
        standby.filter(|standby| !standby.is_promoted.load(Ordering::Acquire))
    }

    /// Subscribes to the record of a keyspace that is or was a standby.
    pub(crate) fn standby_record(&self) -> Option<watch::Receiver<StandbyRecord>> {
        Some(self.inner.standby.as_ref()?.record.subscribe())
    }

    /// Connects the instance to the cluster that `--follow` names.
    pub(crate) fn follow(&self, source: Arc<dyn Source>) {
        self.inner.source.get_or_init(|| source);
    }

    pub(super) fn source(&self) -> Result<&Arc<dyn Source>> {
        self.inner.source.get().ok_or(Error::Standby)
    }

    /// Returns the phase and the lag.
    pub(crate) async fn standby_status(&self) -> Result<StandbyStatus> {
        let record = self.inner.standby.as_ref().map(Standby::record);
        if record.is_some() || self.source().is_ok() {
            self.check_known().await?;
        }
        Ok(match self.source() {
            Ok(source) => source.status(record, self.state().revision),
            Err(_) => StandbyStatus {
                record,
                ..StandbyStatus::default()
            },
        })
    }

    /// Describes a standby that has exceeded its quota. It goes on copying and raises no alarm, but
    /// it would reject writes after its promotion.
    pub(crate) fn standby_quota_error(&self, status: &InstanceStatus) -> Option<String> {
        let text = "the standby is full: raise --quota-backend-bytes, or free disk space";
        let is_full = status.usage.live_bytes >= status.quota_bytes?;
        if is_full && self.standby().is_some() {
            return Some(text.to_owned());
        }
        None
    }

    /// Serves a request of `kvtool promote`.
    pub(crate) async fn promote(&self, request: PromoteRequest) -> Result<PromoteResponse> {
        self.check_operator().await?;
        self.read_standby_record().await?;
        self.source_of_leader()?.promote(request).await
    }

    /// Serves a request of `kvtool resync`.
    pub(crate) async fn resync(&self, request: ResyncRequest) -> Result<ResyncResponse> {
        self.check_operator().await?;
        self.source_of_leader()?.resync(request).await
    }

    fn source_of_leader(&self) -> Result<&Arc<dyn Source>> {
        let text = "this server has no source: start all members with --follow";
        let no_source = |_| Error::relayed(tonic::Code::FailedPrecondition, text);
        let source = self.source().map_err(no_source)?;
        let leads = self.inner.leadership.borrow().leads();
        if !leads {
            return Err(Error::NotLeader);
        }
        Ok(source)
    }

    /// Reads the record linearizably, and updates this server's copy of it. Reads can finish out of
    /// order, so the copy is replaced only by a newer record. Returns the copy.
    pub(crate) async fn read_standby_record(&self) -> Result<StandbyRecord> {
        let Inner { store, layout, .. } = &*self.inner;
        let standby = self.inner.standby.as_ref().ok_or(Error::NotStandby)?;
        let key = layout.meta(META);
        let read_started_at = Instant::now();
        let (_, stored) = store.view_and_get(&key, Consistency::Linearizable).await?;
        let record = StandbyRecord::parse(stored.ok_or(Error::InstanceDeleted)?)?;

        standby
            .is_promoted
            .fetch_or(record.is_promoted(), Ordering::AcqRel);
        standby.record.send_if_modified(|known| {
            let is_newer = record.is_after(known);
            if is_newer {
                *known = record;
            }
            is_newer
        });
        *standby.read_at.lock() = read_started_at;
        Ok(standby.record())
    }

    /// Applies updates in order. It waits for as long as the store is unavailable.
    pub(crate) async fn update(&self, updates: Vec<Update>) -> Result<()> {
        let Inner { store, layout, .. } = &*self.inner;
        for update in &updates {
            let Update::Revision(changes) = update else {
                continue;
            };
            if store.is_full() {
                return Err(Error::NoSpace);
            }
            for kv in changes {
                check_key(&kv.key, layout, store.limits().key_bytes)?;
            }
        }

        let mut updates = updates.into_iter();
        while updates.len() > 0 {
            let chunk = updates.by_ref().take(UPDATES_AT_ONCE).collect();
            self.inner.sequencer.update(chunk).await?;
        }
        Ok(())
    }

    /// Waits until this server's state meets `condition`.
    pub(crate) async fn wait_for_state(&self, condition: impl FnMut(&State) -> bool) {
        // The sender lives as long as `self`.
        let _ = self.inner.publisher.states().wait_for(condition).await;
    }

    /// Returns the state of the keyspace itself, including the writes of other servers.
    pub(crate) async fn newest_state(&self) -> Result<State> {
        self.inner.read_index.newest().await
    }

    /// Returns the stored client URLs of the source's members, one per line.
    pub(crate) async fn source_members(&self) -> Result<Bytes> {
        let (view, _) = self.view(Consistency::Serializable).await?;
        let stored = view.get(&self.inner.layout.meta(META_MEMBERS)).await?;
        Ok(stored.unwrap_or_default())
    }

    /// Returns the revision to which the promotion must rise because of a recovery, or 0.
    pub(crate) async fn pending_floor(&self) -> Result<i64> {
        let (view, state) = self.view(Consistency::Linearizable).await?;
        let floor = identity::floor(view.get(&self.inner.layout.meta(META_FLOOR)).await?)?;
        Ok(if floor > state.revision { floor } else { 0 })
    }

    /// Returns the users and roles of the keyspace itself.
    pub(crate) async fn copied_rules(&self) -> Result<Arc<Rules>> {
        let (view, state) = self.view(Consistency::Linearizable).await?;
        let rules = &self.inner.publisher.rules;
        rules.load(state.auth, &view, &self.inner.layout).await
    }

    /// Returns the granted TTL of each lease of the keyspace itself, or 0 if it is not known.
    pub(crate) async fn copied_leases(&self) -> Result<HashMap<i64, i64>> {
        let ttl = |lease: LeaseRecord| {
            if lease == lease::placeholder() {
                0
            } else {
                lease.ttl_seconds
            }
        };
        let leases = self.lease_records().await?.into_iter();
        Ok(leases.map(|(id, lease)| (id, ttl(lease))).collect())
    }

    async fn lease_records(&self) -> Result<Vec<(i64, LeaseRecord)>> {
        let (view, _) = self.view(Consistency::Linearizable).await?;
        lease::all(&view, &self.inner.layout).await
    }

    /// Returns those `ids` for which the keyspace has no lease.
    pub(crate) async fn missing_leases(&self, ids: Vec<i64>) -> Result<Vec<i64>> {
        let keys = Vec::from_iter(ids.iter().map(|id| self.inner.layout.lease(*id)));
        let (view, _) = self.view(Consistency::Serializable).await?;
        let records = view.get_many(&keys).await?;
        let missing = ids
            .into_iter()
            .zip(records)
            .filter(|(_, lease)| lease.is_none());
        Ok(missing.map(|(id, _)| id).collect())
    }

    /// Keeps this server's copy of the record current. After the promotion, the leader starts the
    /// TTLs of the leases, so that their number does not prolong the commit of the promotion.
    pub(super) async fn track_standby(self) {
        let mut states = self.inner.publisher.states();
        loop {
            states.mark_unchanged();
            let result = match self.read_standby_record().await {
                // The promotion is complete, and nothing is left to do about the former source.
                Ok(record) if record.leases_started && !record.guards_source() => return,
                // The record changes rarely from now on, and no write waits for it.
                Ok(record) if record.leases_started => {
                    sleep(PROMOTED_PAUSE).await;
                    continue;
                }
                Ok(record) if record.is_promoted() && self.inner.registration.job.leads() => {
                    self.start_leases().await
                }
                read => read.map(drop),
            };

            if let Err(error) = result {
                tracing::debug!(%error, "could not track the standby's phase; retrying");
            }
            sleep(READ_PAUSE).await;
            let _ = timeout(IDLE_PAUSE, states.changed()).await;
        }
    }

    async fn start_leases(&self) -> Result<()> {
        let leases = self.lease_records().await?.into_iter();
        let waiting = leases.filter(|(_, lease)| !lease.is_started());
        let starts = waiting.map(|(id, _)| Update::StartLease(id)).collect();
        self.update(starts).await?;
        self.update(vec![Update::LeasesStarted]).await
    }
}
