//! The exclusive right to change the partitions of one group.

use super::backend::{
    Keyspace, PAGE_KEYS, WRITE_KEYS, batches, delete, get, get_results, keys_only,
    mod_revision_equals, nest, put, value_equals, when,
};
use super::config::Configuration;
use super::group::Group;
use super::layout::{Range, change_key, name_key, name_text};
use super::{Error, Result};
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

/// A group's record of the latest change that touched it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The number of the change.
    pub(super) number: u64,
    /// A random ID of the process that runs the change. The process replaces it with every write.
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

    /// Returns a group's record and its mod revision, after checking that the keyspace matches the
    /// configuration.
    pub(super) async fn load<K: Keyspace>(
        known: &Configuration,
        group: &Group<K>,
    ) -> Result<(Self, i64)> {
        Self::find(known, group).await?.ok_or(WRONG_KEYSPACE)
    }

    /// Like [`load`](Self::load), but returns `None` if the keyspace does not match.
    pub(super) async fn find<K: Keyspace>(
        known: &Configuration,
        group: &Group<K>,
    ) -> Result<Option<(Self, i64)>> {
        let request = when(Vec::new(), vec![get(&change_key()), get(&name_key())]);
        let mut results = get_results(group.txn(request).await?);
        let stored_record = results.next().flatten();
        let stored_name = results.next().flatten();
        let (record, mod_revision) = match stored_record {
            Some(stored) => (Self::read(&stored.value)?, stored.mod_revision),
            None => (Self::default(), 0),
        };

        let expected_name = name_text(&known.plane, &group.name);
        let has_name = stored_name.is_some_and(|name| name.value == expected_name);
        // A keyspace that has not seen the change that gave it a partition has lost data.
        let mut owned = known.owned_by(&group.name);
        let has_missed_change = owned.any(|partition| partition.since > record.number);
        if !has_name || has_missed_change {
            return Ok(None);
        }
        Ok(Some((record, mod_revision)))
    }
}

/// The right to work on a change in one group. It ends when another process takes it or a later
/// change touches the group.
pub(super) struct ChangeLock<K> {
    pub(super) group: Group<K>,
    pub(super) record: Record,
}

impl<K: Keyspace> ChangeLock<K> {
    /// Takes over the change with this number in a group.
    pub(super) async fn take(known: &Configuration, group: Group<K>, number: u64) -> Result<Self> {
        loop {
            let (previous, mod_revision) = Record::load(known, &group).await?;
            if previous.number > number {
                return Err(Error::Ahead(group.name));
            }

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

    /// Applies `operations` if the lock is still held, and returns the revision. An empty write
    /// serves as a heartbeat.
    pub(super) async fn write(&mut self, operations: Vec<RequestOp>) -> Result<i64> {
        self.write_with(self.record.revision, operations).await
    }

    /// Like [`write`](Self::write), but also stores the revision at which the copy began.
    ///
    /// The new process ID fences off attempts that are still in flight, so they cannot apply after
    /// later writes.
    pub(super) async fn write_with(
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
            // An earlier attempt may have succeeded and lost its response.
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
