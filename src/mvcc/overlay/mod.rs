//! The write overlay: the keyspace as it will be once the batch under construction is committed.
//!
//! Requests read and write through an [`Overlay`], so each one sees the changes of the earlier
//! requests in its batch. Data that the batch has not changed comes from the [`Base`].

pub(crate) mod base;
mod leases;
pub(crate) mod steps;
mod values;

pub use leases::attached_keys;

use super::keyspace::lookup::Item;
use crate::error::{Error, Result};
use crate::mvcc::auth::Rules;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::arena::Arena;
use crate::mvcc::keyspace::lease_clock::LeaseClock;
use crate::mvcc::keyspace::{
    BlobRef, Change, Current, KeyRange, KeyTransition, Layout, LeaseRecord, Revision, State, Value,
    blob,
};
use crate::mvcc::read::{self, Cursor, KeyOverlay};
use crate::mvcc::stats::Tally;
use crate::mvcc::tenant::usage::change_bytes;
use crate::mvcc::watch::{Commit, event_bytes};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use crate::store::{Op, Store, StoreError};
use base::Base;
use bytes::Bytes;
use foldhash::{HashMap, HashMapExt};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use steps::Steps;
use tokio::task::coop::consume_budget;
use tokio::time::Instant;

/// Initial capacity of the key map. It equals the largest number of requests that the sequencer
/// waits for before it commits a batch.
const KEYS_EXPECTED: usize = 128;

/// Limit on the events that a batch keeps in memory. Above it, watchers read the events from the
/// store.
const EVENTS_BYTES_MAX: usize = 32 << 20;

/// Limit on the memory used by a batch's responses. A small transaction can read the same keys many
/// times.
const RESPONSES_BYTES_MAX: usize = 256 << 20;

/// How long one request may keep reading, and so block all others, before the sequencer defers it.
///
/// This matches the lifetime of a FoundationDB view. Views of the disk store never expire, and even
/// a small transaction can read the whole keyspace thousands of times.
pub const MAX_READ_TIME: Duration = Duration::from_secs(5);

/// A transaction with this many changes counts as large. If one with fewer is slow, the cause is the
/// store or its reads.
pub const MANY_CHANGES: u32 = 256;

/// A large value whose chunks were written to the store before its request was queued.
#[derive(Debug, Clone)]
pub struct Staged {
    /// The value, sharing its buffer with the request.
    pub value: Bytes,
    /// The location of the chunks.
    pub blob: BlobRef,
}

/// Uncommitted changes on top of a [`Base`], and the store ops that will commit them.
pub struct Overlay {
    base: Base,
    layout: Layout,
    /// The state including all changes so far.
    pub state: State,
    /// Operation counts so far.
    pub tally: Tally,
    /// The store on which a range read opens a new view, at the same revision, if its view expires.
    /// Set only when the overlay serves a read-only request.
    pub resume_from: Option<Store>,
    /// The time after which the current request may not start another read. `None` if the request
    /// blocks no other requests.
    pub deadline: Option<Instant>,
    /// The store's limit on the size of a batch's ops.
    pub batch_bytes: usize,
    /// Budget for the bytes that puts with `ignore_value` rewrite. Once it is spent, further such
    /// puts are rejected.
    pub kept_bytes_max: u64,
    /// Whether other servers hold replicas, which may be intact where this copy is corrupt.
    pub has_replicas: bool,
    /// What to add to each lease deadline. See [`LeaseClock::margin_ms`].
    pub lease_margin_ms: i64,
    /// Whether a request among those being prefetched reads the values of its keys.
    pub wants_values: bool,
    /// Whether an expired lease may lose only some of its keys, so that the batch stays small.
    pub expires_in_parts: bool,
    /// Commits the changes of a transaction that does not fit in one batch.
    steps: Option<Box<Steps>>,
    /// The changed keys.
    keys: KeyOverlay,
    /// The current version of every key that was read or changed.
    known: HashMap<Bytes, Option<Current>>,
    /// Key creations and deletions, in revision order.
    turns: Vec<KeyTransition>,
    leases: HashMap<i64, Option<LeaseRecord>>,
    /// Cached pages of the keys that were attached to leases before this batch. Maps a lease and a
    /// start key to the page and whether more keys follow.
    attached: BTreeMap<(i64, Bytes), (Vec<Bytes>, bool)>,
    /// Approximate size of the cached pages of large leases.
    attached_bytes: usize,
    /// Whether prefetching the keys of a revoked lease hit corrupt data.
    has_corrupt_lease_keys: bool,
    /// The auth rules, if the batch has changed them.
    rules: Option<Arc<Rules>>,
    /// Keys that the batch attached to (`true`) or detached from (`false`) a lease.
    attachments: BTreeMap<(i64, Bytes), bool>,
    /// Staged values, and whether a put has used each.
    staged: Vec<(Staged, bool)>,
    ops: Vec<Op>,
    ops_bytes: usize,
    /// Approximate size of the live records, whose ops are only built in [`finish`](Self::finish).
    live_bytes: usize,
    /// Approximate size of the key-value pairs in the responses.
    response_bytes: usize,
    /// The arena from which store keys and records are allocated.
    arena: Arena,
    added_bytes: u64,
    /// The revision of the base.
    base_revision: i64,
    /// Number of changes in the current transaction.
    written: u32,
    /// Whether events are being collected for watchers.
    is_watched: bool,
    commits: Vec<Commit>,
    /// Events of the current transaction.
    events: Vec<Event>,
    /// Index in `events` of each key's first event. Built only once the transaction writes a key
    /// twice.
    first_events: HashMap<Bytes, usize>,
    /// Total size of the batch's events.
    events_bytes: usize,
}

