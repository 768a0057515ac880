//! Tails the writes of other servers and publishes them locally.
//!
//! When several servers share a store, each must pass the batches of the others to its own cache
//! and watchers. A batch arrives in one of two ways:
//!
//! - The leader *relays* it: it sends the batch to this server after the commit. This saves reading
//!   the store, but works only if the batch directly follows the published state.
//! - The tailer *pulls* it: it reads the changes between the published revision and that of the
//!   store, and publishes them as one batch. If they are too many or have been compacted, it
//!   publishes only the new state. The cache is then reset, and watchers read the store themselves.
//!
//! A *writer* is the ID that a server puts into its batches. Each batch also has a *sequence
//! number*, which orders the states even if the revision stays the same, as after a lease grant.

use super::Publisher;
use super::relay::{Payload, Relay, Relayed};
use crate::error::{Error, Result};
use crate::mvcc::cache::Admission;
use crate::mvcc::cluster::writer_record;
use crate::mvcc::commit::{Committed, NO_REVISION};
use crate::mvcc::keyspace::background::{Job, pause_after};
use crate::mvcc::keyspace::lease_clock::Stamp;
use crate::mvcc::keyspace::{
    BLOB_CHUNK_BYTES, Change, Current, Revision, State, changes, lookup, retention,
};
use crate::mvcc::tenant::usage::{CHANGE_BYTES, change_bytes};
use crate::mvcc::watch::{Commit, MissingValues, Previous};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Consistency, StoreError, View};
use bytes::Bytes;
use futures_util::FutureExt;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// How long the tailer waits for the local sequencer or the leader's relay to publish a state that
/// the store already shows. Both have the batch in memory, so waiting saves a read of the store.
const PUBLISH_GRACE: Duration = Duration::from_millis(100);
/// Pause before the store is read again after an error.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Interval at which the tailer polls the store as a fallback. It polls while the leader relays
/// batches, in case the relay fails silently, and while there are watchers. An idle tenant
/// relies on the store's notifications alone.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long after the last read this server still wants full batches instead of summaries.
pub(crate) const READER_IDLE_TIMEOUT: Duration = Duration::from_secs(5);
/// Sentinel for "no log index".
const NEVER: u64 = u64::MAX;
/// Sentinel for "no writer".
const NO_WRITER: u64 = u64::MAX;
/// Maximum number of changes to read when catching up. A server that is further behind resets its
/// cache instead.
const PULL_CHANGES_MAX: usize = 16 * 1024;
/// The approximate memory of a change and its event, besides the key and the value.
const CHANGE_MEMORY_BYTES: usize = 512;
/// Time limit for reading the changes. A read that outlasts its view would fail and be retried forever.
const PULL_TIME: Duration = Duration::from_secs(2);

/// A view of another Raft member's store, whose task is waiting to pull from it.
struct WaitingView {
    view: View,
    /// The state that `view` shows.
    state: State,
}

/// Keeps the published state up to date with the store.
pub struct Tailer {
    job: Job,
    pub(crate) publisher: Arc<Publisher>,
    relay: Relay,
    /// Lets one task at a time pull.
    pulling: tokio::sync::Mutex<()>,
    /// The newest of the views whose tasks wait for `pulling`.
    newest_waiting: Mutex<Weak<WaitingView>>,
    /// The log index at which this server became the only member, as recorded when the tailer last
    /// caught up with the store, or [`NEVER`].
    alone_since: AtomicU64,
    /// The writer whose batches are being relayed to this server, or [`NO_WRITER`].
    relaying: AtomicU64,
    /// Notified when the relay ends or skips a batch.
    missed: Notify,
    /// The cache's lookup count at the last check, and when it last changed.
    last_read: Mutex<(u64, Instant)>,
    /// See [`has_readers`](Self::has_readers).
    has_readers: watch::Sender<bool>,
}

