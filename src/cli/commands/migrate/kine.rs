//! Applies the events of kine to a copy (ADR 51). They have no versions, and some revisions have
//! no event.

use crate::client::kine::{COMPACTION_KEY, least_version};
use crate::mvcc::snapshot::Mirror;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::Result;
use bytes::Bytes;
use std::collections::HashMap;

fn is_copied(kv: &KeyValue) -> bool {
    kv.key != COMPACTION_KEY
}

/// Checks that events at the copy's latest revision match the copy, whatever their versions.
pub async fn check(mirror: &Mirror<'_>, events: Vec<Event>) -> Result<()> {
    for mut event in events {
        if let Some(kv) = event.kv.as_mut().filter(|kv| is_copied(kv)) {
            let live = mirror.live_versions(std::slice::from_ref(&kv.key)).await?;
            kv.version = live.iter().flatten().next().map_or(0, |live| live.version);
            mirror.check(event).await?;
        }
    }
    Ok(())
}

/// Applies events to the copy, numbering each key's versions and skipping the gaps.
pub async fn take(mirror: &mut Mirror<'_>, events: Vec<Event>) -> Result<()> {
    let changed = events.iter().filter_map(|event| event.kv.as_ref());
    let keys: Vec<_> = changed.map(|kv| kv.key.clone()).collect();
    let live = mirror.live_versions(&keys).await?.into_iter().flatten();
    let mut versions: HashMap<Bytes, i64> = live.map(|kv| (kv.key, kv.version)).collect();
    // Events without a gap between them, and the revision of the last.
    let (mut run, mut last) = (Vec::new(), mirror.revision());
    let mut newest = last;
    for mut event in events {
        let is_deletion = event.r#type() == EventType::Delete;
        let Some(kv) = &mut event.kv else { continue };
        newest = kv.mod_revision;
        let before = versions.remove(&kv.key);
        // kine fills a gap in its revisions with the deletion of a key that never existed.
        if !is_copied(kv) || (is_deletion && before.is_none()) {
            continue;
        }
        if is_deletion {
            kv.lease = 0;
        } else {
            kv.version = before.map_or(least_version(kv), |version| version + 1);
            versions.insert(kv.key.clone(), kv.version);
        }
        if newest > last + 1 {
            mirror.take(std::mem::take(&mut run)).await?;
            mirror.skip_to(newest - 1).await?;
        }
        last = newest;
        run.push(event);
    }
    mirror.take(run).await?;
    if newest > last {
        mirror.skip_to(newest).await?;
    }
    Ok(())
}
