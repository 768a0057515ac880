//! Relays committed batches to the servers that forward their writes to this one, so that they need
//! not read the batches from the store.
//!
//! Relaying is only an optimization. A server that misses a batch or connects later reads the batch
//! from the store.
//!
//! A batch is sent in one of three forms:
//!
//! - in full, with its changes and their short blobs;
//! - as a *summary*, to a server without readers, which only keeps its key counts and size current;
//! - as the new state alone, if the batch is too large or its changes are not at hand. The receiver
//!   then reads them from the store.

use crate::error::{Error, Result};
use crate::mvcc::commit::{Committed, NO_REVISION};
use crate::mvcc::keyspace::lease_clock::Stamp;
use crate::mvcc::keyspace::{
    BLOB_CHUNK_BYTES, Change, KeyTransition, Layout, Revision, State, changes,
};
use crate::pb::kvtool::peer::v1;
use crate::store::{APPENDED_SUBSPACE, Op};
use bytes::Bytes;
use prost::Message;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use tokio::sync::broadcast;

/// Number of batches buffered for each subscriber. A subscriber that falls further behind misses
/// the oldest ones.
const WAITING_BATCHES: usize = 8;
/// Batches with more record bytes than this are not relayed, and must be read from the store.
/// A full batch of the sequencer stays below it, unless its last request is very large.
const BATCH_BYTES_MAX: usize = 4 << 20;
/// Batches up to this size are sent in full even if a summary would do, so that a new watcher on
/// the receiver sees the next change immediately.
const SMALL_BATCH_BYTES: usize = 4096;

/// Broadcasts committed batches. Clones share the same channel.
#[derive(Clone)]
pub struct Relay(broadcast::Sender<Arc<Report>>);

/// A batch in the form that is sent to other servers.
pub struct Report {
    full: LazyMessage,
    summary: Option<LazyMessage>,
}

/// A message that is encoded once, on first use.
struct LazyMessage {
    batch: v1::Batch,
    encoded: OnceLock<Bytes>,
}

/// A batch received from the server that committed it.
pub struct Relayed {
    /// The revision before the batch, or [`NO_REVISION`] if its changes must be read from the store.
    pub from: i64,
    /// The state after the batch.
    pub state: State,
    /// The batch's changes, or a summary of them.
    pub payload: Payload,
    /// A store version that includes the batch, for stores whose views can lag.
    pub version: Option<i64>,
    /// The times of the batch, unless its changes must be read from the store.
    pub(crate) stamp: Option<Stamp>,
}

/// The contents of a relayed batch.
#[derive(Debug, PartialEq, Eq)]
pub enum Payload {
    /// All changes.
    Changes(Vec<(Revision, Change)>),
    /// Just enough to keep the key counts and the size up to date.
    Summary {
        /// Key creations and deletions, in order.
        transitions: Vec<KeyTransition>,
        /// Growth of the instance in bytes.
        added_bytes: u64,
    },
}

impl Relay {
    /// Creates a relay without subscribers.
    pub fn new() -> Self {
        Self(broadcast::Sender::new(WAITING_BATCHES))
    }

    /// Subscribes to all future batches.
    pub fn listen(&self) -> broadcast::Receiver<Arc<Report>> {
        self.0.subscribe()
    }

    /// Builds the report to send once a batch with these ops is committed. Returns `None` if there
    /// are no subscribers.
    pub fn report(&self, layout: &Layout, batch: &Committed, ops: &[Op]) -> Option<Report> {
        if self.0.receiver_count() == 0 {
            return None;
        }

        let records = history_records(layout, ops);
        let chunks = short_blobs(layout, ops);
        let record_bytes = records
            .iter()
            .map(|record| record.key.len() + record.change.len());
        let chunk_bytes = chunks.iter().map(|chunk| chunk.value.len());
        let bytes: usize = record_bytes.chain(chunk_bytes).sum();
        if bytes > BATCH_BYTES_MAX || batch.from == NO_REVISION {
            return Some(Report::state_only(&batch.state));
        }

        let writer = layout.writer(batch.state.batch.writer);
        let stamp = ops.iter().rev().find_map(|op| match op {
            Op::Set(key, stamp) if *key == writer => Some(stamp.clone()),
            _ => None,
        });
        let message = v1::Batch {
            from: batch.from,
            state: batch.state.encode(),
            stamp,
            ..v1::Batch::default()
        };
        let summary = (bytes > SMALL_BATCH_BYTES).then(|| v1::Batch {
            summary: Some(summary(batch)),
            ..message.clone()
        });

        Some(Report {
            full: LazyMessage::new(v1::Batch {
                records,
                chunks,
                ..message
            }),
            summary: summary.map(LazyMessage::new),
        })
    }

    /// Notifies subscribers of a state that another server committed. They must read its changes
    /// from the store.
    pub fn notify(&self, state: &State) {
        if self.0.receiver_count() > 0 {
            self.send(Report::state_only(state), None);
        }
    }

