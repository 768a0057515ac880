//! Finds the last version that an object had before its deletion began.
//!
//! That is not always the last version of its key. Kubernetes deletes an object with a finalizer in
//! two steps: an update sets `deletionTimestamp`, and the key is deleted later. If the updated
//! version were restored, Kubernetes would finish the deletion again. A version from before that
//! update is called intact.

use crate::cli::commands::refusal;
use crate::client::{Client, ServerKind, header};
use crate::error::Error;
use crate::output::progress;
use crate::pb::etcdserverpb::request_op::Request;
use crate::pb::etcdserverpb::response_op::Response;
use crate::pb::etcdserverpb::{RangeRequest, RequestOp, TxnRequest};
use crate::pb::mvccpb::KeyValue;
use crate::source::{Query, Source};
use anyhow::{Result, bail};
use bytes::Bytes;
use std::ops::RangeInclusive;

/// The number of revisions of etcd or kine that are searched.
const SEARCHED_MAX: i64 = 2_000_000;
/// The number of revisions that one request searches.
const BATCH_MAX: i64 = 128;
/// The number of batches in a short search.
const SHORT_SEARCH_BATCHES: i64 = 64;

/// A version of an object.
pub(super) struct Version {
    pub(super) kv: KeyValue,
    /// The last revision that has it.
    pub(super) revision: i64,
    /// Whether the search has passed later revisions, in which the key was absent or not intact.
    pub(super) precedes_deletion: bool,
}

impl Version {
    pub(super) fn new(kv: KeyValue, revision: i64, newest: i64) -> Self {
        Self {
            kv,
            revision,
            precedes_deletion: revision < newest,
        }
    }
}

/// The outcome of a search on a server.
pub(super) enum Search {
    Found(Version),
    /// No revision that compaction has left has a version.
    Absent,
    Unfinished {
        next_revision: i64,
    },
}

/// Returns the newest version up to `revision` that `is_intact`.
pub(super) async fn find(
    source: &Source,
    key: &Bytes,
    revision: Option<i64>,
    mut is_intact: impl FnMut(&KeyValue) -> bool,
) -> Result<Option<Version>> {
    match source {
        Source::Server(server) => {
            let mut client = server.connect().await?;
            let revision = match revision {
                Some(revision) => revision,
                None => header(&mut client, key.clone()).await?.revision,
            };
            // A recent version is found sooner by reads. But kvtool can be watched without harm,
            // which is much faster for an old one.
            let is_kvtool = matches!(client.standby_status().await, Ok(Some(_)));
            let batch = batch_size(source).await?;
            let searched = if is_kvtool {
                SHORT_SEARCH_BATCHES * batch
            } else {
                SEARCHED_MAX
            };

            let revisions = (revision - searched)..=revision;
            match search_backwards(client, key, revisions, batch, &mut is_intact).await? {
                Search::Found(version) => Ok(Some(version)),
                Search::Absent => Ok(None),
                Search::Unfinished { .. } if is_kvtool => {
                    search_history(source, key, Some(revision), is_intact).await
                }
                Search::Unfinished { next_revision } => bail!(refusal(&format!(
                    "the object is in none of {SEARCHED_MAX} revisions: check its name, or search \
                     on with --rev {next_revision}"
                ))),
            }
        }
        // A dump has one state, and no history.
        Source::Dump(_) => {
            let (found, revision) = source.get(key, revision).await?;
            Ok(found
                .filter(is_intact)
                .map(|kv| Version::new(kv, revision, revision)))
        }
        _ => search_history(source, key, revision, is_intact).await,
    }
}

/// Makes a short search on the server of `source` for the newest version up to `revision`.
pub(super) async fn find_nearby(
    source: &Source,
    client: Client,
    key: &Bytes,
    revision: i64,
) -> Result<Search> {
    let batch = batch_size(source).await?;
    let revisions = (revision - SHORT_SEARCH_BATCHES * batch)..=revision;
    search_backwards(client, key, revisions, batch, |_| true).await
}

async fn batch_size(source: &Source) -> Result<i64> {
    // kine has no transactions with several reads.
    let is_kine = source.known_kind().await? == Some(ServerKind::Kine);
    Ok(if is_kine { 1 } else { BATCH_MAX })
}

