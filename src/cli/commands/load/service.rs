//! Sends the batches of a load to a sharded service.
//!
//! The service has conditions only on writes of one key. So a batch is read first. With
//! `--overwrite`, it is then written in one transaction for each partition. Otherwise its keys are
//! written concurrently, each on the condition that no client has created it in the meantime.

use super::input::Entry;
use super::writer::{Existing, Found, Sent};
use crate::error::Error;
use crate::pb::mvccpb::KeyValue;
use crate::shard::remote::Remote;
use crate::shard::{
    self, Condition, DataError, Identity, Router, Version, Versions, Write, WriteRequest,
};
use bytes::Bytes;
use futures_util::future::{join_all, try_join_all};
use std::collections::{BTreeMap, HashSet};
use tonic::Status;

/// The sharded service to which a load writes.
pub(super) struct Service(pub(super) Router<Remote>);

impl Service {
    pub(super) async fn read(&self, key: &Bytes) -> Result<Option<KeyValue>, Status> {
        let value = self.0.get(key).await.map_err(status)?;
        Ok(value.map(|value| KeyValue {
            key: key.clone(),
            value,
            ..KeyValue::default()
        }))
    }

    pub(super) async fn read_all(&self, entries: &[Entry]) -> Result<Found, Status> {
        try_join_all(entries.iter().map(|entry| self.read(&entry.key))).await
    }

    /// Puts all entries if the keys that are expected to be absent are absent, and otherwise reads
    /// all keys.
    pub(super) async fn send(&self, entries: &[Entry], existing: Existing) -> Result<Sent, Status> {
        // As in etcd, this makes the caller split the batch, so that the last record of a key wins.
        let keys: HashSet<&Bytes> = entries.iter().map(|entry| &entry.key).collect();
        if keys.len() < entries.len() {
            return Err(Error::DuplicateKey.into());
        }

        let found = self.read_all(entries).await?;
        let mut pairs = entries.iter().zip(&found);
        if pairs.any(|(entry, kv)| kv.is_some() && !entry.is_on_server) {
            return Ok(Sent::OnlyRead(found));
        }
        if existing == Existing::Overwrite {
            self.put_by_partition(entries).await?;
            return Ok(Sent::Written);
        }

        for created in join_all(entries.iter().map(|entry| self.create(entry))).await {
            match created {
                Err(DataError::ConditionFailed) => {
                    return Ok(Sent::OnlyRead(self.read_all(entries).await?));
                }
                created => created.map_err(|error| status(error.into()))?,
            }
        }
        Ok(Sent::Written)
    }

    async fn put_by_partition(&self, entries: &[Entry]) -> Result<(), Status> {
        let configuration = self.0.newest_known().await.map_err(status)?;
        let mut puts: BTreeMap<Option<u64>, BTreeMap<Bytes, Bytes>> = BTreeMap::new();
        for Entry { key, value, .. } in entries {
            let partition = configuration.partition_of(key);
            let pairs = puts.entry(partition.map(|owner| owner.id)).or_default();
            pairs.insert(key.clone(), value.clone());
        }

        for pairs in puts.into_values() {
            self.0.write(Write::Put(pairs)).await.map_err(status)?;
        }
        Ok(())
    }

    /// Deletes a key if it has this version. Returns whether it had.
    pub(super) async fn remove(&self, key: &Bytes, version: Version) -> Result<bool, Status> {
        let mut request = WriteRequest::new(Write::Remove(key.clone()), Identity::Automatic);
        request.condition = Some(Condition {
            if_match: Some(Versions::OneOf(vec![version])),
            if_none_match: None,
        });
        match self.0.apply(request).await {
            Ok(_) => Ok(true),
            Err(DataError::ConditionFailed) => Ok(false),
            Err(error) => Err(status(error.into())),
        }
    }

    async fn create(&self, entry: &Entry) -> Result<(), DataError> {
        let put = Write::Put([(entry.key.clone(), entry.value.clone())].into());
        let mut request = WriteRequest::new(put, Identity::Automatic);
        request.condition = Some(Condition {
            if_match: None,
            if_none_match: Some(Versions::Any),
        });
        self.0.apply(request).await.map(drop)
    }
}

/// Converts an error to the status by which the caller decides whether to split or repeat a batch.
fn status(error: shard::Error) -> Status {
    match error {
        shard::Error::Keyspace {
            error: error @ (Error::TooManyOps | Error::RequestTooLarge),
            ..
        } => error.into(),
        // The partition has just been split.
        shard::Error::SeveralPartitions => Status::unavailable(error.to_string()),
        error => Error::from(error).into(),
    }
}
