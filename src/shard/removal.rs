//! Deletes a range of keys in batches, for the toolkit and for both APIs.
//!
//! Each batch lists keys and then deletes those, as an ordinary write. It thus passes
//! through the pipeline, follows a partition that moves, and is applied at most once.

use super::Error;
use super::backend::{Keyspace, WRITE_KEYS, batches};
use super::read::Scanner;
use super::request::{Batch, DataError, Identity, Operation, WriteRequest};
use super::service::DataPlane;
use crate::mvcc::keyspace::prefix_end;
use bytes::Bytes;
use tonic::Code;

/// A delete of a range that is in progress.
pub(crate) struct Removal<K> {
    plane: DataPlane<K>,
    scanner: Scanner<K>,
    /// The number of keys so far. It may include keys that another client has deleted first.
    pub(crate) removed: u64,
}

impl<K: Keyspace> Removal<K> {
    /// Prepares to delete the keys that `scanner` has yet to read.
    pub(crate) fn new(plane: DataPlane<K>, scanner: Scanner<K>) -> Self {
        Self {
            plane,
            scanner: scanner.keys_only(true),
            removed: 0,
        }
    }

    /// Prepares to delete the keys with `prefix` from `start` on, for a client of the APIs.
    pub(crate) fn of_prefix(
        plane: DataPlane<K>,
        prefix: Bytes,
        start: Bytes,
    ) -> Result<Self, Error> {
        // An unset variable in a client must not empty the service.
        if prefix.is_empty() {
            let problem = "it is empty, so all keys would be deleted: if that is meant, run \
                           `kvtool del '' --prefix --force <connection flags>`";
            return Err(Error::rejected(
                "the prefix",
                Code::InvalidArgument,
                problem,
            ));
        }

        let end = prefix_end(&prefix);
        let scanner = Scanner::new(plane.router.clone(), start.max(prefix), end, false);
        Ok(Self::new(plane, scanner))
    }

    /// Returns the key at which the delete continues, or `None` at the end of the range.
    pub(crate) fn next_key(&self) -> Option<Bytes> {
        self.scanner.next_key()
    }

    /// Deletes the next `limit` keys, or all that remain if they are fewer.
    pub(crate) async fn advance(&mut self, mut limit: usize) -> Result<(), DataError> {
        loop {
            let pairs = self.scanner.next(limit).await?;
            if pairs.is_empty() {
                return Ok(());
            }
            limit -= pairs.len();
            self.remove(pairs.into_iter().map(|(key, _)| key).collect())
                .await?;
        }
    }

    /// Deletes sorted keys that were in one partition when they were listed.
    async fn remove(&mut self, keys: Vec<Bytes>) -> Result<(), DataError> {
        let mut parts = batches(keys, WRITE_KEYS, Bytes::len);
        while let Some(mut keys) = parts.pop() {
            let pairs = keys.iter().map(|key| (key.clone(), Bytes::new()));
            let batch = Batch::new(Operation::Remove, pairs.collect());
            let mut request = WriteRequest::new(batch, Identity::Automatic);
            request.reaches_all_groups = true;
            request.removes_span = true;

            match self.plane.write(request).await {
                Ok(outcome) => self.removed += keys.len().saturating_sub(outcome.filtered) as u64,
                // The partition has been split since then.
                Err(DataError::Shard(Error::SeveralPartitions)) if keys.len() > 1 => {
                    parts.push(keys.split_off(keys.len() / 2));
                    parts.push(keys);
                }
                // A full group accepts only deletes of single keys.
                Err(DataError::Shard(error)) if error.is_full() && keys.len() > 1 => {
                    parts.extend(keys.into_iter().map(|key| vec![key]));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
