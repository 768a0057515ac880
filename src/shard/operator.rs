//! Moves, splits and merges partitions.
//!
//! One configuration starts a change, idempotent steps carry it out, and the next configuration
//! records the result. Any process can therefore resume a change whose process has died.
//!
//! During a move, the source group serves the partition while its keys are copied. The source then
//! stops serving, the writes made during the copy are transferred, and the destination starts
//! serving.

use super::backend::{
    Group, Keyspace, delete, get, get_results, mod_revision_equals, put, range, range_responses,
    value_equals,
};
use super::config::{Change, Configuration, FIRST_PARTITION, Task};
use super::layout::{
    change_key, data_range, done_range, fence_key, fence_range, name_key, name_text,
};
use super::master::Stored;
use super::router::Router;
use super::session::LEASE_SECONDS;
use super::{Error, Result};
use crate::pb::etcdserverpb::{RangeRequest, RangeResponse, RequestOp, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// The page size of keys-only reads.
pub(super) const PAGE_KEYS: i64 = 1000;
/// The number of chunks that one read cuts from a range.
const CHUNKS_PER_READ: i64 = if cfg!(test) { 2 } else { 4 };
/// The target size of a page of keys and values.
const PAGE_BYTES: usize = 4 << 20;
/// The size of the first page with values. It is small because value sizes are still unknown.
const FIRST_PAGE_KEYS: usize = 16;
/// The maximum keys and bytes per write, below etcd's limits of 128 and 1.5 MiB. The key limit also
/// applies to reads with values, which may be much larger than earlier ones.
const WRITE_KEYS: usize = 100;
const WRITE_BYTES: usize = 1 << 20;
/// How often another process's change is polled, and how long it may go without a heartbeat before
/// this process takes it over.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(30);

/// Changes the partition assignment. Several operators may run at once; their changes are
/// serialized.
#[derive(Clone)]
pub struct Operator<K>(pub(super) Router<K>);

/// The error for a change record that cannot be decoded.
const UNREADABLE: Error = Error::Unreadable("the change record");
/// The error for a group that has lost its data or whose URLs lead to a different keyspace.
pub(super) const WRONG_KEYSPACE: Error = Error::Refused(
    "the keyspace at these URLs does not belong to the group, or has lost its data: see \
     `kvtool shard join --help`",
);

/// A range of storage keys.
type Range = (Bytes, Bytes);

/// The exclusive right to work on a change in one group. It ends when another process takes it or a
/// later change touches the group.
struct ChangeLock<'a, K> {
    group: &'a Group<K>,
    record: Record,
}

/// A group's record of the latest change that touched it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The number of the change.
    pub(super) number: u64,
    /// A random ID of the process that runs the change. The process replaces it between phases.
    pub(super) process: u64,
    /// The source group's revision when the copy began, or 0 before that. Both groups store it.
    pub(super) revision: i64,
}

impl Record {
    pub(super) fn text(&self) -> Result<Bytes> {
        let text = serde_json::to_vec(self);
        Ok(text.map_err(|_| UNREADABLE)?.into())
    }

    pub(super) fn read(text: &[u8]) -> Result<Self> {
        serde_json::from_slice(text).map_err(|_| UNREADABLE)
    }
}

impl<'a, K: Keyspace> ChangeLock<'a, K> {
    /// Takes over a change in a group, after checking that its keyspace matches the configuration.
    async fn take(known: &Configuration, group: &'a Group<K>, number: u64) -> Result<Self> {
        let mut record = Record {
            number,
            process: rand::random(),
            revision: 0,
        };
        loop {
            let request = TxnRequest {
                success: vec![get(&change_key()), get(&name_key())],
                ..TxnRequest::default()
            };
            let mut found = get_results(group.txn(request).await?);
            let (found, name) = (found.next().flatten(), found.next().flatten());
            let at = found.as_ref().map_or(0, |found| found.mod_revision);
            let found = found.map(|found| Record::read(&found.value)).transpose()?;
            let seen = found.map_or(0, |found| found.number);
            let text = name_text(&known.plane, &group.name);
            if name.is_none_or(|name| name.value != text)
                || known.owned_by(&group.name).any(|it| it.since > seen)
            {
                return Err(WRONG_KEYSPACE);
            }
            if seen > number {
                return Err(Error::Ahead(group.name.clone()));
            }
            let same = found.filter(|found| found.number == number);
            record.revision = same.map_or(0, |same| same.revision);
            let request = TxnRequest {
                compare: vec![mod_revision_equals(&change_key(), at)],
                success: vec![put(&change_key(), record.text()?, 0)],
                failure: Vec::new(),
            };
            if group.txn(request).await?.succeeded {
                return Ok(Self { group, record });
            }
        }
    }

