//! Committed batches, for the servers that hand their writes to this one: they need not read them
//! from the store.
//!
//! Nothing depends on it. Who misses a batch, or comes later, reads the store as if there were none.

use crate::error::{Error, Result};
use crate::mvcc::keyspace::{Change, Layout, Revision, State, Turn};
use crate::mvcc::read::changes;
use crate::mvcc::write::publish::{Committed, NOWHERE};
use crate::pb::kvtool::peer::v1;
use crate::store::{APPENDED_SUBSPACE, Op};
use bytes::Bytes;
use prost::Message;
use std::sync::{Arc, OnceLock};
use tokio::sync::broadcast;

/// Batches that wait for a server that lags; it misses the oldest.
const WAITING_BATCHES: usize = 8;
/// Batches of more bytes of records are left to be read from the store.
const BATCH_BYTES_MAX: usize = 1 << 20;
/// Batches of no more bytes of records are told in full also where a summary would do: who begins to watch
/// there then sees the next change at once.
const SMALL_BATCH_BYTES: usize = 4096;

/// Where batches go. Clones are the same.
#[derive(Clone)]
pub struct Relay(broadcast::Sender<Arc<Report>>);

/// A batch, as other servers are told of it.
pub struct Report {
    full: Told,
    summary: Option<Told>,
}

/// A message that is encoded once, when somebody is to get it.
struct Told {
    batch: v1::Batch,
    encoded: OnceLock<Bytes>,
}

/// A batch that another server has committed.
pub struct Relayed {
    /// The revision before it, or [`NOWHERE`] if its changes have to be read.
    pub from: i64,
    /// The state it left.
    pub state: State,
    /// What is told of its changes.
    pub news: News,
    /// A version of the store that has it, where views can lag.
    pub version: Option<i64>,
}

/// What is told of the changes of a batch.
#[derive(Debug, PartialEq, Eq)]
pub enum News {
    /// All of them.
    Changes(Vec<(Revision, Change)>),
    /// What a server goes on to know without them.
    Summary {
        /// Which keys came or went, in order.
        turns: Vec<Turn>,
        /// What the instance takes more, in bytes.
        added_bytes: u64,
    },
}

impl Relay {
    /// To nobody so far.
    pub fn new() -> Self {
        Self(broadcast::Sender::new(WAITING_BATCHES))
    }

    /// What is sent from now on.
    pub fn listen(&self) -> broadcast::Receiver<Arc<Report>> {
        self.0.subscribe()
    }

    /// What is sent of a batch, which has these ops, once it is committed; `None` if nothing is.
    pub fn report(&self, layout: &Layout, batch: &Committed, ops: &[Op]) -> Option<Report> {
        if self.0.receiver_count() == 0 {
            return None;
        }
        let (history, _) = layout.subspace(APPENDED_SUBSPACE);
        let record = |op: &Op| match op {
            Op::Set(key, change) if key.starts_with(&history) => Some(v1::Record {
                key: key.clone(),
                change: change.clone(),
            }),
            _ => None,
        };
        let records: Vec<_> = ops.iter().filter_map(record).collect();
        let size = |record: &v1::Record| record.key.len() + record.change.len();
        let bytes: usize = records.iter().map(size).sum();
        if bytes > BATCH_BYTES_MAX {
            return Some(Report::unread(&batch.state));
        }
        let told = v1::Batch {
            from: batch.from,
            state: batch.state.encode(),
            ..v1::Batch::default()
        };
        let summary = (bytes > SMALL_BATCH_BYTES).then(|| v1::Batch {
            summary: Some(summary(batch)),
            ..told.clone()
        });
        Some(Report {
            full: Told::new(v1::Batch { records, ..told }),
            summary: summary.map(Told::new),
        })
    }

    /// Says that another server has written this: what it changed has to be read.
    pub fn nudge(&self, state: &State) {
        if self.0.receiver_count() > 0 {
            self.send(Report::unread(state), None);
        }
    }

    /// Tells of a batch that is committed, with a version of the store that has it.
    pub fn send(&self, mut report: Report, version: Option<i64>) {
        report.full.batch.version = version;
        if let Some(summary) = &mut report.summary {
            summary.batch.version = version;
        }
        // Whoever listened may have gone.
        let _ = self.0.send(Arc::new(report));
    }
}

impl Report {
    /// What a batch that left this state has changed has to be read.
    fn unread(state: &State) -> Self {
        let batch = v1::Batch {
            from: NOWHERE,
            state: state.encode(),
            ..v1::Batch::default()
        };
        Self {
            full: Told::new(batch),
            summary: None,
        }
    }

    /// For another server, which may have no use for more than a summary.
    pub fn encoded(&self, is_summary_enough: bool) -> Bytes {
        let summary = self.summary.as_ref().filter(|_| is_summary_enough);
        let Told { batch, encoded } = summary.unwrap_or(&self.full);
        encoded.get_or_init(|| batch.encode_to_vec().into()).clone()
    }
}

impl Told {
    fn new(batch: v1::Batch) -> Self {
        Self {
            batch,
            encoded: OnceLock::new(),
        }
    }
}

