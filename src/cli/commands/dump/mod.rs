//! `kvtool dump`: streams a key range at one revision, or its history.

mod parts;

use super::decryption::DecryptionArgs;
use super::namespace::{NamespaceArgs, NamespaceFilter};
use super::scope::ScopeArgs;
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX};
use crate::error::UsageError;
use crate::mvcc::keyspace::successor;
use crate::output::encoding::{Encoding, shell_bytes};
use crate::output::json_lines::JsonLines;
use crate::output::objects::ObjectArgs;
use crate::output::records::{Printer, RecordFormat};
use crate::output::{progress, terminal};
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Query, Source, SourceArgs, Values};
use anyhow::{Context, Result, bail};
use clap::{Args, ValueEnum};
use parts::{Part, Parts};
use std::collections::{BTreeSet, HashMap};
use std::ffi::OsString;
use std::io::{self, BufWriter, Write};
use std::os::unix::ffi::OsStrExt;

/// The size of the output buffer.
const BUFFER_BYTES: usize = 256 << 10;
/// The number of leases whose TTLs are remembered.
const LEASES_MAX: usize = 100_000;
/// The highest limit that a request can have.
const LIMIT_MAX: u64 = i64::MAX as u64;

/// Print keys and values from a server, snapshot or data directory
///
/// The revision is fixed at the start, so concurrent writes do not affect the output. Groups and
/// tenants each have their own. `kvtool load` writes a dump back, unless the dump has failed.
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
  tenant (in a dump of all tenants); key, key_base64 or key_hex; value, value_base64 or value_hex;
  create_revision, mod_revision, version, lease (hexadecimal string, omitted without a lease),
  lease_ttl (granted seconds, or 0 if the lease has ended; only in dumps that can be loaded)
  With --history, a deletion has key, deleted and mod_revision.
  With --decode, one of these replaces value: object (with unknown_fields, if kvtool had to omit
    some), encrypted (provider, version, key), envelope (apiVersion, kind, bytes, error)

-o jsonl prints one record per line. -o json and -o yaml print one document with the fields
revision, records and, if --limit has left keys out, more. With --decode, -o yaml prints the objects
themselves, as kubectl does.")]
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
    /// Omit values and leases
    #[arg(long)]
    keys_only: bool,
    /// Maximum number of keys to print
    #[arg(long, value_name = "KEYS", conflicts_with = "namespace", value_parser = clap::value_parser!(u64).range(1..=LIMIT_MAX))]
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
    #[command(flatten)]
    scope: ScopeArgs,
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

    fn printer(&self, parts: &[Part]) -> io::Result<Printer<Box<dyn Write>>> {
        let out: Box<dyn Write> = match self.format {
            RecordFormat::Jsonl => Box::new(JsonLines::stdout()?),
            _ => Box::new(BufWriter::with_capacity(BUFFER_BYTES, io::stdout().lock())),
        };
        let mut printer = Printer::new(out, self.format, self.encoding, 0)
            .with_tenants(parts.iter().filter_map(|part| part.tenant.as_deref()))
            .within(terminal::width());

        if self.keys_only {
            printer = printer.without_values();
        }
        if self.history {
            printer = printer.with_deletions();
        }
        if let Some(Decode::Kubernetes) = self.decode {
            printer = printer.with_objects(self.objects);
        } else if !self.objects.show_secrets {
            printer = printer.without_secrets();
        }
        Ok(printer)
    }

    fn can_be_loaded(&self) -> bool {
        !self.keys_only
            && !self.history
            && self.decode.is_none()
            && self.format != RecordFormat::Table
    }
}

pub(crate) async fn run(mut args: DumpArgs) -> Result<()> {
    if let Some(key) = &args.single_key {
        args.source.warn_if_file(key);
    }
    let range = args.range()?;
    let (location, revision) = args.source.state(args.rev)?;
    args.rev = revision;
    if args.decryption.encryption_config.is_some() && args.decode.is_none() {
        bail!(UsageError::new(
            "--encryption-config requires --decode kubernetes: other dumps keep values as stored"
        ));
    }

    let mut decryption = args.decryption.open()?;
    let mut namespace = NamespaceFilter::new(&args.namespace);
    let hash = HashCheck::unless(args.skip_hash_check);
    let mut parts = Parts::open(&location, args.scope, hash).await?;
    if args.rev.is_some() && parts.all.len() > 1 {
        bail!(UsageError::new(
            "each tenant has its own revisions: for --rev, choose one with --tenant, or with \
             --instance in a store"
        ));
    }

    let bar = progress::keys();
    let values = if args.keys_only {
        Values::Omitted
    } else {
        Values::Whole
    };
    let mut printer = args.printer(&parts.all).context("cannot write")?;
    for Part { tenant, source } in parts.all.drain(..) {
        if printer.has_more {
            break;
        }

        // One key beyond the limit shows whether that leaves any out.
        let read_keys = bar.position();
        let query = Query {
            limit: args
                .limit
                .map_or(0, |limit| (limit - read_keys + 1).min(LIMIT_MAX)),
            page_keys: args.page_size as usize,
            wants_count: !bar.is_hidden(),
            ..Query::new(range.clone(), args.rev, values)
        };
        let mut records = if args.history {
            source.history(query).await?
        } else {
            source.keys(query).await?
        };
        if let Some(count) = records.head.count {
            bar.set_length(read_keys + count);
        }

        printer.begin_keyspace(tenant, records.head.revision);
        while let Some(mut batch) = records.next().await? {
            if let Some(limit) = args.limit
                && bar.position() + batch.len() as u64 > limit
            {
                batch.truncate((limit - bar.position()) as usize);
                printer.has_more = true;
            }
            bar.inc(batch.len() as u64);
            batch.retain(|kv| namespace.selects(&kv.key));
            for kv in batch.iter_mut() {
                decryption.apply(kv);
            }
            if args.can_be_loaded() {
                look_up_leases(&source, &batch, &mut printer.lease_ttls).await?;
            }
            if !batch.is_empty() {
                printer.print(&batch).context("cannot write")?;
            }
        }
    }

    bar.finish_and_clear();
    // The output is completed last, so that `load` rejects it after any failure.
    namespace.check()?;
    printer.finish().context("cannot write")?;
    decryption.finish();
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