    /// Applies `operations` if the lock is still held.
    async fn write(&self, operations: Vec<RequestOp>) -> Result<()> {
        self.write_as(self.record, operations).await
    }

    /// Applies `operations` and switches to a new process ID. This fences off earlier attempts that
    /// are still in flight, so they cannot apply after later writes.
    async fn renew(&mut self, revision: i64, operations: Vec<RequestOp>) -> Result<()> {
        let next = Record {
            process: rand::random(),
            revision,
            ..self.record
        };
        self.write_as(next, operations).await?;
        self.record = next;
        Ok(())
    }

    /// Applies `operations` and stores `next`. Rewriting the record every time serves as a
    /// heartbeat.
    async fn write_as(&self, next: Record, mut operations: Vec<RequestOp>) -> Result<()> {
        operations.push(put(&change_key(), next.text()?, 0));
        let request = TxnRequest {
            compare: vec![value_equals(&change_key(), self.record.text()?)],
            success: operations,
            failure: vec![get(&change_key())],
        };
        let response = self.group.txn(request).await?;
        if response.succeeded {
            return Ok(());
        }
        let found = get_results(response).next().flatten();
        match found.map(|found| Record::read(&found.value)).transpose()? {
            Some(found) if found == next => Ok(()),
            _ => Err(Error::Overtaken),
        }
    }

    /// Puts key-value pairs in batches.
    async fn put_all(&self, pairs: Vec<KeyValue>, lease: i64) -> Result<()> {
        for part in batches(pairs, WRITE_KEYS, |it| it.key.len() + it.value.len()) {
            let pairs = part.into_iter();
            let operations = pairs.map(|it| put(&it.key, it.value, lease));
            self.write(operations.collect()).await?;
        }
        Ok(())
    }

    /// Deletes keys in batches.
    async fn delete_all(&self, keys: Vec<&Bytes>) -> Result<()> {
        for part in batches(keys, WRITE_KEYS, |key| key.len()) {
            let gone = part.into_iter().map(|key| delete(key, &Bytes::new()));
            self.write(gone.collect()).await?;
        }
        Ok(())
    }

    /// Deletes a range, one page at a time.
    async fn clear(&self, (start, end): &Range) -> Result<()> {
        loop {
            let page = read(self.group, keys_only(start, end, PAGE_KEYS)).await?;
            let Some(last) = page.kvs.last() else {
                return Ok(());
            };
            self.write(vec![delete(start, &successor(&last.key))])
                .await?;
        }
    }
}

impl<K: Keyspace> Operator<K> {
    /// Creates an operator for the router's plane.
    pub fn new(router: Router<K>) -> Self {
        Self(router)
    }

    /// Returns the configuration with the given number, or the latest one.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable or the configuration does not exist.
    pub async fn configuration(&self, number: Option<u64>) -> Result<Configuration> {
        let known = self.0.master().load(number).await?.configuration;
        match number {
            Some(number) if known.number != number => Err(Error::NoSuchConfiguration(number)),
            _ => Ok(known),
        }
    }

    /// Moves partitions until the groups' counts differ by at most one. Returns the number of
    /// moves.
    ///
    /// # Errors
    ///
    /// Fails if the master is unavailable or a move fails.
    pub async fn balance(&self) -> Result<usize> {
        let mut moved = 0;
        while let Some((id, to)) = self.configuration(None).await?.next_move(None) {
            self.relocate(id, &to).await?;
            moved += 1;
        }
        Ok(moved)
    }

