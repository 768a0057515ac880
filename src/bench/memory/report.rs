//! The results of `bench memory`, as structured data and as text.

use super::super::machine::Machine;
use super::ObjectKind;
use super::steady::MemoryReading;
use crate::output::bytes;
use comfy_table::{Table, presets};
use serde::Serialize;

/// The memory use of all servers.
#[derive(Debug, Serialize)]
pub struct MemoryReport {
    /// The benchmark machine.
    pub machine: Machine,
    /// Whether a signal ended the benchmark early.
    pub interrupted: bool,
    /// The key size.
    pub key_bytes: usize,
    /// The value size.
    pub value_bytes: usize,
    /// The servers, in measurement order.
    pub servers: Vec<ServerReport>,
}

/// The memory use of one server.
#[derive(Debug, Serialize)]
pub struct ServerReport {
    /// The server name.
    pub server: String,
    /// Resident memory before any object was created.
    pub idle_bytes: u64,
    /// Resident memory with all objects.
    pub full_bytes: u64,
    /// Resident memory after cleanup, if it was measured.
    pub left_bytes: Option<u64>,
    /// Whether memory use was stable at the first and last reading.
    pub is_steady: bool,
    /// The cost of each kind of object, in creation order.
    pub costs: Vec<Cost>,
}

/// The memory cost of one kind of object.
#[derive(Debug, Serialize)]
pub struct Cost {
    thing: &'static str,
    title: &'static str,
    count: u64,
    grown_bytes: i64,
    bytes_each: i64,
    /// Whether memory use was stable at both readings.
    is_steady: bool,
}

impl Cost {
    /// Computes the cost of `count` objects that grew the process from `before` to `after`.
    pub fn new(thing: ObjectKind, count: u64, before: MemoryReading, after: MemoryReading) -> Self {
        let grown = after.bytes as i64 - before.bytes as i64;
        Self {
            thing: thing.name(),
            title: thing.title(),
            count,
            grown_bytes: grown,
            bytes_each: (grown as f64 / count as f64).round() as i64,
            is_steady: before.is_steady && after.is_steady,
        }
    }
}

impl MemoryReport {
    /// Formats the report as a Markdown table, which is readable both in a terminal and in a
    /// document.
    pub fn text(&self) -> String {
        let mut table = Table::new();
        table.load_style(presets::ASCII_MARKDOWN);
        let mut header = vec!["object".to_owned(), "count".to_owned()];
        header.extend(self.servers.iter().map(|server| server.server.clone()));
        table.set_header(header);

        // A stop or a failure leaves the last server with fewer costs than the others. The rows
        // come from the server with the most, and a missing cost is shown as a dash.
        let longest = self.servers.iter().max_by_key(|server| server.costs.len());
        for (line, cost) in longest
            .iter()
            .flat_map(|server| server.costs.iter())
            .enumerate()
        {
            let mut cells = vec![cost.title.to_owned(), cost.count.to_string()];
            cells.extend(self.servers.iter().map(|server| {
                let cost = server.costs.get(line);
                cost.map_or("-".to_owned(), |cost| {
                    marked(cost.bytes_each, cost.is_steady)
                })
            }));
            table.add_row(cells);
        }

        let mut add_total = |title: &str, total_of: fn(&ServerReport) -> Option<u64>| {
            let cell = |server: &ServerReport| {
                total_of(server).map_or("-".to_owned(), |bytes| {
                    marked(bytes as i64, server.is_steady)
                })
            };
            let mut cells = vec![title.to_owned(), String::new()];
            cells.extend(self.servers.iter().map(cell));
            table.add_row(cells);
        };
        add_total("total when idle", |server| Some(server.idle_bytes));
        add_total("total with all objects", |server| Some(server.full_bytes));
        add_total("total after cleanup", |server| server.left_bytes);

        let mut text = table.to_string();
        let is_unstable = |server: &ServerReport| {
            !server.is_steady || server.costs.iter().any(|cost| !cost.is_steady)
        };
        if self.servers.iter().any(is_unstable) {
            text.push_str("\n\n~: memory use had not stabilized");
        }
        text
    }
}

/// Formats a byte count, prefixed with `~` if the reading was unstable.
fn marked(amount: i64, is_steady: bool) -> String {
    let sign = if amount < 0 { "-" } else { "" };
    let mark = if is_steady { "" } else { "~" };
    format!("{mark}{sign}{}", bytes(amount.unsigned_abs()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(bytes: u64, is_steady: bool) -> MemoryReading {
        MemoryReading { bytes, is_steady }
    }

    fn server(name: &str, costs: Vec<Cost>) -> ServerReport {
        ServerReport {
            server: name.into(),
            idle_bytes: 1 << 20,
            full_bytes: 3 << 20,
            left_bytes: (name == "a").then_some(2 << 20),
            is_steady: true,
            costs,
        }
    }

    #[test]
    fn text_has_one_column_per_server() {
        let lease =
            |to, is_steady| Cost::new(ObjectKind::Lease, 10, at(5000, true), at(to, is_steady));
        let report = MemoryReport {
            machine: Machine::current(),
            interrupted: true,
            key_bytes: 32,
            value_bytes: 256,
            servers: vec![
                server("a", vec![lease(25480, true)]),
                server("b", vec![lease(0, false)]),
                server("c", Vec::new()),
            ],
        };
        let cells = |line: &str| {
            line.split('|')
                .map(|it| it.trim().to_owned())
                .collect::<Vec<_>>()
        };
        let text = report.text();
        let lines: Vec<_> = text.lines().map(cells).collect();
        assert_eq!(lines[0], ["", "object", "count", "a", "b", "c", ""]);
        let lease = [
            "",
            "lease without keys",
            "10",
            "2.0 KiB",
            "~-500 B",
            "-",
            "",
        ];
        assert_eq!(lines[2], lease);
        assert_eq!(lines[5][1..4], ["total after cleanup", "", "2.0 MiB"]);
        assert_eq!(lines[5][4], "-");
        assert!(text.ends_with("~: memory use had not stabilized"));
    }
}
