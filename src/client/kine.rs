//! How kine, the etcd substitute of k3s, differs from etcd (ADR 36).
//!
//! kine accepts the requests that kube-apiserver sends. Many others get a wrong response instead of
//! an error, so scans, watches and writes are adapted here.
//!
//! - Keys are SQL text. An old kine reads every range as a directory, such as `/registry/pods/`.
//! - Keys have no version, and a lease's ID is its TTL.
//! - A transaction writes one key.
//! - A watch does not show where the history starts or ends.
//! - There are no snapshots, hashes or alarms.

use super::scan::KeyRange;
use super::{Client, ServerKind, header};
use crate::error::Error;
use crate::error::retry::is_transient;
use crate::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::{
    Compare, PutRequest, RangeRequest, RequestOp, StatusResponse, TxnRequest,
};
use crate::pb::mvccpb::{Event, KeyValue};
use bytes::Bytes;
use tonic::{Code, Status};

/// The key that every kine creates. Reading it is the cheap way to learn a server's revision: an
/// old kine takes a read of a key that ends with `/` as a list of all keys below it.
pub(crate) const HEALTH_KEY: Bytes = Bytes::from_static(b"/registry/health");
/// The name under which kine lists both its own compaction record and kube-apiserver's. Commands
/// neither read nor write this key. A copy can do without it, because kube-apiserver creates its
/// record again.
pub(crate) const COMPACTION_KEY: &[u8] = b"compact_rev_key";
/// The warning for a range that [`Kine::can_list`] rejects.
pub(crate) const ONLY_SLASH_KEYS: &str = "this kine can list only the keys that begin with /";
/// etcd's longest lease TTL.
const TTL_SECONDS_MAX: i64 = 9_000_000_000;

/// A server that was found to be kine.
#[derive(Debug, Clone)]
pub(crate) struct Kine {
    /// The server's revision when it was detected.
    pub(crate) revision: i64,
    /// The widest range that the server can list and watch.
    pub(crate) widest: KeyRange,
}

impl Kine {
    /// Returns `None` if the server is not kine. Fails if the server is unavailable.
    pub(crate) async fn detect(client: &mut Client) -> Result<Option<Self>, Status> {
        let revision = match header(client, HEALTH_KEY).await {
            Ok(header)
                if ServerKind::from_cluster_id(header.cluster_id) == Some(ServerKind::Kine) =>
            {
                header.revision
            }
            Err(status) if is_transient(&status) => return Err(status),
            // kine has no users, so it would not have denied the request.
            _ => return Ok(None),
        };

        // Find out whether this kine can list keys outside of `/`. etcd's notation for all keys,
        // from `\0` to `\0`, is of no use for that: kine returns nothing for it if the request has
        // a revision, as those of a scan do. So this tries a range that spans all text.
        let all_text = KeyRange::between(b"\x01", char::MAX.to_string().as_bytes());
        let request = client.request(RangeRequest {
            key: all_text.start.clone(),
            range_end: all_text.end.clone(),
            limit: 1,
            ..RangeRequest::default()
        });

        // kine always has a key, so an empty response means that it ignored the range.
        let widest = match client.kv.range(request).await {
            Ok(response) if !response.get_ref().kvs.is_empty() => all_text,
            Err(status) if is_transient(&status) => return Err(status),
            _ => KeyRange::prefix(b"/"),
        };
        Ok(Some(Self { revision, widest }))
    }

    /// Returns whether the server can list all of its keys in `range`.
    pub(crate) fn can_list(&self, range: &KeyRange) -> bool {
        let slash_keys = KeyRange::prefix(b"/");
        self.widest != slash_keys || slash_keys.covers(range)
    }

    /// Returns the range to request instead of `range`: the innermost directory that covers it, or
    /// else the widest range. For example, the prefix `/registry/pods/a` becomes `/registry/pods/`.
    /// Fails if the server can list no key of `range`.
    pub(crate) fn enclosing(&self, range: &KeyRange) -> Result<KeyRange, Error> {
        // Keys are SQL text, so only the start of the key that is valid UTF-8 can be used.
        let text = range
            .start
            .utf8_chunks()
            .next()
            .map_or("", |chunk| chunk.valid());
        // Stop at a zero byte, and at a backslash, which is an escape character in the patterns of
        // some databases.
        let text = text.split(['\0', '\\']).next().unwrap_or_default();
        let directories = text.rmatch_indices('/').map(|(slash, _)| &text[..=slash]);
        let mut directories = directories.map(|directory| KeyRange::prefix(directory.as_bytes()));
        if let Some(directory) = directories.find(|directory| directory.covers(range)) {
            return Ok(directory);
        }

        // No directory covers the range, as for the keys from `/a` to `z`. An old kine can still
        // list the part of it that begins with `/`, if there is such a part.
        let overlaps_widest = range.contains(b"/") || self.widest.contains(&range.start);
        if overlaps_widest || self.can_list(range) {
            Ok(self.widest.clone())
        } else {
            Err(refusal(ONLY_SLASH_KEYS))
        }
    }
}

