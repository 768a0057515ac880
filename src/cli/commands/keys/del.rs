//! `kvtool del`: deletes a key or a range, at once or at a limited rate.

use super::print::{PrintArgs, Printer};
use super::service::{KeyspaceArgs, Service, pair};
use super::{RangeArgs, count, scan};
use crate::client::endpoint::ClientArgs;
use crate::client::{Client, Dialer};
use crate::error::retry::{Backoff, may_succeed_later};
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::successor;
use crate::output::progress;
use crate::pb::etcdserverpb::{DeleteRangeRequest, DeleteRangeResponse, RangeRequest};
use crate::shard::pipeline::Pipeline;
use crate::shard::remote::Remote;
use crate::shard::{self, DataPlane, Removal, Scanner};
use anyhow::{Context, Result, bail};
use clap::Args;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use tonic::Code;

/// The most keys that one request deletes without `--force`. All other writes wait for it.
const AT_ONCE_KEYS_MAX: i64 = 100_000;
/// The most keys that one request deletes with `--rate`.
const BATCH_KEYS_MAX: u32 = 500;
/// How many keys of a sharded service are deleted between two updates of the progress bar.
const STEP_KEYS: u32 = 10_000;
/// How many keys `--rate` lists before it deletes them. A scan reads at one revision, so a single
/// scan that lasted for the whole delete could fail because that revision has been compacted.
const LISTED_KEYS: i64 = 100_000;
/// How long a batch waits for an election or a restart.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

/// Delete a key or a range of keys
///
/// Prints the number of deleted keys. Their space is freed by the next compaction.
///
/// On the master of a sharded service, this deletes keys of that service. A range is then always
/// deleted in batches, as with --rate.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool del greeting
  kvtool del job/100 job/200 --range
  kvtool del /registry/events/ --prefix --dry-run
  kvtool del /registry/events/ --prefix --rate 5000

JSON fields, omitted if they are zero or empty:
  header, deleted, prev_kvs (as in `kvtool get`), dry_run")]
pub(crate) struct DelArgs {
    #[command(flatten)]
    delete: DeleteArgs,
    /// Count the keys, and delete nothing
    #[arg(long, conflicts_with = "prev_kv")]
    dry_run: bool,
    /// Delete at most this many keys per second
    ///
    /// Small batches let other writes pass, but the delete is not atomic. Keys that are written
    /// concurrently may be deleted or stay. The same command finishes an interrupted delete.
    #[arg(long, value_name = "KEYS", conflicts_with = "prev_kv", value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    client: ClientArgs,
}

/// What to delete, here and in a transaction.
#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    #[command(flatten)]
    range: RangeArgs,
    /// Confirm that all keys from KEY up to RANGE_END are meant
    #[arg(long = "range")]
    is_range_meant: bool,
    /// Also print the deleted keys and values
    #[arg(long)]
    prev_kv: bool,
    /// Allow an empty KEY, or over 100000 keys without --rate
    #[arg(long)]
    force: bool,
}

impl DeleteArgs {
    /// Returns the request that deletes everything at once, unless the range may be a mistake.
    pub(super) fn request(&self) -> Result<DeleteRangeRequest, UsageError> {
        let range = self.range.request()?;
        if self.range.start.is_empty() && !self.force {
            return Err(UsageError::new(
                "KEY is empty, so the delete would start at the very first key: if that is meant, \
                 save a snapshot and confirm with --force",
            ));
        }

        if self.range.range_end.is_some() && !self.is_range_meant {
            return Err(UsageError::new(
                "two arguments select all keys between them: add --range if that is meant, or \
                 delete one key at a time",
            ));
        }
        Ok(DeleteRangeRequest {
            key: range.key,
            range_end: range.range_end,
            prev_kv: self.prev_kv,
        })
    }
}

pub(crate) async fn run(mut args: DelArgs) -> Result<()> {
    // A dry run needs no confirmation, and a wrong range is reported before the command connects.
    args.delete.force |= args.dry_run;
    args.delete.request()?;

    let mut printer = Printer::new(&args.print)?;
    let dialer = Dialer::new(&args.client)?;
    let client = dialer.connect().await?;
    let done = match args.keyspace.service(&dialer, &client).await? {
        Some(service) => in_service(&args, &service).await?,
        None => in_keyspace(&args, &dialer, client).await?,
    };
    if args.dry_run {
        progress::note("dry run: nothing was deleted");
    }

    let mut json = printer.delete_json(&done);
    json["dry_run"] = args.dry_run.into();
    printer.response(json, &done.deleted.to_string(), &done.prev_kvs)
}

async fn in_keyspace(
    args: &DelArgs,
    dialer: &Dialer,
    mut client: Client,
) -> Result<DeleteRangeResponse> {
    let range = args.delete.range.request()?;
    let counted = match count(&client, range.clone()).await {
        // A user may be allowed to delete keys but not to count them. The count is then taken as 0,
        // so the limit on the size of a delete does not apply.
        Err(status) if status.code() == Code::PermissionDenied && !args.dry_run => {
            if !range.range_end.is_empty() && !args.delete.force && args.rate.is_none() {
                progress::warn(format_args!(
                    "this user may not count the keys, so the limit of {AT_ONCE_KEYS_MAX} keys for \
                     one delete is not checked: add --force to accept that"
                ));
            }
            Default::default()
        }
        counted => counted?,
    };
    let total = counted.count;
    let mut done = DeleteRangeResponse {
        header: counted.header,
        ..DeleteRangeResponse::default()
    };

    if args.dry_run {
        done.deleted = total;
    } else if let Some(rate) = args.rate
        && !range.range_end.is_empty()
    {
        let outcome = in_batches(dialer, client, range, rate, total, &mut done).await;
        outcome.with_context(|| format!("stopped after {} of {total} keys", done.deleted))?;
    } else if total > AT_ONCE_KEYS_MAX && !args.delete.force {
        bail!(UsageError::new(format!(
            "deleting {total} keys at once would stall all other writes: add --rate 5000, or --force"
        )));
    } else {
        let request = client.request(args.delete.request()?);
        done = client.kv.delete_range(request).await?.into_inner();
    }
    Ok(done)
}

