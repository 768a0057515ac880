//! Copies a partition to another group and hands over its fence.
//!
//! The source serves the partition while its keys are copied. The writes since the start of the
//! copy are then replayed from the source's history, in rounds that get shorter. Only for the last
//! round does the source stop serving, so that pause does not depend on the partition's size.
//!
//! Several steps here write an empty list of operations. Such a write still changes the group's
//! change record. It thus checks that this process still has the lock, serves as a heartbeat, and
//! returns a revision that follows all earlier writes to the group.

use super::backend::{
    Keyspace, PAGE_KEYS, RETRY_TIMEOUT, WRITE_BYTES, WRITE_KEYS, batches, delete, get, get_results,
    keys_only, put, raise, when, with_values,
};
use super::config::Configuration;
use super::history::{self, Event, History};
use super::layout::{
    Range, clock_key, data_range, done_range, fence_key, is_floor_key, origin_key,
};
use super::lock::ChangeLock;
use super::read::{FIRST_PAGE_KEYS, next_page_keys};
use super::router::Router;
use super::session::SharedLease;
use super::{Error, Result};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::RequestOp;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// The number of chunks that one read cuts from a range.
const CHUNKS_PER_READ: i64 = if cfg!(test) { 2 } else { 4 };
/// A round of replay that is this short is followed by the last one.
const SHORT_ROUND: Duration = Duration::from_millis(50);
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
        lease: SharedLease::default(),
    };
    let Transfer {
        source,
        destination,
        keys,
        fence,
        ..
    } = &mut transfer;

    // If the destination already has its fence, an earlier run has finished the move.
    let stored_fence = destination.group.read_key(fence).await?;
    if stored_fence.is_some_and(|stored_fence| stored_fence.value == known.fence_value(number)) {
        return Ok(());
    }

    let mut revision = destination.record.revision;
    if revision == 0 || source.record.revision != revision {
        // Either the copy is starting, or the source was restored from a backup since it started.
        // An earlier move may have left keys behind.
        destination.clear(keys).await?;
        revision = source.group.revision().await?;
        // An interrupted run may already have removed the source's fence.
        let restore_fence = put(fence, known.fence_value(partition.since), 0);
        source.write_with(revision, vec![restore_fence]).await?;
        destination.write_with(revision, Vec::new()).await?;
    }

    transfer.run(revision).await?;
    let start_serving = assign(known, id, number);
    transfer.destination.write(start_serving).await.map(drop)
}

fn contains((start, end): &Range, key: &Bytes) -> bool {
    start <= key && key < end
}

/// A move in progress.
struct Transfer<K> {
    source: ChangeLock<K>,
    destination: ChangeLock<K>,
    /// The partition's keys, fence and clock.
    keys: Range,
    fence: Bytes,
    clock: Bytes,
    /// The destination's lease for markers that expire.
    lease: SharedLease,
}

impl<K: Keyspace> Transfer<K> {
    /// Removes the source's fence and leaves the destination with an exact copy. The copy began at
    /// the source's `revision`.
    async fn run(&mut self, mut revision: i64) -> Result<()> {
        let chunks = self.split_into_chunks().await?;
        for chunk in &chunks {
            self.copy(chunk).await?;
        }
        self.copy_markers().await?;

        // If the history was compacted during a long copy, the groups are compared instead. The
        // source keeps serving during the first comparison, so its later writes still have to be
        // replayed. If that history is missing too, the source stops for a second comparison.
        for is_last in [false, true] {
            match self.replay(revision).await {
                Err(error) if history::is_missing(&error) => {}
                replayed => return replayed,
            }

            let next_revision = if is_last {
                self.stop_source().await?
            } else {
                self.source.write(Vec::new()).await?
            };
            for chunk in &chunks {
                self.compare(chunk, revision).await?;
            }
            self.copy_markers().await?;
            revision = next_revision;
        }
        Ok(())
    }

    /// Deletes the source's fence and returns the revision, which follows its last write.
    async fn stop_source(&mut self) -> Result<i64> {
        let stop = delete(&self.fence, &Bytes::new());
        self.source.write(vec![stop]).await
    }

    /// Replays the changes after `revision`, and stops the source before the last round.
    async fn replay(&mut self, revision: i64) -> Result<()> {
        let mut history = History::after(self.source.group.clone(), revision);
        for _ in 0..ROUNDS_MAX {
            let started = Instant::now();
            let end = self.source.write(Vec::new()).await?;
            self.replay_until(&mut history, end).await?;
            if started.elapsed() < SHORT_ROUND {
                break;
            }
        }

        let end = self.stop_source().await?;
        self.replay_until(&mut history, end).await
    }

