//! The keyspace as it will be once the batch being built is committed.

mod leases;

pub use leases::attached_keys;

use super::base::Base;
use crate::error::{Error, Result};
use crate::mvcc::auth::Rules;
use crate::mvcc::cache::Snapshot;
use crate::mvcc::keyspace::arena::Pieces;
use crate::mvcc::keyspace::blob;
use crate::mvcc::keyspace::clock::Clock;
use crate::mvcc::keyspace::{
    BLOB_THRESHOLD_BYTES, BlobRef, Change, Current, KeyRange, Layout, LeaseRecord, Revision, State,
    Turn, Value,
};
use crate::mvcc::read::{self, Cursor, Item, Overlay};
use crate::mvcc::stats::Tally;
use crate::mvcc::tenant::usage::change_bytes;
use crate::mvcc::watch::{Commit, event_bytes};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse};
use crate::pb::mvccpb::{Event, KeyValue, event::EventType};
use crate::store::{Op, Store, StoreError};
use bytes::Bytes;
use foldhash::{HashMap, HashMapExt};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::task::coop::consume_budget;
use tokio::time::Instant;

/// Keys for which there is room at first: those of the requests that a batch waits for.
const KEYS_EXPECTED: usize = 128;

/// Bytes of events that a batch brings along. Where there are more, watchers read them from the store.
const EVENTS_BYTES_MAX: usize = 32 << 20;

/// Bytes of memory that the answers of a batch may take: a transaction may read the same keys again and again.
const ANSWERS_BYTES_MAX: usize = 256 << 20;

/// A value whose pieces are in the store already.
#[derive(Debug, Clone)]
pub struct Staged {
    /// The value, as the request holds it.
    pub value: Bytes,
    /// Where its pieces are.
    pub blob: BlobRef,
}

/// A base, the changes made over it, and the ops that will make them true.
pub struct Scratch {
    base: Base,
    layout: Layout,
    /// As if all changes were committed.
    pub state: State,
    /// What the requests did so far.
    pub tally: Tally,
    /// Where ranges go on that outlast their view, as of the same revision. For those alone who change nothing.
    pub lasting: Option<Store>,
    /// Until when the request under way may begin to read more; `None` for those who hold up nobody.
    pub deadline: Option<Instant>,
    /// Bytes of ops that the store takes in a batch.
    pub batch_bytes: usize,
    /// Once puts have written so many bytes of values again that they did not bring, further ones are refused.
    pub kept_bytes_max: u64,
    /// Whether other servers have copies of the data, which may be whole where this one is damaged.
    pub has_replicas: bool,
    /// What it has changed.
    keys: Overlay,
    /// What keys are that it has changed or read.
    known: HashMap<Bytes, Option<Current>>,
    /// Keys that came or went, transaction by transaction.
    turns: Vec<Turn>,
    leases: HashMap<i64, Option<LeaseRecord>>,
    /// Keys that hung on leases before this batch, where they were read: the first ones from a key on, and whether there
    /// are more.
    attached: BTreeMap<(i64, Bytes), (Vec<Bytes>, bool)>,
    /// About what those take that are many and kept.
    attached_bytes: usize,
    /// Whether some of the keys that end with their lease are damaged.
    is_ending_damaged: bool,
    /// Who may do what, if the batch has changed it.
    rules: Option<Arc<Rules>>,
    attachments: BTreeMap<(i64, Bytes), bool>,
    staged: Vec<(Staged, bool)>,
    ops: Vec<Op>,
    ops_bytes: usize,
    /// About what the live records will have, for which the ops are made last.
    live_bytes: usize,
    /// About what the keys take that its requests are answered.
    answer_bytes: usize,
    /// Of which keys and records are made.
    pieces: Pieces,
    added_bytes: u64,
    /// The revision it began with.
    from: i64,
    /// Changes of the transaction under way.
    written: u32,
    /// Whether anybody wants to see events.
    is_watched: bool,
    commits: Vec<Commit>,
    /// Events of the transaction under way.
    events: Vec<Event>,
    /// Where among them the first one of each key is; only once the transaction has written a key again.
    first_events: HashMap<Bytes, usize>,
    /// Of all events.
    events_bytes: usize,
}

/// What a batch came to.
pub struct Outcome {
    /// The state to commit.
    pub state: State,
    /// The ops to commit, but for the state's own.
    pub ops: Vec<Op>,
    /// What each key became.
    pub changes: Vec<(Bytes, Option<Current>)>,
    /// Which keys came or went.
    pub turns: Vec<Turn>,
    /// What watchers will see; nothing, if there were none.
    pub commits: Vec<Commit>,
    /// What the instance takes more, in bytes.
    pub added_bytes: u64,
}

