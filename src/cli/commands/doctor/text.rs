//! Draws the report. The findings come last, where they stay on the screen.

use super::Report;
use super::findings::Finding;
use super::space::Row;
use crate::output::{bytes, or_dash, table, time};

/// Removes control characters from a server's text.
fn shown(text: &str) -> String {
    text.replace(char::is_control, "?")
}

pub fn draw(report: &Report) -> String {
    let mut parts = Vec::new();
    if !report.members.is_empty() {
        parts.push(draw_members(report));
    }

    parts.push(draw_sizes(report));
    if let Some(space) = &report.space {
        for (title, rows) in [("RESOURCE", &space.resources), ("KEY", &space.keys)] {
            if !rows.is_empty() {
                parts.push(draw_ranking(title, rows));
            }
        }
    }

    for what in &report.not_checked {
        parts.push(format!("not checked: {}", shown(what)));
    }
    let is_alike = |a: &Finding, b: &Finding| a.kind == b.kind && a.advice == b.advice;
    parts.extend(report.findings.chunk_by(is_alike).map(draw_findings));

    match report.not_checked.len() {
        0 if report.findings.is_empty() => parts.push("no findings".to_owned()),
        0 => {}
        1 => parts.push("incomplete: 1 item was not checked".to_owned()),
        count => parts.push(format!("incomplete: {count} items were not checked")),
    }
    parts.join("\n\n")
}

fn draw_members(report: &Report) -> String {
    let columns = ["MEMBER", "ROLE", "SYNC", "ROUND TRIP", "LAG", "ELECTIONS"];
    let mut members = table(&columns, &columns[2..]);
    let latency = |ms: Option<f64>| match ms {
        // The first bucket of the histogram of syncs ends at 1 ms, so lower values are guesses.
        Some(..1.0) => "<1 ms".to_owned(),
        ms => or_dash(ms.map(|ms| time(ms * 1e3))),
    };
    for member in &report.members {
        members.add_row([
            shown(&member.name),
            <&str>::from(member.state).to_owned(),
            latency(member.measures.sync.map(|latency| latency.p50_ms)),
            latency(member.measures.round_trip.map(|latency| latency.p50_ms)),
            or_dash(member.lag_revisions.map(|lag| lag.to_string())),
            or_dash(
                member
                    .measures
                    .leader_changes
                    .map(|changes| changes.to_string()),
            ),
        ]);
    }
    members.draw()
}

fn draw_sizes(report: &Report) -> String {
    let database = report.database;
    let space = report.space.as_ref();
    let columns = ["QUOTA", "DB SIZE", "LIVE", "HISTORY", "FREE", "OVERHEAD"];
    let sizes = [
        database.and_then(|database| database.quota_bytes),
        database.map(|database| database.size_bytes),
        space.map(|space| space.live_bytes),
        space.map(|space| space.history_bytes),
        database.map(|database| database.free_bytes),
        database.zip(space).and_then(|(database, space)| {
            database
                .size_bytes
                .checked_sub(database.free_bytes + space.live_bytes + space.history_bytes)
        }),
    ];
    let cells = sizes.map(|size| or_dash(size.map(bytes)));
    table(&columns, &[]).add_row(cells).draw()
}

/// Aligns the columns itself, so that a name that is too long for the terminal can still be copied.
fn draw_ranking(title: &str, rows: &[Row]) -> String {
    let writers = rows.iter().flat_map(|row| &row.writer);
    let width = writers.map(String::len).fold("WRITER".len(), usize::max);

    let mut text = format!("      LIVE     HISTORY  {:width$}  {title}", "WRITER");
    for row in rows {
        let live = bytes(row.live_bytes);
        let history = bytes(row.history_bytes);
        let writer = or_dash(row.writer.clone());
        text += &format!("\n{live:>10}  {history:>10}  {writer:width$}  {}", row.name);
    }
    text
}

/// Draws findings that have the same kind and advice as one.
fn draw_findings(alike: &[Finding]) -> String {
    let lines = alike.iter().flat_map(|finding| &finding.evidence);
    let evidence = Vec::from_iter(lines.map(|line| shown(line))).join("\n  ");
    let first = &alike[0];
    format!(
        "{}: {evidence}\n  {}\n  next: {}",
        first.kind, first.advice, first.command
    )
}
