//! Moves, splits and merges partitions.
//!
//! A change is ordered by a configuration, then done in steps that can each be repeated, and what it brings is the next
//! configuration. So whoever finds one whose process has gone does what is left.
//!
//! A partition that moves is served by its old group while its keys are copied. Then that group stops, what was written
//! meanwhile is copied, and the new group begins.

use super::backend::{Group, Keyspace, delete, found, found_keys, get, holds, is_of, put, range};
use super::config::{Change, Configuration, FIRST, Task};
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

/// Keys of a page without their values.
pub(super) const PAGE_KEYS: i64 = 1000;
/// So many pieces are cut out of a range at a time.
const PIECES: i64 = if cfg!(test) { 2 } else { 4 };
/// About so many bytes of keys and values are read at once.
const PAGE_BYTES: usize = 4 << 20;
/// Keys of the first page with values: nothing is known yet of how large they are.
const FIRST_PAGE_KEYS: usize = 16;
/// Keys, and their bytes, that are written at once: etcd takes 128 and 1.5 MiB. No more are read with their values,
/// for those may be much larger than the ones before.
const WRITE_KEYS: usize = 100;
const WRITE_BYTES: usize = 1 << 20;
/// How often a change that another process does is looked at, and after how long without a sign of life it is taken over.
const LOOK_INTERVAL: Duration = Duration::from_secs(5);
const GONE_AFTER: Duration = Duration::from_secs(30);

/// Changes who has what. Several may work at a time: one change is done after the other.
#[derive(Clone)]
pub struct Operator<K>(pub(super) Router<K>);

/// Of what a group has of a change.
const UNREADABLE: Error = Error::Unreadable("the record of a change");
/// Where a group has lost what it had, or its URLs lead elsewhere.
pub(super) const STRANGER: Error = Error::Refused(
    "the keyspace there is not that of the group, or has lost what that had: see `kvtool shard join --help`",
);

/// The places of keys in a keyspace.
type Range = (Bytes, Bytes);

/// The right to work on a change in a group, until another process takes it, or a later change is worked on there.
struct Hold<'a, K> {
    group: &'a Group<K>,
    record: Record,
}

/// What a group has of the newest change that was worked on there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The change.
    pub(super) number: u64,
    /// Who works on it. He takes another number for himself now and then.
    pub(super) process: u64,
    /// The newest one of the old group when copying from there began, in both groups; 0: it has not.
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

impl<'a, K: Keyspace> Hold<'a, K> {
    /// Takes a change over in a group, if that has what a configuration says.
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
            let mut found = found_keys(group.txn(request).await?);
            let (found, name) = (found.next().flatten(), found.next().flatten());
            let at = found.as_ref().map_or(0, |found| found.mod_revision);
            let found = found.map(|found| Record::read(&found.value)).transpose()?;
            let seen = found.map_or(0, |found| found.number);
            let text = name_text(&known.plane, &group.name);
            if name.is_none_or(|name| name.value != text)
                || known.of(&group.name).any(|it| it.since > seen)
            {
                return Err(STRANGER);
            }
            if seen > number {
                return Err(Error::Ahead(group.name.clone()));
            }
            let same = found.filter(|found| found.number == number);
            record.revision = same.map_or(0, |same| same.revision);
            let request = TxnRequest {
                compare: vec![is_of(&change_key(), at)],
                success: vec![put(&change_key(), record.text()?, 0)],
                failure: Vec::new(),
            };
            if group.txn(request).await?.succeeded {
                return Ok(Self { group, record });
            }
        }
    }

    /// Writes.
    async fn write(&self, operations: Vec<RequestOp>) -> Result<()> {
        self.write_as(self.record, operations).await
    }

    /// Writes for the last time as who it is. A try of before, of which nobody heard, may still be on its way, and is not
    /// to come behind what follows.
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

    /// The record is written each time, which shows that somebody is at work.
    async fn write_as(&self, next: Record, mut operations: Vec<RequestOp>) -> Result<()> {
        operations.push(put(&change_key(), next.text()?, 0));
        let request = TxnRequest {
            compare: vec![holds(&change_key(), self.record.text()?)],
            success: operations,
            failure: vec![get(&change_key())],
        };
        let answer = self.group.txn(request).await?;
        if answer.succeeded {
            return Ok(());
        }
        let found = found_keys(answer).next().flatten();
        match found.map(|found| Record::read(&found.value)).transpose()? {
            Some(found) if found == next => Ok(()),
            _ => Err(Error::Overtaken),
        }
    }

    /// Puts pairs, some at a time.
    async fn put_all(&self, pairs: Vec<KeyValue>, lease: i64) -> Result<()> {
        for part in parts(pairs, WRITE_KEYS, |it| it.key.len() + it.value.len()) {
            let pairs = part.into_iter();
            let operations = pairs.map(|it| put(&it.key, it.value, lease));
            self.write(operations.collect()).await?;
        }
        Ok(())
    }

    /// Deletes keys, some at a time.
    async fn delete_all(&self, keys: Vec<&Bytes>) -> Result<()> {
        for part in parts(keys, WRITE_KEYS, |key| key.len()) {
            let gone = part.into_iter().map(|key| delete(key, &Bytes::new()));
            self.write(gone.collect()).await?;
        }
        Ok(())
    }

    /// Deletes a range, some keys at a time.
    async fn clear(&self, (start, end): &Range) -> Result<()> {
        loop {
            let page = read(self.group, names(start, end, PAGE_KEYS)).await?;
            let Some(last) = page.kvs.last() else {
                return Ok(());
            };
            self.write(vec![delete(start, &behind(&last.key))]).await?;
        }
    }
}

