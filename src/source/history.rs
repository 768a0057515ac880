//! Reads the history of a running server through a watch.
//!
//! A watch has no end, so the reader must find out when it has received the last change. It
//! normally asks the server for its progress. But etcd's gRPC proxy never responds to that, and an
//! old etcd responds before it has sent the changes. There, reads of old revisions find the last
//! change beforehand.

use super::records::{Head, Query, Sink};
use super::server::{Server, scan_request};
use crate::client::scan::{KeyRange, Scan, ScanRequest, within_rate};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, ConnectError, is_compacted, is_denied};
use crate::error::Error;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::event::EventType;
use crate::pb::mvccpb::{Event, KeyValue};
use anyhow::{Result, bail};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use std::time::Duration;
use tokio::time::timeout;
use tonic::{Code, Status};

/// How long etcd or a proxy may take to send the next changes.
const SILENCE_MAX: Duration = Duration::from_secs(300);
/// The number of keys that a server may have to count in the search for the last change.
const COUNTED_KEYS_MAX: i64 = 100_000_000;
/// The cost of one request of that search, in keys.
const REQUEST_KEYS: i64 = 1000;
/// The number of concurrent requests of that search.
const COUNTS_AT_ONCE: usize = 16;

/// What responds to a watch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Watched {
    Kvtool,
    Etcd,
    /// A proxy, which reports no progress, or an old etcd, which reports it too early.
    WithoutProgress,
}

impl Watched {
    async fn of(client: &Client) -> Result<Self> {
        if client.standby_status().await?.is_some() {
            return Ok(Self::Kvtool);
        }
        if client.is_proxy().await? {
            return Ok(Self::WithoutProgress);
        }
        match client.status().await {
            Ok((status, _)) if reports_progress_in_order(&status.version) => Ok(Self::Etcd),
            Ok(_) => Ok(Self::WithoutProgress),
            // Only versions with correct reports require a permission for the status.
            Err(status) if is_denied(&status) => Ok(Self::Etcd),
            Err(status) => Err(status.into()),
        }
    }

    fn reports_progress(self) -> bool {
        matches!(self, Self::Kvtool | Self::Etcd)
    }
}

/// Returns whether a watch finds the end of a history without a request for each revision.
pub(super) async fn reports_progress(client: &Client) -> Result<bool> {
    Ok(Watched::of(client).await?.reports_progress())
}

/// Returns whether this version of etcd reports a revision only after it has sent its changes.
fn reports_progress_in_order(version: &str) -> bool {
    let numbers = version.split(['.', '-']);
    let numbers = Vec::from_iter(numbers.map_while(|number| number.parse::<u32>().ok()));
    match numbers[..] {
        [3, 4, patch] => patch >= 31,
        [major, minor, patch] => (major, minor, patch) >= (3, 5, 13),
        _ => false,
    }
}

/// The keys of a range at the revision up to which its history is read.
struct Live {
    revision: i64,
    keys: i64,
    /// The revision of the latest change to one of these keys.
    newest_put: i64,
}

impl Live {
    async fn scan(server: &Server, query: &Query) -> Result<Self> {
        let request = ScanRequest {
            keys_only: true,
            limit: 0,
            ..scan_request(query)
        };
        let mut scan = Scan::open(&server.dialer, request).await?;

        let mut keys = 0;
        let mut newest_put = 0;
        while let Some(batch) = scan.next().await? {
            keys += batch.len() as i64;
            let revisions = batch.iter().map(|kv| kv.mod_revision);
            newest_put = revisions.fold(newest_put, i64::max);
        }
        Ok(Self {
            revision: scan.revision(),
            keys,
            newest_put,
        })
    }

    /// Returns the revision of the last change to `range`, or an older one if that is compacted.
    ///
    /// If the last change came after `newest_put`, it has only deleted keys, because a key that it
    /// had put would still be live. So the revision before it is the newest one that has more keys.
    async fn last_change(&self, client: &Client, range: &KeyRange, oldest: i64) -> Result<i64> {
        let first = oldest.max(self.newest_put);
        let requests_max = COUNTED_KEYS_MAX / (self.keys + REQUEST_KEYS);
        let revisions = (first..self.revision).rev().take(requests_max as usize);

        let counts = stream::iter(revisions).map(|revision| async move {
            let keys = count(client, &range.start, &range.end, revision).await?;
            Ok::<_, Status>((revision, keys))
        });
        let mut counts = counts.buffered(COUNTS_AT_ONCE);
        while let Some((revision, keys)) = counts.try_next().await? {
            if keys != self.keys {
                return Ok(revision + 1);
            }
        }

        if self.revision - first > requests_max {
            bail!(Error::relayed(
                Code::FailedPrecondition,
                "a gRPC proxy or an etcd before 3.4.31 or 3.5.13 cannot confirm that so long a \
                 history is complete: connect to a member as a user with the root role, or read a \
                 snapshot"
            ));
        }
        Ok(self.newest_put)
    }
}