/// The result of a finished batch.
pub struct Outcome {
    /// The state to commit.
    pub state: State,
    /// The ops to commit, except the one that writes the state record.
    pub ops: Vec<Op>,
    /// The new version of each changed key, or `None` if it was deleted.
    pub changes: Vec<(Bytes, Option<Current>)>,
    /// Key creations and deletions, in revision order.
    pub turns: Vec<KeyTransition>,
    /// Events for watchers. Empty if there were no watchers or the events were too large.
    pub commits: Vec<Commit>,
    /// Growth of the instance in bytes.
    pub added_bytes: u64,
}

impl Overlay {
    /// Creates an empty overlay over `base`, which must be at `state`.
    pub fn new(base: Base, state: State) -> Self {
        Self {
            layout: base.layout.clone(),
            is_watched: base.is_watched(),
            base,
            base_revision: state.revision,
            state,
            tally: Tally::default(),
            resume_from: None,
            deadline: None,
            batch_bytes: usize::MAX,
            kept_bytes_max: u64::MAX,
            has_replicas: false,
            lease_margin_ms: 0,
            wants_values: false,
            expires_in_parts: false,
            steps: None,
            keys: KeyOverlay::new(),
            known: HashMap::with_capacity(KEYS_EXPECTED),
            turns: Vec::new(),
            leases: HashMap::new(),
            attached: BTreeMap::new(),
            attached_bytes: 0,
            has_corrupt_lease_keys: false,
            rules: None,
            attachments: BTreeMap::new(),
            staged: Vec::new(),
            ops: Vec::new(),
            ops_bytes: 0,
            live_bytes: 0,
            response_bytes: 0,
            arena: Arena::new(),
            added_bytes: 0,
            written: 0,
            commits: Vec::new(),
            events: Vec::new(),
            first_events: HashMap::new(),
            events_bytes: 0,
        }
    }

    /// Returns the clock that lease deadlines refer to.
    pub fn clock(&self) -> &LeaseClock {
        self.base.clock()
    }

    /// See [`Base::read_until`].
    pub fn read_until(&self) -> Instant {
        self.base.read_until()
    }

    /// See [`Base::is_readable`].
    pub fn is_readable(&self) -> bool {
        self.base.is_readable()
    }

    /// Loads keys and leases that upcoming requests will need, with concurrent reads.
    pub async fn prefetch(&mut self, keys: Vec<Bytes>, leases: Vec<i64>) -> Result<()> {
        self.prefetch_headers(&keys, leases).await?;
        match self.wants_values || self.is_watched {
            true => self.prefetch_values(&keys).await,
            false => Ok(()),
        }
    }

