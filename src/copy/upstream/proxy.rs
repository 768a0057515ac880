//! Recognizes etcd's gRPC proxy, whose snapshots can have other keys than its clients see.

use crate::client::scan::KeyRange;
use crate::client::{Client, is_denied, survey};
use crate::mvcc::keyspace;
use crate::mvcc::snapshot::reader::SnapshotReader;
use crate::pb::etcdserverpb::RangeRequest;
use anyhow::Result;

/// Returns whether the server is etcd's gRPC proxy, which lists itself as a member without an ID.
pub(crate) async fn is_proxy(client: &Client) -> Result<bool> {
    match survey::list(client).await {
        Ok(list) => Ok(list.members.iter().all(|member| member.id == 0)),
        // The proxy responds by itself, and checks no permission.
        Err(error) if error.downcast_ref().is_some_and(is_denied) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Returns whether a snapshot has the keys that `client` sees. A gRPC proxy with `--namespace` shows
/// only the keys under a prefix, and without that prefix, but passes on the whole database.
pub(crate) async fn has_same_keys(client: &Client, snapshot: &SnapshotReader) -> Result<bool> {
    if !is_proxy(client).await? {
        return Ok(true);
    }

    let all = keyspace::KeyRange::Span(Default::default(), None);
    let stored = snapshot.index(&all, 0)?;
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
