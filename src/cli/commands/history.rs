//! `kvtool history`: shows what each version of one key has changed.

use super::decryption::DecryptionArgs;
use super::diff::details::Details;
use super::last_version::{self, Search, Version};
use super::object_name::{NameArgs, either};
use super::refusal;
use super::scope::open_one;
use crate::client::{Client, ServerKind, is_compacted};
use crate::output::encoding::{Name, printable_key};
use crate::output::objects::ObjectArgs;
use crate::output::{OutputArgs, progress};
use crate::pb::etcdserverpb::RangeRequest;
use crate::pb::mvccpb::KeyValue;
use crate::source::{HashCheck, Query, Source, SourceArgs};
use anyhow::{Result, bail};
use bytes::Bytes;
use clap::Args;
use serde::Serialize;
use std::collections::VecDeque;

/// Show what each version of a key or a Kubernetes object changed
///
/// Lists the versions that compaction has left, oldest first. Kubernetes objects and JSON values are
/// compared field by field, and long texts line by line. `kvtool revert` puts a version back.
///
/// On kine and on an etcd of more than 4 MiB, the search for a deletion ends some way before the key
/// was created again. The output then names the --rev with which to search on. The exit code is 4 if
/// there is no version.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kvtool history /app/config
  kvtool history deployment/web -n shop
  kvtool history configmap/settings -n shop --source backup.db.gz -o json

JSON and YAML fields:
  key (or key_base64), more (whether --limit has left older versions out), versions,
  unsearched (the --rev with which to search on, if the search has ended early)
  versions: revision, change (created, changed, deleted, or oldest if the change that wrote it is
    compacted), and a, b, fields and lines as in `kvtool diff`")]
pub(crate) struct HistoryArgs {
    #[command(flatten)]
    name: NameArgs,
    /// Revision at which the list ends [default: the latest]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    rev: Option<i64>,
    /// Number of versions to show, counted from the newest
    #[arg(long, value_name = "VERSIONS", default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1000))]
    limit: u16,
    /// Read the server's own keyspace, and not its sharded service or its tenants
    #[arg(long)]
    own_keyspace: bool,
    #[command(flatten)]
    objects: ObjectArgs,
    #[command(flatten)]
    decryption: DecryptionArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    source: SourceArgs,
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    key: Name,
    more: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    unsearched: Option<i64>,
    versions: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    /// A revision at which this version can be read.
    revision: i64,
    change: &'static str,
    #[serde(flatten)]
    details: Details,
}

/// The newest versions of a key, oldest first. A deletion has the version 0.
#[derive(Default)]
struct Versions {
    all: VecDeque<KeyValue>,
    /// If the change that wrote the first version is compacted, a revision that still has that
    /// version. Otherwise this is older than all versions.
    compacted: i64,
    /// The newest revision that was not searched for an earlier life of the key, if there is one.
    unsearched: Option<i64>,
}

pub(crate) async fn run(args: HistoryArgs) -> Result<()> {
    args.source.warn_if_file(args.name.object.as_ref());
    let (location, revision) = args.source.state(args.rev)?;
    let mut decryption = args.decryption.open()?;
    let source = open_one(&location, args.own_keyspace, HashCheck::Verify).await?;
    let keys = args.name.keys(&source, &decryption).await?;

    // One more version is needed to tell what the first that is shown has changed.
    let limit = usize::from(args.limit);
    let Some((key, versions)) = read_first(&source, &keys, revision, limit + 1).await? else {
        bail!(refusal(&format!(
            "the history of {location} has no version of {}: check the key, or KIND/NAME and -n",
            either(&keys)
        )));
    };
    let Versions {
        mut all,
        compacted,
        unsearched,
    } = versions;
    for kv in &mut all {
        decryption.apply(kv);
    }
    decryption.finish();

    let mut report = Report {
        key: Name::new("key", key.to_vec()),
        more: all.len() > limit,
        unsearched,
        versions: Vec::new(),
    };
    let mut previous = None;
    for (position, kv) in all.iter().enumerate() {
        let current = Some(kv).filter(|kv| kv.version > 0);
        let change = match (previous, current) {
            (_, None) => "deleted",
            (Some(_), Some(_)) => "changed",
            (None, Some(_)) if kv.mod_revision <= compacted => "oldest",
            (None, Some(_)) => "created",
        };
        if position > 0 || !report.more {
            report.versions.push(Row {
                revision: kv.mod_revision.max(compacted),
                change,
                details: Details::new(previous, current, Some(args.objects)),
            });
        }
        previous = current;
    }
    args.output.print(&report, draw)
}

