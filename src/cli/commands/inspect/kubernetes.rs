//! `kvtool inspect-keyspace --kubernetes`: reports the size of each resource and namespace.

use super::prefixes::{Largest, size};
use super::{InspectArgs, Large, Reader, Sort};
use crate::client::ServerKind;
use crate::kubernetes::key;
use crate::output::encoding::{Name, printable_key};
use crate::output::{bytes, progress, table};
use anyhow::Result;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The number of pairs of resource and namespace that are counted separately.
const PAIRS_MAX: usize = 200_000;
/// The resource of keys that are not objects, and of pairs beyond [`PAIRS_MAX`].
const OTHER: &str = "(other)";

#[derive(Debug, Clone, Copy, Default, Serialize)]
struct Sums {
    objects: u64,
    bytes: u64,
    /// The number of writes to the live objects since their creation.
    writes: u64,
    /// The number of retained versions and deletions.
    versions: u64,
    /// The size of the old versions and deletions.
    history_bytes: u64,
}

impl Sums {
    fn add(&mut self, other: Self) {
        self.objects += other.objects;
        self.bytes += other.bytes;
        self.writes += other.writes;
        self.versions += other.versions;
        self.history_bytes += other.history_bytes;
    }
}

/// A resource and a namespace. The namespace of cluster-scoped objects is empty.
type Pair = (String, String);

#[derive(Debug, Serialize)]
struct Row {
    #[serde(skip_serializing_if = "Option::is_none")]
    resource: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
    #[serde(flatten)]
    sums: Sums,
}

#[derive(Debug, Serialize)]
struct Rewritten {
    #[serde(flatten)]
    key: Name,
    writes: u64,
}

#[derive(Debug, Serialize)]
struct Report {
    endpoint: String,
    revision: i64,
    history_from: i64,
    total: Sums,
    resources: Vec<Row>,
    namespaces: Vec<Row>,
    groups: Vec<Row>,
    largest: Vec<Large>,
    most_rewritten: Vec<Rewritten>,
}

pub(super) async fn run(mut reader: Reader<'_>) -> Result<()> {
    let args = reader.args;
    let source = reader.source;
    let mut pairs: BTreeMap<Pair, Sums> = BTreeMap::new();
    let mut add = |key: &[u8], sums: Sums| {
        let pair = key::resource(key, &args.etcd_prefix)
            .map(|(resource, namespace)| (resource, namespace.unwrap_or_default().to_owned()))
            .filter(|pair| pairs.len() < PAIRS_MAX || pairs.contains_key(pair))
            .unwrap_or_else(|| (OTHER.to_owned(), String::new()));
        pairs.entry(pair).or_default().add(sums);
    };

    let mut largest = Largest::new(args.top.into());
    let mut rewritten = Largest::new(args.top.into());
    let head = reader.keys(|kv| {
        let sums = Sums {
            objects: 1,
            bytes: size(kv),
            writes: kv.version.max(0) as u64,
            ..Sums::default()
        };
        add(&kv.key, sums);
        largest.add(kv);
        rewritten.rank(&kv.key, sums.writes);
    });
    let head = head.await?;

    let version = |history_bytes| Sums {
        history_bytes,
        versions: 1,
        ..Sums::default()
    };
    let history_from = if source.known_kind().await? == Some(ServerKind::Kine) {
        // The history of kine cannot be read, so only the live versions are counted.
        for sums in pairs.values_mut() {
            sums.versions = sums.objects;
        }
        head.revision
    } else {
        let history = reader.history(head.revision, |kv| add(&kv.key, version(size(kv))));
        history.await?
    };
    reader.write_page(head.revision)?;

    // So far, `history_bytes` has summed all retained versions. Those include the live ones, which
    // are not history.
    for sums in pairs.values_mut() {
        sums.history_bytes = sums.history_bytes.saturating_sub(sums.bytes);
    }

    if pairs.keys().all(|(resource, _)| resource == OTHER) {
        progress::warn(format_args!(
            "no key under {} is that of a Kubernetes object: check the source, --prefix and \
             --etcd-prefix",
            args.etcd_prefix
        ));
    }

    let mut total = Sums::default();
    for sums in pairs.values() {
        total.add(*sums);
    }
    let rewritten = rewritten
        .finish()
        .into_iter()
        .map(|(writes, key)| Rewritten {
            key: Name::new("key", key),
            writes,
        });
    let report = Report {
        endpoint: source.name(),
        revision: head.revision,
        history_from,
        total,
        resources: rows(&pairs, GroupBy::Resource, args),
        namespaces: rows(&pairs, GroupBy::Namespace, args),
        groups: rows(&pairs, GroupBy::Both, args),
        largest: Large::list(largest),
        most_rewritten: rewritten.collect(),
    };
    args.output.print(&report, draw)
}

