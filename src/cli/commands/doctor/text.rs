//! Draws the report. The findings come last, where they stay on the screen.

use super::Report;
use crate::output::{bytes, or_dash, table, time};

/// Removes control characters from a server's text.
fn shown(text: &str) -> String {
    text.replace(char::is_control, "?")
}

pub fn draw(report: &Report) -> String {
    let mut parts = Vec::new();
    let columns = ["MEMBER", "ROLE", "SYNC", "ROUND TRIP", "LAG", "ELECTIONS"];
    let mut members = table(&columns, &columns[2..]);
    let latency = |ms: Option<f64>| match ms {
        // This is the first bucket of the histogram of syncs.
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
    parts.extend((!report.members.is_empty()).then(|| members.draw()));

    let (database, space) = (report.database, report.space.as_ref());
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
    parts.push(
        table(&columns, &[])
            .add_row(sizes.map(|size| or_dash(size.map(bytes))))
            .draw(),
    );

    let rankings = space
        .into_iter()
        .flat_map(|space| [("RESOURCE", &space.resources), ("KEY", &space.keys)]);
    for (title, rows) in rankings.filter(|(_, rows)| !rows.is_empty()) {
        // A table would turn into blocks of lines if one name were too long for the terminal.
        let width = rows
            .iter()
            .flat_map(|row| &row.writer)
            .map(String::len)
            .fold(6, usize::max);
        let mut text = format!("      LIVE     HISTORY  {:width$}  {title}", "WRITER");
        for row in rows {
            let [live, history] = [row.live_bytes, row.history_bytes].map(bytes);
            let writer = or_dash(row.writer.clone());
            text += &format!("\n{live:>10}  {history:>10}  {writer:width$}  {}", row.name);
        }
        parts.push(text);
    }

    parts.extend(
        report
            .not_checked
            .iter()
            .map(|what| format!("not checked: {}", shown(what))),
    );
    for alike in report
        .findings
        .chunk_by(|a, b| (a.kind, a.advice) == (b.kind, b.advice))
    {
        let lines = alike.iter().flat_map(|finding| &finding.evidence);
        let evidence = Vec::from_iter(lines.map(|line| shown(line))).join("\n  ");
        let first = &alike[0];
        parts.push(format!(
            "{}: {evidence}\n  {}\n  next: {}",
            first.kind, first.advice, first.command
        ));
    }

    match report.not_checked.len() {
        0 => parts.extend(report.findings.is_empty().then(|| "no findings".to_owned())),
        1 => parts.push("incomplete: 1 item was not checked".to_owned()),
        count => parts.push(format!("incomplete: {count} items were not checked")),
    }
    parts.join("\n\n")
}