impl Tailer {
    /// Creates a tailer for an instance. Subscribers of `relay` are notified of the states that it
    /// publishes.
    pub fn new(job: Job, publisher: Arc<Publisher>, relay: Relay) -> Self {
        Self {
            job,
            publisher,
            relay,
            pulling: tokio::sync::Mutex::default(),
            newest_waiting: Mutex::default(),
            alone_since: AtomicU64::new(NEVER),
            relaying: AtomicU64::new(NO_WRITER),
            missed: Notify::new(),
            last_read: Mutex::new((0, Instant::now())),
            has_readers: watch::Sender::new(true),
        }
    }

    /// Subscribes to a flag that is set while this server has watchers or recent readers. While the
    /// flag is clear, the leader only needs to relay summaries.
    pub fn has_readers(&self) -> watch::Receiver<bool> {
        self.has_readers.subscribe()
    }

    /// Updates the value behind [`has_readers`](Self::has_readers).
    pub fn update_has_readers(&self) {
        let lookups = self.publisher.cache.lookups();
        let mut last = self.last_read.lock();
        let (last_lookups, last_time) = &mut *last;
        if *last_lookups != lookups || self.publisher.is_watched() {
            *last_lookups = lookups;
            *last_time = Instant::now();
        }
        let has_readers = last_time.elapsed() < READER_IDLE_TIMEOUT;
        self.has_readers.send_if_modified(|flag| {
            let is_changed = *flag != has_readers;
            *flag = has_readers;
            is_changed
        });
    }

    /// Tails the store until the instance is deleted, restored or given a newer format, and returns
    /// that error.
    pub async fn run(self: Arc<Self>) -> Error {
        let mut previous_state = None;
        loop {
            let state = self.publisher.state();
            // A tenant is idle if nothing has been published since the previous iteration.
            let is_idle = self.job.runs_everywhere && previous_state == Some(state);
            previous_state = Some(state);

            // Subscribe before reading, so that no write after the read is missed.
            let changed = if is_idle || self.relaying() == NO_WRITER {
                self.job.store.changed_elsewhere(&self.job.layout.state())
            } else {
                tokio::time::sleep(POLL_INTERVAL).boxed()
            };

            match self.poll_store(Consistency::Serializable).await {
                Ok(_) => tokio::select! {
                    () = changed => {}
                    () = self.missed.notified() => {}
                    // This limits the delay for watchers if the store ever fails to notify.
                    () = tokio::time::sleep(POLL_INTERVAL), if !is_idle && self.publisher.is_watched() => {}
                },
                Err(
                    error @ (Error::InstanceDeleted
                    | Error::InstanceRestored
                    | Error::NewerFormat { .. }),
                ) => return error,
                Err(error) => {
                    tracing::warn!(%error, "could not read the writes of other servers");
                    tokio::time::sleep(pause_after(&error, RETRY_PAUSE)).await;
                }
            }
        }
    }

    /// Returns the published state if it is known to include every acknowledged write. That holds
    /// if this server has been the only writer since it last caught up, because it publishes before
    /// it responds.
    pub fn known(&self) -> Option<State> {
        let alone_since = self.alone_since()?;
        if self.alone_since.load(Ordering::Acquire) != alone_since {
            return None;
        }
        Some(self.publisher.state())
    }

    /// Returns whether this server is the only writer. After catching up once, it can then serve
    /// reads from the published state alone.
    pub fn is_alone(&self) -> bool {
        self.alone_since().is_some()
    }

    fn alone_since(&self) -> Option<u64> {
        self.job.store.progress()?.alone_since
    }

    /// Returns the newest state, after publishing at least up to it. The cache then has every write
    /// acknowledged before the call.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read, or the instance was deleted or restored.
    pub async fn refresh(&self) -> Result<State> {
        if let Some(state) = self.known() {
            return Ok(state);
        }

        let alone_since = self.alone_since();
        let state = self.catch_up().await?;
        let alone_since = alone_since.unwrap_or(NEVER);
        self.alone_since.store(alone_since, Ordering::Release);
        Ok(state)
    }

