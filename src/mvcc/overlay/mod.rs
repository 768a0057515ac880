//! The write overlay: the keyspace as it will be once the batch under construction is committed.
//!
//! Requests read and write through an [`Overlay`], so each one sees the changes of the earlier
//! requests in its batch. Data that the batch has not changed comes from the [`Base`].
//!
//! The overlay consists of parts that do not depend on each other:
//!
//! - `keys`: the keys that the batch has read or changed.
//! - `leases`: the leases that it has read or changed, and their attached keys.
//! - `sessions`: the forwarded writes that it has executed.
//! - `events`: the events for watchers.
//! - `ops`: the store ops that will commit the batch.
//! - `options`: the limits and modes that the caller sets.
//!
//! `ranges` reads key ranges, `changes` puts and deletes keys, `values` reads and stores their
//! values, `uncached` reads what the cache lacks, and `steps` commits a transaction that does not fit
//! in one batch.

pub(crate) mod base;
mod changes;
mod events;
mod keys;
mod leases;
mod ops;
mod options;
mod ranges;
mod sessions;
pub(crate) mod steps;
pub(crate) mod uncached;
mod values;

pub(crate) use leases::attached_keys;
pub use values::{Compressed, Staged};

use crate::error::{Error, Result};
use crate::memory::Reservation;
use crate::mvcc::auth::Rules;
use crate::mvcc::cache::{LeaseRecords, SessionRecords};
use crate::mvcc::keyspace::lease_clock::LeaseClock;
use crate::mvcc::keyspace::standby::StandbyRecord;
use crate::mvcc::keyspace::{
    BlobRef, Current, FORMAT, KeyTransition, Layout, State, blob, identity,
};
use crate::mvcc::stats::Tally;
use crate::mvcc::watch::{Commit, MissingValues};
use crate::store::{Op, StoreError};
use base::Base;
use bytes::Bytes;
use events::Events;
use keys::Keys;
use leases::Leases;
use ops::Ops;
use options::Options;
use sessions::Sessions;
use std::sync::Arc;
use std::time::Duration;
use steps::Steps;
use tokio::time::Instant;
use values::StagedEntry;

/// How long one request may keep reading, and so block all others, before the sequencer defers it.
///
/// This matches the lifetime of a FoundationDB view. Views of the disk store never expire, and even
/// a small transaction can read the whole keyspace thousands of times.
pub const MAX_READ_TIME: Duration = Duration::from_secs(5);

/// Number of keys at which a prefetch stops covering further requests. It is enough for a full
/// batch of puts. A prefetch also loads the values, and the values of all queued transactions might
/// not fit in memory.
pub const MAX_PREFETCH_KEYS: usize = 1024;

/// A transaction with this many changes counts as large. If one with fewer is slow, the cause is the
/// store or its reads.
pub const MANY_CHANGES: u32 = 256;

/// Uncommitted changes on top of a [`Base`], and the store ops that will commit them.
pub struct Overlay {
    base: Base,
    layout: Layout,
    /// The state including all changes so far.
    pub state: State,
    /// Operation counts so far.
    pub tally: Tally,
    /// The settings for the current request.
    pub options: Options,
    /// The memory of a read-only request, which can wait for more. A write cannot.
    pub(crate) memory: Option<Reservation>,
    /// The record of a standby, once the batch has read it.
    pub(crate) standby: Option<StandbyRecord>,
    /// The revision of the base.
    base_revision: i64,
    /// Number of changes in the current transaction.
    written: u32,
    /// Approximate size of the key-value pairs in the responses.
    response_bytes: usize,
    /// Approximate memory of the deletions that could be written in steps instead.
    deleted_bytes: usize,
    keys: Keys,
    leases: Leases,
    sessions: Sessions,
    events: Events,
    ops: Ops,
    /// The auth rules, if the batch has changed them.
    rules: Option<Arc<Rules>>,
    /// The values whose chunks are already in the store.
    staged: Vec<StagedEntry>,
    /// The compressed values of the current request.
    pub(crate) compressed: Compressed,
    /// The last blob that the batch has created.
    last_blob: Option<BlobRef>,
    /// Commits the changes of a transaction that does not fit in one batch.
    steps: Option<Box<Steps>>,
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
    pub transitions: Vec<KeyTransition>,
    /// Events for watchers. Empty if there were no watchers or the events were too large.
    pub commits: Vec<Commit>,
    /// The previous values that the events lack.
    pub missing: MissingValues,
    /// The leases that the batch has read or changed.
    pub(crate) leases: LeaseRecords,
    pub(crate) sessions: SessionRecords,
    /// Growth of the instance in bytes.
    pub added_bytes: u64,
}

