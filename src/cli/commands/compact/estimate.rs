//! `compact --dry-run`: estimates the space that a compaction would free.
//!
//! A server stores the keys that were live at its compacted revision, and every later change. A
//! compaction replaces those keys, and the changes up to its target, with the keys that were live
//! at the target.
//!
//! For example, 10 MB were live at the compacted revision, 70 MB were written up to the target, and
//! 20 MB since. If 15 MB were live at the target, the compaction frees 10 + 70 - 15 = 65 of 100 MB.
//! These sizes only approximate the server's storage format, so the estimate is that share, 65%, of
//! the size in use that the server reports.

use crate::cli::commands::waiting::waiting;
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, Dialer};
use crate::error::Error;
use crate::error::retry::may_succeed_later;
use crate::mvcc::keyspace;
use crate::output::{progress, round};
use crate::pb::mvccpb::KeyValue;
use crate::source::history::oldest_revision;
use crate::source::snapshot::Snapshot;
use anyhow::{Context, Result, bail};
use futures_util::future::try_join_all;
use serde::Serialize;
use std::ops::RangeInclusive;
use std::time::Duration;
use tokio::time::timeout;

/// The approximate cost of a version beyond its key and value: its revisions and its index entry.
const VERSION_BYTES: usize = 48;
/// The number of evenly spaced samples of a span of history.
const SAMPLES: i64 = 16;
/// The limit of one sample. etcd sends an unsynced watcher 1,000 revisions at a time.
const SAMPLE_REVISIONS: i64 = 1000;
/// The limit of all samples of a span. They share it, so that the only sample of a short history
/// does not end after a few large values.
const SPAN_BYTES: f64 = 256e6;
/// The largest database of etcd that is sampled. A larger one is measured from a snapshot.
const SAMPLED_BYTES_MAX: u64 = 4 << 20;
/// How long the samples of one span may take. They run concurrently.
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(120);

/// The expected effect of a compaction on the size in use.
#[derive(Debug, Serialize)]
pub struct Estimate {
    /// The space freed.
    pub freed_bytes: u64,
    /// Its share of the size in use.
    pub freed_percent: f64,
    /// The size in use afterwards.
    pub db_size_in_use_bytes: u64,
}

/// Estimates a compaction to `target`, on a server that is at `revision` and has `in_use` bytes.
pub async fn estimate(
    dialer: &Dialer,
    target: i64,
    revision: i64,
    in_use: u64,
) -> Result<Estimate> {
    let client = dialer.connect().await?;
    let oldest = oldest_revision(&client, &"/".into(), target).await?;

    let share = if oldest >= target {
        0.0
    } else if let Some(snapshot) = download_if_large_etcd(&client, in_use).await? {
        freed_share(&snapshot, target)?
    } else {
        let written_until_target = written_bytes(&client, oldest + 1..=target).await?;
        let written_since_target = written_bytes(&client, target + 1..=revision).await?;
        let replaced = live_bytes(dialer, oldest).await? + written_until_target;
        let freed = replaced - live_bytes(dialer, target).await?;
        (freed / (replaced + written_since_target).max(1.0)).max(0.0)
    };

    let freed_bytes = (in_use as f64 * share) as u64;
    Ok(Estimate {
        freed_bytes,
        freed_percent: round(100.0 * share, 1),
        db_size_in_use_bytes: in_use.saturating_sub(freed_bytes),
    })
}

/// Downloads a snapshot of a large etcd, which would load its whole history for each sample.
/// Returns `None` if the history is to be sampled instead.
async fn download_if_large_etcd(client: &Client, in_use: u64) -> Result<Option<Snapshot>> {
    if in_use <= SAMPLED_BYTES_MAX || !client.lacks_kvtool_services().await {
        return Ok(None);
    }
    match Snapshot::download(client).await {
        Err(error)
            if error
                .downcast_ref()
                .is_some_and(|status| !may_succeed_later(status)) =>
        {
            progress::warn("etcd denies a snapshot, and sampling can multiply its memory");
            Ok(None)
        }
        downloaded => downloaded.map(Some),
    }
}

