//! How kine, the etcd substitute of k3s, differs from etcd as a source (ADR 51).
//!
//! kine reports no versions, its lease IDs are TTLs, and some of its revisions have no event.

use crate::client::Client;
use crate::client::errors::is_transient;
use crate::client::scan::KeyRange;
use crate::mvcc::snapshot::Mirror;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::Result;
use bytes::Bytes;
use std::collections::HashMap;

/// The name under which kine lists both its own compaction record and kube-apiserver's. Neither is
/// copied: kube-apiserver creates its record again.
const COMPACTION_KEY: &[u8] = b"compact_rev_key";
/// etcd's longest lease TTL.
const TTL_SECONDS_MAX: i64 = 9_000_000_000;

/// Returns the range of the only keys that every version of kine can list and watch.
pub fn slash_keys() -> KeyRange {
    KeyRange::prefix(b"/")
}

/// Returns the widest range that the server can list. kine's keys are SQL text, so the bounds must
/// be text too. etcd's notation for all keys returns nothing when it is given a revision.
pub async fn widest_range(client: &mut Client) -> Result<KeyRange> {
    let text = KeyRange::between(b"\x01", char::MAX.to_string().as_bytes());
    let request = client.request(RangeRequest {
        key: text.start.clone(),
        range_end: text.end.clone(),
        limit: 1,
        ..RangeRequest::default()
    });
    // kine always has a health check key, so an empty response means that it ignored the range.
    match client.kv.range(request).await {
        Ok(response) if !response.get_ref().kvs.is_empty() => Ok(text),
        Err(status) if is_transient(&status) => Err(status.into()),
        _ => Ok(slash_keys()),
    }
}

/// Returns whether a key belongs in the copy.
pub fn is_copied(kv: &KeyValue) -> bool {
    kv.key != COMPACTION_KEY
}

/// Returns the TTL of a lease.
pub fn ttl_of(lease: i64) -> i64 {
    lease.clamp(1, TTL_SECONDS_MAX)
}

/// Returns the lowest version that a key can have.
pub fn least_version(kv: &KeyValue) -> i64 {
    1 + i64::from(kv.create_revision != kv.mod_revision)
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