    /// Like [`refresh`](Self::refresh), but always reads the store. For callers that know the published
    /// state to be stale.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read, or the instance was deleted or restored.
    pub async fn catch_up(&self) -> Result<State> {
        // A Raft member's view expires if the peer that serves it goes away, so try once more.
        let mut may_retry = self.job.store.member().is_some();
        loop {
            match self.poll_store(Consistency::Linearizable).await {
                Err(Error::Store(StoreError::ViewExpired)) if may_retry => may_retry = false,
                result => return result,
            }
        }
    }

    /// Reads the store's state and publishes at least up to it.
    async fn poll_store(&self, consistency: Consistency) -> Result<State> {
        // Every published state has been committed, so a read that starts afterwards must show it.
        // If it does not, the store has been restored to older data. A Raft member is exempt,
        // because its own store may simply lag behind what it has published.
        let last_published = self.publisher.state();
        let state_key = self.job.layout.state();
        let (view, record) = self.job.store.view_and_get(&state_key, consistency).await?;
        let state = lookup::decode_state(record)?;
        if state.lacks(&last_published) && self.job.store.member().is_none() {
            return Err(Error::InstanceRestored);
        }
        if self.has_published(&state) {
            return Ok(state);
        }

        if self.will_be_published(&state) {
            let mut states = self.publisher.states();
            let published =
                states.wait_for(|published| published.batch.sequence >= state.batch.sequence);
            if let Ok(Ok(_)) = tokio::time::timeout(PUBLISH_GRACE, published).await {
                return Ok(state);
            }
            self.end_relay();
        }

        self.advance(&view, &state).await?;
        Ok(state)
    }

    /// Returns whether the local sequencer or the relay is expected to publish `state`.
    fn will_be_published(&self, state: &State) -> bool {
        let writer = state.batch.writer;
        writer == self.job.writer || writer == self.relaying()
    }

    /// Returns the writer whose batches are being relayed to this server, or [`NO_WRITER`].
    fn relaying(&self) -> u64 {
        self.relaying.load(Ordering::Relaxed)
    }

    /// Stops relying on the relay and goes back to reading the store.
    pub fn end_relay(&self) {
        self.relaying.store(NO_WRITER, Ordering::Relaxed);
        self.missed.notify_one();
    }

    /// Publishes a batch relayed by the leader, if it directly follows the published state.
    pub fn receive_relayed(&self, batch: Bytes) {
        self.update_has_readers();
        let batch = match Relayed::decode(&self.job.layout, batch) {
            Ok(batch) => batch,
            Err(error) => {
                tracing::warn!(%error, "could not decode a batch relayed by the leader");
                return;
            }
        };
        if self.has_published(&batch.state) {
            return;
        }

        // If the batch does not start at the published revision, an earlier one was missed.
        if batch.from != self.publisher.state().revision {
            self.end_relay();
            return;
        }

        if let Some(version) = batch.version {
            self.job.store.note_version(version);
        }
        if let Some(stamp) = &batch.stamp {
            self.publisher.observe(stamp, &self.job);
        }

        let writer = batch.state.batch.writer;
        match batch.payload {
            Payload::Changes(changes) => {
                let batch = self.committed(batch.from, batch.state, changes);
                self.publisher.publish(batch);
            }
            Payload::Summary {
                transitions,
                added_bytes,
            } => self.publisher.publish(Committed {
                state: batch.state,
                from: batch.from,
                changes: Vec::new(),
                admission: Admission::CountsOnly,
                transitions,
                // Any watchers read the events from the store.
                commits: Vec::new(),
                missing: Vec::new(),
                added_bytes,
            }),
        }
        self.relaying.store(writer, Ordering::Relaxed);
    }

