//! `kvtool get`: reads a key or a range.
//!
//! A range may be larger than memory, so it is printed while it is read. The first request returns
//! a small page, the total count and the revision. A scan reads the rest at that revision. A sorted
//! range is read in one request.

use super::print::{PrintArgs, Printer, header, without_defaults};
use super::service::{KeyspaceArgs, Service, pair, reject};
use super::{RangeArgs, count, read, scan, scan_request};
use crate::client::scan::{KeyRange, Scan};
use crate::client::{Dialer, ServerKind};
use crate::error::{Error, UsageError};
use crate::mvcc::keyspace::successor;
use crate::output::one_line;
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::etcdserverpb::range_request::{SortOrder, SortTarget};
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Location, Query, Source, SourceArgs, Values};
use anyhow::{Result, bail};
use bytes::Bytes;
use clap::Args;
use serde_json::{Value, json};
use std::io::{self, Write};

/// The keys of the first request.
const PAGE_KEYS: i64 = 100;
/// The largest range that is sorted. A server holds all of its values in memory for that.
const SORTED_KEYS_MAX: i64 = 10_000;

/// Print a key or a range of keys
///
/// A range is read in parts, all at one revision. As in etcdctl, a missing key prints nothing and is
/// no error. Values are printed as they are stored, but a terminal gets no control characters.
///
/// On the master of a sharded service, this reads the keys of that service. They have no revisions,
/// and the later parts of a range may reflect later writes.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool get greeting --print-value-only
  kvtool get greeting --source backup.db.gz
  kvtool get /registry/ --one-level
  kvtool get /registry/events/ --prefix --count-only
  kvtool get /registry/deployments/shop/web --decode kubernetes

JSON fields, omitted if they are zero or empty:
  header, count, more, kvs (key and value in base64, create_revision, mod_revision, version, lease)
  With --decode, one of object, encrypted and envelope replaces value.
  With --one-level, kvs have only key, and count includes the keys of deeper levels.
  A sharded service has no header, only key and value in kvs, and no count if more is set.")]
pub(crate) struct GetArgs {
    #[command(flatten)]
    read: ReadArgs,
    /// List one level of the prefix KEY, as ls does: the keys up to their next slash
    #[arg(long, group = "only", conflicts_with_all = ["range_end", "from_key", "limit", "sort_by", "order"])]
    one_level: bool,
    #[command(flatten)]
    keyspace: KeyspaceArgs,
    #[command(flatten)]
    print: PrintArgs,
    #[command(flatten)]
    source: SourceArgs,
}

/// What to read, here and in a transaction.
#[derive(Debug, Args)]
pub(super) struct ReadArgs {
    #[command(flatten)]
    range: RangeArgs,
    /// Revision to read [default: the current revision]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(0..))]
    rev: Option<i64>,
    /// Maximum number of keys to print
    #[arg(long, value_name = "KEYS", value_parser = clap::value_parser!(i64).range(0..))]
    limit: Option<i64>,
    /// Omit values
    #[arg(long, group = "only")]
    keys_only: bool,
    /// Omit keys
    #[arg(long, group = "only")]
    pub(super) print_value_only: bool,
    /// Print only the number of keys
    #[arg(long, group = "only")]
    pub(super) count_only: bool,
    /// Linearizable, or serializable, which needs no quorum
    #[arg(long, value_name = "LEVEL", default_value = "l", value_parser = ["l", "s"])]
    consistency: String,
    /// Field by which to sort up to 10000 keys
    #[arg(long, value_name = "FIELD", default_value = "KEY", ignore_case = true, value_parser = ["KEY", "CREATE", "MODIFY", "VALUE", "VERSION"])]
    sort_by: String,
    /// Direction of the sort
    #[arg(long, default_value = "ASCEND", ignore_case = true, value_parser = ["ASCEND", "DESCEND"])]
    order: String,
}

