//! Copies a partition to another group and hands over its fence.
//!
//! The *source* is the group that owns the partition, and the *destination* is the one that
//! receives it. A move takes the change lock of both, and has four steps:
//!
//! 1. Note the source's revision, and copy the keys while the source keeps serving. Each page is
//!    read at a different revision, so the copy is not consistent yet.
//! 2. Replay the source's writes since the noted revision, from its history. This takes several
//!    *rounds*, each of which replays what was written during the one before. Of the source's other
//!    partitions, only the markers are read.
//! 3. Delete the source's fence, which stops its writes, and replay the last round.
//! 4. Write the destination's fence.
//!
//! Requests pause only from the third step on, so the pause does not depend on the partition's
//! size. If the source has compacted the history for the second step, the two groups are compared
//! key by key instead.
//!
//! A marker names the first key of its write, and only those of the partition are copied. They are
//! stored by request ID, so all others have to be read to find them.
//!
//! Other processes take over a move when the destination's change record stops changing. So loops
//! that may only read for a long time send heartbeats to the destination.

mod leases;

use super::backend::{
    Keyspace, PAGE_KEYS, RETRY_TIMEOUT, WRITE_BYTES, WRITE_KEYS, batches, delete, get, get_results,
    keys_only, put, raise, when, with_values,
};
use super::config::Configuration;
use super::history::{self, Event, History};
use super::layout::{
    Range, clock_key, data_range, done_range, fence_key, is_floor_key, origin_key, records_range,
    step_key,
};
use super::lock::ChangeLock;
use super::page::{FIRST_PAGE_KEYS, next_page_keys};
use super::receipt::Receipt;
use super::router::Router;
use super::{Error, Result};
use crate::client::windows::Windows;
use crate::error::Error::LeaseNotFound;
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::RequestOp;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use leases::LeaseCopies;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// The number of chunks that one read cuts from a range.
const CHUNKS_PER_READ: i64 = if cfg!(test) { 2 } else { 4 };
/// A round of replay that is this short is followed by the last one.
const SHORT_ROUND: Duration = Duration::from_millis(50);
/// After a round that is this long, the watches may hold many unread responses.
const LONG_ROUND: Duration = Duration::from_secs(1);
/// The maximum number of rounds, in case the partition is written as fast as it can be replayed.
const ROUNDS_MAX: usize = 8;
/// The longest time without a write to the destination, where other processes look for progress.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the operations that make a group serve a partition under the assignment `since`.
pub(super) fn assign(known: &Configuration, partition: u64, since: u64) -> Vec<RequestOp> {
    vec![
        put(&fence_key(partition), known.fence_value(since), 0),
        put(&origin_key(partition, since), Bytes::new(), 0),
    ]
}

/// Carries out the change `number`, which moves partition `id` to group `to`.
pub(super) async fn move_partition<K: Keyspace>(
    router: &Router<K>,
    known: &Configuration,
    number: u64,
    (id, to): (u64, &str),
) -> Result<()> {
    let (partition, end) = known.find(id)?;
    let from = router.group(known, &partition.group)?;
    let to = router.group(known, to)?;
    let mut transfer = Transfer {
        source: ChangeLock::take(known, from, number).await?,
        destination: ChangeLock::take(known, to, number).await?,
        keys: data_range(&partition.start, end.map(AsRef::as_ref)),
        fence: fence_key(id),
        clock: clock_key(id),
        markers: done_range(),
        leases: LeaseCopies::default(),
        last_write_at: Instant::now(),
    };

    // If the destination already has its fence, an earlier run has finished the move.
    let stored_fence = transfer.destination.group.read_key(&transfer.fence).await?;
    if stored_fence.is_some_and(|stored_fence| stored_fence.value == known.fence_value(number)) {
        return Ok(());
    }

    let copy_start = match transfer.resumable_copy_start() {
        Some(revision) => revision,
        None => transfer.start_new_copy(known, partition.since).await?,
    };
    transfer.copy_and_stop_source(copy_start).await?;
    let start_serving = assign(known, id, number);
    transfer.destination.write(start_serving).await.map(drop)
}

fn contains((start, end): &Range, key: &Bytes) -> bool {
    start <= key && key < end
}

/// The parts of the source's history that a move replays. They need no common order, because the
/// destination serves the partition only after both have ended.
struct Histories<K> {
    /// The partition's keys.
    data: History<K>,
    /// The markers, floors and clocks of all partitions.
    records: History<K>,
}

