//! Cleans up groups between changes.
//!
//! A move leaves the partition's keys in its old group, a canceled move leaves a partial copy, and a
//! group that was down during a cancellation lacks its fences. Nothing records this work: it follows
//! from comparing a group with the configuration.
//!
//! A *stray fence* is one that the configuration does not assign to the group that holds it. A
//! *leftover* is a range in which a group has keys, although other groups own it.

use super::backend::{Keyspace, delete, keys_only, mod_revision_equals, nest, when, with_values};
use super::config::{Configuration, Task};
use super::group::Group;
use super::layout::{Range, change_key, data_range, fence_key, fence_range, parse_number};
use super::lock::{ChangeLock, Record, StoredRecord};
use super::operator::{Operator, POLL_INTERVAL};
use super::session::expired_ranges;
use super::{Error, Result, saved};
use crate::pb::mvccpb::KeyValue;
use crate::runtime::timers;
use bytes::Bytes;
use std::collections::HashMap;
use tokio::time::Instant;

/// When each group was last cleaned, by group name.
#[derive(Default)]
struct Cleaned(HashMap<String, LastCleanup>);

struct LastCleanup {
    /// The number of the configuration under which the group was cleaned.
    configuration: u64,
    at: Instant,
}

impl<K: Keyspace> Operator<K> {
    /// Deletes the keys that finished and canceled moves have left behind and the records of expired
    /// clients, and completes cancellations that a group has missed. Does nothing while a change is
    /// in progress.
    ///
    /// # Errors
    ///
    /// Fails if the master or a group is unavailable. The other groups are still cleaned.
    pub async fn clean(&self) -> Result<()> {
        let mut result = Ok(());
        for name in self.configuration(None).await?.groups.into_keys() {
            let known = self.configuration(None).await?;
            result = result.and(self.clean_group(&known, &name).await);
        }
        result
    }

    /// Cleans the groups whenever that is due.
    pub(super) async fn clean_forever(&self) {
        let mut cleaned = Cleaned::default();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            self.clean_if_due(&mut cleaned).await;
        }
    }

    /// Cleans each group that has not been cleaned recently under the cached configuration. A shard
    /// node cleans only its own.
    async fn clean_if_due(&self, cleaned: &mut Cleaned) {
        let stored = self.0.cached();
        // Keys are deleted only under a configuration that the master has recorded.
        if !stored.is_from_master() {
            return;
        }

        let known = &stored.configuration;
        cleaned.0.retain(|_, last| {
            last.configuration == known.number
                && last.at.elapsed() < timers::SHARD_CLEANUP_INTERVAL.get()
        });

        for name in known.groups.keys() {
            let is_left_to_others = self.0.home().is_some_and(|own_group| own_group != name);
            if cleaned.0.contains_key(name) || is_left_to_others {
                continue;
            }
            match self.clean_group(known, name).await {
                Ok(()) => {
                    let last = LastCleanup {
                        configuration: known.number,
                        at: Instant::now(),
                    };
                    cleaned.0.insert(name.clone(), last);
                }
                Err(error) => tracing::debug!(%error, name, "cannot clean a group; retrying later"),
            }
        }
    }

    /// Deletes what a group no longer needs, or starts a change that gives it the fences it lacks.
    async fn clean_group(&self, known: &Configuration, name: &str) -> Result<()> {
        if known.change.is_some() {
            return Ok(());
        }

        let group = self.0.group(known, name)?;
        group.probe().await?;
        let (start, end) = fence_range();
        let fences = group.read(with_values(&start, &end, 0)).await?.kvs;
        let StoredRecord {
            record,
            mod_revision: recorded_at,
        } = Record::load(known, &group).await?;
        if record.number > known.number {
            // The group has seen a later change, so `known` is outdated.
            return Ok(());
        }

        for range in expired_ranges() {
            group.clear(&range, &[]).await?;
        }

        // Up to release 0.7.0, a group without nodes got no copy, and a rebuild would need one.
        if saved::load(&group).await?.configuration.plane != known.plane {
            saved::offer(&group, known).await;
        }

        let (current, strays): (Vec<KeyValue>, Vec<KeyValue>) = fences
            .into_iter()
            .partition(|fence| is_current(known, name, fence));
        let lacks_a_fence = current.len() < known.load(name);
        if lacks_a_fence {
            return self
                .complete_missed_cancellation(known, name, record.number)
                .await;
        }

        // A stray fence is expected only from a canceled move. Any other means that the
        // configuration is outdated, as after a restore of the master alone. The group's keys may
        // then be the only copy, so nothing is deleted.
        for fence in &strays {
            if !self.is_from_canceled_move(known, name, fence).await? {
                return Ok(());
            }
        }

        let mut leftovers = Vec::new();
        for (start, end) in foreign_ranges(known, name) {
            if !group.read(keys_only(&start, &end, 1)).await?.kvs.is_empty() {
                leftovers.push((start, end));
            }
        }
        if leftovers.is_empty() && strays.is_empty() {
            return Ok(());
        }

        delete_leftovers(known, &group, recorded_at, &strays, &leftovers).await
    }

    /// Gives a group new fences if the last change that it saw, number `last_seen`, was canceled.
    ///
    /// Suppose that move 7 deletes the source's fence, and then the source goes down. Canceling the
    /// move stores configuration 8, with a [`Task::Keep`] that should give the fence back. That
    /// task is canceled too, so that it does not block other changes. When the group returns, the
    /// last change that it saw is 7, or 8 if the task had already taken its lock. So the task is
    /// searched for in configuration `last_seen` and in the next one.
    ///
    /// If neither has it, the fence is missing for an unknown reason, and nothing is done.
    async fn complete_missed_cancellation(
        &self,
        known: &Configuration,
        name: &str,
        last_seen: u64,
    ) -> Result<()> {
        for number in last_seen..=known.number.min(last_seen + 1) {
            let task = self.task_of(number).await?;
            if !matches!(task, Some(Task::Keep { group, .. }) if group == name) {
                continue;
            }

            // Joining again with the same URLs starts a new `Task::Keep`.
            let urls = known.endpoints(name)?.to_vec();
            let rejoined = |newest: &Configuration| {
                if newest != known {
                    return Err(Error::Overtaken);
                }
                known.joined(name, urls.clone())
            };
            return self.run_change(rejoined).await;
        }
        Ok(())
    }

    /// Returns the task of an earlier configuration. It is `None` also if the master lacks that
    /// configuration, as after a rebuild.
    async fn task_of(&self, number: u64) -> Result<Option<Task>> {
        let earlier = self.0.master().load(Some(number)).await?.configuration;
        Ok(earlier.change.map(|change| change.task))
    }

    /// Returns whether a move to this group wrote `fence` and was then canceled.
    async fn is_from_canceled_move(
        &self,
        known: &Configuration,
        name: &str,
        fence: &KeyValue,
    ) -> Result<bool> {
        // A fence's value is `PLANE SINCE`, where `SINCE` is the configuration that started the
        // move. If the move was canceled, the next configuration says so.
        let since = fence.value.rsplit(|byte| *byte == b' ').next();
        let since = since.and_then(parse_number);
        let Some(since) = since.filter(|since| *since < known.number) else {
            return Ok(false);
        };

        Ok(match self.task_of(since + 1).await? {
            Some(Task::Keep {
                left: Some((id, to)),
                ..
            }) => to == name && fence.key == fence_key(id),
            _ => false,
        })
    }
}