    /// Publishes at least up to `state`, which is the state of `view`.
    async fn advance(&self, view: &View, state: &State) -> Result<()> {
        if self.has_published(state) {
            return Ok(());
        }
        let _offer = view.remote().is_some().then(|| self.offer(view, state));
        let _guard = self.pulling.lock().await;

        // A Raft member whose disk lags pulls from another member, which takes round trips. If
        // three tasks wait with views at revisions 10, 11 and 12, one pull up to 12 serves them
        // all. An error is ignored here, because the task that owns that view will repeat the pull
        // when it holds the lock.
        let newest = self.newest_waiting.lock().upgrade();
        if let Some(newer) = newest.as_deref()
            && newer.state.batch.sequence > state.batch.sequence
            && !self.has_published(state)
        {
            let _ = Box::pin(self.pull(&newer.view, &newer.state)).await;
        }
        self.pull(view, state).await
    }

    /// Lets the holder of `pulling` use `view` until the result is dropped.
    fn offer(&self, view: &View, state: &State) -> Arc<WaitingView> {
        let offer = Arc::new(WaitingView {
            view: view.clone(),
            state: *state,
        });
        let mut newest = self.newest_waiting.lock();
        if newest
            .upgrade()
            .is_none_or(|other| other.state.batch.sequence < state.batch.sequence)
        {
            *newest = Arc::downgrade(&offer);
        }
        offer
    }

    /// Does the work of [`advance`](Self::advance), while `pulling` is held.
    async fn pull(&self, view: &View, state: &State) -> Result<()> {
        loop {
            // Other tasks keep publishing, so the published state may get ahead of the view.
            let known = self.publisher.state();
            if state.batch.sequence <= known.batch.sequence {
                return Ok(());
            }

            let rollback_check = self.check_not_rolled_back(view, state, &known);
            let pull = self.read_changes(view, known.revision, state);
            let pull = tokio::time::timeout(PULL_TIME, pull);
            let stamp = writer_record::last(view, &self.job.layout, state.batch.writer);
            let (rollback_check, pulled, stamp) = tokio::join!(rollback_check, pull, stamp);
            rollback_check?;

            if state.auth.enabled && view.remote().is_some() {
                // Load the rules while the peer serves this view. If the peer is lost, this
                // member's own store may lack the rules that authorize the operator.
                let rules = &self.publisher.rules;
                rules.load(state.auth, view, &self.job.layout).await?;
            }
            if state.batch.writer != self.job.writer {
                self.adjust_clocks(view, state, stamp?).await?;
            }

            // If the changes were too many or took too long to read, publish the state without
            // them.
            let batch = match pulled.unwrap_or(Ok(None))? {
                Some(changes) => self.committed(known.revision, *state, changes),
                None => self.committed(NO_REVISION, *state, Vec::new()),
            };
            // If the local sequencer published concurrently, start over so that nothing is
            // published twice.
            if self.publisher.publish_after(&known, batch) {
                self.relay.notify(state);
            }
        }
    }

    /// Adjusts the clocks to the batch of `state`. `last` is the record of its writer, if that exists.
    async fn adjust_clocks(&self, view: &View, state: &State, last: Option<Stamp>) -> Result<()> {
        if let Some(last) = last {
            // A server that was stalled may still consider itself the leader, and its next batch must
            // not carry an old timestamp.
            if last.record.leads {
                self.publisher.clock.advance(last.record.time_ms);
            }
            self.publisher.observe(&last, &self.job);
        } else if let Some(saved) = writer_record::saved(view, &self.job.layout).await?
            && saved.record.sequence == state.batch.sequence
        {
            // The writer has shut down. It may have been a leader, whose deadlines have no margin.
            self.publisher.lease_clock.set_back(saved.lease_ms);
        }
        Ok(())
    }

