//! Turns a sample into rows of text. Text from a server is escaped here, so that it cannot control
//! the terminal.

use super::Sample;
use crate::output::encoding::{NAME_CHARS_MAX, printable, printable_key};
use crate::output::{bytes, or_dash, table, time};

/// The limit is high because a problem may be a server's advice. That ends with commands and with
/// what data they discard, which must not be cut off.
const PROBLEM_CHARS_MAX: usize = 8192;

/// The contents of a table.
pub struct Grid {
    pub columns: &'static [&'static str],
    /// How many of the first columns hold text. The others hold numbers, and are right-aligned.
    pub text_columns: usize,
    pub rows: Vec<Vec<String>>,
}

fn name(text: &str) -> String {
    printable(text.as_bytes(), NAME_CHARS_MAX)
}

fn latency(ms: Option<f64>) -> String {
    or_dash(ms.map(|ms| time(ms * 1e3)))
}

fn number(value: Option<impl ToString>) -> String {
    or_dash(value.map(|value| value.to_string()))
}

/// Formats a rate, with a decimal place if it is low.
pub fn rate(per_second: f64) -> String {
    format!(
        "{per_second:.digits$}",
        digits = usize::from(per_second < 100.0)
    )
}

/// Returns a row for each endpoint. The most important columns come first, because a narrow
/// terminal drops the last ones.
pub fn members(sample: &Sample) -> Grid {
    let rows = sample.members.iter().map(|member| {
        let standby = member.standby_lag_revisions.zip(member.standby_lag_seconds);
        let quota = member.counted_bytes.zip(member.quota_bytes);
        let role = match standby {
            Some(_) => format!("standby {}", member.role),
            None => member.role.to_owned(),
        };
        let lag = match standby {
            Some((revisions, seconds)) => format!("{revisions} ({seconds:.1} s)"),
            None => number(member.lag),
        };
        vec![
            name(&member.endpoint),
            role,
            lag,
            latency(member.read_ms),
            latency(member.fsync_p99_ms),
            or_dash(member.db_size_bytes.map(bytes)),
            or_dash(
                quota.map(|(size, quota)| format!("{:.0}%", 100.0 * size as f64 / quota as f64)),
            ),
            number(member.watchers),
            number(member.slow_watchers),
            number(member.revision),
            or_dash(member.cpu_percent.map(|percent| format!("{percent:.0}%"))),
            or_dash(member.resident_bytes.map(bytes)),
            or_dash(member.db_size_in_use_bytes.map(bytes)),
            or_dash(member.version.as_deref().map(name)),
        ]
    });

    Grid {
        columns: &[
            "ENDPOINT", "ROLE", "LAG", "READ", "FSYNC", "DB SIZE", "QUOTA", "WATCHERS", "SLOW",
            "REVISION", "CPU", "MEMORY", "IN USE", "VERSION",
        ],
        text_columns: 2,
        rows: rows.collect(),
    }
}

/// Returns a row for each method that was called.
pub fn requests(sample: &Sample) -> Grid {
    let rows = sample.requests.iter().map(|method| {
        vec![
            name(&method.method),
            rate(method.per_second),
            latency(method.p50_ms),
            latency(method.p99_ms),
            rate(method.errors_per_second),
        ]
    });
    Grid {
        columns: &["METHOD", "CALLS/S", "P50", "P99", "ERRORS/S"],
        text_columns: 1,
        rows: rows.collect(),
    }
}

/// Returns a row for each of the busiest clients.
pub fn clients(sample: &Sample) -> Grid {
    let rows = sample.clients.iter().map(|client| {
        vec![
            name(&client.address),
            or_dash(Some(name(&client.user)).filter(|user| !user.is_empty())),
            rate(client.requests_per_second),
            bytes(client.sent_bytes_per_second),
            format!("{:.2}", client.load),
            bytes(client.received_bytes_per_second),
        ]
    });
    Grid {
        columns: &["CLIENT", "USER", "CALLS/S", "SENT/S", "LOAD", "RECEIVED/S"],
        text_columns: 2,
        rows: rows.collect(),
    }
}

/// Returns a row for each of the busiest tenants.
pub fn tenants(sample: &Sample) -> Grid {
    let rows = sample.tenants.iter().map(|tenant| {
        vec![
            name(&tenant.name),
            rate(tenant.load.calls_per_second),
            bytes(tenant.load.written_bytes_per_second),
            rate(tenant.load.refusals_per_second),
            or_dash(tenant.size_bytes.map(bytes)),
        ]
    });
    Grid {
        columns: &["TENANT", "CALLS/S", "WRITTEN/S", "REFUSED/S", "SIZE"],
        text_columns: 1,
        rows: rows.collect(),
    }
}

/// Returns a row for each prefix that was written to.
pub fn prefixes(sample: &Sample) -> Grid {
    let rows = sample.prefixes.iter().map(|row| {
        vec![
            match row.prefix.bytes() {
                [] => "(top level)".to_owned(),
                prefix => printable_key(prefix),
            },
            rate(row.puts_per_second),
            rate(row.deletes_per_second),
            bytes(row.bytes_per_second),
        ]
    });
    Grid {
        columns: &["PREFIX", "PUTS/S", "DELETES/S", "WRITTEN/S"],
        text_columns: 1,
        rows: rows.collect(),
    }
}

/// Returns one line for each problem.
pub fn problems(sample: &Sample) -> impl Iterator<Item = String> {
    let problems = sample.problems.iter();
    problems.map(|problem| printable(problem.as_bytes(), PROBLEM_CHARS_MAX))
}

/// Formats a whole sample as plain text.
pub fn text(sample: &Sample) -> String {
    let grids = [members, requests, clients, tenants, prefixes].map(|grid| grid(sample));
    let tables = grids
        .into_iter()
        .filter(|grid| !grid.rows.is_empty())
        .map(|grid| {
            let mut drawn = table(grid.columns, &grid.columns[grid.text_columns..]);
            for row in grid.rows {
                drawn.add_row(row);
            }
            format!("{}\n\n", drawn.draw().trim_end())
        });
    tables
        .chain(problems(sample).map(|problem| problem + "\n"))
        .collect()
}