/// Deletes stray fences and leftover ranges from a group, until a change takes the group's lock.
/// `recorded_at` is the mod revision that its change record had when they were found.
async fn delete_leftovers<K: Keyspace>(
    known: &Configuration,
    group: &Group<K>,
    recorded_at: i64,
    strays: &[KeyValue],
    leftovers: &[Range],
) -> Result<()> {
    let fences = strays.iter().map(|fence| delete(&fence.key, &Bytes::new()));
    let fences: Vec<_> = fences.collect();
    let deleting = async {
        // A move may start at any time and copy keys into a range that is being deleted here. But
        // it takes the group's lock first, which makes the remaining deletes fail.
        let mut lock = ChangeLock::take(known, group.clone(), known.number).await?;
        lock.write_all(fences.clone()).await?;
        for range in leftovers {
            lock.clear(range).await?;
        }
        Ok(())
    };

    match deleting.await {
        Err(Error::Overtaken | Error::Ahead(_)) => Ok(()),
        // A full group rejects puts, and so cannot store the lock. But it must get rid of the copy
        // that may have filled it. These deletes only compare the change record, which also stops
        // them as soon as a change takes the lock.
        Err(error) if error.is_full() => {
            let guard = vec![mod_revision_equals(&change_key(), recorded_at)];
            group.txn(when(guard.clone(), nest(fences))).await?;
            for range in leftovers {
                group.clear(range, &guard).await?;
            }
            Ok(())
        }
        deleted => deleted,
    }
}

/// Returns whether `fence` is the one that the configuration assigns to the group.
fn is_current(known: &Configuration, name: &str, fence: &KeyValue) -> bool {
    let mut owned = known.owned_by(name);
    owned.any(|partition| {
        fence.key == fence_key(partition.id) && fence.value == known.fence_value(partition.since)
    })
}

/// Returns the storage ranges of the partitions that a group does not own, with adjacent ones
/// joined.
fn foreign_ranges(known: &Configuration, name: &str) -> Vec<Range> {
    let mut ranges: Vec<Range> = Vec::new();
    for (partition, end) in known.ranges() {
        if partition.group == name {
            continue;
        }
        let (start, end) = data_range(&partition.start, end.map(AsRef::as_ref));
        match ranges.last_mut() {
            Some((_, last_end)) if *last_end == start => *last_end = end,
            _ => ranges.push((start, end)),
        }
    }
    ranges
}