    /// Sends a committed batch, along with a store version that includes it.
    pub fn send(&self, mut report: Report, version: Option<i64>) {
        report.full.batch.version = version;
        if let Some(summary) = &mut report.summary {
            summary.batch.version = version;
        }
        // The subscribers may have disconnected.
        let _ = self.0.send(Arc::new(report));
    }
}

impl Report {
    /// Returns a report that has only the new state. Its changes must be read from the store.
    fn state_only(state: &State) -> Self {
        let batch = v1::Batch {
            from: NO_REVISION,
            state: state.encode(),
            ..v1::Batch::default()
        };
        Self {
            full: LazyMessage::new(batch),
            summary: None,
        }
    }

    /// Returns the encoded batch, or its summary if there is one and `is_summary_enough` is set.
    pub fn encoded(&self, is_summary_enough: bool) -> Bytes {
        let message = match &self.summary {
            Some(summary) if is_summary_enough => summary,
            _ => &self.full,
        };
        let encode = || message.batch.encode_to_vec().into();
        message.encoded.get_or_init(encode).clone()
    }
}

impl LazyMessage {
    fn new(batch: v1::Batch) -> Self {
        Self {
            batch,
            encoded: OnceLock::new(),
        }
    }
}

/// Returns the changes that `ops` append to the history.
fn history_records(layout: &Layout, ops: &[Op]) -> Vec<v1::Record> {
    let (history, _) = layout.subspace(APPENDED_SUBSPACE);
    let record = |op: &Op| match op {
        Op::Set(key, change) if key.starts_with(&history) => Some(v1::Record {
            key: key.clone(),
            change: change.clone(),
        }),
        _ => None,
    };
    ops.iter().filter_map(record).collect()
}

/// Returns the values of the short blobs that `ops` write, so that a receiver need not read them.
///
/// A blob is stored in chunks, whose keys end with their number. This selects each chunk 0 that is
/// not full. The receiver ignores any that turns out to belong to a longer blob.
fn short_blobs(layout: &Layout, ops: &[Op]) -> Vec<v1::Chunk> {
    let (blobs, _) = layout.subspace(b'b');
    let is_first = |key: &Bytes| key.starts_with(&blobs) && key.ends_with(&0_u32.to_be_bytes());
    let chunk = |op: &Op| match op {
        Op::Set(key, value) if is_first(key) && value.len() < BLOB_CHUNK_BYTES => Some(v1::Chunk {
            key: key.clone(),
            value: value.clone(),
        }),
        _ => None,
    };
    ops.iter().filter_map(chunk).collect()
}

fn summary(batch: &Committed) -> v1::Summary {
    let transition = |transition: &KeyTransition| v1::Turn {
        revision: transition.revision,
        key: transition.key.clone(),
        came: transition.came,
    };
    v1::Summary {
        turns: batch.transitions.iter().map(transition).collect(),
        added_bytes: batch.added_bytes,
    }
}

