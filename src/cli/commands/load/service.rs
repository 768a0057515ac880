//! Sends the batches of a load to a sharded service, each as one transaction in one group.

use super::input::Entry;
use super::writer::{Compared, Found, Sent};
use crate::cli::commands::keys::service::{Service, pair};
use crate::error::Error;
use crate::error::retry::is_oversized;
use crate::shard::{self, Condition, Swap};
use bytes::Bytes;
use tonic::Status;

/// Removes and returns the entries that belong to another group than the first one, if there are
/// any. A batch has those if a partition has moved since the load began.
pub(super) fn split_off_other_groups(
    service: &Service,
    entries: &mut Vec<Entry>,
) -> Option<Vec<Entry>> {
    let known = service.router.cached();
    let group_of = |entry: &Entry| {
        let partition = known.configuration.partition_of(&entry.key);
        partition.map(|partition| &partition.group)
    };
    let first_group = group_of(entries.first()?);
    let others = Vec::from_iter(entries.extract_if(.., |entry| group_of(entry) != first_group));
    (!others.is_empty()).then_some(others)
}

pub(super) async fn read(service: &Service, entries: &[Entry]) -> Result<Sent, Status> {
    let keys = Vec::from_iter(entries.iter().map(|entry| &entry.key));
    let values = service.router.get_all(&keys).await.map_err(status)?;
    Ok(Sent::OnlyRead(found(entries, values)))
}

/// Puts all entries if their keys are as expected, and otherwise reads them.
pub(super) async fn write(
    service: &Service,
    entries: &[Entry],
    compared: Option<&Compared>,
) -> Result<Sent, Status> {
    let condition = |entry: &Entry| match compared {
        _ if !entry.is_on_server => Condition::has_version(None),
        Some(Compared::Values(versions)) => {
            Condition::has_version(versions.get(&entry.key).copied())
        }
        _ => Condition::default(),
    };
    let swaps = Vec::from_iter(entries.iter().map(|entry| Swap {
        key: entry.key.clone(),
        condition: condition(entry),
        value: Some(entry.value.clone()),
    }));

    match service.router.swap_all(&swaps).await.map_err(status)? {
        Some(values) => Ok(Sent::OnlyRead(found(entries, values))),
        None => Ok(Sent::Written),
    }
}

fn found(entries: &[Entry], values: Vec<Option<Bytes>>) -> Found {
    let pairs = entries.iter().zip(values);
    pairs
        .map(|(entry, value)| Some(pair(entry.key.clone(), value?)))
        .collect()
}

/// Converts an error to the status by which the caller decides whether to split or repeat a batch.
pub(super) fn status(error: shard::Error) -> Status {
    match error {
        shard::Error::Keyspace { error, .. }
            if matches!(error, Error::TooManyOps | Error::DuplicateKey) || is_oversized(&error) =>
        {
            error.into()
        }
        // A partition has just moved, so the batch must be split.
        shard::Error::SeveralPartitions => Error::TooManyOps.into(),
        error => Error::from(error).into(),
    }
}
