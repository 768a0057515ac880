//! `kvtool diff`: compares the keys of two sources or revisions.
//!
//! - `details`: says how two versions of a key differ.
//! - `fields`: compares two values field by field.
//! - `lines`: compares two long texts line by line.
//! - `report`: prints the differences as they are found.

pub(super) mod details;
mod fields;
mod lines;
mod report;

use super::decryption::{Decryption, DecryptionArgs};
use super::namespace::{NamespaceArgs, NamespaceFilter};
use super::scope::open_one;
use crate::cli::exit::exit_code;
use crate::client::errors::error_message;
use crate::client::scan::KeyRange;
use crate::client::{ServerKind, kine};
use crate::error::{EXIT_FAILURE, UsageError};
use crate::files::input::STDIN;
use crate::mvcc::check::quoted;
use crate::output::objects::ObjectArgs;
use crate::output::{OutputArgs, progress};
use crate::pb::mvccpb::KeyValue;
use crate::source::dump::Format;
use crate::source::{HashCheck, LoginArgs, Operand, Query, Records, SourceArgs, Values};
use anyhow::{Result, bail};
use bytes::Bytes;
use clap::Args;
use report::{Origin, Report};
use std::cmp::Ordering;
use std::collections::VecDeque;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

/// Show the keys that differ between two sources or revisions
///
/// A key has changed if its value or its lease differs. Revisions are not compared, so a restored
/// or loaded copy equals its original. Kubernetes objects and JSON values are compared field by
/// field, and long texts line by line.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool diff monday.db.gz tuesday.db.gz
  kvtool diff backup.db --prefix /registry/deployments/
  kvtool diff shop.json --namespace shop
  kvtool diff @4711 @4800 --data-dir /var/lib/etcd
  kvtool diff @14:00 @14:05 --backup s3://backups/prod
  kvtool diff 10.0.0.5:2379 fdb:prod --keys-only -o json
  kvtool diff prod:2379 staging:2379 --source-user reader --source-password-file prod.txt --user me

A and B each have the form [SOURCE][@REVISION]. SOURCE is a snapshot, a dump, - for either of them
on standard input, a data directory, a backup archive, the endpoints of a server, or fdb:INSTANCE.
A dump is any file that `kvtool load` reads. Without SOURCE, the source flags apply. An archive
also takes @TIME. The master of a sharded service, or the directory of its snapshot, stands for the
keys of that service.

The connection flags apply to both sides, unless the --source-* flags give A its own credentials.

The exit code is 0 if there is no difference, 1 if there is one, and higher after an error. It is
an error if --prefix or --namespace selects no key on either side.

JSON and YAML fields:
  a, b (source, revision), differences, added, removed, changed, unchanged
  differences: change (added, removed or changed), key (or key_base64), a, b (mod_revision, bytes,
    lease, summary), fields (path, a, b; a side that lacks the field is omitted),
    lines (the changed lines of a long text without fields)")]
pub struct DiffArgs {
    /// The old side
    a: Operand,
    /// The new side [default: the source that the flags select]
    b: Option<Operand>,
    /// Compare only keys with this prefix [default: all keys]
    #[arg(
        long,
        value_name = "TEXT",
        default_value = "",
        hide_default_value = true
    )]
    prefix: OsString,
    #[command(flatten)]
    namespace: NamespaceArgs,
    /// Revision of a side without @REVISION [default: its latest]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// List the keys that differ, without their values
    #[arg(long)]
    keys_only: bool,
    /// Do not compare leases
    #[arg(long, conflicts_with = "ignore_lease_ids")]
    ignore_leases: bool,
    /// Compare only whether a key has a lease, as a golden file needs
    #[arg(long)]
    ignore_lease_ids: bool,
    /// What a file of keys contains [default: detected]
    #[arg(long, value_enum, value_name = "FORMAT")]
    input_format: Option<Format>,
    /// Read a snapshot even if it does not match its hash
    #[arg(long)]
    skip_hash_check: bool,
    /// Compare only a server's own keyspace, and not its sharded service or its tenants
    #[arg(long)]
    own_keyspace: bool,
    #[command(flatten)]
    objects: ObjectArgs,
    #[command(flatten)]
    decryption: DecryptionArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    login: LoginArgs,
    #[command(flatten)]
    source: SourceArgs,
}