/// Returns the error for a request that kine cannot serve.
pub(crate) fn refusal(message: &str) -> Error {
    Error::relayed(Code::FailedPrecondition, message)
}

/// Returns the error for a read of the history.
pub(crate) fn no_history() -> Error {
    refusal(
        "the server is kine, whose watches do not show whether a history is complete: read one \
         revision at a time with --rev",
    )
}

/// Removes the keys outside of `range`, which kine returns because the request was widened by
/// `Kine::enclosing`. kine reports no versions, so each key also gets the lowest that it can have.
pub(crate) fn correct_keys(kvs: &mut Vec<KeyValue>, range: &KeyRange) {
    kvs.retain(|kv| is_wanted(kv, range));
    for kv in kvs {
        kv.version = kv.version.max(least_version(kv));
    }
}

/// Removes the events that were not requested.
pub(crate) fn correct_events(events: &mut Vec<Event>, range: &KeyRange) {
    events.retain(|event| event.kv.as_ref().is_some_and(|kv| is_wanted(kv, range)));
}

fn is_wanted(kv: &KeyValue, range: &KeyRange) -> bool {
    kv.key != COMPACTION_KEY && range.contains(&kv.key)
}

/// Adds the revision to a status of kine, which omits it. Any other status stays unchanged.
pub(crate) async fn correct_status(
    client: &mut Client,
    status: &mut StatusResponse,
) -> Result<(), Status> {
    if status
        .header
        .is_some_and(|header| header == Default::default())
    {
        status.header = Some(header(client, HEALTH_KEY).await?);
    }
    Ok(())
}

/// Returns whether a key is one of kine's own, which a correct copy may have or lack.
pub(crate) fn is_internal(key: &[u8]) -> bool {
    key == HEALTH_KEY || key == COMPACTION_KEY
}

/// Returns the TTL in seconds of the lease with the ID `lease`. kine uses the TTL as the ID.
pub(crate) fn ttl_of(lease: i64) -> i64 {
    lease.clamp(1, TTL_SECONDS_MAX)
}

/// Returns the lowest version that a key can have: 2 if it has changed since its creation, and
/// otherwise 1.
pub(crate) fn least_version(kv: &KeyValue) -> i64 {
    1 + i64::from(kv.create_revision != kv.mod_revision)
}

/// Writes a key if its last change has the revision `mod_revision`, or if it is absent and
/// `mod_revision` is 0. Returns whether the key was written.
pub(crate) async fn put_if(
    client: &mut Client,
    put: PutRequest,
    mod_revision: i64,
) -> Result<bool, Status> {
    let single_op = |request| {
        let request = Some(request);
        vec![RequestOp { request }]
    };
    let read = RangeRequest {
        key: put.key.clone(),
        ..RangeRequest::default()
    };

    let request = client.request(TxnRequest {
        compare: vec![Compare {
            result: CompareResult::Equal.into(),
            target: CompareTarget::Mod.into(),
            key: put.key.clone(),
            target_union: Some(TargetUnion::ModRevision(mod_revision)),
            ..Compare::default()
        }],
        success: single_op(Request::RequestPut(put)),
        failure: single_op(Request::RequestRange(read)),
    });
    Ok(client.kv.txn(request).await?.into_inner().succeeded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_kine_is_asked_for_the_enclosing_directory() {
        let old = Kine {
            revision: 1,
            widest: KeyRange::prefix(b"/"),
        };
        let prefix = |text: &[u8]| KeyRange::prefix(text);
        for (range, expected) in [
            (prefix(b""), Some("/")),
            (prefix(b"/a/b/"), Some("/a/b/")),
            (prefix(b"/a/b"), Some("/a/")),
            (prefix(b"/a/\xff/"), Some("/a/")),
            (KeyRange::between(b"/a/b/c", b"/a/b/c\0"), Some("/a/b/")),
            (KeyRange::between(b"/a/b/c", b"/a/c"), Some("/a/")),
            (KeyRange::between(b"/a/b/c", b""), Some("/")),
            (prefix(b"plain"), None),
        ] {
            let expected = expected.map(|text| prefix(text.as_bytes()));
            assert_eq!(old.enclosing(&range).ok(), expected, "{range:?}");
        }
    }
}