/// Counts the keys from `start` to `end` at a revision. Without an `end`, it counts only `start`.
async fn count(client: &Client, start: &Bytes, end: &Bytes, revision: i64) -> Result<i64, Status> {
    let send = || async move {
        let request = client.request(RangeRequest {
            key: start.clone(),
            range_end: end.clone(),
            revision,
            count_only: true,
            ..RangeRequest::default()
        });
        client.kv.clone().range(request).await
    };
    Ok(within_rate(send).await?.into_inner().count)
}

/// Finds the oldest revision at which `key` can be read, by bisection. Returns `newest` if none below
/// it is readable.
pub(crate) async fn oldest_revision(client: &Client, key: &Bytes, newest: i64) -> Result<i64> {
    let mut low = 1;
    let mut high = newest;
    // The first revision comes first, which is enough for a history that was never compacted.
    let mut tried = low;
    while low < high {
        match count(client, key, &Bytes::new(), tried).await {
            Ok(_) => high = tried,
            Err(status) if is_compacted(&status) => low = tried + 1,
            Err(status) => return Err(status.into()),
        }
        tried = low + (high - low) / 2;
    }
    Ok(low)
}

/// Sends the keys that were live at the compacted revision, and then all later changes.
pub(super) async fn read(server: &Server, query: &Query, sink: &mut Sink) -> Result<()> {
    let live = Live::scan(server, query).await?;
    let client = server.connect().await?;
    let watched = Watched::of(&client).await?;
    let oldest = oldest_revision(&client, &query.range.start, live.revision).await?;
    let last = if watched.reports_progress() {
        live.revision
    } else {
        live.last_change(&client, &query.range, oldest).await?
    };

    let compacted = if oldest > 1 { oldest } else { 0 };
    sink.start(&Head {
        revision: live.revision,
        compacted,
        count: None,
    });
    if compacted > 0 {
        let at_compaction = Query {
            revision: compacted,
            wants_count: false,
            ..query.clone()
        };
        server.keys(&at_compaction, sink).await?;
    }

    if oldest >= last {
        return Ok(());
    }

    let mut read_up_to = oldest;
    let mut watch = RangeWatch::open(&client, query.range.clone(), oldest + 1, false).await?;
    while read_up_to < last || (read_up_to == last && watch.is_fragment) {
        match next_step(&mut watch, watched).await? {
            Step::StartsAt(_) => {
                bail!("the history was compacted while it was read: run the command again")
            }
            Step::Reached(reached) => {
                // A report cannot be right before the newest put has arrived.
                if reached >= last && read_up_to >= live.newest_put {
                    break;
                }
            }
            Step::Events(events) => {
                let mut batch = Vec::from_iter(events.into_iter().filter_map(record));
                read_up_to = batch.last().map_or(read_up_to, |kv| kv.mod_revision);
                batch.retain(|kv| kv.mod_revision <= last);
                sink.send(batch).await?;
            }
        }
    }
    Ok(())
}

/// Waits for the next update. Only kvtool may take any time, because its history may be far larger
/// than etcd's, and it cancels a watch that it cannot serve.
async fn next_step(watch: &mut RangeWatch, watched: Watched) -> Result<Step> {
    if watched == Watched::Kvtool {
        return watch.next().await;
    }

    let next = async {
        loop {
            match watch.next().await? {
                Step::Reached(_) if !watched.reports_progress() => {}
                step => return anyhow::Ok(step),
            }
        }
    };
    let step = timeout(SILENCE_MAX, next).await;
    step.map_err(|_| ConnectError::new("the server has stopped sending the history"))?
}

/// Converts an event to a record of the history, in which only a deletion has the version 0.
fn record(event: Event) -> Option<KeyValue> {
    let is_put = event.r#type() == EventType::Put;
    let mut kv = event.kv?;
    kv.version = if is_put { kv.version.max(1) } else { 0 };
    Some(kv)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_counts_only_from_the_corrected_versions() {
        for version in ["3.4.31", "3.5.13", "3.6.0", "3.7.0-rc.1"] {
            assert!(reports_progress_in_order(version), "{version}");
        }
        for version in ["3.3.27", "3.4.23", "3.5.12", ""] {
            assert!(!reports_progress_in_order(version), "{version}");
        }
    }
}