#[derive(Clone, Copy)]
enum GroupBy {
    Resource,
    Namespace,
    Both,
}

/// Sums the pairs of each group, and returns the first rows in the requested order.
fn rows(pairs: &BTreeMap<Pair, Sums>, group_by: GroupBy, args: &InspectArgs) -> Vec<Row> {
    let mut groups: BTreeMap<_, Sums> = BTreeMap::new();
    for ((resource, namespace), sums) in pairs {
        let name = match group_by {
            GroupBy::Resource => (Some(resource), None),
            GroupBy::Namespace => (None, Some(namespace)),
            GroupBy::Both => (Some(resource), Some(namespace)),
        };
        groups.entry(name).or_default().add(*sums);
    }

    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(_, sums)| {
        Reverse(match args.sort {
            Sort::Total => sums.bytes + sums.history_bytes,
            Sort::Bytes => sums.bytes,
            Sort::Keys => sums.objects,
            Sort::Writes => sums.writes,
            Sort::Versions => sums.versions,
            Sort::Prefix => 0,
        })
    });

    let first = groups.into_iter().take(args.groups as usize);
    let rows = first.map(|((resource, namespace), sums)| Row {
        resource: resource.cloned(),
        namespace: namespace.cloned(),
        sums,
    });
    rows.collect()
}

fn draw(report: &Report) -> String {
    const NUMBERS: [&str; 6] = ["OBJECTS", "BYTES", "SHARE", "WRITES", "VERSIONS", "HISTORY"];
    let shown = |name: &[u8]| match name {
        [] => "-".to_owned(),
        name => printable_key(name),
    };

    let total = report.total;
    let mut tables = Vec::new();
    for (names, rows) in [
        (&["RESOURCE"][..], &report.resources),
        (&["NAMESPACE"][..], &report.namespaces),
        (&["RESOURCE", "NAMESPACE"][..], &report.groups),
    ] {
        let mut group_table = table(&[names, &NUMBERS[..]].concat(), &NUMBERS);
        for row in rows {
            let names = row.resource.iter().chain(&row.namespace);
            let share = 100.0 * row.sums.bytes as f64 / total.bytes.max(1) as f64;
            group_table.add_row(names.map(|name| shown(name.as_bytes())).chain([
                row.sums.objects.to_string(),
                bytes(row.sums.bytes),
                format!("{share:.1}%"),
                row.sums.writes.to_string(),
                row.sums.versions.to_string(),
                bytes(row.sums.history_bytes),
            ]));
        }
        tables.push(group_table);
    }

    let mut largest = table(&["BYTES", "LARGEST OBJECTS"], &["BYTES"]);
    for object in &report.largest {
        largest.add_row([bytes(object.bytes), shown(object.key.bytes())]);
    }
    let mut rewritten = table(&["WRITES", "MOST REWRITTEN OBJECTS"], &["WRITES"]);
    for object in &report.most_rewritten {
        rewritten.add_row([object.writes.to_string(), shown(object.key.bytes())]);
    }
    tables.extend([largest, rewritten]);

    let mut text = String::new();
    for drawn in tables {
        text += &format!("{}\n\n", drawn.draw().trim_end());
    }
    text + &format!(
        "{} keys with {} at revision {}, and {} versions from revision {} with {} of history",
        total.objects,
        bytes(total.bytes),
        report.revision,
        total.versions,
        report.history_from,
        bytes(total.history_bytes)
    )
}
