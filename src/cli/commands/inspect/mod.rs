//! `kvtool inspect-keyspace`: reports the size and growth of key prefixes.

mod kubernetes;
pub(super) mod prefixes;
mod raw;

use super::keyspace_page::KeyspacePage;
use crate::client::scan::KeyRange;
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, ServerKind};
use crate::kubernetes::key::DEFAULT_PREFIX;
use crate::output::encoding::{Name, printable_key};
use crate::output::{OutputArgs, bytes, progress, table};
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Head, Query, Source, SourceArgs, Values};
use anyhow::{Result, bail};
use clap::{Args, ValueEnum};
use prefixes::{Group, Groups, Largest, Naming};
use serde::Serialize;
use std::cmp::Reverse;
use std::path::PathBuf;
use std::time::Duration;

/// Show key counts and sizes by prefix, and the largest keys
///
/// Reads every key under --prefix once, at a single revision. A snapshot's hash is not verified:
/// use `kvtool check` for that.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool inspect-keyspace
  kvtool inspect-keyspace --prefix /registry/ --depth 1 --top 20
  kvtool inspect-keyspace --versions --sort versions
  kvtool inspect-keyspace --growth 1m --sort writes -o json
  kvtool inspect-keyspace --snapshot backup.db.gz --kubernetes
  kvtool inspect-keyspace --html keyspace.html
  kvtool inspect-keyspace --raw --store fdb --fdb-cluster-file fdb.cluster
  kvtool inspect-keyspace --raw --data-dir /var/lib/kvtool --instance default

Keys are grouped by the first --depth path segments after --prefix. One scan of the range gives KEYS,
BYTES (keys and values), WRITES (writes to live keys) and LEASED (keys with a lease). --versions also
reads all uncompacted history, and adds VERSIONS and HISTORY (the size of old versions and deletions).
The history of a running etcd is read from a snapshot in TMPDIR. --growth watches the range and adds
write rates per second.

--kubernetes groups by resource, by namespace and by both, and always reads the history.

--raw shows the size of each subspace of an instance in kvtool's store, including history, index and
blobs, before compression and replication.

JSON and YAML fields:
  endpoint (or the offline source), revision,
  seconds_watched (with --growth), history_from (with --versions: the oldest
  retained revision), total, groups, other_groups (the number beyond --groups; groups without live
  keys may be omitted), other, largest
  groups: prefix (or prefix_base64), keys, key_bytes, value_bytes, writes, leased_keys,
    versions, history_bytes, growth (puts, deletes, written_bytes, and the net change in keys and bytes)
  largest: key (or key_base64), bytes
  With --kubernetes:
    endpoint, revision, history_from, total, resources, namespaces, groups, largest, most_rewritten
    rows: resource, namespace (empty if cluster-scoped), objects, bytes, writes, versions,
      history_bytes
    most_rewritten: key (or key_base64), writes
  With --raw:
    instances (instance, total_bytes, subspaces)
    subspaces: name, letter, bytes, keys (null if bytes is an estimate), estimated")]