impl Scratch {
    /// Nothing changed yet.
    pub fn new(base: Base, state: State) -> Self {
        Self {
            layout: base.layout.clone(),
            is_watched: base.is_watched(),
            base,
            from: state.revision,
            state,
            tally: Tally::default(),
            lasting: None,
            deadline: None,
            batch_bytes: usize::MAX,
            kept_bytes_max: u64::MAX,
            has_replicas: false,
            keys: Overlay::new(),
            known: HashMap::with_capacity(KEYS_EXPECTED),
            turns: Vec::new(),
            leases: HashMap::new(),
            attached: BTreeMap::new(),
            attached_bytes: 0,
            is_ending_damaged: false,
            rules: None,
            attachments: BTreeMap::new(),
            staged: Vec::new(),
            ops: Vec::new(),
            ops_bytes: 0,
            live_bytes: 0,
            answer_bytes: 0,
            pieces: Pieces::new(),
            added_bytes: 0,
            written: 0,
            commits: Vec::new(),
            events: Vec::new(),
            first_events: HashMap::new(),
            events_bytes: 0,
        }
    }

    /// The time by which leases end.
    pub fn clock(&self) -> &Clock {
        self.base.clock()
    }

    /// Until when its base [was read](Base::read_until).
    pub fn read_until(&self) -> Instant {
        self.base.read_until()
    }

    /// Whether its base [can be read](Base::is_readable).
    pub fn is_readable(&self) -> bool {
        self.base.is_readable()
    }

    /// Reads keys and leases that requests will ask for, all at once.
    pub async fn prefetch(&mut self, keys: Vec<Bytes>, mut leases: Vec<i64>) -> Result<()> {
        // The batch may have changed those it knows.
        leases.retain(|id| !self.leases.contains_key(id));
        let mut missing = BTreeSet::new();
        for (key, known) in keys.iter().zip(self.base.known(&keys)?) {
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

    /// Whether it can tell a key without reading.
    pub fn knows(&self, key: &Bytes) -> bool {
        self.known.contains_key(key)
    }

    /// Tells it what a key was before the batch.
    pub fn learn(&mut self, key: Bytes, found: Option<Current>) {
        self.known.insert(key, found);
    }

    /// Forgets keys that the batch has read and not changed: their values take memory, and can be read again.
    pub fn forget_unchanged(&mut self) {
        let is_changed = |current: &Current| current.mod_revision > self.from;
        self.known
            .retain(|_, found| found.as_ref().is_none_or(is_changed));
    }

    /// Makes values known whose pieces are in the store already.
    pub fn add_staged(&mut self, staged: impl IntoIterator<Item = Staged>) {
        self.staged
            .extend(staged.into_iter().map(|staged| (staged, false)));
    }

    /// About how many bytes the ops of the batch and its answers have so far.
    pub fn bytes(&self) -> usize {
        self.ops_bytes + self.live_bytes + self.answer_bytes
    }

    /// Whether the batch will be refused, whatever follows. Its requests are evaluated again then, in smaller
    /// ones, or refused: nobody hears what they are answered here, so none need be done to its end.
    pub fn is_too_large(&self) -> bool {
        self.ops_bytes > self.batch_bytes || self.answer_bytes > ANSWERS_BYTES_MAX
    }

    /// Refuses answers that take too much memory.
    pub fn check_answers(&self) -> Result<()> {
        let (bytes, max) = (self.answer_bytes, ANSWERS_BYTES_MAX);
        match bytes > max {
            true => Err(Error::AnswerTooLarge { bytes, max }),
            false => Ok(()),
        }
    }

    /// Whether a read at `revision` would have to see changes that are only here.
    pub fn is_ahead_of(&self, revision: i64) -> bool {
        revision > self.from && self.state.revision > self.from
    }

    /// The revision a read sees now: that of the transaction under way once it changed something.
    pub fn read_revision(&self) -> i64 {
        self.state.revision + i64::from(self.written > 0)
    }

    /// The live version of a key.
    pub async fn get(&mut self, key: &Bytes) -> Result<Option<Current>> {
        if let Some(known) = self.known.get(key) {
            return Ok(known.clone());
        }
        let found = self.base.current(key).await?;
        self.learn(key.clone(), found.clone());
        Ok(found)
    }

    /// The bytes of a value.
    pub async fn value(&self, value: &Value) -> Result<Bytes> {
        match value.bytes() {
            Some(bytes) => Ok(bytes.clone()),
            None => {
                self.check_deadline()?;
                read::value(self.base.view().await?, &self.layout, value).await
            }
        }
    }

    /// Ends a request that has read for too long, as its view does on FoundationDB.
    pub fn check_deadline(&self) -> Result<()> {
        match self.deadline {
            Some(deadline) if deadline <= Instant::now() => Err(StoreError::ViewExpired.into()),
            _ => Ok(()),
        }
    }

    /// A key as clients see it.
    async fn key_value(&self, key: &Bytes, current: &Current) -> Result<KeyValue> {
        let value = self.value(&current.value).await?;
        Ok(current.to_key_value(key.clone(), value))
    }

    /// What a key was before a change, for the answer.
    pub async fn prev_kv(&mut self, key: &Bytes, before: &Current) -> Result<KeyValue> {
        let prev_kv = self.key_value(key, before).await?;
        self.answer_bytes += key_value_bytes(&prev_kv);
        Ok(prev_kv)
    }

    /// What it has changed in a range.
    pub fn changed(&self, range: &KeyRange) -> Overlay {
        let behind = self.keys.range::<Bytes, _>(range.start()..);
        let changed = behind.take_while(|(key, _)| range.contains(key));
        changed
            .map(|(key, change)| (key.clone(), change.clone()))
            .collect()
    }

    /// Walks the live keys of a range in which this is [`changed`](Self::changed). It does not see what changes later.
    pub async fn items<'a>(&self, range: KeyRange, changed: &'a Overlay) -> Result<Cursor<'a>> {
        self.cursor(changed, range, 0, usize::MAX).await
    }

