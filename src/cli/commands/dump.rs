//! `kvtool dump`: streams a key range at one revision, or its history.

use super::decryption::DecryptionArgs;
use super::namespace::{NamespaceArgs, NamespaceFilter};
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX};
use crate::error::UsageError;
use crate::mvcc::keyspace::successor;
use crate::output::encoding::{Encoding, shell_bytes};
use crate::output::objects::ObjectArgs;
use crate::output::records::{Printer, RecordFormat};
use crate::output::{progress, terminal};
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Query, Source, SourceArgs, Values};
use anyhow::{Context, Result, bail};
use clap::{Args, ValueEnum};
use std::collections::{BTreeSet, HashMap};
use std::ffi::OsString;
use std::io::{self, BufWriter};
use std::os::unix::ffi::OsStrExt;

/// The size of the output buffer.
const BUFFER_BYTES: usize = 256 << 10;
/// The number of leases whose TTLs are remembered.
const LEASES_MAX: usize = 100_000;

/// Print keys and values from a server, snapshot or data directory
///
/// The revision is fixed at the start, so concurrent writes do not affect the output. If the
/// revision is compacted during the dump, the exit code is 4 and the output is incomplete.
/// `kvtool load` writes a dump back.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool dump --prefix /registry/pods/
  kvtool dump --prefix /app/ --keys-only -o table
  kvtool dump --rev 4711 --from a --to m -o json >dump.json
  kvtool dump | jq -r 'select(.version > 100) | .key'
  kvtool dump --snapshot backup.db.gz --namespace shop --decode kubernetes -o yaml
  kvtool dump --backup s3://backups/prod --at '10m ago' --namespace shop | kvtool load
  kvtool dump --data-dir /var/lib/etcd --history /app/config -o table

Record fields:
  key, key_base64 or key_hex; value, value_base64 or value_hex (omitted with --keys-only);
  create_revision, mod_revision, version, lease (hexadecimal string, omitted without a lease),
  lease_ttl (granted seconds, or 0 if the lease has ended; only in dumps that can be loaded)
  With --history, a deletion has key, deleted and mod_revision.
  With --decode, one of these replaces value: object (with unknown_fields, if kvtool had to omit
    some), encrypted (provider, version, key), envelope (apiVersion, kind, bytes, error)

-o jsonl prints one record per line. -o json and -o yaml print one document with the fields
revision and records. With --decode, -o yaml prints the objects themselves, as kubectl does.")]
pub struct DumpArgs {
    /// Dump only this key
    #[arg(value_name = "KEY", conflicts_with_all = ["from", "to"])]
    single_key: Option<OsString>,
    /// Dump only keys that begin with TEXT, or with KEY [default: all keys]
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["from", "to"])]
    prefix: Option<Option<OsString>>,
    /// Start of the range (inclusive)
    #[arg(long, value_name = "KEY")]
    from: Option<OsString>,
    /// End of the range (exclusive)
    #[arg(long, value_name = "KEY")]
    to: Option<OsString>,
    #[command(flatten)]
    namespace: NamespaceArgs,
    /// Revision to read [default: the current revision]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// List every retained version, including deletions
    ///
    /// The keys that existed at the compacted revision come first. All later changes up to --rev
    /// follow in revision order.
    #[arg(long)]
    history: bool,
    /// Decode values
    #[arg(long, value_enum, value_name = "FORMAT", conflicts_with = "keys_only")]
    decode: Option<Decode>,
    #[command(flatten)]
    objects: ObjectArgs,
    #[command(flatten)]
    decryption: DecryptionArgs,
    /// Omit values
    #[arg(long)]
    keys_only: bool,
    /// Maximum number of keys to print
    #[arg(long, value_name = "KEYS", conflicts_with = "namespace", value_parser = clap::value_parser!(u64).range(1..=i64::MAX as u64))]
    limit: Option<u64>,
    /// Maximum keys per request if the server cannot stream
    #[arg(long, value_name = "KEYS", default_value_t = PAGE_KEYS_MAX, value_parser = clap::value_parser!(u32).range(1..))]
    page_size: u32,
    /// Output format
    #[arg(short = 'o', long = "output", visible_alias = "format", value_name = "FORMAT", value_enum, default_value_t = RecordFormat::Jsonl)]
    format: RecordFormat,
    /// Encoding of keys and values in jsonl, json and yaml
    #[arg(long, value_enum, default_value_t = Encoding::Auto)]
    encoding: Encoding,
    /// Read a snapshot even if it does not match its hash
    #[arg(long)]
    skip_hash_check: bool,
    /// Read the whole sharded service whose master is at --endpoints
    ///
    /// The keys are those that its clients use. Each group is read at one revision of its own, so the
    /// revision of the dump is 0.
    #[arg(long, conflicts_with_all = ["rev", "history"])]
    all_groups: bool,
    #[command(flatten)]
    source: SourceArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Decode {
    /// Kubernetes objects, as kubectl shows them, with Secrets redacted
    Kubernetes,
}

