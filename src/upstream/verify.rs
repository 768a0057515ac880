//! Compares the keys of a copy with those of its source.

use super::replica::Replica;
use super::{Result, Upstream};
use crate::client::ServerKind;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;

/// Returns whether a key of the source equals its copy. kine's keys have no version.
pub fn is_same(source: &Upstream<'_>, mut theirs: KeyValue, ours: &KeyValue) -> bool {
    if source.is_known_as(ServerKind::Kine) {
        theirs.version = ours.version;
    }
    theirs == *ours
}

/// Describes the first difference between the copy's keys and the source's at `revision`.
pub async fn first_difference(
    source: &Upstream<'_>,
    replica: &impl Replica,
    revision: i64,
) -> Result<Option<String>> {
    let matches =
        |theirs, ours: Option<KeyValue>| ours.is_some_and(|ours| is_same(source, theirs, &ours));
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
    let has = replica.revision();
    let matches = |theirs: KeyValue, ours: Option<KeyValue>| match ours {
        _ if theirs.create_revision > has => true,
        Some(ours) if theirs.mod_revision <= has => is_same(source, theirs, &ours),
        Some(ours) => theirs.create_revision == ours.create_revision,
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
        for (theirs, ours) in batch.into_iter().zip(replica.versions(&keys).await?) {
            let key = theirs.key.clone();
            if !matches(theirs, ours) {
                let key = printable(&key, NAME_CHARS_MAX);
                return Ok(Err(format!("the key {key} is missing or different")));
            }
        }
    }
    Ok(Ok(listed))
}