    async fn prefetch_headers(&mut self, keys: &[Bytes], mut leases: Vec<i64>) -> Result<()> {
        // Do not reload known leases: the batch may have changed them.
        leases.retain(|id| !self.leases.contains_key(id));
        let mut missing = BTreeSet::new();
        for (key, known) in keys.iter().zip(self.base.known(keys)?) {
            match known {
                _ if self.knows(key) => {}
                Some(found) => self.learn(key.clone(), found),
                None => {
                    missing.insert(key.clone());
                }
            }
        }
        if missing.is_empty() && leases.is_empty() {
            return Ok(());
        }
        let store_keys: Vec<Bytes> = missing
            .iter()
            .map(|key| self.layout.current(key))
            .chain(leases.iter().map(|id| self.layout.lease(*id)))
            .collect();
        let view = self.base.view().await?;
        let mut records = view.get_many(&store_keys).await?.into_iter();
        for (key, record) in missing.into_iter().zip(records.by_ref()) {
            let found = record.map(Current::decode).transpose()?;
            self.learn(key, found);
        }
        for (id, record) in leases.into_iter().zip(records) {
            let found = record.map(LeaseRecord::decode).transpose()?;
            self.leases.insert(id, found);
        }
        Ok(())
    }

    /// Returns whether events are being collected, which hold the previous value of each key.
    pub fn is_watched(&self) -> bool {
        self.is_watched
    }

    /// Returns whether `key` is available without a read.
    pub fn knows(&self, key: &Bytes) -> bool {
        self.known.contains_key(key)
    }

    /// Records the version that `key` had before the batch.
    pub fn learn(&mut self, key: Bytes, found: Option<Current>) {
        self.known.insert(key, found);
    }

    /// Drops keys that were read but not changed, to free their values. They can be read again.
    pub fn forget_unchanged(&mut self) {
        let is_changed = |current: &Current| current.mod_revision > self.base_revision;
        self.known
            .retain(|_, found| found.as_ref().is_none_or(is_changed));
    }

    /// Registers values whose chunks are already in the store.
    pub fn add_staged(&mut self, staged: impl IntoIterator<Item = Staged>) {
        self.staged
            .extend(staged.into_iter().map(|staged| (staged, false)));
    }

    /// Returns the approximate size of the batch's ops and responses so far.
    pub fn bytes(&self) -> usize {
        self.ops_bytes + self.live_bytes + self.response_bytes
    }

    /// Returns whether the batch is already certain to be rejected as too large.
    ///
    /// Its requests will then be retried in smaller batches or rejected. The responses computed
    /// here are discarded, so evaluation can stop early.
    pub fn is_too_large(&self) -> bool {
        self.ops_bytes > self.batch_bytes || self.response_bytes > RESPONSES_BYTES_MAX
    }

    /// Fails if the responses use too much memory.
    pub fn check_response_size(&self) -> Result<()> {
        let (bytes, max) = (self.response_bytes, RESPONSES_BYTES_MAX);
        match bytes > max {
            true => Err(Error::AnswerTooLarge { bytes, max }),
            false => Ok(()),
        }
    }

    /// Returns whether a read at `revision` would need uncommitted changes.
    pub fn is_ahead_of(&self, revision: i64) -> bool {
        revision > self.base_revision && self.state.revision > self.base_revision
    }

    /// Returns the revision that reads see. Once the current transaction has written, this is its
    /// own revision.
    pub fn read_revision(&self) -> i64 {
        self.state.revision + i64::from(self.written > 0)
    }

    /// Returns the number of changes in the current transaction.
    pub fn written(&self) -> u32 {
        self.written
    }

    /// Returns the live version of a key.
    pub async fn get(&mut self, key: &Bytes) -> Result<Option<Current>> {
        if let Some(known) = self.known.get(key) {
            return Ok(known.clone());
        }
        let found = match self.base.current(key).await {
            Err(error) if error.is_permanent() => Box::pin(self.base.current_from_history(key))
                .await
                .ok_or(error)?,
            found => found?,
        };
        self.learn(key.clone(), found.clone());
        Ok(found)
    }

    /// Fails with `ViewExpired` if the current request has been reading for too long, as it would
    /// on FoundationDB.
    pub fn check_deadline(&self) -> Result<()> {
        match self.deadline {
            Some(deadline) if deadline <= Instant::now() => Err(StoreError::ViewExpired.into()),
            _ => Ok(()),
        }
    }

    /// Converts a key's live version to the form that clients see.
    async fn key_value(&self, key: &Bytes, current: &Current) -> Result<KeyValue> {
        let value = self.value(&current.value).await?;
        Ok(current.to_key_value(key.clone(), value))
    }

