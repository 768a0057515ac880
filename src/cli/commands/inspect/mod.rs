//! `kvtool inspect-keyspace`: reports the size and growth of key prefixes.

mod kubernetes;
pub(super) mod prefixes;
mod raw;

use super::all_tenants;
use super::keyspace_page::KeyspacePage;
use super::scope::ScopeArgs;
use crate::cli::commands::waiting::waiting;
use crate::client::scan::KeyRange;
use crate::client::watch::{RangeWatch, Step};
use crate::client::{Client, ServerKind, kine};
use crate::copy::upstream::scope::Scope;
use crate::error::UsageError;
use crate::kubernetes::key::DEFAULT_PREFIX;
use crate::output::encoding::{Name, printable_key};
use crate::output::{OutputArgs, bytes, or_dash, progress, table};
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Head, Location, OperandArgs, Query, Source, Values};
use anyhow::{Result, bail};
use clap::{Args, ValueEnum};
use prefixes::{Group, Groups, Largest, Naming, Rank};
use serde::Serialize;
use std::path::PathBuf;
use std::time::Duration;

/// Show key counts and sizes by prefix, and the largest keys
///
/// Reads every key under --prefix once, at a single revision. A snapshot's hash is not verified:
/// use `kvtool check` for that.
///
/// At the master of a sharded service, the command reads the keys that its clients use. Each group
/// is read at one revision of its own, so the revision of the report is 0. With an operator's
/// certificate, there is one report for each tenant.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool inspect-keyspace
  kvtool inspect-keyspace --prefix /registry/ --depth 1 --top 20
  kvtool inspect-keyspace --versions --sort versions
  kvtool inspect-keyspace --growth 1m --sort writes -o json
  kvtool inspect-keyspace backup.db.gz --kubernetes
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
  retained revision), total, groups, other_groups (the number beyond --groups),
  other, largest
  groups: prefix (or prefix_base64), keys, key_bytes, value_bytes, writes (null on kine), leased_keys,
    versions, history_bytes, growth (puts, deletes, written_bytes, and the net change in keys and bytes)
  largest: key (or key_base64), bytes
  With --kubernetes:
    endpoint, revision, history_from, total, resources, namespaces, groups, largest, most_rewritten
    rows: resource, namespace (empty if cluster-scoped), objects, bytes, writes, versions,
      history_bytes (the last three and history_from are null on kine)
    most_rewritten: key (or key_base64), writes
  For all tenants: tenants (each with name, error and the fields above)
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
    #[arg(long, value_name = "DURATION", value_parser = crate::units::duration::parse_positive, conflicts_with_all = ["rev", "snapshot", "data_dir", "store"])]
    growth: Option<Duration>,
    /// Also write a page with a zoomable treemap to this HTML file
    ///
    /// The page is self-contained. It shows the names and sizes of keys, but no values.
    #[arg(long, value_name = "FILE", conflicts_with = "raw")]
    html: Option<PathBuf>,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    raw: raw::RawArgs,
    #[command(flatten)]
    source: OperandArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Sort {
    /// Most bytes first, including those of the history if it is read
    Total,
    /// Most live bytes first
    Bytes,
    /// Most keys first
    Keys,
    /// Most writes first (observed with --growth, otherwise those of live keys)
    Writes,
    /// Most retained versions first (implies --versions)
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

/// The report of one keyspace, in the form that the flags select.
#[derive(Serialize)]
#[serde(untagged)]
enum Inspected {
    Prefixes(Box<Report>),
    Kubernetes(Box<kubernetes::Report>),
}

impl Inspected {
    fn draw(&self) -> String {
        match self {
            Self::Prefixes(report) => draw(report),
            Self::Kubernetes(report) => kubernetes::draw(report),
        }
    }

    fn lacks_objects(&self) -> bool {
        matches!(self, Self::Kubernetes(report) if !report.has_objects)
    }
}

pub(crate) async fn run(mut args: InspectArgs) -> Result<()> {
    if args.raw.raw {
        return raw::run(&args.raw, &args.source.flags, &args.output).await;
    }
    args.versions |= args.sort == Sort::Versions;

    let (location, revision) = args.source.state(args.rev)?;
    args.rev = revision;
    if args.growth.is_some() && !matches!(location, Location::Server(_)) {
        bail!(UsageError::new("--growth needs a running server"));
    }
    let scope = match &location {
        Location::Server(client) => args.scope.resolve(client).await?,
        _ => args.scope.requested().unwrap_or(Scope::Keyspace),
    };
    let needs_revisions =
        args.rev.is_some() || args.versions || args.growth.is_some() || args.kubernetes;
    let source = match scope {
        Scope::Keyspace | Scope::Group(_) => Source::open(&location, HashCheck::Skip).await?,
        Scope::Service if needs_revisions => bail!(UsageError::new(
            "each group of a sharded service has its own revisions, which --rev, --versions, \
             --growth and --kubernetes need: give one group in --endpoints, or add --own-keyspace \
             for the master"
        )),
        Scope::Service => Source::open_groups(&location).await?,
        Scope::Tenants => return Box::pin(run_on_tenants(&args, &location)).await,
    };

    let report = inspect(&args, &source).await?;
    if report.lacks_objects() {
        bail!(args.no_objects());
    }
    args.output.print(&report, Inspected::draw)
}

async fn run_on_tenants(args: &InspectArgs, location: &Location) -> Result<()> {
    let Location::Server(client) = location else {
        bail!(UsageError::new("--all-tenants needs a running server"));
    };
    if args.rev.is_some() || args.html.is_some() {
        bail!(UsageError::new(
            "the server has tenants, and --rev and --html apply to one keyspace: choose one with \
             --tenant or --own-keyspace"
        ));
    }

    // Some instances may be empty, as that of the operators often is.
    let mut lacks_objects = true;
    let manifest = all_tenants::list(client).await?;
    all_tenants::each(
        &manifest,
        &args.output,
        Inspected::draw,
        async |name: &str| {
            let location = Location::Server(Box::new(client.for_tenant(name)));
            let report = inspect(args, &Source::open(&location, HashCheck::Skip).await?).await?;
            lacks_objects &= report.lacks_objects();
            Ok((report, Ok(())))
        },
    )
    .await?;

    if lacks_objects {
        bail!(args.no_objects());
    }
    Ok(())
}

async fn inspect(args: &InspectArgs, source: &Source) -> Result<Inspected> {
    // kine has neither a history that can be read, nor the number of a key's writes.
    let is_kine = source.known_kind().await? == Some(ServerKind::Kine);
    if is_kine && args.sort == Sort::Versions {
        bail!(kine::no_history());
    }
    if is_kine && args.sort == Sort::Writes && args.growth.is_none() {
        bail!(kine::refusal(
            "the server is kine, which does not count writes: add --growth to observe them"
        ));
    }

    let page = match &args.html {
        Some(path) => Some(KeyspacePage::new(path, args.separator, !is_kine)?),
        None => None,
    };
    let snapshot = if args.kubernetes || args.versions {
        source.for_history().await?
    } else {
        None
    };
    let mut reader = Reader {
        args,
        source: snapshot.as_ref().unwrap_or(source),
        is_kine,
        page,
    };
    if args.kubernetes {
        let report = kubernetes::read(reader).await?;
        return Ok(Inspected::Kubernetes(Box::new(report)));
    }

    let naming = Naming {
        prefix_len: args.prefix.len(),
        depth: args.depth.into(),
        separator: args.separator,
    };
    let rank = Rank {
        sort: args.sort,
        has_history: args.versions,
        has_growth: args.growth.is_some(),
    };
    let mut groups = Groups::new(naming, args.groups as usize, rank);
    let mut largest = Largest::new(args.top.into());
    let head = reader.keys(|kv| {
        groups.add_key(kv);
        largest.add(kv);
    });
    let head = head.await?;

    let history_from = if args.versions {
        let history = reader.history(head.revision, |kv| groups.add_version(kv));
        Some(history.await?)
    } else {
        None
    };
    reader.write_page(head.revision)?;

    if let (Some(length), Source::Server(server)) = (args.growth, source) {
        watch(&server.connect().await?, args.range(), length, &mut groups).await?;
    }

    let shown = |sums| args.with_known_fields(sums, is_kine);
    let total = shown(groups.total());
    let (list, other_groups, other) = groups.finish()?;
    let rows = list.into_iter().map(|(prefix, sums)| Row {
        prefix: Name::new("prefix", prefix),
        sums: shown(sums),
    });
    let report = Report {
        endpoint: source.name(),
        revision: head.revision,
        seconds_watched: args.growth.map(|length| length.as_secs_f64()),
        history_from,
        total,
        groups: rows.collect(),
        other_groups,
        other: shown(other),
        largest: Large::list(largest),
    };
    Ok(Inspected::Prefixes(Box::new(report)))
}

impl InspectArgs {
    fn range(&self) -> KeyRange {
        KeyRange::prefix(self.prefix.as_bytes())
    }

    fn no_objects(&self) -> UsageError {
        UsageError::new(format!(
            "no key under {} is that of a Kubernetes object: check the source, --prefix and \
             --etcd-prefix",
            self.etcd_prefix
        ))
    }

    /// Sets the fields that were read even if they are zero, so that scripts can rely on them.
    fn with_known_fields(&self, mut sums: Group, is_kine: bool) -> Group {
        sums.writes = (!is_kine).then(|| sums.writes.unwrap_or_default());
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
    is_kine: bool,
    page: Option<KeyspacePage>,
}

impl Reader<'_> {
    /// Calls `visit` with every live key in order. Only the length of its value is meaningful.
    async fn keys(&mut self, mut visit: impl FnMut(&KeyValue)) -> Result<Head> {
        let Self {
            args, source, page, ..
        } = self;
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
    let result = waiting(what, client, tokio::time::timeout(length, changes)).await;
    // The timeout is the normal outcome. Only an error ends the watch earlier.
    result.unwrap_or(Ok(()))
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
        or_dash(sums.writes.map(|writes| writes.to_string())),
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