impl DumpArgs {
    fn range(&self) -> Result<KeyRange, UsageError> {
        let problem = match (&self.single_key, &self.prefix) {
            (None, None) => return self.range_between_flags(),
            // The second form is that of `get`, as in `dump /app/ --prefix`.
            (None, Some(Some(prefix))) | (Some(prefix), Some(None)) => {
                return Ok(KeyRange::prefix(prefix.as_bytes()));
            }
            (Some(key), None) if !key.is_empty() => {
                let key = key.as_bytes();
                return Ok(KeyRange::between(key, &successor(key)));
            }
            (Some(_), None) => "the key is empty: omit it to dump all keys",
            (None, Some(None)) => "--prefix needs a prefix, as in --prefix /app/",
            (Some(_), Some(Some(_))) => "there are both a key and a prefix: give only one of them",
        };
        Err(UsageError::new(problem))
    }

    fn range_between_flags(&self) -> Result<KeyRange, UsageError> {
        let from = self.from.as_deref().unwrap_or_default().as_bytes();
        let to = self.to.as_deref().unwrap_or_default().as_bytes();
        if !to.is_empty() && from >= to {
            return Err(UsageError::new(format!(
                "the range is empty: --from {} must sort before --to {}",
                shell_bytes(from),
                shell_bytes(to)
            )));
        }
        Ok(KeyRange::between(from, to))
    }
}

pub(crate) async fn run(args: DumpArgs) -> Result<()> {
    let range = args.range()?;
    let location = args.source.location()?.at_revision(args.rev);
    if args.decryption.encryption_config.is_some() && args.decode.is_none() {
        bail!(UsageError::new(
            "--encryption-config requires --decode kubernetes: other dumps keep values as stored"
        ));
    }

    let mut decryption = args.decryption.open()?;
    let mut namespace = NamespaceFilter::new(&args.namespace);
    let source = if args.all_groups {
        Source::open_groups(&location).await?
    } else {
        Source::open(&location, HashCheck::unless(args.skip_hash_check)).await?
    };
    source.warn_of_others().await;

    let bar = progress::keys();
    let values = if args.keys_only {
        Values::Omitted
    } else {
        Values::Whole
    };
    let query = Query {
        limit: args.limit.unwrap_or_default(),
        page_keys: args.page_size as usize,
        wants_count: !bar.is_hidden(),
        ..Query::new(range, args.rev, values)
    };
    let mut records = if args.history {
        source.history(query).await?
    } else {
        source.keys(query).await?
    };
    if let Some(count) = records.head.count {
        bar.set_length(count);
    }

    let out = BufWriter::with_capacity(BUFFER_BYTES, io::stdout().lock());
    let mut printer = Printer::new(out, args.format, args.encoding, records.head.revision)
        .within(terminal::width());
    if args.keys_only {
        printer = printer.without_values();
    }
    if args.history {
        printer = printer.with_deletions();
    }
    if let Some(Decode::Kubernetes) = args.decode {
        printer = printer.with_objects(args.objects);
    } else if !args.objects.show_secrets {
        printer = printer.without_secrets();
    }

    let can_be_loaded = !args.keys_only
        && !args.history
        && args.decode.is_none()
        && args.format != RecordFormat::Table;
    while let Some(mut batch) = records.next().await? {
        bar.inc(batch.len() as u64);
        batch.retain(|kv| namespace.selects(&kv.key));
        for kv in batch.iter_mut() {
            decryption.apply(kv);
        }
        if can_be_loaded {
            look_up_leases(&source, &batch, &mut printer.lease_ttls).await?;
        }
        if !batch.is_empty() {
            printer.print(&batch).context("cannot write")?;
        }
    }

    bar.finish_and_clear();
    printer.finish().context("cannot write")?;
    namespace.finish();
    decryption.finish();
    source.warn_of_groups().await;
    Ok(())
}

/// Adds the TTLs of the leases in `batch` to `known`.
async fn look_up_leases(
    source: &Source,
    batch: &[KeyValue],
    known: &mut HashMap<i64, i64>,
) -> Result<()> {
    if known.len() > LEASES_MAX {
        known.clear();
    }

    let ids = batch.iter().map(|kv| kv.lease);
    let ids: BTreeSet<i64> = ids
        .filter(|id| *id != 0 && !known.contains_key(id))
        .collect();
    let ids = Vec::from_iter(ids);
    if !ids.is_empty()
        && let Some(ttls) = source.lease_ttls(&ids).await?
    {
        known.extend(ids.into_iter().zip(ttls));
    }
    Ok(())
}
