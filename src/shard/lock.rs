//! The exclusive right to change the partitions of one group.
//!
//! Any process may resume a change whose process seems to have died. But the first process may
//! only have been suspended, and it must not write when it wakes up. So each group stores one
//! *change record*, and every write of a change compares and replaces that record in the same
//! transaction. A process takes the lock by overwriting the record, without waiting. The next write
//! of the previous holder then fails its compare.

use super::backend::{
    Keyspace, PAGE_KEYS, WRITE_KEYS, batches, delete, get, get_results, keys_only,
    mod_revision_equals, nest, put, value_equals, when,
};
use super::config::Configuration;
use super::group::Group;
use super::layout::{Range, change_key, copy_key, name_key, name_text};
use super::{Error, Result, saved};
use crate::mvcc::keyspace::successor;
use crate::pb::etcdserverpb::{RequestOp, TxnRequest};
use bytes::Bytes;
use prost::Message;
use serde::{Deserialize, Serialize};

/// The error for a change record that cannot be decoded.
const UNREADABLE: Error = Error::Unreadable("the change record");
/// The error for a group that has lost its data or whose URLs lead to a different keyspace.
pub(super) const WRONG_KEYSPACE: Error = Error::Refused(
    "the keyspace at these URLs does not belong to the group, or has lost its data: check the \
     URLs, or accept its contents with `kvtool shard join GROUP URLS --force`, which gives up the \
     keys that it lacks",
);

/// The error for a keyspace that is marked as a copy of its group.
pub(super) const IS_COPY: Error = Error::Refused(
    "this keyspace is a copy of a group that was serving at other URLs, so it serves no sharded \
     keys: if it is to replace that group, stop the group for good and run `kvtool shard join \
     GROUP URLS --force`",
);

/// A group's record of the latest change that touched it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The number of the change.
    pub(super) number: u64,
    /// A random ID, by which the process that runs the change recognizes its own record. The
    /// process chooses a new one for every write.
    pub(super) process: u64,
    /// For a move, the source group's revision when the copy began, which both groups store. It is
    /// 0 before that, and for other changes.
    pub(super) revision: i64,
}

/// A change record as it was read from a group.
#[derive(Default)]
pub(super) struct StoredRecord {
    pub(super) record: Record,
    /// The mod revision of the record's key, or 0 if the group has no record yet.
    pub(super) mod_revision: i64,
}

impl Record {
    pub(super) fn text(&self) -> Result<Bytes> {
        let text = serde_json::to_vec(self);
        Ok(text.map_err(|_| UNREADABLE)?.into())
    }

    pub(super) fn read(text: &[u8]) -> Result<Self> {
        serde_json::from_slice(text).map_err(|_| UNREADABLE)
    }

    /// Reads a group's record. Fails if the keyspace has lost the group's data or is not the
    /// group's.
    pub(super) async fn load<K: Keyspace>(
        known: &Configuration,
        group: &Group<K>,
    ) -> Result<StoredRecord> {
        Self::find(known, group).await?.ok_or(WRONG_KEYSPACE)
    }

    /// Like [`load`](Self::load), but returns `None` for such a keyspace. A copy is an error.
    pub(super) async fn find<K: Keyspace>(
        known: &Configuration,
        group: &Group<K>,
    ) -> Result<Option<StoredRecord>> {
        let reads = vec![get(&change_key()), get(&name_key()), get(&copy_key())];
        let mut results = get_results(group.txn(when(Vec::new(), reads)).await?);
        let record_kv = results.next().flatten();
        let name_kv = results.next().flatten();
        if results.next().flatten().is_some() {
            return Err(IS_COPY);
        }

        let stored = match record_kv {
            Some(kv) => StoredRecord {
                record: Self::read(&kv.value)?,
                mod_revision: kv.mod_revision,
            },
            None => StoredRecord::default(),
        };

        let expected_name = name_text(&known.plane, &group.name);
        let has_name = name_kv.is_some_and(|name| name.value == expected_name);

        // A change that gives the group a partition also writes the record. So if change 9 gave it
        // one and the record says 7, the keyspace has gone back in time, as after a restore from an
        // older backup.
        let mut owned = known.owned_by(&group.name);
        let has_missed_change = owned.any(|partition| partition.since > stored.record.number);
        if !has_name || has_missed_change {
            return Ok(None);
        }
        Ok(Some(stored))
    }
}

