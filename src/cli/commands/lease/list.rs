//! `kvtool lease list`: shows every lease with its times and its keys.

use crate::cli::commands::reply::Style;
use crate::cli::commands::scope::OneKeyspaceArgs;
use crate::client::scan::KeyRange;
use crate::client::{Client, LEASES_AT_ONCE};
use crate::error::UsageError;
use crate::output::encoding::{Name, printable_key};
use crate::output::{or_dash, progress, table};
use crate::pb::etcdserverpb::LeaseLeasesRequest;
use crate::source::{HashCheck, OperandArgs, Query, Source, Values};
use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

/// The number of prefixes that are listed for a lease, and of those in its row of the table.
const PREFIXES_MAX: usize = 10;
const DRAWN_PREFIXES_MAX: usize = 3;

/// List the leases, with their times and their keys
///
/// The lease that ends first comes first. The prefix of a key is its part up to the last slash, or the
/// whole key if it has none. Without a server, the remaining time is shown only if a snapshot has
/// recorded it.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool lease list
  kvtool lease list --prefix /registry/masterleases/
  kvtool lease list --snapshot backup.db
  kvtool lease list -o simple

JSON and YAML fields:
  leases, each with id (a decimal number), lease (the ID in hexadecimal), ttl_seconds,
  remaining_seconds (null if unknown), keys (their number), prefixes (the 10 with the most keys, each
  with prefix or prefix_base64, and keys), and more_prefixes (the number of the others)")]
pub(super) struct ListArgs {
    /// List only the leases that have a key with this prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<OsString>,
    /// Output format
    #[arg(short, long, value_name = "FORMAT", value_enum, default_value_t = Style::Table)]
    output: Style,
    #[command(flatten)]
    keyspace: OneKeyspaceArgs,
    #[command(flatten)]
    source: OperandArgs,
}

#[derive(Serialize)]
struct Report {
    leases: Vec<Lease>,
}

#[derive(Serialize)]
struct Lease {
    id: i64,
    lease: String,
    ttl_seconds: i64,
    remaining_seconds: Option<i64>,
    keys: u64,
    prefixes: Vec<Prefix>,
    more_prefixes: usize,
}

#[derive(Serialize)]
struct Prefix {
    #[serde(flatten)]
    name: Name,
    keys: u64,
}

/// Counts the keys of one lease by their prefixes.
#[derive(Default)]
struct Tally {
    counts: BTreeMap<Vec<u8>, u64>,
    /// Whether one of the keys begins with `--prefix`.
    has_wanted_key: bool,
}

impl Tally {
    fn add(&mut self, key: &[u8], wanted: Option<&[u8]>) {
        let last_slash = key.iter().rposition(|byte| *byte == b'/');
        let prefix = last_slash.map_or(key, |index| &key[..=index]);
        *self.counts.entry(prefix.to_vec()).or_default() += 1;
        self.has_wanted_key |= wanted.is_some_and(|wanted| key.starts_with(wanted));
    }

    fn is_listed(&self, wanted: Option<&[u8]>) -> bool {
        wanted.is_none() || self.has_wanted_key
    }

    fn into_lease(self, id: i64, ttl_seconds: i64, remaining_seconds: Option<i64>) -> Lease {
        let keys = self.counts.values().sum();
        let mut counts = Vec::from_iter(self.counts);
        counts.sort_by_key(|(_, keys)| Reverse(*keys));
        let more_prefixes = counts.len().saturating_sub(PREFIXES_MAX);

        let mut prefixes = Vec::with_capacity(counts.len() - more_prefixes);
        for (prefix, keys) in counts.into_iter().take(PREFIXES_MAX) {
            let name = Name::new("prefix", prefix);
            prefixes.push(Prefix { name, keys });
        }
        Lease {
            id,
            lease: format!("{id:016x}"),
            ttl_seconds,
            remaining_seconds,
            keys,
            prefixes,
            more_prefixes,
        }
    }
}

pub(super) async fn run(mut args: ListArgs) -> Result<()> {
    let (location, revision) = args.source.state(None)?;
    ensure!(
        revision.is_none() || location.is_archive(),
        UsageError::new("leases have no revisions: only a backup archive has earlier ones")
    );
    let wanted = args.prefix.as_ref().map(|prefix| prefix.as_bytes());
    let output = args.output.output();

    let source = Source::open(&location, HashCheck::Skip).await?;
    let mut leases = match &source {
        Source::Server(server) => {
            let client = server.connect().await?;
            args.keyspace.check(&server.dialer, &client).await?;
            let ids = ids(&client).await?;
            if args.output == Style::Simple && wanted.is_none() {
                return output.print(&ids, |ids| simple(ids));
            }
            look_up(&client, ids, wanted).await?
        }
        _ => read_stored(&source, wanted).await?,
    };
    leases.sort_by_key(|lease| {
        let seconds = lease.remaining_seconds.unwrap_or(lease.ttl_seconds);
        (seconds, lease.id)
    });

    output.print(&Report { leases }, |Report { leases }| match args.output {
        Style::Simple => simple(&Vec::from_iter(leases.iter().map(|lease| lease.id))),
        _ => draw(leases),
    })
}