    /// Answers a range request whose revision has been checked.
    pub async fn range(&mut self, request: &RangeRequest) -> Result<RangeResponse> {
        let range = KeyRange::new(request.key.clone(), request.range_end.clone());
        let wanted = read::items_wanted(request);
        let cursor = self.cursor(&self.keys, range, request.revision, wanted);
        let cursor = cursor.await?;
        let response = read::range(cursor, request, self.read_revision()).await?;
        self.answer_bytes += response.kvs.iter().map(key_value_bytes).sum::<usize>();
        Ok(response)
    }

    /// A range that is one key, if that is known with its value.
    fn point(&self, range: &KeyRange) -> Option<Snapshot> {
        let KeyRange::Point(key) = range else {
            return None;
        };
        let found = self
            .known
            .get(key)?
            .clone()
            .map(|current| (key.clone(), current));
        let in_pieces = |(_, current): &Item| matches!(current.value, Value::Blob(_));
        (!found.as_ref().is_some_and(in_pieces))
            .then(|| Snapshot::point(self.state.revision, found))
    }

    /// Over a range of which `wanted` items are asked for, and their count.
    async fn cursor<'a>(
        &self,
        overlay: &'a Overlay,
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
        // A transaction may have very many ranges, and short ones are walked without a pause.
        consume_budget().await;
        // What is changed here is in no count.
        let is_changed = !overlay.is_empty();
        let limit = if is_changed { usize::MAX } else { wanted };
        if revision <= 0
            && let Some(snapshot) = self.base.snapshot(&range, limit)?
        {
            let overlay = is_changed.then_some(overlay);
            let cursor = Cursor::cached(layout, snapshot, overlay, range);
            return Ok(cursor.until(self.deadline));
        }
        let view = self.base.view().await?.clone();
        if let Some(store) = self.lasting.clone() {
            let state = &self.state;
            return Ok(Cursor::open(store, layout, view, state, range, revision));
        }
        let cursor = Cursor::over(layout, view, overlay, &self.state, range, revision);
        Ok(cursor.until(self.deadline))
    }

    /// A key and its value as events are to have them: with bytes of their own, for those of a request may hold
    /// much else in memory, and events are kept. Large values are spared that.
    fn detached(&self, key: Bytes, value: Bytes) -> (Bytes, Bytes) {
        if !self.is_watched || value.len() > BLOB_THRESHOLD_BYTES {
            return (key, value);
        }
        let mut own = Bytes::from([&key[..], &value[..]].concat());
        (own.split_to(key.len()), own)
    }

    /// Writes a key; answers what it was.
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
                prev_kv: self.seen_before(&key, before.as_ref()).await?,
            };
            self.tell(event);
        }
        self.record(revision, key, Some(put), before.as_ref());
        Ok(before)
    }

    /// Deletes a live key.
    pub async fn delete(&mut self, key: Bytes, before: &Current) -> Result<()> {
        // The batch keeps the keys, and one that was read may hold all that was read with it.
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
                prev_kv: self.seen_before(&key, Some(before)).await?,
            };
            self.tell(event);
        }
        // Nothing is changed before all is read that may be damaged: the key stays then.
        self.move_lease(&key, before.lease, 0);
        self.record(revision, key, None, Some(before));
        Ok(())
    }

    fn tell(&mut self, event: Event) {
        self.events_bytes += event_bytes(&event);
        if self.events_bytes > EVENTS_BYTES_MAX {
            self.is_watched = false;
            self.commits = Vec::new();
            self.events = Vec::new();
            self.first_events = HashMap::new();
            return;
        }
        if !self.first_events.is_empty()
            && let Some(kv) = &event.kv
        {
            let first = self.first_events.entry(kv.key.clone());
            first.or_insert(self.events.len());
        }
        // Most transactions have one, and events are large.
        if self.events.is_empty() {
            self.events.reserve_exact(1);
        }
        self.events.push(event);
    }

    /// What a watcher sees as the previous version: that before the transaction, even when the
    /// transaction has written the key already.
    async fn seen_before(
        &mut self,
        key: &Bytes,
        before: Option<&Current>,
    ) -> Result<Option<KeyValue>> {
        let Some(before) = before else {
            return Ok(None);
        };
        if before.mod_revision <= self.state.revision {
            return Ok(Some(self.key_value(key, before).await?));
        }
        if self.first_events.is_empty() {
            // Of several events of a key the first one stays.
            let events = self.events.iter().enumerate().rev();
            let keyed = events.filter_map(|(place, event)| event.kv.as_ref().zip(Some(place)));
            self.first_events = keyed.map(|(kv, place)| (kv.key.clone(), place)).collect();
        }
        let first = self.first_events.get(key);
        Ok(first.and_then(|first| self.events[*first].prev_kv.clone()))
    }

    /// Ends the transaction under way; it takes a revision if it changed something.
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

    /// Who may do what.
    pub async fn rules(&self) -> Result<Arc<Rules>> {
        match &self.rules {
            Some(rules) => Ok(rules.clone()),
            None => self.base.rules().await,
        }
    }

    /// Changes who may do what.
    pub fn set_rules(&mut self, former: &Rules, rules: Rules) {
        for op in rules.ops(former, &self.layout.clone()) {
            // What is deleted counts too, or the size that was measured before would still be taken for exact.
            self.added_bytes += op.size_bytes() as u64;
            self.push(op);
        }
        self.state.auth = rules.state;
        self.rules = Some(Arc::new(rules));
    }

    /// A metadata record.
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

    /// Whether anything is to be committed; `before` is the state the scratch began with.
    pub fn is_unchanged(&self, before: &State) -> bool {
        // Pieces that no request used must be removed.
        let unused_pieces = !self.staged.is_empty();
        self.ops.is_empty() && self.keys.is_empty() && !unused_pieces && self.state == *before
    }

    /// Ends the batch.
    pub fn finish(mut self) -> Outcome {
        let changes: Vec<_> = std::mem::take(&mut self.keys).into_iter().collect();
        for (key, change) in &changes {
            let layout = &self.layout;
            let at = self.pieces.make(|piece| layout.put_current(key, piece));
            let op = match change {
                Some(current) => Op::Set(at, self.pieces.make(|piece| current.put(piece))),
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
        self.added_bytes += change_bytes(&key, put.as_ref());
        let change = Change {
            key,
            put,
            replaced: before.map(Current::as_replaced),
        };
        self.turns.extend(change.turn(revision));
        let layout = &self.layout;
        let at = self
            .pieces
            .make(|piece| layout.put_history(revision, piece));
        let record = self.pieces.make(|piece| change.put(piece));
        self.push(Op::Set(at, record));
        if let Some(record) = change.index_record() {
            self.push(Op::Set(self.layout.index(&change.key, revision), record));
        }
        // The live record, written once at the end of the batch, holds the value again.
        self.live_bytes += change.key.len() + change.value_bytes();
        self.known.insert(change.key.clone(), change.put.clone());
        self.keys.insert(change.key, change.put);
    }

    fn store_value(&mut self, value: &Bytes) -> Value {
        if value.len() <= BLOB_THRESHOLD_BYTES {
            return Value::Inline(value.clone());
        }
        // The very bytes of the request, so that the address tells them apart.
        let staged = self.staged.iter_mut().find(|(staged, used)| {
            !used && staged.value.as_ptr() == value.as_ptr() && staged.value.len() == value.len()
        });
        if let Some((staged, used)) = staged {
            *used = true;
            return Value::Fresh(Box::new((staged.blob, value.clone())));
        }
        let blob = blob::name(value);
        let layout = self.layout.clone();
        for piece in blob::pieces(&layout, &blob, value) {
            self.push(piece);
        }
        Value::Fresh(Box::new((blob, value.clone())))
    }

    fn push(&mut self, op: Op) {
        self.ops_bytes += op.size_bytes();
        self.ops.push(op);
    }
}

/// What a key of an answer takes in memory.
fn key_value_bytes(kv: &KeyValue) -> usize {
    size_of::<KeyValue>() + kv.key.len() + kv.value.len()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