pub(crate) async fn run(args: DiffArgs) -> Result<()> {
    let mut is_different = false;
    if let Err(error) = compare(&args, &mut is_different).await {
        match exit_code(&error) {
            // The reader has closed the pipe, as `head` does. That is no failure, and the exit code
            // still says whether a difference was found until then.
            0 => {}
            // Exit code 1 means that the sources differ, so an error must get another one.
            EXIT_FAILURE => bail!(UsageError::new(error_message(&error))),
            _ => return Err(error),
        }
    }

    if is_different {
        bail!("the sources differ");
    }
    Ok(())
}

async fn compare(args: &DiffArgs, is_different: &mut bool) -> Result<()> {
    let a = &args.a;
    let b = &args.b.clone().unwrap_or_default();
    let (location_a, revision_a) = args.source.side(a, args.rev, args.input_format)?;
    let (location_b, revision_b) = args.source.side(b, args.rev, args.input_format)?;
    let location_a = args.login.apply(location_a)?;
    // An unset variable in a script would otherwise compare the source of the flags with itself.
    if a.is_empty() && b.is_empty() {
        bail!(UsageError::new(
            "A is empty, so both sides are the same: give a source or @REVISION"
        ));
    }
    if a.name == STDIN && b.name == STDIN {
        bail!(UsageError::new("only one side can be standard input"));
    }

    let decryption = args.decryption.open()?;
    let namespace = NamespaceFilter::new(&args.namespace);
    let is_same_source = a.name == b.name && !location_a.is_archive() && !args.login.is_given();
    let hash = HashCheck::unless(args.skip_hash_check);
    let source_a = open_one(&location_a, args.own_keyspace, hash).await?;
    let source_b = if is_same_source {
        None
    } else {
        Some(open_one(&location_b, args.own_keyspace, hash).await?)
    };
    let source_b = source_b.as_ref().unwrap_or(&source_a);

    let bar = progress::keys();
    let query = |revision: Option<i64>| {
        let range = KeyRange::prefix(args.prefix.as_bytes());
        Query {
            wants_count: !bar.is_hidden(),
            ..Query::new(range, revision, Values::Whole)
        }
    };
    let (records_a, records_b) = tokio::try_join!(
        source_a.keys(query(revision_a)),
        source_b.keys(query(revision_b))
    )?;
    if let Some(count) = records_b.head.count {
        bar.set_length(count);
    }

    let origins =
        [(&source_a, &records_a), (source_b, &records_b)].map(|(source, records)| Origin {
            source: source.name(),
            revision: records.head.revision,
        });
    let objects = (!args.keys_only).then_some(args.objects);
    let mut comparison = Comparison {
        report: Report::begin(args.output.format, objects, &origins)?,
        has_kine: source_a.known_kind().await? == Some(ServerKind::Kine)
            || source_b.known_kind().await? == Some(ServerKind::Kine),
        ignores_leases: args.ignore_leases,
        ignores_lease_ids: args.ignore_lease_ids,
        namespace,
        decryption,
        is_empty: true,
        is_different,
    };

    // Both sides are sorted by key. Take the smaller key, or both if they are equal.
    let mut old_side = Side::new(records_a);
    let mut new_side = Side::new(records_b);
    while let Some(order) = next_order(&mut old_side, &mut new_side).await? {
        let old = if order.is_le() { old_side.pop()? } else { None };
        let new = if order.is_ge() { new_side.pop()? } else { None };
        bar.inc(u64::from(new.is_some()));
        comparison.add(old, new)?;
    }
    bar.finish_and_clear();
    comparison.finish(&args.prefix)
}

