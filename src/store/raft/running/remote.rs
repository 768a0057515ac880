//! Lets a member whose disk lags use the state of another member, so that its clients do not wait.
//!
//! All members pass through the same states, so any member's view will do, as long as time does not
//! go backwards for the clients. Suppose that this member has applied entry 90, and has served a
//! read from another member at entry 100. Its *own copy* of the state must then not serve a read
//! until it has reached 100 too. The member therefore remembers the highest log index that it has
//! *seen* elsewhere, and every later view waits for that index, wherever it is opened. Only a
//! caller that asks for another [`Replica`] can get older data.

use super::wal::decode_point;
use crate::store::local::{LocalView, POINT_KEY, Waiting};
use crate::store::raft::protocol::members::{MEMBERS_KEY, Members};
use crate::store::raft::{READ_TIMEOUT, Raft, encode};
use crate::store::{ApplyError, Batch, Consistency, RemoteView, Replica, StoreError, View};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use prost::Message as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::{Notify, broadcast, watch};
use tokio::time::{sleep, timeout};

/// The member also lags if its driver has been busy with one step for this long.
const BLOCKED_AFTER: Duration = Duration::from_secs(1);
/// How long a batch that was proposed before the switch to another member still waits for this one.
const PROPOSAL_WAIT: Duration = Duration::from_secs(1);
/// How long a leader that lags still proposes through its own log. That is usually enough for it to
/// recover or to transfer its leadership, during which a proposal through another member is lost.
const LEADER_WAIT: Duration = Duration::from_secs(2);
/// How long a view of [`Replica::Available`] waits for another member.
const PEER_WAIT: Duration = Duration::from_secs(2);
/// Another member counts as distant if it takes at least this long to open a view. A nearer one is
/// as quick to read as this member's own disk.
const DISTANT: Duration = Duration::from_millis(5);
/// A large read waits for this member's disk for this many round trips to another member, but at
/// most for [`PEER_WAIT`].
const LARGE_READ_ROUND_TRIPS: u32 = 10;
/// The most changes that wait to be reported to another member. A member that misses a change
/// checks all keys.
const CHANGES_MAX: usize = 1024;

/// The keys that waiters are notified of, or `None` if any key may have changed.
pub(crate) type ChangedKeys = Option<Vec<Bytes>>;
/// A result of another member, with the log index that it reflects.
pub(crate) type AtIndex<T> = (T, u64);

/// The store of another member.
pub(crate) trait RemoteStore: Send + Sync {
    /// Opens a view that includes the entry `index`. Returns `None` if that fails.
    fn view(
        &self,
        consistency: Consistency,
        index: u64,
    ) -> BoxFuture<'_, Option<AtIndex<Arc<dyn RemoteView>>>>;

    /// Proposes an encoded batch, and waits until the other member has applied it.
    fn apply(&self, batch: Bytes) -> BoxFuture<'_, AtIndex<Result<(), ApplyError>>>;
}

/// What a member needs to use another member's state, and to offer its own.
pub(in crate::store::raft) struct Remote {
    /// The other member's store, while this member uses one.
    store: watch::Sender<Option<Arc<dyn RemoteStore>>>,
    /// Since when it has used that store.
    used_since: Mutex<tokio::time::Instant>,
    /// The highest index in the results of other members.
    seen: AtomicU64,
    /// The index that this member's own copy must reach before a pending deletion is announced to
    /// it, or 0 if no deletion is pending.
    deleted_at: AtomicU64,
    /// The keys that this member has changed, for the members that use its state.
    changes: broadcast::Sender<ChangedKeys>,
    /// Whether committed entries wait for this member's disk.
    pub(in crate::store::raft) is_lagging: watch::Sender<bool>,
    /// When the driver has begun its current step.
    pub(in crate::store::raft) busy_since: Mutex<Option<Instant>>,
    /// Notified when the applied index may have advanced.
    pub(in crate::store::raft) progressed: Notify,
}

impl Remote {
    pub(in crate::store::raft) fn new() -> Self {
        Self {
            store: watch::Sender::new(None),
            used_since: Mutex::new(tokio::time::Instant::now()),
            seen: AtomicU64::new(0),
            deleted_at: AtomicU64::new(0),
            changes: broadcast::Sender::new(CHANGES_MAX),
            is_lagging: watch::Sender::new(false),
            busy_since: Mutex::default(),
            progressed: Notify::new(),
        }
    }