impl Relayed {
    /// Decodes a batch sent by another server.
    pub fn decode(layout: &Layout, batch: Bytes) -> Result<Self> {
        let corrupt = |detail| Error::CorruptRecord {
            subspace: char::from(APPENDED_SUBSPACE),
            detail,
        };
        let batch = v1::Batch::decode(batch).map_err(|_| corrupt("malformed relayed batch"))?;

        let (history, _) = layout.subspace(APPENDED_SUBSPACE);
        let chunks = batch.chunks.into_iter();
        let mut chunks: HashMap<_, _> = chunks.map(|chunk| (chunk.key, chunk.value)).collect();
        let change = |v1::Record { key, change }| {
            if !key.starts_with(&history) {
                return Err(corrupt("relayed change is outside this instance's history"));
            }
            let (at, mut change) = changes::decode(layout, &key, change)?;
            if let Some(value) = change.value_mut()
                && let Some(blob) = value.unloaded()
                && let Some(chunk) = chunks.remove(&layout.blob(blob.id, 0))
            {
                value.load(chunk);
            }
            Ok((at, change))
        };

        // Copy the key, so that it does not keep the whole message alive.
        let transition = |transition: v1::Turn| KeyTransition {
            revision: transition.revision,
            key: Bytes::copy_from_slice(&transition.key),
            came: transition.came,
        };

        let payload = match batch.summary {
            Some(summary) => Payload::Summary {
                transitions: summary.turns.into_iter().map(transition).collect(),
                added_bytes: summary.added_bytes,
            },
            None => {
                let changes = batch.records.into_iter().map(change);
                Payload::Changes(changes.collect::<Result<_>>()?)
            }
        };
        Ok(Self {
            from: batch.from,
            state: State::decode(batch.state)?,
            payload,
            version: batch.version,
            stamp: batch.stamp.map(Stamp::decode).transpose()?,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::cache::Admission;
    use crate::mvcc::keyspace::{Current, Value, blob};
    use crate::store::BatchId;
    use proptest::prelude::*;

    fn layout(instance: u8) -> Layout {
        Layout::new(vec![instance].into())
    }

    fn state() -> State {
        State {
            revision: 9,
            ..State::new(BatchId {
                writer: 3,
                sequence: 7,
            })
        }
    }

    fn deletion(key: impl Into<Bytes>) -> Change {
        Change {
            key: key.into(),
            put: None,
            replaced: None,
        }
    }

    fn op(layout: &Layout, revision: Revision, change: &Change) -> Op {
        Op::Set(layout.history(revision), change.encode())
    }

    fn batch(transitions: Vec<KeyTransition>) -> Committed {
        Committed {
            state: state(),
            from: 8,
            changes: Vec::new(),
            admission: Admission::All,
            transitions,
            commits: Vec::new(),
            missing: Vec::new(),
            added_bytes: 77,
        }
    }

    /// Returns the report that a subscriber receives when these ops are committed.
    fn report(layout: &Layout, batch: &Committed, ops: &[Op]) -> Arc<Report> {
        let relay = Relay::new();
        assert!(
            relay.report(layout, batch, ops).is_none(),
            "there are no subscribers yet"
        );
        let mut listener = relay.listen();
        let report = relay.report(layout, batch, ops).unwrap();
        relay.send(report, Some(5));
        listener.try_recv().unwrap()
    }

    fn relayed(layout: &Layout, ops: &[Op]) -> Bytes {
        report(layout, &batch(Vec::new()), ops).encoded(false)
    }

    #[test]
    fn only_history_records_are_relayed() {
        let layout = layout(1);
        let revision = Revision { main: 9, sub: 1 };
        let change = deletion("k");
        let other = Op::Set(layout.current(b"k"), Bytes::from_static(b"x"));
        let batch = relayed(&layout, &[other, op(&layout, revision, &change)]);
        let batch = Relayed::decode(&layout, batch).unwrap();
        assert_eq!((batch.from, batch.version), (8, Some(5)));
        assert_eq!(batch.state, state());
        assert_eq!(batch.payload, Payload::Changes(vec![(revision, change)]));
    }

    #[test]
    fn short_blob_is_relayed_with_its_change() {
        let layout = layout(1);
        let (revision, value) = (Revision::first_of(9), Bytes::from(vec![7; 2_000]));
        let blob = blob::new_ref(&value);
        let put = Current {
            create_revision: 9,
            mod_revision: 9,
            sub: 0,
            version: 1,
            lease: 0,
            value: Value::Fresh(Box::new((blob, value.clone()))),
        };
        let change = Change {
            put: Some(put),
            ..deletion("k")
        };
        let mut ops = Vec::from_iter(blob::chunks(&layout, &blob, &value));
        ops.push(op(&layout, revision, &change));
        let batch = Relayed::decode(&layout, relayed(&layout, &ops)).unwrap();
        assert_eq!(batch.payload, Payload::Changes(vec![(revision, change)]));
    }

    #[test]
    fn summary_is_sent_for_large_batch_if_accepted() {
        let layout = layout(1);
        let transitions = vec![KeyTransition {
            revision: 9,
            key: "k".into(),
            came: false,
        }];
        let payload = |key_bytes, is_summary_enough| {
            let change = deletion(vec![b'k'; key_bytes]);
            let ops = [op(&layout, Revision::first_of(9), &change)];
            let report = report(&layout, &batch(transitions.clone()), &ops);
            let message = Relayed::decode(&layout, report.encoded(is_summary_enough)).unwrap();
            assert_eq!(
                (message.from, message.state, message.version),
                (8, state(), Some(5))
            );
            message.payload
        };
        let summary = Payload::Summary {
            transitions: transitions.clone(),
            added_bytes: 77,
        };
        assert_eq!(payload(SMALL_BATCH_BYTES, true), summary);
        assert!(matches!(
            payload(SMALL_BATCH_BYTES, false),
            Payload::Changes(_)
        ));
        assert!(matches!(payload(1, true), Payload::Changes(_)));
    }

    #[test]
    fn oversized_batch_is_relayed_without_changes() {
        let layout = layout(1);
        let change = deletion(vec![b'k'; BATCH_BYTES_MAX]);
        let ops = [op(&layout, Revision::first_of(9), &change)];
        let batch = Relayed::decode(&layout, relayed(&layout, &ops)).unwrap();
        assert_eq!((batch.from, batch.state), (NO_REVISION, state()));
        assert_eq!(batch.payload, Payload::Changes(Vec::new()));
    }

    #[test]
    fn changes_of_another_instance_are_rejected() {
        let ops = [op(&layout(1), Revision::first_of(9), &deletion("k"))];
        let batch = relayed(&layout(1), &ops);
        assert!(Relayed::decode(&layout(2), batch).is_err());
        let short = v1::Batch {
            state: state().encode(),
            records: vec![v1::Record::default()],
            ..v1::Batch::default()
        };
        assert!(Relayed::decode(&layout(1), short.encode_to_vec().into()).is_err());
    }

    proptest! {
        #[test]
        fn corrupt_batch_does_not_panic(at in any::<prop::sample::Index>(), byte: u8) {
            let ops = [op(&layout(1), Revision::first_of(9), &deletion("k"))];
            let mut batch = relayed(&layout(1), &ops).to_vec();
            let at = at.index(batch.len());
            batch[at] = byte;
            let _ = Relayed::decode(&layout(1), batch.into());
        }
    }
}
