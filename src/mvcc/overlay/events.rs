//! The watch events of a batch.

use crate::mvcc::keyspace::{Current, Value};
use crate::mvcc::watch::{Commit, MissingValues, Previous, event_bytes};
use crate::pb::mvccpb::{Event, KeyValue};
use bytes::Bytes;
use foldhash::HashMap;

/// Collects either all events of a batch or none.
///
/// Watchers can always read a batch's events from the store, so collecting them only saves that
/// read. If the events grow too large, all are dropped, because watchers could not use a part.
#[derive(Default)]
pub struct Events {
    is_collecting: bool,
    /// The events of the transactions that have ended.
    commits: Vec<Commit>,
    /// The events of the current transaction.
    current: Vec<Event>,
    /// Index in `current` of each key's first event. Built only once the transaction writes a key
    /// twice.
    first_events: HashMap<Bytes, usize>,
    /// Total size of the batch's events.
    bytes: usize,
    /// The limit on that size. Above it, watchers read the events from the store.
    bytes_max: usize,
    /// The previous values that the events lack.
    missing: MissingValues,
}

impl Events {
    /// Creates a collector, which keeps nothing unless the instance has watchers.
    pub fn new(is_watched: bool, bytes_max: usize) -> Self {
        Self {
            is_collecting: is_watched,
            bytes_max,
            ..Self::default()
        }
    }

    /// Returns whether events are being collected.
    pub fn is_collecting(&self) -> bool {
        self.is_collecting
    }

    /// Drops the events and collects no more, so that watchers read the whole batch from the store.
    pub fn stop(&mut self) {
        *self = Self::default();
    }

    /// Adds an event to the current transaction.
    pub fn push(&mut self, event: Event) {
        self.bytes += event_bytes(&event);
        if self.bytes > self.bytes_max {
            self.stop();
        }
        if !self.is_collecting {
            return;
        }

        // Once `first_prev_kv` has built the index, it must cover the later events too.
        if !self.first_events.is_empty()
            && let Some(kv) = &event.kv
        {
            let first = self.first_events.entry(kv.key.clone());
            first.or_insert(self.current.len());
        }

        // Most transactions have a single event, and events are large.
        if self.current.is_empty() {
            self.current.reserve_exact(1);
        }
        self.current.push(event);
    }

    /// Returns the `prev_kv` for an event. A blob is read and expanded only after the commit.
    pub fn prev_kv(&mut self, key: &Bytes, before: &Current) -> KeyValue {
        if let Value::Fresh(fresh) = &before.value {
            self.bytes += fresh.1.len();
        }
        Previous::Known(before.clone()).into_prev_kv(key, &mut self.missing)
    }

    /// Returns the `prev_kv` of the current transaction's first event for `key`.
    pub fn first_prev_kv(&mut self, key: &Bytes) -> Option<KeyValue> {
        if self.first_events.is_empty() {
            // Iterate in reverse, so that each key's first event ends up in the map.
            for (index, event) in self.current.iter().enumerate().rev() {
                if let Some(kv) = &event.kv {
                    self.first_events.insert(kv.key.clone(), index);
                }
            }
        }
        let first = self.first_events.get(key)?;
        self.current[*first].prev_kv.clone()
    }

    /// Ends the current transaction, which has created `revision`.
    pub fn end_transaction(&mut self, revision: i64) {
        if self.is_collecting {
            let events = std::mem::take(&mut self.current);
            self.commits.push(Commit { revision, events });
            self.first_events.clear();
        }
    }

    /// Returns the events of the transactions that have ended, and the values that they lack.
    pub fn into_commits(self) -> (Vec<Commit>, MissingValues) {
        (self.commits, self.missing)
    }
}