    pub(in crate::store::raft) fn seen(&self) -> u64 {
        self.seen.load(Ordering::Acquire)
    }

    /// Records the index of another member's result, so that later views wait for it, and returns
    /// the result.
    fn note_index<T>(&self, (result, index): AtIndex<T>) -> T {
        self.seen.fetch_max(index, Ordering::AcqRel);
        result
    }

    /// Reports applied changes to the members that use this member's state.
    pub(in crate::store::raft) fn report(&self, keys: Option<&[Bytes]>) {
        if self.changes.receiver_count() > 0 {
            // A key is a slice of its log entry, and would keep that whole entry in memory while it
            // waits in the channel.
            let copy_keys = |keys: &[Bytes]| keys.iter().map(|key| key.to_vec().into()).collect();
            let _ = self.changes.send(keys.map(copy_keys));
        }
    }
}

/// A member uses another member's store until this is dropped.
pub(crate) struct RemoteUse<'a>(&'a Raft);

impl RemoteUse<'_> {
    /// Wakes the tasks that wait for keys which have changed on the other member.
    pub(crate) fn notify(&self, keys: ChangedKeys) {
        let elsewhere = &self.0.driver.status.remote_changes;
        for notifier in [&self.0.local.shared().changes, elsewhere] {
            match &keys {
                Some(keys) => notifier.notify_keys(keys),
                None => notifier.notify(),
            }
        }
    }
}

impl Drop for RemoteUse<'_> {
    fn drop(&mut self) {
        self.0.set_remote(None);
    }
}

impl Raft {
    pub(in crate::store::raft) fn remote(&self) -> &Remote {
        &self.driver.status.remote
    }

    /// Returns whether this member's clients would have to wait for its disk.
    pub(crate) fn is_lagging(&self) -> bool {
        let since = *self.remote().busy_since.lock();
        *self.remote().is_lagging.borrow()
            || since.is_some_and(|since| since.elapsed() >= BLOCKED_AFTER)
    }

    /// Completes once the member [lags](Self::is_lagging).
    pub(crate) async fn wait_until_lagging(&self) {
        let mut is_lagging = self.remote().is_lagging.subscribe();
        while !self.is_lagging() {
            // A blocked driver cannot report that it lags, so the wait ends early for another check.
            let _ = timeout(BLOCKED_AFTER / 2, is_lagging.changed()).await;
        }
    }