    /// Moves a partition to a group.
    ///
    /// # Errors
    ///
    /// Fails if the move is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn relocate(&self, id: u64, to: &str) -> Result<()> {
        self.run_change(|known| known.moved(id, to)).await
    }

    /// Splits the partition that contains `at`, so that a new one starts there.
    ///
    /// # Errors
    ///
    /// Fails if the split is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn split(&self, at: &[u8]) -> Result<()> {
        self.run_change(|known| known.split(at)).await
    }

    /// Merges a partition with its successor.
    ///
    /// # Errors
    ///
    /// Fails if the merge is invalid, a keyspace is unavailable, or another change interferes.
    pub async fn merge(&self, id: u64) -> Result<()> {
        self.run_change(|known| known.merged(id)).await
    }

    /// Cancels the current change and leaves all partitions where they were.
    ///
    /// The rollback is itself a change. If a group cannot perform it, a second call cancels the
    /// rollback too, and the group must then be joined again.
    ///
    /// # Errors
    ///
    /// Fails if no change is in progress, another one has started, or the rollback fails.
    pub async fn cancel(&self) -> Result<()> {
        let stored = self.0.master().load(None).await?;
        let change = stored.configuration.change.clone();
        let is_keep = |change: &Change| matches!(change.task, Task::Keep { .. });
        if let Some(Task::Keep { .. } | Task::Clear { .. }) = change.as_ref().map(|it| &it.task) {
            match self.finish(stored).await {
                Err(
                    Error::Unavailable { .. }
                    | Error::Keyspace { .. }
                    | Error::Refused(_)
                    | Error::Ahead(_),
                ) => {}
                ended => return ended,
            }
        }
        // The cleanup that follows a `Keep` task belongs to the same change.
        let is_same = |newest: &Change| {
            let begun = change.as_ref();
            let is_part = |it: &Change| *it == *newest || is_keep(it) && it.number == newest.number;
            begun.is_some_and(is_part)
        };
        let cancelled = |known: &Configuration| match &known.change {
            Some(newest) if !is_same(newest) => Err(Error::Overtaken),
            _ => known.cancelled(),
        };
        self.run_change(cancelled).await
    }

    /// Finishes a change that another process started. Returns its task, if there was one.
    ///
    /// # Errors
    ///
    /// Fails if a keyspace is unavailable, or another process cancels or takes over the change.
    pub async fn resume(&self) -> Result<Option<Task>> {
        let stored = self.0.master().load(None).await?;
        let task = stored.configuration.change.clone().map(|it| it.task);
        self.finish(stored).await?;
        Ok(task)
    }

    /// Runs forever, resuming changes whose process has died.
    pub async fn attend(&self) {
        let mut last = (None, Instant::now());
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let heartbeat = match self.heartbeat().await {
                Ok(heartbeat) => heartbeat,
                Err(error) => {
                    tracing::warn!(%error, "cannot check for abandoned partition changes");
                    continue;
                }
            };
            if heartbeat != last.0 {
                last = (heartbeat, Instant::now());
            } else if heartbeat.is_some() && last.1.elapsed() > TAKEOVER_TIMEOUT {
                match self.resume().await {
                    Ok(task) => tracing::info!(?task, "finished an abandoned partition change"),
                    Err(error) => {
                        tracing::warn!(%error, "cannot finish an abandoned partition change")
                    }
                }
                last.1 = Instant::now();
            }
        }
    }

    /// Returns revisions that keep advancing while a process works on the current change, or `None`
    /// if there is no change.
    async fn heartbeat(&self) -> Result<Option<Vec<i64>>> {
        // This also refreshes the router's configuration, because a replaced group may have come
        // back.
        let stored = match self.0.load().await {
            Err(Error::NoGroups) => return Ok(None),
            stored => stored?,
        };
        let Some(change) = &stored.configuration.change else {
            return Ok(None);
        };
        let mut revisions = vec![stored.revision];
        let group = match &change.task {
            Task::Move { to: group, .. } | Task::Clear { group, .. } => group,
            Task::Found { .. } | Task::Split { .. } | Task::Merge { .. } | Task::Keep { .. } => {
                return Ok(Some(revisions));
            }
        };
        let group = self.0.group(&stored.configuration, group)?;
        let record = read_key(&group, &change_key()).await?;
        revisions.extend(record.map(|record| record.mod_revision));
        Ok(Some(revisions))
    }

    /// Stores the configuration that `next` derives from the latest one, and runs its change.
    pub(super) async fn run_change(
        &self,
        next: impl Fn(&Configuration) -> Result<Configuration>,
    ) -> Result<()> {
        loop {
            let known = self.0.master().load(None).await?;
            let next = next(&known.configuration)?;
            if let Some(stored) = self.0.master().store(&known, next).await? {
                return self.finish(stored).await;
            }
        }
    }

    /// Runs a configuration's change and any follow-up task.
    pub(super) async fn finish(&self, mut stored: Stored) -> Result<()> {
        while let Some(change) = stored.configuration.change.clone() {
            let done = self.perform(&stored.configuration, &change).await;
            if let Ok(()) = done {
                let next = stored.configuration.completed()?;
                if let Some(next) = self.0.master().store(&stored, next).await? {
                    stored = next;
                    continue;
                }
            }
            // Another process is running the same change and may be further along.
            let newest = self.0.master().load(None).await?;
            let next = newest.configuration.change.as_ref();
            if next.is_none_or(|next| next.task != change.task) {
                return self.check_done(&stored.configuration, &change.task).await;
            }
            if newest == stored {
                done?;
            }
            stored = newest;
        }
        Ok(())
    }

    /// Fails if another process ended the task by canceling it.
    async fn check_done(&self, ordered: &Configuration, task: &Task) -> Result<()> {
        let mut number = ordered.number;
        loop {
            number += 1;
            let next = self.configuration(Some(number)).await?;
            if next.change.is_some_and(|it| it.task == *task) {
                continue;
            }
            let is_undone = next.partitions == ordered.partitions;
            return match task {
                Task::Clear { .. } => Ok(()),
                _ if is_undone => Err(Error::Overtaken),
                _ => Ok(()),
            };
        }
    }

    async fn perform(&self, known: &Configuration, change: &Change) -> Result<()> {
        let number = change.number;
        let has = |partition| put(&fence_key(partition), known.fence_value(number), 0);
        let (group, write) = match &change.task {
            Task::Found { group } => (group, vec![has(FIRST_PARTITION)]),
            Task::Split { partition, new, .. } => {
                let (it, _) = known.find(*partition)?;
                (&it.group, vec![has(*partition), has(*new)])
            }
            Task::Merge { partition, next } => {
                let (it, _) = known.find(*partition)?;
                let gone = delete(&fence_key(*next), &Bytes::new());
                (&it.group, vec![has(*partition), gone])
            }
            Task::Move { partition, to } => {
                return self.move_partition(known, number, *partition, to).await;
            }
            Task::Keep { group, .. } => {
                let group = self.0.group(known, group)?;
                let hold = ChangeLock::take(known, &group, number).await?;
                let own: Vec<_> = known.owned_by(&group.name).map(|it| it.id).collect();
                for own in own.chunks(WRITE_KEYS) {
                    hold.write(own.iter().copied().map(has).collect()).await?;
                }
                // Delete stale fences by key: a delayed range delete could apply after the fences
                // are rewritten.
                let own: Vec<_> = own.into_iter().map(fence_key).collect();
                let (start, end) = fence_range();
                let mut others = read(&group, keys_only(&start, &end, 0)).await?.kvs;
                others.retain(|it| !own.contains(&it.key));
                return hold
                    .delete_all(others.iter().map(|it| &it.key).collect())
                    .await;
            }
            Task::Clear { partition, group } => {
                let (it, end) = known.find(*partition)?;
                let group = self.0.group(known, group)?;
                let hold = ChangeLock::take(known, &group, number).await?;
                // A canceled move may have left a fence here.
                let gone = delete(&fence_key(*partition), &Bytes::new());
                hold.write(vec![gone]).await?;
                let keys = data_range(&it.start, end.map(AsRef::as_ref));
                return hold.clear(&keys).await;
            }
        };
        let group = self.0.group(known, group)?;
        let hold = ChangeLock::take(known, &group, number).await?;
        hold.write(write).await
    }

    /// Copies a partition to group `to` and transfers ownership.
    async fn move_partition(
        &self,
        known: &Configuration,
        number: u64,
        id: u64,
        to: &str,
    ) -> Result<()> {
        let (partition, end) = known.find(id)?;
        let from = self.0.group(known, &partition.group)?;
        let to = self.0.group(known, to)?;
        let keys = data_range(&partition.start, end.map(AsRef::as_ref));
        let fence = fence_key(id);
        let mut source = ChangeLock::take(known, &from, number).await?;
        let mut destination = ChangeLock::take(known, &to, number).await?;
        let has = known.fence_value(number);
        if read_key(&to, &fence)
            .await?
            .is_some_and(|it| it.value == has)
        {
            return Ok(());
        }
        let mut revision = destination.record.revision;
        if revision == 0 || source.record.revision != revision {
            // Either the copy is starting, or the source was restored from a backup since it
            // started. A canceled move may have left keys behind.
            destination.clear(&keys).await?;
            revision = current_revision(&from).await?;
            let serves = put(&fence, known.fence_value(partition.since), 0);
            source.renew(revision, vec![serves]).await?;
            destination.renew(revision, Vec::new()).await?;
        }
        let pieces = split_into_chunks(&from, &destination, keys).await?;
        for chunk in &pieces {
            copy(&from, &destination, chunk).await?;
        }
        source.write(vec![delete(&fence, &Bytes::new())]).await?;
        destination.renew(revision, Vec::new()).await?;
        for chunk in &pieces {
            catch_up(&from, &destination, chunk, revision).await?;
        }
        copy_markers(&from, &destination).await?;
        destination.renew(revision, vec![put(&fence, has, 0)]).await
    }
}

