//! `kvtool instance list`, and the table of instances.

use super::connection::Common;
use crate::cli::commands::tenant_load::Load;
use crate::client::Transport;
use crate::client::tenant::{explain, tenants_client};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{bytes, or_dash, progress, table};
use crate::pb::kvtool::admin::v1::{ListTenantsRequest, Tenant};
use crate::pb::kvtool::control::v1::Instance;
use anyhow::Result;
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::Status;

/// The time over which the load is measured.
const SAMPLE_TIME: Duration = Duration::from_secs(1);
/// The longest error of a server that a warning shows.
const REASON_CHARS_MAX: usize = 200;

#[derive(Debug, Serialize)]
struct Report {
    instances: Vec<Row>,
}

#[derive(Debug, Serialize)]
struct Row {
    name: String,
    open: bool,
    revision: Option<i64>,
    keys: Option<u64>,
    size_bytes: Option<u64>,
    quota_bytes: Option<u64>,
    requests_per_second: Option<u64>,
    write_bytes_per_second: Option<u64>,
    suspended: Option<bool>,
    load: Option<Load>,
    alarms: Vec<String>,
}

/// What one server has reported. Each server lists all instances, but knows only its own load.
struct Sample {
    tenants: Vec<Tenant>,
    loads: HashMap<String, Load>,
}

/// The samples of all servers, merged by the name of the instance.
#[derive(Default)]
struct Merged {
    tenants: BTreeMap<String, Tenant>,
    loads: HashMap<String, Load>,
}

/// Lists the instances, with the sum of their load on all servers.
///
/// If any server has listed an instance, the failures of the others are only warnings. Otherwise
/// the first failure is returned.
pub(super) async fn run(common: &Common) -> Result<()> {
    let servers = common.connect_all().await?;
    let samples = join_all(servers.iter().map(|server| take_sample(common, server))).await;

    let mut merged = Merged::default();
    let mut failures = Vec::new();
    for sample in samples {
        match sample {
            Ok(sample) => merged.add(sample),
            Err(status) => failures.push(status),
        }
    }

    if merged.tenants.is_empty() && !failures.is_empty() {
        return Err(explain(failures.swap_remove(0)));
    }
    for status in failures {
        let reason = printable(status.message().as_bytes(), REASON_CHARS_MAX);
        progress::warn(format_args!("the load of one server is left out: {reason}"));
    }

    let instances = merged.into_rows();
    common.output.print(&Report { instances }, draw)
}

/// Lists the instances of a server. If any is open, a second list shows how much its totals grow.
async fn take_sample(common: &Common, server: &Transport) -> Result<Sample, Status> {
    let tenants = list(common, server, ListTenantsRequest { only_open: false }).await?;
    let listed_at = Instant::now();

    let mut loads = HashMap::new();
    if tenants.iter().any(is_open) {
        sleep(SAMPLE_TIME).await;
        let later = list(common, server, ListTenantsRequest { only_open: true }).await?;
        loads = Load::between(&tenants, &later, listed_at.elapsed().as_secs_f64());
    }
    Ok(Sample { tenants, loads })
}

async fn list(
    common: &Common,
    server: &Transport,
    message: ListTenantsRequest,
) -> Result<Vec<Tenant>, Status> {
    let request = common.request(message);
    let response = tenants_client(server.clone()).list_tenants(request).await?;
    Ok(response.into_inner().tenants)
}

impl Merged {
    /// Adds the sample of a server. A server that has an instance open knows more about it, so its
    /// description is never replaced.
    fn add(&mut self, sample: Sample) {
        for tenant in sample.tenants {
            let is_known_as_open = self.tenants.get(tenant.name()).is_some_and(is_open);
            if !is_known_as_open {
                self.tenants.insert(tenant.name().to_owned(), tenant);
            }
        }

        for (name, load) in sample.loads {
            self.loads.entry(name).or_default().add(load);
        }
    }

    /// Returns a row for each instance, sorted by name.
    fn into_rows(self) -> Vec<Row> {
        let mut rows = Vec::new();
        for (name, tenant) in self.tenants {
            let load = self.loads.get(&name).copied();
            let suspended = tenant.settings.map(|settings| settings.is_suspended);
            rows.push(Row {
                alarms: tenant.alarms,
                ..row(tenant.instance.unwrap_or_default(), suspended, load)
            });
        }
        rows
    }
}

fn is_open(tenant: &Tenant) -> bool {
    tenant
        .instance
        .as_ref()
        .is_some_and(|instance| instance.open)
}

pub(super) fn print_one(
    common: &Common,
    instance: Instance,
    suspended: Option<bool>,
) -> Result<()> {
    let instances = vec![row(instance, suspended, None)];
    common.output.print(&Report { instances }, draw)
}

fn row(instance: Instance, suspended: Option<bool>, load: Option<Load>) -> Row {
    let limits = instance.allowance.unwrap_or_default();
    Row {
        name: instance.name,
        open: instance.open,
        revision: instance.revision,
        keys: instance.keys,
        size_bytes: instance.size_bytes,
        quota_bytes: limits.size_bytes,
        requests_per_second: limits.requests_per_second,
        write_bytes_per_second: limits.write_bytes_per_second,
        suspended,
        load,
        alarms: Vec::new(),
    }
}

fn draw(report: &Report) -> String {
    let columns = [
        "NAME",
        "STATE",
        "REVISION",
        "KEYS",
        "SIZE",
        "CALLS/S",
        "WRITTEN/S",
        "REFUSED/S",
    ];
    let mut table = table(&columns, &columns[2..]);

    let mut rows = Vec::from_iter(&report.instances);
    rows.sort_by(|a, b| a.load.unwrap_or_default().rank(&b.load.unwrap_or_default()));
    for row in rows {
        table.add_row([
            printable(row.name.as_bytes(), NAME_CHARS_MAX),
            state_with_alarms(row),
            or_dash(row.revision.map(|revision| revision.to_string())),
            or_dash(row.keys.map(|keys| keys.to_string())),
            with_limit(row.size_bytes.map(bytes), row.quota_bytes.map(bytes)),
            with_limit(
                row.load.map(|load| format!("{:.0}", load.calls_per_second)),
                row.requests_per_second.map(|limit| limit.to_string()),
            ),
            with_limit(
                row.load.map(|load| bytes(load.written_bytes_per_second)),
                row.write_bytes_per_second.map(bytes),
            ),
            or_dash(
                row.load
                    .map(|load| format!("{:.0}", load.refusals_per_second)),
            ),
        ]);
    }
    table.draw()
}

fn state_with_alarms(row: &Row) -> String {
    let mut state = String::from(match (row.suspended, row.open) {
        (Some(true), _) => "suspended",
        (_, true) => "open",
        (_, false) => "closed",
    });
    for alarm in &row.alarms {
        state += &format!(", alarm {}", printable(alarm.as_bytes(), NAME_CHARS_MAX));
    }
    state
}

/// Formats a value, followed by its limit if there is one.
fn with_limit(value: Option<String>, limit: Option<String>) -> String {
    let value = or_dash(value);
    match limit {
        Some(limit) => format!("{value} of {limit}"),
        None => value,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_in_names_are_escaped() {
        let instance = Instance {
            name: "a\nb\u{1b}[0m".to_owned(),
            ..Instance::default()
        };
        let instances = vec![row(instance, None, None)];
        let table = draw(&Report { instances });
        assert!(table.contains(r"a\nb\u{1b}[0m"), "{table}");
    }
}