fn summary(batch: &Committed) -> v1::Summary {
    let turn = |turn: &Turn| v1::Turn {
        revision: turn.revision,
        key: turn.key.clone(),
        came: turn.came,
    };
    v1::Summary {
        turns: batch.turns.iter().map(turn).collect(),
        added_bytes: batch.added_bytes,
    }
}

impl Relayed {
    /// What another server has sent.
    pub fn decode(layout: &Layout, batch: Bytes) -> Result<Self> {
        let damaged = |detail| Error::CorruptRecord {
            subspace: char::from(APPENDED_SUBSPACE),
            detail,
        };
        let batch = v1::Batch::decode(batch).map_err(|_| damaged("a relayed batch is no batch"))?;
        let (history, _) = layout.subspace(APPENDED_SUBSPACE);
        let change = |v1::Record { key, change }| {
            if !key.starts_with(&history) {
                return Err(damaged("a relayed change is of something else"));
            }
            changes::decode(layout, &key, change)
        };
        // What is kept of one must not keep all of them.
        let turn = |turn: v1::Turn| Turn {
            revision: turn.revision,
            key: Bytes::copy_from_slice(&turn.key),
            came: turn.came,
        };
        let news = match batch.summary {
            Some(summary) => News::Summary {
                turns: summary.turns.into_iter().map(turn).collect(),
                added_bytes: summary.added_bytes,
            },
            None => {
                let changes = batch.records.into_iter().map(change);
                News::Changes(changes.collect::<Result<_>>()?)
            }
        };
        Ok(Self {
            from: batch.from,
            state: State::decode(batch.state)?,
            news,
            version: batch.version,
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::mvcc::cache::Intake;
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

    fn batch(turns: Vec<Turn>) -> Committed {
        Committed {
            state: state(),
            from: 8,
            changes: Vec::new(),
            intake: Intake::All,
            turns,
            commits: Vec::new(),
            added_bytes: 77,
        }
    }

    /// What is sent to a server that listens while these ops are committed.
    fn report(layout: &Layout, batch: &Committed, ops: &[Op]) -> Arc<Report> {
        let relay = Relay::new();
        assert!(relay.report(layout, batch, ops).is_none(), "nobody listens");
        let mut listener = relay.listen();
        let report = relay.report(layout, batch, ops).unwrap();
        relay.send(report, Some(5));
        listener.try_recv().unwrap()
    }

    fn relayed(layout: &Layout, ops: &[Op]) -> Bytes {
        report(layout, &batch(Vec::new()), ops).encoded(false)
    }

    #[test]
    fn a_batch_comes_with_its_changes_and_nothing_else() {
        let layout = layout(1);
        let revision = Revision { main: 9, sub: 1 };
        let change = deletion("k");
        let other = Op::Set(layout.current(b"k"), Bytes::from_static(b"x"));
        let batch = relayed(&layout, &[other, op(&layout, revision, &change)]);
        let batch = Relayed::decode(&layout, batch).unwrap();
        assert_eq!((batch.from, batch.version), (8, Some(5)));
        assert_eq!(batch.state, state());
        assert_eq!(batch.news, News::Changes(vec![(revision, change)]));
    }

    #[test]
    fn a_summary_is_sent_instead_where_that_is_enough_and_shorter() {
        let layout = layout(1);
        let turns = vec![Turn {
            revision: 9,
            key: "k".into(),
            came: false,
        }];
        let news = |key_bytes, is_summary_enough| {
            let change = deletion(vec![b'k'; key_bytes]);
            let ops = [op(&layout, Revision::first_of(9), &change)];
            let report = report(&layout, &batch(turns.clone()), &ops);
            let told = Relayed::decode(&layout, report.encoded(is_summary_enough)).unwrap();
            assert_eq!((told.from, told.state, told.version), (8, state(), Some(5)));
            told.news
        };
        let summary = News::Summary {
            turns: turns.clone(),
            added_bytes: 77,
        };
        assert_eq!(news(SMALL_BATCH_BYTES, true), summary);
        assert!(matches!(news(SMALL_BATCH_BYTES, false), News::Changes(_)));
        assert!(matches!(news(1, true), News::Changes(_)));
    }

    #[test]
    fn what_is_too_much_has_to_be_read() {
        let layout = layout(1);
        let change = deletion(vec![b'k'; BATCH_BYTES_MAX]);
        let ops = [op(&layout, Revision::first_of(9), &change)];
        let batch = Relayed::decode(&layout, relayed(&layout, &ops)).unwrap();
        assert_eq!((batch.from, batch.state), (NOWHERE, state()));
        assert_eq!(batch.news, News::Changes(Vec::new()));
    }

    #[test]
    fn changes_of_something_else_are_refused() {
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
        fn damage_is_refused_or_read(at in any::<prop::sample::Index>(), byte: u8) {
            let ops = [op(&layout(1), Revision::first_of(9), &deletion("k"))];
            let mut batch = relayed(&layout(1), &ops).to_vec();
            let at = at.index(batch.len());
            batch[at] = byte;
            let _ = Relayed::decode(&layout(1), batch.into());
        }
    }
}