impl<K: Keyspace> Operator<K> {
    /// Of the plane that a router works in.
    pub fn new(router: Router<K>) -> Self {
        Self(router)
    }

    /// The newest configuration, or that of a number.
    pub async fn configuration(&self, number: Option<u64>) -> Result<Configuration> {
        let known = self.0.master().load(number).await?.configuration;
        match number {
            Some(number) if known.number != number => Err(Error::NoSuchConfiguration(number)),
            _ => Ok(known),
        }
    }

    /// Moves partitions until all groups have as many as each other, or one more. Answers with how many.
    pub async fn balance(&self) -> Result<usize> {
        let mut moved = 0;
        while let Some((id, to)) = self.configuration(None).await?.next_move(None) {
            self.relocate(id, &to).await?;
            moved += 1;
        }
        Ok(moved)
    }

    /// Moves a partition to a group.
    pub async fn relocate(&self, id: u64, to: &str) -> Result<()> {
        self.order(|known| known.moved(id, to)).await
    }

    /// Splits the partition of a key there.
    pub async fn split(&self, at: &[u8]) -> Result<()> {
        self.order(|known| known.split(at)).await
    }

    /// Takes the partition behind one into it.
    pub async fn merge(&self, id: u64) -> Result<()> {
        self.order(|known| known.merged(id)).await
    }

