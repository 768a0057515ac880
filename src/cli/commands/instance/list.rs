//! `kvtool instance list`, and the table of instances.

use super::connection::Common;
use crate::cli::commands::tenant_load::Load;
use crate::client::tenant::{explain, tenants_client};
use crate::client::{MESSAGE_LIMIT_BYTES, Transport};
use crate::output::encoding::{NAME_CHARS_MAX, printable};
use crate::output::{bytes, or_dash, progress, table};
use crate::pb::kvtool::admin::v1::{ListTenantsRequest, Tenant};
use crate::pb::kvtool::control::v1::{Instance, ListRequest};
use anyhow::Result;
use futures_util::future::join_all;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::{Code, Status};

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

pub(super) async fn run(common: &Common) -> Result<()> {
    let servers = common.connect_all().await?;
    let list = async |server: &Transport, only_open| {
        let request = common.request(ListTenantsRequest { only_open });
        let listed = tenants_client(server.clone()).list_tenants(request).await;
        listed.map(|response| response.into_inner().tenants)
    };
    // Each server lists all instances, but knows only its own load.
    let sample = async |server: &Transport| {
        let tenants = list(server, false).await?;
        let (listed_at, mut loads) = (Instant::now(), HashMap::new());
        if tenants.iter().any(is_open) {
            sleep(SAMPLE_TIME).await;
            let later = list(server, true).await?;
            loads = Load::between(&tenants, &later, listed_at.elapsed().as_secs_f64());
        }
        Ok::<_, Status>((tenants, loads))
    };
    let (mut tenants, mut loads) = (BTreeMap::new(), HashMap::<String, Load>::new());
    let mut failures = Vec::new();
    for sample in join_all(servers.iter().map(sample)).await {
        let Ok((listed, load)) = sample.map_err(|status| failures.push(status)) else {
            continue;
        };
        for tenant in listed {
            // A server that has an instance open knows more about it.
            if !tenants.get(tenant.name()).is_some_and(is_open) {
                tenants.insert(tenant.name().to_owned(), tenant);
            }
        }
        for (name, load) in load {
            loads.entry(name).or_default().add(load);
        }
    }
    for status in failures {
        match status.code() {
            _ if !tenants.is_empty() => {
                let reason = printable(status.message().as_bytes(), REASON_CHARS_MAX);
                progress::warn(format_args!("the load of one server is left out: {reason}"));
            }
            Code::Unimplemented => return list_of_older(common).await,
            _ => return Err(status.into()),
        }
    }
    let row = |tenant: Tenant| {
        let (load, settings) = (loads.get(tenant.name()).copied(), tenant.settings);
        let suspended = settings.map(|it| it.is_suspended);
        Row {
            alarms: tenant.alarms,
            ..row(tenant.instance.unwrap_or_default(), suspended, load)
        }
    };
    let instances = tenants.into_values().map(row).collect();
    common.output.print(&Report { instances }, draw)
}

fn is_open(tenant: &Tenant) -> bool {
    tenant
        .instance
        .as_ref()
        .is_some_and(|instance| instance.open)
}

/// Lists the instances of a server that is older than 0.3.0.
async fn list_of_older(common: &Common) -> Result<()> {
    let mut service = common
        .instances()
        .await?
        .max_decoding_message_size(MESSAGE_LIMIT_BYTES);
    let listed = service.list(common.request(ListRequest {})).await;

    let instances = listed.map_err(explain)?.into_inner().instances.into_iter();
    let instances = instances
        .map(|instance| row(instance, None, None))
        .collect();
    common.output.print(&Report { instances }, draw)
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
    // A value is followed by its limit, if there is one.
    let limited = |value: Option<String>, limit: Option<String>| {
        limit
            .iter()
            .fold(or_dash(value), |value, limit| format!("{value} of {limit}"))
    };

    let mut rows = Vec::from_iter(&report.instances);
    rows.sort_by(|a, b| a.load.unwrap_or_default().rank(&b.load.unwrap_or_default()));
    for row in rows {
        let state = match (row.suspended, row.open) {
            (Some(true), _) => "suspended",
            (_, true) => "open",
            (_, false) => "closed",
        };
        table.add_row([
            printable(row.name.as_bytes(), NAME_CHARS_MAX),
            (row.alarms.iter()).fold(state.to_owned(), |state, alarm| {
                format!(
                    "{state}, alarm {}",
                    printable(alarm.as_bytes(), NAME_CHARS_MAX)
                )
            }),
            or_dash(row.revision.map(|revision| revision.to_string())),
            or_dash(row.keys.map(|keys| keys.to_string())),
            limited(row.size_bytes.map(bytes), row.quota_bytes.map(bytes)),
            limited(
                row.load.map(|load| format!("{:.0}", load.calls_per_second)),
                row.requests_per_second.map(|limit| limit.to_string()),
            ),
            limited(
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
