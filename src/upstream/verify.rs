//! Compares the keys of a copy with those of its source.

use super::Upstream;
use super::replica::Replica;
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use anyhow::Result;

/// Returns whether a key of the source equals its copy. kine's keys have no version.
pub fn is_same(source: &Upstream<'_>, mut theirs: KeyValue, ours: &KeyValue) -> bool {
    if source.is_kine() {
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
    let mut scan = source.scan(revision).await?;
    let bar = progress::counted("comparing", "keys");
    let mut listed = 0;
    while let Some(batch) = source.read(&mut scan, &bar).await? {
        listed += batch.len() as u64;
        let keys: Vec<_> = batch.iter().map(|kv| kv.key.clone()).collect();
        for (theirs, ours) in batch.into_iter().zip(replica.versions(&keys).await?) {
            let key = theirs.key.clone();
            if !ours.is_some_and(|ours| is_same(source, theirs, &ours)) {
                let key = printable(&key, NAME_CHARS_MAX);
                return Ok(Some(format!("the key {key} is missing or different")));
            }
        }
    }
    let copied = replica.count().await?;
    Ok((copied != listed).then(|| format!("it has {copied} keys instead of {listed}")))
}