    /// Gives up the change under way: all partitions are where they were before. That is a change by itself. Where a group
    /// cannot do its part of that, the next time gives it up, too, and the group has to be joined again.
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
        // What follows from telling a group what it has is a part of that.
        let is_same = |newest: &Change| {
            let begun = change.as_ref();
            let is_part = |it: &Change| *it == *newest || is_keep(it) && it.number == newest.number;
            begun.is_some_and(is_part)
        };
        let cancelled = |known: &Configuration| match &known.change {
            Some(newest) if !is_same(newest) => Err(Error::Overtaken),
            _ => known.cancelled(),
        };
        self.order(cancelled).await
    }

    /// Does what is left of a change that another process has begun. Answers with what it was.
    pub async fn resume(&self) -> Result<Option<Task>> {
        let stored = self.0.master().load(None).await?;
        let task = stored.configuration.change.clone().map(|it| it.task);
        self.finish(stored).await?;
        Ok(task)
    }

    /// Looks after changes of which the process has gone, for ever.
    pub async fn attend(&self) {
        let mut last = (None, Instant::now());
        loop {
            tokio::time::sleep(LOOK_INTERVAL).await;
            let sign = match self.sign_of_life().await {
                Ok(sign) => sign,
                Err(error) => {
                    tracing::warn!(%error, "cannot look after changes of partitions");
                    continue;
                }
            };
            if sign != last.0 {
                last = (sign, Instant::now());
            } else if sign.is_some() && last.1.elapsed() > GONE_AFTER {
                match self.resume().await {
                    Ok(task) => tracing::info!(?task, "finished what another process had begun"),
                    Err(error) => tracing::warn!(%error, "cannot finish a change of partitions"),
                }
                last.1 = Instant::now();
            }
        }
    }

    /// Something that differs as long as somebody does what is ordered; `None`: nothing is.
    async fn sign_of_life(&self) -> Result<Option<Vec<i64>>> {
        // Who serves goes by this one from now on: a group may have been replaced, and come back.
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
        let record = look(&group, &change_key()).await?;
        revisions.extend(record.map(|record| record.mod_revision));
        Ok(Some(revisions))
    }

    /// Stores the configuration that follows the newest one, and does what it orders.
    pub(super) async fn order(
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

    /// Does what a configuration orders, and what follows from that.
    pub(super) async fn finish(&self, mut stored: Stored) -> Result<()> {
        while let Some(change) = stored.configuration.change.clone() {
            let done = self.perform(&stored.configuration, &change).await;
            if let Ok(()) = done {
                let next = stored.configuration.done()?;
                if let Some(next) = self.0.master().store(&stored, next).await? {
                    stored = next;
                    continue;
                }
            }
            // Another process does the same, and may be further.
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

    /// Fails if a task that others have ended was given up.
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
        let has = |partition| put(&fence_key(partition), known.claim(number), 0);
        let (group, write) = match &change.task {
            Task::Found { group } => (group, vec![has(FIRST)]),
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
                return self.bring(known, number, *partition, to).await;
            }
            Task::Keep { group, .. } => {
                let group = self.0.group(known, group)?;
                let hold = Hold::take(known, &group, number).await?;
                let own: Vec<_> = known.of(&group.name).map(|it| it.id).collect();
                for own in own.chunks(WRITE_KEYS) {
                    hold.write(own.iter().copied().map(has).collect()).await?;
                }
                // One by one: a try of which nobody heard may come when all are there.
                let own: Vec<_> = own.into_iter().map(fence_key).collect();
                let (start, end) = fence_range();
                let mut others = read(&group, names(&start, &end, 0)).await?.kvs;
                others.retain(|it| !own.contains(&it.key));
                return hold
                    .delete_all(others.iter().map(|it| &it.key).collect())
                    .await;
            }
            Task::Clear { partition, group } => {
                let (it, end) = known.find(*partition)?;
                let group = self.0.group(known, group)?;
                let hold = Hold::take(known, &group, number).await?;
                // It may have been on its way there.
                let gone = delete(&fence_key(*partition), &Bytes::new());
                hold.write(vec![gone]).await?;
                let keys = data_range(&it.start, end.map(AsRef::as_ref));
                return hold.clear(&keys).await;
            }
        };
        let group = self.0.group(known, group)?;
        let hold = Hold::take(known, &group, number).await?;
        hold.write(write).await
    }

    /// Brings a partition to a group, which serves it from then on.
    async fn bring(&self, known: &Configuration, number: u64, id: u64, to: &str) -> Result<()> {
        let (partition, end) = known.find(id)?;
        let from = self.0.group(known, &partition.group)?;
        let to = self.0.group(known, to)?;
        let keys = data_range(&partition.start, end.map(AsRef::as_ref));
        let fence = fence_key(id);
        let mut giving = Hold::take(known, &from, number).await?;
        let mut taking = Hold::take(known, &to, number).await?;
        let has = known.claim(number);
        if look(&to, &fence).await?.is_some_and(|it| it.value == has) {
            return Ok(());
        }
        let mut revision = taking.record.revision;
        if revision == 0 || giving.record.revision != revision {
            // It begins, or the old group was put back from a backup since it did. One that was given up may have left something.
            taking.clear(&keys).await?;
            revision = newest(&from).await?;
            let serves = put(&fence, known.claim(partition.since), 0);
            giving.renew(revision, vec![serves]).await?;
            taking.renew(revision, Vec::new()).await?;
        }
        let pieces = pieces(&from, &taking, keys).await?;
        for piece in &pieces {
            copy(&from, &taking, piece).await?;
        }
        giving.write(vec![delete(&fence, &Bytes::new())]).await?;
        taking.renew(revision, Vec::new()).await?;
        for piece in &pieces {
            correct(&from, &taking, piece, revision).await?;
        }
        bring_notes(&from, &taking).await?;
        taking.renew(revision, vec![put(&fence, has, 0)]).await
    }
}

/// Cuts a range into pieces of a page each: for each page of a range an etcd looks at all keys up to its end.
async fn pieces<K: Keyspace>(
    from: &Group<K>,
    to: &Hold<'_, K>,
    (mut start, end): Range,
) -> Result<Vec<Range>> {
    let mut pieces = Vec::new();
    let mut next = start.clone();
    loop {
        let page = read(from, names(&next, &end, PIECES * PAGE_KEYS)).await?;
        // A sign of life.
        to.write(Vec::new()).await?;
        let ends = page.kvs.iter().skip(PAGE_KEYS as usize);
        for it in ends.step_by(PAGE_KEYS as usize) {
            pieces.push((
                std::mem::replace(&mut start, it.key.clone()),
                it.key.clone(),
            ));
        }
        match page.kvs.last().filter(|_| page.more) {
            Some(last) => next = behind(&last.key),
            None => break,
        }
    }
    pieces.push((start, end));
    Ok(pieces)
}