/// Returns the first of the keys that has versions, with up to `count` of them.
async fn read_first(
    source: &Source,
    mut keys: &[Bytes],
    revision: Option<i64>,
    count: usize,
) -> Result<Option<(Bytes, Versions)>> {
    // The search for a deleted key can take long, so one that exists goes first.
    if let [first, second] = keys
        && source.get(first, None).await?.0.is_none()
        && source.get(second, None).await?.0.is_some()
    {
        keys = &keys[1..];
    }

    for key in keys {
        let versions = read(source, key, revision, count).await?;
        if !versions.all.is_empty() {
            return Ok(Some((key.clone(), versions)));
        }
    }
    Ok(None)
}

/// Returns up to `count` versions.
async fn read(
    source: &Source,
    key: &Bytes,
    revision: Option<i64>,
    count: usize,
) -> Result<Versions> {
    if let Source::Server(server) = source {
        // A large etcd would have to send its whole database for its history, and kine has none.
        let is_kine = source.known_kind().await? == Some(ServerKind::Kine);
        if is_kine || source.is_history_costly().await? {
            return match last_version::find(source, key, revision, |_| true).await? {
                Some(last) => follow_back(source, server.connect().await?, last, count).await,
                None => Ok(Versions::default()),
            };
        }

        // A key with enough versions since its creation needs no other part of the history.
        let (found, at) = source.get(key, revision).await?;
        if let Some(kv) = found.filter(|kv| kv.version >= count as i64) {
            let last = Version::new(kv, at, at);
            return follow_back(source, server.connect().await?, last, count).await;
        }
    }

    let _spinner = progress::status().with_message("reading the history");
    let mut records = source.history(Query::of_key(key, revision)).await?;
    let mut all = VecDeque::new();
    while let Some(batch) = records.next().await? {
        all.extend(batch);
        all.drain(..all.len().saturating_sub(count));
    }
    let compacted = records.head.compacted;
    Ok(Versions {
        all,
        compacted,
        unsearched: None,
    })
}

/// Reads the key just before each of its changes, back to the last compaction.
///
/// Only a search of every revision finds an earlier life of the key. Most keys have none, so that
/// search is short.
async fn follow_back(
    source: &Source,
    mut client: Client,
    last: Version,
    count: usize,
) -> Result<Versions> {
    let mut versions = Versions::default();
    let mut found = last;
    loop {
        let Version {
            mut kv,
            revision,
            precedes_deletion,
        } = found;
        if precedes_deletion {
            versions.all.push_front(KeyValue {
                mod_revision: revision + 1,
                ..KeyValue::default()
            });
        }

        let key = kv.key.clone();
        let before = kv.mod_revision - 1;
        // kine reports no versions.
        kv.version = kv.version.max(1);
        versions.all.push_front(kv);
        if versions.all.len() >= count {
            break;
        }

        // Revision 0 would be the latest, but no key is written before revision 2.
        let request = client.request(RangeRequest {
            key: key.clone(),
            revision: before,
            ..RangeRequest::default()
        });
        let previous = match client.kv.range(request).await {
            Err(status) if is_compacted(&status) => {
                versions.compacted = revision;
                break;
            }
            response => response?.into_inner().kvs.pop(),
        };

        // An old kine takes the key as an SQL pattern, and may return another key.
        found = match previous.filter(|kv| kv.key == key) {
            Some(kv) => Version::new(kv, before, before),
            None => match last_version::find_nearby(source, client.clone(), &key, before).await? {
                Search::Found(version) => version,
                Search::Absent => break,
                Search::Unfinished { next_revision } => {
                    versions.unsearched = Some(next_revision);
                    break;
                }
            },
        };
    }

    let surplus = versions.all.len().saturating_sub(count);
    versions.all.drain(..surplus);
    Ok(versions)
}

fn draw(report: &Report) -> String {
    let mut text = format!("{}\n", printable_key(report.key.bytes()));
    if report.more {
        text += "(for older versions, use --limit or --rev)\n";
    } else if let Some(revision) = report.unsearched {
        text += &format!("(older revisions were not searched: use --rev {revision})\n");
    }

    for Row {
        revision,
        change,
        details,
    } in &report.versions
    {
        let value = details.new_value().unwrap_or_default();
        let changes = details.draw();
        text += &match *change {
            "created" => format!("revision {revision}: created as {value}\n"),
            "oldest" => format!("revision {revision}: {value}, after compacted changes\n"),
            "changed" if changes.is_empty() => format!("revision {revision}: written again\n"),
            _ => format!("revision {revision}: {change}\n{changes}"),
        };
    }
    text
}
