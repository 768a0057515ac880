//! Checks a snapshot from etcd's gRPC proxy, which can have other keys than its clients see.

use crate::client::Client;
use crate::client::scan::KeyRange;
use crate::error::Error;
use crate::mvcc::keyspace;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::pb::etcdserverpb::RangeRequest;
use anyhow::Result;

/// Returns whether a snapshot has the keys that `client` sees. A gRPC proxy with `--namespace` shows
/// only the keys under a prefix, and without that prefix, but passes on the whole database.
pub(crate) async fn has_same_keys(client: &Client, snapshot: &SnapshotReader) -> Result<bool> {
    if !client.is_proxy().await? {
        return Ok(true);
    }

    let all = keyspace::KeyRange::Span(Default::default(), None);
    let mut stored = snapshot.index(&all, 0)?;
    // An empty keyspace looks the same in any namespace, but its history does not.
    if stored.entries.is_empty() {
        let Some(revision) = last_put(snapshot)? else {
            return Ok(true);
        };
        stored = snapshot.index(&all, revision.max(snapshot.compacted))?;
    }

    let range = KeyRange::prefix(b"");
    let request = client.request(RangeRequest {
        key: range.start,
        range_end: range.end,
        revision: stored.revision,
        limit: 1,
        keys_only: true,
        ..RangeRequest::default()
    });
    let seen = client.kv.clone().range(request).await?.into_inner();

    // A namespace either has fewer keys, or shortens all of them.
    let firsts = seen.kvs.first().zip(stored.entries.first());
    let has_same_first = firsts.is_some_and(|(seen, stored)| seen.key[..] == stored.key[..]);
    Ok(has_same_first && seen.count == stored.entries.len() as i64)
}

/// Returns the revision of the last put that a snapshot has.
fn last_put(snapshot: &SnapshotReader) -> Result<Option<i64>, Error> {
    let mut last = None;
    snapshot.changes::<Error>(|change| {
        let change = change?;
        if !change.is_deletion && !change.kv.key.is_empty() {
            last = Some(change.at.main);
        }
        Ok(())
    })?;
    Ok(last)
}
