//! Watches a range of keys, by following the change logs of its partitions.
//!
//! A log ends when its partition is moved, split or merged, and names the logs that continue it. The
//! changes of each key stay in order, because a log is read only after all earlier logs with any of
//! its keys have ended. After a merge, for example, the new log waits for both old ones.

use super::backend::{Keyspace, RETRY_TIMEOUT};
use super::changes::ChangeReader;
use super::layout::{Range, data_key, data_range};
use super::request::DataError;
use super::router::Router;
use super::{Error, Result};
use crate::error::retry::Backoff;
use crate::pb::kvtool::data::v1::{Change, Position};
use futures_util::future::{BoxFuture, try_join_all};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::Instant;

/// Yields every change to a range of keys. Changes in different partitions have no order.
pub(crate) struct RangeWatch<K> {
    router: Router<K>,
    /// The storage range that is watched.
    keys: Range,
    /// The logs that have keys of that range, and have not ended.
    logs: Vec<Log<K>>,
    reads: FuturesUnordered<BoxFuture<'static, Result<Read<K>>>>,
}

struct Log<K> {
    partition: u64,
    since: u64,
    keys: Range,
    /// The reader, unless it is waiting for a response.
    idle_reader: Option<ChangeReader<K>>,
}

/// What one response of a log has brought.
struct Read<K> {
    reader: ChangeReader<K>,
    changes: Vec<Change>,
    /// The logs that continue this one, if it has ended.
    successors: Vec<ChangeReader<K>>,
}

impl<K: Keyspace> Log<K> {
    fn is_read_by(&self, reader: &ChangeReader<K>) -> bool {
        let position = reader.position();
        (self.partition, self.since) == (position.partition, position.since)
    }

    fn must_wait_for(&self, other: &Self) -> bool {
        other.since < self.since && overlap(&self.keys, &other.keys)
    }
}

fn overlap((start, end): &Range, (other_start, other_end): &Range) -> bool {
    start < other_end && other_start < end
}

impl<K: Keyspace> RangeWatch<K> {
    /// Starts watching `[start, end)` at the present. `None` means no upper bound.
    pub(crate) async fn start(router: Router<K>, start: &[u8], end: Option<&[u8]>) -> Result<Self> {
        router.check().await?;
        let pinned = router.pin(RETRY_TIMEOUT).await;
        let mut openings = Vec::new();
        for piece in pinned.pieces(start, end)? {
            let position = Position {
                partition: piece.partition,
                since: pinned.configuration.find(piece.partition)?.0.since,
                revision: piece.revision,
            };
            openings.push(open(&router, position));
        }
        let readers = try_join_all(openings).await?;

        let mut watch = Self {
            router,
            keys: data_range(start, end),
            logs: Vec::new(),
            reads: FuturesUnordered::new(),
        };
        watch.add(readers);
        Ok(watch)
    }

    /// Waits for further changes. Those of one write are returned together.
    pub(crate) async fn next(&mut self) -> Result<Vec<Change>> {
        loop {
            self.start_reads();
            let Some(read) = self.reads.next().await else {
                return Err(Error::Refused("no partition has the watched keys"));
            };
            let Read {
                reader,
                mut changes,
                successors,
            } = read?;

            if !successors.is_empty() {
                self.logs.retain(|log| !log.is_read_by(&reader));
                self.add(successors);
            } else if let Some(log) = self.logs.iter_mut().find(|log| log.is_read_by(&reader)) {
                log.idle_reader = Some(reader);
            }

            let (start, end) = &self.keys;
            changes.retain(|change| (start..end).contains(&&data_key(&change.key)));
            if !changes.is_empty() {
                return Ok(changes);
            }
        }
    }

    fn add(&mut self, readers: Vec<ChangeReader<K>>) {
        for reader in readers {
            // Both logs of a merge name the same successor.
            let is_known = self.logs.iter().any(|log| log.is_read_by(&reader));
            if !is_known && overlap(reader.keys(), &self.keys) {
                self.logs.push(Log {
                    partition: reader.position().partition,
                    since: reader.position().since,
                    keys: reader.keys().clone(),
                    idle_reader: Some(reader),
                });
            }
        }
    }

    fn start_reads(&mut self) {
        for index in 0..self.logs.len() {
            let log = &self.logs[index];
            let is_ready = log.idle_reader.is_some()
                && !self.logs.iter().any(|other| log.must_wait_for(other));
            if is_ready && let Some(reader) = self.logs[index].idle_reader.take() {
                self.reads.push(read(self.router.clone(), reader).boxed());
            }
        }
    }
}

async fn read<K: Keyspace>(router: Router<K>, mut reader: ChangeReader<K>) -> Result<Read<K>> {
    let response = reader.next().await?.unwrap_or_default();
    let mut successors = Vec::new();
    for next in response.next {
        successors.push(open(&router, next.position.unwrap_or_default()).await?);
    }
    Ok(Read {
        reader,
        changes: response.changes,
        successors,
    })
}

async fn open<K: Keyspace>(router: &Router<K>, after: Position) -> Result<ChangeReader<K>> {
    let mut backoff = Backoff::for_request(Instant::now() + RETRY_TIMEOUT);
    loop {
        match router.changes(after).await {
            // A group knows the result of a change a moment before the master does.
            Err(DataError::Shard(Error::NoSuchConfiguration(_))) if backoff.may_retry() => {}
            opened => return Ok(opened?),
        }
        backoff.pause().await;
    }
}
