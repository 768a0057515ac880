//! Prints a configuration, with or without the sizes of its partitions.

use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{OutputArgs, bytes, or_dash, table};
use crate::shard::{Change, Configuration, Partition, Usage};
use anyhow::Result;
use serde::Serialize;
use std::collections::BTreeMap;

/// The maximum length of a key in a table.
const KEY_CHARS_MAX: usize = 40;

/// The fields of a [`Configuration`], with sizes added to its partitions.
#[derive(Serialize)]
struct Listing<'a> {
    plane: &'a str,
    number: u64,
    groups: &'a BTreeMap<String, Vec<String>>,
    partitions: Vec<Row<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<&'a Change>,
}

#[derive(Serialize)]
struct Row<'a> {
    #[serde(flatten)]
    partition: &'a Partition,
    #[serde(flatten)]
    usage: Option<Usage>,
}

/// Prints `known`. `usages` holds the result of measuring each partition, or is empty.
pub(super) fn print(
    output: &OutputArgs,
    known: &Configuration,
    usages: &[Option<Usage>],
) -> Result<()> {
    let rows = known.partitions.iter().enumerate();
    let rows = rows.map(|(index, partition)| Row {
        partition,
        usage: usages.get(index).copied().flatten(),
    });
    let listing = Listing {
        plane: &known.plane,
        number: known.number,
        groups: &known.groups,
        partitions: rows.collect(),
        change: known.change.as_ref(),
    };
    output.print(&listing, |it| {
        draw(known, &it.partitions, !usages.is_empty())
    })
}

fn draw(known: &Configuration, rows: &[Row<'_>], has_sizes: bool) -> String {
    let text = |text: &str| printable(text.as_bytes(), NAME_CHARS_MAX);
    let columns = ["PARTITION", "FROM", "GROUP", "SINCE", "KEYS", "BYTES"];
    let columns = &columns[..if has_sizes { 6 } else { 4 }];
    let mut partitions = table(columns, &["PARTITION", "SINCE", "KEYS", "BYTES"]);
    for Row { partition, usage } in rows {
        let start = &partition.start;
        let size = |it: Usage| {
            format!(
                "{}{}",
                if it.is_estimate { "~" } else { "" },
                bytes(it.bytes)
            )
        };
        let cells = [
            partition.id.to_string(),
            or_dash((!start.is_empty()).then(|| printable(start, KEY_CHARS_MAX))),
            text(&partition.group),
            partition.since.to_string(),
            or_dash(usage.map(|it| it.keys.to_string())),
            or_dash(usage.map(size)),
        ];
        partitions.add_row(cells.into_iter().take(columns.len()));
    }
    let mut groups = table(&["GROUP", "PARTITIONS", "SERVERS"], &["PARTITIONS"]);
    for (name, urls) in &known.groups {
        groups.add_row([text(name), known.load(name).to_string(), urls.join(",")]);
    }
    let under_way = match &known.change {
        Some(Change { task, .. }) => format!("\nin progress: {task}\n"),
        None => String::new(),
    };
    format!(
        "configuration {}\n\n{}\n\n{}\n{under_way}",
        known.number,
        partitions.draw().trim_end(),
        groups.draw().trim_end()
    )
}
