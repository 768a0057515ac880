//! `kvtool inspect-keyspace --raw`: reports the size of each subspace of an instance in the store.

use crate::error::Error;
use crate::mvcc::keyspace::{Layout, SUBSPACES, successor};
use crate::output::{OutputArgs, bytes, or_dash, table};
use crate::source::SourceArgs;
use crate::source::store::OpenStore;
use crate::store::{Consistency, Direction, PageLimit, Store, StoreError, fdb};
use anyhow::{Result, bail};
use clap::Args;
use serde::Serialize;

/// The page size for counting keys.
const PAGE: PageLimit = PageLimit {
    items: 10_000,
    bytes: 1 << 20,
};
/// Subspaces with a larger FoundationDB size estimate are counted only with `--count`.
const COUNTED_BYTES_MAX: u64 = 64 << 20;
/// How many times a page is retried after its view expires.
const PAGE_ATTEMPTS: u32 = 5;

/// The flags of `--raw` mode.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Raw mode")]
pub struct RawArgs {
    /// Show the size of each subspace of the store
    ///
    /// The default is the data directory ./kvtool.data, with all of its instances.
    #[arg(long, conflicts_with_all = ["prefix", "versions", "growth", "kubernetes", "rev", "at", "source", "operand", "snapshot", "own_keyspace", "all_groups", "all_tenants"])]
    #[cfg_attr(feature = "backup", arg(conflicts_with = "backup"))]
    pub raw: bool,
    /// Show all instances (the default)
    #[arg(long, requires = "raw", conflicts_with = "instance")]
    all_instances: bool,
    /// Count exactly instead of using FoundationDB's estimates
    ///
    /// This reads all the data.
    #[arg(long, requires = "raw")]
    count: bool,
}

#[derive(Debug, Serialize)]
struct Report {
    instances: Vec<Instance>,
}

#[derive(Debug, Serialize)]
struct Instance {
    instance: String,
    total_bytes: u64,
    subspaces: Vec<Subspace>,
}

/// The size of one subspace.
#[derive(Debug, Serialize)]
struct Subspace {
    name: &'static str,
    letter: char,
    /// The number of keys, or `None` if the size is an estimate.
    keys: Option<u64>,
    bytes: u64,
    estimated: bool,
}

pub async fn run(args: &RawArgs, source: &SourceArgs, output: &OutputArgs) -> Result<()> {
    let opened = OpenStore::open(&source.backend()?).await?;
    let report = inspect(&opened.store, source.instance.as_deref(), args.count).await;
    drop(opened);
    fdb::shut_down();
    output.print(&report?, draw)
}

async fn inspect(store: &Store, only: Option<&str>, count: bool) -> Result<Report> {
    let mut instances = Vec::new();
    let mut prefixes = store.instances().await.map_err(Error::from)?;
    prefixes.retain(|(name, _)| only.is_none_or(|only| only == name));
    if let Some(only) = only
        && prefixes.is_empty()
    {
        bail!("the store has no instance {only}");
    }

    for (instance, prefix) in prefixes {
        let layout = Layout::new(prefix);
        let mut subspaces = Vec::with_capacity(SUBSPACES.len());
        for (letter, name) in SUBSPACES {
            let measured = measure(store, layout.subspace(letter), count).await;
            let (keys, bytes) = measured.map_err(Error::from)?;
            subspaces.push(Subspace {
                name,
                letter: letter.into(),
                keys,
                bytes,
                estimated: keys.is_none(),
            });
        }
        instances.push(Instance {
            instance,
            total_bytes: subspaces.iter().map(|subspace| subspace.bytes).sum(),
            subspaces,
        });
    }
    Ok(Report { instances })
}

/// Returns the key count and size of a range. The count is `None` if the size is an estimate.
async fn measure(
    store: &Store,
    (mut from, end): (bytes::Bytes, bytes::Bytes),
    count: bool,
) -> Result<(Option<u64>, u64), StoreError> {
    if let Store::Fdb(fdb) = store
        && !count
    {
        let estimate = fdb.estimate(&from, &end).await?;
        if estimate > COUNTED_BYTES_MAX {
            return Ok((None, estimate));
        }
    }

    let mut key_count = 0;
    let mut bytes = 0;
    let mut attempts = 0;
    let mut view = store.view(Consistency::Linearizable).await?;
    loop {
        match view.scan(&from, &end, PAGE, Direction::Forward).await {
            Ok(page) => {
                attempts = 0;
                key_count += page.items.len() as u64;
                let sizes = page
                    .items
                    .iter()
                    .map(|(key, value)| key.len() + value.len());
                bytes += sizes.sum::<usize>() as u64;
                match page.items.last() {
                    Some((last, _)) if page.more => from = successor(last),
                    _ => return Ok((Some(key_count), bytes)),
                }
            }
            // Continue in a newer view. Concurrent writes may or may not be counted.
            Err(StoreError::ViewExpired) if attempts < PAGE_ATTEMPTS => {
                attempts += 1;
                view = store.view(Consistency::Linearizable).await?;
            }
            Err(error) => return Err(error),
        }
    }
}

fn draw(report: &Report) -> String {
    let columns = ["INSTANCE", "SUBSPACE", "KEYS", "BYTES", "SHARE", "HOW"];
    let mut drawn = table(&columns, &columns[2..5]);
    for instance in &report.instances {
        let share = |part: u64| {
            format!(
                "{:.1}%",
                100.0 * part as f64 / instance.total_bytes.max(1) as f64
            )
        };
        for subspace in &instance.subspaces {
            let how = if subspace.estimated {
                "estimated"
            } else {
                "counted"
            };
            drawn.add_row([
                instance.instance.clone(),
                format!("{} {}", subspace.letter, subspace.name),
                or_dash(subspace.keys.map(|keys| keys.to_string())),
                bytes(subspace.bytes),
                share(subspace.bytes),
                how.to_owned(),
            ]);
        }

        // The total is unknown if any subspace has only an estimate.
        let total_keys: Option<u64> = instance
            .subspaces
            .iter()
            .map(|subspace| subspace.keys)
            .sum();
        drawn.add_row([
            instance.instance.clone(),
            "(all)".to_owned(),
            or_dash(total_keys.map(|keys| keys.to_string())),
            bytes(instance.total_bytes),
            share(instance.total_bytes),
            String::new(),
        ]);
    }
    drawn.draw()
}