pub struct InspectArgs {
    /// Inspect only keys with this prefix [default: all keys]
    #[arg(
        long,
        value_name = "TEXT",
        default_value = "",
        hide_default_value = true
    )]
    prefix: String,
    /// Revision to read [default: the current revision]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Group by Kubernetes resource and namespace
    #[arg(long, conflicts_with_all = ["depth", "separator", "growth"])]
    kubernetes: bool,
    /// The --etcd-prefix of kube-apiserver
    #[arg(
        long,
        value_name = "TEXT",
        default_value = DEFAULT_PREFIX,
        requires = "kubernetes"
    )]
    etcd_prefix: String,
    /// Number of path segments after the prefix to group by
    #[arg(long, value_name = "SEGMENTS", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    depth: u8,
    /// Path segment separator
    #[arg(long, value_name = "CHARACTER", default_value = "/", value_parser = separator)]
    separator: u8,
    /// Number of largest keys to show
    #[arg(long, value_name = "KEYS", default_value_t = 10)]
    top: u16,
    /// Maximum number of groups; the rest share one row
    #[arg(long, value_name = "GROUPS", default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..))]
    groups: u32,
    /// Sort order of the groups
    #[arg(long, value_enum, default_value_t = Sort::Total)]
    sort: Sort,
    /// Also count and size retained versions and deletions
    #[arg(long)]
    versions: bool,
    /// Watch for this long and report write rates
    #[arg(long, value_name = "DURATION", value_parser = positive_duration, conflicts_with_all = ["rev", "snapshot", "data_dir", "store"])]
    growth: Option<Duration>,
    /// Also write a page with a zoomable treemap to this HTML file
    ///
    /// The page is self-contained. It shows the names and sizes of keys, but no values.
    #[arg(long, value_name = "FILE", conflicts_with = "raw")]
    html: Option<PathBuf>,
    /// Read the whole sharded service whose master is at --endpoints
    ///
    /// The keys are those that its clients use. Each group is read at one revision of its own, so the
    /// revision of the report is 0.
    #[arg(long, conflicts_with_all = ["rev", "versions", "growth", "kubernetes", "raw"])]
    all_groups: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    raw: raw::RawArgs,
    #[command(flatten)]
    source: SourceArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Sort {
    /// Most bytes first, including those of the history if it is read
    Total,
    /// Most live bytes first
    Bytes,
    /// Most keys first
    Keys,
    /// Most writes first (observed with --growth, otherwise those of live keys)
    Writes,
    /// Most retained versions first (see --versions)
    Versions,
    /// Alphabetically by prefix
    Prefix,
}

#[derive(Debug, Serialize)]
struct Report {
    endpoint: String,
    revision: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    seconds_watched: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    history_from: Option<i64>,
    total: Group,
    groups: Vec<Row>,
    other_groups: u64,
    other: Group,
    largest: Vec<Large>,
}

#[derive(Debug, Serialize)]
struct Row {
    #[serde(flatten)]
    prefix: Name,
    #[serde(flatten)]
    sums: Group,
}

#[derive(Debug, Serialize)]
struct Large {
    #[serde(flatten)]
    key: Name,
    bytes: u64,
}

impl Large {
    fn list(largest: Largest) -> Vec<Self> {
        let large = |(bytes, key)| Self {
            key: Name::new("key", key),
            bytes,
        };
        largest.finish().into_iter().map(large).collect()
    }
}

fn separator(text: &str) -> Result<u8, String> {
    match text.as_bytes() {
        [byte] => Ok(*byte),
        _ => Err("the separator must be one ASCII character".to_owned()),
    }
}

fn positive_duration(text: &str) -> Result<Duration, String> {
    match crate::units::duration::parse(text)? {
        Duration::ZERO => Err("the duration must be greater than 0".to_owned()),
        length => Ok(length),
    }
}

pub(crate) async fn run(args: InspectArgs) -> Result<()> {
    if args.raw.raw {
        return raw::run(&args.raw, &args.source, &args.output).await;
    }

    let location = args.source.location()?.at_revision(args.rev);
    let source = if args.all_groups {
        Source::open_groups(&location).await?
    } else {
        Source::open(&location, HashCheck::Skip).await?
    };
    source.warn_of_others().await;

    let page = match &args.html {
        Some(path) => Some(KeyspacePage::new(path, args.separator)?),
        None => None,
    };
    let snapshot = if args.kubernetes || args.versions {
        source.for_history().await?
    } else {
        None
    };
    let mut reader = Reader {
        args: &args,
        source: snapshot.as_ref().unwrap_or(&source),
        page,
    };
    if args.kubernetes {
        return kubernetes::run(reader).await;
    }

    let naming = Naming {
        prefix_len: args.prefix.len(),
        depth: args.depth.into(),
        separator: args.separator,
    };
    let mut groups = Groups::new(naming, args.groups as usize);
    let mut largest = Largest::new(args.top.into());
    let head = reader.keys(|kv| {
        groups.add_key(kv);
        largest.add(kv);
    });
    let head = head.await?;
    source.warn_of_groups().await;

    let history_from = if args.versions {
        let history = reader.history(head.revision, |kv| groups.add_version(kv));
        Some(history.await?)
    } else {
        None
    };
    reader.write_page(head.revision)?;

    if let (Some(length), Source::Server(server)) = (args.growth, &source) {
        watch(&server.connect().await?, args.range(), length, &mut groups).await?;
    }

    let total = args.with_requested_fields(groups.total());
    let (list, other_groups, other) = groups.finish();
    let rows = list.into_iter().map(|(prefix, sums)| Row {
        prefix: Name::new("prefix", prefix),
        sums: args.with_requested_fields(sums),
    });
    let mut report = Report {
        endpoint: source.name(),
        revision: head.revision,
        seconds_watched: args.growth.map(|length| length.as_secs_f64()),
        history_from,
        total,
        groups: rows.collect(),
        other_groups,
        other: args.with_requested_fields(other),
        largest: Large::list(largest),
    };
    sort(&mut report.groups, args.sort);

    args.output.print(&report, draw)
}

