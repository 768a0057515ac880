//! Draws the report. The findings come last, where they stay on the screen.

use super::findings::{Finding, Kind};
use super::space::Row;
use super::{Report, usage};
use crate::cli::advice::{Received, draw_steps, fill};
use crate::output::{bytes, or_dash, table, terminal, time};

/// Removes control characters from a server's text.
fn shown(text: &str) -> String {
    text.replace(char::is_control, "?")
}

/// `flags` complete the commands that the members propose.
pub fn draw(report: &Report, flags: &[String]) -> String {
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

    let mut received = Received::default();
    for member in &report.members {
        for error in member.explanations() {
            received.add(&member.name, &member.endpoint, error);
        }
    }

    for what in &report.not_checked {
        parts.push(draw_line("not checked: ", &without_advice(what, &received)));
    }

    // A finding that only passes on a member's advice is shown as that advice, after the others.
    let is_advice = |finding: &&Finding| {
        let quotes = |text: &str| finding.evidence.iter().any(|line| line.contains(text));
        finding.kind == Kind::MemberError && received.texts().any(quotes)
    };
    let findings = Vec::from_iter(report.findings.iter().filter(|finding| !is_advice(finding)));
    for alike in findings.chunk_by(|a, b| a.kind == b.kind && a.advice == b.advice) {
        parts.push(draw_findings(alike, &received));
    }
    parts.extend(received.draw(Some(flags)));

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
    let size = database.unwrap_or_default().size_column();
    let columns = ["QUOTA", size, "LIVE", "HISTORY", "FREE", "OVERHEAD"];
    let sizes = [
        database.and_then(|database| database.quota_bytes),
        database.map(|database| database.size_bytes),
        space.map(|space| space.live_bytes),
        space.and_then(|space| space.history_bytes),
        database.map(|database| database.free_bytes),
        database.zip(space).and_then(|(database, space)| {
            database
                .size_bytes
                .checked_sub(database.free_bytes + space.live_bytes + space.history_bytes?)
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
        let history = or_dash(row.history_bytes.map(bytes));
        let writer = or_dash(row.writer.clone());
        text += &format!("\n{live:>10}  {history:>10}  {writer:width$}  {}", row.name);
    }
    text
}

/// Draws findings that have the same kind and advice as one.
fn draw_findings(alike: &[&Finding], received: &Received) -> String {
    let first = alike[0];
    let mut lines = Vec::new();
    let mut label = format!("{}: ", first.kind);
    for evidence in alike.iter().flat_map(|finding| &finding.evidence) {
        lines.push(draw_line(&label, &without_advice(evidence, received)));
        label = "  ".to_owned();
    }

    // The members know better how to regain their quorum than a general remedy does.
    if first.kind == Kind::NoQuorum && received.texts().next().is_some() {
        return lines.join("\n");
    }

    if let Some(width) = terminal::width()
        && let Some(procedure) = usage::steps(first)
    {
        let steps = draw_steps(&procedure, width);
        let losses = procedure.losses().join(". ");
        return format!("{}\n\n{steps}\n\n{losses}.", lines.join("\n"));
    }

    lines.push(draw_line("  ", first.advice));
    lines.push(format!("  next: {}", first.command));
    lines.join("\n")
}

/// Draws prose, which a terminal would otherwise break in the middle of a word.
fn draw_line(label: &str, text: &str) -> String {
    match terminal::width() {
        Some(width) => fill(text, label, "  ", width),
        None => format!("{label}{}", shown(text)),
    }
}

/// Replaces the members' advice in `text` with a reference, so that it is shown only once.
fn without_advice(text: &str, received: &Received) -> String {
    let mut text = text.to_owned();
    for advice in received.texts() {
        text = text.replace(advice, "see below");
    }
    text
}