async fn in_service(args: &DelArgs, service: &Service) -> Result<DeleteRangeResponse> {
    let DeleteArgs { range, prev_kv, .. } = &args.delete;
    let mut done = DeleteRangeResponse::default();
    // Of two clients that delete the same key, only one must print 1.
    if let Some(key) = range.single_key().filter(|_| !args.dry_run) {
        let previous = service.replace(key, None).await?;
        done.deleted = previous.is_some().into();
        done.prev_kvs.extend(previous.filter(|_| *prev_kv));
        return Ok(done);
    }

    // Counting also shows that all groups respond, before any key is deleted.
    let counting = range.scanner(service, false)?.count();
    let total = counting.await.map_err(Error::from)?;
    if args.dry_run {
        done.deleted = total;
        return Ok(done);
    }
    if *prev_kv && total > AT_ONCE_KEYS_MAX && !args.delete.force {
        bail!(UsageError::new(format!(
            "--prev-kv would hold {total} values in memory: omit it, or add --force"
        )));
    }

    let keys = range.scanner(service, false)?.keys_only(true);
    let bar = progress::counted("deleting", "keys");
    let report = |deleted: i64| progress::advance(&bar, deleted as u64, total as u64);
    let deleting = service.in_session(async {
        if *prev_kv {
            one_by_one(service, keys, &mut done, report).await
        } else {
            at_rate(service, keys, args.rate, &mut done, report).await
        }
    });
    let outcome = deleting.await;
    outcome.with_context(|| format!("stopped after {} of {total} keys", done.deleted))?;
    Ok(done)
}

/// Deletes keys of a service singly, because only such a delete tells which value it has removed.
async fn one_by_one(
    service: &Service,
    mut keys: Scanner<Remote>,
    done: &mut DeleteRangeResponse,
    report: impl Fn(i64),
) -> shard::Result<()> {
    while keys.next_key().is_some() {
        for (key, _) in keys.next(usize::MAX).await? {
            if let Some(previous) = service.router.replace(key.clone(), None).await? {
                done.deleted += 1;
                done.prev_kvs.push(pair(key, previous));
                report(done.deleted);
            }
        }
    }
    Ok(())
}

/// Deletes keys of a service in batches, and at most `rate` of them per second.
async fn at_rate(
    service: &Service,
    keys: Scanner<Remote>,
    rate: Option<u32>,
    done: &mut DeleteRangeResponse,
    report: impl Fn(i64),
) -> shard::Result<()> {
    let plane = DataPlane::new(service.router.clone(), Pipeline::default());
    let mut removal = Removal::new(plane, keys);
    let step_keys = rate.map_or(STEP_KEYS, |rate| rate.min(BATCH_KEYS_MAX));
    while removal.next_key().is_some() {
        let started = Instant::now();
        let before = removal.removed;
        let advanced = removal.advance(step_keys as usize).await;
        done.deleted = removal.removed as i64;
        advanced?;

        report(done.deleted);
        if let Some(rate) = rate {
            sleep_until(started + Duration::from_secs(removal.removed - before) / rate).await;
        }
    }
    Ok(())
}

/// Deletes about `total` keys in key order, and adds up the responses in `done`.
async fn in_batches(
    dialer: &Dialer,
    mut client: Client,
    mut remaining: RangeRequest,
    rate: u32,
    total: i64,
    done: &mut DeleteRangeResponse,
) -> Result<()> {
    let bar = progress::counted("deleting", "keys");
    remaining.keys_only = true;
    remaining.limit = LISTED_KEYS;
    loop {
        let mut key_scan = scan(dialer, &remaining).await?;
        let mut keys = Vec::new();
        while let Some(batch) = key_scan.next().await? {
            keys.extend(batch.into_iter().map(|kv| kv.key));
        }

        for batch in keys.chunks(rate.min(BATCH_KEYS_MAX) as usize) {
            let next_batch_at = Instant::now() + Duration::from_secs(batch.len() as u64) / rate;
            // One request deletes the range from the first to the last key of the batch. The next
            // scan continues behind it.
            remaining.key = successor(&batch[batch.len() - 1]);
            let delete = DeleteRangeRequest {
                key: batch[0].clone(),
                range_end: remaining.key.clone(),
                prev_kv: false,
            };

            // A request with an unknown outcome is repeated. If it had succeeded, the repetition
            // finds its keys gone, and they are missing from the count.
            let mut backoff = Backoff::for_command(RETRY_TIMEOUT);
            let response = loop {
                let request = client.request(delete.clone());
                match client.kv.delete_range(request).await {
                    Err(status) if may_succeed_later(&status) && backoff.may_retry() => {}
                    response => break response?.into_inner(),
                }
                backoff.pause().await;
                client = dialer.connect_behind(&client).await.unwrap_or(client);
            };

            done.header = response.header;
            done.deleted += response.deleted;
            progress::advance(&bar, done.deleted as u64, total as u64);
            sleep_until(next_batch_at).await;
        }

        if keys.len() < LISTED_KEYS as usize {
            return Ok(());
        }
    }
}