impl InspectArgs {
    fn range(&self) -> KeyRange {
        KeyRange::prefix(self.prefix.as_bytes())
    }

    /// Sets the fields that the flags ask for even if they are zero, so that scripts can rely on
    /// them.
    fn with_requested_fields(&self, mut sums: Group) -> Group {
        if self.versions {
            sums.versions.get_or_insert_default();
            sums.history_bytes = Some(sums.total_bytes() - sums.bytes());
        }
        if self.growth.is_some() {
            sums.growth.get_or_insert_default();
        }
        sums
    }
}

/// Reads the source for a report, and for the page of `--html`.
struct Reader<'a> {
    args: &'a InspectArgs,
    source: &'a Source,
    page: Option<KeyspacePage>,
}

impl Reader<'_> {
    /// Calls `visit` with every live key in order. Only the length of its value is meaningful.
    async fn keys(&mut self, mut visit: impl FnMut(&KeyValue)) -> Result<Head> {
        let Self { args, source, page } = self;
        let bar = progress::keys();
        let query = Query {
            wants_count: !bar.is_hidden(),
            ..Query::new(args.range(), args.rev, Values::Sizes)
        };
        let mut records = source.keys(query).await?;
        if let Some(count) = records.head.count {
            bar.set_length(count);
        }

        while let Some(batch) = records.next().await? {
            batch.iter().for_each(&mut visit);
            if let Some(page) = page {
                batch.iter().for_each(|kv| page.add(kv));
            }
            bar.inc(batch.len() as u64);
        }
        bar.finish_and_clear();

        if source.known_kind().await? == Some(ServerKind::Kine) {
            progress::warn("kine does not count writes, so WRITES counts at most two for each key");
        }
        Ok(records.head)
    }

    /// Calls `visit` with every retained version up to `revision`, and returns the oldest retained
    /// revision. As in `keys`, only the length of a value is meaningful.
    async fn history(&mut self, revision: i64, mut visit: impl FnMut(&KeyValue)) -> Result<i64> {
        let query = Query::new(self.args.range(), Some(revision), Values::Sizes);
        let mut records = self.source.history(query).await?;
        while let Some(batch) = records.next().await? {
            batch.iter().for_each(&mut visit);
            if let Some(page) = &mut self.page {
                batch.iter().for_each(|kv| page.add_version(kv));
            }
        }
        Ok(records.head.compacted)
    }

    /// Writes the file of `--html`, if that flag was given.
    fn write_page(self, revision: i64) -> Result<()> {
        match self.page {
            Some(page) => page.write(&self.source.name(), revision),
            None => Ok(()),
        }
    }
}

/// Counts the changes made during `length`.
async fn watch(
    client: &Client,
    range: KeyRange,
    length: Duration,
    groups: &mut Groups,
) -> Result<()> {
    let mut range_watch = RangeWatch::open(client, range, 0, true).await?;
    let changes = async {
        loop {
            match range_watch.next().await? {
                Step::Events(events) => events.iter().for_each(|event| groups.add_change(event)),
                Step::StartsAt(_) => bail!("the changes were compacted before they were read"),
                Step::Reached(_) => {}
            }
        }
    };

    let what = format!("watching for {}", humantime::format_duration(length));
    let result = progress::waiting(what, client, tokio::time::timeout(length, changes)).await;
    // The timeout is the normal outcome. Only an error ends the watch earlier.
    result.unwrap_or(Ok(()))
}