impl Overlay {
    /// Creates an empty overlay over `base`, which must be at `state`.
    pub fn new(base: Base, state: State) -> Self {
        Self {
            layout: base.layout.clone(),
            events: Events::new(base.is_watched(), base.buffer_bytes()),
            base,
            base_revision: state.revision,
            state,
            tally: Tally::default(),
            options: Options::default(),
            memory: None,
            standby: None,
            written: 0,
            response_bytes: 0,
            deleted_bytes: 0,
            keys: Keys::default(),
            leases: Leases::default(),
            sessions: Sessions::default(),
            ops: Ops::default(),
            rules: None,
            staged: Vec::new(),
            compressed: Compressed::default(),
            last_blob: None,
            steps: None,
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

    /// See [`Base::open_time`].
    pub(crate) fn open_time(&self) -> Duration {
        self.base.open_time()
    }

    /// Counts a round trip that the batch waits for, and returns their number so far.
    pub(crate) fn count_round_trip(&self) -> u64 {
        self.base.count_round_trips(1)
    }

    /// See [`Base::is_readable`].
    pub fn is_readable(&self) -> bool {
        self.base.is_readable()
    }

    /// Returns the approximate size of the batch's ops and responses so far.
    pub fn bytes(&self) -> usize {
        self.ops.total_bytes() + self.response_bytes
    }

    /// Like [`bytes`](Self::bytes), but values count with their length before compression.
    pub(crate) fn expanded_bytes(&self) -> usize {
        self.bytes() + self.ops.saved_bytes
    }

    /// Returns whether the batch is already certain to be rejected as too large.
    ///
    /// Its requests will then be retried in smaller batches or rejected. The responses computed
    /// here are discarded, so evaluation can stop early.
    pub fn is_too_large(&self) -> bool {
        self.ops.bytes() > self.options.batch_bytes
            || self.deleted_bytes > self.options.deleted_bytes_max
            || self.response_bytes > self.options.response_bytes_max
    }

    /// Fails if the responses use too much memory.
    pub fn check_response_size(&self) -> Result<()> {
        let bytes = self.response_bytes;
        let max = self.options.response_bytes_max;
        if bytes > max {
            return Err(Error::AnswerTooLarge { bytes, max });
        }
        Ok(())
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

    /// Fails with `ViewExpired` if the current request has been reading for too long, as it would
    /// on FoundationDB.
    pub fn check_deadline(&self) -> Result<()> {
        match self.options.deadline {
            Some(deadline) if deadline <= Instant::now() => Err(StoreError::ViewExpired.into()),
            _ => Ok(()),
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
            self.ops.added_bytes += op.size_bytes() as u64;
            self.ops.push(op);
        }
        self.state.auth = rules.state;
        self.rules = Some(Arc::new(rules));
    }

    /// Reads a metadata record.
    pub async fn meta(&self, name: &str) -> Result<Option<Bytes>> {
        let key = self.layout.meta(name);
        match self.ops.last_set(&key) {
            Some(value) => Ok(Some(value.clone())),
            None => Ok(self.base.view().await?.get(&key).await?),
        }
    }

    /// Writes a metadata record.
    pub fn set_meta(&mut self, name: &str, value: Bytes) {
        let key = self.layout.meta(name);
        self.ops.push(Op::Set(key, value));
    }

    /// Returns whether there is nothing to commit. `before` is the state that the overlay started
    /// from.
    pub fn is_unchanged(&self, before: &State) -> bool {
        // Staged chunks that no request used must be removed.
        let has_unused_chunks = !self.staged.is_empty();
        self.ops.is_empty()
            && self.keys.changed.is_empty()
            && self.sessions.changed.is_empty()
            && !has_unused_chunks
            && self.state == *before
    }

    /// Raises the keyspace to the current format, unless it has that. The state record gets the
    /// format with the batch's ID.
    pub(crate) fn raise_format(&mut self) {
        if !self.state.has_current_format() {
            self.ops.push(identity::format(&self.layout, FORMAT));
        }
    }

    /// Finishes the batch and builds its remaining ops.
    pub fn finish(mut self) -> Outcome {
        let changes = self.push_live_records();
        self.push_sessions();
        for StagedEntry { staged, is_used } in std::mem::take(&mut self.staged) {
            self.ops.push(Op::Clear(self.layout.staged(staged.blob.id)));
            if !is_used {
                self.ops.push(blob::clear(&self.layout, &staged.blob));
            }
        }

        let (commits, missing) = self.events.into_commits();
        Outcome {
            state: self.state,
            added_bytes: self.ops.added_bytes,
            ops: self.ops.take(),
            changes,
            transitions: self.keys.transitions,
            leases: self.leases.records,
            sessions: self.sessions.records,
            commits,
            missing,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