/// Reads all versions of the key, oldest first.
async fn search_history(
    source: &Source,
    key: &Bytes,
    revision: Option<i64>,
    mut is_intact: impl FnMut(&KeyValue) -> bool,
) -> Result<Option<Version>> {
    let mut records = source.history(Query::of_key(key, revision)).await?;

    // The newest intact version so far, and the last revision that has it. The first later record
    // that is a deletion (version 0) or is not intact ends it. If it was written at revision 10,
    // marked for deletion at 20 and deleted at 25, its last revision is 19.
    let mut last_intact = None;
    while let Some(batch) = records.next().await? {
        for kv in batch {
            if kv.version > 0 && is_intact(&kv) {
                last_intact = Some((kv, records.head.revision));
            } else if let Some((_, until)) = &mut last_intact {
                *until = (kv.mod_revision - 1).min(*until);
            }
        }
    }
    Ok(last_intact.map(|(kv, until)| Version::new(kv, until, records.head.revision)))
}

/// Reads the key on a server at ever older revisions, up to `batch` of them in each step.
async fn search_backwards(
    mut client: Client,
    key: &Bytes,
    revisions: RangeInclusive<i64>,
    mut batch: i64,
    mut is_intact: impl FnMut(&KeyValue) -> bool,
) -> Result<Search> {
    let (oldest, newest) = revisions.into_inner();
    let mut revision = newest;

    let spinner = progress::status();
    while revision > 0 {
        if revision < oldest {
            return Ok(Search::Unfinished {
                next_revision: revision,
            });
        }
        spinner.set_message(format!("searching revision {revision}"));
        match read_newest(&mut client, key, revision, batch.min(revision)).await {
            Ok((Some(kv), at)) if is_intact(&kv) => {
                return Ok(Search::Found(Version::new(kv, at, newest)));
            }
            // This version is not intact, so the search skips all revisions that have it.
            Ok((Some(kv), _)) => revision = kv.mod_revision - 1,
            // No revision of this batch has the key, and `at` is the oldest of them.
            Ok((None, at)) => revision = at - 1,
            // The whole batch fails if one of its revisions is compacted, or if it exceeds the
            // server's `--max-txn-ops`. A smaller one may still find the key.
            Err(status) => match Error::relayed(status.code(), status.message()) {
                Error::Compacted | Error::TooManyOps if batch > 1 => batch /= 2,
                Error::Compacted => break,
                _ => bail!(status),
            },
        }
    }
    Ok(Search::Absent)
}

/// Searches `count` revisions, from `revision` downwards. Returns the key at the newest one that
/// has it, with that revision. If none has it, returns `None` with the oldest of them.
///
/// For revision 100 and a `count` of 4, one transaction counts the key at 100, 99 and 98. If the
/// counts are 0, 1 and 1, the key is read at 99. If all are 0, it is read at 97. Counting uses only
/// etcd's index, whereas a watch would make etcd load the history of all keys.
async fn read_newest(
    client: &mut Client,
    key: &Bytes,
    mut revision: i64,
    count: i64,
) -> Result<(Option<KeyValue>, i64), tonic::Status> {
    let read = |revision, count_only| RangeRequest {
        key: key.clone(),
        revision,
        count_only,
        ..RangeRequest::default()
    };
    if count > 1 {
        let counts =
            (0..count - 1).map(|back| Some(Request::RequestRange(read(revision - back, true))));
        let request = client.request(TxnRequest {
            success: counts.map(|request| RequestOp { request }).collect(),
            ..TxnRequest::default()
        });
        for counted in client.kv.txn(request).await?.into_inner().responses {
            match counted.response {
                Some(Response::ResponseRange(range)) if range.count == 0 => revision -= 1,
                _ => break,
            }
        }
    }

    let request = client.request(read(revision, false));
    let found = client.kv.range(request).await?.into_inner().kvs.pop();
    // An old kine takes the key as an SQL pattern, and may return another key.
    Ok((found.filter(|kv| kv.key == key), revision))
}
