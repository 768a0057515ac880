//! The master's records of restores that have started and not finished. A restore is not atomic, so
//! its range may hold a mixture of old and restored keys while its record exists.

use super::backend::{Keyspace, PAGE_KEYS, delete, nest, put, when, with_values};
use super::config::{decode, encode};
use super::layout::{Range, number_text};
use super::router::Router;
use super::{Error, Result};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::fmt;
use tonic::Code;

/// The range of the records' keys.
const START: &str = "kvtool/shard/restores/";
const END: &str = "kvtool/shard/restores0";

const UNREADABLE: Error = Error::Unreadable("the record of a restore");

/// A restore that is running or was interrupted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Unfinished {
    /// A random ID of this run.
    id: String,
    /// The snapshot file, as the operator named it.
    file: String,
    /// The partition from which the snapshot was saved, or 0 for the snapshot of a whole service.
    partition: u64,
    #[serde(
        rename = "start_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    start: Bytes,
    /// The first key after the range, or empty if there is no upper bound.
    #[serde(
        rename = "end_base64",
        serialize_with = "encode",
        deserialize_with = "decode"
    )]
    end: Bytes,
}

impl fmt::Display for Unfinished {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = self.file.escape_debug();
        match self.partition {
            0 => write!(f, "restoring all partitions from {file}"),
            partition => write!(f, "restoring partition {partition} from {file}"),
        }
    }
}

impl Unfinished {
    fn key(&self) -> Bytes {
        format!("{START}{}", self.id).into()
    }

    /// Returns whether this restores the snapshot of a whole service.
    pub(super) fn is_of_service(&self) -> bool {
        self.partition == 0
    }

    /// Returns whether the range of `other` lies within that of this restore.
    fn covers(&self, other: &Self) -> bool {
        let ends_within = self.end.is_empty() || (!other.end.is_empty() && other.end <= self.end);
        self.start <= other.start && ends_within
    }

    /// Fails if a restore has left the range of a snapshot with a mixture of old and restored keys.
    pub(super) async fn check_none_in<K: Keyspace>(
        router: &Router<K>,
        (start, end): Range,
    ) -> Result<()> {
        let is_before = |key: &Bytes, end: &Bytes| end.is_empty() || key < end;
        let overlaps =
            |restore: &Self| is_before(&restore.start, &end) && is_before(&start, &restore.end);
        let restores = router.unfinished_restores().await?;
        let Some(restore) = restores.into_iter().find(overlaps) else {
            return Ok(());
        };

        let problem = "it is unfinished, so a snapshot would hold both old and restored keys: \
                       finish the restore, or end it with `kvtool shard cancel <connection flags>`";
        Err(Error::rejected(restore, Code::FailedPrecondition, problem))
    }

    /// Records the start of a restore. It takes the place of earlier restores within its range.
    pub(super) async fn begin<K: Keyspace>(
        router: &Router<K>,
        partition: u64,
        (start, end): Range,
        file: &str,
    ) -> Result<Self> {
        let record = Self {
            id: number_text(rand::random()),
            file: file.to_owned(),
            partition,
            start,
            end,
        };

        let text = serde_json::to_vec(&record).map_err(|_| UNREADABLE)?;
        let mut operations = vec![put(&record.key(), text, 0)];
        for earlier in router.unfinished_restores().await? {
            if record.covers(&earlier) {
                operations.push(delete(&earlier.key(), &Bytes::new()));
            }
        }

        let request = when(Vec::new(), nest(operations));
        router.master().0.txn(request).await?;
        Ok(record)
    }

    /// Fails if the restore was canceled or another has taken its place.
    pub(super) async fn check<K: Keyspace>(&self, router: &Router<K>) -> Result<()> {
        if router.master().0.read_key(&self.key()).await?.is_some() {
            return Ok(());
        }
        let problem = "it was canceled, or a later restore has taken over its range";
        Err(Error::rejected(self, Code::Aborted, problem))
    }

    /// Deletes the record, which also stops the restore if it is still running.
    pub(crate) async fn remove<K: Keyspace>(&self, router: &Router<K>) -> Result<()> {
        let request = when(Vec::new(), vec![delete(&self.key(), &Bytes::new())]);
        router.master().0.txn(request).await.map(drop)
    }
}

impl<K: Keyspace> Router<K> {
    /// Returns up to 1,000 restores that are running or were interrupted.
    pub(crate) async fn unfinished_restores(&self) -> Result<Vec<Unfinished>> {
        let request = with_values(&START.into(), &END.into(), PAGE_KEYS);
        let records = self.master().0.read(request).await?.kvs.into_iter();
        let records =
            records.map(|record| serde_json::from_slice(&record.value).map_err(|_| UNREADABLE));
        records.collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn stored_record_is_read_and_covers_only_ranges_within_its_own() {
        let stored = r#"{"id":"00000000000000ff","file":"two.snapshot","partition":2,
            "start_base64":"Yw==","end_base64":"bQ=="}"#;
        let record: Unfinished = serde_json::from_str(stored).unwrap();
        assert_eq!(record.key(), "kvtool/shard/restores/00000000000000ff");
        let other = |start: &'static str, end: &'static str| Unfinished {
            start: start.into(),
            end: end.into(),
            ..record.clone()
        };
        assert!(record.covers(&other("c", "m")) && other("", "").covers(&record));
        assert!(!record.covers(&other("b", "m")) && !record.covers(&other("c", "")));
    }
}