    /// Replays changes up to at least `end`, which must be the revision of a write to the source.
    async fn replay_until(&mut self, history: &mut History<K>, end: i64) -> Result<()> {
        let markers = done_range();
        let mut changes = BTreeMap::new();
        let mut bytes = 0;
        let mut last_write_at = Instant::now();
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
                    // The destination prunes its own markers.
                    changes.remove(&key);
                } else if is_data || key == self.clock || contains(&markers, &key) {
                    bytes += key.len() + event.kv.value.len();
                    changes.insert(key, event);
                }
            }

            let is_full = changes.len() >= WRITE_KEYS || bytes >= WRITE_BYTES;
            if is_full || history.revision >= end {
                let events = std::mem::take(&mut changes).into_values().collect();
                self.apply(events).await?;
                bytes = 0;
                last_write_at = Instant::now();
            } else if last_write_at.elapsed() > HEARTBEAT_INTERVAL {
                self.destination.write(Vec::new()).await?;
                last_write_at = Instant::now();
            }
        }
        Ok(())
    }

    /// Writes changes to distinct keys to the destination.
    async fn apply(&mut self, events: Vec<Event>) -> Result<()> {
        let (_, data_end) = &self.keys;
        let mut operations = Vec::with_capacity(events.len());
        for Event { kv, is_deletion } in events {
            operations.push(if is_deletion {
                delete(&kv.key, &Bytes::new())
            } else if kv.key == self.clock || is_floor_key(&kv.key) {
                raise(&kv.key, kv.value)
            } else if kv.lease != 0 && kv.key >= *data_end {
                // This is a marker that expires. Its lease exists only in the source.
                let lease = self.lease.get(&self.destination.group).await?;
                put(&kv.key, kv.value, lease)
            } else {
                put(&kv.key, kv.value, 0)
            });
        }
        self.destination.write_all(operations).await
    }

    async fn put_all(&mut self, kvs: Vec<KeyValue>) -> Result<()> {
        let events = kvs
            .into_iter()
            .map(|kv| Event {
                kv,
                is_deletion: false,
            })
            .collect();
        self.apply(events).await
    }

    /// Cuts the keys into chunks of one page each, because etcd walks all keys to the end of the
    /// range for every page.
    async fn split_into_chunks(&mut self) -> Result<Vec<Range>> {
        let (mut start, end) = self.keys.clone();
        let mut chunks = Vec::new();
        let mut page_start = start.clone();
        loop {
            let request = keys_only(&page_start, &end, CHUNKS_PER_READ * PAGE_KEYS);
            let page = self.source.group.read(request).await?;
            self.destination.write(Vec::new()).await?;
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

    /// Copies a chunk, resuming after the last key that the destination has.
    async fn copy(&mut self, (start, end): &Range) -> Result<()> {
        let mut next = start.clone();
        // Page forward, because etcd reads a whole range to find its last key.
        loop {
            let request = keys_only(&next, end, PAGE_KEYS);
            let Some(last) = self.destination.group.read(request).await?.kvs.pop() else {
                return self.copy_range(next, end).await;
            };
            next = successor(&last.key);
            self.destination.write(Vec::new()).await?;
        }
    }

    async fn copy_range(&mut self, mut next: Bytes, end: &Bytes) -> Result<()> {
        let mut limit = FIRST_PAGE_KEYS;
        loop {
            let request = with_values(&next, end, limit as i64);
            let page = self.source.group.read(request).await?;
            let Some(last) = page.kvs.last() else {
                return Ok(());
            };
            next = successor(&last.key);
            limit = next_page_keys(&page.kvs);
            self.put_all(page.kvs).await?;
            if !page.more {
                return Ok(());
            }
        }
    }

    /// Copies the markers and floors, so that no write is applied again in the destination, and the
    /// partition's clock. Markers do not name their partition, so all of them are copied.
    async fn copy_markers(&mut self) -> Result<()> {
        let (start, end) = done_range();
        self.copy_range(start, &end).await?;
        let clock = self.source.group.read_key(&self.clock).await?;
        self.put_all(Vec::from_iter(clock)).await
    }

    /// Copies the keys of a chunk that were written after `revision`, and removes the deleted ones.
    async fn compare(&mut self, (start, end): &Range, revision: i64) -> Result<()> {
        let mut next = Some(start.clone());
        while let Some(start) = next.take() {
            let request = keys_only(&start, end, PAGE_KEYS);
            let mut page = self.source.group.read(request).await?;
            if let Some(last) = page.kvs.last()
                && page.more
            {
                next = Some(successor(&last.key));
            }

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
            self.destination.write(Vec::new()).await?;
            self.destination.write_all(deletes).await?;
            match page.kvs.last() {
                Some(last) if page.more => start = successor(&last.key),
                _ => return Ok(()),
            }
        }
    }
}