    /// Fails if the store was rolled back to before `known`, even if other servers have since
    /// written past it.
    async fn check_not_rolled_back(&self, view: &View, state: &State, known: &State) -> Result<()> {
        // Each writer keeps a record of its last batch. Suppose that `known` is batch 50 of writer
        // A, the store is rolled back to batch 40, and writer B continues to batch 60. The state
        // looks newer, but A's record is below 50, which reveals the rollback. This cannot work if
        // A also wrote `state`, because it has then overwritten its record.
        if state.batch.writer == known.batch.writer {
            return Ok(());
        }
        let last = writer_record::last(view, &self.job.layout, known.batch.writer).await?;
        let is_undone = last.is_some_and(|last| last.record.sequence < known.batch.sequence);
        if is_undone || state.lacks(known) {
            return Err(Error::InstanceRestored);
        }
        Ok(())
    }

    /// Publishes all batches up to `state`, the state of `view`, so that a write can be evaluated
    /// against that view.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read or was rolled back to an older state.
    pub async fn publish_up_to(&self, view: &View, state: &State) -> Result<()> {
        if state.lacks(&self.publisher.state()) {
            // The view lacks a batch that this server has published. If the view merely lags, the
            // write's guard will fail, which is harmless. If the store was rolled back, the guard
            // would pass although the cache holds undone writes. A fresh read detects that case.
            self.catch_up().await?;
        }
        self.advance(view, state).await
    }

    /// Builds the batch to publish for the changes between revision `from` and `state`.
    fn committed(&self, from: i64, state: State, changes: Vec<(Revision, Change)>) -> Committed {
        // Changes to users and roles are not in the history. Each raises the auth revision, so
        // their size is estimated from how far that has moved.
        let published_auth_revision = self.publisher.state().auth.revision;
        let auth_changes = state.auth.revision.saturating_sub(published_auth_revision);
        let added = changes
            .iter()
            .map(|(_, change)| change_bytes(&change.key, change.put.as_ref()));

        let is_watched = self.publisher.is_watched();
        let puts = changes.iter().filter_map(|(_, change)| change.put.as_ref());
        let expanded_bytes: u64 = puts.map(|put| put.value.len_bytes()).sum();
        let fits = expanded_bytes <= self.publisher.buffer_bytes() as u64;
        let events = if is_watched && fits {
            self.commits(from, &changes)
        } else {
            None
        };
        let (commits, missing) = events.unwrap_or_default();

        Committed {
            state,
            from,
            commits,
            missing,
            transitions: changes
                .iter()
                .filter_map(|(at, change)| change.transition(*at))
                .collect(),
            // Count at least one byte: leases may have been revoked, so the measured size is no
            // longer exact.
            added_bytes: (auth_changes * CHANGE_BYTES + added.sum::<u64>()).max(1),
            changes: changes
                .into_iter()
                .map(|(_, change)| (change.key, change.put))
                .collect(),
            // Watchers need previous versions, so cache every change.
            admission: if is_watched {
                Admission::All
            } else {
                Admission::Known
            },
        }
    }

    fn has_published(&self, state: &State) -> bool {
        state.batch.sequence <= self.publisher.state().batch.sequence
    }

    /// Reads the changes after revision `from`. Returns `None` if there are too many or some may
    /// have been compacted.
    async fn read_changes(
        &self,
        view: &View,
        from: i64,
        state: &State,
    ) -> Result<Option<Vec<(Revision, Change)>>> {
        let layout = &self.job.layout;
        if state.revision - from > PULL_CHANGES_MAX as i64 {
            return Ok(None);
        }
        // A compaction has passed `from`, but it deletes the history in the background, so the
        // changes may all still be there. If any may be gone, applying the rest would leave the
        // cache with wrong values.
        if from < state.compacted && !retention::is_complete_from(view, layout, from).await? {
            return Ok(None);
        }

        let mut next = Some(changes::after(layout, from));
        let mut pulled = Vec::new();
        let mut bytes = 0;
        // Large values are stored apart from their changes, and are read here for two purposes:
        // watch events carry them, and the size of the instance on a local disk counts their
        // compressed length, which the change does not record. Otherwise they are left out, and
        // readers load the ones that they ask for.
        let counts_size = self.publisher.size.estimate().is_some() && self.job.store.is_on_disk();
        let needs_values = self.publisher.is_watched() || counts_size;
        while let Some(start) = next {
            let (page, next_start) = if needs_values {
                changes::page_with_values(view, layout, &start, state.revision).await?
            } else {
                changes::page(view, layout, &start, state.revision).await?
            };
            for (_, change) in &page {
                let put = change.put.as_ref().filter(|put| put.value.held().is_some());
                bytes += CHANGE_MEMORY_BYTES
                    + change.key.len()
                    + put.map_or(0, |put| put.value.len_bytes() as usize);
            }
            pulled.extend(page);
            next = next_start;
            if pulled.len() > PULL_CHANGES_MAX || bytes > self.publisher.buffer_bytes() {
                return Ok(None);
            }
        }
        Ok(Some(pulled))
    }