impl ReadArgs {
    /// Returns the request that reads everything at once.
    pub(super) fn request(&self) -> Result<RangeRequest, UsageError> {
        let mut request = RangeRequest {
            revision: self.rev.unwrap_or_default(),
            limit: self.limit.unwrap_or_default(),
            keys_only: self.keys_only,
            count_only: self.count_only,
            serializable: self.consistency == "s",
            ..self.range.request()?
        };

        // Only MODIFY has another name in the API.
        let target =
            SortTarget::from_str_name(&self.sort_by.to_uppercase()).unwrap_or(SortTarget::Mod);
        let order = SortOrder::from_str_name(&self.order.to_uppercase()).unwrap_or_default();
        if (target, order) != (SortTarget::Key, SortOrder::Ascend) {
            request.sort_target = target.into();
            request.sort_order = order.into();
        }
        Ok(request)
    }
}

pub(crate) async fn run(mut args: GetArgs) -> Result<()> {
    args.read.range.prefix |= args.one_level;
    args.read.keys_only |= args.one_level;
    args.source.warn_if_file(&args.read.range.start);
    let (location, revision) = args.source.state(args.read.rev.filter(|rev| *rev > 0))?;
    let mut request = args.read.request()?;
    request.revision = revision.unwrap_or_default();
    let limit = if request.limit > 0 {
        request.limit
    } else {
        i64::MAX
    };

    let mut list = List {
        printer: Printer::new(&args.print)?,
        omits_keys: args.read.print_value_only,
        level: args.one_level.then(|| Level {
            prefix_length: args.read.range.start.len(),
            last: None,
        }),
        pushed: 0,
    };

    let is_sorted = request.sort_order() != SortOrder::None;
    let Location::Server(connection) = &location else {
        if is_sorted {
            bail!(UsageError::new(
                "only a server sorts keys: omit --sort-by and --order"
            ));
        }
        return print_from_stored(&location, &request, limit, list).await;
    };

    let dialer = Dialer::new(connection)?;
    let client = dialer.connect().await?;
    if let Some(service) = args.keyspace.service(&dialer, &client).await? {
        reject("revisions", &[("--rev", request.revision != 0)])?;
        reject(
            "order but the ascending one",
            &[
                ("--sort-by", request.sort_target() != SortTarget::Key),
                ("--order", request.sort_order() == SortOrder::Descend),
            ],
        )?;
        return print_from_service(&service, &args.read, limit, list).await;
    }

    if !is_sorted {
        request.limit = limit.min(PAGE_KEYS);
    } else if count(&client, request.clone()).await?.count > SORTED_KEYS_MAX {
        bail!(UsageError::new(format!(
            "the server would hold over {SORTED_KEYS_MAX} keys in memory to sort them: narrow the \
             range, or sort the output of `kvtool dump`"
        )));
    }

    let mut page = read(&client, request.clone()).await?;
    // The server sets `more` if keys follow the first page, but the printed field says whether
    // --limit has left keys out. For 500 keys without a limit, the former is set and the latter
    // not.
    let is_cut_by_limit = page.more && page.count > limit;
    let head = json!({"header": header(page.header), "count": page.count, "more": is_cut_by_limit});
    if request.count_only {
        return list.printer.response(head, &page.count.to_string(), &[]);
    }

    if request.revision == 0 {
        request.revision = page.header.unwrap_or_default().revision;
    }
    let kind = ServerKind::from_cluster_id(page.header.unwrap_or_default().cluster_id);
    let needs_no_quorum = request.serializable && kind != Some(ServerKind::Kine);
    let mut open_scan = None;
    while let Some(last) = page.kvs.last() {
        request.key = successor(&last.key);
        for kv in &page.kvs {
            list.push(kv)?;
        }

        let remaining = limit - list.pushed;
        if !page.more || remaining <= 0 {
            break;
        }
        // From here on, only `page.kvs` is replaced. `page.more` stays set, so the loop ends at the
        // limit, or when the scan has no more keys.
        request.limit = if is_cut_by_limit { remaining } else { 0 };
        let key_scan = match &mut open_scan {
            Some(key_scan) => key_scan,
            none if needs_no_quorum => {
                let request = scan_request(&request);
                none.insert(Scan::serializable(&dialer, client.clone(), request)?)
            }
            none => none.insert(scan(&dialer, &request).await?),
        };
        page.kvs = key_scan.next().await?.unwrap_or_default();
    }
    list.finish(head)
}