/// The right to work on a change in one group. It ends when another process takes it or a later
/// change touches the group.
pub(super) struct ChangeLock<K> {
    pub(super) group: Group<K>,
    pub(super) record: Record,
}

impl<K: Keyspace> ChangeLock<K> {
    /// Takes the group's lock for the change with this number, from any process that holds it.
    /// Fails if a later change has touched the group, or the group has the outcome of this one.
    pub(super) async fn take(known: &Configuration, group: Group<K>, number: u64) -> Result<Self> {
        loop {
            let StoredRecord {
                record: previous,
                mod_revision,
            } = Record::load(known, &group).await?;
            if previous.number > number {
                return Err(Error::Ahead(group.name));
            }

            // A lost master is rebuilt from these copies, so a group has the configuration before
            // the change touches it.
            saved::store(&group, known).await?;

            let record = Record {
                number,
                process: rand::random(),
                // A process that resumes the same change keeps the revision at which its copy
                // began.
                revision: if previous.number == number {
                    previous.revision
                } else {
                    0
                },
            };
            let request = when(
                vec![mod_revision_equals(&change_key(), mod_revision)],
                vec![put(&change_key(), record.text()?, 0)],
            );
            if group.txn(request).await?.succeeded {
                return Ok(Self { group, record });
            }
        }
    }

    /// Applies `operations` if the lock is still held, and returns the revision of the write.
    pub(super) async fn write(&mut self, operations: Vec<RequestOp>) -> Result<i64> {
        self.write_with_copy_start(self.record.revision, operations)
            .await
    }

    /// Writes only the change record. This checks that the lock is still held, and shows other
    /// processes that the change is making progress. Returns the revision of the write, which
    /// follows all earlier writes to the group.
    pub(super) async fn heartbeat(&mut self) -> Result<i64> {
        self.write_with_copy_start(self.record.revision, Vec::new())
            .await
    }

    /// Like [`write`](Self::write), but also stores the `revision` at which a move's copy began.
    ///
    /// An attempt that timed out may still reach the group after its retry and further writes, and
    /// would then overwrite newer data. Each write therefore stores a new process ID, so that the
    /// delayed attempt fails its compare.
    pub(super) async fn write_with_copy_start(
        &mut self,
        revision: i64,
        operations: Vec<RequestOp>,
    ) -> Result<i64> {
        let next = Record {
            process: rand::random(),
            revision,
            ..self.record
        };
        let mut success = nest(operations);
        success.push(put(&change_key(), next.text()?, 0));
        let request = TxnRequest {
            compare: vec![value_equals(&change_key(), self.record.text()?)],
            success,
            failure: vec![get(&change_key())],
        };

        let response = self.group.txn(request).await?;
        let written_at = if response.succeeded {
            response.header.unwrap_or_default().revision
        } else {
            // The record has changed. If it is the one that this write stores, an earlier attempt
            // succeeded and its response was lost. Otherwise another process has taken the lock.
            match get_results(response).next().flatten() {
                Some(stored) if Record::read(&stored.value)? == next => stored.mod_revision,
                _ => return Err(Error::Overtaken),
            }
        };
        self.record = next;
        Ok(written_at)
    }

    /// Applies operations on distinct keys, in as many transactions as their size requires.
    pub(super) async fn write_all(&mut self, operations: Vec<RequestOp>) -> Result<()> {
        for part in batches(operations, WRITE_KEYS, RequestOp::encoded_len) {
            self.write(part).await?;
        }
        Ok(())
    }

    /// Deletes a range, one page at a time.
    pub(super) async fn clear(&mut self, (start, end): &Range) -> Result<()> {
        let mut start = start.clone();
        loop {
            let page = self.group.read(keys_only(&start, end, PAGE_KEYS)).await?;
            let Some(last) = page.kvs.last() else {
                return Ok(());
            };
            let next = successor(&last.key);
            self.write(vec![delete(&start, &next)]).await?;
            start = next;
        }
    }
}