    /// Returns the `prev_kv` for a response and counts its size.
    pub async fn prev_kv(&mut self, key: &Bytes, before: &Current) -> Result<KeyValue> {
        let prev_kv = self.key_value(key, before).await?;
        self.response_bytes += key_value_bytes(&prev_kv);
        Ok(prev_kv)
    }

    /// Returns a copy of the uncommitted changes within `range`.
    pub fn changed(&self, range: &KeyRange) -> KeyOverlay {
        let tail = self.keys.range::<Bytes, _>(range.start()..);
        let changed = tail.take_while(|(key, _)| range.contains(key));
        changed
            .map(|(key, change)| (key.clone(), change.clone()))
            .collect()
    }

    /// Returns a cursor over the live keys in `range`, given the result of
    /// [`changed`](Self::changed). It does not see later changes.
    pub async fn items<'a>(&self, range: KeyRange, changed: &'a KeyOverlay) -> Result<Cursor<'a>> {
        self.cursor(changed, range, 0, usize::MAX).await
    }

    /// Executes a range request. The caller must have validated its revision.
    pub async fn range(&mut self, request: &RangeRequest) -> Result<RangeResponse> {
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let wanted = read::items_wanted(request);
        let cursor = self.cursor(&self.keys, range, request.revision, wanted);
        let cursor = cursor.await?;
        let response = read::range(cursor, request, self.read_revision()).await?;
        self.response_bytes += response.kvs.iter().map(key_value_bytes).sum::<usize>();
        Ok(response)
    }

    /// Returns a snapshot of a single-key range, if the key and its value are loaded.
    fn point(&self, range: &KeyRange) -> Option<Snapshot> {
        let KeyRange::Point(key) = range else {
            return None;
        };
        let found = self
            .known
            .get(key)?
            .clone()
            .map(|current| (key.clone(), current));
        let is_blob = |(_, current): &Item| matches!(current.value, Value::Blob(_));
        (!found.as_ref().is_some_and(is_blob)).then(|| Snapshot::point(self.state.revision, found))
    }

    /// Returns a cursor that can yield the first `wanted` items of `range` and its total count.
    async fn cursor<'a>(
        &self,
        overlay: &'a KeyOverlay,
        range: KeyRange,
        revision: i64,
        wanted: usize,
    ) -> Result<Cursor<'a>> {
        let layout = self.layout.clone();
        if revision <= 0
            && let Some(snapshot) = self.point(&range)
        {
            return Ok(Cursor::cached(layout, snapshot, None, range));
        }
        self.check_deadline()?;
        // A transaction can have very many ranges, and short ones never yield on their own.
        consume_budget().await;
        // The cache's counts exclude uncommitted changes, so with any changes the whole range has
        // to be scanned.
        let is_changed = !overlay.is_empty();
        let limit = if is_changed { usize::MAX } else { wanted };
        if revision <= 0
            && let Some(snapshot) = self.base.snapshot(&range, limit)?
            && (wanted == 0 || snapshot.has_values())
        {
            let overlay = is_changed.then_some(overlay);
            let cursor = Cursor::cached(layout, snapshot, overlay, range);
            return Ok(cursor.until(self.deadline));
        }
        let view = self.base.view().await?.clone();
        if let Some(store) = self.resume_from.clone() {
            let state = &self.state;
            return Ok(Cursor::open(store, layout, view, state, range, revision));
        }
        let cursor = Cursor::over(layout, view, overlay, &self.state, range, revision);
        Ok(cursor.until(self.deadline))
    }

    /// Writes a key and returns its previous version.
    pub async fn put(&mut self, key: Bytes, value: Bytes, lease: i64) -> Result<Option<Current>> {
        let (key, value) = self.detached(key, value);
        let before = self.get(&key).await?;
        let revision = self.next_revision();
        let put = Current {
            create_revision: before
                .as_ref()
                .map_or(revision.main, |before| before.create_revision),
            mod_revision: revision.main,
            sub: revision.sub,
            version: before.as_ref().map_or(1, |before| before.version + 1),
            lease,
            value: self.store_value(&value),
        };
        self.move_lease(
            &key,
            before.as_ref().map_or(0, |before| before.lease),
            lease,
        );
        if self.is_watched {
            let event = Event {
                r#type: EventType::Put.into(),
                kv: Some(put.to_key_value(key.clone(), value)),
                prev_kv: self.event_prev_kv(&key, before.as_ref()).await?,
            };
            self.push_event(event);
        }
        self.record(revision, key, Some(put), before.as_ref());
        Ok(before)
    }

    /// Deletes a live key.
    pub async fn delete(&mut self, key: Bytes, before: &Current) -> Result<()> {
        // Copy the key: the batch retains it, and a slice would keep the whole page it was read
        // from alive.
        let key = Bytes::copy_from_slice(&key);
        let revision = self.next_revision();
        if self.is_watched {
            let event = Event {
                r#type: EventType::Delete.into(),
                kv: Some(KeyValue {
                    key: key.clone(),
                    mod_revision: revision.main,
                    ..Default::default()
                }),
                prev_kv: self.event_prev_kv(&key, Some(before)).await?,
            };
            self.push_event(event);
        }
        // Make changes only after every read that can fail, so that a corrupt key is left
        // untouched.
        self.move_lease(&key, before.lease, 0);
        self.record(revision, key, None, Some(before));
        Ok(())
    }

    /// Stops collecting events, so that watchers read the whole batch from the store.
    fn drop_events(&mut self) {
        self.is_watched = false;
        self.commits = Vec::new();
        self.events = Vec::new();
        self.first_events = HashMap::new();
    }

    fn push_event(&mut self, event: Event) {
        self.events_bytes += event_bytes(&event);
        if self.events_bytes > EVENTS_BYTES_MAX {
            self.drop_events();
        }
        if !self.is_watched {
            return;
        }
        if !self.first_events.is_empty()
            && let Some(kv) = &event.kv
        {
            let first = self.first_events.entry(kv.key.clone());
            first.or_insert(self.events.len());
        }
        // Most transactions have a single event, and events are large.
        if self.events.is_empty() {
            self.events.reserve_exact(1);
        }
        self.events.push(event);
    }

    /// Returns the `prev_kv` for a watch event. This is the version before the transaction, even if
    /// the transaction has already written the key.
    async fn event_prev_kv(
        &mut self,
        key: &Bytes,
        before: Option<&Current>,
    ) -> Result<Option<KeyValue>> {
        let Some(before) = before else {
            return Ok(None);
        };
        if before.mod_revision <= self.state.revision {
            return match self.key_value(key, before).await {
                // The write does not need the corrupt value. Watchers read this batch from the
                // store instead, which fails only for those that ask for the value.
                Err(Error::Store(StoreError::Unreadable(_)) | Error::CorruptRecord { .. }) => {
                    self.drop_events();
                    Ok(None)
                }
                read => read.map(Some),
            };
        }
        if self.first_events.is_empty() {
            // Iterate in reverse, so that each key's first event ends up in the map.
            let events = self.events.iter().enumerate().rev();
            let keyed = events.filter_map(|(index, event)| event.kv.as_ref().zip(Some(index)));
            self.first_events = keyed.map(|(kv, index)| (kv.key.clone(), index)).collect();
        }
        let first = self.first_events.get(key);
        Ok(first.and_then(|first| self.events[*first].prev_kv.clone()))
    }

    /// Ends the current transaction. The revision advances only if it changed something.
    pub fn end_transaction(&mut self) {
        self.tally.end_transaction();
        if self.written == 0 {
            return;
        }
        self.written = 0;
        self.state.revision += 1;
        if self.is_watched {
            self.commits.push(Commit {
                revision: self.state.revision,
                events: std::mem::take(&mut self.events),
            });
            self.first_events.clear();
        }
    }

    /// Returns the auth rules.
    pub async fn rules(&self) -> Result<Arc<Rules>> {
        match &self.rules {
            Some(rules) => Ok(rules.clone()),
            None => self.base.rules().await,
        }
    }

    /// Replaces the auth rules.
    pub fn set_rules(&mut self, previous: &Rules, rules: Rules) {
        for op in rules.ops(previous, &self.layout.clone()) {
            // Count deletions too. While `added_bytes` stays zero, the last measured size of the
            // instance is considered exact.
            self.added_bytes += op.size_bytes() as u64;
            self.push(op);
        }
        self.state.auth = rules.state;
        self.rules = Some(Arc::new(rules));
    }

    /// Reads a metadata record.
    pub async fn meta(&self, name: &str) -> Result<Option<Bytes>> {
        let key = self.layout.meta(name);
        let written = self.ops.iter().rev().find_map(|op| match op {
            Op::Set(at, value) if *at == key => Some(value.clone()),
            _ => None,
        });
        match written {
            Some(value) => Ok(Some(value)),
            None => Ok(self.base.view().await?.get(&key).await?),
        }
    }

    /// Writes a metadata record.
    pub fn set_meta(&mut self, name: &str, value: Bytes) {
        let key = self.layout.meta(name);
        self.push(Op::Set(key, value));
    }

    /// Returns whether there is nothing to commit. `before` is the state that the overlay started
    /// from.
    pub fn is_unchanged(&self, before: &State) -> bool {
        // Staged chunks that no request used must be removed.
        let has_unused_chunks = !self.staged.is_empty();
        self.ops.is_empty() && self.keys.is_empty() && !has_unused_chunks && self.state == *before
    }

    /// Builds the ops for the live versions and attachments of the changed keys, and returns the
    /// changes.
    fn push_live_records(&mut self) -> Vec<(Bytes, Option<Current>)> {
        let changes: Vec<_> = std::mem::take(&mut self.keys).into_iter().collect();
        for (key, change) in &changes {
            let layout = &self.layout;
            let at = self.arena.alloc(|buffer| layout.put_current(key, buffer));
            let op = match change {
                Some(current) => Op::Set(at, self.arena.alloc(|buffer| current.put(buffer))),
                None => Op::Clear(at),
            };
            self.push(op);
        }
        for ((lease, key), attached) in std::mem::take(&mut self.attachments) {
            let at = self.layout.attachment(lease, &key);
            self.push(if attached {
                Op::Set(at, Bytes::new())
            } else {
                Op::Clear(at)
            });
        }
        changes
    }

    /// Finishes the batch and builds its remaining ops.
    pub fn finish(mut self) -> Outcome {
        let changes = self.push_live_records();
        for (staged, used) in std::mem::take(&mut self.staged) {
            self.push(Op::Clear(self.layout.staged(staged.blob.id)));
            if !used {
                self.push(blob::clear(&self.layout, &staged.blob));
            }
        }
        Outcome {
            state: self.state,
            ops: self.ops,
            changes,
            turns: self.turns,
            commits: self.commits,
            added_bytes: self.added_bytes,
        }
    }

    fn next_revision(&self) -> Revision {
        Revision {
            main: self.state.revision + 1,
            sub: self.written,
        }
    }

    fn record(
        &mut self,
        revision: Revision,
        key: Bytes,
        put: Option<Current>,
        before: Option<&Current>,
    ) {
        self.written += 1;
        if self.written.is_multiple_of(MANY_CHANGES) {
            self.base.record_progress();
        }
        self.added_bytes += change_bytes(&key, put.as_ref());
        let change = Change {
            key,
            put,
            replaced: before.map(Current::as_replaced),
        };
        self.turns.extend(change.turn(revision));
        let layout = &self.layout;
        let at = self
            .arena
            .alloc(|buffer| layout.put_history(revision, buffer));
        let record = self.arena.alloc(|buffer| change.put(buffer));
        self.push(Op::Set(at, record));
        if let Some(record) = change.index_record() {
            self.push(Op::Set(self.layout.index(&change.key, revision), record));
        }
        // The live record, written at the end of the batch, holds a second copy of an inline value.
        self.live_bytes += change.key.len() + change.value_bytes();
        self.known.insert(change.key.clone(), change.put.clone());
        self.keys.insert(change.key, change.put);
    }

    fn push(&mut self, op: Op) {
        self.ops_bytes += op.size_bytes();
        self.ops.push(op);
    }
}

/// Returns the memory used by a key-value pair in a response.
fn key_value_bytes(kv: &KeyValue) -> usize {
    size_of::<KeyValue>() + kv.key.len() + kv.value.len()
}

/// Number of keys at which a prefetch stops covering further requests. It is enough for a full
/// batch of puts. A prefetch also loads the values, and the values of all queued transactions might
/// not fit in memory.
pub const MAX_PREFETCH_KEYS: usize = 1024;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