/// Returns the share of a snapshot's versions that a compaction to `target` removes.
fn freed_share(Snapshot { reader, .. }: &Snapshot, target: i64) -> Result<f64> {
    let mut total = 0.0;
    let mut freed = 0.0;
    reader.changes::<Error>(|change| {
        let change = change?;
        total += size(&change.kv);
        if change.at.main <= target {
            freed += size(&change.kv);
        }
        Ok(())
    })?;

    // The compaction keeps the version of each key that was current at the target.
    let keys = keyspace::KeyRange::Span(Default::default(), None);
    for kept in reader.index(&keys, target)?.entries {
        freed -= (kept.key.len() + kept.value_bytes as usize + VERSION_BYTES) as f64;
    }
    Ok(freed / f64::max(total, 1.0))
}

fn size(kv: &KeyValue) -> f64 {
    (kv.key.len() + kv.value.len() + VERSION_BYTES) as f64
}

/// Returns the size of the keys that were live at `revision`.
async fn live_bytes(dialer: &Dialer, revision: i64) -> Result<f64> {
    let request = ScanRequest {
        range: KeyRange::prefix(b""),
        revision,
        keys_only: false,
        limit: 0,
        page_keys: PAGE_KEYS_MAX as usize,
    };
    let mut scan = Scan::open(dialer, request).await?;

    let bar = progress::counted("measuring", "keys");
    // Only the progress bar needs the count.
    if !bar.is_hidden() {
        progress::advance(&bar, 0, scan.count().await?);
    }

    let mut bytes = 0.0;
    while let Some(batch) = scan.next().await? {
        bytes += batch.iter().map(size).sum::<f64>();
        bar.inc(batch.len() as u64);
    }
    Ok(bytes)
}

/// Estimates the size of the changes in `revisions`. A short history is read completely.
async fn written_bytes(client: &Client, revisions: RangeInclusive<i64>) -> Result<f64> {
    let (first, last) = revisions.into_inner();
    let span_revisions = ((last - first) / SAMPLES + 1).max(SAMPLE_REVISIONS);
    let starts = (first..=last).step_by(span_revisions as usize);
    let bytes_max = SPAN_BYTES / starts.clone().count().max(1) as f64;

    // The samples run concurrently, because etcd then reads its history once for all of them.
    let samples = starts.map(|start| {
        let length = span_revisions.min(last - start + 1);
        sample(client, start, length, bytes_max)
    });
    let all = timeout(SAMPLE_TIMEOUT, try_join_all(samples));
    let sampled = waiting("sampling the history".to_owned(), client, all).await;
    Ok(sampled
        .context("the server did not send its history")??
        .iter()
        .sum())
}

/// Estimates the size of the `length` revisions that begin at `start`, from the first of them. If
/// 1,000 of 50,000 revisions are read and take 2 MB, the estimate is 100 MB.
async fn sample(client: &Client, start: i64, length: i64, bytes_max: f64) -> Result<f64> {
    let end = start + length.min(SAMPLE_REVISIONS);
    let mut watch = RangeWatch::open(client, KeyRange::prefix(b""), start, false).await?;

    // The first revision that has not been seen.
    let mut next = start;
    let mut bytes = 0.0;
    while next < end && bytes < bytes_max {
        match watch.next().await? {
            Step::StartsAt(_) => bail!("the history was compacted while it was read"),
            Step::Reached(_) => {}
            Step::Events(events) => {
                for kv in events.iter().filter_map(|event| event.kv.as_ref()) {
                    next = end.min(kv.mod_revision + 1);
                    if kv.mod_revision < end {
                        bytes += size(kv);
                    }
                }
            }
        }
    }

    Ok(bytes * length as f64 / (next - start) as f64)
}