/// Cuts a range into chunks of one page each, because etcd walks all keys to the end of the range
/// for every page.
async fn split_into_chunks<K: Keyspace>(
    from: &Group<K>,
    to: &ChangeLock<'_, K>,
    (mut start, end): Range,
) -> Result<Vec<Range>> {
    let mut pieces = Vec::new();
    let mut next = start.clone();
    loop {
        let page = read(from, keys_only(&next, &end, CHUNKS_PER_READ * PAGE_KEYS)).await?;
        // An empty write is a heartbeat.
        to.write(Vec::new()).await?;
        let ends = page.kvs.iter().skip(PAGE_KEYS as usize);
        for it in ends.step_by(PAGE_KEYS as usize) {
            pieces.push((
                std::mem::replace(&mut start, it.key.clone()),
                it.key.clone(),
            ));
        }
        match page.kvs.last().filter(|_| page.more) {
            Some(last) => next = successor(&last.key),
            None => break,
        }
    }
    pieces.push((start, end));
    Ok(pieces)
}

/// Copies a range, resuming after the last key that the destination has.
async fn copy<K: Keyspace>(
    from: &Group<K>,
    to: &ChangeLock<'_, K>,
    (start, end): &Range,
) -> Result<()> {
    let mut next = start.clone();
    // Page forward, because etcd reads a whole range to find its last key.
    while let Some(last) = read(to.group, keys_only(&next, end, PAGE_KEYS))
        .await?
        .kvs
        .pop()
    {
        next = successor(&last.key);
        to.write(Vec::new()).await?;
    }
    let mut limit = FIRST_PAGE_KEYS;
    loop {
        let page = RangeRequest {
            keys_only: false,
            ..keys_only(&next, end, limit as i64)
        };
        let page = read(from, page).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        next = successor(&last.key);
        let sizes = page.kvs.iter().map(|kv| kv.key.len() + kv.value.len());
        let average = sizes.sum::<usize>() / page.kvs.len() + 1;
        limit = (PAGE_BYTES / average).clamp(1, WRITE_KEYS);
        to.put_all(page.kvs, 0).await?;
        if !page.more {
            return Ok(());
        }
    }
}