async fn ids(client: &Client) -> Result<Vec<i64>> {
    let request = client.request(LeaseLeasesRequest {});
    let response = client.lease.clone().lease_leases(request).await;
    let leases = response
        .context("cannot list the leases")?
        .into_inner()
        .leases;
    Ok(leases.iter().map(|lease| lease.id).collect())
}

/// Asks a server about each lease, because etcd's API has no request for the times of several.
async fn look_up(client: &Client, ids: Vec<i64>, wanted: Option<&[u8]>) -> Result<Vec<Lease>> {
    let bar = progress::counted("reading", "leases");
    bar.set_length(ids.len() as u64);

    let lookups = stream::iter(ids).map(|id| client.look_up_lease_within_rate(id, true));
    let mut responses = lookups.buffer_unordered(LEASES_AT_ONCE);
    let mut leases = Vec::new();
    while let Some(found) = responses.try_next().await.context("cannot read a lease")? {
        bar.inc(1);
        let mut tally = Tally::default();
        for key in &found.keys {
            tally.add(key, wanted);
        }

        let has_ended = found.granted_ttl == 0;
        if !has_ended && tally.is_listed(wanted) {
            leases.push(tally.into_lease(found.id, found.granted_ttl, Some(found.ttl.max(0))));
        }
    }
    Ok(leases)
}

/// Reads the leases of a source that is no server, and finds their keys among all keys.
async fn read_stored(source: &Source, wanted: Option<&[u8]>) -> Result<Vec<Lease>> {
    let mut times = Vec::new();
    match source {
        Source::Snapshot(snapshot) => {
            for lease in snapshot.reader.stored_leases()? {
                let remaining = (lease.remaining_ttl > 0).then_some(lease.remaining_ttl);
                times.push((lease.id, lease.ttl, remaining));
            }
        }
        Source::Store { stored, .. } => {
            let leases = stored.reader.leases().await;
            for (id, lease) in leases.map_err(|error| stored.explain(error.into()))? {
                times.push((id, lease.ttl_seconds, None));
            }
        }
        _ => bail!(UsageError::new(
            "a dump has no list of leases: name a server, a snapshot, a data directory or an archive"
        )),
    }

    let query = Query::new(KeyRange::prefix(b""), None, Values::Sizes);
    let mut records = source.keys(query).await?;
    let bar = progress::counted("reading", "keys");
    if let Some(count) = records.head.count {
        bar.set_length(count);
    }

    let mut tallies = HashMap::<i64, Tally>::new();
    while let Some(batch) = records.next().await? {
        bar.inc(batch.len() as u64);
        for kv in batch.iter().filter(|kv| kv.lease != 0) {
            tallies.entry(kv.lease).or_default().add(&kv.key, wanted);
        }
    }

    let mut leases = Vec::new();
    for (id, ttl_seconds, remaining_seconds) in times {
        let tally = tallies.remove(&id).unwrap_or_default();
        if tally.is_listed(wanted) {
            leases.push(tally.into_lease(id, ttl_seconds, remaining_seconds));
        }
    }
    Ok(leases)
}

fn simple(ids: &[i64]) -> String {
    let mut text = format!("found {} leases\n", ids.len());
    text.extend(ids.iter().map(|id| format!("{id:016x}\n")));
    text
}

fn draw(leases: &[Lease]) -> String {
    let columns = ["LEASE", "TTL", "REMAINING", "KEYS", "PREFIXES"];
    let mut table = table(&columns, &columns[1..4]);
    for lease in leases {
        table.add_row([
            lease.lease.clone(),
            format!("{}s", lease.ttl_seconds),
            or_dash(lease.remaining_seconds.map(|seconds| format!("{seconds}s"))),
            lease.keys.to_string(),
            or_dash((lease.keys > 0).then(|| prefixes_cell(lease))),
        ]);
    }
    table.draw()
}

fn prefixes_cell(lease: &Lease) -> String {
    let drawn = lease.prefixes.iter().take(DRAWN_PREFIXES_MAX);
    let names = Vec::from_iter(drawn.map(|prefix| printable_key(prefix.name.bytes())));
    match lease.prefixes.len() + lease.more_prefixes - names.len() {
        0 => names.join(", "),
        others => format!("{} and {others} more", names.join(", ")),
    }
}
