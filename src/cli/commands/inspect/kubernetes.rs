//! `kvtool inspect-keyspace --kubernetes`: reports the size of each resource and namespace.

use super::prefixes::{COUNTED_MAX, Largest, size, too_many_groups};
use super::{InspectArgs, Large, Reader, Sort};
use crate::kubernetes::key;
use crate::output::encoding::{Name, printable_key};
use crate::output::{bytes, or_dash, table};
use anyhow::{Result, ensure};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The resource of keys that are not objects.
const OTHER: &str = "(other)";

#[derive(Debug, Clone, Copy, Default)]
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

    fn shown(self, is_kine: bool) -> Shown {
        let if_known = |sum: u64| (!is_kine).then_some(sum);
        Shown {
            objects: self.objects,
            bytes: self.bytes,
            writes: if_known(self.writes),
            versions: if_known(self.versions),
            history_bytes: if_known(self.history_bytes),
        }
    }
}

/// The [`Sums`] in a report, without those that kine cannot tell.
#[derive(Debug, Clone, Copy, Serialize)]
struct Shown {
    objects: u64,
    bytes: u64,
    writes: Option<u64>,
    versions: Option<u64>,
    history_bytes: Option<u64>,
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
    sums: Shown,
}

#[derive(Debug, Serialize)]
struct Rewritten {
    #[serde(flatten)]
    key: Name,
    writes: u64,
}

#[derive(Debug, Serialize)]
pub(super) struct Report {
    #[serde(skip)]
    pub(super) has_objects: bool,
    endpoint: String,
    revision: i64,
    history_from: Option<i64>,
    total: Shown,
    resources: Vec<Row>,
    namespaces: Vec<Row>,
    groups: Vec<Row>,
    largest: Vec<Large>,
    most_rewritten: Vec<Rewritten>,
}

pub(super) async fn read(mut reader: Reader<'_>) -> Result<Report> {
    let Reader {
        args,
        source,
        is_kine,
        ..
    } = reader;
    let mut pairs: BTreeMap<Pair, Sums> = BTreeMap::new();
    let mut add = |key: &[u8], sums: Sums| {
        let pair = key::resource(key, &args.etcd_prefix)
            .map(|(resource, namespace)| (resource, namespace.unwrap_or_default().to_owned()))
            .unwrap_or_else(|| (OTHER.to_owned(), String::new()));
        // One pair beyond the limit shows that the report must fail.
        if pairs.len() <= COUNTED_MAX {
            pairs.entry(pair).or_default().add(sums);
        }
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
        if !is_kine {
            rewritten.rank(&kv.key, sums.writes);
        }
    });
    let head = head.await?;

    let version = |history_bytes| Sums {
        history_bytes,
        versions: 1,
        ..Sums::default()
    };
    let mut history_from = None;
    if !is_kine {
        let history = reader.history(head.revision, |kv| add(&kv.key, version(size(kv))));
        history_from = Some(history.await?);
    }
    ensure!(pairs.len() <= COUNTED_MAX, too_many_groups());
    reader.write_page(head.revision)?;

    // So far, `history_bytes` has summed all retained versions. Those include the live ones, which
    // are not history.
    for sums in pairs.values_mut() {
        sums.history_bytes = sums.history_bytes.saturating_sub(sums.bytes);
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
    Ok(Report {
        has_objects: pairs.keys().any(|(resource, _)| resource != OTHER),
        endpoint: source.name(),
        revision: head.revision,
        history_from,
        total: total.shown(is_kine),
        resources: rows(&pairs, GroupBy::Resource, args, is_kine),
        namespaces: rows(&pairs, GroupBy::Namespace, args, is_kine),
        groups: rows(&pairs, GroupBy::Both, args, is_kine),
        largest: Large::list(largest),
        most_rewritten: rewritten.collect(),
    })
}

#[derive(Clone, Copy)]
enum GroupBy {
    Resource,
    Namespace,
    Both,
}

/// Sums the pairs of each group, and returns the first rows in the requested order.
fn rows(
    pairs: &BTreeMap<Pair, Sums>,
    group_by: GroupBy,
    args: &InspectArgs,
    is_kine: bool,
) -> Vec<Row> {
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
        sums: sums.shown(is_kine),
    });
    rows.collect()
}

pub(super) fn draw(report: &Report) -> String {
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
                or_dash(row.sums.writes.map(|writes| writes.to_string())),
                or_dash(row.sums.versions.map(|versions| versions.to_string())),
                or_dash(row.sums.history_bytes.map(bytes)),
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
    tables.push(largest);
    if total.writes.is_some() {
        tables.push(rewritten);
    }

    let mut text = String::new();
    for drawn in tables {
        text += &format!("{}\n\n", drawn.draw().trim_end());
    }
    let size = bytes(total.bytes);
    text += &format!(
        "{} keys with {size} at revision {}",
        total.objects, report.revision
    );
    if let (Some(versions), Some(from), Some(history)) =
        (total.versions, report.history_from, total.history_bytes)
    {
        let history = bytes(history);
        text +=
            &format!(", and {versions} versions from revision {from} with {history} of history");
    }
    text
}
