//! Draws the rows as a table, which is followed by notes, errors and advice.

use super::row::{Compression, EndpointStatus, Row};
use crate::advice::Explanation;
use crate::cli::advice::{self, Received};
use crate::output::{bytes, or_dash, table, terminal};

/// `flags` complete the commands that the servers propose.
pub(super) fn draw(rows: &[Row], flags: Option<&[String]>) -> String {
    let mut table = table(
        &[
            "ENDPOINT", "ID", "VERSION", "DB SIZE", "IN USE", "LEADER", "TERM", "REVISION",
            "INDEX", "ALARMS", "LATENCY", "KVTOOL",
        ],
        &["DB SIZE", "IN USE", "TERM", "REVISION", "INDEX", "LATENCY"],
    );

    let mut notes: Vec<String> = Vec::new();
    let mut received = Received::default();
    for row in rows {
        let column = |cell: fn(&EndpointStatus) -> String| or_dash(row.status.as_ref().map(cell));
        table.add_row([
            row.endpoint.clone(),
            column(|status| status.member_id.clone()),
            column(|status| status.version.clone()),
            column(|status| bytes(status.db_size_bytes)),
            column(|status| bytes(status.db_size_in_use_bytes)),
            column(|status| role(status).to_owned()),
            column(|status| status.raft_term.to_string()),
            column(|status| status.revision.to_string()),
            column(|status| status.raft_index.to_string()),
            column(|status| join_or_dash(&status.alarms)),
            column(|status| format!("{:.1} ms", status.latency_ms)),
            column(|status| {
                or_dash(
                    status
                        .release
                        .as_ref()
                        .map(|it| it.escape_debug().to_string()),
                )
            }),
        ]);
        // An error about two endpoints is in the rows of both, but is shown once.
        for note in notes_of(row, &mut received).lines() {
            if !note.is_empty() && !notes.iter().any(|shown| shown == note) {
                notes.push(note.to_owned());
            }
        }
    }

    let mut blocks = vec![table.draw().trim_end().to_owned()];
    if !notes.is_empty() {
        let show = |note: &String| advice::show(&note.as_str().into(), None, terminal::width());
        blocks.push(Vec::from_iter(notes.iter().map(show)).join("\n"));
    }
    blocks.extend(received.draw(flags));
    blocks.join("\n\n")
}

/// Returns the lines about an endpoint that are too long for a column, and so follow the table.
/// Each begins with a line break. Advice goes to `received` instead.
fn notes_of(row: &Row, received: &mut Received) -> String {
    let endpoint = &row.endpoint;
    let status = row.status.as_ref();
    let mut notes = String::new();

    if let Some(standby) = status.and_then(|status| status.standby.as_ref()) {
        notes += &format!("\n{endpoint}: {}", standby.text());
    }

    if let Some(store) = &row.foundationdb {
        notes += &format!("\n{endpoint}: {}", store.text());
        for (index, library) in store.libraries.iter().enumerate() {
            if library.error.is_some() {
                continue;
            }
            let role = if index == 0 { "main" } else { "external" };
            let version = library.version.as_deref().unwrap_or("?").escape_debug();
            let path = library.path.escape_debug();
            notes += &format!("\n{endpoint}: {role} client library {version} ({path})");
        }
    }

    if let Some(status) = status {
        if let Some(text) = status.compression.as_ref().and_then(Compression::text) {
            notes += &format!("\n{endpoint}: {text}");
        }

        let of_member = status.member.iter().flat_map(|member| &member.warnings);
        let of_tenants = status.tenant_warnings.iter().flatten();
        for warning in of_member.chain(of_tenants.map(|warning| &warning.text)) {
            notes += &format!("\n{endpoint}: warning: {warning}");
        }
    }

    let reported = row.status.iter().flat_map(|status| &status.errors);
    for error in row.error.iter().chain(reported) {
        if received.add(endpoint, endpoint, Explanation::new(error, &row.advice)) {
            continue;
        }
        if error.contains(endpoint) {
            notes += &format!("\n{error}");
        } else {
            notes += &format!("\n{endpoint}: {error}");
        }
    }
    notes
}

fn role(status: &EndpointStatus) -> &'static str {
    match (status.leader, status.learner) {
        (true, _) => "yes",
        (false, true) => "learner",
        (false, false) => "no",
    }
}

fn join_or_dash(list: &[String]) -> String {
    if list.is_empty() {
        "-".to_owned()
    } else {
        list.join(", ")
    }
}