/// A move in progress.
struct Transfer<K> {
    source: ChangeLock<K>,
    destination: ChangeLock<K>,
    /// The storage range of the partition's data.
    keys: Range,
    /// The key of the partition's fence.
    fence: Bytes,
    /// The key of the latest timestamp that the partition has issued.
    clock: Bytes,
    /// The range of the markers and floors of all partitions.
    markers: Range,
    /// The destination's leases for markers that expire.
    leases: LeaseCopies,
    /// When keys or a heartbeat were last written to the destination.
    last_write_at: Instant,
}

impl<K: Keyspace> Transfer<K> {
    /// Returns the source's revision at which an interrupted run began its copy, or `None` if there
    /// is no copy to resume.
    ///
    /// Both groups record that revision. If they disagree, the run was interrupted between the two
    /// writes or a group has been restored from a backup, and the copy must start over.
    fn resumable_copy_start(&self) -> Option<i64> {
        let revision = self.destination.record.revision;
        if revision == 0 || self.source.record.revision != revision {
            return None;
        }
        Some(revision)
    }

    /// Empties the partition's range in the destination, and records the source's current revision
    /// in both groups. Returns that revision. The source owns the partition under the assignment
    /// `since`.
    async fn start_new_copy(&mut self, known: &Configuration, since: u64) -> Result<i64> {
        // An earlier move may have left keys behind, which would count as already copied.
        self.destination.clear(&self.keys).await?;
        let revision = self.source.group.revision().await?;

        // An interrupted run may already have deleted the source's fence. The source gets it back,
        // so that it serves the partition during the new copy.
        let restore_fence = put(&self.fence, known.fence_value(since), 0);
        self.source
            .write_with_copy_start(revision, vec![restore_fence])
            .await?;
        self.destination
            .write_with_copy_start(revision, Vec::new())
            .await?;
        Ok(revision)
    }

    /// Deletes the source's fence and leaves the destination with an exact copy. The copy began at
    /// the source's revision `copy_start`.
    async fn copy_and_stop_source(&mut self, copy_start: i64) -> Result<()> {
        let chunks = self.split_into_chunks().await?;
        for chunk in &chunks {
            self.copy_rest_of_chunk(chunk).await?;
        }
        self.copy_markers().await?;

        match self.replay_and_stop_source(copy_start).await {
            Err(error) if history::is_missing(&error) => {}
            replayed => return replayed,
        }

        // The source has compacted its history during a long copy, so the differences have to be
        // found by comparing the groups. The source is not stopped for this, so the writes that it
        // accepts in the meantime still have to be replayed.
        let comparison_start = self.source.heartbeat().await?;
        self.reconcile(&chunks, copy_start).await?;
        match self.replay_and_stop_source(comparison_start).await {
            Err(error) if history::is_missing(&error) => {}
            replayed => return replayed,
        }

        // That history is missing too. With the source stopped, a second comparison leaves nothing
        // to replay, but requests have to wait until it ends.
        self.stop_source().await?;
        self.reconcile(&chunks, comparison_start).await
    }

    /// Deletes the source's fence and returns the revision, which follows its last write.
    async fn stop_source(&mut self) -> Result<i64> {
        let stop = delete(&self.fence, &Bytes::new());
        self.end_round(vec![stop]).await
    }

    /// Applies `operations` to the source and returns the revision. The write also causes an event
    /// among the records, which shows their replay when it has caught up.
    async fn end_round(&mut self, mut operations: Vec<RequestOp>) -> Result<i64> {
        operations.push(put(&step_key(), Bytes::new(), 0));
        self.source.write(operations).await
    }

    /// Replays the changes after `revision`, and stops the source before the last round.
    async fn replay_and_stop_source(&mut self, revision: i64) -> Result<()> {
        let source = &self.source.group;
        let mut histories = Histories {
            data: History::of_range(source.clone(), revision, self.keys.clone()).keeping_up(),
            records: History::of_range(source.clone(), revision, records_range()),
        };
        for _ in 0..ROUNDS_MAX {
            let started = Instant::now();
            let end = self.end_round(Vec::new()).await?;
            self.replay_round(&mut histories, end).await?;
            if started.elapsed() < SHORT_ROUND {
                break;
            }

            // The unread responses of two watches could fill the window of their connection, and
            // hold up the response to the next write.
            if started.elapsed() > LONG_ROUND {
                histories.records.close();
            }
        }

        let end = self.stop_source().await?;
        self.replay_round(&mut histories, end).await
    }

    /// Replays the round that [`end_round`](Self::end_round) has ended at the revision `end`.
    async fn replay_round(&mut self, histories: &mut Histories<K>, end: i64) -> Result<()> {
        self.replay_until(&mut histories.data, end).await?;
        self.replay_until(&mut histories.records, end).await
    }