fn sort(rows: &mut [Row], by: Sort) {
    let writes = |sums: &Group| match &sums.growth {
        Some(growth) => growth.puts + growth.deletes,
        None => sums.writes,
    };
    match by {
        // The rows are already sorted by prefix.
        Sort::Prefix => {}
        Sort::Total => rows.sort_by_key(|row| Reverse(row.sums.total_bytes())),
        Sort::Bytes => rows.sort_by_key(|row| Reverse(row.sums.bytes())),
        Sort::Keys => rows.sort_by_key(|row| Reverse(row.sums.keys)),
        Sort::Writes => rows.sort_by_key(|row| Reverse(writes(&row.sums))),
        Sort::Versions => rows.sort_by_key(|row| Reverse(row.sums.versions)),
    }
}

fn draw(report: &Report) -> String {
    let mut columns = vec![
        "PREFIX", "KEYS", "BYTES", "SHARE", "AVERAGE", "WRITES", "LEASED",
    ];
    if report.history_from.is_some() {
        columns.extend(["VERSIONS", "HISTORY"]);
    }
    if report.seconds_watched.is_some() {
        columns.extend(["PUTS/S", "DELETES/S", "KEYS/S", "WRITTEN/S", "GROWTH/S"]);
    }

    let mut group_table = table(&columns, &columns[1..]);
    for row in &report.groups {
        group_table.add_row(cells(name(&row.prefix), &row.sums, report));
    }
    if report.other_groups > 0 {
        let name = format!("({} others)", report.other_groups);
        group_table.add_row(cells(name, &report.other, report));
    }
    group_table.add_row(cells("(all)".to_owned(), &report.total, report));

    let mut text = format!("{}\n", group_table.draw().trim_end());
    if !report.largest.is_empty() {
        let mut largest = table(&["BYTES", "LARGEST KEYS"], &["BYTES"]);
        for key in &report.largest {
            largest.add_row([bytes(key.bytes), name(&key.key)]);
        }
        text += &format!("\n{}\n", largest.draw().trim_end());
    }

    // The groups of a sharded service have no common revision.
    if report.revision > 0 {
        text += &format!("\nread at revision {}", report.revision);
    }
    if let Some(from) = report.history_from {
        text += &format!(", history kept from revision {from}");
    }
    text
}

fn name(name: &Name) -> String {
    match name.bytes() {
        [] => "(top level)".to_owned(),
        bytes => printable_key(bytes),
    }
}

fn cells(name: String, sums: &Group, report: &Report) -> Vec<String> {
    let share = 100.0 * sums.bytes() as f64 / report.total.bytes().max(1) as f64;
    let mut cells = vec![
        name,
        sums.keys.to_string(),
        bytes(sums.bytes()),
        format!("{share:.1}%"),
        bytes(sums.bytes() / sums.keys.max(1)),
        sums.writes.to_string(),
        sums.leased_keys.to_string(),
    ];

    if report.history_from.is_some() {
        cells.push(sums.versions.unwrap_or_default().to_string());
        cells.push(bytes(sums.history_bytes.unwrap_or_default()));
    }

    if let Some(seconds) = report.seconds_watched {
        let growth = sums.growth.clone().unwrap_or_default();
        let rate = |count: f64| format!("{:.1}", count / seconds);
        let per_second = |count: u64| bytes((count as f64 / seconds) as u64);
        cells.extend([
            rate(growth.puts as f64),
            rate(growth.deletes as f64),
            rate(growth.keys as f64),
            per_second(growth.written_bytes),
            format!(
                "{}{}",
                if growth.bytes < 0 { "-" } else { "" },
                per_second(growth.bytes.unsigned_abs())
            ),
        ]);
    }
    cells
}
