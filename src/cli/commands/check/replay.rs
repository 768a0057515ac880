//! Compares the keys of a source with the result of its history.
//!
//! Replaying every change in order must lead to exactly the keys that a range returns at the same
//! revision. To save memory, the replay keeps a fingerprint of each key instead of its value.

use crate::client::scan::KeyRange;
use crate::mvcc::check::{Findings, Kind, quoted};
use crate::output::progress;
use crate::pb::mvccpb::KeyValue;
use crate::source::{Query, Source, Values};
use anyhow::Result;
use crc32c::{crc32c, crc32c_append};
use std::collections::{BTreeMap, BTreeSet};

/// The keys of each lease.
pub(super) type Leased = BTreeMap<i64, BTreeSet<Box<[u8]>>>;

/// What is compared of a key.
#[derive(PartialEq, Eq)]
struct Fingerprint {
    mod_revision: i64,
    /// A checksum of the value and the other metadata.
    checksum: u32,
}

fn fingerprint(kv: &KeyValue) -> Fingerprint {
    let numbers = [kv.create_revision, kv.version.max(1), kv.lease].map(i64::to_be_bytes);
    let checksum = crc32c_append(crc32c(&kv.value), numbers.as_flattened());
    Fingerprint {
        mod_revision: kv.mod_revision,
        checksum,
    }
}

/// Returns the revision that was checked, and the keys that had a lease then.
pub(super) async fn check(
    source: &Source,
    revision: Option<i64>,
    findings: &mut Findings,
) -> Result<(i64, Leased)> {
    let query = |revision| Query::new(KeyRange::prefix(&[]), revision, Values::Whole);
    let mut history = source.history(query(revision)).await?;
    let revision = history.head.revision;
    let compacted = history.head.compacted;

    // Replay the history to find the keys that should exist. A change with version 0 is a deletion.
    let bar = progress::counted("reading the history", "revisions");
    let mut expected: BTreeMap<Box<[u8]>, Fingerprint> = BTreeMap::new();
    let mut changes = 0;
    while let Some(batch) = history.next().await? {
        for kv in &batch {
            if kv.version == 0 {
                expected.remove(&kv.key[..]);
            } else {
                expected.insert(Box::from(&kv.key[..]), fingerprint(kv));
            }
        }
        changes += batch.len() as u64;
        let done = batch.last().map_or(0, |kv| kv.mod_revision) - compacted;
        progress::advance(
            &bar,
            done.max(0) as u64,
            (revision - compacted).max(0) as u64,
        );
    }
    bar.finish_and_clear();

    // Each actual key is removed from the expected ones, so those that remain are missing.
    let mut current = source.keys(query(Some(revision))).await?;
    let bar = progress::counted("checking", "keys");
    bar.set_length(expected.len() as u64);
    let mut leased = Leased::new();
    let mut keys = 0;
    while let Some(batch) = current.next().await? {
        for kv in &batch {
            if kv.lease != 0 {
                leased
                    .entry(kv.lease)
                    .or_default()
                    .insert(Box::from(&kv.key[..]));
            }

            let problem = match expected.remove(&kv.key[..]) {
                Some(last) if last == fingerprint(kv) => continue,
                Some(Fingerprint { mod_revision, .. }) => {
                    format!("differs from its last change, of revision {mod_revision}")
                }
                None => "is missing from the history".to_owned(),
            };
            let key = quoted(&kv.key);
            let modified = kv.mod_revision;
            findings.add(
                Kind::History,
                format!("key {key} of revision {modified} {problem}"),
            );
        }
        keys += batch.len() as u64;
        bar.set_position(keys);
    }
    bar.finish_and_clear();

    for (key, last_change) in expected {
        let last = last_change.mod_revision;
        let key = quoted(&key);
        let message =
            format!("key {key} was put at revision {last} and not deleted, but is missing");
        findings.add(Kind::History, message);
    }

    findings
        .checked
        .extend([("changes", changes), ("keys", keys)]);
    Ok((revision, leased))
}
