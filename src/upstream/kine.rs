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

    // Changes without a gap between them, and the revision of the last.
    let mut run = Vec::new();
    let mut last = replica.revision();
    let mut newest = last;
    for mut kv in changes {
        let is_deletion = kv.version == 0;
        newest = kv.mod_revision;
        let before = versions.remove(&kv.key);
        // kine fills a gap in its revisions with the deletion of a key that never existed.
        if kv.key == COMPACTION_KEY || (is_deletion && before.is_none()) {
            continue;
        }

        if !is_deletion {
            kv.version = before.map_or(kv.version, |version| version + 1);
            versions.insert(kv.key.clone(), kv.version);
        }

        if newest > last + 1 {
            replica.append(std::mem::take(&mut run)).await?;
            replica.skip(newest - 1).await?;
        }
        last = newest;
        run.push(kv);
    }

    replica.append(run).await?;
    if newest > last {
        replica.skip(newest).await?;
    }
    Ok(())
}