/// Compares the two versions of each key, and reports the result.
struct Comparison<'a> {
    report: Report,
    has_kine: bool,
    ignores_leases: bool,
    ignores_lease_ids: bool,
    namespace: NamespaceFilter<'a>,
    decryption: Decryption,
    /// Whether no key has been selected so far.
    is_empty: bool,
    /// The caller needs this even if an error ends the comparison.
    is_different: &'a mut bool,
}

impl Comparison<'_> {
    fn add(&mut self, mut old: Option<KeyValue>, mut new: Option<KeyValue>) -> Result<()> {
        let Some(KeyValue { key, .. }) = old.as_ref().or(new.as_ref()) else {
            return Ok(());
        };
        let is_on_one_side = old.is_none() || new.is_none();
        // kine keeps keys for its own use, which a correct copy may have or lack.
        let is_internal = self.has_kine && is_on_one_side && kine::is_internal(key);
        if is_internal || !self.namespace.selects(key) {
            return Ok(());
        }
        self.is_empty = false;

        for kv in old.iter_mut().chain(&mut new) {
            self.decryption.apply(kv);
        }
        if let (Some(old), Some(new)) = (&old, &new)
            && old.value == new.value
            && self.is_same_lease(old.lease, new.lease)
        {
            self.report.add_unchanged();
            return Ok(());
        }
        *self.is_different = true;
        self.report.add(old.as_ref(), new.as_ref())
    }

    /// kine replaces the ID of a lease with its TTL, so only the presence of one can be compared.
    fn is_same_lease(&self, old: i64, new: i64) -> bool {
        if self.ignores_leases {
            true
        } else if self.has_kine || self.ignores_lease_ids {
            (old == 0) == (new == 0)
        } else {
            old == new
        }
    }

    fn finish(self, prefix: &OsStr) -> Result<()> {
        self.report.finish()?;
        self.decryption.finish();
        self.namespace.check()?;
        if self.is_empty && !prefix.is_empty() {
            bail!(UsageError::new(
                "neither side has a key to compare: check the sources and --prefix"
            ));
        }
        Ok(())
    }
}

/// Compares the next keys of both sides, unless both have ended. A side that has ended sorts last.
async fn next_order(a: &mut Side, b: &mut Side) -> Result<Option<Ordering>> {
    Ok(match (a.peek().await?, b.peek().await?) {
        (Some(old), Some(new)) => Some(old.key.cmp(&new.key)),
        (Some(_), None) => Some(Ordering::Less),
        (None, Some(_)) => Some(Ordering::Greater),
        (None, None) => None,
    })
}

/// The remaining keys of one side.
struct Side {
    records: Records,
    batch: VecDeque<KeyValue>,
    /// The last key that was taken, which the next one must not precede.
    previous: Bytes,
}

impl Side {
    fn new(records: Records) -> Self {
        Self {
            records,
            batch: VecDeque::new(),
            previous: Bytes::new(),
        }
    }

    /// Takes the key that [`peek`](Self::peek) has returned. Fails if it is out of order, as it can
    /// be in a kine whose database sorts text by language.
    fn pop(&mut self) -> Result<Option<KeyValue>> {
        let Some(kv) = self.batch.pop_front() else {
            return Ok(None);
        };

        let is_out_of_order = kv.key < self.previous;
        self.previous = kv.key.clone();
        if is_out_of_order {
            bail!(
                "the server lists the key {} out of byte order: compare a dump of it instead",
                quoted(&kv.key)
            );
        }
        Ok(Some(kv))
    }

    async fn peek(&mut self) -> Result<Option<&KeyValue>> {
        if self.batch.is_empty() {
            self.batch = self.records.next().await?.unwrap_or_default().into();
        }
        Ok(self.batch.front())
    }
}