    /// Replays the changes of one history up to at least the revision `end`.
    async fn replay_until(&mut self, history: &mut History<K>, end: i64) -> Result<()> {
        // Only the last event of each key is kept, because a transaction may write a key only once.
        let mut changes = BTreeMap::new();
        let mut bytes = 0;
        while history.revision < end {
            let events = timeout(RETRY_TIMEOUT, history.next()).await;
            let events = events.map_err(|_| Error::Unavailable {
                group: self.source.group.name.clone(),
                reason: "its watch delivers no events".into(),
            })?;

            for event in events? {
                let key = event.kv.key.clone();
                let is_data = contains(&self.keys, &key);
                if !is_data && event.is_deletion {
                    // The deletion of a marker is not replayed, because the destination prunes its
                    // own. But a marker that has not been sent yet no longer needs to be.
                    changes.remove(&key);
                } else if self.must_move(&event.kv) {
                    bytes += key.len() + event.kv.value.len();
                    changes.insert(key, event);
                }
            }

            let is_full = changes.len() >= WRITE_KEYS || bytes >= WRITE_BYTES;
            if is_full || history.revision >= end {
                let events = std::mem::take(&mut changes).into_values().collect();
                self.apply(events).await?;
                bytes = 0;
            }
            self.heartbeat_if_due().await?;
        }
        Ok(())
    }

    /// Returns whether a key of the source moves with the partition.
    fn must_move(&self, kv: &KeyValue) -> bool {
        if !contains(&self.markers, &kv.key) {
            return contains(&self.keys, &kv.key) || kv.key == self.clock;
        }
        is_floor_key(&kv.key) || Receipt::decode(&kv.value).may_be_in(&self.keys)
    }

    async fn heartbeat_if_due(&mut self) -> Result<()> {
        if self.last_write_at.elapsed() > HEARTBEAT_INTERVAL {
            self.destination.heartbeat().await?;
            self.last_write_at = Instant::now();
        }
        Ok(())
    }

    /// Writes changes to distinct keys to the destination.
    async fn apply(&mut self, events: Vec<Event>) -> Result<()> {
        let markers = events
            .iter()
            .filter(|event| contains(&self.markers, &event.kv.key));
        let leases = markers.map(|event| event.kv.lease).collect();
        let (source, destination) = (&self.source.group, &self.destination.group);
        self.leases.add(leases, source, destination).await?;

        let mut operations = self.operations_for(&events);
        while !operations.is_empty() {
            let count = operations.len();
            let Err(error) = self.destination.write_all(operations).await else {
                self.last_write_at = Instant::now();
                break;
            };

            // A lease may have expired during the write. Its markers are then left out.
            operations = self.operations_for(&events);
            let lacks_lease = matches!(
                error,
                Error::Keyspace {
                    error: LeaseNotFound,
                    ..
                }
            );
            if !lacks_lease || operations.len() == count {
                return Err(error);
            }
        }
        Ok(())
    }

    /// Returns the operations that repeat `events` in the destination, without expired markers.
    fn operations_for(&self, events: &[Event]) -> Vec<RequestOp> {
        let mut operations = Vec::with_capacity(events.len());
        for Event { kv, is_deletion } in events {
            let value = kv.value.clone();
            if *is_deletion {
                operations.push(delete(&kv.key, &Bytes::new()));
            } else if kv.key == self.clock || is_floor_key(&kv.key) {
                // These must never go back. A client that also writes to the destination may
                // already have a higher floor there.
                operations.push(raise(&kv.key, value));
            } else if !contains(&self.markers, &kv.key) {
                operations.push(put(&kv.key, value, 0));
            } else if let Some(lease) = self.leases.counterpart(kv.lease) {
                operations.push(put(&kv.key, value, lease));
            }
        }
        operations
    }

    /// Writes those of the source's keys to the destination that move with the partition.
    async fn put_all(&mut self, kvs: Vec<KeyValue>) -> Result<()> {
        let events = kvs
            .into_iter()
            .filter(|kv| self.must_move(kv))
            .map(|kv| Event {
                kv,
                is_deletion: false,
            })
            .collect();
        self.apply(events).await
    }