    /// Serves views and batches through another member's `store`, until the result is dropped.
    pub(crate) fn use_remote(&self, store: Arc<dyn RemoteStore>) -> RemoteUse<'_> {
        self.set_remote(Some(store));
        let remote_use = RemoteUse(self);
        remote_use.notify(None);
        remote_use
    }

    fn set_remote(&self, store: Option<Arc<dyn RemoteStore>>) {
        let is_used = store.is_some();
        *self.remote().used_since.lock() = tokio::time::Instant::now();
        self.remote().store.send_replace(store);
        self.local
            .shared()
            .uses_remote
            .store(is_used, Ordering::Relaxed);
        self.announce_applied_deletion();
    }

    /// Tells the own copy that data has been deleted.
    ///
    /// The deletion may have gone through another member, so that the own copy does not have it
    /// yet. The announcement then stays pending until that copy has applied all that was seen.
    pub(in crate::store) fn announce_deletion(&self) {
        // The index is at least 1, because 0 means that no deletion is pending.
        let index = self.remote().seen().max(1);
        self.remote().deleted_at.fetch_max(index, Ordering::Relaxed);
        self.announce_applied_deletion();
    }

    /// Announces the pending deletion to the own copy, if that copy has applied it by now.
    pub(in crate::store::raft) fn announce_applied_deletion(&self) {
        let deleted_at = &self.remote().deleted_at;
        let index = deleted_at.load(Ordering::Relaxed);
        let applied = self.progress().applied;
        let is_pending = index != 0;
        if is_pending && index <= applied {
            self.local.announce_deletion();
            // This fails if there has been another deletion, which then stays pending.
            let _ = deleted_at.compare_exchange(index, 0, Ordering::Relaxed, Ordering::Relaxed);
        }
    }

    pub(in crate::store) fn has_other_members(&self) -> bool {
        self.driver.members.borrow().members.len() > 1
    }

    /// Returns the index that a view of another member must include.
    pub(crate) fn required_index(&self) -> u64 {
        self.remote().seen().max(self.progress().committed)
    }

    /// Opens a view of what this member has applied.
    pub(in crate::store::raft) fn own_view(&self) -> Result<LocalView, StoreError> {
        let view = self.local.view()?;
        let waiting = match self.replica {
            _ if !self.has_other_members() => Waiting::Blocks,
            Replica::Own | Replica::Lasting => Waiting::Suspends,
            _ => Waiting::Expires,
        };
        Ok(view.waiting(waiting))
    }

    pub(crate) fn uses_remote(&self) -> bool {
        self.remote().store.borrow().is_some()
    }

    pub(in crate::store) fn is_own_copy_behind(&self) -> bool {
        self.progress().applied < self.remote().seen()
    }

    /// Returns how many entries this member knows to be committed, but has not applied.
    pub(crate) fn missing_entries(&self) -> u64 {
        let progress = self.progress();
        let committed = progress.committed.max(self.remote().seen());
        committed.saturating_sub(progress.applied)
    }

    pub(in crate::store) fn reading(&self, replica: Replica) -> Self {
        Self {
            replica,
            ..self.clone()
        }
    }

    /// Opens a view of this handle's [`Replica`]. Unlike [`view`](Self::view), it may show the
    /// state of any member.
    pub(in crate::store) async fn any_view(
        &self,
        consistency: Consistency,
    ) -> Result<LocalView, StoreError> {
        match (self.replica, consistency) {
            (Replica::Own, Consistency::Serializable) => self.own_view(),
            (Replica::Own, Consistency::Linearizable) => self.view(consistency).await,
            (Replica::Available, Consistency::Serializable) => {
                if self.uses_remote()
                    && let Ok(Ok(view)) =
                        Box::pin(timeout(PEER_WAIT, self.current_view(consistency))).await
                {
                    return Ok(view);
                }
                self.own_view()
            }
            _ => self.current_view(consistency).await,
        }
    }

    /// Like [`view`](Self::view), but opens the view on another member while this one lags.
    async fn current_view(&self, consistency: Consistency) -> Result<LocalView, StoreError> {
        let mut store_changes = self.remote().store.subscribe();
        if store_changes.borrow().is_none() {
            tokio::select! {
                biased;
                view = self.view(consistency) => return view,
                _ = store_changes.changed() => {}
            }
        }

        // The member uses another store, or has just begun to. A view that is being opened may hang
        // on the store that was given up, so each switch starts a new attempt.
        let attempts = async {
            loop {
                let store = store_changes.borrow_and_update().clone();
                tokio::select! {
                    biased;
                    view = self.view_of(store, consistency) => return view,
                    _ = store_changes.changed() => {}
                }
            }
        };
        let view = Box::pin(timeout(self.quorum_timeout(), attempts)).await;
        view.unwrap_or_else(|_| Err(behind()))
    }

    /// Opens a view through `store`. Falls back to this member's own copy if there is no such
    /// store, if it fails, or if the own copy catches up soon enough.
    async fn view_of(
        &self,
        store: Option<Arc<dyn RemoteStore>>,
        consistency: Consistency,
    ) -> Result<LocalView, StoreError> {
        let Some(store) = store else {
            return self.view(consistency).await;
        };

        // This is Tokio's clock, like that of the timeouts, so that a simulation can pause it.
        let started = tokio::time::Instant::now();
        let Some((view, index)) = store.view(consistency, self.required_index()).await else {
            return self.view(consistency).await;
        };

        // Each read of the other member's view costs a round trip, so it pays to wait about that
        // long for the own copy, and longer for a large read. With a round trip of 30 ms, the waits
        // are 30 ms and 300 ms. For a nearby member, they are 0.
        let round_trip = Some(started.elapsed()).filter(|time| *time >= DISTANT);
        let round_trip = round_trip.unwrap_or_default().min(PEER_WAIT);
        let large_read_wait = (round_trip * LARGE_READ_ROUND_TRIPS).min(PEER_WAIT);
        let limit = match self.replica {
            Replica::Near => large_read_wait,
            _ => round_trip,
        };
        if self.wait_for_own_copy(index, limit).await {
            return self.own_view();
        }

        let view = self.remote().note_index((view, index));
        if self.replica == Replica::Lasting {
            view.outlast_hung_reads();
        }
        Ok(LocalView::of_remote(
            self.local.shared(),
            view,
            large_read_wait,
        ))
    }

    /// Waits up to `limit` for the own copy to include the entry `index`, and returns whether it
    /// does. Returns `false` at once if the log's current write has already taken that long, or if
    /// the disk does not read well.
    async fn wait_for_own_copy(&self, index: u64, limit: Duration) -> bool {
        self.driver.status.writer.busy_for() < limit
            && self.local.shared().reads_well()
            && timeout(limit, self.wait_until_applied(index)).await == Ok(Ok(()))
    }

    /// Like [`apply`](Self::apply), but gets the result from another member while this one lags.
    pub(in crate::store) async fn any_apply(&self, batch: Batch) -> Result<(), ApplyError> {
        let mut store_changes = self.remote().store.subscribe();
        let store = store_changes.borrow().clone();
        if let Some(store) = store
            && !self.is_leader_that_may_recover()
        {
            self.limits().check(&batch)?;
            return self.remote().note_index(store.apply(encode(&batch)).await);
        }

        // If this member switches to another store while its own log hangs, the batch may not be
        // applied here for a long time. Report its outcome as unknown instead of waiting.
        let overdue = async {
            loop {
                let _ = store_changes.wait_for(Option::is_some).await;
                Box::pin(sleep(PROPOSAL_WAIT)).await;
                if self.driver.status.writer.busy_for() >= PROPOSAL_WAIT {
                    break;
                }
            }
        };
        tokio::select! {
            biased;
            result = self.apply(batch) => result,
            () = overdue => Err(ApplyError::Unknown),
        }
    }

    /// A leader that is busy with a snapshot or a backup stays in spite of its disk, for as long as
    /// that work takes. The writes of the whole cluster must not wait for that disk so long.
    fn is_leader_that_may_recover(&self) -> bool {
        self.driver.leadership.borrow().is_leader
            && self.remote().used_since.lock().elapsed() < LEADER_WAIT
    }

    /// Waits until this member has applied the entry `index`.
    pub(in crate::store::raft) async fn wait_until_applied(
        &self,
        index: u64,
    ) -> Result<(), StoreError> {
        if self.progress().applied >= index {
            return Ok(());
        }

        let applied = async {
            loop {
                let progressed = self.remote().progressed.notified();
                if self.progress().applied >= index {
                    return;
                }
                progressed.await;
            }
        };
        (Box::pin(timeout(READ_TIMEOUT, applied)).await).map_err(|_| behind())
    }

    /// Returns a membership that is at least as new as `view`.
    pub(crate) async fn members_at(&self, view: &View) -> Result<Members, StoreError> {
        if view.remote().is_none() {
            return Ok(self.driver.members.borrow().clone());
        }

        let record = view.get(MEMBERS_KEY).await?;
        record
            .and_then(|record| Members::decode(record).ok())
            .ok_or(StoreError::ViewExpired)
    }

    /// Returns whether another member may use this member's state.
    pub(crate) fn can_serve_peers(&self) -> bool {
        !self.is_lagging()
            && !self.driver.requests.is_closed()
            && !self.driver.members.borrow().was_removed(self.id)
            && self.corruption().is_none()
    }

    /// Opens a view of this member's own state that includes the entry `index`.
    pub(crate) async fn view_for_peer(
        &self,
        consistency: Consistency,
        index: u64,
    ) -> Result<AtIndex<LocalView>, StoreError> {
        self.wait_until_applied(index).await?;
        let view = self.view(consistency).await?;
        let point = view
            .read_one(POINT_KEY)
            .await?
            .and_then(|record| decode_point(&record));
        Ok((view, point.ok_or(StoreError::ViewExpired)?.index))
    }

    /// Subscribes to the changes that this member applies.
    pub(crate) fn applied_changes(&self) -> broadcast::Receiver<ChangedKeys> {
        self.remote().changes.subscribe()
    }
}

fn behind() -> StoreError {
    let reason = "this member's disk is behind, and no other member has served the read in time";
    StoreError::Unavailable(reason.into())
}
