//! Fixes one revision of each group, at which together they hold every key exactly once.
//!
//! The groups have no common revision, and a moved partition stays in its old group for a while.
//! So the keys of the service are not simply those of all groups. But if a group had the fence of a
//! partition at some revision, it then had every write to that partition that had been
//! acknowledged. A reader that keeps to such revisions is not affected by later moves.

use crate::pb::mvccpb::KeyValue;
use crate::shard::backend::{Keyspace, with_values};
use crate::shard::config::Configuration;
use crate::shard::layout::{data_range, fence_key, fence_range, user_key};
use crate::shard::router::Router;
use crate::shard::{Error, Result};
use bytes::Bytes;
use futures_util::future::join_all;
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The pause before the fences are read again, if a change was replacing one.
const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// How long the master is asked for its configuration before the cached one is used.
const MASTER_TIMEOUT: Duration = Duration::from_secs(2);

/// The partitions of one group: the `since` of each, by its ID. A partition gets a new `since`
/// whenever its owner or its bounds change.
pub(crate) type Assignments = BTreeMap<u64, u64>;

/// A configuration, and a revision of each group at which it owned the partitions listed there.
pub(crate) struct Pinned {
    pub(crate) configuration: Configuration,
    /// The revision of each group that owns partitions, or the reason why it has none.
    pub(crate) revisions: BTreeMap<String, Result<i64>>,
}

/// The place of a partition's keys, or of some of them.
pub(crate) struct Piece {
    pub(crate) partition: u64,
    pub(crate) group: String,
    pub(crate) revision: i64,
    /// The first storage key.
    pub(crate) start: Bytes,
    /// The first storage key after the piece.
    pub(crate) end: Bytes,
}

impl Piece {
    /// Returns a record that was read from a piece, under the key that the service's clients use.
    pub(crate) fn with_user_key(kv: KeyValue) -> KeyValue {
        KeyValue {
            key: user_key(&kv.key),
            ..kv
        }
    }
}

impl Pinned {
    /// Returns the pieces of the user keys in `[start, end)`, in key order. `None` means no upper
    /// bound. Fails if a group that owns some of these keys has no revision.
    pub(crate) fn pieces(&self, start: &[u8], end: Option<&[u8]>) -> Result<Vec<Piece>> {
        let (wanted_start, wanted_end) = data_range(start, end);
        let mut pieces = Vec::new();
        for (partition, end) in self.configuration.ranges() {
            let (start, end) = data_range(&partition.start, end.map(AsRef::as_ref));
            let start = start.max(wanted_start.clone());
            let end = end.min(wanted_end.clone());
            if start >= end {
                continue;
            }

            let group = partition.group.clone();
            let Some(revision) = self.revisions.get(&group) else {
                return Err(Error::NoSuchGroup(group));
            };
            pieces.push(Piece {
                partition: partition.id,
                group,
                revision: revision.clone()?,
                start,
                end,
            });
        }
        Ok(pieces)
    }
}

impl Configuration {
    /// Returns the partitions of each group that owns any.
    pub(crate) fn assignments(&self) -> BTreeMap<String, Assignments> {
        let mut groups = BTreeMap::<String, Assignments>::new();
        for partition in &self.partitions {
            let owned = groups.entry(partition.group.clone()).or_default();
            owned.insert(partition.id, partition.since);
        }
        groups
    }

    /// Returns a partition that this configuration gives to `group`, but whose fence is not among
    /// the group's `fences`.
    pub(super) fn first_unfenced(&self, group: &str, fences: Vec<KeyValue>) -> Option<u64> {
        let fences: HashMap<_, _> = fences.into_iter().map(|kv| (kv.key, kv.value)).collect();
        let unfenced = self.owned_by(group).find(|partition| {
            let fence = fences.get(&fence_key(partition.id));
            fence.is_none_or(|fence| *fence != self.fence_value(partition.since))
        });
        unfenced.map(|partition| partition.id)
    }
}

/// What one read of a group's fences has shown.
enum Fences {
    /// The group owned all its partitions at this revision.
    Complete(i64),
    /// The group did not own this partition.
    Lacking(u64),
}

impl<K: Keyspace> Router<K> {
    /// Finds a current revision of each group. If a group lacks a fence, as it does for a moment
    /// during a change, this starts over until `patience` has run out.
    ///
    /// The fences prove that the configuration is current, so a cached one will do if the master is
    /// down. The router must have loaded one before.
    pub(crate) async fn pin(&self, patience: Duration) -> Pinned {
        let deadline = Instant::now() + patience;
        loop {
            let loaded = timeout(MASTER_TIMEOUT, self.load()).await;
            let is_master_behind = matches!(loaded, Ok(Err(Error::PutBack)));
            let configuration = self.cached().configuration.clone();
            let names = Vec::from_iter(configuration.assignments().into_keys());
            let reads = names
                .iter()
                .map(|name| self.read_fences(&configuration, name));
            let results = join_all(reads).await;

            let is_changing = results
                .iter()
                .any(|result| matches!(result, Ok(Fences::Lacking(_))));
            if is_changing && Instant::now() < deadline {
                sleep(RETRY_PAUSE).await;
                continue;
            }

            let mut revisions = BTreeMap::new();
            for (name, result) in names.into_iter().zip(results) {
                let revision = match result {
                    Ok(Fences::Complete(revision)) => Ok(revision),
                    Ok(Fences::Lacking(_)) if is_master_behind => Err(Error::PutBack),
                    Ok(Fences::Lacking(partition)) => Err(not_served(&name, partition)),
                    Err(error) => Err(error),
                };
                revisions.insert(name, revision);
            }
            return Pinned {
                configuration,
                revisions,
            };
        }
    }

    async fn read_fences(&self, known: &Configuration, name: &str) -> Result<Fences> {
        let group = self.group(known, name)?;
        group.probe().await?;

        let (start, end) = fence_range();
        let response = group.read(with_values(&start, &end, 0)).await?;
        let revision = response.header.unwrap_or_default().revision;
        let Some(partition) = known.first_unfenced(name, response.kvs) else {
            return Ok(Fences::Complete(revision));
        };

        // The group knows how its change has ended, even if the master is down.
        self.ask_group(&group).await;
        Ok(Fences::Lacking(partition))
    }

    /// Fails unless the cluster at the URLs of the group `name` is that group, with its data.
    pub(crate) async fn confirm_group(&self, name: &str) -> Result<()> {
        let known = self.cached().configuration.clone();
        self.group(&known, name)?.probe().await?;
        let confirmed = self.require_data(&known, name).await;

        // After a restore of the whole service, it is this process's configuration that is wrong.
        if confirmed.is_err()
            && let Ok(Err(error @ Error::PutBack)) = timeout(MASTER_TIMEOUT, self.load()).await
        {
            return Err(error);
        }
        confirmed
    }
}

fn not_served(group: &str, partition: u64) -> Error {
    let reason = format!(
        "it does not serve partition {partition}: `kvtool shard list <connection flags>` shows why"
    );
    Error::Unavailable {
        group: format!("group {group}"),
        reason: reason.into(),
    }
}
