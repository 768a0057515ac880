//! Prints a configuration, with or without the sizes of its partitions.

use crate::output::encoding::{NAME_CHARS_MAX, printable, printable_key};
use crate::output::{OutputArgs, bytes, or_dash, table};
use crate::shard::Unfinished;
use crate::shard::{Change, Configuration, Partition, Plan, Usage};
use anyhow::Result;
use serde::Serialize;
use std::collections::BTreeMap;

/// The maximum length of the error of a group.
const PROBLEM_CHARS_MAX: usize = 2000;

/// The state of the service apart from its configuration. Parts that were not read are empty.
#[derive(Default, Serialize)]
pub(super) struct State {
    /// The result of measuring each partition.
    #[serde(skip)]
    pub(super) usages: Vec<Option<Usage>>,
    /// The errors of the unhealthy groups, by group name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) problems: BTreeMap<String, String>,
    #[serde(rename = "change_stuck", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_change_stuck: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) restores: Vec<Unfinished>,
    /// What `shard balance` has done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) balance: Option<Plan>,
}

/// The fields of a [`Configuration`], with sizes added to its partitions.
#[derive(Serialize)]
struct Listing<'a> {
    plane: &'a str,
    number: u64,
    groups: &'a BTreeMap<String, Vec<String>>,
    partitions: Vec<Row<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<&'a Change>,
    #[serde(flatten)]
    state: &'a State,
}

#[derive(Serialize)]
struct Row<'a> {
    #[serde(flatten)]
    partition: &'a Partition,
    #[serde(flatten)]
    usage: Option<Usage>,
}

/// Prints a configuration and the state of the service.
pub(super) fn print(
    output: &OutputArgs,
    configuration: &Configuration,
    state: &State,
) -> Result<()> {
    let rows = configuration.partitions.iter().enumerate();
    let rows = rows.map(|(index, partition)| Row {
        partition,
        usage: state.usages.get(index).copied().flatten(),
    });
    let listing = Listing {
        plane: &configuration.plane,
        number: configuration.number,
        groups: &configuration.groups,
        partitions: rows.collect(),
        change: configuration.change.as_ref(),
        state,
    };
    output.print(&listing, |listing| {
        draw(configuration, &listing.partitions, state)
    })
}

fn draw(configuration: &Configuration, rows: &[Row<'_>], state: &State) -> String {
    let has_sizes = !state.usages.is_empty();
    let text = |text: &str| printable(text.as_bytes(), NAME_CHARS_MAX);
    let columns = ["PARTITION", "FROM", "GROUP", "SINCE", "KEYS", "BYTES"];
    let columns = &columns[..if has_sizes { 6 } else { 4 }];
    let mut partitions = table(columns, &["PARTITION", "SINCE", "KEYS", "BYTES"]);
    for Row { partition, usage } in rows {
        let start = &partition.start;
        let size = |usage: Usage| {
            let mark = if usage.is_estimate { "~" } else { "" };
            format!("{mark}{}", bytes(usage.bytes))
        };
        let cells = [
            partition.id.to_string(),
            or_dash((!start.is_empty()).then(|| printable_key(start))),
            text(&partition.group),
            partition.since.to_string(),
            or_dash(usage.map(|usage| usage.keys.to_string())),
            or_dash(usage.map(size)),
        ];
        partitions.add_row(cells.into_iter().take(columns.len()));
    }

    let mut groups = table(&["GROUP", "PARTITIONS", "SERVERS"], &["PARTITIONS"]);
    for (name, urls) in &configuration.groups {
        groups.add_row([
            text(name),
            configuration.load(name).to_string(),
            urls.join(","),
        ]);
    }

    let mut notes = match &configuration.change {
        Some(Change { task, .. }) => format!("\nin progress: {task}\n"),
        None => String::new(),
    };
    if let Some(plan) = &state.balance {
        notes += &format!("\n{}", super::balance::draw(plan));
    }
    if state.is_change_stuck {
        notes += "That change is stuck. Finish it with `kvtool shard resume <connection flags>`, \
                  or abort it with `kvtool shard cancel <connection flags>`.\n";
    }
    for restore in &state.restores {
        notes += &format!(
            "\nunfinished: {restore}\nIf that restore was interrupted, run it again, or keep the \
             partly restored keys with `kvtool shard cancel <connection flags>`.\n"
        );
    }
    for problem in state.problems.values() {
        notes += &format!("\n{}\n", printable(problem.as_bytes(), PROBLEM_CHARS_MAX));
    }

    format!(
        "configuration {}\n\n{}\n\n{}\n{notes}",
        configuration.number,
        partitions.draw().trim_end(),
        groups.draw().trim_end()
    )
}
