//! `kvtool dump`: streams a key range at one revision.

use crate::client::Dialer;
use crate::client::endpoint::ClientArgs;
use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
use crate::error::UsageError;
use crate::output::encoding::Encoding;
use crate::output::progress;
use crate::output::records::{Printer, RecordFormat};
use anyhow::{Context, Result};
use clap::Args;
use std::io::{self, BufWriter};

/// Print keys and values at a single revision
///
/// The revision is fixed at the start, so concurrent writes do not affect the output. Memory use
/// does not depend on the size of the range. If the revision is compacted during the dump, the exit
/// code is 4 and the output is incomplete.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool dump --prefix /registry/pods/
  kvtool dump --prefix /app/ --keys-only -o table
  kvtool dump --rev 4711 --from a --to m -o json >dump.json
  kvtool dump | jq -r 'select(.version > 100) | .key'

Record fields:
  key, key_base64 or key_hex; value, value_base64 or value_hex (omitted with --keys-only);
  create_revision, mod_revision, version, lease (hexadecimal string, omitted without a lease)

-o jsonl prints one record per line. -o json and -o yaml print one document with the fields
revision and records.")]
pub struct DumpArgs {
    /// Dump only keys with this prefix [default: all keys]
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["from", "to"])]
    prefix: Option<String>,
    /// Start of the range (inclusive)
    #[arg(long, value_name = "KEY")]
    from: Option<String>,
    /// End of the range (exclusive)
    #[arg(long, value_name = "KEY")]
    to: Option<String>,
    /// Revision to read [default: the current revision]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Omit values
    #[arg(long)]
    keys_only: bool,
    /// Maximum number of keys to print
    #[arg(long, value_name = "KEYS", value_parser = clap::value_parser!(u64).range(1..=i64::MAX as u64))]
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
    #[command(flatten)]
    client: ClientArgs,
}

impl DumpArgs {
    fn range(&self) -> Result<KeyRange> {
        if let Some(prefix) = &self.prefix {
            return Ok(KeyRange::prefix(prefix.as_bytes()));
        }
        let from = self.from.as_deref().unwrap_or_default();
        let to = self.to.as_deref().unwrap_or_default();
        if !to.is_empty() && from >= to {
            return Err(UsageError::new(format!(
                "the range is empty: --from {from} must sort before --to {to}"
            ))
            .into());
        }
        Ok(KeyRange::between(from.as_bytes(), to.as_bytes()))
    }
}

pub(crate) async fn run(args: DumpArgs) -> Result<()> {
    let dialer = Dialer::new(&args.client)?;
    let request = ScanRequest {
        range: args.range()?,
        revision: args.rev.unwrap_or_default(),
        keys_only: args.keys_only,
        limit: args.limit.unwrap_or_default(),
        page_keys: args.page_size as usize,
    };
    let mut scan = Scan::open(&dialer, request).await?;
    let bar = progress::keys();
    // Only the progress bar needs the count.
    if !bar.is_hidden()
        && let Ok(count) = scan.count().await
    {
        bar.set_length(count);
    }
    let out = BufWriter::new(io::stdout().lock());
    let mut printer = Printer::new(out, args.format, args.encoding, scan.revision());
    if args.keys_only {
        printer = printer.without_values();
    }
    while let Some(batch) = scan.next().await? {
        printer.print(&batch).context("cannot write")?;
        bar.inc(batch.len() as u64);
    }
    bar.finish_and_clear();
    printer.finish().context("cannot write")
}