    /// Builds the watch events for the changes after revision `from`. Returns `None` if a new value
    /// is not in memory.
    fn commits(
        &self,
        from: i64,
        changes: &[(Revision, Change)],
    ) -> Option<(Vec<Commit>, MissingValues)> {
        // The version of each changed key before the transaction at hand, or `None` if it had none.
        let mut versions_before = HashMap::new();
        let mut commits = Vec::new();
        let mut missing = Vec::new();
        for transaction in changes.chunk_by(|(one, _), (next, _)| one.main == next.main) {
            // Copy the changes: events wait for slow clients, and a slice could keep a whole log
            // entry alive.
            let copies = transaction
                .iter()
                .map(|(at, change)| (*at, change.detached()));
            let transaction: Vec<_> = copies.collect();
            let mut events = Vec::with_capacity(transaction.len());
            for (revision, change) in &transaction {
                let previous = versions_before.entry(change.key.clone());
                let previous = previous.or_insert_with(|| self.previous(change, from));
                // A put after a delete in the same transaction replaces nothing.
                let replaced = change.replaced.and(previous.clone());
                let prev_kv =
                    replaced.map(|previous| previous.into_prev_kv(&change.key, &mut missing));
                events.push(event(*revision, change, prev_kv)?);
            }

            // Every event of a transaction shows the version from before the transaction.
            let updated = transaction
                .iter()
                .map(|(_, change)| (change.key.clone(), change.put.clone().map(Previous::Known)));
            versions_before.extend(updated);
            let (first_change, _) = &transaction[0];
            let revision = first_change.main;
            commits.push(Commit { revision, events });
        }
        Some((commits, missing))
    }

    /// Returns what is known of the version at revision `from` that `change` replaces.
    fn previous(&self, change: &Change, from: i64) -> Option<Previous> {
        let revision = change.replaced?.revision;
        if let Ok(Some(Some(cached))) = self.publisher.cache.get(&change.key, from) {
            return Some(Previous::Known(cached));
        }
        let new_bytes = change
            .put
            .as_ref()
            .map(|put| put.value.len_bytes() as usize);
        Some(Previous::Stored(
            revision,
            new_bytes.unwrap_or(BLOB_CHUNK_BYTES),
        ))
    }
}

/// Builds the watch event for a change. Returns `None` if its value is not in memory or cannot be
/// expanded.
fn event(revision: Revision, change: &Change, prev_kv: Option<KeyValue>) -> Option<Event> {
    let to_key_value = |current: &Current| {
        let value = current.value.expanded()?.ok()?;
        Some(current.to_key_value(change.key.clone(), value))
    };
    let (kind, kv) = match &change.put {
        Some(put) => (EventType::Put, to_key_value(put)?),
        None => {
            let kv = KeyValue {
                key: change.key.clone(),
                mod_revision: revision.main,
                ..KeyValue::default()
            };
            (EventType::Delete, kv)
        }
    };
    Some(Event {
        r#type: kind.into(),
        kv: Some(kv),
        prev_kv,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
