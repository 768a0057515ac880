//! The stream of records from a source. A background task reads one batch ahead of the consumer.
//!
//! The task writes to a [`Sink`]: first the [`Head`], and then the batches. The consumer holds a
//! [`Pending`] stream until the head has arrived, and reads the [`Records`] from then on.

use crate::client::scan::{KeyRange, PAGE_KEYS_MAX};
use crate::mvcc::keyspace;
use crate::pb::mvccpb::KeyValue;
use anyhow::{Result, anyhow, bail};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

/// The limits of a batch that is collected record by record.
const BATCH_RECORDS: usize = 1000;
const BATCH_BYTES: usize = 1 << 20;

/// What the consumer needs of each record. A source may provide more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Values {
    /// Everything.
    Whole,
    /// Everything but the value.
    Omitted,
    /// The key, version, lease and length of the value. The value may consist of zeros.
    Sizes,
}

/// The records to read.
#[derive(Debug, Clone)]
pub(crate) struct Query {
    pub(crate) range: KeyRange,
    /// The revision to read at, or 0 for the latest.
    pub(crate) revision: i64,
    pub(crate) values: Values,
    /// The maximum number of records, or 0 for no limit.
    pub(crate) limit: u64,
    /// The maximum number of keys per request to a server that cannot stream.
    pub(crate) page_keys: usize,
    /// Whether [`Head::count`] is worth an extra request.
    pub(crate) wants_count: bool,
}

impl Query {
    /// Returns the query for all records of a range.
    pub(crate) fn new(range: KeyRange, revision: Option<i64>, values: Values) -> Self {
        Self {
            range,
            revision: revision.unwrap_or_default(),
            values,
            limit: 0,
            page_keys: PAGE_KEYS_MAX as usize,
            wants_count: false,
        }
    }

    /// Returns the query for one key.
    pub(crate) fn of_key(key: &[u8], revision: Option<i64>) -> Self {
        let range = KeyRange::between(key, &keyspace::successor(key));
        Self::new(range, revision, Values::Whole)
    }

    /// Returns the range as the type that the `mvcc` layer uses.
    pub(super) fn span(&self) -> keyspace::KeyRange {
        keyspace::KeyRange::new(self.range.start.clone(), self.range.end.clone())
    }
}

/// What is known before the first record.
#[derive(Debug, Clone, Default)]
pub(crate) struct Head {
    pub(crate) revision: i64,
    /// For a history, the compacted revision, or 0 if there is none.
    pub(crate) compacted: i64,
    /// The number of records, if it is known.
    pub(crate) count: Option<u64>,
}

/// A stream of records.
pub(crate) struct Records {
    pub(crate) head: Head,
    batches: mpsc::Receiver<Vec<KeyValue>>,
    task: Option<JoinHandle<Result<()>>>,
    /// How many more records the query's limit allows.
    until_limit: usize,
}

impl Records {
    /// Returns the next batch, which is never empty, or `None` at the end.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<KeyValue>>> {
        if self.until_limit == 0 {
            return Ok(None);
        }

        let Some(mut batch) = self.batches.recv().await else {
            // The channel also closes if the task fails, and that must not look like the end.
            if let Some(task) = self.task.take() {
                task.await??;
            }
            return Ok(None);
        };

        batch.truncate(self.until_limit);
        self.until_limit -= batch.len();
        Ok(Some(batch))
    }
}

/// The sending side of a stream, to which a source writes.
pub(super) struct Sink {
    head: Option<oneshot::Sender<Head>>,
    batches: mpsc::Sender<Vec<KeyValue>>,
    batch: Vec<KeyValue>,
    bytes: usize,
}

/// A stream whose head has not arrived yet.
pub(super) struct Pending {
    head: oneshot::Receiver<Head>,
    records: Records,
}

impl Pending {
    /// Waits until `task` has started the stream or has failed.
    pub(super) async fn started(self, task: JoinHandle<Result<()>>) -> Result<Records> {
        let Ok(head) = self.head.await else {
            task.await??;
            bail!("the source ended without a revision");
        };
        Ok(Records {
            head,
            task: Some(task),
            ..self.records
        })
    }
}

impl Sink {
    pub(super) fn new(query: &Query) -> (Self, Pending) {
        let (head_sender, head) = oneshot::channel();
        let (batch_sender, batches) = mpsc::channel(1);
        let sink = Self {
            head: Some(head_sender),
            batches: batch_sender,
            batch: Vec::new(),
            bytes: 0,
        };
        let records = Records {
            head: Head::default(),
            batches,
            task: None,
            until_limit: match query.limit {
                0 => usize::MAX,
                limit => usize::try_from(limit).unwrap_or(usize::MAX),
            },
        };
        (sink, Pending { head, records })
    }

    /// Starts the stream. This must precede the first batch, and later calls have no effect.
    pub(super) fn start(&mut self, head: &Head) {
        if let Some(sender) = self.head.take() {
            // If the consumer is gone, sending the first batch fails.
            let _ = sender.send(head.clone());
        }
    }

    /// Adds a record to the batch, and returns whether the batch should be flushed.
    pub(super) fn add(&mut self, kv: KeyValue) -> bool {
        self.bytes += kv.key.len() + kv.value.len();
        self.batch.push(kv);
        self.batch.len() >= BATCH_RECORDS || self.bytes >= BATCH_BYTES
    }

    fn take(&mut self) -> Vec<KeyValue> {
        self.bytes = 0;
        std::mem::take(&mut self.batch)
    }

    /// Sends a whole batch.
    pub(super) async fn send(&mut self, batch: Vec<KeyValue>) -> Result<()> {
        if !batch.is_empty() {
            self.batches.send(batch).await.map_err(|_| closed())?;
        }
        Ok(())
    }

    /// Sends the records that were added.
    pub(super) async fn flush(&mut self) -> Result<()> {
        let batch = self.take();
        self.send(batch).await
    }

    /// Like [`flush`](Self::flush), for a blocking thread.
    pub(super) fn blocking_flush(&mut self) -> Result<()> {
        let batch = self.take();
        if !batch.is_empty() {
            self.batches.blocking_send(batch).map_err(|_| closed())?;
        }
        Ok(())
    }
}

fn closed() -> anyhow::Error {
    anyhow!("the records are no longer needed")
}