/// Copies the keys written after `revision` and removes the deleted ones. The source must have
/// stopped accepting writes.
async fn catch_up<K: Keyspace>(
    from: &Group<K>,
    to: &ChangeLock<'_, K>,
    (start, end): &Range,
    revision: i64,
) -> Result<()> {
    let mut next = Some(start.clone());
    while let Some(start) = next {
        let page = read(from, keys_only(&start, end, PAGE_KEYS)).await?;
        next = page
            .kvs
            .last()
            .filter(|_| page.more)
            .map(|it| successor(&it.key));
        let changed = page.kvs.iter().filter(|it| it.mod_revision > revision);
        let changed = changed.map(|it| &it.key).collect();
        // Send a heartbeat even if nothing has changed.
        to.write(Vec::new()).await?;
        for changed in batches(changed, FIRST_PAGE_KEYS, |key| key.len()) {
            let request = TxnRequest {
                success: changed.into_iter().map(get).collect(),
                ..TxnRequest::default()
            };
            let values = get_results(from.txn(request).await?).flatten();
            to.put_all(values.collect(), 0).await?;
        }
    }
    // The destination now has every source key, so each unlimited read below returns at most a
    // page.
    let mut next = Some(start.clone());
    while let Some(start) = next {
        let page = read(to.group, keys_only(&start, end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        let behind = successor(&last.key);
        let there = read(from, keys_only(&start, &behind, 0)).await?;
        let there: BTreeSet<_> = there.kvs.into_iter().map(|it| it.key).collect();
        let gone = page.kvs.iter().filter(|it| !there.contains(&it.key));
        to.write(Vec::new()).await?;
        to.delete_all(gone.map(|it| &it.key).collect()).await?;
        next = page.more.then_some(behind);
    }
    Ok(())
}

/// Copies the completion markers, so that no write is applied again in the destination group.
async fn copy_markers<K: Keyspace>(from: &Group<K>, to: &ChangeLock<'_, K>) -> Result<()> {
    let (mut start, end) = done_range();
    let mut lease = None;
    loop {
        let page = read(from, keys_only(&start, &end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        start = successor(&last.key);
        let lease = match lease {
            Some(lease) => lease,
            None => *lease.insert(to.group.grant(LEASE_SECONDS).await?),
        };
        to.put_all(page.kvs, lease).await?;
        // Stop here: markers added later belong to other partitions and may never stop arriving.
        if !page.more {
            return Ok(());
        }
    }
}

/// Splits `items` into batches of at most `max_items` items and `WRITE_BYTES` bytes. A larger item
/// gets its own batch.
pub(super) fn batches<T>(
    items: Vec<T>,
    max_items: usize,
    size: impl Fn(&T) -> usize,
) -> Vec<Vec<T>> {
    let mut parts: Vec<Vec<T>> = Vec::new();
    let mut bytes = 0;
    for item in items {
        let size = size(&item);
        match parts.last_mut() {
            Some(part) if part.len() < max_items && bytes + size <= WRITE_BYTES => part.push(item),
            _ => {
                parts.push(vec![item]);
                bytes = 0;
            }
        }
        bytes += size;
    }
    parts
}

/// Returns a keys-only range request. A `limit` of 0 means no limit.
pub(super) fn keys_only(start: &Bytes, end: &Bytes, limit: i64) -> RangeRequest {
    RangeRequest {
        key: start.clone(),
        range_end: end.clone(),
        limit,
        keys_only: true,
        ..RangeRequest::default()
    }
}

pub(super) async fn read<K: Keyspace>(
    group: &Group<K>,
    request: RangeRequest,
) -> Result<RangeResponse> {
    let request = TxnRequest {
        success: vec![range(request)],
        ..TxnRequest::default()
    };
    let response = group.txn(request).await?;
    Ok(range_responses(response).next().unwrap_or_default())
}

pub(super) async fn read_key<K: Keyspace>(
    group: &Group<K>,
    key: &Bytes,
) -> Result<Option<KeyValue>> {
    let request = TxnRequest {
        success: vec![get(key)],
        ..TxnRequest::default()
    };
    Ok(get_results(group.txn(request).await?).next().flatten())
}

/// Returns the current revision of a group.
async fn current_revision<K: Keyspace>(group: &Group<K>) -> Result<i64> {
    let request = TxnRequest {
        success: vec![get(&fence_key(0))],
        ..TxnRequest::default()
    };
    let header = group.txn(request).await?.header;
    Ok(header.unwrap_or_default().revision)
}

/// Returns the smallest key after `key`.
pub(super) fn successor(key: &Bytes) -> Bytes {
    [key, &b"\0"[..]].concat().into()
}