/// Serves a request from a source that is no server.
async fn print_from_stored(
    location: &Location,
    request: &RangeRequest,
    limit: i64,
    mut list: List,
) -> Result<()> {
    let range = if request.range_end.is_empty() {
        KeyRange::between(&request.key, &successor(&request.key))
    } else {
        KeyRange::between(&request.key, &request.range_end)
    };
    let source = Source::open(location, HashCheck::Verify).await?;
    let query = Query::new(range, Some(request.revision), Values::Whole);
    let mut records = source.keys(query).await?;

    let mut count: i64 = 0;
    while let Some(batch) = records.next().await? {
        for mut kv in batch {
            count += 1;
            if request.keys_only {
                kv.value.clear();
            }
            if count <= limit && !request.count_only {
                list.push(&kv)?;
            }
        }
    }

    let more = count > limit && !request.count_only;
    let head = json!({"header": {"revision": records.head.revision}, "count": count, "more": more});
    if request.count_only {
        return list.printer.response(head, &count.to_string(), &[]);
    }
    list.finish(head)
}

async fn print_from_service(
    service: &Service,
    args: &ReadArgs,
    limit: i64,
    mut list: List,
) -> Result<()> {
    let is_stale = args.consistency == "s";
    let scanner = args.range.scanner(service, is_stale)?;
    if args.count_only {
        let count = scanner.count().await.map_err(Error::from)?;
        let head = json!({"count": count});
        return list.printer.response(head, &count.to_string(), &[]);
    }

    if let Some(key) = args.range.single_key().filter(|_| !args.keys_only) {
        if let Some(value) = service.get(&key, is_stale).await? {
            list.push(&pair(key, value))?;
        }
        let head = json!({"count": list.pushed});
        return list.finish(head);
    }

    let mut scanner = scanner.keys_only(args.keys_only);
    while list.pushed < limit {
        let pairs = scanner.next((limit - list.pushed) as usize).await;
        let pairs = pairs.map_err(Error::from)?;
        if pairs.is_empty() {
            break;
        }
        for (key, value) in pairs {
            list.push(&pair(key, value))?;
        }
    }

    // Only JSON says whether keys follow. Their number stays unknown.
    let mut head = json!({"count": list.pushed});
    if list.printer.is_json && !scanner.next(1).await.map_err(Error::from)?.is_empty() {
        head = json!({"more": true});
    }
    list.finish(head)
}

/// Prints keys as they arrive.
struct List {
    printer: Printer,
    omits_keys: bool,
    level: Option<Level>,
    pushed: i64,
}

/// Cuts sorted keys off after the first slash behind their prefix.
struct Level {
    prefix_length: usize,
    last: Option<Bytes>,
}

impl Level {
    /// Returns the entry under which a key is listed, unless the previous key had the same.
    fn new_entry(&mut self, key: &Bytes) -> Option<Bytes> {
        let slash = (self.prefix_length..key.len()).find(|index| key[*index] == b'/');
        let entry = key.slice(..slash.map_or(key.len(), |index| index + 1));
        (self.last.replace(entry.clone()).as_ref() != Some(&entry)).then_some(entry)
    }
}

impl List {
    fn push(&mut self, kv: &KeyValue) -> Result<()> {
        match self.level.as_mut().map(|level| level.new_entry(&kv.key)) {
            None => self.print(kv)?,
            Some(Some(entry)) => self.print(&pair(entry, Bytes::new()))?,
            Some(None) => {}
        }
        self.pushed += 1;
        Ok(())
    }

    fn print(&mut self, kv: &KeyValue) -> io::Result<()> {
        if self.printer.is_json {
            let before = if self.pushed == 0 { "{\"kvs\":[" } else { "," };
            let record = one_line(self.printer.json(kv));
            write!(self.printer.out, "{before}{record}")
        } else if self.level.is_some() {
            self.printer.data(&kv.key)
        } else if self.omits_keys {
            self.printer.value(kv)
        } else {
            self.printer.pair(kv)
        }
    }

    /// Ends the output. `head` has the JSON fields other than the keys.
    fn finish(mut self, head: Value) -> Result<()> {
        if self.printer.is_json {
            let mut rest = one_line(without_defaults(head));
            // So far, the output is `{"kvs":[A,B`. The other fields belong to the same object, so
            // `{"count":2}` is printed as `],"count":2}`.
            if self.pushed > 0 {
                rest = rest.replacen('{', "],", 1);
            }
            self.printer.line(rest)?;
        }
        Ok(self.printer.out.flush()?)
    }
}
