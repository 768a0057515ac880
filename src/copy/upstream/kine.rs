//! Applies the changes of kine to a copy (ADR 36). They have no versions, and some revisions have
//! no change.

use super::Result;
use super::replica::Replica;
use crate::client::kine::COMPACTION_KEY;
use crate::pb::mvccpb::KeyValue;
use bytes::Bytes;
use std::collections::HashMap;

/// Applies changes to the copy, numbering each key's versions and skipping the gaps.
pub async fn append(replica: &mut impl Replica, changes: Vec<KeyValue>) -> Result<()> {
    let keys: Vec<_> = changes.iter().map(|kv| kv.key.clone()).collect();
    let live = replica.versions(&keys).await?.into_iter().flatten();
    let mut versions: HashMap<Bytes, i64> = live.map(|kv| (kv.key, kv.version)).collect();

    // `contiguous` collects changes without a gap between their revisions, and `last_kept` is the
    // revision of the last of them. `last_seen` also counts the changes that are dropped.
    let mut contiguous = Vec::new();
    let mut last_kept = replica.revision();
    let mut last_seen = last_kept;
    for mut kv in changes {
        let is_deletion = kv.version == 0;
        last_seen = kv.mod_revision;
        let previous_version = versions.remove(&kv.key);
        // kine fills a gap in its revisions with the deletion of a key that never existed.
        if kv.key == COMPACTION_KEY || (is_deletion && previous_version.is_none()) {
            continue;
        }

        if !is_deletion {
            kv.version = previous_version.map_or(kv.version, |version| version + 1);
            versions.insert(kv.key.clone(), kv.version);
        }

        if last_seen > last_kept + 1 {
            replica.append(std::mem::take(&mut contiguous)).await?;
            replica.skip(last_seen - 1).await?;
        }
        last_kept = last_seen;
        contiguous.push(kv);
    }

    replica.append(contiguous).await?;
    if last_seen > last_kept {
        replica.skip(last_seen).await?;
    }
    Ok(())
}