    /// Cuts the partition's range into chunks, each of which now holds at most one page of keys.
    ///
    /// To report a count, etcd walks all keys to the end of the requested range, whatever the
    /// limit. Reading a million keys in pages of a thousand would thus walk 500 million. A request
    /// that ends with its chunk walks only that chunk.
    async fn split_into_chunks(&mut self) -> Result<Vec<Range>> {
        let (mut start, end) = self.keys.clone();
        let mut chunks = Vec::new();
        let mut page_start = start.clone();
        loop {
            let request = keys_only(&page_start, &end, CHUNKS_PER_READ * PAGE_KEYS);
            let page = self.source.group.read(request).await?;
            self.destination.heartbeat().await?;

            for chunk_start in page.kvs.iter().step_by(PAGE_KEYS as usize).skip(1) {
                chunks.push((start, chunk_start.key.clone()));
                start = chunk_start.key.clone();
            }
            match page.kvs.last() {
                Some(last) if page.more => page_start = successor(&last.key),
                _ => break,
            }
        }
        chunks.push((start, end));
        Ok(chunks)
    }

    /// Copies the keys of a chunk that follow the last one that the destination has. Keys are
    /// copied in order, so an interrupted run has already copied those before it.
    async fn copy_rest_of_chunk(&mut self, (start, end): &Range) -> Result<()> {
        let mut next = start.clone();
        // The last key is found by paging forward, because etcd would read the whole range at once
        // for a request in descending order.
        loop {
            let request = keys_only(&next, end, PAGE_KEYS);
            let Some(last) = self.destination.group.read(request).await?.kvs.pop() else {
                return self.copy_range(next, end).await;
            };
            next = successor(&last.key);
            self.destination.heartbeat().await?;
        }
    }

    async fn copy_range(&mut self, mut next: Bytes, end: &Bytes) -> Result<()> {
        let mut windows = Windows::new(end.clone(), PAGE_KEYS as usize);
        let mut limit = FIRST_PAGE_KEYS;
        while next < *end
            && let Some(window) = windows.range_from(&next)
        {
            let request = with_values(&window.start, &window.end, limit as i64);
            let page = self.source.group.read(request).await?;
            next = windows.advance(window, &page);
            if page.more {
                limit = next_page_keys(&page.kvs);
            }
            self.put_all(page.kvs).await?;
            self.heartbeat_if_due().await?;
        }
        Ok(())
    }

    /// Copies the partition's markers and the floors, so that no write is applied again in the
    /// destination, and the partition's clock.
    async fn copy_markers(&mut self) -> Result<()> {
        let (start, end) = self.markers.clone();
        self.copy_range(start, &end).await?;
        let clock = self.source.group.read_key(&self.clock).await?;
        self.put_all(Vec::from_iter(clock)).await
    }

    /// Gives the destination the source's changes after `revision`, without reading its history.
    async fn reconcile(&mut self, chunks: &[Range], revision: i64) -> Result<()> {
        for chunk in chunks {
            self.reconcile_chunk(chunk, revision).await?;
        }
        self.copy_markers().await
    }

    /// Copies the keys of a chunk that were written after `revision`, and removes the deleted ones.
    async fn reconcile_chunk(&mut self, (start, end): &Range, revision: i64) -> Result<()> {
        let mut next = Some(start.clone());
        while let Some(start) = next.take() {
            let request = keys_only(&start, end, PAGE_KEYS);
            let mut page = self.source.group.read(request).await?;
            if let Some(last) = page.kvs.last()
                && page.more
            {
                next = Some(successor(&last.key));
            }

            // The page lists all of the source's keys in this range. Any other key that the
            // destination has there has been deleted from the source.
            let covered = (start, next.clone().unwrap_or_else(|| end.clone()));
            let present = page.kvs.iter().map(|kv| kv.key.clone()).collect();
            self.delete_others(covered, &present).await?;

            page.kvs.retain(|kv| kv.mod_revision > revision);
            let changed_batches = batches(page.kvs, FIRST_PAGE_KEYS, |kv| kv.key.len());
            for batch in changed_batches {
                let request = when(Vec::new(), batch.iter().map(|kv| get(&kv.key)).collect());
                let values = get_results(self.source.group.txn(request).await?);
                let values = values.flatten().collect();
                self.put_all(values).await?;
            }
        }
        Ok(())
    }

    /// Deletes the destination's keys in a range, except those in `kept`.
    async fn delete_others(
        &mut self,
        (mut start, end): Range,
        kept: &BTreeSet<Bytes>,
    ) -> Result<()> {
        loop {
            let request = keys_only(&start, &end, PAGE_KEYS);
            let page = self.destination.group.read(request).await?;
            let surplus = page.kvs.iter().filter(|kv| !kept.contains(&kv.key));
            let deletes = surplus.map(|kv| delete(&kv.key, &Bytes::new())).collect();
            self.destination.heartbeat().await?;
            self.destination.write_all(deletes).await?;
            match page.kvs.last() {
                Some(last) if page.more => start = successor(&last.key),
                _ => return Ok(()),
            }
        }
    }
}