/// Copies what a range has, from where that was left.
async fn copy<K: Keyspace>(from: &Group<K>, to: &Hold<'_, K>, (start, end): &Range) -> Result<()> {
    let mut next = start.clone();
    // An etcd reads a whole range to find its last key.
    while let Some(last) = read(to.group, names(&next, end, PAGE_KEYS))
        .await?
        .kvs
        .pop()
    {
        next = behind(&last.key);
        to.write(Vec::new()).await?;
    }
    let mut limit = FIRST_PAGE_KEYS;
    loop {
        let page = RangeRequest {
            keys_only: false,
            ..names(&next, end, limit as i64)
        };
        let page = read(from, page).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        next = behind(&last.key);
        let sizes = page.kvs.iter().map(|kv| kv.key.len() + kv.value.len());
        let average = sizes.sum::<usize>() / page.kvs.len() + 1;
        limit = (PAGE_BYTES / average).clamp(1, WRITE_KEYS);
        to.put_all(page.kvs, 0).await?;
        if !page.more {
            return Ok(());
        }
    }
}

/// Copies what was written since a revision, and deletes what was deleted. Nothing is written there any more.
async fn correct<K: Keyspace>(
    from: &Group<K>,
    to: &Hold<'_, K>,
    (start, end): &Range,
    revision: i64,
) -> Result<()> {
    let mut next = Some(start.clone());
    while let Some(start) = next {
        let page = read(from, names(&start, end, PAGE_KEYS)).await?;
        next = page
            .kvs
            .last()
            .filter(|_| page.more)
            .map(|it| behind(&it.key));
        let changed = page.kvs.iter().filter(|it| it.mod_revision > revision);
        let changed = changed.map(|it| &it.key).collect();
        // A sign of life, also where nothing has changed.
        to.write(Vec::new()).await?;
        for changed in parts(changed, FIRST_PAGE_KEYS, |key| key.len()) {
            let request = TxnRequest {
                success: changed.into_iter().map(get).collect(),
                ..TxnRequest::default()
            };
            let values = found_keys(from.txn(request).await?).flatten();
            to.put_all(values.collect(), 0).await?;
        }
    }
    // Now it has all of them, so between two of its own keys there is none that it lacks.
    let mut next = Some(start.clone());
    while let Some(start) = next {
        let page = read(to.group, names(&start, end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        let behind = behind(&last.key);
        let there = read(from, names(&start, &behind, 0)).await?;
        let there: BTreeSet<_> = there.kvs.into_iter().map(|it| it.key).collect();
        let gone = page.kvs.iter().filter(|it| !there.contains(&it.key));
        to.write(Vec::new()).await?;
        to.delete_all(gone.map(|it| &it.key).collect()).await?;
        next = page.more.then_some(behind);
    }
    Ok(())
}

/// Copies the notes of writes that are done, so that none is done again in the other group.
async fn bring_notes<K: Keyspace>(from: &Group<K>, to: &Hold<'_, K>) -> Result<()> {
    let (mut start, end) = done_range();
    let mut lease = None;
    loop {
        let page = read(from, names(&start, &end, PAGE_KEYS)).await?;
        let Some(last) = page.kvs.last() else {
            return Ok(());
        };
        start = behind(&last.key);
        let lease = match lease {
            Some(lease) => lease,
            None => *lease.insert(to.group.grant(LEASE_SECONDS).await?),
        };
        to.put_all(page.kvs, lease).await?;
        // What other partitions write meanwhile is no part of it, and may have no end.
        if !page.more {
            return Ok(());
        }
    }
}

/// Cuts what is sent into parts that are sent at once: of so many at most, and together no larger than a group takes.
pub(super) fn parts<T>(items: Vec<T>, most: usize, size: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let mut parts: Vec<Vec<T>> = Vec::new();
    let mut bytes = 0;
    for item in items {
        let size = size(&item);
        match parts.last_mut() {
            Some(part) if part.len() < most && bytes + size <= WRITE_BYTES => part.push(item),
            _ => {
                parts.push(vec![item]);
                bytes = 0;
            }
        }
        bytes += size;
    }
    parts
}

/// The keys of a range without their values; a limit of 0 is none.
pub(super) fn names(start: &Bytes, end: &Bytes, limit: i64) -> RangeRequest {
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
    let answer = group.txn(request).await?;
    Ok(found(answer).next().unwrap_or_default())
}

pub(super) async fn look<K: Keyspace>(group: &Group<K>, key: &Bytes) -> Result<Option<KeyValue>> {
    let request = TxnRequest {
        success: vec![get(key)],
        ..TxnRequest::default()
    };
    Ok(found_keys(group.txn(request).await?).next().flatten())
}

/// The newest revision of a group.
async fn newest<K: Keyspace>(group: &Group<K>) -> Result<i64> {
    let request = TxnRequest {
        success: vec![get(&fence_key(0))],
        ..TxnRequest::default()
    };
    let header = group.txn(request).await?.header;
    Ok(header.unwrap_or_default().revision)
}

/// The next key after one.
pub(super) fn behind(key: &Bytes) -> Bytes {
    [key, &b"\0"[..]].concat().into()
}
