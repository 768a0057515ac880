//! Compares the keys of a copy with those of its source.

use super::replica::Replica;
use super::{Result, Upstream};
use crate::client::ServerKind;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;

/// Returns whether a key of the source equals its copy. kine's keys have no version.
pub fn is_same(source: &Upstream<'_>, mut original: KeyValue, copy: &KeyValue) -> bool {
    if source.is_known_as(ServerKind::Kine) {
        original.version = copy.version;
    }
    original == *copy
}

/// Describes the first difference between the copy's keys and the source's at `revision`.
pub async fn first_difference(
    source: &Upstream<'_>,
    replica: &impl Replica,
    revision: i64,
) -> Result<Option<String>> {
    let matches = |original, copy: Option<KeyValue>| {
        copy.is_some_and(|copy| is_same(source, original, &copy))
    };
    Ok(match compare(source, replica, revision, matches).await? {
        Err(difference) => Some(difference),
        Ok(listed) => {
            let copied = replica.count().await?;
            (copied != listed).then(|| format!("it has {copied} keys instead of {listed}"))
        }
    })
}

/// Describes the first key of the source at a later `revision` that cannot have come from the copy's
/// keys, whatever has happened in between.
pub async fn first_contradiction(
    source: &Upstream<'_>,
    replica: &impl Replica,
    revision: i64,
) -> Result<Option<String>> {
    let copy_revision = replica.revision();
    let matches = |original: KeyValue, copy: Option<KeyValue>| match copy {
        // The key was created after the copy's revision, so the copy says nothing about it.
        _ if original.create_revision > copy_revision => true,
        // The key has not changed since that revision, so it must equal its copy.
        Some(copy) if original.mod_revision <= copy_revision => is_same(source, original, &copy),
        // The key has changed since, but it must have been created at the same revision.
        Some(copy) => original.create_revision == copy.create_revision,
        // The key existed at the copy's revision, but the copy lacks it.
        None => false,
    };
    Ok(compare(source, replica, revision, matches).await?.err())
}

/// Returns the number of the source's keys, or describes the first one that does not match its copy.
async fn compare(
    source: &Upstream<'_>,
    replica: &impl Replica,
    revision: i64,
    matches: impl Fn(KeyValue, Option<KeyValue>) -> bool,
) -> Result<Result<u64, String>> {
    let mut scan = source.scan(revision).await?;
    let bar = progress::counted("comparing", "keys");
    let mut listed = 0;
    while let Some(batch) = source.read(&mut scan, &bar).await? {
        listed += batch.len() as u64;
        let keys: Vec<_> = batch.iter().map(|kv| kv.key.clone()).collect();
        for (original, copy) in batch.into_iter().zip(replica.versions(&keys).await?) {
            let key = original.key.clone();
            if !matches(original, copy) {
                let key = printable(&key, NAME_CHARS_MAX);
                return Ok(Err(format!("the key {key} is missing or different")));
            }
        }
    }
    Ok(Ok(listed))
}
